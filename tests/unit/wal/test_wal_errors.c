/* Every operation of the disk that fails, at every place where the log uses it: the error comes
 * back with the file's name, nothing that was durable is lost, and the log opens when the disk is
 * well. */
#include "agent/wal/wal.h"

#include "agent/wal/segment.h"
#include "agent/wal/wal_state.h"
#include "tests/unit/kits/disk_faulty.h"
#include "tests/unit/kits/wal_model.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SEGMENT_BYTES (64u << 10)
#define PLACES_MAX 200

static uint64_t draw(void *ctx)
{
	static uint64_t prng = 1;

	(void)ctx;
	return prng++ * 0x9e3779b97f4a7c15u;
}

static int open_sized(struct faulty *d, uint64_t segment_bytes, struct wal **ret_wal, struct err *e)
{
	struct wal_options o = {.dir = "/log",
				.disk = faulty_disk(d),
				.random = draw,
				.segment_bytes = segment_bytes,
				.tail_bytes = 2048};

	*ret_wal = NULL;
	return wal_open(ret_wal, &o, e);
}

static struct wal *open_log(struct faulty *d)
{
	struct wal *w;
	struct err e;

	if (open_sized(d, SEGMENT_BYTES, &w, &e))
		fail_msg("%s", e.text);
	return w;
}

static int sync_log(struct wal *w, struct err *e)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n;

	return wal_sync(w, rows, &n, e);
}

static void sync_all(struct wal *w)
{
	struct err e;

	if (sync_log(w, &e))
		fail_msg("%s", e.text);
}

static void fill_to(struct wal *w, struct wal_model *m, uint64_t segments)
{
	struct wal_stats stats;
	struct err e;

	do {
		assert_int_equal(wal_model_append(m, w, 1, 40, &e), 0);
		assert_int_equal(wal_model_hard(m, w, 0, &e), 0);
		sync_all(w);
		wal_model_synced(m);
		wal_stats(w, &stats);
	} while (stats.segments < segments);
}

/* Files in the states that recovery can find. */
enum found {
	NOTHING,
	SEVERAL,     /* and a spare */
	TORN,	     /* and a spare that somebody wrote to */
	HALF_ROLLED, /* sealed, the spare partly written */
	LONG_SPARE,  /* the same, the spare longer than it should be */
	FOUND_KINDS
};

static struct faulty *make_found(enum found kind, struct wal_model *m)
{
	struct faulty *d = faulty_new(kind);
	static uint8_t junk[3000];
	struct wal *w;
	struct err e;

	if (kind == NOTHING)
		return d;
	w = open_log(d);
	fill_to(w, m, 2);
	assert_int_equal(wal_prepare(w, &e), 0);
	if (kind == HALF_ROLLED || kind == LONG_SPARE) {
		faulty_fail(d, FAULTY_RENAME, 0, EIO);
		do
			assert_int_equal(wal_model_append(m, w, 1, 40, &e), 0);
		while (sync_log(w, &e) == 0);
		faulty_heal(d);
	}
	wal_free(w);
	if (kind == TORN) {
		memset(junk, 0x7a, sizeof junk);
		assert_true(faulty_poke(d, "/log/0000000000000002.seg", 50000, junk, sizeof junk));
		assert_true(faulty_poke(d, "/log/0000000000000003.spare", 100, junk, 10));
	}
	if (kind == LONG_SPARE)
		assert_true(faulty_set_size(d, "/log/0000000000000003.spare", SEGMENT_BYTES * 2));
	return d;
}

/* Opening with the `at`-th operation of a kind failing. False: it did not come to that. */
static bool open_with_fault(enum found kind, enum faulty_op op, unsigned at, int sys_errno)
{
	struct wal_model *m = wal_model_new(kind, 2, 300);
	struct faulty *d = make_found(kind, m);
	struct wal *w;
	struct err e = {0};

	faulty_fail(d, op, at, sys_errno);
	int rc = open_sized(d, SEGMENT_BYTES, &w, &e);
	faulty_heal(d);
	bool failed = rc != 0;
	if (failed) {
		if (rc != ERR_IO || !strstr(e.text, "/log"))
			fail_msg("found %d, operation %d, place %u: %d %s", kind, op, at, rc,
				 e.text);
		w = open_log(d);
	}
	assert_true(wal_model_matches(m, w));
	assert_int_equal(wal_model_append(m, w, 1, 5, &e), 0);
	sync_all(w);
	wal_model_synced(m);
	wal_free(w);
	w = open_log(d);
	assert_true(wal_model_matches(m, w));
	wal_free(w);
	wal_model_free(m);
	faulty_free(d);
	return failed;
}

