/* How a session reaches its client: a table of functions that the wire layer fills in.
 *
 * They encode a response or report on the connection, and return; only repeat_command calls back
 * into the session. If a response cannot be encoded for lack of memory, the session becomes `lost`.
 *
 * Threads: the one that owns the session, except where noted.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_CLIENT_H
#define DROVER_AGENT_MYSQL_SESSION_CLIENT_H

#include "agent/mysql/budget.h"
#include "agent/planner/plan.h"

struct wire_cursor;
struct mysql_prepared;
struct mysql_session;
struct shared;

enum result_kind {
	RESULT_ROWS,	 /* an ordinary result set */
	RESULT_CURSOR,	 /* the columns now; the client fetches the rows later */
	RESULT_FIELDS,	 /* only the columns, of a table */
	RESULT_PREPARED, /* only the parameters and columns, of a new prepared statement */
	RESULT_OUT,	 /* the OUT parameters of a prepared CALL */
};

struct client_result {
	enum result_kind kind;
	struct sql_result *rows;	 /* NULL: a prepared statement has no columns */
	struct held_answer *answer;	 /* what `rows` points into; may be replaced or taken */
	const struct plan *plan;	 /* has the types of the columns */
	struct mysql_prepared *prepared; /* RESULT_CURSOR, RESULT_PREPARED */
	bool binary;			 /* in the format of prepared statements */
	bool in_call;			 /* of a stored procedure */
	bool more;			 /* another response follows */
	/* For a streamed result: a part has preceded; another part (or an error) follows. For a
	 * part, `result` returns 1 or an error. */
	bool continued, continues;
};

struct session_client {
	/* A statement ends with one of these three. An OK carries and clears `info` and `track`. */
	void (*ok)(struct mysql_session *s, uint64_t affected, uint64_t last_id, bool more);
	void (*error)(struct mysql_session *s, unsigned number, const char *state,
		      const char *text);
	/* 0: it is complete; 1: some rows must wait for the client (SESSION_SENDS); or an ERR_*. */
	int (*result)(struct mysql_session *s, const struct client_result *r, struct err *e);

	/* LOAD DATA LOCAL: the file arrives through load_packet(). */
	void (*request_file)(struct mysql_session *s, struct slice name);
	void (*close_cursor)(struct mysql_prepared *p); /* if it has one */
	/* After SET: the character sets may have changed. */
	void (*variables_changed)(struct mysql_session *s);
	/* The rollback that session_rolls_back() began is complete. */
	void (*repeat_command)(struct mysql_session *s);

	/* Bytes of responses that the client has not read yet. */
	size_t (*unsent_bytes)(struct mysql_session *s);
	/* Has the client disconnected? If so, the session is `lost`. Unless despite_input, a client
	 * whose last commands are still unread counts as connected. */
	bool (*hung_up)(struct mysql_session *s, bool despite_input);

	/* These three take any session, whichever thread owns it. They need its loop's lock. */
	bool (*on_other_thread)(struct mysql_session *s);
	void (*kill)(struct mysql_session *s);
	void (*end_sleep)(struct mysql_session *s); /* if it is in SESSION_SLEEPS */

	/* Any thread: call shared_turn() soon. */
	void (*wake)(struct shared *shared);
};

#endif
