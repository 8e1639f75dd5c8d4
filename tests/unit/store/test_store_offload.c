/* Writes that take long are offloaded: what others do meanwhile, and what becomes of both. */
#include "agent/store/namespace/state.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/transaction/transaction.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Some ten milliseconds of counting, as an expression. */
#define LONG                                                                             \
	"(WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM c WHERE n<100000) " \
	"SELECT count(*)*0+1 FROM c)"

static void tune(struct store_options *o)
{
	o->busy_ms_max = 1;
	o->statement_ms_max = 60000;
}

static void open_rig(struct rig *g)
{
	rig_open(g, tune);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER, w INTEGER)");
	rig_must(g, "CREATE TABLE other(id INTEGER PRIMARY KEY, v INTEGER)");
	rig_must(g, "INSERT INTO t VALUES(1, 10, 0), (2, 20, 0), (3, 30, 0)");
}

/* A long write, beside the rig's own requests. */
struct write {
	struct rig *g;
	struct buf message;
	struct sql_request sql;
	struct store_request request;
	unsigned runs; /* offloaded */
};

static void init(struct write *w, struct rig *g, struct sql_request head, const char *text)
{
	struct sql_writer writer;

	*w = (struct write){.g = g, .request = {.sql = &w->sql}};
	buf_init(&w->message, 65536);
	buf_init(&w->request.results, 1 << 20);
	sql_request_begin(&writer, &w->message, &head, 1);
	sql_request_add(&writer, slice_str(text), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&w->message), &w->sql));
}

static void write_init(struct write *w, struct rig *g, const char *text)
{
	static uint64_t clients = 9;

	init(w, g, (struct sql_request){.client = ++clients, .sequence = 1}, text);
}

/* A step of client 1's transaction. */
static void step_init(struct write *w, struct rig *g, enum sql_step step, const char *text)
{
	init(w, g,
	     (struct sql_request){.client = 1,
				  .transaction = 1,
				  .step = step,
				  .sequence = step == SQL_STEP_COMMIT ? 1 : 0},
	     text);
}

static void write_done(struct write *w)
{
	store_offload_leave(&w->request);
	buf_done(&w->message);
	buf_done(&w->request.results);
}

/* One turn on the writer, as an executor does it. */
static int turn(struct write *w)
{
	struct store_request *r = &w->request;
	struct rig *g = w->g;
	struct err e;

	buf_clear(&r->results);
	/* The rig puts it into its log. */
	struct store_request mine = g->request;
	struct sql_request sql = g->sql;
	g->request = *r;
	g->sql = w->sql;
	int status = rig_execute(g);
	*r = g->request;
	r->sql = &w->sql;
	g->request = mine;
	g->sql = sql;
	if (r->awaits == AWAITS_FLUSH)
		assert_int_equal(store_flush(g->leader, 0, &e), 0);
	return status;
}

/* Until it is to be offloaded. */
static void begin(struct write *w)
{
	while (turn(w) == ERR_BUSY)
		;
	if (w->request.status || !w->request.too_slow)
		fail_msg("it does not get offloaded: %s",
			 w->request.status ? w->request.err.text : "done");
}

/* Runs it, and on until it has an answer. */
static int finish(struct write *w)
{
	int status;

	do {
		if (w->request.too_slow) {
			store_offload_run(&w->request, 60000);
			w->request.too_slow = false;
			w->runs++;
		}
		status = turn(w);
	} while (status == ERR_BUSY || w->request.too_slow);
	return status;
}

static void a_plan_that_is_outdated_meanwhile_does_not_run(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	for (enum sql_step step = SQL_STEP_NONE; step <= SQL_STEP_FIRST; step++) {
		open_rig(&g);
		struct sql_request head = {.client = 1,
					   .transaction = step == SQL_STEP_FIRST,
					   .step = step,
					   .flags = SQL_SCHEMA,
					   .schema = g.log_n};
		init(&w, &g, head, "UPDATE t SET v = v + " LONG);
		assert_int_equal(turn(&w), ERR_BUSY);
		assert_true(offload_is_wanted(&w.request));
		rig_must(&g, "ALTER TABLE t ADD COLUMN x");
		assert_int_equal(finish(&w), ERR_OUTDATED);
		write_done(&w);
		rig_close(&g);
	}
}

