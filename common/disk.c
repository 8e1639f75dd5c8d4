#include "common/disk.h"

#include "common/array.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct disk_file {
	int fd;
	/* Linux reports a failed writeback once for each open file and drops the data, so the first
	 * such errno is kept here for every later sync. */
	atomic_int writeback_errno;
	char path[];
};

static int code_of(int sys_errno)
{
	if (sys_errno == ENOENT)
		return ERR_NOT_FOUND;
	if (sys_errno == EEXIST || sys_errno == ENOTEMPTY)
		return ERR_EXISTS;
	return ERR_IO;
}

static int real_open(void *ctx, const char *path, enum disk_mode mode, struct disk_file **ret_file,
		     struct err *e)
{
	static const int flags[] = {
		[DISK_READ] = O_RDONLY,
		[DISK_WRITE] = O_RDWR,
		[DISK_CREATE] = O_RDWR | O_CREAT | O_EXCL,
	};
	size_t n = strlen(path) + 1;
	struct disk_file *f = malloc(sizeof *f + n);

	(void)ctx;
	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to open %s", path);
	memcpy(f->path, path, n);
	atomic_init(&f->writeback_errno, 0);
	do
		f->fd = open(path, flags[mode] | O_CLOEXEC, 0640);
	while (f->fd < 0 && errno == EINTR);
	if (f->fd < 0) {
		int sys = errno;
		free(f);
		return err_sys(e, code_of(sys), sys, "cannot %s %s",
			       mode == DISK_CREATE ? "create" : "open", path);
	}
	*ret_file = f;
	return 0;
}

static void real_close(struct disk_file *f)
{
	if (!f)
		return;
	close(f->fd);
	free(f);
}

static int real_pread(struct disk_file *f, void *to, size_t n, uint64_t offset, size_t *ret_n,
		      struct err *e)
{
	size_t done = 0;

	while (done < n) {
		ssize_t got = pread(f->fd, (char *)to + done, n - done, (off_t)(offset + done));
		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0)
			return err_sys(e, ERR_IO, errno, "cannot read %s at byte %llu", f->path,
				       (unsigned long long)(offset + done));
		if (got == 0)
			break;
		done += (size_t)got;
	}
	*ret_n = done;
	return 0;
}

static int real_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
			struct err *e)
{
	struct iovec left[DISK_IOV_MAX];
	struct iovec *v = left;

	assert(iov_n >= 0 && iov_n <= DISK_IOV_MAX);
	memcpy(left, iov, (size_t)iov_n * sizeof *iov);
	while (iov_n > 0) {
		ssize_t put = pwritev(f->fd, v, iov_n, (off_t)offset);
		if (put < 0 && errno == EINTR)
			continue;
		/* A write of nothing without an error would otherwise be repeated for ever. */
		if (put == 0 && v->iov_len > 0)
			errno = EIO;
		if (put < 0 || (put == 0 && v->iov_len > 0))
			return err_sys(e, errno == EFBIG ? ERR_DISK_FULL : ERR_IO, errno,
				       "cannot write %s at byte %llu", f->path,
				       (unsigned long long)offset);
		offset += (uint64_t)put;
		size_t n = (size_t)put;
		for (; iov_n > 0 && n >= v->iov_len; v++, iov_n--)
			n -= v->iov_len;
		if (iov_n > 0) {
			v->iov_base = (char *)v->iov_base + n;
			v->iov_len -= n;
		}
	}
	return 0;
}

static int real_sync(struct disk_file *f, struct err *e)
{
	if (fdatasync(f->fd) != 0)
		atomic_store(&f->writeback_errno, errno);
	int sys = atomic_load(&f->writeback_errno);
	return sys ? err_sys(e, ERR_IO, sys, "cannot sync %s to disk", f->path) : 0;
}

static int real_size(struct disk_file *f, uint64_t *ret_bytes, struct err *e)
{
	struct stat st;

	if (fstat(f->fd, &st) != 0)
		return err_sys(e, ERR_IO, errno, "cannot get the size of %s", f->path);
	*ret_bytes = (uint64_t)st.st_size;
	return 0;
}

