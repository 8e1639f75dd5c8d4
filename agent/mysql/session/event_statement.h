/* The requests to group 0 (agent/request/admin/event_rows.h) of statements on events.
 *
 * A new version is approved before its schema change, and the old one is revoked after it. So the
 * schema change decides whether the statement takes effect, and once the client has its OK, no run
 * of the old version can be claimed. The scheduler removes what a failure leaves behind.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_EVENT_STATEMENT_H
#define DROVER_AGENT_MYSQL_SESSION_EVENT_STATEMENT_H

#include "common/proto/value.h"

struct mysql_session;

/* Call them before and after the schema change of a plan with an `event`. */
void event_statement_begin(struct mysql_session *s);
void event_statement_end(struct mysql_session *s);
/* Fetches event_states() for the planner. */
void event_statement_states(struct mysql_session *s);
/* SET GLOBAL event_scheduler, for an admin. */
void event_statement_switch(struct mysql_session *s, struct value value);

#endif
