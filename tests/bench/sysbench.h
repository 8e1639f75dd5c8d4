/* Runs sysbench against a server of the MySQL protocol, and reads processes' processor time. */
#ifndef DROVER_TESTS_BENCH_SYSBENCH_H
#define DROVER_TESTS_BENCH_SYSBENCH_H

#include "tests/bench/galera.h"

#define SYSBENCH_OLTP_TABLE "--tables=1 --table-size=200000"

struct sysbench {
	const char *workload; /* and its options */
	unsigned threads, seconds;
};

struct sysbench_counts {
	double transactions, statements, per_s;
	double retries; /* after a deadlock, a conflict or a lock wait timeout */
};

/* ret_counts: NULL unless the command is `run`. */
static inline int sysbench_call(const struct sysbench *s, unsigned port, const char *command,
				struct sysbench_counts *ret_counts, struct err *e)
{
	static char text[65536];
	char line[512];

	snprintf(line, sizeof line,
		 "sysbench --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port=%u "
		 "--mysql-user=root --mysql-db=main --threads=%u --time=%u %s %s %s 2>&1",
		 port, s->threads, s->seconds,
		 strstr(s->workload, "oltp_") ? SYSBENCH_OLTP_TABLE : "", s->workload, command);
	int rc = galera_shell(line, text, sizeof text, e);
	if (rc || !ret_counts)
		return rc;
	const char *all = strstr(text, "transactions:"), *each = strstr(text, "queries:");
	const char *errors = strstr(text, "ignored errors:");
	if (!all || !each || !errors ||
	    sscanf(errors, "ignored errors: %lf", &ret_counts->retries) != 1 ||
	    sscanf(all, "transactions: %lf (%lf", &ret_counts->transactions, &ret_counts->per_s) !=
		    2 ||
	    sscanf(each, "queries: %lf", &ret_counts->statements) != 1 || ret_counts->per_s <= 0)
		return err_set(e, ERR_IO, "sysbench told no figure");
	return 0;
}

/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
static inline unsigned sysbench_port(const struct bench *b, uint32_t id)
{
	return conf_address_port(testbed_node(b->testbed, id)->peer) + 3u;
}

/* The leader's MySQL port. Look it up before each run: a busy peer can keep idle agents off the
 * processors for longer than an election timeout. */
static inline int sysbench_leader(struct bench *b, unsigned *ret_port)
{
	uint32_t leader = 0;
	int rc = testbed_leader(b->testbed, 30000, &leader, &b->err);

	if (!rc)
		*ret_port = sysbench_port(b, leader);
	return rc;
}

#endif
