#include "agent/store/online/request.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/candidate.h"
#include "agent/store/online/swap.h"
#include "agent/store/run/define.h"
#include "agent/store/run/numbering.h"
#include "agent/store/schema/gate_rows.h"
#include "agent/store/sqlite/needs.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/temporary.h"
#include "common/mysql/zone_notes.h"
#include "common/proto/privileges.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define BEHIND_ROWS_MAX 5000 /* most rows the leader catches up on while holding the writer */

static int defer(struct store_request *r, enum store_awaits awaits)
{
	return request_defer(r, awaits, "the schema change is deferred");
}

static int set_busy(struct store_request *r, enum store_change next)
{
	r->change = next;
	return defer(r, AWAITS_NOTHING);
}

/* The traits of a definition (common/proto/descriptor.h) are believed only from the planner. */
static bool may_be_online(const struct namespace *ns, const struct store_request *r,
			  char *ret_table)
{
	return ns->store->o.online_rows && r->change != CHANGE_ON_WRITER &&
	       !(r->sql->flags & SQL_DEFINE && r->user) && r->sql->mode != SQL_READ &&
	       candidate_find_table(r->sql, ret_table) && !temporary_is(slice_str(ret_table));
}

bool online_is_vacuum(const struct sql_request *q)
{
	struct sql_statement first = sql_first_statement(q);

	return first.descriptor.kind ? first.descriptor.kind == SQL_KIND_VACUUM
				     : first.text.n && candidate_is_vacuum(first.text);
}

static void clear_script(struct store_request *r)
{
	buf_done(&r->script);
	buf_init(&r->script, SQL_REQUEST_BYTES_MAX);
}

bool online_continues_vacuum(struct namespace *ns, struct store_request *r)
{
	if (r->change == CHANGE_PREPARED)
		return online_is_vacuum(r->sql);
	if (!ns->online.change || !online_is_vacuum(r->sql))
		return false;
	clear_script(r);
	return online_script_of(ns, store_online_request(r->sql), &r->script);
}

/* The script differs for each request, so that no node takes an earlier VACUUM for this one. */
static void admit_vacuum(struct namespace *ns, struct store_request *r)
{
	struct online_progress ignored;
	char text[80];

	if (r->change == CHANGE_PREPARED) {
		store_online_ask(ns->store, ns->id, buf_slice(&r->script), ONLINE_CANCEL, 0,
				 &ignored);
		return;
	}
	r->status = needs_refuse(PRIVILEGE_INSERT, r->sql->denied, &r->err);
	if (r->status)
		return;
	snprintf(text, sizeof text, "VACUUM /* %" PRIx64 " %" PRIu64 " */",
		 store_online_request(r->sql), r->sql->sequence);
	clear_script(r);
	wire_bytes(&r->script, slice_str(""));
	wire_bytes(&r->script, slice_str(text));
	defer(r, AWAITS_PREPARATION);
}

/* Checks the stored rows (schema/gate_rows.h) now, because the statements will run on an emptied
 * table, where the check would find nothing. */
static int admit_rows(struct namespace *ns, struct store_request *r)
{
	struct sql_cursor cursor;
	struct sql_statement q;
	int code = 0;

	sql_cursor_init(&cursor, r->sql);
	while (!code && sql_cursor_next(&cursor, &q) == 1)
		code = gate_rows_admit_stored(&ns->store->o.sqlite, &ns->schema, q.text, true,
					      &r->err);
	return code;
}

int online_admit(struct namespace *ns, struct store_request *r, bool first, struct online_run *o,
		 struct err *e)
{
	bool large = r->change == CHANGE_PREPARED;
	int code = 0;

	o->draft = NULL;
	if (ns->store->node.flush && r->sql->mode != SQL_READ && online_is_vacuum(r->sql)) {
		o->table[0] = 0;
		admit_vacuum(ns, r);
		return 0;
	}
	if (!may_be_online(ns, r, o->table)) {
		o->table[0] = 0;
		return 0;
	}
	if (!large) {
		clear_script(r);
		if (online_script_of(ns, store_online_request(r->sql), &r->script)) {
			defer(r, AWAITS_PREPARATION);
			return 0;
		}
		code = swap_is_large(&ns->connection, o->table, ns->store->o.online_rows, &large,
				     e);
	}
	if (code || !large) {
		o->table[0] = 0;
		return code;
	}
	if ((r->status = admit_rows(ns, r)))
		return 0;
	if (ns->speculative || !first) {
		defer(r, AWAITS_FLUSH);
		return 0;
	}
	code = namespace_flush(ns, e);
	if (code || r->change != CHANGE_PREPARED)
		return code;
	code = online_take(ns, BEHIND_ROWS_MAX, &o->draft, e);
	if (!code && !o->draft)
		set_busy(r, CHANGE_UNDECIDED);
	return code;
}

int online_query(struct run *run, struct statement *st, struct err *e)
{
	struct slice text = slice_str(sqlite3_sql(st->stmt));
	struct online_run *o = run->online;
	struct buf noted;

	if (slice_begins(text, "PRAGMA foreign_key_check")) {
		buf_append(&o->checks, text.p, text.n + 1);
	} else if (slice_begins(text, "SELECT count(*)")) {
		run->changed = o->draft ? (int64_t)o->draft->rows : 0;
	} else if (!o->draft) {
		buf_init(&noted, SQL_REQUEST_BYTES_MAX);
		zone_notes_add(text, &noted);
		capture_text(&run->ns->capture, buf_slice(&noted));
		run->reads_rows |= !buf_ok(&noted);
		buf_done(&noted);
	}
	return capture_check(&run->ns->capture, e);
}

