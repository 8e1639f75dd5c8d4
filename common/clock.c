#include "common/clock.h"

#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

#define STEP_US 1000000u

static uint64_t read_us(clockid_t id)
{
	struct timespec ts;

	clock_gettime(id, &ts);
	return (uint64_t)ts.tv_sec * 1000000u + (uint64_t)ts.tv_nsec / 1000u;
}

uint64_t clock_mono_us(void)
{
	return read_us(CLOCK_MONOTONIC);
}

uint64_t clock_mono_ms(void)
{
	return clock_mono_us() / 1000u;
}

uint64_t clock_boot_ms(void)
{
	return read_us(CLOCK_BOOTTIME) / 1000u;
}

static _Atomic int64_t wall_off_us;

uint64_t clock_wall_us(void)
{
	return read_us(CLOCK_REALTIME) +
	       (uint64_t)atomic_load_explicit(&wall_off_us, memory_order_relaxed);
}

uint64_t clock_steady_us(void)
{
	static _Atomic uint64_t kept_us; /* wall clock minus monotonic clock */
	uint64_t mono_us = clock_mono_us(), ahead_us = clock_wall_us() - mono_us;
	uint64_t kept = atomic_load(&kept_us);

	while (ahead_us > kept + STEP_US) {
		if (atomic_compare_exchange_weak(&kept_us, &kept, ahead_us))
			kept = ahead_us;
	}
	return mono_us + kept;
}

void clock_bend_wall(int64_t by_us)
{
	atomic_store_explicit(&wall_off_us, by_us, memory_order_relaxed);
}

void clock_format(uint64_t wall_us, char *ret_text)
{
	time_t s = (time_t)(wall_us / 1000000u);
	struct tm tm;
	char day[24];

	gmtime_r(&s, &tm);
	strftime(day, sizeof day, "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(ret_text, 25, "%.19s.%03uZ", day, (unsigned)(wall_us / 1000u % 1000u));
}

void clock_format_us(uint64_t wall_us, char *ret_text)
{
	time_t s = (time_t)(wall_us / 1000000u);
	struct tm tm;
	char second[24] = "";

	gmtime_r(&s, &tm);
	strftime(second, sizeof second, "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(ret_text, CLOCK_TEXT_BYTES, "%.19s.%06uZ", second, (unsigned)(wall_us % 1000000u));
}
