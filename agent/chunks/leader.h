/* What the node that leads a namespace's group does for the file system in it: ends the sessions
 * that are silent, makes missing copies (heal.h) and tells people about them, gives new nodes
 * their share (balance.h), and compacts fragmented files (compact.h).
 *
 * The numbers in the status and the metrics are those of FS_INFO, as in `drover fs list`. They are
 * read again when the group's log or the set of lost nodes has changed: at most twice a second, and
 * less often if counting takes long. After a restore, all nodes are asked to compare their copies
 * with the metadata.
 *
 * A namespace without a file system is queried again when its schema has changed, and only a few at
 * a time: each query opens the namespace, and makes a busy one commit.
 *
 * Threads: "chunk-heal"; chunk_leader_volumes: any.
 */
#ifndef DROVER_AGENT_CHUNKS_LEADER_H
#define DROVER_AGENT_CHUNKS_LEADER_H

#include "agent/chunks/cluster.h"

struct chunk_leader;
struct leaving;

/* Starts the thread, which runs until the process ends. */
int chunk_leader_run(struct chunk_leader **ret_leader, struct service *service,
		     struct chunk_cluster *cluster, struct leaving *leaving, struct err *e);

struct chunk_volume {
	char name[SQL_NAMESPACE_MAX];
	uint64_t chunks, missing, lost, healing;
};
/* Calls tell() for each file system that this node looks after. */
void chunk_leader_volumes(struct chunk_leader *l,
			  void (*tell)(void *ctx, const struct chunk_volume *v), void *ctx);

#endif
