#include "agent/store/fs/lock.h"

#include "agent/store/fs/session.h"

#include <errno.h>
#include <fcntl.h>

#define AT_ONCE 64
#define SEARCH_WAITS_MAX 1000

struct lock_range {
	uint64_t start, stop; /* the last byte */
	bool exclusive;
};

static int get_range(const struct fs_op *op, struct lock_range *ret)
{
	bool whole = op->flags & FS_FLOCK;

	if (op->mode != F_RDLCK && op->mode != F_WRLCK && op->mode != F_UNLCK)
		return EINVAL;
	if (!whole && (op->offset > INT64_MAX || op->length > INT64_MAX))
		return EINVAL;
	ret->start = whole ? 0 : op->offset;
	ret->stop = whole || !op->length || op->length - 1 > INT64_MAX - op->offset
			    ? INT64_MAX
			    : op->offset + op->length - 1;
	ret->exclusive = op->mode == F_WRLCK;
	return 0;
}

/* Finds the first lock of any owner that overlaps the range; returns as fsdb_ask. */
static int first_lock(struct fsdb_work *w, const struct fs_op *op, const struct lock_range *r,
		      sqlite3_stmt **ret_stmt)
{
	return fsdb_ask(
		w, FSDB_LOCKS, ret_stmt,
		WITH(num(op->ino), num(op->flags & FS_FLOCK ? 1 : 0), num(r->start), num(r->stop)));
}

static bool is_own(sqlite3_stmt *stmt, const struct fs_op *op)
{
	return (uint64_t)sqlite3_column_int64(stmt, 0) == op->session &&
	       (uint64_t)sqlite3_column_int64(stmt, 1) == op->number;
}

static struct lock_range range_of(sqlite3_stmt *stmt)
{
	return (struct lock_range){(uint64_t)sqlite3_column_int64(stmt, 2),
				   (uint64_t)sqlite3_column_int64(stmt, 3),
				   sqlite3_column_int64(stmt, 4) != 0};
}

/* EAGAIN: another owner holds a conflicting lock, which is stored in *ret_lock. */
static int check_others(struct fsdb_work *w, const struct fs_op *op, const struct lock_range *r,
			struct fs_lock *ret_lock)
{
	sqlite3_stmt *stmt;
	int got = first_lock(w, op, r, &stmt);

	while (got > 0 && (is_own(stmt, op) || !(r->exclusive || range_of(stmt).exclusive)))
		got = fsdb_next(w, stmt);
	if (got <= 0)
		return got;
	struct lock_range k = range_of(stmt);
	*ret_lock = (struct fs_lock){.session = (uint64_t)sqlite3_column_int64(stmt, 0),
				     .owner = (uint64_t)sqlite3_column_int64(stmt, 1),
				     .offset = k.start,
				     .length = k.stop == INT64_MAX ? 0 : k.stop - k.start + 1,
				     .exclusive = k.exclusive};
	fsdb_end(stmt);
	return EAGAIN;
}

/* Reads the owner's locks that touch the range, at most AT_ONCE. */
static int read_own(struct fsdb_work *w, const struct fs_op *op, const struct lock_range *r,
		    struct lock_range *ret_locks, unsigned *ret_n)
{
	sqlite3_stmt *stmt;
	unsigned n = 0;
	int got = first_lock(w, op, r, &stmt);

	for (; got > 0 && n < AT_ONCE; got = fsdb_next(w, stmt)) {
		if (is_own(stmt, op))
			ret_locks[n++] = range_of(stmt);
	}
	if (got > 0)
		fsdb_end(stmt);
	*ret_n = n;
	return got < 0 ? got : 0;
}

static int test(struct fsdb_work *w, const struct fs_op *op, struct fs_lock *ret_lock)
{
	struct lock_range r;
	int code = get_range(op, &r);

	return code || op->mode == F_UNLCK ? code : check_others(w, op, &r, ret_lock);
}

int lock_test(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct fs_lock other;

	(void)reply;
	return test(w, op, &other);
}

