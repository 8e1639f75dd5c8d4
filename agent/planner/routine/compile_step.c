/* The expression of each kind of step. */
#include "agent/planner/routine/compile_state.h"

#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/cascade.h"

#define NO_DATA "'" CONDITION(1329, "02000") "No data - zero rows fetched, selected, or processed'"

struct term *compile_effects(struct emit *m)
{
	struct term *list = term_list(m, " THEN NULL WHEN ");

	term_add(m, list, term_number(m, 0));
	return list;
}

const struct term *compile_in_order(struct emit *m, const struct term *effects,
				    const struct term *last)
{
	return TERM(m, "CASE WHEN % THEN NULL ELSE % END", effects,
		    last ? last : term_word(m, "NULL"));
}

static const struct term *discarded(struct emit *m, const struct ast *x)
{
	return TERM(m, "nullif(typeof(%)='',0)", resolve_value(m, x));
}

/* --- assignments --- */

const struct term *compile_value(struct emit *m, const struct ast *x,
				 const struct my_column *variable)
{
	static const struct my_table none;
	size_t at = m->out->len;

	if (!x)
		return term_word(m, "NULL");
	if (!m->locals) /* a literal must not fail before the function is called */
		return stored_resolve(m, x, &none, variable, 1);
	bool strict = m->strict;
	m->strict = !m->lax;
	emit_stored(m, x, &none, variable, 1);
	m->strict = strict;
	return term_take(m, at);
}

static const struct term *set_variable(struct emit *m, uint32_t i, const struct ast *value)
{
	return TERM(m,
		    m->compiling->routine->code.handlers_n ? "my_register(my_target(%),%)"
							   : "my_register(%,%)",
		    i + 1, compile_value(m, value, &m->compiling->routine->variables[i].column));
}

static const struct term *assign(struct emit *m, const struct ast *target, const struct ast *value)
{
	const struct compiling *k = m->compiling;
	const struct scope_table *table = NULL;

	if (target->kind == AST_VARIABLE) {
		struct ast variable = *target;
		variable.next = (struct ast *)value;
		return discarded(m, &(struct ast){.kind = AST_ASSIGN, .first = &variable});
	}
	const struct scope_column *c =
		target->kind == AST_SYSTEM ? NULL : scope_local(m, target, &table);
	if (!c) {
		compile_refuse(m, "SET of a session variable");
		return NULL;
	}
	if (!table->name.n)
		return set_variable(
			m,
			(uint32_t)((const struct compiled_variable *)table - k->routine->variables),
			value);
	struct my_column column = *c->column;
	column.flags &= ~(uint32_t)MY_NOT_NULL; /* checked when the row is written */
	return TERM(m, "my_local(%,%,%)", k->frame, c - table->columns,
		    compile_value(m, value, &column));
}

const struct term *compile_assign_from(struct emit *m, const struct ast *target,
				       struct scope_column from)
{
	struct scope_table table = {.next = m->locals, .columns = &from, .columns_n = 1};

	from.name = slice_str("value "); /* no variable's name ends with a space */
	/* cppcheck-suppress autoVariables ; only for this call */
	m->locals = &table;
	const struct term *term =
		assign(m, target, &(struct ast){.kind = AST_COLUMN, .text = from.name});
	m->locals = table.next;
	return term;
}

/* To ROW_COUNT(), this effect is a statement that has changed no rows. */
static const struct term *uncounted(struct emit *m, const struct term *effect)
{
	return TERM(m, "ifnull(%,my_state('row_count',0))", effect);
}

static const struct term *set_one(struct emit *m, const struct ast *x)
{
	if (x->kind != AST_ASSIGN) {
		compile_refuse(m, "SET of a session variable");
		return NULL;
	}
	const struct term *effect = assign(m, x->first, x->first->next);
	return x->first->kind == AST_VARIABLE ? uncounted(m, effect) : effect;
}

/* SET of other variables than the routine's, and DO. */
static const struct term *each_part(struct emit *m, const struct ast *x)
{
	struct term *effects = compile_effects(m);

	for (const struct ast *part = x->first; part; part = part->next)
		term_add(m, effects,
			 x->kind == AST_SET ? set_one(m, part) : uncounted(m, discarded(m, part)));
	return compile_in_order(m, effects, NULL);
}

/* --- cursors --- */

static const struct term *cursor(struct emit *m, uint32_t i, const char *action, uint32_t n)
{
	return TERM(m, "my_cursor(%,'%',%)", i, action, n);
}

/* The effect of reading a query's rows into a cursor. */
static const struct term *fill(struct emit *m, uint32_t i, const struct ast *x,
			       struct plan_columns *ret_columns)
{
	const struct term *query = queries_resolve(m, x, ret_columns);
	struct term *adds = compile_effects(m);

