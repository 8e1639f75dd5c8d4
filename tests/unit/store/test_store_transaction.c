/* Transactions over several requests, on a leader whose log a follower applies. */
#include "agent/store/transaction/transaction.h"
#include "tests/unit/kits/store_rig.h"
#include "tests/unit/kits/store_vfs.h"
#include "agent/store/transaction/transact.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

/* One client's transaction. */
struct client {
	struct rig *g;
	uint64_t id, number, sequence;
	enum sql_step next;
	uint32_t flags;
};

static struct client client_of(struct rig *g, uint64_t id)
{
	return (struct client){.g = g, .id = id, .number = 1, .next = SQL_STEP_FIRST};
}

static int send(struct client *c, enum sql_step step, const char *text)
{
	const char *texts[] = {text, NULL};

	c->g->sql = (struct sql_request){
		.client = c->id,
		.step = step,
		.transaction = c->number,
		.flags = c->flags,
		.sequence = step == SQL_STEP_COMMIT ? c->sequence : 0,
	};
	rig_prepare(c->g, texts);
	int status = rig_execute(c->g);
	c->g->sql = (struct sql_request){0};
	return status;
}

static int step(struct client *c, const char *text)
{
	int status = send(c, c->next, text);

	if (status != ERR_CONFLICT)
		c->next = SQL_STEP_NEXT;
	return status;
}

static void must(struct client *c, const char *text)
{
	if (step(c, text))
		fail_msg("%s: %s", text, c->g->request.err.text);
}

static int64_t ask(struct client *c, const char *text)
{
	must(c, text);
	return rig_value(c->g).i;
}

static void begin(struct client *c)
{
	c->number++;
	c->next = SQL_STEP_FIRST;
}

static int commit(struct client *c)
{
	c->sequence++;
	int status = send(c, SQL_STEP_COMMIT, NULL);
	begin(c);
	return status;
}

static void must_commit(struct client *c)
{
	if (commit(c))
		fail_msg("COMMIT: %s", c->g->request.err.text);
}

static void must_fail(struct client *c, const char *text, int code)
{
	int got = step(c, text);

	if (got != code)
		fail_msg("%s: %s instead of %s: %s", text, err_name(got), err_name(code),
			 got ? c->g->request.err.text : "");
}

struct fixture {
	struct rig g;
	struct client a, b;
};

static int set_up(void **state)
{
	static struct fixture f;

	rig_open(&f.g, NULL);
	rig_must(&f.g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER, u UNIQUE)");
	rig_must(&f.g, "INSERT INTO t(id, v) VALUES(1,10),(2,20),(3,30)");
	f.a = client_of(&f.g, 100);
	f.b = client_of(&f.g, 200);
	*state = &f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	rig_same(&f->g);
	rig_close(&f->g);
	return 0;
}

static int64_t look(struct fixture *f, const char *sql)
{
	rig_must(&f->g, sql);
	return rig_value(&f->g).i;
}

static void what_is_written_shows_to_others_at_commit(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=11 WHERE id=1");
	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 11);
	assert_int_equal(look(f, "SELECT v FROM t WHERE id=1"), 10);
	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 11);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT v FROM t WHERE id=1"), 11);
}

static void a_snapshot_is_read_until_the_first_write(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(ask(&f->a, "SELECT sum(v) FROM t"), 60);
	rig_must(&f->g, "UPDATE t SET v=0 WHERE id=1");
	assert_int_equal(ask(&f->a, "SELECT sum(v) FROM t"), 60);
	must(&f->a, "UPDATE t SET v=21 WHERE id=2");
	assert_int_equal(ask(&f->a, "SELECT sum(v) FROM t"), 51);
	must_commit(&f->a);
}

static void a_row_changed_since_it_was_read_cannot_be_written(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 10);
	rig_must(&f->g, "UPDATE t SET v=v+1 WHERE id=1");
	must_fail(&f->a, "UPDATE t SET v=11 WHERE id=1", ERR_CONFLICT);
	must_fail(&f->a, "SELECT 1", ERR_CONFLICT);
	begin(&f->a);
	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 11);
	must(&f->a, "UPDATE t SET v=12 WHERE id=1");
	must_commit(&f->a);
}

