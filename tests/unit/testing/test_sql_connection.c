/* Requests, results and outcomes of a connection over HTTP. */
#include "console/client/sql_connection.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define SUCCESS(results) "{\"status\":\"success\",\"results\":[" results "]}"
#define FAILURE(code) "{\"error\":{\"code\":\"" code "\"}}"

static struct sql_connection connection;
static int server;

/* Connects to a server that announces `missing` more bytes than it sends. Status 0: it sends
 * nothing. */
static void start(unsigned status, const char *body, size_t missing)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	sql_connection_init(&connection, &(struct sql_connection_options){0});
	sql_connection_open_loopback(&connection, 0);
	connection.http.loopback = (struct loopback_http){.connected = true, .fd = fds[0]};
	server = fds[1];
	if (status)
		dprintf(server, "HTTP/1.1 %u X\r\nContent-Length: %zu\r\n\r\n%s", status,
			strlen(body) + missing, body);
	shutdown(server, SHUT_WR);
}

static void stop(void)
{
	sql_connection_done(&connection);
	close(server);
}

static int run(enum sql_mode mode, struct sql_answer *ret_answer)
{
	const struct client_statement statement = {.text = slice_str("S")};
	const struct client_request r = {
		.mode = mode, .timeout_ms = 60000, .statements = &statement, .statements_n = 1};

	return sql_connection_run(&connection, &r, ret_answer, &(struct err){0});
}

static void statements_become_one_string(void **state)
{
	const struct value first[] = {value_null(), value_int(INT64_MIN), value_real(1.5)};
	const struct value second[] = {value_real(INFINITY), value_text(slice_str("a\"b")),
				       value_blob(slice_of("\0\xff", 2))};
	const struct client_statement statements[] = {{slice_str("A \"x\""), first, 3},
						      {slice_str(""), NULL, 0},
						      {slice_str("\"B\"\n"), second, 3}};
	const struct client_request r = {
		.timeout_ms = 60000, .statements = statements, .statements_n = 3};
	static const char expected[] =
		"{\"namespace_id\":\"main\",\"sql\":\"A \\\"x\\\";;\\\"B\\\"\\n\",\"params\":"
		"[null,-9223372036854775808,1.5,null,\"a\\\"b\",{\"hex\":\"00ff\"}]}";
	struct sql_answer answer;
	struct err e = {0};
	char request[1000] = "";

	(void)state;
	start(200, SUCCESS(""), 0);
	for (size_t max = 1; max < strlen(expected); max++) {
		buf_done(&connection.request);
		buf_init(&connection.request, max);
		assert_int_equal(sql_connection_run(&connection, &r, &answer, &e), ERR_LIMIT);
	}
	buf_done(&connection.request);
	buf_init(&connection.request, 1000);
	assert_int_equal(sql_connection_run(&connection, &r, &answer, &e), 0);
	assert_true(read(server, request, sizeof request - 1) > 0);
	assert_string_equal(strstr(request, "\r\n\r\n") + 4, expected);
	stop();
}

static struct sql_result result_of_write(void)
{
	struct sql_answer answer;
	struct sql_result r;

	assert_int_equal(run(SQL_WRITE, &answer), 0);
	assert_true(sql_first_result(&answer, &r));
	return r;
}

static void results_keep_their_types(void **state)
{
	const struct value expected[] = {
		value_null(),	 value_int(-7), value_text(slice_str("12")),
		value_real(0.5), value_int(1),	value_blob(slice_of("\0\xff", 2))};
	const struct buf *b = &connection.results;
	struct buf encoded;

	(void)state;
	buf_init(&encoded, 1000);
	start(200, SUCCESS("{\"row_count\":3}"), 0);
	struct sql_result r = result_of_write();
	assert_int_equal(r.kind, SQL_DONE);
	assert_int_equal(r.changes, 3);
	stop();
	start(200,
	      SUCCESS("{\"schema\":[{},{},{}],\"truncated\":true,"
		      "\"rows\":[[null,-7,\"12\"],[0.5,true,{\"hex\":\"00ff\"}]]}"),
	      0);
	r = result_of_write();
	assert_true(r.kind == SQL_ROWS && r.columns_n == 3 && r.rows_n == 2 && r.truncated);
	for (size_t i = 0; i < 6; i++)
		value_put(&encoded, &expected[i]);
	assert_memory_equal(b->data + b->len - encoded.len, encoded.data, encoded.len);
	stop();
	buf_done(&encoded);
}

static void check_outcome(enum sql_mode mode, unsigned status, const char *body, size_t missing,
			  int expected, bool stays_connected)
{
	start(status, body, missing);
	assert_int_equal(run(mode, &(struct sql_answer){0}), expected);
	assert_int_equal(connection.http.loopback.connected, stays_connected);
	stop();
}

static void only_a_report_of_the_node_is_definite(void **state)
{
	(void)state;
	check_outcome(SQL_WRITE, 200, SUCCESS(""), 0, 0, true);
	check_outcome(SQL_WRITE, 503, FAILURE("TIMEOUT"), 0, ERR_TIMEOUT, true);
	check_outcome(SQL_WRITE, 413, FAILURE("LIMIT_EXCEEDED"), 0, ERR_LIMIT, true);
	check_outcome(SQL_WRITE, 500, FAILURE("INTERNAL_ERROR"), 0, ERR_REFUSED, true);
	check_outcome(SQL_WRITE, 503, FAILURE("UNKNOWN_OUTCOME"), 0, ERR_UNKNOWN_OUTCOME, true);
	check_outcome(SQL_WRITE, 503, FAILURE("NO_LEADER"), 1, ERR_UNKNOWN_OUTCOME, false);
	check_outcome(SQL_WRITE, 502, "Bad Gateway", 0, ERR_UNKNOWN_OUTCOME, false);
	check_outcome(SQL_WRITE, 200, "{}", 0, ERR_UNKNOWN_OUTCOME, false);
	check_outcome(SQL_WRITE, 0, "", 0, ERR_UNKNOWN_OUTCOME, false);
}

static void a_read_never_has_an_unknown_outcome(void **state)
{
	(void)state;
	check_outcome(SQL_READ, 502, "Bad Gateway", 0, ERR_PROTOCOL, false);
	check_outcome(SQL_READ, 0, "", 0, ERR_CLOSED, false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_become_one_string),
		cmocka_unit_test(results_keep_their_types),
		cmocka_unit_test(only_a_report_of_the_node_is_definite),
		cmocka_unit_test(a_read_never_has_an_unknown_outcome),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
