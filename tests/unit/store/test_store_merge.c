/* Offline writes in a replica's branch, and their merge at a leader.
 *
 * DROVER_SEED=n repeats a random round, and DROVER_SHOW=1 prints the statements. */
#include "agent/store/merge/branch.h"
#include "agent/store/merge/keys.h"
#include "agent/store/merge/merge.h"
#include "common/clock.h"
#include "common/proto/merge.h"
#include "common/proto/outcome.h"
#include "common/proto/privileges.h"
#include "tests/unit/kits/merge_stories.h"
#include "tests/unit/kits/store_random.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ROUNDS (getenv("THOROUGH") ? 150 : 30)
#define DAY_US (24 * 3600 * UINT64_C(1000000))
#define REASONS                                                                                  \
	"SELECT ifnull(group_concat(reason), '') FROM \"" MERGE_CONFLICTS "\" WHERE detail NOT " \
	"NULL"
#define LOSERS                                                                               \
	"SELECT group_concat(iif(loser = 'cluster', loser, reason)) FROM \"" MERGE_CONFLICTS \
	"\" WHERE detail NOT NULL"

struct till {
	uint32_t node;
	struct branch *branch;
	struct buf queue;
	uint64_t last;
};

static struct rig g;
static struct till one, two;
static uint64_t entry_bytes, behind_us;
static bool marks_assignments;
static uint64_t forwarded; /* not 0: requests are forwarded ones with this client */

static uint32_t all_privileges(const struct store_request *r, struct slice user,
			       const struct slice *table)
{
	(void)r;
	(void)user;
	(void)table;
	return PRIVILEGES_OF_SQL;
}

static void tune(struct store_options *o)
{
	o->entry_bytes_max = entry_bytes ? entry_bytes : o->entry_bytes_max;
}

static int set_up(void **state)
{
	(void)state;
	rig_open(&g, tune);
	g.now_us = clock_wall_us() - 1000000 - behind_us;
	g.request.privileges_of = all_privileges;
	store_set_merges(g.leader, true, true);
	rig_must(&g, "CREATE TABLE first(id INTEGER PRIMARY KEY, a)");
	one = (struct till){.node = 4};
	two = (struct till){.node = 5};
	buf_init(&one.queue, SIZE_MAX);
	buf_init(&two.queue, SIZE_MAX);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	branch_free(one.branch);
	branch_free(two.branch);
	buf_done(&one.queue);
	buf_done(&two.queue);
	rig_same(&g);
	assert_true(rig_sound(g.leader_dir, RIG_NS));
	rig_close(&g);
	entry_bytes = behind_us = 0;
	marks_assignments = false;
	return 0;
}

/* Puts the till's queue on top of what the follower has now. */
static void cut_off(struct till *t)
{
	struct branch_options o = {.store = g.o,
				   .ns = RIG_NS,
				   .queue = 100 + t->node,
				   .node = t->node,
				   .node_name = "till",
				   .marks_assignments = marks_assignments,
				   .privileges_of = all_privileges};
	struct err e;

	o.store.merge_format_2 |= marks_assignments;
	if (store_flush(g.follower, RIG_NS, &e) || (!t->branch && branch_new(&t->branch, &o, &e)) ||
	    branch_rebase(t->branch, g.follower_dir, buf_slice(&t->queue), &e))
		fail_msg("rebase: %s", e.text);
}

/* Runs the text at a till, or at the cluster if that is NULL. */
static int run_at(struct till *t, const char *text)
{
	rig_prepare_one(&g, text, NULL, 0);
	g.sql.client = g.sql.sequence = forwarded;
	g.sql.flags |= SQL_OFFLINE;
	if (!t)
		return rig_execute(&g);
	const struct branch_write write = {.allowed = true,
					   .head = {.number = t->last + 1,
						    .flags = forwarded ? QUEUED_FORWARDED : 0,
						    .privileges = PRIVILEGES_OF_SQL,
						    .user = slice_str("u")},
					   .queue = &t->queue,
					   .queue_bytes_max = SIZE_MAX};

	g.request.sql = &g.sql;
	g.request.results_n = 0;
	buf_clear(&g.request.results);
	t->last += branch_run(t->branch, &g.request, &write) == BRANCH_QUEUED;
	return g.request.status;
}

