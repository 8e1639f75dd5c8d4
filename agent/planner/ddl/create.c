#include "agent/planner/ddl/create.h"

#include "agent/planner/ddl/defaults.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/drop.h"
#include "agent/planner/ddl/restate.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dump/dump_definition.h"

/* CREATE TABLE … LIKE: copies the definition without foreign keys and AUTO_INCREMENT counter.
 * Returns false if the statement has failed, or is already planned. */
static bool like(struct emit *m, const struct ast *x, struct slice name, struct my_table *ret_table)
{
	const struct catalog_table *old =
		define_finds(m, x->first) ? emit_table(m, x->first) : NULL;

	if (!old)
		return false;
	if (old->table.is_view) {
		emit_fail(m, 1347, "HY000", "'%.*s' is not of type 'BASE TABLE'",
			  (int)old->table.name.n, (const char *)old->table.name.p);
		return false;
	}
	/* A temporary table needs a MySQL definition; use the derived one if it is complete. */
	if (!old->ours && !old->first_release && (!m->d->temporary || old->lacks)) {
		dump_definition_like(m, emit_catalog(m, x->first), old, m->statement);
		return false;
	}
	*ret_table = old->table;
	ret_table->columns = emit_memory(m, old->table.columns_n * sizeof *ret_table->columns);
	for (uint32_t i = 0; i < old->table.columns_n && ret_table->columns; i++) {
		ret_table->columns[i] = old->table.columns[i];
		ret_table->columns[i].flags &= ~(unsigned)(MY_FREE | MY_FIRST_RELEASE);
	}
	ret_table->name = name;
	ret_table->foreigns_n = 0;
	ret_table->auto_increment = 0;
	if (!(m->statement->flags & AST_F_COMPAT) || !ret_table->checks_n)
		return emit_ok(m);
	ret_table->checks = emit_memory(m, ret_table->checks_n * sizeof *ret_table->checks);
	for (uint32_t i = 0; i < ret_table->checks_n && ret_table->checks; i++) {
		ret_table->checks[i] = old->table.checks[i];
		ret_table->checks[i].name = (struct slice){0};
	}
	if (emit_ok(m))
		m->rc = my_table_number_checks(ret_table, m->memory, m->e);
	return emit_ok(m);
}

void plan_create_table(struct emit *m, const struct ast *x)
{
	const struct ast *name = ast_find(x, AST_TABLE), *other = ast_find(x, AST_LIKE_TABLE);
	const struct catalog *c;
	struct my_table t = {.name = name->text};

	if (!name->text.n || name->text.p[name->text.n - 1] == ' ')
		emit_fail(m, 1103, "42000", "Incorrect table name '%.*s'", (int)name->text.n,
			  (const char *)name->text.p);
	if (!emit_ok(m) || !(c = emit_catalog(m, name)))
		return;
	t.collation = c->collation;
	if (other) {
		if (!like(m, other, name->text, &t))
			return;
	} else if (!ast_find_query(x)) {
		define_complete_references(m, c, x);
		m->rc = my_table_create(x, m->sql, c->collation, m->memory, &t, m->e);
		if (m->rc)
			return;
		defaults_ignore_foreign_keys(m, &t, NULL);
	}
	const struct catalog_table *old = catalog_table(c, name->text);
	if (old && x->flags & AST_F_OR_REPLACE) {
		if (ast_has_named(ast_find_query(x), AST_TABLE, name->text))
			emit_fail(m, 1093, "HY000",
				  "Table '%.*s' is specified twice, both as a target for 'CREATE' "
				  "and as a separate source for data",
				  (int)name->text.n, (const char *)name->text.p);
		define_drop(m, c, old->table.name);
		old = NULL;
	}
	bool creates = !old || !(x->flags & AST_F_IF_NOT_EXISTS);
	if (ast_find_query(x)) {
		define_filled(m, x, c, creates);
		return;
	}
	for (uint32_t i = 0; i < t.foreigns_n && creates; i++)
		define_check_foreign(m, c, &t, &t.foreigns[i], false);
	if (creates)
		define_check_children(m, c, &t);
	define_format(m, &t, NULL, NULL, emit_is_legacy(m));
	m->d->defines = true;
	restate_table(m, c, &t);
	define_table(m, &t, x->flags & AST_F_IF_NOT_EXISTS, creates);
	if (!old)
		trigger_refresh(m, c, &t, TABLE_CREATED);
}
