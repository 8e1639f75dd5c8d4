#include "agent/mysql/wire/compress.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#define HEAD_BYTES 7
#define FRAME_MAX 0xffffffu
#define PACK_BYTES (1u << 20)  /* of packets in a frame that is sent */
#define PACK_BYTES_LEAST 50    /* shorter ones are sent as they are, as MySQL does */
#define KEEP_FRAME_BYTES 65536 /* of memory between two frames */
#define SHORTER_MOST 1032      /* zlib's highest compression ratio */

struct compressed {
	struct buf frame, packets;
	size_t read;	   /* of the packets */
	struct buf frames; /* scratch for output; swapped with *out from pack until sent */
	uint8_t number;
	size_t packed; /* bytes of frames at the start of the output; packets may follow */
};

struct compressed *compressed_new(void)
{
	struct compressed *z = calloc(1, sizeof *z);

	if (!z)
		return NULL;
	buf_init(&z->frame, HEAD_BYTES + FRAME_MAX);
	buf_init(&z->packets, FRAME_MAX);
	buf_init(&z->frames, 0);
	return z;
}

void compressed_free(struct compressed *z)
{
	if (!z)
		return;
	buf_done(&z->frame);
	buf_done(&z->packets);
	buf_done(&z->frames);
	free(z);
}

static void empty(struct buf *b)
{
	size_t max = b->max;

	buf_clear(b);
	if (b->cap <= KEEP_FRAME_BYTES)
		return;
	buf_done(b);
	buf_init(b, max);
}

/* --- input --- */

static uint32_t u24(const uint8_t *p)
{
	return p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16;
}

size_t compressed_read(struct compressed *z, uint8_t *to, size_t size)
{
	size_t left = z->packets.len - z->read, n = left < size ? left : size;

	if (n)
		memcpy(to, z->packets.data + z->read, n);
	z->read += n;
	if (z->read == z->packets.len) {
		empty(&z->packets);
		z->read = 0;
	}
	return n;
}

size_t compressed_wants(const struct compressed *z)
{
	if (z->frame.len < HEAD_BYTES)
		return HEAD_BYTES - z->frame.len;
	return HEAD_BYTES + u24(z->frame.data) - z->frame.len;
}

bool compressed_add(struct compressed *z, const uint8_t *data, size_t n)
{
	buf_append(&z->frame, data, n);
	if (!buf_ok(&z->frame))
		return false;
	if (z->frame.len < HEAD_BYTES)
		return true;
	const uint8_t *head = z->frame.data, *body = head + HEAD_BYTES;
	uLong length = u24(head);
	uLongf before = u24(head + 4);
	/* Reject impossible sizes, and empty frames, with which a client could starve others. */
	if (length == 0 || before / SHORTER_MOST > length)
		return false;
	if (compressed_wants(z) > 0)
		return true;
	z->number = (uint8_t)(head[3] + 1);
	if (before) {
		uint8_t *room = buf_reserve(&z->packets, before);
		uLongf got = before;
		if (!room || uncompress(room, &got, body, length) != Z_OK || got != before)
			return false;
		z->packets.len += before;
	} else {
		buf_append(&z->packets, body, length);
	}
	empty(&z->frame);
	return buf_ok(&z->packets);
}

/* --- output --- */

uint8_t compressed_number(const struct compressed *z)
{
	return z->number;
}

static void put_head(struct compressed *z, uint8_t *head, size_t length, size_t before)
{
	for (unsigned i = 0; i < 3; i++) {
		head[i] = (uint8_t)(length >> 8 * i);
		head[4 + i] = (uint8_t)(before >> 8 * i);
	}
	head[3] = z->number++;
}

static void put_frame(struct compressed *z, struct buf *b, const uint8_t *data, size_t n)
{
	uLongf length = compressBound(n);
	uint8_t *room = buf_reserve(b, HEAD_BYTES + length);

	if (!room)
		return;
	if (n < PACK_BYTES_LEAST ||
	    compress2(room + HEAD_BYTES, &length, data, n, Z_BEST_SPEED) != Z_OK || length >= n) {
		memcpy(room + HEAD_BYTES, data, n);
		put_head(z, room, n, 0);
		b->len += HEAD_BYTES + n;
	} else {
		put_head(z, room, length, n);
		b->len += HEAD_BYTES + length;
	}
}

static void swap(struct buf *a, struct buf *b)
{
	struct buf was = *a;

	*a = *b;
	*b = was;
}

bool compressed_pack(struct compressed *z, struct buf *out)
{
	if (z->packed == out->len)
		return true;
	if (z->packed) { /* new packets follow frames that have not been sent yet */
		struct buf packets = z->frames;
		buf_clear(&packets);
		buf_append(&packets, out->data + z->packed, out->len - z->packed);
		buf_cut(out, z->packed);
		z->frames = *out;
		*out = packets;
	}
	z->frames.max = out->max + out->max / 8 + 2 * PACK_BYTES;
	z->frames.failed |= !buf_ok(out);
	for (size_t at = 0; at < out->len; at += PACK_BYTES)
		put_frame(z, &z->frames, out->data + at,
			  out->len - at < PACK_BYTES ? out->len - at : PACK_BYTES);
	swap(out, &z->frames);
	z->packed = out->len;
	return buf_ok(out);
}

void compressed_sent(struct compressed *z, struct buf *out)
{
	if (!z->packed)
		return;
	z->packed = 0;
	swap(out, &z->frames);
	buf_clear(out);
	empty(&z->frames);
}
