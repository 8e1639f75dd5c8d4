/* SQLite makes temporary indexes only on columns, so LOWER(a.x) = LOWER(b.x) compares all pairs of
 * rows. The values of b's side are therefore stored once with their rowids, where they are a
 * column. */
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"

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

/* Does it equate integer columns of `t` and a known table, neither of which has an index? Like the
 * number of a tenant, they may have few values, so they become a part of the keys. */
static bool is_further_key(struct emit *m, const struct conjunct *c, const struct scope_table *t,
			   uint64_t known)
{
	const struct base *link = c->link;

	return link[0].column && (link[0].table == t) != (link[1].table == t) &&
	       my_type_whole(link[0].column->type) && !block_is_indexed(link[0]) &&
	       !block_is_indexed(link[1]) && !(term_tables(m, c->term) & ~(known | t->bit));
}

/* A table ` keys` with the rowids of another in r, and its values of an expression in k. */
struct expression_keys {
	const struct term *with;  /* the clause that defines it; NULL: there is none */
	const struct term *alias; /* under which it must be read */
	struct term *items;	  /* of its query */
	struct term *match;	  /* the join's conditions, for its columns */
};

static void add_further_key(struct emit *m, struct expression_keys *keys, const struct conjunct *c,
			    const struct scope_table *t)
{
	const struct scope *scope = m->scope;
	bool is_second = c->link[1].table == t;
	unsigned name = m->names++;

	m->scope = c->scope;
	term_add(m, keys->items, TERM(m, "% AS k%", block_key(m, c->link[is_second]), name));
	term_add(m, keys->match,
		 TERM(m, "%.k%=%", keys->alias, name,
		      resolve_raw(m, is_second ? c->x->first : c->x->first->next)));
	m->scope = scope;
}

/* Makes `own` the column k, which must equal `other`. */
static void add_key(struct emit *m, struct expression_keys *keys, struct typed own,
		    struct typed other)
{
	const struct term *k = TERM(m, "%.k", keys->alias);
	/* Dates are converted for a comparison, and an index needs the bare column. */
	bool converts = own.type.base == MY_DATE;

	term_add(m, keys->items,
		 TERM(m, "% AS k", converts ? compare_convert(m, own, other) : own));
	if (converts) {
		term_add(m, keys->match, TERM(m, "%=%", k, compare_convert(m, other, own)));
		return;
	}
	own.term = k;
	term_add(m, keys->match, compare_pair(m, S_EQ, own, other).term);
}

static struct expression_keys keys_for(struct emit *m, const struct join_tree *s,
				       const struct conjuncts *all, const struct conjunct *c,
				       uint64_t known)
{
	const struct scope *scope = m->scope;
	const struct ast *x = c->x;
	struct expression_keys keys = {0};

	if (!x || x->kind != AST_OP || x->word != S_EQ || !c->repeatable ||
	    ast_has(x, AST_SELECT) || x->first->kind == AST_ROW)
		return keys;
	uint64_t tables = term_tables(m, c->term);
	if (!(tables & s->table->bit) || !(tables & known) || tables & ~(known | s->table->bit))
		return keys;
	m->scope = c->scope;
	struct typed sides[] = {resolve_raw(m, x->first), resolve_raw(m, x->first->next)};
	for (int i = 0; i < 2 && !keys.with; i++) {
		struct typed own = sides[i], other = sides[!i];
		if (own.column || term_tables(m, own.term) != s->table->bit ||
		    term_tables(m, other.term) & s->table->bit || !are_hashable(m, own, other))
			continue;
		keys.alias = term_slot(m, TERM(m, "` keys%`", m->names++), s->table->bit);
		keys.items = term_list(m, ",");
		keys.match = term_list(m, " AND ");
		keys.with = TERM(m, "WITH ` keys` AS MATERIALIZED (SELECT % AS r,% FROM % WHERE %)",
				 block_rowid(m, s->table), keys.items, block_print(m, s),
				 own_conditions(m, all, s->table));
		add_key(m, &keys, own, other);
	}
	m->scope = scope;
	return keys;
}

