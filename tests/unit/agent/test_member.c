/* Requests about the members: their form, tokens, and which changes may be. */
#include "agent/members/member_list.h"
#include "agent/request/admin/member.h"
#include "common/version.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static struct member_request add_of(const char *name, unsigned key, unsigned port)
{
	struct member_request r = {.op = MEMBER_ADD, .role = CONF_VOTER, .key = {(uint8_t)key}};

	snprintf(r.name, sizeof r.name, "%s", name);
	snprintf(r.peer, sizeof r.peer, "127.0.0.1:%u", port);
	snprintf(r.rpc, sizeof r.rpc, "127.0.0.1:%u", port + 1);
	return r;
}

static void a_request_comes_back_as_it_was(void **state)
{
	struct member_request r = add_of("n4", 7, 9000), got;
	struct buf b;
	struct err e;

	(void)state;
	r.id = 65535;
	r.role = CONF_REPLICA;
	r.understands = VERSION_FEATURES; /* which it says by itself */
	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&b, &r);
	assert_int_equal(member_request_decode(&got, buf_slice(&b), &e), 0);
	assert_memory_equal(&r, &got, sizeof r);
	for (size_t n = 0; n < b.len; n++)
		assert_int_equal(member_request_decode(&got, slice_of(b.data, n), &e),
				 ERR_PROTOCOL);
	b.data[0] = MEMBER_OPS_END;
	assert_int_equal(member_request_decode(&got, buf_slice(&b), &e), ERR_PROTOCOL);
	buf_done(&b);
}

static int decode(const struct member_request *r, struct err *e)
{
	struct member_request got;
	struct buf b;

	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&b, r);
	int rc = member_request_decode(&got, buf_slice(&b), e);
	buf_done(&b);
	return rc;
}

static void what_cannot_be_is_refused_with_the_reason(void **state)
{
	struct member_request r = add_of("n4", 7, 9000);
	struct err e;

	(void)state;
	snprintf(r.peer, sizeof r.peer, "nowhere");
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "nowhere"));
	r = add_of("leader", 7, 9000);
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r = add_of("n4", 7, 9000);
	memcpy(r.rpc, r.peer, sizeof r.rpc);
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r = (struct member_request){.op = MEMBER_TOKEN};
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r.for_s = MEMBER_TOKEN_S_MAX + 1;
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r.for_s = 60;
	assert_int_equal(decode(&r, &e), 0);
}

static void a_token_is_text_that_holds_a_key(void **state)
{
	struct member_token t = {.cluster_id = "a.cluster-with_dots"}, got;
	char text[MEMBER_TOKEN_TEXT_MAX], around[MEMBER_TOKEN_TEXT_MAX + 8];
	struct err e;

	(void)state;
	assert_int_equal(key_generate(t.secret, t.key, &e), 0);
	member_token_format(&t, text);
	snprintf(around, sizeof around, " %s\n", text);
	assert_int_equal(member_token_parse(around, &got, &e), 0);
	assert_memory_equal(&got, &t, sizeof t);
	text[strlen(text) - 1] = 0;
	assert_int_equal(member_token_parse(text, &got, &e), ERR_INVALID);
	assert_int_equal(member_token_parse("", &got, &e), ERR_INVALID);
	assert_int_equal(member_token_parse(".00", &got, &e), ERR_INVALID);
}

