/* A namespace's worker thread (online.h): what its jobs share. Private to agent/store/online. */
#ifndef DROVER_AGENT_STORE_ONLINE_WORKER_H
#define DROVER_AGENT_STORE_ONLINE_WORKER_H

#include "agent/store/online/change.h"

#define WORKER_TURN_US 20000
#define WORKER_IDLE_US 20000
#define WORKER_SPARE_BYTES (256u << 20) /* disk space to leave free */

struct worker {
	struct namespace *ns;
	struct connection file; /* the namespace's */
	/* NULL: it is removing hidden tables or reclaiming space, which stops when a schema change
	 * is to be prepared. */
	struct change *change;
	uint64_t disk_checked_ms;
};

/* The thread; its argument is the namespace. */
void *worker_thread(void *namespace);

/* Whether the current job is to end. Then its functions fail with worker_stopped(). */
bool worker_is_over(const struct worker *w);
int worker_stopped(struct err *e);
void worker_report(struct worker *w, enum online_state state, unsigned percent);

/* Opens w->file, unless it is open and still the namespace's. */
int worker_open_file(struct worker *w, struct err *e);
int worker_begin_turn(struct worker *w, struct err *e);
/* Pauses if the writer has work too. */
void worker_end_turn(struct worker *w, unsigned pause_us);
/* Repeats the step, each time in a turn and a transaction, until it returns 1. */
typedef int worker_step(struct worker *w, void *ctx, uint64_t until_us, struct err *e);
int worker_repeat(struct worker *w, worker_step *step, void *ctx, struct err *e);

/* Removes all hidden tables. No draft may have any. */
int worker_collect(struct worker *w, struct err *e);

#endif
