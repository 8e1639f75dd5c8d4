#include "agent/store/transaction/reserve.h"

#include "agent/store/transaction/relations.h"

#include <string.h>

/* A value that probably no other row has, of the type that a STRICT table requires. */
static const char *unlikely(const char *type)
{
	if (strcasestr(type, "INT"))
		return "abs(random()/2)";
	if (strcasestr(type, "CHAR") || strcasestr(type, "TEXT") || strcasestr(type, "CLOB"))
		return "hex(randomblob(16))";
	if (strcasestr(type, "REAL") || strcasestr(type, "FLOA") || strcasestr(type, "DOUB"))
		return "abs(random())/3.0";
	return "randomblob(16)";
}

/* "INSERT INTO t(id, a) SELECT ?1, … WHERE nothing as large is there". */
static int make_place(struct schema *s, struct schema_table *t, struct record_table *def,
		      struct err *e)
{
	struct value name = value_text(slice_str(t->name));
	sqlite3_str *into = sqlite3_str_new(NULL), *values = sqlite3_str_new(NULL);
	sqlite3_stmt *columns = NULL;
	int rc = SQLITE_DONE;
	int code = connection_prepare(s->connection,
				      "SELECT name, type FROM pragma_table_xinfo(?1) WHERE "
				      "\"notnull\" AND hidden=0 AND dflt_value IS NULL",
				      &columns, e);

	if (!code)
		connection_bind(columns, 1, &name);
	while (!code && (rc = sqlite3_step(columns)) == SQLITE_ROW) {
		struct slice column = slice_str((const char *)sqlite3_column_text(columns, 0));
		if (slice_eq(column, def->rowid_name))
			continue;
		sqlite3_str_appendall(into, ",");
		connection_append_name(into, column);
		sqlite3_str_appendf(values, ",%s",
				    unlikely((const char *)sqlite3_column_text(columns, 1)));
	}
	if (!code && rc != SQLITE_DONE)
		code = connection_error(s->connection, e);
	sqlite3_finalize(columns);
	char *names = sqlite3_str_finish(into), *list = sqlite3_str_finish(values);
	sqlite3_str *sql = sqlite3_str_new(NULL);
	sqlite3_str_appendf(sql, "INSERT INTO main.\"%w\"(", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendf(sql, "%s)SELECT ?1%s WHERE NOT EXISTS(SELECT 1 FROM main.\"%w\" WHERE ",
			    names ? names : "", list ? list : "", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendall(sql, ">=?1)");
	char *text = sqlite3_str_finish(sql);
	if (!code)
		code = text ? connection_prepare(s->connection, text, &t->relations->place, e)
			    : err_set(e, ERR_NOMEM, "no memory for a statement");
	sqlite3_free(names);
	sqlite3_free(list);
	sqlite3_free(text);
	return code;
}

static int make_remove(struct schema *s, struct schema_table *t, struct record_table *def,
		       struct err *e)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	sqlite3_str_appendf(sql, "DELETE FROM main.\"%w\" WHERE ", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendall(sql, "=?1");
	char *text = sqlite3_str_finish(sql);
	int code = text ? connection_prepare(s->connection, text, &t->relations->remove, e)
			: err_set(e, ERR_NOMEM, "no memory for a statement");
	sqlite3_free(text);
	return code;
}

static bool has_triggers(struct schema *s, const struct schema_table *t)
{
	struct value name = value_text(slice_str(t->name));
	sqlite3_stmt *stmt = NULL;

	if (!s->triggers)
		return false;
	if (connection_prepare(s->connection,
			       "SELECT 1 FROM sqlite_schema WHERE type='trigger' AND "
			       "lower(tbl_name)=lower(?1)",
			       &stmt, NULL))
		return true;
	connection_bind(stmt, 1, &name);
	bool any = sqlite3_step(stmt) != SQLITE_DONE;
	sqlite3_finalize(stmt);
	return any;
}

/* Returns the table if open transactions may have rows above its last one; else NULL. */
static struct schema_table *find_reserved(struct run *run, const char *name)
{
	struct namespace *ns = run->ns;
	struct schema_table *t = NULL;
	struct record_table def;
	struct err ignored;

	if (schema_table(&ns->schema, name, &t, &ignored) || !t || !t->relations || !t->rowid)
		return NULL;
	struct relations *r = t->relations;
	if (r->reserved_age != ns->transactions.age + 1 || r->reserved == INT64_MAX ||
	    r->reserve_refused)
		return NULL;
	if (!r->place && (has_triggers(&ns->schema, t) ||
			  !record_table_decode(buf_slice(&t->definition), &def) ||
			  make_place(&ns->schema, t, &def, &ignored) ||
			  make_remove(&ns->schema, t, &def, &ignored))) {
		r->reserve_refused = true;
		return NULL;
	}
	return t;
}

/* Inserts or deletes the placeholder row. Foreign keys are off meanwhile, because SQLite would
 * search for rows that refer to it. The placeholder itself is not recorded, but rows that full-text
 * tables write out during this statement are. */
static int run_quietly(struct run *run, const struct schema_table *t, sqlite3_stmt *stmt,
		       int64_t rowid, struct err *e)
{
	struct capture *k = &run->ns->capture;

	if (t->relations->referenced)
		namespace_quiet(run->ns, true);
	sqlite3_bind_int64(stmt, 1, rowid);
	k->dropped = t->name;
	k->mode = CAPTURE_CASCADES;
	int code = connection_finish(run->c, stmt, e);
	k->mode = CAPTURE_OFF;
	if (t->relations->referenced)
		namespace_quiet(run->ns, false);
	return code;
}

int reserve_insert(struct run *run, struct statement *st, struct err *e)
{
	struct capture *k = &run->ns->capture;
	struct buf *results = &run->r->results;
	bool internal = run->c->internal;

	run->c->internal = true;
	struct schema_table *t = NULL;
	if (!st->keeps && !st->replaces && !run->ns->schema.replaces)
		t = find_reserved(run, st->object);
	struct relations *r = t ? t->relations : NULL;
	int64_t rowid = r ? r->reserved : 0;
	struct err ignored;
	bool placed = r && run_quietly(run, t, r->place, rowid, &ignored) == 0 &&
		      sqlite3_changes(run->c->db) > 0;
	run->c->internal = internal;
	if (!placed)
		return run_write_step(run, st, e);

	struct capture_mark mark = capture_mark(k);
	size_t results_len = results->len;
	uint32_t results_n = run->r->results_n;
	int code = run_write_step(run, st, &ignored);
	run->c->internal = true;
	sqlite3_reset(st->stmt);
	int lost = run_quietly(run, t, r->remove, rowid, e);
	run->c->internal = internal;
	if (lost || (!code && run->changed > 0))
		return lost;
	/* The failure may be caused by the placeholder row. */
	capture_cut(k, mark);
	buf_cut(results, results_len);
	run->r->results_n = results_n;
	connection_start_clock(run->c);
	return run_write_step(run, st, e);
}
