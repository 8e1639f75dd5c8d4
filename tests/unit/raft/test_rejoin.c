/* A node whose data was emptied takes part again only when that is safe. */
#include "agent/consensus/rejoin.h"
#include "common/proto/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

static struct agent_conf conf;
static struct member_list *members;

static int make_conf(void **state)
{
	(void)state;
	memset(&conf, 0, sizeof conf);
	snprintf(conf.data, sizeof conf.data, "/tmp/drover-rejoin-XXXXXX");
	conf.id = 2;
	conf.peers_n = 3;
	for (uint32_t i = 0; i < 3; i++) {
		conf.peers[i].id = i + 1;
		snprintf(conf.peers[i].name, sizeof conf.peers[i].name, "n%u", i + 1);
	}
	return mkdtemp(conf.data) ? 0 : -1;
}

static int remove_conf(void **state)
{
	char command[CONF_PATH_MAX + 16];

	(void)state;
	member_list_free(members);
	members = NULL;
	snprintf(command, sizeof command, "rm -rf %s", conf.data);
	return system(command);
}

static bool there(const char *name)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/%s", conf.data, name);
	return access(path, F_OK) == 0;
}

static void touch(const char *name)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/%s", conf.data, name);
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	fclose(f);
}

static int begin(struct rejoin *r, bool empty, bool blank, struct err *e)
{
	member_list_free(members);
	assert_int_equal(member_list_new(&members, &conf, e), 0);
	return rejoin_init(r, &conf, disk_real(), members, 2, empty, blank, e);
}

static bool tell(struct rejoin *r, uint32_t peer, uint64_t a, uint64_t b)
{
	struct buf terms;

	buf_init(&terms, 64);
	wire_varint(&terms, 2);
	wire_varint(&terms, a);
	wire_varint(&terms, b);
	bool all = rejoin_receive_terms(r, peer, buf_slice(&terms));
	buf_done(&terms);
	return all;
}

static void an_emptied_node_waits_until_every_other_voter_told_its_terms(void **state)
{
	struct rejoin r;
	struct err e;
	char why[512];

	(void)state;
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_true(r.asking);
	assert_true(r.abstaining);
	assert_true(there("rejoining"));
	assert_false(tell(&r, 1, 4, 9));
	rejoin_why(&r, why, sizeof why);
	assert_string_equal(why, "waiting for n3 to respond before rejoining");
	assert_false(tell(&r, 1, 4, 9));
	assert_false(tell(&r, 77, 4, 9));
	assert_true(tell(&r, 3, 5, 8));
	assert_int_equal(r.terms[0], 5);
	assert_int_equal(r.terms[1], 9);
	assert_int_equal(rejoin_done(&r, &e), 0);
	assert_false(there("rejoining"));
}

/* Two of five lost at once would otherwise wait for each other for ever. */
static void who_has_lost_its_data_too_is_not_waited_for_while_a_majority_tells(void **state)
{
	struct rejoin r;
	struct err e;
	char why[512];

	(void)state;
	conf.peers_n = 5;
	for (uint32_t i = 3; i < 5; i++)
		conf.peers[i].id = i + 1;
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(rejoin_receive_terms(&r, 1, slice_of("\0", 1)));
	assert_false(tell(&r, 3, 1, 1));
	assert_false(tell(&r, 4, 1, 1));
	assert_true(tell(&r, 5, 7, 1));
	assert_int_equal(r.terms[0], 7);
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(rejoin_receive_terms(&r, 1, slice_of("\0", 1)));
	assert_false(rejoin_receive_terms(&r, 3, slice_of("\0", 1)));
	assert_false(tell(&r, 4, 1, 1));
	/* Three of five are lost: the other two alone cannot say what was promised. */
	assert_false(tell(&r, 5, 7, 1));
	rejoin_why(&r, why, sizeof why);
	assert_non_null(
		strstr(why, "so was that of n1, n3, and the remaining voters are not a majority"));
	/* One of them comes back with its terms. */
	assert_true(tell(&r, 3, 7, 1));
}

static void a_node_that_died_before_all_its_terms_were_durable_asks_again(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	touch("rejoining");
	assert_int_equal(begin(&r, false, true, &e), 0);
	assert_true(r.asking);
}

static void garbage_for_terms_counts_as_no_answer(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(rejoin_receive_terms(&r, 1, slice_str("")));
	assert_int_equal(r.answers_n, 0);
	assert_false(rejoin_receive_terms(&r, 1, slice_str("\x02\x01")));
	assert_false(rejoin_receive_terms(&r, 1, slice_str("\x03\x01\x01\x01")));
	assert_int_equal(r.answers_n, 0);
}

static void a_founding_member_takes_part_at_once(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	touch("founding");
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(r.asking);
	assert_false(r.abstaining);
	assert_int_equal(rejoin_founded(&r, &e), 0);
	assert_false(there("founding"));
	assert_int_equal(rejoin_founded(&r, &e), 0);
}

static void a_node_killed_while_catching_up_goes_on_abstaining(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	touch("rejoining");
	assert_int_equal(begin(&r, false, false, &e), 0);
	assert_false(r.asking);
	assert_true(r.abstaining);
}

static void a_node_that_is_being_added_has_promised_nothing(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	touch("joining");
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(r.asking);
	assert_false(r.abstaining);
	assert_int_equal(rejoin_founded(&r, &e), 0);
	assert_false(there("joining"));
	/* The same directory, emptied later: now it may have. */
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_true(r.asking);
}

