/* One preparation, shared by online.c and the worker. Private to agent/store/online. */
#ifndef DROVER_AGENT_STORE_ONLINE_CHANGE_H
#define DROVER_AGENT_STORE_ONLINE_CHANGE_H

#include "agent/store/namespace.h"
#include "agent/store/online/draft.h"
#include "agent/store/online/rowids.h"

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
	/* The worker's. Once it has been ready, they belong to whoever has the turn. */
	struct rowids missing; /* rows that were removed from the draft, to be added again */
	size_t more_rows;      /* in a step of catching up, beyond the minimum */
	struct draft draft;
};

void change_free(struct change *c);
/* Brings rows up to date until the monotonic time until_us, in a transaction of the draft's
 * connection. Returns 1 when none is left. A failure is recorded in `progress`. */
int change_catch_up(struct namespace *ns, struct change *c, uint64_t until_us);
void change_fail(struct namespace *ns, struct change *c, enum online_state state,
		 const struct err *e);

#endif
