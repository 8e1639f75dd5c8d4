/* Copies of a store's state beside its writer: each equal to the state at its index, whatever
 * writes and checkpoints happen meanwhile. */
#include "agent/store/snapshot/snapshot.h"

#include "common/prng.h"
#include "tests/unit/kits/disk_faulty.h"
#include "tests/unit/kits/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SNAPSHOTS_MAX 4
#define NAMESPACES 5

/* A snapshot, and what it must be equal to. */
struct taken {
	struct store_snapshot *p;
	uint64_t index;
	char hex[NAMESPACES + 1][33]; /* "": no such file then */
};

static void take(struct store_bench *b, struct taken *t)
{
	struct err e;

	bench_flush(b);
	memset(t, 0, sizeof *t);
	if (store_snapshot_begin(b->store, &t->p, &e))
		fail_msg("begin: %s", e.text);
	t->index = store_snapshot_index(t->p);
	assert_int_equal(t->index, store_applied(b->store));
	for (uint64_t ns = 1; ns <= NAMESPACES; ns++)
		if (bench_has(b, ns))
			rig_digest(b->dir, ns, t->hex[ns]);
}

/* The copy's files, each by its own: nothing beside it that SQLite would need. */
static void check_copy(struct taken *t, const char *dir, const struct manifest *m)
{
	size_t n = 0;
	struct err e;

	assert_int_equal(m->index, t->index);
	if (manifest_verify(m, disk_real(), dir, NULL, NULL, &e))
		fail_msg("verify: %s", e.text);
	for (uint64_t ns = 1; ns <= NAMESPACES; ns++) {
		char hex[33];
		const struct manifest_file *f = manifest_find(m, ns);
		if (!t->hex[ns][0]) {
			assert_null(f);
			continue;
		}
		n++;
		assert_non_null(f);
		assert_true(f->applied <= m->index);
		assert_true(rig_sound(dir, ns));
		rig_digest(dir, ns, hex);
		assert_string_equal(hex, t->hex[ns]);
		assert_int_equal(rig_look(dir, ns, "SELECT applied FROM drover_meta"), f->applied);
	}
	assert_int_equal(m->files_n, n);
}

static void write_and_check(struct store_bench *b, struct taken *t, const char *name,
			    bool (*stop)(void *), void *ctx)
{
	struct manifest m;
	struct err e;
	char dir[256];

	snprintf(dir, sizeof dir, "%s/%s", b->root, name);
	if (store_snapshot_write(t->p, dir, &m, stop, ctx, &e))
		fail_msg("write: %s", e.text);
	check_copy(t, dir, &m);
	store_snapshot_free(t->p);
	t->p = NULL;
	manifest_done(&m);
	rig_remove(dir);
}

static void a_quiet_store_is_copied_as_it_is(void **state)
{
	struct store_bench *b = *state;
	struct taken t;

	bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(b, 1, "t", 1500, 2000);
	bench_put(b, 2, "CREATE TABLE u(a TEXT PRIMARY KEY) WITHOUT ROWID");
	bench_put(b, 2, "INSERT INTO u VALUES('x'), ('y')");
	take(b, &t);
	write_and_check(b, &t, "in-wal", NULL, NULL);
	bench_checkpoint(b, UINT64_MAX);
	take(b, &t);
	write_and_check(b, &t, "in-file", NULL, NULL);
	bench_put(b, 1, "UPDATE t SET b='short' WHERE a % 7 = 0");
	take(b, &t);
	write_and_check(b, &t, "in-both", NULL, NULL);
	bench_checkpoint(b, 0);
	take(b, &t);
	write_and_check(b, &t, "started-over", NULL, NULL);
}

/* What happens between two pieces of a copy. */
struct meddler {
	struct store_bench *b;
	unsigned calls, die_at, stop_at;
	bool checkpoints;
	uint64_t drop;
};