static void must(struct till *t, const char *text)
{
	if (run_at(t, text))
		fail_msg("%s: %s", text, g.request.err.text);
}

/* The cluster's clock catches up with that of the tills. */
static void later(void)
{
	usleep(1000);
	g.now_us = g.now_us > clock_wall_us() ? g.now_us : clock_wall_us();
	usleep(1000);
}

static int ask(const struct value *params, uint32_t n)
{
	rig_prepare_one(&g, MERGE_STATEMENT, params, n);
	return rig_execute(&g);
}

/* Returns the number of requests. `wall_us` is what the till's clock shows. */
static unsigned merge_at(struct till *t, uint64_t wall_us)
{
	const struct value params[] = {
		value_int(MERGE_QUEUE),		 value_int(t->node), value_text(slice_str("till")),
		value_int(100 + t->node),	 value_int(RIG_NS),  value_int((int64_t)wall_us),
		value_blob(buf_slice(&t->queue))};
	unsigned requests = 0;

	for (int64_t position = -1; position < (int64_t)t->last; requests++) {
		if (ask(params, MERGE_PARAMS_MAX))
			fail_msg("merge: %s", g.request.err.text);
		assert_true(rig_result(&g, 0).changes > position);
		position = rig_result(&g, 0).changes;
	}
	return requests;
}

static unsigned merge(struct till *t)
{
	later();
	return merge_at(t, g.now_us);
}

static void set_policy(const char *table, const char *column, const char *policy)
{
	const struct value params[] = {value_int(MERGE_POLICY), value_text(slice_str(table)),
				       value_text(slice_str(column)),
				       value_text(slice_str(policy))};

	assert_int_equal(ask(params, 4), 0);
}

/* The caller frees it. */
static char *text_at(struct till *t, const char *query)
{
	must(t, query);
	struct value v = rig_value(&g);
	return v.type == VALUE_TEXT ? strndup((const char *)v.s.p, v.s.n) : strdup("");
}

#define SHOWS(query, expected)                        \
	do {                                          \
		char *shown = text_at(NULL, query);   \
		assert_string_equal(shown, expected); \
		free(shown);                          \
	} while (0)

#define ROWS "SELECT group_concat(id || ':' || a || ':' || b, ' ') FROM t"

static void make_rows(const char *options)
{
	char text[200];

	snprintf(text, sizeof text,
		 "CREATE TABLE t(id INTEGER PRIMARY KEY, a INT, b INT)%s;"
		 "INSERT INTO t VALUES(1, 10, 10), (2, 20, 20)",
		 options);
	must(NULL, text);
}

static void a_queue_is_merged_once(void **state)
{
	(void)state;
	make_rows("");
	set_policy("t", "a", "ADD");
	cut_off(&one);
	must(&one, "UPDATE t SET a = a + 1");
	merge(&one);
	must(&one, "UPDATE t SET a = a + 2");
	merge(&one);
	merge(&one);
	SHOWS(ROWS, "1:13:10 2:23:20");
	SHOWS(REASONS, "");
}

static void a_primary_key_may_repeat_a_column(void **state)
{
	(void)state;
	must(NULL, "CREATE TABLE t(id, a, b, PRIMARY KEY(id, id, a));"
		   "INSERT INTO t VALUES(1, 1, 0), (1, 2, 0)");
	cut_off(&one);
	must(&one, "UPDATE t SET b = 5 WHERE a = 2");
	merge(&one);
	SHOWS(ROWS, "1:1:0 1:2:5");
	SHOWS(REASONS, "");
}

static void an_executed_conflict_is_not_retried(void **state)
{
	const struct value retry[] = {value_int(MERGE_RETRY), value_int(1), value_null()};

	(void)state;
	make_rows("");
	cut_off(&one);
	forwarded = 1;
	must(NULL, "INSERT INTO t(a, b) VALUES(3, 3)");
	must(&one, "INSERT INTO t(a, b) VALUES(3, 3)");
	forwarded = 0;
	must(NULL, "UPDATE t SET a = 4 WHERE id = 3");
	merge(&one);
	assert_int_equal(ask(retry, 3), ERR_SQL);
	assert_non_null(strstr(g.request.err.text, "in the data already"));
	SHOWS(REASONS, "executed");
}

