/* Lets a database file be replaced while connections to it are open (online/compact.h).
 *
 * SQLite opens a database, its WAL and the WAL's index one after the other, by name. If the names
 * changed meanwhile, it would combine files that do not belong together. So no connection is opened
 * during a replacement. Once it has read, a connection has all three, and keeps seeing the old
 * state.
 *
 * Threads: any; the state is the process's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_REPLACING_H
#define DROVER_AGENT_STORE_SQLITE_REPLACING_H

#include <sqlite3.h>
#include <stdint.h>

void replacing_begin(void);
void replacing_end(void);

/* Call around opening a file and its first read. Returns `seen` for replacing_has_hit(). */
uint64_t replacing_hold(void);
void replacing_release(void);

/* Whether the connection's file has been replaced. It costs nothing unless some file has been
 * since *seen. */
bool replacing_has_hit(sqlite3 *db, uint64_t *seen);

#endif
