#include "console/text/fields.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/text/cell.h"
#include "console/text/display.h"

#include <stdlib.h>
#include <string.h>

#define CELL_BYTES_MAX (16u << 20)

void field_put_ms(struct buf *b, double ms)
{
	char text[32];

	output_uptime(ms / 1000, text, sizeof text);
	if (ms >= 100000)
		buf_put_text(b, text);
	else if (ms >= 999.5)
		buf_printf(b, "%.1f s", ms / 1000);
	else
		buf_printf(b, "%.*f ms", ms >= 10 || ms == (int)ms ? 0 : 2, ms);
}

void field_put_bytes(struct buf *b, double bytes)
{
	static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
	int unit = 0;

	for (; bytes >= 999.95 && unit < 4; unit++)
		bytes /= 1000;
	buf_printf(b, "%.*f %s", unit > 0, bytes, units[unit]);
}

/* Today's date is left out. */
static void put_time(struct buf *b, const char *time)
{
	char now[CLOCK_TEXT_BYTES];

	clock_format(clock_wall_us(), now);
	if (strncmp(time, now, 10) != 0)
		buf_printf(b, "%.10s ", time);
	buf_printf(b, "%.*s", (int)strcspn(time + 11, "Z"), time + 11);
}

void field_put(struct buf *b, const struct field *f, const json_t *row)
{
	const json_t *v = json_object_get(row, f->key), *exact = json_object_get(row, "exact");

	if (!v || (json_is_null(v) && f->kind != FIELD_VALUE))
		return;
	if (f->kind >= FIELD_COUNT && json_is_integer(exact) && json_integer_value(exact) == 0)
		buf_put_text(b, "~");
	if (f->kind == FIELD_MS)
		field_put_ms(b, json_number_value(v));
	else if (f->kind == FIELD_BYTES)
		field_put_bytes(b, json_number_value(v));
	else if (f->kind == FIELD_TIME && json_string_length(v) > 11)
		put_time(b, json_string_value(v));
	else if (f->kind == FIELD_TEXT && json_is_object(v))
		cell_put_row(b, v);
	else
		cell_put(b, v);
}

static void print_rows(FILE *f, const struct field *fields, size_t n, const json_t *rows,
		       enum output form, bool color)
{
	struct column *columns = calloc(n, sizeof *columns);
	struct buf cell;

	for (size_t k = 0; columns && k < n; k++)
		columns[k] =
			(struct column){fields[k].key, fields[k].title,
					fields[k].kind >= FIELD_COUNT ? ALIGN_RIGHT : ALIGN_LEFT};
	struct output_table *t = columns ? table_new(columns, n) : NULL;
	buf_init(&cell, CELL_BYTES_MAX);
	for (size_t i = 0; t && i < json_array_size(rows) * n; i++) {
		struct field field = fields[i % n];
		if (form == OUTPUT_TSV && field.kind != FIELD_VALUE)
			field.kind = FIELD_TEXT;
		buf_clear(&cell);
		field_put(&cell, &field, json_array_get(rows, i / n));
		table_cell(t, TINT_PLAIN, "%s", buf_str(&cell));
	}

	if (t)
		table_print(t, f, form, color, "\n");
	buf_done(&cell);
	table_free(t);
	free(columns);
}

void fields_print(FILE *f, const struct field *fields, const json_t *rows, enum output form,
		  bool color)
{
	json_t *first = json_array_get(rows, 0);
	struct field *own = fields ? NULL : calloc(json_object_size(first) + 1, sizeof *own);
	size_t n = 0;

	for (void *at = json_object_iter(first); own && at;
	     at = json_object_iter_next(first, at), n++)
		own[n].key = own[n].title = json_object_iter_key(at);
	while (fields && fields[n].key)
		n++;
	if (n > 0)
		print_rows(f, fields ? fields : own, n, rows, form, color);
	free(own);
}

void fields_print_summary(const json_t *document, enum output form)
{
	const char *text = json_field_text(document, "summary");
	FILE *f = form == OUTPUT_TSV ? stderr : stdout;

	for (size_t n; *text; text += n + (text[n] != 0)) {
		n = strcspn(text, "\n");
		display_put(f, slice_of(text, n), SIZE_MAX);
		fputc('\n', f);
	}
}