/* Merges two additions, and then puts the till back to the time between them. */
static void merge_and_rewind(void)
{
	make_rows("");
	set_policy("t", "a", "ADD");
	cut_off(&one);
	must(&one, "UPDATE t SET a = a + 1");
	size_t len = one.queue.len;
	must(&one, "UPDATE t SET a = a + 100");
	merge(&one);
	buf_cut(&one.queue, len);
	one.last = 1;
	cut_off(&one);
}

static void a_copy_of_any_age_is_merged_once(void **state)
{
	(void)state;
	merge_and_rewind();
	must(&one, "UPDATE t SET a = a + 100");
	must(&one, "UPDATE t SET a = a + 1000");
	for (int i = 0; i < 2; i++) {
		g.now_us += 400 * DAY_US;
		merge(&one);
		SHOWS(ROWS, "1:1211:10 2:1221:20");
	}
	SHOWS(REASONS, "");
}

static void a_position_without_checksums_lists_a_reused_number(void **state)
{
	(void)state;
	store_set_merges(g.leader, true, false);
	merge_and_rewind();
	usleep(600000);
	must(&one, "UPDATE t SET a = a + 100");
	store_set_merges(g.leader, true, true);
	must(&one, "UPDATE t SET a = a + 1000");
	merge(&one);
	merge(&one);
	SHOWS(ROWS, "1:1111:10 2:1121:20");
	SHOWS(REASONS, "unknown");
	SHOWS("SELECT last || '' FROM `" MERGE_POSITIONS "` WHERE sums IS NULL", "2");
}

static void nothing_is_merged_after_a_gap(void **state)
{
	(void)state;
	make_rows("");
	cut_off(&one);
	one.last = 1;
	must(&one, "UPDATE t SET a = 0");
	one.last = 0;
	merge(&one);
	assert_int_equal(rig_result(&g, 0).changes, 0);
	SHOWS(ROWS, "1:10:10 2:20:20");
}

static void additions_of_all_sides_count(void **state)
{
	(void)state;
	make_rows(" WITHOUT ROWID");
	set_policy("t", "a", "ADD");
	cut_off(&one);
	cut_off(&two);
	must(&one, "UPDATE t SET a = a - 1 WHERE id = 1");
	must(&two, "UPDATE t SET a = a - 1 WHERE id = 1");
	must(NULL, "UPDATE t SET a = a + 100, b = 0 WHERE id = 1");
	merge(&two);
	merge(&one);
	SHOWS(ROWS, "1:108:0 2:20:20");
	SHOWS(REASONS, "");
}

static void the_later_write_wins_in_either_order_of_merging(void **state)
{
	(void)state;
	make_rows("");
	cut_off(&one);
	cut_off(&two);
	must(&one, "UPDATE t SET a = 1 WHERE id = 1");
	later();
	must(&two, "UPDATE t SET a = 2 WHERE id = 1");
	must(&two, "UPDATE t SET a = 3 WHERE id = 2");
	later();
	must(&one, "UPDATE t SET a = 4 WHERE id = 2");
	merge(&one);
	merge(&two);
	SHOWS(ROWS, "1:2:10 2:4:20");
	SHOWS("SELECT group_concat(loser || (cluster ->> 'a') || (offline ->> 'a'), ' ') FROM "
	      "\"" MERGE_CONFLICTS "\"",
	      "cluster12 offline43");
}

static void a_clock_that_runs_ahead_does_not_win(void **state)
{
	tear_down(state);
	behind_us = 400 * DAY_US;
	set_up(state);
	make_rows("");
	cut_off(&one);
	must(&one, "UPDATE t SET a = 1 WHERE id = 1");
	/* By the till's own clock, an hour passes until the merge. */
	g.now_us += DAY_US / 48;
	must(NULL, "UPDATE t SET a = 2 WHERE id = 1");
	g.now_us += DAY_US / 48;
	merge_at(&one, clock_wall_us() + DAY_US / 24);
	SHOWS(ROWS, "1:2:10 2:20:20");
	SHOWS(REASONS, "overwritten");
}

