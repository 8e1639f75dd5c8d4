#include "agent/planner/query/first.h"

#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

#define LIMIT_DIGITS_MAX 4 /* for more rows, sorting all is as quick */
/* Maximum tree height of a WHERE that has to be written twice, for MIN and for MAX. */
#define TWICE_HEIGHT_MAX 8

/* --- which statements --- */

static bool names_others(struct emit *m, const struct ast *x)
{
	const struct scope_table *first = m->scope->tables;

	if (x->kind == AST_COLUMN && x->first && slice_eq_nocase(x->first->text, first->name))
		return false;
	if (x->kind == AST_COLUMN)
		return x->first || scope_count(&(struct scope){.tables = first->next}, x);
	for (x = x->first; x; x = x->next)
		if (names_others(m, x))
			return true;
	return false;
}

/* Whether the condition only bounds the column, so that nearly every row of the walk matches. */
static bool only_bounds(struct emit *m, const struct range_key *k, const struct ast *x)
{
	if (x->kind == AST_OP && x->word == W_AND) {
		for (x = x->first; x; x = x->next)
			if (!only_bounds(m, k, x))
				return false;
		return true;
	}
	struct range_bounds b = range_bounds_of(m, k, x);
	return b.least || b.most;
}

/* Whether `by` is a column of the first table that a walk can serve, and each row of that table
 * that passes WHERE yields at least one result row. */
static bool find_key(struct emit *m, const struct ast *x, const struct ast *by, struct first *f)
{
	const struct ast *from = ast_find(x, AST_FROM), *where = ast_find(x, AST_WHERE);
	const struct ast *table = from ? from->first : NULL;
	struct range_key k;

	if (!table || table->next || m->assigned_n || !range_key_of(m, by, &k) ||
	    k.table != m->scope->tables || k.column->inner)
		return false;
	while (table->kind == AST_JOIN && table->word == W_LEFT)
		table = table->first;
	if (table->kind != AST_TABLE)
		return false;
	if (where &&
	    ((k.table->next && names_others(m, where)) || range_is_served(m, where->first, &k)))
		return false;
	f->key = k;
	f->more = where && !only_bounds(m, &k, where->first);
	return true;
}

/* `by`: the first ORDER BY key, with an alias or position resolved. */
static struct first of_order(struct emit *m, struct scope *scope, const struct ast *x,
			     const struct ast *by)
{
	const struct ast *order = ast_find(x, AST_ORDER), *limit = ast_find(x, AST_LIMIT);
	enum clause clause = scope->clause;
	struct first f = {.limit = limit};
	struct range_key k;

	if (!limit || limit->flags & AST_F_TIES ||
	    (limit->first->kind == AST_INTEGER && limit->first->text.n > LIMIT_DIGITS_MAX))
		return f;
	scope->clause = CLAUSE_ORDER; /* for the error, if its name is ambiguous */
	bool is_key = range_key_of(m, by, &k);
	scope->clause = clause;
	if (!is_key || !find_key(m, x, by, &f))
		return f;
	f.down = order->first->flags & AST_F_DESC;
	f.up = !f.down;
	f.more |= order->first->next || scope->tables->next;
	return f;
}

struct first first_of_change(struct emit *m, struct scope *scope, const struct ast *x)
{
	const struct ast *order = ast_find(x, AST_ORDER);

	return order ? of_order(m, scope, x, order->first->first) : (struct first){0};
}

const struct ast *first_meant(const struct select *s, const struct ast *by)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (by->kind == AST_INTEGER ? number_read_int(by->text) == i + 1
					    : by->kind == AST_COLUMN && !by->first &&
						      slice_eq_nocase(by->text, s->items[i].name))
			return s->items[i].x;
	return by;
}

/* Does the tree need no more of the rows than the MIN and MAX of one column? */
static bool has_only_ends(struct emit *m, const struct ast *x, const struct ast **column,
			  struct first *f)
{
	const struct scope_table *table;

	if (x->kind == AST_CALL && call_is(x, "MIN MAX")) {
		const struct ast *of = x->first;
		if (!of || of->next || of->kind != AST_COLUMN ||
		    (*column && scope_column(m, m->scope, of, &table) !=
					scope_column(m, m->scope, *column, &table)))
			return false;
		*column = of;
		*(call_is(x, "MIN") ? &f->up : &f->down) = true;
		return true;
	}
	if (x->kind == AST_COLUMN || x->kind == AST_STAR ||
	    (x->kind == AST_CALL && scope_is_aggregate(x)))
		return false;
	for (x = x->first; x; x = x->next)
		if (!has_only_ends(m, x, column, f))
			return false;
	return true;
}

bool first_sees_all(const struct ast *x)
{
	if (x->kind == AST_OVER ||
	    (x->kind == AST_CALL && call_is(x, "TOTAL JSON_GROUP_ARRAY JSON_GROUP_OBJECT")))
		return true;
	for (x = x->first; x; x = x->next)
		if (first_sees_all(x))
			return true;
	return false;
}

