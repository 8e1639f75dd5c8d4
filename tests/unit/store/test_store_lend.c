/* Snapshots of open transactions that other threads read, and checkpoints that want them to end. */
#include "agent/store/transaction/frozen.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/transaction/transaction.h"
#include "tests/unit/kits/store_rig.h"
#include "tests/unit/kits/store_vfs.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TRIES_MAX 200000

static int step(struct rig *g, uint64_t client, uint64_t number, enum sql_step step,
		const char *text)
{
	const char *texts[] = {text, NULL};

	g->sql = (struct sql_request){
		.client = client,
		.transaction = number,
		.step = step,
		.sequence = step == SQL_STEP_COMMIT ? number : 0,
	};
	rig_prepare(g, texts);
	int status = rig_execute(g);
	g->sql = (struct sql_request){0};
	return status;
}

/* A step on its way by another thread than the store's. */
struct reading {
	struct store *store;
	struct buf message;
	struct sql_request sql;
	struct store_request request;
	uint32_t ms_max;
	bool done;
	pthread_t thread;
};

static void reading_init(struct reading *r, struct rig *g, const char *text)
{
	struct sql_request head = {.client = 1, .transaction = 1, .step = SQL_STEP_NEXT};
	struct sql_writer w;

	*r = (struct reading){.store = g->leader, .request = {.sql = &r->sql}};
	buf_init(&r->message, 4096);
	buf_init(&r->request.results, 1 << 20);
	sql_request_begin(&w, &r->message, &head, 1);
	sql_request_add(&w, slice_str(text), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&r->message), &r->sql));
}

static void reading_done(struct reading *r)
{
	buf_done(&r->message);
	buf_done(&r->request.results);
}

static void *read_it(void *arg)
{
	struct reading *r = arg;

	r->done = store_transaction_read(r->store, RIG_NS, &r->request, r->ms_max);
	return NULL;
}

static int64_t value_of(struct reading *r)
{
	struct sql_answer a = {.results = buf_slice(&r->request.results),
			       .results_n = r->request.results_n};
	struct sql_result_cursor cursor;
	struct sql_result result;

	sql_result_cursor_init(&cursor, &a);
	assert_int_equal(sql_result_next(&cursor, &result), 1);
	assert_int_equal(result.kind, SQL_ROWS);
	return value_get(&result.values).i;
}

static void tune(struct store_options *o)
{
	o->statement_ms_max = 3600000; /* valgrind takes minutes */
}

static void open_rig(struct rig *g)
{
	rig_open(g, tune);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
	rig_must(g, "INSERT INTO t VALUES(1, 10), (2, 20)");
}

