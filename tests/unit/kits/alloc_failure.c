#include "tests/unit/kits/alloc_failure.h"

#include <errno.h>
#include <stddef.h>
#include <stdint.h>

#define NEVER UINT64_MAX

static thread_local uint64_t left = NEVER;
static thread_local unsigned paused;
static thread_local bool happened;

void *__real_malloc(size_t n);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t n);
void *__wrap_malloc(size_t n);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *p, size_t n);
void *__wrap_reallocarray(void *p, size_t n, size_t size);

void alloc_failure_at(unsigned after)
{
	left = after;
	happened = false;
}

bool alloc_failure_end(void)
{
	left = NEVER;
	return happened;
}

void alloc_failure_pause(void)
{
	paused++;
}

void alloc_failure_go_on(void)
{
	paused--;
}

static bool fails_now(void)
{
	if (left == NEVER || paused > 0 || left-- > 0)
		return false;
	left = NEVER;
	happened = true;
	errno = ENOMEM;
	return true;
}

void *__wrap_malloc(size_t n)
{
	return fails_now() ? NULL : __real_malloc(n);
}

void *__wrap_calloc(size_t n, size_t size)
{
	return fails_now() ? NULL : __real_calloc(n, size);
}

void *__wrap_reallocarray(void *p, size_t n, size_t size)
{
	return size && n > SIZE_MAX / size ? NULL : __wrap_realloc(p, n * size);
}

void *__wrap_realloc(void *p, size_t n)
{
	return fails_now() ? NULL : __real_realloc(p, n);
}
