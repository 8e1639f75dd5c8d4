#include "console/fs/fstree/put_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PARTS_MAX 1024 /* of files in one chunk */
/* Parts of one file that are on their way. They may all arrive at once, and must then fit into one
 * request. */
#define UPLOAD_PARTS_MAX (2 * FSTREE_PIECES_MAX)

/* A file of which some contents are not stored yet, or not read. */
struct put_upload {
	struct put_upload *prev, *next, *next_ready;
	bool is_ready; /* in put.ready: there is something to tell the cluster */
	struct put *put;
	struct put_place at;
	char name[FS_NAME_MAX + 1]; /* at.name */
	char temp[FSTREE_TEMP_MAX]; /* its temporary name (see write_early), or "" */
	char *path;
	uint64_t ino, size;
	struct stat st;
	struct buf attributes, pieces;
	unsigned pieces_n;
	unsigned pending; /* parts that are not stored yet, and unanswered early writes */
	bool read;	  /* the source has been read to its end */
	bool broken;
};

struct upload_part {
	struct put_upload *upload;
	uint64_t offset;
	uint32_t length, chunk_offset;
};

/* One chunk, with parts of one file or of several. */
struct put_parcel {
	struct fstree_event event;
	uint32_t n; /* bytes */
	struct fs_piece piece;
	struct err why;
	unsigned parts_n;
	struct upload_part parts[];
};

static void no_memory(struct put *p)
{
	fstree_no_memory(&p->run, "no memory for the contents of files");
}

/* --- uploads --- */

struct put_upload *put_upload_new(struct put *p, const struct stat *st, uint64_t ino,
				  const struct put_place *at)
{
	struct put_upload *u = calloc(1, sizeof *u);

	if (!u || !(u->path = strdup(buf_str(&p->path)))) {
		free(u);
		no_memory(p);
		return NULL;
	}
	u->put = p;
	u->st = *st;
	u->ino = ino;
	u->at = *at;
	strncpy(u->name, at->name, FS_NAME_MAX);
	u->at.name = u->name;
	buf_init(&u->attributes, FS_REQUEST_BYTES_MAX / 2);
	buf_init(&u->pieces, FS_REQUEST_BYTES_MAX / 2);
	u->next = p->uploads;
	if (u->next)
		u->next->prev = u;
	p->uploads = u;
	p->files++;
	return u;
}

struct buf *put_upload_attributes(struct put_upload *u)
{
	return &u->attributes;
}

static void upload_free(struct put_upload *u)
{
	struct put *p = u->put;

	if (u->prev)
		u->prev->next = u->next;
	else
		p->uploads = u->next;
	if (u->next)
		u->next->prev = u->prev;
	p->files--;
	buf_done(&u->attributes);
	buf_done(&u->pieces);
	free(u->path);
	free(u);
}

static struct fs_op write_op(const struct put_upload *u)
{
	return (struct fs_op){
		.verb = FS_WRITE,
		.has = FS_HAS_MTIME,
		.session = u->put->run.session,
		.ino = u->ino,
		.length = u->size,
		.mtime_ns = put_mtime_ns(&u->st),
		.data = buf_slice(&u->pieces),
	};
}

static void be_ready(struct put_upload *u)
{
	if (u->is_ready)
		return;
	u->is_ready = true;
	u->next_ready = u->put->ready;
	u->put->ready = u;
}

/* A file that lacks the pieces of a failed write must not get its name. */
static void written_early(struct fstree_run *r, void *ctx, const int *errors, unsigned n)
{
	struct put_upload *u = ctx;

	if (!r || !errors)
		return;
	for (unsigned i = 0; i < n && !u->broken; i++) {
		u->broken = errors[i] != 0;
		if (u->broken)
			fstree_problem(r, u->path, "%s", put_reason(errors[i]));
	}
	if (--u->pending == 0 && u->read)
		be_ready(u);
}

/* Sends the pieces stored so far to the metadata, under a temporary file name, so that a huge file
 * needs neither much memory nor a huge request. */
