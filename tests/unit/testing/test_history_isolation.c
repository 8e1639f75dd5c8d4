/* The list-append checker at each isolation level: anomalies by hand, and histories of a model. */
#include "common/prng.h"
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#define A(k, v) "['append','" #k "'," #v "]"
#define R(k, ...) "['r','" #k "',[" #__VA_ARGS__ "]]"
#define AND(k, ...) "['r+','" #k "',[" #__VA_ARGS__ "]]"
#define LOCK(k, ...) "['r-lock','" #k "',[" #__VA_ARGS__ "]]"
#define CALL(p, steps) "\n{'type':'invoke','process':" #p ",'op':'txn','value':[" steps "]}"
#define DONE(p, steps) "\n{'type':'ok','process':" #p ",'value':[" steps "]}"
#define END(p, type) "\n{'type':'" type "','process':" #p "}"
#define ALONE(steps) CALL(0, steps) DONE(0, steps)
#define BOTH(a, b) CALL(1, a) CALL(2, b) DONE(1, a) DONE(2, b)
#define HEAD(level) "{'history':'append','version':1,'isolation':'" level "'}"
/* x and y exist; all other rows are absent. */
#define ROWS ALONE(A(x, 0) "," A(y, 0) "," R(x, 0))

/* The anomaly at each level; "": none. */
static void expect(const char *committed, const char *repeatable, const char *serializable,
		   const char *events)
{
	const char *anomalies[] = {NULL, committed, repeatable, serializable};
	char text[4096];

	for (unsigned i = HISTORY_READ_COMMITTED; i <= HISTORY_SERIALIZABLE; i++) {
		snprintf(text, sizeof text, HEAD("%s") ROWS "%s", history_isolation_name(i),
			 events);
		kit_expect(text, anomalies[i][0] ? VERDICT_VIOLATED : VERDICT_HOLDS, anomalies[i]);
	}
}

static void always(const char *anomaly, const char *events)
{
	expect(anomaly, anomaly, anomaly, events);
}

static void no_level_has_dirty_reads_or_writes(void **state)
{
	(void)state;
	always("G0", BOTH(A(x, 1) "," A(y, 1), A(x, 2) "," A(y, 2))
			     ALONE(R(x, 0, 1, 2) "," R(y, 0, 2, 1)));
	always("G1a", CALL(1, A(x, 1)) END(1, "fail") ALONE(R(x, 0, 1)));
	always("G1b", BOTH(A(x, 1) "," A(x, 2), R(x, 0, 1)));
	always("G1c", BOTH(A(x, 1) "," R(y, 0, 2), A(y, 2) "," R(x, 0, 1)));
}

static void every_level_sees_earlier_commits_and_own_writes(void **state)
{
	(void)state;
	always("G-single-realtime", ALONE(A(x, 1)) ALONE(R(x, 0)));
	always("internal", ALONE(A(x, 1) "," R(x, 0)));
	always("G-single", BOTH(A(x, 1) "," A(y, 1), R(x, 0, 1) "," R(y, 0)));
	always("G-single", BOTH(A(x, 1) "," A(y, 1), R(x, 0) "," AND(y, 0, 1)));
	always("G-single", BOTH(A(x, 1) "," A(y, 1), A(x, 2) "," R(y, 0)) ALONE(R(x, 0, 1, 2)));
}