/* How many ends of a range the condition gives to an index of the table. An equality gives both. */
static unsigned range_ends(struct emit *m, const struct scope *scope, const struct ast *x,
			   const struct scope_table *t)
{
	if (x->kind != AST_OP || x->flags & AST_F_NOT || x->word == S_NE)
		return 0;
	if (x->word == W_OR) {
		for (x = x->first; x && range_ends(m, scope, x, t) == 2;)
			x = x->next;
		return x ? 0 : 2;
	}
	bool compares = compare_sign(x->word);
	bool closed = x->word == S_EQ || x->word == S_NULL_SAFE || x->word == W_IN ||
		      x->word == W_BETWEEN;
	for (const struct ast *side = x->first; side && (compares || closed);
	     side = compares ? side->next : NULL) {
		struct base c = block_column(m, scope, side);
		if (c.table == t && block_is_indexed(c))
			return closed ? 2 : 1;
	}
	return 0;
}

/* Does a column on either side of an equality let SQLite search, if need be with an index of its
 * own? Only the table's own column does if it must come last. A range between two values of other
 * tables counts too, since the expression may be far less selective. */
static bool is_searched(struct emit *m, const struct conjuncts *all, const struct scope_table *t,
			uint64_t known, bool comes_last)
{
	unsigned ends = 0;

	for (uint32_t i = 0; i < all->n; i++) {
		const struct conjunct *c = all->of[i];
		const struct scope_table *of;
		uint64_t tables = c->x ? term_tables(m, c->term) : 0;
		if (!(tables & t->bit) || tables == t->bit || is_further_key(m, c, t, known))
			continue;
		if ((ends += range_ends(m, c->scope, c->x, t)) >= 2)
			return true;
		if (c->x->kind != AST_OP || c->x->word != S_EQ)
			continue;
		for (const struct ast *side = c->x->first; side; side = side->next)
			if (side->kind == AST_COLUMN && scope_column(m, c->scope, side, &of) &&
			    (of == t || !comes_last))
				return true;
	}
	return false;
}

/* SQLite indexes the keys only in a loop, and takes this single row for 25. */
#define LOOP "(SELECT 1 FROM json_each('[0]')) CROSS JOIN "

/* The order of an inner join is fixed, or SQLite might begin with the table's own conditions and
 * compare all pairs after all. In a LEFT JOIN, a key whose row fails ON would add a row of NULLs,
 * so the keys stay in a subquery. */
static void join_by_keys(struct emit *m, struct join_tree *join, struct expression_keys keys)
{
	const struct term *rowid = block_rowid(m, join->right->table);

	if (join->kind == SOURCE_LEFT) {
		block_append(m, &join->on,
			     TERM(m, "% IN (% SELECT r FROM " LOOP "` keys` AS % WHERE %)", rowid,
				  keys.with, keys.alias, keys.match));
		return;
	}
	join->kind = SOURCE_CROSS;
	join->between =
		TERM(m, LOOP "(% SELECT * FROM ` keys`) AS % CROSS JOIN ", keys.with, keys.alias);
	block_append(m, &join->on, TERM(m, "% AND %=%.r", keys.match, rowid, keys.alias));
}

static void index_expression(struct block *b, struct join_tree *join)
{
	const struct join_tree *s = join->right;
	uint64_t known = block_tables(join->left);
	bool outer = join->kind == SOURCE_LEFT;
	struct emit *m = b->m;
	struct conjuncts all = {0};

	if (!block_is_base(s->table))
		return;
	if (outer)
		block_collect(join->on, &all);
	else
		block_filters(b, &all);
	for (uint32_t i = 0; i < all.n && !is_searched(m, &all, s->table, known, outer); i++) {
		struct expression_keys keys = keys_for(m, s, &all, all.of[i], known);
		if (!keys.with)
			continue;
		for (uint32_t k = 0; k < all.n; k++)
			if (is_further_key(m, all.of[k], s->table, known))
				add_further_key(m, &keys, all.of[k], s->table);
		join_by_keys(m, join, keys);
		block_print_from(b);
		m->undescribed = true;
		optimizer_note(m, RULE_EXPRESSION_JOIN);
		return;
	}
}

void rule_expression_join(struct block *b)
{
	for (struct join_tree *s = b->from; !s->table; s = s->left)
		index_expression(b, s);
}