static void write_early(struct put_upload *u)
{
	struct fs_op ops[2] = {put_make_op(u->put, &u->st, u->ino)};
	struct buf pieces = u->pieces;
	unsigned n = 0, pieces_n = u->pieces_n;

	if (pieces_n == 0)
		return;
	if (!u->temp[0]) {
		fstree_temp_name(&u->put->run, u->temp);
		ops[0].ino = u->at.directory;
		ops[0].name = slice_str(u->temp);
		ops[0].flags = FS_EXCLUSIVE;
		n = 1;
	}
	ops[n] = write_op(u);
	ops[n].flags |= n ? FS_AFTER : 0;
	/* fstree_change takes in answers, which may bring further pieces. They need a new list. */
	buf_init(&u->pieces, pieces.max);
	u->pieces_n = 0;
	u->pending++;
	fstree_change(&u->put->batch, ops, n + 1, pieces_n, written_early, u);
	buf_done(&pieces);
}

static void remove_temp(struct put_upload *u)
{
	struct fs_op op = {.verb = FS_REMOVE, .ino = u->at.directory, .name = slice_str(u->temp)};

	if (u->temp[0])
		put_more(u->put, &op, 1, 0, u->path);
}

/* Everything is stored: makes the file. */
static void upload_finish(struct put_upload *u)
{
	struct fs_op ops[PUT_OPS_MAX + 4] = {put_make_op(u->put, &u->st, u->ino)};
	unsigned n = !u->temp[0];

	ops[n++] = write_op(u);
	n += put_attributes_ops(buf_slice(&u->attributes), u->ino, ops + n, PUT_OPS_MAX);
	if (u->broken)
		remove_temp(u);
	else if (u->temp[0])
		put_made_at(u->put, &u->at, u->temp, ops, n, u->pieces_n, u->size, u->path);
	else
		put_at(u->put, &u->at, ops, n, u->pieces_n, u->size, u->path);
	upload_free(u);
}

void put_content_settle(struct put *p)
{
	while (p->ready && fstree_ok(&p->run)) {
		struct put_upload *u = p->ready;
		p->ready = u->next_ready;
		u->is_ready = false;
		if (u->read && u->pending == 0)
			upload_finish(u);
		else
			write_early(u);
	}
}

void put_upload_end(struct put_upload *u, uint64_t size, bool broken)
{
	u->size = size;
	u->broken |= broken;
	u->read = true;
	if (u->pending == 0)
		be_ready(u);
	put_content_settle(u->put);
}

/* --- parcels --- */

static void part_stored(const struct upload_part *part, const struct put_parcel *parcel)
{
	struct put_upload *u = part->upload;
	struct fs_piece piece = parcel->piece;

	piece.offset = part->offset;
	piece.length = part->length;
	piece.chunk_offset = part->chunk_offset;
	fs_piece_put(&u->pieces, &piece);
	u->pieces_n++;
	u->pending--;
	if ((u->pending == 0 && u->read) || u->pieces_n >= FSTREE_PIECES_MAX)
		be_ready(u);
}

static void arrived(struct fstree_event *event, struct fstree_run *r)
{
	struct put_parcel *parcel = (struct put_parcel *)event;
	struct put *p = (struct put *)r;

	if (p) {
		p->parcels--;
		p->bytes -= parcel->n;
		r->count.moved_bytes += parcel->why.code ? 0 : parcel->n;
	}
	if (p && parcel->why.code)
		fstree_fail(r, &parcel->why);
	for (unsigned i = 0; p && !parcel->why.code && i < parcel->parts_n; i++)
		part_stored(&parcel->parts[i], parcel);
	free(parcel);
}

static void on_stored(void *ctx, int status, const struct fs_piece *piece, const struct err *why)
{
	struct put_parcel *parcel = ctx;

	if (status)
		parcel->why = *why;
	else
		parcel->piece = *piece;
	fstree_post(&parcel->event);
}

static void send(struct put *p, struct put_parcel *parcel, struct blob *bytes)
{
	struct fstree_run *r = &p->run;

	parcel->n = bytes ? bytes->size_bytes : 0;
	p->parcels++;
	p->bytes += parcel->n;
	fstree_expect(r, &parcel->event, arrived);
	int rc = bytes ? content_start_store(r->t->content, r->session, bytes, on_stored, parcel,
					     &parcel->why)
		       : err_set(&parcel->why, ERR_NOMEM, "no memory for the contents of files");
	if (rc)
		fstree_post(&parcel->event);
	blob_unref(bytes);
}

static void send_open(struct put *p)
{
	struct put_parcel *parcel = p->open;

	if (!parcel)
		return;
	p->open = NULL;
	send(p, parcel, blob_new(p->open_bytes, parcel->n));
}

