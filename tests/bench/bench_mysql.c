/* Compares sysbench's workloads on drover, on MariaDB with Galera and on MySQL with Group
 * Replication, with three nodes each. Also measures the writer's time per statement, and counts the
 * round trips of a read-only transaction at a follower. */
#include "tests/bench/contenders.h"
#include "tests/bench/serial_time.h"

#include <math.h>

#define CLIENTS 16
#define DELAY_MS 40 /* in each direction */
#define TPCC "tests/bench/tpcc.lua"
#define LEASE "lease_ms = 150"

/* Tables and drover's settings. Consecutive workloads with the same setup share their data. */
struct setup {
	const char *method, *settings;
	const char *alter; /* runs after sysbench's `prepare` */
	bool only_galera;
	bool contended; /* its script has a `check` command, and retries are reported */
	double retried_percent;
};

#define METHOD_APPLICATION \
	"mysql_defaults, not prepared, 200,000 rows with an ON UPDATE CURRENT_TIMESTAMP column"

static const struct setup standard = {
	.method = "drover's default settings, 200,000 rows, prepared unless there is one client",
	.only_galera = true};
static const struct setup application = {.method = METHOD_APPLICATION,
					 .settings = BENCH_MYSQL_DEFAULTS,
					 .alter = SYSBENCH_ADD_TIMESTAMP};
static const struct setup leased = {.method = METHOD_APPLICATION ", " LEASE,
				    .settings = BENCH_MYSQL_DEFAULTS "[raft]\n" LEASE "\n",
				    .alter = SYSBENCH_ADD_TIMESTAMP};
static const struct setup counter = {
	.method = "drover's default settings, not prepared, data verified",
	.only_galera = true,
	.contended = true};
static const struct setup warehouses = {
	.method = "mysql_defaults, not prepared, 2 warehouses, data verified",
	.settings = BENCH_MYSQL_DEFAULTS,
	.contended = true,
	.retried_percent = 2};

/* The guarantees of reads. drover's follow from its settings. */
struct reads {
	const char *method;
	bool peers_confirm;
};

static const struct reads unconfirmed = {"no side confirms its reads with other nodes", false};
static const struct reads confirmed = {"reads see all earlier commits on every side", true};
static const struct reads drover_stronger = {
	"drover's reads are linearizable, while the peers do not confirm theirs", false};

/* By contender and peers_confirm. The first of each is the peer's default. */
static const char *const read_settings[SIDES_MAX][2] = {
	[GALERA] = {"wsrep_sync_wait = 0", "wsrep_sync_wait = 1"},
	[GROUP_REPLICATION] = {"group_replication_consistency = 'BEFORE_ON_PRIMARY_FAILOVER'",
			       "group_replication_consistency = 'BEFORE'"},
};

struct workload {
	const char *name, *what, *options;
	unsigned threads;
	const struct setup *setup;
	const struct reads *reads;
	double goal, cpu_goal; /* times Galera's rate and processor time; 0: none */
	double per_s;	       /* the goal of the rate itself */
};

static const struct workload workloads[] = {
	{"sysbench_point_select", "prepared point_select", "oltp_point_select", CLIENTS, &standard,
	 &unconfirmed, .goal = 1.5, .cpu_goal = 0.5},
	{"sysbench_read_write", "prepared read_write", "oltp_read_write", CLIENTS, &standard,
	 &drover_stronger, .goal = 2, .cpu_goal = 0.5},
	{"sysbench_write_only", "prepared write_only", "oltp_write_only", CLIENTS, &standard,
	 &drover_stronger, .goal = 3, .cpu_goal = 0.5},
	{"sysbench_insert", "sysbench insert", "oltp_insert", CLIENTS, &standard, &unconfirmed,
	 .goal = 4, .cpu_goal = 0.5},
	{"mysql_one_client", "3 reads and 2 updates, one client",
	 SYSBENCH_TEXT "--range_selects=off --point_selects=3 --index_updates=1 "
		       "--non_index_updates=1 --delete_inserts=0 oltp_read_write",
	 1, &standard, &drover_stronger, .goal = 1, .cpu_goal = 0.5, .per_s = 800},
	{"hot_row", "one hot row, 32 clients", "tests/bench/hot_row.lua", 32, &counter,
	 &drover_stronger, .goal = 2},
	{"app_point_select", "linearizable point_select", SYSBENCH_TEXT "oltp_point_select",
	 CLIENTS, &application, &confirmed, .goal = 1.25},
	{"app_read_write", "read_write, 16 clients", SYSBENCH_TEXT "oltp_read_write", CLIENTS,
	 &application, &drover_stronger, .goal = 1.1},
	{"app_read_write_confirmed", "read_write, peers confirm reads",
	 SYSBENCH_TEXT "oltp_read_write", CLIENTS, &application, &confirmed, .goal = 1.1},
	{"app_write_only", "write_only, 16 clients", SYSBENCH_TEXT "oltp_write_only", CLIENTS,
	 &application, &drover_stronger, .goal = 2},
	{"app_one_client", "read_write, one client", SYSBENCH_TEXT "oltp_read_write", 1,
	 &application, &drover_stronger, .goal = 1.1},
	{"tpcc", "TPC-C-like mix, foreign keys checked", TPCC, CLIENTS, &warehouses,
	 &drover_stronger, .goal = 1.2},
	{"tpcc_unchecked", "TPC-C-like mix, foreign_key_checks = 0",
	 "--foreign_key_checks=off " TPCC, CLIENTS, &warehouses, &drover_stronger, .goal = 1.2},
	{"app_point_select_lease", "point_select with a lease", SYSBENCH_TEXT "oltp_point_select",
	 CLIENTS, &leased, &drover_stronger, .goal = 2},
};

