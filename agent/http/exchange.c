#include "agent/http/exchange.h"

#include "common/clock.h"
#include "common/host.h"
#include "common/json.h"
#include "common/local_peer.h"
#include "common/log.h"
#include "agent/http/daemon.h"
#include "agent/http/direct.h"
#include "agent/http/feed.h"
#include "agent/http/linger.h"
#include "agent/http/login.h"
#include "agent/http/page.h"
#include "agent/http/pages.h"
#include "agent/http/sql.h"
#include "agent/http/stream.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TOO_LARGE "the body exceeds the setting request_mb"

/* For browsers only; for other clients "/" does not exist. */
static const struct http_route page = {"GET", "/", http_page, true};

static const struct http_route routes[] = {
	{"POST", "/v1/api/sql", http_sql, false},
	{"GET", "/v1/api/sql", http_outcome, false},
	{"POST", "/v1/api/auth/login", http_login, true},
	{"POST", "/v1/api/auth/refresh", http_refresh, true},
	{"GET", "/health", http_health, true},
	{"GET", "/health/ready", http_health, true},
	{"GET", "/health/serving", http_serving, true},
	{"GET", "/health/alive", http_alive, true},
	{"GET", "/v1/api/healthcheck", http_healthcheck, true},
	{"GET", "/v1/api/cluster/health", http_cluster_health, false},
	{"GET", "/metrics", http_metrics, false},
	{"GET", "/v1/api/wal", http_feed, false},
};

/* --- steps --- */

void exchange_pause(struct exchange *x)
{
	x->paused = true;
	if (!x->direct)
		MHD_suspend_connection(x->connection);
}

void exchange_resume(struct exchange *x)
{
	if (x->direct)
		direct_resume(x);
	else
		MHD_resume_connection(x->connection);
}

const char *exchange_header(const struct exchange *x, const char *name)
{
	return x->direct ? direct_header(x->direct, name)
			 : MHD_lookup_connection_value(x->connection, MHD_HEADER_KIND, name);
}

void exchange_answer(struct exchange *x, unsigned status, const char *type)
{
	x->status = status;
	x->type = type;
	x->answered = true;
}

void exchange_fail(struct exchange *x, unsigned status, const char *code, const char *text)
{
	double took_ms = (double)(clock_mono_us() - x->begun_us) / 1e3;

	buf_clear(&x->answer);
	buf_printf(&x->answer,
		   "{\"status\":\"error\",\"results\":[],\"took\":%.3f,\"error\":{\"code\":\"%s\","
		   "\"message\":",
		   took_ms, code);
	json_put_text(&x->answer, slice_str(text));
	buf_printf(&x->answer, "}}\n");
	x->challenge = status == 401;
	exchange_answer(x, status, "application/json");
}

bool exchange_hold(struct exchange *x, size_t bytes)
{
	if (atomic_fetch_add(&x->server->held, bytes) + bytes <= HTTP_HELD_BYTES_MAX) {
		x->held += bytes;
		return true;
	}
	atomic_fetch_sub(&x->server->held, bytes);
	exchange_fail(x, 429, "TOO_MANY_REQUESTS",
		      "too many large requests are in progress on this node; try again");
	return false;
}

void http_conn_enter(struct http_conn *c, enum http_phase phase)
{
	atomic_store(&c->since_ms, clock_mono_ms());
	atomic_store(&c->phase, phase);
}

void exchange_answers(struct exchange *x, enum http_phase phase)
{
	http_measure(x->server, x);
	http_conn_enter(x->conn, phase);
}

static enum MHD_Result send_answer(struct exchange *x)
{
	struct MHD_Response *r = x->response;
	char seq[24];

