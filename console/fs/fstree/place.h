/* Where a path of the file system leads: what is there, and in which directory it has which name.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_PLACE_H
#define DROVER_CONSOLE_FS_FSTREE_PLACE_H

#include "console/fs/fstree/run.h"

struct fstree_place {
	uint64_t directory;	      /* the parent directory's inode; 0: there is none */
	char name[FS_NAME_MAX + 1];   /* "": the root, or a path that ends with dots */
	int error;		      /* errno from resolving the whole path */
	struct fs_attr attr;	      /* valid if `error` is 0 */
	char target[FS_PATH_MAX + 1]; /* of a symbolic link */
};

/* Resolves a path. `follow`: also follow a symbolic link in its last component. */
int fstree_find(struct fstree_run *r, const char *path, bool follow, struct fstree_place *ret_place,
		struct err *e);

/* The last component of a path, without trailing slashes; empty if there is none. */
struct slice fstree_last_name(const char *path);

#endif
