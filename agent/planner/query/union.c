#include "agent/planner/query/union.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/query/select.h"

#define PARTS_MAX 400 /* side by side; SQLite takes 500 */

static bool has_clauses(const struct ast *x)
{
	const struct ast *group = ast_find(x, AST_GROUP);

	return (group && group->flags & AST_F_ROLLUP) || x->kind == AST_COMPOUND ||
	       x->kind == AST_VALUES || ast_find(x, AST_ORDER) || ast_find(x, AST_LIMIT) ||
	       ast_find(x, AST_WITH);
}

/* SQLite takes no parentheses around the parts of a UNION. */
static const struct term *part_of(struct emit *m, const struct ast *x, const struct wish *w,
				  struct plan_columns *ret_columns)
{
	return TERM(m, has_clauses(x) ? "SELECT * FROM (%)" : "%",
		    queries_resolve_as(m, x, w, ret_columns));
}

/* A column's collation goes before a literal's. */
static struct typed as_string(const struct plan_column *c)
{
	return (struct typed){.type = c->type,
			      .coercion = !my_type_text(c->type) ? 5
					  : c->coercible	 ? 4
								 : 2};
}

bool union_widens(struct my_type part, struct my_type all)
{
	return all.base == MY_DOUBLE &&
	       (part.base == MY_FLOAT || part.base == MY_DECIMAL || part.base == MY_BIGINT ||
		typed_is_long((struct typed){.type = part}));
}

/* A number of unknown type may be long, whatever the other part has. */
static void unite_unknown(struct my_type *all, struct my_type a, struct my_type b)
{
	struct typed x = {.type = a};
	struct typed y = {.type = b};
	struct typed common = typed_common(x, y);

	if (typed_is_long(common) && (all->base == MY_UNKNOWN || my_type_whole(*all)))
		*all = common.type;
	else if (typed_is_long(common) && all->base == MY_DECIMAL)
		all->length = common.type.length;
}

bool union_has_forms(struct my_type t)
{
	return t.base == MY_DECIMAL && typed_is_long((struct typed){.type = t});
}

/* The columns get the type that suits the parts so far. true: some have to be converted to it. */
static bool unite(struct emit *m, struct plan_columns *all, const struct plan_columns *part,
		  bool compared)
{
	bool converts = false;

	if (!emit_ok(m))
		return false;
	if (all->n != part->n)
		emit_fail(m, 1222, "21000",
			  "The used SELECT statements have a different number of columns");
	for (uint32_t i = 0; i < all->n && emit_ok(m); i++) {
		struct my_type a = all->columns[i].type, b = part->columns[i].type;
		struct my_type by =
			collate_chosen(as_string(&all->columns[i]), as_string(&part->columns[i]));
		if (!(a.is_unsigned ? all : part)->columns[i].sent)
			typed_align_signs(m, &a, &b);
		all->columns[i].type = my_type_common(a, b);
		if (all->columns[i].sent != part->columns[i].sent)
			all->columns[i].sent = MY_BIGINT;
		all->columns[i].merged = false;
		all->columns[i].origin = NULL;
		if (a.base == MY_UNKNOWN || b.base == MY_UNKNOWN)
			unite_unknown(&all->columns[i].type, a, b);
		converts |=
			(compared || !union_has_forms(a)) && union_has_forms(all->columns[i].type);
		if (my_type_text(all->columns[i].type) && (my_type_text(a) || my_type_text(b))) {
			all->columns[i].type.collation = by.collation;
			all->columns[i].type.legacy = by.legacy;
			/* SQLite would compare by the first part's collation. */
			converts |= by.collation != a.collation;
		}
		all->columns[i].flags &= part->columns[i].flags & MY_NOT_NULL;
		all->columns[i].coercible &= part->columns[i].coercible;
		converts |= union_widens(a, all->columns[i].type) ||
			    union_widens(b, all->columns[i].type);
		bool scales = a.base == b.base && a.scale != b.scale &&
			      (my_type_moment(a) || a.base == MY_DECIMAL);
		converts |= scales || (a.base != b.base && a.base > MY_NULL && b.base > MY_NULL &&
				       !(my_type_number(a) && my_type_number(b)) &&
				       !(my_type_text(a) && my_type_text(b)));
	}
	return converts;
}

static const char *operator_of(const struct ast *branch)
{
	return branch->word == W_EXCEPT	     ? " EXCEPT "
	       : branch->word == W_INTERSECT ? " INTERSECT "
	       : branch->flags & AST_F_ALL   ? " UNION ALL "
					     : " UNION ";
}

/* EXCEPT ALL and INTERSECT ALL, which SQLite lacks: rows that are the same are numbered, so that
 * each has its own partner. */
