#include "agent/planner/expr/scope.h"

#include "agent/planner/query/select.h"

#include <string.h>

#define SHORT_LIST 32

bool scope_uses_name(const struct ast *x, struct slice name)
{
	if (x->kind == AST_COLUMN && slice_eq_nocase(x->text, name))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (scope_uses_name(child, name))
			return true;
	return false;
}

/* The type that a column's values can be assumed to have. Under SQLite's rules a DECIMAL usually
 * holds numbers too, which are shown with at least the declared scale. */
static struct my_type known_type(const struct my_column *c)
{
	struct my_type declared = c->type;

	declared.open_scale |= declared.base == MY_DECIMAL && my_column_is_loose(c);
	if (!(c->flags & MY_FREE) || c->type.base == MY_DECIMAL)
		return declared;
	if (my_type_number(c->type))
		return typed_declared_number().type;
	return (struct my_type){.base = MY_UNKNOWN, .collation = c->type.collation, .legacy = true};
}

struct scope_column scope_column_of(const struct my_table *t, const struct my_column *c)
{
	return (struct scope_column){
		.name = c->name, .type = known_type(c), .flags = c->flags, .table = t, .column = c};
}

bool scope_is_computed(const struct scope_column *c)
{
	return c->inner || (c->table && c->table->is_view);
}

struct scope_seen scope_origin(const struct scope_table *t, const struct scope_column *c)
{
	const struct plan_column *inner = !c ? NULL : c->inner ? c->inner : c->selected;

	if (inner && inner->origin)
		return (struct scope_seen){inner->origin_table, inner->origin};
	return t && t->stored && c && !inner ? (struct scope_seen){t, c} : (struct scope_seen){0};
}

struct scope_table *scope_of_table(struct emit *m, const struct catalog_table *t,
				   struct slice alias)
{
	const struct my_table *table = &t->table;
	struct scope_table *s = emit_memory(m, sizeof *s);
	struct scope_column *columns = emit_memory(m, table->columns_n * sizeof *columns);

	if (!s || !columns)
		return NULL;
	for (uint32_t i = 0; i < table->columns_n; i++) {
		columns[i] = scope_column_of(table, &table->columns[i]);
		m->older |= columns[i].flags & MY_FREE;
		m->has_hidden |= my_column_is_hidden(&table->columns[i]);
	}
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	*s = (struct scope_table){.name = alias.n ? alias : table->name,
				  .database = slice_str(database),
				  .stored = t,
				  .columns = columns,
				  .columns_n = table->columns_n};
	return s;
}

void scope_keep_numbers(struct scope_table *view, const struct plan_columns *selected)
{
	for (uint32_t i = 0; view && i < view->columns_n && i < selected->n; i++) {
		struct typed t = {.type = selected->columns[i].type};
		struct scope_column *c = (struct scope_column *)&view->columns[i];
		c->selected = &selected->columns[i];
		c->keeps_name = selected->columns[i].merged;
		c->widened = c->keeps_name && selected->columns[i].sent;
		c->type.legacy = t.type.legacy;
		if (t.type.base == MY_UNKNOWN && typed_is_number(t))
			((struct scope_column *)view->columns)[i].type = t.type;
	}
}

struct scope_table *scope_of_columns(struct emit *m, const struct plan_columns *all,
				     struct slice alias)
{
	struct scope_table *s = emit_memory(m, sizeof *s);
	struct scope_column *columns = emit_memory(m, all->n * sizeof *columns);

	if (!s || !columns)
		return NULL;
	for (uint32_t i = 0; i < all->n; i++) {
		const struct plan_column *c = &all->columns[i];
		columns[i] = (struct scope_column){.name = c->name,
						   .type = c->type,
						   .flags = c->flags,
						   .inner = c,
						   .widened = c->merged && c->sent,
						   .keeps_name = c->merged};
	}
	*s = (struct scope_table){.name = alias,
				  .select = all->select,
				  .parts = all->parts,
				  .columns = columns,
				  .columns_n = all->n};
	return s;
}

bool scope_has_tables(const struct scope *s)
{
	while (s && !s->tables)
		s = s->outer;
	return s != NULL;
}

const struct term *scope_alias(struct emit *m, const struct scope_table *t)
{
	return t->alias ? t->alias : term_slot(m, term_name(m, t->as.n ? t->as : t->name), 1);
}

