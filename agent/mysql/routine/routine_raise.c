/* Errors and warnings in routines, and who handles them. */
#include "agent/mysql/routine/routine_state.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void routine_refuse(struct routines *r, unsigned number, const char *state, const char *fmt, ...)
{
	va_list ap;

	r->next = ROUTINE_FAIL;
	va_start(ap, fmt);
	err_vset(&r->error, ERR_REFUSED, fmt, ap);
	va_end(ap);
	condition_set(&r->error, number, state);
}

void routine_fail(struct routines *r, const struct err *e)
{
	r->next = ROUTINE_FAIL;
	r->error = *e;
}

/* How specifically the handler's condition `x` matches the error: 0 not at all, 1 by class, 2 by
 * SQLSTATE, 3 by error number. */
static unsigned fits(const struct routine_frame *f, const struct code_handler *h,
		     const struct ast *x, unsigned number, const char *state, bool is_warning)
{
	char text[16];

	if (x->kind == AST_NAME) {
		uint32_t i = code_find(&f->code, CODE_CONDITION, x->text, h->first - 1);
		return i == CODE_NONE ? 0
				      : fits(f, h, f->code.names[i].x, number, state, is_warning);
	}
	if (x->kind == AST_INTEGER) {
		snprintf(text, sizeof text, "%u", number);
		return slice_eq(x->text, slice_str(text)) ? 3 : 0;
	}
	bool warning = is_warning || memcmp(state, "01", 2) == 0,
	     none = memcmp(state, "02", 2) == 0;
	switch (x->word) {
	case W_SQLSTATE:
		return slice_eq(x->text, slice_str(state)) ? 2 : 0;
	case W_SQLWARNING:
		return warning;
	case W_NOT:
		return none;
	default:
		return !warning && !none;
	}
}

/* The innermost block's handler, and of those the most exact one. */
static const struct code_handler *handler_of(const struct routine_frame *f, unsigned number,
					     const char *state, bool is_warning)
{
	const struct code_handler *best = NULL;
	unsigned best_fit = 0;

	for (uint32_t i = 0; f->begun && i < f->code.handlers_n; i++) {
		const struct code_handler *h = &f->code.handlers[i];
		unsigned fit = 0;
		if (f->at < h->from || f->at >= h->end)
			continue;
		for (const struct ast *x = h->x->first->next; x->next; x = x->next) {
			unsigned one = fits(f, h, x, number, state, is_warning);
			fit = one > fit ? one : fit;
		}
		uint32_t size = h->end - h->from, best_size = best ? best->end - best->from : 0;
		if (fit && (!best || size < best_size || (size == best_size && fit > best_fit))) {
			best = h;
			best_fit = fit;
		}
	}
	return f->handlings_n < FRAME_HANDLERS_MAX ? best : NULL;
}

bool routine_handle(struct routines *r, unsigned number, const char *state, const char *text,
		    bool is_warning)
{
	struct routine_frame *f = r->top;
	const struct code_handler *h = handler_of(f, number, state, is_warning);

	if (!h)
		return false;
	if (f->code.steps[f->at].kind == CODE_SET)
		f->locals[f->code.steps[f->at].to].value = value_null();
	struct handling *now = &f->handlings[f->handlings_n++];
	now->handler = h;
	now->resume = f->code.steps[f->at].after;
	now->raised.number = number;
	snprintf(now->raised.state, sizeof now->raised.state, "%s", state);
	snprintf(now->raised.text, sizeof now->raised.text, "%s", text);
	f->at = h->first;
	r->wants = WANTS_NOTHING;
	return true;
}

/* --- SIGNAL, RESIGNAL --- */

/* code.c has checked that it has five letters. .p NULL: RESIGNAL without one. */
static struct slice state_of(const struct routine_frame *f, const struct ast *x)
{
	if (!x->text.n || x->flags & AST_F_QUOTED)
		return x->text;
	return f->code.names[code_find(&f->code, CODE_CONDITION, x->text, f->at)].x->text;
}

static void raise(struct routines *r, const struct ast *x, unsigned number, struct slice text)
{
	struct routine_frame *f = r->top;
	const struct raised *now = f->handlings_n ? &f->handlings[f->handlings_n - 1].raised : NULL;
	struct slice by = state_of(f, x);
	char state[6], message[ERR_TEXT_MAX];

	if (x->word == W_RESIGNAL && !now) {
		routine_refuse(r, 1645, "0K000", "RESIGNAL when handler not active");
		return;
	}
	snprintf(state, sizeof state, "%.5s", by.n ? (const char *)by.p : now->state);
	bool warning = memcmp(state, "01", 2) == 0, none = memcmp(state, "02", 2) == 0;
	if (!number)
		number = !by.n ? now->number : warning ? 1642 : none ? 1643 : 1644;
	if (text.p)
		slice_copy(text, message, sizeof message);
	else if (x->word == W_RESIGNAL)
		snprintf(message, sizeof message, "%s", now->text);
	else
		snprintf(message, sizeof message, "Unhandled user-defined %s condition",
			 warning ? "warning"
			 : none	 ? "not found"
				 : "exception");
	if (!warning) {
		routine_refuse(r, number, state, "%s", message);
		return;
	}
	if (routine_handle(r, number, state, message, true))
		return;
	warnings_add(r->warnings, WARNING_WARNING, number, slice_str(message));
	f->at++;
}

