/* Takes all founding nodes through the steps of common/proto/seed.h, in parallel. An error
 * names the first node that failed.
 *
 * Threads: the main thread.
 */
#ifndef DROVER_CONSOLE_DATA_REBUILD_INSTALL_H
#define DROVER_CONSOLE_DATA_REBUILD_INSTALL_H

#include "console/cli/command.h"
#include "console/data/rebuild/databases.h"

/* Everything up to "prepare". `movable`: the files may be renamed instead of copied. */
int install_prepare(const struct node_set *founders, const struct databases *d, bool movable,
		    struct err *e);
int install_commit(const struct node_set *founders, struct err *e);

#endif
