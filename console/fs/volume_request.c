#include "console/fs/volume_state.h"

#include "common/clock.h"
#include "common/latch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define RECENT_US 500000
#define REPLIES_NEAR 8 /* up to this many replies need no allocation */

static void list_add(struct volume_requests *l, struct volume_request *r)
{
	r->next = NULL;
	r->prev = l->last;
	if (l->last)
		l->last->next = r;
	else
		l->first = r;
	l->last = r;
}

static void list_drop(struct volume_requests *l, struct volume_request *r)
{
	if (r->prev)
		r->prev->next = r->next;
	else
		l->first = r->next;
	if (r->next)
		r->next->prev = r->prev;
	else
		l->last = r->prev;
}

static void request_free(struct volume_request *r)
{
	struct volume *v = r->volume;

	buf_done(&r->statement);
	free(r);
	volume_unref(v);
}

/* --- making one --- */

static int request_new(struct volume_request **ret_request, struct volume *v,
		       const struct volume_encoded *ops, struct err *e)
{
	struct volume_request *r = calloc(1, sizeof *r);
	struct value blob = value_blob(ops->ops);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a request on files");
	struct sql_writer w = {.b = &r->statement};
	r->volume = v;
	r->n = ops->n;
	r->writes = ops->writes;
	r->session = ops->session;
	atomic_fetch_add(&v->refs, 1);
	buf_init(&r->statement, FS_REQUEST_BYTES_MAX + 1024);
	sql_request_add(&w, slice_str(FS_STATEMENT), &blob, 1);
	if (ops->ops.n > FS_REQUEST_BYTES_MAX || !buf_ok(&r->statement)) {
		request_free(r);
		return err_set(e, ERR_LIMIT, "a file request is limited to %u bytes",
			       FS_REQUEST_BYTES_MAX);
	}
	*ret_request = r;
	return 0;
}

/* --- the answer --- */

/* The blob with the replies, which is the only value of the answer. */
static bool find_replies(const struct sql_answer *a, struct slice *ret_blob)
{
	struct sql_result result;

	if (!sql_first_rows(a, &result) || result.columns_n != 1 || result.rows_n != 1)
		return false;
	struct value v = value_get(&result.values);
	if (!rd_ok(&result.values) || v.type != VALUE_BLOB)
		return false;
	*ret_blob = v.s;
	return true;
}

static int read_replies(const struct volume_request *r, const struct sql_answer *a,
			struct fs_reply *replies, struct err *why)
{
	struct slice blob;
	size_t n = 0;

	if (a->status != 0)
		return err_set(why, a->status, "%.*s",
			       (int)(a->message.n < 400 ? a->message.n : 400),
			       a->message.n ? (const char *)a->message.p : "");
	if (!replies)
		return err_set(why, r->writes ? ERR_UNKNOWN_OUTCOME : ERR_NOMEM,
			       "no memory for the answer");
	if (!find_replies(a, &blob))
		return err_set(why, ERR_PROTOCOL, "malformed response to a file request");
	struct rd rd = rd_of(blob);
	while (n < r->n && fs_reply_next(&rd, &replies[n]))
		n++;
	if (n < r->n || !rd_end(&rd))
		return err_set(why, ERR_PROTOCOL, "malformed response to a file request");
	return 0;
}

/* The lock is held. */
static void learn(struct volume *v, const struct sql_answer *a)
{
	if (a->status != 0 && a->index == 0)
		return;
	if (a->group != v->group) {
		v->group = a->group;
		v->index = 0;
	}
	if (a->index > v->index)
		v->index = a->index;
}

static void call_done(struct volume_request *r, volume_done *done, const struct sql_answer *a)
{
	struct fs_reply near[REPLIES_NEAR], *replies = near;
	struct volume *v = r->volume;
	struct err why = {0};

	if (r->n > REPLIES_NEAR)
		replies = calloc(r->n, sizeof *replies);
	int status = read_replies(r, a, replies, &why);
	for (size_t i = 0; r->session && status == 0 && i < r->n; i++) {
		if (replies[i].error != ESTALE)
			continue;
		pthread_mutex_lock(&v->lock);
		v->doubted |= r->session == v->session;
		pthread_mutex_unlock(&v->lock);
		break;
	}
	done(r->ctx, status, status ? NULL : replies, status ? 0 : r->n, &why);
	if (replies != near)
		free(replies);
}

/* --- sending --- */

static void on_answer(void *ctx, const struct sql_answer *a);