void routine_signal(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	const char *between = "SELECT ";

	buf_clear(&f->text);
	for (const struct ast *x = s->x->first; x; x = x->next) {
		struct slice text = frame_text(f, x->first->next);
		buf_printf(&f->text, "%s", between);
		buf_append(&f->text, text.p, text.n);
		between = ",";
	}
	if (s->x->first)
		routine_ask(r, buf_slice(&f->text), WANTS_SIGNAL);
	else
		raise(r, s->x, 0, (struct slice){0});
}

void routine_signalled(struct routines *r, const struct sql_result *rows)
{
	const struct routine_frame *f = r->top;
	const struct ast *signal = f->code.steps[f->at].x;
	struct rd values = rows->values;
	struct slice text = {0};
	char room[STORED_SHOWN_MAX], digits[STORED_SHOWN_MAX];
	int64_t number = 0;

	for (const struct ast *x = signal->first; x; x = x->next) {
		struct value v = value_get(&values);
		struct slice item = x->first->text;
		bool is_number = my_name_eq(item, slice_str("MYSQL_ERRNO"));
		if (my_name_eq(item, slice_str("MESSAGE_TEXT")))
			text = stored_shown(v, room);
		else if (is_number && v.type != VALUE_NULL)
			number = v.type == VALUE_INT ? v.i
						     : number_read_int(stored_shown(v, digits));
		if (v.type != VALUE_NULL && (!is_number || (number > 0 && number < UINT16_MAX)))
			continue;
		struct slice shown =
			v.type == VALUE_NULL ? slice_str("NULL") : stored_shown(v, digits);
		routine_refuse(r, 1231, "42000",
			       "Variable '%.*s' can't be set to the value of '%.*s'", (int)item.n,
			       (const char *)item.p, (int)shown.n, (const char *)shown.p);
		return;
	}
	raise(r, signal, (unsigned)number, text);
}

/* --- GET DIAGNOSTICS --- */

static struct value diagnostics_item(const struct routines *r, const struct raised *now,
				     struct slice item)
{
	if (my_name_eq(item, slice_str("NUMBER")))
		return value_int(now ? 1 : r->warnings->n);
	if (my_name_eq(item, slice_str("ROW_COUNT")))
		return value_int(*r->changes);
	if (my_name_eq(item, slice_str("MYSQL_ERRNO")))
		return value_int(now->number);
	return value_text(slice_str(my_name_eq(item, slice_str("MESSAGE_TEXT"))	       ? now->text
				    : my_name_eq(item, slice_str("RETURNED_SQLSTATE")) ? now->state
										       : ""));
}

/* CONDITION x of the last statement. NULL: it has none such. */
static const struct raised *warning_of(const struct routines *r, const struct ast *x,
				       struct raised *ret)
{
	struct value place =
		x->kind == AST_VARIABLE ? variables_user(r->variables, x->text) : value_int(0);
	const char *state;
	struct slice text;

	if (x->kind != AST_VARIABLE && !routine_simple(r->top, x, &place.i))
		return NULL;
	if (place.type != VALUE_INT || place.i < 1 ||
	    !warnings_at(r->warnings, (uint64_t)place.i - 1, &ret->number, &state, &text))
		return NULL;
	snprintf(ret->state, sizeof ret->state, "%s", state);
	slice_copy(text, ret->text, sizeof ret->text);
	return ret;
}

/* GET DIAGNOSTICS: reports on the error that is being handled, or else on the last statement. */
void routine_diagnose(struct routines *r, const struct ast *x)
{
	struct routine_frame *f = r->top;
	const struct raised *now = f->handlings_n ? &f->handlings[f->handlings_n - 1].raised : NULL;
	const struct ast *one = x->first;
	struct raised kept;

	if (one->kind != AST_ASSIGN) {
		if (!now && !(now = warning_of(r, one, &kept))) {
			routine_refuse(r, 1758, "35000", "Invalid condition number");
			return;
		}
		one = one->next;
	}
	for (; one; one = one->next) {
		struct slice item = one->first->next->text;
		bool of_all = my_name_eq(item, slice_str("NUMBER")) ||
			      my_name_eq(item, slice_str("ROW_COUNT"));
		if (of_all != (x->first->kind == AST_ASSIGN)) {
			routine_refuse(
				r, 1064, "42000",
				"You have an error in your SQL syntax: GET DIAGNOSTICS has no "
				"'%.*s' here",
				(int)(item.n < 64 ? item.n : 64), (const char *)item.p);
			return;
		}
		if (!routine_put(r, one->first, diagnostics_item(r, now, item), NULL))
			return;
	}
	f->at++;
}
