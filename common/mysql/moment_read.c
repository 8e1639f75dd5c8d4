/* Reads dates and times from texts and numbers: moment.h. */
#include "common/gregorian.h"
#include "common/mysql/moment.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

struct reader {
	const uint8_t *p, *end;
};

static bool at_digit(const struct reader *r)
{
	return r->p < r->end && isdigit(*r->p);
}

static void skip_blanks(struct reader *r)
{
	while (r->p < r->end && isspace(*r->p))
		r->p++;
}

static size_t digits_ahead(const struct reader *r)
{
	size_t n = 0;

	while (r->p + n < r->end && isdigit(r->p[n]))
		n++;
	return n;
}

/* Up to `most` digits; without any, 0 and *ret_n 0. */
static int take(struct reader *r, int most, int *ret_n)
{
	int v = 0, n = 0;

	for (; n < most && at_digit(r); n++)
		v = v * 10 + (*r->p++ - '0');
	if (ret_n)
		*ret_n = n;
	return v;
}

/* ".125": the digits beyond the sixth are dropped. */
static void take_fraction(struct reader *r, struct moment *m)
{
	if (r->p == r->end || *r->p != '.')
		return;
	r->p++;
	m->micro = take(r, 6, &m->digits);
	for (int i = m->digits; i < 6; i++)
		m->micro *= 10;
}

static int full_year(int two_digits)
{
	return two_digits + (two_digits < 70 ? 2000 : 1900);
}

static bool is_sound(const struct moment *m)
{
	return m->month <= 12 && m->day <= 31 && m->year <= 9999 &&
	       (m->month == 0 || m->day <= gregorian_month_days(m->year, m->month)) &&
	       m->hour < 24 && m->minute < 60 && m->second < 60;
}

/* 20240105, 240105101112, 20240105T101112.5 */
static bool read_compact(struct reader *r, size_t digits, struct moment *m)
{
	int n, year_digits = digits == 8 || digits >= 14 ? 4 : 2;

	m->year = take(r, year_digits, NULL);
	if (year_digits == 2)
		m->year = full_year(m->year);
	m->month = take(r, 2, &n);
	m->day = take(r, 2, &n);
	if (n == 0)
		return false;
	if (r->p < r->end && (*r->p | 0x20) == 't')
		r->p++;
	m->hour = take(r, 2, &n);
	m->time = n > 0;
	m->minute = take(r, 2, NULL);
	m->second = take(r, 2, &n);
	if (n > 0)
		take_fraction(r, m);
	return is_sound(m);
}

static bool skip_separator(struct reader *r)
{
	const uint8_t *begin = r->p;

	while (r->p < r->end && ispunct(*r->p))
		r->p++;
	return r->p > begin && at_digit(r);
}

/* The clock behind a date: "10", "10:11", "10:11:12.5". */
static void read_clock(struct reader *r, struct moment *m)
{
	int *const parts[] = {&m->hour, &m->minute, &m->second};

	m->time = true;
	for (int i = 0; i < 3; i++) {
		*parts[i] = take(r, 2, NULL);
		if (i < 2 && !(r->p < r->end && ispunct(*r->p) && skip_separator(r)))
			return;
	}
	take_fraction(r, m);
}

static bool read_local(struct slice text, bool any_day, struct moment *ret)
{
	struct reader r = {text.p, text.n ? text.p + text.n : text.p};
	struct moment m = {.date = true};
	int year_digits, n;

	skip_blanks(&r);
	size_t digits = digits_ahead(&r);
	const uint8_t *after = r.p + digits;
	if (digits == 0)
		return false;
	if (digits > 4) {
		bool whole = after == r.end || *after == '.' || (*after | 0x20) == 't' ||
			     isspace(*after);
		if (!whole || !read_compact(&r, digits, &m))
			return false;
		*ret = m;
		return true;
	}
	m.year = take(&r, 4, &year_digits);
	if (year_digits == 2)
		m.year = full_year(m.year);
	if (!skip_separator(&r))
		return false;
	m.month = take(&r, 2, NULL);
	if (!skip_separator(&r))
		return false;
	m.day = take(&r, 4, &n); /* of 02/01/2020 it is not the 20th */
	if (m.year == 2000 && year_digits == 2 && m.month == 0 && m.day == 0)
		m.year = 0;
	const uint8_t *end_of_date = r.p;
	skip_blanks(&r);
	if (r.p == end_of_date && r.p < r.end && (*r.p | 0x20) == 't')
		r.p++;
	if (r.p > end_of_date && at_digit(&r))
		read_clock(&r, &m);
	struct moment checked = m;
	checked.day = any_day && m.day <= 31 ? 1 : m.day;
	if (!is_sound(&checked))
		return false;
	*ret = m;
	return true;
}

#define OFFSET_N 6 /* +02:00 */

struct slice moment_without_offset(struct slice text)
{
	if (text.n < strlen("1-1-1 1:1:1") + OFFSET_N)
		return text;
	const uint8_t *p = text.p + text.n - OFFSET_N;
	bool has = (*p == '+' || *p == '-') && isdigit(p[-1]) && isdigit(p[1]) && isdigit(p[2]) &&
		   p[3] == ':' && isdigit(p[4]) && isdigit(p[5]) &&
		   memchr(text.p, ':', text.n - OFFSET_N);
	return slice_of(text.p, text.n - (has ? OFFSET_N : 0));
}

