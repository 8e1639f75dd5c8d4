/* Functions of groups whose results depend on their arguments' types. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

#define CONCAT_BYTES 1048576 /* group_concat_max_len, unless it is set */
#define KEYS_MAX 8 /* of ORDER BY in GROUP_CONCAT, as functions/aggregate/group.c has them */

/* The type DOUBLE, with the scale of x if that is known. */
static struct typed deviating(struct typed x)
{
	struct typed t = typed_of(MY_DOUBLE);

	t.type.length = 23;
	t.type.scale = x.type.scale;
	t.marked = true;
	return t;
}

/* STDDEV(x) and its like */
static struct typed deviation(struct emit *m, const struct ast *x)
{
	const char *function = call_is(x, "STDDEV_SAMP")	? "my_stddev_samp"
			       : call_is(x, "VAR_SAMP")		? "my_var_samp"
			       : call_is(x, "VARIANCE VAR_POP") ? "my_variance"
								: "my_std";

	return VALUE(m, deviating(typed_of(MY_DOUBLE)), "%(%)", function,
		     resolve_number(m, x->first));
}

/* MySQL's quotients have whole groups of so many digits behind the point, more than it shows. */
#define DIGITS_GROUP 9

/* The type of SUM(a), and of AVG(a), which has `more` digits after the point. */
static struct typed sum_type(struct typed a, bool average, unsigned more)
{
	if (a.type.base == MY_UNKNOWN)
		return typed_any_number();
	if (typed_is_double(a)) {
		a.type.scale = (uint8_t)(a.type.scale + more < MY_SCALE_NONE ? a.type.scale + more
									     : MY_SCALE_NONE);
		return deviating(a);
	}

	struct typed t = typed_of(MY_DECIMAL);
	uint32_t scale = (a.type.base == MY_DECIMAL ? a.type.scale : 0) + more;
	uint32_t digits = typed_digits(a) + scale + (average ? 0 : 22);
	t.type.length = digits < DIGITS_MAX ? digits : DIGITS_MAX;
	t.type.scale = (uint8_t)(scale < SCALE_MAX ? scale : SCALE_MAX);
	t.type.open_scale = a.type.open_scale;
	t.quotient = average;
	return t;
}

/* SUM(x), AVG(x): exact unless x is a DOUBLE or a string */
static struct typed sum(struct emit *m, const struct ast *x, bool average)
{
	bool distinct = x->flags & AST_F_DISTINCT;
	struct typed a = resolve_number(m, x->first);
	unsigned more = average ? operator_more_digits(m) : 0;

	if (distinct)
		a = convert_settle(m, a);
	unsigned digits = more + (a.type.base == MY_DECIMAL ? a.type.scale : 0);
	struct typed t = sum_type(a, average, more);

	if (!average || !(a.type.base == MY_DECIMAL || my_type_whole(a.type)))
		return VALUE(m, t, "%(%%)%", average ? "my_avg" : "my_sum",
			     distinct ? "DISTINCT " : "", a, outer_tie(m));
	if (distinct) /* SQLite takes only one argument then */
		return VALUE(m, t, "my_divide(my_sum(DISTINCT %),count(DISTINCT %),%)", a, a,
			     digits);
	return VALUE(m, t, "my_avg(%,%)%", a,
		     (digits + DIGITS_GROUP - 1) / DIGITS_GROUP * DIGITS_GROUP, outer_tie(m));
}

/* Long decimals may be strings, so they are compared by their sort keys (my_key). */
struct typed group_extreme(struct emit *m, const struct ast *x, const struct term *over)
{
	struct typed t = parameter_passed(m, resolve_raw(m, x->first));

	t = convert_settle(m, clock_is_fixed(m) && !over ? t : clock_local(m, t));
	bool keyed = t.keyed, utc = t.utc;

