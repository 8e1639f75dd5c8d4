#include "agent/planner/query/from.h"

#include "agent/planner/ddl/view.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/explanation.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/optimizer/block.h"
#include "agent/planner/optimizer/simplify.h"
#include "agent/planner/query/select.h"
#include "agent/planner/routine/compile.h"
#include "agent/planner/show/schema.h"

/* A subtree of FROM: its SQL, its tables, and the columns that are visible after USING. */
struct from_part {
	const struct term *term;
	struct scope_table *first; /* and all behind it */
	struct scope_seen *seen;
	uint32_t seen_n;
	struct join_tree *source; /* for the optimizer; NULL: it cannot use this part */
};

struct from {
	struct emit *m;
	struct scope *scope;
	struct scope_table **last;
	bool merges;	   /* there is USING or NATURAL */
	unsigned optional; /* outer joins around the tables that come */
	unsigned nested;   /* parentheses around them */
	const struct view_rows *rows;
};

static struct from_part part_of(struct from *f, const struct ast *x);

static void see_all(struct from *f, struct from_part *p)
{
	const struct scope_table *t = p->first;

	p->seen = emit_memory(f->m, t->columns_n * sizeof *p->seen);
	for (uint32_t i = 0; i < t->columns_n && p->seen; i++)
		p->seen[p->seen_n++] = (struct scope_seen){t, &t->columns[i]};
}

/* Makes a table's columns nullable, for the optional side of an outer join. */
static void make_optional(struct from *f, struct scope_table *t)
{
	struct scope_column *columns = emit_memory(f->m, t->columns_n * sizeof *columns);

	for (uint32_t i = 0; i < t->columns_n && columns; i++) {
		columns[i] = t->columns[i];
		columns[i].flags &= ~(uint32_t)MY_NOT_NULL;
	}
	if (columns)
		t->columns = columns;
}

static bool are_in_two_databases(const struct scope_table *a, const struct scope_table *b)
{
	return a->database.n && b->database.n && !slice_eq_nocase(a->as, b->as);
}

static struct from_part add(struct from *f, struct scope_table *t, const struct term *term)
{
	struct from_part p = {.term = term, .first = t};

	if (!t || !emit_ok(f->m))
		return p;
	for (const struct scope_table *other = f->scope->tables; other; other = other->next)
		if (slice_eq_nocase(other->name, t->name) && !are_in_two_databases(other, t))
			emit_fail(f->m, 1066, "42000", "Not unique table/alias: '%.*s'",
				  (int)t->name.n, (const char *)t->name.p);
	if (f->optional)
		make_optional(f, t);
	*f->last = t;
	f->last = &t->next;
	if (f->merges)
		see_all(f, &p);
	return p;
}

/* Can the query reach the columns of `outer` past its own tables? An alias or a query of WITH can,
 * being expanded where it is used, and so can HAVING, which sees only some columns, and ON, which
 * sees only some tables. */
static bool reaches_past(struct emit *m, const struct ast *select, const struct scope *outer)
{
	for (uint32_t i = 0; i < outer->items_n && emit_ok(m); i++) {
		const struct scope_item *item = &outer->items[i];
		emit_spend(m, select->n);
		if (!select_is_column(item->x, item->name, item->name) &&
		    scope_uses_name(select, item->name))
			return true;
	}
	return m->ctes || ast_find(select, AST_HAVING) ||
	       ast_has(ast_find(select, AST_FROM), AST_ON);
}

/* Gives the table another alias in SQLite if it would hide an outer table that is needed. */
static void avoid_hiding(struct from *f, struct scope_table *t)
{
	unsigned depth = 0;
	bool hides = false;

	if (!t || !f->scope->select)
		return;
	for (const struct scope *s = f->scope->outer; s; s = s->outer, depth++)
		for (const struct scope_table *other = s->tables; other && !hides;
		     other = other->next)
			hides = slice_eq_nocase(other->name, t->name) &&
				reaches_past(f->m, f->scope->select->x, s);
	if (hides)
		t->as = term_print(f->m, TERM(f->m, "%#%", t->as.n ? t->as : t->name, depth));
}

