/* Packets of the MySQL protocol, passwords' proofs, parameters and rows. */
#include "agent/mysql/wire/auth.h"
#include "agent/mysql/wire/params.h"
#include "agent/mysql/wire/rows.h"
#include "common/prng.h"
#include "common/sha1.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROOM (64u << 20)

/* Feeds bytes in pieces of `step` until a packet is whole. */
static size_t feed_all(struct packet_in *p, const struct buf *b, size_t step, bool *ret_whole)
{
	size_t at = 0;

	*ret_whole = false;
	while (at < b->len && !*ret_whole) {
		size_t n = b->len - at < step ? b->len - at : step;
		int64_t took = packet_feed(p, 0, b->data + at, n, ret_whole);
		assert_true(took >= 0);
		at += (size_t)took;
	}
	return at;
}

static void a_packet_comes_back_in_any_pieces(void **state)
{
	struct buf b;
	struct packet_out o = {.b = &b};
	struct packet_in in;
	bool whole;

	(void)state;
	buf_init(&b, ROOM);
	packet_begin(&o);
	buf_append(&b, "hello", 5);
	packet_end(&o);
	buf_append(&b, "next", 4);
	for (size_t step = 1; step < 12; step++) {
		packet_in_init(&in, 100);
		assert_int_equal(feed_all(&in, &b, step, &whole), 9);
		assert_true(whole);
		assert_true(slice_eq(buf_slice(&in.payload), slice_str("hello")));
		packet_in_done(&in);
	}
	buf_done(&b);
}

static void more_than_16_mb_goes_in_several_frames(void **state)
{
	static const size_t sizes[] = {PACKET_FRAME_MAX - 1, PACKET_FRAME_MAX, PACKET_FRAME_MAX + 1,
				       2 * PACKET_FRAME_MAX};

	(void)state;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		struct buf b;
		struct packet_out o = {.b = &b};
		struct packet_in in;
		bool whole;

		buf_init(&b, ROOM);
		packet_begin(&o);
		uint8_t *to = buf_reserve(&b, sizes[i]);
		for (size_t k = 0; k < sizes[i]; k++)
			to[k] = (uint8_t)(k * 7 + k / 251);
		b.len += sizes[i];
		packet_end(&o);
		size_t frames = sizes[i] / PACKET_FRAME_MAX + 1;
		assert_int_equal(o.number, frames);
		assert_int_equal(b.len, sizes[i] + 4 * frames);
		packet_in_init(&in, ROOM);
		assert_int_equal(feed_all(&in, &b, 1 << 20, &whole), b.len);
		assert_true(whole);
		assert_int_equal(in.payload.len, sizes[i]);
		for (size_t k = 0; k < sizes[i]; k += 4093)
			assert_int_equal(in.payload.data[k], (uint8_t)(k * 7 + k / 251));
		packet_in_done(&in);
		buf_done(&b);
	}
}

static void too_large_and_misnumbered_packets_are_refused_at_their_head(void **state)
{
	static const uint8_t large[] = {0, 0, 1, 0}, late[] = {1, 0, 0, 1};
	struct packet_in in;
	bool whole;

	(void)state;
	packet_in_init(&in, 65535);
	assert_int_equal(packet_feed(&in, 0, large, sizeof large, &whole), ERR_LIMIT);
	assert_null(in.payload.data);
	packet_in_done(&in);
	packet_in_init(&in, 65535);
	assert_int_equal(packet_feed(&in, 0, late, sizeof late, &whole), ERR_PROTOCOL);
	packet_in_done(&in);
}

