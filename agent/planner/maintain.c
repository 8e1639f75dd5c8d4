#include "agent/planner/maintain.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/view.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/per_user.h"
#include "agent/planner/query/queries.h"
#include "common/sqlite/sql_reads.h"

/* The result's rows, as values of the form (number, table, check, condition, type, text). */
struct admin_report {
	struct emit *m;
	unsigned rows_n;
	struct slice name; /* of the current table, with its database */
	struct table_check {
		struct table_check *next;
		const struct catalog_table *table;
		unsigned number; /* from 1 */
		unsigned source; /* plan_source() */
	} * checks;
	unsigned check; /* the current table's; 0: it has none */
};

enum condition { ALWAYS, IF_INTACT, IF_DAMAGED };

/* Views, temporary tables and those that do not exist are left out. */
static void analyze_tables(struct emit *m, const struct ast *x)
{
	for (const struct ast *t = x->first; t && emit_ok(m); t = t->next) {
		const struct catalog *c = t->kind == AST_TABLE ? emit_catalog(m, t) : NULL;
		const struct catalog_table *table = c ? per_user_table(m, c, t->text) : NULL;
		if (!table || table->table.is_view)
			continue;
		m->d->kind = PLAN_WRITE;
		m->next.traits = TRAIT_SAMPLES;
		EMIT(m, "ANALYZE $n", table->table.name);
		emit_end_statement(m);
	}
}

/* All tables of a database share one file. */
static void optimize_tables(struct emit *m, const struct ast *x)
{
	for (const struct ast *t = x->first; t && emit_ok(m); t = t->next) {
		const struct catalog *c = t->kind == AST_TABLE ? emit_catalog(m, t) : NULL;
		if (m->d->kind == PLAN_WRITE || !c || !per_user_table(m, c, t->text))
			continue;
		m->d->kind = PLAN_WRITE;
		m->next.kind = SQL_KIND_VACUUM;
		emit_put(m, "VACUUM");
		emit_end_statement(m);
	}
}

/* In MySQL's dialect. The sum depends neither on the order of the rows nor on the time zone. */
static void put_checksum(struct emit *m, const struct ast *name, const struct my_table *t)
{
	const struct ast *qualifier = ast_find(name, AST_QUALIFIER);
	struct slice database = qualifier ? qualifier->text : slice_str(m->c->session->database);

	EMIT(m, "SELECT CONCAT($t,'.',$t) AS `Table`,CAST(IFNULL(SUM(CRC32(CONCAT(''", database,
	     temporary_shown(name->text));
	for (const struct my_column *c = t->columns; c < t->columns + t->columns_n; c++)
		if (!my_column_is_hidden(c))
			EMIT(m,
			     c->type.base == MY_TIMESTAMP ? ",IFNULL(MD5(UNIX_TIMESTAMP($n)),'-')"
							  : ",IFNULL(MD5($n),'-')",
			     c->name);
	EMIT(m, "))),0)%4294967296 AS SIGNED) AS `Checksum` FROM $n.$n", database, name->text);
}

/* It becomes a query, and needs the privileges of one. */
static void checksum_tables(struct emit *m, const struct ast *x)
{
	const struct slice outer = m->sql;
	const unsigned modes = m->modes;
	const size_t at = m->out->len;

	for (const struct ast *name = ast_find(x, AST_TABLE); name; name = name->next) {
		const struct catalog_table *t =
			name->kind == AST_TABLE ? emit_table(m, name) : NULL;
		if (!t)
			break;
		emit_put(m, m->out->len > at ? " UNION ALL " : "");
		put_checksum(m, name, &t->table);
	}
	m->modes = PARSE_NO_BACKSLASH_ESCAPES;
	const struct ast *query = define_parse(m, emit_take(m, at), &m->sql);
	m->modes = modes;
	if (query) {
		authorize_statement(m, query);
		plan_query(m, query);
	} else {
		emit_uncovered(m);
	}
	m->sql = outer;
}

/* `text` with p NULL: the check's finding. */
static void add_row(struct admin_report *r, enum condition condition, const char *type,
		    struct slice text)
{
	emit_printf(r->m, "%s(%u,", r->rows_n ? "," : "", r->rows_n);
	emit_text(r->m, r->name);
	emit_printf(r->m, ",%u,%d,'%s',", r->check, condition, type);
	EMIT(r->m, text.p ? "$t)" : "NULL)", text);
	r->rows_n++;
}

static void add_missing(struct admin_report *r)
{
	size_t at = r->m->out->len;

	EMIT(r->m, "Table '$s' doesn't exist", r->name);
	add_row(r, ALWAYS, "Error", emit_take(r->m, at));
	add_row(r, ALWAYS, "status", slice_str("Operation failed"));
}

static void warn_of_substitute(struct admin_report *r, const struct catalog_table *t)
{
	struct emit *m = r->m;
	const struct my_column *c = t->ours ? collate_substituted(&t->table) : NULL;

	if (!c || !m->c->session->applications)
		return;
	const struct my_collation *declared = collation_of(c->type.collation);
	const struct term *text =
		TERM(m, "Column % is still compared as in % instead of %; run ALTER TABLE % FORCE",
		     term_name(m, c->name), collation_substitute(declared), declared->name,
		     term_name(m, temporary_shown(t->table.name)));
	add_row(r, ALWAYS, "warning", term_print(m, text));
}

