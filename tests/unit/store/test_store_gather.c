/* Writes of a WAL in few calls: what SQLite finds in the file afterwards is what it wrote. */
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/gather.h"
#include "tests/unit/kits/store_vfs.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

struct files {
	char dir[64], path[80];
	struct connection c;
};

static void run(struct connection *c, const char *sql)
{
	struct err e;

	if (connection_exec(c, sql, &e))
		fail_msg("%s: %s", sql, e.text);
}

static int64_t value(struct connection *c, const char *sql)
{
	struct err e;
	int64_t v = 0;

	if (connection_int(c, sql, -1, &v, &e))
		fail_msg("%s: %s", sql, e.text);
	return v;
}

static void open_at(struct connection *c, const char *path, const char *vfs, bool readonly)
{
	struct connection_options o = {.path = path,
				       .vfs = vfs,
				       .readonly = readonly,
				       .cache_kib = 64,
				       .statements_max = 8};
	struct err e;

	if (connection_open(c, &o, &e))
		fail_msg("%s", e.text);
}

static int set_up(void **state)
{
	struct files *f = calloc(1, sizeof *f);

	store_vfs_register();
	snprintf(f->dir, sizeof f->dir, "/tmp/gather-XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	snprintf(f->path, sizeof f->path, "%s/a.db", f->dir);
	open_at(&f->c, f->path, STORE_VFS_NAME, false);
	run(&f->c, "PRAGMA journal_mode=WAL");
	run(&f->c, "PRAGMA synchronous=NORMAL");
	run(&f->c, "PRAGMA wal_autocheckpoint=0");
	run(&f->c, "CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, b)");
	*state = f;
	return 0;
}

static int tear_down(void **state)
{
	struct files *f = *state;
	char command[100];

	connection_close(&f->c);
	snprintf(command, sizeof command, "rm -r %s", f->dir);
	assert_int_equal(system(command), 0);
	free(f);
	return 0;
}

/* As after a crash: SQLite goes through the WAL, and takes no frame whose checksum is wrong. */
static void is_there_after_a_crash(struct files *f, int64_t rows, int64_t sum)
{
	struct connection c;
	char command[400], path[100];

	snprintf(command, sizeof command, "cp %s %s/b.db && cp %s-wal %s/b.db-wal", f->path, f->dir,
		 f->path, f->dir);
	assert_int_equal(system(command), 0);
	snprintf(path, sizeof path, "%s/b.db", f->dir);
	open_at(&c, path, NULL, false);
	assert_int_equal(value(&c, "SELECT count(*) FROM pragma_integrity_check WHERE "
				   "integrity_check='ok'"),
			 1);
	assert_int_equal(value(&c, "SELECT count(*) FROM t"), rows);
	assert_int_equal(value(&c, "SELECT sum(n) FROM t"), sum);
	connection_close(&c);
	snprintf(command, sizeof command, "rm %s/b.db*", f->dir);
	assert_int_equal(system(command), 0);
}

static void each_commit_is_there_for_others_at_once(void **state)
{
	struct files *f = *state;
	struct connection other;
	char sql[100];

	open_at(&other, f->path, NULL, true);
	for (int i = 1; i <= 50; i++) {
		snprintf(sql, sizeof sql, "INSERT INTO t VALUES(%d, 1, zeroblob(%d))", i, i * 997);
		run(&f->c, sql);
		assert_int_equal(value(&other, "SELECT count(*) FROM t"), i);
		assert_int_equal(value(&other, "SELECT sum(length(b)) FROM t"),
				 i * (i + 1) / 2 * 997);
	}
	connection_close(&other);
	is_there_after_a_crash(f, 50, 50);
}

/* A cache that is too small puts pages into the WAL before the commit, reads them from there, and
 * writes them anew in their places, with all checksums behind them. */
static void a_transaction_larger_than_the_cache_is_whole(void **state)
{
	struct files *f = *state;

	run(&f->c, "BEGIN");
	run(&f->c, "WITH RECURSIVE i(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM i WHERE n < 3000) "
		   "INSERT INTO t SELECT n, 1, randomblob(500) FROM i");
	run(&f->c, "UPDATE t SET n = 2 WHERE id % 7 = 0");
	run(&f->c, "UPDATE t SET n = n + 1");
	assert_int_equal(value(&f->c, "SELECT sum(n) FROM t"), 6428);
	run(&f->c, "COMMIT");
	is_there_after_a_crash(f, 3000, 6428);
	run(&f->c, "BEGIN");
	run(&f->c, "UPDATE t SET n = 0, b = randomblob(500)");
	run(&f->c, "ROLLBACK");
	is_there_after_a_crash(f, 3000, 6428);
	run(&f->c, "DELETE FROM t WHERE id > 1000");
	is_there_after_a_crash(f, 1000, 2142);
}

/* Also one whose pages were all taken in before the disk said no. */
static void a_commit_that_cannot_be_written_fails(void **state)
{
	struct files *f = *state;
	struct err e;

	run(&f->c, "INSERT INTO t VALUES(1, 1, NULL)");
	store_vfs_fail_writes("-wal", SQLITE_FULL);
	assert_int_equal(connection_exec(&f->c, "INSERT INTO t VALUES(2, 1, NULL)", &e),
			 ERR_DISK_FULL);
	store_vfs_fail_writes("", 0);
	assert_int_equal(value(&f->c, "SELECT count(*) FROM t"), 1);
	run(&f->c, "INSERT INTO t VALUES(3, 1, NULL)");
	is_there_after_a_crash(f, 2, 2);
}

/* After a checkpoint the WAL begins anew at its start. */
static void a_wal_that_starts_over_is_whole(void **state)
{
	struct files *f = *state;

	for (int i = 0; i < 5; i++) {
		run(&f->c, "INSERT INTO t(n, b) VALUES(1, randomblob(20000))");
		run(&f->c, "PRAGMA wal_checkpoint(RESTART)");
		run(&f->c, "INSERT INTO t(n, b) VALUES(1, randomblob(2000))");
		is_there_after_a_crash(f, 2 * i + 2, 2 * i + 2);
	}
}

static void a_commit_writes_its_last_block_completely(void **state)
{
	struct files *f = *state;
	struct stat st;
	char wal[100];

	snprintf(wal, sizeof wal, "%s-wal", f->path);
	for (int i = 1; i <= 5; i++) {
		run(&f->c, "INSERT INTO t(n, b) VALUES(1, randomblob(3000))");
		assert_int_equal(stat(wal, &st), 0);
		assert_int_equal(st.st_size % 4096, 0);
		is_there_after_a_crash(f, i, i);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(each_commit_is_there_for_others_at_once, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_transaction_larger_than_the_cache_is_whole,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_commit_that_cannot_be_written_fails, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_wal_that_starts_over_is_whole, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_commit_writes_its_last_block_completely, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
