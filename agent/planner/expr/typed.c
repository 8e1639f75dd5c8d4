#include "agent/planner/expr/typed.h"

#include "agent/planner/expr/argument.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/times.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 128  /* of a text in a warning */
#define DIGITS_KEPT 15 /* in SQLite's numbers */

struct typed typed_of(enum my_base base)
{
	struct typed t = {.type = my_type(base)};

	t.coercion = base == MY_NULL ? 6 : my_type_text(t.type) ? 4 : 5;
	if (base == MY_DECIMAL)
		t.type.length = DIGITS_MAX;
	return t;
}

struct typed typed_constant(enum my_base base, size_t length)
{
	struct typed t = typed_of(base);

	t.literal = t.plain = t.not_null = true;
	t.type.length = (uint32_t)length;
	return t;
}

struct typed typed_truth(void)
{
	struct typed t = typed_of(MY_INT);

	t.type.length = 1;
	t.truth = true;
	return t;
}

void typed_warn_text(struct emit *m, struct slice text)
{
	struct slice s = text;

	while (s.n > 0 && s.p[0] == ' ')
		s = slice_of(s.p + 1, s.n - 1);
	size_t n = number_length(s), end = n;
	while (end < s.n && s.p[end] == ' ')
		end++;
	int shown = (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX);
	if (n > 0 && end == s.n)
		return;
	if (m->strict)
		emit_fail(m, 1292, "22007", "Truncated incorrect DECIMAL value: '%.*s'", shown,
			  (const char *)text.p);
	else
		emit_warning(m, 1292, "Truncated incorrect DECIMAL value: '%.*s'", shown, text.p);
}

bool typed_is_null(struct typed t)
{
	return t.type.base == MY_NULL;
}

bool typed_is_text(struct typed t)
{
	return my_type_text(t.type);
}

bool typed_is_json(const struct emit *m, struct typed t)
{
	return t.type.base == MY_JSON && !t.type.legacy && !emit_is_legacy(m);
}

bool typed_is_double(struct typed t)
{
	return t.type.base == MY_FLOAT || t.type.base == MY_DOUBLE;
}

bool typed_is_single(struct typed t)
{
	return t.type.base == MY_FLOAT && !t.marked;
}

bool typed_is_kept(struct typed t)
{
	const struct scope_column *c = t.plain ? t.column : NULL;

	return c && c->column && !(c->table && c->table->is_view);
}

/* These two are marked by their length, which stays with a column of a subquery. */
struct typed typed_any_number(void)
{
	struct typed t = typed_of(MY_UNKNOWN);

	t.type.length = DIGITS_MAX;
	return t;
}

struct typed typed_declared_number(void)
{
	struct typed t = typed_of(MY_UNKNOWN);

	t.type.length = DIGITS_KEPT;
	return t;
}

static bool is_any_number(struct typed t)
{
	return t.type.base == MY_UNKNOWN && t.type.length == DIGITS_MAX;
}

bool typed_is_number(struct typed t)
{
	return my_type_number(t.type) || is_any_number(t) ||
	       (t.type.base == MY_UNKNOWN && t.type.length == DIGITS_KEPT);
}

bool typed_is_long(struct typed t)
{
	return t.digits || is_any_number(t) ||
	       (t.type.base == MY_DECIMAL && !t.literal && !t.keyed && !typed_is_kept(t) &&
		(t.quotient || t.type.length > DIGITS_KEPT));
}

bool typed_is_large(struct typed t)
{
	return t.type.base == MY_BIT || (t.type.base == MY_BIGINT && t.type.is_unsigned);
}

uint32_t typed_digits(struct typed t)
{
	uint32_t n = t.type.length;

	if (t.type.base == MY_DECIMAL)
		n -= n > t.type.scale ? t.type.scale : n;
	else if (my_type_whole(t.type) && !t.literal && !t.type.is_unsigned &&
		 t.type.base <= MY_BIGINT)
		n--;
	return n > 0 ? n : 1;
}

uint32_t typed_length(struct typed t)
{
	uint32_t fraction = t.type.scale > 0 && t.type.scale < MY_SCALE_NONE;

	switch (t.type.base) {
	case MY_NULL:
		return 0;
	case MY_DECIMAL:
		return t.type.length + fraction + !t.type.is_unsigned;
	case MY_DATE:
		return 10;
	case MY_TIME:
		return 10 + fraction + t.type.scale;
	case MY_DATETIME:
	case MY_TIMESTAMP:
		return 19 + fraction + t.type.scale;
	case MY_ENUM:
	case MY_SET:
		return emit_values_length(t.type);
	default:
		/* The width of INT(2) bounds nothing. */
		if (t.column && t.type.base <= MY_BIGINT &&
		    t.type.length < my_type(t.type.base).length - 1)
			return my_type(t.type.base).length;
		return t.type.length;
	}
}

