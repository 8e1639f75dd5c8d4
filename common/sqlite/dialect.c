#include "common/sqlite/dialect.h"

#include "common/sql_token.h"
#include "common/sqlite/nesting.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define LEVELS_MAX 2600 /* of parentheses: more than SQLite's parser accepts */
#define NAME_BYTES 32
#define ARGUMENTS_OLD_MAX 127
#define MANY UINT16_MAX

/* A function, or one of its forms, with the minor version that added it. A name that ends with an
 * underscore is a prefix. */
static const struct {
	const char *name;
	uint16_t least, most; /* arguments */
	uint8_t since, options;
	const char *what; /* NULL: its name */
} functions[] = {
	{"unhex", 2, 2, 41, 0, "unhex() with two arguments"},
	{"json_error_position", 0, MANY, 42, 0, NULL},
	{"timediff", 0, MANY, 43, 0, NULL},
	{"string_agg", 0, MANY, 44, 0, NULL},
	{"json_valid", 2, 2, 45, 0, "json_valid() with two arguments"},
	{"jsonb", 0, MANY, 45, 0, NULL},
	{"jsonb_array", 0, MANY, 45, 0, NULL},
	{"jsonb_extract", 0, MANY, 45, 0, NULL},
	{"jsonb_group_array", 0, MANY, 45, 0, NULL},
	{"jsonb_group_object", 0, MANY, 45, 0, NULL},
	{"jsonb_insert", 0, MANY, 45, 0, NULL},
	{"jsonb_object", 0, MANY, 45, 0, NULL},
	{"jsonb_patch", 0, MANY, 45, 0, NULL},
	{"jsonb_remove", 0, MANY, 45, 0, NULL},
	{"jsonb_replace", 0, MANY, 45, 0, NULL},
	{"jsonb_set", 0, MANY, 45, 0, NULL},
	{"json_pretty", 0, MANY, 46, 0, NULL},
	{"fts5_get_locale", 0, MANY, 47, 0, NULL},
	{"fts5_locale", 0, MANY, 47, 0, NULL},
	{"fts5_insttoken", 0, MANY, 48, 0, NULL},
	{"if", 2, 3, 48, 0, NULL},
	{"iif", 2, 2, 48, 0, "iif() with two arguments"},
	{"if", 4, MANY, 49, 0, "if() with more than three arguments"},
	{"iif", 4, MANY, 49, 0, "iif() with more than three arguments"},
	{"unistr", 0, MANY, 50, 0, NULL},
	{"unistr_quote", 0, MANY, 50, 0, NULL},
	{"jsonb_each", 0, MANY, 51, 0, NULL},
	{"jsonb_tree", 0, MANY, 51, 0, NULL},
	{"median", 0, MANY, 51, SQLITE_WITH_PERCENTILE, NULL},
	{"percentile", 0, MANY, 51, SQLITE_WITH_PERCENTILE, NULL},
	{"percentile_cont", 0, MANY, 51, SQLITE_WITH_PERCENTILE, NULL},
	{"percentile_disc", 0, MANY, 51, SQLITE_WITH_PERCENTILE, NULL},
	{"json_array_insert", 0, MANY, 53, 0, NULL},
	{"jsonb_array_insert", 0, MANY, 53, 0, NULL},
	{"geopoly_", 0, MANY, 40, SQLITE_WITH_GEOPOLY, "a geopoly function"},
};

/* Modifiers of the date functions, by their beginnings. Older versions return NULL. */
static const struct {
	const char *text;
	uint8_t since;
} modifiers[] = {
	{"subsec", 42}, {"ceiling", 46}, {"floor", 46}, {"end of", 54}, {"weekday -", 54},
};

/* FTS5 accepts any prefix of an option's name, and uses the first match in this order. */
static const struct {
	const char *name;
	uint8_t since;
} fts5_options[] = {
	{"prefix", 0},
	{"tokenize", 0},
	{"content", 0},
	{"contentless_delete", 43},
	{"contentless_unindexed", 47},
	{"content_rowid", 0},
	{"columnsize", 0},
	{"locale", 47},
	{"detail", 0},
	{"tokendata", 45},
};

enum callee { NO_CALL, CALL, CALL_DATE, CALL_STRFTIME, CALL_PRINTF };

