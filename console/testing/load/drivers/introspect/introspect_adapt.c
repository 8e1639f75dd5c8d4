/* Decides how the tables that were found are put into a schema file, so that its rows fit both the
 * existing tables and those that it creates. Each compromise gets a note. */
#include "console/testing/load/drivers/introspect/introspect_found.h"

#include <ctype.h>
#include <strings.h>

#define NOTE(d, t, ...) introspect_note(d, &(t)->notes, introspect_text(d, __VA_ARGS__))

static bool has_column(const struct found_key *k, const struct found_column *c)
{
	for (uint32_t i = 0; i < k->n; i++) {
		if (k->columns[i] == c)
			return true;
	}
	return false;
}

/* Whether a primary or foreign key other than `but` has the column. */
static bool is_in_key(const struct found_table *t, const struct found_column *c,
		      const struct found_key *but)
{
	for (const struct found_key *k = t->keys; k; k = k->next) {
		if (k != but && (k->kind == FOUND_PRIMARY || k->kind == FOUND_FOREIGN) &&
		    has_column(k, c))
			return true;
	}
	return false;
}

/* --- columns --- */

static void adapt_column(struct found_database *d, struct found_table *t, struct found_column *c)
{
	/* drover's types may go on with the rest of the column's definition. */
	const char *rest = d->dialect == SQL_OF_DROVER ? strchr(c->declared, ' ') : NULL;
	int n = rest ? (int)(rest - c->declared) : 60;

	c->omitted = c->generated || (!c->type && (c->nullable || c->has_default) &&
				      !is_in_key(t, c, NULL) && !c->lenient);
	if (c->generated)
		NOTE(d, t, "the generated column %s is left out", c->name);
	else if (c->omitted)
		NOTE(d, t, "column %s is left out: its type %.*s is not supported", c->name, n,
		     c->declared);
	else if (!c->type && !c->lenient)
		NOTE(d, t,
		     "column %s is written as text, which its type '%.*s' may reject; if so, "
		     "give it a generator",
		     c->name, n, c->declared);
	else if (!c->type || !c->exact)
		NOTE(d, t, "column %s has the type '%.*s', and is written as %s", c->name, n,
		     c->declared, c->type ? c->type : "text");
	if (!c->type)
		c->type = "text";
	if (c->counts && !is_in_key(t, c, NULL) && strstr(c->type, "int"))
		c->unique = true;
}

static void note_defaults(struct found_database *d, struct found_table *t)
{
	const char *names = "";

	for (const struct found_column *c = t->columns; c; c = c->next) {
		if (c->counts)
			NOTE(d, t, "the automatic numbering of %s is left out", c->name);
		else if (c->has_default && !c->omitted)
			names = introspect_text(d, "%s%s%s", names, *names ? ", " : "", c->name);
	}
	if (*names)
		NOTE(d, t, "the defaults of %s are left out", names);
}

/* --- keys --- */

static bool mentions(const char *sql, const char *name)
{
	size_t n = strlen(name);

	for (const char *at = sql; (at = strcasestr(at, name)); at++) {
		if ((at == sql || (!isalnum((uint8_t)at[-1]) && at[-1] != '_')) &&
		    !isalnum((uint8_t)at[n]) && at[n] != '_')
			return true;
	}
	return false;
}

/* A unique index that the schema file omits, such as one on lower(email), still applies to the
 * existing table. Making one of its columns unique most likely satisfies it. */
static void satisfy(struct found_table *t, const struct found_key *k)
{
	const char *list = strchr(k->definition, '(');

	for (int pass = 0; pass < 2; pass++) {
		for (struct found_column *c = t->columns; c; c = c->next) {
			bool roomy = strstr(c->type, "char") || strcmp(c->type, "text") == 0 ||
				     strcmp(c->type, "int") == 0 ||
				     strcmp(c->type, "big_int") == 0 ||
				     strcmp(c->type, "uuid") == 0;
			if (c->omitted || c->generator || !roomy || c->type[0] == '{' ||
			    !(pass ? list && mentions(list, c->name) : has_column(k, c)))
				continue;
			c->unique = true;
			return;
		}
	}
}

static const char *obstacle_of(const struct found_key *k)
{
	if (*k->obstacle)
		return k->obstacle;
	if (k->n > SCHEMA_KEY_MAX)
		return "has too many columns";
	for (uint32_t i = 0; i < k->n; i++) {
		if (!k->columns[i])
			return "is on an expression";
		if (k->columns[i]->omitted)
			return "has a column that is left out";
	}
	return "";
}

