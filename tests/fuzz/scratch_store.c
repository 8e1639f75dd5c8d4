#include "tests/fuzz/scratch_store.h"

#include "common/file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define NOW_US 1700000000000000

static char dir[PATH_MAX];

static void remove_files(void)
{
	file_remove_tree(dir);
}

struct store *scratch_store_open(const char *schema)
{
	const char *tmp = getenv("TMPDIR");
	const struct store_options o = {.dir = dir,
					.group = 1,
					.statements_max = 64,
					.sessions_max = 10,
					.rows_max = 1000,
					.answer_bytes_max = 8 << 20,
					.entry_bytes_max = 16 << 20,
					.first_schema = schema,
					.first_schema_ns = SCRATCH_NAMESPACE};
	struct store *s;

	snprintf(dir, sizeof dir, "%s/fuzz-store-XXXXXX", tmp ? tmp : "/tmp");
	if (!mkdtemp(dir) || atexit(remove_files) || store_open(&s, &o, NULL))
		abort();
	return s;
}

int scratch_store_run(struct store *s, struct store_request request, struct sql_request head,
		      const char *statement, const struct value *params, uint32_t params_n)
{
	struct store_request *r = &request;
	struct buf message, payload;
	struct sql_request sql;
	struct sql_writer w;

	buf_init(&message, SQL_REQUEST_BYTES_MAX);
	buf_init(&payload, 64 << 20);
	buf_init(&request.results, 8 << 20);
	sql_request_begin(&w, &message, &head, statement ? 1 : 0);
	if (statement)
		sql_request_add(&w, slice_str(statement), params, params_n);
	request.sql = &sql;
	if (!buf_ok(&message) || !sql_request_decode(buf_slice(&message), &sql) ||
	    store_execute(s, SCRATCH_NAMESPACE, &r, 1, NOW_US, &payload, NULL))
		abort();
	buf_done(&message);
	buf_done(&payload);
	buf_done(&request.results);
	buf_done(&request.script);
	return request.status;
}

void scratch_store_rewind(struct store *s)
{
	if (store_rewind(s, NULL))
		abort();
}
