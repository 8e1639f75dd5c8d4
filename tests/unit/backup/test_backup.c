/* What a SQLite file is made of and in which order; changes applied to a copy of a backup; a
 * fetched file made a plain one. */
#include "agent/startup/replay.h"
#include "console/data/backup/content.h"
#include "console/data/backup/finish.h"
#include "console/data/backup/layout.h"
#include "console/data/backup/replay.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cmocka.h>

static struct err e;

static sqlite3 *memory(const char *sql)
{
	sqlite3 *db;

	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	if (db_exec(db, sql, &e) != 0)
		fail_msg("%s", e.text);
	return db;
}

static const struct layout_table *table(const struct layout *l, const char *name)
{
	for (size_t i = 0; i < l->tables_n; i++) {
		if (strcmp(l->tables[i].name, name) == 0)
			return &l->tables[i];
	}
	fail_msg("there is no table %s", name);
	return NULL;
}

static size_t place(const struct layout *l, const char *name)
{
	for (size_t i = 0; i < l->tables_n; i++) {
		if (strcmp(l->tables[l->order[i]].name, name) == 0)
			return i;
	}
	fail_msg("table %s has no place", name);
	return 0;
}

static void insert_is(const struct layout *l, const char *name, const char *want)
{
	struct buf b;

	buf_init(&b, 10000);
	layout_insert(table(l, name), &b);
	assert_string_equal(buf_str(&b), want);
	buf_done(&b);
}

static void rows_are_named_as_each_table_needs_it(void **state)
{
	sqlite3 *db =
		memory("CREATE TABLE drover_meta(x); CREATE TABLE plain(a, \"b\"\"c\");"
		       "CREATE TABLE ipk(v, id INTEGER PRIMARY KEY, g AS (v), s AS (id) STORED);"
		       "CREATE TABLE quirk(id INTEGER PRIMARY KEY DESC, v);"
		       "CREATE TABLE shadowed(rowid TEXT, oid);"
		       "CREATE TABLE keyed(a, b, c, PRIMARY KEY(c, a)) WITHOUT ROWID;"
		       "CREATE VIRTUAL TABLE ft USING fts5(title, body);"
		       "CREATE VIRTUAL TABLE f4 USING fts4(x, languageid=lid);"
		       "CREATE VIRTUAL TABLE rt USING rtree(id, x0, x1);"
		       "CREATE VIRTUAL TABLE voc USING fts5vocab(ft, row);");
	struct layout l;

	(void)state;
	assert_int_equal(layout_read(db, &l, &e), 0);
	assert_int_equal(l.tables_n, 9); /* no shadow tables, nothing of drover's */
	insert_is(&l, "plain", "INSERT INTO \"plain\"(rowid,\"a\",\"b\"\"c\") VALUES(?,?,?)");
	insert_is(&l, "ipk", "INSERT INTO \"ipk\"(\"v\",\"id\") VALUES(?,?)");
	insert_is(&l, "quirk", "INSERT INTO \"quirk\"(rowid,\"id\",\"v\") VALUES(?,?,?)");
	insert_is(&l, "shadowed",
		  "INSERT INTO \"shadowed\"(_rowid_,\"rowid\",\"oid\") VALUES(?,?,?)");
	insert_is(&l, "keyed", "INSERT INTO \"keyed\"(\"a\",\"b\",\"c\") VALUES(?,?,?)");
	insert_is(&l, "ft", "INSERT INTO \"ft\"(rowid,\"title\",\"body\") VALUES(?,?,?)");
	insert_is(&l, "f4", "INSERT INTO \"f4\"(rowid,\"x\",\"lid\") VALUES(?,?,?)");
	insert_is(&l, "rt", "INSERT INTO \"rt\"(\"id\",\"x0\",\"x1\") VALUES(?,?,?)");
	assert_false(table(&l, "voc")->filled);
	assert_true(place(&l, "plain") < place(&l, "ft"));
	struct buf b;
	buf_init(&b, 1000);
	content_page_sql(table(&l, "keyed"), false, 10, &b);
	assert_string_equal(buf_str(&b),
			    "SELECT \"a\",\"b\",\"c\" FROM \"keyed\" WHERE (\"c\",\"a\")"
			    ">(?,?) ORDER BY \"c\",\"a\" LIMIT 10");
	buf_clear(&b);
	content_page_sql(table(&l, "plain"), true, 5, &b);
	assert_string_equal(buf_str(&b),
			    "SELECT rowid,\"a\",\"b\"\"c\" FROM \"plain\" ORDER BY rowid LIMIT 5");
	buf_done(&b);
	layout_done(&l);
	sqlite3_close(db);
}

