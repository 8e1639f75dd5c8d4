/* The fault filter, and the call that sets it. */
#include "agent/net/faults.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>

#include <stdio.h>

#define CUT(node, way, ms)                                                       \
	{                                                                        \
		.kind = FAULT_CUT, .peer = (node), .ways = (way), .for_ms = (ms) \
	}

/* Node 2 of three. */
static int setup(void **state)
{
	static struct agent_conf agent;
	struct agent_conf *conf = &agent;
	struct faults *f;

	conf->id = 2;
	strcpy(conf->name, "n2");
	conf->peers_n = 3;
	for (uint32_t i = 0; i < 3; i++) {
		conf->peers[i].id = i + 1;
		snprintf(conf->peers[i].name, sizeof conf->peers[i].name, "n%u", i + 1);
	}
	log_set_level(LOG_ERROR);
	assert_int_equal(faults_new(&f, conf, NULL), 0);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	faults_free(*state);
	return 0;
}

static void cut(struct faults *f, uint32_t peer, unsigned ways, uint64_t for_ms, uint64_t now_ms)
{
	struct fault_request r = {
		.op = FAULT_SET, .faults_n = 1, .faults = {CUT(peer, ways, for_ms)}};

	assert_int_equal(faults_set(f, &r, "admin", now_ms, NULL), 0);
}

static void clear(struct faults *f, uint32_t peer)
{
	struct fault_request r = {.op = FAULT_CLEAR, .peers_n = peer != 0, .peers = {peer}};

	faults_clear(f, &r, "admin", 0);
}

static void a_cut_takes_its_peer_and_ways_only(void **state)
{
	struct faults *f = *state;

	assert_false(faults_any(f));
	assert_true(faults_passes(f, FAULT_IN, 1, 0));
	cut(f, 1, FAULT_OUT, 1000, 0);
	assert_true(faults_any(f));
	assert_false(faults_passes(f, FAULT_OUT, 1, 10));
	assert_true(faults_passes(f, FAULT_IN, 1, 10));
	assert_true(faults_passes(f, FAULT_OUT, 3, 10));
	cut(f, 3, FAULT_BOTH, 1000, 0);
	assert_false(faults_passes(f, FAULT_OUT, 3, 10));
	assert_false(faults_passes(f, FAULT_IN, 3, 10));
	clear(f, 0);
}

static void a_lease_ends_to_the_millisecond_without_anybody(void **state)
{
	struct faults *f = *state;

	cut(f, 1, FAULT_BOTH, 1000, 500);
	assert_false(faults_passes(f, FAULT_IN, 1, 1499));
	assert_true(faults_passes(f, FAULT_IN, 1, 1500));
	assert_true(faults_any(f)); /* nobody has tidied up yet */
	faults_tick(f, 1499);
	assert_true(faults_any(f));
	faults_tick(f, 1500);
	assert_false(faults_any(f));
}

static void setting_a_cut_again_replaces_its_lease(void **state)
{
	struct faults *f = *state;
	struct fault_state states[FAULT_RULES_MAX];

	cut(f, 1, FAULT_BOTH, 1000, 0);
	cut(f, 1, FAULT_BOTH, 5000, 100);
	assert_false(faults_passes(f, FAULT_IN, 1, 4000));
	cut(f, 1, FAULT_BOTH, 10, 4000);
	assert_true(faults_passes(f, FAULT_IN, 1, 4010));
	/* Over and over: nothing fills up. */
	for (unsigned i = 0; i < 10000; i++)
		cut(f, i % 2 ? 1 : 3, 1 + i % 3, 1000, i);
	assert_true(faults_list(f, states, 10000) <= 4);
	clear(f, 0);
	assert_false(faults_any(f));
}

static void replacing_leaves_nothing_of_what_was(void **state)
{
	struct faults *f = *state;
	struct fault_request r = {.op = FAULT_SET,
				  .replace = true,
				  .faults_n = 1,
				  .faults = {CUT(3, FAULT_IN, 1000)}};

	cut(f, 1, FAULT_BOTH, 1000, 0);
	assert_int_equal(faults_set(f, &r, "admin", 0, NULL), 0);
	assert_true(faults_passes(f, FAULT_IN, 1, 10));
	assert_false(faults_passes(f, FAULT_IN, 3, 10));
	r.faults_n = 0;
	assert_int_equal(faults_set(f, &r, "admin", 0, NULL), 0);
	assert_false(faults_any(f));
}

static void healing_a_peer_leaves_the_others_cut(void **state)
{
	struct faults *f = *state;

	cut(f, 1, FAULT_BOTH, 1000, 0);
	cut(f, 3, FAULT_BOTH, 1000, 0);
	clear(f, 1);
	assert_true(faults_passes(f, FAULT_OUT, 1, 10));
	assert_false(faults_passes(f, FAULT_OUT, 3, 10));
	clear(f, 0);
	assert_false(faults_any(f));
}

