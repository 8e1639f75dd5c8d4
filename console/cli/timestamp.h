/* Parses the times that commands print and accept. They are in UTC unless they have an offset.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_CLI_TIMESTAMP_H
#define DROVER_CONSOLE_CLI_TIMESTAMP_H

#include <stdint.h>

/* For messages. */
#define TIMESTAMP_FORMS \
	"an age (10m), a timestamp (2026-01-31T23:59) or a time today (23:59), all in UTC"

struct timestamp {
	uint64_t us;   /* since 1970 */
	int precision; /* how many characters of clock_format_us() it determines */
};

/* "2026-01-31[T23:59[:59[.123456]][Z]]", also with a blank for the T, and " UTC" or an offset such
 * as "+01:00" for the Z. */
bool timestamp_parse(const char *text, struct timestamp *ret_time);
/* Also a time of today without its date, an age such as "1h30m", and the 16 digits of a JSON field
 * in microseconds. */
bool timestamp_parse_argument(const char *text, uint64_t now_us, struct timestamp *ret_time);
bool timestamp_is_microseconds(const char *text);

#endif
