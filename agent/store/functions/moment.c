/* Dates and times, their parts and forms, by MySQL's rules: functions.h, common/mysql/moment.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/queue.h"
#include "common/clock.h"
#include "common/mysql/interval.h"
#include "common/mysql/moment_format.h"
#include "common/mysql/stored.h"
#include "common/mysql/text.h"

#include <string.h>
#include <strings.h>

#define SHOWN_MAX 128 /* of a text in an error */

/* my_now(digits): SQLite's own CURRENT_TIMESTAMP has no fraction. my_sysdate(digits) advances
 * during a statement. */
static void now(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint64_t us = sqlite3_user_data(c) ? clock_wall_us() : queue_wall_us();
	struct moment m = moment_of_us((int64_t)us + MOMENT_EPOCH_DAYS * MOMENT_DAY_US);

	(void)n;
	m.digits = sqlite3_value_int(values[0]);
	result_moment(c, &m);
}

/* --- forms --- */

static void cut_fraction(struct moment *m, int digits)
{
	int unit = 1000000;

	digits = digits < 0 ? 0 : digits > 6 ? 6 : digits;
	for (int i = 0; i < digits; i++)
		unit /= 10;
	m->micro -= m->micro % unit;
	m->digits = digits;
}

/* my_as_date(x): a date, with its time if it has one */
static void as_date(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	(void)n;
	if (argument_date(values[0], &m))
		result_moment(c, &m);
}

/* my_as_time(x): x, but a string that is only a date is cut to its first number, which is then read
 * as a time. Otherwise functions would take the string for a DATE, whose time is midnight. */
static void as_time(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *text = (const char *)sqlite3_value_text(values[0]);
	size_t digits = text ? strspn(text, "0123456789") : 0;

	(void)n;
	if (digits && text[digits] && strchr("-/", text[digits]) && strlen(text) <= 10 &&
	    !strchr(text, ':'))
		result_slice(c, slice_of(text, digits), false);
	else
		sqlite3_result_value(c, values[0]);
}

/* my_date, my_datetime(x[, digits]), my_time(x[, digits]); without `digits` the fraction stays as
 * it was written */
static void form(sqlite3_context *c, int n, sqlite3_value **values)
{
	char which = *(const char *)sqlite3_user_data(c);
	struct moment m;

	if (which == 't' ? !argument_time(values[0], &m) : !argument_date(values[0], &m))
		return;
	if (which == 'd')
		m.time = false;
	else
		m.time = true;
	if (n > 1)
		cut_fraction(&m, sqlite3_value_int(values[1]));
	result_moment(c, &m);
}

/* my_dated(x): x, or 0000-00-00 if it is not a date */
static void dated(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	if (argument_any_null(n, values) || argument_date(values[0], &m))
		sqlite3_result_value(c, values[0]);
	else
		result_moment(c, &(struct moment){.date = true});
}

/* my_round_moment(x, how, digits): a time, or a date with one. `how`: round, truncate, ceil, floor.
 */
static void round_moment(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *how = (const char *)sqlite3_value_text(values[1]);
	int digits = sqlite3_value_int(values[2]), unit = 1000000;
	struct moment m;

	(void)n;
	if (!how || !argument_any(values[0], &m))
		return;
	int micro = m.micro;
	cut_fraction(&m, digits);
	for (int i = 0; i < m.digits; i++)
		unit /= 10;
	int rest = micro - m.micro;
	bool grows = *how == 'r' ? 2 * rest >= unit : rest > 0 && *how == (m.negative ? 'f' : 'c');
	if (grows && (!m.date || moment_days(&m) >= 0)) {
		int64_t us = moment_us(&m) + (m.negative ? -unit : unit);
		struct moment next = m.date ? moment_of_us(us) : moment_time_of_us(us);
		m = m.date && !next.day ? m : next;
		cut_fraction(&m, digits);
	}
	m.negative &= moment_us(&m) != 0;
	result_moment(c, &m);
}

/* my_fit(x, form, digits): a date or time formatted like a column's values (moment_fit), so that it
 * can be compared with them. Anything else is returned unchanged. */
static void fit(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *form = (const char *)sqlite3_value_text(values[1]);
	struct moment m;

	(void)n;
	if (argument_null(values[0]) || !form)
		return;
	if (*form == 't' ? !argument_time(values[0], &m) : !argument_date(values[0], &m)) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	moment_fit(&m, *form, sqlite3_value_int(values[2]));
	result_moment(c, &m);
}

