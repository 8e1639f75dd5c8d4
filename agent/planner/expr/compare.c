#include "agent/planner/expr/compare.h"

#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/pattern.h"
#include "agent/planner/expr/storage_class.h"
#include "agent/planner/expr/subquery.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/spelling.h"

#include <string.h>

#define PAIRS_FEW 32  /* of a list, of which each can use an index */
#define PAIRS_MAX 250 /* in one OR; SQLite's trees are up to 1000 high */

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

static void count_collated(struct emit *m, struct typed a, struct typed b)
{
	m->collated_n += !(a.node && a.node->kind == AST_COLUMN && b.node && is_constant(b.node));
}

/* Whether a quotient that is compared with `t` is first rounded to its displayed digits. Usually it
 * is not, so 1/3*3 is not 1. The exceptions are a subquery, which may have rounded its own
 * quotient, and the column of an equijoin. */
static bool rounds_other(const struct emit *m, unsigned word, struct typed t)
{
	const struct ast *x = t.node;

	return (x->kind == AST_SUBQUERY && !t.quotient) ||
	       (x->kind == AST_COLUMN && word == S_EQ && scope_clause(m) == CLAUSE_ON);
}

static bool has_fixed_scale(struct typed t)
{
	return my_type_number(t.type) && t.type.scale < MY_SCALE_NONE && !t.type.open_scale &&
	       !t.param;
}

/* What is computed from DOUBLE(m,d) is compared by the digits that the two sides show, so a sum of
 * such amounts can equal 0. */
static struct typed to_fixed_scale(struct emit *m, struct typed t, struct typed other)
{
	if (!typed_is_double(t) || typed_is_kept(t) || !has_fixed_scale(t) ||
	    !has_fixed_scale(other))
		return t;
	struct typed number = convert_to_number(m, t);
	number.node = t.node;
	return VALUE(m, number, "my_round(%,%)", number,
		     t.type.scale > other.type.scale ? t.type.scale : other.type.scale);
}

/* A date or time becomes a number or string, if the other side cannot become one of them. */
static struct typed to_comparable(struct emit *m, struct typed t, struct typed other)
{
	if (!other.incomparable || !my_type_moment(t.type))
		return t;

	struct typed r = typed_is_text(other) ? typed_with(other, t.term)
					      : convert_to_number(m, clock_local(m, t));
	r.node = t.node;
	r.not_null = t.not_null;
	r.literal = r.bare = r.incomparable = false;
	return r;
}

struct typed compare_pair(struct emit *m, unsigned word, struct typed a, struct typed b)
{
	if (a.row || b.row)
		return rows_compare(m, word, a, b);
	if (is_constant(a.node) && !is_constant(b.node) &&
	    !(m->assigned_n && assigned_within(b.node)))
		return compare_pair(m, mirrored(word), b, a);

	enum compare_use use = word == S_EQ || word == S_NULL_SAFE ? USE_EQUAL
			       : word == S_NE			   ? USE_UNEQUAL
								   : USE_OTHER;
	bool given_null = typed_is_null(b);
	a = parameter_extreme(m, a, b.type);
	b = parameter_extreme(m, b, a.type);
	parameter_beside_string(m, &a, &b);
	parameter_beside_string(m, &b, &a);
	b = compare_check(m, b, a, use);
	if (word == S_NULL_SAFE && typed_is_null(b) && !given_null) /* it equals nothing */
		return VALUE(m, typed_truth(true), "ifnull(%,0)", b);
	a = to_comparable(m, compare_check(m, a, b, use), b);
	b = to_comparable(m, b, a);
	if (use != USE_EQUAL)
		b = compare_require_number(m, b, a);
	if (my_type_number(b.type)) /* `? = 0 OR n = ?` must not hold for 'undefined' */
		a = parameter_as_number(m, a);

	struct typed t = typed_truth(word == S_NULL_SAFE || (a.not_null && b.not_null));
	const char *sign = compare_sign(word);
	const struct term *spelled = word == S_EQ || word == S_NE
					     ? spelling_equal(m, a, (struct operands){&b, 1}, false)
					     : NULL;
	if (spelled)
		return VALUE(m, t, word == S_NE ? "(NOT %)" : "(%)", spelled);
	const struct term *both = word == S_EQ || word == S_NE || word == S_NULL_SAFE
					  ? storage_class_both(m, b, a)
					  : NULL;
	if (both && word == S_NULL_SAFE)
		return VALUE(m, t, "(% IN (%) AND % IS NOT NULL)", a, both, a);
	if (both)
		return VALUE(m, t, word == S_NE ? "(% NOT IN (%))" : "(% IN (%))", a, both);
	if (typed_is_json(m, a) || typed_is_json(m, b))
		return VALUE(m, t, "(%%%)", compare_json_key(m, a), sign, compare_json_key(m, b));