static int real_truncate(struct disk_file *f, uint64_t bytes, struct err *e)
{
	int rc;

	do
		rc = ftruncate(f->fd, (off_t)bytes);
	while (rc != 0 && errno == EINTR);
	if (rc != 0)
		return err_sys(e, ERR_IO, errno, "cannot set the size of %s", f->path);
	return 0;
}

static void real_will_read(struct disk_file *f, uint64_t offset, uint64_t n)
{
	/* Only hints, so errors do not matter. */
	(void)posix_fadvise(f->fd, (off_t)offset, (off_t)n, POSIX_FADV_SEQUENTIAL);
	(void)posix_fadvise(f->fd, (off_t)offset, (off_t)n, POSIX_FADV_WILLNEED);
}

static void real_write_out(struct disk_file *f, uint64_t offset, uint64_t n)
{
	/* Not fsync, which would make the file system write its journal and delay others. */
	int rc = sync_file_range(f->fd, (off_t)offset, (off_t)n,
				 SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
					 SYNC_FILE_RANGE_WAIT_AFTER);

	/* Keep the error for the next sync, unless it only means that the call is unsupported. */
	if (rc != 0 && errno != ENOSYS && errno != EPERM && errno != EOPNOTSUPP &&
	    errno != EINVAL && errno != ESPIPE)
		atomic_store(&f->writeback_errno, errno);
}

static bool real_past_cache(struct disk_file *f, bool past)
{
	int flags = fcntl(f->fd, F_GETFL);

	return flags >= 0 &&
	       fcntl(f->fd, F_SETFL, past ? flags | O_DIRECT : flags & ~O_DIRECT) == 0 && past;
}

static int real_sync_dir(void *ctx, const char *dir, struct err *e)
{
	int fd, rc;

	(void)ctx;
	do
		fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	while (fd < 0 && errno == EINTR);
	if (fd < 0)
		return err_sys(e, code_of(errno), errno, "cannot open directory %s", dir);
	rc = fsync(fd) == 0 ? 0 : err_sys(e, ERR_IO, errno, "cannot sync directory %s", dir);
	close(fd);
	return rc;
}

static int real_rename(void *ctx, const char *from, const char *to, struct err *e)
{
	(void)ctx;
	if (rename(from, to) != 0)
		return err_sys(e, code_of(errno), errno, "cannot rename %s to %s", from, to);
	return 0;
}

static int real_unlink(void *ctx, const char *path, struct err *e)
{
	(void)ctx;
	if (unlink(path) != 0)
		return err_sys(e, code_of(errno), errno, "cannot remove %s", path);
	return 0;
}

static int real_list(void *ctx, const char *dir,
		     int (*found)(void *found_ctx, const char *name, struct err *e),
		     void *found_ctx, struct err *e)
{
	DIR *d = opendir(dir);
	int rc = 0;

	(void)ctx;
	if (!d)
		return err_sys(e, code_of(errno), errno, "cannot list directory %s", dir);
	while (rc == 0) {
		errno = 0;
		struct dirent *row = readdir(d);
		if (!row) {
			if (errno)
				rc = err_sys(e, ERR_IO, errno, "cannot list directory %s", dir);
			break;
		}
		if (strcmp(row->d_name, ".") != 0 && strcmp(row->d_name, "..") != 0)
			rc = found(found_ctx, row->d_name, e);
	}
	closedir(d);
	return rc;
}

static int real_make_dir(void *ctx, const char *dir, struct err *e)
{
	(void)ctx;
	if (mkdir(dir, 0700) != 0)
		return err_sys(e, code_of(errno), errno, "cannot create directory %s", dir);
	return 0;
}

static int real_remove_dir(void *ctx, const char *dir, struct err *e)
{
	(void)ctx;
	if (rmdir(dir) != 0)
		return err_sys(e, code_of(errno), errno, "cannot remove directory %s", dir);
	return 0;
}