static void a_write_whose_version_has_expired_is_not_overwritten(void **state)
{
	tear_down(state);
	behind_us = 40 * DAY_US;
	set_up(state);
	make_rows("");
	cut_off(&one);
	must(NULL, "UPDATE t SET a = 2 WHERE id = 1");
	later();
	must(NULL, "UPDATE t SET b = 0 WHERE id = 2");
	later();
	must(&one, "UPDATE t SET a = 1 WHERE id = 1");
	merge(&one);
	SHOWS(ROWS, "1:2:10 2:20:0");
	SHOWS(REASONS, "changed");
}

static void a_trigger_does_not_assign_the_columns_of_its_statement(void **state)
{
	(void)state;
	marks_assignments = true;
	make_rows("");
	must(NULL, "ALTER TABLE t ADD c; CREATE TRIGGER g AFTER UPDATE OF a ON t BEGIN UPDATE t "
		   "SET b = 0 WHERE id = 2; END");
	cut_off(&one);
	must(NULL, "UPDATE t SET a = 5 WHERE id = 2");
	later();
	must(&one, "UPDATE t SET a = 1 WHERE id = 1");
	merge(&one);
	SHOWS(ROWS, "1:1:10 2:5:0");
}

static void a_reused_rowid_is_another_row(void **state)
{
	(void)state;
	make_rows("");
	must(NULL, "CREATE TABLE c(t REFERENCES t)");
	cut_off(&one);
	must(&one, "INSERT INTO c VALUES(1)");
	must(&one, "INSERT INTO c VALUES(2)");
	must(NULL, "DELETE FROM t WHERE id = 2");
	must(NULL, "INSERT INTO t(a, b) VALUES(20, 7)");
	later();
	must(&one, "UPDATE t SET a = 0 WHERE id = 2");
	must(&one, "UPDATE t SET a = 1 WHERE id = 2");
	merge(&one);
	SHOWS(ROWS, "1:10:10 2:20:7");
	SHOWS("SELECT group_concat(t) FROM c", "1");
	SHOWS(REASONS, "deleted,deleted,dependent");
}

static void a_conflict_takes_its_dependents_and_no_others(void **state)
{
	(void)state;
	must(NULL, "CREATE TABLE p(id INTEGER PRIMARY KEY, name UNIQUE, seen);"
		   "CREATE TABLE c(id INTEGER PRIMARY KEY, p REFERENCES p);"
		   "INSERT INTO p VALUES(1, 'ann', 0), (2, 'bob', 0)");
	cut_off(&one);
	must(&one, "UPDATE p SET seen = 1 WHERE id = 2; INSERT INTO p VALUES(4, 'eve', 0)");
	must(&one, "INSERT INTO c(p) VALUES(4)");
	must(&one, "UPDATE p SET name = 'rob' WHERE id = 2");
	must(&one, "UPDATE p SET seen = seen + 1 WHERE id = 2");
	must(&one, "INSERT INTO p(name, seen) VALUES('joe', 0)");
	must(NULL, "INSERT INTO p VALUES(3, 'eve', 0)");
	merge(&one);
	SHOWS("SELECT group_concat(name || seen) || (SELECT count(*) FROM c) FROM p",
	      "ann0,rob0,eve0,joe00");
	SHOWS(REASONS, "constraint,dependent,dependent");
}

static void foreign_keys_hold_in_both_directions(void **state)
{
	(void)state;
	must(NULL, "CREATE TABLE p(id INTEGER PRIMARY KEY);"
		   "CREATE TABLE c(_rowid_, p REFERENCES p);"
		   "INSERT INTO p VALUES(1), (2)");
	cut_off(&one);
	must(&one, "INSERT INTO c(p) VALUES(1)");
	must(&one, "DELETE FROM p WHERE id = 2");
	must(NULL, "DELETE FROM p WHERE id = 1; INSERT INTO c(p) VALUES(2)");
	merge(&one);
	SHOWS("SELECT group_concat(p) || (SELECT group_concat(id) FROM p) FROM c", "22");
	SHOWS(REASONS, "deleted,constraint");
}

