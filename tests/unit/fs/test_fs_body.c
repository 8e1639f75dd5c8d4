/* Contents of files: pieces, inline bytes and holes, against a model of bytes. */
#include "agent/store/fs/holders.h"
#include "common/prng.h"
#include "tests/unit/kits/files_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SIZE_MAX_MODEL 120000
#define CHUNKS_MAX 4096

static struct files_kit k;
static struct prng dice;
static uint64_t ino;
/* The file as it should be. */
static uint8_t model[SIZE_MAX_MODEL];
static uint64_t model_size;
static uint32_t lengths[CHUNKS_MAX]; /* of chunk i + 1; 0: not used yet */
static uint32_t chunks_n;

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 1);
	ino = files_kit_make(&k, FS_ROOT, "f", S_IFREG | 0644);
	memset(model, 0, sizeof model);
	model_size = chunks_n = 0;
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	files_kit_close(&k);
	return 0;
}

/* What a chunk has at a place. */
static uint8_t byte_of(uint64_t number, uint64_t at)
{
	return (uint8_t)(1 + (number * 131 + at * 7) % 255);
}

static void put_piece(struct buf *b, uint64_t offset, uint32_t length, uint32_t chunk_offset,
		      uint64_t number)
{
	struct fs_piece p = {.offset = offset,
			     .length = length,
			     .session = k.session,
			     .number = number,
			     .chunk_offset = chunk_offset,
			     .chunk_length = lengths[number - 1],
			     .sum = (uint32_t)number,
			     .nodes_n = 2,
			     .nodes = {1, 3}};

	fs_piece_put(b, &p);
	for (uint32_t i = 0; i < length; i++)
		model[offset + i] = byte_of(number, chunk_offset + i);
	if (offset + length > model_size)
		model_size = offset + length;
}

static uint64_t new_chunk(uint32_t length)
{
	assert_true(chunks_n < CHUNKS_MAX);
	lengths[chunks_n] = length;
	return ++chunks_n;
}

/* The file as FS_MAP tells it. */
static void read_file(uint8_t *to, uint64_t size)
{
	struct fs_op op = {.verb = FS_MAP, .ino = ino}, in = op;
	struct fs_piece pieces[512];
	uint64_t stored = 0;
	size_t n = 0;

	memset(to, 0, size);
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(k.reply->attr.size, size);
	uint64_t says = k.reply->attr.stored;
	struct rd r = rd_of(k.reply->data);
	if (k.reply->attr.flags & FS_INLINE) {
		assert_int_equal(k.reply->data.n, size);
		assert_int_equal(says, size);
		memcpy(to, size ? (const void *)k.reply->data.p : "", size);
		return;
	}
	while (n < 512 && fs_piece_next(&r, &pieces[n]))
		n++;
	assert_true(rd_end(&r));
	for (size_t i = 0; i < n; i++) {
		const struct fs_piece *p = &pieces[i];
		assert_true(i == 0 || p->offset >= pieces[i - 1].offset + pieces[i - 1].length);
		assert_true(p->offset + p->length <= size);
		stored += p->length;
		if (p->session == 0) {
			in.ino = p->number;
			in.flags = FS_INLINE;
			assert_int_equal(files_kit_do(&k, in), 0);
			assert_true(k.reply->data.n >= p->chunk_offset + p->length);
			memcpy(to + p->offset, k.reply->data.p + p->chunk_offset, p->length);
			continue;
		}
		assert_int_equal(p->nodes_n, 2);
		for (uint64_t j = 0; j < p->length; j++)
			to[p->offset + j] = byte_of(p->number, p->chunk_offset + j);
	}
	assert_int_equal(stored, says);
}

static void check(void)
{
	static uint8_t bytes[SIZE_MAX_MODEL];

	read_file(bytes, model_size);
	for (uint64_t i = 0; i < model_size; i++)
		if (bytes[i] != model[i])
			fail_msg("byte %llu of %llu is %u instead of %u", (unsigned long long)i,
				 (unsigned long long)model_size, bytes[i], model[i]);
}

/* A lookup gives the same map as FS_MAP, or none. */
static void check_lookup(void)
{
	struct fs_op ops[2] = {
		{.verb = FS_FIND, .ino = FS_ROOT, .name = slice_str("f"), .flags = FS_WITH_MAP},
		{.verb = FS_MAP, .ino = ino},
	};

	assert_int_equal(files_kit_ask(&k, ops, 2), 0);
	if (k.replies[0].number)
		assert_true(slice_eq(k.replies[0].data, k.replies[1].data));
	else
		assert_true(k.replies[0].data.n == 0 && k.replies[1].data.n > 1000);
}

static void cut_model(uint64_t from)
{
	memset(model + from, 0, sizeof model - from);
}

