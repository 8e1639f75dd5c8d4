/* The rows about keys and constraints. */
#include "agent/planner/show/schema.h"

#include "common/mysql/schema/catalog_older.h"
#include "common/sql_token.h"

#include <stdio.h>

#define CONSTRAINT_NAME_PLACE 2 /* in REFERENTIAL_CONSTRAINTS */

static void put_key(struct schema_rows *r, const struct catalog_table *t, const struct my_key *key)
{
	static const char *const types[] = {[MY_PRIMARY] = "BTREE",
					    [MY_UNIQUE] = "BTREE",
					    [MY_KEY] = "BTREE",
					    [MY_FULLTEXT] = "FULLTEXT",
					    [MY_SPATIAL] = "SPATIAL"};

	for (uint32_t k = 0; k < key->parts_n; k++) {
		const struct my_part *part = &key->parts[k];
		const struct my_column *c =
			part->column != UINT32_MAX ? &t->table.columns[part->column] : NULL;
		bool text = key->kind == MY_FULLTEXT;
		schema_row(r);
		schema_word(r, "def");
		schema_text(r, r->database);
		schema_text(r, t->table.name);
		schema_number(r, key->kind != MY_PRIMARY && key->kind != MY_UNIQUE);
		schema_text(r, r->database);
		schema_text(r, key->name);
		schema_number(r, k + 1);
		bool hidden = c && my_column_is_hidden(c);
		schema_text(r, c && !hidden ? c->name : (struct slice){0});
		schema_word(r, text ? NULL : part->desc ? "D" : "A");
		if (text && !schema_is_compat(r->m))
			schema_skip(r, 1);
		else
			schema_count_rows(r, t); /* as if all were different */
		if (part->length)
			schema_number(r, part->length);
		else
			schema_skip(r, 1);
		schema_skip(r, 1);
		schema_word(r, c && c->flags & MY_NOT_NULL ? "" : "YES");
		schema_word(r, types[key->kind]);
		schema_word(r, "");
		schema_text(r, key->comment.n ? key->comment : slice_str(""));
		schema_word(r, key->invisible ? "YES" : "NO");
		schema_word(r, key->invisible ? "NO" : "YES");
		(t->ours ? schema_expression : schema_text)(r, hidden ? c->generated
								      : part->expression);
	}
}

/* An expression index or a partial one of a SQLite table has a single part: its text after the
 * table's name. A partial one does not count as unique. */
static void put_unusual_index(struct schema_rows *r, const struct catalog_table *t,
			      struct slice name, struct slice sql)
{
	struct my_part part = {.column = UINT32_MAX};
	struct my_key key = {.name = name, .parts = &part, .parts_n = 1};
	size_t at = 0;

	key.kind = slice_begins(sql, "CREATE UNIQUE") && !token_occurs(sql, "WHERE") ? MY_UNIQUE
										     : MY_KEY;
	if (token_seek(sql, &at, "("))
		part.expression = slice_from(sql, at - 1);
	put_key(r, t, &key);
}

void schema_statistics(struct schema_rows *r, const struct catalog_table *t)
{
	for (uint32_t i = 0; i < t->table.keys_n; i++)
		put_key(r, t, &t->table.keys[i]);
	for (uint32_t i = 0; !t->ours && i < r->catalog->indexes_n; i++) {
		const struct catalog_index *index = &r->catalog->indexes[i];
		struct slice name = catalog_older_key_name(&t->table, index->name);
		if (my_name_eq(index->table, t->table.name) && !my_table_key(&t->table, name) &&
		    !marks_is_letters(index->sql))
			put_unusual_index(r, t, name, index->sql);
	}
}

/* The columns that constraints begin with. */
static void begin(struct schema_rows *r, const struct catalog_table *t, struct slice name)
{
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, name);
	if (t)
		schema_word(r, "def");
}

void schema_key_columns(struct schema_rows *r, const struct catalog_table *t)
{
	const struct my_table *table = &t->table;

	for (uint32_t i = 0; i < table->keys_n; i++) {
		const struct my_key *key = &table->keys[i];
		for (uint32_t k = 0; key->kind <= MY_UNIQUE && k < key->parts_n; k++) {
			if (key->parts[k].column == UINT32_MAX ||
			    my_column_is_hidden(&table->columns[key->parts[k].column]))
				continue;
			begin(r, t, key->name);
			schema_text(r, r->database);
			schema_text(r, table->name);
			schema_text(r, table->columns[key->parts[k].column].name);
			schema_number(r, k + 1);
		}
	}
	for (uint32_t i = 0; i < table->foreigns_n; i++) {
		const struct my_foreign *f = &table->foreigns[i];
		for (uint32_t k = 0; k < f->columns_n; k++) {
			begin(r, t, f->name);
			schema_text(r, r->database);
			schema_text(r, table->name);
			schema_text(r, table->columns[f->columns[k]].name);
			schema_number(r, k + 1);
			schema_number(r, k + 1);
			schema_text(r, f->database.p ? f->database : r->database);
			schema_text(r, f->table);
			schema_text(r, f->to[k]);
		}
	}
}

