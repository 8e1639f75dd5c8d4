#include "console/cluster/control/known_hosts.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh_settings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void a_quoted_word_reaches_a_command_as_it_is(void **state)
{
	static const char *const words[] = {"plain", "",	  "it's",
					    "'''",   "a b\tc\nd", "$HOME `id` $(id) \\ \\' !x",
					    "-n",    "*?[a]~",	  "\xc3\xa4\x01\x7f;&|<>(){}#\""};
	struct buf b;

	(void)state;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		char got[200];
		buf_init(&b, 1000);
		buf_printf(&b, "printf '%%s|' ");
		quote_word(&b, words[i]);
		FILE *f = popen(buf_str(&b), "r");
		assert_non_null(f);
		got[fread(got, 1, sizeof got - 1, f)] = 0;
		assert_int_equal(pclose(f), 0);
		assert_int_equal(got[strlen(words[i])], '|');
		assert_memory_equal(got, words[i], strlen(words[i]));
		buf_done(&b);
	}
}

static void a_place_is_taken_apart(void **state)
{
	static const struct {
		const char *ssh, *user, *host, *port;
	} cases[] = {
		{"", "", "db1.example", ""},
		{"db7", "", "db7", ""},
		{"ann@db7", "ann", "db7", ""},
		{"ann@db7:2222", "ann", "db7", "2222"},
		{"[fe80::1]:2222", "", "fe80::1", "2222"},
		{"ann@[fe80::1]", "ann", "fe80::1", ""},
		{"fe80::1", "", "fe80::1", ""},
		{"ann@corp@db7", "ann@corp", "db7", ""},
	};
	struct conf_node node = {.rpc = "db1.example:7001"};
	struct ssh_place place;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		snprintf(node.ssh, sizeof node.ssh, "%s", cases[i].ssh);
		ssh_place_of(&node, &place);
		assert_string_equal(place.user, cases[i].user);
		assert_string_equal(place.host, cases[i].host);
		assert_string_equal(place.port, cases[i].port);
	}
}

static void what_ssh_says_of_a_host_is_understood(void **state)
{
	char text[] = "host db\nuser ann\nhostname 10.0.0.7\nport 2222\nidentitiesonly yes\n"
		      "proxyusefdpass no\nidentityagent SSH_AUTH_SOCK\nbatchmode\n"
		      "identityfile ~/.ssh/id_ed25519\nidentityfile /keys/a b\n"
		      "globalknownhostsfile /etc/ssh/known\n"
		      "userknownhostsfile ~/more /home/ann/.ssh/known_hosts\n";
	char jump[] = "hostname a\nport 2222\nhostkeyalias rack\nproxyjump b\n"
		      "identityagent /run/agent\nrevokedhostkeys /etc/ssh/revoked\n";
	char direct[] = "hostname a\nproxycommand none\nproxyjump none\n";
	char nothing[] = "usage: ssh\n";
	struct ssh_settings *s = malloc(sizeof *s);

	(void)state;
	assert_int_equal(ssh_settings_parse(text, "/home/ann", s, NULL), 0);
	assert_string_equal(s->host, "10.0.0.7");
	assert_string_equal(s->known_as, "10.0.0.7");
	assert_string_equal(s->user, "ann");
	assert_int_equal(s->port, 2222);
	assert_true(s->identities_only);
	assert_false(s->through_other);
	assert_string_equal(s->agent, "");
	assert_int_equal(s->keys_n, 2);
	assert_string_equal(s->keys[0], "/home/ann/.ssh/id_ed25519");
	assert_string_equal(s->keys[1], "/keys/a b");
	assert_int_equal(s->known_n, 3);
	assert_string_equal(s->known[0], "/etc/ssh/known");
	assert_string_equal(s->known[1], "/home/ann/more");
	assert_string_equal(s->known_mine, "/home/ann/more");
	assert_int_equal(s->known_port, 2222);
	assert_false(s->revokes);
	assert_int_equal(ssh_settings_parse(jump, "", s, NULL), 0);
	assert_int_equal(s->port, 2222);
	assert_true(s->through_other);
	assert_true(s->revokes);
	assert_string_equal(s->known_as, "rack");
	assert_int_equal(s->known_port, 22);
	assert_string_equal(s->agent, "/run/agent");
	assert_int_equal(ssh_settings_parse(direct, "", s, NULL), 0);
	assert_false(s->through_other);
	assert_int_equal(ssh_settings_parse(nothing, "", s, NULL), ERR_PROTOCOL);
	free(s);
}

#define KEY_A "AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
#define KEY_B "AAAAC3NzaC1lZDI1NTE5AAAAIBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB"

static enum known_answer ask(const char *text, const char *host, unsigned port)
{
	/* KEY_A, decoded. */
	static const uint8_t key[51] = "\0\0\0\x0bssh-ed25519\0\0\0 ";
	struct known_keys *keys = calloc(1, sizeof *keys);

	known_hosts_find(slice_str(text), host, port, keys);
	enum known_answer answer = known_keys_check(keys, slice_of(key, sizeof key));
	free(keys);
	return answer;
}

