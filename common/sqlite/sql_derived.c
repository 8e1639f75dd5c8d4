#include "common/sqlite/sql_derived.h"

#include "common/sql_token.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define NAME_BYTES 256
#define INTEGER_DIGITS_MAX 18 /* a longer literal may be a real */
/* Every library reads such a decimal as the nearest real. */
#define EXACT_DIGITS_MAX 15
#define EXACT_SCALE_MAX 4

enum column_kind { NO_COLUMN, TEXT_COLUMN, OTHER_COLUMN, DERIVED_COLUMN };

/* Rows that are older than their column take its default from the definition, as this library reads
 * it. Libraries differ in hexadecimal numbers, in TRUE as text, and in the last bit of long reals.
 */
static bool value_depends(const char *value, bool is_text)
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

/* Looks at the default without its quotes, parentheses and sign. With `trims_zeros`, also without
 * the zeros at the end of a fraction, which change nothing. */
static bool default_depends(const struct described_column *c, bool trims_zeros)
{
	static const char around[] = "'\"()+- ";

	if (!c->default_sql)
		return false;
	char *value = strdup(c->default_sql + strspn(c->default_sql, around));
	if (!value)
		return true;
	size_t n = strlen(value);
	while (n && strchr(around, value[n - 1]))
		value[--n] = 0;
	if (trims_zeros && strchr(value, '.') && !strpbrk(value, "eE"))
		while (value[n - 1] == '0')
			value[--n] = 0;
	bool depends = value_depends(value, c->affinity == AFFINITY_TEXT);
	free(value);
	return depends;
}

bool sql_derived_default_depends(const struct described_column *c)
{
	return default_depends(c, true);
}

static enum column_kind kind_of(const struct table_description *table, struct token t)
{
	char name[NAME_BYTES];
	const struct described_column *c =
		token_name(t, true, name, sizeof name) ? describe_column(table, name) : NULL;

	if (!c)
		return NO_COLUMN;
	if (c->storage != COLUMN_ORDINARY || default_depends(c, false))
		return DERIVED_COLUMN;
	return c->affinity == AFFINITY_TEXT ? TEXT_COLUMN : OTHER_COLUMN;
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
static bool take(struct term *term, const struct table_description *table, struct token t,
		 struct token next)
{
	enum column_kind kind = kind_of(table, t);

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

static bool terms_depend(const struct table_description *table, struct slice sql)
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
			   !take(&term, table, t, token_peek(sql, at))) {
			return true;
		}
	}
	return term_depends(&term);
}

bool sql_derived_index_depends(sqlite3 *db, const char *table, struct slice sql)
{
	struct table_description d;
	bool depends = describe_table(db, table, DESCRIBE_COLUMNS, &d) || terms_depend(&d, sql);

	describe_done(&d);
	return depends;
}
