/* Writes that wait for open transactions, and the time limits of transactions. */
#include "agent/executor/executor_state.h"

#include "common/clock.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/inspect.h"

#include <stdlib.h>

#define STOP_MS 100 /* interval of checks whether a waiting statement was cancelled */

struct job *executor_give_up(struct executor *s, struct job_list *l)
{
	struct job *job = job_list_take(l);

	if (job)
		store_wait_end(s->store, &job->request);
	return job;
}

void executor_wait_unlocked(struct executor *s, struct job *job)
{
	uint64_t now_ms = clock_mono_ms();

	job_works(job, true);
	job_watch_sender(job);
	if (job->locked_until_ms == 0) {
		/* Answer before the client gives up. */
		uint64_t left_ms = job->deadline_ms > now_ms ? job->deadline_ms - now_ms : 0;
		uint32_t wait_ms =
			job->sql.flags & SQL_WAITS ? job->sql.wait_ms : s->all->conf->lock_wait_ms;
		job->locked_until_ms =
			now_ms + (wait_ms < left_ms * 3 / 4 ? wait_ms : left_ms * 3 / 4);
	}
	job->locked_since_us = clock_mono_us();
	job_list_insert(&s->locked, job);
}

/* Moves the jobs for which leaves() is true from `locked` to a list, in their order. */
static void take_locked(struct executor *s, bool (*leaves)(struct job *job, uint64_t now_ms),
			uint64_t now_ms, struct job_list *ret_jobs)
{
	job_list_init(ret_jobs);
	for (size_t n = s->locked.n; n > 0; n--) {
		struct job *job = job_list_take(&s->locked);
		bool ends = leaves(job, now_ms);
		if (ends)
			job->lock_wait_us += clock_mono_us() - job->locked_since_us;
		job_list_add(ends ? ret_jobs : &s->locked, job);
	}
}

static bool may_try(struct job *job, uint64_t now_ms)
{
	return now_ms < job->locked_until_ms && store_wait_is_over(&job->request);
}

void executor_wake_unlocked(struct executor *s)
{
	uint64_t ended = store_transactions_ended(s->store);
	struct job_list woken;

	if (s->locked.first && ended != s->ended) {
		take_locked(s, may_try, clock_mono_ms(), &woken);
		executor_queue_first(s, &woken);
	}
	s->ended = ended;
}

static bool is_over(struct job *job, uint64_t now_ms)
{
	struct store_request *r = &job->request;

	if (r->stop && atomic_load(r->stop))
		r->status = err_set(&r->err, ERR_TIMEOUT, "the statement was cancelled");
	return r->status != ERR_LOCKED || now_ms >= job->locked_until_ms;
}

static void name_blocker(struct store_request *r)
{
	struct waiter *w = r->waiter;

	if (r->status == ERR_LOCKED && w && w->wanted_n)
		inspect_name_blocker(w->locks, (struct asker){w->owner, w}, w->wanted, &r->err);
}

uint64_t executor_look_at_locks(struct executor *s)
{
	uint64_t now_ms = clock_mono_ms();
	uint64_t next_ms = store_transactions_expire(s->store, now_ms);
	/* At fixed times, so that the executor's timer is not set anew in every round. */
	uint64_t stop_ms = now_ms - now_ms % STOP_MS + STOP_MS;
	struct job_list over;

	take_locked(s, is_over, now_ms, &over);
	for (struct job *job = over.first; job; job = job_of_mail(job->mail.next))
		name_blocker(&job->request);
	for (struct job *job; (job = executor_give_up(s, &over));)
		job_reply_sql(job, 0);
	executor_wake_unlocked(s);
	for (struct job *job = s->locked.first; job; job = job_of_mail(job->mail.next)) {
		uint64_t due_ms = job->locked_until_ms < stop_ms ? job->locked_until_ms : stop_ms;
		next_ms = due_ms < next_ms ? due_ms : next_ms;
	}
	return next_ms == UINT64_MAX ? UINT64_MAX : next_ms * 1000;
}

bool executor_inspect(struct executor *s, struct executor_inspection *i)
{
	struct executor_mail *m = malloc(sizeof *m);

	if (!m)
		return false;
	*m = (struct executor_mail){.kind = EXECUTOR_INSPECT, .token = i};
	if (!mailbox_offer(&s->box, &m->mail)) {
		free(m);
		return false;
	}
	strand_call(&s->strand);
	return true;
}

void executor_inspect_now(struct executor *s, struct executor_inspection *i)
{
	i->killed |= i->kill && inspect_kill(s->store, i->kill);
	inspect_transactions(s->store, i->rows);
	for (struct job *job = s->locked.first; job; job = job_of_mail(job->mail.next)) {
		struct store_request *r = &job->request;
		uint64_t waited_ms = (clock_mono_us() - job->arrived_us) / 1000;
		if (i->kill && inspect_id(inspect_client(r)) == i->kill) {
			r->status =
				err_set(&r->err, ERR_CONFLICT, "an admin ended the transaction");
			/* expire its lock wait, so that it is not retried */
			job->locked_until_ms = 1;
			i->killed = true;
		}
		json_array_append_new(i->rows, inspect_waiting(r, job->ns, waited_ms));
	}
	i->done(i);
}
