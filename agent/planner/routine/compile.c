#include "agent/planner/routine/compile_state.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/error_forms.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/rules.h"
#include "agent/planner/temporary.h"
#include "common/sql_token.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

void compile_refuse(struct emit *m, const char *what)
{
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s in %s'", what,
		  m->compiling->trigger ? "triggers" : "a function that is called for each row");
}

/* --- routines --- */

static struct compiled_routine *routine_new(struct emit *m, const struct compiling *k,
					    const struct ast *create, uint16_t collation)
{
	struct compiled_routine *r = emit_memory(m, sizeof *r);

	if (!emit_ok(m) ||
	    (m->rc = code_new(&r->code, create, k->catalog->database, collation, m->memory,
			      m->e)) ||
	    !(r->variables = emit_memory(m, r->code.names_n * sizeof *r->variables)))
		return NULL;
	called_mark(m, k->catalog, create);
	for (uint32_t i = 0; i < r->code.names_n; i++) {
		struct compiled_variable *v = &r->variables[i];
		v->column = (struct my_column){.name = r->code.names[i].name,
					       .type = r->code.names[i].type};
		v->column.type.collation = collate_id(m, v->column.type.collation);
		v->seen = scope_column_of(NULL, &v->column);
		v->seen.as = term_print(m, TERM(m, "my_register(%)", i + 1));
		v->table = (struct scope_table){.columns = &v->seen, .columns_n = 1};
	}
	if (create->word == W_FUNCTION) /* for errors */
		r->variables[r->code.params_n].column.name = create->text;
	return r;
}

/* Adds the routine to the program if it is new. Its steps are compiled later. */
static const struct compiled_routine *routine_of(struct emit *m, struct compiling *k,
						 const struct ast *call)
{
	const struct definition *d = called_routine(k->catalog, call);
	const struct ast *database = ast_find(call, AST_QUALIFIER);
	struct compiled_routine **at = &k->routines;
	unsigned number = 0;
	struct slice sql;

	for (; *at; at = &(*at)->next, number++)
		if (d && (*at)->definition == d)
			return *at;
	const struct ast *create = d ? called_parse(m, d, &sql) : NULL;
	if (database && !my_name_eq(database->text, slice_str(k->catalog->database)))
		compile_refuse(m, "routines of another database");
	if (!create) {
		emit_fail(m, 1305, "42000", "%s %s.%.*s does not exist",
			  call->kind == AST_CALL ? "FUNCTION" : "PROCEDURE", k->catalog->database,
			  NAME(call->text));
		return NULL;
	}
	authorize_function(m, d, create);
	if (!k->trigger &&
	    my_name_eq(slice_str(m->c->session->database), slice_str(k->catalog->database)) &&
	    !(m->statement && m->statement->kind == AST_CREATE_VIEW))
		temporary_resolve_body(m, (struct ast *)create);
	struct compiled_routine *r = *at = routine_new(m, k, create, d->collation);
	if (r) {
		r->definition = d;
		r->sql = sql;
		r->modes = sql_mode_read(d->modes, NULL);
		r->number = number;
	}
	return r;
}

/* Each with a comma before it. */
static const struct term *arguments_of(struct emit *m, const struct compiled_routine *r,
				       const struct ast *call)
{
	const struct ast *parameter = ast_find(r->code.create, AST_PARAMETER);
	struct term *all = term_list(m, "");
	bool lax = m->lax, by_row = m->by_row;
	uint32_t n = 0;

	m->lax = !(r->modes & MODE_STRICT);
	m->by_row = false;
	for (const struct ast *x = called_arguments(call); x; x = x->next, n++) {
		if (n >= r->code.params_n)
			continue;
		term_add(m, all,
			 parameter->word == W_OUT
				 ? term_word(m, ",NULL")
				 : TERM(m, ",%", compile_value(m, x, &r->variables[n].column)));
		parameter = parameter->next;
	}
	m->lax = lax;
	m->by_row = by_row;
	if (n != r->code.params_n)
		emit_fail(m, 1318, "42000",
			  "Incorrect number of arguments for %s %s.%.*s; expected %u, got %u",
			  word_text(r->definition->word), m->c->session->database, NAME(call->text),
			  r->code.params_n, n);
	return all;
}

