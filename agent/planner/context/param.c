#include "agent/planner/context/param.h"

#include "common/mysql/number.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

enum param_class params_class_of_value(struct value v)
{
	if (v.type == VALUE_INT)
		return v.i == 0 ? PARAM_ZERO : v.i == -1 ? PARAM_MINUS_ONE : PARAM_INTEGER;
	if (v.type == VALUE_TEXT && (!v.s.n || (*v.s.p < 0x80 && isalnum(*v.s.p))))
		return v.s.n ? PARAM_WORD : PARAM_EMPTY;
	return v.type == VALUE_NULL ? PARAM_NULL : PARAM_OTHER;
}

enum param_class params_class(const struct param *p)
{
	unsigned type = p->type & 0xff;
	bool is_string = type == TYPE_VARCHAR || type == TYPE_VAR_STRING || type == TYPE_STRING;

	/* Decimals and dates are bound as text too, but are not compared as strings. */
	return p->value.type == VALUE_TEXT && !is_string ? PARAM_OTHER
							 : params_class_of_value(p->value);
}

bool params_is_string(const struct param *p)
{
	return p->value.type == VALUE_TEXT && (p->type & 0xff) != TYPE_NEWDECIMAL;
}

bool params_is_double(const struct param *p)
{
	unsigned type = p->type & 0xff;

	return p->value.type != VALUE_NULL && (type == TYPE_DOUBLE || type == TYPE_FLOAT);
}

bool params_is_decimal(const struct param *p)
{
	return (p->type & 0xff) == TYPE_NEWDECIMAL && p->value.type == VALUE_TEXT;
}

bool params_suits_text(const struct param *p)
{
	return p->value.type == VALUE_NULL || params_is_string(p);
}

bool params_suits_number(const struct param *p)
{
	struct slice s = p->value.s;

	if (p->value.type == VALUE_REAL)
		return fabs(p->value.r) < 0x1p63;
	if (p->value.type != VALUE_TEXT)
		return !params_looks_large(p);
	if (s.n == 0 || number_length(s) != s.n || fabs(number_of_text(s)) >= 9.2e18)
		return false;
	return s.n <= 15 || !memchr(s.p, '.', s.n);
}

bool params_suits_bytes(const struct param *p)
{
	return p->value.type != VALUE_INT && p->value.type != VALUE_REAL && !params_is_large(p);
}

bool params_suits_sum(const struct param *p)
{
	struct slice s = p->value.s;

	if (p->value.type != VALUE_TEXT)
		return p->value.type != VALUE_BLOB;
	for (size_t i = s.n > 1 && s.p[0] == '-'; i < s.n; i++)
		if (s.p[i] < '0' || s.p[i] > '9')
			return false;
	return s.n > 0 && s.n <= 18;
}

bool params_is_text_with_zero(const struct param *p)
{
	return p->value.type == VALUE_BLOB && !params_is_large(p) && value_is_utf8(p->value.s);
}

bool params_is_large(const struct param *p)
{
	return p->value.type == VALUE_BLOB && (p->type & 0xff) == TYPE_LONGLONG;
}

bool params_looks_large(const struct param *p)
{
	uint64_t large;

	return p->value.type == VALUE_BLOB && number_read_large(p->value.s, &large);
}
