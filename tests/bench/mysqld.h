/* MySQL 8.4 as the reference, at its default durability: a single server, or three with Group
 * Replication, of which the first is the primary. galera_stop() removes them. */
#ifndef DROVER_TESTS_BENCH_MYSQLD_H
#define DROVER_TESTS_BENCH_MYSQLD_H

#include "tests/bench/mariadb.h"

#define MYSQLD "build/mysql-server/bin/mysqld"

/* Members are not expelled, since the group is suspended between its runs. */
#define MYSQLD_GROUP_OPTIONS                                                                   \
	"--server-id=%u --report-host=127.0.0.1 --gtid-mode=ON --enforce-gtid-consistency=ON " \
	"--plugin-load-add=group_replication.so --group-replication-start-on-boot=OFF "        \
	"--group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa "                 \
	"--group-replication-local-address=127.0.0.1:%u "                                      \
	"--group-replication-group-seeds=127.0.0.1:%u "                                        \
	"--group-replication-ip-allowlist=127.0.0.1 "                                          \
	"--group-replication-member-expel-timeout=3600"
#define MYSQLD_JOIN "START GROUP_REPLICATION USER = 'root'"
#define MYSQLD_BOOTSTRAP "SET GLOBAL group_replication_bootstrap_group = "

/* Waits until each of the first n members sees all of them online, and has no backlog. */
static inline int mysqld_await_group(const struct galera *g, unsigned n, struct err *e)
{
	char sql[384];
	int rc = 0;

	snprintf(sql, sizeof sql,
		 "USE performance_schema; SELECT COUNT(*) = %u FROM replication_group_members "
		 "JOIN replication_group_member_stats USING (member_id) "
		 "WHERE member_state = 'ONLINE' AND count_transactions_remote_in_applier_queue = 0",
		 n);
	for (unsigned i = 0; i < n && !rc; i++)
		rc = mariadb_await(g->nodes[i].sql, sql, e);
	return rc;
}

static inline int mysqld_start(struct galera *g, unsigned nodes, struct err *e)
{
	char line[512], text[1024], options[640] = "";
	unsigned port = 0;

	if (access(MYSQLD, X_OK))
		return err_set(e, ERR_NOT_FOUND, "the peer is missing; run 'make " MYSQLD "'");
	int rc = bench_directory(g->dir, e);
	if (rc || (rc = bench_ports(2 * nodes, &port, e)))
		return rc;
	/* Without auto.cnf, each copy gets its own server UUID. */
	snprintf(line, sizeof line,
		 "d=%s && mkdir $d/node1 && " MYSQLD " --no-defaults --initialize-insecure "
		 "--user=$(id -un) --datadir=$d/node1/data 2>&1 && rm $d/node1/data/auto.cnf && "
		 "for i in $(seq 2 %u); do cp -a $d/node1 $d/node$i || exit; done",
		 g->dir, nodes);
	rc = galera_shell(line, text, sizeof text, e);
	for (unsigned i = 0; i < nodes && !rc; i++, port += 2) {
		g->nodes[i] = (struct galera_node){.sql = port, .group = port + 1};
		if (nodes > 1)
			snprintf(options, sizeof options, MYSQLD_GROUP_OPTIONS, i + 1, port + 1,
				 g->nodes[0].group);
		rc = mariadb_spawn(g, i, MYSQLD " --no-defaults --mysqlx=OFF", options, e);
		if (!rc && nodes > 1)
			rc = mariadb_query(port,
					   i ? MYSQLD_JOIN
					     : MYSQLD_BOOTSTRAP "ON; " MYSQLD_JOIN
								"; " MYSQLD_BOOTSTRAP "OFF",
					   NULL, e);
		if (!rc && nodes > 1)
			rc = mysqld_await_group(g, i + 1, e);
	}
	return rc;
}

#endif
