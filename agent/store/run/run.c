#include "agent/store/run/run.h"

#include "agent/store/base/insert_ids.h"
#include "agent/store/functions/local.h"
#include "agent/store/functions/queue.h"
#include "agent/store/functions/warned.h"
#include "agent/store/functions/zones.h"
#include "agent/store/hints/hints.h"
#include "agent/store/namespace/state.h"
#include "agent/store/run/define.h"
#include "agent/store/run/duplicate.h"
#include "agent/store/run/false_ties.h"
#include "agent/store/run/foreign.h"
#include "agent/store/run/measure.h"
#include "agent/store/run/numbering.h"
#include "agent/store/run/parts.h"
#include "agent/store/run/portable.h"
#include "agent/store/run/read_only.h"
#include "agent/store/run/statistics.h"
#include "agent/store/schema/automerge.h"
#include "agent/store/schema/conform.h"
#include "agent/store/schema/gate.h"
#include "agent/store/schema/table_needs.h"
#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/needs.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/prefetch.h"
#include "agent/store/sqlite/require.h"
#include "common/clock.h"
#include "common/mysql/temporary.h"
#include "common/proto/legacy.h"
#include "common/proto/legacy_done.h"
#include "common/proto/privileges.h"

#include <stdlib.h>
#include <string.h>

#define FLUSHES_MAX 10000
#define ROWS_AFTER_FAILURE 10000
/* number of statements between clock checks, since SQLite checks no clock in short ones */
#define LOOK_EVERY 64
/* A request past this many statements waits for the disk instead of being postponed. */
#define PREFETCH_STATEMENTS 8

int run_write_ready(struct run *run, struct err *e)
{
	run->modifies = true;
	return run_open_savepoint(run, e);
}

int run_open_savepoint(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;

	if (run->began)
		return 0;
	if (run->controlled)
		return err_set(e, ERR_UNSUPPORTED,
			       "in an interactive transaction, each savepoint command needs a "
			       "separate request");
	if (run->r->sql->mode == SQL_READ)
		return err_set(e, ERR_REFUSED, "the request is read-only, but would write");
	int code = namespace_begin(ns, e);
	if (!code)
		code = namespace_run_watched(ns, SQL_SAVEPOINT, e);
	if (!code)
		run->began = true;
	return code;
}

int run_step_all(struct run *run, sqlite3_stmt *stmt, enum capture_mode mode, struct err *e)
{
	int rc, code = 0;

	run->ns->capture.mode = mode;
	while ((rc = sqlite3_step(stmt)) == SQLITE_ROW)
		;
	run->ns->capture.mode = CAPTURE_OFF;
	if (rc != SQLITE_DONE)
		code = connection_error(run->c, e);
	sqlite3_reset(stmt);
	return code ? code : capture_settle(&run->ns->capture, e);
}

static int flush_virtual_once(struct run *run, struct err *e)
{
	struct capture *k = &run->ns->capture;

	k->mode = CAPTURE_ROWS;
	int code = own_sql_run_kept(run->c, "SAVEPOINT drover_flush", NULL, e);
	if (!code)
		code = own_sql_run_kept(run->c, "RELEASE drover_flush", NULL, e);
	if (!code)
		code = automerge_run(&run->ns->schema, e);
	k->mode = CAPTURE_OFF;
	if (!code)
		code = capture_settle(k, e);
	return code ? code : capture_check(k, e);
}

int run_flush_virtual(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	uint64_t before;
	unsigned n = 0;

	if (!run->began || !ns->schema.virtual_tables)
		return 0;
	/* A savepoint may itself merge FTS4 tables (automerge.h), so repeat until nothing changes.
	 */
	do {
		before = ns->capture.records;
		int code = flush_virtual_once(run, e);
		if (code)
			return code;
	} while (ns->capture.records != before && ++n < FLUSHES_MAX);
	return n < FLUSHES_MAX ? 0
			       : err_set(e, ERR_LIMIT, "full-text compaction does not terminate");
}

