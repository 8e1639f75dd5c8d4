/* What becomes of a batch that has been proposed: it is committed, refused, or lost with the
 * leadership. */
#include "agent/executor/executor_state.h"

#include "agent/base/fatal.h"
#include "agent/store/transaction/ranges.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/mark.h"

#include <assert.h>

void executor_on_proposed(struct executor *s, struct pending_batch *b, uint64_t index,
			  uint64_t term)
{
	bool is_void = s->proposing_void;

	assert(b == s->proposing);
	b->first = b->large ? b->first : index;
	if (b->large && executor_large_proposed(s, b, &index))
		return;
	if (b->closes && index != 0)
		s->large.close_us = 0;
	s->proposing = NULL;
	s->proposing_void = false;
	if (index != 0 && s->leader && term == s->term) {
		/* A batch that was rolled back meanwhile is applied again from the log. */
		INVARIANT(index > s->applied);
		b->index = index;
		b->term = term;
		if (!b->mark && !b->closes && !is_void)
			store_proposed(s->store, index, term);
		*s->inflight_last = b;
		s->inflight_last = &b->next;
		s->inflight_n++;
		return;
	}
	if (is_void)
		MARK(proposal_refused_when_taken_back);
	if (!is_void)
		executor_take_back(s);
	if (executor_idle(s))
		s->taken_back = false;
	if (b->mark || b->large)
		s->fence = false;
	bool full = index == 0 && s->leader && !wal_takes(s->all->wal);
	if (full)
		MARK(proposal_refused_without_room);
	for (struct job *job; (job = job_list_take(&b->writes));) {
		if (full)
			job_fail(job, ERR_DISK_FULL, DISK_FULL_TEXT, s->all->conf->name,
				 s->all->conf->data);
		else if (index == 0)
			job_fail_not_leader(job);
		else
			job_fail(job, ERR_UNKNOWN_OUTCOME, "leadership was lost during this write");
	}
	for (struct job *job; (job = job_list_take(&b->others));)
		job_fail_not_leader(job);
	executor_free_batch(b);
}

static void answer_mark(struct job *job, uint64_t index)
{
	struct buf b;

	buf_init(&b, 16);
	wire_varint(&b, index);
	job_reply(job, buf_slice(&b));
	buf_done(&b);
}

static void count_commits(struct executor *s, const struct pending_batch *b)
{
	uint64_t now_us = clock_mono_us();

	pthread_mutex_lock(&s->commits_lock);
	for (struct job *job = b->writes.first; job; job = (struct job *)job->mail.next)
		hist_add(&s->commits_us, now_us - job->arrived_us);
	pthread_mutex_unlock(&s->commits_lock);
}

void executor_answer_batch(struct executor *s, struct pending_batch *b)
{
	INVARIANT(b->index > 0 && b->index <= s->commit && b->index <= s->applied);
	if (!b->mark)
		count_commits(s, b);
	atomic_fetch_add(&s->all->writes, b->mark ? 0 : b->writes.n);
	for (struct job *job; (job = job_list_take(&b->writes));) {
		if (b->mark)
			answer_mark(job, b->index);
		else
			job_reply_sql(job, b->index);
	}
	for (struct job *job; (job = job_list_take(&b->others));)
		job_reply_sql(job, b->index);
	executor_free_batch(b);
}

/* Resets the store to what is flushed. Later committed entries are applied again from the log, and
 * those in progress once they are committed. */
void executor_take_back(struct executor *s)
{
	struct err e;

	if (store_rewind(s->store, &e) < 0)
		agent_fatal("store", &e);
	s->applied = store_applied(s->store);
	if (s->proposing)
		MARK(taken_back_between_execution_and_proposal);
	s->proposing_void = s->proposing != NULL;
	s->taken_back = s->inflight != NULL || s->proposing != NULL;
}

void executor_lose_leadership(struct executor *s)
{
	bool any = !executor_idle(s);

	s->leader = false;
	s->ready = false;
	s->fence = false;
	store_transactions_end(s->store, "its node lost leadership");
	if (any)
		executor_take_back(s);
	while (s->inflight) {
		MARK(leadership_lost_with_a_batch_under_way);
		struct pending_batch *b = s->inflight;
		s->inflight = b->next;
		for (struct job *job; (job = job_list_take(&b->writes));)
			job_fail(
				job, ERR_UNKNOWN_OUTCOME,
				"leadership was lost during this write; it may still be committed");
		for (struct job *job; (job = job_list_take(&b->others));)
			job_fail_not_leader(job);
		executor_free_batch(b);
	}
	s->inflight_last = &s->inflight;
	s->inflight_n = 0;
	s->taken_back = s->proposing != NULL;
	store_ranges_forget(s->store);
	for (struct job *job; (job = job_list_take(&s->reserving));) {
		if (job->request.status == ERR_BUSY)
			job_list_add(&s->locked, job);
		else
			job_fail_not_leader(job);
	}
	executor_large_step(s);
	executor_queue_first(s, &s->locked);
	executor_turn_end(s);
	executor_redirect_queue(s);
}
