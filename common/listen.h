/* A listening TCP socket for an address of agent.ini, and the search for a port's listener.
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

struct listen_socket {
	unsigned long inode;
	unsigned uid;
};

/* Finds a socket on this machine that listens on a TCP port. Unless `pid` is 0, that process must
 * hold it, or be one that cannot be examined. */
bool listen_find(unsigned port, int pid, struct listen_socket *ret_socket);
/* Returns `if_hidden` for a process that exists but cannot be examined. */
bool listen_is_held_by(const struct listen_socket *s, int pid, bool if_hidden);

#endif
