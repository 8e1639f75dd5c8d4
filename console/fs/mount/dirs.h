/* What this mount knows of directories. The kernel asks for the attributes of a directory and for
 * the name before each file that is created in it.
 *
 * Names that are being made: a file that a program has created here, and that the cluster is told
 * of with its first bytes. Every request on its name has to find it here.
 *
 * Whole directories: of one that this mount has made or listed it knows all names, and keeps count
 * of its own changes. Of others in which it has changed something it knows the attributes. A
 * directory's generation rises by one with each change, and answers tell it: as long as all
 * generations were caused by this mount, nobody else has changed the directory.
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

/* i->making is filled in, and stays so until dirs_made. */
void dirs_making(struct mount *m, struct inode *i);
void dirs_made(struct mount *m, struct inode *i);
/* Finds one that was created before that time, and adds a reference. With name NULL any in that
 * directory, and with parent 0 any at all. NULL: there is none. */
struct inode *dirs_find_making(struct mount *m, uint64_t parent, const char *name,
			       uint64_t before_us);

/* This mount has made the directory, or read all of it at that generation: `names_n` names. */
void dirs_know(struct mount *m, const struct fs_attr *directory, const struct slice *names,
	       size_t names_n, uint64_t asked_us);
/* This mount's own change, which made the directory what it is: a name went, another came; NULL:
 * none. */
void dirs_changed(struct mount *m, const struct fs_attr *directory, const char *went,
		  const char *came, uint64_t asked_us);
/* This mount has changed what a name stands for; dirs_changed calls this. The date of the inode is
 * not enough, because another host may have replaced the one that the name had before. */
void dirs_date_name(struct mount *m, uint64_t ino, const char *name);
/* Whether it may have done so since a request of that time. */
bool dirs_name_changed_since(struct mount *m, uint64_t ino, const char *name, uint64_t asked_us);
/* An answer to a request of that time. Returns whether only this mount has changed it. */
bool dirs_seen(struct mount *m, const struct fs_attr *directory, uint64_t asked_us);
void dirs_forget(struct mount *m, uint64_t ino);
/* Returns when a request last confirmed the directory's attributes; 0: they are not known. */
uint64_t dirs_attr(struct mount *m, uint64_t ino, struct fs_attr *ret_attr);
/* Whether the directory had no such name when it was last confirmed. */
bool dirs_lacks(struct mount *m, uint64_t ino, const char *name);

#endif
