/* The directory of chunks, on a disk that fails and loses its power. */
#include "agent/chunks/chunk_file.h"
#include "agent/chunks/dir.h"
#include "agent/chunks/tidy.h"
#include "common/prng.h"
#include "tests/unit/kits/disk_faulty.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VOLUME 0xabcdef
#define BYTES 150000 /* of the longest chunk here: three blocks */

static uint8_t bytes[BYTES];

static struct chunk_dir *open_dir(struct faulty *d)
{
	const struct chunk_dir_options o = {.dir = "chunks", .disk = faulty_disk(d)};
	struct chunk_dir *f;
	struct err e;

	if (chunk_dir_open(&f, &o, &e) < 0)
		fail_msg("%s", e.text);
	return f;
}

/* The chunk with this number: its length and bytes follow from it. */
static struct chunk_request chunk(uint64_t number)
{
	struct prng dice = {number};
	struct chunk_request r = {.verb = CHUNK_PUT, .id = {VOLUME, 7, number}};

	r.length = prng_between(&dice, 1, BYTES);
	for (uint32_t i = 0; i < r.length; i++)
		bytes[i] = (uint8_t)prng_next(&dice);
	r.blocks = chunk_blocks(r.length);
	chunk_sums(bytes, r.length, r.sums);
	r.sum = chunk_sum(r.sums, r.blocks);
	r.data = slice_of(bytes, r.length);
	return r;
}

static int put(struct chunk_dir *f, uint64_t number, struct err *e)
{
	struct chunk_request r = chunk(number);

	return chunk_dir_put(f, &r, e);
}

static int verify(struct chunk_dir *f, uint64_t number)
{
	struct chunk_request r = chunk(number);

	return chunk_dir_verify(f, &r.id, r.length, r.sum, NULL);
}

static const char *path_of(struct chunk_dir *f, struct faulty *d, uint64_t number)
{
	static char path[100];
	uint64_t size;

	(void)f;
	for (unsigned part = 0; part < CHUNK_DIR_PARTS; part++) {
		snprintf(path, sizeof path, "chunks/%x/%02x/7-%llx", VOLUME, part,
			 (unsigned long long)number);
		if (faulty_size(d, path, &size))
			return path;
	}
	fail_msg("chunk %llu has no file", (unsigned long long)number);
	return NULL;
}

static void a_part_of_a_chunk_comes_in_whole_blocks(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct chunk_request r = {.verb = CHUNK_PUT, .id = {VOLUME, 1, 1}, .length = BYTES};
	static const struct {
		uint32_t offset, length, from, n;
	} asked[] = {{0, BYTES, 0, BYTES},
		     {0, UINT32_MAX, 0, BYTES},
		     {70000, 1, 65536, 65536},
		     {65535, 2, 0, 131072},
		     {131072, 5, 131072, BYTES - 131072},
		     {BYTES, 10, 0, 0},
		     {BYTES + 70000, 1, 0, 0},
		     {10, 0, 0, 0}};
	struct err e;

	(void)state;
	r.blocks = chunk_blocks(BYTES);
	r.data = slice_of(bytes, BYTES);
	chunk_sums(bytes, BYTES, r.sums);
	r.sum = chunk_sum(r.sums, r.blocks);
	assert_int_equal(chunk_dir_put(f, &r, &e), 0);
	for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
		struct disk_file *file;
		struct chunk_part part;
		assert_int_equal(chunk_dir_find(f, &r.id, asked[i].offset, asked[i].length, &part,
						&file, &e),
				 0);
		faulty_disk(d)->close(file);
		assert_int_equal(part.chunk_length, BYTES);
		assert_int_equal(part.offset, asked[i].from);
		assert_int_equal(part.data.n, asked[i].n);
		assert_int_equal(part.blocks, chunk_blocks(asked[i].n));
		if (part.blocks)
			assert_int_equal(part.sums[0], r.sums[asked[i].from / CHUNK_BLOCK_BYTES]);
	}
	chunk_dir_close(f);
	faulty_free(d);
}

static void the_same_chunk_may_come_twice_but_not_other_bytes(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct err e;

	(void)state;
	assert_int_equal(put(f, 1, &e), 0);
	assert_int_equal(put(f, 1, &e), 0);
	struct chunk_request r = chunk(2);
	r.id.number = 1;
	assert_int_equal(chunk_dir_put(f, &r, &e), ERR_EXISTS);
	r = chunk(3);
	bytes[0]++;
	assert_int_equal(chunk_dir_put(f, &r, &e), ERR_CORRUPT);
	assert_int_equal(verify(f, 3), ERR_NOT_FOUND);
	chunk_dir_close(f);
	faulty_free(d);
}

