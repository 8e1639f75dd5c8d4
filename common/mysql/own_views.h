/* Views that drover makes for MySQL's clients, since SQLite has no place for what they hold: the
 * procedures and functions (agent/planner/schema/definition.h) and the collation of a database's
 * new tables. Backups, copies and `.schema` have them like any other. Lists of tables do not.
 */
#ifndef DROVER_COMMON_MYSQL_OWN_VIEWS_H
#define DROVER_COMMON_MYSQL_OWN_VIEWS_H

/* The name of the view with the collation. */
#define CATALOG_DEFAULTS "drover database"

/* Behind AS SELECT, by which a routine is told from a view of the same name. */
#define DEFINITION_MARK "/*routine1*/"

/* A condition for rows of sqlite_schema. */
#define NO_OWN_VIEW                                               \
	"(type <> 'view' OR (name <> '" CATALOG_DEFAULTS "' AND " \
	"instr(sql, ' AS SELECT " DEFINITION_MARK "') = 0))"

#endif
