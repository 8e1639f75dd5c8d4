/* Time zone rules as they travel with a statement. The C library is the oracle. */
#include "common/mysql/zone_notes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STEP_S (23 * 86400 + 3607)

static int32_t libc_offset(int64_t utc)
{
	time_t t = (time_t)utc;
	struct tm tm;

	assert_non_null(localtime_r(&t, &tm));
	return (int32_t)tm.tm_gmtoff;
}

static void compare_at(const char *name, const struct zone *z, int64_t utc)
{
	if (zone_offset(z, utc) != libc_offset(utc))
		fail_msg("%s at %lld: %d, not %d", name, (long long)utc, zone_offset(z, utc),
			 libc_offset(utc));
}

/* At regular steps, and on both sides of each transition between two of them. */
static void compare(const char *name, const struct zone *z)
{
	setenv("TZ", name, 1);
	tzset();
	for (int64_t utc = 0; utc + STEP_S <= INT32_MAX; utc += STEP_S) {
		int64_t from = utc, to = utc + STEP_S;
		compare_at(name, z, utc);
		if (libc_offset(from) == libc_offset(to))
			continue;
		while (to - from > 1) {
			int64_t middle = from + (to - from) / 2;
			*(libc_offset(middle) == libc_offset(from) ? &from : &to) = middle;
		}
		compare_at(name, z, from);
		compare_at(name, z, to);
	}
}

static void carried_rules_equal_the_files(void **state)
{
	FILE *list = fopen("/usr/share/zoneinfo/zone1970.tab", "r");
	char line[512], name[ZONE_NAME_MAX];
	unsigned n = 0;
	struct buf rules;

	(void)state;
	assert_non_null(list);
	buf_init(&rules, 1 << 16);
	while (fgets(line, sizeof line, list)) {
		if (line[0] == '#' || sscanf(line, "%*s %*s %63s", name) != 1)
			continue;
		struct zone *file = zone_find(slice_str(name));
		assert_non_null(file);
		buf_clear(&rules);
		zone_write(file, &rules);
		struct zone *carried = zone_read(buf_slice(&rules));
		assert_non_null(carried);
		compare(name, carried);
		zone_free(file);
		zone_free(carried);
		n++;
	}
	assert_true(n > 200);
	buf_done(&rules);
	fclose(list);
}

/* Log entries and saved feeds have this format. */
static void the_format_is_fixed(void **state)
{
	static const char *const wrong[] = {
		"",
		"0,0,0",
		"0,0,0,13,5,0,0,10,5,0,0",
		"0,0,0,0,0,0,0,0,0,0,0,5",
		"0,0,0,0,0,0,0,0,0,0,0,5,0,-1,0",
		"999999999999999999999,0,0,0,0,0,0,0,0,0,0",
		"0,0,0,0,0,0,0,0,0,0,x",
	};
	struct zone *z =
		zone_read(slice_str("60,3600,7200,3,5,0,7200,10,5,0,10800,100,120,50,3600"));

	(void)state;
	assert_non_null(z);
	assert_int_equal(zone_offset(z, 99), 60);
	assert_int_equal(zone_offset(z, 149), 120);
	assert_int_equal(zone_offset(z, 1711846799), 3600); /* 2024-03-31 00:59:59 UTC */
	assert_int_equal(zone_offset(z, 1711846800), 7200);
	zone_free(z);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_null(zone_read(slice_str(wrong[i])));
}

static void a_statement_keeps_the_rules_that_it_has(void **state)
{
	struct slice sql = slice_str("SELECT my_shift_tz(f(a,'Europe/Rome'),'A/B','Asia/Tokyo')"
				     "\n/* zones A/B=1,2 */");
	struct buf out;

	(void)state;
	buf_init(&out, 1 << 16);
	zone_notes_add(sql, &out);
	sql = buf_slice(&out);
	assert_true(slice_eq(zone_notes_find(sql, slice_str("A/B")), slice_str("1,2")));
	assert_non_null(zone_notes_find(sql, slice_str("Asia/Tokyo")).p);
	assert_null(zone_notes_find(sql, slice_str("Europe/Rome")).p);
	assert_int_equal(zone_notes_uses(sql), ZONE_NAMED);
	assert_int_equal(zone_notes_uses(slice_str("my_convert_tz(a,'UTC','+01:00')")), 0);
	assert_int_equal(zone_notes_uses(slice_str("my_convert_tz(a,'UTC','A'||b)")),
			 ZONE_COMPUTED);
	buf_done(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(carried_rules_equal_the_files),
		cmocka_unit_test(the_format_is_fixed),
		cmocka_unit_test(a_statement_keeps_the_rules_that_it_has),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
