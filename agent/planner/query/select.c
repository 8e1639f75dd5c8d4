#include "agent/planner/query/select.h"

#include "agent/planner/query/locking.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/from.h"
#include "agent/planner/query/union.h"
#include "common/mysql/number.h"

#include <string.h>

#define SORTED_MAX 1000 /* each is written twice; they may nest */

struct slice select_name(const struct emit *m, const struct ast *x)
{
	/* The session's answer to a call: plan.c. */
	if ((x->kind == AST_INTEGER || x->kind == AST_NULL) && x->flags & AST_F_QUOTED)
		return slice_of(m->sql.p + x->at, x->n);
	switch (x->kind) {
	case AST_NULL:
		return slice_str("NULL");
	case AST_TRUE:
		return slice_str("TRUE");
	case AST_FALSE:
		return slice_str("FALSE");
	case AST_ALIAS:
	case AST_COLUMN:
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		return x->text;
	case AST_OP: /* +1 is called 1 */
		if (x->word == S_PLUS && !x->first->next && x->first->kind <= AST_FLOAT)
			return x->first->text;
		return slice_of(m->sql.p + x->at, x->n);
	case AST_INTRODUCED:
		if (x->first->kind == AST_TEXT)
			return x->first->text;
		return slice_of(m->sql.p + x->at, x->n);
	case AST_TEXT: {
		struct slice name = x->text;
		while (name.n && *name.p <= ' ')
			name = slice_of(name.p + 1, name.n - 1);
		return name;
	}
	default:
		return slice_of(m->sql.p + x->at, x->n);
	}
}

/* What the client is told of a value. */
static struct plan_column describe(struct slice name, const struct typed *t)
{
	const struct scope_column *c = t->column;
	const struct scope_table *table = t->table;
	struct plan_column d = {.name = name,
				.type = t->type,
				.flags = t->not_null ? MY_NOT_NULL : 0,
				.coercible = typed_is_text(*t) && t->coercion > 2};

	if (t->coercion == 0 && typed_is_text(*t) && d.type.collation == COLLATION_BINARY)
		d.type.base = MY_VARBINARY; /* BINARY x */
	if (!c || !table)
		return d;
	d.original = c->column ? c->column->name : c->name;
	d.table = table->name;
	d.original_table = c->table ? c->table->name : table->name;
	d.database = c->inner ? c->inner->database : table->database;
	d.flags = c->flags;
	return d;
}

static bool has_window(const struct ast *x)
{
	if (x->kind == AST_OVER)
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (child->kind != AST_SUBQUERY && has_window(child))
			return true;
	return false;
}

bool select_merges(const struct ast *x)
{
	return x->kind == AST_SELECT && ast_find(x, AST_FROM) && !(x->flags & AST_F_DISTINCT) &&
	       !select_is_grouped(x) && !ast_find(x, AST_LIMIT) && !ast_find(x, AST_HAVING) &&
	       !has_window(ast_find(x, AST_ITEMS));
}

/* Their number is not known before, since a star stands for many. */
static bool make_room(struct select *s)
{
	uint32_t room = s->room ? s->room * 2 : 8;
	struct scope_item *items = emit_memory(s->m, room * sizeof *items);
	struct typed *values = emit_memory(s->m, room * sizeof *values);
	struct plan_column *columns = emit_memory(s->m, room * sizeof *columns);

	if (!items || !values || !columns)
		return false;
	if (s->n) {
		memcpy(items, s->items, s->n * sizeof *items);
		memcpy(values, s->values, s->n * sizeof *values);
		memcpy(columns, s->columns, s->n * sizeof *columns);
	}
	s->items = items;
	s->values = values;
	s->columns = columns;
	s->room = room;
	return true;
}

/* SQLite names a column after itself, everything else has to be told. */
static void add_item(struct select *s, const struct ast *x, const struct typed *t,
		     struct slice name)
{
	const struct ast *names = s->wish->names, *given = names ? names->first : NULL;

	for (uint32_t i = 0; i < s->n && given; i++)
		given = given->next;
	if (given)
		name = given->text;
	if (s->wish->rolled) {
		emit_printf(s->m, " AS `%u`", s->n + 1);
	} else if (s->wish->named && (!t->column || !t->plain || t->column->as.n ||
				      !scope_same_name(name, t->column->name))) {
		emit_put(s->m, " AS ");
		emit_name(s->m, name);
	}
	if (s->n == s->room && !make_room(s))
		return;
	s->items[s->n] =
		(struct scope_item){.name = name, .x = x, .type = t->type, .scope = &s->scope};
	s->values[s->n] = *t;
	s->columns[s->n++] = describe(name, t);
}

