/* Installs a received snapshot as a group's data, and finds a group's directory at the start.
 *
 * A complete snapshot becomes the store's directory in steps that are atomic or can be repeated: it
 * is adopted (store/snapshot/snapshot.h) and renamed from "snapshots/whole-<g>@<i>" to
 * "group-<g>@<i>", the store switches to it, and the old directory is removed. Before that, the log
 * was durably restarted after the snapshot.
 *
 * At the start, if a group has several directories, the one with the highest index is used, since a
 * directory gets this name only when it is complete. If the log begins after what its store holds,
 * the snapshot that fills the gap is installed first; if there is none, the data are damaged.
 * Complete snapshots that are not needed are removed.
 *
 * Threads: the group's executor; at the start, the thread that opens the node.
 */
#ifndef DROVER_AGENT_SNAPSHOT_PLACE_H
#define DROVER_AGENT_SNAPSHOT_PLACE_H

#include "agent/store/snapshot/snapshot.h"
#include "agent/wal/wal.h"
#include "common/config/conf.h"

/* Where a node's data are stored. */
struct snapshot_home {
	const struct agent_conf *conf;
	const struct disk *disk;
	struct wal *wal;
};

/* Finds the directory of a group's data, or makes it if there is none; removes abandoned ones. */
int snapshot_place_find(const struct snapshot_home *h, uint32_t group, char *ret_dir, size_t size,
			struct err *e);
/* The store was opened there: installs a snapshot if the log requires it. ERR_CORRUPT: the log
 * begins after what the store holds, and no snapshot fills the gap. */
int snapshot_place_start(const struct snapshot_home *h, uint32_t group, struct store *s,
			 const struct store_options *o, struct err *e);
/* The store is running and has no speculative changes. ERR_DISK_FULL, ERR_NOMEM: can be tried
 * again. */
int snapshot_place(const struct snapshot_home *h, uint32_t group, struct store *s,
		   const struct store_options *o, const char *whole_dir, const struct manifest *m,
		   struct err *e);

#endif
