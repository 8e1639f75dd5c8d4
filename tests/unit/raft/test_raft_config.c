/* The configurations of a log: what is in force when, and who is listened to. */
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

/* Follower 1 of leader 2, term 1, with a log of its own. */
static void follow(unsigned voters, uint32_t entries)
{
	lone_start(l, voters, 0);
	lone_append(l, 2, 1, 0, 0, entries, 1, 0);
	lone_persist(l);
}

static void a_removed_node_that_does_not_know_it_disturbs_nobody(void **state)
{
	(void)state;
	follow(3, 1); /* a member of a group that node 9 was removed from */
	lone_receive(l, .kind = RAFT_PRE_VOTE, .from = 9, .term = 2, .prev_index = 5,
		     .prev_term = 1);
	assert_false(lone_to(l, RAFT_PRE_VOTE_REPLY, 9)->granted);
	lone_receive(l, .kind = RAFT_VOTE, .from = 9, .term = 2, .prev_index = 5, .prev_term = 1);
	assert_int_equal(raft_term(&l->r), 1);
	assert_int_equal(l->up.messages_n, 0);

	lone_start(l, 3, 0);
	lone_lead(l);
	lone_receive(l, .kind = RAFT_VOTE, .from = 9, .term = 2, .prev_index = 5, .prev_term = 1);
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = 9, .term = 2);
	assert_int_equal(raft_role(&l->r), RAFT_LEADER);
	assert_int_equal(raft_term(&l->r), 1);
}

/* 4.1: the change that made node 9 a voter has not come here yet, or what removed the leader has.
 */
static void votes_and_entries_are_those_of_nodes_not_in_the_configuration_too(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_receive(l, .kind = RAFT_PRE_VOTE, .from = 9, .term = 1, .prev_index = 5,
		     .prev_term = 1);
	assert_true(lone_to(l, RAFT_PRE_VOTE_REPLY, 9)->granted);
	lone_receive(l, .kind = RAFT_VOTE, .from = 9, .term = 1, .prev_index = 5, .prev_term = 1);
	assert_int_equal(l->up.messages_n, 0);
	lone_persist(l);
	assert_true(lone_to(l, RAFT_VOTE_REPLY, 9)->granted);
	lone_append(l, 9, 1, 0, 0, 2, 1, 0);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 9)->match, 2);
	lone_read(l, 1);
	lone_receive(l, .kind = RAFT_READ_REPLY, .from = 9, .term = 1, .granted = true,
		     .round = lone_to(l, RAFT_READ, 9)->round, .read_index = 2);
	assert_int_equal(l->up.reads[0].index, 2);
	lone_receive(l, .kind = RAFT_TIMEOUT_NOW, .from = 9, .term = 1);
	assert_int_equal(raft_role(&l->r), RAFT_CANDIDATE);
}

static void a_follower_takes_a_configuration_with_its_entry(void **state)
{
	struct raft_config c = lone_config(3, 2, 2);

	(void)state;
	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 3, 1, &c, 1);
	assert_int_equal(l->up.append_last, 4);
	assert_true(l->up.config_changed);
	assert_memory_equal(&l->up.config, &c, sizeof(c));
	assert_role(3, RAFT_LEARNER);
	lone_append_configs(l, 2, 1, 1, 1, 3, 1, &c, 1); /* once more */
	assert_false(l->up.config_changed);
	assert_int_equal(l->r.past_n, 1);
	lone_append_configs(l, 2, 1, 1, 1, 5, 1, &c, 1); /* and with more behind it */
	assert_int_equal(l->up.append_first, 5);
	assert_false(l->up.config_changed);
	assert_int_equal(l->r.past_n, 1);
}