static void write_pieces(void)
{
	struct fs_op op = {.verb = FS_WRITE, .ino = ino, .session = k.session};
	struct buf data;
	unsigned n = 1 + (unsigned)prng_below(&dice, 4);

	buf_init(&data, 1 << 16);
	if (prng_below(&dice, 10) == 0) {
		op.flags = FS_CUT;
		cut_model(0);
		model_size = 0;
	}
	while (n-- > 0) {
		uint32_t length = 1 + (uint32_t)prng_below(&dice, 20000);
		uint64_t number = new_chunk(length);
		uint32_t from = (uint32_t)prng_below(&dice, length);
		uint32_t used = 1 + (uint32_t)prng_below(&dice, length - from);
		put_piece(&data, prng_below(&dice, SIZE_MAX_MODEL - used), used, from, number);
	}
	op.data = buf_slice(&data);
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&data);
}

static void write_inline(void)
{
	static uint8_t bytes[FS_INLINE_MAX];
	struct fs_op op = {.verb = FS_WRITE, .ino = ino, .session = k.session, .flags = FS_INLINE};

	op.data = slice_of(bytes, prng_below(&dice, 4) ? prng_below(&dice, sizeof bytes + 1) : 0);
	for (size_t i = 0; i < op.data.n; i++)
		bytes[i] = (uint8_t)prng_next(&dice);
	cut_model(0);
	memcpy(model, bytes, op.data.n);
	model_size = op.data.n;
	if (prng_below(&dice, 4) == 0)
		op.length = prng_below(&dice, SIZE_MAX_MODEL);
	if (op.length > model_size)
		model_size = op.length;
	assert_int_equal(files_kit_do(&k, op), 0);
}

static struct slice random_bytes(uint64_t offset, size_t n)
{
	for (size_t i = 0; i < n; i++)
		model[offset + i] = (uint8_t)prng_next(&dice);
	if (offset + n > model_size)
		model_size = offset + n;
	return slice_of(model + offset, n);
}

static void patch(void)
{
	struct fs_op op = {.verb = FS_PATCH, .ino = ino, .session = k.session};
	struct buf data;

	buf_init(&data, 1 << 16);
	for (uint64_t n = 1 + prng_below(&dice, 3); n > 0; n--) {
		uint64_t offset = prng_below(&dice, FS_INLINE_MAX);
		size_t length = 1 + prng_below(&dice, FS_INLINE_MAX - offset) / 4;
		fs_range_put(&data, offset, random_bytes(offset, length));
	}
	op.data = buf_slice(&data);
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&data);
}

static void append_bytes(void)
{
	struct fs_op op = {.verb = FS_APPEND, .ino = ino, .session = k.session, .flags = FS_INLINE};
	size_t n = 1 + prng_below(&dice, 5000);
	bool fits = model_size + n <= FS_INLINE_MAX;

	op.data = fits ? random_bytes(model_size, n) : slice_of(model, n);
	assert_int_equal(files_kit_do(&k, op), fits ? 0 : EOVERFLOW);
}

static void append_pieces(void)
{
	struct fs_op op = {.verb = FS_APPEND, .ino = ino, .session = k.session};
	uint64_t origin = model_size;
	struct buf placed, data;
	struct fs_piece p;

	if (model_size > SIZE_MAX_MODEL - 2 * 5000)
		return;
	buf_init(&placed, 1 << 10);
	buf_init(&data, 1 << 10);
	for (uint64_t n = 1 + prng_below(&dice, 2); n > 0; n--) {
		uint32_t length = 1 + (uint32_t)prng_below(&dice, 5000);
		put_piece(&placed, model_size, length, 0, new_chunk(length));
	}
	for (struct rd r = rd_of(buf_slice(&placed)); fs_piece_next(&r, &p);) {
		p.offset -= origin;
		fs_piece_put(&data, &p);
	}
	op.data = buf_slice(&data);
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&placed);
	buf_done(&data);
}

static void resize(void)
{
	struct fs_op op = {.verb = FS_SET, .ino = ino, .has = FS_HAS_LENGTH};

	op.length = prng_below(&dice, prng_below(&dice, 2) ? SIZE_MAX_MODEL : FS_INLINE_MAX + 100);
	cut_model(op.length);
	model_size = op.length;
	assert_int_equal(files_kit_do(&k, op), 0);
}

static void punch(void)
{
	struct fs_op op = {.verb = FS_PUNCH, .ino = ino};

	op.offset = prng_below(&dice, SIZE_MAX_MODEL);
	op.length = prng_below(&dice, SIZE_MAX_MODEL);
	for (uint64_t i = op.offset; i < op.offset + op.length && i < model_size; i++)
		model[i] = 0;
	assert_int_equal(files_kit_do(&k, op), 0);
}