/* A view has no rows of its own. MySQL checks that its query is still valid. */
static void check_view(struct admin_report *r, const struct catalog *c,
		       const struct catalog_table *view)
{
	struct err why = {0};

	if (view_is_valid(r->m, c, view, &why)) {
		add_row(r, ALWAYS, "status", slice_str("OK"));
	} else if (why.code) {
		add_row(r, ALWAYS, "Error", slice_str(why.text));
		add_row(r, ALWAYS, "error", slice_str("Corrupt"));
	} else {
		add_row(r, ALWAYS, "note",
			slice_str("The view was not checked; select from it to see if it works"));
	}
}

static unsigned check_of(struct admin_report *r, const struct catalog *c,
			 const struct catalog_table *t)
{
	for (const struct table_check *k = r->checks; k; k = k->next)
		if (k->table == t)
			return k->number;
	struct table_check *k = emit_memory(r->m, sizeof *k);
	if (!k)
		return 0;
	*k = (struct table_check){.next = r->checks,
				  .table = t,
				  .number = r->checks ? r->checks->number + 1 : 1,
				  .source = plan_source(r->m->d, slice_str(c->database))};
	r->checks = k;
	return k->number;
}

static void check_table(struct admin_report *r, const struct catalog *c, struct slice name)
{
	const struct catalog_table *t = per_user_table(r->m, c, name);

	if (!t || per_user_hides(r->m, t->table.name)) {
		add_missing(r);
		return;
	}
	if (t->table.is_view) {
		check_view(r, c, t);
		return;
	}
	warn_of_substitute(r, t);
	/* The statement may be forwarded to a node that lacks the functions of that level. */
	if (!r->m->c->session->variables->defaults.corrected) {
		add_row(r, ALWAYS, "note",
			slice_str("The table was not checked, because that needs feature level 5; "
				  "upgrade all nodes (see 'drover status')"));
		return;
	}
	r->check = check_of(r, c, t);
	add_row(r, IF_INTACT, "status", slice_str("OK"));
	add_row(r, IF_DAMAGED, "error", (struct slice){0});
	add_row(r, IF_DAMAGED, "error", slice_str("Corrupt"));
}

static void report_table(struct admin_report *r, enum word verb, const struct ast *name)
{
	struct emit *m = r->m;
	const struct ast *qualifier = ast_find(name, AST_QUALIFIER);
	const struct catalog *c = emit_catalog(m, name);
	size_t at = m->out->len;

	EMIT(m, "$s.$s", qualifier ? qualifier->text : slice_str(m->c->session->database),
	     temporary_shown(name->text));
	r->name = emit_take(m, at);
	r->check = 0;
	if (c && verb == W_CHECK)
		check_table(r, c, name->text);
	else if (!c || !(catalog_table(c, name->text) || per_user_is(c, name->text)))
		add_missing(r);
	else if (verb == W_REPAIR)
		add_row(r, ALWAYS, "note",
			slice_str("The storage engine for the table doesn't support repair"));
	else
		add_row(r, ALWAYS, "status", slice_str("OK"));
}

static void put_findings(const struct admin_report *r)
{
	emit_put(r->m, ",findings(k,finding) AS MATERIALIZED (VALUES(0,NULL)");
	for (const struct table_check *k = r->checks; k; k = k->next) {
		emit_printf(r->m, ",(%u," SQL_CHECK_TABLE "('", k->number);
		if (k->source)
			emit_printf(r->m, SQL_SOURCE_BARE, k->source);
		else
			emit_put(r->m, "main");
		EMIT(r->m, "',$t))", k->table->table.name);
	}
	emit_put(r->m, ")");
}

static void report_tables(struct emit *m, const struct ast *x)
{
	struct admin_report r = {.m = m};

	emit_put(m, "WITH report(n,name,k,needs,type,message) AS (VALUES");
	for (const struct ast *t = x->first; t && t->kind == AST_TABLE && emit_ok(m); t = t->next)
		report_table(&r, x->word, t);
	emit_put(m, ")");
	put_findings(&r);
	emit_printf(m,
		    "SELECT name AS `Table`,lower('%s') AS Op,type AS Msg_type,"
		    "ifnull(message,finding) AS Msg_text FROM report,findings WHERE "
		    "report.k=findings.k "
		    "AND needs IN (%d,iif(finding IS NULL,%d,%d)) ORDER BY n",
		    word_text(x->word), ALWAYS, IF_INTACT, IF_DAMAGED);
	emit_end_statement(m);
}

void plan_maintain(struct emit *m, const struct ast *x)
{
	if (x->word == W_CHECKSUM) {
		checksum_tables(m, x);
		return;
	}
	if (x->word == W_OPTIMIZE)
		optimize_tables(m, x);
	if (x->word == W_OPTIMIZE || x->word == W_ANALYZE)
		analyze_tables(m, x);
	report_tables(m, x);
}
