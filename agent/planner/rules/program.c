#include "agent/planner/rules/program.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dml/update.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/resolve.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/routine/compile.h"
#include "agent/planner/rules/cascade.h"
#include "common/mysql/collation.h"
#include "common/mysql/schema/type_read.h"
#include "common/mysql/session_notes.h"

struct rule_guard {
	const struct rule_guard *outer;
	unsigned number;
	struct slice label; /* of a block */
};

/* A declared variable is a table without a name in m->locals. */
struct rule_local {
	struct scope_table table;
	struct scope_column seen;
	struct my_column column;
	unsigned number;
};

static void refuse(struct emit *m, const char *what)
{
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s in triggers'",
		  what);
}

/* --- registers --- */

static void put_register(const struct rule_program *p, unsigned number, char end)
{
	EMIT(p->m, "my_local($t", p->frame);
	emit_printf(p->m, ",%u%c", number, end);
}

static struct slice register_sql(const struct rule_program *p, unsigned number)
{
	size_t at = p->m->out->len;

	put_register(p, number, ')');
	return emit_take(p->m, at);
}

static void store(const struct rule_program *p, unsigned number, size_t at)
{
	size_t middle = p->m->out->len;

	put_register(p, number, ',');
	emit_turn(p->m, at, middle);
	emit_put(p->m, ")");
}

void program_step(struct rule_program *p, size_t at)
{
	struct emit *m = p->m;
	size_t middle = m->out->len;
	bool alone = m->stored && !p->script;

	emit_put(m, alone ? "SELECT " : " WHEN ");
	if (p->guard) {
		emit_put(m, "iif(");
		put_register(p, p->guard->number, ')');
		emit_put(m, ",");
	}

	emit_turn(m, at, middle);
	emit_put(m, p->guard ? ",0)" : "");
	emit_put(m, alone ? "; " : p->script ? " THEN my_skip()" : " THEN 0");
}

static void set(struct rule_program *p, unsigned number, size_t at)
{
	store(p, number, at);
	program_step(p, at);
}

static void set_to(struct rule_program *p, unsigned number, const char *sql)
{
	size_t at = p->m->out->len;

	emit_put(p->m, sql);
	set(p, number, at);
}

void program_set(struct rule_program *p, uint32_t column, size_t at)
{
	set(p, column, at);
	at = p->m->out->len;
	put_register(p, column, ')');
	changed_take(p->m, &p->row, column, at);
}

static bool init_row(struct emit *m, struct changed *c, const struct my_table *t, const char *name,
		     struct slice sql)
{
	if (!changed_init(m, c, t, slice_str(name)))
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (sql.n)
			EMIT(m, "$n.", sql);

		emit_name(m, t->columns[i].name);
		c->columns[i].as = emit_take(m, at);
		c->columns[i].flags &= ~(uint32_t)MY_NOT_NULL;
	}

	return emit_ok(m);
}

bool program_init(struct rule_program *p, struct emit *m, const struct my_table *t,
		  struct slice frame, struct slice row, struct slice old)
{
	*p = (struct rule_program){.m = m, .frame = frame, .registers_n = t->columns_n};
	return init_row(m, &p->row, t, "NEW", row) && init_row(m, &p->old, t, "OLD", old);
}

/* --- assignments --- */

/* Writes an expression that assigns the value and is not true. */
static void put_assignment(struct rule_program *p, const struct ast *target,
			   const struct ast *value)
{
	struct emit *m = p->m;
	const struct scope_table *table = NULL;
	size_t at = m->out->len;

	if (target->kind == AST_VARIABLE) {
		struct ast variable = *target;
		variable.next = (struct ast *)value;
		bool strict = m->strict, lax = m->lax;
		m->strict = false;
		m->lax = true;
		emit_value(m, &(struct ast){.kind = AST_ASSIGN, .first = &variable});
		m->strict = strict;
		m->lax = lax;
		emit_wrap(m, at, "typeof(", ")=''");
		return;
	}

	const struct scope_column *c = scope_local(m, target, &table);
	if (!c) {
		emit_fail(m, target->kind == AST_NAME ? 1327 : 1193,
			  target->kind == AST_NAME ? "42000" : "HY000", "Undeclared variable: %.*s",
			  (int)target->text.n, (const char *)target->text.p);
		return;
	}

	struct my_column column = *c->column;
	column.flags &= ~(uint32_t)MY_NOT_NULL; /* checked when the row is written */
	emit_stored(m, value, p->row.table, &column, 1);
	store(p,
	      table->name.n ? (unsigned)(c - table->columns)
			    : ((const struct rule_local *)table)->number,
	      at);
}

