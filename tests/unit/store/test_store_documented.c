/* The store rests on what SQLite's documentation promises, and on nothing beside: where it calls a
 * result undefined, these stand-ins give a wrong one. */
#include "tests/unit/kits/store_rig.h"
#include "tests/unit/kits/store_vfs.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <dlfcn.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static unsigned undefined; /* results that were asked for */

/* "The values written into output parameters are undefined" for all databases at once. */
int sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log, int *ret_moved)
{
	int (*real)(sqlite3 *, const char *, int, int *, int *) =
		(int (*)(sqlite3 *, const char *, int, int *, int *))dlsym(
			RTLD_NEXT, "sqlite3_wal_checkpoint_v2");
	int rc = real(db, name, mode, ret_log, ret_moved);

	if (!name || !name[0]) {
		undefined++;
		*ret_log = *ret_moved = 0;
	}
	return rc;
}

/* "If the column index is out of range, the result is undefined." */
sqlite3_value *sqlite3_column_value(sqlite3_stmt *stmt, int column)
{
	sqlite3_value *(*real)(sqlite3_stmt *, int) =
		(sqlite3_value * (*)(sqlite3_stmt *, int)) dlsym(RTLD_NEXT, "sqlite3_column_value");
	static char nothing[256];

	if (column < 0 || column >= sqlite3_column_count(stmt)) {
		undefined++;
		return (sqlite3_value *)(void *)nothing;
	}
	return real(stmt, column);
}

static void tune_vfs(struct store_options *o)
{
	o->vfs = STORE_VFS_NAME;
}

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	store_vfs_register();
	rig_open(g, tune_vfs);
	undefined = 0;
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

static void a_wal_that_a_reader_holds_is_synced_before_it_counts(void **state)
{
	struct rig *g = *state;
	struct err e;
	sqlite3 *reader;
	char path[200];

	rig_must(g, "CREATE TABLE t(a)");
	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	snprintf(path, sizeof path, "%s/ns-%d.db", g->leader_dir, RIG_NS);
	assert_int_equal(sqlite3_open(path, &reader), SQLITE_OK);
	assert_int_equal(sqlite3_exec(reader, "BEGIN; SELECT * FROM t", NULL, NULL, NULL),
			 SQLITE_OK);
	rig_must(g, "INSERT INTO t VALUES(zeroblob(9000))");
	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	assert_int_equal(store_checkpoint(g->leader, 1 << 30, &e), 0);
	assert_int_equal(store_durable(g->leader), g->log_n);
	assert_int_equal(store_vfs_unsynced("leader/ns-7.db-wal"), 0);
	sqlite3_close(reader);
	assert_int_equal(undefined, 0);
}

static void a_row_older_than_a_column_is_copied_with_its_default(void **state)
{
	struct rig *g = *state;

	rig_must(g, "CREATE TABLE t(a)");
	rig_must(g, "INSERT INTO t VALUES(1)");
	rig_must(g, "ALTER TABLE t ADD COLUMN b DEFAULT 5");
	rig_must(g, "INSERT INTO t VALUES(2, NULL)");
	rig_must(g, "CREATE TABLE copy(a, b DEFAULT 5)");
	rig_must(g, "INSERT INTO copy SELECT * FROM t");
	rig_same(g);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT b FROM copy WHERE a=1"), 5);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT b IS NULL FROM copy WHERE a=2"),
			 1);
	assert_int_equal(undefined, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_wal_that_a_reader_holds_is_synced_before_it_counts, set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			a_row_older_than_a_column_is_copied_with_its_default, set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
