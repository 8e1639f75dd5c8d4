/* agent/stream/replica.h, with the test as the source at the other end of the link. */
#include "agent/raft/raft.h"
#include "agent/stream/replica.h"

#include "tests/unit/kits/stream_ear.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct following {
	struct faulty *disk;
	struct wal *wal;
	struct replica *replica;
	struct agent_conf conf;
	struct hub *here, *there[2]; /* nodes 2; 1 and 3 */
	struct listener *listeners[2];
	struct ear ears[2];
	atomic_uint_fast64_t committed, applied;
	atomic_uint fatal;
	unsigned sources_n;
	struct buf out;
};

static size_t sources(void *ctx, struct conf_node *ret_nodes, size_t max)
{
	struct following *f = ctx;

	assert_true(max >= 2);
	for (unsigned i = 0; i < f->sources_n; i++) {
		ret_nodes[i] = (struct conf_node){.id = 1 + 2 * i};
		snprintf(ret_nodes[i].name, sizeof ret_nodes[i].name, "n%u", ret_nodes[i].id);
		fixture_address(listener_port(f->listeners[i]), ret_nodes[i].peer,
				sizeof ret_nodes[i].peer);
	}
	return f->sources_n;
}

static void kick_log(void *ctx)
{
	struct following *f = ctx;
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n;

	ear_sync_log(f->wal, rows, &n);
	replica_persisted(f->replica, rows, n);
}

static void on_commit(void *ctx, uint32_t group, uint64_t index)
{
	struct following *f = ctx;

	if (group == 1)
		atomic_store(&f->committed, index);
}

static uint64_t applied(void *ctx, uint32_t group)
{
	struct following *f = ctx;

	return group == 1 ? atomic_load(&f->applied) : 0;
}

static void on_fatal(void *ctx, const struct err *e)
{
	struct following *f = ctx;

	(void)e;
	atomic_fetch_add(&f->fatal, 1);
}

static void follow(struct following *f, unsigned sources_n)
{
	struct link_events ev;
	struct err e;

	memset(f, 0, sizeof *f);
	f->disk = faulty_new(1);
	f->wal = ear_open_log(f->disk);
	f->sources_n = sources_n;
	agent_conf_defaults(&f->conf);
	f->conf.id = 2;
	snprintf(f->conf.replica_source, sizeof f->conf.replica_source, "1");
	f->here = fixture_hub(LINK_NODE, 2);
	for (unsigned i = 0; i < sources_n; i++) {
		ev = ear_events(&f->ears[i]);
		f->there[i] = fixture_hub(LINK_NODE, 1 + 2 * i);
		assert_int_equal(link_listen(f->there[i], "127.0.0.1:0", 1u << LINK_STREAM, &ev,
					     &f->listeners[i], &e),
				 0);
	}
	struct replica_options o = {.conf = &f->conf,
				    .hub = f->here,
				    .wal = f->wal,
				    .disk = faulty_disk(f->disk),
				    .groups_n = 2,
				    .seed = 1,
				    .sources = sources,
				    .kick_log = kick_log,
				    .commit = on_commit,
				    .applied = applied,
				    .fatal = on_fatal,
				    .ctx = f};
	assert_int_equal(replica_new(&f->replica, &o, &e), 0);
	assert_int_equal(replica_run(f->replica, &e), 0);
	buf_init(&f->out, 1u << 20);
}

static void follow_ends(struct following *f)
{
	replica_stop(f->replica);
	hub_free(f->here);
	for (unsigned i = 0; i < f->sources_n; i++) {
		hub_free(f->there[i]);
		ear_done(&f->ears[i]);
	}
	replica_free(f->replica);
	assert_int_equal(atomic_load(&f->fatal), 0);
	wal_free(f->wal);
	buf_done(&f->out);
	faulty_free(f->disk);
}

/* The next subscription of group 1; what is said of others is passed over. */
static struct stream_subscribe *subscribed(struct ear *ear)
{
	static struct stream_subscribe want;
	struct err e;
	uint8_t type;

	do {
		struct slice body = ear_next(ear, &type);
		if (type == STREAM_SUBSCRIBE)
			assert_int_equal(stream_get_subscribe(&want, body, &e), 0);
	} while (type != STREAM_SUBSCRIBE || want.group != 1);
	return &want;
}

/* Entries first..first+count-1 of `term`. */
static void tell(struct following *f, struct ear *ear, uint64_t epoch, uint64_t first,
		 uint64_t count, uint64_t term, uint64_t prev_term)
{
	struct stream_batch b = {.group = 1,
				 .epoch = epoch,
				 .first = first,
				 .count = count,
				 .prev_term = prev_term,
				 .committed = first + count + 4,
				 .term = term,
				 .leader = 9,
				 .wall_us = 1};
	struct buf items;

	buf_init(&items, 1u << 20);
	for (uint64_t i = 0; i < count; i++)
		stream_put_entry(&items, term, RAFT_ENTRY_DATA, 0, slice_str("content"));
	b.raw_size = (uint32_t)items.len;
	stream_put_batch_head(&f->out, &b);
	buf_append(&f->out, items.data, items.len);
	buf_done(&items);
	ear_say(ear, STREAM_BATCH, &f->out);
}

