#include "console/testing/load/drivers/postgresql/postgresql_text.h"

#include "console/testing/load/drivers/sql_text.h"

#include <string.h>

static const struct data_type text_type = {.kind = DATA_TEXT};

/* What PostgreSQL has in place of the brackets of GeoJSON, by their depth. */
static const struct shape {
	const char *begin[4], *end[4];
} shapes[] = {
	[GEOMETRY_POINT] = {{"("}, {")"}},
	[GEOMETRY_LINE_STRING] = {{"[", "("}, {"]", ")"}},
	[GEOMETRY_POLYGON] = {{"(", "", "("}, {")", "", ")"}},
	[GEOMETRY_MULTI_POINT] = {{"{", "\"("}, {"}", ")\""}},
	[GEOMETRY_MULTI_LINE_STRING] = {{"{", "\"[", "("}, {"}", "]\"", ")"}},
	[GEOMETRY_MULTI_POLYGON] = {{"{", "\"(", "", "("}, {"}", ")\"", "", ")"}},
};

/* The words of GeoJSON, which is {"type":"Point","coordinates":[1,2]}. */
static const char *const shape_names[] = {"Point",	"LineString",	   "Polygon",
					  "MultiPoint", "MultiLineString", "MultiPolygon"};

static bool is_shape(const struct data_type *type)
{
	return type->kind == DATA_GEOMETRY && type->geometry != GEOMETRY_COLLECTION;
}

static void put_shape(struct buf *b, enum data_geometry kind, struct slice json)
{
	static const char mark[] = "\"coordinates\":";
	const char *at = memmem(json.p, json.n, mark, sizeof mark - 1);
	const char *end = (const char *)json.p + json.n;
	int depth = 0;

	for (at = at ? at + sizeof mark - 1 : end; at < end; at++) {
		if (*at == '[' && depth < 4)
			buf_put_text(b, shapes[kind].begin[depth++]);
		else if (*at == ']' && depth > 0)
			buf_put_text(b, shapes[kind].end[--depth]);
		else if (*at == '}')
			return;
		else
			buf_append(b, at, 1);
		if (depth == 0)
			return;
	}
}

/* In quotes, as a part of an array. */
static void put_part(struct buf *b, const struct data_type *type, const struct cell *c)
{
	struct buf plain;

	if (c->kind == CELL_NULL) {
		buf_put_text(b, "NULL");
		return;
	}
	buf_init(&plain, b->max);
	postgresql_put(&plain, type, c);
	buf_put_text(b, "\"");
	for (size_t i = 0; i < plain.len; i++) {
		if (plain.data[i] == '"' || plain.data[i] == '\\')
			buf_put_text(b, "\\");
		buf_append(b, &plain.data[i], 1);
	}
	buf_put_text(b, "\"");
	b->failed |= plain.failed;
	buf_done(&plain);
}

static void put_list(struct buf *b, const struct data_type *type, const struct cell *c)
{
	const struct data_type *element = type->element ? type->element : &text_type;
	enum cell_kind kind = cell_kind_of(element->kind);

	buf_put_text(b, "{");
	for (size_t i = 0; i < c->list.n; i++) {
		if (i)
			buf_put_text(b, ",");
		if ((kind == CELL_INT || kind == CELL_BOOL) && c->list.p[i].kind == kind)
			cell_sql(b, element, &c->list.p[i]);
		else
			put_part(b, element, &c->list.p[i]);
	}
	buf_put_text(b, "}");
}

void postgresql_put(struct buf *b, const struct data_type *type, const struct cell *c)
{
	if (c->kind == CELL_LIST && sql_list_is_json(type)) {
		cell_json(b, type, c);
	} else if (c->kind == CELL_LIST) {
		put_list(b, type, c);
	} else if (c->kind == CELL_JSON && is_shape(type)) {
		put_shape(b, type->geometry, c->s);
	} else {
		if (c->kind == CELL_BYTES)
			buf_put_text(b, "\\x");
		cell_sql(b, type, c);
	}
}

/* The letter behind the backslash; 0: the character stands for itself. */
static char escape_of(uint8_t c)
{
	return c == '\\' ? '\\' : c == '\n' ? 'n' : c == '\r' ? 'r' : c == '\t' ? 't' : 0;
}

static void put_escaped(struct buf *b, struct slice text)
{
	uint8_t *to = buf_reserve(b, 2 * text.n);

	if (!to)
		return;
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		char escape = c < ' ' || c == '\\' ? escape_of(c) : 0;
		if (escape)
			*to++ = '\\';
		*to++ = escape ? (uint8_t)escape : c;
	}
	b->len = (size_t)(to - b->data);
}

void postgresql_put_field(struct buf *b, struct buf *scratch, const struct data_type *type,
			  const struct cell *c)
{
	switch (c->kind) {
	case CELL_NULL:
		buf_put_text(b, "\\N");
		break;
	case CELL_TEXT:
		put_escaped(b, c->s);
		break;
	case CELL_BYTES:
	case CELL_JSON:
	case CELL_LIST:
		buf_clear(scratch);
		postgresql_put(scratch, type, c);
		b->failed |= scratch->failed;
		put_escaped(b, buf_slice(scratch));
		break;
	default:
		cell_sql(b, type, c);
	}
}

size_t postgresql_unescape(char *field, size_t n)
{
	static const char letters[] = "bfnrtv", meant[] = "\b\f\n\r\t\v";
	char *to = memchr(field, '\\', n);

	if (!to)
		return n;
	for (char *c = to; c < field + n; c++) {
		if (*c == '\\' && c + 1 < field + n) {
			const char *letter = memchr(letters, *++c, sizeof letters - 1);
			*to++ = letter ? meant[letter - letters] : *c;
		} else {
			*to++ = *c;
		}
	}
	return (size_t)(to - field);
}

/* Turns "((1,2),(3,4))" and the like into GeoJSON. */
static int parse_shape(const struct data_type *type, struct slice text, struct pool *space,
		       struct cell *ret_cell, struct err *e)
{
	enum data_geometry kind = type->geometry;
	bool ring = kind == GEOMETRY_POLYGON || kind == GEOMETRY_MULTI_POLYGON;
	struct buf json;
	int depth = 0;

	buf_init(&json, 3 * text.n + 100);
	buf_printf(&json, "{\"type\":\"%s\",\"coordinates\":", shape_names[kind]);
	for (size_t i = 0; i < text.n; i++) {
		char c = (char)text.p[i];
		if (c == '(')
			buf_put_text(&json, ring && depth++ == 0 ? "[[" : "[");
		else if (c == ')')
			buf_put_text(&json, ring && --depth == 0 ? "]]" : "]");
		else if (c == '{' || c == '}')
			buf_put_text(&json, c == '{' ? "[" : "]");
		else if (c != '"')
			buf_append(&json, &c, 1);
	}
	buf_put_text(&json, "}");
	int rc = buf_ok(&json) ? cell_parse(type, buf_slice(&json), space, ret_cell, e)
			       : err_set(e, ERR_NOMEM, "out of memory for a value");
	buf_done(&json);
	return rc;
}

int postgresql_parse(const struct data_type *type, struct slice text, struct pool *space,
		     struct cell *ret_cell, struct err *e)
{
	return text.p && is_shape(type) ? parse_shape(type, text, space, ret_cell, e)
					: cell_parse(type, text, space, ret_cell, e);
}
