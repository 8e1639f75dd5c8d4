#include "agent/store/fs/run_files.h"

#include "agent/store/fs/attribute.h"
#include "agent/store/fs/body.h"
#include "agent/store/fs/chunk_row.h"
#include "agent/store/fs/compaction.h"
#include "agent/store/fs/info.h"
#include "agent/store/fs/lock.h"
#include "agent/store/fs/quota.h"
#include "agent/store/fs/session.h"
#include "agent/store/fs/tree.h"
#include "agent/store/run/read_only.h"
#include "agent/store/run/retry.h"
#include "agent/store/schema/fs_format.h"
#include "agent/store/sqlite/needs.h"
#include "common/clock.h"
#include "common/proto/own_tables.h"
#include "common/proto/privileges.h"

#include <errno.h>
#include <stdlib.h>

typedef int verb(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* FS_PROBE has nothing to do here: the agent has already checked the feature level. */
static int probe(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	(void)w, (void)op, (void)reply;
	return 0;
}

static int expire(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	int code = chunk_row_sweep(w);

	return code ? code : fsdb_session_expire(w, op, reply);
}

static verb *const verbs[] = {
	[FS_FIND] = tree_find,
	[FS_WALK] = tree_walk,
	[FS_STAT] = tree_stat,
	[FS_LIST] = tree_list,
	[FS_MAP] = body_map,
	[FS_XATTR_GET] = attribute_x_get,
	[FS_XATTR_LIST] = attribute_x_list,
	[FS_LOCK_TEST] = lock_test,
	[FS_INFO] = info_get,
	[FS_CHUNKS] = chunk_row_list,
	[FS_CHUNKS_KNOWN] = chunk_row_known,
	[FS_SESSIONS] = fsdb_session_list,
	[FS_PROBE] = probe,
	[FS_LOCK_FIND] = lock_find,
	[FS_FRAGMENTS] = compaction_find,
	[FS_MAKE] = tree_make,
	[FS_WRITE] = body_write,
	[FS_SET] = attribute_set,
	[FS_PUNCH] = body_punch,
	[FS_GROW] = body_grow,
	[FS_LINK] = tree_link,
	[FS_REMOVE] = tree_remove,
	[FS_RENAME] = tree_rename,
	[FS_RELEASE] = fsdb_session_release,
	[FS_XATTR_SET] = attribute_x_set,
	[FS_XATTR_DROP] = attribute_x_drop,
	[FS_LOCK] = lock_change,
	[FS_JOIN] = fsdb_session_join,
	[FS_BEAT] = fsdb_session_beat,
	[FS_LEAVE] = fsdb_session_leave,
	[FS_NUMBERS_TAKE] = fsdb_session_numbers,
	[FS_GIVE_UP] = chunk_row_give_up,
	[FS_LOCK_WAIT] = lock_wait,
	[FS_JOIN_READER] = fsdb_session_join,
	[FS_PATCH] = body_patch,
	[FS_APPEND] = body_append,
	[FS_MAKE_UNNAMED] = tree_make_unnamed,
	[FS_CONFIGURE] = quota_configure,
	[FS_PURGE] = quota_purge,
	[FS_EXPIRE] = expire,
	[FS_COPY] = chunk_row_copy,
	[FS_FORGET] = chunk_row_forget,
	[FS_COMPACT] = compaction_replace,
};

/* --- FS_FORMAT --- */

static int make_tables(struct run *run, struct err *e)
{
	static const char *const texts[] = {FSDB_TABLES, FSDB_VIEW};
	int code = 0;

	run->ns->capture.mode = CAPTURE_OFF;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0] && !code; i++) {
		code = connection_exec(run->c, texts[i], e);
		if (!code)
			capture_text(&run->ns->capture, slice_str(texts[i]));
	}
	run_schema_changed(run, slice_str(""));
	if (!code)
		code = schema_load(&run->ns->schema, e);
	run->ns->capture.mode = CAPTURE_ROWS;
	return code;
}