void select_add_key(struct select *s, const struct ast *x)
{
	struct typed t = typed_of(MY_UNKNOWN);

	add_item(s, x, &t, slice_str(" key"));
}

/* Do the other parts of a UNION make a text of it, or a date and time of so many digits? */
static bool becomes_text(const struct select *s, struct my_type t)
{
	return s->n < s->wish->types_n && t.base > MY_NULL && !my_type_text(t) &&
	       (my_type_text(s->wish->types[s->n]) ||
		(my_type_number(t) && my_type_binary(s->wish->types[s->n])));
}

static bool becomes_double(const struct select *s, struct my_type t)
{
	return s->n < s->wish->types_n && union_widens(t, s->wish->types[s->n]);
}

/* Equal decimals can be an integer, a real, bytes or texts of different scales. Where SQLite looks
 * for equal rows they need one form. */
static void put_one_form(struct select *s, size_t at, struct typed *t)
{
	bool united = s->wish->compared && s->n < s->wish->types_n;
	struct my_type all = united ? s->wish->types[s->n] : t->type;

	if (s->m->plain || !union_has_forms(all) ||
	    !(united || (s->x->flags & AST_F_DISTINCT && typed_is_long(*t))))
		return;
	emit_insert(s->m, at, "my_exact(my_fixed(");
	emit_printf(s->m, ",%u))", all.scale);
	t->plain = false;
}

static bool becomes_moment(const struct select *s, struct my_type t)
{
	struct my_type wanted = s->n < s->wish->types_n ? s->wish->types[s->n] : t;

	return my_type_moment(t) && my_type_moment(wanted) && wanted.base != MY_DATE &&
	       (t.base == MY_DATE || t.scale != wanted.scale ||
		(t.base == MY_TIME && wanted.base != MY_TIME));
}

bool select_aggregates(const struct ast *x)
{
	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY ||
	    x->kind == AST_OVER)
		return false;
	if (x->kind == AST_CALL && scope_is_aggregate(x))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (select_aggregates(child))
			return true;
	return false;
}

/* HAVING COUNT(*) > 0 makes one group of all rows, and so does ORDER BY COUNT(*), which SQLite
 * wants to be told by an item. */
static bool only_having_groups(const struct ast *x)
{
	return !ast_find(x, AST_GROUP) && select_is_grouped(x) &&
	       !select_aggregates(ast_find(x, AST_ITEMS));
}

/* GROUP BY its name or place? Then it is no aggregate, and has its columns as the rows do. */
static bool is_key(const struct select *s, struct slice name)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next) {
		const struct ast *key = by->first;
		if (key->kind == AST_INTEGER  ? (uint32_t)number_read_int(key->text) == s->n + 1
		    : key->kind == AST_COLUMN ? !key->first && scope_same_name(key->text, name) &&
							!scope_has(&s->scope, key)
					      : false)
			return true;
	}
	return false;
}

/* The later rows of a recursive query get the types of the first. Strings may still grow. */
static void narrow(struct emit *m, size_t at, struct typed *t, struct my_type to)
{
	if (m->plain || m->older)
		return;
	if ((to.base == MY_DECIMAL || my_type_whole(to)) && t->type.base >= MY_DECIMAL &&
	    t->type.base <= MY_DOUBLE && t->type.scale > to.scale) {
		emit_insert(m, at, my_type_whole(to) ? "my_signed(" : "my_as_decimal(");
		emit_printf(m, my_type_whole(to) ? ")" : ",%d,%u)", DIGITS_MAX, to.scale);
	} else if (to.base == MY_DATE && t->type.base == MY_DATETIME) {
		emit_wrap(m, at, "my_date(", ")");
	} else {
		return;
	}
	*t = (struct typed){.type = to, .coercion = t->coercion};
}

