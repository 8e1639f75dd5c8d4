#include "common/proto/origin.h"

#include "common/mysql/temporary.h"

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

void origin_put_legacy(struct slice encoded, struct buf *b)
{
	wire_u8(b, RECORD_TEXT);
	wire_varint(b, strlen(OPENING "`") + 2 * encoded.n);
	buf_put_text(b, OPENING);
	buf_put_hex(b, encoded);
	buf_put_text(b, "`");
}

static bool read_legacy(struct slice text, struct buf *space)
{
	if (!slice_take(&text, OPENING))
		return false;
	buf_clear(space);
	for (size_t i = 0; i + 2 < text.n; i += 2) {
		int high = hex_digit(text.p[i]), low = hex_digit(text.p[i + 1]);
		if (high < 0 || low < 0)
			return false;
		wire_u8(space, (uint8_t)(high << 4 | low));
	}
	return buf_ok(space);
}

bool origin_read(const struct record *record, struct buf *space, struct origin *ret_origin)
{
	bool legacy = record->kind == RECORD_TEXT && read_legacy(record->text, space);
	struct rd r = rd_of(legacy ? buf_slice(space) : record->text);
	struct origin o;

	if (!legacy && record->kind != RECORD_ORIGIN)
		return false;
	o.flags = rd_varint(&r);
	o.time_us = rd_varint(&r);
	o.sql = rd_bytes(&r);
	o.sql_mode = rd_bytes(&r);
	o.time_zone = rd_bytes(&r);
	o.collation = rd_bytes(&r);
	if (rd_ok(&r))
		*ret_origin = o;
	return rd_ok(&r);
}
