#include "agent/mysql/wire/conn.h"

#include "common/clock.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define OUT_BYTES_MAX \
	((uint64_t)SQL_ANSWER_BYTES_MAX + (16u << 20)) /* a single row may fill an answer */
#define KEEP_BYTES 4096				       /* kept of each buffer between commands */

void mysql_session_init(struct mysql_session *s)
{
	memset(s, 0, sizeof *s);
	variables_init(&s->variables);
	warnings_init(&s->warnings);
	locked_init(&s->locked);
	read_lock_init(&s->read_lock);
	randombytes_buf(&s->identity.client, sizeof s->identity.client);
	s->identity.client |= 1; /* never 0, which means no client */
}

void mysql_session_greet(struct mysql_conn *c)
{
	variables_begin(&c->session.variables, server_variables(c->server));
	charset_login(&c->session.variables, c->collation);
	charset_choose(&c->session.charsets, &c->session.variables, c->collation);
}

void mysql_session_done(struct mysql_session *s)
{
	variables_done(&s->variables);
	warnings_done(&s->warnings);
	prepared_free_all(s);
	savepoints_done(s);
	temporaries_done(&s->temporaries);
	locked_done(&s->locked);
	read_lock_done(&s->read_lock);
	read_views_done(&s->read_views);
	detour_done(&s->detour);
	caller_free(s->caller);
}

/* Called when the session is killed. */
static void end_connection(void *ctx)
{
	struct mysql_conn *c = ctx;

	atomic_store(&c->stop, true);
	shutdown(c->fd, SHUT_RDWR);
}

struct mysql_conn *conn_new(struct mysql_server *s, int fd, uint32_t id, const char *host,
			    bool loopback)
{
	struct mysql_conn *c = calloc(1, sizeof *c);
	uint64_t request_bytes = server_conf(s)->request_bytes;

	if (!c)
		return NULL;
	c->server = s;
	c->fd = fd;
	c->id = id;
	c->loopback = loopback;
	c->since_ms = c->login_since_ms = clock_mono_ms();
	snprintf(c->host, sizeof c->host, "%s", host);
	c->listed =
		session_open(local_sessions(server_service(s)), "mysql", host, end_connection, c);
	packet_in_init(&c->in, request_bytes);
	buf_init(&c->rest, PORTION_BYTES);
	buf_init(&c->out, OUT_BYTES_MAX);
	c->packets.b = &c->out;
	mysql_session_init(&c->session);
	temporaries_init(&c->session.temporaries, server_advisory(s)->process, id);
	plan_init(&c->run.d);
	c->run.at = lexer_of(slice_str(""), false);
	buf_init(&c->run.sql, request_bytes);
	buf_init(&c->run.texts, 4 * request_bytes);
	buf_init(&c->run.body, SQL_REQUEST_BYTES_MAX + PORTION_BYTES);
	buf_init(&c->run.answer, SQL_ANSWER_BYTES_MAX + PORTION_BYTES);
	/* Clients treat the salt as a string, so it must not contain a NUL. */
	for (size_t i = 0; i < sizeof c->salt; i++)
		c->salt[i] = (uint8_t)(1 + randombytes_uniform(127));
	return c;
}

void conn_free(struct mysql_conn *c)
{
	if (!c)
		return;
	session_close(c->listed);
	secure_free(c->secure);
	compressed_free(c->compressed);
	query_release(c);
	load_free(c->load);
	routine_free(c);
	ast_release(&c->run.results.memory);
	mysql_session_done(&c->session);
	packet_in_done(&c->in);
	buf_done(&c->rest);
	buf_done(&c->out);
	plan_done(&c->run.d);
	buf_done(&c->run.sql);
	buf_done(&c->run.texts);
	buf_done(&c->run.body);
	buf_done(&c->run.answer);
	free(c);
}

void conn_drop(struct mysql_conn *c)
{
	if (c->lost)
		return;
	c->lost = true;
	if (!c->closing)
		atomic_fetch_add(&server_traffic(c->server)->aborted, 1);
	session_close(c->listed);
	c->listed = NULL;
	close(c->fd);
}

static void trim(struct buf *b, size_t keep_bytes)
{
	if (b->cap > keep_bytes)
		buf_done(b);
	else
		buf_clear(b);
}

