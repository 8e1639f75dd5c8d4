/* What nodes say of themselves, and what others make of it. */
#include "agent/members/announcement.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct announcement own = {
	.understands = 2, .level = 2, .version = "0.2.0", .settings = {4, 1000}};

static enum announcement_verdict judge(struct announcement theirs, const char *detail,
				       const char *remedy)
{
	char is[320], to_do[320];
	enum announcement_verdict v = announcement_judge(&own, &theirs, "n3", is, to_do, sizeof is);

	if (!strstr(is, detail) || !strstr(to_do, remedy))
		fail_msg("'%s', '%s'", is, to_do);
	assert_int_equal(announcement_judge(&own, &theirs, "n3", NULL, NULL, 0), v);
	return v;
}

static void it_comes_back_as_it_was(void **state)
{
	struct announcement got;
	struct buf b;

	(void)state;
	buf_init(&b, ANNOUNCEMENT_BYTES_MAX);
	announcement_put(&b, &own);
	/* Longer than a ping, which it would be taken for. */
	assert_true(b.len > 8);
	assert_true(announcement_get(&got, buf_slice(&b)));
	assert_memory_equal(&got, &own, sizeof got);
	for (size_t n = 0; n < b.len; n++)
		assert_false(announcement_get(&got, slice_of(b.data, n)));
	buf_done(&b);
}

static void what_a_later_version_adds_is_passed_over(void **state)
{
	struct announcement got;
	struct buf b;

	(void)state;
	buf_init(&b, ANNOUNCEMENT_BYTES_MAX);
	wire_varint(&b, 9);
	wire_varint(&b, 3);
	wire_str(&b, "4.0.1");
	wire_varint(&b, 2);
	wire_str(&b, "[moon] phase");
	wire_str(&b, "full, or nearly so: much longer than a number");
	wire_str(&b, "[node] shards");
	wire_str(&b, "4");
	wire_str(&b, "and more");
	assert_true(announcement_get(&got, buf_slice(&b)));
	assert_int_equal(got.understands, 9);
	assert_int_equal(got.level, 3);
	assert_int_equal(got.settings[ANNOUNCED_SHARDS], 4);
	assert_int_equal(got.settings[ANNOUNCED_SESSIONS], 0);
	buf_done(&b);
}

static void nodes_of_unrelated_incarnations_are_foreign(void **state)
{
	const struct incarnation none = {0}, first = incarnation_next(&none, 1);
	const struct incarnation second = incarnation_next(&first, 2);
	const struct {
		struct incarnation theirs;
		enum announcement_verdict verdict;
	} cases[] = {
		{none, ANNOUNCED_SAME},
		{second, ANNOUNCED_SAME},
		{first, ANNOUNCED_SAME}, /* it replays the log from before the recovery */
		{incarnation_next(&first, 3), ANNOUNCED_FOREIGN}, /* another survivor's */
		{incarnation_next(&none, 4), ANNOUNCED_FOREIGN},
	};
	struct announcement mine = own, sent = own, got;
	struct buf b;

	(void)state;
	mine.incarnation = second;
	buf_init(&b, ANNOUNCEMENT_BYTES_MAX);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		sent.incarnation = cases[i].theirs;
		sent.founder = cases[i].theirs.id ? 0 : UINT64_MAX;
		buf_clear(&b);
		announcement_put(&b, &sent);
		assert_true(announcement_get(&got, buf_slice(&b)));
		assert_int_equal(got.founder, sent.founder);
		assert_memory_equal(&got.incarnation, &sent.incarnation, sizeof got.incarnation);
		assert_int_equal(announcement_judge(&mine, &got, "n3", NULL, NULL, 0),
				 cases[i].verdict);
	}
	buf_done(&b);
}

static void the_gravest_difference_is_told_with_its_remedy(void **state)
{
	struct announcement a = own;

	(void)state;
	assert_int_equal(judge(a, "", ""), ANNOUNCED_SAME);
	strcpy(a.version, "0.2.1");
	assert_int_equal(judge(a, "n3 runs drover 0.2.1, this node 0.2.0", "upgrade"),
			 ANNOUNCED_MIXED);
	a.settings[ANNOUNCED_SESSIONS] = 5;
	assert_int_equal(judge(a, "n3 has [store] sessions = 5 in its agent.ini, this node 1000",
			       "restart that node"),
			 ANNOUNCED_DIFFERS);
	a.settings[ANNOUNCED_SHARDS] = 2;
	assert_int_equal(judge(a, "n3 has [node] shards = 2 in its agent.ini, this node 4",
			       "restart that node"),
			 ANNOUNCED_APART);
	a.understands = a.level = 1;
	assert_int_equal(judge(a, "n3 is excluded", "install drover 0.2.0 or later there"),
			 ANNOUNCED_PEER_OLD);
	a.understands = a.level = 3;
	assert_int_equal(
		judge(a, "this node is excluded", "upgrade this node to the version on n3"),
		ANNOUNCED_SELF_OLD);
	/* It could do more, but the cluster does not ask for it. */
	a = own;
	a.understands = 3;
	assert_int_equal(judge(a, "", ""), ANNOUNCED_SAME);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_comes_back_as_it_was),
		cmocka_unit_test(what_a_later_version_adds_is_passed_over),
		cmocka_unit_test(nodes_of_unrelated_incarnations_are_foreign),
		cmocka_unit_test(the_gravest_difference_is_told_with_its_remedy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
