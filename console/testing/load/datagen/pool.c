#include "console/testing/load/datagen/pool.h"

#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES 16384

struct pool_block {
	struct pool_block *next;
	size_t size;
	alignas(max_align_t) char bytes[];
};

void *pool_take(struct pool *p, size_t size)
{
	size_t room = (size + alignof(max_align_t) - 1) & ~(alignof(max_align_t) - 1);

	if (room < size)
		return NULL;
	if (room > p->left) {
		size_t n = room > BLOCK_BYTES ? room : BLOCK_BYTES;
		struct pool_block *b = calloc(1, sizeof *b + n);
		if (!b)
			return NULL;
		b->next = p->blocks;
		b->size = n;
		p->blocks = b;
		p->left = n;
	}
	p->left -= room;
	return p->blocks->bytes + p->left;
}

char *pool_copy(struct pool *p, const void *text, size_t n)
{
	char *copy = pool_take(p, n + 1);

	if (copy && n)
		memcpy(copy, text, n);
	return copy;
}

void pool_clear(struct pool *p)
{
	struct pool_block *newest = p->blocks;

	if (!newest)
		return;
	struct pool older = {.blocks = newest->next};
	pool_done(&older);
	newest->next = NULL;
	memset(newest->bytes + p->left, 0, newest->size - p->left);
	p->left = newest->size;
}

void pool_done(struct pool *p)
{
	while (p->blocks) {
		struct pool_block *b = p->blocks;
		p->blocks = b->next;
		free(b);
	}
	p->left = 0;
}
