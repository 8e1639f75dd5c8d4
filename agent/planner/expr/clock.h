/* The session's time: its zone, NOW() and the functions that depend on them.
 *
 * TIMESTAMP columns hold UTC. The variable `timestamp` stops the session's clock. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CLOCK_H
#define DROVER_AGENT_PLANNER_EXPR_CLOCK_H

#include "agent/planner/expr/expression.h"

/* Empty: UTC. */
struct slice clock_zone(const struct emit *m);
/* May it be another one than UTC? What is stored has the zone of each write. */
bool clock_has_zone(const struct emit *m);
/* The time at which the clock stands, in UTC. Empty: it runs. */
struct slice clock_stopped(struct emit *m, int digits);
/* Writes the current time in UTC. */
void clock_now(struct emit *m, int digits);
/* Converts a TIMESTAMP to the session's zone, and other dates and times to UTC. */
void clock_local(struct emit *m, size_t at, struct typed *t);
void clock_utc(struct emit *m, size_t at);
struct moment;
void clock_to_utc(const struct emit *m, struct moment *v);
/* Does the column keep another time than the session's clock shows? */
bool clock_shifts(const struct emit *m, const struct my_column *to);
/* A TIME becomes today's date with it, for functions of dates. */
void clock_date(struct emit *m, size_t at, struct typed *t);
/* Prepares a string that is read as a date or time. JSON loses its quotes, and a time with an
 * offset is converted to the session's zone. */
void clock_read(struct emit *m, size_t at, struct typed t);
/* Is it a literal with an offset, which needs clock_read? */
bool clock_moves(const struct emit *m, const struct ast *x);
/* The dates that sql_mode forbids: STORED_NO_ZERO_DATE and STORED_NO_ZERO_IN_DATE. */
unsigned clock_unwanted(const struct emit *m);
/* clock_read for a function of dates. Strict writes reject a string that is not a date. A forbidden
 * zero date becomes NULL, and with `whole` so does one with a forbidden zero part. */
void clock_sure(struct emit *m, size_t at, struct typed t, bool whole);
bool clock_write(struct emit *m, const struct ast *x, struct typed *ret);

#endif
