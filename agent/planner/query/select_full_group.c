/* sql_mode ONLY_FULL_GROUP_BY: what a group returns must be the same for all its rows. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/select.h"

#include <stdlib.h>

#define QUALIFIERS_MAX 2 /* a table and a database */

bool full_group_is_same(const struct ast *a, const struct ast *b)
{
	if (a->kind != b->kind || a->word != b->word || a->flags != b->flags ||
	    abs(a->height - b->height) > QUALIFIERS_MAX)
		return false;
	if (a->kind == AST_PARAM  ? a->number != b->number
	    : a->kind == AST_TEXT ? !slice_eq(a->text, b->text)
				  : !slice_eq_nocase(a->text, b->text))
		return false;
	bool is_name = a->kind == AST_COLUMN || a->kind == AST_QUALIFIER; /* t.a is a */
	for (a = a->first, b = b->first; a && b; a = a->next, b = b->next)
		if (!full_group_is_same(a, b))
			return false;
	return is_name || (!a && !b);
}

/* Is the column one of the keys? */
static bool is_grouped_by(struct select *s, const struct scope_table *t,
			  const struct scope_column *c)
{
	for (uint32_t i = 0; i < s->keys_n && emit_ok(s->m); i++) {
		const struct ast *key = s->keys[i];
		const struct scope_table *table = NULL;
		if (key->kind == AST_COLUMN && scope_column(s->m, &s->scope, key, &table) == c &&
		    table == t)
			return true;
	}
	return false;
}

/* A column that has one value in each group, because of an equality. */
struct derived {
	const struct derived *next;
	const struct scope_column *column;
};

struct dependencies {
	struct select *s;
	const struct derived *first;
	/* If `s` is a view or subquery in FROM, its keys are the columns of `table` that `outer`
	 * has fixed. */
	const struct dependencies *outer;
	const struct scope_table *table;
};

static bool depends_inside(const struct dependencies *outer, struct scope_seen c);

static bool is_derived(const struct dependencies *d, const struct scope_column *c)
{
	const struct derived *at = d->first;

	while (at && at->column != c)
		at = at->next;
	return at != NULL;
}

static bool is_key(const struct dependencies *d, const struct scope_table *t,
		   const struct scope_column *c);

/* Is item i of a view or subquery one of its keys? */
static bool is_given(const struct dependencies *d, uint32_t i)
{
	const struct scope_column *c = &d->table->columns[i];

	return is_derived(d->outer, c) || is_key(d->outer, d->table, c);
}

static bool is_key(const struct dependencies *d, const struct scope_table *t,
		   const struct scope_column *c)
{
	struct select *s = d->s;

	if (!d->outer)
		return is_grouped_by(s, t, c);
	for (uint32_t i = 0; i < s->n && emit_ok(s->m); i++)
		if (s->items[i].x->kind == AST_COLUMN &&
		    scope_column(s->m, &s->scope, s->items[i].x, &t) == c && is_given(d, i))
			return true;
	return false;
}

/* Each group has one row of the table if all columns of a unique key are in GROUP BY or derived
 * from it. NULLs can repeat in a unique key, so they must be excluded, as an equality does. */
static bool depends_on_keys(const struct dependencies *d, const struct scope_table *t,
			    const struct scope_column *c)
{
	const struct my_table *table = c->table;

	if (!table || t->columns_n != table->columns_n)
		return false;
	for (uint32_t i = 0; i < table->keys_n; i++) {
		const struct my_key *key = &table->keys[i];
		bool all = key->kind <= MY_UNIQUE;
		for (uint32_t k = 0; k < key->parts_n && all; k++) {
			uint32_t column = key->parts[k].column;
			all = column != UINT32_MAX && !key->parts[k].length &&
			      (is_derived(d, &t->columns[column]) ||
			       (table->columns[column].flags & MY_NOT_NULL &&
				is_key(d, t, &t->columns[column])));
		}
		if (all)
			return true;
	}
	return false;
}

static bool is_fixed(const struct dependencies *d, struct scope_seen c)
{
	return is_derived(d, c.column) || is_key(d, c.table, c.column) ||
	       depends_on_keys(d, c.table, c.column) || depends_inside(d, c);
}

/* Consecutive tables of FROM, without `end`. */
struct table_span {
	const struct scope_table *first, *end;
};

struct condition {
	struct table_span all;
	struct table_span filtered; /* the tables whose rows must satisfy it: not those that an
				 outer join preserves */
	bool optional; /* an outer join around it may add rows of NULLs, which equal no constant */
};

