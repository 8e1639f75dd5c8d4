/* Any bytes as file operations: read by every decoder, and executed in a file system, which must
 * stay usable. */
#include "common/proto/fs.h"
#include "tests/fuzz/scratch_store.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

static void decode(struct slice in)
{
	struct fs_reply reply;
	struct fs_piece piece;
	struct fs_entry entry;
	struct fs_info info;
	struct fs_chunk chunk;
	struct fs_copy copy;
	struct fs_session session;
	struct fs_lock lock;
	struct slice bytes;
	uint64_t offset;
	struct rd r;

	for (r = rd_of(in); fs_reply_next(&r, &reply);)
		;
	for (r = rd_of(in); fs_piece_next(&r, &piece);)
		;
	for (r = rd_of(in); fs_entry_next(&r, &entry);)
		;
	for (r = rd_of(in); fs_chunk_next(&r, &chunk);)
		;
	for (r = rd_of(in); fs_copy_next(&r, &copy);)
		;
	for (r = rd_of(in); fs_session_next(&r, &session);)
		;
	for (r = rd_of(in); fs_lock_next(&r, &lock);)
		;
	for (r = rd_of(in); fs_range_next(&r, &offset, &bytes);)
		;
	fs_info_get(in, &info);
}

static void execute(struct store *s, struct slice ops)
{
	const struct value v = value_blob(ops);

	scratch_store_run(s, (struct store_request){0}, (struct sql_request){0}, FS_STATEMENT, &v,
			  1);
}

static struct store *open_store(void)
{
	struct fs_op op = {.verb = FS_FORMAT, .mode = 0755};
	struct store *s = scratch_store_open(NULL);
	struct buf b;

	buf_init(&b, 1000);
	fs_op_put(&b, &op);
	op = (struct fs_op){.verb = FS_JOIN};
	fs_op_put(&b, &op);
	execute(s, buf_slice(&b));
	store_proposed(s, 1, 1);
	store_committed(s, 1);
	if (store_flush(s, 0, NULL))
		abort();
	buf_done(&b);
	return s;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct store *s;

	decode(slice_of(data, size));
	if (!s)
		s = open_store();
	execute(s, slice_of(data, size));
	scratch_store_rewind(s);
	return 0;
}
