#include "agent/planner/query/hint.h"

#include "agent/planner/ddl/unindexed.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/query/select.h"
#include "common/mysql/hint.h"
#include "common/mysql/number.h"

#include <string.h>

#define LIMIT_GUESS 50	     /* for a parameter */
#define LIMIT_MAX 100000     /* a larger one is as good as none */
#define FILTER_NODES_MAX 256 /* of the conditions that are examined for one table */

static bool fits(struct slice name)
{
	return name.n && name.n < HINT_NAME_MAX && !memchr(name.p, '*', name.n);
}

/* NULL: a name cannot stand in a comment. */
static const struct term *names_of(struct emit *m, struct base c)
{
	if (!fits(c.column->table->name) || !fits(c.table->name))
		return NULL;
	return TERM(m, "% %", term_name(m, c.column->table->name), scope_alias(m, c.table));
}

static void add(struct select *s, const struct ast *x, int64_t query, const struct term *opening)
{
	struct scope_hint *h = emit_memory(s->m, sizeof *h);

	if (!h)
		return;
	*h = (struct scope_hint){s->scope.hints, x, opening, query};
	s->scope.hints = h;
}

struct typed hint_put(struct emit *m, const struct ast *x, struct typed t)
{
	/* The store would count its own warnings among the query's. */
	for (const struct scope_hint *h = m->scope && !m->warns ? m->scope->hints : NULL; h;
	     h = h->next) {
		if (h->x != x)
			continue;
		const struct ast *match = hint_match_of(x);
		if (match && match != x) /* its relevance has a mark, and marks do not nest */
			return VALUE(m, t, "(%*/%" HINT_END " AND %)", h->opening,
				     match_condition(m, match), t);
		return VALUE(m, t, "%*/%" HINT_END, h->opening, t);
	}
	return t;
}

const struct term *hint_joins(struct select *s, const struct bounds *b)
{
	const struct term *all = NULL;

	for (uint32_t i = 0; i < b->n && !s->m->warns && !s->m->d->notes; i++)
		for (const struct scope_hint *h = s->scope.hints; h && b->of[i].joins; h = h->next)
			if (h->x == b->of[i].x)
				all = TERM(s->m, all ? "% AND %" : "%%", all,
					   compare_where(s->m, h->x));
	return all;
}

const struct term *hint_if_dense(struct emit *m, struct base c, const struct term *condition)
{
	const struct term *names = names_of(m, c);

	if (!names || !fits(c.column->name))
		return NULL;
	return TERM(m, "(" HINT_DENSE "% %*/1 OR " HINT_END "%)", names,
		    term_name(m, c.column->name), condition);
}

/* --- keys --- */

struct choice {
	struct reach keys[HINT_KEYS_MAX];
	uint32_t n;
	bool unique;  /* some key finds at most one row for each value */
	bool ordered; /* one of `keys` has its rows in the order of ORDER BY */
};

/* Adds a candidate key, and drops any whose bounds are a subset of another key's. */
static void add_key(struct choice *c, struct reach r)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < c->n; i++)
		if (!(r.bounds & ~c->keys[i].bounds))
			return;
	for (uint32_t i = 0; i < c->n; i++)
		if (c->keys[i].bounds & ~r.bounds)
			c->keys[n++] = c->keys[i];
	if (n < HINT_KEYS_MAX)
		c->keys[n++] = r;
	c->n = n;
}

static struct choice choice_of(const struct bounds *b, struct base order)
{
	struct choice c = {0};

	for (uint32_t i = 0; i < b->n; i++) {
		struct base on = b->of[i].on;
		for (uint32_t k = 0; on.column && k < on.column->table->keys_n; k++) {
			const struct my_key *key = &on.column->table->keys[k];
			if (!bounds_is_part(key, 0, on))
				continue;
			struct reach r = bounds_reach(b, on.table, key);
			c.unique |= r.unique;
			c.ordered |=
				on.table == order.table && bounds_is_part(key, r.equal_n, order);
			add_key(&c, r);
		}
	}
	return c;
}

