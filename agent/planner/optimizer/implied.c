/* Rules that add a condition which follows from a conjunct, and which an index can serve. The
 * conjunct stays, so the new condition only has to be true whenever it is. */
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/hidden.h"
#include "common/mysql/number.h"

#include <string.h>

#define RARE_VALUES_MAX 8 /* of a NOT IN */
#define RARELY "likelihood(%,1e-4)"

/* Resolves `a OP b` in the current scope. */
static const struct term *comparison(struct emit *m, const struct ast *a, enum word word,
				     const struct ast *b)
{
	struct ast *x = emit_memory(m, 3 * sizeof *x);

	if (!x)
		return NULL;
	x[0] = (struct ast){
		.kind = AST_OP, .word = word, .height = 2, .at = a->at, .n = a->n, .first = &x[1]};
	x[1] = *a;
	x[1].next = &x[2];
	x[2] = *b;
	x[2].next = NULL;
	return resolve_truth(m, x).term;
}

/* The indexed column of one of the block's own base tables that `x` names. */
static struct base indexed_column(const struct block *b, const struct ast *x)
{
	struct select s = block_as_select(b);
	struct base c = bounds_base(&s, x);

	return bounds_sorts(c) && block_is_indexed(c) ? c : (struct base){0};
}

static bool has_searched_key(const struct block *b)
{
	struct bounds bounds;

	block_bounds(b, &bounds);
	for (uint32_t i = 0; i < bounds.n; i++)
		if (block_is_indexed(bounds.of[i].on))
			return true;
	return false;
}

/* --- <>, NOT IN, IS NOT NULL --- */

static bool is_of_type(struct my_type column, const struct ast *x)
{
	return x->kind == AST_PARAM || x->kind == (my_type_text(column) ? AST_TEXT : AST_INTEGER);
}

static void add_if_rare(struct block *b, struct base c, const struct term *ranges)
{
	struct select s = block_as_select(b);
	const struct term *condition = bounds_apply(&s) ? hint_if_rare(&s, c, ranges) : NULL;

	if (!condition)
		return;
	block_restrict(b, condition);
	optimizer_note(b->m, RULE_RARE_VALUES);
}

static const struct ast *call_of_list(struct emit *m, const char *name, const struct ast *values)
{
	struct ast *x = emit_memory(m, sizeof *x);

	if (!x)
		return values;
	*x = (struct ast){.kind = AST_CALL,
			  .height = 1,
			  .at = values->at,
			  .text = slice_str(name),
			  .first = (struct ast *)values};
	return x;
}

/* The ranges leave out two of the values, and nothing else. That holds even if LEAST and GREATEST
 * use another collation than the column. */
static void search_beside(struct block *b, struct base c, const struct ast *column,
			  const struct ast *values)
{
	struct emit *m = b->m;
	unsigned n = 0;

	if (!(my_type_whole(c.column->type) || my_type_text(c.column->type)) || block_is_unique(c))
		return;
	for (const struct ast *x = values; x; x = x->next)
		if (++n > RARE_VALUES_MAX || !is_of_type(c.column->type, x))
			return;

	const struct ast *least = n > 1 ? call_of_list(m, "LEAST", values) : values;
	const struct ast *most = n > 1 ? call_of_list(m, "GREATEST", values) : values;
	const struct term *between =
		n > 1 ? TERM(m, " OR " RARELY " AND " RARELY, comparison(m, column, S_GT, least),
			     comparison(m, column, S_LT, most))
		      : NULL;
	add_if_rare(b, c,
		    TERM(m, "(" RARELY " OR " RARELY "%)", comparison(m, column, S_LT, least),
			 comparison(m, column, S_GT, most), between));
}

/* `a <> 5` implies two ranges, and NOT IN three. They are used if no other key
 * is, and the store counts few rows in them, as it does for IS NOT NULL. */
void rule_rare_values(struct block *b)
{
	for (const struct conjunct *c = b->scope->outer ? NULL : b->where; c; c = c->next) {
		const struct ast *x = c->x, *value = x && x->kind == AST_OP ? x->first->next : NULL;
		if (!value || !c->repeatable || !(x->word == S_NE || x->flags & AST_F_NOT))
			continue;
		struct base column = indexed_column(b, x->first);
		if (!column.column || has_searched_key(b))
			continue;
		if (x->word == S_NE || (x->word == W_IN && value->kind == AST_LIST))
			search_beside(b, column, x->first, x->word == S_NE ? value : value->first);
		else if (x->word == W_IS && value->kind == AST_NULL &&
			 !(column.column->column->flags & MY_NOT_NULL))
			add_if_rare(b, column,
				    TERM(b->m, "likelihood(% IS NOT NULL,1e-4)",
					 scope_term(b->m, column.table, column.column)));
	}
}

