/* Functions that the session answers itself, before their statement runs, since they may have to
 * wait: GET_LOCK, RELEASE_LOCK, RELEASE_ALL_LOCKS, IS_FREE_LOCK, IS_USED_LOCK (advisory.h) and
 * SLEEP.
 *
 * The planner finds their calls in the text's order and leaves the first one without an answer to
 * the session. With its answer the statement is planned again, and so on; at last they all stand in
 * it as plain values. So they are called once for a statement, not for each row, and their
 * arguments are literals, parameters or @variables.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_CALLS_H
#define DROVER_AGENT_MYSQL_SESSION_CALLS_H

#include "agent/mysql/session/advisory.h"
#include "agent/planner/context/session_call.h"
#include "agent/planner/parse/tree.h"
#include "common/proto/value.h"

/* The call that is being answered. */
struct call {
	enum call_what what;
	char name[LOCK_NAME_MAX];
	uint64_t until_ms; /* UINT64_MAX: for ever */
	bool too_long;	   /* SLEEP ends at until_ms because the statement may take no longer */
	uint32_t pause_ms;
	uint64_t asked_ms;
	char row[LOCK_ROW_MAX], dead[LOCK_ROW_MAX];
	struct value params[3];
	uint32_t params_n;
	uint32_t released;
};

struct mysql_session;
void calls_begin(struct mysql_session *s, const struct ast *call);
void calls_answered(struct mysql_session *s, const struct sql_answer *a);
/* The time that it wanted to wait is over, or the connection is. */
void calls_wake(struct mysql_session *s);

#endif