static void an_open_that_fails_anywhere_can_be_repeated(void **state)
{
	unsigned failures = 0;

	(void)state;
	for (enum found kind = NOTHING; kind < FOUND_KINDS; kind++)
		for (enum faulty_op op = FAULTY_OPEN; op < FAULTY_OPS; op++)
			for (unsigned at = 0; at < PLACES_MAX; at++) {
				if (!open_with_fault(kind, op, at, EIO))
					break;
				failures++;
			}
	assert_true(failures > 30);
}

/* Work that uses everything: rolling, deleting, reserving. What the first failure was. */
static int work(struct wal *w, struct wal_model *m, struct err *e)
{
	int rc = 0;

	for (int i = 0; i < 30 && rc == 0; i++) {
		rc = wal_model_append(m, w, 1, 40, e);
		if (rc == 0)
			rc = wal_model_hard(m, w, 0, e);
		if (rc == 0 && i % 5 == 4)
			rc = wal_model_compact(m, w, 1, wal_model_last(m, 1) - 10, e);
		if (rc == 0)
			rc = sync_log(w, e);
		if (rc == 0) {
			wal_model_synced(m);
			rc = wal_prepare(w, e);
		}
	}
	return rc;
}

static void an_error_anywhere_ends_the_log_and_loses_nothing(void **state)
{
	unsigned failures = 0;

	(void)state;
	for (enum faulty_op op = FAULTY_OPEN; op < FAULTY_OPS; op++) {
		for (unsigned at = 0; at < PLACES_MAX; at++) {
			struct faulty *d = faulty_new(at);
			struct wal_model *m = wal_model_new(at, 2, 900);
			struct wal *w = open_log(d);
			struct err e = {0};
			faulty_fail(d, op, at, EIO);
			int rc = work(w, m, &e);
			faulty_heal(d);
			if (rc) {
				failures++;
				assert_int_equal(rc, ERR_IO);
				assert_non_null(strstr(e.text, "must exit"));
				assert_int_equal(wal_prepare(w, &e), ERR_IO);
				assert_int_equal(wal_model_hard(m, w, 0, &e), ERR_IO);
				assert_int_equal(wal_compact(w, 1, 1, 1, &e), ERR_IO);
				assert_false(wal_room(w));
				assert_false(wal_wants_prepare(w));
			}
			wal_free(w);
			w = open_log(d);
			assert_true(wal_model_matches(m, w));
			wal_free(w);
			wal_model_free(m);
			faulty_free(d);
			if (!rc)
				break;
		}
	}
	assert_true(failures > 60);
}

/* Callers that want to know only that it failed. */
static void errors_need_not_be_told_in_words(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal_model *m = wal_model_new(1, 2, 100);
	struct wal *w = open_log(d);
	struct err e;

	(void)state;
	faulty_set_room(d, SEGMENT_BYTES + 100);
	assert_int_equal(wal_prepare(w, NULL), ERR_DISK_FULL);
	faulty_set_room(d, 0);
	assert_int_equal(wal_model_append(m, w, 1, 3, &e), 0);
	faulty_fail(d, FAULTY_SYNC, 0, EIO);
	assert_int_equal(sync_log(w, NULL), ERR_IO);
	assert_int_equal(wal_prepare(w, NULL), ERR_IO);
	wal_free(w);
	wal_free(NULL);
	wal_model_free(m);
	faulty_free(d);
}

static void vouching_fails_like_any_write(void **state)
{
	(void)state;
	for (enum faulty_op op = FAULTY_WRITE; op <= FAULTY_SYNC; op++) {
		struct faulty *d = faulty_new(1);
		struct wal_model *m = wal_model_new(1, 2, 100);
		struct wal *w = open_log(d);
		struct err e;
		assert_int_equal(wal_model_append(m, w, 1, 3, &e), 0);
		sync_all(w);
		wal_model_synced(m);
		faulty_fail(d, op, 0, EIO);
		assert_int_equal(wal_vouch(w, true, &e), ERR_IO);
		assert_int_equal(sync_log(w, &e), ERR_IO);
		wal_free(w);
		faulty_heal(d);
		w = open_log(d);
		assert_true(wal_model_matches(m, w));
		wal_free(w);
		wal_model_free(m);
		faulty_free(d);
	}
}

