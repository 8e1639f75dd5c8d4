/* The core and snapshots, over the real log on a disk that can lose its power: what is cut, and a
 * log that begins anew. */
#include "agent/consensus/core.h"
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static struct faulty *disk;
static struct wal *wal;
static struct core *core;
static uint64_t now_ms, commit, proposed, ordered;
static raft_id ordered_for;
static unsigned voters;
static struct raft_message last_sent;

static uint64_t draw(void *ctx)
{
	static uint64_t seed = 5;

	(void)ctx;
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return seed ^ (seed >> 31);
}

static struct core_now t(void)
{
	return (struct core_now){now_ms, draw(NULL), now_ms};
}

static bool port_send(void *ctx, uint32_t group, const struct raft_message *m,
		      const struct wal_entry *entries, size_t n)
{
	(void)ctx;
	(void)group;
	(void)entries;
	(void)n;
	last_sent = *m;
	return true;
}

static bool port_fetch(void *ctx, uint32_t group, const struct raft_message *m)
{
	(void)ctx;
	(void)group;
	(void)m;
	return false;
}

static void port_snapshot(void *ctx, uint32_t group, raft_id peer, uint64_t min_index,
			  uint64_t term)
{
	(void)ctx;
	(void)group;
	assert_true(term > 0);
	ordered_for = peer;
	ordered = min_index;
}

static void port_kick(void *ctx)
{
	(void)ctx;
}

static void port_commit(void *ctx, uint32_t group, uint64_t index)
{
	(void)ctx;
	(void)group;
	commit = index;
}

static void port_role(void *ctx, uint32_t group, enum raft_role role, uint64_t term, raft_id leader)
{
	(void)ctx;
	(void)group;
	(void)role;
	(void)term;
	(void)leader;
}

static void port_proposed(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term)
{
	(void)ctx;
	(void)group;
	(void)token;
	(void)term;
	proposed = index;
}

static void port_reads(void *ctx, uint32_t group, struct core_read *list, uint64_t index)
{
	(void)ctx;
	(void)group;
	(void)list;
	(void)index;
}

static void start(uint64_t applied)
{
	struct wal_options w = {.dir = "log",
				.disk = faulty_disk(disk),
				.random = draw,
				.segment_bytes = 64u << 10,
				.tail_bytes = 1 << 20};
	struct err e;

	assert_int_equal(wal_open(&wal, &w, &e), 0);
	struct core_options o = {
		.raft = {.id = 1,
			 .heartbeat_ms = 50,
			 .election_min_ms = 300,
			 .inflight_messages = 32,
			 .inflight_bytes = 1 << 20,
			 .append_entries_max = 64},
		.members = {.n = voters},
		.groups_n = 1,
		.append_bytes = 1 << 16,
		.read_retry_ms = 300,
		.wal = wal,
		.ports = {.send = port_send,
			  .fetch = port_fetch,
			  .snapshot = port_snapshot,
			  .kick_log = port_kick,
			  .commit = port_commit,
			  .role = port_role,
			  .proposed = port_proposed,
			  .reads = port_reads},
	};
	for (unsigned i = 0; i < voters; i++)
		o.members.members[i] = (struct raft_member){.id = i + 1, .role = RAFT_VOTER};
	assert_int_equal(core_new(&core, &o, &applied, t(), &e), 0);
}

static void stop(void)
{
	core_free(core);
	wal_free(wal);
	core = NULL;
}

static int setup(void **state)
{
	(void)state;
	disk = faulty_new(3);
	now_ms = 1000;
	commit = proposed = ordered = ordered_for = 0;
	voters = 3;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	if (core)
		stop();
	faulty_free(disk);
	return 0;
}

static void sync_log(void)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;

	assert_int_equal(wal_sync(wal, rows, &n, &e), 0);
	assert_int_equal(core_persisted(core, t(), rows, n, &e), 0);
}