static void a_token_carries_certificates_through_one_line(void **state)
{
	struct member_token t = {.cluster_id = "a.b"}, got;
	struct cert_request r = {.kind = LINK_USER, .name = MEMBER_JOIN_USER, .for_s = 60};
	char text[MEMBER_TOKEN_TEXT_MAX];
	struct err e;

	(void)state;
	assert_int_equal(key_generate(t.secret, t.key, &e), 0);
	memcpy(r.key, t.key, sizeof r.key);
	assert_int_equal(cert_authority("a.b", t.secret, 1, t.ca, &e), 0);
	assert_int_equal(cert_tls_key(t.secret, r.tls_key, &e), 0);
	assert_int_equal(cert_issue("a.b", t.secret, &r, t.cert, &e), 0);
	member_token_format(&t, text);
	assert_null(strchr(text, '\n'));
	assert_int_equal(member_token_parse(text, &got, &e), 0);
	assert_string_equal(got.ca, t.ca);
	assert_string_equal(got.cert, t.cert);
	assert_string_equal(got.cluster_id, "a.b");
	assert_memory_equal(got.secret, t.secret, sizeof t.secret);
	assert_string_equal(got.node_cert, "");
	memcpy(t.node_cert, t.cert, sizeof t.cert);
	member_token_format(&t, text);
	assert_int_equal(member_token_parse(text, &got, &e), 0);
	assert_string_equal(got.ca, t.ca);
	assert_string_equal(got.node_cert, t.cert);
}

static void the_keys_for_a_certificate_are_one_word(void **state)
{
	struct cert_request r = {.kind = LINK_NODE, .key = {1, 2}, .tls_key = {4, 3}}, got;
	char text[CERT_WISH_TEXT_MAX];
	struct err e;

	(void)state;
	cert_wish_format(&r, text);
	assert_int_equal(cert_wish_parse(text, &got, &e), 0);
	assert_int_equal(got.kind, LINK_NODE);
	assert_memory_equal(got.key, r.key, sizeof r.key);
	assert_memory_equal(got.tls_key, r.tls_key, sizeof r.tls_key);
	text[strlen(text) - 1] = 0;
	assert_int_equal(cert_wish_parse(text, &got, &e), ERR_INVALID);
	assert_int_equal(cert_wish_parse("", &got, &e), ERR_INVALID);
}

static void users_and_keys_are_asked_for_in_the_same_form(void **state)
{
	struct member_request r = {.op = MEMBER_USER_SET, .name = "ann", .user_role = 0};
	struct err e;

	(void)state;
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r.user_role = LINK_ROLE_WRITER;
	assert_int_equal(decode(&r, &e), 0);
	strcpy(r.name, MEMBER_JOIN_USER);
	assert_int_equal(decode(&r, &e), ERR_INVALID);
	r = (struct member_request){.op = MEMBER_USER_DROP};
	assert_int_equal(decode(&r, &e), ERR_INVALID);
}

static void a_welcome_becomes_a_configuration(void **state)
{
	static struct agent_conf conf;
	struct err e;
	char text[2000];

	(void)state;
#define KEY "0101010101010101010101010101010101010101010101010101010101010101"
	snprintf(text, sizeof text,
		 "{\"cluster_id\":\"c\",\"shards\":2,\"id\":4,\"name\":\"n4\",\"role\":\"voter\","
		 "\"nodes\":[{\"id\":1,\"name\":\"n1\",\"role\":\"voter\",\"peer\":\"127.0.0.1:1\","
		 "\"rpc\":\"127.0.0.1:2\",\"key\":\"" KEY "\"}],"
		 "\"users\":[{\"name\":\"admin\",\"role\":\"admin\",\"key\":\"" KEY "\"}]}");
	assert_int_equal(member_welcome(slice_str(text), &conf, &e), 0);
	assert_int_equal(conf.id, 4);
	assert_int_equal(conf.shards, 2);
	assert_true(conf.joined);
	assert_int_equal(conf.peers_n, 1);
	assert_int_equal(conf.users[0].role, LINK_ROLE_ADMIN);
	*strstr(text, "\"shards\":2") = 'x';
	assert_int_equal(member_welcome(slice_str(text), &conf, &e), ERR_PROTOCOL);
}

/* --- which changes may be --- */

struct cluster {
	struct member_row rows[16];
	size_t n;
	struct core_view groups[2];
	uint32_t down; /* a bit a node that does not answer */
};

static bool is_up(void *ctx, uint32_t id)
{
	struct cluster *c = ctx;

	return !(c->down & 1u << id);
}

