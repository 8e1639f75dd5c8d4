#include "agent/executor/executor_options.h"

#include "agent/members/namespace_list.h"
#include "agent/executor/executor_state.h"
#include "agent/store/transaction/claims.h"
#include "common/clock.h"
#include "common/proto/record.h"

#define LOOK_US 20000u
#define AGAIN_US 200000u
#define ASK_MS 1000
/* Value of executor_options.answer if group 0 has no leader; 0 means no answer yet. */
#define NO_LEADER UINT64_MAX

void executor_options_init(struct executor *s)
{
	job_list_init(&s->options.waiting);
	executor_options_skipped(s);
}

static void doubt(struct executor *s)
{
	s->options.doubts = true;
	s->options.outdated = s->options.asked;
}

void executor_options_skipped(struct executor *s)
{
	if (s->group != META_GROUP && !agent_conf_is_replica(s->all->conf))
		doubt(s);
}

void executor_options_marked(struct executor *s, uint64_t version)
{
	if (version > s->options.marked)
		s->options.marked = version;
	if (version > atomic_load(&s->all->options_version))
		executor_options_skipped(s);
}

bool executor_options_are_current(const struct executor *s)
{
	return !s->options.doubts;
}

void executor_options_loaded(struct executors *all, uint64_t version)
{
	/* A store that was rewound shows an older version. Ignore it, as the namespace list
	 * does. */
	if (version <= atomic_load(&all->options_version))
		return;
	atomic_store(&all->options_version, version);
	for (uint32_t group = 1; group < all->groups_n; group++)
		executor_post(all->of[group], &(struct executor_mail){.kind = EXECUTOR_OPTIONS});
}

/* --- asking group 0 --- */

static void answered(struct job *question, uint64_t index)
{
	struct executor_options *o = question->watcher;

	atomic_store(&o->answer, index);
}

static void not_answered(struct job *question, const struct err *e)
{
	(void)e;
	answered(question, NO_LEADER);
}

static void ask(struct executor *s)
{
	static const struct job_ports ports = {.reply_sql = answered, .fail = not_answered};
	struct executor_options *o = &s->options;

	o->asked = true;
	o->outdated = false;
	atomic_store(&o->answer, 0);
	/* This job has no service. Routing a failed read uses the service only if the job's own
	 * deadline_ms has not passed, so that field stays 0. */
	o->question = (struct job){.ports = &ports,
				   .next = JOB_TO_ANSWER,
				   .read.deadline_ms = clock_mono_ms() + ASK_MS,
				   .watcher = o};
	loop_read(s->all->loop, META_GROUP, &o->question.read);
}

static void resolve_doubt(struct executor *s)
{
	struct executor_options *o = &s->options;
	uint64_t index = atomic_load(&o->answer);

	if (!o->asked) {
		ask(s);
	} else if (index == NO_LEADER || (index != 0 && o->outdated)) {
		o->asked = false;
	} else if (index != 0 && executor_applied(s->all->of[META_GROUP]) >= index) {
		uint64_t version = atomic_load(&s->all->options_version);
		o->doubts = o->asked = false;
		/* After a recovery from one survivor, a data group may have a mark whose version
		 * group 0 has lost. Do not wait for that version. */
		if (o->marked > version)
			o->marked = version;
	}
}

static void fail_late_writes(struct executor *s)
{
	for (size_t n = s->queue.n; n > 0; n--) {
		struct job *job = job_list_take(&s->queue);
		if (clock_mono_ms() < job->deadline_ms) {
			job_list_add(&s->queue, job);
			continue;
		}
		store_wait_end(s->store, &job->request);
		job_fail(job, ERR_TIMEOUT,
			 "node %s cannot write before it has caught up with group meta; check that "
			 "it can reach that group's leader",
			 s->all->conf->name);
	}
}

/* --- ALTER and DROP NAMESPACE --- */

static void pass_on(struct executors *all, struct job *job)
{
	if (job->change.options_group < all->groups_n) {
		executor_post(all->of[job->change.options_group],
			      &(struct executor_mail){.kind = EXECUTOR_OPTIONS, .job = job});
		return;
	}
	job->change.options_group = 0;
	job_reply_sql(job, job->index);
}

void executor_options_await(struct executors *all, struct job *take_job, uint64_t index)
{
	take_job->index = index;
	take_job->change.options_version = atomic_load(&all->options_version);
	pass_on(all, take_job);
}

static void give_up(struct executor *s, struct job *job)
{
	if (job->change.drops)
		job_fail(job, ERR_UNKNOWN_OUTCOME,
			 "namespace %s is dropped, but %s has not confirmed that; repeat the "
			 "statement with IF EXISTS before you use the name again",
			 job->change.name, s->name);
	else
		job_fail(job, ERR_UNKNOWN_OUTCOME,
			 "the options of namespace %s are stored, but %s has not confirmed that "
			 "they are in effect; repeat the statement when it has a leader",
			 job->change.name, s->name);
}

void executor_options_stop(struct executor *s)
{
	for (struct job *job; (job = job_list_take(&s->options.waiting));)
		give_up(s, job);
}

static void serve_waiting(struct executor *s)
{
	struct executor_options *o = &s->options;

	for (size_t n = o->waiting.n; n > 0; n--) {
		struct job *job = job_list_take(&o->waiting);
		if (job->change.options_version <= o->marked) {
			job->change.options_group++;
			pass_on(s->all, job);
		} else if (clock_mono_ms() >= job->deadline_ms) {
			give_up(s, job);
		} else {
			job_list_add(&o->waiting, job);
		}
	}
}

static void propose_mark(struct executor *s, uint64_t version)
{
	struct executor_options *o = &s->options;

	if (!s->ready || s->stalled_until_ms != 0 || s->proposing || s->fence || s->taken_back ||
	    s->want_flush)
		return;
	/* Pause between attempts: while the disk is full, the log refuses a mark at once. */
	if (version == o->proposed && clock_mono_us() < o->again_us)
		return;

	o->proposed = version;
	o->again_us = clock_mono_us() + AGAIN_US;
	struct pending_batch *b = executor_new_batch();
	if (b)
		executor_propose_mark(s, b, RECORD_MARK_OPTIONS | version);
}

uint64_t executor_options_step(struct executor *s)
{
	struct executor_options *o = &s->options;

	if (o->doubts)
		resolve_doubt(s);
	if (o->doubts)
		fail_late_writes(s);
	serve_waiting(s);
	uint64_t version = atomic_load(&s->all->options_version);
	bool unmarked = s->leader && s->group != META_GROUP && version > o->marked;
	if (unmarked)
		propose_mark(s, version);
	return o->doubts || o->waiting.first || unmarked ? clock_mono_us() + LOOK_US : UINT64_MAX;
}
