/* The sides of a comparison: how MySQL compares values of their types, and the conversions that
 * makes SQLite compare so. compare.c has the comparisons. */
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/parameter.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/zone.h"

#include <math.h>
#include <string.h>

#define DIGITS_OF_REAL 15
#define DIGITS_OF_FLOAT 7 /* of an integer that it holds exactly */

enum way {
	AS_THEY_ARE,
	AS_NUMBERS, /* this and the next three compare numbers */
	AS_DOUBLES,
	AS_KEYS,
	AS_ORDERED,
	AS_TEXTS,
	AS_BYTES,
	AS_MOMENTS
};

static bool is_free(struct typed t)
{
	return typed_is_kept(t) && t.column->flags & MY_FREE;
}

static enum way way_alone(struct typed t)
{
	if (t.type.base == MY_UNKNOWN && is_free(t))
		return AS_THEY_ARE; /* the column's affinity converts the other side */
	return typed_is_number(t)	? AS_NUMBERS
	       : my_type_moment(t.type) ? AS_MOMENTS
	       : my_type_text(t.type)	? AS_TEXTS
	       : my_type_binary(t.type) ? AS_BYTES
					: AS_THEY_ARE;
}

/* Of an exact number, before the point. */
static bool has_few_digits(struct typed t)
{
	return t.type.base != MY_UNKNOWN && typed_digits(t) <= DIGITS_OF_REAL;
}

/* Is it a legacy DECIMAL column of 16 to 20 digits? It stores a fraction as the nearest double, and
 * a comparison with the same fraction must still match. */
static bool rounds(struct typed t)
{
	return typed_is_kept(t) && t.type.base == MY_DECIMAL && t.type.legacy &&
	       t.type.length > DIGITS_OF_REAL && t.type.scale > 0;
}

/* Does my_number(x) compare with all of the column's values as the long number x does? Then the
 * column stays as it is, so that its index serves. */
static bool stands_in(struct typed column, struct typed x)
{
	if (is_free(column))
		return !typed_is_number(column) || x.type.base != MY_DECIMAL || x.type.scale == 0 ||
		       has_few_digits(x) || !my_type_whole(column.column->column->type);
	if (!typed_is_kept(column) || typed_is_large(column))
		return false;
	/* From 2^52 on no real lies between two whole numbers. */
	return rounds(column) || has_few_digits(column) || has_few_digits(x) ||
	       (column.type.base == MY_BIGINT && x.type.scale == 0);
}

/* Could one side be a large integer stored as a blob, which SQLite sorts after all numbers, and the
 * other a double of 2^63 or more? */
static bool may_pass(struct typed bytes, struct typed real)
{
	if (!typed_is_large(bytes) || real.small || real.hex || my_type_whole(real.type))
		return false;
	if (real.type.base == MY_DECIMAL)
		return !has_few_digits(real);
	/* An indexed column compared with = is exempt, as my_number() turns a string into the same
	 * blob. The index misses a computed double of 2^63 or more, which equals about a thousand
	 * keys. */
	return !(bytes.equated || real.equated) || !typed_is_kept(bytes) ||
	       !(bytes.column->flags & (MY_FIRST_IN_KEY | MY_IN_PRIMARY)) ||
	       (real.literal && typed_is_double(real));
}

/* SQLite's numbers, large integers and the texts of long decimals have no common order but
 * my_order's. */
static bool is_ordered(struct typed a, struct typed b)
{
	return (typed_is_long(a) && !stands_in(b, a)) || may_pass(a, b) ||
	       (way_alone(a) != AS_NUMBERS && a.type.base != MY_UNKNOWN && !a.small && !a.hex &&
		!rounds(b) && (b.type.base == MY_DECIMAL || b.type.base == MY_UNKNOWN) &&
		!has_few_digits(b));
}

/* Decimals that are stored as keys are compared as such, unless their keys differ in form. */
static enum way way_of_keys(struct typed a, struct typed b)
{
	return a.keyed && b.keyed &&
			       (a.type.scale != b.type.scale || a.type.length != b.type.length)
		       ? AS_ORDERED
		       : AS_KEYS;
}

