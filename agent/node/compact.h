/* Compaction: removes log entries that are no longer needed.
 *
 * Threads: one, the background's.
 */
#ifndef DROVER_AGENT_NODE_COMPACT_H
#define DROVER_AGENT_NODE_COMPACT_H

struct service;

/* For each group: all but the newest wal_keep_entries entries may be removed, and those in segments
 * beyond wal_keep_bytes must be, so that a quiet group does not keep segments alive. Entries that
 * the group's files do not yet hold durably are kept, and so are entries after the index of a copy
 * that is being received. Entries that the continuous backup or an export has not shipped may take
 * another wal_unshipped_bytes, if the disk has plenty of space. While disk space is scarce
 * (disk_watch.h), every full segment is removed unless its entries are kept for one of these
 * reasons, or a member still needs them.
 *
 * Returns true if a checkpoint would allow more to be removed. */
bool compact(struct service *svc);

#endif
