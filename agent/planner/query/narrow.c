#include "agent/planner/query/narrow.h"

#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

#define ENDS_MAX 8
#define CHOICES_MAX 64		/* of an ENUM */
#define REPEATED_BYTES_MAX 4096 /* of a FROM and WHERE that are written again */

struct range_end {
	struct base of;
	bool last;
};

/* All that a grouped query needs of its rows. */
struct needs {
	struct select *s;
	struct base group; /* .column NULL: there is one group */
	struct range_end ends[ENDS_MAX];
	uint32_t n;
	bool counts; /* it has no GROUP BY, but counts the values of `group` */
};

static struct typed stored(struct emit *m, struct base c)
{
	return resolve_column(m, c.table, c.column);
}

/* The column in its stored form, with the collation of its index. */
static const struct term *key_of(struct emit *m, struct base c)
{
	struct typed t = stored(m, c);

	return typed_is_choice(t) ? t.term : collate_sorted(m, t).term;
}

static bool is_local(struct emit *m, struct base c)
{
	return stored(m, c).utc && !clock_is_fixed(m);
}

static const struct term *rowid_of(struct select *s)
{
	return TERM(s->m, "%._rowid_", scope_alias(s->m, s->scope.tables));
}

static const struct term *rows_where(struct select *s, const struct term *test,
				     const struct term *condition)
{
	return TERM(s->m, test ? "% WHERE (%) AND %" : "% WHERE %%", s->from, test, condition);
}

static bool has_one_table(const struct select *s)
{
	return !s->scope.tables->next && ast_find(s->x, AST_FROM)->first->kind == AST_TABLE;
}

/* Does the tree give the same rows each time, and cheaply enough to be written again? */
static bool repeats(const struct ast *x)
{
	return !x || (x->n <= REPEATED_BYTES_MAX && !function_is_random(x) && !function_reads(x));
}

/* A condition on the stored UTC value that keeps all rows that may be among the first `rows` in
 * local time. */
static const struct term *local_reach(struct select *s, struct base c, bool last,
				      const struct term *test, const struct term *rows)
{
	struct emit *m = s->m;
	const struct term *key = key_of(m, c);
	const struct term *edge =
		TERM(m, "(SELECT %% ORDER BY 1% LIMIT 1 OFFSET %)", key,
		     rows_where(s, test, TERM(m, "% NOTNULL", key)), last ? " DESC" : "", rows);

	return TERM(m, "likelihood(%%=ifnull(%,%),0.000001)", key, last ? ">" : "<",
		    clock_reach(m, edge, last), last ? "-9e999" : "x''");
}

/* --- groups --- */

static bool same(struct base a, struct base b)
{
	return a.column && a.column == b.column;
}

static bool add_aggregate(struct needs *n, const struct ast *x)
{
	struct range_end end = {bounds_base(n->s, x->first), call_is(x, "MAX")};

	if (!end.of.column || x->first->next)
		return false;
	if (call_is(x, "COUNT") && x->flags & AST_F_DISTINCT) {
		n->counts |= !n->group.column;
		n->group = n->group.column ? n->group : end.of;
		return same(end.of, n->group);
	}
	if (!call_is(x, "MIN MAX") || !bounds_sorts(end.of))
		return false;
	for (uint32_t i = 0; i < n->n; i++)
		if (same(n->ends[i].of, end.of) && n->ends[i].last == end.last)
			return true;
	if (n->n == ENDS_MAX)
		return false;
	n->ends[n->n++] = end;
	return true;
}

/* false: the tree needs more. */
static bool add_needs(struct needs *n, const struct ast *x)
{
	if (!x)
		return true;
	if (x->kind == AST_CALL && scope_is_aggregate(x))
		return add_aggregate(n, x);
	if (x->kind == AST_BY && first_meant(n->s, x->first) != x->first)
		return true; /* an item */
	if (x->kind == AST_COLUMN)
		return !scope_count(&n->s->scope, x) ||
		       (!n->counts && same(bounds_base(n->s, x), n->group));
	if (x->kind == AST_STAR || ast_is_query(x))
		return false;
	for (x = x->first; x; x = x->next)
		if (!add_needs(n, x))
			return false;
	return true;
}

