/* AUTO_INCREMENT numbers of transactions across a change of leader, and in a replay. */
#include "agent/store/transaction/ranges.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define AS_MYSQL (SQL_COUNT_CHANGED | SQL_FIRST_ID)
#define IN_TRANSACTION (AS_MYSQL | ISOLATION_REPEATABLE_READ << SQL_ISOLATION_SHIFT)

static uint64_t client;
static bool begun;
static unsigned waits; /* steps that were not answered at once */

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, NULL);
	store_ranges_use(g->leader, true);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, u UNIQUE, n)");
	client = 5;
	begun = false;
	waits = 0;
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

/* As the executor does. */
static void log_ranges(struct rig *g)
{
	struct buf payload;
	struct err e;

	buf_init(&payload, 1 << 20);
	assert_int_equal(store_execute(g->leader, g->ns, NULL, 0, g->now_us += 10, &payload, &e),
			 0);
	if (!payload.len)
		return;
	g->log = realloc(g->log, (g->log_n + 1) * sizeof *g->log);
	g->log[g->log_n++] = (struct rig_entry){payload, 1};
	store_proposed(g->leader, g->log_n, 1);
	store_committed(g->leader, g->log_n);
	rig_replay(g, g->follower, g->log_n, g->log_n);
}

static int execute(struct rig *g, struct sql_request head, const char *text)
{
	struct store_request *r = &g->request;

	g->sql = head;
	rig_prepare(g, (const char *[]){text, NULL});
	while (rig_execute(g), r->awaits == AWAITS_RANGES) {
		assert_true(r->status == ERR_BUSY || !(r->settled || r->early));
		waits += r->status == 0;
		log_ranges(g);
		if (r->status != ERR_BUSY)
			break;
	}
	while (store_ranges_take_due(g->leader))
		log_ranges(g);
	g->sql = (struct sql_request){0};
	return r->status;
}

static int64_t value(struct rig *g, const char *query)
{
	assert_int_equal(execute(g, (struct sql_request){0}, query), 0);
	return rig_value(g).i;
}

static void must(struct rig *g, const char *text)
{
	assert_int_equal(execute(g, (struct sql_request){0}, text), 0);
}

static int step_with(struct rig *g, const char *text, struct slice ids)
{
	struct sql_request head = {.flags = IN_TRANSACTION,
				   .client = client,
				   .transaction = 1,
				   .step = begun ? SQL_STEP_NEXT : SQL_STEP_FIRST,
				   .reports_ids = true,
				   .ids = ids};

	begun = true;
	return execute(g, head, text);
}

static int64_t step(struct rig *g, const char *text)
{
	assert_int_equal(step_with(g, text, slice_str("")), 0);
	return rig_result(g, 0).last_rowid;
}

static void end(struct rig *g, enum sql_step how)
{
	struct sql_request head = {.flags = IN_TRANSACTION,
				   .client = client,
				   .transaction = 1,
				   .sequence = how == SQL_STEP_COMMIT,
				   .step = how};

	client++;
	begun = false;
	assert_int_equal(execute(g, head, NULL), 0);
}

/* The follower takes over. The old leader restarts, so only its file is left. */
static void fail_over(struct rig *g)
{
	struct store *next = g->follower;
	char dir[sizeof g->leader_dir];
	struct err e;

	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	rig_reopen(g, &g->leader, g->leader_dir);
	g->follower = g->leader;
	g->leader = next;
	strcpy(dir, g->leader_dir);
	strcpy(g->leader_dir, g->follower_dir);
	strcpy(g->follower_dir, dir);
	store_ranges_use(g->leader, true);
	client++;
	begun = false;
}

static int64_t next(struct rig *g)
{
	return value(g, "INSERT INTO t(u) VALUES(NULL) RETURNING id");
}

/* --- ranges --- */

static void one_leader_counts_on_and_waits_once(void **state)
{
	struct rig *g = *state;

	for (int64_t id = 1; id <= 3000; id++) {
		assert_int_equal(step(g, "INSERT INTO t(u) VALUES(NULL)"), id);
		if (id % 10 == 0)
			end(g, SQL_STEP_COMMIT);
	}
	assert_int_equal(waits, 1);
	assert_in_range(g->log_n, 301, 315);
	assert_int_equal(value(g, "SELECT seq FROM sqlite_sequence"), 3000);
	assert_int_equal(value(g, "SELECT count(*) FROM sqlite_sequence"), 1);
	rig_same(g);
}

