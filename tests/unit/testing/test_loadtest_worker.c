/* A worker of the load test against a source in memory that loses connections, is overloaded, and
 * does things late. Rows are this test's own too: an id, and a value that follows from row and
 * version. */
#include "console/testing/load/versions.h"
#include "console/testing/load/run/progress.h"
#include "console/testing/load/run/verify.h"
#include "console/testing/load/run/worker.h"

#include <dirent.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>

#define TABLES 3
#define ROWS 5000
#define FACTOR 7 /* id = row * FACTOR + 3 */

/* --- rows --- */

struct rows {
	const struct data_schema *schema;
	uint32_t table;
	uint64_t n;
	struct cell cells[2];
};

int rows_new(struct rows **ret_rows, const struct rows_options *o, uint32_t table, struct err *e)
{
	struct rows *r = calloc(1, sizeof *r);

	(void)e;
	assert_non_null(r);
	*r = (struct rows){.schema = o->schema, .table = table};
	r->n = o->schema->tables[table].rows ? o->schema->tables[table].rows : o->rows_n;
	*ret_rows = r;
	return 0;
}

void rows_free(struct rows *r)
{
	free(r);
}

const struct data_table *rows_table(const struct rows *r)
{
	return &r->schema->tables[r->table];
}

uint64_t rows_count(const struct rows *r)
{
	return r->n;
}

const struct cell *rows_make(struct rows *r, uint64_t row, uint32_t version)
{
	r->cells[0] = (struct cell){.kind = CELL_INT, .i = (int64_t)row * FACTOR + 3};
	r->cells[1] = (struct cell){.kind = CELL_INT, .i = (int64_t)(row * 1000 + version)};
	return r->cells;
}

const struct cell *rows_cell(struct rows *r, uint64_t row, uint32_t version, uint32_t column)
{
	return &rows_make(r, row, version)[column];
}

const struct cell *rows_key(struct rows *r, uint64_t row)
{
	return rows_make(r, row, 0);
}

bool rows_find(struct rows *r, const struct cell *key, uint64_t *ret_row)
{
	if (key->i < 3 || (key->i - 3) % FACTOR || (uint64_t)(key->i - 3) / FACTOR >= r->n)
		return false;
	*ret_row = (uint64_t)(key->i - 3) / FACTOR;
	return true;
}

/* --- the source --- */

struct late {
	uint32_t table;
	uint64_t row;
	uint32_t version;
};

static struct {
	pthread_mutex_t lock;
	bool exists[TABLES];
	unsigned there[TABLES][ROWS]; /* how many times */
	uint32_t version[TABLES][ROWS];
	uint64_t random;
	/* Of 1000 requests, so many: */
	unsigned lose_before, lose_after, refuse, late;
	struct late pending[64]; /* updates that take effect later */
	unsigned pending_n;
	unsigned opened, open_now, writes, stop_after;
	bool refuse_all;
	atomic_bool stopped;
} db;

static struct data_schema schema;

static unsigned chance(void)
{
	db.random = db.random * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (unsigned)(db.random >> 33) % 1000;
}

static uint32_t index_of(const struct data_table *t)
{
	return (uint32_t)(t - schema.tables);
}

static int db_check(const struct data_table *t, uint32_t batch, struct err *e)
{
	return batch > 1000 ? err_set(e, ERR_LIMIT, "%s: too large", t->name) : 0;
}

extern const struct source_kind memory;

static int db_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct source *s;

	(void)o;
	pthread_mutex_lock(&db.lock);
	bool refused = db.refuse_all || chance() < db.refuse;
	db.opened++;
	db.open_now += !refused;
	pthread_mutex_unlock(&db.lock);
	if (refused)
		return err_set(e, ERR_UNREACHABLE, "nobody there");
	s = malloc(sizeof *s);
	assert_non_null(s);
	s->kind = &memory;
	*ret_source = s;
	return 0;
}

static void db_close(struct source *s)
{
	pthread_mutex_lock(&db.lock);
	db.open_now--;
	pthread_mutex_unlock(&db.lock);
	free(s);
}

