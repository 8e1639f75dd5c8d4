/* The kernel's page cache: which version of a file it may hold, and making it drop pages.
 *
 * The mount remembers a version for each of the last PAGES_FILES files: the kernel has no page that
 * is older. Changes of this mount go through the kernel, so they advance the version. When an open
 * or a lock finds another one, the pages are dropped.
 *
 * When another host has extended an open file, the page at its old end must go before the kernel
 * gets the new size, or a reader could see that page's padding. But dropping a page makes the
 * kernel ignore the attributes in every reply that it is waiting for, and splice and mmap never ask
 * for any. So the size is set by storing the file's last byte in the cache, which extends the file.
 *
 * Dropping writes back pages that were changed through mmap, and waits for reads of the file, so it
 * needs the mount to answer requests. It therefore has its own thread, which works in order, so a
 * byte is never stored after a later drop, even if reading it takes long.
 *
 * Threads: any, with the inode's lock.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_PAGES_H
#define DROVER_CONSOLE_FS_MOUNT_PAGES_H

#include "console/fs/mount/inode.h"

#define PAGES_FILES 16384

int pages_start(struct mount *m, struct err *e);

/* Differs whenever the contents do, also across a restore, which sets generations back. */
uint64_t pages_version(const struct fs_attr *attr);
/* Whether the kernel's pages have the version of i->cluster, the attributes that the cluster last
 * reported. If not, the caller must have them dropped. */
bool pages_revalidate(struct inode *i);
/* Advances the remembered version from that of i->cluster to that of `attr`, without dropping
 * pages. Call it only if this mount's own change is the sole difference between the two. */
void pages_follow(struct inode *i, const struct fs_attr *attr);

/* Makes the kernel drop the file's attributes, and its pages from that offset on. Then calls
 * w->done on the thread, unless w is NULL. false: no memory. */
bool pages_drop(struct inode *i, uint64_t from, struct inode_waiter *w);
/* The same; if another host has extended the file, also drops the padded page and sets the size.
 * With `from` UINT64_MAX it does only that. */
bool pages_extend(struct inode *i, uint64_t from, struct inode_waiter *w);

#endif
