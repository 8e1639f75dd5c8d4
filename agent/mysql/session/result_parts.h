/* A query whose result arrives in parts (SQL_STREAM). Each part goes to the client, and the next is
 * fetched when the client has taken it. The node's last answer ends the statement like any other.
 *
 * Once rows have left, the statement is never planned or sent again, and a failure reaches the
 * client as an error packet in place of the end of the rows. A stream is always read to its last
 * answer: if the session cannot go on, it cancels the stream and reports its own error then.
 *
 * Column types are announced with the first part. Unless the planner knows them for certain, that
 * part is as large as a response may be, so that they are chosen from as many values as possible.
 *
 * Results of stored routines, of queries that call stored functions, and of those that run on the
 * leader's writer (locking reads, RETURNING) are not streamed.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_RESULT_PARTS_H
#define DROVER_AGENT_MYSQL_SESSION_RESULT_PARTS_H

#include "common/err.h"
#include "common/proto/sql.h"

struct mysql_session;

/* Of the current request; all zero if it has had no part. */
struct result_parts {
	struct sql_stream stream; /* the rest; id 0: the last answer has arrived */
	uint64_t first_id;	  /* not 0: there were parts, and the statement has not ended */
	uint64_t rows_n;	  /* in the parts */
	uint32_t results_n;	  /* complete results before the one in parts */
	bool cancels;
	struct err error; /* the session's own reason to cancel; code 0: it has none */
};

/* SQL_STREAM and SQL_STREAM_EARLY for run.d, which has these flags so far. */
uint32_t result_parts_flags(const struct mysql_session *s, uint32_t flags);
/* Call with each answer of the node, before it is kept. */
void result_parts_note(struct mysql_session *s, int status, struct slice body);
/* Passes on the part in run.answer. The session then waits for the client to take it
 * (SESSION_SENDS), or requests the next part. */
void result_parts_take(struct mysql_session *s);
/* Ends the statement with the last answer, which is in run.answer. On the loop's thread. */
void result_parts_end(struct mysql_session *s);
/* Makes the session submit a fetch; call when the client has all rows so far, or is lost. */
void result_parts_fetch(struct mysql_session *s);

#endif
