/* Connects the features to the layers below them, which do not know them by name. */
#include "agent/store/fs/run_files.h"
#include "agent/store/functions/local.h"
#include "agent/store/merge/branch.h"
#include "agent/store/merge/keys.h"
#include "agent/store/merge/merge.h"
#include "agent/store/online/candidate.h"
#include "agent/store/online/request.h"
#include "agent/store/online/space.h"
#include "agent/store/run/define.h"
#include "agent/store/run/each_row.h"
#include "agent/store/run/false_ties.h"
#include "agent/store/run/nested.h"
#include "agent/store/run/numbering.h"
#include "agent/store/run/read_only.h"
#include "agent/store/run/statistics.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/generated.h"
#include "agent/store/transaction/partial.h"
#include "agent/store/transaction/ranges.h"
#include "agent/store/transaction/reserve.h"
#include "agent/store/undo/undo_batch.h"
#include "common/proto/fs.h"
#include "common/proto/legacy.h"

static void on_row(void *ctx, int operation, const char *db, const char *name, sqlite3_int64 rowid)
{
	struct namespace *ns = ctx;
	uint64_t table = table_hash(name);

	(void)db;
	statistics_count(&ns->statistics, table);
	if (operation != SQLITE_DELETE)
		word_watch_row(&ns->words, table, rowid);
}

static int opened(struct namespace *ns, struct err *e)
{
	sqlite3_update_hook(ns->connection.db, on_row, ns);
	ns->applier.before_text = online_before_drop;
	ns->applier.before_text_ctx = ns;
	/* SQLite's update hook misses the rows that REPLACE deletes, and the old rowid of a row
	 * that moves. The capture and the applier report those. */
	ns->capture.words = ns->applier.words = &ns->words;
	ns->capture.reserve = reserve_note;
	interpreter_allow_writes(&ns->connection, nested_run, ns);
	return false_ties_register(&ns->connection, e) ? e->code : online_open(ns, e);
}

static void before_commit(struct namespace *ns)
{
	if (ns->changed)
		space_watch(ns);
	statistics_commit(ns, ns->defined != ns->defined_flushed);
}

static void wal_restarted(struct namespace *ns, sqlite3 *db)
{
	if (space_wal_is_long(db))
		online_tidy(ns);
}

const struct namespace_hooks namespace_hooks = {
	.opened = opened,
	.stop_worker = online_stop,
	.before_write = state_before_write,
	.before_commit = before_commit,
	.wal_restarted = wal_restarted,
	.park = transact_park,
	.end_transactions = transact_end_all,
	.forget_numbers = numbering_forget,
	.forget_ranges = ranges_forget,
};

static int run_vacuum(struct run *run, const struct sql_statement *q, struct err *e)
{
	if (run->r->statement || run->step || (run->ns && run->r->change != CHANGE_PREPARED))
		return run_sqlite(run, q, e); /* which rejects it */
	/* On the writer, the nodes have already vacuumed (online/request.h), so nothing is left to
	 * do. */
	run->writes = !run->ns;
	run_put_done(run, run->changes, 0);
	return 0;
}

static int run_merge(struct run *run, const struct sql_statement *q, struct err *e)
{
	int code = run->r->read_only ? read_only_refuse(run->r->sql->namespace, e)
				     : merge_run(run, q, e);

	if (!code)
		run_put_done(run, run->changes, run->last_rowid);
	return code;
}

/* Dispatches by kind. A merge that its sender may not make goes to SQLite, which rejects it. */
static int run_kind(struct run *run, const struct sql_statement *q, struct err *e)
{
	if (define_asked(run))
		return run_definition(run, q, e);
	if (run->r->sql->kind == REQUEST_FILES)
		return files_run(run, q, e);
	if (run->r->sql->kind == REQUEST_MERGE && run->r->privileges_of && run->ns)
		return run_merge(run, q, e);
	if (q->descriptor.kind == SQL_KIND_EACH_ROW)
		return each_row_run(run, q, e);
	return q->descriptor.kind == SQL_KIND_VACUUM ? run_vacuum(run, q, e)
						     : run_sqlite(run, q, e);
}

static int dispatch(struct run *run, const struct sql_statement *given, struct err *e)
{
	struct sql_statement q = *given;
	struct buf space;

	if (run->r->sql->kind == REQUEST_UNDO && run->r->may_undo)
		return undo_batch_run(run, &q, e);
	if (q.descriptor.kind)
		return run_kind(run, &q, e);
	buf_init(&space, 2 * (size_t)SQL_REQUEST_BYTES_MAX);
	legacy_statement_read(&q, run->r->sql->flags, run->ns ? NULL : &space);
	if (candidate_is_vacuum(q.text))
		q.descriptor.kind = SQL_KIND_VACUUM;
	local_set_user(run->r->sql->user);
	int code = run_kind(run, &q, e);
	local_set_user((struct slice){0});
	run->last = space.len ? NULL : run->last;
	buf_done(&space);
	return code;
}

const struct run_hooks run_hooks = {
	.dispatch = dispatch,
	.claims_run = claims_run,
	.claims_define = claims_define,
	.partial_refuse = partial_refuse,
	.reserve_numbers = reserve_numbers,
	.reserve_insert = reserve_insert,
	.reserve_settle = reserve_settle,
	.transact_control = transact_control,
	.branch_admit = branch_admit,
	.ranges_before_define = ranges_before_define,
	.ranges_skip = ranges_skip,
	.generated_skip = generated_skip,
	.keys_skip = keys_skip,
	.online_query = online_query,
};
