#include "console/load/drivers/document.h"

#include "common/json.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define DEPTH_MAX 100 /* the server's own limit */

enum { BINARY_GENERIC = 0, BINARY_UUID = 4 };

/* --- writing --- */

static void put_number(struct buf *b, uint64_t v, size_t bytes)
{
	uint8_t *to = buf_reserve(b, bytes);

	for (size_t i = 0; to && i < bytes; i++)
		to[i] = (uint8_t)(v >> (8 * i));
	b->len += to ? bytes : 0;
}

static void put_name(struct buf *b, enum document_type type, const char *name)
{
	put_number(b, type, 1);
	buf_append(b, name, strlen(name) + 1);
}

size_t document_begin(struct buf *b)
{
	size_t begin = b->len;

	put_number(b, 0, 4);
	return begin;
}

size_t document_begin_in(struct buf *b, const char *name, enum document_type type)
{
	put_name(b, type, name);
	return document_begin(b);
}

static void set_length(struct buf *b, size_t at, size_t n)
{
	for (size_t i = 0; buf_ok(b) && i < 4; i++)
		b->data[at + i] = (uint8_t)(n >> (8 * i));
}

void document_end(struct buf *b, size_t begin)
{
	put_number(b, 0, 1);
	set_length(b, begin, b->len - begin);
}

void document_int(struct buf *b, const char *name, int32_t v)
{
	put_name(b, DOCUMENT_INT32, name);
	put_number(b, (uint64_t)(int64_t)v, 4);
}

void document_bool(struct buf *b, const char *name, bool v)
{
	put_name(b, DOCUMENT_BOOL, name);
	put_number(b, v, 1);
}

static void put_text(struct buf *b, const char *name, struct slice text)
{
	put_name(b, DOCUMENT_TEXT, name);
	put_number(b, text.n + 1, 4);
	buf_append(b, text.p, text.n);
	put_number(b, 0, 1);
}

void document_text(struct buf *b, const char *name, const char *text)
{
	put_text(b, name, slice_str(text));
}

static void put_double(struct buf *b, const char *name, double r)
{
	uint64_t bits;

	memcpy(&bits, &r, sizeof(bits));
	put_name(b, DOCUMENT_DOUBLE, name);
	put_number(b, bits, 8);
}

static void put_int(struct buf *b, const char *name, int64_t i, bool wide)
{
	put_name(b, wide ? DOCUMENT_INT64 : DOCUMENT_INT32, name);
	put_number(b, (uint64_t)i, wide ? 8 : 4);
}

static void put_binary(struct buf *b, const char *name, uint8_t subtype, struct slice s)
{
	put_name(b, DOCUMENT_BINARY, name);
	put_number(b, s.n, 4);
	put_number(b, subtype, 1);
	buf_append(b, s.p, s.n);
}

static void put_json(struct buf *b, const char *name, const json_t *v)
{
	const char *key;
	json_t *item;
	char number[24];
	size_t begin, i;

	switch (json_typeof(v)) {
	case JSON_OBJECT:
		begin = document_begin_in(b, name, DOCUMENT_OBJECT);
		json_object_foreach((json_t *)(uintptr_t)v, key, item)
		{
			put_json(b, key, item);
		}
		document_end(b, begin);
		break;
	case JSON_ARRAY:
		begin = document_begin_in(b, name, DOCUMENT_ARRAY);
		json_array_foreach(v, i, item)
		{
			snprintf(number, sizeof(number), "%zu", i);
			put_json(b, number, item);
		}
		document_end(b, begin);
		break;
	case JSON_STRING:
		put_text(b, name, slice_of(json_string_value(v), json_string_length(v)));
		break;
	case JSON_INTEGER:
		put_int(b, name, json_integer_value(v),
			json_integer_value(v) != (int32_t)json_integer_value(v));
		break;
	case JSON_REAL:
		put_double(b, name, json_real_value(v));
		break;
	case JSON_TRUE:
	case JSON_FALSE:
		document_bool(b, name, json_is_true(v));
		break;
	case JSON_NULL:
		put_name(b, DOCUMENT_NULL, name);
		break;
	}
}

static void put_json_text(struct buf *b, const char *name, struct slice text)
{
	json_t *json = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY, NULL);

	if (json)
		put_json(b, name, json);
	else
		put_text(b, name, text);
	json_decref(json);
}

static void put_list(struct buf *b, const char *name, const struct data_type *type,
		     const struct cell *c)
{
	static const struct data_type text = {.kind = DATA_TEXT};
	size_t begin = document_begin_in(b, name, DOCUMENT_ARRAY);
	char number[24];

	for (size_t i = 0; i < c->list.n; i++) {
		snprintf(number, sizeof(number), "%zu", i);
		document_cell(b, number, type->element ? type->element : &text, &c->list.p[i]);
	}
	document_end(b, begin);
}

