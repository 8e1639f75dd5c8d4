#include "agent/mysql/session/procedure.h"

#include "agent/mysql/routine/routine.h"
#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/plans.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/clock.h"
#include "common/mysql/collation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNSENT_BYTES_MAX (1u << 20) /* of results, before the next step */

/* The statement that has called a routine, set aside until that returns. */
struct suspended {
	struct suspended *outer;
	unsigned depth; /* of the routine, from 1 */
	bool function, cursor;
	uint64_t last_id; /* a function does not change it for its caller */
	uint32_t call_at; /* a function's call, in the text */
	struct lexer rest;
	size_t left;
	struct mysql_prepared *prepared;
	char database[SQL_NAMESPACE_MAX];
	char own_database[SQL_NAMESPACE_MAX]; /* the routine's */
	bool entered;		   /* the arguments are evaluated, and own_database is selected */
	char definer[ACCOUNT_MAX]; /* once `entered`; empty: the caller's privileges apply */
	struct results results;
	struct value answers[CALLS_MAX];
	uint32_t answers_n;
};

struct procedure {
	struct routines routines;
	struct suspended *top; /* one for each frame */
	uint64_t steps;
	uint64_t asked_ms;  /* when the last statement was sent */
	uint64_t looked_ms; /* last check that the client is still connected */
	uint64_t until_ms;  /* UINT64_MAX: for ever */
};

const struct routine_frame *procedure_frame(const struct procedure *p)
{
	return p ? routine_frame(&p->routines) : NULL;
}

const char *procedure_definer(const struct procedure *p)
{
	const struct suspended *at = p ? p->top : NULL;

	while (at && !(at->entered && at->definer[0]))
		at = at->outer;
	return at ? at->definer : NULL;
}

unsigned procedure_depth(const struct procedure *p)
{
	return p && p->top ? p->top->depth : 0;
}

unsigned procedure_function_depth(const struct procedure *p)
{
	const struct suspended *at = p ? p->top : NULL;

	while (at && !at->function)
		at = at->outer;
	return at ? at->depth : 0;
}

bool procedure_in_function(const struct procedure *p, unsigned *ret_depth)
{
	bool found = false;

	for (const struct suspended *at = p ? p->top : NULL; at; at = at->outer) {
		if (at->function)
			*ret_depth = at->depth - 1;
		found |= at->function;
	}
	return found;
}

/* --- the end of a call --- */

static void leave(struct mysql_session *s)
{
	struct suspended *caller = s->procedure->top;
	struct query_run *run = &s->run;

	routine_pop(&s->procedure->routines);
	memcpy(s->database, caller->database, sizeof s->database);
	if (caller->function) {
		s->last_id = caller->last_id;
		run->cursor = caller->cursor;
		transaction_leave_function(s, caller->depth);
	}
	run->at = caller->rest;
	run->left = caller->left;
	run->prepared = caller->prepared;
	ast_release(&run->results.memory);
	run->results = caller->results;
	memcpy(run->answers, caller->answers, sizeof run->answers);
	run->answers_n = caller->answers_n;
	s->procedure->top = caller->outer;
	free(caller);
}

void procedure_free(struct mysql_session *s)
{
	while (s->procedure && s->procedure->top)
		leave(s);
	free(s->procedure);
	s->procedure = NULL;
}

static void put_column(const struct mysql_session *s, uint32_t i, struct buf *names,
		       struct buf *values, struct plan *result_plan)
{
	const struct routine_frame *f = s->procedure->routines.top;
	const struct code_name *parameter = &f->code.names[i];
	struct value v = f->locals[i].value;
	char digits[DECIMAL_TEXT_MAX];

	if (parameter->type.base == MY_DECIMAL && v.type != VALUE_NULL)
		v = value_text(slice_of(digits, frame_digits(&parameter->type, v, digits)));
	value_put(values, &v);
	wire_bytes(names, parameter->name);
	wire_str(names, "");
	result_plan->columns[result_plan->columns_n++] =
		(struct plan_column){.name = parameter->name,
				     .original = parameter->name,
				     .table = f->name,
				     .original_table = f->name,
				     .database = slice_str(s->database),
				     .type = parameter->type};
}

