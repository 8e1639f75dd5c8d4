/* The reference for the MySQL figures: three nodes of MariaDB with Galera in a temporary directory,
 * on free ports, which flush their logs at every commit. galera_stop removes them. If the program
 * dies, the cleanup process does: each node has a pid file where the cleanup looks for an
 * agent's. */
#ifndef DROVER_TESTS_BENCH_GALERA_H
#define DROVER_TESTS_BENCH_GALERA_H

#include "tests/bench/bench.h"
#include "tests/bench/ports.h"
#include "console/cli/cli.h"

#include <pwd.h>
#include <sys/stat.h>

#define GALERA_SERVER "/usr/sbin/mariadbd"
#define GALERA_PROVIDER "/usr/lib/galera/libgalera_smm.so"
#define GALERA_START_MS 120000

struct galera_node {
	pid_t pid;
	unsigned sql, group, ist, sst; /* ports */
};

struct galera {
	char dir[BENCH_DIRECTORY_SIZE];
	const char *user; /* instead of root, which cannot copy a node's data */
	struct galera_node nodes[BENCH_NODES];
};

/* Runs a shell command; *ret_text gets the beginning of its output. */
static inline int galera_shell(const char *line, char *ret_text, size_t size, struct err *e)
{
	FILE *f = popen(line, "re");
	size_t n = f ? fread(ret_text, 1, size - 1, f) : 0;
	char more[1024];

	/* Read the rest too, since a process that writes to a closed pipe is killed. */
	while (f && fread(more, 1, sizeof more, f) > 0)
		;

	ret_text[n] = 0;
	return f && pclose(f) == 0 ? 0
				   : err_set(e, ERR_IO, "failed: %.200s: %s", line,
					     ret_text + (n > 300 ? n - 300 : 0));
}

static inline int galera_spawn(struct galera *g, unsigned i, struct err *e)
{
	const struct galera_node *all = g->nodes, *n = &all[i];
	char options[22][320], path[128], *argv[24];
	int argc = 0, o = 0;

#define OPTION(...)                                                   \
	do {                                                          \
		snprintf(options[o], sizeof options[o], __VA_ARGS__); \
		argv[argc++] = options[o++];                          \
	} while (0)
	OPTION(GALERA_SERVER);
	OPTION("--no-defaults");
	OPTION("--user=%s", g->user);
	OPTION("--datadir=%s/node%u/data", g->dir, i + 1);
	OPTION("--socket=%s/node%u/sock", g->dir, i + 1);
	OPTION("--log-error=%s/node%u/log", g->dir, i + 1);
	OPTION("--pid-file=%s/node%u/pid", g->dir, i + 1);
	OPTION("--bind-address=127.0.0.1");
	OPTION("--port=%u", n->sql);
	OPTION("--binlog-format=ROW");
	OPTION("--innodb-autoinc-lock-mode=2");
	OPTION("--innodb-flush-log-at-trx-commit=1");
	OPTION("--innodb-buffer-pool-size=1G");
	OPTION("--wsrep-on=ON");
	OPTION("--wsrep-provider=" GALERA_PROVIDER);
	OPTION("--wsrep-cluster-address=gcomm://127.0.0.1:%u,127.0.0.1:%u,127.0.0.1:%u",
	       all[0].group, all[1].group, all[2].group);
	OPTION("--wsrep-node-address=127.0.0.1:%u", n->group);
	OPTION("--wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:%u;base_port=%u;"
	       "ist.recv_addr=127.0.0.1:%u",
	       n->group, n->group, n->ist);
	OPTION("--wsrep-sst-method=rsync");
	OPTION("--wsrep-sst-receive-address=127.0.0.1:%u", n->sst);
	OPTION("--wsrep-slave-threads=4");
	if (i == 0)
		OPTION("--wsrep-new-cluster");
#undef OPTION
	argv[argc] = NULL;
	/* Its warnings at startup would appear among the figures. */
	posix_spawn_file_actions_t actions;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
	int rc = posix_spawn(&g->nodes[i].pid, GALERA_SERVER, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot start " GALERA_SERVER);
	snprintf(path, sizeof path, "%s/node%u/droverd.pid", g->dir, i + 1);
	FILE *f = fopen(path, "we");
	if (!f || fprintf(f, "%d\n", (int)n->pid) < 0 || fclose(f))
		return err_sys(e, ERR_IO, errno, "%s", path);
	return 0;
}

static inline int galera_wait(struct galera *g, unsigned i, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + GALERA_START_MS;
	char line[256], text[256];

	snprintf(line, sizeof line,
		 "mariadb --no-defaults -u root -S %s/node%u/sock -N "
		 "-e \"SHOW STATUS LIKE 'wsrep_local_state_comment'\" 2>/dev/null",
		 g->dir, i + 1);
	while (galera_shell(line, text, sizeof text, e) || !strstr(text, "Synced")) {
		if (cli_interrupted())
			return err_set(e, ERR_REFUSED, "interrupted");
		if (waitpid(g->nodes[i].pid, NULL, WNOHANG) != 0 || clock_mono_ms() > until_ms)
			return err_set(e, ERR_IO, "node %u of the Galera cluster does not start",
				       i + 1);
		cli_sleep_ms(200);
	}
	return 0;
}

/* Returns ERR_NOT_FOUND if Galera is not installed. */
static inline int galera_start(struct galera *g, struct err *e)
{
	const struct passwd *p = getpwnam("mysql");
	char line[512], text[256];
	unsigned port = 0;
	int rc = 0;

	if (access(GALERA_SERVER, X_OK) || access(GALERA_PROVIDER, R_OK))
		return err_set(e, ERR_NOT_FOUND,
			       "the peer is missing: MariaDB with Galera is not installed "
			       "('make bench' installs mariadb-server and galera-4)");
	g->user = geteuid() == 0 && p ? "mysql" : getpwuid(geteuid())->pw_name;
	if ((rc = bench_directory(g->dir, e)))
		return rc;
	snprintf(line, sizeof line,
		 "cd %s && mkdir -p node1/data node2/data node3/data && "
		 "{ [ $(id -u) != 0 ] || chown -R %s . ; } && mariadb-install-db --no-defaults "
		 "--user=%s --datadir=%s/node1/data --auth-root-authentication-method=normal "
		 "--skip-test-db 2>&1",
		 g->dir, g->user, g->user, g->dir);
	rc = galera_shell(line, text, sizeof text, e);
	if (!rc)
		rc = bench_ports(4 * BENCH_NODES, &port, e);
	for (unsigned i = 0; i < BENCH_NODES; i++, port += 4)
		g->nodes[i] = (struct galera_node){0, port, port + 1, port + 2, port + 3};
	for (unsigned i = 0; i < BENCH_NODES && !rc; i++) {
		rc = galera_spawn(g, i, e);
		if (!rc)
			rc = galera_wait(g, i, e);
	}
	snprintf(line, sizeof line,
		 "mariadb --no-defaults -u root -S %s/node1/sock -e 'CREATE DATABASE main' 2>&1",
		 g->dir);
	return rc ? rc : galera_shell(line, text, sizeof text, e);
}

static inline void galera_stop(struct galera *g)
{
	if (!g->dir[0])
		return;
	for (unsigned i = 0; i < BENCH_NODES; i++) {
		if (g->nodes[i].pid > 0 && kill(g->nodes[i].pid, SIGKILL) == 0)
			waitpid(g->nodes[i].pid, NULL, 0);
	}
	cleanup_remove(g->dir);
	cleanup_forget(g->dir);
}

#endif
