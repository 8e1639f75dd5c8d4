#include "console/fs/fstree/get_state.h"

#include "common/durable.h"
#include "console/fs/file_map.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A file that is being written, under a temporary name. */
struct get_file {
	struct get_file *prev, *next;
	struct get *get;
	struct get_directory *directory;
	char temp[FSTREE_TEMP_MAX];
	char name[FS_NAME_MAX + 1];
	char *path;
	int fd;
	struct fs_attr attr;
	struct buf attributes;
	unsigned parts; /* downloads in progress */
	bool started;	/* all downloads have been started */
	int error;	/* errno of a local failure */
	struct err why; /* why the contents could not be loaded */
};

struct download_part {
	struct fstree_event event;
	struct get_file *file;
	struct fs_piece piece;
	struct slice bytes;
	struct blob *memory; /* holds `bytes` */
	struct err why;
};

/* --- giving it its name --- */

static void fail_here(struct get *g, const char *path, int error)
{
	struct err why = {0};

	if (error == ENOSPC || error == EDQUOT) {
		err_sys(&why, ERR_IO, error, "cannot write %s locally", path);
		fstree_fail(&g->run, &why);
	} else {
		fstree_problem(&g->run, path, "cannot be written locally: %s",
			       error == EISDIR ? "cannot replace a directory with a file"
					       : strerror(error));
	}
}

static int rename_here(const struct get_directory *directory, const char *temp, const char *name)
{
	if (renameat(directory->fd, temp, directory->fd, name) == 0)
		return 0;
	int error = errno;
	unlinkat(directory->fd, temp, 0);
	return error;
}

static void count_file(struct get *g, uint64_t bytes)
{
	g->run.count.files++;
	g->run.count.bytes += bytes;
}

/* --- links and special files --- */

static int make_other(const struct get_directory *directory, const char *temp,
		      const struct fs_attr *attr, struct slice target)
{
	char text[FS_PATH_MAX + 1] = "";

	if (!S_ISLNK(attr->mode))
		return mknodat(directory->fd, temp, attr->mode, attr->rdev) ? errno : 0;
	if (target.n == 0 || target.n > FS_PATH_MAX)
		return EINVAL;
	memcpy(text, target.p, target.n);
	return symlinkat(text, directory->fd, temp) ? errno : 0;
}

static void write_other(struct get *g, const struct get_directory *directory, const char *name,
			const char *path, const struct fs_reply *stat)
{
	const struct fs_attr *attr = &stat->attr;
	struct timespec times[2] = {get_time(attr->atime_ns), get_time(attr->mtime_ns)};
	char temp[FSTREE_TEMP_MAX];

	if (!S_ISLNK(attr->mode) && !g->root) {
		fstree_problem(&g->run, path,
			       "skipped: only root can get devices, pipes and sockets");
		return;
	}
	fstree_temp_name(&g->run, temp);
	int error = make_other(directory, temp, attr, stat->data);
	if (!error) {
		if (g->root)
			error = fchownat(directory->fd, temp, attr->uid, attr->gid,
					 AT_SYMLINK_NOFOLLOW)
					? errno
					: 0;
		if (!S_ISLNK(attr->mode) && !error)
			error = fchmodat(directory->fd, temp, attr->mode & 07777, 0) ? errno : 0;
		utimensat(directory->fd, temp, times, AT_SYMLINK_NOFOLLOW);
		int renamed = rename_here(directory, temp, name);
		error = renamed ? renamed : error;
	}
	if (error)
		fail_here(g, path, error);
	else
		count_file(g, 0);
}

/* --- files --- */

static struct get_file *file_new(struct get *g, struct get_directory *directory, const char *name,
				 const char *path, const struct fs_attr *attr)
{
	struct get_file *f = calloc(1, sizeof *f);

	if (!f || !(f->path = strdup(path))) {
		free(f);
		fstree_no_memory(&g->run, "no memory to get files");
		return NULL;
	}
	f->get = g;
	f->attr = *attr;
	f->directory = get_directory_ref(directory);
	snprintf(f->name, sizeof f->name, "%s", name);
	fstree_temp_name(&g->run, f->temp);
	buf_init(&f->attributes, 2 * FS_XATTR_MAX);
	f->fd = openat(directory->fd, f->temp, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
		       0600);
	f->error = f->fd < 0 ? errno : 0;
	f->next = g->files;
	if (f->next)
		f->next->prev = f;
	g->files = f;
	g->files_n++;
	return f;
}

static void file_free(struct get_file *f)
{
	struct get *g = f->get;

	if (f->prev)
		f->prev->next = f->next;
	else
		g->files = f->next;
	if (f->next)
		f->next->prev = f->prev;
	g->files_n--;
	if (f->fd >= 0) {
		close(f->fd);
		unlinkat(f->directory->fd, f->temp, 0);
	}
	get_directory_unref(f->directory);
	buf_done(&f->attributes);
	free(f->path);
	free(f);
}

