/* The marks in stored definitions, for what MySQL has and SQLite has no place for.
 *
 * They are data of released versions, and never change. A mark counts only in its one place in the
 * statement, so that no name, string or other comment can pass for one.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_MARKS_H
#define DROVER_COMMON_MYSQL_MARKS_H

#include "common/buf.h"

/* A comment with MySQL's definition: directly after the first parenthesis of a table or view, and
 * after a trigger's BEGIN. There a second one may follow, with its collation and sql_mode. */
#define MARK_NOTE "/*my1 "
#define MARK_FORMAT_2 "format=2 " /* begins a table's note */
#define MARK_SETTINGS "*/ /*my2 "
/* Comments in place of a locking clause in a trigger. */
#define MARK_LOCKS "/*FOR UPDATE;*/"
#define MARK_SHARES "/*LOCK IN SHARE MODE;*/"
/* Ends the name of a trigger that enforces a table's rules, and uses only its own row. */
#define MARK_RULE ".touch"
/* Follows AS SELECT in a view that holds a routine (agent/planner/schema/definition.h). */
#define MARK_ROUTINE "/*routine1*/"
/* The name of the view with the collation of a database's new tables. */
#define CATALOG_DEFAULTS "drover database"
/* Begins an ALTER TABLE in the log: agent/store/schema/text.h. */
#define MARK_AS_WRITTEN "/* as written */ "

/* Appends the text of a note. Zero bytes, percent signs and ends of comments are written as %xx. */
void marks_escape(struct slice text, struct buf *b);
/* The reverse, into space for text.n bytes. */
struct slice marks_unescape(struct slice text, uint8_t *space);

/* These read a CREATE statement. A slice's .p is NULL if it has no such mark. */
struct slice marks_table_note(struct slice sql);
struct slice marks_trigger_note(struct slice sql);
struct slice marks_trigger_settings(struct slice sql);
struct slice marks_from_trigger_note(struct slice sql); /* to the end; "" without one */
struct slice marks_routine(struct slice sql);		/* what follows the mark */
bool marks_is_rule(struct slice sql);
bool marks_trigger_has(struct slice sql, const char *lock); /* MARK_LOCKS or MARK_SHARES */

/* Conditions on a row `m` of sqlite_schema, in SQL that every release can run: it has a table's
 * note; the row is no view that drover has made for itself, which lists of tables leave out. */
#define MARKS_QUOTE "substr(m.sql,9+length(m.type),1)"
#define MARKS_AFTER_NAME                                                          \
	"ltrim(substr(m.sql,9+length(m.type)+iif(instr('`\"''['," MARKS_QUOTE     \
	"),2+length(replace(m.name," MARKS_QUOTE "," MARKS_QUOTE "||" MARKS_QUOTE \
	")),length(m.name)),30))"
#define MARKS_HAS_NOTE "(instr(" MARKS_AFTER_NAME ",'(" MARK_NOTE "')=1)"
#define MARKS_NO_OWN_VIEW                                                                    \
	"(m.type <> 'view' OR (m.name <> '" CATALOG_DEFAULTS "' AND instr(" MARKS_AFTER_NAME \
	",'AS SELECT " MARK_ROUTINE "') <> 1))"

#endif
