#include "agent/store/sqlite/interpreter_state.h"

#include "agent/store/base/errors.h"
#include "agent/store/base/request.h"
#include "agent/store/functions/local.h"
#include "agent/store/functions/warned.h"
#include "agent/store/sqlite/needs.h"
#include "common/array.h"
#include "common/mysql/condition.h"
#include "common/mysql/session_notes.h"

#include <stdio.h>

#define CHECK_EVERY 32 /* steps between checks of the clock */

bool interpreter_set(struct values *v, size_t i, sqlite3_value *value)
{
	while (v->n <= i) {
		if (!ARRAY_GROW(v->all, v->n))
			return false;
		v->all[v->n++] = NULL;
	}
	sqlite3_value_free(v->all[i]);
	v->all[i] = sqlite3_value_dup(value);
	return v->all[i];
}

void interpreter_clear(struct values *v)
{
	while (v->n)
		sqlite3_value_free(v->all[--v->n]);
	free(v->all);
	v->all = NULL;
}

void interpreter_raise(sqlite3_context *context, const struct err *e, int result)
{
	struct connection *c = ((struct interpreter *)sqlite3_user_data(context))->c;

	errors_raise(context, e);
	if (e->code == ERR_TIMEOUT) {
		result = SQLITE_INTERRUPT;
	} else if (e->code != errors_code(result, e->sys_errno)) {
		c->refusal_code = e->code;
		slice_copy(slice_str(e->text), c->refusal, sizeof c->refusal);
	}
	sqlite3_result_error_code(context, result);
}

static int fail(struct activation *a, unsigned number, const char *state, const char *text)
{
	my_refuse(&a->condition, number, state, "%s", text);
	return a->condition.code = ERR_SQL;
}

/* --- statements --- */

/* Not in the connection's cache, where it could displace the statement that is running. */
static int prepare(struct connection *c, struct sql_fragment *f, const char *verb, struct err *e)
{
	struct statement_script script;
	bool internal = c->internal;

	if (f->st)
		return 0;
	char *sql = sqlite3_mprintf("%s%.*s", verb, (int)f->sql.n, (const char *)f->sql.p);
	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for a stored program");
	statement_script_init(&script, slice_str(sql));
	script.uncached = true;
	c->internal = false;
	int code = statement_next(c, &script, &f->st, &(int32_t){0}, e);
	c->internal = internal;
	statement_script_done(&script);
	sqlite3_free(sql);
	if (code || (f->st && f->st->kind <= STATEMENT_WRITE && !f->st->params_n))
		return code;
	statement_release(f->st);
	f->st = NULL;
	return err_set(e, ERR_UNSUPPORTED,
		       "a step of a stored program must be a query or write without parameters");
}

/* *ret_value is for sqlite3_value_free(), and stays as it is for NULL. */
static int evaluate(struct interpreter *in, struct interpreter_step *s, sqlite3_value **ret_value)
{
	struct activation *a = in->top;
	struct connection *c = in->c;
	int code = prepare(c, &s->expression, "SELECT ", &a->condition);

	/* Check privileges again: a name that meant a WITH query in the calling statement may mean
	 * a real table here. */
	if (!code && !a->program->trigger && c->request && c->request->sql->denied)
		code = needs_check(s->expression.st, c->request->sql->denied, &a->condition);
	if (code)
		return code;
	sqlite3_stmt *stmt = s->expression.st->stmt;
	int result = sqlite3_step(stmt);
	if (result != SQLITE_ROW && result != SQLITE_DONE) {
		a->result = result;
		code = connection_error(c, &a->condition);
	} else if (sqlite3_column_type(stmt, 0) != SQLITE_NULL &&
		   !(*ret_value = sqlite3_value_dup(sqlite3_column_value(stmt, 0)))) {
		code = err_set(&a->condition, ERR_NOMEM, "no memory for a stored program");
	}
	sqlite3_reset(stmt);
	return code;
}

/* Changes *next if the expression names a step. */
static int evaluate_jump(struct interpreter *in, struct interpreter_step *s, uint32_t *next)
{
	sqlite3_value *to = NULL;
	int code = evaluate(in, s, &to);

	if (to)
		*next = (uint32_t)sqlite3_value_int(to);
	sqlite3_value_free(to);
	return code;
}

static int write_one(struct interpreter *in, const struct interpreter_step *s,
		     struct sql_fragment *f, int64_t *changed)
{
	struct activation *a = in->top;
	struct nested_write w = {.result = SQLITE_ERROR};
	int code = prepare(in->c, f, "", &a->condition);

	if (code)
		return code;
	a->numbered = s->kind == STEP_WRITE_NUMBERED;
	code = in->write(in->write_ctx, f->st, &w, &a->condition);
	sqlite3_reset(f->st->stmt);
	if (code) {
		a->result = w.result;
		in->fatal |= !w.recoverable;
		if (s->kind == STEP_WRITE_PARENTS && w.result == SQLITE_CONSTRAINT_FOREIGNKEY)
			fail(a, 1451, "23000",
			     "Cannot delete or update a parent row: a foreign key constraint "
			     "fails");
		return code;
	}
	*changed += w.changed;
	if (a->numbered && w.first_id) {
		a->last_id = w.first_id;
		a->has_id = true;
	}
	return 0;
}

