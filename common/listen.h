/* A listening TCP socket for an address of agent.ini.
 *
 * The port belongs to this process alone: a second process that tries to use it is refused,
 * whichever user it belongs to. Old connections that are not quite closed do not delay a new start.
 * (What libraries call "address reuse" may also let several processes share a port, each getting
 * some of the connections.)
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_LISTEN_H
#define DROVER_COMMON_LISTEN_H

#include "common/err.h"

#include <stdbool.h>

/* address is host:port, [v6]:port or *:port; `key` is its name in agent.ini, for messages. The
 * socket is non-blocking, and `[::]` and `*` accept IPv4 too. ERR_CONFIG, ERR_IO. */
int listen_tcp(const char *key, const char *address, int *ret_fd, struct err *e);
/* Whether the host of this address is one of this machine's now. */
bool listen_is_local(const char *address);

#endif
