#include "agent/mysql/wire/rows.h"

#include <stdlib.h>
#include <string.h>

int rows_init(struct wire_rows *ret_rows, const struct sql_result *r, const struct plan *d,
	      bool binary, struct err *e)
{
	struct wire_rows rows = {.columns_n = r->columns_n,
				 .left = r->rows_n,
				 .values = r->values,
				 .binary = binary};
	struct rd names = r->names;
	bool sure = true;
	int rc = 0;

	rows.columns = calloc(rows.columns_n + 1, sizeof *rows.columns);
	if (!rows.columns)
		return err_set(e, ERR_NOMEM, "no memory for a result");
	for (uint32_t i = 0; i < rows.columns_n; i++) {
		rows.columns[i].name = rd_bytes(&names);
		rd_bytes(&names);
	}
	if (d && d->columns && d->columns_n == r->columns_n) {
		rows.planned = d->columns;
		rows_take_planned(&rows);
	}
	for (uint32_t i = 0; i < rows.columns_n; i++)
		sure &= rows.columns[i].sure;
	if (!rd_ok(&names))
		rc = err_set(e, ERR_PROTOCOL, "malformed result");
	else if (!sure)
		rc = rows_guess(&rows, r, e);
	if (rc)
		free(rows.columns);
	else
		*ret_rows = rows;
	return rc;
}

int rows_continue(struct wire_rows *rows, const struct sql_result *r, struct err *e)
{
	struct rd names = r->names, values = r->values;

	if (r->columns_n != rows->columns_n)
		return err_set(e, ERR_PROTOCOL, "malformed result");
	for (uint32_t i = 0; !rows->planned && i < rows->columns_n; i++) {
		rows->columns[i].name = rd_bytes(&names);
		rd_bytes(&names);
	}
	for (uint64_t row = 0; row < r->rows_n; row++) {
		for (uint32_t i = 0; i < rows->columns_n; i++) {
			struct value v = value_get(&values);
			if (v.type != VALUE_NULL &&
			    !(rows->columns[i].sure ? rows_fits_planned : rows_fits_guess)(rows, i,
											   &v))
				return err_set(e, ERR_SQL,
					       "column %u has values of different types, and one "
					       "does not fit the type of the first rows; select "
					       "the column with CAST(... AS CHAR)",
					       i + 1);
		}
	}
	rows->left = r->rows_n;
	rows->values = r->values;
	return rd_ok(&values) ? 0 : err_set(e, ERR_PROTOCOL, "malformed result");
}

void rows_done(struct wire_rows *r)
{
	free(r->columns);
	*r = (struct wire_rows){.columns_n = 0};
}

void rows_put_columns(const struct wire_rows *r, struct packet_out *o, bool with_default)
{
	for (uint32_t i = 0; i < r->columns_n; i++) {
		struct packet_column p;
		rows_describe(r, i, &p);
		charset_write_column(&r->charsets, p, o, with_default);
	}
}

void rows_put_head(struct wire_rows *r, struct packet_out *o, uint16_t status)
{
	packet_begin(o);
	packet_put_lenenc(o->b, r->columns_n);
	packet_end(o);
	rows_put_columns(r, o, false);
	if (status & STATUS_CURSOR_EXISTS) /* the response ends here */
		packet_eof(o, status, 0);
	else
		packet_columns_end(o, status);
}

static void put_binary_row(struct wire_rows *r, struct packet_out *o)
{
	size_t nulls = (r->columns_n + 7 + 2) / 8, at;

	wire_u8(o->b, 0);
	at = o->b->len;
	uint8_t *bits = buf_reserve(o->b, nulls);
	if (!bits)
		return;
	memset(bits, 0, nulls);
	o->b->len += nulls;
	for (uint32_t i = 0; i < r->columns_n; i++) {
		struct value v = value_get(&r->values);
		if (v.type == VALUE_NULL)
			o->b->data[at + (i + 2) / 8] |= (uint8_t)(1u << (i + 2) % 8);
		else
			rows_put_binary(o->b, &r->columns[i], &v);
		if (!buf_ok(o->b))
			return;
	}
}

bool rows_put(struct wire_rows *r, struct packet_out *o, size_t enough)
{
	while (r->left > 0 && o->b->len < enough && buf_ok(o->b)) {
		packet_begin(o);
		if (r->binary) {
			put_binary_row(r, o);
		} else {
			for (uint32_t i = 0; i < r->columns_n; i++) {
				struct value v = value_get(&r->values);
				rows_put_text(o->b, &r->columns[i], &v);
			}
		}
		packet_end(o);
		r->left--;
	}
	return r->left == 0;
}
