/* Stored bytes of a store's files change, while it is open or closed. It then either reports the
 * damage, or nothing is wrong. It never returns or passes on a wrong row. Plain SQLite, without the
 * layer, says which rows are right. */
#include "agent/store/namespace/state.h"
#include "agent/store/online/online.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/layer.h"
#include "common/prng.h"
#include "tests/unit/kits/online_rig.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* https://sqlite.org/fileformat2.html */
#define PAGE 4096
#define FILE_HEADER 100
#define WAL_HEADER 32
#define WAL_SEQUENCE_END 16
#define FRAME_HEADER 24
#define FRAME (FRAME_HEADER + PAGE)
#define BALANCE 8 /* the end of a page, which means nothing */

#define OTHER_NS 8
#define PATH_BYTES 160
#define ROWS(n) "WITH RECURSIVE z(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM z WHERE i < " #n ") "
#define EVERYTHING                                                                      \
	"SELECT (SELECT group_concat(id || ':' || n || v) FROM t) || "                  \
	"(SELECT group_concat(n || ':' || id) FROM t INDEXED BY by_n WHERE n >= 0) || " \
	"(SELECT group_concat(rowid || k || v) FROM big)"

/* Sets of files, as a killed process leaves them. */
enum specimen {
	/* The WAL has commits that are in the file, synced ones that are not, and unsynced ones. */
	PARTLY_COPIED,
	/* All are in the file, but the checkpoint has not been recorded in group.db. */
	UNRECORDED,
	SPECIMENS
};
enum harm { FLIP, ZERO, MISPLACE, FOREIGN, HARMS };
enum action { READ, CHECKPOINT, VACUUM, SNAPSHOT, ACTIONS };

struct trial {
	enum specimen specimen;
	bool in_wal, while_open;
	enum harm harm;
	off_t at; /* of the byte, or of the page */
	enum action action;
};

static struct fixture {
	struct rig g;
	char specimens[SPECIMENS][PATH_BYTES], dir[PATH_BYTES], copy[PATH_BYTES];
	char *wanted;
	struct prng prng;
	struct store *s; /* on `dir` */
	char trial[120];
	unsigned reported, harmless, rewritten, snapshots;
} f;

#define REQUIRE(condition, text)                           \
	do {                                               \
		if (!(condition))                          \
			fail_msg("%s: %s", f.trial, text); \
	} while (0)

/* Durability is not tested here, and thousands of syncs take long. */
int fsync(int fd)
{
	(void)fd;
	return 0;
}

int fdatasync(int fd)
{
	return fsync(fd);
}

/* --- files --- */

static const char *path_of(const char *dir, int ns, bool wal)
{
	static char path[2 * PATH_BYTES];

	snprintf(path, sizeof path, "%s/ns-%d.db%s", dir, ns, wal ? "-wal" : "");
	return path;
}

static struct stat stat_of(const char *dir, bool wal)
{
	struct stat st;

	assert_int_equal(stat(path_of(dir, RIG_NS, wal), &st), 0);
	return st;
}

static void peek(const char *path, void *to, size_t n, off_t at)
{
	int fd = open(path, O_RDONLY);

	assert_int_equal(pread(fd, to, n, at), n);
	close(fd);
}

static void poke(const char *path, const void *from, size_t n, off_t at)
{
	int fd = open(path, O_WRONLY | O_CREAT, 0600);

	assert_int_equal(pwrite(fd, from, n, at), n);
	close(fd);
}

static void copy_database(const char *from, const char *to, const char *name)
{
	char path[2 * PATH_BYTES];
	struct stat st;

	mkdir(to, 0700);
	for (int wal = 0; wal < 2; wal++) {
		snprintf(path, sizeof path, "%s/%s%s", from, name, wal ? "-wal" : "");
		assert_int_equal(stat(path, &st), 0);
		void *bytes = malloc((size_t)st.st_size + 1);
		peek(path, bytes, (size_t)st.st_size, 0);
		snprintf(path, sizeof path, "%s/%s%s", to, name, wal ? "-wal" : "");
		poke(path, bytes, (size_t)st.st_size, 0);
		free(bytes);
	}
}

