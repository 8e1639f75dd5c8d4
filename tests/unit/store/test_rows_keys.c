/* Rows of tables with composite keys, unique indexes and foreign keys, compared with each other as
 * text, as a database would compare them. */
#include "tests/unit/kits/schema_kit.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

static struct data_schema *shop;
static struct buf text;

/* NULL: one of the values is null. */
static const char *values_of(struct rows *r, uint64_t row, uint32_t version,
			     const struct data_columns *columns)
{
	const struct cell *cells = rows_make(r, row, version);

	buf_clear(&text);
	for (uint32_t i = 0; i < columns->n; i++) {
		if (cells[columns->at[i]].kind == CELL_NULL)
			return NULL;
		cell_json(&text, &rows_table(r)->columns[columns->at[i]].type,
			  &cells[columns->at[i]]);
		buf_put_text(&text, ",");
	}
	return buf_str(&text);
}

/* Maps the values to their rows, and fails if they repeat or change in an update. */
static json_t *unique_values(struct rows *r, const struct data_columns *columns)
{
	json_t *rows = json_object();

	for (uint64_t row = 0; row < rows_count(r); row++) {
		json_object_set_new(rows, values_of(r, row, 0, columns),
				    json_integer((json_int_t)row));
		assert_int_equal(json_object_size(rows), row + 1);
		json_t *later = json_object_get(rows, values_of(r, row, 3, columns));
		assert_true(later && json_integer_value(later) == (json_int_t)row);
	}
	return rows;
}

static void check_foreign(struct rows *r, const struct data_foreign *f, uint64_t rows_n)
{
	const struct data_table *t = rows_table(r);
	struct rows *parent = rows_of(shop, f->parent->name, rows_n, rows_n);
	json_t *keys = unique_values(parent, &f->referenced);

	assert_true(f->always_null || f->parent->rank <= t->rank);
	for (uint64_t row = 0; row < rows_count(r); row++) {
		const char *values = values_of(r, row, row % 3, &f->columns);
		json_t *found = values ? json_object_get(keys, values) : NULL;
		if (values ? !found : !f->always_null && f->parent != t)
			fail_msg("%s, row %d: no %s in %s", t->name, (int)row, values,
				 f->parent->name);
		if (found && f->parent == t)
			assert_true((uint64_t)json_integer_value(found) < row);
	}
	json_decref(keys);
	rows_free(parent);
}

static void check_keys_lead_back(struct rows *r, struct rows *other, uint64_t step)
{
	uint64_t found;

	for (uint64_t row = 0; row < rows_count(r); row += step) {
		assert_true(rows_find(r, rows_key(other, row), &found));
		assert_int_equal(found, row);
	}
}

static void rows_satisfy_every_constraint(void **state)
{
	(void)state;
	for (uint64_t rows_n = 1; rows_n < 300; rows_n += 1 + rows_n / 2) {
		for (const struct data_table *t = shop->tables; t < shop->tables + shop->tables_n;
		     t++) {
			struct rows *r = rows_of(shop, t->name, rows_n, rows_n);
			struct rows *other = rows_of(shop, t->name, rows_n, rows_n);
			json_decref(unique_values(r, &t->primary));
			check_keys_lead_back(r, other, 1);
			for (uint32_t i = 0; i < t->indexes_n; i++) {
				if (t->indexes[i].unique)
					json_decref(unique_values(r, &t->indexes[i].columns));
			}
			for (uint32_t i = 0; i < t->foreigns_n; i++)
				check_foreign(r, &t->foreigns[i], rows_n);
			rows_free(r);
			rows_free(other);
		}
	}
}

static void only_its_own_keys_lead_to_a_row(void **state)
{
	struct rows *r = rows_of(shop, "lines", 1, 1000000000);
	struct rows *other = rows_of(shop, "lines", 1, 1000000000);
	struct cell key[3];
	uint64_t row;

	(void)state;
	assert_int_equal(rows_count(r), 5000000000);
	check_keys_lead_back(r, other, 4999999);
	for (int i = 0; i < 9; i++) {
		memcpy(key, rows_key(r, 77), sizeof key);
		key[i % 3] = i < 6 ? (struct cell){CELL_INT, .i = i < 3 ? 0 : INT32_MAX}
				   : (struct cell){.kind = CELL_NULL};
		assert_false(rows_find(r, key, &row));
	}
	rows_free(r);
	rows_free(other);
}

