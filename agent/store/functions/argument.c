#include "agent/store/functions/argument.h"

#include "agent/store/base/errors.h"
#include "common/allowance.h"
#include "common/mysql/condition.h"
#include <malloc.h>
#include <math.h>
#include <stdlib.h>

#define SHORT_BYTES 256

bool argument_null(sqlite3_value *v)
{
	return sqlite3_value_type(v) == SQLITE_NULL;
}

bool argument_any_null(int n, sqlite3_value **values)
{
	for (int i = 0; i < n; i++)
		if (argument_null(values[i]))
			return true;
	return false;
}

bool argument_missing(sqlite3_context *c, int n, int least)
{
	if (n < least)
		sqlite3_result_error(c, "too few arguments to function", -1);
	return n < least;
}

bool argument_is_binary(sqlite3_value *v)
{
	return sqlite3_value_type(v) == SQLITE_BLOB;
}

struct slice argument_text(sqlite3_value *v, char *ret_room)
{
	if (sqlite3_value_type(v) == SQLITE_FLOAT)
		return slice_of(ret_room, number_text(sqlite3_value_double(v), ret_room));
	/* Not sqlite3_value_text(), which copies the text to add a NUL. */
	const void *p = sqlite3_value_blob(v);
	size_t n = (size_t)sqlite3_value_bytes(v);
	/* SQLite counts a call as one instruction, whatever the size of its arguments. */
	if (n > SHORT_BYTES)
		allowance_spend(n);
	return slice_of(p ? p : "", n);
}

static struct slice bytes_of(sqlite3_value *v)
{
	const void *p = sqlite3_value_blob(v);

	return slice_of(p ? p : "", (size_t)sqlite3_value_bytes(v));
}

int64_t argument_int(sqlite3_value *v)
{
	int type = sqlite3_value_type(v);
	struct decimal d;
	bool cut;

	uint64_t large;

	if (argument_large(v, &large))
		return (int64_t)large;
	if (argument_is_exact(v) && argument_decimal(v, &d))
		return d.negative ? decimal_int(&d, &cut) : (int64_t)decimal_unsigned(&d, &cut);
	return type == SQLITE_INTEGER ? sqlite3_value_int64(v)
	       : type == SQLITE_FLOAT && sqlite3_value_subtype(v) == SUBTYPE_DOUBLE
		       ? number_round(nearbyint(sqlite3_value_double(v)))
	       : type == SQLITE_FLOAT ? number_round(sqlite3_value_double(v))
	       : type == SQLITE_NULL  ? 0
				      : number_read_int(bytes_of(v));
}

bool argument_large(sqlite3_value *v, uint64_t *ret)
{
	return sqlite3_value_type(v) == SQLITE_BLOB && number_read_large(bytes_of(v), ret);
}

uint64_t argument_bits(sqlite3_value *v)
{
	int type = sqlite3_value_type(v);
	struct decimal d;
	bool cut;

	if (type == SQLITE_FLOAT && argument_decimal(v, &d) && !d.negative)
		return decimal_unsigned(&d, &cut);
	if (type == SQLITE_FLOAT && sqlite3_value_double(v) >= 0x1p63)
		return sqlite3_value_double(v) < 0x1p64 ? (uint64_t)sqlite3_value_double(v)
							: UINT64_MAX;
	return (uint64_t)argument_int(v);
}

double argument_double(sqlite3_value *v)
{
	int type = sqlite3_value_type(v);
	uint64_t large;

	if (argument_large(v, &large))
		return (double)large;
	return type == SQLITE_INTEGER || type == SQLITE_FLOAT ? sqlite3_value_double(v)
	       : type == SQLITE_NULL			      ? 0
							      : number_of_text(bytes_of(v));
}

bool argument_is_exact(sqlite3_value *v)
{
	return sqlite3_value_type(v) == SQLITE_TEXT && sqlite3_value_subtype(v) & SUBTYPE_SCALE;
}

/* In a numeric context, a date and time in column format, "2024-01-05 10:11:12", is
 * 20240105101112. */
