/* @a := x in expressions, and LAST_INSERT_ID(x) in queries.
 *
 * While such a statement runs, its variables live in the connection that runs it (my_variable,
 * agent/store/functions/functions.h): a statement before it gives them the session's values, and
 * one behind it tells the session the new ones. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/routine/called.h"
#include "common/mysql/letters.h"

#include <stdio.h>
#include <string.h>

struct assigned {
	const struct ast *variable; /* or a call of LAST_INSERT_ID */
	struct typed before;	    /* what is known of the session's value */
	struct typed after;	    /* … and of what was last assigned; MY_NULL: nothing yet */
};

static bool is_id(const struct ast *x)
{
	return x->kind == AST_CALL && call_is(x, "LAST_INSERT_ID");
}

static bool is_global(const struct ast *x)
{
	return x->kind == AST_SYSTEM && x->word == W_GLOBAL;
}

/* Is LAST_INSERT_ID(x) treated like an assigned variable? A write reports it instead: gives_id. */
static bool is_statement_of_ids(const struct emit *m)
{
	return m->d->kind != PLAN_WRITE;
}

/* What an expression assigns: a variable, a call with an argument; NULL: nothing. */
static const struct ast *target_of(const struct ast *x)
{
	if (x->kind == AST_ASSIGN && x->first->kind == AST_VARIABLE)
		return x->first;
	return is_id(x) && x->first ? x : NULL;
}

/* SET @a = x is no expression, but x is one. */
static const struct ast *expression_of(const struct ast *parent, const struct ast *child)
{
	return parent->kind != AST_SET	   ? child
	       : child->kind == AST_ASSIGN ? child->first->next
					   : NULL;
}

bool assigned_within(const struct ast *x)
{
	if (target_of(x))
		return true;
	for (const struct ast *child = x->first; child; child = child->next) {
		const struct ast *part = expression_of(x, child);
		if (part && assigned_within(part))
			return true;
	}
	return false;
}

/* UINT32_MAX: the statement does not assign it. */
static uint32_t place_of(const struct emit *m, const struct ast *x)
{
	for (uint32_t i = 0; i < m->assigned_n; i++)
		if (m->assigned[i].variable->kind == x->kind &&
		    is_global(m->assigned[i].variable) == is_global(x) &&
		    slice_eq_nocase(m->assigned[i].variable->text, x->text))
			return i;
	return UINT32_MAX;
}

bool assigned_used(const struct emit *m, const struct ast *x)
{
	bool used = x->kind == AST_VARIABLE && place_of(m, x) != UINT32_MAX;

	for (x = x->first; x && m->assigned_n && !used; x = x->next)
		used = assigned_used(m, x);
	return used;
}

static struct slice name_of(struct emit *m, const struct ast *variable)
{
	size_t at = m->out->len;

	emit_put(m, is_id(variable)		   ? ""
		    : is_global(variable)	   ? "@@global."
		    : variable->kind == AST_SYSTEM ? "@@"
						   : "@");
	letters_lower(variable->text, m->out);
	return emit_take(m, at);
}

struct slice assigned_name(struct emit *m, uint32_t place)
{
	return name_of(m, m->assigned[place].variable);
}

static void add(struct emit *m, const struct ast *target)
{
	if (place_of(m, target) != UINT32_MAX)
		return;
	if (m->assigned_n == ASSIGNED_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT, "a statement can assign at most %d variables",
				ASSIGNED_MAX);
		return;
	}
	m->assigned[m->assigned_n].variable = target;
	m->assigned[m->assigned_n++].after = typed_of(MY_NULL);
}

static void find(struct emit *m, const struct ast *x)
{
	const struct ast *target = target_of(x);

	if (target && !(is_id(target) && !is_statement_of_ids(m)))
		add(m, target);
	for (const struct ast *child = x->first; child && emit_ok(m); child = child->next) {
		const struct ast *part = expression_of(x, child);
		if (part)
			find(m, part);
	}
}

