#include "agent/planner/query/locking.h"

#include "agent/planner/expr/call/argument.h"

const char *locking_note(struct emit *m, const struct ast *x)
{
	const struct ast *lock = ast_find(x, AST_LOCK), *whole = m->statement;
	struct plan *d = m->d;
	int64_t s = 0;

	if (lock && m->row) /* a trigger: agent/store/footprint/footprint.h */
		return lock->word == W_SHARE ? MARK_SHARES : MARK_LOCKS;
	if (!lock || (whole && whole->kind == AST_CREATE_VIEW))
		return "";
	d->shares = lock->word == W_SHARE && (d->shares || !d->locks);
	d->locks = true;
	d->locks_nested |= x != whole;
	const struct ast *wait = ast_find(lock, AST_WAIT);
	if (wait ? argument_known(m, wait->first, &s) : lock->flags & AST_F_NOWAIT) {
		d->waits = true;
		d->wait_s = s < 0 ? 0 : s < UINT32_MAX ? (uint32_t)s : UINT32_MAX;
	}
	return "";
}

bool locking_skips(const struct emit *m, const struct ast *x)
{
	const struct ast *lock = ast_find(x, AST_LOCK);

	return lock && lock->flags & AST_F_SKIP_LOCKED && !m->function_limit &&
	       ast_find(x, AST_FROM);
}

/* FOR UPDATE OF a, b */
static bool is_chosen(const struct ast *lock, struct slice name)
{
	const struct ast *of = ast_find(lock, AST_NAMES);

	for (const struct ast *x = of ? of->first : NULL; x; x = x->next)
		if (my_name_eq(x->text, name))
			return true;
	return !of;
}

const struct term *locking_unlocked(struct emit *m, const struct ast *x, const struct scope *scope)
{
	struct term *tests = term_list(m, "");

	for (const struct scope_table *t = scope->tables; t; t = t->next) {
		if (!is_chosen(ast_find(x, AST_LOCK), t->name))
			continue;
		const struct catalog_table *stored = t->stored;
		if (!stored || stored->table.is_view || stored->keyed) {
			emit_warning(m, 1235,
				     "SKIP LOCKED is not supported for '%.*s'; the query waits for "
				     "its locked rows",
				     (int)t->name.n, (const char *)t->name.p);
			continue;
		}
		term_add(m, tests,
			 TERM(m, " AND my_unlocked(%,%._rowid_)", term_text(m, stored->table.name),
			      scope_alias(m, t)));
	}
	return TERM(m, "1%", tests);
}