static void db_version(struct source *s, char *ret_text, size_t size)
{
	(void)s;
	snprintf(ret_text, size, "Memory 1");
}

static int db_look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		   struct err *e)
{
	uint32_t table = index_of(t);

	(void)s;
	(void)e;
	pthread_mutex_lock(&db.lock);
	*ret_found = (struct source_found){.exists = db.exists[table]};
	for (int i = 0; i < ROWS; i++)
		ret_found->rows += db.there[table][i];
	pthread_mutex_unlock(&db.lock);
	return 0;
}

static int db_create(struct source *s, const struct data_table *t, struct err *e)
{
	(void)s;
	(void)e;
	pthread_mutex_lock(&db.lock);
	db.exists[index_of(t)] = true;
	pthread_mutex_unlock(&db.lock);
	return 0;
}

static int db_drop(struct source *s, const struct data_table *t, struct err *e)
{
	uint32_t table = index_of(t);

	(void)s;
	(void)e;
	pthread_mutex_lock(&db.lock);
	db.exists[table] = false;
	memset(db.there[table], 0, sizeof db.there[table]);
	memset(db.version[table], 0, sizeof db.version[table]);
	pthread_mutex_unlock(&db.lock);
	return 0;
}

/* Decides what happens to a request: 0, or the error before it is done; *after: the error although
 * it is done. */
static int fate(int *after, struct err *e)
{
	unsigned c = chance();

	*after = 0;
	if (db.refuse_all)
		return err_set(e, ERR_CLOSED, "gone");
	if (c < db.lose_before)
		return err_set(e, ERR_UNKNOWN_OUTCOME, "lost before");
	if (c < db.lose_before + db.refuse)
		return err_set(e, ERR_CONFLICT, "deadlock");
	if (c < db.lose_before + db.refuse + db.lose_after)
		*after = err_set(e, ERR_UNKNOWN_OUTCOME, "lost after");
	return 0;
}

static int db_write(struct source *s, const struct source_batch *b, uint64_t *bytes, struct err *e)
{
	uint32_t table = index_of(rows_table(b->rows));
	int after, rc;

	(void)s;
	*bytes += b->n * 16;
	pthread_mutex_lock(&db.lock);
	rc = fate(&after, e);
	for (uint32_t i = 0; i < b->n && !rc; i++) {
		if (b->again && db.there[table][b->first + i])
			continue;
		db.there[table][b->first + i]++;
		db.version[table][b->first + i] = 0;
	}
	if (++db.writes == db.stop_after)
		db.stopped = true;
	pthread_mutex_unlock(&db.lock);
	return rc ? rc : after;
}

static int db_finish(struct source *s, const struct data_table *t, struct err *e)
{
	(void)s;
	(void)t;
	(void)e;
	return 0;
}

static int db_get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	int after, rc;

	(void)s;
	pthread_mutex_lock(&db.lock);
	rc = fate(&after, e);
	if (!rc && !db.there[rows->table][row])
		rc = err_set(e, ERR_NOT_FOUND, "row %u is not there", (unsigned)row);
	pthread_mutex_unlock(&db.lock);
	return rc ? rc : after;
}

static void do_late_ones(void)
{
	for (unsigned i = 0; i < db.pending_n; i++)
		db.version[db.pending[i].table][db.pending[i].row] = db.pending[i].version;
	db.pending_n = 0;
}

static int db_put(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		  struct err *e)
{
	int after, rc;

	(void)s;
	pthread_mutex_lock(&db.lock);
	if (db.pending_n && chance() < 20)
		do_late_ones();
	if (db.pending_n < 64 && chance() < db.late) {
		db.pending[db.pending_n++] = (struct late){rows->table, row, version};
		pthread_mutex_unlock(&db.lock);
		return err_set(e, ERR_UNKNOWN_OUTCOME, "done later");
	}
	rc = fate(&after, e);
	if (!rc)
		db.version[rows->table][row] = version;
	pthread_mutex_unlock(&db.lock);
	return rc ? rc : after;
}