static void what_others_refer_to_comes_first(void **state)
{
	sqlite3 *db = memory("CREATE TABLE a(x REFERENCES b, y REFERENCES c);"
			     "CREATE TABLE b(id INTEGER PRIMARY KEY, z REFERENCES d);"
			     "CREATE TABLE c(id INTEGER PRIMARY KEY, up REFERENCES C);"
			     "CREATE TABLE d(id INTEGER PRIMARY KEY, nowhere REFERENCES gone);"
			     "CREATE TABLE r1(id INTEGER PRIMARY KEY, x REFERENCES r3, REFS);"
			     "CREATE TABLE r2(id INTEGER PRIMARY KEY, x REFERENCES r1);"
			     "CREATE TABLE r3(id INTEGER PRIMARY KEY, x REFERENCES r2);"
			     "CREATE TABLE behind(x REFERENCES r2);"
			     "CREATE UNIQUE INDEX u ON d(nowhere); CREATE INDEX i ON d(id);"
			     "CREATE VIEW v AS SELECT 1;"
			     "CREATE TRIGGER t AFTER INSERT ON d BEGIN SELECT 1; END;");
	struct layout l;

	(void)state;
	assert_int_equal(layout_read(db, &l, &e), 0);
	assert_true(place(&l, "d") < place(&l, "b"));
	assert_true(place(&l, "b") < place(&l, "a"));
	assert_true(place(&l, "c") < place(&l, "a"));
	assert_true(place(&l, "r1") < place(&l, "behind"));
	assert_true(place(&l, "r3") < place(&l, "behind"));
	assert_true(table(&l, "c")->cyclic);
	assert_false(table(&l, "a")->cyclic);
	assert_false(table(&l, "behind")->cyclic);
	assert_true(table(&l, "r1")->cyclic);
	assert_int_equal(table(&l, "r1")->sorted, table(&l, "r2")->sorted);
	assert_int_equal(table(&l, "r1")->sorted, table(&l, "r3")->sorted);
	assert_int_not_equal(table(&l, "r1")->sorted, table(&l, "c")->sorted);
	assert_int_equal(l.objects_n, 4);
	assert_int_equal(l.objects[0].kind, LAYOUT_INDEX);
	assert_int_equal(l.objects[2].kind, LAYOUT_VIEW);
	assert_int_equal(l.objects[3].kind, LAYOUT_TRIGGER);
	layout_done(&l);
	sqlite3_close(db);
}

static void what_cannot_be_carried_over_is_refused(void **state)
{
	static const char *const sql[] = {
		"CREATE VIRTUAL TABLE f USING fts5(a, content='')",
		"CREATE VIRTUAL TABLE f USING fts4(content=\"\", a)",
		"CREATE VIRTUAL TABLE f USING fts5(a, Content = '' )",
		"CREATE TABLE f(rowid, oid, _rowid_)",
	};
	struct layout l;

	(void)state;
	for (size_t i = 0; i < sizeof sql / sizeof sql[0]; i++) {
		sqlite3 *db = memory(sql[i]);
		if (strstr(sql[i], "VIRTUAL")) {
			assert_int_equal(layout_read(db, &l, &e), 0);
			assert_true(l.tables[0].contentless && !l.tables[0].filled);
			layout_done(&l);
		} else {
			assert_int_equal(layout_read(db, &l, &e), ERR_UNSUPPORTED);
			assert_non_null(strstr(e.text, "table f"));
		}
		sqlite3_close(db);
	}
	sqlite3 *db = memory("CREATE TABLE t(a, mycontent); CREATE VIRTUAL TABLE f USING"
			     " fts5(a, mycontent, content='t')");
	assert_int_equal(layout_read(db, &l, &e), 0);
	layout_done(&l);
	sqlite3_close(db);
}