static void conflicts_that_fill_an_entry_continue_in_the_next(void **state)
{
	tear_down(state);
	entry_bytes = 64 << 10;
	set_up(state);
	must(NULL, "CREATE TABLE t(id INTEGER PRIMARY KEY, a)");
	cut_off(&one);
	for (unsigned i = 0; i < 20; i++)
		must(&one, "INSERT INTO t(a) VALUES(zeroblob(15000))");
	assert_int_equal(run_at(&one, "INSERT INTO t(a) VALUES(zeroblob(17000))"), ERR_LIMIT);
	must(NULL, "DROP TABLE t");
	assert_true(merge(&one) > 5);
	SHOWS("SELECT count(DISTINCT id) || '' FROM \"" MERGE_CONFLICTS "\"", "20");
}

static void ranges_of_keys_are_disjoint(void **state)
{
	static const int64_t used[] = {
		0,	    1,		4999999999, 5000000000,	 5040000000,
		5049999999, 5050000000, 9999999999, 10000000000, 123456789012345};

	(void)state;
	for (size_t i = 0; i < sizeof used / sizeof used[0]; i++) {
		for (uint32_t node = 0; node <= KEYS_NODE_MAX; node++) {
			int64_t key = keys_counter(used[i], node) + 1;
			assert_true(key > used[i]);
			for (uint32_t other = 1; other <= KEYS_NODE_MAX; other++)
				assert_int_equal(keys_are_from(key, other), other == node);
		}
	}
	assert_int_equal(keys_counter(2147483647, 0), 2147483647);
}

/* --- stories --- */

static void tell_step(const char *step, uint64_t client)
{
	char restore[200];

	later();
	snprintf(restore, sizeof restore,
		 "c CREATE TABLE `" MERGE_RESTORES "` AS SELECT %" PRIu64
		 " restored_us, 0 unknown_us",
		 g.now_us);
	step = step[0] == 'r' ? restore : step;
	forwarded = strchr("f?", step[0]) ? client : 0;
	if (forwarded || step[0] == 'c')
		must(NULL, step[0] == '?' ? OUTCOME_LOOKUP : step + 1);
	later();
	if (step[0] != 'c')
		must(step[0] == '2' ? &two : &one, step + 1);
	g.sql.client = g.sql.sequence = forwarded = 0;
}

static void tell_story(const struct story *s)
{
	char text[400];

	snprintf(text, sizeof text,
		 "CREATE TABLE t%s; CREATE TABLE child(t REFERENCES t);"
		 "INSERT INTO t(id, a, b) VALUES(1, 10, 10), (2, 20, 20)",
		 s->columns);
	must(NULL, text);
	set_policy("t", "a", s->policy);
	cut_off(&one);
	cut_off(&two);
	for (unsigned i = 0; s->steps[i]; i++)
		tell_step(s->steps[i], i + 1);
	merge(&one);
	merge(&two);

	char *rows = text_at(NULL, ROWS), *conflicts = text_at(NULL, LOSERS);
	if (strcmp(rows, s->rows) != 0 || strcmp(conflicts, s->conflicts) != 0)
		fail_msg("%s: rows '%s', conflicts '%s'", s->name, rows, conflicts);
	free(rows);
	free(conflicts);
}

static void stories_end_as_the_manual_says(void **state)
{
	for (size_t i = 0; i < sizeof stories / sizeof *stories; i++) {
		tear_down(state);
		set_up(state);
		marks_assignments = true;
		tell_story(&stories[i]);
	}
}

/* --- random statements on random schemas --- */

/* For each table, a query of its sorted rows. */
#define QUERIES                                                                                    \
	"SELECT ifnull('SELECT ' || group_concat(printf('(SELECT %Q || ifnull(group_concat(r, "    \
	"char(10)), '''') FROM (SELECT %s AS r FROM \"%w\" ORDER BY 1))', char(10) || t.name || "  \
	"char(10), (SELECT group_concat(printf('substr(quote(\"%w\"), -99)', name), ' || '','' "   \
	"|| ') FROM "                                                                              \
	"pragma_table_xinfo(t.name)), t.name), ' || '), 'SELECT 1') FROM (SELECT name FROM "       \
	"pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT GLOB 'sqlite_*' " \
	"AND name NOT GLOB 'drover_*' AND name NOT GLOB '* @ drover' ORDER BY 1) t"