/* my_or_zero(x): an invalid date becomes 0000-00-00. */
static void or_zero(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	if (argument_any_null(n, values) || argument_date(values[0], &m))
		sqlite3_result_value(c, values[0]);
	else
		result_slice(c, slice_str("0000-00-00"), false);
}

/* my_moment_number(x): 20240105101112, as in NOW() + 0. Other texts stay what they are. */
static void as_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	(void)n;
	if (sqlite3_value_type(values[0]) != SQLITE_TEXT || !argument_any(values[0], &m)) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	struct decimal d = decimal_of_int(moment_number(&m)),
		       part = decimal_of_int(m.negative ? -m.micro : m.micro);
	part.scale = 6;
	if (m.micro && decimal_add(&d, &part, &d) && decimal_rescale(&d, m.digits, DECIMAL_CUT, &d))
		result_decimal(c, &d, (unsigned)m.digits);
	else
		sqlite3_result_int64(c, moment_number(&m));
}

/* --- parts --- */

struct moment_unit {
	const char *name;
	int (*get)(const struct moment *m);
	bool of_time; /* the argument is read as a time, so it needs no date */
	bool of_day;  /* NULL if a part of the date is zero */
};

static int year(const struct moment *m)
{
	return m->year;
}

static int quarter(const struct moment *m)
{
	return (m->month + 2) / 3;
}

static int month(const struct moment *m)
{
	return m->month;
}

static int day(const struct moment *m)
{
	return m->day;
}

static int day_of_week(const struct moment *m)
{
	return moment_weekday(m) + 1;
}

static int weekday(const struct moment *m)
{
	return (moment_weekday(m) + 6) % 7;
}

static int week_of_year(const struct moment *m)
{
	int in_year;

	return moment_week(m, 3, true, &in_year);
}

static int hour(const struct moment *m)
{
	return m->hour;
}

static int minute(const struct moment *m)
{
	return m->minute;
}

static int second(const struct moment *m)
{
	return m->second;
}

static int micro(const struct moment *m)
{
	return m->micro;
}

static const struct moment_unit parts[] = {
	{"year", year, false, false},
	{"quarter", quarter, false, false},
	{"month", month, false, false},
	{"day", day, false, false},
	{"dayofyear", moment_year_day, false, true},
	{"dayofweek", day_of_week, false, true},
	{"weekday", weekday, false, true},
	{"weekofyear", week_of_year, false, true},
	{"hour", hour, true, false},
	{"minute", minute, true, false},
	{"second", second, true, false},
	{"microsecond", micro, true, false},
};

static void part_of(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *name = sqlite3_user_data(c);
	struct moment m;

	(void)n;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		const struct moment_unit *p = &parts[i];
		if (strcmp(p->name, name) != 0)
			continue;
		if ((p->of_time ? argument_time(values[0], &m) : argument_date(values[0], &m)) &&
		    !(p->of_day && moment_days(&m) < 0))
			sqlite3_result_int(c, p->get(&m));
		return;
	}
}

/* my_extract(unit, x) */
static void extract(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *unit = (const char *)sqlite3_value_text(values[0]);
	struct moment m;
	int64_t number;

	(void)n;
	if (!unit)
		return;
	bool of_day = strstr(" YEAR YEAR_MONTH QUARTER MONTH WEEK DAY ", unit) != NULL;
	bool clock = !of_day && strncmp(unit, "DAY_", 4) != 0;
	if ((clock || !argument_any(values[1], &m)) && (of_day || !argument_time(values[1], &m)))
		return;
	if (!m.date && of_day) {
		m.day = m.hour / 24;
		m.hour %= 24;
	}
	if (interval_extract(&m, unit, &number))
		sqlite3_result_int64(c, number);
}

/* my_week(x[, mode]), my_yearweek(x[, mode]) */
static void week(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool with_year = sqlite3_user_data(c) != NULL;
	struct moment m;
	int in_year;

	if (!argument_date(values[0], &m) || moment_days(&m) < 0)
		return;
	unsigned mode = n > 1 ? (unsigned)argument_int(values[1]) & 7 : 0;
	int number = moment_week(&m, mode, with_year, &in_year);
	sqlite3_result_int(c, with_year ? in_year * 100 + number : number);
}

static void name(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool of_month = sqlite3_user_data(c) != NULL;
	struct moment m;

	(void)n;
	if (!argument_date(values[0], &m) || (of_month ? m.month == 0 : moment_days(&m) < 0))
		return;
	result_slice(c,
		     slice_str(of_month ? moment_month_name(m.month)
					: moment_weekday_name(moment_weekday(&m))),
		     false);
}

/* --- DATE_FORMAT and related functions --- */

