/* Writes to pages that are not in memory: their reads overlap, and the results are those of the
 * same requests in plain SQLite, in the order in which the store has executed them. */
#include "agent/store/sqlite/vfs.h"
#include "tests/unit/kits/cold_disk.h"
#include "tests/unit/kits/seed.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#define ROWS 3000
#define BATCH_MAX 100 /* more than can be postponed at once */
#define TEXT_MAX 300
#define TABLES                                                                                     \
	"CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, v TEXT); CREATE INDEX by_v ON t(v); "       \
	"CREATE TABLE k(name TEXT PRIMARY KEY, n INT) WITHOUT ROWID; CREATE TABLE done(request); " \
	"WITH RECURSIVE i(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM i WHERE id < 3000) "       \
	"INSERT INTO t SELECT id, 0, printf('%0200d', id * 7919 % 3001) FROM i; "                  \
	"INSERT INTO k SELECT printf('%0200d', id), 0 FROM t"
#define SUM \
	"SELECT sum(id * (n + length(v)) + CAST(v AS INT)) + (SELECT sum(name * n) FROM k) FROM t"

static struct rig g;
static char texts[BATCH_MAX][TEXT_MAX];

static void with_small_cache(struct store_options *o)
{
	o->vfs = store_vfs(NULL);
	o->cache_kib = 1;
}

/* Moves both WALs into the files, where reads can miss. */
static void checkpoint(void)
{
	for (int i = 0; i < 2; i++) {
		struct store *s = i ? g.leader : g.follower;
		struct err e;
		assert_int_equal(store_flush(s, 0, &e), 0);
		assert_int_equal(store_checkpoint(s, 1, &e), 0);
	}
}

static int fill(void **state)
{
	(void)state;
	cold_disk_set(0, 0);
	rig_open(&g, with_small_cache);
	rig_must(&g, TABLES);
	checkpoint();
	return 0;
}

static int close_rig(void **state)
{
	(void)state;
	rig_close(&g);
	return 0;
}

/* Executes the first n texts as a batch, and commits its entry on the leader only. */
static void execute(unsigned n)
{
	static struct store_request requests[BATCH_MAX], *list[BATCH_MAX];
	static struct sql_request sql[BATCH_MAX];
	static struct buf messages[BATCH_MAX];
	struct sql_writer w;
	struct err e;

	for (unsigned i = 0; i < n; i++) {
		buf_init(&messages[i], 1 << 20);
		sql_request_begin(&w, &messages[i], &(struct sql_request){0}, 1);
		sql_request_add(&w, slice_str(texts[i]), NULL, 0);
		assert_true(sql_request_decode(buf_slice(&messages[i]), &sql[i]));
		requests[i] = (struct store_request){.sql = &sql[i]};
		buf_init(&requests[i].results, 1 << 20);
		list[i] = &requests[i];
	}
	g.log = realloc(g.log, (g.log_n + 1) * sizeof *g.log);
	assert_non_null(g.log);
	struct rig_entry *entry = &g.log[g.log_n++];
	entry->term = 1;
	buf_init(&entry->payload, 64 << 20);
	assert_int_equal(store_execute(g.leader, RIG_NS, list, n, ++g.now_us, &entry->payload, &e),
			 0);
	store_proposed(g.leader, g.log_n, 1);
	store_committed(g.leader, g.log_n);
	for (unsigned i = 0; i < n; i++) {
		assert_int_equal(requests[i].status, 0);
		assert_true(requests[i].wrote);
		assert_int_equal(requests[i].results_n, 2);
		buf_done(&requests[i].results);
		buf_done(&messages[i]);
	}
}

/* Changes that depend on their order, and that split and merge pages. */
static void make_request(unsigned i, unsigned *random)
{
	int id = rand_r(random) % ROWS, x = rand_r(random) % 1000, kind = rand_r(random) % 4;
	int at = snprintf(texts[i], TEXT_MAX, "INSERT INTO done VALUES(%u); ", i);
	char *to = texts[i] + at;
	size_t room = TEXT_MAX - (size_t)at;

	if (kind == 0)
		snprintf(to, room,
			 "UPDATE t SET n = (n * 3 + %d) %% 1009, v = printf('%%0*d', %d, n) WHERE "
			 "id BETWEEN %d AND %d",
			 x, x, id, id + 30);
	else if (kind == 1)
		snprintf(to, room, "DELETE FROM t WHERE id BETWEEN %d AND %d", id, id + 10);
	else if (kind == 2)
		snprintf(to, room, "REPLACE INTO t VALUES(%d, %d, printf('%%05000d', %d))", id, x,
			 x);
	else
		snprintf(to, room,
			 "UPDATE k SET n = (n * 3 + %d) %% 1009 WHERE name = printf('%%0200d', %d)",
			 x, id);
}