/* --- changes applied to a backup --- */

static const struct stamp backup = {
	.cluster_id = "c",
	.namespace = "shop",
	.namespace_id = 7,
	.group = 1,
	.seq = 100,
};

struct run {
	sqlite3 *db;
	char path[32];
	pthread_t thread; /* stands in for the process */
	struct local_agent *agent;
	struct replay *r;
	bool past;
};

static void *serve(void *fd)
{
	replay_serve((int)(intptr_t)fd);
	return NULL;
}

static struct run begin(const char *sql, struct until until)
{
	struct run run = {.path = "/tmp/drover-unit-XXXXXX"};
	const struct local_agent_options o = {.path = run.path, .writable = true};
	int fds[2];

	assert_int_equal(close(mkstemp(run.path)), 0);
	assert_int_equal(db_open_write(run.path, &run.db, &e), 0);
	assert_int_equal(db_exec(run.db, "PRAGMA synchronous = OFF", &e), 0);
	assert_int_equal(db_exec(run.db, sql, &e), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_int_equal(pthread_create(&run.thread, NULL, serve, (void *)(intptr_t)fds[1]), 0);
	assert_int_equal(local_agent_attach(&run.agent, fds[0], &o, &e), 0);
	assert_int_equal(replay_new(&run.r, run.agent, &backup, &until, &e), 0);
	return run;
}

static int tell(struct run *run, const char *text)
{
	struct feed_line l;

	if (feed_line_parse(slice_str(text), &l, &e) != 0)
		fail_msg("%s: %s", e.text, text);
	int rc = replay_line(run->r, &l, &run->past, &e);
	feed_line_done(&l);
	return rc;
}

/* A change of the namespace; rest: from "op" on. */
static int change(struct run *run, unsigned seq, unsigned tx, unsigned n, bool last,
		  const char *rest)
{
	char text[1000];

	snprintf(text, sizeof text,
		 "{\"seq\":%u,\"group\":1,\"namespace\":\"shop\",\"namespace_id\":7,"
		 "\"time\":\"2026-01-01T00:00:%02u.%06uZ\",\"tx\":%u,\"n\":%u,\"last\":%s,%s}",
		 seq, seq % 60, tx, tx, n, last ? "true" : "false", rest);
	return tell(run, text);
}

static int insert(struct run *run, unsigned seq, unsigned tx, unsigned n, bool last, int id)
{
	char rest[200];

	snprintf(rest, sizeof rest,
		 "\"op\":\"insert\",\"table\":\"t\",\"key\":{\"id\":%d},\"after\":{\"id\":%d,"
		 "\"v\":\"x\"}",
		 id, id);
	return change(run, seq, tx, n, last, rest);
}

static void holds(struct run *run, const char *sql, const char *want)
{
	sqlite3_stmt *stmt;

	assert_int_equal(db_prepare(run->db, sql, &stmt, &e), 0);
	assert_int_equal(db_step(stmt, &e), 1);
	const char *text = (const char *)sqlite3_column_text(stmt, 0);
	assert_string_equal(text ? text : "NULL", want);
	sqlite3_finalize(stmt);
}

static void end(struct run *run)
{
	replay_free(run->r);
	local_agent_free(run->agent);
	pthread_join(run->thread, NULL);
	sqlite3_close(run->db);
	unlink(run->path);
}

#define T "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, v);"
#define IDS "SELECT group_concat(id) FROM (SELECT id FROM t ORDER BY id)"

static void every_change_is_applied(void **state)
{
	struct run run = begin(T "CREATE TABLE p(a, b, v, PRIMARY KEY(b, a)) WITHOUT ROWID;"
				 "CREATE TABLE c(x REFERENCES t ON DELETE CASCADE);"
				 "CREATE TRIGGER no BEFORE INSERT ON t BEGIN SELECT"
				 " raise(abort, 'fired'); END;"
				 "INSERT INTO p VALUES(1, 'one', NULL);",
			       (struct until){0});

	(void)state;
	assert_int_equal(tell(&run, "{\"seq\":100,\"group\":1,\"op\":\"start\"}"), 0);
	assert_int_equal(insert(&run, 101, 1, 1, false, 5), 0);
	assert_int_equal(change(&run, 101, 1, 2, false,
				"\"op\":\"update\",\"table\":\"t\",\"key\":{\"id\":5},"
				"\"after\":{\"id\":6,\"v\":{\"hex\":\"00ff\"}}"),
			 0);
	assert_int_equal(change(&run, 101, 1, 3, true,
				"\"op\":\"ddl\",\"sql\":\"ALTER TABLE t ADD COLUMN w DEFAULT 1\""),
			 0);
	assert_int_equal(change(&run, 101, 2, 4, true,
				"\"op\":\"update\",\"table\":\"p\",\"key\":{\"a\":1,\"b\":\"one\"},"
				"\"after\":{\"b\":\"two\",\"v\":2.5}"),
			 0);
	assert_int_equal(change(&run, 102, 1, 1, false,
				"\"op\":\"sequence\",\"table\":\"t\",\"after\":{\"seq\":99}"),
			 0);
	assert_int_equal(insert(&run, 102, 1, 2, true, 7), 0);
	assert_int_equal(change(&run, 103, 1, 1, true,
				"\"op\":\"delete\",\"table\":\"t\",\"key\":{\"id\":7},"
				"\"after\":null"),
			 0);
	assert_int_equal(replay_finish(run.r, &e), 0);
	holds(&run, "SELECT group_concat(id || hex(v) || w) FROM t", "600FF1");
	holds(&run, "SELECT a || b || v FROM p", "1two2.5");
	holds(&run, "SELECT seq FROM sqlite_sequence WHERE name = 't'", "99");
	struct replay_state s;
	replay_state(run.r, &s);
	assert_int_equal(s.transactions, 4);
	assert_int_equal(s.changes, 7);
	assert_int_equal(s.seq, 103);
	end(&run);
}

static void what_was_told_before_is_skipped(void **state)
{
	struct run run = begin(T, (struct until){0});

	(void)state;
	assert_int_equal(tell(&run, "{\"seq\":50,\"group\":1,\"op\":\"start\"}"), 0);
	assert_int_equal(insert(&run, 99, 1, 1, true, 1), 0);  /* in the backup */
	assert_int_equal(insert(&run, 100, 1, 1, true, 2), 0); /* its last entry */
	assert_int_equal(insert(&run, 101, 1, 1, true, 3), 0);
	assert_int_equal(insert(&run, 101, 2, 2, false, 4), 0);
	/* Cut off inside a transaction; resumed with the same entry. */
	assert_int_equal(tell(&run, "{\"seq\":100,\"group\":1,\"op\":\"start\"}"), 0);
	assert_int_equal(insert(&run, 101, 1, 1, true, 3), 0);
	assert_int_equal(insert(&run, 101, 2, 2, false, 4), 0);
	assert_int_equal(insert(&run, 101, 2, 3, true, 5), 0);
	/* Other groups' and namespaces' lines are not ours. */
	assert_int_equal(tell(&run, "{\"seq\":1,\"group\":2,\"op\":\"start\"}"), 0);
	assert_int_equal(tell(&run,
			      "{\"seq\":102,\"group\":1,\"namespace\":\"shop\",\"namespace_id\":"
			      "8,\"tx\":1,\"n\":1,\"last\":true,\"op\":\"ddl\",\"sql\":\"no\"}"),
			 0);
	assert_int_equal(insert(&run, 103, 1, 1, false, 9), 0); /* its end never comes */
	assert_int_equal(replay_finish(run.r, &e), 0);
	holds(&run, IDS, "3,4,5");
	end(&run);
}

static void a_gap_is_refused(void **state)
{
	struct run run = begin(T, (struct until){0});

	(void)state;
	assert_int_equal(tell(&run, "{\"seq\":101,\"group\":1,\"op\":\"start\"}"), ERR_REFUSED);
	assert_non_null(strstr(e.text, "gap between seq 100 and seq 102"));
	end(&run);
	/* Without a "start" the first line must follow. */
	run = begin(T, (struct until){0});
	assert_int_equal(insert(&run, 102, 1, 1, true, 1), ERR_REFUSED);
	end(&run);
	run = begin(T, (struct until){0});
	assert_int_equal(insert(&run, 101, 1, 1, true, 1), 0);
	assert_int_equal(insert(&run, 200, 1, 1, true, 2), 0); /* nothing of ours was between */
	assert_int_equal(tell(&run, "{\"seq\":300,\"group\":1,\"op\":\"position\"}"), 0);
	assert_int_equal(tell(&run, "{\"seq\":300,\"group\":1,\"op\":\"start\"}"), 0);
	assert_int_equal(tell(&run, "{\"seq\":302,\"group\":1,\"op\":\"start\"}"), ERR_REFUSED);
	end(&run);
	/* A feed of something else tells nothing. */
	run = begin(T, (struct until){0});
	assert_int_equal(
		tell(&run, "{\"seq\":100,\"group\":1,\"cluster_id\":\"d\",\"op\":\"start\"}"),
		ERR_REFUSED);
	assert_int_equal(
		tell(&run, "{\"seq\":100,\"group\":1,\"cluster_id\":\"c\",\"op\":\"start\"}"), 0);
	assert_int_equal(
		tell(&run, "{\"seq\":100,\"group\":1,\"namespace_id\":8,\"op\":\"start\"}"), 0);
	assert_int_equal(tell(&run, "{\"seq\":200,\"group\":1,\"op\":\"position\"}"), 0);
	assert_int_equal(tell(&run, "{\"seq\":101,\"group\":1,\"op\":\"start\"}"), ERR_REFUSED);
	assert_int_equal(tell(&run, "{\"seq\":100,\"group\":1,\"table\":\"t\",\"op\":\"start\"}"),
			 ERR_REFUSED);
	assert_non_null(strstr(e.text, "restricted to table t"));
	end(&run);
	/* A transaction without its end, and then the next one. */
	run = begin(T, (struct until){0});
	assert_int_equal(insert(&run, 101, 1, 1, false, 1), 0);
	assert_int_equal(insert(&run, 102, 1, 1, true, 2), ERR_REFUSED);
	end(&run);
	run = begin(T, (struct until){0});
	assert_int_equal(insert(&run, 101, 1, 1, false, 1), 0);
	assert_int_equal(tell(&run, "{\"seq\":102,\"group\":1,\"op\":\"noop\"}"), ERR_REFUSED);
	end(&run);
}

static void until_ends_it_between_transactions(void **state)
{
	struct run run = begin(T, (struct until){.seq = 102});

	(void)state;
	for (unsigned seq = 101; seq <= 104; seq++) {
		assert_int_equal(insert(&run, seq, 1, 1, true, (int)seq), 0);
		assert_int_equal(run.past, seq >= 103);
	}
	assert_int_equal(replay_finish(run.r, &e), 0);
	holds(&run, IDS, "101,102");
	end(&run);
	/* By time: the second transaction of entry 102 is a microsecond later. */
	uint64_t us;
	assert_int_equal(moment_parse("2026-01-01T00:00:42.000001Z", &us, &e), 0);
	run = begin(T, (struct until){.time_us = us});
	assert_int_equal(insert(&run, 101, 1, 1, true, 1), 0);
	assert_int_equal(insert(&run, 102, 1, 1, true, 2), 0);
	assert_int_equal(insert(&run, 102, 2, 2, true, 3), 0);
	assert_int_equal(insert(&run, 103, 1, 1, true, 4), 0);
	assert_true(run.past);
	assert_int_equal(replay_finish(run.r, &e), 0);
	holds(&run, IDS, "1,2");
	end(&run);
	/* What is there does not reach so far, or nobody can know whether it does. */
	run = begin(T, (struct until){.seq = 102});
	assert_int_equal(insert(&run, 101, 1, 1, true, 1), 0);
	assert_int_equal(insert(&run, 102, 1, 1, true, 2), 0);
	assert_int_equal(replay_finish(run.r, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "only up to seq 101, not up to 102"));
	end(&run);
	run = begin(T, (struct until){.seq = 102});
	assert_int_equal(insert(&run, 101, 1, 1, true, 1), 0);
	assert_int_equal(insert(&run, 102, 1, 1, true, 2), 0);
	assert_int_equal(tell(&run, "{\"seq\":102,\"group\":1,\"op\":\"position\"}"), 0);
	assert_int_equal(replay_finish(run.r, &e), 0);
	end(&run);
}

static void a_change_that_does_not_fit_is_told(void **state)
{
	static const char *const wrong[] = {
		"\"op\":\"delete\",\"table\":\"t\",\"key\":{\"id\":77}",
		"\"op\":\"update\",\"table\":\"t\",\"key\":{\"id\":77},\"after\":{\"v\":1}",
		"\"op\":\"insert\",\"table\":\"nowhere\",\"key\":{\"id\":1},\"after\":{\"id\":1}",
		"\"op\":\"insert\",\"table\":\"t\",\"key\":{\"id\":1},\"after\":{\"id\":1}",
		"\"op\":\"ddl\",\"sql\":\"CREATE TABLE t(x)\"",
	};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct run run = begin(T "INSERT INTO t VALUES(1, 2);", (struct until){0});
		assert_int_equal(change(&run, 101, 1, 1, true, wrong[i]), 0);
		assert_int_equal(replay_finish(run.r, &e), ERR_CORRUPT);
		assert_non_null(strstr(e.text, "change 1 of seq 101"));
		end(&run);
	}
	/* The agent's failure also arrives while more changes are being sent. */
	struct run run = begin(T "INSERT INTO t VALUES(1, 2);", (struct until){0});
	int rc = 0;
	for (unsigned i = 1; i < 1000000 && !rc; i++)
		rc = insert(&run, 100 + i, 1, 1, true, (int)i);
	assert_int_equal(rc, ERR_CORRUPT);
	assert_non_null(strstr(e.text, "change 1 of seq 101, in table t"));
	end(&run);
}

