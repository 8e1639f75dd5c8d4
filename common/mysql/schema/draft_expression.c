/* Expressions of defaults, generated columns, checks and keys, as text that means the same in every
 * sql_mode: names in `…`, texts in '…', || as concat() or OR, -> as json_extract(). They are stored
 * in MariaDB's form, from which MySQL's is printed. */
#include "common/mysql/parse/precedence.h"
#include "common/mysql/schema/draft.h"

#include <ctype.h>

#define EXPRESSION_BYTES_MAX (1u << 20)

struct printing {
	struct table_draft *d;
	struct buf *b;
	bool mysql;		   /* every operator is in parentheses */
	bool rewrites;		   /* also use MySQL's spellings, which MariaDB may not know */
	const struct ast *refused; /* a node that is not allowed in a table's definition */
};

static void print(struct printing *p, const struct ast *x, enum level least);

static void put(struct printing *p, const char *s)
{
	buf_printf(p->b, "%s", s);
}

static void put_lower(struct printing *p, struct slice s)
{
	for (size_t i = 0; i < s.n; i++)
		buf_printf(p->b, "%c", tolower(s.p[i]));
}

static enum level level_of(const struct ast *x)
{
	enum word w = x->word;

	if (x->kind != AST_OP || w == S_CONCAT || w == S_ARROW || w == S_ARROW_TEXT)
		return ALONE;
	if (w == S_TILDE || w == W_BINARY || (precedence_of(w) == SUM && !x->first->next))
		return SIGN;
	if (w == W_SOUNDS || precedence_of(w) == NO_OPERATOR)
		return COMPARISON;
	return w == W_NOT ? NOT : precedence_of(w);
}

static const char *symbol(enum word word)
{
	static const char *const symbols[S_LAST] = {
		[S_EQ] = " = ",	   [S_NULL_SAFE] = " <=> ", [S_NE] = " <> ",   [S_LT] = " < ",
		[S_LE] = " <= ",   [S_GT] = " > ",	    [S_GE] = " >= ",   [S_PLUS] = " + ",
		[S_MINUS] = " - ", [S_STAR] = " * ",	    [S_SLASH] = " / ", [S_OR] = " | ",
		[S_AND] = " & ",   [S_XOR] = " ^ ",	    [S_LEFT] = " << ", [S_RIGHT] = " >> "};

	switch (word) {
	case W_OR:
		return " or ";
	case W_XOR:
		return " xor ";
	case W_AND:
		return " and ";
	case W_DIV:
		return " DIV ";
	case W_MOD:
		return " MOD ";
	case W_REGEXP:
		return " regexp ";
	default:
		return word < S_LAST ? symbols[word] : NULL;
	}
}

static void print_list(struct printing *p, const struct ast *x)
{
	for (const struct ast *first = x; x; x = x->next) {
		put(p, x != first ? "," : "");
		print(p, x, OR);
	}
}

static void print_between(struct printing *p, const struct ast *x, const char *before,
			  const char *after)
{
	put(p, before);
	print_list(p, x);
	put(p, after);
}

static void print_predicate(struct printing *p, const struct ast *x)
{
	const struct ast *left = x->first, *right = left->next;

	if (p->rewrites && x->word == W_REGEXP) {
		print_between(p, left, "regexp_like(", ")");
		return;
	}
	print(p, left, BIT_OR);
	if (x->word == W_IS) {
		put(p, x->flags & AST_F_NOT ? " is not " : " is ");
		put(p, right->kind == AST_TRUE	  ? "true"
		       : right->kind == AST_FALSE ? "false"
						  : "null");
		return;
	}
	put(p, x->flags & AST_F_NOT ? " not" : "");
	if (x->word == W_IN) {
		if (right->kind != AST_LIST)
			p->refused = right;
		print_between(p, right->first, " in (", ")");
	} else if (x->word == W_MEMBER) {
		print_between(p, right, " member of (", ")");
	} else {
		put(p, x->word == W_LIKE      ? " like "
		       : x->word == W_BETWEEN ? " between "
					      : " regexp ");
		print(p, right, BIT_OR);
		if (right->next) {
			put(p, x->word == W_LIKE ? " escape " : " and ");
			print(p, right->next, x->word == W_LIKE ? ALONE : BIT_OR);
		}
	}
}

