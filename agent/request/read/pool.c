#include "agent/request/read/pool_state.h"

#include "agent/request/base/service.h"
#include "agent/request/read/pool_here.h"
#include "common/cond.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define HELD_UP_MS 10 /* if no job was taken for so long, a worker is added */
#define IDLE_S 10     /* an extra worker ends after being idle for so long */
#define AGAIN_MS 100  /* after starting a thread has failed */
#define LONG_MS 100   /* a longer read gets a lower priority */
/* Namespaces that a worker keeps open. An extra worker serves only a few long reads, and keeps
 * fewer. */
#define CONNECTIONS 1024
#define EXTRA_CONNECTIONS 64

static thread_local struct pool_worker *self; /* NULL: not a thread of the pool */

bool pool_is_reader_thread(void)
{
	return self != NULL;
}

void pool_enqueue(struct read_pool *p, struct job *take_list, size_t n)
{
	struct job_list refused;

	job_list_init(&refused);
	pthread_mutex_lock(&p->lock);
	while (take_list) {
		struct job *job = take_list;
		take_list = (struct job *)job->mail.next;
		if (p->jobs.n >= p->service->conf->queued_requests || p->stop)
			job_list_add(&refused, job);
		else
			job_list_add(&p->jobs, job);
	}
	unsigned idle = p->idle;
	bool stop = p->stop, crowded = idle == 0 && p->foreman_waits;
	pthread_mutex_unlock(&p->lock);
	if (idle > 0 && n > READS_TOGETHER)
		pthread_cond_broadcast(&p->filled);
	else if (idle > 0)
		pthread_cond_signal(&p->filled);
	if (crowded)
		pthread_cond_signal(&p->crowded);
	for (struct job *job; (job = job_list_take(&refused));)
		job_fail(job, ERR_BUSY,
			 stop ? "this node is stopping"
			      : "too many reads are waiting on this node; try again");
}

void pool_submit_list(struct read_pool *p, struct job *take_list, size_t n)
{
	struct job_list rest;

	job_list_init(&rest);
	for (size_t i = 0; i < n; i++) {
		struct job *job = take_list;
		take_list = (struct job *)job->mail.next;
		if (!pool_here_takes(job))
			job_list_add(&rest, job);
	}
	if (rest.first)
		pool_enqueue(p, rest.first, rest.n);
}

void pool_submit(struct job *take_job)
{
	take_job->mail.next = NULL;
	pool_submit_list(take_job->service->pool, take_job, 1);
}

static bool share(const struct job *a, const struct job *b)
{
	return b->kind == JOB_SQL && !a->command && !b->command && b->sql.mode == SQL_READ &&
	       a->sql.step == SQL_STEP_NONE && b->sql.step == SQL_STEP_NONE && !a->alone &&
	       !b->alone && a->group == b->group && a->ns == b->ns;
}

static uint64_t user_of(const struct job *job)
{
	uint64_t hash = 14695981039346656037u; /* FNV-1a */

	for (const char *c = job->local || job->call ? job_user(job) : ""; *c; c++)
		hash = (hash ^ (uint8_t)*c) * 1099511628211u;
	return hash | 1;
}

/* A user with many long reads in progress has to wait, and other users go first. */
static bool has_full_share(const struct read_pool *p, const struct job *job)
{
	uint64_t user = user_of(job);
	unsigned n = 0;

	for (unsigned i = 0; i < PLACES; i++)
		n += p->workers[i].user == user;
	return n >= WORKERS_MAX / 2;
}

/* Takes the first job that may run now; the others keep their order. */
static struct job *take_first(struct read_pool *p)
{
	struct job_list rest;
	struct job *found = NULL;

	if (p->busy < WORKERS_MAX / 2)
		return job_list_take(&p->jobs);
	job_list_init(&rest);
	for (struct job *job; (job = job_list_take(&p->jobs));) {
		if (!found && !has_full_share(p, job))
			found = job;
		else
			job_list_add(&rest, job);
	}
	if (rest.first)
		p->jobs = rest;
	return found;
}

static bool is_extra(const struct pool_worker *w)
{
	return w >= &w->pool->workers[w->pool->readers];
}

/* false: it was idle for so long that it is not needed. */
static bool wait_for_job(struct pool_worker *w)
{
	struct read_pool *p = w->pool;

	p->idle++;
	int rc = is_extra(w) ? cond_wait_us(&p->filled, &p->lock, IDLE_S * 1000000)
			     : pthread_cond_wait(&p->filled, &p->lock);
	p->idle--;
	return rc != ETIMEDOUT;
}

