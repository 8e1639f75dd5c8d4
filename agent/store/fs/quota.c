#include "agent/store/fs/quota.h"

#include "agent/store/fs/chunk_row.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>

#define FILE_ROW_BYTES 512
#define SMALL_ROW_BYTES 64

static atomic_bool disks_full, asked;

void quota_set_disks_full(bool full)
{
	atomic_store(&disks_full, full);
}

bool quota_was_asked(void)
{
	return atomic_exchange(&asked, false);
}

/* Removing files does not shrink the database, but its free pages can be used again. */
static int check_free_pages(struct fsdb_work *w)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_DATABASE_BYTES, &stmt, WITH_NOTHING);

	if (got <= 0)
		return got;
	w->quota.disks_full = sqlite3_column_int64(stmt, 1) < FS_REQUEST_BYTES_MAX;
	fsdb_end(stmt);
	return 0;
}

static int load(struct fsdb_work *w)
{
	struct fsdb_quota *q = &w->quota;
	int64_t hours = 0;

	atomic_store(&asked, true);
	*q = (struct fsdb_quota){.loaded = true, .disks_full = atomic_load(&disks_full)};
	int code = fsdb_super(w, FSDB_QUOTA, &q->limit_bytes);
	if (!code && q->disks_full)
		code = check_free_pages(w);
	if (code || !(q->limit_bytes || q->disks_full))
		return code;
	code = fsdb_super(w, FSDB_USED, &q->used_bytes);
	if (!code)
		code = fsdb_super(w, FSDB_TRASH_HOURS, &hours);
	if (!code)
		code = fsdb_super(w, FSDB_PURGED, &q->free_until_ns);
	if (hours == 0)
		q->free_until_ns = INT64_MAX;
	return code;
}

int quota_finish(struct fsdb_work *w)
{
	const struct fsdb_quota *q = &w->quota;

	return q->changed && q->limit_bytes ? fsdb_super_set(w, FSDB_USED, q->used_bytes) : 0;
}

/* --- the cost of changed rows; FSDB_COUNT_USED is the same in SQL --- */

struct quota_change {
	const struct fsdb_quota *quota;
	int64_t bytes;
	struct buf chunks; /* ids of the new ones */
};

/* A row before or after a change. */
struct quota_row {
	sqlite3 *db;
	int (*get)(sqlite3 *db, int column, sqlite3_value **ret_value);
};

static int64_t number(struct quota_row r, int column)
{
	sqlite3_value *v = NULL;

	return r.get(r.db, column, &v) == SQLITE_OK ? sqlite3_value_int64(v) : 0;
}

static int64_t length(struct quota_row r, int column)
{
	sqlite3_value *v = NULL;

	return r.get(r.db, column, &v) == SQLITE_OK ? sqlite3_value_bytes(v) : 0;
}

/* Column numbers follow schema/fs_format.h. */
static int64_t cost(const struct fsdb_quota *q, const char *table, struct quota_row r)
{
	if (strcmp(table, "fs_inode") == 0)
		return FILE_ROW_BYTES + length(r, 14);
	if (strcmp(table, "fs_dentry") == 0)
		return FILE_ROW_BYTES;
	if (strcmp(table, "fs_inline") == 0)
		return length(r, 1);
	if (strcmp(table, "fs_xattr") == 0)
		return SMALL_ROW_BYTES + length(r, 1) + length(r, 2);
	if (strcmp(table, "fs_piece") == 0)
		return SMALL_ROW_BYTES;
	if (strcmp(table, "fs_chunk") != 0 || number(r, 2) == 0)
		return 0;
	bool kept = number(r, 4) > 0 || number(r, 5) > q->free_until_ns;
	return kept ? (int64_t)chunk_disk_bytes((uint64_t)number(r, 2)) : 0;
}

static void on_row(void *ctx, sqlite3 *db, int op, const char *table)
{
	const struct quota_row before = {db, sqlite3_preupdate_old},
			       after = {db, sqlite3_preupdate_new};
	struct quota_change *c = ctx;

	if (op != SQLITE_INSERT)
		c->bytes -= cost(c->quota, table, before);
	if (op != SQLITE_DELETE)
		c->bytes += cost(c->quota, table, after);
	if (op == SQLITE_INSERT && strcmp(table, "fs_chunk") == 0)
		fs_id_put(&c->chunks, (uint64_t)number(after, 0), (uint64_t)number(after, 1));
}

