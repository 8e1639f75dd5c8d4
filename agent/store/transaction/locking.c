#include "agent/store/transaction/locking.h"

#include "agent/store/functions/functions.h"
#include "agent/store/transaction/held.h"
#include "agent/store/transaction/relations.h"
#include "agent/store/transaction/steps.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>

#define TABLES_MAX 64

/* A query whose rows are to be locked. */
struct query {
	const char *text;
	const struct sql_statement *q;
	bool sums;    /* one row of its answer combines several table rows */
	bool limited; /* has a LIMIT: the selected columns may decide which rows remain */
};

/* Returns the position of FROM in a simple "SELECT … FROM" query; 0: the query cannot be rewritten
 * to return rowids. */
static size_t find_from(struct slice text, bool *ret_limited)
{
	static const char *const others[] = {"WITH",	  "DISTINCT", "GROUP",	"UNION", "EXCEPT",
					     "INTERSECT", "VALUES",   "WINDOW", NULL};
	size_t at = 0, from = 0;
	int depth = 0;

	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;) {
		/* Parameters are numbered from the start of the text. One before FROM would be
		 * missing in the rewritten query. */
		if (!from && t.kind == TOKEN_PARAM)
			return 0;
		depth += token_is_char(t, '(') - token_is_char(t, ')');
		if (depth != 0)
			continue;
		if (token_is_any(t, others))
			return 0;
		if (!from && token_is_word(t, "FROM")) {
			/* A subquery may have a column with the rowid's name. */
			if (token_is_char(token_peek(text, at), '('))
				return 0;
			from = (size_t)(t.text.p - text.p);
		}
		*ret_limited |= token_is_word(t, "LIMIT");
	}
	return from;
}

/* Finds the tables that a query opens, by their root pages. */
static int find_tables(struct connection *c, struct query *a, char *names[TABLES_MAX],
		       unsigned *ret_n, struct err *e)
{
	char *sql = sqlite3_mprintf("EXPLAIN %s", a->text);
	sqlite3_stmt *program = NULL, *table = NULL;
	int code = sql ? connection_prepare(c, sql, &program, e)
		       : err_set(e, ERR_NOMEM, "no memory for a query's tables");

	sqlite3_free(sql);
	if (!code)
		code = connection_prepare(
			c, "SELECT DISTINCT tbl_name FROM sqlite_schema WHERE rootpage=?1", &table,
			e);
	while (!code && sqlite3_step(program) == SQLITE_ROW) {
		const char *does = (const char *)sqlite3_column_text(program, 1);
		a->sums |= strncmp(does, "Agg", 3) == 0 || strcmp(does, "Count") == 0;
		if (strcmp(does, "OpenRead") != 0)
			continue;
		sqlite3_bind_int64(table, 1, sqlite3_column_int64(program, 3));
		if (sqlite3_step(table) == SQLITE_ROW) {
			const char *name = (const char *)sqlite3_column_text(table, 0);
			unsigned i = 0;
			while (i < *ret_n && strcmp(names[i], name) != 0)
				i++;
			if (i == TABLES_MAX || (i == *ret_n && !(names[i] = strdup(name))))
				code = err_set(e, ERR_LIMIT, "too many tables to lock");
			*ret_n += i == *ret_n && !code;
		}
		sqlite3_reset(table);
	}
	sqlite3_finalize(program);
	sqlite3_finalize(table);
	return code;
}

/* Runs the query for its rowids. *ret_done is false if that is not possible. */
static int find_rows(struct connection *c, struct schema_table *t, struct query *a,
		     struct write_set *rows, bool *ret_done, struct err *e)
{
	size_t from = find_from(slice_str(a->text), &a->limited);
	struct record_table def;
	struct statement asked = {.params_n = a->q->params_n};
	int rc = SQLITE_DONE, code = 0, column = 0;

