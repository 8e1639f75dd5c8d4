/* Which hosts are loopback, and whose process is behind a connection from there. */
#include "common/host.h"
#include "common/local_peer.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void addresses_are_compared_as_addresses(void **state)
{
	static const char *const own[] = {
		"127.0.0.1",
		"127.0.0.1:8001",
		"127.9.9.9:1",
		"127.1:80",
		"localhost",
		"LocalHost:8001",
		"localhost.",
		"localhost.:8001",
		"[::1]",
		"[::1]:8001",
		"[0:0:0:0:0:0:0:1]:80",
		"[::ffff:127.0.0.1]:8001",
		"127.0.0.1.:80",
	};
	static const char *const others[] = {
		"127.example.com",
		"127.example.com:8001",
		"127.0.0.1.example.com",
		"localhost.example.org",
		"localhost.example.org:1",
		"localhost:x",
		"127.0.0.1:80@example.com",
		"me@127.0.0.1",
		"0.0.0.0:1",
		"128.0.0.1",
		"[::]:80",
		"[::ffff:10.0.0.1]:80",
		"[::1",
		"[::1]x",
		"[127.0.0.1]:80",
		"::1",
		"",
		":80",
		"127.0.0.1:",
		"127.0.0.1:123456",
		"127.0.0.1 x",
		"[]",
		"[localhost]:80",
	};

	(void)state;
	for (size_t i = 0; i < sizeof own / sizeof own[0]; i++)
		if (!host_is_loopback(own[i]))
			fail_msg("%s is loopback", own[i]);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		if (host_is_loopback(others[i]))
			fail_msg("%s is not loopback", others[i]);
}

/* A connection to a listener of `family`, dialed as IPv4 or IPv6. */
static void connect_pair(int family, bool mapped, int *ret_client, int *ret_served)
{
	struct sockaddr_storage at = {.ss_family = (sa_family_t)family};
	struct sockaddr_in v4 = {.sin_family = AF_INET};
	socklen_t n = family == AF_INET ? sizeof v4 : sizeof(struct sockaddr_in6);
	int ear = socket(family, SOCK_STREAM, 0);

	if (family == AF_INET)
		((struct sockaddr_in *)&at)->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	else if (!mapped)
		((struct sockaddr_in6 *)&at)->sin6_addr = in6addr_loopback;
	assert_int_equal(bind(ear, (struct sockaddr *)&at, n), 0);
	assert_int_equal(listen(ear, 1), 0);
	assert_int_equal(getsockname(ear, (struct sockaddr *)&at, &n), 0);
	if (mapped) {
		v4.sin_port = ((struct sockaddr_in6 *)&at)->sin6_port;
		v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
		memcpy(&at, &v4, sizeof v4);
		n = sizeof v4;
	}
	*ret_client = socket(at.ss_family, SOCK_STREAM, 0);
	assert_int_equal(connect(*ret_client, (struct sockaddr *)&at, n), 0);
	*ret_served = accept(ear, NULL, NULL);
	assert_true(*ret_served >= 0);
	close(ear);
}

static void the_kernel_tells_whose_a_connection_is(void **state)
{
	static const struct {
		int family;
		bool mapped;
	} ways[] = {{AF_INET, false}, {AF_INET6, false}, {AF_INET6, true}};
	int client, served;
	uid_t uid;

	(void)state;
	for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
		connect_pair(ways[i].family, ways[i].mapped, &client, &served);
		uid = 12345;
		assert_true(local_peer_owner(served, &uid));
		assert_int_equal(uid, geteuid());
		uid = 12345;
		assert_true(local_peer_owner_listed(served, &uid));
		assert_int_equal(uid, geteuid());
		assert_true(local_peer_is_person(served));
		/* Nobody's any more: older kernels would call it root's. */
		close(client);
		if (geteuid() == 0) {
			assert_false(local_peer_owner(served, &uid));
			assert_false(local_peer_owner_listed(served, &uid));
		}
		close(served);
	}
}

static void services_are_no_persons(void **state)
{
	(void)state;
	assert_true(local_peer_account_is_person(0));
	assert_true(local_peer_account_is_person(geteuid()));
	if (geteuid() != 33)
		assert_false(local_peer_account_is_person(33));
	if (geteuid() != 65534)
		assert_false(local_peer_account_is_person(65534));
	/* Of another container, perhaps. */
	assert_false(local_peer_account_is_person(1234567890));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses_are_compared_as_addresses),
		cmocka_unit_test(the_kernel_tells_whose_a_connection_is),
		cmocka_unit_test(services_are_no_persons),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
