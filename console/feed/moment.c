#include "console/feed/moment.h"

#include "common/gregorian.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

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

int moment_parse(const char *text, uint64_t *ret_wall_us, struct err *e)
{
	const char *at = text;
	int64_t east_s = 0;
	uint64_t us = 0;
	struct tm tm;
	bool sound = date(&at, &tm);

	if (sound && *at)
		sound = (take(&at, 'T') || take(&at, 't') || take(&at, ' ')) &&
			clock_time(&at, &tm, &us) && zone(&at, &east_s) && !*at;
	int64_t s = sound ? (int64_t)timegm(&tm) - east_s : -1;
	if (s < 0)
		return err_set(e, ERR_INVALID,
			       "'%s' is not a timestamp; write it as 2026-01-31T23:59:59.123456Z "
			       "or '2026-01-31 23:59:59' (UTC)",
			       text);
	*ret_wall_us = (uint64_t)s * 1000000u + us;
	return 0;
}

int until_parse(const char *text, struct until *ret_until, struct err *e)
{
	size_t n = strlen(text);
	struct until u = {0};

	if (n > 0 && strspn(text, "0123456789") == n) {
		errno = 0;
		u.seq = strtoull(text, NULL, 10);
		if (errno || u.seq == 0)
			return err_set(e, ERR_INVALID, "--until %s: a seq must be at least 1",
				       text);
		*ret_until = u;
		return 0;
	}
	int rc = moment_parse(text, &u.time_us, e);
	if (rc) {
		err_wrap(e, "--until takes a seq or a timestamp");
		return rc;
	}
	*ret_until = u;
	return 0;
}

bool until_given(const struct until *u)
{
	return u->seq != 0 || u->time_us != 0;
}
