/* Inspects and rewrites the statements in sqlite_schema, for what SQLite's pragmas do not report.
 *
 * It works on tokens, so the contents of strings and comments never count. Any text is accepted:
 * one that is not valid SQL gives an output that SQLite rejects.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_SQLITE_TEXT_H
#define DROVER_COMMON_MYSQL_SCHEMA_SQLITE_TEXT_H

#include "common/buf.h"

/* Did release 0.1.0 write this CREATE TABLE for a MySQL client? It left no mark but its layout: a
 * quoted name, a single line, and a blank on both sides of the comma after a column. */
bool sqlite_text_is_first_release(struct slice table);

/* Does MySQL find the same strings and comments in the text? */
bool sqlite_text_lexes_alike(struct slice sql);
/* Appends a CHECK's condition in MySQL's words. false: an operator means something else there. */
bool sqlite_text_put_condition(struct slice condition, struct buf *out);
/* Returns a rule of a CREATE TABLE or CREATE INDEX that a MySQL definition cannot express, or NULL.
 */
const char *sqlite_text_unusual_rule(struct slice sql);

/* Is it what follows the name in the definition of a single column, and no more? */
bool sqlite_text_is_column(struct slice definition);

struct sqlite_copy {
	struct slice from, to; /* the names of the table or view */
	bool if_not_exists;
	bool drops_foreign_keys;
};

/* Appends the CREATE statement of a table or view, or of one of its indexes or triggers, for a
 * copy. If the copy has another name, an index or trigger is called "copy.name", since these names
 * are unique in a database. false: it is no such statement. */
bool sqlite_text_put_copy(struct slice sql, const struct sqlite_copy *copy, struct buf *out);

#endif