static void print_operator(struct printing *p, const struct ast *x)
{
	const struct ast *first = x->first;
	enum level level = level_of(x);

	if (x->word == S_CONCAT || x->word == S_ARROW) {
		print_between(p, first, x->word == S_CONCAT ? "concat(" : "json_extract(", ")");
	} else if (x->word == S_ARROW_TEXT) {
		print_between(p, first, "json_unquote(json_extract(", "))");
	} else if (x->word == W_SOUNDS) {
		put(p, "soundex(");
		print(p, first, OR);
		print_between(p, first->next, ") = soundex(", ")");
	} else if (p->mysql && x->flags & AST_F_NOT && (x->word == W_LIKE || x->word == W_REGEXP)) {
		struct ast positive = *x;
		positive.flags = 0;
		positive.next = NULL;
		print_between(p, &positive, "not(", ")");
	} else if (p->mysql && !first->next &&
		   (x->word == W_NOT || x->word == S_MINUS || x->word == S_TILDE)) {
		print_between(p, first,
			      x->word == W_NOT	   ? "not("
			      : x->word == S_MINUS ? "-("
						   : "~(",
			      ")");
	} else if (level == PREDICATE || x->word == W_IS) {
		print_predicate(p, x);
	} else if (!first->next) {
		put(p, x->word == W_NOT	     ? "not "
		       : x->word == W_BINARY ? "binary "
		       : x->word == S_MINUS  ? "-"
		       : x->word == S_TILDE  ? "~"
					     : "");
		print(p, first, level == NOT ? NOT : ALONE);
	} else {
		const char *s = p->mysql && x->word == W_MOD ? " % " : symbol(x->word);
		if (!s)
			p->refused = x;
		print(p, first, level == AND || level == OR ? level + 1 : level);
		for (const struct ast *n = first->next; n && s; n = n->next) {
			put(p, s);
			print(p, n, level + 1);
		}
	}
}

static void print_word(struct printing *p, enum word word)
{
	put_lower(p, slice_str(word_text(word)));
}

static void print_charset(struct printing *p, const char *before, struct slice name)
{
	const struct my_collation *c = collation_of_charset(name, false);

	if (!c)
		draft_refuse(p->d, 1115, "42000", "Unknown character set: '%.*s'", SLICE(name));
	else
		buf_printf(p->b, "%s%s", before, c->charset);
}

static void print_collate(struct printing *p, const struct ast *x)
{
	const struct my_collation *c = collation_named(x->text);

	print(p, x->first, ALONE);
	if (!c)
		draft_refuse(p->d, 1273, "HY000", "Unknown collation: '%.*s'", SLICE(x->text));
	else
		buf_printf(p->b, " collate %s", c->name);
}

static void print_type(struct printing *p, const struct ast *type)
{
	const struct ast *n = type->first;

	if (type->word == W_BIGINT)
		put(p, type->flags & AST_F_UNSIGNED ? "unsigned" : "signed");
	else
		print_word(p, type->word);
	for (unsigned i = 0; n && n->kind == AST_INTEGER; n = n->next, i++) {
		put(p, i ? "," : "(");
		buf_append(p->b, n->text.p, n->text.n);
		put(p, n->next && n->next->kind == AST_INTEGER ? "" : ")");
	}
	if (n && n->kind == AST_OPTION)
		print_charset(p, " charset ", n->first->text);
	put(p, type->flags & AST_F_BINARY ? " binary" : "");
}

static void print_case(struct printing *p, const struct ast *x)
{
	put(p, "case");
	for (const struct ast *n = x->first; n; n = n->next) {
		put(p, n->kind == AST_OPERAND ? " " : n->kind == AST_WHEN ? " when " : " else ");
		print(p, n->first, OR);
		if (n->kind == AST_WHEN) {
			put(p, " then ");
			print(p, n->first->next, OR);
		}
	}
	put(p, " end");
}

/* TRIM(x, [what]) */
static void print_trim(struct printing *p, const struct ast *x)
{
	put(p, "trim(");
	print_word(p, x->word);
	if (x->first->next) {
		put(p, " ");
		print(p, x->first->next, OR);
	}
	put(p, " from ");
	print(p, x->first, OR);
	put(p, ")");
}