/* Alone, and so the leader at once; `n` entries beside its first. */
static void lead_alone(unsigned n)
{
	uint64_t deadline;
	struct err e;

	voters = 1;
	start(0);
	for (unsigned i = 0; i < 20 && commit == 0; i++) {
		now_ms += 100;
		assert_int_equal(core_tick(core, t(), &deadline, &e), 0);
		sync_log();
	}
	for (unsigned i = 0; i < n; i++) {
		struct blob *b = blob_new("entry", 5);
		assert_int_equal(core_propose(core, t(), 0, b, NULL, &e), 0);
		blob_unref(b);
	}
	sync_log();
	assert_int_equal(commit, n + 1);
}

static void append(uint64_t term, uint64_t from, unsigned n)
{
	struct wal_entry entries[64];
	struct raft_message m = {.kind = RAFT_APPEND,
				 .from = 2,
				 .to = 1,
				 .term = term,
				 .prev_index = from - 1,
				 .prev_term = from > 1 ? term : 0,
				 .count = n,
				 .runs_n = 1,
				 .runs = {{from, term}},
				 .round = 1};
	struct err e;

	for (unsigned i = 0; i < n; i++)
		entries[i] = (struct wal_entry){.index = from + i,
						.term = term,
						.kind = RAFT_ENTRY_DATA,
						.data = blob_new("old", 3)};
	assert_int_equal(core_receive(core, t(), 0, &m, entries, &e), 0);
	wal_entries_unref(entries, n);
}

static const struct raft_config two_members = {
	.index = 40, .n = 2, .members = {{1, RAFT_LEARNER}, {2, RAFT_VOTER}}};

static bool receive_snapshot(uint64_t index, uint64_t term, uint64_t leader_term)
{
	bool wanted = false;
	struct err e;

	assert_int_equal(core_snapshot_received(core, t(), 0, index, term, leader_term,
						&two_members, &wanted, &e),
			 0);
	return wanted;
}

static void the_log_begins_anew_at(uint64_t index, uint64_t term, uint64_t hard)
{
	struct wal_group_state ws;

	wal_group(wal, 0, &ws);
	assert_int_equal(ws.first_index, index + 1);
	assert_int_equal(ws.last_index, index);
	assert_int_equal(ws.base_term, term);
	assert_int_equal(ws.term, hard);
	assert_non_null(ws.meta.p);
}

static void the_view_says(uint64_t first, uint64_t commit_index)
{
	struct core_view v;

	core_view(core, 0, &v);
	assert_int_equal(v.first_index, first);
	assert_int_equal(v.commit, commit_index);
}

static void a_log_is_cut_and_stays_cut(void **state)
{
	struct wal_entry entry;
	struct err e;
	size_t n;

	(void)state;
	lead_alone(9);
	assert_int_equal(core_compact(core, t(), 0, 6, &e), 0);
	the_view_says(7, 10);
	assert_int_equal(wal_read(wal, 0, 6, 1, 100, &entry, &n, &e), ERR_NOT_FOUND);
	assert_int_equal(wal_read(wal, 0, 7, 1, 100, &entry, &n, &e), 0);
	assert_int_equal(n, 1);
	wal_entries_unref(&entry, 1);
	/* Less than that is nothing new; neither is what is not in the log. */
	assert_int_equal(core_compact(core, t(), 0, 3, &e), 0);
	assert_int_equal(core_compact(core, t(), 0, 4000, &e), 0);
	the_view_says(7, 10);
	sync_log();
	stop();
	faulty_crash(disk);
	start(8);
	the_view_says(7, 8);
	assert_int_equal(core_compact(core, t(), 0, 8, &e), 0);
	the_view_says(9, 8);
}

static void a_copy_is_told_term_and_members_of_its_index(void **state)
{
	struct raft_config config;
	uint64_t term = 0;
	struct err e;

	(void)state;
	lead_alone(9);
	assert_true(core_snapshot_about(core, 0, 5, &term, &config));
	assert_int_equal(term, 1);
	assert_int_equal(config.n, 1);
	assert_int_equal(core_compact(core, t(), 0, 6, &e), 0);
	assert_true(core_snapshot_about(core, 0, 6, &term, &config));
	assert_int_equal(term, 1);
	assert_false(core_snapshot_about(core, 0, 5, &term, &config));
	assert_false(core_snapshot_about(core, 0, 11, &term, &config));
}