static unsigned sides_of(const struct setup *s)
{
	const char *wanted = getenv("BENCH_GROUP_REPLICATION");

	return s->only_galera || (wanted && strcmp(wanted, "no") == 0) ? 2 : 3;
}

static int call(const struct contender *c, const struct workload *w, const char *command,
		struct sysbench_counts *ret_counts)
{
	const struct sysbench load = {w->options, w->threads, c->bench->seconds};

	return sysbench_call(&load, c->port, command, ret_counts, &c->bench->err);
}

/* Loads the tables into a new drover cluster, or into a peer's new database. */
static int prepare(struct contender *c, const struct workload *w)
{
	int rc = 0;

	if (c->kind == DROVER) {
		bench_close(c->bench);
		rc = bench_open_with(c->bench, 1, 0, w->setup->settings);
	}
	if (!rc)
		rc = contender_enter(c);
	if (!rc && c->kind != DROVER)
		rc = contender_sql(c, "DROP DATABASE IF EXISTS main; CREATE DATABASE main");
	if (!rc)
		rc = call(c, w, "prepare", NULL);
	if (!rc && w->setup->alter)
		rc = contender_sql(c, w->setup->alter);
	return rc ? rc : contender_leave(c);
}

/* *ret_cpu_us: per statement, on all nodes. */
static int run_once(struct contender *c, const struct workload *w,
		    struct sysbench_counts *ret_counts, double *ret_cpu_us)
{
	char sql[128];
	int rc = contender_enter(c);

	if (!rc && c->kind != DROVER) {
		snprintf(sql, sizeof sql, "SET GLOBAL %s",
			 read_settings[c->kind][w->reads->peers_confirm]);
		rc = contender_sql(c, sql);
	}
	double before_s = contender_s(c);
	if (rc || (rc = call(c, w, "run", ret_counts)) || (rc = contender_leave(c)))
		return rc;
	*ret_cpu_us = (contender_s(c) - before_s) * 1e6 / ret_counts->statements;
	return 0;
}

static int check(struct contender *c, const struct workload *w, double transactions)
{
	char command[64];
	int rc = contender_enter(c);

	snprintf(command, sizeof command, "--events=%.0f check", transactions);
	if (!rc)
		rc = call(c, w, command, NULL);
	return rc ? rc : contender_leave(c);
}

/* Over all runs, since a median would hide rare errors. */
static void print_retries(const struct contender *all, const struct workload *w,
			  const struct sysbench_counts *totals)
{
	char name[64];
	struct comparison retried = {.name = name,
				     .unit = "% retried",
				     .own_goal = w->setup->retried_percent,
				     .at_most = true};

	snprintf(name, sizeof name, "%s_retried", w->name);
	for (unsigned i = 0; i < sides_of(w->setup); i++) {
		comparison_add(&retried, i, contender_side(&all[i]),
			       100 * totals[i].retries /
				       (totals[i].retries + totals[i].transactions));
		comparison_print_side(&retried, i, i == DROVER);
	}
}