static void a_fetched_file_becomes_a_plain_one(void **state)
{
	char dir[] = "/tmp/drover-unit-XXXXXX", path[64], to[64];
	struct stamp got;
	bool there = false;
	sqlite3 *db;

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/f.part", dir);
	snprintf(to, sizeof to, "%s/f.db", dir);
	assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
	assert_int_equal(db_exec(db,
				 "PRAGMA journal_mode = WAL; CREATE TABLE drover_meta(x);"
				 "CREATE TABLE drover_sessions(x); CREATE TABLE droverx(y);"
				 "INSERT INTO drover_sessions VALUES('SECRETANSWER');"
				 "INSERT INTO droverx VALUES(5)",
				 &e),
			 0);
	sqlite3_close(db);
	struct stamp stamp = backup;
	snprintf(stamp.made_at, sizeof stamp.made_at, "2026-01-01T00:00:00.000000Z");
	stamp.options.given = 1u << OPTION_USER_SHARDS;
	stamp.options.of[OPTION_USER_SHARDS] = 4;
	strcpy(stamp.options.unknown, "COLOUR = 'RED'");
	assert_int_equal(finish_file(path, &stamp, true, &e), 0);
	assert_int_equal(finish_rename(path, to, &e), 0);
	assert_int_not_equal(access(path, F_OK), 0);
	assert_int_equal(db_open_read(to, &db, &e), 0);
	assert_int_equal(stamp_read(db, &got, &there, &e), 0);
	assert_true(there);
	assert_memory_equal(&got, &stamp, sizeof got);
	struct run run = {.db = db};
	holds(&run, "SELECT group_concat(name) FROM sqlite_schema", "droverx,drover_backup");
	holds(&run, "SELECT y FROM droverx", "5");
	holds(&run, "SELECT options FROM drover_backup", "COLOUR = 'RED', USER_SHARDS = 4");
	holds(&run, "PRAGMA journal_mode", "delete");
	sqlite3_close(db);
	FILE *f = fopen(to, "rb");
	static char bytes[100000];
	size_t n = fread(bytes, 1, sizeof bytes, f);
	fclose(f);
	assert_null(memmem(bytes, n, "SECRETANSWER", 12));
	unlink(to);
	/* Of an empty file an empty database. */
	f = fopen(path, "wb");
	fclose(f);
	assert_int_equal(finish_file(path, &stamp, true, &e), 0);
	unlink(path);
	rmdir(dir);
}

