/* Trees as SQL again, with all parentheses: queries and changes of rows. */
#include "tests/unit/kits/mysql_tree.h"

#include <string.h>
#include <strings.h>

static void put(struct buf *b, const struct ast *n);

static void say(struct buf *b, const char *text)
{
	buf_append(b, text, strlen(text));
}

static void put_quoted(struct buf *b, struct slice s, char quote)
{
	buf_append(b, &quote, 1);
	for (size_t i = 0; i < s.n; i++) {
		if (s.p[i] == (uint8_t)quote || (s.p[i] == '\\' && quote == '\''))
			buf_append(b, s.p + i, 1);
		buf_append(b, s.p + i, 1);
	}
	buf_append(b, &quote, 1);
}

static void put_name(struct buf *b, const struct ast *n)
{
	if (n->first && n->first->kind == AST_QUALIFIER) {
		put_name(b, n->first);
		say(b, ".");
	}
	put_quoted(b, n->text, '`');
}

static const struct ast *behind_qualifier(const struct ast *n)
{
	return n->first && n->first->kind == AST_QUALIFIER ? n->first->next : n->first;
}

static void put_list(struct buf *b, const struct ast *child, const char *between)
{
	for (; child; child = child->next) {
		put(b, child);
		if (child->next)
			say(b, between);
	}
}

/* What is in its own parentheses, or needs none. */
static void put_operand(struct buf *b, const struct ast *n)
{
	bool bare = n->kind != AST_OP && n->kind != AST_ASSIGN && n->kind != AST_COLLATE;

	say(b, bare ? "" : "(");
	put(b, n);
	say(b, bare ? "" : ")");
}

static const char *operator_of(unsigned word)
{
	static const char *const symbols[S_LAST] = {
		[S_CONCAT] = "||", [S_EQ] = "=",    [S_NULL_SAFE] = "<=>", [S_NE] = "<>",
		[S_LT] = "<",	   [S_LE] = "<=",   [S_GT] = ">",	   [S_GE] = ">=",
		[S_PLUS] = "+",	   [S_MINUS] = "-", [S_STAR] = "*",	   [S_SLASH] = "/",
		[S_OR] = "|",	   [S_AND] = "&",   [S_XOR] = "^",	   [S_LEFT] = "<<",
		[S_RIGHT] = ">>",  [S_TILDE] = "~", [S_ARROW] = "->",	   [S_ARROW_TEXT] = "->>"};

	return word == W_SOUNDS	  ? "SOUNDS LIKE"
	       : word == W_MEMBER ? "MEMBER OF"
	       : word < S_LAST	  ? symbols[word]
				  : word_text(word);
}

static void put_operator(struct buf *b, const struct ast *n)
{
	const struct ast *x = n->first;
	const char *word = operator_of(n->word);

	if (!x->next) {
		buf_printf(b, "%s ", word);
		put_operand(b, x);
		return;
	}
	put_operand(b, x);
	for (x = x->next; x; x = x->next) {
		if (x != n->first->next && n->word == W_LIKE)
			word = "ESCAPE";
		else if (x != n->first->next && n->word == W_BETWEEN)
			word = "AND";
		if (n->word == W_IS)
			buf_printf(b, " IS %s", n->flags ? "NOT " : "");
		else
			buf_printf(b, " %s%s ", n->flags && x == n->first->next ? "NOT " : "",
				   word);
		say(b, n->word == W_MEMBER ? "(" : "");
		put_operand(b, x);
		say(b, n->word == W_MEMBER ? ")" : "");
	}
}

static void put_type(struct buf *b, const struct ast *n)
{
	const struct ast *x = n->first;

	say(b, n->word != W_BIGINT	   ? word_text(n->word)
	       : n->flags & AST_F_UNSIGNED ? "UNSIGNED"
					   : "SIGNED");
	if (x && x->kind != AST_OPTION) {
		buf_printf(b, "(%.*s", (int)x->text.n, (const char *)x->text.p);
		x = x->next;
		if (x && x->kind != AST_OPTION) {
			buf_printf(b, ", %.*s", (int)x->text.n, (const char *)x->text.p);
			x = x->next;
		}
		say(b, ")");
	}
	if (x) {
		say(b, " CHARACTER SET ");
		put_quoted(b, x->first->text, '`');
	}
	say(b, n->flags & AST_F_BINARY ? " BINARY" : "");
}

static bool is_call(const struct ast *n, const char *name)
{
	return n->text.n == strlen(name) &&
	       strncasecmp((const char *)n->text.p, name, n->text.n) == 0;
}

