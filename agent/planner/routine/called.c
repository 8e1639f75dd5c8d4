#include "agent/planner/routine/called.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/view_text.h"

const struct definition *called_routine(const struct catalog *c, const struct ast *x)
{
	if (x->kind != AST_CALL && x->kind != AST_INVOKE)
		return NULL;
	const struct ast *database = ast_find(x, AST_QUALIFIER);
	if (database && !my_name_eq(database->text, slice_str(c->database)))
		return NULL;
	return catalog_routine(c, x->kind == AST_CALL ? W_FUNCTION : W_PROCEDURE, x->text);
}

const struct ast *called_parse(struct emit *m, const struct definition *d, struct slice *ret_sql)
{
	unsigned modes = m->modes;

	m->modes = sql_mode_of_parser(sql_mode_read(d->modes, NULL));
	const struct ast *create = define_parse(m, d->sql, ret_sql);
	m->modes = modes;
	return create && create->kind == AST_CREATE_ROUTINE ? create : NULL;
}

const struct ast *called_arguments(const struct ast *x)
{
	const struct ast *list = x->kind == AST_INVOKE ? ast_find(x, AST_LIST) : x,
			 *first = list ? list->first : NULL;

	return first && first->kind == AST_QUALIFIER ? first->next : first;
}

void called_mark(struct emit *m, const struct catalog *c, const struct ast *x)
{
	const struct definition *d = called_routine(c, x);
	const struct ast *create =
		d && x->kind == AST_INVOKE ? called_parse(m, d, &(struct slice){0}) : NULL;

	if (d && x->kind == AST_CALL)
		((struct ast *)x)->flags |= AST_F_VARIES;
	for (const struct ast *p = create ? ast_find(create, AST_PARAMETER) : NULL,
			      *a = called_arguments(x);
	     a && p && p->kind == AST_PARAMETER; p = p->next, a = a->next)
		if (p->word != W_IN && a->kind == AST_COLUMN)
			((struct ast *)a)->flags |= AST_F_OUT;
	for (x = x->first; x; x = x->next)
		called_mark(m, c, x);
}

/* A routine or view. They wait in a list, so that a long chain of calls needs no deep stack. */
struct reached {
	struct reached *next;
	const struct definition *routine;
	const struct catalog_table *view;
};

struct called_walk {
	struct emit *m;
	const struct catalog *c;
	called_test *test;
	void *ctx;
	struct reached *reached;
};

static void reach(struct called_walk *w, const struct ast *x)
{
	const struct definition *d = called_routine(w->c, x);
	const struct catalog_table *t = x->kind == AST_TABLE ? catalog_table(w->c, x->text) : NULL;
	struct reached **at = &w->reached;

	if (!d && !(t && t->ours && t->table.is_view))
		return;
	for (; *at && ((*at)->routine != d || (*at)->view != t); at = &(*at)->next)
		emit_spend(w->m, 1);
	if (!*at && (*at = emit_memory(w->m, sizeof **at)))
		**at = (struct reached){.routine = d, .view = t};
}

static bool visit(struct called_walk *w, const struct ast *x, bool within)
{
	bool any = w->test(w->ctx, x, within);

	reach(w, x);
	for (x = x->first; x && !any && emit_ok(w->m); x = x->next)
		any = visit(w, x, within);
	return any;
}

bool called_any(struct emit *m, const struct catalog *c, const struct ast *x, called_test *test,
		void *ctx)
{
	struct called_walk w = {.m = m, .c = c, .test = test, .ctx = ctx};
	bool any = visit(&w, x, false);
	const char *check;
	struct slice sql;

	for (const struct reached *r = w.reached; r && !any && emit_ok(m); r = r->next) {
		x = r->routine ? called_parse(m, r->routine, &sql)
			       : view_text_parse(m, &r->view->table, &check, &sql);
		any = x && visit(&w, x, true);
	}
	return any;
}

static bool names(void *name, const struct ast *x, bool within)
{
	(void)within;
	return (x->kind == AST_TABLE || x->kind == AST_CALL || x->kind == AST_INVOKE) &&
	       my_name_eq(x->text, *(struct slice *)name);
}

bool called_names(struct emit *m, const struct catalog *c, const struct ast *x, struct slice name)
{
	return called_any(m, c, x, names, &name);
}

static bool assigns(void *ctx, const struct ast *x, bool within)
{
	(void)ctx, (void)within;
	return x->kind == AST_ASSIGN
		       ? x->first->kind == AST_VARIABLE
		       : (x->kind == AST_INVOKE || x->kind == AST_INTO) && ast_has(x, AST_VARIABLE);
}

bool called_assigns(struct emit *m, const struct catalog *c, const struct ast *x)
{
	return called_any(m, c, x, assigns, NULL);
}
