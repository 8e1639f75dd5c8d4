#include "console/testing/load/drivers/json_row.h"

#include "common/json.h"

#include <stdlib.h>

int json_row_init(struct json_row *r, const struct data_table *t, struct err *e)
{
	*r = (struct json_row){.table = t, .ends = calloc(t->columns_n, sizeof(*r->ends))};
	buf_init(&r->names, SCHEMA_COLUMNS_MAX * (SCHEMA_NAME_MAX * 6 + 8));
	for (uint32_t i = 0; r->ends && i < t->columns_n; i++) {
		buf_append(&r->names, i ? "," : "{", 1);
		json_put_text(&r->names, slice_str(t->columns[i].name));
		buf_append(&r->names, ":", 1);
		r->ends[i] = (uint32_t)r->names.len;
	}
	if (r->ends && buf_ok(&r->names))
		return 0;
	json_row_done(r);
	return err_set(e, ERR_NOMEM, "out of memory for the columns of %s", t->name);
}

void json_row_done(struct json_row *r)
{
	buf_done(&r->names);
	free(r->ends);
	*r = (struct json_row){0};
}

static void put_json(struct buf *b, const struct data_table *t, uint32_t column,
		     const struct cell *c)
{
	cell_json(b, &t->columns[column].type, c);
}

void json_row_put(const struct json_row *r, struct buf *b, const struct cell *cells)
{
	json_row_put_as(r, b, cells, put_json);
}

void json_row_put_as(const struct json_row *r, struct buf *b, const struct cell *cells,
		     void (*put)(struct buf *b, const struct data_table *t, uint32_t column,
				 const struct cell *c))
{
	uint32_t at = 0;

	for (uint32_t i = 0; i < r->table->columns_n; i++) {
		buf_append(b, r->names.data + at, r->ends[i] - at);
		put(b, r->table, i, &cells[i]);
		at = r->ends[i];
	}
	buf_append(b, "}", 1);
}
