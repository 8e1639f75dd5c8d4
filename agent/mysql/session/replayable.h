/* The node's part in replaying a proxy's transaction (console/proxy/replay.h): it tells the proxy
 * which commands to keep, and gives their statements the values that they had.
 *
 * In a transaction that the proxy keeps, the session chooses each statement's time and the seed of
 * its random values, and the store reports the AUTO_INCREMENT numbers. These go to the proxy with
 * the end of the command, and come back before the command is replayed.
 *
 * Invariants:
 *   - A command is kept only if it has had no effect outside its transaction and the saved state of
 *     its session (saved.h).
 *   - A replayed command has no such effect either, even if it takes another path through a
 *     routine: the request is refused, and the replay has diverged.
 *   - A replayed command undoes what it did before, and no more. A routine may roll back without
 *     its response showing that, so the command's rollbacks are compared too.
 *   - During a replay the proxy's copy of the session's state stays that of the lost transaction,
 *     except for the login ticket and the failover record (failover.h). So another node can take
 *     over at any time.
 *
 * A transaction WITH CONSISTENT SNAPSHOT is not replayed, since its client may depend on when the
 * snapshot was taken. Bounds: REPLAYABLE_VALUES_BYTES_MAX for the values of one command.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_REPLAYABLE_H
#define DROVER_AGENT_MYSQL_SESSION_REPLAYABLE_H

#include "common/proto/relay.h"
#include "common/proto/sql.h"

#define REPLAYABLE_VALUES_BYTES_MAX (256u << 10)

struct mysql_session;

/* What is generated for one statement. */
struct statement_values {
	uint64_t pass; /* run.passes; 0: there is no statement */
	uint64_t time_us, seed;
	struct buf ids; /* sql_answer.ids */
	bool spent;	/* a write has used them */
};

struct replayable {
	bool wanted;		   /* the proxy can replay */
	enum relay_replay verdict; /* on the transaction, after the last command */
	bool replaying, diverged;
	/* Where the transaction is open: its group, and that group's leader at its first step. */
	uint32_t group;
	uint64_t term, leader;
	uint64_t stepped_ms; /* when the leader last answered a step */

	/* Of the current command: */
	bool acted;	  /* it may have had an effect that a replay must not repeat */
	bool durable;	  /* that effect may be a committed write */
	bool interrupted; /* a node's failure or a change of leader has ended its transaction */
	uint64_t undone;  /* a hash of its new transactions and rollbacks to savepoints; 0: none */
	uint64_t undone_before; /* in a replay: the same in the first run */
	struct statement_values current;
	struct buf values; /* values generated for earlier statements; in a replay, for all */
	size_t values_at;  /* in a replay: what has been used */

	uint8_t seed_key[16];
	uint64_t seeds_n;
};

void replayable_init(struct replayable *r, bool wanted);
void replayable_done(struct replayable *r);

/* --- for the statements of a proxy's session --- */

/* Before an effect outside the transaction. true: this is a replay, and the statement has been
 * failed. */
bool replayable_refuses_effect(struct mysql_session *s);
/* The same for a request, once run.identity is set. */
bool replayable_refuses_request(struct mysql_session *s);
/* Call it when a transaction begins, with an empty name, and before a rollback to a savepoint. */
void replayable_note_undo(struct replayable *r, struct slice savepoint);
/* Sets the request's fields for a replay. They are valid until its answer is taken. */
void replayable_fill(struct mysql_session *s, struct sql_request *head);
/* Call it with the answer to each step, before that changes the transaction. */
void replayable_stepped(struct mysql_session *s, const struct sql_answer *a);

/* --- for the wire layer --- */

/* Ends a command, after failover_command_ended(). `pinned`: before or after the command, the
 * session could not move to another node (RELAY_PINNED). Appends the values of a command that is to
 * be kept. */
enum relay_replay replayable_end_command(struct mysql_session *s, bool pinned, struct buf *values);
/* For an idle session: returns RELAY_REPLAY_EXPIRED once, or RELAY_REPLAY_LOST if the transaction's
 * group has a new leader; else 0. */
enum relay_replay replayable_check(struct mysql_session *s);
/* Discards the session's state. The caller restores that of the checkpoint, and then calls begin,
 * with `restored` false if that has failed. */
void replayable_rewind(struct mysql_session *s);
void replayable_begin(struct mysql_session *s, bool in_transaction, bool restored);
/* Takes the values for the next command. NULL: the proxy sent values whose seal (a keyed hash) is
 * not valid. */
void replayable_expect(struct mysql_session *s, const struct slice *values);
void replayable_finish(struct mysql_session *s);

#endif