void conn_rest(struct mysql_conn *c, size_t keep_bytes)
{
	query_release(c);
	trim(&c->run.answer, keep_bytes);
	trim(&c->run.body, keep_bytes);
	trim(&c->run.sql, keep_bytes);
	trim(&c->run.texts, keep_bytes);
	c->run.at = lexer_of(slice_str(""), false);
	trim(&c->run.d.sql, keep_bytes);
	trim(&c->run.d.names, keep_bytes);
	trim(&c->out, keep_bytes);
	if (c->rest.len == 0)
		trim(&c->rest, 0);
	if (c->in.payload.len == 0)
		trim(&c->in.payload, keep_bytes);
	if (c->secure && keep_bytes == 0)
		secure_rest(c->secure);
}

uint16_t conn_status(const struct mysql_conn *c, bool more)
{
	uint16_t status = more ? STATUS_MORE_RESULTS : 0;

	if (c->session.variables.autocommit)
		status |= STATUS_AUTOCOMMIT;
	if (c->session.variables.plain_backslash)
		status |= STATUS_NO_BACKSLASH_ESCAPES;
	if (c->session.in_transaction)
		status |= STATUS_IN_TRANS | (c->session.read_only ? STATUS_IN_READ_ONLY : 0);
	return status;
}

uint16_t conn_warnings(const struct mysql_conn *c)
{
	return c->session.warnings.old ? 0 : (uint16_t)c->session.warnings.n;
}

void conn_ok(struct mysql_conn *c, uint64_t affected, uint64_t last_id, bool more)
{
	struct mysql_session *s = &c->session;
	struct buf changes;

	buf_init(&changes, VARIABLES_MAX * VARIABLE_BYTES_MAX);
	if (c->capabilities & CAN_SESSION_TRACK)
		track_write(&s->track, &s->variables, s->database, &changes);
	packet_ok_changed(&c->packets, affected, last_id, conn_status(c, more), conn_warnings(c),
			  c->ok_text[0] ? c->ok_text : NULL,
			  buf_ok(&changes) ? buf_slice(&changes) : slice_str(""));
	buf_done(&changes);
	s->track = (struct track){0};
	c->ok_text[0] = 0;
}

void conn_error(struct mysql_conn *c, unsigned number, const char *state, const char *text)
{
	c->session.changes = -1;
	if (routine_failed(c, number, state, text))
		return;
	warnings_add(&c->session.warnings, WARNING_ERROR, number, slice_str(text));
	snprintf(c->session.warnings.error_state, sizeof c->session.warnings.error_state, "%s",
		 state);
	if (load_refused(c, number, state, text))
		return;
	if (!c->session.charsets.results) {
		packet_error(&c->packets, number, state, text);
		return;
	}
	struct buf letters;
	buf_init(&letters, 8 * ERR_TEXT_MAX);
	encoding_write(c->session.charsets.results, slice_str(text), &letters);
	packet_error(&c->packets, number, state, buf_str(&letters));
	buf_done(&letters);
}

