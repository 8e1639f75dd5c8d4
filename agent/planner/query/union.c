#include "agent/planner/query/union.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/query/select.h"

#include <stdio.h>
#include <string.h>

#define AGAIN_MAX 1000 /* UNIONs whose parts are converted to one type; they may nest */
#define PARTS_MAX 400  /* side by side; SQLite takes 500 */

static bool has_clauses(const struct ast *x)
{
	const struct ast *group = ast_find(x, AST_GROUP);

	return (group && group->flags & AST_F_ROLLUP) || x->kind == AST_COMPOUND ||
	       ast_find(x, AST_ORDER) || ast_find(x, AST_LIMIT) || ast_find(x, AST_WITH);
}

/* SQLite takes no parentheses around the parts of a UNION. */
static void write_part(struct emit *m, const struct ast *x, const struct wish *w,
		       struct plan_columns *ret_columns)
{
	bool apart = has_clauses(x);

	if (apart)
		emit_put(m, "SELECT * FROM (");
	queries_write(m, x, w, ret_columns);
	if (apart)
		emit_put(m, ")");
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
		all->columns[i].type = my_type_common(a, b);
		if (a.base == MY_UNKNOWN || b.base == MY_UNKNOWN)
			unite_unknown(&all->columns[i].type, a, b);
		converts |=
			(compared || !union_has_forms(a)) && union_has_forms(all->columns[i].type);
		if (my_type_text(all->columns[i].type) && (my_type_text(a) || my_type_text(b))) {
			all->columns[i].type.collation = by.collation;
			all->columns[i].type.legacy = by.legacy;
			/* SQLite compares by the first part's. */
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

/* `0`,`1` */
static void put_places(struct emit *m, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		emit_printf(m, "%s`%u`", i ? "," : "", i);
}

static void number_rows(struct emit *m, uint32_t n, const char *from)
{
	emit_put(m, ") SELECT *,row_number() OVER (PARTITION BY ");
	put_places(m, n);
	emit_printf(m, ") FROM %s", from);
}

/* EXCEPT ALL and INTERSECT ALL, which SQLite lacks: rows that are the same are numbered, so that
 * each has its own partner. What has been written since `at` is the left side. */
static void write_all(struct emit *m, const struct ast *branch, size_t at,
		      const struct plan_columns *all, struct plan_columns *ret_part)
{
	struct wish w = {.named = false};

	number_rows(m, all->n, "` left`");
	emit_put(m, operator_of(branch));
	emit_put(m, "SELECT * FROM (WITH ` right`(");
	put_places(m, all->n);
	emit_put(m, ") AS (");
	write_part(m, branch->first, &w, ret_part);
	number_rows(m, all->n, "` right`");
	emit_put(m, "))");
	size_t middle = m->out->len;
	for (uint32_t i = 0; i < all->n; i++) {
		emit_printf(m, "%s`%u` AS ", i ? "," : "SELECT ", i);
		emit_name(m, all->columns[i].name);
	}
	emit_put(m, " FROM (WITH ` left`(");
	put_places(m, all->n);
	emit_put(m, ") AS (");
	emit_turn(m, at, middle);
}

static bool compares(const struct ast *compound)
{
	for (const struct ast *b = compound->first; b; b = b->next)
		if (b->kind == AST_BRANCH && (b->word != W_UNION || !(b->flags & AST_F_ALL)))
			return true;
	return false;
}

/* SQLite sorts what a UNION returns, MySQL leaves each row where it came first, as SELECT DISTINCT
 * does in both. Returns the last of the parts to be written so; NULL: not this one. */
static const struct ast *last_distinct(const struct emit *m, const struct ast *compound)
{
	const struct ast *last = NULL;

	for (const struct ast *b = compound->first; b && !m->plain; b = b->next) {
		if (b->kind == AST_BRANCH && b->word != W_UNION)
			return NULL;
		if (b->kind == AST_BRANCH && !(b->flags & AST_F_ALL))
			last = b;
	}
	return last;
}

/* Behind PARTS_MAX parts of a UNION ALL, further ones are packed into queries of so many each. `n`
 * have been written. Returns what stands before the next one. */
static const char *pack_between(unsigned n)
{
	return n % PARTS_MAX	? " UNION ALL "
	       : n == PARTS_MAX ? " UNION ALL SELECT * FROM ("
				: ") UNION ALL SELECT * FROM (";
}

static void pack_end(struct emit *m, unsigned n)
{
	emit_put(m, n > PARTS_MAX ? ")" : "");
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

	if (!cte || !cte->recursive || emit_is_legacy(m) || m->stored ||
	    !variables_get(m->c->session->variables, slice_str("cte_max_recursion_depth"), &max) ||
	    max.i >= UINT32_MAX)
		return (struct depth){0};
	return (struct depth){cte, m->names++, (unsigned)max.i};
}

static void write_counted_part(struct emit *m, const struct depth *d, const struct ast *x,
			       const struct wish *w, struct plan_columns *ret_columns)
{
	size_t at = m->out->len;
	char text[96];

	write_part(m, x, w, ret_columns);
	if (!d->cte)
		return;
	if (!queries_uses(x, d->cte->name)) {
		snprintf(text, sizeof text, "SELECT '0' COLLATE my_equal AS ` depth %u`,* FROM (",
			 d->name);
		emit_wrap(m, at, text, ")");
	} else if (x->kind == AST_SELECT && !has_clauses(x)) {
		snprintf(text, sizeof text, "(` depth %u`+1)||'' COLLATE my_equal,", d->name);
		emit_insert(m,
			    at + strlen(x->flags & AST_F_DISTINCT ? "SELECT DISTINCT " : "SELECT "),
			    text);
	} else {
		emit_uncovered(m);
	}
}

/* A further recursive part. As in MySQL, the last iteration counts although it finds nothing. */
static void write_depth_check(struct emit *m, const struct depth *d, const struct ast *last)
{
	emit_put(m, operator_of(last));
	emit_put(m, "SELECT * FROM ");
	emit_name(m, d->cte->as);
	emit_printf(m,
		    " WHERE CASE WHEN ` depth %u`+0>=%u THEN my_fail('#3636/HY000 Recursive query "
		    "aborted after %u iterations. Try increasing @@cte_max_recursion_depth to a "
		    "larger value.') END",
		    d->name, d->max, d->max + 1);
}

/* Writes all parts. true: they have to be written again, with the types in *all. */
static bool write_parts(struct emit *m, const struct ast *x, const struct wish *w,
			struct plan_columns *all)
{
	struct scope_cte *cte = m->ctes && m->ctes->query == x ? (struct scope_cte *)m->ctes : NULL;
	const struct ast *first = ast_find_query(x);
	const struct ast *last = cte ? NULL : last_distinct(m, x);
	struct wish left = *w;
	struct depth depth = depth_of(m, cte);
	bool converts = false, packs = !cte && (last || !compares(x));
	size_t at = m->out->len;
	unsigned parts = 1; /* of the UNION ALL that is being written */

	emit_put(m, last ? "SELECT DISTINCT * FROM (" : "");

	left.compared |= compares(x);
	write_counted_part(m, &depth, first, &left, all);
	if (cte && !cte->ready) {
		cte->columns = *all;
		cte->ready = true;
	}
	for (const struct ast *b = first->next; b && emit_ok(m); b = b->next) {
		struct wish same = {
			.types = w->types, .types_n = w->types_n, .compared = left.compared};
		struct plan_columns part = {0};
		if (b->kind != AST_BRANCH)
			continue;
		if (cte && cte->recursive && queries_uses(b, cte->name)) {
			same.first = all->columns;
			same.first_n = all->n;
		}
		if (b->flags & AST_F_ALL && b->word != W_UNION) {
			write_all(m, b, at, all, &part);
		} else {
			emit_put(m, packs ? pack_between(parts++) : operator_of(b));
			write_counted_part(m, &depth, b->first, &same, &part);
			if (b == last) {
				pack_end(m, parts);
				emit_put(m, ")");
				parts = 1;
			}
		}
		converts |= unite(m, all, &part, left.compared);
		if (depth.cte && (!b->next || b->next->kind != AST_BRANCH))
			write_depth_check(m, &depth, b);
	}
	pack_end(m, parts);
	return converts && !w->types && !cte;
}

static void forget_tables(struct plan_columns *all)
{
	for (uint32_t i = 0; i < all->n; i++) {
		struct plan_column *c = &all->columns[i];
		*c = (struct plan_column){.name = c->name,
					  .type = c->type,
					  .flags = c->flags & MY_NOT_NULL,
					  .coercible = c->coercible};
	}
}

static void write_union(struct emit *m, const struct ast *x, const struct wish *w,
			struct plan_columns *all)
{
	size_t at = m->out->len;

	bool converts = write_parts(m, x, w, all);

	if (converts && emit_ok(m) && m->again++ >= AGAIN_MAX)
		m->rc = err_set(m->e, ERR_LIMIT,
				"the statement has too many UNIONs that need type conversion");
	else if (converts && emit_ok(m)) {
		struct my_type *types = emit_memory(m, all->n * sizeof *types);
		struct wish again = *w;
		if (!types)
			return;
		for (uint32_t i = 0; i < all->n; i++)
			types[i] = all->columns[i].type;
		again.types = types;
		again.types_n = all->n;
		buf_cut(m->out, at);
		write_parts(m, x, &again, all);
		for (uint32_t i = 0; i < all->n && emit_ok(m); i++)
			all->columns[i].type = types[i];
	}
	forget_tables(all);
}

/* ORDER BY behind a UNION sorts by its columns, also by expressions of them, which SQLite does only
 * from outside. */
void union_sort(struct emit *m, const struct ast *x, const struct wish *w, size_t at,
		const struct plan_columns *all)
{
	const struct ast *order = ast_find(x, AST_ORDER), *limit = ast_find(x, AST_LIMIT);
	struct scope_table *table = scope_of_columns(m, all, slice_str("u"));
	struct select s = {.m = m, .x = x, .n = all->n, .scope = {.tables = table}};
	const struct scope *outer = m->scope;

	if ((!order && !limit) || !table)
		return;
	emit_wrap(m, at, "SELECT * FROM (", ") AS `u`");
	s.items = emit_memory(m, all->n * sizeof *s.items);
	for (uint32_t i = 0; i < all->n && s.items; i++)
		s.items[i] = (struct scope_item){.name = all->columns[i].name,
						 .type = all->columns[i].type};
	m->scope = &s.scope;
	sort_order(&s, order);
	m->scope = outer;
	if (!w->unlimited)
		sort_limit(m, limit);
}

void union_write(struct emit *m, const struct ast *x, const struct wish *w,
		 struct plan_columns *ret_columns)
{
	size_t at = m->out->len;
	struct wish named = *w;

	if (ast_find(x, AST_ORDER))
		named.named = true;
	if (ast_find(x, AST_BRANCH))
		write_union(m, x, &named, ret_columns);
	else
		queries_write(m, ast_find_query(x), &named, ret_columns);
	if (m->ctes && m->ctes->query == x && m->ctes->recursive)
		sort_limit(m, ast_find(x, AST_LIMIT)); /* it ends the recursion */
	else
		union_sort(m, x, w, at, ret_columns);
}