static void put_set(struct rule_program *p, const struct ast *x)
{
	for (const struct ast *a = x->first; a; a = a->next) {
		size_t at = p->m->out->len;
		if (a->kind == AST_ASSIGN && a->first->kind != AST_SYSTEM)
			put_assignment(p, a->first, a->first->next);
		else
			refuse(p->m, "SET of a session variable");
		program_step(p, at);
	}
}

static void put_declare(struct rule_program *p, const struct ast *x)
{
	const struct ast *names = ast_find(x, AST_NAMES), *type = ast_find(x, AST_TYPE);
	static const struct ast null = {.kind = AST_NULL};
	struct emit *m = p->m;

	if (x->word || !names || !type) {
		refuse(m, "cursors, conditions and handlers");
		return;
	}

	for (const struct ast *name = names->first; name && emit_ok(m); name = name->next) {
		struct rule_local *v = emit_memory(m, sizeof *v);
		size_t at = m->out->len;
		if (!v || (m->rc = my_type_read(type, p->row.table->collation, name->text,
						m->memory, &v->column.type, m->e)))
			return;
		v->column.name = name->text;
		v->column.type.collation = collate_id(m, v->column.type.collation);
		v->number = p->registers_n++;
		v->seen = scope_column_of(NULL, &v->column);
		v->seen.as = register_sql(p, v->number);
		v->table = (struct scope_table){
			.next = m->locals, .columns = &v->seen, .columns_n = 1};
		emit_stored(m, type->next ? type->next : &null, p->row.table, &v->column, 1);
		set(p, v->number, at);
		m->locals = &v->table;
	}
}

/* SELECT … INTO leaves its variables unchanged if it finds no row. */
static void put_select(struct rule_program *p, const struct ast *x)
{
	const struct ast *into = ast_find(x, AST_INTO);
	struct plan_columns columns = {0};
	struct emit *m = p->m;
	size_t at = m->out->len;
	uint32_t i = 0;

	if (!into || into->word) {
		emit_fail(m, 1415, "0A000", "Not allowed to return a result set from a trigger");
		return;
	}

	const struct term *query = queries_resolve(m, x, &columns);
	if (columns.n != ast_count(into))
		emit_fail(m, 1222, "21000",
			  "The used SELECT statements have a different number of columns");
	if (!emit_ok(m))
		return;
	for (uint32_t k = 0; k < columns.n; k++)
		columns.columns[k].name = term_print(m, TERM(m, " %", k));
	emit_term(m, TERM(m, "(WITH ` into`(%) AS MATERIALIZED (%)",
			  term_series(m, "` %`", 0, columns.n), query));
	const struct scope scope = {.tables = scope_of_columns(m, &columns, slice_str(" into"))};
	m->scope = &scope;
	emit_put(m, " SELECT my_check(0,count(CASE");
	for (const struct ast *target = into->first; target; target = target->next) {
		emit_put(m, " WHEN ");
		put_assignment(
			p, target,
			&(struct ast){.kind = AST_COLUMN, .text = columns.columns[i++].name});
		emit_put(m, " THEN 0");
	}

	m->scope = NULL;
	emit_put(m, " ELSE 1 END)<2,'" CONDITION(
			    1172, "42000") "Result consisted of more than one row') FROM ` "
					   "into`)");
	program_step(p, at);
}

/* --- other statements --- */

static const struct term *item_of(struct emit *m, const struct ast *signal, const char *name,
				  const char *otherwise)
{
	const struct ast *a = signal->first;

	while (a && !my_name_eq(a->first->text, slice_str(name)))
		a = a->next;
	return a ? TERM(m, "ifnull(%,%)", resolve_shown(m, a->first->next), otherwise)
		 : TERM(m, "(%)", otherwise);
}

const struct term *program_signal(struct emit *m, const struct ast *x)
{
	if (x->word == W_RESIGNAL || x->text.n != 5 || !(x->flags & AST_F_QUOTED))
		refuse(m, "SIGNAL without an SQLSTATE");
	return TERM(m, "my_fail(" CONDITION_SQL("%", "%") "%)",
		    item_of(m, x, "MYSQL_ERRNO", "1644"), term_text(m, x->text),
		    item_of(m, x, "MESSAGE_TEXT", "'Unhandled user-defined exception condition'"));
}