static void a_set_about_no_peer_changes_nothing(void **state)
{
	struct faults *f = *state;
	struct fault_request r = {.op = FAULT_SET,
				  .faults_n = 2,
				  .faults = {CUT(1, FAULT_BOTH, 1000), CUT(2, FAULT_BOTH, 1000)}};
	struct err e = {0};

	/* Node 2 is this node itself. */
	assert_int_equal(faults_set(f, &r, "admin", 0, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "node 2 is not a peer of n2"));
	assert_false(faults_any(f));
	r.faults[1].peer = 9;
	assert_int_equal(faults_set(f, &r, "admin", 0, &e), ERR_INVALID);
	assert_false(faults_any(f));
}

static void the_list_tells_what_is_left_and_what_was_lost(void **state)
{
	struct faults *f = *state;
	struct fault_state states[FAULT_RULES_MAX];

	assert_int_equal(faults_list(f, states, 0), 0);
	cut(f, 1, FAULT_BOTH, 1000, 0);
	cut(f, 3, FAULT_IN, 2000, 0);
	for (unsigned i = 0; i < 3; i++)
		faults_passes(f, FAULT_IN, 1, 10);
	faults_passes(f, FAULT_OUT, 1, 10);
	assert_int_equal(faults_list(f, states, 400), 2);
	struct fault_state *one = states[0].fault.peer == 1 ? &states[0] : &states[1];
	struct fault_state *three = states[0].fault.peer == 1 ? &states[1] : &states[0];
	assert_int_equal(one->fault.ways, FAULT_BOTH);
	assert_int_equal(one->left_ms, 600);
	assert_int_equal(one->lost, 4);
	assert_string_equal(one->by, "admin");
	assert_int_equal(three->fault.peer, 3);
	assert_int_equal(three->fault.ways, FAULT_IN);
	assert_int_equal(three->left_ms, 1600);
	/* What has lapsed is not told, tidied up or not. */
	assert_int_equal(faults_list(f, states, 1000), 1);
	clear(f, 0);
}

static void add(struct faults *f, struct fault fault)
{
	static struct fault_request r = {.op = FAULT_SET, .faults_n = 1};

	r.faults[0] = fault;
	assert_int_equal(faults_set(f, &r, "admin", 0, NULL), 0);
}

static void a_fault_follows_the_leader(void **state)
{
	struct faults *f = *state;
	struct fault loss = {.kind = FAULT_LOSS,
			     .peer = 1,
			     .ways = FAULT_OUT,
			     .for_ms = 1000,
			     .when = FAULT_WHEN_LEADS,
			     .amount = 1000};

	add(f, loss);
	loss.peer = 3;
	loss.when = FAULT_WHEN_PEER_LEADS;
	add(f, loss);
	assert_true(faults_passes(f, FAULT_OUT, 1, 0));
	assert_true(faults_passes(f, FAULT_OUT, 3, 0));
	faults_led_by(f, 2);
	assert_false(faults_passes(f, FAULT_OUT, 1, 0));
	assert_true(faults_passes(f, FAULT_OUT, 3, 0));
	faults_led_by(f, 3);
	assert_true(faults_passes(f, FAULT_OUT, 1, 0));
	assert_false(faults_passes(f, FAULT_OUT, 3, 0));
	faults_led_by(f, 0);
	clear(f, 0);
}

static void a_fault_of_the_node_strikes_until_its_time_is_over(void **state)
{
	struct faults *f = *state;
	int64_t ms = 0;

	add(f, (struct fault){.kind = FAULT_FSYNC_STALL, .for_ms = 1000, .amount = 200});
	assert_true(faults_strikes(f, FAULT_FSYNC_STALL, 999, &ms));
	assert_int_equal(ms, 200);
	assert_false(faults_strikes(f, FAULT_FSYNC_ERROR, 999, NULL));
	assert_false(faults_strikes(f, FAULT_FSYNC_STALL, 1000, NULL));
	/* Healing one link leaves it; healing all does not. */
	clear(f, 1);
	assert_true(faults_strikes(f, FAULT_FSYNC_STALL, 999, NULL));
	clear(f, 0);
	assert_false(faults_any(f));
}

static void a_partition_leaves_other_faults_there(void **state)
{
	struct faults *f = *state;
	struct fault_request r = {.op = FAULT_SET, .replace = true};
	struct fault_state states[FAULT_RULES_MAX];

	cut(f, 1, FAULT_BOTH, 1000, 0);
	add(f,
	    (struct fault){
		    .kind = FAULT_DELAY, .peer = 1, .ways = FAULT_OUT, .for_ms = 9, .amount = 5});
	assert_int_equal(faults_set(f, &r, "admin", 0, NULL), 0);
	assert_int_equal(faults_list(f, states, 0), 1);
	assert_int_equal(states[0].fault.kind, FAULT_DELAY);
	clear(f, 0);
}