static void others_write_while_it_runs(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "UPDATE t SET v = v + " LONG " WHERE id < 3 RETURNING v");
	begin(&w);
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	rig_must(&g, "INSERT INTO t VALUES(4, 40, 7)");
	assert_int_equal(finish(&w), 0);
	assert_true(w.request.wrote);
	assert_int_equal(w.runs, 1);
	rig_must(&g, "SELECT group_concat(v || ':' || w) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "11:0,21:0,30:0,40:7", 19);
	rig_same(&g);
	/* Sent again, it is not done again. */
	size_t answer = w.request.results.len;
	store_offload_leave(&w.request);
	assert_int_equal(turn(&w), 0);
	assert_int_not_equal(w.request.duplicate_of, 0);
	assert_int_equal(w.request.results.len, answer);
	write_done(&w);
	rig_close(&g);
}

static void one_that_is_sent_again_waits_for_the_first(void **state)
{
	static struct rig g;
	struct write w, again;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "UPDATE t SET v = v + " LONG);
	init(&again, &g, w.sql, "UPDATE t SET v = v + " LONG);
	begin(&w);
	assert_int_equal(turn(&again), ERR_LOCKED);
	assert_int_equal(finish(&w), 0);
	assert_int_equal(turn(&again), 0);
	assert_int_not_equal(again.request.duplicate_of, 0);
	rig_must(&g, "SELECT v FROM t WHERE id = 1");
	assert_int_equal(rig_value(&g).i, 11);
	write_done(&again);
	write_done(&w);
	rig_close(&g);
}

