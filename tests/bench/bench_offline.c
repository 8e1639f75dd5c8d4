/* Measures offline writes: how fast a replica queues them, and how fast the cluster merges them
 * while it serves other writers of the same table. */
#include "tests/bench/visitors.h"

#include <inttypes.h>
#include <pthread.h>
#include <sqlite3.h>

#define REPLICA (BENCH_NODES + 1)
#define VOTERS ((2u << BENCH_NODES) - 2)
#define QUEUED 100000
#define CLIENTS 64
#define ALONE_US 2000000
#define AFTERWARDS_US 5000000 /* as long as a merge, so that both include periodic work */
#define SLICE_US 50000
#define PATIENCE_US 120000000
/* The replica's first range of keys (agent/store/merge/keys.h). */
#define ITS_ROWS " FROM visits WHERE id BETWEEN 5040000001 AND 5050000000"
#define ITS_LAST "SELECT ifnull(max(id), 5040000000) - 5040000000" ITS_ROWS

static struct figure writes = {.name = "offline_writes",
			       .what = "writes of one HTTP client at a replica that is cut off",
			       .unit = "writes/s",
			       .no_goal = true,
			       .method = "single-row inserts for 2 s, each synced"};
static struct figure ratio = {
	.name = "offline_writes_ratio",
	.what = "… against SQLite alone",
	.unit = "x",
	.goal = 0.5,
	.method = "the same inserts in one process, WAL, synchronous=FULL, in the same directory"};
static struct figure merge = {.name = "offline_merge",
			      .what = "merging 100,000 queued single-row writes",
			      .unit = "s",
			      .goal = 5,
			      .at_most = true,
			      .method = "from the start of the replica's process"};
static struct figure others = {
	.name = "offline_merge_others",
	.what = "… the rate of other writes meanwhile",
	.unit = "%",
	.goal = 75,
	.method =
		"64 HTTP clients insert into the same table without pause; against 5 s afterwards"};

static int dial(struct bench *b, struct visitor *v, uint32_t node)
{
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	unsigned port = conf_address_port(testbed_node(b->testbed, node)->peer) + 2;
	int rc = 0;

	for (int i = 0; i < CLIENTS && !rc; i++) {
		if (v[i].fd > 0)
			close(v[i].fd);
		rc = visitor_dial(&v[i], port, &b->err);
	}
	return rc;
}

static int ask_number(struct bench *b, const char *sql, uint64_t *ret)
{
	const struct client_statement s = {.text = slice_str(sql)};
	const struct client_request r = {
		.mode = SQL_READ, .level = SQL_LINEARIZABLE, .statements = &s, .statements_n = 1};
	struct sql_result_cursor cursor;
	struct sql_answer answer;
	struct sql_result result;
	struct caller *caller = NULL;
	struct buf body;

	buf_init(&body, 4096);
	int rc = caller_new(&caller, b->client, &b->err);
	rc = rc ? rc : client_wait(caller, &r, &body, &answer, &b->err);
	if (!rc) {
		sql_result_cursor_init(&cursor, &answer);
		*ret = sql_result_next(&cursor, &result) == 1
			       ? (uint64_t)value_get(&result.values).i
			       : 0;
	}
	caller_free(caller);
	buf_done(&body);
	return rc;
}

static int sqlite_alone(struct bench *b, double *ret_rate)
{
	char path[CONF_PATH_MAX + 16];
	sqlite3 *db = NULL;
	uint64_t n = 0;

	snprintf(path, sizeof path, "%s/alone.db", b->testbed->dir);
	int rc =
		sqlite3_open(path, &db) ||
		sqlite3_exec(db, "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL;" VISITORS_TABLE,
			     NULL, NULL, NULL);
	for (uint64_t until_us = clock_mono_us() + ALONE_US; !rc && clock_mono_us() < until_us; n++)
		rc = sqlite3_exec(
			db,
			"INSERT INTO visits(who, what) VALUES(7, 'a row of about a hundred "
			"bytes, as they say it usually is: this one has not many more')",
			NULL, NULL, NULL);
	rc = rc ? err_set(&b->err, ERR_SQL, "%s", sqlite3_errmsg(db)) : 0;
	sqlite3_close(db);
	*ret_rate = (double)n * 1e6 / ALONE_US;
	return rc;
}

