/* ALTER TABLE, CREATE INDEX and DROP INDEX. */
#include "agent/planner/ddl/alter.h"

#include "agent/planner/ddl/defaults.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/rename.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/per_user.h"
#include "agent/planner/query/spelling.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/schema/catalog_added.h"

#include <string.h>

/* --- keys --- */

static bool same_parts(const struct alteration *a, const struct my_key *was,
		       const struct my_key *now)
{
	if (was->kind != now->kind || was->parts_n != now->parts_n)
		return false;
	for (uint32_t i = 0; i < was->parts_n; i++) {
		const struct my_part *b = &was->parts[i], *c = &now->parts[i];
		uint32_t from = c->column == UINT32_MAX ? UINT32_MAX : a->from[c->column];
		if (b->column != from || b->desc != c->desc || b->length != c->length ||
		    !slice_eq(b->expression, c->expression))
			return false;
	}
	return true;
}

/* Drops and creates the columns' indexes of alternative spellings (query/spelling.h). */
static void change_spellings(struct emit *m, const struct alteration *a, bool anew)
{
	const struct my_table *was = a->was, *now = &a->now;

	for (uint32_t i = 0; i < now->columns_n; i++) {
		const struct my_column *to = &now->columns[i],
				       *from = a->from[i] < was->columns_n && !anew
						       ? &was->columns[a->from[i]]
						       : NULL;
		bool had = from && spelling_has_index(was, from), has = spelling_has_index(now, to);
		if (had && has && slice_eq(from->name, to->name))
			continue;
		if (had)
			spelling_drop_index(m, was, from);
		if (has)
			spelling_index(m, now, to, false);
	}
}

/* The new key that is this old one, under the same or another name; or NULL. */
static const struct my_key *successor(const struct emit *m, const struct alteration *a,
				      const struct my_key *was)
{
	const struct my_key *named = my_table_key(&a->now, was->name), *renamed = NULL;

	if (named || emit_is_legacy(m) || temporary_is(a->now.name))
		return named && same_parts(a, was, named) ? named : NULL;
	for (const struct my_key *k = a->now.keys; k < a->now.keys + a->now.keys_n; k++)
		if (!my_table_key(a->was, k->name) && same_parts(a, was, k))
			renamed = k;
	/* Of several identical old keys, only the first counts as renamed. */
	for (const struct my_key *k = a->was->keys; renamed && k < was; k++)
		if (!my_table_key(&a->now, k->name) && same_parts(a, k, renamed))
			return NULL;
	return renamed;
}

/* `anew`: the table has no indexes yet. */
static void change_indexes(struct emit *m, const struct alteration *a, bool anew)
{
	const struct my_table *was = a->was, *now = &a->now;
	bool *exists = emit_memory(m, now->keys_n + 1);

	if (!exists)
		return;
	for (uint32_t i = 0; i < was->keys_n && !anew; i++) {
		const struct my_key *old = &was->keys[i], *key = successor(m, a, old);
		if (!key) {
			define_drop_index(m, was, old);
			continue;
		}
		exists[key - now->keys] = true;
		if (!my_name_eq(old->name, key->name))
			define_rename_index(m, was, old, was->name, was->name, key->name);
	}
	for (uint32_t i = 0; i < now->keys_n; i++) {
		if (exists[i])
			continue;
		define_index(m, now, &now->keys[i], false);
		spelling_check_rows(m, now, &now->keys[i]);
	}
	change_spellings(m, a, anew);
}

/* --- the table --- */

static void rename_columns(struct emit *m, const struct alteration *a)
{
	for (uint32_t i = 0; i < a->was->columns_n; i++) {
		struct slice was = a->was->columns[i].name, now = a->now.columns[i].name;
		if (slice_eq(was, now))
			continue;
		EMIT(m, "ALTER TABLE $n RENAME COLUMN $n TO $n", a->was->name, was, now);
		emit_end_statement(m);
	}
}

void alter_text(struct emit *m, const struct my_table *t, struct slice old, bool same_defaults)
{
	struct buf *out = m->out, text;

	buf_init(&text, PLAN_SQL_BYTES_MAX);
	/* cppcheck-suppress autoVariables ; it is put back below */
	m->out = &text;
	EMIT(m, "CREATE TABLE $n", t->name);
	define_columns(m, t);
	m->out = out;
	if (!buf_ok(&text) && !m->rc)
		m->rc = err_set(m->e, ERR_LIMIT, "the definition is too large");
	if (!slice_eq(buf_slice(&text), old)) {
		emit_put(m, "UPDATE sqlite_schema SET sql = ");
		emit_text(m, buf_slice(&text));
		EMIT(m, " WHERE type = 'table' AND name = $t", t->name);
		m->next.traits = same_defaults && !emit_is_legacy(m) ? TRAIT_SAME_DEFAULTS : 0;
		emit_end_statement(m);
	}
	buf_done(&text);
}

