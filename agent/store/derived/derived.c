#include "agent/store/derived/derived.h"

#include "agent/store/derived/libraries.h"
#include "agent/store/derived/rebuild.h"
#include "agent/store/schema/suspend.h"
#include "agent/store/schema/suspended_keys.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mysql/marks.h"
#include "common/sql_object.h"
#include "common/sqlite/need.h"
#include "common/sqlite/sql_derived.h"

#include <float.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#define NAME_BYTES 1024
/* The record uses the columns that drover_meta has. No log entry has a negative timestamp. */
#define RECORD "FROM drover_meta WHERE id = 2 AND hlc = -1"

static pthread_once_t once = PTHREAD_ONCE_INIT;
static long long libraries;

/* Older versions of SQLite round and print with long double, which differs between processors. */
static void identify_libraries(void)
{
	const char *source = sqlite3_sourceid();

	libraries = (long long)(XXH64(source, strlen(source),
				      libraries_fingerprint() + LDBL_MANT_DIG) >>
				1);
}

int derived_record(struct connection *c, struct err *e)
{
	pthread_once(&once, identify_libraries);
	return own_sql_run(c, e, "REPLACE INTO drover_meta VALUES(2, %d, %lld, -1)",
			   sqlite3_libversion_number(), libraries);
}

/* Lists objects and rebuilds them. Call rebuild_done() in any case. */
static int rebuild(struct derived_rebuild *r, struct connection *c, enum rebuild_scope scope,
		   const char *name, struct err *e)
{
	int code = rebuild_list(r, c, scope, name, e);

	return code ? code : rebuild_all(r, e);
}

static void log_rebuilt(const struct derived_rebuild *r, uint64_t namespace, int64_t version,
			uint64_t ms)
{
	char before[128] = "an unknown version";
	size_t n = 0;

	if (version)
		snprintf(before, sizeof before, "%s%s", sqlite_version_text((uint32_t)version).text,
			 version == sqlite3_libversion_number() ? " with other libraries" : "");
	for (size_t i = 0; i < r->n; i++) {
		const struct rebuild_object *o = &r->objects[i];
		if (!o->rebuilt)
			continue;
		n++;
		log_line(o->values_changed ? LOG_WARN : LOG_INFO, "store",
			 "namespace %llu: rebuilt %s %s for SQLite %s (built by %s)%s",
			 (unsigned long long)namespace,
			 o->is_table ? "the generated columns of table" : "index", o->name,
			 sqlite3_libversion(), before,
			 o->values_changed ? "; some stored values have changed" : "");
	}
	if (n)
		log_info("store", "namespace %llu: rebuilding took %llu ms",
			 (unsigned long long)namespace, (unsigned long long)ms);
}

/* Rebuilds and writes the record, in a transaction. */
static int renew(struct connection *c, struct derived_rebuild *r, struct err *e)
{
	int code = connection_exec(c, "BEGIN IMMEDIATE", e);

	if (!code)
		code = rebuild_all(r, e);
	if (!code)
		code = derived_record(c, e);
	if (!code)
		code = connection_exec(c, "COMMIT", e);
	if (!sqlite3_get_autocommit(c->db))
		connection_exec(c, "ROLLBACK", NULL);
	/* A node with a full disk must still start. The next start writes the record. */
	if (code == ERR_DISK_FULL && !r->n)
		return 0;
	return code ? err_wrap(e, "rebuilding indexes for SQLite %s", sqlite3_libversion()) : 0;
}

int derived_open(struct connection *c, uint64_t namespace, bool resume, struct err *e)
{
	uint64_t began_ms = clock_mono_ms();
	int64_t version = 0, recorded = 0;
	bool internal = c->internal;
	struct derived_rebuild r;

	pthread_once(&once, identify_libraries);
	if (connection_int(c, "SELECT term " RECORD, 0, &recorded, e))
		return e->code;
	bool current = recorded == libraries;
	if (current && !resume)
		return 0;
	c->internal = true;
	int code = rebuild_list(&r, c, current ? REBUILD_SUSPENDED : REBUILD_EVERY, NULL, e);
	if (!code && !current)
		code = connection_int(c, "SELECT applied " RECORD, 0, &version, e);
	if (!code && !current && r.n)
		log_info("store",
			 "namespace %llu: checking %zu indexes and tables that may depend "
			 "on SQLite's version",
			 (unsigned long long)namespace, r.n);
	if (!code && (r.n || !current))
		code = renew(c, &r, e);
	if (!code && !current)
		log_rebuilt(&r, namespace, version, clock_mono_ms() - began_ms);
	rebuild_done(&r);
	c->internal = internal;
	return code;
}

