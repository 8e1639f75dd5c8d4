/* Changes of membership: what a leader may change, and how it leaves itself. */
#include "tests/unit/kits/raft_lone.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

static struct lone lone, *const l = &lone;

static void assert_role(raft_id id, enum raft_member_role role)
{
	const struct raft_config *c = raft_config_in_force(&l->r);
	enum raft_member_role have = 0;

	for (unsigned i = 0; i < c->n; i++)
		if (c->members[i].id == id)
			have = c->members[i].role;
	assert_int_equal(have, role);
}

static void assert_refused(enum raft_change change, raft_id peer, enum raft_refusal why)
{
	uint64_t last = raft_last_index(&l->r);

	lone_change(l, change, peer);
	assert_int_equal(l->up.refused, why);
	assert_int_equal(l->up.append_last, 0);
	assert_false(l->up.config_changed);
	assert_int_equal(raft_last_index(&l->r), last);
}

static void change(enum raft_change change, raft_id peer)
{
	lone_change(l, change, peer);
	assert_int_equal(l->up.refused, RAFT_REFUSED_NOT);
	assert_int_equal(l->up.append_first, raft_last_index(&l->r));
	assert_int_equal(l->up.append_last, raft_last_index(&l->r));
	assert_int_not_equal(l->up.persist_id, 0);
	assert_true(l->up.config_changed);
	assert_int_equal(l->up.config.index, raft_last_index(&l->r));
	assert_memory_equal(&l->up.config, raft_config_in_force(&l->r), sizeof(l->up.config));
}

static void nothing_is_changed_before_an_entry_of_the_own_term_is_committed(void **state)
{
	static const struct raft_run runs[] = {{1, 3}};

	(void)state;
	lone_start_with(l, 3, 3, 0, runs, 1, 20, 20);
	assert_refused(RAFT_ADD_LEARNER, 4, RAFT_REFUSED_NOT_LEADER);
	lone_win(l);
	assert_refused(RAFT_ADD_LEARNER, 4, RAFT_REFUSED_NOT_READY);
	lone_persist(l);
	assert_refused(RAFT_ADD_LEARNER, 4, RAFT_REFUSED_NOT_READY);
	lone_sent(l, 2);
	lone_accept(l, 2, 20, 0); /* all of the terms before; still not enough */
	assert_refused(RAFT_ADD_LEARNER, 4, RAFT_REFUSED_NOT_READY);
	lone_accept(l, 2, 21, 0);
	change(RAFT_ADD_LEARNER, 4);
}

static void a_change_waits_for_the_one_before_to_be_committed(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	change(RAFT_ADD_LEARNER, 4);
	assert_refused(RAFT_ADD_LEARNER, 5, RAFT_REFUSED_CHANGING);
	lone_propose(l, 3);
	lone_persist(l);
	lone_sent(l, 2);
	lone_accept(l, 2, 1, 0);
	assert_refused(RAFT_REMOVE, 4, RAFT_REFUSED_CHANGING);
	lone_accept(l, 2, 2, 0);
	change(RAFT_ADD_LEARNER, 5);
	assert_int_equal(l->up.config.index, 6);
}

static void a_change_is_refused_while_leadership_is_handed_over(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_TRANSFER, .peer = 2});
	assert_refused(RAFT_ADD_LEARNER, 4, RAFT_REFUSED_TRANSFERRING);
}

static void changes_that_make_no_sense_are_refused_each_for_its_reason(void **state)
{
	(void)state;
	lone_start(l, 1, 8);
	lone_lead(l);
	assert_refused(RAFT_ADD_LEARNER, 0, RAFT_REFUSED_UNKNOWN);
	assert_refused(RAFT_ADD_LEARNER, 65536, RAFT_REFUSED_UNKNOWN);
	assert_refused(RAFT_PROMOTE, 10, RAFT_REFUSED_UNKNOWN);
	assert_refused(RAFT_DEMOTE, 10, RAFT_REFUSED_UNKNOWN);
	assert_refused(RAFT_REMOVE, 10, RAFT_REFUSED_UNKNOWN);
	assert_refused(RAFT_ADD_LEARNER, 1, RAFT_REFUSED_ALREADY);
	assert_refused(RAFT_ADD_LEARNER, 2, RAFT_REFUSED_ALREADY);
	assert_refused(RAFT_PROMOTE, 1, RAFT_REFUSED_ALREADY);
	assert_refused(RAFT_DEMOTE, 2, RAFT_REFUSED_ALREADY);
	assert_refused(RAFT_DEMOTE, 1, RAFT_REFUSED_LAST_VOTER);
	assert_refused(RAFT_REMOVE, 1, RAFT_REFUSED_LAST_VOTER);
	assert_refused(RAFT_ADD_LEARNER, 10, RAFT_REFUSED_FULL);
	change(RAFT_REMOVE, 3); /* a learner may always go */
	lone_commit(l);
	change(RAFT_ADD_LEARNER, 65535);
}