static struct scope_seen find(struct dependencies *d, struct table_span in, const struct ast *x)
{
	for (const struct scope_table *t = in.first; t != in.end && x->kind == AST_COLUMN;
	     t = t->next) {
		struct scope_table only = *t;
		const struct scope_table *ignored;
		only.next = NULL;
		const struct scope_column *c =
			scope_column(d->s->m, &(struct scope){.tables = &only}, x, &ignored);
		if (c)
			return (struct scope_seen){t, c};
	}
	return (struct scope_seen){0};
}

/* Does x name a column of these tables? With `varying`, fixed ones do not count. */
static bool names(struct dependencies *d, struct table_span in, const struct ast *x, bool varying)
{
	struct scope_seen c = find(d, in, x);
	bool any = c.column && !(varying && is_fixed(d, c));

	for (x = x->first; x && !any; x = x->next)
		any = names(d, in, x, varying);
	return any;
}

static void derive(struct dependencies *d, const struct scope_column *c)
{
	struct derived *new = c && !is_derived(d, c) ? emit_memory(d->s->m, sizeof *new) : NULL;

	if (new) {
		*new = (struct derived){d->first, c};
		d->first = new;
	}
}

static void use_equality(struct dependencies *d, const struct condition *c, const struct ast *to,
			 const struct ast *from)
{
	struct scope_seen source = find(d, c->all, from);

	if (to->kind == AST_ROW && from->kind == AST_ROW) {
		for (to = to->first, from = from->first; to && from;
		     to = to->next, from = from->next)
			use_equality(d, c, to, from);
	} else if (source.column ? is_fixed(d, source)
				 : !c->optional && !names(d, c->all, from, false) &&
					   !function_is_random(from)) {
		derive(d, find(d, c->filtered, to).column);
	}
}

static void use_condition(struct dependencies *d, const struct condition *c, const struct ast *x)
{
	if (x->kind != AST_OP || x->flags & AST_F_NOT)
		return;
	const struct ast *a = x->first, *b = a->next;
	bool in_one = x->word == W_IN && b->kind == AST_LIST && ast_count(b) == 1;
	if (x->word == S_EQ || in_one) {
		b = in_one ? b->first : b;
		if (b->kind != AST_ANY)
			use_equality(d, c, a, b);
		use_equality(d, c, b, a);
	}
	for (; x->word == W_AND && a; a = a->next)
		use_condition(d, c, a);
}

static bool joins_by(const struct ast *join, struct slice column)
{
	const struct ast *using = ast_find(join, AST_USING);

	for (const struct ast *x = using ? using->first : NULL; x; x = x->next)
		if (slice_eq_nocase(x->text, column))
			return true;
	return join->flags & AST_F_NATURAL;
}

/* USING and NATURAL. In an outer join, nothing follows unless all common columns are fixed. */
static void use_common(struct dependencies *d, const struct ast *join, struct table_span from,
		       struct table_span to, bool outer)
{
	const struct derived *before = d->first;

	for (const struct scope_table *t = to.first; t != to.end; t = t->next) {
		for (const struct scope_column *c = t->columns; c < t->columns + t->columns_n;
		     c++) {
			if (!joins_by(join, c->name))
				continue;
			struct ast name = {.kind = AST_COLUMN, .text = c->name};
			struct scope_seen source = find(d, from, &name);
			if (source.column && is_fixed(d, source)) {
				derive(d, find(d, to, &name).column);
			} else if (source.column && outer) {
				d->first = before;
				return;
			}
		}
	}
}

/* `x` is a part of FROM that begins with table `first`. Returns the table after it. */
static const struct scope_table *use_joins(struct dependencies *d, const struct ast *x,
					   const struct scope_table *first, bool optional)
{
	if (x->kind != AST_JOIN)
		return first->next;
	bool left = x->word == W_LEFT, right = x->word == W_RIGHT;
	struct table_span a = {first, use_joins(d, x->first, first, optional || right)};
	struct table_span b = {a.end, use_joins(d, x->first->next, a.end, optional || left)};
	struct table_span all = {first, b.end};
	const struct ast *on = ast_find(x, AST_ON);

	if (!right)
		use_common(d, x, a, b, left);
	if (!left)
		use_common(d, x, b, a, right);
	/* An outer join must find a match for all rows of a group, or for none. */
	if (on &&
	    !((left || right) && (names(d, left ? a : b, on, true) || function_is_random(on))))
		use_condition(d,
			      &(struct condition){all,
						  left	  ? b
						  : right ? a
							  : all,
						  optional},
			      on->first);
	return b.end;
}

