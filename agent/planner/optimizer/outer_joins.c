/* Rules for a LEFT JOIN whose rows the conditions above it partly discard. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"

/* --- LEFT JOIN to JOIN --- */

static bool passes_null_on(const struct ast *x)
{
	if (x->kind == AST_CALL)
		return call_is(x, "LOWER UPPER DATE ABS") && x->first && !x->first->next;
	if (x->kind != AST_OP)
		return false;
	return (compare_sign(x->word) && x->word != S_NULL_SAFE &&
		x->first->next->kind != AST_ANY) ||
	       x->word == W_NOT || x->word == S_PLUS || x->word == S_MINUS || x->word == S_STAR;
}

/* The tables of which a row of NULLs makes the value NULL. */
static uint64_t nulling(struct emit *m, const struct scope *scope, const struct ast *x)
{
	const struct scope_table *t;
	uint64_t tables = 0;

	if (x->kind == AST_COLUMN)
		return scope_column(m, scope, x, &t) ? t->bit : 0;
	if (x->kind == AST_OP && (x->word == W_LIKE || x->word == W_BETWEEN ||
				  (x->word == W_IN && x->first->next->kind == AST_LIST)))
		return nulling(m, scope, x->first);
	for (x = passes_null_on(x) ? x->first : NULL; x; x = x->next)
		tables |= nulling(m, scope, x);
	return tables;
}

/* The tables of which a row of NULLs keeps the condition from being true. NULL IN (SELECT …) is
 * never true, but NULL NOT IN an empty result is. */
static uint64_t rejected(struct emit *m, const struct scope *scope, const struct ast *x)
{
	bool negated = x->flags & AST_F_NOT;

	if (x->kind != AST_OP)
		return nulling(m, scope, x);
	if (x->word == W_AND || x->word == W_OR) {
		uint64_t any = 0, all = UINT64_MAX;
		for (const struct ast *part = x->first; part; part = part->next) {
			uint64_t tables = rejected(m, scope, part);
			any |= tables;
			all &= tables;
		}
		return x->word == W_AND ? any : all;
	}
	if (x->word == W_IS)
		return negated == (x->first->next->kind == AST_NULL) ? nulling(m, scope, x->first)
								     : 0;
	if (x->word != W_IN || negated)
		return nulling(m, scope, x);
	uint64_t tables = nulling(m, scope, x->first);
	for (x = x->first->kind == AST_ROW ? x->first->first : NULL; x; x = x->next)
		tables |= nulling(m, scope, x);
	return tables;
}

static uint64_t rejected_by(struct emit *m, const struct conjunct *c)
{
	uint64_t tables = 0;

	for (; c; c = c->next)
		tables |= c->x ? rejected(m, c->scope, c->x) : 0;
	return tables;
}

/* `above`: the tables whose rows of NULLs are discarded by the conditions above the source. */
static bool make_inner(struct emit *m, struct join_tree *s, uint64_t above)
{
	if (s->table)
		return false;

	bool changed = s->kind == SOURCE_LEFT && above & block_tables(s->right);
	uint64_t own = rejected_by(m, s->on);
	if (changed)
		s->kind = SOURCE_INNER;
	bool outer = s->kind == SOURCE_LEFT;
	changed |= make_inner(m, s->left, outer ? above : above | own);
	return make_inner(m, s->right, outer ? own : above | own) || changed;
}

static bool has_left_join(const struct join_tree *s)
{
	return !s->table &&
	       (s->kind == SOURCE_LEFT || has_left_join(s->left) || has_left_join(s->right));
}

/* A LEFT JOIN is a JOIN if its rows of NULLs are discarded anyway. SQLite can then begin with its
 * right side. In a write, that must not evaluate a condition that can fail on further rows. */
void rule_inner_join(struct block *b)
{
	struct emit *m = b->m;

	if (!has_left_join(b->from) || (m->optimizer.writes && !b->repeatable) ||
	    !make_inner(m, b->from, rejected_by(m, b->where)))
		return;
	block_print_from(b);
	optimizer_note(m, RULE_INNER_JOIN);
}

/* --- anti-joins --- */

/* Is it `t.a IS NULL`, for a column that is NULL only if the join found no row? For a date, it
 * would also match 0000-00-00. */
static bool wants_no_match(struct emit *m, const struct conjunct *c, const struct join_tree *join)
{
	const struct ast *x = c->x;

	if (!x || x->kind != AST_OP || x->word != W_IS || x->flags & AST_F_NOT ||
	    x->first->next->kind != AST_NULL)
		return false;
	struct base tested = block_column(m, c->scope, x->first);
	if (tested.table != join->right->table || my_type_moment(tested.column->type))
		return false;
	bool not_null = tested.column->column->flags & MY_NOT_NULL;
	for (const struct conjunct *on = join->on; on; on = on->next)
		not_null |=
			on->link[0].column == tested.column || on->link[1].column == tested.column;
	return not_null;
}

static bool seeks_many_rows(const struct join_tree *join)
{
	bool seeks = false;

	for (const struct conjunct *on = join->on; on; on = on->next) {
		struct base key = block_seeks(on, join->right->table, block_tables(join->left));
		if (!on->repeatable || block_is_unique(key))
			return false;
		seeks |= key.column != NULL;
	}
	return seeks;
}

/* If WHERE keeps only the rows without a match, one match is as good as all. That does not hold
 * within the right side of another LEFT JOIN, where the ON above may depend on which one it is. */
void rule_anti_join(struct block *b)
{
	struct emit *m = b->m;

	for (struct join_tree *s = b->from; !s->table; s = s->left) {
		const struct conjunct *c = b->where;
		if (s->kind != SOURCE_LEFT || !block_is_base(s->right->table))
			continue;
		while (c && !wants_no_match(m, c, s))
			c = c->next;
		if (!c || !seeks_many_rows(s))
			continue;
		const struct term *rowid = block_rowid(m, s->right->table);
		const struct term *first =
			TERM(m, "%=(SELECT % FROM % WHERE % LIMIT 1)", rowid, rowid,
			     block_print(m, s->right), block_print_all(m, s->on));
		s->on = NULL;
		block_append(m, &s->on, first);
		block_print_from(b);
		m->undescribed = true;
		optimizer_note(m, RULE_ANTI_JOIN);
	}
}
