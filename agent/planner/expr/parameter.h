/* The parameters of a prepared statement as values.
 *
 * A plan mostly serves values of any type. In what a query returns, the type that the client has
 * sent determines the result's type: ? / ? of doubles has all its digits, and bytes stay bytes.
 * Such a query is planned for each execution, and so is one that compares a text or a number with a
 * parameter that is something else, or a number that SQLite does not hold exactly. */
#ifndef DROVER_AGENT_PLANNER_EXPR_PARAMETER_H
#define DROVER_AGENT_PLANNER_EXPR_PARAMETER_H

#include "agent/planner/expr/resolve.h"

struct typed parameter_resolve(struct emit *m, const struct ast *x);
/* Gives a string parameter its type where NULLIF, COALESCE or a subquery passes it on. Whatever
 * uses their result would otherwise compare it with dates and numbers without converting it. */
struct typed parameter_passed(struct emit *m, struct typed t);
/* SQLite gets a blob for an integer from 2^63 on, and for a string with a NUL. Where a string
 * belongs, these and bytes that look like such an integer get their type, and a plan of their
 * own. */
struct typed parameter_as_string(struct emit *m, struct typed t);
/* The same for a large number in a binary column, and for such bytes in a numeric one. */
struct typed parameter_stored(struct emit *m, struct typed t, struct my_type column);
/* What is calculated from a bound double is a double, and is rounded like one. */
struct typed parameter_as_double(struct emit *m, struct typed t);
/* Gives a parameter that was sent as a decimal that type, so that JSON gets a number. */
struct typed parameter_as_decimal(struct emit *m, struct typed t);
/* In a strict write, a parameter that is calculated with must be a number. */
struct typed parameter_as_number(struct emit *m, struct typed t);
/* Converts an untyped parameter to a number: for the second ? in `? IN (?, 1)` and the like. */
struct typed parameter_to_number(struct emit *m, struct typed t);
/* Makes LEAST(?, ?) and GREATEST(?, ?) compare numerically if `with` is a numeric type. */
struct typed parameter_extreme(struct emit *m, struct typed t, struct my_type with);
/* Resolves `t` for a comparison with `with`, if it is a parameter. */
struct typed parameter_beside(struct emit *m, struct typed t, struct typed with);
/* Like parameter_beside(), if `string` is a string. If the parameter is bound to a number, they are
 * compared as numbers, and the literal '' is then 0 even in a strict write. */
void parameter_beside_string(struct emit *m, struct typed *t, struct typed *string);
/* Like parameter_beside(), for a result of IF, CASE or COALESCE. If the other results are numbers,
 * a string that is not a number stays a string. */
struct typed parameter_chosen(struct emit *m, struct typed t, struct typed with);
/* The same in GREATEST and LEAST. There a parameter keeps its time of day when it is compared with
 * a date. */
struct typed parameter_compared(struct emit *m, struct typed t, struct typed with);
/* The same in arithmetic, for the operand x. A string beside an exact number is a decimal, where a
 * literal would be a double. */
struct typed parameter_operand(struct emit *m, const struct ast *x, struct typed t,
			       struct typed with);

#endif
