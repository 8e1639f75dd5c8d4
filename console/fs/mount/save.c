#include "console/fs/mount/save.h"

#include "common/clock.h"
#include "common/latch.h"
#include "console/fs/mount/create.h"
#include "console/fs/mount/dirty.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/load.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/pages.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define OPS_MAX 5 /* make, truncate, write, set, and the directory's attributes */

struct request {
	struct inode *inode;
	struct dirty dirty;
	bool making;
	size_t changes_n; /* its operations, without the last one about the directory */
	uint64_t asked_us;
	uint32_t steps;	 /* by how much the generation rises if nobody else changes the file */
	uint32_t errors; /* inode.errors when the request was sent */
	uint32_t set;	 /* inode.set: the attributes that the request sets */
};

/* Changes up to i->saved have been saved or lost. The caller has a reference. */
static void wake(struct inode *i, int error, struct inode_waiter **ready)
{
	struct mount *m = i->mount;

	for (struct inode_waiter **at = &i->waiting; *at;) {
		struct inode_waiter *w = *at;
		if (w->want > i->saved) {
			at = &w->next;
			continue;
		}
		*at = w->next;
		inode_ready(w, error, ready);
	}
	i->since_ms = clock_mono_ms();
	inode_date_change(m, i->ino);
	if (!inode_is_saved(i))
		return;
	i->unprivileged = false;
	pthread_mutex_lock(&m->table_lock);
	if (i->unsaved_at) {
		*i->unsaved_at = i->next_unsaved;
		if (i->next_unsaved)
			i->next_unsaved->unsaved_at = i->unsaved_at;
		i->unsaved_at = NULL;
		i->refs--;
	}
	pthread_mutex_unlock(&m->table_lock);
}

/* Forgets all that is unsaved, here and in the kernel. */
static void fail(struct inode *i, int error, const char *why, struct inode_waiter **ready)
{
	mount_tell("unsaved changes of file %llu are lost: %s", (unsigned long long)i->id, why);
	extents_drop(&i->extents, ~0u);
	inode_forget_map(i);
	bunch_unref(i->filling);
	i->filling = NULL;
	i->truncates = false;
	i->set = 0;
	dirs_made(i->mount, i);
	i->saved = i->wanted = i->changes;
	i->errors++; /* invalidates the requests in flight */
	/* Not ENODEV: when a later call reports this, the file system may have been restored. */
	i->error = error == ENODEV ? EIO : error;
	if (error == ENOSPC || error == EDQUOT)
		i->mount->lacks_space = true;
	inode_doubt(i);
	inode_project(i);
	pages_drop(i, 0, NULL);
	wake(i, error, ready);
}

void save_check_session(struct inode *i, uint64_t session, struct inode_waiter **ready)
{
	/* Not while a save is in flight: it may have arrived before the session ended. */
	if (!inode_is_saved(i) && !i->busy && i->session && i->session < session)
		fail(i, EIO, "the mount's session has ended", ready);
}

/* --- storing --- */

static void stored(void *ctx, int status, const struct fs_piece *piece, const struct err *why)
{
	struct bunch *b = ctx;
	struct inode *i = b->owner;
	struct inode_waiter *ready = NULL;

	pthread_mutex_lock(&i->lock);
	if (status) {
		b->state = BUNCH_LOST;
		if (b->errors == i->errors)
			fail(i, volume_errno(why), why->text, &ready);
	} else {
		b->piece = *piece;
		b->state = BUNCH_STORED;
		bunch_forget_bytes(b);
		save_proceed(i, &ready);
	}
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	bunch_unref(b);
	inode_put(i);
}

static void store(struct inode *i, struct bunch *take_bunch, struct inode_waiter **ready)
{
	struct bunch *b = take_bunch;
	struct err e = {0};

	b->state = BUNCH_STORING;
	b->bytes->size_bytes = b->used;
	b->owner = inode_ref(i);
	b->errors = i->errors;
	if (content_start_store(i->mount->content, i->session, b->bytes, stored, b, &e) == 0)
		return;
	b->state = BUNCH_LOST;
	fail(i, volume_errno(&e), e.text, ready);
	bunch_unref(b);
	inode_put(i);
}

void save_seal(struct inode *i, struct inode_waiter **ready)
{
	struct bunch *b = i->filling;

	i->filling = NULL;
	if (b && atomic_load(&b->refs) > 1)
		store(i, b, ready);
	else
		bunch_unref(b); /* all of it was overwritten */
}

/* Stores on the nodes the data to be saved that is only in memory. That includes data that was to
 * be stored inline in the metadata, if the file has since grown too large. */
static void store_all(struct inode *i, struct inode_waiter **ready)
{
	if (i->filling && i->filling->born <= i->wanted)
		save_seal(i, ready);
	for (size_t k = 0; k < i->extents.n; k++) {
		struct extent *x = &i->extents.all[k];
		if (x->state == EXTENT_DIRTY && x->bunch->state == BUNCH_INLINE)
			store(i, bunch_ref(x->bunch), ready);
	}
}

/* --- the answer --- */