/* Is it sorted by the one column that it is grouped by? Then each group is finished in turn. */
static bool is_sorted_as_grouped(struct select *s)
{
	const struct ast *group = ast_find(s->x, AST_GROUP), *order = ast_find(s->x, AST_ORDER);

	if (!group || !order || group->first->next || order->first->next ||
	    group->flags & AST_F_ROLLUP)
		return false;
	const struct ast *name = group->first->first;
	if (s->scope.tables->next && !ast_find(name, AST_QUALIFIER)) /* it may be an item's name */
		return false;
	const struct scope_column *key = bounds_base(s, name).column;
	return key && key == bounds_base_of_by(s, order->first).column;
}

/* The rows after which the query stops if they need no sorting; 0: it reads all. */
static int64_t rows_wanted(struct select *s)
{
	const struct ast *limit = ast_find(s->x, AST_LIMIT);
	int64_t rows = 0;

	if ((!limit && !s->wish.exists) || s->wish.unlimited ||
	    (select_is_grouped(s->x) && !is_sorted_as_grouped(s)) ||
	    select_has_window(ast_find(s->x, AST_ITEMS)))
		return 0;
	if (!limit)
		return 1;
	for (const struct ast *n = limit->first; n; n = n->next)
		rows += n->kind != AST_INTEGER ? LIMIT_GUESS
			: n->text.n > 9	       ? LIMIT_MAX
					       : number_read_int(n->text);
	return rows < LIMIT_MAX ? rows : 0;
}

int64_t hint_rows_read(struct select *s, const struct bounds *b)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);
	int64_t rows = rows_wanted(s);

	return rows && order && !bounds_ordering(b, bounds_base_of_by(s, order->first)) ? 0 : rows;
}

static void mark_keys(struct select *s, const struct bounds *b, const struct choice *c,
		      int64_t rows, bool ordered)
{
	struct emit *m = s->m;

	for (uint32_t i = 0; i < b->n; i++) {
		uint32_t keys = 0;
		for (uint32_t k = 0; k < c->n; k++)
			keys |= (c->keys[k].bounds >> i & 1) << k;
		const struct term *names = keys ? names_of(m, b->of[i].on) : NULL;
		if (names)
			add(s, b->of[i].x, m->names,
			    TERM(m, HINT_KEY "% % % % %", names, m->names, keys, rows, ordered));
	}
	m->names++;
}

const struct term *hint_if_many(struct select *s, struct base c, const struct term *condition)
{
	const struct scope_hint *h = s->scope.hints;
	const struct term *names = names_of(s->m, c);

	if (!h || h->query < 0 || !names)
		return NULL;
	return TERM(s->m, "(" HINT_MANY "% %*/1 OR " HINT_END "%)", names, h->query, condition);
}

const struct term *hint_counted(struct emit *m, struct base c, unsigned query, unsigned key,
				int64_t rows, const struct term *search)
{
	const struct term *names = names_of(m, c);

	return names ? TERM(m, "(1 OR " HINT_KEY "% % % % 0 1*/%" HINT_END ")", names, query,
			    1u << key, rows, search)
		     : NULL;
}

const struct term *hint_if_few(struct emit *m, struct base c, unsigned query, uint32_t keys,
			       bool very, const struct term *condition)
{
	const struct term *names = names_of(m, c);

	return names ? TERM(m, "(" HINT_FEW "% % % %*/1 OR " HINT_END "%)", names, query, keys,
			    very, condition)
		     : NULL;
}

const struct term *hint_probe(struct emit *m, const struct hint_probe *p, const struct term *sql)
{
	const struct term *names = names_of(m, p->searched);
	struct term *arguments = term_list(m, " ");

	if (!names || !fits(p->searched.column->name))
		return NULL;
	term_add(m, arguments, TERM(m, "% % %", p->query, p->outer_keys, p->inner_keys));
	term_add(m, arguments,
		 p->scans ? term_name(m, p->searched.column->name) : term_number(m, 0));
	term_add(m, arguments, p->tables);
	return TERM(m, HINT_PROBE "% %*/%" HINT_END, names, arguments, sql);
}

const struct term *hint_table_name(struct emit *m, const struct my_table *t)
{
	return fits(t->name) ? term_name(m, t->name) : NULL;
}

static bool has_extreme(const struct ast *x)
{
	if (x->kind == AST_CALL && call_is(x, "MIN MAX"))
		return true;
	for (x = ast_is_query(x) ? NULL : x->first; x; x = x->next)
		if (has_extreme(x))
			return true;
	return false;
}

