#include "agent/planner/qualifier.h"

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

void qualifier_refuse(struct emit *m, const char *advice)
{
	emit_fail(m, 1235, "42000",
		  "This version of drover doesn't yet support 'one statement on tables of two "
		  "databases' here: %s",
		  advice);
}

static bool is_other(const struct ast *qualifier, struct slice database)
{
	return qualifier && !my_name_eq(qualifier->text, database);
}

/* Queries may read information_schema beside any database. */
static bool is_foreign(const struct emit *m, const struct ast *qualifier, struct slice database)
{
	return is_other(qualifier, database) && !plan_source(m->d, qualifier->text) &&
	       (m->statement->kind == AST_CREATE_TRIGGER ||
		is_other(qualifier, slice_str("information_schema")));
}

static void check(struct emit *m, const struct ast *x, struct slice database)
{
	const struct ast *of = ast_find(x, AST_QUALIFIER);
	const struct ast *in = of && x->kind != AST_SYSTEM ? ast_find(of, AST_QUALIFIER) : NULL;

	if (x->kind == AST_TABLE && is_foreign(m, of, database)) {
		m->uncovered = false;
		qualifier_refuse(m, QUALIFIER_ONLY_QUERIES);
	} else if (is_foreign(m, in, database)) {
		m->uncovered = false;
		if (x->kind == AST_STAR)
			emit_fail(m, 1051, "42S02", "Unknown table '%.*s.%.*s'", NAME(in->text),
				  NAME(of->text));
		else
			emit_fail(m, 1054, "42S22",
				  "Unknown column '%.*s.%.*s.%.*s' in 'field list'", NAME(in->text),
				  NAME(of->text), NAME(x->text));
	}
	for (x = x->first; x && !m->rc; x = x->next)
		check(m, x, database);
}

void qualifier_check(struct emit *m, const struct ast *x)
{
	const struct plan *d = m->d;
	struct slice database = slice_str(d->database[0] ? d->database : m->c->session->database);

	/* The statements of a routine are planned one by one, when they run. */
	if (m->rc || m->waits || m->missing.n || !(d->database[0] || d->needs_database) ||
	    d->kind == PLAN_SESSION || x->kind == AST_CREATE_ROUTINE || x->kind == AST_SHOW)
		return;
	if (d->attached_n && d->locks)
		qualifier_refuse(
			m,
			"a locking read must stay in one, so lock the rows with a separate query");
	check(m, x, database);
}
