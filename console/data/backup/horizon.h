/* Decides where `--until TIME` ends, even if transactions have wrong times.
 *
 * A transaction's time comes from the leader's clock, but is always later than the time of the
 * previous transaction. If a clock ran ahead and was then set back, the following transactions get
 * times that rise by one microsecond each, until the correct clock has caught up. Their order in
 * the log is right, but their times are not. Transactions later than TIME are therefore still
 * included, with everything before them in the log, if
 *   - the first of them has a time in the future: its clock ran ahead, so transactions that were
 *     acknowledged before TIME may follow it;
 *   - or the times stop advancing soon after the first of them, which means that the clock was set
 *     back. "Soon" is as long after the first one as that one is after TIME; a clock that was set
 *     back by less was not ahead of TIME.
 * The user must be told which transactions were included for this reason, because they may be later
 * than TIME.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_HORIZON_H
#define DROVER_CONSOLE_DATA_BACKUP_HORIZON_H

#include <stdint.h>

struct horizon {
	uint64_t time_us; /* the last moment to include; 0: no end */
	uint64_t now_us;
	/* Private; initialise to zero. */
	uint64_t seq, last_us; /* of the previous transaction */
	uint64_t first_us;     /* of the first transaction later than time_us */
};

enum horizon_side {
	HORIZON_IN,
	HORIZON_PERHAPS, /* past the end, unless a later one is BEFORE */
	HORIZON_BEFORE,	 /* included despite its later time, as is everything since the last IN */
	HORIZON_PAST,	 /* past the end, as are all earlier ones that were PERHAPS */
};

/* Judges the next transaction; call it in log order. */
enum horizon_side horizon_look(struct horizon *h, uint64_t seq, uint64_t time_us);

#endif
