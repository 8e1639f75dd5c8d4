/* Gives restored database files to one founding node of a new cluster, on this machine or over ssh,
 * in the steps that common/proto/seed.h describes.
 *
 * Threads: any; different nodes at the same time.
 */
#ifndef DROVER_CONSOLE_DATA_REBUILD_FOUNDER_H
#define DROVER_CONSOLE_DATA_REBUILD_FOUNDER_H

#include "common/config/conf.h"

#include <limits.h>

struct founder {
	const struct conf_node *node;
	char dir[PATH_MAX]; /* on its host, where the files go; set by the step "begin" */
};

/* ERR_EXISTS: the node has already run. ERR_NOT_FOUND: it has not been deployed. */
int founder_step(struct founder *f, const char *step, struct err *e);
/* Copies all of fd to the file `name`, without using fd's position. If `movable` is not NULL, it is
 * the path of fd's file, which may be renamed instead. */
int founder_put(const struct founder *f, int fd, const char *movable, const char *name,
		struct err *e);

#endif
