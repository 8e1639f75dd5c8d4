/* Rows of fs_inode, and the deletion of unreferenced inodes.
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_INODE_H
#define DROVER_AGENT_STORE_FS_INODE_H

#include "agent/store/fs/fsdb.h"

#include <sys/stat.h>

/* In fs_inode.flags, beside FS_INLINE. */
#define INODE_XATTRS (1u << 30) /* it has had extended attributes */
#define INODE_DEAD (1u << 31)	/* unreachable; its pieces are being deleted */

struct stored_inode {
	struct fs_attr a; /* its flags are those of the row */
};

/* Reads the columns of a row, beginning with `at`. */
void fsdb_inode_read(sqlite3_stmt *stmt, int at, struct stored_inode *ret_inode);
/* ENOENT. If it is a symbolic link, its target is in w->target until the next fsdb_inode_get. */
int fsdb_inode_get(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode);
/* The same for a directory; ENOTDIR. */
int fsdb_inode_get_dir(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode);
int fsdb_inode_add(struct fsdb_work *w, const struct stored_inode *i, struct slice target);
int fsdb_inode_set(struct fsdb_work *w, const struct stored_inode *i);

/* An unused number: `wanted`, which must come from FS_NUMBERS_TAKE (EINVAL), or the next if 0. */
int fsdb_inode_number(struct fsdb_work *w, uint64_t wanted, uint64_t *ret_ino);

/* Removes one link. After the last one the inode is deleted, unless a session holds it open:
 * `holder`, if not 0, or another. */
int fsdb_inode_unlink(struct fsdb_work *w, struct stored_inode *i, uint64_t holder);
/* Releases the hold of `session` on the inode. */
int fsdb_inode_let_go(struct fsdb_work *w, uint64_t ino, uint64_t session);
/* Deletes some more of the inodes that were too large to be deleted at once. */
int fsdb_inode_bury(struct fsdb_work *w);

/* The attributes in the format of a reply. */
struct fs_attr fsdb_inode_attr(const struct stored_inode *i);

static inline void fsdb_inode_touch(struct stored_inode *i, int64_t now_ns)
{
	i->a.mtime_ns = i->a.ctime_ns = now_ns;
	i->a.generation++;
}

#endif
