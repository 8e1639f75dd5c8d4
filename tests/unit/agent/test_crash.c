/* A crash leaves the signal, the thread's name and a backtrace in the log. */
#include "agent/base/crash.h"
#include "common/log.h"
#include "common/thread.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static char report[1 << 16];

__attribute__((noinline)) static void *write_to_nowhere(void *unused)
{
	*(volatile char *)mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1;
	return unused;
}

__attribute__((noinline)) static void *give_up(void *unused)
{
	(void)unused;
	abort();
}

__attribute__((noinline)) static void *recurse(void *unused)
{
	static volatile bool deeper = true;
	volatile char frame[256];

	frame[0] = deeper && recurse(unused);
	return frame[0] ? unused : NULL;
}

/* Runs the function on a thread of a child process, and returns the signal that has ended that. */
static int crash_in(void *(*run)(void *))
{
	FILE *log = tmpfile();
	pthread_t thread;
	int status;

	assert_non_null(log);
	pid_t child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		setrlimit(RLIMIT_CORE, &(struct rlimit){0});
#define X(number) signal(number, SIG_DFL);
		THREAD_FAULTS(X) /* instead of the handlers of cmocka and the sanitizers */
#undef X
		log_init(fileno(log), LOG_ERROR);
		crash_report_from_now();
		if (thread_start(&thread, "victim", run, NULL) == 0)
			pthread_join(thread, NULL);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	rewind(log);
	report[fread(report, 1, sizeof report - 1, log)] = 0;
	fclose(log);
	return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

static void assert_reported(const char *text)
{
	if (!strstr(report, text))
		fail_msg("\"%s\" is not in: %.2000s", text, report);
}

static void a_bad_address_is_reported(void **state)
{
	(void)state;
	assert_int_equal(crash_in(write_to_nowhere), SIGSEGV);
	assert_reported("crashed with signal SIGSEGV at address 0x");
	assert_reported(" in thread 'victim'");
	assert_reported(" write_to_nowhere (test_crash+0x");
}

static void an_abort_is_reported(void **state)
{
	(void)state;
	assert_int_equal(crash_in(give_up), SIGABRT);
	assert_reported("crashed with signal SIGABRT in thread 'victim'");
	assert_reported(" give_up");
}

static void a_stack_overflow_is_reported(void **state)
{
	(void)state;
	assert_int_equal(crash_in(recurse), SIGSEGV);
	assert_reported(" in thread 'victim'");
	assert_reported("#50 recurse");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_bad_address_is_reported),
		cmocka_unit_test(an_abort_is_reported),
		cmocka_unit_test(a_stack_overflow_is_reported),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
