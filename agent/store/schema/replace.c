#include "agent/store/schema/replace.h"

#include "agent/store/schema/text.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SHAPE_BYTES_MAX (4u << 20)
#define NAME_SIZE 1024

/* Takes the string in quotes at *text; false: there is none. The caller frees it. */
static bool take_string(struct slice *text, char **ret_string)
{
	size_t at = 0;
	struct token t = token_next(*text, &at);
	char *s = t.kind == TOKEN_STRING ? calloc(1, t.text.n) : NULL;

	if (!s || !token_content(*text, t, (uint8_t *)s).p) {
		free(s);
		return false;
	}
	*text = slice_from(*text, at);
	*ret_string = s;
	return true;
}

/* Properties that rows and indexes depend on. ?1: the table; ?2: how many columns it had. */
static const char *const shape_sql[] = {
	"SELECT min(ncol, ?2), wr, strict FROM pragma_table_list WHERE schema='main' AND name=?1",
	"SELECT name, pk, hidden, CASE WHEN type LIKE '%int%' THEN 'integer' WHEN type LIKE "
	"'%char%' OR type LIKE '%clob%' OR type LIKE '%text%' THEN 'text' WHEN type LIKE '%blob%' "
	"OR type='' THEN 'blob' WHEN type LIKE '%real%' OR type LIKE '%floa%' OR type LIKE "
	"'%doub%' THEN 'real' ELSE 'numeric' END FROM pragma_table_xinfo(?1) WHERE cid < ?2 OR "
	"pk OR hidden ORDER BY cid",
	"SELECT l.name, l.origin, i.seqno, i.cid, i.\"desc\", i.coll FROM pragma_index_list(?1) l, "
	"pragma_index_xinfo(l.name) i WHERE l.origin<>'c' ORDER BY l.name, i.seqno",
};

