/* A store goes on from a snapshot that came from elsewhere. */
#include "agent/store/snapshot/snapshot.h"

#include "tests/unit/kits/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A leader, and a follower that is behind. */
struct pair {
	struct store_bench *leader, *follower;
	char whole[128]; /* where a copy of the leader's state is to be */
};

static int set_up(void **state)
{
	struct pair *p = calloc(1, sizeof *p);
	void *s;

	bench_set_up(&s);
	p->leader = s;
	bench_set_up(&s);
	p->follower = s;
	snprintf(p->whole, sizeof p->whole, "%s/group-1@9", p->follower->root);
	*state = p;
	return 0;
}

static int tear_down(void **state)
{
	struct pair *p = *state;
	void *leader = p->leader, *follower = p->follower;

	bench_tear_down(&leader);
	/* Its directory may be another now. */
	bench_tear_down(&follower);
	free(p);
	return 0;
}

static void copy(struct pair *p, struct manifest *ret)
{
	struct store_snapshot *snapshot;
	struct err e;

	bench_flush(p->leader);
	assert_int_equal(store_snapshot_begin(p->leader->store, &snapshot, &e), 0);
	if (store_snapshot_write(snapshot, p->whole, ret, NULL, NULL, &e))
		fail_msg("write: %s", e.text);
	store_snapshot_free(snapshot);
	ret->term = 3;
	assert_int_equal(manifest_save(ret, disk_real(), p->whole, &e), 0);
}

static void adopt(struct pair *p, const struct manifest *m)
{
	struct err e;

	if (store_snapshot_adopt(p->whole, &p->follower->o, m, &e))
		fail_msg("adopt: %s", e.text);
}

static void replace(struct pair *p)
{
	struct err e;

	if (store_replace(p->follower->store, p->whole, &e))
		fail_msg("replace: %s", e.text);
	snprintf(p->follower->dir, sizeof p->follower->dir, "%s", p->whole);
}