static void format(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool of_time = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX];
	struct moment m;
	struct buf b;

	if (argument_any_null(n, values) ||
	    (of_time ? !argument_time(values[0], &m) : !argument_date(values[0], &m)))
		return;
	const char *locale = n > 2 ? (const char *)sqlite3_value_text(values[2]) : NULL;
	if (locale && strncasecmp(locale, "en_", strlen("en_")) != 0) {
		result_error(c, 1235, "42000",
			     "This version of drover doesn't yet support "
			     "'dates in other languages than English'");
		return;
	}
	struct slice text = argument_text(values[1], room);
	result_init(c, &b);
	if (text.n > 0 && moment_format(&m, text, &b))
		result_text(c, &b);
	else
		buf_done(&b);
}

/* my_to_char(x, format) */
static void to_char(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct moment m;
	struct buf b;

	if (argument_any_null(n, values) || !argument_any(values[0], &m))
		return;
	struct slice text = argument_text(values[1], room);
	result_init(c, &b);
	size_t good = moment_format_oracle(&m, text, &b);
	if (good == text.n) {
		result_text(c, &b);
		return;
	}
	buf_done(&b);
	struct slice rest = text_left(slice_from(text, good), 8, false);
	result_error(c, 3047, "HY000",
		     "Invalid argument error: date format not recognized at %.*s in "
		     "function to_char.",
		     (int)rest.n, (const char *)rest.p);
}

static void refuse(sqlite3_context *c, struct slice text)
{
	result_error(c, 1292, "22007", "Incorrect datetime value: '%.*s'",
		     (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX), (const char *)text.p);
}

/* my_reread(x, rules, refuses): x, unless it is a string that other functions would parse
 * differently from moment_read_by() with `rules`. That string is parsed here and returned in
 * standard format. If it is invalid, the result is NULL, or an error with `refuses`. */
static void reread(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned rules = (unsigned)sqlite3_value_int(values[1]);
	bool string = sqlite3_value_type(values[0]) == SQLITE_TEXT;
	struct slice text = string ? argument_text(values[0], NULL) : slice_str("");
	struct moment m;

	(void)n;
	if (!string || !moment_is_misread(text, rules))
		sqlite3_result_value(c, values[0]);
	else if (moment_read_by(text, rules, &m))
		result_moment(c, &m);
	else if (sqlite3_value_int(values[2]))
		refuse(c, text);
}

/* my_sure_date(x): x, but a text must be a date */
static void sure(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct moment m;

	(void)n;
	if (sqlite3_value_type(values[0]) == SQLITE_TEXT && !argument_date(values[0], &m))
		refuse(c, argument_text(values[0], room));
	else
		sqlite3_result_value(c, values[0]);
}

/* my_uncut(x): x, a time computed in a strict write. Fails if it is the maximum TIME, because that
 * may be the result of clamping a larger value. */
static void uncut(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	(void)n;
	if (argument_time(values[0], &m) && m.hour == MOMENT_HOURS_MAX && m.minute == 59 &&
	    m.second == 59)
		result_error(c, 1292, "22007", "Truncated incorrect time value: out of range");
	else
		sqlite3_result_value(c, values[0]);
}

/* my_nonzero(x, unwanted[, refuses]): x, or NULL if it is a date with zeros that sql_mode forbids
 * (common/mysql/stored.h) */
static void nonzero(sqlite3_context *c, int n, sqlite3_value **values)
{
	int unwanted = sqlite3_value_int(values[1]);
	char room[NUMBER_TEXT_MAX];
	struct moment m;

	if (!argument_date(values[0], &m) || (m.month && m.day) ||
	    !(unwanted &
	      (m.year || m.month || m.day ? STORED_NO_ZERO_IN_DATE : STORED_NO_ZERO_DATE)))
		sqlite3_result_value(c, values[0]);
	else if (n > 2)
		refuse(c, argument_text(values[0], room));
}

static void convert_scanned(struct moment *m, const char *type)
{
	if (!type)
		return;
	m->date = strcmp(type, "datetime") == 0;
	if (!m->date) {
		m->hour += 24 * m->day;
		m->day = 0;
	}
}

/* my_str_to_date(x, format[, refuses]) returns the parts that the format has. my_str_to_time and
 * my_str_to_datetime return that type. */
static void str_to_date(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	struct moment m;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	if (moment_scan(text, argument_text(values[1], other), &m)) {
		convert_scanned(&m, sqlite3_user_data(c));
		result_moment(c, &m);
		return;
	}
	if (n > 2)
		result_error(c, 1411, "HY000",
			     "Incorrect datetime value: '%.*s' for function str_to_date",
			     (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX), (const char *)text.p);
}

