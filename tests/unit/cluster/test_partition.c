/* Partitions: shapes, who can lead in them, and the words that name them. */
#include "console/cluster/partition.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

static struct cluster_conf conf;
static struct partition p;

static void have(uint32_t n)
{
	memset(&conf, 0, sizeof conf);
	conf.nodes_n = n;
	conf.shards = 1;
	for (uint32_t i = 0; i < n; i++) {
		conf.nodes[i].id = i + 1;
		snprintf(conf.nodes[i].name, sizeof conf.nodes[i].name, "n%u", i + 1);
	}
}

/* A view in which node `leader` leads group 1 and all know it. */
static struct cluster_view *led_by(uint32_t leader)
{
	static struct cluster_view view;

	view = (struct cluster_view){.conf = &conf, .n = conf.nodes_n};
	for (uint32_t i = 0; i < conf.nodes_n; i++)
		view.nodes[i] = (struct cluster_node){
			.conf = &conf.nodes[i],
			.state = NODE_UP,
			.status = json_pack("{s:[{s:i,s:s,s:i,s:i}]}", "groups", "group", 1, "role",
					    i + 1 == leader ? "leader" : "follower", "term", 2,
					    "leader_id", (int)leader),
		};
	cluster_read(&view);
	return &view;
}

static int parse(const char *words, const char *one_way, struct cluster_view *view, struct err *e)
{
	char copy[100], *argv[8], *save = NULL;
	int argc = 0;

	snprintf(copy, sizeof copy, "%s", words);
	for (char *w = strtok_r(copy, " ", &save); w; w = strtok_r(NULL, " ", &save))
		argv[argc++] = w;
	return partition_parse(&p, &conf, view, argc, argv, one_way, 7, e);
}

static void shows(const char *words, const char *one_way, const char *shape)
{
	struct err e = {0};
	char text[600];

	if (parse(words, one_way, NULL, &e))
		fail_msg("'%s' is refused: %s", words, e.text);
	partition_describe(&p, &conf, text, sizeof text);
	assert_string_equal(text, shape);
}

static void refuses(const char *words, const char *one_way, const char *why)
{
	struct err e = {0};

	assert_int_equal(parse(words, one_way, NULL, &e), ERR_INVALID);
	if (!strstr(e.text, why))
		fail_msg("'%s': '%s' says nothing of '%s'", words, e.text, why);
}

static uint64_t can_lead(void)
{
	return partition_can_lead(&p, partition_all(p.n), partition_all(p.n));
}

static void sides_hear_their_own_only(void **state)
{
	(void)state;
	have(5);
	shows("1,2/3,4,5", NULL, "n1, n2 / n3, n4, n5");
	assert_int_equal(can_lead(), 0x1c);
	for (uint32_t i = 0; i < 5; i++) {
		for (uint32_t j = 0; j < 5; j++)
			assert_int_equal(partition_loses(&p, i, j), (i < 2) != (j < 2));
	}
	shows("1/2/3/4/5", NULL, "n1 / n2 / n3 / n4 / n5");
	assert_int_equal(can_lead(), 0);
}

static void nodes_that_are_not_named_are_one_more_side(void **state)
{
	(void)state;
	have(5);
	shows("n2", NULL, "n1, n3, n4, n5 / n2");
	shows("1,2/3", NULL, "n1, n2 / n3 / n4, n5");
	assert_int_equal(can_lead(), 0);
}

static void in_a_ring_each_is_in_touch_with_another_majority(void **state)
{
	(void)state;
	for (uint32_t n = 4; n <= 9; n++) {
		have(n);
		partition_ring(&p, n);
		assert_false(partition_is_empty(&p));
		assert_int_equal(can_lead(), partition_all(n));
		for (uint32_t i = 0; i < n; i++) {
			assert_false(partition_loses(&p, i, i));
			for (uint32_t j = 0; j < n; j++) {
				assert_int_equal(partition_loses(&p, i, j),
						 partition_loses(&p, j, i));
				if (i != j)
					assert_int_not_equal(p.lost[i], p.lost[j]);
			}
		}
	}
	have(5);
	shows("ring", NULL,
	      "n1 does not receive from n3, n4; n2 does not receive from n4, n5; n3 does not "
	      "receive from n1, n5; "
	      "n4 does not receive from n1, n2; n5 does not receive from n2, n3");
}

static void a_ring_of_three_is_one_way(void **state)
{
	(void)state;
	have(3);
	shows("ring", NULL,
	      "n1 does not receive from n2; n2 does not receive from n3; n3 does not receive from "
	      "n1");
	assert_int_equal(can_lead(), 0);
}

static void a_bridge_is_in_touch_with_both_halves(void **state)
{
	uint64_t sides[CONF_NODES_MAX];
	size_t n;

	(void)state;
	have(5);
	shows("bridge 3", NULL,
	      "n1 does not receive from n4, n5; n2 does not receive from n4, n5; n4 does not "
	      "receive from n1, n2; "
	      "n5 does not receive from n1, n2");
	assert_int_equal(can_lead(), 0x1f);
	assert_false(partition_is_sides(&p, sides, &n));
	have(3);
	shows("bridge 1", NULL, "n2 does not receive from n3; n3 does not receive from n2");
	assert_int_equal(can_lead(), 7);
	have(4);
	shows("bridge n4", NULL,
	      "n1 does not receive from n2, n3; n2 does not receive from n1; n3 does not receive "
	      "from n1");
	assert_int_equal(can_lead(), 0xe); /* n2 and n3 with the bridge, and the bridge */
}

