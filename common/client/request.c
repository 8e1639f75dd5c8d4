#include "common/client/impl.h"

#include "common/clock.h"
#include "common/proto/legacy.h"
#include "common/proto/resend.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BODY_KEEP_BYTES (64u << 10)
#define FULL_US 2000000u
#define HOPS_MAX 3	/* redirects followed without a pause */
#define LAST_TRY_MS 100 /* least time left to retry a write; at most 1/4 of its timeout */
#define TRY_MIN_MS 1000
#define TRY_MAX_MS 5000

static uint64_t *seen_index(struct caller *k, uint64_t group)
{
	for (size_t i = 0; i < k->seen_n; i++) {
		if (k->seen[i].group == group)
			return &k->seen[i].index;
	}
	return NULL;
}

static bool has_no_rows(const struct sql_answer *a)
{
	struct sql_result r;

	return sql_first_result(a, &r) && r.kind == SQL_DONE;
}

/* Records the index that this answer has seen, for the next session read. */
static void learn(struct caller *k, const struct sql_answer *a)
{
	/* Group 0 answers statements such as CREATE NAMESPACE, whatever their namespace. Its index
	 * means nothing to the namespace's own group. */
	if (a->group != 0) {
		atomic_store(&k->space->group, a->group);
		atomic_store(&k->space->group_known, true);
	} else {
		k->changed_meta = has_no_rows(a);
	}
	uint64_t *index = seen_index(k, a->group);
	if (!index) {
		struct seen_index *more = NULL;
		if (k->seen_n < SEEN_MAX)
			more = realloc(k->seen, (k->seen_n + 1) * sizeof *more);
		if (!more)
			return;
		k->seen = more;
		k->seen[k->seen_n] = (struct seen_index){a->group, 0};
		index = &k->seen[k->seen_n++].index;
	}
	if (a->index > *index)
		*index = a->index;
}

/* Passes the outcome to the user. The caller is then free for its next request, or to be freed. */
static void finish(struct caller *k, const struct sql_answer *a)
{
	struct client *c = k->client;
	client_done *done = k->done;
	void *ctx = k->ctx;

	if (a->status != 0)
		atomic_fetch_add_explicit(&c->failed, 1, memory_order_relaxed);
	if (a->status == ERR_UNKNOWN_OUTCOME)
		atomic_fetch_add_explicit(&c->unknown, 1, memory_order_relaxed);
	if (k->body.cap > BODY_KEEP_BYTES)
		buf_done(&k->body);
	if (k->step != SQL_STEP_NONE && !k->as_other)
		k->in_transaction = k->step != SQL_STEP_COMMIT && k->step != SQL_STEP_ROLLBACK &&
				    a->status != ERR_CONFLICT;
	atomic_store(&k->busy, false);
	done(ctx, a);
	client_leave(c);
}

static void ignore_answer(void *ctx, int status, struct slice body)
{
	(void)ctx, (void)status, (void)body;
}

/* The leader may still have the transaction, if its step was lost on the way to another node. So
 * every node that is up gets one ROLLBACK. If that is lost too, the transaction expires. */
static void abandon_transaction(struct caller *k)
{
	struct client *c = k->client;
	struct sql_request step;
	struct sql_writer w;
	struct buf b;
	struct err ignored;

	if (atomic_load(&c->freeing) || !sql_request_decode(buf_slice(&k->body), &step) ||
	    step.flags & SQL_SNAPSHOT)
		return;
	struct sql_request head = {.namespace = step.namespace,
				   .mode = step.mode,
				   .flags = step.flags & SQL_REDIRECTED,
				   .timeout_ms = c->timeout_ms,
				   .client = step.client,
				   .step = SQL_STEP_ROLLBACK,
				   .transaction = step.transaction};
	buf_init(&b, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, &b, &head, 0);
	struct slice body = buf_slice(&b);
	for (unsigned i = 0; buf_ok(&b) && i < atomic_load(&c->nodes_n); i++) {
		struct rpc_conn *conn = atomic_load(&c->nodes[i].conns[0]);
		if (rpc_conn_is_up(conn))
			rpc_start(conn, RPC_SQL, &body, 1, c->timeout_ms, ignore_answer, NULL,
				  &ignored);
	}
	buf_done(&b);
}

