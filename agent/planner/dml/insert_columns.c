/* Which columns INSERT writes, and what the others get. */
#include "agent/planner/expr/constant.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"

#include <strings.h>

bool insert_is_generated(const struct my_column *c)
{
	return c->flags & (MY_STORED | MY_VIRTUAL);
}

static void take_columns(struct emit *m, struct insert *in, const struct ast *names)
{
	const struct my_table *t = in->table;
	bool *taken = emit_memory(m, t->columns_n);

	for (const struct ast *n = names->first; n && taken && emit_ok(m); n = n->next) {
		const struct ast *column = n->kind == AST_ASSIGN ? n->first : n;
		uint32_t i = my_table_column(t, column->text);
		changed_check_table(m, column, t->name, "INSERT INTO");
		if (i == UINT32_MAX) {
			emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'INSERT INTO'",
				  (int)column->text.n, (const char *)column->text.p);
		} else if (taken[i]) {
			emit_fail(m, 1110, "42000", "Column '%.*s' specified twice",
				  (int)column->text.n, (const char *)column->text.p);
		} else {
			taken[i] = true;
			in->columns[in->columns_n++] = i;
		}
	}
}

static void take_all(struct insert *in, uint32_t but_flags)
{
	in->columns_n = 0;
	for (uint32_t i = 0; i < in->table->columns_n; i++)
		if (!(in->table->columns[i].flags & but_flags))
			in->columns[in->columns_n++] = i;
}

/* The query's select list; NULL if it has a star, and so does not give the number of columns. */
static const struct ast *items_of(const struct ast *query)
{
	const struct ast *items = query ? ast_find(query, AST_ITEMS) : NULL;

	return items && !ast_find(items, AST_STAR) ? items : NULL;
}

/* Rows without a list of columns may leave out the generated ones, as in SQLite. */
static void take_unnamed(struct insert *in, const struct ast *row)
{
	take_all(in, MY_INVISIBLE | MY_STORED | MY_VIRTUAL);
	if (!row || ast_count(row) != in->columns_n)
		take_all(in, MY_INVISIBLE);
}

/* Does the first row omit the column, or give it NULL or DEFAULT? */
static bool is_left_open(const struct insert *in, const struct ast *rows, uint32_t column)
{
	const struct ast *x = rows && rows->first ? rows->first->first : NULL;

	for (uint32_t i = 0; i < in->listed_n; i++, x = x ? x->next : NULL)
		if (in->columns[i] == column)
			return x && (x->kind == AST_NULL || x->kind == AST_DEFAULT);
	return true;
}

static bool is_listed(const struct insert *in, uint32_t column)
{
	for (uint32_t i = 0; i < in->listed_n; i++)
		if (in->columns[i] == column)
			return true;
	return false;
}

/* Does SQLite fill in the column if it is omitted? It has literal defaults and the current time. */
static bool defaults_itself(const struct my_column *c)
{
	static const char now[] = "current_timestamp";

	if (c->flags & (MY_AUTO_INCREMENT | MY_FREE) || insert_is_generated(c))
		return true;
	if (constant_is_misread_default(c))
		return false;
	if (c->flags & MY_DEFAULT_IS_SQL)
		return c->type.legacy && c->value.n >= sizeof now - 1 &&
		       strncasecmp((const char *)c->value.p, now, sizeof now - 1) == 0;
	return c->flags & MY_HAS_DEFAULT ? c->value.p || !(c->flags & MY_NOT_NULL)
					 : !(c->flags & MY_NOT_NULL);
}

bool insert_names_columns(const struct ast *x)
{
	if (x->kind == AST_COLUMN)
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (insert_names_columns(child))
			return true;
	return false;
}

bool insert_is_late(struct emit *m, const struct my_column *c)
{
	struct slice sql;

	if (!(c->flags & MY_DEFAULT_IS_SQL) || define_is_now(c) || defaults_itself(c))
		return false;
	const struct ast *x = define_parse_expression(m, c->value, &sql);
	return x && insert_names_columns(x);
}

bool insert_is_given(const struct insert *in, uint32_t column)
{
	struct my_column c = in->table->columns[column];

	c.flags &= in->runs_triggers ? ~(uint32_t)MY_HAS_DEFAULT : ~0u;
	return in->given && in->given[column] && trigger_keeps_null(&c);
}

/* A query that returns no rows needs no default. */
static void refuse_missing(struct emit *m, const struct insert *in, const struct my_column *c)
{
	struct err e;
	int rc = my_refuse(&e, 1364, "HY000", "Field '%.*s' doesn't have a default value",
			   (int)c->name.n, (const char *)c->name.p);

	if (ast_find_query(in->x) && in->x == m->statement && !emit_is_legacy(m)) {
		emit_put(m, "my_fail(");
		emit_condition(m, &e);
		emit_put(m, ")");
	} else if (emit_ok(m)) {
		*m->e = e;
		m->rc = rc;
	}
}

