/* MySQL's operators, functions and clauses: rewrite.h. */
#include "agent/planner/translate/rewrite.h"

#include <string.h>
#include <strings.h>

#define LABEL_BYTES_MAX 256    /* of a result column's name */
#define SHIFTED_BYTES_MAX 4096 /* of an operand of INTERVAL, which is moved for each one */

/* Words that stand between or before operands. */
static const char operators[] =
	"AND OR NOT IS IN LIKE BETWEEN REGEXP COLLATE ESCAPE GLOB MATCH ISNULL NOTNULL OVER FILTER "
	"WHEN THEN ELSE END CASE DISTINCT ALL INTERVAL EXISTS AS ON USING SELECT BY SET VALUES "
	"DEFAULT CHECK RETURNING";
static const char clauses[] =
	"FROM WHERE GROUP HAVING ORDER LIMIT UNION EXCEPT INTERSECT INTO FOR WINDOW LOCK JOIN";
static const char units[] = "MICROSECOND SECOND MINUTE HOUR DAY WEEK MONTH QUARTER YEAR";

static bool is_keyword(const struct lexeme *t)
{
	return lexeme_in(t, operators) || lexeme_in(t, clauses);
}

static bool ends_operand(const struct lexeme *t)
{
	if (t->kind == LEXEME_SYMBOL)
		return lexeme_is_symbol(t, ")");
	return t->kind != LEXEME_END && (!is_keyword(t) || lexeme_is(t, "END"));
}

static bool begins_operand(const struct lexeme *t)
{
	if (t->kind == LEXEME_SYMBOL)
		return lexeme_is_symbol(t, "(") || lexeme_is_symbol(t, "-");
	return t->kind != LEXEME_END && !is_keyword(t);
}

static void close_call(struct rewrite *r)
{
	rewrite_until(r, false, NULL);
	r->failed |= !lexeme_is_symbol(&r->tok, ")");
	rewrite_same(r);
}

void rewrite_parentheses(struct rewrite *r)
{
	rewrite_same(r);
	close_call(r);
}

/* --- functions --- */

static void put_unit(struct rewrite *r)
{
	r->failed |= !lexeme_in(&r->tok, units);
	buf_printf(&r->out, "'%.*s'", (int)r->tok.text.n, (const char *)r->tok.text.p);
	rewrite_skip(r);
}

/* INTERVAL n unit, or n days, as the last arguments of date_shift() */
static void amount(struct rewrite *r, bool minus)
{
	bool has_unit = rewrite_skip_if(r, "INTERVAL");

	rewrite_put(r, minus ? ",-(" : ",(");
	rewrite_until(r, true, has_unit ? units : NULL);
	rewrite_put(r, has_unit ? ")," : "),'DAY'");
	if (has_unit)
		put_unit(r);
}

static void open_call(struct rewrite *r, const char *name)
{
	rewrite_replace(r, name);
	r->tok.spaced = false;
	rewrite_same(r);
}

static void date_add(struct rewrite *r)
{
	bool minus = lexeme_in(&r->tok, "DATE_SUB SUBDATE");

	open_call(r, "date_shift");
	rewrite_until(r, true, NULL);
	r->failed |= !rewrite_skip_if(r, ",");
	amount(r, minus);
}

/* TIMESTAMPDIFF(DAY, a, b), EXTRACT(DAY FROM a) */
static void unit_first(struct rewrite *r)
{
	open_call(r, lexeme_is(&r->tok, "EXTRACT")	  ? "date_part"
		     : lexeme_is(&r->tok, "TIMESTAMPADD") ? "timestampadd"
							  : "timestampdiff");
	if (r->tok.kind == LEXEME_WORD)
		put_unit(r);
}

/* TRIM(LEADING 'x' FROM a) becomes ltrim(a, 'x'). */
static void trim(struct rewrite *r)
{
	struct lexeme side = rewrite_peek(r, 2);

	open_call(r, lexeme_is(&side, "BOTH")	   ? "trim"
		     : lexeme_is(&side, "LEADING") ? "ltrim"
						   : "rtrim");
	rewrite_skip(r);
	struct lexeme what = r->tok;
	if (!lexeme_is(&what, "FROM"))
		rewrite_skip(r);
	r->failed |= !rewrite_skip_if(r, "FROM") || what.kind == LEXEME_PARAM;
	rewrite_until(r, true, NULL);
	if (!lexeme_is(&what, "FROM"))
		buf_printf(&r->out, ",%.*s", (int)what.text.n, (const char *)what.text.p);
}