static void grow(void)
{
	struct fs_op op = {
		.verb = FS_GROW, .ino = ino, .length = prng_below(&dice, SIZE_MAX_MODEL)};

	if (op.length > model_size)
		model_size = op.length;
	assert_int_equal(files_kit_do(&k, op), 0);
}

/* Whether each chunk is in use follows from the pieces. */
static void check_chunks(void)
{
	assert_int_equal(
		rig_look(k.g.leader_dir, RIG_NS,
			 "SELECT count(*) FROM fs_chunk c WHERE refs<>(SELECT count(*) FROM "
			 "fs_piece p WHERE p.session=c.session AND p.number=c.number) OR "
			 "(refs=0)<>(since<>0)"),
		0);
	assert_int_equal(rig_look(k.g.leader_dir, RIG_NS,
				  "SELECT count(*) FROM fs_inline x WHERE NOT EXISTS(SELECT 1 FROM "
				  "fs_inode i WHERE i.ino=x.ino AND flags&8 AND size) AND NOT "
				  "EXISTS(SELECT 1 FROM fs_piece p WHERE p.ino=x.ino AND "
				  "p.session=0)"),
			 0);
}

static void every_change_of_a_file_leaves_the_bytes_that_it_should(void **state)
{
	void (*const changes[])(void) = {write_pieces, write_pieces, write_inline,
					 resize,       punch,	     grow,
					 patch,	       append_bytes, append_pieces};
	const char *given = getenv("SEED");
	uint64_t seed = given ? strtoull(given, NULL, 0) : default_seed();

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)seed);
	dice = (struct prng){seed};
	for (unsigned i = 0; i < 1000; i++) {
		changes[prng_below(&dice, sizeof changes / sizeof *changes)]();
		check();
		check_lookup();
	}
	check_chunks();
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_REMOVE,
							 .ino = FS_ROOT,
							 .name = slice_str("f")}),
			 0);
	rig_must(&k.g,
		 "SELECT (SELECT count(*) FROM fs_piece) + (SELECT count(*) FROM fs_inline) + "
		 "(SELECT count(*) FROM fs_chunk WHERE refs)");
	assert_int_equal(rig_value(&k.g).i, 0);
}

static int write_chunk(uint64_t session, uint64_t chunk_session, uint64_t number, uint64_t offset)
{
	struct fs_piece p = {.offset = offset,
			     .length = 10,
			     .session = chunk_session,
			     .number = number,
			     .chunk_length = 10,
			     .nodes_n = 1,
			     .nodes = {1}};
	struct buf data;

	buf_init(&data, 1 << 10);
	fs_piece_put(&data, &p);
	int error = files_kit_do(&k, (struct fs_op){.verb = FS_WRITE,
						    .ino = ino,
						    .session = session,
						    .data = buf_slice(&data)});
	buf_done(&data);
	return error;
}

static void writes_that_cannot_be_are_refused(void **state)
{
	struct fs_op op = {.verb = FS_SET, .ino = ino, .length = UINT64_MAX};

	(void)state;
	assert_int_equal(files_kit_do(&k, op), EFBIG);
	op.ino = FS_ROOT;
	assert_int_equal(files_kit_do(&k, op), EISDIR);
	assert_int_equal(write_chunk(k.session + 1, k.session + 1, 1, 0), ESTALE);
	assert_int_equal(write_chunk(k.session, k.session + 1, 1, 0), EINVAL);
	assert_int_equal(write_chunk(k.session, k.session, 1, INT64_MAX - 5), EFBIG);
	assert_int_equal(write_chunk(k.session, k.session, 1, INT64_MAX - 10), 0);
	assert_int_equal(files_kit_stat(&k, ino).size, INT64_MAX);
}

static uint8_t known(uint64_t session, uint64_t number, uint64_t node)
{
	struct buf data;

	buf_init(&data, 64);
	fs_id_put(&data, session, number);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_CHUNKS_KNOWN,
							 .to = node,
							 .data = buf_slice(&data)}),
			 0);
	buf_done(&data);
	assert_int_equal(k.reply->data.n, 1);
	return k.reply->data.p[0];
}

static void empty_file(void)
{
	assert_int_equal(
		files_kit_do(&k, (struct fs_op){.verb = FS_SET, .ino = ino, .has = FS_HAS_LENGTH}),
		0);
}