struct typed typed_whole(uint32_t length, bool is_unsigned)
{
	struct typed t = typed_of(length < 10 ? MY_INT : MY_BIGINT);

	t.type.length = length;
	t.type.is_unsigned = is_unsigned;
	return t;
}

static struct typed common_number(struct typed a, struct typed b)
{
	/* A literal has no room for a sign. */
	a.type.length += a.literal && my_type_whole(a.type) && !a.type.is_unsigned;
	b.type.length += b.literal && my_type_whole(b.type) && !b.type.is_unsigned;
	struct my_type type = my_type_common(a.type, b.type);
	struct typed t = typed_of(type.base);
	t.type = type;
	return t;
}

/* Is a value that is one of these two a number that SQLite cannot compare? */
static bool may_be_long(struct typed a, struct typed b)
{
	return (typed_is_long(a) || typed_is_large(a) || (a.param && typed_is_number(b))) &&
	       (my_type_number(b.type) || b.type.base <= MY_NULL);
}

struct typed typed_common(struct typed a, struct typed b)
{
	struct typed t = a;
	bool numbers = my_type_number(a.type) && my_type_number(b.type);

	if (typed_is_null(a))
		t = b;
	else if (typed_is_null(b))
		t = a;
	else if (a.param && typed_is_text(b)) /* among texts, whatever it is will be one */
		t = b;
	else if (b.param && typed_is_text(a))
		t = a;
	else if (a.type.base == MY_UNKNOWN || b.type.base == MY_UNKNOWN)
		t = typed_of(MY_UNKNOWN);
	else if (numbers)
		t = common_number(a, b);
	else if (my_type_moment(a.type) && my_type_moment(b.type) && a.type.base != b.type.base)
		t = typed_of(MY_DATETIME);
	else if (a.type.base != b.type.base)
		t = typed_of(my_type_binary(a.type) || my_type_binary(b.type) ? MY_VARBINARY
									      : MY_VARCHAR);
	t.mixed =
		typed_is_text(t) && (a.mixed || b.mixed || typed_is_large(a) || typed_is_large(b));
	if (typed_is_text(t)) {
		struct typed text = typed_is_text(a) ? a : b;
		if (typed_is_text(text) && text.coercion == t.coercion)
			collate_copy(&t, text); /* a literal's: the session's */
		collate_join(&t, a);
		collate_join(&t, b);
	}
	if (!numbers)
		t.type.scale = a.type.scale > b.type.scale ? a.type.scale : b.type.scale;
	if (t.type.base == MY_UNKNOWN)
		t.type.length = may_be_long(a, b) || may_be_long(b, a) ? DIGITS_MAX
				: (typed_is_number(a) || typed_is_null(a)) &&
						(typed_is_number(b) || typed_is_null(b))
					? DIGITS_KEPT
					: 0;
	else if (!numbers && (t.type.length < a.type.length || t.type.length < b.type.length))
		t.type.length = a.type.length > b.type.length ? a.type.length : b.type.length;
	t.not_null = a.not_null && b.not_null;
	t.quotient = t.type.base == MY_DECIMAL && (a.quotient || b.quotient);
	t.literal = t.plain = t.param = t.digits = t.hex = t.truth = t.marked = t.small = false;
	t.column = NULL;
	t.table = NULL;
	t.utc = t.keyed = false;
	return t.type.base == MY_YEAR ? t : typed_result(t);
}

struct typed typed_result(struct typed t)
{
	if (t.type.base == MY_BIT || t.type.base == MY_YEAR) {
		uint32_t length = t.type.length;
		t.type = my_type(length < 10 ? MY_INT : MY_BIGINT);
		t.type.is_unsigned = true;
		t.type.length = length;
	}
	if (t.type.base == MY_ENUM || t.type.base == MY_SET) { /* only a column has places */
		t.type.length = emit_values_length(t.type);
		t.type.base = MY_VARCHAR;
		t.type.values_n = 0;
		t.type.values = NULL;
	}
	t.type.zerofill = false;
	t.literal = t.plain = t.param = t.truth = t.small = false;
	t.column = NULL;
	t.table = NULL;
	return t;
}

void typed_unmix(struct emit *m, size_t at, struct typed *t)
{
	if (t->mixed)
		emit_wrap(m, at, "my_digits(", ")");
	t->mixed = false;
}

