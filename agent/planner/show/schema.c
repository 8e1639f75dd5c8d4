/* Writes information_schema's tables as subqueries. */
#include "agent/planner/show/schema.h"

#include "agent/planner/ddl/view.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/per_user.h"
#include "agent/planner/show/mysql_database.h"
#include "agent/planner/user_shards.h"
#include "common/proto/own_tables.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* --- the columns that the query uses --- */

/* The columns that a part of the query names. */
static uint64_t named_in(const struct scope_table *s, const struct ast *x)
{
	uint64_t all = UINT64_MAX >> (64 - s->columns_n), named = 0;

	if ((x->kind == AST_JOIN && x->flags & AST_F_NATURAL) ||
	    (x->kind == AST_ITEMS && ast_find(x, AST_STAR)))
		return all;
	for (uint32_t i = 0; (x->kind == AST_COLUMN || x->kind == AST_NAME) && i < s->columns_n;
	     i++)
		named |= (uint64_t)slice_eq_nocase(x->text, s->columns[i].name) << i;
	for (const struct ast *child = x->first; child; child = child->next)
		named |= named_in(s, child);
	return named;
}

/* --- where the statement runs --- */

/* A query on several databases stays in the session's, if that is one of them. */
static bool prefers_own(const struct schema_rows *r, const char *own, const char *there)
{
	return own[0] && strcasecmp(own, there) != 0 && schema_admits(r, own);
}

bool schema_runs_there(struct schema_rows *r)
{
	struct plan *d = r->m->d;
	const char *own = r->m->c->session->database, *there = r->catalog->database;

	if (!d->database[0] && !d->needs_database &&
	    (r->wish->one_database || (r->wish->chooses_database && !prefers_own(r, own, there))))
		snprintf(d->database, sizeof d->database, "%s", there);
	return strcasecmp(d->database[0] ? d->database : own[0] ? own : "main", there) == 0;
}

static bool is_stored(const struct emit *m)
{
	const struct ast *x = m->statement;

	return x && (x->kind == AST_CREATE_VIEW || x->kind == AST_CREATE_TRIGGER);
}

/* --- writing --- */

static bool goes_on(const struct schema_rows *r)
{
	return emit_ok(r->m) && (!r->lists_values || r->values);
}

static bool is_listed(struct schema_rows *r, const struct catalog_table *t)
{
	struct slice name = t->table.name;

	if (r->source->has_rows && !r->source->has_rows(r, t))
		return false;
	if (own_table_is(name, OWN_MIGRATION) && !r->m->c->session->variables->replicates &&
	    !r->wish->one_table.p)
		return false;
	return !per_user_hides(r->m, name) &&
	       plan_privileges(r->m->c->session, r->catalog->database, name);
}

/* `parent`: the database of which `c` is a shard, or NULL. */
static void put_tables(struct schema_rows *r, const struct catalog *c, const struct catalog *parent)
{
	for (uint32_t i = 0; (i = schema_next_table(r, c, i)) < c->tables_n; i++) {
		const struct catalog_table *t = &c->tables[i];
		if ((parent && !user_shards_holds(parent, t->table.name)) || !is_listed(r, t))
			continue;
		if (!goes_on(r))
			return;
		r->source->of_table(r, emit_known(r->m, r->catalog, t));
	}
}

static void put_user_shards(struct schema_rows *r)
{
	const struct catalog *parent = r->catalog;

	for (unsigned at = 0; (r->catalog = user_shards_next(r->m, parent, &at));)
		put_tables(r, r->catalog, parent);
	r->catalog = parent;
}

static void put_database(struct schema_rows *r)
{
	/* Temporary tables appear only in a SHOW for one table. */
	if (r->source->of_table)
		put_tables(r, catalog_with(r->catalog, r->wish->one_table), NULL);
	if (r->source->of_table && !r->wish->one_table.p)
		put_user_shards(r);
	bool events = r->source->of_routine == schema_event; /* which checks its own privilege */
	bool routines =
		r->source->of_routine &&
		(events || plan_privileges(r->m->c->session, r->catalog->database, slice_str("")));
	for (uint32_t i = 0; routines && i < r->catalog->routines_n; i++)
		if ((r->catalog->routines[i].word == W_EVENT) == events)
			r->source->of_routine(r, &r->catalog->routines[i]);
	schema_end(r);
}

static const struct catalog *catalog_of(struct emit *m, const char *name)
{
	const struct catalog *c = m->c->catalog(m->c->ctx, name);

	if (!c && name != m->d->database)
		snprintf(m->d->database, sizeof m->d->database, "%s", name);
	m->waits |= !c;
	return c;
}

bool schema_may_query(const struct schema_rows *r)
{
	const struct plan_session *s = r->m->c->session;

	/* Not for a view or trigger: it would store the rows, where other users could read them. */
	return !is_stored(r->m) && !s->describes && s->results;
}

