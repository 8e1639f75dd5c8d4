/* Controls nodes that are containers on this machine, by docker or podman (engine.h).
 *
 * A node's container is called CLUSTER-NAME and is made at the node's first start. The node's
 * directory is mounted into it, so configuration, keys, data and log are where they are for a local
 * node. The agent runs as the directory's owner. All containers of a cluster share a network with
 * the cluster's name, in which each has the address of its node's `peer`; the ports for clients are
 * published on this machine, at the host of `rpc`.
 *
 * A process id is the container's own, mostly 1: it says nothing on this machine.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_H

#include "console/cluster/control/control.h"

#define CONTAINER_DIR "/var/lib/drover" /* where the image expects the node's directory */
#define CONTAINER_UID 10001		/* the image's own user, for clusters made by root */
#define CONTAINER_NAME_MAX (CONF_ID_MAX + LINK_NAME_MAX)
#define CONTAINER_MAC_MAX 18

/* For proxies: */
#define CONTAINER_METRICS_PORT 8000
#define CONTAINER_GRACE_S(proxy) ((proxy)->drain_ms / 1000 + 5)

extern const struct control_ops control_container;

void container_name(const struct conf_node *node, char ret_name[CONTAINER_NAME_MAX]);
/* The container's MAC address, derived from its IP address; "" if `peer` is no IPv4 address.
 *
 * An engine would choose a new one at each start. If this machine then misses the container's one
 * ARP announcement, it sends to the old address until its cache entry expires, and the published
 * ports are unreachable for up to a minute. */
const char *container_mac(const struct conf_node *node, char ret_mac[CONTAINER_MAC_MAX]);

enum container_link {
	CONTAINER_LINK_OK, /* also if there is no such container */
	CONTAINER_LINK_DISCONNECTED,
	CONTAINER_LINK_MOVED, /* it is on the cluster's network, with another address */
};
int container_link(const struct conf_node *node, enum container_link *ret_link, struct err *e);
/* Connects the container with the node's address; one that has moved is disconnected first. */
int container_connect(const struct conf_node *node, struct err *e);

/* Looks at several containers in one step; all of them are CONF_CONTROL_CONTAINER. */
void container_look_all(const struct conf_node *const *nodes, size_t n,
			struct control_look *ret_looks);

/* Whether it runs, with the configured image. ERR_EXISTS: its name is another cluster's. */
int container_is_current(const struct conf_node *node, bool *ret_is, struct err *e);

/* Removes the container; the node's directory stays. Returns 0 also if there is none. */
int container_remove(const struct conf_node *node, struct err *e);
/* Removes the cluster's network, unless it is that of another cluster of the same name. Call it
 * when the containers are removed. */
void container_remove_network(const struct conf_node *node);

#endif