static int fill(struct fsdb_work *w, const struct fs_op *op)
{
	struct stored_inode root = {.a = {.ino = FS_ROOT,
					  .mode = S_IFDIR | (op->mode & 07777),
					  .uid = op->uid,
					  .gid = op->gid,
					  .nlink = 2,
					  .generation = 1,
					  .parent = FS_ROOT,
					  .atime_ns = w->now_ns,
					  .mtime_ns = w->now_ns,
					  .ctime_ns = w->now_ns}};
	int64_t values[] = {
		[FSDB_FORMAT] = 1,
		[FSDB_COPIES] = op->length ? (int64_t)op->length : 2,
		[FSDB_TRASH_HOURS] = (int64_t)op->number,
		[FSDB_VOLUME] = 0,
		/* Above the numbers of a dropped file system that may still be mounted. */
		[FSDB_NEXT_INODE] = FS_ROOT + 1 + w->now_ns / 1000,
	};
	int code = 0;

	sqlite3_randomness(sizeof values[0], &values[FSDB_VOLUME]);
	for (int key = FSDB_FORMAT; key <= FSDB_NEXT_INODE && !code; key++)
		code = fsdb_super_set(w, (enum fsdb_key)key, values[key]);
	return code ? code : fsdb_inode_add(w, &root, slice_of(NULL, 0));
}

static int format(struct run *run, struct fsdb_work *w, const struct fs_op *op)
{
	int64_t others = 0;
	int code = connection_int(run->c, "SELECT count(*) FROM sqlite_schema WHERE " NOT_OWN_NAME,
				  0, &others, w->e);

	if (code)
		return code;
	if (run->ns->schema.files)
		return EEXIST;
	if (others)
		return ENOTEMPTY;
	if (op->length > FS_COPIES_MAX || op->number > FS_TRASH_HOURS_MAX)
		return EINVAL;
	code = make_tables(run, w->e);
	return code ? code : fill(w, op);
}

/* --- requests --- */

/* Operations on files insert, change and delete rows, and some create tables. */
#define FILES_WRITING                                                                \
	(PRIVILEGE_SELECT | PRIVILEGE_INSERT | PRIVILEGE_UPDATE | PRIVILEGE_DELETE | \
	 PRIVILEGE_CREATE)

struct fs_request_survey {
	bool writes;
	uint32_t needs;	  /* privileges */
	uint64_t session; /* of the last FS_WRITE */
};

/* Reads all operations once, before any is done. */
static int check_ops(struct slice ops, struct fs_request_survey *ret_survey, struct err *e)
{
	struct rd r = rd_of(ops);
	struct fs_op op;
	uint32_t n = 0, full = 0;
	struct fs_request_survey s = {.needs = PRIVILEGE_SELECT};

	while (fs_op_next(&r, &op)) {
		if (op.verb != FS_FORMAT &&
		    (op.verb >= sizeof verbs / sizeof verbs[0] || !verbs[op.verb]))
			return err_set(e, ERR_UNSUPPORTED, "unknown file operation %u",
				       (unsigned)op.verb);
		s.writes |= fs_writes(op.verb);
		s.needs |= fsdb_reader_may(&op) ? 0 : FILES_WRITING;
		s.session = op.verb == FS_WRITE ? op.session : s.session;
		n++;
		full += !(op.flags & FS_BRIEF);
	}
	if (r.bad || !n)
		return err_set(e, ERR_INVALID, "the file operations are malformed");
	if (n > FS_OPS_MAX || ops.n > FS_REQUEST_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "at most %u file operations and %u bytes in a request",
			       FS_OPS_MAX, FS_REQUEST_BYTES_MAX);
	if (s.writes && n > FS_FULL_OPS_MAX && full)
		return err_set(e, ERR_INVALID,
			       "more than %u file operations that include writes require FS_BRIEF",
			       FS_FULL_OPS_MAX);
	*ret_survey = s;
	return 0;
}

static int run_verb(struct run *run, struct fsdb_work *w, const struct fs_op *op,
		    struct fs_reply *reply)
{
	if (op->verb == FS_FORMAT)
		return format(run, w, op);
	if (run->ns && !run->ns->schema.files)
		return fsdb_missing(w->e);
	/* Mounts of 0.2.0 send a buffered create or truncate with FS_WRITE, but without a session.
	 */
	uint64_t session = op->session ? op->session : w->write_session;
	int code = fs_writes(op->verb) && session ? fsdb_session_check(w, session) : 0;
	if (!code)
		code = fsdb_reader_check_space(w, op);
	if (code || !fs_writes(op->verb))
		return code ? code : verbs[op->verb](w, op, reply);
	return quota_run(w, &run->ns->capture, verbs[op->verb], op, reply);
}

