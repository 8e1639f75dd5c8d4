#include "agent/mysql/wire/conn.h"

#include "agent/mysql/wire/cursor.h"
#include "agent/mysql/wire/server_state.h"
#include "agent/request/base/sessions.h"
#include "common/clock.h"
#include "common/proto/relay.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define OUT_BYTES_MAX \
	((uint64_t)SQL_ANSWER_BYTES_MAX + (16u << 20)) /* a single row may fill an answer */
#define KEEP_BYTES 4096				       /* kept of each buffer between commands */

/* Called when the session is killed. */
static void end_connection(void *ctx)
{
	struct mysql_conn *c = ctx;

	atomic_store(&c->session.stop, true);
	shutdown(c->fd, SHUT_RDWR);
}

/* Shuts down only the read side, so that the proxy can still be told that the session was ended on
 * purpose and the node has not crashed. */
static void end_proxied(void *ctx)
{
	struct mysql_conn *c = ctx;

	atomic_store(&c->session.stop, true);
	shutdown(c->fd, SHUT_RD);
}

void conn_begin_login(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;

	c->phase = PHASE_LOGIN;
	c->repeats_login = false;
	s->since_ms = c->login_since_ms = clock_mono_ms();
	s->listed = session_open(local_sessions(c->server->o.service), "mysql", s->host,
				 c->proxied ? end_proxied : end_connection, c);
	if (c->proxied)
		session_set_proxied(s->listed, &s->stop);
	/* Clients treat the salt as a string, so it must not contain a NUL. */
	for (size_t i = 0; i < sizeof c->salt; i++)
		c->salt[i] = (uint8_t)(1 + randombytes_uniform(127));
}

struct mysql_conn *conn_new(struct mysql_loop *l, int fd, const char *host, bool loopback)
{
	struct mysql_server *s = l->server;
	struct mysql_conn *c = calloc(1, sizeof *c);
	uint64_t request_bytes = s->o.conf->request_bytes;

	if (!c)
		return NULL;
	c->server = s;
	c->loop = l;
	c->fd = fd;
	c->loopback = loopback;
	session_init(&c->session, &l->shared, host);
	conn_begin_login(c);
	packet_in_init(&c->in, request_bytes);
	buf_init(&c->rest, PORTION_BYTES);
	buf_init(&c->out, OUT_BYTES_MAX);
	c->packets.b = &c->out;
	buf_init(&c->converted, 4 * request_bytes);
	return c;
}

void conn_free(struct mysql_conn *c)
{
	if (!c)
		return;
	session_close(c->session.listed);
	secure_free(c->secure);
	compressed_free(c->compressed);
	cursor_abandon(c);
	rows_done(&c->rows);
	session_done(&c->session);
	packet_in_done(&c->in);
	buf_done(&c->rest);
	buf_done(&c->out);
	buf_done(&c->converted);
	free(c);
}

/* Like send(). */
static ssize_t put(struct mysql_conn *c, const uint8_t *p, size_t n)
{
	ssize_t sent = c->secure ? secure_send(c->secure, p, n) : send(c->fd, p, n, MSG_NOSIGNAL);

	if (sent > 0)
		atomic_fetch_add(&c->session.loop->counters.sent_bytes, (uint64_t)sent);
	return sent;
}

/* Sends RELAY_CLOSED, without which the proxy would resume the session elsewhere. It cannot be sent
 * in the middle of a result, but an interrupted result ends the session anyway. */
static void tell_proxy(struct mysql_conn *c)
{
	struct buf b;

	if (c->phase == PHASE_SPARE || c->server->leaves || c->sent > 0 || !c->writable)
		return;
	buf_init(&b, 64);
	relay_put(&b, &(struct relay_message){.kind = RELAY_CLOSED});
	put(c, b.data, b.len);
	buf_done(&b);
}

void conn_drop(struct mysql_conn *c)
{
	c->session.lost = true;
	if (c->fd < 0 || atomic_load(&c->away))
		return;
	if (c->proxied)
		tell_proxy(c);
	else if (!c->session.closing)
		atomic_fetch_add(&c->session.loop->counters.aborted, 1);
	session_close(c->session.listed);
	c->session.listed = NULL;
	/* close() leaves it in the set while another thread is in a system call on it, as the
	 * search in common/link/socket.c may be. */
	epoll_ctl(c->loop->epoll, EPOLL_CTL_DEL, c->fd, NULL);
	close(c->fd);
	c->fd = -1;
}

bool conn_peer_closed(const struct mysql_conn *c)
{
	struct pollfd p = {.fd = c->fd, .events = POLLRDHUP};

	return poll(&p, 1, 0) == 1;
}

