/* Snapshots: made, brought to a peer, and received at any moment. */
#include "tests/unit/kits/raft_lone.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

static struct lone lone, *const l = &lone;

static void applied(uint64_t index)
{
	lone_step(l, (struct raft_event){.kind = RAFT_EV_APPLIED, .index = index});
}

static void made(uint64_t index, uint64_t term)
{
	lone_step(l,
		  (struct raft_event){.kind = RAFT_EV_SNAPSHOT_MADE, .index = index, .term = term});
}

static void snapshot_sent(raft_id peer, uint64_t index)
{
	lone_step(l,
		  (struct raft_event){.kind = RAFT_EV_SNAPSHOT_SENT, .peer = peer, .index = index});
}

static void received_with(uint64_t index, uint64_t term, uint64_t leader_term,
			  const struct raft_config *config)
{
	lone_step(l, (struct raft_event){
			     .kind = RAFT_EV_SNAPSHOT_RECEIVED,
			     .index = index,
			     .term = term,
			     .leader_term = leader_term,
			     .configs = config,
			     .configs_n = 1,
		     });
}

/* With node 4 as a learner, since entry 7. */
static void received(uint64_t index, uint64_t term, uint64_t leader_term)
{
	struct raft_config c = lone_config(7, 3, 1);

	received_with(index, term, leader_term, &c);
}

static void refuse(raft_id from, uint64_t prev_index, uint64_t hint_index, uint64_t hint_term)
{
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = from, .term = raft_term(&l->r),
		     .prev_index = prev_index, .hint_index = hint_index, .hint_term = hint_term,
		     .round = l->r.round);
}

/* Leads term 6 of three, with entries 1..50 of term 5 and a snapshot at 40; node 2 turns out to end
 * at entry 10. The update is that of the step that found it. */
static void lead_a_peer_that_needs_a_snapshot(void)
{
	static const struct raft_run runs[] = {{1, 5}};

	lone_start_with(l, 3, 5, 0, runs, 1, 50, 50);
	made(40, 5);
	lone_win(l);
	lone_persist(l);
	lone_sent(l, 2);
	lone_sent(l, 3);
	refuse(2, 50, 10, 5);
}

/* Follower 1 of leader 2 in term 5: entries 1..20 of `term`, all durable and none committed. */
static void follow(uint64_t term)
{
	struct raft_run runs[] = {{1, term}};

	lone_start_with(l, 3, term, 0, runs, 1, 20, 0);
	lone_append(l, 2, 5, 20, term, 0, 0, 0);
	lone_persist(l);
}

static void a_log_may_go_up_to_a_snapshot(void **state)
{
	static const struct raft_run runs[] = {{1, 2}, {11, 3}, {31, 5}};

	(void)state;
	lone_start_with(l, 3, 5, 0, runs, 3, 50, 50);
	made(20, 3);
	assert_int_equal(l->up.persist_id, 0);
	assert_int_equal(raft_term_at(&l->r, 20), 3);
	assert_int_equal(raft_term_at(&l->r, 19), 0);
	assert_int_equal(raft_term_at(&l->r, 21), 3);
	made(20, 3); /* once more, or less: nothing to do */
	made(5, 2);
	assert_int_equal(raft_term_at(&l->r, 20), 3);
	made(30, 3); /* a whole run */
	assert_int_equal(raft_term_at(&l->r, 30), 3);
	assert_int_equal(raft_term_at(&l->r, 31), 5);
	made(50, 5);
	assert_int_equal(raft_term_at(&l->r, 50), 5);
	assert_int_equal(raft_term_at(&l->r, 49), 0);
	assert_int_equal(raft_last_index(&l->r), 50);
	lone_append(l, 2, 6, 50, 5, 2, 6, 52);
	assert_int_equal(raft_last_index(&l->r), 52);
	assert_int_equal(raft_term_at(&l->r, 51), 6);
}

static void a_log_whose_oldest_terms_are_forgotten_may_go_too(void **state)
{
	static struct raft_run runs[LONE_RUNS_MAX + 10];
	size_t n = sizeof(runs) / sizeof(runs[0]);

	(void)state;
	for (size_t i = 0; i < n; i++)
		runs[i] = (struct raft_run){i + 1, i + 1};
	lone_start_with(l, 3, n, 0, runs, n, n, n);
	assert_int_equal(raft_term_at(&l->r, 100), 0);
	made(100, 100);
	assert_int_equal(raft_term_at(&l->r, 100), 100);
	assert_int_equal(raft_term_at(&l->r, 101), 0);
	made(500, 500);
	assert_int_equal(raft_term_at(&l->r, 500), 500);
	assert_int_equal(raft_term_at(&l->r, 501), 501);
}