int lock_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct fs_lock other;
	int code = test(w, op, &other);

	(void)reply;
	if (code != EAGAIN)
		return code;
	fs_lock_put(w->data, &other);
	return 0;
}

static int drop(struct fsdb_work *w, const struct fs_op *op, uint64_t start)
{
	return fsdb_do(w, FSDB_LOCK_DROP,
		       WITH(num(op->ino), num(op->flags & FS_FLOCK ? 1 : 0), num(op->session),
			    num(op->number), num(start)));
}

static int add(struct fsdb_work *w, const struct fs_op *op, uint64_t start, uint64_t stop,
	       bool exclusive)
{
	return fsdb_do(w, FSDB_LOCK_ADD,
		       WITH(num(op->ino), num(op->flags & FS_FLOCK ? 1 : 0), num(op->session),
			    num(op->number), num(start), num(stop), num(exclusive)));
}

/* Takes the range out of the owner's locks. */
static int release(struct fsdb_work *w, const struct fs_op *op, const struct lock_range *r)
{
	struct lock_range locks[AT_ONCE];
	unsigned n = AT_ONCE;
	int code = 0;

	while (!code && n == AT_ONCE) {
		code = read_own(w, op, r, locks, &n);
		for (unsigned i = 0; i < n && !code; i++) {
			const struct lock_range *k = &locks[i];
			code = drop(w, op, k->start);
			if (!code && k->start < r->start)
				code = add(w, op, k->start, r->start - 1, k->exclusive);
			if (!code && k->stop > r->stop)
				code = add(w, op, r->stop + 1, k->stop, k->exclusive);
		}
	}
	return code;
}

/* Extends the range over the owner's locks of the same kind that overlap or adjoin it. */
static int merge(struct fsdb_work *w, const struct fs_op *op, struct lock_range *r)
{
	struct lock_range near = {.start = r->start - (r->start > 0),
				  .stop = r->stop + (r->stop < INT64_MAX)};
	sqlite3_stmt *stmt;
	int got = first_lock(w, op, &near, &stmt);

	for (; got > 0; got = fsdb_next(w, stmt)) {
		struct lock_range k = range_of(stmt);
		if (!is_own(stmt, op) || k.exclusive != r->exclusive)
			continue;
		r->start = k.start < r->start ? k.start : r->start;
		r->stop = k.stop > r->stop ? k.stop : r->stop;
	}
	return got;
}

static int stop_waiting(struct fsdb_work *w, const struct fs_op *op, const struct lock_range *r)
{
	return fsdb_do(
		w, FSDB_WAIT_DROP,
		WITH(num(op->ino), num(op->session), num(op->number), num(r->start), num(r->stop)));
}

int lock_change(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct fs_lock other;
	struct lock_range r;
	int code = get_range(op, &r);

	(void)reply;
	if (!code)
		code = fsdb_session_check(w, op->session);
	if (code || op->mode == F_UNLCK)
		return code ? code : release(w, op, &r);
	code = check_others(w, op, &r, &other);
	if (!code && !(op->flags & FS_FLOCK))
		code = stop_waiting(w, op, &r);
	if (!code)
		code = merge(w, op, &r);
	if (!code)
		code = release(w, op, &r);
	return code ? code : add(w, op, r.start, r.stop, r.exclusive);
}

int lock_wait(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct lock_range r;
	int code = op->flags & FS_FLOCK ? EINVAL : get_range(op, &r);

	(void)reply;
	if (!code)
		code = fsdb_session_check(w, op->session);
	if (code || op->mode == F_UNLCK)
		return code ? code : stop_waiting(w, op, &r);
	int cycle = fsdb_has(w, FSDB_WAIT_CYCLE,
			     WITH(num(op->ino), num(op->session), num(op->number), num(r.start),
				  num(r.stop), num(r.exclusive), num(SEARCH_WAITS_MAX)));
	if (cycle)
		return cycle < 0 ? cycle : EDEADLK;
	return fsdb_do(w, FSDB_WAIT_ADD,
		       WITH(num(op->ino), num(op->session), num(op->number), num(r.start),
			    num(r.stop), num(r.exclusive)));
}
