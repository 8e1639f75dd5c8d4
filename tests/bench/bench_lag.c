/* Replication lag as MySQL applications see it: how soon after its response a write is readable on
 * the followers and on a read replica, while sysbench writes at half of its highest rate. */
#include "tests/bench/agents.h"
#include "tests/bench/mysql_client.h"
#include "tests/bench/sysbench.h"

#include <math.h>

#define CLIENTS 16
#define REPLICA (BENCH_NODES + 1) /* its id, and the highest */
#define PROBE_PAUSE_US 5000
#define READ_PAUSE_US 200
#define PATIENCE_US 60000000
#define METHOD                                                                                    \
	"three nodes and a replica with mysql_defaults; unprepared write_only with an ON UPDATE " \
	"CURRENT_TIMESTAMP column, at half of the rate that 16 clients reach; a MySQL client "    \
	"updates a row at the leader, then reads it at another node until it has the new value; "

struct background {
	struct sysbench load;
	unsigned port;
	char command[48];
	struct sysbench_counts counts;
	int rc;
	struct err err;
};

struct probes {
	uint32_t leader;
	unsigned value;
	MYSQL *nodes[REPLICA + 1]; /* by id */
	struct hist lags_us[REPLICA + 1];
};

static void *run_background(void *background)
{
	struct background *l = background;

	l->rc = sysbench_call(&l->load, l->port, l->command, &l->counts, &l->err);
	return NULL;
}

/* Each probe reads one node, so that its lag includes no wait for another. */
static int probe(struct probes *p, uint32_t id, struct err *e)
{
	double seen = 0;
	int rc = ask(p->nodes[p->leader], "UPDATE probe SET n = n + 1 WHERE id = 1", NULL, e);
	uint64_t written_us = clock_mono_us();

	p->value++;
	while (!rc && !(rc = ask(p->nodes[id], "SELECT n FROM probe WHERE id = 1", &seen, e)) &&
	       seen < p->value) {
		if (clock_mono_us() > written_us + PATIENCE_US)
			return err_set(e, ERR_TIMEOUT, "node %u lacks a write after a minute", id);
		usleep(READ_PAUSE_US);
	}
	hist_add(&p->lags_us[id], clock_mono_us() - written_us);
	usleep(PROBE_PAUSE_US);
	return rc;
}

static int run_once(struct bench *b, struct probes *p, struct background *l)
{
	uint64_t until_ms = clock_mono_ms() + b->seconds * UINT64_C(1000);
	pthread_t thread;
	int rc = 0;

	for (uint32_t id = 1; id <= REPLICA; id++)
		hist_clear(&p->lags_us[id]);
	if (pthread_create(&thread, NULL, run_background, l))
		abort();
	while (!rc && clock_mono_ms() < until_ms)
		for (uint32_t id = 1; id <= REPLICA && !rc; id++)
			if (id != p->leader)
				rc = probe(p, id, &b->err);
	pthread_join(thread, NULL);
	if (!rc && (rc = l->rc))
		b->err = l->err;
	return rc;
}

/* Of the worst node in this range of ids. */
static double lag_ms(const struct probes *p, uint32_t first, uint32_t last, double percentile)
{
	double worst_us = 0;

	for (uint32_t id = first; id <= last; id++)
		if (id != p->leader)
			worst_us = fmax(worst_us,
					(double)hist_percentile(&p->lags_us[id], percentile));
	return worst_us / 1000;
}

/* Creates the tables, finds the load's rate, and connects to all nodes. */
static int prepare(struct bench *b, struct probes *p, struct background *l)
{
	int rc = bench_open_with(b, 1, 1, BENCH_MYSQL_DEFAULTS);

	if (rc || (rc = sysbench_leader(b, &l->port)))
		return rc;
	rc = sysbench_call(&l->load, l->port, "prepare", NULL, &b->err);
	if (!rc)
		rc = mariadb_query(l->port,
				   SYSBENCH_ADD_TIMESTAMP
				   "; CREATE TABLE main.probe (id INT PRIMARY KEY, n INT); "
				   "INSERT INTO main.probe VALUES (1, 0)",
				   NULL, &b->err);
	agents_rest(b, 0);
	if (!rc)
		rc = sysbench_call(&l->load, l->port, "run", &l->counts, &b->err);
	snprintf(l->command, sizeof l->command, "--rate=%.0f run", ceil(l->counts.per_s / 2));
	if (!rc)
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 60000, NULL, &b->err);
	if (rc || (rc = testbed_leader(b->testbed, 30000, &p->leader, &b->err)))
		return rc;
	l->port = sysbench_port(b, p->leader);
	for (uint32_t id = 1; id <= REPLICA && !rc; id++)
		rc = connect_to(sysbench_port(b, id), &p->nodes[id], &b->err);
	return rc;
}

static int run(struct bench *b)
{
	struct figure nodes = {"app_lag_nodes",
			       "until readable on the other nodes, half MySQL load, p99",
			       "ms",
			       10,
			       .at_most = true,
			       .method = METHOD "linearizable reads, the slower follower"};
	struct figure replica = {"app_lag_replica",
				 "until readable on a replica, half MySQL load, p99",
				 "ms",
				 10,
				 .at_most = true,
				 .method = METHOD "session reads"};
	struct background l = {.load = {SYSBENCH_TEXT "oltp_write_only", CLIENTS, b->seconds}};
	static struct probes p;

	if (!bench_wants(b, nodes.name) && !bench_wants(b, replica.name))
		return 0;
	int rc = prepare(b, &p, &l);
	for (unsigned i = 0; i < b->runs && !rc && !(rc = run_once(b, &p, &l)); i++) {
		figure_add(&nodes, lag_ms(&p, 1, BENCH_NODES, 99));
		figure_add(&replica, lag_ms(&p, REPLICA, REPLICA, 99));
		fprintf(stderr, "    at %.0f transactions/s: p50 %.2f ms, on the replica %.2f ms\n",
			l.counts.per_s, lag_ms(&p, 1, BENCH_NODES, 50),
			lag_ms(&p, REPLICA, REPLICA, 50));
	}
	for (uint32_t id = 1; id <= REPLICA; id++)
		mysql_close(p.nodes[id]);
	if (rc)
		return rc;
	bench_tell(&nodes);
	bench_tell(&replica);
	return 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_lag"}, .runs = 5, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