static void writers_of_different_rows_both_commit(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 10);
	assert_int_equal(ask(&f->b, "SELECT v FROM t WHERE id=2"), 20);
	must(&f->a, "UPDATE t SET v=v+1 WHERE id=1");
	must(&f->b, "UPDATE t SET v=v+1 WHERE id=2");
	must(&f->a, "UPDATE t SET v=v+1 WHERE id=1");
	must(&f->b, "UPDATE t SET v=v+1 WHERE id=2");
	must_commit(&f->a);
	must_commit(&f->b);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 64);
}

static void a_locked_row_is_refused_until_its_owner_ends(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=0 WHERE id=1");
	rig_refused(&f->g, "UPDATE t SET v=5 WHERE id=1", ERR_LOCKED, "holds a row");
	must_fail(&f->b, "UPDATE t SET v=v+5 WHERE id=1", ERR_LOCKED);
	must(&f->b, "UPDATE t SET v=v+1 WHERE id=2");
	uint64_t ended = store_transactions_ended(f->g.leader);
	assert_int_equal(send(&f->a, SQL_STEP_ROLLBACK, NULL), 0);
	assert_true(store_transactions_ended(f->g.leader) > ended);
	must(&f->b, "UPDATE t SET v=v+5 WHERE id=1");
	must_commit(&f->b);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 66);
}

static void keys_are_locked_beside_a_table_named_like_a_pragma(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE pragma_index_list(a); CREATE TABLE pragma_table_xinfo(a)");
	must(&f->a, "INSERT INTO t(u) VALUES(1)");
	must_fail(&f->b, "INSERT INTO t(u) VALUES(1)", ERR_LOCKED);
	must_commit(&f->a);
}

static void a_ring_of_waiting_transactions_is_broken(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=0 WHERE id=1");
	must(&f->b, "UPDATE t SET v=0 WHERE id=2");
	must_fail(&f->a, "UPDATE t SET v=0 WHERE id=2", ERR_LOCKED);
	must_fail(&f->b, "UPDATE t SET v=0 WHERE id=1", ERR_CONFLICT);
	must(&f->a, "UPDATE t SET v=0 WHERE id=2");
	must_commit(&f->a);
}

static void a_rollback_leaves_nothing(void **state)
{
	struct fixture *f = *state;
	struct store_transactions count;

	must(&f->a, "INSERT INTO t(id, v) VALUES(4, 40)");
	must(&f->a, "DELETE FROM t WHERE id<3");
	assert_int_equal(send(&f->a, SQL_STEP_ROLLBACK, NULL), 0);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 60);
	store_transactions_count(f->g.leader, &count);
	assert_int_equal(count.open, 0);
	assert_int_equal(count.parked, 0);
}

static void a_failed_statement_leaves_the_transaction_open(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "INSERT INTO t(id, v) VALUES(4, 40)");
	must_fail(&f->a, "INSERT INTO t(id, v) VALUES(5, 50), (1, 1)", ERR_SQL);
	must_fail(&f->a, "nonsense", ERR_SQL);
	rig_must(&f->g, "UPDATE t SET v=v+1 WHERE id=3");
	must(&f->a, "UPDATE t SET v=41 WHERE id=4");
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 102);
}

