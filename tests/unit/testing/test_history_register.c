/* The register checker: histories written out, random ones, against all permutations, and at size.
 */
#include "console/testing/history/register_search.h"
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define W(p, v) "\n{'type':'invoke','process':" #p ",'op':'write','key':'x','value':" #v "}"
#define R(p) "\n{'type':'invoke','process':" #p ",'op':'read','key':'x'}"
#define LOOSE(p, l) "\n{'type':'invoke','process':" #p ",'op':'read','key':'x','level':'" l "'}"
#define C(p, e, v) \
	"\n{'type':'invoke','process':" #p ",'op':'cas','key':'x','expected':" #e ",'value':" #v "}"
#define OK(p) "\n{'type':'ok','process':" #p "}"
#define GOT(p, v) "\n{'type':'ok','process':" #p ",'value':" #v "}"
#define NO(p) "\n{'type':'ok','process':" #p ",'done':false}"
#define FAIL(p) "\n{'type':'fail','process':" #p "}"
#define UNKNOWN(p) "\n{'type':'unknown','process':" #p "}"

static void holds(const char *text)
{
	kit_expect(text, VERDICT_HOLDS, "");
}

static void violated(const char *text)
{
	kit_expect(text, VERDICT_VIOLATED, "not linearizable");
}

static void one_after_the_other(void **state)
{
	(void)state;
	holds("(register)");
	holds("(register)" R(1) GOT(1, null));
	holds("(register)" W(1, 1) OK(1) R(2) GOT(2, 1) C(1, 1, 2) OK(1) R(2) GOT(2, 2));
	violated("(register)" R(1) GOT(1, 1));
	violated("(register)" W(1, 1) OK(1) R(2) GOT(2, null));
	violated("(register)" W(1, 1) OK(1) W(1, 2) OK(1) R(2) GOT(2, 1));
	violated("(register)" W(1, 1) OK(1) C(1, 2, 3) OK(1));
}

static void what_overlaps_may_go_either_way(void **state)
{
	(void)state;
	holds("(register)" W(1, 1) R(2) GOT(2, null) OK(1));
	holds("(register)" W(1, 1) R(2) GOT(2, 1) OK(1));
	holds("(register)" W(1, 1) W(2, 2) OK(1) OK(2) R(3) GOT(3, 1));
	holds("(register)" W(1, 1) W(2, 2) OK(1) OK(2) R(3) GOT(3, 2));
	/* But not one way for one and the other way for another. */
	violated("(register)" W(1, 1) W(2, 2) OK(1) OK(2) R(3) GOT(3, 1) R(3) GOT(3, 2));
	violated("(register)" W(1, 1) R(2) GOT(2, 1) R(2) GOT(2, null) OK(1));
}

static void unknown_writes_may_come_late_or_never(void **state)
{
	(void)state;
	holds("(register)" W(1, 1) UNKNOWN(1) R(2) GOT(2, null));
	holds("(register)" W(1, 1) UNKNOWN(1) R(2) GOT(2, null) R(2) GOT(2, 1));
	holds("(register)" W(1, 1) W(2, 2) OK(2) R(3) GOT(3, 2) R(3) GOT(3, 1));
	violated("(register)" W(1, 1) UNKNOWN(1) R(2) GOT(2, 1) R(2) GOT(2, null));
	violated("(register)" R(2) GOT(2, 1) W(1, 1) UNKNOWN(1));
	/* Once, not twice. */
	violated("(register)" W(1, 1) UNKNOWN(1) W(2, 2) OK(2) R(3) GOT(3, 1) W(2, 3) OK(2) R(3)
			 GOT(3, 1));
}

static void failed_writes_never_come(void **state)
{
	(void)state;
	holds("(register)" W(1, 1) FAIL(1) R(2) GOT(2, null));
	violated("(register)" W(1, 1) FAIL(1) R(2) GOT(2, 1));
	violated("(register)" W(1, 1) R(2) GOT(2, 1) FAIL(1));
}

