/* Parts of the transaction engine, each against an independent reference: frames and overlays
 * against SQLite, the change history and the lock queue against models. */
#include "agent/store/lock/waits.h"
#include "agent/store/sqlite/overlay.h"
#include "tests/unit/kits/seed.h"
#include "tests/unit/kits/store_rig.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static unsigned below(unsigned n)
{
	return (unsigned)random() % n;
}

/* --- frames and overlays --- */

#define PAGE_BYTES 512
#define REGION_FRAMES 4096
#define SNAPSHOTS 3

static char dir[256], path[300];
static sqlite3 *writer;

struct snapshot {
	sqlite3 *db;
	struct frames frames;
};

static void run(sqlite3 *db, const char *sql)
{
	if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
		fail_msg("%s: %s", sql, sqlite3_errmsg(db));
}

static sqlite3 *open_db(const char *vfs)
{
	sqlite3 *db;

	assert_int_equal(
		sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, vfs),
		SQLITE_OK);
	sqlite3_busy_timeout(db, 10000);
	run(db, "PRAGMA synchronous = OFF");
	return db;
}

/* A row fills a page. */
static void write_rows(sqlite3 *db, unsigned n)
{
	unsigned first = below(300);
	char sql[256];

	snprintf(sql, sizeof sql,
		 "WITH n(i) AS (SELECT %u UNION ALL SELECT i + 1 FROM n LIMIT %u) "
		 "REPLACE INTO t SELECT i, i + %u, zeroblob(400) FROM n",
		 first, n, below(1u << 30));
	run(db, sql);
}

static void checkpoint(int mode)
{
	sqlite3_wal_checkpoint_v2(writer, "main", mode, NULL, NULL);
}

static int make_db(void **state)
{
	const char *tmp = getenv("TMPDIR");

	(void)state;
	snprintf(dir, sizeof dir, "%s/frames-XXXXXX", tmp ? tmp : "/tmp");
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/db", dir);
	writer = open_db(NULL);
	run(writer, "PRAGMA page_size = 512; PRAGMA journal_mode = WAL; "
		    "PRAGMA wal_autocheckpoint = 0; CREATE TABLE t(k INTEGER PRIMARY KEY, v, pad)");
	return 0;
}

static int remove_db(void **state)
{
	(void)state;
	sqlite3_close(writer);
	rig_remove(dir);
	return 0;
}

static void take(struct snapshot *s)
{
	struct frames before;
	struct err e;
	bool located;

	if (!s->db)
		s->db = open_db(NULL);
	do {
		if (!sqlite3_get_autocommit(s->db))
			run(s->db, "ROLLBACK");
		located = frames_locate(&before, s->db, &e) == 0;
		run(s->db, "BEGIN; SELECT 1 FROM t LIMIT 1");
	} while (!located || frames_locate(&s->frames, s->db, &e) ||
		 !frames_same(&before, &s->frames));
	assert_int_equal(frames_measure(&s->frames, &e), 0);
}

static void compare_pages(const struct snapshot *s)
{
	sqlite3_int64 bytes;
	uint8_t page[PAGE_BYTES], *expected = sqlite3_serialize(s->db, "main", &bytes, 0);
	struct err e;

	assert_int_equal(s->frames.page_bytes, PAGE_BYTES);
	assert_int_equal(s->frames.pages, bytes / PAGE_BYTES);
	for (uint32_t i = 0; i < s->frames.pages; i++) {
		assert_int_equal(frames_read(&s->frames, i + 1, page, &e), 0);
		assert_memory_equal(page, expected + i * PAGE_BYTES, PAGE_BYTES);
	}
	sqlite3_free(expected);
}

/* Near the border of a region, each commit is about one frame. */
static void frames_are_found_in_every_region_of_the_index(void **state)
{
	struct snapshot s[SNAPSHOTS] = {0};

	(void)state;
	for (unsigned i = 0; i < SNAPSHOTS; i++)
		take(&s[i]);
	for (uint32_t i = 0, last = 0; last < 3 * REGION_FRAMES; i = (i + 1) % SNAPSHOTS) {
		if (last % REGION_FRAMES < REGION_FRAMES - 100)
			write_rows(writer, 1 + below(50));
		else
			run(writer, "UPDATE t SET v = v + 1 WHERE k = (SELECT min(k) FROM t)");
		if (last > 2 * REGION_FRAMES && below(10) == 0)
			checkpoint(SQLITE_CHECKPOINT_PASSIVE);
		compare_pages(&s[i]);
		take(&s[i]);
		last = s[i].frames.last;
	}
	assert_true(s->frames.in_file > 2 * REGION_FRAMES);
	for (unsigned i = 0; i < SNAPSHOTS; i++)
		sqlite3_close(s[i].db);
}