static void write_item(struct select *s, const struct ast *x, struct slice name)
{
	struct emit *m = s->m;
	size_t at = m->out->len;
	const struct ast *grouped = s->scope.grouped;

	if (is_key(s, name))
		s->scope.grouped = NULL;
	struct typed t = operand_write(m, x);
	bool quotient = s->wish->merged && t.quotient;
	if (t.quotient && s->n < s->wish->types_n && s->wish->types[s->n].base == MY_DECIMAL)
		t.type.scale = s->wish->types[s->n].scale;
	if (!quotient && !(t.quotient && becomes_double(s, t.type)))
		typed_settle(m, at, &t);
	s->scope.grouped = grouped;

	if (emit_ok(m) && becomes_text(s, t.type)) {
		buf_cut(m->out, at);
		t = emit_shown(m, x);
		if (my_type_number(t.type))
			emit_wrap(m, at, "my_concat(", ")");
	}
	if (becomes_double(s, t.type)) {
		struct my_type all = s->wish->types[s->n];
		emit_wrap(m, at, typed_is_single(t) ? "my_single(" : "my_double(", ")");
		if (all.scale < MY_SCALE_NONE) {
			emit_insert(m, at, "my_round(");
			emit_printf(m, ",%u)", all.scale);
		}
		t.plain = t.quotient = false;
	}
	if (s->n < s->wish->first_n)
		narrow(m, at, &t, s->wish->first[s->n].type);
	if (s->wish->compared && t.type.base == MY_FLOAT && t.plain) {
		emit_wrap(m, at, "my_single(", ")");
		t.plain = false;
	}
	put_one_form(s, at, &t);
	/* SQLite would convert the long decimals of other parts by this column's affinity. */
	if (t.plain && t.column && s->n < s->wish->types_n &&
	    union_has_forms(s->wish->types[s->n])) {
		emit_insert(m, at, "+");
		t.plain = false;
	}
	if (s->wish->rolled && rollup_is_total(s, x, name)) {
		buf_cut(m->out, at);
		emit_put(m, "NULL");
	}
	if (becomes_moment(s, t.type)) {
		struct my_type wanted = s->wish->types[s->n];
		if (wanted.base != MY_TIME)
			clock_date(m, at, &t);
		emit_insert(m, at, wanted.base == MY_TIME ? "my_time(" : "my_datetime(");
		emit_printf(m, ",%u)", wanted.scale);
	}
	if (s->wish->only)
		emit_wrap(m, at, "my_only(", ")");
	if (s->n == 0 && only_having_groups(s->x))
		emit_wrap(m, at, "iif(count(*)<0,NULL,", ")");
	/* Texts that differ in case only may be the same. */
	if ((s->x->flags & AST_F_DISTINCT || s->wish->compared) && typed_is_text(t)) {
		struct typed compared = t;
		compared.plain &= !s->wish->compared; /* other parts may have trailing spaces */
		if (s->wish->compared && s->n < s->wish->types_n)
			collate_copy(&compared, (struct typed){.type = s->wish->types[s->n]});
		if (compared.type.collation != t.type.collation)
			compared.coercion = 0; /* whatever its column is declared with */
		emit_put(m, collate_order(compared));
	}
	add_item(s, x, &t, name);
	if (quotient && emit_ok(m))
		s->columns[s->n - 1].quotient = true;
}

static void write_column(struct select *s, const struct ast *star, const struct scope_table *table,
			 const struct scope_column *column)
{
	struct ast *x = scope_column_node(s->m, table, column, star);

	if (column->flags & MY_INVISIBLE || !x)
		return;
	if (s->n)
		emit_put(s->m, ", ");
	if (s->scope.grouped || s->x->flags & AST_F_DISTINCT || s->wish->compared ||
	    s->wish->types_n) {
		write_item(s, x, column->name);
		return;
	}
	struct typed t = emit_column(s->m, table, column);
	add_item(s, x, &t, column->name);
}

static void write_star(struct select *s, const struct ast *x)
{
	const struct ast *of = ast_find(x, AST_QUALIFIER);
	bool found = false;

	for (uint32_t i = 0; i < s->scope.seen_n && !of; i++)
		write_column(s, x, s->scope.seen[i].table, s->scope.seen[i].column);
	if (s->scope.seen && !of)
		return;
	for (const struct scope_table *t = s->scope.tables; t; t = t->next) {
		if (of && !scope_same_table(t->name, of->text))
			continue;
		if (of && of->first && s->m->d->attached_n &&
		    !scope_same_name(t->database, of->first->text))
			continue;
		found = true;
		for (uint32_t i = 0; i < t->columns_n; i++)
			write_column(s, x, t, &t->columns[i]);
	}
	if (!found && of)
		emit_fail(s->m, 1051, "42S02", "Unknown table '%.*s'", (int)of->text.n,
			  (const char *)of->text.p);
	else if (!found)
		emit_fail(s->m, 1096, "HY000", "No tables used");
}

