/* Definitions of derived data: indexes on expressions, partial indexes and generated columns, whose
 * contents each SQLite library computes for itself (agent/store/derived/derived.h).
 *
 * Threads: pure, or those of the database handle.
 */
#ifndef DROVER_COMMON_SQLITE_SQL_DERIVED_H
#define DROVER_COMMON_SQLITE_SQL_DERIVED_H

#include "common/sqlite/describe.h"

/* Whether the entries of an index may depend on the library; true in doubt, or after an error. They
 * do not if the index only compares ordinary columns and applies simple string functions to TEXT
 * columns, so that no real number is rounded, parsed or printed, and if all libraries read the
 * columns' defaults alike. `sql` is its CREATE INDEX. */
bool sql_derived_index_depends(sqlite3 *db, const char *table, struct slice sql);

/* Whether libraries may read a column's default differently in rows that are older than the column.
 * true without memory. */
bool sql_derived_default_depends(const struct described_column *c);

#endif
