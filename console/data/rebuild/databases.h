/* The files of a backup directory that a node can use as they are.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REBUILD_DATABASES_H
#define DROVER_CONSOLE_DATA_REBUILD_DATABASES_H

#include "console/data/backup/stamp.h"

struct rebuild_database {
	const char *path;
	struct stamp stamp;
	uint64_t id; /* of its namespace in the new cluster */
	uint64_t tables, rows, bytes;
	char digest[33]; /* XXH3-128 */
};

struct databases {
	struct rebuild_database *at;
	size_t n, besides_main;
};

/* Adds the file, unless it is no drover backup or no longer has the store's page format. `path`
 * must outlive d. With `check`, SQLite checks the whole file, since its indexes will not be
 * rebuilt: ERR_CORRUPT. */
int databases_add(struct databases *d, const char *path, bool check, struct err *e);
void databases_done(struct databases *d);

/* NULL if that file was left out. */
const struct rebuild_database *databases_find(const struct databases *d, const char *path);

#endif
