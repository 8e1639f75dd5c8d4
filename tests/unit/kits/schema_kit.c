#include "tests/unit/kits/schema_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>

struct data_schema *schema_of(const char *yaml)
{
	struct data_schema *s = NULL;
	struct err e = {0};

	if (schema_parse(&s, slice_str(yaml), "s.yaml", &e))
		fail_msg("%s\n%s", e.text, yaml);
	return s;
}

struct data_schema *schema_with(const char *const *columns)
{
	struct buf b;

	buf_init(&b, 1 << 20);
	buf_printf(&b, "tables:\n- name: t\n  columns:\n  - {name: id, data_type: integer}\n");
	while (*columns)
		buf_printf(&b, "  - %s\n", *columns++);
	struct data_schema *s = schema_of(buf_str(&b));
	buf_done(&b);
	return s;
}

struct rows *rows_of(const struct data_schema *s, const char *table, uint64_t seed, uint64_t rows_n)
{
	struct rows_options o = {s, seed, rows_n};
	struct rows *r = NULL;
	struct err e = {0};

	if (rows_new(&r, &o, (uint32_t)schema_find_table(s, table), &e))
		fail_msg("%s", e.text);
	return r;
}

const char *row_text(struct rows *r, uint64_t row, uint32_t version)
{
	static char text[65536];
	const struct data_table *t = rows_table(r);
	const struct cell *cells = rows_make(r, row, version);
	struct buf b;

	buf_init(&b, sizeof text - 1);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		buf_printf(&b, "%s", i ? "|" : "");
		cell_text(&b, &t->columns[i].type, &cells[i]);
	}
	strcpy(text, buf_str(&b));
	buf_done(&b);
	return text;
}
