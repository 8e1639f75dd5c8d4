#include "agent/mysql/routine/routine_state.h"

#include <stdckdint.h>
#include <stdio.h>

const struct routine_frame *routine_frame(const struct routines *r)
{
	const struct routine_frame *f = r->wants != WANTS_TURN ? r->top : NULL;

	/* While a call's arguments are evaluated, names refer to the caller's variables. */
	while (f && !f->begun)
		f = f->dynamic ? NULL : f->outer;
	return f;
}

/* Is a stored function running, including one that has called the current procedure? */
static bool in_function(const struct routines *r)
{
	const struct routine_frame *f = r->top;

	while (f && !(f->begun && f->code.create->word == W_FUNCTION))
		f = f->outer;
	return f != NULL;
}

void routine_go(struct routine_frame *f, uint32_t to)
{
	while (f->handlings_n) {
		const struct code_handler *h = f->handlings[f->handlings_n - 1].handler;
		if (h->first <= to && to < h->behind)
			break;
		f->handlings_n--;
	}
	f->at = to;
}

void routine_ask(struct routines *r, struct slice text, enum wants wants)
{
	r->next = ROUTINE_RUN;
	r->statement = text;
	r->wants = wants;
}

void routine_yield(struct routines *r)
{
	routine_ask(r, slice_str("SELECT 1"), WANTS_TURN);
}

/* --- steps that need SQLite --- */

static void put_expression(struct routine_frame *f, const char *before, const struct ast *x,
			   const char *after)
{
	struct slice text = frame_text(f, x);

	buf_put_text(&f->text, before);
	buf_append(&f->text, text.p, text.n);
	buf_put_text(&f->text, after);
}

static void ask_expression(struct routines *r, const char *before, const struct ast *x,
			   const char *after, enum wants wants)
{
	struct routine_frame *f = r->top;

	buf_clear(&f->text);
	buf_put_text(&f->text, "SELECT ");
	put_expression(f, before, x, after);
	routine_ask(r, buf_slice(&f->text), wants);
}

/* Evaluates the value of a CASE once, and asks for the step at which to go on. */
static void ask_branch(struct routines *r, const struct ast *with)
{
	struct routine_frame *f = r->top;
	const struct code *c = &f->code;
	uint32_t at = f->at;

	buf_clear(&f->text);
	put_expression(f, "SELECT CASE (", with, ")");
	for (; at < c->steps_n && c->steps[at].with == with; at = c->steps[at].to) {
		put_expression(f, " WHEN (", c->steps[at].x, ")");
		buf_printf(&f->text, " THEN %u", at + 1);
	}
	buf_printf(&f->text, " ELSE %u END", at);
	routine_ask(r, buf_slice(&f->text), WANTS_TRUTH);
}

/* The GLOBAL before an assignment is not part of its text, unlike @@global. */
static const char *scope_of(const struct ast *x, struct slice text)
{
	bool has_scope = x->kind == AST_ASSIGN && x->first->word && !slice_begins(text, "@");

	return has_scope ? word_text((enum word)x->first->word) : "";
}

static void run_statement(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	struct slice text = frame_text(f, s->x);
	enum ast_kind kind = s->x->kind;

	/* The statement that has called the function may itself be dynamic SQL. */
	if ((kind == AST_PREPARE || kind == AST_EXECUTE || kind == AST_DEALLOCATE) &&
	    in_function(r)) {
		routine_refuse(r, 1336, "0A000",
			       "Dynamic SQL is not allowed in stored function or trigger");
		return;
	}
	if (s->kind == CODE_ASSIGN) {
		buf_clear(&f->text);
		buf_printf(&f->text, "SET %s ", scope_of(s->x, text));
		buf_append(&f->text, text.p, text.n);
		text = buf_slice(&f->text);
	}
	routine_ask(r, text, code_into(s->x) ? WANTS_INTO : WANTS_NOTHING);
}

static void open_cursor(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;

	if (f->cursors[s->to].open)
		routine_refuse(r, 1325, "24000", "Cursor is already open");
	else
		routine_ask(r, frame_text(f, f->code.names[s->to].x), WANTS_CURSOR);
}

static void close_cursor(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	struct opened *cursor = &f->cursors[s->to];

	if (!cursor->open && s->kind == CODE_CLOSE) {
		routine_refuse(r, 1326, "24000", "Cursor is not open");
		return;
	}
	routine_close(cursor);
	f->at++;
}

static void set(struct routines *r, const struct code_step *s)
{
	const struct my_type whole = my_type(MY_BIGINT);
	struct routine_frame *f = r->top;
	int64_t i;

	if (s->x && !routine_simple(f, s->x, &i)) {
		ask_expression(r, "", s->x, "", WANTS_VALUE);
		return;
	}
	if (!s->x)
		f->locals[s->to].value = value_null();
	else if (!routine_store(r, f, s->to, value_int(i), &whole))
		return;
	f->at++;
}

static void test(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	int64_t i;

	if (s->with)
		ask_branch(r, s->with);
	else if (routine_simple(f, s->x, &i))
		routine_go(f, i ? f->at + 1 : s->to);
	else
		ask_expression(r, "IF(", s->x, ",1,0)", WANTS_TRUTH);
}

