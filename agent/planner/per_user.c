#include "agent/planner/per_user.h"

#include "agent/planner/user_shards.h"
#include "agent/sql/private.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <string.h>

#define STORED_BYTES_MAX 512
#define NAME(s) (int)((s).n < 192 ? (s).n : 192), (const char *)(s).p

/* name@user; an empty user gives the definition. */
static const struct catalog_table *stored(const struct catalog *c, struct slice name,
					  const char *user)
{
	char text[STORED_BYTES_MAX];
	int n = snprintf(text, sizeof text, "%.*s@%.*s", (int)name.n, (const char *)name.p,
			 (int)strcspn(user, "@"), user);

	return n < (int)sizeof text ? catalog_table(c, slice_str(text)) : NULL;
}

bool per_user_is(const struct catalog *c, struct slice name)
{
	return !catalog_table(c, name) && stored(c, name, "");
}

static bool has_at(struct slice name)
{
	return name.n && memchr(name.p, '@', name.n);
}

const struct catalog_table *per_user_table(struct emit *m, const struct catalog *c,
					   struct slice name)
{
	const struct catalog_table *t = catalog_table(c, name);
	const struct catalog *parent = user_shards_parent(m, c);
	struct plan *d = m->d;

	/* A dump reads the tables by the names that SHOW TABLES lists. */
	if (t && d->kind == PLAN_READ && has_at(name))
		d->per_user = d->uncacheable = true;
	if (!t && parent && catalog_table(parent, name))
		user_shards_refuse(m, name);
	if (t || !emit_ok(m) || !stored(parent ? parent : c, name, ""))
		return t;
	/* per_user_check() does not see the tables of a function that the view calls. */
	if (m->statement && m->statement->kind == AST_CREATE_VIEW) {
		emit_fail(m, 1235, "42000", "'%.*s' is a per-user table, which a view cannot use",
			  NAME(name));
		return NULL;
	}
	d->per_user = d->uncacheable = true;
	if (c->user_shards) {
		user_shards_choose(m, c, slice_str(m->c->session->user), name);
		return NULL;
	}
	/* An admin's statement may have gone to another user's shard. */
	if (parent && user_shard_of(slice_str(m->c->session->user), parent->user_shards) !=
			      user_shard_number(m->c->shard->name)) {
		user_shards_refuse(m, name);
		return NULL;
	}
	t = stored(c, name, m->c->session->user);
	if (!t) {
		m->waits = true;
		d->first_use = name;
		memcpy(d->database, c->database, sizeof d->database);
	}
	return t;
}

bool per_user_hides(struct emit *m, struct slice stored)
{
	const struct plan_session *s = m->c->session;

	if (!has_at(stored))
		return false;
	m->d->uncacheable = true;
	m->d->per_user |= m->d->kind == PLAN_READ;
	return !s->admin && private_is_others(s->user, stored);
}

/* --- definitions --- */

/* Empty if there is no such trigger. */
static struct slice table_of_trigger(const struct catalog *c, struct slice name)
{
	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].name, name))
			return c->triggers[i].table;
	return slice_str("");
}

/* The statement belongs in the caller's user shard if the trigger is there. */
static void seek_trigger(struct emit *m, const struct catalog *c, struct slice name)
{
	struct slice user = slice_str(m->c->session->user);
	const struct catalog *shard =
		user_shards_catalog(m, c, user_shard_of(user, c->user_shards));

	if (shard &&
	    user_shards_holds(c, table_of_trigger(shard, per_user_trigger(m, shard, name, false))))
		user_shards_choose(m, c, user, name);
}

struct slice per_user_trigger(struct emit *m, const struct catalog *c, struct slice name,
			      bool creates)
{
	const struct plan_session *s = m->c->session;
	size_t size = name.n + strlen(s->user) + 2;
	char *text = emit_memory(m, size);
	const struct catalog *parent = user_shards_parent(m, c);
	bool renamed = false;

	if (!text)
		return name;
	if (creates && parent && table_of_trigger(parent, name).n)
		emit_fail(m, 1359, "HY000", "Trigger already exists on a shared table");
	if (c->user_shards && !creates && !table_of_trigger(c, name).n)
		seek_trigger(m, c, name);
	snprintf(text, size, "%.*s@%.*s", (int)name.n, (const char *)name.p,
		 (int)strcspn(s->user, "@"), s->user);
	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++) {
		bool own = !private_is_others(s->user, t->table), same = my_name_eq(t->name, name);
		if (!has_at(t->table))
			continue;
		m->d->uncacheable = true;
		if (own && same)
			return name;
		renamed |=
			own ? my_name_eq(t->name, slice_str(text)) : same && (creates || !s->admin);
	}
	return renamed ? per_user_trigger(m, c, slice_str(text), creates) : name;
}

const struct catalog_index *per_user_index(const struct catalog *c, struct slice table,
					   struct slice name)
{
	const struct catalog_index *index = catalog_index(c, name);
	const uint8_t *at = memrchr(table.p, '@', table.n);
	char text[STORED_BYTES_MAX];

