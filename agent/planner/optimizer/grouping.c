/* Drops a GROUP BY whose groups have one row each, so that ORDER BY … LIMIT can use an index and
 * stop early. */
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/select.h"

/* Adds the tables of which the known ones determine at most one row. */
static uint64_t determined(const struct join_tree *s, const struct conjuncts *filters,
			   uint64_t known)
{
	if (!s->table) {
		struct conjuncts on = {0};
		known = determined(s->left, filters, known);
		block_collect(s->on, &on);
		if (s->kind == SOURCE_LEFT && !s->right->table)
			return known;
		return determined(s->right, s->kind == SOURCE_LEFT ? &on : filters, known);
	}
	for (uint32_t i = 0; i < filters->n; i++)
		if (block_is_unique(block_seeks(filters->of[i], s->table, known)))
			known |= s->table->bit;
	return known;
}

/* Without ORDER BY, the groups' order would show. An aggregate may also be in a subquery. */
void rule_drop_grouping(struct block *b)
{
	const struct ast *group = ast_find(b->x, AST_GROUP), *order = ast_find(b->x, AST_ORDER);
	struct conjuncts filters;

	if (!group || !order || !b->group_clause || !b->repeatable || group->flags & AST_F_ROLLUP ||
	    ast_find(b->x, AST_HAVING) || b->scope->firsts)
		return;
	for (const struct ast *x = b->x->first; x; x = x->next)
		if (x->kind != AST_WITH && x->kind != AST_FROM && x->kind != AST_WHERE &&
		    (select_aggregates(x) || ast_has(x, AST_SELECT)))
			return;

	uint64_t known = block_grouped_tables(b);
	block_filters(b, &filters);
	for (uint64_t before = 0; before != known;) {
		before = known;
		known = determined(b->from, &filters, known);
	}
	if (known != block_tables(b->from))
		return;
	term_fill(b->group_clause, NULL);
	optimizer_note(b->m, RULE_DROP_GROUPING);
}
