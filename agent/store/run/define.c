#include "agent/store/run/define.h"

#include "agent/store/functions/zones.h"
#include "agent/store/namespace/state.h"
#include "agent/store/run/numbering.h"
#include "agent/store/run/portable.h"
#include "agent/store/run/repeatable.h"
#include "agent/store/schema/gate.h"
#include "agent/store/schema/references.h"
#include "agent/store/schema/replace.h"
#include "agent/store/schema/text.h"
#include "common/mysql/condition.h"
#include "common/mysql/zone_notes.h"
#include "common/proto/logged_sql.h"
#include "common/sql_token.h"

#include <string.h>

bool define_asked(const struct run *run)
{
	return run->r->sql->flags & SQL_DEFINE;
}

int define_begin(struct run *run, struct err *e)
{
	sqlite3 *db = run->c->db;

	if (run->step)
		return err_set(e, ERR_UNSUPPORTED,
			       "schema changes cannot be part of a larger transaction");
	if (run->ns->schema.files)
		return err_because(e, ERR_REFUSED, REASON_FILE_SYSTEM, NULL,
				   "this namespace is a file system: its tables cannot be changed");
	connection_set_foreign_keys(run->c, false);
	sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
	sqlite3_db_config(db, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 1, NULL);
	connection_limit(run->c, 0); /* it cannot be offloaded */
	return 0;
}

void define_end(struct run *run)
{
	sqlite3 *db = run->c->db;

	connection_set_foreign_keys(run->c, true);
	sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 1, NULL);
	sqlite3_db_config(db, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 0, NULL);
}

void define_send(struct run *run, const struct statement *st)
{
	const char *text = sqlite3_sql(st->stmt);
	struct buf marked;

	if (!st->alter) {
		capture_text(&run->ns->capture, slice_str(text));
		return;
	}
	buf_init(&marked, strlen(text) + sizeof MARK_AS_WRITTEN);
	buf_append(&marked, MARK_AS_WRITTEN, sizeof MARK_AS_WRITTEN - 1);
	buf_append(&marked, text, strlen(text));
	if (buf_ok(&marked))
		capture_text(&run->ns->capture, buf_slice(&marked));
	else
		run->ns->capture.out->failed = true;
	buf_done(&marked);
}

static int run_schema_text(struct run *run, struct statement *st, struct err *e)
{
	const char *text = sqlite3_sql(st->stmt);

	if (st->select || token_follows(slice_str(text), 0, "CREATE VIRTUAL") ||
	    token_follows(slice_str(text), 0, "ANALYZE") ||
	    token_follows(slice_str(text), 0, "REINDEX"))
		return err_set(e, ERR_UNSUPPORTED,
			       "CREATE TABLE … AS, virtual tables, ANALYZE and REINDEX are not "
			       "allowed in a schema change");
	return run_schema(run, st, e);
}

/* Executes the statement and logs it, both with the same rules for its time zones. */
static int run_with_zones(struct run *run, struct statement *st, struct err *e)
{
	struct buf text;
	int code = 0;

	buf_init(&text, SQL_REQUEST_BYTES_MAX);
	zone_notes_add(slice_str(sqlite3_sql(st->stmt)), &text);
	if (!buf_ok(&text))
		code = err_set(e, ERR_NOMEM, "no memory for a schema change");
	zones_begin(buf_slice(&text), ZONES_WRITE);
	if (!code)
		code = run_step_all(run, st->stmt, CAPTURE_OFF, e);
	if (!code)
		code = portable_check_zones(buf_slice(&text), e);
	zones_end();
	/* In an empty table nothing was computed that could differ. */
	if (!code && (sqlite3_changes64(run->c->db) > 0 || run->online))
		code = portable_check_rows(run->ns->store, buf_slice(&text), e);
	if (!code)
		capture_text(&run->ns->capture, buf_slice(&text));
	buf_done(&text);
	return code;
}

static int run_rows(struct run *run, struct statement *st, struct err *e)
{
	struct logged_sql s;
	int code = repeatable_check(run, st, e);

	if (!code)
		code = run_write_ready(run, e);
	if (!code)
		code = run_flush_virtual(run, e);
	if (!code)
		code = sequences_after(&run->ns->sequences, &run->ns->capture, e);
	if (!code)
		code = run->ns->applier.before_text(run->ns, slice_str(sqlite3_sql(st->stmt)), e);
	if (!code)
		code = run_with_zones(run, st, e);
	logged_sql_read(slice_str(sqlite3_sql(st->stmt)), &s);
	if (s.verb == VERB_TRUNCATE)
		run->truncated_rows = (uint64_t)sqlite3_changes64(run->c->db);
	sequences_forget(&run->ns->sequences);
	numbering_forget(run->ns);
	return code ? code : capture_check(&run->ns->capture, e);
}

