#include "agent/planner/expr/compare.h"

#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/pattern.h"
#include "agent/planner/expr/subquery.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/spelling.h"

#include <string.h>

#define ROWS_FEW 32  /* … of which each can use an index */
#define HEIGHT_MAX 4 /* of what may be written twice */
#define AGAIN_MAX 10000
#define PAIRS_MAX 250 /* in one OR; SQLite's trees are up to 1000 high */

/* --- the comparisons --- */

const char *compare_sign(unsigned word)
{
	switch (word) {
	case S_EQ:
		return "=";
	case S_NULL_SAFE:
		return " IS ";
	case S_NE:
		return "<>";
	case S_LT:
		return "<";
	case S_LE:
		return "<=";
	case S_GT:
		return ">";
	case S_GE:
		return ">=";
	default:
		return NULL;
	}
}

bool compare_again(struct emit *m, size_t at)
{
	if (emit_ok(m) && m->again++ >= AGAIN_MAX)
		m->rc = err_set(m->e, ERR_LIMIT,
				"the statement has too many comparisons of different types");
	buf_cut(m->out, at);
	return emit_ok(m);
}

static unsigned mirrored(unsigned word)
{
	return word == S_LT   ? S_GT
	       : word == S_LE ? S_GE
	       : word == S_GT ? S_LT
	       : word == S_GE ? S_LE
			      : word;
}

static bool is_constant(const struct ast *x)
{
	return x->kind == AST_PARAM || (x->height == 0 && x->kind != AST_COLUMN);
}

/* The type of an operand that will be written later. */
static struct typed peek(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_raw(m, x);

	if (x->height > HEIGHT_MAX)
		compare_again(m, at);
	buf_cut(m->out, at);
	return t;
}

/* The row b, for a comparison with a: of columns, mostly. */
static void row_like(struct emit *m, const struct ast *a, const struct ast *b)
{
	const struct ast *x = a->first, *y = b->first;

	emit_put(m, "(");
	for (; x && y; x = x->next, y = y->next) {
		compare_side(m, y, peek(m, x));
		emit_put(m, y->next ? "," : "");
	}
	emit_put(m, ")");
	if (x || y)
		emit_fail(m, 1241, "21000", "Operand should contain 1 column(s)");
}

/* The row a, for a comparison with b. */
static void row_beside(struct emit *m, const struct ast *a, const struct ast *b)
{
	emit_put(m, "(");
	for (const struct ast *x = a->first, *y = b->first; x && y; x = x->next, y = y->next) {
		size_t at = m->out->len;
		struct typed left = operand_raw(m, x);
		size_t end = m->out->len;
		struct typed right = compare_side(m, y, left);
		buf_cut(m->out, end);
		compare_left(m, at, end, left, right, "<");
		emit_put(m, x->next ? "," : "");
	}
	emit_put(m, ")");
}

/* (a, b) IN ((1, 2), (3, 4)) */
static void rows_in(struct emit *m, const struct ast *x, const struct ast *list)
{
	unsigned n = 0;

	for (const struct ast *one = list->first; one; one = one->next, n++)
		if (one->kind != AST_ROW) {
			emit_fail(m, 1241, "21000", "Operand should contain %u column(s)", 2);
			return;
		}
	if (x->height > HEIGHT_MAX && !compare_again(m, m->out->len))
		return;
	bool few = n <= ROWS_FEW;
	emit_put(m, "(");
	if (!few) {
		row_beside(m, x, list->first);
		emit_put(m, " IN (VALUES ");
	}
	for (const struct ast *one = list->first; one && emit_ok(m); one = one->next) {
		if (few)
			compare_pair(m, S_EQ, x, one);
		else
			row_like(m, x, one);
		if (one->next)
			emit_put(m, few ? " OR " : ",");
	}
	emit_put(m, few ? ")" : "))");
}

/* (a, b) = (c, d) */
static void rows(struct emit *m, unsigned word, const struct ast *a, const struct ast *b)
{
	const struct ast *x = a->first, *y = b->first;

	if (a->height > HEIGHT_MAX && !compare_again(m, m->out->len))
		return; /* it doubles at each level */
	if (word != S_EQ && word != S_NE && word != S_NULL_SAFE) {
		emit_put(m, "(");
		row_beside(m, a, b);
		emit_put(m, compare_sign(word));
		row_like(m, a, b);
		emit_put(m, ")");
		return;
	}
	emit_put(m, word == S_NE ? "(NOT (" : "(");
	for (; x && y; x = x->next, y = y->next) {
		compare_pair(m, word == S_NE ? S_EQ : word, x, y);
		if (x->next)
			emit_put(m, " AND ");
	}
	emit_put(m, word == S_NE ? "))" : ")");
	if (x || y)
		emit_fail(m, 1241, "21000", "Operand should contain 1 column(s)");
}

