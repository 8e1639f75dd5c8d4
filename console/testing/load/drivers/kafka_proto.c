#include "console/testing/load/drivers/kafka_proto.h"

#include "common/proto/wire.h"

#include <ctype.h>
#include <string.h>

enum wire { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_BYTES = 2, WIRE_32 = 5 };

/* How a column's type is encoded in a message. */
enum form { FORM_BOOL, FORM_INT, FORM_FLOAT, FORM_DOUBLE, FORM_BYTES, FORM_TIMESTAMP, FORM_STRING };

static const struct {
	const char *name;
	enum wire wire;
} forms[] = {
	[FORM_BOOL] = {"bool", WIRE_VARINT},
	[FORM_INT] = {"int64", WIRE_VARINT},
	[FORM_FLOAT] = {"float", WIRE_32},
	[FORM_DOUBLE] = {"double", WIRE_64},
	[FORM_BYTES] = {"bytes", WIRE_BYTES},
	[FORM_TIMESTAMP] = {"google.protobuf.Timestamp", WIRE_BYTES},
	[FORM_STRING] = {"string", WIRE_BYTES},
};

static enum form form_of(const struct data_type *type)
{
	switch (type->kind) {
	case DATA_BOOL:
		return FORM_BOOL;
	case DATA_TINY_INT:
	case DATA_SMALL_INT:
	case DATA_INT:
	case DATA_BIG_INT:
		return FORM_INT;
	case DATA_FLOAT:
		return FORM_FLOAT;
	case DATA_DOUBLE:
		return FORM_DOUBLE;
	case DATA_BLOB:
	case DATA_BYTES:
		return FORM_BYTES;
	case DATA_DATE_TIME:
	case DATA_DATE_TIME_NANO:
	case DATA_TIMESTAMP_TZ:
		return FORM_TIMESTAMP;
	default:
		return FORM_STRING;
	}
}

/* --- the .proto text --- */

/* Letters, digits and underscores, of which the first is a letter. */
static void put_identifier(struct buf *b, const char *name)
{
	if (!isalpha((unsigned char)name[0]))
		buf_append(b, "x_", 2);
	for (; *name; name++) {
		bool fits = isalnum((unsigned char)*name) != 0;
		buf_append(b, fits ? name : "_", 1);
	}
}

/* The number of an array's field that says whether it is null; 0: there is none. */
static uint32_t null_field(const struct data_table *t, uint32_t column)
{
	const struct data_column *c = &t->columns[column];

	return c->type.kind == DATA_ARRAY && c->nullable ? t->columns_n + column + 1 : 0;
}

static bool same_identifier(const char *a, const char *b)
{
	char x[SCHEMA_NAME_MAX + 4], y[SCHEMA_NAME_MAX + 4];
	struct buf text;

	buf_init(&text, sizeof(x));
	put_identifier(&text, a);
	strcpy(x, buf_str(&text));
	buf_clear(&text);
	put_identifier(&text, b);
	strcpy(y, buf_str(&text));
	buf_done(&text);
	return strcmp(x, y) == 0;
}

void kafka_proto(const struct data_table *t, struct buf *b)
{
	bool timestamp = false;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_type *type = &t->columns[i].type;
		timestamp |=
			form_of(type->kind == DATA_ARRAY ? type->element : type) == FORM_TIMESTAMP;
	}
	buf_printf(b, "syntax = \"proto3\";\n\n");
	if (timestamp)
		buf_printf(b, "import \"google/protobuf/timestamp.proto\";\n\n");
	buf_printf(b, "message ");
	put_identifier(b, t->name);
	buf_printf(b, " {\n");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_type *type = &t->columns[i].type;
		bool array = type->kind == DATA_ARRAY, taken = false;
		buf_printf(b, "  %s %s ", array ? "repeated" : "optional",
			   forms[form_of(array ? type->element : type)].name);
		put_identifier(b, t->columns[i].name);
		for (uint32_t k = 0; k < i; k++)
			taken |= same_identifier(t->columns[k].name, t->columns[i].name);
		if (taken)
			buf_printf(b, "_%u", i + 1);
		buf_printf(b, " = %u;\n", i + 1);
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!null_field(t, i))
			continue;
		buf_printf(b, "  optional bool ");
		put_identifier(b, t->columns[i].name);
		buf_printf(b, "_is_null = %u;\n", null_field(t, i));
	}
	buf_printf(b, "}\n");
}

/* --- writing --- */

#define VARINT_MAX 10

/* Puts the length of what follows `at` in front of it. */
static void put_length(struct buf *b, size_t at)
{
	uint8_t length[VARINT_MAX] = {0};
	struct buf encoded = {.data = length, .cap = sizeof length, .max = sizeof length};

	wire_varint(&encoded, b->len - at);
	size_t n = encoded.len;
	if (!buf_reserve(b, n))
		return;
	memmove(b->data + at + n, b->data + at, b->len - at);
	memcpy(b->data + at, length, n);
	b->len += n;
}

