/* The cluster client and nodes that it was not given: it learns of them from those that it knows,
 * and believes nobody else. */
#include "tests/unit/kits/fake_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct hub *hub;
static struct client *client;
static struct caller *caller;

/* As drover does with a cluster.ini that has nodes 1 and 2 only. */
static bool trust_two(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx;
	(void)purpose;
	claimed->role = LINK_ROLE_NODE;
	for (unsigned i = 0; i < 2; i++) {
		if (memcmp(claimed->key, fake.nodes[i].options.self.key, LINK_KEY_BYTES) == 0)
			return true;
	}
	return false;
}

/* A client that knows nodes 1 and 2, or these and node 3 at an old address of its. */
static void open_client(const char *old_address_of_3)
{
	struct client_node nodes[3] = {
		{1, fake.nodes[0].address}, {2, fake.nodes[1].address}, {3, old_address_of_3}};
	struct client_options o = {
		.nodes = nodes,
		.nodes_n = old_address_of_3 ? 3 : 2,
		.connections = 2,
		.timeout_ms = FIXTURE_WAIT_MS,
	};
	struct hub_options h;

	fixture_options(&h, LINK_USER, 7);
	h.trust = trust_two;
	assert_int_equal(hub_new(&hub, &h, NULL), 0);
	o.hub = hub;
	assert_int_equal(client_new(&client, &o, NULL), 0);
	assert_int_equal(caller_new(&caller, client, NULL), 0);
}

static void close_client(void)
{
	caller_free(caller);
	client_free(client);
	hub_free(hub);
}

static int write_within(uint32_t timeout_ms)
{
	const struct client_statement insert = {.text = slice_str("INSERT INTO t VALUES(1)")};
	const struct client_request r = {.mode = SQL_WRITE,
					 .timeout_ms = timeout_ms,
					 .statements = &insert,
					 .statements_n = 1};
	struct sql_answer a;
	struct buf body;
	struct err e = {0};

	buf_init(&body, 1 << 20);
	int rc = client_wait(caller, &r, &body, &a, &e);
	buf_done(&body);
	return rc;
}

static uint64_t met(void)
{
	struct client_stats st;

	client_stats(client, &st);
	return st.met;
}

static void begin(void)
{
	fake_start();
	fake.tells_members = true;
	fake_lead(3);
}

static void a_leader_that_was_not_given_is_met_and_written_to(void **state)
{
	struct buf body;

	(void)state;
	begin();
	open_client(NULL);
	assert_null(client_conn(client, 3));
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_requests(3), 1);
	assert_int_equal(met(), 1);
	/* From now on it is as any other. */
	fake_lead(1);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	fake_lead(3);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_writes(), 3);
	assert_int_equal(met(), 1);
	assert_int_equal(fake_statuses(), 1);
	buf_init(&body, 1 << 16);
	assert_int_equal(client_rpc(client, 3, RPC_BARRIER, slice_str(""), 0, &body, NULL), 0);
	assert_string_equal(buf_str(&body), "n3");
	buf_done(&body);
	close_client();
	fake_stop();
}

static void it_is_met_also_when_those_given_are_gone_later(void **state)
{
	(void)state;
	begin();
	open_client(NULL);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	fake_node_down(&fake.nodes[0]);
	fake_node_down(&fake.nodes[1]);
	for (unsigned i = 0; i < 5; i++)
		assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_writes(), 6);
	close_client();
	fake_stop();
}

static void whoever_cannot_prove_the_key_that_was_told_is_not_written_to(void **state)
{
	(void)state;
	begin();
	fake.wrong_key_of = 3;
	open_client(NULL);
	assert_int_not_equal(write_within(700), 0);
	assert_int_equal(met(), 1);
	assert_int_equal(fake_requests(3), 0);
	fake_lead(2);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_writes(), 1);
	close_client();
	fake_stop();
}

static void who_cannot_lead_is_not_met(void **state)
{
	static const char *const roles[] = {"replica", "removed", "king"};

	(void)state;
	for (unsigned i = 0; i < 3; i++) {
		begin();
		fake.role_of_3 = roles[i];
		open_client(NULL);
		assert_int_not_equal(write_within(400), 0);
		assert_int_equal(met(), 0);
		/* Asked again now and then, not with each answer. */
		assert_true(fake_statuses() >= 1 && fake_statuses() <= 10);
		close_client();
		fake_stop();
	}
}

static void a_node_that_has_moved_is_found_again(void **state)
{
	char nowhere[64];

	(void)state;
	begin();
	fixture_address(fixture_free_port(), nowhere, sizeof nowhere);
	open_client(nowhere);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_requests(3), 1);
	assert_int_equal(met(), 1);
	close_client();
	fake_stop();
}

