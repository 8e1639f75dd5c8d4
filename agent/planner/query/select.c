#include "agent/planner/query/select.h"

#include "agent/planner/access.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/simplify.h"
#include "agent/planner/query/clustered.h"
#include "agent/planner/query/from.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/keyset.h"
#include "agent/planner/query/locking.h"
#include "agent/planner/query/narrow.h"

#define SORTED_MAX 1000 /* presorted() calls: each resolves its items twice; they may nest */

bool select_has_window(const struct ast *x)
{
	if (x->kind == AST_OVER || x->kind == AST_SUBQUERY || x->kind == AST_EXISTS)
		return x->kind == AST_OVER;
	for (const struct ast *child = x->first; child; child = child->next)
		if (select_has_window(child))
			return true;
	return false;
}

bool select_merges(const struct ast *x)
{
	return x->kind == AST_SELECT && ast_find(x, AST_FROM) && !(x->flags & AST_F_DISTINCT) &&
	       !select_is_grouped(x) && !ast_find(x, AST_LIMIT) && !ast_find(x, AST_HAVING) &&
	       !select_has_window(ast_find(x, AST_ITEMS));
}

bool select_aggregates(const struct ast *x)
{
	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY)
		return false;
	if (x->kind == AST_OVER) { /* a window function is no aggregate, but may contain some */
		if (x->first->next && select_aggregates(x->first->next))
			return true;
		x = x->first;
	} else if (x->kind == AST_CALL && scope_is_aggregate(x)) {
		return true;
	}
	for (const struct ast *child = x->first; child; child = child->next)
		if (select_aggregates(child))
			return true;
	return false;
}

bool select_is_grouped(const struct ast *x)
{
	const struct ast *having = ast_find(x, AST_HAVING), *order = ast_find(x, AST_ORDER);

	return ast_find(x, AST_GROUP) || select_aggregates(ast_find(x, AST_ITEMS)) ||
	       (having && select_aggregates(having)) || (order && select_aggregates(order));
}

/* With MIN or MAX, or without keys, SQLite takes other columns not from a group's first row. */
static bool wants_firsts(const struct ast *x)
{
	if (x->kind == AST_SELECT && !ast_find(x, AST_GROUP))
		return true;
	if (x->kind == AST_SUBQUERY)
		return false;
	if (x->kind == AST_CALL && (slice_is(x->text, "MIN") || slice_is(x->text, "MAX")))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (wants_firsts(child))
			return true;
	return false;
}

static void see_groups(struct select *s)
{
	bool grouped = outer_is_grouped(s);

	s->scope.allows_aggregates = !(s->x->flags & AST_F_LOCAL);
	s->scope.firsts = grouped && wants_firsts(s->x);
	s->scope.keys_n = s->wish.rolled ? s->wish.keys_n : UINT32_MAX;
	if (s->scope.firsts || s->wish.rolled)
		s->scope.grouped = s->x;
}

static const struct term *having_of(struct select *s, const struct ast *having)
{
	s->scope.having = having;
	s->scope.keys = ast_find(s->x, AST_GROUP);
	s->scope.clause = CLAUSE_HAVING;
	s->scope.items_first = s->scope.allows_aggregates = true;
	struct typed t = resolve_truth(s->m, having->first);
	s->scope.having = NULL;
	return t.term;
}

static const struct term *both(struct emit *m, const struct term *a, const struct term *b)
{
	return a && b ? TERM(m, "(%) AND %", a, b) : a ? a : b;
}

/* WHERE, with what helps SQLite to use the keys. */
static const struct term *searched(struct select *s, const struct ast *where, bool from_warns)
{
	struct emit *m = s->m;
	struct bounds *b =
		s->first.key.table || !bounds_apply(s) ? NULL : emit_memory(m, sizeof *b);

	if (!b)
		return first_where(m, &s->scope, &s->first, where);
	bounds_find(s, where, b);
	hint_keys(s, b);
	hint_words(s, b);

	const struct term *test = first_where(m, &s->scope, &s->first, where);
	test = both(m, both(m, test, hint_joins(s, b)), keyset_bound(s, b));
	test = both(m, test, hint_members(s, b));
	if (m->warns || m->d->deferred_n || m->wanted) /* it must be evaluated only once */
		return test;
	test = both(m, test, hint_filters(s, b));
	if (from_warns)
		return test;
	const struct term *narrow = narrow_groups(s, b, test);
	narrow = narrow ? narrow : narrow_order(s, b, test);
	m->undescribed |= narrow != NULL;
	return both(m, test, narrow);
}