static bool read_date(struct slice text, bool any_day, struct moment *ret)
{
	struct slice local = moment_without_offset(text);
	struct moment m;

	if (local.n == text.n)
		return read_local(text, any_day, ret);
	struct reader r = {local.p + local.n + 1, text.p + text.n};
	int hours = take(&r, 2, NULL);
	r.p++;
	int minutes = take(&r, 2, NULL), east = hours * 60 + minutes;
	if (minutes > 59 || east > 14 * 60 || !read_local(local, false, &m) || moment_days(&m) < 0)
		return false;
	east = local.p[local.n] == '-' ? -east : east;
	*ret = moment_of_us(moment_us(&m) - east * 60 * MOMENT_SECOND_US);
	ret->digits = m.digits;
	return true;
}

bool moment_read(struct slice text, struct moment *ret)
{
	return read_date(text, false, ret);
}

bool moment_read_bound(struct slice text, struct moment *ret)
{
	return read_date(text, true, ret);
}

bool moment_of_number(int64_t number, struct moment *ret)
{
	struct moment m = {.date = true};
	int64_t date = number, clock = 0;

	if (number < 0 || (number > 0 && number < 101))
		return false;
	m.time = number > 99991231;
	if (m.time) {
		clock = number % 1000000;
		date = number / 1000000;
	}
	if (date > 99991231)
		return false;
	m.year = (int)(date / 10000);
	if (number > 0 && m.year < 100)
		m.year = full_year(m.year);
	m.month = (int)(date / 100 % 100);
	m.day = (int)(date % 100);
	m.hour = (int)(clock / 10000);
	m.minute = (int)(clock / 100 % 100);
	m.second = (int)(clock % 100);
	if (!is_sound(&m))
		return false;
	*ret = m;
	return true;
}

/* Checks what was read as a time, and cuts it. */
static bool finish_time(struct moment *m, int64_t hours, struct moment *ret)
{
	if (m->minute > 59 || m->second > 59 || hours > UINT32_MAX)
		return false;
	m->hour = (int)hours;
	if (hours > MOMENT_HOURS_MAX) {
		m->hour = MOMENT_HOURS_MAX;
		m->minute = m->second = 59;
		m->micro = 999999;
	}
	m->time = true;
	*ret = *m;
	return true;
}

static int64_t take_long(struct reader *r)
{
	int64_t v = 0;

	for (; at_digit(r); r->p++)
		v = v < 1000000000000 ? v * 10 + (*r->p - '0') : v;
	return v;
}

static bool at_colon(const struct reader *r)
{
	return r->end - r->p > 1 && *r->p == ':' && isdigit(r->p[1]);
}

bool moment_read_time(struct slice text, struct moment *ret)
{
	struct reader r = {text.p, text.n ? text.p + text.n : text.p};
	struct moment m = {.date = false}, full;

	skip_blanks(&r);
	if (r.end - r.p >= 12 && moment_read(slice_of(r.p, (size_t)(r.end - r.p)), &full) &&
	    full.time) {
		full.date = false;
		full.hour += full.year || full.month ? 0 : 24 * full.day;
		*ret = full;
		return true;
	}
	m.negative = r.p < r.end && *r.p == '-';
	r.p += m.negative;
	if (!at_digit(&r) && !(r.p < r.end && *r.p == '.'))
		return false;
	int64_t first = take_long(&r), hours = first;
	const uint8_t *after = r.p;
	skip_blanks(&r);
	bool days = r.p > after && r.end - r.p > 1 && at_digit(&r);
	if (!days && !at_colon(&r)) {
		hours = first / 10000;
		m.minute = (int)(first / 100 % 100);
		m.second = (int)(first % 100);
		take_fraction(&r, &m);
		return finish_time(&m, hours, ret);
	}
	if (days)
		hours = first * 24 + take_long(&r);
	if (at_colon(&r)) {
		r.p++;
		m.minute = take(&r, 9, NULL);
		if (at_colon(&r)) {
			r.p++;
			m.second = take(&r, 9, NULL);
		}
	}
	take_fraction(&r, &m);
	return finish_time(&m, hours, ret);
}

bool moment_time_of_number(int64_t number, struct moment *ret)
{
	struct moment m = {.negative = number < 0};
	int64_t size = number < 0 ? -number : number;

	if (size >= 10000000) {
		if (number > 0 && moment_of_number(number, &m)) {
			m.date = false;
			m.time = true;
			*ret = m;
			return true;
		}
		size = 10000000;
	}
	m.minute = (int)(size / 100 % 100);
	m.second = (int)(size % 100);
	return finish_time(&m, size / 10000, ret);
}

int moment_micro_of_number(double number)
{
	double size = fabs(number), unit = size < 1e10 ? 1 : size < 1e12 ? 100 : 10000;

	return (int)(round((size - trunc(size)) * 1e6 / unit) * unit) % 1000000;
}

bool moment_read_any(struct slice text, struct moment *ret)
{
	const uint8_t *colon = text.n ? memchr(text.p, ':', text.n) : NULL;
	size_t before = colon ? (size_t)(colon - text.p) : text.n;

	/* "-12:30:00", "100:00:00", "1 10:00:00", but not "2024-01-05 10:00:00" */
	if (colon && before <= 6)
		return moment_read_time(text, ret);
	return moment_read(text, ret);
}
