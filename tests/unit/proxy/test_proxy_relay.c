/* The protocol between a proxy and a node: framing, stored items, seals and the hello. */
#include "agent/mysql/wire/ticket.h"
#include "common/prng.h"
#include "console/proxy/decode.h"
#include "console/proxy/state.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>

#define SPACE (128u << 20)

static void put_packet(struct buf *b, struct slice payload)
{
	struct packet_out o = {.b = b};

	packet_begin(&o);
	buf_append(b, payload.p, payload.n);
	packet_end(&o);
}

static void messages_are_found_between_packets_of_any_size(void **state)
{
	const size_t sizes[] = {0, 1, 2, 3, 300, PACKET_FRAME_MAX, PACKET_FRAME_MAX + 10};
	uint8_t *data = calloc(1, PACKET_FRAME_MAX + 10);
	struct buf stream, wanted, got;
	struct prng random = {1};
	struct relay_message m;
	struct splitter s;
	size_t found = 0;

	(void)state;
	data[PACKET_FRAME_MAX] = 0xff; /* a second frame may begin like a message */
	buf_init(&stream, SPACE);
	buf_init(&wanted, SPACE);
	buf_init(&got, SPACE);
	for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
		struct slice payload = slice_of(data, sizes[i]);
		put_packet(&wanted, payload);
		put_packet(&stream, payload);
		relay_put(&stream, &(struct relay_message){.kind = RELAY_DONE, .items = payload});
	}
	/* SIGNAL lets a client choose an error's number. */
	packet_error(&(struct packet_out){.b = &wanted}, 65536, "45000", "");
	packet_error(&(struct packet_out){.b = &stream}, 65536, "45000", "");
	splitter_init(&s);
	for (struct slice rest = buf_slice(&stream); rest.n;) {
		size_t n = prng_between(&random, 1, found < 5 ? 3 : 70000);
		struct slice piece = slice_of(rest.p, n < rest.n ? n : rest.n);
		rest = slice_from(rest, piece.n);
		while (splitter_feed(&s, &piece, &got, &m) == 1)
			assert_true(slice_eq(m.items, slice_of(data, sizes[found++])));
	}
	assert_int_equal(found, sizeof sizes / sizeof *sizes);
	assert_true(slice_eq(buf_slice(&got), buf_slice(&wanted)));
	splitter_done(&s);
	buf_done(&stream);
	buf_done(&wanted);
	buf_done(&got);
	free(data);
}

static void put_item(struct buf *b, uint64_t key, size_t length)
{
	wire_varint(b, key);
	wire_bytes(b, slice_of("abc", length));
}

static void items_behave_like_an_array(void **state)
{
	struct prng random = {2};
	struct state_items items = {0};
	size_t lengths[40] = {0};
	struct buf b, wanted;

	(void)state;
	buf_init(&b, SPACE);
	buf_init(&wanted, SPACE);
	for (int round = 0; round < 2000; round++) {
		uint32_t changed = prng_below(&random, 40);
		put_item(&b, changed, lengths[changed] = prng_below(&random, 4));
		assert_true(items_update(&items, buf_slice(&b)));
		buf_clear(&b);
		items_put(&items, &b);
		for (uint32_t key = 0; key < 40; key++)
			if (lengths[key])
				put_item(&wanted, key, lengths[key]);
		assert_true(slice_eq(buf_slice(&b), buf_slice(&wanted)));
		buf_done(&b);
		buf_done(&wanted);
	}
	items_done(&items);
}

static struct ticket_keys keys_of(char secret, uint64_t incarnation, const char *proxy, uint32_t id)
{
	const char bytes[32] = {secret};
	struct ticket_keys k;

	ticket_derive_keys(slice_of(bytes, sizeof bytes), incarnation, proxy, id, &k);
	return k;
}

static bool opens(struct ticket_keys k, struct slice item)
{
	struct rd r = rd_of(item);
	struct slice value;
	uint64_t key;

	return relay_item_next(&r, &key, &value) && ticket_open_item(&k, key, &value);
}

static void an_item_is_valid_only_unchanged_and_for_its_session(void **state)
{
	struct ticket_keys k = keys_of('s', 1, "web", 7), restored = keys_of('s', 2, "web", 7);
	struct ticket_keys other = keys_of('s', 1, "web", 8);
	struct buf b;

	(void)state;
	buf_init(&b, SPACE);
	ticket_seal_item(&k, 3, slice_str("value"), &b);
	assert_true(opens(k, buf_slice(&b)));
	assert_false(opens(restored, buf_slice(&b)));
	assert_false(opens(other, buf_slice(&b)));
	assert_false(opens(keys_of('t', 1, "web", 7), buf_slice(&b)));
	assert_false(opens(keys_of('s', 1, "shop", 7), buf_slice(&b)));
	for (size_t i = 0; i < b.len; i++) {
		b.data[i] ^= 1;
		assert_false(opens(k, buf_slice(&b)));
		b.data[i] ^= 1;
	}
	uint64_t seal = ticket_seal_position(&k, 1, 50);
	assert_int_equal(seal, ticket_seal_position(&other, 1, 50));
	assert_int_not_equal(seal, ticket_seal_position(&restored, 1, 50));
	assert_int_not_equal(seal, ticket_seal_position(&k, 2, 50));
	assert_int_not_equal(seal, ticket_seal_position(&k, 1, 51));
	buf_done(&b);
}

static void a_hello_is_valid_for_one_greeting(void **state)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES], salt[PACKET_SALT_BYTES] = {1};
	struct relay_hello hello;
	struct packet_login login;
	struct buf b;

	(void)state;
	crypto_sign_keypair(key, secret);
	buf_init(&b, SPACE);
	relay_hello_put(&(struct packet_out){.b = &b}, "web", secret, 2, salt);
	struct slice payload = slice_from(buf_slice(&b), DECODE_HEADER_BYTES);
	assert_false(packet_login_decode(payload, &login));
	assert_true(relay_hello_decode(payload, &hello));
	assert_true(relay_hello_verify(&hello, key, 2, salt));
	assert_false(relay_hello_verify(&hello, key, 3, salt));
	salt[PACKET_SALT_BYTES - 1]++;
	assert_false(relay_hello_verify(&hello, key, 2, salt));
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(messages_are_found_between_packets_of_any_size),
		cmocka_unit_test(items_behave_like_an_array),
		cmocka_unit_test(an_item_is_valid_only_unchanged_and_for_its_session),
		cmocka_unit_test(a_hello_is_valid_for_one_greeting),
	};
	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
