/* Edits the definition of an index or table so that SQLite accepts rows that it would refuse.
 * common/mysql/marks.h describes the form of the edits, and undoes them.
 *
 * All functions take a definition as it was declared. Their output is sticky as in buf.h.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_SUSPEND_H
#define DROVER_AGENT_STORE_SCHEMA_SUSPEND_H

#include "common/buf.h"

enum suspend_flag {
	/* An index is not UNIQUE. In a table, a UNIQUE constraint on a generated column also gets
	 * the columns from which that is computed; it stays, so that its index keeps its name. */
	SUSPEND_UNIQUE = 1,
	/* An index has no entries, so that queries do not use it. Generated columns are NULL. */
	SUSPEND_VALUES = 2,
	/* NOT NULL on a generated column becomes a CHECK, which only leaders evaluate. */
	SUSPEND_NOT_NULL = 4,
	/* A generated column is NULL in rows whose JSON this library cannot read. */
	SUSPEND_JSON = 8,
};

/* Append the definition with these flags applied, or unchanged if none of them concerns it. */
void suspend_index(struct buf *b, struct slice sql, unsigned flags);
void suspend_table(struct buf *b, struct slice sql, unsigned flags);
/* Appends a CREATE INDEX statement as written by a client, with the edit of SUSPEND_VALUES.
 * false: it is another statement. */
bool suspend_new_index(struct buf *b, struct slice statement);

bool suspend_has_generated(struct slice table_sql);

/* Calls found() for the key of a unique index, or for each UNIQUE constraint of a table that has a
 * generated column in it. `terms` is a list for suspend_next_term(); `where` may be empty. */
typedef void suspend_key_found(void *ctx, struct slice terms, struct slice where);
void suspend_unique_keys(struct slice sql, suspend_key_found *found, void *ctx);
/* Takes the next expression from a list, without ASC or DESC; an empty slice at the end. */
struct slice suspend_next_term(struct slice *terms);

#endif
