/* File operations and their replies on the wire: what was sent arrives, and garbage is refused. */
#include "common/proto/fs.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ROUNDS 3000

static struct prng dice;
static const uint8_t text[] = "bytes of names and of data";

static int seed(void **state)
{
	const char *given = getenv("SEED");

	(void)state;
	dice.state = given ? strtoull(given, NULL, 0) : default_seed();
	print_message("SEED=%llu\n", (unsigned long long)dice.state);
	return 0;
}

/* Small numbers, large ones and 0. */
static uint64_t number(void)
{
	return prng_below(&dice, 3) ? prng_next(&dice) >> prng_below(&dice, 64) : 0;
}

static struct slice some_bytes(void)
{
	return slice_of(text, prng_below(&dice, sizeof text));
}

static struct fs_op some_op(void)
{
	return (struct fs_op){.verb = (enum fs_verb)(1 + prng_below(&dice, 130)),
			      .has = prng_below(&dice, FS_HAS_DATA * 2),
			      .flags = (uint32_t)number(),
			      .ino = number(),
			      .to = number(),
			      .name = some_bytes(),
			      .to_name = some_bytes(),
			      .session = number(),
			      .number = number(),
			      .mode = (uint32_t)number(),
			      .uid = (uint32_t)number(),
			      .gid = (uint32_t)number(),
			      .rdev = (uint32_t)number(),
			      .offset = number(),
			      .length = number(),
			      .atime_ns = (int64_t)number(),
			      .mtime_ns = (int64_t)number(),
			      .data = some_bytes()};
}

static void same_op(const struct fs_op *a, const struct fs_op *b)
{
	assert_int_equal(a->verb, b->verb);
	assert_int_equal(a->has & b->has, a->has);
	assert_int_equal(a->flags, b->flags);
	assert_int_equal(a->ino, b->ino);
	assert_int_equal(a->to, b->to);
	assert_true(slice_eq(a->name, b->name));
	assert_true(slice_eq(a->to_name, b->to_name));
	assert_int_equal(a->session, b->session);
	assert_int_equal(a->number, b->number);
	assert_int_equal(a->mode, b->mode);
	assert_int_equal(a->uid, b->uid);
	assert_int_equal(a->gid, b->gid);
	assert_int_equal(a->rdev, b->rdev);
	assert_int_equal(a->offset, b->offset);
	assert_int_equal(a->length, b->length);
	assert_int_equal(a->atime_ns, b->atime_ns);
	assert_int_equal(a->mtime_ns, b->mtime_ns);
	assert_true(slice_eq(a->data, b->data));
}

static void operations_arrive_as_they_were_sent(void **state)
{
	struct fs_op ops[20], got;
	struct buf b;

	(void)state;
	buf_init(&b, 1 << 20);
	for (unsigned round = 0; round < ROUNDS / 10; round++) {
		buf_clear(&b);
		for (unsigned i = 0; i < 20; i++) {
			ops[i] = some_op();
			fs_op_put(&b, &ops[i]);
		}
		struct rd r = rd_of(buf_slice(&b));
		for (unsigned i = 0; i < 20; i++) {
			assert_true(fs_op_next(&r, &got));
			same_op(&ops[i], &got);
		}
		assert_true(rd_end(&r));
	}
	buf_done(&b);
}

static struct fs_attr some_attr(void)
{
	return (struct fs_attr){.ino = number(),
				.flags = (uint32_t)number(),
				.mode = (uint32_t)number(),
				.uid = (uint32_t)number(),
				.nlink = (uint32_t)number(),
				.size = number(),
				.stored = number(),
				.atime_ns = (int64_t)number(),
				.mtime_ns = (int64_t)number(),
				.ctime_ns = (int64_t)number(),
				.generation = number(),
				.parent = number()};
}

static void replies_arrive_as_they_were_sent(void **state)
{
	struct buf b;

	(void)state;
	buf_init(&b, 1 << 20);
	for (unsigned round = 0; round < ROUNDS; round++) {
		struct fs_reply reply = {.error = (int)prng_below(&dice, 133),
					 .has_attr = prng_chance(&dice, 50),
					 .more = prng_chance(&dice, 50),
					 .number = number(),
					 .data = some_bytes()},
				got;
		if (reply.has_attr)
			reply.attr = some_attr();
		buf_clear(&b);
		fs_reply_put(&b, &reply);
		struct rd r = rd_of(buf_slice(&b));
		assert_true(fs_reply_next(&r, &got));
		assert_true(rd_end(&r));
		assert_int_equal(got.error, reply.error);
		assert_int_equal(got.more, reply.more);
		assert_int_equal(got.number, reply.number);
		assert_true(slice_eq(got.data, reply.data));
		assert_memory_equal(&got.attr, &reply.attr, sizeof got.attr);
	}
	buf_done(&b);
}

/* Calls every decoder; each must end, within the input. */
static void decode(struct slice in)
{
	struct fs_op op;
	struct fs_reply reply;
	struct fs_piece piece;
	struct fs_entry entry;
	struct fs_info info;
	struct fs_chunk chunk;
	struct fs_copy copy;
	struct fs_session session;
	struct rd r;

	for (r = rd_of(in); fs_op_next(&r, &op);)
		assert_true(op.data.n <= in.n);
	for (r = rd_of(in); fs_reply_next(&r, &reply);)
		assert_true(reply.data.n <= in.n);
	for (r = rd_of(in); fs_piece_next(&r, &piece);)
		assert_true(piece.nodes_n <= FS_COPIES_MAX && piece.offset + piece.length);
	for (r = rd_of(in); fs_entry_next(&r, &entry);)
		assert_true(entry.name.n <= in.n);
	for (r = rd_of(in); fs_chunk_next(&r, &chunk);)
		assert_true(chunk.nodes_n <= FS_COPIES_MAX);
	for (r = rd_of(in); fs_copy_next(&r, &copy);)
		;
	for (r = rd_of(in); fs_session_next(&r, &session);)
		assert_true(session.host.n <= in.n);
	fs_info_get(in, &info);
}

static void garbage_is_read_within_its_bounds(void **state)
{
	struct buf b;

	(void)state;
	buf_init(&b, 1 << 20);
	for (unsigned round = 0; round < ROUNDS; round++) {
		buf_clear(&b);
		for (unsigned i = 0; i < 3; i++) {
			struct fs_op op = some_op();
			fs_op_put(&b, &op);
		}
		for (unsigned i = prng_below(&dice, 5); i > 0; i--)
			b.data[prng_below(&dice, (uint32_t)b.len)] = (uint8_t)prng_next(&dice);
		/* In memory of exactly its size, so that a sanitizer sees each step too far. */
		size_t n = prng_below(&dice, (uint32_t)b.len) + 1;
		uint8_t *copy = malloc(n);
		assert_non_null(copy);
		memcpy(copy, b.data, n);
		decode(slice_of(copy, n));
		free(copy);
	}
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(operations_arrive_as_they_were_sent, seed),
		cmocka_unit_test_setup(replies_arrive_as_they_were_sent, seed),
		cmocka_unit_test_setup(garbage_is_read_within_its_bounds, seed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
