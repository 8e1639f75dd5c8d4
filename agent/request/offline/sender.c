#include "agent/request/offline/sender.h"

#include "agent/members/identity.h"
#include "agent/request/base/service.h"
#include "agent/store/merge/merge.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/proto/legacy_done.h"
#include "common/proto/queued.h"

#define BATCH_BYTES (128u << 10)
#define HALVINGS_MAX 10 /* of the batch size; a batch always has at least one transaction */
#define HALVINGS_PER_LOCK 4
#define PAUSE_FACTOR 3
#define PAUSE_US_MAX 50000
#define RETRY_US 500000
#define SLOW_US 1000000

static void on_answer(void *ctx, const struct sql_answer *a)
{
	struct offline_sender *s = ctx;
	void (*wake)(void *ctx) = s->wake;
	void *wake_ctx = s->ctx;
	struct merge_result result;

	s->outcome.code = 0;
	if (a->status) {
		sql_answer_error(a, &s->outcome);
		if (a->status == ERR_LIMIT)
			err_wrap(&s->outcome,
				 "if segment_mb or request_mb was lowered, raise it again");
	} else if (!legacy_done_get_merge(a, &result)) {
		err_set(&s->outcome, ERR_PROTOCOL, "the leader's response is malformed");
	} else {
		s->position = result.position;
		s->position_index = a->index;
	}
	atomic_store(&s->answered, true); /* the sender may be freed from here on */
	wake(wake_ctx);
}

/* The position goes back if the namespace was restored from an older copy. */
static void move_to(struct offline_sender *s, struct slice queue, uint64_t position)
{
	struct queued t;

	if (position < s->merged)
		s->merged = s->merged_len = 0;
	struct rd r = rd_of(slice_from(queue, s->merged_len));
	while (s->merged < position && queued_next(&r, &t)) {
		s->merged = t.number;
		s->merged_len = queue.n - rd_left(&r);
	}
}

/* The pause before the next batch. There is none if the log has no other writes, or if the queue
 * has grown by half a batch since the last response, since it might then never drain. */
static uint64_t pause_us(const struct offline_sender *s, struct slice queue, uint64_t took_us)
{
	bool alone = s->position_index <= s->index + 1;

	if (alone || queue.n > s->answered_len + BATCH_BYTES / 2)
		return 0;
	return took_us * PAUSE_FACTOR < PAUSE_US_MAX ? took_us * PAUSE_FACTOR : PAUSE_US_MAX;
}

static void take_outcome(struct offline_sender *s, const struct queue_file *file,
			 struct slice queue)
{
	uint64_t now_us = clock_mono_us(), took_us = now_us - s->sent_us;

	s->sent_us = 0;
	if (s->outcome.code && s->outcome.code != s->failure.code)
		log_warn("offline", "cannot merge the writes queued for %s yet: %s", file->name,
			 s->outcome.text);
	s->failure = s->outcome;
	if (s->failure.code == ERR_LOCKED)
		s->halvings += HALVINGS_PER_LOCK;
	else if (!s->failure.code && s->halvings)
		s->halvings--;
	if (s->halvings > HALVINGS_MAX)
		s->halvings = HALVINGS_MAX;
	if (s->failure.code) {
		s->next_us = now_us + RETRY_US;
		return;
	}
	s->next_us = now_us + pause_us(s, queue, took_us);
	move_to(s, queue, s->position);
	s->index = s->position_index;
	s->answered_len = queue.n;
	s->progress_us = now_us;
}

/* At least one transaction. */
static struct slice next_batch(const struct offline_sender *s, struct slice queue)
{
	struct slice batch = slice_of(queue.p + s->merged_len, 0);
	struct rd r = rd_of(slice_of(batch.p, queue.n - s->merged_len));
	size_t bytes_max = BATCH_BYTES >> s->halvings;

	while (rd_bytes(&r).n && (batch.n == 0 || (size_t)(r.p - batch.p) <= bytes_max))
		batch.n = (size_t)(r.p - batch.p);
	return batch;
}

bool sender_is_foreign(const struct service *svc, const struct queue_file *file)
{
	return file->origin && file->origin != identity_get(svc->executors->identity).origin;
}

static int send_batch(struct offline_sender *s, struct service *svc, struct client *client,
		      const struct queue_file *file, struct slice batch, struct err *e)
{
	const struct value params[MERGE_PARAMS_MAX] = {
		value_int(MERGE_QUEUE),
		value_int(svc->conf->id),
		value_text(slice_str(svc->conf->name)),
		value_int((int64_t)file->queue),
		value_int(sender_is_foreign(svc, file) ? 0 : (int64_t)file->ns),
		value_int((int64_t)clock_wall_us()),
		value_blob(batch)};
	const struct client_statement statement = {slice_str(MERGE_STATEMENT), params,
						   MERGE_PARAMS_MAX};
	const struct client_request r = {.namespace = file->name,
					 .mode = SQL_WRITE,
					 .no_sequence = true,
					 .statements = &statement,
					 .statements_n = 1};
	int rc = s->caller ? 0 : caller_new(&s->caller, client, e);

	return rc ? rc : client_start(s->caller, &r, on_answer, s, e);
}

uint64_t sender_step(struct offline_sender *s, struct service *svc, struct client *client,
		     const struct queue_file *file, struct slice queue)
{
	if (atomic_exchange(&s->answered, false))
		take_outcome(s, file, queue);
	if (s->sent_us || !client || s->merged_len == queue.n)
		return UINT64_MAX;
	if (clock_mono_us() < s->next_us)
		return s->next_us;

	struct err e;
	s->sent_us = clock_mono_us();
	if (send_batch(s, svc, client, file, next_batch(s, queue), &e) == 0)
		return UINT64_MAX;
	s->outcome = e;
	take_outcome(s, file, queue);
	return s->next_us;
}

bool sender_is_finishing(const struct offline_sender *s, size_t queue_len)
{
	return !s->failure.code && queue_len - s->merged_len <= 2 * BATCH_BYTES &&
	       (!s->sent_us || clock_mono_us() < s->sent_us + SLOW_US);
}

void sender_done(struct offline_sender *s)
{
	caller_free(s->caller);
	s->caller = NULL;
}
