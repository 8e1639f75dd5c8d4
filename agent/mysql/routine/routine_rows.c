/* Rows that become a routine's variables, and its cursors. */
#include "agent/mysql/routine/routine_state.h"
#include "agent/planner/error_forms.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Adjusts the frame's memory reservation (budget.h). false: the node's budget is exhausted. */
static bool hold(struct routine_frame *f, size_t before, size_t now)
{
	if (now <= before)
		budget_release(before - now);
	else if (!budget_reserve(now - before))
		return false;
	f->held_bytes += now - before;
	return true;
}

bool routine_store(struct routines *r, struct routine_frame *f, uint32_t local, struct value v,
		   const struct my_type *type)
{
	struct err fault;
	struct routine_local *l = &f->locals[local];
	size_t before = l->text.len;
	int rc = frame_set(f, local, v, type, &fault);
	bool strict = r->variables->modes & MODE_STRICT;

	if (rc == ERR_REFUSED && strict) /* a handler does not see the value that was cut */
		l->value = value_null();
	if (l->text.len != before && !hold(f, before, l->text.len)) {
		budget_release(before);
		f->held_bytes -= before;
		buf_done(&l->text);
		l->value = value_null();
		rc = err_set(&fault, ERR_NOMEM, "Out of memory for a variable");
	}
	if (rc == 0)
		return true;
	if (rc == ERR_REFUSED && !strict) {
		warnings_add(r->warnings, WARNING_WARNING, fault.detail.number,
			     slice_str(fault.text));
		return true;
	}
	if (r->variables->defaults.compat)
		error_as_mysql(&fault);
	routine_fail(r, &fault);
	return false;
}

bool routine_put(struct routines *r, const struct ast *to, struct value v,
		 const struct my_type *type)
{
	struct routine_frame *f = r->top;
	char name[VARIABLE_NAME_MAX + 2];
	struct err e;

	if (to->kind != AST_VARIABLE)
		return routine_store(r, f, code_find(&f->code, CODE_VARIABLE, to->text, f->at), v,
				     type);
	snprintf(name, sizeof name, "@%.*s", (int)to->text.n, (const char *)to->text.p);
	int rc = variables_set(r->variables, slice_str(name), &v, &e);
	if (rc < 0)
		routine_fail(r, &e);
	return rc == 0;
}

static void no_data(struct routines *r, bool error)
{
	static const char text[] = "No data - zero rows fetched, selected, or processed";
	struct routine_frame *f = r->top;

	if (error) {
		routine_refuse(r, 1329, "02000", "%s", text);
		return;
	}
	if (routine_handle(r, 1329, "02000", text, true))
		return;
	warnings_add(r->warnings, WARNING_WARNING, 1329, slice_str(text));
	f->at++;
}

void routine_into(struct routines *r, const struct ast *into, const struct sql_result *rows)
{
	const struct plan *d = r->plan;
	struct rd values = rows->values;
	uint32_t i = 0;

	routine_count(r, rows->rows_n);
	if (ast_count(into) != rows->columns_n) {
		routine_refuse(r, 1222, "21000",
			       "The used SELECT statements have a different number of columns");
		return;
	}
	*r->changes = (int64_t)rows->rows_n;
	if (rows->rows_n == 0) {
		no_data(r, false);
		return;
	}
	for (const struct ast *to = into->first; to; to = to->next, i++)
		if (!routine_put(r, to, value_get(&values),
				 i < d->columns_n ? &d->columns[i].type : NULL))
			return;
	if (rows->rows_n > 1)
		routine_refuse(r, 1172, "42000", "Result consisted of more than one row");
	else
		r->top->at++;
}

/* --- cursors --- */

/* Copies the column names. The slices and their bytes are one allocation; NULL: no memory. */
static struct slice *names_of(const struct plan *d)
{
	size_t size = d->columns_n * sizeof(struct slice);

	for (uint32_t i = 0; i < d->columns_n; i++)
		size += d->columns[i].name.n;
	struct slice *names = malloc(size + 1);
	uint8_t *text = names ? (uint8_t *)(names + d->columns_n) : NULL;
	for (uint32_t i = 0; names && i < d->columns_n; text += names[i++].n) {
		names[i] = slice_of(text, d->columns[i].name.n);
		if (names[i].n)
			memcpy(text, d->columns[i].name.p, names[i].n);
	}
	return names;
}

void routine_open(struct routines *r, struct opened *to, const struct sql_result *rows)
{
	const struct plan *d = r->plan;
	struct held_answer answer = budget_take(r->answer);

	to->types = d->columns_n == rows->columns_n ? calloc(rows->columns_n + 1, sizeof *to->types)
						    : NULL;
	for (uint32_t i = 0; to->types && i < rows->columns_n; i++)
		to->types[i] = d->columns[i].type;
	to->names = to->types ? names_of(d) : NULL;
	to->answer = answer.bytes;
	to->held_bytes = answer.reserved_bytes;
	to->values = rows->values;
	to->left = rows->rows_n;
	to->columns_n = rows->columns_n;
	to->open = true;
	r->top->at++;
}

void routine_close(struct opened *o)
{
	if (!o->open)
		return;
	budget_release(o->held_bytes);
	buf_done(&o->answer);
	free(o->types);
	free(o->names);
	*o = (struct opened){.open = false};
}

void routine_fetch(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	struct opened *o = &f->cursors[s->to];
	uint32_t i = 0;

	if (!o->open) {
		routine_refuse(r, 1326, "24000", "Cursor is not open");
		return;
	}
	if (ast_count(s->x) != o->columns_n) {
		routine_refuse(r, 1328, "HY000", "Incorrect number of FETCH variables");
		return;
	}
	if (o->left == 0) {
		no_data(r, true);
		return;
	}
	o->left--;
	for (const struct ast *to = s->x->first; to; to = to->next, i++)
		if (!routine_put(r, to, value_get(&o->values), o->types ? &o->types[i] : NULL))
			return;
	f->at++;
}

void routine_next_row(struct routines *r, const struct code_step *s)
{
	struct routine_frame *f = r->top;
	struct opened *o = &f->cursors[f->code.names[s->name].cursor];

	if (!o->open) {
		routine_refuse(r, 1326, "24000", "Cursor is not open");
		return;
	}
	routine_go(f, o->left ? f->at + 1 : s->to);
	if (!o->left)
		return;
	o->left--;
	o->row = o->values;
	for (uint32_t i = 0; i < o->columns_n; i++)
		value_get(&o->values);
}
