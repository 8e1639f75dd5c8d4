#include "console/testing/load/datagen/number.h"
#include "tests/unit/kits/schema_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

/* A schema with one column beside the key, and its rows. */
struct one {
	struct data_schema *s;
	struct rows *r;
};

static struct one one_column(const char *column, uint64_t rows_n)
{
	struct data_schema *s = schema_with((const char *const[]){column, NULL});

	return (struct one){s, rows_of(s, "t", 42, rows_n)};
}

static void free_one(struct one *o)
{
	rows_free(o->r);
	schema_free(o->s);
}

/* They may never change: data that an earlier version has written is compared with them. */
static void rows_stay_as_they_were(void **state)
{
	static const char *const rows[] = {
		"1|Kofi Zhang|kofi.zhang0@example.org|2025-02-11T22:25:33.420000Z",
		"2|Nina Yilmaz|nina.yilmaz1@example.org|2025-06-08T11:04:47.717000Z",
		"3|Felix Henderson|felix.henderson2@example.org|2024-04-28T10:06:17.371000Z",
	};
	struct data_schema *s = schema_of(
		"tables:\n"
		"- {name: users, columns: {id: int, name: name, email: email, created_at: "
		"timestamp}}\n"
		"- {name: orders, columns: {id: uuid, user_id: {references: users, skew: 0.99},\n"
		"   amount: decimal, status: {type: {enum: [pending, completed, cancelled]}},\n"
		"   comment: {type: sentence, nulls: 0.3}}}\n");

	(void)state;
	struct rows *r = rows_of(s, "users", 42, 1000);
	for (uint64_t i = 0; i < 3; i++)
		assert_string_equal(row_text(r, i, 0), rows[i]);
	rows_free(r);
	r = rows_of(s, "orders", 42, 1000);
	assert_string_equal(row_text(r, 1, 0), "f5dc52d5-4aef-4049-a3a2-60b26c1a82e4|168|719.82|"
					       "cancelled|Quick amber moon forest sage summer "
					       "candle green storm zephyr.");
	rows_free(r);
	schema_free(s);
}

/* Not on the other tables and columns, nor on who makes it or what was made before. */
static void a_row_depends_on_seed_name_and_number(void **state)
{
	struct data_schema *a = schema_of("tables:\n"
					  "- {name: x, columns: {id: int, n: int}}\n");
	struct data_schema *b = schema_of("tables:\n"
					  "- {name: y, columns: {id: int, n: int}}\n"
					  "- {name: x, columns: {id: int, more: text, n: int}}\n");
	struct rows *ra = rows_of(a, "x", 7, 10), *rb = rows_of(b, "x", 7, 5000000);
	struct rows *other_table = rows_of(b, "y", 7, 10), *other_seed = rows_of(a, "x", 8, 10);
	unsigned same = 0;

	(void)state;
	for (uint64_t i = 10; i-- > 0;) {
		int64_t n = rows_make(ra, i, 0)[1].i;
		assert_int_equal(rows_make(rb, i, 0)[2].i, n);
		same += rows_make(other_table, i, 0)[1].i == n;
		same += rows_make(other_seed, i, 0)[1].i == n;
	}
	assert_int_equal(same, 0);
	rows_free(ra);
	rows_free(rb);
	rows_free(other_table);
	rows_free(other_seed);
	schema_free(a);
	schema_free(b);
}

static void unique_values_come_in_random_order_and_once(void **state)
{
	enum { N = 5000 };
	struct one o = one_column("{name: n, data_type: int, unique: true, generator: {type: "
				  "int_range, min: -100, max: 4899}}",
				  N);
	static bool seen[N];
	unsigned in_order = 0;
	int64_t before = 0;

	(void)state;
	for (uint64_t i = 0; i < N; i++) {
		int64_t n = rows_make(o.r, i, 0)[1].i;
		assert_in_range(n + 100, 0, N - 1);
		assert_false(seen[n + 100]);
		seen[n + 100] = true;
		in_order += n > before;
		before = n;
	}
	assert_in_range(in_order, N * 45 / 100, N * 55 / 100);
	free_one(&o);
}

static void both_ends_of_a_range_are_reached(void **state)
{
	struct one o = one_column("{name: n, data_type: 'decimal(6,3)', generator: {type: "
				  "decimal_range, min: 0.9985, max: 1.001}}",
				  1000);
	unsigned seen[3] = {0};

	(void)state;
	for (uint64_t i = 0; i < 1000; i++) {
		int64_t n = rows_make(o.r, i, 0)[1].i;
		assert_in_range(n, 999, 1001);
		seen[n - 999]++;
	}
	for (int i = 0; i < 3; i++)
		assert_in_range(seen[i], 250, 420);
	free_one(&o);
}

static void full_ranges_do_not_wrap(void **state)
{
	struct one o = one_column("{name: n, data_type: bigint, generator: {type: int_range, min: "
				  "-9223372036854775808, max: 9223372036854775807}}",
				  1000);
	unsigned negative = 0;

	(void)state;
	for (uint64_t i = 0; i < 1000; i++)
		negative += rows_make(o.r, i, 0)[1].i < 0;
	assert_in_range(negative, 400, 600);
	free_one(&o);
}