/* The values of a prepared CALL's OUT and INOUT parameters are one more result before its OK.
 * false: no memory. */
static bool send_out(struct mysql_session *s)
{
	struct routine_frame *f = s->procedure->routines.top;
	struct held_answer converted = {0};
	struct buf names, values;
	uint32_t n = 0;
	struct err e;

	for (uint32_t i = 0; i < f->code.params_n; i++)
		n += f->targets[i].sent;
	if (n == 0)
		return true;
	struct plan result_plan = {
		.columns = ast_allocate(&f->memory, n * sizeof *result_plan.columns)};
	buf_init(&names, SQL_ANSWER_BYTES_MAX);
	buf_init(&values, SQL_ANSWER_BYTES_MAX);
	for (uint32_t i = 0; i < f->code.params_n && result_plan.columns; i++)
		if (f->targets[i].sent)
			put_column(s, i, &names, &values, &result_plan);
	struct sql_result rows = {.kind = SQL_ROWS,
				  .columns_n = n,
				  .names = rd_of(buf_slice(&names)),
				  .rows_n = 1,
				  .values = rd_of(buf_slice(&values))};
	struct client_result result = {.kind = RESULT_OUT,
				       .rows = &rows,
				       .answer = &converted,
				       .plan = &result_plan,
				       .binary = true};
	bool good = result_plan.columns && buf_ok(&names) && buf_ok(&values) &&
		    s->client->result(s, &result, &e) == 0;
	buf_done(&converted.bytes);
	buf_done(&names);
	buf_done(&values);
	return good;
}

static void end_procedure(struct mysql_session *s)
{
	struct routines *r = &s->procedure->routines;
	uint64_t affected = r->affected, last_id = r->last_id;

	if (!send_out(s)) {
		query_refuse(s, 1037, "HY001", "Out of memory for the values of OUT parameters");
		return;
	}
	leave(s);
	if (r->top) {
		s->changes = s->changes < 0 ? 0 : s->changes;
		procedure_sent(s);
		return;
	}
	procedure_free(s);
	query_succeed(s, affected, last_id);
}

/* Restarts the calling statement, which then uses the function's return value. */
static void end_function(struct mysql_session *s)
{
	struct suspended *caller = s->procedure->top;
	const struct routine_frame *f = s->procedure->routines.top;
	uint32_t i = f->code.params_n;
	struct query_run *run = &s->run;

	if (!results_keep(&caller->results, caller->call_at, &f->code.names[i].type,
			  f->locals[i].value)) {
		query_refuse(s, 1235, "42000",
			     "This version of drover doesn't yet support 'more than %d stored "
			     "functions in a statement'",
			     RESULTS_MAX);
		return;
	}
	leave(s);
	if (!s->procedure->top)
		procedure_free(s);
	run->at.p = run->at.end - run->left;
	run->purpose = FOR_QUERY;
	run->again = run->repeats = true;
}

/* --- steps --- */

static void run_statement(struct mysql_session *s, const struct routines *r)
{
	struct query_run *run = &s->run;

	s->procedure->asked_ms = clock_mono_ms();
	run->at = lexer_of(r->statement, false);
	query_reset_attempts(run);
	run->seeks_duplicate = run->cursor = false;
	if (r->wants != WANTS_ARGUMENTS)
		run->prepared = NULL;
	query_step(s);
}

static void raise_error(struct mysql_session *s, const struct routines *r)
{
	struct err error = r->error; /* without a handler, *r is freed */

	if (error.detail.number)
		query_refuse(s, error.detail.number, error.detail.state, "%s", error.text);
	else
		query_fail_err(s, &error);
}

/* Does what the interpreter has asked for. */
static void follow(struct mysql_session *s)
{
	struct routines *r = &s->procedure->routines;
	struct suspended *top = s->procedure->top;
	enum routine_next next = r->next;

	if (top && !top->entered && r->top->begun) {
		top->entered = true;
		memcpy(s->database, top->own_database, sizeof s->database);
	}
	r->next = ROUTINE_STEP;
	switch (next) {
	case ROUTINE_STEP:
		s->run.again = true;
		break;
	case ROUTINE_RUN:
		run_statement(s, r);
		break;
	case ROUTINE_FAIL:
		raise_error(s, r);
		break;
	case ROUTINE_END:
		end_procedure(s);
		break;
	case ROUTINE_RETURN:
		end_function(s);
		break;
	}
}

