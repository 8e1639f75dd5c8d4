#include "common/proto/queued.h"

#include "common/json.h"
#include "common/mysql/table_change.h"
#include "common/proto/change.h"

#define HEAD_BYTES_MAX (1u << 20)

void queued_put(struct buf *b, const struct queued *t)
{
	uint32_t flags = t->flags & ~(uint32_t)QUEUED_TABLE_GRANTS;
	struct buf head;

	buf_init(&head, HEAD_BYTES_MAX);
	wire_varint(&head, t->number);
	wire_varint(&head, t->oldest);
	wire_varint(&head, t->time_us);
	wire_varint(&head, t->base_us);
	wire_varint(&head, t->base_index);
	wire_u64(&head, t->client);
	wire_varint(&head, t->sequence);
	wire_varint(&head, flags | (t->table_grants.n ? QUEUED_TABLE_GRANTS : 0u));
	wire_varint(&head, t->privileges);
	wire_bytes(&head, t->user);
	wire_bytes(&head, t->answer);
	if (t->table_grants.n)
		wire_bytes(&head, t->table_grants);

	wire_varint(b, head.len + t->changes.n);
	buf_append(b, head.data, head.len);
	buf_append(b, t->changes.p, t->changes.n);
	b->failed |= !buf_ok(&head);
	buf_done(&head);
}

bool queued_next(struct rd *r, struct queued *ret_queued)
{
	struct queued t;

	if (!rd_ok(r) || rd_left(r) == 0)
		return false;
	struct rd body = rd_of(rd_bytes(r));
	t.number = rd_varint(&body);
	t.oldest = rd_varint(&body);
	t.time_us = rd_varint(&body);
	t.base_us = rd_varint(&body);
	t.base_index = rd_varint(&body);
	t.client = rd_u64(&body);
	t.sequence = rd_varint(&body);
	t.flags = (uint32_t)rd_varint(&body);
	t.privileges = (uint32_t)rd_varint(&body);
	t.user = rd_bytes(&body);
	t.answer = rd_bytes(&body);
	t.table_grants = t.flags & QUEUED_TABLE_GRANTS ? rd_bytes(&body) : slice_str("");
	t.changes = rd_take(&body, rd_left(&body));
	r->bad |= !rd_ok(&body);
	if (rd_ok(r))
		*ret_queued = t;
	return rd_ok(r);
}

static bool take_heading(struct slice heading, struct row_change *change)
{
	struct rd r = rd_of(heading);

	change->heading = heading;
	change->table = rd_bytes(&r);
	change->columns_n = (uint32_t)rd_count(&r, 1);
	change->names = r;
	for (uint32_t i = 0; i < change->columns_n; i++)
		rd_bytes(&r);
	change->schema_us = rd_left(&r) ? rd_varint(&r) : 0;
	change->formats = r;
	for (uint32_t i = 0; i < change->columns_n && rd_left(&change->formats); i++)
		rd_varint(&r);
	change->marks = rd_take(&r, rd_left(&r) ? change->columns_n : 0);
	return rd_end(&r);
}

static struct rd take_row(struct rd *r, uint32_t columns_n)
{
	struct rd row = *r;

	for (uint32_t i = 0; i < columns_n; i++)
		value_get(r);
	return row;
}

bool row_change_next(struct rd *r, struct row_change *change)
{
	if (!rd_ok(r) || rd_left(r) == 0)
		return false;
	uint8_t operation = rd_u8(r);
	struct slice heading = rd_bytes(r);
	r->bad |= operation < ROW_INSERT || operation > ROW_DELETE ||
		  !(heading.n ? take_heading(heading, change) : change->heading.n > 0);
	if (!rd_ok(r))
		return false;
	change->operation = (enum row_operation)operation;
	change->before = take_row(r, operation == ROW_INSERT ? 0 : change->columns_n);
	change->after = take_row(r, operation == ROW_DELETE ? 0 : change->columns_n);
	return rd_ok(r);
}

const char *row_operation_name(enum row_operation operation)
{
	return operation == ROW_INSERT ? "insert" : operation == ROW_UPDATE ? "update" : "delete";
}

static bool is_repeated(const struct row_change *change, struct slice name)
{
	struct rd names = change->names;
	uint32_t n = 0;

	for (uint32_t i = 0; i < change->columns_n; i++)
		n += slice_eq(rd_bytes(&names), name);
	return n > 1;
}

/* The value of a dropped column must not be hidden by another column of that name. */
static void put_json_name(struct buf *b, const struct row_change *change, struct slice name,
			  uint64_t format)
{
	json_put_text(b, name);
	if (format != FORMAT_DROPPED || !is_repeated(change, name) || !buf_ok(b))
		return;
	buf_cut(b, b->len - 1);
	buf_put_text(b, " (dropped)\"");
}

void row_change_json_row(struct buf *b, const struct row_change *change, struct rd row)
{
	struct rd names = change->names, formats = change->formats;

	buf_put_text(b, "{");
	for (uint32_t i = 0; i < change->columns_n; i++) {
		struct value v = value_get(&row);
		buf_put_text(b, i ? "," : "");
		put_json_name(b, change, rd_bytes(&names), rd_varint(&formats));
		buf_put_text(b, ":");
		change_json_value(b, &v);
	}
	buf_put_text(b, "}");
}

void row_change_json(struct buf *b, const struct row_change *change)
{
	buf_put_text(b, "\"table\":");
	json_put_text(b, change->table);
	buf_printf(b, ",\"op\":\"%s\"", row_operation_name(change->operation));
	if (change->operation != ROW_INSERT) {
		buf_put_text(b, ",\"before\":");
		row_change_json_row(b, change, change->before);
	}
	if (change->operation != ROW_DELETE) {
		buf_put_text(b, ",\"after\":");
		row_change_json_row(b, change, change->after);
	}
}