	a = to_fixed_scale(m, a, b);
	b = to_fixed_scale(m, b, a);
	struct typed left = rounds_other(m, word, b) || a.digits ? convert_settle(m, a) : a;
	left.settled = rounds_other(m, word, a);
	left.equated = word == S_EQ || word == S_NULL_SAFE;
	struct typed right = compare_side(m, b, left);
	const struct term *collated = compare_left(m, left, right, sign);
	if (typed_is_text(a) || typed_is_text(b) || collated != left.term)
		count_collated(m, a, b);
	return VALUE(m, t, "(%%%%)", collated, sign, right,
		     word == S_EQ ? spelling_search(m, a, b) : NULL);
}

/* MySQL compares a computed TIME with a string as two strings, so TIME(x) = '09:00' never holds.
 * Converts the operands of such a comparison. */
static void times_as_strings(struct emit *m, struct typed *left, struct operands others)
{
	bool string = false, time = false;

	if (m->locals)
		return;
	for (uint32_t i = 0; i <= others.n; i++) {
		struct typed t = i ? others.of[i - 1] : *left;
		bool text = typed_is_text(t) && t.type.base != MY_JSON && !t.param;
		/* Beside a TIME column, the string is converted to a TIME instead. */
		bool converts = t.column && (i == 0 || others.n == 1);
		if (!text && !typed_is_null(t) && (t.type.base != MY_TIME || converts))
			return;
		string |= text;
		time |= t.type.base == MY_TIME;
	}
	if (!string || !time ||
	    !emit_follows_quirk(m, "a computed time is compared with a string as text; write "
				   "TIME '09:00:00'"))
		return;
	for (uint32_t i = 0; i <= others.n; i++) {
		struct typed *t = i ? &others.of[i - 1] : left, text = collate_text(m);
		text.node = t->node;
		text.not_null = t->not_null;
		if (t->type.base == MY_TIME)
			*t = typed_with(text, t->term);
	}
}

/* --- BETWEEN and IN --- */

/* The common type for comparing `left` with the list: that of `left`, or of the most precise date
 * or time column. With `numbers`, a string `left` and any number in the list give DOUBLE. */
static struct typed shared(struct emit *m, struct typed left, struct operands list, bool numbers)
{
	struct typed all = left;

	for (uint32_t i = 0; i < list.n; i++) {
		unsigned kind = list.of[i].node->kind;
		if (kind > AST_FLOAT && kind != AST_COLUMN && kind != AST_PARAM)
			continue;
		struct typed t = parameter_beside(m, list.of[i], left);
		if (numbers && my_type_number(t.type) && typed_is_text(left))
			return typed_of(MY_DOUBLE);
		if (compare_holds_moments(t) && compare_holds_moments(all) &&
		    !compare_holds_more(all, t))
			all = t;
	}
	return all;
}

/* A parameter before BETWEEN or IN takes its type from a column or string after it. */
static struct typed searched(struct emit *m, struct typed t, struct operands list)
{
	if (list.n && (list.of[0].node->kind == AST_COLUMN ||
		       (typed_is_text(list.of[0]) && emit_follows_quirk(m, NULL))))
		return parameter_beside(m, t, list.of[0]);
	return list.n && my_type_number(list.of[0].type) ? parameter_as_number(m, t) : t;
}

static unsigned way_bit(struct typed left, struct typed right)
{
	return typed_is_null(right) ? 0 : 1u << compare_way(left, right);
}

/* Combines list items into the type that the left side is compared with: that of the first one that
 * is not NULL, with the collation that takes precedence. */
static struct typed deciding(struct typed first, struct typed next)
{
	if (typed_is_text(first))
		collate_join(&first, next);
	return typed_is_null(first) ? next : first;
}

static bool has_number(struct operands list)
{
	bool any = false;

	for (uint32_t i = 0; i < list.n; i++)
		any |= my_type_number(list.of[i].type);
	return any;
}

/* Numbers and dates have several stored forms. Unless the others are constants, which take the form
 * of `t`, each pair is compared on its own. So is a parameter, which SQLite converts for a numeric
 * column only in a pair. */
static bool needs_pairs(struct typed t, struct operands others)
{
	bool constants = true;

	for (uint32_t i = 0; i < others.n; i++)
		constants &= is_constant(others.of[i].node) && !others.of[i].incomparable;
	return !constants && others.n <= PAIRS_FEW &&
	       (my_type_moment(t.type) || (my_type_number(t.type) && !t.quotient) ||
		(t.param && has_number(others))) &&
	       resolve_repeats(t.node);
}

