#include "agent/store/fs/session.h"

#include "agent/store/fs/inode.h"

#include <errno.h>
#include <fcntl.h>

#define MS_NS 1000000LL
#define SILENCE_NS (FS_SILENCE_MS * MS_NS)
#define WATCH_EVERY_NS (SILENCE_NS / 6)
#define READER_ROWS_MAX 50000

int fsdb_session_check(struct fsdb_work *w, uint64_t session)
{
	sqlite3_stmt *stmt;

	if (session && session == w->session)
		return 0;
	int got = session ? fsdb_ask(w, FSDB_SESSION_GET, &stmt, WITH(num(session))) : 0;
	if (got <= 0)
		return got ? got : ESTALE;
	bool of_reader = sqlite3_column_int64(stmt, 0) < 0;
	fsdb_end(stmt);
	if (of_reader != w->reader)
		return ESTALE;
	w->session = session;
	return 0;
}

bool fsdb_reader_may(const struct fs_op *op)
{
	if (op->verb == FS_LOCK || op->verb == FS_LOCK_WAIT)
		return op->mode == F_RDLCK || op->mode == F_UNLCK;
	return !fs_writes(op->verb) || op->verb == FS_JOIN_READER || op->verb == FS_BEAT ||
	       op->verb == FS_LEAVE;
}

int fsdb_reader_check_space(struct fsdb_work *w, const struct fs_op *op)
{
	/* Unlocking a range can split a lock. */
	bool grows = op->verb == FS_JOIN_READER ||
		     ((op->verb == FS_LOCK || op->verb == FS_LOCK_WAIT) && op->mode != F_UNLCK) ||
		     (op->verb == FS_LOCK && op->offset && op->length);
	int64_t rows = 0;

	if (!w->reader || !grows || w->reader_has_space)
		return 0;
	int code = connection_int(
		w->c, "SELECT (SELECT count(*) FROM fs_lock)+(SELECT count(*) FROM fs_session)", 0,
		&rows, w->e);
	if (code || rows >= READER_ROWS_MAX)
		return code ? code : ENOLCK;
	w->reader_has_space = true;
	return 0;
}

/* Sessions are numbered by the time in ms: when a backup is restored beside its original, new
 * sessions of the two get different numbers, and so do their chunks. */
int fsdb_session_join(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	uint64_t process = op->length & INT64_MAX;
	int64_t last, session = w->now_ns / MS_NS;
	int code = fsdb_super(w, FSDB_LAST_SESSION, &last);

	if (op->name.n > FS_NAME_MAX || op->to_name.n > FS_PATH_MAX)
		return ENAMETOOLONG;
	if (session <= last)
		session = last + 1;
	if (!code)
		code = fsdb_super_set(w, FSDB_LAST_SESSION, session);
	reply->number = (uint64_t)session;
	return code ? code
		    : fsdb_do(w, FSDB_SESSION_ADD,
			      WITH(num(reply->number), bytes(op->name), bytes(op->to_name),
				   num(w->reader ? ~process : process), num((uint64_t)w->now_ns)));
}

int fsdb_session_beat(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int code = fsdb_session_check(w, op->session);

	(void)reply;
	return code ? code
		    : fsdb_do(w, FSDB_SESSION_BEAT,
			      WITH(num(op->session), num((uint64_t)w->now_ns)));
}

static int end(struct fsdb_work *w, uint64_t session)
{
	sqlite3_stmt *stmt;
	int code = fsdb_do(w, FSDB_SESSION_DROP, WITH(num(session))), got = 0;

	w->session = 0;
	if (!code)
		code = fsdb_do(w, FSDB_LOCKS_DROP_OF, WITH(num(session)));
	while (!code && (got = fsdb_ask(w, FSDB_HELD_BY, &stmt, WITH(num(session)))) > 0) {
		uint64_t ino = (uint64_t)sqlite3_column_int64(stmt, 0);
		fsdb_end(stmt);
		code = fsdb_inode_let_go(w, ino, session);
	}
	return code ? code : got;
}

int fsdb_session_leave(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int code = fsdb_session_check(w, op->session);

	(void)reply;
	return code ? code : end(w, op->session);
}

int fsdb_session_numbers(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int64_t next;
	int code = fsdb_session_check(w, op->session);

	if (!code)
		code = fsdb_super(w, FSDB_NEXT_INODE, &next);
	if (code)
		return code;
	reply->number = (uint64_t)next;
	w->next_inode = (uint64_t)next + FS_NUMBERS;
	return fsdb_super_set(w, FSDB_NEXT_INODE, next + FS_NUMBERS);
}

int fsdb_session_release(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int code = fsdb_session_check(w, op->session);

	(void)reply;
	return code ? code : fsdb_inode_let_go(w, op->ino, op->session);
}

/* Sessions cannot reach a cluster that is down, so their timeout counts from when it came back.
 * *ret_limit: sessions not seen since this time have expired. */
static int watch(struct fsdb_work *w, int64_t *ret_limit)
{
	int64_t watched = 0, resumed = 0;
	int code = fsdb_super(w, FSDB_WATCHED, &watched);

	if (!code)
		code = fsdb_super(w, FSDB_RESUMED, &resumed);
	if (!code && w->now_ns - watched > SILENCE_NS) {
		resumed = w->now_ns;
		code = fsdb_super_set(w, FSDB_RESUMED, resumed);
	}
	if (!code && w->now_ns - watched > WATCH_EVERY_NS)
		code = fsdb_super_set(w, FSDB_WATCHED, w->now_ns);
	*ret_limit = w->now_ns - resumed > SILENCE_NS ? w->now_ns - SILENCE_NS : 0;
	return code;
}

int fsdb_session_expire(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	sqlite3_stmt *stmt;
	int64_t limit = 0;
	int code = fsdb_inode_bury(w);
	int got = code ? code : fsdb_ask(w, FSDB_SESSIONS, &stmt, WITH_NOTHING);

	(void)op;
	if (got <= 0)
		return got;
	fsdb_end(stmt);
	code = watch(w, &limit);
	while (!code &&
	       (got = fsdb_ask(w, FSDB_SESSIONS_SILENT, &stmt, WITH(num((uint64_t)limit)))) > 0) {
		uint64_t session = (uint64_t)sqlite3_column_int64(stmt, 0);
		fsdb_end(stmt);
		code = end(w, session);
		reply->number++;
	}
	return code ? code : got;
}

int fsdb_session_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_SESSIONS, &stmt, WITH_NOTHING);

	(void)op;
	(void)reply;
	for (; got > 0; got = fsdb_next(w, stmt)) {
		int64_t process = sqlite3_column_int64(stmt, 3);
		struct fs_session s = {
			.session = (uint64_t)sqlite3_column_int64(stmt, 0),
			.host = fsdb_blob(stmt, 1),
			.mount_point = fsdb_blob(stmt, 2),
			.process = (uint64_t)(process < 0 ? ~process : process),
			.seen_ns = sqlite3_column_int64(stmt, 4),
		};
		fs_session_put(w->data, &s);
	}
	return got;
}
