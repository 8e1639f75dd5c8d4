#include "agent/http/sql.h"

#include "agent/http/answer.h"
#include "agent/http/head.h"
#include "agent/http/stream.h"
#include "agent/request/base/service.h"
#include "agent/request/base/statement_stats.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/legacy.h"
#include "common/proto/outcome.h"
#include "common/proto/user_shard.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SMALL_BYTES 4096 /* results up to this size are always accepted */
#define KEPT_BYTES 512	 /* larger buffers are not kept for the next request */

/* Used by one request after another, never by two at once. So it can have its own client id and
 * sequence, which identify writes that are resent inside the cluster, and reuse its small buffers.
 */
struct sql_exchange {
	struct sql_exchange *next; /* of http_server.unused */
	uint64_t client, sequence;
	struct buf encoded, answer, results;
	struct http_request request;
	uint32_t at, n; /* the statements in progress */
	bool writes;	/* a statement that was executed may have written */
	bool queued;	/* … and the write is only in this replica's queue */
	enum sql_level level;
	uint64_t min_index;
	uint32_t limit_ms; /* 0: the node's */
	uint64_t asked_us;
	const char *key; /* Idempotency-Key */
	bool asks;	 /* asks only how the key's request ended */
	unsigned shard;	 /* user shard being asked, in descending order; 0: the namespace itself */
	unsigned shards_n;
	bool forgotten; /* a user shard may have forgotten the key */
	struct local_request local;
	int status; /* of the transport; its error text is then in `answer` */
};

static struct sql_exchange *take_sql(struct http_server *s)
{
	pthread_mutex_lock(&s->lock);
	struct sql_exchange *q = s->unused;
	if (q)
		s->unused = q->next;
	pthread_mutex_unlock(&s->lock);
	if (q || !(q = calloc(1, sizeof *q)))
		return q;
	randombytes_buf(&q->client, sizeof q->client);
	buf_init(&q->encoded, SQL_REQUEST_BYTES_MAX);
	buf_init(&q->answer, SQL_ANSWER_BYTES_MAX);
	buf_init(&q->results, 6ull * SQL_ANSWER_BYTES_MAX);
	return q;
}

static struct buf emptied(struct buf b)
{
	if (b.cap > KEPT_BYTES)
		buf_done(&b);
	buf_clear(&b);
	return b;
}

void http_sql_give(struct http_server *s, struct sql_exchange *q)
{
	if (!q)
		return;
	http_request_done(&q->request);
	*q = (struct sql_exchange){
		.client = q->client,
		.sequence = q->sequence,
		.encoded = emptied(q->encoded),
		.answer = emptied(q->answer),
		.results = emptied(q->results),
	};
	pthread_mutex_lock(&s->lock);
	q->next = s->unused;
	s->unused = q;
	pthread_mutex_unlock(&s->lock);
}

/* The same key from the same user identifies the same request on every node. */
static uint64_t client_of_key(const struct exchange *x)
{
	const struct sql_exchange *q = x->sql;
	crypto_generichash_state state;
	uint64_t client;

	crypto_generichash_init(&state, NULL, 0, 16);
	crypto_generichash_update(&state, (const uint8_t *)x->user.account,
				  strlen(x->user.account) + 1);
	crypto_generichash_update(&state, (const uint8_t *)q->key, strlen(q->key) + 1);
	crypto_generichash_update(&state, (const uint8_t *)&q->at, sizeof q->at);
	uint8_t hash[16];
	crypto_generichash_final(&state, hash, sizeof hash);
	memcpy(&client, hash, sizeof client);
	return client ? client : 1;
}

/* --- steps --- */

static bool only_reads(const struct sql_exchange *q)
{
	for (uint32_t i = q->at; i < q->at + q->n; i++)
		if (strcasecmp(q->request.statements[i].verb, "SELECT") != 0)
			return false;
	return true;
}