/* Must the integer be rounded to a double, as in MySQL? SQLite compares the two exactly. An
 * equality stays exact, so that it can use an index. */
static bool rounds_beside(struct typed whole, struct typed real)
{
	return whole.type.base == MY_BIGINT && !whole.literal && !real.literal && !real.small &&
	       typed_digits(whole) > DIGITS_OF_REAL && !whole.equated;
}

/* A stored FLOAT has its shortest digits, but IFNULL(x, 0) has all those of the double. */
static bool is_computed_single(struct typed t)
{
	return typed_is_single(t) && t.type.scale == MY_SCALE_NONE && !typed_is_kept(t);
}

/* MySQL compares with a double as doubles; most numbers are compared so by SQLite, too. */
static bool is_inexact(struct typed a, struct typed b)
{
	struct typed other = typed_is_single(a) ? b : a;
	bool exact =
		other.literal && my_type_whole(other.type) && other.type.length <= DIGITS_OF_FLOAT;

	return (typed_is_double(a) || typed_is_double(b)) &&
	       (a.keyed || b.keyed || typed_is_long(a) || typed_is_long(b) || may_pass(a, b) ||
		may_pass(b, a) || rounds_beside(a, b) || rounds_beside(b, a) ||
		way_alone(a) != way_alone(b) || is_computed_single(a) || is_computed_single(b) ||
		(typed_is_single(a) != typed_is_single(b) && !exact));
}

/* A FLOAT(8,2) is compared by the digits that it shows, if the other number has a scale too. */
static struct typed as_fixed(struct typed t, struct typed with)
{
	if (t.type.base == MY_FLOAT && t.type.scale < MY_SCALE_NONE && my_type_number(with.type) &&
	    with.type.scale != MY_SCALE_NONE)
		t.type.base = MY_DOUBLE;
	return t;
}

static struct typed as_compared(struct typed t)
{
	if (t.dated && typed_is_text(t))
		return typed_of(MY_DOUBLE);
	return typed_is_choice(t) ? typed_of(MY_BIGINT) : t;
}

static enum way way_of_numbers(struct typed a, struct typed b)
{
	if (my_type_whole(a.type) && my_type_whole(b.type) && !a.digits && !b.digits &&
	    !typed_is_large(a) && !typed_is_large(b))
		return AS_NUMBERS; /* the usual case, quickly */

	a = as_compared(as_fixed(a, b));
	b = as_compared(as_fixed(b, a));
	return is_inexact(a, b)			      ? AS_DOUBLES
	       : a.keyed || b.keyed		      ? way_of_keys(a, b)
	       : is_ordered(a, b) || is_ordered(b, a) ? AS_ORDERED
						      : AS_NUMBERS;
}

/* One of them is a parameter, or of a table with SQLite's rules. */
static enum way way_of_unknown(struct typed unknown, struct typed b)
{
	if (typed_is_single(b))
		return AS_DOUBLES;
	if (b.keyed)
		return AS_KEYS;
	if (unknown.param)
		return typed_is_long(b) ? AS_ORDERED : way_alone(b);
	if (b.param)
		return AS_THEY_ARE;
	if (is_free(unknown) && unknown.column->column->type.base == MY_DOUBLE &&
	    (typed_is_long(b) || typed_is_large(b)))
		return AS_DOUBLES;
	if (is_free(unknown) && my_type_whole(unknown.column->column->type) &&
	    (b.fraction || (typed_is_long(b) && !stands_in(unknown, b))))
		return AS_ORDERED; /* from 2^52 on, a real has no fraction */
	if (typed_is_kept(unknown))
		return typed_is_long(b) ? AS_NUMBERS : AS_THEY_ARE;
	return typed_is_long(b) || typed_is_large(b) ? AS_ORDERED : AS_THEY_ARE;
}

/* Bytes that are made of literals, CONCAT('a', CHAR(10)), take a column's collation. */
static bool yields(struct typed bytes, struct typed text)
{
	return my_type_binary(bytes.type) && bytes.coercion == 4 && typed_is_text(text) &&
	       text.coercion < 4;
}