/* Like send(). */
static ssize_t put(struct mysql_conn *c, const uint8_t *p, size_t n)
{
	ssize_t sent = c->secure ? secure_send(c->secure, p, n) : send(c->fd, p, n, MSG_NOSIGNAL);

	if (sent > 0)
		atomic_fetch_add(&server_traffic(c->server)->sent_bytes, (uint64_t)sent);
	return sent;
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

/* From the packet behind the login on. */
static void begin_compression(struct mysql_conn *c)
{
	if (c->compressed || !(c->capabilities & CAN_COMPRESS) || c->phase != PHASE_READY ||
	    c->asked)
		return;
	c->compressed = compressed_new();
	if (!c->compressed)
		conn_drop(c);
}

void conn_write(struct mysql_conn *c)
{
	for (;;) {
		if (c->compressed && !compressed_pack(c->compressed, &c->out))
			conn_drop(c);
		while (!c->lost && c->writable && c->sent < c->out.len) {
			ssize_t n = put(c, c->out.data + c->sent, c->out.len - c->sent);
			if (n > 0) {
				c->sent += (size_t)n;
				c->since_ms = clock_mono_ms();
			} else if (n < 0 && errno == EAGAIN) {
				c->writable = false;
			} else if (n == 0 || errno != EINTR) {
				conn_drop(c);
			}
		}
		if (c->lost || c->sent < c->out.len)
			return;
		if (c->compressed)
			compressed_sent(c->compressed, &c->out);
		buf_clear(&c->out);
		c->sent = 0;
		if (!c->run.writing)
			break;
		query_write(c);
	}
	if (c->closing && !c->drains) {
		/* Closing with unread input would make the peer discard the last answer. */
		c->drains = true;
		if (c->secure)
			secure_end(c->secure);
		shutdown(c->fd, SHUT_WR);
	} else if (!c->asked) {
		begin_compression(c);
		conn_rest(c, KEEP_BYTES);
	}
}

static void shaken(void *conn)
{
	server_answered(conn);
}

void conn_shake(struct mysql_conn *c)
{
	if (!c->secure) {
		c->secure = secure_new(server_secure(c->server), c->fd, buf_slice(&c->rest));
		buf_done(&c->rest);
	}
	if (!c->secure) {
		conn_drop(c);
		return;
	}
	c->readable = false;
	c->asked = true;
	atomic_store(&c->away, CONN_AWAY);
	secure_shake(c->secure, shaken, c);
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
	c->closing = true;
	if (log_allowed(&limit, &left_out))
		log_info("mysql", "connection %u of %s is closed: TLS: %s (%llu more like it)",
			 c->id, c->host, secure_why(c->secure), (unsigned long long)left_out);
}

static void complete(struct mysql_conn *c)
{
	struct buf payload = c->in.payload;

	/* The command owns its packet, so that the connection can read the next one. */
	buf_init(&c->in.payload, payload.max);
	c->packets.number = (uint8_t)(c->in.number + 1);
	c->packet_since_ms = 0;
	c->since_ms = clock_mono_ms();
	if (c->load) {
		load_packet(c, buf_slice(&payload));
	} else if (c->phase == PHASE_READY && !c->changing) {
		mysql_command(c, buf_slice(&payload));
	} else {
		login_packet(c, buf_slice(&payload));
		explicit_bzero(payload.data, payload.len); /* it may be a password */
	}
	if (payload.cap > KEEP_BYTES || c->in.payload.data) {
		buf_done(&payload);
	} else {
		buf_clear(&payload);
		c->in.payload = payload;
	}
}

static void refuse_packet(struct mysql_conn *c, int why)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (log_allowed(&limit, &left_out))
		log_info("mysql", "connection %u of %s is closed: %s (%llu more like it)", c->id,
			 c->host,
			 why == ERR_LIMIT ? "a packet is too large" : "packets out of order",
			 (unsigned long long)left_out);
	c->packets.number = (uint8_t)(c->in.header[3] + 1);
	if (why == ERR_LIMIT)
		conn_error(c, 1153, "08S01",
			   "Got a packet bigger than 'max_allowed_packet' bytes (request_mb in "
			   "agent.ini)");
	else if (why == ERR_NOMEM)
		conn_error(c, 1037, "HY001", "Out of memory for a packet");
	else
		conn_error(c, 1156, "08S01", "Got packets out of order");
	c->closing = true;
}

/* Nothing more is read while a command is running or its answer has not been fetched. */
static bool listens(const struct mysql_conn *c)
{
	bool waits = c->phase == PHASE_READY && !server_is_ready(c->server);

	return !c->lost && !c->closing && !c->asked && !c->run.writing && !c->shaking &&
	       c->out.len == 0 && !waits;
}

/* Consumes input packet by packet while each one can be handled at once. */
static size_t feed(struct mysql_conn *c, const uint8_t *data, size_t n)
{
	size_t at = 0;

	while (at < n && listens(c)) {
		uint8_t expected =
			c->phase == PHASE_READY && !c->changing && !c->load ? 0 : c->packets.number;
		bool whole;
		int64_t took = packet_feed(&c->in, expected, data + at, n - at, &whole);
		if (took < 0) {
			refuse_packet(c, (int)took);
			return n;
		}
		at += (size_t)took;
		if (whole)
			complete(c);
		else if (!c->packet_since_ms)
			c->packet_since_ms = clock_mono_ms();
		conn_write(c);
	}
	return at;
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

void conn_read(struct mysql_conn *c)
{
	size_t size;
	uint8_t *data = server_scratch(c->server, &size);

	if (c->drains && !c->lost)
		drain(c, data, size);

	while (listens(c) && c->rest.len > 0) {
		struct buf rest = c->rest;
		buf_init(&c->rest, rest.max);
		size_t took = feed(c, rest.data, rest.len);
		buf_append(&c->rest, rest.data + took, rest.len - took);
		buf_done(&rest);
	}
	while (listens(c) && c->readable) {
		bool more;
		ssize_t n = take(c, data, size, &more);
		if (n > 0) {
			atomic_fetch_add(&server_traffic(c->server)->received_bytes, (uint64_t)n);
			c->readable = more;
			size_t took = feed(c, data, (size_t)n);
			buf_append(&c->rest, data + took, (size_t)n - took);
			if (!buf_ok(&c->rest))
				conn_drop(c);
		} else if (n < 0 && errno == EAGAIN) {
			c->readable = false;
		} else if (n == 0 || errno != EINTR) {
			conn_drop(c);
		}
	}
}
