#include "agent/planner/expr/operator.h"

#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/times.h"
#include "common/mysql/number.h"

#include <string.h>

#define SUM_PARTS_MAX 100   /* SQLite's functions have up to 127 arguments */
#define CONDITIONS_MAX 250  /* in a group; SQLite's trees are up to 1000 high */
#define RESULT_SCALE_MAX 30 /* unless an operand has more, as MariaDB allows */
#define WHAT_MAX 200	    /* of an expression in an error */

struct binary_operator {
	uint16_t word;
	const char *function;
	const char *sign; /* of a bit operation */
};

static const struct binary_operator operations[] = {
	{S_PLUS, "my_add", NULL},	  {S_MINUS, "my_subtract", NULL},
	{S_STAR, "my_multiply", NULL},	  {S_SLASH, "my_divide", NULL},
	{W_DIV, "my_div", NULL},	  {W_MOD, "my_mod", NULL},
	{S_OR, "my_bit_or", "|"},	  {S_AND, "my_bit_and", "&"},
	{S_XOR, "my_bit_xor", "^"},	  {S_LEFT, "my_shift_left", "<"},
	{S_RIGHT, "my_shift_right", ">"},
};

static uint32_t scale_of(struct typed t)
{
	return t.loose ? RESULT_SCALE_MAX : t.type.base == MY_DECIMAL ? t.type.scale : 0;
}

unsigned operator_more_digits(const struct emit *m)
{
	return (unsigned)session_number(m, "div_precision_increment");
}

/* MySQL's rules for the digits of a result. */
static struct typed calculated_decimal(const struct emit *m, unsigned word, struct typed a,
				       struct typed b)
{
	struct typed t = typed_of(MY_DECIMAL);
	uint32_t x = scale_of(a), y = scale_of(b), whole = typed_digits(a), scale;

	if (word == S_SLASH) {
		scale = x + operator_more_digits(m);
		whole += y;
	} else if (word == S_STAR) {
		scale = x + y;
		whole += typed_digits(b);
	} else {
		scale = x > y ? x : y;
		whole = (whole > typed_digits(b) ? whole : typed_digits(b)) + (word != W_MOD);
	}
	uint32_t most = x > RESULT_SCALE_MAX || y > RESULT_SCALE_MAX ? SCALE_MAX : RESULT_SCALE_MAX;
	t.type.scale = (uint8_t)(scale < most ? scale : most);
	t.type.length = whole + scale < DIGITS_MAX ? whole + scale : DIGITS_MAX;
	t.quotient = word == S_SLASH || scale > most || a.quotient || b.quotient;
	t.type.open_scale = a.type.open_scale || b.type.open_scale;
	return t;
}

static bool is_natural(struct typed t)
{
	return t.type.is_unsigned || t.type.base == MY_BIT || t.type.base == MY_YEAR;
}

/* The type of DOUBLE arithmetic. It has the larger scale of the operands if both have a fixed one;
 * most doubles have none. */
static struct typed calculated_double(const struct emit *m, unsigned word, struct typed a,
				      struct typed b)
{
	struct typed t = typed_of(MY_DOUBLE);
	bool fixed = a.type.scale < MY_SCALE_NONE && b.type.scale < MY_SCALE_NONE &&
		     !a.type.open_scale && !b.type.open_scale;
	uint32_t scale = a.type.scale > b.type.scale ? a.type.scale : b.type.scale;

	scale += word == S_SLASH ? operator_more_digits(m) : 0;
	if (fixed && scale < MY_SCALE_NONE)
		t.type.scale = (uint8_t)scale;
	t.type.length = 23;
	t.marked = true;
	return t;
}

static struct typed calculated_whole(const struct emit *m, unsigned word, struct typed a,
				     struct typed b)
{
	uint32_t x = typed_digits(a), y = typed_digits(b), most = x > y ? x : y;