/* BINARY x stays a string, which suits other strings only if their bytes are UTF-8. */
static bool is_recoded(struct typed text, struct typed with)
{
	return with.type.collation == COLLATION_BINARY && collate_charset(text.type);
}

/* Beside a numeric column, a date is a number such as 20240229. */
static bool counts(struct typed t, struct typed with)
{
	return my_type_moment(t.type) && with.column && my_type_number(with.type) &&
	       with.type.base != MY_YEAR;
}

unsigned compare_way(struct typed a, struct typed b)
{
	enum way x = way_alone(a), y = way_alone(b);

	if (counts(a, b) || counts(b, a))
		return AS_DOUBLES;
	if (typed_is_null(a) || typed_is_null(b))
		return AS_THEY_ARE;
	if (a.way || b.way)
		return a.way ? a.way : b.way;
	if (x == AS_THEY_ARE || y == AS_THEY_ARE)
		return x == AS_THEY_ARE ? way_of_unknown(a, b) : way_of_unknown(b, a);
	if (x == AS_MOMENTS || y == AS_MOMENTS)
		return AS_MOMENTS;
	if (x == AS_NUMBERS || y == AS_NUMBERS)
		return way_of_numbers(a, b);
	if (yields(a, b) || yields(b, a))
		return AS_TEXTS;
	if (a.hex != b.hex && (x == AS_TEXTS || y == AS_TEXTS))
		return AS_TEXTS;
	if (x == AS_TEXTS && y == AS_TEXTS && (is_recoded(a, b) || is_recoded(b, a)))
		return AS_BYTES;
	return x == AS_BYTES ? x : y;
}

uint8_t compare_common_way(unsigned ways)
{
	const unsigned of_numbers = 1u << AS_THEY_ARE | 1u << AS_NUMBERS | 1u << AS_DOUBLES |
				    1u << AS_KEYS | 1u << AS_ORDERED;

	if (ways & ~of_numbers || !(ways & (ways - 1)) || ways < 1u << AS_DOUBLES)
		return 0;
	return ways & 1u << AS_DOUBLES ? AS_DOUBLES : AS_ORDERED;
}

/* --- literals, converted in the plan --- */

/* The form that values get beside `t`: "d" for a DATE column, "t" for a TIME, else "s". */
static char form_of(struct typed t)
{
	return t.type.base == MY_TIME				    ? 't'
	       : t.type.base == MY_DATE && compare_holds_moments(t) ? 'd'
								    : 's';
}

static const struct term *literal_moment(struct emit *m, const struct ast *x, struct typed with)
{
	char text[MOMENT_TEXT_MAX], form = form_of(with);
	struct moment v;
	bool number = x->kind == AST_INTEGER, ok;

	if (number) {
		int64_t n = number_read_int(x->text);
		ok = form == 't' ? moment_time_of_number(n, &v) : moment_of_number(n, &v);
	} else {
		ok = moment_read_by(
			x->text, clock_rules(m) | (form == 't' ? MOMENT_TIME : MOMENT_BOUND), &v);
		if (ok && form == 't')
			moment_drop_date(&v);
	}
	if (!ok && (number || form == 't'))
		return NULL;
	/* Compared with a date, an invalid string counts as 0000-00-00. */
	if (!ok)
		v = (struct moment){.date = true};
	else if (with.utc)
		clock_to_utc(m, &v);
	moment_fit(&v, form, compare_holds_moments(with) ? with.type.scale : 0);
	return term_text(m, emit_keep(m, slice_of(text, moment_text(&v, text))));
}

/* Is it a short decimal that always is the nearest real? */
static bool is_exact_decimal(const struct emit *m, struct typed t)
{
	if (!my_type_may_be_misread(t.type) || (t.literal && t.bare) || is_free(t))
		return false;
	return typed_is_kept(t) ? constant_is_exact_for(m, t.type)
				: constant_is_exact_in_expression(m);
}