static bool has_room(const struct put_upload *u, size_t n)
{
	const struct put *p = u->put;

	return p->bytes + n <= PUT_BYTES_MAX && p->files <= PUT_FILES_MAX &&
	       u->pending < UPLOAD_PARTS_MAX;
}

/* Waits until there is room for n more bytes of this file on their way. */
static void make_room(struct put_upload *u, size_t n)
{
	struct put *p = u->put;

	while (!has_room(u, n) && fstree_ok(&p->run)) {
		if (p->parcels == 0)
			send_open(p);
		fstree_batch_push(&p->batch);
		fstree_receive(&p->run, true);
		put_content_settle(p);
	}
}

static ssize_t read_all(int fd, uint8_t *to, size_t n, uint64_t offset)
{
	size_t got = 0;

	while (got < n) {
		ssize_t part = pread(fd, to + got, n - got, (off_t)(offset + got));
		if (part < 0 && errno == EINTR)
			continue;
		if (part < 0)
			return -errno;
		if (part == 0)
			break;
		got += (size_t)part;
	}
	return (ssize_t)got;
}

static void add_part(struct put_parcel *parcel, struct put_upload *u, uint64_t offset, size_t n)
{
	parcel->parts[parcel->parts_n++] = (struct upload_part){u, offset, (uint32_t)n, parcel->n};
	parcel->n += (uint32_t)n;
	u->pending++;
}

static ssize_t read_small(struct put_upload *u, int fd, uint64_t offset, size_t n)
{
	struct put *p = u->put;

	if (p->open && (p->open->n + n > CHUNK_BYTES_MAX || p->open->parts_n == PARTS_MAX))
		send_open(p);
	if (!p->open_bytes)
		p->open_bytes = malloc(CHUNK_BYTES_MAX);
	if (!p->open)
		p->open = calloc(1, sizeof *p->open + PARTS_MAX * sizeof(struct upload_part));
	if (!p->open || !p->open_bytes)
		return -ENOMEM;
	ssize_t got = read_all(fd, p->open_bytes + p->open->n, n, offset);
	if (got > 0)
		add_part(p->open, u, offset, (size_t)got);
	return got;
}

static ssize_t read_large(struct put_upload *u, int fd, uint64_t offset, size_t n)
{
	struct put_parcel *parcel = calloc(1, sizeof *parcel + sizeof(struct upload_part));
	struct blob *bytes = blob_new(NULL, (uint32_t)n);
	ssize_t got = parcel && bytes ? read_all(fd, bytes->data, n, offset) : -ENOMEM;

	/* The file has shrunk since its size was read. */
	if (got > 0 && (size_t)got < n) {
		struct blob *fewer = blob_new(bytes->data, (uint32_t)got);
		blob_unref(bytes);
		bytes = fewer;
	}
	if (got <= 0) {
		blob_unref(bytes);
		free(parcel);
		return got;
	}
	add_part(parcel, u, offset, (size_t)got);
	send(u->put, parcel, bytes);
	return got;
}

ssize_t put_upload_part(struct put_upload *u, int fd, uint64_t offset, size_t n)
{
	/* Between holes there may be thousands of small parts. */
	bool has_holes = u->st.st_blocks * 512 < u->st.st_size;
	bool small =
		n <= PUT_SMALL_BYTES && (has_holes || (uint64_t)u->st.st_size <= PUT_SMALL_BYTES);

	make_room(u, n);
	if (!fstree_ok(&u->put->run))
		return -ECANCELED;
	return small ? read_small(u, fd, offset, n) : read_large(u, fd, offset, n);
}

void put_content_flush(struct put *p)
{
	send_open(p);
	put_content_settle(p);
	while (p->uploads && fstree_ok(&p->run)) {
		fstree_batch_push(&p->batch);
		fstree_receive(&p->run, true);
		put_content_settle(p);
	}
}

static void on_removed(void *ctx, int status, const struct fs_reply *replies, size_t n,
		       const struct err *why)
{
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
}

void put_content_free(struct put *p)
{
	while (p->uploads) {
		struct put_upload *u = p->uploads;
		struct fs_op op = {
			.verb = FS_REMOVE, .ino = u->at.directory, .name = slice_str(u->temp)};
		/* After a failed run: try to remove the temporary file, without waiting. */
		if (u->temp[0])
			volume_start(p->run.t->volume, &op, 1, 0, on_removed, NULL, NULL);
		upload_free(u);
	}
	free(p->open);
	free(p->open_bytes);
}
