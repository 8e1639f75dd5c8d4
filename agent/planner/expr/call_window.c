/* Functions over windows. SQLite has them, too. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/interval.h"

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

static struct typed call(struct emit *m, const struct ast *x)
{
	for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
		const struct over *f = &functions[i];
		struct alike values = {0};
		int n = 0;
		if (!call_is(x, f->name))
			continue;
		struct typed t = typed_of(f->base < 0 ? MY_NULL : (enum my_base)f->base);
		emit_put(m, f->name);
		emit_put(m, "(");
		for (const struct ast *a = x->first; a; a = a->next, n++) {
			size_t at = m->out->len;
			struct typed one = emit_value(m, a);
			if (f->base < 0 && n != 1)
				alike_add(m, &values, at, one);
			emit_put(m, a->next ? "," : "");
		}
		emit_put(m, ")");
		if (n < f->least || n > f->most)
			call_wrong_count(m, x);
		if (values.first)
			t = alike_end(m, &values);
		t.not_null = false;
		return t;
	}
	if (!call_is(x, "MIN MAX COUNT SUM AVG STD STDDEV STDDEV_POP STDDEV_SAMP VARIANCE VAR_POP "
			"VAR_SAMP BIT_AND BIT_OR BIT_XOR") ||
	    x->flags & AST_F_DISTINCT)
		emit_uncovered(m);
	return call_write(m, x);
}

/* INTERVAL 1 DAY, in microseconds */
static void span(struct emit *m, const struct ast *x)
{
	const struct ast *n = x->first;
	struct interval by;

	if (n->kind != AST_INTEGER && n->kind != AST_DECIMAL && n->kind != AST_TEXT) {
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'window frames with a "
			  "calculated INTERVAL'");
	} else if (!interval_read(n->text, word_text(x->word), &by) || by.us < 0) {
		emit_fail(m, 3586, "HY000",
			  "Window: frame start or end is negative, NULL or of non-integral type");
	} else if (by.months) {
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'window frames with an "
			  "INTERVAL of months'");
	} else {
		emit_printf(m, "%lld", (long long)by.us);
	}
}

static void bound(struct emit *m, const struct ast *x)
{
	if (x->word == W_CURRENT) {
		emit_put(m, "CURRENT ROW");
		return;
	}
	if (x->first && x->first->kind == AST_INTERVAL)
		span(m, x->first);
	else if (x->first)
		emit_value(m, x->first);
	else
		emit_put(m, "UNBOUNDED");
	emit_printf(m, " %s", word_text(x->word));
}

static void frame(struct emit *m, const struct ast *x)
{
	emit_printf(m, " %s ", word_text(x->word));
	if (x->first->next) {
		emit_put(m, "BETWEEN ");
		bound(m, x->first);
		emit_put(m, " AND ");
		bound(m, x->first->next);
	} else {
		bound(m, x->first);
	}
}

/* Does the frame reach from one value to another? SQLite then wants to calculate with them. */
static bool calculates(const struct ast *frame)
{
	for (const struct ast *x = frame && frame->word == W_RANGE ? frame->first : NULL; x;
	     x = x->next)
		if (x->first)
			return true;
	return false;
}

/* Dates and times are an INTERVAL apart, numbers a number. */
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

static void number_key(struct emit *m, const struct ast *x, const struct ast *frame)
{
	size_t at = m->out->len;
	struct typed t = operand_raw(m, x);

	check_distances(m, frame, t.type);
	if (t.type.base == MY_TIME) {
		emit_wrap(m, at, "1000000*my_time_to_sec(", ")");
	} else if (my_type_moment(t.type)) {
		emit_wrap(m, at, "my_timestampdiff('MICROSECOND','2000-01-01',", ")");
	} else {
		typed_unkey(m, at, &t);
		typed_as_number(m, at, &t);
		if (typed_is_long(t))
			emit_wrap(m, at, "my_double(", ")");
	}
}

/* A window up to its order. */
static void begin(struct emit *m, const struct ast *window)
{
	const struct ast *base = ast_find(window, AST_BASE);
	const struct ast *partition = ast_find(window, AST_PARTITION);

	emit_put(m, "(");
	if (base)
		emit_name(m, base->text);
	for (const struct ast *x = partition ? partition->first : NULL; x; x = x->next) {
		emit_put(m, x == partition->first ? " PARTITION BY " : ",");
		emit_sorted(m, x);
	}
}

void emit_window(struct emit *m, const struct ast *window)
{
	const struct ast *order = ast_find(window, AST_ORDER);
	const struct ast *limits = ast_find(window, AST_FRAME);

	begin(m, window);
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next) {
		emit_put(m, by == order->first ? " ORDER BY " : ",");
		if (calculates(limits))
			number_key(m, by->first, limits);
		else
			emit_sorted(m, by->first);
		emit_put(m, by->flags & AST_F_DESC ? " DESC" : "");
	}
	if (limits)
		frame(m, limits);
	emit_put(m, ")");
}

/* The share that is asked for; NULL: the median's. */
static void put_share(struct emit *m, const struct ast *share, const char *name)
{
	if (!share) {
		emit_put(m, "0.5");
		return;
	}
	size_t at = m->out->len;
	struct typed t = operand_write(m, share);
	if (!my_type_number(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 4104, "HY000",
			  "%s function only accepts arguments that can be converted to numerical "
			  "types",
			  name);
	typed_as_number(m, at, &t);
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
	const struct ast *x = median ? first : order->first->first;
	emit_printf(m, "my_%s(", name);
	size_t at = m->out->len;
	struct typed t = emit_value(m, x);
	if (between && !my_type_number(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 4101, "HY000", "Numeric datatype is required for %s function", name);
	if (between) {
		typed_as_number(m, at, &t);
		emit_wrap(m, at, "my_double(", ")");
		t = typed_of(MY_DOUBLE);
		t.type.scale = SHARE_DIGITS;
	}
	emit_put(m, ",");
	put_share(m, median ? NULL : first, name);
	emit_put(m, ") OVER ");
	begin(m, window);
	emit_put(m, " ORDER BY ");
	emit_sorted(m, x);
	emit_put(m, !median && order->first->flags & AST_F_DESC ? " DESC" : "");
	emit_put(m, " ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)");
	return typed_common(typed_of(MY_NULL), t);
}

struct typed window_write(struct emit *m, const struct ast *x)
{
	const struct ast *window = ast_find(x, AST_WINDOW);

	if (call_is(x->first, "MEDIAN PERCENTILE_CONT PERCENTILE_DISC"))
		return percentile(m, x->first, window);
	size_t at = m->out->len;
	struct typed t = call(m, x->first);
	bool exact = t.type.base == MY_DECIMAL && typed_is_long(t) && !m->plain;
	bool keyed =
		t.type.base == MY_DECIMAL && emit_ok(m) &&
		slice_continues_nocase(slice_of(m->out->data + at, m->out->len - at), "my_exact(");
	if (keyed)
		buf_cut(m->out, m->out->len - 1); /* the window belongs to MIN or MAX within */
	else if (exact)
		emit_insert(m, at, "my_exact(");
	if (x->flags & AST_F_IGNORE_NULLS)
		emit_uncovered(m);
	emit_put(m, " OVER ");
	if (window)
		emit_window(m, window);
	else
		emit_name(m, x->text);
	emit_put(m, keyed || exact ? ")" : "");
	return t;
}
