/* Reads dates and times from texts and numbers: moment.h. */
#include "common/gregorian.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

struct moment_reader {
	const uint8_t *p, *end;
	unsigned rules;
	bool rounds_up; /* the fraction needs one more microsecond */
};

static bool at_digit(const struct moment_reader *r)
{
	return r->p < r->end && isdigit(*r->p);
}

static void skip_blanks(struct moment_reader *r)
{
	while (r->p < r->end && isspace(*r->p))
		r->p++;
}

static size_t digits_ahead(const struct moment_reader *r)
{
	size_t n = 0;

	while (r->p + n < r->end && isdigit(r->p[n]))
		n++;
	return n;
}

/* Up to `most` digits; without any, 0 and *ret_n 0. */
static int take(struct moment_reader *r, int most, int *ret_n)
{
	int v = 0, n = 0;

	for (; n < most && at_digit(r); n++)
		v = v * 10 + (*r->p++ - '0');
	if (ret_n)
		*ret_n = n;
	return v;
}

/* A part between separators, which usually has so many digits. */
static int take_part(struct moment_reader *r, int digits)
{
	return take(r, r->rules & MOMENT_REVISED ? 9 : digits, NULL);
}

static void take_fraction(struct moment_reader *r, struct moment *m)
{
	if (r->p == r->end || *r->p != '.')
		return;
	r->p++;
	m->micro = take(r, 6, &m->digits);
	for (int i = m->digits; i < 6; i++)
		m->micro *= 10;
	r->rounds_up = r->rules & MOMENT_ROUNDS && at_digit(r) && *r->p >= '5';
}

