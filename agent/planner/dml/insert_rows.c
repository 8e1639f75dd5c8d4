/* The rows of VALUES and SET. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/enforce.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/returning.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dump/dump_rows.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/spelling.h"

#include <string.h>

#define MANY_ROWS 1000

static bool has_random_default(struct emit *m, const struct my_column *c)
{
	struct slice sql;
	const struct ast *x = c->flags & MY_DEFAULT_IS_SQL && !define_is_now(c)
				      ? define_parse_expression(m, c->value, &sql)
				      : NULL;

	return x && function_is_random(x);
}

void insert_keep_value(struct emit *m, struct insert *in, uint32_t column, size_t at)
{
	if (in->only_row && emit_ok(m) && buf_ok(m->out))
		in->only_row[column] = emit_keep(m, slice_from(buf_slice(m->out), at));
}

void insert_begin_row(struct emit *m, struct insert *in)
{
	const struct scope scope = {.tables = &in->row.scope};
	const struct my_table *t = in->table;

	if (!in->row.table && !changed_init(m, &in->row, t, t->name))
		return;
	m->scope = &scope;
	for (uint32_t i = 0; i < t->columns_n && emit_ok(m); i++) {
		size_t at = m->out->len;
		/* The row gets its number later. The rules of an older table see it as NULL. */
		if (t->columns[i].flags & MY_AUTO_INCREMENT && !t->legacy)
			emit_put(m, "0");
		else if (!t->legacy && has_random_default(m, &t->columns[i]))
			emit_put(m,
				 "my_fail('" CONDITION(
					 1235, "42000") "A value cannot refer to a column with a "
							"random default; give that column a value "
							"before it')");
		else if (!t->legacy && insert_is_generated(&t->columns[i]))
			emit_put(m, "my_fail('" CONDITION(
					    1235, "42000") "A value or default cannot refer to a "
							   "generated column')");
		else if (insert_is_generated(&t->columns[i]) || !emit_default(m, t, &t->columns[i]))
			emit_put(m,
				 t->legacy || !my_type_number(t->columns[i].type) ? "NULL" : "0");
		changed_take(m, &in->row, i, at);
	}
	m->scope = NULL;
}

void insert_put_late(struct emit *m, struct insert *in)
{
	const struct scope scope = {.tables = &in->row.scope};
	size_t last = 0;

	m->scope = in->late_n ? &scope : NULL;
	for (uint32_t i = in->columns_n - in->late_n; i < in->columns_n && emit_ok(m); i++) {
		uint32_t column = in->columns[i];
		emit_put(m, ",");
		size_t at = m->out->len;
		emit_default(m, in->table, &in->table->columns[column]);
		changed_take(m, &in->row, column, at);
		emit_slice(m, in->row.values[column]);
		insert_keep_value(m, in, column, at);
		last = at;
	}
	if (in->checks && last)
		check_put(m, in->table, last);
	m->scope = NULL;
}

static void put_number(struct emit *m, const struct insert *in, uint32_t row)
{
	if (in->packed)
		emit_put(m, "my_number(_rowid_,");
	else
		emit_printf(m, "my_number(%u,", row - in->before);
	EMIT(m, "$t)", in->table->name);
}

static void put_one(struct emit *m, struct insert *in, const struct ast *x, uint32_t at,
		    uint32_t row)
{
	const struct my_column *c = &in->table->columns[in->columns[at]];
	size_t start = m->out->len;

	if (in->packed && in->packed[at].p) {
		emit_slice(m, in->packed[at]);
	} else if (in->classes.n && !in->closes_up &&
		   dump_rows_put(m, x, c, in->classes.p[in->columns[at]])) {
		m->d->ids = at == in->numbered && row == 1 ? IDS_GIVEN : m->d->ids;
	} else if (at == in->numbered && in->closes_up) {
		put_number(m, in, row);
	} else if (at == in->numbered) {
		enum plan_ids ids = stored_numbered(m, x, in->table, c, row);
		if (in->offers_ids && ids == IDS_PARAM && m->d->records > 1)
			ids = IDS_GIVEN;
		if (row == 1 || ids == IDS_NUMBERED)
			m->d->ids = ids;
		m->d->id_param = ids == IDS_PARAM ? (uint32_t)x->number : 0;
		m->d->id_type = c->type;
	} else if (insert_is_given(in, in->columns[at]) && x->kind != AST_DEFAULT) {
		struct my_column optional = *c;
		optional.flags &= ~(uint32_t)MY_NOT_NULL;
		emit_stored(m, x, in->table, &optional, row);
		emit_wrap(m, start, "ifnull(", ",x'')");
	} else {
		emit_stored(m, x, in->table, c, row);
	}
	if (at == in->numbered && in->offers_ids && !in->closes_up)
		emit_wrap(m, start, "my_id(", ")");
}

