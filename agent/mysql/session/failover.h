/* Lets a proxy's session continue on another node, with its command in flight executed once.
 *
 * The proxy holds a record of what the session's node may be writing (struct failover_record).
 * INVARIANT: the node sends no write that this record does not cover. One plain write or COMMIT in
 * a database that the session has used is always covered, and costs nothing. For anything else the
 * node first gives the proxy a new record and waits for it to arrive (SESSION_NOTIFIES).
 *
 * The next node gives the session a new client id, and fences the old one in each namespace of the
 * record (takeover.h). After that the old node can change nothing, and the fences have
 * shown what the command has done:
 *
 *   nothing         it runs as if it were new, but a transaction that had begun is lost
 *   its COMMIT      it runs again, in a transaction that has nothing to commit
 *   its one write   it runs again under the fence's sequence number, for the stored response
 *   anything else   it fails with 1105, also if its write may have been forgotten
 *
 * That outcome joins the record before the proxy repeats the command, so it survives a second
 * failover. A lost transaction is replayed (replayable.h), or else fails (loss.h).
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_FAILOVER_H
#define DROVER_AGENT_MYSQL_SESSION_FAILOVER_H

#include "agent/mysql/session/replayable.h"
#include "agent/mysql/session/takeover.h"
#include "common/proto/relay.h"

#define FAILOVER_NAMES_BYTES 256

/* The values of the next three enums are part of the record's format. */
enum failover_transaction {
	FAILOVER_NO_TRANSACTION,
	FAILOVER_EMPTY, /* it has no snapshot, lock, write or savepoint, so nothing can be lost */
	FAILOVER_BEGUN,
	FAILOVER_CONSISTENT, /* it only reads a consistent snapshot, as dump tools do */
	FAILOVER_UNCERTAIN,  /* lost during a command that may have committed it */
};

/* What a write of the current command would be. */
enum failover_intent {
	FAILOVER_WRITE,
	FAILOVER_COMMIT,
	FAILOVER_DDL, /* like WRITE, but once it is done, it cannot be planned again */
	FAILOVER_SEVERAL,
};

enum failover_outcome {
	FAILOVER_NOT_DONE,
	FAILOVER_COMMITTED,
	FAILOVER_EXECUTED,
	FAILOVER_RESULT_LOST, /* executed, but the response was too large to be stored */
	FAILOVER_PARTLY_DONE, /* partly executed, or the outcome is unknown */
};

struct failover_record {
	uint64_t sequence; /* the intent concerns the writes after this one */
	enum failover_intent intent;
	enum failover_transaction transaction;
	bool unsure; /* an earlier write has had no definite response, and may still be under way */
	/* Where the session may write: group 0, all namespaces, or these, each ended by a NUL. */
	bool meta, everywhere;
	size_t names_n;
	char names[FAILOVER_NAMES_BYTES];
	/* Of the command that is being repeated. */
	enum failover_outcome outcome;
	uint64_t executed_client, executed_sequence;
	/* By group: the writes of the intent come after this log index. groups_n 0: the record is
	 * from 0.4.0, and a client that is not known counts as one that has not written. */
	uint8_t groups_n;
	uint64_t after[RELAY_GROUPS_MAX];
	bool has_work; /* the transaction has written or locked; assumed in a record from 0.4.0 */
};

/* All zero at first. */
struct failover {
	struct failover_record record;
	char database[SQL_NAMESPACE_MAX]; /* the session's database at the record's last update */
	bool several;			  /* the current command has several statements */
	bool wrote;			  /* it has had the response to a write */
	bool unsent;			  /* the proxy needs the record before the next write */
	struct session_takeover takeover;
	struct replayable replayable;
};

void failover_put(const struct failover_record *r, struct buf *b);
bool failover_get(struct slice in, struct failover_record *ret_record);

/* --- for the wire layer --- */

/* Brings the record up to date after a command. */
void failover_command_ended(struct mysql_session *s);
/* Does the session hold a named lock, a table lock or a temporary table? */
bool failover_is_pinned(struct mysql_session *s);

/* --- for the statements of a session that has a struct failover --- */

/* Before its first statement is planned. true: it has been failed. */
bool failover_refuses_command(struct mysql_session *s);
/* Before a statement runs. */
void failover_note_statement(struct mysql_session *s);
/* Call it when run.identity is set, which it may replace. true: the proxy needs the new record. */
bool failover_prepare_request(struct mysql_session *s);
/* Before the client is asked for a file. The new record goes with that request. */
void failover_prepare_load(struct mysql_session *s);
/* true: the answer, or the statement's error, has been dealt with. */
bool failover_takes_answer(struct mysql_session *s, const struct sql_answer *a);
bool failover_takes_error(struct mysql_session *s);

#endif
