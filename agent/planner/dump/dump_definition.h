/* Carries definitions in SQLite's dialect through SHOW CREATE, and so through dumps.
 *
 * MySQL's syntax cannot express a partial index, or a column that takes values of any type. So SHOW
 * CREATE ends with a comment for a version that no server has. MySQL ignores it, clients pass it
 * on, and drover creates the object from it instead of from the text before it:
 *
 *     !999999 SQLITE of 't' sum '1f0c…' sql 'CREATE TABLE t(a)' sql 'CREATE INDEX …' classes '3'
 *
 * `of` is the name that the statements use, `sum` a checksum of the MySQL definition, and `classes`
 * belongs to dump_rows.h. Strings are percent-encoded where a client might change them. A MySQL
 * table has the comment only for what SQLite's dialect has added to it: `sql` for an index, and
 * `column` with a name and a definition. Dumps contain this format, so it can only grow.
 *
 * Invariants: a definition that was edited after it was shown is rejected, as is a damaged comment,
 * so neither text is silently ignored. Only the name and the table options may change. The store
 * checks the privileges for these statements, as for any in SQLite's dialect.
 */
#ifndef DROVER_AGENT_PLANNER_DUMP_DUMP_DEFINITION_H
#define DROVER_AGENT_PLANNER_DUMP_DUMP_DEFINITION_H

#include "agent/planner/emit.h"

/* Continues the expression for `shown`, the MySQL definition of t, with the comment if it needs
 * one.
 */
void dump_definition_show(struct emit *m, const struct catalog *c, const struct catalog_table *t,
			  struct slice shown);
/* The text to show before the comment of a SQLite view: its own, if MySQL's clients can pass it on.
 */
struct slice dump_definition_of_view(struct emit *m, const struct catalog_table *view);

/* Does the statement `x` in `sql` have such a comment? */
bool dump_definition_is_in(struct slice sql, const struct ast *x);
/* Plans a CREATE TABLE or CREATE VIEW that has one. */
void dump_definition_load(struct emit *m, const struct ast *x);

/* CREATE TABLE name LIKE a SQLite table: the same definition and indexes, without foreign keys. */
void dump_definition_like(struct emit *m, const struct catalog *c, const struct catalog_table *t,
			  const struct ast *x);

#endif
