/* Rewrites the parts of a statement into finders. SQLite has accepted the text, so its reserved
 * words and parentheses are enough to find the clauses. */
#include "agent/store/footprint/footprint_state.h"

#include "agent/store/schema/relations.h"
#include "common/proto/record.h"
#include "common/sql_token.h"

#include <stdlib.h>

#define WORDS_MAX 200000
#define CORES_MAX 64
#define CTES_MAX 32
#define DEPTH_MAX 16
#define NAME_BYTES 512

struct text_word {
	struct token token;
	uint32_t after; /* the next word; for "(", the one after its ")" */
	int param;	/* a parameter's number */
};

struct text_span {
	uint32_t from, to;
};

/* One SELECT, UPDATE or DELETE. `order` has its keywords and includes LIMIT; the others do not. */
struct query_core {
	struct text_span all, list, tables, where, order;
	bool target, limited, grouped;
	struct finder *found; /* its finder, if that has a statement */
};

struct rewriting {
	struct schema *schema;
	struct footprint *footprint;
	struct text_word *words; /* begins and ends with a TOKEN_END */
	uint32_t n;
	struct {
		uint64_t name;
		struct text_span text;
	} ctes[CTES_MAX];
	bool ctes_stay; /* they cannot be copied to the front of a finder */
	struct query_core cores[CORES_MAX];
	uint32_t ctes_n, cores_n;
	struct buf sql, key_columns;
	struct record_table def; /* of the table that was added last */
	bool unfit;		 /* `sql` would not give the same rows as the statement */
};

static bool is(const struct rewriting *w, uint32_t at, const char *word)
{
	return at < w->n && token_is_word(w->words[at].token, word);
}

static bool is_char(const struct rewriting *w, uint32_t at, char c)
{
	return at < w->n && token_is_char(w->words[at].token, c);
}

static bool is_any(const struct rewriting *w, uint32_t at, const char *const *words)
{
	return at < w->n && w->words[at].token.kind == TOKEN_WORD &&
	       token_is_any(w->words[at].token, words);
}

static bool is_subquery(const struct rewriting *w, uint32_t at)
{
	static const char *const starts[] = {"SELECT", "WITH", "VALUES", NULL};

	return is_char(w, at, '(') && is_any(w, at + 1, starts);
}

/* 0: it is no name. */
static uint64_t name_at(const struct rewriting *w, uint32_t at)
{
	char name[NAME_BYTES];

	return token_name(w->words[at].token, false, name, sizeof name) ? table_hash(name) : 0;
}

static bool is_cte(const struct rewriting *w, uint32_t at)
{
	for (uint32_t i = 0; i < w->ctes_n; i++)
		if (w->ctes[i].name == name_at(w, at))
			return true;
	return false;
}

/* --- words and clauses --- */

static int param_number(sqlite3_stmt *stmt, struct token t, int highest)
{
	char name[NAME_BYTES];

	if (t.text.n == 1)
		return highest + 1;
	sqlite3_snprintf(sizeof name, name, "%.*s", (int)t.text.n, (const char *)t.text.p);
	return name[0] == '?' ? atoi(name + 1) : sqlite3_bind_parameter_index(stmt, name);
}

/* false: too many words, or no memory. */
static bool split(struct rewriting *w, sqlite3_stmt *stmt)
{
	struct slice sql = slice_str(sqlite3_sql(stmt));
	uint32_t open = 0; /* until it is closed, its `after` is the enclosing parenthesis */
	size_t at = 0;
	int highest = 0;

	for (w->n = 1; token_next(sql, &at).kind != TOKEN_END;)
		w->n++;
	w->words = w->n <= WORDS_MAX ? calloc(w->n + 1, sizeof *w->words) : NULL;
	at = 0;
	for (uint32_t i = 1; w->words && i < w->n; i++) {
		struct text_word *word = &w->words[i];
		*word = (struct text_word){.token = token_next(sql, &at), .after = i + 1};
		if (word->token.kind == TOKEN_PARAM) {
			word->param = param_number(stmt, word->token, highest);
			highest = word->param > highest ? word->param : highest;
		} else if (is_char(w, i, '(')) {
			word->after = open;
			open = i;
		} else if (open && is_char(w, i, ')')) {
			uint32_t outer = w->words[open].after;
			w->words[open].after = i + 1;
			open = outer;
		}
	}
	return w->words && open == 0;
}

