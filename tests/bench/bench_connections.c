/* Measures many busy MySQL clients at one node of three, the leader.
 *
 * One thread plays all clients with epoll, so that the load takes little of the processors that it
 * shares with the nodes. Each client has prepared two statements and always has one of them under
 * way: nine times out of ten a SELECT of one row by its key, else an UPDATE of one. */
#include "common/hist.h"
#include "common/mysql/packet.h"
#include "common/prng.h"
#include "tests/bench/node_figures.h"
#include "console/cli/cli.h"

#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>

#define GUESTS_MAX 5000
#define ROWS 100000
#define WARM_MS 1000
#define LOGIN_MS 60000
#define IDLE_MS 3000
#define ANSWER_BYTES 1024 /* more than any answer has */
#define EVENTS 256
#define SETTINGS "[limits]\nmysql_connections = 5100\n"

enum kind { SELECTS, UPDATES, KINDS };

static const char *const statements[KINDS] = {
	"SELECT v FROM guests WHERE id = ?",
	"UPDATE guests SET n = n + 1 WHERE id = ?",
};

struct guest {
	int fd;
	enum { GREETED, LOGGED_IN, PREPARED, READY } step; /* what is awaited; READY: answers */
	enum kind kind;					   /* of the statement under way */
	int ends; /* packets that still end a part of the answer; -1: none has come yet */
	uint32_t ids[KINDS];
	uint64_t asked_us;
	size_t have;
	uint8_t in[ANSWER_BYTES];
};

struct crowd {
	struct bench *b;
	uint32_t leader;
	struct sockaddr_in node; /* its MySQL port */
	int epoll;
	struct guest *guests;
	unsigned n, ready_n;
	bool asks; /* false: clients that are ready stay idle */
	struct prng prng;
	struct hist latency[KINDS]; /* µs */
};

/* --- the protocol --- */

static int send_packet(struct crowd *c, struct guest *g, uint8_t number, const struct buf *payload)
{
	uint8_t bytes[256] = {(uint8_t)payload->len, 0, 0, number};

	memcpy(bytes + 4, payload->data, payload->len); /* all of them are short */
	if (send(g->fd, bytes, payload->len + 4, MSG_NOSIGNAL) == (ssize_t)payload->len + 4)
		return 0;
	return err_sys(&c->b->err, ERR_IO, errno, "cannot ask the node");
}

static int log_in(struct crowd *c, struct guest *g)
{
	static const uint8_t unused[23];
	struct buf b;

	buf_init(&b, 200);
	wire_u32(&b, CAN_PROTOCOL_41 | CAN_SECURE_CONNECTION | CAN_CONNECT_WITH_DB);
	wire_u32(&b, PACKET_FRAME_MAX);
	wire_u8(&b, CHARSET_UTF8MB4);
	buf_append(&b, unused, sizeof unused);
	buf_append(&b, "root\0\0main", sizeof "root\0\0main");
	int rc = send_packet(c, g, 1, &b);
	buf_done(&b);
	return rc;
}

static int prepare(struct crowd *c, struct guest *g, enum kind kind)
{
	struct buf b;

	g->kind = kind;
	buf_init(&b, 200);
	wire_u8(&b, COM_STMT_PREPARE);
	buf_append(&b, statements[kind], strlen(statements[kind]));
	int rc = send_packet(c, g, 0, &b);
	buf_done(&b);
	return rc;
}

static int ask(struct crowd *c, struct guest *g)
{
	/* Length, number, command, id; no cursor, 1 iteration; no NULLs, types follow: an integer
	 * of 64 bits. */
	uint8_t bytes[26] = {22, 0, 0, 0, COM_STMT_EXECUTE, [10] = 1, [15] = 1, [16] = 8};
	uint32_t key = 1 + prng_below(&c->prng, ROWS);

	g->kind = prng_chance(&c->prng, 10) ? UPDATES : SELECTS;
	memcpy(bytes + 5, &g->ids[g->kind], sizeof key);
	memcpy(bytes + 18, &key, sizeof key);
	g->asked_us = clock_mono_us();
	if (send(g->fd, bytes, sizeof bytes, MSG_NOSIGNAL) == sizeof bytes)
		return 0;
	return err_sys(&c->b->err, ERR_IO, errno, "cannot ask the node");
}

