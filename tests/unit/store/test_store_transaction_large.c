/* Transactions that outgrow a log entry and their row locks, on tables with triggers and cascades,
 * while another client writes and changes the schema. The oracle is plain SQLite, which runs the
 * same statements on one connection. DROVER_SEED repeats a run. */
#include "agent/store/namespace/state.h"
#include "common/proto/isolation.h"
#include "tests/unit/kits/seed.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#define NUMBERS "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n LIMIT %d) "
#define ROW_LOCKS 500
#define TRANSACTIONS 60

static const char schema[] =
	"CREATE TABLE parent(id INTEGER PRIMARY KEY, begin, pad);"
	"CREATE TABLE child(id INTEGER PRIMARY KEY, parent REFERENCES parent ON DELETE CASCADE);"
	"CREATE INDEX children ON child(parent); CREATE TABLE other(v);"
	"CREATE TABLE total(n); INSERT INTO total VALUES(0);"
	"CREATE TRIGGER begin UPDATE ON parent WHEN new.begin % 3 OR old.begin -- BEGIN SELECT\n"
	"BEGIN UPDATE total SET n = n + 1; END;"
	"CREATE TRIGGER gone AFTER DELETE ON child BEGIN\n"
	"UPDATE total SET n = n + CASE WHEN old.id % 2 THEN 1000 ELSE 7 END; END";
static const char checksum[] =
	"SELECT (SELECT ifnull(sum(id * (begin + length(pad))), 0) FROM parent) + "
	"(SELECT ifnull(sum(id * parent), 0) FROM child) + n FROM total";

struct fixture {
	struct rig g;
	sqlite3 *oracle;
	uint64_t number;
	uint32_t flags;
	unsigned seed;
};

static void tune(struct store_options *o)
{
	o->entry_bytes_max = 8000;
	o->write_bytes_max = 32u << 20;
	o->transactions.rows_max = ROW_LOCKS;
}

static int set_up(void **state)
{
	struct fixture *f = *state = calloc(1, sizeof *f);

	rig_open(&f->g, tune);
	rig_must(&f->g, schema);
	sqlite3_open(":memory:", &f->oracle);
	sqlite3_exec(f->oracle, "PRAGMA foreign_keys=ON", NULL, NULL, NULL);
	return sqlite3_exec(f->oracle, schema, NULL, NULL, NULL);
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	rig_same(&f->g);
	rig_close(&f->g);
	sqlite3_close(f->oracle);
	free(f);
	return 0;
}

static void flush(struct fixture *f)
{
	assert_int_equal(store_flush(f->g.leader, 0, NULL), 0);
}

static int send_as(struct fixture *f, uint64_t client, enum sql_step step, const char *text)
{
	f->g.sql = (struct sql_request){.client = client,
					.step = step,
					.flags = f->flags,
					.transaction = f->number + 1,
					.sequence = step == SQL_STEP_COMMIT ? f->number + 1 : 0};
	rig_prepare(&f->g, (const char *[]){text, NULL});
	int status = rig_execute(&f->g);
	if (status == ERR_BUSY) {
		status = rig_execute(&f->g);
		flush(f);
	}
	f->g.request.large = false;
	f->g.sql = (struct sql_request){0};
	return status;
}

static int fill(struct fixture *f, enum sql_step step, int rows)
{
	char sql[200];

	snprintf(sql, sizeof sql, NUMBERS "INSERT INTO other SELECT i FROM n", 1, rows);
	return send_as(f, 1, step, sql);
}

static int64_t expected(struct fixture *f)
{
	sqlite3_stmt *row;

	sqlite3_prepare_v2(f->oracle, checksum, -1, &row, NULL);
	assert_int_equal(sqlite3_step(row), SQLITE_ROW);
	int64_t sum = sqlite3_column_int64(row, 0);
	sqlite3_finalize(row);
	return sum;
}

static int below(struct fixture *f, int n)
{
	return rand_r(&f->seed) % n;
}

static void random_step(struct fixture *f)
{
	static const char *const forms[] = {
		NUMBERS "INSERT OR IGNORE INTO parent SELECT i, 0, hex(zeroblob(i %% 40)) FROM n",
		NUMBERS "INSERT INTO parent SELECT i, 1, hex(zeroblob(30)) FROM n",
		NUMBERS "INSERT INTO child SELECT i, i FROM n",
		NUMBERS "INSERT OR IGNORE INTO child SELECT id, id FROM parent WHERE id IN n",
		NUMBERS "UPDATE parent SET begin = begin + 1, pad = pad || 'x' WHERE id IN n",
		NUMBERS "DELETE FROM parent WHERE id IN n",
		"INSERT INTO parent VALUES(%d, %d, '')",
		"SAVEPOINT s /* %d %d */",
		"ROLLBACK TO s /* %d %d */",
	};
	const char *form = forms[below(f, sizeof forms / sizeof *forms)];
	int first = 1 + below(f, 1000), rows = 1 + below(f, below(f, 2) ? 400 : 4);
	char sql[300];

	snprintf(sql, sizeof sql, form, first, rows);
	int status = send_as(f, 1, SQL_STEP_NEXT, sql);
	if (status != (sqlite3_exec(f->oracle, sql, NULL, NULL, NULL) ? ERR_SQL : 0))
		fail_msg("%s: %s", sql, status ? f->g.request.err.text : "it should fail");
}

