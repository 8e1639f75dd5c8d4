#include "agent/mysql/session/written.h"

static bool is_known(const struct written_set *w, const struct plan *d, const struct catalog *c)
{
	return !d->tables.any && c && !c->partial && !d->temporary && !d->per_user &&
	       d->schema == c->index && (!w->tables.n || w->schema == c->index);
}

static bool has_trigger(const struct catalog *c, struct slice table)
{
	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++)
		if (my_name_eq(t->table, table) && !t->is_rule)
			return true;
	return false;
}

static bool follows(const struct my_table *child, struct slice parent)
{
	for (uint32_t i = 0; i < child->foreigns_n; i++) {
		const struct my_foreign *f = &child->foreigns[i];
		if ((f->on_delete != MY_RESTRICT || f->on_update != MY_RESTRICT) &&
		    my_name_eq(f->table, parent))
			return true;
	}
	return false;
}

static void add_table(struct written_set *w, const struct catalog *c, const struct catalog_table *t)
{
	w->tables.any |= !t;
	if (!t || table_set_has(&w->tables, t->table.name))
		return;
	w->tables.any = !t->ours || has_trigger(c, t->table.name);
	w->schema = c->index;
	table_set_add(&w->tables, t->table.name);
	for (uint32_t i = 0; i < c->tables_n; i++)
		if (c->tables[i].lacks || follows(&c->tables[i].table, t->table.name))
			add_table(w, c, &c->tables[i]);
}

void written_add(struct written_set *w, const struct plan *write, const struct catalog *c)
{
	if (!is_known(w, write, c))
		w->tables.any = true;
	else if (write->target.n)
		add_table(w, c, catalog_table(c, write->target));
	else if (write->kind == PLAN_WRITE)
		for (const struct catalog_table *t = c->tables; t < c->tables + c->tables_n; t++)
			if (table_set_has(&write->tables, t->table.name))
				add_table(w, c, t);
}

bool written_concerns(const struct written_set *w, const struct plan *query,
		      const struct catalog *c)
{
	return !is_known(w, query, c) || table_set_meets(&query->tables, &w->tables);
}