void document_cell(struct buf *b, const char *name, const struct data_type *type,
		   const struct cell *c)
{
	int64_t ms = c->i / 1000 - (c->i % 1000 < 0);
	size_t at;

	switch (c->kind) {
	case CELL_NULL:
		put_name(b, DOCUMENT_NULL, name);
		return;
	case CELL_BOOL:
		document_bool(b, name, c->i);
		return;
	case CELL_INT:
		put_int(b, name, c->i, type->kind == DATA_BIG_INT);
		return;
	case CELL_REAL:
		put_double(b, name, c->r);
		return;
	case CELL_UUID:
		put_binary(b, name, BINARY_UUID, slice_of(c->s.p, 16));
		return;
	case CELL_BYTES:
		put_binary(b, name, BINARY_GENERIC, c->s);
		return;
	case CELL_JSON:
		put_json_text(b, name, c->s);
		return;
	case CELL_LIST:
		put_list(b, name, type, c);
		return;
	case CELL_TEXT:
		put_text(b, name, c->s);
		return;
	case CELL_TIME:
		if (type->kind == DATA_DATE_TIME || type->kind == DATA_DATE_TIME_NANO ||
		    type->kind == DATA_TIMESTAMP_TZ) {
			put_name(b, DOCUMENT_DATE, name);
			put_number(b, (uint64_t)ms, 8);
			return;
		}
		break;
	case CELL_DECIMAL:
		break;
	}
	put_name(b, DOCUMENT_TEXT, name);
	put_number(b, 0, 4);
	at = b->len;
	cell_text(b, type, c);
	put_number(b, 0, 1);
	set_length(b, at - 4, b->len - at);
}

void document_row(struct buf *b, const struct data_table *t, const struct cell *cells)
{
	size_t begin = document_begin(b);

	if (strcmp(t->columns[t->key].name, "_id") != 0)
		document_cell(b, "_id", &t->columns[t->key].type, &cells[t->key]);
	for (uint32_t i = 0; i < t->columns_n; i++)
		document_cell(b, t->columns[i].name, &t->columns[i].type, &cells[i]);
	document_end(b, begin);
}

/* --- reading --- */

static bool take(struct slice *s, size_t n, struct slice *ret)
{
	if (n > s->n)
		return false;
	*ret = slice_of(s->p, n);
	*s = slice_of(s->p + n, s->n - n);
	return true;
}

static bool take_number(struct slice *s, size_t bytes, uint64_t *ret)
{
	struct slice p;

	if (!take(s, bytes, &p))
		return false;
	*ret = 0;
	for (size_t i = 0; i < bytes; i++)
		*ret |= (uint64_t)p.p[i] << (8 * i);
	return true;
}

struct slice document_items(struct slice document)
{
	return document.n > 5 ? slice_of(document.p + 4, document.n - 5) : slice_of("", 0);
}

static bool take_value(struct slice *s, struct document_item *item)
{
	uint64_t n = 0;

	switch (item->type) {
	case DOCUMENT_DOUBLE:
		if (!take_number(s, 8, &n))
			return false;
		memcpy(&item->r, &n, sizeof(item->r));
		return true;
	case DOCUMENT_TEXT:
		if (!take_number(s, 4, &n) || n == 0 || !take(s, n, &item->s))
			return false;
		item->s.n--;
		return true;
	case DOCUMENT_OBJECT:
	case DOCUMENT_ARRAY: {
		struct slice length = *s;
		return take_number(&length, 4, &n) && n >= 5 && take(s, n, &item->s);
	}
	case DOCUMENT_BINARY: {
		uint64_t subtype = 0;
		if (!take_number(s, 4, &n) || !take_number(s, 1, &subtype))
			return false;
		item->subtype = (uint8_t)subtype;
		return take(s, n, &item->s);
	}
	case DOCUMENT_ID:
		return take(s, 12, &item->s);
	case DOCUMENT_BOOL:
		if (!take_number(s, 1, &n))
			return false;
		break;
	case DOCUMENT_INT32:
		if (!take_number(s, 4, &n))
			return false;
		n = (uint64_t)(int64_t)(int32_t)(uint32_t)n;
		break;
	case DOCUMENT_DATE:
	case DOCUMENT_INT64:
		if (!take_number(s, 8, &n))
			return false;
		break;
	case DOCUMENT_NULL:
		return true;
	default: /* nothing that this program writes */
		return false;
	}
	item->i = (int64_t)n;
	return true;
}

