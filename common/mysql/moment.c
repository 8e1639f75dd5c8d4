#include "common/mysql/moment.h"

#include "common/gregorian.h"

#include <string.h>

#define DAYS_MAX 3652424 /* 9999-12-31 */
#define YEAR_ONE_DAYS 366

static int64_t days_of(int year, int month, int day)
{
	if (year == 0 && month <= 2)
		return (month - 1) * 31 + day; /* year 0 is not a leap year here */
	return gregorian_days(year, month, day) + MOMENT_EPOCH_DAYS;
}

int64_t moment_days(const struct moment *m)
{
	return m->month && m->day ? days_of(m->year, m->month, m->day) : -1;
}

struct moment moment_of_days(int64_t days)
{
	if (days < YEAR_ONE_DAYS || days > DAYS_MAX)
		return (struct moment){.date = true};
	struct gregorian d = gregorian_of(days - MOMENT_EPOCH_DAYS);
	return (struct moment){.date = true, .year = (int)d.year, .month = d.month, .day = d.day};
}

static int64_t clock_us(const struct moment *m)
{
	return ((m->hour * 60ll + m->minute) * 60 + m->second) * MOMENT_SECOND_US + m->micro;
}

static void set_clock(struct moment *m, int64_t us)
{
	m->time = true;
	m->hour = (int)(us / (3600 * MOMENT_SECOND_US));
	m->minute = (int)(us / (60 * MOMENT_SECOND_US) % 60);
	m->second = (int)(us / MOMENT_SECOND_US % 60);
	m->micro = (int)(us % MOMENT_SECOND_US);
}

int64_t moment_us(const struct moment *m)
{
	int64_t us = clock_us(m);

	if (m->date)
		return moment_days(m) * MOMENT_DAY_US + us;
	return m->negative ? -us : us;
}

struct moment moment_of_us(int64_t us)
{
	struct moment m = moment_of_days(us / MOMENT_DAY_US);

	set_clock(&m, us % MOMENT_DAY_US);
	return m;
}

struct moment moment_time_of_us(int64_t us)
{
	static const int64_t longest =
		((MOMENT_HOURS_MAX * 60 + 59) * 60ll + 59) * MOMENT_SECOND_US;
	struct moment m = {.negative = us < 0};
	int64_t size = us < 0 ? -us : us;

	set_clock(&m, size > longest ? longest : size);
	return m;
}

int moment_weekday(const struct moment *m)
{
	return (int)((moment_days(m) + 6) % 7);
}

int moment_year_day(const struct moment *m)
{
	return (int)(moment_days(m) - days_of(m->year, 1, 1)) + 1;
}

int64_t moment_first_week(int year, unsigned mode)
{
	bool monday = mode & 1, four_days = monday == !(mode & 4);
	int64_t first = days_of(year, 1, 1);
	int into = (int)((first + (monday ? 5 : 6)) % 7);

	if (into == 0 || (four_days && into <= 3))
		return first - into;
	return first + 7 - into;
}

int moment_week(const struct moment *m, unsigned mode, bool whole, int *ret_year)
{
	int64_t day = moment_days(m);
	int year = m->year;

	whole |= (mode & 2) != 0;
	if (day < moment_first_week(year, mode)) {
		if (!whole) {
			*ret_year = year;
			return 0;
		}
		year--;
	} else if (whole && day >= moment_first_week(year + 1, mode)) {
		year++;
	}
	*ret_year = year;
	return (int)((day - moment_first_week(year, mode)) / 7) + 1;
}

/* Writes the last n digits of `value`, and then `after` unless it is 0. Returns the end. */
static char *put_digits(char *to, int value, int n, char after)
{
	unsigned v = (unsigned)value;

	for (int i = n; i-- > 0; v /= 10)
		to[i] = (char)('0' + v % 10);
	to[n] = after;
	return to + n + (after != 0);
}

size_t moment_text(const struct moment *m, char *ret_text)
{
	char *to = ret_text;

	if (m->date) {
		to = put_digits(to, m->year, 4, '-');
		to = put_digits(to, m->month, 2, '-');
		to = put_digits(to, m->day, 2, m->time ? ' ' : 0);
	}
	if (m->time) {
		if (m->negative)
			*to++ = '-';
		to = put_digits(to, m->hour, m->hour % 1000 < 100 ? 2 : 3, ':');
		to = put_digits(to, m->minute, 2, ':');
		to = put_digits(to, m->second, 2, m->digits > 0 ? '.' : 0);
	}
	if (m->time && m->digits > 0) {
		put_digits(to, m->micro, 6, 0);
		to += m->digits > 6 ? 6 : m->digits;
		*to = 0;
	}
	return (size_t)(to - ret_text);
}

void moment_fit(struct moment *m, char form, int digits)
{
	bool midnight = !m->time || (!m->hour && !m->minute && !m->second && !m->micro);

	m->date = form != 't';
	m->time = form != 'd' || !midnight;
	m->digits = 6;
	for (int unit = 10; m->digits > digits && m->micro % unit == 0; unit *= 10)
		m->digits--;
	if (form == 'd' && midnight)
		m->digits = 0;
}

void moment_round(struct moment *m, int digits)
{
	int unit = 1000000;

	for (int i = 0; i < digits && i < 6; i++)
		unit /= 10;
	if (2 * (m->micro % unit) >= unit && (!m->date || moment_days(m) >= 0)) {
		int64_t us = moment_us(m) + (m->negative ? -unit : unit);
		struct moment next = m->date ? moment_of_us(us) : moment_time_of_us(us);
		*m = m->date && !next.day ? *m : next;
	}
	m->micro -= m->micro % unit;
	m->negative &= clock_us(m) != 0;
	m->digits = digits;
}

static size_t before_colon(struct slice time)
{
	size_t n = 0;

	while (n < time.n && time.p[n] != ':')
		n++;
	return n;
}

int moment_compare_times(struct slice a, struct slice b)
{
	bool a_negative = a.n > 0 && *a.p == '-', b_negative = b.n > 0 && *b.p == '-';
	size_t x = before_colon(a), y = before_colon(b), least = a.n < b.n ? a.n : b.n;

	if (a_negative != b_negative)
		return a_negative ? -1 : 1;
	int order = x != y ? (x > y) - (x < y) : least ? memcmp(a.p, b.p, least) : 0;
	order = order ? (order > 0) - (order < 0) : (a.n > b.n) - (a.n < b.n);
	return a_negative ? -order : order;
}

int64_t moment_number(const struct moment *m)
{
	int64_t date = (m->year * 100ll + m->month) * 100 + m->day;
	int64_t time = (m->hour * 100ll + m->minute) * 100 + m->second;

	if (!m->date)
		return m->negative ? -time : time;
	return m->time ? date * 1000000 + time : date;
}
