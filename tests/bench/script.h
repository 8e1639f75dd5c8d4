/* Takes figures from a script, which prints "figure: NAME VALUE" for each run. */
#ifndef DROVER_TESTS_BENCH_SCRIPT_H
#define DROVER_TESTS_BENCH_SCRIPT_H

#include "tests/bench/bench.h"

/* The script gets a network of its own, and as arguments the measurement, runs and seconds. */
static inline int script_run(struct bench *b, const char *script, const char *measurement,
			     struct figure *figures, size_t n)
{
	char line[1000], name[64];
	double value;

	snprintf(line, sizeof line,
		 "DROVER=$DROVER_COMMAND unshare --net sh -c 'ip link set lo up; exec %s %s %u %u'",
		 script, measurement, b->runs, b->seconds);
	FILE *f = popen(line, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "%s", script);
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "figure: %63s %lf", name, &value) != 2) {
			fputs(line, stderr);
			continue;
		}
		for (size_t i = 0; i < n; i++) {
			if (strcmp(name, figures[i].name) == 0)
				figure_add(&figures[i], value);
		}
	}
	if (pclose(f) != 0)
		return err_set(&b->err, ERR_IO, "%s: the measurement failed", measurement);
	for (size_t i = 0; i < n; i++) {
		if (figures[i].n || !figures[i].no_goal)
			bench_tell(&figures[i]);
	}
	return 0;
}

/* Takes a measurement in Python on a cluster of three nodes. */
static inline int script_measure(struct bench *b, const char *measurement, struct figure *figures,
				 size_t n)
{
	return script_run(b, "tests/bench/proxy.sh", measurement, figures, n);
}

#endif
