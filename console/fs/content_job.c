#include "console/fs/content_state.h"

#include "common/clock.h"

#include <errno.h>
#include <stdlib.h>

#define TICK_US 100000
#define ROUND_US 500000 /* between two rounds over all nodes */
/* After this time a job stops waiting for a node's response, even if the node answers other
 * requests. */
#define STUCK_MS (3 * CONTENT_PATIENCE_MS)

static void list_add(struct content_jobs *l, struct content_job *job)
{
	job->next = NULL;
	job->prev = l->last;
	if (l->last)
		l->last->next = job;
	else
		l->first = job;
	l->last = job;
	l->n++;
}

static void list_drop(struct content_jobs *l, struct content_job *job)
{
	if (job->prev)
		job->prev->next = job->next;
	else
		l->first = job->next;
	if (job->next)
		job->next->prev = job->prev;
	else
		l->last = job->prev;
	l->n--;
}

void content_job_unref(struct content_job *job)
{
	struct fs_content *c = job->content;

	if (atomic_fetch_sub_explicit(&job->refs, 1, memory_order_acq_rel) != 1)
		return;
	blob_unref(job->bytes);
	buf_done(&job->head);
	free(job);
	content_unref(c);
}

/* --- what to do next: the lock is held --- */

enum step {
	STEP_WAIT, /* wait for a response or a timer, unless the job has ended */
	STEP_TRY,  /* send a request to a node */
	STEP_WHERE,
	STEP_INLINE,
	STEP_DONE,
	STEP_FAIL,
};

/* A cluster with fewer nodes than copies stores one per node; the rest follow when it grows. */
static unsigned copies_wanted(const struct fs_content *c)
{
	unsigned members = (unsigned)__builtin_popcountll(content_members(c));

	return members < c->copies ? members : c->copies;
}

static enum step nobody_left(struct content_job *job, uint64_t candidates)
{
	struct fs_content *c = job->content;
	bool full = false, over_quota = false;

	if (job->pending > 0)
		return STEP_WAIT;
	if (!job->stores && !job->knows_where)
		return STEP_WHERE;
	/* The caller asks for a new map, instead of waiting for nodes that are down. */
	if (job->unused) {
		err_set(&job->why, ERR_NOT_FOUND, "chunk %llu/%llu is no longer in use",
			(unsigned long long)job->piece.session,
			(unsigned long long)job->piece.number);
		return STEP_FAIL;
	}
	for (unsigned i = 0; job->stores && i < c->nodes_n; i++) {
		if (!(candidates >> i & 1) || !c->nodes[i].full)
			continue;
		candidates &= ~(UINT64_C(1) << i);
		full = true;
		over_quota |= c->nodes[i].space.over_quota;
	}
	if (over_quota)
		err_sys(&job->why, ERR_DISK_FULL, EDQUOT, "cannot store more in this file system");
	else if (full)
		err_set(&job->why, ERR_DISK_FULL,
			"too few nodes have free space: %u of %u copies could be stored",
			job->piece.nodes_n, copies_wanted(c));
	/* Space may have been freed since the nodes were last asked. */
	bool outdated = full && c->space_heard_us < job->created_us;
	if (!candidates && !job->why.code) /* there was no node to ask */
		err_set(&job->why, ERR_CORRUPT, "%s",
			job->stores
				? "the cluster has no node that stores files"
				: "no node has a good copy of this part; see 'drover fs check'");
	if (!candidates && !outdated)
		return STEP_FAIL;
	c->space_wanted |= outdated;
	job->due_us = clock_mono_us() + (candidates ? ROUND_US : 0);
	return STEP_WAIT;
}

static enum step decide(struct content_job *job, unsigned *ret_node)
{
	struct distribution_node nodes[DISTRIBUTION_NODES_MAX];
	struct fs_content *c = job->content;
	unsigned wanted = job->stores ? copies_wanted(c) : 1;
	uint64_t now_us = clock_mono_us();

