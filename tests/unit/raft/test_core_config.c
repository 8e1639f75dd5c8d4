/* A group's members on disk: their codec, what a start makes of them, and the core over the real
 * log through changes, rollbacks and crashes. */
#include "agent/consensus/core_config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static struct raft_config config_of(uint64_t index, const char *roles)
{
	struct raft_config c = {.index = index};

	/* "vvl": nodes 1 and 2 vote, 3 learns; "-" leaves a number out. */
	for (unsigned i = 0; roles[i]; i++) {
		if (roles[i] != '-')
			c.members[c.n++] = (struct raft_member){
				.id = i + 1, .role = roles[i] == 'v' ? RAFT_VOTER : RAFT_LEARNER};
	}
	return c;
}

static bool same(const struct raft_config *a, const struct raft_config *b)
{
	return a->index == b->index && a->n == b->n &&
	       memcmp(a->members, b->members, a->n * sizeof a->members[0]) == 0;
}

static void a_payload_comes_back_as_it_was(void **state)
{
	struct raft_config c = config_of(0, "vvlv-l"), got;
	struct buf b;

	(void)state;
	buf_init(&b, CONFIG_BYTES_MAX);
	config_put(&b, &c);
	assert_true(buf_ok(&b));
	assert_true(config_decode(buf_slice(&b), &got));
	assert_true(same(&c, &got));
	/* Cut anywhere, or with something behind it, it is none. */
	for (size_t n = 0; n < b.len; n++)
		assert_false(config_decode(slice_of(b.data, n), &got));
	buf_done(&b);
	assert_false(config_decode(slice_of("\x01\x05\x01\x00", 4), &got));
	assert_false(config_decode(slice_of("\x0a", 1), &got));
}

static void largest_configurations_fit_the_bounds(void **state)
{
	struct config_list list = {.n = RAFT_CONFIGS_MAX};
	struct config_list got;
	struct buf b;

	(void)state;
	for (unsigned i = 0; i < list.n; i++) {
		list.configs[i] = config_of(UINT64_MAX / 2 + i, "vvvvvvvvv");
		for (unsigned k = 0; k < RAFT_PEERS_MAX; k++)
			list.configs[i].members[k].id = 65527 + k;
	}
	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, &list);
	assert_true(buf_ok(&b));
	assert_true(configs_get(buf_slice(&b), &got));
	for (unsigned i = 0; i < list.n; i++)
		assert_true(same(&list.configs[i], &got.configs[i]));
	for (size_t n = 0; n < b.len; n++)
		assert_false(configs_get(slice_of(b.data, n), &got));
	buf_done(&b);
}

static void records_out_of_order_are_refused(void **state)
{
	struct config_list list = {.n = 2}, got;
	struct buf b;

	(void)state;
	list.configs[0] = config_of(7, "v");
	list.configs[1] = config_of(7, "vv");
	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, &list);
	assert_false(configs_get(buf_slice(&b), &got));
	b.data[0] = 2; /* a form that is not known */
	assert_false(configs_get(buf_slice(&b), &got));
	buf_done(&b);
}

static int start_of(struct config_start *s, struct config_list *list, uint64_t snapshot,
		    uint64_t last, struct err *e)
{
	struct raft_config founding = config_of(0, "vvv");
	struct buf b;

	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, list);
	int rc = config_start(s, buf_slice(&b), &founding, snapshot, last, e);
	buf_done(&b);
	return rc;
}

