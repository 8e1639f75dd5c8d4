/* Calls with more arguments than the 127 that SQLite takes.
 *
 * f(my_many(my_many(a, b, …), my_many(…), …)) is f(a, b, …) for the functions that ask for it. The
 * value of my_many is a pointer to copies of its arguments, which SQL sees as NULL. It is the
 * call's only argument, so that what f remembers of constant arguments holds only if all are
 * constant.
 *
 * Bounds: MANY_MAX values, which together are as long as one value may be.
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_MANY_H
#define DROVER_AGENT_STORE_FUNCTIONS_MANY_H

#include "agent/store/functions/functions.h"
#include "common/err.h"

#include <sqlite3.h>

#define MANY_MAX 16384

extern const struct function_row many_functions[];

/* Such a function must call this first. true: it was given my_many(…), and has been called again
 * with the values. */
bool many_spread(sqlite3_context *c, int n, sqlite3_value **values,
		 void (*function)(sqlite3_context *c, int n, sqlite3_value **values));

#endif
