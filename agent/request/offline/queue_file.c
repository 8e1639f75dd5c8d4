#include "agent/request/offline/queue_file.h"

#include "common/crc32c.h"
#include "common/json.h"
#include "common/proto/queued.h"

#include <inttypes.h>
#include <stdio.h>

#define VERSION 1
#define FRAME_HEAD_BYTES 8
/* A sync within the file's size need not write its metadata. */
#define GROW_BYTES (256u << 10)
#define PATH_BYTES (CONF_PATH_MAX + 64)
#define EXPORTED ".dropped.jsonl"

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
	else if (strstr(name, EXPORTED))
		wire_varint(ctx, 0);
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

static void put_frame(struct buf *b, uint64_t offset, struct slice body)
{
	wire_u32(b, (uint32_t)body.n);
	wire_u32(b, crc32c((uint32_t)offset, body.p, body.n));
	buf_append(b, body.p, body.n);
}

/* The body of the frame at this offset; empty if there is no valid one. */
static struct slice frame_at(struct slice file, size_t offset)
{
	struct rd r = rd_of(slice_from(file, offset));
	uint32_t n = rd_u32(&r), crc = rd_u32(&r);
	struct slice body = rd_take(&r, n);

	bool valid = rd_ok(&r) && n > 0 && crc32c((uint32_t)offset, body.p, n) == crc;
	return valid ? body : slice_str("");
}

/* Most bytes of a torn frame would pass for a length, so a frame must also look like one: it begins
 * with a transaction that fits into it. */
static bool has_frame_after(struct slice file, size_t offset)
{
	struct queued t;

	while (++offset + FRAME_HEAD_BYTES < file.n) {
		struct rd r = rd_of(slice_from(file, offset));
		uint32_t n = rd_u32(&r);
		rd_u32(&r);
		struct rd body = rd_of(rd_take(&r, n));
		if (n && rd_ok(&r) && queued_next(&body, &t) && frame_at(file, offset).n)
			return true;
	}
	return false;
}

/* *ret_last is where the frames of the last sync begin. */
static int parse(struct queue_file *f, struct slice file, const char *path, struct buf *ret_queue,
		 uint64_t *ret_last, struct err *e)
{
	f->end = 0;
	for (struct slice body; (body = frame_at(file, f->end)).n;
	     f->end += FRAME_HEAD_BYTES + body.n) {
		struct rd head = rd_of(body);
		if (f->end > 0) {
			*ret_last = ret_queue->len ? f->end : 0;
			buf_append(ret_queue, body.p, body.n);
		} else if (rd_u8(&head) == VERSION) {
			f->queue = rd_u64(&head);
			rd_text(&head, f->name, sizeof f->name);
		} else {
			return err_set(e, ERR_UNSUPPORTED, "%s is from a later version of drover",
				       path);
		}
	}
	/* The first two frames are synced together, so either may be torn. */
	size_t first = FRAME_HEAD_BYTES + 1 + 8 + 1 + SQL_NAMESPACE_MAX;
	if (has_frame_after(file, f->end ? f->end : first))
		return err_set(e, ERR_CORRUPT,
			       "%s is damaged at byte %" PRIu64
			       ", and holds offline writes that may "
			       "exist nowhere else; restore it from a copy, or move it away to "
			       "start without them",
			       path, f->end);
	return buf_ok(ret_queue) ? 0 : err_set(e, ERR_NOMEM, "no memory for %s", path);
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
	/* If their sync failed, they are only in the cache, and another sync would not write them.
	 */
	if (rc == 0 && ret_queue->len)
		rc = disk_pwrite(d, f->file, bytes.data + last, f->end - last, last, e);
	buf_done(&bytes);
	if (rc < 0)
		return rc;
	if (ret_queue->len == 0)
		return queue_file_remove(f, e);
	/* A killed process may have left its last frame, or the file's name, only in the cache. */
	if ((rc = d->sync(f->file, e)) || (rc = d->sync_dir(d->ctx, dir, e)))
		return rc;
	return d->sync_dir(d->ctx, f->data, e);
}

static int create(struct queue_file *f, struct buf *frames, struct err *e)
{
	const struct disk *d = f->disk;
	char path[PATH_BYTES];
	struct buf head;

	buf_init(&head, 1024);
	wire_u8(&head, VERSION);
	wire_u64(&head, f->queue);
	wire_str(&head, f->name);
	put_frame(frames, 0, buf_slice(&head));
	frames->failed |= !buf_ok(&head);
	buf_done(&head);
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
	int rc = 0;

	while (f->size < size &&
	       !(rc = disk_pwrite(f->disk, f->file, zeros, sizeof zeros, f->size, e)))
		f->size += sizeof zeros;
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
	put_frame(&frames, f->end + frames.len, transactions);
	if (rc == 0 && !buf_ok(&frames))
		rc = err_set(e, ERR_NOMEM, "no memory for queued writes");
	if (rc == 0)
		rc = grow(f, f->end + frames.len, e);
	if (rc == 0)
		rc = disk_pwrite(f->disk, f->file, frames.data, frames.len, f->end, e);
	if (rc == 0)
		rc = make_durable(f, e);
	if (rc == 0)
		f->end += frames.len;
	buf_done(&frames);
	return rc;
}

int queue_file_export(const struct queue_file *f, struct slice queue, struct err *e)
{
	char dir[PATH_BYTES], name[SQL_NAMESPACE_MAX + 64];
	struct rd r = rd_of(queue);
	struct queued t;
	struct buf lines;

	buf_init(&lines, SIZE_MAX);
	while (queued_next(&r, &t)) {
		struct row_change change = {0};
		for (struct rd changes = rd_of(t.changes); row_change_next(&changes, &change);) {
			buf_printf(&lines,
				   "{\"transaction\":%" PRIu64 ",\"time_us\":%" PRIu64 ",\"user\":",
				   t.number, t.time_us);
			json_put_text(&lines, t.user);
			buf_put_text(&lines, ",");
			row_change_json(&lines, &change);
			buf_put_text(&lines, "}\n");
		}
	}
	dir_path(f->data, dir);
	snprintf(name, sizeof name, "%s-%" PRIu64 EXPORTED, f->name, f->ns);
	int rc = buf_ok(&lines)
			 ? disk_replace(f->disk, dir, name, ".new", buf_slice(&lines), true, e)
			 : err_set(e, ERR_NOMEM, "no memory for queued writes");
	buf_done(&lines);
	return rc;
}

void queue_file_close(struct queue_file *f)
{
	f->disk->close(f->file);
	f->file = NULL;
	f->end = f->size = 0;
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