/* Whether the ON UPDATE triggers can stay. They name every column, so all names must be the
 * same. */
static bool same_touches(const struct alteration *a)
{
	if (a->now.columns_n != a->was->columns_n)
		return false;
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		const struct my_column *was = &a->was->columns[i], *now = &a->now.columns[i];
		if ((was->flags ^ now->flags) & MY_NOW_ON_UPDATE || !slice_eq(was->name, now->name))
			return false;
	}
	return true;
}

/* Recreates the user's triggers and SQLite-dialect indexes, dropped with the old table. */
static void restore_dependents(struct emit *m, const struct alteration *a)
{
	for (uint32_t i = 0; i < a->catalog->indexes_n && a->old->ours; i++) {
		if (!my_name_eq(a->catalog->indexes[i].table, a->was->name))
			continue;
		emit_slice(m, a->catalog->indexes[i].sql);
		emit_end_statement(m);
	}
	for (uint32_t i = 0; i < a->catalog->triggers_n; i++) {
		const struct catalog_trigger *t = &a->catalog->triggers[i];
		if (!my_name_eq(t->table, a->was->name) || define_is_touch(a->was, t))
			continue;
		emit_slice(m, t->sql);
		emit_end_statement(m);
	}
}

/* AUTO_INCREMENT = n: the next number, unless rows have higher ones. */
static void set_next(struct emit *m, const struct my_table *t, const struct ast *x)
{
	uint32_t numbered = my_table_numbered(t);
	bool asked = false;

	for (const struct ast *o = x->first; o; o = o->next)
		asked |= o->kind == AST_OPTION && o->word == W_AUTO_INCREMENT;
	if (!asked || numbered == UINT32_MAX || !t->auto_increment)
		return;
	EMIT(m, "DELETE FROM sqlite_sequence WHERE name = $t", t->name);
	emit_end_statement(m);
	EMIT(m, "INSERT INTO sqlite_sequence(name,seq) SELECT $t", t->name);
	emit_printf(m, ",max(%llu,ifnull((SELECT ", (unsigned long long)t->auto_increment - 1);
	EMIT(m, "$n FROM $n ORDER BY 1 DESC LIMIT 1),0))", t->columns[numbered].name, t->name);
	emit_end_statement(m);
}

/* utf8mb4 includes utf8mb3. */
static bool keeps_encoding(struct my_type was, struct my_type now)
{
	const struct my_collation *a = collation_of(was.collation),
				  *b = collation_of(now.collation);

	if (!a || !b)
		return a == b;
	return strcmp(a->charset, b->charset) == 0 ||
	       (strcmp(a->charset, "utf8mb3") == 0 && strcmp(b->charset, "utf8mb4") == 0);
}

static bool same_type(struct my_type was, struct my_type now)
{
	bool grows = was.base == MY_VARCHAR && now.length >= was.length;

	if (was.base != now.base || (was.length != now.length && !grows) ||
	    was.scale != now.scale || was.is_unsigned != now.is_unsigned ||
	    !keeps_encoding(was, now) || was.values_n > now.values_n)
		return false;
	for (uint32_t i = 0; i < was.values_n; i++)
		if (!slice_eq(was.values[i], now.values[i]))
			return false;
	return true;
}

/* Does the statement have a CONVERT TO CHARACTER SET that changes the table's collation? */
static bool converts(const struct alteration *a, const struct ast *x)
{
	bool asked = false;

	for (const struct ast *o = x->first; o; o = o->next)
		asked |= o->kind == AST_OPTION && o->word == W_CONVERT;
	return asked && a->now.collation != a->was->collation;
}

/* A column that was added in SQLite's SQL keeps its text, and so its collation. */
static void refuse_converting_added(struct emit *m, const struct alteration *a)
{
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		const struct my_column *c = &a->now.columns[i];

		if (c->sqlite.p && !catalog_added_is_number(c) &&
		    c->type.collation != a->was->columns[a->from[i]].type.collation)
			define_refuse_added(m, c);
	}
}