static void another_thread_reads_the_snapshot(void **state)
{
	static struct rig g;
	struct reading r, writes;

	(void)state;
	open_rig(&g);
	reading_init(&r, &g, "SELECT v FROM t WHERE id = 1");
	reading_init(&writes, &g, "UPDATE t SET v = 12 WHERE id = 1");
	assert_false(store_transaction_lends(g.leader, RIG_NS, &r.sql));
	assert_int_equal(step(&g, 1, 1, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1"), 0);
	rig_must(&g, "UPDATE t SET v = 11 WHERE id = 1");
	assert_true(store_transaction_lends(g.leader, RIG_NS, &r.sql));
	assert_false(store_transaction_lends(g.leader, RIG_NS + 1, &r.sql));
	assert_false(store_transaction_read(g.leader, RIG_NS + 1, &r.request, 0));
	pthread_create(&r.thread, NULL, read_it, &r);
	pthread_join(r.thread, NULL);
	assert_true(r.done);
	assert_int_equal(value_of(&r), 10);
	/* What would write is not done there, and from then on there is no snapshot. */
	assert_false(store_transaction_read(g.leader, RIG_NS, &writes.request, 0));
	assert_int_equal(step(&g, 1, 1, SQL_STEP_NEXT, "UPDATE t SET v = 21 WHERE id = 2"), 0);
	assert_false(store_transaction_lends(g.leader, RIG_NS, &r.sql));
	assert_false(store_transaction_read(g.leader, RIG_NS, &r.request, 0));
	assert_int_equal(step(&g, 1, 1, SQL_STEP_COMMIT, NULL), 0);
	reading_done(&writes);
	reading_done(&r);
	rig_same(&g);
	rig_close(&g);
}

#define LONG                                                                             \
	"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 3000000) " \
	"SELECT count(*) FROM n, t WHERE id = 1"

/* A transaction with a snapshot, and a long read of it that is still to be done. */
static void begin_long_read(struct rig *g, struct reading *ret_reading)
{
	open_rig(g);
	assert_int_equal(store_flush(g->leader, 0, NULL), 0); /* else it would be put off */
	assert_int_equal(step(g, 1, 1, SQL_STEP_FIRST, "SELECT v FROM t"), 0);
	reading_init(ret_reading, g, LONG);
}

static void a_long_read_is_left_to_others(void **state)
{
	static struct rig g;
	struct reading r;

	(void)state;
	begin_long_read(&g, &r);
	assert_false(store_transaction_read(g.leader, RIG_NS, &r.request, 1));
	assert_true(store_transaction_read(g.leader, RIG_NS, &r.request, 0));
	assert_int_equal(value_of(&r), 3000000);
	reading_done(&r);
	rig_close(&g);
}

/* The store's thread begins it, and has others to serve: it does not stay with the first query
 * either. */
static void a_long_first_read_is_left_to_others(void **state)
{
	static struct rig g;
	struct reading r;

	(void)state;
	open_rig(&g);
	reading_init(&r, &g, LONG);
	assert_int_equal(step(&g, 1, 1, SQL_STEP_FIRST, LONG), ERR_TIMEOUT);
	assert_true(g.request.too_slow);
	rig_must(&g, "DELETE FROM t");
	assert_true(store_transaction_read(g.leader, RIG_NS, &r.request, 0));
	assert_int_equal(value_of(&r), 3000000);
	reading_done(&r);
	rig_close(&g);
}

/* The transaction ends, and the store closes, while another thread reads. */
static void a_reader_outlives_the_transaction(void **state)
{
	static struct rig g;
	struct reading r;

	(void)state;
	begin_long_read(&g, &r);
	pthread_create(&r.thread, NULL, read_it, &r);
	while (store_transaction_lends(g.leader, RIG_NS, &r.sql))
		usleep(100);
	assert_int_equal(step(&g, 1, 1, SQL_STEP_ROLLBACK, NULL), 0);
	rig_close(&g);
	pthread_join(r.thread, NULL);
	assert_true(r.done);
	assert_int_equal(value_of(&r), 3000000);
	reading_done(&r);
}

static void tune_vfs(struct store_options *o)
{
	o->vfs = STORE_VFS_NAME;
	o->cache_kib = 64;
}

/* Its table `big` does not fit into the cache. All is flushed. */
static void open_failing_rig(struct rig *g)
{
	store_vfs_register();
	rig_open(g, tune_vfs);
	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
	rig_must(g, "INSERT INTO t VALUES(1, 10)");
	rig_must(g, "CREATE TABLE big(v)");
	rig_must(g, "INSERT INTO big WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 200) "
		    "SELECT zeroblob(3000) FROM n");
	assert_int_equal(store_flush(g->leader, 0, NULL), 0);
}

/* SQLite ends a snapshot with some errors: the store's thread finds it so, and ends the
 * transaction. */
static void a_snapshot_that_an_error_ended_is_a_conflict(void **state)
{
	static struct rig g;
	struct reading r;

	(void)state;
	open_failing_rig(&g);
	assert_int_equal(step(&g, 1, 1, SQL_STEP_FIRST, "SELECT v FROM t"), 0);
	reading_init(&r, &g, "SELECT sum(length(v)) FROM big");
	store_vfs_fail_read("leader/ns-7.db");
	assert_false(store_transaction_read(g.leader, RIG_NS, &r.request, 0));
	assert_true(store_vfs_read_failed());
	assert_int_equal(step(&g, 1, 1, SQL_STEP_NEXT, "SELECT sum(length(v)) FROM big"),
			 ERR_CONFLICT);
	reading_done(&r);
	rig_close(&g);
}

static uint64_t flushes(struct rig *g)
{
	struct store_stats s;

	store_stats(g->leader, &s);
	return s.flushes;
}

static int64_t ask(struct rig *g, uint64_t number, enum sql_step which, const char *text)
{
	assert_int_equal(step(g, 1, number, which, text), 0);
	return rig_value(g).i;
}

static void the_only_transaction_gets_its_snapshot_when_another_client_comes(void **state)
{
	static struct rig g;

	(void)state;
	open_rig(&g);
	uint64_t before = flushes(&g);
	for (uint64_t i = 1; i <= 3; i++) {
		assert_int_equal(ask(&g, i, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1"), 9 + i);
		assert_int_equal(step(&g, 1, i, SQL_STEP_NEXT, "UPDATE t SET v = v + 1"), 0);
		assert_int_equal(step(&g, 1, i, SQL_STEP_COMMIT, NULL), 0);
	}
	assert_int_equal(ask(&g, 4, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1"), 13);
	assert_int_equal(flushes(&g), before);
	assert_int_equal(step(&g, 2, 1, SQL_STEP_FIRST, "UPDATE t SET v = 0"), 0);
	assert_int_equal(flushes(&g), before + 1);
	assert_int_equal(ask(&g, 4, SQL_STEP_NEXT, "SELECT sum(v) FROM t"), 36);
	assert_int_equal(step(&g, 2, 1, SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(ask(&g, 4, SQL_STEP_NEXT, "SELECT sum(v) FROM t"), 36);
	assert_int_equal(step(&g, 1, 4, SQL_STEP_NEXT, "UPDATE t SET v = 1"), ERR_CONFLICT);
	rig_same(&g);
	rig_close(&g);
}

/* SQLite rolls the writer's whole transaction back then. */
static void a_read_that_fails_on_the_writer_loses_no_entry(void **state)
{
	static struct rig g;

	(void)state;
	open_failing_rig(&g);
	rig_must(&g, "UPDATE t SET v = 11");
	assert_int_equal(ask(&g, 1, SQL_STEP_FIRST, "SELECT v FROM t"), 11);
	store_vfs_fail_read("leader/ns-7.db");
	assert_int_equal(ask(&g, 1, SQL_STEP_NEXT, "SELECT sum(length(v)) FROM big"), 600000);
	assert_true(store_vfs_read_failed());
	assert_int_equal(ask(&g, 1, SQL_STEP_NEXT, "SELECT v FROM t"), 11);
	assert_int_equal(step(&g, 1, 1, SQL_STEP_COMMIT, NULL), 0);
	rig_same(&g);
	rig_close(&g);
}

struct checkpoints {
	struct store *store;
	atomic_bool stop;
	pthread_t thread;
};

static void *run_checkpoints(void *arg)
{
	struct checkpoints *c = arg;
	struct err e;

	while (!atomic_load(&c->stop)) {
		int code = store_checkpoint(c->store, 1 << 20, &e);
		if (code && code != ERR_BUSY)
			abort();
		usleep(1000);
	}
	return NULL;
}

static uint64_t wal_bytes(struct rig *g)
{
	struct store_stats s;

	store_stats(g->leader, &s);
	return s.sqlite_wal_bytes;
}

/* Two clients take turns so that one of them always has a snapshot open: the WAL starts over all
 * the same, since the next one has to wait for a moment. */
static void the_wal_starts_over_beside_transactions_that_read(void **state)
{
	static struct rig g;
	struct checkpoints c = {0};
	uint64_t number[2] = {0}, largest = 0;
	bool open[2] = {false}, again = false;

	(void)state;
	open_rig(&g);
	rig_must(&g, "CREATE TABLE big(v)");
	c.store = g.leader;
	pthread_create(&c.thread, NULL, run_checkpoints, &c);
	for (unsigned i = 0; i < TRIES_MAX && !again; i++) {
		unsigned k = i % 2;
		if (!open[k]) {
			int status = step(&g, 1 + k, ++number[k], SQL_STEP_FIRST,
					  "SELECT v FROM t WHERE id = 1");
			assert_true(status == 0 || status == ERR_LOCKED);
			open[k] = status == 0;
			if (!open[k]) {
				assert_int_equal(
					step(&g, 1 + k, number[k], SQL_STEP_ROLLBACK, NULL), 0);
				store_transactions_expire(g.leader, 0);
				usleep(100);
			}
			continue;
		}
		assert_int_equal(step(&g, 1 + k, number[k], SQL_STEP_NEXT,
				      "INSERT INTO big VALUES(zeroblob(20000))"),
				 0);
		assert_int_equal(step(&g, 1 + k, number[k], SQL_STEP_COMMIT, NULL), 0);
		open[k] = false;
		uint64_t bytes = wal_bytes(&g);
		again = largest > 1 << 20 && bytes < largest / 2;
		largest = bytes > largest ? bytes : largest;
	}
	atomic_store(&c.stop, true);
	pthread_join(c.thread, NULL);
	assert_true(again);
	rig_close(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_thread_reads_the_snapshot),
		cmocka_unit_test(a_long_read_is_left_to_others),
		cmocka_unit_test(a_long_first_read_is_left_to_others),
		cmocka_unit_test(a_reader_outlives_the_transaction),
		cmocka_unit_test(a_snapshot_that_an_error_ended_is_a_conflict),
		cmocka_unit_test(the_only_transaction_gets_its_snapshot_when_another_client_comes),
		cmocka_unit_test(a_read_that_fails_on_the_writer_loses_no_entry),
		cmocka_unit_test(the_wal_starts_over_beside_transactions_that_read),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