static void a_log_begins_with_the_newest_one_before_its_start(void **state)
{
	struct config_list list = {.n = 4};
	struct config_start s;
	struct err e;

	(void)state;
	list.configs[0] = config_of(0, "vvv");
	list.configs[1] = config_of(10, "vvvl");
	list.configs[2] = config_of(20, "vvvv");
	list.configs[3] = config_of(30, "vv-v");
	assert_int_equal(start_of(&s, &list, 0, 40, &e), 0);
	assert_true(same(&s.base, &list.configs[0]));
	assert_int_equal(s.after.n, 3);
	assert_false(s.stale);
	assert_int_equal(start_of(&s, &list, 20, 40, &e), 0);
	assert_true(same(&s.base, &list.configs[2]));
	assert_int_equal(s.after.n, 1);
	assert_true(same(&s.after.configs[0], &list.configs[3]));
	/* A crash left the record without the entry that it is about. */
	assert_int_equal(start_of(&s, &list, 0, 29, &e), 0);
	assert_true(s.stale);
	assert_int_equal(s.after.n, 2);
	/* No record: as agent.ini says. */
	struct raft_config founding = config_of(0, "v");
	assert_int_equal(config_start(&s, slice_of(NULL, 0), &founding, 0, 5, &e), 0);
	assert_true(same(&s.base, &founding));
	assert_int_equal(s.after.n, 0);
}

static bool follows(const struct config_list *list, const struct raft_config *of, uint64_t base,
		    uint64_t last_index)
{
	struct buf b;

	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, list);
	bool yes = config_record_follows(buf_slice(&b), of, base, last_index);
	buf_done(&b);
	return yes;
}

/* A crash between the two may leave a log begun anew at 100 with the record of the log before. */
static void a_record_of_the_log_before_is_told_from_the_snapshots(void **state)
{
	struct raft_config of = config_of(90, "v-vv");
	struct config_list list = {.n = 2, .configs = {config_of(7, "vvv"), of}};

	(void)state;
	assert_false(config_record_follows(slice_of(NULL, 0), &of, 100, 100));
	assert_false(config_record_follows(slice_of("x", 1), &of, 100, 100));
	assert_true(follows(&list, &of, 100, 100));
	/* What the crash has kept of a record without its entry. */
	list.configs[list.n++] = config_of(101, "v-vvl");
	assert_true(follows(&list, &of, 100, 100));
	/* One that a former leader never got committed, ahead of the snapshot or below it. */
	list.n = 2;
	list.configs[1] = config_of(120, "vvvl");
	assert_false(follows(&list, &of, 100, 100));
	list.configs[1] = config_of(95, "vvvl");
	assert_false(follows(&list, &of, 100, 100));
	list.configs[1] = config_of(90, "vvvl");
	assert_false(follows(&list, &of, 100, 100));
	/* Entries that came since were staged behind the record, even if that has forgotten. */
	list.configs[0] = config_of(101, "v-vvl");
	list.configs[1] = config_of(102, "v-vvv");
	assert_true(follows(&list, &of, 100, 102));
}

static void the_one_that_the_log_began_with_may_be_forgotten(void **state)
{
	struct config_list list = {.n = RAFT_CONFIGS_MAX};
	struct config_start s;
	struct err e;

	(void)state;
	for (unsigned i = 0; i < list.n; i++)
		list.configs[i] = config_of(100 + i, i % 2 ? "vvvv" : "vvvl");
	assert_int_equal(start_of(&s, &list, 50, 500, &e), 0);
	assert_int_equal(s.base.index, 50);
	assert_int_equal(s.after.n, RAFT_CONFIGS_MAX);
	assert_int_equal(start_of(&s, &list, 0, 99, &e), ERR_CORRUPT);
	struct raft_config founding = config_of(0, "v");
	assert_int_equal(config_start(&s, slice_str("garbage"), &founding, 0, 5, &e), ERR_CORRUPT);
}

/* --- over the real log: one node that leads alone, and what is told to it --- */

struct lone {
	char dir[64];
	struct wal *wal;
	struct core *core;
	uint64_t now_ms, seed;
};

static uint64_t draw(void *ctx)
{
	struct lone *l = ctx;

	l->seed = l->seed * 6364136223846793005u + 1442695040888963407u;
	return l->seed ^ (l->seed >> 31);
}

