/* Measures how long this process's threads wait for the disk, while they are still waiting.
 *
 * A thread brackets each operation with disk_wait_begin and disk_wait_end, which take no lock and
 * make no system call. Another thread, which never touches the disk, samples all of them.
 *
 * Not counted: threads of low priority, which a busy processor can delay at any point; threads
 * beyond the first DISK_WAIT_THREADS_MAX at once; and the time that the amount of data explains.
 *
 * Threads: any; disk_wait_sample: one.
 */
#ifndef DROVER_COMMON_DISK_WAIT_H
#define DROVER_COMMON_DISK_WAIT_H

#include "common/err.h"

#include <stdint.h>
#include <sys/statvfs.h>

#define DISK_WAIT_THREADS_MAX 512
#define DISK_WAIT_BYTES_S (10u << 20) /* a working disk is faster, even under load */

/* `bytes`: how much the operation reads, writes or syncs. Nested begin/end pairs do nothing. Both
 * functions preserve errno. */
void disk_wait_begin(uint64_t bytes);
void disk_wait_end(void);

/* Returns the longest wait in ms that has ended since the last call, or still lasts. */
uint32_t disk_wait_sample(void);

/* statvfs() for threads that must keep responding. It blocks on a hung network or FUSE mount, so
 * this returns ERR_TIMEOUT at once while an earlier call has not returned for half a second. Other
 * errors are ERR_IO. */
int disk_wait_statvfs(const char *path, struct statvfs *ret_stat);

#endif
