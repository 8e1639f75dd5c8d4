/* agent/stream/wire.h: the frames of WAL streaming. */
#include "agent/raft/raft.h"
#include "agent/stream/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <zstd.h>

#include <cmocka.h>

static void a_subscription_comes_back_as_it_was(void **state)
{
	struct stream_subscribe in = {.group = 3,
				      .epoch = 9,
				      .from = 1000,
				      .credit = 1u << 20,
				      .compress = true,
				      .understands = 3,
				      .filter = {.tables = {.n = 1, .name = {"t"}}}},
				out;
	struct buf b;
	struct err e;

	(void)state;
	assert_int_equal(stream_names_parse(&in.filter.namespaces, "a, b ,c", &e), 0);
	buf_init(&b, 1u << 16);
	stream_put_subscribe(&b, &in);
	assert_int_equal(stream_get_subscribe(&out, buf_slice(&b), &e), 0);
	assert_int_equal(out.group, 3);
	assert_int_equal(out.epoch, 9);
	assert_int_equal(out.from, 1000);
	assert_int_equal(out.credit, 1u << 20);
	assert_true(out.compress);
	assert_int_equal(out.understands, 3);
	assert_int_equal(out.filter.namespaces.n, 3);
	assert_string_equal(out.filter.namespaces.name[1], "b");
	assert_int_equal(out.filter.tables.n, 1);
	for (size_t n = 0; n < b.len; n++)
		assert_int_equal(stream_get_subscribe(&out, slice_of(b.data, n), &e), ERR_PROTOCOL);
	b.data[0] = STREAM_VERSION + 1;
	assert_int_equal(stream_get_subscribe(&out, buf_slice(&b), &e), ERR_UNSUPPORTED);
	buf_done(&b);
}

static void names_are_lists_without_regard_to_case(void **state)
{
	struct stream_names l;
	struct err e;
	char many[2 * STREAM_NAMES_MAX + 8];

	(void)state;
	assert_int_equal(stream_names_parse(&l, "*", &e), 0);
	assert_int_equal(l.n, 0);
	assert_true(stream_names_have(&l, slice_str("anything")));
	struct stream_names few = {.n = 1, .name = {"SHOP"}};
	assert_true(stream_names_cover(&l, &l));
	assert_true(stream_names_cover(&l, &few));
	assert_false(stream_names_cover(&few, &l));
	assert_int_equal(stream_names_parse(&l, "Shop,b", &e), 0);
	assert_true(stream_names_have(&l, slice_str("sHOP")));
	assert_false(stream_names_have(&l, slice_str("shops")));
	assert_true(stream_names_cover(&l, &few));
	assert_false(stream_names_cover(&few, &l));
	assert_true(stream_names_cover(&l, &l));
	many[0] = 0;
	for (int i = 0; i < STREAM_NAMES_MAX + 1; i++)
		strcat(many, "x,");
	assert_int_equal(stream_names_parse(&l, many, &e), ERR_CONFIG);
}

/* A batch of what is in `items`, sent and taken apart. */
static int through(struct buf *items, uint64_t count, bool compress, struct stream_items *ret)
{
	uint8_t packed[4096];
	struct stream_batch in = {.group = 1,
				  .epoch = 4,
				  .first = 10,
				  .count = count,
				  .prev_term = 2,
				  .committed = 99,
				  .term = 7,
				  .leader = 3,
				  .hops = 2,
				  .wall_us = 123,
				  .raw_size = (uint32_t)items->len,
				  .compressed = compress},
			    out;
	struct buf b;
	struct err e;

	buf_init(&b, 1u << 20);
	stream_put_batch_head(&b, &in);
	if (compress) {
		size_t n = ZSTD_compress(packed, sizeof packed, items->data, items->len, 1);
		assert_false(ZSTD_isError(n));
		buf_append(&b, packed, n);
	} else {
		buf_append(&b, items->data, items->len);
	}
	int rc = stream_get_batch(&out, buf_slice(&b), &e);
	if (rc == 0) {
		assert_int_equal(out.committed, 99);
		assert_int_equal(out.prev_term, 2);
		assert_int_equal(out.leader, 3);
		assert_int_equal(out.hops, 2);
		rc = stream_items(ret, &out, &e);
	}
	buf_done(&b);
	return rc;
}

