#include "agent/planner/expr/operator.h"

#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/times.h"

#include <string.h>

#define SUM_PARTS_MAX 100   /* SQLite's functions have up to 127 arguments */
#define CONDITIONS_MAX 250  /* in a group; SQLite's trees are up to 1000 high */
#define RESULT_SCALE_MAX 30 /* unless an operand has more, as MariaDB allows */
#define WHAT_MAX 200	    /* of an expression in an error */

struct operation {
	uint16_t word;
	const char *function;
	bool bits; /* of whole numbers without a sign */
};

static const struct operation operations[] = {
	{S_PLUS, "my_add(", false},	    {S_MINUS, "my_subtract(", false},
	{S_STAR, "my_multiply(", false},    {S_SLASH, "my_divide(", false},
	{W_DIV, "my_div(", false},	    {W_MOD, "my_mod(", false},
	{S_OR, "my_bit_or(", true},	    {S_AND, "my_bit_and(", true},
	{S_XOR, "my_bit_xor(", true},	    {S_LEFT, "my_shift_left(", true},
	{S_RIGHT, "my_shift_right(", true},
};

static uint32_t scale_of(struct typed t)
{
	return t.loose ? RESULT_SCALE_MAX : t.type.base == MY_DECIMAL ? t.type.scale : 0;
}

static bool has_mode(const struct emit *m, const char *mode)
{
	return plan_has_mode(m->c->session->variables, mode);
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
	return t;
}

static bool is_natural(struct typed t)
{
	return t.type.is_unsigned || t.type.base == MY_BIT || t.type.base == MY_YEAR;
}

/* A double with so many digits behind the point as the one that has more; most have all. */
static struct typed calculated_double(const struct emit *m, unsigned word, struct typed a,
				      struct typed b)
{
	struct typed t = typed_of(MY_DOUBLE);
	bool fixed = a.type.scale < MY_SCALE_NONE && b.type.scale < MY_SCALE_NONE;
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
		       !(word == S_MINUS && has_mode(m, "NO_UNSIGNED_SUBTRACTION"));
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
	} else if (word == S_SLASH || a.type.base == MY_DECIMAL || b.type.base == MY_DECIMAL) {
		t = calculated_decimal(m, word, a, b);
	} else {
		t = calculated_whole(m, word, a, b);
	}
	t.not_null = a.not_null && b.not_null && word != W_DIV && word != W_MOD && word != S_SLASH;
	return t;
}

/* Tells of a whole number whether it has a sign, and the expression, for the error. */
static void put_what(struct emit *m, const struct ast *x, struct typed t)
{
	struct slice text = slice_of(m->sql.p + x->at, x->n < WHAT_MAX ? x->n : WHAT_MAX);
	uint8_t *what = emit_memory(m, text.n + 1);

	if (!what)
		return;
	what[0] = t.type.is_unsigned ? 'u' : 's';
	memcpy(what + 1, text.p, text.n);
	emit_text(m, slice_of(what, text.n + 1));
}

/* Division by zero is told, or refused where rows change, if sql_mode says so. */
static void watch_zero(struct emit *m, size_t at)
{
	bool writes = m->d->kind == PLAN_WRITE && !m->lax &&
		      (m->stored || has_mode(m, "STRICT_") || has_mode(m, "TRADITIONAL"));

	if (!has_mode(m, "ERROR_FOR_DIVISION_BY_ZERO") && !has_mode(m, "TRADITIONAL"))
		return;
	m->warns = true;
	emit_wrap(m, at, "my_divisor(", writes ? ",1)" : ",0)");
}