const struct term *compile_call(struct emit *m, const struct ast *x,
				const struct compiled_routine **ret_callee)
{
	const struct compiled_routine *r = routine_of(m, m->compiling, x);
	const struct term *call =
		r ? TERM(m, "my_call(%%)", r->number, arguments_of(m, r, x)) : NULL;

	*ret_callee = emit_ok(m) ? r : NULL;
	return call;
}

/* --- steps --- */

void compile_scope(struct emit *m, uint32_t step)
{
	static const struct scope_table none; /* m->locals also says that this is a routine */
	const struct compiled_routine *r = m->compiling->routine;

	m->locals = r->rows ? r->rows : (struct scope_table *)&none;
	for (uint32_t i = 0; i < r->code.names_n; i++) {
		const struct code_name *name = &r->code.names[i];
		if (name->what == CODE_VARIABLE && name->from <= step && step < name->end) {
			r->variables[i].table.next = m->locals;
			m->locals = &r->variables[i].table;
		}
	}
}

/* Gives a statement that the planner does not cover an error. */
static void explain_uncovered(struct emit *m)
{
	const char *database = m->compiling->catalog->database;

	if (!m->uncovered)
		return;
	m->uncovered = false;
	if (m->missing.n)
		emit_fail(m, 1146, "42S02", "Table '%s.%.*s' doesn't exist", database,
			  NAME(m->missing));
	else if (m->cause && m->cause->kind == AST_CALL)
		emit_fail(m, 1305, "42000", "FUNCTION %s.%.*s does not exist", database,
			  NAME(m->cause->text));
	else
		compile_refuse(m, "this statement");
}

static bool fails_when_reached(const struct emit *m)
{
	static const unsigned at_once[] = {0, 1044, 1142, 1143, 1227, 1235, 1370};
	bool later = m->rc == ERR_REFUSED;

	for (size_t i = 0; later && i < sizeof at_once / sizeof at_once[0]; i++)
		later = m->e->detail.number != at_once[i];
	return later;
}

static void add_step(struct emit *m, const struct code_step *s)
{
	struct compiling *k = m->compiling;
	struct emit inner = *m;
	size_t at = m->out->len;
	unsigned n = 0;

	k->kind = "run";
	k->statements = slice_str("");
	compile_scope(&inner, k->at);
	const struct term *expression = compile_step(&inner, s);
	explain_uncovered(&inner);
	m->names = inner.names;
	if (fails_when_reached(&inner)) {
		buf_cut(m->out, at);
		(m->c->session->variables->defaults.compat ? error_as_mysql
							   : error_as_released)(m->e);
		emit_condition(m, m->e);
		expression = TERM(m, "my_fail(%)", term_take(m, at));
		k->statements = slice_str("");
	} else {
		rules_leave(m, &inner);
	}
	for (size_t i = 0; token_seek(k->statements, &i, ";");)
		n++;
	term_add(m, k->writes, term_sql(m, k->statements));
	term_add(m, k->steps,
		 TERM(m, " WHEN my_step('%',%,%) THEN (%)", k->kind, s->after + 1, n, expression));
}

