#include "agent/planner/optimizer/searches.h"

#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

#define EXCLUDED_MAX 8	    /* values of a NOT IN */
#define ALTERNATIVES_MAX 16 /* conditions within an OR */

const struct term *searches_rarely(struct emit *m, const struct term *condition)
{
	return TERM(m, "likelihood(%,1e-4)", condition);
}

/* Directly within an OR, SQLite would ignore the likelihood. */
static const struct term *rare_alternative(struct emit *m, const struct term *condition)
{
	return TERM(m, "(% AND 1)", searches_rarely(m, condition));
}

static void add(struct key_searches *all, struct key_search s)
{
	if (all->n < HINT_KEYS_MAX)
		all->of[all->n++] = s;
}

/* --- keys --- */

static void add_keys(struct block *b, const struct conjuncts *filters, struct key_searches *all)
{
	uint64_t optional = block_optional_tables(b->from);
	uint32_t covered = 0;
	struct bounds bounds;

	block_bounds(b, filters, &bounds);
	for (const struct bound *one = bounds.of; one < bounds.of + bounds.n; one++) {
		const struct my_table *t = one->on.column ? one->on.column->table : NULL;
		for (uint32_t k = 0; t && !(one->on.table->bit & optional) && k < t->keys_n; k++) {
			struct reach r = bounds_is_part(&t->keys[k], 0, one->on)
						 ? bounds_reach(&bounds, one->on.table, &t->keys[k])
						 : (struct reach){0};
			all->unique |= r.unique;
			if (!(r.bounds & ~covered))
				continue;
			covered |= r.bounds;
			struct term *tests = term_list(b->m, " AND ");
			for (uint32_t i = 0; i < bounds.n; i++)
				if (r.bounds >> i & 1)
					term_add(b->m, tests,
						 searches_rarely(b->m, filters->of[i]->term));
			add(all, (struct key_search){b, one->on, TERM(b->m, "(%)", tests), false});
		}
	}
}

/* --- <>, NOT IN, IS NOT NULL and OR --- */

struct search_finder {
	struct select s;		 /* with the conjunct's scope */
	const struct conjuncts *filters; /* by which it may move conditions; or NULL */
	uint64_t tables;		 /* of the block's FROM */
	struct base on;			 /* all conditions are on its table */
	unsigned conditions_n;
	bool excludes; /* one of them is <>, NOT IN or IS NOT NULL */
};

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

/* The ranges beside the values. They leave out two of these and nothing else, even if LEAST and
 * GREATEST use another collation than the column. */
static const struct term *beside(struct emit *m, struct base c, const struct ast *column,
				 const struct ast *values)
{
	struct my_type type = c.column->type;
	unsigned n = 0;

	if (!(my_type_whole(type) || my_type_text(type)) || block_is_unique(c))
		return NULL;
	for (const struct ast *x = values; x; x = x->next)
		if (++n > EXCLUDED_MAX ||
		    (x->kind != AST_PARAM &&
		     x->kind != (my_type_text(type) ? AST_TEXT : AST_INTEGER)))
			return NULL;

	const struct ast *least = n > 1 ? call_of_list(m, "LEAST", values) : values;
	const struct ast *most = n > 1 ? call_of_list(m, "GREATEST", values) : values;
	const struct term *between =
		n > 1 ? TERM(m, " OR % AND %",
			     searches_rarely(m, block_compare(m, column, S_GT, least)),
			     searches_rarely(m, block_compare(m, column, S_LT, most)))
		      : NULL;
	return TERM(m, "(% OR %%)", rare_alternative(m, block_compare(m, column, S_LT, least)),
		    rare_alternative(m, block_compare(m, column, S_GT, most)), between);
}

static bool is_exclusion(const struct ast *x)
{
	const struct ast *value = x->kind == AST_OP ? x->first->next : NULL;

	return value && (x->word == S_NE ||
			 (x->flags & AST_F_NOT && ((x->word == W_IN && value->kind == AST_LIST) ||
						   (x->word == W_IS && value->kind == AST_NULL))));
}

static const struct term *search_excluding(struct emit *m, struct base c, const struct ast *x)
{
	const struct ast *value = x->first->next;

	if (!bounds_sorts(c))
		return NULL;
	if (x->word != W_IS)
		return beside(m, c, x->first, x->word == S_NE ? value : value->first);
	return c.column->column->flags & MY_NOT_NULL
		       ? NULL
		       : rare_alternative(
				 m, TERM(m, "% IS NOT NULL", scope_term(m, c.table, c.column)));
}

/* Through a view or query, the same base column may stand for several rows. */
static bool links_own_tables(const struct conjunct *c, uint64_t own)
{
	return c->link[0].column && c->link[0].table->bit & own && c->link[1].table->bit & own;
}