	for (uint32_t k = 0; k < ret_columns->n; k++)
		term_add(m, adds, TERM(m, "my_cursor(%,'add',` %`)", i, k));
	/* Unlike count(), sum() keeps SQLite from dropping the order of the rows. */
	return TERM(m, "ifnull(%,(WITH ` rows`(%) AS MATERIALIZED (%) SELECT sum(%) FROM ` rows`))",
		    cursor(m, i, "reset", 0), term_series(m, "` %`", 0, ret_columns->n), query,
		    compile_in_order(m, adds, NULL));
}

static const struct term *fill_declared(struct emit *m, uint32_t i,
					struct plan_columns *ret_columns)
{
	const struct code_name *name = &m->compiling->routine->code.names[i];

	compile_scope(m, name->from);
	const struct term *term = fill(m, i, name->x, ret_columns);
	compile_scope(m, m->compiling->at);
	return term;
}

/* The effects of assigning the cursor's current row. */
static struct term *take_row(struct emit *m, uint32_t i, struct plan_columns *columns,
			     const struct ast *target)
{
	struct term *effects = compile_effects(m);

	for (uint32_t k = 0; k < columns->n && emit_ok(m); k++) /* names may repeat */
		columns->columns[k].name = term_print(m, term_number(m, k));
	const struct scope_table *row =
		emit_ok(m) ? scope_of_columns(m, columns, slice_str("")) : NULL;
	for (uint32_t k = 0; target && emit_ok(m); target = target->next, k++) {
		struct scope_column from = row->columns[k];
		from.as = term_print(m, cursor(m, i, "value", k));
		term_add(m, effects, compile_assign_from(m, target, from));
	}
	return effects;
}

static const struct term *if_open(struct emit *m, uint32_t i, const struct term *then)
{
	return TERM(m, "iif(%,%," FAIL(1326, "24000", "Cursor is not open") ")",
		    cursor(m, i, "is open", 0), then);
}

static const struct term *open_cursor(struct emit *m, uint32_t i)
{
	return TERM(m,
		    "CASE WHEN % THEN " FAIL(
			    1325, "24000", "Cursor is already open") " WHEN % THEN NULL ELSE % END",
		    cursor(m, i, "is open", 0), fill_declared(m, i, &(struct plan_columns){0}),
		    cursor(m, i, "open", 0));
}

static const struct term *fetch(struct emit *m, uint32_t i, const struct ast *x)
{
	struct plan_columns columns = {0};

	fill_declared(m, i, &columns);
	if (columns.n != ast_count(x))
		return if_open(
			m, i,
			term_word(m, FAIL(1328, "HY000", "Incorrect number of FETCH variables")));
	return if_open(m, i,
		       TERM(m, "iif(%,%,my_fail(" NO_DATA "))", cursor(m, i, "next", columns.n),
			    compile_in_order(m, take_row(m, i, &columns, x->first), NULL)));
}

static const struct term *select_into(struct emit *m, const struct ast *x)
{
	uint32_t i = m->compiling->routine->code.names_n;
	struct plan_columns columns = {0};

	m->strict = !m->lax && !ast_find(x, AST_FROM); /* conditions are never strict */
	const struct term *rows = fill(m, i, x, &columns), *next = cursor(m, i, "next", columns.n);

	if (columns.n != ast_count(code_into(x)))
		emit_fail(m, 1222, "21000",
			  "The used SELECT statements have a different number of columns");
	return TERM(m,
		    "CASE WHEN % THEN NULL WHEN NOT % THEN "
		    "ifnull(my_state('row_count',0),my_state('warning'," NO_DATA
		    ")) WHEN % THEN NULL "
		    "WHEN % THEN " FAIL(
			    1172, "42000",
			    "Result consisted of more than one row") " ELSE "
								     "my_state('row_count',1) END",
		    rows, next, take_row(m, i, &columns, code_into(x)->first), next);
}

/* --- statements --- */

static bool is_assignable(const struct emit *m, const struct ast *x)
{
	const struct compiling *k = m->compiling;
	const struct scope_table *table = NULL;

	if (x->kind != AST_COLUMN || !scope_local(m, x, &table))
		return x->kind == AST_VARIABLE;
	return !table->name.n || (table == k->routine->rows && k->trigger->time == W_BEFORE);
}

