#include "console/testing/load/datagen/generator.h"
#include "tests/unit/kits/alloc_failure.h"
#include "tests/unit/kits/schema_kit.h"
#include "console/testing/load/datagen/type_words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define HEAD "tables:\n- name: t\n  columns:\n  - {name: id, data_type: integer}\n"

static void both_spellings_give_the_same(void **state)
{
	struct data_schema *a = schema_of("tables:\n"
					  "- name: users\n"
					  "  primary_key: id\n"
					  "  columns:\n"
					  "  - {name: id, data_type: bigint}\n"
					  "  - {name: code, data_type: varchar(20)}\n"
					  "  - name: state\n"
					  "    data_type: {enum: [on, off]}\n");
	struct data_schema *b =
		schema_of("version: 1\n"
			  "tables:\n"
			  "- name: users\n"
			  "  id: {type: big_int, generator: {type: sequential, start: 1}}\n"
			  "  fields:\n"
			  "  - {name: code, type: {type: var_char, length: 20}}\n"
			  "  - {name: state, type: {type: enum, values: [on, off]}}\n");
	struct rows *x = rows_of(a, "users", 1, 10), *y = rows_of(b, "users", 1, 10);

	(void)state;
	for (uint64_t i = 0; i < 10; i++) {
		char first[200];
		snprintf(first, sizeof first, "%s", row_text(x, i, 0));
		assert_string_equal(first, row_text(y, i, 0));
	}
	assert_int_equal(a->tables[0].columns[0].type.kind, DATA_BIG_INT);
	assert_int_equal(b->tables[0].columns[1].type.length, 20);
	/* Words that YAML takes for truth values are what was typed. */
	assert_string_equal(a->tables[0].columns[2].type.values[0], "on");
	rows_free(x);
	rows_free(y);
	schema_free(a);
	schema_free(b);
}

/* Each text is a whole file if it begins with '=', else a column of a table. */
static const struct {
	const char *text, *error;
} wrong[] = {
	{"{name: a, data_typ: text}", "5: a column has no 'data_typ'; perhaps data_type"},
	{"{name: a, data_type: txet}", "5: unknown type 'txet'; perhaps text"},
	{"{name: a}", "5: 'a' needs a type"},
	{"{data_type: text}", "5: a column needs a name"},
	{"{name: ID, data_type: text}", "5: 'ID' duplicates the column name in line 4"},
	{"{name: a, data_type: text, nullable: maybe}", "'nullable' must be true or false"},
	{"{name: a, data_type: text, nullable: false, nulls: 0.1}", "mutually exclusive"},
	{"{name: a, data_type: text, nulls: 10%}", "must be a number from 0 to 1"},
	{"{name: a, data_type: int, length: 5}", "int takes no 'length'"},
	{"{name: a, data_type: 'decimal(3,5)'}", "the scale, 5, is greater than the precision, 3"},
	{"{name: a, data_type: enum}", "enum needs its values"},
	{"{name: a, data_type: {enum: [x, x]}}", "'x' appears twice"},
	{"{name: a, data_type: {set: ['x,y']}}", "or contain a comma"},
	{"{name: a, data_type: array}", "an array needs the type of its elements"},
	{"{name: a, data_type: {geometry: circle}}", "unknown geometry 'circle'"},
	{"{name: a, data_type: text, generator: {type: int_range, min: 1, max: 2}}",
	 "5: int_range cannot produce text, the type of 'a'; use pattern"},
	{"{name: a, data_type: tinyint, generator: {type: weighted_bool, true_weight: 1}}",
	 "weighted_bool cannot produce tiny_int"},
	{"{name: a, data_type: smallint, generator: {type: int_range, min: 0, max: 40000}}",
	 "int_range exceeds the range of small_int: -32768 to 32767"},
	{"{name: a, data_type: int, generator: {type: int_range, min: 9, max: 1}}",
	 "its start is after its end"},
	{"{name: a, data_type: int, generator: {type: int_range, min: 1}}", "needs 'max'"},
	{"{name: a, data_type: int, generator: {type: int_range, min: 1, mx: 2}}",
	 "int_range has no 'mx'; perhaps max"},
	{"{name: a, data_type: 'decimal(4,2)', generator: {type: decimal_range, min: 1, max: 100}}",
	 "exceeds the range of decimal(4,2): 2 digits before the point"},
	{"{name: a, data_type: text, generator: patern}", "perhaps pattern"},
	{"{name: a, data_type: text, generator: {type: pattern, pattern: 'x{indx}'}}",
	 "unknown placeholder {indx}; perhaps {index}"},
	{"{name: a, data_type: {enum: [x, y]}, generator: {type: one_of, values: [x, z]}}",
	 "'z' is not one of the type's values"},
	{"{name: a, data_type: {enum: [x1, x2]}, generator: {type: pattern, pattern: 'x{rand:1}'}}",
	 "which is not in the enum"},
	{"{name: a, data_type: int, generator: {type: one_of, values: [1, two]}}",
	 "'two' is not a value of type int"},
	{"{name: a, data_type: date, generator: {type: timestamp_range, start: 2024-02-30, end: "
	 "2024-03-01}}",
	 "'start' must be like 2024-01-31"},
	{"{name: a, data_type: text, unique: true, generator: {type: one_of, values: [x]}}",
	 "5: 'a' is unique, but its generator repeats values"},
	{"{name: a, data_type: text, skew: 1}", "'skew' needs references, a range or one_of"},
	{"{name: a, references: s}", "5: there is no table 's'; perhaps t"},
	{"{name: a, data_type: text, references: t}", "'a' is text, but the key of 't' is int"},
	{"=tables:\n- {name: a, columns: {id: ulid}}\n"
	 "- name: b\n  columns:\n  - {name: id, data_type: int}\n"
	 "  - {name: a, data_type: varchar(25), references: a}\n",
	 "6: 'a' is var_char, but the key of 'a' is ulid; omit the type"},
	{"{name: \"a\\x07\", data_type: text}", "has a control character at byte 2"},
	{"{name: '', data_type: text}", "may not be empty"},
	{"{name: a, name: b, data_type: text}", "'name' appears twice"},
	{"{name: a, data_type: text", "6: this is not YAML"},
	{"*a", "undefined alias *a"},
	{"=", "s.yaml is empty; a schema begins with 'tables:'"},
	{"=# only this\n", "s.yaml is empty"},
	{"=tabels:\n", "1: a schema has no 'tabels'; perhaps tables"},
	{"=tables: []\n", "1: 'tables' must be a list"},
	{"=version: 2\ntables: []\n", "1: 'version' must be a number from 1 to 1"},
	{"=" HEAD "---\n" HEAD, "5: a second document begins here"},
	{"=" HEAD "\t- {name: a, data_type: text}\n", "5: this line is indented with a tab"},
	{"=" HEAD "- name: T\n  columns: [{name: id, data_type: int}]\n",
	 "5: 'T' duplicates the table name in line 2"},
	{"=tables:\n- name: t\n  columns: [{name: a, data_type: int}]\n",
	 "2: 't' needs a primary key"},
	{"=tables:\n- name: t\n  primary_key: ab\n  columns: [{name: abc, data_type: int}]\n",
	 "3: 't' has no column 'ab'; perhaps abc"},
	{"=tables:\n- name: t\n  columns: [{name: id, data_type: json}]\n",
	 "3: 'id' is the primary key and cannot be json"},
	{"=tables:\n- name: t\n  id: {type: var_char, generator: {type: pattern, pattern: x}}\n",
	 "3: 'id' is the primary key, but its generator repeats values; use sequential"},
	{"=tables:\n- {name: a, columns: [{name: id, references: b}]}\n"
	 "- {name: b, columns: [{name: id, references: a}]}\n",
	 "reference"},
	{"=\xff\xfe-", "s.yaml"},
	{"=a: \xe4\n", "s.yaml:1: this is not UTF-8"},
};

