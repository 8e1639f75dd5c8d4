#include "agent/store/sqlite/connection.h"

#include "agent/store/base/errors.h"
#include "agent/store/functions/collation.h"
#include "agent/store/functions/functions.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/integrity.h"
#include "agent/store/sqlite/object_ids.h"
#include "agent/store/sqlite/interpreter.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/pages.h"
#include "agent/store/sqlite/replacing.h"
#include "agent/store/sqlite/require.h"
#include "agent/store/sqlite/spill.h"
#include "common/clock.h"
#include "common/sqlite/column.h"
#include "common/sqlite/stored_schema.h"
#include "common/thread_priority.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define PROGRESS_OPS 4096 /* virtual machine steps between two checks of the clock */
#define BUSY_MS 30000	  /* only a checkpoint can hold the write lock, for a limited time */
#define SORT_KIB                                                                        \
	8192 /* of rows that are sorted in memory, before they go into a temporary file \
	      */

static void configure_process(void)
{
	/* The statistics need a process-wide lock at each allocation. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	sqlite3_config(SQLITE_CONFIG_PCACHE2, pages_methods());
	meter_install();
	sqlite3_initialize();
}

void connection_start_sqlite(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, configure_process);
}

static uint64_t cpu_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

void connection_set_foreign_keys(struct connection *c, bool on)
{
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FKEY, on, NULL);
	c->cache.no_foreign_keys = !on;
}

void connection_limit(struct connection *c, uint32_t busy_ms_max)
{
	c->busy_ms_max = busy_ms_max;
	c->busy_from_us = 0;
	c->busy_too_long = false;
}

bool connection_is_late(struct connection *c)
{
	uint64_t max_us = (uint64_t)c->busy_ms_max * 1000, now_us;

	if (max_us == 0 || c->busy_too_long)
		return c->busy_too_long;
	if (c->late)
		return c->busy_too_long = c->late(c->late_ctx);
	now_us = clock_mono_us();
	if (c->busy_from_us == 0) {
		c->busy_from_us = now_us;
		c->busy_cpu_from_us = 0;
		return false;
	}
	if (c->busy_cpu_from_us == 0) /* a system call, delayed so that most statements avoid it */
		c->busy_cpu_from_us = cpu_us();
	uint64_t took_us = now_us - c->busy_from_us;
	c->busy_too_long = took_us >= max_us &&
			   (took_us >= max_us * 10 || cpu_us() - c->busy_cpu_from_us >= max_us);
	return c->busy_too_long;
}

bool connection_should_stop(struct connection *c)
{
	uint64_t now;

	if (c->internal)
		return false;
	if (c->stop && atomic_load_explicit(c->stop, memory_order_relaxed))
		return true;
	if (c->over && atomic_load_explicit(c->over, memory_order_relaxed))
		return true;
	if (!c->late && connection_is_late(c))
		return true;
	now = clock_mono_us();
	if (c->deadline_us == 0)
		c->deadline_us = now + (uint64_t)c->statement_ms_max * 1000;
	else if (now > c->deadline_us)
		c->timed_out = true;
	uint64_t began = c->deadline_us - (uint64_t)c->statement_ms_max * 1000;
	if (c->low_priority_ms && now > began + c->low_priority_ms * 1000u &&
	    !thread_priority_is_low())
		thread_priority_lower();
	return c->timed_out;
}

static int progress(void *ctx)
{
	struct connection *c = ctx;

	return (!c->internal && meter_ended(c)) || connection_should_stop(c);
}

static void set_limits(struct connection *c, const struct connection_options *o)
{
	uint64_t length = o->length_max ? o->length_max : SQL_ANSWER_BYTES_MAX;

	if (length > 1000000000)
		length = 1000000000;
	sqlite3_limit(c->db, SQLITE_LIMIT_LENGTH, (int)length);
	sqlite3_limit(c->db, SQLITE_LIMIT_SQL_LENGTH, SQL_REQUEST_BYTES_MAX);
	sqlite3_limit(c->db, SQLITE_LIMIT_VARIABLE_NUMBER, SQL_PARAMS_MAX);
	sqlite3_limit(c->db, SQLITE_LIMIT_ATTACHED, (int)o->attached_max);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FTS3_TOKENIZER, 0, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FKEY, 1, NULL);
}

