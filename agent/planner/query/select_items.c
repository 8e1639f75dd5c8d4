/* The items of a SELECT, and their conversion for what surrounds it. */
#include "agent/planner/ddl/view_names.h"
#include "agent/planner/dump/dump_rows.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/union.h"
#include "common/mysql/number.h"

#include <string.h>

#define COLUMNS_MAX 2000

static struct slice without_leading_space(struct slice name)
{
	while (name.n && *name.p <= ' ')
		name = slice_from(name, 1);
	return name;
}

static struct slice whole_name(const struct emit *m, const struct ast *x)
{
	/* A call that planner.c has replaced by its result keeps its text as the name. */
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
			return without_leading_space(x->first->text);
		return slice_of(m->sql.p + x->at, x->n);
	case AST_TEXT:
		return without_leading_space(x->text);
	default:
		return slice_of(m->sql.p + x->at, x->n);
	}
}

/* As in MySQL, a name ends at a zero byte, which would end SQLite's whole statement. */
struct slice select_name(const struct emit *m, const struct ast *x)
{
	struct slice name = whole_name(m, x);
	const uint8_t *zero = name.n ? memchr(name.p, 0, name.n) : NULL;

	return zero ? slice_of(name.p, (size_t)(zero - name.p)) : name;
}

bool select_is_column(const struct ast *item, struct slice alias, struct slice name)
{
	return item && item->kind == AST_COLUMN && slice_eq_nocase(item->text, name) &&
	       slice_eq_nocase(alias, name);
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
	d.computed = scope_is_computed(c);

	struct scope_seen origin = scope_origin(table, c);
	d.origin_table = origin.table;
	d.origin = origin.column;
	return d;
}

static void *grown(struct select *s, const void *old, size_t size_bytes)
{
	void *all = emit_memory(s->m, s->room * size_bytes);

	return all && s->n ? memcpy(all, old, s->n * size_bytes) : all;
}

/* Appends an item. The arrays grow, since a star expands to an unknown number of items. */
static bool append(struct select *s, const struct ast *x, struct slice name, struct typed t)
{
	if (s->n == s->room) {
		s->room = s->room ? s->room * 2 : ast_count(ast_find(s->x, AST_ITEMS));
		s->items = grown(s, s->items, sizeof *s->items);
		s->resolved = grown(s, s->resolved, sizeof *s->resolved);
		s->values = grown(s, s->values, sizeof *s->values);
		s->columns = grown(s, s->columns, sizeof *s->columns);
	}
	if (!s->items || !s->resolved || !s->values || !s->columns) {
		s->n = s->room = 0;
		return false;
	}
	s->items[s->n] = (struct scope_item){.name = name, .x = x, .scope = &s->scope};
	s->resolved[s->n] = s->values[s->n] = t;
	s->n++;
	return true;
}

void select_add_key(struct select *s, const struct ast *x, const struct term *key)
{
	append(s, x, slice_str(" key"), typed_of(MY_UNKNOWN));
	term_add(s->m, s->extra, TERM(s->m, ", %", key));
}

/* --- conversions --- */

/* Converts an item to the type of the UNION's column. */
static struct typed united(struct emit *m, struct typed t, struct my_type all)
{
	struct typed string = {.type = all};

	if (t.quotient && all.base == MY_DECIMAL)
		t.type.scale = all.scale;
	if (t.type.base > MY_NULL && my_type_binary(all) && !my_type_binary(t.type))
		return VALUE(m, string, "my_as_binary(%)", collate_bytes(m, convert_to_text(m, t)));
	if (t.type.base >= MY_NULL && my_type_text(all) && !typed_is_text(t)) {
		t = convert_to_text(m, t);
		return VALUE(m, string, my_type_number(t.type) ? "my_concat(%)" : "%", t);
	}
	if (union_widens(t.type, all)) {
		t.quotient = false; /* a double has all its digits */
		t.term = TERM(m, typed_is_single(t) ? "my_single(%)" : "my_double(%)",
			      convert_settle(m, t));
		t.bare = t.digits = false;
		return all.scale < MY_SCALE_NONE ? VALUE(m, t, "my_round(%,%)", t, all.scale) : t;
	}
	if (my_type_moment(t.type) && my_type_moment(all) && all.base != MY_DATE &&
	    (t.type.base == MY_DATE || t.type.scale != all.scale ||
	     (t.type.base == MY_TIME && all.base != MY_TIME)))
		t.term = clock_as(m, all.base == MY_TIME ? t : clock_date(m, t), all);
	return t;
}

