/* Writes rows into a statement. */
#include "agent/planner/show/schema.h"

#include <assert.h>

void schema_end(struct schema_rows *r)
{
	if (!r->open)
		return;
	while (r->at < r->scope->columns_n)
		schema_skip(r, 1);
	emit_put(r->m, ")");
	r->open = false;
}

void schema_row(struct schema_rows *r)
{
	schema_end(r);
	emit_put(r->m, r->rows_n++ ? ",(" : " UNION ALL VALUES (");
	r->at = 0;
	r->open = r->first = true;
}

bool schema_next(struct schema_rows *r)
{
	assert(r->open && r->at < r->scope->columns_n);
	if (!(r->wanted >> r->at++ & 1))
		return false;
	if (!r->first)
		emit_put(r->m, ",");
	r->first = false;
	return true;
}

void schema_skip(struct schema_rows *r, unsigned columns)
{
	while (columns--) {
		if (schema_next(r))
			emit_put(r->m, "NULL");
	}
}

void schema_text(struct schema_rows *r, struct slice text)
{
	if (!text.p)
		schema_skip(r, 1);
	else if (schema_next(r))
		emit_text(r->m, temporary_shown(text));
}

void schema_word(struct schema_rows *r, const char *text)
{
	schema_text(r, text ? slice_str(text) : (struct slice){0});
}

void schema_number(struct schema_rows *r, uint64_t number)
{
	if (schema_next(r))
		emit_printf(r->m, "%llu", (unsigned long long)number);
}
