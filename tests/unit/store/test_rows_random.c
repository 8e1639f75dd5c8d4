/* Random schemas with all types and generators: every value survives its forms as text, and every
 * key leads back to its row. DROVER_SEED repeats a run. */
#include "common/clock.h"
#include "common/prng.h"
#include "tests/unit/kits/schema_kit.h"
#include "tests/unit/kits/seed.h"
#include "console/testing/load/datagen/type_words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <jansson.h>

#define SCHEMAS 400
#define ROWS_TRIED 40

static const char *const keys[] = {
	"{type: int}",
	"{type: bigint, generator: {type: sequential, start: %u}}",
	"{type: int, generator: {type: int_range, min: -%u, max: 1000000000}}",
	"{type: uuid}",
	"{type: uuid, generator: uuid_v4}",
	"{type: ulid}",
	"{type: text}",
	"{type: email}",
	"{type: varchar, length: 60, generator: {type: pattern, pattern: '%u{index}/{rand:3}'}}",
	"{type: char, length: 60, generator: {type: pattern, pattern: '{first_name}-{uuid}'}}",
	"{type: timestamptz}",
	"{type: 'decimal(15,%u)'}",
};

static const char *const columns[] = {
	"data_type: bool",
	"data_type: bool, generator: {type: weighted_bool, true_weight: 0.%u}",
	"data_type: tinyint",
	"data_type: smallint, skew: 1.%u",
	"data_type: int, unique: true",
	"data_type: bigint, generator: {type: int_range, min: -%u, max: 9223372036854775807}",
	"data_type: float",
	"data_type: float, generator: {type: float_range, min: -%u, max: 100}",
	"data_type: double, generator: {type: float_range, min: 0.0000001, max: 0.000%u1}",
	"data_type: double, generator: {type: int_range, min: 0, max: %u}",
	"data_type: 'decimal(18,%u)'",
	"data_type: char(%u7)",
	"data_type: varchar(%u3)",
	"data_type: text",
	"data_type: text, generator: {type: pattern, pattern: '{text} ä\"\\{rand:%u}'}",
	"data_type: text, generator: {type: one_of, values: ['', 'null', ' x ', \"a\\nb\", ~]}",
	"data_type: blob",
	"data_type: bytes, generator: {type: static, value: 'abc%u'}",
	"data_type: date",
	"data_type: date, generator: {type: timestamp_range, start: 0001-01-01, end: 9999-12-31}",
	"data_type: time",
	"data_type: time, generator: {type: timestamp_range, start: '08:00', end: '17:00:0%u.5'}",
	"data_type: timestamp, generator: {type: timestamp_range, start: 1960-01-01, end: "
	"1970-01-0%u}",
	"data_type: date_time_nano, generator: timestamp_now",
	"data_type: timestamptz, nulls: 0.%u",
	"data_type: timetz",
	"data_type: uuid, nulls: 0.%u",
	"data_type: ulid",
	"data_type: json",
	"data_type: json, generator: {type: static, value: {a: [1, %u.50, null, on], 'b c': "
	"\"ü\"}}",
	"data_type: jsonb, generator: {type: one_of, values: [1, x, [2], {}]}",
	"data_type: object",
	"data_type: {array: int}",
	"data_type: {array: {array: {decimal: [9, %u]}}}",
	"data_type: {array: timestamp}",
	"data_type: {array: json}",
	"data_type: {array: text}, generator: {type: sample_array, pool: ['a,b', '\"', '{c}', '', "
	"d], "
	"max_length: %u}",
	"data_type: {set: [a, b, c d, \"e'f\", g, h, i, j, k]}",
	"data_type: {set: [a, b, c]}, generator: {type: sample_array, pool: [a, c], max_length: 2}",
	"data_type: {enum: [on, off, '%u', ~x]}, skew: 0.5",
	"data_type: {geometry: multi_polygon}",
	"data_type: {geometry: geometry_collection}",
	"data_type: duration",
	"data_type: thing",
	"references: t, skew: 0.%u",
	"references: t, nulls: 0.%u",
	"data_type: name, unique: true",
	"data_type: url",
	"data_type: ipv6",
	"data_type: latitude",
	"data_type: text, generator: 'null'",
};
#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static struct data_schema *random_schema(struct prng *random)
{
	struct buf b;

	buf_init(&b, 1 << 20);
	buf_printf(&b, "tables:\n- name: t\n  id: ");
	buf_printf(&b, keys[prng_below(random, COUNT(keys))], prng_between(random, 1, 9));
	buf_printf(&b, "\n  columns:\n");
	for (uint32_t i = prng_below(random, 12); i > 0; i--) {
		buf_printf(&b, "  - {name: c%u, ", i);
		buf_printf(&b, columns[prng_below(random, COUNT(columns))],
			   prng_between(random, 1, 9));
		buf_printf(&b, "}\n");
	}
	struct data_schema *s = schema_of(buf_str(&b));
	buf_done(&b);
	return s;
}

