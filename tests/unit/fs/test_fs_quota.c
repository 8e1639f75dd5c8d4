/* The quota of a file system, full disks, and changes of the trash period. */
#include "agent/store/fs/quota.h"
#include "common/clock.h"
#include "common/prng.h"
#include "tests/unit/kits/files_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MIB (1u << 20)
#define HOUR_US 3600000000ull

static struct files_kit k;
static uint8_t zeros[FS_XATTR_MAX];

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 24);
	k.g.now_us = clock_wall_us(); /* reads use this clock */
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	quota_set_disks_full(false);
	files_kit_close(&k);
	return 0;
}

/* Operations at different times, as in a cluster. */
static int run(struct fs_op op)
{
	k.g.now_us += 1000;
	return files_kit_do(&k, op);
}

static void set(uint32_t field, uint64_t value)
{
	struct fs_op op = {.verb = FS_CONFIGURE, .has = field};

	*(field == FS_HAS_LENGTH ? &op.length : &op.number) = value;
	assert_int_equal(run(op), 0);
}

static uint64_t used(void)
{
	struct fs_info info;

	assert_int_equal(run((struct fs_op){.verb = FS_INFO, .flags = FS_SETTINGS}), 0);
	assert_true(fs_info_get(k.reply->data, &info));
	return info.used_bytes;
}

static int write_chunk(uint64_t ino, uint64_t offset, uint64_t number, uint32_t length)
{
	struct fs_piece p = {offset, length, k.session, number, 0, length, 7, 2, {1, 2}};
	struct fs_op op = {.verb = FS_WRITE, .ino = ino, .session = k.session};
	struct buf b;

	buf_init(&b, 256);
	fs_piece_put(&b, &p);
	op.data = buf_slice(&b);
	int error = run(op);
	buf_done(&b);
	return error;
}

static int write_inline(uint64_t ino, size_t n)
{
	return run((struct fs_op){.verb = FS_WRITE,
				  .flags = FS_INLINE,
				  .ino = ino,
				  .session = k.session,
				  .data = slice_of(zeros, n)});
}

/* FS_CHUNKS_KNOWN, FS_FORGET or FS_GIVE_UP for one chunk; returns the first byte of the reply. */
static int about_chunk(enum fs_verb verb, uint64_t number)
{
	struct fs_op op = {.verb = verb, .to = 1};
	struct buf b;

	buf_init(&b, 64);
	fs_id_put(&b, k.session, number);
	op.session = verb == FS_GIVE_UP ? k.session : 0;
	op.data = buf_slice(&b);
	assert_int_equal(run(op), 0);
	buf_done(&b);
	return k.reply->data.n ? k.reply->data.p[0] : 0;
}

static int state_of(uint64_t number)
{
	return about_chunk(FS_CHUNKS_KNOWN, number);
}

static int resize(uint64_t ino, uint64_t size)
{
	return run(
		(struct fs_op){.verb = FS_SET, .has = FS_HAS_LENGTH, .ino = ino, .length = size});
}

static void nothing_grows_but_removing_works(uint64_t ino, int error)
{
	const struct slice a = slice_str("a"), longer = slice_str("a much longer name");
	const struct fs_op grow[] = {
		{.verb = FS_MAKE, .ino = FS_ROOT, .name = longer, .mode = S_IFREG},
		{.verb = FS_MAKE, .ino = FS_ROOT, .name = longer, .mode = S_IFDIR},
		{.verb = FS_LINK, .ino = ino, .to = FS_ROOT, .to_name = longer},
		{.verb = FS_XATTR_SET, .ino = ino, .name = a},
		{.verb = FS_GROW, .ino = ino, .length = 2000},
	};
	const struct fs_op others[] = {
		{.verb = FS_JOIN, .name = a},
		{.verb = FS_SET, .ino = ino, .mode = 0600},
		{.verb = FS_RENAME, .ino = FS_ROOT, .name = a, .to = FS_ROOT, .to_name = longer},
		{.verb = FS_REMOVE, .ino = FS_ROOT, .name = longer},
	};
	struct fs_attr before = files_kit_stat(&k, ino);

	for (size_t i = 0; i < sizeof grow / sizeof grow[0]; i++)
		assert_int_equal(run(grow[i]), error);
	assert_int_equal(write_inline(ino, 1001), error);
	assert_int_equal(write_chunk(ino, 0, 1, MIB), error);
	assert_int_equal(files_kit_stat(&k, ino).generation, before.generation);
	assert_int_equal(write_inline(ino, 1000), 0);
	assert_int_equal(resize(ino, 10), 0);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		assert_int_equal(run(others[i]), 0);
}

