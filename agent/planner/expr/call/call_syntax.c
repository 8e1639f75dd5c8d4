/* Functions with a syntax of their own, or whose results depend on the arguments. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/pattern.h"
#include "agent/planner/expr/times.h"

#define CHAINED_MAX 8 /* IFs inside of each other that get their types one by one */

/* The first argument, and the counts that follow it. */
static const struct term *with_counts(struct emit *m, struct typed first, const struct ast *counts)
{
	return counts ? TERM(m, "%,%", first,
			     operands_list(m, resolve_each(m, counts, NULL, argument_amount)))
		      : first.term;
}

/* DATE_ADD(x, INTERVAL 1 DAY), ADDDATE(x, 1), ADD_MONTHS(x, 1) */
static struct typed date_add(struct emit *m, const struct ast *x)
{
	const struct ast *by = x->first->next;
	bool interval = by->kind == AST_INTERVAL;
	unsigned unit = call_is(x, "ADD_MONTHS") ? W_MONTH : W_DAY;

	return times_shift(m, x->first, interval ? by->first : by, interval ? by->word : unit,
			   call_is(x, "DATE_SUB SUBDATE"));
}

/* TIMESTAMPDIFF(DAY, a, b), TIMESTAMPADD(DAY, 1, x) */
static struct typed unit_first(struct emit *m, const struct ast *x)
{
	const struct ast *a = x->first->next;

	if (call_is(x, "TIMESTAMPADD"))
		return times_shift(m, a->next, a, x->first->word, false);
	struct typed from = clock_date(m, argument_moment(m, a));
	struct typed to = clock_date(m, argument_moment(m, a->next));
	return VALUE(m, typed_of(MY_BIGINT), "my_timestampdiff('%',%,%)", word_text(x->first->word),
		     from, to);
}

static struct typed extract(struct emit *m, const struct ast *x)
{
	unsigned unit = x->first->word;
	bool large = unit == W_DAY_MICROSECOND || unit == W_HOUR_MICROSECOND ||
		     unit == W_MINUTE_MICROSECOND;
	bool time = typed_shifted(typed_of(MY_DATE), unit).type.base != MY_DATE;
	struct typed t =
		clock_argument(m, argument_year(m, resolve_argument(m, x->first->next)), time);

	if (typed_is_text(t) && !time)
		t.term = TERM(m, "my_as_date(%)", t); /* '10:11' has no year */
	if (unit == W_WEEK && session_number(m, "default_week_format"))
		return VALUE(m, typed_of(MY_INT), "my_week(%,%)", t,
			     (unsigned)session_number(m, "default_week_format"));
	return VALUE(m, typed_of(large ? MY_BIGINT : MY_INT), "my_extract('%',%)", word_text(unit),
		     t);
}

static struct typed get_format(struct emit *m, const struct ast *x)
{
	return VALUE(m, collate_text(m), "my_get_format('%',%)",
		     x->first->word == W_TIMESTAMP ? "DATETIME" : word_text(x->first->word),
		     resolve_argument(m, x->first->next));
}

/* The result of a call that returns a part of `whole`. */
static struct typed part_of(struct emit *m, const struct ast *x, struct typed whole,
			    const struct term *call)
{
	struct typed t = collate_text(m);

	if (whole.coercion == t.coercion && collate_charset(whole.type))
		collate_copy(&t, whole);
	collate_join(&t, whole);
	return call_length(m, x, (struct operands){&whole, 1}, typed_with(t, call));
}

/* TRIM(x, [what]) */
static struct typed trim(struct emit *m, const struct ast *x)
{
	const char *function = x->word == W_LEADING    ? "my_ltrim"
			       : x->word == W_TRAILING ? "my_rtrim"
						       : "my_trim";
	struct typed t = resolve_shown(m, x->first);
	const struct term *what =
		x->first->next ? TERM(m, ",%", resolve_shown(m, x->first->next)) : NULL;

	return part_of(m, x, t, TERM(m, "%(%%)", function, t, what));
}

static struct typed substring(struct emit *m, const struct ast *x)
{
	struct typed t = resolve_shown(m, x->first);

	if (t.type.collation == COLLATION_BINARY)
		t = collate_bytes(m, t);
	return part_of(m, x, t, TERM(m, "my_substring(%)", with_counts(m, t, x->first->next)));
}