/* SQLite takes the size of the page cache for the memory of each sort too. */
static int set_cache_size(struct connection *c, uint32_t cache_kib, struct err *e)
{
	char sql[64];

	snprintf(sql, sizeof sql, "PRAGMA cache_size=-%u",
		 cache_kib < SORT_KIB ? cache_kib : SORT_KIB);
	pages_override_size(cache_kib > SORT_KIB ? cache_kib : 0);
	int code = connection_exec(c, sql, e);
	pages_override_size(0);
	return code;
}

static int set_pragmas(struct connection *c, const struct connection_options *o, struct err *e)
{
	bool spills = o->vfs && spill_is_on();

	if (connection_exec(c, spills ? "PRAGMA temp_store=FILE" : "PRAGMA temp_store=MEMORY", e))
		return e->code;
	return o->cache_kib ? set_cache_size(c, o->cache_kib, e) : 0;
}

static int open_held(struct connection *c, const struct connection_options *o, struct err *e)
{
	int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE |
		    (o->attached_max ? SQLITE_OPEN_URI : 0) |
		    (o->readonly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE) |
		    (o->readonly || o->existing ? 0 : SQLITE_OPEN_CREATE);

	memset(c, 0, sizeof *c);
	c->internal = true;
	c->statement_ms_max = o->statement_ms_max;
	c->low_priority_ms = o->low_priority_ms;
	const char *vfs = o->bare ? o->vfs : layer_vfs(o->vfs);
	if (!o->bare && !vfs)
		return err_set(e, ERR_IO, "cannot open %s: its VFS is not available", o->path);
	if (sqlite3_open_v2(o->path, &c->db, flags, vfs) != SQLITE_OK) {
		if (!c->db)
			return err_set(e, ERR_NOMEM, "no memory to open %s", o->path);
		connection_error(c, e);
		err_wrap(e, "cannot open %s", o->path);
		goto fail;
	}
	set_limits(c, o);
	sqlite3_busy_timeout(c->db, BUSY_MS);
	sqlite3_set_authorizer(c->db, classify_authorize, c);
	if (o->statement_ms_max)
		sqlite3_progress_handler(c->db, PROGRESS_OPS, progress, c);
	if (set_pragmas(c, o, e) || functions_register(c->db, e) || interpreter_open(c, e) ||
	    require_register(c, e) || integrity_register(c, e) || object_ids_register(c, e) ||
	    statement_cache_init(&c->cache, o->statements_max, e))
		goto fail;
	return 0;
fail:
	if (e->code == ERR_CORRUPT) /* setting the cache size reads the schema */
		stored_schema_explain(c->db, e);
	connection_keep_wal(c);
	connection_close(c);
	return e->code;
}

int connection_open(struct connection *c, const struct connection_options *o, struct err *e)
{
	struct err local;

	connection_start_sqlite();
	uint64_t replacements = replacing_hold();
	int code = open_held(c, o, e ? e : &local);
	/* Opens the WAL. An error is ignored: a later statement reports it with its context. */
	if (!code && (o->readonly || o->existing))
		connection_exec(c, "PRAGMA schema_version", NULL);
	replacing_release();
	c->replacements = replacements;
	return code;
}

bool connection_is_replaced(struct connection *c)
{
	return replacing_has_hit(c->db, &c->replacements);
}