static struct from_part named(struct from *f, const struct plan_columns *columns,
			      const struct term *term, struct slice alias)
{
	struct scope_table *t = scope_of_columns(f->m, columns, alias);

	avoid_hiding(f, t);
	struct join_tree *source = block_table(f->scope->block, t, term);
	struct from_part p = add(f, t, t ? TERM(f->m, "% AS %", term, scope_alias(f->m, t)) : NULL);
	p.source = source;
	return p;
}

static struct from_part cte(struct from *f, const struct scope_cte *c, const struct ast *alias)
{
	const struct term *name = term_name(f->m, c->as);

	if (!c->ready)
		emit_uncovered(f->m);
	f->m->unrepeatable += !c->repeatable;
	struct from_part p = named(f, &c->columns,
				   c->with ? TERM(f->m, "(%SELECT * FROM %)", c->with, name) : name,
				   alias ? alias->text : c->name);
	if (p.first)
		p.first->shared = c->shared;
	return p;
}

static struct slice database_of(const struct emit *m, const struct ast *table)
{
	const struct ast *database = ast_find(table, AST_QUALIFIER);

	return database ? database->text : slice_str(m->c->session->database);
}

/* A hint may abbreviate the name, if only one key begins so. */
static bool has_key(const struct my_table *t, struct slice name)
{
	unsigned n = 0;

	for (uint32_t i = 0; i < t->keys_n; i++)
		n += t->keys[i].name.n > name.n &&
		     slice_eq_nocase(slice_of(t->keys[i].name.p, name.n), name);
	return n == 1 || my_table_key(t, name);
}

/* USE INDEX (a): SQLite chooses for itself, but the names must be right. */
static void check_hints(struct emit *m, const struct ast *x, const struct my_table *t)
{
	for (const struct ast *hint = ast_find(x, AST_HINT); hint; hint = hint->next)
		for (const struct ast *name = hint->kind == AST_HINT ? hint->first : NULL; name;
		     name = name->next)
			if (name->kind == AST_NAME && !has_key(t, name->text))
				emit_fail(m, 1176, "42000",
					  "Key '%.*s' doesn't exist in table '%.*s'",
					  (int)name->text.n, (const char *)name->text.p,
					  (int)t->name.n, (const char *)t->name.p);
}

/* A table or view of a database. */
static struct from_part stored(struct from *f, const struct ast *x, struct slice alias)
{
	struct emit *m = f->m;
	const struct catalog_table *t = emit_table(m, x);
	struct plan_columns selected = {0};

	if (!t)
		return (struct from_part){0};

	unsigned source = m->d->attached_n ? plan_source(m->d, database_of(m, x)) : 0;
	bool expands = t->table.is_view && t->ours;
	/* A BEFORE INSERT trigger that fires when its row is there must not see it (trigger.h). */
	bool unborn = !expands && m->unborn && slice_eq_nocase(m->row->name, t->table.name);
	const struct term *term = term_name(m, t->table.name);
	const struct view_rows *rows = f->rows;
	while (rows && !slice_eq_nocase(rows->name, alias.n ? alias : t->table.name))
		rows = rows->next;
	bool nested = rows && f->nested;
	if (t->ours && !expands)
		check_hints(m, x, &t->table);
	if (expands) {
		const struct scope_cte *ctes = m->ctes;
		m->ctes = NULL; /* a view does not know the statement's own queries */
		m->view_rows = rows ? rows->inner : NULL;
		term = view_resolve(m, emit_catalog(m, x), &t->table, &selected);
		m->view_rows = NULL;
		m->ctes = ctes;
		t = view_as_selected(m, emit_catalog(m, x), t, &selected);
	} else if (nested) {
		term = TERM(m, "(SELECT *,_rowid_ AS _rowid_ FROM %)", term);
	} else if (unborn) {
		term = TERM(m, "(SELECT * FROM % WHERE _rowid_ IS NOT %)", term,
			    compile_new_rowid(m));
	} else if (source) {
		size_t at = m->out->len;
		emit_printf(m, SQL_SOURCE_NAME, source);
		term = TERM(m, "%.%", term_take(m, at), term);
	}