/* CHAR(77, 121 USING utf8mb4) */
static struct typed chars(struct emit *m, const struct ast *x)
{
	const struct ast *using = ast_find(x, AST_USING);
	struct operands codes = resolve_each(m, x->first, using, argument_mask);
	struct typed t = VALUE(m, typed_of(MY_VARBINARY), "my_char(%)", operands_list(m, codes));

	if (!using && !call_is(x, "CHR"))
		return t;
	t = collate_convert(m, t, using ? using->text : slice_str("utf8mb4"));
	if (typed_is_text(t) && emit_may_correct(m))
		t.coercion = 4; /* as of a literal */
	return t;
}

/* CONVERT(x USING utf8mb4) */
static struct typed convert(struct emit *m, const struct ast *x)
{
	const struct ast *using = ast_find(x, AST_USING);

	return collate_convert(m, resolve_shown(m, x->first),
			       using ? using->text : slice_str("utf8mb4"));
}

/* --- numbers --- */

/* A date or time is always rounded as a double. */
static struct typed to_round(struct emit *m, const struct ast *x)
{
	struct typed t = resolve(m, x), number = operator_unary_number(m, t);

	return my_type_moment(t.type)
		       ? convert_to_number(m, typed_with(typed_of(MY_DOUBLE), number.term))
		       : number;
}

static struct typed any_number(bool fraction)
{
	struct typed t = typed_any_number();

	t.fraction = fraction;
	return t;
}

/* ROUND(x[, digits]), TRUNCATE(x, digits) */
static struct typed round_to(struct emit *m, const struct ast *x)
{
	const struct ast *count = x->first->next;
	const char *how = call_is(x, "ROUND") ? "round" : "truncate";
	struct typed t = typed_result(to_round(m, x->first));
	int64_t digits = 0;
	bool known = !count || argument_known(m, count, &digits);

	/* A quotient has more digits than it shows. */
	if (t.type.base == MY_DECIMAL && known && digits > t.type.scale && !t.type.open_scale)
		t = VALUE(m, t, "my_%(%,%)", how, t, t.type.scale);
	else
		t.term = TERM(m, "my_%(%)", how, with_counts(m, t, count));
	if (my_type_whole(t.type) && (!known || digits < 0) && !emit_is_legacy(m)) {
		t.type.base = MY_BIGINT; /* it can grow, and DIV checks the range */
		t.term = TERM(m, "my_div(%,1,'%%')", t, t.type.is_unsigned ? "u" : "s", how);
	}
	if (t.type.base == MY_DECIMAL && !known)
		t = convert_settle(m, t);
	t.quotient = t.not_null = t.declared = false;

	if (known && t.type.base == MY_DECIMAL) {
		uint8_t scale = (uint8_t)(digits < 0		  ? 0
					  : digits < t.type.scale ? digits
								  : t.type.scale);
		uint32_t length =
			typed_digits(t) + (scale < t.type.scale && call_is(x, "ROUND")) + scale;
		t.type.length = length < DIGITS_MAX ? length : DIGITS_MAX;
		t.type.scale = scale;
	} else if (typed_is_double(t)) {
		t.type.scale = MY_SCALE_NONE;
	}
	bool fraction = t.fraction && (!known || digits > 0);
	return t.type.base == MY_UNKNOWN ? typed_with(any_number(fraction), t.term) : t;
}

/* CEIL(x), FLOOR(x) */
static struct typed whole_number(struct emit *m, const struct ast *x)
{
	const char *how = call_is(x, "FLOOR") ? "floor" : "ceil";
	struct typed a = to_round(m, x->first);
	struct typed t = typed_result(a);
	uint32_t digits = typed_digits(a);
	if (typed_is_double(a)) {
		t.type.scale = MY_SCALE_NONE;
		t.type.length = 17;
	} else if (a.type.base == MY_DECIMAL && digits > 17) {
		t = typed_of(MY_DECIMAL);
		t.type.length = digits + 1 < DIGITS_MAX ? digits + 1 : DIGITS_MAX;
	} else if (a.type.base == MY_DECIMAL) {
		t = typed_whole(digits + 2, false);
		t.type.base = digits < 9 ? MY_INT : MY_BIGINT;
	} else if (a.type.base == MY_UNKNOWN) {
		t = typed_any_number();
	}
	t.not_null = t.declared = false;
	return VALUE(m, t, "my_%(%)", how, a);
}

static struct typed seed(struct emit *m, const struct ast *x)
{
	return argument_number(m, resolve_argument(m, x));
}

