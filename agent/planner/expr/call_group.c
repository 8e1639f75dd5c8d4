/* Functions of groups whose results depend on their arguments' types. */
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

#include <inttypes.h>
#include <stdio.h>

#define CONCAT_BYTES 1048576 /* group_concat_max_len, unless it is set */
#define KEYS_MAX 8	     /* of ORDER BY in GROUP_CONCAT, as store/functions/group.c has them */

/* A double with as many digits as x has, if that is known. */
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
	emit_put(m, call_is(x, "STDDEV_SAMP")			 ? "my_stddev_samp("
		    : call_is(x, "VAR_SAMP")			 ? "my_var_samp("
		    : x->text.p[0] == 'S' || x->text.p[0] == 's' ? "my_std("
								 : "my_variance(");
	call_put_number(m, x->first);
	emit_put(m, ")");
	return deviating(typed_of(MY_DOUBLE));
}

/* MySQL's quotients have whole groups of so many digits behind the point, more than it shows. */
#define DIGITS_GROUP 9

/* Behind `x)`: turns my_avg(DISTINCT x), which takes no digits, into a division. */
static void average_distinct(struct emit *m, size_t at, size_t begin, unsigned digits)
{
	struct slice x = emit_keep(m, slice_of(m->out->data + begin, m->out->len - 1 - begin));

	buf_cut(m->out, at);
	emit_put(m, "my_divide(my_sum(DISTINCT ");
	emit_slice(m, x);
	emit_put(m, "),count(DISTINCT ");
	emit_slice(m, x);
	emit_printf(m, "),%u)", digits);
}

/* SUM(x), AVG(x): exact unless x is a DOUBLE or a text */
static struct typed sum(struct emit *m, const struct ast *x, bool average)
{
	bool distinct = x->flags & AST_F_DISTINCT;
	size_t before = m->out->len;

	emit_put(m, average ? "my_avg(" : "my_sum(");
	emit_put(m, distinct ? "DISTINCT " : "");
	size_t at = m->out->len;
	struct typed a = distinct ? emit_value(m, x->first) : operand_write(m, x->first);
	typed_as_number(m, at, &a);
	unsigned behind = operator_more_digits(m) + (a.type.base == MY_DECIMAL ? a.type.scale : 0);
	bool exact = a.type.base == MY_DECIMAL || my_type_whole(a.type);
	if (average && exact && !distinct)
		emit_printf(m, ",%u", (behind + DIGITS_GROUP - 1) / DIGITS_GROUP * DIGITS_GROUP);
	emit_put(m, ")");
	if (average && exact && distinct && emit_ok(m) && buf_ok(m->out))
		average_distinct(m, before, at, behind);
	else
		outer_tie(m);
	if (a.type.base == MY_UNKNOWN)
		return typed_any_number();
	if (typed_is_double(a) && average) {
		unsigned scale = a.type.scale + operator_more_digits(m);
		a.type.scale = (uint8_t)(scale < MY_SCALE_NONE ? scale : MY_SCALE_NONE);
	}
	if (typed_is_double(a))
		return deviating(a);
	struct typed t = typed_of(MY_DECIMAL);
	uint32_t digits = typed_digits(a) + (a.type.base == MY_DECIMAL ? a.type.scale : 0) +
			  (average ? operator_more_digits(m) : 22);
	t.type.length = digits < DIGITS_MAX ? digits : DIGITS_MAX;
	t.type.scale = (uint8_t)((a.type.base == MY_DECIMAL ? a.type.scale : 0) +
				 (average ? operator_more_digits(m) : 0));
	t.type.scale = t.type.scale < 38 ? t.type.scale : 38;
	t.quotient = average;
	return t;
}

/* MIN(x), MAX(x): of decimals that may be texts, the keys are compared. */
static struct typed extreme(struct emit *m, const struct ast *x)
{
	bool least = call_is(x, "MIN");
	size_t at = m->out->len;
	char after[24];

	emit_put(m, least ? "min(" : "max(");
	size_t begin = m->out->len;
	struct typed t = operand_raw(m, x->first);
	bool keyed = t.keyed;
	if (!keyed)
		clock_local(m, begin, &t);
	typed_settle(m, begin, &t);
	if (t.type.base == MY_UNKNOWN && typed_is_long(t)) {
		emit_wrap(m, begin, "my_number(", ")"); /* a key needs a known scale */
	} else if (!keyed && typed_is_long(t)) {
		snprintf(after, sizeof after, ",%d,%d)", DIGITS_MAX - t.type.scale, t.type.scale);
		typed_as_number(m, begin, &t);
		emit_wrap(m, begin, "my_key(", after);
		keyed = true;
	} else if (typed_is_json(m, t)) {
		emit_put(m, " COLLATE my_json");
	} else if (typed_is_text(t)) {
		emit_put(m, collate_order(t));
	} else if (t.type.base == MY_TIME) {
		emit_put(m, COLLATE_TIMES);
	}
	emit_put(m, ")");
	if (keyed)
		emit_wrap(m, at, "my_exact(", ")");
	t.not_null = t.keyed = t.quotient = false;
	return typed_result(t);
}

