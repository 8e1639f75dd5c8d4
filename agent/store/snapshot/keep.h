/* Removes from a store what a replica with a table filter does not hold.
 *
 * A snapshot contains whole files. Before anybody reads them, this drops from every namespace the
 * tables that the filter excludes, and all views and triggers, as the stream does
 * (agent/stream/filter.h). SQLite's and drover's own tables stay. The operation is idempotent and
 * runs at each start, so it completes one that a crash interrupted.
 *
 * Threads: the store's, with nothing unflushed.
 */
#ifndef DROVER_AGENT_STORE_SNAPSHOT_KEEP_H
#define DROVER_AGENT_STORE_SNAPSHOT_KEEP_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"

/* ERR_DISK_FULL, ERR_NOMEM, ERR_IO, ERR_CORRUPT. */
int store_keep_tables(struct store *s, const char *vfs,
		      bool (*keeps)(void *ctx, struct slice table), void *ctx, struct err *e);

#endif