static void a_statement_or_first_read_sees_the_latest_commits(void **state)
{
	(void)state;
/* The append to x ends with event 5. */
#define MISSED(first, sent_after) \
	CALL(1, first "," R(x)) ALONE(A(x, 1)) DONE(1, first ",['r','x',[0]," #sent_after "]")
	always("", MISSED(R(y, 0), 4));
	expect("G-single-realtime", "", "", MISSED(R(y, 0), 5));
	expect("G-single-realtime", "G-single-realtime", "", MISSED(A(y, 1), 5));
}

static void a_snapshot_has_no_read_skew_or_phantoms(void **state)
{
	(void)state;
	expect("", "G-single", "internal", BOTH(A(x, 1), R(x, 0) "," R(x, 0, 1)));
	expect("", "G-single", "internal", BOTH(A(p, 1), R(p) "," R(p, 1)));
	expect("", "G-single", "G-single", BOTH(A(x, 1) "," A(y, 1), R(x, 0) "," R(y, 0, 1)));
}

static void blind_writes_and_locking_reads_bypass_the_snapshot(void **state)
{
	(void)state;
	expect("", "", "G-single",
	       BOTH(A(x, 1) "," A(y, 1), R(x, 0) "," A(y, 2) "," R(y, 0, 1, 2)));
	expect("G-single", "", "internal", BOTH(A(x, 1), R(x, 0) "," LOCK(x, 0, 1) "," R(x, 0)));
}

static void only_read_committed_loses_updates(void **state)
{
	(void)state;
	expect("", "lost update", "lost update", BOTH(R(x, 0) "," A(x, 1), R(x, 0) "," A(x, 2)));
	expect("", "G-single", "G-single", BOTH(A(x, 1), R(x, 0) "," A(x, 2)) ALONE(R(x, 0, 1, 2)));
	always("lost update", BOTH(LOCK(x, 0) "," A(x, 1), LOCK(x, 0) "," A(x, 2)));
}

static void locks_or_serializable_prevent_write_skew(void **state)
{
	(void)state;
	expect("", "", "G2", BOTH(R(x, 0) "," A(y, 1), R(y, 0) "," A(x, 2)));
	expect("", "", "G2", BOTH(R(p) "," AND(q) "," A(p, 1), R(p) "," AND(q) "," A(q, 2)));
	expect("", "G2", "G2", BOTH(LOCK(p) "," A(q, 1), LOCK(q) "," A(p, 2)));
	always("G2", BOTH(LOCK(x, 0) "," A(y, 1), LOCK(y, 0) "," A(x, 2)));
}

static void an_unknown_outcome_may_commit_late_but_not_in_part(void **state)
{
	(void)state;
#define UNKNOWN CALL(1, A(x, 1) "," A(y, 1)) END(1, "unknown")
	always("", UNKNOWN ALONE(R(x, 0)));
	always("", UNKNOWN ALONE(R(x, 0)) ALONE(R(x, 0, 1)));
	always("G-single", UNKNOWN ALONE(R(x, 0, 1) "," R(y, 0)));
}

static void a_history_without_evidence_is_undecided(void **state)
{
	(void)state;
	kit_expect(HEAD("serializable") ALONE(R(x)) ALONE(A(x, 1)), VERDICT_UNDECIDED, "");
}

static void a_cycle_names_transactions_and_not_their_steps(void **state)
{
	struct history *h =
		kit_history(HEAD("read-committed") BOTH(A(x, 1) "," A(y, 2), LOCK(x, 1) "," R(y)));
	struct judgement j;

	(void)state;
	assert_int_equal(history_judge(h, NULL, &j, NULL), 0);
	assert_non_null(strstr(j.summary, "a cycle of 2 transactions"));
	assert_non_null(strstr(j.explanation, "locks \"x\" = [1], reads \"y\" = []"));
	assert_non_null(strstr(j.explanation, "T1 read \"y\" without 2, which T2 appended"));
	judgement_done(&j);
	history_free(h);
}

/* --- a multi-version database that aborts a transaction where a real one would wait --- */

enum { KEYS = 5, SESSIONS = 4, STEPS = 4, TICKS = 600, SEEDS = 200 };

struct session {
	bool open, has_snapshot, read[KEYS];
	uint32_t step;
	size_t snapshot[KEYS], written[KEYS];
	struct history_micro steps[STEPS];
	struct history_value lists[STEPS][TICKS];
};

struct model {
	enum history_isolation level;
	struct prng random;
	struct history *history;
	int64_t last_value;
	struct history_value rows[KEYS][TICKS]; /* committed elements, then the lock holder's */
	size_t committed[KEYS];
	const struct session *holder[KEYS];
	struct session sessions[SESSIONS];
};

static void begin(struct model *m, uint32_t id)
{
	struct session *s = &m->sessions[id];
	struct history_call call = {.op = HISTORY_TXN, .micros = s->steps, .micros_n = STEPS};

	*s = (struct session){.open = true};
	for (struct history_micro *step = s->steps; step < s->steps + STEPS; step++) {
		step->key = history_int(prng_below(&m->random, KEYS));
		step->value = history_int(++m->last_value);
		step->append = prng_chance(&m->random, 35);
		if (!step->append && prng_chance(&m->random, 20))
			step->mode = HISTORY_LOCKING;
	}
	assert_int_equal(history_invoke(m->history, id, &call, NULL), 0);
}

/* Returns false on a conflict. */
static bool run_step(struct model *m, struct session *s)
{
	struct history_value *list = s->lists[s->step];
	struct history_micro *step = &s->steps[s->step++];
	int64_t k = step->key.i;
	bool weakest = m->level == HISTORY_READ_COMMITTED;
	bool locks =
		step->append || step->mode == HISTORY_LOCKING || m->level == HISTORY_SERIALIZABLE;

	step->sent_after = m->history->events.n;
	if (locks && m->holder[k] && m->holder[k] != s)
		return false;
	if (locks && (step->append || m->committed[k] || !weakest))
		m->holder[k] = s;
	if (step->append) {
		m->rows[k][m->committed[k] + s->written[k]++] = step->value;
		return weakest || !s->read[k] || s->snapshot[k] == m->committed[k];
	}
	if (!locks && (weakest || !s->has_snapshot)) {
		memcpy(s->snapshot, m->committed, sizeof s->snapshot);
		s->has_snapshot = true;
	}
	bool latest = locks || s->written[k];
	step->list_n = latest ? m->committed[k] + s->written[k] : s->snapshot[k];
	step->list = memcpy(list, m->rows[k], step->list_n * sizeof *list);
	s->read[k] = !latest && step->list_n > 0;
	return true;
}

static void end(struct model *m, uint32_t id, enum history_outcome outcome)
{
	struct session *s = &m->sessions[id];
	struct history_result result = {.micros = s->steps, .micros_n = STEPS};

	for (size_t k = 0; k < KEYS; k++) {
		if (outcome == HISTORY_OK)
			m->committed[k] += s->written[k];
		if (m->holder[k] == s)
			m->holder[k] = NULL;
	}
	s->open = false;
	if (prng_chance(&m->random, 10))
		outcome = HISTORY_UNKNOWN;
	assert_int_equal(history_complete(m->history, id, outcome, &result, NULL), 0);
}

static bool violates(enum history_isolation actual, enum history_isolation claimed, uint64_t seed)
{
	static struct model m;
	struct history_options o = {.kind = HISTORY_APPEND, .isolation = claimed};
	struct judgement j;

	m = (struct model){.level = actual, .random = {seed}};
	assert_int_equal(history_new(&m.history, &o, NULL), 0);
	for (unsigned tick = 0; tick < TICKS; tick++) {
		uint32_t id = prng_below(&m.random, SESSIONS);
		if (!m.sessions[id].open)
			begin(&m, id);
		else if (m.sessions[id].step == STEPS)
			end(&m, id, HISTORY_OK);
		else if (!run_step(&m, &m.sessions[id]))
			end(&m, id, HISTORY_FAIL);
	}
	assert_int_equal(history_judge(m.history, NULL, &j, NULL), 0);
	if (actual == claimed && j.verdict != VERDICT_HOLDS)
		fail_msg("%s, seed %" PRIu64 ": %s\n%s", history_isolation_name(actual), seed,
			 j.summary, j.explanation);
	judgement_done(&j);
	history_free(m.history);
	return j.verdict == VERDICT_VIOLATED;
}

static void a_model_passes_at_its_level_and_fails_at_stronger_ones(void **state)
{
	(void)state;
	for (unsigned actual = HISTORY_READ_COMMITTED; actual <= HISTORY_SERIALIZABLE; actual++) {
		for (unsigned claimed = actual; claimed <= HISTORY_SERIALIZABLE; claimed++) {
			unsigned found = 0;
			for (uint64_t seed = 0; seed < SEEDS; seed++)
				found += violates(actual, claimed, seed);
			if (claimed > actual)
				assert_in_range(found, SEEDS / 2, SEEDS);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_level_has_dirty_reads_or_writes),
		cmocka_unit_test(every_level_sees_earlier_commits_and_own_writes),
		cmocka_unit_test(a_statement_or_first_read_sees_the_latest_commits),
		cmocka_unit_test(a_snapshot_has_no_read_skew_or_phantoms),
		cmocka_unit_test(blind_writes_and_locking_reads_bypass_the_snapshot),
		cmocka_unit_test(only_read_committed_loses_updates),
		cmocka_unit_test(locks_or_serializable_prevent_write_skew),
		cmocka_unit_test(an_unknown_outcome_may_commit_late_but_not_in_part),
		cmocka_unit_test(a_history_without_evidence_is_undecided),
		cmocka_unit_test(a_cycle_names_transactions_and_not_their_steps),
		cmocka_unit_test(a_model_passes_at_its_level_and_fails_at_stronger_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