	/* libmicrohttpd would still send the end of an empty body. */
	if (r && x->head) {
		MHD_destroy_response(r);
		x->response = r = NULL;
	}
	if (!r) {
		/* MHD takes the bytes and frees them, which saves a copy. */
		bool ok = buf_ok(&x->answer);
		r = ok ? MHD_create_response_from_buffer(x->answer.len, x->answer.data,
							 MHD_RESPMEM_MUST_FREE)
		       : MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
		if (r && ok)
			x->answer = (struct buf){.max = x->answer.max};
		if (!ok)
			x->status = 500;
	}
	if (!r)
		return MHD_NO;
	MHD_add_response_header(r, "Content-Type", x->type ? x->type : "text/plain");
	MHD_add_response_header(r, "Cache-Control", "no-store");
	if (x->seq) {
		snprintf(seq, sizeof seq, "%" PRIu64, x->seq);
		MHD_add_response_header(r, "X-Drover-Seq", seq);
	}
	if (x->allow)
		MHD_add_response_header(r, "Allow", x->allow);
	if (x->policy)
		MHD_add_response_header(r, "Content-Security-Policy", x->policy);
	if (x->challenge)
		MHD_add_response_header(r, "WWW-Authenticate", HTTP_CHALLENGE);
	exchange_answers(x, x->response && !x->stream ? HTTP_FEEDING : HTTP_ANSWERING);
	enum MHD_Result rc = MHD_queue_response(x->connection, x->status, r);
	MHD_destroy_response(r);
	x->response = NULL;
	return rc;
}

bool exchange_run(struct exchange *x)
{
	if (!x->begun) {
		x->begun = true;
		http_conn_enter(x->conn, HTTP_RUNNING);
		x->next_step = x->route ? x->route->open ? x->route->run : http_authorise : NULL;
	}
	x->paused = false;
	while (!x->answered && !x->paused)
		x->next_step(x);
	return x->answered;
}

/* --- requests --- */

void exchange_route(struct exchange *x, const char *method, const char *path)
{
	/* libmicrohttpd omits the answer's body. */
	const char *wanted = x->head ? "GET" : method;
	bool get = http_is_page(x, path), post = false;

	if (strcmp(wanted, page.method) == 0 && get) {
		x->route = &page;
		return;
	}
	for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
		if (strcmp(routes[i].path, path) != 0)
			continue;
		get |= strcmp(routes[i].method, "GET") == 0;
		post |= strcmp(routes[i].method, "POST") == 0;
		if (strcmp(routes[i].method, wanted) == 0)
			x->route = &routes[i];
	}
	if (!get && !post) {
		exchange_fail(x, 404, "NOT_FOUND",
			      "no such path; see drover-http(7) for the endpoints");
	} else if (!x->route) {
		x->allow = !post ? "GET, HEAD" : get ? "POST, GET, HEAD" : "POST";
		exchange_fail(x, 405, "METHOD_NOT_ALLOWED",
			      "method not allowed for this path; see the Allow header");
	}
}

struct exchange *exchange_new(struct http_server *s, struct http_conn *c)
{
	struct exchange *x = calloc(1, sizeof *x);

	if (!x)
		return NULL;
	x->server = s;
	x->conn = c;
	x->begun_us = clock_mono_us();
	buf_init(&x->body, s->conf->request_bytes);
	buf_init(&x->answer, HTTP_HELD_BYTES_MAX);
	atomic_fetch_add(&s->under_way, 1);
	return x;
}

/* The headers that say where a request's body ends. A proxy may resolve an ambiguity differently,
 * and take part of the body for another request (RFC 9112, section 6.3). */
struct framing {
	const char *length;
	bool chunked, ambiguous;
};

static enum MHD_Result check_framing(void *ctx, enum MHD_ValueKind kind, const char *name,
				     const char *value)
{
	struct framing *f = ctx;

	(void)kind;
	if (strcasecmp(name, "Content-Length") == 0) {
		f->ambiguous |= f->chunked || (f->length && strcmp(f->length, value) != 0);
		f->length = value;
	} else if (strcasecmp(name, "Transfer-Encoding") == 0) {
		f->ambiguous |= f->chunked || f->length || strcasecmp(value, "chunked") != 0;
		f->chunked = true;
	} else if (strpbrk(name, " \t")) {
		f->ambiguous = true;
	}
	return MHD_YES;
}

