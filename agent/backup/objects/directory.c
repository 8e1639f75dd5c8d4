#include "agent/backup/objects/directory.h"

#include "common/durable.h"
#include "common/owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define TEMPORARY ".drover-tmp-"
#define TEMPORARY_AGE_S (24 * 3600) /* far more than the clocks of two hosts differ */
#define RACES_MAX 100

struct directory_store {
	struct objects base;
	char root[PATH_MAX];
};

static const char *root_path(const struct objects *o)
{
	return ((const struct directory_store *)o)->root;
}

/* Returns a descriptor or ERR_*. */
static int open_root(const struct objects *o, struct err *e)
{
	int fd = open(root_path(o), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 ? fd
		       : err_sys(e, errno == EACCES ? ERR_AUTH : ERR_UNREACHABLE, errno,
				 "cannot open the directory %s", root_path(o));
}

static int fail(const struct objects *o, int sys, const char *verb, const char *name, struct err *e)
{
	return err_sys(e, sys == EACCES || sys == EPERM ? ERR_AUTH : ERR_IO, sys, "cannot %s %s/%s",
		       verb, root_path(o), name);
}

/* NFS returns ESTALE for what another host has removed. */
static bool is_gone(int sys)
{
	return sys == ENOENT || sys == ESTALE;
}

static bool cut_last_part(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash)
		*slash = 0;
	return slash;
}

static void remove_empty_parents(int root, const char *name)
{
	char path[OBJECTS_NAME_MAX];

	snprintf(path, sizeof path, "%s", name);
	while (cut_last_part(path) && unlinkat(root, path, AT_REMOVEDIR) == 0)
		;
}

/* The functions from here to put() return 0 or an errno. */
static int make_parents(int at, const char *name)
{
	char path[PATH_MAX];

	for (const char *slash = name; (slash = strchr(slash + 1, '/'));) {
		snprintf(path, sizeof path, "%.*s", (int)(slash - name), name);
		if (mkdirat(at, path, 0777) != 0 && errno != EEXIST)
			return errno;
	}
	return 0;
}

/* Syncs every parent directory, because another writer may have created one without syncing it
 * yet. */