static bool read_moment(struct slice text, struct decimal *ret)
{
	struct moment m;
	bool date = text.n >= 10 && text.p[4] == '-' && text.p[7] == '-';
	bool time = text.n >= 8 && text.p[2] == ':' && text.p[5] == ':';

	if ((!date && !time) || !moment_read_any(text, &m))
		return false;
	*ret = decimal_of_int(moment_number(&m));
	return true;
}

bool argument_decimal(sqlite3_value *v, struct decimal *ret)
{
	char text[NUMBER_TEXT_MAX];

	if (sqlite3_value_type(v) == SQLITE_INTEGER) {
		*ret = decimal_of_int(sqlite3_value_int64(v));
		return true;
	}
	uint64_t large;

	if (argument_large(v, &large)) {
		*ret = decimal_of_unsigned(large);
		return true;
	}
	if (argument_is_exact(v))
		return decimal_read(bytes_of(v), ret) > 0;
	if (sqlite3_value_type(v) == SQLITE_TEXT)
		return read_moment(bytes_of(v), ret);
	if (sqlite3_value_type(v) != SQLITE_FLOAT || sqlite3_value_subtype(v) == SUBTYPE_DOUBLE)
		return false;
	double real = sqlite3_value_double(v);
	return decimal_of_double(real, ret) ||
	       decimal_read(slice_of(text, number_text(real, text)), ret) > 0;
}

unsigned argument_scale(sqlite3_value *v, const struct decimal *d)
{
	unsigned subtype = sqlite3_value_subtype(v);

	return subtype & SUBTYPE_SCALE ? subtype & ~SUBTYPE_SCALE : d->scale;
}

static void take_fraction(double v, struct moment *m)
{
	m->micro = moment_micro_of_number(v);
	m->digits = 0;
	for (int rest = m->micro; rest > 0; rest = rest * 10 % 1000000)
		m->digits++;
}

bool argument_date(sqlite3_value *v, struct moment *ret)
{
	int type = sqlite3_value_type(v);

	if (type == SQLITE_NULL)
		return false;
	if (type == SQLITE_TEXT || type == SQLITE_BLOB)
		return moment_read(bytes_of(v), ret);
	double number = sqlite3_value_double(v);
	if (!(number >= 0 && number < 1e15) || !moment_of_number((int64_t)number, ret))
		return false;
	if (type == SQLITE_FLOAT && ret->time)
		take_fraction(number, ret);
	return true;
}

/* A date without a time means midnight at its start. */
static bool is_plain_date(struct slice s)
{
	return s.n == 10 && s.p[4] == '-' && s.p[7] == '-';
}

bool argument_time(sqlite3_value *v, struct moment *ret)
{
	int type = sqlite3_value_type(v);

	if (type == SQLITE_NULL)
		return false;
	if (type == SQLITE_TEXT || type == SQLITE_BLOB) {
		struct slice text = bytes_of(v);
		if (!is_plain_date(text))
			return moment_read_time(text, ret);
		*ret = (struct moment){.time = true};
		return true;
	}
	double number = sqlite3_value_double(v);
	if (!moment_time_of_number((int64_t)fmax(-1e15, fmin(number, 1e15)), ret))
		return false;
	ret->negative |= number < 0;
	if (type == SQLITE_FLOAT && ret->micro == 0)
		take_fraction(number, ret);
	return true;
}

bool argument_any(sqlite3_value *v, struct moment *ret)
{
	int type = sqlite3_value_type(v);

	if (type == SQLITE_TEXT || type == SQLITE_BLOB)
		return moment_read_any(bytes_of(v), ret);
	return argument_date(v, ret);
}

void result_init(sqlite3_context *c, struct buf *b)
{
	buf_init(b, (size_t)sqlite3_limit(sqlite3_context_db_handle(c), SQLITE_LIMIT_LENGTH, -1));
}

static void free_result(void *p)
{
	allowance_hold(-(int64_t)malloc_usable_size(p));
	free(p);
}

static void finish(sqlite3_context *c, struct buf *b, bool binary)
{
	if (buf_ok(b) && b->data)
		allowance_hold((int64_t)malloc_usable_size(b->data));
	if (!buf_ok(b))
		sqlite3_result_error_toobig(c);
	else if (binary)
		sqlite3_result_blob64(c, b->data ? (void *)b->data : "", b->len,
				      b->data ? free_result : SQLITE_STATIC);
	else
		sqlite3_result_text64(c, b->data ? (char *)b->data : "", b->len,
				      b->data ? free_result : SQLITE_STATIC, SQLITE_UTF8);
	if (buf_ok(b))
		b->data = NULL; /* SQLite owns it now */
	buf_done(b);
}