/* --- comparisons of bytes --- */

/* The literal in `BINARY 'a'` or `'a' COLLATE utf8mb4_bin`; or NULL. */
static const struct ast *binary_literal(const struct ast *x)
{
	bool binary = (x->kind == AST_OP && x->word == W_BINARY) ||
		      (x->kind == AST_COLLATE && slice_is(x->text, "utf8mb4_bin"));

	return binary && x->first->kind == AST_TEXT ? x->first : NULL;
}

/* The pattern for all strings that begin as the literal does, up to its first special character. */
static const struct ast *prefix_pattern(struct emit *m, const struct ast *literal)
{
	struct ast *pattern = emit_memory(m, sizeof *pattern);
	struct slice text = literal->text;
	size_t n = 0;

	while (n < text.n && text.p[n] > ' ' && text.p[n] <= '~' && !strchr("%_\\", text.p[n]))
		n++;
	if (!n || !pattern)
		return NULL;
	*pattern = (struct ast){.kind = AST_TEXT,
				.at = literal->at,
				.text = term_print(m, TERM(m, "%%", slice_of(text.p, n), "%"))};
	return pattern;
}

/* A string that has the same ASCII bytes as a literal also begins like it in the column's
 * collation. So `a = BINARY 'x'` and `a LIKE BINARY 'x%'` can use the column's index. */
void rule_binary_search(struct block *b)
{
	struct emit *m = b->m;

	for (const struct conjunct *c = b->where; c; c = c->next) {
		const struct ast *x = c->x;
		if (!x || x->kind != AST_OP || (x->word != S_EQ && x->word != W_LIKE) ||
		    x->flags & AST_F_NOT || x->first->next->next || !c->repeatable)
			continue;
		const struct ast *literal = binary_literal(x->first->next);
		struct base column = literal ? indexed_column(b, x->first) : (struct base){0};
		if (!column.column || !collate_by_weights(column.column->type) ||
		    collate_charset(column.column->type) || !(literal = prefix_pattern(m, literal)))
			continue;
		block_restrict(b, comparison(m, x->first, W_LIKE, literal));
		optimizer_note(m, RULE_BINARY_SEARCH);
	}
}

/* --- generated columns --- */

/* The indexed integer column that is generated by this expression; .column may be NULL. */
static struct base generated_by(const struct block *b, const struct ast *x, uint64_t optional)
{
	for (const struct scope_table *t = b->scope->tables; t; t = t->next)
		for (uint32_t i = 0; i < t->columns_n && !(t->bit & optional); i++) {
			struct base c = {t, &t->columns[i]};
			if (bounds_is_base(c.column) && c.column->column->generated.p &&
			    !my_column_is_hidden(c.column->column) &&
			    c.column->type.base >= MY_TINYINT && c.column->type.base <= MY_BIGINT &&
			    block_is_indexed(c) &&
			    hidden_is_generated_by(b->m, t, c.column->column, x))
				return c;
		}
	return (struct base){0};
}

static uint64_t optional_tables(const struct source *s)
{
	if (s->table)
		return 0;
	return optional_tables(s->left) |
	       (s->kind == SOURCE_LEFT ? block_tables(s->right) : optional_tables(s->right));
}

static bool fits(struct my_type type, struct slice digits)
{
	unsigned bits = type.base == MY_TINYINT	    ? 7
			: type.base == MY_SMALLINT  ? 15
			: type.base == MY_MEDIUMINT ? 23
						    : 31;

	return digits.n <= 10 && number_read_int(digits) < INT64_C(1) << bits;
}

/* If an integer expression has a value that fits into the column that it generates, the column has
 * that value too. In the row of NULLs of a LEFT JOIN, the two may differ. */
void rule_generated_column(struct block *b)
{
	struct emit *m = b->m;

	for (const struct conjunct *c = b->where; c; c = c->next) {
		const struct ast *x = c->x;
		if (!x || x->kind != AST_OP || x->word != S_EQ || !x->first->first ||
		    x->first->kind == AST_COLUMN || x->first->next->kind != AST_INTEGER ||
		    !c->repeatable)
			continue;
		struct base column = generated_by(b, x->first, optional_tables(b->from));
		if (!column.column || !fits(column.column->type, x->first->next->text) ||
		    !my_type_whole(resolve(m, x->first).type))
			continue;
		const struct ast *name = scope_column_node(m, column.table, column.column, x);
		block_restrict(b, name ? comparison(m, name, S_EQ, x->first->next) : NULL);
		optimizer_note(m, RULE_GENERATED_COLUMN);
	}
}

/* --- joins on expressions --- */