/* Applies compare_check to the operands of BETWEEN or IN. NOT IN counts as a range. */
static void check_list(struct emit *m, struct typed *value, struct operands list,
		       enum compare_use use, bool is_range)
{
	bool counts = value->param && has_number(list);

	for (uint32_t i = 0; i < list.n; i++) {
		list.of[i] = counts ? parameter_to_number(m, list.of[i])
				    : parameter_extreme(m, list.of[i], value->type);
		list.of[i] = compare_check(m, list.of[i], *value, use);
		*value = compare_check(m, *value, list.of[i], use);
		if (is_range)
			list.of[i] = compare_require_number(m, list.of[i], *value);
	}
}

static bool has_date(struct typed t)
{
	return my_type_moment(t.type) && t.type.base != MY_TIME;
}

static struct typed as_datetime(struct emit *m, struct typed text)
{
	struct typed t = typed_of(MY_DATETIME);

	t.node = text.node;
	t.type.scale = 6;
	return VALUE(m, t, "my_fit(%,'s',6)", clock_read(m, text, false));
}

static const struct term *between(struct emit *m, struct typed value, struct operands bounds,
				  bool negated)
{
	times_as_strings(m, &value, bounds);
	struct typed left = searched(m, value, bounds);

	/* One date among strings makes dates of them all. */
	for (uint32_t i = 0; i < 2 && typed_is_text(left); i++)
		if (has_date(bounds.of[i]) && typed_is_text(bounds.of[!i]))
			return between(m, as_datetime(m, left), bounds, negated);
	if ((typed_is_single(left) && left.column) || needs_pairs(left, bounds))
		return TERM(m, "(%(% AND %))", negated ? "NOT" : "",
			    compare_pair(m, S_GE, value, bounds.of[0]),
			    compare_pair(m, S_LE, value, bounds.of[1]));

	struct typed all = shared(m, left, bounds, true);
	struct typed least = compare_side(m, bounds.of[0], all),
		     most = compare_side(m, bounds.of[1], all);
	left.way = all.way = compare_common_way(way_bit(all, least) | way_bit(all, most));
	if (all.way) {
		least = compare_side(m, bounds.of[0], all);
		most = compare_side(m, bounds.of[1], all);
	}
	bool own = all.type.base == left.type.base && all.column == left.column;
	return TERM(m, "(%% BETWEEN % AND %)",
		    compare_left(m, left, own ? deciding(least, most) : all, "between"),
		    negated ? " NOT" : "", least, most);
}

static bool is_blank(const struct ast *x)
{
	size_t n = 0;

	while (x->kind == AST_TEXT && n < x->text.n && x->text.p[n] == ' ')
		n++;
	return x->kind == AST_TEXT && n == x->text.n;
}

/* Builds `left IN (…)` from the items whose way of comparison is in the bit set `ways`, and any
 * NULLs. *ret_ways gets the ways of all items. */
static const struct term *in_part(struct emit *m, struct typed left, struct operands list,
				  unsigned ways, unsigned *ret_ways)
{
	struct typed all = my_type_moment(left.type) ? shared(m, left, list, false) : left;
	struct typed right = typed_of(MY_NULL);
	struct term *values = term_list(m, ",");
	bool strict = m->strict;

	*ret_ways = 0;
	for (uint32_t i = 0; i < list.n && emit_ok(m); i++) {
		/* MySQL reads a blank string among them as 0, without an error. */
		m->strict = strict && !is_blank(list.of[i].node);
		struct typed t = compare_side(m, list.of[i], all);
		unsigned way = way_bit(left, t);
		*ret_ways |= way;
		if (way && !(way & ways))
			continue;
		right = deciding(right, t);
		const struct term *both = storage_class_both(m, list.of[i], left);
		term_add(m, values, both ? both : t.term);
	}
	m->strict = strict;
	return TERM(m, "% IN (%)",
		    compare_left(m, left, all.column == left.column ? right : all, "in"), values);
}

/* One IN for each way. A value that cannot be repeated gets a name. */
static const struct term *in_parts(struct emit *m, struct typed left, struct operands list,
				   unsigned ways)
{
	bool repeats = resolve_repeats(left.node);
	struct typed named = repeats ? left : typed_with(left, term_word(m, "c"));
	struct term *parts = term_list(m, " OR ");

	for (unsigned seen; ways; ways &= ways - 1)
		term_add(m, parts, in_part(m, named, list, ways & -ways, &seen));
	return repeats ? parts : TERM(m, "(SELECT % FROM (SELECT % AS c))", parts, left);
}

