#include "agent/planner/authorize_state.h"

#include "agent/planner/ddl/trigger.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/expr/typed.h"
#include "agent/planner/per_user.h"
#include "agent/planner/routine/called.h"
#include "common/crc32c.h"
#include "common/mysql/temporary.h"
#include "common/proto/own_tables.h"
#include "common/sqlite/sql_reads.h"

#include <string.h>

#define CHANGES ((uint32_t)(PRIVILEGE_INSERT | PRIVILEGE_UPDATE | PRIVILEGE_DELETE))

static struct slice running_in(const struct emit *m)
{
	return slice_str(m->d->database[0] ? m->d->database : m->c->session->database);
}

/* The tables of these databases show each user only the rows that the user may see. */
static bool is_virtual(struct slice database)
{
	return slice_is(database, "information_schema") || slice_is(database, "system");
}

struct slice authorize_database(const struct auth_walk *w, const struct ast *x)
{
	const struct ast *qualifier = x ? ast_find(x, AST_QUALIFIER) : NULL;

	return qualifier && qualifier->text.n ? qualifier->text : w->database;
}

const struct catalog *authorize_catalog(const struct auth_walk *w, const struct ast *x)
{
	struct slice name = authorize_database(w, x);
	struct emit *m = w->m;
	char database[SQL_NAMESPACE_MAX];

	if (!name.n || is_virtual(name) || !emit_ok(m))
		return NULL;
	if (m->defined && slice_is(name, m->defined->database))
		return m->defined;
	slice_copy(name, database, sizeof database);
	uint64_t schema = m->d->schema;
	const struct catalog *c = m->c->catalog(m->c->ctx, database);
	m->d->schema = schema;
	if (!c) {
		m->waits = true;
		memcpy(m->d->database, database, sizeof database);
	}
	return c;
}

/* --- collecting --- */

static bool is_same(const struct use *a, const struct use *b)
{
	return a->r.privileges == b->r.privileges && a->r.flags == b->r.flags &&
	       a->routine == b->routine && a->opens == b->opens && a->may_warn == b->may_warn &&
	       slice_eq(a->r.object, b->r.object) && slice_eq(a->r.database, b->r.database) &&
	       slice_eq(a->r.definers, b->r.definers);
}

/* Returns the link to an equal use, or the empty one where it belongs. The bits of a hash choose
 * the path, which keeps the tree balanced. */
static struct use **find(const struct auth_walk *w, const struct use *use)
{
	const struct permission *r = &use->r;
	uint32_t path = crc32c(crc32c(0, r->database.p, r->database.n), r->object.p, r->object.n);
	struct use **at = &w->a->root;

	for (; *at && !is_same(*at, use); path >>= 1) {
		emit_spend(w->m, 1);
		at = &(*at)->below[path & 1];
	}
	return at;
}

static void add(const struct auth_walk *w, struct slice object, uint32_t privileges,
		enum word routine)
{
	struct emit *m = w->m;
	struct use use = {.r = {privileges, w->flags, w->database, object, w->view, w->definers},
			  .routine = routine,
			  .opens = w->opens,
			  .may_warn = w->may_warn};
	struct permission_checker checker = plan_checker(m->c->session);
	struct use **place = find(w, &use);
	struct err denied;

	if (*place)
		return;
	struct use *kept = emit_memory(m, sizeof *kept);
	if (!kept || !emit_ok(m))
		return;
	*kept = use;
	*place = *w->a->last = kept;
	w->a->last = &kept->next;
	bool later = w->a->deferred || (w->a->in_trigger && w->definers.n);
	/* A name without any database is left to authorize_planned(). */
	if (routine || later || !w->database.n || !permission_check(&use.r, &checker, &denied))
		return;
	if (w->may_warn) {
		emit_reject(m, denied.detail.number, denied.detail.state, "%s", denied.text);
	} else {
		*m->e = denied;
		m->rc = m->e->code = ERR_REFUSED;
	}
}

void authorize_require_on(const struct auth_walk *w, struct slice table, uint32_t privileges)
{
	if (privileges & ~w->ignored)
		add(w, table, privileges & ~w->ignored, 0);
}

/* Whether a table that a view or function names can have become part of the plan. A function that
 * the session runs may name others, which are checked then. */
static bool is_planned(const struct auth_walk *w, struct slice table)
{
	if (!my_name_eq(w->database, running_in(w->m)) && !plan_source(w->m->d, w->database))
		return false;
	const struct catalog *c = authorize_catalog(w, NULL);
	return c && (catalog_table(c, table) || per_user_is(c, table));
}

