/* Functions with a syntax of their own, or whose results depend on the arguments. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/argument.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/pattern.h"
#include "agent/planner/expr/times.h"

#include <string.h>

#define CHAINED_MAX 8 /* IFs inside of each other that get their types one by one */
#define HEIGHT_MAX 4  /* of what may be written twice */

/* The arguments from `a` on, which are counts, and the closing parenthesis. */
static void rest(struct emit *m, const struct ast *a, const struct ast *end)
{
	for (; a && a != end; a = a->next) {
		emit_put(m, ",");
		argument_amount(m, a);
	}
	emit_put(m, ")");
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
	emit_printf(m, "my_timestampdiff('%s'", word_text(x->first->word));
	for (; a; a = a->next) {
		emit_put(m, ",");
		size_t at = m->out->len;
		struct typed t = argument_moment(m, a);
		clock_date(m, at, &t);
	}
	emit_put(m, ")");
	return typed_of(MY_BIGINT);
}

static struct typed extract(struct emit *m, const struct ast *x)
{
	emit_printf(m, "my_extract('%s',", word_text(x->first->word));
	argument_moment(m, x->first->next);
	emit_put(m, ")");
	unsigned unit = x->first->word;
	return typed_of(unit == W_DAY_MICROSECOND || unit == W_HOUR_MICROSECOND ||
					unit == W_MINUTE_MICROSECOND
				? MY_BIGINT
				: MY_INT);
}

static struct typed get_format(struct emit *m, const struct ast *x)
{
	emit_printf(m, "my_get_format('%s'",
		    x->first->word == W_TIMESTAMP ? "DATETIME" : word_text(x->first->word));
	rest(m, x->first->next, NULL);
	return typed_of(MY_VARCHAR);
}

/* What the call from `at` on returns, which is a part of `whole`. */
static struct typed part_of(struct emit *m, size_t at, const struct ast *x, struct typed whole)
{
	struct typed t = collate_text(m);
	struct call_lengths lengths = {.n = 0};

	collate_join(&t, whole);
	call_length_add(&lengths, whole);
	call_length(m, at, x, &lengths, &t);
	return t;
}

/* TRIM(x, [what]) */
static struct typed trim(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;

	emit_put(m, x->word == W_LEADING    ? "my_ltrim("
		    : x->word == W_TRAILING ? "my_rtrim("
					    : "my_trim(");
	struct typed t = emit_shown(m, x->first);
	if (x->first->next) {
		emit_put(m, ",");
		emit_shown(m, x->first->next);
	}
	emit_put(m, ")");
	return part_of(m, at, x, t);
}

static struct typed position(struct emit *m, const struct ast *x)
{
	struct collate_argument places[] = {{.text = true}, {.text = true}};

	emit_put(m, "my_locate(");
	places[0].begin = m->out->len;
	emit_shown(m, x->first);
	places[0].end = m->out->len;
	emit_put(m, ",");
	places[1].begin = m->out->len;
	struct typed texts = emit_shown(m, x->first->next);
	places[1].end = m->out->len;
	emit_put(m, ")");
	collate_call(m, x, places, 2, texts);
	return typed_of(MY_INT);
}

static struct typed substring(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;

	emit_put(m, "my_substring(");
	struct typed t = emit_shown(m, x->first);
	if (t.type.collation == COLLATION_BINARY)
		collate_bytes(m, at + strlen("my_substring("), &t);
	rest(m, x->first->next, NULL);
	return part_of(m, at, x, t);
}

/* CHAR(77, 121 USING utf8mb4) */
static struct typed chars(struct emit *m, const struct ast *x)
{
	const struct ast *using = ast_find(x, AST_USING);

	size_t begin = m->out->len;

	emit_put(m, "my_char(");
	for (const struct ast *a = x->first; a && a != using; a = a->next) {
		argument_amount(m, a);
		emit_put(m, a->next && a->next != using ? "," : "");
	}
	emit_put(m, ")");
	struct typed bytes = typed_of(MY_VARBINARY);
	if (!using && call_is(x, "CHR"))
		return collate_convert(m, begin, bytes, slice_str("utf8mb4"));
	return using ? collate_convert(m, begin, bytes, using->text) : bytes;
}

/* CONVERT(x USING utf8mb4) */
static struct typed convert(struct emit *m, const struct ast *x)
{
	const struct ast *using = ast_find(x, AST_USING);
	size_t at = m->out->len;
	struct typed t = emit_shown(m, x->first);

	return collate_convert(m, at, t, using ? using->text : slice_str("utf8mb4"));
}

/* --- numbers --- */

/* Rounded, it is still a time. */
static bool has_clock(struct typed t)
{
	return my_type_moment(t.type) && t.type.base != MY_DATE;
}

/* ROUND(x[, digits]), TRUNCATE(x, digits) */
static struct typed round_to(struct emit *m, const struct ast *x)
{
	int64_t digits = 0;

