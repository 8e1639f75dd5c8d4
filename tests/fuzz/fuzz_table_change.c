/* Any bytes as a table change. Its columns must be the same after encoding them again. */
#include "common/mysql/table_change.h"
#include "tests/fuzz/target.h"

#include <assert.h>

static bool same(const struct column_change *a, const struct column_change *b)
{
	return slice_eq(a->from, b->from) && slice_eq(a->to, b->to) &&
	       a->from_format == b->from_format && a->to_format == b->to_format &&
	       slice_eq(a->query, b->query) && slice_eq(a->inputs, b->inputs);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct table_change first = table_change_of(slice_of(data, size));
	struct column_change a, b;
	struct buf encoded;

	buf_init(&encoded, SIZE_MAX);
	table_change_begin(&encoded, &first);
	for (struct rd columns = first.columns; column_change_next(&columns, &a);)
		column_change_put(&encoded, &a);

	struct table_change second = table_change_of(buf_slice(&encoded));
	assert(second.renumbers == first.renumbers && slice_eq(second.new_name, first.new_name));
	assert(slice_eq(second.generated, first.generated));
	while (column_change_next(&first.columns, &a)) {
		bool read = column_change_next(&second.columns, &b);
		assert(read && same(&a, &b));
	}
	assert(rd_end(&second.columns));
	buf_done(&encoded);
	return 0;
}
