/* Schema statements that each node executes itself, and the SQLite settings that they need.
 *
 * Most are ordinary statements. Two kinds need settings that are off otherwise:
 *   - ALTER TABLE after MARK_AS_WRITTEN: a table takes the place of another one. What other tables,
 *     views and triggers say stays as it is written, since they mean the name.
 *   - DEFINE_REPLACE: the text of a table, or the text and name of an index, is replaced in
 *     sqlite_schema. The rows stay as they are.
 *
 * A text may end with the rules of the time zones that it uses (common/mysql/zone_notes.h).
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_TEXT_H
#define DROVER_AGENT_STORE_SCHEMA_TEXT_H

#include "agent/store/sqlite/connection.h"
#include "common/mysql/marks.h"

#define DEFINE_RENAME_INDEX "ALTER INDEX "
#define DEFINE_REPLACE "UPDATE sqlite_schema SET sql = "
#define DEFINE_REPLACE_WHERE " WHERE type = 'table' AND name = "

bool define_replaces(struct slice text);

/* Allows writes to sqlite_schema. Pass the result to define_lock_schema(). */
int define_unlock_schema(struct connection *c);
void define_lock_schema(struct connection *c, int defensive);
/* Makes every connection read the schema again. The schema must be unlocked. */
int define_raise_version(struct connection *c, struct err *e);

struct define_settings {
	bool renames, replaces;
	int defensive; /* as it was */
};
/* Call it before a text is prepared, and define_settings_end() after it was run, or failed with
 * `code`; that returns the code, or its own failure. */
struct define_settings define_settings_begin(struct connection *c, struct slice text);
int define_settings_end(struct connection *c, const struct define_settings *s, int code,
			struct err *e);

#endif
