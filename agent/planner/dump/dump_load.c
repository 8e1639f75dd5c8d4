#include "agent/planner/dump/dump_load.h"

bool dump_load_is_likely(const struct emit *m)
{
	const struct variables *v = m->c->session->variables;
	bool unchecked = !v->foreign_key_checks,
	     zeros = emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO);

	return v->defaults.compat ? unchecked || zeros : unchecked && zeros;
}

static void check_name(struct emit *m, bool database, struct slice name, struct slice existing)
{
	if (my_name_eq(name, existing) && !slice_eq(name, existing))
		emit_fail(
			m, database ? 1007 : 1050, database ? "HY000" : "42S01",
			"%s '%.*s' already exists as '%.*s', because names ignore case. Rename one "
			"of the two, or use the existing spelling if they are the same",
			database ? "Database" : "Table", (int)name.n, (const char *)name.p,
			(int)existing.n, (const char *)existing.p);
}

void dump_load_check_names(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;
	bool drops = x->kind == AST_DROP_OBJECTS && x->flags & AST_F_IF_EXISTS;
	const char *database;

	if (!emit_ok(m) || !dump_load_is_likely(m) || m->d->temporary || m->d->per_user)
		return;
	if (x->kind == AST_CREATE_DATABASE || (drops && x->word == W_DATABASE))
		for (size_t i = 0; (database = s->databases(s->ctx, i)); i++)
			check_name(m, true, drops ? x->first->text : x->text, slice_str(database));
	if (x->kind != AST_CREATE_TABLE && x->kind != AST_CREATE_VIEW &&
	    !(drops && (x->word == W_TABLE || x->word == W_VIEW)))
		return;
	for (const struct ast *name = ast_find(x, AST_TABLE); name;
	     name = drops ? name->next : NULL) {
		const struct catalog *c = emit_catalog(m, name);
		const struct catalog_table *t = c ? catalog_table(c, name->text) : NULL;
		if (t)
			check_name(m, false, name->text, t->table.name);
	}
}
