/* A list of rowids. Zeroed at first. Without memory, or beyond ROW_LIST_MAX, it is `failed`. */
#ifndef DROVER_AGENT_STORE_HINTS_ROW_LIST_H
#define DROVER_AGENT_STORE_HINTS_ROW_LIST_H

#include "common/buf.h"

#include <stddef.h>
#include <stdint.h>

#define ROW_LIST_MAX (1u << 20)

struct row_list {
	int64_t *of;
	size_t n, cap;
	bool failed;
};

void row_list_done(struct row_list *r);
void row_list_add(struct row_list *r, int64_t rowid);
/* Sorts the list and removes duplicates. */
void row_list_sort(struct row_list *r);
bool row_list_has(const struct row_list *sorted, int64_t rowid);
/* Keeps those that `other` has, too. Both are sorted. */
void row_list_intersect(struct row_list *r, const struct row_list *other);
/* Appends it as a JSON array. */
void row_list_put_json(const struct row_list *r, struct buf *json);

#endif
