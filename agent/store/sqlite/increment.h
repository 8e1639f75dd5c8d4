/* Translates auto-increment columns of other databases' SQL to SQLite's.
 *
 * SQLite does not know the types in `id INT AUTO_INCREMENT PRIMARY KEY` and `id SERIAL PRIMARY
 * KEY`, and leaves such ids NULL. It numbers rows only for INTEGER PRIMARY KEY. So these columns
 * become INTEGER when a client creates a table. Tables restored from a backup or dump are not
 * changed, because their rows may hold values that an INTEGER PRIMARY KEY cannot.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_INCREMENT_H
#define DROVER_AGENT_STORE_SQLITE_INCREMENT_H

#include "common/buf.h"

/* If the text's first statement is a CREATE TABLE with such a column, writes the whole translated
 * text to *out and returns true. Otherwise writes nothing. */
bool increment_reword(struct slice text, struct buf *out);

#endif