/* Rounds a valid value. No second is added to the last date, or to one that does not exist. */
static bool finish(const struct moment_reader *r, struct moment m, struct moment *ret)
{
	if (r->rounds_up && m.micro < MOMENT_SECOND_US - 1) {
		m.micro++;
	} else if (r->rounds_up && (!m.date || (m.month && m.day &&
						m.day <= gregorian_month_days(m.year, m.month)))) {
		moment_round(&m, 5);
		m.micro = m.micro ? MOMENT_SECOND_US - 1 : 0;
		m.digits = 6;
	}
	*ret = m;
	return true;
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
static bool read_compact(struct moment_reader *r, size_t digits, struct moment *m)
{
	int n, year_digits = digits == 8 || digits >= 14 ? 4 : 2;

	m->year = take(r, year_digits, NULL);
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
	if (year_digits == 2 && (moment_number(m) || !(r->rules & MOMENT_REVISED)))
		m->year = full_year(m->year);
	skip_blanks(r);
	if (r->rules & MOMENT_REVISED && !m->time && at_digit(r))
		return false; /* the time would be lost */
	return is_sound(m);
}

static bool skip_separator(struct moment_reader *r)
{
	const uint8_t *begin = r->p;

	while (r->p < r->end && ispunct(*r->p))
		r->p++;
	return r->p > begin && at_digit(r);
}

/* Reads the time after a date: "10", "10:11", "10:11:12.5". */
static void read_clock(struct moment_reader *r, struct moment *m)
{
	int *const parts[] = {&m->hour, &m->minute, &m->second};

	m->time = true;
	for (int i = 0; i < 3; i++) {
		*parts[i] = take_part(r, 2);
		if (i < 2 && !(r->p < r->end && ispunct(*r->p) && skip_separator(r)))
			return;
	}
	take_fraction(r, m);
}

static bool read_local(struct slice text, unsigned rules, struct moment *ret)
{
	struct moment_reader r = {text.p, text.n ? text.p + text.n : text.p, rules, false};
	struct moment m = {.date = true};
	bool revised = rules & MOMENT_REVISED;
	int year_digits;

	skip_blanks(&r);
	size_t digits = digits_ahead(&r);
	const uint8_t *after = r.p + digits;
	if (digits == 0)
		return false;
	if (digits > 4) {
		bool whole = after == r.end || *after == '.' || (*after | 0x20) == 't' ||
			     isspace(*after);
		return whole && read_compact(&r, digits, &m) && finish(&r, m, ret);
	}
	m.year = take(&r, 4, &year_digits);
	if (year_digits == 2)
		m.year = full_year(m.year);
	if (!skip_separator(&r))
		return false;
	m.month = take_part(&r, 2);
	if (!skip_separator(&r))
		return false;
	m.day = take_part(&r, 4); /* so that 02/01/2020 is not read as the 20th */
	const uint8_t *end_of_date = r.p;
	skip_blanks(&r);
	if (r.p == end_of_date && r.p < r.end && (*r.p | 0x20) == 't')
		r.p++;
	else if (revised)
		skip_separator(&r);
	if (r.p > end_of_date && at_digit(&r))
		read_clock(&r, &m);
	if (m.year == 2000 && year_digits == 2 && !m.month && !m.day &&
	    !(revised && (m.hour || m.minute || m.second)))
		m.year = 0;
	struct moment checked = m;
	checked.day = rules & MOMENT_BOUND && m.day <= 31 ? 1 : m.day;
	return is_sound(&checked) && finish(&r, m, ret);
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

static bool read_date(struct slice text, unsigned rules, struct moment *ret)
{
	struct slice local = moment_without_offset(text);
	struct moment m;

	if (local.n == text.n)
		return read_local(text, rules, ret);
	struct moment_reader r = {.p = local.p + local.n + 1, .end = text.p + text.n};
	int hours = take(&r, 2, NULL);
	r.p++;
	int minutes = take(&r, 2, NULL), east = hours * 60 + minutes;
	if (minutes > 59 || east > 14 * 60 || !read_local(local, rules & ~MOMENT_BOUND, &m) ||
	    moment_days(&m) < 0)
		return false;
	east = local.p[local.n] == '-' ? -east : east;
	*ret = moment_of_us(moment_us(&m) - east * 60 * MOMENT_SECOND_US);
	ret->digits = m.digits;
	return true;
}

bool moment_read(struct slice text, struct moment *ret)
{
	return read_date(text, 0, ret);
}

/* Skips the digits and separators of a date. Returns how many of its six parts it has. */
static int skip_parts(struct moment_reader *r)
{
	size_t first = digits_ahead(r);
	int parts = 0;

	while (at_digit(r)) {
		r->p += digits_ahead(r);
		parts += first > 8 ? 6 : first > 4 ? 3 : 1;
		struct moment_reader next = *r;
		if (parts == 3 && next.p < next.end && *next.p == 'T')
			next.p++;
		else if (!skip_separator(&next) && parts == 3)
			skip_blanks(&next);
		if (parts >= 6 || !at_digit(&next))
			break;
		*r = next;
	}
	return parts;
}

static bool has_nonzero_digit(struct moment_reader r)
{
	while (r.p < r.end && (*r.p < '1' || *r.p > '9'))
		r.p++;
	return r.p < r.end;
}

enum moment_suffix moment_suffix_of(struct slice text)
{
	struct slice local = moment_without_offset(text);
	struct moment_reader r = {.p = local.p, .end = local.n ? local.p + local.n : local.p};

	skip_blanks(&r);
	int parts = skip_parts(&r);
	if (parts >= 6 && r.p < r.end && *r.p == '.') {
		r.p++;
		r.p += digits_ahead(&r);
	}
	const uint8_t *end_of_time = r.p;
	skip_blanks(&r);
	if (r.p == r.end)
		return MOMENT_SUFFIX_NONE;
	if (parts > 3 && parts < 6 && r.p > end_of_time)
		return MOMENT_SUFFIX_SIGNIFICANT;
	if (parts < 6 || r.p > end_of_time || (*r.p != '+' && *r.p != '-'))
		return has_nonzero_digit(r) ? MOMENT_SUFFIX_NUMBER : MOMENT_SUFFIX_OTHER;
	r.p++;
	return take(&r, 4, NULL) ? MOMENT_SUFFIX_SIGNIFICANT : MOMENT_SUFFIX_OTHER;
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

static int64_t take_long(struct moment_reader *r)
{
	int64_t v = 0;

	for (; at_digit(r); r->p++)
		v = v < 1000000000000 ? v * 10 + (*r->p - '0') : v;
	return v;
}

static bool at_colon(const struct moment_reader *r)
{
	return r->end - r->p > 1 && *r->p == ':' && isdigit(r->p[1]);
}

/* Does it begin like "2024-02-30 10"? */
static bool at_date_and_time(struct moment_reader r)
{
	for (int i = 0; i < 2; i++) {
		take_long(&r);
		if (at_colon(&r) || !skip_separator(&r))
			return false;
	}
	take_long(&r);
	return r.end - r.p > 1 && (*r.p == ' ' || *r.p == 'T') && isdigit(r.p[1]);
}

static bool read_time(struct slice text, unsigned rules, struct moment *ret)
{
	struct moment_reader r = {text.p, text.n ? text.p + text.n : text.p, rules, false};
	struct moment m = {.date = false}, full;

	skip_blanks(&r);
	if (r.end - r.p >= 12) {
		bool dated = at_date_and_time(r), revised = rules & MOMENT_REVISED;
		/* The revised rules would find a date and an hour in 10:11:12.000013. */
		unsigned of_date = dated || digits_ahead(&r) > 4 ? rules : rules & ~MOMENT_REVISED;
		if (read_date(slice_of(r.p, (size_t)(r.end - r.p)), of_date, &full) && full.time) {
			*ret = full;
			return true;
		}
		if (dated && revised)
			return false;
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
		return finish_time(&m, hours, &m) && finish(&r, m, ret);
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
	return finish_time(&m, hours, &m) && finish(&r, m, ret);
}

bool moment_time_has_suffix(struct slice text)
{
	struct moment_reader r = {.p = text.p, .end = text.n ? text.p + text.n : text.p};
	struct moment m;

	if (read_time(text, MOMENT_REVISED, &m) && m.date)
		return moment_suffix_of(text) != MOMENT_SUFFIX_NONE;
	skip_blanks(&r);
	r.p += r.p < r.end && *r.p == '-';
	take_long(&r);
	skip_blanks(&r);
	take_long(&r); /* the hours after a number of days */
	for (int i = 0; i < 2 && at_colon(&r); i++) {
		r.p++;
		take_long(&r);
	}
	if (r.p < r.end && *r.p == '.') {
		r.p++;
		take_long(&r);
	}
	skip_blanks(&r);
	return r.p < r.end;
}

void moment_drop_date(struct moment *m)
{
	m->hour += !m->date || m->year || m->month ? 0 : 24 * m->day;
	m->date = false;
}

bool moment_read_time(struct slice text, struct moment *ret)
{
	if (!read_time(text, 0, ret))
		return false;
	moment_drop_date(ret);
	return true;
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

static bool read_number(struct slice text, unsigned rules, struct moment *ret)
{
	bool negative = slice_take(&text, "-");
	struct moment_reader r = {text.p, text.p + text.n, rules, false};
	const int64_t too_long = 8399999; /* invalid both as a time and as a date */
	int64_t whole = digits_ahead(&r) > 18 ? too_long : number_read_int(text);
	bool time = rules & MOMENT_TIME && whole < 10000000000;
	struct moment m;

	if (time ? !moment_time_of_number(whole < 8390000 ? whole : 8390000, &m)
		 : negative || !moment_of_number(whole, &m))
		return false;
	m.negative = negative;
	r.p += digits_ahead(&r);
	if (m.time)
		take_fraction(&r, &m);
	return finish(&r, m, ret);
}

bool moment_read_by(struct slice text, unsigned rules, struct moment *ret)
{
	if (rules & MOMENT_WHOLE && moment_suffix_of(text) == MOMENT_SUFFIX_SIGNIFICANT)
		return false;
	if (!(rules & MOMENT_NUMBER ? read_number
	      : rules & MOMENT_TIME ? read_time
				    : read_date)(text, rules, ret))
		return false;
	if (rules & MOMENT_REVISED && ret->hour == MOMENT_HOURS_MAX && ret->minute == 59 &&
	    ret->second == 59)
		ret->micro = 0;
	return true;
}

bool moment_is_misread(struct slice text, unsigned rules)
{
	struct moment a, b;
	bool valid = moment_read_by(text, rules, &a);

	return valid != moment_read_by(text, rules & MOMENT_TIME, &b) ||
	       (valid && (moment_number(&a) != moment_number(&b) || a.micro != b.micro));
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
