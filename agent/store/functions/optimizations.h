/* Turns off those of SQLite's optimizations that give wrong results or take too long. SQLite keeps
 * one mask of them for each connection, so nothing else may set it.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_OPTIMIZATIONS_H
#define DROVER_AGENT_STORE_FUNCTIONS_OPTIMIZATIONS_H

#include <sqlite3.h>

/* `is_long`: the next statement has a very long text, so the factoring out of constants, which
 * would take minutes, is off too. Keep that setting while the statement runs, since SQLite compiles
 * it again if it finds a newer schema. */
void optimizations_set(sqlite3 *db, bool is_long);

#endif
