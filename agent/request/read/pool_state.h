/* Private to the pool: pool.c has the queue and the threads, pool_read.c the reading, and
 * pool_here.c the readers of event loops. */
#ifndef DROVER_AGENT_REQUEST_READ_POOL_STATE_H
#define DROVER_AGENT_REQUEST_READ_POOL_STATE_H

#include "agent/request/read/pool.h"
#include "agent/request/read/result_stream.h"
#include "agent/store/run/reader.h"

#include <pthread.h>

#define WORKERS_MAX 64 /* that are not streaming */
#define PLACES (WORKERS_MAX + POOL_STREAMS_MAX)
#define READS_TOGETHER 64
#define HERE_MS_MAX 1 /* time limit of a read on the caller's thread */

struct pool_worker {
	struct read_pool *pool;
	struct reader *reader; /* NULL: the worker is not in use */
	pthread_t thread;
	bool running;
	bool here;		     /* it belongs to an event loop, and has no thread */
	bool ended;		     /* its thread has finished */
	uint64_t user;		     /* hash of the user whose job it runs; 0: none */
	uint64_t streams_for;	     /* replaces `user` while the worker streams a result */
	uint64_t moves;		     /* moves of stores that it has noticed */
	bool moved;		     /* it must still close files in old directories */
	char *dirs[CORE_GROUPS_MAX]; /* each group's directory at last use; NULL: unused */
};

struct read_pool {
	struct service *service;
	struct reader_options options;
	pthread_mutex_t lock;
	pthread_cond_t filled;
	struct job_list jobs;
	unsigned idle;
	uint64_t taken; /* number of jobs taken so far */
	uint64_t moves; /* number of stores that changed directory */
	bool stop;
	unsigned readers; /* number of permanent workers */
	/* The permanent ones first; the thread `foreman` starts others when needed. */
	struct pool_worker workers[PLACES];
	unsigned busy;	    /* workers with a job */
	unsigned streaming; /* workers that are not counted in `busy` */
	struct result_streams streams;
	pthread_t foreman;
	pthread_cond_t crowded;
	bool foreman_runs, foreman_waits;
	struct local_reader *_Atomic local_readers; /* a list that only grows */
};

/* n > 1 only for reads that share a transaction. */
void pool_work(struct pool_worker *w, struct job **jobs, size_t n);
/* If a store has moved since the last call, checks all groups' directories and returns true. */
bool pool_follow_moves(struct pool_worker *w);
void pool_worker_done(struct pool_worker *w);
/* As pool_submit_list(), but always for the pool's threads. */
void pool_enqueue(struct read_pool *p, struct job *take_list, size_t n);
/* Runs a read within HERE_MS_MAX. false: it has failed, or needs a thread of the pool. */
bool pool_try_read(struct pool_worker *w, struct job *job, uint64_t *ret_applied);
void pool_answer_reads(struct job **jobs, size_t n, uint64_t applied);

/* true: the job is queued for its event loop. */
bool pool_here_takes(struct job *job);
/* The parts of pool_moved() and pool_stop() for these readers. */
void pool_here_moved(struct read_pool *p);
void pool_here_stop(struct read_pool *p);

#endif