static void over_the_quota_only_growth_is_refused(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);

	(void)state;
	assert_int_equal(write_inline(ino, 1000), 0);
	set(FS_HAS_LENGTH, 1);
	assert_int_equal(used(), 512 + 1024 + 1000);
	nothing_grows_but_removing_works(ino, EDQUOT);
	assert_int_equal(used(), 512);
	set(FS_HAS_LENGTH, 0);
	files_kit_make(&k, FS_ROOT, "a", S_IFREG);
}

static void on_full_disks_only_growth_is_refused(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);

	(void)state;
	assert_int_equal(write_inline(ino, 1000), 0);
	quota_set_disks_full(true);
	nothing_grows_but_removing_works(ino, ENOSPC);
}

static void on_full_disks_the_space_of_removed_files_is_reused(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);
	struct fs_op op = {.verb = FS_XATTR_SET, .ino = ino, .data = slice_of(zeros, sizeof zeros)};

	(void)state;
	for (uint8_t i = 1; i <= 100; i++) {
		op.name = slice_of(&i, 1);
		assert_int_equal(run(op), 0);
	}
	quota_set_disks_full(true);
	assert_int_equal(write_inline(ino, 1000), ENOSPC);
	op = (struct fs_op){.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str("a")};
	assert_int_equal(run(op), 0);
	assert_int_equal(write_inline(files_kit_make(&k, FS_ROOT, "b", S_IFREG), 1000), 0);
}

static void the_trash_counts_until_it_is_purged(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);

	(void)state;
	set(FS_HAS_LENGTH, 4 * MIB);
	for (unsigned i = 1; i <= 3; i++)
		assert_int_equal(write_chunk(ino, 0, i, MIB), 0);
	assert_int_equal(write_chunk(ino, 0, 4, MIB), EDQUOT);
	assert_int_equal(state_of(1), FS_CHUNK_KEEP);
	assert_int_equal(run((struct fs_op){.verb = FS_PURGE}), 0);
	assert_int_equal(state_of(1), FS_CHUNK_DEAD);
	assert_int_equal(write_chunk(ino, 0, 1, MIB), ENODATA);
	assert_int_equal(state_of(3), FS_CHUNK_KEEP);
	assert_int_equal(write_chunk(ino, 0, 5, MIB), 0);
	assert_int_equal(state_of(3), FS_CHUNK_KEEP);
	set(FS_HAS_NUMBER, 0);
	for (unsigned i = 6; i <= 20; i++)
		assert_int_equal(write_chunk(ino, 0, i, MIB), 0);
}

static void a_longer_trash_period_revives_nothing(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);

	(void)state;
	assert_int_equal(write_chunk(ino, 0, 1, MIB) + write_chunk(ino, 0, 2, MIB), 0);
	k.g.now_us += 25 * HOUR_US;
	assert_int_equal(write_chunk(ino, 0, 3, MIB), 0);
	set(FS_HAS_NUMBER, 100);
	assert_int_equal(write_chunk(ino, 0, 1, MIB), ENODATA);
	k.g.now_us += 99 * HOUR_US;
	assert_int_equal(write_chunk(ino, 0, 2, MIB), 0);
}

