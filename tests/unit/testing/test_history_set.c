/* The set checker: what is lost, invented or there twice, by hand and by chance. */
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#define A(p, v) "\n{'type':'invoke','process':" #p ",'op':'add','value':" #v "}"
#define OK(p) "\n{'type':'ok','process':" #p "}"
#define FAIL(p) "\n{'type':'fail','process':" #p "}"
#define UNKNOWN(p) "\n{'type':'unknown','process':" #p "}"
#define R(p) "\n{'type':'invoke','process':" #p ",'op':'read'}"
#define LOOSE(p, l) "\n{'type':'invoke','process':" #p ",'op':'read','level':'" l "'}"
#define GOT(p, ...) "\n{'type':'ok','process':" #p ",'value':[" #__VA_ARGS__ "]}"

static void holds(const char *text)
{
	kit_expect(text, VERDICT_HOLDS, "");
}

static void what_was_acknowledged_must_be_there(void **state)
{
	(void)state;
	holds("(set)" A(1, 1) OK(1) A(1, 2) OK(1) R(2) GOT(2, 2, 1));
	kit_expect("(set)" A(1, 1) OK(1) A(1, 2) OK(1) R(2) GOT(2, 1), VERDICT_VIOLATED, "lost");
	kit_expect("(set)" A(1, 1) OK(1) R(2) GOT(2), VERDICT_VIOLATED, "lost");
	holds("(set)" R(2) A(1, 1) OK(1) GOT(2));
	holds("(set)" A(1, 1) R(2) GOT(2) OK(1));
}

static void unknown_may_be_there_or_not_failed_must_not(void **state)
{
	(void)state;
	holds("(set)" A(1, 1) UNKNOWN(1) R(2) GOT(2) R(2) GOT(2, 1));
	kit_expect("(set)" A(1, 1) UNKNOWN(1) R(2) GOT(2, 1) R(2) GOT(2), VERDICT_VIOLATED, "lost");
	kit_expect("(set)" A(1, 1) FAIL(1) R(2) GOT(2, 1), VERDICT_VIOLATED, "failed add present");
}

static void nothing_is_invented_or_there_twice(void **state)
{
	(void)state;
	kit_expect("(set)" R(2) GOT(2, 7), VERDICT_VIOLATED, "invented");
	kit_expect("(set)" R(2) GOT(2, 7) A(1, 7) OK(1), VERDICT_VIOLATED, "invented");
	kit_expect("(set)" A(1, 7) OK(1) R(2) GOT(2, 7, 7), VERDICT_VIOLATED, "duplicate");
}

static void reads_are_states_one_after_the_other(void **state)
{
	(void)state;
	kit_expect("(set)" A(1, 1) A(2, 2) R(3) R(4) GOT(3, 1) GOT(4, 2) OK(1) OK(2),
		   VERDICT_VIOLATED, "incompatible reads");
	/* 1 was acknowledged before 2 was asked for. */
	kit_expect("(set)" R(3) A(1, 1) OK(1) A(1, 2) OK(1) GOT(3, 2), VERDICT_VIOLATED, "lost");
	holds("(set)" R(3) A(1, 1) OK(1) A(1, 2) OK(1) GOT(3, 1));
}

static void session_and_stale_reads_may_miss_what_others_did(void **state)
{
	(void)state;
	holds("(set)" A(1, 1) OK(1) LOOSE(2, "session") GOT(2));
	kit_expect("(set)" A(1, 1) OK(1) LOOSE(1, "session") GOT(1), VERDICT_VIOLATED, "lost");
	holds("(set)" A(1, 1) OK(1) LOOSE(1, "stale") GOT(1));
	kit_expect("(set)" A(1, 1) OK(1) R(2) GOT(2, 1) LOOSE(2, "session") GOT(2),
		   VERDICT_VIOLATED, "lost");
	kit_expect("(set)" A(1, 1) OK(1) A(1, 2) OK(1) LOOSE(1, "stale") GOT(1, 2),
		   VERDICT_VIOLATED, "lost");
	kit_expect("(set)" LOOSE(1, "stale") GOT(1, 2), VERDICT_VIOLATED, "invented");
}

