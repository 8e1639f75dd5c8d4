/* What query.c, which runs a client's statements one after the other, and query_answer.c, which
 * deals with their answers, need of each other beside conn.h. Threads: as the connection's. */
#ifndef DROVER_AGENT_MYSQL_SESSION_QUERY_H
#define DROVER_AGENT_MYSQL_SESSION_QUERY_H

#include "agent/mysql/wire/conn.h"

#define QUERY_TRIES_MAX 50 /* a statement may need the tables of many databases */

/* Translates and runs the statement at run.at. */
void query_step(struct mysql_conn *c);
bool query_has_more(
	const struct mysql_conn *c); /* is there another one in the text, or a routine's? */

#endif
