/* Definitions of derived data: indexes on expressions, partial indexes and generated columns, whose
 * contents each SQLite library computes for itself (agent/store/derived/derived.h).
 *
 * A node that cannot maintain such data suspends it by editing the definition in its own
 * sqlite_schema. The edits are made in place, so that they survive ALTER TABLE, and can be undone:
 *   - The text begins with "create" in lower case. SQLite stores every statement with "CREATE".
 *   - An edit is the comment SUSPENDED_OPEN, which holds the words that were removed, then the
 *     words that were added, then the comment SUSPENDED_CLOSE. SUSPENDED_COMMA opens an edit that
 *     has also added the comma before it.
 *
 * Threads: pure, or those of the database handle.
 */
#ifndef DROVER_COMMON_SQLITE_SQL_DERIVED_H
#define DROVER_COMMON_SQLITE_SQL_DERIVED_H

#include "common/buf.h"

#include <sqlite3.h>

#define SUSPENDED_VERB "create"
#define SUSPENDED_OPEN \
	"/*drover suspends:" /* followed by the removed words and the comment's end */
#define SUSPENDED_COMMA "/*drover adds*/"
#define SUSPENDED_CLOSE "/*drover ends*/"

bool sql_derived_is_suspended(struct slice sql);
/* Appends a definition as it was declared. One that is not suspended is appended unchanged. */
void sql_derived_put_declared(struct buf *b, struct slice sql);

/* Whether the entries of an index may depend on the library; true in doubt, or after an error. They
 * do not if the index only compares ordinary columns and applies simple string functions to TEXT
 * columns, so that no real number is rounded, parsed or printed, and if all libraries read the
 * columns' defaults alike. `sql` is its CREATE INDEX. */
bool sql_derived_index_depends(sqlite3 *db, const char *table, struct slice sql);

#endif