static int db_scan(struct source *s, const struct data_table *t,
		   int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct rows r = {.schema = &schema, .table = index_of(t)};
	int rc = 0;

	(void)s;
	(void)e;
	for (uint64_t i = ROWS; i-- > 0 && !rc;) {
		for (unsigned k = 0; k < db.there[r.table][i] && !rc; k++)
			rc = each(ctx, rows_make(&r, i, db.version[r.table][i]));
	}
	return rc;
}

const struct source_kind memory = {
	.name = "memory",
	.text = "Memory",
	.traits = SOURCE_SINGLE_ROWS,
	.check = db_check,
	.open = db_open,
	.close = db_close,
	.version = db_version,
	.look = db_look,
	.create = db_create,
	.drop = db_drop,
	.write = db_write,
	.finish = db_finish,
	.get = db_get,
	.put = db_put,
	.scan = db_scan,
};

/* --- the tests --- */

static struct data_column columns[2] = {{.name = "id", .type.kind = DATA_BIG_INT},
					{.name = "value", .type.kind = DATA_BIG_INT}};
static struct data_table tables[TABLES] = {
	{.name = "users", .columns = columns, .columns_n = 2, .primary.n = 1},
	{.name = "orders", .columns = columns, .columns_n = 2, .primary.n = 1, .rows = 777},
	{.name = "items", .columns = columns, .columns_n = 2, .primary.n = 1, .rows = 1}};
static const uint32_t all_tables[TABLES] = {0, 1, 2};
static char dir[64];
static char metrics[3][100];
static struct worker_options options;
static struct err e;

static bool stopped(void)
{
	return db.stopped;
}

static int set_up(void **state)
{
	(void)state;
	memset(&db, 0, sizeof db);
	pthread_mutex_init(&db.lock, NULL);
	db.random = 42;
	schema = (struct data_schema){.tables = tables, .tables_n = TABLES};
	snprintf(dir, sizeof dir, "/tmp/test_loadtest_XXXXXX");
	assert_non_null(mkdtemp(dir));
	for (int i = 0; i < 3; i++)
		snprintf(metrics[i], sizeof metrics[i], "%s/worker-%d.json", dir, i + 1);
	options = (struct worker_options){
		.worker = 1,
		.workers = 1,
		.schema = &schema,
		.tables = all_tables,
		.tables_n = TABLES,
		.rows_n = ROWS,
		.seed = 42,
		.kind = &memory,
		.source = {.address = "memory://", .timeout_ms = 1000, .worker = 1},
		.batch = 10,
		.concurrency = 4,
		.interval_ms = 20,
		.patience_ms = 10000,
		.metrics = metrics[0],
		.log = fopen("/dev/null", "w"),
		.stopped = stopped,
	};
	return 0;
}

static int tear_down(void **state)
{
	DIR *d = opendir(dir);
	char path[400];

	(void)state;
	for (struct dirent *f; (f = readdir(d));) {
		snprintf(path, sizeof path, "%s/%s", dir, f->d_name);
		unlink(path);
	}
	closedir(d);
	rmdir(dir);
	fclose(options.log);
	pthread_mutex_destroy(&db.lock);
	return 0;
}

/* Returns what the run returned; the result is checked for what is always true. */
static int run(uint64_t *ret_rows)
{
	struct result *r = NULL, *read = NULL;
	int rc = worker_run(&options, &r, &e);

	assert_non_null(r);
	assert_int_equal(r->success, rc == 0);
	assert_int_equal(db.open_now, 0);
	if (ret_rows)
		*ret_rows = r->populate.counts.rows;
	assert_int_equal(result_read(&read, options.metrics, &e), 0);
	result_free(read);
	result_free(r);
	return rc;
}

static struct result_verification verify(void)
{
	struct verify_options o = {.schema = &schema,
				   .tables = all_tables,
				   .tables_n = TABLES,
				   .rows_n = ROWS,
				   .seed = 42,
				   .kind = &memory,
				   .source = options.source,
				   .results_dir = dir};
	struct result_verification v = {0};

