#include "agent/members/users.h"
#include "agent/members/users_tickets.h"
#include "common/sha1.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sodium.h>
#include <string.h>

#include <cmocka.h>

static uint8_t secret[LOGIN_SECRET_BYTES];
static uint8_t token_key[LOGIN_TOKEN_KEY_BYTES];

static const struct agent_conf nobody;
static uint64_t index_now;

static struct value text(const char *s)
{
	return value_text(slice_str(s));
}

static void put(struct users *l, int kind, const char *name, const char *role, struct value blob,
		const char *namespace)
{
	struct value row[] = {value_int(kind), text(name), text(role), blob, text(namespace)};

	assert_int_equal(users_row(l, row, 5), 0);
}

static struct users *make(const char *role)
{
	struct users *l;

	assert_int_equal(users_new(&l, &nobody, NULL), 0);
	users_begin(l);
	put(l, 0, "Alice", role, value_blob(slice_of(secret, sizeof secret)), "");
	put(l, 1, "alice", "writer", value_null(), "shop");
	put(l, 2, "tokens", "", value_blob(slice_of(token_key, sizeof token_key)), "");
	users_end(l, ++index_now);
	return l;
}

static void a_password_is_right_or_not(void **state)
{
	struct users *l = make("reader");
	struct login who;
	struct err e;

	(void)state;
	assert_false(users_remembers(l, slice_str("alice"), slice_str("s3cret")));
	assert_int_equal(users_check(l, slice_str("alice"), slice_str("s3cret"), &who, &e), 0);
	assert_string_equal(who.name, "Alice");
	assert_int_equal(who.role, LINK_ROLE_READER);
	assert_true(users_remembers(l, slice_str("ALICE"), slice_str("s3cret")));
	assert_int_equal(users_check(l, slice_str("alice"), slice_str("S3cret"), &who, &e),
			 ERR_AUTH);
	assert_int_equal(users_check(l, slice_str("bob"), slice_str("s3cret"), &who, &e), ERR_AUTH);
	assert_int_equal(users_check(l, slice_str(""), slice_str(""), &who, &e), ERR_AUTH);
	users_free(l);
}

static void load(struct users *l, const char *role, const char *shop)
{
	users_begin(l);
	put(l, 0, "Alice", role, value_blob(slice_of(secret, sizeof secret)), "");
	put(l, 0, "bob", "reader", value_blob(slice_of(secret, sizeof secret)), "");
	if (shop)
		put(l, 1, "alice", shop, value_null(), "shop");
	users_end(l, ++index_now);
}

static void who_loses_something_has_another_stamp(void **state)
{
	struct users *l;

	(void)state;
	assert_int_equal(users_new(&l, &nobody, NULL), 0);
	assert_int_equal(users_stamp(l, "alice"), 0);
	load(l, "reader", "writer");
	uint64_t alice = users_stamp(l, "alice"), bob = users_stamp(l, "BOB");
	uint64_t changes = users_changes(l);
	assert_true(alice != 0 && bob != 0);
	load(l, "reader", "writer");
	load(l, "reader", "admin"); /* more than before */
	assert_int_equal(users_stamp(l, "alice"), alice);
	assert_int_equal(users_changes(l), changes);
	load(l, "reader", "reader");
	assert_true(users_stamp(l, "alice") > alice);
	assert_true(users_changes(l) > changes);
	alice = users_stamp(l, "alice");
	load(l, "reader", NULL);
	assert_true(users_stamp(l, "alice") > alice);
	alice = users_stamp(l, "alice");
	load(l, "writer", NULL);
	assert_true(users_stamp(l, "alice") > alice);
	assert_int_equal(users_stamp(l, "bob"), bob);
	changes = users_changes(l);
	users_begin(l);
	users_end(l, ++index_now);
	assert_int_equal(users_stamp(l, "bob"), 0);
	assert_true(users_changes(l) > changes);
	users_free(l);
}

static void put_key(struct users *u, const char *name, const char *role, uint8_t first)
{
	uint8_t key[LINK_KEY_BYTES] = {first};

	put(u, 3, name, role, value_blob(slice_of(key, sizeof key)), "");
}

