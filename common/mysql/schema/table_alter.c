/* ALTER TABLE. MySQL does not take the actions one after the other: names are those of the table as
 * it was, and what is dropped goes first. So `DROP a, ADD a` and an exchange of two names work. */
#include "common/mysql/schema/table_alter.h"

#include <string.h>

static uint32_t place_of(const struct table_draft *d, uint32_t column)
{
	for (uint32_t i = 0; i < d->order_n; i++) {
		if (d->order[i] == column)
			return i;
	}
	return NO_COLUMN;
}

bool alter_has(const struct table_draft *d, uint32_t column)
{
	return place_of(d, column) != NO_COLUMN;
}

/* Finds a column by its name in the old table, or else among those that this statement adds. */
static uint32_t target(const struct table_draft *d, struct slice name)
{
	uint32_t i = my_table_column(d->old, name);

	if (i != NO_COLUMN && alter_has(d, i))
		return i;
	i = draft_column(d, name);
	return i != NO_COLUMN && i >= d->old_n ? i : NO_COLUMN;
}

static void unknown(struct table_draft *d, struct slice name)
{
	draft_refuse(d, 1054, "42S22", "Unknown column '%.*s' in '%.*s'", SLICE(name),
		     SLICE(d->old->name));
}

static const struct ast *definition(const struct ast *action)
{
	return action->kind == AST_MODIFY || action->kind == AST_CHANGE
		       ? ast_find(action, AST_COLUMN_DEF)
		       : NULL;
}

static struct slice old_name(const struct ast *action)
{
	return action->kind == AST_MODIFY ? ast_find(action, AST_COLUMN_DEF)->text : action->text;
}

/* ADD … IF NOT EXISTS of a column that was there before. */
static bool is_there(const struct table_draft *d, const struct ast *add, struct slice name)
{
	for (uint32_t i = 0; i < d->order_n && add->flags & AST_F_IF_NOT_EXISTS; i++) {
		if (d->order[i] < d->old_n && letters_alike(d->t.columns[d->order[i]].name, name))
			return true;
	}
	return false;
}

static void drop_column(struct table_draft *d, const struct ast *drop)
{
	uint32_t i = target(d, drop->text), at = i == NO_COLUMN ? i : place_of(d, i);

	if (at != NO_COLUMN) {
		d->order_n--;
		memmove(d->order + at, d->order + at + 1, (d->order_n - at) * sizeof *d->order);
	} else if (!(drop->flags & AST_F_IF_EXISTS)) {
		draft_refuse(d, 1091, "42000", "Can't DROP COLUMN `%.*s`; check that it exists",
			     SLICE(drop->text));
		err_about(d->e, drop->text);
	}
}

/* Gives old columns their new names. Those that get a new definition lose their expressions, which
 * need not be read again then. */
static void rename_columns(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		const struct ast *def = definition(n);
		if (!def && (n->kind != AST_RENAME || n->word != W_COLUMN))
			continue;
		uint32_t i = target(d, old_name(n));
		if (i == NO_COLUMN && def)
			continue; /* this statement may add the column */
		if (i == NO_COLUMN) {
			if (!(n->flags & AST_F_IF_EXISTS))
				unknown(d, n->text);
			continue;
		}
		struct my_column *c = &d->t.columns[i];
		struct slice name = def ? def->text : n->first->text;
		draft_check_column_name(d, name);
		if (def)
			*c = (struct my_column){.type = c->type, .check = c->check};
		c->name = name;
	}
}

static void place_column(struct table_draft *d, const struct ast *def, uint32_t column)
{
	const struct ast *place = ast_find(def, AST_PLACE);
	uint32_t from = place_of(d, column), to = 0;

	if (!place || d->rc)
		return;
	d->order_n--;
	memmove(d->order + from, d->order + from + 1, (d->order_n - from) * sizeof *d->order);
	if (place->word == W_AFTER) {
		uint32_t before = draft_column(d, place->text);
		if (before == NO_COLUMN)
			unknown(d, place->text);
		else
			to = place_of(d, before) + 1;
	}
	memmove(d->order + to + 1, d->order + to, (d->order_n - to) * sizeof *d->order);
	d->order[to] = column;
	d->order_n++;
}

static void add_columns(struct table_draft *d, const struct ast *add)
{
	for (const struct ast *def = add->first; def && !d->rc; def = def->next) {
		if (def->kind != AST_COLUMN_DEF || is_there(d, add, def->text))
			continue;
		struct my_column c = {0}, *added;
		draft_read_column(d, def, &c);
		added = draft_add_column(d, d->order_n);
		if (!added)
			return;
		*added = c;
		place_column(d, def, d->t.columns_n - 1);
	}
}

/* A check is not a part of the column's definition, and stays until it is dropped. */
static void keep_check(struct table_draft *d, struct my_column *c, struct slice check)
{
	if (!c->check.p)
		c->check = check;
	if (!check.p || slice_eq(c->check, check))
		return;

	struct my_check *own = draft_add_check(d);
	if (!d->rc)
		own->expression = check;
}

