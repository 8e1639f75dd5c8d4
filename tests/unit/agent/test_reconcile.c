/* From what is wanted of the members to the next change of a group. */
#include "agent/consensus/reconcile.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define SELF 1

/* "vlx-": of node 1, 2, 3 …: voter, learner, removed, never heard of; r: replica. */
static size_t wanted(const char *roles, struct member_row *rows)
{
	size_t n = 0;

	for (unsigned i = 0; roles[i]; i++) {
		if (roles[i] == '-')
			continue;
		memset(&rows[n], 0, sizeof rows[n]);
		rows[n].id = i + 1;
		rows[n++].role = roles[i] == 'v'   ? MEMBER_VOTER
				 : roles[i] == 'l' ? MEMBER_LEARNER
				 : roles[i] == 'r' ? MEMBER_REPLICA
						   : MEMBER_REMOVED;
	}
	return n;
}

static void as_is(const char *roles, struct core_view *v)
{
	memset(v, 0, sizeof *v);
	v->role = RAFT_LEADER;
	v->ready = true;
	v->last_index = 100000;
	v->commit = 100000;
	v->config_index = 90000;
	v->entry_bytes = 100;
	for (unsigned i = 0; roles[i]; i++) {
		if (roles[i] == '-')
			continue;
		v->members[v->members_n] = i + 1;
		v->match[v->members_n] = 100000;
		v->roles[v->members_n++] = roles[i] == 'v' ? RAFT_VOTER : RAFT_LEARNER;
	}
}

static struct reconcile_step step(const struct core_view *v, const char *roles)
{
	struct member_row rows[16];
	struct reconcile_step s;

	reconcile_next(v, SELF, rows, wanted(roles, rows), &s);
	return s;
}

#define CHANGES(is, want, how, whom)                         \
	do {                                                 \
		struct core_view v_;                         \
		as_is(is, &v_);                              \
		struct reconcile_step s_ = step(&v_, want);  \
		assert_int_equal(s_.kind, RECONCILE_CHANGE); \
		assert_int_equal(s_.change, how);            \
		assert_int_equal(s_.id, whom);               \
	} while (0)

static void one_server_at_a_time_towards_what_is_wanted(void **state)
{
	struct core_view v;

	(void)state;
	as_is("vvv", &v);
	assert_int_equal(step(&v, "vvv").kind, RECONCILE_NOTHING);
	CHANGES("vvv", "vvvv", RAFT_ADD_LEARNER, 4);
	CHANGES("vvv", "vvvl", RAFT_ADD_LEARNER, 4);
	CHANGES("vvvl", "vvvv", RAFT_PROMOTE, 4);
	as_is("vvvl", &v);
	assert_int_equal(step(&v, "vvvl").kind, RECONCILE_NOTHING);
	CHANGES("vvvv", "vvvl", RAFT_DEMOTE, 4);
	CHANGES("vvvv", "vvvx", RAFT_REMOVE, 4);
	CHANGES("vvvl", "vvvx", RAFT_REMOVE, 4);
	CHANGES("vvvv", "vvvr", RAFT_REMOVE, 4);
	/* This node has not heard of it yet: others have, who took it in. */
	as_is("vvvv", &v);
	assert_int_equal(step(&v, "vvv-").kind, RECONCILE_NOTHING);
	as_is("vvvl", &v);
	assert_int_equal(step(&v, "vvv-").kind, RECONCILE_NOTHING);
}

static void nothing_happens_while_a_change_is_not_committed(void **state)
{
	struct core_view v;

	(void)state;
	as_is("vvv", &v);
	v.config_index = v.commit + 1;
	assert_int_equal(step(&v, "vvvv").kind, RECONCILE_NOTHING);
}

static void a_replacement_comes_before_who_is_replaced_goes(void **state)
{
	struct core_view v;

	(void)state;
	CHANGES("vvv", "vvxv", RAFT_ADD_LEARNER, 4);
	as_is("vvvl", &v);
	v.match[3] = 10; /* far behind */
	assert_int_equal(step(&v, "vvxv").kind, RECONCILE_NOTHING);
	CHANGES("vvvl", "vvxv", RAFT_PROMOTE, 4);
	CHANGES("vvvv", "vvxv", RAFT_REMOVE, 3);
}