void authorize_require(const struct auth_walk *w, const struct ast *x, uint32_t privileges)
{
	struct auth_walk there = *w;

	if (!x)
		return;
	there.database = authorize_database(w, x);
	/* The planner does not cover sqlite_schema, so the store checks such a statement. */
	bool lists =
		(privileges == PRIVILEGE_SELECT || w->flags & PERMISSION_ANY) &&
		(is_virtual(there.database) || (!w->stored && own_table_is(x->text, OWN_SQLITE)));
	if (x->kind == AST_TABLE && privileges != PRIVILEGE_TEMPORARY &&
	    (lists || temporary_is(x->text)))
		w->a->exempt = true;
	else if (!w->stored || w->a->in_trigger || is_planned(&there, x->text))
		authorize_require_on(&there, x->text, privileges);
}

void authorize_note_call(const struct auth_walk *w, const struct ast *x)
{
	struct auth_walk there = *w;

	there.database = authorize_database(w, x);
	add(&there, x->text, 0, x->kind == AST_INVOKE ? W_PROCEDURE : W_FUNCTION);
}

/* --- stored objects --- */

static void enter(struct auth_walk *w, const struct attributes *a)
{
	struct emit *m = w->m;
	size_t at = m->out->len;

	w->stored = w->opens = true;
	if (!attributes_runs_as(a))
		return;
	permission_put_definers(m->out, slice_str(a->definer), w->definers);
	w->definers = emit_take(m, at);
}

static void open_view(struct auth_walk *w, const struct catalog_table *t, uint32_t privileges)
{
	struct slice text;
	const char *check;
	const struct ast *query = t->ours ? view_text_parse(w->m, &t->table, &check, &text) : NULL;

	w->view = w->view.n ? w->view : t->table.name;
	enter(w, &t->table.attributes);
	if (!query) {
		for (struct sql_reads r = {.sql = t->sql};
		     privileges & PRIVILEGE_SELECT && emit_ok(w->m) && sql_reads_next(&r);)
			authorize_require_on(w, emit_keep(w->m, slice_str(r.name)),
					     PRIVILEGE_SELECT);
		return;
	}
	const struct ast *from = ast_find(query, AST_FROM);
	authorize_require_tables(w, from, privileges & CHANGES);
	/* A change need not read the view's table, unless the view chooses among its rows. */
	if (privileges & PRIVILEGE_SELECT || check ||
	    (privileges != PRIVILEGE_INSERT &&
	     (ast_find(query, AST_WHERE) || ast_has(query, AST_JOIN) ||
	      (from && ast_count(from) > 1))))
		authorize_visit(w, query);
}

static void open_routine(struct auth_walk *w, const struct definition *d)
{
	struct emit *m = w->m;
	struct slice text;

	authorize_require_on(w, d->name, PRIVILEGE_EXECUTE);
	const struct ast *create = called_parse(m, d, &text);
	/* A routine's writes are checked when they run, unless it is part of a trigger. */
	if (!w->a->in_trigger)
		w->ignored = CHANGES;
	enter(w, &d->attributes);
	if (create)
		authorize_visit(w, create);
}

/* A plan shows what a view reads, so the caller must be allowed to see both. */
static void check_explained(struct emit *m, const struct use *u, bool is_view)
{
	struct permission r = {.privileges =
				       PRIVILEGE_SELECT | (is_view ? PRIVILEGE_SHOW_VIEW : 0u),
			       .database = u->r.database,
			       .object = u->r.object};
	struct permission_checker checker = plan_checker(m->c->session);
	struct err denied;

	if (m->statement->kind == AST_EXPLAIN && (is_view || u->r.view.n) &&
	    permission_check(&r, &checker, &denied))
		emit_reject(
			m, 1345, "HY000",
			"EXPLAIN/SHOW can not be issued; lacking privileges for underlying table");
}

/* Adds what the views and routines in the list use. These additions are expanded in turn. */
static void open_all(struct emit *m, struct authorization *a)
{
	for (const struct use *u = a->first; u && emit_ok(m); u = u->next) {
		struct auth_walk w = {.m = m,
				      .a = a,
				      .database = u->r.database,
				      .view = u->r.view,
				      .definers = u->r.definers,
				      .flags = u->r.flags};
		bool here = my_name_eq(w.database, running_in(m)) || plan_source(m->d, w.database);
		const struct catalog *c = (u->routine ? a->calls_stored : u->opens && here)
						  ? authorize_catalog(&w, NULL)
						  : NULL;
		const struct definition *d =
			c && u->routine ? catalog_routine(c, u->routine, u->r.object) : NULL;
		const struct catalog_table *t =
			c && !u->routine ? catalog_table(c, u->r.object) : NULL;
		if (t && !a->deferred)
			check_explained(m, u, t->table.is_view);
		if (d)
			open_routine(&w, d);
		else if (t && t->table.is_view)
			open_view(&w, t, u->r.privileges);
	}
}

