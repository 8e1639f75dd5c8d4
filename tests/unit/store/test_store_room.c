/* A full disk, in each way in which SQLite meets one: it is told as such, and nothing is lost. On a
 * small disk of the test's own. */
#include "agent/store/base/errors.h"
#include "agent/store/sqlite/vfs.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static char disk[64];
static bool told_full;

static bool is_told_full(void)
{
	return told_full;
}

static void path_of(const char *name, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/%s", disk, name);
}

static void fill(void)
{
	static const char zeros[4096];
	char path[100];

	path_of("filler", path, sizeof path);
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	while (write(fd, zeros, sizeof zeros) > 0)
		;
	assert_int_equal(errno, ENOSPC);
	close(fd);
}

static void make_room(void)
{
	char path[100];

	path_of("filler", path, sizeof path);
	unlink(path);
}

static int open_store(struct store **ret_store, const char *dir, struct err *e)
{
	const struct store_options o = {.dir = dir, .group = 1, .vfs = STORE_VFS_NAME};

	return store_open(ret_store, &o, e);
}

/* One text, executed as entry `index` and committed there. */
static int execute(struct store *s, uint64_t index, const char *text, struct err *e)
{
	struct rig g = {.now_us = index};
	struct store_request *r = &g.request;
	struct buf payload;

	buf_init(&g.message, 1 << 20);
	rig_prepare_one(&g, text, NULL, 0);
	r->sql = &g.sql;
	buf_init(&payload, 1 << 20);
	buf_init(&r->results, 1 << 20);
	int rc = store_execute(s, RIG_NS, &r, 1, index, &payload, e);
	if (rc == 0 && r->status) {
		*e = r->err;
		rc = r->status;
	}
	if (payload.len > 0) {
		store_proposed(s, index, 1);
		store_committed(s, index);
	}
	buf_done(&payload);
	buf_done(&r->results);
	buf_done(&g.message);
	return rc;
}

static void a_store_opens_and_goes_on_when_there_is_room_again(void **state)
{
	struct store *s = NULL;
	struct err e;
	char dir[100];

	(void)state;
	path_of("store", dir, sizeof dir);
	assert_int_equal(mkdir(dir, 0700), 0);
	assert_int_equal(open_store(&s, dir, &e), 0);
	assert_int_equal(execute(s, 1, "CREATE TABLE t(a)", &e), 0);
	assert_int_equal(store_flush(s, 0, &e), 0);
	store_free(s);
	/* Its files' own blocks were given back: the index of the WAL finds none. */
	fill();
	int rc = open_store(&s, dir, &e);
	assert_int_equal(rc, ERR_DISK_FULL);
	make_room();
	assert_int_equal(open_store(&s, dir, &e), 0);
	assert_int_equal(execute(s, 2, "INSERT INTO t VALUES(1)", &e), 0);
	assert_int_equal(store_flush(s, 0, &e), 0);
	fill();
	execute(s, 3, "INSERT INTO t VALUES(zeroblob(500000))", &e);
	assert_int_equal(store_flush(s, 0, &e), ERR_DISK_FULL);
	assert_int_equal(store_rewind(s, &e), 0);
	assert_int_equal(store_applied(s), 2);
	make_room();
	assert_int_equal(execute(s, 3, "INSERT INTO t VALUES(zeroblob(500000))", &e), 0);
	assert_int_equal(store_flush(s, 0, &e), 0);
	store_free(s);
}

/* What SQLite makes of one more row in a file of this name. */
static int write_there(const char *name, const char *sql)
{
	sqlite3 *db;
	char path[100];

	path_of(name, path, sizeof path);
	assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
					 STORE_VFS_NAME),
			 SQLITE_OK);
	sqlite3_exec(db, sql, NULL, NULL, NULL);
	int code = sqlite3_errcode(db) == SQLITE_OK
			   ? 0
			   : errors_code(sqlite3_extended_errcode(db), sqlite3_system_errno(db));
	sqlite3_close(db);
	return code;
}

static void a_limit_on_a_files_size_is_a_full_disk(void **state)
{
	struct rlimit before, small = {100000, RLIM_INFINITY};

	(void)state;
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(write_there("limit.db", "PRAGMA journal_mode=WAL; CREATE TABLE t(a)"), 0);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	small.rlim_max = before.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
	int code = write_there("limit.db", "INSERT INTO t VALUES(zeroblob(300000))");
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(code, ERR_DISK_FULL);
	assert_int_equal(write_there("limit.db", "INSERT INTO t VALUES(zeroblob(300000))"), 0);
}

static void a_disk_can_be_full_on_purpose(void **state)
{
	(void)state;
	assert_int_equal(write_there("told.db", "PRAGMA journal_mode=WAL; CREATE TABLE t(a)"), 0);
	told_full = true;
	assert_int_equal(write_there("told.db", "INSERT INTO t VALUES(zeroblob(300000))"),
			 ERR_DISK_FULL);
	told_full = false;
	assert_int_equal(write_there("told.db", "INSERT INTO t VALUES(zeroblob(300000))"), 0);
}

static void a_sync_that_failed_is_never_a_full_disk(void **state)
{
	(void)state;
	assert_int_equal(errors_code(SQLITE_IOERR_FSYNC, ENOSPC), ERR_IO);
	assert_int_equal(errors_code(SQLITE_IOERR_WRITE, EDQUOT), ERR_DISK_FULL);
	assert_int_equal(errors_code(SQLITE_IOERR_WRITE, EIO), ERR_IO);
	assert_int_equal(errors_code(SQLITE_CANTOPEN, EMFILE), ERR_NOMEM);
	assert_int_equal(errors_code(SQLITE_CANTOPEN, EACCES), ERR_IO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_store_opens_and_goes_on_when_there_is_room_again),
		cmocka_unit_test(a_limit_on_a_files_size_is_a_full_disk),
		cmocka_unit_test(a_disk_can_be_full_on_purpose),
		cmocka_unit_test(a_sync_that_failed_is_never_a_full_disk),
	};

	snprintf(disk, sizeof disk, "/tmp/test_store_room.XXXXXX");
	if (!mkdtemp(disk) || unshare(CLONE_NEWNS) != 0 ||
	    mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", disk, "tmpfs", 0, "size=2m") != 0) {
		rmdir(disk);
		puts("1..0 # SKIP mounting a small disk needs root");
		return 0;
	}
	if (!store_vfs(is_told_full))
		return 1;
	cmocka_set_message_output(CM_OUTPUT_TAP);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	umount2(disk, MNT_DETACH);
	rmdir(disk);
	return failed;
}
