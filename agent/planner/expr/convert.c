#include "agent/planner/expr/convert.h"

#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/times.h"
#include "common/mysql/number.h"

#define SHOWN_MAX 128 /* of a string in a warning */

struct typed convert_to_key(struct emit *m, struct typed t)
{
	m->inexact_decimals |= my_type_may_be_misread(t.type) && !t.type.corrected;
	t.keyed = my_type_spills(t.type) || my_type_keyed(t.type);
	return my_type_spills(t.type) ? VALUE(m, t, "CAST(% AS TEXT)" COLLATE_DECIMALS, t) : t;
}

struct typed convert_from_key(struct emit *m, struct typed t)
{
	if (!t.keyed)
		return t;
	t.keyed = t.bare = false;
	return VALUE(m, t, "my_exact(%)",
		     my_type_spills(t.type) ? term_first_operand(t.term) : t.term);
}

struct typed convert_decode(struct emit *m, struct typed t)
{
	return clock_local(m, convert_from_key(m, t));
}

static struct typed read_exactly(struct emit *m, struct typed literal)
{
	if (!constant_is_exact_in_expression(m))
		return literal;
	literal.bare = false;
	return VALUE(m, literal, "my_exact('%')", literal);
}

struct typed convert_settle(struct emit *m, struct typed t)
{
	if (t.digits) {
		t.term = TERM(m, "my_exact('%')", t);
		t.literal = false;
	} else if (constant_is_misread_decimal(m, t)) {
		t = read_exactly(m, t);
	} else if (t.quotient && t.type.base == MY_UNKNOWN) {
		t.term = TERM(m, "my_settled(%)", t);
	} else if (t.quotient) { /* a subquery's column has lost its mark */
		t.term = TERM(m, t.column ? "my_round(my_exact(%),%)" : "my_round(%,%)", t,
			      t.type.scale);
	}
	t.digits = t.quotient = false;
	return t;
}

struct typed convert_mark(struct emit *m, struct typed t)
{
	bool marks = t.type.base == MY_DECIMAL && typed_is_long(t) && !m->function_limit;

	return marks ? VALUE(m, t, "my_exact(%)", t) : t;
}

struct typed convert_to_argument(struct emit *m, struct typed t)
{
	if (t.digits) {
		t.term = TERM(m, "my_exact('%')", t);
		t.digits = false;
	} else if (constant_is_misread_decimal(m, t)) {
		t = read_exactly(m, t);
	} else if (t.column && t.bare && typed_is_long(t)) {
		t.term = TERM(m, "my_exact(%)", t);
	} else if (typed_is_double(t) && !t.marked) { /* 2.5e0 is no decimal */
		t.term = TERM(m, typed_is_single(t) ? "my_single(%)" : "my_double(%)", t);
		t.marked = true;
	}
	return t;
}

/* The positions of an ENUM's values, from 1; the bits of a SET's. */
static struct typed choice_to_number(struct emit *m, struct typed t)
{
	bool set = t.type.base == MY_SET;
	struct term *values = term_list(m, "");

	for (uint32_t i = 0; i < t.type.values_n; i++) {
		const struct term *v = term_text(m, t.type.values[i]);
		term_add(m, values, set ? TERM(m, ",%", v) : TERM(m, " WHEN % THEN %", v, i + 1));
	}
	return VALUE(m, typed_of(MY_BIGINT),
		     set ? "my_set_bits(%%)" : "(CASE %% WHEN '' THEN 0 END)", t, values);
}

struct typed convert_from_bytes(struct emit *m, struct typed t)
{
	t = parameter_as_string(m, t);
	/* No string from x'80' on begins with a digit, so all of them are worth 0. */
	return my_type_binary(t.type) && !t.has_hex && emit_may_correct(m)
		       ? VALUE(m, t, "min(%,x'80')", t)
		       : t;
}

struct typed convert_to_number(struct emit *m, struct typed t)
{
	struct typed r;