/* CONVERT(a, type), CONVERT(a USING utf8mb4) */
static void convert(struct rewrite *r)
{
	open_call(r, "CAST");
	rewrite_until(r, true, "USING");
	if (rewrite_skip_if(r, "USING"))
		rewrite_replace(r, "AS TEXT");
	else
		rewrite_replace(r, "AS");
}

/* VALUES(a) after ON DUPLICATE KEY UPDATE */
static void inserted(struct rewrite *r)
{
	open_call(r, "");
	rewrite_put(r, "excluded.");
}

/* `commas`: words between its arguments. */
static const struct function {
	const char *names, *becomes, *commas;
	void (*begin)(struct rewrite *r);
} functions[] = {
	{"LCASE", .becomes = "lower"},
	{"UCASE", .becomes = "upper"},
	{"CHAR_LENGTH CHARACTER_LENGTH", .becomes = "length"},
	{"GREATEST ANY_VALUE", .becomes = "max"},
	{"LEAST", .becomes = "min"},
	{"MID", .becomes = "substr"},
	{"LOCALTIME LOCALTIMESTAMP UTC_TIMESTAMP SYSDATE", .becomes = "now"},
	{"UTC_DATE", .becomes = "curdate"},
	{"UTC_TIME", .becomes = "curtime"},
	{"POSITION", .becomes = "locate", .commas = "IN"},
	{"SUBSTR SUBSTRING", .commas = "FROM FOR"},
	{"GROUP_CONCAT", .commas = "SEPARATOR"},
	{"DATE_ADD ADDDATE DATE_SUB SUBDATE", .begin = date_add},
	{"TIMESTAMPDIFF TIMESTAMPADD EXTRACT", .commas = "FROM", .begin = unit_first},
	{"CONVERT", .begin = convert},
};

static bool call(struct rewrite *r)
{
	struct lexeme first = rewrite_peek(r, 2);
	const struct function *f = functions, *end = f + sizeof functions / sizeof functions[0];
	struct function other = {.begin = NULL};

	while (f < end && !lexeme_in(&r->tok, f->names))
		f++;
	if (lexeme_is(&r->tok, "TRIM") && lexeme_in(&first, "BOTH LEADING TRAILING"))
		other.begin = trim;
	else if (lexeme_is(&r->tok, "VALUES") && r->upsert)
		other.begin = inserted;
	f = other.begin ? &other : f;
	if (f == end || lexeme_in(&r->last, "INTO TABLE VIEW EXISTS WITH RECURSIVE REFERENCES"))
		return false;
	if (f->begin) {
		f->begin(r);
	} else if (f->becomes) {
		open_call(r, f->becomes);
	} else {
		rewrite_same(r);
		rewrite_same(r);
	}
	for (rewrite_until(r, false, f->commas);
	     f->commas && !r->failed && lexeme_in(&r->tok, f->commas);
	     rewrite_until(r, false, f->commas))
		rewrite_replace(r, ",");
	close_call(r);
	return true;
}

/* --- clauses --- */

/* USE INDEX (a) changes no result. Nor does INDEXED BY, which SQLite rejects for a key that it
 * knows by another name. */
static bool skip_hint(struct rewrite *r, const struct lexeme *next)
{
	if (lexeme_is(&r->tok, "INDEXED") && lexeme_is(next, "BY")) {
		struct lexeme index = rewrite_peek(r, 2);
		const struct catalog *c = rewrite_catalog(r);
		char name[256];
		bool is_key = false;
		if (!c || !lexeme_copy(&index, name, sizeof name) ||
		    catalog_index(c, slice_str(name)))
			return false;
		for (uint32_t i = 0; i < c->tables_n; i++)
			is_key |= my_table_key(&c->tables[i].table, slice_str(name)) != NULL;
		for (int i = 0; i < 3 && is_key; i++)
			rewrite_skip(r);
		return is_key;
	}
	if (!lexeme_in(&r->tok, "USE FORCE IGNORE") || !lexeme_in(next, "INDEX KEY"))
		return false;
	do
		rewrite_skip(r);
	while (!rewrite_ends(r) && !lexeme_is_symbol(&r->last, ")"));
	return true;
}

