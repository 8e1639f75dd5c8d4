/* Peers over real links: pings, and what is told of each. */
#include "agent/net/peers.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "tests/unit/kits/link_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* One of two nodes. Node 2 sends each message back. */
struct end {
	struct agent_conf conf;
	struct hub *hub;
	struct faults *faults;
	struct peers *peers;
	pthread_mutex_t lock;
	pthread_cond_t cond;
	uint64_t heard; /* the highest number that came back */
	unsigned asked; /* for its terms */
};

static struct end ends[2];

/* By the fast link; `number` travels as the term. */
static bool say(struct end *from, uint64_t number)
{
	struct raft_message m = {.kind = RAFT_TIMEOUT_NOW,
				 .from = from->conf.id,
				 .to = 3 - from->conf.id,
				 .term = number};

	return peers_send(from->peers, 0, &m, NULL, 0);
}

static void on_receive(void *ctx, struct message *take_message)
{
	struct end *at = ctx;
	uint64_t number = take_message->raft.term;

	message_done(take_message);
	if (at == &ends[1]) {
		say(at, number);
		return;
	}
	pthread_mutex_lock(&at->lock);
	if (number > at->heard)
		at->heard = number;
	pthread_cond_broadcast(&at->cond);
	pthread_mutex_unlock(&at->lock);
}

static bool on_terms(void *ctx, struct buf *b)
{
	struct end *at = ctx;

	(void)b;
	pthread_mutex_lock(&at->lock);
	at->asked++;
	pthread_mutex_unlock(&at->lock);
	return false;
}

static void on_terms_reported(void *ctx, uint32_t peer, struct slice terms)
{
	(void)ctx;
	(void)peer;
	(void)terms;
}

static void on_down(void *ctx, uint32_t peer)
{
	(void)ctx;
	(void)peer;
}

/* Node 1 says what it is, node 2 nothing. */
#define SAID "longer than a ping"
#define SAID_STANDING 7

static void on_announce(void *ctx, struct buf *b)
{
	(void)ctx;
	buf_append(b, SAID, sizeof SAID);
}

static unsigned on_announced(void *ctx, uint32_t peer, struct slice body)
{
	(void)ctx;
	return peer == 1 && slice_eq(body, slice_of(SAID, sizeof SAID)) ? SAID_STANDING : 0;
}

/* Did this number come back within so long? */
static bool heard(uint64_t number, unsigned wait_ms)
{
	struct end *at = &ends[0];
	uint64_t until = clock_mono_us() + wait_ms * 1000ull;
	struct timespec ts = {(time_t)(until / 1000000), (long)(until % 1000000) * 1000};
	int rc = 0;

	pthread_mutex_lock(&at->lock);
	while (at->heard < number && rc == 0)
		rc = pthread_cond_timedwait(&at->cond, &at->lock, &ts);
	bool yes = at->heard >= number;
	pthread_mutex_unlock(&at->lock);
	return yes;
}

/* There and back. All that node 1 asked before on the fast link has been answered then, too. */
static void exchange(void)
{
	static uint64_t number = 1000000;

	assert_true(say(&ends[0], ++number));
	assert_true(heard(number, FIXTURE_WAIT_MS));
}

static void connect_both(void)
{
	uint64_t until_ms = clock_mono_ms() + FIXTURE_WAIT_MS;
	uint64_t number = 0;

	do {
		assert_true(clock_mono_ms() < until_ms);
		for (unsigned i = 0; i < 2; i++)
			peers_tick(ends[i].peers, clock_mono_ms());
		say(&ends[0], ++number);
	} while (!heard(1, 20));
}