	*ret_done = false;
	if (!from || (a->limited && a->sums) || !t->rowid || t->refusal ||
	    !record_table_decode(buf_slice(&t->definition), &def))
		return 0;
	sqlite3_str *str = sqlite3_str_new(NULL);
	/* ORDER BY may refer to the selected columns, so the rowid is added after them. */
	if (a->limited)
		sqlite3_str_appendf(str, "%.*s, ", (int)from, a->text);
	else
		sqlite3_str_appendall(str, "SELECT ");
	connection_append_name(str, def.rowid_name);
	sqlite3_str_appendf(str, " %s", a->text + from);
	char *sql = sqlite3_str_finish(str);
	if (!sql || connection_prepare(c, sql, &asked.stmt, NULL)) {
		sqlite3_free(sql);
		return 0;
	}
	sqlite3_free(sql);
	if (a->q->params_n)
		code = statement_bind(c, &asked, a->q->params, a->q->params_n, e);
	if (a->limited)
		column = sqlite3_column_count(asked.stmt) - 1;
	connection_start_clock(c);
	while (!code && (rc = sqlite3_step(asked.stmt)) == SQLITE_ROW)
		write_set_rowid(rows, t, sqlite3_column_int64(asked.stmt, column));
	if (!code && rc != SQLITE_DONE)
		code = connection_error(c, e);
	sqlite3_finalize(asked.stmt);
	*ret_done = code == 0;
	return code;
}

static int take_query(struct transaction *t, uint64_t client, const struct sql_statement *q,
		      const char *text, struct err *e)
{
	struct namespace *ns = t->ns;
	struct query query = {.text = text, .q = q};
	char *names[TABLES_MAX];
	unsigned n = 0;
	struct write_set rows = {0};
	struct schema_table *table = NULL;
	bool done = false;
	int code = find_tables(&ns->connection, &query, names, &n, e);

	for (unsigned i = 0; i < n && !code; i++)
		code = held_check_query(&ns->schema, names[i], client, e);
	if (!code && n == 1)
		code = schema_table(&ns->schema, names[0], &table, e);
	if (!code && table)
		code = relations_load(&ns->schema, table, e);
	if (!code && table)
		code = find_rows(&ns->connection, table, &query, &rows, &done, e);
	if (!code && done)
		code = steps_lock_rows(t, &rows, e);
	for (unsigned i = 0; i < n; i++) {
		if (!code && !done)
			code = steps_lock_table(t, relations_hash(names[i]), e);
		free(names[i]);
	}
	write_set_done(&rows);
	return code;
}

static bool is_unlocked(void *ctx, const char *name, int64_t rowid)
{
	struct transaction *t = ctx;
	struct namespace *ns = t->ns;
	bool internal = ns->connection.internal;
	struct schema_table *table = NULL;
	struct lock_owner *owner = NULL;
	struct write_set row = {0};
	struct err ignored; /* locking_take meets it again */

	ns->connection.internal = true;
	if (!schema_table(&ns->schema, name, &table, &ignored) && table && table->rowid &&
	    !table->refusal && !relations_load(&ns->schema, table, &ignored))
		write_set_rowid(&row, table, rowid);
	ns->connection.internal = internal;
	int code = locks_check(&ns->transactions.locks, &row, &t->owner, UINT64_MAX, &owner);
	write_set_done(&row);
	return code != ERR_LOCKED;
}

void locking_watch(struct transaction *t)
{
	functions_ask_locks(t ? is_unlocked : NULL, t);
}

int locking_take(struct transaction *t, const struct sql_request *q, struct err *e)
{
	struct connection *c = &t->ns->connection;
	struct sql_cursor cursor;
	struct sql_statement s;
	bool before = c->internal;
	int code = 0;

	c->internal = true;
	sql_cursor_init(&cursor, q);
	while (!code && sql_cursor_next(&cursor, &s) == 1) {
		char *text = strndup((const char *)s.text.p, s.text.n);
		sqlite3_stmt *stmt = NULL;
		const char *tail = "";
		if (!text)
			code = err_set(e, ERR_NOMEM, "no memory for a query");
		else if (sqlite3_prepare_v2(c->db, text, -1, &stmt, &tail) == SQLITE_OK && stmt &&
			 sqlite3_stmt_readonly(stmt) && sqlite3_column_count(stmt) > 0)
			code = statement_blank(slice_str(tail))
				       ? take_query(t, q->client, &s, text, e)
				       : err_set(e, ERR_UNSUPPORTED,
						 "a locking query must be sent as a "
						 "single statement");
		sqlite3_finalize(stmt);
		free(text);
	}
	c->internal = before;
	return code;
}
