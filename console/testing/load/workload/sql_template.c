#include "console/testing/load/workload/sql_template.h"

#include <strings.h>

static const char *const queries[] = {"SELECT", "WITH", "VALUES", "TABLE", "SHOW", NULL};
static const char *const changes[] = {"INSERT", "UPDATE", "DELETE", "REPLACE",
				      "MERGE",	"CALL",	  NULL};

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
	return ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '_' || (uint8_t)c >= 128;
}

static const char *skip_name(const char *p)
{
	while (is_letter(*p) || is_digit(*p))
		p++;
	return p;
}

bool sql_template_is_name(const char *name)
{
	return is_letter(*name) && !*skip_name(name);
}

static bool is_one_of(struct slice word, const char *const *words)
{
	for (; *words; words++) {
		if (strlen(*words) == word.n && !strncasecmp(*words, (const char *)word.p, word.n))
			return true;
	}
	return false;
}

/* The skip functions return what follows the token, or NULL if it does not end. */

static const char *skip_quoted(const char *p, char quote, bool backslash)
{
	for (p++; *p; p++) {
		if ((*p == '\\' && backslash && p[1]) || (*p == quote && p[1] == quote))
			p++;
		else if (*p == quote)
			return p + 1;
	}
	return NULL;
}

/* Returns `p` if neither white space nor a comment starts there. */
static const char *skip_blank(const char *p, enum sql_dialect d)
{
	bool mysql = d == SQL_OF_MYSQL;
	unsigned depth = 1;

	if (strchr(" \t\r\n\f", *p))
		return p + 1;
	if ((*p == '#' && mysql) || (*p == '-' && p[1] == '-' && (!mysql || (uint8_t)p[2] <= ' ')))
		return strchrnul(p, '\n');
	if (*p != '/' || p[1] != '*')
		return p;
	for (p += 2; *p; p++) {
		if (*p == '/' && p[1] == '*' && d == SQL_OF_POSTGRESQL)
			depth++, p++;
		else if (*p == '*' && p[1] == '/' && (p++, --depth == 0))
			return p + 1;
	}
	return NULL;
}

/* PostgreSQL's $tag$...$tag$ */
static const char *skip_dollar_quoted(const char *p)
{
	const char *body = skip_name(p + 1);

	if (*body++ != '$')
		return p + 1;
	size_t n = (size_t)(body - p);
	const char *end = memmem(body, strlen(body), p, n);
	return end ? end + n : NULL;
}

static const char *skip_token(const char *p, enum sql_dialect d)
{
	bool postgresql = d == SQL_OF_POSTGRESQL;

	if (*p == '\'' || *p == '"')
		return skip_quoted(p, *p, d == SQL_OF_MYSQL);
	if (*p == '`' && !postgresql)
		return skip_quoted(p, *p, false);
	if (*p == '[' && d == SQL_OF_DROVER)
		return (p = strchr(p, ']')) ? p + 1 : NULL;
	if ((*p | 32) == 'e' && p[1] == '\'' && postgresql)
		return skip_quoted(p + 1, '\'', true);
	if (*p == '$' && postgresql)
		return skip_dollar_quoted(p);
	if (*p == ':' && p[1] == ':')
		return p + 2;
	if (!is_letter(*p) && !is_digit(*p))
		return p + 1;
	while (*(p = skip_name(p)) == '$')
		p++;
	/* The colon of a[1:n] belongs to this token. */
	return p + (*p == ':' && is_letter(p[1]));
}

static bool is_positional(const char *p, enum sql_dialect d)
{
	if (d == SQL_OF_POSTGRESQL)
		return *p == '$' && is_digit(p[1]);
	return *p == '?' || (d == SQL_OF_DROVER && strchr("$@:", *p));
}

static const char *put_placeholder(struct sql_template *t, struct buf *out, const char *p,
				   enum sql_dialect d)
{
	const char *end = skip_name(++p);

	if (*end == '.' && is_letter(end[1]))
		end = skip_name(end + 1);
	t->names[t->names_n++] = slice_of(p, (size_t)(end - p));
	if (d == SQL_OF_POSTGRESQL)
		buf_printf(out, "$%u", t->names_n);
	else
		buf_put_text(out, "?");
	return end;
}

/* Whether a keyword inside a query shows a change, as in WITH ... INSERT INTO. All are reserved. */
static bool is_nested_change(struct slice last, struct slice word)
{
	static const char *const always[] = {"INTO", "DELETE", NULL};
	static const char *const update[] = {"UPDATE", NULL};
	static const char *const before_lock[] = {"FOR", "KEY", NULL}; /* FOR [NO KEY] UPDATE */

	return is_one_of(word, always) ||
	       (is_one_of(word, update) && !is_one_of(last, before_lock));
}

/* `last` is the token before `word`; it is empty before the first one. */
static int note_word(struct sql_template *t, struct slice last, struct slice word, struct err *e)
{
	if (last.n) {
		t->writes |= is_nested_change(last, word);
		return 0;
	}
	t->writes = is_one_of(word, changes);
	t->calls = is_one_of(word, (const char *const[]){"CALL", NULL});
	if (t->writes || is_one_of(word, queries))
		return 0;
	return err_set(
		e, ERR_INVALID,
		"a statement must begin with SELECT, WITH, VALUES, TABLE, SHOW, INSERT, UPDATE, "
		"DELETE, REPLACE, MERGE or CALL, not with '%.*s'; for BEGIN and COMMIT use a "
		"'transaction' list",
		word.n < 30 ? (int)word.n : 30, word.p);
}

int sql_template_parse(struct sql_template *t, struct buf *out, const char *text,
		       enum sql_dialect d, struct err *e)
{
	struct slice last = {0};
	bool ended = false;

	t->names_n = 0;
	t->writes = false;
	for (const char *p = text, *end; *p; p = end) {
		end = skip_blank(p, d);
		if (!end)
			return err_set(e, ERR_INVALID, "a comment is not closed: %.30s", p);
		ended |= *p == ';';
		if (end > p || *p == ';') {
			end += *p == ';';
			buf_append(out, p, ended ? 0 : (size_t)(end - p));
			continue;
		}
		if (ended)
			return err_set(
				e, ERR_INVALID,
				"there is more than one statement; list them in 'transaction'");
		if (*p == ':' && is_letter(p[1]) && last.n) {
			if (t->names_n == SQL_TEMPLATE_NAMES_MAX)
				return err_set(e, ERR_INVALID,
					       "a statement has at most %d parameters",
					       SQL_TEMPLATE_NAMES_MAX);
			end = put_placeholder(t, out, p, d);
			last = slice_of(p, 1);
			continue;
		}
		if (is_positional(p, d))
			return err_set(e, ERR_INVALID, "write parameters as :name, not with '%c'",
				       *p);
		end = skip_token(p, d);
		if (!end)
			return err_set(e, ERR_INVALID, "a quote is not closed: %.30s", p);
		struct slice word = slice_of(p, (size_t)(end - p));
		buf_append(out, word.p, word.n);
		if (*p == '(' && !last.n)
			continue;
		int rc = note_word(t, last, word, e);
		if (rc)
			return rc;
		last = word;
	}
	return last.n ? 0 : err_set(e, ERR_INVALID, "the statement is empty");
}
