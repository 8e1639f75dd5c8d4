/* FS_INFO: how much a file system holds.
 *
 * The totals need a scan of all rows. A connection caches them for INFO_REST times as long as the
 * scan took, so that df costs at most a small part of a reader's time: a million files are counted
 * every few seconds, and a small file system each time.
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_INFO_H
#define DROVER_AGENT_STORE_FS_INFO_H

#include "agent/store/fs/fsdb.h"

#define INFO_REST 20
#define INFO_SMALL_ROWS 1000

int info_get(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif
