/* The checker of banks and counters, and the search that explains a read. */
#include "console/testing/history/explain.h"
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#define A(p, n) "\n{'type':'invoke','process':" #p ",'op':'add','amount':" #n "}"
#define OK(p) "\n{'type':'ok','process':" #p "}"
#define NO(p) "\n{'type':'ok','process':" #p ",'done':false}"
#define FAIL(p) "\n{'type':'fail','process':" #p "}"
#define UNKNOWN(p) "\n{'type':'unknown','process':" #p "}"
#define R(p) "\n{'type':'invoke','process':" #p ",'op':'read'}"
#define LOOSE(p, l) "\n{'type':'invoke','process':" #p ",'op':'read','level':'" l "'}"
#define GOT(p, v) "\n{'type':'ok','process':" #p ",'value':" #v "}"
#define BANK "{'history':'bank','version':1,'accounts':{'a':10,'b':10,'c':10},'overdraft':false}"
#define T(p, f, t, n)                                                                        \
	"\n{'type':'invoke','process':" #p ",'op':'transfer','from':'" #f "','to':'" #t "'," \
	"'amount':" #n "}"
#define ALL(p, x, y, z) \
	"\n{'type':'ok','process':" #p ",'value':{'a':" #x ",'b':" #y ",'c':" #z "}}"

static void holds(const char *text)
{
	kit_expect(text, VERDICT_HOLDS, "");
}

static void wrong_count(const char *text)
{
	kit_expect(text, VERDICT_VIOLATED, "wrong count");
}

static void an_acknowledged_addition_counts_exactly_once(void **state)
{
	(void)state;
	holds("(counter)" R(1) GOT(1, 0) A(1, 3) OK(1) R(2) GOT(2, 3));
	wrong_count("(counter)" A(1, 3) OK(1) R(2) GOT(2, 0));
	wrong_count("(counter)" A(1, 3) OK(1) R(2) GOT(2, 6));
	wrong_count("(counter)" A(1, 3) FAIL(1) R(2) GOT(2, 3));
	holds("{'history':'counter','version':1,'initial':5}" A(1, 3) OK(1) R(2) GOT(2, 8));
	holds("(counter)" A(1, 3) R(2) GOT(2, 0) OK(1));
	holds("(counter)" A(1, 3) R(2) GOT(2, 3) OK(1));
	holds("(counter)" A(1, -3) OK(1) R(2) GOT(2, -3));
}

static void an_unknown_addition_counts_at_most_once(void **state)
{
	(void)state;
	holds("(counter)" A(1, 3) UNKNOWN(1) R(2) GOT(2, 0) R(2) GOT(2, 3));
	wrong_count("(counter)" A(1, 3) UNKNOWN(1) R(2) GOT(2, 3) R(2) GOT(2, 6));
	wrong_count("(counter)" A(1, 3) UNKNOWN(1) R(2) GOT(2, 3) R(2) GOT(2, 0));
	/* 1 is between 0 and 5, but no choice of 2 and 3 makes it. */
	kit_expect("(counter)" A(1, 2) UNKNOWN(1) A(1, 3) UNKNOWN(1) R(2) GOT(2, 1),
		   VERDICT_VIOLATED, "unexplained read");
}

static void a_later_read_is_held_against_the_one_before(void **state)
{
	(void)state;
	/* From the beginning both are possible, but not one after the other. */
	wrong_count("(counter)" A(1, 1) A(2, 1) A(3, 1) R(4) GOT(4, 2) R(4) GOT(4, 1) OK(1) OK(2)
			    OK(3));
	holds("(counter)" A(1, 1) A(2, 1) A(3, 1) R(4) GOT(4, 1) R(4) GOT(4, 2) OK(1) OK(2) OK(3));
}

static void loose_reads_of_a_counter_stay_within_what_was_asked_for(void **state)
{
	(void)state;
	holds("(counter)" A(1, 1) OK(1) LOOSE(2, "session") GOT(2, 0));
	wrong_count("(counter)" A(1, 1) OK(1) LOOSE(1, "session") GOT(1, 0));
	holds("(counter)" A(1, 1) OK(1) LOOSE(1, "stale") GOT(1, 0));
	wrong_count("(counter)" A(1, 1) OK(1) LOOSE(1, "stale") GOT(1, 2));
}

