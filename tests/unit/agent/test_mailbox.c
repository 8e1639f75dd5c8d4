#include "console/watch/model/mailbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <poll.h>
#include <stdlib.h>
#include <string.h>

enum { STATUS, LOG };

static struct model_mailbox *made(void)
{
	struct model_mailbox *m;

	assert_int_equal(mailbox_new(&m, NULL), 0);
	return m;
}

static void put(struct model_mailbox *m, uint32_t node, int label, const char *text)
{
	mailbox_put(m, node, label, slice_str(text));
}

static void takes(struct model_mailbox *m, uint32_t node, const char *text)
{
	struct letter *l = mailbox_take(m);

	assert_non_null(l);
	assert_int_equal(l->node, node);
	assert_string_equal(l->text, text);
	free(l);
}

static bool is_readable(const struct model_mailbox *m)
{
	return poll(&(struct pollfd){.fd = mailbox_fd(m), .events = POLLIN}, 1, 0) == 1;
}

static void letters_come_in_their_order(void **state)
{
	struct model_mailbox *m = made();

	(void)state;
	put(m, 1, STATUS, "one");
	put(m, 2, LOG, "two");
	put(m, 1, STATUS, "");
	takes(m, 1, "one");
	takes(m, 2, "two");
	takes(m, 1, "");
	assert_null(mailbox_take(m));
	put(m, 3, LOG, "three");
	takes(m, 3, "three");
	mailbox_free(m);
}

/* Node 1's statuses overtake each other; what others said stays. */
static void when_it_is_full_a_newer_status_overtakes_the_oldest_of_its_node(void **state)
{
	struct model_mailbox *m = made();

	(void)state;
	put(m, 2, STATUS, "two");
	put(m, 1, LOG, "line");
	put(m, 1, STATUS, "old");
	for (int i = 3; i < MAILBOX_LETTERS_MAX; i++)
		put(m, 1, STATUS, "middle");
	put(m, 1, STATUS, "new");
	takes(m, 2, "two");
	takes(m, 1, "line");
	for (int i = 3; i < MAILBOX_LETTERS_MAX; i++)
		takes(m, 1, "middle");
	takes(m, 1, "new");
	assert_null(mailbox_take(m));
	mailbox_free(m);
}

static void when_it_is_full_of_others_the_oldest_goes(void **state)
{
	struct model_mailbox *m = made();

	(void)state;
	put(m, 1, LOG, "oldest");
	put(m, 1, LOG, "old");
	for (int i = 2; i < MAILBOX_LETTERS_MAX; i++)
		put(m, 1, LOG, "line");
	put(m, 2, STATUS, "new");
	takes(m, 1, "old");
	mailbox_free(m);
}

static void its_bytes_are_bounded_too(void **state)
{
	struct model_mailbox *m = made();
	size_t third = MAILBOX_BYTES_MAX / 3;
	char *large = calloc(1, MAILBOX_BYTES_MAX);

	(void)state;
	for (uint32_t i = 1; i <= 4; i++)
		mailbox_put(m, i, STATUS, slice_of(large, third));
	takes(m, 2, "");
	/* One that could never fit is not taken in, and drives nobody out. */
	mailbox_put(m, 5, STATUS, slice_of(large, MAILBOX_BYTES_MAX));
	takes(m, 3, "");
	takes(m, 4, "");
	assert_null(mailbox_take(m));
	free(large);
	mailbox_free(m);
}

static void its_descriptor_is_readable_until_all_was_taken(void **state)
{
	struct model_mailbox *m = made();

	(void)state;
	assert_false(is_readable(m));
	put(m, 1, STATUS, "one");
	assert_true(is_readable(m));
	assert_false(mailbox_rest(m));
	assert_true(is_readable(m));
	takes(m, 1, "one");
	assert_true(is_readable(m));
	assert_true(mailbox_rest(m));
	assert_false(is_readable(m));
	mailbox_ring(m);
	assert_true(is_readable(m));
	assert_true(mailbox_rest(m));
	assert_false(is_readable(m));
	mailbox_free(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(letters_come_in_their_order),
		cmocka_unit_test(when_it_is_full_a_newer_status_overtakes_the_oldest_of_its_node),
		cmocka_unit_test(when_it_is_full_of_others_the_oldest_goes),
		cmocka_unit_test(its_bytes_are_bounded_too),
		cmocka_unit_test(its_descriptor_is_readable_until_all_was_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