const struct term *scope_term(struct emit *m, const struct scope_table *t,
			      const struct scope_column *c)
{
	if (c->as.p)
		return term_slot(m, term_sql(m, c->as), t && t->bit ? t->bit : 1);
	return c->slot ? c->slot : TERM(m, "%.%", scope_alias(m, t), term_name(m, c->name));
}

struct ast *scope_column_node(struct emit *m, const struct scope_table *t,
			      const struct scope_column *c, const struct ast *place)
{
	bool qualified = m->d->attached_n && t->database.n;
	struct ast *x = emit_memory(m, (qualified ? 3 : 2) * sizeof *x);

	if (!x)
		return NULL;
	x[0] = (struct ast){.kind = AST_COLUMN,
			    .at = place->at,
			    .n = place->n,
			    .text = c->name,
			    .first = &x[1]};
	x[1] = (struct ast){.kind = AST_QUALIFIER, .at = place->at, .text = t->name};
	if (qualified) {
		x[1].first = &x[2];
		x[2] = (struct ast){.kind = AST_QUALIFIER, .at = place->at, .text = t->database};
	}
	return x;
}

bool scope_same_table(struct slice stored, struct slice called)
{
	if (stored.n > called.n + 1 && stored.p[called.n] == '@')
		stored.n = called.n;
	return slice_eq_nocase(temporary_shown(stored), temporary_shown(called));
}

static bool is_table(const struct scope_table *t, const struct ast *qualifier)
{
	const struct ast *database = ast_find(qualifier, AST_QUALIFIER);

	return scope_same_table(t->name, qualifier->text) &&
	       (!database || slice_eq_nocase(t->database, database->text));
}

/* Places in the text tell whether `x` is a part of `whole`. */
static bool contains(const struct ast *whole, const struct ast *x)
{
	return whole && x->at >= whole->at && x->at < whole->at + whole->n;
}

bool scope_is_aggregate(const struct ast *call)
{
	static const char *const names[] = {
		"COUNT",
		"SUM",
		"MIN",
		"MAX",
		"AVG",
		"GROUP_CONCAT",
		"BIT_AND",
		"BIT_OR",
		"BIT_XOR",
		"STD",
		"STDDEV",
		"STDDEV_POP",
		"STDDEV_SAMP",
		"VAR_POP",
		"VAR_SAMP",
		"VARIANCE",
		"JSON_ARRAYAGG",
		"JSON_OBJECTAGG",
		"JSON_GROUP_ARRAY",
		"JSON_GROUP_OBJECT",
	};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (slice_is(call->text, names[i]))
			return true;
	/* SQLite's; with other arguments it may be a stored function. */
	return slice_is(call->text, "TOTAL") && call->first && !call->first->next;
}

/* The calls of a stored function's body have no place in the text: all of it stands where the
 * function is called (function_body.c). */
static bool in_placeless_aggregate(const struct ast *whole, const struct ast *x, bool inside)
{
	if (whole == x)
		return inside;
	inside |= whole->kind == AST_CALL && scope_is_aggregate(whole);
	for (const struct ast *child = whole->first; child; child = child->next)
		if (child->at == x->at && in_placeless_aggregate(child, x, inside))
			return true;
	return false;
}

/* Names are resolved from left to right, so a search in a long list goes on where the last one
 * ended. Otherwise a chain of ORs would take quadratic time. */
static const struct ast *child_with(struct emit *m, const struct ast *parent, const struct ast *x)
{
	const struct ast *child = parent->first;
	unsigned passed = 0, i = 0;

	for (; child && !contains(child, x) && passed < SHORT_LIST; child = child->next)
		passed++;
	if (!child || passed < SHORT_LIST)
		return child;
	while (i < EMIT_BOOKMARKS - 1 && m->bookmarks[i].parent != parent)
		i++;
	if (m->bookmarks[i].parent == parent && m->bookmarks[i].child->at <= x->at)
		child = m->bookmarks[i].child;
	for (; child && !contains(child, x); child = child->next)
		passed++;
	emit_spend(m, 4 * passed);
	if (child) {
		memmove(&m->bookmarks[1], &m->bookmarks[0], i * sizeof m->bookmarks[0]);
		m->bookmarks[0].parent = parent;
		m->bookmarks[0].child = child;
	}
	return child;
}

