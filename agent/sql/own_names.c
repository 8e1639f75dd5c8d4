#include "agent/sql/own_names.h"

#include "agent/sql/private.h"
#include "common/sql_object.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

bool own_names_stand_alone(struct slice sql)
{
	bool several = sql.n > 1 && memchr(sql.p, ';', sql.n - 1);
	struct sql_object p;
	struct token t;
	size_t at = 0;

	do {
		if (sql_object_of(sql, at, &p) && !p.creates)
			return true;
		do
			t = several ? token_next(sql, &at) : (struct token){0};
		while (t.kind != TOKEN_END && !token_is_char(t, ';'));
	} while (t.kind != TOKEN_END);
	return false;
}

bool own_names_may_occur(struct slice sql)
{
	static const char *const words[] = {"index", "indexed", "reindex", "trigger", NULL};
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_any(t, words))
			return true;
	return false;
}

static bool is_on_table(const struct own_names *o, struct slice sql, const struct sql_object *p)
{
	char table[SQL_OBJECT_NAME_BYTES];

	return sql_object_table(sql, p, table, sizeof table) && strcasecmp(table, o->table) == 0;
}

/* Is `stored` the two texts with the character between them? */
static bool is_joined(struct slice stored, struct slice first, char between, struct slice second)
{
	return stored.n == first.n + 1 + second.n && stored.p[first.n] == between &&
	       slice_eq_nocase(slice_of(stored.p, first.n), first) &&
	       slice_eq_nocase(slice_from(stored, first.n + 1), second);
}

/* false: the name stays. */
static bool find_stored(const struct own_names *o, const struct sql_object *p, const char *name,
			char *ret_stored, size_t size)
{
	struct rd values = o->stored.values;
	struct slice given = slice_str(name);
	bool is_others = false, renamed = false;

	for (uint64_t i = 0; i < o->stored.rows_n; i++) {
		bool trigger = value_get(&values).i;
		struct slice stored = value_get(&values).s, table = value_get(&values).s;
		bool own = !private_is_others(o->user, table);
		bool same = slice_eq_nocase(stored, given);
		if (trigger != p->trigger)
			continue;
		if (same && own)
			return false;
		is_others |= same;
		if (own && (is_joined(stored, given, '@', slice_str(o->user)) ||
			    (!trigger && is_joined(stored, table, '.', given)))) {
			slice_copy(stored, ret_stored, size);
			renamed = true;
		}
	}
	if (renamed || !is_others || (o->admin && !p->creates))
		return renamed;
	/* Another user may have chosen even that name. */
	char longer[2 * SQL_OBJECT_NAME_BYTES];
	if (snprintf(longer, sizeof longer, "%s@%s", name, o->user) >= (int)sizeof longer ||
	    !find_stored(o, p, longer, ret_stored, size))
		snprintf(ret_stored, size, "%s", longer);
	return true;
}

struct slice own_names_table(const struct own_names *o, bool trigger, const char *name)
{
	char stored[2 * SQL_OBJECT_NAME_BYTES];
	struct rd values = o->stored.values;

	if (find_stored(o, &(struct sql_object){.trigger = trigger}, name, stored, sizeof stored))
		name = stored;
	for (uint64_t i = 0; i < o->stored.rows_n; i++) {
		bool is_trigger = value_get(&values).i;
		struct slice its = value_get(&values).s, table = value_get(&values).s;
		if (is_trigger == trigger && slice_is(its, name))
			return table;
	}
	return slice_str("");
}

void own_names_put(const struct own_names *o, struct slice sql, struct buf *out)
{
	char name[SQL_OBJECT_NAME_BYTES], stored[2 * SQL_OBJECT_NAME_BYTES];
	struct token t, before = {0};
	size_t kept = 0;
	struct sql_object p;

	for (size_t at = 0, from = 0; (t = token_next(sql, &at)).kind != TOKEN_END;
	     before = t, from = at) {
		bool named = false;
		if (before.kind == TOKEN_END || token_is_char(before, ';')) {
			named = sql_object_of(sql, from, &p) &&
				(!p.creates || is_on_table(o, sql, &p));
		} else if (token_is_word(before, "indexed") && token_is_word(t, "by")) {
			p = (struct sql_object){0};
			named = sql_object_name(sql, at, &p);
		}
		if (!named || !token_name(p.name, true, name, sizeof name) ||
		    !find_stored(o, &p, name, stored, sizeof stored))
			continue;
		buf_append(out, sql.p + kept, (size_t)(p.name.text.p - sql.p) - kept);
		buf_put_quoted(out, '"', slice_str(stored));
		kept = at = p.after;
	}
	buf_append(out, sql.p + kept, sql.n - kept);
}
