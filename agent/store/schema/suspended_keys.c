#include "agent/store/schema/suspended_keys.h"

#include "agent/store/schema/schema.h"
#include "agent/store/schema/suspend.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/marks.h"
#include "common/proto/record.h"

#include <string.h>

#define NOTED_BYTES_MAX (256u << 20)
#define SLICE(s) (int)(s).n, (const char *)(s).p

struct key_query {
	sqlite3_str *sql;
	const char *table, *name;
	const char *row; /* the condition that selects one row by its parameters */
};

static void put_lookup(void *query, struct slice terms, struct slice where)
{
	struct key_query *q = query;

	if (!where.n)
		where = slice_str("1");
	sqlite3_str_appendf(q->sql, "%sSELECT %Q FROM \"%w\" WHERE NOT (%s) AND (%.*s)",
			    sqlite3_str_length(q->sql) ? " UNION ALL " : "", q->name, q->table,
			    q->row, SLICE(where));
	for (struct slice term; (term = suspend_next_term(&terms)).n;)
		sqlite3_str_appendf(q->sql,
				    " AND (%.*s) = (SELECT %.*s FROM \"%w\" WHERE %s AND (%.*s))",
				    SLICE(term), SLICE(term), q->table, q->row, SLICE(where));
}

/* NULL: no memory. */
static char *row_condition(const struct schema_table *t)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);
	struct record_table def = {0};

	record_table_decode(buf_slice(&t->definition), &def);
	for (uint32_t i = 0; i < (t->rowid ? 1 : t->keys_n); i++) {
		sqlite3_str_appendall(sql, i ? " AND " : "");
		connection_append_name(sql, t->rowid ? def.rowid_name
						     : record_table_column(&def, t->keys[i]));
		sqlite3_str_appendf(sql, " = ?%u", i + 1);
	}
	return sqlite3_str_finish(sql);
}

int duplicates_prepare(struct connection *c, struct schema_table *t, struct err *e)
{
	char *row = row_condition(t);
	struct key_query q = {.sql = sqlite3_str_new(NULL), .table = t->name, .row = row};
	sqlite3_stmt *objects = NULL;
	struct buf declared;
	int code =
		own_sql_prepare(c, &objects, e,
				"SELECT name, sql FROM sqlite_schema WHERE tbl_name = %Q COLLATE "
				"NOCASE AND sql GLOB '" SUSPENDED_VERB "*'",
				t->name);

	buf_init(&declared, SQL_REQUEST_BYTES_MAX);
	while (code >= 0 && (code = own_sql_step(c, objects, e)) == 1) {
		buf_clear(&declared);
		marks_put_declared(&declared, value_of_column(objects, 1).s);
		q.name = (const char *)sqlite3_column_text(objects, 0);
		if (row && buf_ok(&declared))
			suspend_unique_keys(buf_slice(&declared), put_lookup, &q);
		else
			code = err_set(e, ERR_NOMEM, "no memory for the keys of %s", t->name);
	}
	sqlite3_finalize(objects);
	buf_done(&declared);
	sqlite3_free(row);
	if (!code && (sqlite3_str_length(q.sql) || sqlite3_str_errcode(q.sql)))
		return own_sql_prepare_built(c, q.sql, &t->duplicates, e);
	sqlite3_free(sqlite3_str_finish(q.sql));
	return code;
}

/* Takes a table and a key from `noted`. ERR_SQL: that row is a duplicate. */
static int look_up(struct connection *c, struct rd *noted, struct err *e)
{
	struct schema_table *t;
	bool internal = c->internal;

	memcpy(&t, rd_take(noted, sizeof t).p, sizeof t);
	for (uint32_t i = 0; i < (t->rowid ? 1 : t->keys_n); i++) {
		struct value v = value_get(noted);
		connection_bind(t->duplicates, (int)i + 1, &v);
	}
	c->internal = true;
	int code = own_sql_step(c, t->duplicates, e);
	if (code == 1)
		code = err_because(e, ERR_SQL, REASON_DUPLICATE, NULL,
				   "UNIQUE constraint failed: index '%s'",
				   sqlite3_column_text(t->duplicates, 0));
	sqlite3_reset(t->duplicates);
	c->internal = internal;
	return code;
}

static int put_row(struct buf *noted, sqlite3 *db, struct schema_table *t, enum hook_image image,
		   int64_t rowid, struct err *e)
{
	struct value key = value_int(rowid);
	int rc = SQLITE_OK;

	buf_append(noted, &t, sizeof t);
	if (t->rowid)
		value_put(noted, &key);
	for (uint32_t i = 0; i < t->keys_n; i++) {
		sqlite3_value *v = NULL;
		rc = (image == HOOK_OLD ? sqlite3_preupdate_old : sqlite3_preupdate_new)(
			db, t->columns[t->keys[i]].at[image], &v);
		if (rc != SQLITE_OK)
			break;
		key = value_of_sqlite(v);
		value_put(noted, &key);
	}
	if (rc == SQLITE_OK && buf_ok(noted))
		return 0;
	return err_set(e, ERR_LIMIT,
		       "too many rows of %s change while a unique key is suspended; change fewer "
		       "at a time",
		       t->name);
}

int duplicates_note(struct buf *noted, struct connection *c, struct schema_table *t, int op,
		    int64_t old_rowid, int64_t new_rowid, struct err *e)
{
	size_t start = noted->len;

	if (!noted->data)
		buf_init(noted, NOTED_BYTES_MAX);
	if (op == SQLITE_UPDATE) {
		int code = put_row(noted, c->db, t, HOOK_OLD, old_rowid, e);
		if (code)
			return code;
		struct rd old = rd_of(slice_of(noted->data + start, noted->len - start));
		code = look_up(c, &old, e);
		buf_cut(noted, start);
		if (code)
			return code == ERR_SQL ? 0 : code;
	}
	return put_row(noted, c->db, t, hook_columns_new_image(op), new_rowid, e);
}

int duplicates_check(struct buf *noted, struct connection *c, struct err *e)
{
	struct rd rows = rd_of(buf_slice(noted));
	int code = 0;

	while (!code && buf_ok(noted) && rd_left(&rows))
		code = look_up(c, &rows, e);
	buf_done(noted);
	return code;
}

static void put_terms(sqlite3_str *sql, struct slice terms, const char *separator)
{
	const char *before = "";

	for (struct slice term; (term = suspend_next_term(&terms)).n; before = separator)
		sqlite3_str_appendf(sql, "%s(%.*s)", before, SLICE(term));
}

static void put_listing(void *query, struct slice terms, struct slice where)
{
	struct key_query *q = query;

	sqlite3_str_appendall(q->sql, " SELECT ");
	put_terms(q->sql, terms, ", ");
	sqlite3_str_appendf(q->sql, " FROM \"%w\" WHERE ", q->table);
	if (where.n)
		sqlite3_str_appendf(q->sql, "(%.*s) AND ", SLICE(where));
	put_terms(q->sql, terms, " NOTNULL AND ");
	sqlite3_str_appendall(q->sql, " NOTNULL GROUP BY ");
	put_terms(q->sql, terms, ", ");
	sqlite3_str_appendall(q->sql, " HAVING count(*) > 1;");
}

void duplicates_put_listing(sqlite3_str *sql, const char *table, struct slice declared)
{
	suspend_unique_keys(declared, put_listing, &(struct key_query){.sql = sql, .table = table});
}
