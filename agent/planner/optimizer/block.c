#include "agent/planner/optimizer/block.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"
#include "common/mysql/moment.h"

#define EXACT_DIGITS 15 /* of a double */

/* --- building --- */

struct block *block_new(struct emit *m, const struct ast *x, struct scope *scope)
{
	struct block *b = optimizer_is_on(m) && m->optimizer.tables_n < OPTIMIZER_TABLES_MAX
				  ? emit_memory(m, sizeof *b)
				  : NULL;
	struct block *parent = scope->outer ? scope->outer->block : NULL;

	if (!(scope->block = b))
		return NULL;
	*b = (struct block){.m = m,
			    .x = x,
			    .scope = scope,
			    .select = scope->select,
			    .outer_tables = (UINT64_C(2) << m->optimizer.tables_n) - 1};
	if (parent) {
		b->next = parent->subqueries;
		parent->subqueries = b;
	}
	return b;
}

struct join_tree *block_table(struct block *b, struct scope_table *t, const struct term *body)
{
	if (!b || !t || ++b->m->optimizer.tables_n > OPTIMIZER_TABLES_MAX)
		return NULL;

	struct emit *m = b->m;
	struct join_tree *s = emit_memory(m, sizeof *s);

	t->bit = UINT64_C(1) << m->optimizer.tables_n;
	t->alias = term_slot(m, term_name(m, t->as.n ? t->as : t->name), t->bit);
	for (uint32_t i = 0; t->select && i < t->columns_n; i++) {
		struct scope_column *c = (struct scope_column *)&t->columns[i];
		c->slot = term_slot(m, scope_term(m, t, c), 0);
	}
	if (s)
		*s = (struct join_tree){.table = t, .body = body};
	return s;
}

struct join_tree *block_join(struct block *b, enum source_kind kind, struct join_tree *left,
			     struct join_tree *right)
{
	struct join_tree *s = left && right ? emit_memory(b->m, sizeof *s) : NULL;

	if (s)
		*s = (struct join_tree){.kind = kind, .left = left, .right = right};
	return s;
}

const char *block_join_word(enum source_kind kind)
{
	static const char *const words[] = {[SOURCE_COMMA] = ", ",
					    [SOURCE_INNER] = " JOIN ",
					    [SOURCE_CROSS] = " CROSS JOIN ",
					    [SOURCE_LEFT] = " LEFT JOIN "};

	return words[kind];
}

struct side_effects block_watch_effects(struct emit *m)
{
	struct side_effects before = {m->unrepeatable, m->warns};

	m->warns = false;
	return before;
}

bool block_had_no_effects(struct emit *m, struct side_effects before)
{
	bool none = !m->warns && m->unrepeatable == before.unrepeatable;

	m->warns |= before.warns;
	return none;
}

static void find_link(struct emit *m, struct conjunct *c)
{
	const struct ast *x = c->x;

	if (x->kind != AST_OP || x->word != S_EQ || x->first->kind != AST_COLUMN ||
	    x->first->next->kind != AST_COLUMN)
		return;
	struct base a = block_column(m, c->scope, x->first);
	struct base b = block_column(m, c->scope, x->first->next);
	if (block_are_alike(a, b)) {
		c->link[0] = a;
		c->link[1] = b;
	}
}

/* Resolves one conjunct, and appends it to the scope's. Its mark for the store (query/hint.h) stays
 * outside of its slot, so that copies have none. */
static struct typed record(struct emit *m, const struct ast *x, resolver *how)
{
	struct scope *scope = (struct scope *)m->scope;
	const struct scope_hint *hints = scope->hints;
	struct side_effects effects = block_watch_effects(m);

	scope->hints = NULL;
	struct typed t = how(m, x);
	scope->hints = hints;
	bool repeatable = block_had_no_effects(m, effects);
	struct conjunct *c = emit_memory(m, sizeof *c);
	if (!c || !emit_ok(m))
		return t;
	*c = (struct conjunct){
		.x = x, .scope = scope, .term = term_slot(m, t.term, 0), .repeatable = repeatable};
	find_link(m, c);
	*scope->conjuncts_end = c;
	scope->conjuncts_end = &c->next;
	return hint_put(m, x, typed_with(t, c->term));
}

static struct typed record_on(struct emit *m, const struct ast *x)
{
	return record(m, x, resolve_truth);
}

