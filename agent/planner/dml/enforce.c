#include "agent/planner/dml/enforce.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/resolve.h"

static bool names_keyed(const struct my_table *t, const struct ast *x)
{
	uint32_t i = x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;

	if (i != UINT32_MAX && my_type_keyed(t->columns[i].type))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_keyed(t, child))
			return true;
	return false;
}

/* Is the CHECK already in SQLite's definition? Release 0.2.0 omitted those on wide decimals. */
static bool is_stored(struct emit *m, const struct my_table *t, struct slice expression)
{
	size_t at = m->out->len;
	bool stored = define_expression(m, t, expression, true), keyed = false;
	struct slice sql;

	buf_cut(m->out, at);
	for (uint32_t i = 0; i < t->columns_n; i++)
		keyed |= my_type_keyed(t->columns[i].type);
	const struct ast *x = stored && keyed ? define_parse_expression(m, expression, &sql) : NULL;
	return stored && !(x && names_keyed(t, x));
}

/* Does x name a generated column? Its value is not known until the row is written. */
static bool names_generated(const struct my_table *t, const struct ast *x)
{
	uint32_t i = x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;

	if (i != UINT32_MAX && t->columns[i].flags & (MY_STORED | MY_VIRTUAL))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_generated(t, child))
			return true;
	return false;
}

struct checking {
	struct emit *m;
	const struct my_table *t;
	size_t at;
	bool writes; /* false: only find out whether there is a CHECK to write */
	bool found;
};

static void put_check(struct checking *c, struct slice name, struct slice expression)
{
	struct emit *m = c->m;
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	struct slice sql, outer = m->sql;

	if (!expression.n || (c->found && !c->writes) || is_stored(m, c->t, expression))
		return;
	const struct ast *x = define_parse_expression(m, expression, &sql);
	if (!x || names_generated(c->t, x))
		return;
	c->found = true;
	if (!c->writes)
		return;
	emit_insert(m, c->at, "my_check(");
	emit_put(m, ",");
	m->sql = sql;
	emit_truth(m, x);
	m->sql = outer;
	emit_put(m, ",'" CONDITION(4025, "23000") "CONSTRAINT `'||");
	EMIT(m, "$t||'` failed for `'||$t||'`.`'||$t||'`')", name, slice_str(database), c->t->name);
}

static bool look(struct checking *c)
{
	for (uint32_t i = 0; i < c->t->columns_n; i++)
		put_check(c, c->t->columns[i].name, c->t->columns[i].check);
	for (uint32_t i = 0; i < c->t->checks_n; i++)
		if (!c->t->checks[i].ignored)
			put_check(c, c->t->checks[i].name, c->t->checks[i].expression);
	return c->found;
}

bool check_needed(struct emit *m, const struct my_table *t)
{
	return t->legacy && look(&(struct checking){.m = m, .t = t});
}

void check_put(struct emit *m, const struct my_table *t, size_t at)
{
	look(&(struct checking){.m = m, .t = t, .at = at, .writes = true});
}

void check_changed(struct emit *m, struct changed *c)
{
	uint32_t i = 0;

	while (i < c->table->columns_n && !c->values[i].p)
		i++;
	if (i == c->table->columns_n || !emit_ok(m) || !check_needed(m, c->table))
		return;
	size_t at = m->out->len;
	emit_slice(m, c->values[i]);
	check_put(m, c->table, at);
	changed_take(m, c, i, at);
}
