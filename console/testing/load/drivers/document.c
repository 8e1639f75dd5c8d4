#include "console/testing/load/drivers/document.h"

#include "common/json.h"
#include "console/testing/load/datagen/number.h"

#include <stdio.h>
#include <string.h>

#define DEPTH_MAX 100 /* the server's own limit */

#define DECIMAL_BIAS 6176 /* of the exponent, which begins at bit 49 of the high half */

enum { BINARY_GENERIC = 0, BINARY_UUID = 4 };

/* --- writing --- */

static void put(struct mongo_document *d, const char *name, struct mongo_value v)
{
	mongo.append(d, name, -1, &v);
}

static void put_bytes(struct mongo_document *d, const char *name, enum mongo_type type,
		      uint32_t subtype, struct slice s)
{
	/* libbson writes a null for a NULL pointer. */
	const uint8_t *p = s.n ? s.p : (const uint8_t *)"";

	put(d, name, (struct mongo_value){type, .p = p, .n = (uint32_t)s.n, .subtype = subtype});
}

void document_int(struct mongo_document *d, const char *name, int32_t v)
{
	put(d, name, (struct mongo_value){MONGO_INT32, .i32 = v});
}

static void put_int(struct mongo_document *d, const char *name, int64_t i, bool wide)
{
	if (wide)
		put(d, name, (struct mongo_value){MONGO_INT64, .i64 = i});
	else
		document_int(d, name, (int32_t)i);
}

void document_bool(struct mongo_document *d, const char *name, bool v)
{
	put(d, name, (struct mongo_value){MONGO_BOOL, .b = v});
}

void document_text(struct mongo_document *d, const char *name, const char *text)
{
	put_bytes(d, name, MONGO_TEXT, 0, slice_str(text));
}

/* Not libbson's JSON reader, which gives names such as $date a meaning. */
static void put_json(struct mongo_document *d, const char *name, json_t *v)
{
	struct mongo_document child;
	const char *key;
	json_t *item;
	char number[24];
	size_t i;

	switch (json_typeof(v)) {
	case JSON_OBJECT:
		mongo.begin_object(d, name, -1, &child);
		json_object_foreach(v, key, item)
		{
			put_json(&child, key, item);
		}
		mongo.end_object(d, &child);
		break;
	case JSON_ARRAY:
		mongo.begin_array(d, name, -1, &child);
		json_array_foreach(v, i, item)
		{
			snprintf(number, sizeof(number), "%zu", i);
			put_json(&child, number, item);
		}
		mongo.end_array(d, &child);
		break;
	case JSON_STRING:
		put_bytes(d, name, MONGO_TEXT, 0,
			  slice_of(json_string_value(v), json_string_length(v)));
		break;
	case JSON_INTEGER:
		put_int(d, name, json_integer_value(v),
			json_integer_value(v) != (int32_t)json_integer_value(v));
		break;
	case JSON_REAL:
		put(d, name, (struct mongo_value){MONGO_DOUBLE, .r = json_real_value(v)});
		break;
	case JSON_TRUE:
	case JSON_FALSE:
		document_bool(d, name, json_is_true(v));
		break;
	case JSON_NULL:
		put(d, name, (struct mongo_value){.type = MONGO_NULL});
		break;
	}
}

static void put_json_text(struct mongo_document *d, const char *name, struct slice text)
{
	json_t *json = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY, NULL);

	if (json)
		put_json(d, name, json);
	else
		put_bytes(d, name, MONGO_TEXT, 0, text);
	json_decref(json);
}

static void put_list(struct mongo_document *d, const char *name, const struct data_type *type,
		     const struct cell *c)
{
	static const struct data_type text = {.kind = DATA_TEXT};
	struct mongo_document child;
	char number[24];

	mongo.begin_array(d, name, -1, &child);
	for (size_t i = 0; i < c->list.n; i++) {
		snprintf(number, sizeof(number), "%zu", i);
		document_cell(&child, number, type->element ? type->element : &text, &c->list.p[i]);
	}
	mongo.end_array(d, &child);
}