	db.lose_before = db.lose_after = db.refuse = db.late = 0;
	do_late_ones();
	if (verify_run(&o, &v, &e))
		fail_msg("%s", e.text);
	for (uint32_t i = 0; i < v.examples_n && !getenv("QUIET"); i++)
		print_message("  %s\n", v.examples[i]);
	return v;
}

static void assert_right(void)
{
	struct result_verification v = verify();

	assert_true(verify_is_right(&v));
	assert_int_equal(v.expected, ROWS + 777 + 1);
	assert_int_equal(v.found, v.expected);
}

static void every_row_is_there_once_though_connections_are_lost(void **state)
{
	uint64_t rows;

	(void)state;
	db.lose_before = db.lose_after = 100;
	db.refuse = 50;
	assert_int_equal(run(&rows), 0);
	assert_int_equal(rows, ROWS + 777 + 1);
	assert_true(db.opened > 50);
	assert_right();
}

static void a_worker_goes_on_where_it_was(void **state)
{
	uint64_t first, second;
	struct result *r;

	(void)state;
	db.lose_after = 100;
	db.stop_after = 200;
	assert_int_equal(run(&first), ERR_CLOSED);
	assert_true(first > 500 && first < 3000);
	db.stopped = false;
	unsigned writes = db.writes;
	assert_int_equal(run(&second), 0);
	/* Only what was under way is written twice. */
	assert_in_range(db.writes, 578, 578 + writes / 5 + 100);
	/* The result is about the whole, not only what came after the restart. */
	assert_int_equal(second, ROWS + 778);
	assert_int_equal(result_read(&r, options.metrics, &e), 0);
	assert_in_range(r->populate.latency.count, 579, 579 + 8);
	result_free(r);
	assert_right();
}

static void tables_that_are_there_are_not_touched_unasked(void **state)
{
	uint64_t rows;

	(void)state;
	assert_int_equal(run(NULL), 0);
	unsigned writes = db.writes;
	struct result *r;
	assert_int_equal(worker_run(&options, &r, &e), ERR_EXISTS);
	result_free(r);
	assert_non_null(strstr(e.text, "users (5000 rows), orders (777 rows)"));
	assert_non_null(strstr(e.text, "--replace"));
	assert_int_equal(db.writes, writes);
	/* Not even its result. */
	assert_int_equal(result_read(&r, options.metrics, &e), 0);
	assert_true(r->success);
	result_free(r);
	memset(&db.there[0][100], 0, 50 * sizeof db.there[0][0]);
	options.existing = TABLES_APPEND;
	options.batch = 20; /* its progress is of no use now */
	assert_int_equal(run(&rows), 0);
	assert_right();
	options.existing = TABLES_REPLACE;
	assert_int_equal(run(&rows), 0);
	assert_int_equal(rows, ROWS + 778);
	assert_right();
}

static void what_cannot_be_stored_is_refused_first(void **state)
{
	(void)state;
	options.batch = 2000;
	assert_int_equal(run(NULL), ERR_LIMIT);
	assert_int_equal(db.opened, 0);
}

static void a_source_that_stays_away_ends_the_worker(void **state)
{
	(void)state;
	db.refuse_all = true;
	options.patience_ms = 100;
	assert_int_equal(run(NULL), ERR_UNREACHABLE);
	assert_string_equal(e.text, "nobody there");
}

