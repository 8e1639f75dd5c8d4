#include "agent/planner/optimizer/simplify.h"

#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/optimizer/optimizer.h"
#include "common/mysql/number.h"

#define INTEGER_DIGITS 18 /* that always fit into 64 bits */

static bool is_op(const struct ast *x, enum word word)
{
	return x->kind == AST_OP && x->word == word;
}

/* --- constants --- */

enum truth { TRUTH_VARIES, TRUTH_FALSE, TRUTH_TRUE, TRUTH_NULL };

/* What is known of an operand. Without `exact`, an integer is none of 0 and -1. */
struct known {
	enum param_class class;
	bool exact;
	int64_t number;
};

static enum truth truth_of_bool(bool holds)
{
	return holds ? TRUTH_TRUE : TRUTH_FALSE;
}

static struct known known_number(int64_t number)
{
	return (struct known){params_class_of_value(value_int(number)), true, number};
}

static struct known known_param(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;

	if (lift_is(x) || x->number >= s->params_n || x->number >= PLAN_CLASSED_PARAMS_MAX)
		return (struct known){0};
	enum param_class class = params_class(&s->params[x->number]);
	m->d->classed_params |= UINT64_C(1) << x->number;
	m->d->param_classes[x->number] = (uint8_t) class;
	return class == PARAM_ZERO	  ? known_number(0)
	       : class == PARAM_MINUS_ONE ? known_number(-1)
					  : (struct known){.class = class};
}

static bool is_short_integer(const struct ast *x)
{
	return x->kind == AST_INTEGER && x->text.n <= INTEGER_DIGITS && !x->flags;
}

static struct known known_of(struct emit *m, const struct ast *x)
{
	if (is_short_integer(x))
		return known_number(number_read_int(x->text));
	if (is_op(x, S_MINUS) && !x->first->next && is_short_integer(x->first))
		return known_number(-number_read_int(x->first->text));
	if (x->kind == AST_TRUE || x->kind == AST_FALSE)
		return known_number(x->kind == AST_TRUE);
	if (x->kind == AST_NULL)
		return (struct known){.class = PARAM_NULL};
	if (x->kind == AST_TEXT)
		return (struct known){.class = params_class_of_value(value_text(x->text))};
	if (x->kind == AST_DECIMAL || x->kind == AST_FLOAT)
		return (struct known){.class = PARAM_OTHER};
	return x->kind == AST_PARAM ? known_param(m, x) : (struct known){0};
}

static bool is_string(struct known k)
{
	return k.class == PARAM_EMPTY || k.class == PARAM_WORD;
}

static enum truth compare_numbers(enum word word, int64_t a, int64_t b)
{
	return truth_of_bool(a < b   ? word == S_LT || word == S_LE || word == S_NE
			     : a > b ? word == S_GT || word == S_GE || word == S_NE
				     : word == S_EQ || word == S_LE || word == S_GE);
}

/* Strings are compared only with the empty one, which no collation takes for a word. */
static enum truth compare_known(enum word word, struct known a, struct known b)
{
	if (!a.class || !b.class)
		return TRUTH_VARIES;
	if (a.class == PARAM_NULL || b.class == PARAM_NULL)
		return TRUTH_NULL;
	if (a.exact && b.exact)
		return compare_numbers(word, a.number, b.number);
	bool numbers =
		(a.exact && b.class == PARAM_INTEGER) || (b.exact && a.class == PARAM_INTEGER);
	bool strings = is_string(a) && is_string(b);
	if (word != S_EQ && word != S_NE)
		return TRUTH_VARIES;
	if (strings && a.class == PARAM_EMPTY && b.class == PARAM_EMPTY)
		return truth_of_bool(word == S_EQ);
	return (numbers || strings) && a.class != b.class ? truth_of_bool(word == S_NE)
							  : TRUTH_VARIES;
}

static bool is_simple(const struct ast *x)
{
	return x->kind <= AST_PARAM || (is_op(x, S_MINUS) && x->height == 1);
}

