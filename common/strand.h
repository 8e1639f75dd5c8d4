/* Strands: work that only one thread does at a time, whichever that is.
 *
 * A strand has a thread of its own, which sleeps until somebody has put work where `run` finds it
 * and says so with strand_call. Waking that thread takes 20 to 60 µs, more than most pieces of
 * work. So a thread that serves requests may do the work itself: between strand_gather and
 * strand_help calls are only noted, and strand_help then runs the strands that are idle, and those
 * that they call. One that is busy needs no help: whoever runs it looks for more work before
 * leaving. A strand that has more work after a few rounds is left to its own thread, so under load
 * everything is queued and done in batches.
 *
 * A strand is quick if its `run` never waits for a disk or a database. Quick ones come first, and
 * the threads of the others run them too when their own work has called them. A `run` that is about
 * to take longer says so with strand_pass_on, so that what it has called need not wait for its end.
 * The exception is a strand that syncs: if its last run was fast, the others wait until it is done.
 *
 * Nobody ever waits for a strand, and a strand never runs inside another's `run`.
 *
 * Threads: any may call, gather and help; strand_start and strand_stop: the owner.
 */
#ifndef DROVER_COMMON_STRAND_H
#define DROVER_COMMON_STRAND_H

#include "common/err.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdint.h>

#define STRAND_SYNC_US 1000

struct strand {
	/* Does the work there is; returns the monotonic time in us at which to call it again. */
	uint64_t (*run)(void *ctx);
	void *ctx;
	bool quick;
	bool syncs;	    /* set after strand_init: `run` waits for the disk each time */
	atomic_bool slow;   /* and did so for more than STRAND_SYNC_US the last time */
	atomic_bool called; /* since `run` last began */

	/* Its thread sleeps here, and not on a condition variable: that would leave the lock marked
	 * as contended, and its next unlock would cost a system call. */
	sem_t wake;
	pthread_mutex_t lock; /* guards the following */
	pthread_t thread;
	bool running, stopping;
	bool busy;		  /* some thread runs it */
	uint64_t due_us;	  /* as `run` returned it */
	uint64_t sleeps_until_us; /* 0: its thread does not sleep, or was woken */
};

void strand_init(struct strand *s, uint64_t (*run)(void *ctx), void *ctx, bool quick);
/* Starts the strand's thread, with all signals blocked. It runs once at first. */
int strand_start(struct strand *s, const char *name, struct err *e);
/* When it returns, nobody runs the strand, and nobody will. Work may be left. */
void strand_stop(struct strand *s);
void strand_done(struct strand *s);

/* There is work. Without a thread (before strand_start) it is only noted. */
void strand_call(struct strand *s);

/* may_stay: this thread may take the time that strands need. If it may not, their own threads are
 * woken. */
void strand_gather(void);
void strand_help(bool may_stay);
/* strand_help for a thread that must stay responsive: does not run strands that sync. */
void strand_help_briefly(void);
/* For a busy thread: runs only the quick ones. */
void strand_help_quickly(void);
/* Wakes the threads of the strands that this thread has noted. */
void strand_pass_on(void);

#endif
