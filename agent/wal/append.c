#include "agent/wal/append.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define PAGE DISK_PAST_CACHE_BYTES
/* Appends that still use the page cache after a large one: the next may be the rest of its batch,
 * and switching to direct I/O costs a read. */
#define CACHED_AFTER_LARGE 4

bool append_init(struct wal_appender *a, const struct disk *disk)
{
	*a = (struct wal_appender){.disk = disk};
	/* Three extra pages: for a partial first page, a partial last page, and alignment. */
	if (disk->past_cache)
		a->memory = malloc(APPEND_SMALL_BYTES + 3 * PAGE);
	return a->memory || !disk->past_cache;
}

void append_done(struct wal_appender *a)
{
	free(a->memory);
	a->memory = NULL;
}

void append_to(struct wal_appender *a, struct disk_file *file)
{
	a->file = file;
	a->known_end = 0;
	a->past = false;
}

static void through_cache(struct wal_appender *a)
{
	if (a->past)
		a->disk->past_cache(a->file, false);
	a->past = false;
	a->known_end = 0;
}

static int write_pages(struct wal_appender *a, const struct iovec *iov, int iov_n, uint64_t offset,
		       struct err *e)
{
	uint8_t *pages = a->memory + -(uintptr_t)a->memory % PAGE;
	size_t n = offset % PAGE, got = PAGE;
	uint64_t from = offset - n;
	int rc = n && a->known_end != offset ? a->disk->pread(a->file, pages, PAGE, from, &got, e)
					     : 0;

	if (rc == 0 && got < PAGE)
		rc = err_set(e, ERR_IO, "a log segment was truncated");
	if (rc)
		return rc;
	for (int i = 0; i < iov_n; i++) {
		memcpy(pages + n, iov[i].iov_base, iov[i].iov_len);
		n += iov[i].iov_len;
	}
	size_t zeros = -n % PAGE;
	memset(pages + n, 0, zeros);
	rc = disk_pwrite(a->disk, a->file, pages, n + zeros, from, e);
	memmove(pages, pages + n - n % PAGE, n % PAGE);
	a->known_end = from + n;
	return rc;
}

int append_write(struct wal_appender *a, const struct iovec *iov, int iov_n, uint64_t offset,
		 struct err *e)
{
	struct err why = {0};
	size_t bytes = 0;

	for (int i = 0; i < iov_n; i++)
		bytes += iov[i].iov_len;
	if (bytes > APPEND_SMALL_BYTES)
		a->cached_n = 1 + CACHED_AFTER_LARGE;
	if (a->cached_n > 0) {
		a->cached_n--;
	} else if (a->memory) {
		a->past = a->past || a->disk->past_cache(a->file, true);
		int rc = a->past ? write_pages(a, iov, iov_n, offset, &why) : 0;
		if (a->past && why.sys_errno != EINVAL) {
			if (rc && e)
				*e = why;
			return rc;
		}
		/* Direct I/O is unsupported, or needs a larger alignment; nothing was written. */
		append_done(a);
	}
	through_cache(a);
	return a->disk->pwritev(a->file, iov, iov_n, offset, e);
}
