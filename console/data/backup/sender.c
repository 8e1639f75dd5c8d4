#include "console/data/backup/sender.h"

#include "common/array.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_BYTES (512u << 10)
#define REQUEST_STATEMENTS 4000
#define STATEMENT_BYTES 8 /* size of a statement without its values, if its text was sent */

struct sender_slot {
	struct sender *sender;
	struct caller *caller;
	bool busy;
};

struct sender {
	struct sender_options o;
	struct sender_slot slots[SENDER_WINDOW_MAX];
	unsigned slots_n;
	/* The request that is being built: */
	struct client_statement *statements;
	size_t statements_n, statements_max;
	struct value *values; /* of all statements; texts and blobs are byte offsets until sent */
	size_t values_n, values_max;
	struct buf bytes;
	size_t size_bytes;
	bool held;
	struct sender_frame frame;
	/* Guarded by lock: */
	pthread_mutex_t lock;
	pthread_cond_t answered;
	unsigned busy_n;
	struct err err; /* the first failure */
};

int sender_new(struct sender **ret_sender, const struct sender_options *o, struct err *e)
{
	struct sender *s = calloc(1, sizeof *s);
	int rc = 0;

	assert(o->window >= 1 && o->window <= SENDER_WINDOW_MAX);
	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to send statements");
	s->o = *o;
	buf_init(&s->bytes, SQL_REQUEST_BYTES_MAX);
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->answered, NULL);
	for (; s->slots_n < SENDER_WINDOW_MAX && !rc; s->slots_n += !rc) {
		s->slots[s->slots_n].sender = s;
		rc = caller_new(&s->slots[s->slots_n].caller, o->client, e);
	}
	if (rc)
		sender_free(s);
	else
		*ret_sender = s;
	return rc;
}

static void wait_for_room(struct sender *s, unsigned most)
{
	pthread_mutex_lock(&s->lock);
	while (s->busy_n > most)
		pthread_cond_wait(&s->answered, &s->lock);
	pthread_mutex_unlock(&s->lock);
}

void sender_free(struct sender *s)
{
	if (!s)
		return;
	wait_for_room(s, 0);
	for (unsigned i = 0; i < s->slots_n; i++)
		caller_free(s->slots[i].caller);
	pthread_cond_destroy(&s->answered);
	pthread_mutex_destroy(&s->lock);
	buf_done(&s->bytes);
	free(s->statements);
	free(s->values);
	free(s);
}

static int failed(struct sender *s, struct err *e)
{
	pthread_mutex_lock(&s->lock);
	if (s->err.code && e)
		*e = s->err;
	int rc = s->err.code;
	pthread_mutex_unlock(&s->lock);
	if (!rc && s->o.interrupted && s->o.interrupted())
		rc = err_set(e, ERR_CLOSED, "interrupted");
	return rc;
}

static void done(void *ctx, const struct sql_answer *answer)
{
	struct sender_slot *slot = ctx;
	struct sender *s = slot->sender;

	pthread_mutex_lock(&s->lock);
	if (!s->err.code)
		sql_answer_error(answer, &s->err);
	slot->busy = false;
	s->busy_n--;
	/* Signal while holding the lock: afterwards sender_free may destroy the condition
	 * variable. */
	pthread_cond_signal(&s->answered);
	pthread_mutex_unlock(&s->lock);
}

static struct sender_slot *free_slot(struct sender *s)
{
	struct sender_slot *slot = NULL;

	wait_for_room(s, s->o.window - 1);
	pthread_mutex_lock(&s->lock);
	for (unsigned i = 0; i < s->slots_n && !slot; i++) {
		if (!s->slots[i].busy)
			slot = &s->slots[i];
	}
	assert(slot);
	slot->busy = true;
	s->busy_n++;
	pthread_mutex_unlock(&s->lock);
	return slot;
}

/* Turns offsets into pointers, now that the buffer does not grow any more. */
static void point(struct sender *s)
{
	size_t at = 0, from = 0;

	for (size_t i = 0; i < s->values_n; i++) {
		struct value *v = &s->values[i];
		if (v->type < VALUE_TEXT)
			continue;
		v->s.p = v->s.n ? s->bytes.data + from : (const uint8_t *)"";
		from += v->s.n;
	}
	for (size_t i = 0; i < s->statements_n; i++) {
		s->statements[i].params = s->values + at;
		at += s->statements[i].params_n;
	}
}

