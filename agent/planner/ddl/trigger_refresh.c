/* Compiles triggers again when something that they use changes. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/routine/called.h"
#include "common/mysql/collation.h"
#include "common/mysql/temporary.h"

#include <string.h>

/* A copy of the catalog that has this table. */
static const struct catalog *with_table(struct emit *m, const struct catalog *c,
					const struct my_table *t)
{
	const struct catalog_table *old = catalog_table(c, t->name);
	struct catalog *next = emit_memory(m, sizeof *next);
	struct catalog_table *tables = emit_memory(m, (c->tables_n + 1) * sizeof *tables);

	if (!next || !tables)
		return c;
	*next = *c;
	next->tables = memcpy(tables, c->tables, c->tables_n * sizeof *tables);
	tables[old ? (uint32_t)(old - c->tables) : next->tables_n++] =
		(struct catalog_table){.table = *t, .ours = true};
	catalog_sort(next);
	return next;
}

static void refresh(struct emit *m, const struct catalog *c, const struct my_table *t,
		    enum table_change change)
{
	bool *done = emit_memory(m, c->tables_n);
	struct trigger trigger;

	if (!done)
		return;
	m->defined = c;
	for (uint32_t i = 0; i < c->triggers_n && emit_ok(m); i++) {
		const struct catalog_table *on = catalog_table(c, c->triggers[i].table);
		if (!on || done[on - c->tables] || !trigger_read(m, &c->triggers[i], &trigger))
			continue;
		bool own = my_name_eq(on->table.name, t->name),
		     compiles = !t->legacy || trigger.compiled;
		if (own ? change == TABLE_CREATED || (change == TABLE_ALTERED && !compiles)
			: !compiles || !called_names(m, c, trigger.body, t->name))
			continue;
		done[on - c->tables] = true;
		trigger_remake(m, c, &on->table);
	}
	m->defined = NULL;
	if (m->d->statements_n && m->out->len > m->d->ends[m->d->statements_n - 1])
		emit_end_statement(m);
}

void trigger_refresh(struct emit *m, const struct catalog *c, const struct my_table *t,
		     enum table_change change)
{
	if (c->triggers_n && !temporary_is(t->name))
		refresh(m, with_table(m, c, t), t, change);
}

void trigger_refresh_dropped(struct emit *m, const struct catalog *c, const struct ast *views)
{
	struct catalog next = *c;

	next.tables = c->triggers_n ? emit_memory(m, c->tables_n * sizeof *next.tables) : NULL;
	if (!next.tables)
		return;
	next.tables_n = 0;
	for (const struct catalog_table *t = c->tables; t < c->tables + c->tables_n; t++) {
		const struct ast *view = views;
		while (view && !my_name_eq(view->text, t->table.name))
			view = view->next;
		if (!view || !t->table.is_view)
			next.tables[next.tables_n++] = *t;
	}
	for (; views; views = views->next)
		refresh(m, &next, &(struct my_table){.name = views->text, .legacy = true},
			TABLE_CREATED);
}

void trigger_refresh_routine(struct emit *m, const struct catalog *c, enum word word,
			     struct slice name, const struct definition *now)
{
	struct catalog next = *c;

	next.routines =
		c->triggers_n ? emit_memory(m, (c->routines_n + 1) * sizeof *next.routines) : NULL;
	if (!next.routines)
		return;
	next.routines_n = 0;
	for (uint32_t i = 0; i < c->routines_n; i++)
		if (c->routines[i].word != word || !my_name_eq(c->routines[i].name, name))
			next.routines[next.routines_n++] = c->routines[i];
	if (now)
		next.routines[next.routines_n++] = *now;
	refresh(m, &next, &(struct my_table){.name = name, .legacy = true}, TABLE_ALTERED);
}
