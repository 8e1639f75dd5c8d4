/* The change feed's lines: each kind of value and change written and read back, filters, moments
 * and the end that --until names. */
#include "common/proto/record.h"
#include "console/data/feed/feed_line.h"
#include "console/data/feed/moment.h"
#include "console/data/feed/change.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define TIME_US UINT64_C(1769903999123456)

static struct buf payload;
static char *out;
static size_t out_n;

static const char *name_of(void *ctx, uint64_t id)
{
	(void)ctx;
	return id == 7 ? "shop" : NULL;
}

static void put(struct value v)
{
	value_put(&payload, &v);
}

static const struct value kinds[] = {
	{.type = VALUE_NULL},
	{.type = VALUE_INT, .i = INT64_MAX},
	{.type = VALUE_INT, .i = INT64_MIN},
	{.type = VALUE_INT, .i = 0},
	{.type = VALUE_REAL, .r = 0.1},
	{.type = VALUE_REAL, .r = -0.0},
	{.type = VALUE_REAL, .r = 5e-324},
	{.type = VALUE_REAL, .r = 1e300},
	{.type = VALUE_REAL, .r = 3},
	{.type = VALUE_REAL, .r = INFINITY},
	{.type = VALUE_REAL, .r = -INFINITY},
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"", 0}},
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"a\"\\\n\t\r\x01\x7f/\0z", 11}},
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80", 9}},
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"a\xff", 2}},
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"\xed\xa0\x80", 3}}, /* a surrogate */
	{.type = VALUE_TEXT, .s = {(const uint8_t *)"\xc0\x80", 2}},	 /* overlong */
	{.type = VALUE_BLOB, .s = {(const uint8_t *)"", 0}},
	{.type = VALUE_BLOB, .s = {(const uint8_t *)"\0\xff{}", 4}},
};
#define KINDS (sizeof kinds / sizeof kinds[0])

/* Table 0: t(id INTEGER PRIMARY KEY, c0, c1 …); table 1: p(a, b, v) by (b, a). */
static void begin_batch(void)
{
	char names[KINDS][8];
	const char *columns[KINDS];
	static const char *const pairs[] = {"a", "b", "v"};
	struct buf definition;

	for (size_t i = 0; i < KINDS; i++) {
		snprintf(names[i], sizeof names[i], "c%zu", i);
		columns[i] = names[i];
	}
	buf_init(&payload, 65536);
	buf_init(&definition, 4096);
	record_put_batch(&payload, 7, TIME_US);
	record_definition_put(&definition, "t", columns, KINDS, "id", NULL, 0);
	record_put_table(&payload, 0, buf_slice(&definition));
	buf_clear(&definition);
	record_definition_put(&definition, "p", pairs, 3, NULL, (uint32_t[]){1, 0}, 2);
	record_put_table(&payload, 1, buf_slice(&definition));
	buf_done(&definition);
}

static void end_transaction(void)
{
	record_put_end(&payload, slice_of("\0", 1));
}

static struct change_options options;

static void print(void)
{
	struct log_entry entry = {.index = 42, .term = 3, .kind = LOG_ENTRY_DATA};
	struct change_printer *p;
	struct err e = {0};

	free(out);
	entry.payload = buf_slice(&payload);
	options.out = open_memstream(&out, &out_n);
	options.form = PRINT_JSON;
	options.scope.group = 2;
	options.scope.name = name_of;
	assert_int_equal(change_printer_new(&p, &options, &e), 0);
	assert_int_equal(change_print(p, &entry, &e), 0);
	change_printer_free(p);
	fclose(options.out);
}

static size_t parse(struct feed_line *lines, size_t max)
{
	struct err e = {0};
	size_t n = 0;
	char *at = out;

	while (*at) {
		char *end = strchr(at, '\n');
		assert_non_null(end);
		assert_true(n < max);
		if (feed_line_parse(slice_of(at, (size_t)(end - at)), &lines[n], &e) != 0)
			fail_msg("%s: %.200s", e.text, at);
		n++;
		at = end + 1;
	}
	return n;
}

