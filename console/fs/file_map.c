#include "console/fs/file_map.h"

#include <errno.h>

static int changed(int code, struct err *e)
{
	return err_set(e, code, "it was changed while it was read");
}

static int check_version(const struct fs_reply *map, uint64_t generation, struct err *e)
{
	if (!map->error && map->attr.generation == generation)
		return 0;
	return changed(map->error == ENOENT ? ERR_NOT_FOUND : ERR_CONFLICT, e);
}

/* Cuts off the bytes before `from`. Returns false if none would remain. */
static bool begin_at(struct fs_piece *piece, uint64_t from)
{
	uint64_t cut = piece->offset < from ? from - piece->offset : 0;

	if (cut >= piece->length)
		return false;
	piece->offset += cut;
	piece->chunk_offset += (uint32_t)cut;
	piece->length -= cut;
	return true;
}

/* Moves *from past the last piece. */
static int take_page(struct slice pieces, uint64_t *from, fs_piece_taken *take, void *ctx,
		     struct err *e)
{
	struct rd rd = rd_of(pieces);
	struct fs_piece piece;
	int rc = 0;

	while (!rc && fs_piece_next(&rd, &piece)) {
		/* Compaction may have joined it with pieces of the previous page. */
		if (!begin_at(&piece, *from))
			return changed(ERR_CONFLICT, e);
		*from = piece.offset + piece.length;
		rc = take(ctx, &piece, (struct slice){0}, e);
	}
	if (!rc && rd.bad)
		rc = err_set(e, ERR_PROTOCOL, "the file's map is malformed");
	return rc;
}

int file_map_each(struct volume *v, struct fs_reply page, fs_piece_taken *take, void *ctx,
		  bool *ret_request_failed, struct err *e)
{
	struct fs_op op = {.verb = FS_MAP, .ino = page.attr.ino};
	uint64_t generation = page.attr.generation;
	struct buf body;

	if (page.attr.flags & FS_INLINE)
		return take(ctx, NULL, page.data, e);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = take_page(page.data, &op.offset, take, ctx, e);
	while (!rc && page.more) {
		rc = volume_ask(v, &op, 1, 0, &body, &page, e);
		if (ret_request_failed)
			*ret_request_failed = rc != 0;
		if (!rc)
			rc = check_version(&page, generation, e);
		if (!rc)
			rc = take_page(page.data, &op.offset, take, ctx, e);
	}
	buf_done(&body);
	return rc;
}

/* Finds the piece that now begins at `offset`. */
static int piece_at(struct volume *v, const struct fs_attr *file, uint64_t offset,
		    struct fs_piece *ret_piece, struct err *e)
{
	const struct fs_op op = {.verb = FS_MAP, .ino = file->ino, .offset = offset, .length = 1};
	struct fs_reply map;
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = volume_ask(v, &op, 1, VOLUME_NEWEST, &body, &map, e);
	if (!rc)
		rc = check_version(&map, file->generation, e);
	if (!rc) {
		struct rd rd = rd_of(map.data);
		if (!fs_piece_next(&rd, ret_piece) || !begin_at(ret_piece, offset) ||
		    ret_piece->offset != offset)
			rc = changed(ERR_CONFLICT, e);
	}
	buf_done(&body);
	return rc;
}

int file_map_reload(struct volume *v, struct fs_content *c, const struct fs_attr *file,
		    const struct fs_piece *piece, uint8_t *to, struct err *e)
{
	struct fs_piece missing = *piece, now;
	struct err why = *e;

	for (uint64_t done = 0; done < piece->length;) {
		int rc = piece_at(v, file, piece->offset + done, &now, e);
		if (rc)
			return rc;
		if (now.session == missing.session && now.number == missing.number) {
			*e = why;
			return ERR_NOT_FOUND;
		}
		uint64_t n = now.length < piece->length - done ? now.length : piece->length - done;
		rc = content_load(c, &now, 0, (uint32_t)n, to + done, e);
		if (rc && rc != ERR_NOT_FOUND)
			return rc;
		if (rc) {
			missing = now;
			why = *e;
		} else {
			done += n;
		}
	}
	return 0;
}