static const struct term *call(struct emit *m, const struct ast *x)
{
	struct term *effects = compile_effects(m);
	const struct compiled_routine *r = NULL;

	term_add(m, effects, compile_call(m, x, &r));
	const struct ast *parameter = r ? ast_find(r->code.create, AST_PARAMETER) : NULL,
			 *argument = called_arguments(x);
	for (uint32_t i = 0; r && argument;
	     i++, argument = argument->next, parameter = parameter->next) {
		struct scope_column from = r->variables[i].seen;
		from.as = term_print(m, TERM(m, "my_returned(%)", i + 1));
		if (parameter->word == W_IN)
			continue;
		if (is_assignable(m, argument))
			term_add(m, effects, compile_assign_from(m, argument, from));
		else
			emit_fail(m, 1414, "42000",
				  "OUT or INOUT argument %u for routine %s.%.*s is not a variable "
				  "or NEW pseudo-variable in BEFORE trigger",
				  i + 1, m->compiling->catalog->database, NAME(x->text));
	}
	return compile_in_order(m, effects,
				term_word(m, "my_state('row_count',max(my_state('row_count'),0))"));
}

static const struct term *write_rows(struct emit *m, const struct ast *x)
{
	struct compiling *k = m->compiling;
	size_t at = m->out->len;

	if (!k->trigger) {
		compile_refuse(m, "writes");
		return NULL;
	}
	m->strict = !stored_lax(m, x);
	m->d->ids = IDS_NONE;
	m->d->gives_id = false;
	m->d->parents = x->kind == AST_DELETE;
	const struct term *direct = program_begin_write(m, x);
	program_put_write(m, x,
			  term_print(m, TERM(m, "my_running(%)", term_text(m, k->trigger->name))));
	k->statements = emit_take(m, at);
	k->kind = m->d->ids == IDS_NUMBERED && !m->d->gives_id ? "write numbered"
		  : m->d->parents			       ? "write parents"
							       : "write";
	return direct ? direct : term_word(m, "NULL");
}

static const struct term *statement(struct emit *m, const struct ast *x)
{
	if (x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE)
		return write_rows(m, x);
	if (x->kind == AST_SET || x->kind == AST_DO)
		return each_part(m, x);
	if (x->kind == AST_INVOKE)
		return call(m, x);
	if (code_into(x))
		return select_into(m, x);
	if (emit_ok(m))
		m->rc = code_check_nested(x, m->compiling->trigger ? W_TRIGGER : W_FUNCTION, m->e);
	compile_refuse(m, "this statement");
	return NULL;
}

/* --- control --- */

/* The first test of a CASE evaluates its value once, and chooses among all branches. */
static const struct term *choose(struct emit *m, const struct ast *with)
{
	const struct code *c = &m->compiling->routine->code;
	struct ast operand = {.kind = AST_OPERAND, .first = (struct ast *)with}, *last = &operand;
	uint32_t at = m->compiling->at;

	for (uint32_t i = 0; i < at; i++)
		if (c->steps[i].with == with)
			return term_word(m, "NULL");
	for (; at < c->steps_n && c->steps[at].with == with; at = c->steps[at].to) {
		struct ast *when = emit_memory(m, 3 * sizeof *when);
		if (!when)
			return NULL;
		when[0] = (struct ast){.kind = AST_WHEN, .first = &when[1]};
		when[1] = *c->steps[at].x;
		when[1].next = &when[2];
		when[2] = (struct ast){.kind = AST_INTEGER,
				       .text = term_print(m, term_number(m, at + 2))};
		last = last->next = when;
	}
	const struct ast all = {.kind = AST_CASE, .first = &operand};
	return TERM(m, "ifnull(%,%)", resolve_value(m, &all), at + 1);
}

const struct term *compile_step(struct emit *m, const struct code_step *s)
{
	const struct compiled_routine *r = m->compiling->routine;

	switch (s->kind) {
	case CODE_RUN:
		return statement(m, s->x);
	case CODE_SET:
		return set_variable(m, s->to, s->x);
	case CODE_ASSIGN:
		return set_one(m, s->x);
	case CODE_JUMP:
	case CODE_RESUME:
		return s->to == CODE_NONE ? compile_resume(m) : term_number(m, s->to + 1);
	case CODE_UNLESS:
		return s->with ? choose(m, s->with)
			       : TERM(m, "iif(%,NULL,%)", resolve_test(m, s->x), s->to + 1);
	case CODE_OPEN:
		return open_cursor(m, s->to);
	case CODE_FETCH:
		return fetch(m, s->to, s->x);
	case CODE_CLOSE:
		return if_open(m, s->to, cursor(m, s->to, "reset", 0));
	case CODE_FORGET:
		return cursor(m, s->to, "reset", 0);
	case CODE_SIGNAL:
		return compile_signal(m, s->x);
	case CODE_DIAGNOSE:
		return compile_diagnostics(m, s->x);
	case CODE_RETURN:
		return TERM(m, "ifnull(my_register(0,%),0)",
			    compile_value(m, s->x, &r->variables[r->code.params_n].column));
	case CODE_NO_CASE:
		return term_word(m, FAIL(1339, "20000", "Case not found for CASE statement"));
	default:
		compile_refuse(m, "FOR loops");
		return NULL;
	}
}
