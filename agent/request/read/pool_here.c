#include "agent/request/read/pool_here.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/read/pool_state.h"
#include "common/clock.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <xxhash.h>

#define SLOW_US 10000	/* if a read took longer than this */
#define PAUSE_US 500000 /* and waited for the disk, the pool reads for this time */
#define QUEUE_US 4000	/* for one pool_here_run() */
#define TEXTS 1024
#define LONG_US 250 /* a queued read that takes longer is worth another thread */
#define STRIKES_MAX 8

/* A text whose reads were too long several times in a row is tried ever more rarely. */
struct backoff {
	uint8_t strikes;
	_Atomic uint8_t skips; /* needs no lock; a lost update does no harm */
};

struct local_reader {
	struct local_reader *next;
	void (*wake)(void *ctx);
	void *ctx;
	pthread_mutex_t queue_lock;
	struct job_list queue;

	/* Guards the rest. Other threads need it when a store moves, or to route a request again.
	 */
	pthread_mutex_t lock;
	struct pool_worker worker;
	uint64_t ns, index; /* its read transaction includes at least this entry, */
	uint64_t flushed;   /* and everything that the executor had flushed when it began */
	uint64_t paused_until_us;
	long blocks;		     /* read from disk so far */
	struct backoff texts[TEXTS]; /* by the hash of a request's first statement */
};

int pool_here_new(struct local_reader **ret_reader, struct read_pool *p, void (*wake)(void *ctx),
		  void *ctx, struct err *e)
{
	struct local_reader *r = malloc(sizeof *r);
	struct reader_options o = p->options;

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a reader");
	*r = (struct local_reader){.wake = wake, .ctx = ctx, .worker = {.pool = p, .here = true}};
	o.statement_ms_max = HERE_MS_MAX;
	o.low_priority_ms = 0;
	o.holds = true;
	int rc = reader_new(&r->worker.reader, &o, e);
	if (rc < 0) {
		free(r);
		return rc;
	}
	pthread_mutex_init(&r->queue_lock, NULL);
	pthread_mutex_init(&r->lock, NULL);
	job_list_init(&r->queue);
	pthread_mutex_lock(&p->lock);
	r->next = p->local_readers;
	p->local_readers = r;
	pthread_mutex_unlock(&p->lock);
	*ret_reader = r;
	return 0;
}

/* NULL: the job needs a thread of the pool. */
static struct local_reader *reader_of(const struct read_pool *p, const struct job *job)
{
	if (!job->local || job->kind != JOB_SQL || job->command || job->alone ||
	    job->request.offload || job->sql.attached.n ||
	    p->service->conf->statement_ms <= HERE_MS_MAX)
		return NULL;
	return job->local->here;
}

static void end_outdated_transaction(struct local_reader *r, const struct job *job)
{
	uint64_t flushed = executor_flushed(job->service->executors->of[job->group]);

	if (job->ns == r->ns && job->index <= r->index && flushed == r->flushed)
		return;
	reader_rest(r->worker.reader);
	r->ns = job->ns;
	r->index = job->index;
	r->flushed = flushed;
}

/* A thread that only waited for a processor is no slower than the pool's would be. */
static bool waited_for_disk(struct local_reader *r)
{
	struct rusage usage;

	if (getrusage(RUSAGE_THREAD, &usage) < 0)
		return true;
	bool more = usage.ru_inblock != r->blocks;
	r->blocks = usage.ru_inblock;
	return more;
}

static struct backoff *backoff_of(struct local_reader *r, const struct job *job)
{
	struct slice text = sql_first_statement(&job->sql).text;

	return &r->texts[XXH3_64bits(text.p, text.n) % TEXTS];
}

static bool take_skip(struct backoff *b)
{
	uint8_t skips = b->skips;

	if (skips > 0)
		b->skips = skips - 1;
	return skips > 0;
}

/* Updates the back-off after a read. A single slow read causes no skips, since it may have included
 * compiling the statement, or been preempted. */
static void note_length(struct backoff *b, bool too_long)
{
	if (!too_long && b->strikes == 0)
		return;
	b->strikes = too_long ? b->strikes + (b->strikes < STRIKES_MAX) : 0;
	b->skips = too_long ? (1u << b->strikes) - 2 : 0;
}

static bool try_read(struct local_reader *r, struct job *job, bool queued, uint64_t *ret_applied)
{
	struct backoff *b = backoff_of(r, job);
	uint64_t began_us = clock_mono_us();

	if (began_us < r->paused_until_us || take_skip(b))
		return false;
	if (job->sql.step == SQL_STEP_NONE)
		end_outdated_transaction(r, job);
	bool done = pool_try_read(&r->worker, job, ret_applied);
	uint64_t now_us = clock_mono_us();
	note_length(b,
		    job->request.status == ERR_TIMEOUT || (queued && now_us - began_us > LONG_US));
	if (now_us - began_us > SLOW_US && waited_for_disk(r))
		r->paused_until_us = now_us + PAUSE_US;
	return done;
}

static bool read_and_answer(struct read_pool *p, struct job *job, bool queued)
{
	struct local_reader *r = reader_of(p, job);
	uint64_t applied = 0;

	if (!r || pthread_mutex_trylock(&r->lock) != 0)
		return false;
	bool done = try_read(r, job, queued, &applied);
	pthread_mutex_unlock(&r->lock);
	if (done)
		pool_answer_reads(&job, 1, applied);
	else
		job->alone = true;
	return done;
}

bool pool_read_here(struct read_pool *p, struct job *job)
{
	return read_and_answer(p, job, false);
}

bool pool_here_takes(struct job *job)
{
	struct local_reader *r = reader_of(job->service->pool, job);

	if (!r)
		return false;
	if (take_skip(backoff_of(r, job))) {
		job->alone = true;
		return false;
	}
	pthread_mutex_lock(&r->queue_lock);
	bool first = !r->queue.first;
	job_list_add(&r->queue, job);
	pthread_mutex_unlock(&r->queue_lock);
	if (first)
		r->wake(r->ctx);
	return true;
}

void pool_here_run(struct local_reader *r)
{
	struct read_pool *p = r->worker.pool;
	uint64_t until_us = clock_mono_us() + QUEUE_US;
	struct job_list rest;

	pthread_mutex_lock(&r->queue_lock);
	struct job_list jobs = r->queue;
	job_list_init(&r->queue);
	pthread_mutex_unlock(&r->queue_lock);
	job_list_init(&rest);
	for (struct job *job; (job = job_list_take(&jobs));)
		if (clock_mono_us() > until_us || !read_and_answer(p, job, true))
			job_list_add(&rest, job);
	if (rest.first)
		pool_enqueue(p, rest.first, rest.n);
}

void pool_here_rest(struct local_reader *r)
{
	pthread_mutex_lock(&r->lock);
	if (r->worker.reader)
		reader_rest(r->worker.reader);
	r->index = 0;
	pthread_mutex_unlock(&r->lock);
}

void pool_here_moved(struct read_pool *p)
{
	for (struct local_reader *r = p->local_readers; r; r = r->next) {
		pthread_mutex_lock(&r->lock);
		r->worker.moved = r->worker.reader != NULL;
		pool_follow_moves(&r->worker);
		pthread_mutex_unlock(&r->lock);
	}
}

void pool_here_stop(struct read_pool *p)
{
	for (struct local_reader *r = p->local_readers; r; r = r->next) {
		pthread_mutex_lock(&r->lock);
		pool_worker_done(&r->worker);
		r->paused_until_us = UINT64_MAX;
		pthread_mutex_unlock(&r->lock);
	}
}