static void put_call(struct buf *b, const struct ast *n)
{
	const struct ast *x = behind_qualifier(n);
	const char *between = is_call(n, "EXTRACT")    ? " FROM "
			      : is_call(n, "POSITION") ? " IN "
						       : ", ";

	if (x != n->first) {
		put_name(b, n->first);
		say(b, ".");
	}
	buf_printf(b, "%.*s(%s", (int)n->text.n, (const char *)n->text.p,
		   n->flags & AST_F_DISTINCT ? "DISTINCT " : "");
	if (n->word) {
		buf_printf(b, "%s ", word_text(n->word));
		if (x->next)
			put(b, x->next);
		say(b, " FROM ");
		put(b, x);
		x = NULL;
	}
	for (; x; x = x->next) {
		bool more = x->next && x->next->kind != AST_ORDER && x->next->kind != AST_USING &&
			    x->next->kind != AST_SEPARATOR && x->next->kind != AST_LIMIT;
		put(b, x);
		say(b, more ? between : "");
	}
	say(b, ")");
}

static void put_window(struct buf *b, const struct ast *n)
{
	say(b, "(");
	for (const struct ast *x = n->first; x; x = x->next)
		put(b, x);
	say(b, ")");
}

static void put_frame(struct buf *b, const struct ast *n)
{
	buf_printf(b, " %s %s", word_text(n->word), n->first->next ? "BETWEEN " : "");
	for (const struct ast *x = n->first; x; x = x->next) {
		if (x->word == W_CURRENT)
			say(b, "CURRENT ROW");
		else if (x->first)
			put(b, x->first);
		else
			say(b, "UNBOUNDED");
		buf_printf(b, " %s%s", x->word == W_CURRENT ? "" : word_text(x->word),
			   x->next ? " AND " : "");
	}
}

static void put_join(struct buf *b, const struct ast *n)
{
	const struct ast *right = n->first->next;

	say(b, "(");
	put(b, n->first);
	if (n->word == S_COMMA)
		say(b, ", ");
	else
		buf_printf(b, " %s%s%s ", n->flags & AST_F_NATURAL ? "NATURAL " : "",
			   word_text(n->word),
			   n->word == W_LEFT || n->word == W_RIGHT ? " JOIN" : "");
	put(b, right);
	if (right->next)
		put(b, right->next);
	say(b, ")");
}

static void put_limit(struct buf *b, const struct ast *n)
{
	const struct ast *count = n->first, *offset = count->next;
	/* Parameters count in their order in the text. */
	bool first = offset && offset->kind == AST_PARAM && count->kind == AST_PARAM &&
		     offset->number < count->number;

	say(b, " LIMIT ");
	put(b, first ? offset : count);
	if (offset) {
		say(b, first ? ", " : " OFFSET ");
		put(b, first ? count : offset);
	}
}

static void put_lock(struct buf *b, const struct ast *n)
{
	buf_printf(b, " FOR %s", word_text(n->word));
	for (const struct ast *x = n->first; x; x = x->next) {
		if (x->kind == AST_NAMES)
			say(b, " OF ");
		put_list(b, x->first, ", ");
	}
	say(b, n->flags & AST_F_NOWAIT	      ? " NOWAIT"
	       : n->flags & AST_F_SKIP_LOCKED ? " SKIP LOCKED"
					      : "");
}

static void put_hint(struct buf *b, const struct ast *n)
{
	const struct ast *x = n->first;

	buf_printf(b, " %s INDEX", word_text(n->word));
	if (x && x->kind == AST_PURPOSE) {
		buf_printf(b, " FOR %s%s", word_text(x->word), x->word == W_JOIN ? "" : " BY");
		x = x->next;
	}
	say(b, " (");
	put_list(b, x, ", ");
	say(b, ")");
}

static void put_alias(struct buf *b, const struct ast *n)
{
	bool of_item = n->first && n->first->kind != AST_NAMES;

	if (of_item)
		put_operand(b, n->first);
	say(b, " AS ");
	put_quoted(b, n->text, '`');
	if (!of_item && n->first)
		put(b, n->first);
}

static void put_changes(struct buf *b, const struct ast *n)
{
	const struct ast *x = n->first;

	if (x && x->kind == AST_WITH) {
		put(b, x);
		x = x->next;
	}
	say(b, n->kind == AST_INSERT   ? word_text(n->word)
	       : n->kind == AST_UPDATE ? "UPDATE"
				       : "DELETE");
	say(b, n->flags & AST_F_IGNORE ? " IGNORE " : " ");
	if (n->kind == AST_UPDATE) { /* FROM is not written */
		put_list(b, x->first, ", ");
		x = x->next;
	}
	for (; x; x = x->next)
		put(b, x);
}