static void count_rows(struct emit *m, const struct my_table *t)
{
	EMIT(m, "SELECT count(*) FROM $n", t->name);
	emit_end_statement(m);
}

static bool is_referenced(const struct alteration *a)
{
	for (uint32_t i = 0; i < a->catalog->tables_n; i++) {
		const struct my_table *t = &a->catalog->tables[i].table;
		for (uint32_t k = 0; k < t->foreigns_n; k++)
			if (my_name_eq(t->foreigns[k].table, a->was->name))
				return true;
	}
	return false;
}

static bool keeps_key(const struct alteration *a, const struct my_key *key)
{
	const struct my_key *was = my_table_key(a->was, key->name);
	bool keeps = was && same_parts(a, was, key);

	for (uint32_t i = 0; keeps && i < key->parts_n; i++)
		keeps = alter_keeps_value(a->was->columns[was->parts[i].column].type,
					  a->now.columns[key->parts[i].column].type);
	return keeps;
}

/* ALTER IGNORE: deletes the rows that duplicate the first new unique key. It does not for further
 * new keys, where the surviving rows depend on all keys at once, nor if rows of other tables could
 * lose their parents. Those duplicates are an error, as without IGNORE. true: the rows are
 * counted. */
static bool ignore_duplicates(struct emit *m, const struct alteration *a)
{
	if (m->c->session->variables->foreign_key_checks && is_referenced(a))
		return false;
	for (uint32_t i = 0; i < a->now.keys_n; i++) {
		if (a->now.keys[i].kind > MY_UNIQUE || keeps_key(a, &a->now.keys[i]))
			continue;
		count_rows(m, a->was);
		alter_drop_duplicates(m, a, &a->now.keys[i]);
		return true;
	}
	return false;
}

/* SQLite's error for a duplicate names neither the value nor the key. Finding them costs as much as
 * building the key, so it is done only when the statement has failed and is planned again. */
static void seek_duplicates(struct emit *m, const struct alteration *a)
{
	m->d->hides_duplicate = !m->c->seeks_duplicate;
	for (uint32_t i = 0; i < a->now.keys_n && m->c->seeks_duplicate; i++)
		if (a->now.keys[i].kind <= MY_UNIQUE && !keeps_key(a, &a->now.keys[i]))
			alter_name_duplicate(m, a, &a->now.keys[i]);
}

/* Reports the number of rows as affected, in the cases where MySQL would copy the table. */
static void tell_rows(struct emit *m, const struct alteration *a, const struct ast *x)
{
	bool only_renames = ast_find(x, AST_RENAME) && !x->first->next->next;
	bool primary = a->now.keys_n && a->now.keys[0].kind == MY_PRIMARY,
	     had_primary = a->was->keys_n && a->was->keys[0].kind == MY_PRIMARY;
	bool copies = (temporary_is(a->now.name) && !only_renames) || ast_find(x, AST_ORDER) ||
		      ast_find(x, AST_PARTITIONED) || (had_primary && !primary) || converts(a, x) ||
		      !slice_eq(a->now.engine, a->was->engine) ||
		      a->now.checks_n > a->was->checks_n ||
		      (a->now.foreigns_n > a->was->foreigns_n &&
		       m->c->session->variables->foreign_key_checks);

	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		const struct my_column *now = &a->now.columns[i], *was;
		if (a->from[i] == UINT32_MAX) {
			copies |= now->flags & MY_STORED ||
				  (now->flags & MY_DEFAULT_IS_SQL && !define_is_now(now));
			continue;
		}
		was = &a->was->columns[a->from[i]];
		copies |= !same_type(was->type, now->type) ||
			  (now->flags & ~was->flags & MY_AUTO_INCREMENT);
	}
	if (copies)
		count_rows(m, &a->now);
}

static void refuse_move(struct emit *m, const struct catalog *c, const struct ast *x)
{
	for (const struct ast *to = x->first; to; to = to->next) {
		const struct ast *table = to->kind == AST_RENAME ? ast_find(to, AST_TABLE) : NULL,
				 *other = table ? ast_find(table, AST_QUALIFIER) : NULL;
		struct slice database = other ? other->text : slice_str(m->c->session->database);
		if (table && database.n && !my_name_eq(database, slice_str(c->database)))
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'moving a table to "
				  "another database': give the new name as %s.%.*s",
				  c->database, (int)table->text.n, (const char *)table->text.p);
	}
}