/* Returns the x of `a = x` in INSERT … SET; any other node as it is. */
static const struct ast *value_of(const struct ast *x)
{
	return x->kind == AST_ASSIGN && x->first->kind == AST_COLUMN ? x->first->next : x;
}

/* Does the row need its columns in scope? A column name in VALUES means the value given to that
 * column earlier in the row. Defaults that name columns, and checks, need them too. */
static bool row_names(struct emit *m, const struct insert *in, const struct ast *values)
{
	uint32_t i = 0;

	for (const struct ast *x = values->first; x && i < in->listed_n; x = x->next, i++) {
		const struct ast *value = value_of(x);
		if (value->kind == AST_DEFAULT
			    ? insert_is_late(m, &in->table->columns[in->columns[i]])
			    : insert_names_columns(value))
			return true;
	}
	return in->late_n > 0 || in->checks;
}

size_t insert_put_spelled(struct emit *m, struct insert *in, size_t start, const char *between)
{
	size_t last = 0;

	buf_cut(m->out, start);
	spelling_row(m, in->table, in->spelled, (struct slice){0});
	for (uint32_t i = 0; i < in->listed_n; i++) {
		if (!in->spelled[in->columns[i]].p)
			continue;
		emit_put(m, between);
		last = m->out->len;
		emit_slice(m, in->spelled[in->columns[i]]);
		between = ",";
	}
	return last;
}

void insert_put_row(struct emit *m, struct insert *in, const struct ast *values, uint32_t row)
{
	const struct scope scope = {.tables = &in->row.scope};
	bool names = row_names(m, in, values);
	const char *between = "(";
	size_t start = m->out->len;
	size_t last = 0;
	uint32_t i = 0;

	m->next.rows_n += !m->stored;
	if (in->spelled)
		memset(in->spelled, 0, in->table->columns_n * sizeof *in->spelled);
	if (names)
		insert_begin_row(m, in);
	m->scope = names ? &scope : NULL;
	for (const struct ast *x = values->first; x && i < in->listed_n && emit_ok(m);
	     x = x->next, i++) {
		const struct ast *value = value_of(x);
		uint32_t column = in->columns[i];
		if (insert_is_generated(&in->table->columns[column])) {
			/* Dumps have values for generated columns, and turn strict mode off. */
			if (value->kind != AST_DEFAULT && value->kind != AST_NULL && !m->lax)
				changed_refuse(m, in->table, column);
			continue;
		}
		emit_put(m, between);
		between = ",";
		size_t at = m->out->len;
		put_one(m, in, value, i, row);
		if (names && !emit_is_legacy(m) && !m->locals &&
		    (function_is_random(value) || assigned_within(value)))
			changed_once(m, &in->row, at,
				     (struct changed_once){column, term_number(m, row), {0}});
		if (names) {
			changed_take(m, &in->row, column, at);
			emit_slice(m, in->row.values[column]);
			if (i == in->numbered && !in->table->legacy)
				in->row.columns[column].as = term_print(
					m, TERM(m, "ifnull(%,0)", in->row.values[column]));
		}
		if (in->spelled && emit_ok(m) && buf_ok(m->out))
			in->spelled[column] =
				emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
		insert_keep_value(m, in, column, at);
		last = at;
	}
	if (in->spelled && *between == ',')
		last = insert_put_spelled(m, in, start, "(");
	/* The checks can wrap any value of the row, so use the last one. */
	if (in->checks && last && !in->late_n)
		check_put(m, in->table, last);
	m->scope = NULL;
	if (*between == '(' && in->defaults.n) {
		emit_put(m, between);
		emit_slice(m, slice_from(in->defaults, 1));
	} else {
		emit_slice(m, in->defaults);
	}
	insert_put_late(m, in);
	if (in->closes_up && in->numbered == UINT32_MAX) {
		emit_put(m, ",");
		put_number(m, in, row);
	}
	emit_put(m, ")");
}

static bool has_query(const struct ast *x)
{
	return ast_has(x, AST_SUBQUERY) || ast_has(x, AST_EXISTS) || ast_has(x, AST_ANY);
}

static bool calculates(const struct ast *row)
{
	for (const struct ast *x = row->first; x; x = x->next)
		if (x->kind > AST_PARAM && x->kind != AST_DEFAULT)
			return true;
	return false;
}

static bool may_divide(const struct insert *in)
{
	return !in->deletes && !in->wrapped && !ast_find(in->x, AST_UPSERT) &&
	       !ast_find(in->x, AST_RETURNING) && !plan_params(in->x);
}

/* Returns the number of rows per statement; UINT32_MAX: all in one. SQLite compares each constant
 * expression of a statement with all others, so many rows with expressions are split up. */
static uint32_t share_of(const struct insert *in, const struct ast *rows)
{
	uint32_t n = ast_count(rows);
	bool whole = n < MANY_ROWS || in->table->foreigns_n || !calculates(rows->first) ||
		     !may_divide(in);

	return whole ? UINT32_MAX : n / (PLAN_STATEMENTS_MAX - 5) + 100;
}

