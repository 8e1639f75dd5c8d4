/* What is needed to create a table in another database, and to copy rows there.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_TABLE_SHAPE_H
#define DROVER_AGENT_STORE_ONLINE_TABLE_SHAPE_H

#include "agent/store/online/script.h"
#include "agent/store/sqlite/connection.h"

struct table_shape {
	char *name;
	char *definition;  /* as in sqlite_schema */
	char *table;	   /* CREATE TABLE for the copy */
	char *indexes;	   /* CREATE INDEX statements; NULL: none */
	const char *rowid; /* the name under which SQL reaches it */
	char *columns;	   /* those that are copied, the rowid first */
	char *stored;	   /* the rowid, then the values that a row's record holds */
	uint32_t columns_n;
};

/* With `indexing`, the copy has only the columns that this script mentions, and no constraints.
 * ERR_UNSUPPORTED: the table has no rowids, or does not exist. Call table_shape_done() also after a
 * failure. */
int table_shape_read(struct table_shape *s, struct connection *c, const char *table,
		     const struct script *indexing, struct err *e);
void table_shape_done(struct table_shape *s);

/* Selects `values` of all rows, or of the one whose rowid is the parameter. */
int table_shape_select(const struct table_shape *s, struct connection *c, const char *values,
		       bool one, sqlite3_stmt **ret_stmt, struct err *e);
/* Its parameters are `columns`. */
int table_shape_insert(const struct table_shape *s, struct connection *c, sqlite3_stmt **ret_stmt,
		       struct err *e);

#endif
