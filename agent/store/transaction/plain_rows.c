/* A transaction's own rows, as statements for its snapshot. Records have only the changed columns,
 * so they are applied once more, and SQLite's hook reports the whole rows. */
#include "agent/store/transaction/plain.h"

#include <stdlib.h>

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

static void end_statement(struct rows_writer *w, const struct hook_row *row)
{
	struct buf text = w->text;

	w->failed |= row->failed || !buf_ok(&text);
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
	end_statement(w, row);
}

static void on_change(void *ctx, sqlite3 *db, int op, const char *db_name, const char *name,
		      sqlite3_int64 rowid, sqlite3_int64 new_rowid)
{
	static struct relation_part by_rowid = {.column = RELATIONS_ROWID};
	struct rows_writer *w = ctx;
	struct schema_table *t = NULL;
	struct err e;

	(void)db_name;
	if (!w->on || slice_begins(slice_str(name), "sqlite_"))
		return;
	if (schema_table(&w->ns->schema, name, &t, &e) || !t ||
	    relations_load(&w->ns->schema, t, &e) ||
	    !record_table_decode(buf_slice(&t->definition), &w->def) ||
	    !(w->params = calloc(2 * t->columns_n + 1, sizeof *w->params))) {
		w->failed = true;
		return;
	}
	struct hook_row before = {db, t, op, false, rowid, false},
			after = {db, t, op, true, new_rowid, false};
	const struct relation_key *primary = relations_primary(t->relations);
	w->key = primary && primary->parts_n <= t->columns_n
			 ? *primary
			 : (struct relation_key){.parts = &by_rowid, .parts_n = 1};
	if (op == SQLITE_DELETE ||
	    (op == SQLITE_UPDATE && !relations_key_stays(&w->key, &before, &after))) {
		buf_put_text(&w->text, "DELETE");
		put_from_where(w, &before);
		end_statement(w, &before);
	}
	if (op != SQLITE_DELETE)
		put_replace(w, &after);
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

int plain_put_rows(struct transaction *t, uint64_t from, struct store_request *r, struct err *e)
{
	struct rows_writer w = {.ns = t->ns, .from = from, .statements.b = &w.out};

	buf_init(&w.out, SQL_REQUEST_BYTES_MAX);
	buf_init(&w.text, SQL_REQUEST_BYTES_MAX);
	buf_init(&w.last_text, SQL_REQUEST_BYTES_MAX);
	sqlite3_preupdate_hook(t->ns->connection.db, on_change, &w);
	int code = transact_retrace(t, from, reached, &w, e);
	capture_hook(&t->ns->capture, true);
	if (w.more) /* the next piece may begin in the middle of a step */
		t->dependent_rows = t->rows;
	if (w.failed || !buf_ok(&w.out))
		r->status = err_set(&r->err, ERR_LIMIT,
				    "the transaction's own rows are too large to be added to its "
				    "snapshot; use a locking read, or READ COMMITTED");
	else if (!code)
		r->results_n = isolation_rows_put(
			&r->results,
			&(struct isolation_rows){buf_slice(&w.out), w.done, w.done < t->rows});
	buf_done(&w.out);
	buf_done(&w.text);
	buf_done(&w.last_text);
	return code;
}
