/* A group's log that begins anew behind a snapshot, and what may be cut for the sake of space. */
#include "agent/wal/wal.h"
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define SEGMENT (64u << 10)

static struct faulty *disk;
static struct wal *wal;
static uint64_t persist;

static uint64_t draw(void *ctx)
{
	static uint64_t seed = 9;

	(void)ctx;
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return seed;
}

static void open_wal(void)
{
	struct wal_options o = {.dir = "log",
				.disk = faulty_disk(disk),
				.random = draw,
				.segment_bytes = SEGMENT,
				.tail_bytes = 4096};
	struct err e;

	assert_int_equal(wal_open(&wal, &o, &e), 0);
}

static int setup(void **state)
{
	(void)state;
	disk = faulty_new(1);
	persist = 0;
	open_wal();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	wal_free(wal);
	faulty_free(disk);
	return 0;
}

static void sync_wal(void)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;

	assert_int_equal(wal_sync(wal, rows, &n, &e), 0);
	if (wal_wants_prepare(wal))
		assert_int_equal(wal_prepare(wal, &e), 0);
}

static void append(uint32_t group, uint64_t index, uint64_t term, size_t bytes)
{
	struct wal_entry entry = {
		.index = index, .term = term, .kind = 2, .data = blob_new(NULL, (uint32_t)bytes)};
	struct wal_job job = {
		.group = group, .persist_id = ++persist, .entries = &entry, .entries_n = 1};
	struct err e;

	memset(entry.data->data, 7, bytes);
	assert_int_equal(wal_stage(wal, &job, &e), 0);
	blob_unref(entry.data);
	sync_wal();
}

static void reset(uint64_t index, uint64_t term)
{
	struct wal_job job = {.group = 1,
			      .persist_id = ++persist,
			      .hard_changed = true,
			      .term = term,
			      .reset_index = index,
			      .reset_term = term,
			      .meta = slice_str("members")};
	struct err e;

	assert_int_equal(wal_stage(wal, &job, &e), 0);
}

static void is_empty_behind(uint64_t index, uint64_t term)
{
	struct wal_group_state s;
	struct wal_entry entry;
	struct err e;
	size_t n = 7;

	wal_group(wal, 1, &s);
	assert_int_equal(s.first_index, index + 1);
	assert_int_equal(s.last_index, index);
	assert_int_equal(s.base_term, term);
	assert_int_equal(s.runs_n, 0);
	assert_true(slice_eq(s.meta, slice_str("members")));
	assert_int_equal(wal_term(wal, 1, index), term);
	assert_int_equal(wal_term(wal, 1, index - 1), 0);
	assert_int_equal(wal_read(wal, 1, index, 1, 100, &entry, &n, &e), ERR_NOT_FOUND);
	assert_int_equal(wal_read(wal, 1, index + 1, 1, 100, &entry, &n, &e), 0);
	assert_int_equal(n, 0);
}

static void a_log_begins_anew_behind_its_end(void **state)
{
	(void)state;
	for (uint64_t i = 1; i <= 5; i++)
		append(1, i, 1, 100);
	reset(50, 3);
	is_empty_behind(50, 3);
	sync_wal();
	append(1, 51, 3, 100);
	wal_free(wal);
	open_wal();
	struct wal_group_state s;
	wal_group(wal, 1, &s);
	assert_int_equal(s.first_index, 51);
	assert_int_equal(s.last_index, 51);
}

static void a_log_begins_anew_within_itself(void **state)
{
	(void)state;
	for (uint64_t i = 1; i <= 60; i++)
		append(1, i, 1, 100);
	reset(50, 3);
	is_empty_behind(50, 3);
	sync_wal();
	is_empty_behind(50, 3);
	wal_free(wal);
	faulty_crash(disk);
	open_wal();
	is_empty_behind(50, 3);
	append(1, 51, 4, 100);
}

/* Group 2 is quiet: its one entry is in the oldest segment. */
static void what_lies_beyond_so_many_bytes_is_named(void **state)
{
	uint64_t beyond[WAL_GROUPS_MAX];
	struct wal_stats stats;
	struct err e;

	(void)state;
	append(2, 1, 1, 100);
	for (uint64_t i = 1; i <= 40; i++)
		append(1, i, 1, 10000);
	wal_stats(wal, &stats);
	assert_true(stats.segments >= 6);
	wal_beyond(wal, 100 * SEGMENT, beyond);
	assert_int_equal(beyond[1], 0);
	assert_int_equal(beyond[2], 0);
	/* The current one and the next stay in any case. */
	wal_beyond(wal, 1, beyond);
	assert_int_equal(beyond[2], 1);
	assert_in_range(beyond[1], 30, 39);
	uint64_t all = beyond[1];
	wal_beyond(wal, 4 * SEGMENT, beyond);
	assert_int_equal(beyond[2], 1);
	assert_in_range(beyond[1], 1, all - 1);
	/* Cut so far, the log is as small as that. */
	assert_int_equal(wal_compact(wal, 1, beyond[1], 1, &e), 0);
	assert_int_equal(wal_compact(wal, 2, 1, 1, &e), 0);
	sync_wal();
	assert_int_equal(wal_prepare(wal, &e), 0);
	wal_stats(wal, &stats);
	assert_true(stats.bytes <= 4 * SEGMENT);
	assert_int_equal(wal_entry_bytes_max(wal), SEGMENT / 4);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_log_begins_anew_behind_its_end),
		T(a_log_begins_anew_within_itself),
		T(what_lies_beyond_so_many_bytes_is_named),
	};
	return cmocka_run_group_tests_name("wal reset", tests, NULL, NULL);
}
