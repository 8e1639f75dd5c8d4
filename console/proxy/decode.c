#include "console/proxy/decode.h"

#define PROTOCOL_VERSION 10
#define SALT_FIRST_BYTES 8
#define KEEP_BYTES 1024

static uint32_t length_of(const uint8_t *header)
{
	return header[0] | (uint32_t)header[1] << 8 | (uint32_t)header[2] << 16;
}

int decode_packet(struct slice in, size_t payload_max, struct whole_packet *ret_packet)
{
	size_t at = 0, payload_n = 0;
	uint32_t length;

	do {
		if (in.n < at + DECODE_HEADER_BYTES)
			return 0;
		length = length_of(in.p + at);
		ret_packet->number = in.p[at + 3];
		payload_n += length;
		if (payload_n > payload_max)
			return ERR_LIMIT;
		at += DECODE_HEADER_BYTES + length;
	} while (length == PACKET_FRAME_MAX);
	if (in.n < at)
		return 0;
	ret_packet->frames = slice_of(in.p, at);
	ret_packet->payload = slice_of(in.p + DECODE_HEADER_BYTES, length_of(in.p));
	return 1;
}

bool decode_greeting(struct slice payload, struct greeting *ret_greeting)
{
	struct rd r = rd_of(payload);

	if (rd_u8(&r) != PROTOCOL_VERSION)
		return false;
	packet_get_terminated(&r); /* the server's version */
	rd_u32(&r);		   /* the connection id */
	struct slice first = rd_take(&r, SALT_FIRST_BYTES);
	rd_u8(&r);
	ret_greeting->capabilities_at = payload.n - rd_left(&r);
	rd_take(&r, 18); /* capabilities, character set, status, reserved bytes */
	struct slice second = rd_take(&r, PACKET_SALT_BYTES - SALT_FIRST_BYTES);
	if (!rd_ok(&r))
		return false;
	memcpy(ret_greeting->salt, first.p, first.n);
	memcpy(ret_greeting->salt + first.n, second.p, second.n);
	return true;
}

void decode_withhold_capabilities(uint8_t *capabilities)
{
	capabilities[0] &= (uint8_t)~CAN_COMPRESS;
	capabilities[1] &= (uint8_t) ~(CAN_SSL >> 8);
}

unsigned decode_error(struct slice payload, struct slice *ret_text)
{
	struct rd r = rd_of(payload);
	bool is_error = rd_u8(&r) == 0xff;
	unsigned number = rd_u16(&r);

	rd_take(&r, 6); /* '#' and the SQLSTATE */
	*ret_text = rd_take(&r, rd_left(&r));
	return is_error && rd_ok(&r) ? number : 0;
}

void splitter_init(struct splitter *s)
{
	*s = (struct splitter){0};
	buf_init(&s->message, RELAY_BYTES_MAX);
}

void splitter_done(struct splitter *s)
{
	buf_done(&s->message);
}

/* A frame's header and, for the first frame of a packet, what may be RELAY_MARK. */
static size_t head_size(const struct splitter *s)
{
	bool may_be_marked = s->head_n >= DECODE_HEADER_BYTES && !s->continued &&
			     length_of(s->head) >= RELAY_MARK_BYTES;

	return may_be_marked ? sizeof s->head : DECODE_HEADER_BYTES;
}

static bool begin_frame(struct splitter *s, struct slice *in, struct buf *packets)
{
	for (; s->head_n < head_size(s); *in = slice_from(*in, 1)) {
		if (in->n == 0)
			return false;
		s->head[s->head_n++] = in->p[0];
	}
	struct slice start = slice_from(slice_of(s->head, s->head_n), DECODE_HEADER_BYTES);
	if (!s->continued)
		s->in_message = slice_eq(start, slice_of(RELAY_MARK, RELAY_MARK_BYTES));
	if (s->in_message)
		buf_append(&s->message, start.p, start.n);
	else
		buf_append(packets, s->head, s->head_n);
	s->continued = length_of(s->head) == PACKET_FRAME_MAX;
	s->left = length_of(s->head) - (uint32_t)start.n;
	s->head_n = 0;
	s->in_frame = true;
	return true;
}

int splitter_feed(struct splitter *s, struct slice *in, struct buf *packets,
		  struct relay_message *ret_message)
{
	if (!s->in_message)
		buf_trim(&s->message, KEEP_BYTES);
	while (in->n && (s->in_frame || begin_frame(s, in, packets))) {
		struct buf *to = s->in_message ? &s->message : packets;
		uint32_t n = in->n < s->left ? (uint32_t)in->n : s->left;
		buf_append(to, in->p, n);
		if (!buf_ok(to))
			return ERR_NOMEM;
		*in = slice_from(*in, n);
		s->left -= n;
		s->in_frame = s->left > 0;
		if (s->in_message && !s->in_frame && !s->continued) {
			s->in_message = false;
			return relay_decode(buf_slice(to), ret_message) ? 1 : ERR_PROTOCOL;
		}
	}
	return 0;
}
