/* INTERVAL n unit, and what MySQL does with it. Pure. */
#ifndef DROVER_COMMON_MYSQL_INTERVAL_H
#define DROVER_COMMON_MYSQL_INTERVAL_H

#include "common/mysql/moment.h"

struct interval {
	int64_t months, us;
	bool clock; /* the unit has hours or less: a date becomes a date and time */
	bool fraction;
};

/* Parses "1", "-1:30" or "1 10:30:00.5" for a unit such as DAY or HOUR_MINUTE. If there are too few
 * numbers, the leading fields are 0. false: no such unit, or too long. */
bool interval_read(struct slice text, const char *unit, struct interval *ret);
/* The reverse for a positive interval of that unit, without a fraction: "2" or "1 2:30". */
#define INTERVAL_TEXT_MAX 48
void interval_text(const struct interval *i, const char *unit, char ret_text[INTERVAL_TEXT_MAX]);

/* false: the result is no date of the years 1 to 9999, or a part of *m is zero. */
bool interval_add(const struct moment *m, const struct interval *by, struct moment *ret);

/* How often the unit fits between two moments. false: no such unit. */
bool interval_between(const struct moment *from, const struct moment *to, const char *unit,
		      int64_t *ret_count);

/* EXTRACT(unit FROM m): 202401 for YEAR_MONTH. false: no such unit. */
bool interval_extract(const struct moment *m, const char *unit, int64_t *ret_number);

#endif
