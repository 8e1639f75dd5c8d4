/* compose.yaml, which describes a cluster's containers (console/cluster/control/container.h) for
 * Compose.
 *
 * People may edit it. So later changes touch only the lines that they are about.
 */
#ifndef DROVER_CONSOLE_CLUSTER_COMPOSE_H
#define DROVER_CONSOLE_CLUSTER_COMPOSE_H

#include "common/config/conf.h"

int compose_write(const struct cluster_conf *c, struct err *e);

enum compose_change {
	COMPOSE_ADD,
	COMPOSE_IMAGE, /* the service gets node->image */
	COMPOSE_REMOVE,
};
/* Changes the node's service. Returns 0 also if there is no such file or service. */
int compose_change(const struct cluster_conf *c, const struct conf_node *node,
		   enum compose_change change, struct err *e);
/* Adds a proxy's service, or updates the lines that follow from its settings. */
int compose_set_proxy(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e);
bool compose_has_service(const struct cluster_conf *c, const char *name);

#endif
