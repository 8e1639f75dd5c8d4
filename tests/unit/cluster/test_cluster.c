#include "tests/unit/kits/made_up_cluster.h"

#include "console/cluster/status_view.h"
#include "tests/unit/kits/printed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void all_up_with_leaders_is_healthy(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	judge(f, HEALTH_HEALTHY, "healthy: all 3 nodes are up and n1 leads; 1 more may fail");
	fake_free(f);
	f = fake_new(5, 4);
	judge(f, HEALTH_HEALTHY,
	      "all 5 nodes are up and every group has a leader; 2 more may fail");
	fake_free(f);
	f = fake_new(1, 1);
	judge(f, HEALTH_HEALTHY, "none may fail");
	fake_free(f);
	assert_int_equal(health_exit_code(HEALTH_HEALTHY), 0);
	assert_int_equal(health_exit_code(HEALTH_DEGRADED), 3);
	assert_int_equal(health_exit_code(HEALTH_NO_QUORUM), 4);
}

static void a_missing_minority_is_degraded(void **state)
{
	struct fake *f = fake_new(5, 1);

	(void)state;
	take_down(f, 2, NODE_DOWN);
	judge(f, HEALTH_DEGRADED, "degraded: n2 is down; still available, 1 more may fail");
	take_down(f, 3, NODE_PAUSED);
	judge(f, HEALTH_DEGRADED,
	      "n2 is down, n3 is paused; still available, but no more may fail");
	fake_free(f);
}

static void a_missing_majority_is_no_quorum(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	take_down(f, 1, NODE_DOWN);
	take_down(f, 3, NODE_UNREACHABLE);
	judge(f, HEALTH_NO_QUORUM,
	      "1 of 3 voters respond for group 0 (meta), 2 are needed; n1 is down, "
	      "n3 is unreachable; try 'drover start n1'");
	fake_free(f);
}

static void unreachable_nodes_may_have_a_quorum(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	take_down(f, 1, NODE_UNREACHABLE);
	judge(f, HEALTH_DEGRADED, "n1 is unreachable; group 0 (meta) is led by n1");
	take_down(f, 2, NODE_UNREACHABLE);
	judge(f, HEALTH_DEGRADED, "still available according to the nodes that respond");
	assert_null(cluster_leader(&f->view, 1));
	set_group(f, 3, 1, "leader_id", json_integer(0));
	judge(f, HEALTH_NO_QUORUM, "QUORUM UNKNOWN: too few voters respond");
	take_down(f, 3, NODE_UNREACHABLE);
	judge(f, HEALTH_NO_QUORUM, "QUORUM UNKNOWN: no node can be reached from here");
	take_down(f, 1, NODE_DOWN);
	judge(f, HEALTH_NO_QUORUM, "QUORUM UNKNOWN");
	take_down(f, 2, NODE_PAUSED);
	judge(f, HEALTH_NO_QUORUM, "NO QUORUM");
	fake_free(f);
}

static void a_leader_is_believed_unless_its_followers_are_down(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	take_down(f, 2, NODE_DOWN);
	take_down(f, 3, NODE_UNREACHABLE);
	judge(f, HEALTH_DEGRADED, "still available according to the nodes that respond");
	assert_ptr_equal(cluster_leader(&f->view, 1), &f->view.nodes[0]);
	take_down(f, 3, NODE_DOWN);
	judge(f, HEALTH_NO_QUORUM, "NO QUORUM");
	assert_null(cluster_leader(&f->view, 1));
	fake_free(f);
}

static void learners_do_not_count(void **state)
{
	struct fake *f = fake_new(4, 1);

	(void)state;
	f->conf.nodes[3].role = CONF_LEARNER;
	take_down(f, 4, NODE_DOWN);
	judge(f, HEALTH_DEGRADED, "n4 is down; still available, 1 more may fail");
	take_down(f, 1, NODE_DOWN);
	take_down(f, 2, NODE_DOWN);
	judge(f, HEALTH_NO_QUORUM, "1 of 3 voters");
	fake_free(f);
}