static void a_snapshot_survives_a_restart_of_the_wal(void **state)
{
	static const int modes[] = {SQLITE_CHECKPOINT_PASSIVE, SQLITE_CHECKPOINT_TRUNCATE};

	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		struct snapshot before = {0}, after = {0};
		write_rows(writer, 500);
		checkpoint(modes[i]);
		take(&before);
		write_rows(writer, 300);
		checkpoint(SQLITE_CHECKPOINT_PASSIVE);
		take(&after);
		assert_true(after.frames.last < 500);
		compare_pages(&before);
		compare_pages(&after);
		sqlite3_close(before.db);
		sqlite3_close(after.db);
	}
}

static void *keep_committing(void *done)
{
	for (unsigned i = 1; i <= 1500; i++) {
		write_rows(writer, 1 + below(10));
		checkpoint(i % 100 ? SQLITE_CHECKPOINT_PASSIVE : SQLITE_CHECKPOINT_RESTART);
	}
	atomic_store((atomic_bool *)done, true);
	return NULL;
}

static void snapshots_are_exact_while_another_thread_commits(void **state)
{
	struct snapshot s = {0};
	static atomic_bool done;
	pthread_t thread;

	(void)state;
	assert_int_equal(pthread_create(&thread, NULL, keep_committing, &done), 0);
	do {
		take(&s);
		compare_pages(&s);
		run(s.db, "ROLLBACK");
		usleep(below(200)); /* lets the WAL restart */
	} while (!done);
	pthread_join(thread, NULL);
	sqlite3_close(s.db);
}

static int64_t sum_of(sqlite3 *db)
{
	sqlite3_stmt *st;

	sqlite3_prepare_v2(db, "SELECT sum(v) FROM t", -1, &st, NULL);
	assert_int_equal(sqlite3_step(st), SQLITE_ROW);
	int64_t sum = sqlite3_column_int64(st, 0);
	sqlite3_finalize(st);
	return sum;
}

static void an_overlay_follows_its_snapshot_and_keeps_writes_private(void **state)
{
	struct snapshot s = {0};
	struct overlay *o;
	struct err e;

	(void)state;
	take(&s);
	assert_int_equal(overlay_new(&o, &s.frames, NULL, &e), 0);
	sqlite3 *own = open_db(overlay_vfs(o));
	run(own, "PRAGMA journal_mode = MEMORY");
	for (unsigned left = 30; left--;) {
		assert_false(overlay_has_pages(o));
		take(&s);
		overlay_renew(o);
		write_rows(writer, 50);
		checkpoint(SQLITE_CHECKPOINT_PASSIVE);
		run(own, "BEGIN; INSERT INTO t SELECT -k - 1, v, pad FROM t");
		assert_int_equal(sum_of(own), 2 * sum_of(s.db));
		run(own, left ? "ROLLBACK" : "COMMIT; PRAGMA shrink_memory");
	}
	assert_true(overlay_has_pages(o));
	assert_int_equal(sum_of(own), 2 * sum_of(s.db));
	compare_pages(&s);
	sqlite3_close(own);
	overlay_free(o);
	sqlite3_close(s.db);
}

/* --- the history --- */

#define HISTORY_ROWS 40000

static uint64_t name_of(unsigned number)
{
	return (number + 1) * UINT64_C(0x9e3779b97f4a7c15);
}

/* Each stamp changes one row. The last `exact` stamps must not be forgotten. */
static void check_history(size_t names_max, uint64_t oldest, unsigned exact)
{
	uint64_t *changed = calloc(HISTORY_ROWS, sizeof *changed);
	struct row_history h;

	assert_non_null(changed);
	history_setup(&h, names_max);
	h.oldest = oldest;
	while (h.newest < 2 * HISTORY_ROWS) {
		unsigned row = below(1 + below(HISTORY_ROWS));
		struct write_set_item item = {name_of(row % 7), name_of(row), WRITE_SET_ROW};
		changed[row] = ++h.newest;
		history_add(&h, &(struct write_set){.items = &item, .n = 1});

		row = below(HISTORY_ROWS);
		uint64_t since = changed[row] && below(2) ? changed[row] - below(2)
							  : below((unsigned)h.newest);
		enum history_verdict verdict =
			history_of_row(&h, name_of(row % 7), name_of(row), since);
		if (verdict != HISTORY_UNKNOWN || h.newest - since <= exact)
			assert_int_equal(verdict, changed[row] > since ? HISTORY_CHANGED
								       : HISTORY_UNCHANGED);
		assert_true(h.rows.young.used + h.rows.old.used <= 2 * names_max);
	}
	history_restart(&h, h.newest);
	assert_int_equal(history_of_row(&h, name_of(0), name_of(0), h.newest - 1), HISTORY_UNKNOWN);
	free(changed);
}

static void the_history_never_reports_a_forgotten_change_as_none(void **state)
{
	(void)state;
	check_history(256, 0, 256);
	check_history(1u << 20, UINT64_MAX, 4096);
	check_history(1u << 20, 0, UINT32_MAX);
}

/* --- the queue --- */

#define CLIENTS 8
#define ROWS 5
#define PATIENCE 3000 /* turns of all clients */

