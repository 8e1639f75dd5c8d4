/* A single MariaDB server as the reference, at its default durability, and the memory of servers.
 * It is the first node of a struct galera, so galera_stop() removes it. */
#ifndef DROVER_TESTS_BENCH_MARIADB_H
#define DROVER_TESTS_BENCH_MARIADB_H

#include "tests/bench/galera.h"

#define MARIADB_CLIENT "--no-defaults -h 127.0.0.1 -u root -P"

/* Its port and process are in g->nodes[0]. */
static inline int mariadb_start(struct galera *g, struct err *e)
{
	const char *user = getpwuid(geteuid())->pw_name;
	char line[768], text[256], sh[] = "sh", c[] = "-c", *argv[] = {sh, c, line, NULL};
	struct galera_node *node = &g->nodes[0];

	if (access(GALERA_SERVER, X_OK))
		return err_set(e, ERR_NOT_FOUND, "the peer is missing; install mariadb-server");
	snprintf(g->dir, sizeof g->dir, "/tmp/drover-mariadb.XXXXXX");
	if (!mkdtemp(g->dir))
		return err_sys(e, ERR_IO, errno, "no temporary directory");
	cleanup_watch(g->dir);
	snprintf(line, sizeof line,
		 "mkdir %s/node1 && mariadb-install-db --no-defaults --user=%s "
		 "--datadir=%s/node1/data "
		 "--auth-root-authentication-method=normal --skip-test-db 2>&1",
		 g->dir, user, g->dir);
	int rc = galera_shell(line, text, sizeof text, e);
	if (rc || (rc = bench_ports(1, &node->sql, e)))
		return rc;
	snprintf(line, sizeof line,
		 "cd %s/node1 && echo $$ >droverd.pid && exec " GALERA_SERVER
		 " --no-defaults --user=%s --datadir=$PWD/data --socket=$PWD/sock "
		 "--bind-address=127.0.0.1 --port=%u --innodb-buffer-pool-size=2G >log 2>&1",
		 g->dir, user, node->sql);
	if ((rc = posix_spawn(&node->pid, "/bin/sh", NULL, NULL, argv, environ)))
		return err_sys(e, ERR_IO, rc, "cannot start " GALERA_SERVER);
	snprintf(line, sizeof line, "mariadb " MARIADB_CLIENT "%u -e 'DO 1' 2>&1", node->sql);
	uint64_t until_ms = clock_mono_ms() + GALERA_START_MS;
	while ((rc = galera_shell(line, text, sizeof text, e)) && clock_mono_ms() < until_ms &&
	       !cli_interrupted())
		cli_sleep_ms(200);
	return rc;
}

/* A field of /proc/PID/status. */
static inline double memory_mib(int pid, const char *field)
{
	char line[128];
	double kib = 0;

	snprintf(line, sizeof line, "/proc/%d/status", pid);
	FILE *f = fopen(line, "re");
	while (f && fgets(line, sizeof line, f))
		if (strncmp(line, field, strlen(field)) == 0)
			kib = strtod(line + strlen(field), NULL);
	if (f)
		fclose(f);
	return kib / 1024;
}

static inline int agent_pid(struct bench *b, uint32_t id, int *ret_pid)
{
	char path[CONF_PATH_MAX + 32];
	int rc = 0;

	snprintf(path, sizeof path, "%s/droverd.pid", testbed_node(b->testbed, id)->dir);
	FILE *f = fopen(path, "re");
	if (!f || fscanf(f, "%d", ret_pid) != 1)
		rc = err_set(&b->err, ERR_IO, "cannot read %s", path);
	if (f)
		fclose(f);
	return rc;
}

#endif