static void copy_store(const char *from, const char *to)
{
	copy_database(from, to, "group.db");
	copy_database(from, to, "ns-7.db");
	copy_database(from, to, "ns-8.db");
}

/* The pages of a specimen's file, or the frames of its WAL. */
static unsigned places(enum specimen specimen, bool wal)
{
	off_t bytes = stat_of(f.specimens[specimen], wal).st_size;

	return (unsigned)(wal ? (bytes - WAL_HEADER) / FRAME : bytes / PAGE);
}

static off_t page_at(unsigned place, bool wal)
{
	return wal ? WAL_HEADER + (off_t)place * FRAME + FRAME_HEADER : (off_t)place * PAGE;
}

static uint32_t number_at(off_t at, bool wal)
{
	uint32_t number = 0;

	if (!wal)
		return (uint32_t)(at / PAGE) + 1;
	peek(path_of(f.dir, RIG_NS, true), &number, sizeof number, at - FRAME_HEADER);
	return be32toh(number);
}

/* An older version of the same page would be a lost write, which no checksum finds. */
static off_t other_page(const struct trial *t)
{
	off_t at;

	do
		at = page_at(prng_below(&f.prng, places(t->specimen, t->in_wal)), t->in_wal);
	while (number_at(at, t->in_wal) == number_at(t->at, t->in_wal));
	return at;
}

static void do_harm(const struct trial *t)
{
	uint8_t bytes[PAGE] = {0};
	size_t n = t->harm == FLIP ? 1 : PAGE;

	if (t->harm == FOREIGN) {
		off_t from = page_at(number_at(t->at, t->in_wal) - 1, false);
		peek(path_of(f.dir, OTHER_NS, false), bytes, n, from);
	} else if (t->harm != ZERO) {
		off_t from = t->harm == MISPLACE ? other_page(t) : t->at;
		peek(path_of(f.dir, RIG_NS, t->in_wal), bytes, n, from);
	}
	if (t->harm == FLIP)
		bytes[0] ^= (uint8_t)(1u << prng_below(&f.prng, 8));
	poke(path_of(f.dir, RIG_NS, t->in_wal), bytes, n, t->at);
}

static char *plain_text(const char *dir, const char *sql)
{
	sqlite3_stmt *stmt = NULL;
	sqlite3 *db;

	sqlite3_open_v2(path_of(dir, RIG_NS, false), &db, SQLITE_OPEN_READONLY, NULL);
	sqlite3_prepare_v2(db, sql, -1, &stmt, NULL);
	REQUIRE(sqlite3_step(stmt) == SQLITE_ROW, sqlite3_errmsg(db));
	char *text = strdup((const char *)sqlite3_column_text(stmt, 0));
	sqlite3_finalize(stmt);
	sqlite3_close(db);
	return text;
}

static void is_right_for_plain_sqlite(const char *dir)
{
	char *rows = plain_text(dir, EVERYTHING),
	     *check = plain_text(dir, "PRAGMA integrity_check");

	REQUIRE(strcmp(rows, f.wanted) == 0, "plain SQLite reads wrong rows");
	REQUIRE(strcmp(check, "ok") == 0, check);
	free(rows);
	free(check);
}

/* --- specimens --- */

static void flush(struct store *s, uint64_t ns)
{
	struct err e;

	REQUIRE(store_flush(s, ns, &e) == 0, e.text);
}

static void checkpoint(struct store *s, uint64_t restart_bytes)
{
	struct err e;

	REQUIRE(store_checkpoint(s, restart_bytes, &e) == 0, e.text);
}

