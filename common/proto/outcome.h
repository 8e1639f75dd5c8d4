/* The request that looks up the outcome of another, under the same client and sequence.
 *
 * If the original request was executed, the store returns its response. Otherwise the lookup uses
 * up that client and sequence, so that the original can never be executed. The lookup changes no
 * data, but it is a log entry, and the store remembers its response.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_OUTCOME_H
#define DROVER_COMMON_PROTO_OUTCOME_H

#include "common/proto/sql.h"

#define OUTCOME_NAME "drover outcome"
#define OUTCOME_LOOKUP                                                                \
	"SELECT 'not done' AS `" OUTCOME_NAME "`, drover_remembers_from() AS since; " \
	"CREATE VIEW `" OUTCOME_NAME "` AS SELECT 1; DROP VIEW `" OUTCOME_NAME "`"

/* Whether this is a lookup's own response. The store remembers all requests after the log entry
 * *ret_since. */
bool outcome_is_cancelled(const struct sql_answer *a, uint64_t *ret_since);

#endif
