/* The payload of log entries: what is written is what is read, and nothing else is. */
#include "common/proto/record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

static struct record_iter it;

static void put_int(struct buf *b, int64_t i)
{
	struct value v = value_int(i);

	value_put(b, &v);
}

/* One of everything. */
static void encode(struct buf *b)
{
	static const char *const columns[] = {"a", "b", "c"};
	static const uint32_t keys[] = {2, 0};
	struct buf rowid_table, key_table, answer;
	struct value v = value_int(77);
	const uint8_t mask = 5;

	buf_init(&rowid_table, 1000);
	buf_init(&key_table, 1000);
	buf_init(&answer, 1000);
	record_definition_put(&rowid_table, "t", columns, 3, "id", NULL, 0);
	record_definition_put(&key_table, "w", columns, 3, NULL, keys, 2);
	record_answer_results(&answer, 1, slice_str("xyz"));
	record_put_batch(b, 9, 1000);
	record_put_table(b, 0, buf_slice(&rowid_table));
	record_put_begin(b, 5, 0xaabb, 3);
	record_put_row(b, RECORD_INSERT, 0);
	wire_svarint(b, -4);
	for (int i = 0; i < 3; i++)
		put_int(b, i);
	record_put_row(b, RECORD_INSERT | RECORD_SOME, 0);
	wire_svarint(b, 6);
	buf_append(b, &mask, 1);
	put_int(b, 10);
	put_int(b, 11);
	record_put_row(b, RECORD_UPDATE, 0);
	wire_svarint(b, 6);
	buf_append(b, &mask, 1);
	put_int(b, 12);
	put_int(b, 13);
	record_put_row(b, RECORD_UPDATE | RECORD_MOVED, 0);
	wire_svarint(b, 6);
	wire_svarint(b, 7);
	buf_append(b, "\0", 1);
	record_put_row(b, RECORD_DELETE, 0);
	wire_svarint(b, 7);
	record_put_table(b, 200, buf_slice(&key_table));
	record_put_row(b, RECORD_INSERT, 200);
	for (int i = 0; i < 3; i++)
		put_int(b, 20 + i);
	record_put_row(b, RECORD_UPDATE, 200);
	put_int(b, 22);
	put_int(b, 20);
	buf_append(b, &mask, 1);
	put_int(b, 30);
	put_int(b, 31);
	record_put_row(b, RECORD_DELETE, 200);
	put_int(b, 31);
	put_int(b, 30);
	record_put_text(b, slice_str("DROP TABLE t"));
	record_put_sequence(b, slice_str("s"), &v);
	record_put_sequence(b, slice_str("gone"), NULL);
	record_put_end(b, buf_slice(&answer));
	buf_clear(&answer);
	record_answer_sums(&answer, 8, -9);
	record_put_begin(b, 6, 0, 0);
	record_put_end(b, buf_slice(&answer));
	assert_true(buf_ok(b));
	buf_done(&rowid_table);
	buf_done(&key_table);
	buf_done(&answer);
}

static void expect_values(const int64_t *values, const unsigned *columns, size_t n, size_t keys)
{
	struct record_value v;

	for (size_t i = 0; i < n; i++) {
		assert_true(record_value_next(&it, &v));
		assert_int_equal(v.value.i, values[i]);
		assert_int_equal(v.column, columns[i]);
		assert_int_equal(v.key, i < keys);
	}
	assert_false(record_value_next(&it, &v));
}

static struct record next(enum record_kind kind)
{
	struct record rec;

	assert_int_equal(record_next(&it, &rec), 1);
	assert_int_equal(rec.kind, kind);
	return rec;
}

