/* Compares workload files with sysbench running the same statements on MariaDB, in alternating
 * runs. tests/bench/workload.sh starts the server and the programs. */
#include "tests/bench/bench.h"

#define METHOD "one table of 100,000 rows, 16 connections, alternating runs of 2 s"
#define METHOD_CPU "user and system time of the client program, the same runs"

struct comparison {
	const char *test; /* of sysbench */
	struct figure rate, cpu;
};

static struct comparison comparisons[] = {
	{"oltp_point_select",
	 {.name = "workload_point_select",
	  .what = "point selects from a workload file, sysbench's times"},
	 {.name = "workload_point_select_cpu"}},
	{"oltp_read_write",
	 {.name = "workload_read_write",
	  .what = "transactions from a workload file, sysbench's times"},
	 {.name = "workload_read_write_cpu"}},
};

/* Prints a ratio and the two values that it is made of. */
static void tell(struct figure *ratio, struct figure *values, const char *unit)
{
	char name[64];

	ratio->unit = "times";
	ratio->goal = 1;
	bench_tell(ratio);
	for (int i = 0; i < 2; i++) {
		snprintf(name, sizeof name, "%s_%s", ratio->name, i ? "peer" : "drover");
		struct figure f = values[i];
		f.name = name;
		f.what = i ? "  sysbench" : "  drover load";
		f.unit = unit;
		f.no_goal = true;
		f.method = "the same runs";
		bench_tell(&f);
	}
}

static int compare(struct bench *b, struct comparison *c)
{
	char command[200], line[400], last[400] = "";
	struct figure values[4] = {0};
	double v[4];

	snprintf(command, sizeof command,
		 "unshare --net sh -c 'ip link set lo up; exec tests/bench/workload.sh %u %s'",
		 b->runs, c->test);
	FILE *f = popen(command, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/workload.sh");
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "workload: %*s %lf %lf %lf %lf", &v[0], &v[1], &v[2], &v[3]) !=
		    4) {
			memcpy(last, line, sizeof last);
			continue;
		}
		for (int i = 0; i < 4; i++)
			figure_add(&values[i], v[i]);
		figure_add(&c->rate, v[0] / v[1]);
		figure_add(&c->cpu, v[2] / v[3]);
	}
	if (pclose(f) != 0 || c->rate.n == 0)
		return err_set(&b->err, ERR_IO, "%s: no figure: %.300s", c->test, last);
	c->rate.reference = "sysbench with the same statements, on the same table";
	c->rate.method = METHOD;
	c->cpu.what = "processor time of one, sysbench's times";
	c->cpu.method = METHOD_CPU;
	c->cpu.at_most = true;
	tell(&c->rate, values, "operations/s");
	tell(&c->cpu, values + 2, "µs");
	return 0;
}

static int run(struct bench *b)
{
	int rc = 0;

	for (size_t i = 0; i < sizeof comparisons / sizeof comparisons[0] && !rc; i++) {
		if (bench_wants(b, comparisons[i].rate.name))
			rc = compare(b, &comparisons[i]);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_workload"}, .runs = 7};

	return bench_main(&b, argc, argv, run);
}
