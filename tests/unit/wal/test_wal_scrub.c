/* The scrubber finds every changed byte of an open log, and a damaged segment can be given up. */
#include "agent/wal/damage.h"

#include "agent/wal/segment.h"
#include "common/prng.h"
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define ENTRY_BYTES 1000
#define ENTRIES 150	    /* two full segments, and a part of the third */
#define WRITTEN_BYTES 30000 /* all three have that many */
#define TERM 4
#define VOTE 2
#define SECOND "/log/0000000000000002.seg"

static struct faulty *disk;
static struct wal *w;
static struct prng prng;

static uint64_t draw(void *ctx)
{
	return prng_next(ctx);
}

static int open_log(struct err *e)
{
	const struct wal_options o = {.dir = "/log",
				      .disk = faulty_disk(disk),
				      .random = draw,
				      .random_ctx = &prng,
				      .segment_bytes = 64u << 10};

	w = NULL;
	return wal_open(&w, &o, e);
}

static void sync_log(void)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n;

	assert_int_equal(wal_prepare(w, NULL), 0);
	assert_int_equal(wal_sync(w, rows, &n, NULL), 0);
	assert_int_equal(wal_prepare(w, NULL), 0);
}

static void begin(void)
{
	static const uint8_t bytes[ENTRY_BYTES];

	disk = faulty_new(1);
	assert_int_equal(open_log(NULL), 0);
	for (uint64_t i = 1; i <= ENTRIES; i++) {
		struct wal_entry entry = {i, TERM, 0, blob_new(bytes, sizeof bytes)};
		struct wal_job job = {.group = 1,
				      .persist_id = i,
				      .hard_changed = i == 1,
				      .term = TERM,
				      .vote = VOTE,
				      .entries = &entry,
				      .entries_n = 1};
		assert_int_equal(wal_stage(w, &job, NULL), 0);
		blob_unref(entry.data);
	}
	sync_log();
}

static void end(void)
{
	if (w)
		wal_free(w);
	faulty_free(disk);
}

static void flip(unsigned sequence, uint64_t offset)
{
	char path[64];
	uint8_t byte;

	snprintf(path, sizeof path, "/log/%016x.seg", sequence);
	assert_true(faulty_peek(disk, path, offset, &byte, 1));
	byte ^= 0x10;
	assert_true(faulty_poke(disk, path, offset, &byte, 1));
}

/* Returns the number of damaged segments that a pass finds. */
static unsigned scrub(uint64_t budget_bytes)
{
	struct wal_scrub at = {0};
	uint64_t bytes = 0;
	unsigned found = 0;
	struct err e;

	while (!at.done) {
		int rc = wal_scrub(w, &at, budget_bytes, &bytes, &e);
		if (rc < 0)
			assert_int_equal(e.detail.reason, REASON_DAMAGED);
		found += rc < 0;
	}
	return found;
}

static void every_changed_byte_is_found(void **state)
{
	struct wal_damage damage;

	(void)state;
	for (unsigned sequence = 1; sequence <= 3; sequence++) {
		for (uint64_t offset = 0; offset < WRITTEN_BYTES; offset += 997) {
			begin();
			assert_int_equal(scrub(1), 0);
			assert_false(wal_damaged(w, &damage));
			flip(sequence, offset);
			assert_int_equal(scrub(offset % 2 ? 1 : 1u << 20), 1);
			assert_true(wal_damaged(w, &damage));
			end();
		}
	}
}

static void an_unreadable_segment_is_damaged(void **state)
{
	(void)state;
	for (unsigned after = 0; after < 2; after++) { /* in the header page, and in a frame */
		begin();
		faulty_fail(disk, FAULTY_READ, after, EIO);
		assert_int_equal(scrub(1), 1);
		end();
	}
}

static void a_shortened_segment_is_found_once(void **state)
{
	static const uint64_t sizes[] = {0, 100, SEGMENT_HEADER_BYTES, WRITTEN_BYTES};
	struct wal_damage damage;

	(void)state;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		begin();
		assert_true(faulty_set_size(disk, SECOND, sizes[i]));
		assert_int_equal(scrub(1), 1);
		assert_int_equal(scrub(1), 0);
		assert_true(wal_damaged(w, &damage));
		end();
	}
}

