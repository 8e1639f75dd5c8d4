#include "common/proto/isolation.h"

#include <xxhash.h>

#define NO_CHANGES (-1) /* no statement's result has this count */

void isolation_context_put(struct buf *b, const struct isolation_context *c)
{
	wire_varint(b, c->snapshot);
	wire_varint(b, c->records);
	wire_varint(b, c->offset);
	wire_bytes(b, c->data);
}

bool isolation_context_get(const struct sql_request *q, struct isolation_context *ret_context)
{
	*ret_context = (struct isolation_context){.data = slice_str("")};
	if (!(q->flags & SQL_CONTEXT))
		return true;
	struct rd r = rd_of(q->context);
	ret_context->snapshot = rd_varint(&r);
	ret_context->records = rd_varint(&r);
	ret_context->offset = rd_varint(&r);
	ret_context->data = rd_bytes(&r);
	return rd_ok(&r);
}

uint64_t isolation_hash(struct slice results)
{
	return XXH3_64bits(results.p, results.n);
}

void isolation_read_put(struct buf *b, const struct isolation_read *r)
{
	wire_bytes(b, r->namespace);
	wire_varint(b, r->snapshot);
	wire_u64(b, r->results_hash);
	wire_u32(b, r->statements_n);
	wire_bytes(b, r->statements);
}

bool isolation_read_get(struct rd *rd, struct isolation_read *ret_read)
{
	ret_read->namespace = rd_bytes(rd);
	ret_read->snapshot = rd_varint(rd);
	ret_read->results_hash = rd_u64(rd);
	ret_read->statements_n = rd_u32(rd);
	ret_read->statements = rd_bytes(rd);
	return rd_ok(rd);
}

uint32_t isolation_rows_put(struct buf *results, const struct isolation_rows *r)
{
	const struct value values[] = {value_int((int64_t)r->records), value_blob(r->rows)};
	struct sql_rows_writer w;

	sql_result_done(results, NO_CHANGES, r->more);
	sql_rows_begin(&w, results, 2);
	sql_rows_column(&w, "records", "");
	sql_rows_column(&w, "rows", "");
	value_put(results, &values[0]);
	value_put(results, &values[1]);
	sql_rows_end(&w, 1, false);
	return 2;
}

bool isolation_rows_get(const struct sql_answer *a, struct isolation_rows *ret_rows)
{
	struct sql_result_cursor cursor;
	struct sql_result mark, row;

	sql_result_cursor_init(&cursor, a);
	if (a->status || a->results_n != 2 || sql_result_next(&cursor, &mark) != 1 ||
	    mark.kind != SQL_DONE || mark.changes != NO_CHANGES ||
	    sql_result_next(&cursor, &row) != 1 || row.kind != SQL_ROWS)
		return false;
	struct value records = value_get(&row.values), rows = value_get(&row.values);
	if (records.type != VALUE_INT || rows.type != VALUE_BLOB)
		return false;
	*ret_rows = (struct isolation_rows){rows.s, (uint64_t)records.i, mark.last_rowid != 0};
	return true;
}
