/* Compressed connections: packets become frames, and frames packets. */
#include "agent/mysql/wire/compress.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES 3000000

/* Sends `text` from one end to the other in portions of `portion` bytes; returns the frames'. */
static size_t cross(struct compressed *from, struct compressed *to, const char *text, size_t n,
		    size_t portion)
{
	struct buf out, got;
	uint8_t part[8192];
	size_t at = 0, size;

	buf_init(&out, 2 * TEXT_BYTES);
	buf_init(&got, 2 * TEXT_BYTES);
	buf_append(&out, text, n);
	assert_true(compressed_pack(from, &out));
	assert_true(compressed_pack(from, &out)); /* once is enough */
	while (at < out.len) {
		size_t left = out.len - at, wants = compressed_wants(to);
		size_t take = left < portion ? left : portion;
		take = take < wants ? take : wants;
		assert_true(compressed_add(to, out.data + at, take));
		at += take;
		while ((size = compressed_read(to, part, sizeof part)) > 0)
			buf_append(&got, part, size);
	}
	size_t length = out.len;
	compressed_sent(from, &out);
	assert_int_equal(out.len, 0);
	assert_int_equal(got.len, n);
	assert_memory_equal(got.data, text, n);
	buf_done(&out);
	buf_done(&got);
	return length;
}

static void what_is_sent_arrives(void **state)
{
	struct compressed *a = compressed_new(), *b = compressed_new();
	char *text = malloc(TEXT_BYTES);

	(void)state;
	for (size_t i = 0; i < TEXT_BYTES; i++)
		text[i] = (char)('a' + i / 7 % 20);
	assert_int_equal(cross(a, b, "short", 5, 1), 7 + 5);
	assert_true(cross(a, b, text, TEXT_BYTES, 1000000) < TEXT_BYTES / 20);
	assert_true(cross(b, a, text, 60000, 3) < 6000);
	free(text);
	compressed_free(a);
	compressed_free(b);
}

static void what_is_no_frame_is_refused(void **state)
{
	static const uint8_t wrong[] = {3, 0, 0, 0, 9, 0, 0, 'a', 'b', 'c'};
	struct compressed *z = compressed_new();

	(void)state;
	assert_true(compressed_add(z, wrong, 7));
	assert_int_equal(compressed_wants(z), 3);
	assert_false(compressed_add(z, wrong + 7, 3));
	compressed_free(z);
}

static void impossible_lengths_are_refused_by_the_head(void **state)
{
	static const uint8_t heads[][7] = {{0, 0, 0, 0, 0, 0, 0}, {3, 0, 0, 0, 0xff, 0xff, 0xff}};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct compressed *z = compressed_new();
		assert_false(compressed_add(z, heads[i], 7));
		compressed_free(z);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_sent_arrives),
		cmocka_unit_test(what_is_no_frame_is_refused),
		cmocka_unit_test(impossible_lengths_are_refused_by_the_head),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
