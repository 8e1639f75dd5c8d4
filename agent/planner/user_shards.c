#include "agent/planner/user_shards.h"

#include "common/mysql/temporary.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAME(s) (int)((s).n < 128 ? (s).n : 128), (const char *)(s).p

static const struct catalog *shard_for_parent(void *ctx, const char *database)
{
	struct shard_choice *choice = ctx;
	const struct plan_context *c = choice->outer;

	if (strcasecmp(database, choice->parent->database) != 0)
		return c->catalog(c->ctx, database);
	const struct catalog *shard = c->catalog(c->ctx, choice->name);
	if (!shard || choice->shown)
		return shard ? choice->shown : NULL;
	/* The plan's columns point to its name. */
	struct catalog *shown = choice->shown = ast_allocate(&choice->d->memory, sizeof *shown);
	if (!shown)
		return NULL;
	*shown = *shard;
	memcpy(shown->database, choice->parent->database, sizeof shown->database);
	shown->routines = choice->parent->routines;
	shown->routines_n = choice->parent->routines_n;
	shown->collation = choice->parent->collation;
	return shown;
}

struct plan_context user_shards_enter(struct shard_choice *choice, const struct plan_context *c,
				      struct plan *d)
{
	struct plan_context inner = *c;

	choice->outer = c;
	choice->d = d;
	inner.shard = inner.ctx = choice;
	inner.catalog = shard_for_parent;
	return inner;
}

void user_shards_leave(const struct shard_choice *choice)
{
	struct plan *d = choice->d;
	const char *parent = choice->parent->database;
	unsigned source = plan_source(d, slice_str(parent));

	d->uncacheable = true;
	if (source)
		memcpy(d->attached[source - 1].database, choice->name, sizeof choice->name);
	if (strcasecmp(d->database[0] ? d->database : choice->outer->session->database, parent) ==
	    0)
		memcpy(d->database, choice->name, sizeof choice->name);
}

const struct catalog *user_shards_parent(const struct emit *m, const struct catalog *c)
{
	return m->c->shard && c == m->c->shard->shown ? m->c->shard->parent : NULL;
}

void user_shards_refuse(struct emit *m, struct slice table)
{
	bool locks = m->statement && m->statement->kind == AST_LOCK_TABLES;

	emit_fail(
		m, 1235, "42000",
		"A statement cannot span user shards: '%.128s' belongs to a per-user table, and is "
		"stored apart from '%.*s'; %s",
		m->c->shard->cause, NAME(temporary_shown(table)),
		locks ? "lock them separately, or dump with --single-transaction"
		      : "use them in separate statements");
}

void user_shards_choose(struct emit *m, const struct catalog *c, struct slice owner,
			struct slice cause)
{
	struct shard_choice *choice = m->c->shard;

	if (m->views) /* fail instead of choosing a shard: the view may only be listed */
		emit_fail(m, 1235, "42000", "'%.*s' is a per-user table, which a view cannot use",
			  NAME(cause));
	if (!emit_ok(m))
		return;
	if (choice->outer) { /* another database's shard has been chosen already */
		user_shards_refuse(m, cause);
		return;
	}
	user_shard_name(c->database, user_shard_of(owner, c->user_shards), choice->name);
	snprintf(choice->cause, sizeof choice->cause, "%.*s", NAME(cause));
	choice->parent = c;
	m->waits = true;
}

/* Unlike emit_catalog(), it does not make the statement run there. */
static const struct catalog *peek(struct emit *m, const char *database)
{
	uint64_t schema = m->d->schema;
	const struct catalog *c = m->c->catalog(m->c->ctx, database);

	m->d->schema = schema;
	if (!c) {
		m->waits = true;
		snprintf(m->d->database, sizeof m->d->database, "%s", database);
	}
	return c;
}

const struct catalog *user_shards_catalog(struct emit *m, const struct catalog *c, unsigned shard)
{
	char name[SQL_NAMESPACE_MAX];

	m->d->uncacheable = true;
	user_shard_name(c->database, shard, name);
	return peek(m, name);
}

const struct catalog *user_shards_next(struct emit *m, const struct catalog *c, unsigned *at)
{
	const struct plan_session *s = m->c->session;

	while (emit_ok(m) && ++*at <= c->user_shards)
		if (s->admin || *at == user_shard_of(slice_str(s->user), c->user_shards))
			return user_shards_catalog(m, c, *at);
	return NULL;
}

bool user_shards_holds(const struct catalog *parent, struct slice table)
{
	size_t owner_n = user_shard_owner(table).n;

	return owner_n && catalog_table(parent, slice_of(table.p, table.n - owner_n));
}

/* `defines`: the planner may not look the table up with emit_table(). */
static void check_table(struct emit *m, const struct ast *x, bool defines)
{
	const struct ast *qualifier = ast_find(x, AST_QUALIFIER);
	struct slice in = qualifier ? qualifier->text : slice_str(m->c->session->database);
	struct slice owner = user_shard_owner(x->text);
	const struct shard_choice *choice = m->c->shard;
	char database[SQL_NAMESPACE_MAX];

	if (choice->outer && my_name_eq(in, slice_str(choice->parent->database))) {
		bool elsewhere = owner.n && user_shard_of(owner, choice->parent->user_shards) !=
						    user_shard_number(choice->name);
		if (elsewhere || temporary_is(x->text) ||
		    (defines && catalog_table(choice->parent, x->text)))
			user_shards_refuse(m, x->text);
		return;
	}
	if (!owner.n || !in.n || in.n >= sizeof database)
		return;
	slice_copy(in, database, sizeof database);
	const struct catalog *c = peek(m, database);
	if (c && c->user_shards && user_shards_holds(c, x->text))
		user_shards_choose(m, c, owner, x->text);
}

static void check_tables(struct emit *m, const struct ast *x, bool defines)
{
	if (x->kind == AST_TABLE)
		check_table(m, x, defines);
	for (x = x->first; x && emit_ok(m); x = x->next)
		check_tables(m, x, defines);
}

static bool renames_table(const struct ast *x)
{
	const struct ast *action = x->kind == AST_ALTER_TABLE ? x->first : NULL;

	while (action && !(action->kind == AST_RENAME && action->word == W_TABLE))
		action = action->next;
	return action || x->kind == AST_RENAME_TABLES;
}

void user_shards_check(struct emit *m, const struct ast *x)
{
	const struct shard_choice *choice = m->c->shard;
	bool on_rows = ast_is_query(x) || x->kind == AST_INSERT || x->kind == AST_UPDATE ||
		       x->kind == AST_DELETE || m->d->kind == PLAN_SET || x->kind == AST_EXPLAIN;

	/* The statements of routines and blocks are planned one by one, when they run. */
	if (!choice || !emit_ok(m) || x->kind == AST_CREATE_ROUTINE ||
	    (m->d->kind == PLAN_SESSION && x->kind != AST_LOCK_TABLES) ||
	    (!choice->outer && !memchr(m->sql.p + x->at, '@', x->n)))
		return;
	check_tables(m, x, !on_rows);
	if (!choice->outer || !emit_ok(m))
		return;
	const struct ast *created = x->kind == AST_CREATE_TABLE || x->kind == AST_CREATE_VIEW
					    ? ast_find(x, AST_TABLE)
					    : NULL;
	if (created && !user_shards_holds(choice->parent, created->text))
		user_shards_refuse(m, created->text);
	else if (renames_table(x))
		emit_fail(m, 1235, "42000", "'%s' is a per-user table, which cannot be renamed",
			  choice->cause);
}