/* "vvl": nodes 1, 2 vote, 3 learns, in every group; x: removed. */
static void make(struct cluster *c, const char *roles)
{
	memset(c, 0, sizeof *c);
	for (unsigned i = 0; roles[i]; i++) {
		struct member_row *row = &c->rows[c->n++];
		row->id = i + 1;
		row->key[0] = (uint8_t)(i + 1);
		row->role = roles[i] == 'v'   ? MEMBER_VOTER
			    : roles[i] == 'l' ? MEMBER_LEARNER
					      : MEMBER_REMOVED;
		snprintf(row->name, sizeof row->name, "n%u", i + 1);
		snprintf(row->peer, sizeof row->peer, "127.0.0.1:%u", 100 * (i + 1));
		snprintf(row->rpc, sizeof row->rpc, "127.0.0.1:%u", 100 * (i + 1) + 1);
		for (unsigned g = 0; g < 2 && roles[i] != 'x'; g++) {
			struct core_view *v = &c->groups[g];
			v->members[v->members_n] = i + 1;
			v->roles[v->members_n++] = roles[i] == 'v' ? RAFT_VOTER : RAFT_LEARNER;
		}
	}
}

static enum member_verdict check(struct cluster *c, struct member_request *r, struct err *e)
{
	struct member_view v = {.rows = c->rows,
				.rows_n = c->n,
				.kept = true,
				.groups = c->groups,
				.groups_n = 2,
				.self = 1,
				.up = is_up,
				.ctx = c};

	return member_check(&v, r, e);
}

static enum member_verdict simple(struct cluster *c, enum member_op op, uint32_t id, struct err *e)
{
	struct member_request r = {.op = op, .id = id};

	return check(c, &r, e);
}

static void a_new_node_gets_the_next_id_and_a_name(void **state)
{
	struct member_request r = add_of("", 9, 9000);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvx");
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	assert_int_equal(r.id, 5);
	assert_string_equal(r.name, "n5");
}

static void nothing_that_was_another_nodes_comes_back(void **state)
{
	struct member_request r = add_of("N4", 9, 9000);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvx");
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "the name n4 was used by node 4"));
	r = add_of("fresh", 4, 9000);
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "its key belonged to the removed node n4"));
	r = add_of("fresh", 9, 9000);
	r.id = 4;
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "the id 4 was used by n4"));
	r = add_of("fresh", 9, 200);
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "127.0.0.1:200 is used by n2"));
	/* An address of one that is gone is free. */
	r = add_of("fresh", 9, 400);
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	assert_int_equal(simple(&c, MEMBER_PROMOTE, 4, &e), MEMBER_NOT);
	assert_int_equal(simple(&c, MEMBER_REMOVE, 4, &e), MEMBER_DONE_ALREADY);
	assert_int_equal(simple(&c, MEMBER_REMOVE, 40, &e), MEMBER_NOT);
	assert_int_equal(e.code, ERR_NOT_FOUND);
}

static void the_same_node_asked_for_twice_gets_the_same_answer(void **state)
{
	struct member_request r = add_of("n3", 3, 300);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvv");
	assert_int_equal(check(&c, &r, &e), MEMBER_DONE_ALREADY);
	assert_int_equal(r.id, 3);
	r = add_of("other", 3, 300);
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
}

static void one_change_at_a_time_but_it_may_be_turned_back(void **state)
{
	struct member_request r = add_of("n5", 9, 9000);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvv");
	c.groups[1].roles[3] = RAFT_LEARNER; /* still catching up in one group */
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_int_equal(e.code, ERR_REFUSED);
	assert_non_null(strstr(e.text, "shard-1 is still adding n4"));
	assert_int_equal(simple(&c, MEMBER_REMOVE, 2, &e), MEMBER_NOT);
	assert_int_equal(simple(&c, MEMBER_REMOVE, 4, &e), MEMBER_GO);
	assert_int_equal(simple(&c, MEMBER_DEMOTE, 4, &e), MEMBER_GO);
	make(&c, "vvv");
	c.groups[0].config_index = 7;
	assert_int_equal(simple(&c, MEMBER_REMOVE, 2, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "has not committed it yet"));
	assert_int_equal(e.code, ERR_BUSY); /* in a moment it has */
}

