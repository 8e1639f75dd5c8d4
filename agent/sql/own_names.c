#include "agent/sql/own_names.h"

#include "agent/sql/names.h"
#include "agent/sql/private.h"
#include "common/sql_object.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A cheap check for the common case. */
static bool may_call_pragma(struct slice sql)
{
	for (size_t i = strlen("pragma"); i < sql.n; i++) {
		const uint8_t *line = memchr(sql.p + i, '_', sql.n - i);
		if (!line)
			break;
		i = (size_t)(line - sql.p);
		if (slice_begins_nocase(slice_from(sql, i - strlen("pragma")), "pragma_index_"))
			return true;
	}
	return false;
}

/* Is the token, which ends at `at`, pragma_index_info or pragma_index_xinfo with a string? */
static bool describes_index(struct slice sql, struct token t, size_t at, struct sql_object *o)
{
	if (!token_is_name(t, true, slice_str("pragma_index_info")) &&
	    !token_is_name(t, true, slice_str("pragma_index_xinfo")))
		return false;
	bool calls = token_take(sql, &at, "(");
	struct token name = token_next(sql, &at);
	if (!calls || name.kind != TOKEN_STRING ||
	    !(token_follows(sql, at, ")") || token_follows(sql, at, ",")))
		return false;
	*o = (struct sql_object){.name = name, .after = at};
	return true;
}

bool own_names_next_described(struct slice sql, size_t *at, struct sql_object *ret_object)
{
	if (!may_call_pragma(slice_from(sql, *at)))
		return false;
	for (struct token t; (t = token_next(sql, at)).kind != TOKEN_END;)
		if (describes_index(sql, t, *at, ret_object))
			return true;
	return false;
}

bool own_names_stand_alone(struct slice sql)
{
	bool several = sql.n > 1 && memchr(sql.p, ';', sql.n - 1);
	struct sql_object p;
	size_t at = 0;

	do {
		if (sql_object_of(sql, at, &p) && !p.creates)
			return true;
	} while (several && token_seek(sql, &at, ";"));
	at = 0;
	return own_names_next_described(sql, &at, &p);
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
	/* Append @user, and look that name up as well: another user may have taken it too. */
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

struct own_names_scan {
	struct slice sql;
	size_t from, at;		 /* offsets before and after `t` */
	struct token t, before, earlier; /* the current token and the two before it */
	struct token verb;
	bool unaliased;	     /* SQLite knows a table only by its stored name here */
	size_t subquery_end; /* end of the last outermost subquery in such a place */
	bool subquery_hides; /* that subquery may give the table's name to something else */
};

static bool next(struct own_names_scan *s)
{
	s->earlier = s->before;
	s->before = s->t;
	s->from = s->at;
	s->t = token_next(s->sql, &s->at);
	if (s->before.kind == TOKEN_END || token_is_char(s->before, ';')) {
		s->verb = s->t;
		s->unaliased = token_is_word(s->t, "alter") ||
			       token_follows(s->sql, s->at, "INDEX") ||
			       token_follows(s->sql, s->at, "UNIQUE INDEX");
	}
	s->unaliased |= token_is_word(s->t, "returning");
	return s->t.kind != TOKEN_END;
}

/* Is the token the table in ANALYZE t, PRAGMA table_info(t), pragma_table_info('t') and so on? */
static bool is_subject(const struct own_names_scan *s)
{
	static const char *const pragmas[] = {
		"table_info",	   "table_xinfo",      "table_list",
		"index_list",	   "foreign_key_list", "foreign_key_check",
		"integrity_check", "quick_check",      NULL};
	struct token pragma = s->earlier;

	if (token_is_word(s->verb, "analyze") || token_is_word(s->verb, "reindex"))
		return s->t.text.p != s->verb.text.p && !token_follows(s->sql, s->at, ".");
	if (s->t.kind == TOKEN_STRING && slice_continues_nocase(pragma.text, "pragma_"))
		pragma.text = slice_from(pragma.text, strlen("pragma_"));
	else if (!token_is_word(s->verb, "pragma"))
		return false;
	return token_is_any(pragma, pragmas) && !token_follows(s->sql, s->at, "|");
}

/* Is it the table in `table.column`, where the alias that names_own() adds does not apply? */
static bool is_qualifier(struct own_names_scan *s, const char *table)
{
	if (s->unaliased && s->at > s->subquery_end && token_is_char(s->before, '(') &&
	    (token_is_word(s->t, "select") || token_is_word(s->t, "with"))) {
		s->subquery_end = s->at;
		struct own_names_scan inner = {.sql = token_take_group(s->sql, &s->subquery_end)};
		for (s->subquery_hides = false; !s->subquery_hides && next(&inner);)
			s->subquery_hides = token_is_name(inner.t, true, slice_str(table)) &&
					    !token_follows(inner.sql, inner.at, ".");
	}
	return s->unaliased && !(s->at < s->subquery_end && s->subquery_hides) &&
	       token_is_name(s->t, false, slice_str(table)) && token_follows(s->sql, s->at, ".");
}

void own_names_put(const struct own_names *o, struct slice sql, struct buf *out)
{
	char name[SQL_OBJECT_NAME_BYTES], stored[2 * SQL_OBJECT_NAME_BYTES];
	size_t kept = 0;

	for (struct own_names_scan s = {.sql = sql}; next(&s);) {
		struct sql_object p = {.name = s.t, .after = s.at};
		bool named = false;
		if (s.t.text.p == s.verb.text.p)
			named = sql_object_of(sql, s.from, &p) &&
				(!p.creates || is_on_table(o, sql, &p));
		else if (token_is_word(s.before, "indexed") && token_is_word(s.t, "by"))
			named = sql_object_name(sql, s.at, &p);
		else
			named = describes_index(sql, s.t, s.at, &p);
		if (o->table[0] && (is_subject(&s) ? token_is_name(s.t, true, slice_str(o->table))
						   : is_qualifier(&s, o->table)))
			snprintf(stored, sizeof stored, "%s@%s", o->table, o->owner);
		else if (!named || !token_name(p.name, true, name, sizeof name) ||
			 !find_stored(o, &p, name, stored, sizeof stored))
			continue;
		buf_append(out, sql.p + kept, (size_t)(p.name.text.p - sql.p) - kept);
		buf_put_quoted(out, p.name.kind == TOKEN_STRING ? '\'' : '"', slice_str(stored));
		kept = s.at = p.after;
	}
	buf_append(out, sql.p + kept, sql.n - kept);
}

void own_names_tables(struct slice sql, own_names_take *used, own_names_take *stored, void *ctx)
{
	char name[NAMES_TABLE_BYTES];

	names_used(sql, used, ctx);
	for (struct own_names_scan s = {.sql = sql}; next(&s);) {
		bool references = token_is_word(s.before, "references");
		if ((references || is_subject(&s)) && token_name(s.t, true, name, sizeof name))
			(references ? stored : used)(ctx, name);
		if (!token_is_word(s.before, "create"))
			continue;
		bool view = token_is_word(s.t, "view");
		if (!view && !(token_is_word(s.t, "trigger") && token_seek(sql, &s.at, "ON _")))
			continue;
		size_t body = s.at;
		token_seek(sql, &s.at, view ? ";" : "; END");
		names_used(slice_of(sql.p + body, s.at - body), stored, ctx);
		s.t = (struct token){0};
	}
}
