#include "agent/planner/query/bounds.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/query/select.h"

#define PLACE_FOUND 4u /* beside enum table_place */
#define CONSTANT_HEIGHT_MAX 6
#define COMPOUND_BYTES_MAX 65536 /* each part of a UNION walks over all the others here */

bool bounds_apply(const struct select *s)
{
	const struct emit *m = s->m;
	const struct ast *x = m->statement;

	return emit_ok(m) && x &&
	       (ast_is_query(x) || (x->kind == AST_EXPLAIN && ast_find_query(x))) &&
	       !emit_is_legacy(m) && !m->stored && !m->compiling && !m->unborn && !m->types_only &&
	       !m->view_names && !m->assigned_n && !m->d->attached_n && !m->d->locks &&
	       !m->d->shares && (x->kind != AST_COMPOUND || x->n <= COMPOUND_BYTES_MAX) &&
	       !ast_find(x, AST_LOCK) && !ast_find(s->x, AST_LOCK) && s->scope.tables;
}

bool bounds_is_base(const struct scope_column *c)
{
	return c->table && c->column && !c->inner && !c->as.p && !c->table->is_view &&
	       !(c->flags & MY_FREE) && !c->column->sqlite.p &&
	       my_table_column(c->table, slice_str("_rowid_")) == UINT32_MAX;
}

struct base bounds_base(struct select *s, const struct ast *x)
{
	struct base c = {0};

	if (x && x->kind == AST_COLUMN)
		c.column = scope_column(s->m, &s->scope, x, &c.table);
	return c.column && bounds_is_base(c.column) ? c : (struct base){0};
}

struct base bounds_base_of_by(struct select *s, const struct ast *by)
{
	enum clause clause = s->scope.clause;

	s->scope.clause = CLAUSE_ORDER; /* for the error, if its name is ambiguous */
	struct base c = bounds_base(s, first_meant(s, by->first));
	s->scope.clause = clause;
	return c;
}

/* --- conditions --- */

bool bounds_is_constant(const struct ast *x)
{
	if (x->height > CONSTANT_HEIGHT_MAX)
		return false;
	if (x->kind == AST_CALL &&
	    (ast_find(x, AST_QUALIFIER) ||
	     !call_is(x, "NOW CURDATE CURRENT_DATE CURRENT_TIMESTAMP UTC_DATE UTC_TIMESTAMP DATE "
			 "DATE_ADD DATE_SUB ADDDATE SUBDATE")))
		return false;
	if (x->kind > AST_PARAM && x->kind != AST_OP && x->kind != AST_LIST &&
	    x->kind != AST_INTERVAL && x->kind != AST_CALL)
		return false;
	for (x = x->first; x; x = x->next)
		if (!bounds_is_constant(x))
			return false;
	return true;
}

/* Beside a number, a string column is converted, and its index is of no use. */
static bool suits(struct my_type column, const struct ast *x)
{
	if (x->kind == AST_LIST) {
		for (x = x->first; x; x = x->next)
			if (!suits(column, x))
				return false;
		return true;
	}
	if (my_type_number(column) || my_type_moment(column))
		return x->kind != AST_FLOAT && bounds_is_constant(x);
	return x->kind == AST_TEXT || x->kind == AST_PARAM;
}

static bool is_ranged(struct my_type t)
{
	return t.base != MY_ENUM && t.base != MY_SET && t.base != MY_TIME && t.base != MY_JSON &&
	       t.base != MY_FLOAT && !(t.legacy && (my_type_text(t) || t.base == MY_DECIMAL));
}

static bool is_prefix(const struct ast *pattern)
{
	const struct ast *escape = pattern->next;

	return pattern->kind == AST_TEXT && (!escape || escape->kind == AST_TEXT) &&
	       pattern->text.n && *pattern->text.p != '%' && *pattern->text.p != '_';
}

struct bound bounds_of(struct select *s, const struct ast *x)
{
	struct bound b = {.x = x, .kind = BOUND_RANGE}, none = b;

	if (x->kind != AST_OP || x->flags & AST_F_NOT || !x->first->next)
		return none;
	const struct ast *column = x->first, *value = column->next;
	switch (x->word) {
	case S_EQ:
	case S_NULL_SAFE:
		b.kind = BOUND_EQUAL;
		[[fallthrough]];
	case S_LT:
	case S_LE:
	case S_GT:
	case S_GE:
		if (column->kind != AST_COLUMN) {
			value = column;
			column = column->next;
		}
		break;
	case W_IS:
		b.kind = BOUND_EQUAL;
		b.on = bounds_base(s, column);
		/* The flags of the stored column: no index finds an outer join's row of NULLs. */
		return value->kind == AST_NULL && b.on.column &&
				       !(b.on.column->column->flags & MY_NOT_NULL)
			       ? b
			       : none;
	case W_IN:
		b.kind = BOUND_LIST;
		break;
	case W_BETWEEN:
	case W_LIKE:
		break;
	default:
		return none;
	}
	if (!(b.on = bounds_base(s, column)).column)
		return none;
	struct my_type t = b.on.column->type;
	if (!suits(t, value) || (x->word == W_BETWEEN && !suits(t, value->next)) ||
	    (x->word == W_LIKE && !(my_type_text(t) && is_prefix(value))) ||
	    (b.kind == BOUND_RANGE && !is_ranged(t)))
		return none;
	return b;
}