static void updates_are_known_exactly_though_some_come_late(void **state)
{
	struct result *r;

	(void)state;
	db.lose_before = db.lose_after = db.late = 5;
	db.refuse = 5;
	options.mix = (struct worker_mix){
		.duration_ms = 400, .warm_up_ms = 50, .read_ratio = 0.3, .hot_keys = 5};
	assert_int_equal(worker_run(&options, &r, &e), 0);
	assert_true(r->mixed.present);
	assert_true(r->mixed.counts.updates > 100 && r->mixed.counts.reads > 50);
	assert_in_range(r->mixed.duration_ms, 390, 2000);
	result_free(r);
	assert_right();
	/* Another run of updates goes on from there, if it is about the same rows. */
	options.existing = TABLES_APPEND;
	assert_int_equal(run(NULL), ERR_EXISTS);
	options.update_existing = true;
	options.mix.hot_keys = 6;
	unsigned writes = db.writes;
	assert_int_equal(worker_run(&options, &r, &e), ERR_INVALID);
	result_free(r);
	assert_non_null(strstr(e.text, "--hot-keys"));
	options.mix.hot_keys = 5;
	db.late = 5;
	assert_int_equal(worker_run(&options, &r, &e), 0);
	assert_false(r->populate.present);
	assert_true(r->mixed.counts.updates > 100);
	result_free(r);
	assert_int_equal(db.writes, writes);
	assert_right();
	/* One table is lost and filled again: its rows hold what they held at first. */
	assert_int_equal(db_drop(NULL, &tables[0], &e), 0);
	options.mix.duration_ms = 10;
	assert_int_equal(run(NULL), 0);
	assert_right();
	/* The comparison does see what is wrong. */
	db.version[0][17] += 7;
	db.there[0][18] = 0;
	db.there[1][19] = 2;
	struct result_verification v = verify();
	assert_int_equal(v.missing, 1);
	assert_int_equal(v.differing, 1);
	assert_int_equal(v.additional, 1);
}

static void a_fixed_rate_is_kept_and_what_was_missed_is_counted(void **state)
{
	struct result *r;

	(void)state;
	options.mix = (struct worker_mix){.duration_ms = 500, .rate = 400, .read_ratio = 1};
	assert_int_equal(worker_run(&options, &r, &e), 0);
	assert_in_range(r->mixed.counts.ops + r->mixed.counts.not_started, 195, 201);
	result_free(r);
}

struct part {
	struct worker_options o;
	pthread_t thread;
	int rc;
};

static void *run_part(void *arg)
{
	struct part *p = arg;
	struct result *r;

	p->rc = worker_run(&p->o, &r, NULL);
	result_free(r);
	return NULL;
}

static void workers_share_a_table(void **state)
{
	struct part parts[3];
	const uint32_t one = 0;

	(void)state;
	db.lose_before = db.lose_after = 50;
	options.tables = &one;
	options.tables_n = 1;
	options.workers = 3;
	options.mix = (struct worker_mix){.duration_ms = 100, .read_ratio = 0.5, .hot_keys = 3};
	for (uint32_t i = 0; i < 3; i++) {
		parts[i].o = options;
		parts[i].o.worker = i + 1;
		parts[i].o.metrics = metrics[i];
		assert_int_equal(pthread_create(&parts[i].thread, NULL, run_part, &parts[i]), 0);
	}
	for (int i = 0; i < 3; i++) {
		pthread_join(parts[i].thread, NULL);
		assert_int_equal(parts[i].rc, 0);
	}
	struct result_verification v = verify();
	assert_int_equal(v.found, ROWS);
	assert_int_equal(v.missing, 778); /* the tables that nobody filled */
	assert_int_equal(v.differing + v.additional, 0);
	/* A single worker replaces it: nothing is left of what the three have noted. */
	options.workers = 1;
	options.existing = TABLES_REPLACE;
	options.mix.duration_ms = 0;
	assert_int_equal(run(NULL), 0);
	v = verify();
	assert_int_equal(v.found, ROWS);
	assert_int_equal(v.differing + v.additional, 0);
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(every_row_is_there_once_though_connections_are_lost),
		T(a_worker_goes_on_where_it_was),
		T(tables_that_are_there_are_not_touched_unasked),
		T(what_cannot_be_stored_is_refused_first),
		T(a_source_that_stays_away_ends_the_worker),
		T(updates_are_known_exactly_though_some_come_late),
		T(a_fixed_rate_is_kept_and_what_was_missed_is_counted),
		T(workers_share_a_table),
	};

	return cmocka_run_group_tests_name("load worker", tests, NULL, NULL);
}
