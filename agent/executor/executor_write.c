#include "agent/executor/executor_state.h"

#include "agent/members/features.h"
#include "agent/base/fatal.h"
#include "agent/members/namespace_list.h"
#include "agent/store/run/budget.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/ranges.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/mark.h"
#include "common/proto/record.h"

#include <stdlib.h>

#define BATCH_MAX 512
#define GATHER_US 1000
#define HOT_ENTRIES 4 /* while is_hot(), batches_inflight is multiplied by this */

static size_t batch_max(const struct executor *s)
{
	size_t max = s->all->conf->batch_requests;

	return max < BATCH_MAX ? max : BATCH_MAX;
}

/* A step of a transaction makes no entry, unless it is COMMIT. */
static bool is_step(const struct job *job)
{
	return job->kind == JOB_SQL && store_is_step(&job->sql);
}

/* The job that would begin the next entry; or NULL. */
static struct job *next_write(const struct executor *s)
{
	struct job *job = s->queue.first;

	while (job && is_step(job))
		job = job_of_mail(job->mail.next);
	return job;
}

/* Whether transactions take turns on a row without waiting for each other's entries (early.h). Each
 * COMMIT then runs at once, and the entries are gathered instead (agent/consensus/cork.h). */
static bool is_hot(const struct executor *s)
{
	return s->answers_early && s->locked.first;
}

/* Group 0 has only one entry in progress at a time, so that the namespace list never contains
 * speculative changes. */
static bool can_propose(const struct executor *s)
{
	unsigned max = s->group == META_GROUP
			       ? 1
			       : s->all->conf->batches_inflight * (is_hot(s) ? HOT_ENTRIES : 1);

	return s->ready && s->stalled_until_ms == 0 && !s->proposing && !s->want_flush &&
	       !s->fence && !s->taken_back && s->inflight_n < max;
}

static bool can_begin(const struct executor *s)
{
	return can_propose(s) && next_write(s) && executor_options_are_current(s) &&
	       !executor_drain_holds(s, next_write(s));
}

bool executor_owes_ranges(const struct executor *s)
{
	return s->leader && s->ready && s->stalled_until_ms == 0 &&
	       (s->reserving.first || store_ranges_are_due(s->store));
}

static bool may_log_ranges(const struct executor *s)
{
	return executor_owes_ranges(s) && can_propose(s);
}

/* Returns when the next entry may begin. An entry costs all nodes much more than the rows in it, so
 * it waits until as many writes are queued as are in flight, but only until the first has waited
 * for GATHER_US. A single client never waits. */
static uint64_t begins_us(const struct executor *s, size_t *ret_lacks)
{
	size_t enough = 0;

	*ret_lacks = 0;
	if (s->space_wait_us && clock_mono_us() < s->space_wait_us)
		return s->space_wait_us;
	for (const struct pending_batch *b = s->inflight; b; b = b->next)
		enough += b->writes.n;
	if (enough > batch_max(s))
		enough = batch_max(s);
	for (struct job *job = s->queue.first; job && enough; job = job_of_mail(job->mail.next))
		enough -= !is_step(job);
	*ret_lacks = is_hot(s) ? 0 : enough;
	return *ret_lacks ? next_write(s)->arrived_us + GATHER_US : 0;
}

static bool may_begin(const struct executor *s)
{
	size_t lacks;

	return can_begin(s) && begins_us(s, &lacks) <= clock_mono_us();
}

uint64_t executor_begins_us(const struct executor *s, size_t *ret_lacks)
{
	*ret_lacks = 0;
	return s->leader && can_begin(s) ? begins_us(s, ret_lacks) : UINT64_MAX;
}

/* The next transaction step that can run now, or NULL. A step need not wait for entries in
 * progress, nor for a pending flush unless it may need one itself. No job overtakes a barrier. */
static struct job *next_step(const struct executor *s)
{
	if (!s->ready || s->stalled_until_ms != 0 || s->fence || s->taken_back)
		return NULL;
	for (struct job *job = s->queue.first; job && job->kind == JOB_SQL;
	     job = job_of_mail(job->mail.next))
		if (is_step(job) && !executor_drain_holds(s, job) &&
		    (!s->want_flush ||
		     (isolation_of(&job->sql) != ISOLATION_NATIVE && !job->request.offload)))
			return job;
	return NULL;
}

struct pending_batch *executor_new_batch(void)
{
	struct pending_batch *b = calloc(1, sizeof *b);

	if (b) {
		job_list_init(&b->writes);
		job_list_init(&b->others);
	}
	return b;
}

/* Takes the queued writes of the first one's namespace, up to the bound; the others keep their
 * order. */