static void it_is_run_again_when_its_rows_were_changed(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "UPDATE t SET v = v + " LONG);
	begin(&w);
	rig_must(&g, "UPDATE t SET v = 100 WHERE id = 1");
	store_offload_run(&w.request, 60000);
	w.request.too_slow = false;
	begin(&w);
	/* Now its table is locked for others, and no other one. */
	rig_refused(&g, "UPDATE t SET v = 200 WHERE id = 1", ERR_LOCKED, "open transaction");
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	assert_int_equal(finish(&w), 0);
	rig_must(&g, "SELECT group_concat(v) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "101,21,31", 9);
	rig_must(&g, "UPDATE t SET v = 200 WHERE id = 1");
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

/* Each would leave one row only if the other one is there: alone, one of them does nothing. */
static void two_that_read_what_the_other_writes_run_one_after_another(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	write_init(&w, &g, "DELETE FROM t WHERE id = 1 AND (SELECT count(*) FROM other) = " LONG);
	begin(&w);
	rig_must(&g, "DELETE FROM other WHERE id = 1 AND (SELECT count(*) FROM t) = 3");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 2);
	rig_must(&g, "SELECT (SELECT count(*) FROM t) * 10 + (SELECT count(*) FROM other)");
	assert_int_equal(rig_value(&g).i, 30);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void it_does_not_land_before_a_change_of_what_it_reads(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "UPDATE t SET w = (SELECT count(*) FROM other) + " LONG);
	begin(&w);
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 2);
	rig_must(&g, "SELECT w FROM t WHERE id = 1");
	assert_int_equal(rig_value(&g).i, 2);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void a_key_taken_meanwhile_is_seen(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "INSERT INTO other(v) SELECT v + " LONG " FROM t");
	begin(&w);
	rig_must(&g, "INSERT INTO other VALUES(2, 7)");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 2);
	rig_must(&g, "SELECT group_concat(id || ':' || v) FROM other");
	assert_memory_equal(rig_value(&g).s.p, "2:7,3:11,4:21,5:31", 18);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void foreign_keys_hold(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	rig_must(&g, "CREATE TABLE child(id INTEGER PRIMARY KEY, t REFERENCES t(id))");
	write_init(&w, &g, "DELETE FROM t WHERE id >= 2 * " LONG);
	begin(&w);
	rig_must(&g, "INSERT INTO child VALUES(1, 3)");
	assert_int_equal(finish(&w), ERR_SQL);
	assert_non_null(strstr(w.request.err.text, "FOREIGN KEY"));
	write_done(&w);
	/* And the other way round. */
	write_init(&w, &g, "INSERT INTO child SELECT id + 10, id FROM t WHERE id > " LONG);
	begin(&w);
	rig_must(&g, "DELETE FROM t WHERE id = 2");
	assert_int_equal(finish(&w), 0);
	rig_must(&g, "SELECT group_concat(id) FROM child");
	assert_memory_equal(rig_value(&g).s.p, "1,13", 4);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void definitions_and_full_text_go_to_the_writer(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	rig_must(&g, "CREATE VIRTUAL TABLE words USING fts5(word)");
	write_init(&w, &g, "INSERT INTO words SELECT 'word' || (id + " LONG ") FROM t");
	begin(&w);
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 1);
	rig_must(&g, "SELECT count(*) FROM words WHERE words MATCH 'word3'");
	assert_int_equal(rig_value(&g).i, 1);
	write_done(&w);
	write_init(&w, &g, "CREATE TABLE made AS SELECT v + " LONG " AS v FROM t");
	assert_int_equal(turn(&w), 0);
	assert_null(w.request.offload);
	write_done(&w);
	write_init(&w, &g, "UPDATE t SET v = v + " LONG "; CREATE INDEX made_later ON t(v)");
	begin(&w);
	assert_int_equal(finish(&w), 0);
	rig_must(&g, "SELECT count(*) FROM pragma_index_list('t')");
	assert_int_equal(rig_value(&g).i, 1);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void a_bulk_insert_runs_only_once(void **state)
{
	static struct rig g;
	const struct sql_statement bulk = {
		.text = slice_str("INSERT INTO other VALUES(1, " LONG ")"),
		.descriptor = {.kind = SQL_KIND_SQLITE, .traits = TRAIT_BULK}};
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "");
	buf_cut(&w.message, w.message.len - w.sql.statements.n);
	sql_request_put(&w.message, &bulk, bulk.text);
	assert_true(sql_request_decode(buf_slice(&w.message), &w.sql));
	assert_int_equal(turn(&w), 0);
	assert_true(w.request.wrote);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void an_error_is_its_answer(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "INSERT INTO t SELECT id + " LONG ", v, w FROM t");
	begin(&w);
	assert_int_equal(finish(&w), ERR_SQL);
	assert_non_null(strstr(w.request.err.text, "UNIQUE constraint failed: t.id"));
	assert_false(w.request.wrote);
	rig_must(&g, "SELECT count(*) FROM t");
	assert_int_equal(rig_value(&g).i, 3);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

/* Reading these rows again takes longer than guards may, which must not stop the statement. */
static void one_whose_rows_are_slow_to_find_succeeds(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(
		&w, &g,
		"INSERT INTO t(v, w) WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM "
		"c WHERE n < 3000) SELECT n, 1 FROM c");
	assert_int_equal(finish(&w), 0);
	write_done(&w);
	write_init(&w, &g, "UPDATE t SET w = 2 WHERE length(hex(zeroblob(20000 + v))) > 0");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 1);
	g.leader->o.busy_ms_max = 0; /* on a slow machine, the sum would be offloaded too */
	rig_must(&g, "SELECT sum(w) FROM t");
	assert_int_equal(rig_value(&g).i, 2 * 3003);
	write_done(&w);
	rig_close(&g);
}