static void a_misplaced_header_page_is_damage(void **state)
{
	uint8_t page[SEGMENT_HEADER_BYTES];
	struct wal_damage damage;

	(void)state;
	begin();
	assert_true(faulty_peek(disk, "/log/0000000000000001.seg", 0, page, sizeof page));
	assert_true(faulty_poke(disk, SECOND, 0, page, sizeof page));
	assert_int_equal(scrub(1), 1);
	assert_true(wal_damaged(w, &damage));
	assert_non_null(strstr(damage.why.text, "header page of another segment"));
	end();
}

/* Otherwise a shortage of memory or descriptors would cost a segment. */
static void other_errors_are_no_damage(void **state)
{
	static const enum faulty_op ops[] = {FAULTY_OPEN, FAULTY_READ};
	static const int errors[] = {EMFILE, ENOMEM};
	struct wal_damage damage;
	uint64_t bytes = 0;
	struct err e;

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		begin();
		faulty_fail(disk, ops[i / 2], 0, errors[i % 2]);
		assert_true(wal_scrub(w, &(struct wal_scrub){0}, 1, &bytes, &e) < 0);
		assert_int_equal(e.sys_errno, errors[i % 2]);
		assert_false(wal_damaged(w, &damage));
		assert_int_equal(scrub(1), 0);
		end();
	}
}

static void a_file_system_with_larger_pages_is_read_through_the_cache(void **state)
{
	struct wal_damage damage;

	(void)state;
	begin();
	faulty_fail(disk, FAULTY_READ, 0, EINVAL);
	assert_int_equal(scrub(1u << 20), 0);
	assert_false(wal_damaged(w, &damage));
	flip(1, 9000);
	faulty_fail(disk, FAULTY_READ, 0, EINVAL);
	assert_int_equal(scrub(1u << 20), 1);
	end();
}

static void a_start_reports_damage_by_its_reason(void **state)
{
	struct err e;

	(void)state;
	begin();
	wal_free(w);
	flip(2, 9000);
	assert_int_equal(open_log(&e), ERR_CORRUPT);
	assert_int_equal(e.detail.reason, REASON_DAMAGED);
	assert_true(faulty_remove(disk, SECOND));
	assert_int_equal(open_log(&e), ERR_CORRUPT);
	assert_int_not_equal(e.detail.reason, REASON_DAMAGED);
	end();
}

static void giving_up_a_segment_keeps_the_vote_and_later_entries(void **state)
{
	struct wal_group_state ws;
	struct wal_damage damage;
	uint64_t bytes;

	(void)state;
	for (unsigned sequence = 1; sequence <= 3; sequence++) {
		begin();
		flip(sequence, 4100);
		assert_int_equal(scrub(1u << 20), 1);
		wal_seal_damaged(w);
		sync_log();
		assert_true(wal_damaged(w, &damage));
		assert_false(wal_take_damaged(w, &damage.why));
		uint64_t last = damage.last_index[1];
		assert_true((last == ENTRIES) == (sequence == 3));
		assert_int_equal(wal_compact(w, 1, last, TERM, NULL), 0);
		sync_log();
		assert_false(wal_damaged(w, &damage));
		assert_true(wal_take_damaged(w, &damage.why));
		assert_true(faulty_size(disk, "/log/" WAL_DAMAGED_NAME, &bytes));
		assert_int_equal(scrub(1u << 20), 0);
		wal_free(w);
		assert_int_equal(open_log(NULL), 0);
		wal_group(w, 1, &ws);
		assert_int_equal(ws.term, TERM);
		assert_int_equal(ws.vote, VOTE);
		assert_int_equal(ws.first_index, last + 1);
		assert_int_equal(ws.last_index, ENTRIES);
		end();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_changed_byte_is_found),
		cmocka_unit_test(an_unreadable_segment_is_damaged),
		cmocka_unit_test(a_shortened_segment_is_found_once),
		cmocka_unit_test(a_misplaced_header_page_is_damage),
		cmocka_unit_test(other_errors_are_no_damage),
		cmocka_unit_test(a_file_system_with_larger_pages_is_read_through_the_cache),
		cmocka_unit_test(a_start_reports_damage_by_its_reason),
		cmocka_unit_test(giving_up_a_segment_keeps_the_vote_and_later_entries),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