static void compare_and_set_tells_what_it_found(void **state)
{
	(void)state;
	holds("(register)" W(1, 1) OK(1) C(2, 7, 2) NO(2) R(3) GOT(3, 1));
	violated("(register)" W(1, 1) OK(1) C(2, 1, 2) NO(2));
	/* An unknown write, which nobody got, is what it found. */
	holds("(register)" W(1, 1) OK(1) W(3, 5) UNKNOWN(3) C(2, 1, 2) NO(2));
	violated("(register)" W(1, 1) OK(1) W(3, 5) UNKNOWN(3) C(2, 1, 2) NO(2) R(1) GOT(1, 1));
	/* Two that swap the same value: only one can. */
	violated("(register)" W(1, 1) OK(1) C(1, 1, 2) C(2, 1, 3) OK(1) OK(2));
	holds("(register)" W(1, 1) OK(1) C(1, 1, 2) C(2, 1, 3) OK(1) UNKNOWN(2));
	holds("(register)" W(1, 1) OK(1) C(1, 1, 2) C(2, 2, 3) C(3, 3, 4) OK(3) OK(1) OK(2) R(1)
		      GOT(1, 4));
}

static void keys_are_apart_from_one_another(void **state)
{
	(void)state;
	holds("(register)" W(1, 1)
		      OK(1) "\n{'type':'invoke','process':1,'op':'read','key':'y'}" GOT(1, null));
	holds("{'history':'register','version':1,'initial':7}" R(1) GOT(1, 7));
}

static void session_and_stale_reads_may_be_old_but_not_invented(void **state)
{
	(void)state;
	holds("(register)" W(1, 1) OK(1) LOOSE(2, "stale") GOT(2, null));
	holds("(register)" W(1, 1) OK(1) LOOSE(1, "stale") GOT(1, null));
	holds("(register)" W(1, 1) OK(1) LOOSE(2, "session") GOT(2, null));
	kit_expect("(register)" W(1, 1) OK(1) LOOSE(1, "session") GOT(1, null), VERDICT_VIOLATED,
		   "session");
	kit_expect("(register)" W(1, 1) OK(1) W(1, 2) OK(1) R(2) GOT(2, 2) LOOSE(2, "session")
			   GOT(2, 1),
		   VERDICT_VIOLATED, "session");
	kit_expect("(register)" LOOSE(2, "stale") GOT(2, 1), VERDICT_VIOLATED, "invented");
	kit_expect("(register)" W(1, 1) FAIL(1) LOOSE(2, "stale") GOT(2, 1), VERDICT_VIOLATED,
		   "invented");
	kit_expect("(register)" LOOSE(2, "stale") GOT(2, 1) W(1, 1) OK(1), VERDICT_VIOLATED,
		   "invented");
}

/* The explanation has the operations that matter, and no others. */
static void a_violation_is_told_with_the_fewest_operations(void **state)
{
	static const char text[] = "(register)" W(1, 1) OK(1) R(5) GOT(5, 1) W(1, 2) OK(1) R(6)
		GOT(6, 2) W(9, 9) UNKNOWN(9) R(7) GOT(7, 1) R(8) GOT(8, 2);
	struct history *h = kit_history(text);
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, NULL, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_VIOLATED);
	assert_non_null(strstr(j.summary, "line 13"));
	assert_non_null(strstr(j.explanation, "process 7   reads \"x\": 1"));
	assert_non_null(strstr(j.explanation, "and leaves 2."));
	/* What is before has an order, told at the end. */
	*strstr(j.explanation, "Everything before line 13") = 0;
	assert_null(strstr(j.explanation, "process 9"));
	assert_null(strstr(j.explanation, "process 8"));
	assert_null(strstr(j.explanation, "process 5"));
	assert_null(strstr(j.explanation, "process 6"));
	judgement_done(&j);
	history_free(h);
}

/* --- against all permutations --- */

struct brute {
	const struct register_op *ops;
	uint32_t n;
};

