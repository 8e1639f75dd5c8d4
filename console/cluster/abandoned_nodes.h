/* Finds nodes that must not be started again, because `droverd recover --force-new-cluster` has
 * made a new cluster from a survivor without them. Together they could still be a majority of the
 * old cluster and form a second one of the same name. The survivor's data directory lists them;
 * only directories on this machine are read. */
#ifndef DROVER_CONSOLE_CLUSTER_ABANDONED_NODES_H
#define DROVER_CONSOLE_CLUSTER_ABANDONED_NODES_H

#include "common/config/conf.h"

struct abandoned_nodes {
	uint32_t n;
	struct {
		uint32_t id;
		const struct conf_node *by;
	} items[CONF_NODES_MAX];
};

/* Directories that cannot be read are skipped. */
int abandoned_nodes_read(const struct cluster_conf *conf, struct abandoned_nodes *ret_list,
			 struct err *e);
/* Returns the survivor that abandoned the node, or NULL if none did. */
const struct conf_node *abandoned_nodes_by(const struct abandoned_nodes *list, uint32_t id);

#endif