static void put_timestamp(struct buf *b, int64_t us)
{
	int64_t seconds = us / 1000000, rest = us % 1000000;

	if (rest < 0) {
		rest += 1000000;
		seconds--;
	}
	if (seconds) {
		wire_varint(b, 1 << 3 | WIRE_VARINT);
		wire_varint(b, (uint64_t)seconds);
	}
	if (rest) {
		wire_varint(b, 2 << 3 | WIRE_VARINT);
		wire_varint(b, (uint64_t)rest * 1000);
	}
}

static void put_value(struct buf *b, const struct data_type *type, const struct cell *c)
{
	enum form form = form_of(type);
	size_t at = b->len;
	float single = (float)c->r;
	uint32_t bits32;
	uint64_t bits64;

	switch (form) {
	case FORM_BOOL:
	case FORM_INT:
		wire_varint(b, (uint64_t)c->i);
		return;
	case FORM_FLOAT:
		memcpy(&bits32, &single, sizeof(bits32));
		wire_u32(b, bits32);
		return;
	case FORM_DOUBLE:
		memcpy(&bits64, &c->r, sizeof(bits64));
		wire_u64(b, bits64);
		return;
	case FORM_BYTES:
		buf_append(b, c->s.p, c->s.n);
		break;
	case FORM_TIMESTAMP:
		put_timestamp(b, c->i);
		break;
	case FORM_STRING:
		cell_text(b, type, c);
		break;
	}
	put_length(b, at);
}

static void put_array(struct buf *b, const struct data_type *element, uint32_t field,
		      const struct cell *c)
{
	enum wire wire = forms[form_of(element)].wire;
	size_t at = 0;

	if (c->list.n && wire != WIRE_BYTES) { /* packed */
		wire_varint(b, field << 3 | WIRE_BYTES);
		at = b->len;
	}
	for (size_t i = 0; i < c->list.n; i++) {
		if (c->list.p[i].kind == CELL_NULL)
			continue;
		if (wire == WIRE_BYTES)
			wire_varint(b, field << 3 | WIRE_BYTES);
		put_value(b, element, &c->list.p[i]);
	}
	if (at)
		put_length(b, at);
}

void kafka_proto_put(struct buf *b, const struct data_table *t, const struct cell *cells)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_type *type = &t->columns[i].type;
		if (cells[i].kind == CELL_NULL) {
			if (null_field(t, i)) {
				wire_varint(b, null_field(t, i) << 3 | WIRE_VARINT);
				wire_varint(b, 1);
			}
			continue;
		}
		if (type->kind == DATA_ARRAY) {
			put_array(b, type->element, i + 1, &cells[i]);
			continue;
		}
		wire_varint(b, (i + 1) << 3 | forms[form_of(type)].wire);
		put_value(b, type, &cells[i]);
	}
}

/* --- reading --- */

struct proto_field {
	uint64_t number;
	enum wire wire;
	uint64_t v;	/* of a number */
	struct slice s; /* of WIRE_BYTES */
};

static bool get_varint(struct slice *s, uint64_t *ret_v)
{
	uint64_t v = 0;

	for (size_t i = 0; i < s->n && i < VARINT_MAX; i++) {
		v |= (uint64_t)(s->p[i] & 127) << (7 * i);
		if (s->p[i] < 128) {
			*ret_v = v;
			*s = slice_of(s->p + i + 1, s->n - i - 1);
			return true;
		}
	}
	return false;
}

static bool get_number(struct slice *s, enum wire wire, uint64_t *ret_v)
{
	size_t n = wire == WIRE_32 ? 4 : 8;

	if (wire == WIRE_VARINT)
		return get_varint(s, ret_v);
	if (s->n < n)
		return false;
	*ret_v = 0;
	for (size_t i = 0; i < n; i++)
		*ret_v |= (uint64_t)s->p[i] << (8 * i);
	*s = slice_of(s->p + n, s->n - n);
	return true;
}

static bool get_field(struct slice *s, struct proto_field *f)
{
	uint64_t tag, n;

	*f = (struct proto_field){0};
	if (!get_varint(s, &tag))
		return false;
	f->number = tag >> 3;
	f->wire = tag & 7;
	if (f->wire == WIRE_VARINT || f->wire == WIRE_32 || f->wire == WIRE_64)
		return get_number(s, f->wire, &f->v);
	if (f->wire != WIRE_BYTES || !get_varint(s, &n) || n > s->n)
		return false;
	f->s = slice_of(s->p, (size_t)n);
	*s = slice_of(s->p + n, s->n - (size_t)n);
	return true;
}