static void what_is_written_is_read(void **state)
{
	struct buf b;
	struct record rec;
	struct record_results results;

	(void)state;
	buf_init(&b, 10000);
	encode(&b);
	assert_true(record_iter_init(&it, buf_slice(&b)));
	assert_int_equal(it.head.namespace, 9);
	rec = next(RECORD_TABLE);
	assert_true(slice_eq(rec.table->name, slice_str("t")));
	assert_true(slice_eq(rec.table->rowid_name, slice_str("id")));
	assert_true(slice_eq(record_table_column(rec.table, 2), slice_str("c")));
	assert_int_equal(record_table_column(rec.table, 3).n, 0);
	rec = next(RECORD_BEGIN);
	assert_int_equal(rec.hlc_us, 1005);
	assert_int_equal(rec.client, 0xaabb);
	assert_int_equal(rec.sequence, 3);
	rec = next(RECORD_INSERT);
	assert_int_equal(rec.rowid, -4);
	assert_null(rec.mask.p);
	expect_values((int64_t[]){0, 1, 2}, (unsigned[]){0, 1, 2}, 3, 0);
	rec = next(RECORD_INSERT);
	assert_int_equal(rec.values_n, 2);
	expect_values((int64_t[]){10, 11}, (unsigned[]){0, 2}, 2, 0);
	rec = next(RECORD_UPDATE);
	assert_int_equal(rec.rowid, 6);
	assert_int_equal(rec.new_rowid, 6);
	expect_values((int64_t[]){12, 13}, (unsigned[]){0, 2}, 2, 0);
	rec = next(RECORD_UPDATE);
	assert_int_equal(rec.rowid, 6);
	assert_int_equal(rec.new_rowid, 7);
	assert_int_equal(rec.values_n, 0);
	rec = next(RECORD_DELETE);
	assert_int_equal(rec.rowid, 7);
	rec = next(RECORD_TABLE);
	assert_int_equal(rec.table_number, 200);
	assert_int_equal(rec.table->rowid_name.n, 0);
	next(RECORD_INSERT);
	expect_values((int64_t[]){20, 21, 22}, (unsigned[]){0, 1, 2}, 3, 0);
	next(RECORD_UPDATE);
	expect_values((int64_t[]){22, 20, 30, 31}, (unsigned[]){2, 0, 0, 2}, 4, 2);
	next(RECORD_DELETE);
	expect_values((int64_t[]){31, 30}, (unsigned[]){2, 0}, 2, 2);
	rec = next(RECORD_TEXT);
	assert_true(slice_eq(rec.text, slice_str("DROP TABLE t")));
	rec = next(RECORD_SEQUENCE);
	assert_true(rec.present);
	assert_int_equal(rec.value.i, 77);
	rec = next(RECORD_SEQUENCE);
	assert_false(rec.present);
	rec = next(RECORD_END);
	assert_true(record_answer_decode(rec.answer, &results));
	assert_int_equal(results.results_n, 1);
	assert_true(slice_eq(results.results, slice_str("xyz")));
	next(RECORD_BEGIN);
	rec = next(RECORD_END);
	assert_true(record_answer_decode(rec.answer, &results));
	assert_int_equal(results.kind, RECORD_ANSWER_SUMS);
	assert_int_equal(results.changes, 8);
	assert_int_equal(results.last_rowid, -9);
	assert_int_equal(record_next(&it, &rec), 0);
	buf_done(&b);
}

/* 0: sound to the end; -1: not. Takes every second value only, so that skipping is tried too. */
static int walk(struct slice payload, int *ret_items)
{
	struct record rec;
	struct record_value v;
	int got;

	*ret_items = 0;
	if (!record_iter_init(&it, payload))
		return -1;
	while ((got = record_next(&it, &rec)) == 1)
		if (++*ret_items % 2)
			record_value_next(&it, &v);
	assert_int_equal(record_next(&it, &rec), got); /* it stays at its end */
	return got;
}

static void a_payload_cut_anywhere_is_no_longer_whole(void **state)
{
	struct buf b;
	int items, all;

	(void)state;
	buf_init(&b, 10000);
	encode(&b);
	assert_int_equal(walk(buf_slice(&b), &all), 0);
	for (size_t n = 0; n < b.len; n++) {
		int got = walk(slice_of(b.data, n), &items);
		/* Between transactions a cut cannot be seen here: the log's checksum sees it. */
		assert_true(got == -1 || items < all);
	}
	buf_done(&b);
}

