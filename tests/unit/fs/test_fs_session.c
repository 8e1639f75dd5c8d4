/* Sessions of a file system, what ends with them, and requests that are sent again. */
#include "common/prng.h"
#include "common/proto/privileges.h"
#include "tests/unit/kits/files_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct files_kit k;

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 0);
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	files_kit_close(&k);
	return 0;
}

static void wait_ms(uint64_t ms)
{
	k.g.now_us += ms * 1000;
}

static uint64_t expire(void)
{
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_EXPIRE}), 0);
	return k.reply->number;
}

static int beat(uint64_t session)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_BEAT, .session = session});
}

static int lock_file(uint64_t session, uint64_t owner, uint64_t ino, uint32_t mode, uint64_t offset,
		     uint64_t length, uint32_t flags)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_LOCK,
					       .session = session,
					       .number = owner,
					       .ino = ino,
					       .mode = mode,
					       .offset = offset,
					       .length = length,
					       .flags = flags});
}

static void a_silent_session_ends_with_all_that_it_held(void **state)
{
	struct fs_op join = {.verb = FS_JOIN, .name = slice_str("other")};

	(void)state;
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0644);
	assert_int_equal(files_kit_do(&k, join), 0);
	uint64_t other = k.reply->number;
	assert_true(other > k.session);
	assert_int_equal(lock_file(k.session, 1, ino, F_WRLCK, 0, 0, 0), 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_REMOVE,
							 .ino = FS_ROOT,
							 .name = slice_str("a"),
							 .session = k.session,
							 .flags = FS_HELD}),
			 0);
	assert_int_equal(lock_file(other, 1, ino, F_RDLCK, 5, 1, 0), EAGAIN);
	assert_int_equal(expire(), 0);
	for (unsigned i = 0; i < 3; i++) {
		wait_ms(25000);
		assert_int_equal(beat(other), 0);
		assert_int_equal(expire(), i == 2);
	}
	assert_int_equal(beat(k.session), ESTALE);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_STAT, .ino = ino}), ENOENT);
	rig_must(&k.g, "SELECT count(*) FROM fs_lock");
	assert_int_equal(rig_value(&k.g).i, 0);
}

static void silence_while_nobody_listened_does_not_count(void **state)
{
	(void)state;
	assert_int_equal(expire(), 0);
	wait_ms(10 * FS_SILENCE_MS);
	assert_int_equal(expire(), 0);
	assert_int_equal(beat(k.session), 0);
}

static void an_operation_in_the_name_of_an_ended_session_does_nothing(void **state)
{
	struct fs_op op = {.verb = FS_MAKE,
			   .ino = FS_ROOT,
			   .name = slice_str("a"),
			   .mode = S_IFREG,
			   .session = k.session};

	(void)state;
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = k.session}),
			 0);
	assert_int_equal(files_kit_do(&k, op), ESTALE);
	assert_int_equal(lock_file(k.session, 1, FS_ROOT, F_RDLCK, 0, 0, 0), ESTALE);
}

static void changes_sent_with_the_write_of_an_ended_session_do_nothing(void **state)
{
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0644);
	const struct fs_op ops[] = {
		{.verb = FS_MAKE, .ino = FS_ROOT, .name = slice_str("b"), .mode = S_IFREG},
		{.verb = FS_SET, .ino = ino, .length = 5},
		{.verb = FS_WRITE, .ino = ino, .session = k.session},
		{.verb = FS_SET, .ino = ino, .mode = 0600},
	};

	(void)state;
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = k.session}),
			 0);
	assert_int_equal(files_kit_ask(&k, ops, 4), 0);
	for (unsigned i = 0; i < 4; i++)
		assert_int_equal(k.replies[i].error, ESTALE);
}

static uint64_t join_as_reader(void)
{
	k.denied = PRIVILEGES_OF_SQL & ~(uint32_t)PRIVILEGE_SELECT;
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_JOIN_READER}), 0);
	return k.reply->number;
}