struct typed typed_shifted(struct typed t, unsigned unit)
{
	bool days = unit == W_DAY || unit == W_WEEK || unit == W_MONTH || unit == W_QUARTER ||
		    unit == W_YEAR || unit == W_YEAR_MONTH;
	bool micro = unit == W_MICROSECOND || unit == W_SECOND_MICROSECOND ||
		     unit == W_MINUTE_MICROSECOND || unit == W_HOUR_MICROSECOND ||
		     unit == W_DAY_MICROSECOND;
	struct typed r = typed_of(t.type.base == MY_DATE && days ? MY_DATE
				  : t.type.base == MY_TIME	 ? MY_TIME
				  : my_type_moment(t.type)	 ? MY_DATETIME
								 : MY_VARCHAR);

	if (my_type_moment(r.type))
		r.type.scale = micro ? 6 : my_type_moment(t.type) ? t.type.scale : 0;
	else
		r.type.length = 26;
	return r;
}

void typed_unquote(struct emit *m, size_t at, struct typed t)
{
	if (t.type.base == MY_JSON && !(t.column && t.type.legacy))
		emit_wrap(m, at, "my_json_number(", ")");
}

void typed_unquote_whole(struct emit *m, size_t at, struct typed t)
{
	if (typed_is_json(m, t))
		emit_wrap(m, at, "my_json_number(", ",1)");
}

#define KEY_BEFORE "CAST("
#define KEY_AFTER " AS TEXT) COLLATE my2_decimal"

bool typed_key(struct emit *m, size_t at, struct my_type type)
{
	if (my_type_spills(type))
		emit_wrap(m, at, KEY_BEFORE, KEY_AFTER);
	return my_type_spills(type) || my_type_keyed(type);
}

void typed_unkey(struct emit *m, size_t at, struct typed *t)
{
	if (!t->keyed)
		return;
	if (my_type_spills(t->type) && emit_ok(m)) {
		emit_turn(m, at, at + strlen(KEY_BEFORE));
		buf_cut(m->out, m->out->len - strlen(KEY_AFTER KEY_BEFORE));
	}
	emit_wrap(m, at, "my_exact(", ")");
	t->keyed = t->plain = false;
}

/* The places of ENUM's values, from 1; the bits of SET's. */
static void values_as_number(struct emit *m, size_t at, struct typed *t)
{
	bool set = t->type.base == MY_SET;

	emit_insert(m, at, set ? "my_set_bits(" : "(CASE ");
	for (uint32_t i = 0; i < t->type.values_n; i++) {
		emit_put(m, set ? "," : " WHEN ");
		emit_text(m, t->type.values[i]);
		if (!set)
			emit_printf(m, " THEN %u", i + 1);
	}
	emit_put(m, set ? ")" : " WHEN '' THEN 0 END)");
	*t = typed_of(MY_BIGINT);
}

void typed_as_number(struct emit *m, size_t at, struct typed *t)
{
	bool not_null = t->not_null;
	uint8_t digits = t->type.scale;

	if (t->type.base == MY_ENUM || t->type.base == MY_SET) {
		values_as_number(m, at, t);
		return;
	}
	if (t->digits) {
		emit_wrap(m, at, "my_exact('", "')");
	} else if (t->column && t->plain && typed_is_long(*t)) {
		emit_wrap(m, at, "my_exact(", ")");
	} else if (t->hex) {
		emit_wrap(m, at, "my_bits(", ")");
		*t = typed_of(MY_BIGINT);
		t->type.is_unsigned = true;
	} else if (my_type_moment(t->type)) {
		emit_wrap(m, at, "my_moment_number(", ")");
		uint8_t scale = t->type.scale;
		*t = typed_of(scale ? MY_DECIMAL : MY_BIGINT);
		t->type.scale = scale;
	} else if (t->type.base == MY_FLOAT && !t->marked) {
		emit_wrap(m, at, "my_single(", ")");
		*t = typed_of(MY_DOUBLE);
		t->type.scale = digits;
		t->marked = true;
	} else if (typed_is_text(*t) || my_type_binary(t->type) ||
		   (typed_is_double(*t) && !t->marked)) {
		m->warns |= typed_is_text(*t);
		typed_unquote(m, at, *t);
		emit_wrap(m, at, "my_double(", m->strict && typed_is_text(*t) ? ",1)" : ")");
		bool has_scale = typed_is_double(*t);
		*t = typed_of(MY_DOUBLE);
		t->type.scale = has_scale ? digits : MY_SCALE_NONE;
		t->marked = true;
	}
	t->not_null = not_null;
	t->digits = t->plain = t->literal = t->small = false;
}