void hint_keys(struct select *s, const struct bounds *b)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);

	if (scope_has_tables(s->scope.outer) || b->n == 0) /* it may run for each outer row */
		return;
	struct base by = order ? bounds_base_of_by(s, order->first) : (struct base){0};
	struct choice c = choice_of(b, bounds_sorts(by) ? by : (struct base){0});
	int64_t rows = rows_wanted(s);
	bool ordered =
		rows && bounds_sorts(by) && (c.ordered || bounds_ordering(&(struct bounds){0}, by));
	/* Could SQLite prefer another index, for the order of its rows? */
	bool sorts = (order ? !by.column || by.column->flags & MY_FIRST_IN_KEY
			    : s->x->flags & AST_F_DISTINCT) ||
		     ast_find(s->x, AST_GROUP) || has_extreme(ast_find(s->x, AST_ITEMS));
	bool chooses = rows && by.column && by.column->type.base == MY_ENUM &&
		       by.column->flags & MY_FIRST_IN_KEY; /* narrow.h */
	bool competes = ordered || chooses || s->scope.tables->next || (c.keys[0].range && sorts);
	/* To save the sorting of a join's groups, SQLite would even pass over a unique key. */
	bool is_certain =
		c.unique && !(c.n > 1 && s->scope.tables->next && ast_find(s->x, AST_GROUP));

	if (is_certain || c.n == 0 || (c.n == 1 && (c.ordered || !competes)))
		return;
	mark_keys(s, b, &c, order && !ordered && !chooses ? 0 : rows, ordered);
}

/* --- words --- */

const struct ast *hint_match_of(const struct ast *x)
{
	if (x->kind == AST_OP && (x->word == S_GT || x->word == S_GE)) {
		const struct ast *least = x->first->next;
		bool number = least->kind == AST_INTEGER || least->kind == AST_DECIMAL;
		if (!number || (x->word == S_GE && number_of_text(least->text) <= 0) ||
		    number_of_text(least->text) < 0)
			return NULL;
		x = x->first;
	}
	return x->kind == AST_MATCH ? x : NULL;
}

/* A literal, parameter or variable, or a CONCAT of them. */
static bool is_given(const struct ast *x)
{
	if (x->kind != AST_CALL)
		return x->kind == AST_TEXT || x->kind == AST_PARAM || x->kind == AST_VARIABLE;
	if (!slice_is(x->text, "CONCAT"))
		return false;
	for (x = x->first; x; x = x->next)
		if (!is_given(x))
			return false;
	return true;
}

static const struct term *opening_of(struct select *s, const struct ast *match, const char *kind)
{
	struct base first = bounds_base(s, match->first->first);
	const struct term *names = first.column ? names_of(s->m, first) : NULL;

	for (const struct ast *x = match->first->first; x && names; x = x->next) {
		struct base c = bounds_base(s, x);
		if (c.table != first.table || !my_type_text(c.column->type) ||
		    !fits(c.column->name))
			return NULL;
		names = TERM(s->m, "% %", names, term_name(s->m, c.column->name));
	}
	return names && is_given(match->first->next) ? TERM(s->m, "%%", kind, names) : NULL;
}

const struct term *hint_totals(struct emit *m, const struct ast *match, const struct term *subquery)
{
	if (!m->select || !m->scope)
		return subquery;

	struct select s = {.m = m, .x = m->select, .scope = *m->scope};
	const struct term *opening = bounds_apply(&s) ? opening_of(&s, match, HINT_TOTALS) : NULL;
	return opening ? TERM(m, "%*/%" HINT_END, opening, subquery) : subquery;
}

void hint_words(struct select *s, const struct bounds *b)
{
	for (uint32_t i = 0; i < b->n; i++) {
		const struct ast *match = hint_match_of(b->of[i].x);
		const struct term *opening = match ? opening_of(s, match, HINT_WORDS) : NULL;
		if (opening &&
		    !(bounds_place(s, bounds_base(s, match->first->first).table) & PLACE_NESTED))
			add(s, b->of[i].x, -1, opening);
	}
}

/* --- members --- */