/* SELECT count(*) FROM t: the row count reported to the client. */
static int count_rows(struct run *run, struct statement *st, struct err *e)
{
	int rc = sqlite3_step(st->stmt);

	run->changed = rc == SQLITE_ROW ? sqlite3_column_int64(st->stmt, 0) : 0;
	return rc == SQLITE_ROW ? 0 : connection_error(run->c, e);
}

int define_check_references(struct run *run, sqlite3_stmt *pragma, struct err *e)
{
	int rc = sqlite3_step(pragma);

	if (rc != SQLITE_ROW)
		return rc == SQLITE_DONE ? 0 : connection_error(run->c, e);
	const char *table = (const char *)sqlite3_column_text(pragma, 0);
	int found = table ? references_have_orphan(&run->ns->schema, table, e) : 1;
	if (found != 1)
		return found;
	err_set(e, ERR_SQL, "Cannot add or update a child row: a foreign key constraint fails");
	condition_set(e, 1452, "23000");
	return ERR_SQL;
}

static int read_rows(struct run *run, struct statement *st, struct err *e)
{
	if (token_follows(slice_str(sqlite3_sql(st->stmt)), 0, "SELECT count"))
		return count_rows(run, st, e);
	if (!token_follows(slice_str(sqlite3_sql(st->stmt)), 0, "PRAGMA foreign_key_check"))
		return err_set(e, ERR_UNSUPPORTED, "a schema change cannot contain a query");
	return define_check_references(run, st->stmt, e);
}

int define_run(struct run *run, struct statement *st, struct err *e)
{
	const char *text = sqlite3_sql(st->stmt);

	run->changed = 0;
	if (st->params_n)
		return err_set(e, ERR_INVALID, "schema changes cannot have parameters");
	/* DROP … IF EXISTS, CREATE … IF NOT EXISTS: there is nothing to do. */
	if (st->kind != STATEMENT_SCHEMA && (token_follows(slice_str(text), 0, "DROP") ||
					     token_follows(slice_str(text), 0, "CREATE")))
		return 0;
	switch (st->kind) {
	case STATEMENT_SCHEMA:
		return run_schema_text(run, st, e);
	case STATEMENT_WRITE:
		return run_rows(run, st, e);
	case STATEMENT_READ:
		return run->online ? run_hooks.online_query(run, st, e) : read_rows(run, st, e);
	default:
		return err_set(e, ERR_UNSUPPORTED,
			       "this statement is not allowed in a schema change");
	}
}

/* Runs a text as each node will, and logs it. */
static int carry_out(struct run *run, const char *text, struct err *e)
{
	struct connection *c = run->c;
	struct err local;
	struct define_settings settings = define_settings_begin(c, slice_str(text));
	int code = connection_exec(c, text, &local);

	code = define_settings_end(c, &settings, code, &local);
	if (code) {
		*e = local;
		return code;
	}
	capture_text(&run->ns->capture, slice_str(text));
	return capture_check(&run->ns->capture, e);
}

bool define_edits_schema(struct slice text)
{
	return define_replaces(text) || slice_begins(text, DEFINE_RENAME_INDEX);
}

int define_run_edit(struct run *run, const struct sql_statement *q, struct err *e)
{
	bool same_defaults = q->descriptor.traits & TRAIT_SAME_DEFAULTS && !run->r->user;
	struct slice text = q->text;
	struct table_replacement r = {0};
	int code = run_write_ready(run, e);

	if (!code && define_replaces(text))
		code = replace_table(run->c, text, same_defaults, &r, e);
	else if (!code)
		code = replace_index_name(run->c, text, &r, e);
	if (!code && r.sql && define_replaces(text))
		code = gate_admit_replacement(&run->ns->store->o.sqlite, run->r, text, e);
	if (!code && r.sql)
		code = run_hooks.claims_define(
			run, text, &(struct statement_tables){{table_hash(r.table)}, 1}, e);
	if (!code && r.first)
		code = carry_out(run, r.first, e);
	if (!code && r.sql) {
		code = carry_out(run, r.sql, e);
		run_schema_changed(run, slice_str(r.sql));
	}
	if (!code && r.sql && r.first_added)
		code = gate_admit_added(&run->ns->store->o.sqlite, run->c, r.table, r.first_added,
					e);
	run->reads_rows |= r.has_read_rows;
	replacement_done(&r);
	return code;
}