static void constraint(struct schema_rows *r, const struct catalog_table *t, struct slice name,
		       const char *type, bool enforced)
{
	begin(r, NULL, name);
	schema_text(r, r->database);
	schema_text(r, t->table.name);
	schema_word(r, type);
	schema_word(r, enforced ? "YES" : "NO");
}

/* The name of a column's CHECK. Clients drop constraints by it, so it differs from the column's. */
static struct slice check_name(const struct schema_rows *r, const struct my_table *t,
			       const struct my_column *c)
{
	char name[MY_CHECK_NAME_MAX];

	my_check_name(t, c, name);
	return emit_keep(r->m, slice_str(name));
}

void schema_constraints(struct schema_rows *r, const struct catalog_table *t)
{
	const struct my_table *table = &t->table;

	for (uint32_t i = 0; i < table->keys_n; i++) {
		if (table->keys[i].kind <= MY_UNIQUE)
			constraint(r, t, table->keys[i].name,
				   table->keys[i].kind == MY_PRIMARY ? "PRIMARY KEY" : "UNIQUE",
				   true);
	}
	for (uint32_t i = 0; i < table->foreigns_n; i++)
		constraint(r, t, table->foreigns[i].name, "FOREIGN KEY", true);
	for (uint32_t i = 0; i < table->columns_n; i++) {
		if (table->columns[i].check.p)
			constraint(r, t, check_name(r, table, &table->columns[i]), "CHECK", true);
	}
	for (uint32_t i = 0; i < table->checks_n; i++)
		constraint(r, t, table->checks[i].name, "CHECK", !table->checks[i].ignored);
}

/* The key that a foreign key refers to: the first one with its columns. */
static struct slice referred(const struct schema_rows *r, const struct my_foreign *f)
{
	const struct catalog_table *to = f->database.p ? NULL : catalog_table(r->catalog, f->table);

	for (uint32_t i = 0; to && i < to->table.keys_n; i++) {
		const struct my_key *key = &to->table.keys[i];
		uint32_t k = 0;
		while (k < f->columns_n && k < key->parts_n && key->parts[k].column != UINT32_MAX &&
		       slice_eq_nocase(to->table.columns[key->parts[k].column].name, f->to[k]))
			k++;
		if (k == f->columns_n)
			return key->name;
	}
	return slice_str("PRIMARY");
}

static void put_rule(struct schema_rows *r, enum my_action action, bool says_restrict)
{
	static const char *const actions[] = {[MY_RESTRICT] = "RESTRICT",
					      [MY_NO_ACTION] = "NO ACTION",
					      [MY_CASCADE] = "CASCADE",
					      [MY_SET_NULL] = "SET NULL",
					      [MY_SET_DEFAULT] = "SET DEFAULT"};

	if (action == MY_RESTRICT && !says_restrict && schema_is_compat(r->m))
		action = MY_NO_ACTION;
	schema_word(r, actions[action]);
}

/* A join with the keys of one table restricts only the names of the constraints. */
bool schema_has_referential(const struct schema_rows *r, const struct catalog_table *t)
{
	for (uint32_t i = 0; i < t->table.foreigns_n; i++)
		if (schema_passes(r->wish->columns[CONSTRAINT_NAME_PLACE],
				  t->table.foreigns[i].name))
			return true;
	return false;
}

void schema_referential(struct schema_rows *r, const struct catalog_table *t)
{
	for (uint32_t i = 0; i < t->table.foreigns_n; i++) {
		const struct my_foreign *f = &t->table.foreigns[i];
		begin(r, t, f->name);
		schema_text(r, f->database.p ? f->database : r->database);
		schema_text(r, referred(r, f));
		schema_word(r, "NONE");
		put_rule(r, f->on_update, f->says_restrict[1]);
		put_rule(r, f->on_delete, f->says_restrict[0]);
		schema_text(r, t->table.name);
		schema_text(r, f->table);
	}
}

static void check(struct schema_rows *r, const struct catalog_table *t, struct slice name,
		  const char *level, struct slice expression)
{
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, t->table.name);
	schema_text(r, name);
	schema_word(r, level);
	if (t->ours && schema_is_compat(r->m)) {
		schema_expression(r, expression);
		return;
	}
	/* In parentheses, as MySQL has it: clients take them off. */
	char *text = emit_memory(r->m, expression.n + 3);
	if (!text)
		return;
	snprintf(text, expression.n + 3, "(%.*s)", (int)expression.n, (const char *)expression.p);
	schema_text(r, slice_str(text));
}

void schema_checks(struct schema_rows *r, const struct catalog_table *t)
{
	const struct my_table *table = &t->table;

	for (uint32_t i = 0; i < table->columns_n; i++) {
		if (table->columns[i].check.p)
			check(r, t, check_name(r, table, &table->columns[i]), "Column",
			      table->columns[i].check);
	}
	for (uint32_t i = 0; i < table->checks_n; i++)
		check(r, t, table->checks[i].name, "Table", table->checks[i].expression);
}