/* An open parenthesis. */
struct paren_level {
	uint32_t name_at; /* of the function, in the text */
	uint16_t commas;
	uint8_t callee;
	bool query; /* it has a SELECT */
};

struct dialect_scan {
	struct slice sql;
	size_t at;
	struct token t, before[4]; /* before[0] is the previous one */
	bool trigger, index;
	sqlite_need_found *found;
	void *ctx;
	struct err *e;
	int code;
	size_t depth;
	struct paren_level levels[LEVELS_MAX];
};

static void report(struct dialect_scan *s, struct sqlite_need need, const char *format,
		   const char *detail)
{
	snprintf(need.what, sizeof need.what, format, detail);
	if (!s->code)
		s->code = s->found(s->ctx, &need, s->e);
}

static struct sqlite_need since(unsigned minor)
{
	return (struct sqlite_need){.since = SQLITE_3(minor)};
}

static struct sqlite_need syntax(unsigned minor)
{
	return (struct sqlite_need){.since = SQLITE_3(minor), .lack = SQLITE_LACK_SYNTAX};
}

static bool is_named(struct token t, const char *name)
{
	return token_is_name(t, true, slice_str(name));
}

/* --- calls --- */

/* Whether an expression may follow the token. Elsewhere, a name before a parenthesis is that of a
 * table, a view or a type. */
static bool precedes_expression(const struct dialect_scan *s, struct token t)
{
	static const char *const words[] = {
		"SELECT", "DISTINCT", "ALL",   "WHERE",	  "AND",    "OR",    "NOT",    "CASE",
		"WHEN",	  "THEN",     "ELSE",  "BY",	  "HAVING", "IS",    "IN",     "LIKE",
		"GLOB",	  "REGEXP",   "MATCH", "BETWEEN", "ESCAPE", "LIMIT", "OFFSET", "FROM",
		"JOIN",	  "ROWS",     "RANGE", "GROUPS",  NULL};

	if (t.kind == TOKEN_OTHER)
		return !token_is_char(t, '.');
	return token_is_any(t, words) || (!s->index && token_is_word(t, "ON"));
}

static enum callee callee_of(const struct dialect_scan *s)
{
	static const char *const keywords[] = {"IN", "VALUES", "SET", "USING", "OVER", "AS", NULL};
	static const char *const dates[] = {"date", "time", "datetime", "julianday", "unixepoch"};
	struct token name = s->before[0];

	if ((name.kind != TOKEN_WORD && name.kind != TOKEN_QUOTED) ||
	    token_is_any(name, keywords) || precedes_expression(s, name) ||
	    !precedes_expression(s, s->before[1]))
		return NO_CALL;
	for (size_t i = 0; i < COUNT(dates); i++)
		if (is_named(name, dates[i]))
			return CALL_DATE;
	if (is_named(name, "strftime"))
		return CALL_STRFTIME;
	return is_named(name, "printf") || is_named(name, "format") ? CALL_PRINTF : CALL;
}

/* Whether the parenthesis that just ended held the columns of a common table expression. */
static bool names_columns(const struct dialect_scan *s)
{
	return token_follows(s->sql, s->at, "AS (") || token_follows(s->sql, s->at, "AS NOT") ||
	       token_follows(s->sql, s->at, "AS MATERIALIZED (");
}

static void end_call(struct dialect_scan *s, const struct paren_level *l)
{
	unsigned arguments = token_is_char(s->before[0], '(') ? 0 : l->commas + 1u;
	struct sqlite_need need = {.lack = SQLITE_LACK_FUNCTION};
	char name[NAME_BYTES];

	if (l->query || names_columns(s))
		return;
	if (arguments > ARGUMENTS_OLD_MAX)
		report(s, syntax(48), "%s", "a call with more than 127 arguments");
	if (!token_name(token_peek(s->sql, l->name_at), false, name, sizeof name))
		return;
	for (size_t i = 0; i < COUNT(functions); i++) {
		size_t n = strlen(functions[i].name);
		if (strncasecmp(name, functions[i].name, n + (functions[i].name[n - 1] != '_')) ||
		    arguments < functions[i].least || arguments > functions[i].most)
			continue;
		need.since = SQLITE_3(functions[i].since);
		need.options = functions[i].options;
		if (functions[i].what)
			report(s, need, "%s", functions[i].what);
		else
			report(s, need, "%s()", functions[i].name);
	}
}