/* agent.ini says 1, 2, 3; since then 1 was replaced by 4. */
static void the_voters_of_today_are_asked_not_those_of_agent_ini(void **state)
{
	struct member_row rows[4] = {{.id = 1, .role = MEMBER_REMOVED, .key = {1}},
				     {.id = 2, .key = {2}},
				     {.id = 3, .key = {3}},
				     {.id = 4, .key = {4}}};
	struct member_list *theirs;
	struct rejoin r;
	struct buf b;
	struct err e;
	char why[512];

	(void)state;
	for (unsigned i = 0; i < 4; i++)
		snprintf(rows[i].name, sizeof rows[i].name, "n%u", i + 1);
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_int_equal(member_list_new(&theirs, &conf, &e), 0);
	assert_int_equal(member_list_set(theirs, rows, 4, NULL, 0, 57, NULL, &e), 0);
	buf_init(&b, 4096);
	wire_varint(&b, 2);
	wire_varint(&b, 5);
	wire_varint(&b, 5);
	member_list_put(&b, theirs);
	assert_false(rejoin_receive_terms(&r, 3, buf_slice(&b)));
	rejoin_why(&r, why, sizeof why);
	assert_string_equal(why, "waiting for n4 to respond before rejoining");
	assert_true(tell(&r, 4, 7, 5));
	assert_int_equal(r.terms[0], 7);
	assert_true(member_list_is_kept(members));
	buf_done(&b);
	member_list_free(theirs);
}

static bool tell_with_voters(struct rejoin *r, uint32_t peer, struct member_list *theirs,
			     const struct core_view *views)
{
	struct buf b;

	buf_init(&b, 4096);
	wire_varint(&b, 2);
	wire_varint(&b, 5);
	wire_varint(&b, 5);
	member_list_put(&b, theirs);
	rejoin_put_voters(&b, views, 2);
	bool all = rejoin_receive_terms(r, peer, buf_slice(&b));
	buf_done(&b);
	return all;
}

/* The list of members is ahead of the groups: who may still lead one may have been promised
 * something in it. */
static void a_removed_voter_is_waited_for_until_every_group_has_let_it_go(void **state)
{
	struct member_row rows[3] = {{.id = 1, .name = "n1", .role = MEMBER_REMOVED, .key = {1}},
				     {.id = 2, .name = "n2", .key = {2}},
				     {.id = 3, .name = "n3", .key = {3}}};
	struct core_view views[2] = {
		{.members_n = 2, .members = {2, 3}, .roles = {RAFT_VOTER, RAFT_VOTER}},
		{.members_n = 4,
		 .members = {1, 2, 3, 9},
		 .roles = {RAFT_VOTER, RAFT_VOTER, RAFT_VOTER, RAFT_LEARNER}}};
	struct member_list *theirs;
	struct rejoin r;
	struct err e;
	char why[512];

	(void)state;
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_int_equal(member_list_new(&theirs, &conf, &e), 0);
	assert_int_equal(member_list_set(theirs, rows, 3, NULL, 0, 57, NULL, &e), 0);
	assert_false(tell_with_voters(&r, 3, theirs, views));
	rejoin_why(&r, why, sizeof why);
	assert_string_equal(why, "waiting for n1 to respond before rejoining");
	assert_true(rejoin_awaits(&r, 1));
	assert_false(rejoin_awaits(&r, 9));
	/* Its removal is in the log there, but perhaps of no majority. */
	views[1] = (struct core_view){.members_n = 2,
				      .members = {2, 3},
				      .roles = {RAFT_VOTER, RAFT_VOTER},
				      .before_n = 3,
				      .before = {1, 2, 3}};
	assert_false(tell_with_voters(&r, 3, theirs, views));
	/* Let go for good, or it answers. */
	struct rejoin other = r;
	assert_true(tell(&other, 1, 9, 5));
	assert_int_equal(other.terms[0], 9);
	views[1].before_n = 0;
	assert_true(tell_with_voters(&r, 3, theirs, views));
	assert_false(rejoin_awaits(&r, 1));
	member_list_free(theirs);
}

static void a_cluster_of_one_needs_nobody(void **state)
{
	struct rejoin r;
	struct err e;

	(void)state;
	conf.peers_n = 1;
	conf.peers[0].id = conf.id;
	assert_int_equal(begin(&r, true, true, &e), 0);
	assert_false(r.asking);
	assert_false(r.abstaining);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, make_conf, remove_conf)
	const struct CMUnitTest tests[] = {
		T(an_emptied_node_waits_until_every_other_voter_told_its_terms),
		T(who_has_lost_its_data_too_is_not_waited_for_while_a_majority_tells),
		T(a_node_that_died_before_all_its_terms_were_durable_asks_again),
		T(garbage_for_terms_counts_as_no_answer),
		T(a_founding_member_takes_part_at_once),
		T(a_node_killed_while_catching_up_goes_on_abstaining),
		T(a_node_that_is_being_added_has_promised_nothing),
		T(the_voters_of_today_are_asked_not_those_of_agent_ini),
		T(a_removed_voter_is_waited_for_until_every_group_has_let_it_go),
		T(a_cluster_of_one_needs_nobody),
	};
	return cmocka_run_group_tests_name("rejoin", tests, NULL, NULL);
}