static void json_pair(struct emit *m, unsigned word, const struct ast *a, const struct ast *b)
{
	emit_put(m, "my_json_key(");
	call_put_json(m, a);
	emit_printf(m, ")%smy_json_key(", compare_sign(word));
	call_put_json(m, b);
	emit_put(m, "))");
}

/* A quotient is compared with all its digits, so 1/3*3 is not 1. But it has only those that it
 * shows beside a subquery, which returns no more, and beside the column of an equijoin. */
static bool rounds_other(const struct emit *m, unsigned word, const struct ast *x)
{
	const char *clause = m->scope ? m->scope->clause : NULL;

	return x->kind == AST_SUBQUERY || (x->kind == AST_COLUMN && word == S_EQ && clause &&
					   strcmp(clause, "on clause") == 0);
}

void compare_pair(struct emit *m, unsigned word, const struct ast *a, const struct ast *b)
{
	if (a->kind == AST_ROW && b->kind == AST_ROW) {
		rows(m, word, a, b);
		return;
	}
	if (subquery_is_row(a) || subquery_is_row(b) ||
	    (a->kind == AST_ROW && b->kind == AST_SUBQUERY) ||
	    (a->kind == AST_SUBQUERY && b->kind == AST_ROW)) {
		subquery_rows(m, word, a, b);
		return;
	}
	if (is_constant(a) && !is_constant(b)) {
		const struct ast *other = a;
		a = b;
		b = other;
		word = mirrored(word);
	}
	emit_put(m, word == S_NE ? "(NOT " : "(");
	if ((word == S_EQ || word == S_NE) && spelling_equal(m, a, b, false)) {
		emit_put(m, ")");
		return;
	}
	buf_cut(m->out, word == S_NE ? m->out->len - 4 : m->out->len);
	size_t at = m->out->len;
	struct typed left = operand_raw(m, a);
	left.settled = rounds_other(m, word, a);
	if (rounds_other(m, word, b) || left.digits)
		typed_settle(m, at, &left);
	left.equated = word == S_EQ || word == S_NULL_SAFE;
	size_t end = m->out->len;
	emit_put(m, compare_sign(word));
	struct typed right = compare_side(m, b, left);
	if (typed_is_json(m, left) || typed_is_json(m, right)) {
		if (compare_again(m, at))
			json_pair(m, word, a, b);
		return;
	}
	compare_left(m, at, end, left, right, compare_sign(word));
	if (word == S_EQ)
		spelling_search(m, a, left, b, right);
	emit_put(m, ")");
}

/* What `left` and all of these are compared as: like `left`, unless one is a column that holds more
 * of a date and time; with `numbers`, one number makes numbers of all texts. */
static struct typed shared(struct emit *m, struct typed left, const struct ast *list, bool numbers)
{
	struct typed all = left;

	for (const struct ast *x = list; x && emit_ok(m); x = x->next) {
		bool number =
			x->kind == AST_INTEGER || x->kind == AST_DECIMAL || x->kind == AST_FLOAT;
		if (x->kind == AST_COLUMN || x->kind == AST_PARAM) {
			size_t at = m->out->len;
			struct typed t = operand_raw(m, x);
			if (x->kind == AST_PARAM)
				t = parameter_beside(m, at, x, t, left);
			buf_cut(m->out, at);
			number = my_type_number(t.type);
			if (compare_holds_moments(t) && compare_holds_moments(all) &&
			    !compare_holds_more(all, t))
				all = t;
		}
		if (number && numbers && typed_is_text(left))
			return typed_of(MY_DOUBLE);
	}
	return all;
}

/* What stands before BETWEEN or IN; `next` is the first one behind. */
static struct typed put_first(struct emit *m, const struct ast *x, const struct ast *next)
{
	size_t at = m->out->len;

	if (x->kind != AST_PARAM || next->kind != AST_COLUMN)
		return operand_raw(m, x);
	struct typed with = peek(m, next);
	return parameter_beside(m, at, x, operand_raw(m, x), with);
}