static void assert_survives(const struct data_column *c, const struct cell *made, struct slice text,
			    struct pool *space)
{
	struct cell read;
	struct err e = {0};

	/* A null has no text. */
	if (made->kind == CELL_NULL)
		text = (struct slice){0};
	if (cell_parse(&c->type, text, space, &read, &e))
		fail_msg("%s: %s", c->name, e.text);
	if (!cell_equal(&c->type, made, &read))
		fail_msg("%s (%s) is not the same any more: %.*s", c->name,
			 data_kind_name(c->type.kind), (int)text.n, (const char *)text.p);
}

static void check_row(struct rows *r, uint64_t row, uint32_t version, struct buf *b)
{
	const struct data_table *t = rows_table(r);
	const struct cell *cells = rows_make(r, row, version);
	struct pool space = {0};

	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_column *c = &t->columns[i];
		buf_clear(b);
		cell_text(b, &c->type, &cells[i]);
		assert_survives(c, &cells[i], slice_str(buf_str(b)), &space);
		buf_clear(b);
		if (cells[i].kind == CELL_BYTES)
			buf_append(b, "\\x", 2);
		cell_sql(b, &c->type, &cells[i]);
		assert_survives(c, &cells[i], slice_str(buf_str(b)), &space);

		buf_clear(b);
		cell_json(b, &c->type, &cells[i]);
		json_t *json = json_loadb((char *)b->data, b->len, JSON_DECODE_ANY, NULL);
		if (!json)
			fail_msg("%s is no JSON: %s", c->name, buf_str(b));
		if (json_is_string(json) && cells[i].kind != CELL_JSON)
			assert_survives(c, &cells[i], slice_str(json_string_value(json)), &space);
		else
			assert_survives(c, &cells[i], buf_slice(b), &space);
		json_decref(json);
	}
	pool_done(&space);
}

static void check_key(struct rows *r, uint64_t row, struct buf *b)
{
	const struct data_table *t = rows_table(r);
	const struct data_type *type = &t->columns[t->key].type;
	struct pool space = {0};
	struct cell key;
	uint64_t found;

	buf_clear(b);
	cell_text(b, type, rows_key(r, row));
	assert_int_equal(cell_parse(type, buf_slice(b), &space, &key, NULL), 0);
	if (!rows_find(r, &key, &found) || found != row)
		fail_msg("the key %s is not found", buf_str(b));
	pool_done(&space);
}

static void values_survive_and_keys_lead_back(void **state)
{
	const char *given = getenv("DROVER_SEED");
	uint64_t seed = given ? strtoull(given, NULL, 10) : default_seed();
	struct prng random = {seed};
	struct buf b;

	(void)state;
	printf("# DROVER_SEED=%llu\n", (unsigned long long)seed);
	buf_init(&b, 1 << 20);
	for (int i = 0; i < SCHEMAS; i++) {
		struct data_schema *s = random_schema(&random);
		uint64_t rows_n = 1 + prng_below(&random, 1000000);
		struct rows *r = rows_of(s, "t", prng_next(&random), rows_n);
		for (int k = 0; k < ROWS_TRIED; k++) {
			uint64_t row = prng_next(&random) % rows_n;
			check_row(r, row, prng_below(&random, 3), &b);
			check_key(r, row, &b);
		}
		rows_free(r);
		schema_free(s);
	}
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_survive_and_keys_lead_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
