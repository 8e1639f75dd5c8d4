/* MySQL's date and time functions: functions.h. */
#include "agent/store/functions/functions.h"
#include "agent/store/functions/local.h"
#include "common/gregorian.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SECOND_US 1000000ll
#define DAY_US (86400 * SECOND_US)

/* A point in time: microseconds since 1970. */
struct unix_time {
	int64_t us;
	bool date_only;
};

struct civil {
	int64_t year;
	int month, day, hour, minute, second, micro;
	int weekday;  /* 0: Sunday */
	int year_day; /* from 1 */
};

static struct civil civil_of(int64_t us)
{
	int64_t days = us / DAY_US - (us % DAY_US < 0), rest = us - days * DAY_US;
	struct gregorian date = gregorian_of(days);
	struct civil v = {
		.year = date.year,
		.month = date.month,
		.day = date.day,
		.hour = (int)(rest / (3600 * SECOND_US)),
		.minute = (int)(rest / (60 * SECOND_US) % 60),
		.second = (int)(rest / SECOND_US % 60),
		.micro = (int)(rest % SECOND_US),
		.weekday = (int)(((days + 4) % 7 + 7) % 7),
	};

	v.year_day = (int)(days - gregorian_days(v.year, 1, 1)) + 1;
	return v;
}

/* "2024-05-01", "2024-05-01 12:00:00.5", "2024-05-01T12:00:00Z", 20240501. */
static bool parse(sqlite3_value *v, struct unix_time *ret)
{
	const char *text = (const char *)sqlite3_value_text(v);
	int year, month, day, hour = 0, minute = 0, second = 0, used = 0;
	int64_t micros = 0;

	if (!text)
		return false;
	if (strlen(text) == 8 && strspn(text, "0123456789") == 8) {
		if (sscanf(text, "%4d%2d%2d", &year, &month, &day) != 3)
			return false;
		ret->date_only = true;
	} else {
		if (sscanf(text, "%5d-%2d-%2d%n", &year, &month, &day, &used) != 3)
			return false;
		text += used;
		ret->date_only = *text == 0;
		if (!ret->date_only &&
		    sscanf(text + 1, "%2d:%2d:%2d%n", &hour, &minute, &second, &used) == 3) {
			text += 1 + used;
			if (*text == '.')
				for (int64_t unit = SECOND_US / 10; isdigit((unsigned char)*++text);
				     unit /= 10)
					micros += (*text - '0') * unit;
		}
	}
	if (month < 1 || month > 12 || day < 1 || day > 31)
		return false;
	ret->us = gregorian_days(year, month, day) * DAY_US +
		  ((hour * 60ll + minute) * 60 + second) * SECOND_US + micros;
	return true;
}

static void answer(sqlite3_context *c, struct unix_time m)
{
	struct civil v = civil_of(m.us);
	char text[64];
	int n = snprintf(text, sizeof text, "%04lld-%02d-%02d", (long long)v.year, v.month, v.day);

	if (!m.date_only)
		n += snprintf(text + n, sizeof text - (size_t)n, " %02d:%02d:%02d", v.hour,
			      v.minute, v.second);
	if (!m.date_only && v.micro)
		n += snprintf(text + n, sizeof text - (size_t)n, ".%06d", v.micro);
	sqlite3_result_text(c, text, n, SQLITE_TRANSIENT);
}

/* now([digits]), curdate(), curtime() */
static void now(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *which = sqlite3_user_data(c);
	int64_t us = (int64_t)local_wall_us(), unit = SECOND_US;
	char text[16];

	for (int digits = n > 0 ? sqlite3_value_int(values[0]) : 0; digits > 0 && unit > 1;
	     digits--)
		unit /= 10;
	us -= us % unit;
	if (strcmp(which, "time") == 0) {
		struct civil v = civil_of(us);
		snprintf(text, sizeof text, "%02d:%02d:%02d", v.hour, v.minute, v.second);
		sqlite3_result_text(c, text, -1, SQLITE_TRANSIENT);
		return;
	}
	answer(c, (struct unix_time){.us = us, .date_only = strcmp(which, "date") == 0});
}

static void unix_timestamp(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time m = {.us = (int64_t)local_wall_us()};

	if (n == 0)
		sqlite3_result_int64(c, m.us / SECOND_US);
	else if (!parse(values[0], &m))
		return;
	else if (m.us % SECOND_US)
		sqlite3_result_double(c, (double)m.us / 1e6);
	else
		sqlite3_result_int64(c, m.us / SECOND_US);
}

