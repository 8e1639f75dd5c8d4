/* Any bytes as a log entry's payload. It is read as `drover wal` does and applied to a store, which
 * must stay usable. */
#include "common/proto/record.h"
#include "tests/fuzz/scratch_store.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

#define SCHEMA                                                               \
	"CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, a, b UNIQUE);" \
	"CREATE TABLE w(a, b, PRIMARY KEY(b, a)) WITHOUT ROWID;"             \
	"INSERT INTO t VALUES(1, 2, 3); INSERT INTO w VALUES(1, 2)"

static void walk(struct slice payload)
{
	static struct record_iter it;
	struct record rec;
	struct record_value v;
	struct record_results results;

	if (!record_iter_init(&it, payload))
		return;
	while (record_next(&it, &rec) == 1) {
		if (rec.table)
			for (uint32_t i = 0; i < rec.table->columns_n && i < 4; i++)
				record_table_column(rec.table, i);
		if (rec.kind == RECORD_END)
			record_answer_decode(rec.answer, &results);
		while (record_value_next(&it, &v))
			;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct store *s;
	struct record_head head;
	struct slice payload = {data, size};

	walk(payload);
	if (size == 0 || !record_head_decode(payload, &head))
		return 0;
	/* Only one namespace, or the disk would fill up. No SQL text from the input, since it could
	 * run for ever. */
	if (head.form == RECORD_FORM_BATCH) {
		static struct record_iter it;
		struct record rec;
		if (head.namespace != SCRATCH_NAMESPACE || !record_iter_init(&it, payload))
			return 0;
		while (record_next(&it, &rec) == 1)
			if (rec.kind == RECORD_TEXT)
				return 0;
	}
	if (!s)
		s = scratch_store_open(SCHEMA);
	store_apply(s, 5, 1, payload, NULL);
	if (store_rewind(s, NULL) || store_flush(s, 0, NULL))
		abort();
	return 0;
}
