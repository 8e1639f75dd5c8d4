/* A transaction's own rows, as statements for its snapshot. Records have only the changed columns,
 * so they are applied once more, and SQLite's hook reports the whole rows. */
#include "agent/store/transaction/nonlocking.h"

#include "common/mysql/temporary.h"
#include "common/proto/own_tables.h"

#include <stdlib.h>
#include <string.h>

#define RECORDS_BYTES_MAX (64u << 20) /* they are all applied again for each piece */

struct rows_writer {
	struct namespace *ns;
	uint64_t from, done; /* records */
	bool on, more, failed;
	struct buf out, text, last_text;
	struct sql_writer statements;
	/* Of the current row. */
	struct record_table def;
	struct relation_key key;
	struct value *params;
	uint32_t params_n;
};

static void put_name(struct rows_writer *w, const char *before, struct slice name)
{
	buf_put_text(&w->text, before);
	buf_put_quoted(&w->text, '`', name);
}

static void put_from_where(struct rows_writer *w, struct hook_row *row)
{
	put_name(w, " FROM ", w->def.name);
	for (uint32_t i = 0; i < w->key.parts_n; i++) {
		int column = w->key.parts[i].column;
		put_name(w, i ? " AND " : " WHERE ",
			 column == RELATIONS_ROWID
				 ? w->def.rowid_name
				 : record_table_column(&w->def, (uint32_t)column));
		buf_put_text(&w->text, " IS ?");
		w->params[w->params_n++] = relations_value(row, column);
	}
}

static void end_statement(struct rows_writer *w)
{
	struct buf text = w->text;

	w->failed |= !buf_ok(&text);
	w->statements.last = buf_slice(&w->last_text);
	sql_request_add(&w->statements, buf_slice(&text), w->params, w->params_n);
	w->text = w->last_text;
	w->last_text = text;
	buf_clear(&w->text);
	w->params_n = 0;
}

/* A row keeps the rowid that it has in the snapshot, and with it its place in unordered results. */
static void put_replace(struct rows_writer *w, struct hook_row *row)
{
	struct rd columns = w->def.columns;
	uint32_t n = w->def.columns_n;

	put_name(w, "REPLACE INTO ", w->def.name);
	for (uint32_t i = 0; i < n; i++)
		put_name(w, i ? "," : "(", rd_bytes(&columns));
	if (row->table->rowid)
		put_name(w, n ? "," : "(", w->def.rowid_name);
	buf_put_text(&w->text, ")VALUES(");
	for (uint32_t i = 0; i < n; i++) {
		buf_put_text(&w->text, i ? ",?" : "?");
		w->params[w->params_n++] = relations_value(row, (int)i);
	}
	if (row->table->rowid && w->key.primary) {
		put_name(w, ",(SELECT ", w->def.rowid_name);
		put_from_where(w, row);
		buf_put_text(&w->text, ")");
	} else if (row->table->rowid) {
		buf_put_text(&w->text, n ? ",?" : "?");
		w->params[w->params_n++] = value_int(row->rowid);
	}
	buf_put_text(&w->text, ")");
	end_statement(w);
}

static void on_change(void *ctx, sqlite3 *db, int op, const char *db_name, const char *name,
		      sqlite3_int64 rowid, sqlite3_int64 new_rowid)
{
	static struct relation_part by_rowid = {.column = RELATIONS_ROWID};
	struct rows_writer *w = ctx;
	struct schema_table *t = NULL;
	struct err e;

	(void)db_name;
	if (!w->on || own_table_is(slice_str(name), OWN_SQLITE))
		return;
	if (schema_table(&w->ns->schema, name, &t, &e) || !t ||
	    relations_load(&w->ns->schema, t, &e) ||
	    !record_table_decode(buf_slice(&t->definition), &w->def) ||
	    !(w->params = calloc(2 * t->columns_n + 1, sizeof *w->params))) {
		w->failed = true;
		return;
	}
	struct hook_row before = {db, t, op, false, rowid, NULL, false},
			after = {db, t, op, true, new_rowid, NULL, false};
	const struct relation_key *primary = relations_primary(t->relations);
	w->key = primary && primary->parts_n <= t->columns_n
			 ? *primary
			 : (struct relation_key){.parts = &by_rowid, .parts_n = 1};
	if (op == SQLITE_DELETE ||
	    (op == SQLITE_UPDATE && !relations_key_stays(&w->key, &before, &after))) {
		buf_put_text(&w->text, "DELETE");
		put_from_where(w, &before);
		end_statement(w);
	}
	if (op != SQLITE_DELETE)
		put_replace(w, &after);
	w->failed |= before.failed || after.failed;
	free(w->params);
}