static void a_commit_sent_again_is_executed_once(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=v+1 WHERE id=1");
	must_commit(&f->a);
	f->a.number--;
	assert_int_equal(send(&f->a, SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(rig_result(&f->g, 0).changes, 1);
	assert_true(f->g.request.duplicate_of > 0);
	f->a.sequence++;
	assert_int_equal(send(&f->a, SQL_STEP_COMMIT, NULL), ERR_CONFLICT);
	assert_int_equal(look(f, "SELECT v FROM t WHERE id=1"), 11);
}

static void a_unique_value_is_locked(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET u='x' WHERE id=1");
	assert_int_equal(step(&f->b, "UPDATE t SET u='x' WHERE id=2"), ERR_LOCKED);
	must_commit(&f->a);
	assert_int_equal(step(&f->b, "UPDATE t SET u='x' WHERE id=2"), ERR_SQL);
	must_commit(&f->b);
	assert_int_equal(look(f, "SELECT id FROM t WHERE u='x'"), 1);
}

static void everybody_gets_a_rowid_of_their_own(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT, v NOT NULL)");
	rig_must(&f->g,
		 "CREATE TABLE plain(v TEXT NOT NULL UNIQUE, w INT NOT NULL CHECK(w>0)) STRICT");
	must(&f->a, "INSERT INTO t(v) VALUES(1), (2)");
	must(&f->a, "INSERT INTO counted(v) VALUES(1)");
	must(&f->a, "INSERT INTO plain VALUES('a', 1)");
	must(&f->b, "INSERT INTO t(v) VALUES(3)");
	assert_int_equal(rig_result(&f->g, 0).last_rowid, 6);
	must(&f->b, "INSERT INTO counted(v) VALUES(2)");
	must(&f->b, "INSERT INTO plain VALUES('b', 1)");
	rig_must(&f->g, "INSERT INTO t(v) VALUES(4), (5)");
	assert_int_equal(rig_result(&f->g, 0).last_rowid, 8);
	assert_int_equal(rig_result(&f->g, 0).changes, 2);
	rig_must(&f->g, "INSERT INTO counted(v) VALUES(3)");
	rig_must(&f->g, "INSERT INTO plain VALUES('c', 1)");
	rig_refused(&f->g, "INSERT INTO plain VALUES('c', 1)", ERR_SQL, "UNIQUE");
	rig_refused(&f->g, "INSERT INTO t(id) VALUES(6)", ERR_LOCKED, "row");
	rig_refused(&f->g, "INSERT OR IGNORE INTO t(id) VALUES(6)", ERR_LOCKED, "row");
	must_commit(&f->b);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT count(*) FROM t"), 8);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 75);
	assert_int_equal(look(f, "SELECT sum(id*v) FROM counted"), 14);
	assert_int_equal(look(f, "SELECT count(*) FROM plain"), 3);
}

static void counters_that_it_sets_keep_other_writers_out(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE gone;"
			"INSERT INTO sqlite_sequence VALUES('lowered', 50), ('deleted', 100)");
	must(&f->a, "INSERT INTO sqlite_sequence VALUES('added', 7)");
	must(&f->a, "UPDATE sqlite_sequence SET seq=1 WHERE name='lowered'");
	must(&f->a, "DELETE FROM sqlite_sequence WHERE name='deleted'");
	rig_refused(&f->g, "UPDATE t SET v=11 WHERE id=1", ERR_LOCKED, "namespace");
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT sum(seq) FROM sqlite_sequence"), 8);

	must(&f->a, "DELETE FROM t WHERE id=2");
	rig_must(&f->g, "UPDATE t SET v=11 WHERE id=1");
	must_fail(&f->a, "DELETE FROM sqlite_sequence", ERR_CONFLICT);
}

static void counters_that_its_triggers_set_keep_other_writers_out(void **state)
{
	static const struct {
		const char *body;
		int64_t counter;
	} cases[] = {
		{"UPDATE sqlite_sequence SET seq=1", 1},
		{"UPDATE sqlite_sequence SET seq=seq+10", 60},
		{"DELETE FROM sqlite_sequence", 0},
		{"DELETE FROM sqlite_sequence; INSERT INTO sqlite_sequence VALUES('n', 2)", 2},
	};
	struct fixture *f = *state;
	char sql[300];

	rig_must(&f->g, "CREATE TABLE n(id INTEGER PRIMARY KEY AUTOINCREMENT)");
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		snprintf(sql, sizeof sql,
			 "DELETE FROM sqlite_sequence; INSERT INTO sqlite_sequence VALUES('n', 50);"
			 "CREATE TRIGGER sets AFTER UPDATE ON t WHEN new.id=2 BEGIN %s; END",
			 cases[i].body);
		rig_must(&f->g, sql);
		must(&f->a, "UPDATE t SET v=v+1 WHERE id=2");
		rig_refused(&f->g, "DELETE FROM t WHERE id=1", ERR_LOCKED, "namespace");
		must_commit(&f->a);
		assert_int_equal(look(f, "SELECT coalesce(sum(seq), 0) FROM sqlite_sequence"),
				 cases[i].counter);
		rig_must(&f->g, "DROP TRIGGER sets");
	}
}

static void counters_that_its_trigger_sets_are_replicated(void **state)
{
	struct fixture *f = *state;

	/* No table has AUTOINCREMENT any more. */
	rig_must(&f->g, "CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE gone;"
			"CREATE TRIGGER counts AFTER DELETE ON t BEGIN "
			"INSERT INTO sqlite_sequence VALUES('later', 7); END");
	must(&f->a, "DELETE FROM t WHERE id=2");
	rig_must(&f->g, "UPDATE t SET v=11 WHERE id=1");
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT sum(seq) FROM sqlite_sequence"), 7);
}

