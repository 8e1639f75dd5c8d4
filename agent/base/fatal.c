/* In a file of its own because the simulator, whose nodes share one process, replaces it. */
#include "agent/base/fatal.h"

#include "common/log.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

void agent_fatal(const char *part, const struct err *e)
{
	log_error(part, "%s", e->text);
	log_error(part, "ending at once, because continuing could lose acknowledged data (%s)",
		  err_name(e->code));
	_exit(1);
}

#define CRASH(name)                                             \
	{                                                       \
		name, "droverd crashed with signal " #name "\n" \
	}
static const struct {
	int number;
	const char *line;
} crashes[] = {CRASH(SIGSEGV), CRASH(SIGBUS), CRASH(SIGILL), CRASH(SIGFPE), CRASH(SIGABRT)};
#define CRASHES_N (sizeof crashes / sizeof *crashes)

/* The log's functions are not safe in a signal handler. */
static void on_crash(int number)
{
	for (size_t i = 0; i < CRASHES_N; i++) {
		if (crashes[i].number == number &&
		    write(STDERR_FILENO, crashes[i].line, strlen(crashes[i].line)) < 0)
			break;
	}
	raise(number);
}

void agent_report_crashes(void)
{
	struct sigaction report = {.sa_handler = on_crash, .sa_flags = (int)SA_RESETHAND}, before;

	for (size_t i = 0; i < CRASHES_N; i++) {
		if (sigaction(crashes[i].number, NULL, &before) == 0 &&
		    before.sa_handler == SIG_DFL)
			sigaction(crashes[i].number, &report, NULL);
	}
}
