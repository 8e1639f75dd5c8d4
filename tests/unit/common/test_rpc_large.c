/* Large requests and answers: their data is referenced where they are sent, and kept where they
 * arrive, with and without TLS. */
#include "tests/unit/kits/tls_kit.h"

#include "common/large.h"
#include "common/link/frame.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define LARGE (4u << 20)
#define ROUNDS 40

/* Answers with a head and the request's data, from where it is. */
static void turn_round(void *ctx, struct rpc_call *c)
{
	struct slice body = rpc_call_body(c);
	struct blob *b = blob_new(body.p, (uint32_t)body.n);
	struct slice parts[] = {slice_str("head"), blob_slice(b)};

	(void)ctx;
	rpc_reply_blob(c, parts, 2, b);
	blob_unref(b);
}

/* What `done` has kept of an answer. */
struct kept {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	unsigned done;
	struct slice data;
	struct blob *memory;
	bool copied;
};

static void keep(void *ctx, int status, struct slice body)
{
	struct kept *k = ctx;

	assert_int_equal(status, 0);
	assert_memory_equal(body.p, "head", 4);
	pthread_mutex_lock(&k->lock);
	k->data = slice_of(body.p + 4, body.n - 4);
	k->memory = link_keep(&k->data);
	k->copied = k->data.p != body.p + 4;
	k->done++;
	pthread_cond_signal(&k->cond);
	pthread_mutex_unlock(&k->lock);
}

static void fill(struct blob *b, uint64_t *seed)
{
	for (uint32_t i = 0; i < b->size_bytes; i += 8) {
		uint64_t x = *seed += 0x9e3779b97f4a7c15u;
		memcpy(b->data + i, &x, b->size_bytes - i < 8 ? b->size_bytes - i : 8);
	}
}

static void wait_for_one_holder(struct blob *b)
{
	/* The link lets it go when the write's end is noticed. */
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS && atomic_load(&b->refs) > 1; ms++)
		fixture_sleep_ms(1);
	assert_int_equal(atomic_load(&b->refs), 1);
}

static void check_both_ways(const struct hub_options *at_server,
			    const struct hub_options *at_client)
{
	struct kept k = {.lock = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER};
	uint64_t seed = fixture_seed();
	struct hub *server, *client;
	struct rpc_server *s;
	struct rpc_conn *c;
	char address[64];

	assert_int_equal(hub_new(&server, at_server, NULL), 0);
	assert_int_equal(hub_new(&client, at_client, NULL), 0);
	assert_int_equal(rpc_server_new(&s, server, "127.0.0.1:0", turn_round, NULL, NULL, NULL),
			 0);
	fixture_address(rpc_server_port(s), address, sizeof address);
	assert_int_equal(rpc_conn_new(&c, client, address, NULL, NULL, NULL, NULL), 0);
	for (unsigned i = 0; i < ROUNDS; i++) {
		/* Both sides of each bound, and the first while the connection is made. */
		uint32_t n =
			i % 4 == 0 ? LARGE : 1 + fixture_random(&seed) % (3 * FRAME_LARGE_BYTES);
		struct blob *b = blob_new(NULL, n + 2);
		fill(b, &seed);
		struct slice parts[] = {slice_of(b->data, 1), slice_of(b->data + 2, n)};
		assert_int_equal(
			rpc_start_blob(c, 100, parts, 2, b, FIXTURE_WAIT_MS, keep, &k, NULL), 0);
		pthread_mutex_lock(&k.lock);
		while (k.done == i)
			pthread_cond_wait(&k.cond, &k.lock);
		pthread_mutex_unlock(&k.lock);
		assert_int_equal(k.data.n, 1 + n);
		assert_memory_equal(k.data.p, b->data, 1);
		assert_memory_equal(k.data.p + 1, b->data + 2, n);
		assert_true(n != LARGE || !k.copied);
		wait_for_one_holder(b);
		blob_unref(b);
		blob_unref(k.memory);
	}
	rpc_conn_free(c);
	rpc_server_free(s);
	hub_free(client);
	hub_free(server);
}

static void large_data_is_kept_where_it_was_received(void **state)
{
	struct hub_options server, client;

	(void)state;
	fixture_options(&server, LINK_NODE, 1);
	fixture_options(&client, LINK_USER, 7);
	check_both_ways(&server, &client);
}

static void large_data_travels_encrypted_too(void **state)
{
	struct hub_options server, client;
	static char at_server[CERT_PEM_MAX], at_client[CERT_PEM_MAX];
	struct tls_kit kit;

	(void)state;
	tls_kit_init(&kit);
	fixture_options(&server, LINK_NODE, 1);
	fixture_options(&client, LINK_USER, 7);
	tls_kit_issue(&kit, &server, 3600, at_server);
	tls_kit_issue(&kit, &client, 3600, at_client);
	server.authority = client.authority = kit.authority;
	server.certificate = at_server;
	client.certificate = at_client;
	check_both_ways(&server, &client);
}

#ifndef __SANITIZE_ADDRESS__ /* with it, every blob has its own memory */
static void memory_of_large_blobs_is_used_again_until_it_is_idle(void **state)
{
	struct blob *b = blob_new(NULL, LARGE);
	const void *before = b;

	(void)state;
	large_trim();
	large_trim(); /* nothing is left of other tests */
	memset(b->data, 'x', LARGE);
	blob_unref(b);
	large_trim(); /* it was just used */
	b = blob_new(NULL, LARGE + 1000);
	assert_ptr_equal(b, before);
	assert_int_equal(b->data[LARGE / 2], 'x');
	blob_unref(b);
	large_trim();
	large_trim();
	b = blob_new(NULL, LARGE);
	assert_int_equal(b->data[LARGE / 2], 0); /* fresh from the system */
	blob_unref(b);
}
#endif

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(large_data_is_kept_where_it_was_received),
		cmocka_unit_test(large_data_travels_encrypted_too),
#ifndef __SANITIZE_ADDRESS__
		cmocka_unit_test(memory_of_large_blobs_is_used_again_until_it_is_idle),
#endif
	};
	link_exit(cmocka_run_group_tests(tests, NULL, NULL));
}