static void put_default(struct emit *m, const struct insert *in, uint32_t column)
{
	const struct my_column *c = &in->table->columns[column];
	bool lax = m->lax;

	if (insert_is_given(in, column) && trigger_keeps_null(c)) {
		emit_put(m, "x''");
		return;
	}
	m->lax |= in->given && in->given[column];
	if (!emit_default(m, in->table, c))
		refuse_missing(m, in, c);
	else if (lax && c->flags & MY_NOT_NULL && !(c->flags & MY_HAS_DEFAULT) &&
		 c->type.base != MY_ENUM)
		emit_warning(m, 1364, "Field '%.*s' doesn't have a default value", (int)c->name.n,
			     (const char *)c->name.p);
	m->lax = lax;
}

static void add_default(struct emit *m, struct insert *in, uint32_t column)
{
	emit_put(m, ",");
	size_t at = m->out->len;

	in->columns[in->columns_n++] = column;
	put_default(m, in, column);
	insert_keep_value(m, in, column, at);
}

/* SQLite numbers the rows by an integer key, whatever its default is. */
static bool is_defaulted_key(const struct my_table *t, uint32_t column)
{
	const struct my_column *c = &t->columns[column];

	return c->value.p && !(c->flags & MY_FREE) && column == define_rowid(t);
}

/* Columns that the statement leaves out. */
static void add_defaults(struct emit *m, struct insert *in)
{
	const struct my_table *t = in->table;
	size_t at = m->out->len;

	for (uint32_t i = 0; i < t->columns_n && emit_ok(m); i++)
		if (!is_listed(in, i) &&
		    (!defaults_itself(&t->columns[i]) || is_defaulted_key(t, i)) &&
		    !insert_is_late(m, &t->columns[i]))
			add_default(m, in, i);
	/* SQLite requires at least one column in the list. */
	for (uint32_t i = 0; i < t->columns_n && in->columns_n == 0 && emit_ok(m); i++)
		if (!insert_is_generated(&t->columns[i]))
			add_default(m, in, i);
	if (emit_ok(m))
		in->defaults = emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
	buf_cut(m->out, at);
	for (uint32_t i = 0; i < t->columns_n && emit_ok(m); i++) {
		if (is_listed(in, i) || !insert_is_late(m, &t->columns[i]))
			continue;
		in->columns[in->columns_n++] = i;
		in->late_n++;
	}
}

bool insert_writes(const struct insert *in, uint32_t column)
{
	return !in->table->columns[column].sqlite.p || insert_place_of(in, column);
}

void insert_put_columns(struct emit *m, const struct insert *in)
{
	const char *between = "(";

	for (uint32_t i = 0; i < (in->rules ? in->table->columns_n : in->columns_n); i++) {
		const struct my_column *c = &in->table->columns[in->rules ? i : in->columns[i]];
		if (in->rules ? !insert_writes(in, i) : insert_is_generated(c))
			continue;
		emit_put(m, between);
		emit_name(m, c->name);
		between = ",";
	}
	if (in->closes_up && in->numbered == UINT32_MAX) {
		emit_put(m, ",");
		emit_name(m, in->table->columns[my_table_numbered(in->table)].name);
	}
	emit_put(m, ")");
}

uint32_t insert_place_of(const struct insert *in, uint32_t column)
{
	uint32_t place = 0;

	for (uint32_t i = 0; i < in->columns_n; i++) {
		place += !insert_is_generated(&in->table->columns[in->columns[i]]);
		if (in->columns[i] == column)
			return place;
	}
	return 0;
}

uint32_t insert_width(const struct insert *in)
{
	uint32_t n = in->closes_up && in->numbered == UINT32_MAX;

	for (uint32_t i = 0; i < in->columns_n; i++)
		n += !insert_is_generated(&in->table->columns[in->columns[i]]);
	return n;
}

void insert_name_rows(struct emit *m, const struct insert *in)
{
	uint32_t n = insert_width(in);

	emit_put(m, "WITH ` rows`(");
	for (uint32_t i = 1; i <= n; i++)
		emit_printf(m, i > 1 ? ",column%u" : "column%u", i);
	emit_put(m, ") AS (");
}

void insert_choose_columns(struct emit *m, struct insert *in)
{
	const struct ast *names = ast_find(in->x, AST_NAMES), *set = ast_find(in->x, AST_SET);
	const struct ast *rows = ast_find(in->x, AST_ROWS);
	uint32_t numbered = my_table_numbered(in->table);

	if (names && !names->first) /* () is no list */
		names = NULL;
	in->columns = emit_memory(m, (in->table->columns_n + 1) * sizeof *in->columns);
	if (!in->columns)
		return;
	if (names || set)
		take_columns(m, in, names ? names : set);
	else if (!rows || !rows->first || rows->first->first)
		take_unnamed(in, rows ? rows->first : items_of(ast_find_query(in->x)));
	in->listed_n = in->columns_n;
	in->numbered = UINT32_MAX;
	for (uint32_t i = 0; i < in->listed_n; i++)
		if (in->columns[i] == numbered)
			in->numbered = i;
	/* SQLite generates values for an integer primary key even without AUTO_INCREMENT. */
	bool numbers = in->numbers && is_left_open(in, rows, define_rowid(in->table));
	m->d->ids = numbered != UINT32_MAX || numbers ? IDS_NUMBERED : IDS_NONE;
	add_defaults(m, in);
}
