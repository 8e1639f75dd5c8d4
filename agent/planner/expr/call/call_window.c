/* Functions over windows. SQLite has them, too. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/select.h"
#include "common/mysql/interval.h"
#include "common/sql_token.h"

#include <string.h>

#define SHARE_DIGITS 10 /* that MariaDB shows of a percentile */

struct over {
	const char *name;
	int base; /* enum my_base; -1: the argument's type */
	int least, most;
};

static const struct over functions[] = {
	{"ROW_NUMBER", MY_BIGINT, 0, 0},
	{"RANK", MY_BIGINT, 0, 0},
	{"DENSE_RANK", MY_BIGINT, 0, 0},
	{"PERCENT_RANK", MY_DOUBLE, 0, 0},
	{"CUME_DIST", MY_DOUBLE, 0, 0},
	{"NTILE", MY_BIGINT, 1, 1},
	{"LAG", -1, 1, 3},
	{"LEAD", -1, 1, 3},
	{"FIRST_VALUE", -1, 1, 1},
	{"LAST_VALUE", -1, 1, 1},
	{"NTH_VALUE", -1, 2, 2},

};

static struct typed own_call(struct emit *m, const struct ast *x, const struct over *f)
{
	int n = (int)ast_count(x);

	if (n < f->least || n > f->most) {
		call_wrong_count(m, x);
		return typed_of(MY_UNKNOWN);
	}
	if (f->base >= 0)
		return VALUE(m, typed_of((enum my_base)f->base), "%(%)", f->name,
			     call_arguments(m, x, resolve_value));

	struct alike values = {0};
	alike_add(m, &values, resolve_value(m, x->first));
	const struct term *offset = n > 1 ? TERM(m, ",%", resolve_value(m, x->first->next)) : NULL;
	if (n > 2)
		alike_after(m, &values, TERM(m, "%,", offset),
			    resolve_value(m, x->first->next->next));
	struct typed t = alike_end(m, &values);
	t.not_null = false;
	return VALUE(m, t, "%(%%)", f->name, t, n == 2 ? offset : NULL);
}

/* Chooses the variant of one of drover's aggregates that evaluates its argument only once, if that
 * can have another value the next time: agent/store/functions/aggregate.c. */
static struct typed once(struct emit *m, const struct ast *x, struct typed t)
{
	struct slice sql = term_print(m, t.term);
	const size_t prefix = strlen("my_");

	if (!slice_begins(sql, "my_") || emit_is_legacy(m) ||
	    !(m->assigned_n || function_is_random(x) || token_occurs(sql, "SELECT")))
		return t;
	return VALUE(m, t, "my_once_%", slice_from(sql, prefix));
}

static struct typed call(struct emit *m, const struct ast *x)
{
	for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++)
		if (call_is(x, functions[i].name))
			return own_call(m, x, &functions[i]);
	if (!call_is(x, "COUNT SUM AVG STD STDDEV STDDEV_POP STDDEV_SAMP VARIANCE VAR_POP VAR_SAMP "
			"BIT_AND BIT_OR BIT_XOR"))
		emit_uncovered(m);
	return once(m, x, call_resolve(m, x));
}

/* INTERVAL 1 DAY, in microseconds */
static const struct term *span(struct emit *m, const struct ast *x)
{
	const struct ast *n = x->first;
	struct interval by = {0};

	if (n->kind != AST_INTEGER && n->kind != AST_DECIMAL && n->kind != AST_TEXT)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'window frames with a "
			  "calculated INTERVAL'");
	else if (!interval_read(n->text, word_text(x->word), &by) || by.us < 0)
		emit_fail(m, 3586, "HY000",
			  "Window: frame start or end is negative, NULL or of non-integral type");
	else if (by.months)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'window frames with an "
			  "INTERVAL of months'");
	return term_number(m, by.us);
}

/* `scale`: the keys have been multiplied by that power of ten. */
static const struct term *bound(struct emit *m, const struct ast *x, unsigned scale)
{
	if (x->word == W_CURRENT)
		return term_word(m, "CURRENT ROW");
	if (scale && x->first)
		return TERM(m, "%e% %", x->first->text, scale, word_text(x->word));
	return TERM(m, "% %",
		    !x->first			     ? term_word(m, "UNBOUNDED")
		    : x->first->kind == AST_INTERVAL ? span(m, x->first)
						     : resolve_value(m, x->first).term,
		    word_text(x->word));
}

