#include "agent/planner/optimizer/optimizer.h"

#include "agent/planner/optimizer/subqueries.h"
#include "agent/planner/query/select.h"

/* Rules add up to two levels of subqueries, and SQLite's parser has a small stack. */
#define HEIGHT_MAX 24
#define HEIGHT_WITH_VIEWS_MAX 32
/* Rules print a block's conjuncts in one chain and add others. SQLite allows 1000 levels. */
#define BLOCK_CONJUNCTS_MAX 256

void optimizer_begin(struct emit *m, const struct ast *statement)
{
	const struct ast *x = statement;

	if (x->kind == AST_EXPLAIN)
		for (x = x->first; x && x->kind == AST_OPTION;)
			x = x->next;
	bool writes =
		x && (x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE);
	m->optimizer.on = m->c->session->variables->rewrites && x && (writes || ast_is_query(x));
	m->optimizer.statement = x;
	m->optimizer.writes = writes;
	m->optimizer.height = x ? x->height : 0;
	m->optimizer.may_add_subqueries =
		m->optimizer.on && !writes && x->height <= HEIGHT_MAX && !ast_has(x, AST_LOCK);
}

bool optimizer_is_on(const struct emit *m)
{
	return m->optimizer.on && emit_ok(m) && !emit_is_legacy(m) && !m->stored && !m->compiling &&
	       !m->locals && !m->unborn && !m->in_rule && !m->types_only && !m->view_names &&
	       !m->assigned_n;
}

static unsigned count_conjuncts(const struct conjunct *list, const struct join_tree *s)
{
	unsigned n =
		s->table ? 0 : count_conjuncts(s->on, s->left) + count_conjuncts(NULL, s->right);

	for (; list; list = list->next)
		n++;
	return n;
}

/* In an UPDATE or DELETE. Before feature level 5, the store may not lock the rows of a correlated
 * subquery. */
static bool may_change_subqueries(const struct block *b)
{
	const struct emit *m = b->m;

	return b->subqueries && b->x == m->optimizer.statement && m->optimizer.writes &&
	       b->repeatable && emit_is_corrected(m) && m->optimizer.height <= HEIGHT_MAX &&
	       !ast_has(b->x, AST_LOCK);
}

void optimizer_run(struct block *b, bool repeatable)
{
	if (!b || !b->from || !optimizer_is_on(b->m) ||
	    b->m->optimizer.tables_n > OPTIMIZER_TABLES_MAX || b->m->d->attached_n)
		return;
	if (count_conjuncts(b->where, b->from) > BLOCK_CONJUNCTS_MAX) {
		b->from = NULL;
		return;
	}

	struct emit *m = b->m;
	struct entered entered = block_enter(b);

	b->repeatable = repeatable;
	rule_inner_join(b);
	rule_row_not_in(b);
	rule_binary_search(b);
	rule_generated_column(b);
	if (m->optimizer.may_add_subqueries && m->optimizer.height <= HEIGHT_WITH_VIEWS_MAX) {
		rule_drop_grouping(b);
		rule_push_condition(b);
		rule_push_join_key(b);
		rule_rare_values(b);
		rule_exists_to_in(b);
		rule_correlate_in(b);
		rule_expression_join(b);
		rule_anti_join(b);
		rule_flatten_join(b);
	} else if (may_change_subqueries(b)) {
		rule_exists_to_in(b);
		rule_correlate_in(b);
	}
	block_leave(b, entered);
}

const struct term *optimizer_run_change(struct emit *m, struct block *b, const struct term *test,
					struct side_effects before)
{
	block_set_where(m, b, test);
	optimizer_run(b, block_had_no_effects(m, before));
	return b ? b->test : test;
}

void optimizer_note(struct emit *m, enum optimizer_rule rule)
{
	m->d->rewrites |= 1u << rule;
}

void optimizer_put_names(uint32_t rewrites, struct buf *to)
{
	static const char *const names[RULES_N] = {
#define X(constant, name) #name,
		OPTIMIZER_RULES(X)
#undef X
	};
	const char *comma = "";

	for (unsigned rule = 0; rule < RULES_N; rule++) {
		if (!(rewrites >> rule & 1))
			continue;
		buf_printf(to, "%s%s", comma, names[rule]);
		comma = ",";
	}
}
