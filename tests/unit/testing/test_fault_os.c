/* What the hosts' shells are told, so that their kernels make the network bad. */
#include "console/testing/faults/fault_os.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct cluster_conf conf;
static char addresses[CONF_NODES_MAX][INET6_ADDRSTRLEN] = {"10.0.0.1", "10.0.0.2", "fd00::3"};

/* The script that sets these faults at node 1; the caller ends it. */
static void set(struct buf *b, const struct fault *faults, uint32_t n)
{
	static struct fault_request r;
	struct fault_os f = {&conf, 0, &r, addresses};
	struct err e = {0};

	memset(&r, 0, sizeof r);
	r.faults_n = n;
	memcpy(r.faults, faults, n * sizeof *faults);
	buf_init(b, FAULT_OS_SCRIPT_MAX);
	if (fault_os_set(b, &f, &e))
		fail_msg("%s", e.text);
}

static void says(struct buf *b, const char *wanted)
{
	if (!strstr(buf_str(b), wanted))
		fail_msg("there is no\n%s\nin\n%s", wanted, buf_str(b));
}

static void says_not(struct buf *b, const char *unwanted)
{
	if (strstr(buf_str(b), unwanted))
		fail_msg("there is\n%s\nin\n%s", unwanted, buf_str(b));
}

static void a_cut_drops_only_what_goes_its_way_between_peer_ports(void **state)
{
	struct fault out = {.kind = FAULT_CUT, .peer = 2, .ways = FAULT_OUT, .for_ms = 1500};
	struct fault in = {.kind = FAULT_CUT, .peer = 2, .ways = FAULT_IN, .for_ms = 1500};
	struct buf b;

	(void)state;
	set(&b, &out, 1);
	says(&b, "chain from_2 {\n\t}\n"
		 "\tchain to_2 {\n"
		 "\t\tip daddr 10.0.0.2 tcp dport 7002 drop\n"
		 "\t\tip daddr 10.0.0.2 tcp sport 7001 drop\n\t}\n");
	says(&b, "\"sleep 2; $undo\"");
	says_not(&b, "10.0.0.1");
	says_not(&b, "netem");
	buf_done(&b);
	set(&b, &in, 1);
	says(&b, "chain from_2 {\n"
		 "\t\tip saddr 10.0.0.2 tcp sport 7002 drop\n"
		 "\t\tip saddr 10.0.0.2 tcp dport 7001 drop\n\t}\n"
		 "\tchain to_2 {\n\t}\n");
	buf_done(&b);
}

static void several_peers_have_chains_of_their_own_and_ipv6_its_words(void **state)
{
	struct fault both[] = {
		{.kind = FAULT_CUT, .peer = 2, .ways = FAULT_BOTH, .for_ms = 1000},
		{.kind = FAULT_CUT, .peer = 3, .ways = FAULT_BOTH, .for_ms = 1000},
	};
	struct buf b;

	(void)state;
	set(&b, both, 2);
	says(&b, "ip6 daddr fd00::3 tcp dport 7003 drop\n");
	says(&b, "ip6 saddr fd00::3 tcp sport 7003 drop\n");
	says(&b, "hook input priority 0; policy accept;\n\t\tjump from_2\n\t\tjump from_3\n");
	says(&b, "hook output priority 0; policy accept;\n\t\tjump to_2\n\t\tjump to_3\n");
	buf_done(&b);
}

static void peers_with_the_same_delays_share_a_band(void **state)
{
	struct fault faults[] = {
		{.kind = FAULT_DELAY, .peer = 2, .ways = FAULT_OUT, .amount = 100, .spread = 20},
		{.kind = FAULT_DELAY, .peer = 3, .ways = FAULT_OUT, .amount = 100, .spread = 20},
	};
	struct buf b;

	(void)state;
	set(&b, faults, 2);
	says(&b, "ip daddr 10.0.0.2 tcp dport 7002 meta priority set $handle:4\n");
	says(&b, "ip6 daddr fd00::3 tcp dport 7003 meta priority set $handle:4\n");
	says(&b, "parent \"$handle:4\" netem delay 100ms 20ms ||");
	says_not(&b, "$handle:5");
	buf_done(&b);
	faults[1] =
		(struct fault){.kind = FAULT_REORDER, .peer = 3, .ways = FAULT_OUT, .amount = 25};
	set(&b, faults, 2);
	says(&b, "parent \"$handle:5\" netem reorder 2.5% delay 10ms ||");
	buf_done(&b);
}

static void odd_names_do_not_reach_the_shell(void **state)
{
	struct buf b;

	(void)state;
	buf_init(&b, FAULT_OS_SCRIPT_MAX);
	fault_os_list(&b, &conf, 0);
	says(&b, "table=drover_it_s___id__node1 handle=d001\n");
	buf_done(&b);
}

static void what_no_kernel_does_is_refused(void **state)
{
	static const struct fault wrong[] = {
		{.kind = FAULT_DISK_FULL},
		{.kind = FAULT_REPLAY, .peer = 2},
		{.kind = FAULT_LOSS, .peer = 2, .types = 1},
		{.kind = FAULT_LOSS, .peer = 2, .when = FAULT_WHEN_LEADS},
	};
	static const struct fault right = {.kind = FAULT_LOSS, .peer = 2};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(fault_os_check(&wrong[i], NULL), ERR_INVALID);
	assert_int_equal(fault_os_check(&right, NULL), 0);
}

static int setup(void **state)
{
	(void)state;
	snprintf(conf.id, sizeof conf.id, "it's $(id)");
	conf.nodes_n = 3;
	for (uint32_t i = 0; i < 3; i++) {
		conf.nodes[i].id = i + 1;
		snprintf(conf.nodes[i].peer, sizeof conf.nodes[i].peer, "h%u:700%u", i + 1, i + 1);
	}
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cut_drops_only_what_goes_its_way_between_peer_ports),
		cmocka_unit_test(several_peers_have_chains_of_their_own_and_ipv6_its_words),
		cmocka_unit_test(peers_with_the_same_delays_share_a_band),
		cmocka_unit_test(odd_names_do_not_reach_the_shell),
		cmocka_unit_test(what_no_kernel_does_is_refused),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