	struct scope_table *table = scope_of_table(m, t, alias);
	if (!table)
		return (struct from_part){0};
	table->select = selected.select;
	table->parts = selected.parts;
	if (source) { /* tables of two databases may have the same name */
		table->database = slice_str(m->d->attached[source - 1].database);
		table->as = term_print(m, TERM(m, "%.%", table->database, table->name));
	}
	avoid_hiding(f, table);
	struct join_tree *for_block = block_table(f->scope->block, table, term);
	if (table->as.n || expands || unborn || nested || alias.n)
		term = TERM(m, "% AS %", term, scope_alias(m, table));
	scope_keep_numbers(table, &selected);
	struct from_part p = add(f, table, term);
	p.source = for_block;
	return p;
}

static struct from_part table(struct from *f, const struct ast *x)
{
	struct emit *m = f->m;
	const struct ast *alias = ast_find(x, AST_ALIAS);
	struct slice name = alias ? alias->text : slice_str("");

	/* The body of a stored function (expr/function_body.c) does not see its caller's WITH. */
	bool is_stored = ast_find(x, AST_QUALIFIER) || x->flags & AST_F_LOCAL;

	for (const struct scope_cte *c = m->ctes; c && !is_stored; c = c->next)
		if (slice_eq_nocase(c->name, x->text))
			return cte(f, c, alias);
	if (slice_is(database_of(m, x), "information_schema")) {
		struct scope_table *t = NULL;
		size_t at = m->out->len;
		if (m->types_only) /* it would add statements, and ask for this view again */
			emit_uncovered(m);
		else if (!plan_schema_table(m, x->text, name, &t))
			emit_fail(m, 1109, "42S02", "Unknown table '%.*s' in information_schema",
				  (int)x->text.n, (const char *)x->text.p);
		return add(f, t, term_take(m, at));
	}
	return stored(f, x, name);
}

/* JSON_TABLE, LATERAL */
static struct from_part lateral(struct from *f, const struct ast *x)
{
	const struct term *term = NULL;
	struct scope_table *t =
		(x->kind == AST_DERIVED ? lateral_query : lateral_json)(f->m, x, f->scope, &term);
	struct join_tree *source = block_table(f->scope->block, t, term);
	/* Its columns are text that has this name, so the optimizer must not change it. */
	struct slice name = t ? term_print(f->m, scope_alias(f->m, t)) : (struct slice){0};
	struct from_part p = add(f, t, TERM(f->m, "% AS %", term, name));
	p.source = source;
	return p;
}

static struct from_part derived(struct from *f, const struct ast *x)
{
	struct emit *m = f->m;
	const struct ast *alias = ast_find(x, AST_ALIAS);
	/* MySQL rejects one without a name. SQLite does not, and so programs may rely on it. */
	struct slice name = alias ? alias->text : term_print(m, TERM(m, " %", m->names++));
	struct plan_columns columns;
	const struct term *query =
		queries_resolve_apart(m, x->first, alias ? ast_find(alias, AST_NAMES) : NULL,
				      f->scope->outer, true, &columns);

	if (assigned_within(x)) /* else SQLite would calculate its values wherever they are used */
		query = queries_once(m, query);
	return named(f, &columns, TERM(m, "(%)", query), name);
}

static struct conjunct **conjuncts_of(const struct from_part *p)
{
	return p->source ? &p->source->on : NULL;
}

static const struct term *equal(struct emit *m, const struct scope_seen *a,
				const struct scope_seen *b, const struct ast *place,
				struct conjunct **list)
{
	struct ast *left = scope_column_node(m, a->table, a->column, place);
	struct ast *is = emit_memory(m, sizeof *is);

	if (!is || !left || !(left->next = scope_column_node(m, b->table, b->column, place)))
		return NULL;
	*is = (struct ast){
		.kind = AST_OP, .word = S_EQ, .at = place->at, .n = place->n, .first = left};
	return block_resolve_on(m, is, list);
}

/* The scope of an ON, which the optimizer needs later. NULL: no memory. */
static struct scope *on_scope(struct from *f, struct scope_table *tables)
{
	struct scope *scope = emit_memory(f->m, sizeof *scope);
	const struct scope_table *last = tables;

