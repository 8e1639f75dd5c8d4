#include "agent/mysql/session/transaction/written.h"

#include "agent/planner/parse/token.h"

#include <ctype.h>
#include <string.h>

#define NAME_BYTES 256
#define TOUCH_SUFFIX ".touch" /* the trigger for ON UPDATE CURRENT_TIMESTAMP */

static bool is_known(const struct written *w, const struct plan *d, const struct catalog *c)
{
	return !w->any && c && !c->partial && d->kind != PLAN_AUTO && !d->refusal &&
	       !d->temporary && !d->per_user && d->schema == c->index &&
	       (!w->n || w->schema == c->index);
}

static bool lists(const struct written *w, uint32_t table)
{
	for (uint32_t i = 0; i < w->n; i++)
		if (w->tables[i] == table)
			return true;
	return false;
}

static bool has_trigger(const struct catalog *c, struct slice table)
{
	const size_t n = strlen(TOUCH_SUFFIX);

	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++)
		if (my_name_eq(t->table, table) &&
		    (t->name.n < table.n + n || t->name.p[table.n] != '.' ||
		     memcmp(t->name.p + t->name.n - n, TOUCH_SUFFIX, n) != 0))
			return true;
	return false;
}

static bool follows(const struct my_table *child, struct slice parent)
{
	for (uint32_t i = 0; i < child->foreigns_n; i++) {
		const struct my_foreign *f = &child->foreigns[i];
		if ((f->on_delete != MY_RESTRICT || f->on_update != MY_RESTRICT) &&
		    my_name_eq(f->table, parent))
			return true;
	}
	return false;
}

static void add_table(struct written *w, const struct catalog *c, const struct catalog_table *t)
{
	if (t && lists(w, (uint32_t)(t - c->tables)))
		return;
	w->any |= !t || !t->ours || w->n == WRITTEN_MAX || has_trigger(c, t->table.name);
	if (w->any)
		return;
	w->schema = c->index;
	w->tables[w->n++] = (uint32_t)(t - c->tables);
	for (uint32_t i = 0; i < c->tables_n; i++)
		if (c->tables[i].lacks || follows(&c->tables[i].table, t->table.name))
			add_table(w, c, &c->tables[i]);
}

void written_add(struct written *w, const struct plan *write, const struct catalog *c)
{
	char name[NAME_BYTES];

	w->any = !is_known(w, write, c);
	for (unsigned i = 0; i < write->statements_n && !w->any; i++) {
		struct lexer l = lexer_of(plan_statement(write, i), true);
		struct token t = lexer_next(&l);
		if (token_is(&t, "SELECT"))
			continue;
		while (token_in(&t, "UPDATE INSERT INTO DELETE FROM REPLACE OR IGNORE"))
			t = lexer_next(&l);
		bool named = t.kind == TOKEN_NAME && token_copy(&t, name, sizeof name) &&
			     (l.p == l.end || *l.p != '.');
		add_table(w, c, named ? catalog_table(c, slice_str(name)) : NULL);
	}
}

/* A name with quotes is spelled differently in SQL. */
static bool may_name(const char *sql, struct slice table)
{
	char name[NAME_BYTES];

	if (!*sql || table.n == 0 || table.n >= sizeof name)
		return true;
	memcpy(name, table.p, table.n);
	name[table.n] = 0;
	for (const char *at = sql + 1; (at = strcasestr(at, name)); at++)
		if (!isalpha((uint8_t)at[-1]) && !isalpha((uint8_t)at[table.n]))
			return true;
	return strpbrk(name, "`\"'") != NULL;
}

bool written_concerns(const struct written *w, struct plan *query, const struct catalog *c)
{
	const char *sql = buf_str(&query->sql);

	if (!is_known(w, query, c))
		return true;
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct catalog_table *t = &c->tables[i];
		/* Views and virtual tables can read others. */
		if ((!t->ours || t->table.is_view || lists(w, i)) && may_name(sql, t->table.name))
			return true;
	}
	return strstr(sql, "sqlite_") != NULL;
}