static void what_a_locking_query_returns_is_locked(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=3"), 30);
	rig_must(&f->g, "UPDATE t SET v=11 WHERE id=1");
	f->a.flags = SQL_LOCK;
	assert_int_equal(ask(&f->a, "SELECT v /* from */ FROM t WHERE id=1"), 11);
	f->a.flags = 0;
	rig_refused(&f->g, "UPDATE t SET v=12 WHERE id=1", ERR_LOCKED, "a row");
	rig_must(&f->g, "UPDATE t SET v=21 WHERE id=2");
	must(&f->a, "UPDATE t SET v=13 WHERE id=1");
	must_commit(&f->a);
	f->a.flags = SQL_LOCK;
	assert_int_equal(ask(&f->a, "SELECT max(v) FROM t GROUP BY v>100"), 30);
	rig_refused(&f->g, "UPDATE t SET v=12 WHERE id=2", ERR_LOCKED, "a row");
	f->b.flags = SQL_LOCK;
	must_fail(&f->b, "SELECT v FROM t WHERE id=2", ERR_LOCKED);
	must_commit(&f->a);
	must(&f->b, "SELECT v FROM t WHERE id=2");
	must_commit(&f->b);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 64);
}

/* Which rows a LIMIT leaves depends on what is selected. */
static void a_locking_query_with_a_limit_locks_what_it_returns(void **state)
{
	static const char *const last[] = {
		"SELECT -v FROM t ORDER BY 1 LIMIT 1",
		"SELECT -v AS id FROM t ORDER BY id LIMIT 1",
		"SELECT * FROM (SELECT -v AS id FROM t) ORDER BY id LIMIT 1",
		"SELECT -sum(v)/2 FROM t LIMIT 1",
	};
	struct fixture *f = *state;

	for (size_t i = 0; i < sizeof last / sizeof last[0]; i++) {
		f->a.flags = SQL_LOCK;
		assert_int_equal(ask(&f->a, last[i]), -30);
		rig_refused(&f->g, "UPDATE t SET v=v+1 WHERE id=3", ERR_LOCKED, "");
		must_commit(&f->a);
	}
	f->a.flags = SQL_LOCK;
	assert_int_equal(ask(&f->a, "SELECT v FROM t ORDER BY v DESC LIMIT 1"), 30);
	rig_must(&f->g, "UPDATE t SET v=v+1 WHERE id=1");
	must_commit(&f->a);
}

static void foreign_keys_hold_between_transactions(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE child(id INTEGER PRIMARY KEY, t REFERENCES t(id))");
	must(&f->a, "INSERT INTO child VALUES(1, 1)");
	rig_refused(&f->g, "DELETE FROM t WHERE id=1", ERR_LOCKED, "holds");
	rig_must(&f->g, "UPDATE t SET v=1 WHERE id=1");
	must_commit(&f->a);
	must(&f->a, "DELETE FROM t WHERE id=2");
	rig_refused(&f->g, "INSERT INTO child VALUES(2, 2)", ERR_LOCKED, "holds");
	must_commit(&f->a);
	rig_refused(&f->g, "INSERT INTO child VALUES(2, 2)", ERR_SQL, "FOREIGN KEY");
	rig_refused(&f->g, "DELETE FROM t WHERE id=1", ERR_SQL, "FOREIGN KEY");
}

