#include "agent/store/sqlite/program.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/proto/wire.h"

#define COPY_BYTES_MAX (1u << 30)

enum { ADDRESS, OPCODE, P1, P2, P3, P4 }; /* the columns of EXPLAIN */

static void put_string(struct buf *b, const unsigned char *text)
{
	struct slice s = slice_str(text ? (const char *)text : "");

	wire_bytes(b, slice_of(s.p, s.n + 1));
}

static int copy_program(struct connection *c, const char *sql, struct buf *b, struct err *e)
{
	sqlite3_stmt *rows = NULL;
	int code = own_sql_prepare(c, &rows, e, "EXPLAIN %s", sql);

	while (code >= 0 && (code = own_sql_step(c, rows, e)) == 1) {
		const unsigned char *opcode = sqlite3_column_text(rows, OPCODE);
		b->failed |= !opcode;
		wire_varint(b, (uint32_t)sqlite3_column_int(rows, ADDRESS));
		put_string(b, opcode);
		wire_varint(b, (uint32_t)sqlite3_column_int(rows, P1));
		wire_varint(b, (uint32_t)sqlite3_column_int(rows, P2));
		put_string(b, sqlite3_column_text(rows, P4));
	}
	sqlite3_finalize(rows);
	return code || buf_ok(b) ? code
				 : err_set(e, ERR_NOMEM, "no memory for a statement's program");
}

int program_each(struct connection *c, const char *sql, program_visit *visit, void *ctx,
		 struct err *e)
{
	struct buf copy;

	buf_init(&copy, COPY_BYTES_MAX);
	int code = copy_program(c, sql, &copy, e);
	for (struct rd r = rd_of(buf_slice(&copy)); !code && rd_left(&r);) {
		struct instruction i;
		i.address = (int)rd_varint(&r);
		i.opcode = (const char *)rd_bytes(&r).p;
		i.p1 = (int)rd_varint(&r);
		i.p2 = (int)rd_varint(&r);
		i.p4 = (const char *)rd_bytes(&r).p;
		code = visit(ctx, &i, e);
	}
	buf_done(&copy);
	return code;
}