static void the_total_stays_and_nobody_is_overdrawn(void **state)
{
	(void)state;
	holds(BANK T(1, a, b, 4) OK(1) R(2) ALL(2, 6, 14, 10));
	kit_expect(BANK T(1, a, b, 4) OK(1) R(2) ALL(2, 6, 10, 10), VERDICT_VIOLATED,
		   "wrong total");
	kit_expect(BANK T(1, a, b, 14) OK(1) R(2) ALL(2, -4, 24, 10), VERDICT_VIOLATED,
		   "negative balance");
	kit_expect(BANK LOOSE(2, "stale") ALL(2, 6, 10, 10), VERDICT_VIOLATED, "wrong total");
	holds(BANK T(1, a, b, 4) OK(1) LOOSE(2, "stale") ALL(2, 10, 10, 10));
}

static void each_balance_is_explained_by_transfers(void **state)
{
	(void)state;
	holds(BANK T(1, a, b, 4) R(2) ALL(2, 10, 10, 10) OK(1));
	holds(BANK T(1, a, b, 4) UNKNOWN(1) R(2) ALL(2, 6, 14, 10));
	holds(BANK T(1, a, b, 40) NO(1) R(2) ALL(2, 10, 10, 10));
	kit_expect(BANK T(1, a, b, 4) NO(1) R(2) ALL(2, 6, 14, 10), VERDICT_VIOLATED,
		   "wrong balance");
	kit_expect(BANK T(1, a, b, 4) OK(1) R(2) ALL(2, 10, 10, 10), VERDICT_VIOLATED,
		   "wrong balance");
	/* Two halves of different transfers: each balance is possible, all together are not. */
	kit_expect(BANK T(1, a, b, 4) T(2, c, b, 4) R(3) ALL(3, 10, 14, 6) R(4) ALL(4, 6, 14, 10)
			   OK(1) OK(2),
		   VERDICT_VIOLATED, NULL);
	kit_expect(BANK T(1, a, b, 1) T(2, a, b, 3) T(3, c, b, 1) T(4, c, b, 3) R(5)
			   ALL(5, 8, 14, 8),
		   VERDICT_VIOLATED, "unexplained read");
}

/* Random changes, and a difference that some of them make, or one that is drawn. */
static void explaining_agrees_with_all_choices(void **state)
{
	uint32_t possible = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 4000; seed++) {
		struct explain_change changes[12], copy[12];
		int64_t difference[4];
		uint64_t random = seed, steps = UINT64_MAX;
		uint32_t n = (uint32_t)kit_below(&random, 13), places = 1 + (uint32_t)(seed % 4);
		enum explained explained;
		bool found = false;
		for (uint32_t i = 0; i < n; i++) {
			changes[i] = (struct explain_change){
				places == 1 ? EXPLAIN_NOWHERE
					    : (uint32_t)kit_below(&random, places),
				(uint32_t)kit_below(&random, places),
				(int64_t)kit_below(&random, 9) - 2, 1};
		}
		for (uint32_t k = 0; k < places; k++)
			difference[k] = (int64_t)kit_below(&random, 9) - (places > 1 ? 4 : 0);
		for (uint32_t set = 0; set < 1u << n && !found; set++) {
			int64_t left[4];
			memcpy(left, difference, sizeof left);
			for (uint32_t i = 0; i < n; i++) {
				if (!(set >> i & 1))
					continue;
				left[changes[i].to] -= changes[i].amount;
				if (changes[i].from != EXPLAIN_NOWHERE)
					left[changes[i].from] += changes[i].amount;
			}
			found = true;
			for (uint32_t k = 0; k < places; k++)
				found = found && left[k] == 0;
		}
		memcpy(copy, changes, sizeof copy);
		assert_int_equal(
			explain(copy, n, difference, places, &steps, 1 << 20, &explained, NULL), 0);
		if (explained != (found ? EXPLAINED : EXPLAINED_NOT))
			fail_msg("seed %" PRIu64 ": %d, but it is %d", seed, explained, found);
		possible += found;
	}
	assert_in_range(possible, 500, 3500);
}

static struct history *draw(enum history_kind kind, uint64_t seed, uint32_t operations)
{
	struct kit_options o = {.kind = kind,
				.seed = seed,
				.processes = 1 + (uint32_t)(seed % 12),
				.operations = operations,
				.keys = kind == HISTORY_BANK ? 8 : 1 + (uint32_t)(seed % 4),
				.unknown_percent = seed % 4 * 5,
				.fail_percent = 5,
				.loose_percent = seed % 2 * 20};