static void add_steps(struct emit *m, const struct compiled_routine *r)
{
	struct compiling *k = m->compiling;
	enum word word = r->code.create->word;
	const struct term *end = term_number(m, 0);

	term_add(m, k->steps,
		 TERM(m, " WHEN my_step('%') THEN (%)",
		      word == W_FUNCTION    ? "function"
		      : word == W_PROCEDURE ? "procedure"
					    : "trigger",
		      compile_handlers(m)));
	for (k->at = 0; k->at < r->code.steps_n && emit_ok(m); k->at++)
		add_step(m, &r->code.steps[k->at]);
	if (word == W_FUNCTION)
		end = TERM(m, FAIL(1321, "2F005", "FUNCTION '||%||' ended without RETURN"),
			   term_text(m, r->definition->name));
	term_add(m, k->steps, TERM(m, " WHEN my_step('run') THEN (%)", end));
}

/* A routine has its own sql_mode, and sees nothing of the statement that calls it. */
static void add_routine(struct emit *m, struct compiling *k, struct compiled_routine *r)
{
	struct plan_session session = *m->c->session;
	struct variables variables = *session.variables;
	struct plan_context context = *m->c;
	struct emit inner = *m;

	variables.modes = r->modes;
	session.variables = &variables;
	if (!my_name_eq(slice_str(session.database), slice_str(k->catalog->database)))
		session.database = k->catalog->database;
	context.session = &session;
	context.lifting = NULL;
	k->routine = r;
	inner.c = &context;
	inner.compiling = k;
	inner.sql = r->sql;
	if (r->definition && r->definition->attributes.connection)
		inner.collation = r->definition->attributes.connection;
	inner.modes = sql_mode_of_parser(r->modes);
	inner.lax = !(r->modes & MODE_STRICT);
	inner.strict = false; /* except for values that are stored */
	inner.scope = NULL;
	inner.ctes = NULL;
	inner.select = NULL;
	inner.inserted = NULL;
	inner.view_names = NULL;
	inner.views = inner.inlined = inner.guarded = 0;
	inner.by_row = inner.alone = inner.beside = false;
	inner.view_rows = NULL;
	add_steps(&inner, r);
	rules_leave(m, &inner);
	m->names = inner.names;
}

static struct slice steps_of(struct emit *m, struct compiling *k)
{
	k->steps = term_list(m, "");
	k->writes = term_list(m, "");
	for (struct compiled_routine *r = k->routines; r && emit_ok(m); r = r->next)
		add_routine(m, k, r);
	return term_print(m, TERM(m, "CASE% END", k->steps));
}

/* --- functions --- */

static const struct term *function_program(struct emit *m, const struct catalog *c,
					   const struct ast *call,
					   const struct compiled_routine **ret_callee)
{
	struct compiling k = {.catalog = c};

	if (!(*ret_callee = routine_of(m, &k, call)))
		return NULL;
	/* Only the type counts for the definition of a view. */
	struct slice steps = m->view_names || m->types_only ? slice_str("NULL") : steps_of(m, &k);
	const struct term *key = TERM(m, "'%'", (int64_t)(XXH3_64bits(steps.p, steps.n) >> 1));
	m->undescribed = true;
	return TERM(m, "iif(my_program(%),%,my_function(%%))", key, steps, key,
		    arguments_of(m, *ret_callee, call));
}

struct typed compile_function(struct emit *m, const struct catalog *c, const struct ast *call)
{
	const struct compiled_routine *r = NULL;
	const struct term *term =
		m->compiling ? compile_call(m, call, &r) : function_program(m, c, call, &r);

	((struct ast *)call)->flags |= AST_F_VARIES;
	if (!r || !emit_ok(m))
		return typed_of(MY_UNKNOWN);
	struct compiled_variable result = r->variables[r->code.params_n];
	result.seen.as = term_print(m, term);
	struct typed t = convert_decode(m, resolve_column(m, &result.table, &result.seen));
	t.column = NULL;
	t.table = NULL;
	return t;
}

/* --- triggers --- */

static bool names_column(const struct ast *x, struct slice row, struct slice column)
{
	bool any = x->kind == AST_COLUMN && x->first && my_name_eq(x->first->text, row) &&
		   my_name_eq(x->text, column);

	for (x = x->first; x && !any; x = x->next)
		any = names_column(x, row, column);
	return any;
}