/* Ends the request without a final answer from the cluster. */
static void finish_failed(struct caller *k, int status, const char *text)
{
	struct sql_answer a = {.status = status, .offset = -1};
	char message[ERR_TEXT_MAX + 100];

	k->unanswered = true;
	if (k->step != SQL_STEP_NONE && k->step != SQL_STEP_COMMIT) {
		abandon_transaction(k);
		a.status = ERR_CONFLICT;
		snprintf(message, sizeof message,
			 "the transaction was aborted and had no effect: %s", text);
	} else if (k->maybe_done && status != ERR_UNKNOWN_OUTCOME) {
		a.status = ERR_UNKNOWN_OUTCOME;
		snprintf(message, sizeof message,
			 "the request was sent and may have been executed; then: %s", text);
	} else {
		snprintf(message, sizeof message, "%s", text);
	}
	a.message = slice_str(message);
	finish(k, &a);
}

static void finish_late(struct caller *k)
{
	char text[ERR_TEXT_MAX + 64];

	snprintf(text, sizeof text, "%s within %u ms: %s",
		 k->maybe_done ? "outcome not known" : "not completed", k->timeout_ms,
		 k->last_status ? k->last_text : "no response");
	finish_failed(k, k->last_status ? k->last_status : ERR_TIMEOUT, text);
}

static void note(struct caller *k, int status, struct slice text)
{
	k->last_status = status;
	snprintf(k->last_text, sizeof k->last_text, "%.*s", (int)(text.n < 400 ? text.n : 400),
		 text.n ? (const char *)text.p : "");
}

/* Tries again after a pause, or gives up at the deadline. Do not use the caller afterwards. */
static void later(struct caller *k)
{
	struct client *c = k->client;
	uint64_t now_us = clock_mono_us();
	uint64_t pause_us = (uint64_t)k->backoff_ms * 1000;

	pause_us = pause_us / 2 + randombytes_uniform((uint32_t)(pause_us / 2 + 1));
	/* Doubling could make a node's clients wait twice as long as an election takes. */
	uint32_t next_ms = k->backoff_ms + (k->as_other ? k->backoff_ms / 8 + 1 : k->backoff_ms);
	k->backoff_ms = next_ms < c->retry_max_ms ? next_ms : c->retry_max_ms;
	k->hops = 0;
	uint64_t due_us = now_us + pause_us < k->deadline_us ? now_us + pause_us : k->deadline_us;
	if (k->given_up || atomic_load(&c->freeing))
		due_us = now_us;
	hub_timer_set(&c->hub->timers, &k->retry, due_us);
}

/* A write that has only been refused was certainly not executed. Another try just before the
 * deadline would get no response in time, and make its outcome unknown. */
static bool is_too_late_to_try(const struct caller *k)
{
	uint64_t needs_ms = k->timeout_ms / 4 < LAST_TRY_MS ? k->timeout_ms / 4 : LAST_TRY_MS;

	return k->mode != SQL_READ && !k->maybe_done &&
	       clock_mono_us() + needs_ms * 1000 > k->deadline_us;
}

static bool is_late(const struct caller *k)
{
	return atomic_load(&k->expired) || clock_mono_us() >= k->deadline_us;
}

void request_retry(void *ctx)
{
	struct caller *k = ctx;

	if (atomic_load(&k->client->freeing))
		finish_failed(k, ERR_CLOSED, "the client is being closed");
	else if (k->given_up)
		finish_failed(k, k->last_status, k->last_text);
	else if (is_late(k))
		finish_late(k);
	else if (is_too_late_to_try(k))
		later(k);
	else
		request_try(k);
}

/* Whether the node may have received the request in spite of this failure. */
static bool was_sent(int status)
{
	return status == ERR_CLOSED || status == ERR_TIMEOUT || status == ERR_UNKNOWN_OUTCOME;
}

/* Whether and when to try again, depending on the failure. */
enum next { NEXT_NOW, NEXT_LATER, NEXT_GIVE_UP };

static enum next after_failure(struct caller *k, int status, struct slice text)
{
	struct client *c = k->client;

	note(k, status, text);
	if (status == ERR_CLOSED && k->as_other && k->step == SQL_STEP_FIRST && k->lost_at < 0) {
		/* A transaction begun on the lost node is never committed, so its first step may be
		 * sent to another leader. */
		k->lost_at = (int)k->target;
	} else if (was_sent(status)) {
		k->maybe_done = k->maybe_done || k->mode != SQL_READ;
		if (!k->resendable)
			return NEXT_GIVE_UP;
		atomic_fetch_add_explicit(&c->resends, 1, memory_order_relaxed);
		if (status == ERR_UNKNOWN_OUTCOME)
			return NEXT_LATER;
	} else if (status != ERR_UNREACHABLE && !legacy_is_stopping(status, text)) {
		return status == ERR_BUSY ? NEXT_LATER : NEXT_GIVE_UP;
	}
	route_forget(k);
	return !k->pinned && k->hops++ < atomic_load(&c->nodes_n) ? NEXT_NOW : NEXT_LATER;
}