static bool needs_exact_reading(const struct emit *m, struct slice digits, struct typed with)
{
	if (typed_is_single(with) && with.type.scale == MY_SCALE_NONE)
		with.type.base = MY_DOUBLE;
	if (is_exact_decimal(m, with))
		return constant_may_be_misread(digits);
	if (with.keyed)
		return emit_is_revised(m) && constant_may_be_misread(digits);
	return typed_is_double(with) && constant_is_exact_for(m, with.type) && !with.literal &&
	       !is_free(with) && constant_may_be_misread(digits);
}

/* The number that a text is worth. Whole ones keep all their digits. */
static const struct term *literal_number(struct emit *m, struct slice text, struct typed with)
{
	bool exponent = memchr(text.p, 'e', text.n) || memchr(text.p, 'E', text.n), negative;
	char digits[NUMBER_TEXT_MAX];
	double v = number_of_text(text);

	convert_warn_text(m, text);
	if (v >= 0x1p63 && v <= 0x1p64 && !exponent && !memchr(text.p, '.', text.n))
		return term_unsigned(m, number_from_base(text, 10, &negative));
	if (v > -9.2e18 && v < 9.2e18 && v == (double)(int64_t)v)
		return term_number(m, exponent ? (int64_t)v : number_read_int(text));
	text = emit_keep(m, slice_of(digits, number_text(v, digits)));
	return needs_exact_reading(m, text, with) ? TERM(m, "my_double('%')", text)
						  : term_sql(m, text);
}

static bool is_small(struct slice text)
{
	return fabs(number_of_text(text)) < TYPED_SMALL;
}

/* '9007199254740993' beside an integer: literal_number keeps its digits. */
static bool is_whole(struct slice text, struct typed with)
{
	double v = number_of_text(text);

	return my_type_whole(with.type) && v > -9.2e18 && v <= 0x1p64 &&
	       (v < 9.2e18 || (v >= 0x1p63 && !memchr(text.p, '.', text.n) &&
			       !memchr(text.p, 'e', text.n) && !memchr(text.p, 'E', text.n)));
}

/* An INTEGER or TEXT node in the form of `with`. NULL: it is converted like any other value. */
static const struct term *literal(struct emit *m, const struct ast *x, struct typed with)
{
	const struct my_collation *c = collation_of(with.type.collation);
	int64_t year = with.type.base == MY_YEAR ? number_round(number_of_text(x->text)) : 0;
	struct slice text = x->text;
	bool zero = with.type.base == MY_YEAR && x->kind == AST_TEXT &&
		    (slice_eq(text, slice_str("0")) || slice_eq(text, slice_str("00")));

	if (zero || (year >= 1 && year <= 99)) /* 24 is 2024 */
		return term_number(m, year + (year < 70 ? 2000 : 1900));
	if (my_type_moment(with.type))
		return (m->stored && with.utc) || clock_moves(m, x) ? NULL
								    : literal_moment(m, x, with);
	if (with.hex || x->kind != AST_TEXT)
		return NULL;

	switch (way_alone(with)) {
	case AS_NUMBERS:
		if (m->stored || m->locals || typed_is_long(with) || with.keyed ||
		    (!is_small(text) && !is_whole(text, with)))
			return NULL;
		return literal_number(m, text, with);
	case AS_BYTES:
		return collate_charset(collate_literal(m, x).type) ? NULL : term_blob(m, text);
	case AS_TEXTS:
		/* Trailing spaces do not count here, and stored values seldom have any. */
		while (with.type.legacy && c && c->pads && text.n && text.p[text.n - 1] == ' ')
			text.n--;
		return term_text(m, text);
	default:
		return NULL;
	}
}

/* --- conversions --- */

bool compare_holds_moments(struct typed t)
{
	return t.column && t.bare && my_type_moment(t.type);
}

/* Whether date or time column `t` is at least as precise as `with`, which is then converted. */
bool compare_holds_more(struct typed t, struct typed with)
{
	if (t.utc != with.utc) /* the other one is converted in any case */
		return t.utc;
	return t.type.base == MY_DATE || with.type.base == MY_DATE
		       ? t.type.base != MY_DATE || with.type.base == MY_DATE
		       : t.type.scale >= with.type.scale;
}

