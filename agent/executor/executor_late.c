/* Answers requests whose entry takes longer than they can wait. */
#include "agent/executor/executor_state.h"

#include "common/clock.h"

#define LOOK_MS 50

/* RPC clients watch the deadline themselves, and have given up by then. */
static void answer_late(struct job_list *l, uint64_t now_ms, int status, const char *text)
{
	struct job_list still;

	job_list_init(&still);
	for (struct job *job; (job = job_list_take(l));) {
		if (job->kind == JOB_SQL && job->local && now_ms >= job->deadline_ms)
			job_fail(job, status, "%s", text);
		else
			job_list_add(&still, job);
	}
	*l = still;
	if (!l->first)
		job_list_init(l);
}

uint64_t executor_look_at_late(struct executor *s)
{
	uint64_t now_ms = clock_mono_ms();

	/* Check at fixed intervals, also between batches. Otherwise the time of the next check
	 * would change with every batch, and each time the executor's thread would have to be
	 * woken. */
	if (!s->inflight && s->late_ms == 0)
		return UINT64_MAX;
	if (now_ms < s->late_ms + LOOK_MS)
		return (s->late_ms + LOOK_MS) * 1000;
	s->late_ms = s->inflight ? now_ms : 0;
	for (struct pending_batch *b = s->inflight; b; b = b->next) {
		answer_late(&b->writes, now_ms, ERR_UNKNOWN_OUTCOME,
			    "no majority acknowledged the write in time; it is in the log and may "
			    "still be committed");
		answer_late(&b->others, now_ms, ERR_TIMEOUT,
			    "no majority acknowledged the data it read in time");
	}
	answer_late(&s->reserving, now_ms, ERR_TIMEOUT,
		    "no majority acknowledged the reservation of AUTO_INCREMENT numbers in time");
	return s->inflight ? (now_ms + LOOK_MS) * 1000 : UINT64_MAX;
}