static void a_peer_whose_entries_are_gone_is_brought_a_snapshot_once(void **state)
{
	const struct raft_message *m;

	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	m = lone_to(l, RAFT_SNAPSHOT, 2);
	assert_non_null(m);
	assert_int_equal(m->prev_index, 40);
	assert_int_equal(m->term, 6);
	assert_int_equal(lone_count(l, RAFT_APPEND), 0);
	for (int i = 0; i < 10; i++) {
		lone_wait(l, 50);
		assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 0);
		m = lone_to(l, RAFT_APPEND, 2); /* it must stay a follower meanwhile */
		assert_int_equal(m->prev_index, 0);
		assert_int_equal(m->count, 0);
		lone_accept(l, 2, 10, l->r.round);
		assert_int_equal(l->up.messages_n, 0);
		lone_accept(l, 3, 51, l->r.round);
	}
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	refuse(2, 50, 10, 5); /* late */
	assert_int_equal(l->up.messages_n, 0);
	lone_unreachable(l, 2); /* its transfer's own affair */
	assert_int_equal(l->up.messages_n, 0);
}

static void a_peer_that_has_its_snapshot_goes_on_behind_it(void **state)
{
	const struct raft_message *m;

	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	snapshot_sent(2, 45); /* a newer one than was asked for */
	m = lone_to(l, RAFT_APPEND, 2);
	assert_int_equal(m->prev_index, 45);
	assert_int_equal(m->prev_term, 5);
	assert_int_equal(m->count, 6);
	lone_sent(l, 2);
	lone_accept(l, 2, 51, 0);
	assert_int_equal(raft_match(&l->r, 2), 51);
	assert_int_equal(raft_commit(&l->r), 51);

	lead_a_peer_that_needs_a_snapshot();
	applied(50);
	lone_accept(l, 3, 51, 0);
	applied(51);
	made(51, 6);
	snapshot_sent(2, 51); /* nothing to send behind it: a heartbeat asks */
	assert_int_equal(lone_count(l, RAFT_APPEND), 0);
	lone_wait(l, 50);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_index, 51);
	lone_accept(l, 2, 51, l->r.round);
	assert_int_equal(raft_match(&l->r, 2), 51);
}

static void a_transfer_that_failed_is_asked_for_again_when_the_peer_answers(void **state)
{
	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	snapshot_sent(2, 0);
	assert_int_equal(l->up.messages_n, 0);
	lone_wait(l, 50);
	assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 0);
	lone_accept(l, 2, 10, l->r.round);
	assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 1);
	lone_accept(l, 2, 10, l->r.round);
	assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 0);
}

static void a_snapshot_that_the_log_no_longer_meets_is_followed_by_another(void **state)
{
	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	made(48, 5);
	snapshot_sent(2, 45);
	assert_int_equal(lone_count(l, RAFT_APPEND), 0);
	assert_int_equal(lone_to(l, RAFT_SNAPSHOT, 2)->prev_index, 48);
}

static void a_peer_that_has_what_it_needs_already_needs_no_snapshot(void **state)
{
	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	lone_wait(l, 50);
	lone_accept(l, 2, 40, l->r.round); /* another leader's arrived */
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_index, 40);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->count, 11);
	snapshot_sent(2, 40);
	assert_int_equal(l->up.messages_n, 0);
	assert_int_equal(lone_peer(l, 2)->state, RAFT_PEER_PIPELINE);
	/* Should it need one later, it gets one. */
	lone_sent(l, 2);
	lone_accept(l, 3, 51, 0);
	applied(51);
	made(51, 6);
	lone_propose(l, 1);
	lone_unreachable(l, 2);
	lone_wait(l, 50);
	refuse(2, 51, 40, 5);
	assert_int_equal(lone_to(l, RAFT_SNAPSHOT, 2)->prev_index, 51);
}

