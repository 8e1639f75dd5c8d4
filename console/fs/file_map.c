#include "console/fs/file_map.h"

#include <errno.h>

static int changed(int code, struct err *e)
{
	return err_set(e, code, "it was changed while it was read");
}

/* Moves *from past the last piece. */
static int take_page(struct slice pieces, uint64_t *from, fs_piece_taken *take, void *ctx,
		     struct err *e)
{
	struct rd rd = rd_of(pieces);
	struct fs_piece piece;
	int rc = 0;

	while (!rc && fs_piece_next(&rd, &piece)) {
		if (piece.offset < *from)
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
		if (!rc && (page.error || page.attr.generation != generation))
			rc = changed(page.error == ENOENT ? ERR_NOT_FOUND : ERR_CONFLICT, e);
		if (!rc)
			rc = take_page(page.data, &op.offset, take, ctx, e);
	}
	buf_done(&body);
	return rc;
}
