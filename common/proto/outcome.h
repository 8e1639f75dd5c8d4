/* The request that looks up the outcome of another, under the same client and sequence.
 *
 * If the other was executed, the store returns its original response. Otherwise the lookup takes
 * its place, so that it never will be: it changes nothing, but is a log entry, whose response the
 * store remembers.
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
