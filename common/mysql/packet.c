#include "common/mysql/packet.h"

#include <string.h>

void packet_in_init(struct packet_in *p, size_t payload_max)
{
	memset(p, 0, sizeof *p);
	buf_init(&p->payload, payload_max);
}

void packet_in_done(struct packet_in *p)
{
	buf_done(&p->payload);
}

/* The frame's header is complete: checks that this frame may come now. */
static int begin_frame(struct packet_in *p, int expected)
{
	uint32_t length = p->header[0] | (uint32_t)p->header[1] << 8 | (uint32_t)p->header[2] << 16;
	int wanted = p->follows ? (uint8_t)(p->number + 1) : expected;

	if (expected != PACKET_ANY_NUMBER && p->header[3] != wanted)
		return ERR_PROTOCOL;
	if (length > p->payload.max - p->payload.len)
		return ERR_LIMIT;
	p->number = p->header[3];
	p->left = length;
	p->follows = length == PACKET_FRAME_MAX;
	return 0;
}

int64_t packet_feed(struct packet_in *p, int expected, const uint8_t *data, size_t n,
		    bool *ret_complete)
{
	size_t at = 0;

	*ret_complete = false;
	for (;;) {
		if (p->header_n < sizeof p->header) {
			while (at < n && p->header_n < sizeof p->header)
				p->header[p->header_n++] = data[at++];
			if (p->header_n < sizeof p->header)
				return (int64_t)at;
			int rc = begin_frame(p, expected);
			if (rc)
				return rc;
		}
		size_t take = n - at < p->left ? n - at : p->left;
		buf_append(&p->payload, data + at, take);
		if (!buf_ok(&p->payload))
			return ERR_NOMEM;
		at += take;
		p->left -= (uint32_t)take;
		if (p->left)
			return (int64_t)at;
		p->header_n = 0;
		if (!p->follows) {
			*ret_complete = true;
			return (int64_t)at;
		}
	}
}

uint64_t packet_get_lenenc(struct rd *r)
{
	uint8_t first = rd_u8(r);

	switch (first) {
	case 0xfc:
		return rd_u16(r);
	case 0xfd: {
		uint32_t low = rd_u16(r);
		return low | (uint32_t)rd_u8(r) << 16;
	}
	case 0xfe:
		return rd_u64(r);
	case 0xfb:
	case 0xff:
		r->bad = true;
		return 0;
	default:
		return first;
	}
}

struct slice packet_get_string(struct rd *r)
{
	uint64_t n = packet_get_lenenc(r);

	if (n > rd_left(r)) {
		r->bad = true;
		return slice_of(NULL, 0);
	}
	return rd_take(r, (size_t)n);
}

struct slice packet_get_terminated(struct rd *r)
{
	const uint8_t *end = r->bad || !rd_left(r) ? NULL : memchr(r->p, 0, rd_left(r));

	if (!end) {
		r->bad = true;
		return slice_of(NULL, 0);
	}
	struct slice s = rd_take(r, (size_t)(end - r->p));
	rd_u8(r);
	return s;
}

/* The last string of a packet may lack its terminator. */
static struct slice last_text(struct rd *r)
{
	const uint8_t *end = rd_left(r) ? memchr(r->p, 0, rd_left(r)) : NULL;

	return end ? packet_get_terminated(r) : rd_take(r, rd_left(r));
}

static struct slice get_proof(struct rd *r, uint32_t capabilities)
{
	if (capabilities & CAN_LENENC_AUTH)
		return packet_get_string(r);
	if (capabilities & CAN_SECURE_CONNECTION)
		return rd_take(r, rd_u8(r));
	return packet_get_terminated(r);
}

