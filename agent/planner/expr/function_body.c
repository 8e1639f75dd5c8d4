/* A stored function as one expression.
 *
 * IF and CASE become a CASE, what follows them stands in each of its branches. A variable is a
 * column of a row around the statements that use it: SET b = a + 1; RETURN b * b is (SELECT b * b
 * FROM (SELECT a + 1 AS b) AS `f1()`). SQLite takes no SUM() of the caller's query in such a row,
 * so with one among the arguments each use of a variable is a copy of its value. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/select.h"
#include "agent/planner/routine/code.h"
#include "agent/planner/expr/collate.h"

#include <stdio.h>

#define PARTS_MAX 200 /* statements, with those that stand in several branches */
#define AGGREGATES_DEPTH_MAX 4
#define COPIED_NODES_MAX 4096 /* in a variable's value; each SET a = a + a doubles them */

static struct ast *node(struct emit *m, enum ast_kind kind, const struct ast *place,
			struct ast *first)
{
	struct ast *x = emit_memory(m, sizeof *x);

	if (!x)
		return NULL;
	*x = (struct ast){.kind = kind, .at = place->at, .n = place->n, .first = first};
	for (const struct ast *child = first; child; child = child->next)
		if (child->height >= x->height)
			x->height = child->height + 1;
	return x;
}

bool function_reads(const struct ast *x)
{
	bool any = x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY ||
		   x->kind == AST_SELECT;

	for (const struct ast *child = x->first; child && !any; child = child->next)
		any = function_reads(child);
	return any;
}

bool function_is_random(const struct ast *x)
{
	bool any = x->kind == AST_CALL &&
		   (x->flags & AST_F_VARIES || call_is(x, "UUID RAND UUID_SHORT RANDOM_BYTES"));

	for (const struct ast *child = x->first; child && !any; child = child->next)
		any = function_is_random(child);
	return any;
}

/* What a name of the function stands for: a column of `row`, or a value. */
struct body_var {
	const struct body_var *outer;
	struct slice name, row; /* row.p NULL: it stands for `value` */
	const struct ast *value, *type;
	bool unset;	/* it is NULL, since nothing was put into it */
	unsigned *uses; /* counts the uses of the value; may be NULL */
	bool ended;	/* its block has ended, so the name is no variable */
};

/* The continuation: the statements that run after the current block ends. */
struct rest {
	const struct ast *next;
	const struct rest *outer;
	const struct ast *not_found; /* the DECLARE of the block's NOT FOUND handler */
	bool ends_block;
	const struct body_var *before; /* the names at the start of that block */
};

struct turning {
	struct emit *m;
	const struct ast *call, *create;
	const struct definition *definition;
	unsigned parts;
	unsigned queries; /* number of queries around the node that is being copied */
	bool copies;	  /* variables are copied values, not columns of a row */
	bool strict;	  /* the function's sql_mode is strict */
};

/* The value as a variable of this name and type has it. */
static struct ast *cast(struct turning *a, struct ast *x, struct slice name, const struct ast *type)
{
	struct ast *as = emit_memory(a->m, 2 * sizeof *as);

	if (!as)
		return x;
	*as = *type;
	as[1] = (struct ast){.kind = AST_NAME, .word = a->definition->attributes.database};
	as->next = &as[1];
	x->next = as;
	struct ast *converted = node(a->m, AST_CAST, x, x);
	if (converted) {
		converted->flags = AST_F_LOCAL | (a->strict ? 0 : AST_F_IGNORE);
		converted->text = name;
		converted->word = a->definition->attributes.connection;
	}
	return converted;
}

static struct ast *express(struct turning *a, const struct ast *s, const struct rest *rest,
			   const struct body_var *names);

static const struct body_var *find(const struct body_var *names, struct slice name)
{
	while (names && !my_name_eq(names->name, name))
		names = names->outer;
	return names && !names->ended ? names : NULL;
}

/* Hides the variables that a block has declared. The others keep the values that it gave them. */
static const struct body_var *end_block(struct turning *a, const struct body_var *names,
					const struct body_var *before)
{
	for (const struct body_var *k = names; k && k != before; k = k->outer) {
		struct body_var *hidden = find(before, k->name) || !find(names, k->name)
						  ? NULL
						  : emit_memory(a->m, sizeof *hidden);
		if (!hidden)
			continue;
		*hidden = (struct body_var){.outer = names, .name = k->name, .ended = true};
		names = hidden;
	}
	return names;
}

static struct ast *use(struct turning *a, const struct body_var *k)
{
	struct ast *new, *row;