static enum truth truth_of(struct emit *m, const struct ast *x)
{
	if (x->kind <= AST_FALSE) {
		struct known k = known_of(m, x);
		return k.exact ? truth_of_bool(k.number) : k.class == PARAM_NULL ? TRUTH_NULL : 0;
	}
	if (is_op(x, W_NOT)) {
		enum truth inner = truth_of(m, x->first);
		return inner == TRUTH_TRUE    ? TRUTH_FALSE
		       : inner == TRUTH_FALSE ? TRUTH_TRUE
					      : inner;
	}
	const struct ast *a = x->first, *b = a ? a->next : NULL;
	if (x->kind != AST_OP || !b || !is_simple(a) || !is_simple(b))
		return TRUTH_VARIES;
	if (x->word == W_IS && b->kind == AST_NULL) {
		enum param_class class = known_of(m, a).class;
		return class ? truth_of_bool((class == PARAM_NULL) == !(x->flags & AST_F_NOT)) : 0;
	}
	if (!compare_sign(x->word) || x->word == S_NULL_SAFE)
		return TRUTH_VARIES;
	return compare_known(x->word, known_of(m, a), known_of(m, b));
}

static bool never_holds(struct emit *m, const struct ast *x)
{
	if (!is_op(x, W_AND)) {
		enum truth truth = truth_of(m, x);
		return truth == TRUTH_FALSE || truth == TRUTH_NULL;
	}
	for (x = x->first; x; x = x->next)
		if (never_holds(m, x))
			return true;
	return false;
}

static bool has_aggregate(const struct ast *x)
{
	if (x->kind == AST_CALL && scope_is_aggregate(x))
		return true;
	for (x = x->first; x; x = x->next)
		if (has_aggregate(x))
			return true;
	return false;
}

/* An aggregate in a subquery's condition may be what makes an outer query return one row. */
static bool is_removable(struct emit *m, const struct ast *alternative)
{
	return never_holds(m, alternative) && !(m->scope->outer && has_aggregate(alternative));
}

/* Removes the alternatives that never hold: `? IS NULL OR a = ?` becomes `a = ?`, which an index
 * can serve. What always holds can stay, since SQLite evaluates it once. */
static void fold_constants(struct emit *m, struct ast *x)
{
	struct ast **at = &x->first;

	for (struct ast *part = *at; part; part = *at) {
		if (x->word != W_OR || !x->first->next || !is_removable(m, part)) {
			at = &part->next;
			continue;
		}
		compare_where(m, part);
		*at = part->next;
		optimizer_note(m, RULE_FOLD_CONSTANTS);
	}
}

/* Is it `a = COALESCE(value, a)`, with a value that is not NULL and has the column's type? */
static bool is_given_filter(struct emit *m, const struct ast *x)
{
	const struct ast *call = is_op(x, S_EQ) ? x->first->next : NULL;

	if (!call || call->kind != AST_CALL || !call_is(call, "COALESCE IFNULL") ||
	    ast_count(call) != 2 || !is_simple(call->first))
		return false;

	struct base c = block_column(m, m->scope, x->first);
	if (!block_are_alike(c, c) ||
	    block_column(m, m->scope, call->first->next).column != c.column)
		return false;
	if (my_type_text(c.column->type))
		return call->first->kind == AST_TEXT && !call->first->flags;
	struct known value = known_of(m, call->first);
	return my_type_whole(c.column->type) && c.column->type.base != MY_YEAR &&
	       (value.exact || value.class == PARAM_INTEGER);
}

/* Makes it `a = value`. */
static void fold_given_filter(struct emit *m, struct ast *x)
{
	struct ast *operands = emit_memory(m, 2 * sizeof *operands);

	if (!operands)
		return;
	operands[0] = *x->first;
	operands[1] = *x->first->next->first;
	operands[0].next = &operands[1];
	operands[1].next = NULL;
	x->first = operands;
	optimizer_note(m, RULE_FOLD_CONSTANTS);
}

/* --- NOT --- */

static enum word opposite(enum word word)
{
	static const enum word pairs[][2] = {{S_EQ, S_NE}, {S_LT, S_GE}, {S_GT, S_LE}};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		if (word == pairs[i][0] || word == pairs[i][1])
			return pairs[i][word == pairs[i][0]];
	return 0;
}

/* Whether the comparison of a column has an opposite that is NULL whenever it is. IS NULL is not
 * the opposite of IS NOT NULL for a date, where it also matches 0000-00-00. */
