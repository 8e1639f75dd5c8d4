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

const struct ast *called_enter(struct called *walk, const struct ast *x)
{
	const struct catalog *c = walk->c;
	const struct definition *d = called_routine(c, x);
	const struct catalog_table *t = x->kind == AST_TABLE ? catalog_table(c, x->text) : NULL;
	const char *check;
	struct slice sql;

	if (!d && !(t && t->ours && t->table.is_view))
		return NULL;
	size_t i = d ? (size_t)(d - c->routines) : c->routines_n + (size_t)(t - c->tables);
	if (!walk->seen)
		walk->seen = emit_memory(walk->m, c->routines_n + c->tables_n);
	if (!walk->seen || walk->seen[i])
		return NULL;
	walk->seen[i] = true;
	return d ? called_parse(walk->m, d, &sql)
		 : view_text_parse(walk->m, &t->table, &check, &sql);
}

bool called_names(struct called *walk, const struct ast *x, struct slice name)
{
	const struct ast *called = called_enter(walk, x);
	bool any = ((x->kind == AST_TABLE || x->kind == AST_CALL || x->kind == AST_INVOKE) &&
		    my_name_eq(x->text, name)) ||
		   (called && called_names(walk, called, name));

	for (x = x->first; x && !any; x = x->next)
		any = called_names(walk, x, name);
	return any;
}

bool called_assigns(struct called *walk, const struct ast *x)
{
	const struct ast *called = called_enter(walk, x);
	bool any = (called && called_assigns(walk, called)) ||
		   (x->kind == AST_INVOKE && ast_has(x, AST_VARIABLE)) ||
		   (x->kind == AST_ASSIGN && x->first->kind == AST_VARIABLE) ||
		   (x->kind == AST_INTO && ast_find(x, AST_VARIABLE));

	for (x = x->first; x && !any; x = x->next)
		any = called_assigns(walk, x);
	return any;
}
