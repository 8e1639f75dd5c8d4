/* Finds nodes in containers that no longer have their configured address.
 *
 * `docker network connect` without --ip gives a container any free address. The configuration and
 * the member list keep the node's fixed address, so nothing has to be agreed on, and a majority may
 * move at once. The caller translates that address just before it connects, to what the engine's
 * DNS last returned for the container's name, NETWORK-NODE.
 *
 * Lookups run in the background, so the first connection after a move fails and a retry succeeds.
 * Without a result in the same /24, as on a network without DNS, the fixed address is used.
 *
 * Nothing is translated unless the environment variable below names the network.
 *
 * Threads: any; no call waits for DNS. The table belongs to the process.
 */
#ifndef DROVER_COMMON_CONTAINER_ADDRESS_H
#define DROVER_COMMON_CONTAINER_ADDRESS_H

#define CONTAINER_NETWORK_VARIABLE "DROVER_CONTAINER_NETWORK"
#define CONTAINER_ADDRESS_MAX sizeof "255.255.255.255:65535"

/* Records that the host of `address` (host:port) is this node's, if it is an IPv4 address. */
void container_address_add(const char *node_name, const char *address);

/* Returns `address`, or `buffer` with the container's current address and the same port. Starts a
 * lookup, at most one at a time and one per second for each node. */
const char *container_address_current(const char *address, char buffer[CONTAINER_ADDRESS_MAX]);

#endif
