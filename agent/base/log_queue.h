/* Keeps threads that log from waiting for a hung disk, on which the log file may be too.
 *
 * While the queue is on, or still holds lines, a thread of its own writes them. A thread that logs
 * waits a moment for that, so that the last line before an exit is not lost if the file works.
 *
 * Bounds: LOG_QUEUE_LINES. Further lines are dropped, and their number is logged afterwards.
 *
 * The state is per process. Threads: any.
 */
#ifndef DROVER_AGENT_BASE_LOG_QUEUE_H
#define DROVER_AGENT_BASE_LOG_QUEUE_H

#include "common/err.h"

#define LOG_QUEUE_LINES 256

/* Call it once. The queue is off at first. */
int log_queue_start(struct err *e);
void log_queue_set(bool on);

#endif