/* "name [(columns)] AS [NOT] [MATERIALIZED] (query)": returns its end, or 0. */
static uint32_t end_of_cte(const struct rewriting *w, uint32_t at)
{
	at = is_char(w, at + 1, '(') ? w->words[at + 1].after : at + 1;
	if (!is(w, at++, "AS"))
		return 0;
	at += is(w, at, "NOT");
	at += is(w, at, "MATERIALIZED");
	return is_subquery(w, at) ? w->words[at].after : 0;
}

static void add_cte(struct rewriting *w, struct text_span text)
{
	uint64_t name = name_at(w, text.from);

	/* A CTE cannot be copied into a finder if its name is ambiguous, or if it is recursive: the
	 * recursion may rely on an outer LIMIT to end. */
	w->ctes_stay |= is_cte(w, text.from) || schema_object(w->schema, name);
	for (uint32_t at = text.from + 1; at < text.to; at++)
		w->ctes_stay |= name_at(w, at) == name;
	w->ctes[w->ctes_n].name = name;
	w->ctes[w->ctes_n++].text = text;
}

static bool ends_core(const struct rewriting *w, uint32_t at, const struct query_core *c)
{
	static const char *const compounds[] = {"UNION", "EXCEPT", "INTERSECT", NULL};

	return at >= w->n || is_char(w, at, ')') || is_char(w, at, ';') ||
	       is_any(w, at, compounds) || (!c->target && is(w, at, "RETURNING")) ||
	       (is(w, at, "ON") && is(w, at + 1, "CONFLICT"));
}

static void read_core(const struct rewriting *w, uint32_t at, struct query_core *c)
{
	static const char *const compounds[] = {"UNION", "ALL", "EXCEPT", "INTERSECT", NULL};
	static const char *const others[] = {"GROUP", "HAVING", "SET", "RETURNING", NULL};
	struct text_span unused, *clause = is(w, at, "UPDATE") ? &c->tables : &c->list;

	*c = (struct query_core){.all.from = at, .target = !is(w, at, "SELECT")};
	c->grouped = is(w, at + 1, "DISTINCT") || is_any(w, at - 1, compounds);
	clause->from = at += is(w, at + 1, "OR") ? 3 : 1;
	for (; !ends_core(w, at, c); at = w->words[at].after) {
		struct text_span *next = NULL;
		if (is(w, at, "FROM") && !is(w, at - 1, "DISTINCT"))
			next = clause == &c->list ? &c->tables : &c->list; /* UPDATE … FROM */
		else if (is(w, at, "WHERE"))
			next = &c->where;
		else if (is(w, at, "ORDER") || is(w, at, "LIMIT"))
			next = &c->order;
		else if (is_any(w, at, others) || (is(w, at, "WINDOW") && is(w, at + 2, "AS")))
			next = &unused;
		c->limited |= is(w, at, "LIMIT");
		c->grouped |= next == &unused && !c->target;
		if (next && next != clause) {
			clause->to = at;
			clause = next;
			clause->from = next == &c->order ? at : at + 1;
		}
	}
	c->all.to = clause->to = at;
}

/* false: the statement is too complex. Outer cores come before those in them. */
static bool read_cores(struct rewriting *w)
{
	for (uint32_t at = 1; at < w->n; at++) {
		if (is(w, at, "IN") && !is_char(w, at + 1, '('))
			return false;
		if (end_of_cte(w, at) && name_at(w, at)) {
			if (w->ctes_n == CTES_MAX)
				return false;
			add_cte(w, (struct text_span){at, end_of_cte(w, at)});
		}
		if (is(w, at, "SELECT") || is(w, at, "DELETE") ||
		    (is(w, at, "UPDATE") && !is(w, at - 1, "DO"))) {
			if (w->cores_n == CORES_MAX)
				return false;
			read_core(w, at, &w->cores[w->cores_n]);
			w->cores_n += w->cores[w->cores_n].tables.to != 0;
		}
	}
	return true;
}

