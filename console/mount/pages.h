/* The kernel's page cache: which version of a file it may hold, and making it drop pages.
 *
 * The mount remembers a version for each of the last PAGES_FILES files: the kernel has no page that
 * is older. Changes of this mount go through the kernel, so they advance the version. When an open
 * or a lock finds another one, the pages are dropped.
 *
 * Dropping writes back pages that were changed through mmap, and waits for reads of the file, so it
 * needs the mount to answer requests. It therefore has a thread of its own.
 *
 * Threads: any, with the inode's lock.
 */
#ifndef DROVER_CONSOLE_MOUNT_PAGES_H
#define DROVER_CONSOLE_MOUNT_PAGES_H

#include "console/mount/inode.h"

#define PAGES_FILES 16384

int pages_start(struct mount *m, struct err *e);

/* Differs whenever the contents do, also across a restore, which sets generations back. */
uint64_t pages_version(const struct fs_attr *attr);
/* Whether the kernel's pages are those of i->cluster. If not, the caller must have them dropped. */
bool pages_revalidate(struct inode *i);
/* This mount alone has turned i->cluster into `attr`. */
void pages_follow(struct inode *i, const struct fs_attr *attr);

/* Makes the kernel drop the file's attributes, and its pages from that offset on. Then calls
 * w->done on the thread, unless w is NULL. false: no memory. */
bool pages_drop(struct inode *i, uint64_t from, struct waiting *w);

#endif
