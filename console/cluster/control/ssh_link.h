/* A connection to another host with a /bin/sh at its other end, which reads commands and writes
 * their output. There are two implementations with the same interface: libssh2, and the system's
 * program ssh for what libssh2 does not support (a jump host, or servers and keys that need newer
 * methods). The second one is chosen automatically, which is reported once on stderr. It also
 * serves logins that use sudo, because it reports sudo's errors.
 *
 * The host's key must be in known_hosts; nothing is ever added there, and nobody is asked for a
 * passphrase.
 *
 * Threads: one at a time for each link; different links are independent. No call blocks beyond its
 * deadline (of clock_mono_ms), and SIGINT ends each.
 *
 * Errors: UNREACHABLE (no connection, no answer in time, or the connection broke), AUTH (the host
 * key is unknown, changed or revoked, or the server accepts none of our keys).
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_SSH_LINK_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_SSH_LINK_H

#include "console/cluster/control/ssh_settings.h"

struct ssh_link;

struct ssh_link_ops {
	/* Reads at least one byte; 0 bytes: the shell has ended. */
	int (*read)(struct ssh_link *l, void *p, size_t room, uint64_t deadline_ms, size_t *ret_n,
		    struct err *e);
	/* Writes all n bytes. */
	int (*write)(struct ssh_link *l, const void *p, size_t n, uint64_t deadline_ms,
		     struct err *e);
	/* Creates or overwrites a file, accessible only by its owner, with the content of fd from
	 * its beginning. Syncs it if the server can. A relative path starts at the home directory.
	 */
	int (*put)(struct ssh_link *l, int fd, const char *path, struct err *e);
	void (*free)(struct ssh_link *l);
};

/* The common first member of both implementations. */
struct ssh_link {
	const struct ssh_link_ops *ops;
	struct ssh_place place;
};

/* Also ERR_NOT_FOUND: there is no program ssh, which is always needed to read its settings. */
int ssh_link_open(struct ssh_link **ret_link, const struct ssh_place *place, struct err *e);

/* The two implementations. If the first returns ERR_UNSUPPORTED, the second must be tried. */
int ssh_native_open(struct ssh_link **ret_link, const struct ssh_place *place,
		    const struct ssh_settings *settings, uint64_t deadline_ms, struct err *e);
int ssh_program_open(struct ssh_link **ret_link, const struct ssh_place *place,
		     uint64_t deadline_ms, struct err *e);

/* Runs a script on a connection of its own, with the content of fd as its input. The script prints
 * a line if it succeeds, and nothing but errors on stderr otherwise. */
int ssh_link_pipe(const struct ssh_place *place, const char *script, int fd, struct err *e);

/* Waits until the socket is ready for these poll events, or for 200 ms. ERR_TIMEOUT; ERR_CLOSED:
 * SIGINT. */
int ssh_link_wait(int fd, short events, uint64_t deadline_ms, struct err *e);

#define SSH_CONNECT_MS 30000 /* for the whole connection, until there is a shell */
#define SSH_DIAL_MS 4000     /* of that, until the TCP connection is made */
#define SSH_HELLO_MS 10000   /* and then, until the server's first message */
#define SSH_SILENCE_MS 20000 /* without progress of an upload */
#define SSH_SHELL "exec /bin/sh"
#define SSH_SUDO_SHELL "exec sudo -n /bin/sh"

#endif
