/* Begins and ends calls. */
#include "agent/mysql/session/query.h"
#include "agent/mysql/routine/state.h"
#include "common/clock.h"

#include <stdio.h>
#include <string.h>

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

/* --- the caller's session --- */

/* sql_mode is the routine's while it runs. */
static void set_modes(struct mysql_conn *c, struct slice modes)
{
	struct value v = value_text(modes);
	struct err ignored;

	if (slice_eq(c->session.variables.modes, modes))
		return;
	variables_set(&c->session.variables, slice_str("@@sql_mode"), &v, &ignored);
}

static void enter(struct mysql_conn *c, struct frame *f, const char *database, struct slice modes)
{
	struct run *run = &c->run;
	struct slice own = c->session.variables.modes;

	f->rest = run->at;
	f->left = run->left;
	/* One with a name may be gone at the end of a procedure, which needs none then. */
	f->prepared = f->code.create->word == W_FUNCTION ? run->prepared : NULL;
	f->results = run->results;
	run->results = (struct results){0};
	memcpy(f->answers, run->answers, sizeof f->answers);
	f->answers_n = run->answers_n;
	f->wants = c->routines->wants;
	memcpy(f->database, c->session.database, sizeof f->database);
	snprintf(c->session.database, sizeof c->session.database, "%s", database);
	buf_append(&f->modes, own.p, own.n);
	set_modes(c, modes);
}

void routine_leave(struct mysql_conn *c)
{
	struct routines *r = c->routines;
	struct frame *f = r->top;

	for (uint32_t i = 0; i < f->code.names_n; i++)
		routine_close(c, &f->cursors[i]);
	set_modes(c, buf_slice(&f->modes));
	memcpy(c->session.database, f->database, sizeof f->database);
	c->run.at = f->rest;
	c->run.left = f->left;
	c->run.prepared = f->prepared;
	ast_release(&c->run.results.memory);
	c->run.results = f->results;
	memcpy(c->run.answers, f->answers, sizeof f->answers);
	c->run.answers_n = f->answers_n;
	r->wants = (enum wants)f->wants;
	r->top = f->outer;
	r->depth--;
	server_release(c->server, f->held_bytes);
	frame_free(f);
}

void routine_free(struct mysql_conn *c)
{
	while (c->routines && c->routines->top)
		routine_leave(c);
	free(c->routines);
	c->routines = NULL;
}

/* --- arguments --- */

static struct slice keep(struct frame *f, struct slice text)
{
	uint8_t *p = ast_allocate(&f->memory, text.n + 1);

	if (p && text.n)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

/* Where the value of an OUT parameter goes. false: it has no place. */
static bool find_target(const struct mysql_conn *c, struct frame *f, const struct ast *x,
			struct target *ret)
{
	const struct frame *caller = routine_frame(c->routines);
	const struct mysql_prepared *p = c->run.prepared;
	bool bound = x->kind == AST_PARAM && p && x->number < p->params_n;

