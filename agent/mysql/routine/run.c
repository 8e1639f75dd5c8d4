#include "agent/mysql/session/query.h"
#include "agent/mysql/routine/state.h"
#include "common/clock.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#define UNSENT_BYTES_MAX (1u << 20) /* of results, before the next step */

const struct frame *routine_frame(const struct routines *r)
{
	const struct frame *f = r && r->wants != WANTS_TURN ? r->top : NULL;

	while (f && !f->begun)
		f = f->outer;
	return f;
}

/* Is a function on its way, also one that has called a procedure? */
static bool in_function(const struct routines *r)
{
	const struct frame *f = r->top;

	while (f && !(f->begun && f->code.create->word == W_FUNCTION))
		f = f->outer;
	return f != NULL;
}

void frame_go(struct frame *f, uint32_t to)
{
	while (f->handlings_n) {
		const struct code_handler *h = f->handlings[f->handlings_n - 1].handler;
		if (h->first <= to && to < h->behind)
			break;
		f->handlings_n--;
	}
	f->at = to;
}

void routine_ask(struct mysql_conn *c, struct slice text, enum wants wants)
{
	struct run *run = &c->run;

	c->routines->wants = wants;
	c->routines->asked_ms = clock_mono_ms();
	run->at = lexer_of(text, false);
	run->tries = 0;
	run->seeks_duplicate = false;
	run->cursor = false;
	if (wants != WANTS_ARGUMENTS)
		run->prepared = NULL;
	query_step(c);
}

/* --- steps that need SQLite --- */

static void ask_expression(struct mysql_conn *c, const char *before, const struct ast *x,
			   const struct ast *with, const char *after, enum wants wants)
{
	struct frame *f = c->routines->top;
	struct slice text = frame_text(f, x);

	buf_clear(&f->text);
	buf_printf(&f->text, "SELECT %s", before);
	if (with) {
		struct slice first = frame_text(f, with);
		buf_append(&f->text, first.p, first.n);
		buf_printf(&f->text, ")=(");
	}
	buf_append(&f->text, text.p, text.n);
	buf_printf(&f->text, "%s", after);
	routine_ask(c, buf_slice(&f->text), wants);
}

static void run_statement(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;
	struct slice text = frame_text(f, s->x);
	enum ast_kind kind = s->x->kind;

	/* The statement that has called the function may be one of these itself. */
	if ((kind == AST_PREPARE || kind == AST_EXECUTE || kind == AST_DEALLOCATE) &&
	    in_function(c->routines)) {
		query_refuse(c, 1336, "0A000",
			     "Dynamic SQL is not allowed in stored function or trigger");
		return;
	}
	if (s->kind == CODE_ASSIGN) {
		buf_clear(&f->text);
		buf_printf(&f->text, "SET ");
		buf_append(&f->text, text.p, text.n);
		text = buf_slice(&f->text);
	}
	routine_ask(c, text, code_into(s->x) ? WANTS_INTO : WANTS_NOTHING);
}

static void open_cursor(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;

	if (f->cursors[s->to].open)
		query_refuse(c, 1325, "24000", "Cursor is already open");
	else
		routine_ask(c, frame_text(f, f->code.names[s->to].x), WANTS_CURSOR);
}

static void close_cursor(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;
	struct opened *cursor = &f->cursors[s->to];

	if (!cursor->open && s->kind == CODE_CLOSE) {
		query_refuse(c, 1326, "24000", "Cursor is not open");
		return;
	}
	routine_close(c, cursor);
	f->at++;
	c->run.again = true;
}

static void set(struct mysql_conn *c, const struct code_step *s)
{
	const struct my_type whole = my_type(MY_BIGINT);
	struct frame *f = c->routines->top;
	int64_t i;

	if (s->x && !routine_simple(f, s->x, &i)) {
		ask_expression(c, "", s->x, NULL, "", WANTS_VALUE);
		return;
	}
	if (!s->x)
		f->locals[s->to].value = value_null();
	else if (!routine_store(c, f, s->to, value_int(i), &whole))
		return;
	f->at++;
	c->run.again = true;
}

