/* The session's time: its zone, NOW() and the functions that depend on them.
 *
 * TIMESTAMP columns hold UTC. The variable `timestamp` stops the session's clock. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CLOCK_H
#define DROVER_AGENT_PLANNER_EXPR_CLOCK_H

#include "agent/planner/expr/resolve.h"

struct moment;

/* Empty: UTC. */
struct slice clock_zone(const struct emit *m);
/* Can the time zone differ from UTC? Stored SQL uses the zone of each write. */
bool clock_has_zone(const struct emit *m);
/* Is it a fixed offset from UTC, so that it keeps the order of times? */
bool clock_is_fixed(const struct emit *m);
/* Widens a bound in UTC for rows that are sorted by local time, whose order differs near a change
 * of the zone's offset. If the offset changes within 27 hours of `utc`, the result is 27 hours
 * later, or with `before` earlier. Otherwise it is `utc`. */
const struct term *clock_reach(struct emit *m, const struct term *utc, bool before);
/* The time at which the clock is stopped, in UTC. Empty if it is running. */
struct slice clock_stopped(struct emit *m, int digits);
/* The current time in UTC. */
const struct term *clock_now(struct emit *m, int digits);
/* Converts a TIMESTAMP to the session's zone, and other dates and times to UTC. */
struct typed clock_local(struct emit *m, struct typed t);
struct typed clock_utc(struct emit *m, struct typed t);
void clock_to_utc(const struct emit *m, struct moment *v);
/* Does the column's stored time differ from the session's local time? */
bool clock_shifts(const struct emit *m, const struct my_column *to);
/* Converts a value to a date or time type, with that type's digits of the second. */
const struct term *clock_as(struct emit *m, struct typed t, struct my_type to);
/* A TIME gets today's date, for functions of dates. */
struct typed clock_date(struct emit *m, struct typed t);
/* Prepares a string that is read as a date or time. JSON loses its quotes, and a time with an
 * offset is converted to the session's zone. */
struct typed clock_in_zone(struct emit *m, struct typed t);
/* The statement's rules for moment_read_by(). */
unsigned clock_rules(const struct emit *m);
/* clock_in_zone, and those rules for a date or a `time`. A long decimal becomes a string. */
struct typed clock_read(struct emit *m, struct typed t, bool time);
/* The same for the argument of a function, which a strict write checks. */
struct typed clock_argument(struct emit *m, struct typed t, bool time);
/* clock_read for a function of times, to which the string '2024-02-29' is 00:20:24. */
struct typed clock_time(struct emit *m, struct typed t);
/* Is it a literal with an offset, which needs clock_read? */
bool clock_moves(const struct emit *m, const struct ast *x);
/* The dates that sql_mode forbids: STORED_NO_ZERO_DATE and STORED_NO_ZERO_IN_DATE. */
unsigned clock_unwanted(const struct emit *m);
/* clock_read for a function of dates. Strict writes reject a string that is not a date. A forbidden
 * zero date becomes NULL, and with `whole` so does one with a forbidden zero part. */
struct typed clock_sure(struct emit *m, struct typed t, bool whole);
/* Returns false if the call is of another function. */
bool clock_call(struct emit *m, const struct ast *x, struct typed *ret);
/* The time of a schema change. It is the same in each call. */
uint64_t clock_of_definition_us(struct emit *m);

#endif
