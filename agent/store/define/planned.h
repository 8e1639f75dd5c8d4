/* Whether a request was written for the definitions that it meets (SQL_SCHEMA).
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_DEFINE_PLANNED_H
#define DROVER_AGENT_STORE_DEFINE_PLANNED_H

#include "common/err.h"
#include "common/proto/sql.h"

/* `defined`: the newest entry that changed definitions, of those that the request would see. */
static inline int planned_check(const struct sql_request *q, uint64_t defined, struct err *e)
{
	if (!(q->flags & SQL_SCHEMA) || defined <= q->schema)
		return 0;
	return err_set(e, ERR_OUTDATED, "the schema changed after the request was planned");
}

#endif