static const char *const month_names[] = {"January",   "February", "March",    "April",
					  "May",       "June",	   "July",     "August",
					  "September", "October",  "November", "December"};
static const char *const weekdays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
				       "Thursday", "Friday", "Saturday"};

/* ISO 8601: weeks begin on Mondays, and the first week contains the year's first Thursday. */
static int iso_week(const struct civil *v, int64_t *ret_year)
{
	int week = (v->year_day - (v->weekday + 6) % 7 + 9) / 7;
	int64_t year = v->year;

	if (week < 1) {
		struct civil last = civil_of((gregorian_days(v->year, 1, 1) - 1) * DAY_US);
		return iso_week(&last, ret_year);
	}
	if (week == 53) {
		int64_t days = gregorian_days(v->year + 1, 1, 1);
		int first = (int)(((days + 4) % 7 + 7) % 7); /* of the next year */
		if (first >= 1 && first <= 4) {
			week = 1;
			year++;
		}
	}
	*ret_year = year;
	return week;
}

/* Writes the time-of-day parts of DATE_FORMAT; false: `part` is none of them. */
static bool put_time_part(sqlite3_str *s, const struct civil *v, char part)
{
	int twelve = v->hour % 12 ? v->hour % 12 : 12;
	const char *half = v->hour < 12 ? "AM" : "PM";

	if (part == 'H')
		sqlite3_str_appendf(s, "%02d", v->hour);
	else if (part == 'k')
		sqlite3_str_appendf(s, "%d", v->hour);
	else if (part == 'h' || part == 'I')
		sqlite3_str_appendf(s, "%02d", twelve);
	else if (part == 'l')
		sqlite3_str_appendf(s, "%d", twelve);
	else if (part == 'i')
		sqlite3_str_appendf(s, "%02d", v->minute);
	else if (part == 's' || part == 'S')
		sqlite3_str_appendf(s, "%02d", v->second);
	else if (part == 'f')
		sqlite3_str_appendf(s, "%06d", v->micro);
	else if (part == 'p')
		sqlite3_str_appendall(s, half);
	else if (part == 'T')
		sqlite3_str_appendf(s, "%02d:%02d:%02d", v->hour, v->minute, v->second);
	else if (part == 'r')
		sqlite3_str_appendf(s, "%02d:%02d:%02d %s", twelve, v->minute, v->second, half);
	else
		return false;
	return true;
}

static void put_date_part(sqlite3_str *s, const struct civil *v, char part)
{
	const char *ending = v->day / 10 == 1	? "th"
			     : v->day % 10 == 1 ? "st"
			     : v->day % 10 == 2 ? "nd"
			     : v->day % 10 == 3 ? "rd"
						: "th";
	int64_t year;

	if (part == 'Y')
		sqlite3_str_appendf(s, "%04lld", v->year);
	else if (part == 'y')
		sqlite3_str_appendf(s, "%02d", (int)(v->year % 100));
	else if (part == 'm')
		sqlite3_str_appendf(s, "%02d", v->month);
	else if (part == 'c')
		sqlite3_str_appendf(s, "%d", v->month);
	else if (part == 'M')
		sqlite3_str_appendall(s, month_names[v->month - 1]);
	else if (part == 'b')
		sqlite3_str_append(s, month_names[v->month - 1], 3);
	else if (part == 'd')
		sqlite3_str_appendf(s, "%02d", v->day);
	else if (part == 'e')
		sqlite3_str_appendf(s, "%d", v->day);
	else if (part == 'D')
		sqlite3_str_appendf(s, "%d%s", v->day, ending);
	else if (part == 'j')
		sqlite3_str_appendf(s, "%03d", v->year_day);
	else if (part == 'W')
		sqlite3_str_appendall(s, weekdays[v->weekday]);
	else if (part == 'a')
		sqlite3_str_append(s, weekdays[v->weekday], 3);
	else if (part == 'w')
		sqlite3_str_appendf(s, "%d", v->weekday);
	else if (part == 'u' || part == 'v')
		sqlite3_str_appendf(s, "%02d", iso_week(v, &year));
	else if (part == 'x')
		sqlite3_str_appendf(s, "%04lld", (iso_week(v, &year), year));
	else
		sqlite3_str_appendchar(s, 1, part);
}

static void put_format(sqlite3_context *c, struct unix_time m, const char *format)
{
	sqlite3_str *s = sqlite3_str_new(sqlite3_context_db_handle(c));
	struct civil v = civil_of(m.us);

	for (; format && *format; format++) {
		if (*format != '%' || !format[1])
			sqlite3_str_appendchar(s, 1, *format);
		else if (!put_time_part(s, &v, *++format))
			put_date_part(s, &v, *format);
	}
	sqlite3_result_text(c, sqlite3_str_finish(s), -1, sqlite3_free);
}

