#include "console/fs/file_map.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

static struct fs_reply second_page;
static int request_error;

/* Stands in for the cluster. */
int volume_ask(struct volume *v, const struct fs_op *ops, size_t n, unsigned flags,
	       struct buf *body, struct fs_reply *ret_replies, struct err *e)
{
	(void)v, (void)ops, (void)n, (void)flags, (void)body;
	*ret_replies = second_page;
	return request_error ? err_set(e, request_error, "no response") : 0;
}

/* Only chunk 2 exists. Each of its bytes is its offset. */
int content_load(struct fs_content *c, const struct fs_piece *piece, uint64_t from, uint32_t n,
		 void *to, struct err *e)
{
	(void)c;
	if (piece->number != 2)
		return err_set(e, ERR_NOT_FOUND, "no such chunk");
	for (uint32_t i = 0; i < n; i++)
		((uint8_t *)to)[i] = (uint8_t)(piece->chunk_offset + from + i);
	return 0;
}

/* Returns a map with one piece, which is all of the chunk. */
static struct fs_reply map_of(struct buf *b, uint32_t length, uint64_t chunk)
{
	buf_init(b, 1024);
	fs_piece_put(b, &(struct fs_piece){.length = length,
					   .session = 1,
					   .number = chunk,
					   .chunk_length = length});
	return (struct fs_reply){.attr = {.ino = 7, .generation = 3}, .data = buf_slice(b)};
}

static int keep(void *ctx, const struct fs_piece *piece, struct slice inside, struct err *e)
{
	(void)inside, (void)e;
	*(struct fs_piece *)ctx = *piece;
	return 0;
}

static int ignore(void *ctx, const struct fs_piece *piece, struct slice inside, struct err *e)
{
	(void)ctx, (void)piece, (void)inside, (void)e;
	return 0;
}

static void all_pages_must_be_of_one_version(void **state)
{
	const struct fs_reply first = {.attr = {.ino = 7, .generation = 3}, .more = true};
	bool request_failed = false;
	struct err e;

	(void)state;
	second_page.attr = first.attr;
	assert_int_equal(file_map_each(NULL, first, ignore, NULL, &request_failed, &e), 0);
	second_page.attr.generation++;
	assert_int_equal(file_map_each(NULL, first, ignore, NULL, &request_failed, &e),
			 ERR_CONFLICT);
	second_page.error = ENOENT;
	assert_int_equal(file_map_each(NULL, first, ignore, NULL, &request_failed, &e),
			 ERR_NOT_FOUND);
	assert_false(request_failed);
	request_error = ERR_TIMEOUT;
	assert_int_equal(file_map_each(NULL, first, ignore, NULL, &request_failed, &e),
			 ERR_TIMEOUT);
	assert_true(request_failed);
}

static void pieces_that_were_joined_between_pages_are_visited_once(void **state)
{
	struct buf before, after;
	struct fs_reply first = map_of(&before, 10, 1);
	struct fs_piece last;
	struct err e;

	(void)state;
	request_error = 0;
	first.more = true;
	second_page = map_of(&after, 30, 2);
	assert_int_equal(file_map_each(NULL, first, keep, &last, NULL, &e), 0);
	assert_int_equal(last.offset, 10);
	assert_int_equal(last.chunk_offset, 10);
	assert_int_equal(last.length, 20);
	buf_done(&before);
	buf_done(&after);
}

static void a_missing_piece_is_reloaded_only_from_the_same_version(void **state)
{
	const struct fs_piece old = {.offset = 5, .length = 3, .session = 1, .number = 1};
	const struct fs_attr file = {.ino = 7, .generation = 3};
	struct err e = {0};
	uint8_t bytes[4] = {0};
	struct buf b;

	(void)state;
	request_error = 0;
	second_page = map_of(&b, 30, 2);
	assert_int_equal(file_map_reload(NULL, NULL, &file, &old, bytes, &e), 0);
	assert_memory_equal(bytes, "\5\6\7", 4);
	second_page.attr.generation++;
	assert_int_equal(file_map_reload(NULL, NULL, &file, &old, bytes, &e), ERR_CONFLICT);
	buf_done(&b);
	second_page = map_of(&b, 30, 3); /* moved, and then lost */
	assert_int_equal(file_map_reload(NULL, NULL, &file, &old, bytes, &e), ERR_NOT_FOUND);
	assert_string_equal(e.text, "no such chunk");
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_pages_must_be_of_one_version),
		cmocka_unit_test(pieces_that_were_joined_between_pages_are_visited_once),
		cmocka_unit_test(a_missing_piece_is_reloaded_only_from_the_same_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
