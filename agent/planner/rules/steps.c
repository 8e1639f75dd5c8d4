#include "agent/planner/rules/steps.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "common/mysql/collation.h"
#include "common/sql_token.h"

#include <string.h>

static bool read_before(struct rule_program *p, const struct catalog_trigger *stored,
			enum word event, struct trigger *ret)
{
	return rules_fires(p->m, stored, p->row.table) && trigger_read(p->m, stored, ret) &&
	       ret->time == W_BEFORE && ret->event == event;
}

static void generate(struct rule_program *p)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (!t->columns[i].generated.p)
			continue;
		rules_put(p, t->columns[i].generated, &t->columns[i]);
		program_set(p, i, at);
	}
}

/* In a script the body is the same SQL as in the stored trigger, with writes that know nothing of
 * the client's statement. */
static void compile(struct rule_program *p, const struct trigger *trigger)
{
	struct emit *m = p->m;
	struct plan scratch;

	rules_expand(p);
	if (!p->script) {
		program_compile(p, trigger);
		return;
	}

	struct emit inner = rules_enter(m, &scratch);
	inner.statement = trigger->body;
	inner.fires = NULL;
	inner.ctes = NULL;
	inner.alone = false;
	p->m = &inner;
	program_compile(p, trigger);
	p->m = m;
	rules_leave(m, &inner);
	m->missing = inner.missing;
	m->cause = inner.cause;
}

/* A trigger that could not be compiled fails only when it fires. Returns false for any other. */
static bool fail_as_stored(struct rule_program *p, struct slice sql)
{
	struct slice failure = marks_trigger_failure(sql);
	size_t at = p->m->out->len;

	if (!failure.p)
		return false;
	EMIT(p->m, "my_fail($s)", failure);
	program_step(p, at);
	return true;
}

/* Sets the ON UPDATE columns and runs all BEFORE triggers. */
static void run_triggers(struct rule_program *p, enum word event)
{
	const struct catalog *c = p->m->fires;
	struct trigger trigger;

	for (uint32_t i = 0; event == W_UPDATE && i < p->row.table->columns_n; i++) {
		size_t at = p->m->out->len;
		if (changed_touch(p->m, &p->row, p->old.columns, i))
			program_set(p, i, at);
	}
	for (uint32_t i = c ? c->triggers_n : 0; i-- > 0;)
		if (read_before(p, &c->triggers[i], event, &trigger) &&
		    !fail_as_stored(p, c->triggers[i].sql))
			compile(p, &trigger);

	*(event == W_INSERT ? &p->m->planned_insert : &p->m->planned_update) = p->row.table->name;
}

void steps_check(struct rule_program *p)
{
	struct emit *m = p->m;
	struct my_check c;

	for (uint32_t i = 0; rules_next_check(p->row.table, &i, &c);) {
		size_t at = m->out->len;
		rules_put(p, c.expression, NULL);
		if (m->statement->flags & AST_F_IGNORE) {
			emit_insert(m, at, "NOT ");
		} else {
			emit_wrap(m, at, "my_check(0,", ",");
			rules_put_failure(m, &c);
			emit_put(m, ")");
		}

		program_step(p, at);
	}
}

void steps_put_values(struct rule_program *p)
{
	const char *between = "SELECT ";

	for (uint32_t i = 0; i < p->row.table->columns_n; i++) {
		if (!p->row.values[i].p)
			continue;
		emit_put(p->m, between);
		emit_slice(p->m, p->row.values[i]);
		between = ",";
	}
}

static void wrap(struct rule_program *p, uint32_t column, const char *before, const char *after)
{
	size_t at = p->m->out->len;

	emit_slice(p->m, p->row.columns[column].as);
	emit_wrap(p->m, at, before, after);
	program_set(p, column, at);
}

/* Is it a string, a number or a lifted literal? Other parameters are within a conversion. */
static bool is_literal(struct slice sql)
{
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (t.kind == TOKEN_WORD || t.kind == TOKEN_QUOTED)
			return false;
	return true;
}

/* A trigger may have left NULL in a column that must not have it. */
static void require(struct rule_program *p, const bool *columns)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; columns && i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (!columns[i] || !(t->columns[i].flags & MY_NOT_NULL) || !p->row.values[i].p ||
		    is_literal(p->row.values[i]))
			continue;
		emit_name(p->m, t->columns[i].name);
		struct slice name = emit_take(p->m, at);
		EMIT(p->m, "ifnull($s,", p->row.values[i]); /* other values are converted already */
		rules_put(p, name, &t->columns[i]);
		emit_put(p->m, ")");
		program_set(p, i, at);
	}
}

