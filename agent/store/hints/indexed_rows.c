#include "agent/store/hints/indexed_rows.h"

#include <stdlib.h>
#include <string.h>

void indexed_rows_done(struct indexed_rows *r)
{
	free(r->of);
	*r = (struct indexed_rows){0};
}

/* Sets *ret_at to where the row is or belongs. */
static bool find(const struct indexed_rows *r, int64_t rowid, size_t *ret_at)
{
	size_t from = 0, to = r->n;

	while (from < to) {
		size_t middle = from + (to - from) / 2;
		if (r->of[middle].rowid < rowid)
			from = middle + 1;
		else
			to = middle;
	}
	*ret_at = from;
	return from < r->n && r->of[from].rowid == rowid;
}

static bool insert(struct indexed_rows *r, size_t at, struct indexed_row row)
{
	if (r->n == r->cap) {
		size_t cap = r->cap + r->cap / 4 + 256;
		struct indexed_row *of = reallocarray(r->of, cap, sizeof *of);
		r->failed |= !of;
		if (!of)
			return false;
		r->of = of;
		r->cap = cap;
	}
	memmove(r->of + at + 1, r->of + at, (r->n++ - at) * sizeof row);
	r->of[at] = row;
	r->existing++;
	return true;
}

bool indexed_rows_put(struct indexed_rows *r, int64_t rowid, uint64_t hash)
{
	struct indexed_row row = {.rowid = rowid, .hash = hash >> 2, .exists = true};
	size_t at;

	if (!find(r, rowid, &at))
		return insert(r, at, row);

	bool differs = r->of[at].hash != row.hash;
	row.edited = r->of[at].edited || differs;
	r->existing += !r->of[at].exists;
	r->of[at] = row;
	return differs;
}

void indexed_rows_remove(struct indexed_rows *r, int64_t rowid)
{
	size_t at;

	if (!find(r, rowid, &at))
		return;
	r->existing -= r->of[at].exists;
	r->of[at].exists = false;
}

struct indexed_row indexed_rows_get(const struct indexed_rows *r, int64_t rowid)
{
	size_t at;

	return find(r, rowid, &at) ? r->of[at] : (struct indexed_row){0};
}
