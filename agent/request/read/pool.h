/* The pool: threads that read, each with its own connections.
 *
 * It takes jobs whose index is applied and visible. Waiting reads of the same namespace share a
 * read transaction. If the client left the mode open, a job may turn out to be a write here; it is
 * then passed to its executor.
 *
 * Bounds: when queued_requests jobs wait, pool_submit fails further ones with ERR_BUSY.
 */
#ifndef DROVER_AGENT_REQUEST_READ_POOL_H
#define DROVER_AGENT_REQUEST_READ_POOL_H

#include "agent/executor/job.h"

#define POOL_STREAMS_MAX 128

struct read_pool;
int pool_new(struct read_pool **ret_pool, struct service *svc, struct err *e);
int pool_run(struct read_pool *p, struct err *e); /* starts the threads */
/* Answers the waiting jobs and ends the threads. */
void pool_stop(struct read_pool *p);

/* Without threads (step.h): runs one worker once. */
void pool_step(struct read_pool *p, unsigned worker);
bool pool_waits(struct read_pool *p);

/* Any thread: a store has moved to another directory (store_replace). All readers, idle ones too,
 * close their files in the old one. */
void pool_moved(struct read_pool *p);

void pool_submit(struct job *take_job); /* any thread */
/* Executes and answers a short read on the caller's thread, if it has a reader (pool_here.h).
 * false: use pool_submit. */
bool pool_read_here(struct read_pool *p, struct job *job);
/* Submits many jobs at once: a list linked by mail.next. */
void pool_submit_list(struct read_pool *p, struct job *take_list, size_t n);

/* Call on a worker before it waits for its client (read/result_stream.h). For the rest of its job
 * it no longer counts as a reader, and another thread takes its place if needed. false:
 * POOL_STREAMS_MAX workers are streaming, or half as many for the same user. */
bool pool_stream_begins(struct read_pool *p);
unsigned pool_streaming(struct read_pool *p); /* their number; any thread */
struct result_streams *pool_streams(struct read_pool *p);

#endif