/* The later rows of a recursive query get the types of the first. Strings may still grow. */
static struct typed narrowed(struct emit *m, struct typed t, struct my_type to)
{
	struct typed r = {.type = to, .coercion = t.coercion};
	bool finer =
		t.type.base >= MY_DECIMAL && t.type.base <= MY_DOUBLE && t.type.scale > to.scale;

	if (m->function_limit || m->older)
		return t;
	if (finer && my_type_whole(to))
		return VALUE(m, r, "my_signed(%)", t);
	if (finer && to.base == MY_DECIMAL)
		return VALUE(m, r, "my_as_decimal(%,%,%)", t, DIGITS_MAX, to.scale);
	if (t.type.base <= MY_NULL || to.base == MY_JSON)
		return t;
	if (my_type_text(to) && typed_is_text(t))
		collate_copy(&t, r);
	else if (my_type_text(to) && !my_type_binary(t.type))
		return VALUE(m, r, "my_as_char(%)", convert_to_text(m, t));
	if (my_type_whole(to) && typed_is_text(t))
		return VALUE(m, r, "my_signed(%)", t);
	if (!my_type_moment(to) || t.type.base == to.base)
		return t;
	t = VALUE(m, r,
		  to.base == MY_DATE   ? "my_date(%)"
		  : to.base == MY_TIME ? "my_time(%)"
				       : "my_datetime(%)",
		  t);
	return to.base == MY_DATE ? t : typed_with(r, clock_as(m, t, to));
}

/* Equal numbers can be an integer, a real, bytes or strings of different scales. Where SQLite looks
 * for equal rows they need one form. */
static struct typed in_one_form(const struct select *s, struct typed t, const struct my_type *all)
{
	struct emit *m = s->m;
	bool compared = all && s->wish.compared;
	struct my_type type = compared ? *all : t.type;
	bool unifies = !m->function_limit && union_has_forms(type) &&
		       (compared || (s->x->flags & AST_F_DISTINCT && typed_is_long(t)));

	if (s->wish.compared && t.type.base == MY_FLOAT && t.bare)
		t.term = TERM(m, "my_single(%)", t);
	else if (unifies && type.open_scale && !typed_is_kept(t))
		t.term = TERM(m, "my_number(%)", t);
	else if (unifies && !type.open_scale)
		t.term = TERM(m, "my_exact(my_fixed(%,%))", t, type.scale);
	else if (t.bare && t.column && all && union_has_forms(*all))
		t.term = TERM(m, "+%",
			      t); /* or its affinity would convert the other parts' decimals */
	else
		return t;
	t.bare = false;
	return t;
}

/* Strings that differ may be equal by their collation. */
static const char *collation_of_item(const struct select *s, struct typed t,
				     const struct my_type *all)
{
	struct typed compared = t;

	if (!(s->x->flags & AST_F_DISTINCT || s->wish.compared) || !typed_is_text(t))
		return "";
	compared.bare &= !s->wish.compared; /* other parts may have trailing spaces */
	if (s->wish.compared && all)
		collate_copy(&compared, (struct typed){.type = *all});
	if (compared.type.collation != t.type.collation)
		compared.coercion = 0; /* whatever its column is declared with */
	return collate_order(compared);
}

/* Whether only HAVING or ORDER BY has aggregates. They make one group of all rows, but SQLite needs
 * an aggregate among the items for that. */
static bool only_having_groups(const struct select *s)
{
	return !ast_find(s->x, AST_GROUP) && outer_is_grouped(s) &&
	       !select_aggregates(ast_find(s->x, AST_ITEMS));
}

