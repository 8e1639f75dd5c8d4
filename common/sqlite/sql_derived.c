#include "common/sqlite/sql_derived.h"

#include "common/sql_token.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define NAME_BYTES 256
#define COLUMNS_BYTES_MAX (1u << 20)
#define INTEGER_DIGITS_MAX 18 /* a longer literal may be a real */
/* Every library reads such a decimal as the nearest real. */
#define EXACT_DIGITS_MAX 15
#define EXACT_SCALE_MAX 4

enum column_kind { NO_COLUMN, TEXT_COLUMN, OTHER_COLUMN, DERIVED_COLUMN };

/* Rows that are older than their column take its default from the definition, as this library reads
 * it. Libraries differ in hexadecimal numbers, in TRUE as text, and in the last bit of long reals.
 */
static bool default_depends(const char *value, bool is_text)
{
	const char *point = strchr(value, '.');

	if (strncasecmp(value, "0x", 2) == 0)
		return true;
	if (is_text)
		return strcasecmp(value, "true") == 0 || strcasecmp(value, "false") == 0;
	return !value[strspn(value, "0123456789+-.eE")] &&
	       (strpbrk(value, "eE") || strlen(value) > EXACT_DIGITS_MAX ||
		(point && strlen(point + 1) > EXACT_SCALE_MAX));
}

#define IS_TEXT                                                                             \
	"type NOT LIKE '%INT%' AND (type LIKE '%CHAR%' OR type LIKE '%CLOB%' OR type LIKE " \
	"'%TEXT%')"
#define BARE_DEFAULT "trim(dflt_value, '''\"()+- ')"

bool sql_derived_default_depends(sqlite3 *db, const char *table, int column)
{
	/* Zeros at the end of a fraction change nothing. */
	static const char sql[] =
		"SELECT " IS_TEXT ", iif(v GLOB '*.*' AND v NOT LIKE '%e%', rtrim(v, '0'), v) FROM "
		"(SELECT cid, type, " BARE_DEFAULT " v FROM pragma_table_xinfo(?1)) WHERE cid = ?2";
	sqlite3_stmt *stmt = NULL;
	bool depends = true;

	if (sqlite3_prepare_v2(db, sql, -1, &stmt, NULL) == SQLITE_OK &&
	    sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC) == SQLITE_OK &&
	    sqlite3_bind_int(stmt, 2, column) == SQLITE_OK && sqlite3_step(stmt) == SQLITE_ROW) {
		const char *value = (const char *)sqlite3_column_text(stmt, 1);
		depends = value && default_depends(value, sqlite3_column_int(stmt, 0));
	}
	sqlite3_finalize(stmt);
	return depends;
}

/* Appends each column's kind as one byte, and its name with a NUL. */
static bool read_columns(sqlite3 *db, const char *table, struct buf *b)
{
	static const char sql[] =
		"SELECT name, hidden, " IS_TEXT ", " BARE_DEFAULT " FROM pragma_table_xinfo(?1)";
	sqlite3_stmt *stmt = NULL;
	const char *name;
	int rc = sqlite3_prepare_v2(db, sql, -1, &stmt, NULL);

	if (rc == SQLITE_OK)
		sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
	while (stmt && (rc = sqlite3_step(stmt)) == SQLITE_ROW &&
	       (name = (const char *)sqlite3_column_text(stmt, 0))) {
		const char *value = (const char *)sqlite3_column_text(stmt, 3);
		bool generated = sqlite3_column_int(stmt, 1), is_text = sqlite3_column_int(stmt, 2);
		uint8_t kind = is_text ? TEXT_COLUMN : OTHER_COLUMN;
		if (generated || (value && default_depends(value, is_text)))
			kind = DERIVED_COLUMN;
		buf_append(b, &kind, 1);
		buf_append(b, name, strlen(name) + 1);
	}
	sqlite3_finalize(stmt);
	return rc == SQLITE_DONE && buf_ok(b);
}

static enum column_kind kind_of(struct slice columns, struct token t)
{
	char name[NAME_BYTES];

	if (!token_name(t, true, name, sizeof name))
		return NO_COLUMN;
	for (size_t at = 0; at < columns.n; at += strlen((const char *)columns.p + at) + 1)
		if (strcasecmp((const char *)columns.p + at + 1, name) == 0)
			return columns.p[at];
	return NO_COLUMN;
}

