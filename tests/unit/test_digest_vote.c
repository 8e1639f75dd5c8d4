#include "agent/repair/digest_vote.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* One character per member, the voters first: its digest, '0' if it lacks the namespace, or '-' if
 * it does not respond. */
static void check(size_t voters, const char *digests, const char *blamed, bool decided)
{
	struct digest_vote v[8] = {0};
	size_t n = strlen(digests);
	char got[9] = "";

	for (size_t i = 0; i < n; i++) {
		v[i].voter = i < voters;
		v[i].missing = digests[i] == '-';
		if (!v[i].missing)
			v[i].digests =
				json_pack("{s:{s:s#}}", "namespaces",
					  digests[i] == '0' ? "other" : "shop", digests + i, 1);
	}
	if (digest_vote_has_quorum(v, n))
		digest_vote_count(v, n, "shop");
	for (size_t i = 0; i < n; i++) {
		got[i] = v[i].differences ? 'x' : '.';
		json_decref(v[i].digests);
	}
	assert_string_equal(got, blamed);
	assert_int_equal(digest_vote_is_decided(v, n), decided);
}

static void a_majority_of_the_voters_is_right(void **state)
{
	(void)state;
	check(3, "aa-", "...", true);
	check(3, "000", "...", true);
	check(3, "baa", "x..", true);
	check(3, "a0a", ".x.", true);
	check(3, "aabbb", "..xxx", true);
	check(1, "ab", ".x", true);
}

static void without_one_nobody_is_outvoted(void **state)
{
	(void)state;
	check(3, "abc", "xxx", false);
	check(3, "ab-a", "xx..", false);
	check(4, "aabb", "xxxx", false);
	check(3, "a--b", "....", false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_majority_of_the_voters_is_right),
		cmocka_unit_test(without_one_nobody_is_outvoted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