static void a_group_without_a_leader_is_degraded(void **state)
{
	struct fake *f = fake_new(3, 2);

	(void)state;
	for (uint32_t id = 1; id <= 3; id++) {
		set_group(f, id, 2, "role", json_string("candidate"));
		set_group(f, id, 2, "leader_id", json_integer(0));
	}
	judge(f, HEALTH_DEGRADED, "all nodes are up; group 2 (shard-2) currently has no leader");
	assert_null(cluster_leader(&f->view, 2));
	assert_non_null(cluster_leader(&f->view, 1));
	take_down(f, 3, NODE_DOWN);
	judge(f, HEALTH_DEGRADED, "n3 is down; group 2 (shard-2) currently has no leader");
	fake_free(f);
}

static void a_leader_that_only_itself_knows_of_is_none(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	/* n1 was cut off; n2 leads a later term, and n3 knows. */
	set_group(f, 2, 1, "role", json_string("leader"));
	set_group(f, 2, 1, "leader_id", json_integer(2));
	set_group(f, 2, 1, "term", json_integer(4));
	set_group(f, 3, 1, "leader_id", json_integer(2));
	set_group(f, 3, 1, "term", json_integer(4));
	assert_int_equal(cluster_leader(&f->view, 1)->conf->id, 2);
	set_group(f, 3, 1, "leader_id", json_integer(0));
	assert_null(cluster_leader(&f->view, 1));
	fake_free(f);
}

static void a_node_far_behind_is_degraded(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	set_group(f, 3, 1, "applied", json_integer(5090 - CLUSTER_LAG_ENTRIES));
	judge(f, HEALTH_HEALTHY, "healthy");
	set_group(f, 3, 1, "applied", json_integer(5090 - CLUSTER_LAG_ENTRIES - 1));
	judge(f, HEALTH_DEGRADED,
	      "all nodes are up; n3 is 1001 entries behind in group 1 (shard-1)");
	fake_free(f);
}

static void a_node_that_does_not_know_the_leader_is_degraded(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	set_group(f, 3, 1, "leader_id", json_integer(0));
	judge(f, HEALTH_DEGRADED,
	      "all nodes are up; n3 does not know the leader of group 1 (shard-1)");
	fake_free(f);
}

static void an_answer_of_another_shape_harms_nothing(void **state)
{
	static const char *const answers[] = {
		"{}", "{\"groups\":null}", "{\"groups\":[1,null,{}]}",
		"{\"groups\":[{\"group\":1,\"role\":7,\"term\":\"x\"}]}",
		"{\"groups\":{\"group\":1}}"};
	struct printed c;
	struct cli cli = {0};

	(void)state;
	for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
		struct fake *f = fake_new(3, 1);
		take_down(f, 2, NODE_UP);
		f->view.nodes[1].status = json_loads(answers[i], 0, NULL);
		cluster_judge(&f->view);
		for (int form = 0; form < 6; form++) {
			cli.output = (enum output)(form % 3);
			printed_begin(&c);
			status_print(&cli, &f->view, form >= 3, stdout, "\n");
			printed_end(&c);
			assert_non_null(strstr(c.out, "n2"));
		}
		fake_free(f);
	}
}

static const char *names(const struct node_set *set)
{
	static char text[128];

	text[0] = 0;
	for (uint32_t i = 0; i < set->n; i++) {
		strcat(text, i ? " " : "");
		strcat(text, set->nodes[i]->name);
	}
	return text;
}

