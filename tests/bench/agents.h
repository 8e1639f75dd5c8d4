/* What a cluster's agents do after a load has ended. They have put off work, such as copying rows
 * from the log to the store, and the disk has not written all of it. In comparisons this must
 * neither slow down the other side nor be forgotten. */
#ifndef DROVER_TESTS_BENCH_AGENTS_H
#define DROVER_TESTS_BENCH_AGENTS_H

#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#define AGENTS_LOOK_MS 500
#define AGENTS_IDLE_S 0.05 /* that all agents together use in this time if nothing is to do */
#define AGENTS_REST_MS 20000
#define AGENTS_CHECKPOINT_MS 10500 /* they copy written pages to their places every 10 s */

/* Returns a process's user and system time in seconds; 0: it is not there. */
static inline double process_s(int pid)
{
	unsigned long user = 0, system = 0;
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/stat", pid);
	FILE *f = fopen(path, "re");
	if (f && fscanf(f, "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu",
			&user, &system) != 2)
		user = system = 0;
	if (f)
		fclose(f);
	return (double)(user + system) / (double)sysconf(_SC_CLK_TCK);
}

/* Returns the processor time used by the cluster's agents. On a machine with other work it says
 * more than elapsed time. */
static inline double agents_s(const void *bench)
{
	const struct bench *b = bench;
	double all_s = 0;

	for (uint32_t id = 1; id <= b->testbed->nodes; id++) {
		char path[CONF_PATH_MAX + 32];
		int pid = 0;
		snprintf(path, sizeof path, "%s/droverd.pid", testbed_node(b->testbed, id)->dir);
		FILE *f = fopen(path, "re");
		if (f && fscanf(f, "%d", &pid) == 1)
			all_s += process_s(pid);
		if (f)
			fclose(f);
	}
	return all_s;
}

/* Waits until the processor time that used_s() returns stops growing, for at most AGENTS_REST_MS,
 * and until the disk has written everything. */
static inline void processes_rest(double (*used_s)(const void *), const void *ctx,
				  uint32_t at_least_ms)
{
	uint64_t start_ms = clock_mono_ms(), passed_ms;
	double before_s;

	do {
		before_s = used_s(ctx);
		cli_sleep_ms(AGENTS_LOOK_MS);
		passed_ms = clock_mono_ms() - start_ms;
	} while ((passed_ms < at_least_ms || used_s(ctx) - before_s > AGENTS_IDLE_S) &&
		 passed_ms < AGENTS_REST_MS && !cli_interrupted());
	sync();
}

static inline void agents_rest(const struct bench *b, uint32_t at_least_ms)
{
	processes_rest(agents_s, b, at_least_ms);
}

#endif