static bool brute_force(const struct brute *b, uint32_t taken, uint32_t value)
{
	bool all = true;

	for (uint32_t i = 0; i < b->n; i++)
		all = all && (taken >> i & 1 || b->ops[i].optional);
	if (all)
		return true;
	for (uint32_t i = 0; i < b->n; i++) {
		const struct register_op *op = &b->ops[i];
		bool first = !(taken >> i & 1);
		for (uint32_t k = 0; k < b->n && first; k++)
			first = taken >> k & 1 || b->ops[k].optional ||
				b->ops[k].completed > op->invoked;
		if (!first)
			continue;
		uint32_t next = value;
		if (op->kind == REGISTER_READ && op->value != value)
			continue;
		if (op->kind == REGISTER_OTHER && op->expected == value)
			continue;
		if (op->kind == REGISTER_CAS && op->expected != value)
			continue;
		if (op->kind == REGISTER_CAS || op->kind == REGISTER_WRITE)
			next = op->value;
		if (brute_force(b, taken | 1u << i, next))
			return true;
	}
	return false;
}

/* Operations with random results, so that about half of the histories have an order. */
static uint32_t draw_ops(uint64_t *random, struct register_op *ops)
{
	uint32_t n = 1 + (uint32_t)kit_below(random, 8),
		 values = 1 + (uint32_t)kit_below(random, 4);
	uint32_t event = 0, open = 0, invoked = 0;

	while (invoked < n || open) {
		uint32_t i = (uint32_t)kit_below(random, n);
		event++;
		if (invoked < n && kit_below(random, 2)) {
			struct register_op *op = &ops[invoked];
			*op = (struct register_op){.kind = (uint8_t)kit_below(random, 4),
						   .invoked = event,
						   .value = (uint32_t)kit_below(random, values),
						   .expected = (uint32_t)kit_below(random, values)};
			if (op->kind == REGISTER_READ)
				op->expected = op->value;
			op->optional = (op->kind == REGISTER_WRITE || op->kind == REGISTER_CAS) &&
				       kit_below(random, 3) == 0;
			open |= 1u << invoked++;
		} else if (open >> i & 1) {
			ops[i].completed = event;
			open &= ~(1u << i);
		}
	}
	return n;
}

static void the_search_agrees_with_all_permutations(void **state)
{
	uint64_t steps = UINT64_MAX;
	struct register_bounds bounds = {&steps, 1 << 20};
	struct register_op ops[8] = {{0}};
	uint32_t order[8], order_n, linearizable = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 60000; seed++) {
		uint64_t random = seed;
		enum register_found found;
		uint32_t n = draw_ops(&random, ops);
		bool expected = brute_force(&(struct brute){ops, n}, 0, 0);
		assert_int_equal(register_search(ops, n, 0, &bounds, &found, order, &order_n, NULL),
				 0);
		if (found != (expected ? REGISTER_LINEARIZABLE : REGISTER_NOT))
			fail_msg("seed %" PRIu64 ": found %d, but it is %d", seed, found, expected);
		linearizable += expected;
	}
	assert_in_range(linearizable, 10000, 50000);
}

/* --- random --- */

static void what_a_correct_register_does_holds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 300; seed++) {
		struct kit_options o = {.kind = HISTORY_REGISTER,
					.seed = seed,
					.processes = 1 + (uint32_t)(seed % 12),
					.operations = 400,
					.keys = 1 + (uint32_t)(seed % 5),
					.values = seed % 3 ? 0 : 4,
					.unknown_percent = seed % 4 * 5,
					.fail_percent = 5,
					.loose_percent = seed % 2 * 20};
		kit_judge(kit_random(&o), VERDICT_HOLDS, "", "random registers", seed);
	}
}