/* Both files get the same layout, but other random values. */
static void commit_in_both(const char *sql)
{
	f.g.ns = OTHER_NS;
	online_rig_must(&f.g, sql);
	f.g.ns = RIG_NS;
	online_rig_must(&f.g, sql);
	flush(f.g.leader, 0);
}

/* It keeps checkpoints from copying later commits. */
static sqlite3 *begin_reading(const char *dir)
{
	sqlite3 *db;

	sqlite3_open_v2(path_of(dir, RIG_NS, false), &db, SQLITE_OPEN_READONLY, NULL);
	assert_int_equal(sqlite3_exec(db, "BEGIN; SELECT * FROM t", NULL, NULL, NULL), SQLITE_OK);
	return db;
}

/* SQLite writes the WAL from its start again, so the file may be longer than its contents. */
static void empty_wal(int ns)
{
	sqlite3 *db;

	sqlite3_open_v2(path_of(f.g.leader_dir, ns, false), &db, SQLITE_OPEN_READWRITE, NULL);
	assert_int_equal(sqlite3_exec(db, "PRAGMA wal_checkpoint(TRUNCATE)", NULL, NULL, NULL),
			 SQLITE_OK);
	sqlite3_close(db);
}

static void make_specimens(void)
{
	const char *dir = f.g.leader_dir;

	commit_in_both(
		"CREATE TABLE t(id INTEGER PRIMARY KEY, n, v); CREATE INDEX by_n ON t(n);"
		"CREATE TABLE big(k TEXT UNIQUE, v); CREATE TABLE freed(v);"
		"INSERT INTO freed VALUES(zeroblob(50000));"
		"INSERT INTO t " ROWS(80) "SELECT i, i % 7, hex(randomblob(90)) FROM z;"
					  "INSERT INTO big " ROWS(
						  3) "SELECT i, hex(randomblob(4500)) FROM z;"
						     "DELETE FROM freed");
	checkpoint(f.g.leader, 1);
	empty_wal(RIG_NS);
	empty_wal(OTHER_NS);
	commit_in_both("UPDATE t SET n = n + 10 WHERE id IN (1, 40)");
	commit_in_both("UPDATE big SET v = hex(randomblob(4500)) WHERE k = '1'");
	sqlite3 *reader = begin_reading(dir);
	commit_in_both("UPDATE t SET n = n + 10 WHERE id IN (1, 80)");
	checkpoint(f.g.leader, UINT32_MAX);
	commit_in_both("UPDATE t SET n = n + 10 WHERE id IN (2, 60)");
	commit_in_both("UPDATE big SET v = hex(randomblob(4500)) WHERE k = '2'");
	copy_store(dir, f.specimens[PARTLY_COPIED]);
	sqlite3_close(reader);
	copy_database(dir, f.specimens[UNRECORDED], "group.db");
	checkpoint(f.g.leader, UINT32_MAX);
	copy_database(dir, f.specimens[UNRECORDED], "ns-7.db");
	copy_database(dir, f.specimens[UNRECORDED], "ns-8.db");
	/* Each trial applies this one, which reuses freed pages. */
	online_rig_must(&f.g, "INSERT INTO big VALUES('new', hex(randomblob(4500)));"
			      "UPDATE t SET n = n + 1 WHERE id = 3");
}

/* As the node does. */
static void note_damage(void *ctx, const struct layer_damage *d)
{
	(void)ctx;
	if (!f.s || !store_note_damaged_page(f.s, d))
		fprintf(stderr, "# about no namespace: %s\n", d->error->text);
}

static void ignore(void *ctx)
{
	(void)ctx;
}

static int set_up(void **state)
{
	(void)state;
	f = (struct fixture){.prng = {default_seed()}};
	print_message("seed %" PRIu64 "\n", f.prng.state);
	online_rig_open(&f.g);
	for (int i = 0; i < SPECIMENS; i++)
		snprintf(f.specimens[i], PATH_BYTES, "%s/specimen-%d", f.g.root, i);
	snprintf(f.dir, PATH_BYTES, "%s/trial", f.g.root);
	snprintf(f.copy, PATH_BYTES, "%s/copy", f.g.root);
	make_specimens();
	flush(f.g.follower, 0);
	f.wanted = plain_text(f.g.follower_dir, EVERYTHING);
	f.g.o.node.damaged = ignore;
	layer_observe(NULL, note_damage, NULL);
	return 0;
}