static void one_that_is_given_up_leaves_nothing(void **state)
{
	static struct rig g;
	struct store_transactions open;
	struct write w;

	(void)state;
	open_rig(&g);
	write_init(&w, &g, "UPDATE t SET v = v + " LONG);
	begin(&w);
	write_done(&w);
	store_transactions_count(g.leader, &open);
	assert_int_equal(open.open, 1);
	store_transactions_expire(g.leader, 0);
	store_transactions_count(g.leader, &open);
	assert_int_equal(open.open, 0);
	/* The same when the node ceases to lead: it is begun again, if anybody asks. */
	write_init(&w, &g, "UPDATE t SET v = v + " LONG);
	begin(&w);
	store_transactions_end(g.leader, "the node has ceased to lead");
	assert_int_equal(finish(&w), 0);
	rig_must(&g, "SELECT group_concat(v) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "11,21,31", 8);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void many_short_statements_are_offloaded_too(void **state)
{
	static struct rig g;
	static char text[400000];
	struct sql_writer writer;
	struct write w;
	size_t n = 0;

	(void)state;
	open_rig(&g);
	for (int i = 0; i < 8000; i++)
		n += (size_t)snprintf(text + n, sizeof text - n, "INSERT INTO other VALUES(%d,1);",
				      i);
	write_init(&w, &g, "");
	buf_done(&w.message);
	buf_init(&w.message, 1 << 20);
	sql_request_begin(&writer, &w.message, &(struct sql_request){0}, 1);
	sql_request_add(&writer, slice_str(text), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&w.message), &w.sql));
	begin(&w);
	rig_must(&g, "UPDATE t SET v = 0");
	assert_int_equal(finish(&w), 0);
	rig_must(&g, "SELECT count(*) FROM other");
	assert_int_equal(rig_value(&g).i, 8000);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

static void step(struct rig *g, enum sql_step step, const char *text, int status)
{
	struct write w;

	step_init(&w, g, step, text);
	if (finish(&w) != status)
		fail_msg("%s: %s", text, w.request.status ? w.request.err.text : "done");
	write_done(&w);
}

static void a_step_is_offloaded_with_what_was_written_before(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	step(&g, SQL_STEP_FIRST, "UPDATE t SET w = 5 WHERE id = 1", 0);
	step_init(&w, &g, SQL_STEP_NEXT, "UPDATE t SET v = w + " LONG " WHERE id < 3");
	begin(&w);
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	rig_must(&g, "UPDATE t SET w = 7 WHERE id = 3");
	step(&g, SQL_STEP_NEXT, "SELECT 1", ERR_REFUSED);
	step(&g, SQL_STEP_COMMIT, "", ERR_REFUSED);
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 1);
	assert_true(w.request.changed);
	write_done(&w);
	/* Its rows are the transaction's until that ends. */
	rig_refused(&g, "UPDATE t SET v = 0 WHERE id = 2", ERR_LOCKED, "open transaction");
	step(&g, SQL_STEP_NEXT, "UPDATE t SET v = v + 1 WHERE id = 2", 0);
	rig_must(&g, "SELECT group_concat(v || ':' || w) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "10:0,20:0,30:7", 14);
	step(&g, SQL_STEP_COMMIT, "", 0);
	rig_must(&g, "SELECT group_concat(v || ':' || w) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "6:5,2:0,30:7", 12);
	rig_same(&g);
	rig_close(&g);
}

static void rows_keep_their_table_after_a_long_step_in_another(void **state)
{
	static struct rig g;

	(void)state;
	open_rig(&g);
	step(&g, SQL_STEP_FIRST, "UPDATE t SET w = 5 WHERE id = 1", 0);
	step(&g, SQL_STEP_NEXT, "INSERT INTO other VALUES(1, " LONG ")", 0);
	step(&g, SQL_STEP_NEXT, "UPDATE t SET w = 6 WHERE id = 2", 0);
	step(&g, SQL_STEP_COMMIT, "", 0);
	rig_must(&g, "SELECT sum(w) FROM t");
	assert_int_equal(rig_value(&g).i, 11);
	rig_same(&g);
	rig_close(&g);
}

static void a_step_locks_its_duplicate(void **state)
{
	static struct rig g;

	(void)state;
	open_rig(&g);
	step(&g, SQL_STEP_FIRST, "INSERT OR IGNORE INTO t VALUES(1, " LONG ", 0)", 0);
	step(&g, SQL_STEP_NEXT, "INSERT INTO t VALUES(2, " LONG ", 0)", ERR_SQL);
	rig_refused(&g, "DELETE FROM t WHERE id = 1", ERR_LOCKED, "open transaction");
	rig_refused(&g, "DELETE FROM t WHERE id = 2", ERR_LOCKED, "open transaction");
	rig_must(&g, "DELETE FROM t WHERE id = 3");
	step(&g, SQL_STEP_COMMIT, "", 0);
	rig_must(&g, "DELETE FROM t");
	rig_same(&g);
	rig_close(&g);
}

/* No finder locks the rows of a correlated subquery beside a LIMIT, so its table is locked. The
 * table that is written is not. */
static void a_step_protects_what_its_subquery_has_read(void **state)
{
	static struct rig g;
	struct sql_request head = {.client = 1,
				   .transaction = 1,
				   .step = SQL_STEP_FIRST,
				   .flags = ISOLATION_REPEATABLE_READ << SQL_ISOLATION_SHIFT};
	struct write w;

	(void)state;
	open_rig(&g);
	rig_must(&g, "INSERT INTO other VALUES(1, 1)");
	init(&w, &g, head,
	     "UPDATE t SET v = " LONG
	     " WHERE EXISTS (SELECT 1 FROM other WHERE other.id = t.id) LIMIT 1");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 1);
	write_done(&w);
	rig_refused(&g, "DELETE FROM other", ERR_LOCKED, "open transaction");
	rig_must(&g, "UPDATE t SET v = 0 WHERE id = 3");
	step(&g, SQL_STEP_COMMIT, "", 0);
	rig_must(&g, "DELETE FROM other");
	rig_same(&g);
	rig_close(&g);
}

static void a_step_meets_others(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	step_init(&w, &g, SQL_STEP_FIRST, "UPDATE t SET v = v + " LONG);
	begin(&w);
	rig_must(&g, "UPDATE t SET v = 100 WHERE id = 1");
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 2);
	write_done(&w);
	/* One whose client has gone away: the transaction goes on without it. */
	step_init(&w, &g, SQL_STEP_NEXT, "UPDATE t SET v = v + " LONG);
	begin(&w);
	write_done(&w);
	step(&g, SQL_STEP_COMMIT, "", 0);
	rig_must(&g, "SELECT group_concat(v) FROM t");
	assert_memory_equal(rig_value(&g).s.p, "101,21,31", 9);
	rig_same(&g);
	rig_close(&g);
}

