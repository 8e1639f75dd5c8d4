#include "agent/mysql/session/foreign.h"

#include <stdio.h>
#include <string.h>

struct found_keys {
	const struct my_table *t;
	const struct my_foreign *f;
	unsigned n;
};

static void find_own(const struct catalog *c, struct slice name, struct found_keys *ret)
{
	const struct catalog_table *t = catalog_table(c, name);

	if (!t)
		return;
	ret->n = t->table.foreigns_n;
	ret->t = &t->table;
	ret->f = t->table.foreigns;
}

static void find_children(const struct catalog *c, struct slice name, bool deletes,
			  struct found_keys *ret)
{
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_table *t = &c->tables[i].table;
		for (uint32_t k = 0; k < t->foreigns_n; k++) {
			const struct my_foreign *f = &t->foreigns[k];
			enum my_action action = deletes ? f->on_delete : f->on_update;
			if (!my_name_eq(f->table, name) ||
			    (action != MY_RESTRICT && action != MY_NO_ACTION))
				continue;
			ret->n++;
			ret->t = t;
			ret->f = f;
		}
	}
}

/* "CONSTRAINT `ck` failed for `main`.`t`". A column's own check has the column's name, too. */
static void name_check(const struct catalog *c, struct slice table, struct err *e)
{
	const struct catalog_table *t = catalog_table(c, table);
	const char *name = e->detail.object;

	if (!t || !name[0])
		return;
	uint32_t own = my_table_column(&t->table, slice_str(name));
	int n = (int)t->table.name.n;
	const char *p = (const char *)t->table.name.p;
	bool of_column = own != UINT32_MAX && t->table.columns[own].check.n, of_table = false;
	for (uint32_t i = 0; i < t->table.checks_n; i++)
		of_table |= my_name_eq(t->table.checks[i].name, slice_str(name));
	if (t->ours && !of_column && !of_table) /* a trigger has written to another table */
		return;
	if (!of_column)
		snprintf(e->text, sizeof e->text, "CONSTRAINT `%s` failed for `%s`.`%.*s`", name,
			 c->database, n, p);
	else
		snprintf(e->text, sizeof e->text, "CONSTRAINT `%.*s.%s` failed for `%s`.`%.*s`", n,
			 p, name, c->database, n, p);
}

void foreign_name(const struct catalog *c, const struct plan *d, struct err *e)
{
	struct slice name = d->target;
	struct found_keys found = {0};
	struct buf b;

	if (!c || !name.n)
		return;
	if (e->detail.number == 4025) {
		name_check(c, name, e);
		return;
	}
	if (e->detail.number == 1452)
		find_own(c, name, &found);
	else
		find_children(c, name, d->verb != W_UPDATE, &found);
	if (found.n != 1)
		return;
	buf_init(&b, sizeof e->text - 1);
	buf_printf(&b, "%s (`%s`.`%.*s`, ", e->text, c->database, (int)found.t->name.n,
		   (const char *)found.t->name.p);
	my_foreign_print(found.t, found.f, &b);
	buf_printf(&b, ")");
	if (buf_ok(&b)) {
		memcpy(e->text, b.data, b.len);
		e->text[b.len] = 0;
	}
	buf_done(&b);
}
