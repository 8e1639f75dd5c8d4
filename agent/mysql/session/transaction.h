/* A session's transactions and savepoints. The cluster's transaction
 * (agent/store/transaction/transaction.h) begins with the first write or locking read; below
 * feature level 3 with the first statement that accesses data.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TRANSACTION_H
#define DROVER_AGENT_MYSQL_SESSION_TRANSACTION_H

#include "agent/planner/plan.h"

struct mysql_session;

/* Whether the leader has the transaction, with more than the locks of failed writes. */
bool transaction_is_bound(const struct mysql_session *s);
/* If it has only those, a write in another database releases them first. true: the statement
 * continues when that is done. */
bool transaction_moves(struct mysql_session *s);
/* Which step of a transaction the current statement is; `nonlocking` as in nonlocking_reads.h.
 * ERR_UNSUPPORTED, ERR_REFUSED. */
int transaction_step(struct mysql_session *s, bool nonlocking, enum sql_step *ret_step,
		     struct err *e);
/* Must the open transaction be committed before the statement? If so, the commit has been started,
 * and the statement follows it; or it has been refused, in a stored function. */
bool transaction_ends_first(struct mysql_session *s);
/* Is it a write, and the transaction READ ONLY? */
bool transaction_forbids(const struct mysql_session *s);
/* The flags for the isolation level of the request that is being sent. May fill run.context. */
uint32_t transaction_flags(struct mysql_session *s);
/* Does the statement change the schema? */
bool transaction_defines(const struct plan *d);
void transaction_begin(struct mysql_session *s);
/* These two change only the session's state and send no request. transaction_enter() keeps the
 * session's read_only flag and its chosen isolation level. */
void transaction_enter(struct mysql_session *s);
void transaction_leave(struct mysql_session *s);
/* Begins a transaction for the current statement, if autocommit is off and it needs one. */
void transaction_begin_implicitly(struct mysql_session *s);
/* Call it before each statement. At a replica that queues writes, a transaction runs entirely on
 * that replica, with ISOLATION_NATIVE (agent/store/merge/branch.h). */
void transaction_choose_place(struct mysql_session *s);
/* Begins a transaction for atomic_call.h. */
void transaction_begin_for_call(struct mysql_session *s);
/* Call before error 1213, which promises a rollback. true: that is in progress, and the error
 * follows. */
bool transaction_aborts(struct mysql_session *s, const struct err *why);
void transaction_end(struct mysql_session *s, enum sql_step step);
/* For a SET that has turned autocommit on. If the commit fails, it stays off, as the client
 * assumes.
 */
void transaction_end_for_autocommit(struct mysql_session *s);
/* Does a step's status mean that the node which holds its transaction has failed? */
bool transaction_lost_contact(int status);
/* Applies the result of a step to the transaction; returns the status for the client. */
int transaction_stepped(struct mysql_session *s, const struct sql_answer *a);
void transaction_ended(struct mysql_session *s);

/* SAVEPOINT, ROLLBACK TO and RELEASE. */
void transaction_savepoint(struct mysql_session *s, const struct ast *x);
void transaction_savepoint_done(struct mysql_session *s); /* run.d has been carried out */
/* Forgets the savepoints of a function (procedure_function_depth). */
void transaction_leave_function(struct mysql_session *s, unsigned depth);
void transaction_free_savepoints(struct mysql_session *s);
/* A SERIALIZABLE transaction stays in the first user shard, or sharded namespace, that it uses.
 * Call it before run.d is sent. ERR_UNSUPPORTED. */
int transaction_check_shard(struct mysql_session *s, struct err *e);

#endif
