/* Writes that wait for open transactions, and the time limits of transactions. */
#include "agent/shard/shard_state.h"

#include "common/clock.h"
#include "agent/store/transaction/transact.h"

void shard_wait_unlocked(struct shard *s, struct job *job)
{
	uint64_t now_ms = clock_mono_ms();

	job_takes_long(job);
	job_works(job, true);
	if (job->locked_until_ms == 0) {
		/* Answer before the client gives up. */
		uint64_t left_ms = job->deadline_ms > now_ms ? job->deadline_ms - now_ms : 0;
		uint32_t wait_ms =
			job->sql.flags & SQL_WAITS ? job->sql.wait_ms : s->all->conf->lock_wait_ms;
		job->locked_until_ms =
			now_ms + (wait_ms < left_ms * 3 / 4 ? wait_ms : left_ms * 3 / 4);
	}
	if (now_ms < job->locked_until_ms)
		job_list_add(&s->locked, job);
	else
		job_reply_sql(job, 0);
}

/* Keeps the order, so that the first to arrive is tried first. */
static uint64_t answer_late(struct shard *s, uint64_t now_ms)
{
	struct job_list still;
	uint64_t next_ms = UINT64_MAX;

	job_list_init(&still);
	for (struct job *job; (job = job_list_take(&s->locked));) {
		if (now_ms >= job->locked_until_ms) {
			job_reply_sql(job, 0);
			continue;
		}
		if (job->locked_until_ms < next_ms)
			next_ms = job->locked_until_ms;
		job_list_add(&still, job);
	}
	s->locked = still;
	if (!s->locked.first)
		job_list_init(&s->locked);
	return next_ms;
}

uint64_t shard_look_at_locks(struct shard *s)
{
	uint64_t now_ms = clock_mono_ms();
	uint64_t next_ms = store_transactions_expire(s->store, now_ms);
	uint64_t ended = store_transactions_ended(s->store);

	if (s->locked.first) {
		uint64_t late_ms = answer_late(s, now_ms);
		if (late_ms < next_ms)
			next_ms = late_ms;
	}
	if (s->locked.first && ended != s->ended) {
		shard_queue_first(s, &s->locked);
	}
	s->ended = ended;
	return next_ms == UINT64_MAX ? UINT64_MAX : next_ms * 1000;
}