static int real_space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	struct statvfs s;

	(void)ctx;
	if (statvfs(dir, &s) != 0)
		return err_sys(e, code_of(errno), errno, "cannot get the free space of %s", dir);
	*ret_bytes = (uint64_t)s.f_bavail * s.f_frsize;
	return 0;
}

const struct disk *disk_real(void)
{
	static const struct disk real = {
		.open = real_open,
		.close = real_close,
		.pread = real_pread,
		.pwritev = real_pwritev,
		.sync = real_sync,
		.size = real_size,
		.truncate = real_truncate,
		.will_read = real_will_read,
		.write_out = real_write_out,
		.past_cache = real_past_cache,
		.sync_dir = real_sync_dir,
		.rename = real_rename,
		.unlink = real_unlink,
		.list = real_list,
		.make_dir = real_make_dir,
		.remove_dir = real_remove_dir,
		.space = real_space,
	};

	return &real;
}

uint64_t disk_space(const struct disk *d, const char *dir)
{
	uint64_t bytes = UINT64_MAX;

	if (d->space)
		d->space(d->ctx, dir, &bytes, NULL);
	return bytes;
}

int disk_pwrite(const struct disk *d, struct disk_file *f, const void *p, size_t n, uint64_t offset,
		struct err *e)
{
	struct iovec one = {(void *)(uintptr_t)p, n};

	return d->pwritev(f, &one, 1, offset, e);
}

int disk_sync_file(const struct disk *d, const char *path, struct err *e)
{
	struct disk_file *f;
	int rc = d->open(d->ctx, path, DISK_WRITE, &f, e);

	if (rc)
		return rc;
	rc = d->sync(f, e);
	d->close(f);
	return rc;
}

int disk_replace(const struct disk *d, const char *dir, const char *name, const char *suffix,
		 struct slice bytes, bool durable, struct err *e)
{
	char path[PATH_MAX], temporary[PATH_MAX];
	struct disk_file *f = NULL;

	if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path ||
	    snprintf(temporary, sizeof temporary, "%s%s", path, suffix) >= (int)sizeof temporary)
		return err_set(e, ERR_LIMIT, "the path of directory %s is too long", dir);
	int rc = d->unlink(d->ctx, temporary, e);
	if (rc == 0 || rc == ERR_NOT_FOUND)
		rc = d->open(d->ctx, temporary, DISK_CREATE, &f, e);
	if (rc == 0)
		rc = disk_pwrite(d, f, bytes.p, bytes.n, 0, e);
	if (rc == 0 && durable)
		rc = d->sync(f, e);
	d->close(f);
	if (rc == 0)
		rc = d->rename(d->ctx, temporary, path, e);
	return rc == 0 && durable ? d->sync_dir(d->ctx, dir, e) : rc;
}

struct doomed {
	char **names;
	size_t n;
};

/* A listing must not change the directory, so the names are collected first. */
static int keep_name(void *ctx, const char *name, struct err *e)
{
	struct doomed *all = ctx;
	char *copy = ARRAY_GROW(all->names, all->n) ? strdup(name) : NULL;

	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory to list a directory");
	all->names[all->n++] = copy;
	return 0;
}

static int remove_one(const struct disk *d, const char *dir, const char *name, struct err *e)
{
	size_t size = strlen(dir) + strlen(name) + 2;
	char *path = malloc(size); /* no asprintf: the simulator must know of the memory */

	if (!path)
		return err_set(e, ERR_NOMEM, "no memory to remove %s", name);
	snprintf(path, size, "%s/%s", dir, name);
	int rc = d->unlink(d->ctx, path, e);
	free(path);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

int disk_remove_dir(const struct disk *d, const char *dir, struct err *e)
{
	struct doomed all = {0};
	int rc = d->list(d->ctx, dir, keep_name, &all, e);

	for (size_t i = 0; i < all.n; i++) {
		if (rc == 0)
			rc = remove_one(d, dir, all.names[i], e);
		free(all.names[i]);
	}
	free(all.names);
	if (rc == 0)
		rc = d->remove_dir(d->ctx, dir, e);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}