/* SQLite uses an index for MIN or for MAX, but not for both. */
static void find_ends(struct emit *m, const struct ast *x, const struct ast *by, struct first *f)
{
	const struct ast *from = ast_find(x, AST_FROM), *where = ast_find(x, AST_WHERE);
	const struct scope_table *table;
	const struct scope_column *c = scope_column(m, m->scope, by, &table);

	if (!f->up || !f->down || !from || !c || c->as.p || !c->table || c->table->is_view ||
	    table != m->scope->tables || table->next || from->first->kind != AST_TABLE)
		return;
	if (!collate_by_weights(c->type) || c->type.base > MY_VARCHAR ||
	    !(c->flags & MY_FIRST_IN_KEY) || m->assigned_n || m->d->attached_n || m->unborn ||
	    my_table_column(c->table, slice_str("rowid")) != UINT32_MAX ||
	    (where && range_is_served(m, where->first, NULL)))
		return;
	f->key = (struct range_key){.table = table, .column = c, .place = {c->table, c->column}};
	f->sorted = true;
}

struct first first_of_select(struct select *s)
{
	const struct ast *x = s->x, *items = ast_find(x, AST_ITEMS), *column = NULL;
	const struct ast *order = ast_find(x, AST_ORDER), *where = ast_find(x, AST_WHERE);
	struct first f = {0};

	if (!emit_ok(s->m) || x->flags & AST_F_DISTINCT || ast_find(x, AST_GROUP) ||
	    ast_find(x, AST_HAVING) || s->wish.unlimited)
		return f;
	if (order && !select_is_grouped(x) && !first_sees_all(items) && !first_sees_all(order))
		return of_order(s->m, &s->scope, x, first_meant(s, order->first->first));
	if (!order && has_only_ends(s->m, items, &column, &f) && column && !first_sees_all(items) &&
	    !(f.up && f.down && where && where->height > TWICE_HEIGHT_MAX) &&
	    !find_key(s->m, x, column, &f))
		find_ends(s->m, x, column, &f);
	return f;
}

/* --- the subquery --- */

static const struct term *rowid_of(struct emit *m, const struct first *f)
{
	return TERM(m, "%.rowid", scope_alias(m, f->key.table));
}

static const struct term *table_of(struct emit *m, const struct first *f)
{
	return TERM(m, "% AS %", term_name(m, f->key.place.table->name),
		    scope_alias(m, f->key.table));
}

/* `test` is the resolved `where`. */
static const struct term *walk(struct emit *m, const struct first *f, bool up,
			       const struct ast *where, const struct term *test)
{
	struct range_bounds b =
		where ? range_bounds_of(m, &f->key, where->first) : (struct range_bounds){0};
	struct term *wanted = term_list(m, "+");

	if (!b.least && (b.most || !f->limit))
		b.least = term_word(m, "''"); /* no NULLs */
	for (const struct ast *n = f->more && f->limit ? f->limit->first : NULL; n; n = n->next)
		term_add(m, wanted, resolve_value(m, n).term);
	if (test)
		test = TERM(m, " CROSS JOIN % NOT INDEXED ON %=` walk`.id WHERE %", table_of(m, f),
			    rowid_of(m, f), test);
	return TERM(m, "SELECT ` walk`.taken FROM %%%",
		    range_walk(m, &f->key, up ? "up" : "down", b,
			       !f->more	  ? NULL
			       : f->limit ? wanted
					  : term_number(m, 1)),
		    test,
		    f->more    ? NULL
		    : f->limit ? sort_limit(m, f->limit, false)
			       : term_word(m, " LIMIT 1"));
}

/* The row with the least or the greatest value. */
static const struct term *end(struct emit *m, const struct first *f, bool least,
			      const struct ast *where, const struct term *test)
{
	if (!f->sorted)
		return walk(m, f, least, where, test);

	enum weights w = my_type_weights(f->key.column->type);
	const struct term *key =
		TERM(m, "%%", scope_term(m, f->key.table, f->key.column), weights_clause(w));
	/* The bound excludes only NULL. */
	return TERM(m, "SELECT rowid FROM % WHERE (%%>=''%) ORDER BY %% LIMIT 1", table_of(m, f),
		    test ? TERM(m, "%) AND (", test) : NULL, key, w & WEIGHTS_PAD ? "||x'fe'" : "",
		    key, least ? "" : " DESC");
}

const struct term *first_where(struct emit *m, struct scope *scope, const struct first *f,
			       const struct ast *where)
{
	if (!f->key.table)
		return where ? range_where(m, scope, where->first) : NULL;

	m->undescribed = true;
	scope->where = where ? where->first : NULL;
	const struct term *test = where ? compare_where(m, where->first).term : NULL;
	if (f->up && f->down)
		return TERM(m, "% IN (SELECT * FROM (%) UNION ALL SELECT * FROM (%))",
			    rowid_of(m, f), end(m, f, true, where, test),
			    end(m, f, false, where, test));
	return TERM(m, "% IN (%)", rowid_of(m, f), walk(m, f, f->up, where, test));
}

/* Sorts equal strings by rowid, which is index order, as in MySQL. LIMIT -1 is for FOR UPDATE: the
 * query that finds the rowids to lock keeps the select list, which ORDER BY may refer to, only if
 * there is a LIMIT. */
const struct term *first_order_end(struct emit *m, const struct first *f)
{
	if (!f->key.table || !f->limit || f->more)
		return NULL;
	return TERM(m, ",%% LIMIT -1", rowid_of(m, f), f->down ? " DESC" : "");
}
