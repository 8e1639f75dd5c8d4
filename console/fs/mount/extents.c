#include "console/fs/mount/extents.h"

#include "common/array.h"
#include "console/fs/content.h"
#include "console/fs/mount/mount.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct bunch *bunch_new(struct mount *m, uint32_t room_bytes)
{
	struct bunch *b = calloc(1, sizeof *b);

	if (!b)
		return NULL;
	b->bytes = budget_blob(&m->budget, room_bytes);
	if (!b->bytes) {
		free(b);
		return NULL;
	}
	b->room = room_bytes;
	b->mount = m;
	atomic_init(&b->refs, 1);
	return b;
}

struct bunch *bunch_here(struct mount *m, const void *p, uint32_t n)
{
	struct bunch *b = calloc(1, sizeof *b);

	if (!b)
		return NULL;
	b->bytes = blob_new(p, n);
	if (!b->bytes) {
		free(b);
		return NULL;
	}
	b->mount = m;
	b->state = BUNCH_INLINE;
	b->used = n;
	atomic_init(&b->refs, 1);
	return b;
}

struct bunch *bunch_ref(struct bunch *b)
{
	atomic_fetch_add(&b->refs, 1);
	return b;
}

void bunch_unref(struct bunch *b)
{
	if (!b || atomic_fetch_sub(&b->refs, 1) > 1)
		return;
	bunch_forget_bytes(b);
	if (b->state == BUNCH_STORED && !b->named)
		content_give_up(b->mount->content, &b->piece);
	free(b);
}

bool bunch_grow(struct bunch *b, uint32_t n)
{
	uint32_t room = b->room;

	if (n <= b->room - b->used)
		return true;
	if (n > CHUNK_BYTES_MAX - b->used)
		return false;
	while (room - b->used < n)
		room = room >= 256u << 10 ? CHUNK_BYTES_MAX : room * 4;
	struct blob *bytes = budget_blob(&b->mount->budget, room);
	if (!bytes)
		return false;
	memcpy(bytes->data, b->bytes->data, b->used);
	budget_give_back(&b->mount->budget, b->bytes, b->room);
	b->bytes = bytes;
	b->room = room;
	return true;
}

void bunch_forget_bytes(struct bunch *b)
{
	if (b->bytes)
		budget_give_back(&b->mount->budget, b->bytes, b->room);
	b->bytes = NULL;
}

void extents_done(struct extents *x)
{
	extents_drop(x, ~0u);
	free(x->all);
	*x = (struct extents){0};
}

size_t extents_find(const struct extents *x, uint64_t offset)
{
	size_t low = 0, high = x->n;

	while (low < high) {
		size_t at = (low + high) / 2;
		if (x->all[at].offset + x->all[at].length <= offset)
			low = at + 1;
		else
			high = at;
	}
	return low;
}

bool extents_reserve(struct extents *x, size_t more)
{
	return ARRAY_RESERVE(x->all, x->room, x->n + more);
}

static void insert(struct extents *x, size_t at, const struct extent *new)
{
	assert(x->n < x->room);
	memmove(&x->all[at + 1], &x->all[at], (x->n - at) * sizeof *x->all);
	x->all[at] = *new;
	bunch_ref(new->bunch);
	x->n++;
}

void extents_clear(struct extents *x, uint64_t from, uint64_t to)
{
	size_t at = extents_find(x, from), end;

	if (from >= to || at == x->n)
		return;
	struct extent *first = &x->all[at];
	if (first->offset < from) {
		uint64_t ends = first->offset + first->length;
		first->length = from - first->offset;
		if (ends > to) {
			struct extent tail = *first;
			tail.offset = to;
			tail.length = ends - to;
			tail.from += (uint32_t)(to - first->offset);
			insert(x, at + 1, &tail);
			return;
		}
		at++;
	}
	for (end = at; end < x->n && x->all[end].offset + x->all[end].length <= to; end++)
		bunch_unref(x->all[end].bunch);
	if (end < x->n && x->all[end].offset < to) {
		uint64_t cut = to - x->all[end].offset;
		x->all[end].offset += cut;
		x->all[end].length -= cut;
		x->all[end].from += (uint32_t)cut;
	}
	if (end > at) {
		memmove(&x->all[at], &x->all[end], (x->n - end) * sizeof *x->all);
		x->n -= end - at;
	}
}

static bool continues(const struct extent *a, const struct extent *b)
{
	return a->bunch == b->bunch && a->state == b->state && a->offset + a->length == b->offset &&
	       a->from + a->length == b->from;
}

void extents_put(struct extents *x, const struct extent *new)
{
	extents_clear(x, new->offset, new->offset + new->length);
	size_t at = extents_find(x, new->offset);
	if (at && continues(&x->all[at - 1], new))
		x->all[at - 1].length += new->length;
	else
		insert(x, at, new);
}

void extents_put_below(struct extents *x, const struct extent *new)
{
	uint64_t offset = new->offset, end = new->offset + new->length;

	for (size_t at = extents_find(x, offset); offset < end; at++) {
		uint64_t next = at < x->n && x->all[at].offset < end ? x->all[at].offset : end;
		if (next > offset) {
			struct extent part = *new;
			part.offset = offset;
			part.length = next - offset;
			part.from += (uint32_t)(offset - new->offset);
			insert(x, at++, &part);
		}
		if (next == end)
			break;
		offset = x->all[at].offset + x->all[at].length;
	}
}

void extents_drop(struct extents *x, unsigned states)
{
	size_t kept = 0;

	for (size_t i = 0; i < x->n; i++) {
		if (states & 1u << x->all[i].state)
			bunch_unref(x->all[i].bunch);
		else
			x->all[kept++] = x->all[i];
	}
	x->n = kept;
}