/* The request is in `sent`, and has its caller. */
static int send_request(struct volume_request *r, struct err *e)
{
	struct volume *v = r->volume;
	struct sql_request body = {
		.statements_n = 1,
		.statements = buf_slice(&r->statement),
	};
	struct client_request q = {
		.namespace = v->name,
		.mode = r->writes ? SQL_WRITE : SQL_READ,
		.level = r->flags & VOLUME_NEWEST ? SQL_LINEARIZABLE : SQL_SESSION,
		.timeout_ms = v->timeout_ms,
		.passed_on = &body,
	};

	pthread_mutex_lock(&v->lock);
	body.min_index = v->index;
	/* Soon after a write, read at the leader (SQL_AUTO goes there): other nodes would have to
	 * wait for that write. Otherwise reads are spread over the nodes. */
	if (!r->writes && v->wrote_us && clock_mono_us() < v->wrote_us + RECENT_US)
		q.mode = SQL_AUTO;
	pthread_mutex_unlock(&v->lock);
	return client_start(r->caller, &q, on_answer, r, e);
}

/* The lock is held: a caller has become free. Returns the request that gets it, or NULL. */
static struct volume_request *next_request(struct volume *v, struct caller *k)
{
	struct volume_request *r = v->waiting.first;

	if (!r) {
		v->idle[v->idle_n++] = k;
		return NULL;
	}
	list_drop(&v->waiting, r);
	v->waiting_n--;
	v->waiting_bytes -= r->statement.len;
	r->caller = k;
	list_add(&v->sent, r);
	return r;
}

/* Removes the request from `sent`, and passes its caller to the next waiting request. Returns the
 * request's `done`; unless that is NULL, call it and then call_over(). */
static volume_done *finish(struct volume_request *r, const struct sql_answer *a,
			   struct volume_request **ret_next)
{
	struct volume *v = r->volume;
	struct caller *over = NULL;

	*ret_next = NULL;
	pthread_mutex_lock(&v->lock);
	volume_done *done = r->done;
	list_drop(&v->sent, r);
	learn(v, a);
	if (r->writes)
		v->wrote_us = clock_mono_us();
	v->calling += done != NULL;
	if (v->closing)
		over = r->caller;
	else
		*ret_next = next_request(v, r->caller);
	pthread_mutex_unlock(&v->lock);
	caller_free(over);
	return done;
}

static void call_over(struct volume *v)
{
	pthread_mutex_lock(&v->lock);
	if (--v->calling == 0 && v->closing)
		pthread_cond_broadcast(&v->changed);
	pthread_mutex_unlock(&v->lock);
}

static void on_answer(void *ctx, const struct sql_answer *a)
{
	struct volume_request *r = ctx, *next;
	struct sql_answer failed;
	struct err e;

	while (r) {
		volume_done *done = finish(r, a, &next);
		if (done) {
			call_done(r, done, a);
			call_over(r->volume);
		}
		request_free(r);
		r = NULL;
		if (next && send_request(next, &e)) {
			failed =
				(struct sql_answer){.status = e.code, .message = slice_str(e.text)};
			a = &failed;
			r = next;
		}
	}
}

/* The lock is held. ERR_BUSY: there is no caller, and no more may be made. */
static int take_caller(struct volume *v, struct caller **ret_caller, struct err *e)
{
	if (v->idle_n > 0) {
		*ret_caller = v->idle[--v->idle_n];
		return 0;
	}
	if (v->callers_n == VOLUME_CALLERS_MAX)
		return ERR_BUSY;
	int rc = caller_new(ret_caller, v->client, e);
	v->callers_n += rc == 0;
	return rc;
}

/* The lock is held. */
static int admit(struct volume *v, struct volume_request *r, struct err *e)
{
	if (v->closing)
		return err_set(e, ERR_CLOSED, "the file system is being closed");
	if (v->replaced)
		return err_set(e, ERR_NOT_FOUND, VOLUME_REPLACED, v->name);
	int rc = take_caller(v, &r->caller, e);
	if (rc == 0) {
		list_add(&v->sent, r);
		return 0;
	}
	if (rc != ERR_BUSY)
		return rc;
	if (v->waiting_n == VOLUME_WAITING_MAX ||
	    v->waiting_bytes + r->statement.len > VOLUME_WAITING_BYTES_MAX)
		return err_set(e, ERR_BUSY, "too many file requests are in progress");
	v->waiting_n++;
	v->waiting_bytes += r->statement.len;
	list_add(&v->waiting, r);
	return 0;
}

