/* Freshness: how soon after its acknowledgement a write can be read on every other node. */
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>

#define CALLERS 256
#define CONNECTIONS 8
#define KEYS 1000000
#define VALUE_BYTES 100
#define REPLICAS 1
#define NODES (BENCH_NODES + REPLICAS)
#define PROBE_US 20000
#define LOOK_US 200 /* between two reads of a node */
#define PATIENCE_US 60000000u
#define PROBES_MAX 20000
#define ANSWER_MAX 4096

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static int dial_one(const struct bench *b, uint32_t id, int *ret_fd, struct err *e)
{
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	unsigned port = conf_address_port(testbed_node(b->testbed, id)->peer) + 2;
	struct sockaddr_in to = {.sin_family = AF_INET,
				 .sin_port = htons((uint16_t)port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct timeval patience = {.tv_sec = 10};
	int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	*ret_fd = fd;
	if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) < 0)
		return err_sys(e, ERR_UNREACHABLE, errno, "port %u", port);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
	return 0;
}

static int dial(struct bench *b, int *ret_fds)
{
	int rc = 0;

	for (uint32_t i = 0; i < NODES; i++)
		ret_fds[i] = -1;
	for (uint32_t i = 0; i < NODES && !rc; i++)
		rc = dial_one(b, i + 1, &ret_fds[i], &b->err);
	return rc;
}

