/* Where a path of the file system leads: what is there, and in which directory it has which name.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_PLACE_H
#define DROVER_CONSOLE_FS_FSTREE_PLACE_H

#include "console/fs/fstree/run.h"

struct fstree_place {
	uint64_t directory;	      /* that has the name; 0: there is none */
	char name[FS_NAME_MAX + 1];   /* "": the root, or a path that ends with dots */
	int error;		      /* of the path as a whole */
	struct fs_attr attr;	      /* if it is 0 */
	char target[FS_PATH_MAX + 1]; /* of a symbolic link */
};

/* `follow`: a symbolic link at its end too. */
int fstree_find(struct fstree_run *r, const char *path, bool follow, struct fstree_place *ret_place,
		struct err *e);

/* The last name of a path, without slashes behind it; n 0: there is none. */
struct slice fstree_last_name(const char *path);

#endif