static bool on_send(void *ctx, uint32_t group, const struct raft_message *m,
		    const struct wal_entry *entries, size_t n)
{
	(void)ctx, (void)group, (void)m, (void)entries, (void)n;
	return true;
}

static bool on_fetch(void *ctx, uint32_t group, const struct raft_message *m)
{
	(void)ctx, (void)group, (void)m;
	return false;
}

static void on_kick(void *ctx)
{
	(void)ctx;
}

static void on_commit(void *ctx, uint32_t group, uint64_t index)
{
	(void)ctx, (void)group, (void)index;
}

static void on_role(void *ctx, uint32_t group, enum raft_role role, uint64_t term, raft_id leader)
{
	(void)ctx, (void)group, (void)role, (void)term, (void)leader;
}

static void on_proposed(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term)
{
	(void)ctx, (void)group, (void)token, (void)index, (void)term;
}

static void on_reads(void *ctx, uint32_t group, struct core_read *list, uint64_t index)
{
	(void)ctx, (void)group, (void)list, (void)index;
}

static struct core_now at(struct lone *l)
{
	return (struct core_now){l->now_ms, draw(l), l->now_ms};
}

static void begin(struct lone *l, const char *founding)
{
	uint64_t applied[1] = {0};
	struct wal_options w = {.dir = l->dir,
				.disk = disk_real(),
				.random = draw,
				.random_ctx = l,
				.segment_bytes = 1 << 20,
				.tail_bytes = 1 << 20};
	struct core_options o = {.raft = {.id = 1,
					  .heartbeat_ms = 50,
					  .election_min_ms = 300,
					  .inflight_messages = 32,
					  .inflight_bytes = 1 << 20,
					  .append_entries_max = 64},
				 .members = config_of(0, founding),
				 .groups_n = 1,
				 .append_bytes = 1 << 16,
				 .read_retry_ms = 300,
				 .ports = {.ctx = l,
					   .send = on_send,
					   .fetch = on_fetch,
					   .kick_log = on_kick,
					   .commit = on_commit,
					   .role = on_role,
					   .proposed = on_proposed,
					   .reads = on_reads}};
	struct err e;

	assert_int_equal(wal_open(&l->wal, &w, &e), 0);
	o.wal = l->wal;
	assert_int_equal(core_new(&l->core, &o, applied, at(l), &e), 0);
}

static void end(struct lone *l)
{
	core_free(l->core);
	wal_free(l->wal);
}

static void sync_log(struct lone *l)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;

	assert_int_equal(wal_sync(l->wal, rows, &n, &e), 0);
	assert_int_equal(core_persisted(l->core, at(l), rows, n, &e), 0);
}

static void run(struct lone *l, unsigned rounds)
{
	uint64_t deadline;
	struct err e;

	for (unsigned i = 0; i < rounds; i++) {
		l->now_ms += 100;
		assert_int_equal(core_tick(l->core, at(l), &deadline, &e), 0);
		sync_log(l);
	}
}

static int setup(void **state)
{
	struct lone *l = calloc(1, sizeof *l);

	l->seed = 4711;
	l->now_ms = 1000;
	snprintf(l->dir, sizeof l->dir, "/tmp/drover-config-XXXXXX");
	*state = l;
	return mkdtemp(l->dir) ? 0 : -1;
}

static int teardown(void **state)
{
	struct lone *l = *state;
	char command[128];

	snprintf(command, sizeof command, "rm -rf %s", l->dir);
	free(l);
	return system(command);
}

static void expect(struct lone *l, const char *roles)
{
	struct raft_config want = config_of(0, roles);
	struct core_view v;

	core_view(l->core, 0, &v);
	assert_int_equal(v.members_n, want.n);
	for (unsigned i = 0; i < v.members_n; i++) {
		assert_int_equal(v.members[i], want.members[i].id);
		assert_int_equal(v.roles[i], want.members[i].role);
	}
}

static enum raft_refusal change(struct lone *l, enum raft_change change, raft_id id)
{
	enum raft_refusal refused;
	struct err e;

