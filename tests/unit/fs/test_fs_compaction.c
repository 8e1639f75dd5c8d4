/* Compaction in the store, against a model of bytes. The test stands in for the agent that copies
 * them. */
#include "common/prng.h"
#include "tests/unit/kits/files_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES (10u << 20)
#define CHUNKS_MAX 40000
#define IDLE INT64_MAX /* FS_FRAGMENTS: no file is still being written */
#define ACTIVE 0

static struct files_kit k;
static struct prng dice;
static uint64_t ino, copied_bytes;
static uint8_t model[FILE_BYTES]; /* 0: a hole */
static struct {
	uint8_t *bytes;
	uint32_t length;
} chunks[CHUNKS_MAX];
static uint32_t chunks_n;
static struct buf request;

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 0);
	ino = files_kit_make(&k, FS_ROOT, "f", S_IFREG | 0644);
	memset(model, 0, sizeof model);
	copied_bytes = chunks_n = 0;
	buf_init(&request, FS_REQUEST_BYTES_MAX);
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	for (; chunks_n > 0; chunks_n--)
		free(chunks[chunks_n].bytes);
	buf_done(&request);
	files_kit_close(&k);
	return 0;
}

static struct fs_piece new_chunk(uint32_t length)
{
	assert_true(++chunks_n < CHUNKS_MAX);
	chunks[chunks_n].bytes = malloc(length);
	chunks[chunks_n].length = length;
	return (struct fs_piece){.length = length,
				 .session = k.session,
				 .number = chunks_n,
				 .chunk_length = length,
				 .nodes_n = 1,
				 .nodes = {1}};
}

/* Writes one chunk of n pieces, each `stride` bytes after the previous one. */
static void write_pieces(uint32_t offset, uint32_t length, uint32_t n, uint32_t stride)
{
	struct fs_piece p = new_chunk(length * n);
	uint8_t *bytes = chunks[p.number].bytes;
	uint32_t random = (uint32_t)prng_next(&dice);
	struct buf data;

	for (uint32_t i = 0; i < p.chunk_length; i++)
		bytes[i] = (uint8_t)((random + i) * 2654435761u >> 24) | 1;
	buf_init(&data, FS_REQUEST_BYTES_MAX);
	for (uint32_t i = 0; i < n; i++) {
		p.offset = offset + i * stride;
		p.length = length;
		p.chunk_offset = i * length;
		memcpy(model + p.offset, bytes + p.chunk_offset, length);
		fs_piece_put(&data, &p);
	}
	const struct fs_op op = {
		.verb = FS_WRITE, .ino = ino, .session = k.session, .data = buf_slice(&data)};
	assert_int_equal(files_kit_do(&k, op), 0);
	buf_done(&data);
}

static void change_at_random(void)
{
	uint32_t length = prng_between(&dice, 1, prng_chance(&dice, 10) ? CHUNK_BYTES_MAX : 20000);
	uint32_t offset = prng_below(&dice, FILE_BYTES - length), kind = prng_below(&dice, 100);
	struct fs_op op = {.verb = FS_PUNCH, .ino = ino, .offset = offset, .length = length};

	if (kind < 60) {
		write_pieces(offset, length, 1, 0);
	} else if (kind < 85) {
		write_pieces(offset, length / 40 + 1, 20, (FILE_BYTES - offset) / 20);
	} else if (kind < 98) {
		assert_int_equal(files_kit_do(&k, op), 0);
		memset(model + offset, 0, length);
	} else {
		op = (struct fs_op){.verb = FS_SET, .ino = ino, .length = offset + 1};
		assert_int_equal(files_kit_do(&k, op), 0);
		memset(model + offset + 1, 0, FILE_BYTES - offset - 1);
	}
}