static bool get_timestamp(struct slice s, int64_t *ret_us)
{
	struct proto_field f;
	int64_t seconds = 0, nanos = 0;

	while (s.n) {
		if (!get_field(&s, &f))
			return false;
		if (f.number == 1)
			seconds = (int64_t)f.v;
		else if (f.number == 2)
			nanos = (int64_t)f.v;
	}
	*ret_us = (int64_t)((uint64_t)seconds * 1000000) + nanos / 1000;
	return true;
}

static bool get_value(const struct data_type *type, const struct proto_field *f, struct pool *pool,
		      struct cell *c)
{
	enum form form = form_of(type);
	uint32_t bits32 = (uint32_t)f->v;
	float single;

	if (f->wire != forms[form].wire)
		return false;
	switch (form) {
	case FORM_BOOL:
	case FORM_INT:
		*c = (struct cell){.kind = form == FORM_INT ? CELL_INT : CELL_BOOL,
				   .i = (int64_t)f->v};
		return true;
	case FORM_FLOAT:
		memcpy(&single, &bits32, sizeof(single));
		*c = (struct cell){.kind = CELL_REAL, .r = single};
		return true;
	case FORM_DOUBLE:
		*c = (struct cell){.kind = CELL_REAL};
		memcpy(&c->r, &f->v, sizeof(c->r));
		return true;
	case FORM_TIMESTAMP:
		*c = (struct cell){.kind = CELL_TIME};
		return get_timestamp(f->s, &c->i);
	case FORM_STRING:
		if (cell_parse(type, f->s, pool, c, NULL) == 0)
			return true;
		break;
	case FORM_BYTES:
		break;
	}
	const char *copy = pool_copy(pool, f->s.p, f->s.n);
	*c = (struct cell){.kind = form == FORM_BYTES ? CELL_BYTES : CELL_TEXT,
			   .s = slice_of(copy, f->s.n)};
	return copy != NULL;
}

/* Reads the elements that one field holds, more than one if they are packed. to NULL: only counts.
 */
static bool get_elements(const struct data_type *type, const struct proto_field *f,
			 struct pool *pool, struct cell *to, size_t *n)
{
	enum wire wire = forms[form_of(type)].wire;
	struct proto_field one = {.wire = wire};
	struct slice s = f->s;

	if (f->wire == wire) {
		struct cell *c = to ? &to[*n] : NULL;
		++*n;
		return !c || get_value(type, f, pool, c);
	}
	while (f->wire == WIRE_BYTES && s.n) {
		if (!get_number(&s, wire, &one.v) || (to && !get_value(type, &one, pool, &to[*n])))
			return false;
		++*n;
	}
	return f->wire == WIRE_BYTES;
}

/* All elements of an array, wherever they are in the message. */
static bool get_array(struct parsed_row *row, uint32_t column, struct slice message)
{
	const struct data_type *type = row->table->columns[column].type.element;
	struct cell *list = NULL;
	size_t n = 0;

	for (int pass = 0; pass < 2; pass++) {
		struct slice s = message;
		struct proto_field f;
		if (pass && n && !(list = pool_take(&row->pool, n * sizeof(*list))))
			return false;
		n = 0;
		while (s.n) {
			if (!get_field(&s, &f))
				return false;
			if (f.number == column + 1 && !get_elements(type, &f, &row->pool, list, &n))
				return false;
		}
	}
	row->cells[column] = (struct cell){.kind = CELL_LIST, .list = {list, n}};
	return true;
}

/* An absent field is a null, except that an absent array is empty. */
static void begin_row(struct parsed_row *row)
{
	for (uint32_t i = 0; i < row->table->columns_n; i++) {
		if (row->table->columns[i].type.kind == DATA_ARRAY)
			row->cells[i] = (struct cell){.kind = CELL_LIST};
	}
}

static bool get_column(struct parsed_row *row, uint32_t column, const struct proto_field *f,
		       struct slice message)
{
	const struct data_type *type = &row->table->columns[column].type;
	struct cell *c = &row->cells[column];

	if (type->kind != DATA_ARRAY)
		return get_value(type, f, &row->pool, c);
	return c->list.n || get_array(row, column, message);
}

int kafka_proto_get(struct parsed_row *row, struct slice message, struct err *e)
{
	const struct data_table *t = row->table;
	struct slice s = message;
	struct proto_field f;

	begin_row(row);
	while (s.n) {
		if (!get_field(&s, &f))
			return err_set(e, ERR_INVALID, "it is not a Protocol Buffers message");
		uint64_t column = f.number - 1;
		if (column < t->columns_n && !get_column(row, (uint32_t)column, &f, message))
			return err_set(e, ERR_INVALID,
				       "field %u does not have the wire type of column '%s'",
				       (unsigned)f.number, t->columns[column].name);
		column -= t->columns_n;
		if (column < t->columns_n && null_field(t, (uint32_t)column) && f.v)
			row->cells[column] = (struct cell){.kind = CELL_NULL};
	}
	return 0;
}