static void values_are_plausible_in_every_version(void **state)
{
	enum { STATUS = 3, UPDATED, SHIPPED, PAID, CREATED, QUANTITY = 4, PRICE };
	struct rows *orders = rows_of(shop, "orders", 1, 1000),
		    *lines = rows_of(shop, "lines", 1, 1000);
	struct rows *log = rows_of(shop, "log", 1, 2000); /* its updated_at serves as a key */
	json_t *statuses = json_object();

	(void)state;
	for (uint32_t i = 0; i < 2000; i++) {
		int64_t created_us = rows_make(orders, i, 0)[CREATED].i;
		const struct cell *c = rows_make(orders, i, i % 5);
		assert_int_equal(c[CREATED].i, created_us);
		assert_true(c[CREATED].i <= c[SHIPPED].i && c[SHIPPED].i <= c[UPDATED].i);
		assert_true(c[PAID].kind == CELL_NULL ||
			    (c[CREATED].i <= c[PAID].i && c[PAID].i <= c[SHIPPED].i));
		assert_int_equal(c[UPDATED].i % 1000000, 0);
		json_object_setn_new(statuses, (const char *)c[STATUS].s.p, c[STATUS].s.n,
				     json_true());
		c = rows_make(log, i, i % 5);
		assert_true(c[2].i <= c[1].i);
		c = rows_make(lines, i, i % 5);
		assert_in_range(c[QUANTITY].i, 1, 10);
		assert_true(c[PRICE].i < 20000 && c[PRICE].i % 100 == 99);
	}
	assert_int_equal(json_object_size(statuses), 4);
	json_decref(statuses);
	rows_free(orders);
	rows_free(lines);
	rows_free(log);
}

/* Each is a table beside p (id), q (id) and pq (p, q), and the error that it causes. */
static const char *const wrong[][2] = {
	{"primary_key: [a, a], columns: {a: int}", "'a' appears twice"},
	{"primary_key: [a, b], columns: {a: int, b: json}",
	 "'b' is the primary key and cannot be json"},
	{"primary_key: [], columns: {a: json}", "no column by which its rows can be told apart"},
	{"primary_key: [a, b], rows: 5, columns: {a: bool, b: bool}",
	 "t (a, b) must be unique, but has too few values for 5 rows"},
	{"rows: {per: t}, columns: {id: int}", "the rows of 't' depend on themselves"},
	{"rows: {times: 0}, columns: {id: int}", "'times' must be above 0"},
	{"columns: {id: int}, indexes: [id]", "an index must be like"},
	{"columns: {id: int}, indexes: [{columns: [di]}]", "'t' has no column 'di'"},
	{"columns: {id: int, a: json, b: float}, indexes: [{columns: [a, b], unique: true}]",
	 "none of these columns can be generated without repeats"},
	{"columns: {id: int, a: {references: pq}}", "use 'foreign_keys'"},
	{"columns: {id: int, a: {}}", "'a' needs a type"},
	{"columns: {id: {type: text, unsigned: true}}", "'unsigned' needs an integer type"},
	{"columns: {id: int}, foreign_keys: [{columns: [id], references: pq}]",
	 "has 1 columns, but pq (p, q) has 2"},
	{"columns: {id: int}, foreign_keys: [{columns: [id], references: pq, referenced_columns: "
	 "[p]}]",
	 "neither a primary key nor a unique index"},
	{"columns: {id: text}, foreign_keys: [{columns: [id], references: p}]",
	 "'id' is text, but the key of 'p' is int"},
	{"columns: {id: {type: int, generator: sequential}}, foreign_keys: [{columns: [id], "
	 "references: p}]",
	 "remove the generator"},
	{"columns: {id: int}, foreign_keys: [{columns: [id], references: p, on_delete: drop}]",
	 "the action must be"},
	{"columns: {id: int}, rows: 11, foreign_keys: [{columns: [id], references: p}]",
	 "too few values for 11 rows"},
	{"columns: {id: int, a: {}}, foreign_keys: [{columns: [a], references: p}, {columns: [a], "
	 "references: q}]",
	 "share a column"},
	{"columns: {id: int, a: {}}, foreign_keys: [{columns: [a], references: u}]}\n"
	 "- {name: u, columns: {id: int, a: {}}, foreign_keys: [{columns: [a], references: t}]",
	 " -> t"},
};

static void what_cannot_be_generated_is_named(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct data_schema *s = NULL;
		struct rows *r = NULL;
		struct err e = {0};
		buf_clear(&text);
		buf_printf(&text,
			   "tables:\n- {name: t, %s}\n- {name: p, columns: {id: int}}\n"
			   "- {name: q, columns: {id: int}}\n"
			   "- {name: pq, primary_key: [p, q], columns: {p: int, q: int}}\n",
			   wrong[i][0]);
		int rc = schema_parse(&s, buf_slice(&text), "s.yaml", &e);
		if (!rc)
			rc = rows_new(&r, &(struct rows_options){s, 1, 10}, 0, &e);
		if (rc != ERR_INVALID || !strstr(e.text, wrong[i][1]))
			fail_msg("%s\ngives %d: %s", wrong[i][0], rc, e.text);
		schema_free(s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rows_satisfy_every_constraint),
		cmocka_unit_test(only_its_own_keys_lead_to_a_row),
		cmocka_unit_test(values_are_plausible_in_every_version),
		cmocka_unit_test(what_cannot_be_generated_is_named),
	};
	struct err e = {0};

	if (schema_read(&shop, "tests/data/load_keys.yaml", &e)) {
		fprintf(stderr, "%s\n", e.text);
		return 1;
	}
	buf_init(&text, 1 << 20);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	buf_done(&text);
	schema_free(shop);
	return failed;
}
