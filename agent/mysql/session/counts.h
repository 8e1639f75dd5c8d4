/* The affected rows, the insert id and the info text that an OK reports. */
#ifndef DROVER_AGENT_MYSQL_SESSION_COUNTS_H
#define DROVER_AGENT_MYSQL_SESSION_COUNTS_H

#include "agent/planner/plan.h"

struct mysql_session;

/* The request flags that make the store report these numbers. `found`: the client counts the rows
 * that an UPDATE matched, not only those that it changed. */
uint32_t counts_flags(const struct plan *d, bool found);
/* Adds the effects of the plan's statement `at`, from 1, to *sum, and its warnings to the
 * session's.
 */
void counts_add(struct mysql_session *s, unsigned at, const struct sql_result *r,
		struct sql_effects *sum);
/* The insert id for the OK packet. Updates LAST_INSERT_ID() if necessary. */
uint64_t counts_id(struct mysql_session *s, const struct sql_effects *sum);
/* Prepares the text of the next OK. */
void counts_info(struct mysql_session *s, const struct sql_effects *sum);

#endif