static enum next after_redirect(struct caller *k, const struct sql_answer *a)
{
	struct client *c = k->client;
	int leader = route_hint(k, a);

	if (k->pinned && k->mode == SQL_READ)
		return NEXT_LATER;
	/* It turned out to be a write, or the node has lost its leader. */
	k->pinned = false;
	k->wants_leader = true;
	if (leader < 0 || leader == (int)k->target) {
		route_forget(k);
		return NEXT_LATER;
	}
	atomic_fetch_add_explicit(&c->redirects, 1, memory_order_relaxed);
	atomic_store(&k->space->leader, leader);
	/* It may have restarted a moment ago, while its connection is still backing off. */
	rpc_conn_nudge(route_conn(c, (unsigned)leader, k->slot));
	return k->hops++ < HOPS_MAX ? NEXT_NOW : NEXT_LATER;
}

/* Whether to stop retrying: true FULL_US after the first call. Until then, a leader with a full
 * disk may still transfer leadership to a node with space. */
static bool stays_full(struct caller *k)
{
	uint64_t now_us = clock_mono_us();

	if (k->full_us == 0)
		k->full_us = now_us;
	return now_us >= k->full_us + FULL_US;
}

/* Addresses a transaction's first step, and then the others, to a user shard. */
static bool enter_shard(struct caller *k, const char *shard)
{
	struct sql_request q;
	struct sql_writer w;
	struct buf body;

	if (k->step != SQL_STEP_FIRST || k->as_other || k->shard[0] ||
	    strlen(shard) >= sizeof k->shard || !sql_request_decode(buf_slice(&k->body), &q) ||
	    !client_space(k->client, slice_str(shard)))
		return false;
	q.namespace = slice_str(strcpy(k->shard, shard));
	q.min_index = 0;
	q.flags |= SQL_REDIRECTED;
	k->space = client_space(k->client, q.namespace);
	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, &body, &q, q.statements_n);
	buf_append(&body, q.statements.p, q.statements.n);
	buf_done(&k->body);
	k->body = body;
	return buf_ok(&body);
}

/* Handles an answer from the cluster; false: it is final. */
static bool after_answer(struct caller *k, const struct sql_answer *a, enum next *ret_next)
{
	switch (a->status) {
	case ERR_NOT_LEADER:
		note(k, a->status, a->message);
		*ret_next = after_redirect(k, a);
		return true;
	case ERR_BUSY:
		note(k, a->status, a->message);
		if (a->detail.reason == REASON_SCHEMA_CHANGE_RUNNING) {
			k->deadline_us = clock_mono_us() + (uint64_t)k->timeout_ms * 1000;
			k->backoff_ms = k->client->retry_min_ms;
		}
		*ret_next = NEXT_LATER;
		return true;
	case ERR_NO_QUORUM:
	case ERR_STALE:
	case ERR_DISK_FULL:
	case ERR_UNREACHABLE:
		/* The refusal has ended the transaction, so a repeat would only hide the cause. */
		if (a->status == ERR_DISK_FULL && k->step == SQL_STEP_COMMIT)
			return false;
		if ((a->status == ERR_DISK_FULL || a->status == ERR_STALE) && stays_full(k))
			return false;
		note(k, a->status, a->message);
		route_forget(k);
		*ret_next = NEXT_LATER;
		return true;
	case ERR_UNKNOWN_OUTCOME:
	case ERR_CLOSED:
		note(k, a->status, a->message);
		k->maybe_done = k->maybe_done || k->mode != SQL_READ;
		if (k->resendable) {
			atomic_fetch_add_explicit(&k->client->resends, 1, memory_order_relaxed);
			route_forget(k);
		}
		*ret_next = k->resendable ? NEXT_LATER : NEXT_GIVE_UP;
		return true;
	case ERR_SQL:
		*ret_next = NEXT_NOW;
		return a->detail.reason == REASON_USER_SHARD && enter_shard(k, a->detail.object);
	case ERR_PROTOCOL:
		*ret_next = NEXT_NOW;
		k->omits_age = k->starts = k->sent_age;
		return k->sent_age;
	case ERR_TIMEOUT:
		note(k, a->status, a->message);
		*ret_next = NEXT_GIVE_UP;
		return k->maybe_done;
	default:
		return false;
	}
}

