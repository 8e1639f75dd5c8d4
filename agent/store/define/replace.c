#include "agent/store/define/replace.h"

#include "agent/store/define/text.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SHAPE_BYTES_MAX (4u << 20)

/* Takes the string in quotes at *text; false: there is none. The caller frees it. */
static bool take_string(struct slice *text, char **ret_string)
{
	char *s = text->n && text->p[0] == '\'' ? malloc(text->n) : NULL;
	size_t n = 0, at = 1;

	if (!s)
		return false;
	while (at < text->n &&
	       (text->p[at] != '\'' || (at + 1 < text->n && text->p[at + 1] == '\''))) {
		at += text->p[at] == '\'';
		s[n++] = (char)text->p[at++];
	}
	s[n] = 0;
	if (at == text->n) {
		free(s);
		return false;
	}
	*text = slice_of(text->p + at + 1, text->n - at - 1);
	*ret_string = s;
	return true;
}

static bool take_words(struct slice *text, const char *words)
{
	size_t n = strlen(words);

	if (text->n < n || memcmp(text->p, words, n) != 0)
		return false;
	*text = slice_of(text->p + n, text->n - n);
	return true;
}

/* What rows and indexes rest on. ?1: the table. */
static const char *const shape_sql[] = {
	"SELECT ncol, wr, strict FROM pragma_table_list WHERE schema='main' AND name=?1",
	"SELECT name, pk, hidden, CASE WHEN type LIKE '%int%' THEN 'integer' WHEN type LIKE "
	"'%char%' OR type LIKE '%clob%' OR type LIKE '%text%' THEN 'text' WHEN type LIKE '%blob%' "
	"OR type='' THEN 'blob' WHEN type LIKE '%real%' OR type LIKE '%floa%' OR type LIKE "
	"'%doub%' THEN 'real' ELSE 'numeric' END FROM pragma_table_xinfo(?1) ORDER BY cid",
	"SELECT l.name, l.origin, i.seqno, i.cid, i.\"desc\", i.coll FROM pragma_index_list(?1) l, "
	"pragma_index_xinfo(l.name) i WHERE l.origin<>'c' ORDER BY l.name, i.seqno",
};

static int put_collations(struct connection *c, const char *table, struct buf *shape, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(c, "SELECT name FROM pragma_table_xinfo(?1)", &stmt, e);

	if (code)
		return code;
	sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
	while (sqlite3_step(stmt) == SQLITE_ROW) {
		const char *collation = NULL, *name = (const char *)sqlite3_column_text(stmt, 0);
		sqlite3_table_column_metadata(c->db, "main", table, name, NULL, &collation, NULL,
					      NULL, NULL);
		buf_printf(shape, "%s\n", collation ? collation : "");
	}
	sqlite3_finalize(stmt);
	return 0;
}

static int put_shape(struct connection *c, const char *table, struct buf *shape, struct err *e)
{
	for (size_t i = 0; i < sizeof shape_sql / sizeof shape_sql[0]; i++) {
		sqlite3_stmt *stmt = NULL;
		int rc, code = connection_prepare(c, shape_sql[i], &stmt, e);
		if (code)
			return code;
		sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
		while ((rc = sqlite3_step(stmt)) == SQLITE_ROW)
			for (int k = 0; k < sqlite3_column_count(stmt); k++) {
				const void *text = sqlite3_column_text(stmt, k);
				buf_append(shape, text ? text : "",
					   (size_t)sqlite3_column_bytes(stmt, k) + 1);
			}
		if (rc != SQLITE_DONE)
			code = connection_error(c, e);
		sqlite3_finalize(stmt);
		if (code)
			return code;
	}
	return put_collations(c, table, shape, e);
}