/* --- literal arguments --- */

static void scan_modifier(struct dialect_scan *s, struct slice text, bool first)
{
	size_t n = 1;

	/* Only 'subsec' can also stand for the current time. */
	for (size_t i = 0; i < (first ? 1 : COUNT(modifiers)); i++)
		if (slice_begins_nocase(text, modifiers[i].text))
			report(s, since(modifiers[i].since), "the date modifier '%s'",
			       modifiers[i].text);
	if (first || text.n == 0 || (text.p[0] != '+' && text.p[0] != '-'))
		return;
	while (n < text.n && isdigit(text.p[n]))
		n++;
	if (n > 1 && n < text.n && text.p[n] == '-')
		report(s, since(43), "%s", "a date modifier of the form '+YYYY-MM-DD'");
}

static void scan_format(struct dialect_scan *s, struct slice text, enum callee callee)
{
	for (size_t i = 0; i < text.n; i++) {
		bool comma = false, alternate = false;
		if (text.p[i] != '%')
			continue;
		while (++i < text.n && callee == CALL_PRINTF &&
		       strchr("-+ #!,.*l0123456789", text.p[i])) {
			comma |= text.p[i] == ',';
			alternate |= text.p[i] == '#';
		}
		const char letter[] = {(char)(i < text.n && text.p[i] ? text.p[i] : '%'), 0};
		if (callee == CALL_STRFTIME && strpbrk(letter, "eFIklpPRTu"))
			report(s, since(44), "the format %%%s of strftime()", letter);
		else if (callee == CALL_STRFTIME && strpbrk(letter, "gGUV"))
			report(s, since(46), "the format %%%s of strftime()", letter);
		else if (comma && strpbrk(letter, "fgG"))
			report(s, since(42), "the format %%,%s of printf()", letter);
		else if (alternate && strpbrk(letter, "qQ"))
			report(s, since(50), "the format %%#%s of printf()", letter);
		else if (callee == CALL_PRINTF && strpbrk(letter, "jJ"))
			report(s, since(54), "the format %%%s of printf()", letter);
	}
}

static void scan_string(struct dialect_scan *s, const struct paren_level *l)
{
	struct slice text = slice_of(s->t.text.p + 1, s->t.text.n < 2 ? 0 : s->t.text.n - 2);

	if (l->callee == CALL_DATE)
		scan_modifier(s, text, l->commas == 0);
	else if (l->callee == CALL_STRFTIME && l->commas > 0)
		scan_modifier(s, text, l->commas == 1);
	else if ((l->callee == CALL_STRFTIME || l->callee == CALL_PRINTF) && l->commas == 0)
		scan_format(s, text, l->callee);
}

/* --- syntax --- */

/* RAISE(ABORT, message) used to take only a string or a name. */
static void scan_raise(struct dialect_scan *s)
{
	size_t at = s->at;

	if (!token_is_char(token_next(s->sql, &at), '(') ||
	    token_next(s->sql, &at).kind != TOKEN_WORD ||
	    !token_is_char(token_next(s->sql, &at), ','))
		return;
	struct token message = token_next(s->sql, &at);
	if (message.kind == TOKEN_OTHER || token_is_word(message, "NULL") ||
	    !token_is_char(token_next(s->sql, &at), ')'))
		report(s, syntax(47), "%s", "RAISE with an expression as its message");
}

/* Whether the previous token is the table that an INSERT, UPDATE or DELETE changes. */
static bool follows_target(const struct dialect_scan *s)
{
	const struct token *b = s->before;

	return token_is_word(b[1], "INTO") || token_is_word(b[1], "UPDATE") ||
	       (token_is_word(b[1], "FROM") && token_is_word(b[2], "DELETE")) ||
	       (token_is_word(b[2], "OR") && token_is_word(b[3], "UPDATE"));
}

static void scan_word(struct dialect_scan *s, struct paren_level *l)
{
	if (token_is_word(s->t, "SELECT"))
		l->query = true;
	else if (token_is_word(s->t, "ORDER") && l->callee != NO_CALL && !l->query)
		report(s, syntax(44), "%s", "ORDER BY in an aggregate function");
	else if (token_is_word(s->t, "RAISE") && precedes_expression(s, s->before[0]))
		scan_raise(s);
	else if (s->trigger && token_is_word(s->t, "AS") && follows_target(s))
		report(s, syntax(53), "%s", "an alias for the table that a trigger changes");
}