static size_t take_batch(struct executor *s, struct job_list *ret_jobs)
{
	struct job_list rest;
	struct job *first = next_write(s);
	size_t max = batch_max(s);
	uint64_t now = clock_mono_ms();

	job_list_init(&rest);
	job_list_init(ret_jobs);
	for (struct job *job; (job = job_list_take(&s->queue));) {
		bool barrier = job->kind != JOB_SQL;
		if (ret_jobs->n == max || (barrier && job != first) || job->ns != first->ns ||
		    job->kind != first->kind || is_step(job)) {
			job_list_add(&rest, job);
			/* Nothing passes a barrier. */
			if (barrier || ret_jobs->n == max)
				break;
			continue;
		}
		if (now >= job->deadline_ms) {
			bool was_first = job == first;
			MARK(write_waited_too_long);
			store_wait_end(s->store, &job->request);
			job_fail(job, ERR_TIMEOUT, "the request timed out in the write queue");
			if (was_first)
				break;
			continue;
		}
		job_list_add(ret_jobs, job);
		if (barrier)
			break;
	}
	for (struct job *job; (job = job_list_take(&s->queue));)
		job_list_add(&rest, job);
	s->queue = rest;
	if (!s->queue.first)
		job_list_init(&s->queue);
	return ret_jobs->n;
}

void executor_propose(struct executor *s, struct pending_batch *b)
{
	struct blob *data = blob_new(s->payload.data, (uint32_t)s->payload.len);
	struct err e;

	if (!data) {
		err_set(&e, ERR_NOMEM, "no memory for a log entry of %zu bytes", s->payload.len);
		agent_fatal("store", &e);
	}
	INVARIANT(s->leader && (!s->proposing || s->proposing == b));
	s->proposing = b;
	s->proposing_void = false;
	loop_propose(s->all->loop, s->group, data, is_hot(s), b);
	s->answers_early = false;
}

/* The first step of a transaction sets the level of its reads. If it has changed something, COMMIT
 * will show whether this node leads. */
static bool first_needs_leader(const struct executor *s, const struct job *job)
{
	const struct store_request *r = &job->request;

	if (r->status != 0 || !r->settled)
		return true;
	return !r->changed &&
	       (job->sql.level == SQL_LINEARIZABLE || job->sql.min_index > s->applied ||
		(job->local && executor_seen(s) > s->applied));
}

/* Must leadership be confirmed before this is answered? */
static bool needs_leader(const struct executor *s, const struct job *job)
{
	switch (job->sql.step) {
	case SQL_STEP_NONE:
		return true;
	case SQL_STEP_FIRST:
		return first_needs_leader(s, job);
	case SQL_STEP_NEXT: /* a READ COMMITTED read must see the latest commits */
		return job->sql.flags & SQL_NONLOCKING &&
		       isolation_of(&job->sql) == ISOLATION_READ_COMMITTED;
	case SQL_STEP_COMMIT: /* a failed COMMIT has no entry to prove leadership */
		return job->request.status != 0;
	default:
		return false;
	}
}

/* A job that changed nothing is answered when the newest batch it may have seen is committed, or,
 * if none is in progress, when leadership is confirmed. */
static void settle_other(struct executor *s, struct job *job, struct pending_batch *own)
{
	const struct store_request *r = &job->request;
	struct pending_batch *newest = r->settled ? NULL : own ? own : s->proposing;

	for (struct pending_batch *b = s->inflight; !r->settled && !newest && b; b = b->next) {
		if (!b->next)
			newest = b;
	}
	INVARIANT(!r->wrote && (r->settled || newest || !s->inflight));
	s->answers_early = !newest && (s->answers_early || r->early);
	if (newest) {
		job_list_add(&newest->others, job);
		return;
	}
	if (!needs_leader(s, job)) {
		job_reply_sql(job, r->early ? 0 : s->applied);
		return;
	}
	job->next = JOB_TO_ANSWER;
	loop_read(s->all->loop, s->group, &job->read);
}

/* Passes a transaction's long query to a reader; a first one after leadership is confirmed. */
static void read_elsewhere(struct executor *s, struct job *job)
{
	job->request.too_slow = false;
	job->next = JOB_TO_POOL;
	if (job->request.offload) {
		job_takes_long(job);
		job_watch_sender(job);
	}
	if (job->sql.step == SQL_STEP_FIRST)
		loop_read(s->all->loop, s->group, &job->read);
	else
		job_read(job);
}

void executor_queue_first(struct executor *s, struct job_list *jobs)
{
	for (struct job *job; (job = job_list_take(&s->queue));)
		job_list_add(jobs, job);
	if (jobs->first)
		s->queue = *jobs;
	job_list_init(jobs);
}

