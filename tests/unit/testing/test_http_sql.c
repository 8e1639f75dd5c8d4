/* Requests and responses of the SQL API, and the outcomes that the checker derives from them. */
#include "console/client/http_sql.h"
#include "console/testing/check/http_writer.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

static void statements_become_one_string(void **state)
{
	const struct value first[] = {value_null(), value_int(INT64_MIN), value_real(1.5)};
	const struct value second[] = {value_real(INFINITY), value_text(slice_str("a\"b")),
				       value_blob(slice_of("\0\xff", 2))};
	const struct client_statement statements[] = {{slice_str("A \"x\""), first, 3},
						      {slice_str(""), NULL, 0},
						      {slice_str("\"B\"\n"), second, 3}};
	const struct client_request r = {.statements = statements, .statements_n = 3};
	static const char expected[] =
		"{\"namespace_id\":\"main\",\"sql\":\"A \\\"x\\\";;\\\"B\\\"\\n\",\"params\":"
		"[null,-9223372036854775808,1.5,null,\"a\\\"b\",{\"hex\":\"00ff\"}]}";
	struct buf b;

	(void)state;
	for (size_t max = 1; max < strlen(expected); max++) {
		buf_init(&b, max);
		http_sql_put_request(&b, &r);
		assert_false(buf_ok(&b));
		buf_done(&b);
	}
	buf_init(&b, 1000);
	http_sql_put_request(&b, &r);
	assert_string_equal(buf_str(&b), expected);
	buf_done(&b);
}

static struct sql_result result_of(struct buf *b, const char *response, enum sql_mode mode)
{
	json_t *body = json_loads(response, 0, NULL);
	struct sql_result r;

	buf_clear(b);
	http_sql_put_result(b, body, mode, NULL);
	json_decref(body);
	assert_true(sql_first_result(&(struct sql_answer){.results_n = 1, .results = buf_slice(b)},
				     &r));
	return r;
}

static void results_keep_their_types(void **state)
{
	const struct value expected[] = {
		value_null(),	 value_int(-7), value_text(slice_str("12")),
		value_real(0.5), value_int(1),	value_blob(slice_of("\0\xff", 2))};
	struct buf b, encoded;

	(void)state;
	buf_init(&b, 1000);
	buf_init(&encoded, 1000);
	struct sql_result r = result_of(&b, "{\"results\":[{\"row_count\":3}]}", SQL_WRITE);
	assert_int_equal(r.kind, SQL_DONE);
	assert_int_equal(r.changes, 3);
	r = result_of(&b,
		      "{\"results\":[{\"schema\":[{},{},{}],\"truncated\":true,"
		      "\"rows\":[[null,-7,\"12\"],[0.5,true,{\"hex\":\"00ff\"}]]}]}",
		      SQL_WRITE);
	assert_true(r.kind == SQL_ROWS && r.columns_n == 3 && r.rows_n == 2 && r.truncated);
	for (size_t i = 0; i < 6; i++)
		value_put(&encoded, &expected[i]);
	assert_memory_equal(b.data + b.len - encoded.len, encoded.data, encoded.len);
	buf_done(&b);
	buf_done(&encoded);
}

/* The server announces `missing` more bytes than it sends. Status 0: it sends nothing. */
static void check_outcome(unsigned status, const char *body, size_t missing, int expected,
			  bool stays_connected)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	struct http_writer w = {.connected = true, .fd = fds[0]};
	if (status)
		dprintf(fds[1], "HTTP/1.1 %u X\r\nContent-Length: %zu\r\n\r\n%s", status,
			strlen(body) + missing, body);
	shutdown(fds[1], SHUT_WR);
	assert_int_equal(http_writer_run(&w, "DELETE FROM t", 60000), expected);
	assert_int_equal(w.connected, stays_connected);
	http_writer_disconnect(&w);
	close(fds[1]);
}

#define FAILURE(code) "{\"error\":{\"code\":\"" code "\"}}"

static void only_a_report_of_the_node_is_definite(void **state)
{
	(void)state;
	check_outcome(200, "{\"status\":\"success\"}", 0, 0, true);
	check_outcome(503, FAILURE("TIMEOUT"), 0, ERR_TIMEOUT, true);
	check_outcome(413, FAILURE("LIMIT_EXCEEDED"), 0, ERR_LIMIT, true);
	check_outcome(500, FAILURE("INTERNAL_ERROR"), 0, ERR_REFUSED, true);
	check_outcome(503, FAILURE("UNKNOWN_OUTCOME"), 0, ERR_UNKNOWN_OUTCOME, true);
	check_outcome(503, FAILURE("NO_LEADER"), 1, ERR_UNKNOWN_OUTCOME, false);
	check_outcome(502, "Bad Gateway", 0, ERR_UNKNOWN_OUTCOME, false);
	check_outcome(0, "", 0, ERR_UNKNOWN_OUTCOME, false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_become_one_string),
		cmocka_unit_test(results_keep_their_types),
		cmocka_unit_test(only_a_report_of_the_node_is_definite),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
