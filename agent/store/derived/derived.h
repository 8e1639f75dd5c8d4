/* Keeps derived data consistent with the node's own libraries.
 *
 * SQLite computes the entries of expression and partial indexes, and generated columns, on each
 * node, and its versions disagree about some results: round(2.675, 2), date('2024-02-31'), the text
 * of a real. An index that another version has built is damaged by the next change of such a row
 * (https://sqlite.org/staleexpridx.html). So is an index on a STORED column, because every UPDATE
 * computes all generated columns but maintains only the indexes on columns that it sets.
 *
 * Invariant: before a file is used, all its derived data follows the libraries of this process.
 *
 * Row 2 of drover_meta records SQLite's version and a hash of the libraries (libraries.h) for which
 * that holds. If it names others or is missing, the indexes that may depend on them
 * (common/sqlite/sql_derived.h) are rebuilt and STORED columns computed again, in one transaction
 * with the new record. Releases up to 0.3.0 overwrite every row of drover_meta at each commit, so
 * whatever they write also voids the record.
 *
 * Rows that were valid under another library may be duplicates under this one, or make an
 * expression fail. No row is refused or removed for that. Instead the node suspends as little as it
 * can of the index or column, in its own file (suspend.h), and logs what to do. Queries stay right,
 * except that a generated column is NULL where it cannot be computed. As a leader the node still
 * refuses new duplicates (schema/suspended_keys.h). Digests and restores use the definition as it
 * was declared. REINDEX and every start try to end the suspension.
 *
 * The callers must forget what they know of the schema after any function here that may have
 * changed it. After an error they must roll back.
 *
 * Threads: the connection's. */
#ifndef DROVER_AGENT_STORE_DERIVED_DERIVED_H
#define DROVER_AGENT_STORE_DERIVED_DERIVED_H

#include "agent/store/sqlite/connection.h"

#define DERIVED_NAME_BYTES 128

/* Establishes the invariant for a namespace's file, outside of a transaction. `resume`: also tries
 * to end suspensions if the record is current. */
int derived_open(struct connection *c, uint64_t namespace, bool resume, struct err *e);
/* The same and derived_report(), for a file that no store has open. */
int derived_open_file(const char *path, const char *vfs, uint64_t namespace, char *ret_suspended,
		      struct err *e);
/* Writes the record, for a new file. */
int derived_record(struct connection *c, struct err *e);
/* Rebuilds all derived data of a file that has no record. */
int derived_rebuild(struct connection *c, struct err *e);

/* Whether the connection's last error may come from a result that differs between libraries. */
bool derived_may_explain(struct connection *c);
/* Steps a statement again that is known to be valid elsewhere, and has failed here with such an
 * error. It runs with the derived data of `table` (NULL: of all tables) suspended, which is then
 * rebuilt as far as possible. *ret_changes: the rows that the statement has changed. */
int derived_force_step(struct connection *c, const char *table, sqlite3_stmt *stmt,
		       int *ret_changes, struct err *e);
/* The same for the text of any statement. */
int derived_force_text(struct connection *c, struct slice text, struct err *e);
/* Whether the statement creates an index whose entries may depend on the library. */
bool derived_is_new_index(struct connection *c, struct slice text);

/* Call it after a statement has run. If that was REINDEX, tries to end the suspensions of what it
 * names. Returns 1 with the reason in *e if one remains. */
int derived_after_text(struct connection *c, struct slice text, struct err *e);

/* Logs each suspension with its remedy, and copies the name of the first index or table; "": there
 * is none. */
int derived_report(struct connection *c, uint64_t namespace, char *ret_name, struct err *e);

#endif