/* An indexed column of the finder's table that the joins make equal to `c`; .column may be NULL. */
static struct base equal_column(const struct search_finder *f, struct base c)
{
	const struct conjuncts *filters = f->filters;
	struct base equal[CONJUNCTS_MAX + 1] = {c};
	uint64_t followed = 0;

	for (uint32_t at = 0, n = 1; at < n; at++) {
		if (equal[at].table == f->on.table && block_is_indexed(equal[at]))
			return equal[at];
		for (uint32_t i = 0; i < filters->n; i++) {
			const struct base *link = filters->of[i]->link;
			bool is_first = link[0].column == equal[at].column;
			if (followed >> i & 1 || !links_own_tables(filters->of[i], f->tables) ||
			    !(is_first || link[1].column == equal[at].column))
				continue;
			followed |= UINT64_C(1) << i;
			equal[n++] = link[is_first];
		}
	}
	return (struct base){0};
}

/* The comparison of an integer column with constants, for an equal column of the finder's table.
 * Returns x itself if there is none. */
static const struct ast *moved(struct search_finder *f, const struct ast *x)
{
	struct base c = bounds_of(&f->s, x).on;
	struct emit *m = f->s.m;

	if (!c.column || !f->filters || c.table == f->on.table || !my_type_whole(c.column->type) ||
	    x->first->kind != AST_COLUMN || x->word == W_IS || !(c = equal_column(f, c)).column)
		return x;

	struct ast *copy = emit_memory(m, sizeof *copy);
	struct ast *name = scope_column_node(m, c.table, c.column, x);
	if (!copy || !name)
		return x;
	*copy = *x;
	copy->first = name;
	name->next = x->first->next;
	return copy;
}

/* A condition that follows from x, and whose rows indexes find; or NULL. Leaving out a part of an
 * AND only adds rows, but an OR needs all of its parts. */
static const struct term *search_for(struct search_finder *f, const struct ast *x)
{
	struct emit *m = f->s.m;

	if (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR)) {
		struct term *parts = term_list(m, x->word == W_OR ? " OR " : " AND ");
		bool any = false;
		for (const struct ast *part = x->first; part; part = part->next) {
			const struct term *one = search_for(f, part);
			if (!one && x->word == W_OR)
				return NULL;
			any |= one != NULL;
			term_add(m, parts, one);
		}
		return any ? TERM(m, "(%)", parts) : NULL;
	}

	x = moved(f, x);
	bool excludes = is_exclusion(x);
	struct base c = excludes ? bounds_base(&f->s, x->first) : bounds_of(&f->s, x).on;
	if (!block_is_indexed(c) || (f->on.table && f->on.table != c.table) ||
	    ++f->conditions_n > ALTERNATIVES_MAX)
		return NULL;
	f->on = c;
	f->excludes |= excludes;
	if (excludes)
		return search_excluding(m, c, x);
	return rare_alternative(m, compare_where(m, x).term);
}

/* `t`: the table to search, which may then stand in for others; or NULL for any. */
static bool add_other(struct block *b, const struct conjunct *c, const struct conjuncts *filters,
		      const struct scope_table *t, struct key_searches *all)
{
	struct search_finder f = {.s = block_as_select(b),
				  .filters = t ? filters : NULL,
				  .tables = block_tables(b->from),
				  .on.table = t};
	const struct scope *scope = b->m->scope;

	f.s.scope = block_scope_of(c);
	b->m->scope = &f.s.scope;
	const struct term *term = search_for(&f, c->x);
	b->m->scope = scope;
	/* SQLite searches by an OR of other conditions, but does not know that a join could begin
	 * there, or that sorting its rows is cheap. */
	bool overlooked = f.excludes || !b->from->table || b->x->flags & AST_F_DISTINCT ||
			  ast_find(b->x, AST_GROUP) || ast_find(b->x, AST_ORDER);
	if (!term || f.on.table->bit & block_optional_tables(b->from))
		return false;
	add(all, (struct key_search){b, f.on, term, overlooked});
	return true;
}

/* An OR may name several tables, and yet be a condition on one, since they are joined. */
static void add_other_of_any(struct block *b, const struct conjunct *c,
			     const struct conjuncts *filters, struct key_searches *all)
{
	if (add_other(b, c, filters, NULL, all) || c->scope != b->scope)
		return;

	uint64_t named = term_tables(b->m, c->term);
	for (const struct scope_table *t = b->scope->tables; t; t = t->next)
		if (named & t->bit && named != t->bit && add_other(b, c, filters, t, all))
			return;
}