/* An applier_reached. */
static int reached(void *ctx, uint64_t records, struct err *e)
{
	struct rows_writer *w = ctx;

	(void)e;
	if (!w->more)
		w->done = records;
	w->more = w->out.len >= ISOLATION_ROWS_BYTES;
	w->on = records >= w->from && !w->more;
	return 0;
}

/* Writes the table's CREATE statement, followed by those of its indexes. */
static int put_definition(struct rows_writer *w, const char *table, struct err *e)
{
	struct connection *c = &w->ns->connection;
	sqlite3_stmt *stmt = NULL;
	int rc, code = connection_prepare(c,
					  "SELECT sql FROM sqlite_schema WHERE tbl_name=?1 AND "
					  "type<>'trigger' AND sql NOTNULL ORDER BY type DESC",
					  &stmt, e);

	if (!code)
		sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC);
	while (!code && (rc = sqlite3_step(stmt)) != SQLITE_DONE) {
		const char *sql =
			rc == SQLITE_ROW ? (const char *)sqlite3_column_text(stmt, 0) : NULL;
		if (sql) {
			buf_put_text(&w->text, sql);
			end_statement(w);
		} else {
			code = connection_error(c, e);
		}
	}
	sqlite3_finalize(stmt);
	return code;
}

/* Defines the temporary tables that the query names or the transaction has written. */
static int put_temporaries(struct rows_writer *w, const struct transaction *t, struct slice query,
			   struct err *e)
{
	struct schema *s = &w->ns->schema;
	int code = schema_load_objects(s, e);

	for (size_t i = 0; i < s->objects_n && !code; i++) {
		const struct schema_object *o = &s->objects[i];
		struct slice name = slice_str(o->name);
		if (!o->index && name.n > TEMPORARY_NAME_AT && temporary_is(name) &&
		    (nonlocking_has_written(t, o->table) ||
		     memmem(query.p, query.n, name.p, TEMPORARY_NAME_AT)))
			code = put_definition(w, o->name, e);
	}
	return code;
}

static int put_records(struct rows_writer *w, struct transaction *t, struct err *e)
{
	sqlite3_preupdate_hook(t->ns->connection.db, on_change, w);
	int code = transact_retrace(t, w->from, reached, w, e);
	capture_hook(&t->ns->capture, true);
	if (w->more) /* the next piece may begin in the middle of a step */
		t->dependent_rows = t->rows;
	return code;
}

int nonlocking_put_rows(struct transaction *t, uint64_t from, bool own, struct store_request *r,
			struct err *e)
{
	struct rows_writer w = {.ns = t->ns, .from = from, .done = from, .statements.b = &w.out};

	buf_init(&w.out, SQL_REQUEST_BYTES_MAX);
	buf_init(&w.text, SQL_REQUEST_BYTES_MAX);
	buf_init(&w.last_text, SQL_REQUEST_BYTES_MAX);
	int code = put_temporaries(&w, t, r->sql->statements, e);
	w.failed |= own && from < t->rows && transact_bytes(t) > RECORDS_BYTES_MAX;
	if (!code && !w.failed && own && from < t->rows)
		code = put_records(&w, t, e);
	if (w.failed || !buf_ok(&w.out))
		r->status = err_set(&r->err, ERR_LIMIT,
				    "the transaction's own rows are too large to be added to its "
				    "snapshot; use a locking read, or READ COMMITTED");
	else if (!code)
		r->results_n = isolation_rows_put(
			&r->results, &(struct isolation_rows){buf_slice(&w.out), w.done,
							      own && w.done < t->rows});
	buf_done(&w.out);
	buf_done(&w.text);
	buf_done(&w.last_text);
	return code;
}