static void hang_up(const int *fds)
{
	for (uint32_t i = 0; i < NODES; i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

/* Runs a statement, with reads at level stale, and returns the answer's body. */
static int ask(int fd, const char *sql, char *ret_answer, const char **ret_body, struct err *e)
{
	char body[256], request[1024];
	int body_n = snprintf(body, sizeof body, "{\"sql\":\"%s\"}", sql);
	int n = snprintf(request, sizeof request,
			 "POST /v1/api/sql HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Drover-Read: stale\r\n"
			 "Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			 body_n, body);
	size_t got = 0;

	if (write(fd, request, (size_t)n) != n)
		return err_sys(e, ERR_CLOSED, errno, "a request cannot be sent");
	while (got < ANSWER_MAX - 1) {
		ssize_t more = read(fd, ret_answer + got, ANSWER_MAX - 1 - got);
		if (more <= 0)
			return err_sys(e, ERR_CLOSED, more ? errno : ECONNRESET,
				       "an answer did not come");
		got += (size_t)more;
		ret_answer[got] = 0;
		const char *text = strstr(ret_answer, "\r\n\r\n");
		const char *length = strstr(ret_answer, "Length: ");
		if (!text || !length ||
		    got < (size_t)(text + 4 - ret_answer) + strtoul(length + 8, NULL, 10))
			continue;
		*ret_body = text + 4;
		return strncmp(ret_answer, "HTTP/1.1 200", 12) == 0
			       ? 0
			       : err_set(e, ERR_SQL, "%.200s", text + 4);
	}
	return err_set(e, ERR_LIMIT, "an answer is too long");
}

/* Writes to one node and measures how long after the answer each other node returns the new
 * value. */
static int probe(struct bench *b, const int *fds, unsigned writer, uint64_t n, double *ret_ms)
{
	char sql[100], wanted[40], answer[ANSWER_MAX];
	const char *body;
	unsigned left = NODES - 1;

	snprintf(sql, sizeof sql, "UPDATE probe SET n = %llu", (unsigned long long)n + 1000000);
	snprintf(wanted, sizeof wanted, "%llu", (unsigned long long)n + 1000000);
	int rc = ask(fds[writer], sql, answer, &body, &b->err);
	uint64_t answered_us = clock_mono_us();
	for (unsigned i = 0; i < NODES; i++)
		ret_ms[i] = i == writer ? 0 : -1;
	while (!rc && left > 0) {
		for (unsigned i = 0; !rc && i < NODES; i++) {
			if (ret_ms[i] >= 0)
				continue;
			rc = ask(fds[i], "SELECT n FROM probe", answer, &body, &b->err);
			if (rc == ERR_SQL) /* the table may not exist there yet */
				rc = 0;
			if (rc || !strstr(body, wanted))
				continue;
			ret_ms[i] = (double)(clock_mono_us() - answered_us) / 1000;
			left--;
		}
		if (!rc && clock_mono_us() > answered_us + PATIENCE_US)
			rc = err_set(&b->err, ERR_TIMEOUT, "a row is not there after a minute");
		if (left > 0)
			usleep(LOOK_US);
	}
	return rc;
}

/* Probes for the length of a run; *ret_p99 is that of the worst node. */
static int probes(struct bench *b, unsigned writer, double *ret_p99)
{
	int fds[NODES];
	static double ms[NODES][PROBES_MAX];
	uint64_t until_us = clock_mono_us() + b->seconds * UINT64_C(1000000);
	size_t n = 0;
	int rc = dial(b, fds);

	while (!rc && n < PROBES_MAX && clock_mono_us() < until_us) {
		uint64_t next_us = clock_mono_us() + PROBE_US;
		double one[NODES];
		rc = cli_interrupted() ? err_set(&b->err, ERR_REFUSED, "interrupted")
				       : probe(b, fds, writer, n, one);
		for (unsigned i = 0; i < NODES; i++)
			ms[i][n] = one[i];
		n++;
		if (clock_mono_us() < next_us)
			usleep((unsigned)(next_us - clock_mono_us()));
	}
	hang_up(fds);
	*ret_p99 = 0;
	for (unsigned i = 0; !rc && i < NODES; i++) {
		if (i == writer)
			continue;
		qsort(ms[i], n, sizeof ms[i][0], by_value);
		double p99 = ms[i][n * 99 / 100];
		fprintf(stderr, "    %s: %zu probes, p50 %.2f, p99 %.2f, worst %.2f ms\n",
			testbed_node(b->testbed, i + 1)->name, n, ms[i][n / 2], p99, ms[i][n - 1]);
		if (p99 > *ret_p99)
			*ret_p99 = p99;
	}
	return rc;
}

static int greatest_rate(struct bench *b, struct load *l, double *ret_rate)
{
	struct load_mix mix = {.batch = 1, .duration_ms = b->seconds * 1000ull};
	struct load_counts c;
	int rc = bench_run_load(b, l, &mix, &c);

	*ret_rate = (double)c.ok * 1e6 / (double)c.elapsed_us;
	return rc;
}

#define METHOD                                                                                    \
	"three nodes and a replica; every 20 ms a row is written over HTTP at a node that does "  \
	"not lead, then read over HTTP (level stale) at all others until it is there; the worst " \
	"node's p99"

static int idle(struct bench *b, unsigned writer)
{
	struct figure f = {
		.name = "readable_idle",
		.what = "p99 from a write's answer until it is read at every other node",
		.unit = "ms",
		.goal = 10,
		.at_most = true,
		.method = METHOD,
	};
	double p99;
	int rc = 0;

	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = probes(b, writer, &p99);
		figure_add(&f, p99);
	}
	if (!rc)
		bench_tell(&f);
	return rc;
}

static int half(struct bench *b, unsigned writer)
{
	struct figure f = {
		.name = "readable_half",
		.what = "the same at half of the greatest write load",
		.unit = "ms",
		.goal = 10,
		.at_most = true,
		.method = METHOD "; meanwhile half of the rate that 256 callers reach",
	};
	struct load *l = NULL;
	struct load_counts c;
	double rate = 0, p99;
	int rc = bench_fill(b, CALLERS, KEYS, VALUE_BYTES, &l);

	if (!rc)
		rc = greatest_rate(b, l, &rate);
	for (unsigned i = 0; !rc && i <= b->runs; i++) {
		struct load_mix mix = {.batch = 1, .rate = rate / 2};
		rc = load_start(l, &mix, &b->err);
		if (!rc)
			rc = probes(b, writer, &p99);
		bench_stop_load(l, &c);
		fprintf(stderr, "    … at %.0f writes/s\n",
			(double)c.ok * 1e6 / (double)c.elapsed_us);
		if (i > 0)
			figure_add(&f, p99);
	}
	load_free(l);
	if (!rc)
		bench_tell(&f);
	return rc;
}

static int readable(struct bench *b)
{
	uint32_t leader = 0;
	int rc = bench_open_with(b, CONNECTIONS, REPLICAS, NULL);

	if (!rc)
		rc = testbed_sql(b->testbed,
				 "CREATE TABLE probe(n INTEGER); INSERT INTO probe VALUES(0)",
				 10000, &b->err);
	if (!rc)
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 30000, NULL, &b->err);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	unsigned writer = leader == 1 ? 1 : 0;
	if (!rc && bench_wants(b, "readable_idle"))
		rc = idle(b, writer);
	if (!rc && bench_wants(b, "readable_half"))
		rc = half(b, writer);
	bench_close(b);
	return rc;
}

static int run(struct bench *b)
{
	return bench_wants(b, "readable_idle") || bench_wants(b, "readable_half") ? readable(b) : 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_fresh"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
