/* What the setting mysql_defaults changes in the definitions of tables and databases.
 *
 * It is applied to the client's statement. Stored definitions name their collations, and are read
 * the same way with and without the setting.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_DEFAULTS_H
#define DROVER_AGENT_PLANNER_DDL_DEFAULTS_H

#include "agent/planner/emit.h"

/* With the setting, adds MySQL 8's COLLATE to CHARACTER SET utf8mb4, and rejects what otherwise
 * gives a warning because release 0.2.0 accepted it. In every mode, makes the statement's geometry
 * columns validate their values. With mysql_compat, adds the default ENGINE, and marks a column's
 * REFERENCES with AST_F_IGNORE. Ignores other statements. */
void defaults_apply(struct emit *m, struct ast *statement);
/* With mysql_compat, only InnoDB tables get foreign keys; others keep just their indexes. A table
 * that has some already is left as it is. `was`: before ALTER TABLE, or NULL. */
void defaults_ignore_foreign_keys(struct emit *m, struct my_table *t, const struct my_table *was);
/* Whether drover_schema_rules has this value. */
bool defaults_rules_are(const struct variables *v, const char *name);

#endif
