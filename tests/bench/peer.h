/* A cluster of another database that drover is measured in turns with. A program beside this one
 * (etcd_load, dqlite_load) starts its three nodes and is their caller, so that each is called in
 * the way that suits it best. It gets a temporary directory and the first of its ports, says
 * "ready", and answers each line "CALLERS SECONDS" with "WRITES_PER_S P50_MS". It ends with its
 * input, and its nodes with it; so nothing stays if the benchmark is killed. */
#ifndef DROVER_TESTS_BENCH_PEER_H
#define DROVER_TESTS_BENCH_PEER_H

#include "tests/bench/agents.h"
#include "tests/bench/ports.h"
#include "console/cli/cli.h"

#include <sys/socket.h>

#define PEER_PORTS 6
#define PEER_CALLERS_MAX 256
#define PEER_CONNECTIONS 8 /* of drover's callers */
#define PEER_KEYS 1000000
#define PEER_VALUE_BYTES 100

struct peer {
	char dir[CONF_PATH_MAX];
	pid_t pid;
	int orders;    /* the program's input */
	FILE *answers; /* its output */
};

/* What a run of single-row writes has shown. */
struct pace {
	double per_s, p50_ms;
};

/* A figure that sets drover's runs in relation to the peer's. */
struct comparison {
	struct figure figure; /* drover's value, divided by the peer's */
	const char *peer;     /* its name, for the row with its own value */
	unsigned callers;
	bool of_latency;    /* the figure compares medians of latency, not writes/s */
	bool tells_latency; /* and so do the two rows that explain it */
};

/* Programs are beside this one. */
static inline int peer_path(const char *program, char *ret_path, size_t size)
{
	ssize_t n = readlink("/proc/self/exe", ret_path, size - 1);

	ret_path[n > 0 ? n : 0] = 0;
	char *name = strrchr(ret_path, '/');
	if (!name || (size_t)(name + 1 - ret_path) + strlen(program) >= size)
		return -1;
	strcpy(name + 1, program);
	return access(ret_path, X_OK);
}

static inline int peer_spawn(struct peer *p, char *path, struct err *e)
{
	char port[16], *argv[] = {path, p->dir, port, NULL};
	posix_spawn_file_actions_t actions;
	unsigned first = 0;
	int ends[2][2], rc = bench_ports(PEER_PORTS, &first, e);

	if (rc)
		return rc;
	snprintf(port, sizeof port, "%u", first);
	if (pipe2(ends[0], O_CLOEXEC) || pipe2(ends[1], O_CLOEXEC))
		return err_sys(e, ERR_IO, errno, "no pipe");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[0][0], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, ends[1][1], STDOUT_FILENO);
	rc = posix_spawn(&p->pid, path, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[0][0]);
	close(ends[1][1]);
	p->orders = ends[0][1];
	p->answers = fdopen(ends[1][0], "r");
	return rc ? err_sys(e, ERR_IO, rc, "cannot start %s", path) : 0;
}

/* Returns ERR_NOT_FOUND if the peer is not installed: `server` is one of its files (may be NULL),
 * `packages` are those that bring it. */
static inline int peer_start(struct peer *p, const char *program, const char *server,
			     const char *packages, struct err *e)
{
	char path[CONF_PATH_MAX], line[64] = "";
	const char *tmp = getenv("TMPDIR");

	if (peer_path(program, path, sizeof path) || (server && access(server, X_OK)))
		return err_set(e, ERR_NOT_FOUND, "the peer is missing ('make bench' installs %s)",
			       packages);
	/* On the same disk as drover's. */
	snprintf(p->dir, sizeof p->dir, "%s/drover-peer.XXXXXX",
		 tmp && tmp[0] == '/' ? tmp : "/tmp");
	if (!mkdtemp(p->dir)) {
		p->dir[0] = 0;
		return err_sys(e, ERR_IO, errno, "no temporary directory");
	}
	cleanup_watch(p->dir);
	signal(SIGPIPE, SIG_IGN); /* the program may have died when it is asked */
	int rc = peer_spawn(p, path, e);
	if (!rc && (!fgets(line, sizeof line, p->answers) || strcmp(line, "ready\n") != 0))
		rc = err_set(e, ERR_IO, "%s does not start", program);
	return rc;
}

