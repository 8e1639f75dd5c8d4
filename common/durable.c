#include "common/durable.h"

#include "common/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

int durable_sync(int fd)
{
	return fsync(fd) == 0 || errno == EINVAL || errno == EOPNOTSUPP ? 0 : errno;
}

int durable_name(const char *path, struct err *e)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof copy, "%s", path);
	int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	/* A directory that may be written but not read cannot be synced. */
	int sys = fd >= 0 ? durable_sync(fd) : errno == EACCES ? 0 : errno;
	if (fd >= 0)
		close(fd);
	return sys ? err_sys(e, ERR_IO, sys, "cannot sync the directory of %s", path) : 0;
}

int durable_rename(const char *from, const char *to, struct err *e)
{
	if (rename(from, to) != 0)
		return err_sys(e, ERR_IO, errno, "cannot rename %s to %s", from, to);
	return durable_name(to, e);
}

int durable_mark(const char *path, struct err *e)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || close(fd) != 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", path);
	return durable_name(path, e);
}

/* Returns 0 or an errno. If an earlier write has failed, errno may have been overwritten since, so
 * it is returned only if it is a typical write error; otherwise EIO. */
static int flush(FILE *f)
{
	if (fflush(f) != 0)
		return errno;
	if (!ferror(f))
		return 0;
	return errno == ENOSPC || errno == EDQUOT || errno == EFBIG || errno == EPIPE ? errno : EIO;
}

static int close_synced(FILE *f, int rc, const char *path, struct err *e)
{
	int sys = rc ? 0 : flush(f);

	if (!rc && !sys)
		sys = durable_sync(fileno(f));
	if (fclose(f) != 0 && !rc && !sys)
		sys = errno;
	return sys ? err_sys(e, ERR_IO, sys, "cannot write %s", path) : rc;
}

int durable_close(FILE *take_file, int rc, const char *path, struct err *e)
{
	rc = close_synced(take_file, rc, path, e);
	return rc ? rc : durable_name(path, e);
}

int durable_replace(FILE *take_file, int rc, const char *temporary, const char *path, struct err *e)
{
	rc = close_synced(take_file, rc, temporary, e);
	if (rc == 0)
		rc = durable_rename(temporary, path, e);
	if (rc)
		unlink(temporary);
	return rc;
}

int durable_save(const char *path, struct slice bytes, mode_t mode, bool as_dir, struct err *e)
{
	char temporary[PATH_MAX + 8];
	int rc = 0;

	snprintf(temporary, sizeof temporary, "%s.new", path);
	unlink(temporary); /* one left by a crash may have another mode */
	int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	FILE *f = fd < 0 ? NULL : fdopen(fd, "w");
	if (!f) {
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", temporary);
		if (fd >= 0)
			close(fd);
		return rc;
	}
	if (as_dir)
		owner_as_dir(fd, path);
	if (bytes.n && fwrite(bytes.p, 1, bytes.n, f) != bytes.n)
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", temporary);
	return durable_replace(f, rc, temporary, path, e);
}

int durable_exit_code(const char *program, int code)
{
	int sys = flush(stdout), copy = dup(STDOUT_FILENO);

	/* Network file systems report a failed write when a descriptor is closed. */
	if (copy >= 0 && close(copy) != 0 && !sys)
		sys = errno;
	if (!sys || code != 0)
		return code;
	fprintf(stderr, "%s: writing the output failed: %s\n", program, strerror(sys));
	return 1;
}