static struct exchange *begin(struct http_server *s, struct MHD_Connection *connection,
			      const char *method, const char *path)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
	struct exchange *x =
		info && info->socket_context ? exchange_new(s, info->socket_context) : NULL;

	if (!x)
		return NULL;
	x->connection = connection;
	x->head = strcmp(method, "HEAD") == 0;
	struct framing f = {0};
	MHD_get_connection_values(connection, MHD_HEADER_KIND, check_framing, &f);
	/* MHD closes the connection after a response that precedes the body. */
	if (f.ambiguous)
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "ambiguous headers; send either one Content-Length or "
			      "Transfer-Encoding: chunked");
	else
		exchange_route(x, method, path);
	if (!x->answered && f.length && strtoull(f.length, NULL, 10) > s->conf->request_bytes)
		exchange_fail(x, 413, "LIMIT_EXCEEDED", TOO_LARGE);
	return x;
}

void exchange_take(struct exchange *x, const void *body, size_t n)
{
	if (x->answered)
		return;
	buf_append(&x->body, body, n);
	if (buf_ok(&x->body) && exchange_hold(x, n))
		return;
	/* The request gave no length or a wrong one. The rest of the body is discarded, because MHD
	 * accepts an answer only after the whole body. */
	if (!x->answered)
		exchange_fail(x, 413, "LIMIT_EXCEEDED", TOO_LARGE);
	buf_done(&x->body);
}

enum MHD_Result http_handle(void *ctx, struct MHD_Connection *connection, const char *path,
			    const char *method, const char *version, const char *data,
			    size_t *data_n, void **exchange)
{
	struct exchange *x = *exchange;

	(void)version;
	if (!x) {
		*exchange = x = begin(ctx, connection, method, path);
		if (!x)
			return MHD_NO;
		if (!x->answered)
			return MHD_YES;
		/* Answer now, so that a large body is not read first. */
		x->conn->unread = exchange_header(x, "Content-Length") ||
				  exchange_header(x, "Transfer-Encoding");
		return send_answer(x);
	}
	if (*data_n > 0) {
		size_t n = *data_n;
		*data_n = 0;
		exchange_take(x, data, n);
		return MHD_YES;
	}
	return exchange_run(x) ? send_answer(x) : MHD_YES;
}

void exchange_free(struct exchange *x)
{
	atomic_fetch_sub(&x->server->held, x->held);
	atomic_fetch_sub(&x->server->under_way, 1);
	http_conn_enter(x->conn, HTTP_TAKING);
	session_leave(x->conn->session);
	http_stream_end(x);
	http_sql_give(x->server, x->sql);
	explicit_bzero(x->password, sizeof x->password);
	buf_done(&x->body);
	buf_done(&x->answer);
	free(x);
}

void http_completed(void *ctx, struct MHD_Connection *connection, void **exchange,
		    enum MHD_RequestTerminationCode why)
{
	(void)ctx, (void)connection, (void)why;
	if (*exchange)
		exchange_free(*exchange);
	*exchange = NULL;
}

/* --- connections --- */

/* Called when the session is killed. Only MHD closes the descriptor. */
static void end_connection(void *ctx)
{
	struct http_conn *c = ctx;

	atomic_store(&c->ended, true);
	shutdown(c->fd, SHUT_RDWR);
}

void http_end_connections(struct http_server *s, const struct http_daemon *d)
{
	pthread_mutex_lock(&s->lock);
	for (struct http_conn *c = s->connections; c; c = c->next)
		if (c->daemon == d)
			end_connection(c);
	pthread_mutex_unlock(&s->lock);
}

static void add_to_list(struct http_conn *c)
{
	struct http_server *s = c->server;

	c->previous = NULL;
	c->next = s->connections;
	if (c->next)
		c->next->previous = c;
	s->connections = c;
}