/* Partitioning is accepted and ignored, but actions that would remove rows must be rejected. */
static void refuse_partitions(struct emit *m, const struct ast *x)
{
	for (const struct ast *o = x->first; o; o = o->next) {
		bool drops = o->kind == AST_DROP && o->word == W_PARTITION;
		if (drops ||
		    (o->kind == AST_OPTION && (o->word == W_TRUNCATE || o->word == W_EXCHANGE)))
			emit_fail(m, 1505, "HY000",
				  "Tables are stored in one piece; remove the rows of a partition "
				  "with DELETE");
	}
}

/* For ALTER TABLE IF EXISTS on a missing table: adds a note, plans nothing and returns true. */
static bool passes_over(struct emit *m, const struct ast *x, const struct ast *name)
{
	const struct catalog *c = x->kind == AST_ALTER_TABLE && x->flags & AST_F_IF_EXISTS
					  ? emit_catalog(m, name)
					  : NULL;

	if (!c || catalog_table(c, name->text) || per_user_is(c, name->text))
		return false;
	emit_note(m, 1146, "Table '%s.%.*s' doesn't exist", c->database, (int)name->text.n,
		  (const char *)name->text.p);
	m->d->kind = PLAN_NOTHING;
	return true;
}

#define NAME(s) (int)((s).n < 192 ? (s).n : 192), (const char *)(s).p

/* Adds notes for the errors about columns and keys that IF [NOT] EXISTS suppresses. */
static void note_action(struct emit *m, const struct my_table *was, const struct ast *x)
{
	bool adds = x->kind == AST_ADD || x->kind == AST_CREATE_INDEX;
	bool drops_key = x->kind == AST_DROP_INDEX || (x->kind == AST_DROP && x->word == W_KEY);

	for (const struct ast *new = x->first; adds &&new; new = new->next) {
		if (!((x->flags | new->flags) & AST_F_IF_NOT_EXISTS))
			continue;
		if (new->kind == AST_COLUMN_DEF && my_table_column(was, new->text) != UINT32_MAX)
			emit_note(m, 1060, "Duplicate column name '%.*s'", NAME(new->text));
		else if (new->kind == AST_KEY && my_table_key(was, new->text))
			emit_note(m, 1061, "Duplicate key name '%.*s'", NAME(new->text));
	}
	if (!(x->flags & AST_F_IF_EXISTS))
		return;
	struct slice name = x->kind == AST_MODIFY ? x->first->text : x->text;
	if (drops_key && !my_table_key(was, name))
		emit_note(m, 1091, "Can't DROP INDEX `%.*s`; check that it exists", NAME(name));
	if (my_table_column(was, name) != UINT32_MAX)
		return;
	if (x->kind == AST_DROP && x->word == W_COLUMN)
		emit_note(m, 1091, "Can't DROP COLUMN `%.*s`; check that it exists", NAME(name));
	else if (x->kind == AST_MODIFY || x->kind == AST_CHANGE)
		emit_note(m, 1054, "Unknown column '%.*s' in '%.*s'", NAME(name), NAME(was->name));
}

static void note_actions(struct emit *m, const struct my_table *was, const struct ast *x)
{
	if (x->kind != AST_ALTER_TABLE) {
		note_action(m, was, x);
		return;
	}
	/* MariaDB's order of notes: columns, then drops, then new keys. */
	for (int turn = 0; turn < 3; turn++)
		for (const struct ast *action = x->first; action; action = action->next)
			if (turn == (ast_find(action, AST_KEY) ? 2 : action->kind == AST_DROP))
				note_action(m, was, action);
}

/* The statement only drops an index that the table's definition does not list. */
static bool drop_unlisted(struct emit *m, const struct alteration *a, const struct ast *x)
{
	const struct ast *action = x->kind == AST_ALTER_TABLE ? x->first->next : x;

	if (x->kind != AST_DROP_INDEX &&
	    (!action || action->next || action->kind != AST_DROP || action->word != W_KEY))
		return false;
	const struct catalog_index *index = per_user_index(a->catalog, a->was->name, action->text);
	if (!index || my_table_key(a->was, action->text))
		return false;
	EMIT(m, "DROP INDEX $n", index->name);
	emit_end_statement(m);
	return true;
}

/* ADD FOREIGN KEY has MySQL's restrictions. */
static void check_added_foreigns(struct emit *m, const struct alteration *a, const struct ast *x)
{
	bool strict = false;

	for (const struct ast *action = x->first; action; action = action->next)
		strict |= action->kind == AST_ADD && ast_find(action, AST_FOREIGN);
	for (uint32_t i = 0; i < a->now.foreigns_n; i++)
		define_check_foreign(m, a->catalog, &a->now, &a->now.foreigns[i],
				     strict && !alter_had_foreign(a, &a->now.foreigns[i]));
}

