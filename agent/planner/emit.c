#include "agent/planner/emit.h"

#include "agent/planner/ddl/view.h"
#include "agent/planner/per_user.h"
#include "agent/planner/qualifier.h"
#include "agent/planner/rules/rules.h"
#include "common/allowance.h"
#include "common/proto/own_tables.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define CALL_STEPS 32
#define NOTES_MAX 64 /* as many as a session keeps: warnings.h */

uint32_t emit_values_length(struct my_type t)
{
	uint32_t n = t.base == MY_SET && t.values_n ? t.values_n - 1 : 0;

	for (uint32_t i = 0; i < t.values_n; i++) {
		uint32_t one = 0;
		for (size_t k = 0; k < t.values[i].n; k++)
			one += (t.values[i].p[k] & 0xc0) != 0x80;
		n = t.base == MY_SET ? n + one : one > n ? one : n;
	}
	return n;
}

bool emit_is_dump(const struct emit *m)
{
	struct value charset;

	return variables_get(m->c->session->variables, slice_str("character_set_results"),
			     &charset) &&
	       charset.type == VALUE_TEXT && my_name_eq(charset.s, slice_str("binary"));
}

bool emit_ok(const struct emit *m)
{
	return !m->rc && !m->uncovered && !m->waits;
}

void emit_spend(struct emit *m, size_t steps)
{
	if (!allowance_spend(CALL_STEPS + steps) && !m->rc)
		m->rc = err_set(m->e, ERR_TIMEOUT, "planning was interrupted");
}

void emit_uncovered(struct emit *m)
{
	m->uncovered |= !m->rc;
}

void emit_uncovered_at(struct emit *m, const struct ast *x)
{
	if (emit_ok(m))
		m->cause = x;
	emit_uncovered(m);
}

void emit_fail(struct emit *m, unsigned number, const char *state, const char *fmt, ...)
{
	va_list ap;

	if (!emit_ok(m))
		return;
	va_start(ap, fmt);
	m->rc = err_vset(m->e, ERR_REFUSED, fmt, ap);
	va_end(ap);
	condition_set(m->e, number, state);
}

void emit_reject(struct emit *m, unsigned number, const char *state, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (m->c->session->variables->defaults.rejects)
		emit_fail(m, number, state, "%s", text);
	else
		emit_warning(m, number, "%s (an error with mysql_checks = reject)", text);
}

bool emit_follows_quirk(struct emit *m, const char *what)
{
	const struct node_defaults *defaults = &m->c->session->variables->defaults;

	if (!defaults->compat || !emit_may_correct(m))
		return false;
	if (m->in_rule || defaults->rejects)
		return true;
	if (what)
		emit_warning(m, 1235, "In MySQL, and with mysql_checks = reject, %s", what);
	return false;
}

void emit_unsupported(struct emit *m, enum reason reason, const char *what, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	if (!emit_ok(m))
		return;
	va_start(ap, what);
	vsnprintf(text, sizeof text, what, ap);
	va_end(ap);
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support %s", text);
	m->e->detail.reason = reason;
}

void emit_condition(struct emit *m, const struct err *e)
{
	char literal[CONDITION_BYTES_MAX];

	emit_text(m, slice_str(condition_print(e, literal)));
}

static void note(struct emit *m, bool warning, unsigned number, const char *text)
{
	struct plan_note **last = &m->d->notes, *new;
	unsigned n = 0;

	m->unrepeatable++;
	for (; *last; last = &(*last)->next)
		n++;
	m->d->notes_omitted += n == NOTES_MAX;
	if (n == NOTES_MAX || !(new = emit_memory(m, sizeof *new)))
		return;
	new->number = number;
	new->text = emit_keep(m, slice_str(text));
	new->warning = warning;
	*last = new;
}

void emit_note(struct emit *m, unsigned number, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (variables_on(m->c->session->variables, "sql_notes"))
		note(m, false, number, text);
}

void emit_warning(struct emit *m, unsigned number, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	note(m, true, number, text);
}

void emit_slice(struct emit *m, struct slice text)
{
	emit_spend(m, text.n);
	if (!emit_ok(m))
		return;
	buf_append(m->out, text.p, text.n);
	if (!buf_ok(m->out))
		m->rc = err_set(m->e, ERR_LIMIT, "the statement is too large");
}