static bool skip_lock(struct rewrite *r, const struct lexeme *next)
{
	if (!(lexeme_is(&r->tok, "FOR") && lexeme_in(next, "UPDATE SHARE")) &&
	    !(lexeme_is(&r->tok, "LOCK") && lexeme_is(next, "IN")))
		return false;
	while (!r->failed && rewrite_skip_if(r, "FOR UPDATE SHARE LOCK IN MODE"))
		r->locks = true;
	return true;
}

static bool has_alias(const struct rewrite *r, const struct lexeme *before_last)
{
	return lexeme_is(before_last, "AS") ||
	       (ends_operand(before_last) && ends_operand(&r->last) &&
		(lexeme_names(&r->last) || r->last.kind == LEXEME_TEXT) &&
		!lexeme_is(&r->last, "END") && !lexeme_in(&r->last, units));
}

/* SQLite names a column by its text, which has to be the client's. */
static void select_item(struct rewrite *r)
{
	struct lexer again = lexer_of(slice_of(r->tok.text.p, 0), r->l.literal_backslash);
	struct lexeme before_last = {.kind = LEXEME_END}, t;
	bool changed = r->changed;

	r->changed = false;
	rewrite_until(r, true, clauses);
	if (r->changed && r->depth == 1 && !r->failed) {
		again.end = r->last.text.p;
		struct slice text =
			slice_of(again.p, (size_t)(again.end - again.p) + r->last.text.n);
		while ((t = lexer_next(&again)).kind != LEXEME_END && t.kind != LEXEME_BAD)
			before_last = t;
		if (!has_alias(r, &before_last) && text.n < LABEL_BYTES_MAX) {
			rewrite_put(r, "AS ");
			buf_put_quoted(&r->out, '`', text);
		}
	}
	r->changed |= changed;
}

static void select_list(struct rewrite *r)
{
	rewrite_same(r);
	if (lexeme_in(&r->tok, "ALL DISTINCT"))
		rewrite_same(r);
	while (!r->failed &&
	       rewrite_skip_if(r, "SQL_NO_CACHE SQL_CACHE HIGH_PRIORITY SQL_SMALL_RESULT "
				  "SQL_BIG_RESULT SQL_BUFFER_RESULT STRAIGHT_JOIN"))
		;
	for (select_item(r); !r->failed && lexeme_is_symbol(&r->tok, ","); select_item(r))
		rewrite_same(r);
}

void rewrite_collation(struct rewrite *r)
{
	char name[64];

	rewrite_same(r);
	const char *kind = lexeme_copy(&r->tok, name, sizeof name) ? strrchr(name, '_') : NULL;
	if (kind && strcasecmp(kind, "_ci") == 0)
		rewrite_replace(r, "NOCASE");
	else if (kind && (strcasecmp(kind, "_bin") == 0 || strcasecmp(kind, "_cs") == 0))
		rewrite_replace(r, "BINARY");
}

/* In MySQL's patterns a backslash escapes without being declared. */
static void like(struct rewrite *r, const struct lexeme *pattern)
{
	struct lexeme after = rewrite_peek(r, 2);

	rewrite_same(r);
	if (lexeme_is(&after, "ESCAPE") || lexeme_is_symbol(&after, "||") ||
	    (pattern->kind != LEXEME_PARAM &&
	     (pattern->kind != LEXEME_TEXT || !memchr(pattern->text.p, '\\', pattern->text.n))))
		return;
	rewrite_same(r);
	rewrite_put(r, "ESCAPE char(92)");
	r->tok.spaced = true;
}