/* Exchanges *list with the changes that count as a statement's own. */
static void swap_direct(sqlite3_value **list)
{
	sqlite3_value **at = local_register(slice_str(SESSION_NOTES_DIRECT), 0), *given = *list;

	if (at) {
		*list = *at;
		*at = given;
	}
}

static int write_all(struct interpreter *in, struct interpreter_step *s)
{
	struct activation *a = in->top;
	sqlite3_value *direct = NULL;
	int64_t changed = 0;
	int code = evaluate(in, s, &direct);
	bool lists = direct;

	if (lists)
		swap_direct(&direct);
	for (uint32_t i = 0; !code && i < s->writes_n; i++)
		code = write_one(in, s, &a->program->writes[s->first_write + i], &changed);
	if (lists)
		swap_direct(&direct);
	sqlite3_value_free(direct);
	a->row_count = changed;
	return code;
}

/* --- routines --- */

static int run_step(struct interpreter *in)
{
	struct activation *a = in->top;
	struct warned_mark warnings = warned_mark();
	uint32_t next = a->at + 1, handler = 0;

	if (a->at >= a->program->steps + a->program->steps_n - a->routine)
		return err_set(&a->condition, ERR_UNSUPPORTED, "a stored program has no step %u",
			       a->at);
	struct interpreter_step *s = &a->routine[a->at];
	a->condition.detail.number = 0;
	a->result = SQLITE_ERROR;
	int code = s->writes_n ? write_all(in, s) : evaluate_jump(in, s, &next);
	bool warned =
		!code && (a->condition.detail.number || warned_since(warnings, &a->condition));
	warned_cut(warnings);
	if (code)
		a->row_count = -1;
	if (a->target)
		interpreter_set(&a->registers, a->target, NULL);
	a->target = 0;
	if (warned || (code == ERR_SQL && !in->fatal)) {
		a->condition.code = code;
		int failed = evaluate_jump(in, a->routine, &handler);
		if (failed)
			return failed;
	}
	a->at = handler ? handler : next;
	return handler ? 0 : code;
}

static int check_nesting(struct activation *a)
{
	for (const struct activation *k = a->caller; k; k = k->caller) {
		if (k->routine != a->routine)
			continue;
		if (a->routine->kind == STEP_FUNCTION)
			return fail(a, 1424, "HY000",
				    "Recursive stored functions and triggers are not allowed.");
		if (a->routine->kind == STEP_PROCEDURE)
			return fail(a, 1456, "HY000",
				    "A procedure cannot call itself in a trigger or for each row; "
				    "use a loop");
		return fail(a, 1442, "HY000",
			    "A trigger cannot change the table whose statement has fired it");
	}
	return a->depth < INTERPRETER_DEPTH_MAX
		       ? 0
		       : fail(a, 1436, "HY000", "Triggers and routines are nested too deeply");
}

static void copy_counts(struct activation *to, const struct activation *from)
{
	to->row_count = from->row_count;
	to->last_id = from->last_id;
	to->has_id = from->has_id;
}

static void leave(struct interpreter *in)
{
	struct activation *a = in->top;

	in->top = a->caller;
	in->fatal &= a->caller != NULL;
	if (a->caller && a->routine->kind == STEP_FUNCTION) /* its LAST_INSERT_ID() ends with it */
		a->caller->row_count = a->row_count;
	if (a->caller && a->routine->kind == STEP_PROCEDURE) {
		copy_counts(a->caller, a);
		interpreter_clear(&a->caller->returned);
		a->caller->returned = a->registers;
	} else {
		interpreter_clear(&a->registers);
	}
	interpreter_clear(&a->returned);
	for (size_t i = 0; i < a->cursors_n; i++)
		interpreter_clear(&a->cursors[i].rows);
	free(a->cursors);
}

void interpreter_call(sqlite3_context *context, struct loaded *p, uint32_t routine, int n,
		      sqlite3_value **arguments)
{
	struct interpreter *in = sqlite3_user_data(context);
	struct activation a = {.caller = in->top,
			       .program = p,
			       .routine = &p->steps[p->routines[routine]],
			       .at = 1,
			       .depth = in->top ? in->top->depth + 1 : 0,
			       .row_count = -1,
			       .result = SQLITE_ERROR};
	int code = check_nesting(&a);

	if (a.caller)
		copy_counts(&a, a.caller);
	/* cppcheck-suppress autoVariables ; until leave() */
	in->top = &a;
	for (int i = 0; i < n && !code; i++)
		if (!interpreter_set(&a.registers, (size_t)i + 1, arguments[i]))
			code = err_set(&a.condition, ERR_NOMEM, "no memory for a stored program");
	while (!code && a.at) {
		code = run_step(in);
		if (!code && ++in->steps % CHECK_EVERY == 0 && in->c->statement_ms_max)
			code = connection_check_time(in->c, &a.condition);
	}
	if (code)
		interpreter_raise(context, &a.condition, a.result);
	else if (a.registers.n && a.registers.all[0])
		sqlite3_result_value(context, a.registers.all[0]);
	leave(in);
}
