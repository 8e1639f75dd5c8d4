/* The list-append checker: every kind of anomaly by hand, and by chance. */
#include "console/testing/history/graph.h"
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

/* A transaction's steps; R(x) at its invocation, R(x, 1, 2) in its result. */
#define CALL(p, ...) "\n{'type':'invoke','process':" #p ",'op':'txn','value':[" __VA_ARGS__ "]}"
#define LOOSE(p, l, ...)                                                                           \
	"\n{'type':'invoke','process':" #p ",'op':'txn','level':'" l "','value':[" __VA_ARGS__ "]" \
	"}"
#define DONE(p, ...) "\n{'type':'ok','process':" #p ",'value':[" __VA_ARGS__ "]}"
#define A(k, v) "['append','" #k "'," #v "]"
#define R(k) "['r','" #k "',null]"
#define GOT(k, ...) "['r','" #k "',[" #__VA_ARGS__ "]]"
#define FAIL(p) "\n{'type':'fail','process':" #p "}"
#define UNKNOWN(p) "\n{'type':'unknown','process':" #p "}"
#define APPEND(p, k, v) CALL(p, A(k, v)) DONE(p, A(k, v))
#define READ(p, k, ...) CALL(p, R(k)) DONE(p, GOT(k, __VA_ARGS__))

static void holds(const char *text)
{
	kit_expect(text, VERDICT_HOLDS, "");
}

static void violated(const char *anomaly, const char *text)
{
	kit_expect(text, VERDICT_VIOLATED, anomaly);
}

static void one_after_the_other(void **state)
{
	(void)state;
	holds("(append)");
	holds("(append)" APPEND(1, x, 1) READ(2, x, 1) APPEND(1, x, 2) READ(2, x, 1, 2));
	holds("(append)" CALL(1, A(x, 1) "," R(x) "," A(x, 2) "," R(x))
		      DONE(1, A(x, 1) "," GOT(x, 1) "," A(x, 2) "," GOT(x, 1, 2)));
	holds("(append)" APPEND(1, x, 1) READ(2, y));
}

static void elements_come_from_appends_that_were_done(void **state)
{
	(void)state;
	violated("invented", "(append)" READ(1, x, 7));
	violated("invented", "(append)" APPEND(1, y, 7) READ(1, x, 7));
	violated("duplicate elements", "(append)" APPEND(1, x, 7) READ(1, x, 7, 7));
	violated("G1a", "(append)" CALL(1, A(x, 1)) FAIL(1) READ(2, x, 1));
	holds("(append)" CALL(1, A(x, 1)) UNKNOWN(1) READ(2, x) READ(2, x, 1));
	violated("G1b", "(append)" CALL(1, A(x, 1) "," A(x, 2)) READ(2, x, 1)
				DONE(1, A(x, 1) "," A(x, 2)));
}

static void a_transaction_sees_its_own_appends(void **state)
{
	(void)state;
	violated("internal", "(append)" CALL(1, A(x, 1) "," R(x)) DONE(1, A(x, 1) "," GOT(x)));
	violated("internal", "(append)" APPEND(2, x, 7) CALL(1, A(x, 1) "," R(x))
				     DONE(1, A(x, 1) "," GOT(x, 1, 7)));
	violated("internal",
		 "(append)" APPEND(2, x, 7) CALL(1, R(x) "," R(x)) DONE(1, GOT(x) "," GOT(x, 7)));
	violated("internal", "(append)" APPEND(2, x, 7) CALL(1, R(x) "," A(x, 1) "," R(x))
				     DONE(1, GOT(x) "," A(x, 1) "," GOT(x, 7, 1)));
}

static void a_list_has_one_order(void **state)
{
	(void)state;
	violated("incompatible orders",
		 "(append)" APPEND(1, x, 1) APPEND(1, x, 2) READ(2, x, 1, 2) READ(3, x, 2, 1));
	violated("incompatible orders",
		 "(append)" APPEND(1, x, 1) APPEND(1, x, 2) READ(2, x, 1, 2) READ(3, x, 2));
}

#define BOTH(p, k, v, l, w) CALL(p, A(k, v) "," A(l, w))
#define BOTH_DONE(p, k, v, l, w) DONE(p, A(k, v) "," A(l, w))