static int setup(void **state)
{
	struct hub_options o[2];
	struct conf_node rows[2] = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}};

	(void)state;
	log_set_level(LOG_ERROR);
	for (unsigned i = 0; i < 2; i++) {
		fixture_options(&o[i], LINK_NODE, i + 1);
		memcpy(rows[i].key, o[i].self.key, LINK_KEY_BYTES);
		fixture_address(fixture_free_port(), rows[i].peer, sizeof rows[i].peer);
	}
	for (unsigned i = 0; i < 2; i++) {
		struct end *at = &ends[i];
		*at = (struct end){.conf = {.id = i + 1, .peers_n = 2}};
		memcpy(at->conf.peers, rows, sizeof rows);
		strcpy(at->conf.peer, rows[i].peer);
		pthread_mutex_init(&at->lock, NULL);
		cond_init_monotonic(&at->cond);
		assert_int_equal(hub_new(&at->hub, &o[i], NULL), 0);
		assert_int_equal(faults_new(&at->faults, &at->conf, NULL), 0);
		struct peers_events ev = {.receive = on_receive,
					  .terms = on_terms,
					  .terms_reported = on_terms_reported,
					  .down = on_down,
					  .announce = i == 0 ? on_announce : NULL,
					  .announced = on_announced,
					  .faults = at->faults,
					  .ctx = at};
		assert_int_equal(peers_new(&at->peers, at->hub, &at->conf, &ev, NULL), 0);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 2; i++)
		hub_free(ends[i].hub);
	for (unsigned i = 0; i < 2; i++) {
		peers_free(ends[i].peers);
		faults_free(ends[i].faults);
		pthread_cond_destroy(&ends[i].cond);
		pthread_mutex_destroy(&ends[i].lock);
	}
	return 0;
}

static unsigned ends_asked(struct end *at)
{
	pthread_mutex_lock(&at->lock);
	unsigned asked = at->asked;
	pthread_mutex_unlock(&at->lock);
	return asked;
}

static struct peer_state other(void)
{
	struct peer_state states[CONF_NODES_MAX];

	assert_int_equal(peers_list(ends[0].peers, states), 1);
	assert_int_equal(states[0].id, 2);
	return states[0];
}

static void listen_both(void)
{
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(peers_listen(ends[i].peers, NULL), 0);
}

static void who_says_too_little_is_neither_heard_nor_told_anything(void **state)
{
	const uint64_t never = 1u << 30;
	unsigned standing = 0;

	(void)state;
	assert_false(peers_standing(ends[0].peers, 2, &standing));
	listen_both();
	connect_both();
	exchange();
	assert_true(peers_standing(ends[0].peers, 2, &standing));
	assert_int_equal(standing, PEER_STANDING_SILENT);
	assert_true(peers_standing(ends[1].peers, 1, &standing));
	assert_int_equal(standing, SAID_STANDING);
	assert_int_equal(ends_asked(&ends[1]), 0);
	/* The one that said enough goes on being heard: what comes back is passed over. */
	peers_require(ends[1].peers, SAID_STANDING);
	exchange();
	peers_require(ends[0].peers, SAID_STANDING);
	assert_false(say(&ends[0], never));
	assert_true(say(&ends[1], never));
	assert_false(heard(never, 200));
	peers_require(ends[0].peers, PEER_STANDING_SILENT);
	exchange();
}

static void a_peer_that_was_never_heard_has_no_times(void **state)
{
	(void)state;
	struct peer_state s = other();
	assert_false(s.up);
	assert_int_equal(s.rtt_us, 0);
	assert_true(s.heard_ms == UINT64_MAX);
	assert_int_equal(s.received_bytes, 0);
}

static void a_ping_tells_the_round_trip_and_asks_for_nothing_else(void **state)
{
	(void)state;
	listen_both();
	connect_both();
	assert_int_equal(other().rtt_us, 0);
	uint64_t begun_us = clock_mono_us();
	peers_ping(ends[0].peers);
	exchange();
	struct peer_state s = other();
	assert_true(s.up);
	assert_in_range(s.rtt_us, 1, clock_mono_us() - begun_us);
	assert_true(s.heard_ms != UINT64_MAX);
	assert_true(s.sent_bytes > 0);
	assert_int_equal(ends[1].asked, 0);
	peers_ask_terms(ends[0].peers);
	exchange();
	assert_int_equal(ends[1].asked, 1);
}