void run_schema_changed(struct run *run, struct slice sql)
{
	run->schema_changed = run->clear_cache = run->ns->schema_is_new = true;
	run->defines |= !temporary_is_defined(sql);
	capture_forget_tables(&run->ns->capture);
	foreign_schema_changed(run->foreign);
	schema_changed(&run->ns->schema, listing_change_of(sql));
	sequences_forget(&run->ns->sequences);
	numbering_forget(run->ns);
}

bool run_relates(const struct run *run)
{
	bool late = run->ns->schema.deferrable || run->deferred ||
		    run->r->sql->flags & SQL_NO_FOREIGN_KEYS;

	return write_set_relates(run->ns->capture.write_set, late);
}

static bool brief(const struct run *run)
{
	return run->r->sql->flags & SQL_BRIEF || run->each_row;
}

static void put_columns(struct run *run, struct statement *st, struct sql_rows_writer *w)
{
	st->columns_n = (uint32_t)sqlite3_column_count(st->stmt);
	if (brief(run))
		return;
	sql_rows_begin(w, &run->r->results, st->columns_n);
	for (uint32_t i = 0; i < st->columns_n; i++)
		sql_rows_column(w, sqlite3_column_name(st->stmt, (int)i),
				sqlite3_column_decltype(st->stmt, (int)i));
}

static bool checks_integrity(const struct statement *st)
{
	const char *column = st->columns_n == 1 ? sqlite3_column_name(st->stmt, 0) : NULL;

	return column && (!strcmp(column, "integrity_check") || !strcmp(column, "quick_check"));
}

/* A hidden table may have NULL keys, which SQLite would report as damage. */
static bool names_hidden_table(sqlite3_stmt *stmt)
{
	const char *text = (const char *)sqlite3_column_text(stmt, 0);

	return text && strstr(text, " " TREE_PREFIX);
}

/* Steps through the rows of a statement with columns. The columns are certain only after the first
 * step, because before it they may come from an outdated schema. */
static int step_rows(struct run *run, struct statement *st, struct err *e)
{
	struct buf *b = &run->r->results;
	struct sql_rows_writer w;
	uint64_t n = 0, sent = 0; /* rows in all, and in earlier parts */
	bool truncated = false, checks = checks_integrity(st);

	if (run->r->sql->flags & SQL_DESCRIBE && st->kind == STATEMENT_READ) {
		put_columns(run, st, &w);
		sql_rows_end(&w, 0, false);
		run->r->results_n++;
		return 0;
	}
	if (run->descriptor.traits & TRAIT_MEASURES)
		return measure_query(run, st, e);
	if (run->descriptor.traits & TRAIT_ESTIMATES)
		return measure_tables(run, st, e);
	int rc = sqlite3_step(st->stmt);
	if (rc == SQLITE_ROW || rc == SQLITE_DONE)
		put_columns(run, st, &w);
	for (; rc == SQLITE_ROW; rc = sqlite3_step(st->stmt)) {
		if (meter_ended(run->c)) /* the row may be wrong */
			return connection_error(run->c, e);
		if (brief(run) || truncated)
			continue; /* INSERT … RETURNING must still run to its end */
		if (checks && names_hidden_table(st->stmt))
			return err_set(e, ERR_REFUSED,
				       "the file cannot be checked while an index is being built "
				       "or removed; try again later, or name a table");
		if (n == run->rows_max) {
			truncated = true;
			if (st->kind == STATEMENT_READ)
				break;
			continue;
		}
		if (parts_due(run->r, n - sent)) {
			int code = parts_send(run->r, run->c, &w, n - sent, e);
			if (code < 0)
				return code;
			if (code != PARTS_LATER) {
				sent = n;
				put_columns(run, st, &w);
			}
		}
		for (uint32_t i = 0; i < st->columns_n; i++) {
			/* One call into the statement instead of three; it has no mutex. */
			struct value v = value_of_sqlite(sqlite3_column_value(st->stmt, (int)i));
			value_put(b, &v);
		}
		n++;
		if (!buf_ok(b))
			return err_set(e, ERR_LIMIT, "the result is larger than %zu bytes", b->max);
	}
	if (rc != SQLITE_DONE && rc != SQLITE_ROW)
		return connection_error(run->c, e);
	if (!brief(run)) {
		sql_rows_end(&w, n - sent, truncated);
		run->r->results_n++;
	}
	return 0;
}

