/* Recognises the requests whose work may be prepared beside the writer (request.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_CANDIDATE_H
#define DROVER_AGENT_STORE_ONLINE_CANDIDATE_H

#include "common/proto/logged_sql.h"
#include "common/proto/sql.h"

/* Whether the text is a plain VACUUM. */
bool candidate_is_vacuum(struct slice text);
/* Finds the table whose rows a request would index or copy. false: there is none, or the request
 * does other things too. */
bool candidate_find_table(const struct sql_request *q, char ret_name[LOGGED_NAME_BYTES]);

#endif
