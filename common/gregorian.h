/* Converts days since 1970 to a Gregorian date and back (Howard Hinnant's "chrono-Compatible
 * Low-Level Date Algorithms"). Years begin in March there, so that the leap day is the last one,
 * and 400 years are 146097 days.
 */
#ifndef DROVER_COMMON_GREGORIAN_H
#define DROVER_COMMON_GREGORIAN_H

#include <stdint.h>

struct gregorian {
	int64_t year;
	int month, day;
};

static inline int gregorian_month_days(int year, int month)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
	bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

	return days[month - 1] + (month == 2 && leap);
}

static inline int64_t gregorian_days(int64_t year, int month, int day)
{
	year -= month <= 2;
	int64_t era = (year >= 0 ? year : year - 399) / 400, of_era = year - era * 400;
	int64_t of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;

	return era * 146097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719468;
}

static inline struct gregorian gregorian_of(int64_t days)
{
	int64_t z = days + 719468, era = (z >= 0 ? z : z - 146096) / 146097;
	int of_era = (int)(z - era * 146097);
	int year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
	int day = of_era - (365 * year + year / 4 - year / 100), month = (5 * day + 2) / 153;

	return (struct gregorian){era * 400 + year + (month >= 10),
				  month < 10 ? month + 3 : month - 9,
				  day - (153 * month + 2) / 5 + 1};
}

#endif
