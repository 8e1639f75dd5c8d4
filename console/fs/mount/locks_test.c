/* F_GETLK: which lock is in the way. */
#include "console/fs/mount/locks.h"

#include "console/fs/mount/ask.h"
#include "console/fs/mount/owners.h"
#include "console/fs/mount/save.h"

#include <errno.h>

/* The process is known only if it is on this mount. */
static struct flock describe(struct mount_request *a, struct slice data)
{
	struct rd r = rd_of(data);
	struct fs_lock lock;

	if (!fs_lock_next(&r, &lock))
		return (struct flock){.l_type = F_UNLCK};
	pthread_mutex_lock(&a->inode->lock);
	const struct owner *o = owners_find(a->inode, lock.owner, false);
	pid_t process = o && lock.session == a->op.session ? o->process : 0;
	pthread_mutex_unlock(&a->inode->lock);
	return (struct flock){.l_type = lock.exclusive ? F_WRLCK : F_RDLCK,
			      .l_start = (off_t)lock.offset,
			      .l_len = (off_t)lock.length,
			      .l_pid = process};
}

static void answer_getlk(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	struct flock found = {
		.l_type = F_UNLCK, .l_start = (off_t)a->op.offset, .l_len = (off_t)a->op.length};

	(void)n;
	if (error && error != EAGAIN) {
		ask_fail(a, error);
		return;
	}
	if (a->op.verb == FS_LOCK_FIND)
		found = describe(a, r->data);
	else if (error) /* older nodes only say whether a lock is in the way */
		found.l_type = r[1].error ? F_WRLCK : F_RDLCK;
	fuse_reply_lock(a->req, &found);
}

static void op_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
	struct mount_request *a = ask_new(req, answer_getlk);
	struct err e = {0};

	if (!a)
		return;
	a->inode = inode_ref(handle_of(fi)->inode);
	a->op = (struct fs_op){
		.verb = a->mount->upgraded ? FS_LOCK_FIND : FS_LOCK_TEST,
		.ino = save_id(a->mount, ino),
		.mode = (uint32_t)lock->l_type,
		.number = fi->lock_owner,
		.offset = (uint64_t)lock->l_start,
		.length = (uint64_t)lock->l_len,
	};
	if (volume_lock_session(a->mount->volume, &a->op.session, &e)) {
		ask_fail(a, volume_errno(&e));
	} else {
		struct fs_op ops[2] = {a->op, a->op};
		ops[1].mode = F_RDLCK;
		ask_start(a, ops, a->op.verb == FS_LOCK_TEST ? 2 : 1);
	}
	ask_put(a);
}

void locks_test_operations(struct fuse_lowlevel_ops *ops)
{
	ops->getlk = op_getlk;
}
