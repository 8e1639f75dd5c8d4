#include "console/watch/ui/views/partition_plan.h"
#include "tests/unit/kits/model_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

struct rig {
	struct model *m;
	struct model_kit k;
	struct partition_plan plan;
};

static void begin(struct rig *rig, unsigned nodes)
{
	memset(rig, 0, sizeof *rig);
	rig->m = model_new();
	model_kit_begin(&rig->k, rig->m, nodes, 1);
	rig->k.writes_per_s = 0;
	model_kit_run(&rig->k, 1000);
	rig->plan.for_s = 30;
}

static void will_run(const struct rig *rig, const char *wanted)
{
	char line[PLAN_TEXT_MAX];

	plan_command(&rig->plan, rig->m, line, sizeof line);
	assert_string_equal(line, wanted);
}

/* wanted: a line for each that is told. */
static void tells(const struct rig *rig, const char *wanted)
{
	struct plan_line lines[PLAN_LINES_MAX];
	size_t n = plan_tell(&rig->plan, rig->m, lines);
	char all[PLAN_LINES_MAX * PLAN_TEXT_MAX] = "";

	for (size_t i = 0; i < n; i++) {
		strcat(all, lines[i].text);
		strcat(all, "\n");
	}
	assert_string_equal(all, wanted);
}

static void of_three_nodes_the_two_together_keep_the_quorum(void **state)
{
	struct rig rig;

	(void)state;
	begin(&rig, 3);
	plan_split(&rig.plan, rig.m, 1);
	will_run(&rig, "partition 1/2,3 --for 30s");
	tells(&rig, "A: 1 of 3 voters, refuses writes\n"
		    "B: 2 of 3 voters, keeps the quorum\n"
		    "n1 leads now: writes are refused until n2 or n3 leads\n");
	/* The leader stays with the majority. */
	plan_split(&rig.plan, rig.m, 4);
	tells(&rig, "A: 1 of 3 voters, refuses writes\n"
		    "B: 2 of 3 voters, keeps the quorum\n");
	model_free(rig.m);
}

static void five_nodes_on_three_sides_may_have_no_quorum(void **state)
{
	struct rig rig;

	(void)state;
	begin(&rig, 5);
	plan_halve(&rig.plan, rig.m);
	will_run(&rig, "partition 1,2/3,4,5 --for 30s");
	tells(&rig, "A: 2 of 5 voters, refuses writes\n"
		    "B: 3 of 5 voters, keeps the quorum\n"
		    "n1 leads now: writes are refused until n3 or n4 or n5 leads\n");
	rig.plan.sides[4] = 2;
	will_run(&rig, "partition 1,2/3,4/5 --for 30s");
	tells(&rig, "A: 2 of 5 voters, refuses writes\n"
		    "B: 2 of 5 voters, refuses writes\n"
		    "C: 1 of 5 voters, refuses writes\n"
		    "no quorum anywhere: nothing can be written for 30 s\n"
		    "n1 leads now: writes are refused for 30 s\n");
	model_free(rig.m);
}

static void nodes_that_are_down_make_no_majority(void **state)
{
	struct rig rig;

	(void)state;
	begin(&rig, 3);
	model_kit_kill(&rig.k, 3);
	plan_split(&rig.plan, rig.m, 1);
	tells(&rig, "A: 1 of 3 voters, refuses writes\n"
		    "B: 2 of 3 voters (1 not up), refuses writes\n"
		    "no quorum anywhere: nothing can be written for 30 s\n"
		    "n1 leads now: writes are refused for 30 s\n");
	model_free(rig.m);
}

static void other_shapes_are_the_command_s(void **state)
{
	struct rig rig;
	uint64_t lost[CONF_NODES_MAX];

	(void)state;
	begin(&rig, 5);
	rig.plan.shape = PLAN_RING;
	will_run(&rig, "partition ring --for 30s");
	tells(&rig, "connected to a majority: n1, n2, n3, n4, n5\n");
	rig.plan.shape = PLAN_BRIDGE;
	rig.plan.bridge = 2;
	will_run(&rig, "partition bridge 3 --for 30s");
	plan_lost(&rig.plan, rig.m, lost);
	assert_int_equal(lost[2], 0);
	plan_split(&rig.plan, rig.m, 1);
	rig.plan.shape = PLAN_ONE_WAY;
	will_run(&rig, "partition --one-way 1:2,3,4,5 --for 30s");
	plan_lost(&rig.plan, rig.m, lost);
	assert_int_equal(lost[0], 0x1e);
	assert_int_equal(lost[1], 0);
	model_free(rig.m);
}

static void what_cuts_nothing_is_no_command(void **state)
{
	struct rig rig;

	(void)state;
	begin(&rig, 3);
	will_run(&rig, "");
	tells(&rig, "nothing is cut yet: put a node on another side\n");
	model_free(rig.m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_three_nodes_the_two_together_keep_the_quorum),
		cmocka_unit_test(five_nodes_on_three_sides_may_have_no_quorum),
		cmocka_unit_test(nodes_that_are_down_make_no_majority),
		cmocka_unit_test(other_shapes_are_the_command_s),
		cmocka_unit_test(what_cuts_nothing_is_no_command),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
