/* A SQLite connection with the store's settings, limits, error handling and time limit.
 *
 * `internal` makes the authorizer allow the store's own statements; it is off while a client's
 * statement is prepared or stepped.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_CONNECTION_H
#define DROVER_AGENT_STORE_SQLITE_CONNECTION_H

#include "agent/store/base/values.h"
#include "agent/store/sqlite/statement.h"

#define CONNECTION_KEPT_MAX 32

struct classify;
struct fsdb;
struct schema;
struct store_request;

struct connection_options {
	const char *path;
	const char *vfs;
	bool bare; /* without layer.h: for an overlay, or a file that other programs write */
	bool readonly;
	bool existing;	       /* fails if there is no such file */
	uint32_t attached_max; /* files that the store may attach, by path or URI */
	uint32_t cache_kib;    /* 0: SQLite's default */
	uint32_t statements_max;
	uint32_t statement_ms_max; /* of a client's statement; 0: none */
	uint32_t low_priority_ms;  /* after that the thread lowers its priority; 0: never */
	uint64_t length_max;	   /* bytes of one value or row */
};

struct connection {
	sqlite3 *db;
	struct statement_cache cache;
	struct {
		const char *sql;
		sqlite3_stmt *stmt;
	} kept[CONNECTION_KEPT_MAX]; /* own_sql_kept() */
	struct fsdb *fsdb;	     /* statements for file operations; NULL: none yet */
	void (*free_fsdb)(struct fsdb *db);
	const struct schema *schema; /* writers: for the authorizer; else NULL */
	bool (*autoincrements)(const struct schema *s, const char *table);
	struct interpreter *interpreter;
	const struct store_request *request; /* the running request, or NULL */
	uint64_t required[8]; /* hashes of lists that my_require() has accepted for it */
	bool internal;
	bool compiles_no_write;	  /* the authorizer refuses changes of rows (rows/suppress.h) */
	struct classify *collect; /* the statement being prepared, or NULL */
	int refusal_code;	  /* why the authorizer refused; 0: it did not */
	char refusal[256];
	struct err rollback_cause; /* why SQLite has rolled back during this statement; or code 0 */
	uint32_t statement_ms_max, low_priority_ms;
	uint64_t deadline_us; /* of the statement that runs; 0: the first check sets it */
	bool timed_out;
	const atomic_bool *stop; /* set by another thread to stop the running statement; or NULL */
	const atomic_bool *over; /* the same, when the result is no longer needed */
	/* How long a request may occupy the writer; 0: no limit. The time counts from the first
	 * check: processor time, or ten times as much wall time. */
	uint32_t busy_ms_max;
	uint64_t busy_from_us, busy_cpu_from_us;
	bool busy_too_long;	 /* the statement was stopped for exceeding busy_ms_max */
	bool (*late)(void *ctx); /* called instead of reading the clock; or NULL */
	void *late_ctx;
	uint64_t replacements; /* replacing.h */
};

/* Starts SQLite with the settings for the whole process, as the first connection_open() does. They
 * have no effect if something else has started it before. Any thread. */
void connection_start_sqlite(void);

int connection_open(struct connection *c, const struct connection_options *o, struct err *e);
void connection_close(struct connection *c);
/* Keeps connection_close() from moving the WAL into the file, as the last connection would. */
void connection_keep_wal(struct connection *c);
/* Gives checksums to the file if it is still empty, and to the results of VACUUM. */
void connection_want_checksums(struct connection *c);
sqlite3_file *connection_file(struct connection *c);
/* Whether another file has taken its file's place. It then sees no more changes. */
bool connection_is_replaced(struct connection *c);

/* Turns the last failed call into an error with SQLite's own text. If a statement was aborted
 * because one that ran inside it has ended the transaction, this is that one's error. */
int connection_error(struct connection *c, struct err *e);

/* Runs the store's own SQL. */
int connection_exec(struct connection *c, const char *sql, struct err *e);
int connection_prepare(struct connection *c, const char *sql, sqlite3_stmt **ret_stmt,
		       struct err *e);
/* Steps a statement without rows to its end and resets it. */
int connection_finish(struct connection *c, sqlite3_stmt *stmt, struct err *e);
/* Returns one integer from a statement of one row and column; `none` if it has no row. */
int connection_int(struct connection *c, const char *sql, int64_t none, int64_t *ret_value,
		   struct err *e);

/* Appends a column's name, quoted. The three names of rowid stay bare, because SQLite could take
 * them for strings when quoted. */
void connection_append_name(sqlite3_str *sql, struct slice name);

/* A change expires all prepared statements, so the setting stays until a request needs the other.
 */
void connection_set_foreign_keys(struct connection *c, bool on);

/* Call when a client's request begins. It may occupy the writer for busy_ms_max. */
void connection_limit(struct connection *c, uint32_t busy_ms_max);
/* Whether the request has exceeded that time. SQLite also checks this during a statement. */
bool connection_is_late(struct connection *c);

/* Call when a client's statement begins. Its time counts from the first check of the clock. */
static inline void connection_start_clock(struct connection *c)
{
	c->deadline_us = 0;
	c->timed_out = false;
	c->refusal_code = c->rollback_cause.code = 0;
}

/* Whether the client's statement is late or was cancelled. */
bool connection_should_stop(struct connection *c);
/* Between statements that share a time limit: fails as one that was interrupted would. */
int connection_check_time(struct connection *c, struct err *e);

int connection_bind(sqlite3_stmt *stmt, int at, const struct value *v);

#endif