static struct slice payload_of(const struct run *run)
{
	const struct capture *k = &run->ns->capture;

	return slice_of(k->out->data + k->start, k->out->len - k->start);
}

static int end_trial(struct run *run)
{
	struct store_request *r = run->r;
	struct script script;
	bool fits = !run->reads_rows &&
		    script_encode(&r->script, run->online->table, payload_of(run)) &&
		    script_decode(&script, buf_slice(&r->script)) && script.builds;

	return fits ? defer(r, AWAITS_PREPARATION) : set_busy(r, CHANGE_ON_WRITER);
}

static int send_sequence(struct run *run, const struct table_shape *table, struct err *e)
{
	struct capture *k = &run->ns->capture;
	struct value value = value_int(0);

	if (!schema_autoincrements(&run->ns->schema, table->name))
		return 0;
	int code =
		own_sql_int(run->c, &value.i, e,
			    "SELECT max(ifnull((SELECT max(seq) FROM sqlite_sequence WHERE name = "
			    "%Q), 0), ifnull((SELECT max(%s) FROM \"%w\"), 0))",
			    table->name, table->rowid, table->name);
	if (!code)
		code = own_sql_run(run->c, e,
				   "DELETE FROM sqlite_sequence WHERE name = %Q; INSERT INTO "
				   "sqlite_sequence VALUES(%Q, %lld)",
				   table->name, table->name, (long long)value.i);
	record_put_sequence(k->out, slice_str(table->name), &value);
	k->records++;
	return code;
}

static int forget_schema(struct run *run, struct err *e)
{
	run->schema_changed = true;
	run->last = NULL;
	namespace_schema_changed(run->ns);
	numbering_forget(run->ns);
	return schema_load(&run->ns->schema, e);
}

static int run_checks(struct run *run, const struct buf *checks, struct err *e)
{
	int code = buf_ok(checks) ? 0 : err_set(e, ERR_NOMEM, "no memory to check foreign keys");

	for (size_t at = 0; !code && at < checks->len;) {
		const char *sql = (const char *)checks->data + at;
		sqlite3_stmt *stmt = NULL;
		code = connection_prepare(run->c, sql, &stmt, e);
		if (!code)
			code = define_check_references(run, stmt, e);
		sqlite3_finalize(stmt);
		at += strlen(sql) + 1;
	}
	return code;
}

static int use_draft(struct run *run, const struct trees *old, struct err *e)
{
	const struct draft *d = run->online->draft;

	/* Something else has changed what the statements do. */
	if (!script_matches(d->script, payload_of(run))) {
		online_discard(run->ns, d);
		return set_busy(run->r, CHANGE_UNDECIDED);
	}
	int code = swap_end(run->c, old, d, e);
	if (!code)
		code = forget_schema(run, e);
	if (!code)
		code = run_checks(run, &run->online->checks, e);
	return code || !d->script->copies ? code : send_sequence(run, &d->result, e);
}

int online_run(struct run *run)
{
	struct store_request *r = run->r;
	struct trees old = {0};
	int code = run_write_ready(run, &r->err);

	buf_init(&run->online->checks, SQL_REQUEST_BYTES_MAX);
	connection_limit(run->c, 0);
	run->schema_changed = true;
	if (!code)
		code = swap_begin(run->c, run->online->table, &old, &r->err);
	if (!code)
		code = forget_schema(run, &r->err);
	if (!code)
		code = run_request(run);
	if (!code)
		code = run->online->draft ? use_draft(run, &old, &r->err) : end_trial(run);
	buf_done(&run->online->checks);
	trees_done(&old);
	return r->status = code;
}

int online_apply(struct namespace *ns, struct slice payload, uint64_t index,
		 struct applied *ret_applied, struct err *e)
{
	const struct draft *d = NULL;
	struct trees old = {0};
	int code = 0;

	if (online_awaits(ns, payload) && !(code = namespace_flush(ns, e)))
		code = online_take(ns, UINT64_MAX, &d, e);
	if (!code)
		code = namespace_begin(ns, e);
	if (code)
		return code;
	state_dirty(ns->store, ns, index);
	if (d && !script_matches(d->script, payload)) /* it was replaced meanwhile */
		d = NULL;
	if (d)
		code = swap_begin(&ns->connection, d->source.name, &old, e);
	if (!code)
		code = applier_run_prefetching(&ns->applier, payload, index, &ns->dedup,
					       ret_applied, e);
	if (!code && d)
		code = swap_end(&ns->connection, &old, d, e);
	if (d) {
		ns->applier.schema_changed = LISTING_ANY;
		online_used(ns, d);
		trees_done(&old);
	}
	online_note(ns, payload);
	return code;
}

int online_before_drop(void *namespace, struct slice text, struct err *e)
{
	struct namespace *ns = namespace;
	int code = swap_before_drop(&ns->connection, text, ns->store->o.online_rows, e);

	if (code != 0) {
		listing_outdate(&ns->schema.listing, LISTING_ANY);
		online_tidy(ns);
	}
	return code < 0 ? code : 0;
}