static void a_received_snapshot_begins_the_log_anew(void **state)
{
	struct raft_config config;
	uint64_t term;

	(void)state;
	start(0);
	assert_true(receive_snapshot(50, 3, 4));
	the_log_begins_anew_at(50, 3, 4);
	/* Not before it is durable. */
	assert_int_equal(commit, 0);
	sync_log();
	assert_int_equal(commit, 50);
	the_view_says(51, 50);
	stop();
	faulty_crash(disk);
	start(50);
	the_log_begins_anew_at(50, 3, 4);
	the_view_says(51, 50);
	assert_true(core_snapshot_about(core, 0, 50, &term, &config));
	assert_int_equal(config.n, 2);
	assert_int_equal(config.members[0].role, RAFT_LEARNER);
	assert_int_equal(config.index, 40);
}

static void a_log_that_contradicts_it_is_void(void **state)
{
	(void)state;
	start(0);
	append(1, 1, 60);
	sync_log();
	assert_true(receive_snapshot(50, 3, 4));
	the_log_begins_anew_at(50, 3, 4);
	sync_log();
	assert_int_equal(commit, 50);
	append(4, 51, 1); /* of another log: refused, for entry 50 is of term 3 */
	the_log_begins_anew_at(50, 3, 4);
	stop();
	faulty_crash(disk);
	start(50);
	the_log_begins_anew_at(50, 3, 4);
}

/* The power goes at every point while the log begins anew: it is the old one, or the new one. */
static void a_crash_leaves_the_old_log_or_the_new_one(void **state)
{
	unsigned old = 0, new = 0;

	(void)state;
	for (unsigned seed = 0; seed < 40; seed++) {
		struct wal_synced rows[WAL_GROUPS_MAX];
		struct wal_group_state ws;
		size_t n;
		faulty_free(disk);
		disk = faulty_new(seed);
		commit = 0;
		start(0);
		append(1, 1, 60);
		sync_log();
		assert_true(receive_snapshot(50, 3, 4));
		faulty_cut_power(disk, seed % 4);
		wal_sync(wal, rows, &n, NULL);
		core_free(core);
		wal_free(wal);
		faulty_crash(disk);
		start(0);
		wal_group(wal, 0, &ws);
		if (ws.first_index == 1) {
			old++;
			assert_true(ws.last_index >= 49 && ws.last_index <= 60);
		} else {
			new ++;
			assert_int_equal(ws.first_index, 51);
			assert_int_equal(ws.base_term, 3);
			assert_int_equal(ws.term, 4);
		}
		stop();
	}
	start(0);
	assert_true(old > 0 && new > 0);
}

static void what_the_log_has_is_not_wanted(void **state)
{
	struct wal_group_state ws;

	(void)state;
	start(0);
	append(3, 1, 60);
	sync_log();
	/* The same entry: nothing is lost of what follows it, and it is known to be committed. */
	assert_false(receive_snapshot(50, 3, 3));
	wal_group(wal, 0, &ws);
	assert_int_equal(ws.first_index, 1);
	assert_int_equal(ws.last_index, 60);
	assert_int_equal(commit, 50);
	/* Nor an older one. */
	assert_false(receive_snapshot(45, 3, 3));
	wal_group(wal, 0, &ws);
	assert_int_equal(ws.last_index, 60);
}

static void a_later_snapshot_than_the_leader_has_entries_is_not_believed(void **state)
{
	struct err e;

	(void)state;
	lead_alone(3);
	assert_int_equal(core_snapshot_sent(core, t(), 0, 2, 99, &e), 0);
	the_view_says(1, 4);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_log_is_cut_and_stays_cut),
		T(a_copy_is_told_term_and_members_of_its_index),
		T(a_received_snapshot_begins_the_log_anew),
		T(a_log_that_contradicts_it_is_void),
		T(a_crash_leaves_the_old_log_or_the_new_one),
		T(what_the_log_has_is_not_wanted),
		T(a_later_snapshot_than_the_leader_has_entries_is_not_believed),
	};
	return cmocka_run_group_tests_name("core snapshot", tests, NULL, NULL);
}
