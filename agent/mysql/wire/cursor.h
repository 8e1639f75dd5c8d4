/* Cursors of prepared statements: the node keeps the result, and COM_STMT_FETCH sends a part of it.
 * What is kept counts against budget.h. */
#ifndef DROVER_AGENT_MYSQL_WIRE_CURSOR_H
#define DROVER_AGENT_MYSQL_WIRE_CURSOR_H

#include "agent/mysql/session/prepared.h"
#include "agent/mysql/wire/conn.h"

/* Sends the columns of c->rows, and takes those rows and their answer. ERR_NOMEM. */
int cursor_open(struct mysql_conn *c, struct mysql_prepared *p, struct held_answer *answer,
		struct err *e);
void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n);
void cursor_close(struct mysql_prepared *p);

#endif