static void a_row_changed_since_the_snapshot_ends_the_transaction(void **state)
{
	static struct rig g;

	(void)state;
	open_rig(&g);
	step(&g, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1", 0);
	rig_must(&g, "UPDATE t SET v = 100 WHERE id = 1");
	step(&g, SQL_STEP_NEXT, "UPDATE t SET v = 10 + " LONG " WHERE id = 1", ERR_CONFLICT);
	step(&g, SQL_STEP_COMMIT, "", ERR_CONFLICT);
	rig_must(&g, "SELECT v FROM t WHERE id = 1");
	assert_int_equal(rig_value(&g).i, 100);
	rig_same(&g);
	rig_close(&g);
}

/* Both have taken 10 and add 1. One addition must not be lost. */
static void so_does_one_that_somebody_has_given_the_same_value(void **state)
{
	static struct rig g;

	(void)state;
	open_rig(&g);
	step(&g, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1", 0);
	rig_must(&g, "UPDATE t SET v = 11 WHERE id = 1");
	step(&g, SQL_STEP_NEXT, "UPDATE t SET v = 10 + " LONG " WHERE id = 1", ERR_CONFLICT);
	rig_same(&g);
	rig_close(&g);
}

/* A transaction that has committed meanwhile counts as much as a request. */
static void foreign_keys_hold_beside_transactions(void **state)
{
	static struct rig g;
	struct write w;

	(void)state;
	open_rig(&g);
	rig_must(&g, "CREATE TABLE child(id INTEGER PRIMARY KEY, t REFERENCES t(id))");
	write_init(&w, &g, "INSERT INTO child SELECT id + 10, id FROM t WHERE id > " LONG);
	begin(&w);
	step(&g, SQL_STEP_FIRST, "DELETE FROM t WHERE id = 2", 0);
	step(&g, SQL_STEP_COMMIT, "", 0);
	assert_int_equal(finish(&w), 0);
	assert_int_equal(w.runs, 2);
	rig_must(&g, "SELECT count(*) FROM pragma_foreign_key_check");
	assert_int_equal(rig_value(&g).i, 0);
	rig_must(&g, "SELECT group_concat(id) FROM child");
	assert_memory_equal(rig_value(&g).s.p, "13", 2);
	rig_same(&g);
	write_done(&w);
	rig_close(&g);
}

/* --- whatever comes between --- */

#define ROUNDS 60
#define AWAY 3

static const char *const long_ones[] = {
	"UPDATE t SET v = v + " LONG " WHERE id % 3 = 0",
	"UPDATE t SET w = w + (SELECT count(*) FROM other) * " LONG " WHERE id < 20",
	"INSERT INTO other(v) SELECT v * " LONG " FROM t WHERE id % 5 = 0",
	"DELETE FROM other WHERE id % 7 = " LONG,
	"INSERT INTO t(v, w) SELECT v, " LONG " FROM other LIMIT 3",
};
static const char *const short_ones[] = {
	"UPDATE t SET v = v + 1 WHERE id = (SELECT min(id) FROM t)",
	"INSERT INTO other(v) VALUES(1)",
	"DELETE FROM other WHERE id = (SELECT max(id) FROM other)",
	"INSERT INTO t(v, w) VALUES(1, 1)",
	"UPDATE other SET v = v + 1 WHERE id % 11 = 3",
};

/* One more turn, unless it waits for another one's tables. true: it is done. */
static bool go_on(struct write *w)
{
	int status = w->request.too_slow ? finish(w) : turn(w);

	while (status == ERR_BUSY)
		status = turn(w);
	if (w->request.too_slow || status == ERR_LOCKED)
		return false;
	if (status)
		fail_msg("%s", w->request.err.text);
	write_done(w);
	w->g = NULL;
	return true;
}

static void begin_another(struct write *w, struct rig *g, unsigned which, int n)
{
	char text[512];

	snprintf(text, sizeof text, "%s; INSERT INTO log VALUES(%d)", long_ones[which], n);
	write_init(w, g, text);
}

/* Each is done once, and the follower has the same. */
static void leader_and_follower_agree_whatever_comes_between(void **state)
{
	static struct rig g;
	struct write away[AWAY] = {0};
	unsigned seed = 7, done = 0, open = 0;

	(void)state;
	open_rig(&g);
	rig_must(&g, "CREATE TABLE log(n)");
	rig_must(&g, "WITH RECURSIVE c(n) AS (SELECT 10 UNION ALL SELECT n+1 FROM c WHERE n<40) "
		     "INSERT INTO t SELECT n, n, n FROM c");
	for (int i = 0; i < ROUNDS || open; i++) {
		struct write *w = &away[(unsigned)rand_r(&seed) % AWAY];
		if (!w->g && i < ROUNDS) {
			begin_another(w, &g, (unsigned)rand_r(&seed) % 5, i);
			open++;
		}
		if (w->g && go_on(w)) {
			open--;
			done++;
		}
		for (int n = rand_r(&seed) % 4; n > 0; n--) {
			int status = rig_run(&g, short_ones[(unsigned)rand_r(&seed) % 5]);
			assert_true(status == 0 || status == ERR_LOCKED);
		}
	}
	rig_must(&g, "SELECT count(DISTINCT n) + count(*) FROM log");
	assert_int_equal(rig_value(&g).i, 2 * done);
	rig_same(&g);
	rig_close(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(others_write_while_it_runs),
		cmocka_unit_test(a_plan_that_is_outdated_meanwhile_does_not_run),
		cmocka_unit_test(one_that_is_sent_again_waits_for_the_first),
		cmocka_unit_test(it_is_run_again_when_its_rows_were_changed),
		cmocka_unit_test(two_that_read_what_the_other_writes_run_one_after_another),
		cmocka_unit_test(it_does_not_land_before_a_change_of_what_it_reads),
		cmocka_unit_test(a_key_taken_meanwhile_is_seen),
		cmocka_unit_test(foreign_keys_hold),
		cmocka_unit_test(definitions_and_full_text_go_to_the_writer),
		cmocka_unit_test(a_bulk_insert_runs_only_once),
		cmocka_unit_test(an_error_is_its_answer),
		cmocka_unit_test(one_whose_rows_are_slow_to_find_succeeds),
		cmocka_unit_test(one_that_is_given_up_leaves_nothing),
		cmocka_unit_test(many_short_statements_are_offloaded_too),
		cmocka_unit_test(a_step_is_offloaded_with_what_was_written_before),
		cmocka_unit_test(rows_keep_their_table_after_a_long_step_in_another),
		cmocka_unit_test(a_step_locks_its_duplicate),
		cmocka_unit_test(a_step_protects_what_its_subquery_has_read),
		cmocka_unit_test(a_step_meets_others),
		cmocka_unit_test(a_row_changed_since_the_snapshot_ends_the_transaction),
		cmocka_unit_test(so_does_one_that_somebody_has_given_the_same_value),
		cmocka_unit_test(foreign_keys_hold_beside_transactions),
		cmocka_unit_test(leader_and_follower_agree_whatever_comes_between),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