/* Advises what to do about a write that may have been executed. */
static void fail_unknown(struct exchange *x, const char *text)
{
	char advice[ERR_TEXT_MAX + 300];

	snprintf(
		advice, sizeof advice,
		"the request may have been executed, or may still be; %s (%.*s)",
		x->sql->key
			? "look up its outcome with GET and the same Idempotency-Key, or resend it "
			  "with the same Idempotency-Key: it is executed only once while the key "
			  "is remembered"
			: "check the data before resending it; a request with an "
			  "Idempotency-Key header is executed only once and is safe to resend",
		ERR_TEXT_MAX, text);
	exchange_fail(x, 503, "UNKNOWN_OUTCOME", advice);
}

static void fail(struct exchange *x, int err, const char *text)
{
	const char *code;

	if (err == ERR_UNKNOWN_OUTCOME && !only_reads(x->sql)) {
		fail_unknown(x, text);
		return;
	}
	unsigned status = http_answer_code(err == ERR_UNKNOWN_OUTCOME ? ERR_TIMEOUT : err, &code);
	/* The JSON was valid, the SQL in it is not. */
	if (err == ERR_INVALID)
		code = "INVALID_SQL";
	exchange_fail(x, status, code, text);
}

/* In milliseconds with three decimals. */
static void put_ms(struct buf *b, uint64_t us)
{
	const char decimals[] = {'.', (char)('0' + us / 100 % 10), (char)('0' + us / 10 % 10),
				 (char)('0' + us % 10)};

	buf_put_number(b, us / 1000);
	buf_append(b, decimals, sizeof decimals);
}

static void succeed(struct exchange *x, const char *outcome)
{
	uint64_t took_us = clock_mono_us() - x->begun_us;
	struct buf *b = &x->answer;

	buf_put_text(b, "{\"status\":\"success\",");
	if (outcome)
		buf_printf(b, "\"outcome\":\"%s\",", outcome);
	if (x->sql->queued)
		buf_put_text(b, "\"queued\":true,");
	buf_put_text(b, "\"results\":[");
	buf_append(b, x->sql->results.data, x->sql->results.len);
	buf_put_text(b, "],\"took\":");
	put_ms(b, took_us);
	buf_put_text(b, ",\"seq\":");
	buf_put_number(b, x->seq);
	buf_put_text(b, "}\n");
	session_end(x->conn->session);
	exchange_answer(x, 200, "application/json");
}

static void finish(struct exchange *x)
{
	struct sql_exchange *q = x->sql;

	/* A write that was executed must not be reported as an error that invites a retry. */
	if (q->results.len > SMALL_BYTES && !exchange_hold(x, q->results.len)) {
		if (q->writes)
			fail_unknown(x, "the request was executed, but its response is too large");
		return;
	}
	succeed(x, q->asks ? "done" : NULL);
}

static unsigned user_shards(const struct exchange *x)
{
	return local_user_shards(x->server->service, slice_str(x->sql->request.namespace));
}

/* Handles a key that an outcome query has cancelled. The store remembers only requests after log
 * index `since`, so the request is certainly not executed only if since <= min_index. */
static void tell_abandoned(struct exchange *x, uint64_t since)
{
	struct sql_exchange *q = x->sql;

	if (q->shard) {
		q->forgotten |= since > 0; /* min_index is no position in a shard's log */
		q->shard--;
	} else if (q->asks) {
		/* This node may not have known all user shards when the outcome query began. */
		q->forgotten |= q->shards_n != user_shards(x);
		succeed(x, since <= q->min_index && !q->forgotten ? "not_done" : "unknown");
	} else if (since > q->min_index) {
		exchange_fail(x, 409, "CONFLICT",
			      "this Idempotency-Key was cancelled by an outcome query; unless that "
			      "returned not_done, check the data before resending with a new key");
	} else {
		exchange_fail(x, 409, "CONFLICT",
			      "the request with this Idempotency-Key was cancelled by an outcome "
			      "query before it was executed; resend it with a new key");
	}
}

static void answered(struct exchange *x);

