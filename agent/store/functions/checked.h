/* Checks of values that other functions would silently read as 0 or NULL, from feature level 5 on.
 * In a write, `NOW() - INTERVAL '' DAY` would select the wrong rows.
 *
 *   my_checked_number(x, fails), my_checked_date(x, fails), my_checked_time(x, fails)
 *       Return x. A string that is not such a value raises 1292: an error if `fails`, and otherwise
 *       a warning. So does text after the value, as in '2024-02-29 9:30 PM', and a number that
 *       is no date.
 *   my_date_bound(x, has_time, fails)
 *       Returns x, unless it is a number that is no date, as NOW() - 86400 can be. MySQL compares
 *       that with the digits of a date, which include its time if `has_time`. So the result is the
 *       last microsecond whose digits are below x. A number that is below or above every date of
 *       the years 1000 to 9999 also raises 1292.
 *
 * Threads: that of the connection.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_CHECKED_H
#define DROVER_AGENT_STORE_FUNCTIONS_CHECKED_H

#include "agent/store/functions/functions.h"

extern const struct function_row checked_functions[];

#endif