static void cycles_are_named(void **state)
{
	(void)state;
	violated("G0", "(append)" BOTH(1, x, 1, y, 1) BOTH(2, x, 2, y, 2) BOTH_DONE(1, x, 1, y, 1)
			       BOTH_DONE(2, x, 2, y, 2) READ(3, x, 1, 2) READ(3, y, 2, 1));
	violated("G1c", "(append)" CALL(1, A(x, 1) "," R(y)) CALL(2, A(y, 1) "," R(x))
				DONE(1, A(x, 1) "," GOT(y, 1)) DONE(2, A(y, 1) "," GOT(x, 1)));
	/* Read skew: half of what another did. */
	violated("G-single", "(append)" BOTH(1, x, 1, y, 1) CALL(2, R(x) "," R(y))
				     DONE(2, GOT(x, 1) "," GOT(y)) BOTH_DONE(1, x, 1, y, 1));
	/* Write skew. */
	violated("G2", "(append)" CALL(1, R(x) "," A(y, 1)) CALL(2, R(y) "," A(x, 1))
			       DONE(1, GOT(x) "," A(y, 1)) DONE(2, GOT(y) "," A(x, 1)) READ(3, x, 1)
				       READ(3, y, 1));
	/* The same when nobody reads what came of it. */
	violated("G2", "(append)" CALL(1, R(x) "," A(y, 1)) CALL(2, R(y) "," A(x, 1))
			       DONE(1, GOT(x) "," A(y, 1)) DONE(2, GOT(y) "," A(x, 1)));
	violated("lost update",
		 "(append)" CALL(1, R(x) "," A(x, 1)) CALL(2, R(x) "," A(x, 2))
			 DONE(1, GOT(x) "," A(x, 1)) DONE(2, GOT(x) "," A(x, 2)) READ(3, x, 1, 2));
	violated("lost update", "(append)" CALL(1, R(x) "," A(x, 1)) CALL(2, R(x) "," A(x, 2))
					DONE(1, GOT(x) "," A(x, 1)) DONE(2, GOT(x) "," A(x, 2)));
}

static void time_is_kept(void **state)
{
	(void)state;
	/* A stale read. */
	violated("G-single-realtime", "(append)" APPEND(1, x, 1) READ(2, x) READ(3, x, 1));
	/* An acknowledged append that is gone. */
	violated("G-single-realtime", "(append)" APPEND(1, x, 1) READ(2, x));
	violated("G-single-realtime", "(append)" APPEND(1, x, 1) APPEND(1, x, 2) READ(2, x, 1));
	violated("G0-realtime", "(append)" APPEND(1, x, 1) APPEND(1, x, 2) READ(2, x, 2, 1));
	violated("G1c-realtime", "(append)" READ(2, x, 1) APPEND(1, x, 1));
	holds("(append)" CALL(1, A(x, 1)) READ(2, x) DONE(1, A(x, 1)));
	holds("(append)" CALL(1, A(x, 1)) READ(2, x, 1) DONE(1, A(x, 1)));
	violated("G-single-realtime",
		 "(append)" CALL(1, A(x, 1)) READ(2, x, 1) READ(3, x) DONE(1, A(x, 1)));
	/* What is unknown was begun, all the same. */
	violated("G1c-realtime", "(append)" READ(2, x, 1) CALL(1, A(x, 1)) UNKNOWN(1));
}

static void sessions_are_kept(void **state)
{
	(void)state;
	holds("(append)" APPEND(1, x, 1) LOOSE(2, "session", R(x)) DONE(2, GOT(x)));
	violated("session", "(append)" APPEND(1, x, 1) LOOSE(1, "session", R(x)) DONE(1, GOT(x)));
	violated("session", "(append)" APPEND(2, x, 1) READ(1, x, 1) LOOSE(1, "session", R(x))
				    DONE(1, GOT(x)));
	violated("session", "(append)" APPEND(1, x, 1) APPEND(2, x, 2) LOOSE(1, "session", R(x))
				    DONE(1, GOT(x)) READ(3, x, 1, 2));
	/* What its own process has not seen itself a session may miss, even if it has seen what
	 * came after that. */
	holds("(append)" APPEND(2, x, 1) APPEND(2, y, 1) READ(1, y, 1) LOOSE(1, "session", R(x))
		      DONE(1, GOT(x)) READ(3, x, 1));
	holds("(append)" APPEND(1, x, 1) LOOSE(1, "stale", R(x)) DONE(1, GOT(x)));
	violated("G-single", "(append)" BOTH(1, x, 1, y, 1) BOTH_DONE(1, x, 1, y, 1) LOOSE(
				     1, "stale", R(x) "," R(y)) DONE(1, GOT(x, 1) "," GOT(y)));
}