static void a_peer_needs_a_snapshot_when_what_it_is_tried_with_goes(void **state)
{
	static const struct raft_run runs[] = {{1, 5}};

	(void)state;
	lone_start_with(l, 3, 5, 0, runs, 1, 50, 50);
	lone_win(l);
	lone_persist(l);
	lone_sent(l, 2);
	lone_sent(l, 3);
	refuse(2, 50, 10, 5);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_index, 10);
	made(40, 5);
	assert_non_null(lone_to(l, RAFT_SNAPSHOT, 2));
	lone_sent(l, 2); /* of use to nobody */
	assert_int_equal(lone_peer(l, 2)->state, RAFT_PEER_SNAPSHOT);
	assert_int_equal(lone_peer(l, 2)->inflight_n, 0);
}

static void a_transfer_outlives_leadership(void **state)
{
	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 3, .term = 7);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	lone_persist(l);
	lone_win(l);
	lone_persist(l);
	lone_sent(l, 2);
	refuse(2, 51, 10, 5);
	assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 0); /* the first one is still on its way */
	snapshot_sent(2, 40);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_index, 40);

	lead_a_peer_that_needs_a_snapshot();
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 3, .term = 7);
	snapshot_sent(2, 40);
	assert_int_equal(l->up.messages_n, 0);
	assert_false(lone_peer(l, 2)->snapshot_awaited);
}

static void a_transfer_to_a_member_that_left_is_nothing(void **state)
{
	(void)state;
	lead_a_peer_that_needs_a_snapshot();
	lone_accept(l, 3, 51, 0);
	lone_change(l, RAFT_REMOVE, 2);
	assert_int_equal(l->up.refused, RAFT_REFUSED_NOT);
	snapshot_sent(2, 40);
	assert_int_equal(l->up.messages_n, 0);
}

static void a_snapshot_ahead_of_the_log_takes_its_place(void **state)
{
	const struct raft_message *m;

	(void)state;
	follow(3);
	received(100, 4, 5);
	assert_int_equal(l->up.reset_index, 100);
	assert_int_equal(l->up.reset_term, 4);
	assert_int_not_equal(l->up.persist_id, 0);
	assert_int_equal(l->up.truncate_from, 0);
	assert_true(l->up.config_changed);
	assert_int_equal(l->up.config.index, 7);
	assert_int_equal(raft_config_at(&l->r, 100)->index, 7);
	assert_null(raft_config_at(&l->r, 6));
	assert_int_equal(raft_last_index(&l->r), 100);
	assert_int_equal(raft_term_at(&l->r, 100), 4);
	assert_int_equal(raft_term_at(&l->r, 20), 0);
	assert_int_equal(raft_commit(&l->r), 100);
	assert_false(l->up.commit_changed); /* not in place before it is durable */
	assert_int_equal(l->up.messages_n, 0);
	lone_persist(l);
	assert_true(l->up.commit_changed);
	assert_int_equal(l->up.commit, 100);
	m = lone_to(l, RAFT_APPEND_REPLY, 2);
	assert_int_equal(m->match, 100);
	assert_int_equal(m->prev_index, 100);
	applied(100);
	made(100, 4);
	lone_append(l, 2, 5, 100, 4, 5, 5, 100);
	assert_int_equal(l->up.append_first, 101);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 105);
}

static void entries_behind_a_snapshots_last_are_kept(void **state)
{
	(void)state;
	follow(3);
	received(12, 3, 5);
	assert_int_equal(l->up.reset_index, 0);
	assert_int_equal(l->up.persist_id, 0);
	assert_false(l->up.config_changed);
	assert_int_equal(raft_last_index(&l->r), 20);
	assert_int_equal(raft_commit(&l->r), 12); /* that much is news */
	assert_int_equal(l->up.commit, 12);
	assert_true(l->up.commit_changed);
	received(20, 3, 5); /* exactly the log's end */
	assert_int_equal(l->up.reset_index, 0);
	assert_int_equal(l->up.commit, 20);
}

static void acknowledged_entries_survive_a_snapshot_that_raced_them(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_append(l, 2, 5, 0, 0, 30, 5, 0); /* came as entries while it was on its way */
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 30);
	received(10, 5, 5);
	assert_int_equal(raft_last_index(&l->r), 30);
	assert_int_equal(l->r.log.stable, 30);
	lone_append(l, 2, 5, 30, 5, 0, 0, 30);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 30);
}

static void a_log_that_contradicts_the_snapshot_is_void_to_its_end(void **state)
{
	(void)state;
	follow(3);
	received(12, 4, 6); /* entry 12 is of term 3 here, and at the leader before it was */
	assert_int_equal(l->up.reset_index, 12);
	assert_int_equal(raft_last_index(&l->r), 12);
	assert_int_equal(raft_term_at(&l->r, 12), 4);
	lone_persist(l);
	assert_int_equal(l->up.commit, 12);
	lone_append(l, 3, 6, 12, 4, 0, 0, 12);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 3)->match, 12);
}

