/* What happens while a restart of SQLite's WAL waits. The VFS's sleep is replaced, so that the test
 * acts at that very moment, and counts the sleeps instead of timing them. */
#include "agent/store/namespace/state.h"
#include "agent/store/transaction/frozen.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct rig rig;
static void (*at_first_sleep)(void);
static unsigned slept_us;

static int on_sleep(sqlite3_vfs *vfs, int us)
{
	(void)vfs;
	if (slept_us == 0)
		at_first_sleep();
	slept_us += (unsigned)us;
	return us;
}

static void flush(void)
{
	struct err e;

	assert_int_equal(store_flush(rig.leader, 0, &e), 0);
}

static bool flush_is_urgent(void)
{
	struct store_pending p;

	store_pending(rig.leader, &p);
	return p.urgent;
}

/* Returns whether the WAL was restarted. The writer has an open transaction at first. */
static bool restart_with(void (*action)(void))
{
	struct err e;

	rig_open(&rig, NULL);
	rig_must(&rig, "CREATE TABLE t(v)");
	flush();
	rig_must(&rig, "INSERT INTO t VALUES(1)");

	sqlite3_vfs *vfs = sqlite3_vfs_find(rig.leader->vfs);
	int (*real_sleep)(sqlite3_vfs *, int) = vfs->xSleep;
	vfs->xSleep = on_sleep;
	at_first_sleep = action;
	slept_us = 0;
	assert_int_equal(store_checkpoint(rig.leader, 1, &e), 0);
	vfs->xSleep = real_sleep;
	assert_true(slept_us > 0);
	return state_find(rig.leader, RIG_NS)->reset_frames == 0;
}

static void ask_for_snapshot(void)
{
	assert_false(flush_is_urgent());
	assert_true(store_frozen_must_wait(rig.leader, RIG_NS, true));
	assert_true(flush_is_urgent());
	flush();
}

static void a_waiting_snapshot_makes_the_writer_flush(void **state)
{
	(void)state;
	assert_true(restart_with(ask_for_snapshot));
	assert_false(store_frozen_must_wait(rig.leader, RIG_NS, false));
	rig_must(&rig, "INSERT INTO t VALUES(2)");
	assert_false(flush_is_urgent());
	rig_close(&rig);
}

static void begin_snapshot(void)
{
	static const struct sql_request q = {.client = 1, .transaction = 1, .step = SQL_STEP_FIRST};
	struct store_request r = {.sql = &q};
	uint64_t index;

	assert_true(store_frozen_read(rig.leader, RIG_NS, &r, 0, &index));
	assert_int_equal(r.status, 0);
	flush();
}

static void a_late_snapshot_ends_the_attempt(void **state)
{
	(void)state;
	assert_false(restart_with(begin_snapshot));
	assert_in_range(slept_us, 1, 50000);
	store_frozen_end(rig.leader, 1, 1);
	rig_must(&rig, "INSERT INTO t VALUES(2)");
	rig_close(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_waiting_snapshot_makes_the_writer_flush),
		cmocka_unit_test(a_late_snapshot_ends_the_attempt),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