void emit_put(struct emit *m, const char *text)
{
	emit_slice(m, slice_str(text));
}

void emit_printf(struct emit *m, const char *fmt, ...)
{
	char text[512];
	va_list ap;

	va_start(ap, fmt);
	int n = vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	emit_slice(m, slice_of(text, n < (int)sizeof text ? (size_t)n : sizeof text - 1));
}

static void quoted(struct emit *m, struct slice text, char quote)
{
	emit_slice(m, slice_of(&quote, 1));
	while (text.n > 0) {
		const uint8_t *at = memchr(text.p, quote, text.n);
		size_t n = at ? (size_t)(at - text.p) + 1 : text.n;
		emit_slice(m, slice_of(text.p, n));
		if (at)
			emit_slice(m, slice_of(&quote, 1));
		text = slice_from(text, n);
	}
	emit_slice(m, slice_of(&quote, 1));
}

void emit_name(struct emit *m, struct slice name)
{
	quoted(m, name, '`');
}

void emit_text(struct emit *m, struct slice text)
{
	/* SQLite's texts end at a NUL. */
	if (text.n && memchr(text.p, 0, text.n)) {
		emit_put(m, "CAST(");
		emit_blob(m, text);
		emit_put(m, " AS TEXT)");
	} else {
		quoted(m, text, '\'');
	}
}

void emit_blob(struct emit *m, struct slice bytes)
{
	static const char digits[] = "0123456789abcdef";

	emit_put(m, "x'");
	for (size_t i = 0; i < bytes.n; i++) {
		char hex[2] = {digits[bytes.p[i] >> 4], digits[bytes.p[i] & 15]};
		emit_slice(m, slice_of(hex, 2));
	}
	emit_put(m, "'");
}

void emit_insert(struct emit *m, size_t at, const char *text)
{
	size_t n = strlen(text), behind = m->out->len - at;

	emit_spend(m, behind / 8);
	if (!emit_ok(m) || !buf_reserve(m->out, n))
		return;
	memmove(m->out->data + at + n, m->out->data + at, behind);
	memcpy(m->out->data + at, text, n);
	m->out->len += n;
}

void emit_wrap(struct emit *m, size_t at, const char *before, const char *after)
{
	emit_insert(m, at, before);
	emit_put(m, after);
}

void emit_turn(struct emit *m, size_t at, size_t middle)
{
	size_t n = middle - at;

	if (!emit_ok(m) || !buf_reserve(m->out, n))
		return;
	uint8_t *p = m->out->data;
	memcpy(p + m->out->len, p + at, n);
	memmove(p + at, p + middle, m->out->len - at);
}

void emit_form(struct emit *m, const char *form, const struct slice *parts)
{
	for (const char *at; (at = strchr(form, '$')); form = at + 2) {
		emit_slice(m, slice_of(form, (size_t)(at - form)));
		(at[1] == 'n' ? emit_name : at[1] == 't' ? emit_text : emit_slice)(m, *parts++);
	}
	emit_put(m, form);
}

void emit_end_statement(struct emit *m)
{
	struct plan *d = m->d;

	if (!emit_ok(m))
		return;
	if (m->stored) {
		emit_put(m, "; ");
		return;
	}
	if (m->fires)
		rules_put_settings(m);
	if (d->statements_n == PLAN_STATEMENTS_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT, "the statement has too many parts");
		return;
	}
	struct sql_descriptor *all = emit_memory(m, (d->statements_n + 1) * sizeof *all);
	if (!all)
		return;
	for (unsigned i = 0; i < d->descriptors_n && i < d->statements_n; i++)
		all[i] = d->descriptors[i];
	if (!m->next.kind)
		m->next.kind = m->each_row ? SQL_KIND_EACH_ROW : SQL_KIND_SQLITE;
	all[d->statements_n] = m->next;
	m->next = (struct sql_descriptor){0};
	d->ends[d->statements_n++] = m->out->len;
	d->descriptors = all;
	d->descriptors_n = d->statements_n;
}