static void a_read_that_fails_can_be_repeated(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal_model *m = wal_model_new(5, 2, 300);
	struct wal *w = open_log(d);
	unsigned failures = 0;

	(void)state;
	fill_to(w, m, 3);
	for (enum faulty_op op = FAULTY_OPEN; op <= FAULTY_READ; op++) {
		for (unsigned at = 0; at < PLACES_MAX; at++) {
			struct wal_entry out[64];
			struct err e = {0};
			size_t n = 0;
			faulty_fail(d, op, at, EIO);
			int rc = wal_read(w, 1, 1, 64, UINT64_MAX, out, &n, &e);
			faulty_heal(d);
			if (rc == 0) {
				assert_int_equal(n, 64);
				wal_entries_unref(out, n);
				break;
			}
			assert_int_equal(rc, ERR_IO);
			failures++;
		}
	}
	assert_true(failures >= 2);
	assert_true(wal_model_matches(m, w));
	wal_free(w);
	wal_model_free(m);
	faulty_free(d);
}

static struct blob *large_blob(uint64_t index, uint32_t n)
{
	struct blob *b = blob_new(NULL, n);

	assert_non_null(b);
	for (uint32_t i = 0; i < n; i++)
		b->data[i] = (uint8_t)(index * 31 + i / 7);
	return b;
}

/* Entries larger than any buffer that writes or reads them; segments to hold them. */
static void entries_larger_than_every_buffer_come_back(void **state)
{
	static const uint32_t sizes[] = {2u << 20, 33 << 10, 5, 0, 1200000, 40 << 10, 100};
	enum { N = sizeof sizes / sizeof *sizes };
	struct faulty *d = faulty_new(1);
	struct wal *w;
	struct err e;
	uint64_t size;

	(void)state;
	assert_int_equal(open_sized(d, 8u << 20, &w, &e), 0);
	for (uint64_t round = 0; round < 3; round++) {
		struct wal_entry entries[N];
		for (uint64_t i = 0; i < N; i++)
			entries[i] = (struct wal_entry){round * N + 1 + i, 1, 1,
							large_blob(round * N + 1 + i, sizes[i])};
		struct wal_job job = {.group = 1, .entries = entries, .entries_n = N};
		assert_int_equal(wal_stage(w, &job, &e), 0);
		sync_all(w);
		wal_entries_unref(entries, N);
	}
	wal_free(w);
	for (int damaged = 0; damaged < 2; damaged++) {
		struct wal_entry out[3 * N];
		size_t n = 0;
		if (damaged) {
			assert_int_equal(open_sized(d, 8u << 20, &w, &e), 0);
			/* The file becomes short under it. */
			assert_true(faulty_size(d, "/log/0000000000000001.seg", &size));
			assert_true(faulty_set_size(d, "/log/0000000000000001.seg", 1u << 20));
			assert_int_equal(wal_read(w, 1, 1, 1, UINT64_MAX, out, &n, &e),
					 ERR_CORRUPT);
			assert_int_equal(wal_read(w, 1, 2, 1, UINT64_MAX, out, &n, &e),
					 ERR_CORRUPT);
			assert_non_null(strstr(e.text, "damaged at byte"));
			wal_free(w);
			break;
		}
		assert_int_equal(open_sized(d, 8u << 20, &w, &e), 0);
		assert_int_equal(wal_read(w, 1, 1, 3 * N, UINT64_MAX, out, &n, &e), 0);
		assert_int_equal(n, 3 * N);
		for (size_t i = 0; i < n; i++) {
			struct blob *want = large_blob(i + 1, sizes[i % N]);
			assert_true(slice_eq(blob_slice(want), blob_slice(out[i].data)));
			blob_unref(want);
		}
		wal_entries_unref(out, n);
		wal_free(w);
	}
	faulty_free(d);
}

