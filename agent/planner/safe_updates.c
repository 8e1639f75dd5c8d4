#include "agent/planner/safe_updates.h"

#include "agent/planner/expr/compare.h"

static bool begins_key(struct emit *m, const struct ast *from, const struct ast *column)
{
	if (from->kind != AST_TABLE) {
		for (const struct ast *x = from->first; x; x = x->next)
			if (begins_key(m, x, column))
				return true;
		return false;
	}
	const struct catalog *c = emit_catalog(m, from);
	const struct catalog_table *t = c ? catalog_table(c, from->text) : NULL;
	if (!t || !t->ours || t->table.is_view)
		return true;
	uint32_t place =
		column->kind == AST_COLUMN ? my_table_column(&t->table, column->text) : UINT32_MAX;
	for (uint32_t i = 0; i < t->table.keys_n && place != UINT32_MAX; i++)
		if (t->table.keys[i].parts[0].column == place)
			return true;
	return false;
}

/* Is `x`, or a column of that row, the first one of a key? */
static bool is_key(struct emit *m, const struct ast *from, const struct ast *x)
{
	for (const struct ast *part = x->kind == AST_ROW ? x->first : NULL; part; part = part->next)
		if (begins_key(m, from, part))
			return true;
	return begins_key(m, from, x);
}

static bool uses_key(struct emit *m, const struct ast *from, const struct ast *x)
{
	if (x->kind != AST_OP)
		return x->kind == AST_MATCH || is_key(m, from, x);
	const struct ast *a = x->first, *b = a->next;
	if (x->word == W_AND || x->word == W_OR) {
		bool any = x->word == W_AND;
		for (; a; a = a->next)
			if (uses_key(m, from, a) == any)
				return any;
		return !any;
	}
	if (!b)
		return uses_key(m, from, a);
	if (b->kind == AST_COLUMN && a->kind != AST_COLUMN && compare_sign(x->word))
		return is_key(m, from, b);
	bool scans = b->kind == AST_COLUMN || x->word == W_REGEXP ||
		     (x->word == W_LIKE && slice_begins(b->text, "%"));
	return is_key(m, from, scans ? x : a);
}

static void add_limit(struct emit *m, struct ast *x, uint64_t rows)
{
	struct ast *limit = emit_memory(m, 2 * sizeof *limit), **last = &x->first;

	if (!limit)
		return;
	limit[0] = (struct ast){.kind = AST_LIMIT, .height = 1, .first = &limit[1]};
	limit[1] = (struct ast){.kind = AST_INTEGER, .text = term_print(m, term_unsigned(m, rows))};
	while (*last)
		last = &(*last)->next;
	*last = limit;
}

void safe_updates_apply(struct emit *m, struct ast *x)
{
	const struct plan_session *s = m->c->session;
	const struct ast *where = ast_find(x, AST_WHERE);

	if (ast_find(x, AST_LIMIT))
		return;
	if (s->variables->safe_updates && (x->kind == AST_UPDATE || x->kind == AST_DELETE) &&
	    !(where && uses_key(m, ast_find(x, AST_FROM), where->first)))
		emit_fail(m, 1175, "HY000",
			  "You are using safe update mode and you tried to update a table without "
			  "a WHERE that uses a KEY column");
	if (s->variables->limits_select && (x->kind == AST_SELECT || x->kind == AST_COMPOUND) &&
	    !s->frame)
		add_limit(m, x, s->variables->select_limit);
}
