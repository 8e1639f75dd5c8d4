/* The SQL functions of programs. Those that only have an effect return NULL. */
#include "agent/store/sqlite/interpreter_state.h"

#include "agent/store/functions/functions.h"
#include "common/array.h"
#include "common/mysql/condition.h"

#define INDEX_MAX 8192 /* of a register or cursor */

static const char *text_of(sqlite3_value *v)
{
	const unsigned char *text = sqlite3_value_text(v);

	return text ? (const char *)text : "";
}

static size_t index_of(sqlite3_value *v)
{
	return (unsigned)sqlite3_value_int(v) % INDEX_MAX;
}

static void misused(sqlite3_context *c)
{
	sqlite3_result_error(c, "this function is only for compiled triggers and routines", -1);
}

static struct activation *current(sqlite3_context *c)
{
	struct interpreter *in = sqlite3_user_data(c);

	if (!in->top)
		misused(c);
	return in->top;
}

static void result_at(sqlite3_context *c, const struct values *v, size_t i)
{
	if (i < v->n && v->all[i])
		sqlite3_result_value(c, v->all[i]);
}

/* --- calls --- */

static void nothing(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)c, (void)n, (void)values;
}

static void trigger(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct interpreter *in = sqlite3_user_data(c);
	struct loaded *p;
	struct err e;

	(void)n;
	if (!in->write) {
		misused(c);
	} else if ((p = interpreter_load_trigger(in, text_of(values[0]), &e))) {
		interpreter_call(c, p, 0, 0, NULL);
		interpreter_release(p);
	} else {
		interpreter_raise(c, &e, SQLITE_ERROR);
	}
}

static void function(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct loaded *p = sqlite3_get_auxdata(c, 0);
	struct err e;

	if (n == 0) {
		misused(c);
	} else if (p) {
		interpreter_call(c, p, 0, n - 1, values + 1);
	} else if ((p = interpreter_load_function(sqlite3_user_data(c), text_of(values[0]), &e))) {
		interpreter_call(c, p, 0, n - 1, values + 1);
		sqlite3_set_auxdata(c, 0, p, interpreter_release);
	} else {
		interpreter_raise(c, &e, SQLITE_ERROR);
	}
}

/* my_call(i, arguments…) runs the program's i-th routine. The arguments are its registers from 1
 * on, and its value is register 0. */
static void call(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct activation *a = current(c);

	if (a && n > 0 && index_of(values[0]) < a->program->routines_n)
		interpreter_call(c, a->program, (uint32_t)index_of(values[0]), n - 1, values + 1);
	else
		misused(c);
}

static void running(sqlite3_context *c, int n, sqlite3_value **values)
{
	const struct interpreter *in = sqlite3_user_data(c);
	const char *name = in->top ? in->top->program->trigger : NULL;

	(void)n;
	sqlite3_result_int(c, name && strcmp(name, text_of(values[0])) == 0);
}

/* --- values --- */

/* my_register(i) reads one, and my_register(i, value) sets it. */
static void use_register(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct interpreter *in = sqlite3_user_data(c);

	if (!in->top)
		return;
	if (n == 1)
		result_at(c, &in->top->registers, index_of(values[0]));
	else if (interpreter_set(&in->top->registers, index_of(values[0]), values[1]))
		in->top->target = 0;
	else
		sqlite3_result_error_nomem(c);
}

/* my_target(i) is i. That register becomes NULL if the step fails before it has set one. */
static void target(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct activation *a = current(c);

	(void)n;
	if (a)
		sqlite3_result_int64(c, (int64_t)(a->target = index_of(values[0])));
}

/* my_returned(i) is a register of the procedure that was called last. */
static void returned(sqlite3_context *c, int n, sqlite3_value **values)
{
	const struct activation *a = current(c);

	(void)n;
	if (a)
		result_at(c, &a->returned, index_of(values[0]));
}

static void result_condition(sqlite3_context *c, const struct err *e, const char *what)
{
	static const struct mapping {
		unsigned number;
		const char *state, *message;
	} by_reason[] = {
#define X(name, number, state, message) {number, state, message},
		REASON_TABLE(X)
#undef X
	};
	struct mapping m = by_reason[e->detail.reason];

	if (e->detail.number)
		m = (struct mapping){e->detail.number, e->detail.state, NULL};
	else if (!m.number)
		m = (struct mapping){1105, "HY000", NULL};
	if (strcmp(what, "number") == 0)
		sqlite3_result_int64(c, m.number);
	else if (strcmp(what, "sqlstate") == 0)
		sqlite3_result_text(c, m.state, -1, SQLITE_TRANSIENT);
	else if (m.message)
		sqlite3_result_text(c, sqlite3_mprintf(m.message, e->detail.object), -1,
				    sqlite3_free);
	else
		sqlite3_result_text(c, e->text, -1, SQLITE_TRANSIENT);
}