static void times_lie_between_start_and_end(void **state)
{
	struct one o = one_column("{name: n, data_type: date, generator: {type: timestamp_range, "
				  "start: 2024-02-28, end: 2024-03-01}}",
				  100);
	unsigned leap = 0;

	(void)state;
	for (uint64_t i = 0; i < 100; i++) {
		const char *day = strchr(row_text(o.r, i, 0), '|') + 1;
		leap += strcmp(day, "2024-02-29") == 0;
		assert_true(strcmp(day, "2024-02-28") >= 0 && strcmp(day, "2024-03-01") <= 0);
	}
	assert_in_range(leap, 15, 55);
	free_one(&o);
}

/* Zipf: the second is half as frequent as the first with a skew of 1. */
static void skew_makes_a_few_values_frequent(void **state)
{
	enum { N = 100000 };
	struct one o = one_column("{name: n, data_type: int, skew: 1, generator: {type: int_range, "
				  "min: 1, max: 1000}}",
				  N);
	static unsigned seen[1001];

	(void)state;
	for (uint64_t i = 0; i < N; i++)
		seen[rows_make(o.r, i, 0)[1].i]++;
	/* The sum of 1/k up to 1000 is 7.485. */
	assert_in_range(seen[1], N / 7.485 * 0.97, N / 7.485 * 1.03);
	assert_in_range(seen[2], N / 14.97 * 0.95, N / 14.97 * 1.05);
	assert_in_range(seen[1000], 1, 40);
	free_one(&o);
}

static void nulls_have_their_share(void **state)
{
	struct one o = one_column("{name: n, data_type: text, nulls: 0.2}", 10000);
	unsigned nulls[2] = {0};

	(void)state;
	for (uint64_t i = 0; i < 10000; i++) {
		for (uint32_t version = 0; version < 2; version++)
			nulls[version] += rows_make(o.r, i, version)[1].kind == CELL_NULL;
	}
	assert_in_range(nulls[0], 1850, 2150);
	assert_in_range(nulls[1], 1850, 2150);
	free_one(&o);
}

static void each_version_has_other_values(void **state)
{
	struct data_schema *s = schema_with((const char *const[]){
		"{name: a, data_type: int}", "{name: b, data_type: name}",
		"{name: c, data_type: {enum: [x, y, z]}}", "{name: d, data_type: boolean}",
		"{name: e, data_type: uuid}", "{name: f, data_type: date}",
		"{name: g, data_type: timestamp, generator: timestamp_now}",
		"{name: h, data_type: text}", "{name: u, data_type: int, unique: true}", NULL});
	struct rows *r = rows_of(s, "t", 1, 100);
	const struct data_table *t = rows_table(r);

	(void)state;
	for (uint64_t row = 0; row < 100; row++) {
		for (uint32_t version = 0; version < 20; version++) {
			char before[2000], *a, *b, *a_end, *b_end;
			snprintf(before, sizeof before, "%s", row_text(r, row, version));
			char *after = strdup(row_text(r, row, version + 1));
			a = strtok_r(before, "|", &a_end);
			b = strtok_r(after, "|", &b_end);
			for (uint32_t i = 0; i < t->columns_n; i++) {
				bool keeps = t->columns[i].unique;
				if ((strcmp(a, b) == 0) != keeps)
					fail_msg("%s of row %d: %s, then %s", t->columns[i].name,
						 (int)row, a, b);
				a = strtok_r(NULL, "|", &a_end);
				b = strtok_r(NULL, "|", &b_end);
			}
			free(after);
		}
	}
	rows_free(r);
	schema_free(s);
}

static void references_hold_keys_that_exist(void **state)
{
	struct data_schema *s = schema_of("tables:\n"
					  "- {name: a, rows: 50, columns: {id: uuid}}\n"
					  "- name: b\n"
					  "  columns:\n"
					  "  - {name: id, references: a}\n"
					  "  - {name: other, references: a, skew: 0.9}\n"
					  "  - {name: parent, references: b}\n"
					  "  - {name: link, data_type: thing, references: a}\n");
	struct rows *a = rows_of(s, "a", 3, 10), *b = rows_of(s, "b", 3, 50);
	bool seen[50] = {false};

	(void)state;
	for (uint64_t i = 0; i < 50; i++) {
		uint64_t row, parent;
		const struct cell *c = rows_make(b, i, 0);
		assert_true(rows_find(a, &c[0], &row));
		assert_false(seen[row]);
		seen[row] = true;
		assert_true(rows_find(a, &c[1], &row));
		/* Finding invalidates the cells of the rows that are asked, so that needs a copy.
		 */
		uint8_t id[16];
		memcpy(id, c[2].s.p, 16);
		assert_memory_equal(c[3].s.p, "a:", 2);
		assert_int_equal(c[3].s.n, 38);
		struct cell key = {.kind = CELL_UUID, .s = {id, 16}};
		assert_true(rows_find(b, &key, &parent));
		assert_true(parent <= i);
	}
	rows_free(a);
	rows_free(b);
	schema_free(s);
}