bool conn_hung_up(struct mysql_session *s, bool despite_input)
{
	struct mysql_conn *c = conn_of(s);
	char byte;

	if (!s->lost && (despite_input ? conn_peer_closed(c)
				       : recv(c->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0))
		conn_drop(c);
	return s->lost;
}

void conn_release_packet(struct mysql_conn *c)
{
	c->whole = false;
	buf_trim(&c->in.payload, KEEP_BYTES);
}

void conn_rest(struct mysql_conn *c, size_t keep_bytes)
{
	session_rest(&c->session, keep_bytes);
	buf_trim(&c->converted, keep_bytes);
	buf_trim(&c->out, keep_bytes);
	if (c->rest.len == 0)
		buf_trim(&c->rest, 0);
	if (c->whole || c->in.payload.len == 0)
		buf_trim(&c->in.payload, keep_bytes);
	c->whole = false;
	if (c->secure && keep_bytes == 0)
		secure_rest(c->secure);
}

uint16_t conn_status(const struct mysql_conn *c, bool more)
{
	uint16_t status = more ? STATUS_MORE_RESULTS : 0;

	if (c->session.variables.autocommit)
		status |= STATUS_AUTOCOMMIT;
	if (c->session.variables.modes & MODE_NO_BACKSLASH_ESCAPES)
		status |= STATUS_NO_BACKSLASH_ESCAPES;
	if (c->session.in_transaction)
		status |= STATUS_IN_TRANS | (c->session.read_only ? STATUS_IN_READ_ONLY : 0);
	return status;
}

/* Like recv(). *ret_more: the socket may have more already; otherwise epoll will report it. */
static ssize_t receive(struct mysql_conn *c, uint8_t *to, size_t size, bool *ret_more)
{
	if (c->secure)
		return secure_recv(c->secure, to, size, ret_more);
	ssize_t n = recv(c->fd, to, size, 0);
	/* A short read means that the socket is empty. */
	*ret_more = n == (ssize_t)size;
	return n;
}

/* The same for packets, which may come compressed. */
static ssize_t take(struct mysql_conn *c, uint8_t *to, size_t size, bool *ret_more)
{
	struct compressed *z = c->compressed;
	size_t got;

	if (!z)
		return receive(c, to, size, ret_more);
	while ((got = compressed_read(z, to, size)) == 0) {
		size_t wants = compressed_wants(z);
		ssize_t n = receive(c, to, wants < size ? wants : size, ret_more);
		if (n <= 0)
			return n;
		if (!compressed_add(z, to, (size_t)n)) {
			errno = EPROTO;
			return -1;
		}
	}
	*ret_more = true;
	return (ssize_t)got;
}

/* Turns compression on, if it was negotiated, for the packets that follow the login. */
static void begin_compression(struct mysql_conn *c)
{
	if (c->compressed || !(c->capabilities & CAN_COMPRESS) || c->phase != PHASE_READY)
		return;
	c->compressed = compressed_new();
	if (!c->compressed)
		conn_drop(c);
}

bool conn_write(struct mysql_conn *c)
{
	if (c->compressed && !compressed_pack(c->compressed, &c->out))
		conn_drop(c);
	while (!c->session.lost && c->writable && c->sent < c->out.len) {
		ssize_t n = put(c, c->out.data + c->sent, c->out.len - c->sent);
		if (n > 0) {
			c->sent += (size_t)n;
			c->session.since_ms = clock_mono_ms();
		} else if (n < 0 && errno == EAGAIN) {
			c->writable = false;
		} else if (n == 0 || errno != EINTR) {
			conn_drop(c);
		}
	}
	if (c->session.lost || c->sent < c->out.len)
		return false;
	if (c->compressed)
		compressed_sent(c->compressed, &c->out);
	buf_clear(&c->out);
	c->sent = 0;
	return true;
}

void conn_written(struct mysql_conn *c)
{
	if (c->session.closing && !c->drains) {
		/* Closing with unread input would make the peer discard the last answer. */
		c->drains = true;
		if (c->secure)
			secure_end(c->secure);
		shutdown(c->fd, SHUT_WR);
	} else if (!session_is_busy(&c->session)) {
		begin_compression(c);
		conn_rest(c, KEEP_BYTES);
	}
}

/* The input that has been read and not used. */
static struct slice unread(const struct mysql_conn *c)
{
	return c->rest.len ? slice_of(c->rest.data + c->rest_at, c->rest.len - c->rest_at)
			   : slice_str("");
}

void conn_shake(struct mysql_conn *c, void (*done)(void *conn))
{
	if (!c->secure) {
		c->secure = secure_new(c->server->secure, c->fd, unread(c));
		buf_done(&c->rest);
		c->rest_at = 0;
	}
	if (!c->secure) {
		conn_drop(c);
		return;
	}
	c->readable = false;
	atomic_store(&c->away, CONN_AWAY);
	secure_shake(c->secure, done, c);
}

void conn_shaken(struct mysql_conn *c)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (secure_state(c->secure) == SECURE_SHAKING)
		return;
	c->shaking = false;
	/* The handshake may have read bytes that follow it. */
	c->readable = true;
	if (secure_state(c->secure) == SECURE_OPEN)
		return;
	c->session.closing = true;
	if (log_allowed(&limit, &left_out))
		log_info("mysql", "closed connection %u from %s: TLS: %s (%llu similar suppressed)",
			 c->session.id, c->session.host, secure_why(c->secure),
			 (unsigned long long)left_out);
}

