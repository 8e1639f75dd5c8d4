/* Finds out whether anybody can still write to a source, or has done so. read_only is not enough:
 * it stops neither privileged accounts, nor their events, nor replication from other servers.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_WRITERS_H
#define DROVER_CONSOLE_DATA_MIGRATE_WRITERS_H

#include "console/data/migrate/migration.h"

/* An SQL condition. The variable is a number or a word, depending on the server. */
#define WRITERS_READ_ONLY "CONCAT(@@read_only) NOT IN ('0', 'OFF')"

/* ERR_LOCKED: a server may still get writes; the message says why, and what to do. Otherwise
 * ret_caveat names what cannot be ruled out, or is empty. */
int writers_find(const struct migration *m, struct remote *source, char ret_caveat[ERR_TEXT_MAX],
		 struct err *e);

/* Reads the source's log from *since to its end, and moves *since there. ERR_EXISTS: the databases
 * have changed; the message says how. ERR_REFUSED: the log cannot be read. */
int writers_since(const struct migration *m, struct remote *source, struct positions *since,
		  struct err *e);

#endif