static bool in_aggregate(struct emit *m, const struct ast *whole, const struct ast *x)
{
	if (whole && whole->at == x->at && in_placeless_aggregate(whole, x, false))
		return true;
	while (whole && whole != x) {
		if (whole->kind == AST_CALL && scope_is_aggregate(whole))
			return true;
		if (whole->kind == AST_OVER && contains(whole->first, x))
			whole = whole->first; /* a window function, whatever its name */
		whole = contains(whole, x) ? child_with(m, whole, x) : NULL;
	}
	return false;
}

bool scope_in_aggregate(const struct ast *whole, const struct ast *x)
{
	return in_aggregate(&(struct emit){.rc = ERR_INVALID}, whole, x);
}

enum clause scope_clause(const struct emit *m)
{
	return m->scope ? m->scope->clause : CLAUSE_FIELDS;
}

const char *scope_clause_name(enum clause clause)
{
	static const char *const names[] = {
		[CLAUSE_FIELDS] = "field list",
		[CLAUSE_ON] = "on clause",
		[CLAUSE_WHERE] = "where clause",
		[CLAUSE_GROUP] = "group statement",
		[CLAUSE_HAVING] = "having clause",
		[CLAUSE_ORDER] = "order clause",
		[CLAUSE_SET] = "SET",
		[CLAUSE_UPSERT] = "UPDATE",
	};

	return names[clause];
}

bool scope_in_condition(const struct emit *m)
{
	return scope_clause(m) == CLAUSE_WHERE || scope_clause(m) == CLAUSE_ON;
}

static const struct scope_column *ambiguous(struct emit *m, const struct scope *s,
					    const struct ast *column)
{
	emit_fail(m, 1052, "23000", "Column '%.*s' in %s is ambiguous", (int)column->text.n,
		  (const char *)column->text.p, scope_clause_name(s->clause));
	return NULL;
}

/* Are a and b different columns? Without mysql_compat, only their names count, not their tables. */
static bool are_two_columns(struct emit *m, const struct scope *s, const struct ast *a,
			    const struct ast *b)
{
	const struct scope_table *table;

	return !slice_eq_nocase(a->text, b->text) ||
	       (m->c->session->variables->defaults.compat && !m->views &&
		scope_column(m, s, a, &table) != scope_column(m, s, b, &table));
}

const struct scope_item *scope_item(struct emit *m, const struct scope *s, const struct ast *column)
{
	const struct scope_item *found = NULL;

	if (!s->items_n || contains(s->list, column) ||
	    ((in_aggregate(m, s->having, column) || in_aggregate(m, s->order, column)) &&
	     scope_count(s, column)) ||
	    (s->listing && s == m->scope))
		return NULL;
	for (uint32_t i = 0; i < s->items_n; i++) {
		const struct scope_item *item = &s->items[i];
		if (!letters_alike(item->name, column->text))
			continue;
		/* As in MySQL, the first expression wins, and the same column twice is one. */
		if (found && item->x && item->x->kind == AST_COLUMN &&
		    are_two_columns(m, s, found->x, item->x))
			ambiguous(m, s, column);
		found = item;
		if (!item->x || item->x->kind != AST_COLUMN)
			break;
	}
	if (found && s->listing && found->x && select_aggregates(found->x))
		emit_fail(m, 1247, "42S22",
			  "Reference '%.*s' not supported (reference to group function)",
			  (int)column->text.n, (const char *)column->text.p);
	return found;
}

static const struct scope_column *find_seen(struct emit *m, const struct scope *s,
					    const struct ast *column,
					    bool (*same)(struct slice, struct slice),
					    const struct scope_table **ret_table)
{
	const struct scope_seen *found = NULL;

	for (uint32_t i = 0; i < s->seen_n; i++) {
		if (!same(s->seen[i].column->name, column->text))
			continue;
		if (found)
			return ambiguous(m, s, column);
		found = &s->seen[i];
	}
	if (found)
		*ret_table = found->table;
	return found ? found->column : NULL;
}

