/* One online schema change while it is being prepared (online.h), shared by online.c and the
 * worker. Private to agent/store/online. */
#ifndef DROVER_AGENT_STORE_ONLINE_CHANGE_H
#define DROVER_AGENT_STORE_ONLINE_CHANGE_H

#include "agent/store/namespace/namespace.h"
#include "agent/store/online/draft.h"
#include "agent/store/online/online.h"
#include "agent/store/online/rowids.h"

#define CHANGE_ROWS_MIN 8
#define CHANGE_ROWS_MAX 96
#define CHANGE_STEP_US 10000

/* Sizes the catch-up steps. They take fewer rows while those have to be read from the disk. The
 * fixed cost of a step is not counted, because smaller steps would only fall behind. */
struct change_pace {
	size_t more_rows;     /* beyond the minimum */
	uint64_t quickest_us; /* of all steps so far; 0: there was none */
};

struct change {
	struct blob *encoded;
	struct script script;
	atomic_uint_fast64_t lease_ms; /* 0: it has ended */
	/* Guarded by online.lock: */
	uint64_t request;
	uint64_t begun_ms, ready_ms;
	bool taken; /* by the worker, which then frees it */
	struct online_progress progress;
	struct rowids stale; /* rows whose version in the draft may be outdated */
	/* Owned by the worker; once the change has been ready, by the thread whose turn it is to
	 * write the file (namespace/turn.h). */
	struct rowids missing; /* rows that were removed from the draft, to be added again */
	struct change_pace removing, adding;
	struct draft draft;
};

void change_free(struct change *c);
/* Brings rows up to date until the monotonic time until_us, in a transaction of the draft's
 * connection. Returns 1 when none is left. A failure is recorded in `progress`. */
int change_catch_up(struct namespace *ns, struct change *c, uint64_t until_us);
void change_pace_learn(struct change_pace *p, uint64_t took_us);
void change_fail(struct namespace *ns, struct change *c, enum online_state state,
		 const struct err *e);

#endif
