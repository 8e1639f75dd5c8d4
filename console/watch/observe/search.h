/* Searches everything that the nodes keep of their logs, or of the groups' replicated logs (WAL).
 *
 * A result is {"matches":[…],"searched":[…],"summary":"…","missing":0}: the newest matches in order
 * of time, how far each log was searched, the same for people, and how many logs could not be read.
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_WATCH_OBSERVE_SEARCH_H
#define DROVER_CONSOLE_WATCH_OBSERVE_SEARCH_H

#include "console/watch/observe/observe.h"

#define SEARCH_LIMIT 500
#define SEARCH_LIMIT_MAX 10000
#define SEARCH_FOLD 10 /* table output folds this many rows of a transaction into one line */

enum search_kind { SEARCH_LOGS, SEARCH_WAL };
extern const struct field search_log_fields[], search_wal_fields[], search_wal_tsv_fields[];

/* Parses terms such as "level:error", "since:10m" or "disk" into a query for the agents.
 * ERR_INVALID */
int search_parse(enum search_kind kind, int argc, char *const *argv, json_t **ret_query,
		 struct err *e);

/* The log of a node that does not respond is read through its control. If the query has
 * "records":true, a match has the record of its event as "event", if that is available. */
json_t *search_logs(struct cli *cli, const json_t *query, const struct node_set *up,
		    const struct node_set *silent);
/* Each group is searched on the node that has most of its log. If `since` is older, an admin's
 * search continues in the continuous backup, so the command must have ACCESS_FLAGS. Group 0 comes
 * first, because it has the names of dropped databases. */
int search_wal(struct cli *cli, const json_t *query, json_t **ret_result, struct err *e);

/* Makes a row of search_wal_fields from a line of the change feed. */
json_t *search_wal_row(const json_t *change);
/* Call it for a log whose oldest entries have been deleted. Sets "discarded" in `part`, that log's
 * element for search_result, unless the log reaches back to the query's "since". */
void search_note_discarded(json_t *part, const json_t *query);
/* Merges lists of {"name":…,"matches":[newest first],"searched":…,"oldest":…,"complete":…} or
 * {"name":…,"error":…} into a result. unit: what was counted. */
json_t *search_result(json_t *take_parts, size_t limit, const char *unit);

#endif