static void add(struct select *s, const struct ast *x, struct bounds *b)
{
	if (x->kind == AST_OP && x->word == W_AND) {
		for (x = x->first; x && !b->more; x = x->next)
			add(s, x, b);
	} else if (b->n < BOUNDS_MAX) {
		b->of[b->n++] = bounds_of(s, x);
	} else {
		b->more = true;
	}
}

static bool is_qualified(const struct ast *x)
{
	if (x->kind == AST_COLUMN)
		return x->first;
	for (x = x->first; x; x = x->next)
		if (!is_qualified(x))
			return false;
	return true;
}

/* A name without its table may mean another column outside of its ON. */
static void add_on(struct select *s, const struct ast *x, struct bounds *b)
{
	if (x->kind == AST_OP && x->word == W_AND) {
		for (x = x->first; x; x = x->next)
			add_on(s, x, b);
	} else if (b->n < BOUNDS_MAX && x->height <= CONSTANT_HEIGHT_MAX && is_qualified(x)) {
		b->of[b->n] = bounds_of(s, x);
		b->of[b->n].joins = true;
		b->n += b->of[b->n].on.column != NULL;
	}
}

void bounds_find(struct select *s, const struct ast *where, struct bounds *ret)
{
	ret->n = 0;
	ret->more = false;
	if (where)
		add(s, where->first, ret);
	for (const struct ast *x = ast_find(s->x, AST_FROM)->first;
	     x->kind == AST_JOIN && x->word != W_RIGHT; x = x->first)
		if (x->word != W_LEFT && ast_find(x, AST_ON))
			add_on(s, ast_find(x, AST_ON)->first, ret);
}

/* The places of all tables of that name in a part of FROM, which itself has the place `here`. */
static unsigned places_in(const struct ast *x, struct slice name, unsigned here)
{
	if (x->kind != AST_JOIN) {
		const struct ast *alias = ast_find(x, AST_ALIAS);
		return slice_eq_nocase(alias ? alias->text : x->text, name) ? here : 0;
	}
	const struct ast *first = x->word == W_RIGHT ? x->first->next : x->first;
	const struct ast *second = x->word == W_RIGHT ? x->first : x->first->next;
	return places_in(first, name, here) |
	       places_in(second, name,
			 here | (x->word == W_LEFT || x->word == W_RIGHT ? PLACE_OPTIONAL : 0) |
				 (second->kind == AST_JOIN ? PLACE_NESTED : 0));
}

unsigned bounds_place(const struct select *s, const struct scope_table *t)
{
	const struct ast *from = ast_find(s->x, AST_FROM);
	unsigned places = 0;

	for (const struct ast *x = from->first; x; x = x->next)
		places |= places_in(x, t->name, PLACE_FOUND);
	return places ? places & ~PLACE_FOUND : PLACE_OPTIONAL | PLACE_NESTED;
}

/* --- keys --- */

static bool has_index(const struct my_key *key)
{
	return key->kind == MY_PRIMARY || define_has_index(key);
}

static uint32_t place_of(const struct scope_column *c)
{
	return (uint32_t)(c->column - c->table->columns);
}

struct reach bounds_reach(const struct bounds *b, const struct scope_table *t,
			  const struct my_key *key)
{
	struct reach r = {0};
	bool has_null = false;

	for (uint32_t part = 0; part < key->parts_n && has_index(key); part++) {
		uint32_t found[3] = {0};
		for (uint32_t i = 0; i < b->n; i++) {
			const struct bound *one = &b->of[i];
			if (one->on.table != t ||
			    place_of(one->on.column) != key->parts[part].column)
				continue;
			found[one->kind] |= 1u << i;
			has_null |= one->x->word == W_IS;
		}
		uint32_t exact = found[BOUND_EQUAL] ? found[BOUND_EQUAL] : found[BOUND_LIST];
		r.bounds |= exact ? exact : found[BOUND_RANGE];
		r.equal_n += found[BOUND_EQUAL] && r.equal_n == part;
		r.range = !exact && found[BOUND_RANGE];
		if (!exact)
			return r;
	}
	r.unique = r.bounds && !has_null && my_key_is_unique(key);
	return r;
}

bool bounds_is_in_key(struct base c)
{
	const struct my_table *t = c.column->table;

	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t part = 0; part < t->keys[k].parts_n; part++)
			if (bounds_is_part(&t->keys[k], part, c))
				return true;
	return false;
}

bool bounds_sorts(struct base c)
{
	return c.column && is_ranged(c.column->type) && !my_type_binary(c.column->type);
}

bool bounds_is_part(const struct my_key *key, uint32_t part, struct base c)
{
	if (!c.column || !has_index(key))
		return false;
	return place_of(c.column) ==
	       (part < key->parts_n ? key->parts[part].column : define_rowid(c.column->table));
}

const struct my_key *bounds_ordering(const struct bounds *b, struct base c)
{
	const struct my_table *t = c.column ? c.column->table : NULL;
	const struct my_key *best = NULL;
	uint32_t best_n = 0;

	for (uint32_t i = 0; t && i < t->keys_n; i++) {
		uint32_t n = bounds_reach(b, c.table, &t->keys[i]).equal_n;
		if (bounds_is_part(&t->keys[i], n, c) && (!best || n > best_n)) {
			best = &t->keys[i];
			best_n = n;
		}
	}
	return best;
}