	if (job->over || c->closing)
		return STEP_WAIT;
	if (job->stores && wanted > 0 && job->piece.nodes_n >= wanted)
		return STEP_DONE;
	if (now_us >= job->end_us) {
		if (!job->why.code)
			err_set(&job->why, ERR_TIMEOUT, "no node has responded for %u s",
				CONTENT_LIMIT_MS / 1000);
		return STEP_FAIL;
	}
	if (!job->stores && job->piece.session == 0)
		return job->pending ? STEP_WAIT : job->why.code ? STEP_FAIL : STEP_INLINE;
	if (job->due_us || (job->stores && !c->space_known))
		return STEP_WAIT;
	unsigned good = job->stores ? job->piece.nodes_n : 0;
	if (good + (unsigned)__builtin_popcountll(job->live) >= wanted)
		return STEP_WAIT;
	uint64_t candidates = (job->stores ? content_members(c) : job->among) & ~job->barred;
	content_nodes_for_distribution(c, nodes);
	int node = job->stores ? distribution_for_copy(nodes, c->nodes_n, candidates & ~job->tried,
						       job->placed, &c->random)
			       : distribution_for_read(nodes, c->nodes_n, candidates & ~job->tried,
						       &c->random);
	if (node < 0)
		return nobody_left(job, candidates);
	*ret_node = (unsigned)node;
	return STEP_TRY;
}

static void note_try(struct content_job *job, unsigned node)
{
	uint64_t bit = UINT64_C(1) << node;

	job->tried |= bit;
	job->live |= bit;
	job->placed |= bit;
	job->pending++;
	job->asked_us = clock_mono_us();
	atomic_fetch_add(&job->refs, 1);
	content_node_asked(job->content, node);
}

/* --- the end of a job --- */

/* The lock is held. */
static void start_waiting(struct fs_content *c, bool stores)
{
	struct content_job *job = c->waiting[stores].first;

	if (!job)
		return;
	list_drop(&c->waiting[stores], job);
	list_add(&c->running[stores], job);
	job->fresh = true;
	job->end_us = clock_mono_us() + CONTENT_LIMIT_MS * 1000;
}

static void job_end(struct content_job *job, int status, struct slice bytes, const struct err *why)
{
	struct fs_content *c = job->content;

	pthread_mutex_lock(&c->lock);
	if (job->over) {
		pthread_mutex_unlock(&c->lock);
		return;
	}
	job->over = true;
	bool ran = job->end_us != 0;
	list_drop(ran ? &c->running[job->stores] : &c->waiting[job->stores], job);
	if (ran && !c->closing)
		start_waiting(c, job->stores);
	c->inside++;
	/* Later answers must not change what the caller sees. */
	struct fs_piece piece = job->piece;
	pthread_mutex_unlock(&c->lock);
	if (job->stores && status && piece.session)
		content_give_up(c, &piece);
	if (job->stores)
		job->stored(job->ctx, status, status ? NULL : &piece, why);
	else
		job->loaded(job->ctx, status, bytes, why);
	content_leave(c);
	content_job_unref(job);
}

/* Starts the jobs that have just come from the queue. One thread does it, in a loop, since each of
 * them may end at once and make place for the next. */
static void pump(struct fs_content *c)
{
	pthread_mutex_lock(&c->lock);
	bool mine = !c->pumping;
	c->pumping = true;
	while (mine) {
		struct content_job *job = NULL;
		for (unsigned k = 0; k < 2 && !job; k++) {
			for (job = c->running[k].first; job && !job->fresh; job = job->next)
				;
		}
		if (!job)
			break;
		job->fresh = false;
		atomic_fetch_add(&job->refs, 1);
		pthread_mutex_unlock(&c->lock);
		content_job_go(job);
		content_job_unref(job);
		pthread_mutex_lock(&c->lock);
	}
	if (mine)
		c->pumping = false;
	pthread_mutex_unlock(&c->lock);
}

