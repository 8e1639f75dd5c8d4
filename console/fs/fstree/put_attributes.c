#include "console/fs/fstree/put_state.h"

#include <string.h>
#include <sys/xattr.h>

#define NAMES_MAX 65536 /* Linux's limit for all names of a file, and for one value */

/* Copies user.*, and for root all but system.* (ACLs), which the file system does not store. */
static bool is_wanted(const struct put *p, const char *name)
{
	return strncmp(name, "user.", 5) == 0 || (p->root && strncmp(name, "system.", 7) != 0);
}

void put_attributes_read(const struct put *p, int fd, struct buf *b)
{
	static thread_local char names[NAMES_MAX], value[FS_XATTR_MAX];
	ssize_t n = flistxattr(fd, names, sizeof names);

	for (ssize_t at = 0; at < n; at += (ssize_t)strlen(names + at) + 1) {
		ssize_t length = is_wanted(p, names + at)
					 ? fgetxattr(fd, names + at, value, sizeof value)
					 : -1;
		if (length < 0)
			continue;
		wire_str(b, names + at);
		wire_bytes(b, slice_of(value, (size_t)length));
	}
}

unsigned put_attributes_ops(struct slice attributes, uint64_t ino, struct fs_op *ops, unsigned max)
{
	struct rd rd = rd_of(attributes);
	unsigned n = 0;

	while (rd_left(&rd) > 0 && n < max) {
		ops[n] = (struct fs_op){.verb = FS_XATTR_SET, .ino = ino};
		ops[n].name = rd_bytes(&rd);
		ops[n].data = rd_bytes(&rd);
		n += !rd.bad;
	}
	return n;
}
