/* The settings of a MySQL session that travel with a write, for the triggers that it fires.
 *
 * They are in the descriptor's notes, or at the end of a statement without one: a comment before
 * the rules of zone_notes.h, with the word "session" and NAME=VALUE pairs, both in hexadecimal.
 * Statements of other protocols have none, so every setting has a default. Stored triggers read
 * them with my_setting(name).
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_SESSION_NOTES_H
#define DROVER_COMMON_MYSQL_SESSION_NOTES_H

#include "common/buf.h"

/* The name of the list of changes that a statement makes itself, not through foreign keys
 * (agent/planner/rules/cascade.h). A client's statement has the list in the setting of this name; a
 * trigger's statement has it in a register of my_local() under this name. */
#define SESSION_NOTES_DIRECT "direct"

/* Adds a pair to a list. */
void session_notes_add(struct buf *pairs, struct slice name, struct slice value);
/* Appends the comment to a statement, unless the list is empty. */
void session_notes_put(struct slice pairs, struct buf *sql);
/* Appends the value to *out. Returns false if the statement does not have the setting. */
bool session_notes_find(struct slice sql, struct slice name, struct buf *out);

#endif