void content_job_go(struct content_job *job)
{
	struct fs_content *c = job->content;
	enum step step = STEP_TRY;
	unsigned node = 0;

	if (!content_enter(c))
		return;
	while (step == STEP_TRY) {
		pthread_mutex_lock(&c->lock);
		step = decide(job, &node);
		if (step == STEP_TRY)
			note_try(job, node);
		job->knows_where |= step == STEP_WHERE;
		job->pending += step == STEP_WHERE || step == STEP_INLINE;
		struct err why = job->why;
		pthread_mutex_unlock(&c->lock);
		if (step == STEP_TRY)
			content_wire_try(job, node);
		else if (step == STEP_WHERE)
			content_wire_where(job);
		else if (step == STEP_INLINE)
			content_wire_inline(job);
		else if (step != STEP_WAIT)
			job_end(job, step == STEP_FAIL ? why.code : 0, slice_str(""), &why);
	}
	content_leave(c);
	if (step == STEP_DONE || step == STEP_FAIL)
		pump(c);
}

/* Sends a new job's first requests. Every other step may call `done`, and is left to the timer's
 * thread, because the caller may hold a lock that `done` takes. */
static void begin(struct content_job *job)
{
	struct fs_content *c = job->content;
	enum step step = STEP_TRY;
	unsigned node = 0;

	if (!content_enter(c))
		return;
	while (step == STEP_TRY) {
		pthread_mutex_lock(&c->lock);
		step = decide(job, &node);
		if (step == STEP_TRY)
			note_try(job, node);
		else if (step != STEP_WAIT)
			content_job_defer(c);
		pthread_mutex_unlock(&c->lock);
		if (step == STEP_TRY)
			content_wire_try(job, node);
	}
	content_leave(c);
}

/* --- answers --- */

/* Would a retry at the same node fail in the same way? */
static bool is_final(int status)
{
	return status == ERR_NOT_FOUND || status == ERR_CORRUPT || status == ERR_AUTH ||
	       status == ERR_UNSUPPORTED || status == ERR_PROTOCOL || status == ERR_INVALID ||
	       status == ERR_LIMIT;
}

static void loaded(struct content_job *job, struct slice bytes, const struct err *why)
{
	struct fs_content *c = job->content;

	if (!content_enter(c))
		return;
	job_end(job, 0, bytes, why);
	content_leave(c);
	pump(c);
}

void content_job_answer(struct content_job *job, unsigned node, int status, struct slice bytes,
			const struct err *why)
{
	uint64_t bit = UINT64_C(1) << node;
	struct fs_content *c = job->content;
	struct fs_piece *p = &job->piece;

	pthread_mutex_lock(&c->lock);
	content_node_heard(c, node, status);
	job->pending--;
	job->live &= ~bit;
	if (status == 0 && job->stores && !job->over && p->nodes_n < FS_COPIES_MAX) {
		p->nodes[p->nodes_n++] = c->nodes[node].id;
		job->barred |= bit;
	} else if (status != 0) {
		job->why = *why;
		job->placed &= ~bit;
		/* What was sent may have been damaged on its way. */
		if (is_final(status) && !(job->stores && status == ERR_CORRUPT))
			job->barred |= bit;
	}
	pthread_mutex_unlock(&c->lock);
	if (status == 0 && !job->stores)
		loaded(job, bytes, why);
}

void content_job_inline(struct content_job *job, int status, struct slice bytes,
			const struct err *why)
{
	pthread_mutex_lock(&job->content->lock);
	job->pending--;
	if (status)
		job->why = *why;
	pthread_mutex_unlock(&job->content->lock);
	if (status == 0)
		loaded(job, bytes, why);
}

void content_job_where(struct content_job *job, uint64_t among, bool unused)
{
	struct fs_content *c = job->content;

	pthread_mutex_lock(&c->lock);
	job->pending--;
	job->unused = unused;
	if (among)
		job->among = among;
	pthread_mutex_unlock(&c->lock);
}

/* --- time --- */

/* The lock is held. true: the job has something to do. */
static bool is_due(struct content_job *job, uint64_t now_us)
{
	struct fs_content *c = job->content;
	bool stuck = now_us >= job->asked_us + STUCK_MS * 1000, late = false;

	for (unsigned i = 0; i < c->nodes_n; i++) {
		if (!(job->live >> i & 1) ||
		    !(stuck || content_node_is_silent(&c->nodes[i], now_us)))
			continue;
		job->live &= ~(UINT64_C(1) << i);
		late = true;
	}
	if (job->due_us && now_us >= job->due_us) {
		job->due_us = job->tried = 0;
		job->knows_where = false;
		late = true;
	}
	return late || now_us >= job->end_us;
}

