/* Dates and times as text, and the other way: Gregorian, years 1 to 9999, microseconds since 1970
 * in UTC. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_CALENDAR_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_CALENDAR_H

#include "common/buf.h"

#define SECOND_US INT64_C(1000000)
#define DAY_US (86400 * SECOND_US)
#define CALENDAR_FIRST_US (INT64_C(-719162) * DAY_US)	 /* 0001-01-01 */
#define CALENDAR_LAST_US (INT64_C(2932897) * DAY_US - 1) /* the end of 9999-12-31 */

/* "2024-01-15"; us may be any time of that day. Returns what follows the text. */
char *calendar_put_date(char *to, int64_t us);
/* "10:00:00", with ".123456" only if the fraction is not 0. us: since midnight. */
char *calendar_put_time(char *to, int64_t us);

/* "2024-01-15", "2024-01-15T10:00:00Z", "2024-01-15 10:00:00.123456+02:00": a date with or without
 * a time, which is UTC unless an offset follows. Digits behind microseconds are dropped. */
bool calendar_read(struct slice text, int64_t *ret_us);
/* "10:00:00.5", "10:00", "10:00:00+02": a time of day, turned to UTC if there is an offset. */
bool calendar_read_time(struct slice text, int64_t *ret_us);

#endif
