/* What a page's checksum covers, how an old file gets checksums, and that intact files pass. The
 * rig aborts at any report of damage. */
#include "agent/store/sqlite/layer.h"
#include "common/prng.h"
#include "tests/unit/kits/online_rig.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE 4096
#define BALANCE 8
#define BUSY_COMMITS 400
#define BUSY_PASSES 20
#define ROWS(n) "WITH RECURSIVE z(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM z WHERE i < " #n ") "

static struct rig g;

/* https://sqlite.org/fileformat2.html#checksum_algorithm */
static uint64_t wal_checksum(const uint32_t page[PAGE / 4])
{
	uint32_t s0 = 1, s1 = 2;

	for (unsigned i = 0; i < PAGE / 4; i += 2) {
		s0 += page[i] + s1;
		s1 += page[i + 1] + s0;
	}
	return (uint64_t)s0 << 32 | s1;
}

static void a_checksum_covers_each_bit_the_number_and_the_name(void **state)
{
	const struct checksum_file file = checksum_file_of("/a/ns-7.db", PAGE),
				   copy = checksum_file_of("/b.c/ns-7.db.copy", PAGE),
				   other = checksum_file_of("/a/ns-8.db", PAGE);
	struct prng prng = {default_seed()};
	uint32_t words[PAGE / 4];
	uint8_t *page = (uint8_t *)words;

	(void)state;
	for (unsigned i = 0; i < PAGE / 4; i++)
		words[i] = (uint32_t)prng_next(&prng);
	uint64_t before = wal_checksum(words);
	checksum_stamp(&file, 5, prng_next(&prng), page);
	assert_int_equal(wal_checksum(words), before);
	assert_true(checksum_holds(&file, 5, page));
	assert_true(checksum_holds(&copy, 5, page));
	assert_false(checksum_holds(&other, 5, page));
	assert_false(checksum_holds(&file, 6, page));
	for (unsigned bit = 0; bit < 8 * (PAGE - BALANCE); bit++) {
		page[bit / 8] ^= (uint8_t)(1u << bit % 8);
		assert_false(checksum_holds(&file, 5, page));
		page[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
}

static void flush(struct store *s)
{
	struct err e;

	if (store_flush(s, 0, &e))
		fail_msg("%s", e.text);
}

static int tear_down(void **state)
{
	(void)state;
	rig_close(&g);
	return 0;
}

/* --- conversion --- */

static unsigned writes;

static int set_up_old(void **state)
{
	(void)state;
	online_rig_open_old(&g);
	online_rig_must(&g, "CREATE TABLE heap(a, b); CREATE TABLE indexed(a, b);"
			    "CREATE INDEX by_a ON indexed(a);"
			    "CREATE TABLE keyed(k PRIMARY KEY, v) WITHOUT ROWID;"
			    "CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT, v);"
			    "CREATE VIRTUAL TABLE words USING fts5(v)");
	online_rig_must(
		&g, "INSERT INTO heap(rowid, a, b) " ROWS(300) /* with gaps */
		"SELECT 3 * i, i, randomblob(i * i % 6000) FROM z;"
		"INSERT INTO indexed(rowid, a, b) SELECT rowid, a, b FROM heap;"
		"INSERT INTO keyed SELECT a, b FROM heap;"
		"INSERT INTO counted(v) SELECT a FROM heap; DELETE FROM counted WHERE v > 9;"
		"INSERT INTO words SELECT 'word ' || a FROM heap");
	writes = 0;
	return 0;
}

static void write_some(struct rig *rig)
{
	online_rig_must(rig, "INSERT INTO heap VALUES(random(), randomblob(5000));"
			     "DELETE FROM heap WHERE rowid = (SELECT min(rowid) FROM heap);"
			     "UPDATE indexed SET a = random() WHERE rowid % 50 = 0;"
			     "UPDATE keyed SET v = random() WHERE k = 7;"
			     "INSERT INTO counted(v) VALUES(1); INSERT INTO words VALUES('more')");
	writes++;
}

/* By the store's account, and by the file's header. */
static bool has_checksums(struct store *s, const char *dir)
{
	struct copy_status c;
	char path[128];
	int reserved = -1;
	sqlite3 *db;

	snprintf(path, sizeof path, "%s/ns-%d.db", dir, RIG_NS);
	sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL);
	assert_int_equal(sqlite3_exec(db, "SELECT * FROM heap", NULL, NULL, NULL), SQLITE_OK);
	sqlite3_file_control(db, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
	sqlite3_close(db);
	assert_true(store_copy_status(s, RIG_NS, &c));
	assert_int_equal(reserved, c.lacks_checksums ? 0 : 24);
	return !c.lacks_checksums;
}

/* rig_same() compares the rows and rowids with those of the store that was not converted. */
static void conversion_keeps_all_rows_and_rowids_beside_writes(void **state)
{
	struct err e;

	(void)state;
	rig_same(&g);
	assert_false(has_checksums(g.leader, g.leader_dir));
	if (online_rig_convert(&g, g.leader, write_some, &e))
		fail_msg("%s", e.text);
	assert_true(writes > 0);
	write_some(&g);
	rig_same(&g);
	assert_true(has_checksums(g.leader, g.leader_dir));
	assert_false(has_checksums(g.follower, g.follower_dir));
	rig_undamaged(g.leader);

	if (online_rig_convert(&g, g.follower, write_some, &e))
		fail_msg("%s", e.text);
	rig_same(&g);
	assert_true(has_checksums(g.follower, g.follower_dir));
	rig_undamaged(g.follower);
}

static void note_damage(void *store, const struct layer_damage *d)
{
	store_note_damaged_page(store, d);
}

static void conversion_does_not_seal_in_an_index_that_differs_from_its_table(void **state)
{
	char path[128];
	struct err e;
	uint64_t held;
	sqlite3 *db;

	(void)state;
	flush(g.follower);
	store_free(g.follower);
	g.follower = NULL;
	snprintf(path, sizeof path, "%s/ns-%d.db", g.follower_dir, RIG_NS);
	sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL);
	assert_int_equal(sqlite3_exec(db,
				      "PRAGMA writable_schema = 1; UPDATE sqlite_schema SET sql = "
				      "'CREATE INDEX by_a ON indexed(b)' WHERE name = 'by_a'",
				      NULL, NULL, NULL),
			 SQLITE_OK);
	sqlite3_close(db);
	rig_reopen(&g, &g.follower, g.follower_dir);
	layer_observe(NULL, note_damage, g.follower);
	assert_int_equal(store_held(g.follower, &held, &e), 0);
	rig_replay(&g, g.follower, store_replay_from(g.follower), g.log_n);
	assert_int_equal(online_rig_convert(&g, g.follower, NULL, &e), ERR_CORRUPT);
	assert_true(store_is_damaged(g.follower));
	assert_false(has_checksums(g.follower, g.follower_dir));
}

/* --- no false reports --- */

static void small_cache(struct store_options *o)
{
	o->cache_kib = 64;
}

static int set_up(void **state)
{
	(void)state;
	rig_open(&g, small_cache);
	rig_must(&g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES(0, 0)");
	flush(g.leader);
	return 0;
}

/* As an older release would, or a tool that edits a backup. */
static void a_file_that_plain_sqlite_has_written_is_resealed_below_level_5(void **state)
{
	char path[128];
	struct err e;
	uint64_t held;
	sqlite3 *db;

	(void)state;
	store_free(g.leader);
	g.leader = NULL;
	snprintf(path, sizeof path, "%s/ns-%d.db", g.leader_dir, RIG_NS);
	sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL);
	sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	assert_int_equal(
		sqlite3_exec(db, "INSERT INTO t VALUES(1, zeroblob(20000))", NULL, NULL, NULL),
		SQLITE_OK);
	sqlite3_close(db);
	g.o.checksums = false;
	rig_reopen(&g, &g.leader, g.leader_dir);
	assert_int_equal(store_held(g.leader, &held, &e), 0);
	rig_undamaged(g.leader);
	assert_int_equal(rig_look(g.leader_dir, RIG_NS, "SELECT count(*) FROM t"), 2);
}

static struct {
	atomic_bool stop;
	atomic_uint passes;
	atomic_int code;
	struct err err;
} scrubber;

static void *scrub_again_and_again(void *unused)
{
	(void)unused;
	while (!scrubber.stop && !scrubber.code) {
		int code = rig_scrub(g.leader, RIG_NS, &scrubber.err);
		scrubber.passes += code == 0;
		scrubber.code = code == ERR_BUSY ? 0 : code;
	}
	return NULL;
}

/* The file grows, frees pages that were never written, and has transactions that exceed the cache
 * or fail. Its WAL restarts often. */
static void the_scrubber_reports_nothing_beside_a_busy_writer(void **state)
{
	struct prng prng = {default_seed()};
	pthread_t thread;
	char sql[300];
	struct err e;

	(void)state;
	assert_int_equal(pthread_create(&thread, NULL, scrub_again_and_again, NULL), 0);
	for (unsigned i = 0; (i < BUSY_COMMITS || scrubber.passes < BUSY_PASSES) && !scrubber.code;
	     i++) {
		bool fails = prng_chance(&prng, 10);
		snprintf(sql, sizeof sql,
			 "REPLACE INTO t VALUES(%u, randomblob(%u)); DELETE FROM t WHERE id = %u;"
			 "INSERT INTO t VALUES(-1, zeroblob(%u)); DELETE FROM t WHERE id = -1; %s",
			 prng_between(&prng, 1, 40), prng_below(&prng, 100000),
			 prng_between(&prng, 1, 40), prng_below(&prng, 100000),
			 fails ? "INSERT INTO t VALUES(0, 0)" : "");
		assert_int_equal(rig_run(&g, sql) != 0, fails);
		flush(g.leader);
		if (prng_chance(&prng, 10))
			assert_int_equal(store_checkpoint(g.leader, 1, &e), 0);
	}
	scrubber.stop = true;
	pthread_join(thread, NULL);
	if (scrubber.code)
		fail_msg("%s", scrubber.err.text);
	rig_same(&g);
	rig_undamaged(g.leader);
	rig_undamaged(g.follower);
}

/* SQLite's own recovery, on a copy of the files, decides whether the frames are valid. */
static void commits_after_undoing_a_large_write_survive_a_crash(void **state)
{
	char command[600], copy[128], sql[200];

	(void)state;
	snprintf(copy, sizeof copy, "%s/copy", g.root);
	snprintf(command, sizeof command, "mkdir %s && cp %s/*.db %s/*-wal %s", copy, g.leader_dir,
		 g.leader_dir, copy);
	rig_must(&g, "INSERT INTO t " ROWS(200) "SELECT i, zeroblob(3000) FROM z");
	flush(g.leader);
	/* The next commit ends before or after the first frame that was overwritten. */
	for (int rows = 1; rows <= 200; rows += 199) {
		assert_int_not_equal(rig_run(&g, "UPDATE t SET v = randomblob(3000);"
						 "UPDATE t SET v = randomblob(3000) WHERE id > 100;"
						 "INSERT INTO t VALUES(0, 0)"),
				     0);
		snprintf(sql, sizeof sql, "UPDATE t SET v = 'kept' WHERE id < %d", rows);
		rig_must(&g, sql);
		flush(g.leader);
		assert_int_equal(system(command), 0);
		assert_int_equal(rig_look(copy, RIG_NS, "SELECT count(*) FROM t WHERE v = 'kept'"),
				 rows);
		rig_remove(copy);
	}
}

#define TEST(name, set_up) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_checksum_covers_each_bit_the_number_and_the_name),
		TEST(conversion_keeps_all_rows_and_rowids_beside_writes, set_up_old),
		TEST(conversion_does_not_seal_in_an_index_that_differs_from_its_table, set_up_old),
		TEST(a_file_that_plain_sqlite_has_written_is_resealed_below_level_5, set_up),
		TEST(commits_after_undoing_a_large_write_survive_a_crash, set_up),
		TEST(the_scrubber_reports_nothing_beside_a_busy_writer, set_up),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