static void define_again(struct table_draft *d, const struct ast *action)
{
	const struct ast *def = definition(action);
	uint32_t i = target(d, old_name(action));

	if (i == NO_COLUMN) {
		if (!(action->flags & AST_F_IF_EXISTS))
			unknown(d, old_name(action));
		return;
	}
	struct slice check = d->t.columns[i].check;
	draft_read_column(d, def, &d->t.columns[i]);
	if (!(def->flags & AST_F_REPLACE)) /* as in MariaDB */
		keep_check(d, &d->t.columns[i], check);
	place_column(d, def, i);
}

/* ALTER a SET DEFAULT 1, DROP DEFAULT, SET INVISIBLE. DROP DEFAULT gives a nullable column DEFAULT
 * NULL, since SHOW CREATE TABLE could not show the difference. */
static void alter_column(struct table_draft *d, const struct ast *action)
{
	const struct ast *option = action->first;
	uint32_t i = target(d, action->text);

	if (i == NO_COLUMN) {
		if (!(action->flags & AST_F_IF_EXISTS))
			unknown(d, action->text);
		return;
	}
	struct my_column *c = &d->t.columns[i];
	if (option->word == W_INVISIBLE) {
		c->flags |= MY_INVISIBLE;
	} else if (option->word == W_VISIBLE) {
		c->flags &= ~(unsigned)MY_INVISIBLE;
	} else if (option->flags & AST_F_NOT) {
		c->flags &= ~(unsigned)(MY_HAS_DEFAULT | MY_DEFAULT_IS_SQL);
		c->flags |= c->flags & MY_NOT_NULL ? 0 : MY_HAS_DEFAULT;
		c->value = c->enclosed = (struct slice){0};
	} else {
		draft_read_default(d, option->first, c);
		draft_check_columns(d, option->first, "DEFAULT");
		draft_check_column(d, c);
	}
}

static void change_columns(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		if (n->kind == AST_ADD)
			add_columns(d, n);
		else if (definition(n))
			define_again(d, n);
		else if (n->kind == AST_ALTER_PART && n->word == W_COLUMN)
			alter_column(d, n);
	}
	for (uint32_t i = 0; i < d->order_n && !d->rc; i++) {
		const struct my_column *c = &d->t.columns[d->order[i]];
		for (uint32_t k = 0; k < i; k++) {
			const struct my_column *other = &d->t.columns[d->order[k]];
			if (c->flags & other->flags & MY_FREE ? my_name_eq(c->name, other->name)
							      : letters_alike(c->name, other->name))
				draft_refuse(d, 1060, "42S21", "Duplicate column name '%.*s'",
					     SLICE(c->name));
		}
	}
}

static void read_options(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		if (n->kind != AST_OPTION)
			continue;
		if (n->word == W_CONVERT)
			alter_convert(d, n);
		else
			draft_read_option(d, n);
	}
}

static void add_keys(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		const struct ast *def = definition(n);
		if (def && target(d, old_name(n)) != NO_COLUMN)
			draft_read_column_keys(d, def);
		for (const struct ast *x = n->kind == AST_ADD ? n->first : NULL; x && !d->rc;
		     x = x->next) {
			if (x->kind != AST_COLUMN_DEF)
				alter_add_key(d, x, 0);
			else if (!is_there(d, n, x->text))
				draft_read_column_keys(d, x);
		}
	}
}

static void rename_table(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		if (n->kind != AST_RENAME || n->word != W_TABLE)
			continue;
		draft_check_name(d, n->first->text);
		if (!d->rc)
			d->rc = table_rename(&d->t, n->first->text, d->memory, d->e);
	}
}

static void alter_table(struct table_draft *d, const struct ast *alter)
{
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		if (n->kind == AST_DROP && n->word == W_COLUMN)
			drop_column(d, n);
		else if (n->kind == AST_DROP)
			alter_drop(d, n);
	}
	rename_columns(d, alter);
	alter_read_again(d);
	read_options(d, alter);
	change_columns(d, alter);
	if (!d->rc && d->order_n == 0)
		draft_refuse(
			d, 1090, "42000",
			"You can't delete all columns with ALTER TABLE; use DROP TABLE instead");
	alter_keys(d, alter);
	add_keys(d, alter);
	draft_alter_partitions(d, alter);
	rename_table(d, alter);
}

int my_table_alter(const struct my_table *old, const struct ast *alter, struct slice sql,
		   struct ast_memory *memory, struct my_table *ret_table, uint32_t **ret_from,
		   struct err *e)
{
	struct table_draft d = {.sql = sql,
				.memory = memory,
				.e = e,
				.compat = alter->flags & AST_F_COMPAT &&
					  !(old->columns[0].flags & MY_FREE)};

	draft_copy(&d, old);
	if (alter->kind == AST_CREATE_INDEX)
		alter_add_key(&d, ast_find(alter, AST_KEY), alter->flags);
	else if (alter->kind == AST_DROP_INDEX)
		alter_drop(&d, alter);
	else
		alter_table(&d, alter);
	alter_check_foreigns(&d);
	return draft_finish(&d, ret_table, ret_from);
}
