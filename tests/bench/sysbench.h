/* Runs sysbench against a server of the MySQL protocol, and reads processes' processor time. */
#ifndef DROVER_TESTS_BENCH_SYSBENCH_H
#define DROVER_TESTS_BENCH_SYSBENCH_H

#include "tests/bench/mariadb.h"

#define SYSBENCH_ROWS 200000
#define SYSBENCH_TEXT "--db-ps-mode=disable "
/* FORCE stores the column in every row, as if the table had always had it. */
#define SYSBENCH_ADD_TIMESTAMP                                               \
	"ALTER TABLE main.sbtest1 ADD COLUMN updated_at TIMESTAMP NOT NULL " \
	"DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP, FORCE"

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
	char line[512], table[64] = "";

	if (strstr(s->workload, "oltp_"))
		snprintf(table, sizeof table, "--tables=1 --table-size=%u",
			 bench_scaled(SYSBENCH_ROWS));
	snprintf(line, sizeof line,
		 "sysbench --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port=%u "
		 "--mysql-user=root --mysql-db=main --threads=%u --time=%u %s %s %s 2>&1",
		 port, s->threads, s->seconds, table, s->workload, command);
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