	if (word == W_DIV)
		return typed_whole(x, is_natural(a) || is_natural(b));
	bool natural = (is_natural(a) || (is_natural(b) && word != W_MOD)) &&
		       !(word == S_MINUS && emit_has_mode(m, MODE_NO_UNSIGNED_SUBTRACTION));
	return typed_whole((word == S_STAR  ? x + y
			    : word == W_MOD ? most
					    : most + 1) +
				   !natural,
			   natural);
}

static struct typed calculated(const struct emit *m, unsigned word, struct typed a, struct typed b)
{
	struct typed t;

	if (word == W_DIV) {
		t = calculated_whole(m, word, a, b);
	} else if (typed_is_double(a) || typed_is_double(b) || typed_is_null(a) ||
		   typed_is_null(b)) {
		t = calculated_double(m, word, a, b);
	} else if (word != S_SLASH &&
		   ((a.param && my_type_whole(b.type)) || (b.param && my_type_whole(a.type)))) {
		t = typed_whole(21, is_natural(a.param ? b : a)); /* mostly */
	} else if (a.type.base == MY_UNKNOWN || b.type.base == MY_UNKNOWN) {
		t = typed_any_number();
		t.type.scale = (uint8_t)operator_more_digits(m);
		t.quotient = word == S_SLASH && (a.param || b.param);
		t.fraction = a.fraction || b.fraction ||
			     (!a.param && !b.param && (scale_of(a) || scale_of(b)));
	} else if (word == S_SLASH || a.type.base == MY_DECIMAL || b.type.base == MY_DECIMAL) {
		t = calculated_decimal(m, word, a, b);
	} else {
		t = calculated_whole(m, word, a, b);
	}
	t.not_null = a.not_null && b.not_null && word != W_DIV && word != W_MOD && word != S_SLASH;
	return t;
}

/* For the overflow error of an integer: whether it has a sign, and the expression. */
static const struct term *what(struct emit *m, const struct ast *x, struct typed t)
{
	const struct ast *lifted =
		x->first->next && lift_is(x->first->next) ? x->first->next : NULL;
	size_t n = lifted ? lifted->at - x->at : x->n;
	struct slice text = slice_of(m->sql.p + x->at, n < WHAT_MAX ? n : WHAT_MAX);
	uint8_t *both = emit_memory(m, text.n + 1);

	if (!both)
		return NULL;
	both[0] = t.type.is_unsigned ? 'u' : 's';
	memcpy(both + 1, text.p, text.n);
	const struct term *shown = term_text(m, slice_of(both, text.n + 1));
	return lifted ? TERM(m, "%||?%", shown, (unsigned)lifted->number + 1) : shown;
}

/* If sql_mode says so, division by zero gives a warning, or an error where rows change. */
static struct typed divisor(struct emit *m, struct typed t)
{
	bool writes = m->compiling || m->d->kind == PLAN_READ
			      ? m->strict
			      : m->d->kind == PLAN_WRITE && !m->lax &&
					(m->stored || emit_has_mode(m, MODE_STRICT));

	if (!emit_has_mode(m, MODE_ERROR_FOR_DIVISION_BY_ZERO))
		return t;
	m->warns |= !t.node || t.node->kind != AST_INTEGER || number_of_text(t.node->text) == 0;
	return VALUE(m, t, "my_divisor(%,%)", t, writes);
}

static uint32_t whole_groups(uint32_t digits)
{
	return (digits + 8) / 9 * 9;
}

uint8_t operator_quotient_scale(struct typed t)
{
	uint32_t digits = whole_groups(t.type.scale);

	return (uint8_t)(digits <= SCALE_MAX ? digits : t.type.scale);
}

/* MySQL divides in groups of nine digits, and later operations see them all. */
static uint32_t quotient_digits(const struct emit *m, struct typed a, struct typed b,
				struct typed t)
{
	uint32_t x = a.quotient ? whole_groups(scale_of(a)) : scale_of(a),
		 y = b.quotient ? whole_groups(scale_of(b)) : scale_of(b);
	uint32_t apart = whole_groups(x) + whole_groups(y),
		 together = whole_groups(x + y + operator_more_digits(m));
	uint32_t digits = apart > together ? apart : together;