static void a_reader_can_only_hold_shared_locks(void **state)
{
	(void)state;
	assert_int_equal(lock_file(k.session, 1, FS_ROOT, F_WRLCK, 0, 1, 0), 0);
	uint64_t own = join_as_reader();
	assert_int_equal(lock_file(own, 1, FS_ROOT, F_RDLCK, 0, 0, 0), EAGAIN);
	assert_int_equal(lock_file(own, 1, FS_ROOT, F_RDLCK, 0, 0, FS_FLOCK), 0);
	for (unsigned verb = FS_FORMAT; verb <= UINT8_MAX; verb++) {
		struct fs_op op = {
			.verb = verb, .ino = FS_ROOT, .number = 1, .session = own, .mode = F_WRLCK};
		if (verb == FS_BEAT || verb == FS_LEAVE || verb == FS_JOIN_READER)
			op.session = k.session;
		int status = files_kit_ask(&k, &op, 1);
		if (op.session == own)
			assert_true(status == ERR_AUTH || status == ERR_UNSUPPORTED);
		else
			assert_true(status == 0 && k.reply->error == ESTALE);
	}
	assert_int_equal(lock_file(k.session, 1, FS_ROOT, F_UNLCK, 0, 0, 0), ESTALE);
	assert_int_equal(beat(own), 0);
	uint32_t denied = k.denied;
	k.denied = 0;
	assert_int_equal(beat(own), ESTALE);
	assert_int_equal(lock_file(k.session, 1, FS_ROOT, F_WRLCK, 0, 0, FS_FLOCK), EAGAIN);
	k.denied = denied;
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = own}), 0);
	k.denied = 0;
	assert_int_equal(lock_file(k.session, 1, FS_ROOT, F_WRLCK, 0, 0, FS_FLOCK), 0);
}

static void a_reader_cannot_take_locks_without_limit(void **state)
{
	static struct fs_op ops[1000];
	uint64_t own = join_as_reader();

	(void)state;
	for (unsigned round = 0; round <= 50; round++) {
		for (unsigned i = 0; i < 1000; i++)
			ops[i] = (struct fs_op){.verb = FS_LOCK,
						.flags = FS_FLOCK | FS_BRIEF,
						.session = own,
						.ino = round * 1000 + i + 1,
						.mode = F_RDLCK};
		assert_int_equal(files_kit_ask(&k, ops, 1000), 0);
		assert_int_equal(k.reply->error, round < 50 ? 0 : ENOLCK);
	}
	assert_int_equal(lock_file(own, 0, 1, F_UNLCK, 0, 0, FS_FLOCK), 0);
	k.denied = 0;
	assert_int_equal(lock_file(k.session, 0, 1, F_WRLCK, 0, 0, FS_FLOCK), 0);
}

static void a_request_that_is_sent_again_is_done_once(void **state)
{
	struct fs_op ops[FS_OPS_MAX];
	char names[FS_OPS_MAX][8];

	(void)state;
	for (unsigned i = 0; i < FS_OPS_MAX; i++) {
		snprintf(names[i], sizeof names[i], "%u", i);
		ops[i] = (struct fs_op){.verb = FS_MAKE,
					.ino = FS_ROOT,
					.name = slice_str(names[i]),
					.mode = S_IFREG | 0644,
					.flags = FS_EXCLUSIVE | (i < 16 ? 0 : FS_BRIEF)};
	}
	k.client = 77;
	k.sequence = 1;
	assert_int_equal(files_kit_ask(&k, ops, FS_FULL_OPS_MAX), 0);
	struct fs_reply first = k.replies[15];
	assert_int_equal(files_kit_ask(&k, ops, FS_FULL_OPS_MAX), 0);
	assert_int_equal(k.replies[15].error, 0);
	assert_int_equal(k.replies[15].attr.ino, first.attr.ino);
	k.sequence = 2;
	for (unsigned i = 0; i < 16; i++)
		ops[i].flags |= FS_BRIEF;
	for (unsigned again = 0; again < 2; again++) {
		assert_int_equal(files_kit_ask(&k, ops, FS_OPS_MAX), 0);
		for (unsigned i = 0; i < FS_OPS_MAX; i++)
			assert_int_equal(k.replies[i].error, i < 16 ? EEXIST : 0);
	}
	k.sequence = 3;
	for (unsigned i = 0; i < 17; i++)
		ops[i].flags &= ~(uint32_t)FS_BRIEF;
	assert_int_equal(files_kit_ask(&k, ops, 17), ERR_INVALID);
}

