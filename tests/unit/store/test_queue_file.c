/* A replica's queue of offline writes on a disk that fails. */
#include "agent/request/offline/queue_file.h"
#include "common/proto/queued.h"
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <string.h>

#define PATH "d/offline/ns-7.queue"
#define WRITES 6

static struct faulty *new_disk(uint64_t seed)
{
	struct faulty *d = faulty_new(seed);
	const struct disk *disk = faulty_disk(d);

	assert_int_equal(disk->make_dir(disk->ctx, "d", NULL), 0);
	assert_int_equal(disk->sync_dir(disk->ctx, ".", NULL), 0);
	return d;
}

static struct queue_file file_on(struct faulty *d)
{
	return (struct queue_file){.disk = faulty_disk(d),
				   .data = "d",
				   .ns = 7,
				   .queue = 99,
				   .name = "shop",
				   .seals = true};
}

static int append(struct queue_file *f, uint64_t number, size_t bytes)
{
	static char filler[1 << 20];
	const struct queued t = {.number = number, .oldest = 1, .changes = slice_of(filler, bytes)};
	struct buf b;
	struct err e;

	memset(filler, 'x', bytes);
	buf_init(&b, SIZE_MAX);
	queued_put(&b, &t);
	int rc = queue_file_append(f, buf_slice(&b), &e);
	buf_done(&b);
	return rc;
}

/* Returns the number of transactions, or an error. The file stays open. */
static int load(struct queue_file *f)
{
	struct queued t;
	struct buf queue;
	struct err e;
	int n = 0;

	buf_init(&queue, SIZE_MAX);
	int rc = queue_file_load(f, &queue, &e);
	for (struct rd r = rd_of(buf_slice(&queue)); rc == 0 && queued_next(&r, &t);)
		assert_int_equal(t.number, ++n);
	buf_done(&queue);
	return rc == ERR_NOT_FOUND ? 0 : rc ? rc : n;
}

static void a_power_cut_loses_no_acknowledged_write(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 400; seed++) {
		struct faulty *d = new_disk(seed);
		struct queue_file f = file_on(d);
		int acknowledged = 0;

		faulty_cut_power(d, seed % 20);
		while (acknowledged < WRITES && append(&f, (uint64_t)acknowledged + 1, 3000) == 0)
			acknowledged++;
		queue_file_close(&f);
		faulty_crash(d);

		f = file_on(d);
		int found = load(&f);
		assert_in_range(found, acknowledged, acknowledged + 1);
		/* A shorter write over the torn one. */
		assert_int_equal(append(&f, (uint64_t)found + 1, 10), 0);
		queue_file_close(&f);
		faulty_crash(d);
		f = file_on(d);
		assert_int_equal(load(&f), found + 1);
		assert_string_equal(f.name, "shop");
		queue_file_close(&f);
		faulty_free(d);
	}
}

/* The next process still reads the write from the cache, and appends after it. */
static void a_failed_sync_leaves_no_hole_before_later_writes(void **state)
{
	(void)state;
	for (uint64_t failed = 1; failed <= 3; failed++) {
		struct faulty *d = new_disk(failed);
		struct queue_file f = file_on(d);

		for (uint64_t i = 1; i < failed; i++)
			assert_int_equal(append(&f, i, 9000), 0);
		faulty_fail(d, FAULTY_SYNC, 0, EIO);
		assert_int_equal(append(&f, failed, 9000), ERR_IO);
		queue_file_close(&f);
		f = file_on(d);
		assert_int_equal(load(&f), failed);
		assert_int_equal(append(&f, failed + 1, 9000), 0);
		queue_file_close(&f);
		faulty_crash(d);
		f = file_on(d);
		assert_int_equal(load(&f), failed + 1);
		queue_file_close(&f);
		faulty_free(d);
	}
}

static void damage_to_any_write_is_reported(void **state)
{
	struct faulty *d = new_disk(1);
	struct queue_file f = file_on(d);

	(void)state;
	for (uint64_t i = 1; i <= WRITES; i++)
		assert_int_equal(append(&f, i, 20), 0);
	uint64_t end = f.end;
	queue_file_close(&f);
	for (uint64_t at = 0; at < end; at++) {
		struct faulty *copy = faulty_copy(d);
		uint8_t byte;

		assert_true(faulty_peek(copy, PATH, at, &byte, 1));
		byte ^= 0x10;
		faulty_poke(copy, PATH, at, &byte, 1);
		f = file_on(copy);
		assert_int_equal(load(&f), ERR_CORRUPT);
		queue_file_close(&f);
		faulty_free(copy);
	}
	faulty_free(d);
}

/* The file has grown, and a crash has taken the seal. Loading it makes a new one. */
static void a_last_write_that_reads_as_zeros_is_reported(void **state)
{
	static const uint8_t zeros[300100];
	struct faulty *d = new_disk(1);
	struct queue_file f = file_on(d);

	(void)state;
	assert_int_equal(append(&f, 1, 20), 0);
	uint64_t start = f.end;
	assert_int_equal(append(&f, 2, 300000), 0);
	faulty_poke(d, PATH, f.size - QUEUE_SEAL_BYTES, zeros, QUEUE_SEAL_BYTES);
	queue_file_close(&f);
	assert_int_equal(load(&f), 2);
	queue_file_close(&f);
	faulty_poke(d, PATH, start, zeros, sizeof zeros);
	assert_int_equal(load(&f), ERR_CORRUPT);
	queue_file_close(&f);
	faulty_free(d);
}

static void a_write_without_room_is_not_in_the_queue(void **state)
{
	struct faulty *d = new_disk(1);
	struct queue_file f = file_on(d);
	uint64_t n = 0;

	(void)state;
	assert_int_equal(append(&f, ++n, 20), 0);
	faulty_set_room(d, faulty_used(d) + 1000);
	while (append(&f, n + 1, 300000) == 0)
		n++;
	faulty_set_room(d, 0);
	assert_int_equal(append(&f, ++n, 20), 0);
	queue_file_close(&f);
	f = file_on(d);
	assert_int_equal(load(&f), n);
	queue_file_close(&f);
	faulty_free(d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_power_cut_loses_no_acknowledged_write),
		cmocka_unit_test(a_failed_sync_leaves_no_hole_before_later_writes),
		cmocka_unit_test(damage_to_any_write_is_reported),
		cmocka_unit_test(a_last_write_that_reads_as_zeros_is_reported),
		cmocka_unit_test(a_write_without_room_is_not_in_the_queue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