static void go_on(struct caller *k, enum next next)
{
	if (next == NEXT_LATER)
		later(k);
	else if (next == NEXT_GIVE_UP)
		finish_failed(k, k->last_status, k->last_text);
	else if (is_late(k))
		finish_late(k);
	else
		request_try(k);
}

void request_done(void *ctx, int status, struct slice body)
{
	struct caller *k = ctx;
	struct sql_answer a;
	enum next next;

	if (atomic_load(&k->client->freeing) && status != 0) {
		k->maybe_done = k->maybe_done || (was_sent(status) && k->mode != SQL_READ);
		finish_failed(k, ERR_CLOSED, "the client is being closed");
		return;
	}
	if (status != 0) {
		go_on(k, after_failure(k, status, body));
		return;
	}
	if (!sql_answer_decode(body, &a)) {
		k->maybe_done = k->maybe_done || k->mode != SQL_READ;
		finish_failed(k, ERR_PROTOCOL, "the node's response is malformed");
		return;
	}
	if (a.status == 0 || a.index > 0)
		learn(k, &a);
	if (a.status == 0 && k->mode == SQL_WRITE)
		atomic_store(&k->space->leader, (int)k->target);
	if (after_answer(k, &a, &next)) {
		go_on(k, next);
	} else if (a.status != 0 && k->maybe_done &&
		   !(k->step == SQL_STEP_COMMIT && a.status == ERR_CONFLICT)) {
		/* This try has failed, but an earlier one without an answer may still succeed. */
		note(k, a.status, a.message);
		if (a.status == ERR_OUTDATED)
			k->outdated = (struct seen_index){a.group, a.index};
		finish_failed(k, a.status, k->last_text);
	} else {
		finish(k, &a);
	}
}

static uint32_t left_ms(const struct caller *k)
{
	uint64_t now_us = clock_mono_us();

	return k->deadline_us > now_us ? (uint32_t)((k->deadline_us - now_us + 999) / 1000) : 1;
}

/* Time limit for one try, unless the node reports that it is working on it. If the request can
 * safely be sent to another node, the limit is short, so that a node that hangs does not use up the
 * deadline. */
static uint32_t try_ms(const struct caller *k)
{
	uint32_t left = left_ms(k), part_ms = k->timeout_ms / 4;

	if (!k->resendable)
		return left;
	part_ms = part_ms < TRY_MIN_MS ? TRY_MIN_MS : part_ms > TRY_MAX_MS ? TRY_MAX_MS : part_ms;
	return left < part_ms ? left : part_ms;
}

bool caller_give_up(struct caller *k)
{
	struct client *c = k->client;
	bool notified = false;

	for (unsigned i = 0; c && atomic_load(&k->busy) && i < atomic_load(&c->nodes_n); i++) {
		struct rpc_conn *conn = atomic_load(&c->nodes[i].conns[k->slot]);
		if (conn)
			notified |= rpc_give_up(conn, request_done, k);
	}
	return notified;
}

static int send_to(struct caller *k, struct rpc_conn *conn, struct err *e)
{
	uint8_t prefix[RESEND_PREFIX_BYTES];
	struct slice parts[3], body = buf_slice(&k->body);
	size_t n = 0;
	struct sql_request q;
	struct sql_writer w;
	struct buf head;

	k->sent_age = (k->maybe_done || k->earlier_us) && !k->omits_age;
	k->omits_age = false;
	if (k->sent_age) {
		resend_put((clock_mono_us() - k->started_us + k->earlier_us) / 1000 + 1, prefix);
		parts[n++] = slice_of(prefix, sizeof prefix);
	}
	buf_init(&head, SQL_REQUEST_BYTES_MAX);
	/* The search for a leader also reaches other replicas, which must not queue the write. */
	if (k->queuing_node && k->queuing_node != caller_last_node(k) &&
	    sql_request_decode(body, &q)) {
		q.flags &= ~SQL_OFFLINE;
		sql_request_begin(&w, &head, &q, q.statements_n);
		parts[n++] = buf_slice(&head);
		body = q.statements;
	}
	parts[n++] = body;
	int rc = buf_ok(&head) ? rpc_start_long(conn, RPC_SQL, parts, n, try_ms(k), left_ms(k),
						request_done, k, e)
			       : err_set(e, ERR_NOMEM, "no memory for the request");
	buf_done(&head);
	return rc;
}

