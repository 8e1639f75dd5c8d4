/* LIKE, REGEXP, SOUNDS LIKE, and the operators of JSON. */
#ifndef DROVER_AGENT_PLANNER_EXPR_PATTERN_H
#define DROVER_AGENT_PLANNER_EXPR_PATTERN_H

#include "agent/planner/expr/resolve.h"

struct typed pattern_resolve(struct emit *m, const struct ast *x);
struct typed pattern_regexp_like(struct emit *m, const struct ast *x);
/* REGEXP_INSTR, _SUBSTR and _REPLACE with a match type as their last argument; false: it is not
 * such a call. */
bool pattern_regexp_with_match_type(struct emit *m, const struct ast *x, struct typed *ret);
/* A regular expression for the store's functions. With mysql_compat, it is read as ICU reads it. */
const struct term *pattern_regexp(struct emit *m, const struct term *pattern, bool folds);

#endif