void connection_keep_wal(struct connection *c)
{
	if (c->db)
		sqlite3_db_config(c->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
}

void connection_want_checksums(struct connection *c)
{
	int bytes = CHECKSUM_RESERVED_BYTES;

	sqlite3_file_control(c->db, "main", SQLITE_FCNTL_RESERVE_BYTES, &bytes);
}

sqlite3_file *connection_file(struct connection *c)
{
	sqlite3_file *file = NULL;

	sqlite3_file_control(c->db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
	return file;
}

void connection_close(struct connection *c)
{
	if (!c->db)
		return;
	statement_cache_done(&c->cache);
	interpreter_close(c);
	for (size_t i = 0; i < CONNECTION_KEPT_MAX; i++)
		sqlite3_finalize(c->kept[i].stmt);
	if (c->fsdb)
		c->free_fsdb(c->fsdb);
	c->fsdb = NULL;
	functions_end_spelling(c->db);
	sqlite3_close_v2(c->db);
	c->db = NULL;
}

static int explain(struct connection *c, int code, struct err *e)
{
	const struct allowance *ended = meter_ended(c);

	if (ended && ended->state != ALLOWANCE_STOPPED)
		return allowance_error(ended, e);
	/* Whatever SQLite reports then is only a consequence. */
	if (ended) {
		code = ERR_TIMEOUT;
		c->refusal_code = 0;
	}
	if (c->refusal_code) {
		code = c->refusal_code;
		err_set(e, code, "%s", c->refusal);
		c->refusal_code = 0;
	} else if (code == ERR_TIMEOUT && c->timed_out) {
		errors_time_limit(c->statement_ms_max, e);
	} else if (code == ERR_TIMEOUT && c->stop && atomic_load(c->stop)) {
		err_set(e, code, "the statement was cancelled");
	} else if (ended) {
		err_set(e, code, "interrupted");
	} else if (sqlite3_extended_errcode(c->db) == SQLITE_IOERR_DATA) {
		layer_error(e);
	} else {
		errors_take(c->db, code, e);
	}
	return code;
}

int connection_error(struct connection *c, struct err *e)
{
	int extended = sqlite3_extended_errcode(c->db);

	if (extended == SQLITE_ABORT_ROLLBACK && c->rollback_cause.code) {
		if (e)
			*e = c->rollback_cause;
		return c->rollback_cause.code;
	}
	int code = explain(c, errors_code(extended, sqlite3_system_errno(c->db)), e);
	if (e && code != ERR_SQL && sqlite3_get_autocommit(c->db))
		c->rollback_cause = *e;
	return code;
}

int connection_check_time(struct connection *c, struct err *e)
{
	return progress(c) ? explain(c, ERR_TIMEOUT, e) : 0;
}

int connection_exec(struct connection *c, const char *sql, struct err *e)
{
	bool before = c->internal;

	c->internal = true;
	int rc = sqlite3_exec(c->db, sql, NULL, NULL, NULL);
	c->internal = before;
	return rc == SQLITE_OK ? 0 : connection_error(c, e);
}

int connection_prepare(struct connection *c, const char *sql, sqlite3_stmt **ret_stmt,
		       struct err *e)
{
	bool before = c->internal;
	sqlite3_stmt *stmt;

	c->internal = true;
	int rc = sqlite3_prepare_v3(c->db, sql, -1, SQLITE_PREPARE_PERSISTENT, &stmt, NULL);
	c->internal = before;
	if (rc != SQLITE_OK)
		return connection_error(c, e);
	*ret_stmt = stmt;
	return 0;
}

int connection_finish(struct connection *c, sqlite3_stmt *stmt, struct err *e)
{
	int code = 0;

	while (own_sql_next(c, stmt, &code, e))
		;
	sqlite3_reset(stmt);
	return code;
}

int connection_int(struct connection *c, const char *sql, int64_t none, int64_t *ret_value,
		   struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(c, sql, &stmt, e);
	bool found = own_sql_next(c, stmt, &code, e);

	if (!code)
		*ret_value = found ? sqlite3_column_int64(stmt, 0) : none;
	sqlite3_finalize(stmt);
	return code;
}

int connection_bind(sqlite3_stmt *stmt, int at, const struct value *v)
{
	switch (v->type) {
	case VALUE_NULL:
		return sqlite3_bind_null(stmt, at);
	case VALUE_INT:
		return sqlite3_bind_int64(stmt, at, v->i);
	case VALUE_REAL:
		return sqlite3_bind_double(stmt, at, v->r);
	case VALUE_TEXT:
		return sqlite3_bind_text64(stmt, at, v->s.n ? (const char *)v->s.p : "", v->s.n,
					   SQLITE_STATIC, SQLITE_UTF8);
	case VALUE_BLOB:
		/* A null pointer would bind NULL, even with length 0. */
		return sqlite3_bind_blob64(stmt, at, v->s.n ? (const void *)v->s.p : "", v->s.n,
					   SQLITE_STATIC);
	}
	return SQLITE_MISUSE;
}

void connection_append_name(sqlite3_str *sql, struct slice name)
{
	const char *bare = column_rowid_name(name);

	if (bare)
		sqlite3_str_appendall(sql, bare);
	else
		sqlite3_str_appendf(sql, "\"%.*w\"", (int)name.n, (const char *)name.p);
}