/* Is it a constant, also after the functions that make JSON of constants? */
static bool is_given_json(const struct ast *x)
{
	if (x->kind == AST_CAST)
		return is_given_json(x->first);
	if (x->kind != AST_CALL || !call_is(x, "JSON_ARRAY JSON_QUOTE"))
		return is_given(x) || bounds_is_constant(x);
	for (x = x->first; x; x = x->next)
		if (!is_given_json(x))
			return false;
	return true;
}

static bool has_key(struct emit *m, struct base c, struct slice path)
{
	const struct my_table *t = c.column->table;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		struct json_place key = unindexed_array_of(m, &t->columns[i]);
		if (key.column && my_name_eq(key.column->text, c.column->name) &&
		    slice_eq(key.path, path))
			return true;
	}
	return false;
}

/* The mark for a search of `array`, which is a part of the condition `x`; or NULL. */
static const struct term *mark_members(struct select *s, const struct bounds *b,
				       const struct ast *x, struct json_place array,
				       const struct ast *wanted)
{
	struct base c = bounds_base(s, array.column);
	struct emit *m = s->m;

	if (!c.column || !is_given_json(wanted) || !has_key(m, c, array.path) ||
	    !fits(c.column->name) || bounds_place(s, c.table) & PLACE_NESTED)
		return NULL;
	struct choice keys = choice_of(b, (struct base){0});
	const struct term *names = names_of(m, c);
	if (keys.unique || !names)
		return NULL;

	/* JSON_EXTRACT converts its first argument as JSON_CONTAINS and JSON_OVERLAPS do. */
	struct ast root = {.kind = AST_TEXT, .text = slice_str("$")}, argument = *wanted;
	struct ast call = {.kind = AST_CALL,
			   .height = x->height,
			   .first = &argument,
			   .text = slice_str(x->kind == AST_CALL ? "JSON_EXTRACT" : "JSON_ARRAY")};
	argument.next = x->kind == AST_CALL ? &root : NULL;
	return TERM(m, "(" HINT_MEMBERS "% %*/" HINT_TRUE "(%)" HINT_END ")", names,
		    TERM(m, "% % % %", x->kind == AST_CALL && call_is(x, "JSON_CONTAINS"),
			 keys.n ? 1 : hint_rows_read(s, b), term_name(m, array.path),
			 term_name(m, c.column->name)),
		    resolve(m, &call));
}

static const struct term *members_of(struct select *s, const struct bounds *b, const struct ast *x)
{
	if (x->kind == AST_OP && x->word == W_MEMBER && !(x->flags & AST_F_NOT))
		return mark_members(s, b, x, unindexed_place(x->first->next, NULL), x->first);
	if (x->kind != AST_CALL || !call_is(x, "JSON_CONTAINS JSON_OVERLAPS") ||
	    ast_find(x, AST_QUALIFIER) || ast_count(x) < 2)
		return NULL;

	const struct ast *first = x->first, *second = first->next;
	const struct term *mark =
		mark_members(s, b, x, unindexed_place(first, second->next), second);
	return mark || call_is(x, "JSON_CONTAINS")
		       ? mark
		       : mark_members(s, b, x, unindexed_place(second, NULL), first);
}

static const struct term *joined(struct emit *m, const char *form, const struct term *a,
				 const struct term *b)
{
	return a && b ? TERM(m, form, a, b) : a ? a : b;
}

/* Resolving a condition again would repeat its notes. */
static bool may_repeat(const struct emit *m)
{
	return emit_is_corrected(m) && emit_ok(m) && !m->d->notes;
}

const struct term *hint_members(struct select *s, const struct bounds *b)
{
	const struct term *all = NULL;

	for (uint32_t i = 0; i < b->n && s->m->has_hidden && may_repeat(s->m); i++)
		all = joined(s->m, "% AND %", all, members_of(s, b, b->of[i].x));
	return all;
}

/* --- filters --- */

struct filter {
	struct select *s;
	const struct scope_table *table;
	struct base column; /* any that the conditions name */
	int nodes_left;
};

/* Does it depend only on one row of the table, and has it neither effects nor errors that depend on
 * that row? */