static struct typed record_where(struct emit *m, const struct ast *x)
{
	return record(m, x, compare_where);
}

static const struct term *record_all(struct emit *m, const struct ast *x, resolver *how,
				     struct conjunct **list)
{
	while (*list)
		list = &(*list)->next;
	((struct scope *)m->scope)->conjuncts_end = list;
	return (x->kind == AST_OP && x->word == W_AND ? operator_logic(m, x, how) : how(m, x)).term;
}

const struct term *block_resolve_on(struct emit *m, const struct ast *x, struct conjunct **list)
{
	return list ? record_all(m, x, record_on, list) : resolve_truth(m, x).term;
}

const struct term *block_resolve_where(struct emit *m, const struct ast *x)
{
	struct block *b = m->scope->block;

	return b ? record_all(m, x, record_where, &b->where) : compare_where(m, x).term;
}

const struct term *block_set_from(struct block *b, struct join_tree *from,
				  const struct term *clause)
{
	if (!b)
		return clause;
	b->from = from;
	return b->from_clause = term_slot(b->m, clause, 0);
}

const struct term *block_set_group(struct block *b, const struct term *clause)
{
	return b && clause ? b->group_clause = term_slot(b->m, clause, 0) : clause;
}

const struct term *block_set_where(struct emit *m, struct block *b, const struct term *test)
{
	const struct term *clause = test ? TERM(m, " WHERE %", test) : NULL;

	if (!b)
		return clause;
	b->test = test;
	return b->where_clause = term_slot(m, clause, 0);
}

static void rewind_to_where(struct scope *scope)
{
	scope->hints = NULL;
	scope->items_n = 0;
	scope->grouped = NULL;
	scope->clause = CLAUSE_WHERE;
}

struct entered block_enter(struct block *b)
{
	struct entered before = {b->m->scope, *b->scope};

	rewind_to_where(b->scope);
	b->m->scope = b->scope;
	return before;
}

void block_leave(struct block *b, struct entered before)
{
	*b->scope = before.own;
	b->m->scope = before.current;
}

/* --- looking --- */

uint64_t block_tables(const struct join_tree *s)
{
	return s->table ? s->table->bit : block_tables(s->left) | block_tables(s->right);
}

uint64_t block_optional_tables(const struct join_tree *s)
{
	if (s->table)
		return 0;
	return block_optional_tables(s->left) |
	       (s->kind == SOURCE_LEFT ? block_tables(s->right) : block_optional_tables(s->right));
}

void block_collect(const struct conjunct *list, struct conjuncts *to)
{
	for (; list && to->n < CONJUNCTS_MAX; list = list->next)
		to->of[to->n++] = list;
	to->incomplete |= list != NULL;
}

static void collect_inner(const struct join_tree *s, struct conjuncts *to)
{
	if (s->table)
		return;
	collect_inner(s->left, to);
	if (s->kind == SOURCE_LEFT)
		return;
	collect_inner(s->right, to);
	block_collect(s->on, to);
}

void block_filters(const struct block *b, struct conjuncts *ret)
{
	ret->n = 0;
	ret->incomplete = false;
	block_collect(b->where, ret);
	collect_inner(b->from, ret);
}

struct select block_as_select(const struct block *b)
{
	struct select s = b->select ? *b->select : (struct select){.m = b->m, .x = b->x};

	s.scope = *b->scope;
	rewind_to_where(&s.scope);
	return s;
}

struct scope block_scope_of(const struct conjunct *c)
{
	struct scope scope = *c->scope;

	rewind_to_where(&scope);
	return scope;
}

void block_bounds(const struct block *b, const struct conjuncts *all, struct bounds *ret)
{
	struct select s = block_as_select(b);

	for (ret->n = 0; ret->n < all->n && ret->n < BOUNDS_MAX; ret->n++) {
		const struct conjunct *c = all->of[ret->n];
		ret->of[ret->n] = (struct bound){0};
		if (!c->x || !c->repeatable)
			continue;
		s.scope = block_scope_of(c);
		ret->of[ret->n] = bounds_of(&s, c->x);
	}
	ret->more = all->n > BOUNDS_MAX;
}

