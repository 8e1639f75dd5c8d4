#include "agent/http/stream.h"

#include "agent/http/answer.h"
#include "agent/http/head.h"
#include "agent/request/base/service.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/local_stream.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/legacy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define BLOCK_BYTES 65536
#define KEPT_BYTES (4u << 20) /* capacity that each buffer keeps between parts */

struct http_stream {
	struct exchange *x; /* NULL: the client is gone */
	struct service *service;
	char account[ACCOUNT_MAX];
	struct buf body;
	struct local_request local;
	atomic_bool stop;

	struct buf answer; /* the node's latest response */
	int status;	   /* transport error, whose text is then in `answer`; or 0 */
	bool fresh;	   /* `answer` has not been converted to lines yet */
	struct sql_stream rest;

	struct buf lines;
	size_t sent;
	uint64_t rows_n;
	bool begun, failed;
};

static void stream_free(struct http_stream *t)
{
	buf_done(&t->body);
	buf_done(&t->answer);
	buf_done(&t->lines);
	free(t);
}

/* An rpc_done. */
static void on_answer(void *ctx, int status, struct slice body)
{
	struct http_stream *t = ctx;
	struct sql_answer a = {0};

	if (!t->x) {
		stream_free(t);
		return;
	}
	if (status == 0)
		sql_answer_decode(body, &a);
	t->rest = a.stream;
	t->status = status;
	t->fresh = true;
	buf_trim(&t->answer, KEPT_BYTES);
	buf_append(&t->answer, body.p, body.n);
	exchange_resume(t->x);
}

/* Decodes t->answer, which must have one result with rows. */
static int take_answer(struct http_stream *t, struct sql_answer *ret_answer,
		       struct sql_result *ret_rows, struct err *e)
{
	char text[LEGACY_ERROR_BYTES_MAX];

	t->fresh = false;
	*ret_answer = sql_answer_of(t->status, buf_slice(&t->answer));
	if (!buf_ok(&t->answer))
		return err_set(e, ERR_NOMEM, "no memory for the response");
	if (!t->rest.id && t->service->conf->statement_stats)
		statement_stats_add_request(t->service->statements, "http", t->account,
					    t->local.body, ret_answer,
					    clock_mono_us() - t->x->begun_us);
	if (sql_answer_error(ret_answer, e))
		return err_quote(e, e->code == ERR_INVALID ? ERR_SQL : e->code,
				 slice_str(legacy_error_print(e, text)));
	if (!sql_first_rows(ret_answer, ret_rows))
		return err_set(e, ERR_INVALID, "only the rows of a query can be streamed");
	return 0;
}

static void put_last_line(struct http_stream *t, const char *status)
{
	buf_printf(&t->lines, "{\"status\":\"%s\",\"row_count\":%" PRIu64 ",\"took\":%.3f", status,
		   t->rows_n, (double)(clock_mono_us() - t->x->begun_us) / 1e3);
	session_end(t->x->conn->session);
}

static void put_error(struct http_stream *t, const struct err *e)
{
	const char *code;

	t->failed = true;
	http_answer_code(e->code, &code);
	buf_clear(&t->lines);
	put_last_line(t, "error");
	buf_printf(&t->lines, ",\"error\":{\"code\":\"%s\",\"message\":", code);
	json_put_text(&t->lines, slice_str(e->text));
	buf_put_text(&t->lines, "}}\n");
}

static int make_lines(struct http_stream *t, struct err *e)
{
	struct sql_answer a;
	struct sql_result rows;
	int rc = take_answer(t, &a, &rows, e);

	buf_trim(&t->lines, KEPT_BYTES);
	t->sent = 0;
	if (rc)
		return rc;
	http_answer_lines(&t->lines, &rows, !t->begun);
	if (!buf_ok(&t->lines))
		return err_set(e, ERR_NOMEM, "no memory for the response");
	t->begun = true;
	t->rows_n += rows.rows_n;
	t->x->seq = a.index;
	if (t->rest.id)
		return 0;
	put_last_line(t, "success");
	buf_printf(&t->lines, "%s,\"seq\":%" PRIu64 "}\n",
		   rows.truncated ? ",\"truncated\":true" : "", a.index);
	return 0;
}

