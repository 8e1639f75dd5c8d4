#include "console/data/sql/request.h"

#include "common/cond.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#define LOOK_MS 50 /* interval between two calls of `interrupted` */

/* A request in flight, shared by the waiting thread and the callback. */
struct pending_request {
	pthread_mutex_t lock;
	pthread_cond_t done_cond;
	struct client *client;
	struct caller *caller;
	bool done;
	char namespace[SQL_NAMESPACE_MAX];
	bool left;	   /* nobody waits for it any more */
	struct buf answer; /* encoded again: the callback's copy does not last */
};

struct requester {
	struct client *client;
	struct pending_request *current;
	struct pending_request *left[REQUEST_LEFT_MAX];
	size_t left_n;
};

static void pending_free(struct pending_request *p)
{
	if (!p)
		return;
	caller_free(p->caller);
	buf_done(&p->answer);
	pthread_cond_destroy(&p->done_cond);
	pthread_mutex_destroy(&p->lock);
	free(p);
}

static int pending_new(struct pending_request **ret_pending, struct client *c, struct err *e)
{
	struct pending_request *p = calloc(1, sizeof *p);
	int rc;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a request");
	p->client = c;
	pthread_mutex_init(&p->lock, NULL);
	cond_init_monotonic(&p->done_cond);
	buf_init(&p->answer, SQL_ANSWER_BYTES_MAX + 4096);
	rc = caller_new(&p->caller, c, e);
	if (rc) {
		pending_free(p);
		return rc;
	}
	*ret_pending = p;
	return 0;
}

int requester_new(struct requester **ret_requester, struct client *c, struct err *e)
{
	struct requester *q = calloc(1, sizeof *q);
	int rc;

	if (!q)
		return err_set(e, ERR_NOMEM, "no memory for a session");
	q->client = c;
	rc = pending_new(&q->current, c, e);
	if (rc) {
		free(q);
		return rc;
	}
	*ret_requester = q;
	return 0;
}

static void on_answer(void *ctx, const struct sql_answer *answer);

static void on_fetched(void *ctx, int status, struct slice body)
{
	struct sql_answer a = {.status = status, .message = body};

	if (status == 0 && !sql_answer_decode(body, &a))
		a = (struct sql_answer){.status = ERR_PROTOCOL};
	on_answer(ctx, &a);
}

/* An abandoned transaction must not keep its rows locked. */
static bool roll_back(struct pending_request *p)
{
	struct client_request r = {.namespace = p->namespace, .step = SQL_STEP_ROLLBACK};
	struct err e;

	return client_start(p->caller, &r, on_answer, p, &e) == 0;
}

static void on_answer(void *ctx, const struct sql_answer *answer)
{
	struct pending_request *p = ctx;
	struct err e;

	pthread_mutex_lock(&p->lock);
	bool left = p->left;
	pthread_mutex_unlock(&p->lock);
	if (left && answer->stream.id &&
	    client_fetch(p->client, answer->stream, true, on_fetched, p, &e) == 0)
		return;
	if (left && caller_in_transaction(p->caller) && roll_back(p))
		return;
	pthread_mutex_lock(&p->lock);
	buf_clear(&p->answer);
	sql_answer_encode(&p->answer, answer);
	p->done = true;
	pthread_cond_signal(&p->done_cond);
	pthread_mutex_unlock(&p->lock);
}

/* Returns true when the answer has arrived. */
static bool wait_for_answer(struct pending_request *p, bool (*interrupted)(void), bool may_leave)
{
	bool done;

	pthread_mutex_lock(&p->lock);
	while (!p->done && !(may_leave && interrupted()))
		cond_wait_us(&p->done_cond, &p->lock, LOOK_MS * 1000);
	done = p->done;
	pthread_mutex_unlock(&p->lock);
	return done;
}

static bool never(void)
{
	return false;
}

void requester_free(struct requester *q)
{
	if (!q)
		return;
	for (size_t i = 0; i < q->left_n; i++) {
		wait_for_answer(q->left[i], never, false);
		pending_free(q->left[i]);
	}
	pending_free(q->current);
	free(q);
}

/* Frees the interrupted requests that have been answered meanwhile. */
static void reap(struct requester *q)
{
	size_t kept = 0;

	for (size_t i = 0; i < q->left_n; i++) {
		struct pending_request *p = q->left[i];

		pthread_mutex_lock(&p->lock);
		bool done = p->done;
		pthread_mutex_unlock(&p->lock);
		if (done)
			pending_free(p);
		else
			q->left[kept++] = p;
	}
	q->left_n = kept;
}

static int take_answer(struct pending_request *p, struct buf *ret_body,
		       struct sql_answer *ret_answer, struct err *e)
{
	buf_append(ret_body, p->answer.data, p->answer.len);
	if (!buf_ok(&p->answer) || !buf_ok(ret_body))
		return err_set(e, ERR_NOMEM, "no memory for the answer");
	if (!sql_answer_decode(buf_slice(ret_body), ret_answer))
		return err_set(e, ERR_PROTOCOL, "cannot decode the agent's response");
	if (ret_answer->status == 0)
		return 0;
	if (ret_answer->message.n == 0)
		return err_set(e, ret_answer->status, "%s", err_meaning(ret_answer->status));
	return sql_answer_error(ret_answer, e);
}

/* Waits for q->current, or leaves it behind. */
static int await(struct requester *q, bool (*interrupted)(void), struct buf *ret_body,
		 struct sql_answer *ret_answer, bool *ret_interrupted, struct err *e)
{
	struct pending_request *p = q->current, *fresh;
	int rc;

	if (wait_for_answer(p, interrupted, q->left_n < REQUEST_LEFT_MAX))
		return take_answer(p, ret_body, ret_answer, e);
	*ret_interrupted = true;
	rc = pending_new(&fresh, q->client, e);
	if (rc) { /* no other caller is available, so wait for this one */
		wait_for_answer(p, never, false);
		return take_answer(p, ret_body, ret_answer, e);
	}
	pthread_mutex_lock(&p->lock);
	p->left = true;
	pthread_mutex_unlock(&p->lock);
	q->left[q->left_n++] = p;
	q->current = fresh;
	return err_set(e, ERR_UNKNOWN_OUTCOME, "interrupted while waiting for the response");
}

int requester_run(struct requester *q, const struct client_request *r, bool (*interrupted)(void),
		  struct buf *ret_body, struct sql_answer *ret_answer, bool *ret_interrupted,
		  struct err *e)
{
	struct pending_request *p = q->current;

	reap(q);
	p->done = false;
	snprintf(p->namespace, sizeof p->namespace, "%s", r->namespace ? r->namespace : "main");
	int rc = client_start(p->caller, r, on_answer, p, e);
	return rc ? rc : await(q, interrupted, ret_body, ret_answer, ret_interrupted, e);
}

int requester_fetch(struct requester *q, struct sql_stream stream, bool cancel,
		    bool (*interrupted)(void), struct buf *ret_body, struct sql_answer *ret_answer,
		    bool *ret_interrupted, struct err *e)
{
	if (interrupted())
		cancel = *ret_interrupted = true;
	q->current->done = false;
	int rc = client_fetch(q->client, stream, cancel, on_fetched, q->current, e);
	return rc ? rc : await(q, interrupted, ret_body, ret_answer, ret_interrupted, e);
}