static void test(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;
	int64_t i;

	if (s->with) {
		ask_expression(c, "IF((", s->x, s->with, "),1,0)", WANTS_TRUTH);
	} else if (routine_simple(f, s->x, &i)) {
		frame_go(f, i ? f->at + 1 : s->to);
		c->run.again = true;
	} else {
		ask_expression(c, "IF(", s->x, NULL, ",1,0)", WANTS_TRUTH);
	}
}

/* CODE_COUNT and CODE_BEYOND. */
static void count(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;
	struct value *i = &f->locals[s->name].value, bound = f->locals[s->name - 1].value;
	bool down = s->x->flags & AST_F_DESC;

	if (i->type != VALUE_INT || bound.type != VALUE_INT) {
		query_refuse(c, 1048, "23000", "A bound of FOR cannot be null");
		return;
	}
	if (s->kind == CODE_COUNT && __builtin_add_overflow(i->i, down ? -1 : 1, &i->i)) {
		query_refuse(c, 1690, "22003", "BIGINT value is out of range");
		return;
	}
	bool ends = s->kind == CODE_BEYOND && (down ? i->i < bound.i : i->i > bound.i);
	frame_go(f, ends ? s->to : f->at + 1);
	c->run.again = true;
}

/* The end of a handler. */
static void resume(struct frame *f, const struct code_step *s)
{
	uint32_t to = s->to;

	if (to == CODE_NONE)
		to = f->handlings_n ? f->handlings[f->handlings_n - 1].resume : f->at + 1;
	if (f->handlings_n)
		f->handlings_n--;
	frame_go(f, to);
}

static void step(struct mysql_conn *c, const struct code_step *s)
{
	struct frame *f = c->routines->top;

	switch (s->kind) {
	case CODE_RUN:
	case CODE_ASSIGN:
		run_statement(c, s);
		break;
	case CODE_SET:
		set(c, s);
		break;
	case CODE_UNLESS:
		test(c, s);
		break;
	case CODE_OPEN:
		open_cursor(c, s);
		break;
	case CODE_FETCH:
		routine_fetch(c, s);
		break;
	case CODE_CLOSE:
	case CODE_FORGET:
		close_cursor(c, s);
		break;
	case CODE_COUNT:
	case CODE_BEYOND:
		count(c, s);
		break;
	case CODE_NEXT:
		routine_next_row(c, s);
		break;
	case CODE_SIGNAL:
		routine_signal(c, s);
		break;
	case CODE_DIAGNOSE:
		routine_diagnose(c, s->x);
		break;
	case CODE_NO_CASE:
		query_refuse(c, 1339, "20000", "Case not found for CASE statement");
		break;
	case CODE_JUMP:
		frame_go(f, s->to);
		c->run.again = true;
		break;
	case CODE_RESUME:
		resume(f, s);
		c->run.again = true;
		break;
	case CODE_RETURN:
		ask_expression(c, "", s->x, NULL, "", WANTS_RETURN);
		break;
	}
}

/* The client gets its OK. */
static void finish(struct mysql_conn *c)
{
	struct routines *r = c->routines;
	uint64_t affected = r->affected, last_id = r->last_id;

	if (r->top->code.create->word == W_FUNCTION) {
		query_refuse(c, 1321, "2F005", "FUNCTION %.*s ended without RETURN",
			     (int)r->top->name.n, (const char *)r->top->name.p);
		return;
	}
	if (!routine_return(c))
		return;
	routine_leave(c);
	if (r->top) {
		r->top->at++;
		c->run.again = true;
		return;
	}
	routine_free(c);
	query_succeed(c, affected, last_id);
}

/* Has the client closed its end? */
static bool is_gone(const struct mysql_conn *c)
{
	struct pollfd p = {.fd = c->fd, .events = POLLRDHUP};

	return poll(&p, 1, 0) == 1;
}

