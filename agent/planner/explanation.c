#include "agent/planner/explanation.h"

#include "agent/planner/expr/scope.h"

#define PREFIX "EXPLAIN QUERY PLAN "

bool explanation_is_all(const struct emit *m)
{
	const struct explanation *x = m->d->explanation;

	return x ? !x->analyzes : m->statement && m->statement->kind == AST_EXPLAIN;
}

/* Is the output MySQL's? Otherwise a FORMAT gives SQLite's own columns, whatever its name is. */
static bool follows_mysql(struct emit *m, const struct ast *x, const struct ast *format)
{
	const struct plan_session *s = m->c->session;
	bool analyzes = x->flags & AST_F_ANALYZE;

	if (format && slice_is(format->first->text, "SQLITE") && !analyzes)
		return false;
	if (s->effects &&
	    emit_follows_quirk(m, format ? "FORMAT selects one of MySQL's formats" : NULL))
		return true;
	if (analyzes)
		emit_warning(
			m, 1235,
			"ANALYZE was ignored; it needs mysql_compat, mysql_checks = reject and "
			"feature level 5");
	return false;
}

static enum explain_format format_of(struct emit *m, const struct ast *format, bool analyzes)
{
	struct slice name =
		format ? format->first->text : slice_str(analyzes ? "TREE" : "TRADITIONAL");

	if (slice_is(name, "TREE"))
		return EXPLAIN_TREE;
	if (!slice_is(name, "JSON") && !slice_is(name, "TRADITIONAL") && !slice_is(name, "SQLITE"))
		emit_fail(m, 1791, "HY000", "Unknown EXPLAIN format name: '%.*s'",
			  (int)(name.n < 64 ? name.n : 64), (const char *)name.p);
	else if (analyzes)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'EXPLAIN ANALYZE with %.*s "
			  "format'",
			  (int)name.n, (const char *)name.p);
	return slice_is(name, "JSON") ? EXPLAIN_JSON : EXPLAIN_TRADITIONAL;
}

static const char *verb_of(const struct ast *x)
{
	switch (x->kind) {
	case AST_INSERT:
		return x->word == W_REPLACE ? "REPLACE" : "INSERT";
	case AST_UPDATE:
		return "UPDATE";
	case AST_DELETE:
		return "DELETE";
	default:
		return NULL;
	}
}

/* Numbers the stored tables, and writes the query that names each once. */
static void put_estimates(struct emit *m, struct explanation *x)
{
	for (struct explained_table *t = x->tables; t && emit_ok(m); t = t->next) {
		const struct explained_table *first = x->tables;
		if (!t->stored.n || t->scope->stored->is_virtual)
			continue;
		for (; first->source != t->source || !slice_eq(first->stored, t->stored);
		     first = first->next)
			emit_spend(m, 1);
		t->estimate = first == t ? x->estimates_n++ : first->estimate;
		if (first != t)
			continue;
		emit_put(m, t->estimate ? ",('" : "VALUES('");
		if (t->source)
			emit_printf(m, SQL_SOURCE_BARE, t->source);
		else
			emit_put(m, "main");
		EMIT(m, "',$t)", t->stored);
	}
	if (!x->estimates_n)
		return;
	m->next = (struct sql_descriptor){.traits = TRAIT_ESTIMATES};
	emit_end_statement(m);
}

/* Repeats the first statement without PREFIX. */
static void put_measured(struct emit *m, struct sql_descriptor descriptor)
{
	emit_slice(m, emit_keep(m, slice_from(plan_statement(m->d, 0), sizeof PREFIX - 1)));
	m->next = descriptor;
	m->next.traits |= TRAIT_MEASURES | TRAIT_EFFECTS;
	emit_end_statement(m);
}

static void plan_first_statement(struct emit *m, const struct ast *statement,
				 explanation_planner *plan, bool analyzes)
{
	struct plan *d = m->d;

	emit_put(m, PREFIX);
	plan(m, statement);
	if (analyzes && (d->locks || d->names_n))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'EXPLAIN ANALYZE with %s'",
			  d->locks ? "a locking clause" : "INTO");
	if (!emit_ok(m) || !d->statements_n)
		return;
	buf_cut(&d->sql, d->ends[0]);
	d->statements_n = 1;
	d->columns = NULL;
	d->columns_n = 0;
	d->ids = IDS_NONE;
	d->counts = d->gives_id = d->finds_rows = d->locks = false;
	d->lifts = d->skips = 0;
}

static void plan_as_mysql(struct emit *m, struct explanation *x, explanation_planner *plan)
{
	const struct ast *whole = m->statement, *statement = x->statement;
	struct plan *d = m->d;

	if (x->analyzes && x->verb)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'EXPLAIN ANALYZE of %s'",
			  x->verb);
	if (statement->kind == AST_INSERT)
		x->target = explanation_name(m, ast_find(statement, AST_TABLE)->text);
	/* The outermost query is planned in its own way, for example in the order of its key. */
	m->statement = x->verb ? whole : statement;
	plan_first_statement(m, statement, plan, x->analyzes);
	m->statement = whole;
	if (!emit_ok(m) || !d->statements_n)
		return;
	for (struct explained_table *t = x->tables; t; t = t->next)
		if (t->scope->renamed.n)
			t->alias = t->scope->renamed;
	d->offset_rows = d->offset_param = d->names_n = 0;
	buf_clear(&d->names);
	struct sql_descriptor descriptor = d->descriptors[0];
	d->descriptors[0].access = (struct slice){0};
	put_estimates(m, x);
	if (x->analyzes)
		put_measured(m, descriptor);
}

void explanation_plan(struct emit *m, const struct ast *x, const struct ast *statement,
		      explanation_planner *plan)
{
	const struct ast *format = ast_option(x, W_FORMAT);
	struct explanation *explanation = emit_memory(m, sizeof *explanation);
	bool analyzes = x->flags & AST_F_ANALYZE;

	if (!explanation)
		return;
	if (!follows_mysql(m, x, format)) {
		plan_first_statement(m, statement, plan, false);
		m->d->explanation = format ? NULL : explanation;
		return;
	}
	*explanation = (struct explanation){.format = format_of(m, format, analyzes),
					    .analyzes = analyzes,
					    .verb = verb_of(statement),
					    .statement = statement};
	m->d->explanation = explanation;
	plan_as_mysql(m, explanation, plan);
}