static const struct term *with_all(struct emit *m, const struct term *left,
				   const struct ast *branch, const struct term *right,
				   const struct plan_columns *all)
{
	static const char numbered[] =
		"WITH `%`(%) AS (%) SELECT *,row_number() OVER (PARTITION BY %) FROM `%`";
	const struct term *places = term_series(m, "`%`", 0, all->n);

	return TERM(m, "SELECT % FROM (%%SELECT * FROM (%))",
		    queries_rename(m, "`%`", 0, all->columns, all->n),
		    TERM(m, numbered, " left", places, left, places, " left"), operator_of(branch),
		    TERM(m, numbered, " right", places, right, places, " right"));
}

static bool compares(const struct ast *compound)
{
	for (const struct ast *b = compound->first; b; b = b->next)
		if (b->kind == AST_BRANCH && (b->word != W_UNION || !(b->flags & AST_F_ALL)))
			return true;
	return false;
}

/* SQLite's UNION sorts its rows, while MySQL keeps them in order of first appearance, as SELECT
 * DISTINCT does. Returns the last branch to be written with DISTINCT instead, or NULL. */
static const struct ast *last_distinct(const struct emit *m, const struct ast *compound)
{
	const struct ast *last = NULL;

	for (const struct ast *b = compound->first; b && !m->function_limit; b = b->next) {
		if (b->kind == AST_BRANCH && b->word != W_UNION)
			return NULL;
		if (b->kind == AST_BRANCH && !(b->flags & AST_F_ALL))
			last = b;
	}
	return last;
}

/* Parts side by side. After PARTS_MAX of a UNION ALL, further ones are packed into subqueries. */
struct union_parts {
	struct term *all, *last; /* the list that takes the next part */
	unsigned n;
};

static struct union_parts parts_from(struct emit *m, const struct term *first)
{
	struct term *all = term_list(m, "");

	term_add(m, all, first);
	return (struct union_parts){all, all, 1};
}

static void pack(struct emit *m, struct union_parts *p, const struct term *part)
{
	if (p->n++ % PARTS_MAX) {
		term_add(m, p->last, TERM(m, " UNION ALL %", part));
		return;
	}
	p->last = term_list(m, "");
	term_add(m, p->last, part);
	term_add(m, p->all, TERM(m, " UNION ALL SELECT * FROM (%)", p->last));
}

/* For cte_max_recursion_depth, each row of a recursive query begins with a hidden column that has
 * its iteration. Under the column's collation all values are equal, so UNION still finds
 * duplicates. */
struct depth {
	const struct scope_cte *cte; /* NULL: there is no limit */
	unsigned name, max;
};

static struct depth depth_of(struct emit *m, const struct scope_cte *cte)
{
	struct value max;

	if (!cte || emit_is_legacy(m) || m->stored ||
	    !variables_get(m->c->session->variables, slice_str("cte_max_recursion_depth"), &max) ||
	    max.i >= UINT32_MAX)
		return (struct depth){0};
	return (struct depth){cte, m->names++, (unsigned)max.i};
}

static const struct term *counted_part(struct emit *m, const struct depth *d, const struct ast *x,
				       struct wish w, struct plan_columns *ret_columns)
{
	if (!d->cte)
		return part_of(m, x, &w, ret_columns);
	if (!queries_uses(x, d->cte->name))
		return TERM(m, "SELECT '0' COLLATE my_equal AS ` depth %`,* FROM (%)", d->name,
			    part_of(m, x, &w, ret_columns));
	if (x->kind != AST_SELECT || has_clauses(x))
		emit_uncovered(m);
	w.lead = TERM(m, "(` depth %`+1)||'' COLLATE my_equal,", d->name);
	return part_of(m, x, &w, ret_columns);
}

/* A further recursive part. As in MySQL, the last iteration counts although it finds nothing. */
static const struct term *depth_check(struct emit *m, const struct depth *d, const struct ast *last)
{
	return TERM(
		m,
		"%SELECT * FROM % WHERE CASE WHEN ` depth %`+0>=% THEN my_fail('" CONDITION(
			3636, "HY000") ""
				       "Recursive query aborted after % iterations. Try increasing "
				       "@@cte_max_recursion_depth to a larger value.') END",
		operator_of(last), term_name(m, d->cte->as), d->name, d->max, d->max + 1);
}

/* The recursive query of WITH whose body is x, or NULL. */
static struct scope_cte *recursive_cte(const struct emit *m, const struct ast *x)
{
	const struct scope_cte *c = m->ctes;
	const struct ast *with = ast_find(x, AST_WITH);

	for (uint32_t own = with ? ast_count(with) : 0; c && own; own--)
		c = c->next;
	return c && c->query == x && c->recursive ? (struct scope_cte *)c : NULL;
}

/* *ret_converts: the parts' items have to be converted to the types in *all. */
static const struct term *resolve_parts(struct emit *m, const struct ast *x, struct wish w,
					struct plan_columns *all, bool *ret_converts)
{
	struct scope_cte *cte = recursive_cte(m, x);
	const struct ast *first = ast_find_query(x), *last = cte ? NULL : last_distinct(m, x);
	struct depth depth = depth_of(m, cte);
	bool packs = !cte && (last || !compares(x));