	t = convert_from_bytes(m, t);
	if (t.type.validated)
		emit_fail(m, 1210, "HY000", "A geometry is not a number; use ST_X or ST_Y");
	if (typed_is_choice(t))
		return choice_to_number(m, t);
	if (t.hex) {
		r = VALUE(m, typed_of(MY_BIGINT), "my_bits(%)", t);
		r.type.is_unsigned = true;
	} else if (my_type_moment(t.type)) {
		r = VALUE(m, typed_of(t.type.scale ? MY_DECIMAL : MY_BIGINT), "my_moment_number(%)",
			  t);
		r.type.scale = t.type.scale;
	} else if (t.dated && typed_is_text(t)) {
		r = VALUE(m, typed_of(MY_DOUBLE), "my_double(my_moment_number(%))", t);
		r.marked = true;
	} else if (typed_is_text(t) || my_type_binary(t.type)) {
		m->warns |= typed_is_text(t);
		r = VALUE(m, typed_of(MY_DOUBLE),
			  m->strict && typed_is_text(t) ? "my_double(%,1)" : "my_double(%)",
			  convert_unquote(m, t));
		r.marked = true;
	} else if (typed_is_double(t) && !t.marked) {
		r = typed_with(typed_of(MY_DOUBLE), convert_to_argument(m, t).term);
		r.type.scale = t.type.scale;
		r.marked = true;
	} else {
		r = convert_to_argument(m, parameter_as_number(m, t));
	}
	r.not_null = t.not_null;
	r.bare = r.literal = r.small = false;
	return r;
}

/* A decimal as a string with all its digits, and at least its type's scale: adding 0.00 pads it. */
static const struct term *open_text(struct emit *m, struct typed t)
{
	const struct term *text = TERM(m, "my_fixed(my_add(%,my_fixed(0,%)))", t, t.type.scale);

	return t.bare ? TERM(m, "iif(typeof(%) IN ('integer','real'),%,%)", t, text, t) : text;
}

struct typed convert_to_text(struct emit *m, struct typed t)
{
	t = parameter_as_string(m, t);
	if (t.digits) {
		t.term = TERM(m, "'%'", t);
	} else if (t.type.open_scale && !t.quotient) {
		t.term = open_text(m, t);
	} else if (t.type.base == MY_DECIMAL ||
		   (typed_is_double(t) && t.type.scale < MY_SCALE_NONE)) {
		t.term = TERM(m, "my_fixed(%,%)", t, t.type.scale);
	} else if (t.type.base == MY_FLOAT && t.type.scale == MY_SCALE_NONE) {
		t.term = TERM(m, "my_float(%)", t);
	} else if (t.type.base == MY_BIT) {
		t = VALUE(m, typed_of(MY_VARBINARY), "my_bytes(%,%)", t, (t.type.length + 7) / 8);
		t.coercion = 2;
	} else if (typed_is_large(t)) {
		t.term = TERM(m, "my_digits(%)", t);
	}
	if (t.type.zerofill || t.type.base == MY_YEAR)
		t.term = TERM(m, "my_digits(%,%)", t,
			      t.type.length + (t.type.base == MY_DECIMAL && t.type.scale > 0));
	t.digits = t.quotient = false;
	return t;
}

struct typed convert_to_json(struct emit *m, struct typed t)
{
	t = parameter_as_string(m, t);
	if (t.type.validated)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'GeoJSON'; use ST_AsText");
	if (t.truth)
		return VALUE(m, t, "my_json_bool(%)", t);
	if (t.type.base == MY_DECIMAL || (typed_is_large(t) && t.type.base != MY_BIT))
		t = convert_to_text(m, t);
	else if (t.type.base != MY_JSON)
		return typed_is_double(t) ? convert_to_number(m, t) : argument_show_digits(m, t, 6);
	return VALUE(m, t, "my_json(%)", t);
}

struct typed convert_to_truth(struct emit *m, struct typed t)
{
	t = t.hex && emit_may_correct(m) ? convert_to_number(m, t) : convert_from_bytes(m, t);
	const struct term *term = parameter_as_number(m, t).term;

