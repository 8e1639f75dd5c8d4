/* Cursors of prepared statements: the node keeps the result, and COM_STMT_FETCH sends a part of it.
 * What is kept in memory counts against budget.h. A streamed result is written to a spool before
 * the cursor is opened, so that an open cursor holds no thread and no read transaction. */
#ifndef DROVER_AGENT_MYSQL_WIRE_CURSOR_H
#define DROVER_AGENT_MYSQL_WIRE_CURSOR_H

#include "agent/mysql/session/prepared.h"
#include "agent/mysql/wire/conn.h"

/* Moves c->rows, a part of a streamed result, to the spool of c->filled. Errors: spool.h. */
int cursor_fill(struct mysql_conn *c, struct err *e);
/* Frees c->filled, if there is one. */
void cursor_abandon(struct mysql_conn *c);
/* Sends the columns of c->rows, and takes c->filled, or those rows and their answer. ERR_NOMEM. */
int cursor_open(struct mysql_conn *c, struct mysql_prepared *p, struct held_answer *answer,
		struct err *e);
/* If the rows need more than one portion, the session SENDS, and cursor_send() writes the next. */
void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n);
bool cursor_send(struct mysql_conn *c); /* true: that was the last */
void cursor_close(struct mysql_prepared *p);

#endif
