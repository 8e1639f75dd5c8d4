#include "console/cli/timestamp.h"

#include "common/clock.h"
#include "common/gregorian.h"
#include "console/cli/command.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define PRECISION_MAX 26
#define MICROSECONDS_DIGITS 16 /* from 2001 to 2286 */

/* Parses exactly n digits at *at. */
static bool digits(const char **at, int n, int least, int most, int *ret_number)
{
	int number = 0;

	for (int i = 0; i < n; i++) {
		if (!isdigit((unsigned char)(*at)[i]))
			return false;
		number = number * 10 + ((*at)[i] - '0');
	}
	*at += n;
	*ret_number = number;
	return number >= least && number <= most;
}

static bool take(const char **at, char c)
{
	if (**at != c)
		return false;
	(*at)++;
	return true;
}

static bool date(const char **at, struct tm *tm)
{
	int year, month, day;

	if (!digits(at, 4, 1970, 9999, &year) || !take(at, '-') || !digits(at, 2, 1, 12, &month) ||
	    !take(at, '-') || !digits(at, 2, 1, gregorian_month_days(year, month), &day))
		return false;
	*tm = (struct tm){.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
	return true;
}

/* Parses [.ffffff] and cuts off anything finer than a microsecond. */
static bool fraction(const char **at, uint64_t *ret_us)
{
	uint64_t us = 0, unit = 100000;

	*ret_us = 0;
	if (!take(at, '.'))
		return true;
	if (!isdigit((unsigned char)**at))
		return false;
	for (; isdigit((unsigned char)**at); (*at)++, unit /= 10)
		us += (uint64_t)(**at - '0') * unit;
	*ret_us = us;
	return true;
}

static bool clock_time(const char **at, struct tm *tm, uint64_t *ret_us)
{
	if (!digits(at, 2, 0, 23, &tm->tm_hour) || !take(at, ':') ||
	    !digits(at, 2, 0, 59, &tm->tm_min))
		return false;
	if (!take(at, ':'))
		return true;
	/* A leap second, :60, counts as the following second. */
	return digits(at, 2, 0, 60, &tm->tm_sec) && fraction(at, ret_us);
}

/* "", "Z", "UTC", "+hh", "+hhmm" or "+hh:mm", also with "-" and after a blank. */
static bool zone(const char **at, int64_t *ret_east_s)
{
	int sign, hours, minutes = 0;

	take(at, ' ');
	if (strcasecmp(*at, "UTC") == 0)
		*at += strlen("UTC");
	if (take(at, 'Z') || take(at, 'z') || !**at)
		return true;
	sign = take(at, '+') ? 1 : take(at, '-') ? -1 : 0;
	if (!sign || !digits(at, 2, 0, 23, &hours) ||
	    ((take(at, ':') || **at) && !digits(at, 2, 0, 59, &minutes)))
		return false;
	*ret_east_s = sign * (hours * 3600 + minutes * 60);
	return true;
}

bool timestamp_parse(const char *text, struct timestamp *ret_time)
{
	const char *at = text;
	int64_t east_s = 0;
	uint64_t us = 0;
	struct tm tm;

	if (!date(&at, &tm))
		return false;
	if (*at &&
	    !((take(&at, 'T') || take(&at, 't') || take(&at, ' ')) && clock_time(&at, &tm, &us)))
		return false;
	int precision = at - text < PRECISION_MAX ? (int)(at - text) : PRECISION_MAX;
	if (!zone(&at, &east_s) || *at || timegm(&tm) < east_s)
		return false;
	*ret_time = (struct timestamp){(uint64_t)(timegm(&tm) - east_s) * 1000000u + us, precision};
	return true;
}

bool timestamp_is_microseconds(const char *text)
{
	return strspn(text, "0123456789") == MICROSECONDS_DIGITS && !text[MICROSECONDS_DIGITS];
}

bool timestamp_parse_argument(const char *text, uint64_t now_us, struct timestamp *ret_time)
{
	char today[CLOCK_TEXT_BYTES], dated[64];
	uint64_t ms;

	if (timestamp_is_microseconds(text)) {
		*ret_time = (struct timestamp){strtoull(text, NULL, 10), PRECISION_MAX};
		return true;
	}
	if (duration_parse(text, &ms)) {
		*ret_time = (struct timestamp){now_us / 1000 > ms ? now_us - ms * 1000 : 0,
					       PRECISION_MAX};
		return true;
	}
	clock_format_us(now_us, today);
	return timestamp_parse(text, ret_time) ||
	       (snprintf(dated, sizeof dated, "%.11s%s", today, text) < (int)sizeof dated &&
		timestamp_parse(dated, ret_time));
}