static const struct term *frame(struct emit *m, const struct ast *x, unsigned scale)
{
	const struct term *from = bound(m, x->first, scale);

	if (!x->first->next)
		return TERM(m, " % %", word_text(x->word), from);
	return TERM(m, " % BETWEEN % AND %", word_text(x->word), from,
		    bound(m, x->first->next, scale));
}

/* Is it a RANGE frame with an offset? SQLite then does arithmetic on the ORDER BY key. */
static bool calculates(const struct ast *frame)
{
	for (const struct ast *x = frame && frame->word == W_RANGE ? frame->first : NULL; x;
	     x = x->next)
		if (x->first)
			return true;
	return false;
}

/* A RANGE offset must be an INTERVAL for a date or time key, and a number for a numeric one. */
static void check_distances(struct emit *m, const struct ast *frame, struct my_type key)
{
	for (const struct ast *x = frame->first; x; x = x->next) {
		bool interval = x->first && x->first->kind == AST_INTERVAL;
		if (x->first && !interval && (key.base == MY_TIME || my_type_moment(key)))
			emit_fail(m, 4021, "HY000",
				  "Numeric datatype is required for RANGE-type frame");
		else if (interval && my_type_number(key))
			emit_fail(
				m, 3589, "HY000",
				"Window with RANGE frame has ORDER BY expression of numeric type, "
				"INTERVAL bound value not allowed.");
	}
}

static bool has_literal_bounds(const struct ast *frame)
{
	for (const struct ast *x = frame->first; x; x = x->next)
		if (x->first && x->first->kind != AST_INTEGER && x->first->kind != AST_DECIMAL)
			return false;
	return true;
}

/* Decimals become whole numbers, since 0.7 + 0.1 is less than 0.8 in doubles. */
static const struct term *number_key(struct emit *m, const struct ast *x, const struct ast *frame,
				     unsigned *ret_scale)
{
	struct typed t = resolve_raw(m, x);

	check_distances(m, frame, t.type);
	if (t.type.base == MY_TIME)
		return TERM(m, "1000000*my_time_to_sec(%)", t);
	if (my_type_moment(t.type))
		return TERM(m, "my_timestampdiff('MICROSECOND','2000-01-01',%)", t);
	t = convert_to_number(m, convert_from_key(m, t));
	if (t.type.base == MY_DECIMAL && t.type.scale && !t.type.open_scale &&
	    has_literal_bounds(frame)) {
		*ret_scale = t.type.scale;
		return TERM(m, "round(my_double(%)*1e%)", t, t.type.scale);
	}
	return typed_is_long(t) ? TERM(m, "my_double(%)", t) : t.term;
}

/* The part of a window definition before ORDER BY: its base window and PARTITION BY. */
static const struct term *partition_of(struct emit *m, const struct ast *window)
{
	const struct ast *base = ast_find(window, AST_BASE), *by = ast_find(window, AST_PARTITION);
	const struct term *name = base ? term_name(m, base->text) : NULL;

	return by ? TERM(m, "% PARTITION BY %", name, call_arguments(m, by, resolve_sorted)) : name;
}

/* The window, or the named window that it extends, that has the ORDER BY. A RANGE frame with an
 * offset needs those keys in another form than the named window has them. */
static const struct ast *ordering_base(struct emit *m, const struct ast *window)
{
	const struct ast *base = m->scope && m->scope->select ? window : NULL;

	for (unsigned i = 0; base && i < SELECT_BASES_MAX && !ast_find(base, AST_ORDER); i++)
		base = select_window_base(m->scope->select->x, base);
	return base ? base : window;
}

const struct term *window_definition(struct emit *m, const struct ast *window)
{
	const struct ast *limits = ast_find(window, AST_FRAME);
	const struct ast *base = calculates(limits) ? ordering_base(m, window) : window;
	const struct ast *order = ast_find(base, AST_ORDER);
	const struct term *partition = partition_of(m, base);
	struct term *keys = term_list(m, ",");
	unsigned scale = 0;

	for (const struct ast *by = order ? order->first : NULL; by; by = by->next) {
		const struct term *key = calculates(limits)
						 ? number_key(m, by->first, limits, &scale)
						 : resolve_sorted(m, by->first).term;
		term_add(m, keys, by->flags & AST_F_DESC ? TERM(m, "% DESC", key) : key);
	}
	return TERM(m, "(%%%%)", partition, order ? " ORDER BY " : "", keys,
		    limits ? frame(m, limits, scale) : NULL);
}

