/* Derives from a query which rows of an information_schema table need not be written.
 *
 * A row can be left out if it fails WHERE, or the condition of a join around its table, unless the
 * table is on the preserved side of that join. An outer join may then produce NULLs in its place,
 * but those fail the same condition: only conditions that reject NULL are understood. Any other
 * condition admits every name.
 *
 * For a.x = b.y, a row of `a` can be left out if it matches only rows of `b` that could be left
 * out. So a.x gets the test of b.y or, if `b` is restricted to some tables, the list of b.y's
 * values. To keep that argument from being circular, the tests of `b` never depend on `a`. */
#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/show/schema.h"

#include <string.h>

/* The columns of one list have the same value in a row. */
#define DATABASE_COLUMNS                                                                  \
	"TABLE_SCHEMA CONSTRAINT_SCHEMA INDEX_SCHEMA TRIGGER_SCHEMA EVENT_OBJECT_SCHEMA " \
	"EVENT_SCHEMA ROUTINE_SCHEMA SPECIFIC_SCHEMA SCHEMA_NAME Db"
#define TABLE_COLUMNS "TABLE_NAME EVENT_OBJECT_TABLE"
#define EQUALITIES_MAX 64 /* that are followed for one table; further ones admit every name */

/* The column for which a test is sought. */
struct sought {
	struct emit *m;
	const struct ast *from, *where; /* of the query; each may be NULL */
	const struct ast *table;	/* in `from`; NULL: only WHERE counts */
	const struct scope_table *scope;
	struct slice column;
	bool in_join;		    /* the condition is a join's, not WHERE */
	bool loose;		    /* the test is for names that only a collation makes equal */
	const struct sought *asker; /* the column that was found equal to this one, or NULL */
	unsigned *equalities_n;
};

static struct schema_test *test_of_column(const struct sought *s);

/* --- tests --- */

static struct schema_test *test_new(struct emit *m, struct schema_test test)
{
	struct schema_test *t = emit_memory(m, sizeof *t);

	if (t)
		*t = test;
	return t;
}

static struct schema_test *both(struct emit *m, struct schema_test *a, struct schema_test *b)
{
	if (!a || !b)
		return a ? a : b;
	if (a->kind != SCHEMA_ALL)
		a = test_new(m, (struct schema_test){.kind = SCHEMA_ALL, .first = a});
	if (a) {
		b->next = a->first;
		a->first = b;
	}
	return a;
}

/* Adds an alternative to a test of SCHEMA_ANY, and returns that. */
static struct schema_test *or_else(struct schema_test *any, struct schema_test *other)
{
	if (!other)
		return NULL;
	other->next = any->first;
	any->first = other;
	return any;
}

const struct schema_test *schema_like(struct emit *m, const struct ast *like)
{
	return like ? test_new(m, (struct schema_test){.kind = SCHEMA_LIKE,
						       .text = like->first->text,
						       .escapes = true})
		    : NULL;
}

/* --- columns --- */

static bool is_among(struct slice name, const char *list)
{
	for (const char *at = list; *at; at += strcspn(at, " "), at += *at == ' ')
		if (slice_eq_nocase(name, slice_of(at, strcspn(at, " "))))
			return true;
	return false;
}

/* The first of the columns that always have the same value as this one. */
static struct slice canonical(struct slice column)
{
	return is_among(column, DATABASE_COLUMNS) ? slice_str("TABLE_SCHEMA")
	       : is_among(column, TABLE_COLUMNS)  ? slice_str("TABLE_NAME")
						  : column;
}

/* scope->columns_n: there is none. */
static uint32_t place_of(const struct scope_table *scope, struct slice column)
{
	uint32_t i = 0;

	while (i < scope->columns_n && !slice_eq_nocase(column, scope->columns[i].name))
		i++;
	return i;
}

static bool is_sought_name(const struct sought *s, struct slice column)
{
	return place_of(s->scope, column) < s->scope->columns_n &&
	       slice_eq_nocase(canonical(column), s->column);
}

static bool qualifies(const struct ast *qualifier, struct slice alias)
{
	const struct ast *database = ast_find(qualifier, AST_QUALIFIER);

	return slice_eq_nocase(qualifier->text, alias) &&
	       (!database || slice_is(database->text, "information_schema"));
}

static bool is_sought(const struct sought *s, const struct ast *x)
{
	const struct ast *table = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;

	return x->kind == AST_COLUMN && (!table || qualifies(table, s->scope->name)) &&
	       is_sought_name(s, x->text);
}