static void put_signal(struct rule_program *p, const struct ast *x)
{
	size_t at = p->m->out->len;

	if (x->flags & AST_F_QUOTED && slice_begins(x->text, "01"))
		return; /* a warning, which ends with the trigger */
	emit_term(p->m, program_signal(p->m, x));
	program_step(p, at);
}

static void set_direct(struct rule_program *p, const struct term *list)
{
	size_t at = p->m->out->len;

	emit_term(p->m, TERM(p->m, "my_local('" SESSION_NOTES_DIRECT "',0,%)", list));
	program_step(p, at);
}

/* Marks names in places that allow only a column, so that no variable of that name hides them. */
static void mark_columns(const struct ast *x)
{
	if ((x->kind == AST_ASSIGN || x->kind == AST_INSERTED || x->kind == AST_DEFAULT) &&
	    x->first && x->first->kind == AST_COLUMN)
		x->first->flags |= AST_F_LOCAL;
	for (x = x->first; x; x = x->next)
		mark_columns(x);
}

const struct term *program_begin_write(struct emit *m, const struct ast *x)
{
	mark_columns(x);
	if (x->kind == AST_INSERT)
		view_insert(m, (struct ast *)x);
	if (m->checked || ast_find(x, AST_RETURNING))
		refuse(m, "RETURNING and WITH CHECK OPTION");
	return cascade_list_if_needed(m, x);
}

void program_put_write(struct emit *m, const struct ast *x, struct slice guard)
{
	bool lax = m->lax;

	m->guard = guard;
	if (emit_ok(m))
		(x->kind == AST_INSERT	 ? plan_insert
		 : x->kind == AST_UPDATE ? plan_update
					 : plan_delete)(m, x);
	m->guard = slice_str("");
	m->lax = lax;
}

static void put_write(struct rule_program *p, const struct ast *x)
{
	struct emit *m = p->m;
	unsigned outer = p->registers_n;
	const struct term *direct = program_begin_write(m, x);

	if (direct) {
		set_to(p, p->registers_n++, "my_local('" SESSION_NOTES_DIRECT "',0)");
		set_direct(p, direct);
	}

	emit_put(m, p->script ? PROGRAM_CLOSE : "");
	program_put_write(m, x, p->guard ? register_sql(p, p->guard->number) : slice_str(""));
	emit_put(m, p->script ? PROGRAM_OPEN : "");
	if (direct)
		set_direct(p, term_sql(m, register_sql(p, outer)));
}

/* --- control --- */

static void put_statement(struct rule_program *p, const struct ast *x);

/* Returns a new guard. It is always reset to false, since an earlier row may have set it. */
static struct rule_guard new_guard(struct rule_program *p)
{
	struct rule_guard g = {.outer = p->guard, .number = p->registers_n++};

	p->guard = NULL;
	set_to(p, g.number, "0");
	p->guard = g.outer;
	return g;
}

static void put_block(struct rule_program *p, const struct ast *block)
{
	struct scope_table *locals = p->m->locals;
	struct rule_guard g = {.outer = p->guard};

	if (block->text.n) {
		g = new_guard(p);
		g.label = block->text;
		set_to(p, g.number, "1");
		p->guard = &g;
	}

	for (const struct ast *x = block->first; x; x = x->next)
		put_statement(p, x);
	p->guard = g.outer;
	p->m->locals = locals;
}

/* The outer guards are cleared first, since these steps depend on the innermost one. */
static void put_leave(struct rule_program *p, const struct rule_guard *g, struct slice label)
{
	if (!g) {
		emit_fail(p->m, 1308, "42000", "LEAVE with no matching label: %.*s", (int)label.n,
			  (const char *)label.p);
		return;
	}

	if (!my_name_eq(g->label, label))
		put_leave(p, g->outer, label);
	set_to(p, g->number, "0");
}

