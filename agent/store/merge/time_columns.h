/* Recognizes the columns that only record when their row was last changed, such as an ORM's
 * updated_at. Every update changes them, so they say nothing about whether two updates conflict.
 *
 * Such a column has no policy of its own, and either has one of the usual names and holds a time,
 * or is set to the current time by an update that otherwise only adds to counters. The value alone
 * is not enough: two tills that both set redeemed_at do conflict. And a column that is
 * recognized by its value may also hold other dates, so the merge lists those that it replaces.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_MERGE_TIME_COLUMNS_H
#define DROVER_AGENT_STORE_MERGE_TIME_COLUMNS_H

#include "agent/store/merge/target.h"

bool time_columns_is_name(const char *name);
/* Whether a write made at time_us may have read this value from the clock. */
bool time_columns_is_near(struct value v, uint64_t time_us);
/* Sets `is_time` and `is_time_by_value` in each column, for the change that the target has taken.
 * It was made at time_us by its replica's clock. */
void time_columns_mark(struct target *s, uint64_t time_us);

#endif