/* --- other tables --- */

static struct slice alias_of(const struct ast *table)
{
	const struct ast *alias = ast_find(table, AST_ALIAS);

	return alias ? alias->text : table->text;
}

/* The table in a FROM clause or join that has this qualifier or, without one, this very string as
 * its name. NULL: there is none. */
static const struct ast *find_table(const struct ast *x, const struct ast *qualifier,
				    struct slice name)
{
	const struct ast *found = NULL;

	if (x->kind == AST_TABLE)
		return (qualifier ? qualifies(qualifier, alias_of(x)) : x->text.p == name.p) ? x
											     : NULL;
	if (x->kind == AST_FROM || x->kind == AST_JOIN)
		for (x = x->first; x && !found; x = x->next)
			found = find_table(x, qualifier, name);
	return found;
}

/* NULL: it may be something other than a table of information_schema with rows for each table. */
static const struct schema_source *source_of(const struct emit *m, const struct ast *table)
{
	const struct ast *database = ast_find(table, AST_QUALIFIER);
	const struct schema_source *source = schema_source_named(table->text);

	if (!source || !source->of_table || (!database && m->ctes))
		return NULL;
	return slice_is(database ? database->text : slice_str(m->c->session->database),
			"information_schema")
		       ? source
		       : NULL;
}

static struct schema_test *test_of(struct sought s, const char *column)
{
	s.column = slice_str(column);
	return test_of_column(&s);
}

/* The test that follows from being equal to a column of another table, which may be NULL. */
static struct schema_test *test_of_partner(const struct sought *s, const struct ast *table,
					   struct slice column)
{
	const struct schema_source *source =
		table && table->kind == AST_TABLE ? source_of(s->m, table) : NULL;
	struct sought other = *s;

	for (const struct sought *asker = s; asker; asker = asker->asker)
		if (asker->table == table)
			return NULL;
	if (!source || ++*s->equalities_n > EQUALITIES_MAX)
		return NULL;
	other.table = table;
	other.scope = schema_scope(s->m, source, alias_of(table));
	other.column = canonical(column);
	other.in_join = false;
	other.loose = true;
	other.asker = s;
	uint32_t place = other.scope ? place_of(other.scope, column) : 0;
	if (!other.scope || place == other.scope->columns_n ||
	    !my_type_text(other.scope->columns[place].type))
		return NULL;
	struct schema_test *t = test_of_column(&other);
	if (t)
		return t;

	other.loose = false;
	struct schema_wish wish = {.table = test_of(other, "TABLE_NAME")};
	if (!wish.table)
		return NULL;
	wish.database = test_of(other, "TABLE_SCHEMA");
	return schema_values(
		&(struct schema_rows){
			.m = s->m, .wish = &wish, .source = source, .scope = other.scope},
		place);
}

/* --- conditions --- */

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

/* For `column` = `value`, or `column` LIKE `value`. In WHERE, the name of a database or table is
 * looked up as it is in other statements, unless the query converts it. */
static struct schema_test *test_of_value(const struct sought *s, const struct ast *column,
					 const struct ast *value, bool is_pattern)
{
	bool looked_up = is_among(s->column, "TABLE_SCHEMA TABLE_NAME") && !s->loose &&
			 !s->in_join && !is_conversion(column) && !is_conversion(value);
	struct schema_test t = {
		.kind = is_pattern  ? SCHEMA_LIKE
			: looked_up ? SCHEMA_SAME
				    : SCHEMA_SIMILAR,
		.escapes = !(s->m->c->session->variables->modes & MODE_NO_BACKSLASH_ESCAPES)};

	return !(is_pattern && s->loose) && known_text(s->m, unconverted(value), &t.text)
		       ? test_new(s->m, t)
		       : NULL;
}

/* `within`: the FROM clause or join whose tables the condition sees. */
static struct schema_test *test_of_equality(const struct sought *s, const struct ast *x,
					    const struct ast *within)
{
	const struct ast *column = x->first, *value = column->next;

	if (!is_sought(s, unconverted(column))) {
		value = column;
		column = column->next;
	}
	if (!is_sought(s, unconverted(column)))
		return NULL;
	const struct ast *other = unconverted(value);
	if (other->kind != AST_COLUMN)
		return test_of_value(s, column, value, false);
	const struct ast *qualifier = ast_find(other, AST_QUALIFIER);
	return x->word == S_EQ && s->table && qualifier
		       ? test_of_partner(s, find_table(within, qualifier, slice_str("")),
					 other->text)
		       : NULL;
}