static void a_transaction_of_unknown_outcome_is_whole_or_not_at_all(void **state)
{
	(void)state;
	violated("G-single", "(append)" BOTH(1, x, 1, y, 1) UNKNOWN(1) CALL(2, R(x) "," R(y))
				     DONE(2, GOT(x, 1) "," GOT(y)));
	holds("(append)" BOTH(1, x, 1, y, 1) UNKNOWN(1) CALL(2, R(x) "," R(y))
		      DONE(2, GOT(x) "," GOT(y)));
}

static void a_cycle_is_told_with_its_reasons(void **state)
{
	struct history *h = kit_history(
		"(append)" APPEND(9, z, 1) CALL(1, R(x) "," A(y, 1)) CALL(2, R(y) "," A(x, 1))
			DONE(1, GOT(x) "," A(y, 1)) DONE(2, GOT(y) "," A(x, 1)) READ(3, x, 1));
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, NULL, &j, NULL), 0);
	assert_non_null(strstr(j.summary, "a cycle of 2 transactions"));
	assert_non_null(strstr(j.explanation, "read \"x\" without 1, which"));
	assert_non_null(strstr(j.explanation, "read \"y\" without 1, which"));
	assert_null(strstr(j.explanation, "process 9"));
	judgement_done(&j);
	history_free(h);
}

static struct history *draw(uint64_t seed, uint32_t operations)
{
	struct kit_options o = {.kind = HISTORY_APPEND,
				.seed = seed,
				.processes = 1 + (uint32_t)(seed % 12),
				.operations = operations,
				.keys = 2 + (uint32_t)(seed % 4),
				.unknown_percent = seed % 4 * 5,
				.fail_percent = 5,
				.loose_percent = seed % 2 * 20};

	return kit_random(&o);
}

static void what_a_correct_database_does_holds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 300; seed++)
		kit_judge(draw(seed, 400), VERDICT_HOLDS, "", "random transactions", seed);
	kit_judge(draw(11, 100000), VERDICT_HOLDS, "", "many random transactions", 11);
}

/* Some read, by an ok transaction that is to be linearizable, of a list with more than one element,
 * whose last one was acknowledged before it began. */
static struct micro *some_read(struct history *h, uint32_t *ret_op)
{
	for (uint32_t i = h->operations_n; i-- > 0;) {
		const struct operation *o = &h->operations[i];
		for (uint32_t k = 0; k < o->count && o->outcome == HISTORY_OK; k++) {
			struct micro *m = &h->micros[o->first + k];
			if (m->append || m->count < 2 || o->level != HISTORY_LINEARIZABLE)
				continue;
			uint32_t last = h->listed.p[m->first + m->count - 1];
			for (uint32_t w = 0; w < i; w++) {
				const struct operation *op = &h->operations[w];
				for (uint32_t s = 0; s < op->count; s++) {
					const struct micro *a = &h->micros[op->first + s];
					if (a->append && a->key == m->key && a->value == last &&
					    op->outcome == HISTORY_OK &&
					    op->completed < o->invoked) {
						*ret_op = w;
						return m;
					}
				}
			}
		}
	}
	return NULL;
}

