/* Appends to a real file, past the system's cache and through it. */
#include "agent/wal/append.h"
#include "agent/wal/wal.h"
#include "console/cluster/control/cleanup.h"
#include "common/prng.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define FILE_BYTES (4u << 20)

/* The real disk, watched; and what no real one does on demand. */
static struct {
	bool past, can, takes;
	unsigned past_n, cached_n;
} seen;

static bool watch_past_cache(struct disk_file *f, bool past)
{
	if (!seen.can)
		return false;
	disk_real()->past_cache(f, past); /* the directory for tests may not have it */
	return seen.past = past;
}

static int watch_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
			 struct err *e)
{
	if (seen.past && !seen.takes)
		return err_sys(e, ERR_IO, EINVAL, "larger pages");
	++*(seen.past ? &seen.past_n : &seen.cached_n);
	return disk_real()->pwritev(f, iov, iov_n, offset, e);
}

static size_t any_size(struct prng *r)
{
	static const size_t most[] = {16, 300, 300, 5000, 5000, APPEND_SMALL_BYTES};
	uint64_t kind = prng_next(r) % 100;

	if (kind < 2)
		return APPEND_SMALL_BYTES + kind;
	return kind < 5 ? DISK_PAST_CACHE_BYTES : 1 + prng_next(r) % most[kind % 6];
}

/* Fills a file. After each append a reader, who has read ahead before, finds it and then zeros. */
static void fill(bool can, bool takes)
{
	static uint8_t wanted[FILE_BYTES], got[FILE_BYTES];
	char path[] = "/tmp/drover-append.XXXXXX";
	int reader = mkstemp(path);
	struct disk disk = *disk_real();
	struct disk_file *file;
	struct prng r = {7};
	struct wal_appender a;
	struct err e;

	disk.past_cache = watch_past_cache;
	disk.pwritev = watch_pwritev;
	memset(&seen, 0, sizeof seen);
	seen.can = can;
	seen.takes = takes;
	memset(wanted, 0, sizeof wanted);
	assert_int_equal(write(reader, wanted, FILE_BYTES), FILE_BYTES);
	assert_int_equal(disk.open(NULL, path, DISK_WRITE, &file, &e), 0);
	unlink(path);
	append_init(&a, &disk);
	append_to(&a, file);
	for (size_t at = 0, n; at < FILE_BYTES; at += n) {
		n = any_size(&r);
		n = n < FILE_BYTES - at ? n : FILE_BYTES - at;
		for (size_t i = 0; i < n; i++)
			wanted[at + i] = (uint8_t)prng_next(&r);
		struct iovec parts[2] = {{wanted + at, n / 3}, {wanted + at + n / 3, n - n / 3}};
		assert_int_equal(append_write(&a, parts, 2, at, &e), 0);
		size_t from = at - at % 8192, to = at + n + 8192;
		to = to < FILE_BYTES ? to : FILE_BYTES;
		assert_int_equal(pread(reader, got, to - from, (off_t)from), to - from);
		assert_memory_equal(got, wanted + from, to - from);
	}
	assert_int_equal(pread(reader, got, FILE_BYTES, 0), FILE_BYTES);
	assert_memory_equal(got, wanted, FILE_BYTES);
	assert_int_equal(lseek(reader, 0, SEEK_END), FILE_BYTES);
	append_done(&a);
	disk.close(file);
	close(reader);
}

static void small_appends_go_past_the_cache_and_large_ones_through_it(void **state)
{
	(void)state;
	fill(true, true);
	assert_true(seen.cached_n > 0);
	assert_true(seen.past_n > seen.cached_n);
}

static void a_file_system_without_it_gets_all_through_the_cache(void **state)
{
	(void)state;
	fill(false, false);
	assert_int_equal(seen.past_n, 0);
}

static void so_does_one_that_refuses_the_write(void **state)
{
	(void)state;
	fill(true, false);
	assert_int_equal(seen.past_n, 0);
}

static uint64_t draw(void *ctx)
{
	return prng_next(ctx);
}

static void its_spare_segments_are_filled_through_the_cache_too(void **state)
{
	char dir[] = "/tmp/drover-append.XXXXXX";
	struct disk disk = *disk_real();
	struct prng r = {7};
	struct wal_options o = {.dir = mkdtemp(dir),
				.disk = &disk,
				.random = draw,
				.random_ctx = &r,
				.segment_bytes = 128 << 10};
	struct wal *w;
	struct err e;

	(void)state;
	disk.past_cache = watch_past_cache;
	disk.pwritev = watch_pwritev;
	memset(&seen, 0, sizeof seen);
	seen.can = true;
	assert_int_equal(wal_open(&w, &o, &e), 0);
	assert_int_equal(wal_prepare(w, &e), 0);
	assert_false(wal_wants_prepare(w));
	assert_int_equal(seen.past_n, 0);
	wal_free(w);
	cleanup_remove(dir);
}

static void a_file_that_has_become_shorter_is_not_filled_up(void **state)
{
	char path[] = "/tmp/drover-append.XXXXXX";
	struct disk disk = *disk_real();
	struct iovec part = {path, 10};
	struct disk_file *file;
	struct wal_appender a;
	struct err e;

	(void)state;
	disk.past_cache = watch_past_cache;
	seen.can = true;
	close(mkstemp(path));
	assert_int_equal(disk.open(NULL, path, DISK_WRITE, &file, &e), 0);
	unlink(path);
	append_init(&a, &disk);
	append_to(&a, file);
	assert_int_equal(append_write(&a, &part, 1, 100, &e), ERR_IO);
	assert_non_null(strstr(e.text, "truncated"));
	append_done(&a);
	disk.close(file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(small_appends_go_past_the_cache_and_large_ones_through_it),
		cmocka_unit_test(a_file_system_without_it_gets_all_through_the_cache),
		cmocka_unit_test(so_does_one_that_refuses_the_write),
		cmocka_unit_test(its_spare_segments_are_filled_through_the_cache_too),
		cmocka_unit_test(a_file_that_has_become_shorter_is_not_filled_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
