#include "agent/planner/ddl/drop.h"

#include "agent/planner/ddl/database.h"
#include "agent/planner/ddl/event.h"
#include "agent/planner/ddl/routine.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/per_user.h"

#include <stdio.h>

#define NAMES_BYTES_MAX 400 /* buffer for the list of names in an error message */

static bool is_listed(const struct ast *list, struct slice name)
{
	for (const struct ast *at = list->first; at; at = at->next)
		if (my_name_eq(at->text, name))
			return true;
	return false;
}

static bool has_child(const struct catalog *c, struct slice name)
{
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_table *t = &c->tables[i].table;
		for (uint32_t k = 0; k < t->foreigns_n && !my_name_eq(t->name, name); k++)
			if (my_name_eq(t->foreigns[k].table, name))
				return true;
	}
	return false;
}

/* Lists the names that are missing or of the wrong kind (table or view). false: there are none. */
static bool missing(const struct catalog *c, const struct ast *x, char *ret_names, size_t size)
{
	size_t n = 0;

	*ret_names = 0;
	for (const struct ast *at = x->first; at; at = at->next) {
		const struct catalog_table *t = catalog_table(c, at->text);
		if ((t && t->table.is_view == (x->word == W_VIEW)) || n + 1 >= size)
			continue;
		int more = snprintf(ret_names + n, size - n, "%s%s.%.*s", n ? "," : "", c->database,
				    (int)at->text.n, (const char *)at->text.p);
		n += more > 0 ? (size_t)more : 0;
	}
	return n > 0;
}

static const char parent_error[] =
	"Cannot delete or update a parent row: a foreign key constraint fails";

/* Writes a statement that fails with `error` if a row of `child` refers to another by that key.
 * MySQL rejects an empty child, too, but release 0.1.0 did not. */
static void guard(struct emit *m, const struct my_table *child, const struct my_foreign *key,
		  const struct err *error)
{
	/* SELECT count(…) is the only query allowed in a SQL_DEFINE request. Other requests use a
	 * DELETE that deletes nothing, because it returns no rows. */
	emit_put(m, m->d->defines ? "SELECT count(my_fail(told)) FROM (SELECT " : "DELETE FROM ");
	if (m->d->defines) {
		emit_condition(m, error);
		emit_put(m, " AS told FROM ");
	}
	emit_name(m, child->name);
	emit_put(m, m->d->defines ? " WHERE " : " WHERE CASE WHEN ");
	for (uint32_t i = 0; i < key->columns_n; i++) {
		emit_put(m, i ? " AND " : "");
		EMIT(m, "$n IS NOT NULL", child->columns[key->columns[i]].name);
	}
	if (!m->d->defines) {
		emit_put(m, " THEN my_fail(");
		emit_condition(m, error);
	}
	emit_put(m, m->d->defines ? ")" : ") END");
	emit_end_statement(m);
}

static void truncate_error(const struct catalog *c, const struct my_table *child,
			   const struct my_foreign *key, struct err *e)
{
	struct my_foreign named = *key;
	struct buf text;

	named.database = slice_str(c->database);
	buf_init(&text, PLAN_SQL_BYTES_MAX);
	my_foreign_print(child, &named, &text);
	my_refuse(
		e, 1701, "42000",
		"Cannot truncate a table referenced in a foreign key constraint (`%s`.`%.*s`, %s)",
		c->database, (int)child->name.n, (const char *)child->name.p, buf_str(&text));
	buf_done(&text);
}

/* MySQL refuses to drop or truncate a parent even if no row refers to it. `truncating`: the error
 * of TRUNCATE, or NULL. */
static void reject_parent(struct emit *m, const struct my_table *child,
			  const struct my_foreign *key, const struct err *truncating)
{
	if (!m->c->session->variables->defaults.compat || child->engine.n)
		return;
	if (truncating)
		emit_reject(m, 1701, "42000", "%s", truncating->text);
	else
		emit_reject(
			m, 3730, "HY000",
			"Cannot drop table '%.*s' referenced by a foreign key constraint '%.*s' on "
			"table '%.*s'.",
			(int)key->table.n, (const char *)key->table.p, (int)key->name.n,
			(const char *)key->name.p, (int)child->name.n, (const char *)child->name.p);
}