void result_text(sqlite3_context *c, struct buf *b)
{
	finish(c, b, false);
}

void result_blob(sqlite3_context *c, struct buf *b)
{
	finish(c, b, true);
}

void result_slice(sqlite3_context *c, struct slice text, bool binary)
{
	if (binary)
		sqlite3_result_blob64(c, text.p, text.n, SQLITE_TRANSIENT);
	else
		sqlite3_result_text64(c, (const char *)text.p, text.n, SQLITE_TRANSIENT,
				      SQLITE_UTF8);
}

void result_moment(sqlite3_context *c, const struct moment *m)
{
	char text[MOMENT_TEXT_MAX];

	result_slice(c, slice_of(text, moment_text(m, text)), false);
}

static void mark_scale(sqlite3_context *c, unsigned scale)
{
	unsigned most = scale < DECIMAL_SCALE_MAX ? scale : DECIMAL_SCALE_MAX;

	sqlite3_result_subtype(c, SUBTYPE_SCALE | most);
}

void result_unsigned(sqlite3_context *c, uint64_t v)
{
	uint8_t bytes[NUMBER_LARGE_BYTES];

	if (v <= INT64_MAX) {
		sqlite3_result_int64(c, (int64_t)v);
		return;
	}
	number_write_large(v, bytes);
	sqlite3_result_blob(c, bytes, sizeof bytes, SQLITE_TRANSIENT);
}

void result_decimal(sqlite3_context *c, const struct decimal *d, unsigned scale)
{
	bool cut = true;
	double v;
	int64_t whole = d->scale == 0 ? decimal_int(d, &cut) : 0;

	if (!cut) {
		sqlite3_result_int64(c, whole);
		mark_scale(c, scale);
		return;
	}
	uint64_t large = d->scale == 0 ? decimal_unsigned(d, &cut) : 0;
	if (!cut) {
		result_unsigned(c, large);
	} else if (decimal_as_double(d, &v)) {
		sqlite3_result_double(c, v);
	} else {
		result_exact(c, d, scale);
		return;
	}
	mark_scale(c, scale);
}

void result_exact(sqlite3_context *c, const struct decimal *d, unsigned scale)
{
	char text[DECIMAL_TEXT_MAX];

	result_slice(c, slice_of(text, decimal_text(d, text)), false);
	mark_scale(c, scale);
}

void result_double(sqlite3_context *c, double v)
{
	if (!isfinite(v)) {
		result_fail(c, REASON_DOUBLE_RANGE, "DOUBLE value is out of range");
		return;
	}
	sqlite3_result_double(c, v);
	sqlite3_result_subtype(c, SUBTYPE_DOUBLE);
}

void result_error(sqlite3_context *c, unsigned number, const char *state, const char *fmt, ...)
{
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	err_vset(&e, ERR_SQL, fmt, ap);
	va_end(ap);
	condition_set(&e, number, state);
	errors_raise(c, &e);
}

void result_fail(sqlite3_context *c, enum reason reason, const char *text)
{
	struct err e;

	err_because(&e, ERR_SQL, reason, NULL, "%s", text);
	errors_raise(c, &e);
}

void result_wrong_arguments(sqlite3_context *c, const char *function)
{
	struct err e;

	err_because(&e, ERR_SQL, REASON_ARGUMENT_COUNT, function,
		    "wrong number of arguments to function %s", function);
	errors_raise(c, &e);
}

void result_value(sqlite3_context *c, const struct value *v)
{
	switch (v->type) {
	case VALUE_NULL:
		sqlite3_result_null(c);
		break;
	case VALUE_INT:
		sqlite3_result_int64(c, v->i);
		break;
	case VALUE_REAL:
		sqlite3_result_double(c, v->r);
		break;
	default:
		result_slice(c, slice_of(v->s.n ? (const void *)v->s.p : "", v->s.n),
			     v->type == VALUE_BLOB);
	}
}
