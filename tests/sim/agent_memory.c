#include "tests/sim/agent_memory.h"

#include <assert.h>
#include <jansson.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

void *__real_malloc(size_t n);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t n);
void __real_free(void *p);
void *__wrap_malloc(size_t n);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *p, size_t n);
void *__wrap_reallocarray(void *p, size_t n, size_t size);
void __wrap_free(void *p);
char *__wrap_strdup(const char *s);
ZSTD_CCtx *__real_ZSTD_createCCtx(void);
ZSTD_CCtx *__wrap_ZSTD_createCCtx(void);
size_t __wrap_ZSTD_freeCCtx(ZSTD_CCtx *c);

static struct memory *in_force;

static size_t place(const struct memory *m, const void *p)
{
	uint64_t h = (uint64_t)(uintptr_t)p * 0x9e3779b97f4a7c15u;

	return (size_t)(h >> 32) & (m->cap - 1);
}

static void put(struct memory *m, void *p)
{
	size_t at = place(m, p);

	while (m->slots[at])
		at = (at + 1) & (m->cap - 1);
	m->slots[at] = p;
	m->n++;
}

static void note(struct memory *m, void *p)
{
	if (!p)
		return;
	if (m->n * 2 >= m->cap) {
		struct memory more = {.cap = m->cap ? m->cap * 2 : 4096};
		more.slots = __real_calloc(more.cap, sizeof *more.slots);
		assert(more.slots);
		for (size_t i = 0; i < m->cap; i++)
			if (m->slots[i])
				put(&more, m->slots[i]);
		__real_free(m->slots);
		*m = more;
	}
	put(m, p);
}

/* Returns the block's slot, or a free one. */
static size_t find(const struct memory *m, const void *p)
{
	size_t at = place(m, p);

	while (m->slots[at] && m->slots[at] != p)
		at = (at + 1) & (m->cap - 1);
	return at;
}

/* A block that is not in the set was not allocated by a process. */
static void forget(struct memory *m, const void *p)
{
	if (!m->cap)
		return;
	size_t at = find(m, p);
	if (!m->slots[at])
		return;
	m->n--;
	/* Closes the gap, since the entries after it may belong before it. */
	for (size_t next = (at + 1) & (m->cap - 1); m->slots[next];
	     next = (next + 1) & (m->cap - 1)) {
		size_t home = place(m, m->slots[next]);
		bool stays = at <= next ? at < home && home <= next : at < home || home <= next;
		if (stays)
			continue;
		m->slots[at] = m->slots[next];
		at = next;
	}
	m->slots[at] = NULL;
}

void *__wrap_malloc(size_t n)
{
	void *p = __real_malloc(n);

	if (in_force)
		note(in_force, p);
	return p;
}

void *__wrap_calloc(size_t n, size_t size)
{
	void *p = __real_calloc(n, size);

	if (in_force)
		note(in_force, p);
	return p;
}

void *__wrap_reallocarray(void *p, size_t n, size_t size)
{
	return size && n > SIZE_MAX / size ? NULL : __wrap_realloc(p, n * size);
}

void *__wrap_realloc(void *p, size_t n)
{
	if (in_force && p)
		forget(in_force, p);
	void *more = __real_realloc(p, n);
	if (in_force)
		note(in_force, more ? more : p);
	return more;
}

void __wrap_free(void *p)
{
	if (in_force && p)
		forget(in_force, p);
	__real_free(p);
}

char *__wrap_strdup(const char *s)
{
	size_t n = strlen(s) + 1;
	char *copy = __wrap_malloc(n);

	return copy ? memcpy(copy, s, n) : NULL;
}

/* SQLite asks for the sizes of blocks. They are stored in front of each block, so that they are the
 * same on every machine. */
#define HEAD 16

static void *lite_malloc(int n)
{
	char *p = __wrap_malloc((size_t)n + HEAD);

	if (!p)
		return NULL;
	*(int *)p = n;
	return p + HEAD;
}

static void lite_free(void *p)
{
	__wrap_free((char *)p - HEAD);
}

static void *lite_realloc(void *p, int n)
{
	char *more = __wrap_realloc((char *)p - HEAD, (size_t)n + HEAD);

	if (!more)
		return NULL;
	*(int *)more = n;
	return more + HEAD;
}

static int lite_size(void *p)
{
	return p ? *(int *)((char *)p - HEAD) : 0;
}

static int lite_round(int n)
{
	return (n + 7) & ~7;
}

static int lite_init(void *ctx)
{
	(void)ctx;
	return SQLITE_OK;
}

static void lite_shutdown(void *ctx)
{
	(void)ctx;
}

void memory_init(void)
{
	static const sqlite3_mem_methods lite = {lite_malloc, lite_free, lite_realloc,	lite_size,
						 lite_round,  lite_init, lite_shutdown, NULL};
	static bool done;

	if (done)
		return;
	done = true;
	sqlite3_config(SQLITE_CONFIG_MALLOC, &lite);
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	json_set_alloc_funcs(__wrap_malloc, __wrap_free);
}

struct memory *memory_enter(struct memory *m)
{
	struct memory *before = in_force;

	in_force = m;
	return before;
}

/* All processes share the program's static locks, so one that dies must release those it holds. */
extern char etext[], end[];
static pthread_mutex_t *held[8];
static unsigned held_n;

int __real_pthread_mutex_lock(pthread_mutex_t *lock);
int __real_pthread_mutex_unlock(pthread_mutex_t *lock);
int __wrap_pthread_mutex_lock(pthread_mutex_t *lock);
int __wrap_pthread_mutex_unlock(pthread_mutex_t *lock);

int __wrap_pthread_mutex_lock(pthread_mutex_t *lock)
{
	if ((uintptr_t)lock >= (uintptr_t)etext && (uintptr_t)lock < (uintptr_t)end) {
		assert(held_n < sizeof held / sizeof *held);
		held[held_n++] = lock;
	}
	return __real_pthread_mutex_lock(lock);
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *lock)
{
	for (unsigned i = 0; i < held_n; i++)
		if (held[i] == lock)
			held[i] = held[--held_n];
	return __real_pthread_mutex_unlock(lock);
}

void memory_drop(struct memory *m)
{
	assert(in_force != m);
	while (held_n > 0)
		__real_pthread_mutex_unlock(held[--held_n]);
	/* All processes share SQLite's list of VFSs, and each overlay is in it. */
	for (sqlite3_vfs *v = sqlite3_vfs_find(NULL); v && m->cap; v = v->pNext)
		if (m->slots[find(m, v)])
			sqlite3_vfs_unregister(v);
	for (size_t i = 0; i < m->cap; i++)
		__real_free(m->slots[i]);
	__real_free(m->slots);
	*m = (struct memory){0};
}

/* zstd allocates with its own functions, so a process that dies would leak its context. Therefore
 * all processes share one, which zstd resets for each compression. */
static ZSTD_CCtx *zstd;

ZSTD_CCtx *__wrap_ZSTD_createCCtx(void)
{
	if (!zstd)
		zstd = __real_ZSTD_createCCtx();
	return zstd;
}

size_t __wrap_ZSTD_freeCCtx(ZSTD_CCtx *c)
{
	assert(c == zstd);
	return 0;
}
