/* The addresses in the network of a cluster of containers (container.h), a.b.c.0/24:
 *
 *   11 to 127    nodes, with fixed addresses
 *   128 to 191   the dynamic range, from which the engine serves all other containers
 *   192 to 254   proxies, with fixed addresses
 *
 * An engine does not reserve the address of a container that is down. Without a dynamic range it
 * may give that address to an application, and the node then cannot start.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_NETWORK_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_NETWORK_H

#include "common/config/conf.h"

#define CONTAINER_NETWORK_FIRST_NODE 11
#define CONTAINER_NETWORK_FIRST_DYNAMIC 128

/* "10.201.7.0/24"; "" if `peer` is no IPv4 address: the engine chooses. */
void container_network_subnet(const struct conf_node *node, char ret_subnet[32]);
/* "10.201.7.128/26"; "" if there is no subnet, or the engine does not support a dynamic range. */
void container_network_range(const struct conf_node *node, char ret_range[32]);

/* ERR_CONFIG: the engine may give a node's or proxy's address to another container; the text has
 * the remedy. Returns 0 also for a cluster without containers, and if the network does not exist
 * or the engine cannot be asked. */
int container_network_check(const struct cluster_conf *c, struct err *e);
/* Prints the result of that check on stderr, if it fails. */
void container_network_warn(const struct cluster_conf *c);

#endif
