#include "common/proto/origin.h"

#include "common/mysql/temporary.h"
#include "common/proto/wire.h"

#define OPENING "DROP VIEW IF EXISTS `" TEMPORARY_PREFIX "origin "

void origin_encode(const struct origin *o, struct buf *b)
{
	wire_varint(b, o->flags);
	wire_varint(b, o->time_us);
	wire_bytes(b, o->sql);
	wire_bytes(b, o->sql_mode);
	wire_bytes(b, o->time_zone);
	wire_bytes(b, o->collation);
}

void origin_put_text(struct slice encoded, struct buf *b)
{
	buf_put_text(b, OPENING);
	buf_put_hex(b, encoded);
	buf_put_text(b, "`");
}

bool origin_read_text(struct slice text, struct buf *space, struct origin *ret_origin)
{
	struct origin o;

	if (!slice_begins(text, OPENING))
		return false;
	buf_clear(space);
	for (size_t i = sizeof OPENING - 1; i + 2 < text.n; i += 2) {
		int high = hex_digit(text.p[i]), low = hex_digit(text.p[i + 1]);
		if (high < 0 || low < 0)
			return false;
		wire_u8(space, (uint8_t)(high << 4 | low));
	}
	struct rd r = rd_of(buf_slice(space));
	o.flags = rd_varint(&r);
	o.time_us = rd_varint(&r);
	o.sql = rd_bytes(&r);
	o.sql_mode = rd_bytes(&r);
	o.time_zone = rd_bytes(&r);
	o.collation = rd_bytes(&r);
	if (!buf_ok(space) || !rd_ok(&r))
		return false;
	*ret_origin = o;
	return true;
}
