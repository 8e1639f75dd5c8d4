/* Writes that run row by row, as all do in MySQL.
 *
 * SQLite changes rows in the order of their rowids, computes all rows of an INSERT before the first
 * trigger fires, checks foreign keys at the end, and passes IGNORE and REPLACE on to the statements
 * of triggers. Where a client could notice one of these, the write becomes two statements:
 *
 *   1. The first queues the rows and their new values, in MySQL's order, and changes nothing. It is
 *      a write of the same kind, so that it takes the locks of its queries and triggers.
 *   2. A script runs once for each row (agent/store/run/each_row.h). It has the table's rules and
 *      BEFORE triggers (rules/rules.h), and writes of one row with no conflict policy.
 *
 * That is several times slower than one statement. It needs feature level 3, and is not possible
 * in a trigger, with RETURNING, or through a view WITH CHECK OPTION.
 */
#ifndef DROVER_AGENT_PLANNER_DML_EACH_ROW_H
#define DROVER_AGENT_PLANNER_DML_EACH_ROW_H

#include "agent/planner/dml/insert.h"

/* The catalog of the database in which the statement runs, or NULL. */
const struct catalog *each_row_catalog(const struct emit *m);
bool each_row_may(const struct emit *m, const struct catalog_table *t, const struct ast *x);

/* Does the statement need it? */
bool each_row_inserts(struct emit *m, const struct catalog *c, const struct insert *in);
bool each_row_updates(struct emit *m, const struct ast *x, const struct changed *row);
bool each_row_deletes(struct emit *m, const struct ast *x, const struct my_table *t);

/* The two statements of an INSERT. `rows`: VALUES (…), or the query. */
void each_row_queue_rows(struct emit *m, const struct my_table *t, const struct term *rows,
			 uint32_t width);
void each_row_insert(struct emit *m, const struct insert *in);
/* `from`: a table in which `rowid` and the row's values can be evaluated. */
void each_row_update(struct emit *m, const struct ast *x, const struct changed *row,
		     const char *rowid, struct slice from);
void each_row_delete(struct emit *m, const struct ast *x, const struct my_table *t,
		     struct slice from);

/* --- for live.h --- */

/* The start of a write that changes no row. The caller appends an expression that yields NULL, so
 * that the write only takes that expression's locks. */
const struct term *each_row_no_write(struct emit *m, const struct my_table *t, enum ast_kind kind);
/* Such an expression. It keeps the values of a query's row as EACH_ROW_COMPUTED, from 1 on. If
 * there is no row, the script skips the queued one. */
const struct term *each_row_compute(struct emit *m, const struct term *row, uint32_t width);
#define EACH_ROW_COMPUTED "my_local(' live',%)"
/* An UPDATE or DELETE that evaluates `test` and the row's values just before it changes each row.
 */
void each_row_live(struct emit *m, const struct ast *x, struct changed *row, struct slice from,
		   const struct term *test);

#endif