	if ((t.type.base == MY_UNKNOWN || t.type.open_scale) && typed_is_long(t)) {
		t.term = TERM(m, "my_number(%)", t); /* a key needs a known scale */
	} else if (typed_is_long(t)) {
		t.term = TERM(m, "my_key(%,%,%)", convert_to_number(m, t),
			      DIGITS_MAX - t.type.scale, t.type.scale);
		keyed = true;
	} else if (typed_is_json(m, t) || t.type.base == MY_TIME) {
		t.term = TERM(m, "%%", t,
			      t.type.base == MY_TIME ? COLLATE_TIMES : " COLLATE my_json");
	} else {
		t = collate_sorted(m, t);
	}
	t.not_null = t.keyed = false;
	t = VALUE(m, typed_result(t), "%(%)%", call_is(x, "MIN") ? "min" : "max", t, over);
	t.utc = utc; /* converted after MIN or MAX, so that an index can be used */
	t = clock_local(m, t);
	return keyed ? VALUE(m, t, "my_exact(%)", t) : over ? convert_mark(m, t) : t;
}

/* COUNT(*), COUNT(DISTINCT a, b) */
static struct typed count(struct emit *m, const struct ast *x)
{
	struct typed t = typed_whole(21, false);

	t.not_null = true;
	if (x->first->kind == AST_STAR)
		return VALUE(m, t, "count(*)%", outer_tie(m));

	struct operands all = resolve_each(m, x->first, NULL, resolve_value);
	for (uint32_t i = 0; i < all.n && x->flags & AST_F_DISTINCT; i++)
		all.of[i] = (typed_is_json(m, all.of[i]) ? convert_to_sorted
			     : all.n == 1		 ? collate_sorted
							 : collate_key)(m, all.of[i]);
	return VALUE(m, t, all.n > 1 ? "count(%my_tuple(%))%" : "count(%%)%",
		     x->flags & AST_F_DISTINCT ? "DISTINCT " : "", operands_list(m, all),
		     outer_tie(m));
}

static bool is_expression(const struct ast *x)
{
	return x && x->kind != AST_ORDER && x->kind != AST_SEPARATOR && x->kind != AST_LIMIT;
}

/* LIMIT 2, 3: "2,3" */
static const struct term *concat_limit(struct emit *m, const struct ast *limit)
{
	const struct ast *n = limit->first, *from = n->next;

	if (n->kind == AST_INTEGER && (!from || from->kind == AST_INTEGER))
		return TERM(m, "%,%", from ? from->text : slice_str("0"), n->text);
	emit_uncovered(m);
	return NULL;
}

/* ORDER BY 2 means the second argument. */
static const struct ast *concat_key(struct emit *m, const struct ast *call, const struct ast *key)
{
	if (key->kind != AST_INTEGER)
		return key;
	int64_t place = number_read_int(key->text);
	for (const struct ast *a = call->first; is_expression(a); a = a->next)
		if (--place == 0)
			return a;
	emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'order clause'", (int)key->text.n,
		  (const char *)key->text.p);
	return key;
}

/* MySQL finds distinct values by sorting them, and applications rely on that order. */
static const struct ast *concat_order(struct emit *m, const struct ast *x)
{
	const struct ast *order = ast_find(x, AST_ORDER);

	if (order || !(x->flags & AST_F_DISTINCT) || !call_is(x, "GROUP_CONCAT") ||
	    function_is_random(x) || assigned_within(x))
		return order;
	struct ast *n = emit_memory(m, (KEYS_MAX + 1) * sizeof *n), **last = n ? &n->first : NULL;
	uint32_t i = 0;
	for (struct ast *a = x->first; n && is_expression(a) && i < KEYS_MAX; a = a->next) {
		if (a->kind == AST_INTEGER) /* it would be a position */
			continue;
		n[++i].first = a;
		*last = &n[i];
		last = &n[i].next;
	}
	return n;
}

/* The first argument of my_group_concat, without its quotes. `t` is the result. */
static const struct term *concat_options(struct emit *m, const struct ast *x,
					 const struct ast *order, struct typed t)
{
	const struct ast *limit = ast_find(x, AST_LIMIT);
	bool json = t.type.base == MY_JSON;
	enum weights w = json || emit_is_legacy(m) ? WEIGHTS_NONE : my_type_weights(t.type);
	char distinct = w			       ? (char)('A' + w % WEIGHTS_TAILORED)
			: !json && collate_folds(t, t) ? 'f'
						       : 'd';
	uint64_t most = session_number(m, "group_concat_max_len");
	struct term *all = term_list(m, "");

	if (m->strict && m->c->session->applications)
		term_add(m, all, term_word(m, "!"));
	term_add(m, all, term_word(m, json ? "j" : ""));
	if (x->flags & AST_F_DISTINCT && w >= WEIGHTS_TAILORED)
		term_add(m, all, TERM(m, "w%d", w));
	else if (x->flags & AST_F_DISTINCT)
		term_add(m, all, term_sql(m, emit_keep(m, slice_of(&distinct, 1))));
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next)
		term_add(m, all, term_word(m, by->flags & AST_F_DESC ? "-" : "+"));
	if (limit)
		term_add(m, all, concat_limit(m, limit));
	if (most != CONCAT_BYTES)
		term_add(m, all, TERM(m, "/%", most < INT64_MAX ? (int64_t)most : INT64_MAX));
	m->warns |= most < CONCAT_BYTES;
	return all;
}