static int sync_parents(int root, const char *name)
{
	char path[OBJECTS_NAME_MAX];
	int sys = 0;

	snprintf(path, sizeof path, "%s", name);
	while ((!sys || is_gone(sys)) && cut_last_part(path)) {
		int fd = openat(root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		sys = fd < 0 ? errno : durable_sync(fd);
		if (fd >= 0)
			close(fd);
	}
	return sys && !is_gone(sys) ? sys : durable_sync(root);
}

static int write_file(const struct objects *o, int root, const char *path, struct slice data)
{
	char in_root[PATH_MAX + 2];
	int fd, sys = 0, races = 0;

	/* Retry, since a concurrent delete may remove the parent directory while it is empty. */
	while ((fd = openat(root, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666)) < 0) {
		if (!is_gone(errno) || races++ == RACES_MAX)
			return errno;
		int made = make_parents(root, path);
		if (made && !is_gone(made))
			return made;
	}
	snprintf(in_root, sizeof in_root, "%s/.", root_path(o));
	owner_as_dir(fd, in_root);
	for (size_t done = 0; done < data.n && !sys;) {
		ssize_t n = write(fd, data.p + done, data.n - done);
		if (n >= 0)
			done += (size_t)n;
		else if (errno != EINTR)
			sys = errno;
	}
	if (!sys)
		sys = durable_sync(fd);
	return close(fd) != 0 && !sys ? errno : sys;
}

/* NFS has hard links but no RENAME_NOREPLACE; some other file systems have only the latter. */
static int publish_exclusive(int root, const char *from, const char *to)
{
	struct stat st;
	int sys = linkat(root, from, root, to, 0) == 0 ? 0 : errno;

	if (sys == EPERM || sys == EOPNOTSUPP || sys == ENOSYS)
		return renameat2(root, from, root, to, RENAME_NOREPLACE) == 0 ? 0 : errno;
	/* A retransmitted NFS request fails although the first one succeeded: see open(2). */
	return sys && fstatat(root, from, &st, 0) == 0 && st.st_nlink == 2 ? 0 : sys;
}

static int put(struct objects *o, const char *name, struct slice data, bool exclusive,
	       struct err *e)
{
	char temporary[OBJECTS_NAME_MAX + 32];
	int root = open_root(o, e);

	if (root < 0)
		return root;
	snprintf(temporary, sizeof temporary, "%s" TEMPORARY "%08x%08x", name, randombytes_random(),
		 randombytes_random());
	int sys = write_file(o, root, temporary, data);
	if (!sys && exclusive)
		sys = publish_exclusive(root, temporary, name);
	else if (!sys && renameat(root, temporary, root, name) != 0)
		sys = errno;
	if (sys || exclusive)
		unlinkat(root, temporary, 0);
	if (sys)
		remove_empty_parents(root, name);
	else
		sys = sync_parents(root, name);
	close(root);
	if (sys == EEXIST && exclusive)
		return err_set(e, ERR_EXISTS, "%s/%s already exists", root_path(o), name);
	return sys ? fail(o, sys, "write", name, e) : 0;
}

/* Returns 0 or an errno. Opens the file even without `data`, which makes NFS ask the server. */
static int read_file(int root, const char *name, struct buf *data)
{
	struct stat st;
	int fd = openat(root, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOTDIR ? ENOENT : errno;
	int sys = fstat(fd, &st) != 0 ? errno : S_ISREG(st.st_mode) ? 0 : ENOENT;
	if (!sys && data) {
		size_t size = (size_t)st.st_size;
		buf_clear(data);
		if (size && !buf_reserve(data, size))
			sys = size > data->max ? EFBIG : ENOMEM;
		while (!sys && data->len < size) {
			ssize_t n = read(fd, data->data + data->len, size - data->len);
			if (n > 0)
				data->len += (size_t)n;
			else if (n == 0 || errno != EINTR)
				sys = n ? errno : EIO;
		}
	}
	close(fd);
	return sys;
}

static int get(struct objects *o, const char *name, struct buf *data, struct err *e)
{
	int root = open_root(o, e), sys = ESTALE;

	if (root < 0)
		return root;
	for (int races = 0; sys == ESTALE && races < RACES_MAX; races++)
		sys = read_file(root, name, data);
	close(root);
	if (sys == ENOENT)
		return err_set(e, ERR_NOT_FOUND, "%s/%s does not exist", root_path(o), name);
	if (sys == EFBIG && data)
		return err_set(e, ERR_LIMIT, "%s/%s is larger than %zu bytes", root_path(o), name,
			       data->max);
	return sys ? fail(o, sys, "read", name, e) : 0;
}

static int remove_object(struct objects *o, const char *name, struct err *e)
{
	int root = open_root(o, e), rc = 0;

	if (root < 0)
		return root;
	if (unlinkat(root, name, 0) == 0 || errno == ENOENT || errno == ENOTDIR || errno == EISDIR)
		remove_empty_parents(root, name);
	else
		rc = fail(o, errno, "delete", name, e);
	close(root);
	return rc;
}

struct object_listing {
	const struct objects *store;
	int root;
	objects_found *found;
	void *ctx;
};

static int walk(const struct object_listing *l, const char *prefix, struct err *e);

static int visit(const struct object_listing *l, const char *prefix, const struct dirent *entry,
		 struct err *e)
{
	char name[OBJECTS_NAME_MAX + sizeof entry->d_name + 2];
	struct stat st = {.st_mode = DTTOIF(entry->d_type)};

	strcpy(stpcpy(name, prefix), entry->d_name);
	if (strstr(name, TEMPORARY) && fstatat(l->root, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    st.st_mtime < time(NULL) - TEMPORARY_AGE_S && unlinkat(l->root, name, 0) == 0)
		remove_empty_parents(l->root, prefix);
	if (!objects_is_name(slice_str(name)))
		return 0;
	if ((entry->d_type == DT_UNKNOWN || entry->d_type == DT_LNK) &&
	    fstatat(l->root, name, &st, 0) != 0)
		return is_gone(errno) ? 0 : fail(l->store, errno, "list", name, e);
	if (S_ISDIR(st.st_mode))
		return walk(l, strcat(name, "/"), e);
	return S_ISREG(st.st_mode) ? l->found(l->ctx, name, e) : 0;
}

/* The length of a name bounds the recursion. */
static int walk(const struct object_listing *l, const char *prefix, struct err *e)
{
	int fd = openat(l->root, *prefix ? prefix : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	int sys = errno, rc = 0;

	while (dir && !rc) {
		errno = 0;
		const struct dirent *entry = readdir(dir);
		sys = entry ? 0 : errno;
		if (!entry)
			break;
		rc = visit(l, prefix, entry, e);
	}
	if (dir)
		closedir(dir);
	else if (fd >= 0)
		close(fd);
	/* A stale handle ends the listing without an error only if the directory is gone. */
	if (sys == ESTALE && *prefix && faccessat(l->root, prefix, F_OK, 0) != 0)
		sys = errno;
	return sys && sys != ENOENT && sys != ENOTDIR ? fail(l->store, sys, "list", prefix, e) : rc;
}

static int list(struct objects *o, const char *prefix, objects_found *found, void *ctx,
		struct err *e)
{
	struct object_listing l = {o, open_root(o, e), found, ctx};

	if (l.root < 0)
		return l.root;
	int rc = walk(&l, prefix, e);
	close(l.root);
	return rc;
}

static void destroy(struct objects *o)
{
	free(o);
}

static int create_root(const char *root, struct err *e)
{
	char path[PATH_MAX];

	if (access(root, F_OK) == 0)
		return 0;
	snprintf(path, sizeof path, "%s/", root);
	int rc = 0, sys = make_parents(AT_FDCWD, path);
	if (sys)
		return err_sys(e, sys == EACCES ? ERR_AUTH : ERR_IO, sys,
			       "cannot create the directory %s", root);
	while (!rc && cut_last_part(path) && *path)
		rc = durable_name(path, e);
	return rc;
}

int directory_open(struct objects **ret_objects, const char *root, bool create, struct err *e)
{
	size_t n = strlen(root);

	if (n == 0 || n >= PATH_MAX - 1)
		return err_set(e, ERR_INVALID, "the directory's path is empty or too long");
	int rc = create ? create_root(root, e) : 0;
	if (rc)
		return rc;
	struct directory_store *d = calloc(1, sizeof *d);
	if (!d)
		return err_set(e, ERR_NOMEM, "no memory for an object store");
	d->base = (struct objects){put, get, remove_object, list, .destroy = destroy};
	while (n > 1 && root[n - 1] == '/')
		n--;
	memcpy(d->root, root, n);
	*ret_objects = &d->base;
	return 0;
}
