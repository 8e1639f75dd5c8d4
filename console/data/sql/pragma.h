/* Decides what to do with PRAGMAs in scripts that were written for SQLite's own shell.
 *
 * The PRAGMAs at the beginning of a `.dump` must have the same effect here. PRAGMAs that only tune
 * a connection have no effect here and are ignored. All others are sent to the agents, which answer
 * or refuse them.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_PRAGMA_H
#define DROVER_CONSOLE_DATA_SQL_PRAGMA_H

#include "common/buf.h"

enum pragma_kind {
	PRAGMA_OTHER,		 /* an ordinary statement, PRAGMA or not */
	PRAGMA_FOREIGN_KEYS_OFF, /* from now on foreign keys are neither checked nor acted on */
	PRAGMA_FOREIGN_KEYS_ON,
	PRAGMA_FOREIGN_KEYS_ASK,
	PRAGMA_WRITABLE_SCHEMA, /* rows for the schema table follow, for a virtual table */
	PRAGMA_NOTHING,		/* it only tunes a connection; *ret_name is its name */
};

/* ret_name: at least PRAGMA_NAME_MAX bytes. */
#define PRAGMA_NAME_MAX 32
enum pragma_kind pragma_kind(struct slice statement, char *ret_name);

#endif