	return digits <= SCALE_MAX ? digits : t.type.scale > 36 ? t.type.scale : 36;
}

/* A string is read as an integer, and a decimal becomes a signed one. IF and CASE are decimals if
 * they mix signed and unsigned integers, but pass on the bits of the one that they choose. */
static struct typed as_bits(struct emit *m, const struct ast *x, struct typed t)
{
	bool chooses = x->kind == AST_CASE || (x->kind == AST_CALL && call_is(x, "IF"));

	if (t.type.base >= MY_CHAR && t.type.base <= MY_LONGTEXT && !t.dated) {
		m->warns = true;
		return VALUE(m, t, m->strict ? "my_signed(%,1)" : "my_signed(%)", t);
	}
	t = convert_to_number(m, t);
	if (t.type.base == MY_DECIMAL && !t.type.is_unsigned && typed_digits(t) > 18)
		t.term = chooses && !t.type.scale
				 ? TERM(m, "my_unsigned(%)", t)
				 : TERM(m, "my_signed(my_least(9223372036854775807,%))", t);
	return t;
}

static bool is_bytes(const struct emit *m, struct typed t)
{
	return my_type_binary(t.type) && !t.hex && !emit_is_legacy(m);
}

struct typed operator_bits(struct emit *m, const struct ast *x)
{
	struct typed t = resolve(m, x);

	if (is_bytes(m, t))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'bit aggregates of binary "
			  "strings'");
	return as_bits(m, x, t);
}

/* An operation on one or two operands. Binary strings are combined byte by byte, unless all are
 * hexadecimal literals. `sign` names the operation for my_bytewise. */
static struct typed bitwise(struct emit *m, const struct ast *x, const char *function,
			    const char *sign)
{
	const struct ast *second = x->first->next;
	struct typed a = parameter_as_string(m, resolve(m, x->first));
	struct typed b = second ? parameter_as_string(m, resolve(m, second)) : a;
	struct typed t = typed_whole(21, true);
	bool shifts = *sign == '<' || *sign == '>';

	if (shifts ? is_bytes(m, a)
		   : my_type_binary(a.type) && my_type_binary(b.type) &&
			     (is_bytes(m, a) || is_bytes(m, b))) {
		t = typed_of(MY_VARBINARY);
		t.type.length = a.type.length;
		return VALUE(m, t, "my_bytewise('%',%,%)", sign, a,
			     !second  ? term_number(m, 0)
			     : shifts ? as_bits(m, second, b).term
				      : b.term);
	}
	t.not_null = a.not_null && b.not_null;
	a = as_bits(m, x->first, a);
	return second ? VALUE(m, t, "%(%,%)", function, a, as_bits(m, second, b))
		      : VALUE(m, t, "%(%)", function, a);
}

struct typed operator_bit_count(struct emit *m, const struct ast *x)
{
	return typed_with(typed_of(MY_INT), bitwise(m, x, "my_bit_count", "#").term);
}

/* `t` is x, resolved. */
static struct typed operand(struct emit *m, const struct ast *x, struct typed t, struct typed with)
{
	return resolve_as_number(m, parameter_operand(m, x, t, with));
}

static struct typed arithmetic(struct emit *m, const struct ast *x, const char *function)
{
	struct typed left = resolve(m, x->first), right = resolve(m, x->first->next);
	struct typed a = operand(m, x->first, left, right),
		     b = operand(m, x->first->next, right, left);
	struct typed t = calculated(m, x->word, a, b);

	if (x->word == S_SLASH || x->word == W_DIV || x->word == W_MOD)
		b = divisor(m, b);
	if (x->word == S_SLASH && t.type.base == MY_DECIMAL)
		return VALUE(m, t, "%(%,%,%)", function, a, b, quotient_digits(m, a, b, t));
	if (my_type_whole(t.type) && x->word != W_MOD && a.type.base != MY_UNKNOWN &&
	    b.type.base != MY_UNKNOWN)
		return VALUE(m, t, "%(%,%,%)", function, a, b, what(m, x, t));
	return VALUE(m, t, "%(%,%)", function, a, b);
}

