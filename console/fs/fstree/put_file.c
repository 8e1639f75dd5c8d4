#include "console/fs/fstree/put_state.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static const char *reason(int error)
{
	return error == ENOENT ? "removed before it could be read" : strerror(error);
}

static bool has_changed(int fd, const struct stat *before)
{
	struct stat now;

	return fstat(fd, &now) != 0 || now.st_size != before->st_size ||
	       now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
	       now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

/* Finds where the next bytes are, behind a hole. false: only a hole is left. */
static bool find_data(int fd, const struct stat *st, uint64_t *offset, uint64_t *ret_end)
{
	*ret_end = (uint64_t)st->st_size;
	if ((uint64_t)st->st_blocks * 512 >= (uint64_t)st->st_size)
		return true;
	off_t data = lseek(fd, (off_t)*offset, SEEK_DATA);
	if (data < 0)
		return errno != ENXIO; /* not every file system tells its holes */
	off_t end = lseek(fd, data, SEEK_HOLE);
	*offset = (uint64_t)data;
	if (end > data && end < st->st_size)
		*ret_end = (uint64_t)end;
	return data < st->st_size;
}

/* Returns the size up to which there was something to read, or -errno. */
static int64_t read_parts(struct put_upload *u, int fd, const struct stat *st)
{
	uint64_t at = 0, end, size = (uint64_t)st->st_size;

	while (at < size && find_data(fd, st, &at, &end)) {
		while (at < end) {
			size_t n =
				end - at < CHUNK_BYTES_MAX ? (size_t)(end - at) : CHUNK_BYTES_MAX;
			ssize_t got = put_upload_part(u, fd, at, n);
			if (got < 0)
				return got;
			at += (uint64_t)got;
			if ((size_t)got < n)
				return (int64_t)at;
		}
	}
	return (int64_t)size;
}

static void put_large(struct put *p, int fd, const struct stat *st, uint64_t ino,
		      const struct put_place *at)
{
	struct put_upload *u = put_upload_new(p, st, ino, at);

	if (!u)
		return;
	put_attributes_read(p, fd, put_upload_attributes(u));
	int64_t size = read_parts(u, fd, st);
	if (size < 0 && fstree_ok(&p->run))
		fstree_problem(&p->run, buf_str(&p->path), "%s", strerror((int)-size));
	put_upload_end(u, size < 0 ? 0 : (uint64_t)size, size < 0);
}

/* Contents that fit into the metadata. */
static void put_small(struct put *p, int fd, const struct stat *st, uint64_t ino,
		      const struct put_place *at)
{
	struct fs_op ops[PUT_OPS_MAX + 4] = {put_make_op(p, st, ino)};
	const char *path = buf_str(&p->path);
	uint8_t bytes[FS_INLINE_MAX];
	struct buf attributes;
	ssize_t n = pread(fd, bytes, sizeof bytes, 0);

	if (n < 0) {
		fstree_problem(&p->run, path, "%s", strerror(errno));
		return;
	}
	ops[1] = (struct fs_op){
		.verb = FS_WRITE,
		.flags = FS_INLINE,
		.has = FS_HAS_DATA | FS_HAS_MTIME,
		.session = p->run.session,
		.ino = ino,
		.mtime_ns = put_mtime_ns(st),
		.data = slice_of(bytes, (size_t)n),
	};
	buf_init(&attributes, FS_REQUEST_BYTES_MAX / 2);
	put_attributes_read(p, fd, &attributes);
	unsigned more = put_attributes_ops(buf_slice(&attributes), ino, ops + 2, PUT_OPS_MAX);
	put_at(p, at, ops, 2 + more, 0, (uint64_t)n, path);
	buf_done(&attributes);
}

static void put_open(struct put *p, int fd, const struct stat *st, const struct put_place *at)
{
	struct err why = {0};
	uint64_t ino;

	if (volume_inode(p->run.t->volume, &ino, &why)) {
		fstree_fail(&p->run, &why);
		return;
	}
	if (st->st_nlink > 1)
		put_link_add(p, st, ino);
	if (st->st_size <= FS_INLINE_MAX)
		put_small(p, fd, st, ino, at);
	else
		put_large(p, fd, st, ino, at);
	if (fstree_ok(&p->run) && has_changed(fd, st))
		fstree_problem(&p->run, buf_str(&p->path),
			       "changed while being read; the copy may mix old and new content");
}

void put_file(struct put *p, int dir, const char *name, const struct stat *st,
	      const struct put_place *at)
{
	const char *path = buf_str(&p->path);
	struct stat now;

	if (S_ISDIR(at->exists)) {
		fstree_problem(&p->run, path, "cannot replace a directory with a file");
		return;
	}
	if (put_link_known(p, st, at))
		return;
	int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &now) != 0)
		fstree_problem(&p->run, path, "%s", reason(errno));
	else if (!S_ISREG(now.st_mode))
		fstree_problem(&p->run, path, "changed its file type while being read");
	else
		put_open(p, fd, &now, at);
	if (fd >= 0)
		close(fd);
}
