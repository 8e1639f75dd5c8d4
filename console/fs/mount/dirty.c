#include "console/fs/mount/dirty.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void dirty_init(struct dirty *d)
{
	*d = (struct dirty){0};
	buf_init(&d->data, FS_REQUEST_BYTES_MAX);
}

void dirty_done(struct dirty *d, bool named)
{
	for (size_t k = 0; k < d->bunches_n; k++) {
		d->bunches[k]->named |= named;
		bunch_unref(d->bunches[k]);
	}
	free(d->bunches);
	buf_done(&d->data);
}

/* How many bytes are unsaved, if they can go into the metadata; otherwise 0. */
static uint32_t count_small(const struct inode *i)
{
	uint64_t bytes = 0;

	if (i->attr.size > FS_INLINE_MAX)
		return 0;
	for (size_t k = 0; k < i->extents.n; k++) {
		const struct extent *x = &i->extents.all[k];
		if (x->state != EXTENT_DIRTY)
			continue;
		if (x->bunch->state != BUNCH_FILLING && x->bunch->state != BUNCH_INLINE)
			return 0;
		bytes += x->length;
	}
	/* Older nodes can only replace all of a small file. */
	bool all = bytes == i->attr.size && i->cluster.size == 0;
	return i->mount->upgraded || all ? (uint32_t)bytes : 0;
}

bool dirty_take_bytes(struct dirty *d, struct inode *i)
{
	uint32_t bytes = count_small(i), at = 0;
	bool upgraded = i->mount->upgraded, ranges = upgraded && !i->appending;
	/* Copy the bytes to a new bunch, so that they do not keep `filling` in memory. */
	struct bunch *b = bytes ? bunch_here(i->mount, NULL, bytes) : NULL;

	if (!b)
		return false;
	for (size_t k = 0; k < i->extents.n; k++) {
		struct extent *x = &i->extents.all[k];
		if (x->state != EXTENT_DIRTY)
			continue;
		memcpy(b->bytes->data + at, x->bunch->bytes->data + x->from, x->length);
		if (ranges)
			fs_range_put(&d->data, x->offset, slice_of(b->bytes->data + at, x->length));
		bunch_unref(x->bunch);
		x->bunch = bunch_ref(b);
		x->from = at;
		x->state = EXTENT_SAVING;
		at += (uint32_t)x->length;
		d->end = x->offset + x->length;
	}
	if (!ranges)
		buf_append(&d->data, b->bytes->data, bytes);
	d->op.verb = ranges ? FS_PATCH : upgraded ? FS_APPEND : FS_WRITE;
	d->op.flags = FS_INLINE;
	d->op.data = buf_slice(&d->data);
	bunch_unref(b);
	bunch_unref(i->filling);
	i->filling = NULL;
	return true;
}

static void take_piece(struct dirty *d, struct extent *x, uint64_t origin)
{
	struct fs_piece p = x->bunch->piece;

	p.offset = x->offset - origin;
	p.length = x->length;
	p.chunk_offset = x->from;
	fs_piece_put(&d->data, &p);
	d->bunches[d->bunches_n++] = bunch_ref(x->bunch);
	d->end = x->offset + x->length;
	x->state = EXTENT_SAVING;
}

int dirty_take_pieces(struct dirty *d, struct inode *i)
{
	bool appends = i->appending && i->mount->upgraded;
	size_t n = 0;

	for (size_t k = 0; k < i->extents.n; k++) {
		const struct extent *x = &i->extents.all[k];
		if (x->state != EXTENT_DIRTY)
			continue;
		if (x->bunch->state != BUNCH_STORED && x->bunch->born <= i->wanted)
			return EAGAIN;
		n++;
	}
	if (n && !(d->bunches = calloc(n, sizeof(struct bunch *))))
		return ENOMEM;
	for (size_t k = 0; k < i->extents.n; k++) {
		struct extent *x = &i->extents.all[k];
		if (x->state == EXTENT_DIRTY && x->bunch->state == BUNCH_STORED)
			take_piece(d, x, appends ? i->cluster.size : 0);
		else if (x->state == EXTENT_DIRTY && i->appending)
			break; /* later appends must not be saved before this one */
	}
	if (d->bunches_n)
		d->op.verb = appends ? FS_APPEND : FS_WRITE;
	d->op.data = buf_slice(&d->data);
	return 0;
}
