/* Functions whose result has as many fractional-second digits as their arguments. */
#ifndef DROVER_AGENT_PLANNER_EXPR_TIMES_H
#define DROVER_AGENT_PLANNER_EXPR_TIMES_H

#include "agent/planner/expr/resolve.h"

/* TIME(), TIMEDIFF(), SEC_TO_TIME() …; false: it is none of them. */
bool times_call(struct emit *m, const struct ast *x, struct typed *ret);
/* x + INTERVAL by unit */
struct typed times_shift(struct emit *m, const struct ast *x, const struct ast *by, unsigned unit,
			 bool back);
/* `how`: round, truncate, ceil, floor. */
struct typed times_round(struct emit *m, struct typed t, const char *how, int64_t digits);
/* A strict write rejects a computed TIME that is out of range, where a query cuts it. */
struct typed times_require_range(struct emit *m, struct typed t);
/* Rounds a date or time that becomes an integer. Other values stay as they are. */
struct typed times_to_seconds(struct emit *m, struct typed t);

#endif