static unsigned way_bit(struct typed left, struct typed right)
{
	return typed_is_null(right) ? 0 : 1u << compare_way(left, right);
}

/* What the left side is compared with: the first operand that is not NULL, with the collation that
 * goes before all. */
static struct typed deciding(struct typed first, struct typed next)
{
	if (typed_is_text(first))
		collate_join(&first, next);
	return typed_is_null(first) ? next : first;
}

/* Numbers and dates have several stored forms. Unless the others are constants, which take the form
 * of `x`, each pair is compared on its own. */
static bool needs_pairs(const struct ast *x, struct typed t, const struct ast *others)
{
	bool constants = true;
	unsigned n = 0;

	for (; others; others = others->next, n++)
		constants &= is_constant(others);
	return !constants && n <= ROWS_FEW &&
	       (my_type_moment(t.type) || (my_type_number(t.type) && !t.quotient)) &&
	       x->height <= HEIGHT_MAX && !function_is_random(x) && !assigned_within(x);
}

/* `way`: 0, or the one for both bounds. */
static void between(struct emit *m, const struct ast *x, uint8_t way)
{
	const struct ast *least = x->first->next;

	emit_put(m, "(");
	size_t at = m->out->len;
	struct typed left = put_first(m, x->first, least);
	if ((typed_is_single(left) && left.column) || needs_pairs(x->first, left, least)) {
		buf_cut(m->out, at);
		emit_put(m, x->flags & AST_F_NOT ? "NOT(" : "(");
		compare_pair(m, S_GE, x->first, least);
		emit_put(m, " AND ");
		compare_pair(m, S_LE, x->first, least->next);
		emit_put(m, "))");
		return;
	}
	size_t end = m->out->len;
	emit_put(m, x->flags & AST_F_NOT ? " NOT BETWEEN " : " BETWEEN ");
	struct typed all = shared(m, left, least, true);
	all.way = left.way = way;
	struct typed right = compare_side(m, least, all);
	emit_put(m, " AND ");
	struct typed most = compare_side(m, least->next, all);
	uint8_t common = compare_common_way(way_bit(all, right) | way_bit(all, most));
	if (common) {
		if (compare_again(m, at - 1))
			between(m, x, common);
		return;
	}
	right = deciding(right, most);
	compare_left(m, at, end, left,
		     all.type.base == left.type.base && all.column == left.column ? right : all,
		     "between");
	emit_put(m, ")");
}

/* What stands before IN. */
struct searched {
	const struct ast *x;
	struct typed as; /* if it has been written already, and is called `c` now */
	bool named;
	uint8_t way; /* 0, or the one for all of the list */
};

static struct typed put_searched(struct emit *m, const struct searched *s, const struct ast *list)
{
	if (!s->named)
		return put_first(m, s->x, list->first);
	emit_put(m, "c");
	return s->as;
}

/* x IN (…) with those of the list that are compared in one of these ways, which are bits; NULL goes
 * with all. Returns the ways that the list has. */
static unsigned in_part(struct emit *m, const struct searched *x, const struct ast *list,
			unsigned ways)
{
	struct typed shown = typed_of(MY_NULL);
	unsigned n = 0, seen = 0;

	size_t at = m->out->len;
	struct typed left = put_searched(m, x, list);
	size_t end = m->out->len;
	left.equated = true;
	left.way = x->way;
	emit_put(m, " IN (");
	struct typed all = my_type_moment(left.type) ? shared(m, left, list->first, false) : left;
	for (const struct ast *one = list->first; one && emit_ok(m); one = one->next) {
		size_t begin = m->out->len;
		emit_put(m, n ? "," : "");
		bool strict = m->strict; /* a text among them that is no number is only told */
		m->strict = strict && one->kind != AST_TEXT;
		struct typed t = compare_side(m, one, all);
		m->strict = strict;
		unsigned way = way_bit(left, t);
		seen |= way;
		if (way && !(way & ways)) {
			buf_cut(m->out, begin);
			continue;
		}
		shown = deciding(shown, t);
		n++;
	}
	emit_put(m, ")");
	compare_left(m, at, end, left, all.column == left.column ? shown : all, "in");
	return seen;
}

