/* Arithmetic of dates and times, by MySQL's rules: functions.h, common/mysql/interval.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/zones.h"
#include "common/gregorian.h"
#include "common/mysql/interval.h"

#include <math.h>
#include <string.h>
#include <strings.h>

#define EPOCH_US (MOMENT_EPOCH_DAYS * MOMENT_DAY_US)
#define UNIX_MOST 32536771199ll /* in the year 3001 */

/* The number of fractional digits of a numeric argument; 6 for a string. */
static int digits_of(sqlite3_value *v)
{
	struct decimal d;

	if (sqlite3_value_type(v) == SQLITE_TEXT)
		return 6;
	return argument_decimal(v, &d) ? (int)argument_scale(v, &d) : 6;
}

/* INTERVAL 1.5 DAY is two days, but INTERVAL '1.5' DAY one. */
static bool read_interval(sqlite3_value *number, const char *unit, struct interval *ret)
{
	char room[NUMBER_TEXT_MAX];
	bool rounds = sqlite3_value_type(number) == SQLITE_FLOAT && !strchr(unit, '_') &&
		      strcasecmp(unit, "SECOND") != 0;

	struct slice text = argument_text(number, room);
	if (rounds)
		text = slice_of(room, number_text((double)argument_int(number), room));
	return interval_read(text, unit, ret);
}

/* my_seconds(x): x, without the digits after the sixth of its fraction */
static void cut_seconds(sqlite3_context *c, int n, sqlite3_value **values)
{
	char space[NUMBER_TEXT_MAX];
	struct decimal d;

	sqlite3_result_value(c, values[0]);
	if (!argument_any_null(n, values) && decimal_read(argument_text(values[0], space), &d) &&
	    d.scale > 6 && decimal_rescale(&d, 6, DECIMAL_CUT, &d))
		result_exact(c, &d, 6);
}

/* my_date_add(x, n, unit[, refuses]), my_date_sub */
static void date_add(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *which = sqlite3_user_data(c);
	const char *unit = (const char *)sqlite3_value_text(values[2]);
	struct interval by;
	struct moment m;

	if (argument_any_null(n, values) || !unit || !argument_any(values[0], &m) ||
	    !read_interval(values[1], unit, &by))
		return;
	if (strcmp(which, "sub") == 0) {
		by.months = -by.months;
		by.us = -by.us;
	}
	int digits = m.digits;
	if (!interval_add(&m, &by, &m)) {
		if (n > 3)
			result_error(c, 1441, "22008",
				     "Datetime function: datetime field overflow");
		return;
	}
	if (by.fraction && strcasecmp(unit, "SECOND") == 0 && digits_of(values[1]) > digits)
		digits = digits_of(values[1]);
	m.digits = by.fraction && strcasecmp(unit, "SECOND") != 0 ? 6 : digits;
	result_moment(c, &m);
}

static void timestampdiff(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *unit = (const char *)sqlite3_value_text(values[0]);
	struct moment from, to;
	int64_t count;

	(void)n;
	if (unit && argument_date(values[1], &from) && argument_date(values[2], &to) &&
	    moment_days(&from) >= 0 && moment_days(&to) >= 0 &&
	    interval_between(&from, &to, unit, &count))
		sqlite3_result_int64(c, count);
}

static void datediff(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment a, b;

	(void)n;
	if (argument_date(values[0], &a) && argument_date(values[1], &b) && moment_days(&a) >= 0 &&
	    moment_days(&b) >= 0)
		sqlite3_result_int64(c, moment_days(&a) - moment_days(&b));
}

/* Where a time is expected, 101112 is read as a time. */
static bool argument_clock(sqlite3_value *v, struct moment *ret)
{
	int type = sqlite3_value_type(v);

	if (type == SQLITE_FLOAT)
		return (argument_date(v, ret) && ret->time && moment_days(ret) >= 0) ||
		       argument_time(v, ret);
	if (type == SQLITE_INTEGER && sqlite3_value_int64(v) < 100000000)
		return argument_time(v, ret);
	return argument_any(v, ret) || (type == SQLITE_TEXT && argument_time(v, ret));
}

