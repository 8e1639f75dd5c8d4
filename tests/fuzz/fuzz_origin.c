/* Any bytes as the text of a record, and as the origin within one. An accepted origin must be the
 * same after encoding it again in the form of level 4. */
#include "common/proto/origin.h"
#include "tests/fuzz/target.h"

#include <assert.h>

static bool same(const struct origin *a, const struct origin *b)
{
	return a->flags == b->flags && a->time_us == b->time_us && slice_eq(a->sql, b->sql) &&
	       slice_eq(a->sql_mode, b->sql_mode) && slice_eq(a->time_zone, b->time_zone) &&
	       slice_eq(a->collation, b->collation);
}

static bool read_as(enum record_kind kind, struct slice text, struct buf *space, struct origin *o)
{
	return origin_read(&(struct record){.kind = kind, .text = text}, space, o);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf item, space, encoded;
	struct origin first, second;

	buf_init(&item, SIZE_MAX);
	buf_init(&space, SIZE_MAX);
	buf_init(&encoded, SIZE_MAX);
	read_as(RECORD_TEXT, slice_of(data, size), &space, &first);
	if (read_as(RECORD_ORIGIN, slice_of(data, size), &space, &first)) {
		origin_encode(&first, &encoded);
		origin_put_legacy(buf_slice(&encoded), &item);
		struct rd r = rd_of(buf_slice(&item));
		enum record_kind kind = rd_u8(&r);
		bool read = read_as(kind, rd_bytes(&r), &space, &second);
		assert(read && rd_end(&r) && same(&first, &second));
	}
	buf_done(&item);
	buf_done(&space);
	buf_done(&encoded);
	return 0;
}