static void a_replacement_is_add_promote_remove(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	change(RAFT_ADD_LEARNER, 4);
	assert_role(4, RAFT_LEARNER);
	lone_commit(l);
	change(RAFT_PROMOTE, 4);
	assert_role(4, RAFT_VOTER);
	lone_commit(l);
	change(RAFT_REMOVE, 2);
	assert_role(2, 0);
	assert_role(1, RAFT_VOTER);
	assert_role(3, RAFT_VOTER);
	assert_role(4, RAFT_VOTER);
	lone_commit(l);
	change(RAFT_DEMOTE, 3);
	assert_role(3, RAFT_LEARNER);
}

static void a_learner_is_promoted_only_when_it_is_close(void **state)
{
	struct raft_event ev = {
		.kind = RAFT_EV_CHANGE_CONFIG,
		.change = RAFT_PROMOTE,
		.peer = 4,
		.close_entries = 10,
	};

	(void)state;
	lone_start(l, 3, 1);
	lone_lead(l);
	lone_propose(l, 11);
	lone_step(l, ev);
	assert_int_equal(l->up.refused, RAFT_REFUSED_BEHIND);
	lone_sent(l, 4);
	lone_step(l, ev); /* on its way is not there */
	assert_int_equal(l->up.refused, RAFT_REFUSED_BEHIND);
	lone_accept(l, 4, 2, 0);
	lone_step(l, ev);
	assert_int_equal(l->up.refused, RAFT_REFUSED_NOT);
	assert_role(4, RAFT_VOTER);
}

static void a_configuration_decides_from_its_append_on(void **state)
{
	(void)state;
	lone_start(l, 3, 1);
	lone_lead(l);
	change(RAFT_PROMOTE, 4);
	lone_persist(l);
	lone_sent(l, 2);
	lone_accept(l, 2, 2, 0);
	assert_int_equal(raft_commit(&l->r), 1); /* two of four */
	lone_sent(l, 4);
	lone_accept(l, 4, 2, 0);
	assert_int_equal(raft_commit(&l->r), 2);

	lone_start(l, 3, 0);
	lone_lead(l);
	lone_propose(l, 1);
	lone_persist(l);
	lone_sent(l, 3);
	lone_accept(l, 3, 2, 0);
	assert_int_equal(raft_commit(&l->r), 2);
	change(RAFT_REMOVE, 3);
	lone_persist(l);
	lone_accept(l, 3, 3, 0); /* counts no more */
	assert_int_equal(raft_commit(&l->r), 2);
	lone_sent(l, 2);
	lone_accept(l, 2, 3, 0);
	assert_int_equal(raft_commit(&l->r), 3);
}

static void a_new_member_is_probed_at_once_and_gets_all_of_the_log(void **state)
{
	const struct raft_message *m;

	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	lone_propose(l, 5);
	lone_commit(l);
	change(RAFT_ADD_LEARNER, 9);
	m = lone_to(l, RAFT_APPEND, 9);
	assert_int_equal(m->prev_index, 7);
	assert_int_equal(m->count, 0);
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 9, .term = 1, .prev_index = 7);
	m = lone_to(l, RAFT_APPEND, 9);
	assert_int_equal(m->prev_index, 0);
	assert_int_equal(m->count, 7);
}

static void a_removed_member_is_sent_nothing_more_and_heard_no_more(void **state)
{
	(void)state;
	lone_start(l, 4, 0);
	lone_lead(l);
	lone_propose(l, 2);
	change(RAFT_REMOVE, 4);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_SENT, .peer = 4, .index = 1, .count = 2});
	lone_commit(l);
	lone_wait(l, 50);
	assert_null(lone_to(l, RAFT_APPEND, 4));
	assert_non_null(lone_to(l, RAFT_APPEND, 2));
	lone_receive(l, .kind = RAFT_READ, .from = 4, .term = 1, .round = 7);
	lone_wait(l, 0);
	lone_accept(l, 2, 4, l->r.round);
	lone_accept(l, 3, 4, l->r.round);
	assert_int_equal(lone_count(l, RAFT_READ_REPLY), 0);
	lone_unreachable(l, 4);
	assert_int_equal(raft_match(&l->r, 4), 0);
	assert_int_equal(raft_match(&l->r, 3), 4);
	assert_int_equal(raft_match(&l->r, 1), 4);
}