void typed_as_text(struct emit *m, size_t at, struct typed *t)
{
	char after[24];

	if (t->digits) {
		/* A text of these digits is what MySQL shows. */
		emit_wrap(m, at, "'", "'");
	} else if (t->type.base == MY_DECIMAL ||
		   (typed_is_double(*t) && t->type.scale < MY_SCALE_NONE)) {
		snprintf(after, sizeof after, ",%u)", t->type.scale);
		emit_wrap(m, at, "my_fixed(", after);
	} else if (t->type.base == MY_FLOAT && t->type.scale == MY_SCALE_NONE) {
		emit_wrap(m, at, "my_float(", ")");
	} else if (t->type.base == MY_BIT) {
		snprintf(after, sizeof after, ",%u)", (t->type.length + 7) / 8);
		emit_wrap(m, at, "my_bytes(", after);
		*t = typed_of(MY_VARBINARY);
		t->coercion = 2;
	} else if (typed_is_large(*t)) {
		emit_wrap(m, at, "my_digits(", ")");
	}
	if (t->type.zerofill || t->type.base == MY_YEAR) {
		snprintf(after, sizeof after, ",%u)", t->type.length + (t->type.scale > 0));
		emit_wrap(m, at, "my_digits(", after);
	}
	t->digits = t->quotient = false;
}

void typed_as_json(struct emit *m, size_t at, struct typed *t)
{
	if (t->type.base == MY_JSON) {
		emit_wrap(m, at, "my_json(", ")");
	} else if (t->truth) {
		emit_wrap(m, at, "my_json_bool(", ")");
	} else if (t->type.base == MY_DECIMAL || (typed_is_large(*t) && t->type.base != MY_BIT)) {
		typed_as_text(m, at, t);
		emit_wrap(m, at, "my_json(", ")");
	} else if (typed_is_double(*t)) {
		typed_as_number(m, at, t);
	} else {
		argument_show_digits(m, at, t, 6);
	}
}

void typed_settle(struct emit *m, size_t at, struct typed *t)
{
	char after[24];

	if (t->digits) {
		emit_wrap(m, at, "my_exact('", "')");
		t->literal = false;
	} else if (t->quotient && t->type.base == MY_UNKNOWN) {
		emit_wrap(m, at, "my_settled(", ")");
	} else if (t->quotient) {
		snprintf(after, sizeof after, ",%u)", t->type.scale);
		if (t->column) /* of a subquery, where it has lost its mark */
			emit_wrap(m, at, "my_exact(", ")");
		emit_wrap(m, at, "my_round(", after);
	}
	t->digits = t->quotient = false;
}

void typed_as_sorted(struct emit *m, size_t at, struct typed *t)
{
	if (t->type.base == MY_ENUM || t->type.base == MY_SET || t->type.base == MY_TIME) {
		typed_as_number(m, at, t);
	} else if (typed_is_long(*t)) {
		typed_settle(m, at, t);
		emit_wrap(m, at, "my_order(", ")");
	} else if (typed_is_json(m, *t)) {
		emit_wrap(m, at, "my_json_key(my_json(", "))");
		*t = typed_of(MY_BLOB);
	} else if (typed_is_text(*t)) {
		emit_put(m, collate_order(*t));
	}
}

void typed_for_column(struct emit *m, size_t at, struct typed *t, const struct my_type *column)
{
	bool date = column->base == MY_DATE || column->base == MY_DATETIME ||
		    column->base == MY_TIMESTAMP;
	bool chosen = t->type.base == MY_ENUM || t->type.base == MY_SET;
	bool text = column->base >= MY_CHAR && column->base != MY_ENUM && column->base != MY_SET;

	if (my_type_number(t->type) && t->type.base != MY_BIT && text) {
		if (t->type.base == MY_DOUBLE && !t->column)
			t->type.scale = MY_SCALE_NONE;
		typed_as_text(m, at, t); /* 1.10 + 1.1 is the text 2.20 */
	} else if ((chosen && my_type_number(*column)) ||
		   (typed_is_single(*t) &&
		    (column->base == MY_DOUBLE || column->base == MY_DECIMAL))) {
		typed_as_number(m, at, t);
	} else if (my_type_moment(t->type) && my_type_number(*column) && column->base != MY_YEAR) {
		if (my_type_whole(*column))
			times_to_seconds(m, at, t);
		typed_as_number(m, at, t);
	} else if (typed_is_json(m, *t) && my_type_number(*column)) {
		(my_type_whole(*column) ? typed_unquote_whole : typed_unquote)(m, at, *t);
	} else if (typed_is_double(*t) && my_type_whole(*column)) {
		/* Of a double, halves go to the even number. */
		emit_wrap(m, at,
			  typed_is_single(*t) ? "my_round(my_single(" : "my_round(my_double(",
			  "))");
		t->column = NULL;
	} else if (date) {
		clock_read(m, at, *t);
		clock_date(m, at, t);
	} else if (t->type.base == MY_DATE && column->base == MY_TIME) {
		emit_wrap(m, at, "my_time(", ")");
		*t = typed_of(MY_TIME);
	}
}