static void put_query(struct buf *b, const struct ast *n)
{
	const struct ast *x = n->first;

	if (x->kind == AST_WITH) {
		put(b, x);
		x = x->next;
	}
	if (n->kind == AST_SELECT)
		buf_printf(b, "SELECT %s%s%s%s", n->flags & AST_F_ALL ? "ALL " : "",
			   n->flags & AST_F_DISTINCT ? "DISTINCT " : "",
			   n->flags & AST_F_FOUND_ROWS ? "SQL_CALC_FOUND_ROWS " : "",
			   n->flags & AST_F_STRAIGHT ? "STRAIGHT_JOIN " : "");
	if (n->kind == AST_VALUES)
		say(b, "VALUES ");
	if (n->kind == AST_TABLE_QUERY)
		say(b, "TABLE ");
	if (n->kind == AST_COMPOUND) {
		say(b, "(");
		put(b, x);
		say(b, ")");
		x = x->next;
	}
	for (; x; x = x->next) {
		bool window = x->kind == AST_WINDOW;
		if (window) {
			say(b, " WINDOW ");
			for (; x->next && x->next->kind == AST_WINDOW; x = x->next) {
				put_quoted(b, x->text, '`');
				say(b, " AS ");
				put(b, x);
				say(b, ", ");
			}
			put_quoted(b, x->text, '`');
			say(b, " AS ");
		}
		put(b, x);
		if (x->kind == AST_ROW && x->next && x->next->kind == AST_ROW)
			say(b, ", ");
	}
}

/* Most kinds are their children between two texts. */
struct form {
	uint16_t kind;
	const char *before, *between, *after;
};

static const struct form forms[] = {
	{AST_NULL, "NULL", "", ""},
	{AST_TRUE, "TRUE", "", ""},
	{AST_FALSE, "FALSE", "", ""},
	{AST_LIST, "(", ", ", ")"},
	{AST_NAMES, "(", ", ", ")"},
	{AST_ROW, "ROW(", ", ", ")"},
	{AST_SUBQUERY, "(", "", ")"},
	{AST_EXISTS, "EXISTS (", "", ")"},
	{AST_CASE, "CASE", "", " END"},
	{AST_OPERAND, " ", "", ""},
	{AST_WHEN, " WHEN ", " THEN ", ""},
	{AST_ELSE, " ELSE ", "", ""},
	{AST_INSERTED, "VALUES(", "", ")"},
	{AST_CAST, "CAST(", " AS ", ")"},
	{AST_PARTITION, " PARTITION BY ", ", ", ""},
	{AST_ITEMS, "", ", ", ""},
	{AST_FROM, " FROM ", ", ", ""},
	{AST_PARTITIONS, " PARTITION (", ", ", ")"},
	{AST_ON, " ON ", "", ""},
	{AST_WHERE, " WHERE ", "", ""},
	{AST_HAVING, " HAVING ", "", ""},
	{AST_ORDER, " ORDER BY ", ", ", ""},
	{AST_ROWS, " VALUES ", ", ", ""},
	{AST_SET, " SET ", ", ", ""},
	{AST_UPSERT, " ON DUPLICATE KEY UPDATE ", ", ", ""},
	{AST_RETURNING, " RETURNING ", ", ", ""},
	{AST_TARGETS, "", ", ", ""},
	{AST_INTO, " INTO ", ", ", ""},
};

static bool put_by_form(struct buf *b, const struct ast *n)
{
	for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
		if (forms[i].kind != n->kind)
			continue;
		say(b, forms[i].before);
		put_list(b, n->first, forms[i].between);
		say(b, forms[i].after);
		if (n->kind == AST_FROM && !n->first)
			say(b, "DUAL");
		return true;
	}
	return false;
}

static void put_digits(struct buf *b, const struct ast *n)
{
	bool quoted = n->flags & AST_F_QUOTED;

	buf_printf(b, "%s%s%s%.*s%s", quoted ? "" : "0", n->kind == AST_HEX ? "x" : "b",
		   quoted ? "'" : "", (int)n->text.n, (const char *)n->text.p, quoted ? "'" : "");
}

/* Literals and names. Returns false for all others. */
static bool put_leaf(struct buf *b, const struct ast *n)
{
	switch (n->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		buf_append(b, n->text.p, n->text.n);
		break;
	case AST_TEXT:
		put_quoted(b, n->text, '\'');
		break;
	case AST_HEX:
	case AST_BITS:
		put_digits(b, n);
		break;
	case AST_INTRODUCED:
		buf_printf(b, "_%.*s ", (int)n->text.n, (const char *)n->text.p);
		put(b, n->first);
		break;
	case AST_MOMENT:
		buf_printf(b, "%s ", word_text(n->word));
		put_quoted(b, n->text, '\'');
		break;
	case AST_PARAM:
		say(b, "?");
		break;
	case AST_COLUMN:
	case AST_NAME:
	case AST_BASE:
		put_name(b, n);
		break;
	case AST_STAR:
		if (n->first)
			put_name(b, n->first);
		say(b, n->first ? ".*" : "*");
		break;
	case AST_VARIABLE:
		say(b, "@");
		put_quoted(b, n->text, '`');
		break;
	case AST_SYSTEM:
		buf_printf(b, "@@%s%s", word_text(n->word), n->word ? "." : "");
		put_name(b, n);
		break;
	case AST_UNIT:
		say(b, word_text(n->word));
		break;
	default:
		return false;
	}
	return true;
}

