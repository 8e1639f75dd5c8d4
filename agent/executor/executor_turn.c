/* Lets a large open transaction keep the writer connection for a while (its turn).
 *
 * Whenever another client has written, the store must reapply all of the transaction's changes so
 * far (transaction.h). If that happened at each of its statements, the time would grow with the
 * square of their number, and all clients would wait each time. So the transaction keeps the writer
 * for as long as reapplying took, and other requests for its namespace wait. That at most doubles
 * their wait, and the more it has written, the more statements it can run in a turn.
 */
#include "agent/executor/executor_state.h"

#include "common/clock.h"

void executor_turn_begin(struct executor *s, const struct job *job)
{
	struct executor_turn *t = &s->turn;

	if (t->until_us != 0 || job->request.resumed_us == 0)
		return;
	t->until_us = clock_mono_us() + job->request.resumed_us;
	t->ns = job->ns;
	t->client = job->sql.client;
}

void executor_turn_end(struct executor *s)
{
	s->turn.until_us = 0;
	executor_queue_first(s, &s->turn.others);
}

/* Takes the other clients' jobs out of the queue. false: the transaction ends. */
static bool keep_others_back(struct executor *s)
{
	struct executor_turn *t = &s->turn;
	struct job_list rest;
	bool goes_on = true;

	job_list_init(&rest);
	for (struct job *job; (job = job_list_take(&s->queue));) {
		bool here = job->kind == JOB_SQL && job->ns == t->ns;
		bool own = here && job->sql.client == t->client;
		goes_on &= !own || job->sql.step == SQL_STEP_NEXT;
		job_list_add(here && !own ? &t->others : &rest, job);
	}
	executor_queue_first(s, &rest);
	return goes_on;
}

void executor_look_at_turn(struct executor *s)
{
	if (s->turn.until_us == 0 || (clock_mono_us() < s->turn.until_us && keep_others_back(s)))
		return;
	executor_turn_end(s);
	executor_flush_if_due(s); /* before the next turn postpones the flush again */
}
