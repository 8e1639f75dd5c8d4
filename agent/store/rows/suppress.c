#include "agent/store/rows/suppress.h"

#include "agent/store/schema/schema.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/log.h"
#include "common/sql_token.h"

#define SWITCH_COMPILATIONS 8 /* typical number of recompilations after using a switch */
#define PREPARE_COMPILATIONS 16

/* Returns whether it was on. A negative value changes nothing. */
static bool set_switch(struct suppression *q, enum suppress_rule rule, int on)
{
	int option = rule == SUPPRESS_TRIGGERS ? SQLITE_DBCONFIG_ENABLE_TRIGGER
					       : SQLITE_DBCONFIG_ENABLE_FKEY;
	int was = 0;

	sqlite3_db_config(q->connection->db, option, -1, &was);
	sqlite3_db_config(q->connection->db, option, on, NULL);
	return was;
}

void suppress_switch(struct suppression *q, unsigned rules)
{
	for (unsigned rule = SUPPRESS_TRIGGERS; rule <= SUPPRESS_FOREIGN_KEYS; rule <<= 1)
		if (rules & rule && set_switch(q, rule, false))
			q->switched |= rule;
}

void suppress_begin(struct suppression *q, unsigned needed)
{
	q->active = true;
	q->needed = needed;
	if (!q->ready)
		suppress_fall_back(q);
}

void suppress_end(struct suppression *q)
{
	for (unsigned rule = SUPPRESS_TRIGGERS; rule <= SUPPRESS_FOREIGN_KEYS; rule <<= 1)
		if (q->switched & rule)
			set_switch(q, rule, true);
	q->active = false;
	q->needed = q->switched = 0;
}

void suppress_fall_back(struct suppression *q)
{
	unsigned before = q->switched;

	q->ready = false;
	suppress_switch(q, q->needed);
	if (q->switched != before)
		q->waste += SWITCH_COMPILATIONS;
}

int suppress_step(struct suppression *q, sqlite3_stmt *stmt)
{
	q->connection->compiles_no_write = q->ready;
	int rc = sqlite3_step(stmt);
	q->connection->compiles_no_write = false;
	if (rc != SQLITE_AUTH || !q->ready)
		return rc;
	sqlite3_reset(stmt);
	suppress_fall_back(q);
	return sqlite3_step(stmt);
}

bool suppress_is_due(const struct suppression *q, uint64_t compilations)
{
	return q->waste >= PREPARE_COMPILATIONS + compilations;
}

static void fires(sqlite3_context *ctx, int argc, sqlite3_value **argv)
{
	const struct suppression *q = sqlite3_user_data(ctx);

	(void)argc;
	(void)argv;
	sqlite3_result_int(ctx, !q->active);
}

/* A trigger's text with the condition, for sqlite3_free(); or NULL. BEGIN can also be a name, but
 * then no statement follows it. */
static char *with_condition(const char *text)
{
	static const char *const verbs[] = {"SELECT",  "INSERT", "UPDATE", "DELETE",
					    "REPLACE", "WITH",	 "VALUES", NULL};
	struct slice sql = slice_str(text);
	size_t at = 0;
	int when = 0;

	token_seek(sql, &at, "ON");
	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (!when && token_is_word(t, "WHEN"))
			when = (int)at;
		if (!token_is_word(t, "BEGIN") || !token_is_any(token_peek(sql, at), verbs))
			continue;
		int body = (int)(t.text.p - sql.p);
		if (!when)
			return sqlite3_mprintf("%.*s WHEN " CLASSIFY_FIRES "() %s", body, text,
					       text + body);
		return sqlite3_mprintf("%.*s " CLASSIFY_FIRES "() AND (%.*s) %s", when, text,
				       body - when, text + when, text + body);
	}
	return NULL;
}

static int edit_triggers(struct connection *c, struct err *e)
{
	sqlite3_stmt *row = NULL;
	int defensive = define_unlock_schema(c);
	int code = connection_prepare(
		c, "SELECT rowid, sql FROM main.sqlite_schema WHERE type='trigger'", &row, e);

	while (own_sql_next(c, row, &code, e)) {
		const char *text = (const char *)sqlite3_column_text(row, 1);
		char *edited = text ? with_condition(text) : NULL;
		code = edited ? own_sql_run(c, e,
					    "UPDATE main.sqlite_schema SET sql=%Q WHERE rowid=%lld",
					    edited, sqlite3_column_int64(row, 0))
			      : err_set(e, ERR_NOMEM, "no memory for a trigger");
		sqlite3_free(edited);
	}
	sqlite3_finalize(row);
	define_lock_schema(c, defensive);
	return code;
}

static int load_triggers(struct suppression *q, struct err *e)
{
	struct connection *c = q->connection;

	if (sqlite3_create_function(c->db, CLASSIFY_FIRES, 0, SQLITE_UTF8 | SQLITE_INNOCUOUS, q,
				    fires, NULL, NULL))
		return connection_error(c, e);
	if (connection_exec(c, "BEGIN IMMEDIATE", e) || edit_triggers(c, e))
		return e->code;
	return connection_exec(
		c, "PRAGMA writable_schema=RESET; SELECT 1 FROM main.sqlite_schema LIMIT 1", e);
}

/* Returns whether it has worked. */
static bool set_foreign_keys_without_expiry(struct suppression *q, bool on)
{
	sqlite3_stmt *never_run = NULL;
	struct err ignored;

	own_sql_prepare(q->connection, &never_run, &ignored, "PRAGMA foreign_keys=%d", on);
	sqlite3_finalize(never_run);
	return set_switch(q, SUPPRESS_FOREIGN_KEYS, -1) == on;
}

static void report_failure(void)
{
	static atomic_bool reported;

	if (!atomic_exchange(&reported, true))
		log_info("store",
			 "could not keep statements prepared with SQLite %s; concurrent "
			 "transactions on tables with triggers or foreign keys may be slower",
			 sqlite3_libversion());
}

int suppress_prepare(struct suppression *q, void (*compile)(void *ctx), void *ctx, struct err *e)
{
	struct connection *c = q->connection;
	bool checks = set_switch(q, SUPPRESS_FOREIGN_KEYS, -1);
	sqlite3_stmt *witness = NULL;
	struct err ignored;

	q->waste = 0;
	q->ready = false;
	/* `witness` is a dummy statement that detects a schema reload: it expires if SQLite
	 * discards the schema with the conditional triggers. */
	bool loaded = !(c->schema->triggers && load_triggers(q, &ignored)) &&
		      !connection_prepare(c, "SELECT 1 FROM main.sqlite_schema LIMIT 1", &witness,
					  &ignored);
	int code = sqlite3_get_autocommit(c->db) ? 0 : connection_exec(c, "ROLLBACK", e);
	if (!code && loaded && set_foreign_keys_without_expiry(q, false)) {
		compile(ctx);
		q->ready = set_foreign_keys_without_expiry(q, checks) &&
			   !connection_finish(c, witness, &ignored) &&
			   !sqlite3_stmt_status(witness, SQLITE_STMTSTATUS_REPREPARE, false);
	}
	sqlite3_finalize(witness);
	set_switch(q, SUPPRESS_FOREIGN_KEYS, checks);
	if (!q->ready)
		report_failure();
	return code;
}
