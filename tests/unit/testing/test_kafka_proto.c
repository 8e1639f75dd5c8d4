/* The Protocol Buffers messages that drover load writes to Kafka, compared with what protoc reads.
 * Needs: protoc */
#include "console/testing/load/drivers/kafka_proto.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

static const char schema_text[] =
	"version: 1\n"
	"tables:\n"
	"  - name: 2nd table\n"
	"    id: {type: big_int, generator: {type: sequential}}\n"
	"    fields:\n"
	"      - {name: is ok, type: bool}\n"
	"      - {name: ratio, type: float}\n"
	"      - {name: exact, type: double}\n"
	"      - {name: price, type: {type: decimal, precision: 8, scale: 2}}\n"
	"      - {name: raw, type: bytes}\n"
	"      - {name: at, type: timestamp_tz}\n"
	"      - {name: name, type: text, nullable: true}\n"
	"      - {name: numbers, type: {type: array, element_type: int}, nullable: true}\n"
	"      - {name: words, type: {type: array, element_type: text}, nullable: true}\n"
	"      - {name: is-ok, type: int}\n";

static const struct cell numbers[] = {{.kind = CELL_INT, .i = -1}, {.kind = CELL_INT, .i = 300}};

static struct data_schema *schema;
static const struct data_table *table;
static struct cell cells[11];

static int set_up(void **state)
{
	static struct cell words[2];
	struct err e;

	(void)state;
	if (schema_parse(&schema, slice_str(schema_text), "test", &e) < 0) {
		fprintf(stderr, "%s\n", e.text);
		return -1;
	}
	table = &schema->tables[0];
	words[0] = (struct cell){.kind = CELL_TEXT, .s = slice_str("a")};
	words[1] = (struct cell){.kind = CELL_TEXT, .s = slice_str("")};
	cells[0] = (struct cell){.kind = CELL_INT, .i = -5};
	cells[1] = (struct cell){.kind = CELL_BOOL, .i = 0};
	cells[2] = (struct cell){.kind = CELL_REAL, .r = 0.5};
	cells[3] = (struct cell){.kind = CELL_REAL, .r = -1.25};
	cells[4] = (struct cell){.kind = CELL_DECIMAL, .i = 1230};
	cells[5] = (struct cell){.kind = CELL_BYTES, .s = slice_of("\0\1", 2)};
	cells[6] = (struct cell){.kind = CELL_TIME, .i = -1500000};
	cells[7] = (struct cell){.kind = CELL_NULL};
	cells[8] = (struct cell){.kind = CELL_LIST, .list = {numbers, 2}};
	cells[9] = (struct cell){.kind = CELL_LIST, .list = {words, 2}};
	cells[10] = (struct cell){.kind = CELL_INT, .i = 7};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	schema_free(schema);
	return 0;
}

static void save(const char *directory, const char *name, const struct buf *b)
{
	char path[100];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(b->data, 1, b->len, f), b->len);
	fclose(f);
}

/* As Debian's libprotobuf-dev has it. */
static const char timestamp_proto[] = "syntax = \"proto3\";\n"
				      "package google.protobuf;\n"
				      "message Timestamp { int64 seconds = 1; int32 nanos = 2; }\n";

/* Google's own program takes the .proto text and decodes the message with it. */
static void protoc_reads_it(void **state)
{
	char directory[] = "/tmp/drover-proto.XXXXXX", command[300], text[2000];
	struct buf proto, message;

	(void)state;
	assert_non_null(mkdtemp(directory));
	buf_init(&proto, 10000);
	buf_init(&message, 10000);
	kafka_proto(table, &proto);
	kafka_proto_put(&message, table, cells);
	save(directory, "table.proto", &proto);
	snprintf(command, sizeof(command), "mkdir -p %s/google/protobuf", directory);
	assert_int_equal(system(command), 0);
	buf_clear(&proto);
	buf_append(&proto, timestamp_proto, strlen(timestamp_proto));
	save(directory, "google/protobuf/timestamp.proto", &proto);
	save(directory, "message", &message);
	snprintf(command, sizeof(command),
		 "cd %s && protoc --decode=x_2nd_table table.proto <message 2>&1", directory);
	FILE *f = popen(command, "r");
	assert_non_null(f);
	text[fread(text, 1, sizeof(text) - 1, f)] = 0;
	pclose(f);
	assert_string_equal(text, "id: -5\n"
				  "is_ok: false\n"
				  "ratio: 0.5\n"
				  "exact: -1.25\n"
				  "price: \"12.30\"\n"
				  "raw: \"\\000\\001\"\n"
				  "at {\n"
				  "  seconds: -2\n"
				  "  nanos: 500000000\n"
				  "}\n"
				  "numbers: -1\n"
				  "numbers: 300\n"
				  "words: \"a\"\n"
				  "words: \"\"\n"
				  "is_ok_11: 7\n");
	snprintf(command, sizeof(command), "rm -r %s", directory);
	assert_int_equal(system(command), 0);
	buf_done(&proto);
	buf_done(&message);
}

static void assert_comes_back(const struct cell *wanted)
{
	struct parsed_row row;
	struct buf message;
	struct err e = {0};

	buf_init(&message, 10000);
	kafka_proto_put(&message, table, wanted);
	assert_int_equal(parsed_row_init(&row, table, &e), 0);
	if (kafka_proto_get(&row, buf_slice(&message), &e) < 0)
		fail_msg("%s", e.text);
	for (uint32_t i = 0; i < table->columns_n; i++) {
		assert_int_equal(row.cells[i].kind, wanted[i].kind);
		assert_true(cell_equal(&table->columns[i].type, &row.cells[i], &wanted[i]));
	}
	parsed_row_done(&row);
	buf_done(&message);
}

static void null_and_empty_arrays_differ(void **state)
{
	struct cell other[11];

	(void)state;
	assert_comes_back(cells);
	memcpy(other, cells, sizeof(other));
	other[8] = (struct cell){.kind = CELL_LIST};
	other[9] = (struct cell){.kind = CELL_NULL};
	assert_comes_back(other);
}

/* Whatever a topic holds, it is refused or read, within its bounds. */
static void damaged_messages_are_survived(void **state)
{
	struct parsed_row row;
	struct buf message;
	unsigned refused = 0;

	(void)state;
	buf_init(&message, 10000);
	kafka_proto_put(&message, table, cells);
	assert_int_equal(parsed_row_init(&row, table, NULL), 0);
	for (size_t i = 0; i < message.len; i++) {
		uint8_t *copy = malloc(i ? i : 1); /* so that a sanitizer sees its end */
		assert_non_null(copy);
		memcpy(copy, message.data, i);
		parsed_row_clear(&row);
		refused += kafka_proto_get(&row, slice_of(copy, i), NULL) < 0;
		free(copy);
		for (unsigned bit = 0; bit < 8; bit++) {
			message.data[i] ^= (uint8_t)(1 << bit);
			parsed_row_clear(&row);
			refused += kafka_proto_get(&row, buf_slice(&message), NULL) < 0;
			message.data[i] ^= (uint8_t)(1 << bit);
		}
	}
	assert_true(refused > message.len);
	parsed_row_done(&row);
	buf_done(&message);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(protoc_reads_it),
		cmocka_unit_test(null_and_empty_arrays_differ),
		cmocka_unit_test(damaged_messages_are_survived),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