	*ret = (struct target){.local = CODE_NONE};
	if (x->kind == AST_VARIABLE)
		ret->variable = keep(f, x->text);
	else if (bound && p->params[x->number].variable.p)
		ret->variable = keep(f, p->params[x->number].variable);
	else if (bound)
		ret->sent = !p->name[0];
	else if (x->kind == AST_COLUMN && !x->first && caller)
		ret->local = code_find(&caller->code, CODE_VARIABLE, x->text, caller->at);
	return ret->variable.p || ret->local != CODE_NONE || ret->sent;
}

static const struct ast *first_argument(const struct ast *call)
{
	const struct ast *list = ast_find(call, AST_LIST), *x = call->first;

	if (call->kind == AST_INVOKE)
		return list ? list->first : NULL;
	return x && x->kind == AST_QUALIFIER ? x->next : x;
}

/* UINT64_MAX: it has none. */
static uint64_t first_param(const struct ast *x)
{
	uint64_t least = x->kind == AST_PARAM ? x->number : UINT64_MAX;

	for (const struct ast *child = x->first; child; child = child->next) {
		uint64_t one = first_param(child);
		least = one < least ? one : least;
	}
	return least;
}

/* Those of OUT parameters are read, too. Each ? keeps its place among all of the client's text. */
static void put_arguments(const struct mysql_conn *c, struct frame *f, const struct ast *first)
{
	const struct mysql_prepared *p = c->run.prepared;
	/* EXECUTE leaves the client's text where it was; but this may be an argument's argument. */
	bool named = p && p->name[0] && !(c->routines && c->routines->wants == WANTS_ARGUMENTS);
	const char *sql = named ? p->text : (const char *)c->run.at.end - c->run.left;
	const struct ast *last = first;
	uint64_t before = UINT64_MAX;

	for (const struct ast *x = first; x; last = x, x = x->next) {
		uint64_t one = first_param(x);
		before = one < before ? one : before;
	}
	if (before > 0 && before != UINT64_MAX) {
		buf_printf(&f->text, "WITH p AS (SELECT COALESCE(?");
		while (--before > 0)
			buf_printf(&f->text, ",?");
		buf_printf(&f->text, ")) ");
	}
	buf_printf(&f->text, "SELECT ");
	buf_append(&f->text, sql + first->at, last->at + last->n - first->at);
}

/* false: it is told what is wrong with them. */
static bool take_arguments(struct mysql_conn *c, struct frame *f, const struct ast *call,
			   const char *database)
{
	const struct ast *first = first_argument(call),
			 *parameter = ast_find(f->code.create, AST_PARAMETER);
	uint32_t n = 0;

	for (const struct ast *x = first; x; x = x->next)
		n++;
	if (n != f->code.params_n) {
		query_refuse(c, 1318, "42000",
			     "Incorrect number of arguments for %s %s.%.*s; expected %u, got %u",
			     word_text((enum word)f->code.create->word), database, NAME(f->name),
			     f->code.params_n, n);
		return false;
	}
	n = 0;
	for (const struct ast *x = first; x; x = x->next, parameter = parameter->next, n++) {
		f->targets[n].local = CODE_NONE;
		if (parameter->word == W_IN || find_target(c, f, x, &f->targets[n]))
			continue;
		query_refuse(
			c, 1414, "42000",
			"OUT or INOUT argument %u for routine %s.%.*s is not a variable or NEW "
			"pseudo-variable in BEFORE trigger",
			n + 1, database, NAME(f->name));
		return false;
	}
	if (first)
		put_arguments(c, f, first);
	return true;
}

void routine_begin(struct mysql_conn *c, const struct sql_result *r)
{
	struct frame *f = c->routines->top;
	const struct ast *parameter = ast_find(f->code.create, AST_PARAMETER);
	const struct plan *d = &c->run.d;
	struct rd values = r ? r->values : rd_of(slice_str(""));

	if (!r && f->text.len) {
		routine_ask(c, buf_slice(&f->text), WANTS_ARGUMENTS);
		return;
	}
	for (uint32_t i = 0; i < f->code.params_n; i++, parameter = parameter->next) {
		struct value v = value_get(&values);
		if (parameter->word != W_OUT &&
		    !routine_store(c, f, i, v, i < d->columns_n ? &d->columns[i].type : NULL))
			return;
	}
	f->begun = true;
	c->run.again = true;
}

bool routine_return(struct mysql_conn *c)
{
	struct frame *f = c->routines->top;
	char name[VARIABLE_NAME_MAX + 2], digits[DECIMAL_TEXT_MAX];
	struct err e;

	for (uint32_t i = 0; i < f->code.params_n; i++) {
		const struct target *to = &f->targets[i];
		const struct my_type *type = &f->code.names[i].type;
		struct value v = f->locals[i].value;
		if (to->local != CODE_NONE && !routine_store(c, f->outer, to->local, v, type))
			return false;
		if (!to->variable.p)
			continue;
		if (type->base == MY_DECIMAL && v.type != VALUE_NULL)
			v = value_text(slice_of(digits, frame_digits(type, v, digits)));
		snprintf(name, sizeof name, "@%.*s", (int)to->variable.n,
			 (const char *)to->variable.p);
		int rc = variables_set(&c->session.variables, slice_str(name), &v, &e);
		if (rc < 0) {
			query_fail(c, rc, e.text);
			return false;
		}
	}
	return routine_send_out(c);
}

/* --- functions --- */

void routine_returned(struct mysql_conn *c, const struct sql_result *r)
{
	struct frame *f = c->routines->top;
	uint32_t i = f->code.params_n;
	struct rd values = r->values;
	struct value v = r->rows_n ? value_get(&values) : value_null();
	const struct plan *d = &c->run.d;
	struct run *run = &c->run;

	if (!routine_store(c, f, i, v, d->columns_n ? &d->columns[0].type : NULL))
		return;
	if (!results_keep(&f->results, f->call_at, &f->code.names[i].type, f->locals[i].value)) {
		query_refuse(c, 1235, "42000",
			     "This version of drover doesn't yet support 'more than %d stored "
			     "functions in a statement'",
			     RESULTS_MAX);
		return;
	}
	routine_leave(c);
	if (!c->routines->top)
		routine_free(c);
	run->at.p = run->at.end - run->left;
	run->purpose = FOR_QUERY;
	run->again = run->repeats = true;
}

/* --- calls --- */

static uint64_t deadline(const struct mysql_conn *c)
{
	uint32_t timeout_ms = c->session.variables.timeout_ms;

	return timeout_ms ? clock_mono_ms() + timeout_ms : UINT64_MAX;
}

/* false: it is told that a routine calls itself, or too many others. */
static bool may_nest(struct mysql_conn *c, const struct definition *d)
{
	const struct routines *r = c->routines;
	struct value most = value_int(0);
	int64_t same = 0;

	for (const struct frame *f = r ? r->top : NULL; f; f = f->outer)
		same += f->begun && slice_eq(f->sql, d->sql);
	variables_get(&c->session.variables, slice_str("max_sp_recursion_depth"), &most);
	if (d->word == W_FUNCTION && same > 0) {
		query_refuse(c, 1424, "HY000",
			     "Recursive stored functions and triggers are not allowed.");
		return false;
	}
	if (same <= most.i && (!r || r->depth < ROUTINE_DEPTH_MAX))
		return true;
	query_refuse(c, 1456, "HY000",
		     "Recursive limit %lld (as set by the max_sp_recursion_depth variable) was "
		     "exceeded for routine %.*s",
		     same > most.i ? (long long)most.i : ROUTINE_DEPTH_MAX, NAME(d->name));
	return false;
}

static bool begin(struct mysql_conn *c)
{
	struct routines *r = calloc(1, sizeof *r);

	c->routines = r;
	if (!r)
		return false;
	r->until_ms = deadline(c);
	r->asked_ms = r->looked_ms = clock_mono_ms();
	return true;
}

static void push(struct mysql_conn *c, const struct ast *x, const struct definition *d,
		 const char *database)
{
	struct frame *f;
	struct err e;

	if (!may_nest(c, d))
		return;
	int rc = frame_new(&f, d, &e);
	if (rc < 0) {
		query_fail(c, rc, e.text);
		return;
	}
	if (!take_arguments(c, f, x, database)) {
		frame_free(f);
		return;
	}
	if ((!c->routines && !begin(c)) ||
	    !server_hold(c->server, f->held_bytes = ast_bytes(&f->memory))) {
		frame_free(f);
		query_refuse(c, 1037, "HY001", "Out of memory for routines");
		return;
	}
	f->call_at = x->at;
	enter(c, f, database, d->modes);
	f->outer = c->routines->top;
	c->routines->top = f;
	c->routines->depth++;
	c->run.again = true;
}

static void start(struct mysql_conn *c, const struct ast *x, enum word word)
{
	const struct ast *qualifier = ast_find(x, AST_QUALIFIER);
	char database[SQL_NAMESPACE_MAX];

	if (qualifier)
		snprintf(database, sizeof database, "%.*s", (int)qualifier->text.n,
			 (const char *)qualifier->text.p);
	else
		snprintf(database, sizeof database, "%s", query_database(c));
	const struct catalog *catalog = query_catalog(c, database);
	const struct definition *d = catalog ? catalog_routine(catalog, word, x->text) : NULL;
	if (!d) { /* the planner has just seen it */
		query_read_catalog(c);
		return;
	}
	push(c, x, d, database);
}

void routine_call(struct mysql_conn *c, const struct ast *x)
{
	start(c, x, W_PROCEDURE);
}

void routine_function(struct mysql_conn *c, const struct ast *x)
{
	start(c, x, W_FUNCTION);
}

void routine_block(struct mysql_conn *c, const struct ast *x)
{
	const struct definition d = {.word = W_PROCEDURE,
				     .name = slice_str("block"),
				     .sql = x->text,
				     .modes = c->session.variables.modes,
				     .collation = COLLATION_UTF8MB4_BIN};
	char database[SQL_NAMESPACE_MAX];

	snprintf(database, sizeof database, "%s", query_database(c));
	push(c, x, &d, database);
}