static int put_collations(struct connection *c, const char *table, int64_t n, struct buf *shape,
			  struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(c, &stmt, e,
				   "SELECT name FROM pragma_table_xinfo(?1) WHERE cid < %lld",
				   (long long)n);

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

static int put_shape(struct connection *c, const char *table, int64_t n, struct buf *shape,
		     struct err *e)
{
	for (size_t i = 0; i < sizeof shape_sql / sizeof shape_sql[0]; i++) {
		sqlite3_stmt *stmt = NULL;
		int code = connection_prepare(c, shape_sql[i], &stmt, e);
		if (code)
			return code;
		sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
		if (sqlite3_bind_parameter_count(stmt) > 1)
			sqlite3_bind_int64(stmt, 2, n);
		while (own_sql_next(c, stmt, &code, e))
			for (int k = 0; k < sqlite3_column_count(stmt); k++) {
				const void *text = sqlite3_column_text(stmt, k);
				buf_append(shape, text ? text : "",
					   (size_t)sqlite3_column_bytes(stmt, k) + 1);
			}
		sqlite3_finalize(stmt);
		if (code)
			return code;
	}
	return put_collations(c, table, n, shape, e);
}

/* The expressions of generated columns, whose values are stored or indexed: what follows AS. */
static void put_generated(const char *sql, struct buf *shape)
{
	struct slice text = slice_str(sql);

	for (size_t at = 0; token_seek(text, &at, "AS (");) {
		struct slice expression = token_take_group(text, &at), word;
		for (size_t k = 0; (word = token_next(expression, &k).text).n;)
			buf_append(shape, word.p, word.n);
	}
}

static int put_old_generated(struct connection *c, const char *table, struct buf *shape,
			     struct err *e)
{
	char *sql = NULL;
	int code = own_sql_string(
		c, &sql, e, "SELECT sql FROM sqlite_schema WHERE type='table' AND name=%Q", table);

	if (sql)
		put_generated(sql, shape);
	sqlite3_free(sql);
	return code;
}

/* Creates the table in an empty scratch database. Fails unless SQLite stores exactly this text. */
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
	return code || !found ? code
			      : err_because(e, ERR_SQL, REASON_NOT_NULL, name,
					    "NOT NULL constraint failed: %s.%s", table, name);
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

/* The existing rows will lack the new column. Checks that SQLite can supply its default for them,
 * by trying ADD COLUMN on a scratch table with one row. */
static int check_added(struct connection *apart, const struct column *new, struct err *e)
{
	return own_sql_run(
		apart, e,
		"CREATE TABLE drover_probe(a); INSERT INTO drover_probe VALUES(1); ALTER "
		"TABLE drover_probe ADD b %s DEFAULT (%s); DROP TABLE drover_probe",
		new->required ? "NOT NULL" : "", new->fallback);
}

/* Rows from before an ADD COLUMN lack the column and read as its default. If the default changes,
 * r->first is a statement that first stores the old default in those rows. */
static int compare_columns(struct connection *c, struct connection *apart, bool same_defaults,
			   struct replacement *r, struct err *e)
{
	sqlite3_str *first = sqlite3_str_new(NULL);
	int64_t n = 0;
	int code = own_sql_int(apart, &n, e, "SELECT ncol FROM pragma_table_list(%Q)", r->table);

	for (int at = 0; at < n && !code; at++) {
		struct column old = {0}, new = {0};
		code = read_column(c, r->table, at, &old, e);
		if (!code)
			code = read_column(apart, r->table, at, &new, e);
		if (!code && old.name && new.name) {
			r->has_read_rows |= new.required && !old.required;
			if (new.required && !old.required)
				code = check_required(c, r->table, new.name, e);
			if (!same_defaults && strcmp(old.fallback, new.fallback) != 0)
				append_default(first, r->table, &old);
		} else if (!code && new.name) {
			code = check_added(apart, &new, e);
			r->first_added = r->first_added ? r->first_added : at;
		}
		free_column(&old);
		free_column(&new);
	}
	r->first = sqlite3_str_finish(first);
	return code;
}

static int compare(struct connection *c, struct connection *apart, const char *table, int64_t n,
		   const char *sql, struct err *e)
{
	struct buf now, then;
	int64_t counts = 0, counted = 0;
	int code;

	buf_init(&now, SHAPE_BYTES_MAX);
	buf_init(&then, SHAPE_BYTES_MAX);
	code = put_shape(c, table, n, &now, e);
	if (!code)
		code = put_old_generated(c, table, &now, e);
	if (!code)
		code = put_shape(apart, table, n, &then, e);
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

void replacement_done(struct replacement *r)
{
	free(r->table);
	sqlite3_free(r->first);
	sqlite3_free(r->sql);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a schema change");
}

int replace_table(struct connection *c, struct slice text, bool same_defaults,
		  struct replacement *r, struct err *e)
{
	struct connection_options o = {.path = ":memory:", .existing = true, .statements_max = 8};
	struct connection apart;
	bool before = c->internal;
	char *sql = NULL;
	int64_t columns = 0;
	int code;

	struct slice at = text;
	c->internal = true;
	if (!slice_take(&at, DEFINE_REPLACE) || !take_string(&at, &sql) ||
	    !slice_take(&at, DEFINE_REPLACE_WHERE) || !take_string(&at, &r->table) || at.n) {
		code = err_set(e, ERR_INVALID,
			       "expected UPDATE sqlite_schema SET sql = '…' WHERE type = 'table' "
			       "AND name = '…'");
		goto out;
	}
	code = own_sql_int(c, &columns, e, "SELECT count(*) FROM pragma_table_xinfo(%Q)", r->table);
	if (!code)
		code = connection_open(&apart, &o, e);
	if (code)
		goto out;
	code = create_apart(&apart, sql, e);
	if (!code)
		code = compare(c, &apart, r->table, columns, sql, e);
	if (!code)
		code = compare_columns(c, &apart, same_defaults, r, e);
	connection_close(&apart);
	/* A failure in the scratch database says nothing about this node's disk. */
	if (code == ERR_CORRUPT || code == ERR_IO)
		code = e->code = ERR_SQL;
	if (!code && !(r->sql = sqlite3_mprintf("%.*s", (int)text.n, (const char *)text.p)))
		code = no_memory(e);
out:
	c->internal = before;
	free(sql);
	return code;
}

/* SQLite stores CREATE [UNIQUE] INDEX, the name as it was given, and the rest. The table is named
 * for the filters of replicas. */
static char *rename_statement(const char *table, const char *sql, const char *old, const char *new)
{
	struct slice text = slice_str(sql);
	size_t at = 0;

	while (at < text.n && !token_is_word(token_next(text, &at), "INDEX"))
		;
	size_t before = at;
	token_next(text, &at);
	char *renamed = sqlite3_mprintf("%.*s \"%w\"%s", (int)before, sql, new, sql + at);
	char *statement = renamed ? sqlite3_mprintf(DEFINE_REPLACE
						    "%Q, name = %Q WHERE tbl_name = %Q AND type = "
						    "'index' AND name = %Q COLLATE NOCASE",
						    renamed, new, table, old)
				  : NULL;
	sqlite3_free(renamed);
	return statement;
}

int replace_index_name(struct connection *c, struct slice text, struct replacement *r,
		       struct err *e)
{
	char old[NAME_SIZE], new[NAME_SIZE];
	size_t at = strlen(DEFINE_RENAME_INDEX);
	sqlite3_stmt *stmt = NULL;

	if (!token_name(token_next(text, &at), false, old, sizeof old) ||
	    !token_is_word(token_next(text, &at), "RENAME") ||
	    !token_is_word(token_next(text, &at), "TO") ||
	    !token_name(token_next(text, &at), false, new, sizeof new) || at < text.n)
		return err_set(e, ERR_INVALID, "expected ALTER INDEX … RENAME TO …");
	if (classify_reserved(new) || strncasecmp(new, "sqlite_", 7) == 0)
		return err_set(e, ERR_REFUSED, "the name %s is reserved", new);
	int code = own_sql_prepare(
		c, &stmt, e,
		"SELECT tbl_name, sql, EXISTS(SELECT 1 FROM sqlite_schema WHERE "
		"name = %Q COLLATE NOCASE AND rowid <> s.rowid) FROM sqlite_schema "
		"s WHERE type = 'index' AND name = %Q COLLATE NOCASE AND sql NOTNULL",
		new, old);
	if (!code)
		code = own_sql_step(c, stmt, e);
	if (code == 1 && sqlite3_column_int(stmt, 2)) {
		code = err_because(e, ERR_SQL, REASON_INDEX_EXISTS, new, "index %s already exists",
				   new);
	} else if (code == 1) {
		r->table = strdup((const char *)sqlite3_column_text(stmt, 0));
		r->sql = rename_statement(r->table, (const char *)sqlite3_column_text(stmt, 1), old,
					  new);
		code = r->table && r->sql ? 0 : no_memory(e);
	}
	sqlite3_finalize(stmt);
	return code;
}
