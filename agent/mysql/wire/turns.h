/* Two threads of which one serves clients at a time.
 *
 * The thread that has the turn may leave for other work, which is usually brief: with a single
 * client it does the request's work itself, since waking another thread takes longer. If it stays
 * away for TURNS_AWAY_MS, the other thread takes the turn, so that no client waits for another's
 * long statement.
 *
 * The other thread polls for that only while there are such absences, and sleeps otherwise.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_TURNS_H
#define DROVER_AGENT_MYSQL_WIRE_TURNS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#define TURNS_AWAY_MS 10

struct turns {
	/* Since when the thread with the turn is away; 0: it serves. */
	atomic_uint_fast64_t away_ms;
	atomic_bool watched; /* the other thread looks at away_ms every TURNS_AWAY_MS */
	atomic_uint waiting_n;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool stop; /* guarded by `lock` */
};

/* The first thread that waits gets the turn at once. */
void turns_init(struct turns *t);
/* Waits for the turn; false: turns_stop was called. */
bool turns_wait(struct turns *t);
/* false: the other thread is still away, so this one must not leave too. */
bool turns_has_stand_in(struct turns *t);
/* The calling thread has the turn and leaves. It passes the result to turns_return when it is back,
 * which says whether the turn is still its own; otherwise it must wait for it. */
uint64_t turns_leave(struct turns *t);
bool turns_return(struct turns *t, uint64_t left_ms);
void turns_stop(struct turns *t); /* any thread */

#endif