	if (at && (!index || !my_name_eq(index->table, table))) {
		snprintf(text, sizeof text, "%.*s%.*s", (int)name.n, (const char *)name.p,
			 (int)(table.p + table.n - at), (const char *)at);
		index = catalog_index(c, slice_str(text));
	}
	return index && my_name_eq(index->table, table) ? index : NULL;
}

/* The first per-user table in the tree. */
static const struct ast *named_in(const struct catalog *c, const struct ast *x)
{
	const struct ast *found = NULL;

	if (x->kind == AST_TABLE)
		return per_user_is(c, x->text) ? x : NULL;
	for (x = x->first; x && !found; x = x->next)
		found = named_in(c, x);
	return found;
}

static void reject(struct emit *m, const struct catalog *c, const struct ast *x, const char *why)
{
	const struct ast *table = x ? named_in(c, x) : NULL;

	if (table)
		emit_fail(m, 1235, "42000", "'%.*s' is a per-user table, which %s",
			  NAME(table->text), why);
}

static void reject_references(struct emit *m, const struct catalog *c, const struct ast *x)
{
	if (x->kind == AST_REFERENCES)
		reject(m, c, x, "a foreign key cannot reference");
	for (x = x->first; x; x = x->next)
		reject_references(m, c, x);
}

static void check_alter(struct emit *m, const struct catalog *c, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);

	for (const struct ast *action = x->first; action; action = action->next) {
		if (action->kind == AST_OPTION && action->word == W_FORCE)
			reject(m, c, table, "cannot be rebuilt with FORCE");
		if (action->kind != AST_RENAME || action->word != W_TABLE)
			continue;
		reject(m, c, table, "cannot be renamed");
		reject(m, c, action, "already has this name");
	}
}

/* false: the name is a per-user table's. */
static bool check_create(struct emit *m, const struct catalog *c, const struct ast *x)
{
	struct slice name = ast_find(x, AST_TABLE)->text;

	if (!per_user_is(c, name))
		return true;
	if (x->flags & AST_F_IF_NOT_EXISTS) {
		emit_note(m, 1050, "Table '%.*s' already exists", NAME(name));
		m->d->kind = PLAN_NOTHING;
	} else {
		emit_fail(m, 1050, "42S01", "Table '%.*s' already exists, as a per-user table",
			  NAME(name));
	}
	return false;
}

/* per_user/route.h drops the definition and all users' tables. */
static bool check_drop(struct emit *m, const struct catalog *c, const struct ast *x)
{
	if (x->word != W_TABLE || !named_in(c, x))
		return true;
	if (x->first->next)
		reject(m, c, x, "needs a DROP TABLE statement of its own");
	m->d->per_user = true;
	EMIT(m, "DROP TABLE $n", x->first->text);
	emit_end_statement(m);
	return false;
}

static bool is_checked(const struct ast *x)
{
	return x->kind == AST_CREATE_TABLE || x->kind == AST_CREATE_VIEW ||
	       x->kind == AST_CREATE_TRIGGER || x->kind == AST_ALTER_TABLE ||
	       x->kind == AST_RENAME_TABLES || (x->kind == AST_DROP_OBJECTS && x->word == W_TABLE);
}

/* The planner does not otherwise look at this statement, whose errors are left to locked.h. */
static void check_locks(struct emit *m, const struct ast *x)
{
	for (const struct ast *t = x->first; t && emit_ok(m); t = t->next) {
		const struct ast *of = t->kind == AST_TABLE ? ast_find(t, AST_QUALIFIER) : NULL;
		struct slice in = of ? of->text : slice_str(m->c->session->database);
		char database[SQL_NAMESPACE_MAX];
		snprintf(database, sizeof database, "%.*s", NAME(in));
		if (t->kind != AST_TABLE || !in.n ||
		    my_name_eq(in, slice_str("information_schema")))
			continue;
		const struct catalog *c = m->c->catalog(m->c->ctx, database);
		m->d->schema = 0;
		if (c) {
			reject(m, c, t, "LOCK TABLES cannot lock; use SELECT ... FOR UPDATE");
		} else {
			m->waits = true;
			memcpy(m->d->database, database, sizeof database);
		}
	}
}

bool per_user_check(struct emit *m, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);

	if (x->kind == AST_LOCK_TABLES)
		check_locks(m, x);
	const struct catalog *c = is_checked(x) && table ? emit_catalog(m, table) : NULL;
	if (!c)
		return emit_ok(m);
	if (x->kind == AST_DROP_OBJECTS)
		return check_drop(m, c, x);
	if ((x->kind == AST_CREATE_TABLE || x->kind == AST_CREATE_VIEW) && !check_create(m, c, x))
		return false;
	reject_references(m, c, x);
	if (x->kind == AST_ALTER_TABLE)
		check_alter(m, c, x);
	if (x->kind == AST_RENAME_TABLES)
		reject(m, c, x, "cannot take part in a RENAME");
	for (const struct ast *part = table->next; part; part = part->next)
		if (x->kind == AST_CREATE_VIEW || x->kind == AST_CREATE_TRIGGER)
			reject(m, c, part, "a view or the body of a trigger cannot use");
	return emit_ok(m);
}
