#include "agent/planner/ddl/rename.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "common/mysql/temporary.h"

#include <string.h>

struct renaming {
	struct my_table *tables; /* the catalog's tables, with their new names */
	struct slice *were;	 /* by table: its old name; empty if it is not renamed */
	bool *refer;		 /* by table: a name in its foreign keys changes */
	uint32_t n;
};

/* SQLite changes the names in such a table's definition itself. */
static bool follows_sqlite(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (t->columns[i].flags & MY_FREE)
			return true;
	return false;
}

static bool prepare(struct emit *m, const struct catalog *c, struct renaming *r)
{
	r->n = c->tables_n;
	r->tables = emit_memory(m, r->n * sizeof *r->tables);
	r->were = emit_memory(m, r->n * sizeof *r->were);
	r->refer = emit_memory(m, r->n * sizeof *r->refer);
	if (!emit_ok(m))
		return false;
	for (uint32_t i = 0; i < r->n; i++) {
		struct my_table *t = &r->tables[i];
		*t = c->tables[i].table;
		struct my_foreign *own = emit_memory(m, t->foreigns_n * sizeof *own);
		if (!own)
			return false;
		if (t->foreigns_n)
			memcpy(own, t->foreigns, t->foreigns_n * sizeof *own);
		t->foreigns = own;
	}
	return true;
}

static struct my_table *find(const struct renaming *r, struct slice name)
{
	for (uint32_t i = 0; i < r->n; i++)
		if (my_name_eq(r->tables[i].name, name))
			return &r->tables[i];
	return NULL;
}

static void refer_to(struct renaming *r, struct slice was, struct slice now)
{
	for (uint32_t i = 0; i < r->n; i++) {
		for (uint32_t k = 0; k < r->tables[i].foreigns_n; k++) {
			struct my_foreign *f = &r->tables[i].foreigns[k];
			if (my_name_eq(f->table, was)) {
				f->table = now;
				r->refer[i] = true;
			}
		}
	}
}

/* Whether the indexes can be renamed in place. If not, they are dropped and rebuilt. */
static bool renames_indexes(const struct emit *m, const struct my_table *t)
{
	return !emit_is_legacy(m) && !temporary_is(t->name);
}

/* `t` is NULL if the table is not known here. */
static void put_rename(struct emit *m, const struct my_table *t, struct slice was, struct slice now)
{
	EMIT(m, "ALTER TABLE $n RENAME TO $n", was, now);
	emit_end_statement(m);
	if (t && !follows_sqlite(t) && renames_indexes(m, t))
		define_rename_indexes(m, t, was, now);
}

/* Renames a table or view in `r`, and returns whether SQLite must run a RENAME. An unknown name is
 * left to the leader, which may have a newer schema, and otherwise reports the error. */
static bool rename_one(struct emit *m, struct renaming *r, struct slice was, struct slice now)
{
	struct my_table *t = find(r, was);

	if (!t)
		return true;
	if (find(r, now) && (find(r, now) != t || slice_eq(was, now))) {
		emit_fail(m, 1050, "42S01", "Table '%.*s' already exists", (int)now.n,
			  (const char *)now.p);
		return false;
	}
	if (!r->were[t - r->tables].n)
		r->were[t - r->tables] = t->name;
	refer_to(r, was, now);
	/* The names of its foreign keys may contain the table's name. */
	r->refer[t - r->tables] |= t->foreigns_n > 0;
	m->rc = m->rc ? m->rc : table_rename(t, now, m->memory, m->e);
	return !t->is_view;
}

/* Drops the views, indexes and triggers that have the old names, before others reuse them. */
static void drop_named(struct emit *m, const struct renaming *r)
{
	for (uint32_t i = 0; i < r->n; i++) {
		struct my_table was = r->tables[i];
		if (!r->were[i].n || follows_sqlite(&r->tables[i]))
			continue;
		was.name = r->were[i];
		if (was.is_view) {
			EMIT(m, "DROP VIEW $n", was.name);
			emit_end_statement(m);
			continue;
		}
		if (!renames_indexes(m, &was))
			define_drop_indexes(m, &was);
		define_drop_touches(m, &was);
	}
}

/* SQLite cannot rename a view: the same one again, with another name. */
static void put_view(struct emit *m, const struct catalog_table *old, struct slice name)
{
	const char *begin = "CREATE VIEW `";
	size_t n = strlen(begin) + old->table.name.n + 1;

	if (old->sql.n < n || memcmp(old->sql.p, begin, strlen(begin)) != 0 ||
	    old->sql.p[n - 1] != '`') {
		emit_uncovered(m);
		return;
	}
	EMIT(m, "CREATE VIEW $n", name);
	emit_slice(m, slice_from(old->sql, n));
	emit_end_statement(m);
}