static void put_branches(struct rule_program *p, const struct ast *x)
{
	const struct ast *operand = ast_find(x, AST_OPERAND);
	struct rule_guard open = new_guard(p); /* no branch has been taken */
	struct emit *m = p->m;

	set_to(p, open.number, "1");
	for (const struct ast *b = operand ? operand->next : x->first; b; b = b->next) {
		/* cppcheck-suppress autoVariables ; the outer guard is put back below */
		p->guard = &open;
		if (b->kind == AST_ELSE) {
			put_block(p, b->first);
			break;
		}

		struct rule_guard taken = new_guard(p);
		size_t at = m->out->len;
		if (operand)
			emit_term(m, compare_pair(m, S_EQ, resolve_raw(m, operand->first),
						  resolve_raw(m, b->first))
					     .term);
		else
			emit_truth(m, b->first);
		set(p, taken.number, at);
		p->guard = &taken;
		set_to(p, open.number, "0");
		put_block(p, b->first->next);
		p->guard = &open;
	}

	if (x->kind == AST_CASE && !ast_find(x, AST_ELSE))
		set_to(p, open.number,
		       "my_fail('" CONDITION(1339, "20000") "Case not found for CASE statement')");
	p->guard = open.outer;
}

static void put_statement(struct rule_program *p, const struct ast *x)
{
	static void (*const writers[])(struct rule_program *, const struct ast *) = {
		[AST_BLOCK] = put_block,   [AST_IF] = put_branches,	[AST_CASE] = put_branches,
		[AST_SET] = put_set,	   [AST_DECLARE] = put_declare, [AST_SELECT] = put_select,
		[AST_SIGNAL] = put_signal, [AST_INSERT] = put_write,	[AST_UPDATE] = put_write,
		[AST_DELETE] = put_write,
	};

	if (!emit_ok(p->m))
		return;
	if (x->kind < sizeof writers / sizeof writers[0] && writers[x->kind])
		writers[x->kind](p, x);
	else if (x->kind == AST_JUMP && x->word == W_LEAVE)
		put_leave(p, p->guard, x->text);
	else if (x->kind == AST_BEGIN || x->kind == AST_END)
		emit_fail(
			p->m, 1422, "HY000",
			"Explicit or implicit commit is not allowed in stored function or trigger");
	else
		refuse(p->m, "this statement");
}

void program_compile(struct rule_program *p, const struct trigger *trigger)
{
	struct emit *m = p->m;
	const struct emit outer = *m;
	struct plan_session session = *m->c->session;
	struct variables variables = *session.variables;
	struct plan_context context = *m->c;
	bool *sets = emit_memory(m, p->row.table->columns_n);

	if (!sets)
		return;
	trigger_sets(p->row.table, trigger->body, sets);
	for (uint32_t i = 0; i < p->row.table->columns_n; i++) {
		size_t at = m->out->len;
		if (!sets[i] || p->row.values[i].p)
			continue;
		emit_slice(m, p->row.columns[i].as);
		program_set(p, i, at);
	}

	/* The body has the names of the table's database, and the sql_mode of its creator. */
	variables.modes = trigger->modes;
	session.variables = &variables;
	session.database = m->d->database[0] ? m->d->database : session.database;
	context.session = &session;
	m->c = &context;
	p->row.scope.next = &p->old.scope;
	m->locals = &p->row.scope;
	m->scope = NULL;
	m->sql = trigger->sql;
	m->collation = trigger->collation;
	m->modes = sql_mode_of_parser(trigger->modes);
	m->strict = trigger->modes & MODE_STRICT;
	m->lax = !m->strict;
	size_t at = m->out->len;
	if (authorize_trigger(m, p->row.table->name, trigger))
		program_step(p, at);
	if (trigger->interpreted)
		compile_trigger(p, trigger, sets);
	else
		put_statement(p, trigger->body);
	p->row.scope.next = NULL;
	m->c = outer.c;
	m->locals = outer.locals;
	m->scope = outer.scope;
	m->sql = outer.sql;
	m->collation = outer.collation;
	m->modes = outer.modes;
	m->lax = outer.lax;
	m->strict = outer.strict;
}

bool program_is_pure(const struct catalog *c, const struct ast *x, bool may_read)
{
	bool writes = x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE ||
		      x->kind == AST_LOCK;
	bool pure = !writes && (may_read || !ast_is_query(x)) &&
		    !(x->kind == AST_CALL &&
		      (ast_find(x, AST_QUALIFIER) || catalog_routine(c, W_FUNCTION, x->text)));

	for (x = x->first; x && pure; x = x->next)
		pure = program_is_pure(c, x, may_read);
	return pure;
}
