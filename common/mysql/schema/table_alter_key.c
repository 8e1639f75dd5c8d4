#include "common/mysql/schema/table_alter.h"

#include <string.h>

static bool drop_key(struct table_draft *d, struct slice name)
{
	for (uint32_t i = 0; i < d->t.keys_n; i++) {
		if (!my_name_eq(d->t.keys[i].name, name))
			continue;
		d->t.keys_n--;
		memmove(d->t.keys + i, d->t.keys + i + 1, (d->t.keys_n - i) * sizeof *d->t.keys);
		return true;
	}
	return false;
}

static bool drop_foreign(struct table_draft *d, struct slice name)
{
	for (uint32_t i = 0; i < d->t.foreigns_n; i++) {
		if (!my_name_eq(d->t.foreigns[i].name, name))
			continue;
		d->t.foreigns_n--;
		memmove(d->t.foreigns + i, d->t.foreigns + i + 1,
			(d->t.foreigns_n - i) * sizeof *d->t.foreigns);
		return true;
	}
	return false;
}

static bool drop_check(struct table_draft *d, struct slice name)
{
	for (uint32_t i = 0; i < d->t.checks_n; i++) {
		if (!my_name_eq(d->t.checks[i].name, name))
			continue;
		d->t.checks_n--;
		memmove(d->t.checks + i, d->t.checks + i + 1,
			(d->t.checks_n - i) * sizeof *d->t.checks);
		return true;
	}
	for (uint32_t i = 0; i < d->t.columns_n; i++) {
		char own[MY_CHECK_NAME_MAX];
		my_check_name(&d->t, &d->t.columns[i], own);
		if (!d->t.columns[i].check.p || !my_name_eq(slice_str(own), name))
			continue;
		d->t.columns[i].check = (struct slice){0};
		return true;
	}
	return false;
}

void alter_drop(struct table_draft *d, const struct ast *drop)
{
	const char *what = "INDEX";
	unsigned number = 1091;
	struct slice name = drop->text;
	bool found;

	switch (drop->kind == AST_DROP_INDEX ? W_KEY : drop->word) {
	case W_PRIMARY:
		name = slice_str("PRIMARY");
		[[fallthrough]];
	case W_KEY:
		found = drop_key(d, name);
		break;
	case W_FOREIGN:
		what = "FOREIGN KEY";
		/* MySQL ignores this for an engine without foreign keys, as it does ADD. */
		found = drop_foreign(d, name) || (d->compat && d->old->engine.n);
		break;
	case W_CHECK:
	case W_CONSTRAINT:
		what = "CONSTRAINT";
		number = drop->word == W_CHECK ? 3821 : 3940;
		found = drop_check(d, name) || (drop->word == W_CONSTRAINT &&
						(drop_foreign(d, name) || drop_key(d, name)));
		break;
	default: /* a partition */
		return;
	}
	if (found || drop->flags & AST_F_IF_EXISTS || d->rc)
		return;
	draft_refuse(d, number, number == 3940 ? "HY000" : "42000",
		     "Can't DROP %s `%.*s`; check that it exists", what, SLICE(name));
	err_about(d->e, name);
}

/* For IF NOT EXISTS. A key without a name counts as named after its first column. */
static bool has_already(const struct my_table *t, const struct ast *x)
{
	bool found = false;

	if (x->kind == AST_KEY && x->word == W_PRIMARY)
		return my_table_key(t, slice_str("PRIMARY"));
	if (x->kind == AST_KEY) {
		const struct ast *named = x->text.p ? x : x->first->first;
		return (named == x || named->kind == AST_COLUMN) && my_table_key(t, named->text);
	}
	for (uint32_t i = 0; x->kind == AST_FOREIGN && i < t->foreigns_n; i++)
		found |= my_name_eq(t->foreigns[i].name, x->text);
	for (uint32_t i = 0; x->kind == AST_CHECK && i < t->checks_n; i++)
		found |= my_name_eq(t->checks[i].name, x->text);
	return found && x->text.n;
}

void alter_add_key(struct table_draft *d, const struct ast *x, unsigned flags)
{
	if ((x->flags | flags) & AST_F_IF_NOT_EXISTS && has_already(&d->t, x))
		return;
	if (flags & AST_F_OR_REPLACE)
		drop_key(d, x->text);
	if (x->kind == AST_KEY)
		draft_read_key(d, x);
	else if (x->kind == AST_FOREIGN)
		draft_read_foreign(d, x);
	else if (x->kind == AST_CHECK)
		draft_read_check(d, x);
}

static void no_key(struct table_draft *d, struct slice name)
{
	draft_refuse(d, 1176, "42000", "Key '%.*s' doesn't exist in table '%.*s'", SLICE(name),
		     SLICE(d->old->name));
}

