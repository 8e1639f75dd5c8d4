/* Input over HTTP: JSON with statements and parameters, and the scanning of these statements. */
#include "agent/http/request.h"
#include "agent/sql/command.h"
#include "agent/sql/names.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

static bool is_namespace(void *ctx, struct slice name)
{
	(void)ctx;
	return name.n == 1;
}

static void look(struct slice sql)
{
	char namespace[SQL_NAMESPACE_MAX] = "";
	struct parsed_command c;
	struct buf out;

	buf_init(&out, 3 * sql.n + 64);
	command_parse(sql, &c, NULL);
	if (names_resolve(sql, is_namespace, NULL, true, namespace, &out, NULL) == 0 &&
	    out.len > 2 * sql.n + 64)
		abort();
	buf_done(&out);
}

static void encode(const struct http_request *r)
{
	struct sql_request head = {.namespace = slice_str(r->namespace)}, q;
	struct sql_cursor cursor;
	struct sql_statement s;
	struct buf b;

	buf_init(&b, SQL_REQUEST_BYTES_MAX);
	for (uint32_t at = 0, n; at < r->statements_n; at += n) {
		n = http_request_together(r, at);
		buf_clear(&b);
		http_request_encode(r, at, n, &head, &b);
		if (!buf_ok(&b))
			break;
		if (!sql_request_decode(buf_slice(&b), &q) || q.statements_n != n)
			abort();
		sql_cursor_init(&cursor, &q);
		while (sql_cursor_next(&cursor, &s) == 1)
			look(s.text);
	}
	buf_done(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_request r;

	if (http_request_decode(slice_of(data, size), &r, NULL) == 0) {
		encode(&r);
		http_request_done(&r);
	}
	look(slice_of(data, size));
	return 0;
}
