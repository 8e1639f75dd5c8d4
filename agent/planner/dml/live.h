/* Writes with a *live* call: that of a stored function which reads the table that is being written.
 * As in MySQL, it sees the rows that the statement has written so far.
 *
 * Such a write runs row by row (each_row.h), and queues only what does not depend on these calls.
 * The script first computes the rest for its row.
 *
 * Where that is not possible, the statement fails with mysql_compat. Otherwise it computes its
 * values first, as earlier releases did, and warns.
 */
#ifndef DROVER_AGENT_PLANNER_DML_LIVE_H
#define DROVER_AGENT_PLANNER_DML_LIVE_H

#include "agent/planner/dml/insert.h"

/* Sets AST_F_LIVE in an INSERT, UPDATE or DELETE, and returns whether it has. It leaves out writes
 * of one row, and clauses that MySQL too evaluates before the first change. */
bool live_mark(struct emit *m, const struct ast *x);
bool live_within(const struct ast *x); /* x may be NULL */
/* Reports the error or warning for a live call that cannot be evaluated row by row. */
void live_refuse(struct emit *m);

/* Returns a copy of a statement without the live conditions of its WHERE. *ret_live has those.
 * NULL: an error. */
struct ast *live_split_where(struct emit *m, const struct ast *x, struct ast **ret_live);

/* Marks an INSERT. Are its rows to be computed by live_insert()? */
bool live_inserts(struct emit *m, const struct catalog_table *t, const struct ast *x);
/* Writes what precedes each_row_insert(). */
void live_insert(struct emit *m, struct insert *in);

#endif
