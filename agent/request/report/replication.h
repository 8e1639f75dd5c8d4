/* The state of log streaming for the status: as a replica, and to the replicas that follow this
 * node.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_REPLICATION_H
#define DROVER_AGENT_REQUEST_REPORT_REPLICATION_H

#include <jansson.h>

struct service;

json_t *replication_json(struct service *svc); /* null if this node is no replica */
json_t *replication_replicas_json(struct service *svc);

#endif
