/* Measures how RPC carries large data from one process to another over loopback.
 *
 *   rpc_bench [PORT [MEBIBYTES]]     a free port (25990), MiB for each figure (4096)
 *
 * Requests of 4 MiB and answers of 4 MiB, four of them under way: throughput, and the processor
 * time of both processes together for a GiB. Then the round trip of a small request, alone and
 * beside such transfers on other links.
 */
#include "common/rpc.h"

#include "common/clock.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define LARGE_BYTES (4u << 20)
#define AT_ONCE 4
#define SMALL_ROUNDS 3000

enum { PUT = 100, GET, SMALL, CPU };

extern char **environ;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct blob *large;
static int file; /* with the same bytes */

static void stop(const struct err *e)
{
	fprintf(stderr, "rpc_bench: %s\n", e->text);
	exit(1);
}

static bool trust(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx;
	(void)purpose;
	claimed->role = LINK_ROLE_NODE;
	return true;
}

static struct hub *open_hub(uint32_t id)
{
	struct hub_options o = {.cluster_id = "rpc_bench",
				.self = {.kind = LINK_NODE, .node_id = id},
				.trust = trust};
	struct hub *h;
	struct err e;

	snprintf(o.self.name, sizeof o.self.name, "n%u", id);
	if (key_generate(o.secret, o.self.key, &e) || hub_new(&h, &o, &e))
		stop(&e);
	return h;
}

static uint64_t cpu_us(void)
{
	struct rusage u;

	getrusage(RUSAGE_SELF, &u);
	return (uint64_t)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) * 1000000 +
	       (uint64_t)(u.ru_utime.tv_usec + u.ru_stime.tv_usec);
}

static void answer_from_file(struct rpc_call *c)
{
	struct blob *b = blob_new(NULL, LARGE_BYTES);

	if (!b || pread(file, b->data, LARGE_BYTES, 0) != LARGE_BYTES)
		exit(1);
	struct slice body = blob_slice(b);
	rpc_reply_blob(c, &body, 1, b);
	blob_unref(b);
}

static void serve_one(void *ctx, struct rpc_call *c)
{
	uint64_t us = cpu_us();

	(void)ctx;
	switch (rpc_call_method(c)) {
	case GET:
		answer_from_file(c);
		return;
	case CPU:
		rpc_reply(c, 0, slice_of(&us, sizeof us));
		return;
	default:
		rpc_reply(c, 0, slice_of(NULL, 0));
	}
}

[[noreturn]] static void serve(const char *address)
{
	struct rpc_server *s;
	struct err e;

	if (rpc_server_new(&s, open_hub(1), address, serve_one, NULL, NULL, &e))
		stop(&e);
	puts("ready");
	fflush(stdout);
	for (;;)
		pause(); /* until the parent ends it */
}

/* Requests of one kind, until `left` have been sent. */
struct transfer {
	struct rpc_conn *conn;
	unsigned method;
	unsigned left, under_way;
};

static void next(struct transfer *t);

static void on_done(void *ctx, int status, struct slice body)
{
	struct transfer *t = ctx;

	if (status || body.n != (t->method == GET ? LARGE_BYTES : 0)) {
		fprintf(stderr, "rpc_bench: %.*s\n", (int)body.n, (const char *)body.p);
		exit(1);
	}
	pthread_mutex_lock(&lock);
	t->under_way--;
	bool more = t->left > 0;
	if (more) {
		t->left--;
		t->under_way++;
	}
	pthread_cond_signal(&changed);
	pthread_mutex_unlock(&lock);
	if (more)
		next(t);
}

static void next(struct transfer *t)
{
	struct slice body = t->method == PUT ? blob_slice(large) : slice_of(NULL, 0);
	struct err e;

	if (rpc_start_blob(t->conn, t->method, &body, 1, large, 60000, on_done, t, &e))
		stop(&e);
}

static void begin(struct transfer *t, unsigned n)
{
	pthread_mutex_lock(&lock);
	t->left = n - AT_ONCE;
	t->under_way = AT_ONCE;
	pthread_mutex_unlock(&lock);
	for (unsigned i = 0; i < AT_ONCE; i++)
		next(t);
}

static void finish(struct transfer *t)
{
	pthread_mutex_lock(&lock);
	while (t->under_way > 0)
		pthread_cond_wait(&changed, &lock);
	pthread_mutex_unlock(&lock);
}