/* A binary string can be text for SQLite, which never equals the blobs that a column is compared
 * with. */
static struct typed as_bytes(const struct select *s, struct typed t)
{
	struct emit *m = s->m;
	bool marked = typed_is_text(t) && t.coercion == 0 && t.type.collation == COLLATION_BINARY;

	if (m->function_limit || m->older || !(s->wish.named || s->wish.united) ||
	    !(marked || (my_type_binary(t.type) && !t.bare)))
		return t;
	t.type.base = marked ? MY_VARBINARY : t.type.base;
	return VALUE(m, t, "CAST(% AS BLOB)", t);
}

/* Adds an item to the list and returns its value. `all`: the type of a UNION's column, or NULL. */
static struct typed add_to_list(struct select *s, uint32_t i, const struct my_type *all)
{
	struct emit *m = s->m;
	struct typed t = all ? united(m, s->resolved[i], *all) : s->resolved[i];
	struct slice name = s->items[i].name;

	if (!(s->wish.merged && t.quotient))
		t = convert_settle(m, t);
	if (i < s->wish.first_n)
		t = narrowed(m, t, s->wish.first[i].type);
	t = as_bytes(s, in_one_form(s, t, all));
	if (dump_rows_is_query(m, s->x))
		t = dump_rows_checked(m, t);
	if (s->wish.only && s->scope.tables && !outer_is_grouped(s)) {
		m->beside = true;
		t.term = TERM(m, "my_only(%)%", t, outer_tie(m));
		m->beside = false;
	}
	if (i == 0 && only_having_groups(s))
		t.term = TERM(m, "iif(count(*)<0,NULL,%)", t);

	/* SQLite names a column after itself; everything else needs an alias. */
	bool has_name = t.term == s->resolved[i].term && t.column && t.bare && !t.column->slot &&
			slice_eq_nocase(name, t.column->name);
	const struct term *alias = s->wish.rolled ? TERM(m, " AS `%`", i + 1)
				   : s->wish.named && !has_name
					   ? TERM(m, " AS %", term_name(m, name))
					   : NULL;
	term_add(m, s->list, TERM(m, "%%%", t, collation_of_item(s, t, all), alias));
	return t;
}

void select_convert(struct select *s, const struct plan_column *united)
{
	term_clear(s->list);
	for (uint32_t i = 0; i < s->n; i++)
		add_to_list(s, i, &united[i].type);
}

/* --- resolving --- */

/* What mysql_compat adds to the description of item i. */
static void describe_as_mysql(struct select *s, uint32_t i, struct typed t)
{
	const struct ast *x = s->items[i].x;

	s->columns[i].merged = i ? s->columns[0].merged : select_merges(s->x);
	/* MySQL's temporary tables turn it into an ordinary integer. */
	if (x->kind == AST_CALL && call_is(x, "YEAR") && !(s->x->flags & AST_F_DISTINCT) &&
	    !ast_find(s->x, AST_GROUP))
		s->columns[i].sent = MY_YEAR;
	else if (my_type_whole(t.type) && !t.declared)
		s->columns[i].sent = MY_BIGINT;
}

static void add_item(struct select *s, const struct ast *x, struct slice name, struct typed t)
{
	const struct ast *given = s->wish.names ? s->wish.names->first : NULL;
	uint32_t i = s->n;

	for (uint32_t k = 0; k < i && given; k++)
		given = given->next;
	if (!append(s, x, given ? given->text : name, t))
		return;
	t = s->values[i] = add_to_list(s, i, NULL);
	s->items[i].type = t.type;
	s->columns[i] = describe(s->items[i].name, &t);
	if (s->m->c->session->variables->defaults.compat)
		describe_as_mysql(s, i, t);
	s->columns[i].quotient = t.quotient;
	s->columns[i].fraction = t.fraction;
	s->columns[i].has_hex = t.has_hex;
	s->columns[i].dumped = dump_rows_is_query(s->m, s->x);
}

