/* The values of a prepared CALL's OUT and INOUT parameters: one more result before its OK, with one
 * row, which a flag tells apart from the procedure's own results. */
#include "agent/mysql/routine/state.h"

static void put_column(const struct mysql_conn *c, uint32_t i, struct buf *names,
		       struct buf *values, struct plan *told)
{
	const struct frame *f = c->routines->top;
	const struct code_name *parameter = &f->code.names[i];
	struct value v = f->locals[i].value;
	char digits[DECIMAL_TEXT_MAX];

	if (parameter->type.base == MY_DECIMAL && v.type != VALUE_NULL)
		v = value_text(slice_of(digits, frame_digits(&parameter->type, v, digits)));
	value_put(values, &v);
	wire_bytes(names, parameter->name);
	wire_str(names, "");
	told->columns[told->columns_n++] =
		(struct plan_column){.name = parameter->name,
				     .original = parameter->name,
				     .table = f->name,
				     .original_table = f->name,
				     .database = slice_str(c->session.database),
				     .type = parameter->type};
}

/* false: no memory. */
static bool put_result(struct mysql_conn *c, struct sql_result *r, const struct plan *told)
{
	const struct charsets *sets = &c->session.charsets;
	uint16_t status = conn_status(c, true) | STATUS_OUT_PARAMS;
	struct buf converted;
	struct rows rows;
	struct err e;

	buf_init(&converted, 4 * (uint64_t)SQL_ANSWER_BYTES_MAX);
	if (sets->results)
		charset_write_rows(sets->results, r, &converted);
	bool good = buf_ok(&converted) && rows_init(&rows, r, told, true, &e) == 0;
	if (good) {
		rows.charsets = *sets;
		rows_put_head(&rows, &c->packets, status);
		rows_put(&rows, &c->packets, SIZE_MAX);
		packet_eof(&c->packets, status, 0);
		rows_done(&rows);
	}
	buf_done(&converted);
	return good;
}

bool routine_send_out(struct mysql_conn *c)
{
	struct frame *f = c->routines->top;
	struct buf names, values;
	uint32_t n = 0;

	for (uint32_t i = 0; i < f->code.params_n; i++)
		n += f->targets[i].sent;
	if (n == 0 || !(c->capabilities & CAN_PS_MULTI_RESULTS))
		return true;
	struct plan told = {.columns = ast_allocate(&f->memory, n * sizeof *told.columns)};
	buf_init(&names, SQL_ANSWER_BYTES_MAX);
	buf_init(&values, SQL_ANSWER_BYTES_MAX);
	for (uint32_t i = 0; i < f->code.params_n && told.columns; i++)
		if (f->targets[i].sent)
			put_column(c, i, &names, &values, &told);
	struct sql_result r = {.kind = SQL_ROWS,
			       .columns_n = n,
			       .names = rd_of(buf_slice(&names)),
			       .rows_n = 1,
			       .values = rd_of(buf_slice(&values))};
	bool good = told.columns && buf_ok(&names) && buf_ok(&values) && put_result(c, &r, &told);
	buf_done(&names);
	buf_done(&values);
	if (!buf_ok(&c->out)) {
		conn_drop(c); /* not even an error can be sent */
		return false;
	}
	if (!good)
		query_refuse(c, 1037, "HY001", "Out of memory for the values of OUT parameters");
	return good;
}
