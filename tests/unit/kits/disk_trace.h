/* Records what real code does to the files of one real directory, and shows what a power cut after
 * any of these calls could have left of them.
 *
 * The program replaces the C library's functions by including disk_trace_calls.h once. So SQLite's
 * own VFS and threads take part unchanged, and one run gives every cut. The calls are played back
 * on a faulty disk (disk_faulty.h), which decides what survives. Nothing is really synced.
 *
 * Threads: the recorded calls: any; the others: the test's.
 */
#ifndef DROVER_TESTS_UNIT_KITS_DISK_TRACE_H
#define DROVER_TESTS_UNIT_KITS_DISK_TRACE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct disk_trace;

/* The directory's files count as durable. One trace is recorded at a time. */
struct disk_trace *disk_trace_begin(const char *dir);
/* Fails the test unless the recorded calls explain the directory's contents. */
void disk_trace_end(struct disk_trace *t);
void disk_trace_free(struct disk_trace *t);

/* The number of writes, syncs, truncations, renames and deletions. */
size_t disk_trace_calls(const struct disk_trace *t);
bool disk_trace_renames_or_deletes(const struct disk_trace *t, size_t call);
/* Fills the new directory `to` as after a power cut that follows so many calls. */
void disk_trace_cut(const struct disk_trace *t, size_t calls, uint64_t seed, const char *to);

ssize_t disk_trace_write(int fd, const struct iovec *iov, int n, off_t offset);
int disk_trace_truncate(int fd, off_t bytes);
int disk_trace_sync(int fd);
int disk_trace_rename(const char *from, const char *to);
int disk_trace_unlink(const char *path);

#endif
