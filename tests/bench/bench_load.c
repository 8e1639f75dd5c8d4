/* Compares `drover load` with the tools that databases bring themselves, on the same server, one
 * after the other in each run. tests/bench/load.sh starts the servers and the tools. */
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#include <math.h>

#define PARTS_MAX 2

/* What one call of the script measures: our value and the peer's for each part. */
struct comparison {
	const char *script; /* its argument */
	struct figure ratios[PARTS_MAX];
	const char *names[PARTS_MAX][2]; /* of the two values that make a ratio */
	const char *units[PARTS_MAX];
	bool difference; /* in percent of the smaller value, in place of the ratio */
};

static struct comparison comparisons[] = {
	{
		.script = "postgresql",
		.ratios = {{.name = "load_postgresql",
			    .what = "rows into PostgreSQL, pgbench's times",
			    .goal = 0.9,
			    .reference = "pgbench -i of PostgreSQL 15, in the same run",
			    .method = "2,000,000 rows of pgbench_accounts with primary key, "
				      "one connection, fsync off"}},
		.names = {{"  drover load", "  pgbench -i"}},
		.units = {"rows/s"},
	},
	{
		.script = "mariadb",
		.ratios = {{.name = "load_mariadb",
			    .what = "rows into MariaDB, sysbench's times",
			    .goal = 1.2,
			    .reference = "sysbench bulk_insert, in the same run",
			    .method = "2,000,000 rows of two numbers, one connection, batches "
				      "of 1,000"}},
		.names = {{"  drover load", "  sysbench bulk_insert"}},
		.units = {"rows/s"},
	},
	{
		.script = "mixed",
		.ratios = {{.name = "load_mixed",
			    .what = "reads and updates of MariaDB, sysbench's times",
			    .goal = 1,
			    .reference = "sysbench with the same statements, in the same run",
			    .method = "half reads by key, half updates of all columns; 100,000 "
				      "rows of 180 bytes, 64 callers, 15 s each"},
			   {.name = "load_mixed_cpu",
			    .what = "processor time of one, sysbench's times",
			    .goal = 1,
			    .at_most = true,
			    .method = "user and system time of the client program, the same "
				      "runs"}},
		.names = {{"  drover load", "  sysbench"}, {"  drover load", "  sysbench"}},
		.units = {"operations/s", "µs"},
	},
	{
		.script = "stall",
		.ratios = {{.name = "load_stall",
			    .what = "error of p99, the server frozen for half the run",
			    .goal = 5,
			    .at_most = true,
			    .reference = "the times at which the server executed the operations",
			    .method = "1,000 inserts a second into MariaDB for 12 s, with SIGSTOP "
				      "for 6 s"}},
		.names = {{"  reported", "  true"}},
		.units = {"ms"},
		.difference = true,
	},
	{
		.script = "limit",
		.ratios = {{.name = "load_limit",
			    .what = "difference between two searches for the limit",
			    .goal = 15,
			    .at_most = true,
			    .method = "--find-limit 'p99<20ms' on one MariaDB; 90 % reads of "
				      "100,000 rows, 16 connections, stages of 3 s"}},
		.names = {{"  first", "  second"}},
		.units = {"operations/s"},
		.difference = true,
	},
};

/* Reads "load: NAME OURS PEER [NAME OURS PEER]". */
static int call(struct bench *b, const char *what, double ret_values[PARTS_MAX][2])
{
	char command[200], line[400] = "", last[400] = "";
	double *v = &ret_values[0][0];

	snprintf(command, sizeof command,
		 "unshare --net sh -c 'ip link set lo up; exec tests/bench/load.sh %s'", what);
	FILE *f = popen(command, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/load.sh");
	while (fgets(line, sizeof line, f) && strncmp(line, "load: ", 6) != 0)
		memcpy(last, line, sizeof last);
	int n = sscanf(line, "load: %*s %lf %lf %*s %lf %lf", &v[0], &v[1], &v[2], &v[3]);
	pclose(f);
	return n >= 2 ? 0 : err_set(&b->err, ERR_IO, "%s: no figure: %.300s", what, last);
}

static int compare(struct bench *b, struct comparison *c)
{
	struct figure each[PARTS_MAX][2] = {0};
	char names[PARTS_MAX][2][64];
	int rc = 0;

	for (unsigned run = 0; run < b->runs && !rc; run++) {
		double values[PARTS_MAX][2] = {0};
		rc = call(b, c->script, values);
		for (int i = 0; i < PARTS_MAX && !rc && c->ratios[i].name; i++) {
			figure_add(&each[i][0], values[i][0]);
			figure_add(&each[i][1], values[i][1]);
			double ratio = values[i][0] / values[i][1];
			figure_add(&c->ratios[i],
				   c->difference ? 100 * (fmax(ratio, 1 / ratio) - 1) : ratio);
		}
		if (!rc && cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	}
	for (int i = 0; i < PARTS_MAX && !rc && c->ratios[i].name; i++) {
		c->ratios[i].unit = c->difference ? "%" : "times";
		bench_tell(&c->ratios[i]);
		for (int k = 0; k < 2; k++) {
			snprintf(names[i][k], sizeof names[i][k], "%s_%s", c->ratios[i].name,
				 k ? "peer" : "drover");
			each[i][k].name = names[i][k];
			each[i][k].what = c->names[i][k];
			each[i][k].unit = c->units[i];
			each[i][k].no_goal = true;
			each[i][k].method = "the same runs";
			bench_tell(&each[i][k]);
		}
	}
	return rc;
}

static int measure_memory(struct bench *b)
{
	struct figure most = {.name = "load_memory",
			      .what = "memory of a worker with 10 million rows",
			      .unit = "MiB",
			      .goal = 64,
			      .at_most = true,
			      .method = "the largest resident size while it fills them, then reads "
					"and updates for 10 s; 8 connections to PostgreSQL"};
	struct figure fewer = {.name = "load_memory_million",
			       .what = "  with 1 million rows",
			       .unit = "MiB",
			       .no_goal = true,
			       .method = "the same"};
	double values[PARTS_MAX][2] = {0};
	int rc = call(b, "memory", values);

	if (rc)
		return rc;
	figure_add(&most, values[0][0]);
	figure_add(&fewer, values[0][1]);
	bench_tell(&most);
	bench_tell(&fewer);
	return 0;
}

static int run(struct bench *b)
{
	int rc = 0;

	for (size_t i = 0; i < sizeof comparisons / sizeof comparisons[0] && !rc; i++) {
		if (bench_wants(b, comparisons[i].ratios[0].name))
			rc = compare(b, &comparisons[i]);
	}
	return !rc && bench_wants(b, "load_memory") ? measure_memory(b) : rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_load"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
