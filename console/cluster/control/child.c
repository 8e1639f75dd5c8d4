#include "console/cluster/control/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

/* In the new process: only calls that are allowed after fork. */
static void become(char *const *arguments, int input, int log, pid_t parent)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	setpgid(0, 0);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() == parent && dup2(input, 0) >= 0 && dup2(log, 1) >= 0 && dup2(log, 2) >= 0) {
		execv("/proc/self/exe", arguments);
		/* Under an emulator, the kernel may be unable to run that file. */
		if (errno == ENOEXEC)
			execvp(program_invocation_name, arguments);
	}
	_exit(127);
}

pid_t child_start(const char *const *arguments, const char *log_path)
{
	int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
	int log = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
	pid_t parent = getpid(), pid = input < 0 || log < 0 ? -1 : fork();
	int failed = errno;
	if (pid == 0)
		become((char *const *)arguments, input, log, parent);
	if (input >= 0)
		close(input);
	if (log >= 0)
		close(log);
	errno = failed;
	return pid;
}
