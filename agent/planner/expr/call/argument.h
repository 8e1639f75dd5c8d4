/* Arguments that a function takes as a count, as seconds or as a date.
 *
 * Our functions see SQLite's values, in which an ENUM and a TIME are texts like any other. What
 * only the type tells is settled here. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CALL_ARGUMENT_H
#define DROVER_AGENT_PLANNER_EXPR_CALL_ARGUMENT_H

#include "agent/planner/expr/resolve.h"

/* A count, a place in a text, or so many units of time. */
struct typed argument_amount(struct emit *m, const struct ast *x);
/* The value of a count that is known before the statement runs: a literal, a parameter or a user's
 * variable. false: it is not. */
bool argument_known(struct emit *m, const struct ast *x, int64_t *ret);

/* Is that argument, from 0, one of these? */
bool argument_counts(const struct ast *call, unsigned place);
/* A date or time. The YEAR 2024 becomes 2024-00-00. */
struct typed argument_moment(struct emit *m, const struct ast *x);
struct typed argument_year(struct emit *m, struct typed t);

/* How many digits of the second x has, as a date or time, or else as a number of seconds. -1: only
 * its value will tell. */
int argument_digits(const struct ast *x, struct typed t, bool of_moment);
/* Gives a time that many. */
struct typed argument_show_digits(struct emit *m, struct typed t, int digits);

#endif