/* Ends the worker's job. The caller holds the lock. */
static void let_go(struct pool_worker *w)
{
	w->pool->busy -= w->user != 0;
	w->pool->streaming -= w->streams_for != 0;
	w->user = w->streams_for = 0;
}

bool pool_stream_begins(struct read_pool *p)
{
	unsigned same_user = 0;

	if (!self)
		return false;
	pthread_mutex_lock(&p->lock);
	uint64_t user = self->user;
	for (unsigned i = 0; i < PLACES; i++)
		same_user += p->workers[i].streams_for == user;
	bool may = p->streaming < POOL_STREAMS_MAX && same_user < POOL_STREAMS_MAX / 2;
	if (may) {
		let_go(self);
		self->streams_for = user;
		p->streaming++;
	}
	pthread_mutex_unlock(&p->lock);
	pthread_cond_signal(&p->filled); /* a job of this user may have waited for its share */
	pthread_cond_signal(&p->crowded);
	return may;
}

unsigned pool_streaming(struct read_pool *p)
{
	pthread_mutex_lock(&p->lock);
	unsigned n = p->streaming;
	pthread_mutex_unlock(&p->lock);
	return n;
}

struct result_streams *pool_streams(struct read_pool *p)
{
	return &p->streams;
}

/* Takes the next job, and with a read all reads of the same namespace that directly follow it.
 * Returns 0 if the pool stops, a store has moved, the worker is not needed, or `wait` is false and
 * there is no job. */
static size_t take(struct pool_worker *w, bool wait, struct job **ret_jobs)
{
	struct read_pool *p = w->pool;
	struct job *job;
	size_t n = 0;

	pthread_mutex_lock(&p->lock);
	let_go(w);
	while (!(job = take_first(p)) && wait && !p->stop && w->moves == p->moves)
		wait = wait_for_job(w);
	if (job) {
		w->user = user_of(job);
		p->busy++;
		p->taken++;
		ret_jobs[n++] = job;
		while (n < READS_TOGETHER && p->jobs.first && share(job, job) &&
		       share(job, p->jobs.first))
			ret_jobs[n++] = job_list_take(&p->jobs);
	}
	bool more = p->jobs.first && p->idle > 0;
	w->moved = w->moves != p->moves;
	w->moves = p->moves;
	pthread_mutex_unlock(&p->lock);
	if (more)
		pthread_cond_signal(&p->filled);
	return n;
}

void pool_moved(struct read_pool *p)
{
	pthread_mutex_lock(&p->lock);
	p->moves++;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_broadcast(&p->filled);
	pool_here_moved(p);
}

void pool_worker_done(struct pool_worker *w)
{
	reader_free(w->reader);
	w->reader = NULL;
	for (uint32_t g = 0; g < CORE_GROUPS_MAX; g++) {
		free(w->dirs[g]);
		w->dirs[g] = NULL;
	}
}

/* A thread that has lowered its priority cannot raise it again: it ends, and the foreman starts
 * another one. */
static void *run(void *arg)
{
	struct pool_worker *w = arg;
	struct read_pool *p = w->pool;
	struct job *jobs[READS_TOGETHER];
	bool more = true;

	self = w;
	while (more && !thread_priority_is_low()) {
		size_t n = take(w, true, jobs);
		more = pool_follow_moves(w) || n > 0;
		if (n > 0)
			pool_work(w, jobs, n);
	}
	if (!more && is_extra(w))
		pool_worker_done(w);
	pthread_mutex_lock(&p->lock);
	let_go(w);
	w->ended = true;
	self = NULL;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_signal(&p->crowded);
	return NULL;
}

void pool_step(struct read_pool *p, unsigned worker)
{
	struct pool_worker *w = &p->workers[worker % p->readers];
	struct job *jobs[READS_TOGETHER];
	size_t n = take(w, false, jobs);

	pool_follow_moves(w);
	if (n > 0)
		pool_work(w, jobs, n);
}

bool pool_waits(struct read_pool *p)
{
	pthread_mutex_lock(&p->lock);
	bool waits = p->jobs.first != NULL;
	pthread_mutex_unlock(&p->lock);
	return waits;
}