/* `list`: the tables that are dropped; NULL: this one is truncated. */
static void guard_children(struct emit *m, const struct catalog *c, struct slice name,
			   const struct ast *list)
{
	struct err error;

	if (!m->c->session->variables->foreign_key_checks || !catalog_table(c, name))
		return;
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_table *t = &c->tables[i].table;
		if (my_name_eq(t->name, name) || (list && is_listed(list, t->name)))
			continue;
		for (uint32_t k = 0; k < t->foreigns_n && emit_ok(m); k++) {
			if (!my_name_eq(t->foreigns[k].table, name))
				continue;
			if (list)
				my_refuse(&error, 1451, "23000", "%s", parent_error);
			else
				truncate_error(c, t, &t->foreigns[k], &error);
			if (c->tables[i].ours)
				reject_parent(m, t, &t->foreigns[k], list ? NULL : &error);
			/* Nodes of release 0.1.0 cannot run the guard, and a request has a limited
			 * number of statements. */
			if (m->function_limit || m->d->statements_n > PLAN_STATEMENTS_MAX / 2)
				emit_fail(m, error.detail.number, error.detail.state, "%s",
					  error.text);
			guard(m, t, &t->foreigns[k], &error);
		}
	}
}

static void drop(struct emit *m, const char *what, struct slice name)
{
	emit_put(m, what);
	emit_name(m, name);
	emit_end_statement(m);
}

void define_drop(struct emit *m, const struct catalog *c, struct slice name)
{
	if (m->c->session->variables->foreign_key_checks && has_child(c, name))
		emit_fail(m, 1451, "23000", "%s", parent_error);
	drop(m, "DROP TABLE ", name);
}

/* Writes a statement that fails on the leader with this error, unless its schema is newer. */
static void refuse_missing(struct emit *m, const struct ast *x, const char *names)
{
	struct err missing;

	if (x->word == W_VIEW)
		my_refuse(&missing, 4092, "42S02", "Unknown VIEW: '%s'", names);
	else
		my_refuse(&missing, 1051, "42S02", "Unknown table '%s'", names);
	emit_put(m, "DROP TABLE ");
	emit_stand_in(m, &missing);
	emit_end_statement(m);
}

static void drop_triggers(struct emit *m, const struct ast *x)
{
	const struct catalog *c = emit_catalog(m, x->first);
	bool known = false;

	if (!c)
		return;
	struct slice name = per_user_trigger(m, c, x->first->text, false);
	for (uint32_t i = 0; i < c->triggers_n && !known; i++) {
		known = my_name_eq(c->triggers[i].name, name);
		if (known && c->triggers[i].is_rule)
			emit_fail(m, 1360, "HY000",
				  "That trigger is part of its table; use ALTER TABLE");
	}
	if (!known && x->flags & AST_F_IF_EXISTS)
		emit_note(m, 1360, "Trigger does not exist");
	drop(m, x->flags & AST_F_IF_EXISTS ? "DROP TRIGGER IF EXISTS " : "DROP TRIGGER ", name);
}

/* Whether all the tables have a MySQL definition. Others may be virtual tables, or parents of
 * tables whose foreign keys are not known. */
static bool all_ours(const struct catalog *c, const struct ast *x)
{
	for (const struct ast *at = x->first; at; at = at->next) {
		const struct catalog_table *t = catalog_table(c, at->text);
		if (t && !t->ours)
			return false;
	}
	return true;
}

static void refuse_twice(struct emit *m, const struct ast *table)
{
	for (const struct ast *other = table->next; other; other = other->next)
		if (slice_eq(other->text, table->text))
			emit_fail(m, 1066, "42000", "Not unique table/alias: '%.*s'",
				  (int)table->text.n, (const char *)table->text.p);
}

