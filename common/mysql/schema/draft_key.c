/* Keys, foreign keys and checks. */
#include "common/mysql/number.h"
#include "common/mysql/schema/draft.h"

#define KEY_BYTES_MAX 3072

static uint32_t key_column(struct table_draft *d, struct slice name)
{
	uint32_t column = draft_column(d, name);

	if (column == NO_COLUMN)
		draft_refuse(d, 1072, "42000", "Key column '%.*s' doesn't exist in table",
			     SLICE(name));
	return column;
}

/* How many bytes of the column a key would hold. */
static uint64_t key_bytes(struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);

	if (t.base == MY_CHAR || t.base == MY_VARCHAR)
		return (uint64_t)t.length * (c ? c->bytes_max : 4);
	return t.base >= MY_TINYTEXT && t.base != MY_ENUM && t.base != MY_SET ? t.length : 8;
}

/* Only string columns allow a prefix length. As in MariaDB, a key on a long column without one gets
 * a prefix, or is hashed if it is unique; a primary key is refused. */
static void check_length(struct table_draft *d, struct my_key *key, struct my_part *part)
{
	const struct my_column *column = &d->t.columns[part->column];
	struct my_type t = column->type;
	const struct my_collation *c = collation_of(t.collation);
	bool text = (t.base >= MY_CHAR && t.base <= MY_LONGTEXT) ||
		    (t.base >= MY_BINARY && t.base <= MY_LONGBLOB);
	bool lob = text && t.base != MY_CHAR && t.base != MY_VARCHAR && t.base != MY_BINARY &&
		   t.base != MY_VARBINARY;

	if (t.validated && key->kind <= MY_KEY) /* MariaDB indexes a prefix of a geometry */
		return;
	if (part->length && (!text || (!lob && part->length > t.length)))
		draft_refuse(d, 1089, "HY000",
			     "Incorrect prefix key; the used key part isn't a string, the used "
			     "length is longer than the key part, or the storage engine doesn't "
			     "support unique prefix keys");
	if (!lob && part->length == t.length)
		part->length = 0;
	if (part->length || key->kind == MY_FULLTEXT || key->kind == MY_SPATIAL)
		return;
	if (lob && key->kind == MY_PRIMARY)
		draft_refuse(
			d, 1170, "42000",
			"BLOB/TEXT column '%.*s' used in key specification without a key length",
			SLICE(column->name));
	if (!lob && key_bytes(t) <= KEY_BYTES_MAX)
		return;
	if (key->kind == MY_PRIMARY)
		draft_refuse(d, 1071, "42000",
			     "Specified key was too long; max key length is %u bytes",
			     KEY_BYTES_MAX);
	else if (key->kind == MY_UNIQUE)
		key->hash = true;
	else if (text && key_bytes(t) > KEY_BYTES_MAX)
		part->length = KEY_BYTES_MAX / (c ? c->bytes_max : 1);
}

void draft_fit_part(struct table_draft *d, struct my_key *key, struct my_part *part)
{
	struct my_type t = d->t.columns[part->column].type;
	bool text = my_type_text(t) || my_type_binary(t);

	if (t.validated)
		return;
	if (!text || part->length > t.length || t.base == MY_ENUM || t.base == MY_SET)
		part->length = 0;
	check_length(d, key, part);
}

static void read_part(struct table_draft *d, const struct ast *x, struct my_key *key,
		      struct my_part *ret)
{
	const struct ast *column = x->first;
	bool negative;

	ret->desc = x->flags & AST_F_DESC;
	if (column->kind != AST_COLUMN) {
		ret->column = NO_COLUMN;
		draft_check_columns(d, column, "KEY");
		ret->expression = draft_expression(d, column, "KEY", key->name, true);
		return;
	}
	ret->column = key_column(d, column->text);
	if (d->rc)
		return;
	if (column->next) {
		uint64_t length = number_from_base(column->next->text, 10, &negative);
		if (length == 0)
			draft_refuse(d, 1391, "HY000", "Key part '%.*s' length cannot be 0",
				     SLICE(column->text));
		ret->length = length > UINT32_MAX ? UINT32_MAX : (uint32_t)length;
	}
	check_length(d, key, ret);
	for (struct my_part *p = key->parts; p < ret; p++) {
		if (p->column == ret->column)
			draft_refuse(d, 1060, "42S21", "Duplicate column name '%.*s'",
				     SLICE(column->text));
	}
}