static void put_decimal(struct mongo_document *d, const char *name, int64_t n, uint32_t scale)
{
	uint64_t low = n < 0 ? -(uint64_t)n : (uint64_t)n;
	uint64_t high = (uint64_t)(n < 0) << 63 | (uint64_t)(DECIMAL_BIAS - scale) << 49;

	put(d, name, (struct mongo_value){MONGO_DECIMAL, .decimal = {low, high}});
}

/* For a decimal or a time. */
static void put_as_text(struct mongo_document *d, const char *name, const struct data_type *type,
			const struct cell *c)
{
	uint8_t room[NUMBER_TEXT_MAX + 2];
	struct buf text = {.data = room, .cap = sizeof(room), .max = sizeof(room)};

	cell_text(&text, type, c);
	put_bytes(d, name, MONGO_TEXT, 0, buf_slice(&text));
}

void document_cell(struct mongo_document *d, const char *name, const struct data_type *type,
		   const struct cell *c)
{
	int64_t ms = c->i / 1000 - (c->i % 1000 < 0);

	switch (c->kind) {
	case CELL_NULL:
		put(d, name, (struct mongo_value){.type = MONGO_NULL});
		return;
	case CELL_BOOL:
		document_bool(d, name, c->i);
		return;
	case CELL_INT:
		put_int(d, name, c->i,
			type->kind == DATA_BIG_INT ||
				(type->kind == DATA_INT && type->is_unsigned));
		return;
	case CELL_REAL:
		put(d, name, (struct mongo_value){MONGO_DOUBLE, .r = c->r});
		return;
	case CELL_UUID:
		put_bytes(d, name, MONGO_BINARY, BINARY_UUID, slice_of(c->s.p, 16));
		return;
	case CELL_BYTES:
		put_bytes(d, name, MONGO_BINARY, BINARY_GENERIC, c->s);
		return;
	case CELL_JSON:
		put_json_text(d, name, c->s);
		return;
	case CELL_LIST:
		put_list(d, name, type, c);
		return;
	case CELL_TEXT:
		put_bytes(d, name, MONGO_TEXT, 0, c->s);
		return;
	case CELL_TIME:
		if (type->kind == DATA_TIME || type->kind == DATA_TIME_TZ)
			put_as_text(d, name, type, c);
		else
			put(d, name, (struct mongo_value){MONGO_DATE, .i64 = ms});
		return;
	case CELL_DECIMAL:
		put_decimal(d, name, c->i, type->scale);
		return;
	}
}

void document_id(struct mongo_document *d, const struct data_type *type, const struct cell *key)
{
	if (type->kind == DATA_DECIMAL || type->kind == DATA_DATE)
		put_as_text(d, "_id", type, key);
	else
		document_cell(d, "_id", type, key);
}

void document_row(struct mongo_document *d, const struct data_table *t, const struct cell *cells)
{
	document_id(d, &t->columns[t->key].type, &cells[t->key]);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (strcmp(t->columns[i].name, "_id") != 0)
			document_cell(d, t->columns[i].name, &t->columns[i].type, &cells[i]);
	}
}

/* --- reading --- */

/* The cell kind and data type that each BSON type maps to, regardless of the column's type. */
static const struct {
	enum cell_kind cell;
	enum data_kind data;
	bool known;
} kinds[] = {
	[MONGO_DOUBLE] = {CELL_REAL, DATA_DOUBLE, true},
	[MONGO_TEXT] = {CELL_TEXT, DATA_TEXT, true},
	[MONGO_OBJECT] = {.known = true},
	[MONGO_ARRAY] = {.known = true},
	[MONGO_BINARY] = {CELL_BYTES, DATA_BYTES, true},
	[MONGO_ID] = {CELL_BYTES, DATA_BYTES, true},
	[MONGO_BOOL] = {CELL_BOOL, DATA_BOOL, true},
	[MONGO_DATE] = {CELL_TIME, DATA_TIMESTAMP_TZ, true},
	[MONGO_NULL] = {CELL_NULL, DATA_TEXT, true},
	[MONGO_INT32] = {CELL_INT, DATA_BIG_INT, true},
	[MONGO_INT64] = {CELL_INT, DATA_BIG_INT, true},
	[MONGO_DECIMAL] = {CELL_TEXT, DATA_TEXT, true},
};

