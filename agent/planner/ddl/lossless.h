/* Gives the values of a SQLite table a MySQL type that the client has not chosen.
 *
 * ALTER TABLE … FORCE and CREATE TABLE … SELECT derive a type from the declared one, which SQLite
 * never enforced. MySQL would round or cut a value that does not fit, at most with a warning. Here
 * the statement fails instead, in any sql_mode. A value may change its notation: '2024-1-2' becomes
 * a date, and a number in a text column its digits.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_LOSSLESS_H
#define DROVER_AGENT_PLANNER_DDL_LOSSLESS_H

#include "agent/planner/expr/typed.h"

/* Makes the conversion of `value` to the column `to`, written since `at` with m->lax off, fail if
 * it loses anything. `value` is evaluated several times. `advice` ends the message. */
void lossless_check(struct emit *m, size_t at, const struct term *value, const struct my_column *to,
		    const char *advice);

#endif
