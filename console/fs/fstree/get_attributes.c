#include "console/fs/fstree/get_state.h"

#include <errno.h>
#include <string.h>
#include <sys/xattr.h>

static void set_one(struct get *g, int fd, uint64_t ino, const char *name, const char *path)
{
	struct fs_op op = {.verb = FS_XATTR_GET, .ino = ino, .name = slice_str(name)};
	struct fs_reply reply;
	struct err why = {0};
	struct buf value;

	buf_init(&value, 2 * FS_XATTR_MAX);
	if (volume_ask(g->run.t->volume, &op, 1, 0, &value, &reply, &why))
		fstree_fail(&g->run, &why);
	else if (!reply.error && fsetxattr(fd, name, reply.data.n ? (const void *)reply.data.p : "",
					   reply.data.n, 0) != 0)
		fstree_problem(&g->run, path, "its attribute %s cannot be set locally: %s", name,
			       strerror(errno));
	buf_done(&value);
}

void get_attributes(struct get *g, int fd, uint64_t ino, struct slice names, const char *path)
{
	const char *name = (const char *)names.p, *end = name + names.n;

	/* Each ends with a NUL. */
	if (names.n == 0 || end[-1] != 0)
		return;
	for (; name < end && fstree_ok(&g->run); name += strlen(name) + 1) {
		if (g->root || strncmp(name, "user.", 5) == 0)
			set_one(g, fd, ino, name, path);
	}
}

void get_directory_attributes(struct get *g, int fd, uint64_t ino)
{
	struct fs_op op = {.verb = FS_XATTR_LIST, .ino = ino};
	struct fs_reply reply;
	struct err why = {0};
	struct buf names;

	buf_init(&names, 2 * FS_XATTR_MAX);
	if (volume_ask(g->run.t->volume, &op, 1, 0, &names, &reply, &why))
		fstree_fail(&g->run, &why);
	else if (!reply.error)
		get_attributes(g, fd, ino, reply.data, buf_str(&g->path));
	buf_done(&names);
}