	assert_int_equal(core_change(l->core, at(l), 0, change, id, 10, &refused, &e), 0);
	return refused;
}

static void a_change_survives_a_restart_whatever_agent_ini_says(void **state)
{
	struct lone *l = *state;
	struct core_view v;

	begin(l, "v");
	assert_int_equal(change(l, RAFT_ADD_LEARNER, 2), RAFT_REFUSED_NOT_LEADER);
	run(l, 20);
	assert_int_equal(change(l, RAFT_ADD_LEARNER, 2), RAFT_REFUSED_NOT);
	run(l, 2);
	assert_int_equal(change(l, RAFT_ADD_LEARNER, 3), RAFT_REFUSED_NOT);
	run(l, 2);
	expect(l, "vll");
	assert_int_equal(change(l, RAFT_PROMOTE, 3), RAFT_REFUSED_NOT);
	sync_log(l);
	expect(l, "vlv");
	end(l);
	/* Not committed: node 3 has not answered. It is in force all the same. */
	begin(l, "vvvvv");
	expect(l, "vlv");
	core_view(l->core, 0, &v);
	assert_int_equal(v.config_index, v.last_index);
	end(l);
}

/* An append of the leader that node 2 is, with CONFIG and other entries. */
static void receive(struct lone *l, uint64_t term, uint64_t prev, uint64_t prev_term,
		    const char *const *roles, uint32_t n)
{
	struct raft_message m = {.kind = RAFT_APPEND,
				 .from = 2,
				 .to = 1,
				 .term = term,
				 .prev_index = prev,
				 .prev_term = prev_term,
				 .count = n,
				 .runs_n = 1,
				 .round = term,
				 .runs = {{.first = prev + 1, .term = term}}};
	struct wal_entry entries[8];
	struct err e;

	for (uint32_t i = 0; i < n; i++) {
		struct raft_config c = config_of(0, roles[i]);
		struct buf b;
		buf_init(&b, CONFIG_BYTES_MAX);
		if (c.n > 0)
			config_put(&b, &c);
		entries[i] =
			(struct wal_entry){.index = prev + 1 + i,
					   .term = term,
					   .kind = c.n > 0 ? RAFT_ENTRY_CONFIG : RAFT_ENTRY_NOOP,
					   .data = blob_new(b.data, (uint32_t)b.len)};
		buf_done(&b);
	}
	l->now_ms += 10;
	assert_int_equal(core_receive(l->core, at(l), 0, &m, entries, &e), 0);
	wal_entries_unref(entries, n);
}

static void a_truncation_rolls_back_also_across_a_restart(void **state)
{
	const char *const first[] = {"", "vvvl", ""}, *const second[] = {""};
	struct lone *l = *state;
	struct core_view v;

	begin(l, "vvv");
	core_view(l->core, 0, &v);
	assert_int_equal(v.before_n, 0);
	receive(l, 1, 0, 0, first, 3);
	sync_log(l);
	expect(l, "vvvl");
	core_view(l->core, 0, &v);
	assert_int_equal(v.before_n, 3);
	assert_int_equal(v.before[2], 3);
	end(l);
	begin(l, "vvv");
	expect(l, "vvvl");
	/* The leader of term 2 never had the change. */
	receive(l, 2, 1, 1, second, 1);
	expect(l, "vvv");
	sync_log(l);
	end(l);
	begin(l, "v");
	expect(l, "vvv");
	core_view(l->core, 0, &v);
	assert_int_equal(v.last_index, 2);
	end(l);
}

/* The record is durable before the entry that it is about; the crash in between leaves it alone. A
 * later entry at that index is something else. */
