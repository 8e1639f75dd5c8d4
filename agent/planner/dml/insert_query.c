/* INSERT … SELECT. */
#include "agent/planner/dml/enforce.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/query/select.h"

#include <stdio.h>
#include <string.h>

/* The i-th column of ` new` as the table stores it. Returns where it begins. */
static size_t put_value(struct emit *m, struct insert *in, const struct plan_column *c, uint32_t i)
{
	const struct my_column *to = &in->table->columns[in->columns[i]];
	struct my_column optional = *to;
	const struct scope_column from = {.name = to->name,
					  .inner = c->computed || c->quotient ? c : NULL};
	struct typed v = {.term = TERM(m, "` %`", i),
			  .type = c->type,
			  .not_null = c->flags & MY_NOT_NULL,
			  .quotient = c->quotient,
			  .has_hex = c->has_hex,
			  .column = c->original.n || c->quotient ? &from : NULL};
	size_t at = m->out->len;

	if (insert_is_generated(to))
		changed_refuse(m, in->table, in->columns[i]);
	/* A numeric column gets the digits that a quotient does not show. */
	if (v.quotient && v.type.base == MY_DECIMAL && my_type_number(to->type) &&
	    !(to->flags & MY_FREE))
		v.term = TERM(m, "my_exact(%)", v);
	else
		v = convert_settle(m, v);
	if (!m->function_limit && !(to->flags & MY_FREE))
		v = convert_for_column(m, v, &to->type);
	if (my_type_moment(to->type) && clock_unwanted(m) && !m->lax &&
	    m->c->session->variables->defaults.compat)
		v.column = NULL; /* it may have zero dates */
	if (insert_is_given(in, in->columns[i])) {
		optional.flags &= ~(uint32_t)MY_NOT_NULL;
		v.term = TERM(m, "ifnull(%,x'')", stored_convert(m, v, in->table, &optional, 0));
	} else {
		v.term = stored_convert(m, v, in->table, to, 0);
	}
	if (i == in->numbered && !emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO))
		v.term = TERM(m, "nullif(%,0)", v);
	emit_term(m, i == in->numbered && in->offers_ids ? TERM(m, "my_id(%)", v) : v.term);
	if (ast_find(in->x, AST_UPSERT)) {
		struct scope_column inserted = scope_column_of(in->table, to);
		inserted.as = upsert_excluded(m, to);
		insert_add_source(m, in, c, inserted);
	}
	if (in->late_n || in->checks) {
		changed_take(m, &in->row, in->columns[i], at);
		emit_slice(m, in->row.values[in->columns[i]]);
	}
	return at;
}

static void put_values(struct emit *m, struct insert *in, const struct plan_columns *c)
{
	size_t values = m->out->len, last = 0;
	bool spelled = in->spelled && !in->late_n;

	if (spelled)
		memset(in->spelled, 0, in->table->columns_n * sizeof *in->spelled);
	for (uint32_t i = 0; i < in->listed_n && emit_ok(m); i++) {
		emit_put(m, i ? "," : "");
		last = put_value(m, in, &c->columns[i], i);
		if (spelled && emit_ok(m) && buf_ok(m->out))
			in->spelled[in->columns[i]] =
				emit_keep(m, slice_of(m->out->data + last, m->out->len - last));
	}
	if (spelled && emit_ok(m))
		last = insert_put_spelled(m, in, values, "");
	if (in->checks && last && !in->late_n) {
		const struct scope scope = {.tables = &in->row.scope};
		m->scope = &scope;
		check_put(m, in->table, last);
		m->scope = NULL;
	}
	emit_slice(m, in->defaults);
	insert_put_late(m, in);
}

void insert_put_query(struct emit *m, struct insert *in, const struct ast *query,
		      const struct scope *around)
{
	struct plan_columns c = {0};

	if (in->late_n || in->checks)
		insert_begin_row(m, in);
	/* If the query reads the target, MySQL uses a temporary table, which rounds quotients. */
	bool merged = select_merges(query) && !queries_uses(query, in->table->name);
	m->scope = around;
	const struct term *rows =
		queries_resolve_as(m, query, &(struct wish){.named = true, .merged = merged}, &c);
	m->scope = NULL;
	if (emit_ok(m) && c.n != in->listed_n + in->named_n)
		emit_fail(m, 1136, "21S01", "Column count doesn't match value count at row 1");
	if (!emit_ok(m) || !buf_ok(m->out))
		return;
	bool in_step =
		(in->named_n || in->closes_up) && insert_is_in_step(m, in, term_print(m, rows));
	bool numbers = in->closes_up && in_step;
	/* If SQLite merged this with a query that sorts, it would fill the my_variable() slots
	 * before sorting. MATERIALIZED prevents that. */
	emit_term(m, TERM(m, "WITH ` new`(%) AS %(%) SELECT ", term_series(m, "` %`", 0, c.n),
			  numbers || in->named_n || (in->late_n && function_is_random(query))
				  ? "MATERIALIZED "
				  : "",
			  rows));
	/* Carry all named columns if possible (insert_source.c): the upsert then sees the query's
	 * own values, not those converted for the table. */
	bool all = in_step && m->assigned_n + in->named_n <= ASSIGNED_MAX;
	struct slice carry = all ? insert_carry(m, in, &c) : slice_str("");
	struct slice queued = in->each_row ? insert_queue_named(m, in, &c) : slice_str("");
	put_values(m, in, &c);
	if (in->closes_up)
		EMIT(m, numbers ? ",my_number(2,$t)" : ",NULL", in->table->name);
	emit_slice(m, queued);
	if (!all && !in->each_row)
		carry = insert_carry(m, in, &c);
	/* Without WHERE, ON CONFLICT would be read as a part of a join. */
	EMIT(m, " FROM ` new` WHERE 1$s", carry);
	if (numbers) /* LIMIT is evaluated before the first row */
		EMIT(m, " LIMIT iif(my_number(1,$t),-1,-1)", in->table->name);
	if (carry.n && !in_step)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'columns in ON DUPLICATE KEY "
			  "UPDATE that are not selected, if the query reads the table that is "
			  "changed or that has a trigger for INSERT'");
	if (in->numbered < in->listed_n && c.columns[in->numbered].type.base != MY_NULL)
		m->d->ids = IDS_GIVEN;
}
