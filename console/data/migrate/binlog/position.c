#include "console/data/migrate/binlog/position.h"

#include "console/data/migrate/binlog/fetch.h"
#include "console/data/migrate/relation.h"

#include <unistd.h>

#define LOCK_ATTEMPTS 10
#define UNKNOWN_VARIABLE 1193

int binlog_identify(struct remote *source, char ret_identity[MIGRATION_IDENTITY_SIZE],
		    struct err *e)
{
	struct remote_rows rows;
	int rc = remote_query(
		source, &rows, e,
		source->side->flavor == FLAVOR_MYSQL
			? "SELECT CONCAT('MySQL server ', @@server_uuid)"
			: "SELECT CONCAT('MariaDB server ', @@global.server_id, ' in ', "
			  "@@hostname, ':', @@datadir)");

	if (rc == 0)
		snprintf(ret_identity, MIGRATION_IDENTITY_SIZE, "%s", remote_text(&rows, 0, 0));
	remote_rows_done(&rows);
	return rc;
}

static int ask_end(struct remote *r, struct source_position *ret_at, struct err *e)
{
	bool renamed = r->side->flavor == FLAVOR_MYSQL && r->side->version >= 80200;
	struct remote_rows rows;
	int rc = remote_query(r, &rows, e,
			      renamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");

	*ret_at = (struct source_position){.file = binlog_file_number(remote_cell(&rows, 0, 0)),
					   .offset = remote_number(&rows, 0, 1)};
	remote_rows_done(&rows);
	return rc;
}

/* A stamp costs a connection, so the last one is reused while its file grows. If it is outdated,
 * the position is refused later. */
static int add_stamp(const struct side *server, struct source_position *at, struct err *e)
{
	static thread_local struct source_position last;
	static thread_local const struct side *last_server;

	if (server == last_server && at->file == last.file && at->offset >= last.offset)
		at->stamp = last.stamp;
	else if (at->file && binlog_fetch_stamp(server, at, e))
		return e->code;
	last = *at;
	last_server = server;
	return 0;
}

static void set_all(const struct migration *m, struct source_position at, struct positions *ret_all)
{
	*ret_all = (struct positions){0};
	for (size_t i = 0; i < m->databases_n; i++)
		ret_all->of[i] = at;
}

/* Waits until a Galera node has applied what the others have acknowledged. */
static int await_galera(struct remote *r, struct err *e)
{
	if (r->side->flavor != FLAVOR_MARIADB)
		return 0;
	int rc = remote_run(r, e, "SET STATEMENT wsrep_sync_wait = 1 FOR SELECT 1");
	return rc && e->detail.number != UNKNOWN_VARIABLE ? rc : 0;
}

int binlog_end(const struct migration *m, struct remote *source, struct positions *ret_end,
	       struct err *e)
{
	struct source_position at;

	if (await_galera(source, e) || ask_end(source, &at, e) || add_stamp(source->side, &at, e)) {
		if (e->code != ERR_AUTH || m->follows)
			return e->code;
		at = (struct source_position){0};
	}
	set_all(m, at, ret_end);
	return 0;
}

static int begin(struct remote *r, struct err *e)
{
	return remote_run(r, e,
			  "ROLLBACK; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; "
			  "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
}

static int lock_other_engines(const struct migration *m, struct err *e)
{
	if (m->locker && remote_run(m->locker, e, "%s", m->lock_sql))
		return err_wrap(e, "cannot lock the tables that are not InnoDB's");
	return 0;
}

static int put_table_locks(const struct migration *m, struct remote *r, struct buf *sql,
			   struct err *e)
{
	for (size_t i = 0; i < m->databases_n; i++) {
		struct remote_rows tables;
		if (relation_list(r, m->databases[i], &tables, e))
			return e->code;
		for (size_t k = 0; k < tables.n; k++)
			if (!m->locker ||
			    slice_is(remote_cell(&tables, k, LISTED_ENGINE), "InnoDB"))
				remote_format(sql, "%s %N.%N READ", sql->len ? "," : "LOCK TABLES",
					      m->databases[i],
					      remote_text(&tables, k, LISTED_NAME));
		remote_rows_done(&tables);
	}
	return buf_ok(sql) ? 0 : err_set(e, ERR_LIMIT, "there are too many tables to lock");
}

static int begin_with_table_locks(const struct migration *m, struct remote *source,
				  struct remote *locker, struct source_position *ret_at,
				  struct err *e)
{
	struct buf before, after;
	int rc = 0;

	buf_init(&before, REMOTE_SQL_BYTES_MAX);
	buf_init(&after, REMOTE_SQL_BYTES_MAX);
	if (put_table_locks(m, locker, &before, e) ||
	    (before.len && remote_run(locker, e, "%s", buf_str(&before))) ||
	    lock_other_engines(m, e) || begin(source, e) || ask_end(locker, ret_at, e) ||
	    remote_run(locker, e, "UNLOCK TABLES") || put_table_locks(m, locker, &after, e))
		rc = e->code;
	if (rc == ERR_NOT_FOUND || (rc == 0 && !slice_eq(buf_slice(&before), buf_slice(&after))))
		rc = err_set(e, ERR_BUSY, "tables are being created or dropped");
	buf_done(&before);
	buf_done(&after);
	return rc;
}

/* A flush blocks the tables of a running statement until that ends, even if the flush times out. */
static int begin_with_global_lock(const struct migration *m, struct remote *source,
				  struct remote *locker, struct source_position *ret_at,
				  struct err *e)
{
	uint64_t slow;

	if (remote_count(locker, &slow, e,
			 "SELECT COUNT(*) FROM information_schema.processlist "
			 "WHERE info IS NOT NULL AND time > 1 AND id <> CONNECTION_ID() "
			 "AND user <> 'system user'"))
		return e->code;
	if (slow)
		return err_set(e, ERR_BUSY, "a long statement is running");
	if (remote_run(locker, e, "FLUSH TABLES WITH READ LOCK") || lock_other_engines(m, e) ||
	    begin(source, e))
		return e->code;
	return ask_end(locker, ret_at, e);
}

/* Alternates between the two kinds of lock. ERR_AUTH: the user may take neither. */
static int begin_in_mysql(const struct migration *m, struct remote *source,
			  struct source_position *ret_at, struct err *e)
{
	bool denied[2] = {false, false};

	for (int i = 0; i < LOCK_ATTEMPTS && !cli_interrupted(); i++) {
		bool global = !denied[true] && (denied[false] || i % 2 == 0);
		struct remote locker;

		if (remote_open(&locker, source->side, NULL, e))
			return e->code;
		/* The server also releases the lock if this process hangs. */
		int rc = remote_run(&locker, e, "SET lock_wait_timeout = 1, wait_timeout = 5");
		if (rc == 0)
			rc = global ? begin_with_global_lock(m, source, &locker, ret_at, e)
				    : begin_with_table_locks(m, source, &locker, ret_at, e);
		remote_close(&locker);
		if (rc && m->locker && remote_run(m->locker, e, "UNLOCK TABLES"))
			return e->code;
		if (rc == ERR_BUSY || rc == ERR_CONFLICT)
			sleep(1);
		else if (rc != ERR_AUTH)
			return rc;
		else if (denied[!global])
			return err_wrap(e, "a snapshot needs the privilege RELOAD or LOCK TABLES");
		else
			denied[global] = true;
	}
	return err_set(e, ERR_BUSY,
		       "%s: long statements or transactions prevent the brief lock for a snapshot; "
		       "try again when they have ended",
		       source->side->name);
}

/* All sessions report these variables through one buffer, so a concurrent SHOW STATUS can falsify
 * them. They are read until they repeat. */
static int begin_in_mariadb(struct remote *source, struct source_position *ret_at, struct err *e)
{
	struct source_position last = {0};

	if (begin(source, e))
		return e->code;
	for (int i = 0, repeats = 0; i < 100; i++, last = *ret_at) {
		struct remote_rows rows;
		if (remote_query(source, &rows, e, "SHOW STATUS LIKE 'binlog_snapshot_%%'"))
			return e->code;
		*ret_at = (struct source_position){
			.file = binlog_file_number(remote_cell(&rows, 0, 1)),
			.offset = remote_number(&rows, 1, 1)};
		remote_rows_done(&rows);
		repeats = position_compare(*ret_at, last) ? 0 : repeats + 1;
		if (repeats == 3)
			return 0;
	}
	return err_set(e, ERR_BUSY, "%s reports no stable position for a snapshot; try again",
		       source->side->name);
}

int binlog_snapshot(const struct migration *m, struct remote *source, struct positions *ret_at,
		    struct err *e)
{
	struct source_position at = {0};

	if (binlog_end(m, source, ret_at, e))
		return e->code;
	if ((!ret_at->of[0].file || source->side->flavor != FLAVOR_MYSQL) &&
	    lock_other_engines(m, e))
		return e->code;
	if (!ret_at->of[0].file)
		return begin(source, e);
	int rc = source->side->flavor == FLAVOR_MYSQL ? begin_in_mysql(m, source, &at, e)
						      : begin_in_mariadb(source, &at, e);
	if (rc == 0) {
		rc = add_stamp(source->side, &at, e);
	} else if (rc == ERR_AUTH && !m->follows) {
		at = (struct source_position){0};
		rc = lock_other_engines(m, e) ? e->code : begin(source, e);
	}
	set_all(m, at, ret_at);
	return rc;
}
