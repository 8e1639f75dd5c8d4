/* The entries of a directory in the file system, with their attributes, a page at a time. What is
 * added or removed meanwhile may or may not be among them. */
#ifndef DROVER_CONSOLE_FS_FSTREE_LIST_H
#define DROVER_CONSOLE_FS_FSTREE_LIST_H

#include "console/fs/fstree/run.h"

struct fstree_list {
	struct fstree_run *run;
	uint64_t directory;
	struct buf page;
	struct rd rd;
	bool more;
	char last[FS_NAME_MAX + 1];
};

void fstree_list_init(struct fstree_list *l, struct fstree_run *r, uint64_t directory);
void fstree_list_done(struct fstree_list *l);
/* false: there are no more, or the work has failed. The entry is valid until the next call. A
 * directory that cannot be listed is a problem of `path`. */
bool fstree_list_next(struct fstree_list *l, const char *path, struct fs_entry *ret_entry);

#endif