void procedure_next(struct mysql_session *s)
{
	struct procedure *p = s->procedure;
	uint64_t now_ms = clock_mono_ms();

	if (now_ms - p->looked_ms >= PROCEDURE_LOOK_MS) {
		p->looked_ms = now_ms;
		if (s->client->hung_up(s, true))
			return;
	}
	if (atomic_load(&s->stop)) {
		query_refuse(s, 1317, "70100", "Query execution was interrupted");
	} else if (now_ms >= p->until_ms) {
		query_refuse(s, 1969, "70100",
			     "Query execution was interrupted (max_statement_time exceeded)");
	} else if (++p->steps > PROCEDURE_STEPS_MAX) {
		query_refuse(s, 1104, "42000",
			     "The procedure was stopped after %d steps; check for an infinite loop",
			     PROCEDURE_STEPS_MAX);
	} else if (s->client->unsent_bytes(s) > UNSENT_BYTES_MAX) {
		s->state = SESSION_SENDS;
		s->run.again = true;
	} else {
		if (p->routines.top->begun && now_ms - p->asked_ms > PROCEDURE_ALONE_MS)
			routine_yield(&p->routines);
		else
			routine_step(&p->routines);
		follow(s);
	}
}

void procedure_done(struct mysql_session *s, uint64_t affected, uint64_t last_id)
{
	s->changes = (int64_t)affected;
	routine_done(&s->procedure->routines, affected, last_id);
	follow(s);
}

bool procedure_yields(const struct procedure *p)
{
	return p && p->routines.wants == WANTS_TURN;
}

bool procedure_evaluates(const struct mysql_session *s)
{
	return s->procedure && routine_evaluates(&s->procedure->routines);
}

bool procedure_rows(struct mysql_session *s, const struct sql_result *rows)
{
	if (!routine_rows(&s->procedure->routines, rows)) {
		routine_count(&s->procedure->routines, 0);
		return false;
	}
	follow(s);
	return true;
}

void procedure_sent(struct mysql_session *s)
{
	routine_sent(&s->procedure->routines);
	follow(s);
}

bool procedure_failed(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	struct procedure *p = s->procedure;

	if (!p)
		return false;
	/* No handler can keep a statement from being ended from outside. */
	bool final = number == 1317 || number == 1927 || number == 1969 || number == 3024 ||
		     s->lost || p->steps > PROCEDURE_STEPS_MAX;
	for (; p->top; leave(s)) {
		if (atomic_call_undoes(s, p->top->depth, number, state, text))
			return true;
		/* A function must not go on without the writes that a rollback has undone. */
		bool undone = number == 1213 && procedure_function_depth(p) > 0;
		if (!final && !undone && routine_handle(&p->routines, number, state, text, false)) {
			s->run.again = true;
			return true;
		}
	}
	procedure_free(s);
	return false;
}

/* --- the start of a call --- */

static struct procedure *procedure_new(struct mysql_session *s)
{
	struct procedure *p = calloc(1, sizeof *p);

	if (!p)
		return NULL;
	p->routines.variables = &s->variables;
	p->routines.warnings = &s->warnings;
	p->routines.changes = &s->changes;
	p->routines.plan = &s->run.d;
	p->routines.answer = &s->run.answer;
	p->asked_ms = p->looked_ms = clock_mono_ms();
	p->until_ms = s->variables.timeout_ms ? p->asked_ms + s->variables.timeout_ms : UINT64_MAX;
	return p;
}

