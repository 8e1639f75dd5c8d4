/* Searches a group's committed log entries from the newest to the oldest, as far as the user may
 * see them (base/visibility.h).
 *
 * The query is {"group":1,"before":900,"table":"shop.orders","key":"id=7","op":"delete","since":…,
 * "until":…,"user":"ann","words":["ord"],"limit":10}; see change_match.h. Times are prefixes of a
 * timestamp, as in common/log_search.h.
 *
 * With "fold":N, N or more matching rows of one transaction, table and operation are reported as
 * the first of them, with their number in "rows". "rows":N does the same and leaves out smaller
 * sets. A transaction in several entries is then folded in each, whatever the number and the limit,
 * and the caller adds them up.
 *
 * The result is {"changes":[…],"searched":1234,"oldest":"2026-…","before":17,"complete":false},
 * with lines of the change feed, the newest first. A search stops after a second or a few megabytes
 * of results; the caller continues it with the result's `before`. "restricted" says that the user
 * may not see everything. Agents of 0.3.0 lack that field, and ignore "user", "fold" and "rows".
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_CHANGE_SEARCH_H
#define DROVER_AGENT_REQUEST_REPORT_CHANGE_SEARCH_H

#include "agent/request/base/visibility.h"

#include <jansson.h>

int change_search(const struct visibility *who, const json_t *query, json_t **ret_result,
		  struct err *e);

#endif