static void an_operation_may_depend_on_the_one_before_it(void **state)
{
	struct fs_op ops[] = {
		{.verb = FS_MAKE, .ino = FS_ROOT, .name = slice_str("a"), .mode = S_IFREG},
		{.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str("b")},
		{.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str("a"), .flags = FS_AFTER},
		{.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str("a"), .flags = FS_AFTER},
		{.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str("a")},
	};
	const int errors[] = {0, ENOENT, ECANCELED, ECANCELED, 0};

	(void)state;
	assert_int_equal(files_kit_ask(&k, ops, 5), 0);
	for (unsigned i = 0; i < 5; i++)
		assert_int_equal(k.replies[i].error, errors[i]);
}

static void numbers_of_inodes_are_given_once(void **state)
{
	struct fs_op take = {.verb = FS_NUMBERS_TAKE, .session = k.session};
	struct fs_op make = {.verb = FS_MAKE, .ino = FS_ROOT, .mode = S_IFREG};

	(void)state;
	assert_int_equal(files_kit_do(&k, take), 0);
	uint64_t first = k.reply->number;
	assert_int_equal(files_kit_do(&k, take), 0);
	assert_int_equal(k.reply->number, first + FS_NUMBERS);
	assert_true(files_kit_make(&k, FS_ROOT, "a", S_IFREG) >= first + 2 * FS_NUMBERS);
	make.name = slice_str("b");
	make.to = first + 5;
	assert_int_equal(files_kit_do(&k, make), 0);
	assert_int_equal(k.reply->attr.ino, first + 5);
	make.name = slice_str("c");
	assert_int_equal(files_kit_do(&k, make), EINVAL);
	make.to = first + 5 * FS_NUMBERS;
	assert_int_equal(files_kit_do(&k, make), EINVAL);
}

/* Three owners lock and unlock parts of 24 bytes; each byte knows who has it. */
static void locks_of_ranges_exclude_each_other(void **state)
{
	enum { BYTES = 24, OWNERS = 3 };
	const uint32_t modes[] = {F_RDLCK, F_WRLCK, F_UNLCK};
	const char *given = getenv("SEED");
	struct prng dice = {given ? strtoull(given, NULL, 0) : default_seed()};
	uint32_t has[OWNERS][BYTES];

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)dice.state);
	memset(has, 0xff, sizeof has);
	for (unsigned i = 0; i < 1500; i++) {
		unsigned owner = prng_below(&dice, OWNERS), from = prng_below(&dice, BYTES);
		unsigned n = 1 + prng_below(&dice, BYTES - from);
		uint32_t mode = modes[prng_below(&dice, 3)];
		int expected = 0;
		for (unsigned o = 0; o < OWNERS; o++)
			for (unsigned b = from; b < from + n && mode != F_UNLCK; b++)
				if (o != owner && has[o][b] != UINT32_MAX &&
				    (has[o][b] == F_WRLCK || mode == F_WRLCK))
					expected = EAGAIN;
		assert_int_equal(lock_file(k.session, owner, FS_ROOT, mode, from, n, 0), expected);
		for (unsigned b = from; b < from + n && !expected; b++)
			has[owner][b] = mode == F_UNLCK ? UINT32_MAX : mode;
	}
	assert_int_equal(lock_file(k.session, 9, FS_ROOT, F_WRLCK, 0, 0, FS_FLOCK), 0);
	assert_int_equal(lock_file(k.session, 8, FS_ROOT, F_RDLCK, 0, 0, FS_FLOCK), EAGAIN);
	assert_int_equal(lock_file(k.session, 9, FS_ROOT, F_RDLCK, 0, 0, FS_FLOCK), 0);
	assert_int_equal(lock_file(k.session, 8, FS_ROOT, F_RDLCK, 0, 0, FS_FLOCK), 0);
}

