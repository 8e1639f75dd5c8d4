#include "console/data/sql/query.h"

#include "console/cli/cli.h"
#include "console/cluster/reach.h"

static json_t *value_json(const struct value *v)
{
	switch (v->type) {
	case VALUE_INT:
		return json_integer(v->i);
	case VALUE_REAL:
		return json_real(v->r);
	case VALUE_TEXT:
		return json_stringn((const char *)v->s.p, v->s.n);
	default:
		return json_null();
	}
}

static json_t *rows_json(const struct sql_answer *a)
{
	struct sql_result r;
	json_t *rows = json_array();
	char name[128];

	if (!sql_first_rows(a, &r))
		return rows;
	for (uint64_t i = 0; i < r.rows_n && rd_ok(&r.values); i++) {
		json_t *row = json_object();
		struct rd names = r.names;
		for (uint32_t k = 0; k < r.columns_n; k++) {
			struct value v = value_get(&r.values);
			rd_text(&names, name, sizeof name);
			rd_bytes(&names);
			json_object_set_new(row, name, value_json(&v));
		}
		json_array_append_new(rows, row);
	}
	return rows;
}

int query_run(struct cli *cli, const struct query *q, json_t **ret_rows, struct err *e)
{
	const struct client_statement statement = {slice_str(q->sql), q->params, q->params_n};
	const struct client_request r = {.mode = q->node ? SQL_READ : SQL_AUTO,
					 .node = q->node,
					 .timeout_ms = q->timeout_ms,
					 .max_rows = SQL_ALL_ROWS,
					 .statements = &statement,
					 .statements_n = 1};
	struct caller *caller;
	struct sql_answer a;
	struct buf body;

	if (cli_connect(cli)) {
		*e = cli->err;
		return e->code;
	}
	int rc = reach_check(cli, q->node, e);
	if (rc == 0)
		rc = caller_new(&caller, cli->client, e);
	if (rc)
		return rc;
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	rc = client_wait(caller, &r, &body, &a, e);
	if (rc == 0 && ret_rows)
		*ret_rows = rows_json(&a);
	buf_done(&body);
	caller_free(caller);
	return rc;
}