static void no_leader_reuses_a_number(void **state)
{
	struct rig *g = *state;
	int64_t told = 0;

	for (int round = 0; round < 40; round++) {
		for (int i = 0; i <= round * 3; i++) {
			int64_t id = step(g, "INSERT INTO t(u) VALUES(NULL)");
			assert_true(id > told);
			told = id;
		}
		if (round % 3 == 0)
			end(g, SQL_STEP_ROLLBACK);
		fail_over(g);
		if (round % 4 == 0)
			fail_over(g);
	}
	assert_true(next(g) > told);
	rig_same(g);
}

static void numbers_of_triggers_and_of_many_rows_are_covered(void **state)
{
	struct rig *g = *state;

	must(g, "CREATE TABLE s(a); CREATE TRIGGER x AFTER INSERT ON s BEGIN INSERT INTO t(n) "
		"VALUES(1); END");
	step(g, "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM c WHERE i<5000) "
		"INSERT INTO s SELECT i FROM c");
	fail_over(g);
	assert_true(next(g) > 5000);
	step(g, "INSERT INTO s VALUES(1)");
	step(g, "SELECT max(id) FROM t");
	int64_t told = rig_value(g).i;
	end(g, SQL_STEP_ROLLBACK);
	must(g, "INSERT INTO s VALUES(1)");
	assert_int_equal(value(g, "SELECT max(id) FROM t"), told + 1);
}

static void a_narrow_column_loses_few_numbers(void **state)
{
	struct rig *g = *state;

	must(g, "CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT CONSTRAINT "
		"`auto_increment.id` CHECK(`id`<=127))");
	for (int i = 0; i < 60; i++)
		step(g, "INSERT INTO s VALUES(NULL)");
	fail_over(g);
	assert_in_range(step(g, "INSERT INTO s VALUES(NULL)"), 61, 65);
	step(g, "INSERT INTO s VALUES(126)");
	fail_over(g);
	assert_int_equal(step(g, "INSERT INTO s VALUES(NULL)"), 127);
}

static void a_handover_leaves_no_gap(void **state)
{
	struct rig *g = *state;

	step(g, "INSERT INTO t(u) VALUES(1), (2)");
	store_ranges_release(g->leader);
	assert_true(store_ranges_are_due(g->leader));
	log_ranges(g);
	fail_over(g);
	assert_int_equal(next(g), 3);
}

static void a_lost_entry_is_made_again(void **state)
{
	struct rig *g = *state;
	struct buf payload;
	struct err e;

	g->sql = (struct sql_request){
		.flags = IN_TRANSACTION, .client = 1, .transaction = 1, .step = SQL_STEP_FIRST};
	rig_must(g, "INSERT INTO t(u) VALUES(1)");
	buf_init(&payload, 1000);
	assert_int_equal(store_execute(g->leader, g->ns, NULL, 0, g->now_us, &payload, &e), 0);
	buf_done(&payload);
	store_rewind(g->leader, &e);
	rig_replay(g, g->leader, store_applied(g->leader) + 1, g->log_n);
	int64_t told = step(g, "INSERT INTO t(u) VALUES(1)");
	assert_int_equal(waits, 1);
	fail_over(g);
	assert_true(next(g) > told);
}

static void schema_changes_keep_or_reset_the_numbers(void **state)
{
	struct rig *g = *state;

	step(g, "INSERT INTO t(u) VALUES(1), (2)");
	end(g, SQL_STEP_ROLLBACK);
	must(g, "ALTER TABLE t RENAME TO s");
	must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, u)");
	fail_over(g);
	assert_int_equal(value(g, "INSERT INTO s(u) VALUES(1) RETURNING id"), 3);
	assert_int_equal(step(g, "INSERT INTO t(u) VALUES(1)"), 1);
	end(g, SQL_STEP_COMMIT);
	must(g, "DELETE FROM t; DELETE FROM sqlite_sequence WHERE name = 't'");
	step(g, "INSERT INTO s(u) VALUES(2)");
	must(g, "CREATE TABLE other(a)");
	fail_over(g);
	assert_int_equal(next(g), 1);
	assert_true(value(g, "INSERT INTO s(u) VALUES(2) RETURNING id") > 4);
	rig_same(g);
}

