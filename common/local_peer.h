/* Finds out which account's process is at the other end of a local connection, and whether it
 * counts as a person on this machine.
 *
 * A proxy's connections also come from loopback, and nothing in their data identifies them: nginx
 * in its default configuration sends 127.0.0.1 as Host and forwards no client address. But the
 * kernel knows who owns the socket. A person with a shell on this machine runs processes under
 * their own account, root's or the agent's. A service has an account without login, and its
 * requests may come from anybody whom it serves. So these count as persons:
 *
 *   - root, and the user that this process runs as, since both have access to the data anyway;
 *   - accounts from 1000 on with a login shell, according to the system.
 *
 * An account that the system does not know (from another container in the same network) does not
 * count, nor does a socket whose owner the kernel cannot determine. A proxy that somebody runs
 * under their own account counts as that person.
 *
 * Threads: any. Takes some 10 µs, plus the system's account lookup for accounts from 1000 on: call
 * it once per connection.
 */
#ifndef DROVER_COMMON_LOCAL_PEER_H
#define DROVER_COMMON_LOCAL_PEER_H

#include <sys/types.h>

/* fd is a TCP connection over loopback, or a Unix socket. */
bool local_peer_is_person(int fd);
bool local_peer_is_unix(int fd);

/* Returns the socket's owner, from the kernel's answer about this one socket or, if it gives none,
 * from its list of all sockets. false: not known; the process may have closed it. */
bool local_peer_owner(int fd, uid_t *ret_uid);
bool local_peer_owner_listed(int fd, uid_t *ret_uid);
bool local_peer_account_is_person(uid_t uid);

#endif
