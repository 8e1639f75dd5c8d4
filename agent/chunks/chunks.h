/* The contents of files on this node: answers RPC_CHUNK, and cares for what is on the disk.
 *
 * Chunks live in `chunks/` of the data directory (dir.h), and are no part of the log, of snapshots
 * or of the groups' data. A read replica keeps none: it has no part in what the cluster promises,
 * and may be away for as long as it likes.
 *
 * Who may read a chunk is decided by its volume's number, which is random, and told to those who
 * may read the namespace.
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