static void mistakes_are_named_with_their_line(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct data_schema *s;
		struct err e = {0};
		struct buf b;
		buf_init(&b, 1 << 16);
		if (wrong[i].text[0] == '=')
			buf_printf(&b, "%s", wrong[i].text + 1);
		else
			buf_printf(&b, HEAD "  - %s\n", wrong[i].text);
		int rc = schema_parse(&s, buf_slice(&b), "s.yaml", &e);
		if (rc != ERR_INVALID || !strstr(e.text, wrong[i].error) ||
		    strncmp(e.text, "s.yaml", 6) != 0)
			fail_msg("%s\ngives %d: %s\nnot %s", buf_str(&b), rc, e.text,
				 wrong[i].error);
		buf_done(&b);
	}
}

/* UTF-16 with its mark, lines that end as on Windows, and a mark of UTF-8. */
static void files_of_other_programs_are_read(void **state)
{
	static const char plain[] = HEAD "  - {name: a, data_type: text}\n";
	char wide[2 * sizeof plain + 2] = "\xff\xfe", lines[2 * sizeof plain + 3] = "\xef\xbb\xbf";
	size_t w = 2, l = 3;
	struct data_schema *s;

	(void)state;
	for (const char *c = plain; *c; c++) {
		wide[w++] = *c;
		wide[w++] = 0;
		if (*c == '\n')
			lines[l++] = '\r';
		lines[l++] = *c;
	}
	struct slice both[] = {{(uint8_t *)wide, w}, {(uint8_t *)lines, l}};
	for (int i = 0; i < 2; i++) {
		assert_int_equal(schema_parse(&s, both[i], "s.yaml", NULL), 0);
		assert_string_equal(s->tables[0].columns[1].name, "a");
		schema_free(s);
	}
}

