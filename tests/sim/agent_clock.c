/* Implements common/clock.h for simulated nodes, each with its own clocks. Outside a simulation,
 * that is in the driver, it returns the real time. */
#include "common/clock.h"

#include "tests/sim/agent_world.h"

#include <stdio.h>
#include <time.h>

static uint64_t real_us(clockid_t id)
{
	struct timespec ts;

	clock_gettime(id, &ts);
	return (uint64_t)ts.tv_sec * 1000000u + (uint64_t)ts.tv_nsec / 1000u;
}

uint64_t clock_mono_us(void)
{
	if (!world)
		return real_us(CLOCK_MONOTONIC);
	return world->at_work ? process_mono_us(world->at_work) : world->now_us;
}

uint64_t clock_mono_ms(void)
{
	return clock_mono_us() / 1000u;
}

uint64_t clock_boot_ms(void)
{
	const struct process *p = world ? world->at_work : NULL;

	if (!p || !p->boot_rate)
		return clock_mono_ms();
	return (world->now_us + p->spent_us) * p->boot_rate / 1024 / 1000u;
}

uint64_t clock_wall_us(void)
{
	if (!world)
		return real_us(CLOCK_REALTIME);
	uint64_t year = 1767225600000000u; /* 2026 */
	if (!world->at_work)
		return year + world->now_us;
	return (uint64_t)((int64_t)(year + world->now_us) + world->at_work->wall_offset_us);
}

/* The world sets the offset of simulated clocks. */
void clock_bend_wall(int64_t by_us)
{
	(void)by_us;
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
	clock_format(wall_us, ret_text);
	snprintf(ret_text + 23, CLOCK_TEXT_BYTES - 23, "%03uZ", (unsigned)(wall_us % 1000u));
}
