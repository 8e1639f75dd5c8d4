/* The contents of files on this node: answers RPC_CHUNK, and cares for what is on the disk.
 *
 * Chunks are stored in `chunks/` of the data directory (dir.h), and are no part of the log, of
 * snapshots or of the groups' data. A read replica stores none: the cluster's guarantees do not
 * depend on it, and it may be offline for any time.
 *
 * Knowing a volume's number is the permission to read its chunks. The number is random, and is
 * given only to clients that may read the namespace.
 *
 * Threads: "chunk-read" and "chunk-write" answer calls; "chunk-care" and "chunk-scrub" look after
 * the directory (care.h), "chunk-heal" after the file systems whose groups this node leads
 * (leader.h).
 */
#ifndef DROVER_AGENT_CHUNKS_CHUNKS_H
#define DROVER_AGENT_CHUNKS_CHUNKS_H

#include "common/err.h"

struct chunks;
struct service;

/* Opens the directory and begins to answer. The service must exist until the process ends. */
int chunks_start(struct chunks **ret_chunks, struct service *service, struct err *e);
/* Before the node stops. NULL is fine. */
void chunks_stop(struct chunks *c);

#endif