/* my_get_format('DATE', 'EUR') */
static void get_format(sqlite3_context *c, int n, sqlite3_value **values)
{
	static const struct {
		const char *type, *region, *format;
	} formats[] = {
		{"DATE", "USA", "%m.%d.%Y"},
		{"DATE", "JIS", "%Y-%m-%d"},
		{"DATE", "ISO", "%Y-%m-%d"},
		{"DATE", "EUR", "%d.%m.%Y"},
		{"DATE", "INTERNAL", "%Y%m%d"},
		{"DATETIME", "USA", "%Y-%m-%d %H.%i.%s"},
		{"DATETIME", "JIS", "%Y-%m-%d %H:%i:%s"},
		{"DATETIME", "ISO", "%Y-%m-%d %H:%i:%s"},
		{"DATETIME", "EUR", "%Y-%m-%d %H.%i.%s"},
		{"DATETIME", "INTERNAL", "%Y%m%d%H%i%s"},
		{"TIME", "USA", "%h:%i:%s %p"},
		{"TIME", "JIS", "%H:%i:%s"},
		{"TIME", "ISO", "%H:%i:%s"},
		{"TIME", "EUR", "%H.%i.%s"},
		{"TIME", "INTERNAL", "%H%i%s"},
	};
	const char *type = (const char *)sqlite3_value_text(values[0]);
	const char *region = (const char *)sqlite3_value_text(values[1]);

	(void)n;
	for (size_t i = 0; type && region && i < sizeof formats / sizeof formats[0]; i++)
		if (strcasecmp(formats[i].type, type) == 0 &&
		    strcasecmp(formats[i].region, region) == 0)
			result_slice(c, slice_str(formats[i].format), false);
}

const struct function_row moment_functions[] = {
	{"my_sysdate", 1, now, "", true},
	{"my_or_zero", 1, or_zero, NULL, false},
	{"my_now", 1, now, NULL, true},
	{"my_date", 1, form, "date", false},
	{"my_datetime", 1, form, "moment", false},
	{"my_datetime", 2, form, "moment", false},
	{"my_time", 1, form, "time", false},
	{"my_time", 2, form, "time", false},
	{"my_fit", 3, fit, NULL, false},
	{"my_as_date", 1, as_date, NULL, false},
	{"my_reread", 3, reread, NULL, false},
	{"my_as_time", 1, as_time, NULL, false},
	{"my_dated", 1, dated, NULL, false},
	{"my_round_moment", 3, round_moment, NULL, false},
	{"my_moment_number", 1, as_number, NULL, false},
	{"my_year", 1, part_of, "year", false},
	{"my_quarter", 1, part_of, "quarter", false},
	{"my_month", 1, part_of, "month", false},
	{"my_day", 1, part_of, "day", false},
	{"my_dayofyear", 1, part_of, "dayofyear", false},
	{"my_dayofweek", 1, part_of, "dayofweek", false},
	{"my_weekday", 1, part_of, "weekday", false},
	{"my_weekofyear", 1, part_of, "weekofyear", false},
	{"my_hour", 1, part_of, "hour", false},
	{"my_minute", 1, part_of, "minute", false},
	{"my_second", 1, part_of, "second", false},
	{"my_microsecond", 1, part_of, "microsecond", false},
	{"my_extract", 2, extract, NULL, false},
	{"my_week", 1, week, NULL, false},
	{"my_week", 2, week, NULL, false},
	{"my_yearweek", 1, week, "year", false},
	{"my_yearweek", 2, week, "year", false},
	{"my_dayname", 1, name, NULL, false},
	{"my_monthname", 1, name, "month", false},
	{"my_date_format", 2, format, NULL, false},
	{"my_date_format", 3, format, NULL, false},
	{"my_to_char", 2, to_char, NULL, false},
	{"my_time_format", 2, format, "time", false},
	{"my_str_to_time", 2, str_to_date, "time", false},
	{"my_str_to_time", 3, str_to_date, "time", false},
	{"my_str_to_datetime", 2, str_to_date, "datetime", false},
	{"my_str_to_datetime", 3, str_to_date, "datetime", false},
	{"my_str_to_date", 2, str_to_date, NULL, false},
	{"my_str_to_date", 3, str_to_date, NULL, false},
	{"my_uncut", 1, uncut, NULL, false},
	{"my_nonzero", 2, nonzero, NULL, false},
	{"my_nonzero", 3, nonzero, NULL, false},
	{"my_sure_date", 1, sure, NULL, false},
	{"my_get_format", 2, get_format, NULL, false},
	{0},
};
