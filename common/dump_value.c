#include "common/dump_value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_BYTES_MAX 128

static size_t skip_digits(const char *text, size_t at)
{
	return at + strspn(text + at, "0123456789");
}

/* Accepts numbers only as query results print them, so that '007' and '+49' stay text. */
static bool read_number(struct slice string, struct value *ret)
{
	char text[NUMBER_BYTES_MAX];

	if (!string.n || string.n >= sizeof text)
		return false;
	memcpy(text, string.p, string.n);
	text[string.n] = 0;
	size_t first = text[0] == '-', point = skip_digits(text, first), end = point;
	if (point == first || (text[first] == '0' && point > first + 1))
		return false;
	if (text[end] == '.')
		end = skip_digits(text, end + 1);
	bool whole = end == string.n &&
		     point + (end > point) + strspn(text + point + (end > point), "0") == end;
	if (text[end] == 'e')
		end = skip_digits(text, end + 1 + (text[end + 1] == '-'));
	if (end != string.n || text[end - 1] < '0' || text[end - 1] > '9')
		return false;
	errno = 0;
	int64_t integer = strtoll(text, NULL, 10);
	/* A DECIMAL prints an integer as 9007199254740993.00, which a double would round. */
	bool is_integer =
		whole && !errno && (point == end || integer > 1ll << 53 || integer < -(1ll << 53));
	*ret = is_integer ? value_int(integer) : value_real(strtod(text, NULL));
	return true;
}

struct value dump_value_restore(struct slice string, unsigned classes)
{
	struct value number;

	if (classes & DUMP_NUMBERS && read_number(string, &number))
		return number;
	if (!(classes & DUMP_BLOBS))
		return value_text(string);
	return classes & DUMP_TEXT ? value_bytes(string) : value_blob(string);
}

bool dump_value_survives(const struct value *v, unsigned classes)
{
	if (v->type == VALUE_TEXT || v->type == VALUE_BLOB)
		return dump_value_restore(v->s, classes).type == v->type;
	return v->type == VALUE_NULL || classes & DUMP_NUMBERS;
}
