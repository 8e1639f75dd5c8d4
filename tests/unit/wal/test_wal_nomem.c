/* No memory, at every single place where the log asks for some: it says so, nothing is lost,
 * nothing leaks (the sanitizers look), and what may be tried again works the next time. */
#include "agent/wal/wal.h"

#include "agent/wal/writer.h"
#include "tests/unit/kits/alloc_failure.h"
#include "tests/unit/kits/disk_faulty.h"
#include "tests/unit/kits/wal_model.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SEGMENT_BYTES (64u << 10)
#define TRIES 200 /* far more than anything here asks for */

/* A door to a disk whose own memory is not counted. */
static struct disk plenty;
static const struct disk *behind;

static int plenty_open(void *ctx, const char *path, enum disk_mode mode,
		       struct disk_file **ret_file, struct err *e)
{
	alloc_failure_pause();
	int rc = behind->open(ctx, path, mode, ret_file, e);
	alloc_failure_go_on();
	return rc;
}

static int plenty_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
			  struct err *e)
{
	alloc_failure_pause();
	int rc = behind->pwritev(f, iov, iov_n, offset, e);
	alloc_failure_go_on();
	return rc;
}

static int plenty_sync(struct disk_file *f, struct err *e)
{
	alloc_failure_pause();
	int rc = behind->sync(f, e);
	alloc_failure_go_on();
	return rc;
}

static int plenty_sync_dir(void *ctx, const char *dir, struct err *e)
{
	alloc_failure_pause();
	int rc = behind->sync_dir(ctx, dir, e);
	alloc_failure_go_on();
	return rc;
}

static int plenty_rename(void *ctx, const char *from, const char *to, struct err *e)
{
	alloc_failure_pause();
	int rc = behind->rename(ctx, from, to, e);
	alloc_failure_go_on();
	return rc;
}

static int plenty_unlink(void *ctx, const char *path, struct err *e)
{
	alloc_failure_pause();
	int rc = behind->unlink(ctx, path, e);
	alloc_failure_go_on();
	return rc;
}

struct listing {
	int (*found)(void *ctx, const char *name, struct err *e);
	void *ctx;
};

static int counted_found(void *ctx, const char *name, struct err *e)
{
	const struct listing *l = ctx;

	alloc_failure_go_on();
	int rc = l->found(l->ctx, name, e);
	alloc_failure_pause();
	return rc;
}

static int plenty_list(void *ctx, const char *dir,
		       int (*found)(void *ctx, const char *name, struct err *e), void *found_ctx,
		       struct err *e)
{
	struct listing l = {found, found_ctx};

	alloc_failure_pause();
	int rc = behind->list(ctx, dir, counted_found, &l, e);
	alloc_failure_go_on();
	return rc;
}

static const struct disk *door_of(struct faulty *d)
{
	behind = faulty_disk(d);
	plenty = *behind;
	plenty.open = plenty_open;
	plenty.pwritev = plenty_pwritev;
	plenty.sync = plenty_sync;
	plenty.sync_dir = plenty_sync_dir;
	plenty.rename = plenty_rename;
	plenty.unlink = plenty_unlink;
	plenty.list = plenty_list;
	return &plenty;
}

static uint64_t draw(void *ctx)
{
	static uint64_t prng = 1;

	(void)ctx;
	return prng++ * 0x9e3779b97f4a7c15u;
}

static int try_open(struct faulty *d, struct wal **ret_wal, struct err *e)
{
	struct wal_options o = {.dir = "/log",
				.disk = door_of(d),
				.random = draw,
				.segment_bytes = SEGMENT_BYTES,
				.tail_bytes = 2048};

	*ret_wal = NULL;
	return wal_open(ret_wal, &o, e);
}

static struct wal *open_log(struct faulty *d)
{
	struct wal *w;
	struct err e;

	if (try_open(d, &w, &e))
		fail_msg("%s", e.text);
	return w;
}

static void sync_all(struct wal *w)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;

	if (wal_sync(w, rows, &n, &e))
		fail_msg("%s", e.text);
}

/* Several segments, groups, terms, meta records. */
static struct faulty *make_log(struct wal_model *m)
{
	struct faulty *d = faulty_new(3);
	struct wal *w = open_log(d);
	struct wal_stats stats;
	struct err e;

