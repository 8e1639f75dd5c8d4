/* What differs in the files of a cluster whose nodes are containers, and its Compose file.
 *
 * Inside their network (console/cluster/control/container.h) node N has the address PREFIX.10+N,
 * where the other nodes reach it. On this machine its ports for clients are published on loopback.
 * So cluster.ini and agent.ini name different addresses for `rpc`.
 */
#ifndef DROVER_CONSOLE_CLUSTER_MAKE_CONTAINERS_H
#define DROVER_CONSOLE_CLUSTER_MAKE_CONTAINERS_H

#include "common/config/conf.h"

#define CONTAINERS_PREFIX_MAX 12 /* "255.255.255" */

/* Returns the "a.b.c" of a subnet a.b.c.0/24. If subnet is NULL, chooses a free one, starting the
 * search at a hash of `dir`, so that clusters that have not been started yet get different ones.
 * ERR_INVALID, ERR_EXISTS: this machine uses it already. */
int containers_subnet(const char *subnet, const char *dir, char ret_prefix[CONTAINERS_PREFIX_MAX],
		      struct err *e);

/* Turns a node of a local cluster into a container. */
void containers_place(const char *prefix, const char *image, const char *cluster_id,
		      struct conf_node *node);
/* The same in its agent.ini: where it listens, and where all nodes reach each other. Without
 * `tls`, it accepts unencrypted connections. */
void containers_listen(struct agent_conf *a, bool tls);

/* Where the other nodes reach its `rpc`. */
void containers_inner_rpc(const struct conf_node *node, char ret_rpc[CONF_ADDRESS_MAX]);

/* Makes a new node a container with the first node's image, network and options. If PREFIX.10+N is
 * beyond the addresses for nodes (console/cluster/control/container_network.h), it gets a free
 * one. */
void containers_join(const struct cluster_conf *c, struct conf_node *node);
/* Gives a new proxy the nodes' image and the highest free address of their network. ERR_INVALID:
 * the nodes are not containers. */
int containers_place_proxy(const struct cluster_conf *c, struct conf_node *host, struct err *e);

#endif