/* Readers judge by the real clock, and the rig's is in the past. */
static void chunks_are_deleted_only_when_nothing_can_name_them(void **state)
{
	uint64_t later = k.session + 1000000;

	(void)state;
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_KEEP);
	assert_int_equal(known(k.session - 1, 1, 1), FS_CHUNK_DEAD);
	assert_int_equal(known(later, 1, 1), FS_CHUNK_KEEP);
	assert_int_equal(write_chunk(k.session, k.session, 1, 0), 0);
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_KEEP);
	assert_int_equal(known(k.session, 1, 2), FS_CHUNK_STRAY);
	empty_file();
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_DEAD);
	assert_int_equal(write_chunk(k.session, k.session, 1, 0), 0);
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_KEEP);
	empty_file();
	k.g.now_us += 3600 * 1000000ull;
	assert_int_equal(write_chunk(k.session, k.session, 1, 0), ENODATA);
	assert_int_equal(write_chunk(k.session, k.session, 2, 0), 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = k.session}),
			 0);
	assert_int_equal(known(k.session, 2, 1), FS_CHUNK_KEEP);
	assert_int_equal(known(k.session, 3, 1), FS_CHUNK_DEAD);
}

static enum holder_state holder_of(void *ctx, uint32_t node)
{
	return node == 1 ? *(enum holder_state *)ctx : HOLDER_MEMBER;
}

/* Such a write would be acknowledged and then lost with the node. */
static void a_new_chunk_needs_a_copy_on_a_node_that_stays(void **state)
{
	static enum holder_state node_1;
	static const struct chunk_holders holders = {holder_of, &node_1};

	(void)state;
	holders_set(&holders);
	assert_int_equal(write_chunk(k.session, k.session, 1, 0), 0);
	node_1 = HOLDER_LEAVING;
	assert_int_equal(write_chunk(k.session, k.session, 2, 10), EHOSTDOWN);
	node_1 = HOLDER_REMOVED;
	assert_int_equal(write_chunk(k.session, k.session, 2, 10), EHOSTDOWN);
	/* A known chunk may have been moved since the writer saw it. */
	assert_int_equal(write_chunk(k.session, k.session, 1, 10), 0);
	holders_set(NULL);
}

/* 0: no node. Returns how many changes were made. */
static uint64_t move_copy(uint32_t from, uint32_t to)
{
	struct fs_op op = {.verb = FS_COPY, .flags = FS_SPARE};
	struct buf data;

	buf_init(&data, 64);
	if (to)
		fs_copy_put(&data, &(struct fs_copy){k.session, 1, to, FS_COPY_GOOD});
	if (from)
		fs_copy_put(&data, &(struct fs_copy){k.session, 1, from, FS_COPY_BAD});
	op.data = buf_slice(&data);
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&data);
	return k.reply->number;
}

static void a_copy_is_only_given_up_if_enough_others_are_good(void **state)
{
	(void)state;
	assert_int_equal(write_chunk(k.session, k.session, 1, 0), 0);
	assert_int_equal(move_copy(0, 3), 1);
	assert_int_equal(move_copy(1, 0), 0);
	assert_int_equal(move_copy(1, 2), 2);
	assert_int_equal(move_copy(3, 0), 0);
	assert_int_equal(move_copy(3, 1), 2);
	rig_must(&k.g, "SELECT copies FROM fs_chunk");
	struct value v = rig_value(&k.g);
	assert_int_equal(v.s.n, 6);
	assert_memory_equal(v.s.p, "1 -3 2", 6);
}

static void a_file_with_many_pieces_is_deleted_bit_by_bit(void **state)
{
	struct fs_op op = {.verb = FS_WRITE, .ino = ino, .session = k.session};
	struct buf data;

	(void)state;
	buf_init(&data, 1 << 20);
	for (unsigned i = 0; i < 10000; i++) {
		struct fs_piece p = {.offset = i * 2,
				     .length = 1,
				     .session = k.session,
				     .number = 1,
				     .chunk_offset = i,
				     .chunk_length = 10000,
				     .nodes_n = 1,
				     .nodes = {1}};
		fs_piece_put(&data, &p);
	}
	op.data = buf_slice(&data);
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&data);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_REMOVE,
							 .ino = FS_ROOT,
							 .name = slice_str("f")}),
			 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_STAT, .ino = ino}), ENOENT);
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_KEEP);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_EXPIRE}), 0);
	assert_int_equal(known(k.session, 1, 1), FS_CHUNK_DEAD);
	rig_must(&k.g, "SELECT (SELECT count(*) FROM fs_held) + (SELECT count(*) FROM fs_inode)");
	assert_int_equal(rig_value(&k.g).i, 1);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_change_of_a_file_leaves_the_bytes_that_it_should),
		TEST(writes_that_cannot_be_are_refused),
		TEST(chunks_are_deleted_only_when_nothing_can_name_them),
		TEST(a_new_chunk_needs_a_copy_on_a_node_that_stays),
		TEST(a_copy_is_only_given_up_if_enough_others_are_good),
		TEST(a_file_with_many_pieces_is_deleted_bit_by_bit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