static void take_from_list(struct http_conn *c)
{
	if (c->previous)
		c->previous->next = c->next;
	else
		c->server->connections = c->next;
	if (c->next)
		c->next->previous = c->previous;
}

struct http_conn *http_conn_take_handed(struct http_server *s, int fd)
{
	struct http_conn **at = &s->handed, *c;

	pthread_mutex_lock(&s->lock);
	while ((c = *at) && c->fd != fd)
		at = &c->next;
	if (c) {
		*at = c->next;
		add_to_list(c);
	}
	pthread_mutex_unlock(&s->lock);
	return c;
}

struct http_conn *http_conn_open(struct http_server *s, int fd)
{
	struct http_conn *c = calloc(1, sizeof *c);
	struct sockaddr_storage address = {0};
	socklen_t n = sizeof address;
	int one = 1;

	if (!c)
		return NULL;
	c->server = s;
	c->fd = fd;
	setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	if (getpeername(c->fd, (struct sockaddr *)&address, &n) == 0) {
		c->loopback = host_address_is_loopback((struct sockaddr *)&address);
		c->anonymous =
			s->conf->anonymous_loopback && c->loopback && local_peer_is_person(c->fd);
		getnameinfo((struct sockaddr *)&address, n, c->host, sizeof c->host, NULL, 0,
			    NI_NUMERICHOST);
	}
	http_conn_enter(c, HTTP_TAKING);
	c->session = session_open(local_sessions(s->service), "http", c->host, end_connection, c);
	pthread_mutex_lock(&s->lock);
	add_to_list(c);
	pthread_mutex_unlock(&s->lock);
	atomic_fetch_add(&s->connections_n, 1);
	return c;
}

void http_conn_close(struct http_conn *c)
{
	struct http_server *s = c->server;

	pthread_mutex_lock(&s->lock);
	take_from_list(c);
	http_feeds_forget(s, c);
	pthread_mutex_unlock(&s->lock);
	atomic_fetch_sub(&s->connections_n, 1);
	if (c->unread && !atomic_load(&c->ended))
		http_linger(s, c->fd);
	session_close(c->session);
	free(c);
}

void http_conn_hand_over(struct http_conn *c)
{
	struct http_server *s = c->server;
	int fd = c->fd;

	pthread_mutex_lock(&s->lock);
	take_from_list(c);
	c->direct = NULL;
	c->next = s->handed;
	s->handed = c;
	pthread_mutex_unlock(&s->lock);
	if (!http_daemon_add(c) && (c = http_conn_take_handed(s, fd)))
		http_conn_close(c);
}

struct http_conn *http_conn_direct(struct http_server *s)
{
	pthread_mutex_lock(&s->lock);
	struct http_conn *c = s->connections;
	while (c && !c->direct)
		c = c->next;
	pthread_mutex_unlock(&s->lock);
	return c;
}

void http_drop_slow(struct http_server *s)
{
	static struct log_limit limit;
	uint64_t now_ms = clock_mono_ms(), left_out;

	pthread_mutex_lock(&s->lock);
	for (struct http_conn *c = s->connections; c; c = c->next) {
		int phase = atomic_load(&c->phase);
		uint64_t most = phase == HTTP_TAKING	  ? HTTP_REQUEST_MS
				: phase == HTTP_ANSWERING ? HTTP_ANSWER_MS
							  : UINT64_MAX;
		if (c->stop && atomic_load(&c->ended))
			atomic_store(c->stop, true);
		if (clock_elapsed(atomic_load(&c->since_ms), now_ms) <= most)
			continue;
		shutdown(c->fd, SHUT_RDWR);
		http_conn_enter(c, HTTP_RUNNING); /* no time limit, so it is logged only once */
		atomic_fetch_add(&s->dropped, 1);
		if (phase == HTTP_ANSWERING && log_allowed(&limit, &left_out))
			log_warn("http",
				 "dropped %s: it is not reading its response (%llu similar "
				 "suppressed)",
				 c->host, (unsigned long long)left_out);
	}
	pthread_mutex_unlock(&s->lock);
}