/* The place of the next item in GROUP BY, if that has its name or position; else UINT32_MAX. */
static uint32_t key_place(const struct select *s, struct slice name)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	uint32_t i = 0;

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next, i++) {
		const struct ast *key = by->first;
		if (key->kind == AST_INTEGER ? number_read_int(key->text) == s->n + 1
					     : key->kind == AST_COLUMN && !key->first &&
						       slice_eq_nocase(key->text, name) &&
						       scope_count(&s->scope, key) != 1)
			return i;
	}
	return UINT32_MAX;
}

static void add_expression(struct select *s, const struct ast *item, struct slice name)
{
	const struct ast *x = item->kind == AST_ALIAS ? item->first : item;
	const struct ast *grouped = s->scope.grouped;
	uint32_t key = key_place(s, name);

	/* A GROUP BY key is not an aggregate: its columns have the values of the input rows. */
	if (key != UINT32_MAX)
		s->scope.grouped = NULL;
	struct typed t = parameter_passed(s->m, resolve(s->m, x));
	s->scope.grouped = grouped;
	if (item->kind == AST_COLUMN && t.column && t.column->keeps_name)
		name = emit_keep(s->m, t.column->name);
	add_item(s, x, name,
		 key != UINT32_MAX && key >= s->scope.keys_n ? rollup_total(s->m, t) : t);
}

static void add_column(struct select *s, const struct ast *star, const struct scope_table *table,
		       const struct scope_column *column)
{
	struct ast *x = scope_column_node(s->m, table, column, star);

	if (column->flags & MY_INVISIBLE || !x)
		return;
	if (s->scope.grouped)
		add_expression(s, x, column->name);
	else
		add_item(s, x, column->name,
			 convert_decode(s->m, resolve_column(s->m, table, column)));
}

static void add_star(struct select *s, const struct ast *x)
{
	const struct ast *of = ast_find(x, AST_QUALIFIER);
	bool found = false;

	for (uint32_t i = 0; i < s->scope.seen_n && !of; i++)
		add_column(s, x, s->scope.seen[i].table, s->scope.seen[i].column);
	if (s->scope.seen && !of)
		return;
	for (const struct scope_table *t = s->scope.tables; t; t = t->next) {
		if (of && !scope_same_table(t->name, of->text))
			continue;
		if (of && of->first && s->m->d->attached_n &&
		    !slice_eq_nocase(t->database, of->first->text))
			continue;
		found = true;
		for (uint32_t i = 0; i < t->columns_n; i++)
			add_column(s, x, t, &t->columns[i]);
	}
	if (!found && of)
		emit_fail(s->m, 1051, "42S02", "Unknown table '%.*s'", (int)of->text.n,
			  (const char *)of->text.p);
	else if (!found)
		emit_fail(s->m, 1096, "HY000", "No tables used");
}

void select_items(struct select *s)
{
	/* SQLite would refuse too, but only after each name has been searched for in a huge list.
	 */
	if (ast_count(ast_find(s->x, AST_ITEMS)) > COLUMNS_MAX)
		emit_fail(s->m, 1117, "HY000", "Too many columns in result set: the limit is %d",
			  COLUMNS_MAX);
	s->n = 0;
	term_clear(s->list);
	s->scope.listing = true;
	for (const struct ast *x = ast_find(s->x, AST_ITEMS)->first; x && emit_ok(s->m);
	     x = x->next) {
		uint32_t before = s->n;
		s->scope.items = s->items;
		s->scope.items_n = x->kind == AST_STAR ? 0 : s->n;
		if (x->kind != AST_STAR) {
			add_expression(s, x, select_name(s->m, x));
			continue;
		}
		add_star(s, x);
		if (s->n > before)
			view_names_star(s->m, x, s->items + before, s->n - before);
	}
	s->scope.items_n = 0;
	s->scope.listing = false;
	if (s->wish.names)
		select_check_names(s->m, s->wish.names, s->n);
}

void select_check_names(struct emit *m, const struct ast *names, uint32_t columns_n)
{
	if (ast_count(names) != columns_n)
		emit_fail(m, m->views ? 1353 : 4002, "HY000",
			  "SELECT list and column names list have different column counts");
}