static void a_damaged_copy_is_noticed_and_replaced(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct err e;

	(void)state;
	assert_int_equal(put(f, 1, &e), 0);
	faulty_poke(d, path_of(f, d, 1), CHUNK_HEAD_BYTES, "garbled", 7);
	assert_int_equal(verify(f, 1), ERR_CORRUPT);
	assert_int_equal(put(f, 1, &e), 0);
	assert_int_equal(verify(f, 1), 0);
	faulty_poke(d, path_of(f, d, 1), 40, "garbled", 7);
	assert_int_equal(verify(f, 1), ERR_CORRUPT);
	faulty_set_size(d, path_of(f, d, 1), 10);
	assert_int_equal(verify(f, 1), ERR_CORRUPT);
	assert_int_equal(put(f, 1, &e), 0);
	assert_int_equal(verify(f, 1), 0);
	chunk_dir_close(f);
	faulty_free(d);
}

static void a_read_error_is_damage_unless_it_is_a_shortage(void **state)
{
	static const struct {
		int sys_errno, code;
	} errors[] = {{EIO, ERR_CORRUPT},     {EACCES, ERR_CORRUPT},  {EISDIR, ERR_CORRUPT},
		      {EUCLEAN, ERR_CORRUPT}, {EBADMSG, ERR_CORRUPT}, {EMFILE, ERR_IO},
		      {ENFILE, ERR_IO},	      {ENOMEM, ERR_NOMEM}};
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);

	(void)state;
	assert_int_equal(put(f, 1, NULL), 0);
	for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
		/* When opening, when reading the head, and when reading the contents. */
		for (unsigned step = 0; step < 3; step++) {
			enum faulty_op op = step ? FAULTY_READ : FAULTY_OPEN;
			faulty_fail(d, op, step == 2, errors[i].sys_errno);
			assert_int_equal(verify(f, 1), errors[i].code);
			faulty_fail(d, op, step == 2, errors[i].sys_errno);
			assert_int_equal(put(f, 1, NULL),
					 errors[i].code == ERR_CORRUPT ? 0 : errors[i].code);
			assert_int_equal(verify(f, 1), 0);
		}
	}
	chunk_dir_close(f);
	faulty_free(d);
}

static void count_doubt(void *ctx, const struct chunk_id *id)
{
	(void)id;
	++*(unsigned *)ctx;
}

static void the_scrub_goes_on_after_a_read_error(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct chunk_request r = chunk(1);
	unsigned part, doubts = 0;
	char path[100];

	(void)state;
	assert_int_equal(put(f, 1, NULL), 0);
	snprintf(path, sizeof path, "%s", path_of(f, d, 1));
	assert_int_equal(sscanf(path, "chunks/%*x/%x", &part), 1);
	/* The same chunk of another volume is in the same part. */
	r.id.volume++;
	assert_int_equal(chunk_dir_put(f, &r, NULL), 0);
	faulty_poke(d, path, CHUNK_HEAD_BYTES, "garbled", 7);
	snprintf(path, sizeof path, "chunks/%x/%02x/7-1", VOLUME + 1, part);
	assert_true(faulty_poke(d, path, CHUNK_HEAD_BYTES, "garbled", 7));
	faulty_fail(d, FAULTY_READ, 0, EIO);
	assert_int_equal(tidy_scrub(f, part, UINT64_MAX, count_doubt, &doubts, NULL), 0);
	assert_int_equal(doubts, 2);
	chunk_dir_close(f);
	faulty_free(d);
}

static void recovery_keeps_a_file_that_it_cannot_read(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	const struct disk *disk = faulty_disk(d);

	(void)state;
	assert_int_equal(put(f, 1, NULL), 0);
	assert_int_equal(disk->rename(disk->ctx, path_of(f, d, 1), "chunks/new/abcdef-7-1", NULL),
			 0);
	chunk_dir_close(f);
	faulty_fail(d, FAULTY_READ, 0, EIO);
	f = open_dir(d);
	assert_int_equal(verify(f, 1), ERR_NOT_FOUND);
	chunk_dir_close(f);
	f = open_dir(d);
	assert_int_equal(verify(f, 1), 0);
	chunk_dir_close(f);
	faulty_free(d);
}

static void an_empty_copy_can_be_removed(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);

	(void)state;
	assert_int_equal(put(f, 1, NULL), 0);
	faulty_set_size(d, path_of(f, d, 1), 0);
	assert_int_equal(chunk_dir_remove(f, &(struct chunk_id){VOLUME, 7, 1}, NULL), 0);
	assert_int_equal(verify(f, 1), ERR_NOT_FOUND);
	chunk_dir_close(f);
	faulty_free(d);
}

