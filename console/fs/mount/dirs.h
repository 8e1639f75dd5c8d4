/* The mount's cache of directories. Before it creates a file, the kernel requests the directory's
 * attributes and looks up the name.
 *
 * Deferred creations: files that a program has created here, and that reach the cluster only with
 * their first bytes. Every request for such a name must find the file in this cache.
 *
 * Directories: for one that this mount has created or listed, the cache has all names; for others
 * that it has changed, only the attributes. Each change raises a directory's generation by one, and
 * responses include it. The mount counts its own changes: as long as they account for every
 * generation, nobody else has changed the directory.
 *
 * Bounds: DIRS_MAX directories of at most DIRS_NAMES_MAX names (as hashes); the least
 * recently used one goes first.
 *
 * Threads: any; one lock, held for a moment.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_DIRS_H
#define DROVER_CONSOLE_FS_MOUNT_DIRS_H

#include "console/fs/mount/inode.h"

#define DIRS_MAX 64
#define DIRS_NAMES_MAX 16384

struct dirs *dirs_new(void);

/* Begin and end a deferred creation. The caller fills in i->making, which must stay valid until
 * dirs_made. */
void dirs_making(struct mount *m, struct inode *i);
void dirs_made(struct mount *m, struct inode *i);
/* Finds a file with a deferred creation from before_us or earlier, and adds a reference. `name`
 * NULL matches any name, and `parent` 0 any directory. NULL: there is none. */
struct inode *dirs_find_making(struct mount *m, uint64_t parent, const char *name,
			       uint64_t before_us);

/* This mount has made the directory, or read all of it at that generation: `names_n` names. */
void dirs_know(struct mount *m, const struct fs_attr *directory, const struct slice *names,
	       size_t names_n, uint64_t asked_us);
/* Records a change by this mount; `directory` has the attributes after it. `went` is the removed
 * name and `came` the added one; either may be NULL. */
void dirs_changed(struct mount *m, const struct fs_attr *directory, const char *went,
		  const char *came, uint64_t asked_us);
/* Records the time at which this mount changed what a name refers to; dirs_changed calls this. The
 * inode's timestamp is not enough: another host may have replaced the name's previous inode. */
void dirs_date_name(struct mount *m, uint64_t ino, const char *name);
/* Whether this mount may have changed the name since a request that was sent at asked_us. */
bool dirs_name_changed_since(struct mount *m, uint64_t ino, const char *name, uint64_t asked_us);
/* Takes the directory's attributes from a request that was sent at asked_us. Returns whether the
 * cache is still current, i.e. only this mount has changed the directory. */
bool dirs_seen(struct mount *m, const struct fs_attr *directory, uint64_t asked_us);
void dirs_forget(struct mount *m, uint64_t ino);
/* Returns when a request last confirmed the directory's attributes; 0: they are not known. */
uint64_t dirs_attr(struct mount *m, uint64_t ino, struct fs_attr *ret_attr);
/* Whether the directory had no such name when it was last confirmed. */
bool dirs_lacks(struct mount *m, uint64_t ino, const char *name);

#endif