/* Whether the minus sign follows -> or ->>. */
static bool follows_arrow(const struct dialect_scan *s)
{
	const struct token *b = s->before;

	return token_is_char(b[0], '>') &&
	       (token_is_char(b[1], '-') || (token_is_char(b[1], '>') && token_is_char(b[2], '-')));
}

static bool has_separator(const struct dialect_scan *s)
{
	const uint8_t *after = s->sql.p + s->at;

	return isdigit(s->t.text.p[0]) && s->at + 1 < s->sql.n && after[0] == '_' &&
	       isxdigit(after[1]);
}

static void scan_token(struct dialect_scan *s)
{
	struct paren_level *l = &s->levels[s->depth < LEVELS_MAX ? s->depth : LEVELS_MAX - 1];

	if (s->t.kind == TOKEN_WORD) {
		scan_word(s, l);
	} else if (s->t.kind == TOKEN_STRING) {
		scan_string(s, l);
	} else if (token_is_char(s->t, '(')) {
		enum callee callee = callee_of(s);
		if (++s->depth < LEVELS_MAX)
			l[1] = (struct paren_level){
				.callee = (uint8_t)callee,
				.name_at = callee ? (uint32_t)(s->before[0].text.p - s->sql.p) : 0};
	} else if (token_is_char(s->t, ')') && s->depth > 0) {
		if (s->depth-- < LEVELS_MAX && l->callee != NO_CALL)
			end_call(s, l);
	} else if (token_is_char(s->t, ',')) {
		l->commas = (uint16_t)(l->commas + (l->commas < MANY - 1));
	} else if (token_is_char(s->t, '-') && follows_arrow(s)) {
		report(s, since(47), "%s", "a negative array index after -> or ->>");
	} else if (has_separator(s)) {
		report(s, syntax(46), "%s", "an underscore in a number");
	}
}

/* --- whole statements --- */

/* Moves past `name` or `schema.name`. */
static void skip_name(struct slice sql, size_t *at)
{
	token_next(sql, at);
	if (token_is_char(token_peek(sql, *at), '.')) {
		token_next(sql, at);
		token_next(sql, at);
	}
}

static bool is_rowid(struct token t)
{
	return is_named(t, "rowid") || is_named(t, "_rowid_") || is_named(t, "oid");
}

/* `at` is after ALTER TABLE. */
static void scan_alter(struct dialect_scan *s, size_t at)
{
	skip_name(s->sql, &at);
	struct token verb = token_next(s->sql, &at);
	bool renames = token_is_word(verb, "RENAME");

	if (token_is_word(verb, "ALTER"))
		report(s, since(53), "%s", "ALTER TABLE ... ALTER COLUMN");
	else if (token_take(s->sql, &at, "CONSTRAINT") || token_take(s->sql, &at, "CHECK"))
		report(s, since(53), "ALTER TABLE ... %s CONSTRAINT",
		       token_is_word(verb, "ADD") ? "ADD" : "DROP");
	else if (!renames || !token_take(s->sql, &at, "TO")) {
		token_take(s->sql, &at, "COLUMN");
		if (is_rowid(token_next(s->sql, &at)) ||
		    (renames && token_take(s->sql, &at, "TO") && is_rowid(token_next(s->sql, &at))))
			report(s, (struct sqlite_need){.until = SQLITE_3(54)}, "%s",
			       "ALTER TABLE of a column named rowid, oid or _rowid_");
	}
}

static bool contains(struct slice text, const char *word)
{
	for (size_t i = 0; i < text.n; i++)
		if (slice_begins_nocase(slice_from(text, i), word))
			return true;
	return false;
}

static void scan_fts5_option(struct dialect_scan *s, struct token name, struct token value)
{
	size_t i = 0;

	while (i < COUNT(fts5_options) &&
	       strncasecmp(fts5_options[i].name, (const char *)name.text.p, name.text.n) != 0)
		i++;
	if (i < COUNT(fts5_options) && fts5_options[i].since)
		report(s, syntax(fts5_options[i].since), "the FTS5 option %s",
		       fts5_options[i].name);
	else if (contains(value.text, "trigram") && contains(value.text, "remove_diacritics"))
		report(s, since(45), "%s", "remove_diacritics for the trigram tokenizer");
}