/* --- a finder's text --- */

/* Double quotes are replaced: around an unknown name they would silently make a string. */
static void put(struct rewriting *w, struct buf *b, const char *before, struct text_span s)
{
	char name[NAME_BYTES];

	if (s.from < s.to)
		buf_put_text(b, before);
	for (uint32_t at = s.from; at < s.to; at++) {
		struct token t = w->words[at].token, last = w->words[at - 1].token;
		w->unfit |= (w->ctes_stay && is_cte(w, at)) ||
			    (is_char(w, at + 1, '(') && footprint_volatility(t) == VOLATILE_ALWAYS);
		if (at > s.from && last.text.p + last.text.n != t.text.p)
			buf_put_text(b, " ");
		if (t.kind == TOKEN_PARAM)
			buf_printf(b, "?%d", w->words[at].param);
		else if (t.text.p[0] == '"' && token_name(t, false, name, sizeof name))
			buf_put_quoted(b, '`', slice_str(name));
		else
			buf_append(b, t.text.p, t.text.n);
	}
}

static int add_table(struct rewriting *w, uint32_t name, uint32_t alias, struct finder_keys *keys,
		     struct err *e)
{
	const struct schema_object *o = schema_object(w->schema, name_at(w, name));
	struct schema_table *table = NULL;
	struct record_table def;
	int code = o && o->root ? schema_table(w->schema, o->name, &table, e) : 0;

	if (!table || keys->n == FINDER_TABLES_MAX ||
	    !record_table_decode(buf_slice(&table->definition), &def)) {
		/* Other names are table-valued functions and SQLite's own tables. */
		w->footprint->opaque |= o || !name_at(w, name);
		return code;
	}
	uint32_t columns_n = table->rowid ? 1 : table->keys_n;
	for (uint32_t i = 0; i < columns_n; i++) {
		put(w, &w->key_columns, ",", (struct text_span){alias, alias + 1});
		buf_put_text(&w->key_columns, ".");
		buf_put_quoted(&w->key_columns, '`',
			       table->rowid ? def.rowid_name
					    : record_table_column(&def, table->keys[i]));
	}
	w->def = def;
	keys->tables[keys->n] = o->table;
	keys->columns[keys->n++] = (uint16_t)columns_n;
	return 0;
}

/* Finds the tables of a FROM clause. Subqueries and common table expressions have their own cores.
 */
static int add_tables(struct rewriting *w, struct text_span s, struct finder_keys *keys,
		      struct err *e)
{
	static const char *const no_alias[] = {"JOIN",	"LEFT",	   "RIGHT",   "FULL",
					       "INNER", "CROSS",   "NATURAL", "ON",
					       "USING", "INDEXED", "NOT",     NULL};
	int code = 0;

	for (uint32_t at = s.from; at < s.to && !code; at = w->words[at].after) {
		if ((at > s.from && !is_char(w, at - 1, ',') && !is(w, at - 1, "JOIN")) ||
		    is_subquery(w, at))
			continue;
		if (is_char(w, at, '(')) {
			code = add_tables(w, (struct text_span){at + 1, w->words[at].after - 1},
					  keys, e);
			continue;
		}
		at += is_char(w, at + 1, '.') ? 2 : 0;
		uint32_t alias = at + 1 + is(w, at + 1, "AS");
		bool aliased = alias < s.to && name_at(w, alias) && !is_any(w, alias, no_alias);
		code = add_table(w, at, aliased ? alias : at, keys, e);
	}
	return code;
}

static void put_ctes_for(struct rewriting *w, struct text_span s)
{
	while (s.from < s.to && !is_cte(w, s.from))
		s.from++;
	for (uint32_t i = 0; i < w->ctes_n && s.from < s.to && !w->ctes_stay; i++)
		put(w, &w->sql, i ? "," : "WITH ", w->ctes[i].text);
}