/* The last packet of an answer has come. */
static int answered(struct crowd *c, struct guest *g)
{
	switch (g->step) {
	case GREETED:
		g->step = LOGGED_IN;
		return log_in(c, g);
	case LOGGED_IN:
		g->step = PREPARED;
		return prepare(c, g, SELECTS);
	case PREPARED:
		if (g->kind == SELECTS)
			return prepare(c, g, UPDATES);
		g->step = READY;
		c->ready_n++;
		break;
	case READY:
		hist_add(&c->latency[g->kind], clock_mono_us() - g->asked_us);
		break;
	}
	return c->asks ? ask(c, g) : 0;
}

/* How many packets will end a part of the answer that begins with this one. */
static int parts(struct guest *g, const uint8_t *p, size_t n)
{
	if (g->step == PREPARED && n >= 9) {
		memcpy(&g->ids[g->kind], p + 1, 4);
		return (p[5] || p[6]) + (p[7] || p[8]);
	}
	return g->step == READY && p[0] != 0 ? 2 : 0;
}

static int take_packet(struct crowd *c, struct guest *g, const uint8_t *p, size_t n)
{
	if (n == 0 || p[0] == 0xff)
		return err_set(&c->b->err, ERR_IO, "the node answers: %.*s", n > 9 ? (int)n - 9 : 0,
			       (const char *)p + 9);
	if (g->ends < 0)
		g->ends = parts(g, p, n);
	else if (p[0] == 0xfe && n < 9)
		g->ends--;
	if (g->ends > 0)
		return 0;
	g->ends = -1;
	return answered(c, g);
}

static int take(struct crowd *c, struct guest *g)
{
	ssize_t n = recv(g->fd, g->in + g->have, sizeof g->in - g->have, 0);
	size_t at = 0;
	int rc = 0;

	if (n < 0 && errno == EAGAIN)
		return 0;
	if (n <= 0)
		return err_set(&c->b->err, ERR_IO, "the node has closed a connection");
	g->have += (size_t)n;
	while (!rc && g->have - at >= 4) {
		size_t length = g->in[at] | (size_t)g->in[at + 1] << 8;
		if (g->have - at < 4 + length)
			break;
		rc = take_packet(c, g, g->in + at + 4, length);
		at += 4 + length;
	}
	memmove(g->in, g->in + at, g->have - at);
	g->have -= at;
	return rc;
}

/* --- the crowd --- */

/* Serves the clients for so long, or until all are ready. */
static int serve(struct crowd *c, uint64_t ms, bool until_ready)
{
	uint64_t end_ms = clock_mono_ms() + ms;
	struct epoll_event events[EVENTS];
	int rc = 0;

	while (!rc && clock_mono_ms() < end_ms && !(until_ready && c->ready_n == c->n)) {
		int n = epoll_wait(c->epoll, events, EVENTS, 100);
		for (int i = 0; i < n && !rc; i++)
			rc = take(c, events[i].data.ptr);
		if (!rc && cli_interrupted())
			rc = err_set(&c->b->err, ERR_REFUSED, "interrupted");
	}
	if (!rc && until_ready && c->ready_n < c->n)
		rc = err_set(&c->b->err, ERR_TIMEOUT, "%u of %u clients could not log in in %u s",
			     c->n - c->ready_n, c->n, LOGIN_MS / 1000);
	return rc;
}

static int enter(struct crowd *c, struct guest *g)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = g};
	int on = 1;

	g->ends = -1;
	g->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (g->fd < 0)
		return err_sys(&c->b->err, ERR_IO, errno, "client %u (ulimit -n)", c->n);
	setsockopt(g->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	if ((connect(g->fd, (const void *)&c->node, sizeof c->node) < 0 && errno != EINPROGRESS) ||
	    epoll_ctl(c->epoll, EPOLL_CTL_ADD, g->fd, &event) < 0)
		return err_sys(&c->b->err, ERR_IO, errno, "client %u cannot connect", c->n);
	return 0;
}

/* Lets clients in, all at once, until there are n. */
static int grow(struct crowd *c, unsigned n, double *ret_seconds)
{
	uint64_t begun_us = clock_mono_us();
	int rc = 0;

	c->asks = false;
	for (; !rc && c->n < n; c->n++)
		rc = enter(c, &c->guests[c->n]);
	if (!rc)
		rc = serve(c, LOGIN_MS, true);
	*ret_seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	return rc;
}