/* my_state(what) is 'row_count', 'id' (NULL until a step has set it), the current 'step' and its
 * 'after', or its condition's 'number', 'sqlstate' or 'message'. */
static void get_state(sqlite3_context *c, int n, sqlite3_value **values)
{
	const struct activation *a = ((struct interpreter *)sqlite3_user_data(c))->top;
	const char *what = text_of(values[0]);

	(void)n;
	if (!a)
		return;
	if (strcmp(what, "row_count") == 0)
		sqlite3_result_int64(c, a->row_count);
	else if (strcmp(what, "step") == 0)
		sqlite3_result_int64(c, a->at);
	else if (strcmp(what, "after") == 0)
		sqlite3_result_int64(c, a->routine[a->at].after);
	else if (strcmp(what, "id") != 0)
		result_condition(c, &a->condition, what);
	else if (a->has_id)
		sqlite3_result_int64(c, a->last_id);
}

/* my_state(what, value) sets 'row_count' or 'id', says that a write has 'numbered' a row, or raises
 * a condition literal as a 'warning'. */
static void set_state(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct activation *a = current(c);
	const char *what = text_of(values[0]);

	(void)n;
	if (!a)
		return;
	if (strcmp(what, "row_count") == 0) {
		a->row_count = sqlite3_value_int64(values[1]);
	} else if (strcmp(what, "numbered") == 0) {
		a->numbered = true;
	} else if (strcmp(what, "id") == 0) {
		a->last_id = sqlite3_value_int64(values[1]);
		a->has_id = true;
	} else {
		struct slice text = slice_str(text_of(values[1]));
		condition_take(&text, &a->condition.detail);
		slice_copy(text, a->condition.text, sizeof a->condition.text);
	}
}

/* --- cursors --- */

static struct routine_cursor *cursor_of(sqlite3_context *c, size_t i)
{
	struct activation *a = current(c);

	while (a && a->cursors_n <= i) {
		if (!ARRAY_GROW(a->cursors, a->cursors_n)) {
			sqlite3_result_error_nomem(c);
			return NULL;
		}
		a->cursors[a->cursors_n++] = (struct routine_cursor){.open = false};
	}
	return a ? &a->cursors[i] : NULL;
}

/* my_cursor(i, action, x). 'reset' closes and empties it, 'add' appends the value x, and 'open'
 * follows the last one. 'next' moves to the next row of x values, and returns whether there is one.
 * 'value' is column x of that row. */
static void cursor(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct routine_cursor *k = cursor_of(c, index_of(values[0]));
	const char *action = text_of(values[1]);

	(void)n;
	if (!k)
		return;
	if (strcmp(action, "value") == 0) {
		result_at(c, &k->rows, k->row + index_of(values[2]));
	} else if (strcmp(action, "next") == 0) {
		k->row = k->next;
		k->next += index_of(values[2]);
		sqlite3_result_int(c, k->row < k->rows.n);
	} else if (strcmp(action, "is open") == 0) {
		sqlite3_result_int(c, k->open);
	} else if (strcmp(action, "open") == 0) {
		k->open = true;
	} else if (strcmp(action, "reset") == 0) {
		interpreter_clear(&k->rows);
		*k = (struct routine_cursor){.open = false};
	} else if (!interpreter_set(&k->rows, k->rows.n, values[2])) {
		sqlite3_result_error_nomem(c);
	}
}

int interpreter_open(struct connection *c, struct err *e)
{
	struct interpreter *in = c->interpreter = calloc(1, sizeof *in);
	const char *data = (const char *)in;
	const struct function_row rows[] = {
		{"my_program", 1, nothing, data, true},
		{"my_step", -1, nothing, data, true},
		{"my_trigger", 1, trigger, data, true},
		{"my_function", -1, function, data, true},
		{"my_call", -1, call, data, true},
		{"my_running", 1, running, data, true},
		{"my_register", 1, use_register, data, true},
		{"my_register", 2, use_register, data, true},
		{"my_target", 1, target, data, true},
		{"my_returned", 1, returned, data, true},
		{"my_state", 1, get_state, data, true},
		{"my_state", 2, set_state, data, true},
		{"my_cursor", 3, cursor, data, true},
		{0},
	};

	if (!in)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	in->c = c;
	return functions_add(c->db, rows, e);
}

void interpreter_allow_writes(struct connection *c, interpreter_write *write, void *ctx)
{
	c->interpreter->write = write;
	c->interpreter->write_ctx = ctx;
}

void interpreter_close(struct connection *c)
{
	if (c->interpreter)
		interpreter_trim(c->interpreter, 0);
	free(c->interpreter);
	c->interpreter = NULL;
}