static uint32_t whole_groups(uint32_t digits)
{
	return (digits + 8) / 9 * 9;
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

/* A string is read as an integer, and a decimal becomes a signed one. */
static struct typed put_bits(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_write(m, x);

	if (t.type.base >= MY_CHAR && t.type.base <= MY_LONGTEXT) {
		m->warns = true;
		emit_wrap(m, at, "my_signed(", m->strict ? ",1)" : ")");
		return t;
	}
	typed_as_number(m, at, &t);
	if (t.type.base == MY_DECIMAL && !t.type.is_unsigned && typed_digits(t) > 18)
		emit_wrap(m, at, "my_signed(my_least(9223372036854775807,", "))");
	return t;
}

static struct typed arithmetic(struct emit *m, const struct ast *x, const struct operation *o)
{
	emit_put(m, o->function);
	struct typed a = (o->bits ? put_bits : call_put_number)(m, x->first);
	emit_put(m, ",");
	size_t at = m->out->len;
	struct typed b = (o->bits ? put_bits : call_put_number)(m, x->first->next);
	if (x->word == S_SLASH || x->word == W_DIV || x->word == W_MOD)
		watch_zero(m, at);
	struct typed t = calculated(m, x->word, a, b);
	if (x->word == S_SLASH && t.type.base == MY_DECIMAL)
		emit_printf(m, ",%u", quotient_digits(m, a, b, t));
	if (my_type_whole(t.type) && !o->bits && x->word != W_MOD && a.type.base != MY_UNKNOWN &&
	    b.type.base != MY_UNKNOWN) {
		emit_put(m, ",");
		put_what(m, x, t);
	}
	emit_put(m, ")");
	if (!o->bits)
		return t;
	t = typed_whole(21, true);
	t.not_null = a.not_null && b.not_null;
	return t;
}

static bool is_sum(const struct ast *x)
{
	return x->kind == AST_OP && (x->word == S_PLUS || x->word == S_MINUS) && x->first->next &&
	       x->first->kind != AST_INTERVAL && x->first->next->kind != AST_INTERVAL;
}

/* a + b - c + …: one call, since SQLite's parser takes few in each other. */
static struct typed total(struct emit *m, const struct ast *x)
{
	const struct ast *parts[SUM_PARTS_MAX], *all = x;
	unsigned n = 0;

	for (; n < SUM_PARTS_MAX && is_sum(x); x = x->first)
		parts[n++] = x;
	emit_put(m, "my_total('");
	for (unsigned i = n; i > 0; i--)
		emit_put(m, parts[i - 1]->word == S_PLUS ? "+" : "-");
	emit_put(m, "',");
	size_t at = m->out->len;
	struct typed t = call_put_number(m, x);
	for (unsigned i = n; i > 0; i--) {
		emit_put(m, ",");
		struct typed b = call_put_number(m, parts[i - 1]->first->next);
		t = calculated(m, parts[i - 1]->word, t, b);
	}
	size_t middle = m->out->len;
	if (my_type_whole(t.type))
		put_what(m, all, t);
	else
		emit_put(m, "''");
	emit_put(m, ",");
	emit_turn(m, at, middle);
	emit_put(m, ")");
	return t;
}

/* x + INTERVAL 1 DAY, INTERVAL 1 DAY + x */
static struct typed shifted(struct emit *m, const struct ast *x)
{
	bool first = x->first->kind == AST_INTERVAL;
	const struct ast *by = first ? x->first : x->first->next;
	const struct ast *what = first ? x->first->next : x->first;

	return times_shift(m, what, by->first, by->word, x->word == S_MINUS);
}

static struct typed joined(struct emit *m, const struct ast *x)
{
	struct typed all = collate_text(m);
	struct call_lengths lengths = {.n = 0};
	size_t from = m->out->len;
	unsigned n = ast_count(x);

	all.not_null = true;
	emit_put(m, "my_concat(");
	for (const struct ast *part = x->first; part; part = part->next) {
		call_many_before(m, lengths.n, n);
		size_t at = m->out->len;
		struct typed t = operand_write(m, part);
		typed_as_text(m, at, &t);
		all.not_null &= t.not_null;
		collate_join(&all, t);
		call_length_add(&lengths, t);
	}
	call_many_end(m, n);
	emit_put(m, ")");
	call_length(m, from, x, &lengths, &all);
	return all;
}

/* The conditions of x, without the parentheses of (a OR b) OR c, which cost SQLite's parser depth.
 * A tree that is too high it refuses, too: so they stand in groups. *n counts them. */
static void put_conditions(struct emit *m, const struct ast *x, operator_put *put, unsigned *n)
{
	for (const struct ast *part = x->first; part; part = part->next) {
		if (part->kind == AST_OP && part->word == x->word) {
			put_conditions(m, part, put, n);
			continue;
		}
		bool full = *n && *n % CONDITIONS_MAX == 0;
		if ((*n)++)
			emit_printf(m, full ? ") %s (" : " %s ", x->word == W_AND ? "AND" : "OR");
		put(m, part);
	}
}

void operator_logic(struct emit *m, const struct ast *x, operator_put *put)
{
	size_t at = m->out->len;
	unsigned n = 0;

	emit_put(m, "(");
	put_conditions(m, x, put, &n);
	emit_put(m, ")");
	if (n > CONDITIONS_MAX)
		emit_wrap(m, at, "(", ")");
}

static struct typed exclusive(struct emit *m, const struct ast *x)
{
	emit_put(m, "my_xor(");
	emit_truth(m, x->first);
	emit_put(m, ",");
	emit_truth(m, x->first->next);
	emit_put(m, ")");
	return typed_truth();
}

static struct typed negated(struct emit *m, const struct ast *x)
{
	emit_put(m, "(NOT ");
	emit_truth(m, x->first);
	emit_put(m, ")");
	return typed_truth();
}

static struct typed minus(struct emit *m, const struct ast *x)
{
	const struct ast *operand = x->first;
	size_t at = m->out->len;

	if (operand->kind == AST_INTEGER || operand->kind == AST_DECIMAL ||
	    operand->kind == AST_FLOAT)
		return operand_negative(m, operand);
	struct typed t = operand_write(m, operand);
	typed_as_number(m, at, &t);
	emit_insert(m, at, "my_subtract(0,");
	bool not_null = t.not_null;
	if (my_type_whole(t.type)) {
		t = typed_whole(typed_digits(t) + 1 + !is_natural(t), false);
		emit_put(m, ",");
		put_what(m, x, t);
	}
	emit_put(m, ")");
	t.not_null = not_null;
	t.type.is_unsigned = t.type.zerofill = t.truth = t.param = t.plain = false;
	t.column = NULL;
	t.table = NULL;
	return t;
}

static struct typed prefixed(struct emit *m, const struct ast *x)
{
	struct typed t;
	size_t at = m->out->len;

	switch (x->word) {
	case W_NOT:
		return negated(m, x);
	case S_MINUS:
		return minus(m, x);
	case S_TILDE:
		emit_put(m, "my_bit_not(");
		t = call_put_number(m, x->first);
		emit_put(m, ")");
		return typed_whole(21, true);
	case W_BINARY:
		t = operand_write(m, x->first);
		typed_as_text(m, at, &t);
		collate_bytes(m, at, &t);
		if (my_type_number(t.type))
			emit_wrap(m, at, "my_as_char(", ")");
		t = typed_result(t);
		if (!my_type_binary(t.type)) {
			uint32_t length = t.type.length;
			t.type = my_type(MY_VARCHAR);
			t.type.length = length;
		}
		t.type.collation = COLLATION_BINARY; /* the client is told of bytes */
		t.coercion = 0;
		return t;
	default:
		return operand_write(m, x->first);
	}
}

struct typed operator_write(struct emit *m, const struct ast *x)
{
	if (!x->first->next)
		return prefixed(m, x);
	if ((x->word == S_PLUS || x->word == S_MINUS) &&
	    (x->first->kind == AST_INTERVAL || x->first->next->kind == AST_INTERVAL))
		return shifted(m, x);
	if (is_sum(x) && is_sum(x->first))
		return total(m, x);
	for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++)
		if (operations[i].word == x->word)
			return arithmetic(m, x, &operations[i]);
	switch (x->word) {
	case W_AND:
	case W_OR:
		operator_logic(m, x, emit_truth);
		return typed_truth();
	case W_XOR:
		return exclusive(m, x);
	case S_CONCAT:
		return joined(m, x);
	default:
		return compare_write(m, x);
	}
}