static void nothing_is_reserved_below_the_feature_level(void **state)
{
	struct rig *g = *state;

	store_ranges_use(g->leader, false);
	step(g, "INSERT INTO t(u) VALUES(1)");
	assert_int_equal(g->log_n, 1);
}

/* --- replay --- */

struct first_run {
	int status;
	struct buf ids, results;
};

static struct first_run run_first(struct rig *g, const char *text)
{
	struct first_run f = {.status = step_with(g, text, slice_str(""))};

	buf_init(&f.ids, 1000);
	buf_init(&f.results, 1000);
	buf_append(&f.ids, g->request.ids.data, g->request.ids.len);
	buf_append(&f.results, g->request.results.data, g->request.results.len);
	return f;
}

/* Returns whether the step has reported the same numbers. Then its response must be the same. */
static bool run_again(struct rig *g, const char *text, struct first_run *take_first)
{
	int status = step_with(g, text, buf_slice(&take_first->ids));
	bool same = status == take_first->status &&
		    slice_eq(buf_slice(&g->request.ids), buf_slice(&take_first->ids));

	assert_true(!same ||
		    slice_eq(buf_slice(&g->request.results), buf_slice(&take_first->results)));
	buf_done(&take_first->ids);
	buf_done(&take_first->results);
	return same;
}

/* `meanwhile` runs on the new leader before the replay. */
static bool replays(struct rig *g, const char *text, const char *meanwhile)
{
	struct first_run first = run_first(g, text);

	assert_true(first.ids.len > 0);
	fail_over(g);
	must(g, meanwhile);
	return run_again(g, text, &first);
}

static void a_replay_generates_the_same_numbers(void **state)
{
	static const char *const texts[] = {
		"INSERT INTO t(u) VALUES(10) RETURNING id",
		"INSERT INTO t(u) VALUES(11), (12)",
		"INSERT INTO t(u) SELECT value FROM json_each('[13,14]')",
		"INSERT OR IGNORE INTO t(u) VALUES(1), (15), (1), (16)",
		"INSERT INTO t(u) VALUES(1), (17) ON CONFLICT(u) DO UPDATE SET n = 7",
		"INSERT INTO t(u) VALUES(18), (1)",
		"UPDATE t SET n = 1 WHERE u = 10",
		"INSERT INTO t(id, u) VALUES(30, 19)",
		"INSERT INTO t(u) VALUES(20)",
	};
	enum { N = sizeof texts / sizeof texts[0] };
	static const char all[] =
		"SELECT (SELECT sum(id * u) FROM t WHERE u < 100) * 1000000 + (SELECT sum(id * of) "
		"FROM log WHERE of < 32)";
	struct rig *g = *state;

	must(g,
	     "CREATE TABLE log(id INTEGER PRIMARY KEY AUTOINCREMENT, of REFERENCES t); CREATE "
	     "TRIGGER x AFTER INSERT ON t BEGIN INSERT INTO log(of) VALUES(NEW.id); UPDATE t SET "
	     "n = NEW.id WHERE id = NEW.id; END; INSERT INTO t(u) VALUES(1)");
	struct first_run first[N];
	for (size_t i = 0; i < N; i++)
		first[i] = run_first(g, texts[i]);
	assert_int_equal(first[5].status, ERR_SQL);
	assert_true(first[5].ids.len > 0);
	assert_int_equal(first[6].ids.len, 0);
	step(g, all);
	int64_t before = rig_value(g).i, last = 0;
	fail_over(g);
	for (size_t i = 0; i < N; i++) {
		int64_t id =
			value(g, "INSERT INTO t(u) VALUES(100 + abs(random() / 2)) RETURNING id");
		assert_true(id > last && id > 31);
		last = id;
		assert_true(run_again(g, texts[i], &first[i]));
	}
	end(g, SQL_STEP_COMMIT);
	assert_int_equal(value(g, all), before);
	assert_int_equal(value(g, "SELECT count(*) FROM t WHERE u >= 100"), N);
	assert_true(value(g, "SELECT seq FROM sqlite_sequence WHERE name = 't'") >= last);
	rig_same(g);
}

