#include "common/mysql/interval.h"

#include "common/gregorian.h"
#include "common/mysql/number.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define PARTS_MAX 5
#define MICROS_MAX 300000000000000000ll /* 9,500 years */

enum part { YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, MICROSECOND, NO_PART };

struct unit {
	const char *name;
	enum part first, last;
	int64_t times; /* WEEK is seven days */
};

static const struct unit units[] = {
	{"MICROSECOND", MICROSECOND, MICROSECOND, 1},
	{"SECOND", SECOND, SECOND, 1},
	{"MINUTE", MINUTE, MINUTE, 1},
	{"HOUR", HOUR, HOUR, 1},
	{"DAY", DAY, DAY, 1},
	{"WEEK", DAY, DAY, 7},
	{"MONTH", MONTH, MONTH, 1},
	{"QUARTER", MONTH, MONTH, 3},
	{"YEAR", YEAR, YEAR, 1},
	{"SECOND_MICROSECOND", SECOND, MICROSECOND, 1},
	{"MINUTE_MICROSECOND", MINUTE, MICROSECOND, 1},
	{"MINUTE_SECOND", MINUTE, SECOND, 1},
	{"HOUR_MICROSECOND", HOUR, MICROSECOND, 1},
	{"HOUR_SECOND", HOUR, SECOND, 1},
	{"HOUR_MINUTE", HOUR, MINUTE, 1},
	{"DAY_MICROSECOND", DAY, MICROSECOND, 1},
	{"DAY_SECOND", DAY, SECOND, 1},
	{"DAY_MINUTE", DAY, MINUTE, 1},
	{"DAY_HOUR", DAY, HOUR, 1},
	{"YEAR_MONTH", YEAR, MONTH, 1},
};

static const struct unit *unit_of(const char *name)
{
	for (size_t i = 0; name && i < sizeof units / sizeof units[0]; i++)
		if (strcasecmp(units[i].name, name) == 0)
			return &units[i];
	return NULL;
}

static const int64_t part_us[] = {
	[DAY] = MOMENT_DAY_US,
	[HOUR] = 3600 * MOMENT_SECOND_US,
	[MINUTE] = 60 * MOMENT_SECOND_US,
	[SECOND] = MOMENT_SECOND_US,
	[MICROSECOND] = 1,
};

/* Reads up to `n` numbers, whatever separates them. The last one's digits are those of a fraction
 * if `fraction`. Returns how many there are; more than n: too many. */
static int read_numbers(struct slice text, int n, bool fraction, int64_t *ret_numbers)
{
	const uint8_t *p = text.p, *end = text.n ? p + text.n : p;
	int found = 0, digits = 0;

	for (;;) {
		while (p < end && !isdigit(*p))
			p++;
		if (p == end || found++ == n)
			break;
		int64_t v = 0;
		for (digits = 0; p < end && isdigit(*p); p++, digits++)
			v = v < 100000000000000000 ? v * 10 + (*p - '0') : v;
		ret_numbers[found - 1] = v;
	}
	for (; fraction && found > 0 && found <= n && digits < 6; digits++)
		ret_numbers[found - 1] *= 10;
	return found;
}

static bool add_part(struct interval *i, enum part part, int64_t n)
{
	if (part <= MONTH) {
		i->months += part == YEAR && n < 100000 ? n * 12 : n;
		return n < 1000000;
	}
	if (n > MICROS_MAX / part_us[part])
		return false;
	i->us += n * part_us[part];
	return i->us <= MICROS_MAX;
}

/* Reads an interval of a single unit. Only SECOND accepts a fraction, as in "1.5". */
static bool read_single(struct slice text, const struct unit *u, struct interval *i)
{
	const uint8_t *point = text.n ? memchr(text.p, '.', text.n) : NULL;
	int64_t parts[2] = {0};

	if (u->first != SECOND || !point) {
		int64_t n = number_read_int(text);
		uint64_t size = n < 0 ? 0 - (uint64_t)n : (uint64_t)n;
		i->fraction = u->first == MICROSECOND;
		return size < (uint64_t)MICROS_MAX &&
		       add_part(i, u->first, (int64_t)size * u->times);
	}
	size_t whole = (size_t)(point - text.p);
	i->fraction = true;
	read_numbers(slice_of(text.p, whole), 1, false, parts);
	read_numbers(slice_of(point, text.n - whole), 1, true, parts + 1);
	while (parts[1] >= MOMENT_SECOND_US)
		parts[1] /= 10;
	return add_part(i, SECOND, parts[0]) && add_part(i, MICROSECOND, parts[1]);
}

