#include "console/fs/mount/load.h"

#include "common/clock.h"
#include "common/latch.h"
#include "console/fs/mount/pages.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAP_EXTENTS_MAX 65536
#define MAP_ALIGN (UINT64_C(64) << 20)

/* What load_byte waits for. */
struct byte {
	struct latch latch;
	int value;
};

struct mount_read {
	struct inode_waiter waiting; /* for a save or a map */
	fuse_req_t req;
	struct byte *byte; /* instead of `req` */
	struct inode *inode;
	uint64_t offset;
	size_t size;
	bool gone; /* a chunk was not found on any node */
	bool again;
	bool checks_end;  /* the end of the file is asked for before a short read */
	atomic_uint left; /* parts still loading, plus one while they are being started */
	atomic_int error; /* ERR_* */
	uint8_t *to;	  /* NULL: a single part, which is answered as it comes */
};

struct read_part {
	struct mount_read *reading;
	struct bunch *bunch;
	size_t at;
};

static void go(struct mount_read *r);

static void answer(struct mount_read *r, int error, struct slice bytes)
{
	struct inode *i = r->inode;

	if (r->byte) {
		r->byte->value = bytes.n ? bytes.p[0] : -1;
		latch_done(&r->byte->latch);
	} else if (error) {
		fuse_reply_err(r->req, error);
	} else {
		fuse_reply_buf(r->req, (const char *)bytes.p, bytes.n);
	}
	free(r->to);
	free(r);
	pthread_mutex_lock(&i->lock);
	i->reads_ended++;
	pthread_mutex_unlock(&i->lock);
	inode_put(i);
}

static void answer_error(struct mount_read *r, int error)
{
	answer(r, error, (struct slice){0});
}

/* --- the map --- */

static struct bunch *bunch_of(struct inode *i, const struct fs_piece *p, struct bunch *last)
{
	if (last && last->piece.session == p->session && last->piece.number == p->number)
		return last;
	struct bunch *b = calloc(1, sizeof *b);
	bunch_unref(last);
	if (!b)
		return NULL;
	atomic_init(&b->refs, 1);
	b->mount = i->mount;
	b->state = BUNCH_STORED;
	b->named = true;
	b->piece = *p;
	b->piece.offset = 0;
	b->piece.length = p->chunk_length;
	b->piece.chunk_offset = 0;
	return b;
}

static bool put(struct inode *i, struct bunch *b, uint64_t offset, uint64_t length, uint32_t from)
{
	if (!b || !extents_reserve(&i->extents, i->extents.n + 2))
		return false;
	extents_put_below(
		&i->extents,
		&(struct extent){.offset = offset, .length = length, .bunch = b, .from = from});
	return true;
}

void load_take_map(struct inode *i, const struct fs_reply *r, uint64_t from, uint64_t length)
{
	struct rd rd = rd_of(r->data);
	struct bunch *b = NULL;
	struct fs_piece p;
	uint64_t end = from;
	bool good = true;

	if (i->gone || pages_version(&r->attr) != pages_version(&i->cluster))
		return; /* the map is not for the file's current version */
	if (from > i->known_to || from + length < i->known_from) {
		inode_forget_map(i);
		i->known_from = i->known_to = from;
	}
	if (r->attr.flags & FS_INLINE) {
		b = bunch_here(i->mount, r->data.p, (uint32_t)r->data.n);
		good = r->data.n == 0 || put(i, b, 0, r->data.n, 0);
		end = UINT64_MAX;
		from = 0;
	}
	while (good && end != UINT64_MAX && fs_piece_next(&rd, &p)) {
		b = bunch_of(i, &p, b);
		good = put(i, b, p.offset, p.length, p.chunk_offset);
		end = p.offset + p.length;
	}
	bunch_unref(b);
	if (!good)
		return;
	if (!r->more && end != UINT64_MAX)
		end = from + length >= r->attr.size ? UINT64_MAX : from + length;
	if (from < i->known_from)
		i->known_from = from;
	if (end > i->known_to)
		i->known_to = end;
}

static void end_mapping(struct inode *i, int error, struct inode_waiter **ready)
{
	i->mapping = false;
	while (i->readings) {
		struct inode_waiter *w = i->readings;
		i->readings = w->next;
		inode_ready(w, error, ready);
	}
}

