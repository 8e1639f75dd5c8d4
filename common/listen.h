/* Listening TCP and Unix sockets, and the search for a port's listener. `key` names the setting in
 * messages: a key of agent.ini, or a flag such as "--listen".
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

/* address is host:port, [v6]:port or *:port. The socket is non-blocking, and `[::]` and `*` accept
 * IPv4 too. ERR_CONFIG, ERR_IO. */
int listen_tcp(const char *key, const char *address, int *ret_fd, struct err *e);
/* A non-blocking socket to which every user may connect who can reach its directory. A socket file
 * that nobody listens on is replaced; the caller removes the new one when it stops. ERR_CONFIG: the
 * path is empty or too long. ERR_IO, also for a socket in use and for any other kind of file. */
int listen_unix(const char *key, const char *path, int *ret_fd, struct err *e);
/* Fails as listen_unix() would because of the path or an existing file, but changes nothing. The
 * process `pid`, unless 0, may be listening there. */
int listen_unix_check(const char *key, const char *path, int pid, struct err *e);
/* getaddrinfo() for host:port or [v6]:port. */
struct addrinfo;
int listen_resolve(const char *address, struct addrinfo **ret_found);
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