static bool is_other(const struct conjunct *c)
{
	return c->x && c->repeatable &&
	       (is_exclusion(c->x) || (c->x->kind == AST_OP && c->x->word == W_OR));
}

/* --- all --- */

static struct block *merged_view(const struct scope_table *t)
{
	struct block *inner = block_of_table(t);

	return inner && select_merges(inner->x) ? inner : NULL;
}

static void add_views(const struct join_tree *s, struct key_searches *all)
{
	if (!s->table) {
		add_views(s->left, all);
		if (s->kind != SOURCE_LEFT)
			add_views(s->right, all);
		return;
	}

	for (struct block *part = NULL; (part = block_next_part(s->table, part));) {
		const struct key_searches *own = searches_of(part);
		for (unsigned i = 0; i < own->n; i++)
			add(all, own->of[i]);
		all->unique |= own->unique && !s->table->parts;
	}
}

const struct key_searches *searches_of(struct block *b)
{
	static const struct key_searches none;
	struct key_searches *all = b->searches ? NULL : emit_memory(b->m, sizeof *all);
	struct conjuncts filters;

	if (!all)
		return b->searches ? b->searches : &none;
	block_filters(b, &filters);
	add_keys(b, &filters, all);
	unsigned own_n = all->n;
	add_views(b->from, all);
	/* The keys of a view were not counted against those around it, nor against pushed ones. */
	for (unsigned i = own_n; i < all->n && (all->n > 1 || !b->from->table); i++)
		all->of[i].overlooked |= select_merges(all->of[i].block->x);
	for (uint32_t i = 0; i < filters.n && !all->unique; i++)
		if (is_other(filters.of[i]))
			add_other_of_any(b, filters.of[i], &filters, all);
	return b->searches = all;
}

void searches_begin(struct block *b)
{
	if (b->race.has_begun)
		return;
	b->race.has_begun = true;
	b->race.query = b->m->names++;
	b->race.rows = block_rows_read(b);
}

uint32_t searches_enter(struct block *b, const struct key_searches *s)
{
	struct select select = block_as_select(b);
	struct emit *m = b->m;
	unsigned first = b->race.keys_n;

	if (!s->n || first + s->n > HINT_KEYS_MAX || !bounds_apply(&select))
		return 0;
	searches_begin(b);
	for (const struct key_search *one = s->of; one < s->of + s->n; one++) {
		unsigned key = b->race.keys_n++;
		const struct term *counted =
			hint_counted(m, one->on, b->race.query, key, b->race.rows, one->term);
		b->race.counted[key] = term_slot(m, counted ? counted : term_number(m, 1), 0);
		block_restrict(one->block, b->race.counted[key]);
	}
	return ((1u << s->n) - 1) << first;
}

uint32_t searches_enter_own(struct block *b)
{
	if (!b->race.own_keys)
		b->race.own_keys = searches_enter(b, searches_of(b));
	return b->race.own_keys;
}

const struct term *searches_if_won(const struct block *b, const struct key_searches *s,
				   uint32_t keys, unsigned i)
{
	/* SQLite believes that the term is rare, and might search by it in an inner loop. */
	bool may_repeat =
		s->of[i].block != b || !b->from->table || b->x != b->m->optimizer.statement;

	return hint_if_few(b->m, s->of[i].on, b->race.query, (keys & -keys) << i, may_repeat,
			   s->of[i].term);
}

void searches_add_overlooked(struct block *b, const struct key_searches *s, uint32_t keys)
{
	for (unsigned i = 0; i < s->n && keys; i++) {
		if (!s->of[i].overlooked)
			continue;
		block_restrict(s->of[i].block, searches_if_won(b, s, keys, i));
		optimizer_note(b->m, RULE_RARE_VALUES);
	}
}

void searches_withdraw(struct block *b)
{
	for (unsigned key = 0; key < b->race.keys_n; key++)
		term_fill(b->race.counted[key], term_number(b->m, 1));
	b->race = (typeof(b->race)){0};
}

/* Returns whether there is a view. One with subqueries keeps its race, which also decides how those
 * run. */
static bool take_from_views(const struct join_tree *s)
{
	if (!s->table) {
		bool left = take_from_views(s->left);
		return (s->kind != SOURCE_LEFT && take_from_views(s->right)) || left;
	}

	struct block *inner = merged_view(s->table);
	if (inner && !inner->subqueries)
		searches_withdraw(inner);
	return inner != NULL;
}

bool searches_take_over(struct block *b)
{
	bool may_overlook = take_from_views(b->from);
	struct conjuncts filters;

	block_filters(b, &filters);
	for (uint32_t i = 0; i < filters.n; i++)
		may_overlook |= is_other(filters.of[i]);
	return may_overlook;
}