static void wait_committed(struct following *f, uint64_t index)
{
	for (int i = 0; i < FIXTURE_WAIT_MS && atomic_load(&f->committed) < index; i++)
		fixture_sleep_ms(1);
	assert_int_equal(atomic_load(&f->committed), index);
}

static void entries_go_into_the_log_and_credit_comes_back_when_they_are_applied(void **state)
{
	struct replica_group shown;
	struct stream_grant g;
	struct wal_entry got[8];
	struct following f;
	struct err e;
	uint8_t type;
	size_t n;

	(void)state;
	follow(&f, 1);
	struct stream_subscribe *want = subscribed(&f.ears[0]);
	assert_int_equal(want->from, 1);
	assert_true(want->credit >= 1u << 20);
	uint64_t credit = want->credit, epoch = want->epoch;
	tell(&f, &f.ears[0], epoch, 1, 3, 2, 0);
	tell(&f, &f.ears[0], epoch, 4, 2, 3, 2);
	wait_committed(&f, 5);
	assert_int_equal(wal_read(f.wal, 1, 1, 8, 1u << 20, got, &n, &e), 0);
	assert_int_equal(n, 5);
	assert_int_equal(got[2].term, 2);
	assert_int_equal(got[4].term, 3);
	assert_memory_equal(got[4].data->data, "content", 7);
	wal_entries_unref(got, n);
	atomic_store(&f.applied, 4);
	replica_applied(f.replica);
	do {
		struct slice body = ear_next(&f.ears[0], &type);
		if (type == STREAM_GRANT)
			assert_int_equal(stream_get_grant(&g, body, &e), 0);
	} while (type != STREAM_GRANT || g.group != 1 || g.applied < 4);
	assert_int_equal(g.epoch, epoch);
	/* The second batch is not applied as a whole yet. */
	assert_true(g.credit > credit && g.credit - credit < stream_cost(200, 5));
	for (int i = 0; i < FIXTURE_WAIT_MS; i++) {
		replica_group(f.replica, 1, &shown);
		if (shown.source_seq == 10 && shown.synced == 5)
			break;
		fixture_sleep_ms(1);
	}
	assert_int_equal(shown.seq, 4);
	assert_int_equal(shown.last_index, 5);
	assert_int_equal(shown.source_seq, 10);
	assert_int_equal(shown.leader, 9);
	assert_true(shown.lag_ms > 0);
	follow_ends(&f);
}

/* The next grant of group 1; nothing may be asked anew before it. */
static struct stream_grant granted(struct ear *ear)
{
	struct stream_grant g;
	struct err e;
	uint8_t type;

	do {
		struct slice body = ear_next(ear, &type);
		assert_int_equal(type, STREAM_GRANT);
		assert_int_equal(stream_get_grant(&g, body, &e), 0);
	} while (g.group != 1);
	return g;
}

/* A source that has more and no credit left sends nothing that would make a grant. */
static void a_grant_that_may_be_lost_is_said_again(void **state)
{
	struct following f;

	(void)state;
	follow(&f, 1);
	uint64_t epoch = subscribed(&f.ears[0])->epoch;
	tell(&f, &f.ears[0], epoch, 1, 2, 2, 0);
	wait_committed(&f, 2);
	atomic_store(&f.applied, 2);
	replica_applied(f.replica);
	struct stream_grant g = granted(&f.ears[0]);
	while (g.applied < 2)
		g = granted(&f.ears[0]);
	struct stream_grant again = granted(&f.ears[0]);
	assert_int_equal(again.epoch, epoch);
	assert_int_equal(again.applied, 2);
	assert_int_equal(again.credit, g.credit);
	follow_ends(&f);
}

static void a_gap_is_asked_for_again(void **state)
{
	struct following f;

	(void)state;
	follow(&f, 1);
	uint64_t epoch = subscribed(&f.ears[0])->epoch;
	tell(&f, &f.ears[0], epoch, 1, 2, 2, 0);
	tell(&f, &f.ears[0], epoch, 5, 1, 2, 2);
	struct stream_subscribe *again = subscribed(&f.ears[0]);
	assert_int_equal(again->from, 3);
	assert_true(again->epoch > epoch);
	/* What was under way for the old subscription means nothing any more. */
	tell(&f, &f.ears[0], epoch, 6, 1, 2, 2);
	tell(&f, &f.ears[0], again->epoch, 3, 2, 2, 2);
	wait_committed(&f, 4);
	/* A heartbeat that is ahead shows a loss as well. */
	tell(&f, &f.ears[0], again->epoch, 9, 0, 2, 2);
	again = subscribed(&f.ears[0]);
	assert_int_equal(again->from, 5);
	follow_ends(&f);
}