static int step_once(struct run *run, struct statement *st, struct err *e)
{
	int rc = sqlite3_step(st->stmt);

	return rc == SQLITE_DONE || rc == SQLITE_ROW ? 0 : connection_error(run->c, e);
}

static int step_plain(struct run *run, struct statement *st, struct err *e)
{
	int code = st->columns_n ? step_rows(run, st, e) : step_once(run, st, e);

	run->examined += measure_examined(st);
	return code;
}

void run_put_done(struct run *run, int64_t changes, int64_t last_rowid)
{
	if (brief(run))
		return;
	sql_result_done(&run->r->results, changes, last_rowid);
	run->r->results_n++;
}

static int step_prefetching(struct run *run, struct statement *st, struct err *e)
{
	if (!run->may_prefetch || run->each_row || run->statements > PREFETCH_STATEMENTS)
		return step_plain(run, st, e);
	prefetch_begin(true);
	int code = step_plain(run, st, e);
	run->prefetching = prefetch_end() == PREFETCH_REFUSED;
	return run->prefetching ? err_set(e, ERR_BUSY, "a page is being read") : code;
}

static int write_once(struct run *run, struct statement *st, struct err *e)
{
	struct capture *k = &run->ns->capture;
	uint32_t flags = run->r->sql->flags;
	struct conform conform;

	k->tally = (struct sql_effects){0};
	if (flags & SQL_COUNT_CHANGED)
		sqlite3_set_last_insert_rowid(run->c->db, 0);
	conform_init(&conform);
	k->conform =
		/* The planner has already converted its own values. */
		flags & SQL_COUNT_CHANGED ? NULL : &conform;
	k->mode = CAPTURE_ROWS;
	k->rows_until_stop = ROWS_AFTER_FAILURE;
	false_ties_begin();
	int code = step_prefetching(run, st, e);
	run->refusal = code ? sqlite3_extended_errcode(run->c->db) : 0;
	if (code && !k->rows_until_stop)
		code = capture_check(k, e);
	k->rows_until_stop = 0;
	k->conform = NULL;
	run->changed = st->idle ? 0 : sqlite3_changes64(run->c->db);
	run->inserted = sqlite3_last_insert_rowid(run->c->db);
	code = false_ties_end(run, st, code, e);
	if (!code && !k->failed)
		code = conform_run(&conform, run->c, e);
	conform_done(&conform);
	return code;
}

/* The hook does not see the rows of a virtual table, so they are taken from SQLite's count. */
static int tally_virtual_rows(struct capture *k, const struct statement *st, int64_t changes,
			      struct err *e)
{
	struct schema *s = k->schema;

	if (!s->virtual_tables || !changes || tally_changes(&k->tally, false, SQL_COUNT_FOUND))
		return 0;
	if (schema_load_objects(s, e))
		return e->code;
	for (const struct schema_object *o = s->objects; o < s->objects + s->objects_n; o++)
		if (!o->root && statement_tables_include(&st->changes, 0, o->table))
			*(st->is_insert ? &k->tally.inserted : &k->tally.changed) = changes;
	return 0;
}

int run_write_step(struct run *run, struct statement *st, struct err *e)
{
	struct capture *k = &run->ns->capture;
	uint32_t flags = run->r->sql->flags;
	int code = foreign_write(run, st, write_once, e);

	k->mode = CAPTURE_OFF;
	if (flags & SQL_COUNT_CHANGED) {
		if (!code)
			code = tally_virtual_rows(k, st, run->changed, e);
		run->changed = tally_changes(&k->tally, st->is_insert, flags);
		run->inserted = legacy_done_pack(&k->tally, run->inserted, flags);
		warned_tally(k->tally.inserted, k->tally.changed, k->tally.same);
		insert_ids()->generated = k->tally.generated_id;
	}
	run->effects = k->tally;
	run->effects.affected = run->changed;
	return code;
}