void *emit_memory(struct emit *m, size_t size_bytes)
{
	void *p = ast_allocate(m->memory, size_bytes ? size_bytes : 1);

	emit_spend(m, size_bytes);
	if (p)
		memset(p, 0, size_bytes);
	else if (!m->rc)
		m->rc = err_set(m->e, ERR_NOMEM, "no memory for the statement");
	return p;
}

struct slice emit_keep(struct emit *m, struct slice text)
{
	uint8_t *p = emit_memory(m, text.n);

	if (p && text.n)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

struct slice emit_take(struct emit *m, size_t at)
{
	struct slice text = {0};

	if (emit_ok(m) && buf_ok(m->out))
		text = emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
	buf_cut(m->out, at);
	return text;
}

static bool only_reads(const struct ast *x)
{
	return x && (ast_is_query(x) || x->kind == AST_SET || x->kind == AST_DO ||
		     (x->kind == AST_MAINTAIN && x->word == W_CHECK) ||
		     (x->kind == AST_EXPLAIN && ast_find_query(x)));
}

static const char *attach(struct emit *m, struct slice database)
{
	struct plan *d = m->d;
	unsigned source = plan_source(d, database);

	if (source)
		return d->attached[source - 1].database;
	if (!only_reads(m->statement))
		qualifier_refuse(m, QUALIFIER_ONLY_QUERIES);
	else if (!m->c->session->format_2)
		qualifier_refuse(m, "upgrade all nodes first");
	else if (d->attached_n == SQL_SOURCES_MAX - 1)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'one query on more than %d "
			  "databases'; split the query",
			  SQL_SOURCES_MAX);
	else if (!d->attached)
		d->attached = emit_memory(m, (SQL_SOURCES_MAX - 1) * sizeof *d->attached);
	if (!emit_ok(m))
		return NULL;
	if (!d->database[0])
		snprintf(d->database, sizeof d->database, "%s", m->c->session->database);
	d->uncacheable = true;
	return memcpy(d->attached[d->attached_n++].database, database.p, database.n);
}

/* A statement runs in the first database that it names, and a query attaches the others. Returns
 * the name, which is empty if no database is selected, or NULL after an error. */
static const char *choose(struct emit *m, struct slice database)
{
	struct plan *d = m->d;
	const char *own = m->c->session->database, *first = d->database[0] ? d->database : own;
	struct slice name = database.n ? database : slice_str(own);

	if (name.n >= sizeof d->database) {
		emit_fail(m, 1102, "42000", "Incorrect database name '%.*s'", 64, name.p);
		return NULL;
	}
	d->names_tables = true;
	if ((d->database[0] || d->needs_database) && !my_name_eq(name, slice_str(first)))
		return name.n ? attach(m, name) : own;
	d->needs_database = !database.n && !d->database[0];
	if (!database.n)
		return first;
	memcpy(d->database, name.p, name.n);
	d->database[name.n] = 0;
	return d->database;
}

static void refuse_partial(struct emit *m, const struct catalog *c)
{
	emit_fail(m, 1104, "42000",
		  "The tables of database '%s' have more columns and keys than one result may have "
		  "rows; raise the setting limits.rows",
		  c->database);
}

static bool writes_rows(const struct ast *x)
{
	return x && (x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE);
}

const struct catalog *emit_catalog(struct emit *m, const struct ast *name)
{
	const struct ast *qualifier = ast_find(name, AST_QUALIFIER);
	const char *database =
		emit_ok(m) ? choose(m, qualifier ? qualifier->text : slice_str("")) : NULL;
	uint64_t schema = m->d->schema;

	if (!database)
		return NULL;
	if (strcasecmp(database, "system") == 0) {
		emit_uncovered(m); /* the node's state: agent/sql/command.h */
		return NULL;
	}
	const struct catalog *c = database[0] ? m->c->catalog(m->c->ctx, database) : NULL;
	if (!database[0]) {
		emit_fail(m, 1046, "3D000", "No database selected");
		return NULL;
	}
	if (strcasecmp(database, "information_schema") == 0) {
		emit_fail(m, 1044, "42000", "Access denied for user to database '%s'", database);
		return NULL;
	}
	if (!c) {
		m->waits = true;
		if (database != m->d->database)
			snprintf(m->d->database, sizeof m->d->database, "%s", database);
		return NULL;
	}
	unsigned source = plan_source(m->d, slice_str(database));
	m->d->schema = source ? schema : c->index;
	if (source)
		m->d->attached[source - 1].schema = c->index;
	/* These rewrite triggers and foreign keys, and would lose those that were not read. */
	if (c->partial && m->statement &&
	    (m->statement->kind == AST_ALTER_TABLE || m->statement->kind == AST_RENAME_TABLES)) {
		refuse_partial(m, c);
		return NULL;
	}
	if ((c->triggers_n || (c->temporary && c->temporary->triggers_n)) &&
	    writes_rows(m->statement) && !emit_is_legacy(m) && !m->stored)
		m->fires = c;
	return m->defined ? m->defined : c;
}