/* Leaves at least QUEUED writes in the queue of a stopped replica. */
static int fill_queue(struct bench *b, struct visitor *v, uint64_t *ret_queued)
{
	struct testbed *t = b->testbed;
	uint64_t n = 0;
	double alone = 1;
	int rc = testbed_sql(t, "ALTER NAMESPACE main WITH (CONFLICTS = 'MERGE')", 30000, &b->err);

	rc = rc ? rc : testbed_sql(t, VISITORS_TABLE, 30000, &b->err);
	rc = rc ? rc : testbed_settle(t, testbed_all(t), 30000, NULL, &b->err);
	rc = rc ? rc : testbed_stop(t, VOTERS, &b->err);
	rc = rc ? rc : dial(b, v, REPLICA);
	/* This one waits until the replica knows that it is cut off. */
	rc = rc ? rc : visitors_run(v, 1, 0, ret_queued, &b->err);
	rc = rc ? rc : sqlite_alone(b, &alone);
	rc = rc ? rc : visitors_run(v, 1, ALONE_US, &n, &b->err);
	figure_add(&writes, (double)n * 1e6 / ALONE_US);
	figure_add(&ratio, (double)n * 1e6 / ALONE_US / alone);
	while (!rc && (*ret_queued += n) < QUEUED)
		rc = visitors_run(v, CLIENTS, SLICE_US / 10, &n, &b->err);
	return rc ? rc : testbed_stop(t, 1u << REPLICA, &b->err);
}

/* The cluster's other writers. */
struct office {
	struct visitor *v;
	atomic_uint_fast64_t done;
	atomic_bool stop;
	struct err err;
};

static void *keep_writing(void *office)
{
	struct office *o = office;
	uint64_t n;

	while (!o->stop && visitors_run(o->v, CLIENTS, SLICE_US, &n, &o->err) == 0)
		o->done += n;
	return NULL;
}

static int await_merge(struct bench *b, uint64_t queued)
{
	uint64_t until_us = clock_mono_us() + PATIENCE_US, merged = 0;
	int rc = 0;

	while (!rc && merged < queued) {
		cli_sleep_ms(100);
		rc = ask_number(b, ITS_LAST, &merged);
		if (!rc && (cli_interrupted() || clock_mono_us() > until_us))
			rc = err_set(&b->err, ERR_TIMEOUT, "the queue was not merged");
	}
	return rc;
}

static int measure(struct bench *b, struct office *o, uint64_t queued, pid_t *ret_pid)
{
	cli_sleep_ms(500);
	uint64_t begun_us = clock_mono_us(), before = o->done;
	int rc = bench_drover(b, (const char *[]){"start", "n4", NULL}, ret_pid);

	rc = rc ? rc : await_merge(b, queued);
	double took_s = (double)(clock_mono_us() - begun_us) / 1e6;
	double meanwhile = (double)(o->done - before) / took_s;
	cli_sleep_ms(500);
	before = o->done;
	cli_sleep_ms(AFTERWARDS_US / 1000);
	figure_add(&merge, took_s);
	figure_add(&others, 100 * meanwhile / ((double)(o->done - before) * 1e6 / AFTERWARDS_US));
	return rc;
}

static int merge_queue(struct bench *b, struct visitor *v, uint64_t queued)
{
	struct office office = {.v = v};
	pthread_t thread;
	uint64_t rows = 0;
	uint32_t leader = 1;
	pid_t pid = 0;
	int rc = testbed_start(b->testbed, VOTERS, &b->err);

	rc = rc ? rc : testbed_leader(b->testbed, 30000, &leader, &b->err);
	rc = rc ? rc : dial(b, v, leader);
	if (rc || pthread_create(&thread, NULL, keep_writing, &office))
		return rc ? rc : err_set(&b->err, ERR_IO, "cannot start a thread");
	rc = measure(b, &office, queued, &pid);
	office.stop = true;
	pthread_join(thread, NULL);
	if (!rc && office.err.code)
		rc = err_set(&b->err, office.err.code, "a write failed: %s", office.err.text);
	while (!rc && (rc = bench_over(b, pid)) == 0)
		cli_sleep_ms(10);
	rc = rc < 0 ? rc : ask_number(b, "SELECT count(*)" ITS_ROWS, &rows);
	if (!rc && rows != queued)
		rc = err_set(&b->err, ERR_CORRUPT,
			     "%" PRIu64 " rows were queued, and %" PRIu64 " merged", queued, rows);
	return rc;
}

static int run(struct bench *b)
{
	static struct visitor v[CLIENTS];
	int rc = 0;

	if (!bench_wants(b, "offline"))
		return 0;
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		uint64_t queued = 0;
		rc = bench_open_with(b, 1, 1, NULL);
		rc = rc ? rc : fill_queue(b, v, &queued);
		rc = rc ? rc : merge_queue(b, v, queued);
		bench_close(b);
	}
	for (struct figure **f = (struct figure *[]){&writes, &ratio, &merge, &others, NULL};
	     !rc && *f; f++)
		bench_tell(*f);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_offline"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