static void date_format(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time m;

	(void)n;
	if (parse(values[0], &m))
		put_format(c, m, (const char *)sqlite3_value_text(values[1]));
}

static void from_unixtime(sqlite3_context *c, int n, sqlite3_value **values)
{
	double seconds = sqlite3_value_double(values[0]);

	if (sqlite3_value_type(values[0]) == SQLITE_NULL || seconds < -1e12 || seconds > 1e12)
		return;
	struct unix_time m = {.us = sqlite3_value_type(values[0]) == SQLITE_INTEGER
					    ? sqlite3_value_int64(values[0]) * SECOND_US
					    : (int64_t)(seconds * 1e6)};
	if (n > 1)
		put_format(c, m, (const char *)sqlite3_value_text(values[1]));
	else
		answer(c, m);
}

/* The unit's length, or 0 for units of months, whose number is *ret_months. */
static int64_t unit_us(const char *unit, int *ret_months)
{
	static const struct {
		const char *name;
		int64_t us;
		int months;
	} units[] = {{"MICROSECOND", 1, 0},
		     {"SECOND", SECOND_US, 0},
		     {"MINUTE", 60 * SECOND_US, 0},
		     {"HOUR", 3600 * SECOND_US, 0},
		     {"DAY", DAY_US, 0},
		     {"WEEK", 7 * DAY_US, 0},
		     {"MONTH", 0, 1},
		     {"QUARTER", 0, 3},
		     {"YEAR", 0, 12}};

	*ret_months = 0;
	for (size_t i = 0; unit && i < sizeof units / sizeof units[0]; i++) {
		if (strcasecmp(unit, units[i].name) == 0) {
			*ret_months = units[i].months;
			return units[i].us;
		}
	}
	return 0;
}

static int days_in_month(int64_t year, int month)
{
	return (int)((month == 12 ? gregorian_days(year + 1, 1, 1)
				  : gregorian_days(year, month + 1, 1)) -
		     gregorian_days(year, month, 1));
}

static void shift(sqlite3_context *c, sqlite3_value *moment, sqlite3_value *number,
		  sqlite3_value *unit)
{
	struct unix_time m;
	int months;
	double count = sqlite3_value_double(number);

	if (sqlite3_value_type(number) == SQLITE_NULL || !parse(moment, &m) || count < -1e12 ||
	    count > 1e12)
		return;
	int64_t us = unit_us((const char *)sqlite3_value_text(unit), &months);
	if (months) {
		struct civil v = civil_of(m.us);
		int64_t month = v.year * 12 + v.month - 1 + (int64_t)count * months;
		int64_t year = month / 12;
		int of_year = (int)(month % 12) + 1, last;
		if (month < 0 || year > 9999)
			return;
		last = days_in_month(year, of_year);
		int64_t rest = m.us - gregorian_days(v.year, v.month, v.day) * DAY_US;
		m.us = gregorian_days(year, of_year, v.day < last ? v.day : last) * DAY_US + rest;
	} else {
		if (count * (double)us > 3e17 || count * (double)us < -3e17)
			return;
		m.us += (int64_t)(count * (double)us);
		m.date_only &= us % DAY_US == 0;
	}
	answer(c, m);
}

/* date_shift(moment, n, unit): DATE_ADD and DATE_SUB */
static void date_shift(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	shift(c, values[0], values[1], values[2]);
}

static void timestampadd(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	shift(c, values[2], values[1], values[0]);
}

static void timestampdiff(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time a, b;
	int months;

	(void)n;
	if (!parse(values[1], &a) || !parse(values[2], &b))
		return;
	int64_t us = unit_us((const char *)sqlite3_value_text(values[0]), &months);
	if (us) {
		sqlite3_result_int64(c, (b.us - a.us) / us);
		return;
	}
	if (!months)
		return;
	bool back = b.us < a.us;
	struct civil from = civil_of(back ? b.us : a.us), to = civil_of(back ? a.us : b.us);
	int64_t whole = (to.year - from.year) * 12 + to.month - from.month;
	int64_t from_rest =
		(back ? b.us : a.us) - gregorian_days(from.year, from.month, 1) * DAY_US;
	int64_t to_rest = (back ? a.us : b.us) - gregorian_days(to.year, to.month, 1) * DAY_US;
	whole -= to_rest < from_rest;
	sqlite3_result_int64(c, (back ? -whole : whole) / months);
}