static void a_snapshot_of_what_is_committed_is_of_no_use(void **state)
{
	(void)state;
	follow(3);
	lone_append(l, 2, 5, 20, 3, 5, 5, 22);
	lone_persist(l);
	received(22, 5, 5);
	assert_int_equal(l->up.reset_index, 0);
	received(9, 2, 5);
	assert_int_equal(l->up.reset_index, 0);
	assert_int_equal(l->up.persist_id, 0);
	assert_false(l->up.config_changed);
	assert_int_equal(raft_commit(&l->r), 22);
	assert_int_equal(raft_last_index(&l->r), 25);
}

static void what_was_on_its_way_to_the_disk_counts_no_more(void **state)
{
	uint64_t old_id, reset_id;

	(void)state;
	follow(3);
	lone_append(l, 2, 5, 20, 3, 100, 5, 10);
	old_id = l->up.persist_id;
	received(115, 6, 6);
	assert_int_equal(l->up.reset_index, 115);
	assert_int_equal(l->up.commit, 10);
	reset_id = l->up.persist_id;
	lone_append(l, 2, 6, 115, 6, 3, 6, 115); /* before the reset is durable */
	assert_int_equal(l->up.append_first, 116);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_PERSISTED, .persist_id = old_id});
	assert_int_equal(l->up.commit, 10); /* entries up to 120 are durable, but void */
	assert_int_equal(l->up.messages_n, 0);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_PERSISTED, .persist_id = reset_id});
	assert_int_equal(l->up.commit, 115);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 115);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 118);
}

static void appends_from_before_a_snapshot_change_nothing_after_it(void **state)
{
	const struct raft_message *m;

	(void)state;
	follow(3);
	received(100, 4, 5);
	lone_persist(l);
	lone_append(l, 2, 5, 20, 3, 10, 4, 15);
	assert_int_equal(l->up.append_last, 0);
	assert_int_equal(raft_last_index(&l->r), 100);
	m = lone_to(l, RAFT_APPEND_REPLY, 2);
	assert_true(m->granted);
	assert_int_equal(m->match, 100);
	lone_append(l, 2, 5, 90, 4, 20, 4, 15); /* half of it is news */
	assert_int_equal(l->up.append_first, 101);
	assert_int_equal(l->up.append_last, 110);
	lone_append(l, 2, 5, 200, 5, 1, 5, 100);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->hint_index, 110);
}

static void a_snapshot_brings_its_leaders_term(void **state)
{
	(void)state;
	follow(3);
	received(100, 4, 9);
	assert_int_equal(l->up.hard.term, 9);
	assert_true(l->up.hard_changed);
	assert_int_equal(raft_leader(&l->r), 0);
	/* The leader of term 5 may have something else there. */
	lone_append(l, 2, 5, 100, 4, 1, 5, 100);
	lone_persist(l);
	assert_int_equal(lone_count(l, RAFT_APPEND_REPLY), 0);
	lone_append(l, 2, 5, 100, 4, 1, 5, 100);
	assert_false(lone_to(l, RAFT_APPEND_REPLY, 2)->granted);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->term, 9);
	/* So it does when nothing else comes of it. */
	follow(3);
	received(12, 3, 9);
	assert_int_equal(raft_term(&l->r), 9);
	assert_int_equal(raft_last_index(&l->r), 20);
}

static void a_snapshot_of_an_older_leader_is_as_good_as_any(void **state)
{
	(void)state;
	follow(3);
	lone_append(l, 3, 8, 20, 3, 0, 0, 0);
	lone_persist(l);
	received(100, 4, 5);
	assert_int_equal(l->up.reset_index, 100);
	assert_int_equal(raft_term(&l->r), 8);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 3)->match, 100);
}

static void a_campaign_ends_with_the_log_that_it_was_fought_for(void **state)
{
	(void)state;
	follow(3);
	lone_wait(l, 300);
	lone_receive(l, .kind = RAFT_PRE_VOTE_REPLY, .from = 2, .term = 6, .granted = true);
	lone_persist(l);
	assert_int_equal(raft_role(&l->r), RAFT_CANDIDATE);
	received(100, 4, 5);
	assert_int_equal(l->up.reset_index, 100);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	lone_receive(l, .kind = RAFT_VOTE_REPLY, .from = 2, .term = 6, .granted = true);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(raft_term(&l->r), 6);
}