/* Several ways: each of its own, and x is written once if it is long. */
static void in_parts(struct emit *m, const struct ast *x, const struct ast *list, unsigned ways)
{
	struct searched s = {.x = x, .named = x->height > HEIGHT_MAX};
	size_t at = m->out->len;

	if (s.named) {
		emit_put(m, " FROM (SELECT ");
		s.as = operand_raw(m, x);
		emit_put(m, " AS c))");
	}
	size_t middle = m->out->len;
	emit_put(m, s.named ? "(SELECT " : "");
	for (; ways && emit_ok(m); ways &= ways - 1) {
		in_part(m, &s, list, ways & -ways);
		emit_put(m, ways & (ways - 1) ? " OR " : "");
	}
	emit_turn(m, at, middle);
}

static void in(struct emit *m, const struct ast *x)
{
	const struct ast *list = x->first->next;

	if (list->kind == AST_SUBQUERY) {
		subquery_in(m, x->first, list->first, x->flags & AST_F_NOT);
		return;
	}
	emit_put(m, x->flags & AST_F_NOT ? "(NOT " : "(");
	if (x->first->kind == AST_ROW) {
		rows_in(m, x->first, list);
		emit_put(m, ")");
		return;
	}
	if (spelling_equal(m, x->first, list->first, true)) {
		emit_put(m, ")");
		return;
	}
	emit_put(m, "(");
	size_t at = m->out->len;
	struct typed t = x->first->height <= HEIGHT_MAX ? peek(m, x->first) : typed_of(MY_UNKNOWN);
	if (needs_pairs(x->first, t, list->first) ||
	    (typed_is_json(m, t) && ast_count(list) <= PAIRS_MAX)) {
		for (const struct ast *one = list->first; one; one = one->next) {
			compare_pair(m, S_EQ, x->first, one);
			emit_put(m, one->next ? " OR " : "))");
		}
		return;
	}
	unsigned ways = in_part(m, &(struct searched){.x = x->first}, list, ~0u);
	uint8_t common = x->first->kind == AST_COLUMN ? 0 : compare_common_way(ways);
	if (ways & (ways - 1) && compare_again(m, at)) {
		if (common)
			in_part(m, &(struct searched){.x = x->first, .way = common}, list, ~0u);
		else
			in_parts(m, x->first, list, ways);
	}
	emit_put(m, "))");
}

/* x IS [NOT] NULL, TRUE or FALSE */
static void is(struct emit *m, const struct ast *x)
{
	const struct ast *what = x->first->next;

	emit_put(m, "(");
	if (what->kind == AST_NULL)
		operand_write(m, x->first);
	else
		emit_truth(m, x->first);
	emit_put(m, x->flags & AST_F_NOT ? " IS NOT " : " IS ");
	emit_put(m, what->kind == AST_NULL ? "NULL)" : what->kind == AST_TRUE ? "TRUE)" : "FALSE)");
}

/* In WHERE, 0000-00-00 is NULL for a column that cannot be. */
static bool is_zero_date(struct emit *m, const struct ast *x)
{
	if (x->word != W_IS || x->flags & AST_F_NOT || x->first->kind != AST_COLUMN ||
	    x->first->next->kind != AST_NULL)
		return false;
	size_t at = m->out->len;
	struct typed t = operand_raw(m, x->first);
	if (!typed_is_kept(t) || !(t.column->column->flags & MY_NOT_NULL) ||
	    (t.type.base != MY_DATE && t.type.base != MY_DATETIME)) {
		buf_cut(m->out, at);
		return false;
	}
	emit_wrap(m, at, "(ifnull(my_moment_number(", "),0)=0)");
	return true;
}

void compare_where(struct emit *m, const struct ast *x)
{
	bool ours = x->kind == AST_OP && !m->plain;

	if (ours && (x->word == W_AND || x->word == W_OR))
		operator_logic(m, x, compare_where);
	else if (!ours || !is_zero_date(m, x))
		emit_truth(m, x);
}

struct typed compare_write(struct emit *m, const struct ast *x)
{
	struct typed t = typed_truth();

	switch (x->word) {
	case W_BETWEEN:
		between(m, x, 0);
		return t;
	case W_IN:
		in(m, x);
		return t;
	case W_IS:
		is(m, x);
		t.not_null = true;
		return t;
	default:
		if (!compare_sign(x->word))
			return pattern_write(m, x);
		if (x->first->next->kind == AST_ANY) {
			subquery_any(m, x);
			return t;
		}
		compare_pair(m, x->word, x->first, x->first->next);
		t.not_null = x->word == S_NULL_SAFE;
		return t;
	}
}