static void put_condition(struct rewriting *w, struct text_span where)
{
	put(w, &w->sql, " AND(", where);
	buf_put_text(&w->sql, where.to ? ")" : "");
}

static bool contains(struct text_span s, uint32_t at)
{
	return s.from <= at && at < s.to;
}

static bool is_parenthesized(const struct rewriting *w, struct text_span s)
{
	return is_char(w, s.from, '(') && w->words[s.from].after == s.to && !is_subquery(w, s.from);
}

/* Is it valid to split the condition at each AND outside of parentheses? */
static bool splits_at_and(const struct rewriting *w, struct text_span s)
{
	static const char *const no_conjunction[] = {"OR", "BETWEEN", "CASE", NULL};

	for (uint32_t at = s.from; at < s.to; at = w->words[at].after)
		if (is_any(w, at, no_conjunction))
			return false;
	return true;
}

static bool has_subquery(const struct rewriting *w, struct text_span s)
{
	while (s.from < s.to && !is_subquery(w, s.from))
		s.from++;
	return s.from < s.to;
}

/* Puts the conditions that select the rows for which the subquery at `word` is run, whatever its
 * result is. Later subqueries are left out too, or two false ones would hide each other's rows. */
static void put_earlier_conditions(struct rewriting *w, struct text_span s, uint32_t word,
				   int depth)
{
	if (s.to <= word || !has_subquery(w, s)) {
		put_condition(w, s);
		return;
	}
	if (depth > DEPTH_MAX || !splits_at_and(w, s))
		return;
	for (uint32_t at = s.from; at <= s.to; at = at < s.to ? w->words[at].after : at + 1) {
		if (at < s.to && !is(w, at, "AND"))
			continue;
		struct text_span part = {s.from, at};
		if (is_parenthesized(w, part))
			put_earlier_conditions(w, (struct text_span){part.from + 1, part.to - 1},
					       word, depth + 1);
		else if (part.to <= word || !has_subquery(w, part))
			put_condition(w, part);
		s.from = at + 1;
	}
}

/* Sets f->stmt if it can. `limits`: with ORDER BY and LIMIT, and the columns that they may name.
 * `outer`: joined with the core that this one is correlated with; or NULL. */
static int try_finder(struct rewriting *w, const struct query_core *c, bool limits,
		      const struct query_core *outer, struct finder *f, struct err *e)
{
	buf_clear(&w->sql);
	w->unfit = false;
	put_ctes_for(w, outer ? outer->all : c->all);
	if (limits && !c->target)
		put(w, &w->sql, "SELECT ", c->list);
	else
		buf_put_text(&w->sql, "SELECT 0");
	buf_put_text(&w->sql, buf_str(&w->key_columns));
	put(w, &w->sql, " FROM ", outer ? outer->tables : c->tables);
	if (outer || c->target)
		put(w, &w->sql, ",", outer ? c->tables : c->list);
	buf_put_text(&w->sql, " WHERE 1");
	put_condition(w, c->where);
	if (outer && contains(outer->where, c->all.from))
		put_earlier_conditions(w, outer->where, c->all.from, 0);
	else if (outer)
		put_condition(w, outer->where);
	if (limits) {
		put(w, &w->sql, " ", c->order);
		buf_put_text(&w->sql, c->limited ? "" : " LIMIT 1");
	}
	if (!buf_ok(&w->sql) || !buf_ok(&w->key_columns))
		return err_set(e, ERR_NOMEM, "no memory to find a statement's rows");
	int code =
		w->unfit ? 0 : footprint_prepare_finder(w->schema, buf_str(&w->sql), limits, f, e);
	f->unfiltered = f->stmt && !limits && !c->where.to && f->keys.n == 1 &&
			c->tables.to - c->tables.from <= 3;
	return code;
}

static void add_equalities(const struct rewriting *w, struct text_span s, struct finder *f,
			   int depth);