	if (!k->row.p) {
		if (k->uses)
			++*k->uses;
		new = emit_memory(a->m, sizeof *new);
		if (new)
			*new = *k->value;
		return new;
	}
	row = node(a->m, AST_QUALIFIER, a->call, NULL);
	new = row ? node(a->m, AST_COLUMN, a->call, row) : NULL;
	if (!new)
		return NULL;
	row->text = k->row;
	new->text = k->name;
	return new;
}

/* Copies a part of the body, replacing variables. All nodes get the call's position in the text. */
static struct ast *copy(struct turning *a, const struct ast *x, const struct body_var *names)
{
	const struct body_var *k = x->kind == AST_COLUMN && !x->first ? find(names, x->text) : NULL;
	struct ast *new, **last;

	if (k)
		return use(a, k);
	if (x->kind == AST_WITH && names)
		return NULL; /* a CTE cannot see the rows that hold the variables */
	if (x->kind == AST_LIMIT && ast_find(x, AST_COLUMN))
		return NULL; /* nor does a LIMIT */
	if (x->kind == AST_COLUMN && !a->queries) {
		/* It must not be taken for a column of the caller. */
		emit_fail(a->m, 1054, "42S22", "Unknown column '%.*s' in 'field list'",
			  (int)x->text.n, (const char *)x->text.p);
		return NULL;
	}
	new = emit_memory(a->m, sizeof *new);
	if (!new)
		return NULL;
	*new = *x;
	new->next = new->first = NULL;
	new->height = 0;
	new->at = a->call->at;
	new->n = x->kind == AST_CALL ? 0 : a->call->n; /* it is not in the client's text */
	if (x->kind == AST_COLUMN)
		new->flags |= AST_F_LOCAL; /* it is no variable of a calling trigger */
	if (x->kind == AST_TABLE && a->m->ctes && !ast_has_named(a->create, AST_CTE, x->text))
		new->flags |= AST_F_LOCAL; /* it is no query of the caller's WITH */
	last = &new->first;
	for (const struct ast *child = x->first; child; child = child->next) {
		/* SIGNAL has the names of its items as columns. */
		bool has_columns = ast_is_query(x) || (x->kind == AST_ASSIGN && child == x->first);
		if (child->kind == AST_INTO)
			continue;
		a->queries += has_columns;
		*last = copy(a, child, names);
		a->queries -= has_columns;
		if (!*last)
			return NULL;
		(*last)->next = NULL;
		if ((*last)->height >= new->height)
			new->height = (*last)->height + 1;
		last = &(*last)->next;
	}
	return new;
}

/* (SELECT value FROM (SELECT …) AS row); `items`: ALIAS… */
static struct ast *on_row(struct turning *a, struct ast *items, struct slice row, struct ast *value)
{
	struct emit *m = a->m;
	struct ast *list = value ? node(m, AST_ITEMS, a->call, items) : NULL;
	struct ast *select = list ? node(m, AST_SELECT, a->call, list) : NULL,
		   *alias = select ? node(m, AST_ALIAS, a->call, NULL) : NULL;

	if (!alias)
		return NULL;
	alias->text = row;
	select->next = alias;
	struct ast *derived = node(m, AST_DERIVED, a->call, select),
		   *from = derived ? node(m, AST_FROM, a->call, derived) : NULL,
		   *shown = from ? node(m, AST_ITEMS, a->call, value) : NULL;
	if (!shown)
		return NULL;
	shown->next = from;
	struct ast *whole = node(m, AST_SELECT, a->call, shown);
	if (whole)
		whole->flags = AST_F_LOCAL; /* SUM(parameter) is no aggregate of this query */
	return whole ? node(m, AST_SUBQUERY, a->call, whole) : NULL;
}

static struct ast *item(struct turning *a, struct slice name, struct ast *value)
{
	struct ast *x = value ? node(a->m, AST_ALIAS, a->call, value) : NULL;

	if (x)
		x->text = name;
	return x;
}

/* Names that get new values at the same time: the columns of one row. */
struct assigning {
	const struct body_var *names;
	struct ast *items, *last;
	struct slice row;
	bool failed;
};

/* Subtracts the number of nodes in x from *room. Returns false if there are too many. */
static bool fits(const struct ast *x, unsigned *room)
{
	bool ok = (*room)-- > 0;

	for (const struct ast *child = x->first; child && ok; child = child->next)
		ok = fits(child, room);
	return ok;
}