/* The catalog with the new names, for triggers. */
static const struct catalog *renamed(struct emit *m, const struct catalog *c,
				     const struct renaming *r)
{
	struct catalog *next = emit_memory(m, sizeof *next);

	if (!next || !c->triggers_n)
		return c;
	*next = *c;
	next->tables = emit_memory(m, r->n * sizeof *next->tables);
	next->triggers = emit_memory(m, c->triggers_n * sizeof *next->triggers);
	if (!next->tables || !next->triggers)
		return c;
	for (uint32_t i = 0; i < r->n; i++) {
		next->tables[i] = c->tables[i];
		next->tables[i].table = r->tables[i];
	}
	for (uint32_t i = 0; i < c->triggers_n; i++) {
		const struct catalog_table *on = catalog_table(c, c->triggers[i].table);
		next->triggers[i] = c->triggers[i];
		if (on)
			next->triggers[i].table = r->tables[on - c->tables].name;
	}
	catalog_sort(next);
	return next;
}

static void make_named(struct emit *m, const struct catalog *c, const struct renaming *r)
{
	const struct catalog *next =
		temporary_is(r->n ? r->tables[0].name : slice_str("")) ? c : renamed(m, c, r);

	for (uint32_t i = 0; i < r->n; i++) {
		const struct my_table *t = &r->tables[i];
		if (follows_sqlite(&r->tables[i]))
			continue; /* SQLite itself follows the names there */
		if (r->refer[i])
			alter_text(m, t, slice_str(""), true);
		if (!r->were[i].n)
			continue;
		if (t->is_view) {
			put_view(m, &c->tables[i], t->name);
			continue;
		}
		if (!renames_indexes(m, t))
			define_indexes(m, t, false);
		define_touches(m, t, false);
		trigger_refresh(m, next, t, TABLE_RENAMED);
	}
}

/* The catalog's foreign keys still have the names of the columns from before the ALTER. */
static void follow_columns(struct emit *m, const struct alteration *a, struct my_foreign *f)
{
	struct slice *to = emit_memory(m, f->columns_n * sizeof *to);

	for (uint32_t k = 0; to && k < f->columns_n; k++) {
		uint32_t was = my_table_column(a->was, f->to[k]);
		to[k] = f->to[k];
		for (uint32_t i = 0; i < a->now.columns_n && was != UINT32_MAX; i++)
			if (a->from[i] == was)
				to[k] = a->now.columns[i].name;
	}
	f->to = to ? to : f->to;
}

void alter_name(struct emit *m, const struct alteration *a, struct slice to)
{
	const struct catalog *c = a->catalog;
	const struct my_table *t = &a->now;
	struct renaming r;

	if (!prepare(m, catalog_with(c, t->name), &r))
		return;
	for (const struct my_table *child = r.tables; child < r.tables + r.n; child++)
		for (uint32_t k = 0; k < child->foreigns_n; k++)
			if (my_name_eq(child->foreigns[k].table, t->name))
				follow_columns(m, a, &child->foreigns[k]);
	*find(&r, t->name) = *t;
	rename_one(m, &r, t->name, to);
	drop_named(m, &r);
	put_rename(m, t, t->name, to);
	make_named(m, c, &r);
}

void plan_rename(struct emit *m, const struct ast *x)
{
	const struct catalog *c = NULL;
	struct renaming r;
	uint32_t n = 0;

	for (const struct ast *at = x->first; at; at = at->next, n++)
		if (!(c = emit_catalog(m, at)))
			return;
	m->d->defines = true;
	bool *renames = emit_memory(m, n * sizeof *renames);
	const struct my_table **tables = emit_memory(m, n * sizeof *tables);
	if (!renames || !tables || !prepare(m, catalog_with(c, x->first->text), &r))
		return;
	n = 0;
	for (const struct ast *at = x->first; at; at = at->next->next, n++) {
		renames[n] = rename_one(m, &r, at->text, at->next->text);
		tables[n] = find(&r, at->next->text);
		if (x->flags & AST_F_IF_EXISTS && !tables[n]) {
			renames[n] = false;
			emit_note(m, 1146, "Table '%s.%.*s' doesn't exist", c->database,
				  (int)at->text.n, (const char *)at->text.p);
		}
	}
	drop_named(m, &r);
	n = 0;
	for (const struct ast *at = x->first; at; at = at->next->next, n++)
		if (renames[n])
			put_rename(m, tables[n], at->text, at->next->text);
	make_named(m, c, &r);
	if (emit_ok(m) && !m->d->statements_n)
		m->d->kind = PLAN_NOTHING;
}
