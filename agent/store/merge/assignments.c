#include "agent/store/merge/assignments.h"

#include "agent/store/sqlite/classify.h"

struct row {
	size_t record_at;
	size_t statements_at, statements_n; /* each ends with a NUL; none unless it is an update */
};

static struct row row_at(const struct assignments *a, size_t offset)
{
	struct row row;

	memcpy(&row, a->rows.data + offset, sizeof row);
	return row;
}

static struct slice statements_of(const struct assignments *a, struct row row)
{
	return slice_of(a->statements.data + row.statements_at, row.statements_n);
}

/* There are several while a statement runs a stored program. */
static void put_running(struct buf *b, sqlite3 *db)
{
	for (sqlite3_stmt *stmt = NULL; (stmt = sqlite3_next_stmt(db, stmt));) {
		if (sqlite3_stmt_busy(stmt) && !sqlite3_stmt_readonly(stmt))
			buf_append(b, sqlite3_sql(stmt), strlen(sqlite3_sql(stmt)) + 1);
	}
}

static void note_row(void *ctx, sqlite3 *db, int op, const char *table)
{
	struct assignments *a = ctx;
	struct capture *k = a->capture;
	struct row row = {k->out->len, a->statements.len, 0};

	(void)table;
	/* Drop the entries of rolled-back or omitted records: their offsets are reused. */
	while (a->rows.len && row_at(a, a->rows.len - sizeof row).record_at >= row.record_at)
		buf_cut(&a->rows, a->rows.len - sizeof row);
	k->keeps_unchanged =
		op == SQLITE_UPDATE && sqlite3_preupdate_depth(db) == 0 && !k->connection->internal;
	if (k->keeps_unchanged)
		put_running(&a->statements, db);
	row.statements_n = a->statements.len - row.statements_at;

	size_t n = row.statements_n;
	if (n && n <= row.statements_at &&
	    memcmp(statements_of(a, row).p - n, statements_of(a, row).p, n) == 0) {
		buf_cut(&a->statements, row.statements_at);
		row.statements_at -= n;
	}
	buf_append(&a->rows, &row, sizeof row);
}

static int authorize(void *ctx, int action, const char *table, const char *column, const char *db,
		     const char *trigger)
{
	struct assignments *a = ctx;

	if (!a->compiles)
		return classify_authorize(a->capture->connection, action, table, column, db,
					  trigger);
	if (action == SQLITE_UPDATE && !trigger) {
		wire_str(&a->columns, table);
		wire_str(&a->columns, column);
	}
	return SQLITE_OK;
}

void assignments_init(struct assignments *a, struct capture *capture)
{
	*a = (struct assignments){.capture = capture};
	buf_init(&a->rows, SIZE_MAX);
	buf_init(&a->statements, SIZE_MAX);
	buf_init(&a->compiled, SIZE_MAX);
	buf_init(&a->columns, SIZE_MAX);
	capture->observe = note_row;
	capture->observe_ctx = a;
	sqlite3_set_authorizer(capture->connection->db, authorize, a);
}

void assignments_done(struct assignments *a)
{
	buf_done(&a->rows);
	buf_done(&a->statements);
	buf_done(&a->compiled);
	buf_done(&a->columns);
	*a = (struct assignments){0};
}

void assignments_clear(struct assignments *a)
{
	buf_clear(&a->rows);
	buf_clear(&a->statements);
	a->next = 0;
}

static int compile(struct assignments *a, struct slice statements, struct err *e)
{
	int code = 0;

	if (slice_eq(statements, buf_slice(&a->compiled)))
		return 0;
	buf_clear(&a->compiled);
	buf_clear(&a->columns);
	a->compiles = true;
	for (size_t at = 0; at < statements.n && !code;) {
		const char *sql = (const char *)statements.p + at;
		sqlite3_stmt *stmt = NULL;
		code = connection_prepare(a->capture->connection, sql, &stmt, e);
		sqlite3_finalize(stmt);
		at += strlen(sql) + 1;
	}
	a->compiles = false;
	if (!code && buf_ok(&a->columns))
		buf_append(&a->compiled, statements.p, statements.n);
	return code;
}

int assignments_find(struct assignments *a, size_t record_end, const struct target *s,
		     bool *ret_assigned, struct err *e)
{
	struct row row = {0};

	for (; a->next < a->rows.len && row_at(a, a->next).record_at < record_end;
	     a->next += sizeof row)
		row = row_at(a, a->next);
	bool complete = buf_ok(&a->rows) && buf_ok(&a->statements);
	if (complete && row.statements_n && compile(a, statements_of(a, row), e))
		return e->code;
	if (!complete || (row.statements_n && !buf_ok(&a->columns)))
		return err_set(e, ERR_NOMEM, "no memory for a queued write");

	memset(ret_assigned, 0, s->columns_n * sizeof *ret_assigned);
	for (struct rd r = rd_of(buf_slice(&a->columns)); row.statements_n && rd_left(&r);) {
		struct slice table = rd_bytes(&r);
		int column = target_column(s, rd_bytes(&r));
		if (column >= 0 && slice_is(table, s->name))
			ret_assigned[column] = true;
	}
	return 0;
}
