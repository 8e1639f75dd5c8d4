/* Requests with SQL_DEFINE: schema changes that each node executes itself. Their log entry has the
 * statements' texts and no rows, so that changing a large table makes a small entry.
 *
 * Allowed are, each statement in a text of its own and without parameters:
 *   - CREATE and DROP of tables, views, triggers and indexes, and ALTER TABLE; no CREATE TABLE … AS
 *     SELECT, no virtual tables, ANALYZE or REINDEX;
 *   - INSERT, UPDATE and DELETE, also in sqlite_sequence, which other requests cannot rely upon.
 *     All nodes must do the same, so their functions may only depend on their arguments: none that
 *     is not deterministic, no date functions of SQLite's, no aggregates but row_number(). An
 *     INSERT into a table with rowid names the rowid or the INTEGER PRIMARY KEY. No OR, ON
 *     CONFLICT or RETURNING, and no virtual tables. Nor may they depend on the host (portable.h):
 *     the entry carries the rules of named time zones (common/mysql/zone_notes.h);
 *   - PRAGMA foreign_key_check(TABLE): the request fails if a row of that table has no parent;
 *   - SELECT count(…) FROM …: only this count is reported as the number of changed rows;
 *   - UPDATE sqlite_schema SET sql = 'TEXT' WHERE type = 'table' AND name = 'NAME', written exactly
 *     so: replaces a table's text where its rows may stay as they are (replace.h);
 *   - ALTER INDEX old RENAME TO new, which does nothing if there is no such index.
 *
 * Meanwhile foreign keys are neither checked nor cascaded, triggers do not fire, and ALTER TABLE …
 * RENAME does not edit references to either name. So a table is changed by SQLite's own twelve
 * steps (lang_altertable.html): create the new one, copy the rows, drop the old one, rename.
 *
 * The request is atomic like any other. It cannot be a step of a longer transaction.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_DEFINE_H
#define DROVER_AGENT_STORE_RUN_DEFINE_H

#include "agent/store/run/run.h"

bool define_asked(const struct run *run);
/* Call these around the request; call the second also after a failure. */
int define_begin(struct run *run, struct err *e);
void define_end(struct run *run);

/* Runs one statement; run->changed is the row count reported to the client. */
int define_run(struct run *run, struct statement *st, struct err *e);
/* Runs a prepared PRAGMA foreign_key_check(TABLE). ERR_SQL: a row has no parent. */
int define_check_references(struct run *run, sqlite3_stmt *pragma, struct err *e);
/* Whether the text is UPDATE sqlite_schema or ALTER INDEX (above), which need define_run_edit(). */
bool define_edits_schema(struct slice text);
int define_run_edit(struct run *run, const struct sql_statement *q, struct err *e);
/* Writes a schema statement that was run to the entry. */
void define_send(struct run *run, const struct statement *st);

#endif