static void set_saving(struct inode *i, enum extent_state state)
{
	for (size_t k = 0; k < i->extents.n; k++)
		if (i->extents.all[k].state == EXTENT_SAVING)
			i->extents.all[k].state = state;
}

/* Marks the request's changes as saved. `attr` is NULL if the cluster no longer has the file. */
static void settle(struct inode *i, const struct request *r, const struct fs_attr *attr,
		   struct inode_waiter **ready)
{
	set_saving(i, EXTENT_CLEAN);
	i->saved = i->going;
	if (attr) {
		uint64_t before = r->making ? 1 : i->cluster.generation;
		inode_adopt(i, attr, r->asked_us, attr->generation == before + r->steps);
	} else {
		uint64_t size = r->dirty.end > i->cluster.size ? r->dirty.end : i->cluster.size;
		i->cluster = i->attr;
		i->cluster.size = size;
		inode_is_gone(i);
	}
	wake(i, 0, ready);
}

/* Another host has created the name first. Our open had O_TRUNC, so it is treated as a later open
 * that truncates that file, if the file's permissions allow it. */
static void change_over(struct inode *i, const struct request *r, const struct fs_attr *attr,
			struct inode_waiter **ready)
{
	const struct opener *who = &i->making.opener;
	bool owns = who->uid == 0 || who->uid == attr->uid;

	if (!create_may_open(who, attr) || ((r->set || i->set) && !owns)) {
		fail(i, EACCES, "another host created it first, with other permissions", ready);
		return;
	}
	struct fs_attr emptied = *attr;
	emptied.size = emptied.stored = 0;
	set_saving(i, EXTENT_DIRTY);
	i->id = attr->ino;
	i->truncates = true;
	i->set |= r->set;
	i->wanted = ++i->changes;
	inode_adopt(i, &emptied, r->asked_us, false);
	inode_date_change(i->mount, i->id);
}

/* What the last operation has said about the directory of a new file. */
static void learn_dir(struct inode *i, const struct request *r, const struct fs_reply *replies)
{
	const struct fs_reply *directory = &replies[r->changes_n];
	struct mount *m = i->mount;

	if (!directory->has_attr)
		return;
	if (r->making && !replies[0].error && replies[0].attr.ino == i->id)
		dirs_changed(m, &directory->attr, NULL, i->making.name, r->asked_us);
	if (dirs_seen(m, &directory->attr, r->asked_us))
		lookup_created(m, i->making.opener.thread, i->making.parent, r->asked_us);
}

static void take_replies(struct inode *i, const struct request *r, const struct fs_reply *replies,
			 struct inode_waiter **ready)
{
	int error = 0;

	for (size_t k = 0; k < r->changes_n && !error; k++)
		error = replies[k].error;
	if (r->making)
		dirs_made(i->mount, i);
	if (r->making && !replies[0].error && replies[0].attr.ino != i->id) {
		change_over(i, r, &replies[0].attr, ready);
	} else if (error == EOVERFLOW) { /* others have appended: it needs a chunk now */
		set_saving(i, EXTENT_DIRTY);
		i->set |= r->set;
		store_all(i, ready);
	} else if (!error || (error == ENOENT && !r->making)) {
		settle(i, r, error ? NULL : &replies[r->changes_n - 1].attr, ready);
	} else if (error == ESTALE) {
		fail(i, EIO, "the mount's session has ended", ready);
	} else {
		fail(i, error == EDQUOT || error == ENOSPC || error == EFBIG ? error : EIO,
		     strerror(error), ready);
	}
}

