/* A MySQL client's connection. */
#include "agent/mysql/session/session.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Else a client with an answer every few milliseconds would be closed for being idle. */
static void a_client_answered_since_the_time_was_read_has_not_waited(void **state)
{
	static struct mysql_session c;

	(void)state;
	c.since_ms = 1000;
	assert_int_equal(session_waited_ms(&c, 1500), 500);
	assert_int_equal(session_waited_ms(&c, 1000), 0);
	assert_int_equal(session_waited_ms(&c, 999), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_client_answered_since_the_time_was_read_has_not_waited),
	};
	return cmocka_run_group_tests_name("mysql_conn", tests, NULL, NULL);
}
