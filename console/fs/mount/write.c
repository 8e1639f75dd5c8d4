#include "console/fs/mount/write.h"

#include "console/fs/mount/handle.h"
#include "console/fs/mount/locks.h"
#include "console/fs/mount/pages.h"
#include "console/fs/mount/save.h"
#include "console/fs/mount/ticker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Bytes that are still being gathered are overwritten where they are. Returns how many. */
static size_t overwrite(struct inode *i, const uint8_t *p, size_t n, uint64_t offset)
{
	size_t at = extents_find(&i->extents, offset);

	if (!i->filling || at == i->extents.n)
		return 0;
	const struct extent *x = &i->extents.all[at];
	if (x->bunch != i->filling || x->offset > offset)
		return 0;
	uint64_t skip = offset - x->offset;
	if (n > x->length - skip)
		n = x->length - skip;
	memcpy(i->filling->bytes->data + x->from + skip, p, n);
	return n;
}

/* If this write overwrites unsaved bytes while a save is wanted, that save must include the new
 * bytes. Otherwise it would complete with neither the old nor the new ones. */
static void follow_wanted(struct inode *i, size_t n, uint64_t offset)
{
	if (i->saved >= i->wanted)
		return;
	for (size_t at = extents_find(&i->extents, offset);
	     at < i->extents.n && i->extents.all[at].offset < offset + n; at++)
		if (i->extents.all[at].state == EXTENT_DIRTY)
			i->wanted = i->changes;
}

static int fill(struct inode *i, const uint8_t *p, size_t n, uint64_t offset)
{
	struct bunch *b = i->filling;
	size_t extents = i->extents.n;

	if (!extents_reserve(&i->extents, 2) || !bunch_grow(b, (uint32_t)n))
		return ENOMEM;
	memcpy(b->bytes->data + b->used, p, n);
	extents_put(&i->extents, &(struct extent){
					 .offset = offset,
					 .length = n,
					 .bunch = b,
					 .from = b->used,
					 .state = EXTENT_DIRTY,
				 });
	b->used += (uint32_t)n;
	if (i->extents.n > extents)
		i->scattered++;
	return 0;
}

static int take(struct inode *i, const uint8_t *from, size_t n, uint64_t offset,
		struct inode_waiter **ready)
{
	uint32_t errors = i->errors;
	int error = 0;

	follow_wanted(i, n, offset);
	/* An append stays in one chunk, and so in one request. */
	if (i->appending && i->filling && n > CHUNK_BYTES_MAX - i->filling->used)
		save_seal(i, ready);
	while (n && !error && errors == i->errors) {
		size_t part = overwrite(i, from, n, offset);
		if (part == 0) {
			if (!i->filling) {
				i->filling =
					bunch_new(i->mount, n > 65536 ? CHUNK_BYTES_MAX : 16384);
				if (!i->filling)
					return ENOMEM;
				i->filling->born = i->changes;
			}
			uint32_t room = CHUNK_BYTES_MAX - i->filling->used;
			part = n < room ? n : room;
			error = fill(i, from, part, offset);
		}
		from += part;
		n -= part;
		offset += part;
		if (!error && offset > i->attr.size)
			i->attr.size = offset;
		i->attr.stored =
			i->attr.stored + part < i->attr.size ? i->attr.stored + part : i->attr.size;
		if (i->filling->used == CHUNK_BYTES_MAX)
			save_seal(i, ready);
	}
	i->attr.mtime_ns = i->attr.ctime_ns = inode_now_ns();
	i->set &= ~(uint32_t)FS_HAS_MTIME;
	if (i->scattered > WRITE_SCATTERED_MAX) {
		i->scattered = 0;
		save_begin_all(i, ready);
	}
	return errors == i->errors ? error : i->error;
}

/* --- answering --- */

struct mount_write {
	struct inode_waiter waiting;
	struct parked parked;
	fuse_req_t req;
	struct inode *inode; /* the handle's */
	size_t n;
	bool syncs;
	bool probes; /* it shows whether there is space again */
};

static void answer(struct parked *p)
{
	struct mount_write *w =
		(struct mount_write *)((char *)p - offsetof(struct mount_write, parked));

	if (w->waiting.error)
		fuse_reply_err(w->req, w->waiting.error);
	else
		fuse_reply_write(w->req, w->n);
	free(w);
}