	while (last && last->next)
		last = last->next;
	if (scope)
		*scope = (struct scope){.outer = f->scope->outer,
					.tables = tables,
					.last = last,
					.clause = CLAUSE_ON};
	return scope;
}

static struct scope_seen *find(struct from *f, const struct from_part *p, struct slice name,
			       bool required)
{
	struct scope_seen *found = NULL;

	for (uint32_t i = 0; i < p->seen_n; i++) {
		if (!slice_eq_nocase(p->seen[i].column->name, name))
			continue;
		if (found)
			emit_fail(f->m, 1052, "23000", "Column '%.*s' in from clause is ambiguous",
				  (int)name.n, (const char *)name.p);
		found = &p->seen[i];
	}
	if (!found && required)
		emit_fail(f->m, 1054, "42S22", "Unknown column '%.*s' in 'from clause'",
			  (int)name.n, (const char *)name.p);
	return found;
}

static bool is_named(const struct ast *using, struct slice name)
{
	for (const struct ast *x = using ? using->first : NULL; x; x = x->next)
		if (slice_eq_nocase(x->text, name))
			return true;
	return false;
}

/* Appends p's visible columns to `seen`, except those merged into its first `common` entries. */
static void see_others(struct scope_seen *seen, uint32_t common, uint32_t *n,
		       const struct from_part *p)
{
	for (uint32_t i = 0; i < p->seen_n; i++) {
		bool merged = false;
		for (uint32_t k = 0; k < common && !merged; k++)
			merged = slice_eq_nocase(seen[k].column->name, p->seen[i].column->name);
		if (!merged)
			seen[(*n)++] = p->seen[i];
	}
}

/* Joins by columns of the same name. They are seen once, before all others. */
static void merge(struct from *f, const struct ast *join, const struct from_part *a,
		  const struct from_part *b, struct from_part *ret_part)
{
	struct emit *m = f->m;
	const struct ast *using = ast_find(join, AST_USING);
	struct scope_seen *seen = emit_memory(m, (a->seen_n + b->seen_n) * sizeof *seen);
	const struct scope *outer = m->scope;
	struct term *tests = term_list(m, " AND ");
	const struct from_part *first = join->word == W_RIGHT ? b : a, *second = first == a ? b : a;
	uint32_t n = 0;

	for (const struct ast *x = using ? using->first : NULL; x; x = x->next) {
		find(f, a, x->text, true);
		find(f, b, x->text, true);
	}
	m->scope = on_scope(f, a->first);
	for (uint32_t i = 0; i < first->seen_n && seen && emit_ok(m); i++) {
		const struct scope_seen *own = &first->seen[i], *other;
		const struct my_column *column = own->column->column;
		if (using ? !is_named(using, own->column->name)
			  : column && my_column_is_hidden(column))
			continue;
		other = find(f, second, own->column->name, false);
		if (!other)
			continue;
		if (m->c->session->variables->defaults.compat && !m->views)
			find(f, first, own->column->name, true); /* it must be the only one */
		term_add(m, tests, equal(m, own, other, join, conjuncts_of(ret_part)));
		seen[n++] = *own;
	}
	m->scope = outer;
	uint32_t common = n;
	if (common)
		ret_part->term = TERM(m, "% ON %", ret_part->term, tests);
	if (seen && emit_ok(m)) {
		see_others(seen, common, &n, first);
		see_others(seen, common, &n, second);
	}
	ret_part->seen = seen;
	ret_part->seen_n = n;
}

static void see_both(struct from *f, const struct from_part *a, const struct from_part *b,
		     struct from_part *ret_part)
{
	struct scope_seen *seen = emit_memory(f->m, (a->seen_n + b->seen_n) * sizeof *seen);

	ret_part->seen = seen;
	for (uint32_t i = 0; i < a->seen_n + b->seen_n && seen; i++)
		seen[ret_part->seen_n++] = i < a->seen_n ? a->seen[i] : b->seen[i - a->seen_n];
}