static void wait_for_error(struct following *f, const char *part)
{
	struct replica_state shown;

	for (int i = 0; i < FIXTURE_WAIT_MS; i++) {
		replica_state(f->replica, &shown);
		if (shown.state == SYNC_DISCONNECTED && shown.error[0])
			break;
		fixture_sleep_ms(1);
	}
	assert_int_equal(shown.state, SYNC_DISCONNECTED);
	assert_non_null(strstr(shown.error, part));
}

static void an_older_term_does_not_tell_the_leader(void **state)
{
	struct stream_batch b = {.group = 1, .first = 3, .count = 1, .term = 1, .leader = 4};
	struct replica_group g = {0};
	struct following f;
	struct buf items;

	(void)state;
	follow(&f, 1);
	b.epoch = subscribed(&f.ears[0])->epoch;
	tell(&f, &f.ears[0], b.epoch, 1, 2, 2, 0);
	buf_init(&items, 100);
	stream_put_skip(&items, 2, 1);
	b.raw_size = (uint32_t)items.len;
	stream_put_batch_head(&f.out, &b);
	buf_append(&f.out, items.data, items.len);
	buf_done(&items);
	ear_say(&f.ears[0], STREAM_BATCH, &f.out);
	for (int i = 0; i < FIXTURE_WAIT_MS && g.last_index < 3; i++) {
		replica_group(f.replica, 1, &g);
		fixture_sleep_ms(1);
	}
	assert_int_equal(g.last_index, 3);
	assert_int_equal(g.term, 2);
	assert_int_equal(g.leader, 9);
	follow_ends(&f);
}

static void a_source_with_another_past_is_refused(void **state)
{
	struct replica_state shown;
	struct following f;

	(void)state;
	follow(&f, 1);
	uint64_t epoch = subscribed(&f.ears[0])->epoch;
	tell(&f, &f.ears[0], epoch, 1, 2, 2, 0);
	tell(&f, &f.ears[0], epoch, 3, 1, 5, 4);
	ear_wait_for(&f.ears[0], &f.ears[0].closed, 1);
	wait_for_error(&f, "this replica's log has diverged from its source");
	replica_state(f.replica, &shown);
	assert_non_null(strstr(shown.error, "remove this replica's data directory"));
	assert_int_equal(atomic_load(&f.committed), 2);
	follow_ends(&f);
}

static void who_follows_a_ring_notices(void **state)
{
	struct stream_batch b = {.group = 1, .first = 1};
	struct following f;

	(void)state;
	follow(&f, 1);
	assert_int_equal(replica_hops(f.replica), 1);
	b.epoch = subscribed(&f.ears[0])->epoch;
	b.hops = STREAM_HOPS_MAX - 1;
	stream_put_batch_head(&f.out, &b);
	ear_say(&f.ears[0], STREAM_BATCH, &f.out);
	tell(&f, &f.ears[0], b.epoch, 1, 2, 2, 0);
	wait_committed(&f, 2);
	assert_int_equal(replica_hops(f.replica), 1);
	b.hops = STREAM_HOPS_MAX;
	stream_put_batch_head(&f.out, &b);
	ear_say(&f.ears[0], STREAM_BATCH, &f.out);
	ear_wait_for(&f.ears[0], &f.ears[0].closed, 1);
	wait_for_error(&f, "the sources form a cycle");
	assert_int_equal(replica_hops(f.replica), STREAM_HOPS_MAX);
	follow_ends(&f);
}

static void nonsense_ends_the_link_and_nothing_else(void **state)
{
	struct following f;

	(void)state;
	follow(&f, 1);
	subscribed(&f.ears[0]);
	buf_append(&f.out, "nonsense", 8);
	ear_say(&f.ears[0], STREAM_BATCH, &f.out);
	ear_wait_for(&f.ears[0], &f.ears[0].closed, 1);
	/* It comes back after its pause. */
	ear_wait_for(&f.ears[0], &f.ears[0].opened, 2);
	assert_int_equal(subscribed(&f.ears[0])->from, 1);
	follow_ends(&f);
}

static void a_silent_source_is_left_for_another(void **state)
{
	struct following f;

	(void)state;
	follow(&f, 2);
	uint64_t epoch = subscribed(&f.ears[0])->epoch;
	tell(&f, &f.ears[0], epoch, 1, 2, 2, 0);
	wait_committed(&f, 2);
	/* Not a word more. */
	struct stream_subscribe *want = subscribed(&f.ears[1]);
	assert_int_equal(want->from, 3);
	tell(&f, &f.ears[1], want->epoch, 3, 1, 2, 2);
	wait_committed(&f, 3);
	follow_ends(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			entries_go_into_the_log_and_credit_comes_back_when_they_are_applied),
		cmocka_unit_test(a_grant_that_may_be_lost_is_said_again),
		cmocka_unit_test(a_gap_is_asked_for_again),
		cmocka_unit_test(an_older_term_does_not_tell_the_leader),
		cmocka_unit_test(a_source_with_another_past_is_refused),
		cmocka_unit_test(who_follows_a_ring_notices),
		cmocka_unit_test(nonsense_ends_the_link_and_nothing_else),
		cmocka_unit_test(a_silent_source_is_left_for_another),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