static void count_statement(const struct exchange *x, int status, struct slice body)
{
	const struct service *svc = x->server->service;
	struct sql_answer a = {.status = status};

	if (svc->conf->statement_stats && !x->sql->asks && (status || sql_answer_decode(body, &a)))
		statement_stats_add_request(svc->statements, "http", x->user.account,
					    x->sql->local.body, &a,
					    clock_mono_us() - x->sql->asked_us);
}

/* An rpc_done. */
static void on_answer(void *ctx, int status, struct slice body)
{
	struct exchange *x = ctx;
	struct sql_exchange *q = x->sql;

	count_statement(x, status, body);
	q->status = status;
	buf_clear(&q->answer);
	buf_append(&q->answer, body.p, body.n);
	exchange_resume(x);
}

static void ask(struct exchange *x)
{
	struct sql_exchange *q = x->sql;
	struct sql_request head = {
		.namespace = slice_str(q->request.namespace),
		.level = q->level,
		.min_index = q->min_index,
		.flags = q->limit_ms ? SQL_LIMITED : 0,
		.limit_ms = q->limit_ms,
	};
	char shard[SQL_NAMESPACE_MAX];

	if (q->at == q->request.statements_n) {
		finish(x);
		return;
	}
	if (q->shard) {
		user_shard_name(q->request.namespace, q->shard, shard);
		head.namespace = slice_str(shard);
		head.min_index = 0;
	}
	q->n = http_request_together(&q->request, q->at);
	if (q->key) {
		head.client = client_of_key(x);
		head.sequence = 1;
	} else {
		head.client = q->client;
		head.sequence = ++q->sequence;
	}
	session_identify(x->conn->session, head.client, 0, NULL);
	buf_clear(&q->encoded);
	http_request_encode(&q->request, q->at, q->n, &head, &q->encoded);
	if (!buf_ok(&q->encoded)) {
		fail(x, ERR_LIMIT, "the statements are too large for one request");
		return;
	}
	q->local = (struct local_request){
		.user = x->user.account,
		.role = x->user.role,
		.body = buf_slice(&q->encoded),
		.timeout_ms = sql_timeout_for(q->limit_ms, x->server->service->conf->request_ms),
		.own_tables = q->shard > 0,
		.uses_rows = true,
		.authorized = q->asks, /* the node still requires some privilege to write */
		.stop = &x->conn->ended,
		.done = on_answer,
		.ctx = x,
	};
	q->asked_us = clock_mono_us();
	x->next_step = answered;
	exchange_pause(x);
	local_sql(x->server->service, &q->local);
}

static void answered(struct exchange *x)
{
	struct sql_exchange *q = x->sql;
	struct sql_answer a;
	uint64_t since;
	char message[LEGACY_ERROR_BYTES_MAX], text[sizeof message + 64];
	struct err e;

	x->next_step = ask;
	if (!buf_ok(&q->answer)) {
		fail(x, ERR_NOMEM, "no memory for the response");
	} else if (q->status) {
		fail(x, q->status, buf_str(&q->answer));
	} else if (!sql_answer_decode(buf_slice(&q->answer), &a)) {
		fail(x, ERR_IO, "the node's response is malformed");
	} else if (q->asks && a.status == ERR_SQL) {
		exchange_fail(x, 400, "NOT_SUPPORTED",
			      "the leader's version cannot report outcomes; resend the request "
			      "with the same Idempotency-Key: it is executed only once");
	} else if (sql_answer_error(&a, &e)) {
		snprintf(text, sizeof text, "statement %u: %s%s", q->at + a.statement + 1,
			 legacy_error_print(&e, message),
			 q->writes ? " (earlier statements were executed)" : "");
		fail(x, a.status, q->request.statements_n > 1 ? text : message);
	} else if (q->key && outcome_is_cancelled(&a, &since)) {
		tell_abandoned(x, since);
	} else if (!http_answer_results(&q->results, &a, &q->request.statements[q->at],
					q->asks ? 0 : q->n)) {
		fail(x, ERR_IO, "the node's response is malformed");
	} else {
		x->seq = a.index > x->seq && !q->shard ? a.index : x->seq;
		q->writes |= !only_reads(q);
		q->queued |= a.queued;
		q->at += q->n;
	}
	if (x->answered)
		session_end(x->conn->session);
}