static void keys_are_agent_inis_until_the_table_has_some(void **state)
{
	static struct agent_conf conf = {.users = {{.name = "ops", .role = LINK_ROLE_ADMIN}},
					 .users_n = 1};
	struct conf_user list[CONF_USERS_MAX];
	struct users *u;

	(void)state;
	assert_int_equal(users_new(&u, &conf, NULL), 0);
	uint64_t version = users_version(u);
	load(u, "reader", NULL); /* with passwords only */
	assert_true(users_find(u, "OPS", &list[0]));
	assert_int_equal(users_version(u), version);

	users_begin(u);
	put_key(u, "zoe", "writer", 1);
	put_key(u, "Amy", "admin", 2);
	users_end(u, 1000);
	assert_int_equal(users_list(u, list), 2);
	assert_string_equal(list[0].name, "Amy");
	assert_int_equal(list[0].key[0], 2);
	assert_int_equal(list[1].role, LINK_ROLE_WRITER);
	assert_false(users_find(u, "ops", &list[0]));
	assert_true(users_version(u) > version);

	/* What was before does not come back, and the same again is no change. */
	version = users_version(u);
	users_begin(u);
	put_key(u, "zoe", "writer", 1);
	users_end(u, 999);
	assert_true(users_find(u, "amy", &list[0]));
	users_begin(u);
	put_key(u, "Amy", "admin", 2);
	put_key(u, "zoe", "writer", 1);
	users_end(u, 1001);
	assert_int_equal(users_version(u), version);
	users_free(u);
}

static void what_mysql_checks_is_the_hash_of_the_hash(void **state)
{
	static const uint8_t of_password[] = {0x24, 0x70, 0xc0, 0xc0, 0x6d, 0xee, 0x42,
					      0xfd, 0x16, 0x18, 0xbb, 0x99, 0x00, 0x5a,
					      0xdc, 0xa2, 0xec, 0x9d, 0x1e, 0x19};
	uint8_t kept[LOGIN_SECRET_BYTES], hash[SHA1_BYTES];

	(void)state;
	/* SELECT PASSWORD('password') of any MySQL. */
	assert_int_equal(login_hash(slice_str("password"), kept, NULL), 0);
	assert_memory_equal(kept + 1, of_password, sizeof of_password);
	/* FIPS 180's own examples: one block, and two. */
	sha1(slice_str("abc"), hash);
	assert_int_equal(hash[0], 0xa9);
	assert_int_equal(hash[19], 0x9d);
	sha1(slice_str("abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq"), hash);
	assert_int_equal(hash[0], 0x84);
	assert_int_equal(hash[19], 0xf1);
	assert_int_equal(login_hash(slice_str(""), kept, NULL), ERR_INVALID);
}

static void a_password_is_carried_to_another_cluster_by_its_hash(void **state)
{
	uint8_t kept[LOGIN_SECRET_BYTES];
	struct login_secret taken;
	char text[256];

	(void)state;
	assert_int_equal(login_hash(slice_str("password"), kept, NULL), 0);
	sodium_bin2base64(text, sizeof text, kept, sizeof kept, sodium_base64_VARIANT_ORIGINAL);
	assert_int_equal(login_hash_take(text, &taken, NULL), 0);
	assert_memory_equal(taken.bytes, kept, sizeof kept);
	/* One that costs more to check is not taken. */
	assert_non_null(strstr((char *)kept + 53, "t=2"));
	memcpy(strstr((char *)kept + 53, "t=2"), "t=9", 3);
	sodium_bin2base64(text, sizeof text, kept, sizeof kept, sodium_base64_VARIANT_ORIGINAL);
	assert_int_equal(login_hash_take(text, &taken, NULL), ERR_INVALID);
	assert_int_equal(login_hash_take("password", &taken, NULL), ERR_INVALID);
}

