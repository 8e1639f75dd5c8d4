#include "common/proto/snapshot_wire.h"

#include "common/proto/wire.h"

#include <string.h>
#include <xxhash.h>
#include <zstd.h>

#define LEVEL 1

static bool hex_id(const char *id)
{
	return strlen(id) == SNAPSHOT_ID_SIZE - 1 &&
	       strspn(id, "0123456789abcdef") == SNAPSHOT_ID_SIZE - 1;
}

static void get_id(struct rd *r, char ret_id[SNAPSHOT_ID_SIZE])
{
	struct slice id = rd_take(r, SNAPSHOT_ID_SIZE - 1);

	memset(ret_id, 0, SNAPSHOT_ID_SIZE);
	if (rd_ok(r))
		memcpy(ret_id, id.p, id.n);
	if (!hex_id(ret_id))
		r->bad = true;
}

static void put_id(struct buf *b, const char *id)
{
	buf_append(b, id, SNAPSHOT_ID_SIZE - 1);
}

static uint32_t get_group(struct rd *r)
{
	uint64_t group = rd_varint(r);

	if (group > UINT16_MAX)
		r->bad = true;
	return (uint32_t)group;
}

void snapshot_open_put(struct buf *b, const struct snapshot_open *o)
{
	wire_u8(b, SNAPSHOT_OPEN);
	wire_varint(b, o->group);
	wire_varint(b, o->min_index);
	wire_varint(b, o->ns);
	if (o->bad[0])
		put_id(b, o->bad);
}

void snapshot_read_put(struct buf *b, const struct snapshot_read *r)
{
	wire_u8(b, SNAPSHOT_READ);
	wire_varint(b, r->group);
	put_id(b, r->id);
	wire_varint(b, r->file);
	wire_varint(b, r->offset);
	wire_varint(b, r->max_bytes);
}

int snapshot_request_get(struct snapshot_request *ret_request, struct slice body, struct err *e)
{
	struct snapshot_request q = {0};
	struct rd r = rd_of(body);

	q.kind = (enum snapshot_body)rd_u8(&r);
	if (q.kind == SNAPSHOT_OPEN) {
		q.open.group = get_group(&r);
		q.open.min_index = rd_varint(&r);
		q.open.ns = rd_varint(&r);
		if (rd_left(&r) > 0)
			get_id(&r, q.open.bad);
	} else if (q.kind == SNAPSHOT_READ) {
		q.read.group = get_group(&r);
		get_id(&r, q.read.id);
		q.read.file = rd_varint(&r);
		q.read.offset = rd_varint(&r);
		q.read.max_bytes = rd_varint(&r);
	} else {
		r.bad = true;
	}
	if (!rd_end(&r))
		return err_set(e, ERR_PROTOCOL, "malformed snapshot request");
	*ret_request = q;
	return 0;
}

void snapshot_manifest_put(struct buf *b, uint32_t group, struct slice manifest)
{
	wire_u8(b, SNAPSHOT_MANIFEST);
	wire_varint(b, group);
	wire_bytes(b, manifest);
}

void snapshot_pending_put(struct buf *b, uint32_t group)
{
	wire_u8(b, SNAPSHOT_PENDING);
	wire_varint(b, group);
}

void snapshot_gone_put(struct buf *b, uint32_t group, const char *id)
{
	wire_u8(b, SNAPSHOT_GONE);
	wire_varint(b, group);
	put_id(b, id);
}

void snapshot_failed_put(struct buf *b, uint32_t group, const struct err *why)
{
	size_t n = strnlen(why->text, sizeof((struct snapshot_answer *)0)->text - 1);

	wire_u8(b, SNAPSHOT_FAILED);
	wire_varint(b, group);
	wire_svarint(b, why->code);
	wire_bytes(b, slice_of(why->text, n));
}

int snapshot_chunk_put(struct buf *b, const struct snapshot_chunk *chunk, struct slice raw,
		       struct err *e)
{
	if (raw.n > SNAPSHOT_CHUNK_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "a snapshot chunk of %zu bytes is too large", raw.n);
	size_t bound = ZSTD_compressBound(raw.n);
	wire_u8(b, SNAPSHOT_CHUNK);
	wire_varint(b, chunk->group);
	put_id(b, chunk->id);
	wire_varint(b, chunk->file);
	wire_varint(b, chunk->offset);
	wire_varint(b, raw.n);
	wire_u64(b, XXH3_64bits(raw.p, raw.n));
	/* Extends to the end of the body, so it needs no length. */
	uint8_t *to = buf_reserve(b, bound);
	if (!to)
		return err_set(e, ERR_NOMEM, "no memory for a snapshot chunk");
	size_t n = ZSTD_compress(to, bound, raw.p, raw.n, LEVEL);
	if (ZSTD_isError(n))
		return err_set(e, ERR_NOMEM, "cannot compress a snapshot chunk: %s",
			       ZSTD_getErrorName(n));
	b->len += n;
	return 0;
}

static void get_chunk(struct rd *r, struct snapshot_chunk *c)
{
	get_id(r, c->id);
	c->file = rd_varint(r);
	c->offset = rd_varint(r);
	c->raw_bytes = rd_varint(r);
	c->sum = rd_u64(r);
	c->packed = rd_take(r, rd_left(r));
	if (c->raw_bytes > SNAPSHOT_CHUNK_BYTES_MAX)
		r->bad = true;
}

int snapshot_answer_get(struct snapshot_answer *ret_answer, struct slice body, struct err *e)
{
	struct snapshot_answer a = {0};
	struct rd r = rd_of(body);

	a.kind = (enum snapshot_body)rd_u8(&r);
	a.group = get_group(&r);
	switch (a.kind) {
	case SNAPSHOT_MANIFEST:
		a.manifest = rd_bytes(&r);
		if (a.manifest.n > SNAPSHOT_MANIFEST_BYTES_MAX)
			r.bad = true;
		break;
	case SNAPSHOT_PENDING:
		break;
	case SNAPSHOT_CHUNK:
		a.chunk.group = a.group;
		get_chunk(&r, &a.chunk);
		break;
	case SNAPSHOT_GONE:
		get_id(&r, a.id);
		break;
	case SNAPSHOT_FAILED: {
		int64_t code = rd_svarint(&r);
		rd_text(&r, a.text, sizeof a.text);
		if (code >= 0 || code <= -ERR_COUNT_)
			r.bad = true;
		a.code = (int)code;
		break;
	}
	default:
		r.bad = true;
	}
	if (!rd_end(&r))
		return err_set(e, ERR_PROTOCOL, "malformed snapshot response");
	*ret_answer = a;
	return 0;
}

int snapshot_chunk_unpack(const struct snapshot_chunk *chunk, struct buf *to, struct err *e)
{
	size_t want = (size_t)chunk->raw_bytes;
	uint8_t *p = buf_reserve(to, want > 0 ? want : 1);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a snapshot chunk");
	size_t n = ZSTD_decompress(p, want, chunk->packed.p, chunk->packed.n);
	if (ZSTD_isError(n) || n != want || XXH3_64bits(p, n) != chunk->sum)
		return err_set(e, ERR_CORRUPT,
			       "a snapshot chunk was damaged in transit (file %llu, offset %llu)",
			       (unsigned long long)chunk->file, (unsigned long long)chunk->offset);
	to->len += n;
	return 0;
}