/* What one term of the key, or the WHERE clause, contains. */
struct term {
	bool text;     /* a string or TEXT column, other than inside length() */
	bool other;    /* a column that may hold a real */
	bool fraction; /* a string that an affinity may turn into a real */
	bool arithmetic, calls;
	unsigned depth, length_depth; /* of parentheses: now, and inside the outermost length() */
};

static bool term_depends(const struct term *t)
{
	return (t->text && t->arithmetic) ||
	       (t->other && (t->calls || t->arithmetic || t->fraction));
}

static bool is_integer(struct slice s)
{
	for (size_t i = 0; i < s.n; i++)
		if (!isdigit(s.p[i]))
			return false;
	return s.n <= INTEGER_DIGITS_MAX;
}

static bool is_fraction(struct slice quoted)
{
	struct slice s = slice_of(quoted.p + 1, quoted.n < 2 ? 0 : quoted.n - 2);

	for (size_t i = 0; i < s.n; i++)
		if (!isspace(s.p[i]) && !strchr("0123456789+-.eE", s.p[i]))
			return false;
	return !is_integer(s);
}

/* Adds a token to the term. false: it is not known to be the same in every library. */
static bool take(struct term *term, struct slice columns, struct token t, struct token next)
{
	enum column_kind kind = kind_of(columns, t);

	if (token_is_any(t, WORDS("AND", "OR", "NOT", "IS", "IN", "NULL", "ISNULL", "NOTNULL",
				  "BETWEEN", "CASE", "WHEN", "THEN", "ELSE", "AS")))
		return true;
	if (token_is_char(next, '(') && t.kind != TOKEN_OTHER) {
		term->calls = true;
		if (token_is_word(t, "length") && !term->length_depth)
			term->length_depth = term->depth + 1;
		return token_is_any(t, WORDS("length", "lower", "upper", "substr", "trim", "ltrim",
					     "rtrim", "replace", "coalesce", "ifnull", "CAST"));
	}
	if (t.kind == TOKEN_STRING || kind == TEXT_COLUMN)
		term->text |= !term->length_depth;
	term->fraction |= t.kind == TOKEN_STRING && is_fraction(t.text);
	term->other |= kind == OTHER_COLUMN;
	if (kind != NO_COLUMN || t.kind == TOKEN_STRING)
		return kind != DERIVED_COLUMN;
	if (t.kind != TOKEN_OTHER)
		return token_is_any(t, WORDS("ASC", "DESC", "END", "TRUE", "FALSE", "BLOB"));
	if (t.text.n != 1 || isdigit(t.text.p[0]))
		return is_integer(t.text);
	if (token_is_char(t, ')') && term->depth-- == term->length_depth)
		term->length_depth = 0;
	term->depth += token_is_char(t, '(');
	term->calls |= token_is_char(t, '|');
	term->arithmetic |= strchr("+-*/%", t.text.p[0]) != NULL;
	return strchr("(),=<>!|+-*/%", t.text.p[0]) &&
	       !(token_is_char(t, '-') && token_is_char(next, '>'));
}

static bool terms_depend(struct slice columns, struct slice sql)
{
	struct term term = {0};
	struct token t;
	size_t at = 0;

	token_seek(sql, &at, "(");
	for (bool in_key = true; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (in_key && !term.depth && (token_is_char(t, ',') || token_is_char(t, ')'))) {
			if (term_depends(&term))
				return true;
			term = (struct term){0};
			in_key = token_is_char(t, ',');
		} else if (token_is_word(t, "COLLATE")) {
			token_next(sql, &at);
		} else if (!token_is_word(t, "WHERE") && !token_is_char(t, ';') &&
			   !take(&term, columns, t, token_peek(sql, at))) {
			return true;
		}
	}
	return term_depends(&term);
}

bool sql_derived_index_depends(sqlite3 *db, const char *table, struct slice sql)
{
	struct buf columns;

	buf_init(&columns, COLUMNS_BYTES_MAX);
	bool depends = !read_columns(db, table, &columns) || terms_depend(buf_slice(&columns), sql);
	buf_done(&columns);
	return depends;
}
