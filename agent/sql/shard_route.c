#include "agent/sql/shard_route.h"

#include "agent/sql/own_names.h"
#include "agent/sql/private.h"
#include "common/proto/own_tables.h"
#include "common/proto/user_shard.h"
#include "common/sql_object.h"

#include <stdio.h>
#include <string.h>

#define NAME(s) (int)((s).n < 128 ? (s).n : 128), (const char *)(s).p

/* One of the statements in a request's texts. Those in the body of a trigger count too. */
struct routed_statement {
	struct slice sql; /* up to its semicolon */
	struct token verb;
	bool creates_table; /* it creates the table or view `name` */
	char name[SQL_OBJECT_NAME_BYTES];
};

struct route_walk {
	struct sql_cursor cursor;
	struct slice text;
	size_t at;
};

static struct route_walk walk_of(const struct sql_request *q)
{
	struct route_walk w = {0};

	sql_cursor_init(&w.cursor, q);
	return w;
}

/* Moves on to the next text that is not a repetition. */
static bool next_text(struct route_walk *w)
{
	struct sql_statement s;

	while (sql_cursor_next(&w->cursor, &s) == 1) {
		if (s.text.p != w->text.p) {
			w->text = s.text;
			w->at = 0;
			return true;
		}
	}
	return false;
}

static bool next_statement(struct route_walk *w, struct routed_statement *s)
{
	static const char *const skipped[] = {"temp", "temporary", "virtual", NULL};
	static const char *const kinds[] = {"table", "view", NULL};
	struct sql_object created;
	size_t at = 0;

	if (w->at >= w->text.n && !next_text(w))
		return false;
	size_t from = w->at;
	if (!token_seek(w->text, &w->at, ";"))
		w->at = w->text.n;
	s->sql = slice_of(w->text.p + from, w->at - from);
	s->verb = token_next(s->sql, &at);
	struct token t = token_next(s->sql, &at);
	if (token_is_any(t, skipped))
		t = token_next(s->sql, &at);
	s->creates_table = token_is_word(s->verb, "create") && token_is_any(t, kinds);
	if (!s->creates_table || !sql_object_name(s->sql, at, &created) ||
	    !token_name(created.name, true, s->name, sizeof s->name))
		s->name[0] = 0;
	return true;
}

static bool is_definition(void *ctx, struct slice table)
{
	(void)ctx;
	return table.n && table.p[table.n - 1] == '@';
}

static bool changes_definition(const struct routed_statement *s)
{
	static const char *const verbs[] = {"create", "alter", "drop", NULL};

	return token_is_any(s->verb, verbs) && private_named(s->sql, is_definition, NULL);
}

/* Has the parent a table or view of this name, or else an index or trigger? */
static bool parent_has(const struct shard_route *p, bool table, struct slice name)
{
	struct rd values = p->parent.values;

	for (uint64_t i = 0; i < p->parent.rows_n; i++) {
		bool is_table = value_get(&values).i;
		struct slice its = value_get(&values).s;
		if (is_table == table && slice_eq_nocase(its, name))
			return true;
	}
	return false;
}

/* Is it a user's table, such as notes@ann, whose definition exists? */
static bool is_defined(const struct shard_route *p, struct slice table)
{
	size_t owner_n = user_shard_owner(table).n;

	return owner_n && parent_has(p, true, slice_of(table.p, table.n - owner_n));
}

bool shard_route_matters(const struct sql_request *q)
{
	for (struct route_walk w = walk_of(q); next_text(&w);)
		if (private_named(w.text, NULL, NULL) || own_names_stand_alone(w.text))
			return true;
	return false;
}

void shard_route_init(struct shard_route *p, const struct sql_request *q, const char *user,
		      unsigned shards_n)
{
	struct routed_statement s;

	*p = (struct shard_route){.request = q,
				  .user = user,
				  .shards_n = shards_n,
				  .own_shard = user_shard_of(slice_str(user), shards_n)};
	for (struct route_walk w = walk_of(q); next_statement(&w, &s);) {
		p->names_objects |= own_names_stand_alone(s.sql);
		p->changes_definition |= changes_definition(&s);
		p->creates_definition |= is_definition(NULL, slice_str(s.name));
	}
}

static void add(struct shard_route *p, unsigned shard, struct slice name)
{
	if (p->shard && shard != p->shard)
		snprintf(p->other, sizeof p->other, "%.*s", NAME(name));
	else if (!p->cause[0])
		snprintf(p->cause, sizeof p->cause, "%.*s", NAME(name));
	if (!p->shard)
		p->shard = shard;
}

void shard_route_add_own(struct shard_route *p, const char *table)
{
	add(p, p->own_shard, slice_str(table));
}

static bool add_table(void *ctx, struct slice table)
{
	struct shard_route *p = ctx;

	if (is_defined(p, table))
		add(p, user_shard_of(user_shard_owner(table), p->shards_n), table);
	return false;
}

void shard_route_add_tables(struct shard_route *p)
{
	for (struct route_walk w = walk_of(p->request); next_text(&w);)
		private_named(w.text, add_table, p);
}

/* The index or trigger that the statement drops, rebuilds or describes. */
static bool object_of(const struct routed_statement *s, bool *ret_trigger,
		      char ret_name[SQL_OBJECT_NAME_BYTES])
{
	struct sql_object o;

	if (!sql_object_of(s->sql, 0, &o) || o.creates)
		return false;
	*ret_trigger = o.trigger;
	return token_name(o.name, true, ret_name, SQL_OBJECT_NAME_BYTES);
}