/* As on a disk with sectors larger than DISK_PAST_CACHE_BYTES. */
static void a_refused_direct_write_goes_through_the_cache(void **state)
{
	struct chunk_head head = {.id = {VOLUME, 1, 1}, .length = (1 << 20) + 5}, got;
	uint8_t *data = malloc(head.length);
	struct faulty *d = faulty_new(1);
	const struct disk *disk = faulty_disk(d);
	struct disk_file *f;

	(void)state;
	memset(data, 'x', head.length);
	chunk_sums(data, head.length, head.sums);
	faulty_fail(d, FAULTY_WRITE, 0, EINVAL);
	assert_int_equal(chunk_file_write(disk, "chunks/1", &head, data, NULL), 0);
	assert_int_equal(chunk_file_open(disk, "chunks/1", &f, &got, NULL), 0);
	assert_int_equal(chunk_file_check(disk, f, &head, NULL), 0);
	disk->close(f);
	faulty_fail(d, FAULTY_WRITE, 0, EIO);
	assert_int_equal(chunk_file_write(disk, "chunks/2", &head, data, NULL), ERR_IO);
	faulty_free(d);
	free(data);
}

static void a_failed_write_is_not_acknowledged_and_can_be_repeated(void **state)
{
	static const enum faulty_op ops[] = {FAULTY_OPEN, FAULTY_WRITE, FAULTY_SYNC,
					     FAULTY_SYNC_DIR, FAULTY_RENAME};
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct err e;

	(void)state;
	assert_int_equal(put(f, 100, &e), 0);
	for (unsigned i = 0; i < sizeof ops / sizeof ops[0]; i++) {
		/* The first open looks whether the chunk is there. */
		faulty_fail(d, ops[i], ops[i] == FAULTY_OPEN, ENOSPC);
		assert_int_equal(put(f, i, &e), ERR_DISK_FULL);
		faulty_heal(d);
		assert_int_equal(verify(f, i), ERR_NOT_FOUND);
		assert_int_equal(put(f, i, &e), 0);
		assert_int_equal(verify(f, i), 0);
	}
	chunk_dir_close(f);
	faulty_free(d);
}

/* Puts chunks until the power fails at a random moment. Those that were acknowledged are there
 * afterwards, and no other one looks whole without being it. */
static void survive_one_cut(uint64_t seed)
{
	struct faulty *d = faulty_new(seed);
	struct prng dice = {seed};
	uint64_t acknowledged = 0;
	struct err e;

	for (int round = 0; round < 3; round++) {
		struct chunk_dir *f = open_dir(d);
		faulty_cut_power(d, prng_below(&dice, 60));
		while (put(f, acknowledged + 1, &e) == 0)
			acknowledged++;
		chunk_dir_close(f);
		faulty_crash(d);
		f = open_dir(d);
		for (uint64_t i = 1; i <= acknowledged + 1; i++) {
			int rc = verify(f, i);
			if (rc != 0 && (rc != ERR_NOT_FOUND || i <= acknowledged))
				fail_msg("seed %llu: chunk %llu of %llu: %s",
					 (unsigned long long)seed, (unsigned long long)i,
					 (unsigned long long)acknowledged, err_name(rc));
		}
		chunk_dir_close(f);
	}
	faulty_free(d);
}

static void after_a_crash_there_is_what_was_acknowledged(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 60; seed++)
		survive_one_cut(seed);
}

static void removed_chunks_come_back_for_a_day(void **state)
{
	const uint64_t hour_ms = 3600000;
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	struct chunk_id a = {VOLUME, 7, 1}, b = {VOLUME, 7, 2};
	struct chunk_space s;
	struct err e;
	bool more;

	(void)state;
	for (unsigned part = 0; part < CHUNK_DIR_PARTS; part++)
		assert_int_equal(chunk_dir_count(f, part, &e), 0);
	assert_int_equal(put(f, 1, &e) + put(f, 2, &e), 0);
	assert_int_equal(chunk_dir_empty_trash(f, 1, &more, &e), 0);
	assert_int_equal(chunk_dir_remove(f, &a, &e) + chunk_dir_remove(f, &b, &e), 0);
	assert_int_equal(chunk_dir_remove(f, &b, &e), ERR_NOT_FOUND);
	chunk_dir_space(f, &s);
	assert_int_equal(s.chunks + s.chunk_bytes, 0);
	assert_int_equal(chunk_dir_empty_trash(f, 1 + 23 * hour_ms, &more, &e), 0);
	/* A restart does not make the day shorter. */
	chunk_dir_close(f);
	f = open_dir(d);
	assert_int_equal(chunk_dir_empty_trash(f, 1, &more, &e), 0);
	assert_int_equal(verify(f, 1), 0);
	assert_int_equal(chunk_dir_empty_trash(f, 1 + 3 * hour_ms, &more, &e), 0);
	assert_int_equal(verify(f, 2), ERR_NOT_FOUND);
	assert_int_equal(verify(f, 1), 0);
	assert_int_equal(chunk_dir_trash_bytes(f), 0);
	chunk_dir_close(f);
	faulty_free(d);
}

