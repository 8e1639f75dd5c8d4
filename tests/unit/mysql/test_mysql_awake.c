/* When the thread that serves MySQL's clients waits for them without sleeping. */
#include "agent/mysql/wire/awake.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define WAITS 10000

struct sums {
	unsigned tries;
	uint64_t awake_us, all_us;
};

/* Events come after these gaps, again and again. lost_us: how long a yield takes; 0: no time. */
static struct sums play(const uint64_t *gaps_us, size_t n, uint64_t lost_us)
{
	struct awake a = {0};
	struct sums s = {0};

	for (size_t i = 0; i < WAITS; i++) {
		uint64_t took_us = gaps_us[i % n], awake_us = 0;
		if (awake_pays(&a, s.all_us)) {
			s.tries++;
			awake_us = lost_us ? lost_us : took_us < AWAKE_US ? took_us : AWAKE_US;
			took_us = took_us < awake_us ? awake_us : took_us;
		}
		awake_learn(&a, s.all_us, awake_us, took_us);
		s.awake_us += awake_us;
		s.all_us += took_us;
	}
	return s;
}

static void a_quick_client_is_awaited_also_after_its_commits(void **state)
{
	(void)state;
	assert_int_equal(play((uint64_t[]){20, 20, 20, 900}, 4, 0).tries, WAITS - 1);
}

static void rare_requests_cost_nothing(void **state)
{
	(void)state;
	assert_int_equal(play((uint64_t[]){10000}, 1, 0).tries, 0);
}

static void little_is_lost_on_a_slower_client_or_a_crowded_machine(void **state)
{
	struct sums slower = play((uint64_t[]){100}, 1, 0); /* a driver in Python */
	struct sums crowded = play((uint64_t[]){20}, 1, 1500);

	(void)state;
	assert_in_range(slower.awake_us, 1, slower.all_us / 20);
	assert_in_range(crowded.awake_us, 1, crowded.all_us / 20);
}

static void it_returns_events_and_ends_without_any(void **state)
{
	struct awake a = {.close = true};
	struct epoll_event ev = {.events = EPOLLIN, .data.u32 = 7}, got;
	int epoll = epoll_create1(0), fd = eventfd(0, 0);

	(void)state;
	assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &ev), 0);
	assert_int_equal(awake_wait(&a, epoll, &got, 1, 1), 0);
	assert_int_equal(eventfd_write(fd, 1), 0);
	a = (struct awake){.close = true};
	assert_int_equal(awake_wait(&a, epoll, &got, 1, -1), 1);
	assert_int_equal(got.data.u32, 7);
	close(fd);
	close(epoll);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_quick_client_is_awaited_also_after_its_commits),
		cmocka_unit_test(rare_requests_cost_nothing),
		cmocka_unit_test(little_is_lost_on_a_slower_client_or_a_crowded_machine),
		cmocka_unit_test(it_returns_events_and_ends_without_any),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