	do {
		for (int i = 0; i < 30; i++)
			assert_int_equal(wal_model_act(m, w, &e), 0);
		sync_all(w);
		wal_stats(w, &stats);
	} while (stats.segments < 5);
	assert_int_equal(wal_model_meta(m, w, 1, 90, &e), 0);
	sync_all(w);
	assert_int_equal(wal_prepare(w, &e), 0);
	wal_model_synced(m);
	wal_free(w);
	return d;
}

static void opening_without_memory_is_refused_and_changes_nothing(void **state)
{
	struct wal_model *m = wal_model_new(1, 20, 300);
	struct faulty *d = make_log(m);
	unsigned refused = 0;

	(void)state;
	for (unsigned after = 0; after < 5000; after++) {
		uint64_t changes = faulty_changes(d);
		struct wal *w;
		struct err e = {0};
		alloc_failure_at(after);
		int rc = try_open(d, &w, &e);
		bool failed = alloc_failure_end();
		if (!failed) {
			assert_int_equal(rc, 0);
			assert_true(wal_model_matches(m, w));
			wal_free(w);
			break;
		}
		assert_int_equal(rc, ERR_NOMEM);
		assert_true(strlen(e.text) > 0);
		assert_int_equal(faulty_changes(d), changes);
		refused++;
	}
	assert_true(refused > 20);
	wal_model_free(m);
	faulty_free(d);
}

static void a_new_log_without_memory_can_be_made_later(void **state)
{
	unsigned refused = 0;

	(void)state;
	for (unsigned after = 0; after < TRIES; after++) {
		struct faulty *d = faulty_new(after);
		struct wal_model *m = wal_model_new(after, 2, 100);
		struct wal *w;
		struct err e;
		alloc_failure_at(after);
		int rc = try_open(d, &w, &e);
		bool failed = alloc_failure_end();
		if (failed) {
			assert_int_equal(rc, ERR_NOMEM);
			w = open_log(d);
			refused++;
		}
		assert_int_equal(wal_model_append(m, w, 0, 10, &e), 0);
		sync_all(w);
		wal_model_synced(m);
		assert_true(wal_model_matches(m, w));
		wal_free(w);
		wal_model_free(m);
		faulty_free(d);
		if (!failed)
			break;
	}
	assert_true(refused >= 4);
}

/* A job with all that one can have; from where the log's last entry is. */
static int stage(struct wal *w, uint32_t group, uint64_t from, uint64_t term, unsigned n,
		 struct err *e)
{
	struct wal_entry entries[200];
	uint8_t meta[40] = {1};
	struct wal_job job = {.group = group,
			      .persist_id = from,
			      .hard_changed = true,
			      .term = term,
			      .entries = entries,
			      .entries_n = n,
			      .meta = slice_of(meta, sizeof meta)};

	alloc_failure_pause();
	for (unsigned i = 0; i < n; i++) {
		struct blob *b = blob_new("some bytes", 10);
		entries[i] = (struct wal_entry){from + i, term, 1, b};
	}
	alloc_failure_go_on();
	int rc = wal_stage(w, &job, e);
	wal_entries_unref(entries, n);
	return rc;
}

static void what_cannot_be_staged_is_not_there_and_can_be_staged_later(void **state)
{
	struct faulty *d = faulty_new(1);
	struct wal *w = open_log(d);
	struct wal_group_state s;
	unsigned refused = 0;
	struct err e;

	(void)state;
	/* Each with a new group, and more than what was reserved before. */
	for (uint32_t group = 1; group < 40; group++) {
		bool failed = true;
		for (unsigned after = 0; failed; after++) {
			alloc_failure_at(after);
			int rc = stage(w, group, 1, group, 150, &e);
			failed = alloc_failure_end();
			assert_int_equal(rc, failed ? ERR_NOMEM : 0);
			refused += failed;
			wal_group(w, group, &s);
			assert_int_equal(s.last_index, failed ? 0 : 150);
			assert_int_equal(s.term, failed ? 0 : group);
		}
	}
	assert_true(refused > 100);
	/* Compaction. */
	for (unsigned after = 0, failed = 1; failed; after++) {
		alloc_failure_at(after);
		int rc = wal_compact(w, 50, 10, 3, &e);
		failed = alloc_failure_end();
		assert_int_equal(rc, failed ? ERR_NOMEM : 0);
	}
	for (unsigned i = 0; i < 3000; i++) {
		alloc_failure_at(0);
		int rc = wal_compact(w, 50, 11 + i, 3, &e);
		refused += alloc_failure_end();
		assert_true(rc == 0 || rc == ERR_NOMEM);
		if (rc)
			assert_int_equal(wal_compact(w, 50, 11 + i, 3, &e), 0);
	}
	sync_all(w);
	wal_free(w);
	w = open_log(d);
	for (uint32_t group = 1; group < 40; group++) {
		wal_group(w, group, &s);
		assert_int_equal(s.last_index, 150);
		assert_int_equal(s.meta.n, 40);
	}
	wal_group(w, 50, &s);
	assert_int_equal(s.last_index, 3010);
	wal_free(w);
	faulty_free(d);
}

