/* Checks a statement that replaces a table's text in sqlite_schema (define.h): the new text must be
 * as SQLite would have stored it, and describe the stored rows as the old one does. So it keeps the
 * table's name, the columns with their order, affinity, collation and primary key, and the UNIQUE
 * constraints, and the expressions of generated columns. It may change declared types, comments,
 * defaults, checks and foreign keys, and allow NULL, or forbid it if there is none. It may add
 * columns at the end, as SQLite's ADD COLUMN could.
 *
 * Rows are not checked otherwise: a new CHECK counts for later changes only.
 *
 * Threads: the connection's. */
#ifndef DROVER_AGENT_STORE_SCHEMA_REPLACE_H
#define DROVER_AGENT_STORE_SCHEMA_REPLACE_H

#include "agent/store/sqlite/connection.h"

/* What all nodes are to execute. It starts as zeros; call replacement_done() also after a failure.
 */
struct table_replacement {
	char *table;
	char *first;	    /* NULL, or a statement on the rows that must come before */
	char *sql;	    /* NULL: there is nothing to do */
	bool has_read_rows; /* the check had to read rows, to look for NULLs */
	int first_added;    /* the number of the first new column; 0: there is none */
};
void replacement_done(struct table_replacement *r);

/* `same_defaults`: no row lacks a column whose default changes. */
int replace_table(struct connection *c, struct slice text, bool same_defaults,
		  struct table_replacement *r, struct err *e);
/* Translates DEFINE_RENAME_INDEX. */
int replace_index_name(struct connection *c, struct slice text, struct table_replacement *r,
		       struct err *e);

#endif