static void datediff(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time a, b;

	(void)n;
	if (parse(values[0], &a) && parse(values[1], &b))
		sqlite3_result_int64(c,
				     (a.us - (a.us % DAY_US + DAY_US) % DAY_US) / DAY_US -
					     (b.us - (b.us % DAY_US + DAY_US) % DAY_US) / DAY_US);
}

static int64_t part_of(const struct civil *v, const char *part)
{
	int64_t year;

	return strcasecmp(part, "YEAR") == 0	      ? v->year
	       : strcasecmp(part, "QUARTER") == 0     ? (v->month + 2) / 3
	       : strcasecmp(part, "MONTH") == 0	      ? v->month
	       : strcasecmp(part, "WEEK") == 0	      ? iso_week(v, &year)
	       : strcasecmp(part, "DAY") == 0	      ? v->day
	       : strcasecmp(part, "HOUR") == 0	      ? v->hour
	       : strcasecmp(part, "MINUTE") == 0      ? v->minute
	       : strcasecmp(part, "SECOND") == 0      ? v->second
	       : strcasecmp(part, "MICROSECOND") == 0 ? v->micro
	       : strcasecmp(part, "DAYOFYEAR") == 0   ? v->year_day
	       : strcasecmp(part, "DAYOFWEEK") == 0   ? v->weekday + 1
	       : strcasecmp(part, "WEEKDAY") == 0     ? (v->weekday + 6) % 7
						      : 0;
}

/* year(x), month(x) …, and date_part(unit, x) for EXTRACT */
static void date_part(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *part = sqlite3_user_data(c);
	struct unix_time m;

	if (!part)
		part = (const char *)sqlite3_value_text(values[0]);
	if (!part || !parse(values[n - 1], &m))
		return;
	struct civil v = civil_of(m.us);
	sqlite3_result_int64(c, part_of(&v, part));
}

static void name_of(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time m;

	(void)n;
	if (!parse(values[0], &m))
		return;
	struct civil v = civil_of(m.us);
	bool day = strcmp(sqlite3_user_data(c), "day") == 0;
	sqlite3_result_text(c, day ? weekdays[v.weekday] : month_names[v.month - 1], -1,
			    SQLITE_STATIC);
}

static void last_day(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct unix_time m;

	(void)n;
	if (!parse(values[0], &m))
		return;
	struct civil v = civil_of(m.us);
	m.us = gregorian_days(v.year, v.month, days_in_month(v.year, v.month)) * DAY_US;
	m.date_only = true;
	answer(c, m);
}

const struct function_row time_functions[] = {
	{"now", 0, now, "moment", true},
	{"now", 1, now, "moment", true},
	{"curdate", 0, now, "date", true},
	{"curtime", 0, now, "time", true},
	{"curtime", 1, now, "time", true},
	{"unix_timestamp", 0, unix_timestamp, NULL, true},
	{"unix_timestamp", 1, unix_timestamp, NULL, false},
	{"from_unixtime", 1, from_unixtime, NULL, false},
	{"from_unixtime", 2, from_unixtime, NULL, false},
	{"date_format", 2, date_format, NULL, false},
	{"date_shift", 3, date_shift, NULL, false},
	{"timestampadd", 3, timestampadd, NULL, false},
	{"timestampdiff", 3, timestampdiff, NULL, false},
	{"datediff", 2, datediff, NULL, false},
	{"date_part", 2, date_part, NULL, false},
	{"year", 1, date_part, "YEAR", false},
	{"quarter", 1, date_part, "QUARTER", false},
	{"month", 1, date_part, "MONTH", false},
	{"week", 1, date_part, "WEEK", false},
	{"weekofyear", 1, date_part, "WEEK", false},
	{"day", 1, date_part, "DAY", false},
	{"dayofmonth", 1, date_part, "DAY", false},
	{"dayofyear", 1, date_part, "DAYOFYEAR", false},
	{"dayofweek", 1, date_part, "DAYOFWEEK", false},
	{"weekday", 1, date_part, "WEEKDAY", false},
	{"hour", 1, date_part, "HOUR", false},
	{"minute", 1, date_part, "MINUTE", false},
	{"second", 1, date_part, "SECOND", false},
	{"microsecond", 1, date_part, "MICROSECOND", false},
	{"dayname", 1, name_of, "day", false},
	{"monthname", 1, name_of, "month", false},
	{"last_day", 1, last_day, NULL, false},
	{0},
};
