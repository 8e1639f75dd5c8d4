/* The power fails after every write, sync, rename and deletion of online schema changes and of
 * rewriting a file. The store must open, catch up from the log, remove what was left half done,
 * and equal a store that has only ever executed the statements. Nothing may look like damage. */
#include "agent/store/namespace/state.h"
#include "tests/unit/kits/disk_trace_calls.h"
#include "tests/unit/kits/online_rig.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#define NAME_TRIES 24 /* after a change of names, of which any combination may survive */
#define PATH_BYTES 128

#define ROWS(n) "WITH RECURSIVE z(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM z WHERE i < " #n ") "
#define HIDDEN "FROM sqlite_schema WHERE name GLOB 'drover_tree_*'"

struct fixture {
	struct rig g;
	struct store *traced;
	const char *dir;
	struct disk_trace *trace;
	char *wanted;
	uint64_t seed;
	unsigned interrupted; /* cuts that have left hidden tables or a replacement */
};

static int set_up_with(void **state, void (*open_rig)(struct rig *g))
{
	static struct fixture f;

	f = (struct fixture){.seed = default_seed()};
	open_rig(&f.g);
	online_rig_must(&f.g, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, a, b, pad);"
			      "CREATE INDEX old ON t(b); INSERT INTO t(a, b, pad) " ROWS(
				      40) "SELECT i % 7, nullif(i % 5, 0), randomblob(200) FROM z");
	*state = &f;
	return 0;
}

static int set_up(void **state)
{
	return set_up_with(state, online_rig_open);
}

static int set_up_old(void **state)
{
	return set_up_with(state, online_rig_open_old);
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	rig_close(&f->g);
	free(f->wanted);
	return 0;
}

/* Afterwards the log before this point is gone. */
static void checkpoint(struct store *s)
{
	struct err e;

	assert_int_equal(store_flush(s, 0, &e), 0);
	assert_int_equal(store_checkpoint(s, 1, &e), 0);
}

static void write_some(struct rig *g)
{
	online_rig_must(g, "INSERT INTO t(a, b) VALUES(random(), 1); UPDATE t SET a = a + 1, b = "
			   "random() WHERE id = 2; DELETE FROM t WHERE id = (SELECT min(id) FROM t "
			   "WHERE id > 2)");
}

static void begin(struct fixture *f, bool on_leader)
{
	f->traced = on_leader ? f->g.leader : f->g.follower;
	f->dir = on_leader ? f->g.leader_dir : f->g.follower_dir;
	checkpoint(f->traced);
	f->trace = disk_trace_begin(f->dir);
}

static bool has_file(const char *dir, const char *suffix)
{
	char path[2 * PATH_BYTES];

	snprintf(path, sizeof path, "%s/ns-%d.db%s", dir, RIG_NS, suffix);
	return access(path, F_OK) == 0;
}

/* Returns whether hidden tables were left. */
static bool recover(struct fixture *f, const char *dir, bool online)
{
	struct store_options o = f->g.o;
	struct store *s;
	struct err e;
	uint64_t held;

	o.dir = dir;
	if (!online)
		o.online_rows = 0, o.node = (struct store_node){0};
	if (store_open(&s, &o, &e))
		fail_msg("%s: %s", dir, e.text);
	bool hidden = online && rig_look(dir, RIG_NS, "SELECT count(*) " HIDDEN);
	if (store_held(s, &held, &e))
		fail_msg("%s: %s", dir, e.text);
	rig_undamaged(s);
	rig_replay(&f->g, s, store_replay_from(s), f->g.log_n);
	online_rig_settle(s);
	rig_undamaged(s);
	store_free(s);
	return hidden;
}

static void check(struct fixture *f, const char *dir)
{
	char *got = rig_dump(dir, RIG_NS);

	if (strcmp(got, f->wanted) != 0)
		fail_msg("%s differs from the log's result", dir);
	free(got);
	if (!rig_look(dir, RIG_NS,
		      "SELECT group_concat(integrity_check) = 'ok' FROM pragma_integrity_check"))
		fail_msg("%s is damaged", dir);
	if (has_file(dir, ".new") || has_file(dir, FILES_COPY_SUFFIX) ||
	    has_file(dir, FILES_REPAIR_SUFFIX))
		fail_msg("%s still has a copy", dir);
	rig_remove(dir);
}

/* With `again`, the power also fails while an interrupted replacement is being completed. */
static void cut_everywhere(struct fixture *f, struct disk_trace *t, bool again)
{
	char dir[PATH_BYTES];

	for (size_t calls = 1; calls <= disk_trace_calls(t); calls++) {
		unsigned tries = disk_trace_renames_or_deletes(t, calls - 1) ? NAME_TRIES : 1;
		for (unsigned i = 0; i < tries * (getenv("THOROUGH") && again ? 10 : 1); i++) {
			snprintf(dir, sizeof dir, "%s/cut-%zu-seed-%" PRIu64, f->g.root, calls,
				 ++f->seed);
			disk_trace_cut(t, calls, f->seed, dir);
			bool replacing = has_file(dir, ".new");
			struct disk_trace *second = replacing && again && f->interrupted++ == 0
							    ? disk_trace_begin(dir)
							    : NULL;
			f->interrupted += recover(f, dir, true);
			if (second)
				disk_trace_end(second);
			check(f, dir);
			if (second)
				cut_everywhere(f, second, false);
		}
	}
	disk_trace_free(t);
}