/* The expressions of generated columns, whose values are stored or indexed: what follows AS. */
static void put_generated(const char *sql, struct buf *shape)
{
	struct slice text = slice_str(sql), word;
	size_t at = 0, depth = 0, from = 0;
	bool as = false;

	while ((word = token_next(text, &at).text).n) {
		bool opens = word.p[0] == '(';
		if (opens && as && depth == 1)
			from = depth + 1;
		depth += opens;
		if (from)
			buf_append(shape, word.p, word.n);
		depth -= word.p[0] == ')' && depth;
		if (depth < from)
			from = 0;
		as = word.n == 2 && strncasecmp((const char *)word.p, "AS", 2) == 0;
	}
}

static int put_old_generated(struct connection *c, const char *table, struct buf *shape,
			     struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(
		c, "SELECT sql FROM sqlite_schema WHERE type='table' AND name=?1", &stmt, e);

	if (code)
		return code;
	sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
	if (sqlite3_step(stmt) == SQLITE_ROW)
		put_generated((const char *)sqlite3_column_text(stmt, 0), shape);
	sqlite3_finalize(stmt);
	return 0;
}

/* Creates the table in an empty database, and only if the text is what that stores. */
static int create_apart(struct connection *apart, const char *sql, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	const char *tail = "";
	char *quoted;
	int64_t stored = 0;
	int code = 0;

	if (strncmp(sql, "CREATE TABLE ", 13) != 0)
		return err_set(e, ERR_INVALID, "a table definition must start with CREATE TABLE");
	if (sqlite3_prepare_v2(apart->db, sql, -1, &stmt, &tail) != SQLITE_OK || !stmt ||
	    sqlite3_step(stmt) != SQLITE_DONE)
		code = connection_error(apart, e);
	sqlite3_finalize(stmt);
	if (code)
		return code;
	quoted = sqlite3_mprintf("SELECT count(*) FROM sqlite_schema WHERE sql=%Q", sql);
	if (!quoted)
		return err_set(e, ERR_NOMEM, "no memory to check a schema change");
	code = connection_int(apart, quoted, 0, &stored, e);
	sqlite3_free(quoted);
	if (!code && !stored)
		code = err_set(e, ERR_INVALID,
			       "SQLite would store the table definition differently");
	return code;
}

struct column {
	char *name, *fallback; /* its default */
	bool required;
};

static int read_column(struct connection *c, const char *table, int at, struct column *ret_column,
		       struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(c,
				      "SELECT name, ifnull(dflt_value, 'NULL'), \"notnull\" FROM "
				      "pragma_table_xinfo(?1) WHERE cid=?2 AND hidden=0",
				      &stmt, e);

	*ret_column = (struct column){0};
	if (code)
		return code;
	sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
	sqlite3_bind_int(stmt, 2, at);
	if (sqlite3_step(stmt) == SQLITE_ROW)
		*ret_column = (struct column){
			.name = sqlite3_mprintf("%s", sqlite3_column_text(stmt, 0)),
			.fallback = sqlite3_mprintf("%s", sqlite3_column_text(stmt, 1)),
			.required = sqlite3_column_int(stmt, 2)};
	sqlite3_finalize(stmt);
	return 0;
}

static void free_column(struct column *column)
{
	sqlite3_free(column->name);
	sqlite3_free(column->fallback);
}

/* Fails if a row has NULL where the new text forbids it. */
static int check_required(struct connection *c, const char *table, const char *name, struct err *e)
{
	int64_t found = 0;
	char *sql = sqlite3_mprintf("SELECT EXISTS(SELECT 1 FROM main.\"%w\" WHERE \"%w\" IS NULL)",
				    table, name);
	int code = sql ? connection_int(c, sql, 0, &found, e)
		       : err_set(e, ERR_NOMEM, "no memory to check a schema change");

	sqlite3_free(sql);
	return code || !found
		       ? code
		       : err_set(e, ERR_SQL, "NOT NULL constraint failed: %s.%s", table, name);
}

static void append_default(sqlite3_str *sql, const char *table, const struct column *old)
{
	if (sqlite3_str_length(sql) == 0)
		sqlite3_str_appendf(sql, "UPDATE \"%w\" SET \"%w\"=\"%w\" WHERE", table, old->name,
				    old->name);
	else
		sqlite3_str_appendall(sql, " OR");
	sqlite3_str_appendf(sql, " \"%w\" IS (%s)", old->name, old->fallback);
}

