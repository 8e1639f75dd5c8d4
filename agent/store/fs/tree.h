/* Name lookup, directory listing, and changes to the tree.
 *
 * Errors and their order are Linux's. A directory's times and generation change with its entries.
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_TREE_H
#define DROVER_AGENT_STORE_FS_TREE_H

#include "agent/store/fs/inode.h"

/* tree_find.c: FS_FIND, FS_WALK, FS_STAT, FS_LIST. */
int tree_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_walk(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_stat(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* tree.c: FS_MAKE, FS_MAKE_UNNAMED, FS_LINK, FS_REMOVE. tree_rename.c: FS_RENAME. */
int tree_make(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_make_unnamed(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_link(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_remove(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int tree_rename(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* The entry `name` of a directory: ENOENT, ENAMETOOLONG. For "." and "..", see tree_is_dots. */
int tree_entry(struct fsdb_work *w, uint64_t directory, struct slice name, uint64_t *ret_ino);
/* Whether a name is "." (1) or ".." (2). */
int tree_is_dots(struct slice name);
/* Validates the name of a new entry: ENOENT for "", EINVAL, ENAMETOOLONG. */
int tree_check_name(struct slice name);

#endif
