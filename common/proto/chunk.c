#include "common/proto/chunk.h"

#include "common/crc32c.h"

#include <endian.h>

void chunk_sums(const void *p, uint32_t n, uint32_t *ret_sums)
{
	const uint8_t *at = p;

	for (uint32_t done = 0; done < n; done += CHUNK_BLOCK_BYTES) {
		uint32_t part = n - done < CHUNK_BLOCK_BYTES ? n - done : CHUNK_BLOCK_BYTES;
		*ret_sums++ = crc32c(0, at + done, part);
	}
}

uint32_t chunk_sum(const uint32_t *sums, uint32_t blocks)
{
	uint32_t sum = 0;

	for (uint32_t i = 0; i < blocks; i++) {
		uint32_t le = htole32(sums[i]);
		sum = crc32c(sum, &le, sizeof le);
	}
	return sum;
}

static void put_sums(struct buf *b, const uint32_t *sums, uint32_t blocks)
{
	wire_varint(b, blocks);
	for (uint32_t i = 0; i < blocks; i++)
		wire_u32(b, sums[i]);
}

static uint32_t get_sums(struct rd *r, uint32_t *ret_sums)
{
	uint64_t blocks = rd_count(r, sizeof(uint32_t));

	if (blocks > CHUNK_BLOCKS_MAX)
		r->bad = true;
	for (uint64_t i = 0; i < blocks && !r->bad; i++)
		ret_sums[i] = rd_u32(r);
	return r->bad ? 0 : (uint32_t)blocks;
}

/* A number that must not exceed `most`. */
static uint32_t get_number(struct rd *r, uint32_t most)
{
	uint64_t v = rd_varint(r);

	if (v > most)
		r->bad = true;
	return r->bad ? 0 : (uint32_t)v;
}

bool chunk_matches(struct slice data, uint32_t length, uint32_t sum)
{
	uint32_t sums[CHUNK_BLOCKS_MAX];

	if (data.n != length || length > CHUNK_BYTES_MAX)
		return false;
	chunk_sums(data.p, length, sums);
	return chunk_sum(sums, chunk_blocks(length)) == sum;
}

void chunk_request_put(struct buf *b, const struct chunk_request *r)
{
	wire_u8(b, (uint8_t)r->verb);
	wire_u64(b, r->id.volume);
	wire_varint(b, r->id.session);
	wire_varint(b, r->id.number);
	wire_varint(b, r->offset);
	wire_varint(b, r->length);
	wire_u32(b, r->sum);
	wire_varint(b, r->node);
	put_sums(b, r->sums, r->blocks);
}

bool chunk_request_decode(struct slice in, struct chunk_request *ret_request)
{
	struct chunk_request *q = ret_request;
	struct rd r = rd_of(in);

	q->verb = (enum chunk_verb)rd_u8(&r);
	q->id.volume = rd_u64(&r);
	q->id.session = rd_varint(&r);
	q->id.number = rd_varint(&r);
	q->offset = get_number(&r, CHUNK_BYTES_MAX);
	q->length = get_number(&r, CHUNK_BYTES_MAX);
	q->sum = rd_u32(&r);
	q->node = get_number(&r, UINT32_MAX);
	q->blocks = get_sums(&r, q->sums);
	q->data = rd_take(&r, rd_left(&r));
	if (!rd_end(&r) || q->verb < CHUNK_PUT || q->verb > CHUNK_RECLAIM)
		return false;
	return q->verb != CHUNK_PUT ||
	       (q->length > 0 && q->data.n == q->length && q->blocks == chunk_blocks(q->length));
}

void chunk_part_put(struct buf *b, const struct chunk_part *p)
{
	wire_varint(b, p->chunk_length);
	wire_varint(b, p->offset);
	put_sums(b, p->sums, p->blocks);
}

bool chunk_part_decode(struct slice in, struct chunk_part *ret_part)
{
	struct chunk_part *p = ret_part;
	struct rd r = rd_of(in);

	p->chunk_length = get_number(&r, CHUNK_BYTES_MAX);
	p->offset = get_number(&r, CHUNK_BYTES_MAX);
	p->blocks = get_sums(&r, p->sums);
	p->data = rd_take(&r, rd_left(&r));
	return rd_end(&r) && p->offset % CHUNK_BLOCK_BYTES == 0 &&
	       p->offset + p->data.n <= p->chunk_length &&
	       p->blocks == chunk_blocks((uint32_t)p->data.n);
}

void chunk_space_put(struct buf *b, const struct chunk_space *s)
{
	wire_varint(b, s->disk_bytes);
	wire_varint(b, s->free_bytes);
	wire_varint(b, s->chunks);
	wire_varint(b, s->chunk_bytes);
	wire_varint(b, s->trash_bytes);
	wire_varint(b, s->volume_bytes);
	wire_varint(b, s->volume_trash_bytes);
	wire_u8(b, s->over_quota);
	wire_u8(b, s->critical);
	wire_u8(b, s->leaving);
}

bool chunk_space_decode(struct slice in, struct chunk_space *ret_space)
{
	struct rd r = rd_of(in);

	ret_space->disk_bytes = rd_varint(&r);
	ret_space->free_bytes = rd_varint(&r);
	ret_space->chunks = rd_varint(&r);
	ret_space->chunk_bytes = rd_varint(&r);
	ret_space->trash_bytes = rd_left(&r) ? rd_varint(&r) : 0;
	bool more = ret_space->has_volume = rd_left(&r) > 0;
	ret_space->volume_bytes = more ? rd_varint(&r) : 0;
	ret_space->volume_trash_bytes = more ? rd_varint(&r) : 0;
	ret_space->over_quota = more && rd_u8(&r);
	ret_space->critical = more && rd_u8(&r);
	ret_space->leaving = rd_left(&r) && rd_u8(&r);
	return rd_ok(&r); /* a later version may add more */
}