static void nobody_is_met_who_is_known_by_another_address(void **state)
{
	char alias[64];

	(void)state;
	begin();
	snprintf(alias, sizeof alias, "localhost:%s", strchr(fake.nodes[1].address, ':') + 1);
	/* Node 2 is not known at its own address, but answers at this one. */
	struct client_node nodes[2] = {{1, fake.nodes[0].address}, {2, alias}};
	struct client_options o = {.nodes = nodes, .nodes_n = 2, .timeout_ms = FIXTURE_WAIT_MS};
	hub = fixture_hub(LINK_USER, 7);
	o.hub = hub;
	assert_int_equal(client_new(&client, &o, NULL), 0);
	assert_int_equal(caller_new(&caller, client, NULL), 0);
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS && !rpc_conn_is_up(client_conn(client, 2)); ms++)
		fixture_sleep_ms(1);
	assert_true(rpc_conn_is_up(client_conn(client, 2)));
	fake_lead(2);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(met(), 0);
	assert_int_equal(fake_statuses(), 0);
	close_client();
	fake_stop();
}

static void an_address_that_leads_nowhere_from_here_is_not_preferred(void **state)
{
	char given[64];

	(void)state;
	begin();
	memcpy(given, fake.nodes[2].address, sizeof given);
	/* Nodes name their leader by an address of their own network, which was met before. */
	fixture_address(fixture_free_port(), fake.nodes[2].address, sizeof fake.nodes[2].address);
	struct client_node nodes[4] = {{1, fake.nodes[0].address},
				       {3, given},
				       {2, fake.nodes[1].address},
				       {3, fake.nodes[2].address}};
	struct client_options o = {.nodes = nodes, .nodes_n = 4, .timeout_ms = FIXTURE_WAIT_MS};
	hub = fixture_hub(LINK_USER, 7);
	o.hub = hub;
	assert_int_equal(client_new(&client, &o, NULL), 0);
	assert_int_equal(caller_new(&caller, client, NULL), 0);
	assert_int_equal(write_within(FIXTURE_WAIT_MS), 0);
	assert_int_equal(fake_writes(), 1);
	close_client();
	fake_stop();
}

static void count_down(void *ctx, const struct sql_answer *a)
{
	unsigned *left = ctx;

	assert_int_equal(a->status, 0);
	__atomic_fetch_sub(left, 1, __ATOMIC_SEQ_CST);
}

static void many_callers_meet_it_at_the_same_time(void **state)
{
	const struct client_statement insert = {.text = slice_str("INSERT INTO t VALUES(1)")};
	const struct client_request r = {
		.mode = SQL_WRITE, .statements = &insert, .statements_n = 1};
	struct caller *callers[64];
	unsigned left = 64;

	(void)state;
	begin();
	open_client(NULL);
	for (unsigned i = 0; i < 64; i++)
		assert_int_equal(caller_new(&callers[i], client, NULL), 0);
	for (unsigned i = 0; i < 64; i++)
		assert_int_equal(client_start(callers[i], &r, count_down, &left, NULL), 0);
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS && __atomic_load_n(&left, __ATOMIC_SEQ_CST);
	     ms++)
		fixture_sleep_ms(1);
	assert_int_equal(left, 0);
	assert_int_equal(met(), 1);
	assert_int_equal(fake_writes(), 64);
	for (unsigned i = 0; i < 64; i++)
		caller_free(callers[i]);
	close_client();
	fake_stop();
}

static void the_end_may_come_while_somebody_is_asked(void **state)
{
	const struct client_statement insert = {.text = slice_str("INSERT INTO t VALUES(1)")};
	const struct client_request r = {
		.mode = SQL_WRITE, .statements = &insert, .statements_n = 1};

	(void)state;
	for (unsigned i = 0; i < 20; i++) {
		struct sql_answer a;
		struct buf body;
		begin();
		open_client(NULL);
		buf_init(&body, 1 << 16);
		struct client_request quick = r;
		quick.timeout_ms = 1 + i / 2;
		client_wait(caller, &quick, &body, &a, NULL);
		buf_done(&body);
		close_client();
		fake_stop();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leader_that_was_not_given_is_met_and_written_to),
		cmocka_unit_test(it_is_met_also_when_those_given_are_gone_later),
		cmocka_unit_test(whoever_cannot_prove_the_key_that_was_told_is_not_written_to),
		cmocka_unit_test(who_cannot_lead_is_not_met),
		cmocka_unit_test(a_node_that_has_moved_is_found_again),
		cmocka_unit_test(nobody_is_met_who_is_known_by_another_address),
		cmocka_unit_test(an_address_that_leads_nowhere_from_here_is_not_preferred),
		cmocka_unit_test(many_callers_meet_it_at_the_same_time),
		cmocka_unit_test(the_end_may_come_while_somebody_is_asked),
	};
	link_exit(cmocka_run_group_tests(tests, NULL, NULL));
}
