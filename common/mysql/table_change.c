#include "common/mysql/table_change.h"

#include "common/sqlite/column.h"

static_assert(MY_BIT == 7 && MY_GEOMETRY == 31, "stored formats include enum my_base");

enum { RENUMBERS = 1, HAS_GENERATED = 2 };

uint32_t column_format_of(struct my_type t)
{
	uint32_t scale = t.base == MY_DECIMAL || my_type_moment(t) ? t.scale : 0;

	if (t.base <= MY_BIGINT)
		return FORMAT_SQLITE + AFFINITY_INTEGER;
	if (t.base >= MY_CHAR && t.base <= MY_SET)
		return FORMAT_SQLITE + AFFINITY_TEXT;
	if (t.base >= MY_VARBINARY && t.base <= MY_LONGBLOB)
		return FORMAT_SQLITE + AFFINITY_BLOB;
	uint32_t length = my_type_keyed(t) || t.base == MY_BINARY ? t.length : 0;
	return FORMAT_MYSQL + t.base + (scale << 8) + (length << 16);
}

void table_change_begin(struct buf *b, const struct table_change *t)
{
	wire_u8(b, (t->renumbers ? RENUMBERS : 0) | (t->generated.n ? HAS_GENERATED : 0));
	wire_bytes(b, t->new_name);
	if (t->generated.n)
		wire_bytes(b, t->generated);
}

void column_change_put(struct buf *b, const struct column_change *c)
{
	wire_bytes(b, c->from);
	wire_bytes(b, c->to);
	wire_varint(b, c->from_format);
	wire_varint(b, c->to_format);
	wire_bytes(b, c->query);
	wire_bytes(b, c->inputs);
}

struct table_change table_change_of(struct slice encoded)
{
	struct table_change t = {.columns = rd_of(encoded)};
	uint8_t flags = rd_u8(&t.columns);

	t.renumbers = flags & RENUMBERS;
	t.new_name = rd_bytes(&t.columns);
	if (flags & HAS_GENERATED)
		t.generated = rd_bytes(&t.columns);
	return t;
}

bool column_change_next(struct rd *columns, struct column_change *ret_column)
{
	if (!rd_ok(columns) || !rd_left(columns))
		return false;
	ret_column->from = rd_bytes(columns);
	ret_column->to = rd_bytes(columns);
	ret_column->from_format = (uint32_t)rd_varint(columns);
	ret_column->to_format = (uint32_t)rd_varint(columns);
	ret_column->query = rd_bytes(columns);
	ret_column->inputs = rd_bytes(columns);
	return rd_ok(columns);
}