static void pass_options(const struct executor *s, uint64_t ns, size_t requests_n)
{
	struct namespace_list_row row = {0};

	if (s->group != META_GROUP)
		namespace_list_by_id(s->all->namespace_list, ns, &row);
	const struct store_format format = {
		.whole_rows = row.options.of[OPTION_FEED_ROWS] == FEED_ROWS_FULL,
		.optional_items =
			s->all->features && features_on(s->all->features, FEATURE_OPTIONAL_ITEMS),
		.old_values = s->group == META_GROUP || namespace_options_undo(&row.options),
	};
	store_set_format(s->store, format);
	store_ranges_use(s->store,
			 s->all->features && features_on(s->all->features, FEATURE_ID_RANGES));
	store_set_merges(s->store, row.options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE,
			 s->all->features && features_on(s->all->features, FEATURE_MERGE_FORMAT_2));
	for (size_t i = 0; i < requests_n; i++) {
		struct store_request *r = s->requests[i];
		r->read_only = row.options.of[OPTION_ACCESS] != ACCESS_READ_WRITE &&
			       !(r->sql->flags & SQL_REPLICATES);
		r->was_writable |= !r->read_only;
	}
}

/* Damage may have been found while they were queued. Returns whether any job is left. */
static bool refuse_damaged(struct executor *s, struct job_list *jobs)
{
	for (struct job *job = jobs->first, *next; job; job = next) {
		next = job_of_mail(job->mail.next);
		if (executor_may_serve(s, job->ns, job->sql.step))
			continue;
		job_list_remove(jobs, job);
		store_wait_end(s->store, &job->request);
		executor_refuse_damaged(s, job);
	}
	return jobs->first != NULL;
}

/* Calls store_execute() with the first n of s->requests. */
static int execute_requests(struct executor *s, uint64_t ns, size_t n, struct err *e)
{
	buf_clear(&s->payload);
	pass_options(s, ns, n);
	strand_pass_on();
	/* On a full disk, the store may not have recorded a drop yet. */
	if (namespace_list_dropped(s->all->namespace_list, ns))
		return err_set(e, ERR_NOT_FOUND, "namespace %llu was dropped",
			       (unsigned long long)ns);
	return store_execute(s->store, ns, s->requests, n, clock_wall_us(), &s->payload, e);
}

/* SQLite aborted the transaction: start again from the committed state. */
static void recover(struct executor *s, const struct err *e)
{
	if (e->detail.reason == REASON_DAMAGED)
		executor_take_back(s);
	else if (e->code != ERR_NOT_FOUND)
		executor_store_failed(s, e);
}

static struct pending_batch *new_batch(void)
{
	struct pending_batch *b = executor_new_batch();
	struct err e;

	if (!b) {
		err_set(&e, ERR_NOMEM, "no memory for a batch");
		agent_fatal("store", &e);
	}
	return b;
}

/* Runs the jobs on the writer connection. Proposes the batch, unless nothing changed. */
static void execute(struct executor *s, struct job_list *jobs)
{
	struct pending_batch *b = new_batch();
	struct job *list[BATCH_MAX];
	size_t n = 0;
	struct err e;

	INVARIANT(s->leader && s->ready && !s->taken_back && !s->fence);
	INVARIANT(is_step(jobs->first) || (!s->proposing && !s->want_flush));
	uint64_t ns = jobs->first->ns;
	for (struct job *job; (job = job_list_take(jobs)); n++) {
		INVARIANT(n < BATCH_MAX && job->ns == ns && job->kind != JOB_BARRIER);
		list[n] = job;
		buf_clear(&job->request.results);
		job->request.resent = job->age_ms > 0;
		if (job->request.resent)
			job->request.sent_after = executor_index_before(s, job_age_us(job));
		s->requests[n] = &job->request;
		job_works(job, true);
	}
	int rc = execute_requests(s, ns, n, &e);
	for (size_t i = 0; i < n; i++)
		job_works(list[i], false);
	if (rc < 0) {
		recover(s, &e);
		for (size_t i = 0; i < n; i++) {
			store_wait_end(s->store, &list[i]->request);
			job_fail_err(list[i], &e);
		}
		free(b);
		/* Reapply the committed entries that were rolled back, before the next batch. */
		executor_apply_committed(s);
		return;
	}
	bool wrote = s->payload.len > 0;
	/* Steps run in order, so the last one whose transaction was reapplied still has the
	 * writer. */
	for (size_t i = n; i-- > 0;)
		executor_turn_begin(s, list[i]);
	struct job_list later;
	job_list_init(&later);
	for (size_t i = 0; i < n; i++) {
		const struct store_request *r = &list[i]->request;
		s->want_flush |= r->awaits == AWAITS_FLUSH || r->awaits == AWAITS_SPACE;
		if (r->awaits == AWAITS_SPACE)
			s->space_wait_us = clock_mono_us() + BUDGET_WAIT_MS * 1000;
		/* The job leaves the executor for now, and must not block other lock waiters. */
		if (r->awaits == AWAITS_PREPARATION)
			store_wait_end(s->store, &list[i]->request);
		if (r->awaits == AWAITS_RANGES)
			job_list_add(&s->reserving, list[i]);
		else if (r->too_slow)
			read_elsewhere(s, list[i]);
		else if (r->awaits == AWAITS_PREPARATION)
			list[i]->ports->prepare(list[i]);
		else if (r->status == ERR_BUSY)
			job_list_add(&later, list[i]);
		else if (r->status == ERR_LOCKED)
			executor_wait_unlocked(s, list[i]);
		else if (r->wrote)
			job_list_add(&b->writes, list[i]);
		else
			settle_other(s, list[i], wrote ? b : NULL);
	}
	executor_wake_unlocked(s);
	executor_queue_first(s, &later);
	if (wrote && store_parts(s->store))
		executor_large_begin(s, b);
	if (wrote)
		executor_propose(s, b);
	else
		free(b);
}