static struct schema_test *test_of_condition(const struct sought *s, const struct ast *x,
					     const struct ast *within)
{
	if (x->kind != AST_OP || x->flags & AST_F_NOT || !x->first || !x->first->next)
		return NULL;
	const struct ast *left = x->first, *right = left->next;
	struct schema_test *t = NULL;

	if (x->word == S_EQ || x->word == S_NULL_SAFE)
		return test_of_equality(s, x, within);
	if (x->word == W_AND) {
		for (; left; left = left->next)
			t = both(s->m, t, test_of_condition(s, left, within));
	} else if (x->word == W_OR) {
		t = test_new(s->m, (struct schema_test){.kind = SCHEMA_ANY});
		for (; left && t; left = left->next)
			t = or_else(t, test_of_condition(s, left, within));
	} else if (x->word == W_LIKE && !right->next && is_sought(s, unconverted(left))) {
		t = test_of_value(s, left, right, true);
	} else if (x->word == W_IN && right->kind == AST_LIST && is_sought(s, unconverted(left))) {
		t = test_new(s->m, (struct schema_test){.kind = SCHEMA_ANY});
		for (const struct ast *value = right->first; value && t; value = value->next)
			t = or_else(t, test_of_value(s, left, value, false));
	}
	return t;
}

/* For a join of the sought table itself with `other`. Of a join, USING sees the columns of the left
 * operand, unless it is a RIGHT JOIN. */
static struct schema_test *test_of_using(const struct sought *s, const struct ast *using,
					 const struct ast *other)
{
	struct schema_test *t = NULL;

	while (other->kind == AST_JOIN && other->word != W_RIGHT)
		other = other->first;
	for (const struct ast *name = using->first; name; name = name->next)
		if (is_sought_name(s, name->text))
			t = both(s->m, t, test_of_partner(s, other, name->text));
	return t;
}

/* Adds the conditions of the joins between `x` and the sought table. false: it is not in `x`. */
static bool add_joins(const struct sought *s, const struct ast *x, struct schema_test **t)
{
	const struct ast *side = x->kind == AST_FROM || x->kind == AST_JOIN ? x->first : NULL;

	while (side && !add_joins(s, side, t))
		side = side->next;
	if (!side)
		return x == s->table;
	bool is_left = side == x->first;
	if (x->kind == AST_FROM || x->word == (is_left ? W_LEFT : W_RIGHT))
		return true;
	const struct ast *on = ast_find(x, AST_ON), *using = ast_find(x, AST_USING);
	if (on)
		*t = both(s->m, *t, test_of_condition(s, on->first, x));
	if (using && side == s->table)
		*t = both(s->m, *t, test_of_using(s, using, is_left ? side->next : x->first));
	return true;
}

static struct schema_test *test_of_column(const struct sought *s)
{
	struct schema_test *t = s->where ? test_of_condition(s, s->where->first, s->from) : NULL;
	struct sought joined = *s;

	joined.in_join = true;
	if (s->table)
		add_joins(&joined, s->from, &t);
	return t;
}

/* --- wishes --- */

void schema_wish_of_show(struct emit *m, const struct scope_table *shown, const struct ast *where,
			 struct schema_wish *wish)
{
	wish->database =
		test_of((struct sought){.m = m, .where = where, .scope = shown}, "TABLE_SCHEMA");
	wish->chooses_database = wish->database;
}

void schema_wish_of_query(const struct schema_rows *r, struct slice name, struct schema_wish *wish)
{
	const struct ast *select = r->m->select;
	unsigned equalities_n = 0;
	struct sought s = {.m = r->m,
			   .from = ast_find(select, AST_FROM),
			   .where = ast_find(select, AST_WHERE),
			   .scope = r->scope,
			   .equalities_n = &equalities_n};

	wish->chooses_database = test_of(s, "TABLE_SCHEMA");
	s.table = s.from ? find_table(s.from, NULL, name) : NULL;
	wish->database = test_of(s, "TABLE_SCHEMA");
	wish->table = test_of(s, "TABLE_NAME");
	for (uint32_t i = 0; i < r->scope->columns_n; i++) {
		s.column = r->scope->columns[i].name;
		if (r->wanted >> i & 1 && slice_ends(s.column, "_NAME") &&
		    my_type_text(r->scope->columns[i].type) &&
		    !is_among(s.column, DATABASE_COLUMNS " " TABLE_COLUMNS) &&
		    (wish->columns[i] = test_of_column(&s)))
			wish->tested |= 1ull << i;
	}
}
