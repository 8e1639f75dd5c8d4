/* Examines the definitions in a database file that another version of SQLite may have written.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_COMMON_SQLITE_STORED_SCHEMA_H
#define DROVER_COMMON_SQLITE_STORED_SCHEMA_H

#include "common/sqlite/need.h"

#include <sqlite3.h>

/* Calls found() for what each definition needs, and adds the object's name to its error. */
int stored_schema_scan(sqlite3 *db, sqlite_need_found *found, void *ctx, struct err *e);

/* Call it when SQLite has reported a damaged file. If the reason is a definition that needs a newer
 * library, this replaces *e with an ERR_UNSUPPORTED that says so. Returns e->code. Close the
 * connection afterwards. */
int stored_schema_explain(sqlite3 *db, struct err *e);

/* SQLite opens a file without looking for the functions of its indexes and generated columns, or at
 * its virtual tables, and fails at the first write. ERR_UNSUPPORTED: this library would. */
int stored_schema_check(sqlite3 *db, struct err *e);

#endif
