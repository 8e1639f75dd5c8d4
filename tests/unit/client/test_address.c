/* Addresses of databases. */
#include "console/client/address.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct address_form form = {
	.schemes = {"mysql", "mariadb"},
	.example = "mysql://root@127.0.0.1:3306/loadtest",
	.port = 3306,
	.several_hosts = true,
	.sockets = true,
};

static struct address a;

static char options[256];

static int note_option(void *ctx, const char *name, const char *value, struct err *e)
{
	(void)ctx, (void)e;
	snprintf(options + strlen(options), sizeof options - strlen(options), "(%s: %s)", name,
		 value);
	return 0;
}

static int parse(const char *text, struct err *e)
{
	int rc = address_parse(&a, text, &form, e);

	options[0] = 0;
	return rc ? rc : address_each_option(&a, note_option, NULL, e);
}

static void assert_parses(const char *text)
{
	struct err e = {0};

	memset(&a, 0, sizeof a);
	if (parse(text, &e))
		fail_msg("'%s' is refused: %s", text, e.text);
}

static void assert_refused(const char *text, const char *why)
{
	struct err e = {0};

	memset(&a, 0, sizeof a);
	if (parse(text, &e) != ERR_INVALID)
		fail_msg("'%s' is taken", text ? text : "NULL");
	if (!strstr(e.text, why))
		fail_msg("'%s' is refused with: %s", text ? text : "NULL", e.text);
	if (strstr(e.text, "secret"))
		fail_msg("a password is told: %s", e.text);
}

static void assert_place(const char *want)
{
	char text[300];

	address_place(a.hosts, text, sizeof text);
	assert_string_equal(text, want);
}

static void all_parts_are_found(void **state)
{
	(void)state;
	assert_parses(
		"mysql://root:secret@db-1.example.com:3307/shop?ssl-ca=/etc/ca.pem&ssl-mode=on");
	assert_string_equal(a.scheme, "mysql");
	assert_string_equal(a.user, "root");
	assert_string_equal(a.password, "secret");
	assert_string_equal(a.hosts[0].name, "db-1.example.com");
	assert_int_equal(a.hosts[0].port, 3307);
	assert_string_equal(a.path, "shop");
	assert_string_equal(options, "(ssl-ca: /etc/ca.pem)(ssl-mode: on)");
	assert_place("db-1.example.com:3307");
}

static void only_the_host_is_needed(void **state)
{
	(void)state;
	assert_parses("127.0.0.1");
	assert_string_equal(a.scheme, "mysql");
	assert_string_equal(a.user, "");
	assert_string_equal(a.path, "");
	assert_place("127.0.0.1:3306");
	assert_parses("localhost:1");
	assert_place("localhost:1");
	assert_parses("MariaDB://localhost/");
	assert_string_equal(a.scheme, "mariadb");
	assert_string_equal(a.path, "");
}

static void parts_are_decoded(void **state)
{
	(void)state;
	assert_parses("mysql://us%65r:p%40ss%2Fw%3Ard%25@h/my%20d%C3%A4ta");
	assert_string_equal(a.user, "user");
	assert_string_equal(a.password, "p@ss/w:rd%");
	assert_string_equal(a.path, "my d\xc3\xa4ta");
	/* What is clear without decoding is taken as it is meant. */
	assert_parses("mysql://root:p@ss:w@rd@h");
	assert_string_equal(a.password, "p@ss:w@rd");
	assert_string_equal(a.hosts[0].name, "h");
}

static void ipv6_addresses_stand_in_brackets(void **state)
{
	(void)state;
	assert_parses("mysql://root@[::1]:3307/shop");
	assert_string_equal(a.hosts[0].name, "::1");
	assert_string_equal(a.path, "shop");
	assert_place("[::1]:3307");
	assert_parses("[fe80::1]");
	assert_place("[fe80::1]:3306");
	assert_refused("[::1", "no closing ]");
	assert_refused("[localhost]", "no IPv6 address");
	assert_refused("[::1]3306", "something other than :port");
	assert_refused("::1", "brackets");
}

static void a_socket_is_an_encoded_path(void **state)
{
	(void)state;
	assert_parses("mysql://root@%2Frun%2Fmysqld%2Fmysqld.sock/shop");
	assert_string_equal(a.hosts[0].name, "/run/mysqld/mysqld.sock");
	assert_place("/run/mysqld/mysqld.sock");
}

