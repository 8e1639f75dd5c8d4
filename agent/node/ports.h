/* Connects the node's subsystems to each other: each function fills in the callbacks (ports) or
 * options of one subsystem.
 *
 * Threads: each subsystem documents which thread runs its callbacks; no callback blocks.
 */
#ifndef DROVER_AGENT_NODE_PORTS_H
#define DROVER_AGENT_NODE_PORTS_H

#include "agent/node/node.h"

void ports_of_trust(struct node *n, struct trust_options *ret_options);
void ports_of_peers(struct node *n, struct peers_events *ret_events);
void ports_of_loop(struct node *n, struct loop_options *ret_options);
void ports_of_snapshots(struct node *n, struct snapshots_options *ret_options);
void ports_of_executors(struct node *n, struct executors *ret_executors);
void ports_of_service(struct node *n, struct service *ret_service);

#endif