void shard_route_add_objects(struct shard_route *p, unsigned shard,
			     const struct sql_result *objects, bool any)
{
	char user[SHARD_ROUTE_NAME_BYTES], name[SQL_OBJECT_NAME_BYTES];
	const struct own_names own = {.user = user, .admin = any, .stored = *objects};
	struct routed_statement s;
	bool trigger;

	snprintf(user, sizeof user, "%.*s", (int)strcspn(p->user, "@"), p->user);
	for (struct route_walk w = walk_of(p->request); next_statement(&w, &s);)
		if (object_of(&s, &trigger, name) && !parent_has(p, false, slice_str(name)) &&
		    is_defined(p, own_names_table(&own, trigger, name)))
			add(p, shard, slice_str(name));
	for (struct route_walk w = walk_of(p->request); next_text(&w);)
		for (struct sql_object o; own_names_next_described(w.text, &w.at, &o);)
			if (token_name(o.name, true, name, sizeof name) &&
			    !parent_has(p, false, slice_str(name)) &&
			    is_defined(p, own_names_table(&own, false, name)))
				add(p, shard, slice_str(name));
}

/* --- checks --- */

struct route_check {
	const struct shard_route *p;
	struct err *e;
};

static int refuse_both(const struct shard_route *p, const char *what, struct slice name,
		       struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "a transaction cannot span user shards: %s%s%s is stored apart from %s "
		       "'%.*s'; use them separately",
		       p->cause[0] ? "'" : "the per-user table that it began with", p->cause,
		       p->cause[0] ? "' belongs to a per-user table, and" : "", what, NAME(name));
}

static bool refuses_table(void *ctx, struct slice table)
{
	const struct route_check *c = ctx;
	struct token word = {TOKEN_WORD, table};
	bool schema = token_is_word(word, "sqlite_schema") ||
		      token_is_word(word, "sqlite_master") || token_is_word(word, "dbstat") ||
		      slice_continues_nocase(table, "pragma_");
	bool shared = !is_definition(NULL, table) && parent_has(c->p, true, table) &&
		      !own_table_is(table, OWN_SQLITE);

	return (schema || shared) && refuse_both(c->p, "the shared table or view", table, c->e);
}

static int check_in_shard(const struct shard_route *p, const struct routed_statement *s,
			  struct err *e)
{
	static const char *const of_file[] = {"pragma", "vacuum", NULL};
	char name[SQL_OBJECT_NAME_BYTES];
	struct sql_object o;
	/* If a PRAGMA is the whole request, it must itself name the per-user table: allow it. */
	bool alone = p->cause[0] && p->request->statements_n == 1 &&
		     s->sql.n == sql_first_statement(p->request).text.n;

	if ((token_is_any(s->verb, of_file) && !alone) || changes_definition(s))
		return refuse_both(p, "what is changed or read by the statement", s->verb.text, e);
	if (s->creates_table && !is_defined(p, slice_str(s->name)))
		return refuse_both(p, "the new shared table or view", slice_str(s->name), e);
	bool taken = sql_object_of(s->sql, 0, &o) && token_name(o.name, true, name, sizeof name) &&
		     parent_has(p, false, slice_str(name));
	if (taken && !o.creates)
		return refuse_both(p, "the shared index or trigger", slice_str(name), e);
	if (taken && !(p->request->flags & OWN_NAMES_RESTORING))
		return err_because(e, ERR_SQL,
				   o.trigger ? REASON_TRIGGER_EXISTS : REASON_INDEX_EXISTS, name,
				   "an index or trigger %s already exists on a shared table; "
				   "choose another name",
				   name);
	if (token_is_word(s->verb, "alter") && token_occurs(s->sql, "rename to"))
		return err_set(e, ERR_UNSUPPORTED,
			       "'%s' is a per-user table, which cannot be renamed", p->cause);
	return 0;
}

int shard_route_check_shard(const struct shard_route *p, struct err *e)
{
	struct routed_statement s;

	if (p->other[0] && strcmp(p->other, p->cause) == 0)
		return err_set(e, ERR_UNSUPPORTED,
			       "several user shards have an index or trigger '%s'; send the "
			       "request to one of them (see system.namespaces)",
			       p->cause);
	if (p->other[0])
		return refuse_both(p, "another user's", slice_str(p->other), e);
	for (struct route_walk w = walk_of(p->request); next_text(&w);)
		if (private_tables(w.text, refuses_table, &(struct route_check){p, e}))
			return ERR_UNSUPPORTED;
	for (struct route_walk w = walk_of(p->request); next_statement(&w, &s);)
		if (check_in_shard(p, &s, e))
			return e->code;
	return 0;
}

int shard_route_check_parent(const struct shard_route *p, struct err *e)
{
	struct routed_statement s;

	for (struct route_walk w = walk_of(p->request); next_statement(&w, &s);) {
		if (user_shard_owner(slice_str(s.name)).n)
			return err_set(e, ERR_UNSUPPORTED,
				       "with user shards, '%.128s' needs the definition of its "
				       "per-user table; create that in an earlier request",
				       s.name);
		if (token_is_word(s.verb, "alter") && token_occurs(s.sql, "rename to") &&
		    private_named(s.sql, NULL, NULL))
			return err_set(e, ERR_UNSUPPORTED,
				       "with user shards, a per-user table cannot be renamed");
		if (changes_definition(&s) && token_occurs(s.sql, "references"))
			return err_set(
				e, ERR_UNSUPPORTED,
				"with user shards, a per-user table is stored apart from the "
				"shared tables, so it cannot have a foreign key");
	}
	return 0;
}