static bool find_needs(struct needs *n)
{
	const struct ast *x = n->s->x, *group = ast_find(x, AST_GROUP);

	if (!outer_is_grouped(n->s)) {
		/* SQLite finds distinct values by itself, unless it has to sort them otherwise. */
		n->group = bounds_base(n->s, n->s->n == 1 ? n->s->items[0].x : NULL);
		if (!(x->flags & AST_F_DISTINCT) || !ast_find(x, AST_ORDER) || !n->group.column ||
		    n->group.column->type.base != MY_ENUM)
			return false;
	} else if (group) {
		const struct ast *by = group->first->first;
		/* Here a column goes before an alias. */
		bool column = by->kind == AST_COLUMN && scope_count(&n->s->scope, by);
		n->group = bounds_base(n->s, column ? by : first_meant(n->s, by));
		if (!n->group.column || group->first->next || group->flags & AST_F_ROLLUP)
			return false;
	}
	return !first_sees_all(x) && add_needs(n, ast_find(x, AST_ITEMS)) &&
	       add_needs(n, ast_find(x, AST_HAVING)) && add_needs(n, ast_find(x, AST_ORDER));
}

static const struct term *end_of(struct select *s, struct range_end end, const struct term *test)
{
	struct emit *m = s->m;
	const struct term *key = key_of(m, end.of);

	return TERM(m, "(SELECT %% ORDER BY %% LIMIT 1)", rowid_of(s),
		    rows_where(s, test, TERM(m, "% NOTNULL", key)), key, end.last ? " DESC" : "");
}

/* Does one key find all the bounds' rows, in the column's order? */
static bool has_ends(const struct bounds *b, struct base c)
{
	const struct my_key *key = bounds_ordering(b, c);

	return key && !b->more && bounds_reach(b, c.table, key).bounds == (1u << b->n) - 1;
}

static const struct term *of_all_rows(const struct needs *n, const struct bounds *b,
				      const struct term *test)
{
	struct select *s = n->s;
	struct emit *m = s->m;
	struct term *rows = term_list(m, " UNION ALL ");

	if (n->n == 0 || (n->n == 1 && !is_local(m, n->ends[0].of)))
		return NULL; /* SQLite finds a single end by itself */
	for (uint32_t i = 0; i < n->n; i++)
		if (!has_ends(b, n->ends[i].of))
			return NULL;
	for (const struct range_end *e = n->ends; e < n->ends + n->n; e++)
		term_add(m, rows,
			 is_local(m, e->of) ? TERM(m, "SELECT %%", rowid_of(s),
						   rows_where(s, test,
							      local_reach(s, e->of, e->last, test,
									  term_number(m, 0))))
					    : TERM(m, "SELECT %", end_of(s, *e, test)));
	return TERM(m, "unlikely(% IN (%))", rowid_of(s), rows);
}

static bool has_key(struct base first, struct base second)
{
	const struct my_table *t = first.column->table;

	for (uint32_t i = 0; i < t->keys_n; i++)
		if (bounds_is_part(&t->keys[i], 0, first) &&
		    (!second.column || bounds_is_part(&t->keys[i], 1, second)))
			return true;
	return false;
}

/* The bounds of the group's column; false: there are conditions that its key cannot search by. */
static bool find_span(const struct needs *n, const struct bounds *b, const struct term **ret)
{
	struct emit *m = n->s->m;

	for (const struct bound *one = b->of; one < b->of + b->n; one++) {
		bool own = same(one->on, n->group);
		for (uint32_t i = 0; !own && i < n->n; i++)
			if (!same(one->on, n->ends[i].of))
				return false;
		/* Between two listed numbers there may be very many others. */
		if (own ? one->kind == BOUND_EQUAL ||
				    (one->kind == BOUND_LIST && !my_type_text(one->on.column->type))
			: n->n == 0)
			return false;
		if (own)
			*ret = TERM(m, *ret ? "% AND %" : " WHERE %%", *ret,
				    resolve_truth(m, one->x));
	}
	return !b->more && (!b->n || !m->d->notes);
}

