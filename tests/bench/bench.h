/* Shared by the benchmark programs: their flags, a temporary cluster of three nodes, and the output
 * of a figure as a row on stderr and a line of JSON on stdout. */
#ifndef DROVER_TESTS_BENCH_BENCH_H
#define DROVER_TESTS_BENCH_BENCH_H

#include "common/clock.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/testbed.h"
#include "console/cluster/control/control.h"
#include "tests/unit/kits/figure.h"
#include "console/testing/stress/load.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define BENCH_NODES 3
#define BENCH_DIRECTORY_SIZE 64
#define BENCH_MYSQL_DEFAULTS "[transactions]\nmysql_defaults = yes\n"

struct bench {
	const struct command command; /* names the temporary directory and the messages */
	unsigned runs;
	unsigned seconds; /* for runs of a fixed length */
	int argc;	  /* requested figures; none: all */
	char **argv;
	bool single_node; /* for the next cluster */
	struct testbed *testbed;
	struct client *client;
	struct err err;
};

static inline bool bench_wants(const struct bench *b, const char *figure)
{
	for (int i = 0; i < b->argc; i++) {
		if (strcmp(b->argv[i], figure) == 0)
			return true;
	}
	return b->argc == 0;
}

/* A size, multiplied by BENCH_SCALE for trial runs. */
static inline unsigned bench_scaled(unsigned size)
{
	const char *scale = getenv("BENCH_SCALE");
	double scaled = scale && *scale ? size * atof(scale) : size;

	return scaled < 1 ? 1 : (unsigned)scaled;
}

/* Creates a directory that is removed when the program ends. */
static inline int bench_directory(char ret_path[BENCH_DIRECTORY_SIZE], struct err *e)
{
	snprintf(ret_path, BENCH_DIRECTORY_SIZE, "/tmp/drover-bench.XXXXXX");
	if (!mkdtemp(ret_path))
		return err_sys(e, ERR_IO, errno, "cannot create a temporary directory");
	cleanup_watch(ret_path);
	return 0;
}

/* Starts a new cluster with a leader, and a client with this many connections to each node.
 * `replicas` are added to the three nodes. `settings`: lines for every agent.ini, or NULL. */
static inline int bench_open_with(struct bench *b, uint32_t connections, uint32_t replicas,
				  const char *settings)
{
	struct testbed_options o = {.command = &b->command,
				    .nodes = b->single_node ? 1 : BENCH_NODES,
				    .replicas = replicas,
				    .shards = 1,
				    .settings = settings};
	int rc = testbed_new(&b->testbed, &o, &b->err);

	if (!rc)
		rc = testbed_start(b->testbed, testbed_all(b->testbed), &b->err);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, NULL, &b->err);
	if (!rc)
		rc = testbed_client(b->testbed, connections, &b->client, &b->err);
	return rc;
}

static inline int bench_open(struct bench *b, uint32_t connections)
{
	return bench_open_with(b, connections, 0, NULL);
}

static inline void bench_close(struct bench *b)
{
	client_free(b->client);
	testbed_free(b->testbed, false);
	b->client = NULL;
	b->testbed = NULL;
}

static inline void bench_tell(const struct figure *f)
{
	figure_row(stderr, f);
	figure_json(stdout, f);
}

/* Runs a load once. Returns ERR_REFUSED after ^C, ERR_CORRUPT if a read contradicted an
 * acknowledged write. */
static inline int bench_run_load(struct bench *b, struct load *l, const struct load_mix *mix,
				 struct load_counts *ret_counts)
{
	int rc = load_start(l, mix, &b->err);

	while (!rc && !load_wait(l, 100)) {
		if (cli_interrupted())
			load_stop(l);
	}
	load_counts(l, ret_counts);
	if (!rc && cli_interrupted())
		rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	if (!rc && ret_counts->failed > 0)
		fprintf(stderr, "    %llu of %llu requests failed\n",
			(unsigned long long)ret_counts->failed,
			(unsigned long long)ret_counts->ops);
	if (!rc && load_violations(l))
		rc = err_set(&b->err, ERR_CORRUPT, "a read contradicted what was acknowledged");
	return rc;
}

/* Starts `drover -c CLUSTER ARGUMENT...` while the load runs, and discards its output. Pass
 * *ret_pid to bench_over. `arguments` ends with NULL. */