static void a_batch_becomes_entries_with_skipped_ones_empty(void **state)
{
	struct stream_items got;
	struct buf items;

	(void)state;
	for (int compress = 0; compress <= 1; compress++) {
		buf_init(&items, 1u << 16);
		stream_put_entry(&items, 5, RAFT_ENTRY_NOOP, 0, slice_str(""));
		stream_put_entry(&items, 5, RAFT_ENTRY_DATA, 777, slice_str("payload"));
		stream_put_skip(&items, 6, 3);
		stream_put_entry(&items, 6, RAFT_ENTRY_DATA, 0, slice_str("last"));
		assert_int_equal(through(&items, 6, compress, &got), 0);
		assert_int_equal(got.n, 6);
		assert_int_equal(got.newest_commit_us, 777);
		for (size_t i = 0; i < got.n; i++)
			assert_int_equal(got.entries[i].index, 10 + i);
		assert_int_equal(got.entries[0].kind, RAFT_ENTRY_NOOP);
		assert_int_equal(got.entries[1].data->size_bytes, 7);
		assert_int_equal(got.entries[3].data->size_bytes, 0);
		assert_int_equal(got.entries[4].term, 6);
		assert_memory_equal(got.entries[5].data->data, "last", 4);
		stream_items_done(&got);
		buf_done(&items);
	}
}

static void a_batch_that_lies_is_refused(void **state)
{
	struct stream_items got;
	struct buf items;

	(void)state;
	buf_init(&items, 1u << 16);
	stream_put_entry(&items, 5, RAFT_ENTRY_DATA, 0, slice_str("a"));
	assert_int_equal(through(&items, 2, false, &got), ERR_PROTOCOL); /* too few */
	stream_put_skip(&items, 5, 2);
	assert_int_equal(through(&items, 2, false, &got), ERR_PROTOCOL); /* too many */
	buf_clear(&items);
	stream_put_entry(&items, 5, RAFT_ENTRY_DATA, 0, slice_str("a"));
	stream_put_entry(&items, 4, RAFT_ENTRY_DATA, 0, slice_str("a"));
	assert_int_equal(through(&items, 2, false, &got), ERR_PROTOCOL); /* the term falls */
	buf_clear(&items);
	stream_put_skip(&items, 5, STREAM_SKIP_MAX + 1);
	assert_int_equal(through(&items, STREAM_SKIP_MAX + 1, false, &got), ERR_PROTOCOL);
	buf_clear(&items);
	wire_u8(&items, 9);
	assert_int_equal(through(&items, 1, false, &got), ERR_PROTOCOL); /* no such item */
	buf_done(&items);
}

static void a_compressed_batch_must_have_the_size_it_tells(void **state)
{
	struct stream_batch b = {.first = 1, .count = 1, .raw_size = 50, .compressed = true};
	uint8_t packed[256], raw[60] = {0};
	struct stream_items got;
	struct err e;

	(void)state;
	size_t n = ZSTD_compress(packed, sizeof packed, raw, sizeof raw, 1);
	b.body = slice_of(packed, n);
	assert_int_equal(stream_items(&got, &b, &e), ERR_PROTOCOL); /* larger */
	b.raw_size = 70;
	assert_int_equal(stream_items(&got, &b, &e), ERR_PROTOCOL); /* smaller */
	b.body = slice_str("no zstd at all");
	assert_int_equal(stream_items(&got, &b, &e), ERR_PROTOCOL);
}

static void the_small_frames_come_back_as_they_were(void **state)
{
	struct stream_grant g = {1, 2, 3, 4}, g2;
	struct stream_gone o = {1, 2, 30, 40}, o2;
	struct stream_refused r = {.group = 1, .epoch = 2, .code = ERR_INVALID, .text = "no"}, r2;
	struct buf b;
	struct err e;

	(void)state;
	buf_init(&b, 4096);
	stream_put_grant(&b, &g);
	assert_int_equal(stream_get_grant(&g2, buf_slice(&b), &e), 0);
	assert_int_equal(g2.applied, 3);
	assert_int_equal(g2.credit, 4);
	assert_int_equal(stream_get_grant(&g2, slice_of(b.data, b.len - 1), &e), ERR_PROTOCOL);
	buf_clear(&b);
	stream_put_gone(&b, &o);
	assert_int_equal(stream_get_gone(&o2, buf_slice(&b), &e), 0);
	assert_int_equal(o2.first_index, 30);
	assert_int_equal(o2.committed, 40);
	buf_clear(&b);
	stream_put_refused(&b, &r);
	assert_int_equal(stream_get_refused(&r2, buf_slice(&b), &e), 0);
	assert_int_equal(r2.code, ERR_INVALID);
	assert_string_equal(r2.text, "no");
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_subscription_comes_back_as_it_was),
		cmocka_unit_test(names_are_lists_without_regard_to_case),
		cmocka_unit_test(a_batch_becomes_entries_with_skipped_ones_empty),
		cmocka_unit_test(a_batch_that_lies_is_refused),
		cmocka_unit_test(a_compressed_batch_must_have_the_size_it_tells),
		cmocka_unit_test(the_small_frames_come_back_as_they_were),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