static int settle(struct get_file *f)
{
	struct timespec times[2] = {get_time(f->attr.atime_ns), get_time(f->attr.mtime_ns)};
	struct get *g = f->get;

	if (g->root && fchown(f->fd, f->attr.uid, f->attr.gid) != 0)
		return errno;
	get_attributes(g, f->fd, f->attr.ino, buf_slice(&f->attributes), f->path);
	if (fchmod(f->fd, f->attr.mode & 07777) != 0 || futimens(f->fd, times) != 0)
		return errno;
	/* An existing file is replaced only by one that is on the disk. New files are synced
	 * together at the end. */
	if (faccessat(f->directory->fd, f->name, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
		int error = durable_sync(f->fd);
		if (error)
			return error;
	}
	int fd = f->fd;
	f->fd = -1;
	if (close(fd) != 0) {
		int error = errno;
		unlinkat(f->directory->fd, f->temp, 0);
		return error;
	}
	return rename_here(f->directory, f->temp, f->name);
}

static void finish(struct get_file *f)
{
	struct get *g = f->get;

	if (!f->error && !f->why.code)
		f->error = settle(f);
	if (f->why.code)
		fstree_problem(&g->run, f->path, "%s", f->why.text);
	else if (f->error)
		fail_here(g, f->path, f->error);
	else
		count_file(g, f->attr.size);
	file_free(f);
}

static int write_at(int fd, const uint8_t *p, size_t n, uint64_t offset)
{
	while (n > 0) {
		ssize_t done = pwrite(fd, p, n, (off_t)offset);
		if (done < 0 && errno != EINTR)
			return errno;
		if (done <= 0)
			continue;
		p += done;
		n -= (size_t)done;
		offset += (uint64_t)done;
	}
	return 0;
}

/* --- contents in chunks --- */

/* The part's chunk may have been replaced by compaction. */
static void reload(struct download_part *part, const struct fstree_run *r)
{
	part->memory = blob_new(NULL, (uint32_t)part->piece.length);
	if (!part->memory || file_map_reload(r->t->volume, r->t->content, &part->file->attr,
					     &part->piece, part->memory->data, &part->why))
		return;
	part->bytes = blob_slice(part->memory);
	part->why.code = 0;
}

static void arrived(struct fstree_event *event, struct fstree_run *r)
{
	struct download_part *part = (struct download_part *)event;
	struct get_file *f = r ? part->file : NULL;

	if (f) {
		if (part->why.code == ERR_NOT_FOUND && !f->why.code)
			reload(part, r);
		f->get->bytes -= part->piece.length;
		f->get->parts--;
		r->count.moved_bytes += part->why.code ? 0 : part->piece.length;
		f->parts--;
		if (!f->why.code)
			f->why = part->why;
		if (!f->why.code && !f->error)
			f->error = write_at(f->fd, part->bytes.p, part->piece.length,
					    part->piece.offset);
		if (f->parts == 0 && f->started)
			finish(f);
	}
	blob_unref(part->memory);
	free(part);
}

static void on_loaded(void *ctx, int status, struct slice bytes, const struct err *why)
{
	struct download_part *part = ctx;

	if (status)
		part->why = *why;
	part->bytes = bytes;
	if (status == 0 && !(part->memory = link_keep(&part->bytes)))
		err_set(&part->why, ERR_NOMEM, "no memory for the contents of files");
	fstree_post(&part->event);
}

static void start_part(struct get_file *f, const struct fs_piece *piece)
{
	struct get *g = f->get;
	uint32_t n = (uint32_t)piece->length;

	while ((g->bytes + n > GET_BYTES_MAX || g->parts >= GET_PARTS_MAX) && fstree_ok(&g->run))
		fstree_receive(&g->run, true);
	struct download_part *part = fstree_ok(&g->run) ? calloc(1, sizeof *part) : NULL;
	if (!part) {
		err_set(&f->why, ERR_NOMEM, "no memory for the contents of files");
		return;
	}
	part->file = f;
	part->piece = *piece;
	f->parts++;
	g->bytes += n;
	g->parts++;
	fstree_expect(&g->run, &part->event, arrived);
	if (content_start_load(g->run.t->content, piece, 0, n, on_loaded, part, &part->why))
		fstree_post(&part->event);
}

static int start_piece(void *ctx, const struct fs_piece *piece, struct slice inside, struct err *e)
{
	struct get_file *f = ctx;

	(void)inside, (void)e; /* the error is in f->why */
	if (!f->why.code)
		start_part(f, piece);
	return f->why.code;
}

static void start_parts(struct get_file *f, const struct fs_reply *map)
{
	struct fstree_run *run = &f->get->run;
	struct err why = {0};
	bool request_failed = false;

	if (!file_map_each(run->t->volume, *map, start_piece, f, &request_failed, &why))
		return;
	if (request_failed)
		fstree_fail(run, &why);
	if (!f->why.code)
		f->why = why;
}

static void write_file(struct get *g, struct get_directory *directory, const char *name,
		       const char *path, const struct fs_reply *map, struct slice attributes)
{
	while (g->files_n >= GET_FILES_MAX && fstree_ok(&g->run))
		fstree_receive(&g->run, true);
	struct get_file *f = file_new(g, directory, name, path, &map->attr);
	if (!f)
		return;
	buf_append(&f->attributes, attributes.p, attributes.n);
	if (!f->error && map->attr.flags & FS_INLINE) {
		f->error = write_at(f->fd, map->data.p, map->data.n, 0);
	} else if (!f->error) {
		f->error = ftruncate(f->fd, (off_t)map->attr.size) ? errno : 0;
		f->parts = 1; /* so that it is not finished meanwhile */
		if (!f->error)
			start_parts(f, map);
		f->parts--;
	}
	f->started = true;
	if (f->parts == 0)
		finish(f);
}

void get_write(struct get *g, struct get_directory *directory, const char *name, const char *path,
	       const struct fs_reply *map, struct slice attributes)
{
	if (S_ISREG(map->attr.mode))
		write_file(g, directory, name, path, map, attributes);
	else
		write_other(g, directory, name, path, map);
}

void get_files_flush(struct get *g)
{
	while (g->files && fstree_ok(&g->run))
		fstree_receive(&g->run, true);
}

void get_files_free(struct get *g)
{
	while (g->files)
		file_free(g->files);
}
