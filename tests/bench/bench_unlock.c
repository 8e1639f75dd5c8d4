/* Measures how long a transaction keeps its row locked after its client's node has stopped, died or
 * fallen silent. */
#include "tests/bench/mariadb.h"

#include <mariadb/mysql.h>
#include <signal.h>

#define UPDATE "UPDATE stock SET n = n + 1 WHERE id = 1"

static int query(struct bench *b, MYSQL *m, const char *sql)
{
	return mysql_query(m, sql) ? err_set(&b->err, ERR_SQL, "%s: %s", sql, mysql_error(m)) : 0;
}

static int begin_at(struct bench *b, uint32_t node, MYSQL **ret_session)
{
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	unsigned port = conf_address_port(testbed_node(b->testbed, node)->peer) + 3u;
	MYSQL *m = *ret_session = mysql_init(NULL);

	if (!m || !mysql_real_connect(m, "127.0.0.1", "root", NULL, "main", port, NULL, 0))
		return err_set(&b->err, ERR_IO, "cannot connect to port %u", port);
	int rc = query(b, m, "SET innodb_lock_wait_timeout = 100");
	return rc ? rc : query(b, m, "BEGIN");
}

/* *ret_ms is the time from the signal until a client of the leader has the lock. */
static int once(struct bench *b, int signal_number, double *ret_ms)
{
	MYSQL *holder = NULL, *waiter = NULL;
	uint32_t leader = 0;
	int pid = 0, rc = testbed_settle(b->testbed, testbed_all(b->testbed), 30000, NULL, &b->err);

	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	uint32_t follower = leader % BENCH_NODES + 1;
	if (!rc)
		rc = agent_pid(b, follower, &pid);
	if (!rc)
		rc = begin_at(b, leader, &waiter);
	if (!rc)
		rc = begin_at(b, follower, &holder);
	if (!rc)
		rc = query(b, holder, UPDATE);
	if (!rc) {
		uint64_t signalled_us = clock_mono_us();
		kill(pid, signal_number);
		rc = query(b, waiter, UPDATE);
		*ret_ms = (double)(clock_mono_us() - signalled_us) / 1000;
	}
	mysql_close(waiter);
	mysql_close(holder);
	if (!rc)
		rc = testbed_kill(b->testbed, 1u << follower, &b->err);
	return rc ? rc : testbed_start(b->testbed, 1u << follower, &b->err);
}

static int measure(struct bench *b, const char *name, const char *what, int signal_number,
		   double limit_ms)
{
	struct figure f = {
		.name = name,
		.what = what,
		.unit = "ms",
		.goal = limit_ms,
		.at_most = true,
		.worst_at_most = limit_ms,
		.method = "a MySQL client of a follower has updated a row in a transaction; the "
			  "time from the signal until a client of the leader has updated it",
	};
	double ms = 0;
	int rc = 0;

	if (!bench_wants(b, name))
		return 0;
	if (!b->testbed && !(rc = bench_open(b, 1)))
		rc = testbed_sql(b->testbed,
				 "CREATE TABLE IF NOT EXISTS stock(id INTEGER PRIMARY KEY, n INT); "
				 "REPLACE INTO stock VALUES(1, 0)",
				 10000, &b->err);
	for (unsigned i = 0; !rc && i < b->runs; i++)
		if (!(rc = once(b, signal_number, &ms)))
			figure_add(&f, ms);
	if (!rc)
		bench_tell(&f);
	return rc;
}

static int run(struct bench *b)
{
	int rc = measure(b, "unlock_stop", "SIGTERM of a node until its clients' rows are free",
			 SIGTERM, 200);

	if (!rc)
		rc = measure(b, "unlock_kill", "kill -9 of a node until its clients' rows are free",
			     SIGKILL, 2000);
	if (!rc)
		rc = measure(b, "unlock_pause",
			     "SIGSTOP of a node until its clients' rows are free", SIGSTOP, 5000);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_unlock"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
