/* ALTER TABLE of tables without MySQL's definition.
 *
 * They stay SQLite's, and take the changes that SQLite's own ALTER TABLE makes. With FORCE they get
 * the definition that the catalog made of SQLite's (catalog_older.h), whose types hold from then
 * on. */
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/per_user.h"
#include "common/mysql/schema/sqlite_text.h"

bool alter_adopts(const struct ast *x)
{
	for (const struct ast *o = x->first; o; o = o->next)
		if (o->kind == AST_OPTION && o->word == W_FORCE)
			return true;
	return false;
}

/* Gives each integer column of a foreign key the integer type of the column that it references. */
static void follow_parents(const struct catalog *c, struct my_table *t)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct my_foreign *f = &t->foreigns[i];
		const struct catalog_table *parent = catalog_table(c, f->table);
		for (uint32_t k = 0; parent && k < f->columns_n; k++) {
			struct my_column *own = &t->columns[f->columns[k]];
			uint32_t to = my_table_column(&parent->table, f->to[k]);
			if (to != UINT32_MAX && my_type_whole(own->type) &&
			    my_type_whole(parent->table.columns[to].type))
				own->type = parent->table.columns[to].type;
		}
	}
}

/* What the table has and its MySQL definition would lose; NULL: nothing. */
static const char *lost_rule(const struct alteration *a)
{
	const struct catalog *c = a->catalog;

	if (a->old->lacks || a->old->first_release)
		return a->old->lacks;
	const char *rule = sqlite_text_unusual_rule(a->old->sql);
	for (uint32_t i = 0; i < c->indexes_n && !rule; i++)
		if (my_name_eq(c->indexes[i].table, a->was->name))
			rule = sqlite_text_unusual_rule(c->indexes[i].sql);
	return rule;
}

void alter_adopt(struct emit *m, struct alteration *a)
{
	const struct catalog_table *old = a->old;
	struct my_table *now = &a->now;
	const char *lost = lost_rule(a);

	if (lost)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'ALTER TABLE ... FORCE of a "
			  "table with %s'",
			  lost);
	for (uint32_t i = 0; i < now->columns_n; i++) {
		struct my_column *c = &now->columns[i];
		c->flags |= my_column_is_loose(c) ? MY_ADOPTED : 0;
		c->flags &= ~(unsigned)(MY_FREE | MY_FIRST_RELEASE);
	}
	/* SQLite numbers the rows by such a key, whether its definition says so or not. */
	uint32_t key = old->numbers ? define_rowid(now) : UINT32_MAX;
	if (key != UINT32_MAX)
		now->columns[key].flags |= MY_AUTO_INCREMENT;
	follow_parents(a->catalog, now);
}

static void refuse(struct emit *m, const char *what)
{
	emit_fail(m, 1235, "42000",
		  "This version of drover doesn't yet support '%s in a table that follows SQLite's "
		  "rules'; add FORCE to ALTER TABLE to convert it to MySQL's",
		  what);
}

static void begin(struct emit *m, const struct alteration *a, const char *action)
{
	EMIT(m, "ALTER TABLE $n", a->was->name);
	emit_put(m, action);
}

/* SQLite's own definitions name their indexes as they like. */
static void drop_key(struct emit *m, const struct alteration *a, const struct my_key *key)
{
	const struct catalog_index *own = per_user_index(a->catalog, a->was->name, key->name);

	if (!define_has_index(key))
		return;
	if (key->kind == MY_UNIQUE && !own &&
	    !catalog_index(a->catalog, define_joined(m, a->was->name, key->name, "")))
		refuse(m, "dropping a UNIQUE constraint of CREATE TABLE");
	define_drop_index(m, a->was, key);
	if (!own && catalog_index(a->catalog, key->name)) /* it is another table's */
		return;
	emit_put(m, "DROP INDEX IF EXISTS ");
	emit_name(m, own ? own->name : key->name);
	emit_end_statement(m);
}

