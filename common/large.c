#include "common/large.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#ifdef __SANITIZE_ADDRESS__
/* No reuse, so that the sanitizer detects use after free and out-of-bounds access. */

void *large_new(size_t n)
{
	return malloc(n);
}

void large_free(void *p, size_t n)
{
	(void)n;
	free(p);
}

void large_trim(void)
{
}

#else

#define MIB ((size_t)1 << 20)

struct kept {
	void *p;
	size_t cap;
};

static struct {
	pthread_mutex_t lock;
	struct kept kept[LARGE_KEPT_MAX]; /* the last one was used last */
	unsigned n;
	unsigned unused; /* leading entries of `kept` that were not reused since large_trim */
	size_t bytes;
} spare = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Rounds sizes up so that blocks can be reused for similar sizes. Untouched pages cost nothing. */
static size_t cap_of(size_t n)
{
	size_t step = n < MIB ? LARGE_BYTES_LEAST : MIB;

	return (n + step - 1) / step * step;
}

/* The lock must be held. */
static void take_out(unsigned i)
{
	spare.bytes -= spare.kept[i].cap;
	spare.n--;
	memmove(&spare.kept[i], &spare.kept[i + 1], (spare.n - i) * sizeof *spare.kept);
	if (spare.unused > i)
		spare.unused--;
}

void *large_new(size_t n)
{
	size_t cap = cap_of(n);
	void *p = NULL;

	pthread_mutex_lock(&spare.lock);
	for (unsigned i = spare.n; i > 0 && !p; i--) {
		if (spare.kept[i - 1].cap == cap) {
			p = spare.kept[i - 1].p;
			take_out(i - 1);
		}
	}
	pthread_mutex_unlock(&spare.lock);
	if (p)
		return p;
	p = mmap(NULL, cap, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	return p == MAP_FAILED ? NULL : p;
}

void large_free(void *p, size_t n)
{
	struct kept k = {p, cap_of(n)};

	pthread_mutex_lock(&spare.lock);
	bool keep = spare.n < LARGE_KEPT_MAX && spare.bytes + k.cap <= LARGE_KEPT_BYTES_MAX;
	if (keep) {
		spare.kept[spare.n++] = k;
		spare.bytes += k.cap;
	}
	pthread_mutex_unlock(&spare.lock);
	if (!keep)
		munmap(k.p, k.cap);
}

void large_trim(void)
{
	struct kept old[LARGE_KEPT_MAX];

	pthread_mutex_lock(&spare.lock);
	unsigned n = spare.unused;
	memcpy(old, spare.kept, n * sizeof *old);
	for (unsigned i = 0; i < n; i++)
		take_out(0);
	spare.unused = spare.n;
	pthread_mutex_unlock(&spare.lock);
	for (unsigned i = 0; i < n; i++)
		munmap(old[i].p, old[i].cap);
}

#endif
