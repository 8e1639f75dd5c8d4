/* Keeps out of the log the values that the SQLite library of some member could not apply (gate.h).
 *
 * Followers evaluate indexes and generated columns, and a JSON function fails on a document that it
 * cannot parse. Versions differ there: JSON5 came with 3.42, JSONB with 3.45, and 3.42 lowered the
 * limit on nesting. So the columns that such an expression passes to a JSON function are checked,
 * in each new row and, for a new expression, in the stored rows. Text that the expression puts
 * together from several values is not seen. CHECK constraints need nothing: only the leader
 * evaluates them.
 *
 * FTS5's option secure-delete, which changes the format of its index, is set by a row too.
 *
 * Errors: ERR_UNSUPPORTED.
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_GATE_ROWS_H
#define DROVER_AGENT_STORE_SCHEMA_GATE_ROWS_H

#include "common/buf.h"
#include "common/sqlite/need.h"

struct schema;
struct schema_table;

/* Checks the new row of an insert or update, in the preupdate hook. At first use it fills
 * t->gated, which is all that it reads for a table without such columns. */
int gate_rows_admit(const struct sqlite_gate *gate, struct schema *s, struct schema_table *t,
		    int op, struct err *e);

/* Checks the stored rows for a CREATE INDEX or ALTER TABLE that is about to run. A `large` table is
 * read only if some member could fail; otherwise it is assumed to use all that this library has. */
int gate_rows_admit_stored(const struct sqlite_gate *gate, struct schema *s, struct slice sql,
			   bool large, struct err *e);

struct gated;
void gate_rows_free(struct gated *g);

#endif