static void the_most_specific_host_is_chosen(void **state)
{
	/* A host as typed, and an address for which it is the best one. */
	static const char *const hosts[][2] = {
		{"%", "fd00::2"},
		{"10.%", "10.2.0.1"},
		{"10.3._.%", "10.3.4.1"},
		{"10.1.0.0/255.255.0.0", "10.1.9.9"},
		{"10.1.2.0/24", "10.1.2.4"},
		{"10.1.2.3", "::ffff:10.1.2.3"},
		{"FD00:0::1", "fd00::1"},
		{"LocalHost", "::1"},
		{"127.0.0.1", "127.0.0.1"},
	};
	static const char *const wrong[] = {"db.example.com", "%.example.com", "10.1.2.3/8",
					    "10.0.0.0/33", "10.1"};
	enum { N = sizeof hosts / sizeof hosts[0] };
	char accounts[N][ACCOUNT_MAX], chosen[ACCOUNT_MAX];
	struct users *l = make("reader");

	(void)state;
	users_begin(l);
	for (size_t i = 0; i < N; i++) {
		assert_int_equal(account_make("al", hosts[i][0], accounts[i], NULL), 0);
		put(l, 0, accounts[i], "none", value_blob(slice_of(secret, sizeof secret)), "");
	}
	put(l, 0, "bo@localhost", "none", value_blob(slice_of(secret, sizeof secret)), "");
	users_end(l, ++index_now);
	for (size_t i = 0; i < N; i++) {
		assert_true(users_match(l, "AL", hosts[i][1], chosen));
		assert_string_equal(chosen, accounts[i]);
	}
	assert_true(users_match(l, "bo", "127.0.0.2", chosen));
	assert_string_equal(chosen, "");
	assert_false(users_match(l, "bo@localhost", "127.0.0.1", chosen));
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(account_make("al", wrong[i], chosen, NULL), ERR_UNSUPPORTED);
	users_free(l);
}

static void the_higher_role_counts_where_it_is_granted(void **state)
{
	struct users *l = make("reader");

	(void)state;
	assert_int_equal(users_privileges(l, "alice", slice_str("shop"), LINK_ROLE_READER),
			 PRIVILEGES_WRITER);
	assert_int_equal(users_privileges(l, "ALICE", slice_str("SHOP"), 0), PRIVILEGES_WRITER);
	assert_int_equal(users_privileges(l, "alice@10.0.0.1", slice_str("shop"), 0), 0);
	assert_int_equal(users_privileges(l, "alice", slice_str("main"), LINK_ROLE_READER),
			 privileges_effective(PRIVILEGES_READER));
	assert_int_equal(users_privileges(l, "alicea", slice_str("shop"), 0), 0);
	assert_int_equal(users_privileges(l, "alice", slice_str("shop"), LINK_ROLE_ADMIN),
			 PRIVILEGES_ALL);
	users_free(l);
}

static void another_role_makes_old_tokens_worthless(void **state)
{
	struct users *a = make("reader"), *b = make("writer");
	struct login before, after;
	uint8_t key[LOGIN_TOKEN_KEY_BYTES];

	(void)state;
	assert_true(users_login(a, slice_str("alice"), &before));
	assert_true(users_login(b, slice_str("alice"), &after));
	assert_true(before.version != after.version);
	assert_true(users_token_key(a, key));
	assert_memory_equal(key, token_key, sizeof key);
	users_free(a);
	users_free(b);
}

static void a_late_node_switches_to_the_new_secret_at_once(void **state)
{
	struct users *u = make("reader");
	uint8_t replacement[LOGIN_TOKEN_KEY_BYTES] = {1}, key[LOGIN_TOKEN_KEY_BYTES];
	uint8_t both[TICKET_SECRETS][LOGIN_TOKEN_KEY_BYTES];

	(void)state;
	users_begin(u);
	put(u, 2, "tokens", "", value_blob(slice_of(replacement, sizeof replacement)), "");
	users_end(u, ++index_now);
	assert_int_equal(users_ticket_secrets(u, both), 2);
	assert_memory_equal(both[TICKET_SEALING], token_key, sizeof key);
	assert_memory_equal(both[TICKET_ALSO_VALID], replacement, sizeof key);
	users_ticket_switch(u);
	assert_true(users_ticket_secret(u, TICKET_SEALING, key));
	assert_memory_equal(key, replacement, sizeof key);
	assert_true(users_ticket_secret(u, TICKET_ALSO_VALID, key));
	assert_memory_equal(key, token_key, sizeof key);
	users_free(u);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_password_is_right_or_not),
		cmocka_unit_test(who_loses_something_has_another_stamp),
		cmocka_unit_test(keys_are_agent_inis_until_the_table_has_some),
		cmocka_unit_test(what_mysql_checks_is_the_hash_of_the_hash),
		cmocka_unit_test(a_password_is_carried_to_another_cluster_by_its_hash),
		cmocka_unit_test(the_most_specific_host_is_chosen),
		cmocka_unit_test(the_higher_role_counts_where_it_is_granted),
		cmocka_unit_test(another_role_makes_old_tokens_worthless),
		cmocka_unit_test(a_late_node_switches_to_the_new_secret_at_once),
	};

	if (sodium_init() < 0 || login_hash(slice_str("s3cret"), secret, NULL))
		return 1;
	randombytes_buf(token_key, sizeof token_key);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