/* A byte of a large entry that nobody vouched for; and the same frame as what vouches. */
static void a_large_entry_is_checked_to_its_end(void **state)
{
	(void)state;
	for (int vouched = 0; vouched < 2; vouched++) {
		struct faulty *d = faulty_new(1);
		struct wal_group_state s;
		struct wal *w;
		struct err e;
		uint8_t byte = 0;
		assert_int_equal(open_sized(d, 8u << 20, &w, &e), 0);
		for (uint64_t i = 1; i <= 2; i++) {
			struct wal_entry entry = {i, 1, 1, large_blob(i, i == 2 ? 2u << 20 : 10)};
			struct wal_job job = {.group = 1, .entries = &entry, .entries_n = 1};
			assert_int_equal(wal_stage(w, &job, &e), 0);
			sync_all(w);
			blob_unref(entry.data);
		}
		struct faulty *killed = faulty_copy(d);
		wal_free(w);
		/* The first entry's frame, or the large one's last bytes. */
		uint64_t at = vouched ? SEGMENT_HEADER_BYTES + 20 : (2u << 20) + 4096;
		assert_true(faulty_peek(killed, "/log/0000000000000001.seg", at, &byte, 1));
		byte ^= 0x10;
		assert_true(faulty_poke(killed, "/log/0000000000000001.seg", at, &byte, 1));
		/* Whatever read fails on the way, nothing is decided. */
		int rc = ERR_IO;
		for (unsigned reads = 0; rc == ERR_IO; reads++) {
			faulty_fail(killed, FAULTY_READ, reads, EIO);
			rc = open_sized(killed, 8u << 20, &w, &e);
		}
		faulty_heal(killed);
		assert_int_equal(rc, vouched ? ERR_CORRUPT : 0);
		if (!rc) {
			wal_group(w, 1, &s);
			assert_int_equal(s.last_index, 1);
			wal_free(w);
		}
		faulty_free(killed);
		faulty_free(d);
	}
}

/* More than one write takes: an error in the midst of a batch. */
static void a_batch_of_several_writes_fails_at_each(void **state)
{
	enum { N = 120 };
	unsigned failures = 0;

	(void)state;
	for (int large = 0; large < 2; large++) {
		for (unsigned at = 0;; at++) {
			static struct wal_entry entries[N];
			struct faulty *d = faulty_new(1);
			struct blob *b = large_blob(1, large ? 40 << 10 : 30 << 10);
			struct wal_group_state s;
			struct wal *w;
			struct err e;
			/* The second segment takes a part of it. */
			assert_int_equal(open_sized(d, 2u << 20, &w, &e), 0);
			for (uint64_t i = 0; i < N; i++)
				entries[i] = (struct wal_entry){i + 1, 1, 1, b};
			struct wal_job job = {
				.group = 1, .entries = entries, .entries_n = large ? 55 : N};
			assert_int_equal(wal_stage(w, &job, &e), 0);
			faulty_fail(d, FAULTY_WRITE, at, EIO);
			int rc = sync_log(w, &e);
			faulty_heal(d);
			wal_free(w);
			assert_int_equal(open_sized(d, 2u << 20, &w, &e), 0);
			wal_group(w, 1, &s);
			assert_true(s.last_index <= job.entries_n);
			assert_true(rc || s.last_index == job.entries_n);
			wal_free(w);
			blob_unref(b);
			faulty_free(d);
			if (rc == 0)
				break;
			assert_int_equal(rc, ERR_IO);
			failures++;
		}
	}
	assert_true(failures > 6);
}

/* A spare is filled and synced in portions. */
static void a_spare_that_fails_at_any_portion_is_not_there(void **state)
{
	(void)state;
	for (enum faulty_op op = FAULTY_WRITE; op <= FAULTY_SYNC; op++) {
		for (unsigned at = 0;; at++) {
			struct faulty *d = faulty_new(1);
			struct wal *w;
			struct err e;
			uint64_t size;
			assert_int_equal(open_sized(d, 2u << 20, &w, &e), 0);
			faulty_fail(d, op, at, EIO);
			int rc = wal_prepare(w, &e);
			faulty_heal(d);
			assert_int_equal(rc == 0,
					 faulty_size(d, "/log/0000000000000002.spare", &size));
			wal_free(w);
			faulty_free(d);
			if (rc == 0)
				break;
			assert_int_equal(rc, ERR_IO);
		}
	}
}

static void a_log_of_many_segments_is_read(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal_model *m = wal_model_new(1, 2, 1500);
	struct wal *w = open_log(d);
	struct wal_stats stats;

	(void)state;
	fill_to(w, m, 70);
	wal_free(w);
	w = open_log(d);
	wal_stats(w, &stats);
	assert_true(stats.segments >= 70);
	assert_true(wal_model_matches(m, w));
	wal_free(w);
	wal_model_free(m);
	faulty_free(d);
}