static void assign(struct turning *a, struct assigning *all, struct slice name,
		   const struct ast *type, struct ast *value)
{
	struct body_var *k = emit_memory(a->m, sizeof *k);
	struct ast *set = k && value ? item(a, name, cast(a, value, name, type)) : NULL;
	unsigned room = COPIED_NODES_MAX;
	char row[16];

	all->failed |= !set || (a->copies && !fits(set, &room));
	if (all->failed)
		return;
	*k = (struct body_var){
		.outer = all->names, .name = name, .value = set->first, .type = type};
	all->names = k;
	if (a->copies)
		return;
	snprintf(row, sizeof row, "f%u()", a->parts);
	k->row = all->row = emit_keep(a->m, slice_str(row));
	*(all->last ? &all->last->next : &all->items) = set;
	all->last = set;
}

/* The expression for the remaining statements, which see the values assigned in `all`. */
static struct ast *with(struct turning *a, const struct assigning *all, const struct rest *rest)
{
	if (all->failed)
		return NULL;
	struct ast *value = express(a, NULL, rest, all->names);
	return all->items ? on_row(a, all->items, all->row, value) : value;
}

static bool is_not_found(const struct ast *condition)
{
	if (condition->kind == AST_INTEGER)
		return slice_eq(condition->text, slice_str("1329"));
	return condition->kind == AST_UNIT &&
	       (condition->word == W_NOT ||
		(condition->word == W_SQLSTATE && slice_eq(condition->text, slice_str("02000"))));
}

/* An expression can tell that a query has no row, but it cannot catch errors. */
static struct ast *handler(struct turning *a, const struct ast *x, const struct rest *rest,
			   const struct body_var *names)
{
	const struct rest block = {.outer = rest->outer, .not_found = x};

	for (const struct ast *condition = x->first->next; condition->next;
	     condition = condition->next)
		if (!is_not_found(condition))
			return NULL;
	return express(a, rest->next, &block, names);
}

static struct ast *declare(struct turning *a, const struct ast *x, const struct rest *rest,
			   const struct body_var *names)
{
	const struct ast *type = ast_find(x, AST_TYPE);
	struct assigning all = {.names = names};

	if (x->word == W_HANDLER)
		return handler(a, x, rest, names);
	if (x->word)
		return NULL; /* a cursor, a condition */
	for (const struct ast *name = x->first->first; name; name = name->next) {
		struct body_var *k = emit_memory(a->m, sizeof *k);
		struct ast *null = node(a->m, AST_NULL, a->call, NULL);
		if (!k || !null || find(names, name->text))
			return NULL; /* it would shadow a variable beyond the block's end */
		if (type->next) {
			assign(a, &all, name->text, type, copy(a, type->next, names));
			continue;
		}
		*k = (struct body_var){.outer = all.names,
				       .name = name->text,
				       .type = type,
				       .value = null,
				       .unset = true};
		all.names = k;
	}
	return with(a, &all, rest);
}

/* `one`: an assignment of a SET. Those behind it see its value. */
static struct ast *set(struct turning *a, const struct ast *one, const struct rest *rest,
		       const struct body_var *names)
{
	const struct body_var *k =
		one->kind == AST_ASSIGN && one->first->kind == AST_COLUMN && !one->first->first
			? find(names, one->first->text)
			: NULL;
	const struct rest others = {.next = one->next, .outer = rest};
	struct assigning all = {.names = names};

	if (!k)
		return NULL;
	assign(a, &all, k->name, k->type, copy(a, one->first->next, names));
	return with(a, &all, &others);
}

/* (SELECT …) with only the item at this place. */
static struct ast *one_item(struct turning *a, const struct ast *x, unsigned place,
			    const struct body_var *names)
{
	struct ast *query = copy(a, x, names), *items = query ? ast_find(query, AST_ITEMS) : NULL;

	for (; items && items->first && place > 0; place--)
		items->first = items->first->next;
	if (!items || !items->first || items->first->kind == AST_STAR)
		return NULL;
	items->first->next = NULL;
	return select_is_grouped(query) == select_is_grouped(x)
		       ? node(a->m, AST_SUBQUERY, a->call, query)
		       : NULL;
}

/* CASE WHEN EXISTS (x) THEN value ELSE other END */
static struct ast *if_found(struct turning *a, const struct ast *x, struct ast *value,
			    struct ast *other, const struct body_var *names)
{
	struct ast *query = value && other ? copy(a, x, names) : NULL,
		   *found = query ? node(a->m, AST_EXISTS, a->call, query) : NULL;

	if (!found)
		return NULL;
	found->next = value;
	other->next = NULL;
	struct ast *when = node(a->m, AST_WHEN, a->call, found);
	if (!when || !(when->next = node(a->m, AST_ELSE, a->call, other)))
		return NULL;
	return node(a->m, AST_CASE, a->call, when);
}