/* A TIME that is compared with a date gets today's date. The exception is a TIME column and a
 * literal, of which only the time is used. */
static bool needs_date(struct typed t, struct typed with)
{
	return t.type.base == MY_TIME && my_type_moment(with.type) && with.type.base != MY_TIME &&
	       !(t.column && with.literal);
}

/* How a date or time is converted: `form` is for my_fit, and 0 if it stays as it is. */
struct fitting {
	char form;
	uint8_t scale;
};

static struct fitting as_moment(struct typed t, struct typed with)
{
	bool to_utc = with.utc && !t.utc;

	if (needs_date(t, with))
		t = typed_of(MY_DATETIME);
	else if (needs_date(with, t))
		with = typed_of(MY_DATETIME);
	if (compare_holds_moments(t) && !to_utc &&
	    (!compare_holds_moments(with) || compare_holds_more(t, with)))
		return (struct fitting){0};

	struct typed like =
		compare_holds_moments(with) || with.type.base == MY_TIME || !my_type_moment(t.type)
			? with
			: t;
	return (struct fitting){form_of(like), compare_holds_moments(like) ? like.type.scale : 0};
}

/* These return a form for TERM, or NULL if the value stays as it is. */

/* A BINARY or VARBINARY column. MySQL lets a strict write compare any BLOB with a number. */
static bool is_short_bytes(const struct emit *m, struct typed t)
{
	return (t.type.base == MY_BINARY || t.type.base == MY_VARBINARY) && t.column &&
	       !(t.column->flags & MY_FREE) && !m->in_rule;
}

/* A strict write fails if the string is not a number. */
static const char *from_string(const struct emit *m, struct typed t)
{
	if (m->strict && is_short_bytes(m, t))
		return "my_sure_number(CAST(% AS TEXT))";
	return m->strict && typed_is_text(t) ? "my_sure_number(%)" : "my_number(%)";
}

static const char *as_number(const struct emit *m, struct typed t, struct typed with)
{
	if (t.param && typed_is_kept(with) && my_type_number(with.type) && !typed_is_large(with) &&
	    !is_exact_decimal(m, with))
		return NULL; /* SQLite's own conversion */
	if (typed_is_long(t) && rounds(with) && t.type.scale > 0)
		return "my_double(%)";
	if (typed_is_long(t)) /* a subquery loses the mark by which my_number() knows a decimal */
		return t.digits ? "my_number(my_exact('%'))" : "my_number(my_exact(%))";
	if (t.hex)
		return "my_bits(%)";
	return t.param || typed_is_text(t) || my_type_binary(t.type) ? from_string(m, t) : NULL;
}

static const char *as_double(const struct emit *m, struct typed t)
{
	bool text = typed_is_text(t) || my_type_binary(t.type);
	bool sure = m->strict && is_short_bytes(m, t);
	bool inexact = typed_is_long(t) || typed_is_large(t) || t.type.base == MY_BIGINT;

	return typed_is_single(t)  ? "my_single(%)"
	       : t.keyed	   ? "my_double(my_exact(%))"
	       : t.hex		   ? "my_bits(%)"
	       : sure		   ? "my_double(my_sure_number(CAST(% AS TEXT)))"
	       : text && m->strict ? "my_double(my_sure_number(%))"
	       : text || t.param   ? "my_double(my_number(%))"
	       : t.digits	   ? "my_double('%')"
	       : inexact	   ? "my_double(%)"
				   : NULL;
}

static const char *as_text(struct typed t, struct typed with)
{
	if (my_type_binary(t.type) || (t.param && !with.column))
		return "CAST(% AS TEXT)";
	return t.type.base == MY_JSON && !t.column ? "my_json_unquote(%)" : NULL;
}