/* Somebody was faster. */
static void a_segment_that_is_gone_when_it_is_to_go_is_no_error(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal_model *m = wal_model_new(1, 2, 300);
	struct wal *w = open_log(d);
	struct wal_stats stats;
	struct err e;

	(void)state;
	fill_to(w, m, 3);
	for (uint32_t g = 0; g < 2; g++)
		assert_int_equal(wal_model_compact(m, w, g, wal_model_last(m, g), &e), 0);
	sync_all(w);
	wal_model_synced(m);
	assert_true(faulty_remove(d, "/log/0000000000000001.seg"));
	assert_int_equal(wal_prepare(w, &e), 0);
	wal_stats(w, &stats);
	assert_true(stats.segments < 3);
	wal_free(w);
	w = open_log(d);
	assert_true(wal_model_matches(m, w));
	wal_free(w);
	wal_model_free(m);
	faulty_free(d);
}

/* The file of a segment that went becomes a spare, filled with zeros; also when somebody has taken
 * it away meanwhile. */
static void a_segment_that_is_gone_is_used_again(void **state)
{
	for (int taken = 0; taken < 2; taken++) {
		struct faulty *d = faulty_new(1);
		struct wal_model *m = wal_model_new(1, 2, 300);
		struct wal *w = open_log(d);
		uint64_t size;
		struct err e;

		(void)state;
		fill_to(w, m, 3);
		assert_int_equal(wal_prepare(w, &e), 0);
		for (uint32_t g = 0; g < 2; g++)
			assert_int_equal(wal_model_compact(m, w, g, wal_model_last(m, g), &e), 0);
		sync_all(w);
		wal_model_synced(m);
		assert_int_equal(wal_prepare(w, &e), 0);
		assert_false(faulty_size(d, "/log/0000000000000001.seg", &size));
		assert_true(faulty_size(d, "/log/spare.tmp", &size));
		if (taken)
			assert_true(faulty_remove(d, "/log/spare.tmp"));
		fill_to(w, m, 3);
		assert_int_equal(wal_prepare(w, &e), 0);
		assert_false(faulty_size(d, "/log/spare.tmp", &size));
		fill_to(w, m, 4);
		assert_true(wal_model_matches(m, w));
		wal_free(w);
		w = open_log(d);
		assert_true(wal_model_matches(m, w));
		wal_free(w);
		wal_model_free(m);
		faulty_free(d);
	}
}

static void what_is_out_of_bounds_is_refused(void **state)
{
	static uint8_t meta[WAL_META_BYTES_MAX + 1];
	struct faulty *d = faulty_new(1);
	char long_path[WAL_PATH_MAX + 10];
	struct wal_options o = {.dir = long_path, .disk = faulty_disk(d), .random = draw};
	struct wal_entry out[1];
	struct wal *w;
	struct err e;

	(void)state;
	memset(long_path, 'x', sizeof long_path - 1);
	long_path[sizeof long_path - 1] = 0;
	assert_int_equal(wal_open(&w, &o, &e), ERR_INVALID);
	assert_int_equal(open_sized(d, SEGMENT_BYTES_MIN - 1, &w, &e), ERR_INVALID);
	assert_int_equal(open_sized(d, SEGMENT_BYTES_MAX + 1ull, &w, &e), ERR_INVALID);
	w = open_log(d);
	struct wal_job job = {.group = 1, .meta = slice_of(meta, sizeof meta)};
	assert_int_equal(wal_stage(w, &job, &e), ERR_LIMIT);
	job.meta.n = 20000; /* more than a quarter of the segment */
	assert_int_equal(wal_stage(w, &job, &e), ERR_LIMIT);
	/* A truncation of nothing, and a job of nothing, are told like all others. */
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n = 0;
	job = (struct wal_job){.group = 1, .truncate_from = 1, .persist_id = 7};
	assert_int_equal(wal_stage(w, &job, &e), 0);
	assert_int_equal(wal_sync(w, rows, &n, &e), 0);
	assert_int_equal(n, 1);
	assert_int_equal(rows[0].persist_id, 7);
	/* Nothing of a group that nobody knows; nothing twice compacted. */
	assert_int_equal(wal_read_tail(w, 9, 1, 1, 100, out), 0);
	assert_int_equal(wal_read_tail(w, 1, 1, 1, 100, out), 0);
	assert_int_equal(wal_compact(w, 1, 5, 2, &e), 0);
	assert_int_equal(wal_compact(w, 1, 5, 2, &e), 0);
	assert_int_equal(wal_read_tail(w, 1, 5, 1, 100, out), 0);
	for (uint32_t g = 10; g < 10 + WAL_GROUPS_MAX - 1; g++)
		assert_int_equal(wal_compact(w, g, 1, 1, &e), 0);
	assert_int_equal(wal_compact(w, 200, 1, 1, &e), ERR_LIMIT);
	job = (struct wal_job){.group = 200, .hard_changed = true, .term = 1};
	assert_int_equal(wal_stage(w, &job, &e), ERR_LIMIT);
	wal_free(w);
	faulty_free(d);
}