static void there_is_an_end_to_how_many_there_can_be(void **state)
{
	static struct fault_request r = {.op = FAULT_SET, .faults_n = FAULTS_MAX};
	struct faults *f = *state;
	struct fault_state states[FAULT_RULES_MAX];
	struct err e = {0};

	for (unsigned call = 0; call < 3; call++) {
		for (unsigned i = 0; i < FAULTS_MAX; i++)
			r.faults[i] = (struct fault){.kind = FAULT_LOSS,
						     .peer = 1,
						     .ways = FAULT_OUT,
						     .for_ms = 1000,
						     .types = 1 + call * FAULTS_MAX + i,
						     .amount = 1};
		r.replace = call == 2; /* of cuts, and there is none */
		assert_int_equal(faults_set(f, &r, "admin", 0, &e), call < 2 ? 0 : ERR_LIMIT);
	}
	assert_non_null(strstr(e.text, "drover fault clear"));
	assert_int_equal(faults_list(f, states, 0), FAULT_RULES_MAX);
	clear(f, 0);
}

static void requests_arrive_as_they_were_sent(void **state)
{
	struct fault_request r = {.op = FAULT_SET,
				  .replace = true,
				  .faults_n = 2,
				  .faults = {CUT(300, FAULT_IN, 0),
					     CUT(7, FAULT_BOTH, FAULT_LEASE_MAX_MS)}},
			     got;
	struct buf b;

	(void)state;
	buf_init(&b, 4096);
	fault_request_encode(&b, &r);
	assert_int_equal(fault_request_decode(&got, buf_slice(&b), NULL), 0);
	assert_int_equal(got.op, FAULT_SET);
	assert_true(got.replace);
	assert_int_equal(got.faults_n, 2);
	assert_int_equal(got.faults[0].peer, 300);
	assert_int_equal(got.faults[0].ways, FAULT_IN);
	assert_int_equal(got.faults[0].for_ms, FAULT_LEASE_MS); /* what 0 means */
	assert_int_equal(got.faults[1].for_ms, FAULT_LEASE_MAX_MS);
	/* Cut anywhere, it is refused. */
	for (size_t n = 0; n < b.len; n++)
		assert_true(fault_request_decode(&got, slice_of(b.data, n), NULL) < 0);
	buf_clear(&b);
	r = (struct fault_request){.op = FAULT_CLEAR, .peers_n = 2, .peers = {1, 3}};
	fault_request_encode(&b, &r);
	assert_int_equal(fault_request_decode(&got, buf_slice(&b), NULL), 0);
	assert_int_equal(got.op, FAULT_CLEAR);
	assert_int_equal(got.peers_n, 2);
	assert_int_equal(got.peers[1], 3);
	buf_done(&b);
}

static void refused(const struct fault_request *r, int code, const char *words)
{
	static struct fault_request got;
	struct err e = {0};
	struct buf b;

	buf_init(&b, 4096);
	fault_request_encode(&b, r);
	assert_int_equal(fault_request_decode(&got, buf_slice(&b), &e), code);
	if (!strstr(e.text, words))
		fail_msg("'%s' says nothing of '%s'", e.text, words);
	buf_done(&b);
}

static void what_is_out_of_bounds_is_refused_with_the_bound(void **state)
{
	struct fault_request r = {.op = FAULT_SET, .faults_n = 1};

	(void)state;
	r.faults[0] = (struct fault)CUT(1, FAULT_IN, FAULT_LEASE_MAX_MS + 1);
	refused(&r, ERR_INVALID, "at most 3600 s");
	r.faults[0] = (struct fault)CUT(1, 4, 1000);
	refused(&r, ERR_INVALID, "in, out or both");
	r.faults[0] = (struct fault)CUT(1, 0, 1000);
	refused(&r, ERR_INVALID, "in, out or both");
	r.faults[0] = (struct fault)CUT(1, FAULT_IN, 1000);
	r.faults[0].kind = (enum fault_kind)99;
	refused(&r, ERR_UNSUPPORTED, "fault kind 99");
	r.faults[0] = (struct fault){
		.kind = FAULT_LOSS, .peer = 1, .ways = FAULT_OUT, .for_ms = 1, .amount = 1001};
	refused(&r, ERR_INVALID, "'loss 0.1%' and 'loss 100%'");
	r.faults[0].amount = 100;
	r.faults[0].ways = FAULT_BOTH;
	refused(&r, ERR_INVALID, "inject it at the other end");
	r = (struct fault_request){.op = (enum fault_op)77};
	refused(&r, ERR_PROTOCOL, "malformed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cut_takes_its_peer_and_ways_only),
		cmocka_unit_test(a_lease_ends_to_the_millisecond_without_anybody),
		cmocka_unit_test(setting_a_cut_again_replaces_its_lease),
		cmocka_unit_test(replacing_leaves_nothing_of_what_was),
		cmocka_unit_test(healing_a_peer_leaves_the_others_cut),
		cmocka_unit_test(a_set_about_no_peer_changes_nothing),
		cmocka_unit_test(the_list_tells_what_is_left_and_what_was_lost),
		cmocka_unit_test(a_fault_follows_the_leader),
		cmocka_unit_test(a_fault_of_the_node_strikes_until_its_time_is_over),
		cmocka_unit_test(a_partition_leaves_other_faults_there),
		cmocka_unit_test(there_is_an_end_to_how_many_there_can_be),
		cmocka_unit_test(requests_arrive_as_they_were_sent),
		cmocka_unit_test(what_is_out_of_bounds_is_refused_with_the_bound),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
