/* Starts threads, all in the same way, so that a crash on any of them can be reported.
 *
 * A thread has a name, and blocks the signals that are sent to the process: those are for the main
 * thread. It never blocks the signals of a fault, since the kernel would then end the process
 * without calling a handler.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_THREAD_H
#define DROVER_COMMON_THREAD_H

#include "common/err.h"

#include <pthread.h>
#include <signal.h>

#define THREAD_NAME_SIZE 16 /* the kernel's limit, with the NUL */

#define THREAD_FAULTS(X) X(SIGSEGV) X(SIGBUS) X(SIGILL) X(SIGFPE) X(SIGABRT) X(SIGTRAP) X(SIGSYS)

/* Like pthread_create(): returns 0 or an errno. A longer name is cut. */
int thread_start(pthread_t *ret_thread, const char *name, void *(*run)(void *ctx), void *ctx);

/* The same with ERR_IO. If ret_thread is NULL, the thread is detached. */
int thread_spawn(pthread_t *ret_thread, const char *name, void *(*run)(void *ctx), void *ctx,
		 struct err *e);

/* Gives the calling thread the mask described above, for the threads that a library is about to
 * start. Restore *ret_before afterwards. */
void thread_block_signals(sigset_t *ret_before);

/* Gives the calling thread a stack for signal handlers until it ends, so that they can run after a
 * stack overflow. It is for threads that thread_start() has not started, and cheap to repeat.
 * Without memory, nothing happens. */
void thread_add_signal_stack(void);

#endif