static void a_replay_lowers_no_counter(void **state)
{
	struct rig *g = *state;

	assert_true(replays(g, "INSERT INTO t(u) VALUES(1), (2)",
			    "UPDATE sqlite_sequence SET seq = 500"));
	end(g, SQL_STEP_COMMIT);
	assert_int_equal(value(g, "SELECT max(id) FROM t"), 2);
	rig_same(g);
	assert_int_equal(next(g), 501);
}

static void a_replay_continues_after_a_row_above_the_counter(void **state)
{
	struct rig *g = *state;

	must(g, "INSERT INTO t(u) VALUES(1); UPDATE t SET id = 70");
	assert_true(replays(g, "INSERT INTO t(u) VALUES(2)", "INSERT INTO t(u) VALUES(3)"));
	assert_int_equal(rig_result(g, 0).last_rowid, 71);
}

static void a_replay_sees_newer_rows(void **state)
{
	struct rig *g = *state;

	assert_false(replays(g, "INSERT INTO t(u) VALUES(1)", "INSERT INTO t(u) VALUES(1)"));
	assert_int_equal(g->request.status, ERR_SQL);
	end(g, SQL_STEP_ROLLBACK);
	assert_false(replays(g, "INSERT INTO t(u) VALUES(2) ON CONFLICT(u) DO UPDATE SET n = 9",
			     "INSERT INTO t(u) VALUES(2)"));
	end(g, SQL_STEP_COMMIT);
	assert_int_equal(value(g, "SELECT n FROM t WHERE u = 2"), 9);
	assert_false(replays(g, "INSERT INTO t(u, n) SELECT 3, count(*) FROM t",
			     "INSERT INTO t(u) VALUES(4)"));
	end(g, SQL_STEP_COMMIT);
	assert_int_equal(value(g, "SELECT n FROM t WHERE u = 3"), 3);
	must(g, "CREATE TRIGGER x AFTER INSERT ON t WHEN NEW.u = 5 BEGIN UPDATE t SET n = 8 WHERE "
		"id = (SELECT a FROM head); END; CREATE TABLE head(a)");
	assert_false(replays(g, "INSERT INTO t(u) VALUES(5)",
			     "INSERT INTO t(u) VALUES(6); INSERT INTO head SELECT max(id) FROM t"));
	end(g, SQL_STEP_COMMIT);
	assert_int_equal(value(g, "SELECT n FROM t WHERE u = 6"), 8);
	rig_same(g);
}

static void a_replay_takes_no_numbers_of_others(void **state)
{
	struct rig *g = *state;

	must(g, "CREATE TABLE s(a); INSERT INTO s VALUES(1)");
	assert_false(replays(g, "INSERT INTO t(u) SELECT a FROM s", "INSERT INTO s VALUES(2)"));
	assert_true(rig_result(g, 0).last_rowid > 2);
	end(g, SQL_STEP_ROLLBACK);
	assert_int_equal(step_with(g, "INSERT INTO t(u) VALUES(3)", slice_str("not a report")), 0);
	assert_true(rig_result(g, 0).last_rowid > 4);
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(one_leader_counts_on_and_waits_once),
		T(no_leader_reuses_a_number),
		T(numbers_of_triggers_and_of_many_rows_are_covered),
		T(a_narrow_column_loses_few_numbers),
		T(a_handover_leaves_no_gap),
		T(a_lost_entry_is_made_again),
		T(schema_changes_keep_or_reset_the_numbers),
		T(nothing_is_reserved_below_the_feature_level),
		T(a_replay_generates_the_same_numbers),
		T(a_replay_lowers_no_counter),
		T(a_replay_continues_after_a_row_above_the_counter),
		T(a_replay_sees_newer_rows),
		T(a_replay_takes_no_numbers_of_others),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