void emit_stand_in(struct emit *m, const struct err *e)
{
	struct err *kept = m->d->if_missing ? NULL : emit_memory(m, sizeof *kept);

	if (kept) {
		*kept = *e;
		m->d->if_missing = kept;
	}
	emit_put(m, "`drover_missing`");
}

void emit_no_table(struct emit *m, struct slice name)
{
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	const struct catalog *c = m->c->catalog(m->c->ctx, database);
	struct err missing;

	if (c && c->partial)
		refuse_partial(m, c);
	my_refuse(&missing, 1146, "42S02", "Table '%.64s.%.*s' doesn't exist", database,
		  (int)(name.n < 200 ? name.n : 200), (const char *)name.p);
	emit_stand_in(m, &missing);
}

/* sqlite_schema, pragma_table_info: SQLite has them, and no catalog. */
static bool is_of_sqlite(struct slice name)
{
	static const char *const modules[] = {"dbstat", "json_each", "json_tree", "fts3tokenize"};

	for (size_t i = 0; i < sizeof modules / sizeof modules[0]; i++)
		if (my_name_eq(name, slice_str(modules[i])))
			return true;
	return name.n > 7 && (own_table_is(name, OWN_SQLITE | OWN_DROVER) ||
			      slice_begins_nocase(name, "pragma_"));
}

/* The statement that reports the table as missing must run in the table's database. */
static void note_missing(struct emit *m, const struct catalog *c, struct slice table)
{
	m->missing = table;
	if (m->d->attached_n) {
		memcpy(m->d->database, c->database, sizeof m->d->database);
		m->d->schema = c->index;
	}
}

const struct catalog_table *emit_table(struct emit *m, const struct ast *table)
{
	const struct catalog *c = emit_catalog(m, table);
	const struct catalog_table *t = c ? per_user_table(m, c, table->text) : NULL;

	if (m->waits)
		return NULL;
	if (ast_find(table, AST_PARTITIONS))
		emit_fail(m, 1747, "HY000",
			  "PARTITION () cannot select rows, because tables are stored in one "
			  "piece; use WHERE");
	if (t)
		t = emit_known(m, c, t);
	if (c && !t && !is_of_sqlite(table->text) &&
	    !ast_has_named(m->statement, AST_CTE, table->text))
		note_missing(m, c, table->text);
	if (c && (!t || !t->table.columns_n))
		emit_uncovered_at(m, table);
	if (t)
		table_set_add(&m->d->tables, t->table.name);
	m->tables_n++;
	/* Views and tables defined in SQLite's dialect may read other tables. */
	m->d->tables.any |= t && (!t->ours || t->table.is_view);
	return t && emit_ok(m) ? t : NULL;
}

const struct catalog_table *emit_target(struct emit *m, const struct ast *table)
{
	const struct catalog_table *t = emit_table(m, table);

	if (t && !m->d->target.n && !m->locals)
		m->d->target = emit_keep(m, t->table.name);
	return t;
}

uint32_t plan_params(const struct ast *x)
{
	uint32_t n =
		x->kind == AST_PARAM && !(x->flags & AST_F_LIFTED) ? (uint32_t)x->number + 1 : 0;

	for (const struct ast *child = x->first; child; child = child->next) {
		uint32_t m = plan_params(child);
		n = m > n ? m : n;
	}
	return n;
}