/* The values of the key's first column, and then a NULL, which stands for the group of NULLs. */
static const struct term *values_of(struct select *s, struct base c, const struct term *span)
{
	struct emit *m = s->m;
	const struct term *key = key_of(m, c);
	const struct term *first = TERM(m, "SELECT (SELECT min(%)%%)", key, s->from, span);
	const struct term *next =
		TERM(m, "SELECT min(%)% WHERE %>` values`.` v`", key, s->from, key);

	if (span)
		next = TERM(m, "% AND %<=(SELECT max(%)%%)", next, key, key, s->from, span);
	return TERM(m, "% UNION ALL SELECT (%) FROM ` values` WHERE ` v` NOTNULL", first, next);
}

static const struct term *of_each_value(const struct needs *n, const struct bounds *b,
					const struct term *test)
{
	struct select *s = n->s;
	struct emit *m = s->m;
	struct typed group = stored(m, n->group);

	if (!has_key(n->group, (struct base){0}) || group.utc ||
	    !(bounds_sorts(n->group) || (group.type.base == MY_ENUM && !group.type.legacy)))
		return NULL;
	const struct term *key = key_of(m, n->group), *span = NULL;
	if (!find_span(n, b, &span))
		return NULL;
	const struct term *in =
		TERM(m, test ? "% IS ` values`.` v` AND (%)" : "% IS ` values`.` v`%", key, test);
	const struct term *any = TERM(m, "(SELECT %% WHERE % LIMIT 1)", rowid_of(s), s->from, in);
	struct term *rows = term_list(m, " UNION ALL ");
	bool needs_any = n->n == 0;

	for (const struct range_end *e = n->ends; e < n->ends + n->n; e++) {
		if (same(e->of, n->group)) {
			needs_any = true;
			continue;
		}
		if (!has_key(n->group, e->of) || is_local(m, e->of))
			return NULL;
		term_add(m, rows,
			 TERM(m, "SELECT ifnull(%,%) FROM ` values`", end_of(s, *e, in), any));
	}
	if (needs_any)
		term_add(m, rows, TERM(m, "SELECT % FROM ` values`", any));
	return hint_if_dense(m, n->group,
			     TERM(m, "% IN (WITH RECURSIVE ` values`(` v`) AS (%) %)", rowid_of(s),
				  values_of(s, n->group, span), rows));
}

const struct term *narrow_groups(struct select *s, const struct bounds *b, const struct term *test)
{
	struct needs n = {.s = s};

	if (!has_one_table(s) || s->wish.rolled || !find_needs(&n) ||
	    !repeats(ast_find(s->x, AST_WHERE)))
		return NULL;
	if (!n.group.column)
		return of_all_rows(&n, b, test);
	return of_each_value(&n, b, test);
}

/* --- order --- */

/* LIMIT and OFFSET together, capped so that nothing overflows. */
static const struct term *rows_wanted(struct emit *m, const struct ast *limit)
{
	struct term *sum = term_list(m, "+");

	for (const struct ast *x = limit->first; x; x = x->next) {
		if (x->kind == AST_INTEGER && x->text.n > 9)
			return NULL;
		const struct term *n = resolve_value(m, x).term;
		term_add(m, sum,
			 x->kind == AST_INTEGER
				 ? n
				 : TERM(m, "iif(0+% BETWEEN 0 AND 1<<60,0+%,1<<60)", n, n));
	}
	return sum;
}

static const struct term *choices_of(struct emit *m, struct my_type t, bool down)
{
	struct term *all = term_list(m, ",");

	for (uint32_t i = 0; i < t.values_n + 2; i++) {
		uint32_t at = down ? t.values_n + 1 - i : i;
		term_add(m, all,
			 TERM(m, "(%)",
			      at == 0	? term_word(m, "NULL")
			      : at == 1 ? term_word(m, "''")
					: term_text(m, t.values[at - 2])));
	}
	return all;
}

/* May another key find fewer rows? */
static bool has_rivals(const struct bounds *b, struct base c, const struct my_key *key)
{
	uint32_t own = bounds_reach(b, c.table, key).bounds;

	for (uint32_t i = 0; i < b->n; i++)
		if (b->of[i].on.column && b->of[i].on.column->flags & MY_FIRST_IN_KEY &&
		    !same(b->of[i].on, c) && !(own >> i & 1))
			return true;
	return false;
}

/* For ORDER BY an ENUM with LIMIT: reads up to `rows` rows of each value, in order. The last value
 * that is needed must contribute all of those, hence the total limit of twice `rows`. */
