/* Any bytes as file operations: read by every decoder, and executed in a file system, which must
 * stay usable. */
#include "agent/store/store.h"
#include "common/proto/fs.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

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

static char dir[] = "/tmp/fuzz-fs-XXXXXX";

static void remove_files(void)
{
	static const char *const names[] = {"ns-1.db",	"ns-1.db-wal",	"ns-1.db-shm",
					    "group.db", "group.db-wal", "group.db-shm"};
	char path[100];

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", dir, names[i]);
		unlink(path);
	}
	rmdir(dir);
}

static void execute(struct store *s, struct slice ops)
{
	struct sql_request sql = {0}, head = {0};
	struct store_request request = {.sql = &sql}, *r = &request;
	struct value v = value_blob(ops);
	struct sql_writer w;
	struct buf message, payload;

	buf_init(&message, SQL_REQUEST_BYTES_MAX);
	buf_init(&payload, 64 << 20);
	buf_init(&request.results, 8 << 20);
	sql_request_begin(&w, &message, &head, 1);
	sql_request_add(&w, slice_str(FS_STATEMENT), &v, 1);
	if (!buf_ok(&message) || !sql_request_decode(buf_slice(&message), &sql) ||
	    store_execute(s, 1, &r, 1, 1700000000000000, &payload, NULL))
		abort();
	buf_done(&message);
	buf_done(&payload);
	buf_done(&request.results);
}

static struct store *open_store(void)
{
	struct store_options o = {.dir = dir,
				  .group = 1,
				  .statements_max = 64,
				  .sessions_max = 10,
				  .rows_max = 1000,
				  .answer_bytes_max = 8 << 20,
				  .entry_bytes_max = 16 << 20};
	struct fs_op op = {.verb = FS_FORMAT, .mode = 0755};
	struct store *s;
	struct buf b;

	if (!mkdtemp(dir) || store_open(&s, &o, NULL))
		abort();
	atexit(remove_files);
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
	if (store_rewind(s, NULL))
		abort();
	return 0;
}
