/* Frees this node's disk sooner than the regular collection (care.h) would.
 *
 * A chunk goes in two steps. When no file system needs it any more, which includes the end of the
 * trash period, tidy.h moves it to the node's trash. There it normally stays for another day.
 *
 *   the disk is short of space       both steps at once, for all file systems
 *   the trash period is 0            both steps within seconds, for that file system
 *   chunks far exceed the quota      the same, and clients cannot store more chunks
 *   CHUNK_RECLAIM                    the first step at once, and with CHUNK_RECLAIM_DELETE both
 *
 * The metadata enforce a quota only when chunks are put into a file, which is after they were
 * stored. The limit here bounds what a client can store and never use.
 *
 * This module only decides when to look. Whether a chunk may go is always decided by tidy.h, with a
 * list of owners that was read just before.
 *
 * Threads: reclaim_step on the thread that looks after the directory; reclaim_request on any.
 */
#ifndef DROVER_AGENT_CHUNKS_RECLAIM_H
#define DROVER_AGENT_CHUNKS_RECLAIM_H

#include "agent/chunks/tidy.h"

#include <pthread.h>

#define RECLAIM_REQUESTS_MAX 16

struct reclaim {
	size_t volumes_n; /* on the disk when the owners were last listed */
	uint64_t due_ms;
	pthread_mutex_t lock; /* guards the rest */
	struct reclaim_request {
		struct chunk_id id;
		uint64_t received_ms;
		bool deletes;
		struct err result;
	} requests[RECLAIM_REQUESTS_MAX]; /* a ring */
	uint64_t received, finished;
};

void reclaim_init(struct reclaim *r);
/* Does what is due. Call it about twice a second. */
int reclaim_step(struct reclaim *r, struct tidy *t, struct err *e);
/* CHUNK_RECLAIM. Returns ERR_BUSY until the work for this id is finished, and then its result. */
int reclaim_request(struct reclaim *r, const struct chunk_request *request, struct err *e);

#endif