static int resolve(struct fake *f, const char *line, struct node_set *ret_set, struct err *e)
{
	char words[128];
	char *argv[16];
	int argc = 0;

	snprintf(words, sizeof words, "%s", line);
	for (char *word = strtok(words, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	bool needs = cluster_words_need_view(argc, argv);
	return cluster_resolve(&f->conf, needs ? &f->view : NULL, argc, argv, 7, ret_set, e);
}

static void nodes_are_found_by_every_kind_of_word(void **state)
{
	static const struct {
		const char *line, *nodes;
	} cases[] = {
		{"2", "n2"},
		{"n3 1", "n3 n1"},
		{"n1 1 n1", "n1"},
		{"all", "n1 n2 n3 n4 n5"},
		{"leader", "n1"},
		{"followers", "n2 n4 n5"},
		{"n4 leader", "n4 n1"},
		{"1,2", "n1 n2"},
		{"n4,leader, 2", "n4 n1 n2"},
	};
	struct fake *f = fake_new(5, 1);
	struct node_set set;
	struct err e = {0};

	(void)state;
	take_down(f, 3, NODE_DOWN);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		if (resolve(f, cases[i].line, &set, &e))
			fail_msg("%s: %s", cases[i].line, e.text);
		assert_string_equal(names(&set), cases[i].nodes);
	}
	assert_int_equal(resolve(f, "n9", &set, &e), ERR_INVALID);
	assert_string_equal(e.text,
			    "there is no node 'n9'; nodes are n1, n2, n3, n4, n5, or leader, "
			    "followers, minority, random, all");
	assert_int_equal(resolve(f, "n", &set, &e), ERR_INVALID);
	assert_int_equal(resolve(f, "1x", &set, &e), ERR_INVALID);
	fake_free(f);
}

static void a_minority_is_as_many_as_may_fail(void **state)
{
	struct err e = {0};

	(void)state;
	for (uint32_t n = 1; n <= 9; n++) {
		struct fake *f = fake_new(n, 1);
		char word[] = "minority";
		char *argv[] = {word};
		unsigned hit[10] = {0};
		for (uint64_t seed = 0; seed < 200; seed++) {
			struct node_set set = {0};
			int rc = cluster_resolve(&f->conf, NULL, 1, argv, seed, &set, &e);
			if (n < 3) {
				assert_int_equal(rc, ERR_INVALID);
				continue;
			}
			assert_int_equal(set.n, (n - 1) / 2);
			for (uint32_t i = 0; i < set.n; i++)
				hit[set.nodes[i]->id]++;
		}
		/* Nobody is spared for ever. */
		for (uint32_t id = 1; n >= 3 && id <= n; id++)
			assert_true(hit[id] > 0);
		fake_free(f);
	}
}

static void random_prefers_nodes_that_are_up(void **state)
{
	struct fake *f = fake_new(3, 1);
	char word[] = "random";
	char *argv[] = {word};
	struct node_set set;
	struct err e = {0};
	unsigned hit[4] = {0};

	(void)state;
	take_down(f, 2, NODE_DOWN);
	for (uint64_t seed = 0; seed < 100; seed++) {
		assert_int_equal(cluster_resolve(&f->conf, &f->view, 1, argv, seed, &set, &e), 0);
		assert_int_equal(set.n, 1);
		hit[set.nodes[0]->id]++;
	}
	assert_true(hit[1] && !hit[2] && hit[3]);
	take_down(f, 1, NODE_DOWN);
	take_down(f, 3, NODE_DOWN);
	assert_int_equal(cluster_resolve(&f->conf, &f->view, 1, argv, 1, &set, &e), 0);
	assert_int_equal(resolve(f, "leader", &set, &e), ERR_NO_QUORUM);
	assert_non_null(strstr(e.text, "has no leader"));
	fake_free(f);
}

static void the_status_document_has_the_promised_shape(void **state)
{
	static const char *const node_keys[] = {
		"id",	     "name",	  "state",	"pid",		"version",     "uptime_s",
		"rss_bytes", "addresses", "sync_state", "writes_per_s", "reads_per_s", "groups"};
	static const char *const unknown[] = {"version",    "uptime_s",	    "rss_bytes",
					      "sync_state", "writes_per_s", "reads_per_s",
					      "groups"};
	struct fake *f = fake_new(3, 1);

	(void)state;
	take_down(f, 2, NODE_DOWN);
	take_down(f, 3, NODE_PAUSED);
	cluster_judge(&f->view);
	json_t *o = cluster_json(&f->view);
	assert_string_equal(json_field_text(o, "cluster_id"), "demo");
	assert_string_equal(json_field_text(o, "health"), "no_quorum");
	assert_int_equal(json_object_size(o), 3);
	json_t *nodes = json_object_get(o, "nodes");
	assert_int_equal(json_array_size(nodes), 3);
	for (size_t i = 0; i < 3; i++) {
		json_t *node = json_array_get(nodes, i);
		for (size_t k = 0; k < sizeof node_keys / sizeof node_keys[0]; k++)
			assert_non_null(json_object_get(node, node_keys[k]));
		for (size_t k = 0; k < sizeof unknown / sizeof unknown[0]; k++)
			assert_int_equal(json_is_null(json_object_get(node, unknown[k])), i > 0);
	}
	assert_string_equal(json_field_text(json_array_get(nodes, 0), "state"), "up");
	assert_string_equal(json_field_text(json_array_get(nodes, 1), "state"), "down");
	assert_true(json_is_null(json_object_get(json_array_get(nodes, 1), "pid")));
	assert_string_equal(json_field_text(json_array_get(nodes, 2), "state"), "paused");
	assert_int_equal(json_field_int(json_array_get(nodes, 2), "pid"), 4713);
	const json_t *addresses = json_object_get(json_array_get(nodes, 1), "addresses");
	assert_string_equal(json_field_text(addresses, "rpc"), "127.0.0.1:7002");
	assert_true(json_is_null(json_object_get(addresses, "mysql")));
	json_decref(o);
	fake_free(f);
}

static void the_status_table_reads_as_promised(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	take_down(f, 3, NODE_DOWN);
	setlocale(LC_CTYPE, "C.UTF-8");
	assert_string_equal(print(f, OUTPUT_TABLE, false),
			    "   NODE   PID  ROLE      TERM  COMMITTED  APPLIED  LAG  LAG MS  "
			    "WRITES/S  READS/S  "
			    "UPTIME  RPC             PROBLEM\n"
			    "\xe2\x97\x8f  n1    4711  leader       3       5090     5090    0     "
			    "0.2      12.0  "
			    "    0.5     12s  127.0.0.1:7001  -\n"
			    "\xe2\x97\x8f  n2    4712  follower     3       5090     5090    0     "
			    "0.2      12.0  "
			    "    0.5     12s  127.0.0.1:7002  -\n"
			    "\xe2\x97\x8b  n3       -  down         -          -        -    -     "
			    "  -         -  "
			    "      -       -  127.0.0.1:7003  process dead\n"
			    "degraded: n3 is down; still available, but no more may fail\n"
			    "n3: 'drover start n3' brings it back\n");
	setlocale(LC_CTYPE, "C");
	assert_non_null(strstr(print(f, OUTPUT_TABLE, false), "\n*  n1    4711  leader"));
	assert_non_null(strstr(print(f, OUTPUT_TABLE, false), "\no  n3       -  down"));
	assert_non_null(
		strstr(print(f, OUTPUT_TSV, false), "\nup\tn1\t4711\tleader\t3\t5090\t5090\t0\t"));
	assert_non_null(strstr(print(f, OUTPUT_TSV, false), "\ndown\tn3\t\t\t\t"));
	/* One line a node and group, the missing node keeps one. */
	const char *text = print(f, OUTPUT_TABLE, true);
	unsigned lines = 0;
	for (const char *at = text; *at; at++)
		lines += *at == '\n';
	assert_int_equal(lines, 1 + 2 * 2 + 1 + 2);
	assert_non_null(strstr(text, "shard-1"));
	fake_free(f);
}

static void replicas_tell_how_they_follow(void **state)
{
	struct fake *f = fake_new(4, 1);
	json_t *r = json_pack("{s:i,s:s,s:i,s:b,s:s,s:[{s:i,s:i,s:i,s:i,s:f,s:n},"
			      "{s:i,s:i,s:i,s:i,s:f,s:n}]}",
			      "source_id", 2, "state", "synced", "retries", 3, "gave_up", 0,
			      "error", "", "groups", "group", 0, "seq", 7, "source_seq", 7,
			      "lag_entries", 0, "lag_ms", 0.0, "snapshot", "group", 1, "seq", 5080,
			      "source_seq", 5090, "lag_entries", 10, "lag_ms", 1.5, "snapshot");

	(void)state;
	assert_non_null(r);
	assert_null(strstr(print(f, OUTPUT_TABLE, false), "FOLLOWS"));
	f->conf.nodes[3].role = CONF_REPLICA;
	json_object_set_new(f->view.nodes[3].status, "replication", r);
	assert_non_null(
		strstr(print(f, OUTPUT_TABLE, false),
		       "\n\nREPLICA  FOLLOWS  SYNC    RETRIES   SEQ  SOURCE SEQ  LAG  LAG MS\n"
		       "n4       n2       synced        3  5080        5090   10     1.5\n\n"));
	assert_non_null(strstr(print(f, OUTPUT_TABLE, true),
			       "n4       n2       synced        3     7           7    0     0.0  "
			       "    0\n"));
	assert_non_null(strstr(print(f, OUTPUT_TSV, false),
			       "\t127.0.0.1:9094\tsynced\tn2\t3\t5080\t5090\n"));
	assert_non_null(strstr(print(f, OUTPUT_TSV, false), "\t127.0.0.1:9093\t\t\t\t\t\n"));
	assert_int_equal(f->view.health, HEALTH_HEALTHY);
	/* One that is at a loss is no healthy cluster's. */
	json_object_set_new(r, "state", json_string("disconnected"));
	json_object_set_new(r, "error", json_string("no route"));
	json_object_set_new(r, "source_id", json_null());
	assert_non_null(strstr(print(f, OUTPUT_TABLE, false),
			       "degraded: all nodes are up; replica n4 has no source: no route"));
	json_object_set_new(r, "gave_up", json_true());
	assert_non_null(strstr(print(f, OUTPUT_TABLE, false), "n4       -        gave up"));
	fake_free(f);
}

static void with_several_groups_the_row_sums_up(void **state)
{
	struct fake *f = fake_new(3, 3);

	(void)state;
	for (uint32_t id = 1; id <= 3; id++)
		set_group(f, id, 2, "leader_id", json_integer(2));
	set_group(f, 1, 2, "role", json_string("follower"));
	set_group(f, 2, 2, "role", json_string("leader"));
	set_group(f, 3, 3, "lag_entries", json_integer(17));
	const char *text = print(f, OUTPUT_TABLE, false);
	assert_non_null(strstr(text, "leader 2/3"));
	assert_non_null(strstr(text, "leader 1/3"));
	assert_non_null(strstr(text, "follower"));
	assert_non_null(strstr(text, " 15270 "));
	assert_non_null(strstr(text, " 17 "));
	fake_free(f);
}

static void cut(struct fake *f, uint32_t id, int peer, const char *direction)
{
	json_t *status = f->view.nodes[id - 1].status;
	json_t *faults = json_object_get(status, "faults");

	if (!faults) {
		faults = json_array();
		json_object_set_new(status, "faults", faults);
	}
	json_array_append_new(faults, json_pack("{s:s,s:i,s:s,s:i}", "kind", "cut", "peer_id", peer,
						"direction", direction, "left_ms", 40500));
}

static void a_cut_network_is_degraded_and_says_for_how_long(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	cut(f, 3, 1, "both");
	cut(f, 3, 2, "both");
	judge(f, HEALTH_DEGRADED,
	      "degraded: all nodes are up; the network is partitioned for another 41 s: n1, n2 / "
	      "n3; 'drover "
	      "heal' ends it");
	fake_free(f);
}

static void a_cut_that_leaves_nobody_a_majority_is_no_quorum(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	cut(f, 1, 2, "both");
	cut(f, 1, 3, "both");
	judge(f, HEALTH_DEGRADED, "n1 / n2, n3");
	take_down(f, 2, NODE_DOWN);
	judge(f, HEALTH_NO_QUORUM,
	      "NO QUORUM: nothing can be written; n2 is down; the network is partitioned for "
	      "another 41 s");
	fake_free(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_up_with_leaders_is_healthy),
		cmocka_unit_test(a_missing_minority_is_degraded),
		cmocka_unit_test(a_missing_majority_is_no_quorum),
		cmocka_unit_test(unreachable_nodes_may_have_a_quorum),
		cmocka_unit_test(a_leader_is_believed_unless_its_followers_are_down),
		cmocka_unit_test(learners_do_not_count),
		cmocka_unit_test(a_group_without_a_leader_is_degraded),
		cmocka_unit_test(a_leader_that_only_itself_knows_of_is_none),
		cmocka_unit_test(a_node_far_behind_is_degraded),
		cmocka_unit_test(a_node_that_does_not_know_the_leader_is_degraded),
		cmocka_unit_test(an_answer_of_another_shape_harms_nothing),
		cmocka_unit_test(nodes_are_found_by_every_kind_of_word),
		cmocka_unit_test(a_minority_is_as_many_as_may_fail),
		cmocka_unit_test(random_prefers_nodes_that_are_up),
		cmocka_unit_test(the_status_document_has_the_promised_shape),
		cmocka_unit_test(the_status_table_reads_as_promised),
		cmocka_unit_test(replicas_tell_how_they_follow),
		cmocka_unit_test(with_several_groups_the_row_sums_up),
		cmocka_unit_test(a_cut_network_is_degraded_and_says_for_how_long),
		cmocka_unit_test(a_cut_that_leaves_nobody_a_majority_is_no_quorum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