bool interval_read(struct slice text, const char *unit, struct interval *ret)
{
	const struct unit *u = unit_of(unit);
	struct interval i = {.months = 0};
	int64_t numbers[PARTS_MAX];

	if (!u)
		return false;
	i.clock = u->last >= HOUR;
	while (text.n > 0 && isspace(*text.p))
		text = slice_from(text, 1);
	bool negative = text.n > 0 && *text.p == '-';
	if (u->first == u->last) {
		if (!read_single(text, u, &i))
			return false;
	} else {
		int wanted = (int)(u->last - u->first) + 1;
		i.fraction = u->last == MICROSECOND;
		int n = read_numbers(text, wanted, i.fraction, numbers);
		if (n > wanted)
			return false;
		for (int at = 0; at < n; at++)
			if (!add_part(&i, (enum part)((int)u->last - n + 1 + at), numbers[at]))
				return false;
	}
	if (negative) {
		i.months = -i.months;
		i.us = -i.us;
	}
	*ret = i;
	return true;
}

void interval_text(const struct interval *i, const char *unit, char ret_text[INTERVAL_TEXT_MAX])
{
	const struct unit *u = unit_of(unit);
	int64_t rest = u->first <= MONTH ? i->months : i->us;

	for (enum part part = u->first; part <= u->last; part++) {
		int64_t size = u->times * (part == YEAR ? 12 : part == MONTH ? 1 : part_us[part]);
		const char *before = part == u->first ? ""
				     : part == MONTH  ? "-"
				     : part == HOUR   ? " "
						      : ":";
		ret_text += sprintf(ret_text, "%s%lld", before, (long long)(rest / size));
		rest %= size;
	}
}

bool interval_add(const struct moment *m, const struct interval *by, struct moment *ret)
{
	struct moment sum = *m;

	if (!m->date) {
		if (by->months)
			return false;
		sum = moment_time_of_us(moment_us(m) + by->us);
		if (moment_us(&sum) != moment_us(m) + by->us)
			return false;
	} else if (moment_days(m) < 0) {
		return false;
	} else if (by->months) {
		int64_t month = m->year * 12ll + m->month - 1 + by->months;
		if (month < 0 || month >= 120000)
			return false;
		sum.year = (int)(month / 12);
		sum.month = (int)(month % 12) + 1;
		int last = gregorian_month_days(sum.year, sum.month);
		sum.day = m->day < last ? m->day : last;
	} else {
		int64_t us = moment_us(m) + by->us;
		sum = moment_of_us(us > 0 ? us : 0);
		if (sum.day == 0)
			return false;
		sum.time = m->time || by->clock;
	}
	sum.digits = by->fraction ? 6 : m->digits;
	*ret = sum;
	return true;
}

static int64_t months_between(const struct moment *from, const struct moment *to)
{
	int64_t months = (to->year - from->year) * 12 + to->month - from->month;
	struct moment a = *from, b = *to;

	a.year = b.year = a.month = b.month = 1;
	return months - (moment_us(&b) < moment_us(&a));
}

bool interval_between(const struct moment *from, const struct moment *to, const char *unit,
		      int64_t *ret_count)
{
	const struct unit *u = unit_of(unit);

	if (!u || u->first != u->last)
		return false;
	int64_t us = moment_us(to) - moment_us(from);
	if (u->first > MONTH)
		*ret_count = us / (part_us[u->first] * u->times);
	else if (us < 0)
		*ret_count = -months_between(to, from) / (u->first == YEAR ? 12 : u->times);
	else
		*ret_count = months_between(from, to) / (u->first == YEAR ? 12 : u->times);
	return true;
}

bool interval_extract(const struct moment *m, const char *unit, int64_t *ret_number)
{
	const struct unit *u = unit_of(unit);
	const int parts[] = {m->year, m->month, m->day, m->hour, m->minute, m->second, m->micro};
	static const int64_t room[] = {[MONTH] = 100,  [DAY] = 100,    [HOUR] = 100,
				       [MINUTE] = 100, [SECOND] = 100, [MICROSECOND] = 1000000};
	int64_t number = 0;
	int year;

	if (!u)
		return false;
	for (int part = (int)u->first; part <= (int)u->last; part++)
		number = part == (int)u->first ? parts[part] : number * room[part] + parts[part];
	if (strcasecmp(unit, "WEEK") == 0)
		number = moment_days(m) < 0 ? 0 : moment_week(m, 0, false, &year);
	else if (strcasecmp(unit, "QUARTER") == 0)
		number = (m->month + 2) / 3;
	*ret_number = m->negative ? -number : number;
	return true;
}