static void a_leader_learns_no_more_than_commits_from_a_snapshot(void **state)
{
	static const struct raft_run runs[] = {{1, 3}};

	(void)state;
	lone_start_with(l, 3, 5, 0, runs, 1, 20, 0);
	lone_win(l);
	received(10, 3, 5);
	assert_int_equal(raft_commit(&l->r), 10);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	assert_false(raft_ready(&l->r)); /* nothing of its own is committed by that */
	received(50, 4, 5);		 /* of no leader that keeps the rules */
	assert_int_equal(l->up.reset_index, 0);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	assert_int_equal(raft_last_index(&l->r), 21);
	received(50, 4, 9); /* from a later term: it leads no more */
	assert_int_equal(l->up.reset_index, 50);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
}

static void a_refusal_that_waits_for_the_disk_is_not_given_after_a_snapshot(void **state)
{
	(void)state;
	follow(3);
	lone_append(l, 3, 6, 90, 6, 0, 0, 0);
	assert_int_equal(l->up.messages_n, 0);
	received(100, 4, 5);
	lone_persist(l);
	assert_int_equal(lone_count(l, RAFT_APPEND_REPLY), 1);
	assert_true(lone_to(l, RAFT_APPEND_REPLY, 3)->granted);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 3)->match, 100);
}

static void a_snapshot_that_cannot_be_is_ignored(void **state)
{
	struct raft_config c = lone_config(101, 3, 0);

	(void)state;
	follow(3);
	received(0, 4, 5);
	received(100, 0, 5);
	received(100, 6, 5); /* an entry of a term after its leader's */
	received(100, 4, UINT64_MAX);
	received(UINT64_MAX, 4, 5);
	received_with(100, 4, 5, &c); /* a configuration from behind it */
	c = lone_config(50, 0, 3);    /* nobody votes */
	received_with(100, 4, 5, &c);
	lone_step(l, (struct raft_event){
			     .kind = RAFT_EV_SNAPSHOT_RECEIVED,
			     .index = 100,
			     .term = 4,
			     .leader_term = 5,
		     });
	assert_int_equal(raft_commit(&l->r), 0);
	assert_int_equal(raft_last_index(&l->r), 20);
	assert_int_equal(raft_term(&l->r), 5);
}

/* Whether the log is the same there cannot be told; what follows may have been acknowledged. */
static void a_snapshot_among_forgotten_terms_is_not_taken(void **state)
{
	static struct raft_run runs[LONE_RUNS_MAX + 10];
	size_t n = sizeof(runs) / sizeof(runs[0]);

	(void)state;
	for (size_t i = 0; i < n; i++)
		runs[i] = (struct raft_run){i + 1, i + 1};
	lone_start_with(l, 3, n, 0, runs, n, n, 0);
	received(100, 100, n);
	assert_int_equal(l->up.reset_index, 0);
	assert_int_equal(raft_last_index(&l->r), n);
	assert_int_equal(raft_commit(&l->r), 0);
}

static void a_node_starts_from_a_snapshot_without_a_log(void **state)
{
	struct raft_restore from = {
		.hard = {.term = 5},
		.config = lone_config(7, 3, 1),
		.snapshot_index = 100,
		.snapshot_term = 4,
		.last_index = 100,
		.applied = 100,
	};

	(void)state;
	lone_start_from(l, &from);
	assert_int_equal(raft_commit(&l->r), 100);
	lone_append(l, 2, 5, 100, 4, 1, 5, 100);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 101);
	assert_int_equal(raft_config_at(&l->r, 100)->n, 4);
}

static void a_commit_beyond_the_own_disk_does_not_move_with_a_snapshot(void **state)
{
	(void)state;
	follow(3);
	lone_append(l, 2, 5, 20, 3, 10, 5, 0);
	lone_append(l, 2, 5, 30, 5, 0, 0, 30); /* others have it; here it is on its way */
	assert_int_equal(raft_commit(&l->r), 30);
	assert_int_equal(l->up.commit, 20);
	received(100, 5, 5);
	assert_int_equal(l->up.commit, 20);
	assert_int_equal(l->r.log.stable, 20);
	lone_persist(l);
	assert_int_equal(l->up.commit, 100);
}