static bool meddle(void *ctx)
{
	struct meddler *m = ctx;
	struct store_bench *b = m->b;

	m->calls++;
	if (m->calls == m->die_at)
		kill(getpid(), SIGKILL);
	if (m->calls == m->stop_at)
		return true;
	if (m->drop && m->calls == 2)
		assert_int_equal(store_drop(b->store, m->drop, NULL), 0);
	if (m->die_at || m->stop_at || m->drop)
		return false;
	bench_put(b, 1, "UPDATE t SET b=randomblob(1900) WHERE a % 3 = 0");
	bench_put(b, 1, "DELETE FROM t WHERE a % 11 = 0");
	bench_put(b, 2, "INSERT INTO t(b) VALUES(randomblob(5000))");
	bench_flush(b);
	if (m->checkpoints)
		bench_checkpoint(b, m->calls % 2 ? 0 : UINT64_MAX);
	return false;
}

static void writes_and_checkpoints_do_not_get_into_a_copy(void **state)
{
	struct store_bench *b = *state;

	for (int round = 0; round < 4; round++) {
		struct meddler m = {.b = b, .checkpoints = round % 2};
		struct taken t;
		if (round == 0) {
			bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
			bench_put(b, 2, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
			bench_fill(b, 1, "t", 2000, 1900);
		}
		if (round >= 2) /* the whole state is in the file: the WAL may start over */
			bench_checkpoint(b, 0);
		take(b, &t);
		write_and_check(b, &t, "copy", meddle, &m);
		assert_true(m.calls >= 5);
	}
}

static void full_text_and_r_tree_tables_are_copied_whole(void **state)
{
	struct store_bench *b = *state;
	struct taken t;
	struct manifest m;
	struct err e;
	char dir[256];

	bench_put(b, 1, "CREATE VIRTUAL TABLE f USING fts5(x)");
	bench_put(b, 1, "CREATE VIRTUAL TABLE r USING rtree(id, x0, x1)");
	for (int i = 0; i < 50; i++) {
		bench_put(b, 1, "INSERT INTO f VALUES('heron crane stork'), ('crane')");
		bench_put(b, 1, "INSERT INTO r(x0, x1) VALUES(1, 2)");
	}
	take(b, &t);
	snprintf(dir, sizeof dir, "%s/copy", b->root);
	assert_int_equal(store_snapshot_write(t.p, dir, &m, NULL, NULL, &e), 0);
	check_copy(&t, dir, &m);
	assert_int_equal(rig_look(dir, 1, "SELECT count(*) FROM f WHERE f MATCH 'heron'"), 50);
	assert_int_equal(rig_look(dir, 1, "SELECT count(*) FROM r WHERE x0 <= 1"), 50);
	store_snapshot_free(t.p);
	manifest_done(&m);
}

/* Several at once, begun and written in any order between writes, checkpoints and drops. */
static void any_mix_of_snapshots_writes_and_checkpoints(void **state)
{
	struct store_bench *b = *state;
	struct taken open[SNAPSHOTS_MAX] = {{0}};
	struct prng prng = {20261127};
	char name[32];

	for (uint64_t ns = 1; ns <= NAMESPACES - 1; ns++)
		bench_put(b, ns, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	for (int step = 0; step < 400; step++) {
		uint64_t ns = 1 + prng_next(&prng) % (NAMESPACES - 1);
		struct taken *t = &open[prng_next(&prng) % SNAPSHOTS_MAX];
		switch (prng_next(&prng) % 8) {
		case 0:
			bench_fill(b, ns, "t", 1 + prng_next(&prng) % 300, 900);
			break;
		case 1:
			bench_put(b, ns, "UPDATE t SET b=randomblob(700) WHERE a % 5 = 0");
			break;
		case 2:
			bench_put(b, ns, "DELETE FROM t WHERE a % 3 = 1");
			break;
		case 3:
			bench_flush(b);
			break;
		case 4:
			bench_flush(b);
			bench_checkpoint(b, prng_next(&prng) % 2 ? 0 : UINT64_MAX);
			break;
		case 5:
		case 6:
			if (!t->p)
				take(b, t);
			break;
		default:
			snprintf(name, sizeof name, "copy-%d", step);
			if (t->p && prng_next(&prng) % 4 == 0) {
				store_snapshot_free(t->p);
				t->p = NULL;
			} else if (t->p) {
				write_and_check(b, t, name, NULL, NULL);
			}
		}
	}
	for (int i = 0; i < SNAPSHOTS_MAX; i++)
		store_snapshot_free(open[i].p);
}

static void what_is_not_flushed_cannot_be_in_a_snapshot(void **state)
{
	struct store_bench *b = *state;
	struct store_snapshot *p;
	struct err e;

	bench_put(b, 1, "CREATE TABLE t(a)");
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), ERR_BUSY);
	bench_flush(b);
	bench_execute(b, 1, "INSERT INTO t VALUES(1)");
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), ERR_BUSY);
	bench_propose(b);
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), ERR_BUSY);
	store_committed(b->store, b->index);
	bench_flush(b);
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), 0);
	store_snapshot_free(p);
}