/* Does x use a variable that was added to `names` since `end`? */
static bool names_any(const struct ast *x, const struct body_var *names, const struct body_var *end)
{
	bool any = x->kind == AST_COLUMN && find(names, x->text) != find(end, x->text);

	for (const struct ast *child = x->first; child && !any; child = child->next)
		any = names_any(child, names, end);
	return any;
}

/* The expression for the NOT FOUND handler and the statements after it. NULL if the handler has a
 * query, to which other handlers would apply. */
static struct ast *handled(struct turning *a, const struct rest *block, const struct rest *rest,
			   const struct body_var *names)
{
	const struct ast *how = block->not_found->first, *statement = how;

	while (statement->next)
		statement = statement->next;
	if (function_reads(statement))
		return NULL;
	return express(a, statement, how->word == W_EXIT ? block->outer : rest, names);
}

/* SELECT a, b INTO c, d: without a row, they stay as they are. */
static struct ast *into(struct turning *a, const struct ast *x, const struct rest *rest,
			const struct body_var *names)
{
	const struct ast *to = code_into(x), *items = ast_find(x, AST_ITEMS);
	const struct ast *name = to ? to->first : NULL, *value = items ? items->first : NULL;
	struct assigning all = {.names = names};
	const struct rest *block = rest;

	/* Other clauses could name the items that are left out, or depend on them. */
	if (!name || !value ||
	    (value->next && (ast_find(x, AST_GROUP) || ast_find(x, AST_HAVING) ||
			     ast_find(x, AST_ORDER) || x->flags & AST_F_DISTINCT)))
		return NULL;
	bool has_row =
		select_aggregates(items) && !ast_find(x, AST_GROUP) && !ast_find(x, AST_HAVING);
	while (block && (has_row || !block->not_found))
		block = block->outer;
	for (unsigned i = 0; name && value; name = name->next, value = value->next, i++) {
		const struct body_var *k = name->kind == AST_NAME ? find(names, name->text) : NULL;
		struct ast *query = k ? one_item(a, x, i, names) : NULL;
		if (!query || names_any(value, all.names, names)) /* it would see its new value */
			return NULL;
		assign(a, &all, k->name, k->type,
		       k->unset || has_row || block ? query
						    : if_found(a, x, query, use(a, k), names));
	}
	struct ast *found = name || value ? NULL : with(a, &all, rest);
	return block ? if_found(a, x, found, handled(a, block, rest, names), names) : found;
}

/* IF, and CASE as a statement. */
static struct ast *choice(struct turning *a, const struct ast *x, const struct rest *rest,
			  const struct body_var *names)
{
	struct ast *parts = NULL, **last = &parts;
	bool otherwise = false;

	for (const struct ast *part = x->first; part; part = part->next) {
		const struct ast *block = part->kind == AST_WHEN ? part->first->next : part->first;
		struct ast *test = part->kind == AST_ELSE ? NULL : copy(a, part->first, names),
			   *result = part->kind == AST_OPERAND
					     ? NULL
					     : express(a, block->first, rest, names);
		if ((part->kind != AST_ELSE && !test) || (part->kind != AST_OPERAND && !result))
			return NULL;
		if (test)
			test->next = result;
		*last = node(a->m, part->kind, a->call, test ? test : result);
		if (!*last)
			return NULL;
		last = &(*last)->next;
		otherwise |= part->kind == AST_ELSE;
	}
	if (!otherwise && x->kind == AST_CASE)
		return NULL; /* an error, if nothing fits */
	struct ast *result = otherwise ? NULL : express(a, NULL, rest, names);
	if (!otherwise && (!result || !(*last = node(a->m, AST_ELSE, a->call, result))))
		return NULL;
	return node(a->m, AST_CASE, a->call, parts);
}

/* The value that is returned from this statement on. NULL: that is no expression. */
static struct ast *express(struct turning *a, const struct ast *s, const struct rest *rest,
			   const struct body_var *names)
{
	while (!s && rest) {
		if (rest->ends_block)
			names = end_block(a, names, rest->before);
		s = rest->next;
		rest = rest->outer;
	}
	if (!s || ++a->parts > PARTS_MAX || !emit_ok(a->m))
		return NULL;
	const struct rest behind = {.next = s->next,
				    .outer = rest,
				    .ends_block = s->kind == AST_BLOCK,
				    .before = names};
	switch (s->kind) {
	case AST_JUMP:
		return s->word == W_RETURN ? copy(a, s->first, names) : NULL;
	case AST_BLOCK:
		return express(a, s->first, &behind, names);
	case AST_IF:
	case AST_CASE:
		return choice(a, s, &behind, names);
	case AST_DECLARE:
		return declare(a, s, &behind, names);
	case AST_SET:
		return express(a, s->first, &behind, names);
	case AST_ASSIGN:
		return set(a, s, rest, names);
	case AST_SIGNAL:
		return s->word == W_SIGNAL && s->flags & AST_F_QUOTED &&
				       !slice_continues_nocase(s->text, "0")
			       ? copy(a, s, names)
			       : NULL;
	case AST_SELECT:
		return into(a, s, &behind, names);
	default:
		return NULL;
	}
}