static void write_items(struct select *s)
{
	const struct ast *list = ast_find(s->x, AST_ITEMS);

	s->scope.listing = true;
	for (const struct ast *x = list->first; x && emit_ok(s->m); x = x->next) {
		if (x->kind == AST_STAR) {
			write_star(s, x);
			continue;
		}
		if (s->n)
			emit_put(s->m, ", ");
		s->scope.items = s->items;
		s->scope.items_n = s->n;
		write_item(s, x->kind == AST_ALIAS ? x->first : x, select_name(s->m, x));
	}
	s->scope.items_n = 0;
	s->scope.listing = false;
	if (s->wish->names && emit_ok(s->m)) {
		uint32_t n = ast_count(s->wish->names);
		if (n != s->n)
			emit_fail(s->m, s->m->views ? 1353 : 4002, "HY000",
				  "SELECT list and column names list have different column counts");
	}
}

/* --- WHERE and HAVING --- */

bool select_is_grouped(const struct ast *x)
{
	const struct ast *having = ast_find(x, AST_HAVING), *order = ast_find(x, AST_ORDER);

	return ast_find(x, AST_GROUP) || select_aggregates(ast_find(x, AST_ITEMS)) ||
	       (having && select_aggregates(having)) || (order && select_aggregates(order));
}

/* With MIN or MAX, or without keys, SQLite takes other columns not from a group's first row. */
static bool wants_firsts(const struct ast *x)
{
	if (x->kind == AST_SELECT && !ast_find(x, AST_GROUP))
		return true;
	if (x->kind == AST_SUBQUERY || x->kind == AST_OVER)
		return false;
	if (x->kind == AST_CALL && (scope_same_name(x->text, slice_str("MIN")) ||
				    scope_same_name(x->text, slice_str("MAX"))))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (wants_firsts(child))
			return true;
	return false;
}

static void see_groups(struct select *s)
{
	bool grouped = select_is_grouped(s->x);

	s->scope.firsts = grouped && wants_firsts(s->x);
	s->scope.keys_n = s->wish->rolled ? s->wish->keys_n : UINT32_MAX;
	if (s->scope.firsts || s->wish->rolled)
		s->scope.grouped = s->x;
}

static void write_having(struct select *s, const struct ast *having, const char *before)
{
	s->scope.having = having;
	s->scope.keys = ast_find(s->x, AST_GROUP);
	s->scope.clause = "having clause";
	emit_put(s->m, before);
	emit_truth(s->m, having->first);
	s->scope.having = NULL;
}

static void write_conditions(struct select *s)
{
	const struct ast *where = ast_find(s->x, AST_WHERE), *having = ast_find(s->x, AST_HAVING);
	/* Without groups, HAVING is a second WHERE, which knows the items' names. */
	bool second = having && !select_is_grouped(s->x);
	struct emit *m = s->m;
	size_t at = m->out->len;

	s->scope.grouped = NULL;
	s->scope.clause = "where clause";
	bool skips = locking_skips(m, s->x);
	if (!skips) /* it would count the locked rows among the first ones */
		s->first = first_of_select(s);
	if (s->first.key.table)
		first_write(m, &s->scope, &s->first, where);
	else if (where)
		range_where(m, &s->scope, where->first);
	if (where && second)
		emit_wrap(m, at, "(", ") AND (");
	s->scope.items = s->items;
	s->scope.items_n = s->n;
	s->scope.list = ast_find(s->x, AST_ITEMS);
	if (second) {
		s->scope.items_first = true;
		write_having(s, having, "");
		emit_put(m, where ? ")" : "");
	}
	if (skips) {
		if (where || second)
			emit_wrap(m, at, "(", ") AND ");
		locking_put_unlocked(m, s->x, &s->scope);
	}
	if (where || second || s->first.key.table || skips)
		emit_insert(m, at, " WHERE ");
	s->scope.items_first = false;
	sort_group(s, ast_find(s->x, AST_GROUP));
	full_group_check(s);
	see_groups(s);
	s->scope.items_first = true;
	if (having && !second)
		write_having(s, having, " HAVING ");
}

