/* A loop reads the clock before it looks at its connections, and these may be newer than that. */
#include "agent/mysql/wire/timeouts.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BEGAN_MS 100000

static void a_login_has_ten_seconds(void **state)
{
	static struct mysql_conn c = {.phase = PHASE_LOGIN, .login_since_ms = BEGAN_MS};

	(void)state;
	assert_null(timeouts_exceeded(&c, BEGAN_MS - 1));
	assert_null(timeouts_exceeded(&c, BEGAN_MS + 10000));
	assert_string_equal(timeouts_exceeded(&c, BEGAN_MS + 10001), "login timed out");
}

static void a_packet_has_thirty_seconds(void **state)
{
	static struct mysql_conn c = {
		.phase = PHASE_READY, .packet_since_ms = BEGAN_MS, .session.since_ms = BEGAN_MS};

	(void)state;
	assert_null(timeouts_exceeded(&c, BEGAN_MS - 1));
	assert_null(timeouts_exceeded(&c, BEGAN_MS + 30000));
	assert_string_equal(timeouts_exceeded(&c, BEGAN_MS + 30001),
			    "timed out receiving a packet");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_login_has_ten_seconds),
		cmocka_unit_test(a_packet_has_thirty_seconds),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
