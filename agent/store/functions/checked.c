#include "agent/store/functions/checked.h"

#include "agent/store/functions/argument.h"
#include "agent/store/functions/warned.h"

#include <ctype.h>

#define SHOWN_MAX 128 /* of a value in a message */
#define INCORRECT "Incorrect %s value: '%.*s'"
#define TIME_DIGITS 1e6 /* a factor that appends hhmmss */
#define YEAR_1000 10000101000000.0
#define YEAR_10000 99991231235960.0

/* Returns whether the statement goes on. */
static bool complain(sqlite3_context *c, sqlite3_value *v, sqlite3_value *fails, const char *hint)
{
	const char *type = sqlite3_user_data(c);
	char space[NUMBER_TEXT_MAX];
	struct slice text = argument_text(v, space);
	int shown = (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX);

	if (sqlite3_value_int(fails))
		result_error(c, 1292, "22007", INCORRECT, type, shown, (const char *)text.p);
	else
		warned_add(1292, INCORRECT "%s", type, shown, (const char *)text.p, hint);
	return !sqlite3_value_int(fails);
}

static void check(sqlite3_context *c, sqlite3_value **values, bool is_valid)
{
	if (is_valid || complain(c, values[0], values[1], " (an error with mysql_checks = reject)"))
		sqlite3_result_value(c, values[0]);
}

static bool is_text(sqlite3_value *v)
{
	return sqlite3_value_type(v) == SQLITE_TEXT;
}

static bool is_number(sqlite3_value *v)
{
	struct slice text = argument_text(v, NULL);

	while (text.n && isspace(text.p[text.n - 1]))
		text.n--;
	while (text.n && isspace(text.p[0]))
		text = slice_from(text, 1);
	return text.n && number_length(text) == text.n;
}

static bool has_date_suffix(sqlite3_value *v)
{
	return moment_suffix_of(argument_text(v, NULL)) != MOMENT_SUFFIX_NONE;
}

static bool is_date(sqlite3_value *v)
{
	struct moment m;

	if (argument_date(v, &m))
		return !is_text(v) || !has_date_suffix(v);
	return sqlite3_value_type(v) == SQLITE_NULL || sqlite3_value_type(v) == SQLITE_BLOB;
}

static bool is_time(sqlite3_value *v)
{
	struct moment m;

	return (argument_time(v, &m) && !moment_time_has_suffix(argument_text(v, NULL))) ||
	       (argument_date(v, &m) && m.time && !has_date_suffix(v));
}

static void checked_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	check(c, values, !is_text(values[0]) || is_number(values[0]));
}

static void checked_date(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	check(c, values, is_date(values[0]));
}

static void checked_time(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	check(c, values, !is_text(values[0]) || is_time(values[0]));
}

/* The last timestamp whose numeric form (YYYYMMDDhhmmss) is below `digits`, by binary search. */
static struct moment last_before(double digits)
{
	const struct moment first = {.date = true, .year = 1, .month = 1, .day = 1};
	const struct moment last = {.date = true, .year = 9999, .month = 12, .day = 31};
	int64_t below_us = moment_us(&first), above_us = moment_us(&last) + MOMENT_DAY_US;

	while (above_us - below_us > 1) {
		int64_t middle_us = below_us + (above_us - below_us) / 2;
		struct moment middle = moment_of_us(middle_us);
		if ((double)moment_number(&middle) < digits)
			below_us = middle_us;
		else
			above_us = middle_us;
	}
	return moment_of_us(below_us);
}

static void date_bound(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct moment m;

	if (argument_any_null(n, values) || argument_date(values[0], &m)) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	double digits =
		argument_double(values[0]) * (sqlite3_value_int(values[1]) ? 1 : TIME_DIGITS);
	if ((digits < YEAR_1000 || digits >= YEAR_10000) && !complain(c, values[0], values[2], ""))
		return;
	m = last_before(digits);
	m.digits = 6;
	result_moment(c, &m);
}

const struct function_row checked_functions[] = {
	{"my_checked_number", 2, checked_number, "DECIMAL", false},
	{"my_checked_date", 2, checked_date, "datetime", false},
	{"my_checked_time", 2, checked_time, "time", false},
	{"my_date_bound", 3, date_bound, "datetime", false},
	{0},
};
