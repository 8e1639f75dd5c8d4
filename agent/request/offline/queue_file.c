#include "agent/request/offline/queue_file.h"

#include "common/log.h"

#include <inttypes.h>
#include <stdio.h>

/* A sync within the file's size need not write its metadata. */
#define GROW_BYTES (256u << 10)
#define SEAL_DISTANCE_BYTES 8192 /* from the last frame, so that one bad block cannot hit both */
#define PATH_BYTES (CONF_PATH_MAX + 64)

static void dir_path(const char *data, char ret_path[PATH_BYTES])
{
	snprintf(ret_path, PATH_BYTES, "%s/offline", data);
}

static void file_path(const struct queue_file *f, char ret_path[PATH_BYTES])
{
	snprintf(ret_path, PATH_BYTES, "%s/offline/ns-%" PRIu64 ".queue", f->data, f->ns);
}

static int note_name(void *ctx, const char *name, struct err *e)
{
	uint64_t ns = 0;
	int end = 0;

	(void)e;
	sscanf(name, "ns-%" SCNu64 ".queue%n", &ns, &end);
	if (end && !name[end] && ns)
		wire_varint(ctx, ns);
	return 0;
}

int queue_files_list(const struct disk *disk, const char *data,
		     int (*found)(void *ctx, uint64_t ns, struct err *e), void *ctx, struct err *e)
{
	char dir[PATH_BYTES];
	struct buf ids;

	dir_path(data, dir);
	buf_init(&ids, SIZE_MAX);
	int rc = disk->list(disk->ctx, dir, note_name, &ids, e);
	if (rc == 0 && !buf_ok(&ids))
		rc = err_set(e, ERR_NOMEM, "no memory to list %s", dir);
	for (struct rd r = rd_of(buf_slice(&ids)); rc == 0 && rd_left(&r);)
		rc = found(ctx, rd_varint(&r), e);
	buf_done(&ids);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* *ret_last is where the frames of the last sync begin. */
static int parse(struct queue_file *f, struct slice file, const char *path, struct buf *ret_queue,
		 uint64_t *ret_last, struct err *e)
{
	struct queue_head head;

	f->end = 0;
	for (struct slice body; (body = queue_frame_at(file, f->end)).n;
	     f->end += QUEUE_FRAME_HEAD_BYTES + body.n) {
		if (f->end > 0) {
			*ret_last = ret_queue->len ? f->end : 0;
			buf_append(ret_queue, body.p, body.n);
		} else if (queue_frame_get_head(body, &head)) {
			f->queue = head.queue;
			f->origin = head.origin;
			slice_copy(head.namespace, f->name, sizeof f->name);
		} else {
			return err_set(e, ERR_UNSUPPORTED, "%s is from a later version of drover",
				       path);
		}
	}
	/* The first two frames are synced together, so either may be torn. */
	if (f->end < queue_frames_sealed(file) ||
	    queue_frame_after(file, f->end ? f->end : QUEUE_HEAD_BYTES_MAX))
		return err_set(
			e, ERR_CORRUPT,
			"%s is damaged at byte %" PRIu64 ", and holds offline writes that may "
			"exist nowhere else; restore it from a copy, or move it away and recover "
			"them with 'drover offline merge --file'",
			path, f->end);
	if (queue_frames_len(file) > f->end)
		log_warn("offline",
			 "ignoring the incomplete write at byte %" PRIu64 " of %s; a crash "
			 "before its acknowledgement causes that, or else a damaged disk",
			 f->end, path);
	return buf_ok(ret_queue) ? 0 : err_set(e, ERR_NOMEM, "no memory for %s", path);
}

/* The frames are durable either way, so a full disk must not be reported as their failure. */
static int seal(struct queue_file *f, struct err *e)
{
	struct buf b;

	if (!f->seals || f->size < f->end + QUEUE_SEAL_BYTES)
		return 0;
	buf_init(&b, SIZE_MAX);
	queue_frame_put_seal(&b, f->size, f->end);
	int rc = buf_ok(&b) ? disk_pwrite(f->disk, f->file, b.data, b.len, f->size - b.len, e)
			    : err_set(e, ERR_NOMEM, "no memory for queued writes");
	buf_done(&b);
	return rc == ERR_DISK_FULL ? 0 : rc;
}

int queue_file_load(struct queue_file *f, struct buf *ret_queue, struct err *e)
{
	const struct disk *d = f->disk;
	char path[PATH_BYTES], dir[PATH_BYTES];
	struct buf bytes;
	uint64_t last = 0;

	file_path(f, path);
	dir_path(f->data, dir);
	buf_init(&bytes, SIZE_MAX);
	int rc = d->open(d->ctx, path, DISK_WRITE, &f->file, e);
	if (rc == 0)
		rc = d->size(f->file, &f->size, e);
	if (rc == 0 && !buf_reserve(&bytes, f->size + 1))
		rc = err_set(e, ERR_NOMEM, "no memory for %s", path);
	if (rc == 0)
		rc = d->pread(f->file, bytes.data, f->size, 0, &bytes.len, e);
	if (rc == 0)
		rc = parse(f, buf_slice(&bytes), path, ret_queue, &last, e);
	/* Rewrite the frames of the last sync. If that sync failed, they are only in the page
	 * cache, and another sync alone would not write them. */
	if (rc == 0 && ret_queue->len)
		rc = disk_pwrite(d, f->file, bytes.data + last, f->end - last, last, e);
	buf_done(&bytes);
	if (rc < 0)
		return rc;
	if (ret_queue->len == 0)
		return queue_file_remove(f, e);
	/* A killed process may have left its last frame, or the file's name, only in the cache. */
	if ((rc = d->sync(f->file, e)) || (rc = d->sync_dir(d->ctx, dir, e)) ||
	    (rc = d->sync_dir(d->ctx, f->data, e)))
		return rc;
	return seal(f, e);
}

static int create(struct queue_file *f, struct buf *frames, struct err *e)
{
	const struct disk *d = f->disk;
	char path[PATH_BYTES];

	queue_frame_put_head(frames, &(struct queue_head){f->queue, slice_str(f->name), f->node,
							  f->ns, f->origin});
	if (f->file)
		return 0;

	dir_path(f->data, path);
	int rc = d->make_dir(d->ctx, path, e);
	file_path(f, path);
	return rc == 0 || rc == ERR_EXISTS ? d->open(d->ctx, path, DISK_CREATE, &f->file, e) : rc;
}

static int grow(struct queue_file *f, uint64_t size, struct err *e)
{
	static const uint8_t zeros[GROW_BYTES];
	uint64_t old_size = f->size;
	int rc = 0;

	while (f->size < size &&
	       !(rc = disk_pwrite(f->disk, f->file, zeros, sizeof zeros, f->size, e)))
		f->size += sizeof zeros;
	/* The old seal would look like a torn frame. */
	if (rc == 0 && f->size > old_size && old_size >= f->end + QUEUE_SEAL_BYTES)
		rc = disk_pwrite(f->disk, f->file, zeros, QUEUE_SEAL_BYTES,
				 old_size - QUEUE_SEAL_BYTES, e);
	return rc;
}

static int make_durable(struct queue_file *f, struct err *e)
{
	const struct disk *d = f->disk;
	char dir[PATH_BYTES];
	int rc = d->sync(f->file, e);

	dir_path(f->data, dir);
	if (rc == 0 && f->end == 0 && (rc = d->sync_dir(d->ctx, dir, e)) == 0)
		rc = d->sync_dir(d->ctx, f->data, e);
	return rc < 0 ? e->code = ERR_IO : 0;
}

int queue_file_append(struct queue_file *f, struct slice transactions, struct err *e)
{
	struct buf frames;

	buf_init(&frames, SIZE_MAX);
	int rc = f->end ? 0 : create(f, &frames, e);
	queue_frame_put(&frames, f->end + frames.len, transactions);
	if (rc == 0 && !buf_ok(&frames))
		rc = err_set(e, ERR_NOMEM, "no memory for queued writes");
	if (rc == 0)
		rc = grow(f, f->end + frames.len + SEAL_DISTANCE_BYTES, e);
	if (rc == 0)
		rc = disk_pwrite(f->disk, f->file, frames.data, frames.len, f->end, e);
	if (rc == 0)
		rc = make_durable(f, e);
	if (rc == 0) {
		f->end += frames.len;
		rc = seal(f, e);
	}
	buf_done(&frames);
	return rc;
}

int queue_file_retire(struct queue_file *f, const char *to, struct err *e)
{
	const struct disk *d = f->disk;
	char path[PATH_BYTES];
	int rc =
		d->truncate(f->file, f->size = f->end, e); /* a torn frame would look like damage */

	file_path(f, path);
	if (rc < 0 || (rc = d->rename(d->ctx, path, to, e)))
		return rc;
	queue_file_close(f);
	dir_path(f->data, path);
	return d->sync_dir(d->ctx, path, e) ? e->code = ERR_IO : 0;
}

void queue_file_close(struct queue_file *f)
{
	f->disk->close(f->file);
	f->file = NULL;
	f->end = f->size = 0;
}

int queue_file_move(struct queue_file *f, uint64_t ns, struct err *e)
{
	const struct disk *d = f->disk;
	struct queue_file other = {.data = f->data, .ns = ns};
	char from[PATH_BYTES], to[PATH_BYTES];

	file_path(f, from);
	file_path(&other, to);
	int rc = d->open(d->ctx, to, DISK_READ, &other.file, e);
	d->close(other.file);
	if (rc != ERR_NOT_FOUND)
		return rc ? rc : err_set(e, ERR_EXISTS, "%s exists", to);
	if ((rc = d->rename(d->ctx, from, to, e)))
		return rc;
	f->ns = ns; /* either name will do after a crash */
	return 0;
}

int queue_file_remove(struct queue_file *f, struct err *e)
{
	char path[PATH_BYTES];

	if (!f->file)
		return 0;
	file_path(f, path);
	int rc = f->disk->unlink(f->disk->ctx, path, e);
	if (rc < 0 && rc != ERR_NOT_FOUND)
		return rc;
	queue_file_close(f);
	dir_path(f->data, path);
	return f->disk->sync_dir(f->disk->ctx, path, e);
}
