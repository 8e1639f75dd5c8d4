/* my_sformat(format, x…): functions.h. The format is that of the library {fmt}, with fields
 * {[place][:[[fill]align][sign][#][0][width][.precision][type]]}. A format that is wrong, or does
 * not suit its values, makes NULL; so do the types c, a and L, and widths that are fields. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "common/mysql/text.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT_MAX 16777216 /* a width or a precision */
#define REAL_DIGITS 17	   /* significant digits that identify any double */

struct format_spec {
	struct slice fill;
	char align, sign, type; /* 0: not given */
	bool prefixed, zeros;
	int width, precision; /* -1: not given */
};

/* The next character if it is one of these; else 0. */
static char take(const char **at, const char *of)
{
	return **at && strchr(of, **at) ? *(*at)++ : 0;
}

static int take_count(const char **at)
{
	int n = isdigit((uint8_t) * *at) ? 0 : -1;

	for (; isdigit((uint8_t) * *at) && n <= COUNT_MAX; (*at)++)
		n = 10 * n + (**at - '0');
	return n;
}

/* Parses from after the argument position through the closing brace. */
static bool take_field(const char **at, struct format_spec *ret)
{
	struct format_spec f = {.fill = slice_str(" "), .width = -1, .precision = -1};

	if (take(at, ":")) {
		struct slice first = text_left(slice_of(*at, strnlen(*at, 4)), 1, false);
		if (**at != '}' && (*at)[first.n] && strchr("<>^", (*at)[first.n])) {
			f.fill = first;
			*at += first.n;
		}
		f.align = take(at, "<>^");
		f.sign = take(at, "+- ");
		f.prefixed = take(at, "#");
		f.zeros = take(at, "0");
		f.width = take_count(at);
		if (take(at, ".") && (f.precision = take_count(at)) < 0)
			return false;
		f.type = take(at, "sdxXobBeEfFgG");
	}
	*ret = f;
	return take(at, "}") && f.width <= COUNT_MAX && f.precision <= COUNT_MAX;
}

static void put_digits(struct buf *b, uint64_t v, char type)
{
	if (tolower(type) != 'b') {
		buf_printf(b,
			   type == 'x'	 ? "%" PRIx64
			   : type == 'X' ? "%" PRIX64
			   : type == 'o' ? "%" PRIo64
					 : "%" PRIu64,
			   v);
		return;
	}
	for (int bit = 63 - __builtin_clzll(v | 1); bit >= 0; bit--)
		buf_append(b, v >> bit & 1 ? "1" : "0", 1);
}

/* Uses the fewest digits that distinguish it from all other doubles. */
static void put_shortest(struct buf *b, double v)
{
	char text[NUMBER_TEXT_MAX];
	int behind = -1;

	do
		snprintf(text, sizeof text, "%.*e", ++behind, v);
	while (behind + 1 < REAL_DIGITS && strtod(text, NULL) != v);
	const char *e = strchr(text, 'e');
	int exponent = e ? (int)strtol(e + 1, NULL, 10) : 0;
	if (exponent < -4 || exponent >= 16)
		buf_printf(b, "%s", text);
	else
		buf_printf(b, "%.*f", behind > exponent ? behind - exponent : 0, v);
}

static void put_real(struct buf *b, double v, const struct format_spec *f)
{
	int type = tolower(f->type), precision = f->precision < 0 ? 6 : f->precision;
	size_t from = b->len;

	if (!type && f->precision < 0)
		put_shortest(b, v);
	else
		buf_printf(b, type == 'f' ? "%.*f" : type == 'e' ? "%.*e" : "%.*g", precision, v);
	for (size_t i = from; i < b->len && isupper(f->type); i++)
		b->data[i] = (uint8_t)toupper(b->data[i]);
}

/* Writes the value without padding. *ret_lead: the number of bytes before any leading zeros. false:
 * the field does not suit such a value. */
static bool put_value(struct buf *b, sqlite3_value *v, const struct format_spec *f,
		      size_t *ret_lead)
{
	bool whole = sqlite3_value_type(v) == SQLITE_INTEGER;
	char room[NUMBER_TEXT_MAX];

	if (!whole && sqlite3_value_type(v) != SQLITE_FLOAT) {
		struct slice text = argument_text(v, room);
		text = f->precision < 0 ? text : text_left(text, f->precision, false);
		buf_append(b, text.p, text.n);
		return !f->sign && !f->prefixed && !f->zeros && (!f->type || f->type == 's');
	}
	if ((f->type && !strchr(whole ? "dxXobB" : "eEfFgG", f->type)) ||
	    (whole && f->precision >= 0))
		return false;
	if (signbit(sqlite3_value_double(v)))
		buf_append(b, "-", 1);
	else if (f->sign && f->sign != '-')
		buf_append(b, &f->sign, 1);
	if (whole && f->prefixed && f->type && f->type != 'd')
		buf_printf(b, "0%.*s", f->type != 'o', &f->type);
	*ret_lead = b->len;
	int64_t i = sqlite3_value_int64(v);
	if (whole)
		put_digits(b, i < 0 ? -(uint64_t)i : (uint64_t)i, f->type);
	else
		put_real(b, fabs(sqlite3_value_double(v)), f);
	return true;
}

static void fill(struct buf *b, struct slice with, int64_t n)
{
	for (; n > 0 && buf_ok(b); n--)
		buf_append(b, with.p, with.n);
}

static bool put_field(struct buf *b, sqlite3_value *v, const struct format_spec *f)
{
	bool number =
		sqlite3_value_type(v) == SQLITE_INTEGER || sqlite3_value_type(v) == SQLITE_FLOAT;
	char align = f->align ? f->align : number ? '>' : '<';
	struct slice with = f->zeros ? slice_str("0") : f->fill;
	struct buf text;
	size_t lead = 0;

	buf_init(&text, b->max);
	bool suits = put_value(&text, v, f, &lead);
	int64_t missing = f->width - text_length(buf_slice(&text), false);
	int64_t before = align == '>' ? missing : align == '^' ? missing / 2 : 0;
	lead = f->zeros && !f->align ? lead : 0;
	buf_append(b, text.data, lead);
	fill(b, with, before);
	if (text.len > lead)
		buf_append(b, text.data + lead, text.len - lead);
	fill(b, with, missing - before);
	b->failed |= !buf_ok(&text);
	buf_done(&text);
	return suits;
}

static bool put_all(struct buf *b, const char *at, int n, sqlite3_value **values)
{
	bool placed = false;
	int next = 0;

	while (*at && buf_ok(b)) {
		char c = *at++;
		if ((c != '{' && c != '}') || *at == c) {
			at += c == '{' || c == '}';
			buf_append(b, &c, 1);
			continue;
		}
		struct format_spec f;
		int place = take_count(&at);
		placed |= place >= 0;
		place = place < 0 ? next++ : place;
		if (c == '}' || (placed && next) || place >= n || !take_field(&at, &f) ||
		    !put_field(b, values[place], &f))
			return false;
	}
	return true;
}

static void sformat(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf b;

	if (argument_missing(c, n, 1) || argument_any_null(n, values))
		return;
	const char *format = (const char *)sqlite3_value_text(values[0]);
	result_init(c, &b);
	if (format && put_all(&b, format, n - 1, values + 1))
		result_text(c, &b);
	else
		buf_done(&b);
}

const struct function_row sformat_functions[] = {{"my_sformat", -1, sformat, NULL, false}, {0}};
