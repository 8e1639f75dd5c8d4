/* Detects that this process did not run for a while, and logs it.
 *
 * A process that is stopped, or starved on a busy machine, cannot notice it at the time, but the
 * other nodes may elect a new leader meanwhile. The loop wakes ten times a second, so it sees the
 * gap when it runs again. Time that the whole machine slept counts. SIGCONT tells whether a signal
 * had stopped the process; every thread must block it (pauses_begin), and no other code may wait
 * for it.
 *
 * The state is per process. Threads: pause_look: one thread only.
 */
#ifndef DROVER_AGENT_BASE_PAUSES_H
#define DROVER_AGENT_BASE_PAUSES_H

#include <stdint.h>

/* Call it before other threads are started. */
void pauses_begin(void);

/* Call it each time the thread wakes (`waited`) and each time it has finished its work. Gaps
 * shorter than bear_ms are ignored. */
void pause_look(uint32_t bear_ms, bool waited);

/* Did a pause end within the last second? Any thread. */
bool pause_was_just_now(void);

/* The sum of all pauses. Any thread. */
uint64_t pauses_ms(void);

#endif