static bool is_misread(struct emit *m, struct typed t, struct typed with)
{
	const struct ast *x = t.literal && t.bare ? t.node : NULL;

	if (is_exact_decimal(m, with) && t.digits)
		return false; /* its nearest real could be that of a shorter number */
	if (is_exact_decimal(m, with) && constant_is_misread_decimal(m, t))
		return true;
	if (x && x->kind == AST_OP && x->word == S_MINUS && !x->first->next)
		x = x->first;
	return x && (x->kind == AST_DECIMAL || x->kind == AST_FLOAT) &&
	       needs_exact_reading(m, x->text, with);
}

static const char *conversion(struct emit *m, struct typed t, struct typed with)
{
	const char *exact = t.digits ? "'%'" : t.hex ? "my_bits(%)" : "%";
	enum way way = compare_way(t, with);

	if ((way == AS_NUMBERS || way == AS_DOUBLES) && is_misread(m, t, with))
		return "my_double('%')";
	switch (way) {
	case AS_NUMBERS:
		return as_number(m, t, with);
	case AS_DOUBLES:
		return as_double(m, as_fixed(t, with));
	case AS_KEYS:
		return t.keyed ? NULL : is_misread(m, t, with) ? "'%'" : exact;
	case AS_ORDERED:
		return !t.hex && (typed_is_text(t) || my_type_binary(t.type)) ? from_string(m, t)
									      : exact;
	case AS_MOMENTS:
		return as_moment(t, with).form ? "%" : NULL;
	case AS_BYTES:
		return t.column && my_type_binary(t.type) ? NULL : "CAST(% AS BLOB)";
	case AS_TEXTS:
		return as_text(t, with);
	default:
		return NULL;
	}
}

/* Is `t` converted to a number first? ENUM and SET are, when compared with any number. */
static bool has_places(struct typed t, struct typed with)
{
	return ((typed_is_choice(t) || (t.dated && typed_is_text(t))) &&
		my_type_number(with.type)) ||
	       counts(t, with);
}

static struct typed by_places(struct emit *m, struct typed t, struct typed with)
{
	if (!has_places(t, with))
		return t;

	struct typed number = convert_to_number(m, clock_local(m, t));
	return my_type_moment(t.type)
		       ? convert_to_number(m, typed_with(typed_of(MY_DOUBLE), number.term))
		       : number;
}

struct typed compare_convert(struct emit *m, struct typed t, struct typed with)
{
	t = compare_require_time(m, by_places(m, t, with), with);

	const char *form = conversion(m, t, with);
	enum way way = compare_way(t, with);
	struct typed v = my_type_number(with.type) ? convert_unquote(m, t) : t;

	m->warns |= typed_is_text(t) && my_type_number(with.type);
	if (form && way >= AS_NUMBERS && way <= AS_ORDERED && !(m->strict && is_short_bytes(m, t)))
		v = convert_from_bytes(m, v);
	/* my_as_decimal() keeps all digits, and does not read '09:30:00' as a time. */
	if (typed_is_text(t) && with.keyed && with.type.length - with.type.scale < 35 &&
	    !m->function_limit)
		v.term = TERM(m, m->strict ? "my_as_decimal(%,65,30,1)" : "my_as_decimal(%,65,30)",
			      v);
	/* MySQL rounds no number here, and a time only for a column. */
	bool time = with.type.base == MY_TIME;
	if (my_type_moment(with.type) && !my_type_number(t.type) && (!time || with.column))
		v = clock_read(m, v, time);
	else if (my_type_moment(with.type))
		v = clock_in_zone(m, v);
	if (needs_date(t, with))
		v = clock_date(m, v);
	if (way == AS_MOMENTS && with.utc && !t.utc)
		v = clock_utc(m, v);
	if (way == AS_BYTES && collate_charset(t.type))
		v = collate_bytes(m, v);
	if (way == AS_TEXTS && my_type_binary(t.type))
		return collate_decode(m, v, with);
	if (!form)
		return typed_with(t, v.term);

