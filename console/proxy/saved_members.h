/* The file in which a proxy remembers the members: health_members_json() with the cluster's id.
 *
 * Threads: any. Several processes may share the file, as a proxy and its successor do.
 */
#ifndef DROVER_CONSOLE_PROXY_SAVED_MEMBERS_H
#define DROVER_CONSOLE_PROXY_SAVED_MEMBERS_H

#include "common/proto/health.h"

/* ERR_NOT_FOUND, ERR_IO. ERR_CORRUPT: it may be replaced, and is copied to PATH.damaged if
 * possible. ERR_REFUSED: it is another cluster's, or some other file, and must not be replaced. */
int saved_members_read(const char *path, const char *cluster_id, struct health_members *ret_members,
		       struct err *e);
/* Replaces the file atomically. */
int saved_members_write(const char *path, const char *cluster_id, const struct health_members *m,
			struct err *e);

#endif
