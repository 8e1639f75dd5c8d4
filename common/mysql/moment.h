/* Dates and times as MySQL has them: a date, a time of up to 838 hours, or both; parts of a date
 * may be zero ("2024-00-00"). Two digits of a year mean 1970 to 2069.
 *
 * Reading is as lenient as MySQL's: any sign separates the parts, they may be left out at the end,
 * and what follows a complete date or time is ignored. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_MOMENT_H
#define DROVER_COMMON_MYSQL_MOMENT_H

#include "common/buf.h"

#define MOMENT_EPOCH_DAYS 719528 /* of 1970-01-01, as moment_days() counts */
#define MOMENT_SECOND_US 1000000ll
#define MOMENT_DAY_US (86400 * MOMENT_SECOND_US)
#define MOMENT_HOURS_MAX 838
#define MOMENT_TEXT_MAX 40

struct moment {
	bool date, time; /* which parts it has */
	bool negative;	 /* only for a time without a date */
	int year, month, day;
	int hour, minute, second, micro;
	int digits; /* of the fraction that are written, if it is not 0 or the type says so */
};

/* A date, with or without a time. One that ends with an offset, such as +02:00, is converted to
 * UTC. false: it is none, or there is no such day. */
bool moment_read(struct slice text, struct moment *ret);
struct slice moment_without_offset(struct slice text);
/* Reads 20240105, 240105 or 20240105101112. The caller sets `micro` and `digits` for a fraction. */
bool moment_of_number(int64_t number, struct moment *ret);
/* A time ("10:11:12", "1 10:11", "101112"), or the time of a date with one. Longer times than
 * MOMENT_HOURS_MAX are cut to 838:59:59. */
bool moment_read_time(struct slice text, struct moment *ret);
bool moment_time_of_number(int64_t number, struct moment *ret);
/* The microseconds in a number's fraction, as far as a double has digits for them. */
int moment_micro_of_number(double number);
/* Whichever it is: a text with a colon before any date is a time. */
bool moment_read_any(struct slice text, struct moment *ret);

/* The readers above keep the results of release 0.3.0, on which logged statements and stored values
 * depend. moment_read_by() takes a set of the following rules instead. Their numbers appear in
 * stored SQL. */
enum moment_rule {
	/* A part has any number of digits, any sign can precede the hour, and an invalid date with
	 * a time is not a time either. */
	MOMENT_REVISED = 1,
	MOMENT_ROUNDS = 2, /* by the seventh digit of the fraction */
	MOMENT_TIME = 4,   /* as moment_read_time, but a date before the time is kept */
	/* For comparisons every month has 31 days: programs end their ranges with 2024-04-31. */
	MOMENT_BOUND = 8,
	MOMENT_NUMBER = 16, /* the string is a number without an exponent */
	/* Reject a date that a MOMENT_SUFFIX_SIGNIFICANT follows; from feature level 5 on. */
	MOMENT_WHOLE = 32,
};
bool moment_read_by(struct slice text, unsigned rules, struct moment *ret);
/* Would the readers above give another result? */
bool moment_is_misread(struct slice text, unsigned rules);

/* What follows a date, which the readers ignore. */
enum moment_suffix {
	MOMENT_SUFFIX_NONE,
	MOMENT_SUFFIX_OTHER,  /* such as Z or +0000 */
	MOMENT_SUFFIX_NUMBER, /* that is not zero, as in 09:30:00 +0100 */
	/* It may change the time, as in 9:30 PM or 09:30:00+0100. To MySQL the string is no date.
	 */
	MOMENT_SUFFIX_SIGNIFICANT,
};
enum moment_suffix moment_suffix_of(struct slice text);
/* Does more follow the time that the text begins with, as in 10.30.00 or "2 hours"? */
bool moment_time_has_suffix(struct slice text);

/* "2024-01-05 10:11:12.5" into MOMENT_TEXT_MAX bytes; the fraction has `digits` digits, or none if
 * that is 0. Returns the length. */
size_t moment_text(const struct moment *m, char *ret_text);
/* Formats it like a column's value: 'd' a date, 's' a date and time, 't' a time, with `digits`
 * fractional digits. It does not truncate: a nonzero time or a longer fraction is kept. */
void moment_fit(struct moment *m, char form, int digits);
/* Removes the date and keeps the time. Days without a year and month become hours. */
void moment_drop_date(struct moment *m);
/* Rounds the fraction to so many digits. What would pass the last date or time is cut instead. */
void moment_round(struct moment *m, int digits);
/* Orders two times as moment_text writes them: their bytes do not, below 0 and from 100 hours on.
 */
int moment_compare_times(struct slice a, struct slice b);
/* 20240105101112; without the fraction. */
int64_t moment_number(const struct moment *m);

/* Days since year 0 as TO_DAYS counts them; -1 when a part of the date is zero. */
int64_t moment_days(const struct moment *m);
/* The day with that number; 0000-00-00 outside of the years 1 to 9999. */
struct moment moment_of_days(int64_t days);
/* Microseconds since day 0, or of the time alone. */
int64_t moment_us(const struct moment *m);
struct moment moment_of_us(int64_t us);	     /* a date and time */
struct moment moment_time_of_us(int64_t us); /* a time, cut to the longest */

int moment_weekday(const struct moment *m);  /* 0: Sunday */
int moment_year_day(const struct moment *m); /* from 1 */
/* The week by one of MySQL's eight modes, and the year that it belongs to. With `whole`, days
 * before a year's first week belong to the last one of the year before, as in YEARWEEK. */
int moment_week(const struct moment *m, unsigned mode, bool whole, int *ret_year);

/* The day on which a year's first week begins in that mode: the first that lies wholly in the year,
 * or the first with four days of it; on Sundays, or on Mondays if the mode is odd. */
int64_t moment_first_week(int year, unsigned mode);

#endif
