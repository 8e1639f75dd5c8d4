#include "agent/base/crash.h"

#include "agent/base/symbols.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/version.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define FRAMES_MAX 64
#define HANDLER_FRAMES 2 /* on_crash() and the kernel's return from it */
#define REPORT_S 10

static const struct {
	int number;
	const char *name;
} faults[] = {
#define X(number) {number, #number},
	THREAD_FAULTS(X)
#undef X
};
#define FAULTS_N (sizeof faults / sizeof *faults)

static void log_signal(int number, const siginfo_t *info)
{
	char thread[THREAD_NAME_SIZE] = "", cause[40] = "";
	size_t i = 0;

	while (faults[i].number != number)
		i++;
	prctl(PR_GET_NAME, thread);
	if (info->si_code > 0)
		snprintf(cause, sizeof cause, " at address %p", info->si_addr);
	else if (info->si_pid != getpid())
		snprintf(cause, sizeof cause, ", sent by process %d,", (int)info->si_pid);
	log_error("main",
		  "droverd crashed with signal %s%s in thread '%s' (version " DROVER_VERSION
		  "); start it again, and report this with the backtrace:",
		  faults[i].name, cause, thread);
}

/* addr2line takes the offset. */
static void log_frame(int depth, const char *address)
{
	Dl_info own = {0}, in = {.dli_fname = "?"};

	dladdr(faults, &own);
	dladdr(address, &in);
	uintptr_t offset = (uintptr_t)address - (uintptr_t)in.dli_fbase;
	const char *name =
		in.dli_fbase == own.dli_fbase ? symbols_function_at(offset) : in.dli_sname;
	log_error("main", "  #%d %s (%s+0x%jx)", depth, name ? name : "?", basename(in.dli_fname),
		  (uintmax_t)offset);
}

static void on_crash(int number, siginfo_t *info, void *context)
{
	static atomic_flag is_reported = ATOMIC_FLAG_INIT;
	void *frames[FRAMES_MAX];

	(void)context;
	while (atomic_flag_test_and_set(&is_reported))
		pause();
	alarm(REPORT_S);
	log_set_tap(NULL, NULL); /* the tap takes a lock, which is unsafe here */
	log_signal(number, info);
	int n = backtrace(frames, FRAMES_MAX);
	/* All but the first are return addresses, which may lie just after their function. */
	for (int i = HANDLER_FRAMES; i < n; i++)
		log_frame(i - HANDLER_FRAMES, (char *)frames[i] - (i > HANDLER_FRAMES));
	/* A container's first process does not get signals that it has no handler for. */
	if (getpid() == 1 && info->si_code <= 0)
		_exit(128 + number);
	signal(number, SIG_DFL);
	raise(number);
}

void crash_report_from_now(void)
{
	struct sigaction report = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO | SA_ONSTACK};
	struct sigaction before;
	void *frame;

	/* These allocate memory on first use, which must not happen in the signal handler. */
	backtrace(&frame, 1);
	tzset();
	thread_add_signal_stack();
	for (size_t i = 0; i < FAULTS_N; i++)
		if (sigaction(faults[i].number, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
			sigaction(faults[i].number, &report, NULL);
}
