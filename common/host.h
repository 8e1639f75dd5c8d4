/* Decides whether a host, as people and programs write it, is this machine's loopback.
 *
 * Addresses are compared as addresses: 127.example.com is an ordinary name, and ::ffff:127.0.0.1
 * and 127.1 are loopback. No name is looked up, and only `localhost` counts as loopback, because a
 * DNS server could return any address for another name.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_HOST_H
#define DROVER_COMMON_HOST_H

#include <sys/socket.h>

/* Accepts host, host:port, [v6] and [v6]:port, the forms in a Host header or an ini file. False for
 * anything else, such as a name with a user in front. */
bool host_is_loopback(const char *host);
/* IPv4, IPv6, and IPv4 inside of IPv6. */
bool host_address_is_loopback(const struct sockaddr *address);

#endif