	size_t at = m->out->len;
	struct typed t = operand_write(m, x->first);
	bool known = !x->first->next || argument_known(m, x->first->next, &digits);

	if (has_clock(t) && known) {
		t = times_round(m, at, t, call_is(x, "ROUND") ? "round" : "truncate", digits);
		argument_omitted(m, at, x->first->next);
		return t;
	}
	typed_as_number(m, at, &t);
	emit_insert(m, at, call_is(x, "ROUND") ? "my_round(" : "my_truncate(");
	if (t.type.base == MY_DECIMAL && known && digits > t.type.scale) {
		emit_printf(m, ",%u)", t.type.scale); /* a quotient has more digits than it shows */
		argument_omitted(m, at, x->first->next);
	} else {
		rest(m, x->first->next, NULL);
	}
	if (t.type.base == MY_DECIMAL && !known) {
		t.column = NULL;
		typed_settle(m, at, &t);
	}
	t = typed_result(t);
	t.quotient = t.not_null = false;
	uint8_t scale = (uint8_t)(digits < 0 ? 0 : digits < SCALE_MAX ? digits : SCALE_MAX);
	if (known && t.type.base == MY_DECIMAL) {
		scale = scale < t.type.scale ? scale : t.type.scale;
		bool up = scale < t.type.scale && call_is(x, "ROUND");
		uint32_t length = typed_digits(t) + up + scale;
		t.type.length = length < DIGITS_MAX ? length : DIGITS_MAX;
		t.type.scale = scale;
	} else if (typed_is_double(t)) {
		t.type.scale = MY_SCALE_NONE;
	} else if (t.type.base == MY_UNKNOWN) {
		t = typed_any_number();
	}
	return t;
}

/* CEIL(x), FLOOR(x) */
static struct typed whole_number(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_write(m, x->first);

	if (has_clock(t))
		return times_round(m, at, t, call_is(x, "FLOOR") ? "floor" : "ceil", 0);
	typed_as_number(m, at, &t);
	emit_wrap(m, at, call_is(x, "FLOOR") ? "my_floor(" : "my_ceil(", ")");
	uint32_t digits = typed_digits(t);
	if (my_type_whole(t.type)) {
		t = typed_result(t);
	} else if (typed_is_double(t)) {
		t.type.scale = MY_SCALE_NONE;
		t.type.length = 17;
	} else if (t.type.base == MY_DECIMAL && digits > 17) {
		t = typed_of(MY_DECIMAL);
		t.type.length = digits + 1 < 65 ? digits + 1 : 65;
	} else if (t.type.base == MY_DECIMAL) {
		t = typed_whole(digits + 2, false);
		t.type.base = digits < 9 ? MY_INT : MY_BIGINT;
	} else if (t.type.base == MY_UNKNOWN) {
		t = typed_any_number();
	}
	t.not_null = t.truth = t.quotient = false;
	t.column = NULL;
	t.table = NULL;
	return t;
}

static struct typed random_number(struct emit *m, const struct ast *x)
{
	struct typed t = typed_of(MY_DOUBLE);

	emit_put(m, x->first ? "my_rand(" : "rand(");
	if (x->first)
		call_put_value(m, x->first);
	emit_put(m, ")");
	return t;
}

/* --- choices --- */

static void put_alike(struct emit *m, const struct ast *x, struct alike *values)
{
	size_t at = m->out->len;
	struct typed t = call_put_value(m, x);

	if (x->kind == AST_PARAM && values->compares)
		t = parameter_beside(m, at, x, t, typed_any_number());
	alike_add(m, values, at, t);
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
	struct alike values = {0};

	emit_put(m, "CASE");
	for (; else_of(x); x = else_of(x)) {
		emit_put(m, " WHEN ");
		emit_truth(m, x->first);
		emit_put(m, " THEN ");
		put_alike(m, x->first->next, &values);
	}
	emit_put(m, " ELSE ");
	put_alike(m, x, &values);
	emit_put(m, " END");
	return alike_end(m, &values);
}

/* IF(x, a, b), NVL2(x, a, b) */
static struct typed choose(struct emit *m, const struct ast *x)
{
	const struct ast *a = x->first->next;
	struct alike values = {0};
	unsigned chained = 0;

	for (const struct ast *b = else_of(x); b; b = else_of(b))
		chained++;
	if (chained > CHAINED_MAX)
		return choose_in_turn(m, x);
	emit_put(m, "iif(");
	if (call_is(x, "NVL2")) {
		operand_write(m, x->first);
		emit_put(m, " IS NOT NULL");
	} else {
		emit_truth(m, x->first);
	}
	for (; a; a = a->next) {
		emit_put(m, ",");
		put_alike(m, a, &values);
	}
	emit_put(m, ")");
	return alike_end(m, &values);
}