static void on(struct from *f, struct ast *x, struct from_part *p)
{
	struct emit *m = f->m;
	struct scope *scope = on_scope(f, p->first);
	const struct scope *outer = m->scope;

	if (!scope)
		return;
	scope->seen = p->seen;
	scope->seen_n = p->seen_n;
	m->scope = scope;
	simplify_condition(m, x);
	p->term = TERM(m, "% ON %", p->term, block_resolve_on(m, x->first, conjuncts_of(p)));
	m->scope = outer;
}

static struct from_part operand(struct from *f, const struct ast *x, bool apart, bool optional)
{
	bool nests = apart && x->kind == AST_JOIN;

	f->optional += optional;
	f->nested += nests;
	struct from_part p = part_of(f, x);
	f->optional -= optional;
	f->nested -= nests;
	if (nests) {
		p.term = TERM(f->m, "(%)", p.term);
		f->m->undescribed = true; /* SQLite hides the rowids of its tables */
	}
	return p;
}

/* a RIGHT JOIN b is b LEFT JOIN a, which SQLite does better. */
static struct from_part join(struct from *f, const struct ast *x)
{
	struct emit *m = f->m;
	struct ast *condition = ast_find(x, AST_ON);
	bool turned = x->word == W_RIGHT;
	enum source_kind kind = x->word == W_STRAIGHT_JOIN    ? SOURCE_CROSS
				: x->word == W_LEFT || turned ? SOURCE_LEFT
							      : SOURCE_INNER;
	struct from_part a = operand(f, x->first, turned, turned);
	struct from_part b = operand(f, x->first->next, !turned, x->word == W_LEFT);
	const struct from_part *left = turned ? &b : &a, *right = turned ? &a : &b;
	struct from_part both = {
		.term = TERM(m, "%%%", left->term, block_join_word(kind), right->term),
		.first = a.first,
		.source = block_join(f->scope->block, kind, left->source, right->source)};

	if (!emit_ok(m))
		return both;
	if (x->flags & AST_F_NATURAL || ast_find(x, AST_USING))
		merge(f, x, &a, &b, &both);
	else if (f->merges)
		see_both(f, &a, &b, &both);
	if (condition)
		on(f, condition, &both);
	return both;
}

static struct from_part part_of(struct from *f, const struct ast *x)
{
	switch (x->kind) {
	case AST_TABLE:
		return table(f, x);
	case AST_DERIVED:
		return x->flags & AST_F_LATERAL ? lateral(f, x) : derived(f, x);
	case AST_JSON_TABLE:
		return lateral(f, x);
	case AST_JOIN:
		return join(f, x);
	default:
		emit_uncovered(f->m);
		return (struct from_part){0};
	}
}

static bool merges(const struct ast *x)
{
	if (x->kind != AST_JOIN && x->kind != AST_FROM)
		return false;
	if (x->kind == AST_JOIN && (x->flags & AST_F_NATURAL || ast_find(x, AST_USING)))
		return true;
	for (x = x->first; x; x = x->next)
		if (merges(x))
			return true;
	return false;
}

const struct term *from_resolve(struct emit *m, const struct ast *from, struct scope *ret_scope)
{
	struct from f = {.m = m,
			 .scope = ret_scope,
			 .last = &ret_scope->tables,
			 .merges = merges(from),
			 .rows = m->view_rows};
	struct term *list = term_list(m, ", ");
	struct from_part all = {0};

	m->view_rows = NULL;
	ret_scope->tables = NULL;
	for (const struct ast *x = from->first; x && emit_ok(m); x = x->next) {
		struct from_part next = part_of(&f, x), both = {0};
		term_add(m, list, next.term);
		if (f.merges && emit_ok(m))
			see_both(&f, &all, &next, &both);
		both.source = x == from->first ? next.source
					       : block_join(ret_scope->block, SOURCE_COMMA,
							    all.source, next.source);
		all = both;
	}
	ret_scope->seen = all.seen;
	ret_scope->seen_n = all.seen_n;
	explanation_note(m, from, ret_scope);
	return block_set_from(ret_scope->block, all.source, TERM(m, " FROM %", list));
}
