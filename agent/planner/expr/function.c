#include "agent/planner/expr/function.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/live.h"
#include "agent/planner/explanation.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/routine/compile.h"
#include "agent/planner/routine/frame.h"
#include "agent/planner/temporary.h"

#include <stdio.h>
#include <string.h>

#define INLINED_MAX 20 /* one inside the other */
#define INLINED_FEW 2  /* SQLite's parser may take no more */
#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

static bool has_column(const struct ast *x)
{
	if (x->kind == AST_COLUMN)
		return true;
	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS)
		return false;
	for (const struct ast *child = x->first; child; child = child->next)
		if (has_column(child))
			return true;
	return false;
}

/* Replaces the call in the tree by `written`, under a CALL without a name, and resolves that.
 * Parameters that `written` does not use are no longer part of the statement. */
static struct typed become(struct emit *m, const struct ast *x, struct ast *written)
{
	struct ast *call = (struct ast *)x;

	call->text = slice_str("");
	call->first = written;
	return resolve(m, written);
}

/* Inlines the function's body. false: it cannot be written as an expression. */
static bool as_expression(struct emit *m, const struct ast *x, const struct ast *create,
			  const struct definition *d, struct typed *ret)
{
	struct ast *written = function_expression(m, x, create, d);

	if (!written)
		return false;
	m->inlined++;
	*ret = become(m, x, written);
	m->inlined--;
	return true;
}

/* Replaces the call by the result that the session computed for it. false: there is none yet. */
static bool as_result(struct emit *m, const struct ast *x, struct typed *ret)
{
	/* Results are known by their offsets in the statement's own text. */
	const struct results *r = m->views || m->locals ? NULL : m->c->session->results;

	for (uint32_t i = 0; r && i < r->n; i++) {
		struct ast *literal =
			r->all[i].at == x->at ? emit_memory(m, sizeof *literal) : NULL;
		if (!literal)
			continue;
		literal->at = x->at;
		literal->n = x->n;
		literal_put(literal, &r->all[i].type, &r->all[i].value, m->memory);
		m->d->uncacheable = true;
		*ret = become(m, x, literal);
		return true;
	}
	return false;
}

/* Does it change rows, or may it? The functions of other databases are not known here. */
static bool changes(void *catalog, const struct ast *x, bool within)
{
	(void)within;
	return x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE ||
	       x->kind == AST_INVOKE ||
	       (catalog && x->kind == AST_CALL && ast_find(x, AST_QUALIFIER) &&
		!called_routine(catalog, x));
}

static bool function_changes(struct emit *m, const struct catalog *c, const struct ast *create)
{
	return called_any(m, c, create, changes,
			  m->c->session->variables->defaults.compat ? (void *)c : NULL);
}

static bool has_rows(const struct emit *m)
{
	for (const struct scope *s = m->scope; s; s = s->outer)
		if (s->tables)
			return true;
	return false;
}

static bool may_compile(const struct emit *m, const struct catalog *c)
{
	return m->c->session->applications &&
	       (my_name_eq(slice_str(c->database), slice_str(m->c->session->database)) ||
		my_name_eq(slice_str(c->database), slice_str(m->d->database)));
}

static bool is_random(void *ctx, const struct ast *x, bool within)
{
	(void)ctx, (void)within;
	return x->kind == AST_CALL && function_is_random(x);
}

static bool is_assigned(void *m, const struct ast *x, bool within)
{
	(void)within;
	return x->kind == AST_VARIABLE && assigned_used(m, x);
}

/* Does the call read a variable that the statement assigns with := while it runs? */
static bool follows_assignments(struct emit *m, const struct catalog *c, const struct ast *x)
{
	return m->assigned_n && m->statement && assigned_within(m->statement) &&
	       called_any(m, c, x, is_assigned, m);
}