static int run_busy(struct crowd *c, double *ret_per_s)
{
	int rc = 0;

	c->asks = true;
	for (unsigned i = 0; i < c->n && !rc; i++)
		rc = ask(c, &c->guests[i]);
	if (!rc)
		rc = serve(c, WARM_MS, false);
	for (int kind = 0; kind < KINDS; kind++)
		hist_clear(&c->latency[kind]);
	uint64_t begun_us = clock_mono_us();
	if (!rc)
		rc = serve(c, c->b->seconds * UINT64_C(1000), false);
	*ret_per_s = (double)(c->latency[SELECTS].count + c->latency[UPDATES].count) /
		     ((double)(clock_mono_us() - begun_us) / 1e6);
	return rc;
}

/* Waits for the answers that are still to come. */
static int calm(struct crowd *c)
{
	c->asks = false;
	return serve(c, IDLE_MS, false);
}

/* --- figures --- */

static void tell(const char *name, unsigned n, const char *what, const char *unit, double value)
{
	char full[64], text[128];

	snprintf(full, sizeof full, "connections_%u_%s", n, name);
	snprintf(text, sizeof text, "%u clients: %s", n, what);
	tell_value(full, text, unit, value,
		   "MySQL clients at the leader of three nodes, each always with a prepared "
		   "statement under way: 90 % SELECT and 10 % UPDATE of one row of 100,000");
}

static void tell_latency(const struct crowd *c, enum kind kind, unsigned percent)
{
	char name[32], what[32];

	snprintf(name, sizeof name, "%s_p%u", kind == SELECTS ? "select" : "update", percent);
	snprintf(what, sizeof what, "%s, p%u", kind == SELECTS ? "SELECT" : "UPDATE", percent);
	tell(name, c->n, what, "ms", (double)hist_percentile(&c->latency[kind], percent) / 1000);
}

static int measure(struct crowd *c, unsigned n)
{
	struct node_figures before, idle, busy;
	unsigned new_n = n - c->n;
	double seconds, per_s;
	int rc = node_figures(c->b, c->leader, &before);

	if (!rc)
		rc = grow(c, n, &seconds);
	if (!rc)
		rc = calm(c);
	if (!rc)
		rc = node_figures(c->b, c->leader, &idle);
	if (!rc)
		rc = run_busy(c, &per_s);
	if (!rc)
		rc = node_figures(c->b, c->leader, &busy);
	if (rc)
		return rc;
	tell("login", n, "the new ones are logged in after", "s", seconds);
	tell("rate", n, "statements", "/s", per_s);
	for (enum kind kind = 0; kind < KINDS; kind++) {
		tell_latency(c, kind, 50);
		tell_latency(c, kind, 99);
	}
	tell("idle", n, "memory for each of the new ones while idle", "KiB",
	     (idle.resident_mib - before.resident_mib) * 1024 / new_n);
	tell("rss", n, "the node's memory after the load", "MiB", busy.resident_mib);
	tell("files", n, "the node's open files", "", busy.open_files);
	return calm(c);
}

static int fill(struct bench *b)
{
	return testbed_sql(b->testbed,
			   "CREATE TABLE guests(id INTEGER PRIMARY KEY, n INT, v TEXT);"
			   "WITH RECURSIVE i(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM i WHERE "
			   "id < 100000) INSERT INTO guests SELECT id, 0, printf('%0100d', id) "
			   "FROM i",
			   30000, &b->err);
}

static int run(struct bench *b)
{
	static const unsigned sizes[] = {50, 500, 2000, GUESTS_MAX};
	static struct crowd c;
	struct rlimit files;
	int rc;

	if (!bench_wants(b, "connections"))
		return 0;
	/* The nodes inherit the limit, too. */
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	c.b = b;
	c.epoll = epoll_create1(EPOLL_CLOEXEC);
	c.guests = calloc(GUESTS_MAX, sizeof *c.guests);
	if (!c.guests || c.epoll < 0)
		return err_set(&b->err, ERR_NOMEM, "no memory for %d clients", GUESTS_MAX);
	rc = bench_open_with(b, 1, 0, SETTINGS);
	if (!rc)
		rc = fill(b);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &c.leader, &b->err);
	if (!rc)
		c.node = node_address(b, c.leader, PORT_MYSQL);
	for (size_t i = 0; !rc && i < sizeof sizes / sizeof *sizes; i++)
		rc = measure(&c, sizes[i]);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_connections"}, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
