/* SQLite computes the right side of a LEFT JOIN in full, unless it is a single table. This rule
 * turns such a side into a chain of single tables, merging views and derived tables on its way:
 *
 *     a LEFT JOIN (b JOIN c ON p LEFT JOIN d ON q) ON r
 *
 *     a LEFT JOIN b ON r AND EXISTS (SELECT 1 FROM c WHERE p)
 *       LEFT JOIN c ON b.rowid IS NOT NULL AND p
 *       LEFT JOIN d ON b.rowid IS NOT NULL AND q
 *
 * A row of a required table (b, c) is joined only if the later ones have partners for it, so either
 * all of them have a row or none has. That keeps duplicates and NULLs as they were. The optional
 * tables (d) follow, so p and r must not name them.
 */
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/select.h"

#define PARTS_MAX 8 /* of each kind */
/* For all merged queries of WITH together: half of the tables that SQLite can join. */
#define MERGED_TABLES_MAX 32

struct nullable_side {
	struct block *b;
	struct join_tree *required[PARTS_MAX];
	struct join_tree *optional[PARTS_MAX]; /* LEFT JOINs */
	const struct scope_table *merged[PARTS_MAX];
	const struct term **unmerged[PARTS_MAX]; /* what the slots of their columns had */
	unsigned required_n, optional_n, merged_n;
	struct conjuncts conditions;
	struct term *has_row; /* a slot with the condition that the side has a row */
};

/* --- views and derived tables --- */

/* Would MySQL merge it into another block, and can it be evaluated any number of times? */
static bool can_merge(const struct block *b)
{
	return b && b->from && b->repeatable && b->where_clause && select_merges(b->x) &&
	       !ast_find(b->x, AST_WITH);
}

/* Counts the tables of a source, as if SQLite merged all its queries, until they are too many. */
static void count_tables(const struct join_tree *s, unsigned *n)
{
	const struct select *query = s->table ? s->table->select : NULL;
	const struct block *inner = query ? query->scope.block : NULL;

	if (*n > MERGED_TABLES_MAX)
		return;
	if (!s->table) {
		count_tables(s->left, n);
		count_tables(s->right, n);
	} else if (inner && inner->from) {
		count_tables(inner->from, n);
	} else {
		++*n;
	}
}

/* SQLite stores the rows of a query of WITH that is used twice, and then has no index on them. */
const char *rule_merge_cte(struct emit *m, const struct scope_cte *c, unsigned uses)
{
	const struct select *s = c->columns.select;
	unsigned tables_n = 0;

	if (!c->shared || c->recursive || !s || !m->optimizer.may_add_subqueries ||
	    !can_merge(s->scope.block))
		return "";
	count_tables(s->scope.block->from, &tables_n);
	if (tables_n * uses > MERGED_TABLES_MAX - m->optimizer.merged_n)
		return "";
	m->optimizer.merged_n += tables_n * uses;
	optimizer_note(m, RULE_MERGE_CTE);
	return "NOT MATERIALIZED ";
}

static bool was_printed(const struct join_tree *s)
{
	return s->table ? term_was_printed(s->table->alias)
			: was_printed(s->left) || was_printed(s->right);
}

/* A name of an outer query's table could mean another one after the merge. */
static bool is_mergeable(const struct scope_table *t)
{
	const struct select *s = t->select;
	const struct block *inner = s ? s->scope.block : NULL;

	return can_merge(inner) && !t->shared && s->n == t->columns_n &&
	       !term_was_printed(t->alias) && !was_printed(inner->from) &&
	       !(term_tables(s->m,
			     TERM(s->m, "%%%", s->list, inner->from_clause, inner->where_clause)) &
		 inner->outer_tables);
}

/* Lets the table's columns stand for its items. An expression, unlike a column, is not NULL by
 * itself if the side has no row. */
static bool merge_columns(struct nullable_side *f, const struct scope_table *t)
{
	struct emit *m = f->b->m;
	const struct term **before = emit_memory(m, t->columns_n * sizeof *before);

	if (!before)
		return false;
	f->unmerged[f->merged_n] = before;
	f->merged[f->merged_n++] = t;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		struct typed item = t->select->values[i];
		bool is_column =
			item.bare && item.column && item.term == t->select->resolved[i].term;
		before[i] = term_content(t->columns[i].slot);
		term_fill(t->columns[i].slot,
			  is_column ? item.term : TERM(m, "(SELECT % WHERE %)", item, f->has_row));
	}
	return true;
}

