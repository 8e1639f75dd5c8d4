/* The leader lease: what a leader relies on, and what a voter promises. */
#include "tests/unit/kits/raft_lone.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#define LEASE_MS 1000  /* longer than the election timeout */
#define UNTIL_MS 77000 /* on another node's clock */

static struct lone lone, *const l = &lone;

/* --- leaders --- */

/* Returns the heartbeat to node 2. */
static struct raft_message heartbeat(void)
{
	lone_wait(l, 50);
	return *lone_to(l, RAFT_APPEND, 2);
}

static void grant(raft_id from, struct raft_message request)
{
	lone_receive(l, .kind = RAFT_APPEND_REPLY, .from = from, .term = request.term,
		     .granted = true, .round = request.round,
		     .lease_until_ms = request.lease_until_ms);
}

static struct raft_message lead(unsigned voters, unsigned learners)
{
	lone_start(l, voters, learners);
	lone_lead(l);
	raft_set_lease(&l->r, LEASE_MS);
	l->suspended_ms = 5000;
	return heartbeat();
}

static uint64_t until_ms(void)
{
	return raft_lease_until_ms(&l->r);
}

static void a_lease_counts_from_sending_and_needs_a_majority_of_voters(void **state)
{
	struct raft_message request = lead(5, 1);
	uint64_t sent_ms = l->now_ms + l->suspended_ms;

	(void)state;
	heartbeat();
	grant(2, request);
	grant(6, request);
	assert_int_equal(until_ms(), 0);
	grant(3, request);
	assert_int_equal(until_ms(), sent_ms + 800);
	raft_set_lease(&l->r, 0);
	assert_int_equal(until_ms(), 0);
	request = heartbeat();
	assert_int_equal(request.lease_ms + request.lease_until_ms, 0);
}

static void a_grant_of_more_than_was_requested_is_ignored(void **state)
{
	struct raft_message request = lead(3, 0);

	(void)state;
	request.lease_until_ms++;
	grant(2, request);
	assert_int_equal(until_ms(), 0);
}

static void a_new_leader_has_no_lease_before_its_first_commit(void **state)
{
	(void)state;
	lone_start(l, 3, 0);
	raft_set_lease(&l->r, LEASE_MS);
	lone_win(l);
	grant(2, heartbeat());
	assert_int_equal(until_ms(), 0);
}

static void only_new_grants_count_after_a_failed_transfer(void **state)
{
	struct raft_message request = lead(3, 0);

	(void)state;
	grant(2, request);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_TRANSFER, .peer = 3});
	assert_int_equal(lone_to(l, RAFT_TIMEOUT_NOW, 3)->lease_until_ms, request.lease_until_ms);
	while (l->r.transfer_to) {
		assert_int_equal(until_ms(), 0);
		heartbeat();
		grant(3, request);
	}
	assert_int_equal(until_ms(), 0);
	grant(2, heartbeat());
	assert_true(until_ms() > request.lease_until_ms);
}

static void only_new_grants_count_after_a_membership_change(void **state)
{
	(void)state;
	grant(2, lead(3, 0));
	lone_change(l, RAFT_REMOVE, 3);
	assert_int_equal(raft_lease_obstacle(&l->r), RAFT_LEASE_CHANGING);
	assert_int_equal(until_ms(), 0);
	lone_commit(l);
	assert_int_equal(until_ms(), 0);
	grant(2, heartbeat());
	assert_int_not_equal(until_ms(), 0);
}

static void the_grants_of_a_lost_disk_do_not_count(void **state)
{
	struct raft_message request = lead(3, 0);

	(void)state;
	grant(2, request);
	lone_receive(l, .kind = RAFT_READ, .from = 2, .term = 1, .round = 9, .read_index = 9);
	assert_int_equal(until_ms(), 0);
	grant(2, request);
	assert_int_equal(until_ms(), 0);
}

/* --- voters --- */

/* Returns what is granted to node 2. */
static uint64_t ask(uint32_t lease_ms, uint64_t lease_until_ms)
{
	lone_receive(l, .kind = RAFT_APPEND, .from = 2, .term = 1, .round = 1, .lease_ms = lease_ms,
		     .lease_until_ms = lease_until_ms);
	return lone_to(l, RAFT_APPEND_REPLY, 2)->lease_until_ms;
}

static void restart(uint32_t promise_ms)
{
	lone_start_from(l, &(struct raft_restore){.config = lone_config(0, 3, 0),
						  .hard.term = 1,
						  .promise_ms = promise_ms});
}

static void promise(void)
{
	restart(0);
	ask(LEASE_MS, UNTIL_MS);
	lone_persist(l);
	assert_int_equal(ask(LEASE_MS, UNTIL_MS), UNTIL_MS);
}