static int run_write(struct run *run, struct statement *st, struct err *e)
{
	struct namespace *ns = run->ns;
	int code = run_write_ready(run, e);

	if (!code && st->idle)
		code = run_check_idle(run, st, e);
	if (!code && st->sequence)
		code = sequences_before(&ns->sequences, run->c,
					ns->store->merges ? &STATEMENT_TABLES_ALL : &st->counters,
					e);
	if (!code)
		code = numbering_before(run, st, e);
	if (!code && st->numbers && ns->store->merges)
		code = run_hooks.keys_skip(run, e);
	if (!code && st->numbers && ns->ranges.n && !run->regenerate)
		code = run_hooks.ranges_skip(run, st, e);
	if (!code && st->sequence && ns->transactions.open_n && !run->regenerate)
		code = run_hooks.reserve_numbers(run, st, e);
	if (code)
		return code;
	int64_t earlier_id = insert_ids()->generated; /* a long INSERT is several statements */
	if (ns->transactions.open_n && st->object)
		code = run_hooks.reserve_insert(run, st, e);
	else
		code = run_write_step(run, st, e);
	if (earlier_id)
		insert_ids()->generated = earlier_id;
	if (run->prefetching)
		return code;
	if (code == ERR_SQL && run_hooks.partial_refuse(run, e))
		return e->code;
	code = numbering_after(run, st, code, e);
	if (code == ERR_SQL && run->r->sql->flags & SQL_COUNT_CHANGED)
		duplicate_tell(run, st, e);
	if (!code && (ns->capture.touched_n || ns->capture.unchecked.data))
		code = capture_settle(&ns->capture, e);
	if (!code && ns->capture.failed)
		code = capture_check(&ns->capture, e);
	if (code)
		return code;
	run->changes += run->changed;
	run->last_rowid = run->inserted;
	if (!st->columns_n)
		run_put_done(run, run->changed, run->inserted);
	return 0;
}

static int run_setting(struct run *run, struct statement *st, struct err *e)
{
	int code = run_write_ready(run, e);

	if (!code)
		code = run_step_all(run, st->stmt, CAPTURE_OFF, e);
	if (!code) {
		capture_text(&run->ns->capture, slice_str(sqlite3_sql(st->stmt)));
		run_put_done(run, 0, 0);
	}
	return code;
}

/* SQLite applies this pragma when it is prepared, not when it is run, so it is prepared again
 * once the transaction has begun. */
static int run_defer(struct run *run, struct statement *st, struct err *e)
{
	char *sql = sqlite3_mprintf("PRAGMA defer_foreign_keys=%Q", st->object);
	int code;

	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for a pragma");
	run->deferred = true;
	code = run->ns ? run_write_ready(run, e) : 0;
	if (!code)
		code = connection_exec(run->c, sql, e);
	sqlite3_free(sql);
	if (!code)
		run_put_done(run, 0, 0);
	return code;
}

static int run_defining(struct run *run, struct statement *st, struct err *e)
{
	int code = gate_admit(&run->ns->store->o.sqlite, &run->ns->schema, run->r, st, e);

	if (!code)
		code = define_run(run, st, e);
	if (code)
		return code;
	gate_used(&run->ns->store->o.sqlite, slice_str(sqlite3_sql(st->stmt)));
	run_put_done(run, run->changed, 0);
	return 0;
}

static int run_ddl(struct run *run, struct statement *st, struct err *e)
{
	connection_limit(run->c, 0); /* schema changes cannot be offloaded */
	/* A restore must accept the tables that earlier releases allowed. */
	int code = brief(run) ? 0
			      : portable_check_schema(run->ns->store,
						      slice_str(sqlite3_sql(st->stmt)), e);
	/* CREATE TABLE ... AS is replicated as rows. */
	if (!code && !st->select)
		code = gate_admit(&run->ns->store->o.sqlite, &run->ns->schema, run->r, st, e);
	if (!code)
		code = statistics_is_analyze(st) ? statistics_run(run, st, e)
						 : run_schema(run, st, e);
	if (!code && !st->select)
		gate_used(&run->ns->store->o.sqlite, slice_str(sqlite3_sql(st->stmt)));
	return code;
}

