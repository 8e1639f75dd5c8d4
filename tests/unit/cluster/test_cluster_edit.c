/* cluster.ini gains and loses a section; the progress of members from what the nodes tell. */
#include "console/cluster/cluster_edit.h"
#include "console/cluster/members.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#define KEY1 "0101010101010101010101010101010101010101010101010101010101010101"
#define KEY2 "0202020202020202020202020202020202020202020202020202020202020202"

static const char before[] = "# mine\n"
			     "[cluster]\n"
			     "id = c\n"
			     "\n"
			     "[node 1]\n"
			     "peer = 127.0.0.1:1\n"
			     "rpc = 127.0.0.1:2\n"
			     "key = " KEY1 "\n"
			     "# about the second\n"
			     "[node 2]\n"
			     "peer = 127.0.0.1:3\n"
			     "rpc = 127.0.0.1:4 ; here\n"
			     "key = " KEY2; /* no newline at its end */

static struct cluster_conf conf;

static int setup(void **state)
{
	(void)state;
	memset(&conf, 0, sizeof conf);
	snprintf(conf.dir, sizeof conf.dir, "/tmp/drover-edit-XXXXXX");
	if (!mkdtemp(conf.dir))
		return -1;
	snprintf(conf.path, sizeof conf.path, "%.1000s/cluster.ini", conf.dir);
	FILE *f = fopen(conf.path, "w");
	fputs(before, f);
	return fclose(f);
}

static int teardown(void **state)
{
	char command[CONF_PATH_MAX + 16];

	(void)state;
	snprintf(command, sizeof command, "rm -rf %s", conf.dir);
	return system(command);
}

static const char *text(void)
{
	static char all[4096];
	FILE *f = fopen(conf.path, "r");

	all[fread(all, 1, sizeof all - 1, f)] = 0;
	fclose(f);
	return all;
}

static void a_section_comes_and_the_rest_stays(void **state)
{
	static struct cluster_conf read;
	struct conf_node node = {.id = 7, .key = {3}};
	struct err e;

	(void)state;
	snprintf(node.name, sizeof node.name, "seven");
	snprintf(node.peer, sizeof node.peer, "127.0.0.1:5");
	snprintf(node.rpc, sizeof node.rpc, "127.0.0.1:6");
	snprintf(node.dir, sizeof node.dir, "%.900s/elsewhere", conf.dir);
	assert_int_equal(cluster_edit_add(&conf, &node, &e), 0);
	assert_int_equal(strncmp(text(), before, sizeof before - 1), 0);
	assert_int_equal(cluster_conf_load(conf.path, &read, &e), 0);
	assert_int_equal(read.nodes_n, 3);
	assert_string_equal(read.nodes[2].name, "seven");
	assert_string_equal(read.nodes[2].dir, node.dir);
	assert_string_equal(read.nodes[2].peer, node.peer);
	assert_int_equal(read.nodes[2].role, CONF_VOTER);
	assert_memory_equal(read.nodes[2].key, node.key, sizeof node.key);
	assert_int_equal(cluster_edit_add(&conf, &node, &e), ERR_EXISTS);
}

static void a_node_elsewhere_comes_and_goes_without_a_trace(void **state)
{
	static struct cluster_conf read;
	struct conf_node node = {.id = 8, .key = {4}, .control = CONF_CONTROL_SSH};
	char was[4096];
	struct err e;

	(void)state;
	snprintf(was, sizeof was, "%s", text());
	snprintf(node.name, sizeof node.name, "n8");
	snprintf(node.peer, sizeof node.peer, "10.0.0.8:1");
	snprintf(node.rpc, sizeof node.rpc, "10.0.0.8:2");
	snprintf(node.dir, sizeof node.dir, "/srv/node8");
	snprintf(node.ssh, sizeof node.ssh, "me@far:22");
	assert_int_equal(cluster_edit_add(&conf, &node, &e), 0);
	assert_int_equal(cluster_conf_load(conf.path, &read, &e), 0);
	const struct conf_node *got = &read.nodes[read.nodes_n - 1];
	assert_int_equal(got->control, CONF_CONTROL_SSH);
	assert_string_equal(got->ssh, node.ssh);
	assert_string_equal(got->dir, node.dir);
	assert_int_equal(cluster_edit_remove(&conf, 8, NULL, &e), 0);
	/* The file ended without a newline. */
	assert_int_equal(strlen(text()), strlen(was) + 1);
	assert_memory_equal(text(), was, strlen(was));
}

static void a_key_changes_and_the_rest_stays(void **state)
{
	static struct cluster_conf read;
	const uint8_t key[LINK_KEY_BYTES] = {9};
	struct err e;

	(void)state;
	assert_int_equal(cluster_edit_key(conf.path, "node", "2", key, &e), 0);
	assert_int_equal(strncmp(text(), before, (size_t)(strstr(before, "key = " KEY2) - before)),
			 0);
	assert_int_equal(cluster_conf_load(conf.path, &read, &e), 0);
	assert_memory_equal(read.nodes[1].key, key, sizeof key);
	assert_memory_not_equal(read.nodes[0].key, key, sizeof key);
	/* One that is not there. */
	assert_int_equal(cluster_edit_key(conf.path, "node", "7", key, &e), 0);
}