bool document_next(struct mongo_iter *it, struct mongo_value *ret_value)
{
	while (mongo.iter_next(it)) {
		const struct mongo_value *v = mongo.iter_value(it);
		if (v && v->type <= MONGO_DECIMAL && kinds[v->type].known) {
			*ret_value = *v;
			return true;
		}
	}
	return false;
}

bool document_find(struct slice document, const char *name, struct mongo_value *ret_value)
{
	struct mongo_iter it;

	if (!mongo.iter_init(&it, document.p, document.n))
		return false;
	while (document_next(&it, ret_value)) {
		if (strcmp(mongo.iter_name(&it), name) == 0)
			return true;
	}
	return false;
}

int64_t document_number(const struct mongo_value *v)
{
	return v->type == MONGO_INT32	 ? v->i32
	       : v->type == MONGO_INT64	 ? v->i64
	       : v->type == MONGO_DOUBLE ? (int64_t)v->r
					 : v->type == MONGO_BOOL && v->b;
}

/* Returns false for objects and arrays. A decimal becomes a text in `digits`. */
static bool plain_cell(const struct mongo_value *item, struct data_type *ret_type, struct cell *c,
		       char digits[MONGO_DECIMAL_TEXT_MAX])
{
	if (item->type == MONGO_OBJECT || item->type == MONGO_ARRAY)
		return false;
	bool uuid = item->type == MONGO_BINARY && item->subtype == BINARY_UUID && item->n == 16;
	*ret_type = (struct data_type){.kind = uuid ? DATA_UUID : kinds[item->type].data};
	*c = (struct cell){.kind = uuid ? CELL_UUID : kinds[item->type].cell};
	if (item->type == MONGO_DECIMAL) {
		mongo.decimal_text(item->decimal, digits);
		c->s = slice_str(digits);
		return true;
	}
	if (c->kind == CELL_REAL)
		c->r = item->r;
	else if (c->kind == CELL_TIME)
		c->i = (int64_t)((uint64_t)item->i64 * 1000);
	else if (c->kind == CELL_INT || c->kind == CELL_BOOL)
		c->i = document_number(item);
	else if (c->kind != CELL_NULL)
		c->s = item->type == MONGO_ID ? slice_of(item->id, 12) : slice_of(item->p, item->n);
	return true;
}

static void item_json(struct buf *b, const struct mongo_value *item, int depth)
{
	struct mongo_iter it;
	bool array = item->type == MONGO_ARRAY, first = true;
	struct mongo_value inner;
	struct data_type type;
	struct cell c;
	char digits[MONGO_DECIMAL_TEXT_MAX];

	if (plain_cell(item, &type, &c, digits)) {
		cell_json(b, &type, &c);
		return;
	}
	buf_append(b, array ? "[" : "{", 1);
	bool enters = depth < DEPTH_MAX && mongo.iter_init(&it, item->p, item->n);
	while (enters && document_next(&it, &inner)) {
		if (!first)
			buf_append(b, ",", 1);
		first = false;
		if (!array) {
			json_put_text(b, slice_str(mongo.iter_name(&it)));
			buf_append(b, ":", 1);
		}
		item_json(b, &inner, depth + 1);
	}
	buf_append(b, array ? "]" : "}", 1);
}

static void parse_item(struct parsed_row *row, uint32_t column, const struct mongo_value *item)
{
	enum cell_kind wanted = cell_kind_of(row->table->columns[column].type.kind);
	struct data_type type;
	struct cell c;
	char digits[MONGO_DECIMAL_TEXT_MAX];
	struct buf *text = &row->buf;

	bool plain = plain_cell(item, &type, &c, digits);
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
	struct mongo_iter it;
	const struct data_table *t = row->table;
	struct mongo_value item;
	uint32_t next = 0; /* usually they come in the table's order */

	if (!mongo.iter_init(&it, document.p, document.n))
		return;
	while (document_next(&it, &item)) {
		for (uint32_t k = 0; k < t->columns_n; k++) {
			uint32_t i = (next + k) % t->columns_n;
			if (strcmp(t->columns[i].name, mongo.iter_name(&it)) == 0) {
				parse_item(row, i, &item);
				next = i + 1;
				break;
			}
		}
	}
}