static bool is_numbered(struct emit *m, const struct insert *in, const struct ast *x)
{
	return stored_generates_id(m, x, &in->table->columns[in->columns[in->numbered]]);
}

/* The row's value for the AUTO_INCREMENT column, or NULL. */
static const struct ast *id_of(const struct insert *in, const struct ast *row)
{
	const struct ast *x = row->first;

	for (uint32_t i = 0; x && i < in->numbered; i++)
		x = x->next;
	return x ? value_of(x) : NULL;
}

bool insert_offers_ids(struct emit *m, const struct insert *in, const struct ast *rows)
{
	const struct ast *upsert = ast_find(in->x, AST_UPSERT),
			 *row = rows ? rows->first : ast_find(in->x, AST_SET);
	bool given = false, numbered = false;

	if (!m->c->session->applications || m->statement != in->x || m->stored || m->checked ||
	    my_table_numbered(in->table) == UINT32_MAX)
		return false;
	if (ast_find(in->x, AST_RETURNING) ||
	    ast_has_named(upsert, AST_CALL, slice_str("LAST_INSERT_ID")))
		return true;
	if (!row || in->numbered == UINT32_MAX)
		return in->numbered != UINT32_MAX;

	for (; row; row = rows ? row->next : NULL) {
		const struct ast *x = id_of(in, row);
		if (!x || is_numbered(m, in, x))
			numbered = true;
		else if (x->kind < AST_PARAM || lift_is(x))
			given = true;
		else
			return x->kind != AST_PARAM || !insert_has_one_row(in);
	}
	return given && numbered;
}

/* Returns the first row, from 1, that gets a generated id; 0: none, or the INSERT cannot be split.
 * The client is told that id, so after rows with explicit ids a new statement starts there. */
static uint32_t first_numbered_row(struct emit *m, const struct insert *in, const struct ast *rows)
{
	uint32_t row = 1;

	if (in->numbered == UINT32_MAX || in->offers_ids || !may_divide(in) || m->function_limit ||
	    in->x->flags & AST_F_IGNORE)
		return 0;
	for (const struct ast *r = rows->first; r; r = r->next, row++) {
		const struct ast *x = id_of(in, r);
		if (x && is_numbered(m, in, x))
			return row;
	}
	return 0;
}

void insert_put_rows(struct emit *m, struct insert *in, const struct ast *rows)
{
	uint32_t row = 1, share = share_of(in, rows),
		 first_numbered = first_numbered_row(m, in, rows);

	in->classes = dump_rows_loading(m, in->table);
	if (first_numbered <= 1 && insert_put_packed(m, in, rows))
		return;
	emit_put(m, "VALUES");
	for (const struct ast *r = rows->first; r && emit_ok(m); r = r->next, row++) {
		if (ast_count(r) != in->listed_n)
			emit_fail(m, 1136, "21S01",
				  "Column count doesn't match value count at row %u", row);
		if (row > 1 && (row % share == 0 || row == first_numbered)) {
			returning_put(m, in->x, ast_find(in->x, AST_TABLE));
			emit_end_statement(m);
			if (row == first_numbered)
				m->d->numbers_from = m->d->statements_n + 1;
			in->before = row - 1;
			insert_begin(m, in);
			emit_put(m, "VALUES");
		} else {
			emit_put(m, row > 1 ? "," : "");
		}
		insert_put_row(m, in, r, row);
	}
}

/* Whether x asks for an id, and can be left out without losing a warning or an error. */
static bool is_placeholder(const struct emit *m, const struct ast *x)
{
	return x->kind == AST_NULL || x->kind == AST_DEFAULT ||
	       (x->kind == AST_INTEGER && slice_eq(x->text, slice_str("0")) &&
		!emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO));
}

/* Does the row leave its number to the table, and have no queries? */
static bool is_numbered_row(const struct emit *m, const struct insert *in, const struct ast *row)
{
	uint32_t i = 0;

	for (const struct ast *x = row->first; x; x = x->next, i++)
		if (has_query(x) || (i == in->numbered && !is_placeholder(m, x)))
			return false;
	return i > 0;
}

bool insert_closes_up(const struct emit *m, const struct insert *in, const struct ast *rows,
		      bool checks)
{
	uint32_t numbered = my_table_numbered(in->table);

	if (m->function_limit || in->wrapped || numbered == UINT32_MAX ||
	    define_rowid(in->table) != numbered || checks || insert_has_one_row(in) ||
	    in->x->word != W_INSERT || ast_find(in->x, AST_RETURNING) || in->columns_n == 0 ||
	    !(in->x->flags & AST_F_IGNORE || ast_find(in->x, AST_UPSERT)))
		return false;
	if (!rows)
		return in->numbered == UINT32_MAX && !in->spelled && !m->checked &&
		       m->c->session->applications;
	for (const struct ast *row = rows->first; row; row = row->next)
		if (!is_numbered_row(m, in, row))
			return false;
	return true;
}