static struct typed random_number(struct emit *m, const struct ast *x)
{
	return VALUE(m, typed_of(MY_DOUBLE), x->first ? "my_rand(%)" : "rand(%)",
		     call_arguments(m, x, seed));
}

/* --- choices --- */

static struct typed common_of(struct emit *m, const struct ast *first, struct alike *values)
{
	for (const struct ast *a = first; a; a = a->next) {
		struct typed t = resolve_argument(m, a);
		alike_add(m, values,
			  values->compares ? parameter_beside(m, t, typed_any_number()) : t);
	}
	return alike_end(m, values);
}

/* The b of IF(x, a, b); NULL for anything else. */
static const struct ast *else_of(const struct ast *x)
{
	const struct ast *b = x->kind == AST_CALL && call_is(x, "IF") ? x->first : NULL;

	for (int i = 0; i < 2 && b; i++)
		b = b->next;
	return b && !b->next && x->first->kind != AST_QUALIFIER ? b : NULL;
}

/* IF(x, a, IF(y, b, …)) as one CASE, whose length costs SQLite's parser no depth. */
static struct typed choose_in_turn(struct emit *m, const struct ast *x)
{
	struct alike values = {.chooses = true};

	for (; else_of(x); x = else_of(x)) {
		struct typed test = resolve_test(m, x->first);
		alike_when(m, &values, test, resolve_argument(m, x->first->next));
	}
	alike_else(m, &values, resolve_argument(m, x));
	struct typed t = alike_end(m, &values);
	return VALUE(m, t, "CASE% END", t);
}

/* IF(x, a, b), NVL2(x, a, b) */
static struct typed choose(struct emit *m, const struct ast *x)
{
	unsigned chained = 0;

	for (const struct ast *b = else_of(x); b; b = else_of(b))
		chained++;
	if (chained > CHAINED_MAX)
		return choose_in_turn(m, x);

	const struct term *test = call_is(x, "NVL2")
					  ? TERM(m, "% IS NOT NULL", resolve(m, x->first))
					  : resolve_test(m, x->first).term;
	struct typed t = common_of(m, x->first->next, &(struct alike){.chooses = true});
	return VALUE(m, t, "iif(%,%)", test, t);
}

/* NULLIF(a, b) is CASE WHEN a = b THEN NULL ELSE a END. */
static struct typed null_if(struct emit *m, const struct ast *x)
{
	struct typed a = resolve_raw(m, x->first);
	struct typed b = resolve_raw(m, x->first->next);
	struct typed value = convert_to_argument(
		m, convert_decode(m, parameter_passed(m, parameter_as_double(m, a))));
	struct typed t = typed_result(value);

	t.not_null = false;
	if (!resolve_repeats(x->first)) {
		struct typed side = compare_side(m, b, value);
		bool strings = typed_is_text(value) && value.type.base != MY_JSON &&
			       compare_way(value, side) == compare_way(value, value);
		if (strings)
			return VALUE(m, t, "nullif(%,%)", compare_left(m, value, side, "nullif"),
				     side);
		if (!compare_converts(m, value, side))
			return VALUE(m, t, "nullif(%,%)", value, side);
	}
	return VALUE(m, t, "iif(%,NULL,%)", compare_pair(m, S_EQ, a, b), value);
}

/* IFNULL(a, b), COALESCE(a, b, …) */
static struct typed first_value(struct emit *m, const struct ast *x)
{
	struct alike values = {0};
	struct typed t = common_of(m, x->first, &values);

	t.not_null = values.has_value;
	return VALUE(m, t, x->first->next ? "coalesce(%)" : "coalesce(%,NULL)",
		     t); /* SQLite wants two */
}

/* NAME_CONST('name', x), ANY_VALUE(x) */
static struct typed named(struct emit *m, const struct ast *x)
{
	return parameter_passed(m, resolve(m, x->first->next ? x->first->next : x->first));
}

/* GREATEST(a, b, …), LEAST(a, b, …) */
static struct typed extreme(struct emit *m, const struct ast *x)
{
	const char *function = call_is(x, "LEAST") ? "my_least" : "my_greatest";
	struct typed t = common_of(m, x->first, &(struct alike){.compares = true});

