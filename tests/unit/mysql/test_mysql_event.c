/* The times at which events occur. */
#include "common/mysql/schema/event.h"

#include <setjmp.h>

#include <cmocka.h>

static int64_t utc(const char *text)
{
	struct moment m;

	return moment_read(slice_str(text), &m) ? event_utc(NULL, &m) : 0;
}

static void occurrences_follow_the_calendar(void **state)
{
	/* In UTC. Berlin has summer time from 2030-03-31 01:00 to 2030-10-27 01:00. */
	static const struct {
		const char *every, *unit, *starts, *ends, *now, *latest;
	} cases[] = {
		{"", "", "2030-01-02", "", "2030-01-01 23:59:59", ""},
		{"", "", "2030-01-02", "", "2031-01-01", "2030-01-02"},
		{"1", "SECOND", "1971-01-01", "", "3000-01-01", "3000-01-01"},
		{"1:30", "MINUTE_SECOND", "2030-01-01", "", "2030-01-01 0:04", "2030-01-01 0:03"},
		{"1", "WEEK", "2030-01-01", "2030-01-15", "2031-01-01", "2030-01-15"},
		{"1", "MONTH", "2029-12-31", "", "2030-03-30", "2030-02-28"},
		{"1", "MONTH", "2029-12-31", "", "2030-04-01", "2030-03-31"},
		{"1", "YEAR", "2028-02-29", "", "2033-01-01", "2032-02-29"},
		{"9000", "YEAR", "2030-01-01", "", "3000-01-01", "2030-01-01"},
		{"1", "DAY", "2030-01-01 1:30", "", "2030-03-31 9:00", "2030-03-31 1:00"},
		{"1", "DAY", "2030-01-01 1:30", "", "2030-04-01 0:30", "2030-04-01 0:30"},
		{"1", "DAY", "2030-01-01 1:30", "", "2030-10-27 9:00", "2030-10-27 0:30"},
		{"1", "HOUR", "2030-01-01 1:30", "", "2030-10-27 1:45", "2030-10-27 1:30"},
	};
	struct zone *zone = zone_find(slice_str("Europe/Berlin"));

	(void)state;
	assert_non_null(zone);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct event e = {.every = slice_str(cases[i].every),
				  .unit = slice_str(cases[i].unit),
				  .starts_s = utc(cases[i].starts),
				  .ends_s = utc(cases[i].ends)};
		assert_true(e.starts_s && utc(cases[i].now));
		assert_int_equal(event_latest(&e, zone, utc(cases[i].now)), utc(cases[i].latest));
	}
	zone_free(zone);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(occurrences_follow_the_calendar)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