static void take_limit(struct exchange *x)
{
	const char *text = exchange_header(x, "X-Drover-Statement-Ms");
	char *end = NULL;
	uint64_t ms = text ? strtoull(text, &end, 10) : 0;

	x->sql->limit_ms = (uint32_t)ms;
	if (text && (*end || ms == 0 || ms > INT32_MAX))
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "X-Drover-Statement-Ms must be a positive number of milliseconds");
	else if (text && !local_feature_on(x->server->service, FEATURE_ONLINE))
		exchange_fail(x, 400, "NOT_SUPPORTED",
			      "X-Drover-Statement-Ms needs drover 0.3.0 on all nodes");
}

static bool take_headers(struct exchange *x)
{
	struct sql_exchange *q = x->sql;
	const char *read = exchange_header(x, "X-Drover-Read");
	const char *seq = exchange_header(x, "X-Drover-Seq");
	char *end;

	q->key = exchange_header(x, "Idempotency-Key");
	if (!read || strcasecmp(read, "session") == 0)
		q->level = SQL_SESSION;
	else if (strcasecmp(read, "stale") == 0)
		q->level = SQL_STALE;
	else if (strcasecmp(read, "linearizable") == 0)
		q->level = SQL_LINEARIZABLE;
	else
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "X-Drover-Read must be stale, session or linearizable");
	if (seq) {
		q->min_index = strtoull(seq, &end, 10);
		if (*end || end == seq)
			exchange_fail(x, 400, "INVALID_REQUEST",
				      "X-Drover-Seq must be a number from an earlier response");
	}
	if (q->key && (!q->key[0] || strlen(q->key) > 200))
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "Idempotency-Key must have 1 to 200 characters");
	if (!x->answered)
		take_limit(x);
	return !x->answered;
}

/* The outcome of a request is never streamed. */
static bool wants_stream(const struct exchange *x)
{
	const char *accept = exchange_header(x, "Accept");

	return accept && strcasestr(accept, HTTP_LINES_TYPE) && x->route->run == http_sql;
}

void http_sql(struct exchange *x)
{
	struct sql_exchange *q = x->sql = take_sql(x->server);
	const char *code;
	struct err e;

	if (!q) {
		exchange_fail(x, 500, "INTERNAL_ERROR", "no memory for the request");
		return;
	}
	int rc = http_request_decode(buf_slice(&x->body), &q->request, &e);
	if (rc) {
		unsigned status = http_answer_code(rc, &code);
		exchange_fail(x, status, code, e.text);
		return;
	}
	if (!take_headers(x))
		return;
	session_begin(x->conn->session, buf_slice(&q->request.texts));
	x->next_step = ask;
	if (wants_stream(x))
		http_stream_begin(
			x, &q->request,
			&(struct sql_request){.namespace = slice_str(q->request.namespace),
					      .level = q->level,
					      .flags = q->limit_ms ? SQL_LIMITED : 0,
					      .limit_ms = q->limit_ms,
					      .min_index = q->min_index});
}

void http_outcome(struct exchange *x)
{
	const char *namespace =
		MHD_lookup_connection_value(x->connection, MHD_GET_ARGUMENT_KIND, "namespace_id");

	if (!exchange_header(x, "Idempotency-Key")) {
		x->allow = "POST";
		exchange_fail(x, 405, "METHOD_NOT_ALLOWED",
			      "send statements with POST; GET returns the outcome of the request "
			      "named by the Idempotency-Key header");
		return;
	}
	buf_clear(&x->body);
	buf_printf(&x->body, "{\"sql\":\"%s\",\"namespace_id\":", OUTCOME_LOOKUP);
	json_put_text(&x->body, slice_str(namespace ? namespace : "main"));
	buf_printf(&x->body, "}");
	http_sql(x);
	if (!x->sql)
		return;
	x->sql->asks = true;
	x->sql->shard = x->sql->shards_n = user_shards(x);
}
