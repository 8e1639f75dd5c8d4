#include "console/testing/load/drivers/parsed_row.h"

#include <stdlib.h>

int parsed_row_init(struct parsed_row *r, const struct data_table *t, struct err *e)
{
	*r = (struct parsed_row){.table = t, .cells = calloc(t->columns_n, sizeof(*r->cells))};
	buf_init(&r->buf, PARSED_VALUE_MAX);
	return r->cells ? 0 : err_set(e, ERR_NOMEM, "out of memory for a row of %s", t->name);
}

void parsed_row_done(struct parsed_row *r)
{
	buf_done(&r->buf);
	pool_done(&r->pool);
	free(r->cells);
	*r = (struct parsed_row){0};
}

void parsed_row_clear(struct parsed_row *r)
{
	for (uint32_t i = 0; i < r->table->columns_n; i++)
		r->cells[i] = (struct cell){.kind = CELL_NULL};
	pool_clear(&r->pool);
}

void parsed_row_text(struct parsed_row *r, uint32_t column, struct slice text)
{
	const struct data_type *type = &r->table->columns[column].type;
	struct cell *c = &r->cells[column];

	if (!text.p)
		text.p = (const uint8_t *)"";
	if (cell_parse(type, text, &r->pool, c, NULL) == 0)
		return;
	const char *copy = pool_copy(&r->pool, text.p, text.n);
	*c = (struct cell){.kind = CELL_TEXT, .s = slice_of(copy, copy ? text.n : 0)};
}

static int append(const char *text, size_t n, void *ctx)
{
	struct buf *b = ctx;

	buf_append(b, text, n);
	return buf_ok(b) ? 0 : -1;
}

void parsed_row_json(struct parsed_row *r, uint32_t column, const json_t *value)
{
	const struct data_type *type = &r->table->columns[column].type;
	bool document = cell_kind_of(type->kind) == CELL_JSON;

	if (!value || json_is_null(value)) {
		r->cells[column] = (struct cell){.kind = CELL_NULL};
	} else if (json_is_string(value) && !document) {
		parsed_row_text(r, column,
				slice_of(json_string_value(value), json_string_length(value)));
	} else if (json_is_real(value) && type->kind == DATA_DECIMAL) {
		/* Round to the column's scale: a double holds 12.3 only approximately. */
		buf_clear(&r->buf);
		buf_printf(&r->buf, "%.*f", (int)type->scale, json_real_value(value));
		parsed_row_text(r, column, buf_slice(&r->buf));
	} else {
		buf_clear(&r->buf);
		json_dump_callback(value, append, &r->buf,
				   JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(17));
		parsed_row_text(r, column, buf_slice(&r->buf));
	}
}

void parsed_row_object(struct parsed_row *r, const json_t *object)
{
	for (uint32_t i = 0; i < r->table->columns_n; i++)
		parsed_row_json(r, i, json_object_get(object, r->table->columns[i].name));
}