int64_t block_rows_read(const struct block *b)
{
	struct conjuncts filters;
	struct bounds bounds;

	if (!b->select || !(ast_find(b->x, AST_LIMIT) || b->select->wish.exists))
		return 0;
	struct select s = block_as_select(b);
	block_filters(b, &filters);
	block_bounds(b, &filters, &bounds);
	return hint_rows_read(&s, &bounds);
}

static struct block *block_of_select(const struct scope_table *t, const struct select *s)
{
	struct block *inner = s && !t->shared ? s->scope.block : NULL;

	return inner && inner->from && inner->where_clause && inner->repeatable ? inner : NULL;
}

struct block *block_of_table(const struct scope_table *t)
{
	return block_of_select(t, t->select);
}

struct block *block_next_part(const struct scope_table *t, const struct block *previous)
{
	const struct select *s = previous ? previous->select->next : t->parts;

	if (!t->parts)
		return previous ? NULL : block_of_table(t);
	while (s && !block_of_select(t, s))
		s = s->next;
	return block_of_select(t, s);
}

struct block *block_of_subquery(const struct block *b, const struct ast *query)
{
	struct block *sub = b->subqueries;

	for (; sub && sub->x != query; sub = sub->next)
		emit_spend(b->m, 1);
	return sub && sub->from && sub->where_clause && !ast_find(query, AST_WITH) ? sub : NULL;
}

struct base block_column(struct emit *m, const struct scope *scope, const struct ast *x)
{
	const struct scope_column *c = NULL;
	const struct scope_table *t = NULL;

	/* In an outer query, the name may also mean an item, or the first row of a group. */
	for (const struct scope *s = scope; s && !c && x && x->kind == AST_COLUMN; s = s->outer) {
		if (s != scope && (s->items_n || s->grouped))
			break;
		c = scope_column(m, s, x, &t);
	}
	struct scope_seen origin = scope_origin(t, c);
	/* The origin of a LATERAL's column may be a table beside it, which has other rows. */
	if (!origin.column || c->as.p || !bounds_is_base(origin.column))
		return (struct base){0};
	return (struct base){origin.table, origin.column};
}

struct base block_group_key(const struct block *b, const struct ast *by)
{
	struct select s = block_as_select(b);

	s.scope.grouped = b->x;
	return bounds_base(&s, rollup_key(&s.scope, by));
}

uint64_t block_grouped_tables(const struct block *b)
{
	const struct ast *group = ast_find(b->x, AST_GROUP);
	uint64_t tables = 0;

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next) {
		struct base c = block_group_key(b, by);
		if (block_are_alike(c, c) && block_is_unique(c) && c.column->flags & MY_NOT_NULL)
			tables |= c.table->bit;
	}
	return tables;
}

static bool is_short_number(struct slice text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] < '0' || text.p[i] > '9')
			return false;
	return text.n > 0 && text.n <= EXACT_DIGITS;
}

/* A valid date, the current time, or one of these plus or minus an interval. */
static bool is_ordinary_moment(const struct ast *x)
{
	struct moment read;

	if (x->kind == AST_OP)
		return (x->word == S_PLUS || x->word == S_MINUS) && x->first->next &&
		       x->first->next->kind == AST_INTERVAL && bounds_is_constant(x) &&
		       is_ordinary_moment(x->first);
	if (x->kind == AST_CALL)
		return !x->first && bounds_is_constant(x);
	return x->kind == AST_TEXT && moment_read(x->text, &read) && read.day && read.month;
}

bool block_is_ordinary(const struct emit *m, struct my_type column, const struct ast *x)
{
	if (x->kind == AST_LIST) {
		for (x = x->first; x && block_is_ordinary(m, column, x);)
			x = x->next;
		return !x;
	}
	if (x->kind == AST_PARAM)
		return lift_is(x) || (!m->strict && !my_type_moment(column));
	if (my_type_number(column))
		return x->kind == AST_INTEGER || x->kind == AST_DECIMAL ||
		       (x->kind == AST_TEXT && is_short_number(x->text));
	return my_type_moment(column) ? is_ordinary_moment(x) : x->kind == AST_TEXT;
}