/* Fails a try on the node `lost_at`, which may still be executing the first copy of the step. If
 * that node is up again, ERR_CLOSED ends the request. */
static int refuse_lost_node(struct rpc_conn *conn, struct err *e)
{
	return err_set(e, rpc_conn_is_up(conn) ? ERR_CLOSED : ERR_UNREACHABLE,
		       "the connection to its leader was lost");
}

/* Sends the request to the next node. Failures that occur at once are handled here, without a pause
 * while there are other nodes; they never end the request on this thread. */
void request_try(struct caller *k)
{
	struct client *c = k->client;
	enum next next;

	do {
		struct err e = {0};
		k->target = k->starts ? k->target : route_pick(k);
		k->starts = false;
		struct rpc_conn *conn = route_conn(c, k->target, k->slot);
		int rc = (int)k->target == k->lost_at ? refuse_lost_node(conn, &e)
						      : send_to(k, conn, &e);
		if (rc == 0)
			return; /* another thread may own k by now */
		if (rc == ERR_UNREACHABLE)
			rpc_conn_nudge(conn);
		next = after_failure(k, rc, slice_str(e.text));
	} while (next == NEXT_NOW);
	k->given_up = next == NEXT_GIVE_UP;
	later(k);
}

static struct slice first_statement(const struct client_request *r)
{
	if (r->passed_on)
		return sql_first_statement(r->passed_on).text;
	return r->statements_n ? r->statements[0].text : slice_str("");
}

static int encode(struct caller *k, const struct client_request *r, struct slice name,
		  struct err *e)
{
	struct sql_request head = {
		.namespace = name,
		.mode = r->mode,
		.level = r->level,
		.flags = r->flags,
		.limit_ms = r->limit_ms,
		.timeout_ms = k->timeout_ms,
		.max_rows = r->max_rows,
		.step = r->step,
		.reads_detail = !legacy_rejects_flags(first_statement(r)),
	};
	struct sql_writer w;

	if (r->step != SQL_STEP_NONE) {
		head.client = k->id;
		head.transaction = k->transaction += r->step == SQL_STEP_FIRST;
		head.flags |= k->shard[0] ? SQL_REDIRECTED : 0;
	}
	if (r->step == SQL_STEP_NONE ? r->mode != SQL_READ && !r->no_sequence
				     : r->step == SQL_STEP_COMMIT) {
		head.client = k->id;
		head.sequence = ++k->sequence;
	}
	if (r->level == SQL_SESSION && atomic_load(&k->space->group_known)) {
		uint64_t *index = seen_index(k, atomic_load(&k->space->group));
		head.min_index = index ? *index : 0;
	}
	/* The namespace may have been recreated in another group, whose followers would wait in
	 * vain for the old group's min_index. */
	if (k->changed_meta && head.min_index && !(head.flags & SQL_OFFLINE))
		head.level = SQL_LINEARIZABLE;
	k->changed_meta = false;
	buf_clear(&k->body);
	if (r->passed_on) {
		const struct sql_request *q = r->passed_on;
		head.kind = q->kind;
		head.flags = q->flags;
		head.schema = q->schema;
		head.schema_ns = q->schema_ns;
		head.limit_ms = q->limit_ms;
		head.wait_ms = q->wait_ms;
		head.denied = q->denied;
		head.user = q->user;
		head.lacks = q->lacks;
		head.table_grants = q->table_grants;
		head.attached = q->attached;
		head.max_rows = q->max_rows;
		head.min_index = q->min_index;
		head.context = q->context;
		head.transaction = q->transaction;
		sql_request_copy_replay(&head, q);
		if (q->client) {
			head.client = q->client;
			head.sequence = q->sequence;
		}
		sql_request_begin(&w, &k->body, &head, q->statements_n);
		buf_append(&k->body, q->statements.p, q->statements.n);
	} else {
		sql_request_begin(&w, &k->body, &head, (uint32_t)r->statements_n);
	}
	for (size_t i = 0; i < r->statements_n; i++) {
		const struct client_statement *s = &r->statements[i];
		sql_request_add(&w, s->text, s->params, s->params_n);
	}
	if (!buf_ok(&k->body))
		return err_set(e, ERR_LIMIT, "a request is limited to %u bytes",
			       SQL_REQUEST_BYTES_MAX);
	return 0;
}