static void fill(struct pair *p)
{
	for (uint64_t ns = 1; ns <= 3; ns++) {
		bench_put(p->leader, ns, "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
		bench_fill(p->leader, ns, "t", 200, 900);
	}
}

/* Entries of the leader's log from..to, applied to the follower. */
static void apply(struct pair *p, uint64_t from, uint64_t to)
{
	struct err e;

	for (uint64_t i = from; i <= to; i++)
		if (store_apply(p->follower->store, i, 1, buf_slice(&p->leader->log[i - 1]), &e))
			fail_msg("apply: %s", e.text);
}

static void same(struct pair *p, uint64_t ns)
{
	char leader[33], follower[33];

	bench_flush(p->leader);
	bench_flush(p->follower);
	rig_digest(p->leader->dir, ns, leader);
	rig_digest(p->follower->dir, ns, follower);
	assert_string_equal(leader, follower);
}

static void a_follower_goes_on_from_the_snapshot(void **state)
{
	struct pair *p = *state;
	struct store *s = p->follower->store;
	struct manifest m;
	char dir[256];
	uint64_t ids[8];

	fill(p);
	apply(p, 1, 3);
	bench_flush(p->follower);
	copy(p, &m);
	adopt(p, &m);
	assert_int_equal(store_applied(s), 3);
	replace(p);
	assert_int_equal(store_applied(s), m.index);
	assert_int_equal(store_durable(s), m.index);
	assert_int_equal(store_dir(s, dir, sizeof dir, NULL), 0);
	assert_string_equal(dir, p->whole);
	assert_int_equal(store_dir(s, dir, 5, NULL), ERR_LIMIT);
	assert_int_equal(store_namespaces(s, ids, 8), 3);
	for (uint64_t ns = 1; ns <= 3; ns++)
		same(p, ns);
	/* The log goes on; what the snapshot has is skipped. */
	bench_put(p->leader, 2, "UPDATE t SET b='new' WHERE a = 7");
	bench_put(p->leader, 4, "CREATE TABLE u(x)");
	apply(p, m.index - 1, p->leader->index);
	for (uint64_t ns = 1; ns <= 4; ns++)
		same(p, ns);
	bench_checkpoint(p->follower, 0);
	assert_int_equal(store_durable(s), p->leader->index);
	bench_reopen(p->follower);
	assert_int_equal(store_applied(p->follower->store), p->leader->index);
	for (uint64_t ns = 1; ns <= 4; ns++)
		same(p, ns);
	manifest_done(&m);
}

static void after_a_restart_the_snapshot_is_the_beginning(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	uint64_t held;
	struct err e;

	fill(p);
	assert_int_equal(store_drop(p->leader->store, 3, &e), 0);
	copy(p, &m);
	adopt(p, &m);
	snprintf(p->follower->dir, sizeof p->follower->dir, "%s", p->whole);
	bench_reopen(p->follower);
	assert_int_equal(store_replay_from(p->follower->store), m.index + 1);
	assert_int_equal(store_held(p->follower->store, &held, &e), 0);
	assert_int_equal(held, m.index);
	assert_true(store_is_dropped(p->follower->store, 3));
	assert_false(bench_has(p->follower, 3));
	same(p, 1);
	same(p, 2);
	manifest_done(&m);
}

static void adopting_may_be_repeated_from_any_point(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	struct err e;
	char path[256];

	fill(p);
	copy(p, &m);
	adopt(p, &m);
	adopt(p, &m);
	/* As after a crash before group.db was whole, with files of others lying about. */
	snprintf(path, sizeof path, "%s/group.db", p->whole);
	assert_int_equal(truncate(path, 0), 0);
	static const char *const strays[] = {"ns-1.db-wal", "ns-9.db", "ns-2.db-shm"};
	for (int i = 0; i < 3; i++) {
		snprintf(path, sizeof path, "%s/%s", p->whole, strays[i]);
		FILE *f = fopen(path, "w");
		assert_non_null(f);
		fputs("left behind", f);
		fclose(f);
	}
	adopt(p, &m);
	assert_int_equal(bench_count(p->whole), 3 + 2); /* the manifest, group.db */
	assert_int_equal(manifest_verify(&m, disk_real(), p->whole, NULL, NULL, &e), 0);
	replace(p);
	for (uint64_t ns = 1; ns <= 3; ns++)
		same(p, ns);
	manifest_done(&m);
}

static void write_at(const char *dir, const char *name, long at, const char *bytes, size_t n)
{
	char path[256];

	snprintf(path, sizeof path, "%s/%s", dir, name);
	FILE *f = fopen(path, "r+");
	assert_non_null(f);
	assert_int_equal(fseek(f, at, SEEK_SET), 0);
	assert_int_equal(fwrite(bytes, 1, n, f), n);
	fclose(f);
}

static void a_file_in_another_journal_mode_is_set_right(void **state)
{
	struct pair *p = *state;
	struct manifest m;

	fill(p);
	copy(p, &m);
	write_at(p->whole, "ns-2.db", 18, "\1\1", 2);
	adopt(p, &m);
	replace(p);
	same(p, 2);
	bench_put(p->leader, 2, "INSERT INTO t(b) VALUES(1)");
	apply(p, p->leader->index, p->leader->index);
	bench_flush(p->follower);
	char wal[256];
	snprintf(wal, sizeof wal, "%s/ns-2.db-wal", p->whole);
	assert_int_equal(access(wal, F_OK), 0);
	same(p, 2);
	manifest_done(&m);
}

static void what_is_no_snapshot_of_this_group_is_not_adopted(void **state)
{
	struct pair *p = *state;
	struct store_options o = p->follower->o;
	struct manifest m;
	struct err e;
	char path[256];

	fill(p);
	copy(p, &m);
	o.group = 2;
	assert_int_equal(store_snapshot_adopt(p->whole, &o, &m, &e), ERR_CORRUPT);
	o.group = 1;
	m.files[1].bytes += 4096;
	assert_int_equal(store_snapshot_adopt(p->whole, &o, &m, &e), ERR_CORRUPT);
	assert_non_null(strstr(e.text, "ns-2.db"));
	m.files[1].bytes -= 4096;
	write_at(p->whole, "ns-3.db", 0, "no", 2);
	assert_int_equal(store_snapshot_adopt(p->whole, &o, &m, &e), ERR_CORRUPT);
	assert_non_null(strstr(e.text, "ns-3.db"));
	write_at(p->whole, "ns-3.db", 0, "SQ", 2);
	snprintf(path, sizeof path, "%s/ns-1.db", p->whole);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(store_snapshot_adopt(p->whole, &o, &m, &e), ERR_CORRUPT);
	assert_non_null(strstr(e.text, "ns-1.db"));
	manifest_done(&m);
}

/* A store's directory by mistake: not one file of it goes. */
static void a_living_store_is_not_adopted(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	struct err e;

	fill(p);
	copy(p, &m);
	bench_put(p->leader, 5, "CREATE TABLE t(a)");
	bench_flush(p->leader);
	bench_checkpoint(p->leader, UINT64_MAX);
	assert_int_equal(store_snapshot_adopt(p->leader->dir, &p->leader->o, &m, &e), ERR_EXISTS);
	assert_true(bench_has(p->leader, 5));
	manifest_done(&m);
}

static void what_was_dropped_here_stays_dropped(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	struct err e;
	uint64_t ids[8];

	fill(p);
	apply(p, 1, p->leader->index);
	copy(p, &m);
	adopt(p, &m);
	/* This node's namespace list is ahead of the snapshot. */
	assert_int_equal(store_drop(p->follower->store, 1, &e), 0);
	assert_int_equal(store_mark_dropped(p->follower->store, 2, &e), 0);
	replace(p);
	assert_true(store_is_dropped(p->follower->store, 1));
	assert_true(store_is_dropped(p->follower->store, 2));
	assert_int_equal(store_namespaces(p->follower->store, ids, 8), 1);
	assert_int_equal(ids[0], 3);
	assert_false(bench_has(p->follower, 1));
	assert_false(bench_has(p->follower, 2));
	bench_reopen(p->follower);
	assert_true(store_is_dropped(p->follower->store, 1));
	manifest_done(&m);
}

static void nothing_speculative_may_be_lost(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	struct err e;

	fill(p);
	copy(p, &m);
	adopt(p, &m);
	bench_execute(p->follower, 1, "CREATE TABLE mine(a)");
	assert_int_equal(store_replace(p->follower->store, p->whole, &e), ERR_BUSY);
	assert_int_equal(store_rewind(p->follower->store, &e), 0);
	replace(p);
	same(p, 1);
	manifest_done(&m);
}

static void a_directory_that_is_no_store_leaves_the_store_where_it_was(void **state)
{
	struct pair *p = *state;
	char before[256], after[256];
	struct err e;

	fill(p);
	apply(p, 1, p->leader->index);
	store_dir(p->follower->store, before, sizeof before, NULL);
	assert_int_equal(store_replace(p->follower->store, "/no/such/directory", &e),
			 ERR_NOT_FOUND);
	store_dir(p->follower->store, after, sizeof after, NULL);
	assert_string_equal(before, after);
	for (uint64_t ns = 1; ns <= 3; ns++)
		same(p, ns);
}

/* A snapshot that was begun before: what it holds it can still copy; else it says to ask again. */
static void snapshots_of_the_left_directory_end(void **state)
{
	struct pair *p = *state;
	struct store_snapshot *held;
	struct manifest m, of_old;
	struct err e;
	char dir[256];

	fill(p);
	apply(p, 1, 4);
	bench_flush(p->follower);
	assert_int_equal(store_snapshot_begin(p->follower->store, &held, &e), 0);
	copy(p, &m);
	adopt(p, &m);
	replace(p);
	snprintf(dir, sizeof dir, "%s/copy", p->follower->root);
	assert_int_equal(store_snapshot_write(held, dir, &of_old, NULL, NULL, &e), ERR_CLOSED);
	store_snapshot_free(held);
	manifest_done(&m);
}

static void a_part_of_a_snapshot_may_be_adopted(void **state)
{
	struct pair *p = *state;
	struct manifest m;
	uint64_t ids[8];

	fill(p);
	copy(p, &m);
	m.files[0] = m.files[2];
	m.files_n = 1;
	adopt(p, &m);
	replace(p);
	assert_int_equal(store_namespaces(p->follower->store, ids, 8), 1);
	assert_int_equal(ids[0], 3);
	same(p, 3);
	manifest_done(&m);
}

static void the_first_schema_comes_with_the_snapshot(void **state)
{
	struct pair *p = *state;
	struct manifest m;

	for (int i = 0; i < 2; i++) {
		struct store_bench *b = i ? p->follower : p->leader;
		b->o.first_schema = "CREATE TABLE first(a)";
		b->o.first_schema_ns = 6;
		bench_reopen(b);
	}
	fill(p);
	copy(p, &m);
	assert_int_equal(m.files_n, 4);
	adopt(p, &m);
	replace(p);
	same(p, 6);
	bench_put(p->leader, 6, "INSERT INTO first VALUES(1)");
	apply(p, p->leader->index, p->leader->index);
	same(p, 6);
	manifest_done(&m);
}

/* --- others look at the store meanwhile --- */

struct onlooker {
	struct store *store;
	atomic_bool stop;
	atomic_uint reads;
	uint64_t bad;
};

/* As the agent's pool reads: in the directory where the store is before and after. */
static void *look(void *arg)
{
	struct onlooker *o = arg;
	struct reader_options options = {.statements_max = 8, .connections_max = 4};
	struct reader *r;
	struct store_request q = {0};
	struct buf message;
	struct sql_request sql = {0};
	struct sql_writer w;
	char dir[256] = "", now[256];
	struct err e;

	assert_int_equal(reader_new(&r, &options, &e), 0);
	buf_init(&message, 1000);
	buf_init(&q.results, 100000);
	sql_request_begin(&w, &message, &sql, 1);
	sql_request_add(&w, slice_str("SELECT count(*) FROM t"), NULL, 0);
	sql_request_decode(buf_slice(&message), &sql);
	q.sql = &sql;
	while (!atomic_load(&o->stop)) {
		bool writes;
		uint64_t applied = 0, ids[8];
		store_dir(o->store, now, sizeof now, NULL);
		if (strcmp(now, dir) != 0 && dir[0])
			reader_forget_dir(r, dir);
		strcpy(dir, now);
		int code = reader_execute(r, dir, 1, &q, &writes, &applied, &e);
		store_dir(o->store, now, sizeof now, NULL);
		if (strcmp(now, dir) == 0)
			o->bad += code || q.status;
		store_readable(o->store, 1, 3);
		store_is_dropped(o->store, 1);
		store_namespaces(o->store, ids, 8);
		atomic_fetch_add(&o->reads, 1);
	}
	reader_free(r);
	buf_done(&message);
	buf_done(&q.results);
	return NULL;
}

static void *checkpoint(void *arg)
{
	struct onlooker *o = arg;
	struct err e;

	while (!atomic_load(&o->stop)) {
		o->bad += store_checkpoint(o->store, 0, &e) != 0;
		usleep(1000);
	}
	return NULL;
}

static void others_use_the_store_while_it_moves(void **state)
{
	struct pair *p = *state;
	struct onlooker o = {.store = p->follower->store};
	struct onlooker c = {.store = o.store};
	pthread_t looking, checkpointing;
	uint64_t applied = 0;

	fill(p);
	apply(p, 1, p->leader->index);
	bench_flush(p->follower);
	assert_int_equal(pthread_create(&looking, NULL, look, &o), 0);
	assert_int_equal(pthread_create(&checkpointing, NULL, checkpoint, &c), 0);
	for (int i = 0; i < 15; i++) {
		struct manifest m;
		char old[128];
		applied = p->leader->index;
		bench_fill(p->leader, 1, "t", 30, 500);
		bench_put(p->leader, 2, "UPDATE t SET b=randomblob(500) WHERE a % 3 = 0");
		/* Some of it comes by the log, all by the snapshot. */
		apply(p, applied + 1, applied + 1);
		if (i % 2)
			bench_flush(p->follower);
		snprintf(p->whole, sizeof p->whole, "%s/group-1@%d", p->follower->root, i);
		copy(p, &m);
		adopt(p, &m);
		snprintf(old, sizeof old, "%s", p->follower->dir);
		replace(p);
		rig_remove(old);
		manifest_done(&m);
		unsigned seen = atomic_load(&o.reads);
		while (atomic_load(&o.reads) < seen + 3)
			usleep(100);
	}
	atomic_store(&o.stop, true);
	atomic_store(&c.stop, true);
	pthread_join(looking, NULL);
	pthread_join(checkpointing, NULL);
	assert_int_equal(o.bad, 0);
	assert_int_equal(c.bad, 0);
	for (uint64_t ns = 1; ns <= 3; ns++)
		same(p, ns);
}

/* The descriptor count of the process: nothing stays open in a directory that was left. */
static unsigned open_in(const char *dir)
{
	char link[64], target[512];
	unsigned n = 0;

	for (int fd = 0; fd < 1024; fd++) {
		snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
		ssize_t got = readlink(link, target, sizeof target - 1);
		if (got > 0) {
			target[got] = 0;
			n += strncmp(target, dir, strlen(dir)) == 0;
		}
	}
	return n;
}

static void readers_let_go_of_a_directory(void **state)
{
	struct pair *p = *state;
	struct reader_options options = {.statements_max = 8, .connections_max = 8};
	struct store_request q = {0};
	struct reader *r;
	struct manifest m;
	struct err e;
	bool writes;
	uint64_t applied;
	char old[256];

	fill(p);
	apply(p, 1, p->leader->index);
	bench_flush(p->follower);
	snprintf(old, sizeof old, "%s/", p->follower->dir);
	assert_int_equal(reader_new(&r, &options, &e), 0);
	assert_int_equal(bench_try(p->leader, 1, "SELECT 1"), 0);
	q.sql = &p->leader->sql;
	buf_init(&q.results, 100000);
	for (uint64_t ns = 1; ns <= 3; ns++)
		assert_int_equal(reader_execute(r, p->follower->dir, ns, &q, &writes, &applied, &e),
				 0);
	copy(p, &m);
	adopt(p, &m);
	replace(p);
	assert_int_equal(reader_execute(r, p->whole, 2, &q, &writes, &applied, &e), 0);
	assert_true(open_in(old) > 0);
	reader_forget_dir(r, "/some/where/else");
	old[strlen(old) - 1] = 0;
	reader_forget_dir(r, old);
	strcat(old, "/");
	assert_int_equal(open_in(old), 0);
	assert_true(open_in(p->whole) > 0);
	reader_free(r);
	buf_done(&q.results);
	manifest_done(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
		T(a_follower_goes_on_from_the_snapshot),
		T(after_a_restart_the_snapshot_is_the_beginning),
		T(adopting_may_be_repeated_from_any_point),
		T(a_file_in_another_journal_mode_is_set_right),
		T(what_is_no_snapshot_of_this_group_is_not_adopted),
		T(a_living_store_is_not_adopted),
		T(what_was_dropped_here_stays_dropped),
		T(nothing_speculative_may_be_lost),
		T(a_directory_that_is_no_store_leaves_the_store_where_it_was),
		T(snapshots_of_the_left_directory_end),
		T(a_part_of_a_snapshot_may_be_adopted),
		T(the_first_schema_comes_with_the_snapshot),
		T(others_use_the_store_while_it_moves),
		T(readers_let_go_of_a_directory),
#undef T
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
