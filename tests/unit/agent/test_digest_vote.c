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

/* `digests` is as above, where '?' is an older release that omits the namespace. `history` has 'y'
 * for a copy that has agreed before, and 'L' for one that has, but with other libraries. The first
 * member is judged. */
static void judge(size_t voters, const char *digests, const char *history, const char *wanted,
		  unsigned same)
{
	struct digest_vote v[8] = {0};
	size_t n = strlen(digests);
	char got[80];

	for (size_t i = 0; i < n; i++) {
		v[i].voter = i < voters;
		if (digests[i] == '-')
			continue;
		v[i].digests = json_pack("{s:{s:s#}, s:{s:b}, s:s}", "namespaces",
					 strchr("0?", digests[i]) ? "other" : "shop", digests + i,
					 1, "agreed", "shop", history[i] != '.', "libraries",
					 history[i] == 'L' ? "newer" : "usual");
		if (digests[i] != '?')
			json_object_set_new(v[i].digests, "meta_index", json_integer(5));
	}
	struct digest_verdict d = digest_vote_judge(v, n, 0, "shop");
	for (size_t i = 0; i < n; i++)
		json_decref(v[i].digests);
	snprintf(got, sizeof got, "%s%s%s%s%s", d.confirmed ? "confirmed " : "",
		 d.unanimous ? "unanimous " : "", d.outvoted ? "outvoted " : "",
		 d.proven ? "proven " : "", d.disputed ? "disputed " : "");
	assert_string_equal(got, wanted);
	assert_int_equal(d.same & ((1u << n) - 1), same);
}

static void a_copy_is_confirmed_by_a_majority_of_all_voters(void **state)
{
	(void)state;
	judge(1, "a", ".", "confirmed unanimous ", 1);
	judge(3, "aaa", "...", "confirmed unanimous ", 7);
	judge(3, "aaab", "....", "confirmed unanimous ", 7);
	judge(3, "aa-", "yyy", "confirmed ", 3);
	judge(3, "aba", "yyy", "confirmed disputed ", 5);
	judge(3, "a--a", "yyyy", "", 1);
}

static void a_copy_is_outvoted_only_by_such_a_majority(void **state)
{
	(void)state;
	judge(3, "baa", "...", "outvoted disputed ", 1);
	judge(3, "b00", "...", "outvoted disputed ", 1);
	judge(3, "b??", "...", "", 1);
	judge(3, "ba-a", "yyyy", "disputed ", 1);
	judge(3, "abc", "yyy", "disputed ", 1);
	judge(4, "bbaa", "yyyy", "disputed ", 3);
}

static void proof_needs_earlier_agreement_and_the_same_libraries(void **state)
{
	(void)state;
	judge(3, "baa", "yyy", "outvoted proven disputed ", 1);
	judge(3, "baa", ".yy", "outvoted disputed ", 1);
	judge(3, "baa", "yy.", "outvoted disputed ", 1);
	judge(3, "baaa", "yy.y", "outvoted disputed ", 1);
	judge(3, "baa", "Lyy", "outvoted disputed ", 1);
	judge(3, "baa", "yyL", "outvoted disputed ", 1);
	judge(5, "baaaa", "yyyy.", "outvoted proven disputed ", 1);
	judge(5, "bbaaa", "yyyy.", "outvoted disputed ", 3);
}

static void a_copy_without_entries_counts_as_confirmed(void **state)
{
	struct digest_vote v[3];

	(void)state;
	for (size_t i = 0; i < 3; i++)
		v[i] = (struct digest_vote){.voter = true,
					    .digests = json_pack("{s:{s:s}, s:{s:s}, s:i}",
								 "namespaces", "shop",
								 i ? "a" : "b", "by_id", "7",
								 i ? "a" : "b", "meta_index", 5)};
	assert_true(digest_vote_judge_copy(v, 3, 0, "shop", 7).outvoted);
	/* The name has been dropped and used again since the barrier. */
	struct digest_verdict later = digest_vote_judge_copy(v, 3, 0, "shop", 8);
	assert_true(later.confirmed && !later.outvoted && !later.disputed);
	for (size_t i = 0; i < 3; i++)
		json_decref(v[i].digests);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_majority_of_the_voters_is_right),
		cmocka_unit_test(without_one_nobody_is_outvoted),
		cmocka_unit_test(a_copy_is_confirmed_by_a_majority_of_all_voters),
		cmocka_unit_test(a_copy_is_outvoted_only_by_such_a_majority),
		cmocka_unit_test(proof_needs_earlier_agreement_and_the_same_libraries),
		cmocka_unit_test(a_copy_without_entries_counts_as_confirmed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