	if (my_type_weights(t.type) && !emit_is_legacy(m))
		return VALUE(m, t, "%_by(%,%)", function, t, my_type_weights(t.type));
	return VALUE(m, t, "%%(%)", function,
		     t.type.base == MY_TIME			    ? "_time"
		     : my_type_binary(t.type) && !emit_is_legacy(m) ? "_bytes"
		     : typed_is_text(t) && collate_folds(t, t)	    ? "_ci"
								    : "",
		     t);
}

static struct typed absolute(struct emit *m, const struct ast *x)
{
	struct typed t = resolve(m, x->first);

	t = (typed_is_choice(t) ? resolve_as_number : operator_unary_number)(m, t);
	t.declared = false;
	if (t.type.base == MY_INT && t.type.length >= 10)
		t.type.base = MY_BIGINT; /* -2147483648 */
	else if (my_type_whole(t.type) && t.type.base < MY_INT)
		t.type.base = MY_INT;
	return VALUE(m, t.type.base == MY_UNKNOWN ? any_number(t.fraction) : typed_result(t),
		     "my_abs(%)", t);
}

static struct typed modulo(struct emit *m, const struct ast *x)
{
	struct ast operation = *x;

	operation.kind = AST_OP;
	operation.word = W_MOD;
	return operator_resolve(m, &operation);
}

/* FORMAT(x, digits[, locale]) */
static struct typed format(struct emit *m, const struct ast *x)
{
	m->warns |= x->first->next && x->first->next->next; /* of an unknown locale */
	return VALUE(m, collate_text(m), "my_format(%)",
		     with_counts(m, resolve_number(m, x->first), x->first->next));
}

/* CHARSET(x), COLLATION(x), COERCIBILITY(x): known from what x is; it is still evaluated. */
static struct typed charset(struct emit *m, const struct ast *x)
{
	struct typed a = resolve_argument(m, x->first);
	const struct my_collation *c = collation_of(a.type.collation);

	if (call_is(x, "COERCIBILITY"))
		return VALUE(m, typed_of(MY_INT), "my_elt(2,%,%)", a,
			     my_type_number(a.type) || my_type_moment(a.type) ? 5 : a.coercion);

	struct typed name = typed_of(MY_VARCHAR);
	if (emit_is_revised(m))
		name.type.collation = collation_of_charset(slice_str("utf8mb3"), false)->id;
	return VALUE(m, name, "my_elt(2,%,'%')", a,
		     !c			     ? "binary"
		     : call_is(x, "CHARSET") ? c->charset
					     : c->name);
}

struct syntax {
	const char *names;
	resolver *resolve;
	int least, most;
};

bool call_special(struct emit *m, const struct ast *x, struct typed *ret)
{
	static const struct syntax all[] = {
		{"DATE_ADD DATE_SUB ADDDATE SUBDATE ADD_MONTHS", date_add, 2, 2},
		{"TIMESTAMPADD TIMESTAMPDIFF", unit_first, 3, 3},
		{"EXTRACT", extract, 2, 2},
		{"GET_FORMAT", get_format, 2, 2},
		{"SUBSTRING SUBSTR MID", substring, 2, 3},
		{"TRIM", trim, 1, 2},
		{"CHAR CHR", chars, 1, 1000},
		{"CONVERT", convert, 2, 2},
		{"ROUND", round_to, 1, 2},
		{"TRUNCATE", round_to, 2, 2},
		{"CEIL CEILING FLOOR", whole_number, 1, 1},
		{"IF NVL2", choose, 3, 3},
		{"NULLIF", null_if, 2, 2},
		{"IFNULL NVL", first_value, 2, 2},
		{"COALESCE", first_value, 1, 120},
		{"GREATEST LEAST", extreme, 2, 120},
		{"ABS", absolute, 1, 1},
		{"NAME_CONST", named, 2, 2},
		{"ANY_VALUE", named, 1, 1},
		{"BIT_COUNT", operator_bit_count, 1, 1},
		{"MOD", modulo, 2, 2},
		{"FORMAT", format, 2, 3},
		{"REGEXP_LIKE", pattern_regexp_like, 2, 3},
		{"RAND", random_number, 0, 1},
		{"CHARSET COLLATION COERCIBILITY", charset, 1, 1},
	};

	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		if (!call_is(x, all[i].names))
			continue;
		int n = (int)ast_count(x);
		if (n < all[i].least || n > all[i].most)
			call_wrong_count(m, x);
		else
			*ret = all[i].resolve(m, x);
		return true;
	}
	return false;
}