static inline int peer_run(struct peer *p, unsigned callers, unsigned seconds, struct pace *ret,
			   struct err *e)
{
	char line[64] = "";

	dprintf(p->orders, "%u %u\n", callers, seconds);
	if (cli_interrupted() || !fgets(line, sizeof line, p->answers) ||
	    sscanf(line, "%lf %lf", &ret->per_s, &ret->p50_ms) != 2 || ret->per_s <= 0)
		return err_set(e, cli_interrupted() ? ERR_REFUSED : ERR_IO,
			       "the peer told no figure");
	sync();
	return 0;
}

static inline void peer_stop(struct peer *p)
{
	if (p->answers) {
		close(p->orders);
		fclose(p->answers);
	}
	if (p->pid > 0) {
		kill(p->pid, SIGKILL);
		waitpid(p->pid, NULL, 0);
	}
	if (p->dir[0]) {
		cleanup_remove(p->dir);
		cleanup_forget(p->dir);
	}
}

/* drover's turn: upserts of single rows. The peer's begins when the agents are idle. */
static inline int peer_run_drover(struct bench *b, struct load *l, unsigned callers,
				  struct pace *ret)
{
	struct load_mix mix = {
		.batch = 1, .active = callers, .duration_ms = b->seconds * UINT64_C(1000)};
	struct load_counts c;
	int rc = bench_run_load(b, l, &mix, &c);

	agents_rest(b, callers > 1 ? AGENTS_CHECKPOINT_MS : 0);
	ret->per_s = (double)c.ok * 1e6 / (double)c.elapsed_us;
	ret->p50_ms = bench_latency_ms(l, 50);
	return rc;
}

/* Measures drover and the peer in turns and reports. The first pair only warms the caches. */
static inline int peer_compare(struct bench *b, struct load *l, struct peer *p,
			       struct comparison *c)
{
	char names[2][64], what[64];
	struct figure each[2] = {{.what = "  drover"}, {.what = what}};
	int rc = 0;

	snprintf(what, sizeof what, "  %s", c->peer);
	for (int i = 0; i < 2; i++) {
		snprintf(names[i], sizeof names[i], "%s_%s", c->figure.name, i ? "peer" : "drover");
		each[i].name = names[i];
		each[i].unit = c->tells_latency ? "ms" : "writes/s";
		each[i].at_most = c->tells_latency;
		each[i].no_goal = true;
		each[i].method = "the same runs";
	}
	for (unsigned run = 0; !rc && run <= b->runs; run++) {
		struct pace paces[2] = {0};
		rc = peer_run_drover(b, l, c->callers, &paces[0]);
		if (!rc)
			rc = peer_run(p, c->callers, b->seconds, &paces[1], &b->err);
		if (rc || run == 0)
			continue;
		figure_add(&c->figure, c->of_latency ? paces[0].p50_ms / paces[1].p50_ms
						     : paces[0].per_s / paces[1].per_s);
		for (int i = 0; i < 2; i++)
			figure_add(&each[i], c->tells_latency ? paces[i].p50_ms : paces[i].per_s);
	}
	if (rc)
		return rc;
	bench_tell(&c->figure);
	bench_tell(&each[0]);
	bench_tell(&each[1]);
	return 0;
}

/* Measures the wanted comparisons, on a new cluster that has all keys. */
static inline int peer_measure(struct bench *b, struct peer *p, struct comparison *all, size_t n)
{
	struct load *l = NULL;
	int rc = bench_open(b, PEER_CONNECTIONS);

	if (!rc)
		rc = bench_fill(b, PEER_CALLERS_MAX, PEER_KEYS, PEER_VALUE_BYTES, &l);
	for (size_t i = 0; i < n && !rc; i++) {
		if (bench_wants(b, all[i].figure.name))
			rc = peer_compare(b, l, p, &all[i]);
	}
	if (!rc)
		rc = bench_verify(b, l);
	load_free(l);
	bench_close(b);
	return rc;
}

#endif