static void every_value_comes_back_as_it_was(void **state)
{
	struct feed_line lines[4];
	struct buf scratch;
	struct err e = {0};

	(void)state;
	begin_batch();
	record_put_begin(&payload, 0, 0xabc, 7);
	record_put_row(&payload, RECORD_INSERT, 0);
	wire_svarint(&payload, -9);
	for (size_t i = 0; i < KINDS; i++)
		put(kinds[i]);
	end_transaction();
	print();
	assert_int_equal(parse(lines, 4), 1);
	assert_int_equal(lines[0].op, FEED_INSERT);
	assert_int_equal(lines[0].seq, 42);
	assert_int_equal(lines[0].group, 2);
	assert_int_equal(lines[0].tx, 1);
	assert_int_equal(lines[0].n, 1);
	assert_true(lines[0].last);
	assert_true(lines[0].time_us == TIME_US);
	assert_string_equal(lines[0].namespace, "shop");
	assert_int_equal(lines[0].namespace_id, 7);
	assert_int_equal(json_object_size(lines[0].after), KINDS + 1);
	assert_int_equal(json_integer_value(json_object_get(lines[0].key, "id")), -9);
	buf_init(&scratch, 1000);
	for (size_t i = 0; i < KINDS; i++) {
		char name[8];
		struct value v;
		snprintf(name, sizeof name, "c%zu", i);
		assert_int_equal(
			feed_value(json_object_get(lines[0].after, name), &scratch, &v, &e), 0);
		if (!value_eq(&v, &kinds[i]))
			fail_msg("value %zu is another one: %s", i, out);
	}
	feed_line_done(&lines[0]);
	buf_done(&scratch);
	buf_done(&payload);
}

/* Two transactions with every kind of change. */
static void put_changes(void)
{
	struct value seq = value_int(99);

	begin_batch();
	record_put_begin(&payload, 0, 0, 0);
	record_put_text(&payload, slice_str("CREATE TABLE \"x\"(y)"));
	record_put_row(&payload, RECORD_UPDATE | RECORD_MOVED, 0);
	wire_svarint(&payload, 1);
	wire_svarint(&payload, -5);
	wire_u8(&payload, 2);
	for (size_t i = 1; i < (KINDS + 7) / 8; i++)
		wire_u8(&payload, 0);
	put(value_int(30));
	record_put_row(&payload, RECORD_DELETE, 0);
	wire_svarint(&payload, -5);
	record_put_sequence(&payload, slice_str("t"), &seq);
	end_transaction();
	record_put_begin(&payload, 1000, 0, 0);
	record_put_row(&payload, RECORD_INSERT, 1);
	put(value_int(1));
	put(value_text(slice_str("two")));
	put(value_null());
	record_put_row(&payload, RECORD_UPDATE, 1);
	put(value_text(slice_str("two")));
	put(value_int(1));
	wire_u8(&payload, 5);
	put(value_int(10));
	put(value_real(2));
	record_put_row(&payload, RECORD_DELETE, 1);
	put(value_text(slice_str("two")));
	put(value_int(10));
	record_put_sequence(&payload, slice_str("t"), NULL);
	end_transaction();
}

static bool is_json(const json_t *have, const char *want)
{
	json_t *other = json_loads(want, JSON_DECODE_ANY, NULL);
	bool same = json_equal((json_t *)have, other);

	json_decref(other);
	return same;
}