static void each_change_to_a_read_is_found(void **state)
{
	uint32_t made = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 150; seed++) {
		for (unsigned change = 0; change < 5; change++) {
			struct history *h = draw(seed, 300);
			uint32_t writer, swapped;
			struct micro *m = some_read(h, &writer);
			if (!m) {
				history_free(h);
				continue;
			}
			uint32_t *list = h->listed.p + m->first;
			if (change == 0) {
				m->count--; /* a stale read, or a lost append */
			} else if (change == 1) {
				list[0] = list[1];
			} else if (change == 2) {
				h->operations[writer].outcome = HISTORY_FAIL;
			} else if (change == 3) {
				swapped = list[0];
				list[0] = list[m->count - 1];
				list[m->count - 1] = swapped;
			} else {
				m->count = 0;
			}
			made++;
			kit_judge(h, VERDICT_VIOLATED, NULL, "a changed read", seed * 10 + change);
		}
	}
	assert_true(made > 600);
}

/* --- the graph itself --- */

static void add(struct graph *g, uint32_t from, uint32_t to, uint32_t kind)
{
	assert_int_equal(graph_add(g, &(struct edge){from, to, 0, 0, kind}, NULL), 0);
}

static void the_shortest_cycle_is_found(void **state)
{
	struct graph g;
	struct cycle c;

	(void)state;
	assert_int_equal(graph_init(&g, 10, NULL), 0);
	for (uint32_t i = 0; i < 9; i++)
		add(&g, i, i + 1, EDGE_WW);
	add(&g, 9, 0, EDGE_RW);
	add(&g, 6, 4, EDGE_RW);
	assert_int_equal(graph_seal(&g, NULL), 0);
	graph_cycle(&g, EDGE_WW, &c);
	assert_int_equal(c.n, 0);
	graph_cycle(&g, EDGE_WW | EDGE_RW, &c);
	assert_int_equal(c.n, 3);
	for (uint32_t i = 0; i < c.n; i++)
		assert_int_equal(c.edges[i].to, c.edges[(i + 1) % c.n].from);
	graph_cycle_with_one(&g, EDGE_WW, EDGE_RW, &c);
	assert_int_equal(c.n, 3);
	assert_int_equal(c.edges[0].from, 6);
	graph_done(&g);
}

static void a_cycle_with_one_edge_has_no_second_one(void **state)
{
	struct graph g;
	struct cycle c;

	(void)state;
	assert_int_equal(graph_init(&g, 4, NULL), 0);
	add(&g, 0, 1, EDGE_RW);
	add(&g, 1, 2, EDGE_WW);
	add(&g, 2, 3, EDGE_RW);
	add(&g, 3, 0, EDGE_WW);
	assert_int_equal(graph_seal(&g, NULL), 0);
	graph_cycle_with_one(&g, EDGE_WW, EDGE_RW, &c);
	assert_int_equal(c.n, 0);
	graph_cycle(&g, EDGE_WW | EDGE_RW, &c);
	assert_int_equal(c.n, 4);
	graph_done(&g);
}

static void a_long_cycle_is_cut(void **state)
{
	struct graph g;
	struct cycle c;

	(void)state;
	assert_int_equal(graph_init(&g, 5000, NULL), 0);
	for (uint32_t i = 0; i < 5000; i++)
		add(&g, i, (i + 1) % 5000, EDGE_WW);
	assert_int_equal(graph_seal(&g, NULL), 0);
	graph_cycle(&g, EDGE_WW, &c);
	assert_int_equal(c.n, CYCLE_MAX + 1);
	assert_int_equal(c.edges[CYCLE_MAX - 1].to, c.edges[0].from + CYCLE_MAX);
	graph_done(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_after_the_other),
		cmocka_unit_test(elements_come_from_appends_that_were_done),
		cmocka_unit_test(a_transaction_sees_its_own_appends),
		cmocka_unit_test(a_list_has_one_order),
		cmocka_unit_test(cycles_are_named),
		cmocka_unit_test(time_is_kept),
		cmocka_unit_test(sessions_are_kept),
		cmocka_unit_test(a_transaction_of_unknown_outcome_is_whole_or_not_at_all),
		cmocka_unit_test(a_cycle_is_told_with_its_reasons),
		cmocka_unit_test(what_a_correct_database_does_holds),
		cmocka_unit_test(each_change_to_a_read_is_found),
		cmocka_unit_test(the_shortest_cycle_is_found),
		cmocka_unit_test(a_cycle_with_one_edge_has_no_second_one),
		cmocka_unit_test(a_long_cycle_is_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
