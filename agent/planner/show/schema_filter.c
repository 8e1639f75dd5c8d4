/* Decides from a WHERE clause which databases and tables need no rows. The clause still runs on the
 * rows that are written, so a condition that is not understood admits every name. */
#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/show/schema.h"

#include <ctype.h>
#include <string.h>

#define DATABASE_COLUMNS                                                                  \
	"TABLE_SCHEMA CONSTRAINT_SCHEMA INDEX_SCHEMA TRIGGER_SCHEMA EVENT_OBJECT_SCHEMA " \
	"EVENT_SCHEMA ROUTINE_SCHEMA SPECIFIC_SCHEMA SCHEMA_NAME Db"
#define TABLE_COLUMNS "TABLE_NAME EVENT_OBJECT_TABLE"

struct filter_candidate {
	const struct emit *m;
	const struct scope_table *scope;
	const char *columns;	  /* those that would hold the name */
	const struct slice *name; /* NULL: a name that matches no string */
};

/* Whether the expression changes only the collation or case of its first operand. */
static bool is_conversion(const struct ast *x)
{
	const struct ast *second = x->first ? x->first->next : NULL;

	if (x->kind == AST_CAST)
		return second && !second->first &&
		       (second->word == W_BINARY || second->word == W_CHAR);
	if (x->kind == AST_CALL && second)
		return call_is(x, "CONVERT") && slice_begins_nocase(second->text, "utf8");
	if (x->kind == AST_CALL)
		return x->first && call_is(x, "LOWER UPPER LCASE UCASE");
	return x->kind == AST_COLLATE || (x->kind == AST_OP && x->word == W_BINARY);
}

static const struct ast *unconverted(const struct ast *x)
{
	while (is_conversion(x))
		x = x->first;
	return x;
}

static bool holds_name(const struct filter_candidate *c, const struct ast *x)
{
	const struct ast *table = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;
	bool listed = false;

	if (x->kind != AST_COLUMN || (table && !slice_eq_nocase(table->text, c->scope->name)))
		return false;
	for (const char *at = c->columns; *at && !listed; at += strcspn(at, " "), at += *at == ' ')
		listed = slice_eq_nocase(x->text, slice_of(at, strcspn(at, " ")));
	for (uint32_t i = 0; listed && i < c->scope->columns_n; i++)
		if (slice_eq_nocase(x->text, c->scope->columns[i].name))
			return true;
	return false;
}

/* The value of a string, a parameter or DATABASE(). false: it is not known while planning. A
 * statement that is only described needs no rows, so its parameters count as empty. */
static bool known_text(const struct emit *m, const struct ast *x, struct slice *ret_text)
{
	const struct plan_session *s = m->c->session;

	if (x->kind == AST_TEXT)
		*ret_text = x->text;
	else if (x->kind == AST_PARAM && s->describes)
		*ret_text = slice_str("");
	else if (x->kind == AST_PARAM && x->number < s->params_n &&
		 s->params[x->number].value.type == VALUE_TEXT)
		*ret_text = s->params[x->number].value.s;
	else if (x->kind == AST_CALL && !x->first && call_is(x, "DATABASE SCHEMA"))
		*ret_text = slice_str(s->database);
	else
		return false;
	return true;
}

/* Can the name be LIKE the pattern? Only the ASCII before the first % is compared, and only up to a
 * backslash unless that `escapes`. A per-user table is shown without the part from its @ on. */
static bool may_be_like(struct slice name, struct slice pattern, bool escapes)
{
	size_t n = 0;

	for (size_t at = 0; at < pattern.n; at++, n++) {
		bool any = pattern.p[at] == '_';
		if (pattern.p[at] == '%' ||
		    (pattern.p[at] == '\\' && (!escapes || ++at == pattern.n)))
			return true;
		if (pattern.p[at] >= 0x80 || (n < name.n && name.p[n] >= 0x80))
			return true;
		if (n == name.n || (!any && tolower(pattern.p[at]) != tolower(name.p[n])))
			return false;
	}
	return n == name.n || name.p[n] == '@' || name.p[n] >= 0x80;
}

/* Collations differ on accents, control characters and trailing spaces, so only the visible ASCII
 * characters before any of them are compared. */
static bool may_be_equal(struct slice a, struct slice b)
{
	for (size_t i = 0; i < a.n || i < b.n; i++) {
		if ((i < a.n && (a.p[i] <= ' ' || a.p[i] > '~')) ||
		    (i < b.n && (b.p[i] <= ' ' || b.p[i] > '~')))
			return true;
		if (i == a.n || i == b.n || tolower(a.p[i]) != tolower(b.p[i]))
			return false;
	}
	return true;
}

static bool may_match(const struct filter_candidate *c, const struct ast *column,
		      const struct ast *value, bool is_pattern)
{
	bool escapes = !(c->m->c->session->variables->modes & MODE_NO_BACKSLASH_ESCAPES);
	struct slice text;

	if (!known_text(c->m, unconverted(value), &text))
		return true;
	if (!c->name)
		return false;
	if (is_pattern)
		return may_be_like(*c->name, text, escapes);
	return is_conversion(column) || is_conversion(value) ? may_be_equal(*c->name, text)
							     : slice_eq_nocase(*c->name, text);
}

/* Can a row with the name meet the condition? */
static bool admits(const struct filter_candidate *c, const struct ast *x)
{
	if (x && x->kind == AST_LIKE) /* the clause of SHOW */
		return may_be_like(*c->name, x->first->text, true);
	if (!x || x->kind != AST_OP || x->flags & AST_F_NOT || !x->first || !x->first->next)
		return true;
	const struct ast *left = x->first, *right = left->next;
	if (x->word == W_AND || x->word == W_OR) {
		bool decisive = x->word == W_OR;
		for (; left; left = left->next)
			if (admits(c, left) == decisive)
				return decisive;
		return !decisive;
	}
	bool equals = x->word == S_EQ || x->word == S_NULL_SAFE;
	if (!holds_name(c, unconverted(left)))
		return !equals || !holds_name(c, unconverted(right)) ||
		       may_match(c, right, left, false);
	if (equals || (x->word == W_LIKE && !right->next))
		return may_match(c, left, right, !equals);
	if (x->word != W_IN || right->kind != AST_LIST)
		return true;
	for (const struct ast *value = right->first; value; value = value->next)
		if (may_match(c, left, value, false))
			return true;
	return false;
}

void schema_find_wish(const struct schema_rows *r, const struct ast *x, struct schema_wish *wish)
{
	wish->scope = r->scope;
	if (!admits(&(struct filter_candidate){r->m, r->scope, DATABASE_COLUMNS, NULL}, x))
		wish->database = x;
	if (!admits(&(struct filter_candidate){r->m, r->scope, TABLE_COLUMNS, NULL}, x))
		wish->table = x;
}

bool schema_admits(const struct schema_rows *r, const char *database)
{
	const struct slice name = slice_str(database);

	return admits(&(struct filter_candidate){r->m, r->wish->scope, DATABASE_COLUMNS, &name},
		      r->wish->database);
}

bool schema_admits_name(const struct schema_rows *r, struct slice name)
{
	return admits(&(struct filter_candidate){r->m, r->wish->scope, TABLE_COLUMNS, &name},
		      r->wish->table) &&
	       (!r->wish->one_table.p || slice_eq_nocase(r->wish->one_table, name));
}