static void close_store(void)
{
	store_free(f.s);
	f.s = NULL;
}

static int tear_down(void **state)
{
	(void)state;
	close_store();
	rig_close(&f.g);
	free(f.wanted);
	return 0;
}

/* --- trials --- */

static void open_store(void)
{
	struct err e;
	uint64_t held;

	rig_reopen(&f.g, &f.s, f.dir);
	REQUIRE(store_held(f.s, &held, &e) == 0, e.text);
}

static void catch_up(void)
{
	rig_replay(&f.g, f.s, store_replay_from(f.s), f.g.log_n);
	flush(f.s, 0);
}

static struct copy_status status(void)
{
	struct copy_status c;

	REQUIRE(store_copy_status(f.s, RIG_NS, &c), "the store has no copy");
	return c;
}

static void begin_trial(const struct trial *t)
{
	snprintf(f.trial, sizeof f.trial, "specimen %d, %s, harm %d at %lld of the %s, action %d",
		 t->specimen, t->while_open ? "open" : "closed", t->harm, (long long)t->at,
		 t->in_wal ? "WAL" : "file", t->action);
	close_store();
	rig_remove(f.dir);
	rig_remove(f.copy);
	copy_store(f.specimens[t->specimen], f.dir);
	if (t->while_open)
		open_store();
	do_harm(t);
	if (!t->while_open)
		open_store();
}

static void read_rows(void)
{
	struct reader *r;
	uint64_t applied;
	bool writes;
	struct err e;

	assert_int_equal(reader_new_for(&r, &f.g.o, &e), 0);
	rig_prepare_one(&f.g, EVERYTHING, NULL, 0);
	f.g.request.sql = &f.g.sql;
	int code = reader_execute(r, f.dir, RIG_NS, &f.g.request, &writes, &applied, &e);
	reader_free(r);
	if (code || f.g.request.status) {
		const struct err *why = code ? &e : &f.g.request.err;
		store_note_error(f.s, RIG_NS, why);
		REQUIRE(why->detail.reason == REASON_DAMAGED && store_is_damaged(f.s), why->text);
	} else {
		REQUIRE(slice_eq(rig_value(&f.g).s, slice_str(f.wanted)), "wrong rows");
	}
}

/* OPTIMIZE TABLE is the same. */
static void vacuum(void)
{
	ino_t before = stat_of(f.dir, false).st_ino;
	struct online_progress p;

	assert_int_equal(rig_run(&f.g, "VACUUM"), ERR_BUSY);
	store_online_ask(f.s, RIG_NS, buf_slice(&f.g.request.script), ONLINE_START, 0, &p);
	while (p.state != ONLINE_READY && p.state != ONLINE_FAILED && !status().stopped) {
		REQUIRE(p.state != ONLINE_ABSENT, "VACUUM has vanished");
		usleep(200);
		flush(f.s, 0);
		store_online_ask(f.s, RIG_NS, buf_slice(&f.g.request.script), ONLINE_CONTINUE, 0,
				 &p);
	}
	REQUIRE(p.state == ONLINE_READY || store_is_damaged(f.s), p.err.text);
	f.rewritten += stat_of(f.dir, false).st_ino != before;
	REQUIRE(!status().lacks_checksums, "VACUUM has removed the checksums");
}

static void snapshot(void)
{
	struct store_snapshot *p = NULL;
	struct manifest m;
	struct err e;
	int code = store_snapshot_begin(f.s, &p, &e);

	if (!code)
		code = store_snapshot_write(p, f.copy, &m, NULL, NULL, &e);
	store_snapshot_free(p);
	REQUIRE((code != 0) == store_is_damaged(f.s), code ? e.text : "a damaged snapshot");
	if (code)
		return;
	manifest_done(&m);
	is_right_for_plain_sqlite(f.copy);
	f.snapshots++;
}