/* Nothing more is read while a command is running or its answer has not been fetched. */
static bool listens(const struct mysql_conn *c)
{
	bool waits = c->phase == PHASE_READY && !c->loop->ready;
	bool needs_input = c->session.state == SESSION_IDLE || c->session.state == SESSION_NOTIFIES;

	return !c->session.lost && !c->session.closing && needs_input && !c->shaking &&
	       c->out.len == 0 && !waits;
}

/* The number that the client's next packet must have. */
static int expected_number(const struct mysql_conn *c)
{
	if (c->compressed)
		return PACKET_ANY_NUMBER;
	return c->phase == PHASE_READY && !c->changing && !c->session.load ? 0 : c->packets.number;
}

/* Numbers the response to a packet whose last frame had the number `last`. */
static void number_response(struct mysql_conn *c, uint8_t last)
{
	c->packets.number = c->compressed ? compressed_number(c->compressed) : (uint8_t)(last + 1);
}

static int feed_relay(struct mysql_conn *c, struct slice *input)
{
	bool whole;
	int64_t took = packet_feed(&c->relay, 0, input->p, input->n, &whole);

	if (took < 0)
		conn_drop(c);
	*input = slice_from(*input, took < 0 ? input->n : (size_t)took);
	return whole;
}

/* Consumes *input up to the end of a packet. Returns as conn_read. */
static int feed(struct mysql_conn *c, struct slice *input)
{
	if (c->expects_relay)
		return feed_relay(c, input);
	int64_t took = packet_feed(&c->in, expected_number(c), input->p, input->n, &c->whole);

	if (took < 0) {
		number_response(c, c->in.header[3]);
		input->n = 0;
		return (int)took;
	}
	*input = slice_of(input->p + took, input->n - (size_t)took);
	if (!c->whole) {
		if (!c->packet_since_ms)
			c->packet_since_ms = clock_mono_ms();
		return 0;
	}
	number_response(c, c->in.number);
	c->packet_since_ms = 0;
	c->session.since_ms = clock_mono_ms();
	return 1;
}

static void drain(struct mysql_conn *c, uint8_t *scratch, size_t size)
{
	ssize_t n;

	do {
		n = recv(c->fd, scratch, size, 0);
	} while (n > 0 || (n < 0 && errno == EINTR));
	if (n == 0 || errno != EAGAIN)
		conn_drop(c);
}

int conn_read(struct mysql_conn *c)
{
	uint8_t *scratch = c->loop->scratch;
	int rc = 0;

	if (c->drains && !c->session.lost)
		drain(c, scratch, PORTION_BYTES);
	if (c->rest.len > 0 && listens(c)) {
		struct slice input = unread(c);
		rc = feed(c, &input);
		if (input.n == 0)
			buf_clear(&c->rest);
		c->rest_at = c->rest.len - input.n;
	}
	while (rc == 0 && c->readable && listens(c)) {
		bool more;
		ssize_t n = take(c, scratch, PORTION_BYTES, &more);
		if (n > 0) {
			struct slice input = slice_of(scratch, (size_t)n);
			atomic_fetch_add(&c->session.loop->counters.received_bytes, input.n);
			c->readable = more || c->input_ends;
			rc = feed(c, &input);
			buf_append(&c->rest, input.p, input.n);
			if (!buf_ok(&c->rest))
				conn_drop(c);
		} else if (n < 0 && errno == EAGAIN) {
			c->readable = false;
		} else if (n == 0 || errno != EINTR) {
			conn_drop(c);
		}
	}
	return c->session.lost ? 0 : rc;
}