static bool is_left(const struct alteration *a, uint32_t column)
{
	for (uint32_t i = 0; i < a->now.columns_n; i++)
		if (a->from[i] == column)
			return true;
	return false;
}

/* Whether it is a STRICT table, in which SQLite accepts the type name REAL but not DOUBLE. */
static bool is_strict(struct slice sql)
{
	struct lexer l = lexer_of(sql, true);
	bool strict = false;

	for (struct lexeme t = lexer_next(&l); t.kind != LEXEME_END && t.kind != LEXEME_BAD;
	     t = lexer_next(&l))
		strict = lexeme_is(&t, "STRICT") || (strict && !lexeme_is_symbol(&t, ")"));
	return strict;
}

static bool precedes_old_column(const struct alteration *a, uint32_t column)
{
	for (uint32_t i = column; i < a->now.columns_n; i++)
		if (a->from[i] != UINT32_MAX)
			return true;
	return false;
}

static void add_column(struct emit *m, const struct alteration *a, uint32_t i)
{
	const struct my_column *c = &a->now.columns[i];
	bool empty = c->flags & MY_NOT_NULL && !(c->flags & MY_HAS_DEFAULT);

	if (c->type.base == MY_DOUBLE && is_strict(a->old->sql))
		refuse(m, "a DOUBLE column with STRICT");
	if (precedes_old_column(a, i))
		emit_warning(m, 1105,
			     "Column '%.*s' was added last, because the table follows SQLite's "
			     "rules; FIRST and AFTER need ALTER TABLE ... FORCE",
			     (int)c->name.n, (const char *)c->name.p);
	begin(m, a, " ADD COLUMN ");
	define_column(m, &a->now, c);
	/* Existing rows get MySQL's implicit default. */
	if (empty)
		emit_put(m, my_type_text(c->type) ? " DEFAULT ''" : " DEFAULT 0");
	emit_end_statement(m);
}

static void change_columns(struct emit *m, const struct alteration *a)
{
	for (uint32_t i = 0; i < a->was->columns_n; i++) {
		if (is_left(a, i))
			continue;
		begin(m, a, " DROP COLUMN ");
		emit_name(m, a->was->columns[i].name);
		emit_end_statement(m);
	}
	for (uint32_t i = 0; i < a->now.columns_n && emit_ok(m); i++) {
		const struct my_column *now = &a->now.columns[i], *was;
		if (a->from[i] == UINT32_MAX) {
			add_column(m, a, i);
			continue;
		}
		was = &a->was->columns[a->from[i]];
		if ((was->flags ^ now->flags) & (MY_FREE | MY_NOT_NULL | MY_HAS_DEFAULT) ||
		    !slice_eq(was->value, now->value))
			refuse(m, "MODIFY, CHANGE and ALTER of a column");
		if (slice_eq(was->name, now->name))
			continue;
		begin(m, a, " RENAME COLUMN ");
		EMIT(m, "$n TO $n", was->name, now->name);
		emit_end_statement(m);
	}
}

void alter_in_place(struct emit *m, const struct alteration *a, struct slice to)
{
	const struct my_table *was = a->was, *now = &a->now;
	const struct my_key *first = was->keys_n ? was->keys : NULL;
	bool primary = first && first->kind == MY_PRIMARY;

	if (now->foreigns_n != was->foreigns_n || now->checks_n != was->checks_n ||
	    primary != (now->keys_n && now->keys[0].kind == MY_PRIMARY))
		refuse(m, "changing PRIMARY KEY, FOREIGN KEY or CHECK");
	for (uint32_t i = 0; i < was->keys_n; i++)
		if (!my_table_key(now, was->keys[i].name))
			drop_key(m, a, &was->keys[i]);
	change_columns(m, a);
	for (uint32_t i = 0; i < now->keys_n; i++)
		if (define_has_index(&now->keys[i]) && !my_table_key(was, now->keys[i].name))
			define_index(m, now, &now->keys[i], false);
	if (slice_eq(to, was->name))
		return;
	begin(m, a, " RENAME TO ");
	emit_name(m, to);
	emit_end_statement(m);
}