static void run_trial(const struct trial *t)
{
	struct err e;

	begin_trial(t);
	catch_up();
	if (t->action == CHECKPOINT)
		checkpoint(f.s, 1);
	else if (t->action == VACUUM && !status().stopped)
		vacuum();
	else if (t->action == SNAPSHOT)
		snapshot();
	if (!status().stopped)
		read_rows();
	if (!store_is_damaged(f.s) && rig_scrub(f.s, RIG_NS, &e))
		REQUIRE(store_is_damaged(f.s), e.text);
	bool reported = status().damage.kind != DAMAGE_NONE;
	REQUIRE(reported == store_is_damaged(f.s), "another namespace is blamed");
	close_store();
	if (!reported)
		is_right_for_plain_sqlite(f.dir);
	f.reported += reported;
	f.harmless += !reported;
}

static void tell_outcomes(void)
{
	print_message("%u reported, %u harmless\n", f.reported, f.harmless);
	assert_true(f.reported > 0 && f.harmless > 0);
}

static void harm_each_page(enum specimen specimen, bool in_wal, bool while_open)
{
	for (unsigned place = 0; place < places(specimen, in_wal); place++) {
		unsigned first = prng_below(&f.prng, ACTIONS);
		for (enum harm harm = 0; harm < HARMS; harm++) {
			struct trial t = {specimen,
					  in_wal,
					  while_open,
					  harm,
					  page_at(place, in_wal),
					  (first + harm) % ACTIONS};
			t.at += harm == FLIP ? prng_below(&f.prng, PAGE) : 0;
			run_trial(&t);
		}
	}
}

static void flip_each_byte(enum specimen specimen, bool in_wal, off_t from, off_t n)
{
	for (off_t at = from; at < from + n; at++)
		run_trial(&(struct trial){specimen, in_wal, prng_chance(&f.prng, 25), FLIP, at,
					  prng_below(&f.prng, ACTIONS)});
}

static void plain_sqlite_recovers_the_wal_and_reads_the_files(void **state)
{
	(void)state;
	flush(f.g.leader, 0);
	copy_store(f.g.leader_dir, f.dir);
	assert_true(stat_of(f.dir, true).st_size > FRAME);
	is_right_for_plain_sqlite(f.dir);
	rig_remove(f.dir);
	for (int i = 0; i < SPECIMENS; i++) {
		copy_store(f.specimens[i], f.dir);
		open_store();
		assert_false(status().lacks_checksums);
		catch_up();
		rig_undamaged(f.s);
		close_store();
		is_right_for_plain_sqlite(f.dir);
		rig_remove(f.dir);
	}
}

static void damage_in_the_file_is_reported_or_harmless(void **state)
{
	(void)state;
	harm_each_page(PARTLY_COPIED, false, true);
	harm_each_page(PARTLY_COPIED, false, false);
	flip_each_byte(PARTLY_COPIED, false, 0, FILE_HEADER);
	tell_outcomes();
	assert_true(f.rewritten > 0 && f.snapshots > 0);
}

static void damage_in_the_wal_of_an_open_store_is_reported_or_harmless(void **state)
{
	(void)state;
	harm_each_page(PARTLY_COPIED, true, true);
	tell_outcomes();
}

/* The log is applied again only from the durable index on. */
static void damage_in_the_wal_of_a_closed_store_loses_no_rows_silently(void **state)
{
	(void)state;
	for (enum specimen i = 0; i < SPECIMENS; i++) {
		harm_each_page(i, true, false);
		flip_each_byte(i, true, 0, WAL_HEADER + FRAME_HEADER);
		flip_each_byte(i, true, page_at(places(i, true) / 2, true) - FRAME_HEADER,
			       FRAME_HEADER);
		for (off_t at = 0; at < stat_of(f.specimens[i], true).st_size; at += PAGE)
			run_trial(&(struct trial){.specimen = i, .in_wal = true, ZERO, at});
	}
	tell_outcomes();
}

