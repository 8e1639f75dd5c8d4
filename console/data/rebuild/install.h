/* Installs restored database files on all founding nodes of a new cluster in parallel, in the steps
 * that common/proto/seed.h describes. An error names the first node that failed.
 *
 * Threads: the main thread.
 */
#ifndef DROVER_CONSOLE_DATA_REBUILD_INSTALL_H
#define DROVER_CONSOLE_DATA_REBUILD_INSTALL_H

#include "console/cli/command.h"
#include "console/data/rebuild/databases.h"

/* Runs the steps up to "prepare": copies the files to the nodes, which verify them but do not use
 * them yet. `movable`: the files may be renamed instead of copied. */
int install_prepare(const struct node_set *founders, const struct databases *d, bool movable,
		    struct err *e);
int install_commit(const struct node_set *founders, struct err *e);

#endif