bool document_next(struct slice *items, struct document_item *ret_item)
{
	uint64_t type;
	struct slice name;

	if (!take_number(items, 1, &type) || !items->n)
		return false;
	const uint8_t *end = memchr(items->p, 0, items->n);
	if (!end || !take(items, (size_t)(end - items->p) + 1, &name))
		return false;
	*ret_item = (struct document_item){.type = (enum document_type)type,
					   .name = (const char *)name.p};
	return take_value(items, ret_item);
}

bool document_find(struct slice document, const char *name, struct document_item *ret_item)
{
	struct slice items = document_items(document);
	struct document_item item;

	while (document_next(&items, &item)) {
		if (strcmp(item.name, name) == 0) {
			*ret_item = item;
			return true;
		}
	}
	return false;
}

/* What kind of cell a value is by itself. Returns false for objects and arrays. */
static bool plain_cell(const struct document_item *item, struct data_type *ret_type, struct cell *c)
{
	static const struct {
		enum cell_kind cell;
		enum data_kind data;
	} kinds[] = {
		[DOCUMENT_DOUBLE] = {CELL_REAL, DATA_DOUBLE},
		[DOCUMENT_TEXT] = {CELL_TEXT, DATA_TEXT},
		[DOCUMENT_BINARY] = {CELL_BYTES, DATA_BYTES},
		[DOCUMENT_ID] = {CELL_BYTES, DATA_BYTES},
		[DOCUMENT_BOOL] = {CELL_BOOL, DATA_BOOL},
		[DOCUMENT_DATE] = {CELL_TIME, DATA_TIMESTAMP_TZ},
		[DOCUMENT_NULL] = {CELL_NULL, DATA_TEXT},
		[DOCUMENT_INT32] = {CELL_INT, DATA_BIG_INT},
		[DOCUMENT_INT64] = {CELL_INT, DATA_BIG_INT},
	};

	if (item->type == DOCUMENT_OBJECT || item->type == DOCUMENT_ARRAY)
		return false;
	bool uuid =
		item->type == DOCUMENT_BINARY && item->subtype == BINARY_UUID && item->s.n == 16;
	*ret_type = (struct data_type){.kind = uuid ? DATA_UUID : kinds[item->type].data};
	*c = (struct cell){.kind = uuid ? CELL_UUID : kinds[item->type].cell};
	if (c->kind == CELL_REAL)
		c->r = item->r;
	else if (c->kind == CELL_TIME)
		c->i = (int64_t)((uint64_t)item->i * 1000);
	else if (c->kind == CELL_INT || c->kind == CELL_BOOL)
		c->i = item->i;
	else
		c->s = item->s;
	return true;
}

static void item_json(struct buf *b, const struct document_item *item, int depth)
{
	struct slice items = document_items(item->s);
	bool array = item->type == DOCUMENT_ARRAY, first = true;
	struct document_item inner;
	struct data_type type;
	struct cell c;

	if (plain_cell(item, &type, &c)) {
		cell_json(b, &type, &c);
		return;
	}
	buf_append(b, array ? "[" : "{", 1);
	while (depth < DEPTH_MAX && document_next(&items, &inner)) {
		if (!first)
			buf_append(b, ",", 1);
		first = false;
		if (!array) {
			json_put_text(b, slice_str(inner.name));
			buf_append(b, ":", 1);
		}
		item_json(b, &inner, depth + 1);
	}
	buf_append(b, array ? "]" : "}", 1);
}

static void parse_item(struct parsed_row *row, uint32_t column, const struct document_item *item)
{
	enum cell_kind wanted = cell_kind_of(row->table->columns[column].type.kind);
	struct data_type type;
	struct cell c;
	struct buf *text = &row->buf;

	bool plain = plain_cell(item, &type, &c);
	if (plain && c.kind == CELL_NULL)
		return;
	buf_clear(text);
	if (!plain || wanted == CELL_JSON)
		item_json(text, item, 0);
	else
		cell_text(text, &type, &c);
	/* Binary values are not taken for base64 or other text. */
	if (plain && wanted == c.kind && (wanted == CELL_UUID || wanted == CELL_BYTES)) {
		const char *copy = pool_copy(&row->pool, c.s.p, c.s.n);
		row->cells[column] =
			(struct cell){.kind = c.kind, .s = slice_of(copy, copy ? c.s.n : 0)};
	} else {
		parsed_row_text(row, column, buf_slice(text));
	}
}

void document_parse(struct parsed_row *row, struct slice document)
{
	struct slice items = document_items(document);
	const struct data_table *t = row->table;
	struct document_item item;
	uint32_t next = 0; /* usually they come in the table's order */

	while (document_next(&items, &item)) {
		for (uint32_t k = 0; k < t->columns_n; k++) {
			uint32_t i = (next + k) % t->columns_n;
			if (strcmp(t->columns[i].name, item.name) == 0) {
				parse_item(row, i, &item);
				next = i + 1;
				break;
			}
		}
	}
}