/* A restart of the WAL writes its sequence number before its salts. */
static void a_torn_wal_header_is_damage_only_if_the_file_lacks_commits(void **state)
{
	(void)state;
	for (enum specimen i = 0; i < SPECIMENS; i++) {
		begin_trial(&(struct trial){i, .in_wal = true, .at = WAL_SEQUENCE_END - 1});
		assert_int_equal(store_is_damaged(f.s), i == PARTLY_COPIED);
	}
	catch_up();
	close_store();
	is_right_for_plain_sqlite(f.dir);
}

static void is_lost_without(const char *dir, bool wal)
{
	close_store();
	rig_remove(f.dir);
	copy_store(dir, f.dir);
	assert_int_equal(unlink(path_of(f.dir, RIG_NS, true)), 0);
	if (!wal)
		assert_int_equal(unlink(path_of(f.dir, RIG_NS, false)), 0);
	open_store();
	assert_int_equal(status().damage.kind, DAMAGE_LOST);
	assert_true(status().stopped);
}

static void a_missing_file_or_wal_is_reported(void **state)
{
	(void)state;
	is_lost_without(f.specimens[PARTLY_COPIED], true);
	is_lost_without(f.specimens[PARTLY_COPIED], false);
}

/* The first round syncs the WAL, but cannot give up any log. The second only does that. */
static void a_lost_wal_is_reported_if_another_namespace_delayed_the_checkpoint(void **state)
{
	(void)state;
	flush(f.g.leader, 0);
	checkpoint(f.g.leader, UINT32_MAX);
	sqlite3 *reader = begin_reading(f.g.leader_dir);
	f.g.ns = OTHER_NS;
	online_rig_must(&f.g, "DELETE FROM t WHERE id = 5");
	f.g.ns = RIG_NS;
	online_rig_must(&f.g, "DELETE FROM t WHERE id = 5");
	flush(f.g.leader, RIG_NS);
	checkpoint(f.g.leader, UINT32_MAX);
	flush(f.g.leader, OTHER_NS);
	checkpoint(f.g.leader, UINT32_MAX);
	assert_int_equal(store_replay_from(f.g.leader), f.g.log_n + 1);
	is_lost_without(f.g.leader_dir, true);
	sqlite3_close(reader);
}

/* The store has never written to this file. */
static void lose_file_of_snapshot(bool restarts)
{
	struct store_snapshot *p;
	struct manifest m;
	struct err e;

	flush(f.g.leader, 0);
	if (store_snapshot_begin(f.g.leader, &p, &e) ||
	    store_snapshot_write(p, f.dir, &m, NULL, NULL, &e) ||
	    store_snapshot_adopt(f.dir, &f.g.o, &m, &e))
		fail_msg("%s", e.text);
	store_snapshot_free(p);
	manifest_done(&m);
	if (restarts) {
		open_store();
	} else {
		assert_int_equal(mkdir(f.copy, 0700), 0);
		rig_reopen(&f.g, &f.s, f.copy);
		assert_int_equal(store_replace(f.s, f.dir, &e), 0);
	}
	checkpoint(f.s, 1);
	open_store();
	rig_undamaged(f.s);
	close_store();
	assert_int_equal(unlink(path_of(f.dir, RIG_NS, false)), 0);
	open_store();
	assert_int_equal(status().damage.kind, DAMAGE_LOST);
	close_store();
	rig_remove(f.dir);
}

static void a_missing_file_is_reported_after_a_snapshot(void **state)
{
	(void)state;
	lose_file_of_snapshot(true);
	lose_file_of_snapshot(false);
}

