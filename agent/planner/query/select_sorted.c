/* SELECT @a := x … ORDER BY y: the rows are sorted before the variables are assigned. */
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"

static void see_sorted(struct select *s, const struct scope_table *t,
		       const struct scope_column *columns)
{
	struct scope_seen *seen = emit_memory(s->m, (s->scope.seen_n + 1) * sizeof *seen);

	for (uint32_t i = 0; i < s->scope.seen_n && seen; i++) {
		seen[i] = s->scope.seen[i];
		if (seen[i].table == t)
			seen[i].column = columns + (seen[i].column - t->columns);
	}
	if (s->scope.seen && seen)
		s->scope.seen = seen;
}

const struct term *sorted_needed(struct select *s)
{
	struct emit *m = s->m;
	struct term *needed = term_list(m, ",");
	uint32_t n = 0;

	for (struct scope_table *t = s->scope.tables; t && emit_ok(m); t = t->next) {
		struct scope_column *columns = emit_memory(m, t->columns_n * sizeof *columns);
		for (uint32_t i = 0; i < t->columns_n && columns; i++) {
			bool used = i == 0; /* outer_again() may refer to the first column */
			columns[i] = t->columns[i];
			for (uint32_t k = 0; k < s->n && !used; k++)
				used = scope_uses_name(s->items[k].x, columns[i].name);
			if (!used)
				continue;
			term_add(m, needed, TERM(m, "% AS `%`", scope_term(m, t, &columns[i]), n));
			columns[i].as = term_print(m, TERM(m, "` sorted`.`%`", n++));
		}
		if (!columns)
			break;
		see_sorted(s, t, columns);
		t->columns = columns;
	}
	return n ? needed : term_number(m, 1);
}

bool sorted_first(const struct select *s)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);

	if (!order || s->x->flags & AST_F_DISTINCT || !assigned_within(ast_find(s->x, AST_ITEMS)) ||
	    select_is_grouped(s->x))
		return false;
	for (const struct ast *by = order->first; by; by = by->next)
		for (uint32_t i = 0; i < s->n; i++)
			if (by->first->kind == AST_COLUMN && !by->first->first &&
			    slice_eq_nocase(by->first->text, s->items[i].name) &&
			    assigned_within(s->items[i].x))
				return false;
	return true;
}