/* Rows from before an ADD COLUMN lack the column and show its default. Before that changes,
 * *ret_first writes all rows that show it in full; NULL: no default changes. */
static int compare_columns(struct connection *c, struct connection *apart, const char *table,
			   int64_t n, char **ret_first, struct err *e)
{
	sqlite3_str *first = sqlite3_str_new(NULL);
	int code = 0;

	for (int at = 0; at < n && !code; at++) {
		struct column old = {0}, new = {0};
		code = read_column(c, table, at, &old, e);
		if (!code)
			code = read_column(apart, table, at, &new, e);
		if (!code && old.name && new.name) {
			if (new.required && !old.required)
				code = check_required(c, table, new.name, e);
			if (strcmp(old.fallback, new.fallback) != 0)
				append_default(first, table, &old);
		}
		free_column(&old);
		free_column(&new);
	}
	*ret_first = sqlite3_str_finish(first);
	return code;
}

static int compare(struct connection *c, struct connection *apart, const char *table,
		   const char *sql, struct err *e)
{
	struct buf now, then;
	int64_t counts = 0, counted = 0;
	int code;

	buf_init(&now, SHAPE_BYTES_MAX);
	buf_init(&then, SHAPE_BYTES_MAX);
	code = put_shape(c, table, &now, e);
	if (!code)
		code = put_old_generated(c, table, &now, e);
	if (!code)
		code = put_shape(apart, table, &then, e);
	if (!code)
		put_generated(sql, &then);
	if (!code && (!buf_ok(&now) || !buf_ok(&then)))
		code = err_set(e, ERR_LIMIT, "table %s is too large to compare", table);
	if (!code && !slice_eq(buf_slice(&now), buf_slice(&then)))
		code = err_set(e, ERR_UNSUPPORTED,
			       "table %s: its rows do not fit the new definition; copy them",
			       table);
	buf_done(&now);
	buf_done(&then);
	/* The first AUTOINCREMENT creates this table. */
	const char *sequence = "SELECT count(*) FROM sqlite_schema WHERE name='sqlite_sequence'";
	if (!code)
		code = connection_int(apart, sequence, 0, &counts, e);
	if (!code)
		code = connection_int(c, sequence, 0, &counted, e);
	if (!code && counts > counted)
		code = err_set(e, ERR_UNSUPPORTED,
			       "table %s is the first to use AUTOINCREMENT; copy it", table);
	return code;
}

int replace_check(struct connection *c, struct slice text, char **ret_first, struct err *e)
{
	struct connection_options o = {.path = ":memory:", .existing = true, .statements_max = 8};
	struct connection apart;
	struct slice at = text;
	char *sql = NULL, *table = NULL;
	bool before = c->internal;
	int64_t columns = 0;
	int code;

	*ret_first = NULL;
	c->internal = true;
	if (!take_words(&at, DEFINE_REPLACE) || !take_string(&at, &sql) ||
	    !take_words(&at, DEFINE_REPLACE_WHERE) || !take_string(&at, &table) || at.n) {
		code = err_set(e, ERR_INVALID,
			       "expected UPDATE sqlite_schema SET sql = '…' WHERE type = 'table' "
			       "AND name = '…'");
		goto out;
	}
	code = connection_open(&apart, &o, e);
	if (code)
		goto out;
	code = create_apart(&apart, sql, e);
	if (!code)
		code = compare(c, &apart, table, sql, e);
	if (!code)
		code = connection_int(&apart, "SELECT max(ncol) FROM pragma_table_list", 0,
				      &columns, e);
	if (!code)
		code = compare_columns(c, &apart, table, columns, ret_first, e);
	connection_close(&apart);
	/* What fails there says nothing about this node's disk. */
	if (code == ERR_CORRUPT || code == ERR_IO)
		code = e->code = ERR_SQL;
out:
	c->internal = before;
	free(sql);
	free(table);
	return code;
}