/* Every node must hear that its copy is dead, not only the first, and nothing may name it again. */
static void refused_and_given_up_chunks_stay_dead(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG);

	(void)state;
	set(FS_HAS_LENGTH, MIB);
	assert_int_equal(write_chunk(ino, 0, 1, MIB), EDQUOT);
	about_chunk(FS_GIVE_UP, 2);
	set(FS_HAS_LENGTH, 0);
	for (unsigned i = 1; i <= 2; i++) {
		about_chunk(FS_FORGET, i);
		assert_int_equal(state_of(i), FS_CHUNK_DEAD);
		assert_int_equal(write_chunk(ino, 0, i, MIB), i == 1 ? EDQUOT : ENODATA);
	}
	k.g.now_us += 2 * HOUR_US;
	assert_int_equal(run((struct fs_op){.verb = FS_BEAT, .session = k.session}), 0);
	assert_int_equal(run((struct fs_op){.verb = FS_EXPIRE}), 0);
	assert_int_equal(write_chunk(ino, 0, 1, MIB), EDQUOT);
	assert_int_equal(run((struct fs_op){.verb = FS_LEAVE, .session = k.session}), 0);
	k.g.now_us += 2 * HOUR_US;
	assert_int_equal(run((struct fs_op){.verb = FS_EXPIRE}), 0);
	assert_int_equal(run((struct fs_op){.verb = FS_CHUNKS}), 0);
	assert_int_equal(k.reply->data.n, 0);
	assert_int_equal(state_of(1), FS_CHUNK_DEAD);
}

static int random_step(struct prng *dice, uint64_t number)
{
	static const enum fs_verb verbs[] = {FS_MAKE,	FS_MAKE,  FS_LINK,	FS_REMOVE,
					     FS_RENAME, FS_PUNCH, FS_XATTR_SET, FS_XATTR_DROP};
	struct slice name = slice_of(&"abcdef"[prng_next(dice) % 6], 1);
	uint64_t what = prng_next(dice) % 13, size = prng_next(dice) % 30000 + 1;
	int error = run((struct fs_op){.verb = FS_FIND, .ino = FS_ROOT, .name = name});
	uint64_t ino = error ? 0 : k.reply->attr.ino;

	if (what >= 8)
		return what == 8    ? resize(ino, size)
		       : what == 9  ? write_inline(ino, size / 2)
		       : what == 10 ? run((struct fs_op){.verb = size % 8 ? FS_EXPIRE : FS_PURGE})
				    : write_chunk(ino, size / 3, number, (uint32_t)size);
	struct fs_op op = {.verb = verbs[what], .ino = ino, .name = name};
	if (op.verb == FS_MAKE || op.verb == FS_REMOVE || op.verb == FS_RENAME)
		op.ino = FS_ROOT;
	if (op.verb == FS_MAKE)
		op.mode = size % 4 ? S_IFREG : S_IFLNK;
	else
		op.to = FS_ROOT;
	if (op.mode == S_IFLNK || op.verb == FS_XATTR_SET)
		op.data = slice_of(zeros, size % 4000 + 1);
	op.to_name = slice_of(&"abcdef"[size % 6], 1);
	op.offset = op.length = size / 4;
	return run(op);
}

static void the_running_sum_equals_a_recount(void **state)
{
	const char *given = getenv("SEED");
	struct prng dice = {given ? strtoull(given, NULL, 0) : default_seed()};
	const uint64_t quota = 60000;
	unsigned refused = 0;

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)dice.state);
	set(FS_HAS_LENGTH, quota);
	for (unsigned i = 1; i <= 1500; i++) {
		refused += random_step(&dice, i) == EDQUOT;
		if (i % 25)
			continue;
		uint64_t sum = used();
		assert_in_range(sum, 512, quota);
		set(FS_HAS_LENGTH, quota);
		assert_int_equal(used(), sum);
		if (i % 250 == 0)
			set(FS_HAS_NUMBER, i % 500 ? 0 : 24);
	}
	assert_true(refused > 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(over_the_quota_only_growth_is_refused),
		TEST(on_full_disks_only_growth_is_refused),
		TEST(on_full_disks_the_space_of_removed_files_is_reused),
		TEST(the_trash_counts_until_it_is_purged),
		TEST(a_longer_trash_period_revives_nothing),
		TEST(refused_and_given_up_chunks_stay_dead),
		TEST(the_running_sum_equals_a_recount),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
