/* SQL for the tables of a load test, and values as PostgreSQL writes them. */
#include "console/testing/load/datagen/rows.h"
#include "console/testing/load/drivers/postgresql/postgresql_text.h"
#include "console/testing/load/drivers/sql_text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct data_schema *schema;
static struct buf b;

static const struct data_table *read_table(const char *yaml)
{
	struct err e = {0};

	schema_free(schema);
	schema = NULL;
	if (schema_parse(&schema, slice_str(yaml), "test.yaml", &e))
		fail_msg("%s", e.text);
	return &schema->tables[0];
}

static const struct data_table *with_column(const char *type)
{
	char yaml[500];

	snprintf(yaml, sizeof yaml,
		 "version: 1\ntables:\n  - name: t\n    id: {type: int, generator: {type: "
		 "sequential}}\n    fields:\n      - {name: c, type: %s}\n",
		 type);
	return read_table(yaml);
}

static void assert_type(const char *yaml, enum sql_dialect d, const char *want)
{
	const struct data_table *t = with_column(yaml);

	buf_clear(&b);
	sql_put_type(&b, d, t, 1, 0);
	assert_string_equal(buf_str(&b), want);
}

static void types_are_those_of_each_database(void **state)
{
	(void)state;
	assert_type("bool", SQL_OF_MYSQL, "TINYINT(1)");
	assert_type("{type: tiny_int, width: 4}", SQL_OF_MYSQL, "TINYINT(4)");
	assert_type("{type: decimal, precision: 12, scale: 3}", SQL_OF_MYSQL, "DECIMAL(12,3)");
	assert_type("{type: decimal, precision: 12, scale: 3}", SQL_OF_POSTGRESQL, "NUMERIC(12,3)");
	assert_type("{type: decimal, precision: 18, scale: 3}", SQL_OF_DROVER, "TEXT");
	assert_type("{type: var_char, length: 20}", SQL_OF_POSTGRESQL, "VARCHAR(20)");
	assert_type("{type: enum, values: [a, \"it's\", 'b\\c']}", SQL_OF_MYSQL,
		    "ENUM('a','it''s','b\\\\c')");
	assert_type("{type: set, values: [a, b]}", SQL_OF_POSTGRESQL, "TEXT[]");
	assert_type("{type: array, element_type: big_int}", SQL_OF_POSTGRESQL, "BIGINT[]");
	assert_type("{type: array, element_type: {type: array, element_type: int}}",
		    SQL_OF_POSTGRESQL, "JSONB");
	assert_type("{type: geometry, geometry_type: multi_polygon}", SQL_OF_POSTGRESQL,
		    "POLYGON[]");
	assert_type("{type: geometry, geometry_type: line_string}", SQL_OF_MYSQL, "LINESTRING");
	assert_type("{type: geometry, geometry_type: line_string}", SQL_OF_DROVER, "TEXT");
}

static void names_and_texts_are_quoted(void **state)
{
	(void)state;
	buf_clear(&b);
	sql_put_name(&b, SQL_OF_MYSQL, "a`b\"c\\d");
	sql_put_name(&b, SQL_OF_POSTGRESQL, "a`b\"c\\d");
	assert_string_equal(buf_str(&b), "`a``b\"c\\d`\"a`b\"\"c\\d\"");
	buf_clear(&b);
	sql_put_text(&b, SQL_OF_MYSQL, "it's\\");
	sql_put_text(&b, SQL_OF_POSTGRESQL, "it's\\");
	sql_put_text(&b, SQL_OF_POSTGRESQL, "it's");
	sql_put_text(&b, SQL_OF_DROVER, "it's\\");
	assert_string_equal(buf_str(&b), "'it''s\\\\'E'it''s\\\\''it''s''it''s\\'");
}

static void a_table_has_its_key_and_nulls(void **state)
{
	const struct data_table *t =
		read_table("tables:\n"
			   "  - name: order\n"
			   "    primary_key: code\n"
			   "    columns:\n"
			   "      - {name: code, data_type: text}\n"
			   "      - {name: n, data_type: int, nulls: 0.5}\n"
			   "      - {name: m, data_type: int, nullable: false}\n");

	(void)state;
	buf_clear(&b);
	sql_put_create(&b, SQL_OF_POSTGRESQL, t, 0);
	assert_string_equal(buf_str(&b),
			    "CREATE TABLE IF NOT EXISTS \"order\" (\"code\" TEXT PRIMARY KEY, "
			    "\"n\" INTEGER NULL, \"m\" INTEGER NOT NULL); COMMENT ON TABLE "
			    "\"order\" IS 'created by drover load'");
	buf_clear(&b);
	sql_put_create(&b, SQL_OF_MYSQL, t, SQL_KEY_LATER);
	assert_string_equal(buf_str(&b),
			    "CREATE TABLE IF NOT EXISTS `order` (`code` VARCHAR(255) NOT "
			    "NULL, `n` INT NULL, `m` INT NOT NULL) CHARACTER SET utf8mb4 COLLATE "
			    "utf8mb4_bin COMMENT 'created by drover load'");
}