static inline int bench_drover(struct bench *b, const char *const *arguments, pid_t *ret_pid)
{
	const char *argv[16] = {"drover", "-c", b->testbed->cli.conf->path};
	posix_spawn_file_actions_t actions;
	const char *program = getenv("DROVER_COMMAND");
	int argc = 3;

	while (argc < 15 && *arguments)
		argv[argc++] = *arguments++;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
	int rc = program ? posix_spawn(ret_pid, program, &actions, NULL, (char *const *)argv,
				       environ)
			 : ENOENT;
	posix_spawn_file_actions_destroy(&actions);
	return rc ? err_sys(&b->err, ERR_IO, rc, "cannot start %s (DROVER_COMMAND)",
			    program ? program : "drover")
		  : 0;
}

static inline int bench_drover_wait(struct bench *b, const char *const *arguments)
{
	pid_t pid;
	int status, rc = bench_drover(b, arguments, &pid);

	if (!rc && (waitpid(pid, &status, 0) != pid || !WIFEXITED(status) || WEXITSTATUS(status)))
		rc = err_set(&b->err, ERR_IO, "drover %s has failed", arguments[0]);
	return rc;
}

/* Returns 1 if the command has succeeded, 0 if it still runs, else an error. */
static inline int bench_over(struct bench *b, pid_t pid)
{
	int status;
	pid_t got = waitpid(pid, &status, WNOHANG);

	if (got == 0)
		return 0;
	if (got == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return 1;
	return err_set(&b->err, ERR_IO, "drover has failed");
}

/* Creates a load and writes every key once, in batches. */
static inline int bench_fill(struct bench *b, uint32_t workers, uint64_t keys, uint32_t value_bytes,
			     struct load **ret_load)
{
	struct load_options o = {
		.client = b->client,
		.namespace = "main",
		.prefix = "bench",
		.workers = workers,
		.keys = keys,
		.value_bytes = value_bytes,
		.timeout_ms = 10000,
		.seed = 1,
	};
	int rc = load_new(ret_load, &o, &b->err);

	if (!rc)
		rc = load_setup(*ret_load, &b->err);
	if (!rc)
		rc = load_fill(*ret_load, cli_interrupted, &b->err);
	return rc;
}

/* Writes 1 GiB in rows of 8 KiB. */
#define BENCH_GIB_VALUE 8192
static inline int bench_fill_gib(struct bench *b, struct load **ret_load)
{
	return bench_fill(b, 32, (UINT64_C(1) << 30) / BENCH_GIB_VALUE, BENCH_GIB_VALUE, ret_load);
}

/* Stops sending requests and waits for the last answers. */
static inline void bench_stop_load(struct load *l, struct load_counts *ret_counts)
{
	load_stop(l);
	while (!load_wait(l, 100))
		;
	load_counts(l, ret_counts);
}

static inline double bench_latency_ms(struct load *l, double percentile)
{
	static struct hist h;

	load_latency(l, &h);
	return (double)hist_percentile(&h, percentile) / 1000;
}

/* For loads in which no request may fail. */
static inline int bench_all_done(struct bench *b, const struct load_counts *c)
{
	if (c->failed == 0)
		return 0;
	return err_set(&b->err, ERR_IO, "%llu of %llu writes failed", (unsigned long long)c->failed,
		       (unsigned long long)c->ops);
}

/* Compares all data with the ledger, since the speed of a database that loses writes means
 * nothing. */
static inline int bench_verify(struct bench *b, struct load *l)
{
	static struct violations v;
	int rc = load_verify(l, 120000, &v, &b->err);

	if (!rc && v.count)
		rc = err_set(&b->err, ERR_CORRUPT, "%s", v.texts[0]);
	return rc;
}

/* Parses --runs N, --seconds N and the figures' names. `run` measures and reports; afterwards the
 * cluster is removed. */
static inline int bench_main(struct bench *b, int argc, char **argv, int (*run)(struct bench *))
{
	int rc;

	while (argc > 2 && strncmp(argv[1], "--", 2) == 0) {
		unsigned n = (unsigned)strtoul(argv[2], NULL, 10);
		if (strcmp(argv[1], "--runs") == 0 && n > 0 && n <= FIGURE_RUNS_MAX)
			b->runs = n;
		else if (strcmp(argv[1], "--seconds") == 0 && n > 0)
			b->seconds = n;
		else
			break;
		argc -= 2;
		argv += 2;
	}
	if (argc > 1 && argv[1][0] == '-') {
		fprintf(stderr, "usage: %s [--runs N] [--seconds N] [FIGURE...]\n",
			b->command.name);
		return 2;
	}
	b->argc = argc - 1;
	b->argv = argv + 1;
	cli_catch_interrupt();
	rc = cleanup_start(&b->err);
	if (!rc)
		rc = run(b);
	bench_close(b);
	if (rc)
		fprintf(stderr, "%s: %s\n", b->command.name, b->err.text);
	fflush(NULL);
	_exit(rc ? 1 : 0);
}

#endif