struct firing {
	struct emit *m;
	const struct catalog *c;
	uint32_t *triggers, n; /* those found so far */
	bool in_trigger;
};

static bool note_fired(void *firing, const struct ast *x, bool within)
{
	struct firing *f = firing;

	if ((within || f->in_trigger) &&
	    (x->kind == AST_VARIABLE ||
	     (x->kind == AST_SYSTEM &&
	      variables_get(f->m->c->session->variables, x->text, &(struct value){0}))))
		add(f->m, x);
	const struct catalog_table *t = x->kind == AST_TABLE && f->m->d->kind == PLAN_WRITE
						? catalog_table(f->c, x->text)
						: NULL;
	for (uint32_t i = 0; t && i < f->c->triggers_n; i++) {
		bool fires = (t->table.is_view && !t->ours) ||
			     slice_eq_nocase(f->c->triggers[i].table, x->text);
		for (uint32_t k = 0; fires && k < f->n; k++)
			fires = f->triggers[k] != i;
		if (fires)
			f->triggers[f->n++] = i;
	}
	return false;
}

/* Adds the variables of all triggers and routines that x may run, directly or through others. */
static void find_fired(struct emit *m, const struct catalog *c, const struct ast *x)
{
	struct firing f = {
		.m = m, .c = c, .triggers = emit_memory(m, c->triggers_n * sizeof *f.triggers)};
	struct trigger trigger;

	if (!f.triggers)
		return;
	called_any(m, c, x, note_fired, &f);
	f.in_trigger = true;
	for (uint32_t i = 0; i < f.n && emit_ok(m); i++)
		if (trigger_read(m, &c->triggers[f.triggers[i]], &trigger))
			called_any(m, c, trigger.body, note_fired, &f);
}

/* The database of a write, if its triggers have variables, or that of functions that assign some.
 */
static const struct catalog *with_variables(struct emit *m, const struct ast *x)
{
	const struct ast *table =
		m->d->kind == PLAN_WRITE ? ast_find(x, x->kind == AST_INSERT ? AST_TABLE : AST_FROM)
					 : NULL;
	char database[SQL_NAMESPACE_MAX];

	if (m->c->functions_assign && *m->c->functions_assign)
		return m->c->catalog(m->c->ctx, m->c->session->database);
	while (table && table->kind != AST_TABLE)
		table = table->first;
	const struct ast *of = table ? ast_find(table, AST_QUALIFIER) : NULL;
	if (of)
		slice_copy(of->text, database, sizeof database);
	const char *name = of ? database : m->c->session->database;
	const struct catalog *c =
		table && name[0] && !emit_is_legacy(m) ? m->c->catalog(m->c->ctx, name) : NULL;
	return c && c->reads_variables ? c : NULL;
}

void assigned_begin(struct emit *m, const struct ast *x)
{
	const struct catalog *c = with_variables(m, x);

	if (!c && !assigned_within(x))
		return;
	m->assigned = emit_memory(m, ASSIGNED_MAX * sizeof *m->assigned);
	if (!m->assigned)
		return;
	find(m, x);
	if (c)
		find_fired(m, c, x);
	uint32_t n = m->assigned_n;
	m->assigned_n = 0; /* these are the session's values */
	for (uint32_t i = 0; i < n && emit_ok(m); i++) {
		struct assigned *a = &m->assigned[i];
		a->before = is_id(a->variable) ? session_id(m) : resolve_value(m, a->variable);
		emit_term(m, TERM(m, "%my_variable(%,%)", i ? "," : "SELECT ", i, a->before));
	}
	m->assigned_n = n;
	if (n)
		emit_end_statement(m);
}

