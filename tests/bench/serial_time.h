/* For benchmarks that run droverd-serial (tests/e2e/agents/serial.c). */
#ifndef DROVER_TESTS_BENCH_SERIAL_TIME_H
#define DROVER_TESTS_BENCH_SERIAL_TIME_H

#include "tests/bench/contenders.h"
#include "tests/e2e/agents/serial.h"

static char serial_directory[BENCH_DIRECTORY_SIZE];

/* Makes clusters that are started from now on use that agent. */
static inline int serial_time_enable(struct err *e)
{
	const char *agent = getenv("DROVER_SERIAL_AGENT");

	if (!agent)
		return err_set(e, ERR_NOT_FOUND,
			       "set DROVER_SERIAL_AGENT to the path of droverd-serial");
	int rc = bench_directory(serial_directory, e);
	if (rc)
		return rc;
	setenv("DROVER_AGENT", agent, 1);
	setenv("DROVER_SERIAL_DIR", serial_directory, 1);
	return 0;
}

static inline int serial_time_read(int pid, struct serial_time *ret_time, struct err *e)
{
	char path[BENCH_DIRECTORY_SIZE + 16];

	snprintf(path, sizeof path, "%s/%d", serial_directory, pid);
	FILE *f = fopen(path, "re");
	bool found = f && fread(ret_time, sizeof *ret_time, 1, f) == 1;
	if (f)
		fclose(f);
	return found ? 0 : err_set(e, ERR_IO, "the agent has not written %s", path);
}

#endif
