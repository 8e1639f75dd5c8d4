/* Dates and times as columns keep them: stored.h. */
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#define STAMP_FIRST "1970-01-01 00:00:01"
#define STAMP_LAST "2038-01-19 03:14:07"

/* Whether nothing follows the date or time. The parser allows extra text, but a column does not. */
static bool is_clean(struct slice text)
{
	unsigned numbers = 0, letters = 0;

	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		if (isdigit(c))
			numbers += i == 0 || !isdigit(text.p[i - 1]);
		else if (!isspace(c) && !ispunct(c) && ((c | 0x20) != 't' || ++letters > 1))
			return false;
	}
	return numbers <= 7 && (text.n == 0 || text.p[text.n - 1] != 'T');
}

/* A decimal that comes as a string may have more digits than its double `v`. */
static int micro_of(struct value in, double v)
{
	const uint8_t *point =
		in.type == VALUE_TEXT && fabs(v) >= 1 ? memchr(in.s.p, '.', in.s.n) : NULL;
	struct slice fraction = point ? slice_of(point, (size_t)(in.s.p + in.s.n - point)) : in.s;
	bool plain = point && !memchr(point, 'e', fraction.n) && !memchr(point, 'E', fraction.n);

	return moment_micro_of_number(plain ? number_of_text(fraction) : v);
}

static unsigned rules_of(const struct my_type *t)
{
	return t->revised ? MOMENT_REVISED | (t->legacy ? 0 : MOMENT_ROUNDS) : 0;
}

/* Corrects the fraction of a number, which micro_of rounds without a carry. */
static void revise_number(struct value in, unsigned rules, struct moment *m)
{
	char space[STORED_SHOWN_MAX];
	struct slice digits = stored_shown(in, space);

	if (rules & MOMENT_REVISED && !slice_has(digits, "e") && !slice_has(digits, "E"))
		moment_read_by(digits, rules | MOMENT_NUMBER, m);
}

/* A legacy column rejects an offset, as nodes of release 0.2.0 do in ALTER TABLE. */
static bool read_date(struct value in, bool number, const struct my_type *t, const char *kind,
		      struct moment *ret, struct stored_fault *f)
{
	if (in.type == VALUE_TEXT && !number) {
		struct slice local = moment_without_offset(in.s);
		enum moment_suffix suffix =
			t->corrected ? moment_suffix_of(in.s) : MOMENT_SUFFIX_NONE;
		if (!moment_read_by(t->legacy ? local : in.s, rules_of(t), ret) ||
		    suffix == MOMENT_SUFFIX_SIGNIFICANT)
			return false;
		/* What was read is kept, in case the value is stored anyway. */
		if (!is_clean(t->legacy ? in.s : local) || suffix == MOMENT_SUFFIX_NUMBER)
			stored_wrong(f, 1292, kind);
		return true;
	}
	double v = in.type == VALUE_INT	   ? (double)in.i
		   : in.type == VALUE_REAL ? in.r
					   : number_of_text(in.s);
	int64_t whole = in.type == VALUE_INT ? in.i : (int64_t)(v >= 0 && v < 1e15 ? v : -1);
	if (!t->legacy && in.type == VALUE_TEXT && whole > 0 && number_read_int(in.s) == whole - 1)
		whole--; /* the double has rounded the fraction up */
	if (!moment_of_number(whole, ret))
		return false;
	if (in.type != VALUE_INT && ret->time)
		ret->micro = micro_of(in, v);
	revise_number(in, rules_of(t), ret);
	return true;
}

/* Whether it looks like a date alone, such as 2024-02-29, which would also parse as a time. */
static bool is_date(struct slice text)
{
	const uint8_t *dash = text.n > 1 ? memchr(text.p + 1, '-', text.n - 1) : NULL;

	return (dash || memchr(text.p, '/', text.n)) && !memchr(text.p, ':', text.n);
}

/* A time beyond the longest was cut by the reader. */
static bool was_cut(struct slice text, const struct moment *m)
{
	return m->hour == MOMENT_HOURS_MAX && m->minute == 59 && m->second == 59 &&
	       !memmem(text.p, text.n, "838", 3);
}