bool function_gets_groups(const struct ast *x)
{
	bool any = x->kind == AST_OVER || (x->kind == AST_CALL && scope_is_aggregate(x));

	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY)
		return false;
	for (const struct ast *child = x->first; child && !any; child = child->next)
		any = function_gets_groups(child);
	return any;
}

/* Whether to evaluate an argument once, as a column of a subquery: it is used repeatedly and is not
 * trivial. Copies would grow exponentially in f(f(f(…))), and RAND() would differ among them. But
 * SQLite allows no outer SUM() in such a subquery. */
static bool needs_row(struct turning *a, const struct body_var *k)
{
	const struct ast *x = k->value;

	while (x->kind == AST_CAST)
		x = x->first;
	if (*k->uses < 2 || x->kind == AST_COLUMN || (!x->first && x->kind != AST_CALL))
		return false;
	if (!a->copies || (function_is_random(x) && !function_gets_groups(x)))
		return true;
	if (a->m->inlined >= AGGREGATES_DEPTH_MAX)
		emit_fail(a->m, 1235, "42000",
			  "This version of drover doesn't yet support 'aggregates in such deeply "
			  "nested functions'");
	return false;
}

/* `row`: the arguments are its columns; .p NULL: they are copied. *ret_again: a row is needed. */
static struct ast *turn(struct turning *a, const struct ast *create, struct slice row,
			bool *ret_again)
{
	const struct ast *parameter = ast_find(create, AST_PARAMETER), *body = create->first;
	const struct body_var *names = NULL;
	struct ast *items = NULL, **last = &items;
	struct emit *m = a->m;

	while (body->next)
		body = body->next;
	for (const struct ast *x = a->call->first; x; x = x->next) {
		struct ast *argument = emit_memory(m, sizeof *argument);
		struct body_var *one = emit_memory(m, sizeof *one);
		unsigned *uses = emit_memory(m, sizeof *uses);
		if (!argument || !one || !uses)
			return NULL;
		if (x->kind == AST_QUALIFIER)
			continue;
		*argument = *x;
		argument->next = NULL;
		*one = (struct body_var){.outer = names,
					 .name = parameter->text,
					 .row = row,
					 .value = argument,
					 .type = parameter->first,
					 .uses = uses};
		names = one;
		struct ast *value = cast(a, argument, parameter->text, parameter->first);
		if (value && value->word) /* an argument belongs to the caller */
			value->word = collate_connection(m);
		if (!row.p)
			one->value = value;
		else if (!(*last = item(a, parameter->text, value)))
			return NULL;
		last = row.p ? &(*last)->next : last;
		parameter = parameter->next;
	}
	const struct rest none = {0};
	struct ast *value = express(a, body, &none, names);
	for (; names && !row.p; names = names->outer)
		*ret_again |= needs_row(a, names);
	if (value && items)
		value = on_row(a, items, row, value);
	return value ? cast(a, value, create->text, ast_find(create, AST_TYPE)) : NULL;
}

struct ast *function_expression(struct emit *m, const struct ast *call, const struct ast *create,
				const struct definition *d)
{
	const struct ast *only = function_value(create);
	struct turning a = {.m = m,
			    .call = call,
			    .create = create,
			    .copies = function_gets_groups(call),
			    .definition = d,
			    .strict = sql_mode_read(d->modes, NULL) & MODE_STRICT};
	struct slice row = slice_str("f()");
	bool copies = a.copies || (only && !function_reads(only)), again = false;

	if (a.copies && (function_reads(create) ||
			 (!only && (function_is_random(create) || function_is_random(call)))))
		return NULL;
	struct ast *value = turn(&a, create, copies ? slice_of(NULL, 0) : row, &again);
	if (again && a.copies)
		return NULL;
	a.parts = 0;
	return value && again ? turn(&a, create, row, &again) : value;
}

const struct ast *function_value(const struct ast *create)
{
	const struct ast *body = create->first;

	while (body->next)
		body = body->next;
	while (body && body->kind == AST_BLOCK && body->first && !body->first->next)
		body = body->first;
	return body && body->kind == AST_JUMP && body->word == W_RETURN ? body->first : NULL;
}
