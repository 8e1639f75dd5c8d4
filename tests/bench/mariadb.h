/* A single MariaDB server as the reference, at its default durability, and the memory of servers.
 * It is the first node of a struct galera, so galera_stop() removes it. */
#ifndef DROVER_TESTS_BENCH_MARIADB_H
#define DROVER_TESTS_BENCH_MARIADB_H

#include "tests/bench/galera.h"

#define MARIADB_CLIENT "--no-defaults -h 127.0.0.1 -u root -P"

/* Runs statements on any MySQL server. They pass through the shell in double quotes. *ret_value,
 * unless NULL, gets the first value that they return. */
static inline int mariadb_query(unsigned port, const char *sql, double *ret_value, struct err *e)
{
	char line[1024], text[512];

	if (cli_interrupted())
		return err_set(e, ERR_REFUSED, "interrupted");
	snprintf(line, sizeof line, "mariadb " MARIADB_CLIENT "%u --skip-ssl -N -e \"%s\" 2>&1",
		 port, sql);
	int rc = galera_shell(line, text, sizeof text, e);
	if (!rc && ret_value)
		*ret_value = atof(text);
	return rc;
}

/* Repeats a query until it returns true. */
static inline int mariadb_await(unsigned port, const char *sql, struct err *e)
{
	for (uint64_t until_ms = clock_mono_ms() + GALERA_START_MS;; cli_sleep_ms(200)) {
		double value = 0;
		int rc = mariadb_query(port, sql, &value, e);
		if (value > 0 || rc == ERR_REFUSED)
			return rc;
		if (clock_mono_ms() > until_ms)
			return rc ? rc
				  : err_set(e, ERR_TIMEOUT, "still false at port %u: %s", port,
					    sql);
	}
}

/* Starts MariaDB or MySQL on the data and port of node i, and waits until it accepts clients. */
static inline int mariadb_spawn(struct galera *g, unsigned i, const char *command,
				const char *options, struct err *e)
{
	char line[1280], sh[] = "sh", c[] = "-c", *argv[] = {sh, c, line, NULL};

	snprintf(line, sizeof line,
		 "d=%s/node%u && echo $$ >$d/droverd.pid && exec %s --user=$(id -un) "
		 "--datadir=$d/data --socket=$d/sock --bind-address=127.0.0.1 --port=%u "
		 "--innodb-buffer-pool-size=2G %s >$d/log 2>&1",
		 g->dir, i + 1, command, g->nodes[i].sql, options);
	int rc = posix_spawn(&g->nodes[i].pid, "/bin/sh", NULL, NULL, argv, environ);
	return rc ? err_sys(e, ERR_IO, rc, "cannot start %s", command)
		  : mariadb_await(g->nodes[i].sql, "SELECT 1", e);
}

/* Its port and process are in g->nodes[0]. */
static inline int mariadb_start(struct galera *g, struct err *e)
{
	char line[384], text[256];

	if (access(GALERA_SERVER, X_OK))
		return err_set(e, ERR_NOT_FOUND, "the peer is missing; install mariadb-server");
	int rc = bench_directory(g->dir, e);
	if (rc)
		return rc;
	snprintf(line, sizeof line,
		 "d=%s/node1 && mkdir $d && mariadb-install-db --no-defaults --user=$(id -un) "
		 "--datadir=$d/data --auth-root-authentication-method=normal --skip-test-db 2>&1",
		 g->dir);
	rc = galera_shell(line, text, sizeof text, e);
	if (!rc)
		rc = bench_ports(1, &g->nodes[0].sql, e);
	return rc ? rc : mariadb_spawn(g, 0, GALERA_SERVER " --no-defaults", "", e);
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

/* Makes VmHWM start again from the current resident size. */
static inline int reset_peak(int pid, struct err *e)
{
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/clear_refs", pid);
	FILE *f = fopen(path, "we");
	if (!f || fputs("5", f) < 0 || fclose(f))
		return err_sys(e, ERR_IO, errno, "%s", path);
	return 0;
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