static void a_login_is_read(void **state)
{
	struct packet_login l;
	struct buf b;

	(void)state;
	buf_init(&b, 1000);
	wire_u32(&b, CAN_PROTOCOL_41 | CAN_SECURE_CONNECTION | CAN_CONNECT_WITH_DB |
			     CAN_PLUGIN_AUTH | CAN_LENENC_AUTH);
	wire_u32(&b, 1 << 24);
	wire_u8(&b, 45);
	buf_append(&b, "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 23);
	buf_append(&b, "root", 5);
	packet_put_string(&b, slice_str("12345678901234567890"));
	buf_append(&b, "shop", 5);
	buf_append(&b, AUTH_NATIVE, sizeof AUTH_NATIVE);
	assert_true(packet_login_decode(buf_slice(&b), &l));
	assert_true(slice_eq(l.user, slice_str("root")));
	assert_int_equal(l.proof.n, 20);
	assert_true(slice_eq(l.database, slice_str("shop")));
	assert_true(slice_eq(l.plugin, slice_str(AUTH_NATIVE)));
	for (size_t n = 0; n < 32 + 5 + 21; n++)
		assert_false(packet_login_decode(slice_of(b.data, n), &l) && !l.wants_tls);
	buf_done(&b);
}

static void only_the_password_s_holder_can_prove_it(void **state)
{
	const uint8_t *salt = (const uint8_t *)"abcdefghijklmnopqrst";
	struct auth_user user = {.passwords_n = 2,
				 .passwords = {[1] = {.has_native = true, .has_sha2 = true}}};
	struct login_hashes *h = &user.passwords[1];
	uint8_t first[32], mask[32], both[52], proof[32];

	(void)state;
	sha1(slice_str("secret"), first);
	sha1(slice_of(first, 20), h->native);
	memcpy(both, salt, 20);
	memcpy(both + 20, h->native, 20);
	sha1(slice_of(both, 40), mask);
	for (int i = 0; i < 20; i++)
		proof[i] = first[i] ^ mask[i];
	assert_true(auth_check(h, AUTH_NATIVE, salt, slice_of(proof, 20)));
	proof[3] ^= 1;
	assert_false(auth_check(h, AUTH_NATIVE, salt, slice_of(proof, 20)));
	assert_false(auth_check(h, AUTH_NATIVE, salt, slice_of(proof, 0)));

	crypto_hash_sha256(first, (const uint8_t *)"secret", 6);
	crypto_hash_sha256(h->sha2, first, 32);
	memcpy(both, h->sha2, 32);
	memcpy(both + 32, salt, 20);
	crypto_hash_sha256(mask, both, sizeof both);
	for (int i = 0; i < 32; i++)
		proof[i] = first[i] ^ mask[i];
	assert_true(auth_check(h, AUTH_SHA2, salt, slice_of(proof, 32)));
	assert_false(auth_check(h, AUTH_NATIVE, salt, slice_of(proof, 32)));
	assert_ptr_equal(auth_choose(&user, AUTH_SHA2, salt, slice_of(proof, 32)), h);
	assert_true(auth_check_password(&user, slice_str("secret")));
	assert_false(auth_check_password(&user, slice_str("Secret")));
	assert_false(auth_check_password(&user, slice_str("")));
	h->has_sha2 = false;
	assert_false(auth_check(h, AUTH_SHA2, salt, slice_of(proof, 32)));
	assert_false(auth_check_password(&user, slice_str("secret")));
}

static void parameters_are_read_by_their_types(void **state)
{
	struct param p[7] = {{0}};
	struct buf b;

	(void)state;
	buf_init(&b, 1000);
	wire_u8(&b, 1 << 5); /* the sixth is NULL */
	wire_u8(&b, 1);
	static const uint16_t types[] = {
		TYPE_LONGLONG, TYPE_DOUBLE,	TYPE_VAR_STRING,       TYPE_BLOB,
		TYPE_DATETIME, TYPE_VAR_STRING, TYPE_LONGLONG | 0x8000};
	for (size_t i = 0; i < 7; i++)
		wire_u16(&b, types[i]);
	wire_u64(&b, (uint64_t)-7);
	double three = 3;
	buf_append(&b, &three, sizeof three);
	packet_put_string(&b, slice_str("h\xc3\xa9"));
	packet_put_string(&b, slice_of("\xff\0", 2));
	wire_u8(&b, 7);
	wire_u16(&b, 2024);
	buf_append(&b, "\5\6\7\10\11", 5);
	wire_u64(&b, UINT64_MAX);
	struct rd r = rd_of(buf_slice(&b));
	assert_true(params_decode(&r, p, 7, &(bool){false}));
	assert_true(rd_end(&r));
	assert_true(p[0].value.type == VALUE_INT && p[0].value.i == -7);
	assert_true(p[1].value.type == VALUE_INT && p[1].value.i == 3);
	assert_int_equal(p[2].value.type, VALUE_TEXT);
	assert_int_equal(p[3].value.type, VALUE_BLOB);
	assert_true(slice_eq(p[4].value.s, slice_str("2024-05-06 07:08:09")));
	assert_int_equal(p[5].value.type, VALUE_NULL);
	assert_true(p[6].value.type == VALUE_BLOB &&
		    slice_eq(p[6].value.s, slice_str("\xff\xff\xff\xff\xff\xff\xff\xff")));
	for (size_t n = 0; n < b.len; n++) {
		r = rd_of(slice_of(b.data, n));
		assert_false(params_decode(&r, p, 7, &(bool){false}));
	}
	buf_done(&b);
}

/* One column of two values: what type is it told as? */
static enum packet_type type_of(const char *declared, struct value a, struct value z)
{
	struct sql_answer answer = {.results_n = 1};
	struct sql_result_cursor cursor;
	struct sql_rows_writer w;
	struct sql_result r;
	struct wire_rows rows;
	struct buf b;

	buf_init(&b, 1000);
	sql_rows_begin(&w, &b, 1);
	sql_rows_column(&w, "c", declared);
	value_put(&b, &a);
	value_put(&b, &z);
	sql_rows_end(&w, 2, false);
	answer.results = buf_slice(&b);
	sql_result_cursor_init(&cursor, &answer);
	assert_int_equal(sql_result_next(&cursor, &r), 1);
	assert_int_equal(rows_init(&rows, &r, NULL, true, NULL), 0);
	enum packet_type type = rows.columns[0].type;
	rows_done(&rows);
	buf_done(&b);
	return type;
}

static void a_column_is_told_as_what_holds_all_its_values(void **state)
{
	struct value text = value_text(slice_str("x")), null = value_null();

	(void)state;
	assert_int_equal(type_of("INT", value_int(1), null), TYPE_LONG);
	assert_int_equal(type_of("INT", value_int(1), value_int(1ll << 40)), TYPE_LONGLONG);
	assert_int_equal(type_of("INT", value_int(1), text), TYPE_VAR_STRING);
	assert_int_equal(type_of("TINYINT(1)", value_int(1), value_int(0)), TYPE_TINY);
	assert_int_equal(type_of(NULL, value_int(1), value_real(1.5)), TYPE_DOUBLE);
	assert_int_equal(type_of(NULL, null, null), TYPE_VAR_STRING);
	assert_int_equal(type_of("DATETIME", value_text(slice_str("2024-01-02 03:04:05")), null),
			 TYPE_DATETIME);
	assert_int_equal(type_of("DATETIME", value_text(slice_str("soon")), null), TYPE_VAR_STRING);
	assert_int_equal(type_of("TEXT", text, value_blob(slice_str("x"))), TYPE_BLOB);
}

static void shows(const struct rows_column *c, struct value v, const char *wanted)
{
	struct buf b;

	buf_init(&b, 100);
	rows_put_text(&b, c, &v);
	assert_int_equal(b.data[0], strlen(wanted));
	assert_string_equal(buf_str(&b) + 1, wanted);
	buf_done(&b);
}

/* Up to 15 digits, the C library's rounding gives the number that was stored. */
static void numbers_are_shown_as_they_were_written(void **state)
{
	struct prng prng = {1};
	char text[64];

	(void)state;
	for (unsigned i = 0; i < 20000; i++) {
		struct rows_column c = {.type = TYPE_LONGLONG};
		int64_t v = i ? (int64_t)prng_next(&prng) >> prng_below(&prng, 64) : INT64_MIN;
		snprintf(text, sizeof text, "%" PRId64, v);
		shows(&c, value_int(v), text);
		c.form = ROWS_UNSIGNED;
		snprintf(text, sizeof text, "%" PRIu64, (uint64_t)v);
		shows(&c, value_int(v), text);

		c = (struct rows_column){.type = TYPE_NEWDECIMAL,
					 .form = ROWS_DECIMAL,
					 .scale = (uint8_t)prng_below(&prng, 18)};
		snprintf(text, sizeof text, "%" PRId64 "e-%u", v % 1000000000000000, c.scale);
		double real = strtod(text, NULL);
		snprintf(text, sizeof text, "%.*f", c.scale, real);
		shows(&c, value_real(real), text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_packet_comes_back_in_any_pieces),
		cmocka_unit_test(more_than_16_mb_goes_in_several_frames),
		cmocka_unit_test(too_large_and_misnumbered_packets_are_refused_at_their_head),
		cmocka_unit_test(a_login_is_read),
		cmocka_unit_test(only_the_password_s_holder_can_prove_it),
		cmocka_unit_test(parameters_are_read_by_their_types),
		cmocka_unit_test(a_column_is_told_as_what_holds_all_its_values),
		cmocka_unit_test(numbers_are_shown_as_they_were_written),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