/* Waits for the save if the write is synchronous, and then for memory. */
static void go_on(struct inode_waiter *waiting)
{
	struct mount_write *w = (struct mount_write *)waiting;
	struct inode *i = w->inode;
	struct inode_waiter *ready = NULL;

	if (w->syncs && !waiting->error) {
		w->syncs = false;
		pthread_mutex_lock(&i->lock);
		save_wait(i, waiting, &ready);
		pthread_mutex_unlock(&i->lock);
		inode_tell(ready);
		return;
	}
	if (w->probes && !waiting->error)
		i->mount->lacks_space = false;
	if (budget_is_full(&i->mount->budget))
		ticker_press(i->mount);
	budget_park(&i->mount->budget, &w->parked);
}

static void pages_dropped(struct inode_waiter *waiting)
{
	struct inode *i = ((struct mount_write *)waiting)->inode;

	pthread_mutex_lock(&i->lock);
	i->bypassing--;
	pthread_mutex_unlock(&i->lock);
	waiting->done = go_on;
	go_on(waiting);
}

/* For a write that bypasses the page cache, the kernel neither clears setuid nor reliably drops the
 * pages that other descriptors have cached. Returns whether `w` waits for that. */
static bool write_directly(struct inode *i, struct mount_write *w, uint64_t from)
{
	uint32_t mode = fs_without_setuid(i->attr.mode);
	bool clears = fuse_req_ctx(w->req)->uid != 0 && mode != i->attr.mode;

	if (clears) {
		i->attr.mode = mode;
		i->unprivileged = true;
	}
	from -= from % (uint64_t)getpagesize();
	if (!clears && from >= i->uncached_from)
		return false;
	if (!pages_drop(i, from, &w->waiting)) {
		w->waiting.error = ENOMEM;
		return false;
	}
	w->waiting.done = pages_dropped;
	i->bypassing++;
	i->uncached_from = from;
	return true;
}

/* Locks the inode, after saving unsaved writes of the other kind (appends or fixed offsets).
 * Returns a save error that no write on this handle has reported yet, or 0. */
static int begin(struct handle *h, bool appends, bool mapped)
{
	struct inode *i = h->inode;

	pthread_mutex_lock(&i->lock);
	while (!inode_is_saved(i) && i->appending != appends) {
		pthread_mutex_unlock(&i->lock);
		save_now(i);
		pthread_mutex_lock(&i->lock);
	}
	i->appending = appends;
	if (mapped || h->errors_written == i->errors)
		return 0;
	h->errors_written = i->errors;
	return i->error;
}

static void op_write(fuse_req_t req, fuse_ino_t ino, const char *p, size_t n, off_t offset,
		     struct fuse_file_info *fi)
{
	struct handle *h = handle_of(fi);
	struct inode *i = h->inode;
	/* fcntl can change O_APPEND, but not whether the page cache is used. */
	bool appends = fi->flags & O_APPEND && !fi->writepage, direct = h->direct && !fi->writepage;
	struct inode_waiter *ready = NULL;
	struct err e = {0};
	uint64_t session = 0;

	(void)ino;
	int error = volume_session(i->mount->volume, &session, &e) ? volume_errno(&e)
								   : locks_check(h, session);
	struct mount_write *w = error ? NULL : malloc(sizeof *w);
	if (!w) {
		pthread_mutex_lock(&i->lock);
		pages_drop(i, (uint64_t)offset, NULL);
		pthread_mutex_unlock(&i->lock);
		fuse_reply_err(req, error ? error : ENOMEM);
		return;
	}
	bool probes = i->mount->lacks_space && !fi->writepage;
	*w = (struct mount_write){.waiting.done = go_on,
				  .parked.go = answer,
				  .req = req,
				  .inode = i,
				  .n = n,
				  .syncs = probes || (direct && fi->flags & O_DSYNC),
				  .probes = probes};
	error = begin(h, appends, fi->writepage);
	uint64_t at = appends ? i->attr.size : (uint64_t)offset;
	if (!error) {
		inode_changed(i, session);
		error = take(i, (const uint8_t *)p, n, at, &ready);
	}
	w->waiting.error = error;
	if (!direct)
		i->uncached_from = UINT64_MAX;
	/* The kernel keeps the bytes even after an error, and an append's at a position that it
	 * guessed. */
	if ((error || appends) && !direct)
		pages_drop(i, (uint64_t)offset, NULL);
	bool waits = !error && direct &&
		     write_directly(i, w, at < (uint64_t)offset ? at : (uint64_t)offset);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	if (!waits)
		go_on(&w->waiting);
}

void write_operations(struct fuse_lowlevel_ops *ops)
{
	ops->write = op_write;
}