static void a_sent_about_a_former_membership_is_not_taken_for_one_of_this(void **state)
{
	struct raft_event sent = {.kind = RAFT_EV_SENT, .peer = 4, .index = 1, .count = 2};

	(void)state;
	lone_start(l, 3, 1);
	lone_lead(l);
	lone_propose(l, 2);
	change(RAFT_REMOVE, 4);
	lone_commit(l);
	change(RAFT_ADD_LEARNER, 4); /* the SENT of before is still due */
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 4, .term = 1, .prev_index = 5);
	assert_int_equal(lone_to(l, RAFT_APPEND, 4)->count, 5);
	lone_step(l, sent);
	assert_true(lone_peer(l, 4)->sent_awaited);
	sent.index = 0; /* of another that began where this one does */
	sent.count = 9;
	lone_step(l, sent);
	assert_true(lone_peer(l, 4)->sent_awaited);
	lone_sent(l, 4);
	assert_false(lone_peer(l, 4)->sent_awaited);
	lone_step(l, sent);
	assert_int_equal(lone_peer(l, 4)->inflight_n, 0);
}

static void a_leader_that_removes_itself_leads_until_that_is_committed(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	change(RAFT_REMOVE, 1);
	lone_propose(l, 1);
	assert_int_equal(l->up.refused, RAFT_REFUSED_NOT);
	lone_persist(l);
	lone_sent(l, 2);
	lone_sent(l, 3);
	lone_accept(l, 2, 3, 0);
	assert_int_equal(raft_commit(&l->r), 1); /* its own copy does not count */
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	lone_accept(l, 3, 2, 0);
	assert_int_equal(raft_commit(&l->r), 2);
	/* Node 2 has everything: it is told to take over. */
	assert_non_null(lone_to(l, RAFT_APPEND, 2)); /* the commit */
	assert_int_equal(lone_to(l, RAFT_APPEND, 2)->commit, 2);
	assert_int_equal(lone_count(l, RAFT_TIMEOUT_NOW), 1);
	assert_non_null(lone_to(l, RAFT_TIMEOUT_NOW, 2));
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(raft_leader(&l->r), 0);
	assert_true(l->up.role_changed);
	assert_int_equal(l->up.deadline_ms, UINT64_MAX);
	lone_wait(l, 10000);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(l->up.messages_n, 0);
}

static void a_leader_that_leaves_waits_for_a_successor_but_not_for_ever(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	change(RAFT_REMOVE, 1);
	lone_propose(l, 1);
	lone_persist(l);
	lone_sent(l, 2);
	lone_sent(l, 3);
	lone_accept(l, 2, 2, 0);
	lone_accept(l, 3, 2, 0);
	assert_int_equal(raft_commit(&l->r), 2);
	assert_int_equal(lone_count(l, RAFT_TIMEOUT_NOW), 0);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	lone_propose(l, 1);
	assert_int_equal(l->up.refused, RAFT_REFUSED_TRANSFERRING);
	for (int i = 0; i < 6; i++) {
		assert_int_equal(raft_role(&l->r), RAFT_LEADER);
		lone_accept(l, 2, 2, l->r.round);
		lone_accept(l, 3, 2, l->r.round);
		lone_wait(l, 50);
	}
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
}

static void a_leader_that_demotes_itself_stays_as_learner(void **state)
{
	(void)state;
	lone_start(l, 2, 0);
	lone_lead(l);
	change(RAFT_DEMOTE, 1);
	lone_persist(l);
	assert_int_equal(raft_commit(&l->r), 1);
	lone_sent(l, 2);
	lone_accept(l, 2, 2, 0);
	assert_int_equal(raft_commit(&l->r), 2);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_role(1, RAFT_LEARNER);
	lone_append(l, 2, 2, 2, 1, 1, 2, 3);
	lone_persist(l);
	assert_int_equal(raft_commit(&l->r), 3);
	/* No campaign; but that the leader is gone it notices. */
	assert_int_equal(raft_leader(&l->r), 2);
	lone_wait(l, 300);
	assert_int_equal(raft_leader(&l->r), 0);
	assert_true(l->up.role_changed);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(l->up.messages_n, 0);
	assert_int_equal(l->up.deadline_ms, UINT64_MAX);
}

