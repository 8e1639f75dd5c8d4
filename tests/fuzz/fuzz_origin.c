/* Any bytes as the text of a record, and as the origin within one. An accepted origin must be the
 * same after encoding it again. */
#include "common/proto/origin.h"
#include "tests/fuzz/target.h"

#include <assert.h>

static bool same(const struct origin *a, const struct origin *b)
{
	return a->flags == b->flags && a->time_us == b->time_us && slice_eq(a->sql, b->sql) &&
	       slice_eq(a->sql_mode, b->sql_mode) && slice_eq(a->time_zone, b->time_zone) &&
	       slice_eq(a->collation, b->collation);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf text, space, encoded;
	struct origin first, second;

	buf_init(&text, SIZE_MAX);
	buf_init(&space, SIZE_MAX);
	buf_init(&encoded, SIZE_MAX);
	origin_read_text(slice_of(data, size), &space, &first);
	origin_put_text(slice_of(data, size), &text);
	if (origin_read_text(buf_slice(&text), &space, &first)) {
		origin_encode(&first, &encoded);
		buf_clear(&text);
		origin_put_text(buf_slice(&encoded), &text);
		bool read = origin_read_text(buf_slice(&text), &encoded, &second);
		assert(read && same(&first, &second));
	}
	buf_done(&text);
	buf_done(&space);
	buf_done(&encoded);
	return 0;
}
