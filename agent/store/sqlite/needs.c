#include "agent/store/sqlite/needs.h"

#include "common/mysql/marks.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"
#include "common/sqlite/sql_reads.h"

#include <strings.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

struct needs_scan {
	struct slice sql;
	size_t at;
	struct token t; /* the current one */
};

static void advance(struct needs_scan *s)
{
	s->t = token_next(s->sql, &s->at);
}

static struct token ahead(const struct needs_scan *s)
{
	return token_peek(s->sql, s->at);
}

static bool take(struct needs_scan *s, const char *word)
{
	bool found = token_is_word(s->t, word);

	if (found)
		advance(s);
	return found;
}

/* Advances to the next token that is one of `words`. false: there is none. */
static bool find(struct needs_scan *s, const char *const *words)
{
	while (s->t.kind != TOKEN_END && !token_is_any(s->t, words))
		advance(s);
	return s->t.kind != TOKEN_END;
}

static bool has(struct needs_scan s, const char *const *words)
{
	return find(&s, words);
}

bool needs_select(const char *table)
{
	static const char *const definitions[] = {
		"sqlite_master",      "sqlite_schema",	    "pragma_table_info",
		"pragma_table_xinfo", "pragma_table_list",  "pragma_index_list",
		"pragma_index_info",  "pragma_index_xinfo", "pragma_foreign_key_list",
	};

	for (size_t i = 0; i < sizeof definitions / sizeof definitions[0]; i++)
		if (strcasecmp(table, definitions[i]) == 0)
			return false;
	return true;
}

/* The privileges of all remaining verbs. Verbs are reserved words, except for REPLACE. */
static uint32_t of_verbs(struct needs_scan s)
{
	struct token before = {0};
	uint32_t needs = 0;

	for (; s.t.kind != TOKEN_END; before = s.t, advance(&s)) {
		if (token_is_word(s.t, "INSERT"))
			needs |= PRIVILEGE_INSERT;
		else if (token_is_word(s.t, "UPDATE"))
			needs |= PRIVILEGE_UPDATE;
		else if (token_is_word(s.t, "DELETE"))
			needs |= PRIVILEGE_DELETE;
		else if (token_is_word(s.t, "REPLACE") && token_is_word(ahead(&s), "INTO"))
			needs |= PRIVILEGE_INSERT | PRIVILEGE_DELETE;
		else if (token_is_word(s.t, "REPLACE") && token_is_word(before, "OR") &&
			 !token_is_char(ahead(&s), '('))
			needs |= PRIVILEGE_DELETE;
	}
	return needs;
}

/* Moves past a list of names in parentheses, if one begins here. */
static void skip_names(struct needs_scan *s)
{
	if (!token_is_char(s->t, '('))
		return;
	do {
		advance(s);
		advance(s);
	} while (token_is_char(s->t, ','));
	if (token_is_char(s->t, ')'))
		advance(s);
}

/* Moves past the verb, its table and the names of the columns to insert. */
static void skip_target(struct needs_scan *s)
{
	advance(s);
	if (take(s, "OR"))
		advance(s);
	if (!take(s, "INTO"))
		take(s, "FROM");
	advance(s);
	if (token_is_char(s->t, '.') || token_is_word(s->t, "AS")) {
		advance(s);
		advance(s);
	}
	skip_names(s);
}