/* An older value, written by nobody else, that was overwritten before the read began. */
static bool make_stale(struct history *h, uint64_t *random)
{
	for (unsigned tries = 0; tries < 200000; tries++) {
		struct operation *r = &h->operations[kit_below(random, h->operations_n)],
				 *a = &h->operations[kit_below(random, h->operations_n)],
				 *b = &h->operations[kit_below(random, h->operations_n)];
		if (r->op != HISTORY_READ || r->outcome != HISTORY_OK ||
		    r->level != HISTORY_LINEARIZABLE || a->op != HISTORY_WRITE ||
		    b->op != HISTORY_WRITE || a->key != r->key || b->key != r->key)
			continue;
		if (a->outcome != HISTORY_OK || b->outcome != HISTORY_OK ||
		    a->completed > b->invoked || b->completed > r->invoked)
			continue;
		r->got = a->value;
		return true;
	}
	return false;
}

static void one_stale_read_is_found(void **state)
{
	uint32_t made = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct kit_options o = {.kind = HISTORY_REGISTER,
					.seed = seed,
					.processes = 2 + (uint32_t)(seed % 12),
					.operations = 300,
					.keys = 1 + (uint32_t)(seed % 4),
					.unknown_percent = 10,
					.fail_percent = 5};
		struct history *h = kit_random(&o);
		uint64_t random = seed;
		if (!make_stale(h, &random)) {
			history_free(h);
			continue;
		}
		made++;
		kit_judge(h, VERDICT_VIOLATED, "not linearizable", "a stale read", seed);
	}
	assert_true(made > 150);
}

static void a_failed_write_that_was_done_is_found(void **state)
{
	uint32_t made = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct kit_options o = {.kind = HISTORY_REGISTER,
					.seed = seed,
					.processes = 6,
					.operations = 300,
					.keys = 2,
					.unknown_percent = 10};
		struct history *h = kit_random(&o);
		struct operation *w = NULL;
		/* Some value that was got: its write is said to have failed. */
		for (uint32_t i = 0; i < h->operations_n && !w; i++) {
			const struct operation *r = &h->operations[i];
			for (uint32_t k = 0; k < i && r->op == HISTORY_READ && i > 100; k++) {
				if (h->operations[k].op == HISTORY_WRITE &&
				    h->operations[k].outcome == HISTORY_OK && r->got &&
				    r->outcome == HISTORY_OK && h->operations[k].value == r->got)
					w = &h->operations[k];
			}
		}
		if (!w) {
			history_free(h);
			continue;
		}
		made++;
		w->outcome = HISTORY_FAIL;
		kit_judge(h, VERDICT_VIOLATED, "not linearizable", "a failed write was read", seed);
	}
	assert_true(made > 150);
}

/* 10^5 operations by 64 processes on few hundred keys, many of unknown outcome; and the same on few
 * keys, where all of the processes meet. Bounds that are far below the usual ones suffice. */
static void large_histories_are_judged_within_small_bounds(void **state)
{
	static const struct kit_options all[] = {
		{HISTORY_REGISTER, 11, 64, 100000, 300, 0, 20, 5, 0, 0},
		{HISTORY_REGISTER, 12, 64, 100000, 10, 0, 10, 5, 0, 0},
		{HISTORY_REGISTER, 13, 64, 3000, 1, 0, 10, 5, 0, 0},
		{HISTORY_REGISTER, 14, 64, 30000, 100, 5, 4, 5, 0, 0},
	};
	static const struct verdict_limits limits = {20000000, 64 << 20};

	(void)state;
	for (unsigned i = 0; i < sizeof all / sizeof *all; i++) {
		struct history *h = kit_random(&all[i]);
		struct judgement j;
		uint64_t random = 7;
		assert_int_equal(history_judge(h, &limits, &j, NULL), 0);
		if (j.verdict != VERDICT_HOLDS)
			fail_msg("case %u: %s: %s", i, verdict_name(j.verdict), j.summary);
		judgement_done(&j);
		if (all[i].values == 0 && make_stale(h, &random)) {
			assert_int_equal(history_judge(h, &limits, &j, NULL), 0);
			if (j.verdict != VERDICT_VIOLATED)
				fail_msg("case %u: %s: %s", i, verdict_name(j.verdict), j.summary);
			judgement_done(&j);
		}
		history_free(h);
	}
}

