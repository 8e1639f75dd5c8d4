#include "console/fs/mount/handle.h"

#include "console/fs/mount/pages.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <stdlib.h>

bool handle_writes(int flags)
{
	return (flags & O_ACCMODE) != O_RDONLY;
}

void handle_open(fuse_req_t req, struct inode *i, int flags, const struct fuse_entry_param *entry)
{
	struct handle *h = calloc(1, sizeof *h);

	if (!h) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	h->inode = inode_ref(i);
	h->flags = flags;
	h->direct = flags & O_APPEND && handle_writes(flags);
	pthread_mutex_lock(&i->lock);
	i->handles++;
	i->may_be_mapped |= (flags & O_ACCMODE) == O_RDWR;
	h->errors_begin = h->errors_written = h->errors_synced = i->errors;
	h->locks_lost = i->locks_lost;
	bool stale = !pages_revalidate(i) && !i->created;
	h->dropping = stale;
	i->dropping += stale;
	pthread_mutex_unlock(&i->lock);
	__atomic_add_fetch(&i->mount->opened, 1, __ATOMIC_RELAXED);
	/* The kernel may have ignored the size in the lookup, if another reply overlapped it. */
	if (stale && !entry)
		fuse_lowlevel_notify_inval_inode(i->mount->fuse, i->ino, -1, 0);
	struct fuse_file_info file = {
		.fh = (uintptr_t)h, .keep_cache = !stale, .direct_io = h->direct};
	if (entry ? fuse_reply_create(req, entry, &file) : fuse_reply_open(req, &file))
		handle_close(h);
}

/* Any request with the handle shows that its open has ended. */
static void end_open(struct handle *h)
{
	pthread_mutex_lock(&h->inode->lock);
	h->inode->dropping -= h->dropping;
	h->dropping = false;
	pthread_mutex_unlock(&h->inode->lock);
}

struct handle *handle_of(const struct fuse_file_info *fi)
{
	struct handle *h = fi ? (struct handle *)(uintptr_t)fi->fh : NULL;

	if (h)
		end_open(h);
	return h;
}

void handle_close(struct handle *take_handle)
{
	struct inode *i = take_handle->inode;
	struct inode_waiter *ready = NULL;

	end_open(take_handle);
	pthread_mutex_lock(&i->lock);
	bool last = --i->handles == 0, held = last && i->held;
	if (last) {
		i->held = i->created = false;
		save_begin_all(i, &ready);
	}
	uint64_t id = i->id;
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	__atomic_sub_fetch(&i->mount->opened, 1, __ATOMIC_RELAXED);
	if (held)
		handle_release_held(i->mount, id);
	inode_put(i);
	free(take_handle);
}

static void released(void *ctx, int status, const struct fs_reply *replies, size_t n,
		     const struct err *why)
{
	/* If the request failed, the file is released when the session ends. */
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
}

void handle_release_held(struct mount *m, uint64_t id)
{
	struct fs_op op = {
		.verb = FS_RELEASE, .ino = id, .session = volume_last_session(m->volume)};

	volume_start(m->volume, &op, 1, 0, released, NULL, NULL);
}