/* Nodes 1 and 2; leader 1 removed itself and crashed before node 2 got the entry: node 2 can never
 * win against this log, and this node has no vote. */
static void restart_before_the_own_removal_is_committed(uint64_t applied)
{
	static const struct raft_run runs[] = {{1, 1}};
	static const struct raft_config without = {
		.index = 2, .n = 1, .members = {{2, RAFT_VOTER}}};
	struct raft_restore from = {
		.hard = {.term = 1, .vote = 1},
		.config = lone_config(0, 2, 0),
		.configs = &without,
		.configs_n = 1,
		.last_index = 2,
		.applied = applied,
		.runs = runs,
		.runs_n = 1,
	};

	lone_start_from(l, &from);
	lone_wait(l, 300);
}

static void who_is_removed_by_an_uncommitted_change_may_lead_to_commit_it(void **state)
{
	(void)state;
	restart_before_the_own_removal_is_committed(1);
	assert_int_equal(raft_role(&l->r), RAFT_PRE_CANDIDATE);
	assert_non_null(lone_to(l, RAFT_PRE_VOTE, 2));
	lone_receive(l, .kind = RAFT_PRE_VOTE_REPLY, .from = 2, .term = 2, .granted = true);
	lone_persist(l);
	assert_int_equal(raft_role(&l->r), RAFT_CANDIDATE); /* its own vote does not count */
	lone_receive(l, .kind = RAFT_VOTE_REPLY, .from = 2, .term = 2, .granted = true);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	lone_persist(l);
	lone_sent(l, 2);
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 2, .term = 2, .prev_index = 2,
		     .hint_index = 1, .hint_term = 1);
	lone_sent(l, 2);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	lone_accept(l, 2, 3, 0);
	assert_int_equal(raft_commit(&l->r), 3);
	assert_non_null(lone_to(l, RAFT_TIMEOUT_NOW, 2));
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
}

static void who_knows_that_it_is_removed_does_not_campaign(void **state)
{
	(void)state;
	restart_before_the_own_removal_is_committed(2);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(l->up.messages_n, 0);
	lone_receive(l, .kind = RAFT_TIMEOUT_NOW, .from = 2, .term = 1);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
}

static void what_a_former_membership_acknowledged_does_not_count(void **state)
{
	(void)state;
	lone_start(l, 3, 1);
	lone_lead(l);
	change(RAFT_REMOVE, 4);
	lone_commit(l);
	change(RAFT_ADD_LEARNER, 4);
	lone_accept(l, 4, 1, 0); /* late */
	assert_int_equal(raft_match(&l->r, 4), 0);
	lone_accept(l, 4, 3, l->r.round);
	assert_int_equal(raft_match(&l->r, 4), 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_changed_before_an_entry_of_the_own_term_is_committed),
		cmocka_unit_test(a_change_waits_for_the_one_before_to_be_committed),
		cmocka_unit_test(a_change_is_refused_while_leadership_is_handed_over),
		cmocka_unit_test(changes_that_make_no_sense_are_refused_each_for_its_reason),
		cmocka_unit_test(a_replacement_is_add_promote_remove),
		cmocka_unit_test(a_learner_is_promoted_only_when_it_is_close),
		cmocka_unit_test(a_configuration_decides_from_its_append_on),
		cmocka_unit_test(a_new_member_is_probed_at_once_and_gets_all_of_the_log),
		cmocka_unit_test(a_removed_member_is_sent_nothing_more_and_heard_no_more),
		cmocka_unit_test(a_sent_about_a_former_membership_is_not_taken_for_one_of_this),
		cmocka_unit_test(a_leader_that_removes_itself_leads_until_that_is_committed),
		cmocka_unit_test(a_leader_that_leaves_waits_for_a_successor_but_not_for_ever),
		cmocka_unit_test(a_leader_that_demotes_itself_stays_as_learner),
		cmocka_unit_test(who_is_removed_by_an_uncommitted_change_may_lead_to_commit_it),
		cmocka_unit_test(who_knows_that_it_is_removed_does_not_campaign),
		cmocka_unit_test(what_a_former_membership_acknowledged_does_not_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