/* Takes the jobs of a namespace out of s->reserving. */
static void take_reserving(struct executor *s, uint64_t ns, struct job_list *ret_jobs)
{
	job_list_init(ret_jobs);
	for (struct job *job = s->reserving.first, *next; job; job = next) {
		next = job_of_mail(job->mail.next);
		if (job->ns != ns)
			continue;
		job_list_remove(&s->reserving, job);
		job_list_add(ret_jobs, job);
	}
}

/* Proposes one namespace's ranges of AUTO_INCREMENT numbers, and continues the jobs that wait. */
static void log_ranges(struct executor *s)
{
	uint64_t ns = s->reserving.first ? s->reserving.first->ns : store_ranges_take_due(s->store);
	struct job_list jobs, later;
	struct err e;

	take_reserving(s, ns, &jobs);
	if (!ns || (!refuse_damaged(s, &jobs) && !executor_may_serve(s, ns, SQL_STEP_NONE)))
		return;
	int rc = execute_requests(s, ns, 0, &e);
	struct pending_batch *b = rc == 0 && s->payload.len > 0 ? new_batch() : NULL;
	if (rc < 0)
		recover(s, &e);
	job_list_init(&later);
	for (struct job *job; (job = job_list_take(&jobs));) {
		if (rc < 0) {
			store_wait_end(s->store, &job->request);
			job_fail_err(job, &e);
		} else if (job->request.status == ERR_BUSY) {
			job_list_add(&later, job);
		} else {
			settle_other(s, job, b);
		}
	}
	executor_queue_first(s, &later);
	if (rc < 0)
		executor_apply_committed(s);
	if (b)
		executor_propose(s, b);
}

void executor_propose_mark(struct executor *s, struct pending_batch *b, uint64_t number)
{
	b->mark = true;
	buf_clear(&s->payload);
	record_put_mark(&s->payload, number);
	s->fence = true;
	executor_propose(s, b);
}

static void mark(struct executor *s, struct job *job)
{
	struct pending_batch *b = executor_new_batch();

	if (!b) {
		job_fail(job, ERR_NOMEM, "no memory for a mark");
		return;
	}
	job_list_add(&b->writes, job);
	executor_propose_mark(s, b, clock_wall_us());
}

bool executor_may_begin(const struct executor *s)
{
	return s->leader && (may_begin(s) || next_step(s) || may_log_ranges(s));
}

static void fail_queue_full(struct executor *s)
{
	for (struct job *job; (job = executor_give_up(s, &s->queue));)
		job_fail(job, ERR_DISK_FULL, DISK_FULL_TEXT, s->all->conf->name,
			 s->all->conf->data);
}

void executor_redirect_queue(struct executor *s)
{
	for (struct job *job; !s->drain.serial && (job = executor_give_up(s, &s->queue));)
		job_fail_not_leader(job);
}

void executor_begin_batches(struct executor *s)
{
	struct job_list jobs;

	if (!s->leader) {
		executor_redirect_queue(s);
		return;
	}
	if (s->stalled_until_ms != 0)
		fail_queue_full(s);
	while (may_log_ranges(s))
		log_ranges(s);
	while (may_begin(s)) {
		if (take_batch(s, &jobs) == 0)
			continue;
		if (jobs.first->kind == JOB_BARRIER)
			mark(s, jobs.first);
		else if (refuse_damaged(s, &jobs))
			execute(s, &jobs);
	}
	/* One at a time: its client and the other threads can work while the next one runs. */
	for (struct job *step; (step = next_step(s));) {
		job_list_remove(&s->queue, step);
		job_list_init(&jobs);
		job_list_add(&jobs, step);
		if (refuse_damaged(s, &jobs))
			execute(s, &jobs);
		if (s->turn.until_us != 0)
			break;
	}
}
