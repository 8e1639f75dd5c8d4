/* Copies and a disk that is nearly full. */
#include "agent/snapshot/source.h"
#include "agent/store/snapshot/snapshot.h"
#include "tests/unit/kits/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static struct store_bench *bench;
static struct snapshot_source *source;
static uint64_t left; /* on the disk */

static int space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	(void)ctx;
	(void)e;
	assert_string_equal(dir, bench->root);
	*ret_bytes = left;
	return 0;
}

static uint64_t draw(void *ctx)
{
	(void)ctx;
	return 1;
}

static void pin(void *ctx, uint32_t group)
{
	static const struct raft_config members = {.n = 1, .members = {{1, RAFT_VOTER}}};
	struct store_snapshot *p;
	struct err e;

	(void)ctx;
	bench_flush(bench);
	assert_int_equal(store_snapshot_begin(bench->store, &p, &e), 0);
	snapshot_source_pinned(source, group, p, 1, &members, NULL);
}

static void made(void *ctx, const struct snapshot_made *m, const struct err *e)
{
	struct err *ret = ctx;

	*ret = m ? (struct err){0} : *e;
}

static void a_copy_does_not_fill_the_disk(void **state)
{
	struct disk disk = *disk_real();
	struct snapshot_source_options o = {
		.disk = &disk, .groups_n = 1, .random = draw, .pin = pin};
	char directory[128];
	struct err e;

	bench = *state;
	disk.space = space;
	o.data = bench->root;
	snprintf(directory, sizeof directory, "%s/snapshots", bench->root);
	assert_int_equal(mkdir(directory, 0700), 0);
	bench_put(bench, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(bench, 1, "t", 3000, 1000);
	bench_flush(bench);
	bench_checkpoint(bench, 0);
	assert_int_equal(snapshot_source_new(&source, &o, &e), 0);

	left = SNAPSHOT_SPARE_BYTES + (2u << 20);
	snapshot_source_make(source, 0, made, &e);
	assert_true(snapshot_source_copy_step(source));
	assert_int_equal(e.code, ERR_DISK_FULL);
	assert_non_null(strstr(e.text, "has 66 MiB left"));
	assert_int_equal(bench_count(directory), 0);
	assert_int_equal(snapshot_source_newest(source, 0), 0);

	left = SNAPSHOT_SPARE_BYTES + (8u << 20);
	snapshot_source_make(source, 0, made, &e);
	assert_true(snapshot_source_copy_step(source));
	assert_int_equal(e.code, 0);
	assert_int_equal(snapshot_source_newest(source, 0), bench->index);
	snapshot_source_stop(source);
	snapshot_source_free(source);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_copy_does_not_fill_the_disk, bench_set_up,
						bench_tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