static void isolated_nodes_are_alone_each(void **state)
{
	(void)state;
	have(5);
	shows("isolate 2", NULL, "n1, n3, n4, n5 / n2");
	shows("isolate 2 4,5", NULL, "n1, n3 / n2 / n4 / n5");
	have(3);
	shows("isolate all", NULL, "n1 / n2 / n3");
}

static void one_way_loses_one_way(void **state)
{
	(void)state;
	have(3);
	shows("", "1:2,3", "n2 does not receive from n1; n3 does not receive from n1");
	assert_true(partition_loses(&p, 0, 1));
	assert_false(partition_loses(&p, 1, 0));
	assert_int_equal(can_lead(), 6);
	shows("", "all:1", "n1 does not receive from n2, n3");
}

static void roles_stand_for_nodes(void **state)
{
	struct cluster_view *view;
	struct err e = {0};
	char text[200];

	(void)state;
	have(3);
	view = led_by(3);
	assert_int_equal(parse("isolate leader", NULL, view, &e), 0);
	partition_describe(&p, &conf, text, sizeof text);
	assert_string_equal(text, "n1, n2 / n3");
	assert_int_equal(parse("", "followers:leader", view, &e), 0);
	partition_describe(&p, &conf, text, sizeof text);
	assert_string_equal(text, "n3 does not receive from n1, n2");
	assert_int_equal(parse("leader,1/followers", NULL, view, &e), ERR_INVALID);
	assert_string_equal(e.text, "n1 is on two sides of 'leader,1/followers'");
	assert_int_equal(parse("minority", NULL, view, &e), 0);
	assert_int_equal(__builtin_popcountll(can_lead()), 2);
	cluster_view_done(view);
}

static void only_voters_that_run_count(void **state)
{
	(void)state;
	have(5);
	partition_isolate(&p, 5, 1);
	/* n1 alone, n2 down, n5 no voter: n3, n4 and n2 are the voters on the side; two are up, of
	 * four voters three are needed. */
	assert_int_equal(partition_can_lead(&p, 0x0f, 0x1d), 0);
	assert_int_equal(partition_can_lead(&p, 0x0f, 0x1f), 0x0e);
	assert_int_equal(partition_can_lead(&p, 0x1f, 0x1d), 0x1c);
}

static void what_cannot_be_meant_is_refused_with_the_way_out(void **state)
{
	(void)state;
	have(3);
	refuses("", NULL, "specify a partition");
	refuses("1,2,3", NULL, "cuts nothing");
	refuses("all", NULL, "cuts nothing");
	refuses("1,2/2,3", NULL, "n2 is on two sides");
	refuses("1,9/2", NULL, "no node '9'");
	refuses("1/", NULL, "side has no nodes");
	refuses("1 2", NULL, "'1/2' rather than '1' and '2'");
	refuses("ring 1", NULL, "ring takes no nodes");
	refuses("bridge", NULL, "bridge takes one node");
	refuses("bridge 1,2", NULL, "'1,2' matches 2");
	refuses("isolate", NULL, "isolate takes the nodes");
	refuses("", "12", "--one-way takes A:B");
	refuses("", "1:1", "cuts nothing");
	refuses("1/2", "1:2", "not both");
	have(2);
	refuses("ring", NULL, "needs at least 3 nodes, but the cluster has 2");
	refuses("bridge 1", NULL, "needs at least 3 nodes");
	have(1);
	refuses("isolate 1", NULL, "one node");
}

static json_t *fault(int peer, const char *direction, int left_ms)
{
	return json_pack("[{s:s,s:i,s:s,s:i}]", "kind", "cut", "peer_id", peer, "direction",
			 direction, "left_ms", left_ms);
}

static void a_cut_that_one_end_knows_of_is_a_cut(void **state)
{
	struct cluster_view *view;
	uint64_t left_ms;
	char text[200];

	(void)state;
	have(3);
	view = led_by(1);
	assert_false(partition_of_view(view, &p, &left_ms));
	json_object_set_new(view->nodes[0].status, "faults", fault(3, "both", 41000));
	json_object_set_new(view->nodes[1].status, "faults", fault(3, "in", 2000));
	cluster_read(view);
	assert_true(partition_of_view(view, &p, &left_ms));
	assert_int_equal(left_ms, 41000);
	partition_describe(&p, &conf, text, sizeof text);
	assert_string_equal(text, "n1 does not receive from n3; n2 does not receive from n3; n3 "
				  "does not receive from n1");
	/* Of a node that is not in the cluster file any more nothing is known. */
	json_object_set_new(view->nodes[0].status, "faults", fault(8, "both", 41000));
	json_object_set_new(view->nodes[1].status, "faults", json_array());
	cluster_read(view);
	assert_false(partition_of_view(view, &p, &left_ms));
	cluster_view_done(view);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sides_hear_their_own_only),
		cmocka_unit_test(nodes_that_are_not_named_are_one_more_side),
		cmocka_unit_test(in_a_ring_each_is_in_touch_with_another_majority),
		cmocka_unit_test(a_ring_of_three_is_one_way),
		cmocka_unit_test(a_bridge_is_in_touch_with_both_halves),
		cmocka_unit_test(isolated_nodes_are_alone_each),
		cmocka_unit_test(one_way_loses_one_way),
		cmocka_unit_test(roles_stand_for_nodes),
		cmocka_unit_test(only_voters_that_run_count),
		cmocka_unit_test(what_cannot_be_meant_is_refused_with_the_way_out),
		cmocka_unit_test(a_cut_that_one_end_knows_of_is_a_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
