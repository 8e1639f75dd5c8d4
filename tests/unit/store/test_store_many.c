/* More namespaces than may have their files open. */
#include "agent/store/sqlite/vfs.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define NAMESPACES 8

/* One statement, executed as entry `index` and committed there. */
static void execute(struct store *s, uint64_t ns, uint64_t index, const char *text)
{
	struct rig g = {.now_us = index};
	struct store_request *r = &g.request;
	struct buf payload;
	struct err e;

	buf_init(&g.message, 1 << 20);
	rig_prepare_one(&g, text, NULL, 0);
	r->sql = &g.sql;
	buf_init(&payload, 1 << 20);
	buf_init(&r->results, 1 << 20);
	assert_int_equal(store_execute(s, ns, &r, 1, index, &payload, &e), 0);
	assert_int_equal(r->status, 0);
	assert_true(payload.len > 0);
	store_proposed(s, index, 1);
	store_committed(s, index);
	assert_int_equal(store_flush(s, ns, &e), 0);
	buf_done(&payload);
	buf_done(&r->results);
	buf_done(&g.message);
}

static bool has_wal(const char *dir, uint64_t ns)
{
	char path[128];

	snprintf(path, sizeof path, "%s/ns-%llu.db-wal", dir, (unsigned long long)ns);
	return access(path, F_OK) == 0;
}

/* Each write closes another namespace. That leaves its WAL to the checkpoint, so that the writer
 * does not wait for the disk. */
static void namespaces_that_are_closed_to_make_room_keep_their_rows(void **state)
{
	char dir[] = "/tmp/test_store_many.XXXXXX";
	const struct store_options o = {.dir = dir, .group = 1, .vfs = STORE_VFS_NAME};
	struct store *s;
	uint64_t index = 0;
	struct err e;

	(void)state;
	assert_non_null(mkdtemp(dir));
	assert_int_equal(store_open(&s, &o, &e), 0);
	for (uint64_t ns = 1; ns <= NAMESPACES; ns++)
		execute(s, ns, ++index, "CREATE TABLE t(a)");
	for (int round = 0; round < 3; round++) {
		for (uint64_t ns = 1; ns <= NAMESPACES; ns++)
			execute(s, ns, ++index, "INSERT INTO t VALUES(1)");
		assert_true(has_wal(dir, 1));
		if (round == 1)
			continue;
		assert_int_equal(store_checkpoint(s, 1 << 20, &e), 0);
		assert_int_equal(store_durable(s), index);
		assert_false(has_wal(dir, 1));
	}
	store_free(s);
	for (uint64_t ns = 1; ns <= NAMESPACES; ns++) {
		assert_int_equal(rig_look(dir, ns, "SELECT count(*) FROM t"), 3);
		assert_true(rig_sound(dir, ns));
	}
	rig_remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(namespaces_that_are_closed_to_make_room_keep_their_rows),
	};

	if (!store_vfs(NULL))
		return 1;
	store_vfs_files_max(1);
	return cmocka_run_group_tests_name("store_many", tests, NULL, NULL);
}