/* `at` is after CREATE VIRTUAL. The arguments are not SQL. */
static void scan_virtual(struct dialect_scan *s, size_t at)
{
	struct token t, before = {0};

	token_seek(s->sql, &at, "USING");
	t = token_next(s->sql, &at);
	if (is_named(t, "geopoly"))
		report(s, (struct sqlite_need){.options = SQLITE_WITH_GEOPOLY}, "%s",
		       "a geopoly table");
	if (!is_named(t, "fts5"))
		return;
	for (; (t = token_next(s->sql, &at)).kind != TOKEN_END; before = t)
		if (token_is_char(t, '=') && before.kind == TOKEN_WORD)
			scan_fts5_option(s, before, token_peek(s->sql, at));
}

int dialect_scan(struct slice sql, sqlite_need_found *found, void *ctx, struct err *e)
{
	struct dialect_scan s = {.sql = sql, .found = found, .ctx = ctx, .e = e};
	size_t at = 0;
	struct token first = token_next(sql, &at), second = token_next(sql, &at);

	if (token_is_word(first, "CREATE") && token_is_word(second, "VIRTUAL")) {
		scan_virtual(&s, at);
		return s.code;
	}
	if (token_is_word(first, "ALTER"))
		scan_alter(&s, at);
	if (token_is_word(first, "REINDEX") && is_named(second, "EXPRESSIONS"))
		report(&s, since(53), "%s", "REINDEX EXPRESSIONS");
	s.trigger = token_is_word(second, "TRIGGER");
	s.index = token_is_word(second, "INDEX") || token_is_word(second, "UNIQUE");
	while (!s.code && (s.t = token_next(sql, &s.at)).kind != TOKEN_END) {
		scan_token(&s);
		memmove(s.before + 1, s.before, sizeof s.before - sizeof s.before[0]);
		s.before[0] = s.t;
	}
	if (!s.code && nesting_is_deep(sql))
		report(&s, since(46), "%s", "so deep a nesting of expressions or queries");
	return s.code;
}

static bool is_plain_alter(struct slice sql, size_t at)
{
	static const char *const verbs[] = {"ADD", "DROP", "RENAME", NULL};
	static const char *const others[] = {"CONSTRAINT", "PRIMARY", "UNIQUE",
					     "FOREIGN",	   "IF",      NULL};

	skip_name(sql, &at);
	if (!token_is_any(token_next(sql, &at), verbs))
		return false;
	token_take(sql, &at, "COLUMN");
	return !token_is_any(token_next(sql, &at), others);
}

bool dialect_is_plain(struct slice sql)
{
	static const char *const whole[] = {"DROP", "ANALYZE", "REINDEX", NULL};
	static const char *const objects[] = {"TABLE", "INDEX", "UNIQUE", NULL};
	static const char *const expressions[] = {"AS", "CHECK", "WHERE", NULL};
	size_t at = 0, depth = 0;
	struct token t = token_next(sql, &at), before = token_next(sql, &at);
	bool index = !token_is_word(before, "TABLE");

	if (token_is_any(t, whole))
		return true;
	if (!token_is_any(before, objects) ||
	    (token_is_word(t, "ALTER") && !is_plain_alter(sql, at)))
		return false;
	for (; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		bool opens = token_is_char(t, '(');
		if (token_is_any(t, expressions) || (opens && token_is_word(before, "DEFAULT")) ||
		    (token_is_char(t, ')') && token_is_char(before, ',')))
			return false;
		if (index && depth > 0 && t.kind == TOKEN_OTHER && !strchr(",)", t.text.p[0]))
			return false;
		depth += opens;
		depth -= token_is_char(t, ')');
	}
	return true;
}

bool dialect_next_evaluated(struct slice sql, size_t *at, struct slice *ret_part)
{
	if (token_follows(sql, 0, "_ INDEX") || token_follows(sql, 0, "_ UNIQUE")) {
		if (!token_seek(sql, at, "("))
			return false;
		*ret_part = slice_from(sql, *at);
		*at = sql.n;
		return true;
	}
	if (!token_follows(sql, 0, "_ TABLE") || !token_seek(sql, at, "AS ("))
		return false;
	*ret_part = token_take_item(sql, at);
	return token_take(sql, at, ")");
}