static void unmerge_columns(struct nullable_side *f)
{
	for (unsigned k = 0; k < f->merged_n; k++)
		for (uint32_t i = 0; i < f->merged[k]->columns_n; i++)
			term_fill(f->merged[k]->columns[i].slot, f->unmerged[k][i]);
}

static void rename_all(struct emit *m, const struct join_tree *s)
{
	if (s->table) {
		block_rename(m, s->table);
		return;
	}
	rename_all(m, s->left);
	rename_all(m, s->right);
}

/* --- the chain --- */

static bool gather(struct nullable_side *f, struct join_tree *s)
{
	if (s->between) /* the chain would lose these tables, to which ON refers */
		return false;
	if (block_is_base(s->table) && f->required_n < PARTS_MAX) {
		f->required[f->required_n++] = s;
		return true;
	}
	if (s->table) {
		if (f->merged_n == PARTS_MAX || !is_mergeable(s->table) ||
		    !merge_columns(f, s->table))
			return false;
		const struct block *inner = s->table->select->scope.block;
		block_collect(inner->where, &f->conditions);
		return gather(f, inner->from);
	}
	if (!gather(f, s->left))
		return false;
	if (s->kind != SOURCE_LEFT) {
		block_collect(s->on, &f->conditions);
		return gather(f, s->right);
	}
	if (f->optional_n == PARTS_MAX)
		return false;
	f->optional[f->optional_n++] = s;
	return true;
}

/* Does the conjunct equate a unique column of the table with a constant of its type? */
static bool finds_one_row(struct emit *m, const struct conjunct *c, const struct scope_table *t)
{
	const struct ast *x = c->x;

	if (!x || x->kind != AST_OP || x->word != S_EQ || x->first->next->kind > AST_PARAM)
		return false;
	struct base key = block_column(m, c->scope, x->first);
	return key.table == t && block_is_unique(key) &&
	       (my_type_whole(key.column->type) || x->first->next->kind == AST_TEXT);
}

/* 2: a unique key finds the table's row from those that are known. 1: another key. 0: none. */
static int access_rank(const struct nullable_side *f, const struct scope_table *t, uint64_t known)
{
	int best = 0;

	for (uint32_t i = 0; i < f->conditions.n && best < 2; i++) {
		if (finds_one_row(f->b->m, f->conditions.of[i], t))
			return 2;
		struct base key = block_seeks(f->conditions.of[i], t, known);
		best = block_is_unique(key) ? 2 : key.column ? 1 : best;
	}
	return best;
}

/* Sorts the required tables so that an index finds each. Without such an order, the chain could
 * take quadratic time. */
static bool find_order(struct nullable_side *f, uint64_t own)
{
	uint64_t known = ~own;

	for (unsigned i = 0; i < f->required_n; i++) {
		unsigned best = i;
		for (unsigned k = i + 1; k < f->required_n; k++)
			if (access_rank(f, f->required[k]->table, known) >
			    access_rank(f, f->required[best]->table, known))
				best = k;
		struct join_tree *next = f->required[best];
		if (!access_rank(f, next->table, known))
			return false;
		f->required[best] = f->required[i];
		f->required[i] = next;
		known |= next->table->bit;
	}
	return true;
}

/* The position of the last required table that the conjunct names. */
static unsigned place_of(const struct nullable_side *f, const struct conjunct *c)
{
	uint64_t tables = term_tables(f->b->m, c->term);
	unsigned i = f->required_n - 1;

	while (i > 0 && !(tables & f->required[i]->table->bit))
		i--;
	return i;
}