static void a_section_goes_and_stays_as_a_comment(void **state)
{
	static struct cluster_conf read;
	struct err e;

	(void)state;
	assert_int_equal(cluster_edit_remove(&conf, 1, "gone:", &e), 0);
	assert_non_null(strstr(text(), "# gone:\n#[node 1]\n#peer = 127.0.0.1:1\n"));
	assert_non_null(strstr(text(), "\n# about the second\n[node 2]\n"));
	assert_int_equal(cluster_conf_load(conf.path, &read, &e), 0);
	assert_int_equal(read.nodes_n, 1);
	assert_int_equal(read.nodes[0].id, 2);
	/* One that is not there. */
	char was[4096];
	snprintf(was, sizeof was, "%s", text());
	assert_int_equal(cluster_edit_remove(&conf, 12, "gone:", &e), 0);
	assert_string_equal(text(), was);
}

/* The agent.ini of a node that joined a cluster of which another founder is gone now. */
static void founders_are_the_nodes_of_today(void **state)
{
	static const char joined[] =
		"[node]\n"
		"id = 2\n"
		"cluster = c\n"
		"joined = yes ; once\n"
		"[listen]\n"
		"peer = 127.0.0.1:3\n"
		"rpc = 127.0.0.1:4\n"
		"[peer 2]\n"
		"peer = 127.0.0.1:3\n"
		"rpc = 127.0.0.1:4\n"
		"key = " KEY2 "\n"
		"[peer 9]\n"
		"peer = 127.0.0.1:8\n"
		"rpc = 127.0.0.1:9\n"
		"key = " KEY1 "\n"
		"[wal]\n"
		"keep_mb = 7 ; mine\n"
		"[user admin]\n"
		"role = admin\n"
		"key = 0303030303030303030303030303030303030303030303030303030303030303";
	static struct cluster_conf cluster;
	static struct agent_conf agent;
	char path[CONF_PATH_MAX + 16];
	struct stat was, is;
	struct err e;

	(void)state;
	snprintf(path, sizeof path, "%s/agent.ini", conf.dir);
	FILE *f = fopen(path, "w");
	fputs(joined, f);
	fclose(f);
	assert_int_equal(cluster_conf_load(conf.path, &cluster, &e), 0);
	cluster.nodes[0].role = CONF_LEARNER;
	assert_int_equal(cluster_edit_founders(&cluster, path, &e), 0);
	assert_int_equal(agent_conf_load(path, &agent, &e), 0);
	assert_false(agent.joined);
	assert_int_equal(agent.peers_n, 2);
	assert_int_equal(agent.peers[0].id, 1);
	assert_int_equal(agent.peers[0].role, CONF_LEARNER);
	assert_string_equal(agent.peers[0].peer, "127.0.0.1:1");
	assert_memory_equal(agent.peers[0].key, cluster.nodes[0].key, LINK_KEY_BYTES);
	assert_int_equal(agent.peers[1].id, 2);
	assert_int_equal(agent.wal_keep_bytes, 7u << 20);
	/* What is so already is not written again. */
	assert_int_equal(stat(path, &was), 0);
	assert_int_equal(cluster_edit_founders(&cluster, path, &e), 0);
	assert_int_equal(stat(path, &is), 0);
	assert_int_equal(is.st_ino, was.st_ino);
}

static struct member_progress progress(const char *json, uint32_t id, const char *wanted)
{
	struct member_progress p;
	json_t *list = json_loads(json, 0, NULL);

	assert_non_null(list);
	members_progress(list, id, wanted, &p);
	json_decref(list);
	return p;
}

static void progress_is_that_of_all_groups_as_their_leaders_see_it(void **state)
{
	static const char json[] =
		"{\"groups\":["
		"{\"leads\":true,\"settled\":true,\"members\":[{\"id\":4,\"role\":\"voter\","
		"\"percent\":100.0,\"entries_to_go\":0,\"bytes_to_go\":0}]},"
		"{\"leads\":true,\"settled\":false,\"members\":[{\"id\":4,\"role\":\"learner\","
		"\"percent\":25.0,\"entries_to_go\":750,\"bytes_to_go\":7500,\"snapshot\":true}]},"
		"{\"leads\":false,\"settled\":true,\"members\":[{\"id\":4,\"role\":\"voter\"}]}]}";
	struct member_progress p = progress(json, 4, "voter");

	(void)state;
	assert_int_equal(p.groups, 3);
	assert_false(p.done);
	assert_false(p.known); /* the third has no leader */
	assert_int_equal(p.entries, 750);
	assert_int_equal(p.bytes, 7500);
	assert_true(p.snapshot);
	assert_true(p.percent <= 25.0);
	p = progress(json, 9, "removed");
	assert_int_equal(p.there, 1);
	assert_false(p.done);
}

static void done_is_in_every_group_and_committed(void **state)
{
	struct member_progress p = progress(
		"{\"groups\":[{\"leads\":true,\"settled\":true,\"members\":[{\"id\":4,\"role\":"
		"\"learner\",\"percent\":100.0}]}]}",
		4, "learner");

	(void)state;
	assert_true(p.done);
	p = progress("{\"groups\":[{\"leads\":true,\"settled\":true,\"members\":[]}]}", 4,
		     "removed");
	assert_true(p.done);
	p = progress("{\"groups\":[]}", 4, "removed");
	assert_false(p.done);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_section_comes_and_the_rest_stays),
		T(a_node_elsewhere_comes_and_goes_without_a_trace),
		T(a_key_changes_and_the_rest_stays),
		T(a_section_goes_and_stays_as_a_comment),
		T(founders_are_the_nodes_of_today),
		cmocka_unit_test(progress_is_that_of_all_groups_as_their_leaders_see_it),
		cmocka_unit_test(done_is_in_every_group_and_committed),
	};
	return cmocka_run_group_tests_name("cluster_edit", tests, NULL, NULL);
}
