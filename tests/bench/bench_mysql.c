/* Compares sysbench's workloads on drover and on MariaDB with Galera: three nodes each on the same
 * machine, one after the other in each pair of runs. */
#include "tests/bench/agents.h"
#include "tests/bench/sysbench.h"
#include "console/cli/cli.h"

#define CLIENTS 16

/* The names of its figures are the workload's, "<name>_drover", "<name>_galera" and the same with
 * "_cpu". */
struct workload {
	const char *name, *what, *options;
	unsigned threads;
	double goal;  /* times the rate of Galera */
	double per_s; /* the goal of the rate itself; 0: none */
};

static const struct workload workloads[] = {
	{"sysbench_point_select", "sysbench point_select, Galera's times", "oltp_point_select",
	 CLIENTS, 1.5, 0},
	{"sysbench_read_write", "sysbench read_write, Galera's times", "oltp_read_write", CLIENTS,
	 2, 0},
	{"sysbench_write_only", "sysbench write_only, Galera's times", "oltp_write_only", CLIENTS,
	 3, 0},
	{"sysbench_insert", "sysbench insert, Galera's times", "oltp_insert", CLIENTS, 4, 0},
	{"mysql_one_client", "one client's transactions, Galera's times",
	 "--db-ps-mode=disable --range_selects=off --point_selects=3 --index_updates=1 "
	 "--non_index_updates=1 --delete_inserts=0 oltp_read_write",
	 1, 1, 800},
};
#define WORKLOADS (sizeof workloads / sizeof workloads[0])

#define METHOD                                                                                  \
	"200,000 rows, 16 threads (one client: BEGIN, 3 reads and 2 updates of a row, COMMIT, " \
	"not prepared) at one node of three (drover's leader), a warm-up each, then pairs of "  \
	"runs one after the other; Galera with innodb_flush_log_at_trx_commit=1"

/* A value of both clusters, and the ratio of the two. */
struct comparison {
	char names[3][64];
	struct figure ratio, each[2];
};

static void comparison_begin(struct comparison *c, const char *name, const char *what,
			     const char *unit)
{
	static const char *const whose[] = {"drover", "galera"};

	memset(c, 0, sizeof *c);
	snprintf(c->names[2], sizeof c->names[2], "%s", name);
	c->ratio = (struct figure){
		.name = c->names[2],
		.what = what,
		.unit = "times",
		.reference = "MariaDB 10.11 with Galera, in the same run",
		.method = METHOD,
	};
	for (int i = 0; i < 2; i++) {
		snprintf(c->names[i], sizeof c->names[i], "%.50s_%s", name, whose[i]);
		c->each[i] = (struct figure){
			.name = c->names[i],
			.what = i ? "  MariaDB with Galera" : "  drover",
			.unit = unit,
			.no_goal = true,
			.method = "the same runs",
		};
	}
}

static void comparison_add(struct comparison *c, const double values[2])
{
	figure_add(&c->each[0], values[0]);
	figure_add(&c->each[1], values[1]);
	figure_add(&c->ratio, values[0] / values[1]);
}

static void comparison_tell(const struct comparison *c)
{
	bench_tell(&c->ratio);
	bench_tell(&c->each[0]);
	bench_tell(&c->each[1]);
}

static double galera_s(const struct galera *g)
{
	double all_s = 0;

	for (unsigned i = 0; i < BENCH_NODES; i++)
		all_s += process_s(g->nodes[i].pid);
	return all_s;
}

/* Runs the workload on one cluster and then on the other. */
static int run_pair(struct bench *b, const struct galera *g, const struct sysbench *load,
		    double ret_per_s[2], double ret_cpu_us[2])
{
	unsigned ports[2] = {0, g->nodes[0].sql};
	int rc = sysbench_leader(b, &ports[0]);

	for (int i = 0; i < 2 && !rc; i++) {
		struct sysbench_counts counts;
		double before_s = i ? galera_s(g) : agents_s(b);
		rc = sysbench_call(load, ports[i], "run", &counts, &b->err);
		if (rc)
			break;
		double used_s = (i ? galera_s(g) : agents_s(b)) - before_s;
		ret_per_s[i] = counts.per_s;
		ret_cpu_us[i] = used_s * 1e6 / counts.statements;
	}
	return rc;
}

static int compare(struct bench *b, const struct workload *w, const struct galera *g)
{
	static struct comparison rate, cpu;
	struct sysbench load = {w->options, w->threads, b->seconds};
	char cpu_name[64];
	int rc = 0;

	snprintf(cpu_name, sizeof cpu_name, "%s_cpu", w->name);
	comparison_begin(&rate, w->name, w->what, "transactions/s");
	comparison_begin(&cpu, cpu_name, "  processor time of a statement, Galera's times", "us");
	rate.ratio.goal = w->goal;
	rate.each[0].goal = w->per_s;
	rate.each[0].no_goal = w->per_s == 0;
	cpu.ratio.goal = 0.5;
	cpu.ratio.at_most = cpu.each[0].at_most = cpu.each[1].at_most = true;
	for (unsigned run = 0; run <= b->runs && !rc; run++) {
		double per_s[2], cpu_us[2];
		rc = run_pair(b, g, &load, per_s, cpu_us);
		if (!rc && run > 0) {
			comparison_add(&rate, per_s);
			comparison_add(&cpu, cpu_us);
		}
		if (!rc && cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	}
	if (rc)
		return rc;
	comparison_tell(&rate);
	comparison_tell(&cpu);
	return 0;
}

static int run_all(struct bench *b, struct galera *g)
{
	const struct sysbench load = {"oltp_read_write", CLIENTS, b->seconds};
	unsigned port = 0;
	int rc = galera_start(g, &b->err);

	if (!rc)
		rc = bench_open(b, 1);
	if (!rc)
		rc = sysbench_leader(b, &port);
	if (!rc)
		rc = sysbench_call(&load, port, "prepare", NULL, &b->err);
	if (!rc)
		rc = sysbench_call(&load, g->nodes[0].sql, "prepare", NULL, &b->err);
	for (size_t i = 0; i < WORKLOADS && !rc; i++)
		if (bench_wants(b, workloads[i].name))
			rc = compare(b, &workloads[i], g);
	return rc;
}

static int run(struct bench *b)
{
	struct galera g = {0};
	bool any = false;

	for (size_t i = 0; i < WORKLOADS; i++)
		any |= bench_wants(b, workloads[i].name);
	int rc = any ? run_all(b, &g) : 0;
	galera_stop(&g);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_mysql"}, .runs = 3, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
