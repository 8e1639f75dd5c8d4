/* Memory for many small things that are freed together, such as all parts of a schema or the values
 * of a row.
 *
 * What is taken is zeroed, aligned for any type, and never moves. A zeroed struct pool is an empty
 * one. Threads: one at a time. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_POOL_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_POOL_H

#include <stddef.h>

struct pool_block;

struct pool {
	struct pool_block *blocks;
	size_t left; /* in the newest block */
};

/* NULL: there is no memory. */
void *pool_take(struct pool *p, size_t size);
/* Copies n bytes and puts a NUL behind them. */
char *pool_copy(struct pool *p, const void *text, size_t n);
/* Frees all allocations, but keeps some memory for reuse. */
void pool_clear(struct pool *p);
void pool_done(struct pool *p);

#endif