/* Whether the rest of a change has a name that may be a column which it reads. */
static bool names_column(struct needs_scan s)
{
	const char *const *reserved = WORDS(
		"VALUES", "DEFAULT", "SELECT", "UNION", "ALL", "WHERE", "LIMIT", "SET", "NULL",
		"TRUE", "FALSE", "AND", "OR", "NOT", "IS", "IN", "BETWEEN", "CASE", "WHEN", "THEN",
		"ELSE", "NOTHING", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP");
	bool assigns = false, target = false;
	int depth = 0;

	while (s.t.kind != TOKEN_END) {
		if (take(&s, "ON") && take(&s, "CONFLICT")) {
			skip_names(&s);
			take(&s, "DO");
			continue;
		}
		struct token t = s.t;
		advance(&s);
		bool blob = token_is_word(t, "x") && s.t.kind == TOKEN_STRING;
		bool name = t.kind == TOKEN_QUOTED || (t.kind == TOKEN_WORD && !blob) ||
			    (t.kind == TOKEN_STRING && token_is_char(s.t, '.'));
		if (name && !target && !token_is_char(s.t, '(') && !token_is_any(t, reserved))
			return true;
		depth += token_is_char(t, '(') - token_is_char(t, ')');
		if (depth == 0 && token_is_any(t, WORDS("SET", "WHERE", "LIMIT")))
			assigns = token_is_word(t, "SET");
		target =
			assigns && depth == 0 && (token_is_word(t, "SET") || token_is_char(t, ','));
	}
	return false;
}

/* Whether a table is named from here on: after FROM, or as in `5 IN t`. */
static bool names_table(struct needs_scan s)
{
	for (; s.t.kind != TOKEN_END; advance(&s))
		if (token_is_word(s.t, "FROM") ||
		    (token_is_word(s.t, "IN") && !token_is_char(ahead(&s), '(')))
			return true;
	return false;
}

static uint32_t of_change(struct needs_scan s, bool reads_rows)
{
	uint32_t needs = of_verbs(s);
	bool upsert = needs & PRIVILEGE_INSERT && needs & PRIVILEGE_UPDATE;

	if (upsert || token_is_word(s.t, "WITH") || has(s, WORDS("RETURNING")))
		return needs | PRIVILEGE_SELECT;
	skip_target(&s);
	return names_table(s) || (reads_rows && names_column(s)) ? needs | PRIVILEGE_SELECT : needs;
}

uint32_t needs_of_target(struct slice sql)
{
	struct needs_scan s = {.sql = sql};

	advance(&s);
	uint32_t needs = of_verbs(s);
	if (has(s, WORDS("RETURNING")))
		return needs | PRIVILEGE_SELECT;
	if (needs & PRIVILEGE_INSERT)
		return needs & PRIVILEGE_UPDATE ? needs | PRIVILEGE_SELECT : needs;
	skip_target(&s);
	return names_table(s) || names_column(s) ? needs | PRIVILEGE_SELECT : needs;
}

static uint32_t of_create(struct needs_scan s)
{
	/* The planner trusts MySQL's definition in such a mark, whatever SQLite's says. */
	if (slice_has(s.sql, MARK_NOTE) || slice_has(s.sql, MARK_ROUTINE))
		return PRIVILEGES_OF_SQL;
	if (take(&s, "VIRTUAL")) /* it may show the content of another table */
		return PRIVILEGE_CREATE | PRIVILEGE_SELECT;
	if (take(&s, "UNIQUE") || take(&s, "INDEX"))
		return PRIVILEGE_INDEX;
	if (take(&s, "VIEW"))
		return PRIVILEGE_CREATE_VIEW | PRIVILEGE_SELECT;
	if (take(&s, "TRIGGER")) {
		/* Skip the first verb: it names the trigger's event, not an action. */
		find(&s, WORDS("INSERT", "UPDATE", "DELETE"));
		advance(&s);
		return PRIVILEGE_TRIGGER | PRIVILEGE_SELECT | of_verbs(s);
	}
	if (!has(s, WORDS("SELECT", "VALUES")))
		return PRIVILEGE_CREATE;
	return PRIVILEGE_CREATE | PRIVILEGE_INSERT | (names_table(s) ? PRIVILEGE_SELECT : 0u);
}

static uint32_t of_alter(struct needs_scan s)
{
	while (find(&s, WORDS("RENAME")) && take(&s, "RENAME"))
		if (take(&s, "TO"))
			return PRIVILEGE_ALTER | PRIVILEGE_DROP | PRIVILEGE_CREATE |
			       PRIVILEGE_INSERT;
	return PRIVILEGE_ALTER;
}

static uint32_t of_schema(struct needs_scan s)
{
	if (take(&s, "CREATE"))
		return of_create(s);
	if (take(&s, "ALTER"))
		return of_alter(s);
	if (take(&s, "DROP"))
		return take(&s, "INDEX")     ? PRIVILEGE_INDEX
		       : take(&s, "TRIGGER") ? PRIVILEGE_TRIGGER
					     : PRIVILEGE_DROP;
	if (take(&s, "ANALYZE") || take(&s, "REINDEX"))
		return PRIVILEGE_SELECT | PRIVILEGE_INSERT;
	return PRIVILEGES_OF_SQL;
}

/* These functions read the table that an argument names. */
static bool searches(struct needs_scan s)
{
	char name[sizeof SQL_CHECK_TABLE];

	for (; s.t.kind != TOKEN_END; advance(&s))
		if (token_name(s.t, false, name, sizeof name) &&
		    (strncasecmp(name, "my_spelling", 11) == 0 ||
		     strcasecmp(name, SQL_CHECK_TABLE) == 0))
			return true;
	return false;
}

/* SQLite reads $a(…) as one parameter, whatever is in the parentheses, so quotes there would hide
 * words from this scan. */
static bool has_tcl_parameter(struct needs_scan s)
{
	for (; s.t.kind != TOKEN_END; advance(&s))
		if (token_is_char(s.t, '#') ||
		    (s.t.kind == TOKEN_PARAM && s.at < s.sql.n && s.sql.p[s.at] == '('))
			return true;
	return false;
}

/* my_trigger() runs the writes of a trigger, with any values (interpreter.h), and my_require()
 * reveals the privileges of others. */
static bool runs_program(struct needs_scan s)
{
	for (; s.t.kind != TOKEN_END; advance(&s))
		if ((token_is_name(s.t, false, slice_str("my_trigger")) ||
		     token_is_name(s.t, false, slice_str("my_require"))) &&
		    token_is_char(ahead(&s), '('))
			return true;
	return false;
}

static uint32_t of_statement(const struct statement *st)
{
	struct needs_scan s = {.sql = slice_str(sqlite3_sql(st->stmt))};

	do
		advance(&s);
	while (token_is_char(s.t, ';'));
	uint32_t needs = searches(s) ? PRIVILEGE_SELECT : 0;
	if (has_tcl_parameter(s) || runs_program(s))
		return PRIVILEGES_OF_SQL;
	if (st->kind == STATEMENT_SETTING)
		return PRIVILEGE_ALTER;
	/* Also DROP … IF EXISTS with nothing to drop, which is no schema change for SQLite. */
	if (st->kind == STATEMENT_SCHEMA || token_is_any(s.t, WORDS("CREATE", "DROP", "ALTER")))
		return needs | of_schema(s);
	if (st->kind == STATEMENT_WRITE && of_verbs(s))
		return needs | of_change(s, st->reads_rows);
	if (st->kind == STATEMENT_WRITE)
		return PRIVILEGES_OF_SQL;
	return st->reads_rows || has(s, WORDS("USING", "NATURAL")) ? PRIVILEGE_SELECT : needs;
}

int needs_refuse(uint32_t needed, uint32_t denied, struct err *e)
{
	struct buf names;

	if (!(needed & denied))
		return 0;
	buf_init(&names, ERR_TEXT_MAX);
	privileges_print(needed & denied, ", ", &names);
	bool reader = denied == (PRIVILEGES_OF_SQL & ~(uint32_t)PRIVILEGE_SELECT);
	err_set(e, ERR_AUTH, "%s command denied%s; SHOW GRANTS lists the user's privileges",
		buf_str(&names),
		reader ? ": this user may only read this namespace"
		       : " to this user in this namespace");
	buf_done(&names);
	return ERR_AUTH;
}

int needs_check(struct statement *st, uint32_t denied, struct err *e)
{
	if (!st->needs_known) {
		st->needs = of_statement(st);
		st->needs_known = true;
	}
	return needs_refuse(st->needs, denied, e);
}
