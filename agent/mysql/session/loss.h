/* A transaction that has been rolled back without its client's consent, and what the client's next
 * statements get.
 *
 * In MySQL only a write, a locking read or a commit can fail with 1213 (deadlock), so applications
 * do not take that error from anything else as the end of their transaction. They may log it and go
 * on.
 *
 * INVARIANT: no later statement of a lost transaction that wrote or locked takes effect. The
 * session stays in the transaction, and each statement that uses a table or a savepoint fails,
 * until the client rolls back, resets the session, or has got the error for a write, a locking
 * read, or an explicit or implicit commit.
 *
 * A transaction that only read ends at its first error, and its COMMIT succeeds.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOSS_H
#define DROVER_AGENT_MYSQL_SESSION_LOSS_H

struct mysql_session;

enum loss {
	LOSS_NONE,
	LOSS_READS,
	/* The lost transaction only read a consistent snapshot. Its first error does not end it,
	 * since dump tools may ignore the error and go on reading. */
	LOSS_DUMP,
	LOSS_WORK,	/* it wrote or locked */
	LOSS_UNCERTAIN, /* the same, during a command that may have committed it */
};

/* Leaves a transaction that the leader has ended, and keeps it as lost if it wrote or locked. */
void loss_begin(struct mysql_session *s);
/* Call it when run.d fails with 1213. */
void loss_reported(struct mysql_session *s);
/* Before run.d runs, and before a commit. true: the statement has been failed. */
bool loss_refuses_statement(struct mysql_session *s);
bool loss_refuses_commit(struct mysql_session *s);

#endif
