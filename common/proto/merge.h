/* Names that belong to offline writes (agent/store/merge/merge.h), for all who must hide them.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_MERGE_H
#define DROVER_COMMON_PROTO_MERGE_H

#include "common/buf.h"

/* Bookkeeping tables. They are replicated, but left out of feeds, digests and backups. */
#define MERGE_PREFIX "drover_merge_"

/* The tables that backups keep. To everything else they are the per-user tables of a user who
 * cannot exist, so only admins see them. */
#define MERGE_OWNER "@ drover"
#define MERGE_CONFLICTS "conflicts " MERGE_OWNER
#define MERGE_POLICIES "conflict policies " MERGE_OWNER
#define MERGE_SCHEMA_LOG "schema changes " MERGE_OWNER
#define MERGE_POSITIONS "merged writes " MERGE_OWNER
/* A row for each restore: when it ended (restored_us), and up to which time its backup may contain
 * queued writes that MERGE_POSITIONS lacks (unknown_us, or 0). */
#define MERGE_RESTORES "restores " MERGE_OWNER

/* A view that a namespace has while it is being restored. No queue is merged into it. */
#define RESTORE_UNFINISHED "unfinished_drover_restore"

static inline bool merge_is_bookkeeping(struct slice table)
{
	return slice_begins(table, MERGE_PREFIX);
}

#endif