static const struct scope_column *find_column(struct emit *m, const struct scope *s,
					      const struct ast *column,
					      bool (*same)(struct slice, struct slice),
					      const struct scope_table **ret_table)
{
	const struct ast *qualifier = ast_find(column, AST_QUALIFIER);
	const struct scope_column *found = NULL;

	if (s->seen && !qualifier)
		return find_seen(m, s, column, same, ret_table);
	for (const struct scope_table *t = s->tables; t; t = t == s->last ? NULL : t->next) {
		if (t->is_row && column->flags & AST_F_NOT_OF_ROW)
			continue;
		if (qualifier && !is_table(t, qualifier))
			continue;
		emit_spend(m, 8 * (size_t)t->columns_n);
		for (uint32_t i = 0; i < t->columns_n; i++) {
			if (!same(t->columns[i].name, column->text))
				continue;
			if (found)
				return ambiguous(m, s, column);
			found = &t->columns[i];
			*ret_table = t;
		}
	}
	return found;
}

/* The case of other letters than A to Z is ignored only if need be, since SQLite's tables may have
 * both ä and Ä. */
const struct scope_column *scope_column(struct emit *m, const struct scope *s,
					const struct ast *column,
					const struct scope_table **ret_table)
{
	if (column->kind == AST_COLUMN &&
	    scope_local(m, column, &(const struct scope_table *){NULL}))
		return NULL;
	const struct scope_column *found = find_column(m, s, column, slice_eq_nocase, ret_table);
	return found ? found : find_column(m, s, column, letters_alike, ret_table);
}

uint32_t scope_count(const struct scope *s, const struct ast *column)
{
	uint32_t n = 0;

	for (const struct scope_table *t = s->tables; t; t = t->next)
		for (uint32_t i = 0; i < t->columns_n; i++)
			n += slice_eq_nocase(t->columns[i].name, column->text);
	return n;
}

/* The column's place among the keys of GROUP BY; UINT32_MAX: it is none. */
static uint32_t key_of(struct emit *m, const struct scope *s, const struct scope_column *c)
{
	const struct ast *group = ast_find(s->grouped, AST_GROUP);
	const struct scope_table *table;
	uint32_t i = 0;

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next, i++) {
		const struct ast *key = rollup_key(s, by);
		if (key->kind == AST_COLUMN && slice_eq_nocase(key->text, c->name) &&
		    scope_column(m, s, key, &table) == c)
			return i;
	}
	return UINT32_MAX;
}

/* As the column is seen in a group. */
static const struct scope_column *in_group(struct emit *m, const struct scope *s,
					   const struct ast *column, const struct scope_table *t,
					   const struct scope_column *found)
{
	uint32_t key = key_of(m, s, found);
	struct scope_column *c;

	if (key < s->keys_n || (key == UINT32_MAX && !s->firsts) ||
	    in_aggregate(m, s->grouped, column))
		return found;
	if (!(c = emit_memory(m, sizeof *c)))
		return NULL;
	*c = *found;
	c->flags &= ~(uint32_t)MY_NOT_NULL;
	if (key != UINT32_MAX) {
		c->as = slice_str("NULL");
		return c;
	}
	/* An empty group has NULL even where SQLite knows the column to be NOT NULL. */
	bool in_subquery = s->select != m->scope->select;
	s->select->exposes_first |= in_subquery;
	c->as = term_print(m, TERM(m, in_subquery ? "ifnull(%,NULL)" : "my_first(%)",
				   scope_term(m, t, found)));
	return c;
}

/* SQLite's tables have a column for the number of the row, which no definition tells. */
static const struct scope_column *row_number(struct emit *m, const struct ast *column,
					     const struct scope_table **ret_table)
{
	const struct ast *qualifier = ast_find(column, AST_QUALIFIER);
	const struct scope_table *t = m->scope ? m->scope->tables : NULL;

	if (!slice_is(column->text, "rowid") && !slice_is(column->text, "_rowid_"))
		return NULL;
	while (t && (!t->columns_n || !t->columns[0].table || t->columns[0].table->is_view ||
		     (qualifier && !is_table(t, qualifier))))
		t = t->next;
	struct scope_column *c = t ? emit_memory(m, sizeof *c) : NULL;
	if (!c)
		return NULL;
	c->name = column->text;
	*ret_table = t;
	return c;
}