int derived_open_file(const char *path, const char *vfs, uint64_t namespace, char *ret_suspended,
		      struct err *e)
{
	const struct connection_options o = {
		.path = path, .vfs = vfs, .existing = true, .statements_max = 8};
	struct connection c;
	int64_t initialised = 0;
	int code = connection_open(&c, &o, e);

	if (!code)
		code = connection_int(&c, "SELECT 1 FROM sqlite_schema WHERE name = 'drover_meta'",
				      0, &initialised, e);
	if (!code && initialised)
		code = derived_open(&c, namespace, true, e);
	if (!code && initialised)
		code = derived_report(&c, namespace, ret_suspended, e);
	connection_close(&c);
	return code ? err_wrap(e, "%s", path) : 0;
}

int derived_rebuild(struct connection *c, struct err *e)
{
	bool internal = c->internal;
	struct derived_rebuild r;

	c->internal = true;
	int code = rebuild(&r, c, REBUILD_EVERY, NULL, e);
	rebuild_done(&r);
	c->internal = internal;
	return code;
}

/* --- statements that must not fail --- */

bool derived_may_explain(struct connection *c)
{
	int rc = sqlite3_extended_errcode(c->db);

	return rc == SQLITE_ERROR || rc == SQLITE_CONSTRAINT_UNIQUE ||
	       rc == SQLITE_CONSTRAINT_NOTNULL || rc == SQLITE_CONSTRAINT_DATATYPE ||
	       rc == SQLITE_CONSTRAINT_TRIGGER; /* how ADD COLUMN reports its checks */
}

bool derived_is_new_index(struct connection *c, struct slice text)
{
	char table[SQL_OBJECT_NAME_BYTES];
	bool internal = c->internal;
	struct sql_object o;

	if (!sql_object_of(text, 0, &o) || !o.creates || o.trigger ||
	    !sql_object_table(text, &o, table, sizeof table))
		return false;
	c->internal = true;
	bool depends = sql_derived_index_depends(c->db, table, text);
	c->internal = internal;
	return depends;
}

static int suspend_or_rebuild(struct connection *c, const char *table,
			      int (*work)(struct derived_rebuild *r, struct err *e), struct err *e)
{
	struct derived_rebuild r;
	int code = rebuild_list(&r, c, REBUILD_EVERY, table, e);

	if (!code)
		code = work(&r, e);
	rebuild_done(&r);
	return code;
}

int derived_force_step(struct connection *c, const char *table, sqlite3_stmt *stmt,
		       int *ret_changes, struct err *e)
{
	bool internal = c->internal;

	c->internal = true;
	int code = suspend_or_rebuild(c, table, rebuild_suspend_all, e);
	if (!code)
		code = connection_finish(c, stmt, e);
	int changes = sqlite3_changes(c->db);
	if (!code)
		code = suspend_or_rebuild(c, table, rebuild_all, e);
	c->internal = internal;
	if (!code)
		*ret_changes = changes;
	return code;
}

/* Creates the index without entries, marks it as suspended, and fills it. */
static int force_index(struct connection *c, const char *empty, struct err *e)
{
	struct derived_rebuild r = {0};
	char *name = NULL;

	if (connection_exec(c, empty, e) ||
	    own_sql_string(c, &name, e, "SELECT name FROM sqlite_schema ORDER BY rowid DESC"))
		return e->code;
	int defensive = define_unlock_schema(c);
	int code = own_sql_run(c, e,
			       "UPDATE sqlite_schema SET sql = '" SUSPENDED_VERB "' || substr(sql, "
			       "%d) WHERE type = 'index' AND name = %Q",
			       (int)sizeof SUSPENDED_VERB, name);
	define_lock_schema(c, defensive);
	if (!code)
		code = rebuild(&r, c, REBUILD_INDEX, name, e);
	rebuild_done(&r);
	sqlite3_free(name);
	return code;
}