/* CODE_COUNT and CODE_BEYOND. */
static void count(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	struct value *i = &f->locals[s->name].value, bound = f->locals[s->name - 1].value;
	bool down = s->x->flags & AST_F_DESC;

	if (i->type != VALUE_INT || bound.type != VALUE_INT) {
		routine_refuse(r, 1048, "23000", "A bound of FOR cannot be null");
		return;
	}
	if (s->kind == CODE_COUNT && ckd_add(&i->i, i->i, down ? -1 : 1)) {
		routine_refuse(r, 1690, "22003", "BIGINT value is out of range");
		return;
	}
	bool ends = s->kind == CODE_BEYOND && (down ? i->i < bound.i : i->i > bound.i);
	routine_go(f, ends ? s->to : f->at + 1);
}

/* The end of a handler. */
static void resume(struct routine_frame *f, const struct code_step *s)
{
	uint32_t to = s->to;

	if (to == CODE_NONE)
		to = f->handlings_n ? f->handlings[f->handlings_n - 1].resume : f->at + 1;
	if (f->handlings_n)
		f->handlings_n--;
	routine_go(f, to);
}

static void step(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;

	switch (s->kind) {
	case CODE_RUN:
	case CODE_ASSIGN:
		run_statement(r, s);
		break;
	case CODE_SET:
		set(r, s);
		break;
	case CODE_UNLESS:
		test(r, s);
		break;
	case CODE_OPEN:
		open_cursor(r, s);
		break;
	case CODE_FETCH:
		routine_fetch(r, s);
		break;
	case CODE_CLOSE:
	case CODE_FORGET:
		close_cursor(r, s);
		break;
	case CODE_COUNT:
	case CODE_BEYOND:
		count(r, s);
		break;
	case CODE_NEXT:
		routine_next_row(r, s);
		break;
	case CODE_SIGNAL:
		routine_signal(r, s);
		break;
	case CODE_DIAGNOSE:
		routine_diagnose(r, s->x);
		break;
	case CODE_NO_CASE:
		routine_refuse(r, 1339, "20000", "Case not found for CASE statement");
		break;
	case CODE_JUMP:
		routine_go(f, s->to);
		break;
	case CODE_RESUME:
		resume(f, s);
		break;
	case CODE_RETURN:
		ask_expression(r, "", s->x, "", WANTS_RETURN);
		break;
	}
}

void routine_step(struct routines *r)
{
	struct routine_frame *f = r->top;

	if (!f->begun)
		routine_begin(r, NULL);
	else if (f->at >= f->code.steps_n)
		routine_end(r);
	else
		step(r, &f->code.steps[f->at]);
}

/* --- answers --- */

static uint32_t number_in(const struct sql_result *rows)
{
	struct rd values = rows->values;

	return rows->rows_n ? (uint32_t)value_get(&values).i : 0;
}

static void set_value(struct routines *r, const struct sql_result *rows)
{
	struct routine_frame *f = r->top;
	struct rd values = rows->values;
	struct value v = rows->rows_n ? value_get(&values) : value_null();
	const struct plan *d = r->plan;

	if (!routine_store(r, f, f->code.steps[f->at].to, v,
			   d->columns_n ? &d->columns[0].type : NULL))
		return;
	f->at++;
}

bool routine_evaluates(const struct routines *r)
{
	return r->wants != WANTS_NOTHING && r->wants != WANTS_INTO && r->wants != WANTS_CURSOR;
}

bool routine_rows(struct routines *r, const struct sql_result *rows)
{
	struct routine_frame *f = r->top;
	const struct code_step *s = f->begun ? &f->code.steps[f->at] : NULL;
	enum wants wants = r->wants;

	if (wants == WANTS_NOTHING && in_function(r)) {
		routine_refuse(r, 1415, "0A000",
			       "Not allowed to return a result set from a function");
		return true;
	}
	if (wants == WANTS_NOTHING)
		return false;
	if (rows->truncated) {
		routine_refuse(r, 1104, "42000",
			       "A statement in a routine returned more than %llu rows, the limit "
			       "set by limits.rows",
			       (unsigned long long)rows->rows_n);
		return true;
	}
	r->wants = WANTS_NOTHING;
	switch (wants) {
	case WANTS_ARGUMENTS:
		routine_begin(r, rows);
		break;
	case WANTS_VALUE:
		set_value(r, rows);
		break;
	case WANTS_TRUTH:
		routine_go(f, s->with ? number_in(rows) : number_in(rows) ? f->at + 1 : s->to);
		break;
	case WANTS_INTO:
		routine_into(r, code_into(s->x), rows);
		break;
	case WANTS_CURSOR:
		routine_open(r, &f->cursors[s->to], rows);
		break;
	case WANTS_RETURN:
		routine_return(r, rows);
		break;
	case WANTS_SIGNAL:
		routine_signalled(r, rows);
		break;
	default:
		break;
	}
	return true;
}

void routine_count(struct routines *r, uint64_t affected)
{
	r->affected = affected + (r->variables->defaults.compat ? 0 : r->affected);
}

void routine_done(struct routines *r, uint64_t affected, uint64_t last_id)
{
	const struct warnings *w = r->warnings;
	char text[ERR_TEXT_MAX];
	struct slice warning;
	unsigned number;

	routine_count(r, affected);
	r->last_id = r->variables->defaults.compat ? 0 : last_id;
	r->wants = WANTS_NOTHING;
	if (!w->old && warnings_first(w, &number, &warning)) {
		slice_copy(warning, text, sizeof text);
		if (routine_handle(r, number, warnings_state_of(number), text, true))
			return;
	}
	r->top->at++;
}

void routine_sent(struct routines *r)
{
	r->top->at++;
}