static void enter(struct mysql_session *s, const struct ast *x, const struct definition *d,
		  const char *database)
{
	struct query_run *run = &s->run;
	const struct mysql_prepared *prepared = run->prepared;
	const char *definer = attributes_runs_as(&d->attributes);
	enum definer_state state = definer ? access_definer(s, definer) : DEFINER_UNKNOWN;

	if (state == DEFINER_DROPPED) {
		query_refuse(s, 1449, "HY000",
			     "The routine's definer was dropped; create the account or the routine "
			     "again");
		return;
	}
	struct suspended *caller = malloc(sizeof *caller);
	if (!caller || (!s->procedure && !(s->procedure = procedure_new(s)))) {
		free(caller);
		query_refuse(s, 1037, "HY001", "Out of memory for routines");
		return;
	}
	struct procedure *p = s->procedure;
	struct call_site site = {
		.x = x, .sql = (const char *)run->at.end - run->left, .database = database};
	if (prepared) {
		site.params = prepared->params;
		site.params_n = prepared->params_n;
		site.binary = !prepared->name[0];
		site.dynamic = !site.binary;
		/* Under EXECUTE, x is in the prepared text and not in run.at, unless the call is
		 * part of an argument of another routine. */
		if (prepared->name[0] && p->routines.wants != WANTS_ARGUMENTS)
			site.sql = prepared->text;
	}
	planning_detach(s);
	bool pushed = routine_push(&p->routines, d, &site);
	planning_attach(s);
	if (pushed) {
		/* `prepared` is kept only for a function. A procedure may deallocate a named
		 * statement, and does not need it when it ends. */
		*caller =
			(struct suspended){.outer = p->top,
					   .depth = procedure_depth(p) + 1,
					   .function = d->word == W_FUNCTION,
					   .last_id = s->last_id,
					   .cursor = run->cursor,
					   .call_at = x->at,
					   .rest = run->at,
					   .left = run->left,
					   .prepared = d->word == W_FUNCTION ? run->prepared : NULL,
					   .results = run->results,
					   .answers_n = run->answers_n};
		memcpy(caller->answers, run->answers, sizeof caller->answers);
		memcpy(caller->database, s->database, sizeof caller->database);
		if (state == DEFINER_VALID)
			snprintf(caller->definer, sizeof caller->definer, "%s", definer);
		p->top = caller;
		run->results = (struct results){0};
		snprintf(caller->own_database, sizeof caller->own_database, "%s", database);
	} else {
		free(caller);
	}
	follow(s);
}

/* This node has now applied every earlier change of the routine. */
static void call_again(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status) {
		answer_fail(s, a);
		return;
	}
	s->run.tries++;
	s->run.at.p = s->run.at.end - s->run.left;
	query_step(s);
}

void procedure_call(struct mysql_session *s, const struct ast *x)
{
	const struct ast *qualifier = ast_find(x, AST_QUALIFIER);
	enum word word = x->kind == AST_INVOKE ? W_PROCEDURE : W_FUNCTION;
	char database[SQL_NAMESPACE_MAX];

	if (qualifier)
		slice_copy(qualifier->text, database, sizeof database);
	else
		snprintf(database, sizeof database, "%s", query_database(s));
	const struct catalog *catalog = planning_keep(s, catalogs_for_plan(s, database));
	const struct definition *d = catalog ? catalog_routine(catalog, word, x->text) : NULL;
	bool confirms = !s->procedure && !s->run.results.n && plans_need_newest(s);
	/* A replica forwards linearizable reads, so it does not catch up through one. */
	if (!d || (confirms && s->variables.defaults.replica))
		catalogs_read(s);
	else if (confirms)
		prerequisite_send(s, &(struct prerequisite_request){.database = database,
								    .sql = slice_str("SELECT 1"),
								    .then = call_again});
	else if (!planning_moves_for(s, d->sql))
		enter(s, x, d, database);
}

void procedure_block(struct mysql_session *s, const struct ast *x)
{
	const struct definition d = {.word = W_PROCEDURE,
				     .name = slice_str("block"),
				     .sql = x->text,
				     .modes = s->variables.modes_text,
				     .collation = s->block_collation ? s->block_collation
								     : COLLATION_UTF8MB4_BIN};
	char database[SQL_NAMESPACE_MAX];

	snprintf(database, sizeof database, "%s", query_database(s));
	enter(s, x, &d, database);
}