static void a_peer_known_up_to_a_gone_entry_is_asked_about_none(void **state)
{
	static const struct raft_run runs[] = {{1, 5}};

	(void)state;
	lone_start_with(l, 3, 5, 0, runs, 1, 50, 50);
	lone_win(l);
	lone_persist(l);
	lone_sent(l, 2);
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 2, .term = 6, .granted = true,
		     .prev_index = 51, .match = 10); /* the rest is on its way to its disk */
	made(40, 5);
	lone_wait(l, 50);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_index, 0);
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->prev_term, 0);
	lone_accept(l, 2, 51, l->r.round);
	assert_int_equal(raft_match(&l->r, 2), 51);
	assert_int_equal(lone_count(l, RAFT_SNAPSHOT), 0);
}

/* Found by the simulator: the peer that needed those entries waited for ever. */
static void what_a_log_keeps_behind_its_snapshot_may_go_later(void **state)
{
	static const struct raft_run runs[] = {{11, 2}, {31, 5}};
	struct raft_restore from = {
		.hard = {.term = 5},
		.config = lone_config(0, 3, 0),
		.snapshot_index = 40,
		.snapshot_term = 5,
		.last_index = 50,
		.applied = 50,
		.runs = runs,
		.runs_n = 2,
	};

	(void)state;
	lone_start_from(l, &from);
	assert_int_equal(raft_term_at(&l->r, 20), 2);
	made(35, 5);
	assert_int_equal(raft_term_at(&l->r, 35), 0);
	assert_int_equal(raft_term_at(&l->r, 36), 5);
	assert_int_equal(raft_term_at(&l->r, 40), 5);
	lone_win(l);
	lone_persist(l);
	lone_sent(l, 2);
	refuse(2, 50, 34, 5);
	assert_non_null(lone_to(l, RAFT_SNAPSHOT, 2));
	assert_null(lone_to(l, RAFT_APPEND, 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_may_go_up_to_a_snapshot),
		cmocka_unit_test(a_log_whose_oldest_terms_are_forgotten_may_go_too),
		cmocka_unit_test(a_peer_whose_entries_are_gone_is_brought_a_snapshot_once),
		cmocka_unit_test(a_peer_that_has_its_snapshot_goes_on_behind_it),
		cmocka_unit_test(a_transfer_that_failed_is_asked_for_again_when_the_peer_answers),
		cmocka_unit_test(a_snapshot_that_the_log_no_longer_meets_is_followed_by_another),
		cmocka_unit_test(a_peer_that_has_what_it_needs_already_needs_no_snapshot),
		cmocka_unit_test(a_peer_needs_a_snapshot_when_what_it_is_tried_with_goes),
		cmocka_unit_test(a_transfer_outlives_leadership),
		cmocka_unit_test(a_transfer_to_a_member_that_left_is_nothing),
		cmocka_unit_test(a_snapshot_ahead_of_the_log_takes_its_place),
		cmocka_unit_test(entries_behind_a_snapshots_last_are_kept),
		cmocka_unit_test(acknowledged_entries_survive_a_snapshot_that_raced_them),
		cmocka_unit_test(a_log_that_contradicts_the_snapshot_is_void_to_its_end),
		cmocka_unit_test(a_snapshot_of_what_is_committed_is_of_no_use),
		cmocka_unit_test(what_was_on_its_way_to_the_disk_counts_no_more),
		cmocka_unit_test(appends_from_before_a_snapshot_change_nothing_after_it),
		cmocka_unit_test(a_snapshot_brings_its_leaders_term),
		cmocka_unit_test(a_snapshot_of_an_older_leader_is_as_good_as_any),
		cmocka_unit_test(a_campaign_ends_with_the_log_that_it_was_fought_for),
		cmocka_unit_test(a_leader_learns_no_more_than_commits_from_a_snapshot),
		cmocka_unit_test(a_refusal_that_waits_for_the_disk_is_not_given_after_a_snapshot),
		cmocka_unit_test(a_snapshot_that_cannot_be_is_ignored),
		cmocka_unit_test(a_snapshot_among_forgotten_terms_is_not_taken),
		cmocka_unit_test(a_node_starts_from_a_snapshot_without_a_log),
		cmocka_unit_test(a_commit_beyond_the_own_disk_does_not_move_with_a_snapshot),
		cmocka_unit_test(a_peer_known_up_to_a_gone_entry_is_asked_about_none),
		cmocka_unit_test(what_a_log_keeps_behind_its_snapshot_may_go_later),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