/* Finds the referenced columns by their own spelling, and checks that they are unique. */
static const char *parent_obstacle(struct found_key *k)
{
	const struct found_key *primary = k->parent ? introspect_primary(k->parent) : NULL;
	struct found_column *columns[FOUND_KEY_MAX];

	if (!k->parent)
		return "refers to a table that is missing or in another database or schema";
	for (uint32_t i = 0; i < k->n; i++) {
		columns[i] = *k->referenced[i] ? introspect_column(k->parent, k->referenced[i])
			     : primary && i < primary->n ? primary->columns[i]
							 : NULL;
		if (!columns[i])
			return "refers to a column that does not exist";
		k->referenced[i] = columns[i]->name;
	}
	for (const struct found_key *u = k->parent->keys; u; u = u->next) {
		bool same = (u->kind == FOUND_PRIMARY || u->kind == FOUND_UNIQUE) && u->n == k->n &&
			    !*obstacle_of(u);
		for (uint32_t i = 0; i < k->n && same; i++)
			same = has_column(u, columns[i]);
		if (same)
			return "";
	}
	return "refers to columns that are not unique";
}

/* A foreign key with a null is satisfied whatever its parent holds. */
static bool make_null(struct found_database *d, struct found_table *t, struct found_key *k)
{
	for (uint32_t i = k->n; i-- > 0;) {
		struct found_column *c = k->columns[i];
		if (!c || !c->nullable || c->omitted || is_in_key(t, c, k))
			continue;
		k->always_null = c->always_null = true;
		NOTE(d, t, "column %s is always null, because foreign key %s %s", c->name, k->name,
		     *k->obstacle ? k->obstacle : "is part of a cycle");
		return true;
	}
	return false;
}

static void leave_out(struct found_database *d, struct found_table *t, struct found_key *k)
{
	bool foreign = k->kind == FOUND_FOREIGN;

	NOTE(d, t, "%s %s is left out: it %s%s", foreign ? "foreign key" : "index", k->name,
	     k->obstacle,
	     foreign && !make_null(d, t, k) ? "; the existing table may reject the rows" : "");
	if (k->kind == FOUND_UNIQUE)
		satisfy(t, k);
}

static void adapt_key(struct found_database *d, struct found_table *t, struct found_key *k)
{
	k->obstacle = obstacle_of(k);
	if (k->kind == FOUND_FOREIGN && !*k->obstacle)
		k->obstacle = parent_obstacle(k);
	if (strcmp(k->on_delete, "SET DEFAULT") == 0)
		k->on_delete = "", k->detail = "action SET DEFAULT";
	if (strcmp(k->on_update, "SET DEFAULT") == 0)
		k->on_update = "", k->detail = "action SET DEFAULT";
	if (*k->obstacle)
		leave_out(d, t, k);
	else if (*k->detail)
		NOTE(d, t, "the %s of %s %s is left out", k->detail,
		     k->kind == FOUND_FOREIGN ? "foreign key" : "index", k->name);
}

/* --- cycles --- */

static bool binds(const struct found_table *t, const struct found_key *k)
{
	return k->kind == FOUND_FOREIGN && !*k->obstacle && !k->always_null && k->parent != t;
}

static bool reaches(struct found_table *from, const struct found_table *to)
{
	if (from == to || from->visited)
		return from == to;
	from->visited = true;
	for (struct found_key *k = from->keys; k; k = k->next) {
		if (binds(from, k) && reaches(k->parent, to))
			return true;
	}
	return false;
}

static bool is_in_cycle(struct found_database *d, const struct found_table *t,
			const struct found_key *k)
{
	for (struct found_table *other = d->tables; other; other = other->next)
		other->visited = false;
	return binds(t, k) && reaches(k->parent, t);
}

/* `force`: also where no column can be null. */
static void break_cycles(struct found_database *d, bool force)
{
	for (struct found_table *t = d->tables; t; t = t->next) {
		for (struct found_key *k = t->keys; k && t->chosen; k = k->next) {
			if (!is_in_cycle(d, t, k) || make_null(d, t, k) || !force)
				continue;
			k->obstacle = "is part of a cycle in which no column can be null";
			leave_out(d, t, k);
		}
	}
}

void introspect_adapt(struct found_database *d)
{
	for (struct found_table *t = d->tables; t; t = t->next) {
		for (struct found_column *c = t->columns; c; c = c->next)
			adapt_column(d, t, c);
		note_defaults(d, t);
	}
	for (struct found_table *t = d->tables; t; t = t->next) {
		for (struct found_key *k = t->keys; k; k = k->next)
			adapt_key(d, t, k);
	}
	break_cycles(d, false);
	break_cycles(d, true);
}