/* Each other write has the transaction parked, and its changes are made again, row by row. */
static void what_refers_to_other_rows_outlasts_parking(void **state)
{
	struct fixture *f = *state;
	static const char *const steps[] = {
		"INSERT INTO child VALUES(1, 1), (2, 2)",
		"UPDATE child SET t=3 WHERE id=2",
		"INSERT INTO child VALUES(3, 1); DELETE FROM t WHERE id=1", /* cascades */
		"INSERT INTO tree VALUES(1, 2), (2, 1)",
		"INSERT INTO late VALUES(1, 9); INSERT INTO t(id) VALUES(9)",
		"INSERT INTO late VALUES(2, 9)",
	};

	rig_must(&f->g, "CREATE TABLE child(id INTEGER PRIMARY KEY, "
			"t REFERENCES t(id) ON DELETE CASCADE)");
	rig_must(&f->g, "CREATE TABLE tree(id INTEGER PRIMARY KEY, up REFERENCES tree(id))");
	rig_must(&f->g, "CREATE TABLE other(id INTEGER PRIMARY KEY)");
	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		if (i == 4) {
			must_commit(&f->a);
			rig_must(&f->g, "CREATE TABLE late(id INTEGER PRIMARY KEY, t REFERENCES "
					"t(id) DEFERRABLE INITIALLY DEFERRED)");
		}
		must(&f->a, steps[i]);
		rig_must(&f->g, "INSERT INTO other DEFAULT VALUES");
	}
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT sum(id * 10 + t) FROM child"), 23);
	assert_int_equal(look(f, "SELECT sum(id * 10 + up) FROM tree"), 33);
	assert_int_equal(look(f, "SELECT sum(id * 10 + t) FROM late"), 48);
	rig_same(&f->g);
}

static void what_triggers_did_is_not_done_again(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE log(id INTEGER PRIMARY KEY, what)");
	rig_must(&f->g, "CREATE TRIGGER l AFTER UPDATE ON t BEGIN "
			"INSERT INTO log VALUES(new.id, random()); END");
	must(&f->a, "UPDATE t SET v=1 WHERE id=1");
	int64_t once = ask(&f->a, "SELECT what FROM log");
	rig_must(&f->g, "UPDATE t SET v=2 WHERE id=2");
	assert_int_equal(ask(&f->a, "SELECT what FROM log WHERE id=1"), once);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT what FROM log WHERE id=1"), once);
	assert_int_equal(look(f, "SELECT count(*) FROM log"), 2);
}

static void definitions_are_changed_alone(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "CREATE TABLE made(x)");
	must(&f->a, "INSERT INTO made VALUES(1)");
	rig_refused(&f->g, "UPDATE t SET v=0", ERR_LOCKED, "namespace");
	assert_int_equal(look(f, "SELECT count(*) FROM sqlite_schema WHERE name='made'"), 0);
	must(&f->a, "ALTER TABLE made ADD COLUMN y DEFAULT 7");
	assert_int_equal(look(f, "SELECT v FROM t WHERE id=1"), 10);
	assert_int_equal(ask(&f->a, "SELECT x+y FROM made"), 8);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT x+y FROM made"), 8);
	must(&f->b, "UPDATE t SET v=0 WHERE id=1");
	rig_refused(&f->g, "CREATE INDEX by_v ON t(v)", ERR_LOCKED, "table t");
	rig_must(&f->g, "CREATE TABLE IF NOT EXISTS t(x)");
	rig_must(&f->g, "DROP TABLE made");
	must_commit(&f->b);
}

static void full_text_tables_want_one_request(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE VIRTUAL TABLE words USING fts5(text)");
	must_fail(&f->a, "INSERT INTO words VALUES('one')", ERR_UNSUPPORTED);
	must(&f->a, "UPDATE t SET v=0 WHERE id=1");
	rig_must(&f->g, "INSERT INTO words VALUES('two')");
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT count(*) FROM words('two')"), 1);
}

static void savepoints_outlast_parking(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=1 WHERE id=1");
	must(&f->a, "SAVEPOINT one");
	must(&f->a, "UPDATE t SET v=2 WHERE id=1");
	rig_must(&f->g, "UPDATE t SET v=0 WHERE id=3");
	must(&f->a, "UPDATE t SET v=2 WHERE id=2");
	must(&f->a, "ROLLBACK TO one");
	assert_int_equal(ask(&f->a, "SELECT v FROM t WHERE id=1"), 1);
	must(&f->a, "UPDATE t SET v=v+1 WHERE id=1");
	must(&f->a, "RELEASE one");
	must_fail(&f->a, "ROLLBACK TO one", ERR_SQL);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 22);
}

static void limit_time(struct store_options *o)
{
	o->statement_ms_max = 50;
}