/* Names are those before the statement, so that two keys may exchange theirs. */
static void rename_keys(struct table_draft *d, const struct ast *alter)
{
	struct slice *names = draft_memory(d, (d->t.keys_n + 1) * sizeof *names);

	for (uint32_t i = 0; names && i < d->t.keys_n; i++)
		names[i] = d->t.keys[i].name;
	for (const struct ast *n = alter->first; n && !d->rc; n = n->next) {
		if (n->kind != AST_RENAME || n->word != W_KEY)
			continue;
		uint32_t i = 0;
		while (i < d->t.keys_n && !my_name_eq(names[i], n->text))
			i++;
		if (i < d->t.keys_n) {
			draft_check_key_name(d, n->first->text);
			d->t.keys[i].name = n->first->text;
			d->t.keys[i].for_foreign = false;
		} else if (!(n->flags & AST_F_IF_EXISTS)) {
			no_key(d, n->text);
		}
	}
}

static void alter_key(struct table_draft *d, const struct ast *action)
{
	const struct ast *o = action->first;
	bool is_not = o->flags & AST_F_NOT;

	for (uint32_t i = 0; i < d->t.keys_n && action->word == W_KEY; i++) {
		if (my_name_eq(d->t.keys[i].name, action->text)) {
			d->t.keys[i].invisible = o->word != W_VISIBLE && !is_not;
			return;
		}
	}
	for (uint32_t i = 0; i < d->t.checks_n && action->word != W_KEY; i++) {
		if (my_name_eq(d->t.checks[i].name, action->text)) {
			d->t.checks[i].ignored = is_not;
			return;
		}
	}
	if (action->word == W_KEY)
		no_key(d, action->text);
	else
		draft_refuse(d, 3821, "HY000", "Check constraint '%.*s' is not found in the table",
			     SLICE(action->text));
}

/* Removes dropped columns from a key, even from a unique one, whose meaning that changes. Returns
 * false if no column is left, so that the key is dropped. */
static bool follow_columns(struct table_draft *d, struct my_key *key)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct my_part p = key->parts[i];
		if (p.column != NO_COLUMN && !alter_has(d, p.column)) {
			/* DROP a, ADD a: the new column takes its place. */
			p.column = draft_column(d, d->old->columns[p.column].name);
			if (p.column == NO_COLUMN || p.column < d->old_n)
				continue;
		}
		key->parts[n] = p;
		if (p.column != NO_COLUMN)
			draft_fit_part(d, key, &key->parts[n]);
		n++;
	}
	key->parts_n = n;
	return n != 0;
}

/* A foreign key to its own table follows renamed columns; ddl/alter_foreign.c has the others. */
static void follow_references(struct table_draft *d, struct my_foreign *f)
{
	struct slice *to = my_name_eq(f->table, d->old->name)
				   ? draft_memory(d, f->columns_n * sizeof *to)
				   : NULL;

	if (!to)
		return;
	for (uint32_t i = 0; i < f->columns_n; i++) {
		uint32_t column = my_table_column(d->old, f->to[i]);
		to[i] = column == NO_COLUMN ? f->to[i] : d->t.columns[column].name;
	}
	f->to = to;
}

void alter_keys(struct table_draft *d, const struct ast *alter)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->t.keys_n && !d->rc; i++) {
		if (follow_columns(d, &d->t.keys[i]))
			d->t.keys[n++] = d->t.keys[i];
	}
	d->t.keys_n = n;
	for (uint32_t i = 0; i < d->t.foreigns_n; i++)
		follow_references(d, &d->t.foreigns[i]);
	rename_keys(d, alter);
	for (const struct ast *x = alter->first; x && !d->rc; x = x->next) {
		if (x->kind == AST_ALTER_PART && x->word != W_COLUMN)
			alter_key(d, x);
	}
}

static const struct my_key *serving(const struct my_table *t, const struct my_foreign *f)
{
	for (uint32_t k = 0; k < t->keys_n; k++) {
		const struct my_key *key = &t->keys[k];
		uint32_t i = 0;
		while (i < f->columns_n && i < key->parts_n && key->kind <= MY_KEY &&
		       key->parts[i].column == f->columns[i])
			i++;
		if (i == f->columns_n)
			return key;
	}
	return NULL;
}

void alter_check_foreigns(struct table_draft *d)
{
	for (uint32_t i = 0; i < d->t.foreigns_n && !d->rc; i++) {
		const struct my_foreign *f = &d->t.foreigns[i];
		const struct my_key *old = serving(d->old, f);
		bool lost = false;
		for (uint32_t k = 0; k < f->columns_n; k++)
			lost |= !alter_has(d, f->columns[k]);
		if (lost || (old && !serving(&d->t, f)))
			draft_refuse(d, lost ? 1828 : 1553, "HY000",
				     "Cannot drop index '%.*s': needed in a foreign key constraint",
				     SLICE(old ? old->name : f->name));
	}
}