static void a_record_without_its_entry_is_not_believed(void **state)
{
	const char *const noop[] = {""};
	struct config_list list = {.n = 2};
	struct lone *l = *state;
	struct wal_group_state ws;
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct buf b;
	struct err e;
	size_t n;

	begin(l, "vvv");
	receive(l, 1, 0, 0, noop, 1);
	sync_log(l);
	list.configs[0] = config_of(0, "vvv");
	list.configs[1] = config_of(2, "vvvl");
	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, &list);
	struct wal_job job = {.group = 0, .persist_id = 100, .meta = buf_slice(&b)};
	assert_int_equal(wal_stage(l->wal, &job, &e), 0);
	assert_int_equal(wal_sync(l->wal, rows, &n, &e), 0);
	buf_done(&b);
	end(l);
	begin(l, "vvv");
	expect(l, "vvv");
	receive(l, 1, 1, 1, noop, 1);
	sync_log(l);
	wal_group(l->wal, 0, &ws);
	struct config_list now;
	assert_true(configs_get(ws.meta, &now));
	assert_int_equal(now.n, 1);
	end(l);
	begin(l, "vvv");
	expect(l, "vvv");
	end(l);
}

static void entries_whose_members_cannot_be_read_are_dropped(void **state)
{
	struct lone *l = *state;
	struct raft_message m = {.kind = RAFT_APPEND,
				 .from = 2,
				 .to = 1,
				 .term = 1,
				 .count = 1,
				 .runs_n = 1,
				 .round = 1,
				 .runs = {{.first = 1, .term = 1}}};
	struct wal_entry entry = {.index = 1, .term = 1, .kind = RAFT_ENTRY_CONFIG};
	struct core_view v;
	struct err e;

	begin(l, "vvv");
	entry.data = blob_new("\x01\x02", 2);
	assert_int_equal(core_receive(l->core, at(l), 0, &m, &entry, &e), 0);
	blob_unref(entry.data);
	core_view(l->core, 0, &v);
	assert_int_equal(v.last_index, 0);
	end(l);
}

static void a_log_that_begins_later_has_the_members_of_its_start(void **state)
{
	const char *const entries[] = {"", "vvvl", "", "vvvv", ""};
	struct lone *l = *state;
	struct err e;

	begin(l, "vvv");
	receive(l, 1, 0, 0, entries, 5);
	sync_log(l);
	end(l);
	/* Cut behind the first change, as compaction does once all that is applied. */
	struct wal_options w = {.dir = l->dir,
				.disk = disk_real(),
				.random = draw,
				.random_ctx = l,
				.segment_bytes = 1 << 20};
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct wal_group_state ws;
	struct config_start s;
	struct raft_config founding = config_of(0, "v");
	size_t n;
	assert_int_equal(wal_open(&l->wal, &w, &e), 0);
	assert_int_equal(wal_compact(l->wal, 0, 3, 1, &e), 0);
	assert_int_equal(wal_sync(l->wal, rows, &n, &e), 0);
	wal_group(l->wal, 0, &ws);
	assert_int_equal(
		config_start(&s, ws.meta, &founding, ws.first_index - 1, ws.last_index, &e), 0);
	assert_int_equal(s.base.index, 2);
	assert_int_equal(s.after.n, 1);
	assert_int_equal(s.after.configs[0].index, 4);
	wal_free(l->wal);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_payload_comes_back_as_it_was),
		cmocka_unit_test(largest_configurations_fit_the_bounds),
		cmocka_unit_test(records_out_of_order_are_refused),
		cmocka_unit_test(a_log_begins_with_the_newest_one_before_its_start),
		cmocka_unit_test(the_one_that_the_log_began_with_may_be_forgotten),
		cmocka_unit_test(a_record_of_the_log_before_is_told_from_the_snapshots),
		T(a_change_survives_a_restart_whatever_agent_ini_says),
		T(a_truncation_rolls_back_also_across_a_restart),
		T(a_record_without_its_entry_is_not_believed),
		T(entries_whose_members_cannot_be_read_are_dropped),
		T(a_log_that_begins_later_has_the_members_of_its_start),
	};
	return cmocka_run_group_tests_name("core_config", tests, NULL, NULL);
}
