#include "console/testing/load/datagen/cell.h"

#include "common/json.h"
#include "common/utf8.h"
#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/ids.h"
#include "console/testing/load/datagen/number.h"

#include <math.h>
#include <string.h>

enum form { FORM_TEXT, FORM_SQL, FORM_JSON };

static void put_base64(struct buf *b, struct slice s)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	size_t n = (s.n + 2) / 3 * 4;
	uint8_t *to = buf_reserve(b, n);

	if (!to)
		return;
	for (size_t i = 0; i < s.n; i += 3) {
		uint32_t three = (uint32_t)s.p[i] << 16;
		three |= i + 1 < s.n ? (uint32_t)s.p[i + 1] << 8 : 0;
		three |= i + 2 < s.n ? s.p[i + 2] : 0;
		*to++ = (uint8_t)digits[three >> 18];
		*to++ = (uint8_t)digits[three >> 12 & 63];
		*to++ = i + 1 < s.n ? (uint8_t)digits[three >> 6 & 63] : '=';
		*to++ = i + 2 < s.n ? (uint8_t)digits[three & 63] : '=';
	}
	b->len += n;
}

static char *put_time(char *to, enum data_kind kind, int64_t us, enum form form)
{
	if (kind == DATA_TIME)
		return calendar_put_time(to, us);
	if (kind == DATA_TIME_TZ) {
		to = calendar_put_time(to, us);
		return stpcpy(to, form == FORM_SQL ? "+00:00" : "Z");
	}
	to = calendar_put_date(to, us);
	if (kind == DATA_DATE)
		return to;
	*to++ = form == FORM_SQL ? ' ' : 'T';
	int64_t of_day = us % DAY_US;
	to = calendar_put_time(to, of_day < 0 ? of_day + DAY_US : of_day);
	if (form != FORM_SQL)
		*to++ = 'Z';
	return to;
}

static void put(struct buf *b, const struct data_type *type, const struct cell *c, enum form form);

static void put_list(struct buf *b, const struct data_type *type, const struct cell *c,
		     enum form form)
{
	static const struct data_type text = {.kind = DATA_TEXT};
	bool json = form == FORM_JSON || type->kind != DATA_SET;

	if (json)
		buf_append(b, "[", 1);
	for (size_t i = 0; i < c->list.n; i++) {
		if (i)
			buf_append(b, ",", 1);
		put(b, type->element ? type->element : &text, &c->list.p[i],
		    json ? FORM_JSON : form);
	}
	if (json)
		buf_append(b, "]", 1);
}

/* Appends a bool, number, time or UUID, which needs no escapes. Adds quotes if JSON needs them. */
static void put_short(struct buf *b, const struct data_type *type, const struct cell *c,
		      enum form form)
{
	char *text = (char *)buf_reserve(b, NUMBER_TEXT_MAX + 2), *to = text;
	bool quoted = form == FORM_JSON && c->kind != CELL_BOOL && c->kind != CELL_INT &&
		      (c->kind != CELL_REAL || !isfinite(c->r));

	if (!text)
		return;
	if (quoted)
		*to++ = '"';
	if (c->kind == CELL_BOOL)
		to = stpcpy(to, c->i ? "true" : "false");
	else if (c->kind == CELL_INT)
		to = number_put(to, c->i);
	else if (c->kind == CELL_REAL)
		to = type->kind == DATA_FLOAT ? number_put_float(to, (float)c->r)
					      : number_put_real(to, c->r);
	else if (c->kind == CELL_DECIMAL)
		to = number_put_decimal(to, c->i, type->scale);
	else if (c->kind == CELL_TIME)
		to = put_time(to, type->kind, c->i, form);
	else
		uuid_put(to, c->s.p), to += UUID_TEXT_BYTES;
	if (quoted)
		*to++ = '"';
	b->len += (size_t)(to - text);
}

static void put(struct buf *b, const struct data_type *type, const struct cell *c, enum form form)
{
	switch (c->kind) {
	case CELL_NULL:
		if (form == FORM_JSON)
			buf_append(b, "null", 4);
		break;
	case CELL_TEXT:
		if (form == FORM_JSON)
			json_put_text(b, c->s);
		else
			buf_append(b, c->s.p, c->s.n);
		break;
	case CELL_JSON:
		buf_append(b, c->s.p, c->s.n);
		break;
	case CELL_BYTES:
		if (form == FORM_SQL) {
			buf_put_hex(b, c->s);
			break;
		}
		if (form == FORM_JSON)
			buf_append(b, "\"", 1);
		put_base64(b, c->s);
		if (form == FORM_JSON)
			buf_append(b, "\"", 1);
		break;
	case CELL_LIST:
		put_list(b, type, c, form);
		break;
	default:
		put_short(b, type, c, form);
	}
}

void cell_text(struct buf *b, const struct data_type *type, const struct cell *c)
{
	put(b, type, c, FORM_TEXT);
}

void cell_json(struct buf *b, const struct data_type *type, const struct cell *c)
{
	put(b, type, c, FORM_JSON);
}

void cell_sql(struct buf *b, const struct data_type *type, const struct cell *c)
{
	put(b, type, c, FORM_SQL);
}

enum cell_kind cell_kind_of(enum data_kind kind)
{
	switch (kind) {
	case DATA_BOOL:
		return CELL_BOOL;
	case DATA_TINY_INT:
	case DATA_SMALL_INT:
	case DATA_INT:
	case DATA_BIG_INT:
		return CELL_INT;
	case DATA_FLOAT:
	case DATA_DOUBLE:
		return CELL_REAL;
	case DATA_DECIMAL:
		return CELL_DECIMAL;
	case DATA_DATE:
	case DATA_TIME:
	case DATA_DATE_TIME:
	case DATA_DATE_TIME_NANO:
	case DATA_TIMESTAMP_TZ:
	case DATA_TIME_TZ:
		return CELL_TIME;
	case DATA_UUID:
		return CELL_UUID;
	case DATA_BLOB:
	case DATA_BYTES:
		return CELL_BYTES;
	case DATA_JSON:
	case DATA_JSONB:
	case DATA_OBJECT:
	case DATA_GEOMETRY:
		return CELL_JSON;
	case DATA_ARRAY:
	case DATA_SET:
		return CELL_LIST;
	default:
		return CELL_TEXT;
	}
}

size_t cell_fit(const struct data_type *type, struct slice text)
{
	size_t at = 0;
	uint32_t c;

	if (type->kind != DATA_CHAR && type->kind != DATA_VAR_CHAR)
		return text.n;
	for (uint32_t i = 0; i < type->length && at < text.n; i++)
		at += utf8_next(slice_of(text.p + at, text.n - at), &c);
	return at;
}
