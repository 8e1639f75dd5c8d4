#include "agent/mysql/session/temporary.h"

#include "agent/mysql/session/catalogs.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/temporary_cleanup.h"
#include "agent/mysql/session/transaction.h"
#include "common/sql_object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the planner writes for DROP TABLE (agent/planner/ddl/drop.c). */
#define DROP "DROP TABLE IF EXISTS `"

void temporaries_leave(struct mysql_session *s)
{
	struct temporaries *t = &s->temporaries;

	locked_leave(s);
	read_lock_leave(s);
	for (const struct temporary_database *d = t->first; d; d = d->next)
		temporary_cleanup_note(&s->shared->cleanup, d->name);
	t->from_n = t->made_n += t->first != NULL;
	temporaries_done(t);
}

/* --- the session's tables --- */

bool temporaries_held(const struct mysql_session *s)
{
	return temporaries_any(&s->temporaries) || s->locked.database[0] || s->read_lock.asked;
}

bool temporaries_live(const struct mysql_session *s)
{
	/* An open transaction may have rows in those that were dropped. */
	return temporaries_held(s) || (s->temporaries.gone && s->in_transaction);
}

bool temporaries_dropped(const struct temporaries *t, struct slice stored)
{
	const struct temporary_gone *g = t->gone;
	char number[TEMPORARY_NAME_AT - TEMPORARY_NUMBER_AT];

	snprintf(number, sizeof number, "%.*s", (int)sizeof number - 1,
		 (const char *)stored.p + TEMPORARY_NUMBER_AT);
	if (strtoul(number, NULL, 16) < t->from_n)
		return true;
	while (g && !my_name_eq(slice_of(g->name, g->n), stored))
		g = g->next;
	return g != NULL;
}

/* If memory runs out, the table stays until the session ends. */
static void drop(struct temporaries *t, const struct temporary_database *in, struct slice stored)
{
	struct temporary_gone *g = malloc(sizeof *g + stored.n);

	if (!g)
		return;
	g->in = in;
	g->n = stored.n;
	memcpy(g->name, stored.p, stored.n);
	g->next = t->gone;
	t->gone = g;
}

/* Removes from t->gone the dropped tables of this database that the catalog no longer has. */
static void forget(struct temporaries *t, const struct temporary_database *in,
		   const struct catalog *c)
{
	struct temporary_gone **at = &t->gone, *g;

	while ((g = *at)) {
		bool stays = g->in != in || c->partial;
		for (uint32_t i = 0; i < c->tables_n && !stays; i++)
			stays = my_name_eq(c->tables[i].table.name, slice_of(g->name, g->n));
		if (stays) {
			at = &g->next;
		} else {
			*at = g->next;
			free(g);
		}
	}
}

/* --- definitions --- */

bool temporaries_ask(struct mysql_session *s)
{
	const struct temporaries *t = &s->temporaries;
	const struct temporary_database *in = temporaries_in(t, s->run.database);
	char sql[sizeof CATALOG_SQL + 2 * sizeof t->prefix];

	if (!in || !in->stale || !catalogs_known(s, s->run.database))
		return false;
	/* '`' sorts after '_'. */
	snprintf(sql, sizeof sql, "%s m.name >= '%s' AND m.name < '%.*s`'%s", CATALOG_BEGIN,
		 t->prefix, (int)strlen(t->prefix) - 1, t->prefix, CATALOG_END);
	query_replace(s, sql);
	if (s->run.least < in->least)
		s->run.least = in->least;
	return true;
}

/* Is there a newer temporary table with the same name as table i? CREATE OR REPLACE leaves the
 * older table in the catalog. */
static bool is_replaced(const struct catalog *c, uint32_t i)
{
	struct slice name = c->tables[i].table.name;

	for (uint32_t k = 0; k < c->tables_n; k++) {
		struct slice other = c->tables[k].table.name;
		if (my_name_eq(temporary_shown(other), temporary_shown(name)) &&
		    memcmp(other.p, name.p, TEMPORARY_NAME_AT) > 0)
			return true;
	}
	return false;
}

static void remove_dropped(const struct temporaries *t, struct catalog *c)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < c->tables_n; i++)
		if (!temporaries_dropped(t, c->tables[i].table.name) &&
		    !temporary_is_lock(c->tables[i].table.name))
			c->tables[kept++] = c->tables[i];
	c->tables_n = kept;
}

void temporaries_take(struct temporaries *t, struct catalog *take_catalog)
{
	struct temporary_database *d = temporaries_in(t, take_catalog->database);
	struct catalog *c = take_catalog;

	if (!d) {
		catalog_free(c);
		return;
	}
	forget(t, d, c);
	for (uint32_t i = 0; i < c->tables_n; i++)
		if (is_replaced(c, i) && !temporaries_dropped(t, c->tables[i].table.name))
			drop(t, d, c->tables[i].table.name);
	remove_dropped(t, c);
	catalog_free(d->tables);
	d->tables = c;
	d->stale = false;
}

/* --- statements that make and drop them --- */

bool temporaries_note(struct mysql_session *s)
{
	struct temporaries *t = &s->temporaries;
	struct temporary_database *d = temporaries_in(t, s->run.database);

	if (!d && (d = calloc(1, sizeof *d))) {
		snprintf(d->name, sizeof d->name, "%s", s->run.database);
		d->next = t->first;
		t->first = d;
	}
	return d != NULL;
}

/* Records the first table that `sql` names as dropped. If `in` does not have it, the name is the
 * one that the next CREATE would get, and must not be recorded. */
static void drop_named(struct temporaries *t, const struct temporary_database *in, struct slice sql)
{
	char name[SQL_OBJECT_NAME_BYTES];
	size_t at = 0;

	if (token_seek_text(sql, &at, slice_str("`")) &&
	    token_name(token_peek(sql, at - 1), false, name, sizeof name) &&
	    (!in || (in->tables && catalog_table(in->tables, slice_str(name)))))
		drop(t, in, slice_str(name));
}