/* --- operations within the limits --- */

static int refusal(const struct fsdb_quota *q, int64_t more_bytes)
{
	if (more_bytes <= 0)
		return 0;
	if (q->limit_bytes && more_bytes > q->limit_bytes - q->used_bytes)
		return EDQUOT;
	return q->disks_full ? ENOSPC : 0;
}

static int run_limited(struct fsdb_work *w, struct capture *k, quota_verb *verb,
		       const struct fs_op *op, struct fs_reply *reply)
{
	struct capture_mark mark = capture_mark(k);
	struct quota_change c = {.quota = &w->quota};
	int code = fsdb_do(w, FSDB_SAVEPOINT, WITH_NOTHING);

	if (code)
		return code;
	buf_init(&c.chunks, FS_REQUEST_BYTES_MAX);
	k->observe = on_row;
	k->observe_ctx = &c;
	int result = verb(w, op, reply);
	k->observe = NULL;
	k->observe_ctx = NULL;
	int refused = result ? 0 : refusal(&w->quota, c.bytes);
	if (refused) {
		code = fsdb_do(w, FSDB_ROLLBACK, WITH_NOTHING);
		capture_cut(k, mark);
		w->next_inode = 0;
		*reply = (struct fs_reply){0};
	} else {
		w->quota.used_bytes += c.bytes;
		w->quota.changed |= c.bytes != 0;
	}
	/* After an error the whole request is undone, and this savepoint with it. */
	if (!code && result >= 0)
		code = fsdb_do(w, FSDB_RELEASE, WITH_NOTHING);
	if (!code && refused == EDQUOT)
		code = chunk_row_refuse(w, buf_slice(&c.chunks));
	buf_done(&c.chunks);
	return code ? code : refused ? refused : result;
}

int quota_run(struct fsdb_work *w, struct capture *k, quota_verb *verb, const struct fs_op *op,
	      struct fs_reply *reply)
{
	int code = w->quota.loaded ? 0 : load(w);

	if (code)
		return code;
	return w->quota.limit_bytes || w->quota.disks_full ? run_limited(w, k, verb, op, reply)
							   : verb(w, op, reply);
}

/* --- settings --- */

static int recount(struct fsdb_work *w)
{
	struct fsdb_quota *q = &w->quota;
	sqlite3_stmt *stmt;
	int code = load(w);

	if (code || !q->limit_bytes)
		return code;
	int got = fsdb_ask(w, FSDB_COUNT_USED, &stmt,
			   WITH(num(FILE_ROW_BYTES), num(SMALL_ROW_BYTES),
				num((uint64_t)q->free_until_ns), num(CHUNK_PAGE_BYTES)));
	if (got <= 0)
		return got;
	q->used_bytes = sqlite3_column_int64(stmt, 0);
	q->changed = true;
	fsdb_end(stmt);
	return 0;
}

int quota_configure(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int64_t expired_ns = 0;
	int code = 0;

	(void)reply;
	if (op->number > FS_TRASH_HOURS_MAX || op->length > INT64_MAX)
		return EINVAL;
	if (op->has & FS_HAS_NUMBER) {
		/* What has expired may be deleted already; a longer period must not revive it. */
		code = chunk_row_expired_ns(w, &expired_ns);
		if (!code)
			code = fsdb_super_set(w, FSDB_PURGED, expired_ns);
		if (!code)
			code = fsdb_super_set(w, FSDB_TRASH_HOURS, (int64_t)op->number);
	}
	if (!code && op->has & FS_HAS_LENGTH)
		code = fsdb_super_set(w, FSDB_QUOTA, (int64_t)op->length);
	return code ? code : recount(w);
}

int quota_purge(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int code = fsdb_super_set(w, FSDB_PURGED, w->now_ns);

	(void)op, (void)reply;
	return code ? code : recount(w);
}