/* A nested statement cannot name NEW or OLD, so the columns that the body uses are copied into the
 * frame, from register `first` on. Returns the row as the body sees it. */
static struct scope_table *pass_row(struct emit *m, const struct compiling *k,
				    const struct changed *row, uint32_t first, struct term *copies)
{
	struct scope_table *passed = emit_memory(m, sizeof *passed);
	struct scope_column *columns = emit_memory(m, row->table->columns_n * sizeof *columns);

	if (!passed || !columns)
		return NULL;
	for (uint32_t i = 0; i < row->table->columns_n; i++) {
		columns[i] = row->columns[i];
		columns[i].as = term_print(m, TERM(m, "my_local(%,%)", k->frame, first + i));
		if (names_column(k->trigger->body, row->scope.name, columns[i].name))
			term_add(m, copies,
				 TERM(m, "my_local(%,%,%)", k->frame, first + i,
				      row->columns[i].as));
	}
	*passed = row->scope;
	passed->columns = columns;
	return passed;
}

static void put_stored(struct emit *m, struct compiling *k, struct scope_table *rows,
		       const struct term *call)
{
	const struct ast create = {.word = W_TRIGGER, .first = (struct ast *)k->trigger->body};

	k->catalog = emit_catalog(m, &(struct ast){.kind = AST_TABLE});
	if (!k->catalog || !(k->routines = routine_new(m, k, &create, k->catalog->collation)))
		return;
	k->routines->sql = k->trigger->sql;
	k->routines->modes = k->trigger->modes;
	k->routines->rows = rows;
	struct slice steps = steps_of(m, k);
	emit_term(m, TERM(m, "SELECT iif(my_program(%),%,%); %", term_text(m, k->trigger->name),
			  steps, call, k->writes));
}

/* Evaluates `call` in a write that changes no row. The write includes the table's stored trigger,
 * and so takes the trigger's locks. */
static void put_in_script(struct emit *m, const struct my_table *t, enum word event,
			  const struct term *call)
{
	const struct term *table = term_name(m, t->name),
			  *column = term_name(m, t->columns[0].name);

	emit_put(m, PROGRAM_CLOSE);
	emit_term(m, event == W_INSERT ? TERM(m, "INSERT INTO %(%) SELECT NULL WHERE %; ", table,
					      column, call)
				       : TERM(m, "UPDATE % SET %=% WHERE _rowid_=%; ", table,
					      column, column, call));
	emit_put(m, PROGRAM_OPEN);
}

const struct term *compile_new_rowid(struct emit *m)
{
	return m->compiling ? TERM(m, "my_local(%,%)", m->compiling->frame, 2 * m->row->columns_n)
			    : term_word(m, "NEW._rowid_");
}

void compile_trigger(struct rule_program *p, const struct trigger *trigger, const bool *sets)
{
	const struct my_table *t = p->row.table;
	struct emit *m = p->m;
	struct compiling k = {
		.trigger = trigger,
		.frame = term_text(m, define_joined(m, trigger->name, slice_str("rows"), ""))};
	struct term *copies = compile_effects(m);
	struct scope_table *rows = pass_row(m, &k, &p->row, 0, copies);

	if (!rows || !(rows->next = pass_row(m, &k, &p->old, t->columns_n, copies)))
		return;
	if (m->unborn)
		term_add(m, copies,
			 TERM(m, "my_local(%,%,NEW._rowid_)", k.frame, 2 * t->columns_n));
	const struct term *call =
		compile_in_order(m, copies, TERM(m, "my_trigger(%)", term_text(m, trigger->name)));
	if (p->script)
		put_in_script(m, t, trigger->event, call);
	else
		put_stored(m, &k, rows, call);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (!sets[i])
			continue;
		emit_slice(m, rows->columns[i].as);
		program_set(p, i, at);
	}
}