static void timediff(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment a, b;

	(void)n;
	if (!argument_clock(values[0], &a) || !argument_clock(values[1], &b))
		return;
	if (a.date != b.date ||
	    (a.date && (a.time != b.time || moment_days(&a) < 0 || moment_days(&b) < 0)))
		return;
	struct moment m = moment_time_of_us(moment_us(&a) - moment_us(&b));
	m.digits = a.digits > b.digits ? a.digits : b.digits;

	result_moment(c, &m);
}

/* my_addtime, my_subtime(x, time) */
static void addtime(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m, by;

	(void)n;
	if (!argument_clock(values[0], &m) || !argument_clock(values[1], &by) || by.date)
		return;
	if (m.date && moment_days(&m) < 0)
		return;
	m.micro = m.digits ? m.micro : 0; /* drops the fraction of a time clamped to the maximum */
	by.micro = by.digits ? by.micro : 0;
	int64_t us = sqlite3_user_data(c) ? -moment_us(&by) : moment_us(&by);
	us += moment_us(&m);
	struct moment sum = m.date ? moment_of_us(us > 0 ? us : 0) : moment_time_of_us(us);
	if (m.date && sum.day == 0)
		return;
	sum.digits = sum.micro ? 6 : 0;
	result_moment(c, &sum);
}

/* my_timestamp(x, time) */
static void timestamp(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m, by;

	(void)n;
	if (!argument_date(values[0], &m) || !argument_time(values[1], &by) || moment_days(&m) < 0)
		return;
	struct moment sum = moment_of_us(moment_us(&m) + moment_us(&by));
	sum.digits = m.digits > by.digits ? m.digits : by.digits;
	if (sum.day)
		result_moment(c, &sum);
}

/* --- days, seconds and periods --- */

/* my_last_day, my_to_days, my_to_seconds */
static void of_date(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *which = sqlite3_user_data(c);
	struct moment m;

	(void)n;
	if (!argument_date(values[0], &m))
		return;
	if (strcmp(which, "last") == 0 && m.month > 0) {
		m.day = gregorian_month_days(m.year, m.month);
		m.time = false;
		result_moment(c, &m);
	} else if (strcmp(which, "last") != 0 && moment_days(&m) >= 0) {
		bool days = strcmp(which, "days") == 0;
		sqlite3_result_int64(c, days ? moment_days(&m) : moment_us(&m) / MOMENT_SECOND_US);
	}
}

static void from_days(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	struct moment m = moment_of_days(argument_int(values[0]));
	result_moment(c, &m);
}

static void makedate(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	int64_t year = argument_int(values[0]), day = argument_int(values[1]);
	if (year < 0 || year > 9999 || day < 1 || day > 4000000)
		return;
	year += year < 70 ? 2000 : year < 100 ? 1900 : 0;
	struct moment m = {.date = true, .year = (int)year, .month = 1, .day = 1};
	m = moment_of_days(moment_days(&m) + day - 1);
	if (m.day)
		result_moment(c, &m);
}

/* my_maketime(hour, minute, second[, rounds]) */
static void maketime(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	int64_t hour = argument_int(values[0]), minute = argument_int(values[1]);
	double second = argument_double(values[2]);
	if (minute < 0 || minute > 59 || !(second >= 0 && second < 60))
		return;
	uint64_t size = hour < 0 ? -(uint64_t)hour : (uint64_t)hour;
	if (size > MOMENT_HOURS_MAX) {
		size = MOMENT_HOURS_MAX;
		minute = 59;
		second = 59;
	}
	struct moment m = {.time = true,
			   .negative = hour < 0,
			   .hour = (int)size,
			   .minute = (int)minute,
			   .second = (int)second};
	m.micro = (int)((second - m.second) * 1e6 + (n > 3 ? 0.500001 : 0.001));
	if (n > 3)
		m = moment_time_of_us(moment_us(&m));
	m.digits =
		m.micro || sqlite3_value_type(values[2]) == SQLITE_TEXT ? digits_of(values[2]) : 0;
	result_moment(c, &m);
}

static void sec_to_time(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	double seconds = argument_double(values[0]);
	double us = fabs(seconds) > 1e7 ? copysign(1e13, seconds) : nearbyint(seconds * 1e6);
	struct moment m = moment_time_of_us((int64_t)us);
	m.digits = sqlite3_value_type(values[0]) == SQLITE_INTEGER ? 0 : digits_of(values[0]);
	result_moment(c, &m);
}