static void every_change_is_told(void **state)
{
	struct feed_line l[10];

	(void)state;
	put_changes();
	print();
	assert_int_equal(parse(l, 10), 8);
	static const enum feed_op ops[] = {FEED_DDL,	FEED_UPDATE, FEED_DELETE, FEED_SEQUENCE,
					   FEED_INSERT, FEED_UPDATE, FEED_DELETE, FEED_SEQUENCE};
	for (size_t i = 0; i < 8; i++) {
		assert_int_equal(l[i].op, ops[i]);
		assert_int_equal(l[i].n, i + 1);
		assert_int_equal(l[i].tx, i < 4 ? 1 : 2);
		assert_int_equal(l[i].last, i == 3 || i == 7);
		assert_true(l[i].time_us == TIME_US + (i < 4 ? 0 : 1000));
	}
	assert_true(slice_eq(l[0].sql, slice_str("CREATE TABLE \"x\"(y)")));
	assert_true(is_json(l[1].key, "{\"id\":1}"));
	assert_true(is_json(l[1].after, "{\"id\":-5,\"c1\":30}"));
	assert_true(is_json(json_object_get(l[1].document, "before"), "{\"id\":1}"));
	assert_true(is_json(json_object_get(l[1].document, "values"), "{\"c1\":30}"));
	assert_true(is_json(l[2].after, "null"));
	assert_true(is_json(l[3].after, "{\"seq\":99}"));
	assert_true(is_json(l[4].after, "{\"a\":1,\"b\":\"two\",\"v\":null}"));
	assert_true(is_json(json_object_get(l[4].document, "before"), "null"));
	assert_true(is_json(l[5].key, "{\"a\":1,\"b\":\"two\"}"));
	assert_true(is_json(l[5].after, "{\"a\":10,\"v\":2.0}"));
	assert_true(is_json(l[6].key, "{\"a\":10,\"b\":\"two\"}"));
	assert_true(is_json(l[7].after, "null"));
	for (size_t i = 0; i < 8; i++)
		feed_line_done(&l[i]);
	buf_done(&payload);
}

static void a_filter_keeps_numbers_and_moves_the_last(void **state)
{
	struct feed_line l[10];

	(void)state;
	put_changes();
	options.scope.table = "P";
	print();
	assert_int_equal(parse(l, 10), 4); /* the definition, and three rows */
	assert_int_equal(l[0].n, 1);
	assert_true(l[0].last);
	assert_int_equal(l[1].n, 5);
	assert_false(l[2].last);
	assert_int_equal(l[3].n, 7);
	assert_true(l[3].last);
	for (size_t i = 0; i < 4; i++)
		feed_line_done(&l[i]);
	options.scope.table = NULL;
	options.scope.namespace = "other";
	print();
	assert_int_equal(out_n, 0);
	options.scope.namespace = "SHOP";
	print();
	assert_int_not_equal(out_n, 0);
	options.scope.namespace = NULL;
	options.scope.namespace_id = 8;
	print();
	assert_int_equal(out_n, 0);
	options.scope.namespace_id = 0;
	buf_done(&payload);
}

static void a_wrong_line_is_told(void **state)
{
	static const char *const wrong[] = {
		"",
		"{\"seq\":1,\"op\":\"insert\"",
		"[]",
		"{\"seq\":1}",
		"{\"seq\":1,\"op\":\"insert\",\"table\":\"t\",\"key\":{\"id\":1},\"after\":{\"id\":"
		"1}}",
		"{\"seq\":1,\"tx\":1,\"n\":1,\"op\":\"insert\",\"key\":{\"id\":1},\"after\":{"
		"\"id\":1}}",
		"{\"seq\":1,\"tx\":1,\"n\":1,\"op\":\"insert\",\"table\":\"t\",\"after\":{\"id\":1}"
		"}",
		"{\"seq\":1,\"tx\":1,\"n\":1,\"op\":\"update\",\"table\":\"t\",\"key\":{\"id\":1}}",
		"{\"seq\":1,\"tx\":1,\"n\":1,\"op\":\"ddl\"}",
		"{\"seq\":1,\"tx\":1,\"n\":1,\"op\":\"ddl\",\"sql\":\"x\",\"time\":\"soon\"}",
	};
	static const char *const values[] = {
		"{}", "{\"hex\":\"0\"}", "{\"hex\":\"0g\"}", "{\"real\":\"NaN\"}", "[1]", "true"};
	struct feed_line l;
	struct buf scratch;
	struct value v;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(feed_line_parse(slice_str(wrong[i]), &l, &e), ERR_INVALID);
	buf_init(&scratch, 100);
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		json_t *json = json_loads(values[i], JSON_DECODE_ANY, NULL);
		assert_int_equal(feed_value(json, &scratch, &v, &e), ERR_INVALID);
		json_decref(json);
	}
	buf_done(&scratch);
	/* What a later version adds is passed over. */
	const char *later = "{\"seq\":9,\"op\":\"novelty\",\"what\":[]}";
	assert_int_equal(feed_line_parse(slice_str(later), &l, &e), 0);
	assert_int_equal(l.op, FEED_OTHER);
	feed_line_done(&l);
}

