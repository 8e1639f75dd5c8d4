/* Logs a crash on any thread: the signal, the thread's name and a backtrace. The signal then ends
 * the process as usual, with a core dump if those are enabled.
 *
 * Only the first crash is reported. The handler allocates nothing and takes none of drover's locks;
 * should it hang all the same, an alarm ends the process. A sanitizer's handlers stay in place.
 * Threads must leave these signals unblocked (common/thread.h).
 */
#ifndef DROVER_AGENT_BASE_CRASH_H
#define DROVER_AGENT_BASE_CRASH_H

/* Call it on the main thread, before others start. */
void crash_report_from_now(void);

#endif
