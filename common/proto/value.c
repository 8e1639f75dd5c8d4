#include "common/proto/value.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct value value_null(void)
{
	return (struct value){.type = VALUE_NULL};
}

struct value value_int(int64_t i)
{
	return (struct value){.type = VALUE_INT, .i = i};
}

struct value value_real(double r)
{
	return (struct value){.type = VALUE_REAL, .r = r};
}

struct value value_text(struct slice s)
{
	return (struct value){.type = VALUE_TEXT, .s = s};
}

struct value value_blob(struct slice s)
{
	return (struct value){.type = VALUE_BLOB, .s = s};
}

static bool is_text(struct slice s, bool with_nul)
{
	uint64_t eight;

	for (size_t i = 0; i < s.n;) {
		if (s.n - i >= sizeof eight) {
			memcpy(&eight, s.p + i, sizeof eight);
			/* True if no byte has its high bit set and none is zero. */
			if (((eight | (eight - 0x0101010101010101u)) & 0x8080808080808080u) == 0) {
				i += sizeof eight;
				continue;
			}
		}
		uint8_t c = s.p[i];
		size_t more = c < 0x80 ? 0 : c < 0xe0 ? 1 : c < 0xf0 ? 2 : 3;
		if ((c == 0 && !with_nul) || (c >= 0x80 && c < 0xc2) || c > 0xf4 || i + more >= s.n)
			return false;
		for (size_t k = 1; k <= more; k++)
			if ((s.p[i + k] & 0xc0) != 0x80)
				return false;
		i += more + 1;
	}
	return true;
}

struct value value_bytes(struct slice s)
{
	return is_text(s, false) ? value_text(s) : value_blob(s);
}

bool value_is_utf8(struct slice s)
{
	return is_text(s, true);
}

bool value_eq(const struct value *a, const struct value *b)
{
	if (a->type != b->type)
		return false;
	switch (a->type) {
	case VALUE_NULL:
		return true;
	case VALUE_INT:
		return a->i == b->i;
	case VALUE_REAL:
		return memcmp(&a->r, &b->r, sizeof a->r) == 0;
	case VALUE_TEXT:
	case VALUE_BLOB:
		return slice_eq(a->s, b->s);
	}
	return false;
}

void value_put(struct buf *b, const struct value *v)
{
	uint64_t bits;

	wire_u8(b, (uint8_t)v->type);
	switch (v->type) {
	case VALUE_NULL:
		break;
	case VALUE_INT:
		wire_svarint(b, v->i);
		break;
	case VALUE_REAL:
		memcpy(&bits, &v->r, sizeof bits);
		wire_u64(b, bits);
		break;
	case VALUE_TEXT:
	case VALUE_BLOB:
		if (v->s.n < 0x80)
			wire_u8(b, (uint8_t)v->s.n);
		else
			wire_varint(b, v->s.n);
		buf_append(b, v->s.p, v->s.n);
		break;
	}
}

/* Each case builds its result at once. Filling in a local value and copying it stalls the
 * processor, and this runs for every value of a result. */
struct value value_get(struct rd *r)
{
	enum value_type type = r->bad || r->p == r->end ? rd_u8(r) : *r->p++;
	struct slice s;

	switch (type) {
	case VALUE_NULL:
		return value_null();
	case VALUE_INT: {
		int64_t i = rd_svarint(r);
		return r->bad ? value_null() : value_int(i);
	}
	case VALUE_REAL: {
		uint64_t bits = rd_u64(r);
		double real;
		memcpy(&real, &bits, sizeof real);
		return r->bad ? value_null() : value_real(real);
	}
	case VALUE_TEXT:
	case VALUE_BLOB:
		if (r->p < r->end && *r->p < 0x80 && *r->p < rd_left(r)) {
			s = slice_of(r->p + 1, *r->p);
			r->p += 1 + s.n;
		} else {
			s = rd_bytes(r);
		}
		return r->bad ? value_null() : (struct value){.type = type, .s = s};
	}
	r->bad = true;
	return value_null();
}

void value_real_text(double r, char *ret_text, size_t size)
{
	if (isnan(r) || isinf(r)) {
		snprintf(ret_text, size, "%s", isnan(r) ? "NaN" : r > 0 ? "Inf" : "-Inf");
		return;
	}
	for (int digits = 15; digits <= 17; digits++) {
		snprintf(ret_text, size, "%.*g", digits, r);
		if (strtod(ret_text, NULL) == r)
			break;
	}
	size_t n = strlen(ret_text);
	if (!strpbrk(ret_text, ".e") && n + 3 <= size)
		memcpy(ret_text + n, ".0", 3);
}
