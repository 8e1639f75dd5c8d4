#include "agent/store/sqlite/object_ids.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/proto/object_id.h"
#include "common/proto/table_event.h"

static int find(struct connection *c, int64_t key, int64_t *ret_id, struct err *e)
{
	return own_sql_int(
		c, ret_id, e,
		"SELECT coalesce(max(applied), %lld) FROM main.drover_meta WHERE id=%lld",
		(long long)key, (long long)key);
}

static int put(struct connection *c, int64_t table, struct slice name, int64_t id, struct err *e)
{
	return own_sql_run(c, e, "REPLACE INTO main.drover_meta VALUES(%lld, %lld, %lld, -3)",
			   (long long)object_key(table, name), (long long)id, (long long)table);
}

/* Raises the table's version, and keeps the change unless it is unknown. */
static int add_version(struct connection *c, int64_t table, const struct table_event *v,
		       struct err *e)
{
	long long counter = object_version_key(table, 0);
	int64_t last = 0;

	if (own_sql_int(c, &last, e, "SELECT applied FROM main.drover_meta WHERE id=%lld",
			counter) ||
	    own_sql_run(c, e, "REPLACE INTO main.drover_meta VALUES(%lld, %lld, %lld, -3)", counter,
			(long long)last + 1, (long long)table) ||
	    own_sql_run(c, e, "DELETE FROM main.drover_meta WHERE id=%lld AND hlc=-4",
			(long long)object_version_key(table, last + 1 - OBJECT_CHANGES_MAX)))
		return e->code;
	if (v->kind != TABLE_ALTERED)
		return 0;
	const struct value row[] = {value_int(object_version_key(table, last + 1)),
				    value_blob(v->encoded_change), value_int(table)};
	return own_sql_run_kept(c, "REPLACE INTO main.drover_meta VALUES(?, ?, ?, -4)", row, e);
}

/* All old names go first, since columns may swap them. A name that is given up gets a new id at
 * once, because an event omits the added columns whose values the table computes itself. */
static int follow_columns(struct connection *c, int64_t table, const struct table_event *v,
			  struct err *e)
{
	struct column_change column;
	struct buf ids;
	int code = 0;

	buf_init(&ids, SIZE_MAX);
	for (struct rd r = v->change.columns; !code && column_change_next(&r, &column);) {
		int64_t id = object_key((int64_t)v->id, column.to);
		/* Otherwise it is generated, and may have lost only its values. */
		bool moves = column.from.n && (column.to.n || !column.query.n);
		if (moves && !(code = find(c, object_key(table, column.from), &id, e)))
			code = put(c, table, column.from, object_key((int64_t)v->id, column.from),
				   e);
		wire_u64(&ids, (uint64_t)id);
	}
	if (!code && !buf_ok(&ids))
		code = err_set(e, ERR_NOMEM, "no memory for the ids of columns");
	struct rd taken = rd_of(buf_slice(&ids));
	for (struct rd r = v->change.columns; !code && column_change_next(&r, &column);) {
		int64_t id = (int64_t)rd_u64(&taken);
		if (column.to.n)
			code = put(c, table, column.to, id, e);
	}
	buf_done(&ids);
	return code;
}

static int follow(struct connection *c, const struct table_event *v, struct err *e)
{
	int64_t id = object_key((int64_t)v->id, v->table);

	if (v->kind == TABLE_CREATED)
		return put(c, 0, v->table, id, e);
	if (v->kind == TABLE_ALTERED || v->kind == TABLE_REWRITTEN) {
		if (find(c, object_key(0, v->table), &id, e) || add_version(c, id, v, e))
			return e->code;
		return follow_columns(c, id, v, e);
	}
	if (v->kind != TABLE_RENAMED && v->kind != TABLE_DROPPED)
		return 0;
	int64_t key = object_key(0, v->table);
	if (find(c, key, &id, e) ||
	    own_sql_run(c, e, "DELETE FROM main.drover_meta WHERE id=%lld", (long long)key))
		return e->code;
	if (v->kind == TABLE_RENAMED)
		return put(c, 0, v->change.new_name, id, e);
	return own_sql_run(c, e, "DELETE FROM main.drover_meta WHERE hlc IN (-3, -4) AND term=%lld",
			   (long long)id);
}

int object_ids_follow(struct connection *c, struct slice events, uint64_t hlc_us, struct err *e)
{
	struct rd r = rd_of(events);
	struct table_event v;
	int code =
		own_sql_run(c, e, "INSERT OR IGNORE INTO main.drover_meta VALUES(%lld,%llu,0,-3)",
			    (long long)OBJECT_KEY_LINEAGE, (unsigned long long)hlc_us);

	while (!code && table_event_next(&r, &v))
		code = follow(c, &v, e);
	return code || rd_ok(&r) ? code : err_set(e, ERR_CORRUPT, "cannot decode a schema record");
}

/* Returns the first value of a query on drover_meta, which clients cannot read themselves. */
static void return_query(sqlite3_context *context, const char *format, long long key)
{
	struct connection *c = sqlite3_user_data(context);
	bool internal = c->internal;
	sqlite3_stmt *stmt = NULL;
	struct err e;

	c->internal = true;
	int code = own_sql_prepare(c, &stmt, &e, format, key);
	if (own_sql_next(c, stmt, &code, &e))
		sqlite3_result_value(context, sqlite3_column_value(stmt, 0));
	if (code)
		sqlite3_result_error(context, e.text, -1);
	sqlite3_finalize(stmt);
	c->internal = internal;
}

static void list_ids(sqlite3_context *context, int n, sqlite3_value **values)
{
	(void)n, (void)values;
	return_query(context, OBJECT_IDS_QUERY, 0);
}

static void find_change(sqlite3_context *context, int n, sqlite3_value **values)
{
	(void)n;
	return_query(context, "SELECT applied FROM main.drover_meta WHERE id=%lld AND hlc=-4",
		     sqlite3_value_int64(values[0]));
}

int object_ids_register(struct connection *c, struct err *e)
{
	int flags = SQLITE_UTF8 | SQLITE_DIRECTONLY;

	if (sqlite3_create_function(c->db, OBJECT_IDS_FUNCTION, 0, flags, c, list_ids, NULL,
				    NULL) ||
	    sqlite3_create_function(c->db, OBJECT_CHANGE_FUNCTION, 1, flags, c, find_change, NULL,
				    NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
