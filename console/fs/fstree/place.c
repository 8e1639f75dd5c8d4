#include "console/fs/fstree/place.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

struct slice fstree_last_name(const char *path)
{
	size_t end = strlen(path), from;

	while (end > 0 && path[end - 1] == '/')
		end--;
	for (from = end; from > 0 && path[from - 1] != '/'; from--)
		;
	return slice_of(path + from, end - from);
}

static bool is_dots(struct slice name)
{
	return slice_eq(name, slice_str(".")) || slice_eq(name, slice_str(".."));
}

int fstree_find(struct fstree_run *r, const char *path, bool follow, struct fstree_place *ret_place,
		struct err *e)
{
	struct slice name = fstree_last_name(path);
	struct fs_op ops[2] = {
		{.verb = FS_WALK,
		 .ino = FS_ROOT,
		 .name = slice_str(path),
		 .flags = follow ? 0 : FS_NOFOLLOW},
		{.verb = FS_WALK, .ino = FS_ROOT},
	};
	struct fs_reply replies[2];
	struct buf body;

	ops[1].name = slice_of(path, name.n ? (size_t)(name.p - (const uint8_t *)path) : 0);
	*ret_place = (struct fstree_place){0};
	if (name.n > FS_NAME_MAX || strlen(path) > FS_PATH_MAX) {
		ret_place->error = ENAMETOOLONG;
		return 0;
	}
	buf_init(&body, 1 << 16);
	int rc = volume_ask(r->t->volume, ops, 2, VOLUME_NEWEST, &body, replies, e);
	if (rc == 0) {
		struct slice target = replies[0].data;
		ret_place->error = replies[0].error;
		ret_place->attr = replies[0].attr;
		if (target.n && target.n <= FS_PATH_MAX)
			memcpy(ret_place->target, target.p, target.n);
		if (name.n && !is_dots(name) && !replies[1].error &&
		    S_ISDIR(replies[1].attr.mode)) {
			ret_place->directory = replies[1].attr.ino;
			memcpy(ret_place->name, name.p, name.n);
		}
	}
	buf_done(&body);
	return rc;
}