static unsigned lines_of(const char *text)
{
	unsigned n = 0;

	for (; *text; text++)
		n += *text == '\n';
	return n;
}

/* 64 processes on 10 keys, 2,000 operations each: what explains one stale read among them is a
 * handful, and it is found without much looking. */
static void a_stale_read_in_a_crowd_is_told_briefly(void **state)
{
	static const struct verdict_limits limits = {2000000, 64 << 20};

	(void)state;
	for (uint64_t seed = 23; seed <= 28; seed++) {
		struct kit_options o = {HISTORY_REGISTER, seed, 64, 20000, 10, 0, 10, 5, 0, 0};
		struct history *h = kit_random(&o);
		struct judgement j;
		uint64_t random = 7;
		assert_true(make_stale(h, &random));
		assert_int_equal(history_judge(h, &limits, &j, NULL), 0);
		if (j.verdict != VERDICT_VIOLATED)
			fail_msg("seed %" PRIu64 ": %s: %s", seed, verdict_name(j.verdict),
				 j.summary);
		if (lines_of(j.explanation) > 60)
			fail_msg("seed %" PRIu64 ": %u lines of explanation", seed,
				 lines_of(j.explanation));
		judgement_done(&j);
		history_free(h);
	}
}

static void a_bound_is_no_verdict(void **state)
{
	struct kit_options o = {
		.kind = HISTORY_REGISTER, .seed = 1, .processes = 5, .operations = 300, .keys = 1};
	static const struct verdict_limits limits = {.steps = 10};
	struct history *h = kit_random(&o);
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, &limits, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_UNDECIDED);
	assert_non_null(strstr(j.summary, "limit of steps"));
	judgement_done(&j);
	history_free(h);
}

/* What is linearizable within 50,000 steps; the other reads would take 100,000. */
static void many_stale_reads_have_a_bound_too(void **state)
{
	struct kit_options o = {.kind = HISTORY_REGISTER,
				.seed = 1,
				.processes = 1,
				.operations = 2000,
				.keys = 1,
				.loose_percent = 100};
	static const struct verdict_limits narrow = {.steps = 50000}, wide = {.steps = 500000};
	struct history *h = kit_random(&o);
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, &narrow, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_UNDECIDED);
	assert_non_null(strstr(j.summary, "limit of steps"));
	judgement_done(&j);
	assert_int_equal(history_judge(h, &wide, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_HOLDS);
	judgement_done(&j);
	for (uint32_t i = 0; i < h->operations_n; i++)
		h->operations[i].level = HISTORY_LINEARIZABLE;
	assert_int_equal(history_judge(h, &narrow, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_HOLDS);
	judgement_done(&j);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_after_the_other),
		cmocka_unit_test(what_overlaps_may_go_either_way),
		cmocka_unit_test(unknown_writes_may_come_late_or_never),
		cmocka_unit_test(failed_writes_never_come),
		cmocka_unit_test(compare_and_set_tells_what_it_found),
		cmocka_unit_test(keys_are_apart_from_one_another),
		cmocka_unit_test(session_and_stale_reads_may_be_old_but_not_invented),
		cmocka_unit_test(a_violation_is_told_with_the_fewest_operations),
		cmocka_unit_test(the_search_agrees_with_all_permutations),
		cmocka_unit_test(what_a_correct_register_does_holds),
		cmocka_unit_test(one_stale_read_is_found),
		cmocka_unit_test(a_failed_write_that_was_done_is_found),
		cmocka_unit_test(large_histories_are_judged_within_small_bounds),
		cmocka_unit_test(a_stale_read_in_a_crowd_is_told_briefly),
		cmocka_unit_test(a_bound_is_no_verdict),
		cmocka_unit_test(many_stale_reads_have_a_bound_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
