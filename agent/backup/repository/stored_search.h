/* Continues a search of a data group's log in a repository, for the entries that the nodes have
 * discarded. Group 0 is refused, since its stored log has secrets.
 *
 * Query and result are those of agent/request/report/change_search.h. The query also has "since_us"
 * and the list of "namespaces". The result may exceed the limit, and has "reaches_since": false if
 * the unbroken log begins too late.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_STORED_SEARCH_H
#define DROVER_AGENT_BACKUP_REPOSITORY_STORED_SEARCH_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"

/* ERR_REFUSED: the repository lacks the entry that precedes "before". */
int stored_search(struct repository *r, const struct inventory *v, const json_t *query,
		  json_t **ret_result, struct err *e);

#endif
