/* Forces the interleaving of SQLite's WAL-reset bug (agent/store/sqlite/vfs.h) on a real store: the
 * writer commits after a checkpoint has read the WAL's header and before it copies anything.
 *
 * SQLite calls xUnfetch at exactly that point if the header has changed since the connection last
 * read it. The tests commit from that method, in a VFS below the agent's. */
#include "agent/store/sqlite/vfs.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/connection.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define LOCK_CHECKPOINT 1
#define ROWS 200

static struct rig g;
static sqlite3_vfs hooked_vfs, *unix_vfs;
static sqlite3_io_methods hooked_methods;
static const sqlite3_io_methods *unix_methods;

static bool armed;	     /* the hooks act */
static bool lock_is_taken;   /* as if another connection held the checkpoint lock */
static unsigned checkpoints; /* begun since the hooks were armed */
static unsigned rows, commits_in_window, resets_in_window, wal_syncs;

/* The first salt in the header of the WAL's index. Every reset changes it. */
static uint32_t salt(sqlite3_file *f)
{
	void volatile *index;

	assert_int_equal(unix_methods->xShmMap(f, 0, 32768, 0, &index), SQLITE_OK);
	return ((const volatile uint32_t *)index)[8];
}

static void commit_a_row(void)
{
	bool was_armed = armed;
	struct err e;

	armed = false;
	rig_must(&g, "INSERT INTO t(v) VALUES(zeroblob(3000))");
	assert_int_equal(store_flush(g.leader, 0, &e), 0);
	rows++;
	armed = was_armed;
}

/* A commit just before the first checkpoint makes that one and the next call xUnfetch. */
static int on_shm_lock(sqlite3_file *f, int first, int count, int flags)
{
	if (armed && first == LOCK_CHECKPOINT && (flags & SQLITE_SHM_LOCK)) {
		if (lock_is_taken)
			return SQLITE_BUSY;
		if (++checkpoints == 1)
			commit_a_row();
	}
	return unix_methods->xShmLock(f, first, count, flags);
}

/* The first checkpoint has copied the whole WAL, so the writer wants to reset it. */
static int on_unfetch(sqlite3_file *f, sqlite3_int64 at, void *page)
{
	if (armed && checkpoints == 2) {
		uint32_t before = salt(f);
		commit_a_row();
		commits_in_window++;
		resets_in_window += salt(f) != before;
	}
	return unix_methods->xUnfetch(f, at, page);
}

static sqlite3_io_methods wal_methods;
static int (*unix_sync)(sqlite3_file *, int);

static int on_wal_sync(sqlite3_file *f, int flags)
{
	wal_syncs += armed;
	return unix_sync(f, flags);
}

static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *f, int flags, int *ret_flags)
{
	int rc = unix_vfs->xOpen(unix_vfs, name, f, flags, ret_flags);

	(void)v;
	if (rc == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB)) {
		unix_methods = f->pMethods;
		hooked_methods = *unix_methods;
		hooked_methods.xShmLock = on_shm_lock;
		hooked_methods.xUnfetch = on_unfetch;
		f->pMethods = &hooked_methods;
	} else if (rc == SQLITE_OK && (flags & SQLITE_OPEN_WAL) && armed) {
		unix_sync = f->pMethods->xSync;
		wal_methods = *f->pMethods;
		wal_methods.xSync = on_wal_sync;
		f->pMethods = &wal_methods;
	}
	return rc;
}

static int install_hooks(void **state)
{
	(void)state;
	connection_start_sqlite();
	unix_vfs = sqlite3_vfs_find(NULL);
	hooked_vfs = *unix_vfs;
	hooked_vfs.zName = "hooked";
	hooked_vfs.pNext = NULL;
	hooked_vfs.xOpen = on_open;
	return sqlite3_vfs_register(&hooked_vfs, 1);
}

static void use_agents_vfs(struct store_options *o)
{
	o->vfs = store_vfs(NULL);
}

static void fill(void (*tune)(struct store_options *o))
{
	rig_open(&g, tune);
	rig_must(&g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
	rows = checkpoints = commits_in_window = resets_in_window = wal_syncs = 0;
	lock_is_taken = false;
	while (rows < ROWS)
		commit_a_row();
}

static void checkpoint(uint64_t restart_bytes, bool with_hooks)
{
	struct err e;

	armed = with_hooks;
	int rc = store_checkpoint(g.leader, restart_bytes, &e);
	armed = false;
	assert_int_equal(rc, 0);
}

/* Shows that the hooks hit the window. With an unfixed library, such as 3.40.1, the database is
 * malformed afterwards; that is not asserted, because a distribution may backport the fix. */
static void without_the_guard_the_wal_is_reset_inside_a_checkpoint(void **state)
{
	(void)state;
	fill(NULL);
	checkpoint(1, true);
	assert_int_equal(resets_in_window, 1);
	rig_close(&g);
}

static void a_commit_inside_a_checkpoint_is_kept(void **state)
{
	(void)state;
	fill(use_agents_vfs);
	checkpoint(1, true);
	assert_int_equal(commits_in_window, 1);
	assert_int_equal(resets_in_window, 0);
	assert_int_equal(rig_look(g.leader_dir, RIG_NS, "SELECT count(*) FROM t"), rows);
	while (rows < 3 * ROWS)
		commit_a_row();
	checkpoint(1, false);
	rig_reopen(&g, &g.leader, g.leader_dir);
	assert_true(rig_sound(g.leader_dir, RIG_NS));
	rig_same(&g);
	rig_close(&g);
}

static void the_wal_is_still_reset_between_checkpoints(void **state)
{
	(void)state;
	fill(use_agents_vfs);
	for (int round = 0; round < 4; round++) {
		checkpoint(round % 2 ? UINT64_MAX : 1, false);
		commit_a_row();
		checkpoint(UINT64_MAX, false);
		assert_in_range(g.leader->namespaces[0]->wal_bytes, 1, 20 * 4096);
		for (int i = 0; i < 20; i++)
			commit_a_row();
	}
	rig_same(&g);
	rig_close(&g);
}

static void a_checkpoint_that_cannot_start_syncs_the_wal(void **state)
{
	(void)state;
	fill(use_agents_vfs);
	lock_is_taken = true;
	checkpoint(UINT64_MAX, true);
	assert_int_equal(store_durable(g.leader), g.log_n);
	assert_int_equal(wal_syncs, 1);
	rig_close(&g);
}

/* store_write_out() returns whether it has found anything to do. */
static void a_long_checkpoint_also_writes_the_wal_out(void **state)
{
	(void)state;
	fill(use_agents_vfs);
	checkpoint(UINT64_MAX, false);
	assert_true(store_write_out(g.leader));
	for (int i = 0; i < 1000; i++)
		commit_a_row();
	checkpoint(UINT64_MAX, false);
	assert_false(store_write_out(g.leader));
	rig_close(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_the_guard_the_wal_is_reset_inside_a_checkpoint),
		cmocka_unit_test(a_commit_inside_a_checkpoint_is_kept),
		cmocka_unit_test(the_wal_is_still_reset_between_checkpoints),
		cmocka_unit_test(a_checkpoint_that_cannot_start_syncs_the_wal),
		cmocka_unit_test(a_long_checkpoint_also_writes_the_wal_out),
	};

	return cmocka_run_group_tests(tests, install_hooks, NULL);
}