/* Handles the reply to FS_MAP, for all waiting reads and not only the one that requested it. */
static void mapped(void *ctx, int status, const struct fs_reply *replies, size_t n,
		   const struct err *why)
{
	struct inode *i = ctx;
	struct inode_waiter *ready = NULL;
	int error = status ? volume_errno(why) : replies[0].error;

	(void)n;
	pthread_mutex_lock(&i->lock);
	if (!error && inode_learn(i, &replies[0].attr, i->mapping_us) == LEARNED)
		load_take_map(i, &replies[0], i->mapping_from, LOAD_WINDOW_BYTES);
	if (error == ENOENT)
		inode_is_gone(i);
	end_mapping(i, error == ENOENT ? 0 : error, &ready);
	save_proceed(i, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
	inode_put(i);
}

/* The start offset for an FS_MAP that covers the read and, if possible, adjoins the known range. */
static uint64_t map_from(struct inode *i, uint64_t offset)
{
	if (i->extents.n > MAP_EXTENTS_MAX) {
		inode_forget_map(i);
		return offset;
	}
	if (offset >= i->known_from && offset < i->known_to)
		return i->known_to < i->cluster.size ? i->known_to : offset;
	return i->extents.n > MAP_EXTENTS_MAX / 8 ? offset : offset - offset % MAP_ALIGN;
}

void load_proceed(struct inode *i, struct inode_waiter **ready)
{
	struct err e = {0};

	if (!i->readings || i->mapping || i->busy)
		return;
	i->mapping = true;
	i->mapping_from = map_from(i, ((struct mount_read *)i->readings)->offset);
	i->mapping_us = clock_mono_us();
	struct fs_op op = {.verb = FS_MAP,
			   .ino = i->id,
			   .offset = i->mapping_from,
			   .length = LOAD_WINDOW_BYTES};
	if (volume_start(i->mount->volume, &op, 1, 0, mapped, inode_ref(i), &e) == 0)
		return;
	end_mapping(i, volume_errno(&e), ready);
	inode_put(i);
}

/* With the inode's lock, which it gives back. */
static void ask_map(struct mount_read *r)
{
	struct inode *i = r->inode;
	struct inode_waiter *ready = NULL;

	r->checks_end = false;
	inode_ready(&r->waiting, ESTALE, i->gone ? &ready : &i->readings);
	load_proceed(i, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

/* --- the bytes --- */

static void part_done(struct mount_read *r)
{
	if (atomic_fetch_sub(&r->left, 1) > 1)
		return;
	int error = atomic_load(&r->error);
	if (!error) {
		answer(r, 0, slice_of(r->to, r->size));
		return;
	}
	if (r->again || !r->gone) {
		answer_error(r, error);
		return;
	}
	/* A chunk is missing, perhaps because the file has changed: retry once with a new map. */
	r->again = true;
	free(r->to);
	r->to = NULL;
	pthread_mutex_lock(&r->inode->lock);
	inode_forget_map(r->inode);
	pthread_mutex_unlock(&r->inode->lock);
	go(r);
}

static void loaded(void *ctx, int status, struct slice bytes, const struct err *why)
{
	struct read_part *p = ctx;
	struct mount_read *r = p->reading;

	if (status == ERR_NOT_FOUND)
		r->gone = true;
	if (status)
		atomic_store(&r->error, status == ERR_NOT_FOUND ? EIO : volume_errno(why));
	else if (r->to)
		memcpy(r->to + p->at, bytes.p, bytes.n);
	bunch_unref(p->bunch);
	free(p);
	if (!status && !r->to) {
		answer(r, 0, bytes);
		return;
	}
	part_done(r);
}

/* Begins to load what extent x has of the bytes from `from` to `to`. */
static int load_part(struct mount_read *r, const struct extent *x, uint64_t from, uint64_t to)
{
	struct read_part *p = malloc(sizeof *p);
	struct err e = {0};

	if (!p)
		return ENOMEM;
	*p = (struct read_part){.reading = r, .bunch = bunch_ref(x->bunch), .at = from - r->offset};
	atomic_fetch_add(&r->left, 1);
	int rc = content_start_load(r->inode->mount->content, &x->bunch->piece,
				    x->from + (from - x->offset), (uint32_t)(to - from), loaded, p,
				    &e);
	if (rc == 0)
		return 0;
	atomic_fetch_sub(&r->left, 1);
	bunch_unref(p->bunch);
	free(p);
	return volume_errno(&e);
}

/* With the inode's lock: copies what is in memory, and begins to load the rest. */
static int collect(struct mount_read *r)
{
	const struct extents *x = &r->inode->extents;
	uint64_t end = r->offset + r->size;
	int error = 0;

	for (size_t at = extents_find(x, r->offset); at < x->n && !error; at++) {
		const struct extent *one = &x->all[at];
		uint64_t from = one->offset > r->offset ? one->offset : r->offset;
		uint64_t to = one->offset + one->length < end ? one->offset + one->length : end;
		if (from >= end)
			break;
		if (one->bunch->bytes)
			memcpy(r->to + (from - r->offset),
			       one->bunch->bytes->data + one->from + (from - one->offset),
			       to - from);
		else
			error = load_part(r, one, from, to);
	}
	return error;
}

static void go(struct mount_read *r)
{
	struct inode *i = r->inode;

	pthread_mutex_lock(&i->lock);
	/* Appends that came after this read have no final place yet. */
	uint64_t size = i->appending ? i->cluster.size : i->attr.size;
	if (r->checks_end && r->offset + r->size > size && inode_fresh_s(i) <= 0) {
		ask_map(r);
		return;
	}
	if (r->offset >= size) {
		pthread_mutex_unlock(&i->lock);
		answer(r, 0, (struct slice){0});
		return;
	}
	uint64_t end = r->size < size - r->offset ? r->offset + r->size : size;
	size_t at = extents_find(&i->extents, r->offset);
	const struct extent *x = at < i->extents.n ? &i->extents.all[at] : NULL;
	bool whole = x && x->offset <= r->offset && x->offset + x->length >= end;
	if (!whole && (r->offset < i->known_from || end > i->known_to)) {
		ask_map(r);
		return;
	}
	r->size = end - r->offset;
	atomic_store(&r->error, 0);
	atomic_store(&r->left, 1);
	int error = 0;
	bool direct = whole && !x->bunch->bytes;
	if (!direct) {
		r->to = calloc(1, r->size);
		error = r->to ? collect(r) : ENOMEM;
	} else {
		atomic_store(&r->left, 0);
		error = load_part(r, x, r->offset, end);
	}
	pthread_mutex_unlock(&i->lock);
	if (direct) {
		if (error)
			answer_error(r, error);
		return;
	}
	if (error)
		atomic_store(&r->error, error);
	part_done(r);
}

static void go_on(struct inode_waiter *w)
{
	if (w->error)
		answer_error((struct mount_read *)w, w->error);
	else
		go((struct mount_read *)w);
}

static void start(struct mount_read *r, struct inode *i, bool direct)
{
	struct inode_waiter *ready = NULL;

	r->waiting.done = go_on;
	r->inode = inode_ref(i);
	pthread_mutex_lock(&i->lock);
	i->reads_begun++;
	r->checks_end = direct || !i->asked_us;
	/* The kernel may now cache any page: even a direct descriptor can be mapped with mmap. */
	i->uncached_from = UINT64_MAX;
	if (i->appending && r->offset + r->size > i->cluster.size)
		save_wait(i, &r->waiting, &ready);
	else
		inode_ready(&r->waiting, 0, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

void load_start(fuse_req_t req, struct inode *i, uint64_t offset, size_t size, bool direct)
{
	struct mount_read *r = malloc(sizeof *r);

	if (!r) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	*r = (struct mount_read){.req = req, .offset = offset, .size = size};
	start(r, i, direct);
}

int load_byte(struct inode *i, uint64_t offset)
{
	struct byte byte = {.latch = LATCH(1)};
	struct mount_read *r = malloc(sizeof *r);

	if (!r)
		return -1;
	*r = (struct mount_read){.byte = &byte, .offset = offset, .size = 1};
	start(r, i, false);
	latch_wait(&byte.latch);
	return byte.value;
}
