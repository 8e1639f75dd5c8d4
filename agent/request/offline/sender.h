/* Sends one queue of a replica to the leader, in order and one batch at a time.
 *
 * The leader answers with its position in the queue, from which the next batch starts. So a batch
 * may be lost or repeated, and nothing about the sender needs to survive a restart. While the
 * group has other writers, it pauses after each batch, so that they keep three quarters of the
 * leader's time.
 *
 * A batch needs all its rows unlocked at once, which busy rows may never be. So batches shrink
 * after a lock timeout, and grow again as they succeed.
 *
 * Threads: the offline thread; the answer arrives on another, and only calls `wake`.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_SENDER_H
#define DROVER_AGENT_REQUEST_OFFLINE_SENDER_H

#include "agent/request/offline/queue_file.h"
#include "common/client.h"

#include <stdatomic.h>

struct service;

/* Zeroed at first, except for the first two. */
struct offline_sender {
	void (*wake)(void *ctx);
	void *ctx;
	struct caller *caller;
	uint64_t merged;      /* the number of the last transaction that the leader has */
	size_t merged_len;    /* … where it ends in the queue */
	uint64_t index;	      /* … and the log index up to which that is committed */
	uint64_t sent_us;     /* when the pending batch was sent; 0: there is none */
	uint64_t next_us;     /* earliest time for the next batch */
	uint64_t progress_us; /* of the last answer */
	size_t answered_len;  /* … and the queue's length then */
	struct err failure;   /* of the last batch; code 0: none */
	unsigned halvings;    /* of the size of a batch */
	/* The answer, valid once `answered` is set. */
	atomic_bool answered;
	struct err outcome;
	uint64_t position, position_index;
};

/* Takes an answer, and sends more of the queue if `client` is not NULL. Returns the monotonic time
 * of the next step, in us. */
uint64_t sender_step(struct offline_sender *s, struct service *svc, struct client *client,
		     const struct queue_file *file, struct slice queue);
/* Whether all of a queue of this length will probably be merged in a moment. */
bool sender_is_finishing(const struct offline_sender *s, size_t queue_len);
/* Whether the queue was written in another cluster, or this node does not know its own yet. Only a
 * restored namespace takes it then. */
bool sender_is_foreign(const struct service *svc, const struct queue_file *file);
void sender_done(struct offline_sender *s); /* no batch may be pending */

#endif
