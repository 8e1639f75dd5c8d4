/* statfs: what df(1) shows of a mount. */
#include "console/fs/mount/operations.h"

#include "console/fs/mount/ask.h"

#include <errno.h>
#include <sys/statvfs.h>

static void answer_statfs(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct content_space space = {.total_bytes = a->to, .free_bytes = a->number};
	struct fs_info info;
	/* The kernel counts blocks of f_frsize. No inode numbers run out: as many are free as
	 * there is room for, in the smallest files. */
	struct statvfs st = {.f_bsize = 128 << 10, .f_frsize = 4096, .f_namemax = FS_NAME_MAX};

	(void)n;
	if (!error && !fs_info_get(r->data, &info))
		error = EIO;
	if (error) {
		fuse_reply_err(a->req, error);
		return;
	}
	content_space_within_quota(&space, &info);
	st.f_blocks = space.total_bytes / st.f_frsize;
	st.f_bfree = st.f_bavail = space.free_bytes / st.f_frsize;
	st.f_ffree = st.f_favail = st.f_bfree;
	st.f_files = info.files + st.f_ffree;
	fuse_reply_statfs(a->req, &st);
}

static void op_statfs(fuse_req_t req, fuse_ino_t ino)
{
	struct mount_request *a = ask_new(req, answer_statfs);
	struct fs_op op = {.verb = FS_INFO};
	struct content_space space;
	struct err e = {0};

	(void)ino;
	if (!a)
		return;
	if (content_space(a->mount->content, &space, &e)) {
		ask_fail(a, volume_errno(&e));
	} else {
		a->to = space.total_bytes;
		a->number = space.free_bytes;
		ask_start(a, &op, 1);
	}
	ask_put(a);
}

void space_operations(struct fuse_lowlevel_ops *ops)
{
	ops->statfs = op_statfs;
}