int volume_start_encoded(struct volume *v, const struct volume_encoded *ops, unsigned flags,
			 volume_done *done, void *ctx, struct err *e)
{
	struct volume_request *r = NULL;
	int rc = request_new(&r, v, ops, e);

	if (rc)
		return rc;
	r->flags = flags;
	r->done = done;
	r->ctx = ctx;
	pthread_mutex_lock(&v->lock);
	rc = admit(v, r, e);
	bool send = rc == 0 && r->caller;
	pthread_mutex_unlock(&v->lock);
	if (rc) {
		request_free(r);
		return rc;
	}
	if (!send)
		return 0;
	rc = send_request(r, e);
	if (rc == 0)
		return 0;
	/* The request could not be started: return the error and do not call `done`. If volume_stop
	 * has already taken `done`, it reports the failure instead. */
	pthread_mutex_lock(&v->lock);
	bool ours = r->done != NULL;
	r->done = NULL;
	r->unsent = true;
	hub_timer_set(&v->timers, &v->unsent, 0);
	pthread_mutex_unlock(&v->lock);
	return ours ? rc : 0;
}

void volume_drop_unsent(void *ctx)
{
	const struct sql_answer nothing = {.status = ERR_CLOSED};
	struct volume *v = ctx;

	for (;;) {
		pthread_mutex_lock(&v->lock);
		struct volume_request *r = v->sent.first;
		while (r && !r->unsent)
			r = r->next;
		pthread_mutex_unlock(&v->lock);
		if (!r)
			return;
		on_answer(r, &nothing);
	}
}

int volume_start(struct volume *v, const struct fs_op *ops, size_t n, unsigned flags,
		 volume_done *done, void *ctx, struct err *e)
{
	struct volume_encoded all = {.n = n};
	struct buf b;

	buf_init(&b, FS_REQUEST_BYTES_MAX);
	for (size_t i = 0; i < n; i++) {
		fs_op_put(&b, &ops[i]);
		all.writes |= fs_writes(ops[i].verb);
		if (ops[i].session)
			all.session = ops[i].session;
	}
	all.ops = buf_slice(&b);
	int rc = buf_ok(&b) ? volume_start_encoded(v, &all, flags, done, ctx, e)
			    : err_set(e, ERR_LIMIT, "a file request is limited to %u bytes",
				      FS_REQUEST_BYTES_MAX);
	buf_done(&b);
	return rc;
}

void volume_stop(struct volume *v)
{
	struct err why = {0};

	pthread_mutex_lock(&v->lock);
	v->closing = true;
	pthread_cond_broadcast(&v->changed);
	for (;;) {
		struct volume_request *r = v->waiting.first;
		bool waits = r != NULL;
		if (waits)
			list_drop(&v->waiting, r);
		else
			for (r = v->sent.first; r && !r->done; r = r->next)
				;
		if (!r)
			break;
		volume_done *done = r->done;
		void *ctx = r->ctx;
		bool unknown = r->writes && !waits;
		r->done = NULL;
		pthread_mutex_unlock(&v->lock);
		err_set(&why, unknown ? ERR_UNKNOWN_OUTCOME : ERR_CLOSED,
			"the file system was closed before the response arrived");
		done(ctx, why.code, NULL, 0, &why);
		if (waits)
			request_free(r);
		pthread_mutex_lock(&v->lock);
	}
	while (v->calling > 0)
		pthread_cond_wait(&v->changed, &v->lock);
	while (v->idle_n > 0)
		caller_free(v->idle[--v->idle_n]);
	pthread_mutex_unlock(&v->lock);
}

/* --- the blocking form --- */

struct volume_waiter {
	struct latch latch;
	int status;
	struct buf *body;
	struct fs_reply *replies;
	struct err *e;
};

/* Keeps the replies, with what they point to. */
static int keep(struct volume_waiter *w, const struct fs_reply *replies, size_t n)
{
	size_t bytes = 0;

	for (size_t i = 0; i < n; i++)
		bytes += replies[i].data.n;
	buf_clear(w->body);
	if (bytes && !buf_reserve(w->body, bytes))
		return err_set(w->e, ERR_LIMIT, "a response of %zu bytes is too large", bytes);
	for (size_t i = 0; i < n; i++) {
		w->replies[i] = replies[i];
		if (replies[i].data.n == 0)
			continue;
		w->replies[i].data.p = w->body->data + w->body->len;
		buf_append(w->body, replies[i].data.p, replies[i].data.n);
	}
	return 0;
}

static void wait_over(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	struct volume_waiter *w = ctx;

	w->status = status;
	if (status == 0)
		w->status = keep(w, replies, n);
	else if (w->e)
		*w->e = *why;
	latch_done(&w->latch);
}

int volume_ask(struct volume *v, const struct fs_op *ops, size_t n, unsigned flags,
	       struct buf *body, struct fs_reply *ret_replies, struct err *e)
{
	struct volume_waiter w = {.latch = LATCH(1), .body = body, .replies = ret_replies, .e = e};
	int rc = volume_start(v, ops, n, flags, wait_over, &w, e);

	if (rc)
		return rc;
	latch_wait(&w.latch);
	return w.status;
}
