/* Compares sysbench's workloads on drover and on MariaDB with Galera: three nodes each on the same
 * machine, one after the other in each pair of runs. Also counts the round trips of a read-only
 * transaction at a follower. */
#include "tests/bench/agents.h"
#include "tests/bench/sysbench.h"
#include "console/cli/cli.h"

#include <math.h>

#define CLIENTS 16
#define DELAY_MS 40 /* in each direction */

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

/* A script whose transactions contend for rows. It has its own tables and a `check` command. */
struct contention {
	const char *name, *what, *script;
	unsigned threads;
	double goal; /* times the rate of Galera */
	double retried_percent;
	const char *settings;
};

static const struct contention contentions[] = {
	{"hot_row", "one hot row, 32 clients, Galera's times", "tests/bench/hot_row.lua", 32, 2, 0,
	 NULL},
	{"tpcc", "TPC-C-like mix, 2 warehouses, 16 clients, Galera's times", "tests/bench/tpcc.lua",
	 CLIENTS, 1.2, 2, "[transactions]\nmysql_defaults = yes\n"},
};
#define CONTENTIONS (sizeof contentions / sizeof contentions[0])

#define METHOD_CONTENTION                                                                         \
	"all clients at one node of three (drover's leader), not prepared, a warm-up each, then " \
	"alternating runs, data verified; Galera with innodb_flush_log_at_trx_commit=1"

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
		    struct sysbench_counts ret_counts[2], double ret_cpu_us[2])
{
	unsigned ports[2] = {0, g->nodes[0].sql};
	int rc = sysbench_leader(b, &ports[0]);

	for (int i = 0; i < 2 && !rc; i++) {
		double before_s = i ? galera_s(g) : agents_s(b);
		rc = sysbench_call(load, ports[i], "run", &ret_counts[i], &b->err);
		if (rc)
			break;
		double used_s = (i ? galera_s(g) : agents_s(b)) - before_s;
		ret_cpu_us[i] = used_s * 1e6 / ret_counts[i].statements;
	}
	if (!rc && cli_interrupted())
		rc = err_set(&b->err, ERR_REFUSED, "interrupted");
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
		struct sysbench_counts counts[2];
		double cpu_us[2];
		rc = run_pair(b, g, &load, counts, cpu_us);
		if (!rc && run > 0) {
			comparison_add(&rate, (double[]){counts[0].per_s, counts[1].per_s});
			comparison_add(&cpu, cpu_us);
		}
	}
	if (rc)
		return rc;
	comparison_tell(&rate);
	comparison_tell(&cpu);
	return 0;
}

/* Starts a new drover cluster, and Galera unless it is running, and loads the tables into both. */
static int prepare(struct bench *b, struct galera *g, const struct sysbench *load,
		   const char *settings)
{
	unsigned port = 0;
	int rc = g->dir[0] ? 0 : galera_start(g, &b->err);

	bench_close(b);
	if (!rc)
		rc = bench_open_with(b, 1, 0, settings);
	if (!rc)
		rc = sysbench_leader(b, &port);
	if (!rc)
		rc = sysbench_call(load, port, "prepare", NULL, &b->err);
	return rc ? rc : sysbench_call(load, g->nodes[0].sql, "prepare", NULL, &b->err);
}

static int check(struct bench *b, const struct galera *g, const struct sysbench *load,
		 const double transactions[2])
{
	unsigned ports[2] = {0, g->nodes[0].sql};
	int rc = sysbench_leader(b, &ports[0]);

	for (int i = 0; i < 2 && !rc; i++) {
		char command[64];
		snprintf(command, sizeof command, "--events=%.0f check", transactions[i]);
		rc = sysbench_call(load, ports[i], command, NULL, &b->err);
	}
	return rc;
}

