/* Makes a statement atomic that takes several requests: one whose stored functions write
 * (procedure.h), or LOAD DATA in a transaction (load.h).
 *
 * As in MySQL, a function's queries of the tables that it writes are locking reads.
 *
 * The first write, locking read or savepoint in a function begins a unit, which ends with the
 * statement that called the outermost function. Outside a transaction the unit is a transaction of
 * its own, at READ COMMITTED, so that it keeps its row locks but gets no error 1213 for what it has
 * read. Inside a transaction the unit is a savepoint. The unit of LOAD DATA lasts from its first
 * batch to the end of the file.
 *
 * Invariant: the caller, which may be a routine's handler, learns the statement's outcome only
 * after the unit has been committed or undone. If the commit fails, that is the outcome. If
 * the savepoint can be neither released nor rolled back to, the whole transaction is rolled back.
 *
 * A transaction cannot span databases, so a unit that is its own transaction ends early at a write
 * to another database. A schema change commits it early too. If the statement then fails, its error
 * says so. Functions have no units below feature level 3.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_ATOMIC_CALL_H
#define DROVER_AGENT_MYSQL_SESSION_ATOMIC_CALL_H

#include "agent/mysql/budget.h"
#include "common/err.h"
#include "common/proto/sql.h"

struct mysql_session;

typedef void atomic_call_then(struct mysql_session *s, const struct sql_answer *a);

struct atomic_call {
	bool on;
	bool own;	      /* it has begun the transaction */
	bool committed_early; /* a unit of the client's current statement was committed early */
	bool loads;	      /* it is that of LOAD DATA */
	unsigned depth;	      /* routines around the calling statement */
	uint64_t savepoint;   /* 0: the transaction's start */
	/* The statement's outcome, while the unit ends. */
	struct held_answer answer;
	atomic_call_then *then;
	uint64_t affected, last_id;
	unsigned number;
	char state[6], text[ERR_TEXT_MAX];
};

/* Each returns true if it has sent a request, and continues by itself when that is answered. */

/* Before run.d runs; continues with query_run(). */
bool atomic_call_begins(struct mysql_session *s);
/* The statement has succeeded with run.answer; continues with then(). */
bool atomic_call_commits(struct mysql_session *s, atomic_call_then *then);
/* The same if it has no answer; continues with query_succeed(). */
bool atomic_call_succeeds(struct mysql_session *s, uint64_t affected, uint64_t last_id);
/* An error has reached a statement with `depth` routines around it; continues with
 * session_error(). */
bool atomic_call_undoes(struct mysql_session *s, unsigned depth, unsigned number, const char *state,
			const char *text);

void atomic_call_done(struct atomic_call *u);

#endif