static int64_t sum_of(sqlite3 *db)
{
	sqlite3_stmt *stmt;

	assert_int_equal(sqlite3_prepare_v2(db, SUM, -1, &stmt, NULL), SQLITE_OK);
	assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
	int64_t sum = sqlite3_column_int64(stmt, 0);
	sqlite3_finalize(stmt);
	return sum;
}

/* Runs the batch in the order of the table `done`. Returns how many requests had another place. */
static unsigned follow(sqlite3 *db, unsigned n)
{
	bool seen[BATCH_MAX] = {0};
	unsigned moved = 0;

	rig_must(&g, "SELECT request FROM done ORDER BY rowid");
	struct sql_result r = rig_result(&g, 0);
	assert_int_equal(r.rows_n, n);
	for (unsigned place = 0; place < n; place++) {
		int64_t i = value_get(&r.values).i;
		assert_false(seen[i]);
		seen[i] = true;
		moved += i != place;
		assert_int_equal(sqlite3_exec(db, texts[i], NULL, NULL, NULL), SQLITE_OK);
	}
	rig_must(&g, "DELETE FROM done");
	return moved;
}

static void postponed_requests_take_effect_once(void **state)
{
	unsigned random = (unsigned)default_seed(), moved = 0;
	sqlite3 *db;

	(void)state;
	print_message("seed %u\n", random);
	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	assert_int_equal(sqlite3_exec(db, TABLES, NULL, NULL, NULL), SQLITE_OK);
	for (unsigned round = 0; round < 12; round++) {
		unsigned n = round % 3 ? 2 + (unsigned)rand_r(&random) % 20 : BATCH_MAX;
		for (unsigned i = 0; i < n; i++)
			make_request(i, &random);
		cold_disk_set(round % 2 ? 10 : 100, random);
		execute(n);
		rig_replay(&g, g.follower, g.log_n, g.log_n);
		moved += follow(db, n);
		checkpoint();
		assert_int_equal(rig_look(g.leader_dir, RIG_NS, SUM), sum_of(db));
	}
	assert_true(moved > 0);
	rig_same(&g);
	assert_true(rig_sound(g.leader_dir, RIG_NS));
	assert_true(rig_sound(g.follower_dir, RIG_NS));
	sqlite3_close(db);
}

/* Returns how many reads missed while the follower applied an entry of 20 scattered rows. */
static unsigned follower_misses(unsigned percent, const char *change)
{
	static unsigned entries;

	entries++;
	cold_disk_set(0, 0);
	for (unsigned i = 0; i < 20; i++)
		snprintf(texts[i], TEXT_MAX, "SELECT 1; UPDATE %s = printf('%%0200d', %u)", change,
			 i * 140 + entries * 20 % 140 + 1);
	execute(20);
	cold_disk_set(percent, 0);
	cold_disk_misses();
	rig_replay(&g, g.follower, g.log_n, g.log_n);
	return cold_disk_misses();
}

static void a_follower_asks_for_all_rows_of_an_entry_while_they_are_on_the_disk(void **state)
{
	static const char *const changes[] = {"t SET n = n + 1 WHERE id",
					      "k SET n = n + 1 WHERE name"};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(follower_misses(0, changes[i]), 0);
		assert_int_equal(follower_misses(100, changes[i]), 1);
		assert_in_range(follower_misses(100, changes[i]), 10, 20);
	}
	rig_same(&g);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, fill, close_rig)
	const struct CMUnitTest tests[] = {
		TEST(postponed_requests_take_effect_once),
		TEST(a_follower_asks_for_all_rows_of_an_entry_while_they_are_on_the_disk),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
