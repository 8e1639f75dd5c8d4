#include "common/mysql/moment_format.h"

#include "common/gregorian.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static const char *const months[] = {"January",	  "February", "March",	  "April",
				     "May",	  "June",     "July",	  "August",
				     "September", "October",  "November", "December"};
static const char *const weekdays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
				       "Thursday", "Friday", "Saturday"};

const char *moment_month_name(int month)
{
	return months[month - 1];
}

const char *moment_weekday_name(int weekday)
{
	return weekdays[weekday];
}

/* --- writing --- */

/* Writes a time specifier such as %H or %i. false: `part` is not a time specifier. */
static bool put_clock(const struct moment *m, char part, struct buf *b)
{
	int of_day = m->hour % 24, twelve = of_day % 12 ? of_day % 12 : 12;
	const char *half = of_day < 12 ? "AM" : "PM";

	if (part == 'H')
		buf_printf(b, "%02d", m->hour);
	else if (part == 'k')
		buf_printf(b, "%d", m->hour);
	else if (part == 'h' || part == 'I')
		buf_printf(b, "%02d", twelve);
	else if (part == 'l')
		buf_printf(b, "%d", twelve);
	else if (part == 'i')
		buf_printf(b, "%02d", m->minute);
	else if (part == 's' || part == 'S')
		buf_printf(b, "%02d", m->second);
	else if (part == 'f')
		buf_printf(b, "%06d", m->micro);
	else if (part == 'p')
		buf_printf(b, "%s", half);
	else if (part == 'T')
		buf_printf(b, "%02d:%02d:%02d", m->hour, m->minute, m->second);
	else if (part == 'r')
		buf_printf(b, "%02d:%02d:%02d %s", twelve, m->minute, m->second, half);
	else
		return false;
	return true;
}

static const char *ending_of(int day)
{
	return day / 10 == 1   ? "th"
	       : day % 10 == 1 ? "st"
	       : day % 10 == 2 ? "nd"
	       : day % 10 == 3 ? "rd"
			       : "th";
}

/* %U %u %V %v, and the years of the last two, %X %x */
static void put_week(const struct moment *m, char part, struct buf *b)
{
	bool monday = islower((unsigned char)part), whole = strchr("VvXx", part) != NULL;
	int year, week = moment_week(m, monday ? 1 : 0, whole, &year);

	if (part == 'X' || part == 'x')
		buf_printf(b, "%04d", year);
	else
		buf_printf(b, "%02d", week);
}

static bool put_date(const struct moment *m, char part, struct buf *b)
{
	if (strchr("jaWwUuVvXx", part) && moment_days(m) < 0)
		return false;
	if ((part == 'M' || part == 'b') && m->month == 0)
		return false;
	if (part == 'Y')
		buf_printf(b, "%04d", m->year);
	else if (part == 'y')
		buf_printf(b, "%02d", m->year % 100);
	else if (part == 'm')
		buf_printf(b, "%02d", m->month);
	else if (part == 'c')
		buf_printf(b, "%d", m->month);
	else if (part == 'M')
		buf_printf(b, "%s", months[m->month - 1]);
	else if (part == 'b')
		buf_printf(b, "%.3s", months[m->month - 1]);
	else if (part == 'd')
		buf_printf(b, "%02d", m->day);
	else if (part == 'e')
		buf_printf(b, "%d", m->day);
	else if (part == 'D')
		buf_printf(b, "%d%s", m->day, ending_of(m->day));
	else if (part == 'j')
		buf_printf(b, "%03d", moment_year_day(m));
	else if (part == 'W')
		buf_printf(b, "%s", weekdays[moment_weekday(m)]);
	else if (part == 'a')
		buf_printf(b, "%.3s", weekdays[moment_weekday(m)]);
	else if (part == 'w')
		buf_printf(b, "%d", moment_weekday(m));
	else if (strchr("UuVvXx", part))
		put_week(m, part, b);
	return true;
}

bool moment_format(const struct moment *m, struct slice format, struct buf *b)
{
	if (m->negative)
		buf_append(b, "-", 1);
	for (size_t i = 0; i < format.n; i++) {
		char c = (char)format.p[i];
		if (c != '%' || i + 1 == format.n) {
			buf_append(b, &c, 1);
			continue;
		}
		c = (char)format.p[++i];
		if (put_clock(m, c, b))
			continue;
		if (!c || !strchr("YymcMbdeDjWawUuVvXx", c))
			buf_append(b, &c, 1);
		else if (!m->date || !put_date(m, c, b))
			return false;
	}
	return true;
}

/* --- reading --- */

struct format_parser {
	const uint8_t *p, *end;
	struct moment m;
	int year_day, weekday, week, week_year; /* -1: not in the input */
	char week_part, week_year_part;		/* their letters in the format; 0: none */
	bool twelve, afternoon;			/* 12-hour clock; PM */
};

static bool number(struct format_parser *s, int digits, int most, int *ret)
{
	int v = 0, n = 0;

	for (; n < digits && s->p < s->end && isdigit(*s->p); n++)
		v = v * 10 + (*s->p++ - '0');
	*ret = v;
	return n > 0 && v <= most;
}

