/* Replaces the functions with which SQLite and common/disk.c change files: see disk_trace.h. */
#ifndef DROVER_TESTS_UNIT_KITS_DISK_TRACE_CALLS_H
#define DROVER_TESTS_UNIT_KITS_DISK_TRACE_CALLS_H

#include "tests/unit/kits/disk_trace.h"

#include <stdio.h>
#include <unistd.h>

ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t offset)
{
	return disk_trace_write(fd, iov, n, offset);
}

ssize_t pwrite64(int fd, const void *p, size_t n, off64_t offset)
{
	return disk_trace_write(fd, &(struct iovec){(void *)p, n}, 1, offset);
}

int ftruncate(int fd, off_t bytes)
{
	return disk_trace_truncate(fd, bytes);
}

int ftruncate64(int fd, off64_t bytes)
{
	return disk_trace_truncate(fd, bytes);
}

int fsync(int fd)
{
	return disk_trace_sync(fd);
}

int fdatasync(int fd)
{
	return disk_trace_sync(fd);
}

int rename(const char *from, const char *to)
{
	return disk_trace_rename(from, to);
}

int unlink(const char *path)
{
	return disk_trace_unlink(path);
}

#endif