static void a_truncated_configuration_is_in_force_no_more(void **state)
{
	struct raft_config c = lone_config(3, 4, 0), d = lone_config(2, 3, 1);

	(void)state;
	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 3, 1, &c, 1);
	assert_role(4, RAFT_VOTER);
	lone_append(l, 3, 2, 1, 1, 1, 2, 0);
	assert_int_equal(l->up.truncate_from, 2);
	assert_true(l->up.config_changed);
	assert_int_equal(l->up.config.index, 0);
	assert_role(4, 0);
	/* Another leader's takes its place in one step. */
	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 3, 1, &c, 1);
	lone_append_configs(l, 3, 2, 1, 1, 1, 2, &d, 1);
	assert_true(l->up.config_changed);
	assert_int_equal(l->up.config.index, 2);
	assert_role(4, RAFT_LEARNER);
	/* One before the cut stays. */
	lone_append(l, 2, 2, 2, 2, 3, 2, 0);
	lone_append(l, 2, 3, 3, 2, 1, 3, 0);
	lone_append(l, 2, 3, 3, 2, 1, 3, 0);
	assert_role(4, RAFT_LEARNER);
}

static void who_lost_its_vote_by_a_truncated_change_campaigns_again(void **state)
{
	struct raft_config without = {
		.index = 2, .n = 2, .members = {{2, RAFT_VOTER}, {3, RAFT_VOTER}}};

	(void)state;
	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 1, 1, &without, 1);
	lone_append(l, 2, 1, 2, 1, 1, 1, 2);
	lone_wait(l, 300);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER); /* committed: it is out */

	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 1, 1, &without, 1);
	lone_append(l, 3, 2, 1, 1, 2, 2, 0);
	lone_persist(l);
	lone_wait(l, 300);
	assert_int_equal(raft_role(&l->r), RAFT_PRE_CANDIDATE);
}

static void one_append_may_bring_several_configurations(void **state)
{
	struct raft_config c[] = {lone_config(2, 3, 1), lone_config(3, 4, 0), lone_config(5, 4, 1)};

	(void)state;
	follow(3, 1);
	lone_append_configs(l, 2, 1, 1, 1, 4, 1, c, 3);
	assert_int_equal(l->up.config.index, 5);
	assert_role(5, RAFT_LEARNER);
	/* The newest may still go; those before it are committed: another follows them. */
	lone_append(l, 3, 2, 2, 1, 1, 2, 0);
	assert_int_equal(l->up.truncate_from, 0);
	assert_int_equal(raft_last_index(&l->r), 5);
	lone_append(l, 3, 2, 3, 1, 1, 2, 0);
	assert_int_equal(l->up.truncate_from, 4);
	assert_int_equal(l->up.config.index, 3);
}

static void an_append_with_a_configuration_that_cannot_be_is_ignored(void **state)
{
	struct raft_config good = lone_config(2, 3, 0), c;

	(void)state;
	follow(3, 1);
	for (int i = 0; i < 7; i++) {
		c = good;
		switch (i) {
		case 0:
			c.n = 0;
			break;
		case 1:
			c.n = RAFT_PEERS_MAX + 1;
			break;
		case 2:
			c.members[1].id = 1;
			break;
		case 3:
			c.members[1].id = 0;
			break;
		case 4:
			c.members[1].role = 7;
			break;
		case 5:
			c.index = 1; /* not in the message */
			break;
		case 6:
			c.index = 4;
			break;
		}
		lone_append_configs(l, 2, 1, 1, 1, 2, 1, &c, 1);
		assert_int_equal(raft_last_index(&l->r), 1);
	}
	for (unsigned i = 0; i < good.n; i++)
		good.members[i].role = RAFT_LEARNER;
	lone_append_configs(l, 2, 1, 1, 1, 2, 1, &good, 1);
	assert_int_equal(raft_last_index(&l->r), 1);
}

static void recovery_brings_back_every_configuration_of_the_log(void **state)
{
	static const struct raft_run runs[] = {{1, 2}};
	struct raft_config c[] = {lone_config(12, 3, 1), lone_config(14, 4, 0)};
	struct raft_restore from = {
		.hard = {.term = 2},
		.config = lone_config(7, 3, 0),
		.configs = c,
		.configs_n = 2,
		.snapshot_index = 10,
		.snapshot_term = 2,
		.last_index = 20,
		.applied = 12,
		.runs = runs,
		.runs_n = 1,
	};

	(void)state;
	lone_start_from(l, &from);
	assert_role(4, RAFT_VOTER);
	lone_append(l, 2, 3, 13, 2, 1, 3, 0);
	assert_int_equal(l->up.truncate_from, 14);
	assert_role(4, RAFT_LEARNER);
	assert_int_equal(raft_config_at(&l->r, 12)->index, 12);
	assert_int_equal(raft_config_at(&l->r, 11)->index, 7);
}

