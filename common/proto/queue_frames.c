#include "common/proto/queue_frames.h"

#include "common/crc32c.h"
#include "common/proto/queued.h"

#define VERSION 1

void queue_frame_put(struct buf *b, uint64_t offset, struct slice body)
{
	wire_u32(b, (uint32_t)body.n);
	wire_u32(b, crc32c((uint32_t)offset, body.p, body.n));
	buf_append(b, body.p, body.n);
}

void queue_frame_put_head(struct buf *b, const struct queue_head *head)
{
	struct buf body;

	buf_init(&body, 1024);
	wire_u8(&body, VERSION);
	wire_u64(&body, head->queue);
	wire_bytes(&body, head->namespace);
	wire_varint(&body, head->node);
	wire_varint(&body, head->ns);
	wire_varint(&body, head->origin);
	queue_frame_put(b, 0, buf_slice(&body));
	b->failed |= !buf_ok(&body);
	buf_done(&body);
}

bool queue_frame_get_head(struct slice body, struct queue_head *ret_head)
{
	struct rd r = rd_of(body);

	if (rd_u8(&r) != VERSION)
		return false;
	ret_head->queue = rd_u64(&r);
	ret_head->namespace = rd_bytes(&r);
	ret_head->node = rd_left(&r) ? (uint32_t)rd_varint(&r) : 0;
	ret_head->ns = rd_left(&r) ? rd_varint(&r) : 0;
	ret_head->origin = rd_left(&r) ? rd_varint(&r) : 0;
	return true;
}

struct slice queue_frame_at(struct slice file, size_t offset)
{
	struct rd r = rd_of(slice_from(file, offset));
	uint32_t n = rd_u32(&r), crc = rd_u32(&r);
	struct slice body = rd_take(&r, n);

	bool valid = rd_ok(&r) && n > 0 && crc32c((uint32_t)offset, body.p, n) == crc;
	return valid ? body : slice_str("");
}

/* Most bytes of a torn frame would pass for a length, so a frame must also look like one: it begins
 * with a transaction that fits into it. */
size_t queue_frame_after(struct slice file, size_t offset)
{
	struct queued t;

	while (++offset + QUEUE_FRAME_HEAD_BYTES < file.n) {
		struct rd r = rd_of(slice_from(file, offset));
		uint32_t n = rd_u32(&r);
		rd_u32(&r);
		struct rd body = rd_of(rd_take(&r, n));
		if (n && rd_ok(&r) && queued_next(&body, &t) && queue_frame_at(file, offset).n)
			return offset;
	}
	return 0;
}

void queue_frame_put_seal(struct buf *b, uint64_t file_size, uint64_t synced)
{
	struct buf body;

	buf_init(&body, 1024);
	wire_u8(&body, 0); /* a transaction's length is never 0, so this marks a seal */
	wire_u64(&body, synced);
	queue_frame_put(b, file_size - QUEUE_SEAL_BYTES, buf_slice(&body));
	b->failed |= !buf_ok(&body);
	buf_done(&body);
}

uint64_t queue_frames_sealed(struct slice file)
{
	if (file.n < QUEUE_SEAL_BYTES)
		return 0;
	struct rd r = rd_of(queue_frame_at(file, file.n - QUEUE_SEAL_BYTES));
	uint8_t first = rd_u8(&r);
	uint64_t synced = rd_u64(&r);
	return rd_end(&r) && first == 0 ? synced : 0;
}

size_t queue_frames_len(struct slice file)
{
	if (queue_frames_sealed(file))
		file.n -= QUEUE_SEAL_BYTES;
	while (file.n && !file.p[file.n - 1])
		file.n--;
	return file.n;
}