static void a_write_that_is_stopped_takes_nothing_else_with_it(void **state)
{
	struct rig g;
	struct client a, b;

	(void)state;
	rig_open(&g, limit_time);
	a = client_of(&g, 1);
	b = client_of(&g, 2);
	rig_must(&g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
	must(&a, "INSERT INTO t VALUES(1, 1)");
	must(&b, "INSERT INTO t VALUES(2, 2)");
	rig_must(&g, "INSERT INTO t VALUES(3, 3)");
	must_fail(&a,
		  "WITH RECURSIVE n(i) AS (VALUES(10) UNION ALL SELECT i+1 FROM n) INSERT INTO t "
		  "SELECT i, i FROM n",
		  ERR_TIMEOUT);
	assert_int_equal(ask(&a, "SELECT sum(v) FROM t"), 4);
	must_commit(&a);
	must_commit(&b);
	rig_must(&g, "SELECT sum(v) FROM t");
	assert_int_equal(rig_value(&g).i, 6);
	rig_same(&g);
	rig_close(&g);
}

static void the_idle_and_the_long_end(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v=1 WHERE id=1");
	assert_true(store_transactions_expire(f->g.leader, 0) < UINT64_MAX);
	rig_refused(&f->g, "UPDATE t SET v=2 WHERE id=1", ERR_LOCKED, "");
	store_transactions_expire(f->g.leader, UINT64_MAX / 2);
	rig_must(&f->g, "UPDATE t SET v=2 WHERE id=1");
	must_fail(&f->a, "UPDATE t SET v=3 WHERE id=1", ERR_CONFLICT);
	assert_non_null(strstr(f->g.request.err.text, "idle"));
}

static void a_rewind_ends_them(void **state)
{
	struct fixture *f = *state;
	struct err e;

	must(&f->a, "UPDATE t SET v=1 WHERE id=1");
	store_transactions_end(f->g.leader, "the leader has changed");
	must_fail(&f->a, "UPDATE t SET v=1 WHERE id=1", ERR_CONFLICT);
	assert_non_null(strstr(f->g.request.err.text, "the leader has changed"));
	begin(&f->a);
	must(&f->a, "UPDATE t SET v=1 WHERE id=1");
	assert_int_equal(store_rewind(f->g.leader, &e), 0);
	rig_replay(&f->g, f->g.leader, store_applied(f->g.leader) + 1, f->g.log_n);
	assert_int_equal(look(f, "SELECT sum(v) FROM t"), 60);
}

static void tune_vfs(struct store_options *o)
{
	o->vfs = STORE_VFS_NAME;
}

/* SQLite lets go of the read transaction, and would answer the next query from another state. */
static void a_failed_read_ends_a_transaction_that_reads(void **state)
{
	static struct rig g;
	struct client c = client_of(&g, 100);

	(void)state;
	store_vfs_register();
	rig_open(&g, tune_vfs);
	rig_must(&g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
	rig_must(&g, "CREATE TABLE big(v)");
	rig_must(&g, "INSERT INTO t VALUES(1,10)");
	rig_must(&g,
		 "INSERT INTO big WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 200) "
		 "SELECT zeroblob(3000) FROM n");
	assert_int_equal(ask(&c, "SELECT v FROM t"), 10);
	rig_must(&g, "UPDATE t SET v=11");
	store_vfs_fail_read("leader/ns-7.db");
	must_fail(&c, "SELECT sum(length(v)) FROM big", ERR_CONFLICT);
	assert_true(store_vfs_read_failed());
	must_fail(&c, "SELECT v FROM t", ERR_CONFLICT);
	begin(&c);
	assert_int_equal(ask(&c, "SELECT v FROM t"), 11);
	must_commit(&c);
	rig_close(&g);
}

/* What the transaction has defined must not work a second time when its records are applied. */
static void a_new_trigger_works_once(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TABLE gone(id)");
	must(&f->a, "CREATE TRIGGER g BEFORE DELETE ON t BEGIN INSERT INTO gone VALUES(old.id); "
		    "END; DELETE FROM t WHERE id=1");
	/* It makes way for another's, which is refused. */
	assert_int_equal(rig_run(&f->g, "INSERT INTO t(id) VALUES(9)"), ERR_LOCKED);
	must_commit(&f->a);
	assert_int_equal(look(f, "SELECT count(*) FROM gone"), 1);
}

/* Full-text tables write their index late: here, in the midst of what keeps rowids apart. */
static void a_late_index_is_told_beside_a_transaction(void **state)
{
	struct fixture *f = *state;
	static const char *const modules[] = {"fts4", "fts5"};

	for (int i = 0; i < 2; i++) {
		char sql[120];
		snprintf(sql, sizeof sql, "CREATE VIRTUAL TABLE %s USING %s(a)", modules[i],
			 modules[i]);
		rig_must(&f->g, sql);
		must(&f->a, "INSERT INTO t(v) VALUES(40)");
		snprintf(sql, sizeof sql,
			 "INSERT INTO %s(a) VALUES('a word'); INSERT INTO t(v) VALUES(50),(51)",
			 modules[i]);
		rig_must(&f->g, sql);
		must_commit(&f->a);
		rig_same(&f->g);
	}
}

/* What is locked besides the keys of a duplicate: nothing; the whole row; the keys of all rows. */
enum { KEYS, ROW, ALL_KEYS };

/* A write of k, or of another table, that meets the row 1 of k. */
struct refusal {
	const char *write;
	int status;
	unsigned locks;
};

static void check_refusal(struct fixture *f, const struct refusal *r)
{
	print_message("%s\n", r->write);
	rig_must(&f->g, "REPLACE INTO k VALUES(1, 'a', 0), (2, 'b', 0), (3, 'c', 0)");
	must_fail(&f->a, r->write, r->status);
	must_fail(&f->b, "DELETE FROM k WHERE id = 1", ERR_LOCKED);
	must_fail(&f->b, "UPDATE k SET n = 1 WHERE id = 1", r->locks & ROW ? ERR_LOCKED : 0);
	must_fail(&f->b, "DELETE FROM k WHERE id = 3", r->locks & ALL_KEYS ? ERR_LOCKED : 0);
	must(&f->b, "INSERT INTO k VALUES(9, 'z', 0)");
	must_commit(&f->a);
	must(&f->b, "DELETE FROM k");
	must_commit(&f->b);
}

static void duplicates_are_locked(void **state)
{
	static const struct refusal refusals[] = {
		{"INSERT OR IGNORE INTO k VALUES(1, 'b', 0)", 0, ROW},
		{"INSERT OR IGNORE INTO k VALUES(4, 'A', 0) RETURNING id; -- the end", 0, KEYS},
		{"INSERT OR IGNORE INTO k AS x SELECT id, NULL, v FROM t LIMIT 1", 0, ROW},
		{"WITH w(i) AS (SELECT 1) INSERT OR IGNORE INTO k(id) SELECT i FROM w", 0, ROW},
		{"INSERT INTO k VALUES(4, 'a', 0) ON CONFLICT DO NOTHING", 0, KEYS},
		{"INSERT INTO k VALUES(1, 'x', 0) ON CONFLICT(id) DO NOTHING", 0, ROW},
		{"INSERT INTO k VALUES(1, 'x', 0) ON CONFLICT DO UPDATE SET n = 1 WHERE n > 0 OR 0",
		 0, ROW},
		{"INSERT INTO k VALUES(4, 'a', 0) ON CONFLICT(id) DO NOTHING", ERR_SQL,
		 ROW | ALL_KEYS},
		{"INSERT INTO k VALUES(4, 'x', 0), (1, 'y', 0), (3, 'w', 0)", ERR_SQL, ROW},
		{"INSERT INTO k VALUES(4, 'A', 0)", ERR_SQL, KEYS},
		{"UPDATE OR IGNORE k SET id = 1 WHERE id = 2", 0, ROW},
		{"INSERT INTO ignoring VALUES(1)", 0, ALL_KEYS},
		{"INSERT INTO failing VALUES(1)", ERR_SQL, ALL_KEYS},
		{"INSERT OR IGNORE INTO failing VALUES(1)", 0, ALL_KEYS},
	};
	struct fixture *f = *state;
	char sql[500];

	for (int rowid = 0; rowid < 2; rowid++) {
		snprintf(sql, sizeof sql,
			 "CREATE TABLE k(id INTEGER PRIMARY KEY, u UNIQUE COLLATE NOCASE, n)%s; "
			 "CREATE TABLE ignoring(id); CREATE TRIGGER i AFTER INSERT ON ignoring "
			 "BEGIN INSERT INTO k(id) VALUES(new.id) ON CONFLICT DO NOTHING; END; "
			 "CREATE TABLE failing(id); CREATE TRIGGER f AFTER INSERT ON failing "
			 "BEGIN INSERT INTO k(id) VALUES(new.id); END",
			 rowid ? "" : " WITHOUT ROWID");
		rig_must(&f->g, sql);
		for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
			check_refusal(f, &refusals[i]);
		rig_must(&f->g, "DROP TABLE ignoring; DROP TABLE failing; DROP TABLE k");
	}
	rig_must(&f->g, "CREATE TABLE k(id INTEGER PRIMARY KEY ON CONFLICT IGNORE, u, n)");
	check_refusal(f, &(struct refusal){"INSERT INTO k VALUES(1, 'x', 0)", 0, ALL_KEYS});
}

static void a_row_that_a_trigger_skips_is_locked(void **state)
{
	struct fixture *f = *state;

	rig_must(&f->g, "CREATE TRIGGER r BEFORE DELETE ON t WHEN old.v = 10 BEGIN SELECT "
			"RAISE(IGNORE); END");
	must(&f->a, "DELETE FROM t WHERE id = 1");
	must(&f->b, "UPDATE t SET v = 0 WHERE id = 2");
	must_fail(&f->b, "UPDATE t SET v = 0 WHERE id = 1", ERR_LOCKED);
	must_commit(&f->a);
	must_commit(&f->b);
}

/* After an interrupted write, unflushed entries are applied again, also a CREATE TABLE. That
 * must not count as a schema change of the next step, whose statement it would free. */
static void a_replayed_schema_change_does_not_concern_a_step(void **state)
{
	struct rig g;

	(void)state;
	rig_open(&g, limit_time);
	struct client a = client_of(&g, 1);
	a.flags = isolation_flags(ISOLATION_READ_COMMITTED);
	rig_must(&g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
	must(&a, "INSERT INTO t VALUES(1, 40)");
	rig_must(&g, "CREATE TABLE other(n)");
	rig_refused(&g,
		    "INSERT INTO other WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n FROM c) "
		    "SELECT count(*) FROM c",
		    ERR_TIMEOUT, "longer");
	must(&a, "UPDATE t SET v = v + 1 WHERE v > 20");
	must_commit(&a);
	rig_must(&g, "SELECT v FROM t");
	assert_int_equal(rig_value(&g).i, 41);
	rig_close(&g);
}

static void a_later_rollback_ends_an_abandoned_transaction(void **state)
{
	struct fixture *f = *state;

	must(&f->a, "UPDATE t SET v = 11 WHERE id = 1");
	begin(&f->a);
	assert_int_equal(send(&f->a, SQL_STEP_ROLLBACK, NULL), ERR_CONFLICT);
	assert_int_equal(ask(&f->b, "UPDATE t SET v = v + 2 WHERE id = 1 RETURNING v"), 12);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(what_is_written_shows_to_others_at_commit),
		T(a_snapshot_is_read_until_the_first_write),
		T(a_row_changed_since_it_was_read_cannot_be_written),
		T(writers_of_different_rows_both_commit),
		T(a_locked_row_is_refused_until_its_owner_ends),
		T(keys_are_locked_beside_a_table_named_like_a_pragma),
		T(a_ring_of_waiting_transactions_is_broken),
		T(a_rollback_leaves_nothing),
		T(a_failed_statement_leaves_the_transaction_open),
		T(a_commit_sent_again_is_executed_once),
		T(a_unique_value_is_locked),
		T(duplicates_are_locked),
		T(a_row_that_a_trigger_skips_is_locked),
		T(everybody_gets_a_rowid_of_their_own),
		T(what_a_locking_query_returns_is_locked),
		T(a_locking_query_with_a_limit_locks_what_it_returns),
		T(foreign_keys_hold_between_transactions),
		T(what_refers_to_other_rows_outlasts_parking),
		T(what_triggers_did_is_not_done_again),
		T(definitions_are_changed_alone),
		T(full_text_tables_want_one_request),
		T(savepoints_outlast_parking),
		cmocka_unit_test(a_write_that_is_stopped_takes_nothing_else_with_it),
		cmocka_unit_test(a_failed_read_ends_a_transaction_that_reads),
		T(counters_that_it_sets_keep_other_writers_out),
		T(counters_that_its_triggers_set_keep_other_writers_out),
		T(counters_that_its_trigger_sets_are_replicated),
		T(the_idle_and_the_long_end),
		T(a_rewind_ends_them),
		T(a_later_rollback_ends_an_abandoned_transaction),
		cmocka_unit_test(a_replayed_schema_change_does_not_concern_a_step),
		T(a_new_trigger_works_once),
		T(a_late_index_is_told_beside_a_transaction),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