	v.term = TERM(m, form, v);
	if (way == AS_KEYS)
		return VALUE(m, t, "my_key(%,%,%)", v, with.type.length - with.type.scale,
			     with.type.scale);
	if (way == AS_MOMENTS) {
		struct fitting f = as_moment(t, with);
		if (f.form != 't' && (t.column || !(t.literal || t.dated || m->in_rule)) &&
		    t.type.base >= MY_CHAR && t.type.base != MY_JSON && !emit_is_legacy(m))
			v.term = TERM(m, "my_or_zero(%)", v);
		return VALUE(m, t, "my_fit(%,'%',%)", v,
			     f.form == 't'   ? "t"
			     : f.form == 'd' ? "d"
					     : "s",
			     f.scale);
	}
	return VALUE(m, t, way == AS_ORDERED ? "my_order(%)" : "%", v);
}

struct typed compare_json_key(struct emit *m, struct typed t)
{
	return VALUE(m, typed_of(MY_UNKNOWN), "my_json_key(%)",
		     convert_to_json(m, convert_decode(m, t)));
}

struct typed compare_with_any(struct emit *m, struct typed t)
{
	if (!(typed_is_number(t) || my_type_moment(t.type)) || m->function_limit)
		return t;
	if (typed_is_number(t))
		t.way = typed_is_double(t) ? AS_DOUBLES : AS_ORDERED;
	return compare_convert(m, t, t);
}

struct typed compare_side(struct emit *m, struct typed t, struct typed with)
{
	const struct ast *x = t.node;
	const struct term *fitted = NULL;

	if (x->kind == AST_INTEGER && with.column && with.column->flags & MY_FREE && !with.way &&
	    !typed_is_long(with)) {
		t = VALUE(m, typed_of(MY_BIGINT), "%",
			  x->text); /* SQLite's rules: even a large one is no blob */
		t.small = true;
		return t;
	}
	if (x->kind == AST_TEXT || x->kind == AST_INTEGER)
		fitted = literal(m, x, with);
	if (fitted) {
		t = x->kind == AST_TEXT ? collate_literal(m, x) : typed_of(MY_BIGINT);
		t.literal = t.bare = t.not_null = t.small = true;
		return typed_with(
			t,
			with.way ? compare_convert(m, typed_with(typed_of(MY_BIGINT), fitted), with)
					   .term
				 : fitted);
	}

	t = parameter_beside(m, t, with);
	return compare_convert(m, with.settled ? convert_settle(m, t) : t, with);
}

static bool orders(const char *operation)
{
	return (strchr("<>", *operation) && strcmp(operation, "<>") != 0) ||
	       strcmp(operation, "between") == 0;
}

/* Equal times have equal texts, so that an index serves for those. */
static bool orders_times(struct typed a, struct typed b, const char *operation)
{
	bool a_time = a.type.base == MY_TIME, b_time = b.type.base == MY_TIME;

	return orders(operation) && (a_time || b_time) && !needs_date(a, b) && !needs_date(b, a);
}

bool compare_converts(struct emit *m, struct typed left, struct typed right)
{
	return has_places(left, right) || conversion(m, left, right);
}

/* SQLite passes a COLLATE inside an operand on to the comparison, unless that has its own. */
static const char *collation_of_keys(struct typed left, struct typed right)
{
	if (left.keyed && my_type_spills(left.type))
		return ""; /* convert_to_key */
	return !left.keyed && my_type_spills(right.type) ? COLLATE_DECIMALS : " COLLATE BINARY";
}

const struct term *compare_left(struct emit *m, struct typed left, struct typed right,
				const char *operation)
{
	const char *collation = orders_times(left, right, operation) ? COLLATE_TIMES : "";

	if (compare_way(left, right) == AS_KEYS)
		collation = collation_of_keys(left, right);
	if (compare_way(left, right) == AS_TEXTS ||
	    (left.param && right.param && collate_folds(left, right))) {
		collate_mix(m, left, right, operation);
		collation = (orders(operation) && !m->function_limit ? collate_of_range
								     : collate_of)(left, right);
	}
	if (compare_converts(m, left, right))
		left = compare_convert(m, left, right);
	return *collation ? TERM(m, "%%", left, collation) : left.term;
}