static void chunks_are_counted_and_listed(void **state)
{
	struct faulty *d = faulty_new(1);
	struct chunk_dir *f = open_dir(d);
	uint64_t volumes[4], sum = 0;
	struct chunk_space s;
	struct chunk_id *ids;
	size_t n, found = 0;
	struct err e;

	(void)state;
	for (uint64_t i = 1; i <= 40; i++) {
		assert_int_equal(put(f, i, &e), 0);
		sum += chunk(i).length;
	}
	chunk_dir_close(f);
	f = open_dir(d);
	for (unsigned part = 0; part < CHUNK_DIR_PARTS; part++) {
		assert_int_equal(chunk_dir_list(f, VOLUME, part, &ids, &n, &e), 0);
		found += n;
		free(ids);
		if (part == 100)
			assert_int_equal(put(f, 41, &e) + put(f, 1, &e), 0);
		assert_int_equal(chunk_dir_count(f, part, &e), 0);
	}
	chunk_dir_space(f, &s);
	assert_in_range(found, 40, 41);
	assert_int_equal(s.chunks, 41);
	assert_int_equal(s.chunk_bytes, sum + chunk(41).length);
	assert_int_equal(chunk_dir_volumes(f, volumes, 4, &n, &e), 0);
	assert_int_equal(n, 1);
	assert_int_equal(volumes[0], VOLUME);
	chunk_dir_close(f);
	faulty_free(d);
}

static int tell_little(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	(void)ctx, (void)dir, (void)e;
	*ret_bytes = (1 << 20) + 100;
	return 0;
}

static void without_room_nothing_is_written(void **state)
{
	struct faulty *d = faulty_new(1);
	struct disk little = *faulty_disk(d);
	struct chunk_dir_options o = {.dir = "chunks", .disk = &little, .reserve_bytes = 1 << 20};
	struct chunk_dir *f;
	struct err e;

	(void)state;
	little.space = tell_little;
	assert_int_equal(chunk_dir_open(&f, &o, &e), 0);
	uint64_t changes = faulty_changes(d);
	assert_int_equal(put(f, 1, &e), ERR_DISK_FULL);
	assert_int_equal(faulty_changes(d), changes);
	chunk_dir_close(f);
	faulty_free(d);
}

/* They are written past the system's cache where that is possible, except for the last bytes. */
static void large_chunks_are_whole_on_a_real_disk(void **state)
{
	static const uint32_t lengths[] = {1 << 20, (1 << 20) + 1, CHUNK_BYTES_MAX - 1,
					   CHUNK_BYTES_MAX};
	char dir[] = "/tmp/drover-chunks.XXXXXX", path[64];
	uint8_t *data = malloc(CHUNK_BYTES_MAX);
	const struct disk *d = disk_real();

	(void)state;
	assert_non_null(mkdtemp(dir));
	for (uint32_t i = 0; i < CHUNK_BYTES_MAX; i++)
		data[i] = (uint8_t)(i * 2654435761u >> 24);
	for (unsigned i = 0; i < 4; i++) {
		struct chunk_head head = {.id = {VOLUME, 1, i + 1}, .length = lengths[i]}, got;
		struct disk_file *f;
		struct err e = {0};
		chunk_sums(data, lengths[i], head.sums);
		snprintf(path, sizeof path, "%s/%u", dir, i);
		assert_int_equal(chunk_file_write(d, path, &head, data, &e), 0);
		assert_int_equal(chunk_file_open(d, path, &f, &got, &e), 0);
		assert_int_equal(got.length, lengths[i]);
		assert_int_equal(chunk_file_check(d, f, &head, &e), 0);
		d->close(f);
	}
	assert_int_equal(disk_remove_dir(d, dir, NULL), 0);
	free(data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_part_of_a_chunk_comes_in_whole_blocks),
		cmocka_unit_test(the_same_chunk_may_come_twice_but_not_other_bytes),
		cmocka_unit_test(a_damaged_copy_is_noticed_and_replaced),
		cmocka_unit_test(a_read_error_is_damage_unless_it_is_a_shortage),
		cmocka_unit_test(the_scrub_goes_on_after_a_read_error),
		cmocka_unit_test(recovery_keeps_a_file_that_it_cannot_read),
		cmocka_unit_test(an_empty_copy_can_be_removed),
		cmocka_unit_test(a_refused_direct_write_goes_through_the_cache),
		cmocka_unit_test(a_failed_write_is_not_acknowledged_and_can_be_repeated),
		cmocka_unit_test(after_a_crash_there_is_what_was_acknowledged),
		cmocka_unit_test(removed_chunks_come_back_for_a_day),
		cmocka_unit_test(chunks_are_counted_and_listed),
		cmocka_unit_test(without_room_nothing_is_written),
		cmocka_unit_test(large_chunks_are_whole_on_a_real_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