static void files_that_are_no_databases_are_told(void **state)
{
	char path[] = "/tmp/drover-unit-XXXXXX";
	sqlite3 *db;
	int fd = mkstemp(path);

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(write(fd, "this is not a database, whatever its name", 41), 41);
	close(fd);
	assert_int_equal(db_open_read(path, &db, &e), ERR_CORRUPT);
	assert_non_null(strstr(e.text, "is not a SQLite database"));
	unlink(path);
	assert_int_equal(db_open_read(path, &db, &e), ERR_NOT_FOUND);
}

/* --- an end that is a time --- */

/* Inserts of one row each, told as seq and time; what is in at the end. */
static void expect_until(const char *until, const char *const *times, const char *wanted,
			 uint64_t doubt_first, uint64_t doubt_last)
{
	struct until u;
	struct replay_state s;
	char text[500];

	assert_int_equal(until_parse(until, &u, &e), 0);
	struct run run = begin(T, u);
	for (unsigned i = 0; times[i] && !run.past; i++) {
		snprintf(text, sizeof text,
			 "{\"seq\":%u,\"group\":1,\"namespace\":\"shop\",\"namespace_id\":7,"
			 "\"time\":\"%s\",\"tx\":1,\"n\":1,\"last\":true,\"op\":\"insert\","
			 "\"table\":\"t\",\"key\":{\"id\":%u},\"after\":{\"id\":%u}}",
			 101 + i, times[i], i + 1, i + 1);
		assert_int_equal(tell(&run, text), 0);
	}
	assert_int_equal(replay_finish(run.r, &e), 0);
	holds(&run, IDS, wanted);
	replay_state(run.r, &s);
	assert_int_equal(s.doubt_first, doubt_first);
	assert_int_equal(s.doubt_last, doubt_last);
	end(&run);
}

