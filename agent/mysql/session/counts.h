/* The affected rows, the insert id and the info text that an OK reports. */
#ifndef DROVER_AGENT_MYSQL_SESSION_COUNTS_H
#define DROVER_AGENT_MYSQL_SESSION_COUNTS_H

#include "agent/planner/plan.h"

struct mysql_session;

/* For the request. `found`: the client counts rows that an UPDATE found. */
uint32_t counts_flags(const struct plan *d, bool found);
/* The insert id for the OK packet, from the response. Updates LAST_INSERT_ID() if necessary. */
uint64_t counts_id(struct mysql_session *s, uint64_t changes, int64_t last_rowid, struct rd told);
/* Prepares the text of the next OK. `same`: the rows that an UPDATE left as they were. `told`: the
 * row of my_warned(). */
void counts_info(struct mysql_session *s, uint64_t changes, uint64_t same, struct rd told);

#endif
