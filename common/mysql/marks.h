/* The marks in stored definitions, for what SQLite has no place for. Most hold MySQL's definitions.
 *
 * They are data of released versions, and never change. A mark counts only in its one place in the
 * statement, so that no name, string or other comment can pass for one.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_MARKS_H
#define DROVER_COMMON_MYSQL_MARKS_H

#include "common/buf.h"

/* Begins a *note*, a comment with MySQL's definition. It comes directly after the first parenthesis
 * of a table or view, or after a trigger's BEGIN. A trigger's note may be followed by a second one,
 * MARK_SETTINGS, with its collation and sql_mode. */
#define MARK_NOTE "/*my1 "
/* These six may begin a table's note, in this order. The parser takes the lines with # for
 * comments. The fields are those of common/mysql/schema/table.h and common/mysql/type.h. */
#define MARK_FORMAT_2 "format=2 "     /* the table has format 2 */
#define MARK_ADDED "#added="	      /* followed by my_table.added_from */
#define MARK_TAILORED "\n#tailored\n" /* its columns have COLLATION_TAILORED */
#define MARK_REVISED "\n#revised\n"   /* my_table.revised is set */
#define MARK_CORRECTED "#corrected\n" /* my_table.corrected is set too */
#define MARK_EXACT "\n#exact\n"	      /* its decimals have my_type.corrected */
#define MARK_SETTINGS "*/ /*my2 "
#define MARK_PROGRAM "program " /* may follow MARK_SETTINGS: the trigger is interpreted */
/* May begin a view's query in its note (agent/planner/ddl/view_text.h). */
#define MARK_VIEW_SETTINGS "/*modes %u collation %hu*/"
/* With an error's text and "); ", the whole body of a trigger that cannot be compiled at present.
 */
#define MARK_BROKEN "SELECT RAISE(ABORT,"
/* Comments in place of a locking clause in a trigger. */
#define MARK_LOCKS "/*FOR UPDATE;*/"
#define MARK_SHARES "/*LOCK IN SHARE MODE;*/"
/* Ends the name of a trigger that enforces a table's rules, and uses only its own row. */
#define MARK_RULE ".touch"
/* Follows AS SELECT in a view that holds a routine (common/mysql/schema/definition.h). */
#define MARK_ROUTINE "/*routine1*/"
/* Directly follows MARK_ROUTINE, or the last note of a view or trigger. It has D or I for the SQL
 * SECURITY, further fields (common/mysql/schema/attributes.h), a colon and the definer. */
#define MARK_ATTRIBUTES "/*my4 "
/* The name of the view with the collation of a database's new tables. */
#define CATALOG_DEFAULTS "drover database"
/* Begins an ALTER TABLE in the log: agent/store/schema/text.h. */
#define MARK_AS_WRITTEN "/* as written */ "
/* Begins a statement with TRAIT_BY_ROW (common/proto/descriptor.h) in the log. */
#define MARK_BY_ROW "/* by row */ "

/* These end the names of the indexes beside `table.key` (agent/planner/ddl/define_key.c), and of
 * `table.column.letters` (agent/planner/query/spelling.h). */
#define MARK_COLLATED ".collated"
#define MARK_COUNT ".count"
#define MARK_LETTERS ".letters"
/* A unique key on the beginnings of values, UNIQUE (a(10)), has two of SQLite's indexes. The one on
 * whole values serves searches and finds the duplicates among short ones. The other one,
 * table.key.prefix, has the beginnings of the values that reach the length, and so is mostly empty.
 */
#define MARK_PREFIX ".prefix"

/* A node that cannot maintain derived data (common/sqlite/sql_derived.h) suspends it by editing the
 * definition in its own sqlite_schema. The edits are made in place, so that they survive ALTER
 * TABLE, and can be undone:
 *   - The text begins with "create" in lower case. SQLite stores every statement with "CREATE".
 *   - An edit is the comment SUSPENDED_OPEN, which holds the words that were removed, then the
 *     words that were added, then the comment SUSPENDED_CLOSE. SUSPENDED_COMMA opens an edit that
 *     has also added the comma before it. */
#define SUSPENDED_VERB "create"
#define SUSPENDED_OPEN "/*drover suspends:"
#define SUSPENDED_COMMA "/*drover adds*/"
#define SUSPENDED_CLOSE "/*drover ends*/"

/* Appends the text of a note. Zero bytes, percent signs and ends of comments are written as %xx. */
void marks_escape(struct slice text, struct buf *b);
/* The reverse, into space for text.n bytes, which may be the text itself. */
struct slice marks_unescape(struct slice text, uint8_t *space);

/* These read a CREATE statement. A slice's .p is NULL if it has no such mark. */
struct slice marks_table_note(struct slice sql);
struct slice marks_trigger_note(struct slice sql);
struct slice marks_trigger_settings(struct slice sql);
struct slice marks_attributes(struct slice sql);
struct slice marks_runs_as(struct slice sql); /* the definer; empty with SQL SECURITY INVOKER */
struct slice marks_routine(struct slice sql); /* what follows the mark */
struct slice marks_trigger_failure(struct slice sql); /* the string after MARK_BROKEN */
bool marks_is_tailored(struct slice sql);
bool marks_is_rule(struct slice sql);
bool marks_is_format_2_rule(struct slice sql);
bool marks_is_letters(struct slice sql);
bool marks_is_suspended(struct slice sql);
bool marks_imitates_suspension(struct slice sql); /* a comment in it would be read as an edit */
bool marks_trigger_has(struct slice sql, const char *lock); /* MARK_LOCKS or MARK_SHARES */
/* Whether MARK_ATTRIBUTES occurs anywhere in the text with a definer other than this account. */
bool marks_names_other_definer(struct slice sql, const char *account);

/* Appends a definition as it was declared. One that is not suspended is appended unchanged. */
void marks_put_declared(struct buf *b, struct slice sql);
/* Takes MARK_FORMAT_2 and MARK_ADDED from the start of a table's note. false: it lacks the first.
 */
bool marks_take_format(struct slice *note, uint32_t *ret_added_from);
bool marks_take_view_settings(struct slice *query, unsigned *ret_modes, uint16_t *ret_collation);
/* `table.key`, for the name of a unique index that the planner has made. */
struct slice marks_key_of_index(struct slice name);

/* Conditions on a row `m` of sqlite_schema, in SQL that every release can run. MARKS_HAS_NOTE: the
 * row has a table's note. MARKS_NO_OWN_VIEW: it is not one of drover's internal views, which lists
 * of tables leave out. */
#define MARKS_QUOTE "substr(m.sql,9+length(m.type),1)"
#define MARKS_AFTER_NAME                                                          \
	"ltrim(substr(m.sql,9+length(m.type)+iif(instr('`\"''['," MARKS_QUOTE     \
	"),2+length(replace(m.name," MARKS_QUOTE "," MARKS_QUOTE "||" MARKS_QUOTE \
	")),length(m.name)),30))"
#define MARKS_HAS_NOTE "(instr(" MARKS_AFTER_NAME ",'(" MARK_NOTE "')=1)"
#define MARKS_NO_OWN_VIEW                                                                    \
	"(m.type <> 'view' OR (m.name <> '" CATALOG_DEFAULTS "' AND instr(" MARKS_AFTER_NAME \
	",'AS SELECT " MARK_ROUTINE "') <> 1))"

/* Begins the condition of each user's trigger from feature level 4 on. */
#define MARK_AT_ORIGIN "FOR EACH ROW WHEN my_setting('replica') IS NULL"

#endif