/* Reads one of `names`, cut to `length` letters unless that is 0, or an unambiguous prefix. */
static bool name(struct format_parser *s, const char *const *names, int n, size_t length, int *ret)
{
	size_t word = 0;
	int begun = 0;

	while (s->p + word < s->end && isalpha(s->p[word]))
		word++;
	for (int i = 0; i < n; i++) {
		size_t long_n = length ? length : strlen(names[i]);
		size_t same = word < long_n ? word : long_n;
		if (!word || strncasecmp((const char *)s->p, names[i], same) != 0)
			continue;
		*ret = i;
		begun++;
		word = same;
	}
	s->p += word;
	return begun == 1;
}

static void skip_blanks(struct format_parser *s)
{
	while (s->p < s->end && isspace(*s->p))
		s->p++;
}

static bool year(struct format_parser *s, int digits, int *ret)
{
	const uint8_t *begin = s->p;

	if (!number(s, digits, 9999, ret))
		return false;
	if (s->p - begin <= 2)
		*ret += *ret < 70 ? 2000 : 1900;
	return true;
}

static bool half_of_day(struct format_parser *s)
{
	if (s->end - s->p < 2 || (s->p[1] | 0x20) != 'm' ||
	    ((s->p[0] | 0x20) != 'a' && (s->p[0] | 0x20) != 'p'))
		return false;
	s->afternoon = (s->p[0] | 0x20) == 'p';
	s->p += 2;
	return s->twelve;
}

static bool fraction(struct format_parser *s)
{
	const uint8_t *begin = s->p;

	if (!number(s, 6, 999999, &s->m.micro))
		return false;
	for (int64_t n = s->p - begin; n < 6; n++)
		s->m.micro *= 10;
	s->m.digits = 6;
	return true;
}

static bool clock_part(struct format_parser *s, char part);

static bool clock_parts(struct format_parser *s, const char *parts)
{
	for (; *parts; parts++) {
		if (s->p == s->end)
			return true;
		if (isalpha((unsigned char)*parts) ? !clock_part(s, *parts) : *s->p++ != *parts)
			return false;
		if (*parts != ':' && parts[1] == 'p')
			skip_blanks(s);
	}
	return true;
}

static bool clock_part(struct format_parser *s, char part)
{
	s->m.time = true;
	switch (part) {
	case 'H':
	case 'k':
		return number(s, 2, 23, &s->m.hour);
	case 'h':
	case 'I':
	case 'l':
		s->twelve = true;
		return number(s, 2, 12, &s->m.hour) && s->m.hour > 0;
	case 'i':
		return number(s, 2, 59, &s->m.minute);
	case 's':
	case 'S':
		return number(s, 2, 59, &s->m.second);
	case 'f':
		return fraction(s);
	case 'p':
		return half_of_day(s);
	case 'T':
		return clock_parts(s, "H:i:s");
	default:
		return clock_parts(s, "h:i:sp");
	}
}

static bool date_part(struct format_parser *s, char part)
{
	s->m.date = true;
	switch (part) {
	case 'Y':
		return year(s, 4, &s->m.year);
	case 'y':
		return year(s, 2, &s->m.year);
	case 'm':
	case 'c':
		return number(s, 2, 12, &s->m.month);
	case 'M':
	case 'b':
		return name(s, months, 12, part == 'b' ? 3 : 0, &s->m.month) && ++s->m.month;
	case 'd':
	case 'e':
		return number(s, 2, 31, &s->m.day);
	case 'D':
		if (!number(s, 2, 31, &s->m.day) || s->end - s->p < 2)
			return false;
		s->p += 2;
		return true;
	case 'j':
		return number(s, 3, 366, &s->year_day) && s->year_day > 0;
	case 'W':
	case 'a':
		return name(s, weekdays, 7, part == 'a' ? 3 : 0, &s->weekday);
	case 'w':
		return number(s, 1, 6, &s->weekday);
	case 'X':
	case 'x':
		s->week_year_part = part;
		return year(s, 4, &s->week_year);
	default: /* U u V v */
		s->week_part = part;
		return number(s, 2, 53, &s->week);
	}
}

/* %. %@ %# skip signs, letters and digits. */
static void skip_kind(struct format_parser *s, char kind)
{
	while (s->p < s->end && (kind == '.'   ? ispunct(*s->p)
				 : kind == '@' ? isalpha(*s->p)
					       : isdigit(*s->p)))
		s->p++;
}