static bool votes(uint64_t term, bool transfer, uint64_t given_up_ms)
{
	lone_receive(l, .kind = RAFT_VOTE, .from = 3, .term = term, .transfer = transfer,
		     .lease_until_ms = given_up_ms);
	return l->r.hard.vote == 3;
}

static void assert_bound_for_the_lease(void)
{
	lone_wait(l, LEASE_MS);
	lone_receive(l, .kind = RAFT_PRE_VOTE, .from = 3, .term = 9);
	assert_int_equal(l->up.messages_n, 0);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	assert_false(votes(2, false, 0));
	lone_wait(l, 1);
	assert_int_equal(raft_role(&l->r), RAFT_PRE_CANDIDATE);
	assert_true(votes(2, false, 0));
}

static void nothing_is_granted_before_its_length_is_durable(void **state)
{
	(void)state;
	promise();
	assert_int_equal(l->up.persist_id, 0);
	assert_int_equal(ask(2 * LEASE_MS, UNTIL_MS + 1), UNTIL_MS);
	assert_int_equal(l->up.promise_ms, 2 * LEASE_MS);
	lone_step(l, (struct raft_event){.kind = RAFT_EV_PERSISTED,
					 .persist_id = l->up.persist_id - 1});
	assert_int_equal(ask(2 * LEASE_MS, UNTIL_MS + 1), UNTIL_MS);
	lone_persist(l);
	assert_int_equal(ask(2 * LEASE_MS, UNTIL_MS + 1), UNTIL_MS + 1);
}

static void a_promise_outlasts_a_broken_link_and_a_new_term(void **state)
{
	(void)state;
	promise();
	lone_unreachable(l, 2);
	lone_receive(l, .kind = RAFT_VOTE_REPLY, .from = 3, .term = 2);
	assert_bound_for_the_lease();
}

static void a_restart_waits_only_for_a_recorded_promise(void **state)
{
	(void)state;
	restart(LEASE_MS);
	assert_false(votes(2, true, UNTIL_MS));
	assert_bound_for_the_lease();
	restart(0);
	assert_true(votes(2, false, 0));
}

static void a_promise_and_its_record_outlast_the_option(void **state)
{
	(void)state;
	promise();
	ask(100, UNTIL_MS + 1);
	ask(0, 0);
	assert_int_equal(l->up.promise_ms, LEASE_MS);
	assert_bound_for_the_lease();
	promise();
	l->now_ms += LEASE_MS + 1;
	ask(0, 0);
	assert_true(l->up.promise_changed);
	assert_int_equal(l->up.promise_ms, 0);
	assert_int_equal(ask(LEASE_MS, UNTIL_MS + 1), UNTIL_MS);
}

static void a_transfer_releases_only_what_was_given_up(void **state)
{
	(void)state;
	promise();
	assert_false(votes(1, true, UNTIL_MS));
	assert_false(votes(2, true, UNTIL_MS - 1));
	assert_true(votes(2, true, UNTIL_MS));
	promise();
	assert_true(votes(3, true, 0)); /* term 2 had a leader */
	promise();
	lone_receive(l, .kind = RAFT_TIMEOUT_NOW, .from = 2, .term = 1,
		     .lease_until_ms = UNTIL_MS - 1);
	assert_int_equal(raft_role(&l->r), RAFT_FOLLOWER);
	lone_receive(l, .kind = RAFT_TIMEOUT_NOW, .from = 2, .term = 1, .lease_until_ms = UNTIL_MS);
	lone_persist(l);
	assert_int_equal(lone_to(l, RAFT_VOTE, 3)->lease_until_ms, UNTIL_MS);
}

static void a_request_for_too_long_is_ignored(void **state)
{
	(void)state;
	restart(0);
	lone_receive(l, .kind = RAFT_APPEND, .from = 2, .term = 1,
		     .lease_ms = RAFT_LEASE_MS_MAX + 1);
	assert_int_equal(raft_leader(&l->r), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lease_counts_from_sending_and_needs_a_majority_of_voters),
		cmocka_unit_test(a_grant_of_more_than_was_requested_is_ignored),
		cmocka_unit_test(a_new_leader_has_no_lease_before_its_first_commit),
		cmocka_unit_test(only_new_grants_count_after_a_failed_transfer),
		cmocka_unit_test(only_new_grants_count_after_a_membership_change),
		cmocka_unit_test(the_grants_of_a_lost_disk_do_not_count),
		cmocka_unit_test(nothing_is_granted_before_its_length_is_durable),
		cmocka_unit_test(a_promise_outlasts_a_broken_link_and_a_new_term),
		cmocka_unit_test(a_restart_waits_only_for_a_recorded_promise),
		cmocka_unit_test(a_promise_and_its_record_outlast_the_option),
		cmocka_unit_test(a_transfer_releases_only_what_was_given_up),
		cmocka_unit_test(a_request_for_too_long_is_ignored),
	};
	return cmocka_run_group_tests_name("raft_lease", tests, NULL, NULL);
}