static void recovery_refuses_configurations_that_cannot_be(void **state)
{
	static const struct raft_run runs[] = {{1, 2}};
	struct raft_run memory[LONE_RUNS_MAX];
	struct raft_options o = {.id = 1,
				 .heartbeat_ms = 50,
				 .election_min_ms = 300,
				 .inflight_messages = 1,
				 .append_entries_max = 1};
	struct raft_config c[2];
	struct raft r;

	(void)state;
	for (int i = 0; i < 6; i++) {
		struct raft_restore from = {
			.hard = {.term = 2},
			.config = lone_config(0, 3, 0),
			.configs = c,
			.configs_n = 2,
			.snapshot_index = 10,
			.snapshot_term = 2,
			.last_index = 20,
			.runs = runs,
			.runs_n = 1,
		};

		c[0] = lone_config(12, 3, 1);
		c[1] = lone_config(14, 4, 0);
		switch (i) {
		case 1:
			from.config.n = 0;
			break;
		case 2:
			from.config.index = 11;
			break;
		case 3:
			c[0].index = 10;
			break;
		case 4:
			c[1].index = 12;
			break;
		case 5:
			c[1].index = 21;
			break;
		}
		assert_int_equal(raft_init(&r, &o, &from, memory, LONE_RUNS_MAX), i == 0);
	}
}

static void a_snapshot_gets_the_configuration_committed_at_its_index(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	lone_lead(l);
	change(RAFT_ADD_LEARNER, 4); /* 2 */
	assert_int_equal(raft_config_at(&l->r, 1)->n, 3);
	assert_null(raft_config_at(&l->r, 2));
	lone_commit(l);
	assert_int_equal(raft_config_at(&l->r, 2)->index, 2);
	assert_int_equal(raft_config_at(&l->r, 2)->n, 4);
	assert_int_equal(raft_config_at(&l->r, 1)->n, 3);
	assert_int_equal(raft_config_at(&l->r, 0)->n, 3);
	for (int i = 0; i < RAFT_CONFIGS_MAX - 2; i++) {
		change(i % 2 ? RAFT_ADD_LEARNER : RAFT_REMOVE, 4); /* 3.. */
		lone_commit(l);
	}
	assert_int_equal(raft_config_at(&l->r, 1)->index, 0);
	change(RAFT_ADD_LEARNER, 5);
	assert_null(raft_config_at(&l->r, 1)); /* one too many to remember it */
	assert_int_equal(raft_config_at(&l->r, 2)->index, 2);
	assert_int_equal(raft_config_at(&l->r, raft_commit(&l->r))->index, raft_commit(&l->r));
}

/* It may have been told of one that was never committed; a snapshot must not carry it. */
static void
a_node_to_be_added_makes_no_snapshot_before_an_entry_brings_a_configuration(void **state)
{
	struct raft_restore from = {.hard = {.term = 1}, .config = lone_config(0, 3, 0)};
	struct raft_config added;

	(void)state;
	for (unsigned i = 0; i < 3; i++)
		from.config.members[i].id = i + 2; /* this node is number 1 */
	lone_start_from(l, &from);
	lone_append(l, 2, 1, 0, 0, 3, 1, 3);
	lone_persist(l);
	assert_int_equal(l->up.commit, 3);
	assert_null(raft_config_at(&l->r, 3));
	added = from.config;
	added.index = 4;
	added.members[added.n++] = (struct raft_member){.id = 1, .role = RAFT_LEARNER};
	lone_append_configs(l, 2, 1, 3, 1, 1, 1, &added, 1);
	lone_append(l, 2, 1, 4, 1, 0, 0, 4);
	lone_persist(l);
	assert_int_equal(raft_config_at(&l->r, 4)->index, 4);
	assert_null(raft_config_at(&l->r, 3)); /* behind it there is still only what it was told */
}

