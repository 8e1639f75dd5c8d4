/* Holds one namespace's file at its current state and copies it while the writer continues.
 * snapshot.h explains why this is correct.
 *
 * Threads: one at a time. No connection may write to the file during pinned_open(); afterwards any
 * may.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_PINNED_H
#define DROVER_AGENT_STORE_SQLITE_PINNED_H

#include "agent/store/sqlite/frames.h"
#include "common/disk.h"
#include "common/err.h"

struct pinned;

/* *ret is NULL if the file is empty because its creation was interrupted. ERR_NOT_FOUND: there is
 * no file. ERR_BUSY: a connection is writing to it. */
int pinned_open(struct pinned **ret, const char *path, const char *vfs, struct err *e);
uint64_t pinned_applied(const struct pinned *p); /* newest entry that it holds */
uint64_t pinned_bytes(const struct pinned *p);	 /* of the copy */
void pinned_free(struct pinned *p);		 /* NULL is fine */

struct pinned_copy {
	const struct disk *disk;
	const char *path;	 /* of the copy; must not exist */
	bool (*stop)(void *ctx); /* NULL: never */
	void (*copied)(void *ctx, uint64_t bytes);
	void *ctx;
	uint8_t digest[16]; /* out: XXH3-128 of the copy's bytes, high half first, big-endian */
};

const struct frames *pinned_frames(const struct pinned *p);

/* Writes the copy and syncs it, but not its name in the directory. ERR_CLOSED: stopped.
 * ERR_CORRUPT: the result is not a complete SQLite file. */
int pinned_copy(struct pinned *p, struct pinned_copy *c, struct err *e);

#endif