/* Derives more columns from the query's conditions. false: there are none. */
static bool use_conditions(struct dependencies *d)
{
	const struct ast *from = ast_find(d->s->x, AST_FROM), *where = ast_find(d->s->x, AST_WHERE);
	const struct derived *before = d->first;
	struct table_span all = {d->s->scope.tables, NULL};
	const struct scope_table *next = all.first;

	for (const struct ast *x = from ? from->first : NULL; x; x = x->next)
		next = use_joins(d, x, next, false);
	if (where)
		use_condition(d, &(struct condition){all, all, false}, where->first);
	return d->first != before;
}

/* Do the keys of a view or subquery determine this expression of it? */
static bool is_determined(struct dependencies *d, const struct ast *x)
{
	for (uint32_t i = 0; i < d->s->n; i++)
		if (full_group_is_same(d->s->items[i].x, x) && is_given(d, i))
			return true;
	if (select_aggregates(x) || select_has_window(x) || function_is_random(x))
		return false;
	while (names(d, (struct table_span){d->s->scope.tables, NULL}, x, true))
		if (!use_conditions(d))
			return false;
	return true;
}

/* Does a column of a view or subquery follow from those of its other columns that are fixed? */
static bool depends_inside(const struct dependencies *outer, struct scope_seen c)
{
	struct select *s = c.table->select;
	struct dependencies d = {.s = s, .outer = outer, .table = c.table};
	bool any = false;

	if (!s || s->n != c.table->columns_n || !emit_ok(s->m))
		return false;
	for (uint32_t i = 0; i < s->n && !any; i++)
		any = is_given(&d, i);
	if (!any)
		return false;

	bool one_row = s->keys_n > 0;
	for (uint32_t i = 0; i < s->keys_n && one_row; i++)
		one_row = is_determined(&d, s->keys[i]);
	return one_row || is_determined(&d, s->items[c.column - c.table->columns].x);
}

/* Is the column functionally dependent on the keys of GROUP BY? */
static bool is_dependent(struct select *s, const struct scope_table *t,
			 const struct scope_column *c)
{
	struct dependencies d = {.s = s};

	while (!is_fixed(&d, (struct scope_seen){t, c}))
		if (s->wish.rolled || !use_conditions(&d))
			return false;
	return true;
}

static void refuse(struct select *s, const struct scope_table *t, const struct scope_column *c)
{
	if (!ast_find(s->x, AST_GROUP))
		emit_fail(s->m, 1140, "42000",
			  "Mixing of GROUP columns (MIN(),MAX(),COUNT(),...) with no GROUP columns "
			  "is illegal if there is no GROUP BY clause");
	else
		emit_fail(s->m, 1055, "42000", "'%.*s%s%.*s.%.*s' isn't in GROUP BY",
			  (int)t->database.n, (const char *)t->database.p, t->database.n ? "." : "",
			  (int)t->name.n, (const char *)t->name.p, (int)c->name.n,
			  (const char *)c->name.p);
}

static void check(struct select *s, const struct ast *x)
{
	const struct scope_table *t = NULL;

	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY ||
	    x->kind == AST_OVER || x->kind == AST_QUALIFIER ||
	    (x->kind == AST_CALL && (scope_is_aggregate(x) || call_is(x, "ANY_VALUE"))))
		return;
	for (uint32_t i = 0; i < s->keys_n; i++)
		if (full_group_is_same(x, s->keys[i]))
			return;
	if (x->kind == AST_COLUMN) {
		const struct scope_column *c = scope_column(s->m, &s->scope, x, &t);
		if (c && !is_dependent(s, t, c))
			refuse(s, t, c);
		return;
	}
	for (const struct ast *child = x->first; child && emit_ok(s->m); child = child->next)
		check(s, child);
}

void full_group_check(struct select *s)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	const struct variables *v = s->m->c->session->variables;

	if (!(v->modes & MODE_ONLY_FULL_GROUP_BY) || !outer_is_grouped(s))
		return;
	s->keys = group ? emit_memory(s->m, ast_count(group) * sizeof *s->keys) : NULL;
	for (const struct ast *by = s->keys ? group->first : NULL; by; by = by->next)
		s->keys[s->keys_n++] = sort_meant(s, by->first, CLAUSE_GROUP);
	for (uint32_t i = 0; i < s->n && emit_ok(s->m); i++)
		check(s, s->items[i].x);
}