/* Continues the running jobs that are due, or with `all` every running job. */
static void look_at_jobs(struct fs_content *c, bool all)
{
	struct content_job *due[CONTENT_STORES_MAX + CONTENT_LOADS_MAX];
	uint64_t now_us = clock_mono_us();
	unsigned n = 0;

	pthread_mutex_lock(&c->lock);
	for (unsigned k = 0; k < 2; k++) {
		for (struct content_job *job = c->running[k].first; job; job = job->next) {
			if (!is_due(job, now_us) && !all)
				continue;
			atomic_fetch_add(&job->refs, 1);
			due[n++] = job;
		}
	}
	pthread_mutex_unlock(&c->lock);
	for (unsigned i = 0; i < n; i++) {
		content_job_go(due[i]);
		content_job_unref(due[i]);
	}
}

void content_job_defer(struct fs_content *c)
{
	if (c->closing)
		return;
	c->deferred = c->ticking = true;
	hub_timer_set(&c->volume->timers, &c->tick, 0);
}

void content_keep_ticking(struct fs_content *c)
{
	if (c->ticking || c->closing)
		return;
	c->ticking = true;
	hub_timer_set(&c->volume->timers, &c->tick, clock_mono_us() + TICK_US);
}

void content_tick(void *ctx)
{
	struct fs_content *c = ctx;

	content_nodes_learn(c);
	pthread_mutex_lock(&c->lock);
	/* The first stores do not wait longer than this for a node that does not tell its space. */
	bool begins = !c->space_known && c->space_us &&
		      clock_mono_us() >= c->space_us + CONTENT_PATIENCE_MS * 1000;
	bool all = begins || c->deferred, asks = c->space_wanted;
	c->space_known |= begins;
	c->deferred = false;
	pthread_mutex_unlock(&c->lock);
	if (asks)
		content_nodes_refresh(c);
	look_at_jobs(c, all);
	content_send_given_up(c);
	pthread_mutex_lock(&c->lock);
	c->ticking = c->deferred;
	if (c->running[0].n + c->running[1].n > 0 || c->given_up.len > 0)
		content_keep_ticking(c);
	pthread_mutex_unlock(&c->lock);
}

/* --- the beginning and the end --- */

int content_job_start(struct content_job *take_job, struct err *e)
{
	static const unsigned most[2] = {CONTENT_LOADS_MAX, CONTENT_STORES_MAX};
	struct content_job *job = take_job;
	struct fs_content *c = job->content;
	bool stores = job->stores;
	int rc = 0;

	pthread_mutex_lock(&c->lock);
	if (c->closing) {
		rc = err_set(e, ERR_CLOSED, "the file system is being closed");
	} else if (c->waiting[stores].n == CONTENT_WAITING_MAX) {
		rc = err_set(e, ERR_BUSY, "too many chunks are waiting");
	} else if (c->running[stores].n < most[stores]) {
		job->end_us = clock_mono_us() + CONTENT_LIMIT_MS * 1000;
		list_add(&c->running[stores], job);
		atomic_fetch_add(&job->refs, 1);
		content_keep_ticking(c);
	} else {
		list_add(&c->waiting[stores], job);
	}
	bool runs = rc == 0 && job->end_us;
	pthread_mutex_unlock(&c->lock);
	if (runs)
		begin(job);
	if (rc || runs)
		content_job_unref(job);
	return rc;
}

void content_job_stop(struct fs_content *c)
{
	struct err why = {0};

	err_set(&why, ERR_CLOSED, "the file system was closed before the response arrived");
	for (;;) {
		struct content_job *job = NULL;
		pthread_mutex_lock(&c->lock);
		for (unsigned k = 0; k < 4 && !job; k++)
			job = k < 2 ? c->running[k].first : c->waiting[k - 2].first;
		if (job)
			atomic_fetch_add(&job->refs, 1);
		pthread_mutex_unlock(&c->lock);
		if (!job)
			return;
		job_end(job, ERR_CLOSED, slice_str(""), &why);
		content_job_unref(job);
	}
}