static void no_change_takes_the_quorum_away(void **state)
{
	struct member_request r = add_of("n4", 9, 9000);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvv");
	c.down = 1u << 3;
	/* The dead one may go, and another may come. */
	assert_int_equal(simple(&c, MEMBER_REMOVE, 3, &e), MEMBER_GO);
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	/* But not one of those that hold it up. */
	assert_int_equal(simple(&c, MEMBER_REMOVE, 2, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "there would be no quorum"));
	assert_non_null(strstr(e.text, "n3 does not"));
	assert_int_equal(simple(&c, MEMBER_DEMOTE, 2, &e), MEMBER_NOT);
	make(&c, "vl");
	assert_int_equal(simple(&c, MEMBER_REMOVE, 1, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "the last voter"));
	c.down = 1u << 2;
	assert_int_equal(simple(&c, MEMBER_REMOVE, 2, &e), MEMBER_GO);
}

static void a_key_is_changed_with_everybody_there_to_hear_it(void **state)
{
	struct member_request r = {.op = MEMBER_KEY, .id = 2, .key = {99}};
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvrx");
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	c.down = 1u << 3;
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "n3 is not responding"));
	assert_int_equal(e.code, ERR_UNREACHABLE); /* it may be back in a moment */
	c.down = 1u << 4; /* a replica asks for the members when it comes back */
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	r.key[0] = 5;
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	r.key[0] = 2;
	assert_int_equal(check(&c, &r, &e), MEMBER_DONE_ALREADY);
}

static void there_is_an_end_to_members(void **state)
{
	struct member_request r = add_of("", 99, 9000);
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvvvvvll");
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	assert_non_null(strstr(e.text, "its limit of 9 voters and learners"));
	r.role = CONF_REPLICA;
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
}

static void an_address_changes_to_one_that_is_free(void **state)
{
	struct member_request r = {.op = MEMBER_ADDRESS, .id = 2, .peer = "h:1", .rpc = "h:2"};
	struct cluster c;
	struct err e;

	(void)state;
	make(&c, "vvvx");
	assert_int_equal(check(&c, &r, &e), MEMBER_GO);
	snprintf(r.peer, sizeof r.peer, "127.0.0.1:300");
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
	snprintf(r.peer, sizeof r.peer, "127.0.0.1:200");
	snprintf(r.rpc, sizeof r.rpc, "127.0.0.1:201");
	assert_int_equal(check(&c, &r, &e), MEMBER_DONE_ALREADY);
	r.id = 4;
	assert_int_equal(check(&c, &r, &e), MEMBER_NOT);
}

/* --- the member list --- */

static void the_member_list_follows_the_table_and_never_goes_back(void **state)
{
	static struct agent_conf conf;
	struct token_row token = {.key = {42}, .expires_us = 5}, found;
	struct member_row row, *rows;
	struct member_list *r;
	struct cluster c;
	struct err e;
	bool changed, removed;
	size_t n;

	(void)state;
	conf.peers_n = 1;
	conf.peers[0].id = 9;
	conf.peers[0].key[0] = 9;
	snprintf(conf.peers[0].name, sizeof conf.peers[0].name, "nine");
	assert_int_equal(member_list_new(&r, &conf, &e), 0);
	assert_false(member_list_is_kept(r));
	assert_true(member_list_find_name(r, "NINE", &row));
	make(&c, "vvx");
	uint64_t version = member_list_version(r);
	/* An empty table says nothing. */
	assert_int_equal(member_list_set(r, NULL, 0, NULL, 0, 1, &changed, &e), 0);
	assert_false(changed);
	assert_int_equal(member_list_set(r, c.rows, c.n, &token, 1, 5, &changed, &e), 0);
	assert_true(changed);
	assert_true(member_list_version(r) > version);
	assert_int_equal(member_list_index(r), 5);
	assert_false(member_list_find(r, 9, &row));
	assert_true(member_list_trust(r, 2, c.rows[1].key, &removed));
	assert_false(member_list_trust(r, 2, c.rows[0].key, &removed));
	assert_false(removed);
	assert_false(member_list_trust(r, 3, c.rows[2].key, &removed));
	assert_true(removed);
	assert_true(member_list_token(r, token.key, &found));
	assert_int_equal(found.expires_us, 5);
	assert_int_equal(member_list_set(r, c.rows, c.n, &token, 1, 6, &changed, &e), 0);
	assert_false(changed);
	/* A store that was rewound. */
	assert_int_equal(member_list_set(r, c.rows, 1, NULL, 0, 4, &changed, &e), 0);
	assert_false(changed);
	assert_int_equal(member_list_all(r, &rows, &n), 0);
	assert_int_equal(n, 3);
	free(rows);
	member_list_free(r);
}