/* NULLIF(a, b) is CASE WHEN a = b THEN NULL ELSE a END. */
static struct typed null_if(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;

	if (x->first->height > HEIGHT_MAX) {
		emit_put(m, "nullif(");
		struct typed a = call_put_value(m, x->first);
		emit_put(m, ",");
		struct typed b = compare_side(m, x->first->next, a);
		emit_put(m, ")");
		if (!typed_is_number(a) || !compare_converts(m, a, b) || !compare_again(m, at))
			return typed_common(typed_of(MY_NULL), a);
	}
	emit_put(m, "iif("); /* with all conversions of a comparison */
	compare_pair(m, S_EQ, x->first, x->first->next);
	emit_put(m, ",NULL,");
	struct typed t = call_put_value(m, x->first);
	emit_put(m, ")");
	t.not_null = false;
	return typed_result(t);
}

/* They get one type, with alike_end. */
static void put_arguments(struct emit *m, const struct ast *x, struct alike *values)
{
	for (const struct ast *a = x->first; a; a = a->next) {
		put_alike(m, a, values);
		emit_put(m, a->next ? "," : "");
	}
}

/* IFNULL(a, b), COALESCE(a, b, …) */
static struct typed first_value(struct emit *m, const struct ast *x)
{
	struct alike values = {0};

	emit_put(m, "coalesce(");
	put_arguments(m, x, &values);
	emit_put(m, x->first->next ? ")" : ",NULL)"); /* SQLite wants two */
	struct typed t = alike_end(m, &values);
	t.not_null = values.has_value;
	return t;
}

/* NAME_CONST('name', x) */
static struct typed named(struct emit *m, const struct ast *x)
{
	return operand_write(m, x->first->next);
}

/* GREATEST(a, b, …), LEAST(a, b, …) */
static struct typed extreme(struct emit *m, const struct ast *x)
{
	struct alike values = {.compares = true};

	bool least = call_is(x, "LEAST");
	size_t at = m->out->len;

	put_arguments(m, x, &values);
	struct typed t = alike_end(m, &values);
	if (my_type_weights(t.type) && !emit_is_legacy(m)) {
		emit_printf(m, ",%d", my_type_weights(t.type));
		emit_wrap(m, at, "_by(", ")");
	} else {
		emit_wrap(m, at,
			  t.type.base == MY_TIME		    ? "_time("
			  : typed_is_text(t) && collate_folds(t, t) ? "_ci("
								    : "(",
			  ")");
	}
	emit_insert(m, at, least ? "my_least" : "my_greatest");
	return t;
}

/* ABS(x), MOD(x, y) */
static struct typed absolute(struct emit *m, const struct ast *x)
{
	emit_put(m, "my_abs(");
	struct typed t = call_put_number(m, x->first);
	emit_put(m, ")");
	if (t.type.base == MY_INT && t.type.length >= 10)
		t.type.base = MY_BIGINT; /* -2147483648 */
	return t.type.base == MY_UNKNOWN ? typed_any_number() : typed_result(t);
}

static struct typed modulo(struct emit *m, const struct ast *x)
{
	struct ast operation = *x;

	operation.kind = AST_OP;
	operation.word = W_MOD;
	return operator_write(m, &operation);
}

/* FORMAT(x, digits[, locale]) */
static struct typed format(struct emit *m, const struct ast *x)
{
	struct typed t = collate_text(m);

	emit_put(m, "my_format(");
	call_put_number(m, x->first);
	rest(m, x->first->next, NULL);
	return t;
}

/* CHARSET(x), COLLATION(x), COERCIBILITY(x): known from what x is; it is still evaluated. */
static struct typed charset(struct emit *m, const struct ast *x)
{
	emit_put(m, "my_elt(2,");
	struct typed a = call_put_value(m, x->first);
	const struct my_collation *c = collation_of(a.type.collation);
	emit_put(m, ",");
	if (call_is(x, "COERCIBILITY"))
		emit_printf(m, "%u", a.coercion);
	else
		emit_text(m, slice_str(!c		       ? "binary"
				       : call_is(x, "CHARSET") ? c->charset
							       : c->name));
	emit_put(m, ")");
	return typed_of(call_is(x, "COERCIBILITY") ? MY_INT : MY_VARCHAR);
}

struct syntax {
	const char *names;
	struct typed (*write)(struct emit *m, const struct ast *x);
	int least, most;
};

bool call_special(struct emit *m, const struct ast *x, struct typed *ret)
{
	static const struct syntax all[] = {
		{"DATE_ADD DATE_SUB ADDDATE SUBDATE ADD_MONTHS", date_add, 2, 2},
		{"TIMESTAMPADD TIMESTAMPDIFF", unit_first, 3, 3},
		{"EXTRACT", extract, 2, 2},
		{"GET_FORMAT", get_format, 2, 2},
		{"POSITION", position, 2, 2},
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
			*ret = all[i].write(m, x);
		return true;
	}
	return false;
}
