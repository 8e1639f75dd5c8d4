/* drover and the MySQL servers that it is compared with, behind one interface.
 *
 * They share the machine, so work is given to one at a time, between contender_enter() and
 * contender_leave(). Leaving waits for the work that the server has deferred. Group Replication
 * polls even when it is idle, so its processes are suspended until its next turn. */
#ifndef DROVER_TESTS_BENCH_CONTENDERS_H
#define DROVER_TESTS_BENCH_CONTENDERS_H

#include "tests/bench/agents.h"
#include "tests/bench/comparison.h"
#include "tests/bench/mysqld.h"
#include "tests/bench/sysbench.h"

enum contender_kind { DROVER, GALERA, GROUP_REPLICATION, MARIADB, MYSQL_SERVER };

struct contender {
	enum contender_kind kind;
	struct bench *bench; /* gets the errors; for DROVER, the caller opens its cluster */
	struct galera peer;
	unsigned nodes;
	int pids[BENCH_NODES];
	unsigned first, port; /* the node that clients use: the leader or primary */
};

static inline const struct side *contender_side(const struct contender *c)
{
	static const struct side sides[] = {
		[DROVER] = {"drover", "drover"},
		[GALERA] = {"galera", "Galera"},
		[GROUP_REPLICATION] = {"group_replication", "Group Replication"},
		[MARIADB] = {"mariadb", "MariaDB"},
		[MYSQL_SERVER] = {"mysql", "MySQL 8.4"},
	};

	return &sides[c->kind];
}

/* The processor time of all nodes. */
static inline double contender_s(const void *contender)
{
	const struct contender *c = contender;
	double all_s = 0;

	for (unsigned i = 0; i < c->nodes; i++)
		all_s += process_s(c->pids[i]);
	return all_s;
}

static inline void contender_signal(const struct contender *c, int signal)
{
	for (unsigned i = 0; i < c->nodes; i++)
		kill(c->pids[i], signal);
}

static inline int contender_find_agents(struct contender *c)
{
	struct bench *b = c->bench;
	uint32_t leader = 1;
	int rc = testbed_leader(b->testbed, 30000, &leader, &b->err);

	c->nodes = b->testbed->nodes;
	c->first = leader - 1;
	c->port = sysbench_port(b, leader);
	for (unsigned i = 0; i < c->nodes && !rc; i++)
		rc = agent_pid(b, i + 1, &c->pids[i]);
	return rc;
}

static inline int contender_start_peer(struct contender *c)
{
	struct err *e = &c->bench->err;

	c->nodes = c->kind == GALERA || c->kind == GROUP_REPLICATION ? BENCH_NODES : 1;
	int rc = c->kind == GALERA    ? galera_start(&c->peer, e)
		 : c->kind == MARIADB ? mariadb_start(&c->peer, e)
				      : mysqld_start(&c->peer, c->nodes, e);
	c->port = c->peer.nodes[0].sql;
	for (unsigned i = 0; i < c->nodes; i++)
		c->pids[i] = c->peer.nodes[i].pid;
	return rc;
}

/* Starts a peer at its first turn. After a failure, only contender_done() may be called. */
static inline int contender_enter(struct contender *c)
{
	if (cli_interrupted())
		return err_set(&c->bench->err, ERR_REFUSED, "interrupted");
	if (c->kind == DROVER)
		return contender_find_agents(c);
	if (c->nodes == 0)
		return contender_start_peer(c);
	if (c->kind != GROUP_REPLICATION)
		return 0;
	contender_signal(c, SIGCONT);
	/* The members suspect each other at first, and notice within a second that all are alive.
	 */
	cli_sleep_ms(2000);
	return mysqld_await_group(&c->peer, c->nodes, &c->bench->err);
}

static inline int contender_leave(struct contender *c)
{
	if (c->kind != GROUP_REPLICATION) {
		processes_rest(contender_s, c, 0);
		return 0;
	}
	int rc = mysqld_await_group(&c->peer, c->nodes, &c->bench->err);
	contender_signal(c, SIGSTOP);
	sync();
	return rc;
}

static inline int contender_sql(const struct contender *c, const char *sql)
{
	return mariadb_query(c->port, sql, NULL, &c->bench->err);
}

static inline void contender_done(struct contender *c)
{
	if (c->kind == DROVER)
		bench_close(c->bench);
	else
		galera_stop(&c->peer);
}

#endif
