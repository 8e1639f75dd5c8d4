/* Begins and ends calls. */
#include "agent/mysql/routine/routine_state.h"

#include "agent/planner/routine/called.h"

#include <stdio.h>
#include <string.h>

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

/* sql_mode is the routine's while it runs, and the caller's for its arguments. */
static void set_modes(struct routines *r, struct slice modes)
{
	struct value v = value_text(modes);
	struct err ignored;

	if (slice_eq(r->variables->modes_text, modes))
		return;
	variables_set(r->variables, slice_str("@@sql_mode"), &v, &ignored);
}

void routine_pop(struct routines *r)
{
	struct routine_frame *f = r->top;

	for (uint32_t i = 0; i < f->code.names_n; i++)
		routine_close(&f->cursors[i]);
	set_modes(r, buf_slice(&f->modes));
	r->wants = (enum wants)f->wants;
	r->top = f->outer;
	r->depth--;
	budget_release(f->held_bytes);
	frame_free(f);
}

/* --- arguments --- */

static struct slice keep(struct routine_frame *f, struct slice text)
{
	uint8_t *p = ast_allocate(&f->memory, text.n + 1);

	if (p && text.n)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

/* Where the value of an OUT parameter goes. false: it has no place. */
static bool find_target(const struct routines *r, struct routine_frame *f,
			const struct call_site *site, const struct ast *x, struct param_target *ret)
{
	const struct routine_frame *caller = site->dynamic ? NULL : routine_frame(r);
	bool bound = x->kind == AST_PARAM && x->number < site->params_n;

	*ret = (struct param_target){.local = CODE_NONE};
	if (x->kind == AST_VARIABLE)
		ret->variable = keep(f, x->text);
	else if (bound && site->params[x->number].variable.p)
		ret->variable = keep(f, site->params[x->number].variable);
	else if (bound)
		ret->sent = site->binary;
	else if (x->kind == AST_COLUMN && !x->first && caller)
		ret->local = code_find(&caller->code, CODE_VARIABLE, x->text, caller->at);
	return ret->variable.p || ret->local != CODE_NONE || ret->sent;
}

/* The lowest number of a ? marker in the tree; UINT64_MAX if it has none. */
static uint64_t first_param(const struct ast *x)
{
	uint64_t least = x->kind == AST_PARAM ? x->number : UINT64_MAX;

	for (const struct ast *child = x->first; child; child = child->next) {
		uint64_t one = first_param(child);
		least = one < least ? one : least;
	}
	return least;
}

/* Writes a SELECT that evaluates the arguments, including those for OUT parameters. A dummy WITH
 * clause has the earlier ? markers of the client's text, so that each keeps its number. */
static void put_arguments(struct routine_frame *f, const char *sql, const struct ast *first)
{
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

static bool take_arguments(struct routines *r, struct routine_frame *f,
			   const struct call_site *site)
{
	const struct ast *first = called_arguments(site->x),
			 *parameter = ast_find(f->code.create, AST_PARAMETER);
	uint32_t n = 0;

	for (const struct ast *x = first; x; x = x->next)
		n++;
	if (n != f->code.params_n) {
		routine_refuse(r, 1318, "42000",
			       "Incorrect number of arguments for %s %s.%.*s; expected %u, got %u",
			       word_text((enum word)f->code.create->word), site->database,
			       NAME(f->name), f->code.params_n, n);
		return false;
	}
	n = 0;
	for (const struct ast *x = first; x; x = x->next, parameter = parameter->next, n++) {
		f->targets[n].local = CODE_NONE;
		if (parameter->word == W_IN || find_target(r, f, site, x, &f->targets[n]))
			continue;
		routine_refuse(
			r, 1414, "42000",
			"OUT or INOUT argument %u for routine %s.%.*s is not a variable or NEW "
			"pseudo-variable in BEFORE trigger",
			n + 1, site->database, NAME(f->name));
		return false;
	}
	if (first)
		put_arguments(f, site->sql, first);
	return true;
}

void routine_begin(struct routines *r, const struct sql_result *rows)
{
	struct routine_frame *f = r->top;
	const struct ast *parameter = ast_find(f->code.create, AST_PARAMETER);
	const struct plan *d = r->plan;
	struct rd values = rows ? rows->values : rd_of(slice_str(""));

	if (!rows && f->text.len) {
		routine_ask(r, buf_slice(&f->text), WANTS_ARGUMENTS);
		return;
	}
	set_modes(r, f->own_modes);
	for (uint32_t i = 0; i < f->code.params_n; i++, parameter = parameter->next) {
		struct value v = value_get(&values);
		if (parameter->word != W_OUT &&
		    !routine_store(r, f, i, v, i < d->columns_n ? &d->columns[i].type : NULL))
			return;
	}
	f->begun = true;
}

void routine_end(struct routines *r)
{
	struct routine_frame *f = r->top;
	char name[VARIABLE_NAME_MAX + 2], digits[DECIMAL_TEXT_MAX];
	struct err e;

	if (f->code.create->word == W_FUNCTION) {
		routine_refuse(r, 1321, "2F005", "FUNCTION %.*s ended without RETURN",
			       (int)f->name.n, (const char *)f->name.p);
		return;
	}
	for (uint32_t i = 0; i < f->code.params_n; i++) {
		const struct param_target *to = &f->targets[i];
		const struct my_type *type = &f->code.names[i].type;
		struct value v = f->locals[i].value;
		if (to->local != CODE_NONE && !routine_store(r, f->outer, to->local, v, type))
			return;
		if (!to->variable.p)
			continue;
		if (type->base == MY_DECIMAL && v.type != VALUE_NULL)
			v = value_text(slice_of(digits, frame_digits(type, v, digits)));
		snprintf(name, sizeof name, "@%.*s", (int)to->variable.n,
			 (const char *)to->variable.p);
		int rc = variables_set(r->variables, slice_str(name), &v, &e);
		if (rc < 0) {
			routine_fail(r, &e);
			return;
		}
	}
	r->next = ROUTINE_END;
}

void routine_return(struct routines *r, const struct sql_result *rows)
{
	struct rd values = rows->values;
	struct value v = rows->rows_n ? value_get(&values) : value_null();
	const struct plan *d = r->plan;

	if (routine_store(r, r->top, r->top->code.params_n, v,
			  d->columns_n ? &d->columns[0].type : NULL))
		r->next = ROUTINE_RETURN;
}

/* --- calls --- */

/* false: a routine calls itself, or too many others. */
static bool may_nest(struct routines *r, const struct definition *d)
{
	struct value most = value_int(0);
	int64_t same = 0;

	for (const struct routine_frame *f = r->top; f; f = f->outer)
		same += f->begun && slice_eq(f->sql, d->sql);
	variables_get(r->variables, slice_str("max_sp_recursion_depth"), &most);
	if (d->word == W_FUNCTION && same > 0) {
		routine_refuse(r, 1424, "HY000",
			       "Recursive stored functions and triggers are not allowed.");
		return false;
	}
	if (same <= most.i && r->depth < ROUTINE_DEPTH_MAX)
		return true;
	routine_refuse(r, 1456, "HY000",
		       "Recursive limit %lld (as set by the max_sp_recursion_depth variable) was "
		       "exceeded for routine %.*s",
		       same > most.i ? (long long)most.i : ROUTINE_DEPTH_MAX, NAME(d->name));
	return false;
}

bool routine_push(struct routines *r, const struct definition *d, const struct call_site *site)
{
	struct routine_frame *f;
	struct err e;

	if (!may_nest(r, d))
		return false;
	int rc = frame_new(&f, d, &e);
	if (rc < 0) {
		routine_fail(r, &e);
		return false;
	}
	if (!take_arguments(r, f, site)) {
		frame_free(f);
		return false;
	}
	if (!budget_reserve(f->held_bytes = ast_bytes(&f->memory))) {
		frame_free(f);
		routine_refuse(r, 1037, "HY001", "Out of memory for routines");
		return false;
	}
	f->wants = r->wants;
	buf_append(&f->modes, r->variables->modes_text.p, r->variables->modes_text.n);
	f->own_modes = keep(f, d->modes);
	f->dynamic = site->dynamic;
	f->outer = r->top;
	r->top = f;
	r->depth++;
	return true;
}