	return kit_random(&o);
}

static void what_correct_banks_and_counters_do_holds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 200; seed++) {
		kit_judge(draw(HISTORY_BANK, seed, 400), VERDICT_HOLDS, "", "a random bank", seed);
		kit_judge(draw(HISTORY_COUNTER, seed, 400), VERDICT_HOLDS, "", "random counters",
			  seed);
	}
	kit_judge(draw(HISTORY_COUNTER, 7, 20000), VERDICT_HOLDS, "", "large counters", 7);
	kit_judge(draw(HISTORY_BANK, 7, 4000), VERDICT_HOLDS, "", "a large bank", 7);
}

/* Without anything unknown each of them must show: one addition acknowledged and not done, done
 * twice, or failed and done; seen from the reads after it, all of them shifted. */
static void an_addition_lost_doubled_or_done_though_failed_is_found(void **state)
{
	uint32_t made = 0;

	(void)state;
	for (uint64_t seed = 4; seed <= 400; seed += 4) {
		for (int change = 0; change < 3; change++) {
			struct history *h = draw(HISTORY_COUNTER, seed, 300);
			struct operation *add = NULL;
			bool seen = false;
			for (uint32_t i = 100; i < h->operations_n && !add; i++) {
				struct operation *o = &h->operations[i];
				if (o->op == HISTORY_ADD && o->outcome == HISTORY_OK)
					add = o;
			}
			for (uint32_t i = 0; add && i < h->operations_n; i++) {
				struct operation *o = &h->operations[i];
				if (o->op != HISTORY_READ || o->outcome != HISTORY_OK ||
				    o->key != add->key || o->invoked < add->completed)
					continue;
				seen = seen || o->level == HISTORY_LINEARIZABLE;
				if (change < 2)
					o->amount += change ? add->amount : -add->amount;
			}
			if (change == 2 && add)
				add->outcome = HISTORY_FAIL;
			if (!seen) {
				history_free(h);
				continue;
			}
			made++;
			kit_judge(h, VERDICT_VIOLATED, NULL, "a wrong counter", seed);
		}
	}
	assert_true(made > 150);
}

/* Money moved that nobody moved: more than all transfers together could. */
static void a_transfer_that_nobody_asked_for_is_found(void **state)
{
	uint32_t made = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 100; seed++) {
		struct history *h = draw(HISTORY_BANK, seed, 300);
		struct operation *read = NULL;
		for (uint32_t i = 50; i < h->operations_n && !read; i++) {
			struct operation *o = &h->operations[i];
			if (o->op == HISTORY_READ && o->outcome == HISTORY_OK &&
			    o->level == HISTORY_LINEARIZABLE)
				read = o;
		}
		for (uint32_t k = 1; read && k < 8; k++) {
			/* All of one to another. */
			h->balances[read->first] += h->balances[read->first + k];
			h->balances[read->first + k] = 0;
		}
		if (!read) {
			history_free(h);
			continue;
		}
		made++;
		kit_judge(h, VERDICT_VIOLATED, NULL, "money in the wrong place", seed);
	}
	assert_true(made > 80);
}

static void a_bound_is_no_verdict(void **state)
{
	static const struct verdict_limits limits = {.steps = 3};
	struct history *h = draw(HISTORY_BANK, 3, 300);
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, &limits, &j, NULL), 0);
	assert_int_equal(j.verdict, VERDICT_UNDECIDED);
	assert_non_null(strstr(j.summary, "limit of steps"));
	judgement_done(&j);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_acknowledged_addition_counts_exactly_once),
		cmocka_unit_test(an_unknown_addition_counts_at_most_once),
		cmocka_unit_test(a_later_read_is_held_against_the_one_before),
		cmocka_unit_test(loose_reads_of_a_counter_stay_within_what_was_asked_for),
		cmocka_unit_test(the_total_stays_and_nobody_is_overdrawn),
		cmocka_unit_test(each_balance_is_explained_by_transfers),
		cmocka_unit_test(explaining_agrees_with_all_choices),
		cmocka_unit_test(what_correct_banks_and_counters_do_holds),
		cmocka_unit_test(an_addition_lost_doubled_or_done_though_failed_is_found),
		cmocka_unit_test(a_transfer_that_nobody_asked_for_is_found),
		cmocka_unit_test(a_bound_is_no_verdict),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
