/* Runs blocking requests side by side, to hide an object store's latency.
 *
 * Threads: the caller's, and others that end before the call returns.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_PARALLEL_H
#define DROVER_AGENT_BACKUP_REPOSITORY_PARALLEL_H

#include "common/err.h"

#include <stddef.h>

#define PARALLEL_THREADS_MAX 8

typedef int parallel_task(void *ctx, size_t i, struct err *e);
/* Calls task() for i from 0 to n - 1. No task begins after one has failed; its error is returned.
 */
int parallel_run(size_t n, unsigned threads, parallel_task *task, void *ctx, struct err *e);

#endif
