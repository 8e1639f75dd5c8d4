/* Schema files. Any input must give either an error that names the file, or tables whose rows can
 * be made, whose values can be read back from their text, and whose keys lead back to their rows.
 */
#include "console/testing/load/datagen/rows.h"
#include "tests/fuzz/target.h"

#include <assert.h>
#include <string.h>

static void check_value(const struct data_type *type, const struct cell *made, struct buf *text)
{
	struct pool space = {0};
	struct cell read;

	buf_clear(text);
	cell_json(text, type, made);
	buf_clear(text);
	cell_text(text, type, made);
	assert(buf_ok(text));
	/* A braced or bracketed text within a set is taken for a list. */
	if (made->kind != CELL_NULL && type->kind != DATA_SET) {
		int rc = cell_parse(type, slice_str(buf_str(text)), &space, &read, NULL);
		assert(rc == 0 && cell_equal(type, made, &read));
	}
	pool_done(&space);
}

static void check_rows(struct rows *r)
{
	const struct data_table *t = rows_table(r);
	struct buf text;

	buf_init(&text, 256u << 20);
	for (uint64_t row = 0; row < rows_count(r); row += 1 + rows_count(r) / 3) {
		const struct cell *cells = rows_make(r, row, (uint32_t)row & 1);
		for (uint32_t i = 0; i < t->columns_n; i++)
			check_value(&t->columns[i].type, &cells[i], &text);

		struct pool space = {0};
		struct cell key[SCHEMA_KEY_MAX];
		uint64_t found;
		for (uint32_t i = 0; i < t->primary.n; i++) {
			const struct data_type *type = &t->columns[t->primary.at[i]].type;
			buf_clear(&text);
			cell_text(&text, type, &rows_key(r, row)[i]);
			int rc = cell_parse(type, slice_str(buf_str(&text)), &space, &key[i], NULL);
			assert(rc == 0);
		}
		assert(rows_find(r, key, &found) && found == row);
		pool_done(&space);
	}
	buf_done(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct data_schema *s;
	struct err e = {0};
	int rc = schema_parse(&s, slice_of(data, size), "f", &e);

	if (rc) {
		assert((rc == ERR_INVALID || rc == ERR_LIMIT) && strncmp(e.text, "f", 1) == 0);
		return 0;
	}
	for (uint32_t i = 0; i < s->tables_n && i < 5; i++) {
		struct rows_options o = {s, 1, 1000};
		struct rows *r;
		rc = rows_new(&r, &o, i, &e);
		if (rc) {
			assert((rc == ERR_INVALID || rc == ERR_LIMIT) && e.text[0]);
			continue;
		}
		check_rows(r);
		rows_free(r);
	}
	schema_free(s);
	return 0;
}