/* Of the columns of tables, HAVING sees those that are selected or grouped by. */
static bool is_hidden(struct emit *m, const struct scope *s, const struct ast *column,
		      const struct scope_column *found)
{
	const struct scope_table *table;

	if (!s->having || !contains(s->having, column) || in_aggregate(m, s->having, column) ||
	    found->flags & MY_FREE || (!s->keys && s->select != m->scope->select))
		return false;
	for (uint32_t i = 0; i < s->items_n; i++)
		if (s->items[i].x && s->items[i].x->kind == AST_COLUMN &&
		    slice_eq_nocase(s->items[i].x->text, found->name) &&
		    scope_column(m, s, s->items[i].x, &table) == found)
			return false;
	for (const struct ast *by = s->keys ? s->keys->first : NULL; by; by = by->next)
		if (by->first->kind == AST_COLUMN && slice_eq_nocase(by->first->text, found->name))
			return false;
	return true;
}

/* In HAVING, a column of GROUP BY goes before an item of its name. Returns that key, or NULL. */
static const struct ast *having_key(struct emit *m, const struct scope *s, const struct ast *column)
{
	const struct ast *key = NULL;

	if (!s->keys || !contains(s->having, column) || !scope_count(s, column) ||
	    in_aggregate(m, s->having, column))
		return NULL;
	for (const struct ast *by = s->keys->first; by; by = by->next) {
		const struct ast *x = by->first;
		if (x->kind != AST_COLUMN || !slice_eq_nocase(x->text, column->text) ||
		    (!x->first && scope_count(s, x) != 1))
			continue;
		if (key && !full_group_is_same(key, x))
			return NULL;
		key = x;
	}
	return key;
}

static void unknown(struct emit *m, const struct ast *column)
{
	const struct ast *table = ast_find(column, AST_QUALIFIER),
			 *database = table ? ast_find(table, AST_QUALIFIER) : NULL;
	struct slice none = slice_str(""), t = table ? table->text : none,
		     d = database ? database->text : none;
	const char *clause = scope_clause_name(scope_clause(m));

	emit_fail(m, 1054, "42S22", "Unknown column '%.*s%s%.*s%s%.*s' in '%s'", (int)d.n,
		  (const char *)d.p, d.n ? "." : "", (int)t.n, (const char *)t.p, t.n ? "." : "",
		  (int)column->text.n, (const char *)column->text.p, clause);
}

const struct scope_column *scope_local(const struct emit *m, const struct ast *name,
				       const struct scope_table **ret_table)
{
	/* A trigger's variables are not visible in a view or an inlined function
	 * (function_body.c). */
	bool is_outside = m->views || name->flags & AST_F_LOCAL;

	for (const struct scope_table *t = is_outside ? NULL : m->locals; t; t = t->next) {
		if (!slice_eq_nocase(t->name, name->first ? name->first->text : slice_str("")))
			continue;
		for (uint32_t i = 0; i < t->columns_n; i++) {
			if (slice_eq_nocase(t->columns[i].name, name->text)) {
				*ret_table = t;
				return &t->columns[i];
			}
		}
	}
	return NULL;
}

const struct scope_column *scope_find(struct emit *m, const struct ast *column,
				      const struct scope_table **ret_table,
				      const struct scope_item **ret_item)
{
	bool qualified = ast_find(column, AST_QUALIFIER) != NULL;

	*ret_table = NULL;
	*ret_item = NULL;
	const struct scope_column *local = scope_local(m, column, ret_table);
	if (local)
		return local;
	for (const struct scope *s = m->scope; s && emit_ok(m); s = s->outer) {
		const struct ast *key = qualified ? NULL : having_key(m, s, column);
		if (s->items_first && !qualified && !key)
			*ret_item = scope_item(m, s, column);
		if (*ret_item)
			return NULL;
		const struct scope_column *found =
			scope_column(m, s, key ? key : column, ret_table);
		if (found && is_hidden(m, s, column, found))
			continue;
		if (found && s->grouped && !m->function_limit)
			return in_group(m, s, column, *ret_table, found);
		if (found || !emit_ok(m))
			return found;
		if (!s->items_first && !qualified)
			*ret_item = scope_item(m, s, column);
		if (*ret_item)
			return NULL;
	}
	const struct scope_column *number = row_number(m, column, ret_table);
	if (!number)
		unknown(m, column);
	return number;
}
