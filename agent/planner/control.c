#include "agent/planner/control.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/per_user.h"
#include "agent/planner/query/queries.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>

static void take_database(struct emit *m, struct slice name)
{
	struct plan *d = m->d;

	if (name.n >= sizeof d->database) {
		emit_fail(m, 1102, "42000", "Incorrect database name '%.64s'",
			  (const char *)name.p);
		return;
	}
	slice_copy(name, d->database, sizeof d->database);
}

void plan_use(struct emit *m, const struct ast *x)
{
	take_database(m, x->text);
}

void plan_begin(struct emit *m, const struct ast *x)
{
	for (const struct ast *o = x->first; o; o = o->next) {
		m->d->read_only |= o->word == W_READ;
		m->d->consistent |= o->word == W_SNAPSHOT;
	}
}

void plan_end(struct emit *m, const struct ast *x)
{
	m->d->kind = x->word == W_COMMIT ? PLAN_COMMIT : PLAN_ROLLBACK;
	m->d->chain = x->flags & AST_F_CHAIN;
	m->d->release = x->flags & AST_F_RELEASE;
}

void plan_kill(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;
	const struct variable *v =
		x->first->kind == AST_VARIABLE ? variables_own(s->variables, x->first->text) : NULL;

	if (x->first->kind == AST_CALL && my_name_eq(x->first->text, slice_str("CONNECTION_ID")))
		m->d->id = s->connection;
	else if (v)
		m->d->id = (uint64_t)number_read_int(buf_slice(&v->text));
	else if (x->first->kind != AST_INTEGER)
		emit_fail(m, 1094, "HY000", "Unknown thread id: %.*s", (int)x->first->n,
			  (const char *)m->sql.p + x->first->at);
	else
		m->d->id = (uint64_t)number_read_int(x->first->text);
	m->d->only_query = x->word == W_QUERY;
}

static struct slice missing_text(struct emit *m, struct slice name)
{
	char text[2 * SQL_NAMESPACE_MAX + 32];

	snprintf(text, sizeof text, "Table '%.*s' doesn't exist", (int)name.n,
		 (const char *)name.p);
	return emit_keep(m, slice_str(text));
}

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

/* CHECK TABLE's warning about a substitute collation; empty if there is none. */
static struct slice substitute_text(struct emit *m, const struct catalog_table *t)
{
	const struct my_column *c =
		t && t->ours && !t->table.is_view ? collate_substituted(&t->table) : NULL;

	if (!c || !m->c->session->applications)
		return (struct slice){0};

	const struct my_collation *declared = collation_of(c->type.collation);
	return term_print(
		m,
		TERM(m, "Column % is still compared as in % instead of %; run ALTER TABLE % FORCE",
		     term_name(m, c->name), collation_substitute(declared), declared->name,
		     term_name(m, t->table.name)));
}

/* ANALYZE, OPTIMIZE, CHECK, REPAIR TABLE return a row for each table. */
void plan_maintain(struct emit *m, const struct ast *x)
{
	const char *database = m->c->session->database, *verb = word_text(x->word);
	char what[16] = "";

	if (x->word == W_CHECKSUM) {
		checksum_tables(m, x);
		return;
	}
	if (x->word == W_OPTIMIZE)
		optimize_tables(m, x);
	if (x->word == W_OPTIMIZE || x->word == W_ANALYZE)
		analyze_tables(m, x);
	for (size_t i = 0; verb[i] && i + 1 < sizeof what; i++)
		what[i] = (char)(verb[i] | 0x20);
	for (const struct ast *t = ast_find(x, AST_TABLE); t && emit_ok(m); t = t->next) {
		const struct ast *q = ast_find(t, AST_QUALIFIER);
		struct slice in = q ? q->text : slice_str(database);
		char name[2 * SQL_NAMESPACE_MAX];
		if (t->kind != AST_TABLE)
			break;
		snprintf(name, sizeof name, "%.*s.%.*s", (int)in.n, (const char *)in.p,
			 (int)t->text.n, (const char *)t->text.p);
		emit_put(m, t == x->first ? "SELECT " : " UNION ALL SELECT ");
		emit_text(m, slice_str(name));
		const struct catalog *c = emit_catalog(m, t);
		bool known = c && (catalog_table(c, t->text) || per_user_is(c, t->text));
		struct slice problem = !known ? missing_text(m, slice_str(name))
				       : x->word == W_CHECK
					       ? substitute_text(m, catalog_table(c, t->text))
					       : (struct slice){0};
		emit_printf(m, " AS `Table`,'%s' AS Op,'%s' AS Msg_type,", what,
			    !known	? "Error"
			    : problem.n ? "warning"
					: "status");
		EMIT(m, "$t AS Msg_text", problem.n ? problem : slice_str("OK"));
		if (!problem.n)
			continue;
		EMIT(m, " UNION ALL SELECT $t", slice_str(name));
		emit_printf(m, ",'%s','status','%s'", what, known ? "OK" : "Operation failed");
	}
	emit_end_statement(m);
}

/* CREATE USER, GRANT and others may be drover's own; there are no caches to flush. */
void plan_other(struct emit *m, const struct ast *x)
{
	if (x->word == W_FLUSH)
		m->d->kind = PLAN_NOTHING;
	else if (x->word == W_CREATE || x->word == W_ALTER || x->word == W_DROP ||
		 x->word == W_GRANT || x->word == W_REVOKE ||
		 (x->word == W_SET && x->first && x->first->word == W_PASSWORD))
		emit_uncovered(m);
	else
		emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s'",
			  word_text((enum word)x->word));
}