static bool is_sum(const struct ast *x)
{
	return x->kind == AST_OP && (x->word == S_PLUS || x->word == S_MINUS) && x->first->next &&
	       x->first->kind != AST_INTERVAL && x->first->next->kind != AST_INTERVAL;
}

/* a + b - c + … as one call, since SQLite's parser limits how deeply calls can nest. */
static struct typed total(struct emit *m, const struct ast *x)
{
	const struct ast *sums[SUM_PARTS_MAX], *first = x;
	struct term *signs = term_list(m, ""), *parts = term_list(m, ",");
	unsigned n = 0;

	for (; n < SUM_PARTS_MAX && is_sum(first); first = first->first)
		sums[n++] = first;
	struct typed t = resolve(m, first);
	while (n-- > 0) {
		struct typed b = resolve(m, sums[n]->first->next);
		if (sums[n]->first == first) {
			t = operand(m, first, t, b);
			term_add(m, parts, t.term);
		}
		b = operand(m, sums[n]->first->next, b, t);
		term_add(m, signs, term_word(m, sums[n]->word == S_PLUS ? "+" : "-"));
		term_add(m, parts, b.term);
		t = calculated(m, sums[n]->word, t, b);
	}
	return VALUE(m, t, "my_total('%',%,%)", signs,
		     my_type_whole(t.type) ? what(m, x, t) : term_word(m, "''"), parts);
}

/* x + INTERVAL 1 DAY, INTERVAL 1 DAY + x */
static struct typed shifted(struct emit *m, const struct ast *x)
{
	bool first = x->first->kind == AST_INTERVAL;
	const struct ast *by = first ? x->first : x->first->next;

	return times_shift(m, first ? x->first->next : x->first, by->first, by->word,
			   x->word == S_MINUS);
}

static struct typed joined(struct emit *m, const struct ast *x)
{
	struct operands parts = resolve_each(m, x->first, NULL, resolve_shown);
	struct typed all = collate_text(m);

	all.not_null = operands_not_null(parts);
	for (uint32_t i = 0; i < parts.n; i++)
		collate_join(&all, parts.of[i]);
	return call_length(m, x, parts, VALUE(m, all, "my_concat(%)", call_many(m, parts)));
}

/* The resolved condition `x` as a part of an OR. SQLite turns an OR of equalities into IN, with one
 * collation for all, which this prevents where it matters. `collated_n` is m's from before `x`. */
static const struct term *alternative(struct emit *m, const struct ast *x, const struct term *t,
				      unsigned collated_n)
{
	bool equates = x->kind == AST_OP && (x->word == S_EQ || x->word == W_IN);

	return equates && m->collated_n > collated_n && !m->function_limit ? TERM(m, "(% AND 1)", t)
									   : t;
}

/* The conditions of a chain. SQLite rejects a tree that is too high, so they stand in groups. */
struct chain {
	resolver *how;
	struct term *groups, *group;
	unsigned n;
	bool not_null;
};

/* It omits the parentheses of (a OR b) OR c, which cost SQLite's parser depth. */
static void add_conditions(struct emit *m, struct chain *c, const struct ast *x)
{
	for (const struct ast *part = x->first; part; part = part->next) {
		if (part->kind == AST_OP && part->word == x->word) {
			add_conditions(m, c, part);
			continue;
		}
		if (c->n++ % CONDITIONS_MAX == 0) {
			c->group = term_list(m, x->word == W_AND ? " AND " : " OR ");
			term_add(m, c->groups, TERM(m, "(%)", c->group));
		}
		unsigned collated_n = m->collated_n;
		m->guarded += c->n > 1;
		struct typed t = c->how(m, part);
		m->guarded -= c->n > 1;
		term_add(m, c->group,
			 x->word == W_OR ? alternative(m, part, t.term, collated_n) : t.term);
		c->not_null &= t.not_null;
	}
}

struct typed operator_logic(struct emit *m, const struct ast *x, resolver *how)
{
	struct chain c = {.how = how,
			  .groups = term_list(m, x->word == W_AND ? " AND " : " OR "),
			  .not_null = true};
	unsigned deferred_n = m->d->deferred_n;

