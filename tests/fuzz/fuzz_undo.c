/* Any bytes as an undo batch. It is decoded, and executed in a store that must stay usable. */
#include "common/proto/undo.h"
#include "tests/fuzz/scratch_store.h"
#include "tests/fuzz/target.h"

#include <assert.h>

#define COLUMNS 8
#define SCHEMA                                                           \
	"CREATE TABLE t(id INTEGER PRIMARY KEY, a NOT NULL, b UNIQUE);"  \
	"CREATE TABLE w(a, b, PRIMARY KEY(b, a)) WITHOUT ROWID;"         \
	"CREATE TABLE c(parent REFERENCES t, n CHECK(n > 0), g AS (n));" \
	"INSERT INTO t VALUES(1, 2, 3), (2, 3, 4);"                      \
	"INSERT INTO w VALUES(1, 2); INSERT INTO c VALUES(1, 1)"

static void decode(struct slice changes)
{
	struct undo_cell cells[COLUMNS];
	struct undo_change change;

	for (struct rd r = rd_of(changes); undo_change_get(&r, &change);)
		undo_cells_get(change.cells, cells, COLUMNS);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct sql_request head = {.client = 1};
	static struct store *s;
	const struct value params[] = {value_int(SCRATCH_NAMESPACE),
				       value_blob(slice_of(data, size))};

	decode(slice_of(data, size));
	if (!s)
		s = scratch_store_open(SCHEMA);
	head.transaction++;
	head.step = SQL_STEP_FIRST;
	int status = scratch_store_run(s, (struct store_request){.may_undo = true}, head,
				       UNDO_STATEMENT, params, 2);
	assert(size || status == 0); /* otherwise the request itself is wrong */
	head.step = SQL_STEP_ROLLBACK;
	scratch_store_run(s, (struct store_request){0}, head, NULL, NULL, 0);
	scratch_store_rewind(s);
	return 0;
}