bool packet_login_decode(struct slice in, struct packet_login *ret_login)
{
	struct rd r = rd_of(in);
	struct packet_login l = {.capabilities = rd_u32(&r)};

	if (!(l.capabilities & CAN_PROTOCOL_41))
		return false;
	l.packet_max = rd_u32(&r);
	l.charset = rd_u8(&r);
	rd_take(&r, 23);
	if (rd_ok(&r) && rd_left(&r) == 0 && (l.capabilities & CAN_SSL)) {
		l.wants_tls = true;
		*ret_login = l;
		return true;
	}
	l.user = packet_get_terminated(&r);
	l.proof = get_proof(&r, l.capabilities);
	if ((l.capabilities & CAN_CONNECT_WITH_DB) && rd_left(&r))
		l.database = last_text(&r);
	if ((l.capabilities & CAN_PLUGIN_AUTH) && rd_left(&r))
		l.plugin = last_text(&r);
	if (!rd_ok(&r))
		return false;
	*ret_login = l;
	return true;
}

bool packet_change_user_decode(struct slice in, uint32_t capabilities,
			       struct packet_login *ret_login)
{
	struct rd r = rd_of(in);
	struct packet_login l = {.capabilities = capabilities};

	l.user = packet_get_terminated(&r);
	l.proof = rd_take(&r, rd_u8(&r));
	l.database = packet_get_terminated(&r);
	if (rd_left(&r) >= 2)
		l.charset = (uint8_t)rd_u16(&r);
	if (rd_left(&r))
		l.plugin = last_text(&r);
	if (!rd_ok(&r))
		return false;
	*ret_login = l;
	return true;
}

static void packet_put_u24(struct buf *b, uint32_t v)
{
	wire_u16(b, (uint16_t)v);
	wire_u8(b, (uint8_t)(v >> 16));
}

void packet_put_lenenc(struct buf *b, uint64_t v)
{
	if (v < 0xfb) {
		wire_u8(b, (uint8_t)v);
	} else if (v <= UINT16_MAX) {
		wire_u8(b, 0xfc);
		wire_u16(b, (uint16_t)v);
	} else if (v <= PACKET_FRAME_MAX) {
		wire_u8(b, 0xfd);
		packet_put_u24(b, (uint32_t)v);
	} else {
		wire_u8(b, 0xfe);
		wire_u64(b, v);
	}
}

void packet_put_string(struct buf *b, struct slice s)
{
	packet_put_lenenc(b, s.n);
	buf_append(b, s.p, s.n);
}

void packet_begin(struct packet_out *o)
{
	o->start = o->b->len;
	wire_u32(o->b, 0);
}

static void put_header(uint8_t *at, uint32_t length, uint8_t number)
{
	at[0] = (uint8_t)length;
	at[1] = (uint8_t)(length >> 8);
	at[2] = (uint8_t)(length >> 16);
	at[3] = number;
}

void packet_end(struct packet_out *o)
{
	size_t at = o->start;

	if (!buf_ok(o->b))
		return;
	size_t length = o->b->len - at - 4;
	while (length >= PACKET_FRAME_MAX) {
		put_header(o->b->data + at, PACKET_FRAME_MAX, o->number++);
		at += 4 + PACKET_FRAME_MAX;
		length -= PACKET_FRAME_MAX;
		/* Reserves room for the next frame's header. */
		if (!buf_reserve(o->b, 4))
			return;
		memmove(o->b->data + at + 4, o->b->data + at, length);
		o->b->len += 4;
	}
	put_header(o->b->data + at, (uint32_t)length, o->number++);
}

void packet_greeting(struct packet_out *o, uint32_t connection, const char *version,
		     uint32_t capabilities, uint16_t status, const uint8_t *salt,
		     const char *plugin)
{
	static const uint8_t reserved[10];

	packet_begin(o);
	wire_u8(o->b, 10);
	buf_append(o->b, version, strlen(version) + 1);
	wire_u32(o->b, connection);
	buf_append(o->b, salt, 8);
	wire_u8(o->b, 0);
	wire_u16(o->b, (uint16_t)capabilities);
	wire_u8(o->b, CHARSET_UTF8MB4);
	wire_u16(o->b, status);
	wire_u16(o->b, (uint16_t)(capabilities >> 16));
	wire_u8(o->b, PACKET_SALT_BYTES + 1);
	buf_append(o->b, reserved, sizeof reserved);
	buf_append(o->b, salt + 8, PACKET_SALT_BYTES - 8);
	wire_u8(o->b, 0);
	buf_append(o->b, plugin, strlen(plugin) + 1);
	packet_end(o);
}