static bool can_chain(struct nullable_side *f)
{
	uint64_t required = 0, optional = 0;

	for (unsigned i = 0; i < f->required_n; i++)
		required |= f->required[i]->table->bit;
	for (unsigned i = 0; i < f->optional_n; i++) {
		if (!f->optional[i]->right->table)
			return false;
		optional |= f->optional[i]->right->table->bit;
	}
	for (uint32_t i = 0; i < f->conditions.n; i++) {
		const struct conjunct *c = f->conditions.of[i];
		if (!c->repeatable || term_tables(f->b->m, c->term) & optional)
			return false;
	}
	return !f->conditions.incomplete && find_order(f, required | optional);
}

static void append_copy(struct emit *m, struct conjunct **list, const struct conjunct *c)
{
	struct conjunct *copy = emit_memory(m, sizeof *copy);

	while (*list)
		list = &(*list)->next;
	if (!(*list = copy))
		return;
	*copy = *c;
	copy->next = NULL;
}

/* The ON of the i-th required table. */
static struct conjunct *required_on(const struct nullable_side *f, unsigned i)
{
	struct emit *m = f->b->m;
	struct conjunct *on = NULL, *later = NULL;
	struct term *tables = term_list(m, " CROSS JOIN ");

	if (i > 0)
		block_append(m, &on, f->has_row);
	for (uint32_t k = 0; k < f->conditions.n; k++) {
		unsigned place = place_of(f, f->conditions.of[k]);
		if (place >= i)
			append_copy(m, place == i ? &on : &later, f->conditions.of[k]);
	}
	for (unsigned k = i + 1; k < f->required_n; k++)
		term_add(m, tables, block_print(m, f->required[k]));
	if (i + 1 < f->required_n)
		block_append(m, &on,
			     TERM(m, "EXISTS(SELECT 1 FROM % WHERE %)", tables,
				  block_print_all(m, later)));
	return on;
}

static struct join_tree *left_join(struct block *b, struct join_tree *left, struct join_tree *right,
				   struct conjunct *on)
{
	struct join_tree *join = block_join(b, SOURCE_LEFT, left, right);

	if (join)
		join->on = on;
	return join;
}

static struct join_tree *flatten(struct block *b, struct join_tree *join);

static struct join_tree *chain(struct nullable_side *f, struct join_tree *left)
{
	struct block *b = f->b;
	struct emit *m = b->m;

	for (unsigned i = 0; i < f->merged_n; i++)
		rename_all(m, f->merged[i]->select->scope.block->from);
	term_fill(f->has_row, TERM(m, "% IS NOT NULL", block_rowid(m, f->required[0]->table)));
	for (unsigned i = 0; i < f->required_n; i++)
		left = left_join(b, left, f->required[i], required_on(f, i));
	for (unsigned i = 0; i < f->optional_n && left; i++) {
		struct conjunct *on = NULL;
		block_append(m, &on, f->has_row);
		for (const struct conjunct *c = f->optional[i]->on; c; c = c->next)
			append_copy(m, &on, c);
		left = left_join(b, left, f->optional[i]->right, on);
		left = left ? flatten(b, left) : NULL;
	}
	return left;
}

/* Returns what replaces the LEFT JOIN. */
static struct join_tree *flatten(struct block *b, struct join_tree *join)
{
	struct nullable_side f = {.b = b};

	if (block_is_base(join->right->table))
		return join;
	f.has_row = term_slot(b->m, NULL, 0);
	block_collect(join->on, &f.conditions);
	if (!gather(&f, join->right) || !can_chain(&f)) {
		unmerge_columns(&f);
		return join;
	}
	optimizer_note(b->m, f.merged_n ? RULE_MERGE_DERIVED : RULE_FLATTEN_JOIN);
	struct join_tree *all = chain(&f, join->left);
	return all ? all : join;
}

/* It stays out of parentheses, which hide the rowids within them. */
static bool flatten_all(struct block *b, struct join_tree **at)
{
	struct join_tree *s = *at;

	if (s->table)
		return false;
	bool changed = flatten_all(b, &s->left);
	if (s->kind == SOURCE_COMMA)
		changed |= flatten_all(b, &s->right);
	if (s->kind == SOURCE_LEFT)
		*at = flatten(b, s);
	return changed || *at != s;
}

void rule_flatten_join(struct block *b)
{
	if (!flatten_all(b, &b->from))
		return;
	block_print_from(b);
	b->m->undescribed = true;
}
