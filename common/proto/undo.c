#include "common/proto/undo.h"

void undo_change_put(struct buf *b, const struct undo_change *c)
{
	wire_u8(b, (uint8_t)c->verb);
	wire_bytes(b, c->table);
	wire_bytes(b, c->key);
	wire_bytes(b, c->cells);
	wire_bytes(b, c->timestamps);
}

bool undo_change_get(struct rd *r, struct undo_change *ret_change)
{
	ret_change->verb = rd_u8(r);
	ret_change->table = rd_bytes(r);
	ret_change->key = rd_bytes(r);
	ret_change->cells = rd_bytes(r);
	ret_change->timestamps = rd_bytes(r);
	return rd_ok(r) && ret_change->verb < UNDO_VERBS;
}

void undo_cells_put(struct buf *b, const struct undo_cell *cells, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		if (cells[i].known) {
			wire_varint(b, i);
			value_put(b, &cells[i].value);
		}
	}
}

bool undo_cells_add(struct slice encoded, struct undo_cell *cells, uint32_t n)
{
	struct rd r = rd_of(encoded);

	while (rd_ok(&r) && rd_left(&r)) {
		uint64_t column = rd_varint(&r);
		if (column >= n)
			return false;
		cells[column] = (struct undo_cell){.known = true, .value = value_get(&r)};
	}
	return rd_ok(&r);
}

bool undo_cells_get(struct slice encoded, struct undo_cell *cells, uint32_t n)
{
	memset(cells, 0, n * sizeof *cells);
	return undo_cells_add(encoded, cells, n);
}
