/* The operating system's disk with injected faults (agent/net/faults.h). The agent uses it for its
 * log, its flag files and its snapshots. It measures its waits (common/disk_wait.h).
 *
 *   disk-full    no file can be made or grow: ERR_DISK_FULL. The disk reports no free space, so the
 *                node stops accepting writes (disk_watch.h). Space that the log has reserved stays
 *                usable. disk_faults_full does the same for SQLite's files
 *   disk-hang    every operation waits until the fault ends, also on SQLite's files
 *   disk-slow    each write takes longer by the given time
 *   fsync-error  a sync fails without being tried
 *   fsync-stall  each sync takes longer by the given time
 *   lose-write   writes to the namespaces' database files are skipped, and reported as done
 *
 * The state is per process, which has one node. Without faults they cost a few loads per operation.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_NODE_DISK_FAULTS_H
#define DROVER_AGENT_NODE_DISK_FAULTS_H

#include "agent/net/faults.h"
#include "common/disk.h"

const struct disk *disk_with_faults(void);
bool disk_faults_full(void);
/* Registers the VFS of agent/store/sqlite/vfs.h with these faults, and returns as store_vfs. */
const char *disk_faults_vfs(void);
/* The monotonic time at which a sync whose wait was measured last ended. */
uint64_t disk_faults_synced_ms(void);
/* Sets the source of the faults; NULL: there are none. */
void disk_faults_by(struct faults *f);

#endif
