#include "console/testing/load/datagen/rows.h"

#include "console/testing/load/datagen/maker.h"

#include <assert.h>
#include <stdlib.h>

#define ROW_BYTES_MAX (64u << 20)
#define TEXT_SLACK 128 /* that cell_text may reserve beyond what it writes */

struct rows {
	const struct data_table *table;
	uint64_t count;
	struct pool pool;
	struct maker *makers;	   /* by column */
	struct key_finder *finder; /* of the primary key */
	struct cell *cells, key[SCHEMA_KEY_MAX];
	char *values; /* what the cells point to */
	struct buf text;
};

static int check_counts(const struct rows_options *o, const struct data_table *t, struct err *e)
{
	uint64_t n = schema_rows(t, o->rows_n);

	if (n > 0 && n <= ROWS_MAX)
		return 0;
	return err_set(e, ERR_INVALID, "a table must have 1 to %llu rows, but %s would have %s",
		       (unsigned long long)ROWS_MAX, t->name, n ? "more" : "none");
}

static int make_room(struct rows *r, size_t bytes, struct err *e)
{
	if (bytes > ROW_BYTES_MAX)
		return err_set(e, ERR_LIMIT,
			       "a row of %s can reach %zu MiB, over the limit of %u; shorten its "
			       "lists or patterns",
			       r->table->name, bytes >> 20, ROW_BYTES_MAX >> 20);
	r->values = malloc(bytes);
	buf_init(&r->text, ROW_BYTES_MAX * 2);
	return r->values && buf_reserve(&r->text, bytes + TEXT_SLACK)
		       ? 0
		       : err_set(e, ERR_NOMEM, "out of memory");
}

int rows_new(struct rows **ret_rows, const struct rows_options *o, uint32_t table, struct err *e)
{
	const struct data_table *t = &o->schema->tables[table];
	struct rows *r = calloc(1, sizeof *r);
	size_t bytes = 0;
	int rc = 0;

	assert(table < o->schema->tables_n);
	if (!r)
		return err_set(e, ERR_NOMEM, "out of memory");
	r->table = t;
	r->count = schema_rows(t, o->rows_n);
	r->makers = pool_take(&r->pool, t->columns_n * sizeof *r->makers);
	r->cells = pool_take(&r->pool, t->columns_n * sizeof *r->cells);
	if (!r->makers || !r->cells)
		rc = err_set(e, ERR_NOMEM, "out of memory");
	for (uint32_t i = 0; i < o->schema->tables_n && !rc; i++)
		rc = check_counts(o, &o->schema->tables[i], e);
	for (uint32_t i = 0; i < t->columns_n && !rc; i++) {
		rc = maker_init(&r->makers[i], o, t, &t->columns[i], &r->pool, e);
		bytes += r->makers[i].bytes;
	}
	/* A link may have no column of its own, and still need enough rows in its parent. */
	for (const struct key_part *p = t->parts; p && !rc; p = p->next)
		rc = key_part_picker(&(struct picker *){NULL}, p, o, t, &r->pool, e);
	if (!rc)
		rc = maker_finder(&r->finder, o, t, &t->primary, &r->pool, e);
	if (!rc)
		rc = make_room(r, bytes, e);
	if (rc) {
		rows_free(r);
		return rc;
	}
	*ret_rows = r;
	return 0;
}

void rows_free(struct rows *r)
{
	if (!r)
		return;
	pool_done(&r->pool);
	buf_done(&r->text);
	free(r->values);
	free(r);
}

const struct data_table *rows_table(const struct rows *r)
{
	return r->table;
}

uint64_t rows_count(const struct rows *r)
{
	return r->count;
}

const struct cell *rows_make(struct rows *r, uint64_t row, uint32_t version)
{
	struct room room = {r->values, &r->text};

	assert(row < ROWS_MAX);
	for (uint32_t i = 0; i < r->table->columns_n; i++)
		maker_make(&r->makers[i], &room, row, version, &r->cells[i]);
	return r->cells;
}

const struct cell *rows_cell(struct rows *r, uint64_t row, uint32_t version, uint32_t column)
{
	struct room room = {r->values, &r->text};

	assert(row < ROWS_MAX);
	maker_make(&r->makers[column], &room, row, version, &r->cells[column]);
	return &r->cells[column];
}

const struct cell *rows_key(struct rows *r, uint64_t row)
{
	const struct data_columns *primary = &r->table->primary;
	struct room room = {r->values, &r->text};

	assert(row < ROWS_MAX);
	for (uint32_t i = 0; i < primary->n; i++)
		maker_make(&r->makers[primary->at[i]], &room, row, 0, &r->key[i]);
	return r->key;
}

bool rows_find(struct rows *r, const struct cell *key, uint64_t *ret_row)
{
	const struct data_table *t = r->table;
	struct room room = {r->values, &r->text};
	uint64_t row;

	if (!maker_find_key(r->finder, &room, key, &row))
		return false;
	/* Compare the key, unless it is one plain column: maker_find has checked that. */
	if (t->primary.n > 1 || t->columns[t->key].generator->part) {
		const struct cell *made = rows_key(r, row);
		for (uint32_t i = 0; i < t->primary.n; i++) {
			if (!cell_equal(&t->columns[t->primary.at[i]].type, &made[i], &key[i]))
				return false;
		}
	}
	*ret_row = row;
	return true;
}
