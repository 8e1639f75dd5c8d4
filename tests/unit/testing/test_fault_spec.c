/* The words of `drover fault add`, and what each node is told of them. */
#include "console/testing/faults/fault_spec.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define WORDS_MAX 16

/* Three voters and a read replica. */
static struct cluster_conf conf;

static int parse(const char *line, bool follow, struct fault_spec *ret_spec, struct err *e)
{
	struct fault_spec_options o = {.for_ms = 1000, .seed = 7, .follow = follow};
	char copy[200], *words[WORDS_MAX], *save = NULL;
	int n = 0;

	snprintf(copy, sizeof copy, "%s", line);
	for (char *w = strtok_r(copy, " ", &save); w && n < WORDS_MAX;
	     w = strtok_r(NULL, " ", &save))
		words[n++] = w;
	return fault_spec_parse(ret_spec, &conf, NULL, n, words, &o, e);
}

/* What node `id` is told, in words. */
static void tells(const char *line, bool follow, uint32_t id, const char *wanted)
{
	struct fault_spec s;
	struct err e = {0};
	char got[400];

	if (parse(line, follow, &s, &e))
		fail_msg("%s: %s", line, e.text);
	fault_spec_describe_node(&s, id - 1, got, sizeof got);
	assert_string_equal(got, wanted);
}

static void each_end_of_a_link_is_told_what_it_sends(void **state)
{
	(void)state;
	tells("1:2 delay 100±20 loss 2.5%", false, 1, "delay 100±20ms, to n2; loss 2.5%, to n2");
	tells("1:2 delay 100+-20ms", false, 2, "delay 100±20ms, to n1");
	tells("1:2 delay 1s", false, 3, "");
	tells("1>2 rate 64kB/s", false, 1, "rate 64000 bytes/s, to n2");
	tells("1>2,3 rate 64k types append,vote", false, 1,
	      "rate 64000 bytes/s of append, vote, to n2, n3");
	tells("1>2 stall 200", false, 2, "");
}

static void a_node_alone_means_all_its_links_or_itself(void **state)
{
	(void)state;
	tells("2 flap 2s", false, 2, "flap 2000ms, to n1, n3, n4");
	tells("2 flap 2s", false, 3, "flap 2000ms, to n2");
	tells("2 clock -500 drift 200ppm", false, 2, "clock -500ms; drift +200 ppm");
	tells("2 clock -500", false, 1, "");
	/* The link of a replica cannot be held up. */
	tells("2 delay 5", false, 2, "delay 5ms, to n1, n3");
}

static void what_follows_a_role_is_told_to_all(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= 3; id++)
		tells("leader fsync-stall 50", true, id, "fsync-stall 50ms while it leads");
	tells("leader>followers cut", true, 2,
	      "loss 100% while it leads and the peer does not lead, to n1, n3, n4");
}

static void both_ends_drop_what_is_cut(void **state)
{
	struct fault_request r;
	struct fault_spec s;

	(void)state;
	assert_int_equal(parse("1>2 cut", false, &s, NULL), 0);
	assert_int_equal(fault_spec_request(&s, 0, &r, NULL), 0);
	assert_int_equal(r.faults_n, 1);
	assert_int_equal(r.faults[0].ways, FAULT_OUT);
	assert_int_equal(fault_spec_request(&s, 1, &r, NULL), 0);
	assert_int_equal(r.faults_n, 1);
	assert_int_equal(r.faults[0].peer, 1);
	assert_int_equal(r.faults[0].ways, FAULT_IN);
}

static void what_may_cost_the_quorum_is_known(void **state)
{
	struct fault_spec s;

	(void)state;
	assert_int_equal(parse("1 cut", false, &s, NULL), 0);
	assert_int_equal(fault_spec_can_lead(&s, 7, 15), 6);
	assert_int_equal(parse("1,2 fsync-error", false, &s, NULL), 0);
	assert_int_equal(fault_spec_can_lead(&s, 7, 15), 0);
	assert_int_equal(parse("1,2,3 delay 50", false, &s, NULL), 0);
	assert_int_equal(fault_spec_can_lead(&s, 7, 15), 7);
}

static void mistakes_are_told_with_what_is_right(void **state)
{
	static const char *const wrong[][2] = {
		{"delay 100", "specify links"},
		{"1:2", "specify a fault"},
		{"1:2 dealy 100", "unknown fault 'dealy'"},
		{"1:2 delay soon", "delay takes a duration, such as 100ms, not 'soon'"},
		{"1:2 delay", "delay takes a duration, such as 100ms"},
		{"1:2 loss 101%", "'loss 0.1%' and 'loss 100%'"},
		{"1:2 delay 10±20", "cannot exceed the delay"},
		{"1:2 loss 5% types votes", "unknown message type 'votes'; the types are append"},
		{"1:2 fsync-error", "'1:2' is a link"},
		{"1 disk-full types vote", "not to disk-full"},
		{"1 flip-byte", "takes a count"},
		{"1 zero-page 2ppm", "takes a count"},
		{"1 misplace-page 0", "the limits are"},
		{"1 lose-write 1 in log", "only for damage to the log"},
		{"1 flip-byte 1 in", "only for damage to the log"},
		{"1:9 cut", "no node '9'"},
	};
	struct fault_spec s;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct err e = {0};
		assert_true(parse(wrong[i][0], false, &s, &e) < 0);
		if (!strstr(e.text, wrong[i][1]))
			fail_msg("%s: '%s' says nothing of '%s'", wrong[i][0], e.text, wrong[i][1]);
	}
	assert_int_equal(parse("1:2 cut", true, &s, NULL), ERR_INVALID);
}

static int setup(void **state)
{
	(void)state;
	conf.nodes_n = 4;
	for (uint32_t i = 0; i < 4; i++) {
		conf.nodes[i].id = i + 1;
		conf.nodes[i].role = i < 3 ? CONF_VOTER : CONF_REPLICA;
		snprintf(conf.nodes[i].name, sizeof conf.nodes[i].name, "n%u", i + 1);
	}
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_end_of_a_link_is_told_what_it_sends),
		cmocka_unit_test(a_node_alone_means_all_its_links_or_itself),
		cmocka_unit_test(what_follows_a_role_is_told_to_all),
		cmocka_unit_test(both_ends_drop_what_is_cut),
		cmocka_unit_test(what_may_cost_the_quorum_is_known),
		cmocka_unit_test(mistakes_are_told_with_what_is_right),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