static int prepare(struct caller *k, const struct client_request *r, struct err *e)
{
	struct client *c = k->client;
	struct slice name = slice_str(r->namespace ? r->namespace : "main");
	int node = r->node ? client_node_by_id(c, r->node) : -1;

	if (name.n == 0 || name.n >= SQL_NAMESPACE_MAX)
		return err_set(e, ERR_INVALID, "a namespace name must have 1 to %d bytes",
			       SQL_NAMESPACE_MAX - 1);
	bool ends = r->step == SQL_STEP_COMMIT || r->step == SQL_STEP_ROLLBACK;
	if (r->step > SQL_STEP_FIRST && !k->in_transaction && !r->passed_on)
		return err_set(e, ERR_CONFLICT, "no transaction is open: begin it again");
	if (r->passed_on)
		;
	else if (ends ? r->statements_n != 0 : r->step != SQL_STEP_FIRST && r->statements_n == 0)
		return err_set(e, ERR_INVALID,
			       ends ? "the end of a transaction cannot have statements"
				    : "a request needs at least one statement");
	if (r->statements_n > UINT32_MAX)
		return err_set(e, ERR_INVALID, "a request needs at least one statement");
	for (size_t i = 0; i < r->statements_n; i++) {
		if (r->statements[i].params_n > SQL_PARAMS_MAX)
			return err_set(e, ERR_LIMIT, "a statement is limited to %d parameters",
				       SQL_PARAMS_MAX);
	}
	if (r->node && node < 0)
		return err_set(e, ERR_NOT_FOUND, "unknown node %u", r->node);
	if (r->step == SQL_STEP_FIRST)
		k->shard[0] = 0;
	if (r->step != SQL_STEP_NONE && k->shard[0])
		name = slice_str(k->shard);
	k->space = client_space(c, name);
	if (!k->space)
		return err_set(e, ERR_LIMIT, "too many namespaces, or no memory");
	k->mode = r->mode;
	k->step = r->step;
	k->as_other = r->passed_on;
	k->queuing_node = r->flags & SQL_OFFLINE ? r->node : 0;
	k->pinned = r->node &&
		    (r->flags & SQL_OFFLINE || (r->mode != SQL_WRITE && r->step == SQL_STEP_NONE));
	if (!k->pinned)
		node = client_node_by_id(c, r->first_node);
	k->starts = node >= 0;
	k->target = k->starts ? (unsigned)node : 0;
	k->wants_leader = !k->pinned && (r->step != SQL_STEP_NONE || r->mode != SQL_READ ||
					 r->level == SQL_LINEARIZABLE);
	k->resendable = r->step == SQL_STEP_NONE ? r->mode == SQL_READ || !r->no_sequence
						 : r->step == SQL_STEP_COMMIT;
	k->maybe_done = r->maybe_done && r->mode != SQL_READ;
	k->given_up = k->unanswered = k->omits_age = false;
	k->outdated.index = 0;
	k->lost_at = -1;
	atomic_store(&k->expired, false);
	k->turn = k->hops = 0;
	k->timeout_ms = r->timeout_ms ? r->timeout_ms : c->timeout_ms;
	k->backoff_ms = c->retry_min_ms;
	k->started_us = clock_mono_us();
	k->deadline_us = k->started_us + (uint64_t)k->timeout_ms * 1000;
	k->last_status = 0;
	k->full_us = 0;
	return encode(k, r, name, e);
}

bool caller_in_transaction(const struct caller *k)
{
	return k->in_transaction;
}

uint32_t caller_last_node(const struct caller *k)
{
	return k->client ? atomic_load(&k->client->nodes[k->target].id) : 0;
}

int client_start(struct caller *k, const struct client_request *r, client_done *done, void *ctx,
		 struct err *e)
{
	if (atomic_exchange(&k->busy, true))
		return err_set(e, ERR_BUSY, "this caller has a request in progress");
	k->earlier_us = k->next_age_us;
	k->next_age_us = 0;
	struct client *c = k->client;
	if (!c || !client_enter(c)) {
		atomic_store(&k->busy, false);
		return err_set(e, ERR_CLOSED, "the client is closed");
	}
	int rc = prepare(k, r, e);
	if (rc) {
		atomic_store(&k->busy, false);
		client_leave(c);
		return rc;
	}
	k->done = done;
	k->ctx = ctx;
	atomic_fetch_add_explicit(&c->requests, 1, memory_order_relaxed);
	request_try(k);
	return 0;
}