int pool_new(struct read_pool **ret_pool, struct service *svc, struct err *e)
{
	const struct agent_conf *conf = svc->conf;
	struct read_pool *p = calloc(1, sizeof *p);
	int rc = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for the readers");
	p->service = svc;
	p->readers = conf->readers < WORKERS_MAX ? conf->readers : WORKERS_MAX;
	p->options = (struct reader_options){
		.vfs = svc->env->vfs,
		.cache_kib = conf->reader_cache_kib,
		.statements_max = conf->statements,
		.connections_max = CONNECTIONS,
		.rows_max = conf->rows,
		.answer_bytes_max = conf->answer_bytes,
		.statement_ms_max = conf->statement_ms,
		.low_priority_ms = LONG_MS,
	};
	pthread_mutex_init(&p->lock, NULL);
	cond_init_monotonic(&p->filled);
	pthread_cond_init(&p->crowded, NULL);
	job_list_init(&p->jobs);
	result_streams_init(&p->streams);
	for (unsigned i = 0; i < PLACES; i++)
		p->workers[i].pool = p;
	for (unsigned i = 0; i < p->readers && rc == 0; i++)
		rc = reader_new(&p->workers[i].reader, &p->options, e);
	*ret_pool = p;
	return rc;
}

static int start(struct pool_worker *w)
{
	int rc = thread_start(&w->thread, "reader", run, w);

	if (rc == 0)
		w->running = true;
	return rc;
}

/* --- the foreman --- */

/* The threads that are not streaming. */
static unsigned count_readers(const struct read_pool *p)
{
	unsigned n = 0;

	for (unsigned i = 0; i < PLACES; i++)
		n += p->workers[i].running && !p->workers[i].ended;
	return n - p->streaming;
}

/* A worker whose thread has ended or was not started: a permanent one, or with `extra` another one.
 * NULL: all are running. */
static struct pool_worker *find_place(struct read_pool *p, bool extra)
{
	if (extra && count_readers(p) >= WORKERS_MAX)
		return NULL;
	for (unsigned i = extra ? p->readers : 0; i < (extra ? PLACES : p->readers); i++) {
		if (!p->workers[i].running || p->workers[i].ended)
			return &p->workers[i];
	}
	return NULL;
}

/* Only the foreman touches workers without a thread. */
static void start_anew(struct read_pool *p, struct pool_worker *w)
{
	struct err e;

	if (w->running)
		pthread_join(w->thread, NULL);
	w->running = w->ended = false;
	struct reader_options o = p->options;
	if (is_extra(w))
		o.connections_max = EXTRA_CONNECTIONS;
	bool ready = w->reader || reader_new(&w->reader, &o, &e) == 0;
	if (!ready || start(w) != 0)
		usleep(AGAIN_MS * 1000);
}

/* Has no worker taken a job for HELD_UP_MS although some are waiting? */
static bool is_held_up(struct read_pool *p)
{
	uint64_t taken = p->taken;

	pthread_mutex_unlock(&p->lock);
	usleep(HELD_UP_MS * 1000);
	pthread_mutex_lock(&p->lock);
	return p->taken == taken && p->idle == 0 && p->jobs.first && !p->stop;
}

/* Adds a worker when all others are busy with long reads or streams, and jobs are waiting. It ends
 * after being idle for a while. Short reads never cause this, however many there are. */
static void *watch(void *arg)
{
	struct read_pool *p = arg;

	pthread_mutex_lock(&p->lock);
	while (!p->stop) {
		struct pool_worker *w = find_place(p, false);
		if (!w && p->jobs.first && p->idle == 0) {
			bool few = count_readers(p) < p->readers;
			w = few || is_held_up(p) ? find_place(p, true) : NULL;
		} else if (!w) {
			p->foreman_waits = true;
			pthread_cond_wait(&p->crowded, &p->lock);
			p->foreman_waits = false;
		}
		if (!w)
			continue;
		pthread_mutex_unlock(&p->lock);
		start_anew(p, w);
		pthread_mutex_lock(&p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	return NULL;
}

int pool_run(struct read_pool *p, struct err *e)
{
	int rc = 0;

	for (unsigned i = 0; i < p->readers && rc == 0; i++)
		rc = start(&p->workers[i]);
	if (rc == 0)
		rc = thread_start(&p->foreman, "foreman", watch, p);
	if (rc != 0)
		return err_sys(e, ERR_IO, rc, "cannot start a reader thread");
	p->foreman_runs = true;
	return 0;
}

void pool_stop(struct read_pool *p)
{
	pthread_mutex_lock(&p->lock);
	p->stop = true;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_broadcast(&p->filled);
	pthread_cond_signal(&p->crowded);
	if (p->foreman_runs)
		pthread_join(p->foreman, NULL);
	for (unsigned i = 0; i < PLACES; i++) {
		if (p->workers[i].running)
			pthread_join(p->workers[i].thread, NULL);
	}
	/* Answers the remaining jobs, or all if there are no threads. */
	run(&p->workers[0]);
	for (unsigned i = 0; i < PLACES; i++)
		pool_worker_done(&p->workers[i]);
	pool_here_stop(p);
}
