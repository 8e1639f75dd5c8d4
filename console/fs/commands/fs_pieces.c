#include "console/fs/commands/fs_pieces.h"

int fs_pieces_each(struct fs_run *r, uint64_t ino, struct fs_attr *ret_attr, fs_piece_taken *take,
		   void *ctx, struct err *e)
{
	struct fs_op op = {.verb = FS_MAP, .ino = ino};
	struct fs_reply reply;
	struct buf body;

	/* Not r->body, which `take` would overwrite if it sends requests. */
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = volume_ask(r->volume, &op, 1, VOLUME_NEWEST, &body, &reply, e);
	if (!rc && reply.error)
		rc = fs_run_errno(e, reply.error, "");
	if (!rc) {
		*ret_attr = reply.attr;
		rc = file_map_each(r->volume, reply, take, ctx, NULL, e);
	}
	buf_done(&body);
	return rc;
}
