/* Full-text search (common/mysql/fulltext_query.h).
 *
 *   my_match(mode, search, text…)              is not 0 if the row matches
 *   my_word_totals(mode, search, text…)        aggregates a table's fulltext_totals, as a blob
 *   my_relevance(mode, search, text…, totals)  is the row's relevance
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_MATCH_H
#define DROVER_AGENT_STORE_FUNCTIONS_MATCH_H

#include "agent/store/functions/functions.h"

int match_register(sqlite3 *db, struct err *e);

#endif