void packet_login_put(struct packet_out *o, const struct packet_login *l)
{
	static const uint8_t reserved[23];

	packet_begin(o);
	wire_u32(o->b, CAN_PROTOCOL_41 | CAN_SECURE_CONNECTION | (l->wants_tls ? CAN_SSL : 0));
	wire_u32(o->b, PACKET_FRAME_MAX);
	wire_u8(o->b, CHARSET_UTF8MB4);
	buf_append(o->b, reserved, sizeof reserved);
	if (!l->wants_tls) {
		buf_append(o->b, l->user.p, l->user.n);
		wire_u8(o->b, 0);
		packet_put_string(o->b, l->proof);
	}
	packet_end(o);
}

void packet_auth_switch(struct packet_out *o, const char *plugin, const uint8_t *salt)
{
	packet_begin(o);
	wire_u8(o->b, 0xfe);
	buf_append(o->b, plugin, strlen(plugin) + 1);
	buf_append(o->b, salt, PACKET_SALT_BYTES);
	wire_u8(o->b, 0);
	packet_end(o);
}

void packet_ok(struct packet_out *o, uint64_t affected, uint64_t last_id, uint16_t status,
	       uint16_t warnings, const char *info, struct slice changes)
{
	packet_begin(o);
	wire_u8(o->b, 0);
	packet_put_lenenc(o->b, affected);
	packet_put_lenenc(o->b, last_id);
	wire_u16(o->b, changes.n ? status | STATUS_STATE_CHANGED : status);
	wire_u16(o->b, warnings);
	if (info || changes.n)
		packet_put_string(o->b, slice_str(info ? info : ""));
	if (changes.n)
		packet_put_string(o->b, changes);
	packet_end(o);
}

void packet_eof(struct packet_out *o, uint16_t status, uint16_t warnings)
{
	packet_begin(o);
	wire_u8(o->b, 0xfe);
	if (o->deprecates_eof) {
		packet_put_lenenc(o->b, 0); /* affected rows */
		packet_put_lenenc(o->b, 0); /* last id */
		wire_u16(o->b, status);
		wire_u16(o->b, warnings);
	} else {
		wire_u16(o->b, warnings);
		wire_u16(o->b, status);
	}
	packet_end(o);
}

void packet_columns_end(struct packet_out *o, uint16_t status)
{
	if (!o->deprecates_eof)
		packet_eof(o, status, 0);
}

void packet_error(struct packet_out *o, unsigned number, const char *state, const char *text)
{
	packet_begin(o);
	wire_u8(o->b, 0xff);
	wire_u16(o->b, (uint16_t)number ? (uint16_t)number : 1105); /* 0 is for RELAY_MARK */
	wire_u8(o->b, '#');
	buf_append(o->b, state, 5);
	buf_append(o->b, text, strlen(text));
	packet_end(o);
}

void packet_column(struct packet_out *o, const struct packet_column *c, bool with_default)
{
	packet_begin(o);
	packet_put_string(o->b, slice_str("def"));
	packet_put_string(o->b, c->database);
	packet_put_string(o->b, c->table);
	packet_put_string(o->b, c->original_table);
	packet_put_string(o->b, c->name);
	packet_put_string(o->b, c->original);
	wire_u8(o->b, 12);
	wire_u16(o->b, c->charset);
	wire_u32(o->b, c->length);
	wire_u8(o->b, (uint8_t)c->type);
	wire_u16(o->b, c->flags);
	wire_u8(o->b, c->decimals);
	wire_u16(o->b, 0);
	if (with_default)
		wire_u8(o->b, 0xfb);
	packet_end(o);
}