/* Without groups, `having` is a second condition, which knows the items' names. */
static const struct term *where_of(struct select *s, const struct ast *having)
{
	struct ast *where = ast_find(s->x, AST_WHERE);
	struct emit *m = s->m;
	bool skips = locking_skips(m, s->x);

	s->scope.grouped = NULL;
	s->scope.allows_aggregates = false;
	s->scope.clause = CLAUSE_WHERE;
	simplify_condition(m, where);
	if (!skips) /* first.h would count the locked rows among the first ones */
		s->first = first_of_select(s);
	/* Only warnings from ON, not those from select items, forbid evaluating WHERE twice. */
	bool warns = m->warns;
	m->warns = false;
	const struct term *all =
		searched(s, where, warns && s->scope.tables && s->scope.tables->next);
	m->warns |= warns;

	s->scope.items = s->items;
	s->scope.items_n = s->n;
	s->scope.list = ast_find(s->x, AST_ITEMS);
	if (having)
		all = all ? TERM(m, "(%) AND (%)", all, having_of(s, having))
			  : having_of(s, having);
	if (skips)
		all = TERM(m, all ? "(%) AND %" : "%%", all, locking_unlocked(m, s->x, &s->scope));
	s->scope.items_first = false;
	return block_set_where(m, s->scope.block, all);
}

const struct ast *select_window_base(const struct ast *select, const struct ast *window)
{
	const struct ast *base = ast_find(window, AST_BASE), *x = base ? select->first : NULL;

	while (x && !(x->kind == AST_WINDOW && slice_eq_nocase(x->text, base->text)))
		x = x->next;
	return x;
}

/* The number of windows that it builds on. */
static unsigned window_depth(const struct ast *select, const struct ast *window)
{
	unsigned depth = 0;

	while (depth < SELECT_BASES_MAX && (window = select_window_base(select, window)))
		depth++;
	return depth;
}

/* SQLite ignores a base that is defined later. */
static const struct term *windows_of(struct select *s)
{
	const struct ast *first = ast_find(s->x, AST_WINDOW);
	struct emit *m = s->m;
	struct term *list = first ? term_list(m, ", ") : NULL;

	for (unsigned depth = 0; first && depth <= SELECT_BASES_MAX; depth++)
		for (const struct ast *x = first; x && x->kind == AST_WINDOW; x = x->next)
			if (window_depth(s->x, x) == depth)
				term_add(m, list,
					 TERM(m, "% AS %", term_name(m, x->text),
					      window_definition(m, x)));
	return first ? TERM(m, " WINDOW %", list) : NULL;
}

/* ORDER BY and LIMIT */
static const struct term *order_of(struct select *s)
{
	const struct ast *order = sort_wanted(s->x), *limit = ast_find(s->x, AST_LIMIT);
	bool shows_order = s->x == s->m->statement || limit;

	if (s->wish.rolled || sort_has_ties(s))
		return NULL;
	/* The groups are sorted afterwards, so that the key's index still makes them. */
	if (!order && s->by_texts && shows_order)
		order = ast_find(s->x, AST_GROUP);
	if (!order && (shows_order || (s->m->statement->kind == AST_INSERT &&
				       s->x == ast_find_query(s->m->statement))))
		order = clustered_select(s->m, s->x, &s->scope);

	const struct term *by = sort_order(s, order), *end = first_order_end(s->m, &s->first);
	if (!order && shows_order && sort_search(s->x))
		by = match_order(s->m, sort_search(s->x));
	if (end || s->wish.unlimited)
		return TERM(s->m, "%%", by, end);
	return TERM(s->m, "%%", by, sort_limit(s->m, limit, !by && s->wish.named));
}

/* All that follows FROM. */
static const struct term *clauses_of(struct select *s)
{
	const struct ast *having = ast_find(s->x, AST_HAVING);
	bool grouped = having && outer_is_grouped(s);
	struct emit *m = s->m;
	struct term *all = term_list(m, "");

	term_add(m, all, s->where = where_of(s, grouped ? NULL : having));
	term_add(m, all, block_set_group(s->scope.block, sort_group(s, ast_find(s->x, AST_GROUP))));
	full_group_check(s);
	see_groups(s);
	const struct term *windows = windows_of(s);
	s->scope.items_first = true;
	const struct term *test = grouped ? having_of(s, having) : NULL;
	s->order = order_of(s);
	/* A subquery cannot call my_first(). SQLite takes plain columns from the row that its last
	 * min() or max() chooses, which for a constant is the first. */
	if (s->exposes_first)
		test = both(m, test, term_word(m, "min('first') IS NOT 0"));
	return TERM(m, test ? "% HAVING %%%" : "%%%%", all, test, windows, s->order);
}

