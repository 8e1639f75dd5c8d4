/* Parses points in time as the change feed writes them (clock_format_us), and the end that --until
 * names: a position or a point in time.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_MOMENT_H
#define DROVER_CONSOLE_DATA_FEED_MOMENT_H

#include "common/clock.h"
#include "common/err.h"
#include "common/proto/tx_position.h"

#include <stdint.h>

/* timestamp_parse() with a message. ERR_INVALID */
int moment_parse(const char *text, uint64_t *ret_wall_us, struct err *e);

/* Where to stop applying changes; all zero: no end. */
struct until {
	uint64_t seq, tx; /* stop after this position */
	uint64_t time_us; /* stop after the last transaction of this moment (backup/horizon.h) */
	bool before;	  /* stop before the position, or before the timestamp time_us + 1 */
};
/* Accepts a position, or a time as timestamp_parse_argument() does. ERR_INVALID */
int until_parse(const char *text, struct until *ret_until, struct err *e);
/* The end just before what `u` names. */
struct until until_before(struct until u);
/* As it is given to --until or --before. */
struct tx_position_text until_text(const struct until *u);
bool until_given(const struct until *u);

#endif
