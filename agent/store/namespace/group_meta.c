#include "agent/store/namespace/group_meta.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int read_dropped(struct group_meta *m, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(m->connection, &stmt, e, "SELECT id FROM dropped ORDER BY id");

	while (own_sql_next(m->connection, stmt, &code, e))
		if (ARRAY_GROW(m->dropped, m->dropped_n))
			m->dropped[m->dropped_n++] = (uint64_t)sqlite3_column_int64(stmt, 0);
		else
			code = err_set(e, ERR_NOMEM, "no memory for dropped namespaces");
	sqlite3_finalize(stmt);
	return code;
}

static int set_up(struct group_meta *m, uint32_t group, uint64_t *ret_durable, struct err *e)
{
	struct connection *c = m->connection;
	char sql[160];
	int64_t durable = 0, owner = 0;

	snprintf(sql, sizeof sql, "INSERT OR IGNORE INTO marks VALUES('group', %u), ('durable', 0)",
		 group);
	connection_want_checksums(c);
	if (connection_exec(c, "PRAGMA journal_mode=WAL", e) ||
	    connection_exec(c, "PRAGMA synchronous=FULL", e) ||
	    connection_exec(
		    c,
		    "BEGIN; CREATE TABLE IF NOT EXISTS marks(name TEXT PRIMARY KEY, value INTEGER) "
		    "WITHOUT ROWID",
		    e) ||
	    connection_exec(c, "CREATE TABLE IF NOT EXISTS dropped(id INTEGER PRIMARY KEY)", e) ||
	    connection_exec(c,
			    "CREATE TABLE IF NOT EXISTS copies(ns INTEGER PRIMARY KEY, applied, "
			    "agreed, damage, proven, entry, text)",
			    e) ||
	    connection_exec(c, sql, e) || connection_exec(c, "COMMIT", e) ||
	    connection_int(c, "SELECT value FROM marks WHERE name='group'", -1, &owner, e) ||
	    connection_int(c, "SELECT value FROM marks WHERE name='durable'", 0, &durable, e))
		return e->code;
	if (owner != (int64_t)group)
		return err_set(e, ERR_CORRUPT, "the directory belongs to group %lld, not %u",
			       (long long)owner, group);
	/* If the last process ended because a sync failed, what was just read may be only in the
	 * system's cache, and no later sync of the WAL would write it. So it is written again. */
	if (connection_exec(c, "PRAGMA wal_checkpoint(TRUNCATE)", e) && e->code != ERR_DISK_FULL)
		return e->code;
	*ret_durable = (uint64_t)durable;
	return read_dropped(m, e);
}

int group_meta_open(struct group_meta *m, const char *dir, const char *vfs, uint32_t group,
		    uint64_t *ret_durable, struct err *e)
{
	char path[4096];

	memset(m, 0, sizeof *m);
	snprintf(path, sizeof path, "%s/group.db", dir);
	struct connection_options o = {.path = path, .vfs = vfs, .statements_max = 8};
	m->connection = calloc(1, sizeof *m->connection);
	if (!m->connection)
		return err_set(e, ERR_NOMEM, "no memory to open %s", path);
	int code = connection_open(m->connection, &o, e);
	if (!code) {
		code = set_up(m, group, ret_durable, e);
		if (code)
			err_wrap(e, "%s", path);
	}
	if (code) {
		connection_close(m->connection);
		free(m->connection);
		free(m->dropped);
		m->dropped = NULL;
		return code;
	}
	pthread_mutex_init(&m->lock, NULL);
	return 0;
}

void group_meta_close(struct group_meta *m)
{
	connection_close(m->connection);
	free(m->connection);
	free(m->dropped);
	pthread_mutex_destroy(&m->lock);
}

static int save_record(struct connection *c, const struct copy_record *r, struct err *e)
{
	const struct value values[] = {
		value_int((int64_t)r->ns),
		value_int((int64_t)r->applied),
		value_int((int64_t)r->agreed),
		value_int(r->damage.kind),
		value_int(r->damage.proven),
		value_int((int64_t)r->damage.entry),
		value_text(slice_str(r->damage.text)),
	};

	return own_sql_run_kept(c, "REPLACE INTO copies VALUES(?, ?, ?, ?, ?, ?, ?)", values, e);
}

int group_meta_save(struct group_meta *m, uint64_t durable, const struct copy_record *records,
		    size_t n, struct err *e)
{
	pthread_mutex_lock(&m->lock);
	struct connection *c = m->connection;
	int code = connection_exec(c, "BEGIN IMMEDIATE", e);
	for (size_t i = 0; i < n && !code; i++)
		code = save_record(c, &records[i], e);
	if (!code && durable)
		code = own_sql_run(c, e, "UPDATE marks SET value=%lld WHERE name='durable'",
				   (long long)durable);
	if (!code)
		code = connection_exec(c, "COMMIT", e);
	if (!sqlite3_get_autocommit(c->db))
		connection_exec(c, "ROLLBACK", NULL);
	pthread_mutex_unlock(&m->lock);
	return code;
}