void assigned_end(struct emit *m)
{
	struct plan *d = m->d;

	if (!m->assigned_n)
		return;
	d->assigned = emit_memory(m, m->assigned_n * sizeof *d->assigned);
	for (uint32_t i = 0; i < m->assigned_n && emit_ok(m); i++) {
		emit_printf(m, "%smy_variable(%u)", i ? "," : "SELECT ", i);
		d->assigned[i] = (struct plan_assigned){
			.name = emit_keep(m, m->assigned[i].variable->text),
			.is_id = is_id(m->assigned[i].variable),
			.is_system = m->assigned[i].variable->kind == AST_SYSTEM,
			.type = m->assigned[i].after.type,
		};
		d->assigned[i].type.values = NULL;
	}
	emit_end_statement(m);
	d->assigned_n = m->assigned_n;
	d->uncacheable = true;
}

static bool is_in_trigger(const struct emit *m)
{
	return m->locals && (m->stored || !m->compiling);
}

/* Reads the variable, or assigns `value`. */
static struct typed in_trigger(struct emit *m, const struct ast *variable, const struct ast *value)
{
	const struct term *name = term_text(m, name_of(m, variable));

	if (!value) { /* like a parameter, it can have any type */
		struct typed any = VALUE(m, typed_of(MY_UNKNOWN), "my_variable(%)", name);
		any.param = true;
		collate_copy(&any, collate_text(m));
		return any;
	}
	struct typed t = typed_result(resolve_value(m, value));
	return VALUE(m, t, "my_variable(%,%)", name, t);
}

/* The slot number, as an expression that depends on every table of a join. SQLite tests a condition
 * as soon as it has the tables that it names, so it would not test it for each joined row. */
static const struct term *place_for_each_row(struct emit *m, uint32_t place)
{
	const struct scope *s = m->scope;
	const struct term *all = term_number(m, place);

	if (!s || s->clause != CLAUSE_WHERE || !s->tables || !s->tables->next)
		return all;
	for (const struct scope_table *t = s->tables; t; t = t->next)
		if (t->columns_n)
			all = TERM(m, "%+(typeof(%)='')", all, scope_term(m, t, t->columns));
	return all;
}

bool assigned_read(struct emit *m, const struct ast *x, struct typed *ret)
{
	uint32_t i = place_of(m, x);

	if (is_in_trigger(m)) {
		*ret = in_trigger(m, x, NULL);
		return true;
	}
	if (i == UINT32_MAX || x->kind == AST_SYSTEM)
		return false;
	/* As in MySQL, a variable's type is that of its value before the statement. */
	struct my_type before = m->assigned[i].before.type, after = m->assigned[i].after.type;
	bool exact = after.base == MY_DECIMAL || (after.base == MY_BIGINT && after.is_unsigned);
	*ret = typed_of(before.base == MY_BIGINT ? MY_BIGINT : MY_UNKNOWN);
	if (ret->type.base == MY_UNKNOWN && (exact || before.base == MY_DECIMAL))
		ret->type = exact ? after : before;
	ret->coercion = 2;
	ret->term = TERM(m, "my_variable(%)", place_for_each_row(m, i));
	return true;
}

struct typed assigned_resolve(struct emit *m, const struct ast *x)
{
	const struct ast *target = target_of(x);
	uint32_t i = target ? place_of(m, target) : UINT32_MAX;

	if (is_in_trigger(m) && target)
		return in_trigger(m, target, target->next);
	if (i == UINT32_MAX) {
		if (m->statement && m->statement->kind == AST_CREATE_TABLE && !m->compiling)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'assignments in "
				  "CREATE TABLE'; fill the table with INSERT ... SELECT");
		if (m->compiling && m->c->functions_assign)
			*m->c->functions_assign = true;
		emit_uncovered(m);
		return typed_of(MY_UNKNOWN);
	}
	struct typed t = is_id(x) ? resolve_value(m, x->first)
				  : parameter_passed(m, resolve_value(m, x->first->next));
	if (is_id(x) && !my_type_whole(t.type) && !typed_is_null(t))
		t = VALUE(m, typed_whole(21, true), "my_unsigned(%)", convert_from_bytes(m, t));
	m->assigned[i].after = t;
	return (struct typed){.term = TERM(m, "my_variable(%,%)", place_for_each_row(m, i), t),
			      .type = t.type,
			      .not_null = t.not_null,
			      .coercion = 2};
}
