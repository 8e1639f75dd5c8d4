#include "common/proto/correction.h"

void conflict_correction_put(struct buf *b, const struct conflict_correction *c)
{
	wire_varint(b, c->first_line);
	wire_varint(b, c->last_line);
	wire_bytes(b, c->table);
	wire_bytes(b, c->column);
	wire_u8(b, c->is_number);
	value_put(b, &c->value);
}

bool conflict_correction_next(struct rd *r, struct conflict_correction *ret_correction)
{
	struct conflict_correction c;

	if (!rd_left(r))
		return false;
	c.first_line = rd_varint(r);
	c.last_line = rd_varint(r);
	c.table = rd_bytes(r);
	c.column = rd_bytes(r);
	c.is_number = rd_u8(r);
	c.value = value_get(r);
	r->bad |= c.is_number && c.value.type != VALUE_TEXT;
	*ret_correction = c;
	return rd_ok(r);
}
