/* Foreign keys: what they may refer to. */
#include "agent/planner/ddl/define.h"

#include <stdio.h>

#define NEEDS_KEY \
	"needs a unique key on exactly the referenced columns; add one, or remove the constraint"

static void refuse(struct emit *m, const struct my_table *t, const struct my_foreign *f,
		   unsigned number, const char *why)
{
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;

	if (!emit_ok(m))
		return;
	emit_fail(m, number, "HY000",
		  "Failed to add the foreign key constraint '%.*s': the referenced table '%.*s' %s",
		  (int)f->name.n, (const char *)f->name.p, (int)f->table.n,
		  (const char *)f->table.p, why);
	snprintf(m->e->detail.object, sizeof m->e->detail.object, "`%s`.`%.*s`", database,
		 (int)t->name.n, (const char *)t->name.p);
}

/* Does the key begin with the columns that `f` references? *ret_whole: it has no others. */
static bool begins(const struct my_table *parent, const struct my_key *key,
		   const struct my_foreign *f, bool *ret_whole)
{
	if (key->parts_n < f->columns_n || key->kind > MY_KEY)
		return false;
	for (uint32_t i = 0; i < f->columns_n; i++)
		if (key->parts[i].column == UINT32_MAX ||
		    !my_name_eq(parent->columns[key->parts[i].column].name, f->to[i]))
			return false;
	*ret_whole = key->parts_n == f->columns_n;
	return true;
}

/* For MySQL numbers of different sizes cannot refer to each other, texts of different lengths can.
 * SQLite needs only equal values to have the same stored form. */
static bool fits(struct my_type a, struct my_type b, bool strict)
{
	if (!strict &&
	    ((my_type_whole(a) && my_type_whole(b)) || (my_type_text(a) && my_type_text(b))))
		return true;
	if (my_type_whole(a) || my_type_whole(b))
		return a.base == b.base && a.is_unsigned == b.is_unsigned;
	return my_type_number(a) == my_type_number(b) && my_type_moment(a) == my_type_moment(b) &&
	       my_type_binary(a) == my_type_binary(b) &&
	       (!my_type_text(a) || collation_of(a.collation) == collation_of(b.collation));
}

bool define_has_parent_key(const struct my_table *parent, const struct my_foreign *f)
{
	bool found = false, whole;

	for (uint32_t i = 0; i < parent->keys_n; i++)
		found |= begins(parent, &parent->keys[i], f, &whole) && whole &&
			 parent->keys[i].kind <= MY_UNIQUE;
	return found;
}

static void check(struct emit *m, const struct my_table *t, const struct my_table *parent,
		  const struct my_foreign *f, bool strict)
{
	bool found = false, unique = false;

	for (uint32_t i = 0; i < f->columns_n; i++) {
		uint32_t to = my_table_column(parent, f->to[i]);
		if (to == UINT32_MAX)
			refuse(m, t, f, 3734, "lacks one of its columns");
		else if (!fits(t->columns[f->columns[i]].type, parent->columns[to].type, strict))
			refuse(m, t, f, 3780, "has a column of an incompatible type");
	}
	for (uint32_t i = 0; i < parent->keys_n; i++) {
		bool whole = false;
		found |= begins(parent, &parent->keys[i], f, &whole);
		unique |= whole && parent->keys[i].kind <= MY_UNIQUE;
	}
	if (!found || (!unique && m->c->session->variables->defaults.compat))
		refuse(m, t, f, 6125, NEEDS_KEY);
	else if (!unique)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'foreign keys to columns "
			  "that are not unique': add a unique key on them in '%.*s'",
			  (int)f->table.n, (const char *)f->table.p);
}

void define_complete_references(struct emit *m, const struct catalog *c, const struct ast *x)
{
	for (const struct ast *child = x->first; child; child = child->next)
		define_complete_references(m, c, child);
	if (x->kind != AST_REFERENCES || ast_find(x, AST_NAMES))
		return;
	const struct catalog_table *parent = catalog_table(c, x->first->text);
	const struct my_key *key = parent && parent->table.keys_n ? parent->table.keys : NULL;
	struct ast *names = key && key->kind == MY_PRIMARY
				    ? emit_memory(m, (key->parts_n + 1) * sizeof *names)
				    : NULL;
	if (!names)
		return;
	names[0] = (struct ast){.kind = AST_NAMES, .first = &names[1], .next = x->first->next};
	for (uint32_t i = 0; i < key->parts_n; i++)
		names[i + 1] =
			(struct ast){.kind = AST_NAME,
				     .text = parent->table.columns[key->parts[i].column].name,
				     .next = i + 1 < key->parts_n ? &names[i + 2] : NULL};
	x->first->next = names;
}

void define_check_children(struct emit *m, const struct catalog *c, const struct my_table *parent)
{
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_table *t = &c->tables[i].table;
		for (uint32_t k = 0; k < t->foreigns_n && c->tables[i].ours; k++) {
			const struct my_foreign *f = &t->foreigns[k];
			if (!my_name_eq(f->table, parent->name) ||
			    my_name_eq(t->name, parent->name) || define_has_parent_key(parent, f))
				continue;
			if (m->c->session->variables->defaults.compat)
				refuse(m, t, f, 6125, NEEDS_KEY);
			else
				emit_warning(m, 1005,
					     "Writes will fail: for the foreign key '%.*s', this "
					     "table " NEEDS_KEY,
					     (int)f->name.n, (const char *)f->name.p);
		}
	}
}

static void check_nullable(struct emit *m, const struct my_table *t, const struct my_foreign *f)
{
	for (uint32_t i = 0; i < f->columns_n; i++) {
		const struct my_column *c = &t->columns[f->columns[i]];
		if (c->flags & MY_NOT_NULL)
			emit_fail(m, 1830, "HY000",
				  "Column '%.*s' cannot be NOT NULL: needed in a foreign key "
				  "constraint '%.*s' SET NULL",
				  (int)c->name.n, (const char *)c->name.p, (int)f->name.n,
				  (const char *)f->name.p);
	}
}

void define_check_foreign(struct emit *m, const struct catalog *c, const struct my_table *t,
			  const struct my_foreign *f, bool strict)
{
	bool own = my_name_eq(f->table, t->name);
	const struct catalog_table *parent = own ? NULL : catalog_table(c, f->table);

	if (m->c->session->variables->defaults.compat &&
	    (f->on_delete == MY_SET_NULL || f->on_update == MY_SET_NULL))
		check_nullable(m, t, f);
	if (f->database.p && !my_name_eq(f->database, slice_str(c->database)))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'foreign keys to other "
			  "databases'");
	else if (own || (parent && parent->ours))
		check(m, t, own ? t : &parent->table, f, strict);
	else if (parent || !m->c->session->variables->foreign_key_checks)
		return;
	else if (strict)
		refuse(m, t, f, 1824, "does not exist");
	else if (m->c->session->variables->defaults.compat &&
		 m->statement->kind == AST_CREATE_TABLE)
		emit_reject(m, 1824, "HY000", "Failed to open the referenced table '%.*s'",
			    (int)f->table.n, (const char *)f->table.p);
	else
		emit_warning(m, 1005,
			     "Table '%.*s' doesn't exist yet; no row can refer to it until it does",
			     (int)f->table.n, (const char *)f->table.p);
}
