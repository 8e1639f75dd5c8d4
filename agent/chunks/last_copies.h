/* Checks, before a node is removed, that no file depends on it: every chunk in use that the
 * metadata place on the node must have a good copy on another member that is connected.
 *
 * `drover member remove` moves the chunks away first (console/fs/drain.h). This check, on the
 * leader of group 0, is what stops other clients, older ones included, and two concurrent removals
 * that each rely on the other's node.
 *
 * Threads: any. A check runs on a thread of its own, "chunk-remove", one at a time.
 */
#ifndef DROVER_AGENT_CHUNKS_LAST_COPIES_H
#define DROVER_AGENT_CHUNKS_LAST_COPIES_H

#include "agent/chunks/cluster.h"

struct job;
struct last_copies;

/* It exists until the process ends. */
int last_copies_new(struct last_copies **ret_check, struct service *service,
		    struct chunk_cluster *cluster, struct err *e);
/* Checks the job's MEMBER_REMOVE and passes it back to member_checked(). Otherwise fails it:
 * ERR_REFUSED if files would be lost, ERR_BUSY if another check is running or a file system cannot
 * be read. Never blocks. */
void last_copies_check(struct last_copies *l, struct job *take_job, uint64_t members_us);

#endif