static void assert_refused(const char *yaml, const char *why)
{
	const struct data_table *t = with_column(yaml);
	struct err e = {0};

	assert_int_not_equal(sql_check(SQL_OF_MYSQL, t, &e), 0);
	assert_non_null(strstr(e.text, "table 't', column 'c'"));
	if (!strstr(e.text, why))
		fail_msg("%s", e.text);
	assert_int_equal(sql_check(SQL_OF_POSTGRESQL, t, &e), 0);
}

static void what_mysql_cannot_hold_is_refused_at_once(void **state)
{
	struct err e = {0};

	(void)state;
	assert_refused("{type: char, length: 256}", "255");
	assert_refused("{type: var_char, length: 16384}", "16383");
	assert_int_equal(sql_check(SQL_OF_MYSQL, with_column("{type: char, length: 255}"), &e), 0);
	const struct data_table *t =
		read_table("tables:\n  - name: \"\xf0\x9f\x98\x80\"\n    columns:\n"
			   "      - {name: id, data_type: int, primary_key: true}\n");
	assert_int_equal(sql_check(SQL_OF_MYSQL, t, &e), ERR_INVALID);
	assert_int_equal(sql_check(SQL_OF_POSTGRESQL, t, &e), 0);
}

/* Writes a value as a field of COPY, reads it again, and compares. */
static void assert_field(const char *type, const char *value, const char *want)
{
	const struct data_type *column = &with_column(type)->columns[1].type;
	struct pool space = {0};
	struct buf scratch;
	struct cell c, again;
	struct err e = {0};

	buf_init(&scratch, 10000);
	if (cell_parse(column, slice_str(value), &space, &c, &e))
		fail_msg("%s", e.text);
	buf_clear(&b);
	postgresql_put_field(&b, &scratch, column, &c);
	assert_string_equal(buf_str(&b), want);
	size_t n = postgresql_unescape((char *)b.data, b.len);
	if (postgresql_parse(column, slice_of(b.data, n), &space, &again, &e))
		fail_msg("%s", e.text);
	assert_true(cell_equal(column, &c, &again));
	buf_done(&scratch);
	pool_done(&space);
}

static void postgresql_reads_what_it_was_sent(void **state)
{
	(void)state;
	assert_field("int", "-5", "-5");
	assert_field("text", "a\tb\\c\r\nd'\"", "a\\tb\\\\c\\r\\nd'\"");
	assert_field("text", "\\N", "\\\\N");
	assert_field("blob", "\\x00ff5c", "\\\\x00ff5c");
	assert_field("{type: array, element_type: int}", "[1,null,-3]", "{1,NULL,-3}");
	assert_field("{type: array, element_type: text}", "[\"a,b\",\"\",\"q\\\"\\\\\"]",
		     "{\"a,b\",\"\",\"q\\\\\"\\\\\\\\\"}");
	assert_field("{type: set, values: [a, b c]}", "a,b c", "{\"a\",\"b c\"}");
	assert_field("{type: geometry, geometry_type: point}",
		     "{\"type\":\"Point\",\"coordinates\":[1.5,-2]}", "(1.5,-2)");
	assert_field("{type: geometry, geometry_type: polygon}",
		     "{\"type\":\"Polygon\",\"coordinates\":[[[0,0],[0,1],[1,1],[0,0]]]}",
		     "((0,0),(0,1),(1,1),(0,0))");
	assert_field("{type: geometry, geometry_type: multi_line_string}",
		     "{\"type\":\"MultiLineString\",\"coordinates\":[[[0,0],[0,1]],[[5,6],[7,8]]]}",
		     "{\"[(0,0),(0,1)]\",\"[(5,6),(7,8)]\"}");
	assert_field("{type: geometry, geometry_type: geometry_collection}",
		     "{\"type\":\"GeometryCollection\",\"geometries\":[]}",
		     "{\"type\":\"GeometryCollection\",\"geometries\":[]}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(types_are_those_of_each_database),
		cmocka_unit_test(names_and_texts_are_quoted),
		cmocka_unit_test(a_table_has_its_key_and_nulls),
		cmocka_unit_test(what_mysql_cannot_hold_is_refused_at_once),
		cmocka_unit_test(postgresql_reads_what_it_was_sent),
	};

	buf_init(&b, 100000);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	buf_done(&b);
	schema_free(schema);
	return failed;
}