/* Without memory for its index the log cannot go on; what was told durable is there. */
static void a_sync_without_memory_ends_the_log_and_loses_nothing(void **state)
{
	unsigned ended = 0;

	(void)state;
	for (unsigned after = 0; after < TRIES; after++) {
		struct faulty *d = faulty_new(after);
		struct wal_model *m = wal_model_new(after, 4, 3000);
		struct wal *w = open_log(d);
		struct wal_synced rows[WAL_GROUPS_MAX];
		struct err e;
		size_t n;
		int rc = 0;
		alloc_failure_at(after);
		for (int i = 0; i < 240 && rc == 0; i++) {
			alloc_failure_pause();
			for (int k = 0; k < 8; k++)
				assert_int_equal(wal_model_act(m, w, &e), 0);
			alloc_failure_go_on();
			rc = wal_sync(w, rows, &n, &e);
			alloc_failure_pause();
			if (rc == 0)
				wal_model_synced(m);
			alloc_failure_go_on();
		}
		bool failed = alloc_failure_end();
		assert_int_equal(rc, failed ? ERR_IO : 0);
		if (failed) {
			ended++;
			assert_non_null(strstr(e.text, "must exit"));
			assert_int_equal(wal_sync(w, rows, &n, &e), ERR_IO);
		}
		wal_free(w);
		w = open_log(d);
		assert_true(wal_model_matches(m, w));
		wal_free(w);
		wal_model_free(m);
		faulty_free(d);
		if (!failed)
			break;
	}
	assert_true(ended > 10);
}

static void a_read_without_memory_can_be_repeated(void **state)
{
	struct wal_model *m = wal_model_new(9, 1, 300);
	struct faulty *d = faulty_new(2);
	struct wal *w = open_log(d);
	unsigned refused = 0;
	struct err e;

	(void)state;
	for (int i = 0; i < 30; i++)
		assert_int_equal(wal_model_append(m, w, 0, 30, &e), 0);
	sync_all(w);
	for (unsigned after = 0;; after++) {
		struct wal_entry out[100];
		size_t n = 0;
		alloc_failure_at(after);
		int rc = wal_read(w, 0, 1, 100, UINT64_MAX, out, &n, &e);
		bool failed = alloc_failure_end();
		if (rc == 0) {
			assert_false(failed);
			assert_int_equal(n, 100);
			wal_entries_unref(out, n);
			break;
		}
		assert_int_equal(rc, ERR_NOMEM);
		refused++;
	}
	assert_true(refused > 100);
	wal_free(w);
	wal_model_free(m);
	faulty_free(d);
}

static void ignore_synced(void *ctx, const struct wal_synced *rows, size_t n)
{
	(void)ctx;
	(void)rows;
	(void)n;
}

static void note_failed(void *ctx, const struct err *e)
{
	(void)e;
	atomic_store((atomic_bool *)ctx, true);
}

static void a_writer_without_memory_does_not_start(void **state)
{
	struct faulty *d = faulty_new(2);
	struct wal *w = open_log(d);
	struct wal_writer *writer = NULL;
	atomic_bool failed = false;
	struct err e;

	(void)state;
	alloc_failure_at(0);
	assert_int_equal(wal_writer_start(&writer, w, ignore_synced, note_failed, &failed, &e),
			 ERR_NOMEM);
	assert_true(alloc_failure_end());
	assert_null(writer);
	assert_int_equal(wal_writer_start(&writer, w, ignore_synced, note_failed, &failed, &e), 0);
	wal_writer_stop(writer);
	assert_false(failed);
	wal_free(w);
	faulty_free(d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(opening_without_memory_is_refused_and_changes_nothing),
		cmocka_unit_test(a_new_log_without_memory_can_be_made_later),
		cmocka_unit_test(what_cannot_be_staged_is_not_there_and_can_be_staged_later),
		cmocka_unit_test(a_sync_without_memory_ends_the_log_and_loses_nothing),
		cmocka_unit_test(a_read_without_memory_can_be_repeated),
		cmocka_unit_test(a_writer_without_memory_does_not_start),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
