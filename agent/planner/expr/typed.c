#include "agent/planner/expr/typed.h"

#include "agent/planner/expr/collate.h"

#define DIGITS_KEPT 15 /* in SQLite's numbers */

struct operands operands_new(struct emit *m, uint32_t n)
{
	struct typed *of = emit_memory(m, n * sizeof *of);

	return (struct operands){of, of ? n : 0};
}

const struct term *operands_list(struct emit *m, struct operands all)
{
	struct term *list = term_list(m, ",");

	for (uint32_t i = 0; i < all.n; i++)
		term_add(m, list, all.of[i].term);
	return list;
}

bool operands_not_null(struct operands all)
{
	for (uint32_t i = 0; i < all.n; i++)
		if (!all.of[i].not_null)
			return false;
	return true;
}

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

	t.literal = t.bare = t.not_null = true;
	t.type.length = (uint32_t)length;
	if (my_type_binary(t.type))
		t.coercion = 4; /* as of any string */
	return t;
}

struct typed typed_truth(bool not_null)
{
	struct typed t = typed_of(MY_INT);

	t.type.length = 1;
	t.truth = true;
	t.not_null = not_null;
	return t;
}

bool typed_is_null(struct typed t)
{
	return t.type.base == MY_NULL;
}

bool typed_is_text(struct typed t)
{
	return my_type_text(t.type);
}

bool typed_is_choice(struct typed t)
{
	return t.type.base == MY_ENUM || t.type.base == MY_SET;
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
	const struct scope_column *c = t.bare ? t.column : NULL;

	return c && c->column && !(c->table && c->table->is_view);
}

/* This type and the next are recognized by their length, which a subquery's column preserves. */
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
	/* COALESCE(price, 0) stays a FLOAT. */
	if (a.type.base == MY_FLOAT && b.literal && b.type.base == MY_INT && b.type.length <= 6)
		b.type.base = MY_MEDIUMINT;
	if (b.type.base == MY_FLOAT && a.literal && a.type.base == MY_INT && a.type.length <= 6)
		a.type.base = MY_MEDIUMINT;
	/* A literal's length does not include a sign, so add one for it. */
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

void typed_align_signs(const struct emit *m, struct my_type *a, struct my_type *b)
{
	struct my_type *natural = a->is_unsigned ? a : b;

	if (m->c->session->variables->defaults.compat && my_type_whole(*a) && my_type_whole(*b) &&
	    a->is_unsigned != b->is_unsigned && natural->base < MY_BIGINT)
		*natural = my_type(natural->base + 1);
}

struct typed typed_common(struct typed a, struct typed b)
{
	struct typed t = a;
	bool numbers = my_type_number(a.type) && my_type_number(b.type);

	if (typed_is_null(a))
		t = b;
	else if (typed_is_null(b))
		t = a;
	else if (a.param && typed_is_text(b)) /* a parameter beside a string becomes a string */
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
	else if (t.type.base == MY_GEOMETRY)
		t.type = my_type_common(a.type, b.type);
	else if (!numbers && (t.type.length < a.type.length || t.type.length < b.type.length))
		t.type.length = a.type.length > b.type.length ? a.type.length : b.type.length;
	t.not_null = a.not_null && b.not_null;
	t.declared = (a.declared || typed_is_null(a)) && (b.declared || typed_is_null(b));
	t.dated = t.dated && (b.dated || typed_is_null(b));
	t.quotient = t.type.base == MY_DECIMAL && (a.quotient || b.quotient);
	t.fraction = is_any_number(t) && (a.fraction || b.fraction);
	t.literal = t.bare = t.param = t.digits = t.hex = t.truth = t.marked = t.small = false;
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
	if (typed_is_choice(t)) { /* only a column has ENUM or SET positions */
		t.type.length = emit_values_length(t.type);
		t.type.base = MY_VARCHAR;
		t.type.values_n = 0;
		t.type.values = NULL;
	}
	t.type.zerofill = false;
	t.literal = t.bare = t.param = t.truth = t.small = false;
	t.column = NULL;
	t.table = NULL;
	return t;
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
	r.dated = !my_type_moment(r.type);
	return r;
}