static void read_key_option(struct table_draft *d, const struct ast *o, struct my_key *key)
{
	switch (o->word) {
	case W_USING:
		key->hash = o->first->word == W_HASH;
		key->btree = o->first->word == W_BTREE;
		break;
	case W_COMMENT:
		key->comment = o->first->text;
		break;
	case W_GENERATED:
		if (!d->stored)
			draft_refuse(d, 1064, "42000", "GENERATED is not an option of keys");
		key->for_foreign = true;
		break;
	case W_IGNORED:
	case W_INVISIBLE:
		key->invisible = !(o->flags & AST_F_NOT);
		break;
	default:
		break;
	}
}

void draft_read_key(struct table_draft *d, const struct ast *x)
{
	struct my_key *key = draft_add_key(d);
	uint32_t parts_n = 0;

	draft_check_name(d, x->text);
	if (d->rc)
		return;
	key->kind = x->word == W_PRIMARY    ? MY_PRIMARY
		    : x->word == W_UNIQUE   ? MY_UNIQUE
		    : x->word == W_FULLTEXT ? MY_FULLTEXT
		    : x->word == W_SPATIAL  ? MY_SPATIAL
					    : MY_KEY;
	key->name = x->text;
	if (x->text.p && key->kind != MY_PRIMARY)
		draft_check_key_name(d, x->text);
	for (const struct ast *n = x->first; n; n = n->next)
		parts_n += n->kind == AST_PART;
	if (parts_n > KEY_PARTS_MAX)
		draft_refuse(d, 1070, "42000", "Too many key parts specified; max %u parts allowed",
			     KEY_PARTS_MAX);
	key->parts = draft_memory(d, parts_n * sizeof *key->parts);
	for (const struct ast *n = x->first; n && !d->rc; n = n->next) {
		if (n->kind == AST_PART)
			read_part(d, n, key, &key->parts[key->parts_n++]);
		else
			read_key_option(d, n, key);
	}
}

static struct my_key *one_column_key(struct table_draft *d, enum my_key_kind kind,
				     struct slice column)
{
	struct my_key *key = draft_add_key(d);
	struct my_part *part = draft_memory(d, sizeof *part);

	if (!part)
		return NULL;
	*key = (struct my_key){.kind = kind, .parts = part, .parts_n = 1};
	part->column = key_column(d, column);
	if (!d->rc)
		check_length(d, key, part);
	return key;
}

static enum my_action action_of(enum word word)
{
	return word == W_CASCADE   ? MY_CASCADE
	       : word == W_SET	   ? MY_SET_NULL
	       : word == W_DEFAULT ? MY_SET_DEFAULT
	       : word == W_NO	   ? MY_NO_ACTION
				   : MY_RESTRICT;
}

static void read_references(struct table_draft *d, const struct ast *x, struct my_foreign *f)
{
	const struct ast *table = ast_find(x, AST_TABLE), *names = ast_find(x, AST_NAMES);
	const struct ast *database = ast_find(table, AST_QUALIFIER);
	uint32_t n = 0;

	f->table = table->text;
	f->database = database ? database->text : (struct slice){0};
	f->to = draft_memory(d, (f->columns_n + 1) * sizeof *f->to);
	for (const struct ast *name = names ? names->first : NULL; name && !d->rc;
	     name = name->next) {
		if (n < f->columns_n)
			f->to[n] = name->text;
		n++;
	}
	if (n != f->columns_n)
		draft_refuse(d, 1239, "42000",
			     "Incorrect foreign key definition for '%.*s': Key reference and table "
			     "reference don't match",
			     SLICE(f->name.p ? f->name : slice_str("foreign key without name")));
	for (const struct ast *on = x->first; on; on = on->next) {
		if (on->kind != AST_ON_CHANGE || on->word == W_MATCH)
			continue;
		*(on->word == W_DELETE ? &f->on_delete : &f->on_update) =
			action_of(on->first->word);
		f->says_restrict[on->word != W_DELETE] = on->first->word == W_RESTRICT;
	}
}

static bool has_key_for(const struct my_table *t, const struct my_foreign *f)
{
	for (uint32_t k = 0; k < t->keys_n; k++) {
		bool same = t->keys[k].for_foreign && t->keys[k].parts_n == f->columns_n;
		for (uint32_t i = 0; same && i < f->columns_n; i++)
			same = t->keys[k].parts[i].column == f->columns[i];
		if (same)
			return true;
	}
	return false;
}