/* libmicrohttpd's content reader. Returns 0 after suspending the connection for the next part. */
static ssize_t read_lines(void *ctx, uint64_t at, char *to, size_t max)
{
	struct http_stream *t = ctx;
	struct err e;

	(void)at;
	if (t->fresh && make_lines(t, &e) < 0)
		put_error(t, &e);
	size_t n = t->lines.len - t->sent < max ? t->lines.len - t->sent : max;
	if (n > 0) {
		http_conn_enter(t->x->conn, HTTP_ANSWERING);
		memcpy(to, t->lines.data + t->sent, n);
		t->sent += n;
		return (ssize_t)n;
	}
	if (t->failed) {
		/* libmicrohttpd closes the socket only when something else wakes it. */
		shutdown(t->x->conn->fd, SHUT_WR);
		return MHD_CONTENT_READER_END_WITH_ERROR;
	}
	if (!t->rest.id)
		return MHD_CONTENT_READER_END_OF_STREAM;
	http_conn_enter(t->x->conn, HTTP_RUNNING);
	exchange_pause(t->x);
	local_fetch(t->service, &t->local, t->rest, atomic_load(&t->x->server->stopping));
	return 0;
}

static void answered(struct exchange *x)
{
	struct http_stream *t = x->stream;
	const char *code;
	struct err e;

	if (!exchange_hold(x, t->answer.len))
		return;
	if (make_lines(t, &e) < 0) {
		unsigned status = http_answer_code(e.code, &code);
		exchange_fail(x, status, code, e.text);
		return;
	}
	x->response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, read_lines,
							t, NULL);
	if (!x->response) {
		exchange_fail(x, 500, "INTERNAL_ERROR", "no memory for the response");
		return;
	}
	MHD_add_response_header(x->response, "X-Accel-Buffering", "no");
	exchange_answer(x, 200, HTTP_LINES_TYPE);
}

static void set_stop(struct exchange *x, atomic_bool *stop)
{
	pthread_mutex_lock(&x->server->lock);
	x->conn->stop = stop;
	pthread_mutex_unlock(&x->server->lock);
}

/* Rejects only what is known to write. The node rejects any other SQLite statement that writes. */
static bool is_query(const struct http_statement *s)
{
	return !s->writes &&
	       (!s->own || strcmp(s->verb, "SHOW") == 0 || strcmp(s->verb, "SELECT") == 0);
}

void http_stream_begin(struct exchange *x, const struct http_request *r, struct sql_request *head)
{
	/* Released versions answer a write after WITH with this status. */
	if (r->statements_n == 1 && r->statements->has_with && r->statements->writes) {
		exchange_fail(x, 403, "REFUSED", "the request is read-only, but would write");
		return;
	}
	if (r->statements_n != 1 || !is_query(r->statements)) {
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "only a single query can be streamed; send other requests without "
			      "Accept: " HTTP_LINES_TYPE);
		return;
	}
	struct http_stream *t = x->stream = calloc(1, sizeof *t);
	if (!t) {
		exchange_fail(x, 500, "INTERNAL_ERROR", "no memory for the request");
		return;
	}
	t->x = x;
	t->service = x->server->service;
	snprintf(t->account, sizeof t->account, "%s", x->user.account);
	buf_init(&t->body, SQL_REQUEST_BYTES_MAX);
	buf_init(&t->answer, SQL_ANSWER_BYTES_MAX);
	buf_init(&t->lines, 6ull * SQL_ANSWER_BYTES_MAX);
	head->mode = SQL_READ;
	head->flags |= SQL_STREAM | SQL_STREAM_EARLY;
	http_request_encode(r, 0, 1, head, &t->body);
	if (!buf_ok(&t->body)) {
		exchange_fail(x, 413, "LIMIT_EXCEEDED", "the query is too large for one request");
		return;
	}
	t->local = (struct local_request){.user = t->account,
					  .role = x->user.role,
					  .body = buf_slice(&t->body),
					  .stop = &t->stop,
					  .done = on_answer,
					  .ctx = t};
	set_stop(x, &t->stop);
	x->next_step = answered;
	exchange_pause(x);
	local_sql(t->service, &t->local);
}

void http_stream_end(struct exchange *x)
{
	struct http_stream *t = x->stream;

	if (!t)
		return;
	set_stop(x, NULL);
	t->x = NULL;
	atomic_store(&t->stop, true);
	if (t->rest.id)
		local_fetch(t->service, &t->local, t->rest, true);
	else
		stream_free(t);
}
