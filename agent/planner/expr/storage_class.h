/* Whether a MySQL client's string is text or a blob in a SQLite table.
 *
 * MySQL's protocol does not tell the two apart, and in SQLite they are never equal. A string is
 * stored as a blob if it is not UTF-8, or if it has a zero byte and its column is not one of text.
 * Releases up to 0.3.0 made a blob of every string with a zero byte, as tables of 0.1.0 still do.
 *
 * Invariant: =, <>, <=> and IN with a literal or parameter find the string that it would store, and
 * the one that an earlier release has stored. An index serves them.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_STORAGE_CLASS_H
#define DROVER_AGENT_PLANNER_EXPR_STORAGE_CLASS_H

#include "agent/planner/expr/typed.h"

/* Returns `value` in the class in which the column stores it. */
struct typed storage_class_for(struct emit *m, struct typed value, const struct my_column *column);
/* Returns the list "text,blob" for an IN, if `column` may hold the value as either; else NULL. */
const struct term *storage_class_both(struct emit *m, struct typed value, struct typed column);

#endif
