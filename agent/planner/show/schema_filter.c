/* Tests of names, which schema_wish.c derives from a query. A test may admit too much, since the
 * query's conditions still run on the rows that are written. None admits NULL. */
#include "agent/planner/show/schema.h"

#include <ctype.h>

/* The functions here return ADMITTED, or the length of a prefix that rules out every name which
 * begins with it, in any case. That is more than the name's length if a longer name could pass. */
#define ADMITTED SIZE_MAX

static size_t check_same(struct slice name, struct slice text)
{
	size_t i = 0;

	while (i < name.n && i < text.n && tolower(name.p[i]) == tolower(text.p[i]))
		i++;
	return i == name.n && i == text.n ? ADMITTED : i + 1;
}

/* Collations differ on accents, control characters and trailing spaces, so only the visible ASCII
 * characters before any of them are compared. */
static size_t check_similar(struct slice a, struct slice b)
{
	for (size_t i = 0; i < a.n || i < b.n; i++) {
		if ((i < a.n && (a.p[i] <= ' ' || a.p[i] > '~')) ||
		    (i < b.n && (b.p[i] <= ' ' || b.p[i] > '~')))
			return ADMITTED;
		if (i == a.n || i == b.n || tolower(a.p[i]) != tolower(b.p[i]))
			return i + 1;
	}
	return ADMITTED;
}

/* Only the ASCII before the first % is compared, and only up to a backslash unless that `escapes`.
 * A per-user table is shown without the part from its @ on. */
static size_t check_like(struct slice name, struct slice pattern, bool escapes)
{
	size_t n = 0;

	for (size_t at = 0; at < pattern.n; at++, n++) {
		bool any = pattern.p[at] == '_';
		if (pattern.p[at] == '%' ||
		    (pattern.p[at] == '\\' && (!escapes || ++at == pattern.n)))
			return ADMITTED;
		if (pattern.p[at] >= 0x80 || (n < name.n && name.p[n] >= 0x80))
			return ADMITTED;
		if (n == name.n || (!any && tolower(pattern.p[at]) != tolower(name.p[n])))
			return n + 1;
	}
	return n == name.n || name.p[n] == '@' || name.p[n] >= 0x80 ? ADMITTED : n + 1;
}

static size_t check(const struct schema_test *t, struct slice name)
{
	if (!t)
		return ADMITTED;
	if (t->kind == SCHEMA_SAME)
		return check_same(name, t->text);
	if (t->kind == SCHEMA_SIMILAR)
		return check_similar(name, t->text);
	if (t->kind == SCHEMA_LIKE)
		return check_like(name, t->text, t->escapes);

	bool any = t->kind == SCHEMA_ANY;
	size_t prefix = any ? 0 : ADMITTED;
	for (t = t->first; t && !(any && prefix == ADMITTED); t = t->next) {
		size_t n = check(t, name);
		if (any ? n > prefix : n < prefix)
			prefix = n;
	}
	return prefix;
}

bool schema_passes(const struct schema_test *t, struct slice name)
{
	return check(t, name) == ADMITTED;
}

bool schema_admits(const struct schema_rows *r, const char *database)
{
	return schema_passes(r->wish->database, slice_str(database));
}

static size_t check_table(const struct schema_wish *w, struct slice name)
{
	size_t prefix = w->one_table.p ? check_same(name, w->one_table) : ADMITTED;

	return prefix == ADMITTED ? check(w->table, name) : prefix;
}

bool schema_admits_name(const struct schema_rows *r, struct slice name)
{
	return check_table(r->wish, name) == ADMITTED;
}

/* The first table after `at` whose name differs from that one's in the first n bytes. */
static uint32_t after_prefix(const struct catalog *c, uint32_t at, size_t n)
{
	struct slice name = c->tables[at++].table.name;

	for (uint32_t end = n <= name.n ? c->tables_n : at; at < end;) {
		uint32_t middle = at + (end - at) / 2;
		struct slice other = c->tables[middle].table.name;
		if (other.n >= n && slice_eq_nocase(slice_of(other.p, n), slice_of(name.p, n)))
			at = middle + 1;
		else
			end = middle;
	}
	return at;
}

uint32_t schema_next_table(const struct schema_rows *r, const struct catalog *c, uint32_t at)
{
	size_t prefix;

	while (at < c->tables_n &&
	       (prefix = check_table(r->wish, c->tables[at].table.name)) != ADMITTED)
		at = after_prefix(c, at, prefix);
	return at;
}