static void what_a_cut_takes_was_not_heard(void **state)
{
	struct fault_request cut = {
		.op = FAULT_SET,
		.faults_n = 1,
		.faults = {{.kind = FAULT_CUT, .peer = 2, .ways = FAULT_IN, .for_ms = 3600000}}};
	struct fault_request heal = {.op = FAULT_CLEAR};
	struct fault_state lost = {0};
	uint64_t until_ms = clock_mono_ms() + FIXTURE_WAIT_MS;

	(void)state;
	listen_both();
	connect_both();
	exchange();
	uint64_t before = other().received_bytes;
	assert_int_equal(faults_set(ends[0].faults, &cut, "test", clock_mono_ms(), NULL), 0);
	peers_ping(ends[0].peers);
	while (lost.lost == 0) {
		assert_true(clock_mono_ms() < until_ms);
		assert_int_equal(faults_list(ends[0].faults, &lost, clock_mono_ms()), 1);
		fixture_sleep_ms(1);
	}
	assert_int_equal(other().received_bytes, before);
	assert_int_equal(other().rtt_us, 0);
	faults_clear(ends[0].faults, &heal, "test", clock_mono_ms());
	exchange();
	assert_true(other().received_bytes > before);
}

/* Far more than the test may last: so what arrives was let go, not waited for. */
static void what_is_held_back_leaves_when_the_network_is_healed(void **state)
{
	struct fault_request delay = {.op = FAULT_SET,
				      .faults_n = 1,
				      .faults = {{.kind = FAULT_DELAY,
						  .peer = 2,
						  .ways = FAULT_OUT,
						  .for_ms = 3600000,
						  .types = 1u << FAULT_TRANSFER,
						  .amount = 60000}}};
	struct fault_request heal = {.op = FAULT_CLEAR};

	(void)state;
	listen_both();
	connect_both();
	exchange();
	assert_int_equal(faults_set(ends[0].faults, &delay, "test", clock_mono_ms(), NULL), 0);
	assert_true(say(&ends[0], 3000000));
	/* Another type is not held up, and what came back after it shows that the first is. */
	peers_ask_terms(ends[0].peers);
	while (ends_asked(&ends[1]) == 0)
		fixture_sleep_ms(1);
	assert_false(heard(3000000, 0));
	faults_clear(ends[0].faults, &heal, "test", clock_mono_ms());
	assert_true(heard(3000000, FIXTURE_WAIT_MS));
}

#define STALL_MS 20

/* Sends pings that all wait in one stall, and returns when they are answered. */
static void stall_pings(unsigned count)
{
	/* Node 1 needs this lock for the echo, so the answers queue up behind that. */
	pthread_mutex_lock(&ends[0].lock);
	bool sent = say(&ends[0], 1);
	for (unsigned i = 0; i < count; i++)
		peers_ping(ends[0].peers);
	fixture_sleep_ms(STALL_MS);
	pthread_mutex_unlock(&ends[0].lock);
	assert_true(sent);
	exchange();
}

static void one_stall_counts_as_one_round_trip(void **state)
{
	(void)state;
	listen_both();
	connect_both();
	for (unsigned i = 0; i < PEER_TRIPS; i++) {
		assert_int_equal(other().sustained_rtt_us, 0);
		stall_pings(PEER_TRIPS);
	}
	assert_true(other().sustained_rtt_us >= STALL_MS * UINT64_C(1000));

	peers_ping(ends[0].peers);
	exchange();
	assert_in_range(other().sustained_rtt_us, 1, other().rtt_us);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_peer_that_was_never_heard_has_no_times, setup,
						teardown),
		cmocka_unit_test_setup_teardown(
			a_ping_tells_the_round_trip_and_asks_for_nothing_else, setup, teardown),
		cmocka_unit_test_setup_teardown(what_a_cut_takes_was_not_heard, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_says_too_little_is_neither_heard_nor_told_anything, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_held_back_leaves_when_the_network_is_healed,
						setup, teardown),
		cmocka_unit_test_setup_teardown(one_stall_counts_as_one_round_trip, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