static void sets_are_apart_from_one_another(void **state)
{
	(void)state;
	holds("(set)\n{'type':'invoke','process':1,'op':'add','key':'a','value':1}" OK(1) R(2)
		      GOT(2));
}

static void a_value_added_twice_cannot_be_judged(void **state)
{
	struct history *h = kit_history("(set)" A(1, 1) OK(1) A(2, 1) OK(2));
	struct judgement j;
	struct err e = {0};

	(void)state;
	assert_int_equal(history_judge(h, NULL, &j, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "line 4"));
	history_free(h);
}

static struct history *draw(uint64_t seed, uint32_t operations)
{
	struct kit_options o = {.kind = HISTORY_SET,
				.seed = seed,
				.processes = 1 + (uint32_t)(seed % 12),
				.operations = operations,
				.keys = 1 + (uint32_t)(seed % 4),
				.unknown_percent = seed % 4 * 5,
				.fail_percent = 5,
				.loose_percent = seed % 2 * 20};

	return kit_random(&o);
}

static void what_a_correct_set_does_holds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 300; seed++)
		kit_judge(draw(seed, 400), VERDICT_HOLDS, "", "random sets", seed);
	kit_judge(draw(9, 100000), VERDICT_HOLDS, "", "a large random set", 9);
}

/* A linearizable read that has something; the last one. */
static struct operation *some_read(struct history *h)
{
	for (uint32_t i = h->operations_n; i-- > 0;) {
		struct operation *o = &h->operations[i];
		if (o->op == HISTORY_READ && o->outcome == HISTORY_OK && o->count > 1 &&
		    o->level == HISTORY_LINEARIZABLE)
			return o;
	}
	return NULL;
}

static struct operation *add_of(struct history *h, uint32_t key, uint32_t value)
{
	for (uint32_t i = 0; i < h->operations_n; i++) {
		struct operation *o = &h->operations[i];
		if (o->op == HISTORY_ADD && o->key == key && o->value == value)
			return o;
	}
	return NULL;
}

static void each_change_to_a_read_is_found(void **state)
{
	uint32_t lost = 0, changed = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 150; seed++) {
		for (unsigned change = 0; change < 4; change++) {
			struct history *h = draw(seed, 300);
			struct operation *r = some_read(h);
			if (!r) {
				history_free(h);
				continue;
			}
			uint32_t *list = h->listed.p + r->first;
			struct operation *add = add_of(h, r->key, list[0]);
			if (change == 0) {
				list[0] = list[1];
			} else if (change == 1) {
				add->outcome = HISTORY_FAIL;
			} else if (change == 2) {
				list[0] = h->symbols.n - 1;
				add = add_of(h, r->key, list[0]);
				if (add && add->invoked < r->completed) {
					history_free(h);
					continue;
				}
			} else if (add->outcome == HISTORY_OK && add->completed < r->invoked) {
				list[0] = list[--r->count];
				lost++;
			} else {
				history_free(h);
				continue;
			}
			changed++;
			/* Which anomaly depends on which read is looked at first. */
			kit_judge(h, VERDICT_VIOLATED, NULL, "a changed read", seed);
		}
	}
	assert_true(lost > 50 && changed > 300);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_acknowledged_must_be_there),
		cmocka_unit_test(unknown_may_be_there_or_not_failed_must_not),
		cmocka_unit_test(nothing_is_invented_or_there_twice),
		cmocka_unit_test(reads_are_states_one_after_the_other),
		cmocka_unit_test(session_and_stale_reads_may_miss_what_others_did),
		cmocka_unit_test(sets_are_apart_from_one_another),
		cmocka_unit_test(a_value_added_twice_cannot_be_judged),
		cmocka_unit_test(what_a_correct_set_does_holds),
		cmocka_unit_test(each_change_to_a_read_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