static void write_rest(struct select *s)
{
	const struct ast *first = ast_find(s->x, AST_WINDOW);

	for (const struct ast *x = first; x && x->kind == AST_WINDOW; x = x->next) {
		emit_put(s->m, x == first ? " WINDOW " : ", ");
		emit_name(s->m, x->text);
		emit_put(s->m, " AS ");
		emit_window(s->m, x);
	}
	if (s->wish->rolled || sort_has_ties(s))
		return;
	const struct ast *order = sort_wanted(s->x);
	/* The groups are sorted afterwards, so that the key's index still makes them. */
	bool shows_order = s->x == s->m->statement || ast_find(s->x, AST_LIMIT);
	if (!order && s->by_texts && shows_order)
		order = ast_find(s->x, AST_GROUP);
	sort_order(s, order);
	if (!order && shows_order && !select_is_grouped(s->x))
		sort_by_relevance(s, ast_find(s->x, AST_WHERE));
	if (!first_ends_order(s->m, &s->first) && !s->wish->unlimited)
		sort_limit(s->m, ast_find(s->x, AST_LIMIT));
}

/* --- @a := x with ORDER BY --- */

/* MySQL assigns variables in the order in which the rows are returned, SQLite would do so before it
 * sorts them. So the rows are sorted in a query within: what has been written is the items, which
 * are written again. */
static void write_sorted(struct select *s, size_t start, const struct ast *from)
{
	struct emit *m = s->m;
	struct scope tables = s->scope;
	size_t middle;

	if (m->again++ == SORTED_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT,
				"the statement assigns variables in too many sorted subqueries");
		return;
	}
	buf_cut(m->out, start);
	emit_put(m, " FROM ");
	m->scope = tables.outer;
	emit_from(m, from, &s->scope);
	m->scope = &s->scope;
	s->apart = true;
	write_conditions(s);
	write_rest(s);
	middle = m->out->len;
	emit_put(m, "SELECT ");
	sorted_write_needed(s);
	emit_turn(m, start, middle);
	emit_insert(m, start, " FROM (WITH ` rows` AS MATERIALIZED (");
	emit_put(m, ") SELECT * FROM ` rows`) AS ` sorted`");
	middle = m->out->len;
	s->n = 0;
	s->scope.items_n = 0;
	s->scope.items_first = false;
	s->scope.clause = NULL;
	emit_put(m, "SELECT ");
	write_items(s);
	emit_turn(m, start, middle);
}

/* The rowid behind a view's columns. */
static void write_row(struct select *s)
{
	const struct scope_table *t = s->scope.tables;

	emit_put(s->m, ", ");
	emit_name(s->m, t->name);
	emit_put(s->m, t->columns[0].table->is_view ? ".` row`" : "._rowid_ AS ` row`");
}

void select_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns)
{
	const struct scope *outer = m->scope;
	const struct ast *around = m->select;
	struct select s = {.m = m, .x = x, .wish = w, .scope = {.outer = outer}};
	const struct ast *from = ast_find(x, AST_FROM), *group = ast_find(x, AST_GROUP);

	if (group && group->flags & AST_F_ROLLUP && !w->rolled) {
		rollup_write(m, x, w, ret_columns);
		return;
	}
	size_t start = m->out->len;
	emit_put(m, x->flags & AST_F_DISTINCT ? "SELECT DISTINCT " : "SELECT ");
	size_t at = m->out->len;
	bool beside = m->beside;
	m->beside = false;
	m->select = x;
	bool around_rows = m->view_rows, rows = around_rows && m->views && view_is_plain(x);
	m->view_rows = rows;
	if (from && from->first) {
		emit_put(m, " FROM ");
		emit_from(m, from, &s.scope);
	}
	m->view_rows = false;
	/* The tables are needed to write what comes before them. */
	size_t middle = m->out->len;
	m->scope = &s.scope;
	see_groups(&s);
	write_items(&s);
	uint32_t keys_n = emit_ok(m) ? outer_keys(&s) : 0;
	if (w->rolled)
		rollup_keys(&s);
	if (rows && emit_ok(m))
		write_row(&s);
	if (sort_has_ties(&s) && emit_ok(m))
		sort_ranks(&s);
	if (from && emit_ok(m) && sorted_first(&s)) {
		write_sorted(&s, start, from);
	} else {
		emit_turn(m, at, middle);
		write_conditions(&s);
		write_rest(&s);
		if (sort_has_ties(&s) && emit_ok(m))
			sort_ties(&s, start);
	}
	if (keys_n && emit_ok(m))
		outer_hide_keys(&s, start, keys_n);
	m->scope = outer;
	m->select = around;
	m->nullable++; /* whatever its items are, it may have no row */
	m->beside = beside;
	m->view_rows = around_rows;
	*ret_columns = (struct plan_columns){s.columns, s.n};
}