static void time_to_sec(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	(void)n;
	if (!argument_time(values[0], &m))
		return;
	struct decimal d = decimal_of_int(moment_us(&m)), r;
	d.scale = 6;
	if (decimal_rescale(&d, m.digits, DECIMAL_CUT, &r))
		result_decimal(c, &r, (unsigned)m.digits);
}

/* 0801 and 200801 are both the first month of 2008. */
static int64_t months_of(int64_t period)
{
	int64_t year = period / 100;

	if (period == 0)
		return 0;
	return (year + (year < 70 ? 2000 : year < 100 ? 1900 : 0)) * 12 + period % 100 - 1;
}

/* my_period_add, my_period_diff */
static void period(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	int64_t first = argument_int(values[0]), second = argument_int(values[1]);
	if (first < 0 || first > 999912 || second < -999999 || second > 999999)
		return;
	if (sqlite3_user_data(c)) {
		sqlite3_result_int64(c, months_of(first) - months_of(second));
		return;
	}
	int64_t months = months_of(first) + second;
	sqlite3_result_int64(c, first ? months / 12 * 100 + months % 12 + 1 : 0);
}

/* --- seconds since 1970, and time zones --- */

/* my_unix_timestamp(x[, of a TIMESTAMP]) */
static void unix_timestamp(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	if (argument_any_null(n, values))
		return;
	int64_t us =
		!argument_date(values[0], &m) || moment_days(&m) < 0 ? 0 : moment_us(&m) - EPOCH_US;
	if (us < MOMENT_SECOND_US || us / MOMENT_SECOND_US > UNIX_MOST) {
		sqlite3_result_int(c, 0);
		return;
	}
	struct decimal d = decimal_of_int(us), r;
	d.scale = 6;
	if (decimal_rescale(&d, m.digits, DECIMAL_CUT, &r))
		result_decimal(c, &r, (unsigned)m.digits);
}

/* my_from_unixtime(x[, rounds]) */
static void from_unixtime(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	double seconds = argument_double(values[0]);
	if (!(seconds >= 0 && seconds < (double)UNIX_MOST + 1))
		return;
	int64_t us = n > 1 ? (int64_t)seconds * MOMENT_SECOND_US + llround(fmod(seconds, 1) * 1e6)
			   : (int64_t)(seconds * 1e6 + 0.001);
	struct moment m = moment_of_us(us + EPOCH_US);
	m.digits = m.micro ? digits_of(values[0]) : 0;
	result_moment(c, &m);
}

/* Returns NULL for an unknown zone, and fails the statement where that is an error. */
static const struct zone *zone_of(sqlite3_context *c, sqlite3_value *v, bool *ret_failed)
{
	char room[NUMBER_TEXT_MAX];
	struct slice name = argument_text(v, room);
	const struct zone *z = zones_find(name);

	if (z || zones_mode() == ZONES_APPLY ||
	    (zones_mode() == ZONES_READ && !sqlite3_user_data(c)))
		return z;
	result_error(c, 1298, "HY000", "Unknown or incorrect time zone: '%.*s'",
		     (int)(name.n < ZONE_NAME_MAX ? name.n : ZONE_NAME_MAX),
		     name.n ? (const char *)name.p : "");
	*ret_failed = true;
	return NULL;
}

/* my_shift_tz leaves an invalid date unchanged: 0000-00-00. It converts times outside the range of
 * TIMESTAMP and moves skipped times forward only with a fourth argument, because release 0.2.0 did
 * not. */
static void convert_tz(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool stays = sqlite3_user_data(c) != NULL, failed = false;
	struct moment m;

	if (argument_any_null(n, values))
		return;
	bool date = argument_date(values[0], &m) && moment_days(&m) >= 0;
	const struct zone *from = zone_of(c, values[1], &failed);
	const struct zone *to = zone_of(c, values[2], &failed);
	if (!date || !from || !to) {
		if (stays && !failed)
			sqlite3_result_value(c, values[0]);
		return;
	}
	m.time = true;
	int64_t us = moment_us(&m) - EPOCH_US;
	int64_t second = us / MOMENT_SECOND_US - (us % MOMENT_SECOND_US < 0);
	int64_t utc = (stays && n == 3 ? zone_to_utc : zone_skip_gap)(from, second);
	int64_t first = !stays ? 1 : n == 3 ? 0 : -86400;
	if (utc >= first && utc <= (stays && n == 3 ? INT32_MAX : UNIX_MOST)) {
		struct moment there = moment_of_us(
			us + (utc + zone_offset(to, utc) - second) * MOMENT_SECOND_US + EPOCH_US);
		there.digits = m.digits;
		m = there;
	}
	result_moment(c, &m);
}