static void extended_attributes_are_kept_with_their_file(void **state)
{
	struct fs_op op = {
		.verb = FS_XATTR_SET, .name = slice_str("user.a"), .data = slice_str("v")};

	(void)state;
	op.ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0644);
	op.flags = FS_REPLACE;
	assert_int_equal(files_kit_do(&k, op), ENODATA);
	op.flags = FS_EXCLUSIVE;
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(files_kit_do(&k, op), EEXIST);
	op.name = slice_str("user.b");
	assert_int_equal(files_kit_do(&k, op), 0);
	op.verb = FS_XATTR_LIST;
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_true(slice_eq(k.reply->data, slice_of("user.a\0user.b", 14)));
	op.verb = FS_XATTR_GET;
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_true(slice_eq(k.reply->data, slice_str("v")));
	op.verb = FS_XATTR_DROP;
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(files_kit_do(&k, op), ENODATA);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_REMOVE,
							 .ino = FS_ROOT,
							 .name = slice_str("a")}),
			 0);
	rig_must(&k.g, "SELECT count(*) FROM fs_xattr");
	assert_int_equal(rig_value(&k.g).i, 0);
}

static void a_new_owner_takes_setuid_away(void **state)
{
	struct fs_op op = {.verb = FS_SET, .uid = 7};

	(void)state;
	op.ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 06775);
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(k.reply->attr.mode, S_IFREG | 0775);
	op.mode = 06700;
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(k.reply->attr.mode, S_IFREG | 06700);
}

static void a_file_system_needs_an_empty_namespace(void **state)
{
	struct rig g;
	struct fs_op op = {.verb = FS_FORMAT};
	struct buf ops;

	(void)state;
	assert_int_equal(files_kit_do(&k, op), EEXIST);
	buf_init(&ops, 100);
	fs_op_put(&ops, &op);
	struct value v = value_blob(buf_slice(&ops));
	rig_open(&g, NULL);
	rig_must(&g, "CREATE TABLE t(a)");
	rig_prepare_one(&g, FS_STATEMENT, &v, 1);
	assert_int_equal(rig_execute(&g), 0);
	struct value replies = rig_value(&g);
	struct rd r = rd_of(replies.s);
	struct fs_reply reply;
	assert_true(fs_reply_next(&r, &reply));
	assert_int_equal(reply.error, ENOTEMPTY);
	buf_clear(&ops);
	op.verb = FS_BEAT;
	fs_op_put(&ops, &op);
	v = value_blob(buf_slice(&ops));
	rig_prepare_one(&g, FS_STATEMENT, &v, 1);
	assert_int_equal(rig_execute(&g), ERR_NOT_FOUND);
	buf_done(&ops);
	rig_close(&g);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_silent_session_ends_with_all_that_it_held),
		TEST(silence_while_nobody_listened_does_not_count),
		TEST(an_operation_in_the_name_of_an_ended_session_does_nothing),
		TEST(changes_sent_with_the_write_of_an_ended_session_do_nothing),
		TEST(a_reader_can_only_hold_shared_locks),
		TEST(a_reader_cannot_take_locks_without_limit),
		TEST(a_request_that_is_sent_again_is_done_once),
		TEST(an_operation_may_depend_on_the_one_before_it),
		TEST(numbers_of_inodes_are_given_once),
		TEST(locks_of_ranges_exclude_each_other),
		TEST(extended_attributes_are_kept_with_their_file),
		TEST(a_new_owner_takes_setuid_away),
		TEST(a_file_system_needs_an_empty_namespace),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
