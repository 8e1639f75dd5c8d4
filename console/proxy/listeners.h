/* The listening sockets of a proxy, which it opens or inherits from its predecessor (handover.h).
 *
 * An inherited socket is used if its address is still the configured one. The file of a Unix socket
 * is removed by the last process that serves it, and only if it is still the same file.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_PROXY_LISTENERS_H
#define DROVER_CONSOLE_PROXY_LISTENERS_H

#include "common/config/conf.h"

#include <sys/stat.h>

/* Prefix of all environment variables that are passed to a successor. */
#define LISTENERS_PREFIX "DROVER_HANDOVER_"

enum listener_kind { LISTENER_TCP, LISTENER_UNIX, LISTENER_METRICS, LISTENERS_N };

struct listeners {
	/* -1: disabled. The code that accepts connections on a socket also closes it. */
	int fds[LISTENERS_N];
	/* For a successor's environment: "NAME=FD ADDRESS". Later releases must read that. */
	char variables[LISTENERS_N][CONF_TEXT_MAX + 64];
	const char *path; /* of the Unix socket */
	/* The predecessor's Unix socket, if that path is no longer used; or NULL. */
	const char *old_path;
	struct stat file;
	bool owns_file;
};

/* `p` must outlive *l. Call listeners_remove_file() also after a failure. */
int listeners_open(struct listeners *l, const struct conf_proxy *p, struct err *e);
/* Takes over the predecessor's socket file, once this process is sure to serve. */
void listeners_adopt(struct listeners *l);
void listeners_remove_file(struct listeners *l);

#endif