static int compare(const struct bench *b, struct contender *all, const struct workload *w)
{
	char cpu_name[64], method[640];
	struct comparison rate = {w->name, w->what,	    "transactions/s",
				  method,  .goal = w->goal, .own_goal = w->per_s};
	struct comparison cpu = {
		cpu_name,	"  processor time per statement", "us", method, .goal = w->cpu_goal,
		.at_most = true};
	struct sysbench_counts totals[SIDES_MAX] = {0};
	unsigned n = sides_of(w->setup);

	snprintf(cpu_name, sizeof cpu_name, "%s_cpu", w->name);
	snprintf(method, sizeof method,
		 "%s; %u clients at the leader or first of three nodes, which sync every commit; "
		 "a warm-up, then alternating runs of %u s; %s (%s; %s)",
		 w->setup->method, w->threads, b->seconds, w->reads->method,
		 read_settings[GALERA][w->reads->peers_confirm],
		 read_settings[GROUP_REPLICATION][w->reads->peers_confirm]);
	for (unsigned run = 0; run <= b->runs; run++) {
		for (unsigned turn = 0; turn < n; turn++) {
			unsigned i = comparison_turn(run, turn, n);
			struct sysbench_counts counts = {0};
			double cpu_us = 0;
			int rc = run_once(&all[i], w, &counts, &cpu_us);
			if (rc)
				return rc;
			totals[i].transactions += counts.transactions;
			totals[i].retries += counts.retries;
			if (run == 0)
				continue;
			comparison_add(&rate, i, contender_side(&all[i]), counts.per_s);
			comparison_add(&cpu, i, contender_side(&all[i]), cpu_us);
		}
	}
	for (unsigned i = 0; i < n && w->setup->contended; i++) {
		int rc = check(&all[i], w, totals[i].transactions);
		if (rc)
			return rc;
	}
	comparison_print(&rate);
	comparison_print(&cpu);
	if (w->setup->contended)
		print_retries(all, w, totals);
	return 0;
}

static int compare_workloads(struct bench *b)
{
	struct contender all[SIDES_MAX] = {
		{DROVER, .bench = b}, {GALERA, .bench = b}, {GROUP_REPLICATION, .bench = b}};
	const struct setup *loaded = NULL;
	int rc = 0;

	for (size_t k = 0; k < sizeof workloads / sizeof *workloads && !rc; k++) {
		const struct workload *w = &workloads[k];
		if (!bench_wants(b, w->name))
			continue;
		for (unsigned i = 0; w->setup != loaded && i < sides_of(w->setup) && !rc; i++)
			rc = prepare(&all[i], w);
		loaded = w->setup;
		if (!rc)
			rc = compare(b, all, w);
	}
	for (unsigned i = 0; i < SIDES_MAX; i++)
		contender_done(&all[i]);
	return rc;
}

/* It replaces DROVER_AGENT, so it must come last. */
static int tpcc_serial(struct bench *b)
{
	const struct workload w = {.options = TPCC, .threads = CLIENTS, .setup = &warehouses};
	struct figure f = {
		.name = "tpcc_serial",
		.what = "serial time per statement of the TPC-C-like mix",
		.unit = "us",
		.goal = 50,
		.at_most = true,
		.method = "the load of tpcc; processor time of the leader's writer, on whichever "
			  "thread it runs, divided by all statements of the clients",
	};
	struct contender c = {DROVER, .bench = b};
	int rc = serial_time_enable(&b->err);

	if (!rc)
		rc = prepare(&c, &w);
	for (unsigned run = 0; run <= b->runs && !rc; run++) {
		struct sysbench_counts counts = {0};
		struct serial_time before, after;
		if ((rc = contender_enter(&c)) ||
		    (rc = serial_time_read(c.pids[c.first], &before, &b->err)) ||
		    (rc = call(&c, &w, "run", &counts)) ||
		    (rc = serial_time_read(c.pids[c.first], &after, &b->err)))
			break;
		if (run > 0)
			figure_add(&f, (double)(after.writer_ns - before.writer_ns) / 1000 /
					       counts.statements);
	}
	if (!rc)
		bench_tell(&f);
	return rc;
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
	int rc = compare_workloads(b);

	if (!rc && bench_wants(b, "follower_round_trips"))
		rc = follower_round_trips(b);
	if (!rc && bench_wants(b, "tpcc_serial"))
		rc = tpcc_serial(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_mysql"}, .runs = 3, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