static int append(struct sender *s, struct slice text, const struct value *params,
		  uint32_t params_n, struct err *e);

static int append_all(struct sender *s, const char *const *texts, size_t n, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < n && !rc; i++)
		rc = append(s, slice_str(texts[i]), NULL, 0, e);
	return rc;
}

static int send(struct sender *s, struct err *e)
{
	struct client_request r = {
		.namespace = s->o.namespace,
		.mode = SQL_WRITE,
		.flags = SQL_BRIEF | s->o.flags,
		.timeout_ms = s->o.timeout_ms,
	};
	int rc = failed(s, e);

	if (!rc && s->statements_n > 0)
		rc = append_all(s, s->frame.after, s->frame.after_n, e);
	if (rc || s->statements_n == 0)
		return rc;
	r.statements = s->statements;
	r.statements_n = s->statements_n;
	point(s);
	struct sender_slot *slot = free_slot(s);
	rc = client_start(slot->caller, &r, done, slot, e);
	if (rc) {
		pthread_mutex_lock(&s->lock);
		slot->busy = false;
		s->busy_n--;
		if (!s->err.code && e)
			s->err = *e;
		pthread_mutex_unlock(&s->lock);
	}
	s->statements_n = s->values_n = s->size_bytes = 0;
	buf_clear(&s->bytes);
	return rc;
}

static int append(struct sender *s, struct slice text, const struct value *params,
		  uint32_t params_n, struct err *e)
{
	if (!ARRAY_RESERVE(s->statements, s->statements_max, s->statements_n + 1) ||
	    !ARRAY_RESERVE(s->values, s->values_max, s->values_n + params_n + 1))
		return err_set(e, ERR_NOMEM, "no memory to send statements");
	for (uint32_t i = 0; i < params_n; i++) {
		s->values[s->values_n + i] = params[i];
		if (params[i].type >= VALUE_TEXT)
			buf_append(&s->bytes, params[i].s.p, params[i].s.n);
	}
	if (!buf_ok(&s->bytes))
		return err_set(e, ERR_LIMIT, "a row exceeds the request size limit (%u MiB)",
			       SQL_REQUEST_BYTES_MAX >> 20);
	s->statements[s->statements_n++] =
		(struct client_statement){.text = text, .params_n = params_n};
	s->values_n += params_n;
	return 0;
}

static size_t bytes_of(struct slice text, const struct value *params, uint32_t params_n)
{
	size_t n = STATEMENT_BYTES + (params_n ? 0 : text.n);

	for (uint32_t i = 0; i < params_n; i++)
		n += 10 + (params[i].type >= VALUE_TEXT ? params[i].s.n : 0);
	return n;
}

int sender_add(struct sender *s, struct slice text, const struct value *params, uint32_t params_n,
	       struct err *e)
{
	size_t size_bytes = bytes_of(text, params, params_n);
	bool full =
		s->size_bytes + size_bytes > REQUEST_BYTES || s->statements_n >= REQUEST_STATEMENTS;
	int rc = 0;

	if (full && !s->held)
		rc = send(s, e);
	if (!rc && s->statements_n == 0)
		rc = append_all(s, s->frame.before, s->frame.before_n, e);
	if (!rc)
		rc = append(s, text, params, params_n, e);
	s->size_bytes += size_bytes;
	return rc;
}

void sender_set_frame(struct sender *s, const struct sender_frame *frame)
{
	assert(s->statements_n == 0);
	s->frame = frame ? *frame : (struct sender_frame){0};
}

void sender_hold(struct sender *s)
{
	s->held = true;
}

int sender_release(struct sender *s, struct err *e)
{
	s->held = false;
	return send(s, e);
}

int sender_finish(struct sender *s, struct err *e)
{
	int rc = send(s, e);

	wait_for_room(s, 0);
	return rc ? rc : failed(s, e);
}

int sender_run(struct sender *s, const char *const *texts, size_t n, struct err *e)
{
	int rc = sender_finish(s, e);

	sender_hold(s);
	for (size_t i = 0; i < n && !rc; i++)
		rc = sender_add(s, slice_str(texts[i]), NULL, 0, e);
	s->held = false;
	return rc ? rc : sender_finish(s, e);
}
