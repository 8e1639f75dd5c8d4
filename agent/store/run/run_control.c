#include "agent/store/run/run.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Whether savepoints are really set. For readers, and for requests that promise only to read, there
 * is nothing to undo, so pairs are only counted. */
static bool for_real(const struct run *run)
{
	return run->ns && run->r->sql->mode != SQL_READ;
}

/* Captures changes, because savepoints make full-text tables write out what they hold in memory. */
static int exec_captured(struct run *run, const char *sql, struct err *e)
{
	run->ns->capture.mode = CAPTURE_ROWS;
	int code = connection_exec(run->c, sql, e);
	run->ns->capture.mode = CAPTURE_OFF;
	return code ? code : capture_settle(&run->ns->capture, e);
}

static int open_block(struct run *run, bool implicit, struct err *e)
{
	if (for_real(run)) {
		int code = run_write_ready(run, e);
		if (!code)
			code = sequences_after(&run->ns->sequences, &run->ns->capture, e);
		if (!code)
			code = exec_captured(run, "SAVEPOINT drover_block", e);
		if (code)
			return code;
		run->block_mark = capture_mark(&run->ns->capture);
	}
	run->block = true;
	run->implicit = implicit;
	return 0;
}

static int close_block(struct run *run, struct err *e)
{
	savepoints_keep(&run->savepoints, 0);
	run->block = false;
	return for_real(run) ? exec_captured(run, "RELEASE drover_block", e) : 0;
}

/* SQLite has undone what the request did since the mark: removes it from the records too. */
static void taken_back(struct run *run, struct capture_mark mark)
{
	capture_cut(&run->ns->capture, mark);
	run->ns->capture.request++;
	sequences_forget(&run->ns->sequences);
	if (run->schema_changed)
		run_schema_changed(run, slice_str(""));
}

static int roll_back(struct run *run, struct err *e)
{
	int code = 0;

	savepoints_keep(&run->savepoints, 0);
	run->block = false;
	if (for_real(run)) {
		code = connection_exec(run->c, "ROLLBACK TO drover_block", e);
		if (!code)
			code = connection_exec(run->c, "RELEASE drover_block", e);
		if (!code)
			taken_back(run, run->block_mark);
	}
	return code;
}

static int savepoint(struct run *run, struct statement *st, struct err *e)
{
	struct capture_mark mark = {0};
	int code = run->block ? 0 : open_block(run, true, e);

	/* Changes of sqlite_sequence must precede the mark, or a rollback to it loses them. */
	if (!code && for_real(run)) {
		code = sequences_after(&run->ns->sequences, &run->ns->capture, e);
		if (!code)
			code = run_step_all(run, st->stmt, CAPTURE_ROWS, e);
		mark = capture_mark(&run->ns->capture);
	}
	return code ? code
		    : savepoints_add(&run->savepoints, st->object ? st->object : "", mark, e);
}

/* RELEASE and ROLLBACK TO. */
static int return_to(struct run *run, struct statement *st, struct err *e)
{
	bool undoes = st->kind == STATEMENT_ROLLBACK_TO;
	int at = savepoints_find(&run->savepoints, st->object ? st->object : "", e);

	if (at < 0 ||
	    (for_real(run) && run_step_all(run, st->stmt, undoes ? CAPTURE_OFF : CAPTURE_ROWS, e)))
		return e->code;
	if (undoes && for_real(run))
		taken_back(run, run->savepoints.marks[at]);
	savepoints_keep(&run->savepoints, (uint32_t)at + undoes);
	return !undoes && at == 0 && run->implicit ? close_block(run, e) : 0;
}

int run_control(struct run *run, struct statement *st, struct err *e)
{
	if (run->step && run->ns)
		return run_hooks.transact_control(run, st, e);
	if (run->step) {
		run->writes = true; /* it belongs to the transaction, so a reader cannot run it */
		return 0;
	}
	switch (st->kind) {
	case STATEMENT_BEGIN:
		if (run->block)
			return err_set(e, ERR_SQL,
				       "cannot start a transaction within a transaction");
		return open_block(run, false, e);
	case STATEMENT_COMMIT:
		if (!run->block)
			return err_set(e, ERR_SQL, "cannot commit - no transaction is active");
		return close_block(run, e);
	case STATEMENT_ROLLBACK:
		if (!run->block)
			return err_set(e, ERR_SQL, "cannot rollback - no transaction is active");
		return roll_back(run, e);
	case STATEMENT_SAVEPOINT:
		return savepoint(run, st, e);
	default:
		return return_to(run, st, e);
	}
}
