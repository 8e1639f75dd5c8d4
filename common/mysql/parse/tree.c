#include "common/mysql/parse/tree.h"

#include "common/allowance.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define SHORT_LIST 32
#define CHUNK_BYTES_MIN (4u << 10)
#define CHUNK_BYTES_MAX (2u << 20) /* one huge page */

struct ast_chunk {
	struct ast_chunk *next;
	size_t size_bytes;
	alignas(max_align_t) uint8_t data[];
};

/* The largest chunks use huge pages: faulting in the same memory as small pages takes the kernel
 * longer than the parser needs to fill it. */
static struct ast_chunk *new_chunk(size_t size_bytes)
{
	if (size_bytes != CHUNK_BYTES_MAX)
		return malloc(size_bytes);
	void *p = aligned_alloc(size_bytes, size_bytes);
	if (p)
		madvise(p, size_bytes, MADV_HUGEPAGE);
	return p;
}

/* Chunks double, so that a short statement takes little and a long one few calls of malloc. */
static bool grow(struct ast_memory *m, size_t least)
{
	size_t size = m->chunks ? m->chunks->size_bytes * 2 : CHUNK_BYTES_MIN;

	if (size > CHUNK_BYTES_MAX)
		size = CHUNK_BYTES_MAX;
	if (size < sizeof(struct ast_chunk) + least)
		size = sizeof(struct ast_chunk) + least;
	struct ast_chunk *c = new_chunk(size);
	if (!c)
		return false;
	c->next = m->chunks;
	c->size_bytes = size;
	allowance_hold((int64_t)size);
	m->chunks = c;
	m->p = c->data;
	m->end = (uint8_t *)c + size;
	return true;
}

void *ast_allocate(struct ast_memory *m, size_t size_bytes)
{
	size_bytes = (size_bytes + alignof(struct ast) - 1) & ~(alignof(struct ast) - 1);
	if ((size_t)(m->end - m->p) < size_bytes && !grow(m, size_bytes))
		return NULL;
	void *p = m->p;
	m->p += size_bytes;
	return p;
}

static void free_newest(struct ast_memory *m)
{
	struct ast_chunk *c = m->chunks;

	m->chunks = c->next;
	allowance_hold(-(int64_t)c->size_bytes);
	free(c);
}

size_t ast_bytes(const struct ast_memory *m)
{
	size_t n = 0;

	for (const struct ast_chunk *c = m->chunks; c; c = c->next)
		n += c->size_bytes;
	return n;
}

void ast_release(struct ast_memory *m)
{
	while (m->chunks)
		free_newest(m);
	*m = (struct ast_memory){0};
}

void ast_clear(struct ast_memory *m)
{
	while (m->chunks && (m->chunks->next || m->chunks->size_bytes > CHUNK_BYTES_MIN))
		free_newest(m);
	struct ast_chunk *first = m->chunks;
	*m = (struct ast_memory){.chunks = first};
	if (first) {
		m->p = first->data;
		m->end = (uint8_t *)first + first->size_bytes;
	}
}

bool ast_has(const struct ast *tree, enum ast_kind kind)
{
	bool has = tree && tree->kind == kind;

	for (const struct ast *x = tree ? tree->first : NULL; x && !has; x = x->next)
		has = ast_has(x, kind);
	return has;
}

bool ast_has_named(const struct ast *tree, enum ast_kind kind, struct slice name)
{
	bool has = tree && tree->kind == kind && slice_eq_nocase(tree->text, name);

	for (const struct ast *x = tree ? tree->first : NULL; x && !has; x = x->next)
		has = ast_has_named(x, kind, name);
	return has;
}

struct ast *ast_find(const struct ast *parent, enum ast_kind kind)
{
	struct ast *n = parent->first;
	size_t passed = 0;

	for (; n && n->kind != kind; n = n->next)
		passed++;
	if (passed > SHORT_LIST)
		allowance_spend(4 * passed);
	return n;
}

bool ast_is_query(const struct ast *x)
{
	return x->kind == AST_SELECT || x->kind == AST_VALUES || x->kind == AST_TABLE_QUERY ||
	       x->kind == AST_COMPOUND;
}

const struct ast *ast_find_query(const struct ast *parent)
{
	const struct ast *x = parent->first;

	while (x && !ast_is_query(x))
		x = x->next;
	return x;
}

struct slice ast_keep(struct ast_memory *memory, struct slice text)
{
	uint8_t *p = ast_allocate(memory, text.n + 1);

	if (p && text.n)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

struct ast *ast_option(const struct ast *parent, enum word word)
{
	struct ast *found = NULL;

	for (struct ast *x = parent->first; x; x = x->next)
		if (x->kind == AST_OPTION && x->word == word)
			found = x;
	return found;
}

uint32_t ast_count(const struct ast *parent)
{
	uint32_t n = 0;

	for (const struct ast *x = parent->first; x; x = x->next)
		n++;
	return n;
}