/* my_zone_reach(utc, zone, direction): `utc`, moved by 27 hours (the most that two offsets can
 * differ) if the zone's offset changes within 27 hours of it. See agent/planner/expr/clock.h. */
static void zone_reach(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum { HOUR = 3600, HOURS = 27 };
	bool failed = false, changes = false;
	struct moment m;

	if (argument_any_null(n, values) || !argument_date(values[0], &m) || moment_days(&m) < 0)
		return;
	const struct zone *z = zone_of(c, values[1], &failed);
	if (!z)
		return;
	int64_t utc = (moment_us(&m) - EPOCH_US) / MOMENT_SECOND_US;
	int32_t offset = zone_offset(z, utc);
	for (int hour = -HOURS; hour <= HOURS; hour += 3)
		changes |= zone_offset(z, utc + hour * HOUR) != offset;
	if (!changes) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	int64_t hours = sqlite3_value_int(values[2]) < 0 ? -HOURS : HOURS;
	m = moment_of_us(moment_us(&m) + hours * HOUR * MOMENT_SECOND_US);
	result_moment(c, &m);
}

/* my_in_zone(x, zone[, rules]): x, or the zone's local time if x is a string with an offset */
static void in_zone(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct slice text = sqlite3_value_type(values[0]) == SQLITE_TEXT
				    ? argument_text(values[0], room)
				    : slice_str("");
	bool failed = false;
	struct moment m;

	if (argument_any_null(n, values) || moment_without_offset(text).n == text.n ||
	    !moment_read_by(text, n > 2 ? (unsigned)sqlite3_value_int(values[2]) : 0, &m)) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	const struct zone *z = zone_of(c, values[1], &failed);
	if (!z)
		return;
	int64_t utc = (moment_us(&m) - EPOCH_US) / MOMENT_SECOND_US;
	struct moment local = moment_of_us(moment_us(&m) + zone_offset(z, utc) * MOMENT_SECOND_US);
	local.digits = m.digits;
	result_moment(c, &local);
}

const struct function_row calendar_functions[] = {
	{"my_seconds", 1, cut_seconds, NULL, false},
	{"my_date_add", 3, date_add, "add", false},
	{"my_date_add", 4, date_add, "add", false},
	{"my_date_sub", 3, date_add, "sub", false},
	{"my_date_sub", 4, date_add, "sub", false},
	{"my_timestampdiff", 3, timestampdiff, NULL, false},
	{"my_datediff", 2, datediff, NULL, false},
	{"my_timediff", 2, timediff, NULL, false},
	{"my_addtime", 2, addtime, NULL, false},
	{"my_subtime", 2, addtime, "subtime", false},
	{"my_timestamp", 2, timestamp, NULL, false},
	{"my_last_day", 1, of_date, "last", false},
	{"my_to_days", 1, of_date, "days", false},
	{"my_to_seconds", 1, of_date, "seconds", false},
	{"my_from_days", 1, from_days, NULL, false},
	{"my_makedate", 2, makedate, NULL, false},
	{"my_maketime", 3, maketime, NULL, false},
	{"my_maketime", 4, maketime, NULL, false},
	{"my_sec_to_time", 1, sec_to_time, NULL, false},
	{"my_time_to_sec", 1, time_to_sec, NULL, false},
	{"my_period_add", 2, period, NULL, false},
	{"my_period_diff", 2, period, "diff", false},
	{"my_unix_timestamp", 1, unix_timestamp, NULL, false},
	{"my_unix_timestamp", 2, unix_timestamp, NULL, false},
	{"my_from_unixtime", 1, from_unixtime, NULL, false},
	{"my_from_unixtime", 2, from_unixtime, NULL, false},
	{"my_convert_tz", 3, convert_tz, NULL, false},
	{"my_in_zone", 2, in_zone, "needs the zone", false},
	{"my_in_zone", 3, in_zone, "needs the zone", false},
	{"my_zone_reach", 3, zone_reach, NULL, false},
	{"my_shift_tz", 3, convert_tz, "stays", false},
	{"my_shift_tz", 4, convert_tz, "stays", false},
	{0},
};