static bool is_in_wal(uint32_t number)
{
	for (unsigned frame = 0; frame < places(PARTLY_COPIED, true); frame++)
		if (number_at(page_at(frame, true), true) == number)
			return true;
	return false;
}

/* Also free pages, and frames that later ones replace. The WAL is about to overwrite the rest. */
static void the_scrubber_finds_each_damaged_page(void **state)
{
	struct err e;

	(void)state;
	for (int wal = 0; wal < 2; wal++) {
		for (unsigned place = 0; place < places(PARTLY_COPIED, wal); place++) {
			struct trial t = {
				PARTLY_COPIED,	     wal, true, prng_below(&f.prng, HARMS),
				page_at(place, wal), READ};
			t.at += t.harm == FLIP ? prng_below(&f.prng, PAGE - BALANCE) : 0;
			begin_trial(&t);
			uint32_t number = number_at(page_at(place, wal), wal);
			int code = rig_scrub(f.s, RIG_NS, &e);
			if (!wal && is_in_wal(number)) {
				REQUIRE(code == 0 && !store_is_damaged(f.s), "it is not in use");
				continue;
			}
			REQUIRE(code == ERR_CORRUPT, code ? e.text : "not found");
			/* Without its header, SQLite does not open the file. */
			bool is_malformed = number == 1 && e.detail.id == 0;
			REQUIRE(is_malformed || e.detail.id == number, "another page is blamed");
			assert_int_equal(status().damage.kind,
					 is_malformed ? DAMAGE_MALFORMED : DAMAGE_PAGE);
		}
	}
}

static atomic_bool polls;

/* As the leader does on a follower. */
static void *poll_vacuum(void *script)
{
	struct online_progress ignored;

	while (polls)
		store_online_ask(f.g.follower, RIG_NS, buf_slice(script), ONLINE_REPLACE, 0,
				 &ignored);
	return NULL;
}

static void a_vacuum_that_is_requested_during_a_repair_ends(void **state)
{
	struct online_progress p;
	pthread_t poller;
	struct buf script;

	(void)state;
	assert_int_equal(rig_run(&f.g, "VACUUM"), ERR_BUSY);
	buf_init(&script, f.g.request.script.len);
	buf_append(&script, f.g.request.script.data, f.g.request.script.len);
	polls = true;
	assert_int_equal(pthread_create(&poller, NULL, poll_vacuum, &script), 0);
	for (int repairs = 0; repairs < 5; repairs++) {
		do {
			usleep(200);
			flush(f.g.follower, 0);
			store_online_ask(f.g.follower, RIG_NS, buf_slice(&script), ONLINE_CONTINUE,
					 0, &p);
			assert_true(p.age_ms < 60000);
		} while (p.state != ONLINE_READY && p.state != ONLINE_FAILED);
		assert_int_equal(p.state, ONLINE_READY);
		online_rig_replace(&f.g, f.g.follower, f.g.leader, NULL, NULL);
	}
	polls = false;
	pthread_join(poller, NULL);
	buf_done(&script);
}

static enum online_state ask_follower(enum online_verb verb)
{
	struct online_progress p;

	store_online_ask(f.g.follower, RIG_NS, buf_slice(&f.g.request.script), verb, 0, &p);
	return p.state;
}

static void start_change(void)
{
	online_rig_on_replaced = NULL;
	assert_int_not_equal(ask_follower(ONLINE_START), ONLINE_ABSENT);
}

/* Its worker may have opened the old file. */
static void a_change_that_begins_during_a_replacement_is_discarded(void **state)
{
	(void)state;
	assert_int_equal(rig_run(&f.g, "CREATE INDEX by_v ON t(v)"), ERR_BUSY);
	online_rig_on_replaced = start_change;
	online_rig_replace(&f.g, f.g.follower, f.g.leader, NULL, NULL);
	assert_null(online_rig_on_replaced);
	assert_int_equal(ask_follower(ONLINE_CONTINUE), ONLINE_ABSENT);
}