static const struct term *in_list(struct emit *m, struct typed value, struct operands list)
{
	if (!needs_pairs(value, list))
		times_as_strings(m, &value, list);
	const struct term *all = spelling_equal(m, value, list, true);
	unsigned ways;

	if (all)
		return all;
	if (needs_pairs(value, list) ||
	    (typed_is_json(m, value) && list.n <= PAIRS_MAX && resolve_repeats(value.node))) {
		struct term *pairs = term_list(m, " OR ");
		for (uint32_t i = 0; i < list.n; i++)
			term_add(m, pairs, compare_pair(m, S_EQ, value, list.of[i]).term);
		return TERM(m, "(%)", pairs);
	}

	struct typed left = searched(m, value, list);
	left.equated = true;
	all = in_part(m, left, list, ~0u, &ways);
	if (ways & (ways - 1)) {
		left.way = value.node->kind == AST_COLUMN ? 0 : compare_common_way(ways);
		all = left.way ? in_part(m, left, list, ~0u, &ways) : in_parts(m, left, list, ways);
	}
	return TERM(m, "(%)", all);
}

static struct typed in(struct emit *m, const struct ast *x)
{
	const struct ast *list = x->first->next;
	bool negated = x->flags & AST_F_NOT;
	struct typed t;

	if (list->kind == AST_SUBQUERY)
		return subquery_in(m, x->first, list->first, negated);
	if (rows_is_row(x->first)) {
		t = rows_in(m, rows_operand(m, x->first, NULL), list);
	} else {
		struct typed value = resolve_raw(m, x->first);
		struct operands all = resolve_each(m, list->first, NULL, resolve_raw);
		if (all.n == 1 && !my_type_whole(value.type)) /* SQLite makes an equality of it */
			count_collated(m, value, all.of[0]);
		check_list(m, &value, all,
			   all.n > 1 ? USE_IN
			   : negated ? USE_UNEQUAL
				     : USE_EQUAL,
			   negated);
		t = typed_with(typed_truth(value.not_null && operands_not_null(all)),
			       in_list(m, value, all));
	}
	return VALUE(m, t, negated ? "(NOT %)" : "(%)", t);
}

/* --- IS --- */

/* x IS [NOT] NULL, TRUE or FALSE. In WHERE, IS NULL matches 0000-00-00 in a NOT NULL column. */
static struct typed is(struct emit *m, const struct ast *x, bool where)
{
	unsigned what = x->first->next->kind;
	bool negated = x->flags & AST_F_NOT;
	struct typed t = (what == AST_NULL ? resolve : resolve_truth)(m, x->first);

	if (where && what == AST_NULL && !negated && typed_is_kept(t) &&
	    t.column->column->flags & MY_NOT_NULL &&
	    (t.type.base == MY_DATE || t.type.base == MY_DATETIME))
		return VALUE(m, typed_truth(true), "(ifnull(my_moment_number(%),0)=0)", t);
	if (what != AST_NULL) /* SQLite reads TRUE and FALSE as columns if these names exist */
		t.term = TERM(m, "(NOT %)", t);
	return VALUE(m, typed_truth(true), "(% IS %%)", t, negated ? "NOT " : "",
		     what == AST_NULL	? "NULL"
		     : what == AST_TRUE ? "0"
					: "1");
}

struct typed compare_where(struct emit *m, const struct ast *x)
{
	bool ours = x->kind == AST_OP && !m->function_limit;

	if (ours && (x->word == W_AND || x->word == W_OR))
		return operator_logic(m, x, compare_where);
	bool tests_column = ours && x->word == W_IS && x->first->kind == AST_COLUMN;
	return hint_put(m, x, tests_column ? is(m, x, true) : resolve_truth(m, x));
}

struct typed compare_resolve(struct emit *m, const struct ast *x)
{
	const struct ast *a = x->first, *b = a->next;

	lift_compared(m, x);
	if (x->word == W_IN)
		return in(m, x);
	if (x->word == W_IS)
		return is(m, x, false);
	if (x->word == W_BETWEEN) {
		struct typed all[] = {resolve_raw(m, a), resolve_raw(m, b),
				      resolve_raw(m, b->next)};
		check_list(m, all, (struct operands){all + 1, 2}, USE_BETWEEN, true);
		return typed_with(
			typed_truth(operands_not_null((struct operands){all, 3})),
			between(m, all[0], (struct operands){all + 1, 2}, x->flags & AST_F_NOT));
	}
	if (!compare_sign(x->word))
		return pattern_resolve(m, x);
	if (b->kind == AST_ANY)
		return subquery_any(m, x);

	struct typed left = rows_operand(m, a, b), right = rows_operand(m, b, a);
	times_as_strings(m, &left, (struct operands){&right, 1});
	return compare_pair(m, x->word, left, right);
}