/* Is it enough to call the function once, before the statement runs? */
static bool is_once(struct emit *m, const struct catalog *c, const struct ast *x,
		    const struct ast *create)
{
	bool rows = has_rows(m), columns = function_gets_groups(x);

	for (const struct ast *argument = x->first; argument; argument = argument->next)
		columns |= has_column(argument);
	if (may_compile(m, c) &&
	    (m->view_names ||
	     (rows && (called_any(m, c, x, is_random, NULL) || called_assigns(m, c, x))) ||
	     (follows_assignments(m, c, x) && !function_changes(m, c, create))))
		return false;
	return !m->views && !m->locals && x->n && !columns &&
	       !(rows && function_changes(m, c, create));
}

/* Is the call in a part of x that may not be evaluated? */
static bool is_conditional(const struct ast *x, const struct ast *call, bool within)
{
	bool chooses = x->kind == AST_CASE || x->kind == AST_WHEN ||
		       (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR)) ||
		       (x->kind == AST_CALL && call_is(x, "IF IFNULL NVL COALESCE"));

	if (x == call)
		return within;
	within |= x->kind == AST_SELECT && ast_find(x, AST_WHERE);
	for (const struct ast *child = x->first; child; child = child->next)
		if (is_conditional(child, call, within || (chooses && child != x->first)))
			return true;
	return false;
}

/* Should the statement first run without the call, to see whether it needs it? */
static bool defers(const struct emit *m, const struct ast *x)
{
	const struct results *r = m->c->session->results;

	return r && r->needed != x->at && !has_rows(m) && !emit_is_legacy(m) && m->statement &&
	       !m->d->defines && is_conditional(m->statement, x, false);
}

static const struct term *defer(struct emit *m, const struct ast *x)
{
	struct plan *d = m->d;
	struct err needed;

	if (!d->deferred)
		d->deferred = emit_memory(m, RESULTS_DEFERRED_MAX * sizeof *d->deferred);
	if (d->deferred_n == RESULTS_DEFERRED_MAX)
		emit_fail(m, 1104, "42000", "The statement has too many calls of stored functions");
	else if (d->deferred)
		d->deferred[d->deferred_n++] = x->at;
	my_refuse(&needed, d->deferred_n, RESULTS_NEEDED, "a stored function must be called first");
	size_t at = m->out->len;
	emit_condition(m, &needed);
	return TERM(m, "my_fail(%)", emit_take(m, at));
}

/* Leaves the call to the session. */
static struct typed ask(struct emit *m, const struct ast *x, const struct ast *create)
{
	const struct ast *type = ast_find(create, AST_TYPE);
	struct typed t = typed_with(typed_of(MY_NULL), term_word(m, "NULL"));
	struct ast *none = emit_memory(m, sizeof *none);
	struct my_type returns;

	m->d->uncacheable = true;
	if (none && (m->c->session->describes || explanation_is_all(m))) {
		none->kind = AST_NULL;
		become(m, x, none);
	} else if (none && defers(m, x)) {
		none->kind = AST_NULL;
		t.term = defer(m, x);
		become(m, x, none);
	} else {
		m->wanted = m->wanted ? m->wanted : x;
	}
	if (my_type_read(type, COLLATION_UTF8MB4_BIN, x->text, m->memory, &returns, m->e) == 0)
		t.type = returns;
	return t;
}

/* Does the expression mean something else in another database than that of `c`? */
static bool needs_own_database(const struct catalog *c, const struct ast *x)
{
	if (x->kind == AST_CALL && !ast_find(x, AST_QUALIFIER) &&
	    (catalog_routine(c, W_FUNCTION, x->text) || call_is(x, "DATABASE SCHEMA")))
		return true;
	for (x = x->first; x; x = x->next)
		if (needs_own_database(c, x))
			return true;
	return false;
}

