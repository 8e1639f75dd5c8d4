/* Bodies about snapshots: what is put comes out again, and what is damaged is refused. */
#include "common/proto/snapshot_wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define ID "0123456789abcdef"

static struct buf body;

static int setup(void **state)
{
	(void)state;
	buf_init(&body, 2 * SNAPSHOT_CHUNK_BYTES_MAX);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	buf_done(&body);
	return 0;
}

static void requests_come_out_as_they_were_put(void **state)
{
	struct snapshot_request r;
	struct err e;

	(void)state;
	snapshot_open_put(&body,
			  &(struct snapshot_open){.group = 3, .min_index = 1u << 30, .ns = 77});
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), 0);
	assert_int_equal(r.kind, SNAPSHOT_OPEN);
	assert_int_equal(r.open.group, 3);
	assert_int_equal(r.open.min_index, 1u << 30);
	assert_int_equal(r.open.ns, 77);
	assert_string_equal(r.open.bad, "");
	buf_clear(&body);
	snapshot_open_put(&body, &(struct snapshot_open){.group = 3, .bad = ID});
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), 0);
	assert_string_equal(r.open.bad, ID);
	body.data[body.len - 1] = 'x';
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), ERR_PROTOCOL);

	struct snapshot_read read = {.group = 2, .id = ID, .file = 9, .offset = 1, .max_bytes = 5};
	buf_clear(&body);
	snapshot_read_put(&body, &read);
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), 0);
	assert_int_equal(r.kind, SNAPSHOT_READ);
	assert_string_equal(r.read.id, ID);
	assert_int_equal(r.read.file, 9);
	assert_int_equal(r.read.offset, 1);
	assert_int_equal(r.read.max_bytes, 5);
}

static void answers_come_out_as_they_were_put(void **state)
{
	struct snapshot_answer a;
	struct err e, why;

	(void)state;
	snapshot_manifest_put(&body, 1, slice_str("{}"));
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), 0);
	assert_int_equal(a.kind, SNAPSHOT_MANIFEST);
	assert_true(slice_eq(a.manifest, slice_str("{}")));
	buf_clear(&body);
	snapshot_pending_put(&body, 5);
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), 0);
	assert_int_equal(a.kind, SNAPSHOT_PENDING);
	assert_int_equal(a.group, 5);
	buf_clear(&body);
	snapshot_gone_put(&body, 5, ID);
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), 0);
	assert_int_equal(a.kind, SNAPSHOT_GONE);
	assert_string_equal(a.id, ID);
	buf_clear(&body);
	err_set(&why, ERR_DISK_FULL, "%0300d", 7);
	snapshot_failed_put(&body, 5, &why);
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), 0);
	assert_int_equal(a.kind, SNAPSHOT_FAILED);
	assert_int_equal(a.code, ERR_DISK_FULL);
	assert_int_equal(strlen(a.text), sizeof a.text - 1);
}

static void chunks_are_packed_and_checked(void **state)
{
	uint8_t *raw = calloc(1, SNAPSHOT_CHUNK_BYTES_MAX + 1);
	struct snapshot_chunk c = {.group = 1, .id = ID, .file = 2, .offset = 4096};
	struct snapshot_answer a;
	struct buf out;
	struct err e;

	(void)state;
	for (size_t i = 0; i < 100000; i++)
		raw[i * 7] = (uint8_t)(i * i);
	assert_int_equal(snapshot_chunk_put(&body, &c, slice_of(raw, SNAPSHOT_CHUNK_BYTES_MAX), &e),
			 0);
	assert_in_range(body.len, 1, SNAPSHOT_CHUNK_BYTES_MAX - 1);
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), 0);
	assert_int_equal(a.chunk.file, 2);
	assert_int_equal(a.chunk.offset, 4096);
	assert_int_equal(a.chunk.raw_bytes, SNAPSHOT_CHUNK_BYTES_MAX);
	buf_init(&out, SNAPSHOT_CHUNK_BYTES_MAX);
	assert_int_equal(snapshot_chunk_unpack(&a.chunk, &out, &e), 0);
	assert_memory_equal(out.data, raw, SNAPSHOT_CHUNK_BYTES_MAX);

	/* Another sum, another length, damaged bytes. */
	struct snapshot_chunk bad = a.chunk;
	bad.sum++;
	buf_clear(&out);
	assert_int_equal(snapshot_chunk_unpack(&bad, &out, &e), ERR_CORRUPT);
	assert_int_equal(out.len, 0);
	bad = a.chunk;
	bad.raw_bytes--;
	assert_int_equal(snapshot_chunk_unpack(&bad, &out, &e), ERR_CORRUPT);
	body.data[body.len - 20] ^= 1;
	assert_int_equal(snapshot_chunk_unpack(&a.chunk, &out, &e), ERR_CORRUPT);

	assert_int_equal(
		snapshot_chunk_put(&body, &c, slice_of(raw, SNAPSHOT_CHUNK_BYTES_MAX + 1), &e),
		ERR_LIMIT);
	buf_done(&out);
	free(raw);
}

/* Cut off anywhere but in a chunk's bytes, and with something behind. */
static void what_is_cut_off_is_refused(void **state)
{
	struct snapshot_read read = {.group = 2, .id = ID, .file = 9, .offset = 1, .max_bytes = 5};
	struct snapshot_request r;
	struct snapshot_answer a;
	struct err e;

	(void)state;
	snapshot_read_put(&body, &read);
	for (size_t n = 0; n < body.len; n++)
		assert_int_equal(snapshot_request_get(&r, slice_of(body.data, n), &e),
				 ERR_PROTOCOL);
	buf_append(&body, "x", 1);
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), ERR_PROTOCOL);
	buf_clear(&body);
	snapshot_gone_put(&body, 1, ID);
	for (size_t n = 0; n < body.len; n++)
		assert_int_equal(snapshot_answer_get(&a, slice_of(body.data, n), &e), ERR_PROTOCOL);
	/* An id that is none, a kind that is none. */
	body.data[4] = '/';
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), ERR_PROTOCOL);
	body.data[4] = '0';
	body.data[0] = 99;
	assert_int_equal(snapshot_answer_get(&a, buf_slice(&body), &e), ERR_PROTOCOL);
	assert_int_equal(snapshot_request_get(&r, buf_slice(&body), &e), ERR_PROTOCOL);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(requests_come_out_as_they_were_put),
		T(answers_come_out_as_they_were_put),
		T(chunks_are_packed_and_checked),
		T(what_is_cut_off_is_refused),
	};
	return cmocka_run_group_tests_name("snapshot wire", tests, NULL, NULL);
}