/* ADD COLUMN checks the existing rows with this pragma, and newer versions check more. */
static int skip_quick_check(void *connection, int action, const char *a, const char *b,
			    const char *db, const char *within)
{
	if (action == SQLITE_PRAGMA && sqlite3_stricmp(a, "quick_check") == 0)
		return SQLITE_IGNORE;
	return classify_authorize(connection, action, a, b, db, within);
}

static int force_other(struct connection *c, const char *text, struct err *e)
{
	int code = suspend_or_rebuild(c, NULL, rebuild_suspend_all, e);

	if (code)
		return code;
	sqlite3_set_authorizer(c->db, skip_quick_check, c);
	code = connection_exec(c, text, e);
	sqlite3_set_authorizer(c->db, classify_authorize, c);
	return code ? code : suspend_or_rebuild(c, NULL, rebuild_all, e);
}

int derived_force_text(struct connection *c, struct slice text, struct err *e)
{
	bool internal = c->internal;
	struct buf sql;

	buf_init(&sql, 2 * SQL_REQUEST_BYTES_MAX);
	bool index = suspend_new_index(&sql, text);
	if (!index)
		buf_append(&sql, text.p, text.n);
	const char *statement = buf_str(&sql);
	c->internal = true;
	int code = !buf_ok(&sql) ? err_set(e, ERR_NOMEM, "no memory for a schema change")
		   : index	 ? force_index(c, statement, e)
				 : force_other(c, statement, e);
	c->internal = internal;
	buf_done(&sql);
	return code;
}

/* --- ending and reporting suspensions --- */

int derived_after_text(struct connection *c, struct slice text, struct err *e)
{
	char name[NAME_BYTES] = "";
	bool internal = c->internal;
	struct derived_rebuild r;
	size_t at = 0;

	if (!token_is_word(token_next(text, &at), "REINDEX"))
		return 0;
	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;)
		if (t.kind != TOKEN_OTHER)
			token_name(t, true, name, sizeof name);
	c->internal = true;
	int code = rebuild(&r, c, REBUILD_SUSPENDED, name[0] ? name : NULL, e);
	for (size_t i = 0; !code && i < r.n; i++) {
		const struct rebuild_object *o = &r.objects[i];
		if (!o->suspended || (name[0] && sqlite3_stricmp(name, o->name) != 0 &&
				      sqlite3_stricmp(name, o->table) != 0))
			continue;
		err_set(e, ERR_SQL,
			"%s stays suspended under SQLite %s: %s; change or delete the "
			"rows that cause this",
			o->name, sqlite3_libversion(), o->reason);
		code = 1;
	}
	rebuild_done(&r);
	c->internal = internal;
	return code;
}

static void log_suspended(const struct rebuild_object *o, uint64_t namespace)
{
	sqlite3_str *queries = sqlite3_str_new(NULL);

	duplicates_put_listing(queries, o->table, buf_slice(&o->declared));
	char *listing = sqlite3_str_finish(queries);
	log_warn(
		"store",
		"namespace %llu: %s%s%s of table %s is suspended on this node: under SQLite %s, "
		"some "
		"rows are duplicates or cannot be computed. No row was lost. Change or delete them "
		"and run REINDEX, or go back to the version that accepted them%s%s",
		(unsigned long long)namespace, o->is_table ? "a generated column" : "index",
		o->is_table ? "" : " ", o->is_table ? "" : o->name, o->table, sqlite3_libversion(),
		listing ? ". To list duplicates, run on this node:" : "", listing ? listing : "");
	sqlite3_free(listing);
}

int derived_report(struct connection *c, uint64_t namespace, char *ret_name, struct err *e)
{
	bool internal = c->internal;
	struct derived_rebuild r;

	c->internal = true;
	int code = rebuild_list(&r, c, REBUILD_SUSPENDED, NULL, e);
	ret_name[0] = 0;
	for (size_t i = 0; i < r.n; i++) {
		const struct rebuild_object *o = &r.objects[i];
		if (!o->suspended)
			continue;
		log_suspended(o, namespace);
		if (!ret_name[0])
			snprintf(ret_name, DERIVED_NAME_BYTES, "%s", o->name);
	}
	rebuild_done(&r);
	c->internal = internal;
	return code;
}
