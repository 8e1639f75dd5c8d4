#include "console/testing/load/datagen/calendar.h"

#include "common/gregorian.h"

#include <string.h>

static char *put_two(char *to, unsigned n)
{
	to[0] = (char)('0' + n / 10 % 10);
	to[1] = (char)('0' + n % 10);
	return to + 2;
}

char *calendar_put_date(char *to, int64_t us)
{
	int64_t days = us / DAY_US - (us % DAY_US < 0);
	struct gregorian date = gregorian_of(days);

	to = put_two(to, (unsigned)date.year / 100);
	to = put_two(to, (unsigned)date.year);
	*to++ = '-';
	to = put_two(to, (unsigned)date.month);
	*to++ = '-';
	return put_two(to, (unsigned)date.day);
}

char *calendar_put_time(char *to, int64_t us)
{
	unsigned seconds = (unsigned)(us / SECOND_US), fraction = (unsigned)(us % SECOND_US);

	to = put_two(to, seconds / 3600);
	*to++ = ':';
	to = put_two(to, seconds / 60 % 60);
	*to++ = ':';
	to = put_two(to, seconds % 60);
	if (fraction == 0)
		return to;
	*to++ = '.';
	to = put_two(to, fraction / 10000);
	to = put_two(to, fraction / 100);
	return put_two(to, fraction);
}

/* Reads exactly n digits. */
static bool digits(struct slice *s, size_t n, int *ret_number)
{
	int number = 0;

	if (s->n < n)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (s->p[i] < '0' || s->p[i] > '9')
			return false;
		number = number * 10 + s->p[i] - '0';
	}
	s->p += n;
	s->n -= n;
	*ret_number = number;
	return true;
}

static bool sign(struct slice *s, const char *any_of)
{
	if (s->n == 0 || !s->p[0] || !strchr(any_of, s->p[0]))
		return false;
	s->p++;
	s->n--;
	return true;
}

static bool read_date(struct slice *s, int64_t *ret_us)
{
	int year, month, day;

	if (!digits(s, 4, &year) || !sign(s, "-") || !digits(s, 2, &month) || !sign(s, "-") ||
	    !digits(s, 2, &day))
		return false;
	if (year < 1 || month < 1 || month > 12 || day < 1 ||
	    day > gregorian_month_days(year, month))
		return false;
	*ret_us = gregorian_days(year, month, day) * DAY_US;
	return true;
}

static bool read_clock(struct slice *s, int64_t *ret_us)
{
	int hour, minute, second = 0, digit;
	int64_t fraction = 0, unit = SECOND_US;

	if (!digits(s, 2, &hour) || !sign(s, ":") || !digits(s, 2, &minute))
		return false;
	if (sign(s, ":") && !digits(s, 2, &second))
		return false;
	if (hour > 23 || minute > 59 || second > 59)
		return false;
	if (sign(s, ".,")) {
		if (s->n == 0 || s->p[0] < '0' || s->p[0] > '9')
			return false;
		while (digits(s, 1, &digit)) {
			unit /= 10;
			fraction += digit * unit;
		}
	}
	*ret_us = (hour * 3600 + minute * 60 + second) * SECOND_US + fraction;
	return true;
}

/* "Z", "+02:00", "-0330", "+02", " UTC" or nothing. */
static bool read_offset(struct slice s, int64_t *ret_us)
{
	int hours, minutes = 0;

	*ret_us = 0;
	while (sign(&s, " "))
		;
	if (s.n == 0 || (s.n == 1 && (s.p[0] == 'Z' || s.p[0] == 'z')) ||
	    (s.n == 3 && memcmp(s.p, "UTC", 3) == 0))
		return true;
	bool minus = s.p[0] == '-';
	if (!sign(&s, "+-") || !digits(&s, 2, &hours))
		return false;
	sign(&s, ":");
	if (s.n && !digits(&s, 2, &minutes))
		return false;
	if (s.n || hours > 15 || minutes > 59)
		return false;
	*ret_us = (hours * 60 + minutes) * 60 * SECOND_US * (minus ? -1 : 1);
	return true;
}

bool calendar_read(struct slice text, int64_t *ret_us)
{
	int64_t date, time = 0, offset = 0;

	if (!read_date(&text, &date))
		return false;
	if (text.n &&
	    (!sign(&text, "Tt ") || !read_clock(&text, &time) || !read_offset(text, &offset)))
		return false;
	*ret_us = date + time - offset;
	/* An offset may lead out of the calendar. */
	return *ret_us >= CALENDAR_FIRST_US && *ret_us <= CALENDAR_LAST_US;
}

bool calendar_read_time(struct slice text, int64_t *ret_us)
{
	int64_t time, offset;

	if (!read_clock(&text, &time) || !read_offset(text, &offset))
		return false;
	*ret_us = (time - offset + DAY_US) % DAY_US;
	return true;
}