static void ask(struct rpc_conn *c, unsigned method, void *ret_answer, size_t n)
{
	struct buf b;
	struct err e;

	buf_init(&b, 64);
	if (rpc_wait(c, method, slice_of(NULL, 0), 10000, &b, &e))
		stop(&e);
	if (n)
		memcpy(ret_answer, b.data, n);
	buf_done(&b);
}

static uint64_t all_cpu_us(struct rpc_conn *c)
{
	uint64_t there;

	ask(c, CPU, &there, sizeof there);
	return there + cpu_us();
}

static void measure(struct rpc_conn *c, const char *name, unsigned method, unsigned n)
{
	struct transfer t = {.conn = c, .method = method};

	begin(&t, 16);
	finish(&t);
	uint64_t cpu = all_cpu_us(c), start = clock_mono_us();
	begin(&t, n);
	finish(&t);
	double s = (double)(clock_mono_us() - start) / 1e6;
	double mib = (double)n * (LARGE_BYTES >> 20);
	printf("%-10s %6.0f MiB/s   %.2f s of processor a GiB\n", name, mib / s,
	       (double)(all_cpu_us(c) - cpu) / 1e6 * 1024 / mib);
}

static int compare(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

static void measure_small(struct rpc_conn *c, const char *name)
{
	static uint32_t us[SMALL_ROUNDS];

	for (unsigned i = 0; i < SMALL_ROUNDS; i++) {
		uint64_t start = clock_mono_us();
		ask(c, SMALL, NULL, 0);
		us[i] = (uint32_t)(clock_mono_us() - start);
	}
	qsort(us, SMALL_ROUNDS, sizeof *us, compare);
	printf("%-10s p50 %u us, p99 %u us\n", name, us[SMALL_ROUNDS / 2],
	       us[SMALL_ROUNDS / 100 * 99]);
}

static pid_t start_server(const char *self, const char *port)
{
	const char *argv[] = {self, "serve", port, NULL};
	posix_spawn_file_actions_t actions;
	char ready[8];
	int ends[2];
	pid_t pid;

	if (pipe(ends) != 0)
		return -1;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	posix_spawn_file_actions_addclose(&actions, ends[0]);
	int rc = posix_spawn(&pid, self, &actions, NULL, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	return rc == 0 && read(ends[0], ready, sizeof ready) > 0 ? pid : -1;
}

int main(int argc, char **argv)
{
	struct rpc_conn *conns[3];
	char address[64];
	struct err e;
	bool serves = argc == 3 && strcmp(argv[1], "serve") == 0;
	const char *port = serves ? argv[2] : argc > 1 ? argv[1] : "25990";
	unsigned n = (argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 4096) / (LARGE_BYTES >> 20);

	snprintf(address, sizeof address, "127.0.0.1:%s", port);
	large = blob_new(NULL, LARGE_BYTES);
	if (!large)
		return 1;
	memset(large->data, 'x', LARGE_BYTES);
	file = open(getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp", O_TMPFILE | O_RDWR, 0600);
	if (file < 0 || write(file, large->data, LARGE_BYTES) != LARGE_BYTES) {
		perror("rpc_bench: a temporary file");
		return 1;
	}
	if (serves)
		serve(address);
	pid_t server = start_server("/proc/self/exe", port);
	if (server < 0) {
		fprintf(stderr, "rpc_bench: the server does not start\n");
		return 1;
	}
	struct hub *h = open_hub(2);
	for (unsigned i = 0; i < 3; i++) {
		if (rpc_conn_new(&conns[i], h, address, NULL, NULL, NULL, &e))
			stop(&e);
	}
	measure(conns[0], "requests", PUT, n);
	measure(conns[0], "answers", GET, n);
	measure_small(conns[2], "small");
	struct transfer put = {.conn = conns[0], .method = PUT};
	struct transfer get = {.conn = conns[1], .method = GET};
	begin(&put, 1u << 30);
	begin(&get, 1u << 30);
	measure_small(conns[2], "beside");
	pthread_mutex_lock(&lock);
	put.left = get.left = 0;
	pthread_mutex_unlock(&lock);
	finish(&put);
	finish(&get);
	kill(server, SIGTERM);
	waitpid(server, NULL, 0);
	fflush(stdout);
	link_exit(0);
}