static bool put_clause(struct buf *b, const struct ast *n)
{
	switch (n->kind) {
	case AST_ALIAS:
		put_alias(b, n);
		break;
	case AST_TABLE:
		put_name(b, n);
		put_list(b, behind_qualifier(n), "");
		break;
	case AST_DERIVED:
		say(b, n->flags & AST_F_LATERAL ? "LATERAL (" : "(");
		put(b, n->first);
		say(b, ")");
		put_list(b, n->first->next, "");
		break;
	case AST_JOIN:
		put_join(b, n);
		break;
	case AST_HINT:
		put_hint(b, n);
		break;
	case AST_BY:
		put_operand(b, n->first);
		say(b, n->flags & AST_F_DESC ? " DESC" : "");
		break;
	case AST_GROUP:
		say(b, " GROUP BY ");
		put_list(b, n->first, ", ");
		say(b, n->flags & AST_F_ROLLUP ? " WITH ROLLUP" : "");
		break;
	case AST_LIMIT:
		put_limit(b, n);
		break;
	case AST_LOCK:
		put_lock(b, n);
		break;
	case AST_WITH:
		say(b, n->flags & AST_F_RECURSIVE ? "WITH RECURSIVE " : "WITH ");
		put_list(b, n->first, ", ");
		say(b, " ");
		break;
	case AST_CTE:
		put_quoted(b, n->text, '`');
		if (n->first->next)
			put(b, n->first);
		say(b, " AS (");
		put(b, n->first->next ? n->first->next : n->first);
		say(b, ")");
		break;
	case AST_BRANCH:
		buf_printf(b, " %s %s(", word_text(n->word), n->flags & AST_F_ALL ? "ALL " : "");
		put(b, n->first);
		say(b, ")");
		break;
	case AST_WINDOW:
		put_window(b, n);
		break;
	case AST_FRAME:
		put_frame(b, n);
		break;
	case AST_SEPARATOR:
		say(b, " SEPARATOR ");
		put_quoted(b, n->text, '\'');
		break;
	case AST_USING:
		say(b, n->text.p ? " USING " : " USING (");
		if (n->text.p)
			put_quoted(b, n->text, '`');
		put_list(b, n->first, ", ");
		say(b, n->text.p ? "" : ")");
		break;
	default:
		return false;
	}
	return true;
}

static void put(struct buf *b, const struct ast *n)
{
	if (put_leaf(b, n) || put_by_form(b, n) || put_clause(b, n))
		return;
	switch (n->kind) {
	case AST_SELECT:
	case AST_VALUES:
	case AST_TABLE_QUERY:
	case AST_COMPOUND:
		put_query(b, n);
		break;
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
		put_changes(b, n);
		break;
	case AST_OP:
		put_operator(b, n);
		break;
	case AST_ASSIGN:
		put(b, n->first);
		say(b, n->first->kind == AST_VARIABLE ? " := " : " = ");
		put(b, n->first->next);
		break;
	case AST_ANY:
		buf_printf(b, "%s (", word_text(n->word));
		put(b, n->first);
		say(b, ")");
		break;
	case AST_INTERVAL:
		say(b, "INTERVAL ");
		put_operand(b, n->first);
		buf_printf(b, " %s", word_text(n->word));
		break;
	case AST_COLLATE:
		put_operand(b, n->first);
		say(b, " COLLATE ");
		put_quoted(b, n->text, '`');
		break;
	case AST_TYPE:
		put_type(b, n);
		break;
	case AST_DEFAULT:
		say(b, n->first ? "DEFAULT(" : "DEFAULT");
		put_list(b, n->first, "");
		say(b, n->first ? ")" : "");
		break;
	case AST_MATCH:
		say(b, "MATCH ");
		put(b, n->first);
		say(b, " AGAINST (");
		put_operand(b, n->first->next);
		say(b, n->word == W_BOOLEAN   ? " IN BOOLEAN MODE"
		       : n->word == W_NATURAL ? " IN NATURAL LANGUAGE MODE"
					      : "");
		say(b, n->flags ? " WITH QUERY EXPANSION)" : ")");
		break;
	case AST_OVER:
		put(b, n->first);
		say(b, n->flags ? " IGNORE NULLS OVER " : " OVER ");
		if (n->text.p)
			put_quoted(b, n->text, '`');
		put_list(b, n->first->next, "");
		break;
	case AST_CALL:
		put_call(b, n);
		break;
	default:
		say(b, "<not printed>");
	}
}

void mysql_tree_print(const struct ast *n, struct buf *b)
{
	put(b, n);
}
