/* Any bytes as the body of a snapshot message. An accepted one must be the same after encoding it
 * again, and a chunk must unpack to exactly the size that it states. */
#include "common/proto/snapshot_wire.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>
#include <string.h>

static void request(struct slice body)
{
	struct snapshot_request r;
	struct err e;
	struct buf b;

	if (snapshot_request_get(&r, body, &e) < 0)
		return;
	buf_init(&b, 4096);
	if (r.kind == SNAPSHOT_OPEN)
		snapshot_open_put(&b, &r.open);
	else
		snapshot_read_put(&b, &r.read);
	if (!buf_ok(&b) || !slice_eq(buf_slice(&b), body))
		abort();
	buf_done(&b);
}

static void answer(struct slice body)
{
	struct snapshot_answer a;
	struct err e;
	struct buf b;

	if (snapshot_answer_get(&a, body, &e) < 0 || a.kind != SNAPSHOT_CHUNK)
		return;
	buf_init(&b, SNAPSHOT_CHUNK_BYTES_MAX);
	if (snapshot_chunk_unpack(&a.chunk, &b, &e) == 0 && b.len != a.chunk.raw_bytes)
		abort();
	buf_done(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	request(slice_of(data, size));
	answer(slice_of(data, size));
	return 0;
}