/* MySQL assigns variables in the order in which the rows are returned; SQLite would do so before it
 * sorts them. So a subquery sorts the rows, and the items are resolved again on its columns. */
static const struct term *presorted(struct select *s, const struct term *from)
{
	struct emit *m = s->m;

	if (m->presorted++ == SORTED_MAX)
		m->rc = err_set(m->e, ERR_LIMIT,
				"the statement assigns variables in too many sorted subqueries");
	s->apart = true;
	const struct term *clauses = clauses_of(s);
	const struct term *needed = sorted_needed(s);
	s->scope.items_first = false;
	s->scope.clause = CLAUSE_FIELDS;
	select_items(s);
	term_clear(s->extra);
	return TERM(m,
		    " FROM (WITH ` rows` AS MATERIALIZED (SELECT %%%) SELECT * FROM ` rows`) AS ` "
		    "sorted`",
		    needed, from, clauses);
}

/* For a SELECT that is the whole statement. */
static void describe(struct select *s)
{
	const struct ast *x = s->x;
	struct access_scan scan = {
		.scope = &s->scope, .from = s->from, .where = term_content(s->where)};

	if (s->wish.rolled || sort_has_ties(s) || ast_find(x, AST_HAVING))
		return;
	if (ast_find(x, AST_LIMIT) && !s->wish.unlimited && !(x->flags & AST_F_DISTINCT) &&
	    !select_is_grouped(x)) {
		scan.items = TERM(s->m, "%%", s->list, s->extra);
		scan.order = s->order;
	}
	if (!scan.order || !(first_sees_all(x) || ast_find(x, AST_WINDOW)))
		access_describe_scan(s->m, &scan);
}

static const struct term *resolve_parts(struct select *s)
{
	const struct ast *tables = ast_find(s->x, AST_FROM);
	struct emit *m = s->m;
	const struct view_rows *rows = m->view_rows;
	struct block *block = tables && !rows ? block_new(m, s->x, &s->scope) : NULL;
	struct side_effects effects = block_watch_effects(m);
	const struct term *from =
		tables && tables->first ? from_resolve(m, tables, &s->scope) : NULL;

	s->from = from;
	m->scope = &s->scope;
	see_groups(s);
	select_items(s);
	if (!emit_ok(m) || s->wish.bare) {
		block_had_no_effects(m, effects);
		return s->list;
	}

	uint32_t keys_n = outer_keys(s);
	if (s->wish.rolled)
		rollup_keys(s);
	if (rows)
		term_add(m, s->extra, TERM(m, ", % AS ` row`", view_rowid(m, rows)));
	if (sort_has_ties(s))
		sort_ranks(s);
	bool sorted = from && sorted_first(s);
	from = outer_again(s, from);
	const struct term *rest = sorted ? presorted(s, from) : clauses_of(s);
	if (s->needs_row)
		from = TERM(m, "%%(SELECT 1 AS ` one`)", from, from ? "," : " FROM ");
	const struct term *query =
		TERM(m, "SELECT %%%%%%", s->x->flags & AST_F_DISTINCT ? "DISTINCT " : "",
		     s->wish.lead, s->list, s->extra, sorted ? NULL : from, rest);
	optimizer_run(block, block_had_no_effects(m, effects));
	if (!emit_ok(m) || sorted)
		return query;
	if (s->x == m->statement)
		describe(s);
	if (sort_has_ties(s))
		query = sort_ties(s, query);
	return keys_n ? outer_hide_keys(s, query, keys_n) : query;
}

const struct term *select_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				  struct plan_columns *ret_columns)
{
	const struct ast *group = ast_find(x, AST_GROUP), *around = m->select;
	bool beside = m->beside;

	if (group && group->flags & AST_F_ROLLUP && !w->rolled)
		return rollup_resolve(m, x, w, ret_columns);
	struct select *s = emit_memory(m, sizeof *s);
	if (!s)
		return NULL;

	*s = (struct select){.m = m,
			     .x = x,
			     .wish = *w,
			     .scope = {.outer = m->scope, .select = s},
			     .list = term_list(m, ", "),
			     .extra = term_list(m, "")};
	if (w->united) {
		s->next = *w->united;
		*w->united = s;
	}
	m->beside = false;
	m->select = x;
	const struct term *query = resolve_parts(s);
	m->scope = s->scope.outer;
	m->select = around;
	m->beside = beside;
	*ret_columns = (struct plan_columns){
		.columns = s->columns, .n = s->n, .select = w->rolled ? NULL : s};
	return query;
}