static void end(struct fixture *f)
{
	char plain[PATH_BYTES];

	write_some(&f->g);
	online_rig_settle(f->traced);
	checkpoint(f->traced);
	write_some(&f->g);
	online_rig_settle(f->traced);
	disk_trace_end(f->trace);

	snprintf(plain, sizeof plain, "%s/plain", f->g.root);
	assert_int_equal(mkdir(plain, 0700), 0);
	recover(f, plain, false);
	f->wanted = rig_dump(plain, RIG_NS);
	cut_everywhere(f, f->trace, true);
	assert_true(f->interrupted > 0);
}

static void change(struct fixture *f, bool on_leader, const char *text)
{
	char sql[PATH_BYTES];
	struct err e;

	begin(f, on_leader);
	write_some(&f->g);
	online_rig_prepare(&f->g, f->traced, text, NULL);
	int64_t root = rig_look(f->dir, RIG_NS, "SELECT max(rootpage) " HIDDEN);
	write_some(&f->g);
	checkpoint(f->traced);
	write_some(&f->g);
	online_rig_finish(&f->g, f->traced, text);
	assert_int_equal(store_flush(f->traced, 0, &e), 0);
	snprintf(sql, sizeof sql,
		 "SELECT count(*) FROM sqlite_schema WHERE tbl_name = 't' AND rootpage = %" PRId64,
		 root);
	assert_int_equal(rig_look(f->dir, RIG_NS, sql), 1); /* the draft was used */
	end(f);
}

static void the_leader_adds_an_index(void **state)
{
	change(*state, true, "CREATE INDEX new ON t(a DESC, b)");
}

static void a_follower_adds_an_index(void **state)
{
	change(*state, false, "CREATE INDEX new ON t(a DESC, b)");
}

static void the_leader_copies_a_table(void **state)
{
	change(*state, true, "ALTER TABLE t DROP COLUMN pad");
}

static void a_follower_copies_a_table(void **state)
{
	change(*state, false, "ALTER TABLE t DROP COLUMN pad");
}

static void a_table_and_an_index_are_dropped(void **state)
{
	struct fixture *f = *state;

	online_rig_must(&f->g, "CREATE TABLE gone AS SELECT * FROM t");
	begin(f, true);
	online_rig_must(&f->g, "DROP TABLE gone");
	online_rig_must(&f->g, "DROP INDEX old");
	checkpoint(f->traced); /* so that some failures certainly leave the hidden tables */
	end(f);
}

/* A reader keeps the checkpoint from copying these writes, so only the WAL has them. */
static void write_into_wal(struct fixture *f)
{
	char path[2 * PATH_BYTES];
	sqlite3 *reader;

	snprintf(path, sizeof path, "%s/ns-%d.db", f->dir, RIG_NS);
	assert_int_equal(sqlite3_open_v2(path, &reader, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
	assert_int_equal(sqlite3_exec(reader, "BEGIN; SELECT * FROM t", NULL, NULL, NULL),
			 SQLITE_OK);
	write_some(&f->g);
	checkpoint(f->traced);
	sqlite3_close(reader);
}

static void a_file_is_replaced(void **state)
{
	struct fixture *f = *state;

	online_rig_must(&f->g, "CREATE TABLE few AS SELECT zeroblob(100000); DELETE FROM few");
	begin(f, true);
	write_into_wal(f);
	write_some(&f->g);
	online_rig_prepare(&f->g, f->traced, "VACUUM", write_some);
	online_rig_finish(&f->g, f->traced, "VACUUM");
	end(f);
}

static void a_file_gets_checksums(void **state)
{
	struct fixture *f = *state;
	struct copy_status c;
	struct err e;

	begin(f, true);
	write_into_wal(f);
	write_some(&f->g);
	if (online_rig_convert(&f->g, f->traced, write_some, &e))
		fail_msg("%s", e.text);
	assert_true(store_copy_status(f->traced, RIG_NS, &c) && !c.lacks_checksums);
	end(f);
}

/* The log must stay for the entries that the new file lacks. */
static void write_and_checkpoint(struct rig *g)
{
	write_some(g);
	checkpoint(g->follower);
}

static void a_copy_is_replaced_by_that_of_another_node(void **state)
{
	struct fixture *f = *state;

	begin(f, false);
	write_into_wal(f);
	write_some(&f->g);
	online_rig_replace(&f->g, f->traced, f->g.leader, NULL, write_and_checkpoint);
	end(f);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_leader_adds_an_index),
		TEST(a_follower_adds_an_index),
		TEST(the_leader_copies_a_table),
		TEST(a_follower_copies_a_table),
		TEST(a_table_and_an_index_are_dropped),
		TEST(a_file_is_replaced),
		TEST(a_copy_is_replaced_by_that_of_another_node),
		cmocka_unit_test_setup_teardown(a_file_gets_checksums, set_up_old, tear_down),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