/* CHARACTER SET DEFAULT is the database's. */
static void name_default_charset(struct ast *first, uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);

	for (struct ast *o = first; c && o; o = o->next) {
		if (o->kind == AST_OPTION && o->word == W_CONVERT)
			name_default_charset(o->first, collation);
		if (o->kind != AST_OPTION || o->word != W_CHARSET ||
		    !my_name_eq(o->first->text, slice_str("default")))
			continue;
		o->word = W_COLLATE;
		o->first->text = slice_str(c->name);
	}
}

void plan_alter_table(struct emit *m, const struct ast *x)
{
	const struct ast *name = ast_find(x, AST_TABLE);

	if (passes_over(m, x, name))
		return;
	struct alteration a = {.old = define_finds(m, name) ? emit_table(m, name) : NULL};

	if (!a.old || !(a.catalog = emit_catalog(m, name)))
		return;
	a.was = &a.old->table;
	if (a.was->is_view) {
		emit_fail(m, 1347, "HY000", "'%s.%.*s' is not of type 'BASE TABLE'",
			  a.catalog->database, (int)name->text.n, (const char *)name->text.p);
		return;
	}
	refuse_move(m, a.catalog, x);
	refuse_partitions(m, x);
	if (!emit_ok(m) || drop_unlisted(m, &a, x))
		return;
	define_complete_references(m, a.catalog, x);
	name_default_charset(x->first, a.catalog->collation);
	m->rc = my_table_alter(a.was, x, m->sql, m->memory, &a.now, &a.from, m->e);
	if (m->rc)
		return;
	note_actions(m, a.was, x);
	defaults_ignore_foreign_keys(m, &a.now, a.was);
	struct slice to = a.now.name;
	/* The table keeps its old name until alter_name(). */
	if ((m->rc = table_rename(&a.now, a.was->name, m->memory, m->e)))
		return;
	define_format(m, &a.now, a.was, &a.from,
		      a.was->legacy && (!alter_adopts(x) || emit_is_legacy(m)));
	if (!a.old->ours && !alter_adopts(x)) {
		alter_in_place(m, &a, to);
		m->d->kind = emit_ok(m) && !m->d->statements_n ? PLAN_NOTHING : m->d->kind;
		return;
	}
	if (!a.old->ours)
		alter_adopt(m, &a);
	refuse_converting_added(m, &a);
	alter_foreigns(m, &a, false);
	check_added_foreigns(m, &a, x);
	m->d->defines = true;
	m->d->info = INFO_TAKEN;
	m->lax = stored_lax(m, x);
	bool counted = x->flags & AST_F_IGNORE && ignore_duplicates(m, &a);
	seek_duplicates(m, &a);
	if (ast_find(x, AST_ORDER) && my_table_clustered(&a.now))
		emit_warning(m, 1105,
			     "ORDER BY ignored as there is a user-defined clustered index in the "
			     "table '%.*s'",
			     NAME(a.now.name));
	else if (ast_find(x, AST_ORDER))
		a.sorted = x;
	bool keeps = a.old->ours && !a.sorted && alter_keeps_rows(&a, !emit_is_legacy(m));
	a.now.added_from = keeps ? alter_added_from(&a) : 0;
	if (keeps) {
		rename_columns(m, &a);
		alter_text(m, &a.now, a.old->sql, alter_keeps_missing(&a));
	} else {
		alter_rows(m, &a);
		if (!a.now.legacy)
			rules_validate(m, &a.now, !alter_keeps_generated(&a));
		restore_dependents(m, &a);
	}
	alter_describe(m, &a, !keeps);
	change_indexes(m, &a, !keeps);
	if (!keeps || !a.now.legacy || !same_touches(&a)) {
		define_drop_touches(m, a.was);
		define_touches(m, &a.now, false);
	}
	trigger_refresh(m, a.catalog, &a.now, TABLE_ALTERED);
	alter_foreigns(m, &a, true);
	alter_check_references(m, &a);
	set_next(m, &a.now, x);
	if (!counted)
		tell_rows(m, &a, x);
	if (!slice_eq(to, a.was->name))
		alter_name(m, &a, to);
	if (emit_ok(m) && !m->d->statements_n)
		m->d->kind = PLAN_NOTHING;
}