static void run_some(struct random_sql *r, struct till *t, unsigned n)
{
	struct buf sql;

	buf_init(&sql, SIZE_MAX);
	for (unsigned i = 0; i < n; i++) {
		buf_clear(&sql);
		bool defines = random_statement(r, &sql);
		int status = run_at(t, buf_str(&sql));
		if (getenv("DROVER_SHOW"))
			printf("%s %s -- %s\n", t ? "till" : "cluster", buf_str(&sql),
			       status ? g.request.err.text : "ok");
		if (defines && !t)
			random_learn(r, g.leader, RIG_NS);
	}
	buf_done(&sql);
}

/* Returns whether the merge had conflicts. */
static bool play(uint64_t seed, bool concurrently)
{
	struct random_sql r = {.state = seed};

	sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, (int)seed, NULL);
	random_learn(&r, g.leader, RIG_NS);
	run_some(&r, NULL, 80);
	/* ADD COLUMN can leave rows without a parent, and a change of such a row may conflict. */
	concurrently |=
		run_at(NULL, "SELECT count(*) FROM pragma_foreign_key_check") || rig_value(&g).i;
	must(NULL, "CREATE TABLE last(id INTEGER PRIMARY KEY, a)");
	cut_off(&one);
	must(&one, "INSERT INTO last(a) VALUES(1)");
	run_some(&r, &one, 80);
	if (concurrently) {
		run_some(&r, NULL, 30);
		cut_off(&one);
	}

	char *query = text_at(NULL, QUERIES), *at_till = text_at(&one, query);
	merge(&one);
	char *merged = text_at(NULL, query), *reasons = text_at(NULL, REASONS);
	bool conflicts = reasons[0];
	if (conflicts && !concurrently)
		fail_msg("seed %" PRIu64 ": a conflict without a rival: %s", seed,
			 text_at(NULL, "SELECT detail FROM \"" MERGE_CONFLICTS
				       "\" WHERE detail NOT NULL"));
	if (strcmp(at_till, merged) != 0)
		fail_msg("seed %" PRIu64 ": the till had%s\nand the cluster has%s", seed, at_till,
			 merged);
	free(query);
	free(at_till);
	free(merged);
	free(reasons);
	return conflicts;
}

/* Without other writers nothing conflicts, and the cluster gets the till's rows. With them, it gets
 * those that the till has after a rebase. */
static void the_cluster_gets_what_the_till_had(void **state)
{
	const char *only = getenv("DROVER_SEED");
	uint64_t first = only ? strtoull(only, NULL, 10) : 1, queued = 0, conflicts = 0;

	for (uint64_t seed = first; seed < first + (only ? 1 : ROUNDS); seed++) {
		tear_down(state);
		entry_bytes = 256 << 10; /* stops triggers that feed each other */
		set_up(state);
		marks_assignments = seed % 4 < 2;
		conflicts += play(seed, seed % 2);
		queued += one.last;
	}
	assert_true(only || (queued > 5 * ROUNDS && conflicts > 0));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_queue_is_merged_once),
		TEST(a_primary_key_may_repeat_a_column),
		TEST(an_executed_conflict_is_not_retried),
		TEST(a_copy_of_any_age_is_merged_once),
		TEST(a_position_without_checksums_lists_a_reused_number),
		TEST(nothing_is_merged_after_a_gap),
		TEST(additions_of_all_sides_count),
		TEST(the_later_write_wins_in_either_order_of_merging),
		TEST(a_clock_that_runs_ahead_does_not_win),
		TEST(a_write_whose_version_has_expired_is_not_overwritten),
		TEST(a_trigger_does_not_assign_the_columns_of_its_statement),
		TEST(a_reused_rowid_is_another_row),
		TEST(a_conflict_takes_its_dependents_and_no_others),
		TEST(foreign_keys_hold_in_both_directions),
		TEST(conflicts_that_fill_an_entry_continue_in_the_next),
		TEST(stories_end_as_the_manual_says),
		cmocka_unit_test(ranges_of_keys_are_disjoint),
		TEST(the_cluster_gets_what_the_till_had),
	};

	if (getenv("DROVER_SEED"))
		cmocka_set_test_filter("the_cluster_gets_*");
	return cmocka_run_group_tests(tests, NULL, NULL);
}