/* Far more in one go than is published, kept or synced at once. */
static void a_burst_of_many_small_entries_is_written_in_one_go(void **state)
{
	enum { EACH = 5000, TIMES = 14 };
	static struct wal_entry entries[EACH];
	struct faulty *d = faulty_new(1);
	struct blob *b = blob_new("x", 1);
	struct wal_group_state s;
	struct wal *w;
	struct err e;

	(void)state;
	assert_int_equal(open_sized(d, 2u << 20, &w, &e), 0);
	for (uint64_t t = 0; t < TIMES; t++) {
		for (uint64_t i = 0; i < EACH; i++)
			entries[i] = (struct wal_entry){t * EACH + i + 1, 1, 1, b};
		struct wal_job job = {.group = 3, .entries = entries, .entries_n = EACH};
		assert_int_equal(wal_stage(w, &job, &e), 0);
	}
	sync_all(w);
	struct wal_job more = {.group = 3, .hard_changed = true, .term = 2};
	assert_int_equal(wal_stage(w, &more, &e), 0);
	sync_all(w);
	assert_int_equal(wal_stage(w, &more, &e), 0);
	sync_all(w);
	wal_free(w);
	assert_int_equal(open_sized(d, 2u << 20, &w, &e), 0);
	wal_group(w, 3, &s);
	assert_int_equal(s.last_index, EACH * TIMES);
	wal_free(w);
	blob_unref(b);
	faulty_free(d);
}

/* A full disk that comes while a segment is to be deleted or a spoilt spare made anew. */
static void a_spare_that_somebody_took_away_is_missed_in_time(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal_model *m = wal_model_new(1, 2, 900);
	struct wal *w = open_log(d);
	struct err e;
	int rc = 0;

	(void)state;
	assert_int_equal(wal_prepare(w, &e), 0);
	assert_true(faulty_remove(d, "/log/0000000000000002.spare"));
	while (rc == 0) {
		assert_int_equal(wal_model_append(m, w, 1, 40, &e), 0);
		rc = sync_log(w, &e);
		if (rc == 0)
			wal_model_synced(m);
	}
	assert_int_equal(rc, ERR_IO);
	assert_non_null(strstr(e.text, ".spare"));
	wal_free(w);
	/* Sealed, and nothing behind it: as if the newest segment were lost. */
	assert_int_equal(open_sized(d, SEGMENT_BYTES, &w, &e), ERR_CORRUPT);
	wal_model_free(m);
	faulty_free(d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_open_that_fails_anywhere_can_be_repeated),
		cmocka_unit_test(an_error_anywhere_ends_the_log_and_loses_nothing),
		cmocka_unit_test(errors_need_not_be_told_in_words),
		cmocka_unit_test(vouching_fails_like_any_write),
		cmocka_unit_test(a_read_that_fails_can_be_repeated),
		cmocka_unit_test(entries_larger_than_every_buffer_come_back),
		cmocka_unit_test(a_large_entry_is_checked_to_its_end),
		cmocka_unit_test(a_batch_of_several_writes_fails_at_each),
		cmocka_unit_test(a_spare_that_fails_at_any_portion_is_not_there),
		cmocka_unit_test(a_segment_that_is_gone_when_it_is_to_go_is_no_error),
		cmocka_unit_test(a_segment_that_is_gone_is_used_again),
		cmocka_unit_test(a_log_of_many_segments_is_read),
		cmocka_unit_test(what_is_out_of_bounds_is_refused),
		cmocka_unit_test(a_burst_of_many_small_entries_is_written_in_one_go),
		cmocka_unit_test(a_spare_that_somebody_took_away_is_missed_in_time),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
