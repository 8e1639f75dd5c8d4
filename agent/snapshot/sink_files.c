#include "agent/snapshot/sink_state.h"

#include "common/log.h"

#include <stdio.h>
#include <string.h>

void sink_path_in(const struct snapshot_sink *s, const char *name, char ret_path[SINK_PATH_MAX])
{
	snprintf(ret_path, SINK_PATH_MAX, "%.*s/%s", SINK_PATH_MAX - 64, s->in, name);
}

static void file_path(const struct snapshot_sink *s, size_t i, char ret_path[SINK_PATH_MAX])
{
	char name[MANIFEST_FILE_NAME_MAX];

	manifest_file_name(s->m.files[i].ns, name);
	sink_path_in(s, name, ret_path);
}

int sink_make_in(struct snapshot_sink *s, struct err *e)
{
	int rc = s->disk->make_dir(s->disk->ctx, s->in, e);

	return rc == ERR_EXISTS ? 0 : rc;
}

int sink_empty_in(struct snapshot_sink *s, struct err *e)
{
	int rc = disk_remove_dir(s->disk, s->in, e);

	return rc < 0 ? rc : sink_make_in(s, e);
}

static int read_whole(const struct disk *d, const char *path, struct buf *b, struct err *e)
{
	struct disk_file *f;
	uint64_t bytes;
	size_t n = 0;
	int rc = d->open(d->ctx, path, DISK_READ, &f, e);

	if (rc < 0)
		return rc;
	rc = d->size(f, &bytes, e);
	uint8_t *p = rc == 0 ? buf_reserve(b, (size_t)bytes + 1) : NULL;
	if (rc == 0 && !p)
		rc = err_set(e, ERR_NOMEM, "no memory for %s", path);
	if (rc == 0)
		rc = d->pread(f, p, (size_t)bytes, 0, &n, e);
	if (rc == 0)
		b->len += n;
	d->close(f);
	return rc;
}

bool sink_same_copy(struct snapshot_sink *s, const char *id)
{
	char path[SINK_PATH_MAX];
	struct manifest old;
	struct err e;
	struct buf b;

	buf_init(&b, MANIFEST_BYTES_MAX);
	sink_path_in(s, MANIFEST_IN, path);
	int rc = read_whole(s->disk, path, &b, &e);
	if (rc == 0)
		rc = manifest_decode(&old, buf_slice(&b), &e);
	buf_done(&b);
	if (rc < 0)
		return false;
	bool same = strcmp(old.id, id) == 0;
	manifest_done(&old);
	return same;
}

/* After a failed sync the page cache may hold bytes that the disk lacks, and another sync would
 * succeed. So the file is removed, and the next attempt cannot resume from it. */
static int sync_or_remove(struct snapshot_sink *s, struct disk_file *f, const char *path,
			  struct err *e)
{
	int rc = s->disk->sync(f, e);

	if (rc < 0 && s->disk->unlink(s->disk->ctx, path, NULL) < 0)
		s->disk->truncate(f, 0, NULL);
	return rc;
}

int sink_write_manifest_in(struct snapshot_sink *s, struct slice bytes, struct err *e)
{
	char path[SINK_PATH_MAX];
	struct disk_file *f;

	sink_path_in(s, MANIFEST_IN, path);
	int rc = s->disk->open(s->disk->ctx, path, DISK_CREATE, &f, e);
	if (rc < 0)
		return rc;
	rc = disk_pwrite(s->disk, f, bytes.p, bytes.n, 0, e);
	if (rc == 0)
		rc = sync_or_remove(s, f, path, e);
	s->disk->close(f);
	if (rc == 0)
		rc = s->disk->sync_dir(s->disk->ctx, s->in, e);
	return rc;
}

int sink_open_file(struct snapshot_sink *s, size_t i, struct err *e)
{
	char path[SINK_PATH_MAX];
	struct sink_file *f = &s->files[i];

	if (f->file)
		return 0;
	file_path(s, i, path);
	int rc = s->disk->open(s->disk->ctx, path, DISK_WRITE, &f->file, e);
	if (rc == ERR_NOT_FOUND)
		rc = s->disk->open(s->disk->ctx, path, DISK_CREATE, &f->file, e);
	return rc;
}

int sink_finish_file(struct snapshot_sink *s, size_t i, struct err *e)
{
	struct sink_file *f = &s->files[i];
	char path[SINK_PATH_MAX];
	int rc = sink_open_file(s, i, e);

	file_path(s, i, path);
	if (rc == 0)
		rc = sync_or_remove(s, f->file, path, e);
	s->disk->close(f->file);
	f->file = NULL;
	if (rc == 0)
		rc = manifest_verify_file(&s->m.files[i], s->disk, s->in, NULL, NULL, e);
	if (rc == ERR_CORRUPT && ++f->damages < DAMAGE_MAX) {
		log_warn("snapshot", "%s: fetching it again", e->text);
		rc = sink_open_file(s, i, e);
		if (rc == 0)
			rc = s->disk->truncate(f->file, 0, e);
		s->progress.done_bytes -= f->written;
		f->asked = f->written = 0;
		return rc;
	}
	f->whole = rc == 0;
	return rc;
}

int sink_look_at_file(struct snapshot_sink *s, size_t i, struct err *e)
{
	struct sink_file *f = &s->files[i];
	uint64_t bytes = 0;
	int rc = sink_open_file(s, i, e);

	if (rc == 0)
		rc = s->disk->size(f->file, &bytes, e);
	if (rc == 0 && bytes > s->m.files[i].bytes) {
		rc = s->disk->truncate(f->file, 0, e);
		bytes = 0;
	}
	s->disk->close(f->file);
	f->file = NULL;
	if (rc < 0)
		return rc;
	f->asked = f->written = bytes;
	s->progress.done_bytes += bytes;
	s->progress.resumed_bytes += bytes;
	return 0;
}