/* *error: of the operation before it, and then of this one. */
static int run_op(struct run *run, struct fsdb_work *w, const struct fs_op *op, int *error,
		  struct buf *replies)
{
	struct fs_reply reply = {0};
	bool off = op->flags & FS_AFTER && *error;

	buf_clear(w->data);
	int code = off ? ECANCELED : run_verb(run, w, op, &reply);
	*error = code;
	if (code < 0)
		return code;
	/* FS_WALK reports the directory in which a name is missing. */
	if (code)
		reply = (struct fs_reply){.error = code, .number = reply.number};
	else
		reply.data = buf_slice(w->data);
	if (op->flags & FS_BRIEF)
		reply = (struct fs_reply){.error = code};
	fs_reply_put(replies, &reply);
	return buf_ok(w->data) && buf_ok(replies)
		       ? 0
		       : err_set(w->e, ERR_LIMIT,
				 "the response to the file operations is too large");
}

static int run_ops(struct run *run, struct slice ops, const struct fs_request_survey *s,
		   struct buf *replies, struct err *e)
{
	struct connection *c = run->c;
	struct rd r = rd_of(ops);
	struct fs_op op;
	struct buf data;
	int code = 0, error = 0;

	if (!c->fsdb && !(c->fsdb = calloc(1, sizeof *c->fsdb)))
		return err_set(e, ERR_NOMEM, "no memory for file operations");
	c->free_fsdb = fsdb_free;
	struct fsdb_work w = {.c = c, .db = c->fsdb, .e = e, .data = &data};
	w.reader = run->r->sql->denied & FILES_WRITING;
	w.write_session = s->session;
	w.now_ns = (int64_t)(run->ns ? run->ns->hlc_us : clock_wall_us()) * 1000;
	buf_init(&data, replies->max);
	c->internal = true;
	if (run->ns)
		run->ns->capture.mode = CAPTURE_ROWS;
	while (!code && fs_op_next(&r, &op))
		code = run_op(run, &w, &op, &error, replies);
	if (!code)
		code = quota_finish(&w);
	if (run->ns) {
		run->ns->capture.mode = CAPTURE_OFF;
		if (!code)
			code = capture_check(&run->ns->capture, e);
	}
	c->internal = false;
	buf_done(&data);
	return code;
}

static void put_result(struct run *run, struct slice replies)
{
	struct buf *b = &run->r->results;
	struct value v = value_blob(replies);
	struct sql_rows_writer w;

	sql_rows_begin(&w, b, 1);
	sql_rows_column(&w, "replies", "BLOB");
	value_put(b, &v);
	sql_rows_end(&w, 1, false);
	run->r->results_n++;
	run->files = true;
}

int files_run(struct run *run, const struct sql_statement *q, struct err *e)
{
	const struct sql_request *sql = run->r->sql;
	struct rd params = q->params;
	struct value ops = q->params_n == 1 ? value_get(&params) : value_null();
	struct buf replies;
	struct fs_request_survey s = {0};

	if (ops.type != VALUE_BLOB || !rd_end(&params) || sql->step != SQL_STEP_NONE || sql->flags)
		return err_set(e, ERR_INVALID,
			       "FILES is an internal statement for file operations and takes a "
			       "blob (drover-formats(7)); use 'drover fs'");
	int code = check_ops(ops.s, &s, e);
	if (!code)
		code = needs_refuse(s.needs, sql->denied, e);
	if (code)
		return code;
	if (s.writes && !run->ns) {
		run->writes = true;
		return 0;
	}
	if (s.writes)
		code = run->r->read_only ? read_only_refuse(sql->namespace, e)
					 : run_write_ready(run, e);
	if (code)
		return code;
	buf_init(&replies, run->r->results.max);
	code = run_ops(run, ops.s, &s, &replies, e);
	if (!code)
		put_result(run, buf_slice(&replies));
	buf_done(&replies);
	if (!code && s.writes && run->r->results.len > RETRY_BYTES_MAX)
		code = err_set(e, ERR_LIMIT,
			       "the replies to file operations that write must fit in %u bytes; "
			       "send reads in separate requests",
			       RETRY_BYTES_MAX);
	return code;
}
