/* The store's own statements with names in them. Formats are those of sqlite3_mprintf().
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_OWN_SQL_H
#define DROVER_AGENT_STORE_SQLITE_OWN_SQL_H

#include "agent/store/sqlite/connection.h"
#include "common/sqlite/describe.h"

int own_sql_run(struct connection *c, struct err *e, const char *format, ...);
/* *ret_value is 0 if there is no row. */
int own_sql_int(struct connection *c, int64_t *ret_value, struct err *e, const char *format, ...);
/* *ret_text is NULL for NULL, or if there is no row; free it with sqlite3_free(). */
int own_sql_string(struct connection *c, char **ret_text, struct err *e, const char *format, ...);
int own_sql_prepare(struct connection *c, sqlite3_stmt **ret_stmt, struct err *e,
		    const char *format, ...);
int own_sql_prepare_built(struct connection *c, sqlite3_str *take_sql, sqlite3_stmt **ret_stmt,
			  struct err *e);

/* For frequent statements, which the connection compiles once and keeps. `literal` must be a string
 * literal, since its address identifies it. The caller resets the statement. */
int own_sql_kept(struct connection *c, const char *literal, sqlite3_stmt **ret_stmt, struct err *e);
/* Runs such a statement to its end. `params` has a value for each parameter. */
int own_sql_run_kept(struct connection *c, const char *literal, const struct value *params,
		     struct err *e);
/* PRAGMA schema_version, as such a statement. */
int own_sql_schema_version(struct connection *c, int64_t *ret_version, struct err *e);

/* describe_table(), as the store's own statements. */
int own_sql_describe(struct connection *c, const char *table, unsigned parts,
		     struct table_description *d, struct err *e);

/* 1: a row; 0: the end. */
int own_sql_step(struct connection *c, sqlite3_stmt *stmt, struct err *e);
/* For a loop over rows, which ends when *code is set: here, in its body, or before. */
bool own_sql_next(struct connection *c, sqlite3_stmt *stmt, int *code, struct err *e);
/* A copy for sqlite3_free(); NULL for NULL, or without memory. */
char *own_sql_text(sqlite3_stmt *row, int column);

#endif