/* `here`: it may be inlined. In a trigger, error 1235 makes the whole trigger a program. */
static struct typed for_each_row(struct emit *m, const struct catalog *c, const struct ast *x,
				 const struct ast *create, bool here)
{
	bool compiles = may_compile(m, c);
	struct typed t = typed_of(MY_UNKNOWN);
	struct err refusal;

	my_refuse(&refusal, 1235, "42000",
		  "This version of drover doesn't yet support 'FUNCTION %.*s for each %s'",
		  NAME(x->text), function_gets_groups(x) ? "group" : "row");
	if (compiles && !m->locals) {
		t = compile_function(m, c, x);
		if (m->rc != ERR_REFUSED || m->e->detail.number != 1235)
			return t;
		refusal = *m->e;
		m->rc = 0;
	}
	if (!here || (compiles && m->row && !m->row->legacy) ||
	    !as_expression(m, x, create, called_routine(c, x), &t))
		emit_fail(m, 1235, "42000", "%s", refusal.text);
	return t;
}

/* For a live call (dml/live.h) that could otherwise be made before the statement. */
static bool as_live(struct emit *m, const struct catalog *c, const struct ast *x, struct typed *ret)
{
	if (!(x->flags & AST_F_LIVE))
		return false;
	*ret = compile_function(m, c, x);
	if (m->rc != ERR_REFUSED || m->e->detail.number != 1235)
		return true;
	m->rc = 0;
	live_refuse(m);
	return false;
}

bool function_call(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct ast *qualifier = ast_find(x, AST_QUALIFIER);
	struct slice own = slice_str(m->c->session->database), sql,
		     in = qualifier ? qualifier->text : own;
	char database[SQL_NAMESPACE_MAX];
	uint32_t given_n = 0, wanted_n = 0;

	if (!in.n || in.n >= sizeof database || m->function_limit || (m->stored && !m->locals))
		return false;
	slice_copy(in, database, sizeof database);
	uint64_t schema = m->d->schema;
	const struct catalog *c =
		m->defined && my_name_eq(in, own) ? m->defined : m->c->catalog(m->c->ctx, database);
	/* The statement is checked against the definitions of the database in which it runs. */
	if (!my_name_eq(in, m->d->database[0] ? slice_str(m->d->database) : own))
		m->d->schema = schema;
	if (!c) {
		m->waits = true;
		memcpy(m->d->database, database, sizeof database);
		return true;
	}
	const struct definition *d = catalog_routine(c, W_FUNCTION, x->text);
	if (!d && m->locals)
		m->missing_function = x->text;
	if (!d)
		return false;
	m->unrepeatable++;
	if (m->compiling) {
		*ret = compile_function(m, c, x);
		return true;
	}
	const struct ast *create = called_parse(m, d, &sql);
	if (!create)
		return false;
	authorize_function(m, d, create);
	if (my_name_eq(in, own) && !m->locals &&
	    !(m->statement && m->statement->kind == AST_CREATE_VIEW))
		temporary_resolve_body(m, (struct ast *)create);
	if (!emit_ok(m))
		return true;
	for (const struct ast *one = x->first; one; one = one->next)
		given_n += one->kind != AST_QUALIFIER;
	for (const struct ast *one = create->first; one; one = one->next)
		wanted_n += one->kind == AST_PARAMETER;
	const struct ast *value = function_value(create);
	/* Tables are those of the function's own database. */
	bool here = my_name_eq(in, own) || (value && !m->locals && !function_reads(value) &&
					    !needs_own_database(c, value));
	bool once = is_once(m, c, x, create);
	/* Outside of a script, SQLite would evaluate its queries only once. */
	bool inlines = value && here && m->inlined < INLINED_FEW &&
		       !(x->flags & AST_F_LIVE && (m->inserted || m->stored));
	if (given_n != wanted_n)
		emit_fail(m, 1318, "42000",
			  "Incorrect number of arguments for FUNCTION %s.%.*s; expected %u, got %u",
			  database, NAME(d->name), wanted_n, given_n);
	else if (m->inlined == INLINED_MAX)
		emit_fail(m, 1424, "HY000",
			  "Recursive stored functions and triggers are not allowed.");
	else if (!(inlines && as_expression(m, x, create, d, ret)) &&
		 !(once && as_live(m, c, x, ret)) && !as_result(m, x, ret))
		*ret = once ? ask(m, x, create) : for_each_row(m, c, x, create, here);
	return true;
}