static void garbled_payloads_do_no_harm(void **state)
{
	struct buf b;
	unsigned long seed = getenv("DROVER_SEED") ? strtoul(getenv("DROVER_SEED"), NULL, 10) : 1;
	int items;

	(void)state;
	print_message("DROVER_SEED=%lu\n", seed);
	srandom((unsigned)seed);
	buf_init(&b, 10000);
	for (int i = 0; i < 20000; i++) {
		buf_clear(&b);
		encode(&b);
		for (long k = random() % 4; k >= 0; k--)
			b.data[(size_t)random() % b.len] = (uint8_t)random();
		walk(buf_slice(&b), &items);
	}
	buf_done(&b);
}

static void unsound_payloads_are_refused(void **state)
{
	struct buf b, def;
	int items;

	(void)state;
	buf_init(&b, 1000);
	buf_init(&def, 1000);
	static const char *const columns[] = {"a"};
	record_definition_put(&def, "t", columns, 1, "rowid", NULL, 0);
	for (int i = 0; i < 9; i++) {
		buf_clear(&b);
		if (i != 0)
			record_put_batch(&b, 1, 1);
		else
			wire_u8(&b, 3); /* a form that nobody knows */
		if (i == 1)
			record_put_text(&b, slice_str("outside a transaction"));
		record_put_begin(&b, 0, 0, 0);
		if (i == 2) {
			record_put_row(&b, RECORD_DELETE, 7); /* a table without definition */
			wire_svarint(&b, 1);
		}
		if (i == 3)
			record_put_begin(&b, 0, 0, 0);
		if (i == 4)
			wire_u8(&b, 15);
		if (i == 5)
			wire_u8(&b, RECORD_TEXT | 0x20);
		if (i == 6) {
			record_put_table(&b, 0, buf_slice(&def));
			record_put_row(&b, RECORD_UPDATE, 0);
			wire_svarint(&b, 1);
			wire_u8(&b, 0); /* changes nothing */
		}
		if (i == 7) {
			record_put_table(&b, 0, buf_slice(&def));
			record_put_row(&b, RECORD_UPDATE, 0);
			wire_svarint(&b, 1);
			wire_u8(&b, 2); /* a column that is not there */
			put_int(&b, 1);
		}
		if (i == 8) {
			def.len--;
			record_put_table(&b, 0, buf_slice(&def));
		}
		record_put_end(&b, slice_of("\0", 1));
		assert_int_equal(walk(buf_slice(&b), &items), -1);
	}
	buf_done(&b);
	buf_done(&def);
}

static void heads_tell_the_form(void **state)
{
	struct buf b;
	struct record_head h;

	(void)state;
	buf_init(&b, 100);
	record_put_mark(&b, 5);
	assert_true(record_head_decode(buf_slice(&b), &h));
	assert_int_equal(h.form, RECORD_FORM_BARRIER);
	assert_int_equal(h.mark, 5);
	assert_false(record_iter_init(&it, buf_slice(&b)));
	buf_clear(&b);
	record_put_batch(&b, 77, 88);
	assert_true(record_head_decode(buf_slice(&b), &h));
	assert_int_equal(h.namespace, 77);
	assert_int_equal(h.hlc_us, 88);
	assert_false(record_head_decode(slice_of(NULL, 0), &h));
	assert_false(record_head_decode(slice_of("\3", 1), &h));
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_written_is_read),
		cmocka_unit_test(a_payload_cut_anywhere_is_no_longer_whole),
		cmocka_unit_test(garbled_payloads_do_no_harm),
		cmocka_unit_test(unsound_payloads_are_refused),
		cmocka_unit_test(heads_tell_the_form),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
