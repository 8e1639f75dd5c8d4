/* Functions that the session evaluates itself, before their statement runs, since they may have to
 * wait: GET_LOCK, RELEASE_LOCK, RELEASE_ALL_LOCKS, IS_FREE_LOCK, IS_USED_LOCK (advisory.h) and
 * SLEEP.
 *
 * The planner finds their calls in textual order and passes the first unevaluated one to the
 * session. The statement is planned again with its result, until all calls have been replaced by
 * constants. So they are called once for a statement, not for each row, and their arguments are
 * literals, parameters or @variables.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_CALLS_H
#define DROVER_AGENT_MYSQL_SESSION_CALLS_H

#include "agent/mysql/session/advisory.h"
#include "agent/planner/context/session_call.h"
#include "common/mysql/parse/tree.h"
#include "common/proto/value.h"

/* The call that is being evaluated. */
struct session_call {
	enum call_what what;
	char name[LOCK_NAME_MAX];
	uint64_t until_ms; /* UINT64_MAX: for ever */
	bool too_long;	   /* until_ms is the statement's time limit, which cuts SLEEP short */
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
/* Enters SESSION_SLEEPS, for at most a second. */
void calls_sleep_until(struct mysql_session *s, uint64_t wake_ms);
/* Call when the wait has expired or the connection has closed. */
void calls_wake(struct mysql_session *s);

#endif