static void a_promoted_learner_campaigns(void **state)
{
	struct raft_config learner = {
		.index = 1,
		.n = 3,
		.members = {{2, RAFT_VOTER}, {3, RAFT_VOTER}, {1, RAFT_LEARNER}}};
	struct raft_config voter = learner;

	(void)state;
	voter.index = 2;
	voter.members[2].role = RAFT_VOTER;
	follow(3, 0);
	lone_append_configs(l, 2, 1, 0, 0, 1, 1, &learner, 1);
	lone_append(l, 2, 1, 1, 1, 0, 0, 1);
	lone_persist(l);
	lone_read(l, 5);
	lone_wait(l, 300);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(l->up.reads_n, 1); /* nobody is there to answer it */
	assert_int_equal(l->up.reads[0].index, 0);
	lone_append_configs(l, 2, 1, 1, 1, 1, 1, &voter, 1);
	assert_int_equal(raft_leader(&l->r), 2);
	lone_wait(l, 300);
	assert_int_equal(raft_role(&l->r), RAFT_PRE_CANDIDATE);
}

static void a_node_that_is_no_member_yet_waits_for_its_leader(void **state)
{
	struct raft_config with = lone_config(1, 2, 1);

	(void)state;
	l->options.id = 0;
	{
		struct raft_restore from = {
			.config = {.n = 2, .members = {{2, RAFT_VOTER}, {3, RAFT_VOTER}}}};

		lone_start_from(l, &from);
	}
	assert_int_equal(l->up.deadline_ms, UINT64_MAX);
	lone_wait(l, 10000);
	assert_int_equal(l->up.messages_n, 0);
	lone_append_configs(l, 2, 4, 0, 0, 1, 4, &with, 1);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_APPEND_REPLY, 2)->match, 1);
	assert_role(1, RAFT_VOTER);
}

static void a_learner_waits_while_a_change_of_others_is_uncommitted(void **state)
{
	struct raft_config c = {.index = 1,
				.n = 3,
				.members = {{2, RAFT_VOTER}, {3, RAFT_VOTER}, {1, RAFT_LEARNER}}};
	struct raft_config d = c;

	(void)state;
	d.index = 2;
	d.members[d.n++] = (struct raft_member){4, RAFT_LEARNER};
	follow(3, 0);
	lone_append_configs(l, 2, 1, 0, 0, 1, 1, &c, 1);
	lone_append_configs(l, 2, 1, 1, 1, 1, 1, &d, 1);
	lone_persist(l);
	lone_wait(l, 300);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_int_equal(l->up.messages_n, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_removed_node_that_does_not_know_it_disturbs_nobody),
		cmocka_unit_test(votes_and_entries_are_those_of_nodes_not_in_the_configuration_too),
		cmocka_unit_test(a_follower_takes_a_configuration_with_its_entry),
		cmocka_unit_test(a_truncated_configuration_is_in_force_no_more),
		cmocka_unit_test(who_lost_its_vote_by_a_truncated_change_campaigns_again),
		cmocka_unit_test(one_append_may_bring_several_configurations),
		cmocka_unit_test(an_append_with_a_configuration_that_cannot_be_is_ignored),
		cmocka_unit_test(recovery_brings_back_every_configuration_of_the_log),
		cmocka_unit_test(recovery_refuses_configurations_that_cannot_be),
		cmocka_unit_test(a_snapshot_gets_the_configuration_committed_at_its_index),
		cmocka_unit_test(
			a_node_to_be_added_makes_no_snapshot_before_an_entry_brings_a_configuration),
		cmocka_unit_test(a_promoted_learner_campaigns),
		cmocka_unit_test(a_node_that_is_no_member_yet_waits_for_its_leader),
		cmocka_unit_test(a_learner_waits_while_a_change_of_others_is_uncommitted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