static void moments_are_read_in_every_form(void **state)
{
	static const struct {
		const char *text;
		uint64_t us;
	} sound[] = {
		{"2026-01-31T23:59:59.123456Z", TIME_US},
		{"2026-02-01T00:59:59.123456+01:00", TIME_US},
		{"2026-01-31 23:59:59.123456", TIME_US},
		{"2026-01-31t23:59:59.123456789z", TIME_US},
		{"2026-01-31T20:29:59.123456-03:30", TIME_US},
		{"2026-01-31 23:59:59", TIME_US - 123456},
		{"2026-01-31 23:59", TIME_US - 59123456},
		{"2026-02-01", TIME_US - 123456 + 1000000},
		{"2026-01-31 23:59:59.123456 UTC", TIME_US},
		{"2026-02-01 00:59:59.123456+01", TIME_US},
		{"2026-01-31 18:29:59.123456 -0530", TIME_US},
		{"2024-02-29", UINT64_C(1709164800000000)},
		{"2016-12-31T23:59:60Z", UINT64_C(1483228800000000)},
	};
	static const char *const wrong[] = {"",
					    "now",
					    "2026-02-29",
					    "2026-13-01",
					    "2026-01-31T24:00:00Z",
					    "2026-01-31T23:59:59.Z",
					    "2026-01-31T23:59:59 CET",
					    "2026-01-31T",
					    "2026-1-31",
					    "2026-01-31T23:59:59+010",
					    "2026-01-31T23:59:59+01:",
					    "1969-12-31"};
	char text[CLOCK_TEXT_BYTES];
	struct err e;
	uint64_t us;

	(void)state;
	for (size_t i = 0; i < sizeof sound / sizeof sound[0]; i++) {
		us = 0;
		assert_int_equal(moment_parse(sound[i].text, &us, &e), 0);
		if (us != sound[i].us)
			fail_msg("%s", sound[i].text);
	}
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(moment_parse(wrong[i], &us, &e), ERR_INVALID);
	clock_format_us(TIME_US, text);
	assert_string_equal(text, "2026-01-31T23:59:59.123456Z");
}

static void until_names_an_entry_or_a_moment(void **state)
{
	struct until u;
	struct err e;

	(void)state;
	assert_int_equal(until_parse("1234", &u, &e), 0);
	assert_int_equal(u.seq, 1234);
	assert_int_equal(u.time_us, 0);
	assert_int_equal(until_parse("2026-01-31 23:59:59.123456", &u, &e), 0);
	assert_int_equal(u.seq, 0);
	assert_int_equal(u.time_us, TIME_US);
	assert_int_equal(until_parse("0", &u, &e), ERR_INVALID);
	assert_int_equal(until_parse("99999999999999999999", &u, &e), ERR_INVALID);
	assert_int_equal(until_parse("12x", &u, &e), ERR_INVALID);
	u = (struct until){0};
	assert_false(until_given(&u));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_value_comes_back_as_it_was),
		cmocka_unit_test(every_change_is_told),
		cmocka_unit_test(a_filter_keeps_numbers_and_moves_the_last),
		cmocka_unit_test(a_wrong_line_is_told),
		cmocka_unit_test(moments_are_read_in_every_form),
		cmocka_unit_test(until_names_an_entry_or_a_moment),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	free(out);
	return failed;
}