bool block_are_alike(struct base a, struct base b)
{
	if (!a.column || !b.column)
		return false;

	struct my_type x = a.column->type, y = b.column->type;
	if (my_type_whole(x) && my_type_whole(y))
		return (x.base == MY_YEAR) == (y.base == MY_YEAR);
	if (x.base != y.base)
		return false;
	if (x.base == MY_DATE || x.base == MY_DATETIME)
		return x.scale == y.scale;
	if (x.base == MY_BINARY || x.base == MY_VARBINARY)
		return true;
	return my_type_text(x) && bounds_sorts(a) && bounds_sorts(b) && x.collation == y.collation;
}

bool block_is_indexed(struct base c)
{
	return c.column && bounds_ordering(&(struct bounds){0}, c);
}

bool block_is_unique(struct base c)
{
	const struct my_table *t = c.column ? c.column->table : NULL;

	for (uint32_t i = 0; t && i < t->keys_n; i++)
		if (my_key_is_unique(&t->keys[i]) && t->keys[i].parts_n == 1 &&
		    bounds_is_part(&t->keys[i], 0, c))
			return true;
	return false;
}

bool block_is_base(const struct scope_table *t)
{
	return t && t->stored && t->stored->ours && !t->stored->table.is_view &&
	       my_table_column(&t->stored->table, slice_str("_rowid_")) == UINT32_MAX;
}

struct base block_seeks(const struct conjunct *c, const struct scope_table *t, uint64_t known)
{
	for (int i = 0; i < 2 && c->link[0].column; i++) {
		const struct scope_table *other = c->link[!i].table;
		if (c->link[i].table == t && other != t && (other->bit ? other->bit : 1) & known &&
		    block_is_indexed(c->link[i]))
			return c->link[i];
	}
	return (struct base){0};
}

/* --- changing --- */

static const struct ast *comparison(struct emit *m, const struct ast *a, enum word word,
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
	return x;
}

const struct term *block_compare(struct emit *m, const struct ast *a, enum word word,
				 const struct ast *b)
{
	const struct ast *x = comparison(m, a, word, b);

	return x ? resolve_truth(m, x).term : NULL;
}

void block_add_comparison(struct block *b, const struct ast *column, enum word word,
			  const struct ast *value)
{
	const struct ast *x = column ? comparison(b->m, column, word, value) : NULL;

	if (x)
		block_restrict(b, block_resolve_where(b->m, x));
}

const struct term *block_key(struct emit *m, struct base c)
{
	return collate_sorted(m, resolve_column(m, c.table, c.column)).term;
}

const struct term *block_rowid(struct emit *m, const struct scope_table *t)
{
	return TERM(m, "%._rowid_", scope_alias(m, t));
}

const struct term *block_print_all(struct emit *m, const struct conjunct *list)
{
	struct term *all = term_list(m, " AND ");

	for (const struct conjunct *c = list; c; c = c->next)
		term_add(m, all, c->term);
	return list ? all : term_number(m, 1);
}

const struct term *block_print(struct emit *m, const struct join_tree *s)
{
	if (s->table)
		return TERM(m, "% AS %", s->body, scope_alias(m, s->table));
	const struct term *right = block_print(m, s->right);
	if (!s->right->table && s->kind != SOURCE_COMMA)
		right = TERM(m, "(%)", right);
	return TERM(m, "%%%%%", block_print(m, s->left), block_join_word(s->kind), s->between,
		    right, s->on ? TERM(m, " ON %", block_print_all(m, s->on)) : NULL);
}

void block_rename(struct emit *m, const struct scope_table *t)
{
	struct slice name = term_print(m, TERM(m, "%#r%", t->name, __builtin_ctzll(t->bit)));

	((struct scope_table *)t)->renamed = name;
	term_fill(t->alias, term_name(m, name));
}

void block_append(struct emit *m, struct conjunct **list, const struct term *condition)
{
	struct conjunct *c = emit_memory(m, sizeof *c);

	while (*list)
		list = &(*list)->next;
	if ((*list = c))
		*c = (struct conjunct){.term = term_slot(m, condition, 0), .repeatable = true};
}

void block_restrict(struct block *b, const struct term *condition)
{
	if (condition)
		b->test = b->test ? TERM(b->m, "% AND %", b->test, condition) : condition;
	if (b->test)
		term_fill(b->where_clause, TERM(b->m, " WHERE %%", b->test, b->probe));
}

void block_print_from(struct block *b)
{
	term_fill(b->from_clause, TERM(b->m, " FROM %", block_print(b->m, b->from)));
}