static bool may_reset_counters(const struct run *run, const struct statement *st)
{
	if (define_asked(run) || st->kind == STATEMENT_SCHEMA)
		return !st->always && !temporary_is_defined(slice_str(sqlite3_sql(st->stmt)));
	return st->sets_counters;
}

int run_prepared(struct run *run, struct statement *st, const struct sql_statement *q,
		 struct err *e)
{
	int code;

	run->descriptor = q->descriptor;
	run->params = q->params;
	if (run->ns && q->descriptor.traits & TRAIT_BULK)
		connection_limit(run->c, 0);
	if ((code = table_needs_check(run->c, st, run->r, e)) ||
	    (run->ns && (code = read_only_check(run->r, st, e))))
		return code;
	if (run->ns && run->ns->store->offline_node && (code = run_hooks.branch_admit(run, st, e)))
		return code;
	if (run->ns && (++run->statements % LOOK_EVERY == 0 || run->c->late) &&
	    connection_is_late(run->c))
		return err_set(e, ERR_TIMEOUT, "it holds the writer for too long");
	if ((q->params_n || st->params_n) &&
	    (code = statement_bind(run->c, st, q->params, q->params_n, e)))
		return code;
	if (st->kind > STATEMENT_WRITE && st->kind < STATEMENT_BEGIN &&
	    (code = run_hooks.partial_refuse(run, e)))
		return code;
	if (run->ns && (define_asked(run) || st->kind == STATEMENT_SCHEMA) &&
	    (code = run_hooks.claims_define(run, slice_str(sqlite3_sql(st->stmt)), &st->changes,
					    e)))
		return code;
	if (run->ns && may_reset_counters(run, st) &&
	    (code = run_hooks.ranges_before_define(run, e)))
		return code;
	if (define_asked(run))
		return run_defining(run, st, e);
	/* After other writers, a transaction's records can only raise counters (applier.grows). So
	 * one that sets them keeps other writers out, as for a schema change. */
	if (run->step && st->sets_counters && run->ns->capture.write_set)
		run->ns->capture.write_set->all = true;
	switch (st->kind) {
	case STATEMENT_READ:
		code = run_hooks.claims_run(run, st, q->params, step_plain, e);
		if (!code && !st->columns_n)
			run_put_done(run, 0, 0);
		return code;
	case STATEMENT_WRITE:
	case STATEMENT_SCHEMA:
	case STATEMENT_SETTING:
		if (!run->ns) {
			run->writes = true;
			return 0;
		}
		if (run->ns->schema.files && st->kind != STATEMENT_SETTING)
			return err_because(
				e, ERR_REFUSED, REASON_FILE_SYSTEM, NULL,
				"this namespace is a file system and is read-only in SQL; "
				"use 'drover fs' to change files");
		if (st->kind == STATEMENT_WRITE)
			return run_hooks.claims_run(run, st, q->params, run_write, e);
		if (st->kind == STATEMENT_SETTING)
			return run_setting(run, st, e);
		code = run_ddl(run, st, e);
		break;
	case STATEMENT_DEFER:
		return run_defer(run, st, e);
	default:
		code = run_control(run, st, e);
		break;
	}
	if (!code)
		run_put_done(run, 0, 0);
	return code;
}

static int run_statement(struct run *run, struct statement *st, const struct sql_statement *q,
			 struct err *e)
{
	zones_begin(q->descriptor.notes, st->kind == STATEMENT_READ ? ZONES_READ : ZONES_WRITE);
	int code = run_prepared(run, st, q, e);
	if (!code && meter_ended(run->c))
		return connection_error(run->c, e);
	if (!code) /* the next statement's time limit includes its compilation */
		connection_start_clock(run->c);
	return code;
}

/* Clears the cache after a schema change, if no statement is in use. */
static int renew_cache(struct run *run, struct err *e)
{
	if (!run->clear_cache)
		return 0;
	run->clear_cache = false;
	run->last = NULL;
	statement_cache_clear(&run->c->cache);
	return schema_load(&run->ns->schema, e);
}

