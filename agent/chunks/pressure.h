/* Stops the growth of file system metadata before the disks are completely full.
 *
 * Chunks never use a node's reserve, but names and small files do, on every node. A node without
 * any space rejects all writes, removals included. So a node is critical once half of its reserve
 * is used (sooner on a small disk, where the log needs more than that), and when the other nodes
 * are no majority, the store rejects operations that need more space with ENOSPC
 * (agent/store/fs/quota.h).
 *
 * The nodes are polled a few times a second, but only while this node executes file operations or
 * rejects them. A node that does not respond is not critical.
 *
 * Threads: "chunk-space", which runs until the process ends.
 */
#ifndef DROVER_AGENT_CHUNKS_PRESSURE_H
#define DROVER_AGENT_CHUNKS_PRESSURE_H

#include "agent/chunks/cluster.h"

int pressure_run(struct service *service, struct chunk_cluster *cluster, struct err *e);
/* A node with less than this free is critical. `log_bytes`: how large the log may grow. */
uint64_t pressure_limit_bytes(uint64_t disk_bytes, uint64_t reserve_bytes, uint64_t log_bytes);

#endif