static void aliases_and_merges_are_understood(void **state)
{
	struct data_schema *s = schema_of(HEAD "  - &a {name: a, data_type: varchar, length: 7}\n"
					       "  - {<<: *a, name: b}\n");
	struct err e = {0};
	struct buf b;

	(void)state;
	assert_string_equal(s->tables[0].columns[2].name, "b");
	assert_int_equal(s->tables[0].columns[2].type.length, 7);
	schema_free(s);

	/* Each line is ten times the one before it. */
	buf_init(&b, 1 << 16);
	buf_printf(&b, "a0: &a0 x\n");
	for (int i = 1; i < 20; i++) {
		buf_printf(&b, "a%d: &a%d [", i, i);
		for (int k = 0; k < 10; k++)
			buf_printf(&b, "*a%d,", i - 1);
		buf_printf(&b, "]\n");
	}
	assert_int_equal(schema_parse(&s, buf_slice(&b), "s.yaml", &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "with all aliases expanded"));
	buf_done(&b);
}

static void names_may_be_any_visible_text(void **state)
{
	struct data_schema *s = schema_of("tables:\n- name: \"o'rders; DROP \\\"x\\\"\"\n"
					  "  columns: {id: int, no: text, 'größe (cm)': int}\n");

	(void)state;
	assert_string_equal(s->tables[0].name, "o'rders; DROP \"x\"");
	assert_string_equal(s->tables[0].columns[1].name, "no");
	assert_string_equal(s->tables[0].columns[2].name, "größe (cm)");
	schema_free(s);
}

static void references_take_over_the_type(void **state)
{
	struct data_schema *s = schema_of("tables:\n"
					  "- {name: a, columns: [{name: id, references: b}]}\n"
					  "- {name: b, columns: [{name: id, references: c}]}\n"
					  "- {name: c, columns: [{name: id, data_type: uuid}]}\n"
					  "- name: d\n"
					  "  columns:\n"
					  "  - {name: id, data_type: int}\n"
					  "  - {name: a_id, data_type: uuid}\n"	 /* by its name */
					  "  - {name: b_id, data_type: int}\n"); /* another type */

	(void)state;
	assert_int_equal(s->tables[0].columns[0].type.kind, DATA_UUID);
	assert_int_equal(s->tables[0].columns[0].references, 1);
	assert_int_equal(s->tables[3].columns[1].references, 0);
	assert_int_equal(s->tables[3].columns[2].references, -1);
	schema_free(s);
}

static void files_that_cannot_be_read_are_named(void **state)
{
	struct data_schema *s;
	struct err e = {0};

	(void)state;
	assert_int_equal(schema_read(&s, "/nowhere/s.yaml", &e), ERR_NOT_FOUND);
	assert_non_null(strstr(e.text, "/nowhere/s.yaml"));
	assert_int_equal(schema_read(&s, "/", &e), ERR_IO);
	assert_non_null(strstr(e.text, "Is a directory"));
	assert_int_equal(schema_read(&s, "/dev/zero", &e), ERR_LIMIT);
}

/* The long example shows everything that there is. */
static void the_examples_have_every_type(void **state)
{
	bool seen[DATA_KINDS_N] = {false};
	struct data_schema *s;
	struct err e = {0};

	(void)state;
	if (schema_read(&s, "ini/load/shop.yaml", &e))
		fail_msg("%s", e.text);
	schema_free(s);
	if (schema_read(&s, "ini/load/shop-long.yaml", &e))
		fail_msg("%s", e.text);
	for (uint32_t i = 0; i < s->tables_n; i++) {
		for (uint32_t k = 0; k < s->tables[i].columns_n; k++)
			seen[s->tables[i].columns[k].type.kind] = true;
		rows_free(rows_of(s, s->tables[i].name, 1, 1000000));
	}
	schema_free(s);
	for (int i = 0; i < DATA_KINDS_N; i++) {
		if (!seen[i])
			fail_msg("shop-long.yaml has no %s", data_kind_name((enum data_kind)i));
	}
}

static void want_of_memory_is_an_error(void **state)
{
	static const char text[] = HEAD "  - {name: a, data_type: {enum: [x, y]}}\n"
					"  - {name: b, data_type: {array: int}}\n"
					"  - {name: c, references: t}\n";
	struct data_schema *s = NULL;
	struct err e;

	(void)state;
	for (unsigned i = 0;; i++) {
		alloc_failure_at(i);
		int rc = schema_parse(&s, slice_str(text), "s.yaml", &e);
		struct rows_options o = {s, 1, 10};
		struct rows *r = NULL;
		if (!rc)
			rc = rows_new(&r, &o, 0, &e);
		bool failed = alloc_failure_end();
		assert_true(failed ? rc == ERR_NOMEM || rc == ERR_LIMIT : rc == 0);
		rows_free(r);
		schema_free(s);
		s = NULL;
		if (!failed)
			return;
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_spellings_give_the_same),
		cmocka_unit_test(mistakes_are_named_with_their_line),
		cmocka_unit_test(files_of_other_programs_are_read),
		cmocka_unit_test(aliases_and_merges_are_understood),
		cmocka_unit_test(names_may_be_any_visible_text),
		cmocka_unit_test(references_take_over_the_type),
		cmocka_unit_test(files_that_cannot_be_read_are_named),
		cmocka_unit_test(the_examples_have_every_type),
		cmocka_unit_test(want_of_memory_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