static struct locks locks;
static struct client {
	struct lock_owner owner;
	struct waiter *waiter;
	bool autocommit;
	enum lock_mode holds[ROWS], needs[ROWS]; /* 0: none */
	unsigned blocked_at, asked_turn;
} clients[CLIENTS];

static bool conflict(enum lock_mode a, enum lock_mode b)
{
	return a && b && (a == LOCK_EXCLUSIVE || b == LOCK_EXCLUSIVE);
}

/* Whether a chain of holders leads from the row that c needs to the goal. */
static bool waits_for(const struct client *c, const struct client *goal, unsigned depth)
{
	for (const struct client *o = clients; o < clients + CLIENTS && depth; o++)
		if (o != c && conflict(o->holds[c->blocked_at], c->needs[c->blocked_at]) &&
		    (o == goal || (o->waiter && waits_for(o, goal, depth - 1))))
			return true;
	return false;
}

static void end_transaction(struct client *c)
{
	waits_disown(&locks, &c->owner);
	locks_release(&locks, &c->owner, NULL);
	waits_leave(&c->waiter);
	*c = (struct client){.autocommit = below(4) == 0};
}

static struct lock_request request_of(const struct client *c, unsigned row)
{
	return (struct lock_request){name_of(row), name_of(ROWS), c->needs[row], LOCK_ROW, false};
}

/* false: the client waits now, or was the victim of a deadlock. */
static bool admit(struct client *c, unsigned row)
{
	struct lock_owner *me = c->autocommit ? NULL : &c->owner;
	struct lock_request q = request_of(c, row);
	bool held = false, promised = false;

	for (const struct client *o = clients; o < clients + CLIENTS; o++) {
		held |= o != c && conflict(o->holds[row], q.mode);
		promised |= o->waiter && o->asked_turn < c->asked_turn &&
			    conflict(o->needs[row], q.mode);
	}
	if (!waits_blocked(&locks, (struct asker){me, c->waiter}, &q)) {
		assert_false(held);
		return true;
	}
	assert_true(held || promised);
	c->blocked_at = row;
	bool victim = me && !waits_begin(&locks, me, &q);
	assert_int_equal(victim, waits_for(c, c, CLIENTS));
	if (victim)
		end_transaction(c);
	else
		waits_enqueue(&locks, me, &q, &c->waiter);
	return false;
}

static void try_request(struct client *c)
{
	struct err e;

	for (unsigned row = 0; row < ROWS; row++)
		if (c->needs[row] && !admit(c, row))
			return;
	waits_leave(&c->waiter);
	for (unsigned row = 0; row < ROWS && !c->autocommit; row++) {
		struct lock_request q = request_of(c, row);
		if (q.mode <= c->holds[row])
			continue;
		assert_int_equal(locks_take_one(&locks, &q, &c->owner, (struct lock_moment){0}, &e),
				 0);
		c->holds[row] = q.mode;
	}
}

/* Without a queue, rare writers starve among readers. */
static void check_queue(unsigned writes_percent)
{
	locks_init(&locks, CLIENTS * ROWS);
	for (unsigned turn = 0; turn < 200000; turn++) {
		struct client *c = &clients[below(CLIENTS)];
		if (c->waiter) {
			assert_in_range(turn - c->asked_turn, 0, PATIENCE);
			if (waits_wake(c->waiter))
				try_request(c);
		} else if (below(5) == 0) {
			end_transaction(c);
		} else {
			enum lock_mode mode =
				below(100) < writes_percent ? LOCK_EXCLUSIVE : LOCK_SHARED;
			for (unsigned row = 0; row < ROWS; row++)
				c->needs[row] = below(3) ? 0 : mode;
			c->asked_turn = turn;
			try_request(c);
		}
	}
	for (unsigned i = 0; i < CLIENTS; i++)
		end_transaction(&clients[i]);
	assert_true(locks.n == 0 && !locks.queue);
	locks_done(&locks);
}

static void nobody_starves_and_only_a_cycle_has_a_victim(void **state)
{
	(void)state;
	check_queue(1);
	check_queue(30);
	check_queue(100);
}

#define WITH_DB(test) cmocka_unit_test_setup_teardown(test, make_db, remove_db)

int main(void)
{
	const char *text = getenv("DROVER_SEED");
	unsigned seed = (unsigned)(text ? strtoul(text, NULL, 0) : default_seed());
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_history_never_reports_a_forgotten_change_as_none),
		cmocka_unit_test(nobody_starves_and_only_a_cycle_has_a_victim),
		WITH_DB(frames_are_found_in_every_region_of_the_index),
		WITH_DB(a_snapshot_survives_a_restart_of_the_wal),
		WITH_DB(an_overlay_follows_its_snapshot_and_keeps_writes_private),
		WITH_DB(snapshots_are_exact_while_another_thread_commits),
	};

	print_message("DROVER_SEED=%u\n", seed);
	srandom(seed);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