static void saved(void *ctx, int status, const struct fs_reply *replies, size_t n,
		  const struct err *why)
{
	struct request *r = ctx;
	struct inode *i = r->inode;
	struct inode_waiter *ready = NULL;

	pthread_mutex_lock(&i->lock);
	i->busy = false;
	if (!status && n > r->changes_n)
		learn_dir(i, r, replies);
	if (r->errors != i->errors) { /* it had failed already: what the cluster has is unknown */
		inode_doubt(i);
		inode_date_change(i->mount, i->ino);
	} else if (status) {
		fail(i, volume_errno(why), why->text, &ready);
	} else {
		take_replies(i, r, replies, &ready);
	}
	dirty_done(&r->dirty, !status && !replies[r->changes_n - 1].error);
	while (i->learning) {
		struct learning *l = (struct learning *)i->learning;
		i->learning = l->waiting.next;
		inode_learn(i, &l->attr, l->asked_us);
		inode_ready(&l->waiting, 0, &ready);
	}
	load_proceed(i, &ready);
	save_proceed(i, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	free(r);
	inode_put(i);
}

/* --- the request --- */

/* Each operation needs the session, and the success of those before it. */
static size_t list_ops(struct inode *i, struct request *r, struct fs_op *ops)
{
	const struct fs_attr *a = &i->attr;
	size_t n = 0;

	if (r->making)
		ops[n++] = (struct fs_op){.verb = FS_MAKE,
					  .name = slice_str(i->making.name),
					  .to = i->ino,
					  .mode = a->mode,
					  .uid = a->uid,
					  .gid = a->gid};
	if (i->truncates)
		ops[n++] = (struct fs_op){.verb = FS_SET, .has = FS_HAS_LENGTH};
	if (r->dirty.op.verb) {
		ops[n] = r->dirty.op;
		ops[n].flags |= i->unprivileged ? FS_UNPRIVILEGED : 0;
		ops[n].has = FS_HAS_MTIME;
		ops[n++].mtime_ns = a->mtime_ns;
	}
	r->steps = (uint32_t)n - r->making;
	i->truncates = false;
	if (r->set)
		ops[n++] = (struct fs_op){.verb = FS_SET,
					  .has = r->set,
					  .mode = r->set & FS_HAS_MODE ? a->mode : 0,
					  .uid = r->set & FS_HAS_UID ? a->uid : 0,
					  .gid = r->set & FS_HAS_GID ? a->gid : 0,
					  .atime_ns = r->set & FS_HAS_ATIME ? a->atime_ns : 0,
					  .mtime_ns = r->set & FS_HAS_MTIME ? a->mtime_ns : 0};
	for (size_t k = 0; k < n; k++) {
		ops[k].ino = ops[k].verb == FS_MAKE ? i->making.parent : i->id;
		ops[k].session = i->session;
		ops[k].flags |= FS_AFTER;
	}
	r->changes_n = n;
	if (i->making.parent && i->cluster.generation <= 1)
		ops[n++] = (struct fs_op){.verb = FS_STAT, .ino = i->making.parent};
	return n;
}

static void send(struct inode *i, struct request *start, struct inode_waiter **ready)
{
	struct fs_op ops[OPS_MAX];
	struct err e = {.code = ERR_NOMEM, .text = "out of memory"};
	size_t n = list_ops(i, start, ops);
	struct request *r = buf_ok(&start->dirty.data) ? malloc(sizeof *r) : NULL;

	if (r && i->gone) {
		settle(i, start, NULL, ready);
	} else if (r && start->changes_n == 0) { /* an earlier request had all the changes */
		i->saved = i->going;
		wake(i, 0, ready);
	} else {
		if (r) {
			*r = *start;
			r->inode = inode_ref(i);
			r->errors = i->errors;
			r->asked_us = clock_mono_us();
			i->busy = volume_start(i->mount->volume, ops, n, 0, saved, r, &e) == 0;
			if (i->busy)
				return;
			inode_put(i);
		}
		fail(i, volume_errno(&e), e.text, ready);
	}
	dirty_done(&start->dirty, false);
	free(r);
}

void save_make(struct inode *i, struct inode_waiter **ready)
{
	struct request r = {.making = true};

	if (!i->making.open || i->busy)
		return;
	dirty_init(&r.dirty);
	i->going = i->saved;
	send(i, &r, ready);
}

void save_proceed(struct inode *i, struct inode_waiter **ready)
{
	struct request r = {.making = i->making.open, .set = i->set};
	int error = 0;

	if (i->busy || i->mapping || i->saved >= i->wanted)
		return;
	dirty_init(&r.dirty);
	if (dirty_take_bytes(&r.dirty, i)) {
		i->wanted = i->changes;
	} else {
		store_all(i, ready);
		error = inode_is_saved(i) ? EAGAIN : dirty_take_pieces(&r.dirty, i);
	}
	if (error == ENOMEM)
		fail(i, ENOMEM, "out of memory", ready);
	if (error) /* stored() calls this function again */
		return;
	i->going = i->wanted;
	i->set = 0;
	send(i, &r, ready);
}

void save_begin_all(struct inode *i, struct inode_waiter **ready)
{
	i->wanted = i->changes;
	save_proceed(i, ready);
}

void save_wait(struct inode *i, struct inode_waiter *w, struct inode_waiter **ready)
{
	w->want = i->changes;
	inode_ready(w, 0, inode_is_saved(i) ? ready : &i->waiting);
	save_begin_all(i, ready);
}

/* --- waiting --- */

struct blocked {
	struct inode_waiter waiting;
	struct latch latch;
};

static void unblock(struct inode_waiter *w)
{
	latch_done(&((struct blocked *)w)->latch);
}

int save_now(struct inode *i)
{
	struct blocked b = {.waiting.done = unblock, .latch = LATCH(1)};
	struct inode_waiter *ready = NULL;

	pthread_mutex_lock(&i->lock);
	save_wait(i, &b.waiting, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	latch_wait(&b.latch);
	return b.waiting.error;
}

uint64_t save_id(struct mount *m, uint64_t ino)
{
	struct inode *i = inode_get(m, ino, false);

	if (!i)
		return ino;
	pthread_mutex_lock(&i->lock);
	if (i->making.open) {
		pthread_mutex_unlock(&i->lock);
		save_now(i);
		pthread_mutex_lock(&i->lock);
	}
	uint64_t id = i->id;
	pthread_mutex_unlock(&i->lock);
	inode_put(i);
	return id;
}

void save_names(struct mount *m, uint64_t parent, const char *name)
{
	uint64_t now_us = clock_mono_us();
	struct inode *i;

	while ((i = dirs_find_making(m, parent, name, now_us))) {
		save_now(i);
		inode_put(i);
	}
}