/* Takes the DROPs of temporary tables out of the statement. */
static void take_drops(struct mysql_session *s)
{
	struct temporaries *t = &s->temporaries;
	const struct temporary_database *in = temporaries_in(t, s->run.database);
	struct plan *d = &s->run.d;
	size_t head = sizeof DROP - 1, kept = 0, end = 0;
	unsigned n = 0;

	for (unsigned i = 0; i < d->statements_n; i++) {
		struct slice sql = slice_of(d->sql.data + end, d->ends[i] - end);
		end = d->ends[i];
		if (sql.n > head && memcmp(sql.p, DROP, head) == 0 && temporary_is_defined(sql)) {
			if (in)
				drop_named(t, in, sql);
			continue;
		}
		memmove(d->sql.data + kept, sql.p, sql.n);
		kept += sql.n;
		d->params_of[n] = d->params_of[i];
		d->descriptors[n] = d->descriptors[i];
		d->ends[n++] = kept;
	}
	d->descriptors_n = d->statements_n = n;
	buf_cut(&d->sql, kept);
}

/* In a transaction, the rows of CREATE … SELECT are inserted as one of its steps. */
static void take_rows(struct mysql_session *s)
{
	struct plan *d = &s->run.d;
	struct buf *rows = &s->temporaries.rows;
	struct slice last = plan_statement(d, d->statements_n - 1);

	buf_clear(rows);
	if (d->defines || last.n < 6 || memcmp(last.p, "INSERT", 6) != 0 ||
	    (!s->in_transaction && s->variables.autocommit))
		return;
	buf_append(rows, last.p, last.n);
	s->temporaries.rows_params_n = d->params_of[d->statements_n - 1];
	buf_cut(&d->sql, d->sql.len - last.n);
	d->statements_n--;
	d->defines = true;
}

static void add_tables(struct mysql_session *s, void *sum)
{
	*(uint32_t *)sum += temporaries_count(&s->temporaries);
}

static uint32_t count_node_tables(struct mysql_session *s)
{
	uint32_t n = 0;

	shared_visit(s->shared, s->loop, add_tables, &n);
	return n;
}

/* If no table is left, there is nothing to read again, and a proxy may move the session. */
static void note_drops(const struct temporaries *t, struct temporary_database *in)
{
	if (in->tables)
		remove_dropped(t, in->tables);
	in->stale |= !in->tables || in->tables->tables_n > 0;
}

bool temporaries_run(struct mysql_session *s)
{
	struct temporaries *t = &s->temporaries;
	struct plan *d = &s->run.d;

	if (d->temporary < TEMPORARY_CHANGED || !transaction_defines(d) || transaction_forbids(s))
		return false;
	take_drops(s);
	if (d->statements_n == 0) {
		struct temporary_database *in = temporaries_in(t, s->run.database);
		if (in)
			note_drops(t, in);
		temporary_cleanup_note(&s->shared->cleanup, s->run.database);
		query_succeed(s, 0, 0);
		return true;
	}
	if (d->temporary != TEMPORARY_MADE)
		return false;
	if (!temporaries_note(s) || temporaries_count(t) >= TEMPORARIES_MAX ||
	    count_node_tables(s) >= TEMPORARIES_NODE_MAX) {
		query_refuse(s, 1005, "HY000",
			     "Can't create a temporary table: the limit is %d per session and %d "
			     "per node",
			     TEMPORARIES_MAX, TEMPORARIES_NODE_MAX);
		return true;
	}
	take_rows(s);
	return false;
}

bool temporaries_defined(struct mysql_session *s, uint64_t index)
{
	struct temporaries *t = &s->temporaries;
	struct plan *d = &s->run.d;
	struct temporary_database *in = temporaries_in(t, s->run.database);

	if (d->temporary == TEMPORARY_LOCKED)
		return false;
	/* A session that has only locked tables has no definitions to read. */
	if (in && (d->temporary || in->stale || (in->tables && in->tables->tables_n))) {
		in->stale = true;
		in->least = index;
	}
	t->made_n++;
	if (d->temporary != TEMPORARY_MADE)
		return false;
	t->made_in = s->open || read_views_active(s) ? s->identity.transaction : 0;
	if (t->rows.len == 0)
		return false;
	buf_clear(&d->sql);
	d->descriptors += d->statements_n; /* skip to the statement that take_rows() removed */
	d->statements_n = 0;
	plan_add(d, buf_slice(&t->rows));
	d->descriptors_n = 1;
	buf_clear(&t->rows);
	d->defines = d->changes_schema = false;
	d->params_of[0] = t->rows_params_n;
	d->temporary = TEMPORARY_FILLED;
	query_run_sql(s);
	return true;
}

void temporaries_drop(struct mysql_session *s, const char *database, struct slice sql)
{
	struct temporary_database *in = temporaries_in(&s->temporaries, database);

	/* DDL with an unknown outcome may still be applied, so the table is not forgotten. */
	drop_named(&s->temporaries, NULL, sql);
	if (in && in->tables)
		remove_dropped(&s->temporaries, in->tables);
	temporary_cleanup_note(&s->shared->cleanup, database);
}

void temporaries_failed(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	if (d->temporary == TEMPORARY_FILLED && d->statements_n == 1)
		temporaries_drop(s, s->run.database, plan_statement(d, 0));
	if (d->temporary != TEMPORARY_LOCKED)
		return;
	for (unsigned i = 0; i < d->statements_n; i++)
		temporaries_drop(s, s->run.database, plan_statement(d, i));
	locked_leave(s);
}