/* Applies AM or PM, and computes the date from a day of the year or from a week and weekday. */
static bool settle(struct format_parser *s)
{
	struct moment first = {.date = true, .month = 1, .day = 1};

	if (s->twelve)
		s->m.hour = s->m.hour % 12 + 12 * s->afternoon;
	if (s->year_day > 0) {
		first.year = s->m.year;
		first = moment_of_days(moment_days(&first) + s->year_day - 1);
	} else if (s->week >= 0 && s->weekday >= 0) {
		bool monday = islower((unsigned char)s->week_part);
		if (s->week_year_part != (s->week_part == 'V'	? 'X'
					  : s->week_part == 'v' ? 'x'
								: 0))
			return false;
		int year_of = s->week_year >= 0 ? s->week_year : s->m.year;
		first = moment_of_days(moment_first_week(year_of, monday) + (s->week - 1) * 7ll +
				       (s->weekday + (monday ? 6 : 0)) % 7);
	} else {
		return true;
	}
	s->m.year = first.year;
	s->m.month = first.month;
	s->m.day = first.day;
	return first.day > 0;
}

bool moment_scan(struct slice text, struct slice format, struct moment *ret)
{
	struct format_parser s = {.p = text.p,
				  .end = text.n ? text.p + text.n : text.p,
				  .year_day = -1,
				  .weekday = -1,
				  .week = -1,
				  .week_year = -1};
	bool ended = false;

	for (size_t i = 0; i < format.n; i++) {
		char c = (char)format.p[i];
		if (isspace((unsigned char)c))
			continue;
		skip_blanks(&s);
		ended |= s.p == s.end;
		if (c != '%' || i + 1 == format.n) {
			if (!ended && *s.p++ != (uint8_t)c)
				return false;
			continue;
		}
		c = (char)format.p[++i];
		bool of_clock = strchr("HkhIlisSfpTr", c),
		     of_date = strchr("YymcMbdeDjWawXxUuVv", c);
		if (!c || (!of_clock && !of_date && !strchr(".@#%", c)))
			return false;
		if (ended) {
			s.m.time |= of_clock;
			s.m.date |= of_date;
		} else if (c == '%'   ? *s.p++ != '%'
			   : of_clock ? !clock_part(&s, c)
			   : of_date  ? !date_part(&s, c)
				      : (skip_kind(&s, c), false)) {
			return false;
		}
	}
	s.m.date |= !s.m.time;
	if (!settle(&s) || (s.m.month && s.m.day > gregorian_month_days(s.m.year, s.m.month)))
		return false;
	*ret = s.m;
	return true;
}

/* --- TO_CHAR --- */

/* Writes the element that the format begins with, and returns its length; 0: it is none. */
static size_t put_element(const struct moment *m, struct slice format, struct buf *b)
{
	const char *month = m->month ? moment_month_name(m->month) : "00";
	const char *day = m->date ? moment_weekday_name(moment_weekday(m)) : "00";
	bool late = m->hour >= 12;
	/* Longer names come before their prefixes, since the first match counts. */
	const struct {
		const char *names[2], *text;
		int number, width;
	} elements[] = {
		{{"YYYY", "RRRR"}, NULL, m->year, 4},
		{{"YYY"}, NULL, m->year % 1000, 3},
		{{"YY", "RR"}, NULL, m->year % 100, 2},
		{{"Y"}, NULL, m->year % 10, 1},
		{{"MM"}, NULL, m->month, 2},
		{{"MONTH"}, month, 0, m->month ? 9 : 2},
		{{"MON"}, month, 0, m->month ? 3 : 2},
		{{"DD"}, NULL, m->day, 2},
		{{"DAY"}, day, 0, m->date ? 9 : 2},
		{{"DY"}, day, 0, m->date ? 3 : 2},
		{{"HH24"}, NULL, m->hour, 2},
		{{"HH12", "HH"}, NULL, (m->hour + 11) % 12 + 1, 2},
		{{"MI"}, NULL, m->minute, 2},
		{{"SS"}, NULL, m->second, 2},
		{{"AM", "PM"}, late ? "PM" : "AM", 0, 2},
		{{"A.M.", "P.M."}, late ? "P.M." : "A.M.", 0, 4},
		{{"AD", "BC"}, m->year ? "AD" : "BC", 0, 2},
		{{"A.D.", "B.C."}, m->year ? "A.D." : "B.C.", 0, 4},
	};

	for (size_t i = 0; i < 2 * (sizeof elements / sizeof elements[0]); i++) {
		const char *name = elements[i / 2].names[i % 2], *text = elements[i / 2].text;
		int width = elements[i / 2].width;
		size_t n = name ? strlen(name) : 0;
		if (!n || n > format.n || strncasecmp((const char *)format.p, name, n) != 0)
			continue;
		if (text)
			buf_printf(b, "%-*.*s", width, width, text);
		else
			buf_printf(b, "%0*d", width, elements[i / 2].number);
		return n;
	}
	return 0;
}

size_t moment_format_oracle(const struct moment *m, struct slice format, struct buf *b)
{
	bool quoted = false;

	for (size_t at = 0, n; at < format.n; at += n) {
		uint8_t c = format.p[at];
		n = 1;
		if (c == '"')
			quoted = !quoted;
		else if (quoted || (c < 0x80 && !isalnum(c)))
			buf_append(b, &c, c != '|' || quoted); /* a bar only separates elements */
		else if (!(n = put_element(m, slice_from(format, at), b)))
			return at;
	}
	return format.n;
}