	/* '00:00:01' begins with 0 and is true all the same. */
	if (t.hex || t.digits || my_type_moment(t.type) || typed_is_choice(t) ||
	    t.type.base == MY_JSON || t.of_json || (m->strict && typed_is_text(t)))
		term = convert_to_number(m, t).term;
	else if (typed_is_large(t) || (t.type.base == MY_DECIMAL && typed_is_long(t)))
		term = TERM(m, "(%<>0)", t); /* bytes are false */
	return typed_with(typed_truth(t.not_null), term);
}

struct typed convert_to_sorted(struct emit *m, struct typed t)
{
	if (typed_is_choice(t) || t.type.base == MY_TIME)
		return convert_to_number(m, t);
	if (typed_is_long(t)) {
		t = convert_settle(m, t);
		return VALUE(m, t, "my_order(%)", t);
	}
	if (typed_is_json(m, t))
		return VALUE(m, typed_of(MY_BLOB), "my_json_key(my_json(%))", t);
	return collate_sorted(m, t);
}

struct typed convert_unquote(struct emit *m, struct typed t)
{
	bool quoted = t.of_json || (t.type.base == MY_JSON && !(t.column && t.type.legacy));

	return quoted ? VALUE(m, t, "my_json_number(%)", t) : t;
}

struct typed convert_unquote_whole(struct emit *m, struct typed t)
{
	return typed_is_json(m, t) ? VALUE(m, t, "my_json_number(%,1)", t) : t;
}

struct typed convert_for_column(struct emit *m, struct typed t, const struct my_type *column)
{
	bool text = column->base >= MY_CHAR && column->base != MY_ENUM && column->base != MY_SET;
	bool number = my_type_number(*column), whole = my_type_whole(*column);

	t = parameter_stored(m, parameter_extreme(m, t, *column), *column);
	if (my_type_number(t.type) && t.type.base != MY_BIT && text) {
		if (t.type.base == MY_DOUBLE && !t.column)
			t.type.scale = MY_SCALE_NONE;
		t.type.zerofill = false;
		return convert_to_text(m, t); /* 1.10 + 1.1 is the string 2.20 */
	}
	if ((my_type_binary(t.type) || t.type.collation == COLLATION_BINARY) && text &&
	    !column->legacy && collate_charset(*column))
		return collate_convert(m, t, slice_str(collate_charset(*column)));
	if (typed_is_large(t) && !number && emit_is_revised(m)) {
		if (!text) /* a date, or a position in an ENUM or SET */
			return t;
		if (t.column && (column->base == MY_CHAR || column->base == MY_VARCHAR))
			t.type.base = MY_BIGINT; /* a BIT gives its digits */
	}
	if (typed_is_large(t) && !number)
		return convert_to_text(m, t);
	if (typed_is_text(t) &&
	    (my_type_binary(*column) || (column->base == MY_BIT && !typed_is_choice(t))))
		return collate_bytes(m, t);
	if (((typed_is_choice(t) || (t.hex && t.literal)) && number) ||
	    (typed_is_single(t) && (column->base == MY_DOUBLE || column->base == MY_DECIMAL)))
		return convert_to_number(m, t);
	if (my_type_moment(t.type) && number && column->base != MY_YEAR)
		return convert_to_number(m, whole ? times_to_seconds(m, t) : t);
	if (typed_is_json(m, t) && number)
		return whole ? convert_unquote_whole(m, t) : convert_unquote(m, t);
	if (typed_is_double(t) && whole) { /* halves go to the even number */
		t.column = NULL;
		return VALUE(m, t, "my_round(%(%))", typed_is_single(t) ? "my_single" : "my_double",
			     t);
	}
	if (my_type_moment(*column) && column->base != MY_TIME) {
		/* INSERT … SELECT ? returns the parameter as a column of unknown type. */
		t.param |= t.type.base == MY_UNKNOWN && m->statement &&
			   m->statement->kind == AST_INSERT && !m->stored;
		return clock_date(m, clock_in_zone(m, t));
	}
	if (t.type.base == MY_DATE && column->base == MY_TIME)
		return VALUE(m, typed_of(MY_TIME), "my_time(%)", t);
	return t;
}

void convert_warn_text(struct emit *m, struct slice text)
{
	struct slice s = text;

	while (s.n > 0 && s.p[0] == ' ')
		s = slice_from(s, 1);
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
