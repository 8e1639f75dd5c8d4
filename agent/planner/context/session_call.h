/* The functions that the planner leaves to the session, because they may have to wait, or need its
 * state. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_SESSION_CALL_H
#define DROVER_AGENT_PLANNER_CONTEXT_SESSION_CALL_H

#include "common/buf.h"

#define CALLS_MAX 16 /* in a statement */

enum call_what {
	CALL_GET_LOCK,
	CALL_RELEASE_LOCK,
	CALL_RELEASE_ALL_LOCKS,
	CALL_IS_FREE_LOCK,
	CALL_IS_USED_LOCK,
	CALL_SLEEP,
	CALL_SNAPSHOT_INDEX,
	CALL_NONE,
};

/* What this function is; CALL_NONE: not one of them. */
enum call_what call_of(struct slice name);

#endif