/* Where MySQL sorts the values first, it shows a BIT as a number. */
static struct typed concat_part(struct emit *m, const struct ast *x, bool sorted)
{
	struct typed t = sorted && x->kind == AST_COLUMN ? resolve(m, x) : typed_of(MY_UNKNOWN);

	if (t.type.base != MY_BIT)
		return resolve_shown(m, x);
	return typed_with(typed_of(MY_VARBINARY), convert_to_text(m, typed_result(t)).term);
}

/* GROUP_CONCAT([DISTINCT] a, b [ORDER BY …] [SEPARATOR s]), JSON_ARRAYAGG */
static struct typed concat(struct emit *m, const struct ast *x)
{
	const struct ast *order = concat_order(m, x), *separator = ast_find(x, AST_SEPARATOR);
	bool json = call_is(x, "JSON_ARRAYAGG");
	struct typed t = typed_of(json ? MY_JSON : MY_MEDIUMTEXT);
	struct term *parts = term_list(m, ","), *rest = term_list(m, ",");

	if (!json)
		collate_copy(&t, collate_text(m));
	for (const struct ast *a = x->first; is_expression(a); a = a->next) {
		struct typed part = json ? resolve_json(m, a)
					 : concat_part(m, a, order || x->flags & AST_F_DISTINCT);
		term_add(m, parts, part.term);
		if (!json && my_type_binary(part.type) && !part.hex)
			t = typed_of(MY_MEDIUMBLOB);
		else if (!json && typed_is_text(t))
			collate_join(&t, part);
	}

	term_add(m, rest, term_text(m, separator ? separator->text : slice_str(json ? ", " : ",")));
	term_add(m, rest, is_expression(x->first->next) ? TERM(m, "my_concat(%)", parts) : parts);
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next) {
		struct typed key = resolve_sorted(m, concat_key(m, x, by->first));
		term_add(m, rest,
			 key.keyed ? TERM(m, "my_order(%)", key) : collate_key(m, key).term);
	}
	if (order && ast_count(order) > KEYS_MAX)
		emit_fail(m, 1235, "42000", "GROUP_CONCAT can sort by at most %d values", KEYS_MAX);
	return VALUE(m, t, "my_group_concat('%',%)%", concat_options(m, x, order, t), rest,
		     outer_tie(m));
}

bool group_call(struct emit *m, const struct ast *x, struct typed *ret)
{
	bool sums = call_is(x, "SUM"), averages = call_is(x, "AVG"), counts = call_is(x, "COUNT"),
	     extremes = call_is(x, "MIN MAX"),
	     deviates = call_is(x, "STD STDDEV STDDEV_POP STDDEV_SAMP VARIANCE VAR_POP VAR_SAMP");

	if (!sums && !averages && !counts && !extremes && !deviates &&
	    !call_is(x, "GROUP_CONCAT JSON_ARRAYAGG"))
		return false;
	if (extremes && (!x->first || x->first->next))
		return false; /* SQLite has them with more arguments */
	if (!x->first || (x->first->next && (sums || averages || extremes || deviates)) ||
	    (counts && x->first->next && !(x->flags & AST_F_DISTINCT))) {
		call_wrong_count(m, x);
		return true;
	}
	*ret = counts		  ? count(m, x)
	       : extremes	  ? group_extreme(m, x, NULL)
	       : deviates	  ? deviation(m, x)
	       : sums || averages ? sum(m, x, averages)
				  : concat(m, x);
	return true;
}
