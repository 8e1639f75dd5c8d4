/* Readers without a thread, with which event loops run their own short reads. Waking another thread
 * would cost more than such a read.
 *
 * A request names its reader in local_request.here. If it need not wait, it runs inside
 * local_sql(). Otherwise, as when the leader must confirm it, it is queued for the loop once its
 * data is visible. Consecutive reads share a read transaction until one needs newer data.
 *
 * The pool's threads take over a read that fails or needs more than a millisecond, and most reads
 * of a text that is often slow. They also take what is still queued after a few milliseconds, and
 * all reads for a while after one has waited for the disk.
 *
 * Bounds: the queue has only the loop's own requests. A reader lasts as long as the pool.
 * Threads: one at a time for each reader.
 */
#ifndef DROVER_AGENT_REQUEST_READ_POOL_HERE_H
#define DROVER_AGENT_REQUEST_READ_POOL_HERE_H

#include "common/err.h"

struct local_reader;
struct read_pool;

/* wake(ctx) requests a call of pool_here_run(). It is called on any thread, and must not block. */
int pool_here_new(struct local_reader **ret_reader, struct read_pool *p, void (*wake)(void *ctx),
		  void *ctx, struct err *e);
/* Runs the queued reads. */
void pool_here_run(struct local_reader *r);
/* Ends the read transaction. Call it before the thread waits for anything. */
void pool_here_rest(struct local_reader *r);
/* Is the calling thread one of the pool's? */
bool pool_is_reader_thread(void);

#endif
