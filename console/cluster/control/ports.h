/* Finds out which ports of this machine are free, and which processes use the others. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_PORTS_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_PORTS_H

#include <stddef.h>
#include <stdint.h>

/* Whether something listens on the address ("host:port") now. */
bool address_in_use(const char *address);
/* Whether n ports, starting with the first one, are all free. */
bool ports_are_free(int64_t first, int64_t n);
/* The first free port from this one on; 0: the next 100 are all taken. */
uint16_t port_free_from(uint16_t first);

/* Describes the process that listens on the address, for a message: "process 812 (droverd -c
 * agent.ini)". For other users' processes only root gets more than the user's name. */
void port_holder(const char *address, char *ret_text, size_t size);

#endif
