#include "agent/mysql/wire/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define ADVICE "read the result without a cursor"

struct spool {
	int fd;
	uint64_t size_bytes, read_bytes;
};

struct part_head {
	uint64_t rows_n, size_bytes;
};

static atomic_uint spools_n;
static _Atomic uint64_t all_bytes;

static int open_unnamed(const char *dir)
{
	char *path;

	if (asprintf(&path, "%s/cursor-XXXXXX", dir) < 0)
		return -1;
	int fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0)
		unlink(path);
	free(path);
	return fd;
}

int spool_new(struct spool **ret_spool, const char *dir, struct err *e)
{
	struct spool *s = calloc(1, sizeof *s);
	int rc = 0;

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a cursor");
	s->fd = -1;
	if (atomic_fetch_add(&spools_n, 1) >= SPOOLS_MAX)
		rc = err_set(e, ERR_LIMIT,
			     "%d cursors with large results are open on this node; close some, "
			     "or " ADVICE,
			     SPOOLS_MAX);
	else if ((s->fd = open_unnamed(dir)) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot create a file for a cursor");
	if (rc)
		spool_free(s);
	else
		*ret_spool = s;
	return rc;
}

void spool_free(struct spool *s)
{
	if (!s)
		return;
	if (s->fd >= 0)
		close(s->fd);
	atomic_fetch_sub(&all_bytes, s->size_bytes);
	atomic_fetch_sub(&spools_n, 1);
	free(s);
}

static int append(struct spool *s, struct slice bytes, struct err *e)
{
	while (bytes.n > 0) {
		ssize_t n = write(s->fd, bytes.p, bytes.n);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, ERR_IO, errno, "cannot write the file of a cursor");
		s->size_bytes += (uint64_t)n;
		atomic_fetch_add(&all_bytes, (uint64_t)n);
		bytes = slice_of(bytes.p + n, bytes.n - (size_t)n);
	}
	return 0;
}

int spool_add(struct spool *s, uint64_t rows_n, struct slice values, struct err *e)
{
	struct part_head head = {rows_n, values.n};
	struct statvfs disk;

	if (fstatvfs(s->fd, &disk) == 0 &&
	    all_bytes + 2 * values.n > (uint64_t)disk.f_bavail * disk.f_frsize)
		return err_set(e, ERR_LIMIT,
			       "cursors would take more than half of the free disk space; " ADVICE);
	int rc = append(s, slice_of(&head, sizeof head), e);
	return rc ? rc : append(s, values, e);
}

static int take(struct spool *s, void *to, size_t size_bytes, struct err *e)
{
	ssize_t n = pread(s->fd, to, size_bytes, (off_t)s->read_bytes);

	if (n != (ssize_t)size_bytes)
		return err_sys(e, ERR_IO, n < 0 ? errno : EIO, "cannot read the file of a cursor");
	s->read_bytes += size_bytes;
	return 0;
}

int spool_next(struct spool *s, struct buf *values, uint64_t *ret_rows_n, struct err *e)
{
	struct part_head head = {0};
	int rc = s->read_bytes < s->size_bytes ? take(s, &head, sizeof head, e) : 0;

	if (rc)
		return rc;
	buf_trim(values, 2 * head.size_bytes);
	if (head.size_bytes && !buf_reserve(values, head.size_bytes))
		return err_set(e, ERR_NOMEM, "no memory for the rows of a cursor");
	rc = take(s, values->data, head.size_bytes, e);
	if (rc)
		return rc;
	values->len = head.size_bytes;
	*ret_rows_n = head.rows_n;
	return 0;
}