static int run_text(struct run *run, const struct sql_statement *q, int32_t *ret_offset,
		    struct err *e)
{
	struct statement_script script;
	struct statement *st = NULL;
	int code;

	*ret_offset = -1;
	if (run->last && q->text.p == run->last_text.p && q->text.n == run->last_text.n) {
		code = run_statement(run, run->last, q, e);
		statement_release(run->last);
		return code;
	}
	run->last = NULL;
	statement_script_init(&script, q->text);
	/* A definition's text goes into the log, and a finder shares its statement's parameters. */
	script.verbatim = define_asked(run) || q->descriptor.access.n;
	script.reused = q->params_n > 0;
	while (!(code = statement_next(run->c, &script, &st, ret_offset, e)) && st) {
		struct sql_statement given = *q;
		if (script.literals_n) {
			given.params = rd_of(buf_slice(&script.literals));
			given.params_n = script.literals_n;
		}
		if (q->params_n && !script.ended)
			code = err_set(e, ERR_INVALID, "parameters require a single statement");
		else
			code = run_statement(run, st, &given, e);
		if (code && *ret_offset < 0) {
			int at = sqlite3_error_offset(run->c->db);
			*ret_offset = at < 0 ? -1 : (int32_t)(script.base + (size_t)at);
		}
		if (st->cached && !script.literals_n) {
			run->last = st;
			run->last_text = q->text;
		}
		statement_release(st);
		if (!code)
			code = renew_cache(run, e);
		if (code || run->writes)
			break;
	}
	statement_script_done(&script);
	return code;
}

/* Other nodes get the statement as text from the log, which has no place for a descriptor. */
static int run_as_logged(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct sql_statement logged = *q;
	struct buf text;

	buf_init(&text, SQL_REQUEST_BYTES_MAX);
	legacy_statement_print(q, &text);
	logged.text = buf_slice(&text);
	int code = buf_ok(&text) ? run_text(run, &logged, &run->r->offset, e)
				 : err_set(e, ERR_NOMEM, "no memory for a schema change");
	run->last = NULL;
	buf_done(&text);
	return code;
}

/* Statements that each node carries out itself; a reader leaves them to the writer. */
int run_definition(struct run *run, const struct sql_statement *q, struct err *e)
{
	/* They bypass triggers and foreign keys, and may replace the text of a table. */
	int code = needs_refuse(PRIVILEGES_OF_SQL, run->r->sql->denied, e);

	if (code)
		return code;
	if (!run->ns) {
		run->writes = true;
		return 0;
	}
	if (!define_edits_schema(q->text))
		return run_as_logged(run, q, e);
	code = read_only_check_schema(run->r, q->text, e);
	if (!code)
		code = define_run_edit(run, q, e);
	if (!code)
		run_put_done(run, 0, 0);
	return code;
}

int run_sqlite(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct hinted hinted;

	if (run->ns || !q->descriptor.hints.n)
		return run_text(run, q, &run->r->offset, e);
	run->last = NULL; /* other statements may displace it from the cache */
	connection_start_clock(run->c);
	zones_begin(q->descriptor.notes, ZONES_READ);
	connection_should_stop(run->c); /* the time counts from the first check */
	bool changed = hints_apply(run->c, q, run->r->sql->denied, &hinted);
	/* If time ran out, hints are undecided. A brief attempt is then repeated with more time. */
	int code = connection_check_time(run->c, e);
	if (!code)
		code = run_text(run, changed ? &hinted.statement : q, &run->r->offset, e);
	run->last = NULL;
	zones_end();
	if (changed)
		hints_done(&hinted);
	return code;
}