/* "[table.]column = ?", or conditions in parentheses. */
static void add_equality(const struct rewriting *w, struct text_span s, struct finder *f, int depth)
{
	uint32_t at = s.from + (is_char(w, s.from + 1, '.') ? 2 : 0);
	char name[NAME_BYTES];

	if (is_parenthesized(w, s))
		add_equalities(w, (struct text_span){s.from + 1, s.to - 1}, f, depth + 1);
	if (at + 3 != s.to || !is_char(w, at + 1, '=') || !w->words[at + 2].param ||
	    f->equalities_n == FINDER_EQUALITIES_MAX ||
	    !token_name(w->words[at].token, false, name, sizeof name))
		return;
	f->equalities[f->equalities_n].column = relations_column(&w->def, name);
	f->equalities[f->equalities_n].param = w->words[at + 2].param;
	f->equalities_n += f->equalities[f->equalities_n].column != RELATIONS_NO_COLUMN;
}

static void add_equalities(const struct rewriting *w, struct text_span s, struct finder *f,
			   int depth)
{
	if (depth > DEPTH_MAX || !splits_at_and(w, s))
		return;
	for (uint32_t at = s.from; at < s.to; at = w->words[at].after) {
		if (is(w, at, "AND")) {
			add_equality(w, (struct text_span){s.from, at}, f, depth);
			s.from = at + 1;
		}
	}
	add_equality(w, s, f, depth);
}

static int make_finder(struct rewriting *w, struct query_core *c, struct finder *f, struct err *e)
{
	bool exists = c->all.from > 2 && is(w, c->all.from - 2, "EXISTS");
	const struct query_core *outer = NULL, *in_where_of = NULL;
	bool in_change = false;

	*f = (struct finder){.role = c->target ? FINDER_TARGET : FINDER_SOURCE};
	for (const struct query_core *other = w->cores; other < c; other++) {
		if (contains(other->all, c->all.from))
			outer = other;
		if (other->found && contains(other->where, c->all.from))
			in_where_of = other;
		in_change |= other->target;
	}
	if (in_where_of)
		f->role = FINDER_CONDITION;
	buf_clear(&w->key_columns);
	int code = add_tables(w, c->tables, &f->keys, e);
	if (!code && c->target && c->list.to > c->list.from)
		code = add_tables(w, c->list, &f->keys, e);
	if (code || f->keys.n == 0)
		return code;
	if ((c->limited || exists) && !c->grouped)
		code = try_finder(w, c, true, NULL, f, e);
	if (!code && !f->stmt)
		code = try_finder(w, c, false, NULL, f, e);
	/* The join has no LIMIT, so it could read far more than the statement does. */
	if (!code && !f->stmt && outer && (!in_where_of || (in_change && !outer->limited)))
		code = try_finder(w, c, false, outer, f, e);
	c->found = f->stmt ? f : NULL;
	if (!f->stmt && in_where_of && in_where_of->target)
		in_where_of->found->has_unlocked_subquery = true;
	if (w->cores_n == 1 && !w->ctes_n && f->keys.n == 1 && c->tables.to - c->tables.from <= 3)
		add_equalities(w, c->where, f, 0);
	return code;
}

int footprint_rewrite(struct schema *s, sqlite3_stmt *stmt, struct footprint *f, struct err *e)
{
	struct rewriting w = {.schema = s, .footprint = f};
	int code = 0;

	w.ctes_stay = f->given_n; /* INSERT IGNORE's search for parents needs no finder */
	buf_init(&w.sql, 2 * SQL_REQUEST_BYTES_MAX);
	buf_init(&w.key_columns, SQL_REQUEST_BYTES_MAX);
	if (split(&w, stmt) && read_cores(&w))
		f->finders = calloc(w.cores_n + 1, sizeof *f->finders);
	f->opaque = !f->finders;
	for (uint32_t i = 0; f->finders && i < w.cores_n && !code; i++) {
		code = make_finder(&w, &w.cores[i], &f->finders[f->finders_n], e);
		f->finders_n += f->finders[f->finders_n].keys.n > 0;
	}
	buf_done(&w.sql);
	buf_done(&w.key_columns);
	free(w.words);
	return code;
}