/* The key that a foreign key needs; my_table_finish drops it if another one serves. */
static void add_key_for(struct table_draft *d, const struct my_foreign *f)
{
	struct my_key *key = d->stored && has_key_for(&d->t, f) ? NULL : draft_add_key(d);

	if (!key)
		return;
	key->kind = MY_KEY;
	key->for_foreign = true;
	key->name = f->name;
	key->parts = draft_memory(d, f->columns_n * sizeof *key->parts);
	key->parts_n = f->columns_n;
	for (uint32_t i = 0; i < f->columns_n && !d->rc; i++) {
		key->parts[i].column = f->columns[i];
		check_length(d, key, &key->parts[i]);
	}
}

void draft_read_foreign(struct table_draft *d, const struct ast *x)
{
	struct my_foreign *f = draft_add_foreign(d);
	const struct ast *names = ast_find(x, AST_NAMES);
	uint32_t n = ast_count(names);

	draft_check_name(d, x->text);
	if (n > KEY_PARTS_MAX)
		draft_refuse(d, 1070, "42000", "Too many key parts specified; max %u parts allowed",
			     KEY_PARTS_MAX);
	uint32_t *columns = draft_memory(d, n * sizeof *columns);
	if (!columns)
		return;
	f->name = x->text;
	f->columns = columns;
	for (const struct ast *name = names->first; name && !d->rc; name = name->next)
		columns[f->columns_n++] = key_column(d, name->text);
	if (!d->rc)
		read_references(d, ast_find(x, AST_REFERENCES), f);
	if (!d->rc)
		add_key_for(d, f);
	if (d->compat && x->flags & AST_F_KEY_NAME && !(x->flags & AST_F_IF_NOT_EXISTS))
		f->name = (struct slice){0};
}

static bool names_only(const struct ast *x, struct slice column)
{
	bool only = x->kind != AST_COLUMN || my_name_eq(x->text, column);

	for (x = x->first; x && only; x = x->next)
		only = names_only(x, column);
	return only;
}

/* Columns may be named in expressions before they are defined. */
static void check_names(struct table_draft *d, const struct ast *o)
{
	if (o->kind == AST_GENERATED)
		draft_check_columns(d, o->first, "GENERATED ALWAYS AS");
	else if (o->kind == AST_CHECK)
		draft_check_columns(d, o->first, "CHECK");
	else if (o->kind == AST_OPTION && o->word == W_DEFAULT)
		draft_check_columns(d, o->first, "DEFAULT");
}

void draft_read_column_keys(struct table_draft *d, const struct ast *def)
{
	if (ast_find(def, AST_TYPE)->word == W_SERIAL)
		one_column_key(d, MY_UNIQUE, def->text);
	for (const struct ast *o = def->first; o && !d->rc; o = o->next) {
		check_names(d, o);
		if (o->kind == AST_OPTION && o->word == W_PRIMARY) {
			one_column_key(d, MY_PRIMARY, def->text);
		} else if (o->kind == AST_OPTION && (o->word == W_UNIQUE || o->word == W_SERIAL)) {
			one_column_key(d, MY_UNIQUE, def->text);
		} else if (o->kind == AST_CHECK && !draft_is_own_check(d, def, o)) {
			draft_read_check(d, o);
			if (!d->rc && (d->stored || (d->compat && !o->text.n)) &&
			    names_only(o, def->text))
				d->t.checks[d->t.checks_n - 1].column = def->text;
		} else if (o->kind == AST_REFERENCES && !(o->flags & AST_F_IGNORE)) {
			struct my_foreign *f = draft_add_foreign(d);
			uint32_t *column = draft_memory(d, sizeof *column);
			if (!column)
				return;
			*column = key_column(d, def->text);
			f->columns = column;
			f->columns_n = 1;
			read_references(d, o, f);
			if (!d->rc)
				add_key_for(d, f);
		}
	}
}

void draft_read_check(struct table_draft *d, const struct ast *x)
{
	struct my_check *check = draft_add_check(d);

	draft_check_name(d, x->text);
	if (d->rc)
		return;
	check->name = x->text;
	draft_check_columns(d, x->first, "CHECK");
	check->expression = draft_expression(d, x->first, "CHECK", x->text, false);
	check->ignored = x->flags & AST_F_NOT_ENFORCED;
}
