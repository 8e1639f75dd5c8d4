#include "agent/store/hints/row_list.h"

#include <stdlib.h>

void row_list_done(struct row_list *r)
{
	free(r->of);
	*r = (struct row_list){0};
}

void row_list_add(struct row_list *r, int64_t rowid)
{
	if (r->n == r->cap && !r->failed) {
		size_t cap = r->cap ? 2 * r->cap : 256;
		int64_t *of = cap > ROW_LIST_MAX ? NULL : reallocarray(r->of, cap, sizeof *of);
		r->failed = !of;
		r->of = of ? of : r->of;
		r->cap = of ? cap : r->cap;
	}
	if (!r->failed)
		r->of[r->n++] = rowid;
}

static int by_value(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

void row_list_sort(struct row_list *r)
{
	size_t n = 1;

	while (n < r->n && r->of[n - 1] < r->of[n])
		n++;
	if (n >= r->n)
		return;
	qsort(r->of, r->n, sizeof *r->of, by_value);
	n = 1;
	for (size_t i = 1; i < r->n; i++)
		if (r->of[i] != r->of[n - 1])
			r->of[n++] = r->of[i];
	r->n = n;
}

bool row_list_has(const struct row_list *sorted, int64_t rowid)
{
	return sorted->n && bsearch(&rowid, sorted->of, sorted->n, sizeof rowid, by_value);
}

void row_list_intersect(struct row_list *r, const struct row_list *other)
{
	size_t n = 0;

	for (size_t i = 0, k = 0; i < r->n && k < other->n; i++) {
		while (k < other->n && other->of[k] < r->of[i])
			k++;
		if (k < other->n && other->of[k] == r->of[i])
			r->of[n++] = r->of[i];
	}
	r->n = n;
}

void row_list_put_json(const struct row_list *r, struct buf *json)
{
	buf_put_text(json, "[");
	for (size_t i = 0; i < r->n; i++) {
		buf_append(json, ",", i > 0);
		buf_append(json, "-", r->of[i] < 0);
		buf_put_number(json, r->of[i] < 0 ? -(uint64_t)r->of[i] : (uint64_t)r->of[i]);
	}
	buf_put_text(json, "]");
}