/* A trigger must not name its database, which may be restored under another name. */
static struct slice encode(struct emit *m, const struct authorization *a)
{
	size_t at = m->out->len;

	for (const struct use *u = a->first; u; u = u->next) {
		struct permission r = u->r;
		if (u->routine || !r.database.n ||
		    (r.flags & PERMISSION_OF_DEFINER && !r.definers.n))
			continue;
		if (a->deferred && my_name_eq(r.database, running_in(m)))
			r.database.n = 0;
		permission_put(m->out, &r);
	}
	return emit_take(m, at);
}

void authorize_planned(struct emit *m)
{
	struct auth_walk w = {.m = m, .a = m->authorization, .database = running_in(m)};
	struct plan *d = m->d;

	if (!w.a || !w.a->first || !emit_ok(m))
		return;
	/* Also check in the database where the plan runs, however the planner resolved names. */
	bool runs =
		d->kind != PLAN_SESSION && !d->attached_n && (w.database.n || !d->needs_database);
	w.database = w.database.n ? w.database : slice_str("main");
	for (const struct use *u = w.a->first; u && runs; u = u->next) {
		w.flags = u->r.flags;
		w.opens = u->opens;
		w.may_warn = u->may_warn;
		if (!my_name_eq(u->r.database, w.database))
			authorize_require_on(&w, u->r.object,
					     u->r.privileges & ~(uint32_t)PRIVILEGE_EXECUTE);
	}
	/* Replacing a routine changes what its triggers do, and some of them are never checked. */
	if (w.a->in_trigger && m->statement->kind == AST_CREATE_ROUTINE) {
		w.flags = 0;
		w.stored = w.opens = true;
		authorize_visit(&w, m->statement);
	}
	if (m->statement->kind != AST_CREATE_VIEW)
		open_all(m, w.a);
	d->permissions = encode(m, w.a);
}

/* --- CURRENT_USER() --- */

const char *authorize_definer(const struct emit *m, const struct attributes *a)
{
	const struct plan_session *s = m->c->session;
	const char *definer = attributes_runs_as(a);

	return definer && (!s->has_account || s->has_account(s->ctx, definer)) ? definer : NULL;
}

static void put_current_user(struct emit *m, struct ast *x, const char *account)
{
	if (x->kind == AST_CALL && !x->first && slice_is(x->text, "CURRENT_USER")) {
		x->kind = AST_TEXT;
		x->text =
			term_print(m, TERM(m, "%@%", account_name(account), account_host(account)));
		m->d->uncacheable = true;
	}
	for (x = x->first; x; x = x->next)
		put_current_user(m, x, account);
}

void authorize_function(struct emit *m, const struct definition *d, const struct ast *create)
{
	const char *definer = authorize_definer(m, &d->attributes);

	if (m->authorization) {
		m->authorization->calls_stored = true;
		m->authorization->in_trigger |= m->row && m->statement->kind == AST_CREATE_ROUTINE;
	}
	if (definer)
		put_current_user(m, (struct ast *)create, definer);
}

bool authorize_trigger(struct emit *m, struct slice table, const struct trigger *trigger)
{
	struct authorization a = {
		.last = &a.first, .calls_stored = true, .in_trigger = true, .deferred = true};
	struct auth_walk w = {.m = m,
			      .a = &a,
			      .database = emit_keep(m, running_in(m)),
			      .flags = PERMISSION_OF_DEFINER,
			      .row = table};

	if (!m->c->session->applications)
		return false;
	enter(&w, &trigger->attributes);
	if (trigger->attributes.anonymous)
		w.definers.n = 0;
	authorize_require_on(&w, table, PRIVILEGE_TRIGGER);
	/* Without a definer the body is not checked: its creator's privileges were enough. */
	if (trigger->attributes.definer && !trigger->attributes.anonymous)
		w.flags = 0;
	if (trigger->attributes.definer)
		put_current_user(m, (struct ast *)trigger->body, trigger->attributes.definer);
	authorize_visit(&w, trigger->body);
	open_all(m, &a);
	struct slice list = encode(m, &a);
	if (!list.n)
		return false;
	emit_put(m, "my_require(");
	emit_blob(m, list);
	emit_put(m, ")");
	return true;
}