/* Runs a statement of the request, and adds its effects to its result if it has TRAIT_EFFECTS. */
static int run_with_effects(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct sql_effects *x = &run->effects;
	struct warned_mark earlier = warned_mark();

	*x = (struct sql_effects){0};
	run->examined = 0;
	int code = run_hooks.dispatch(run, q, e);
	if (code || run->writes || brief(run) || !(q->descriptor.traits & TRAIT_EFFECTS))
		return code;
	x->given_id = insert_ids()->given;
	x->has_given_id = insert_ids()->has_given;
	x->warnings_n = warned_list(earlier, &x->warnings);
	/* Without effects, the receiver would decode last_rowid with legacy_done_unpack(). */
	if (!sql_effects_are_empty(x) || run->inserted)
		sql_effects_put(&run->r->results, x);
	if (run->examined)
		sql_result_examined(&run->r->results, run->examined);
	return 0;
}

static uint32_t time_limit_ms(const struct run *run)
{
	const struct store_request *r = run->r;
	uint32_t ms = run->c->statement_ms_max;

	/* Only a read that can send parts is sure to have a thread to itself. */
	if (ms && r->sql->flags & SQL_REPLICATES && r->parts && r->parts->send)
		ms = UINT32_MAX;
	return r->sql->limit_ms && r->sql->limit_ms < ms ? r->sql->limit_ms : ms;
}

int run_request(struct run *run)
{
	struct store_request *r = run->r;
	struct sql_cursor cursor;
	struct sql_statement q;
	struct meter meter;
	struct err *e = &r->err;
	int got = 0, code = 0;

	uint64_t began_us = clock_mono_us();
	uint32_t own_ms_max = run->c->statement_ms_max;
	bool internal = run->c->internal;
	run->c->statement_ms_max = time_limit_ms(run);
	const struct store_request *outer = require_for(run->c, r);
	struct local_given outer_given =
		local_give((struct local_given){.time_us = r->sql->time_us, .seed = r->sql->seed});
	run->c->stop = r->stop;
	run->c->internal = false;
	sqlite3_set_last_insert_rowid(run->c->db, 0);
	r->statement = 0;
	r->offset = -1;
	request_clear_results(r);
	warned_forget();
	*insert_ids() = (struct insert_ids){0};
	if (run->ns)
		connection_set_foreign_keys(run->c, !(r->sql->flags & SQL_NO_FOREIGN_KEYS));
	if (run->ns && define_asked(run))
		code = define_begin(run, e);
	sql_cursor_init(&cursor, r->sql);
	meter_begin_request(&meter, run->c);
	for (uint32_t i = 0; !code && !run->writes && (got = sql_cursor_next(&cursor, &q)) == 1;
	     i++) {
		r->statement = i;
		connection_start_clock(run->c);
		code = run_with_effects(run, &q, e);
		if (!code)
			code = renew_cache(run, e);
	}
	code = meter_end(&meter, foreign_end(run, code, e), e);
	if (!code && got < 0)
		code = err_set(e, ERR_INVALID, "the request is malformed");
	if (!code && run->block && !run->writes)
		code = err_set(e, ERR_UNSUPPORTED,
			       "BEGIN needs a COMMIT in the same request; for an interactive "
			       "transaction, use a MySQL client or the prompt of 'drover sql'");
	if (!code && brief(run) && !run->writes) {
		sql_result_done(&r->results, run->changes, run->last_rowid);
		r->results_n = 1;
	}
	/* The caller would take ERR_BUSY for "did not fit". */
	if (code == ERR_BUSY)
		code = e->code = ERR_SQL;
	if (!code && !buf_ok(&r->results))
		code = err_set(e, ERR_LIMIT, "the result is larger than %zu bytes", r->results.max);
	zones_end();
	queue_end();
	r->status = code;
	r->took_us = clock_mono_us() - began_us;
	require_for(run->c, outer);
	local_give(outer_given);
	run->c->stop = NULL;
	run->c->internal = internal;
	run->c->statement_ms_max = own_ms_max;
	return code;
}

void run_done(struct run *run)
{
	savepoints_keep(&run->savepoints, 0);
	buf_done(&run->merged);
	if (run->ns && define_asked(run))
		define_end(run);
	if (run->deferred)
		connection_exec(run->c, "PRAGMA defer_foreign_keys=OFF", NULL);
}