static const struct term *share_of(struct emit *m, const struct ast *share, const char *name)
{
	struct typed t = resolve(m, share);

	if (!my_type_number(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 4104, "HY000",
			  "%s function only accepts arguments that can be converted to numerical "
			  "types",
			  name);
	return convert_to_number(m, t).term;
}

/* MEDIAN(x), PERCENTILE_CONT(share) WITHIN GROUP (ORDER BY x), PERCENTILE_DISC: our functions get
 * all rows of the partition, in that order. */
static struct typed percentile(struct emit *m, const struct ast *call, const struct ast *window)
{
	const struct ast *order = ast_find(call, AST_ORDER), *first = call->first;
	bool median = call_is(call, "MEDIAN"), between = !call_is(call, "PERCENTILE_DISC");
	const char *name = between ? "percentile_cont" : "percentile_disc";

	if (!first || !window || ast_find(window, AST_ORDER) || ast_find(window, AST_FRAME) ||
	    first->next != order || (!median && (!order || order->first->next))) {
		emit_fail(m, 1064, "42000",
			  "You have an error in your SQL syntax: a percentile takes one value, and "
			  "its window may only have PARTITION BY");
		return typed_of(MY_UNKNOWN);
	}

	struct typed key = resolve_raw(m, median ? first : order->first->first);
	struct typed t = convert_settle(m, convert_decode(m, key));
	if (between && !my_type_number(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 4101, "HY000", "Numeric datatype is required for %s function", name);
	if (between) {
		t = VALUE(m, typed_of(MY_DOUBLE), "my_double(%)", convert_to_number(m, t));
		t.type.scale = SHARE_DIGITS;
	}
	return VALUE(m, typed_common(typed_of(MY_NULL), t),
		     "my_%(%,%) OVER (% ORDER BY %% ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED "
		     "FOLLOWING)",
		     name, t, median ? term_word(m, "0.5") : share_of(m, first, name),
		     partition_of(m, window), convert_to_sorted(m, key),
		     !median && order->first->flags & AST_F_DESC ? " DESC" : "");
}

/* If no window sorts, MySQL applies the ORDER BY of a single table's rows before it numbers them.
 */
static const struct ast *numbering_window(struct emit *m, const struct ast *window)
{
	const struct select *s = m->scope ? m->scope->select : NULL;
	const struct ast *order = s ? ast_find(s->x, AST_ORDER) : NULL;

	if (!order || !s->scope.tables || s->scope.tables->next || select_is_grouped(s->x))
		return window;
	const struct ast *items = ast_find(s->x, AST_ITEMS);
	if (ast_has(items, AST_ORDER) || ast_has(items, AST_PARTITION) ||
	    ast_find(s->x, AST_WINDOW))
		return window;
	for (const struct ast *by = order->first; by; by = by->next) {
		const struct ast *key = by->first;
		if (key->kind != AST_COLUMN || !scope_count(&s->scope, key) ||
		    (!key->first && ast_has_named(items, AST_ALIAS, key->text)))
			return window;
	}
	return s->x; /* of a window's clauses, it has only the ORDER */
}

struct typed window_resolve(struct emit *m, const struct ast *x)
{
	const struct ast *window = ast_find(x, AST_WINDOW), *f = x->first;

	if (call_is(f, "MEDIAN PERCENTILE_CONT PERCENTILE_DISC"))
		return percentile(m, f, window);
	if (x->flags & AST_F_IGNORE_NULLS || (f->flags & AST_F_DISTINCT && !call_is(f, "MIN MAX")))
		emit_uncovered(m);

	if (window && !window->first && call_is(f, "ROW_NUMBER NTILE LAG LEAD"))
		window = numbering_window(m, window);
	const struct term *over =
		TERM(m, " OVER %", window ? window_definition(m, window) : term_name(m, x->text));
	if (call_is(f, "MIN MAX") && ast_count(f) == 1)
		return group_extreme(m, f, over);
	struct typed t = call(m, f);
	t.declared = false;
	t.type.is_unsigned |= m->c->session->variables->defaults.compat &&
			      call_is(f, "ROW_NUMBER RANK DENSE_RANK NTILE");
	t = convert_mark(m, VALUE(m, t, "%%", t, over));
	return emit_is_revised(m) ? convert_settle(m, t) : t; /* AVG has only the digits it shows */
}
