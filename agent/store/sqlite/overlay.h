/* A private, writable copy of a namespace's state at one moment.
 *
 * SQLite sees an ordinary database file. It consists of a read transaction's state (frames.h) and,
 * on top of it, the pages that were written here. These pages are kept in memory and freed with the
 * overlay; the namespace's own file is only read. There are no locks, so an overlay has one
 * connection that writes, whose journal is in memory.
 *
 * Writes above OVERLAY_BYTES_MAX fail with SQLITE_FULL.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_OVERLAY_H
#define DROVER_AGENT_STORE_SQLITE_OVERLAY_H

#include "agent/store/sqlite/frames.h"

#include <stddef.h>

#define OVERLAY_BYTES_MAX (256u << 20)

struct overlay;

/* `below` must live longer than the overlay. `vfs` is the name of the VFS for temporary files. */
int overlay_new(struct overlay **ret, const struct frames *below, const char *vfs, struct err *e);
void overlay_free(struct overlay *o);		  /* NULL is fine */
const char *overlay_vfs(const struct overlay *o); /* every file name in it is this database */
bool overlay_has_pages(const struct overlay *o);
void overlay_set_max(struct overlay *o, size_t bytes_max); /* instead of OVERLAY_BYTES_MAX */
/* Call it between the connection's transactions, when `below` has become another state of the same
 * file. The overlay must have no pages. */
void overlay_renew(struct overlay *o);

#endif