int group_meta_copies(struct group_meta *m,
		      int (*take)(void *ctx, const struct copy_record *r, struct err *e), void *ctx,
		      struct err *e)
{
	sqlite3_stmt *row = NULL;
	int code = own_sql_prepare(m->connection, &row, e, "SELECT * FROM copies");

	while (own_sql_next(m->connection, row, &code, e)) {
		const char *text = (const char *)sqlite3_column_text(row, 6);
		struct copy_record r = {
			.ns = (uint64_t)sqlite3_column_int64(row, 0),
			.applied = (uint64_t)sqlite3_column_int64(row, 1),
			.agreed = (uint64_t)sqlite3_column_int64(row, 2),
			.damage = {.kind = (enum damage_kind)sqlite3_column_int(row, 3),
				   .proven = sqlite3_column_int(row, 4),
				   .entry = (uint64_t)sqlite3_column_int64(row, 5)}};
		snprintf(r.damage.text, sizeof r.damage.text, "%s", text ? text : "");
		code = take(ctx, &r, e);
	}
	sqlite3_finalize(row);
	return code;
}

static size_t place_of(const struct group_meta *m, uint64_t ns)
{
	size_t low = 0, high = m->dropped_n;

	while (low < high) {
		size_t middle = (low + high) / 2;
		if (m->dropped[middle] < ns)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int group_meta_drop(struct group_meta *m, uint64_t ns, struct err *e)
{
	int code = 0;

	pthread_mutex_lock(&m->lock);
	size_t at = place_of(m, ns);
	if (at < m->dropped_n && m->dropped[at] == ns)
		goto out;
	code = ARRAY_GROW(m->dropped, m->dropped_n)
		       ? own_sql_run(m->connection, e, "INSERT OR IGNORE INTO dropped VALUES(%lld)",
				     (long long)ns)
		       : err_set(e, ERR_NOMEM, "no memory for dropped namespaces");
	if (code)
		goto out;
	memmove(m->dropped + at + 1, m->dropped + at, (m->dropped_n - at) * sizeof *m->dropped);
	m->dropped[at] = ns;
	m->dropped_n++;
out:
	pthread_mutex_unlock(&m->lock);
	return code;
}

bool group_meta_is_dropped(struct group_meta *m, uint64_t ns)
{
	pthread_mutex_lock(&m->lock);
	size_t at = place_of(m, ns);
	bool found = at < m->dropped_n && m->dropped[at] == ns;
	pthread_mutex_unlock(&m->lock);
	return found;
}

int group_meta_dropped(struct group_meta *m, uint64_t **ret_ids, size_t *ret_n, struct err *e)
{
	pthread_mutex_lock(&m->lock);
	size_t n = m->dropped_n;
	uint64_t *ids = malloc((n + 1) * sizeof *ids);
	if (ids && n)
		memcpy(ids, m->dropped, n * sizeof *ids);
	pthread_mutex_unlock(&m->lock);
	if (!ids)
		return err_set(e, ERR_NOMEM, "no memory for dropped namespaces");
	*ret_ids = ids;
	*ret_n = n;
	return 0;
}

/* Adds all ids or none, with one sync. */
static int add_dropped(struct group_meta *m, const uint64_t *dropped, size_t n, struct err *e)
{
	int code = connection_exec(m->connection, "BEGIN IMMEDIATE", e);

	for (size_t i = 0; i < n && !code; i++)
		code = group_meta_drop(m, dropped[i], e);
	return code ? code : connection_exec(m->connection, "COMMIT", e);
}

int group_meta_adopt(const char *dir, const char *vfs, uint32_t group, uint64_t durable,
		     const uint64_t *dropped, size_t dropped_n, struct err *e)
{
	struct group_meta m;
	uint64_t before = 0;
	int code = group_meta_open(&m, dir, vfs, group, &before, e);

	if (code)
		return code;
	if (before > durable)
		code = err_set(e, ERR_EXISTS, "%s already contains a store, at entry %llu", dir,
			       (unsigned long long)before);
	if (!code)
		code = add_dropped(&m, dropped, dropped_n, e);
	if (!code)
		code = group_meta_save(&m, durable, NULL, 0, e);
	group_meta_close(&m);
	return code;
}

int group_meta_move(struct group_meta *m, const char *dir, const char *vfs, uint32_t group,
		    uint64_t *ret_durable, struct err *e)
{
	struct group_meta next, before;
	uint64_t durable = 0;
	int code = group_meta_open(&next, dir, vfs, group, &durable, e);

	if (code)
		return code;
	/* Other threads may mark a namespace as dropped at any time, but not between reading the
	 * old ids and switching to the new file. */
	pthread_mutex_lock(&m->lock);
	code = add_dropped(&next, m->dropped, m->dropped_n, e);
	if (!code) {
		before = *m;
		m->connection = next.connection;
		m->dropped = next.dropped;
		m->dropped_n = next.dropped_n;
		next.connection = before.connection;
		next.dropped = before.dropped;
		next.dropped_n = before.dropped_n;
		*ret_durable = durable;
	}
	pthread_mutex_unlock(&m->lock);
	group_meta_close(&next);
	return code;
}
