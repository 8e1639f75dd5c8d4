/* Asks replicas for their queues of offline writes (agent/request/offline/queue_calls.h).
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_DATA_OFFLINE_QUEUES_H
#define DROVER_CONSOLE_DATA_OFFLINE_QUEUES_H

#include "console/cli/command.h"
#include "console/data/offline/contents.h"

bool queues_is_replica(const json_t *member);

int queues_list(struct cli *cli, uint32_t node, json_t **ret_response, struct err *e);
int queues_read(struct cli *cli, uint32_t node, const char *queue, struct queue_contents *c,
		struct err *e);
int queues_remove(struct cli *cli, uint32_t node, const char *queue, bool merged, struct err *e);

/* ERR_REFUSED: a replica has offline writes that the cluster lacks, or may have some because it is
 * cut off or does not respond. `node` 0: any replica. `namespace` NULL: any, also a dropped one. */
int queues_require_none(struct cli *cli, uint32_t node, const char *namespace, struct err *e);

#endif
