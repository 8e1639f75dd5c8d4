/* Rows as MongoDB documents, with libbson.
 *
 * Needs: mongodb */
#include "console/testing/load/drivers/document.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static const char schema_text[] =
	"version: 1\n"
	"tables:\n"
	"  - name: things\n"
	"    id: {type: uuid, generator: {type: uuid_v4}}\n"
	"    fields:\n"
	"      - {name: flag, type: bool}\n"
	"      - {name: small, type: int}\n"
	"      - {name: big, type: big_int}\n"
	"      - {name: real, type: double}\n"
	"      - {name: price, type: {type: decimal, precision: 8, scale: 2}}\n"
	"      - {name: at, type: timestamp_tz}\n"
	"      - {name: day, type: date}\n"
	"      - {name: raw, type: bytes}\n"
	"      - {name: text, type: text, nullable: true}\n"
	"      - {name: doc, type: json}\n"
	"      - {name: times, type: {type: array, element_type: timestamp_tz}}\n";

#define COLUMNS 12

static struct data_schema *schema;
static const struct data_table *table;
static struct cell cells[COLUMNS];

static int set_up(void **state)
{
	static const struct cell times[] = {{.kind = CELL_TIME, .i = -1000},
					    {.kind = CELL_TIME, .i = 1700000000123000}};
	struct err e;

	(void)state;
	if (mongo_library_load(&e) < 0 ||
	    schema_parse(&schema, slice_str(schema_text), "test", &e) < 0) {
		fprintf(stderr, "%s\n", e.text);
		return -1;
	}
	table = &schema->tables[0];
	cells[0] = (struct cell){.kind = CELL_UUID, .s = slice_str("0123456789abcdef")};
	cells[1] = (struct cell){.kind = CELL_BOOL, .i = 1};
	cells[2] = (struct cell){.kind = CELL_INT, .i = -7};
	cells[3] = (struct cell){.kind = CELL_INT, .i = INT64_MIN};
	cells[4] = (struct cell){.kind = CELL_REAL, .r = 0.1};
	cells[5] = (struct cell){.kind = CELL_DECIMAL, .i = -1230};
	cells[6] = (struct cell){.kind = CELL_TIME, .i = -1000};
	cells[7] = (struct cell){.kind = CELL_TIME, .i = 0};
	cells[8] = (struct cell){.kind = CELL_BYTES, .s = slice_of("\0\xff", 2)};
	cells[9] = (struct cell){.kind = CELL_NULL};
	cells[10] = (struct cell){.kind = CELL_JSON,
				  .s = slice_str("{\"a\":[1,-2.5,\"x\",true,null,{}],"
						 "\"b\":9007199254740993}")};
	cells[11] = (struct cell){.kind = CELL_LIST, .list = {times, 2}};
	return table->columns_n == COLUMNS ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	schema_free(schema);
	return 0;
}

static struct slice bytes_of(const struct mongo_document *d)
{
	return slice_of(mongo.document_data(d), d->len);
}

/* The first example of https://bsonspec.org/faq.html */
static void documents_are_as_the_specification_has_them(void **state)
{
	static const char wanted[] = "\x16\x00\x00\x00"
				     "\x02"
				     "hello\x00"
				     "\x06\x00\x00\x00"
				     "world\x00"
				     "\x00";
	struct mongo_document b;

	(void)state;
	mongo.document_init(&b);
	document_text(&b, "hello", "world");
	assert_int_equal(b.len, sizeof(wanted) - 1);
	assert_memory_equal(bytes_of(&b).p, wanted, b.len);
	mongo.document_destroy(&b);
}

static void rows_come_back(void **state)
{
	struct mongo_value id;
	struct parsed_row row;
	struct mongo_document b;

	(void)state;
	mongo.document_init(&b);
	document_row(&b, table, cells);
	assert_true(document_find(bytes_of(&b), "_id", &id));
	assert_int_equal(id.type, MONGO_BINARY);
	assert_int_equal(id.subtype, 4);
	assert_int_equal(parsed_row_init(&row, table, NULL), 0);
	document_parse(&row, bytes_of(&b));
	for (uint32_t i = 0; i < COLUMNS; i++) {
		if (row.cells[i].kind != cells[i].kind ||
		    !cell_equal(&table->columns[i].type, &row.cells[i], &cells[i]))
			fail_msg("column %s is not the same", table->columns[i].name);
	}
	parsed_row_done(&row);
	mongo.document_destroy(&b);
}

/* Whatever an answer holds, nothing beyond its end is read. */
static void damaged_documents_are_survived(void **state)
{
	struct parsed_row row;
	struct mongo_document b;

	(void)state;
	mongo.document_init(&b);
	document_row(&b, table, cells);
	assert_int_equal(parsed_row_init(&row, table, NULL), 0);
	for (size_t i = 0; i < b.len; i++) {
		uint8_t *copy = malloc(b.len); /* so that a sanitizer sees its end */
		assert_non_null(copy);
		memcpy(copy, bytes_of(&b).p, b.len);
		parsed_row_clear(&row);
		document_parse(&row, slice_of(copy + b.len - i, i));
		for (unsigned bit = 0; bit < 8; bit++) {
			copy[i] ^= (uint8_t)(1 << bit);
			parsed_row_clear(&row);
			document_parse(&row, slice_of(copy, b.len));
			copy[i] ^= (uint8_t)(1 << bit);
		}
		free(copy);
	}
	parsed_row_clear(&row);
	document_parse(&row, bytes_of(&b));
	assert_int_equal(row.cells[2].i, -7);
	parsed_row_done(&row);
	mongo.document_destroy(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(documents_are_as_the_specification_has_them),
		cmocka_unit_test(rows_come_back),
		cmocka_unit_test(damaged_documents_are_survived),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