static void disturb(struct fixture *f)
{
	int choice = below(f, 100);

	if (choice < 2)
		rig_must(&f->g, "ALTER TABLE other ADD w; ALTER TABLE other DROP w");
	else if (choice < 50)
		rig_must(&f->g, "INSERT INTO other VALUES(1)");
	else if (choice < 80)
		flush(f);
}

static void random_transactions_agree_with_sqlite(void **state)
{
	struct fixture *f = *state;
	const struct namespace *ns = state_find(f->g.leader, RIG_NS);
	const char *seed = getenv("DROVER_SEED");
	unsigned in_parts = 0, without_switches = 0;

	f->seed = (unsigned)(seed ? strtoul(seed, NULL, 0) : default_seed());
	print_message("DROVER_SEED=%u\n", f->seed);
	for (; f->number < TRANSACTIONS; f->number++) {
		bool alone = below(f, 3) == 0, commits = below(f, 5) > 0;
		f->flags =
			isolation_flags(below(f, 2) ? ISOLATION_NATIVE : ISOLATION_REPEATABLE_READ);
		sqlite3_exec(f->oracle, "BEGIN", NULL, NULL, NULL);
		assert_int_equal(send_as(f, 1, SQL_STEP_FIRST, NULL), 0);
		for (int i = below(f, 40); i > 0; i--) {
			random_step(f);
			without_switches += ns->applier.suppress.ready;
			assert_true(ns->transactions.locks.rows_n <= ROW_LOCKS);
			if (!alone)
				disturb(f);
		}
		size_t before = f->g.log_n;
		assert_int_equal(send_as(f, 1, commits ? SQL_STEP_COMMIT : SQL_STEP_ROLLBACK, NULL),
				 0);
		sqlite3_exec(f->oracle, commits ? "COMMIT" : "ROLLBACK", NULL, NULL, NULL);
		in_parts += f->g.log_n > before + 1;
		rig_same(&f->g);
		assert_int_equal(rig_look(f->g.follower_dir, RIG_NS, checksum), expected(f));
	}
	assert_true(in_parts > 0);
	assert_true(without_switches > 0);
}

static void table_locks_replace_row_locks(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "INSERT INTO parent VALUES(1, 0, ''), (2, 0, '')");
	assert_int_equal(send_as(f, 1, SQL_STEP_FIRST, "INSERT INTO child VALUES(1, 1)"), 0);
	assert_int_equal(send_as(f, 2, SQL_STEP_FIRST, "INSERT INTO child VALUES(2, 1)"), 0);
	assert_int_equal(fill(f, SQL_STEP_NEXT, ROW_LOCKS), ERR_LOCKED);
	assert_int_equal(send_as(f, 2, SQL_STEP_ROLLBACK, NULL), 0);
	assert_int_equal(fill(f, SQL_STEP_NEXT, ROW_LOCKS), 0);
	rig_refused(&f->g, "INSERT INTO child VALUES(1, 2)", ERR_LOCKED, "table child");
	rig_refused(&f->g, "DELETE FROM parent WHERE id = 1", ERR_LOCKED, "table parent");
	assert_int_equal(send_as(f, 1, SQL_STEP_NEXT, "INSERT INTO child VALUES(3, 2)"), 0);
	rig_refused(&f->g, "DELETE FROM parent WHERE id = 2", ERR_LOCKED, "table parent");
	rig_must(&f->g, "UPDATE parent SET pad = 'x'");

	assert_int_equal(send_as(f, 3, SQL_STEP_FIRST, "SELECT count(*) FROM child"), 0);
	assert_int_equal(send_as(f, 1, SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(send_as(f, 3, SQL_STEP_NEXT, "DELETE FROM child"), ERR_CONFLICT);
}

static void one_statement_may_have_more_rows_than_a_write_set(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(fill(f, SQL_STEP_FIRST, WRITE_SET_MAX + 10), 0);
	rig_must(&f->g, "INSERT INTO parent VALUES(1, 0, '')");
	rig_refused(&f->g, "INSERT INTO other(rowid) VALUES(-1)", ERR_LOCKED, "table other");
	assert_int_equal(send_as(f, 1, SQL_STEP_ROLLBACK, NULL), 0);
}

static void a_lone_transaction_never_applies_its_records_again(void **state)
{
	struct fixture *f = *state;

	flush(f);
	assert_int_equal(fill(f, SQL_STEP_FIRST, 2000), 0);
	for (int i = 0; i < 10; i++) {
		flush(f);
		assert_int_equal(send_as(f, 1, SQL_STEP_NEXT, "SAVEPOINT s"), 0);
		assert_int_equal(send_as(f, 1, SQL_STEP_NEXT, "INSERT INTO child VALUES(1, 1)"),
				 ERR_SQL);
		assert_int_equal(send_as(f, 1, SQL_STEP_NEXT, "ROLLBACK TO s"), 0);
		assert_int_equal(fill(f, SQL_STEP_NEXT, 100), 0);
	}
	assert_int_equal(f->g.leader->stats.rows_resumed, 0);
	assert_int_equal(send_as(f, 1, SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(rig_look(f->g.leader_dir, RIG_NS, "SELECT count(*) FROM other"), 3000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(random_transactions_agree_with_sqlite),
		TEST(table_locks_replace_row_locks),
		TEST(one_statement_may_have_more_rows_than_a_write_set),
		TEST(a_lone_transaction_never_applies_its_records_again),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
