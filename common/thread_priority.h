/* Lower priority for threads with background work, so that request threads go first. */
#ifndef DROVER_COMMON_THREAD_PRIORITY_H
#define DROVER_COMMON_THREAD_PRIORITY_H

/* From now on the calling thread gets about a third of the time that others get on a busy
 * processor, and does not preempt a running thread when it wakes. It always gets some time, so that
 * its work does not fall behind for ever. Without the permission for this, nothing happens. */
void thread_priority_lower(void);
/* Gives the calling thread the lowest best-effort I/O priority. Not the idle class, which a busy
 * disk would starve. */
void thread_priority_lower_io(void);
/* Whether the calling thread's priority was lowered. It stays so until the thread ends, because
 * raising it needs a privilege. */
bool thread_priority_is_low(void);

#endif
