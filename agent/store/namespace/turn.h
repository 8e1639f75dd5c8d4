/* Lets a second connection write to a namespace's file between the writer's transactions.
 *
 * SQLite would serialize the two by itself, but with sleeps, and the writer's transaction stays
 * open for seconds. During a turn the file has all that the store has executed or applied, and
 * nothing speculative.
 *
 * Threads: turn_writer_*: the store's; the others: one other thread.
 */
#ifndef DROVER_AGENT_STORE_NAMESPACE_TURN_H
#define DROVER_AGENT_STORE_NAMESPACE_TURN_H

#include <pthread.h>
#include <stdatomic.h>

struct turn {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool writing;	/* the writer has a transaction, or is restoring one */
	bool wanted;	/* the other thread has the turn, or is next */
	bool contested; /* the writer was active since the last turn_end() */
	bool taken;	/* a turn has ended since the writer was last active */
};

void turn_init(struct turn *t);
void turn_done(struct turn *t);

/* Waits for the end of a turn that has begun or is next. Returns whether there has been one since
 * the last call. */
bool turn_writer_begins(struct turn *t);
void turn_writer_ends(struct turn *t);
bool turn_writer_is_awaited(struct turn *t);

/* Calls ask() from time to time, which is to make the writer commit. false: *stop was set, and
 * turn_end() must not follow. */
bool turn_begin(struct turn *t, void (*ask)(void *ctx), void *ctx, const atomic_bool *stop);
/* Returns whether the writer has work too. */
bool turn_end(struct turn *t);

#endif
