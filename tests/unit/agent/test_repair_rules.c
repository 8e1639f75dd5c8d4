/* When a node may give up its data. */
#include "agent/startup/repair_rules.h"

#include "agent/base/conditions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

static json_t *statuses[4];
static struct repair_scene scene;

/* This node is n5 of five voters. n1 leads both groups. */
static int set_up(void **state)
{
	static const char *const names[] = {"n1", "n2", "n3", "n4"};

	(void)state;
	scene = (struct repair_scene){.groups_n = 2, .voters_n = 5, .others_n = 4};
	for (unsigned i = 0; i < 4; i++) {
		json_t *group = json_pack("{s:s,s:i,s:i,s:i}", "role", i ? "follower" : "leader",
					  "term", 7, "leader_id", 1, "last_index", 100);
		statuses[i] = json_pack("{s:f,s:[],s:[o,o]}", "uptime_s", 60.0, "problems",
					"groups", group, json_deep_copy(group));
		scene.others[i] = (struct repair_other){i + 1, names[i], true, statuses[i]};
	}
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 4; i++)
		json_decref(statuses[i]);
	return 0;
}

static void set_in_group(unsigned other, size_t group, const char *key, int value)
{
	json_object_set_new(json_array_get(json_object_get(statuses[other], "groups"), group), key,
			    json_integer(value));
}

static void is_allowed(enum repair_check check)
{
	struct err e;

	if (repair_rules_judge(&scene, check, &e) < 0)
		fail_msg("refused: %s", e.text);
}

static void is_refused(int code, const char *text)
{
	struct err e;

	assert_int_equal(repair_rules_judge(&scene, REPAIR_NOW, &e), code);
	assert_string_equal(e.text, text);
}

static void every_voter_must_answer_even_if_a_majority_has(void **state)
{
	(void)state;
	is_allowed(REPAIR_NOW);
	scene.others[3].status = NULL;
	is_refused(ERR_BUSY, "n4 does not respond");
	is_allowed(REPAIR_POSSIBLE);
	scene.others[3].is_voter = false;
	scene.voters_n = 4;
	is_allowed(REPAIR_NOW);
}

static void no_other_voter_may_doubt_its_data(void **state)
{
	static const enum problem_kind kinds[] = {PROBLEM_EMPTIED, PROBLEM_LOG_DAMAGED,
						  PROBLEM_DIVERGED, PROBLEM_SUSPECT};
	char text[100];

	(void)state;
	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
		const char *kind = condition_rows[kinds[i]].name;
		json_object_set_new(statuses[2], "problems", json_pack("[{s:s}]", "kind", kind));
		snprintf(text, sizeof text, "n3 reports the problem '%s'", kind);
		is_refused(ERR_BUSY, text);
	}
	json_object_set_new(statuses[2], "problems", json_pack("[{s:s}]", "kind", "disk_failing"));
	is_allowed(REPAIR_NOW);
	set_in_group(2, 0, "last_index", 0);
	is_refused(ERR_BUSY, "n3 does not have this cluster's data");
	json_object_set_new(statuses[1], "uptime_s", json_real(0.5));
	is_refused(ERR_BUSY, "n2 is starting");
	scene.incarnation = 12345;
	is_refused(ERR_BUSY, "n1 does not have this cluster's data");
}

static void a_majority_without_this_node_must_follow_one_leader(void **state)
{
	(void)state;
	set_in_group(3, 1, "leader_id", 5);
	is_allowed(REPAIR_NOW);
	set_in_group(2, 1, "term", 8);
	is_refused(ERR_BUSY, "group 1 has no leader among the other voters");
	is_allowed(REPAIR_AFTER_HANDOVER);
}

static void one_or_two_voters_are_too_few(void **state)
{
	(void)state;
	scene.voters_n = 2;
	scene.others_n = 1;
	is_refused(ERR_REFUSED, "the other voters alone are not a majority");
	scene.voters_n = 1;
	scene.others[0].is_voter = false;
	is_refused(ERR_NOT_FOUND, "there is no other voter");
}

static void a_replica_needs_one_source(void **state)
{
	(void)state;
	scene.is_replica = true;
	scene.voters_n = 4;
	scene.others[0].status = scene.others[1].status = scene.others[3].status = NULL;
	is_allowed(REPAIR_NOW);
	scene.others[2].status = NULL;
	is_refused(ERR_BUSY, "no member can serve as a source: n4 does not respond");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_voter_must_answer_even_if_a_majority_has),
		TEST(no_other_voter_may_doubt_its_data),
		TEST(a_majority_without_this_node_must_follow_one_leader),
		TEST(one_or_two_voters_are_too_few),
		TEST(a_replica_needs_one_source),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