static void a_learner_is_promoted_when_it_is_close_in_entries_and_bytes(void **state)
{
	struct core_view v;

	(void)state;
	as_is("vvvl", &v);
	v.match[3] = v.last_index - RECONCILE_CLOSE_ENTRIES;
	assert_int_equal(step(&v, "vvvv").change, RAFT_PROMOTE);
	assert_int_equal(step(&v, "vvvv").close_entries, RECONCILE_CLOSE_ENTRIES);
	v.match[3]--;
	assert_int_equal(step(&v, "vvvv").kind, RECONCILE_NOTHING);
	/* A thousand entries of a megabyte are not close; a few are, whatever their size. */
	v.match[3] = v.last_index - 500;
	v.entry_bytes = 1 << 20;
	assert_int_equal(step(&v, "vvvv").kind, RECONCILE_NOTHING);
	v.match[3] = v.last_index - 16;
	assert_int_equal(step(&v, "vvvv").change, RAFT_PROMOTE);
	/* Nothing was heard of it yet. */
	as_is("vvvl", &v);
	v.last_index = v.commit = v.config_index = 5;
	v.match[3] = 0;
	assert_int_equal(step(&v, "vvvv").kind, RECONCILE_NOTHING);
}

static void a_leader_that_is_to_go_hands_over_to_the_best_that_stays(void **state)
{
	struct core_view v;
	struct reconcile_step s;

	(void)state;
	as_is("vvvv", &v);
	v.match[1] = 99999;
	v.match[2] = 99990;
	s = step(&v, "xvvx");
	/* Node 4 goes as well: not to it, though it has the most. */
	assert_int_equal(s.kind, RECONCILE_HAND_OVER);
	assert_int_equal(s.id, 2);
	as_is("vvv", &v);
	assert_int_equal(step(&v, "lvv").kind, RECONCILE_HAND_OVER);
	/* Nobody is there to take it. */
	as_is("v", &v);
	assert_int_equal(step(&v, "x").kind, RECONCILE_NOTHING);
}

static bool is_even(void *ctx, uint32_t id)
{
	(void)ctx;
	return id % 2 == 0;
}

/* In a cluster at rest all hold the same, those that died just now too. */
static void nothing_is_given_to_who_is_not_there(void **state)
{
	struct core_view v;
	struct reconcile_step s;

	(void)state;
	as_is("vvv", &v);
	reconcile_leave_absent(&v, SELF, is_even, NULL);
	assert_int_equal(v.match[0], 100000);
	s = step(&v, "xvv");
	assert_int_equal(s.kind, RECONCILE_HAND_OVER);
	assert_int_equal(s.id, 2);
	as_is("v-v", &v);
	reconcile_leave_absent(&v, SELF, is_even, NULL);
	assert_int_equal(step(&v, "x-v").kind, RECONCILE_NOTHING);
	as_is("vvl", &v);
	reconcile_leave_absent(&v, SELF, is_even, NULL);
	assert_int_equal(step(&v, "vvv").kind, RECONCILE_NOTHING);
}

static void settled_is_as_wanted_and_committed(void **state)
{
	struct member_row rows[16];
	struct core_view v;
	size_t n = wanted("vvxv", rows);
	raft_id other;

	(void)state;
	as_is("vv-v", &v);
	assert_true(reconcile_settled(&v, rows, n, 0, &other));
	v.config_index = v.commit + 1;
	assert_false(reconcile_settled(&v, rows, n, 0, &other));
	assert_int_equal(other, 0);
	as_is("vvv-", &v);
	assert_false(reconcile_settled(&v, rows, n, 0, &other));
	as_is("vv-l", &v);
	assert_false(reconcile_settled(&v, rows, n, 0, &other));
	assert_int_equal(other, 4);
	assert_true(reconcile_settled(&v, rows, n, 4, &other));
	as_is("vvvv", &v);
	assert_false(reconcile_settled(&v, rows, n, 4, &other));
	assert_int_equal(other, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_server_at_a_time_towards_what_is_wanted),
		cmocka_unit_test(nothing_happens_while_a_change_is_not_committed),
		cmocka_unit_test(a_replacement_comes_before_who_is_replaced_goes),
		cmocka_unit_test(a_learner_is_promoted_when_it_is_close_in_entries_and_bytes),
		cmocka_unit_test(a_leader_that_is_to_go_hands_over_to_the_best_that_stays),
		cmocka_unit_test(nothing_is_given_to_who_is_not_there),
		cmocka_unit_test(settled_is_as_wanted_and_committed),
	};
	return cmocka_run_group_tests_name("reconcile", tests, NULL, NULL);
}
