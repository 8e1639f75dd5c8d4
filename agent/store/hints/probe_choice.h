/* Decides whether the subquery of an IN looks for a partner of each outer row (a probe), or lists
 * all of its rows once. Probes are better if there are few outer rows:
 *
 *   - because a key has won the race with them, or with those of another subquery (race.h);
 *   - or because the query stops early, and its subquery is large and has no rare condition
 *     (filter.h), so that most probes will succeed.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_PROBE_CHOICE_H
#define DROVER_AGENT_STORE_HINTS_PROBE_CHOICE_H

#include "agent/store/hints/mark.h"

/* For a mark of HINTED_PROBE. Call it after race_run() and filter_run(). */
bool probe_choice_lists(const struct marked *m, const struct hint_mark *k);

#endif