static void a_host_is_known_by_its_names_and_patterns(void **state)
{
	(void)state;
	assert_int_equal(ask("db ssh-ed25519 " KEY_A "\n", "db", 22), KNOWN_SAME);
	assert_int_equal(ask("db ssh-ed25519 " KEY_A " a comment", "DB", 22), KNOWN_SAME);
	assert_int_equal(ask("db ssh-ed25519 " KEY_B "\n", "db", 22), KNOWN_OTHER);
	assert_int_equal(ask("db ssh-ed25519 " KEY_A "\n", "db2", 22), KNOWN_NONE);
	assert_int_equal(ask("", "db", 22), KNOWN_NONE);
	assert_int_equal(ask("a,d?,b ssh-ed25519 " KEY_A "\n", "db", 22), KNOWN_SAME);
	assert_int_equal(ask("*.lan,!x.lan ssh-ed25519 " KEY_A "\n", "db.lan", 22), KNOWN_SAME);
	assert_int_equal(ask("*.lan,!x.lan ssh-ed25519 " KEY_A "\n", "x.lan", 22), KNOWN_NONE);
	/* Two keys, one of them right. */
	assert_int_equal(ask("db ssh-ed25519 " KEY_B "\ndb ssh-ed25519 " KEY_A "\n", "db", 22),
			 KNOWN_SAME);
}

static void a_port_has_its_own_entry_or_the_hosts(void **state)
{
	(void)state;
	assert_int_equal(ask("[db]:2222 ssh-ed25519 " KEY_A "\n", "db", 2222), KNOWN_SAME);
	assert_int_equal(ask("[db]:2222 ssh-ed25519 " KEY_A "\n", "db", 22), KNOWN_NONE);
	assert_int_equal(ask("db ssh-ed25519 " KEY_A "\n", "db", 2222), KNOWN_SAME);
	assert_int_equal(
		ask("db ssh-ed25519 " KEY_A "\n[db]:2222 ssh-ed25519 " KEY_B "\n", "db", 2222),
		KNOWN_OTHER);
}

static void hashed_names_are_compared(void **state)
{
	/* ssh-keygen -H of "db" and of "[db]:2222" */
	static const char db[] =
		"|1|VLHM+nI0tge+PuRttKBt2bQ/634=|KRXz4hEPv+/CrZMail0mb5R/iU4= ssh-ed25519 " KEY_A
		"\n";
	static const char port[] =
		"|1|7PW9HIhxmuJqDqlrsOO+hI2VejI=|ERR9Q8U3+noxc4O0UnaRXYelqp0= ssh-ed25519 " KEY_A
		"\n";

	(void)state;
	assert_int_equal(ask(db, "db", 22), KNOWN_SAME);
	assert_int_equal(ask(db, "db2", 22), KNOWN_NONE);
	assert_int_equal(ask(port, "db", 2222), KNOWN_SAME);
	assert_int_equal(ask(port, "db", 22), KNOWN_NONE);
	assert_int_equal(ask("|1|broken ssh-ed25519 " KEY_A "\n", "db", 22), KNOWN_NONE);
}

static void marked_and_broken_lines_do_not_count_as_known(void **state)
{
	struct known_keys *keys = calloc(1, sizeof *keys);
	char types[64];

	(void)state;
	assert_int_equal(
		ask("db ssh-ed25519 " KEY_A "\n@revoked * ssh-ed25519 " KEY_A "\n", "db", 22),
		KNOWN_REVOKED);
	assert_int_equal(ask("@revoked * ssh-ed25519 " KEY_B "\n", "db", 22), KNOWN_NONE);
	assert_int_equal(ask("@new db ssh-ed25519 " KEY_A "\n", "db", 22), KNOWN_NONE);
	assert_int_equal(ask("broken\n\n \n# db ssh-ed25519 x\ndb\n@revoked\ndb ssh-ed25519 " KEY_A
			     "\r\n",
			     "db", 22),
			 KNOWN_SAME);
	known_hosts_find(slice_str("@cert-authority *.lan ssh-ed25519 " KEY_B "\n"), "db.lan", 22,
			 keys);
	assert_true(keys->by_authority);
	assert_int_equal(keys->n, 0);
	known_hosts_find(slice_str("db ecdsa-sha2-nistp256 x\ndb ssh-rsa y\ndb ssh-ed25519 z\n"
				   "@revoked db ecdsa-sha2-nistp384 w\n"),
			 "db", 22, keys);
	known_keys_types(keys, types, sizeof types);
	assert_string_equal(types, "ssh-ed25519,ecdsa-sha2-nistp256");
	free(keys);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_quoted_word_reaches_a_command_as_it_is),
		cmocka_unit_test(a_place_is_taken_apart),
		cmocka_unit_test(what_ssh_says_of_a_host_is_understood),
		cmocka_unit_test(a_host_is_known_by_its_names_and_patterns),
		cmocka_unit_test(a_port_has_its_own_entry_or_the_hosts),
		cmocka_unit_test(hashed_names_are_compared),
		cmocka_unit_test(marked_and_broken_lines_do_not_count_as_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