/* Triggers see NULL for a missing value (trigger_keeps_null), and 0 for a missing number. */
static void run_insert_triggers(struct rule_program *p, const struct insert *in)
{
	uint32_t numbered = in->given ? my_table_numbered(in->table) : UINT32_MAX;

	for (uint32_t i = 0; i < in->table->columns_n; i++)
		if (insert_is_given(in, i))
			wrap(p, i, "nullif(", ",x'')");
	if (emit_has_mode(p->m, MODE_NO_AUTO_VALUE_ON_ZERO))
		numbered = UINT32_MAX;
	if (numbered != UINT32_MAX)
		wrap(p, numbered, "ifnull(", ",0)");
	run_triggers(p, W_INSERT);
	if (numbered != UINT32_MAX)
		wrap(p, numbered, "nullif(", ",0)");
	require(p, in->given);
}

static void mark_names(const struct my_table *t, const struct ast *x, bool *named)
{
	uint32_t column = x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;

	if (column != UINT32_MAX)
		named[column] = true;
	for (x = x->first; x; x = x->next)
		mark_names(t, x, named);
}

static void mark_expression(struct rule_program *p, struct slice text, bool *named)
{
	unsigned modes = p->m->modes;
	struct slice sql;

	p->m->modes = 0; /* as in rules_put() */
	const struct ast *x = text.p ? define_parse_expression(p->m, text, &sql) : NULL;

	p->m->modes = modes;
	if (x)
		mark_names(p->row.table, x, named);
}

/* The columns that a rule or BEFORE trigger may read or set. NULL: no memory. */
static bool *named_columns(struct rule_program *p, enum word event)
{
	const struct my_table *t = p->row.table;
	const struct catalog *c = p->m->fires;
	bool *named = emit_memory(p->m, t->columns_n);
	struct trigger trigger;
	struct my_check check;

	if (!named)
		return NULL;
	for (uint32_t i = 0; i < t->columns_n; i++)
		mark_expression(p, t->columns[i].generated, named);
	for (uint32_t i = 0; rules_next_check(t, &i, &check);)
		mark_expression(p, check.expression, named);
	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (read_before(p, &c->triggers[i], event, &trigger))
			mark_names(t, trigger.body, named);
	return named;
}

/* Without a call or a query, it does not matter when a value is evaluated, or how often. */
static bool is_inert(struct slice sql)
{
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_word(t, "SELECT") ||
		    (t.kind == TOKEN_WORD && token_is_char(token_peek(sql, at), '(')))
			return false;
	return true;
}

/* Gives a column the value from `at` on, in a register only if it needs one. */
static void assign(struct rule_program *p, uint32_t column, size_t at, bool is_read)
{
	if (p->script || !emit_ok(p->m) || is_read ||
	    !is_inert(slice_from(buf_slice(p->m->out), at)))
		program_set(p, column, at);
	else
		changed_take(p->m, &p->row, column, at);
}

void steps_take_row(struct rule_program *p, const struct insert *in, const char *form)
{
	const struct my_table *t = in->table;
	const bool *named = named_columns(p, W_INSERT);

	for (uint32_t i = 0, place = 1; named && i < in->columns_n; i++) {
		uint32_t column = in->columns[i];
		size_t at = p->m->out->len;
		if (insert_is_generated(&t->columns[column]))
			continue;
		if (in->only_row)
			emit_slice(p->m, in->only_row[column]);
		else
			emit_term(p->m, term_series(p->m, form, place++, 1));
		assign(p, column, at, named[column]);
	}
	for (uint32_t i = 0; named && i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (p->row.values[i].p || !insert_writes(in, i) || t->columns[i].generated.p)
			continue;
		emit_default(p->m, t, &t->columns[i]);
		assign(p, i, at, named[i]);
	}
}

bool steps_insert(struct rule_program *p, const struct insert *in)
{
	if (in->runs_triggers)
		run_insert_triggers(p, in);
	generate(p);
	return in->runs_triggers;
}

bool steps_update(struct rule_program *p, const struct slice *values, bool nullable)
{
	const struct my_table *t = p->row.table;
	bool *sets = emit_memory(p->m, t->columns_n);
	const bool *named = named_columns(p, W_UPDATE);
	struct my_check first;

	if (!sets || !named)
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (!values[i].p)
			continue;
		emit_slice(p->m, values[i]);
		/* require() must warn of a NULL for each row, so it must not see a constant. */
		assign(p, i, at, named[i] || !is_literal(values[i]));
	}

	/* Within an UPDATE, only a stored trigger can skip a row, and SQLite would evaluate a
	 * trigger's query only once. */
	struct fired f = rules_fired(p->m, t, W_UPDATE);
	bool skips = p->m->statement->flags & AST_F_IGNORE &&
		     rules_next_check(t, &(uint32_t){0}, &first);
	bool whole = !f.fixed && (p->script || !(skips || f.reads));
	if (whole)
		run_triggers(p, W_UPDATE);
	memset(sets, nullable, t->columns_n);
	require(p, sets);
	generate(p);
	return whole;
}