/* Finds the next group after the position in *op, and prepares `request`. false: there is none. */
static bool copy_next(struct fs_op *op)
{
	struct fs_piece p;
	uint32_t length = 0;

	do {
		assert_int_equal(files_kit_do(&k, *op), 0);
		op->ino = k.reply->attr.ino;
		op->offset = k.reply->number;
	} while (k.reply->more && !k.reply->data.n);
	if (!k.reply->more)
		return false;
	for (struct rd r = rd_of(k.reply->data); fs_piece_next(&r, &p);)
		length += (uint32_t)p.length;
	assert_in_range(length, 1, CHUNK_BYTES_MAX);
	struct fs_piece chunk = new_chunk(length);
	uint8_t *to = chunks[chunk.number].bytes;
	for (struct rd r = rd_of(k.reply->data); fs_piece_next(&r, &p); to += p.length) {
		assert_int_equal(p.session, k.session);
		memcpy(to, chunks[p.number].bytes + p.chunk_offset, p.length);
	}
	buf_clear(&request);
	fs_piece_put(&request, &chunk);
	buf_append(&request, k.reply->data.p, k.reply->data.n);
	copied_bytes += length;
	return true;
}

static int replace(void)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_COMPACT,
					       .ino = ino,
					       .session = k.session,
					       .data = buf_slice(&request)});
}

/* Returns the number of new chunks. With `racing`, the file changes while they are copied. */
static unsigned pass(int64_t active_after_ns, bool racing)
{
	struct fs_op op = {.verb = FS_FRAGMENTS, .ino = FS_ROOT, .mtime_ns = active_after_ns};
	unsigned n = 0;

	for (; copy_next(&op); n++) {
		for (unsigned i = racing ? prng_below(&dice, 4) : 0; i > 0; i--)
			change_at_random();
		struct fs_attr before = files_kit_stat(&k, ino);
		assert_int_equal(replace(), 0);
		struct fs_attr after = files_kit_stat(&k, ino);
		assert_true(after.generation == before.generation && after.size == before.size &&
			    after.mtime_ns == before.mtime_ns && after.ctime_ns == before.ctime_ns);
	}
	return n;
}

static void compact_fully(void)
{
	for (unsigned passes = 0; pass(IDLE, false) > 0; passes++)
		assert_in_range(passes, 0, 10);
}

struct usage {
	uint64_t pieces, stored_bytes, chunks, chunk_bytes;
};

/* Also checks that exactly the chunks that the map names are in use. */
static struct usage compare_with_model(void)
{
	static uint8_t got[FILE_BYTES];
	static bool named[CHUNKS_MAX];
	struct fs_op op = {.verb = FS_MAP, .ino = ino};
	struct usage u = {0};
	struct fs_piece p;
	struct fs_chunk c;

	memset(got, 0, sizeof got);
	memset(named, 0, sizeof named);
	do {
		assert_int_equal(files_kit_do(&k, op), 0);
		for (struct rd r = rd_of(k.reply->data); fs_piece_next(&r, &p); u.pieces++) {
			assert_true(p.offset >= op.offset);
			op.offset = p.offset + p.length;
			u.stored_bytes += p.length;
			if (p.session == 0) {
				memset(got + p.offset, 'i', p.length);
				continue;
			}
			memcpy(got + p.offset, chunks[p.number].bytes + p.chunk_offset, p.length);
			u.chunks += !named[p.number];
			u.chunk_bytes += named[p.number] ? 0 : p.chunk_length;
			named[p.number] = true;
		}
	} while (k.reply->more);
	assert_int_equal(k.reply->attr.stored, u.stored_bytes);
	assert_true(memcmp(got, model, FILE_BYTES) == 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_CHUNKS}), 0);
	for (struct rd r = rd_of(k.reply->data); fs_chunk_next(&r, &c);)
		assert_int_equal(c.gone, !named[c.number]);
	return u;
}

static void contents_survive_changes_during_compaction(void **state)
{
	const struct fs_op small = {.verb = FS_WRITE,
				    .ino = ino,
				    .session = k.session,
				    .flags = FS_INLINE,
				    .data = slice_of(memset(model, 'i', 9000), 9000)};

	(void)state;
	assert_int_equal(files_kit_do(&k, small), 0);
	write_pieces(9000, 10000, 1, 0);
	for (int round = 0; round < (getenv("THOROUGH") ? 100 : 8); round++) {
		for (unsigned i = prng_between(&dice, 1, 30); i > 0; i--)
			change_at_random();
		pass(prng_chance(&dice, 80) ? IDLE : ACTIVE, true);
		compare_with_model();
		if (round % 2 == 0)
			continue;
		compact_fully();
		struct usage u = compare_with_model();
		assert_in_range(u.chunk_bytes, 0, u.stored_bytes * 13 / 10 + (256 << 10));
	}
	assert_true(copied_bytes > 0);
}