static bool is_local(struct filter *f, const struct ast *x)
{
	static const uint16_t operators[] = {S_EQ,   S_NE,	  S_LT,	 S_LE, S_GT,
					     S_GE,   S_NULL_SAFE, W_IS,	 W_IN, W_BETWEEN,
					     W_LIKE, W_NOT,	  W_AND, W_OR};
	bool known =
		x->kind == AST_LIST ||
		(x->kind == AST_CALL && call_is(x, "DATE YEAR MONTH LOWER UPPER IFNULL COALESCE"));

	if (--f->nodes_left < 0)
		return false;
	if (x->kind == AST_COLUMN) {
		struct base c = bounds_base(f->s, x);
		if (c.table == f->table)
			f->column = c;
		return c.table == f->table;
	}
	for (size_t i = 0; x->kind == AST_OP && i < sizeof operators / sizeof operators[0]; i++)
		known |= x->word == operators[i];
	if (!known)
		return bounds_is_constant(x);
	for (x = x->first; x; x = x->next)
		if (!is_local(f, x))
			return false;
	return true;
}

/* A condition on the table alone that is true whenever x is; NULL: there is none. For
 * (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4) and the table a, it is a.x = 1 OR a.x = 3. */
static const struct term *implied(struct filter *f, const struct ast *x)
{
	struct emit *m = f->s->m;

	if (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR)) {
		const struct term *all = NULL;
		for (const struct ast *part = x->first; part; part = part->next) {
			const struct term *one = implied(f, part);
			if (!one && x->word == W_OR)
				return NULL;
			all = joined(m, x->word == W_OR ? "(% OR %)" : "(% AND %)", all, one);
		}
		return all;
	}
	if (!is_local(f, x) || bounds_is_constant(x))
		return NULL;
	/* SQLite has an estimate for what a key serves, and would multiply the two. */
	struct base on = bounds_of(f->s, x).on;
	return on.column && bounds_is_in_key(on) ? NULL : TERM(m, "(%)", compare_where(m, x));
}

/* A query around this one may want only a few of its rows, by a condition or a LIMIT. */
static bool is_read_whole(struct select *s, const struct bounds *b)
{
	const struct ast *top = s->m->statement;

	top = ast_is_query(top) ? top : ast_find_query(top);
	if (s->scope.outer || hint_rows_read(s, b))
		return false;
	return top == s->x || (select_is_grouped(s->x) && !ast_find(s->x, AST_GROUP)) ||
	       (!ast_find(top, AST_WHERE) &&
		(!ast_find(top, AST_LIMIT) || ast_find(top, AST_GROUP)));
}

const struct term *hint_samples(struct select *s, const struct bounds *b, int64_t query)
{
	struct emit *m = s->m;
	const struct term *all = NULL, *tables = NULL;

	for (const struct scope_table *t = s->scope.tables; t; t = t->next)
		if (t->stored && !bounds_place(s, t))
			tables = joined(m, "% %", tables, hint_table_name(m, &t->stored->table));
	for (const struct scope_table *t = s->scope.tables; t && may_repeat(m); t = t->next) {
		struct filter f = {.s = s, .table = t, .nodes_left = FILTER_NODES_MAX};
		const struct term *test = NULL;
		for (uint32_t i = bounds_place(s, t) ? b->n : 0; i < b->n; i++)
			test = joined(m, "% AND %", test, implied(&f, b->of[i].x));
		const struct term *names = test && f.column.column ? names_of(m, f.column) : NULL;
		if (names)
			all = joined(m, "% AND %", all,
				     TERM(m, "(" HINT_FILTER "% % %*/" HINT_TRUE "(%)" HINT_END ")",
					  names, query, tables, test));
	}
	return all;
}

const struct term *hint_filters(struct select *s, const struct bounds *b)
{
	const struct scope_hint *key = s->scope.hints;
	unsigned required_n = 0;

	if (!s->scope.tables->next || !b->n || !may_repeat(s->m) || !is_read_whole(s, b) ||
	    choice_of(b, (struct base){0}).unique)
		return NULL;
	for (const struct scope_table *t = s->scope.tables; t; t = t->next)
		required_n += !bounds_place(s, t);
	while (key && key->query < 0)
		key = key->next;
	return required_n > 1 ? hint_samples(s, b, key ? key->query : s->m->names++) : NULL;
}
