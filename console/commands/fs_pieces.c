#include "console/commands/fs_pieces.h"

/* Moves *from behind the last piece. */
static int take_all(struct slice pieces, uint64_t *from, fs_piece_taken *take, void *ctx,
		    struct err *e)
{
	struct rd rd = rd_of(pieces);
	struct fs_piece piece;
	int rc = 0;

	while (!rc && fs_piece_next(&rd, &piece)) {
		if (piece.offset < *from)
			return err_set(e, ERR_CONFLICT, "it was changed while it was read");
		*from = piece.offset + piece.length;
		rc = take(ctx, &piece, (struct slice){0}, e);
	}
	if (!rc && rd.bad)
		rc = err_set(e, ERR_PROTOCOL, "the map of a file does not decode");
	return rc;
}

int fs_pieces_each(struct fs_run *r, uint64_t ino, struct fs_attr *ret_attr, fs_piece_taken *take,
		   void *ctx, struct err *e)
{
	struct fs_op op = {.verb = FS_MAP, .ino = ino};
	struct fs_reply reply = {.more = true};
	struct buf body;
	int rc = 0;

	/* Its own, so that `take` may send requests. */
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	while (!rc && reply.more) {
		rc = volume_ask(r->volume, &op, 1, op.offset ? 0 : VOLUME_NEWEST, &body, &reply, e);
		if (!rc && reply.error)
			rc = fs_run_errno(e, reply.error, "");
		if (rc)
			break;
		*ret_attr = reply.attr;
		if (reply.attr.flags & FS_INLINE)
			rc = take(ctx, NULL, reply.data, e);
		else
			rc = take_all(reply.data, &op.offset, take, ctx, e);
	}
	buf_done(&body);
	return rc;
}