const struct my_collation *schema_collation(struct emit *m, const char *database)
{
	uint64_t schema = m->d->schema;
	const struct catalog *c = catalog_of(m, database);

	m->d->schema = schema;
	return c ? collation_of(c->collation) : NULL;
}

static void put_catalog(struct schema_rows *r, const char *name)
{
	struct emit *m = r->m;
	uint64_t schema = m->d->schema;

	r->catalog = catalog_of(m, name);
	if (!r->catalog)
		return;
	if (user_shards_parent(m, r->catalog) && m->statement->kind != AST_SHOW &&
	    m->statement->kind != AST_DESCRIBE)
		user_shards_refuse(m, slice_str("information_schema"));
	/* The plan keeps the schema version of the database in which the statement runs. */
	if (!schema_runs_there(r))
		m->d->schema = schema;
	r->database = slice_str(r->catalog->database);
	put_database(r);
}

static void put_catalogs(struct schema_rows *r)
{
	const struct plan_session *s = r->m->c->session;
	struct emit *m = r->m;
	unsigned n = 0;
	const char *name;

	for (size_t i = 0; goes_on(r) && (name = s->databases(s->ctx, i)); i++) {
		if (!schema_admits(r, name))
			continue;
		if (++n <= DATABASES_MAX)
			put_catalog(r, name);
		else
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'information_schema "
				  "of more than %u databases at once': add TABLE_SCHEMA = '…'",
				  DATABASES_MAX);
	}
}

/* The tables of information_schema and mysql are listed only if the query names that database. */
static bool asks_for_own(const struct schema_rows *r, const char *own)
{
	if (r->wish->one_database)
		return strcasecmp(r->wish->one_database, own) == 0;
	return r->wish->database && schema_admits(r, own);
}

static void put_rows(struct schema_rows *r)
{
	struct emit *m = r->m;
	bool own = asks_for_own(r, "information_schema");

	if (own)
		schema_own_tables(r, "information_schema");
	if ((r->wish->one_database || schema_is_compat(m)) && asks_for_own(r, "mysql") &&
	    mysql_database_is(m, slice_str("mysql"))) {
		own = true;
		if (!mysql_database_is_dumped(m))
			schema_own_tables(r, "mysql");
	}
	if (r->source->all)
		r->source->all(r);
	else if (!r->source->of_table && !r->source->of_routine)
		return;
	else if (r->wish->one_database && !own)
		put_catalog(r, r->wish->one_database);
	else if (!r->wish->one_database)
		put_catalogs(r);
}

struct schema_test *schema_values(struct schema_rows *r, uint32_t place)
{
	struct emit *m = r->m;
	uint64_t schema = m->d->schema;
	size_t at = m->out->len;

	r->lists_values = true;
	r->listed_place = place;
	r->values = emit_memory(m, sizeof *r->values);
	if (!r->values)
		return NULL;
	*r->values = (struct schema_test){.kind = SCHEMA_ANY};
	put_rows(r);
	m->out->len = at;
	m->d->schema = schema;
	return r->values;
}

void schema_write(struct schema_rows *r)
{
	struct emit *m = r->m;
	/* 0.1.0 nodes have only SQLite's collations. */
	const char *folding = m->function_limit ? " COLLATE NOCASE AS " : " COLLATE my_ci AS ";

	r->wanted |= 1; /* COUNT(*) needs a column, and outer_tie() uses the first */
	emit_put(m, "(SELECT ");
	for (uint32_t i = 0, n = 0; i < r->scope->columns_n; i++) {
		if (!(r->wanted >> i & 1))
			continue;
		emit_put(m, n++ ? ",NULL" : "NULL");
		emit_put(m, my_type_text(r->scope->columns[i].type) ? folding : " AS ");
		emit_name(m, r->scope->columns[i].name);
	}
	emit_put(m, " WHERE 0");
	put_rows(r);
	schema_end(r);
	schema_sizes_end(r);
	json_decref(r->event_states);
	/* Without LIMIT, SQLite copies the query's conditions into each row, in quadratic time. */
	emit_put(m, r->rows_n ? ") LIMIT -1)" : ")");
}

bool plan_schema_table(struct emit *m, struct slice name, struct slice alias,
		       struct scope_table **ret_table)
{
	struct schema_wish wish = {0};
	struct schema_rows r = {.m = m, .wish = &wish, .source = schema_source_named(name)};

	m->d->tables.any = true;
	if (!r.source)
		return false;
	m->d->uncacheable = true;
	r.scope = *ret_table = schema_scope(m, r.source, alias);
	if (!r.scope)
		return true;
	r.wanted = m->select ? named_in(r.scope, m->select) : UINT64_MAX;
	/* With lifted literals the filter is unknown, and the statement is planned again anyway. */
	if (!m->c->lifting || !m->c->lifting->any) {
		if (m->select)
			schema_wish_of_query(&r, name, &wish);
		schema_write(&r);
	}
	EMIT(m, " AS $n", r.scope->name);
	return true;
}
