/* Writes expressions with SQLite's built-in functions only, where those can express MySQL's
 * meaning. Used for stored definitions, and while the cluster has nodes of release 0.1.0, whose
 * functions are allowed then. Less exact than expr/ in rare cases, such as the sum of a string. */
#ifndef DROVER_AGENT_PLANNER_DDL_PORTABLE_H
#define DROVER_AGENT_PLANNER_DDL_PORTABLE_H

#include "agent/planner/emit.h"

/* Writes an expression with SQLite's own functions. It may name columns of `t`; NULL: those that
 * the statement knows there. false: it cannot be expressed that way, and nothing was written. */
bool define_portable(struct emit *m, const struct my_table *t, const struct ast *x);
/* Part of define_portable: writes x if it compares a BIGINT UNSIGNED or wide DECIMAL with literals.
 */
bool define_portable_compare(struct emit *m, const struct my_table *t, const struct ast *x);
/* Like define_portable, for a value used as a string: a DECIMAL has all its digits. */
bool define_portable_shown(struct emit *m, const struct ast *x);

#endif