/* Do the values survive a temporary table, and are they compared without a conversion? */
static bool are_hashable(struct emit *m, struct typed a, struct typed b)
{
	if (my_type_whole(a.type) && my_type_whole(b.type))
		return true;
	if (a.type.base == MY_DATE && b.type.base == MY_DATE)
		return true;
	return typed_is_text(a) && typed_is_text(b) && !typed_is_json(m, a) &&
	       !typed_is_json(m, b) && !typed_is_choice(a) && !typed_is_choice(b) &&
	       a.type.collation == b.type.collation;
}

/* The conditions on the table alone, by which it may be smaller. */
static const struct term *own_conditions(struct emit *m, const struct conjuncts *all,
					 const struct scope_table *t)
{
	struct term *tests = term_list(m, " AND ");

	term_add(m, tests, term_number(m, 1));
	for (uint32_t i = 0; i < all->n; i++)
		if (all->of[i]->repeatable && term_tables(m, all->of[i]->term) == t->bit)
			term_add(m, tests, all->of[i]->term);
	return tests;
}

/* The condition that finds the table's rows for `expression = other`; or NULL. */
static const struct term *lookup(struct emit *m, const struct source *s,
				 const struct conjuncts *all, const struct conjunct *c,
				 uint64_t known)
{
	const struct scope *scope = m->scope;
	const struct ast *x = c->x;
	const struct term *found = NULL;

	if (!x || x->kind != AST_OP || x->word != S_EQ || !c->repeatable ||
	    ast_has(x, AST_SELECT) || x->first->kind == AST_ROW)
		return NULL;
	uint64_t tables = term_tables(m, c->term);
	if (!(tables & s->table->bit) || !(tables & known) || tables & ~(known | s->table->bit))
		return NULL;
	m->scope = c->scope;
	struct typed sides[] = {resolve_raw(m, x->first), resolve_raw(m, x->first->next)};
	for (int i = 0; i < 2 && !found; i++) {
		struct typed own = sides[i], other = sides[!i];
		if (own.column || term_tables(m, own.term) != s->table->bit ||
		    term_tables(m, other.term) & s->table->bit || !are_hashable(m, own, other))
			continue;
		const struct term *rowid = block_rowid(m, s->table);
		const struct term *keys = TERM(m, "SELECT %,% FROM % WHERE %", rowid, own,
					       block_print(m, s), own_conditions(m, all, s->table));
		own.term = term_word(m, "` keys`.k");
		/* SQLite indexes the keys only in a loop, and takes json_each() for one of 25 rows.
		 */
		found = TERM(m,
			     "% IN (WITH ` keys`(r,k) AS MATERIALIZED (%) SELECT r FROM "
			     "json_each('[0]') "
			     "CROSS JOIN ` keys` WHERE %)",
			     rowid, keys, compare_pair(m, S_EQ, own, other));
	}
	m->scope = scope;
	return found;
}

/* Does a column on either side of an equality let SQLite search, if need be with an index of its
 * own? Only the table's own column does if it must come last. */
static bool is_searched(struct emit *m, const struct conjuncts *all, const struct scope_table *t,
			bool comes_last)
{
	for (uint32_t i = 0; i < all->n; i++) {
		const struct conjunct *c = all->of[i];
		const struct scope_table *of;
		if (!c->x || c->x->kind != AST_OP || c->x->word != S_EQ)
			continue;
		uint64_t tables = term_tables(m, c->term);
		if (!(tables & t->bit) || tables == t->bit)
			continue;
		for (const struct ast *side = c->x->first; side; side = side->next)
			if (side->kind == AST_COLUMN && scope_column(m, c->scope, side, &of) &&
			    (of == t || !comes_last))
				return true;
	}
	return false;
}

static void index_expression(struct block *b, const struct source *s, struct source *join,
			     uint64_t known)
{
	bool outer = join && join->kind == SOURCE_LEFT;
	struct emit *m = b->m;
	struct conjuncts all = {0};

	if (!block_is_base(s->table))
		return;
	if (outer)
		block_collect(join->on, &all);
	else
		block_filters(b, &all);
	for (uint32_t i = 0; i < all.n && !is_searched(m, &all, s->table, outer); i++) {
		const struct term *condition = lookup(m, s, &all, all.of[i], known);
		if (!condition)
			continue;
		if (outer) {
			block_append(m, &join->on, condition);
			block_print_from(b);
		} else {
			block_restrict(b, condition);
		}
		m->undescribed = true;
		optimizer_note(m, RULE_EXPRESSION_JOIN);
		return;
	}
}

/* SQLite makes temporary indexes only on columns, so LOWER(a.x) = LOWER(b.x) compares all pairs of
 * rows. The values of b's side are therefore stored once with their rowids, where they are a
 * column. */
void rule_expression_join(struct block *b)
{
	for (struct source *s = b->from; !s->table; s = s->left)
		index_expression(b, s->right, s, block_tables(s->left));
}
