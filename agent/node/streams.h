/* Connects log streaming to the node: every node serves replicas, and a replica follows a source.
 *
 * A replica (role = replica in its own [peer]) has no core. Its loop only refuses requests that
 * need a leader, and agent/stream/replica.h writes its log, as the loop does on a voter.
 */
#ifndef DROVER_AGENT_NODE_STREAMS_H
#define DROVER_AGENT_NODE_STREAMS_H

#include "agent/stream/source.h"

#include <jansson.h>

struct node;

/* Call them once the log, the executors and the hub exist. */
int streams_new_source(struct node *n, struct err *e);
int streams_new_replica(struct node *n, struct err *e);
int streams_run(struct node *n, struct err *e);
void streams_stop(struct node *n);

#endif