static bool read_time(struct value in, bool number, const struct my_type *t, struct moment *ret,
		      struct stored_fault *f)
{
	if (in.type == VALUE_TEXT && !number) {
		if (!moment_read_by(in.s, rules_of(t) | MOMENT_TIME, ret))
			return false;
		if (!is_clean(in.s) || (is_date(in.s) && !(t->revised && ret->date)) ||
		    (t->corrected && moment_time_has_suffix(in.s)))
			stored_wrong(f, 1292, "time");
		moment_drop_date(ret);
		if (was_cut(in.s, ret)) {
			stored_wrong(f, 1292, "time");
			f->beyond = true;
		}
		return true;
	}
	double v = in.type == VALUE_INT	   ? (double)in.i
		   : in.type == VALUE_REAL ? in.r
					   : number_of_text(in.s);
	if (!t->legacy && fabs(v) >= 8385960 && v < 1e10) /* too long, and no date with a time */
		v = copysign(8390000, v);
	if (!moment_time_of_number((int64_t)fmax(-1e15, fmin(v, 1e15)), ret))
		return false;
	if (ret->micro) { /* it was cut to the longest */
		stored_wrong(f, 1292, "time");
		f->beyond = true;
	} else if (in.type != VALUE_INT) {
		ret->micro = micro_of(in, v);
		ret->negative = v < 0;
		revise_number(in, rules_of(t) | MOMENT_TIME, ret);
	}
	return true;
}

static struct value shown(const struct moment *m, struct buf *room)
{
	char text[MOMENT_TEXT_MAX];
	size_t n = moment_text(m, text);

	buf_clear(room);
	buf_append(room, text, n);
	return value_text(buf_slice(room));
}

/* Whether the string already has the stored format, as most dates from applications do. */
static bool is_canonical(const struct my_type *t, struct slice s)
{
	static const char form[] = "0000-00-00 00:00:00";
	size_t n = t->base == MY_DATE ? 10 : 19;

	if (s.n != n || t->scale > 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (form[i] == '0' ? !isdigit(s.p[i]) : s.p[i] != form[i])
			return false;
	return true;
}

static bool in_stamp_range(const struct moment *m, struct slice text)
{
	if (moment_number(m) == 0)
		return true;
	return m->month > 0 && m->day > 0 && memcmp(text.p, STAMP_FIRST, 19) >= 0 &&
	       memcmp(text.p, STAMP_LAST, 19) <= 0;
}

struct value stored_wanted(const struct my_type *type, struct value v, unsigned unwanted,
			   struct stored_fault *f)
{
	static const char zero[] = "0000-00-00 00:00:00.000000";
	bool date = my_type_moment(*type) && type->base != MY_TIME && v.type == VALUE_TEXT &&
		    v.s.n >= 10 && v.s.n < sizeof zero;

	if (!unwanted || !date || f->number)
		return v;
	if (memcmp(v.s.p, zero, 10) == 0) {
		if (unwanted & STORED_NO_ZERO_DATE)
			stored_wrong(f, 1292, type->base == MY_DATE ? "date" : "datetime");
	} else if (unwanted & STORED_NO_ZERO_IN_DATE &&
		   (memcmp(v.s.p + 5, zero + 5, 2) == 0 || memcmp(v.s.p + 8, zero + 8, 2) == 0)) {
		stored_wrong(f, 1292, type->base == MY_DATE ? "date" : "datetime");
		return value_text(slice_of(zero, v.s.n));
	}
	return v;
}

struct value stored_moment(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f)
{
	const char *kind = type->base == MY_DATE   ? "date"
			   : type->base == MY_TIME ? "time"
						   : "datetime";
	bool time = type->base == MY_TIME;
	struct moment m = {0};

	if (in.type == VALUE_BLOB)
		in.type = VALUE_TEXT;
	if (!(time ? read_time(in, number, type, &m, f)
		   : read_date(in, number, type, kind, &m, f))) {
		stored_wrong(f, 1292, kind);
		m = (struct moment){0};
	}
	f->cut |=
		!f->number && type->base == MY_DATE && (m.hour || m.minute || m.second || m.micro);
	m.date = !time;
	if (!type->legacy) {
		m.micro = f->beyond ? 0 : m.micro;
		moment_round(&m, type->scale);
	}
	m.time = type->base != MY_DATE;
	m.digits = type->scale;
	if (!f->number && in.type == VALUE_TEXT && !time && type->base != MY_TIMESTAMP &&
	    is_canonical(type, in.s))
		return in;
	struct value v = shown(&m, room);
	if (type->base == MY_TIMESTAMP && buf_ok(room) && !in_stamp_range(&m, v.s)) {
		stored_wrong(f, 1292, kind);
		f->beyond = true;
		m = (struct moment){.date = true, .time = true, .digits = type->scale};
		v = shown(&m, room);
	}
	return v;
}
