#include "agent/http/answer.h"
#include "agent/http/request.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void expect_refused(const char *json, const char *why)
{
	struct http_request r;
	struct err e = {0};

	assert_int_equal(http_request_decode(slice_str(json), &r, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, why));
}

static void what_is_no_request_is_refused_with_the_reason(void **state)
{
	(void)state;
	expect_refused("", "not JSON");
	expect_refused("[]", "the key sql");
	expect_refused("{\"sql\":1}", "the key sql");
	expect_refused("{\"sql\":\" ; -- x\"}", "no statement");
	expect_refused("{\"sql\":\"SELECT 1\",\"params\":{}}", "an array");
	expect_refused("{\"sql\":\"SELECT $1\",\"params\":[[1]]}", "a parameter must be");
	expect_refused("{\"sql\":\"SELECT $1\",\"params\":[{\"hex\":\"abc\"}]}", "two digits");
	expect_refused("{\"sql\":\"SELECT 1\",\"sql\":\"SELECT 2\"}", "not JSON");
	expect_refused("{\"sql\":[[[[[[[[[[[[1]]]]]]]]]]]]}", "nested too deeply");
}

static void parameters_arrive_as_they_are(void **state)
{
	const char *json = "{\"sql\":\"SELECT $5, $1\",\"params\":[9223372036854775807,null,true,"
			   "1.5,\"a\\u0000b\",{\"hex\":\"00fF\"}],\"namespace_id\":\"shop\"}";
	struct sql_request head = {.namespace = slice_str("shop")}, q;
	struct http_request r;
	struct sql_cursor cursor;
	struct sql_statement s;
	struct buf b;

	(void)state;
	assert_int_equal(http_request_decode(slice_str(json), &r, NULL), 0);
	assert_string_equal(r.namespace, "shop");
	assert_int_equal(r.values_n, 6);
	assert_int_equal(r.values[5].s.n, 2);
	assert_int_equal(r.values[5].s.p[1], 0xff);
	buf_init(&b, 1000);
	http_request_encode(&r, 0, 1, &head, &b);
	assert_true(sql_request_decode(buf_slice(&b), &q));
	sql_cursor_init(&cursor, &q);
	assert_int_equal(sql_cursor_next(&cursor, &s), 1);
	assert_int_equal(s.params_n, 2);
	struct value first = value_get(&s.params), second = value_get(&s.params);
	assert_true(slice_eq(first.s, slice_of("a\0b", 3)));
	assert_true(second.i == INT64_MAX);
	buf_done(&b);
	http_request_done(&r);
}

/* Decoded digits and their bytes need more room than the body has. */
static void hex_digits_may_have_escapes(void **state)
{
	struct http_request r;
	struct buf json;

	(void)state;
	buf_init(&json, 10000);
	buf_printf(&json,
		   "{\"sql\":\"SELECT ?, ?\",\"params\":[{\"hex\":\"\\u0030%02000d\\u0061\"},"
		   "{\"\\u0068ex\":\"ff\"}]}",
		   0);
	assert_int_equal(http_request_decode(buf_slice(&json), &r, NULL), 0);
	assert_int_equal(r.values[0].s.n, 1001);
	assert_int_equal(r.values[0].s.p[0], 0);
	assert_int_equal(r.values[0].s.p[1000], 0x0a);
	assert_int_equal(r.values[1].s.n, 1);
	assert_int_equal(r.values[1].s.p[0], 0xff);
	http_request_done(&r);
	buf_done(&json);
}

static void plain_statements_in_a_row_are_one_request(void **state)
{
	struct http_request r;

	(void)state;
	assert_int_equal(
		http_request_decode(slice_str("{\"sql\":\"INSERT INTO t VALUES(1); SELECT 1; SHOW "
					      "NAMESPACES; SELECT 2; SELECT 3\"}"),
				    &r, NULL),
		0);
	assert_int_equal(r.statements_n, 5);
	assert_int_equal(http_request_together(&r, 0), 2);
	assert_int_equal(http_request_together(&r, 2), 1);
	assert_int_equal(http_request_together(&r, 3), 2);
	http_request_done(&r);
}

static void every_value_has_its_form_in_json(void **state)
{
	static const char *const types[] = {"INTEGER",
					    "INT",
					    "BOOLEAN",
					    "REAL",
					    "TEXT",
					    "BLOB",
					    "",
					    "BIGINT UNSIGNED",
					    "DECIMAL TEXT(22,2)"};
	const struct value values[] = {value_int(INT64_MIN),
				       value_int(7),
				       value_int(1),
				       value_int(2),
				       value_text(slice_str("a\"\n\xff")),
				       value_blob(slice_of("\x01\xfe", 2)),
				       value_null(),
				       value_blob(slice_of("\x80\0\0\0\0\0\0\x01", 8)),
				       value_text(slice_str("-jjjjjjjjjjjjjjjjjjih.ej~"))};
	struct sql_answer a = {.results_n = 2};
	struct http_statement insert = {.verb = "INSERT", .writes = true};
	struct http_statement statements[] = {{.verb = "SELECT"}, insert};
	struct sql_rows_writer w;
	struct buf results, json;

	(void)state;
	buf_init(&results, 10000);
	buf_init(&json, 10000);
	sql_rows_begin(&w, &results, 9);
	for (int i = 0; i < 9; i++)
		sql_rows_column(&w, "c", types[i]);
	for (int i = 0; i < 9; i++)
		value_put(&results, &values[i]);
	sql_rows_end(&w, 1, false);
	sql_result_done(&results, 3, 9);
	a.results = buf_slice(&results);
	assert_true(http_answer_results(&json, &a, statements, 2));
	assert_non_null(strstr(buf_str(&json),
			       "[[\"-9223372036854775808\",7,true,2.0,\"a\\\"\\n\xef\xbf\xbd\","
			       "{\"hex\":\"01fe\"},null,\"9223372036854775809\",\"-12.50\"]]"));
	assert_non_null(strstr(buf_str(&json), "},{\"row_count\":3}"));
	buf_done(&results);
	buf_done(&json);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_request_is_refused_with_the_reason),
		cmocka_unit_test(parameters_arrive_as_they_are),
		cmocka_unit_test(hex_digits_may_have_escapes),
		cmocka_unit_test(plain_statements_in_a_row_are_one_request),
		cmocka_unit_test(every_value_has_its_form_in_json),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
