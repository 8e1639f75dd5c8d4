/* Converts the positions and times that a user gives for the ends of a range into positions in the
 * cluster's log. Both ends are inclusive. A bare SEQ stays as it is; SEQ/TX and a time never divide
 * a transaction that has several entries.
 *
 * Threads: the reader's.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_LOG_RANGE_H
#define DROVER_CONSOLE_DATA_FEED_LOG_RANGE_H

#include "common/proto/tx_position.h"
#include "console/data/feed/log_reader.h"

/* Converts the start of a range, or with is_last its end. A time before the retained log gives an
 * entry that has been discarded, or with is_last possibly seq 0. ERR_INVALID: the text is
 * malformed, or a time in the future. */
int log_range_end(struct log_reader *r, const char *text, bool is_last,
		  struct tx_position *ret_position, struct err *e);
/* The time of the oldest transaction that the current node has, or now if it has none. 0: it has
 * the whole log. */
int log_range_oldest(struct log_reader *r, uint64_t *ret_time_us, struct err *e);

#endif
