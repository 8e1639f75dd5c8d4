/* Who may ask what: every method and every feed, for every role; and the list of users. */
#include "agent/members/roles.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>

#define METHODS 33 /* one more than there are, so that a new one is not forgotten here */

static void every_method_is_for_its_roles_and_no_others(void **state)
{
	/* a: admin, w: writer, r: reader, n: node, j: join, p: proxy. */
	static const char *const may[METHODS] = {
		[RPC_SQL] = "awrn",   [RPC_STATUS] = "awrn",	  [RPC_WAL] = "awrn",
		[RPC_BARRIER] = "an", [RPC_DIGEST] = "awrn",	  [RPC_TRANSFER] = "a",
		[RPC_STOP] = "",      [RPC_NAMESPACES] = "awrn",  [RPC_GROUPS] = "awrnj",
		[RPC_FAULT] = "a",    [RPC_MEMBER] = "awrnj",	  [RPC_JOIN] = "j",
		[RPC_SNAPSHOT] = "a", [RPC_SNAPSHOT_OPEN] = "an", [RPC_SNAPSHOT_READ] = "an",
		[RPC_CERT] = "awrnj", [RPC_CERT_SET] = "a",	  [RPC_CHUNK] = "awrn",
		[RPC_EVENT] = "an",   [RPC_BACKUP] = "awrn",	  [RPC_CONFIG] = "a",
		[RPC_ACTIVITY] = "n", [RPC_OBSERVE] = "awr",	  [RPC_FETCH] = "awrn",
		[RPC_PREPARE] = "n",  [RPC_HEALTH] = "awrp",	  [RPC_LOGIN] = "a",
		[RPC_OFFLINE] = "a",  [RPC_ALERTS] = "an",	  [RPC_REPAIR] = "an",
	};
	static const char letters[] = {
		[LINK_ROLE_NODE] = 'n',	  [LINK_ROLE_ADMIN] = 'a', [LINK_ROLE_WRITER] = 'w',
		[LINK_ROLE_READER] = 'r', [LINK_ROLE_JOIN] = 'j',  [LINK_ROLE_PROXY] = 'p',
	};

	(void)state;
	for (unsigned method = 0; method < METHODS + 3; method++) {
		const char *want = method < METHODS && may[method] ? may[method] : "";
		for (int role = LINK_ROLE_NODE; role <= LINK_ROLE_PROXY; role++) {
			bool got = roles_may_call((enum link_role)role, method);
			if (got != (strchr(want, letters[role]) != NULL))
				fail_msg("method %u, role %s: %s", method,
					 roles_name((enum link_role)role), got ? "may" : "may not");
		}
		assert_false(roles_may_call(0, method));
	}
}

static void the_log_is_for_admins_and_other_feeds_for_all_but_joiners_and_proxies(void **state)
{
	(void)state;
	assert_true(roles_may_watch(LINK_ROLE_ADMIN, "log"));
	assert_false(roles_may_watch(LINK_ROLE_WRITER, "log"));
	assert_false(roles_may_watch(LINK_ROLE_READER, "log"));
	assert_true(roles_may_watch(LINK_ROLE_ADMIN, "log_records"));
	assert_false(roles_may_watch(LINK_ROLE_READER, "log_records"));
	assert_true(roles_may_watch(LINK_ROLE_READER, "stats"));
	assert_true(roles_may_watch(LINK_ROLE_READER, "events"));
	assert_false(roles_may_watch(LINK_ROLE_JOIN, "stats"));
	assert_false(roles_may_watch(LINK_ROLE_PROXY, "stats"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_method_is_for_its_roles_and_no_others),
		cmocka_unit_test(
			the_log_is_for_admins_and_other_feeds_for_all_but_joiners_and_proxies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
