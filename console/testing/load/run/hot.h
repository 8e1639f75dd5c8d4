/* Where the hot rows are among a worker's rows, which are numbered from 0 across its tables. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_HOT_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_HOT_H

#include <stdint.h>

struct hot {
	uint64_t rows;
	uint32_t n;
	uint64_t distance; /* between the numbers of consecutive hot rows */
};

#define HOT_NONE UINT32_MAX

static inline struct hot hot_init(uint64_t rows, uint32_t n)
{
	struct hot h = {.rows = rows, .n = n < rows ? n : (uint32_t)rows};

	h.distance = h.n ? rows / h.n : 0;
	return h;
}

static inline uint64_t hot_row(const struct hot *h, uint32_t i)
{
	return i * h->distance;
}

/* Returns which hot row this is, or HOT_NONE. */
static inline uint32_t hot_index(const struct hot *h, uint64_t row)
{
	if (!h->n || row % h->distance || row / h->distance >= h->n)
		return HOT_NONE;
	return (uint32_t)(row / h->distance);
}

#endif