static bool is_aggregate(struct slice name)
{
	static const char *const names[] = {
		"count",   "sum",	   "avg",	    "min",
		"max",	   "group_concat", "json_arrayagg", "json_objectagg",
		"bit_and", "bit_or",	   "bit_xor",	    "std",
		"stddev",  "variance"};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (my_name_eq(name, slice_str(names[i])))
			return true;
	}
	return false;
}

static struct slice name_of(const struct printing *p, struct slice name)
{
	static const char *const synonyms[][2] = {
		{"ceil", "ceiling"},	      {"character_length", "char_length"},
		{"current_date", "curdate"},  {"current_time", "curtime"},
		{"current_timestamp", "now"}, {"day", "dayofmonth"},
		{"lcase", "lower"},	      {"mid", "substr"},
		{"octet_length", "length"},   {"power", "pow"},
		{"substring", "substr"},      {"ucase", "upper"}};

	for (size_t i = 0; p->mysql && i < sizeof synonyms / sizeof synonyms[0]; i++)
		if (my_name_eq(name, slice_str(synonyms[i][0])))
			return slice_str(synonyms[i][1]);
	return my_name_eq(name, slice_str("position")) ? slice_str("locate") : name;
}

static void print_call(struct printing *p, const struct ast *x)
{
	const struct ast *n = x->first;
	bool extract = my_name_eq(x->text, slice_str("extract")), plain = x->text.n > 0;

	for (size_t i = 0; i < x->text.n; i++)
		plain &= isalnum(x->text.p[i]) || x->text.p[i] == '_';
	if (!plain || is_aggregate(x->text) || (n && n->kind == AST_QUALIFIER) ||
	    x->flags & AST_F_DISTINCT) {
		p->refused = x;
		return;
	}
	if (x->word && my_name_eq(x->text, slice_str("trim"))) {
		print_trim(p, x);
		return;
	}
	put_lower(p, name_of(p, x->text));
	put(p, "(");
	for (; n; n = n->next) {
		if (n->kind == AST_USING) {
			print_charset(p, " using ", n->text);
			continue;
		}
		put(p, n == x->first ? "" : extract ? " from " : ",");
		if (extract && n->kind == AST_UNIT)
			print_word(p, n->word);
		else
			print(p, n, OR);
	}
	put(p, ")");
}

static void print_json_value(struct printing *p, const struct ast *x)
{
	const struct ast *path = x->first->next;

	put(p, "json_value(");
	print(p, x->first, OR);
	put(p, ",");
	print(p, path, OR);
	for (const struct ast *n = path->next; n; n = n->next) {
		if (n->kind == AST_TYPE) {
			put(p, " returning ");
			print_type(p, n);
			continue;
		}
		put(p, " ");
		print_word(p, n->word);
		if (n->first) {
			put(p, " ");
			print(p, n->first, ALONE);
		}
		put(p, n->kind == AST_ON_EMPTY ? " on empty" : " on error");
	}
	put(p, ")");
}

/* A column by the name that it has now: ALTER TABLE may have renamed it. */
static void print_column(struct printing *p, const struct ast *x)
{
	my_name_print(draft_renamed(p->d, x->text), p->b);
}

static void print_literal(struct printing *p, const struct ast *x)
{
	bool quoted = x->flags & AST_F_QUOTED, hex = x->kind == AST_HEX;

	switch (x->kind) {
	case AST_TEXT:
		my_text_print(x->text, p->b);
		break;
	case AST_HEX:
	case AST_BITS:
		put(p, quoted ? (hex ? "x'" : "b'") : (hex ? "0x" : "0b"));
		buf_append(p->b, x->text.p, x->text.n);
		put(p, quoted ? "'" : "");
		break;
	case AST_INTRODUCED:
		put(p, "_");
		put_lower(p, x->text);
		put(p, x->first->kind == AST_TEXT ? "" : " ");
		print_literal(p, x->first);
		break;
	case AST_MOMENT:
		put(p, word_text(x->word));
		my_text_print(x->text, p->b);
		break;
	default:
		buf_append(p->b, x->text.p, x->text.n);
	}
}