static void a_growing_log_is_copied_a_logarithmic_number_of_times(void **state)
{
	const uint32_t lines = 512, line_bytes = 1000;

	(void)state;
	for (uint32_t i = 0; i < lines; i++) {
		write_pieces(i * line_bytes, line_bytes, 1, 0);
		pass(IDLE, false);
	}
	assert_in_range(compare_with_model().chunks, 1, 10);
	assert_in_range(copied_bytes, 1, 9 * lines * line_bytes);
}

static void large_chunks_and_slightly_changed_ones_are_left_alone(void **state)
{
	(void)state;
	write_pieces(20000, CHUNK_BYTES_MAX, 1, 0);
	write_pieces(20000 + CHUNK_BYTES_MAX, 1 << 20, 1, 0);
	write_pieces(20000 + CHUNK_BYTES_MAX + (1 << 20), CHUNK_BYTES_MAX, 1, 0);
	write_pieces(30000, 4096, 3, 3 << 20);
	assert_int_equal(pass(IDLE, false), 0);
}

static void active_and_unchanged_files_are_skipped(void **state)
{
	struct fs_op op = {.verb = FS_FRAGMENTS, .ino = FS_ROOT, .mtime_ns = IDLE};

	(void)state;
	for (uint32_t i = 0; i < 20; i++)
		write_pieces(i * 100, 100, 1, 0);
	assert_int_equal(pass(ACTIVE, false), 0);
	op.atime_ns = files_kit_stat(&k, ino).ctime_ns + 1;
	assert_false(copy_next(&op));
	assert_int_equal(pass(IDLE, false), 1);
	assert_int_equal(compare_with_model().pieces, 1);
}

static void the_search_continues_after_many_pieces_and_keeps_holes(void **state)
{
	(void)state;
	write_pieces(0, 1, 10000, 2);
	write_pieces(20000, 1, 10000, 2);
	assert_int_equal(pass(IDLE, false), 0);
	for (uint32_t i = 0; i < 20; i++)
		write_pieces(100000 + i * 400000, 100, 1, 0);
	compact_fully();
	struct usage u = compare_with_model();
	assert_int_equal(u.pieces, 20020);
	assert_int_equal(u.chunks, 3);
}

static void invalid_and_late_requests_change_nothing(void **state)
{
	struct fs_op op = {.verb = FS_FRAGMENTS, .ino = FS_ROOT, .mtime_ns = IDLE};
	struct fs_piece extra = {.offset = 9000, .length = 1, .session = 1, .chunk_length = 1};

	(void)state;
	assert_int_equal(replace(), EINVAL);
	for (uint32_t i = 0; i < 20; i++)
		write_pieces(i * 100, 100, 1, 0);
	assert_true(copy_next(&op));
	size_t valid = request.len;
	fs_piece_put(&request, &extra);
	assert_int_equal(replace(), EINVAL);
	buf_cut(&request, valid - 1);
	assert_int_equal(replace(), EINVAL);
	op.offset = 0;
	assert_true(copy_next(&op));
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = k.session}),
			 0);
	assert_int_equal(replace(), ESTALE);
	assert_int_equal(compare_with_model().pieces, 20);
}

#define WITH_KIT(test) cmocka_unit_test_setup_teardown(test, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_KIT(contents_survive_changes_during_compaction),
		WITH_KIT(a_growing_log_is_copied_a_logarithmic_number_of_times),
		WITH_KIT(large_chunks_and_slightly_changed_ones_are_left_alone),
		WITH_KIT(active_and_unchanged_files_are_skipped),
		WITH_KIT(the_search_continues_after_many_pieces_and_keeps_holes),
		WITH_KIT(invalid_and_late_requests_change_nothing),
	};

	dice.state = getenv("SEED") ? strtoull(getenv("SEED"), NULL, 10) : default_seed();
	print_message("SEED=%llu\n", (unsigned long long)dice.state);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