static int compare_contention(struct bench *b, const struct contention *c, struct galera *g)
{
	static struct comparison rate, retried;
	const struct sysbench load = {c->script, c->threads, b->seconds};
	double transactions[2] = {0}, retries[2] = {0};
	char retried_name[64];
	int rc = prepare(b, g, &load, c->settings);

	snprintf(retried_name, sizeof retried_name, "%s_retried", c->name);
	comparison_begin(&rate, c->name, c->what, "transactions/s");
	comparison_begin(&retried, retried_name, NULL, "% retried");
	rate.ratio.goal = c->goal;
	rate.ratio.method = METHOD_CONTENTION;
	retried.each[0].goal = c->retried_percent;
	retried.each[0].no_goal = false;
	for (unsigned run = 0; run <= b->runs && !rc; run++) {
		struct sysbench_counts counts[2];
		double cpu_us[2];
		rc = run_pair(b, g, &load, counts, cpu_us);
		for (int i = 0; i < 2 && !rc; i++) {
			transactions[i] += counts[i].transactions;
			retries[i] += counts[i].retries;
		}
		if (!rc && run > 0)
			comparison_add(&rate, (double[]){counts[0].per_s, counts[1].per_s});
	}
	if (!rc)
		rc = check(b, g, &load, transactions);
	if (rc)
		return rc;
	comparison_tell(&rate);
	/* Over all runs, since a median would hide rare errors. */
	for (int i = 0; i < 2; i++) {
		retried.each[i].at_most = true;
		figure_add(&retried.each[i], 100 * retries[i] / (retries[i] + transactions[i]));
		bench_tell(&retried.each[i]);
	}
	return 0;
}

/* Runs the load at a follower, without and then with a delay on its link to the leader. */
static int count_round_trips(struct bench *b, const struct sysbench *load, uint32_t leader,
			     struct figure *f)
{
	uint32_t follower = leader % BENCH_NODES + 1;
	struct sysbench_counts counts[2];
	char link[32], delay[16];
	const char *const faults[2][7] = {{"fault", "clear"},
					  {"fault", "--for=1h", "add", link, "delay", delay}};

	snprintf(link, sizeof link, "n%u:n%u", leader, follower);
	snprintf(delay, sizeof delay, "%dms", DELAY_MS);
	for (int i = 0; i < 2; i++) {
		int rc = bench_drover_wait(b, faults[i]);
		if (!rc)
			rc = sysbench_call(load, sysbench_port(b, follower), "run", &counts[i],
					   &b->err);
		if (rc)
			return rc;
	}
	double trips = round((1000 / counts[1].per_s - 1000 / counts[0].per_s) / (2 * DELAY_MS));
	/* A fresh snapshot takes at least one. */
	if (trips < 1)
		return err_set(&b->err, ERR_IO, "the delay had no effect on reads at the follower");
	figure_add(f, trips);
	return 0;
}

static int follower_round_trips(struct bench *b)
{
	const struct sysbench load = {"tests/bench/read_transaction.lua", 1, 3};
	struct figure f = {
		.name = "follower_round_trips",
		.what = "30 SELECTs and COMMIT at a follower 80 ms from the leader",
		.unit = "round trips",
		.goal = 2,
		.at_most = true,
		.method = "autocommit off, REPEATABLE READ, alternating runs without and with the "
			  "delay; "
			  "the added time per transaction divided by 80 ms, rounded",
	};
	uint32_t leader = 0;

	bench_close(b);
	int rc = bench_open(b, 1);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	if (!rc)
		rc = sysbench_call(&load, sysbench_port(b, leader), "prepare", NULL, &b->err);
	for (unsigned run = 0; run < b->runs && !rc; run++)
		rc = count_round_trips(b, &load, leader, &f);
	if (!rc)
		bench_tell(&f);
	return rc;
}

static int run(struct bench *b)
{
	const struct sysbench oltp = {"oltp_read_write", CLIENTS, b->seconds};
	struct galera g = {0};
	bool any = false;

	for (size_t i = 0; i < WORKLOADS; i++)
		any |= bench_wants(b, workloads[i].name);
	int rc = any ? prepare(b, &g, &oltp, NULL) : 0;
	for (size_t i = 0; i < WORKLOADS && !rc; i++)
		if (bench_wants(b, workloads[i].name))
			rc = compare(b, &workloads[i], &g);
	for (size_t i = 0; i < CONTENTIONS && !rc; i++)
		if (bench_wants(b, contentions[i].name))
			rc = compare_contention(b, &contentions[i], &g);
	galera_stop(&g);
	if (!rc && bench_wants(b, "follower_round_trips"))
		rc = follower_round_trips(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_mysql"}, .runs = 3, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