/* Nothing is dropped if one is missing, as in MySQL 8. false: the statement ends here. */
static bool tell_missing(struct emit *m, const struct catalog *c, const struct ast *x,
			 const char *names)
{
	bool tables = x->word == W_TABLE && !m->d->temporary;

	if (x->flags & AST_F_IF_EXISTS) {
		if (tables && x->first->next)
			emit_note(m, 1051, "Unknown table '%s'", names);
		return true;
	}
	if (tables && !x->first->next && catalog_table(c, x->first->text))
		emit_fail(m, 1965, "42S02", "'%s' is a view", names);
	else if (x->word == W_VIEW && m->c->session->variables->defaults.compat &&
		 !x->first->next && catalog_table(c, x->first->text))
		emit_fail(m, 1347, "HY000", "'%s' is not VIEW", names);
	else
		refuse_missing(m, x, names);
	return false;
}

bool drop_lacks_database(struct emit *m, const struct ast *x)
{
	const struct table_set *vanished = m->c->session->vanished;

	if (x->kind != AST_DROP_OBJECTS || !(x->flags & AST_F_IF_EXISTS) || !vanished)
		return false;
	for (const struct ast *at = x->first; at; at = at->next) {
		const struct ast *in = ast_find(at, AST_QUALIFIER);
		/* The tables of `mysql` exist without a database. */
		if (!in || !table_set_has(vanished, in->text) || slice_is(in->text, "mysql"))
			return false;
	}
	for (const struct ast *at = x->first; at; at = at->next) {
		struct slice in = ast_find(at, AST_QUALIFIER)->text;
		emit_note(m,
			  x->word == W_TABLE || x->word == W_VIEW ? 1051
			  : x->word == W_TRIGGER		  ? 1049
								  : 1305,
			  "Unknown database '%.*s'", (int)in.n, (const char *)in.p);
	}
	m->d->kind = PLAN_NOTHING;
	m->d->commits = !(x->flags & AST_F_TEMPORARY);
	m->d->uncacheable = true;
	return true;
}

void plan_drop(struct emit *m, const struct ast *x)
{
	const struct catalog *c = NULL;
	char names[NAMES_BYTES_MAX];

	if (x->word == W_TRIGGER) {
		drop_triggers(m, x);
		return;
	}
	if (x->word == W_EVENT) {
		plan_drop_event(m, x);
		return;
	}
	if (x->word == W_PROCEDURE || x->word == W_FUNCTION) {
		plan_drop_routine(m, x);
		return;
	}
	if (x->word == W_DATABASE) {
		plan_drop_database(m, x);
		return;
	}
	for (const struct ast *at = x->first; at; at = at->next)
		if (!(c = emit_catalog(m, at)))
			return;
	if (ast_count(x) > PLAN_STATEMENTS_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT, "the statement has too many parts");
		return;
	}
	m->d->defines = x->word == W_VIEW || all_ours(c, x);
	for (const struct ast *at = x->first; at; at = at->next) {
		refuse_twice(m, at);
		if (x->word != W_VIEW)
			guard_children(m, c, at->text, x);
	}
	if (missing(c, x, names, sizeof names) && !tell_missing(m, c, x, names))
		return;
	for (const struct ast *at = x->first; at; at = at->next) {
		const struct catalog_table *t = catalog_table(c, at->text);
		if (t && t->table.is_view != (x->word == W_VIEW))
			continue;
		drop(m, x->word == W_VIEW ? "DROP VIEW IF EXISTS " : "DROP TABLE IF EXISTS ",
		     at->text);
	}
	if (x->word == W_VIEW)
		trigger_refresh_dropped(m, c, x->first);
	if (emit_ok(m) && !m->d->statements_n)
		m->d->kind = PLAN_NOTHING;
}

void plan_truncate(struct emit *m, const struct ast *x)
{
	const struct catalog_table *t = emit_table(m, x->first);

	if (!t)
		return;
	const struct catalog *c = emit_catalog(m, x->first);
	if (t->table.is_view && t->ours)
		emit_fail(m, 1146, "42S02", "Table '%s.%.*s' doesn't exist", c->database,
			  (int)t->table.name.n, (const char *)t->table.name.p);
	m->d->defines = t->ours;
	guard_children(m, c, t->table.name, NULL);
	drop(m, "DELETE FROM ", t->table.name);
	if (my_table_numbered(&t->table) == UINT32_MAX)
		return;
	EMIT(m, "DELETE FROM sqlite_sequence WHERE name = $t", t->table.name);
	emit_end_statement(m);
}