static void a_clock_that_ran_ahead_hides_nothing(void **state)
{
	/* An hour ahead for two seconds, then right again: times stand still for an hour. */
	static const char *const leapt[] = {
		"2026-01-01T12:00:00Z",	       "2026-01-01T13:00:01Z",
		"2026-01-01T13:00:03Z",	       "2026-01-01T13:00:03.000001Z",
		"2026-01-01T13:00:03.000002Z", "2026-01-01T14:00:00Z",
		"2026-01-01T14:00:01Z",	       NULL};
	static const char *const steady[] = {"2026-01-01T03:00:00Z", "2026-01-01T12:00:01Z",
					     "2026-01-01T12:00:09Z", "2026-01-01T12:00:09.000001Z",
					     NULL};
	static const char *const future[] = {"2026-01-01T12:00:00Z", "2999-01-01T13:00:00Z",
					     "2999-01-01T13:00:07Z", "2999-01-01T13:00:07.000001Z",
					     NULL};

	(void)state;
	expect_until("2026-01-01 12:30", leapt, "1,2,3,4,5", 102, 105);
	expect_until("2026-01-01 13:30", leapt, "1,2,3,4,5", 0, 0);
	expect_until("2026-01-01 14:00", leapt, "1,2,3,4,5,6", 0, 0);
	/* Set back by less than it would take. */
	expect_until("2026-01-01 12:00", steady, "1", 0, 0);
	expect_until("2026-01-01 12:30", future, "1,2,3,4", 102, 104);
	expect_until("3001-01-01", future, "1,2,3,4", 0, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rows_are_named_as_each_table_needs_it),
		cmocka_unit_test(what_others_refer_to_comes_first),
		cmocka_unit_test(what_cannot_be_carried_over_is_refused),
		cmocka_unit_test(every_change_is_applied),
		cmocka_unit_test(what_was_told_before_is_skipped),
		cmocka_unit_test(a_clock_that_ran_ahead_hides_nothing),
		cmocka_unit_test(a_gap_is_refused),
		cmocka_unit_test(until_ends_it_between_transactions),
		cmocka_unit_test(a_change_that_does_not_fit_is_told),
		cmocka_unit_test(a_fetched_file_becomes_a_plain_one),
		cmocka_unit_test(files_that_are_no_databases_are_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