/* What MySQL writes between two operands; these words may be names in SQLite's SQL. */
static const char *infix(const struct rewrite *r, const struct lexeme *next)
{
	static const char *const words[][2] = {{"DIV", "/"},	    {"MOD", "%"},
					       {"RLIKE", "REGEXP"}, {"STRAIGHT_JOIN", "JOIN"},
					       {"&&", "AND"},	    {"<=>", "IS"}};

	if (lexeme_is_symbol(&r->tok, "!"))
		return "NOT";
	if (r->tok.kind == LEXEME_WORD &&
	    ((!ends_operand(&r->last) && !lexeme_is(&r->last, "NOT")) || !begins_operand(next)))
		return NULL;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (lexeme_is(&r->tok, words[i][0]) || lexeme_is_symbol(&r->tok, words[i][0]))
			return words[i][1];
	return NULL;
}

static void upsert(struct rewrite *r, bool selects)
{
	/* Without WHERE, SQLite takes ON for a part of a join. */
	rewrite_put(r,
		    selects ? "WHERE true ON CONFLICT DO UPDATE SET" : "ON CONFLICT DO UPDATE SET");
	for (int i = 0; i < 4; i++)
		rewrite_skip(r);
	r->upsert = true;
}

static void one(struct rewrite *r, const struct lexeme *next)
{
	bool qualified = lexeme_is_symbol(&r->last, ".") || lexeme_is_symbol(next, ".");
	const char *sign = qualified ? NULL : infix(r, next);

	if (lexeme_is_symbol(&r->tok, "(")) {
		rewrite_parentheses(r);
	} else if (sign) {
		rewrite_replace(r, sign);
	} else if (qualified || r->tok.kind != LEXEME_WORD) {
		rewrite_same(r);
	} else if (lexeme_is(&r->tok, "SELECT")) {
		select_list(r);
	} else if (lexeme_is(&r->tok, "COLLATE")) {
		rewrite_collation(r);
	} else if (lexeme_is(&r->tok, "LIKE")) {
		like(r, next);
	} else if (next->kind == LEXEME_TEXT &&
		   lexeme_in(&r->tok, "_utf8 _utf8mb3 _utf8mb4 _latin1 _ascii")) {
		rewrite_skip(r);
	} else if (next->kind == LEXEME_TEXT && lexeme_is(&r->tok, "_binary")) {
		rewrite_replace(r, "CAST(");
		rewrite_same(r);
		rewrite_put(r, "AS BLOB)");
	} else if (lexeme_is(&r->tok, "FROM") && lexeme_is(next, "DUAL")) {
		rewrite_skip(r);
		rewrite_skip(r);
	} else if (!lexeme_is_symbol(next, "(") || !call(r)) {
		rewrite_same(r);
	}
}

void rewrite_until(struct rewrite *r, bool comma, const char *words)
{
	size_t operand = r->out.len;
	bool after_from = false;

	r->failed |= ++r->depth > REWRITE_DEPTH_MAX;
	while (!rewrite_ends(r) && !lexeme_is_symbol(&r->tok, ")") &&
	       !(comma && lexeme_is_symbol(&r->tok, ",")) &&
	       !(words && lexeme_in(&r->tok, words))) {
		struct lexeme next = rewrite_peek(r, 1);
		bool minus = lexeme_is_symbol(&r->tok, "-");
		if ((minus || lexeme_is_symbol(&r->tok, "+")) && lexeme_is(&next, "INTERVAL")) {
			struct lexeme n = rewrite_peek(r, 2);
			if (begins_operand(&n)) {
				r->failed |= r->out.len - operand > SHIFTED_BYTES_MAX;
				rewrite_insert(r, operand, " date_shift(");
				rewrite_skip(r);
				amount(r, minus);
				rewrite_put(r, ")");
				continue;
			}
		}
		if (lexeme_is(&r->tok, "ON") && lexeme_is(&next, "DUPLICATE")) {
			upsert(r, after_from);
		} else if (!skip_hint(r, &next) && !skip_lock(r, &next)) {
			after_from = lexeme_in(&r->tok, clauses) ? lexeme_in(&r->tok, "FROM JOIN")
								 : after_from;
			/* A call's parenthesis belongs to its name, a column to its table. */
			if (begins_operand(&r->tok) && !minus && !lexeme_is_symbol(&r->last, ".") &&
			    !(lexeme_is_symbol(&r->tok, "(") && ends_operand(&r->last)))
				operand = r->out.len;
			one(r, &next);
		}
	}
	r->depth--;
}