/* After a start the files may hold entries past those known to be applied. */
static void a_store_that_still_applies_its_old_log_has_no_snapshot(void **state)
{
	struct store_bench *b = *state;
	struct store_snapshot *p;
	struct manifest m;
	struct err e;
	char dir[256];

	bench_put(b, 1, "CREATE TABLE t(a)");
	bench_flush(b);
	bench_reopen(b);
	assert_int_equal(store_applied(b->store), 0);
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), 0);
	snprintf(dir, sizeof dir, "%s/copy", b->root);
	assert_int_equal(store_snapshot_write(p, dir, &m, NULL, NULL, &e), ERR_BUSY);
	store_snapshot_free(p);
}

static void untouched_and_dropped_namespaces_are_left_out(void **state)
{
	struct store_bench *b = *state;
	struct meddler m = {.b = b, .drop = 4};
	struct manifest made;
	struct store_snapshot *p;
	struct err e;
	char dir[256];

	for (uint64_t ns = 1; ns <= 4; ns++) {
		bench_put(b, ns, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
		bench_fill(b, ns, "t", 900, 1900);
	}
	assert_int_equal(bench_try(b, 5, "SELECT nothing FROM nowhere"), ERR_SQL);
	assert_true(bench_has(b, 5));
	bench_flush(b);
	assert_int_equal(store_drop(b->store, 2, NULL), 0);
	assert_int_equal(store_snapshot_begin(b->store, &p, &e), 0);
	assert_int_equal(store_mark_dropped(b->store, 3, NULL), 0);
	snprintf(dir, sizeof dir, "%s/copy", b->root);
	/* 4 goes while 1 is copied. */
	if (store_snapshot_write(p, dir, &made, meddle, &m, &e))
		fail_msg("%s", e.text);
	assert_int_equal(made.files_n, 1);
	assert_int_equal(made.files[0].ns, 1);
	assert_int_equal(made.dropped_n, 3);
	for (int i = 0; i < 3; i++)
		assert_int_equal(made.dropped[i], i + 2);
	assert_int_equal(bench_count(dir), 1);
	store_snapshot_free(p);
	manifest_done(&made);
}

static void dropped_while_it_is_copied(void **state)
{
	struct store_bench *b = *state;
	struct meddler m = {.b = b, .drop = 1};
	struct manifest made;
	struct taken t;
	struct err e;
	char dir[256];

	bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(b, 1, "t", 2000, 1900);
	take(b, &t);
	snprintf(dir, sizeof dir, "%s/copy", b->root);
	assert_int_equal(store_snapshot_write(t.p, dir, &made, meddle, &m, &e), 0);
	assert_int_equal(made.files_n, 0);
	assert_int_equal(made.dropped_n, 1);
	assert_int_equal(bench_count(dir), 0);
	store_snapshot_free(t.p);
	manifest_done(&made);
}

static void a_stopped_copy_leaves_nothing(void **state)
{
	struct store_bench *b = *state;
	struct err e;
	char dir[256];

	bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(b, 1, "t", 2000, 1900);
	for (unsigned at = 1; at <= 4; at++) {
		struct meddler m = {.b = b, .stop_at = at};
		struct manifest made;
		struct taken t;
		take(b, &t);
		snprintf(dir, sizeof dir, "%s/copy", b->root);
		assert_int_equal(store_snapshot_write(t.p, dir, &made, meddle, &m, &e), ERR_CLOSED);
		assert_int_equal(access(dir, F_OK), -1);
		store_snapshot_free(t.p);
	}
}

static void a_directory_that_is_there_is_not_written_into(void **state)
{
	struct store_bench *b = *state;
	struct manifest made;
	struct taken t;
	struct err e;

	bench_put(b, 1, "CREATE TABLE t(a)");
	take(b, &t);
	assert_int_equal(store_snapshot_write(t.p, b->dir, &made, NULL, NULL, &e), ERR_EXISTS);
	assert_true(bench_has(b, 1));
	store_snapshot_free(t.p);
}

/* Killed in the middle: the directory stays, and nobody takes it for whole. */
static void a_killed_copy_is_not_taken_for_whole(void **state)
{
	struct store_bench *b = *state;
	struct manifest made;
	struct err e;
	char dir[256], hex[33];
	int status;

	bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(b, 1, "t", 2000, 1900);
	bench_flush(b);
	rig_digest(b->dir, 1, hex);
	snprintf(dir, sizeof dir, "%s/copy", b->root);
	store_free(b->store);
	b->store = NULL;
	for (unsigned at = 1; at <= 4; at++) {
		pid_t child = fork();
		if (child == 0) {
			struct meddler m = {.b = b, .die_at = at};
			struct taken t;
			bench_reopen(b);
			bench_catch_up(b);
			take(b, &t);
			store_snapshot_write(t.p, dir, &made, meddle, &m, &e);
			_exit(1);
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		assert_true(WIFSIGNALED(status));
		assert_int_equal(access(dir, F_OK), 0);
		assert_int_equal(manifest_load(&made, disk_real(), dir, &e), ERR_NOT_FOUND);
		assert_int_equal(disk_remove_dir(disk_real(), dir, &e), 0);
		assert_int_equal(access(dir, F_OK), -1);
	}
	bench_reopen(b);
	bench_catch_up(b);
	char again[33];
	rig_digest(b->dir, 1, again);
	assert_string_equal(again, hex);
}

/* Each operation on the disk that the copy goes to fails once; and it runs full. */
static void a_failing_disk_fails_the_copy_and_not_the_store(void **state)
{
	static const enum faulty_op ops[] = {FAULTY_OPEN, FAULTY_WRITE, FAULTY_SYNC,
					     FAULTY_SYNC_DIR, FAULTY_MAKE_DIR};
	struct store_bench *b = *state;
	struct faulty *f = faulty_new(7);
	struct taken t;
	struct manifest m;
	struct err e;
	int code;

	bench_use_disk(b, faulty_disk(f));
	bench_put(b, 1, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	bench_fill(b, 1, "t", 1000, 1900);
	bench_put(b, 2, "CREATE TABLE t(a)");
	for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++) {
		for (unsigned after = 0;; after++) {
			take(b, &t);
			faulty_fail(f, ops[i], after, EIO);
			code = store_snapshot_write(t.p, "/copy", &m, NULL, NULL, &e);
			faulty_heal(f);
			store_snapshot_free(t.p);
			if (code == 0)
				break;
			assert_int_equal(code, ERR_IO);
			assert_int_equal(faulty_count(f), 0);
			assert_true(after < 20);
		}
		assert_int_equal(manifest_verify(&m, faulty_disk(f), "/copy", NULL, NULL, &e), 0);
		manifest_done(&m);
		assert_int_equal(disk_remove_dir(faulty_disk(f), "/copy", &e), 0);
	}
	faulty_set_room(f, 1500000);
	take(b, &t);
	assert_int_equal(store_snapshot_write(t.p, "/copy", &m, NULL, NULL, &e), ERR_DISK_FULL);
	store_snapshot_free(t.p);
	assert_int_equal(faulty_used(f), 0);
	bench_put(b, 1, "INSERT INTO t(b) VALUES(1)");
	bench_use_disk(b, NULL);
	faulty_free(f);
}

/* --- threads --- */

struct crowd {
	struct store_bench *b;
	atomic_bool stop;
	pthread_mutex_t lock;
	struct taken *wanted; /* the writer is to begin this one */
	bool begun;
};

static void *checkpoints(void *arg)
{
	struct crowd *c = arg;
	unsigned n = 0;

	while (!atomic_load(&c->stop)) {
		bench_checkpoint(c->b, n++ % 2 ? 0 : UINT64_MAX);
		usleep(2000);
	}
	return NULL;
}

static void begin_wanted(struct crowd *c)
{
	pthread_mutex_lock(&c->lock);
	if (c->wanted) {
		take(c->b, c->wanted);
		c->wanted = NULL;
		c->begun = true;
	}
	pthread_mutex_unlock(&c->lock);
}

static void *writes(void *arg)
{
	struct crowd *c = arg;
	struct store_bench *b = c->b;

	for (unsigned n = 0; !atomic_load(&c->stop); n++) {
		uint64_t ns = 1 + n % 3;
		bench_fill(b, ns, "t", 20, 1500);
		bench_put(b, ns, "UPDATE t SET b=randomblob(1400) WHERE a % 17 = 3");
		if (n % 40 == 39)
			bench_put(b, ns, "DELETE FROM t WHERE a % 2 = 0");
		if (n % 3 == 0)
			bench_flush(b);
		begin_wanted(c);
	}
	begin_wanted(c);
	return NULL;
}

static void copies_beside_a_writer_and_a_checkpointer(void **state)
{
	struct store_bench *b = *state;
	struct crowd c = {.b = b, .lock = PTHREAD_MUTEX_INITIALIZER};
	pthread_t writer, checkpointer;
	char name[32];

	for (uint64_t ns = 1; ns <= 3; ns++)
		bench_put(b, ns, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
	assert_int_equal(pthread_create(&writer, NULL, writes, &c), 0);
	assert_int_equal(pthread_create(&checkpointer, NULL, checkpoints, &c), 0);
	for (int i = 0; i < 12; i++) {
		struct taken t;
		bool begun = false;
		pthread_mutex_lock(&c.lock);
		c.wanted = &t;
		c.begun = false;
		pthread_mutex_unlock(&c.lock);
		while (!begun) {
			usleep(500);
			pthread_mutex_lock(&c.lock);
			begun = c.begun;
			pthread_mutex_unlock(&c.lock);
		}
		snprintf(name, sizeof name, "copy-%d", i);
		write_and_check(b, &t, name, NULL, NULL);
	}
	atomic_store(&c.stop, true);
	pthread_join(writer, NULL);
	pthread_join(checkpointer, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, bench_set_up, bench_tear_down)
		T(a_quiet_store_is_copied_as_it_is),
		T(writes_and_checkpoints_do_not_get_into_a_copy),
		T(full_text_and_r_tree_tables_are_copied_whole),
		T(any_mix_of_snapshots_writes_and_checkpoints),
		T(what_is_not_flushed_cannot_be_in_a_snapshot),
		T(a_store_that_still_applies_its_old_log_has_no_snapshot),
		T(untouched_and_dropped_namespaces_are_left_out),
		T(dropped_while_it_is_copied),
		T(a_stopped_copy_leaves_nothing),
		T(a_directory_that_is_there_is_not_written_into),
		T(a_killed_copy_is_not_taken_for_whole),
		T(a_failing_disk_fails_the_copy_and_not_the_store),
		T(copies_beside_a_writer_and_a_checkpointer),
#undef T
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