	w.compared |= compares(x);
	struct union_parts parts = parts_from(m, counted_part(m, &depth, first, w, all));
	all->select = NULL;
	if (cte && !cte->ready) {
		cte->columns = *all;
		cte->ready = true;
	}

	for (const struct ast *b = first->next; b && b->kind == AST_BRANCH && emit_ok(m);
	     b = b->next) {
		struct wish same = {.united = w.united, .apart = w.apart, .compared = w.compared};
		struct plan_columns columns;
		if (cte && queries_uses(b, cte->name)) {
			same.first = all->columns;
			same.first_n = all->n;
		}
		const struct term *part = counted_part(m, &depth, b->first, same, &columns);
		if (b->flags & AST_F_ALL && b->word != W_UNION)
			parts = parts_from(m, with_all(m, parts.all, b, part, all));
		else if (packs)
			pack(m, &parts, part);
		else
			term_add(m, parts.all, TERM(m, "%%", operator_of(b), part));
		if (b == last)
			parts = parts_from(m, TERM(m, "SELECT DISTINCT * FROM (%)", parts.all));
		*ret_converts |= unite(m, all, &columns, w.compared) && !same.first;
		if (depth.cte && (!b->next || b->next->kind != AST_BRANCH))
			term_add(m, parts.all, depth_check(m, &depth, b));
	}
	return parts.all;
}

static void forget_tables(struct plan_columns *all)
{
	for (uint32_t i = 0; i < all->n; i++) {
		struct plan_column *c = &all->columns[i];
		*c = (struct plan_column){.name = c->name,
					  .type = c->type,
					  .flags = c->flags & MY_NOT_NULL,
					  .sent = c->sent,
					  .coercible = c->coercible};
		c->type.zerofill = false;
	}
}

/* Are its rows simply those of its SELECTs? */
static bool is_concatenation(const struct ast *compound)
{
	for (const struct ast *x = compound->first; x; x = x->next) {
		const struct ast *part = x->kind == AST_BRANCH ? x->first : x;
		if (part->kind != AST_SELECT || has_clauses(part))
			return false;
	}
	return !compares(compound);
}

static const struct term *united(struct emit *m, const struct ast *x, struct wish w,
				 struct plan_columns *all)
{
	struct select *selects = NULL;
	bool converts = false;

	w.unlimited = false; /* a part keeps its own LIMIT */
	w.united = w.united ? w.united : &selects;
	const struct select *others = *w.united; /* of a UNION around this one */
	const struct term *query = resolve_parts(m, x, w, all, &converts);
	for (struct select *s = *w.united; converts && s != others && emit_ok(m); s = s->next)
		select_convert(s, all->columns);
	forget_tables(all);
	all->parts = !converts && is_concatenation(x) && !recursive_cte(m, x) ? selects : NULL;
	return query;
}

/* ORDER BY after a UNION sorts by its columns, also by expressions of them, which SQLite does only
 * from outside. */
const struct term *union_sort(struct emit *m, const struct ast *x, const struct wish *w,
			      const struct term *query, const struct plan_columns *all)
{
	const struct ast *order = ast_find(x, AST_ORDER), *limit = ast_find(x, AST_LIMIT);
	const struct scope *outer = m->scope;

	if (!order && !limit)
		return query;

	struct select s = {.m = m,
			   .x = x,
			   .n = all->n,
			   .scope = {.tables = scope_of_columns(m, all, slice_str("u"))},
			   .items = emit_memory(m, all->n * sizeof *s.items)};
	for (uint32_t i = 0; i < all->n && s.items; i++)
		s.items[i] = (struct scope_item){.name = all->columns[i].name,
						 .type = all->columns[i].type};
	m->scope = &s.scope;
	const struct term *keys = sort_order(&s, order);
	m->scope = outer;
	return TERM(m, "SELECT * FROM (%) AS `u`%%", query, keys,
		    w->unlimited ? NULL : sort_limit(m, limit, !keys && w->named));
}

const struct term *union_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				 struct plan_columns *ret_columns)
{
	struct wish named = *w;

	named.named |= ast_find(x, AST_ORDER) != NULL;
	const struct term *query =
		ast_find(x, AST_BRANCH)
			? united(m, x, named, ret_columns)
			: queries_resolve_as(m, ast_find_query(x), &named, ret_columns);
	if (!ast_find(x, AST_BRANCH))
		ret_columns->parts = NULL;
	if (recursive_cte(m, x)) /* LIMIT ends the recursion */
		return TERM(m, "%%", query, sort_limit(m, ast_find(x, AST_LIMIT), false));
	return union_sort(m, x, w, query, ret_columns);
}
