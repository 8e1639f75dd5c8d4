/* Writes rows into a statement. */
#include "agent/planner/show/schema.h"

#include <assert.h>
#include <string.h>

static bool next_in_scope(struct schema_rows *r)
{
	if (!(r->wanted >> r->at++ & 1))
		return false;
	if (!r->first)
		emit_put(r->m, ",");
	r->first = false;
	return true;
}

static void fill_up_to(struct schema_rows *r, uint32_t place)
{
	assert(r->at <= place);
	while (r->at < place)
		if (next_in_scope(r))
			emit_put(r->m, "NULL");
}

static void find_places(struct schema_rows *r)
{
	uint8_t *place = r->places;

	for (const char *at = r->source->columns; *at; at += *at == ' ', place++) {
		for (uint32_t i = 0; i < r->scope->columns_n; i++)
			if (slice_eq(r->scope->columns[i].name, slice_of(at, strcspn(at, ":"))))
				*place = (uint8_t)(i + 1);
		at += strcspn(at, " ");
	}
}

void schema_end(struct schema_rows *r)
{
	if (!r->open)
		return;
	r->open = false;
	if (r->wish->tested & ~r->passed) {
		r->m->out->len = r->row_at;
		r->rows_n--;
		return;
	}
	fill_up_to(r, r->scope->columns_n);
	emit_put(r->m, ")");
}

void schema_row(struct schema_rows *r)
{
	schema_end(r);
	if (!r->has_places)
		find_places(r);
	if (r->rows_n == SCHEMA_VALUES_MAX)
		r->values = NULL;
	r->row_at = r->m->out->len;
	r->passed = 0;
	emit_put(r->m, r->rows_n++ ? ",(" : " UNION ALL SELECT * FROM (VALUES (");
	r->at = r->source_at = 0;
	r->has_places = r->open = r->first = true;
}

static bool advance(struct schema_rows *r)
{
	assert(r->open && r->source_at < SCHEMA_COLUMNS_MAX);
	uint32_t place = r->places[r->source_at++];
	if (!place)
		return false;
	fill_up_to(r, place - 1);
	return next_in_scope(r);
}

static void list_value(struct schema_rows *r, struct slice name)
{
	struct schema_test *last = r->values->first;

	if (last && slice_eq(last->text, name))
		return;
	struct schema_test *t = emit_memory(r->m, sizeof *t);
	if (t)
		*t = (struct schema_test){
			.kind = SCHEMA_SIMILAR, .text = emit_keep(r->m, name), .next = last};
	r->values->first = t;
}

/* Tests or lists the value of the next column, which is not NULL. text.p NULL: it is unknown. */
static void note_value(struct schema_rows *r, struct slice text)
{
	assert(r->source_at < SCHEMA_COLUMNS_MAX);
	uint32_t place = r->places[r->source_at];
	if (!place--)
		return;
	if (r->wish->tested >> place & 1 &&
	    (!text.p || schema_passes(r->wish->columns[place], text)))
		r->passed |= 1ull << place;
	if (!r->values || place != r->listed_place)
		return;
	if (text.p)
		list_value(r, text);
	else
		r->values = NULL;
}

bool schema_next(struct schema_rows *r)
{
	note_value(r, (struct slice){0});
	return advance(r);
}

void schema_skip(struct schema_rows *r, unsigned columns)
{
	while (columns--) {
		if (advance(r))
			emit_put(r->m, "NULL");
	}
}

void schema_text(struct schema_rows *r, struct slice text)
{
	if (!text.p) {
		schema_skip(r, 1);
		return;
	}
	if (r->wish->tested || r->values)
		note_value(r, temporary_shown(text));
	if (advance(r))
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
