/* Checks a node's SQLite library against what a cluster's data require (need.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_REQUIREMENT_H
#define DROVER_COMMON_SQLITE_REQUIREMENT_H

#include "common/sqlite/need.h"

/* ERR_REFUSED: a node with this library must not join or run in a cluster with this requirement. */
int requirement_check(struct sqlite_library library, const struct sqlite_need *need, struct err *e);
/* The same for all "needs" in a member's object "sqlite", which may be NULL. It names the newest
 * version that is needed, so that one upgrade is enough. */
int requirement_check_all(struct sqlite_library library, const json_t *sqlite, struct err *e);

#endif