static const struct term *by_choice(struct select *s, const struct bounds *b, struct base c,
				    const struct term *test, const struct term *rows)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);
	const struct my_key *key = bounds_ordering(b, c);
	struct my_type t = c.column->type;
	struct emit *m = s->m;
	struct term *rest = term_list(m, ",");

	if (!has_one_table(s) || t.legacy || t.values_n > CHOICES_MAX)
		return NULL;
	for (uint32_t i = 0; i < t.values_n; i++)
		if (t.values[i].n == 0) /* '' would be listed twice */
			return NULL;
	bool rivals = has_rivals(b, c, key);
	if (rivals && order->first->next &&
	    !bounds_is_part(key, 1, bounds_base_of_by(s, order->first->next)))
		return NULL;
	for (const struct ast *by = order->first->next; by; by = by->next) {
		struct base next = bounds_base_of_by(s, by);
		if (!next.column || is_local(m, next))
			return NULL;
		term_add(m, rest,
			 TERM(m, by->flags & AST_F_DESC ? "% DESC" : "%",
			      convert_to_sorted(m, stored(m, next))));
	}
	const struct term *first = TERM(
		m, "SELECT %%%% LIMIT %", rowid_of(s),
		rows_where(s, test,
			   TERM(m, "likelihood(% IS ` values`.column1,0.000001)", key_of(m, c))),
		order->first->next ? " ORDER BY " : "", rest, rows);
	const struct term *all = TERM(
		m,
		"unlikely(% IN (SELECT ` row`._rowid_ FROM (VALUES%) AS ` values` CROSS JOIN % AS "
		"` row` ON ` row`._rowid_ IN (%) LIMIT 2*(%)))",
		rowid_of(s), choices_of(m, t, order->first->flags & AST_F_DESC),
		term_name(m, c.column->table->name), first, rows);
	return rivals ? hint_if_many(s, c, all) : all;
}

static bool is_plain_join(const struct ast *x)
{
	if (x->kind == AST_DERIVED || x->kind == AST_JSON_TABLE)
		return false;
	for (const struct ast *part = x->kind == AST_ON ? NULL : x->first; part; part = part->next)
		if (!is_plain_join(part))
			return false;
	return true;
}

static const struct term *by_local_time(struct select *s, struct base c, const struct term *test,
					const struct term *rows)
{
	const struct ast *from = ast_find(s->x, AST_FROM), *by = ast_find(s->x, AST_ORDER)->first;
	struct emit *m = s->m;

	/* Only a select item is sorted by its local time. Views are excluded: they may be any
	 * query. */
	if (first_meant(s, by->first) == by->first)
		return NULL;
	for (const struct scope_table *t = s->scope.tables; t; t = t->next)
		if (!t->columns_n || !t->columns[0].table || t->columns[0].table->is_view ||
		    t->columns[0].inner)
			return NULL;
	if (!repeats(from) || !is_plain_join(from))
		return NULL;
	const struct term *near = local_reach(s, c, by->flags & AST_F_DESC, test, rows);
	return c.column->flags & MY_NOT_NULL
		       ? near
		       : TERM(m, "(% OR likelihood(% ISNULL,0.000001))", near, key_of(m, c));
}

const struct term *narrow_order(struct select *s, const struct bounds *b, const struct term *test)
{
	const struct ast *x = s->x, *order = ast_find(x, AST_ORDER),
			 *limit = ast_find(x, AST_LIMIT);

	if (!order || !limit || limit->flags & AST_F_TIES || s->wish.unlimited ||
	    x->flags & AST_F_DISTINCT || ast_find(x, AST_HAVING) || select_is_grouped(x))
		return NULL;
	struct base c = bounds_base_of_by(s, order->first);
	if (!c.column || (c.column->type.base != MY_ENUM && !is_local(s->m, c)) ||
	    !bounds_ordering(b, c) || !repeats(ast_find(x, AST_WHERE)) || first_sees_all(x))
		return NULL;
	const struct term *rows = rows_wanted(s->m, limit);
	if (!rows)
		return NULL;
	return c.column->type.base == MY_ENUM ? by_choice(s, b, c, test, rows)
					      : by_local_time(s, c, test, rows);
}
