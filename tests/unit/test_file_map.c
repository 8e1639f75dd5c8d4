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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_pages_must_be_of_one_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
