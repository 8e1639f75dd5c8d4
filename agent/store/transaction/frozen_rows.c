#include "agent/store/transaction/frozen_state.h"

#include "agent/store/sqlite/own_sql.h"

#define STATEMENTS_MAX 128

void frozen_close_overlay(struct frozen *f)
{
	connection_close(&f->own);
	overlay_free(f->overlay);
	f->overlay = NULL;
	f->has_rows = f->has_definitions = false;
}

/* The connection stays open, since opening one parses the whole schema. */
void frozen_drop_rows(struct frozen *f)
{
	if (f->has_rows &&
	    (f->has_definitions || own_sql_run_kept(&f->own, "ROLLBACK", NULL, NULL) ||
	     overlay_has_pages(f->overlay)))
		frozen_close_overlay(f);
	f->has_rows = false;
}

static int open_overlay(struct frozen *f, const char *vfs, struct err *e)
{
	int code = overlay_new(&f->overlay, &f->frames, vfs, e);

	if (code)
		return code;
	struct connection_options o = {.path = "snapshot",
				       .vfs = overlay_vfs(f->overlay),
				       .bare = true,
				       .existing = true,
				       .statements_max = STATEMENTS_MAX,
				       .statement_ms_max = UINT32_MAX};
	code = connection_open(&f->own, &o, e);
	if (!code)
		code = connection_exec(&f->own, "PRAGMA journal_mode=MEMORY", e);
	return code ? code : applier_set_rules(&f->own, false, e);
}

static int begin(struct frozen *f, const char *vfs, struct err *e)
{
	int code = frames_measure(&f->frames, e);

	if (!code && f->overlay)
		overlay_renew(f->overlay);
	else if (!code)
		code = open_overlay(f, vfs, e);
	if (!code)
		code = own_sql_run_kept(&f->own, "BEGIN", NULL, e);
	if (code)
		frozen_close_overlay(f);
	f->has_rows = code == 0;
	return code;
}

static bool is_missing_or_present(enum reason reason)
{
	return reason == REASON_NO_TABLE || reason == REASON_TABLE_EXISTS ||
	       reason == REASON_INDEX_EXISTS || reason == REASON_TRIGGER_EXISTS;
}

static int add_row(struct frozen *f, const struct sql_statement *row, struct err *e)
{
	struct connection *c = &f->own;
	struct statement_script script;
	struct statement *st = NULL;
	int32_t offset;

	statement_script_init(&script, row->text);
	script.verbatim = true;
	c->internal = false;
	int code = statement_next(c, &script, &st, &offset, e);
	c->internal = true;
	if (!code && (!st || (st->kind != STATEMENT_WRITE && st->kind != STATEMENT_SCHEMA)))
		code = err_set(e, ERR_INVALID, "a transaction's rows are malformed");
	else if (!code && !(code = statement_bind(c, st, row->params, row->params_n, e)))
		code = connection_finish(c, st->stmt, e);
	f->has_definitions |= st && st->kind == STATEMENT_SCHEMA;
	statement_release(st);
	statement_script_done(&script);
	if (code == ERR_SQL)
		code = e->code = is_missing_or_present(e->detail.reason) ? 0 : ERR_OUTDATED;
	if (code == ERR_DISK_FULL)
		code = err_set(e, ERR_LIMIT,
			       "the transaction has changed too many pages to add them to its "
			       "snapshot; use a locking read, or READ COMMITTED");
	return code;
}

int frozen_add_rows(struct frozen *f, const char *vfs, struct slice rows, struct err *e)
{
	struct sql_cursor cursor;
	struct sql_statement row;

	if (!f->view || rows.n == 0)
		return 0;
	int code = f->has_rows ? 0 : begin(f, vfs, e);
	sql_cursor_init(&cursor,
			&(struct sql_request){.statements_n = UINT32_MAX, .statements = rows});
	while (!code && rd_left(&cursor.rd))
		code = sql_cursor_next(&cursor, &row) == 1
			       ? add_row(f, &row, e)
			       : err_set(e, ERR_INVALID, "a transaction's rows are malformed");
	if (code)
		frozen_close_overlay(f);
	return code;
}