static void a_finding_lasts_until_the_file_is_replaced(void **state)
{
	off_t at = PAGE * (rig_look(f.g.leader_dir, RIG_NS,
				    "SELECT rootpage FROM sqlite_schema WHERE name = 't'") -
			   1);
	uint8_t kept[PAGE], zeros[PAGE] = {0};
	struct store_snapshot *p;
	struct err e;

	(void)state;
	begin_trial(&(struct trial){.specimen = PARTLY_COPIED, .harm = ZERO, .at = at});
	catch_up();
	assert_true(status().stopped);
	assert_int_equal(store_save_copies(f.s, &e), 0);
	open_store();
	assert_int_equal(status().damage.kind, DAMAGE_PAGE);
	catch_up();
	assert_int_equal(store_snapshot_begin(f.s, &p, &e), ERR_CORRUPT);

	assert_int_equal(mkdir(f.copy, 0700), 0);
	online_rig_replace(&f.g, f.s, f.g.follower, f.copy, NULL);
	flush(f.s, 0);
	rig_undamaged(f.s);
	read_rows();
	peek(path_of(f.copy, RIG_NS, false), kept, PAGE, at);
	assert_memory_equal(kept, zeros, PAGE);
	assert_true(stat_of(f.copy, true).st_size > 0);
	assert_int_equal(store_save_copies(f.s, &e), 0);
	open_store();
	catch_up();
	rig_undamaged(f.s);
	close_store();
	is_right_for_plain_sqlite(f.dir);
}

static void a_transaction_that_meets_damage_when_it_resumes_reports_damage(void **state)
{
	const char *dir = f.g.leader_dir;
	off_t at =
		PAGE *
		(rig_look(dir, RIG_NS, "SELECT rootpage FROM sqlite_schema WHERE name = 't'") - 1);
	const struct sql_request first = {.client = 5, .transaction = 1, .step = SQL_STEP_FIRST};
	struct store_request *r = &f.g.request;
	struct buf payload;
	struct err e;

	(void)state;
	f.g.sql = first;
	rig_must(&f.g, "UPDATE t SET n = 0 WHERE id = 5");
	flush(f.g.leader, 0);
	checkpoint(f.g.leader, 1);
	sqlite3_db_release_memory(state_find(f.g.leader, RIG_NS)->connection.db);
	poke(path_of(dir, RIG_NS, false), (uint8_t[PAGE]){}, PAGE, at);

	f.g.sql = first;
	f.g.sql.step = SQL_STEP_NEXT;
	rig_prepare_one(&f.g, "UPDATE t SET n = 1 WHERE id = 5", NULL, 0);
	r->sql = &f.g.sql;
	buf_init(&payload, PAGE);
	assert_int_equal(store_execute(f.g.leader, RIG_NS, &r, 1, f.g.now_us, &payload, &e),
			 ERR_CORRUPT);
	assert_int_equal(e.detail.reason, REASON_DAMAGED);
	buf_done(&payload);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(plain_sqlite_recovers_the_wal_and_reads_the_files),
		TEST(damage_in_the_file_is_reported_or_harmless),
		TEST(damage_in_the_wal_of_an_open_store_is_reported_or_harmless),
		TEST(damage_in_the_wal_of_a_closed_store_loses_no_rows_silently),
		TEST(a_torn_wal_header_is_damage_only_if_the_file_lacks_commits),
		TEST(a_missing_file_or_wal_is_reported),
		TEST(a_lost_wal_is_reported_if_another_namespace_delayed_the_checkpoint),
		TEST(a_missing_file_is_reported_after_a_snapshot),
		TEST(the_scrubber_finds_each_damaged_page),
		TEST(a_vacuum_that_is_requested_during_a_repair_ends),
		TEST(a_change_that_begins_during_a_replacement_is_discarded),
		TEST(a_finding_lasts_until_the_file_is_replaced),
		TEST(a_transaction_that_meets_damage_when_it_resumes_reports_damage),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
