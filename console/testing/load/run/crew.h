/* The callers of a worker: threads with a connection each, which do the same work until there is no
 * more, the time is over, or one of them fails.
 *
 * While they run, the calling thread measures what they do (crew_watch.h).
 *
 * Threads: the crew's functions are called from one; crew_… functions that take a member are called
 * by that member.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_CREW_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_CREW_H

#include "console/testing/load/pace.h"
#include "console/testing/load/tally.h"
#include "console/testing/load/run/join.h"
#include "console/testing/load/run/session.h"
#include "console/testing/load/run/worker.h"

struct crew;

/* A kind of operation that is counted separately. */
struct crew_kind {
	const char *name;
	double weight;
	bool writes;
};

/* What some of the members have measured of one kind. */
struct crew_stripe {
	pthread_mutex_t lock;
	struct result_counts counts;
	struct hist latency;
};

struct crew_member {
	struct crew *crew;
	uint32_t id; /* from 0 */
	pthread_t thread;
	struct session session;
	struct tally_caller tally;
	uint32_t kind;	     /* of the operation under way; set before crew_insist */
	atomic_bool waiting; /* it is waiting for the server */
	bool prepared;
	/* By index in worker_options.schema; NULL: not needed so far. */
	struct rows **rows;
};

struct crew {
	const struct worker_options *o;
	struct join *join; /* NULL: no coordinator */
	enum join_phase phase;
	const struct source_kind *source; /* opens the connections; NULL: o->kind */
	const struct crew_kind *kinds;
	uint32_t kinds_n;  /* may be 0 */
	bool at_most_once; /* what timed out or may have been done is not repeated */
	/* Attempted by each member, with a connection, before its first round; may be NULL. */
	int (*prepare)(struct crew_member *m, void *unused, struct err *e);
	/* Called when all have a connection, before they begin; may be NULL. */
	void (*begin)(struct crew *c, uint64_t now_us);
	int (*work)(struct crew_member *m, struct err *e);
	/* Gets the round as it stands, every second; may be NULL. */
	void (*save)(struct crew *c, const struct result_phase *so_far);
	void *ctx;	     /* for `work` */
	uint64_t rows_n;     /* while filling: how many there are to write */
	uint64_t counted_us; /* what was planned before this time (clock_mono_us) is not counted */
	uint64_t ends_us;    /* what is planned from then on is not part of the run; 0: no end */
	uint32_t offset_ms;  /* length of the phase's earlier rounds */
	struct load_pace pace;
	uint32_t members_n;
	/* Set by the functions below: */
	struct crew_member *members;
	struct crew_stripe *stripes; /* TALLY_STRIPES for each kind */
	struct load_tally tally;
	atomic_bool stop;
	_Atomic uint32_t connected; /* members that connected, or failed to once */
	_Atomic uint32_t running;
	_Atomic uint64_t ended_us;
	pthread_mutex_t lock; /* protects all below */
	pthread_cond_t go;
	bool gone;
	struct err why; /* the first failure */
};

/* Call crew_close after a failure too. */
int crew_open(struct crew *c, struct err *e);
/* Runs `work` on members_n threads until all have ended, appends what was measured to the phase,
 * and adds the errors to the result. Connections stay open for the next round. Returns the first
 * failure of a member, or ERR_CLOSED if `stopped` returned true. */
int crew_round(struct crew *c, struct result *r, struct result_phase *phase, struct err *e);
void crew_close(struct crew *c);
/* Calls crew_open, crew_round and crew_close. */
int crew_run(struct crew *c, struct result *r, struct result_phase *phase, struct err *e);

/* The rows of a table, made by this member alone. */
int crew_rows(struct crew_member *m, uint32_t table, struct rows **ret_rows, struct err *e);

/* Calls `attempt`, which uses m->session.source, until it succeeds or fails in a way that a retry
 * would not change. Failures are counted, the last one with its latency. *lost is set when an
 * attempt may have taken effect although it failed. */
int crew_insist(struct crew_member *m,
		int (*attempt)(struct crew_member *m, void *ctx, struct err *e), void *ctx,
		bool *lost, uint64_t planned_us, struct err *e);
/* Counts an operation that has succeeded, with its latency since planned_us. */
void crew_count(struct crew_member *m, struct tally_op *op, uint64_t planned_us, uint64_t now_us);

static inline bool crew_stops(const struct crew *c)
{
	return atomic_load_explicit(&c->stop, memory_order_relaxed);
}

#endif