static void texts_are_cut_at_characters(void **state)
{
	struct one o = one_column("{name: n, data_type: char(3), generator: {type: pattern, "
				  "pattern: 'äöü{rand:5}'}}",
				  1);

	(void)state;
	assert_string_equal(row_text(o.r, 0, 0), "1|äöü");
	free_one(&o);
}

static void assert_refused(const char *yaml, uint64_t rows_n, const char *expected)
{
	struct data_schema *s = schema_of(yaml);
	struct rows_options o = {s, 1, rows_n};
	struct rows *r;
	struct err e = {0};

	assert_int_equal(rows_new(&r, &o, 0, &e), ERR_INVALID);
	if (!strstr(e.text, expected))
		fail_msg("%s", e.text);
	schema_free(s);
}

static void more_rows_than_values_are_refused(void **state)
{
	(void)state;
	assert_refused("tables:\n- {name: t, columns: {id: smallint}}\n", 40000,
		       "t.id is a small_int, whose maximum is 32767");
	assert_refused("tables:\n- name: t\n  columns:\n  - {name: id, data_type: int}\n"
		       "  - {name: a, data_type: {enum: [x, y]}, unique: true}\n",
		       3, "t.a is unique, but its generator has only 2 values for 3 rows");
	assert_refused("tables:\n- name: t\n  id: {type: 'varchar(7)', generator: {type: pattern, "
		       "pattern: 'key{index}'}}\n",
		       10001, "may have 8 characters in 10001 rows, but its type holds 7");
	assert_refused("tables:\n- {name: t, columns: {id: int}}\n", 0, "a table must have 1 to");
}

static void keys_lead_back_to_their_rows(void **state)
{
	static const char *const keys[] = {
		"{type: int}",
		"{type: big_int, generator: {type: sequential, start: -5}}",
		"{type: int, generator: {type: int_range, min: 1, max: 9999999}}",
		"{type: uuid}",
		"{type: ulid}",
		"{type: email}",
		"{type: var_char}",
		"{type: text, generator: {type: pattern, pattern: 'a{rand:3}{index}-{index}'}}",
		"{type: text, generator: {type: pattern, pattern: '{city}/{uuid}'}}",
		"{type: date_time, generator: timestamp_now}",
		"{type: duration}",
		"{type: 'decimal(12,3)'}",
		"{type: date_time}",
	};

	(void)state;
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		char yaml[300];
		uint8_t copy[300];
		uint64_t found;
		snprintf(yaml, sizeof yaml, "tables:\n- name: t\n  id: %s\n", keys[i]);
		struct data_schema *s = schema_of(yaml);
		struct rows *r = rows_of(s, "t", 5, 50000), *other = rows_of(s, "t", 6, 100);
		for (uint64_t row = 0; row < 50000; row += 1 + row / 100) {
			struct cell key = *rows_key(r, row);
			if (key.kind == CELL_TEXT || key.kind == CELL_UUID) {
				memcpy(copy, key.s.p, key.s.n);
				key.s.p = copy;
			}
			if (!rows_find(r, &key, &found) || found != row)
				fail_msg("%s: row %d is not found", keys[i], (int)row);
			/* Beyond its end there are no rows. */
			if (row >= 100 && rows_find(other, &key, &found))
				assert_true(found < 100);
		}
		struct cell none = {.kind = CELL_NULL};
		assert_false(rows_find(r, &none, &found));
		struct cell strange = {.kind = CELL_TEXT, .s = slice_str("strange 99999999999999")};
		assert_false(rows_find(r, &strange, &found));
		rows_free(r);
		rows_free(other);
		schema_free(s);
	}
}

/* PostgreSQL returns a CHAR with spaces up to its length. */
static void padded_keys_are_found(void **state)
{
	struct data_schema *s = schema_of("tables:\n- {name: t, columns: {id: char(12)}}\n");
	struct rows *r = rows_of(s, "t", 1, 100);
	uint64_t row;

	(void)state;
	assert_string_equal(row_text(r, 17, 0), "17");
	struct cell key = {.kind = CELL_TEXT, .s = slice_str("17          ")};
	assert_true(rows_find(r, &key, &row));
	assert_int_equal(row, 17);
	rows_free(r);
	schema_free(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rows_stay_as_they_were),
		cmocka_unit_test(a_row_depends_on_seed_name_and_number),
		cmocka_unit_test(unique_values_come_in_random_order_and_once),
		cmocka_unit_test(both_ends_of_a_range_are_reached),
		cmocka_unit_test(full_ranges_do_not_wrap),
		cmocka_unit_test(times_lie_between_start_and_end),
		cmocka_unit_test(skew_makes_a_few_values_frequent),
		cmocka_unit_test(nulls_have_their_share),
		cmocka_unit_test(each_version_has_other_values),
		cmocka_unit_test(references_hold_keys_that_exist),
		cmocka_unit_test(texts_are_cut_at_characters),
		cmocka_unit_test(more_rows_than_values_are_refused),
		cmocka_unit_test(keys_lead_back_to_their_rows),
		cmocka_unit_test(padded_keys_are_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
