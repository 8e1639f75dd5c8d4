#include "console/cluster/control/cleanup.h"

#include "common/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define WATCHED_MAX 16
#define REMOVE_TRIES 100
#define DEATH_MS 10000 /* a killed process may wait for the disk this long */

static int orders = -1; /* the pipe to the child process */

static bool command_line_names(pid_t pid, const char *directory)
{
	char path[64], text[4096];

	snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
	ssize_t n = file_read_text(path, text, sizeof text);
	return n > 0 && memmem(text, (size_t)n, directory, strlen(directory)) != NULL;
}

static pid_t read_pid(const char *directory, const char *node)
{
	char path[PATH_MAX];
	int pid = 0;

	if (snprintf(path, sizeof path, "%s/%s/droverd.pid", directory, node) >= (int)sizeof path)
		return 0;
	FILE *f = fopen(path, "re");
	if (!f)
		return 0;
	if (fscanf(f, "%d", &pid) != 1 || pid <= 1)
		pid = 0;
	fclose(f);
	return pid;
}

static void kill_and_wait(pid_t pid, const char *directory)
{
	if (!command_line_names(pid, directory))
		return;
	kill(pid, SIGKILL);
	/* The command line of a dead process is empty, even if it has not been reaped. */
	for (int ms = 0; ms < DEATH_MS && command_line_names(pid, directory); ms += 10)
		nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
}

void cleanup_kill_agents(const char *directory)
{
	DIR *dir = opendir(directory);
	struct dirent *entry;

	while (dir && (entry = readdir(dir))) {
		pid_t pid = entry->d_name[0] == '.' ? 0 : read_pid(directory, entry->d_name);
		if (pid)
			kill_and_wait(pid, directory);
	}
	if (dir)
		closedir(dir);
}

/* The last threads of a killed process may still create or remove files after it appears dead. A
 * walk ends when a directory changes during it, so several walks may be needed. */
void cleanup_remove(const char *directory)
{
	for (int tries = 0; tries < REMOVE_TRIES && access(directory, F_OK) == 0; tries++) {
		if (tries)
			nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
		file_remove_tree(directory);
	}
}

void cleanup_clean(const char *directory)
{
	cleanup_kill_agents(directory);
	cleanup_remove(directory);
}

static void obey(char watched[][PATH_MAX], const char *order)
{
	const char *directory = order + 1;

	for (int i = 0; i < WATCHED_MAX; i++) {
		if (order[0] == '+' && !watched[i][0]) {
			memccpy(watched[i], directory, 0, PATH_MAX);
			watched[i][PATH_MAX - 1] = 0;
			return;
		}
		if (order[0] == '-' && strcmp(watched[i], directory) == 0)
			watched[i][0] = 0;
	}
}

static void serve(int fd)
{
	static char watched[WATCHED_MAX][PATH_MAX];
	static char line[PATH_MAX + 2];
	FILE *f = fdopen(fd, "r");

	while (f && fgets(line, sizeof line, f)) {
		line[strcspn(line, "\n")] = 0;
		obey(watched, line);
	}
	for (int i = 0; i < WATCHED_MAX; i++) {
		if (watched[i][0])
			cleanup_clean(watched[i]);
	}
}

int cleanup_start(struct err *e)
{
	int ends[2];

	if (orders >= 0)
		return 0;
	if (pipe2(ends, O_CLOEXEC))
		return err_sys(e, ERR_IO, errno, "cannot create a pipe");
	pid_t pid = fork();
	if (pid < 0) {
		close(ends[0]);
		close(ends[1]);
		return err_sys(e, ERR_IO, errno, "cannot start a process");
	}
	if (pid == 0) {
		/* ^C on the terminal must not reach the child. */
		setsid();
		for (int number = 1; number < 32; number++)
			signal(number, number == SIGCHLD ? SIG_DFL : SIG_IGN);
		close(ends[1]);
		/* A program that reads the command's output must not have to wait for the
		 * cleanup. */
		int null = open("/dev/null", O_RDWR);
		for (int fd = 0; fd < 3 && null >= 0; fd++)
			dup2(null, fd);
		serve(ends[0]);
		_exit(0);
	}
	close(ends[0]);
	orders = ends[1];
	return 0;
}

static void order(char what, const char *directory)
{
	char line[PATH_MAX + 2];
	int n = snprintf(line, sizeof line, "%c%s\n", what, directory);

	if (orders >= 0 && n > 0 && n < (int)sizeof line && write(orders, line, (size_t)n) != n) {
		close(orders); /* the child has ended */
		orders = -1;
	}
}

void cleanup_watch(const char *directory)
{
	order('+', directory);
}

void cleanup_forget(const char *directory)
{
	order('-', directory);
}
