/* Peers killed under traffic; tests/e2e/replication/link_kill.c does it two thousand times.
 *
 * Needs: sampled */
#include "tests/unit/kits/kill_loop.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED true
#else
#define SANITIZED false
#endif
#define KILLS 200 /* it takes many to see memory grow */
#define GROWTH_KIB_MAX (16 << 10)

static unsigned kills_wanted(void)
{
	const char *text = getenv("DROVER_KILLS");

	return text ? (unsigned)strtoul(text, NULL, 10) : KILLS;
}

static void kill_peers(unsigned kills)
{
	static struct kill_loop loop;
	const char *text = getenv("DROVER_SEED");
	uint64_t seed = text ? strtoull(text, NULL, 0) : default_seed();

	printf("# DROVER_SEED=%llu\n", (unsigned long long)seed);
	kill_start(&loop, 4, seed);
	bool ok = kill_loop_run(&loop, kills);
	for (unsigned i = 0; i < loop.lanes_n; i++) {
		if (loop.lanes[i].failed)
			print_message("lane %u: %s\n", i, loop.lanes[i].what);
	}
	assert_true(ok);
	assert_int_equal(loop.stats.links, 0);
	assert_int_equal(loop.stats.accepted, kills);
	assert_int_equal(loop.stats.bad_frames, 0);
	/* The sanitizers keep freed memory and shadow it. */
	if (!SANITIZED)
		assert_true(loop.rss_end_kib - loop.rss_early_kib < GROWTH_KIB_MAX);
	hub_free(loop.hub);
}

static void killed_peers_leave_no_wedge_and_no_leak(void **state)
{
	(void)state;
	kill_peers(kills_wanted());
}

static void nor_do_they_over_tls(void **state)
{
	(void)state;
	setenv(KILL_TLS, "1", 1);
	kill_peers(kills_wanted() * 2 / 5); /* each takes two handshakes */
	unsetenv(KILL_TLS);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(killed_peers_leave_no_wedge_and_no_leak),
		cmocka_unit_test(nor_do_they_over_tls),
	};

	if (argc == 4 && strcmp(argv[1], "--victim") == 0)
		return kill_victim(argv[2], argv[3]);
	link_exit(cmocka_run_group_tests(tests, NULL, NULL));
}
