/* Tracks the state and free space of the cluster's nodes, as input for decide.h.
 *
 * Threads: one for each struct chunk_nodes.
 */
#ifndef DROVER_AGENT_CHUNKS_NODES_H
#define DROVER_AGENT_CHUNKS_NODES_H

#include "agent/chunks/cluster.h"
#include "agent/chunks/decide.h"
#include "common/config/conf.h"

struct chunk_nodes {
	struct decide_node list[CONF_NODES_MAX];
	size_t n;
	/* Rises when a node is lost, has come back or is in another zone. */
	uint64_t changes;
	uint64_t lost; /* a hash of the members that are not lost, to detect changes */
	uint64_t asked_ms;
};

/* Updates the list of members and their states from local information, without a request. */
void chunk_nodes_look(struct chunk_nodes *nodes, struct service *service);
/* Asks the nodes that are up for their free space, at most every few seconds. A node that does not
 * respond counts as full. */
void chunk_nodes_ask_space(struct chunk_nodes *nodes, struct chunk_cluster *cluster);

static inline struct decide_nodes chunk_nodes_all(const struct chunk_nodes *nodes)
{
	return (struct decide_nodes){nodes->list, nodes->n};
}

#endif