/* COUNT(*), COUNT(DISTINCT a, b) */
static struct typed count(struct emit *m, const struct ast *x)
{
	bool distinct = x->flags & AST_F_DISTINCT;
	struct typed t = typed_of(MY_BIGINT);

	t.type.length = 21;
	t.not_null = true;
	if (x->first->kind == AST_STAR) {
		emit_put(m, "count(*)");
		outer_tie(m);
		return t;
	}
	emit_put(m, distinct ? "count(DISTINCT " : "count(");
	emit_put(m, x->first->next ? "my_tuple(" : "");
	for (const struct ast *a = x->first; a; a = a->next) {
		size_t at = m->out->len;
		struct typed v = emit_value(m, a);
		/* Texts that differ in case only may be the same. */
		if (distinct && !x->first->next && typed_is_text(v))
			emit_put(m, collate_order(v));
		else if (distinct)
			collate_key(m, at, v);
		emit_put(m, a->next ? "," : "");
	}
	emit_put(m, x->first->next ? "))" : ")");
	outer_tie(m);
	return t;
}

static bool is_expression(const struct ast *x)
{
	return x && x->kind != AST_ORDER && x->kind != AST_SEPARATOR && x->kind != AST_LIMIT;
}

/* LIMIT 2, 3: "2,3" */
static void concat_limit(struct emit *m, const struct ast *limit)
{
	const struct ast *n = limit->first, *from = n->next;

	if (n->kind != AST_INTEGER || (from && from->kind != AST_INTEGER)) {
		emit_uncovered(m);
		return;
	}
	emit_slice(m, from ? from->text : slice_str("0"));
	emit_put(m, ",");
	emit_slice(m, n->text);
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

static uint8_t distinct_letter(const struct emit *m, struct typed t)
{
	enum weights w = emit_is_legacy(m) ? WEIGHTS_NONE : my_type_weights(t.type);

	return w ? (uint8_t)('A' + w) : collate_folds(t, t) ? 'f' : 'd';
}

/* GROUP_CONCAT([DISTINCT] a, b [ORDER BY …] [SEPARATOR s]), JSON_ARRAYAGG */
static struct typed concat(struct emit *m, const struct ast *x)
{
	const struct ast *order = ast_find(x, AST_ORDER), *separator = ast_find(x, AST_SEPARATOR);
	const struct ast *limit = ast_find(x, AST_LIMIT);
	bool json = call_is(x, "JSON_ARRAYAGG"), several = is_expression(x->first->next);
	struct typed t = typed_of(json ? MY_JSON : MY_MEDIUMTEXT);
	unsigned keys = 0;

	if (!json)
		collate_copy(&t, collate_text(m));
	emit_put(m, json ? "my_group_concat('j" : "my_group_concat('");
	size_t how = m->out->len;
	emit_put(m, x->flags & AST_F_DISTINCT ? "d" : "");
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next, keys++)
		emit_put(m, by->flags & AST_F_DESC ? "-" : "+");
	if (limit)
		concat_limit(m, limit);
	uint64_t most = session_number(m, "group_concat_max_len");
	if (most != CONCAT_BYTES)
		emit_printf(m, "/%" PRIu64, most);
	m->warns |= most < CONCAT_BYTES;
	emit_put(m, "',");
	emit_text(m, separator ? separator->text : slice_str(json ? ", " : ","));
	emit_put(m, several ? ",my_concat(" : ",");
	for (const struct ast *a = x->first; is_expression(a); a = a->next) {
		if (a != x->first)
			emit_put(m, ",");
		struct typed part = json ? call_put_json(m, a) : emit_shown(m, a);
		if (!json && my_type_binary(part.type) && !part.hex)
			t = typed_of(MY_MEDIUMBLOB);
		else if (!json && typed_is_text(t))
			collate_join(&t, part);
	}
	emit_put(m, several ? ")" : "");
	if (x->flags & AST_F_DISTINCT && !json && emit_ok(m))
		m->out->data[how] = distinct_letter(m, t);
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next) {
		emit_put(m, ",");
		size_t at = m->out->len;
		struct typed key = emit_sorted(m, concat_key(m, x, by->first));
		if (key.keyed)
			emit_wrap(m, at, "my_order(", ")");
		collate_key(m, at, key);
	}
	emit_put(m, ")");
	if (keys > KEYS_MAX)
		emit_fail(m, 1235, "42000", "GROUP_CONCAT can sort by at most %d values", KEYS_MAX);
	return t;
}

bool group_write(struct emit *m, const struct ast *x, struct typed *ret)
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
	       : extremes	  ? extreme(m, x)
	       : deviates	  ? deviation(m, x)
	       : sums || averages ? sum(m, x, averages)
				  : concat(m, x);
	return true;
}
