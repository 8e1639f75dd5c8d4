/* Lists the bytecode of a statement: https://www.sqlite.org/opcode.html
 *
 * An EXPLAIN points into the connection's copy of the schema, but neither starts a transaction nor
 * expires. If another statement runs between two of its steps and finds that another connection has
 * changed the schema, SQLite frees that copy, and the next step reads freed memory. So the whole
 * program is copied before the caller sees any of it.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_PROGRAM_H
#define DROVER_AGENT_STORE_SQLITE_PROGRAM_H

#include "agent/store/sqlite/connection.h"

struct instruction {
	int address; /* 0 begins the main program, and each trigger's after it */
	const char *opcode;
	int p1, p2;
	const char *p4; /* "": none */
};

/* It may run statements on the connection. A result other than 0 ends the listing. */
typedef int program_visit(void *ctx, const struct instruction *i, struct err *e);

/* Returns an error of preparing `sql`, or the last result of visit(). */
int program_each(struct connection *c, const char *sql, program_visit *visit, void *ctx,
		 struct err *e);

#endif
