/* Searches a group's committed log entries from the newest to the oldest, as far as the user may
 * see them (base/visibility.h).
 *
 * common/proto/change_finder.h describes the query.
 *
 * The result is {"changes":[…],"searched":1234,"oldest":"2026-…","before":17,"complete":false},
 * with lines of the change feed, the newest first. A search stops after a second or a few megabytes
 * of results; the caller continues it with the result's `before`. "restricted" says that the user
 * may not see everything. Agents of 0.3.0 lack that field, and ignore "user", "fold" and "rows".
 * The fields of change_finder_explain() come from release 0.5.0 on.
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