static void print_any(struct printing *p, const struct ast *x)
{
	switch (x->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
	case AST_TEXT:
	case AST_HEX:
	case AST_BITS:
	case AST_INTRODUCED:
	case AST_MOMENT:
		put(p, p->rewrites && x->kind == AST_TEXT ? "_utf8mb4" : "");
		print_literal(p, x);
		break;
	case AST_NULL:
		put(p, "NULL");
		break;
	case AST_TRUE:
	case AST_FALSE:
		if (p->d->compat || p->d->stored)
			put(p, x->kind == AST_TRUE ? "true" : "false");
		else
			put(p, x->kind == AST_TRUE ? "1" : "0");
		break;
	case AST_COLUMN:
		print_column(p, x);
		break;
	case AST_OP:
		print_operator(p, x);
		break;
	case AST_ROW:
		print_between(p, x->first, x->first->next ? "(" : "row(", ")");
		break;
	case AST_CASE:
		print_case(p, x);
		break;
	case AST_INTERVAL:
		put(p, "interval ");
		print(p, x->first, OR);
		put(p, " ");
		print_word(p, x->word);
		break;
	case AST_UNIT:
		put(p, word_text(x->word));
		break;
	case AST_CAST:
		put(p, "cast(");
		print(p, x->first, OR);
		put(p, " as ");
		print_type(p, x->first->next);
		if (p->rewrites && x->first->next->word == W_CHAR && !x->flags &&
		    !x->first->next->flags && !ast_find(x->first->next, AST_OPTION))
			put(p, " charset utf8mb4");
		put(p, x->flags & AST_F_ARRAY ? " array)" : ")");
		break;
	case AST_COLLATE:
		print_collate(p, x);
		break;
	case AST_CALL:
		print_call(p, x);
		break;
	case AST_DEFAULT:
		if (!x->first)
			p->refused = x;
		print_between(p, x->first, "default(", ")");
		break;
	case AST_JSON_VALUE:
		print_json_value(p, x);
		break;
	default: /* subqueries, variables, parameters … */
		p->refused = x;
	}
}

static void print(struct printing *p, const struct ast *x, enum level least)
{
	enum level level = level_of(x);
	bool call = p->rewrites && x->word == W_REGEXP && !(x->flags & AST_F_NOT);
	bool enclosed = !call && (level < least ||
				  (p->mysql && ((level != ALONE && level != SIGN) ||
						x->kind == AST_CASE || x->kind == AST_COLLATE)));

	if (p->refused || !buf_ok(p->b))
		return;
	put(p, enclosed ? "(" : "");
	print_any(p, x);
	put(p, enclosed ? ")" : "");
}

struct slice draft_expression(struct table_draft *d, const struct ast *x, const char *clause,
			      struct slice of, bool enclosed)
{
	struct slice text = slice_str("");
	struct buf b;

	buf_init(&b, EXPRESSION_BYTES_MAX);
	struct printing p = {.d = d, .b = &b};
	put(&p, enclosed ? "(" : "");
	print(&p, x, OR);
	put(&p, enclosed ? ")" : "");
	if (p.refused) {
		struct slice what = draft_text(d, p.refused);
		draft_refuse(d, 1901, "HY000",
			     "Function or expression '%.*s' cannot be used in the %s clause of "
			     "`%.*s`",
			     SLICE(what), clause, SLICE(of));
	} else if (!buf_ok(&b)) {
		draft_refuse(d, 1901, "HY000", "The %s clause of `%.*s` is too long", clause,
			     SLICE(of));
	} else {
		text = draft_keep(d, buf_slice(&b));
	}
	buf_done(&b);
	return text;
}

bool draft_show_expression(const struct ast *x, unsigned form, struct buf *b)
{
	struct err ignored;
	struct table_draft d = {.e = &ignored, .stored = true};
	struct printing p = {.d = &d, .b = b, .mysql = true, .rewrites = !(form & MY_FORM_DUMP)};

	print(&p, x, OR);
	return !p.refused && !d.rc;
}

void draft_check_columns(struct table_draft *d, const struct ast *x, const char *clause)
{
	if (x->kind == AST_COLUMN && draft_column(d, x->text) == NO_COLUMN)
		draft_refuse(d, 1054, "42S22", "Unknown column '%.*s' in '%s'", SLICE(x->text),
			     clause);
	for (const struct ast *n = x->first; n && !d->rc; n = n->next)
		draft_check_columns(d, n, clause);
}