static bool has_opposite(struct emit *m, const struct ast *x)
{
	if (x->kind != AST_OP || !x->first->next)
		return false;

	const struct ast *value = x->first->next;
	struct base c = block_column(m, m->scope, x->first);
	if (x->word == W_IN && value->kind == AST_SUBQUERY)
		return !(x->flags & AST_F_NOT) || c.column;
	if (!bounds_sorts(c))
		return false;
	if (x->word == W_IS)
		return value->kind == AST_NULL &&
		       !(x->flags & AST_F_NOT && my_type_moment(c.column->type) &&
			 c.column->column->flags & MY_NOT_NULL);
	if (x->word == W_BETWEEN && !block_is_ordinary(m, c.column->type, value->next))
		return false;
	return (opposite(x->word) || x->word == W_IN || x->word == W_BETWEEN) &&
	       block_is_ordinary(m, c.column->type, value);
}

static bool is_logic(const struct ast *x)
{
	return is_op(x, W_AND) || is_op(x, W_OR);
}

static bool gains_by_negation(struct emit *m, const struct ast *x)
{
	if (is_op(x, W_NOT))
		return has_opposite(m, x->first);
	if (!is_logic(x))
		return has_opposite(m, x);
	for (x = x->first; x; x = x->next)
		if (gains_by_negation(m, x))
			return true;
	return false;
}

/* Puts another node in the place of x. */
static void replace(struct ast *x, struct ast with)
{
	with.next = x->next;
	*x = with;
}

/* Turns x into NOT x. De Morgan's laws hold with NULLs too. */
static void negate(struct emit *m, struct ast *x)
{
	if (is_logic(x)) {
		x->word = x->word == W_AND ? W_OR : W_AND;
		for (struct ast *part = x->first; part; part = part->next)
			negate(m, part);
	} else if (is_op(x, W_NOT) && has_opposite(m, x->first) && x->first->word != W_IS) {
		replace(x, *x->first);
	} else if (has_opposite(m, x)) {
		x->flags ^= opposite(x->word) ? 0 : AST_F_NOT;
		x->word = opposite(x->word) ? opposite(x->word) : x->word;
	} else {
		struct ast *operand = emit_memory(m, sizeof *operand);
		if (!operand)
			return;
		replace(operand, *x);
		replace(x, (struct ast){.kind = AST_OP,
					.word = W_NOT,
					.height = x->height + 1,
					.at = x->at,
					.n = x->n,
					.first = operand});
	}
}

static bool can_push_not(struct emit *m, const struct ast *x)
{
	return is_op(x, W_NOT) && !is_op(x->first, W_NOT) && gains_by_negation(m, x->first);
}

/* --- both --- */

static void simplify(struct emit *m, struct ast *x)
{
	if (can_push_not(m, x)) {
		negate(m, x->first);
		replace(x, *x->first);
		optimizer_note(m, RULE_PUSH_NOT);
	}
	if (is_given_filter(m, x))
		fold_given_filter(m, x);
	if (!is_logic(x))
		return;
	for (struct ast *part = x->first; part; part = part->next)
		simplify(m, part);
	fold_constants(m, x);
	if (!x->first->next)
		replace(x, *x->first);
}

static bool can_simplify(struct emit *m, const struct ast *x)
{
	if (!is_logic(x))
		return can_push_not(m, x) || is_given_filter(m, x);
	for (const struct ast *part = x->first; part; part = part->next)
		if ((x->word == W_OR && is_removable(m, part)) || can_simplify(m, part))
			return true;
	return false;
}

/* Copies the nodes that simplify() changes. An inlined function shares those of its arguments. */
static struct ast *copy_logic(struct emit *m, const struct ast *x)
{
	struct ast *copy = emit_memory(m, sizeof *copy);

	if (!copy)
		return NULL;
	replace(copy, *x);
	struct ast **at = is_logic(x) || is_op(x, W_NOT) ? &copy->first : NULL;
	for (x = x->first; at && x && (*at = copy_logic(m, x)); x = x->next)
		at = &(*at)->next;
	return copy;
}

void simplify_condition(struct emit *m, struct ast *clause)
{
	if (!clause || !optimizer_is_on(m) || !can_simplify(m, clause->first))
		return;

	struct ast *x = copy_logic(m, clause->first);
	if (emit_ok(m))
		simplify(m, x);
	if (emit_ok(m))
		clause->first = x;
}
