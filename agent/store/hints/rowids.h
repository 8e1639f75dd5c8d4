/* A list of rowids. Zeroed at first. Without memory, or beyond ROWIDS_MAX, it is `failed`. */
#ifndef DROVER_AGENT_STORE_HINTS_ROWIDS_H
#define DROVER_AGENT_STORE_HINTS_ROWIDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ROWIDS_MAX (1u << 20)

struct rowids {
	int64_t *of;
	size_t n, cap;
	bool failed;
};

void rowids_done(struct rowids *r);
void rowids_add(struct rowids *r, int64_t rowid);
/* Sorts them, and keeps each one once. */
void rowids_sort(struct rowids *r);
/* Keeps those that `other` has, too. Both are sorted. */
void rowids_intersect(struct rowids *r, const struct rowids *other);

#endif
