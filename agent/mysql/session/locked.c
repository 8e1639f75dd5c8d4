#include "agent/mysql/session/locked.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/proto/user_shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Begins run.d, with the statements that end the locks, if there are any. */
static void unlock(struct mysql_session *s)
{
	struct locked *l = &s->locked;
	struct plan *d = &s->run.d;
	const char *at = (const char *)l->unlocks.data, *end = at + l->unlocks.len;

	buf_clear(&d->sql);
	d->statements_n = 0;
	d->kind = PLAN_WRITE;
	d->defines = d->authorized = true;
	d->temporary = TEMPORARY_LOCKED;
	d->tree = NULL;
	d->schema = 0;
	for (; at < end; at += strlen(at) + 1)
		plan_add(d, slice_str(at));
	if (l->database[0])
		snprintf(s->run.database, sizeof s->run.database, "%s", l->database);
	buf_clear(&l->names);
	buf_clear(&l->unlocks);
	l->database[0] = 0;
}

/* Checks the lock type after a table's name: READ or WRITE. */
static bool writes(const struct ast *table)
{
	return table->next && table->next->kind == AST_UNIT && table->next->word == W_WRITE;
}

static void put_name(struct buf *b, struct slice name)
{
	for (size_t i = 0; i < name.n; i++)
		buf_append(b, name.p[i] == '`' ? "``" : (const char *)&name.p[i],
			   name.p[i] == '`' ? 2 : 1);
}

/* A table has one lock, however many aliases it has here. */
static bool is_first(const struct ast *x, const struct ast *table, bool *ret_writes)
{
	bool first = true, before = true;

	*ret_writes = false;
	for (const struct ast *t = x->first; t; t = t->next) {
		before &= t != table;
		if (t->kind != AST_TABLE || !my_name_eq(t->text, table->text))
			continue;
		first &= !before;
		*ret_writes |= writes(t);
	}
	return first;
}

/* Writes CREATE TABLE `… lock`(client,`r table`,…), and the DROP for later. */
static void lock(struct mysql_session *s, const struct ast *x)
{
	const struct temporaries *own = &s->temporaries;
	struct locked *l = &s->locked;
	struct plan *d = &s->run.d;
	unsigned n = 0, tables_n = 0;
	struct buf sql;
	char name[128];

	buf_init(&sql, LOCKED_BYTES_MAX);
	for (const struct ast *t = x->first; t; t = t->next) {
		const struct ast *alias = t->kind == AST_TABLE ? ast_find(t, AST_ALIAS) : NULL;
		struct slice called = alias ? alias->text : t->text;
		bool alone;
		if (t->kind != AST_TABLE || temporary_is(t->text))
			continue;
		buf_append(&l->names, writes(t) ? "w" : "r", 1);
		buf_append(&l->names, called.p, called.n);
		buf_append(&l->names, "", 1);
		if (!is_first(x, t, &alone))
			continue;
		if (n++ % LOCKED_IN_TABLE_MAX == 0) {
			if (n > 1) {
				buf_append(&sql, ")", 1);
				plan_add(d, buf_slice(&sql));
			}
			snprintf(name, sizeof name, "%s%06x_" TEMPORARY_LOCK, own->prefix,
				 (own->made_n + tables_n++) & 0xffffff);
			buf_clear(&sql);
			buf_printf(&sql, "CREATE TABLE `%s`(`%016" PRIx64 "`", name,
				   s->identity.client);
			buf_printf(&l->unlocks, "DROP TABLE `%s`", name);
			buf_append(&l->unlocks, "", 1);
		}
		buf_printf(&sql, ",`%c ", alone ? 'w' : 'r');
		put_name(&sql, t->text);
		buf_append(&sql, "`", 1);
	}
	buf_append(&sql, ")", 1);
	if (n > 0)
		plan_add(d, buf_slice(&sql));
	d->sql.failed |=
		!buf_ok(&sql) || !buf_ok(&l->names) || !buf_ok(&l->unlocks) || n > LOCKED_MAX;
	s->temporaries.made_n += tables_n;
	buf_done(&sql);
}

/* The one database that they are in; false: there are several. */
static bool choose_database(struct mysql_session *s, const struct ast *x)
{
	char *name = s->run.database;

	name[0] = 0;
	for (const struct ast *t = x->first; t; t = t->next) {
		const struct ast *of = t->kind == AST_TABLE ? ast_find(t, AST_QUALIFIER) : NULL;
		struct slice database = of ? of->text : slice_str(s->database);
		if (t->kind != AST_TABLE)
			continue;
		if (name[0] && !my_name_eq(slice_str(name), database))
			return false;
		slice_copy(database, name, SQL_NAMESPACE_MAX);
	}
	if (user_shard_number(s->run.d.database)) /* all the tables are in this user shard */
		memcpy(name, s->run.d.database, SQL_NAMESPACE_MAX);
	return true;
}

void locked_run(struct mysql_session *s, const struct ast *x)
{
	struct locked *l = &s->locked;
	bool locks = x->kind == AST_LOCK_TABLES;
	char database[SQL_NAMESPACE_MAX] = "";

	if (s->in_transaction && (locks || l->database[0])) {
		s->run.after = AFTER_STATEMENT;
		transaction_end(s, SQL_STEP_COMMIT);
		return;
	}
	if (locks && !x->first) {
		read_lock_run(s);
		return;
	}
	if (locks && !choose_database(s, x)) {
		query_refuse(s, 1235, "42000",
			     "This version of drover doesn't yet support 'LOCK TABLES in several "
			     "databases'");
		return;
	}
	if (locks) {
		memcpy(database, s->run.database, sizeof database);
		locked_leave(s);
	} else {
		read_lock_leave(s);
	}
	unlock(s);
	if (locks) {
		memcpy(s->run.database, database, sizeof database);
		lock(s, x);
	}
	if (!buf_ok(&s->run.d.sql)) {
		locked_leave(s);
		query_refuse(s, 1206, "HY000", "More than %d tables cannot be locked at once",
			     LOCKED_MAX);
	} else if (s->run.d.statements_n == 0) {
		query_succeed(s, 0, 0);
	} else {
		if (l->names.len && temporaries_note(s))
			memcpy(l->database, database, sizeof database);
		query_run_sql(s);
	}
}

void locked_leave(struct mysql_session *s)
{
	struct locked *l = &s->locked;
	const char *at = (const char *)l->unlocks.data, *end = at + l->unlocks.len;

	for (; at < end; at += strlen(at) + 1)
		temporaries_drop(s, l->database, slice_str(at));
	buf_clear(&l->names);
	buf_clear(&l->unlocks);
	l->database[0] = 0;
}
