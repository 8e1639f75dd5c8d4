/* DATE_FORMAT, TIME_FORMAT, TO_CHAR and STR_TO_DATE, with English names. Pure. */
#ifndef DROVER_COMMON_MYSQL_MOMENT_FORMAT_H
#define DROVER_COMMON_MYSQL_MOMENT_FORMAT_H

#include "common/mysql/moment.h"

/* false: the moment lacks a part that the format asks for, or it has no name, like month 0. */
bool moment_format(const struct moment *m, struct slice format, struct buf *b);
/* The same for TO_CHAR's formats, 'YYYY-MM-DD'. Returns the length of the format's valid prefix. */
size_t moment_format_oracle(const struct moment *m, struct slice format, struct buf *b);

/* Reads a text of that format; what follows it is ignored. The result has a date, a time or both,
 * as the format has. */
bool moment_scan(struct slice text, struct slice format, struct moment *ret);

const char *moment_month_name(int month);     /* from 1 */
const char *moment_weekday_name(int weekday); /* 0: Sunday */

#endif
