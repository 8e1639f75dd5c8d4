/* Arguments that a function takes as a count, as seconds or as a date.
 *
 * Our functions see SQLite's values, in which an ENUM and a TIME are ordinary strings. Conversions
 * that depend on the type are done here. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CALL_ARGUMENT_H
#define DROVER_AGENT_PLANNER_EXPR_CALL_ARGUMENT_H

#include "agent/planner/expr/resolve.h"

/* In a strict write, makes a string fail or warn unless it is a "number", "date" or "time"
 * (agent/store/functions/checked.h). */
struct typed argument_require(struct emit *m, struct typed t, const char *kind);
/* The same for a date, which a number must be too. */
struct typed argument_require_date(struct emit *m, struct typed t);

/* For a function that reads a number from a value of any type. */
struct typed argument_number(struct emit *m, struct typed t);
/* An integer whose bits matter, also from 2^63 on. */
struct typed argument_mask(struct emit *m, const struct ast *x);
/* A count, a position in a string, or a number of time units. */
struct typed argument_amount(struct emit *m, const struct ast *x);
/* The value of a count that is known before the statement runs: a literal, a parameter or a user's
 * variable. false: it is not. */
bool argument_known(struct emit *m, const struct ast *x, int64_t *ret);

/* Is the call's argument at `place` (from 0) an integer count or position, as in LEFT(s, n)? */
bool argument_counts(const struct ast *call, unsigned place);
/* A date or time. The YEAR 2024 becomes 2024-00-00. */
struct typed argument_moment(struct emit *m, const struct ast *x);
struct typed argument_year(struct emit *m, struct typed t);

/* The fractional-second digits of x, as a date or time, or else as a number of seconds. -1: it
 * depends on the value. */
int argument_digits(const struct ast *x, struct typed t, bool of_moment);
/* Converts a time to `digits` fractional-second digits. Does nothing if `digits` is negative. */
struct typed argument_show_digits(struct emit *m, struct typed t, int digits);

#endif
