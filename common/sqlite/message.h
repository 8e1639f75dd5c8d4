/* Classifies SQLite's errors. Most of them have the code SQLITE_ERROR and differ only in their
 * messages, so this is the one place that reads those.
 *
 * Values and names must not choose the reason. A message is therefore recognized only by how it
 * begins, never by what it contains.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_MESSAGE_H
#define DROVER_COMMON_SQLITE_MESSAGE_H

#include "common/err.h"

/* SQLite's messages for constraints. Stored triggers that enforce a constraint raise them too. */
#define SQLITE_SAYS_CHECK "CHECK constraint failed: "
#define SQLITE_SAYS_FOREIGN_KEY "FOREIGN KEY constraint failed"
/* Followed by the column's name, this names the check that keeps an AUTO_INCREMENT column within
 * the range of its type. */
#define COUNTER_CHECK "auto_increment."

/* A view that only MySQL clients can read uses this message as an invalid JSON path, so that
 * reading the view fails with it in any SQLite. */
#define SQLITE_MYSQL_VIEW "this view uses functions of MySQL: read it over MySQL''s protocol"

/* Returns the message, or a clearer one for SQLITE_MYSQL_VIEW. */
const char *sqlite_message_shown(const char *message);
/* Sets the reason and the object, if it knows the message. */
void sqlite_message_read(const char *message, struct err_detail *detail);
enum reason sqlite_message_reason(const char *message);
/* For a row of PRAGMA integrity_check: its first finding if that is about the file's structure.
 * Empty for "ok", and for rows that only violate a constraint. */
struct slice sqlite_message_damage(const char *row);

#endif