static void nothing_is_left_to_a_librarys_defaults(void **state)
{
	(void)state;
	assert_refused(NULL, "empty");
	assert_refused("", "empty");
	assert_refused("  ", "empty");
	assert_refused("mysql://root:secret@:3306/shop", "no host");
	assert_refused(":3306", "no host");
	assert_refused("postgresql://h/shop", "'postgresql://' does not match this source");
	assert_refused("://h", "does not match this source");
	assert_refused("a,,b", "no host");
	assert_refused("a,", "no host");
	assert_refused("h/shop\r", "line break");
	assert_refused("two words", "host");
	assert_refused("h:0", "port");
	assert_refused("h:", "port");
	assert_refused("h:65536", "port");
	assert_refused("h:99999999999999999999", "port");
	assert_refused("h/shop?ssl-mode", "without =");
	assert_refused("h/a%2", "without two hexadecimal digits");
	assert_refused("h/a%zz", "without two hexadecimal digits");
	assert_refused("h/a%00b", "control character");
}

static void no_message_tells_a_password(void **state)
{
	(void)state;
	assert_refused("mysql://root:secret", "port");
	assert_refused("mysql://root:s/secret@h", "%2F");
	assert_refused("mysql://root:s?secret@h", "%3F");
	assert_refused("mysql://root:secret%@h", "%25");
	assert_refused("mysql://root:secret@h:x", "port");
	assert_refused("root:secret://@h", "%2F");
	assert_refused("h?password=a&secret", "%26");
}

static void several_hosts_and_any_options(void **state)
{
	(void)state;
	assert_parses("jdbc:mysql://a,[::1]:2,c:3/shop?user=ann@a&empty=&&x=%26");
	assert_int_equal(a.hosts_n, 3);
	assert_int_equal(a.hosts[0].port, 3306);
	assert_string_equal(a.hosts[1].name, "::1");
	assert_int_equal(a.hosts[2].port, 3);
	assert_string_equal(options, "(user: ann@a)(x: &)");
	assert_refused("a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", "too many hosts");
}

static void only_secrets_are_redacted(void **state)
{
	static const char *const cases[][2] = {
		{"mysql://ann:secret@h:1/shop?ssl-mode=REQUIRED",
		 "mysql://ann:***@h:1/shop?ssl-mode=REQUIRED"},
		{"ann:se@cr/et@h", "ann:***@h"},
		{"mysql://ann:secret", "mysql://ann:***"},
		{"jdbc:mysql://h/shop?password=se&cret&user=a@b",
		 "jdbc:mysql://h/shop?password=***&user=a@b"},
		{"kafka://a:1,b:2?sasl.password=secret&acks=1",
		 "kafka://a:1,b:2?sasl.password=***&acks=1"},
		{"mongodb://h/d?authMechanismProperties=T:secret",
		 "mongodb://h/d?authMechanismProperties=***"},
		{"host=h password = 'se a=\\' cret' port=1", "host=h password =*** port=1"},
		{"host=h password=se cret dbname=d", "host=h password=*** dbname=d"},
		{"Server=h;Pwd=secret", "Server=h;Pwd=***"},
		{"postgresql://ann@[::1]:5/d", "postgresql://ann@[::1]:5/d"},
		{"http://[::1]", "http://[::1]"},
		{"/data/a:b@c/cluster.ini?namespace=n", "/data/a:b@c/cluster.ini?namespace=n"},
		{"", ""},
	};
	char text[100];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		address_redact(cases[i][0], text, sizeof text);
		assert_string_equal(text, cases[i][1]);
	}
	address_redact("a:secret@host", text, 5);
	assert_string_equal(text, "a:");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_parts_are_found),
		cmocka_unit_test(only_the_host_is_needed),
		cmocka_unit_test(parts_are_decoded),
		cmocka_unit_test(ipv6_addresses_stand_in_brackets),
		cmocka_unit_test(a_socket_is_an_encoded_path),
		cmocka_unit_test(nothing_is_left_to_a_librarys_defaults),
		cmocka_unit_test(no_message_tells_a_password),
		cmocka_unit_test(several_hosts_and_any_options),
		cmocka_unit_test(only_secrets_are_redacted),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
