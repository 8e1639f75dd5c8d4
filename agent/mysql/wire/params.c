#include "agent/mysql/wire/params.h"

#include "common/mysql/number.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* Languages with a single number type send all numbers as doubles. */
static struct value of_real(double r)
{
	if (r == trunc(r) && fabs(r) < 9007199254740992.0)
		return value_int((int64_t)r);
	return value_real(r);
}

static void moment(struct rd *r, struct param *p, bool date_only)
{
	uint8_t n = rd_u8(r);
	unsigned year = n >= 4 ? rd_u16(r) : 0;
	unsigned month = n >= 4 ? rd_u8(r) : 0, day = n >= 4 ? rd_u8(r) : 0;
	unsigned hour = n >= 7 ? rd_u8(r) : 0, minute = n >= 7 ? rd_u8(r) : 0;
	unsigned second = n >= 7 ? rd_u8(r) : 0, micros = n >= 11 ? rd_u32(r) : 0;
	int len = snprintf(p->text, sizeof p->text, "%04u-%02u-%02u", year, month, day);

	r->bad |= n != 0 && n != 4 && n != 7 && n != 11;
	if (!date_only)
		len += snprintf(p->text + len, sizeof p->text - (size_t)len, " %02u:%02u:%02u",
				hour, minute, second);
	if (!date_only && micros && micros < 1000000)
		len += snprintf(p->text + len, sizeof p->text - (size_t)len, ".%06u", micros);
	p->value = value_text(slice_of(p->text, (size_t)len));
}

static void duration(struct rd *r, struct param *p)
{
	uint8_t n = rd_u8(r);
	bool negative = n >= 8 && rd_u8(r);
	uint32_t days = n >= 8 ? rd_u32(r) : 0;
	unsigned hour = n >= 8 ? rd_u8(r) : 0, minute = n >= 8 ? rd_u8(r) : 0;
	unsigned second = n >= 8 ? rd_u8(r) : 0, micros = n >= 12 ? rd_u32(r) : 0;

	r->bad |= (n != 0 && n != 8 && n != 12) || days > 10000;
	int len = snprintf(p->text, sizeof p->text, "%s%02u:%02u:%02u", negative ? "-" : "",
			   (days % 10001) * 24 + hour, minute, second);
	if (micros && micros < 1000000)
		len += snprintf(p->text + len, sizeof p->text - (size_t)len, ".%06u", micros);
	p->value = value_text(slice_of(p->text, (size_t)len));
}

static void real(struct rd *r, struct param *p, bool small)
{
	uint64_t bits;
	uint32_t few;
	double d;
	float f;

	if (small) {
		few = rd_u32(r);
		memcpy(&f, &few, sizeof f);
		d = (double)f;
	} else {
		bits = rd_u64(r);
		memcpy(&d, &bits, sizeof d);
	}
	p->value = of_real(d);
}

/* Integers beyond SQLite's range are eight bytes there (common/mysql/number.h). */
static void large(struct rd *r, struct param *p, bool is_unsigned)
{
	uint64_t v = rd_u64(r);

	if (is_unsigned && v > INT64_MAX) {
		number_write_large(v, (uint8_t *)p->text);
		p->value = value_blob(slice_of(p->text, NUMBER_LARGE_BYTES));
	} else {
		p->value = value_int((int64_t)v);
	}
}

static void decode(struct rd *r, struct param *p)
{
	bool is_unsigned = p->type & 0x8000;

	switch (p->type & 0xff) {
	case TYPE_TINY: {
		uint8_t v = rd_u8(r);
		p->value = value_int(is_unsigned ? v : (int8_t)v);
		break;
	}
	case TYPE_SHORT:
	case TYPE_YEAR: {
		uint16_t v = rd_u16(r);
		p->value = value_int(is_unsigned ? v : (int16_t)v);
		break;
	}
	case TYPE_LONG:
	case TYPE_INT24: {
		uint32_t v = rd_u32(r);
		p->value = value_int(is_unsigned ? (int64_t)v : (int32_t)v);
		break;
	}
	case TYPE_LONGLONG:
		large(r, p, is_unsigned);
		break;
	case TYPE_FLOAT:
		real(r, p, true);
		break;
	case TYPE_DOUBLE:
		real(r, p, false);
		break;
	case TYPE_DATE:
		moment(r, p, true);
		break;
	case TYPE_DATETIME:
	case TYPE_TIMESTAMP:
		moment(r, p, false);
		break;
	case TYPE_TIME:
		duration(r, p);
		break;
	case TYPE_NULL:
		p->value = value_null();
		break;
	default:
		p->value = value_bytes(packet_get_string(r));
		break;
	}
}

bool params_decode(struct rd *r, struct param *params, uint32_t n, bool *retyped)
{
	if (n == 0)
		return true;
	struct slice nulls = rd_take(r, (n + 7) / 8);
	bool has_types = rd_u8(r) == 1;
	for (uint32_t i = 0; i < n && has_types; i++) {
		uint16_t type = rd_u16(r);
		*retyped |= type != params[i].type;
		params[i].type = type;
	}
	if (!rd_ok(r))
		return false;
	for (uint32_t i = 0; i < n && rd_ok(r); i++) {
		if (params[i].long_data)
			params[i].value = value_bytes(buf_slice(params[i].long_data));
		else if (nulls.p[i / 8] & 1u << i % 8)
			params[i].value = value_null();
		else
			decode(r, &params[i]);
	}
	return rd_ok(r);
}