void routine_next(struct mysql_conn *c)
{
	struct routines *r = c->routines;
	struct frame *f = r->top;
	uint64_t now_ms = clock_mono_ms();

	if (now_ms - r->looked_ms >= ROUTINE_LOOK_MS) {
		r->looked_ms = now_ms;
		if (is_gone(c)) {
			conn_drop(c);
			return;
		}
	}
	if (atomic_load(&c->stop)) {
		query_refuse(c, 1317, "70100", "Query execution was interrupted");
	} else if (now_ms >= r->until_ms) {
		query_refuse(c, 1969, "70100",
			     "Query execution was interrupted (max_statement_time exceeded)");
	} else if (++r->steps > ROUTINE_STEPS_MAX) {
		query_refuse(c, 1104, "42000",
			     "The procedure was ended after %d steps: does a loop never end?",
			     ROUTINE_STEPS_MAX);
	} else if (c->out.len - c->sent > UNSENT_BYTES_MAX) {
		r->waits = c->run.writing = true;
	} else if (!f->begun) {
		routine_begin(c, NULL);
	} else if (now_ms - r->asked_ms > ROUTINE_ALONE_MS) {
		routine_ask(c, slice_str("SELECT 1"), WANTS_TURN);
	} else if (f->at >= f->code.steps_n) {
		finish(c);
	} else {
		step(c, &f->code.steps[f->at]);
	}
}

/* --- answers --- */

static bool is_true(const struct sql_result *r)
{
	struct rd values = r->values;

	return r->rows_n && value_get(&values).i != 0;
}

static void set_value(struct mysql_conn *c, const struct sql_result *r)
{
	struct frame *f = c->routines->top;
	struct rd values = r->values;
	struct value v = r->rows_n ? value_get(&values) : value_null();
	const struct plan *d = &c->run.d;

	if (!routine_store(c, f, f->code.steps[f->at].to, v,
			   d->columns_n ? &d->columns[0].type : NULL))
		return;
	f->at++;
	c->run.again = true;
}

bool routine_rows(struct mysql_conn *c, const struct sql_result *r)
{
	struct routines *all = c->routines;
	struct frame *f = all->top;
	const struct code_step *s = f->begun ? &f->code.steps[f->at] : NULL;
	enum wants wants = all->wants;

	if (wants == WANTS_NOTHING && in_function(all)) {
		query_refuse(c, 1415, "0A000",
			     "Not allowed to return a result set from a function");
		return true;
	}
	if (wants == WANTS_NOTHING)
		return false;
	if (r->truncated) {
		query_refuse(c, 1104, "42000",
			     "A routine's statement has more than %llu rows, as many as rows in "
			     "agent.ini allows",
			     (unsigned long long)r->rows_n);
		return true;
	}
	all->wants = WANTS_NOTHING;
	switch (wants) {
	case WANTS_ARGUMENTS:
		routine_begin(c, r);
		break;
	case WANTS_VALUE:
		set_value(c, r);
		break;
	case WANTS_TRUTH:
		frame_go(f, is_true(r) ? f->at + 1 : s->to);
		c->run.again = true;
		break;
	case WANTS_INTO:
		routine_into(c, code_into(s->x), r);
		break;
	case WANTS_CURSOR:
		routine_open(c, &f->cursors[s->to], r);
		break;
	case WANTS_RETURN:
		routine_returned(c, r);
		break;
	case WANTS_SIGNAL:
		routine_signalled(c, r);
		break;
	default:
		c->run.again = true;
		break;
	}
	return true;
}

void routine_done(struct mysql_conn *c, uint64_t affected, uint64_t last_id)
{
	struct routines *r = c->routines;
	const struct warnings *w = &c->session.warnings;
	char text[ERR_TEXT_MAX];
	struct slice told;
	unsigned number;

	r->affected += affected;
	r->last_id = last_id;
	r->wants = WANTS_NOTHING;
	c->run.again = true;
	c->session.changes = (int64_t)affected;
	if (!w->old && warnings_first(w, &number, &told)) {
		snprintf(text, sizeof text, "%.*s", (int)told.n, (const char *)told.p);
		if (routine_warn(c, number, "01000", text))
			return;
	}
	r->top->at++;
}

void routine_sent(struct mysql_conn *c)
{
	if (!c->routines->waits)
		c->routines->top->at++;
	c->routines->waits = false;
	c->run.again = true;
}

bool routine_waits(const struct mysql_conn *c)
{
	return c->routines && c->routines->waits;
}
