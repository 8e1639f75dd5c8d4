/* Opens and reads SQLite files on this machine, for backup and restore. A handle has drover's
 * collations, but not its SQL functions.
 *
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT (also if the file is not a SQLite database), ERR_DISK_FULL,
 * ERR_IO, ERR_NOMEM, ERR_SQL. The message contains the file's name.
 * Threads: a handle is used by one thread.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_DB_H
#define DROVER_CONSOLE_DATA_BACKUP_DB_H

#include "common/err.h"
#include "common/proto/value.h"
#include "common/sqlite/describe.h"

#include <sqlite3.h>

/* Opens a file read-only, even in a directory that is not writable. Checks that it is a database.
 */
int db_open_read(const char *path, sqlite3 **ret_db, struct err *e);
/* Opens an existing file for writing. */
int db_open_write(const char *path, sqlite3 **ret_db, struct err *e);

/* Reports the last error of this handle; the text begins with the file's name. */
int db_error(sqlite3 *db, struct err *e);
int db_exec(sqlite3 *db, const char *sql, struct err *e);
int db_prepare(sqlite3 *db, const char *sql, sqlite3_stmt **ret_stmt, struct err *e);
/* Returns 1 for a row, 0 at the end, or ERR_*. */
int db_step(sqlite3_stmt *stmt, struct err *e);
/* Returns the first value of the first row. If there is no row, *ret_number stays as it is. */
int db_int(sqlite3 *db, const char *sql, int64_t *ret_number, struct err *e);
/* db_exec and db_int with a format of sqlite3_mprintf. */
int db_execf(sqlite3 *db, struct err *e, const char *format, ...);
int db_intf(sqlite3 *db, int64_t *ret_number, struct err *e, const char *format, ...);
/* describe_table() with the errors of this module. */
int db_describe(sqlite3 *db, const char *table, unsigned parts, struct table_description *d,
		struct err *e);

/* The value points into the statement and is valid until the next step. */
struct value db_column(sqlite3_stmt *stmt, int column);
/* Copies the value. */
int db_bind(sqlite3_stmt *stmt, int at, const struct value *v, struct err *e);

/* Appends an identifier, quoted for SQL. */
void db_quote(struct buf *b, const char *name);

#endif