static void a_list_told_is_taken_when_it_is_newer(void **state)
{
	static struct agent_conf conf;
	struct member_list *a, *b;
	struct member_row row;
	struct cluster c;
	struct buf bytes;
	struct err e;

	(void)state;
	conf.peers_n = 0;
	assert_int_equal(member_list_new(&a, &conf, &e), 0);
	assert_int_equal(member_list_new(&b, &conf, &e), 0);
	make(&c, "vlx");
	assert_int_equal(member_list_set(a, c.rows, c.n, NULL, 0, 8, NULL, &e), 0);
	buf_init(&bytes, 1 << 16);
	member_list_put(&bytes, a);
	for (size_t n = 0; n < bytes.len; n++) {
		struct rd rd = rd_of(slice_of(bytes.data, n));
		assert_false(member_list_take(b, &rd) && rd_end(&rd));
	}
	struct rd rd = rd_of(buf_slice(&bytes));
	assert_true(member_list_take(b, &rd));
	assert_true(rd_end(&rd));
	assert_true(member_list_find(b, 2, &row));
	assert_int_equal(row.role, MEMBER_LEARNER);
	assert_string_equal(row.rpc, c.rows[1].rpc);
	/* An older one is read and left alone. */
	make(&c, "v");
	assert_int_equal(member_list_set(b, c.rows, c.n, NULL, 0, 9, NULL, &e), 0);
	rd = rd_of(buf_slice(&bytes));
	assert_true(member_list_take(b, &rd));
	assert_false(member_list_find(b, 2, &row));
	buf_done(&bytes);
	member_list_free(a);
	member_list_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_comes_back_as_it_was),
		cmocka_unit_test(what_cannot_be_is_refused_with_the_reason),
		cmocka_unit_test(a_token_is_text_that_holds_a_key),
		cmocka_unit_test(a_token_carries_certificates_through_one_line),
		cmocka_unit_test(the_keys_for_a_certificate_are_one_word),
		cmocka_unit_test(users_and_keys_are_asked_for_in_the_same_form),
		cmocka_unit_test(a_welcome_becomes_a_configuration),
		cmocka_unit_test(a_new_node_gets_the_next_id_and_a_name),
		cmocka_unit_test(nothing_that_was_another_nodes_comes_back),
		cmocka_unit_test(the_same_node_asked_for_twice_gets_the_same_answer),
		cmocka_unit_test(one_change_at_a_time_but_it_may_be_turned_back),
		cmocka_unit_test(no_change_takes_the_quorum_away),
		cmocka_unit_test(a_key_is_changed_with_everybody_there_to_hear_it),
		cmocka_unit_test(there_is_an_end_to_members),
		cmocka_unit_test(an_address_changes_to_one_that_is_free),
		cmocka_unit_test(the_member_list_follows_the_table_and_never_goes_back),
		cmocka_unit_test(a_list_told_is_taken_when_it_is_newer),
	};
	return sodium_init() < 0 ? 1 : cmocka_run_group_tests_name("member", tests, NULL, NULL);
}