	add_conditions(m, &c, x);
	if (m->d->deferred_n > deferred_n) /* only as a condition does SQLite skip the right side */
		return VALUE(m, typed_truth(false), "CASE WHEN % THEN 1 WHEN NOT (%) THEN 0 END",
			     c.groups, c.groups);
	return VALUE(m, typed_truth(c.not_null), c.n > CONDITIONS_MAX ? "(%)" : "%", c.groups);
}

static struct typed logic(struct emit *m, const struct ast *x, const char *form)
{
	struct operands all = resolve_each(m, x->first, NULL, resolve_truth);

	return VALUE(m, typed_truth(operands_not_null(all)), form, operands_list(m, all));
}

struct typed operator_unary_number(struct emit *m, struct typed t)
{
	if (!m->c->session->variables->defaults.compat || !emit_may_correct(m))
		return convert_to_number(m, t);
	if (my_type_moment(t.type))
		t = typed_with(typed_of(MY_DOUBLE), convert_to_number(m, t).term);
	t = resolve_as_number(m, parameter_as_double(m, t));
	if (t.type.base == MY_FLOAT) /* from a CAST */
		t.type.base = MY_DOUBLE;
	return t;
}

static struct typed minus(struct emit *m, const struct ast *x)
{
	if (x->first->kind >= AST_INTEGER && x->first->kind <= AST_FLOAT)
		return constant_negative(m, x->first);

	struct typed given = resolve(m, x->first), a = operator_unary_number(m, given);
	if (given.literal && a.type.base == MY_BIGINT)
		a.type.base = MY_DECIMAL; /* -(-2^63) is no BIGINT */
	if (my_type_whole(a.type)) {
		struct typed t = typed_whole(typed_digits(a) + 1 + !is_natural(a), false);
		t.not_null = a.not_null;
		return VALUE(m, t, "my_subtract(0,%,%)", a, what(m, x, t));
	}
	a.type.is_unsigned = false;
	return VALUE(m, typed_result(a), "my_subtract(0,%)", a);
}

/* BINARY x */
static struct typed binary(struct emit *m, const struct ast *x)
{
	struct typed t = collate_bytes(m, resolve_shown(m, x->first));

	t = typed_result(my_type_number(t.type) ? VALUE(m, t, "my_as_char(%)", t) : t);
	if (!my_type_binary(t.type)) {
		uint32_t length = t.type.length;
		t.type = my_type(MY_VARCHAR);
		t.type.length = length;
	}
	t.type.collation = COLLATION_BINARY; /* the client is told of bytes */
	t.coercion = 0;
	return t;
}

static struct typed prefixed(struct emit *m, const struct ast *x)
{
	switch (x->word) {
	case W_NOT:
		return logic(m, x, "(NOT %)");
	case S_MINUS:
		return minus(m, x);
	case S_TILDE:
		return bitwise(m, x, "my_bit_not", "~");
	case W_BINARY:
		return binary(m, x);
	default:
		return resolve(m, x->first);
	}
}

struct typed operator_resolve(struct emit *m, const struct ast *x)
{
	if (!x->first->next)
		return prefixed(m, x);
	if ((x->word == S_PLUS || x->word == S_MINUS) &&
	    (x->first->kind == AST_INTERVAL || x->first->next->kind == AST_INTERVAL))
		return shifted(m, x);
	if (is_sum(x) && is_sum(x->first))
		return total(m, x);
	for (const struct binary_operator *o = operations;
	     o < operations + sizeof operations / sizeof *o; o++)
		if (o->word == x->word)
			return o->sign ? bitwise(m, x, o->function, o->sign)
				       : arithmetic(m, x, o->function);

	switch (x->word) {
	case W_AND:
	case W_OR:
		return operator_logic(m, x, resolve_truth);
	case W_XOR:
		return logic(m, x, "my_xor(%)");
	case S_CONCAT:
		return joined(m, x);
	default:
		return compare_resolve(m, x);
	}
}
