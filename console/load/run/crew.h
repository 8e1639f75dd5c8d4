/* The callers of a worker: threads with a connection each, which do the same work until there is no
 * more, the time is over, or one of them fails.
 *
 * While they run, the calling thread prints a line for each interval, sends it to the coordinator,
 * and adds it to the result.
 *
 * Threads: the crew's functions are called from one; crew_… functions that take a member are called
 * by that member.
 */
#ifndef DROVER_CONSOLE_LOAD_RUN_CREW_H
#define DROVER_CONSOLE_LOAD_RUN_CREW_H

#include "console/load/pace.h"
#include "console/load/tally.h"
#include "console/load/run/join.h"
#include "console/load/run/session.h"
#include "console/load/run/worker.h"

struct crew;

struct crew_member {
	struct crew *crew;
	uint32_t id; /* from 0 */
	pthread_t thread;
	struct session session;
	struct tally_caller tally;
	/* By index in worker_options.schema; NULL: not needed so far. */
	struct rows **rows;
};

struct crew {
	const struct worker_options *o;
	struct join *join; /* NULL: no coordinator */
	enum join_phase phase;
	/* Called when all have a connection, before they begin; may be NULL. */
	void (*begin)(struct crew *c, uint64_t now_us);
	int (*work)(struct crew_member *m, struct err *e);
	/* Gets the phase as it stands, every second; may be NULL. */
	void (*save)(struct crew *c, const struct result_phase *so_far);
	void *ctx;	     /* for `work` */
	uint64_t rows_n;     /* while filling: how many there are to write */
	uint64_t counted_us; /* what was planned before this time (clock_mono_us) is not counted */
	uint64_t ends_us;    /* what is planned from then on is not part of the run; 0: no end */
	struct pace pace;
	uint32_t members_n;
	/* Set by crew_run: */
	struct crew_member *members;
	struct tally tally;
	atomic_bool stop;
	_Atomic uint32_t connected; /* or failed to connect once */
	_Atomic uint32_t running;
	_Atomic uint64_t ended_us;
	pthread_mutex_t lock; /* protects all below */
	pthread_cond_t go;
	bool gone;
	struct err why; /* the first failure */
};

/* Runs `work` on members_n threads until all have ended, and puts counts, latencies and errors into
 * the phase and the result. Returns the first failure of a member, or ERR_CLOSED if `stopped`
 * returned true. */
int crew_run(struct crew *c, struct result *r, struct result_phase *phase, struct err *e);

/* The rows of a table, made by this member alone. */
int crew_rows(struct crew_member *m, uint32_t table, struct rows **ret_rows, struct err *e);

/* Does something with m->session.source until it is done, or fails in a way that would not change.
 * Repeats are counted. *lost is set when an attempt may have been done although it failed. */
int crew_insist(struct crew_member *m,
		int (*attempt)(struct crew_member *m, void *ctx, struct err *e), void *ctx,
		bool *lost, uint64_t planned_us, struct err *e);
/* Counts an operation that has ended, with its latency since planned_us. */
void crew_count(struct crew_member *m, struct tally_op *op, uint64_t planned_us, uint64_t now_us);

static inline bool crew_stops(const struct crew *c)
{
	return atomic_load_explicit(&c->stop, memory_order_relaxed);
}

#endif
